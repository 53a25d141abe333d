package dashboard

import (
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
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
	"invoice_open": "warn"}

func (req *request) orderView(o pagedata.LinkedOrder) orderView {
	state := o.DisplayState()
	return orderView{LinkedOrder: o, Summary: ordersummary.New(o.Order.Order, req.Event.Spec, req.Event.Layout),
		Status: req.StateText(state), Tone: orderTones[state], Sold: req.Local(o.SoldAt.UnixMilli())}
}

// StateText returns the label that the dashboard shows for an order's state.
func (req *request) StateText(state string) string {
	return capitalize(strings.ReplaceAll(state, "_", " "))
}

// Local formats a time in the venue's time zone.
func (req *request) Local(unixMs int64) string {
	return locale.English.Time(timezone.In(unixMs, req.Event.Spec.TimeZone.Name))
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
	o, err := req.order()
	if err == nil {
		err = req.loadDates()
	}
	if err != nil {
		return err
	}
	page := struct {
		orderView
		Action                    string
		CanEdit, CanResolveRefund bool
		Changes                   []ordersummary.Change
		NewTotal                  holdfast.Money
		History                   []organizer.HistoryEntry
		PayersRefundFailed        bool
	}{orderView: req.orderView(o), Action: req.Base() + "/orders/" + o.ID.String(), CanEdit: req.hasRole(orderEditors),
		CanResolveRefund: req.hasRole(refundManagers)}
	page.Changes, page.NewTotal = page.Summary.Changes(locale.English)
	history, err := organizer.GetOrderHistory.Call(req.Context(), req.caller(),
		organizer.OrderRef{Event: req.Event.Name, Order: o.ID.String()})
	if err != nil {
		return err
	}
	if page.PayersRefundFailed, err = req.hasFailedRefund(o.PaidBy); err != nil {
		return err
	}
	page.History = history.Items
	slices.Reverse(page.History)
	return req.render("order", page)
}

// hasFailedRefund reports whether a refund of the order that a move leads to has failed. move may be nil. It needs req.Dates.
func (req *request) hasFailedRefund(move *holdfast.DateMove) (bool, error) {
	for _, date := range req.Dates {
		if move != nil && date.Event.ID == move.Event {
			o, err := pagedata.Order.Call(req.Context(), req.caller(),
				organizer.OrderRef{Event: date.Event.Name, Order: move.Order.String()})
			return len(o.FailedRefunds) > 0, err
		}
	}
	return false, nil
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
			return req.redirectWithError("/orders/"+id.String(), err)
		}
		return req.redirectWithSuccess("/orders/"+id.String(), message)
	}
}

// orderAction returns the request for a form on an order's page that has no values.
func (req *request) orderAction(id holdfast.OrderID) organizer.OrderAction {
	return organizer.OrderAction{Event: req.Event.Name, Order: id.String(), IdempotencyKey: req.formKey()}
}

func changeBuyer(req *request, id holdfast.OrderID) (string, error) {
	o, err := organizer.ChangeBuyer.Call(req.Context(), req.caller(), organizer.BuyerChange{
		OrderAction: req.orderAction(id),
		Name:        req.PostFormValue("name"),
		Mail:        req.PostFormValue("mail"),
	})
	if o.Mail == "" {
		return "The name is saved. The order has no address, so no mail was sent.", err
	}
	return "The mail is on its way.", err
}

func recallTicket(req *request, id holdfast.OrderID) (string, error) {
	number, _ := strconv.Atoi(req.PostFormValue("ticket")) // the operation refuses 0
	return "The buyer has the ticket again, with a new code.", call(req, organizer.RecallTicket,
		organizer.RecallRequest{
			OrderAction: req.orderAction(id),
			Ticket:      number,
		})
}

func resolveFailedRefund(req *request, _ holdfast.OrderID) (string, error) {
	event := organizer.EventAction{Event: req.Event.Name, IdempotencyKey: req.formKey()}
	effect := req.PostFormValue("effect")
	if req.PostFormValue("retry") != "" {
		retry := organizer.EffectsRetry{EventAction: event, Effects: []string{effect}}
		return "The refund is tried again.", call(req, organizer.RetryEffects, retry)
	}
	refund := organizer.ManualRefundRequest{
		EventAction: event,
		Effect:      effect,
		Reference:   strings.TrimSpace(req.PostFormValue("reference")),
	}
	return "Recorded: the buyer has the money.", call(req, organizer.MarkRefunded, refund)
}

// AuthorName returns who has made a change, for the staff of the order's organization.
func (req *request) AuthorName(author string) string {
	role, _, _ := strings.Cut(author, "/")
	if role != req.User.Organization &&
		(role == "frontend" || role == "settlement") {
		return "the buyer"
	}
	return req.CashierName(author)
}
