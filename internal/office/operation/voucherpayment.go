package operation

import (
	"errors"
	"fmt"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/voucher"
)

// This file lets the box office take gift vouchers, and staff give credit.

func init() {
	handle(pagedata.VoucherShop, func(c *Call, _ *organizer.EventRef) (holdfast.EventID, error) {
		return c.creditShop(client.AllowStale())
	})
	handle(pagedata.Credit, func(c *Call, in *pagedata.CreditRequest) (holdfast.TicketID, error) {
		shop, err := c.creditShop(client.AllowStale())
		if shop == 0 {
			return holdfast.TicketID{}, err
		}
		credit, err := voucher.CreditOf(c, c.DataClient, shop, in.Refunded, in.Number)
		return credit.ID, err
	})
}

// creditShop returns the shop that issues the credit of the call's event, and whose vouchers pay for it, or 0.
func (c *Call) creditShop(opts ...client.ReadOption) (holdfast.EventID, error) {
	if c.Event.Spec.Vouchers.Enabled {
		return 0, nil
	}
	shop, err := voucher.ShopFor(c, c.DataClient, &c.Event.Spec, opts...)
	if errors.Is(err, holdfast.NotFound) {
		return 0, nil
	}
	return shop.ID, err
}

// checkCredit refuses a field that asks for credit, unless that can be issued.
func (c *Call) checkCredit(field string, isAsked bool) error {
	if !isAsked {
		return nil
	}
	shop, err := c.creditShop()
	if err == nil && shop == 0 {
		return apierror.Invalid(field, "credit needs a voucher shop in this event's currency and mode; nothing was changed")
	}
	return err
}

// changeVouchers removes vouchers from an open hold by their ids, adds others by their codes, and reads the hold's vouchers again.
func (c *Call) changeVouchers(h *holdfast.Hold, codes, removed []string) error {
	if len(codes) > holdfast.VouchersPerHoldMax || len(removed) > holdfast.VouchersPerHoldMax {
		return apierror.Invalid("vouchers", "give at most %d; nothing was sold", holdfast.VouchersPerHoldMax)
	}
	request := client.VoucherRequest{Event: c.Event.EventRef, Buyer: h.Buyer, Hold: h.ID}
	for _, name := range removed {
		var err error
		if request.Voucher, err = holdfast.ParseTicketID(name); err != nil {
			return apierror.Invalid("remove_vouchers", "give the ids that the hold lists")
		}
		if err := c.Client.RemoveVoucher(c, request); err != nil {
			return err
		}
	}
	for i, code := range codes {
		if err := c.applyVoucher(request, code); err != nil {
			return explainVoucher(err, i, len(codes))
		}
	}
	now, err := c.DataClient.GetHold(c, c.Event.EventRef, h.ID)
	h.Vouchers = now.Vouchers
	return err
}

func (c *Call) applyVoucher(request client.VoucherRequest, code string) error {
	signer, err := c.TicketSigner()
	if err != nil {
		return err
	}
	request.Voucher, err = voucher.IDFor(c, c.Client, signer, &c.Event.Spec, code)
	if errors.Is(err, holdfast.NotFound) {
		return &holdfast.Refusal{Op: "apply voucher", Outcome: holdfast.VoucherUnusable}
	}
	if err != nil {
		return err
	}
	return c.Client.ApplyVoucher(c, request)
}

// explainVoucher says which of count codes is refused, without repeating it.
func explainVoucher(err error, index, count int) error {
	if refusal, ok := errors.AsType[*holdfast.Refusal](err); ok && refusal.Outcome == holdfast.VoucherUnusable {
		which := "this voucher"
		if count > 1 {
			which = fmt.Sprintf("voucher %d of %d", index+1, count)
		}
		refusal.Field = "vouchers"
		refusal.Reason = which + " cannot be used: it is mistyped, used up, expired, or in another checkout; look it up under Vouchers"
	}
	return err
}

// dueOf returns what vouchers leave of a sale's total. It applies those of the request first, unless the hold is sold.
func (c *Call) dueOf(in *organizer.SellRequest, h *holdfast.Hold, total holdfast.Money) (holdfast.Money, error) {
	if h.State == holdfast.HoldSold {
		o, err := c.DataClient.GetOrder(c, c.Event.EventRef, h.ID.Order())
		total.AmountMinor -= o.VouchersMinor()
		return total, err
	}
	if len(in.Vouchers) > 0 {
		if err := c.changeVouchers(h, in.Vouchers, nil); err != nil {
			return total, err
		}
	}
	if len(h.Vouchers) == 0 {
		return total, nil
	}
	discount, err := parseDiscount(&in.Discount)
	if err != nil {
		return total, err
	}
	quote, err := c.discountedQuote(h.ID, discount)
	total.AmountMinor -= holdfast.VouchersMinor(quote.Vouchers)
	return total, err
}

// checkDue refuses a sale if the cashier has expected to take another amount.
func checkDue(in *organizer.SellRequest, due holdfast.Money) error {
	switch {
	case in.By == holdfast.SoldByVoucher.String() && due.AmountMinor > 0:
		return notSold("by", "the vouchers leave %s to pay: give cash, card or invoice", due.Decimal())
	case in.DueMinor != nil && *in.DueMinor != due.AmountMinor:
		return notSold("due_minor", "%s is left to pay now", due.Decimal())
	}
	return nil
}

// parseSaleKind reads SellRequest.By. The shard knows a sale by vouchers alone as one for no cash.
func parseSaleKind(by string) (holdfast.SaleKind, error) {
	if by == holdfast.SoldByVoucher.String() {
		return holdfast.SoldForCash, nil
	}
	return holdfast.ParseStaffSaleKind(by)
}

func holdVouchers(h *holdfast.Hold) (all []organizer.HoldVoucher) {
	for _, v := range h.Vouchers {
		all = append(all, organizer.HoldVoucher{Voucher: v.Voucher.String(), AmountMinor: v.AmountMinor, LeftMinor: v.ReservedMinor - v.AmountMinor})
	}
	return all
}
