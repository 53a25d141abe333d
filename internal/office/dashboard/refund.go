package dashboard

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// A refund takes two steps. The form on the order's page leads to a page with the amount that the shard would refund,
// and that page posts the same fields again to make the refund.
//
// Staff choose among all tickets of a purchase, but the shard refunds one order at a time. So the first step divides the form
// into parts, one for each order, and the second posts those too. A repeated form then repeats the same commands.

// refundRequest parses the refund form.
func (req *request) refundRequest(id holdfast.OrderID) (refund organizer.RefundRequest, err error) {
	refund = organizer.RefundRequest{
		OrderAction:     req.orderAction(id),
		Tickets:         req.PostForm["ticket"],
		OnlyFees:        req.PostFormValue("only_fees") != "",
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
	refund.AmountMinor, err = req.formAmount()
	hasChoice := refund.AmountMinor != nil || len(refund.Tickets) > 0
	switch {
	case err != nil:
	case refund.OnlyFees && hasChoice:
		err = apierror.Invalid("ticket", "to refund only the booking fees, choose no ticket and no amount; nothing was changed")
	case !refund.OnlyFees && !hasChoice:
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

// partFor returns the part of a refund form that is about one order. named is the order of the form's URL.
func partFor(form organizer.RefundRequest, named, order holdfast.OrderID) organizer.RefundRequest {
	form.Tickets = slices.DeleteFunc(slices.Clone(form.Tickets), func(value string) bool {
		id, _ := holdfast.ParseTicketID(value) // see purchaseView.FormValue
		return cmp.Or(id.Order, named) != order
	})
	if order == named {
		return form
	}
	form.Event = order.Event().String()
	form.Order = order.String()
	if form.IdempotencyKey != "" {
		form.IdempotencyKey += " " + form.Order
	}
	return form
}

// divideRefund returns a request for each order that a refund form is about.
func (v purchaseView) divideRefund(form organizer.RefundRequest) (parts []organizer.RefundRequest, _ error) {
	if len(v.Parts) == 1 || form.OnlyFees { // the shard refunds the fees of all orders
		return []organizer.RefundRequest{form}, nil
	}
	if len(form.Tickets) == 0 {
		return v.divideGoodwill(form), nil
	}
	tickets := 0
	for _, order := range v.Parts {
		if part := partFor(form, v.ID, order.ID); len(part.Tickets) > 0 {
			parts = append(parts, part)
			tickets += len(part.Tickets)
		}
	}
	switch {
	case tickets != len(form.Tickets):
		return nil, apierror.Invalid("ticket", "a ticket is not in this order; nothing was changed")
	case len(parts) > 1 && form.AmountMinor != nil:
		return nil, apierror.Invalid("amount",
			"these tickets have different receipts: leave the amount blank, or refund them one at a time; nothing was changed")
	}
	return parts, nil
}

// divideGoodwill takes an amount from the orders that are worth most. The last one gets any excess, which the shard refuses.
func (v purchaseView) divideGoodwill(form organizer.RefundRequest) (parts []organizer.RefundRequest) {
	orders := slices.Clone(v.Purchase.Orders)
	slices.SortStableFunc(orders, func(a, b holdfast.Order) int { return cmp.Compare(b.Balance.TotalMinor, a.Balance.TotalMinor) })
	left := *form.AmountMinor
	for i := 0; left != 0; i++ {
		minor := left
		if i+1 < len(orders) && orders[i+1].Balance.TotalMinor > 0 {
			minor = min(left, orders[i].Balance.TotalMinor)
		}
		part := partFor(form, v.ID, orders[i].ID)
		part.AmountMinor = &minor
		parts = append(parts, part)
		left -= minor
	}
	return parts
}

// refundPage is the data of refund.html.
type refundPage struct {
	purchaseView
	Preview organizer.RefundPreview // the sum of the parts
	Form    url.Values
	// What is true of any of the orders that are refunded.
	LowersInvoice, HasWaitlist bool
}

func (d *Dashboard) previewRefund(req *request) error {
	purchase, err := req.purchase()
	if err != nil {
		return err
	}
	page := refundPage{purchaseView: purchase, Form: req.fields("ticket", "amount", "resell", "fees", "only_fees", "reference", "by")}
	if err := page.previewParts(req); err != nil {
		return req.redirectWithError("/orders/"+purchase.ID.String(), err)
	}
	return req.render("refund", page)
}

func (p *refundPage) previewParts(req *request) error {
	form, err := req.refundRequest(p.ID)
	if err != nil {
		return err
	}
	parts, err := p.divideRefund(form)
	if err != nil {
		return err
	}
	for _, part := range parts {
		preview, err := organizer.PreviewRefund.Call(req.Context(), req.caller(), part)
		if err != nil {
			return err
		}
		addPreview(&p.Preview, &preview)
		p.Form.Add("part", part.Order)
		p.Form.Add("expected", strconv.FormatInt(preview.Amount.AmountMinor, 10))
		p.Form.Add("paid_out", req.PayoutMethod(preview.Payouts))

		id, _ := holdfast.ParseOrderID(part.Order) // it is one of the purchase's
		p.LowersInvoice = p.LowersInvoice || p.Part(id).InvoiceOpen
		p.HasWaitlist = p.HasWaitlist || p.Part(id).Date.Event.Waitlisted > 0
	}
	return nil
}

func addPreview(sum, part *organizer.RefundPreview) {
	sum.Amount.Currency = part.Amount.Currency
	sum.Amount.AmountMinor += part.Amount.AmountMinor
	sum.Tickets = append(sum.Tickets, part.Tickets...)
	sum.Used = append(sum.Used, part.Used...)
	sum.Inside = append(sum.Inside, part.Inside...)
	sum.Transferred = append(sum.Transferred, part.Transferred...)
	sum.Parts = append(sum.Parts, part.Parts...)
	for _, payout := range part.Payouts {
		at := slices.IndexFunc(sum.Payouts, func(p organizer.Payout) bool { return p.Method == payout.Method && p.State == payout.State })
		if at < 0 {
			sum.Payouts = append(sum.Payouts, payout)
		} else {
			sum.Payouts[at].AmountMinor += payout.AmountMinor
		}
	}
}

// reviewedParts returns the requests that the page of the preview has posted.
func (req *request) reviewedParts(named holdfast.OrderID) (parts []organizer.RefundRequest, _ error) {
	form, err := req.refundRequest(named)
	orders := req.PostForm["part"]
	if err != nil || len(orders) == 0 {
		return []organizer.RefundRequest{form}, err
	}
	errParts := apierror.Invalid("part", "review the refund again; nothing was changed")
	amounts := req.PostForm["expected"]
	methods := req.PostForm["paid_out"]
	if len(orders) > holdfast.LinksPerOrderMax+1 || len(amounts) != len(orders) || len(methods) != len(orders) {
		return nil, errParts
	}
	for i := range orders {
		order, orderErr := holdfast.ParseOrderID(orders[i])
		minor, amountErr := strconv.ParseInt(amounts[i], 10, 64)
		if orderErr != nil || amountErr != nil {
			return nil, errParts
		}
		part := partFor(form, named, order)
		part.ExpectedMinor = &minor
		part.ExpectedMethod = methods[i]
		if form.AmountMinor != nil && len(orders) > 1 {
			part.AmountMinor = &minor
		}
		parts = append(parts, part)
	}
	return parts, nil
}

func refundOrder(req *request, id holdfast.OrderID) (message string, _ error) {
	parts, err := req.reviewedParts(id)
	if err != nil {
		return "", err
	}
	recorded := holdfast.Money{Currency: req.Event.Spec.Currency}
	for i, part := range parts {
		part.MoreFollow = i < len(parts)-1
		err := call(req, organizer.Refund, part)
		if err != nil && i > 0 {
			return "", &holdfast.Error{Kind: holdfast.Invalid, Message: fmt.Sprintf(
				"only %s of the refund is confirmed: check the transactions below, and then refund the rest", locale.English.Money(recorded))}
		}
		if err != nil {
			return "", err
		}
		if part.ExpectedMinor != nil {
			recorded.AmountMinor += *part.ExpectedMinor
		}
	}
	return "The refund is recorded.", nil
}
