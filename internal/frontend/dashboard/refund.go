package dashboard

import (
	"crypto/rand"
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend/apierror"
	"github.com/holdfast-db/holdfast/internal/frontend/ordersummary"
)

// A refund takes two steps. The form on the order's page leads to a page with the amount that the shard would refund,
// and that page posts the same fields again to make the refund.

// refundRequest parses the refund form.
func (req *request) refundRequest(id holdfast.OrderID) (refund client.RefundRequest, err error) {
	refund = client.RefundRequest{Event: req.Event.EventRef, Order: id, Reason: holdfast.RefundBuyer,
		IdempotencyKey: req.PostFormValue("key"), ManualReference: strings.TrimSpace(req.PostFormValue("reference"))}
	if req.PostFormValue("fees") != "" {
		refund.Reason = holdfast.RefundOrganizer
	}
	if text := strings.TrimSpace(req.PostFormValue("amount")); text != "" {
		if refund.Amount, err = holdfast.ParseMoney(text, req.Event.Spec.Currency); err != nil {
			return refund, apierror.Invalid("amount", "%v; nothing was refunded", err)
		}
		if refund.Amount.AmountMinor == 0 {
			return refund, apierror.Invalid("amount", "it must be more than 0; nothing was refunded")
		}
		if len(req.PostForm["seat"]) == 0 {
			return refund, nil
		}
	}
	refund.ReturnSeats = req.PostFormValue("resell") != ""
	// The field "owed" is set only by the form in which the organizer records a refund that they paid by hand after a
	// cancellation. That form lists no seats.
	if refund.All = req.PostFormValue("owed") != ""; !refund.All {
		refund.Seats, err = req.formSeats()
	} else if refund.ManualReference == "" {
		err = apierror.Invalid("reference", "give the reference of your transfer; nothing was recorded")
	}
	return refund, err
}

func (d *Dashboard) previewRefund(req *request) error {
	o, err := req.order()
	if err != nil {
		return err
	}
	page := struct {
		orderView
		Preview  holdfast.RefundPreview
		Refunded []ordersummary.Ticket
		Form     url.Values
	}{orderView: req.orderView(o), Form: url.Values{"key": {rand.Text()}}} // a double click must not refund twice
	refund, err := req.refundRequest(o.ID)
	if err == nil {
		page.Preview, err = req.Client.PreviewRefund(req.Context(), refund)
	}
	if err == nil && page.Preview.Refused > holdfast.OK {
		err = &holdfast.Refusal{Op: "refund", Outcome: page.Preview.Refused}
	}
	if err != nil {
		return req.redirectWithError("/orders/"+o.ID.String(), err)
	}
	page.Refunded = slices.DeleteFunc(slices.Clone(page.Summary.Tickets),
		func(t ordersummary.Ticket) bool { return !slices.Contains(page.Preview.Tickets, t.Number) })
	for _, field := range []string{"seat", "amount", "resell", "fees", "reference"} {
		page.Form[field] = req.PostForm[field]
	}
	return req.render("refund", page)
}

func refundOrder(req *request, id holdfast.OrderID) (message string, err error) {
	refund, err := req.refundRequest(id)
	if err == nil {
		_, err = req.Client.Refund(req.Context(), refund)
	}
	return "The refund is recorded.", err
}
