package checkouthttp

import (
	"errors"
	"net/http"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/voucher"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file takes gift vouchers at the checkout, on its page and in the API. A code is in no address, cookie or log.

// VoucherRequest has the code of a gift voucher.
type VoucherRequest struct {
	Code string `json:"code"` // case, spaces and dashes do not count
}

// VouchersResponse has the price of a hold without a promotion code, and what its vouchers pay of that.
type VouchersResponse struct {
	Quote ordersummary.Bill `json:"quote"`
}

func (s *Service) getVouchers(r *server.Request, ref client.HoldRef) error {
	h, err := s.cfg.Checkout.HoldOfBuyer(r.Context(), ref.Event, ref.Buyer, ref.Hold)
	switch {
	case err != nil:
		return err
	case h.State == holdfast.HoldSold:
		return &holdfast.Refusal{Op: "get vouchers", Outcome: holdfast.HoldAlreadySold}
	case h.State != holdfast.HoldHeld:
		return r.JSON(http.StatusOK, VouchersResponse{checkout.AmountDue(r.Event, h)})
	}
	quote, err := s.cfg.Checkout.Quote(r.Context(), r.Event, h, "")
	if err != nil && !errors.Is(err, holdfast.AmountTooSmall) {
		return err
	}
	return r.JSON(http.StatusOK, VouchersResponse{quote})
}

func (s *Service) postVoucher(r *server.Request, ref client.HoldRef) error {
	var body VoucherRequest
	if err := r.ReadJSON(&body); err != nil {
		return err
	}
	if err := s.addVoucher(r, ref, body.Code); err != nil {
		return err
	}
	return s.getVouchers(r, ref)
}

func (s *Service) deleteVoucher(r *server.Request, ref client.HoldRef) error {
	if err := s.removeVoucher(r, ref, r.PathValue("voucher")); err != nil {
		return err
	}
	return s.getVouchers(r, ref)
}

func (s *Service) addVoucher(r *server.Request, ref client.HoldRef, typed string) error {
	return s.cfg.Codes.UseCode(r, typed, checkout.IsVoucherUnusable, func() error {
		code, ok := voucher.ParseCode(typed)
		if !ok {
			return checkout.ErrVoucherUnusable
		}
		return s.changeVouchers(r, checkout.VoucherChange{Hold: ref.Hold, Buyer: ref.Buyer, Code: code.Text()})
	})
}

func (s *Service) removeVoucher(r *server.Request, ref client.HoldRef, name string) error {
	id, err := holdfast.ParseTicketID(name)
	if err != nil || id == (holdfast.TicketID{}) {
		return apierror.NotFound("voucher")
	}
	return s.changeVouchers(r, checkout.VoucherChange{Hold: ref.Hold, Buyer: ref.Buyer, Remove: id})
}

func (s *Service) changeVouchers(r *server.Request, change checkout.VoucherChange) error {
	if s.cfg.PaymentFrontends != nil {
		return s.cfg.PaymentFrontends.ChangeVouchers(r.Context(), change)
	}
	signer, err := s.cfg.Orders.TicketSigner(r.Context())
	if err != nil {
		return err
	}
	return s.cfg.Checkout.ChangeVouchers(r.Context(), r.Event, signer, change)
}

// changeVouchersForEdge trusts the edge frontend to have checked the buyer, and limited the guesses.
func (s *Service) changeVouchersForEdge(r *server.Request) error {
	change, err := checkout.ReadVoucherChange(r.Request, s.cfg.Secret.ForwardingKeys(), s.cfg.Now())
	if err != nil {
		return err
	}
	if s.cfg.PaymentFrontends != nil {
		return checkout.ErrUnavailable
	}
	if err := r.LoadEvent(change.Hold.Event().String()); err != nil {
		return err
	}
	if err := s.changeVouchers(r, change); err != nil {
		return err
	}
	return r.JSON(http.StatusOK, checkout.ForwardedResponse{})
}

// changeVouchersByForm does what the checkout's form says about vouchers. A typed code counts even if the buyer has pressed Pay,
// who must then see the new amount first.
func (s *Service) changeVouchersByForm(p *server.PageRequest, h holdfast.Hold) (_ holdfast.Hold, changed bool, err error) {
	ref := client.HoldRef{Event: p.Event.Ref, Buyer: h.Buyer, Hold: h.ID}
	action := p.PostFormValue("action")
	typed := strings.TrimSpace(p.PostFormValue("voucher"))
	switch id, removes := strings.CutPrefix(action, "voucher:"); {
	case removes:
		err = s.removeVoucher(p.Request, ref, id)
	case typed == "", action == "time", action == "seats", action == "edit":
		return h, false, nil
	default:
		err = s.addVoucher(p.Request, ref, typed)
	}
	if err != nil {
		return h, false, err
	}
	next, err := s.cfg.Checkout.HoldOfBuyer(p.Context(), ref.Event, ref.Buyer, ref.Hold)
	if err != nil {
		return h, false, err
	}
	return next, true, nil
}

// addVoucherFields shows the vouchers of v's bill, and asks for a code if one could pay more.
func (s *Service) addVoucherFields(p *server.PageRequest, v *page.CheckoutView, h holdfast.Hold, bill *ordersummary.Bill) {
	for i, item := range bill.Vouchers {
		v.Vouchers.Applied = append(v.Vouchers.Applied, page.AppliedVoucher{ID: item.ID, Number: i + 1,
			Amount: present.Money(p, -item.AmountMinor), Left: present.Money(p, item.LeftMinor)})
	}
	v.Vouchers.Price = v.Bill
	v.Vouchers.Price.Total.AmountMinor += bill.VouchersMinor()
	spec := p.Event.Spec()
	isOpen := v.State == page.CheckoutDetails && h.Change == nil && !h.HasBankTransfer
	hasRoom := bill.Total.AmountMinor > 0 && len(bill.Vouchers) < holdfast.VouchersPerHoldMax
	v.Vouchers.AsksForCode = isOpen && hasRoom && spec.PaymentRules.Enabled() && s.cfg.Checkout.HasVoucherShop(p.Context(), spec)
}
