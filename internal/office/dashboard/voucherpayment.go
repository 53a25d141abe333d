package dashboard

import (
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
)

// This file has what the box office and an order's page show of vouchers that pay, and of credit.

// asCredit is the option of the forms that ask how a refund is paid out.
const asCredit = "credit"

// VoucherShop returns the shop whose vouchers pay for the event, or 0.
func (req *request) VoucherShop() (holdfast.EventID, error) {
	return pagedata.VoucherShop.Call(req.Context(), req.caller(), req.eventRef())
}

// CreditPath returns the page of the credit that a refund by voucher has become, or "".
func (req *request) CreditPath(order holdfast.OrderID, refund uint16) (string, error) {
	id, err := pagedata.Credit.Call(req.Context(), req.caller(), pagedata.CreditRequest{EventRef: req.eventRef(), Refunded: order, Number: refund})
	if id == (holdfast.TicketID{}) {
		return "", err
	}
	return req.VoucherPath(id), err
}

// VoucherPath returns the page of a voucher's order.
func (req *request) VoucherPath(id holdfast.TicketID) string {
	return "/dashboard/events/" + id.Order.Event().String() + "/orders/" + id.Order.String()
}

// Due returns what the vouchers of a basket leave to pay.
func (req *request) Due(h holdfast.Hold) holdfast.Money {
	due := h.Total()
	due.AmountMinor -= holdfast.VouchersMinor(h.Vouchers)
	return due
}

// LeftOn returns what stays on a voucher after the sale.
func (req *request) LeftOn(v holdfast.AppliedVoucher) int64 { return v.ReservedMinor - v.AmountMinor }

// typedVoucher returns the code in the basket's form, or "".
func (req *request) typedVoucher() string { return strings.TrimSpace(req.PostFormValue("voucher")) }

func (req *request) addVoucherChanges(change *organizer.BoxOfficeHoldRequest) {
	if code := req.typedVoucher(); code != "" {
		change.Vouchers = []string{code}
	}
	change.RemoveVouchers = req.PostForm["remove_voucher"]
}

// payoutChoice returns the form's method by which staff pay out a refund, or else whether it is credit.
func (req *request) payoutChoice() (by string, isCredit bool) {
	if by = req.PostFormValue("by"); by == asCredit {
		return "", true
	}
	return by, false
}
