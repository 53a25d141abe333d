package dashboard

import (
	"net/url"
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
		Tickets:         req.PostForm["ticket"],
		KeepSeats:       req.PostFormValue("resell") == "",
		ManualReference: strings.TrimSpace(req.PostFormValue("reference")),
		By:              req.PostFormValue("by"),
		EvenIfUsed:      req.PostFormValue("used") != "",
		ExpectedMinor:   req.shownMinor("expected"),
		ExpectedMethod:  req.PostFormValue("paid_out"),
	}
	if req.PostFormValue("fees") != "" {
		refund.Reason = holdfast.RefundOrganizer.String()
	}
	if refund.AmountMinor, err = req.formAmount(); err == nil && refund.AmountMinor == nil && len(refund.Tickets) == 0 {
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

func (d *Dashboard) previewRefund(req *request) error {
	o, err := req.order()
	if err != nil {
		return err
	}
	page := struct {
		orderView
		Preview organizer.RefundPreview
		Form    url.Values
	}{orderView: req.orderView(o), Form: req.fields("ticket", "amount", "resell", "fees", "reference", "by")}
	refund, err := req.refundRequest(o.ID)
	if err == nil {
		page.Preview, err = organizer.PreviewRefund.Call(req.Context(), req.caller(), refund)
	}
	if err != nil {
		return req.redirectWithError("/orders/"+o.ID.String(), err)
	}
	return req.render("refund", page)
}

func refundOrder(req *request, id holdfast.OrderID) (message string, err error) {
	refund, err := req.refundRequest(id)
	if err == nil {
		err = call(req, organizer.Refund, refund)
	}
	return "The refund is recorded.", err
}
