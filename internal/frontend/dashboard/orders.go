package dashboard

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend/apierror"
	"github.com/holdfast-db/holdfast/internal/frontend/locale"
	"github.com/holdfast-db/holdfast/internal/frontend/operation"
	"github.com/holdfast-db/holdfast/internal/frontend/orderdesk"
	"github.com/holdfast-db/holdfast/internal/frontend/ordersummary"
	"github.com/holdfast-db/holdfast/internal/frontend/report"
	"github.com/holdfast-db/holdfast/internal/frontend/sheet"
	"github.com/holdfast-db/holdfast/internal/timezone"
)

// Customer support pages: order search, and order details with forms to change the order.

const (
	listedOrdersMax = 100 // orders shown on the page; downloads are not limited
)

// searchTimeMax limits how long an order search runs, so that the page responds before a proxy times out. It is a
// variable so that tests can lower it.
var searchTimeMax = 25 * time.Second

var refundManagers = organizer.RefundManagers

func (req *request) desk() orderdesk.Desk {
	return orderdesk.Desk{Event: req.Event, StaffClient: req.Client, DataClient: req.d.Client, Vault: req.d.Persons}
}

// orderView is the template data for one order.
type orderView struct {
	report.Order
	Summary      ordersummary.Summary
	Status, Tone string // text and colour of the status badge
	Sold         string // formatted time of the sale
}

var orderTones = map[string]string{"paid": "good", "refund_failed": "bad", "disputed": "bad", "unpaid": "warn",
	"invoice_open": "warn"}

func (req *request) orderView(o report.Order) orderView {
	state := o.DisplayState()
	return orderView{Order: o, Summary: ordersummary.New(o.Order, req.Event.Spec, req.Event.Layout),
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

func (d *Dashboard) ordersPage(req *request) error {
	page := struct {
		Query, State string
		States       []string
		Orders       []orderView
		More         bool // there are more matches than listedOrdersMax
		Stopped      bool // the search reached searchTimeMax
	}{Query: req.PostFormValue("query"), State: req.FormValue("state"), States: orderdesk.States}
	if page.State != "" && !slices.Contains(page.States, page.State) {
		return apierror.Invalid("state", "it is one of %s", strings.Join(page.States, ", "))
	}
	free, err := req.acquire(&d.Operations.Searches, "searches")
	if err != nil {
		return err
	}
	defer free()
	_ = http.NewResponseController(req.w).SetWriteDeadline(time.Now().Add(operation.FileTimeMax))
	if format := req.PostFormValue("format"); sheet.ContentTypes[format] != "" {
		table := req.desk().Table(req.Context(), page.Query, page.State)
		return d.sendTable(req, strings.ToLower(table.Name), format, table)
	}
	deadline := time.Now().Add(searchTimeMax)
	ctx, cancel := context.WithDeadline(req.Context(), deadline)
	defer cancel()
	for o, err := range orderdesk.InState(req.desk().Find(ctx, page.Query), page.State) {
		if page.Stopped = err != nil && !time.Now().Before(deadline); page.Stopped {
			break
		}
		if err != nil {
			return err
		}
		if page.More = len(page.Orders) == listedOrdersMax; page.More {
			break
		}
		page.Orders = append(page.Orders, req.orderView(o))
	}
	return req.render("orders", page)
}

func (req *request) order() (report.Order, error) {
	id, err := holdfast.ParseOrderID(req.PathValue("order"))
	if err != nil {
		return report.Order{}, apierror.NotFound("order")
	}
	return req.desk().Order(req.Context(), id)
}

func (d *Dashboard) orderPage(req *request) error {
	o, err := req.order()
	if err != nil {
		return err
	}
	page := struct {
		orderView
		Action, Link              string
		CanEdit, CanResolveRefund bool
		Changes                   []ordersummary.Change
		NewTotal                  holdfast.Money
	}{orderView: req.orderView(o), Action: req.Base() + "/orders/" + o.ID.String(), CanEdit: req.hasRole(orderEditors),
		CanResolveRefund: req.hasRole(refundManagers)}
	page.Changes, page.NewTotal = page.Summary.Changes(locale.English)
	if page.CanEdit {
		page.Link = d.PublicURL + d.OrderPath(req.Event.ID, o.ID, o.TicketVersion)
	}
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
			return req.redirectWithError("/orders/"+id.String(), err)
		}
		return req.redirectWithSuccess("/orders/"+id.String(), message)
	}
}

func changeBuyer(req *request, id holdfast.OrderID) (string, error) {
	err := req.desk().ChangeBuyer(req.Context(), id, req.PostFormValue("name"), req.PostFormValue("mail"))
	if err == nil && req.PostFormValue("mail") == "" {
		if o, err := req.order(); err == nil && o.Person.Mail == "" {
			return "The name is saved. The order has no address, so no mail was sent.", nil
		}
	}
	return "The mail is on its way.", err
}

// formSeats parses the form's "seat" fields.
func (req *request) formSeats() (seats []holdfast.SeatIndex, err error) {
	for _, text := range req.PostForm["seat"] {
		unit, err := strconv.ParseUint(text, 10, 32)
		if err != nil || len(seats) == holdfast.UnitsPerHoldMax {
			return nil, apierror.Invalid("seat", "not a seat of this order")
		}
		seats = append(seats, holdfast.SeatIndex(unit))
	}
	if len(seats) == 0 {
		return nil, apierror.Invalid("seat", "choose at least one ticket; nothing was changed")
	}
	return seats, nil
}

func reseat(req *request, id holdfast.OrderID) (string, error) {
	seats, err := req.formSeats()
	if err != nil {
		return "", err
	}
	var from []holdfast.SeatIndex
	var to []string
	for i, name := range req.PostForm["to"] {
		if name = strings.TrimSpace(name); name != "" && i < len(seats) {
			from, to = append(from, seats[i]), append(to, name)
		}
	}
	return "The tickets were moved.", req.desk().Reseat(req.Context(), id, from, to, req.PostFormValue("block") != "")
}

func recallTicket(req *request, id holdfast.OrderID) (string, error) {
	number, _ := strconv.Atoi(req.PostFormValue("ticket")) // the operation refuses 0
	_, err := organizer.RecallTicket.Call(req.Context(), req.caller(),
		organizer.RecallRequest{Event: req.Event.Name, Order: id.String(), Ticket: number})
	return "The buyer has the ticket again, with a new code.", err
}

func resolveFailedRefund(req *request, _ holdfast.OrderID) (string, error) {
	effect, err := holdfast.ParseEffectID(req.PostFormValue("effect"))
	if err != nil {
		return "", err
	}
	if req.PostFormValue("retry") != "" {
		return "The refund is tried again.", req.Client.RetryEffect(req.Context(), req.Event.EventRef, effect)
	}
	err = req.Client.MarkRefunded(req.Context(), req.Event.EventRef, effect,
		strings.TrimSpace(req.PostFormValue("reference")))
	return "Recorded: the buyer has the money.", err
}
