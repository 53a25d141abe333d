package orders

import (
	"context"
	"io"
	"net/http"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/voucher"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file tells the holder of a voucher its balance.

// balanceForm answers alike for every code that cannot be spent, so that a guess reveals nothing.
func (s *Service) balanceForm(p *server.PageRequest) error {
	if !p.Event.Spec().Vouchers.Enabled {
		return apierror.NotFound("voucher shop")
	}
	typed := p.PostFormValue("voucher")
	var found voucher.Found
	err := s.cfg.Codes.UseCode(p.Request, typed, isUnknownVoucher, func() (err error) {
		found, err = s.findVoucher(p.Context(), p.Event.Ref, typed)
		if err == nil && !found.Ticket.IsUsableVoucher() {
			return voucher.ErrUnknownCode
		}
		return err
	})
	v := present.VoucherShop(p)
	status := http.StatusOK
	switch {
	case isUnknownVoucher(err):
		status = http.StatusUnprocessableEntity
		v.Error = p.Locale.Text("This code cannot be used. It may be mistyped, used up or expired.")
	case err != nil:
		return err
	default:
		v.Checked = present.Voucher(&found.Order, found.Ticket, p.Locale)
	}
	return p.Render(status, func(w io.Writer) error { return s.cfg.Pages.VoucherShop(w, v) })
}

func isUnknownVoucher(err error) bool { return err == error(voucher.ErrUnknownCode) }

// balancePage is for a visitor who reloads the form's answer, or changes the language there.
func (s *Service) balancePage(r *server.Request) error { return r.SeeOther("/e/" + r.Event.Ref.Name) }

// findVoucher is voucher.Find. An edge frontend asks a payment frontend.
func (s *Service) findVoucher(ctx context.Context, shop holdfast.EventRef, typed string) (voucher.Found, error) {
	if !s.isEdge() {
		return voucher.Find(ctx, s.cfg.Client, s.ticketSigner, shop, typed)
	}
	code, ok := voucher.ParseCode(typed)
	if !ok {
		return voucher.Found{}, voucher.ErrUnknownCode
	}
	answer, err := s.askPaymentFrontend(ctx, checkout.OrderRequest{Event: shop.ID, VoucherCode: code.Text()})
	if err != nil {
		return voucher.Found{}, err
	}
	id, err := holdfast.ParseTicketID(answer.VoucherOfCode)
	if err != nil {
		return voucher.Found{}, voucher.ErrUnknownCode
	}
	order, err := s.cfg.Client.GetOrder(ctx, shop, id.Order)
	if err != nil {
		return voucher.Found{}, err
	}
	return voucher.Found{Order: order, Ticket: order.Tickets[id.Number-1]}, nil
}

// findVoucherForEdge answers with the id of the voucher that has a code, or with none.
func (s *Service) findVoucherForEdge(r *server.Request, code string) error {
	var out checkout.ForwardedResponse
	switch found, err := s.findVoucher(r.Context(), r.Event.Ref, code); {
	case err == nil:
		out.VoucherOfCode = found.ID().String()
	case !isUnknownVoucher(err):
		return err
	}
	return r.JSON(http.StatusOK, out)
}

// checkSameVersions fails if a voucher of an order has got a new code since the order was read. Unlike a ticket's code, that
// of a voucher does not tell an edge frontend its version.
func (s *Service) checkSameVersions(ctx context.Context, o *holdfast.Order) error {
	now, err := s.cfg.Client.GetOrder(ctx, o.Event, o.ID)
	if err != nil || !slices.EqualFunc(o.Tickets, now.Tickets, func(a, b holdfast.Ticket) bool { return a.Version == b.Version }) {
		return errNoTicketCodes
	}
	return nil
}
