package dashboard

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// A refund takes two steps. The form on the order's page leads to a page with the amount that the shard would refund,
// and that page posts the same fields again to make the refund.

// refundRequest parses the refund form.
func (req *request) refundRequest(id holdfast.OrderID) (refund organizer.RefundRequest, err error) {
	refund = organizer.RefundRequest{
		OrderAction:     req.orderAction(id),
		Purchase:        true,
		Tickets:         req.PostForm["ticket"],
		OnlyFees:        req.PostFormValue("only_fees") != "",
		OnlyDonation:    req.PostFormValue("only_donation") != "",
		KeepSeats:       req.PostFormValue("resell") == "",
		ManualReference: strings.TrimSpace(req.PostFormValue("reference")),
		EvenIfUsed:      req.PostFormValue("used") != "",
		ExpectedMinor:   req.shownMinor("expected"),
		ExpectedMethod:  req.PostFormValue("paid_out"),
	}
	refund.By, refund.AsCredit = req.payoutChoice()
	if req.PostFormValue("fees") != "" {
		refund.Reason = holdfast.RefundOrganizer.String()
	}
	refund.AmountMinor, err = req.formAmount()
	hasChoice := refund.AmountMinor != nil || len(refund.Tickets) > 0
	switch {
	case err != nil:
	case refund.OnlyFees && hasChoice:
		err = apierror.Invalid("ticket", "to refund only the booking fees, choose no ticket and no amount; nothing was changed")
	case !refund.OnlyFees && !refund.OnlyDonation && !hasChoice:
		err = apierror.Invalid("ticket", "choose at least one ticket; nothing was changed")
	}
	return refund, err
}

// shownMinor returns the amount that a form's page has shown, from a hidden field, or nil.
func (req *request) shownMinor(field string) *int64 {
	minor, err := strconv.ParseInt(req.PostFormValue(field), 10, 64)
	if err != nil {
		return nil
	}
	return &minor
}

// refundPage is the data of refund.html.
type refundPage struct {
	purchaseView
	Preview organizer.RefundPreview
	Form    url.Values
	// What is true of any of the orders that are refunded.
	LowersInvoice, HasWaitlist bool
}

func (d *Dashboard) previewRefund(req *request) error {
	purchase, err := req.purchase()
	if err != nil {
		return err
	}
	page := refundPage{purchaseView: purchase, Form: req.fields("ticket", "amount", "resell", "fees", "only_fees", "only_donation", "reference", "by")}
	if err := page.loadPreview(req); err != nil {
		return req.redirectWithError("/orders/"+purchase.ID.String(), err)
	}
	return req.render("refund", page)
}

func (p *refundPage) loadPreview(req *request) error {
	form, err := req.refundRequest(p.ID)
	if err != nil {
		return err
	}
	if p.Preview, err = organizer.PreviewRefund.Call(req.Context(), req.caller(), form); err != nil {
		return err
	}
	p.Form.Set("expected", strconv.FormatInt(p.Preview.Amount.AmountMinor, 10))
	p.Form.Set("paid_out", req.PayoutMethod(p.Preview.Payouts))
	for _, part := range p.Parts {
		if slices.Contains(p.Preview.Orders, part.ID.String()) {
			p.LowersInvoice = p.LowersInvoice || part.InvoiceOpen
			p.HasWaitlist = p.HasWaitlist || part.Date.Event.Waitlisted > 0
		}
	}
	return nil
}

func refundOrder(req *request, id holdfast.OrderID) (message string, _ error) {
	form, err := req.refundRequest(id)
	if err != nil {
		return "", err
	}
	return "The refund is recorded.", call(req, organizer.Refund, form)
}
