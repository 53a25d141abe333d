package dashboard

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// The page of an order, with its history and the forms that change it.

var refundManagers = organizer.RefundManagers

// orderView is the template data for one order.
type orderView struct {
	pagedata.LinkedOrder
	Summary      ordersummary.Summary
	Status, Tone string // text and colour of the status badge
	Sold         string // formatted time of the sale
}

var orderTones = map[string]string{"paid": "good", "refund_failed": "bad", "disputed": "bad", "unpaid": "warn",
	"invoice_open": "warn", "refund_due": "warn"}

func (req *request) orderView(o pagedata.LinkedOrder) orderView {
	state := o.Status.String()
	return orderView{LinkedOrder: o, Summary: ordersummary.New(o.Order.Order, req.Event.Spec, req.Event.Layout),
		Status: req.StateText(state), Tone: orderTones[state], Sold: req.Local(o.SoldAt.UnixMilli())}
}

// stateTexts has the labels of the API's values that do not read well as they are.
var stateTexts = map[string]string{
	"capturing":  "Payment processing",
	"sealed":     "Awaiting the draw",
	"decided":    "Drawn",
	"abandoned":  "Ended without a draw",
	"box-office": "Box office",
	listComing:   "Upcoming",

	"refund_unassigned": "Partly refunded in Stripe",
}

// StateText returns the label that the dashboard shows for a value of the API, such as an order's state or a role.
func (req *request) StateText(state string) string {
	return req.translate(cmp.Or(stateTexts[state], eventinfo.Capitalize(strings.ReplaceAll(state, "_", " "))))
}

// Local formats a time in the venue's time zone.
func (req *request) Local(unixMs int64) string {
	return req.Locale().Time(timezone.In(unixMs, req.Event.Spec.TimeZone.Name))
}

// order reads the order that the URL names.
func (req *request) order() (pagedata.LinkedOrder, error) {
	id, err := holdfast.ParseOrderID(req.PathValue("order"))
	if err != nil {
		return pagedata.LinkedOrder{}, apierror.NotFound("order")
	}
	return req.orderOf(id)
}

func (req *request) orderOf(id holdfast.OrderID) (pagedata.LinkedOrder, error) {
	return pagedata.Order.Call(req.Context(), req.caller(), organizer.OrderRef{Event: req.Event.Name, Order: id.String()})
}

func (d *Dashboard) orderPage(req *request) error {
	id, err := holdfast.ParseOrderID(req.PathValue("order"))
	if err != nil { // a short code
		o, err := req.purchase()
		if err != nil {
			return err
		}
		id = o.ID
	}
	page := struct {
		purchaseView
		CanEdit, CanResolveRefund bool
		History                   []organizer.HistoryEntry
		Notes                     notesView
		Payers                    []pagedata.Payer
	}{CanEdit: req.hasRole(orderEditors), CanResolveRefund: req.hasRole(refundManagers)}
	var history organizer.History
	readAhead(req, pagedata.VoucherShop, req.eventRef())
	err = parallel.Do(
		func() (err error) {
			if page.purchaseView, err = req.purchase(); err == nil {
				page.Payers, err = req.payersOf(page.Purchase.Payments())
			}
			return err
		},
		into(&history, req, organizer.GetOrderHistory, organizer.OrderRef{Event: req.Event.Name, Order: id.String()}),
		func() (err error) {
			page.Notes, err = req.notesOn(id)
			return err
		},
	)
	if err != nil {
		return err
	}
	page.History = history.Items
	slices.Reverse(page.History)
	return req.render("order", page)
}

// orderForm returns the handler for a form on an order's page. The callback applies the form and returns the success
// message.
func orderForm(apply func(*request, holdfast.OrderID) (message string, err error)) func(*request) error {
	return func(req *request) error {
		id, err := holdfast.ParseOrderID(req.PathValue("order"))
		if err != nil || req.ParseForm() != nil {
			return apierror.NotFound("order")
		}
		message, err := apply(req, id)
		if err != nil {
			return req.redirectWithError(req.pathToForm(id), err)
		}
		return req.redirectWithSuccess("/orders/"+id.String(), message)
	}
}

// orderAction returns the request for a form on an order's page that has no values.
func (req *request) orderAction(id holdfast.OrderID) organizer.OrderAction {
	return organizer.OrderAction{Event: req.Event.Name, Order: id.String(), IdempotencyKey: req.formKey()}
}

// buyerFields returns what the forms of changeBuyer would show now. ticket may be 0.
func buyerFields(o *pagedata.LinkedOrder, ticket holdfast.TicketNumber) url.Values {
	buyer := o.Person
	fields := url.Values{
		"name":            {buyer.Name},
		"email":           {buyer.Email.String()},
		"billing.name":    {buyer.Billing.Name},
		"billing.address": {buyer.Billing.Address},
		"billing.tax_id":  {buyer.Billing.TaxID},
	}
	if ticket > 0 && int(ticket) <= len(o.Tickets) {
		fields.Set("ticket_name", buyer.NameOn(o.Tickets[ticket-1]))
	}
	return fields
}

// withPrintAdvice adds to the result of a form that has issued new tickets how they reach the buyer, if no email takes them.
func withPrintAdvice(result string, o *organizer.Order) string {
	if o.Email != "" {
		return result
	}
	return result + " No email was sent, because the order has no email address: print the new tickets for the buyer."
}

func changeBuyer(req *request, id holdfast.OrderID) (string, error) {
	change := organizer.BuyerChange{OrderAction: req.orderAction(id)}
	if !req.isUntouched("name") {
		change.Name = req.PostFormValue("name")
	}
	if !req.isUntouched("email") {
		change.Email = req.PostFormValue("email")
	}
	if ticket, err := strconv.ParseUint(req.PostFormValue("ticket"), 10, 8); err == nil && !req.isUntouched("ticket_name") {
		change.Ticket = holdfast.TicketNumber(ticket)
		change.TicketName = req.PostFormValue("ticket_name")
	}
	stored, err := req.orderOf(id)
	if err != nil {
		return "", err
	}
	if err := req.mergeForm(buyerFields(&stored, change.Ticket)); err != nil { // it quotes personal data, and the notice's cookie is readable
		return "", apierror.Invalid("", "a colleague has just changed the same detail; nothing was changed: check it, and save again")
	}
	if req.PostForm.Has("billing.name") {
		change.Billing = &organizer.Billing{Name: req.PostFormValue("billing.name"),
			Address: req.PostFormValue("billing.address"), TaxID: req.PostFormValue("billing.tax_id")}
	}
	o, err := organizer.ChangeBuyer.Call(req.Context(), req.caller(), change)
	if o.Email == "" {
		return "Saved. The order has no email address, so no email was sent.", err
	}
	return "The email is on its way.", err
}

// PaymentMethods returns the names of what has paid for the order.
func (o orderView) PaymentMethods() []string { return o.PaidBy() }

// MayReseat reports whether staff can give a ticket of the order another seat.
func (o orderView) MayReseat() bool { return o.AllowsAny(holdfast.StaffMayReseat, time.Time{}) }

// MayRefund reports whether staff can refund one of the order's tickets.
func (o orderView) MayRefund(t ordersummary.Ticket) bool {
	return o.Allows(t.Ticket, holdfast.StaffMayRefund, time.Time{})
}

func recallTicket(req *request, id holdfast.OrderID) (string, error) {
	number, _ := strconv.Atoi(req.PostFormValue("ticket")) // the operation refuses 0
	return "The buyer has the ticket again, with a new code.", call(req, organizer.RecallTicket,
		organizer.RecallRequest{
			OrderAction: req.orderAction(id),
			Ticket:      number,
		})
}

// AuthorName returns who has made a change, for the staff of the order's organization.
func (req *request) AuthorName(author string) string {
	role, _, _ := strings.Cut(author, "/")
	if role != req.User.Organization &&
		(role == "frontend" || role == "payment") {
		return req.translate("the buyer")
	}
	return req.CashierName(author)
}

// HasEntered reports whether a ticket of the order that has not ended has entered.
func (o orderView) HasEntered() bool {
	return slices.ContainsFunc(o.Order.Tickets, func(t holdfast.Ticket) bool { return t.Used() && !t.Ended })
}

// OrderCode returns the code by which the buyer knows the order: that of its purchase.
func (o orderView) OrderCode() holdfast.OrderCode { return o.PurchaseCode() }
