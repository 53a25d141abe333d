package dashboard

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/apierror"
	"github.com/holdfast-db/holdfast/frontend/locale"
	"github.com/holdfast-db/holdfast/frontend/orderdesk"
	"github.com/holdfast-db/holdfast/frontend/report"
	"github.com/holdfast-db/holdfast/frontend/sheet"
	"github.com/holdfast-db/holdfast/frontend/statement"
	"github.com/holdfast-db/holdfast/timezone"
)

// Customer support pages: order search, and order details with forms to change the order.

const (
	searchesMax     = 8   // concurrent searches per frontend
	listedOrdersMax = 100 // orders shown on the page; downloads are not limited
)

// searchTimeMax limits the search for a page, so that it answers before a proxy gives up. Tests lower it.
var searchTimeMax = 25 * time.Second

var refundRepairers = owners.and(holdfast.RoleSupport)

func (q *request) desk() orderdesk.Desk {
	return orderdesk.Desk{Event: q.Event, Client: q.Client, Reader: q.d.Client, Vault: q.d.Persons}
}

// orderView is an order for the templates.
type orderView struct {
	report.Order
	Statement    statement.Statement
	Status, Tone string // text and colour of the status badge
	Sold         string
}

var orderTones = map[string]string{"paid": "good", "refund_failed": "bad", "disputed": "bad", "unpaid": "warn"}

func (q *request) orderView(o report.Order) orderView {
	state := orderdesk.State(&o.Order)
	return orderView{Order: o, Statement: statement.New(o.Order, q.Event.Spec, q.Event.Layout),
		Status: q.StateText(state), Tone: orderTones[state], Sold: q.Local(o.SoldAt.UnixMilli())}
}

// StateText returns the display label for one of orderdesk.States.
func (q *request) StateText(state string) string { return capital(strings.ReplaceAll(state, "_", " ")) }

// Local formats a time in the venue's time zone.
func (q *request) Local(unixMs int64) string {
	return locale.English.Time(timezone.In(unixMs, q.Event.Spec.TimeZone.Name))
}

func (d *Dashboard) ordersPage(q *request) error {
	page := struct {
		Query, State  string
		States        []string
		Orders        []orderView
		More, Stopped bool
	}{Query: q.PostFormValue("query"), State: q.FormValue("state"), States: orderdesk.States}
	if page.State != "" && !slices.Contains(page.States, page.State) {
		return apierror.Invalid("state", "it is one of %s", strings.Join(page.States, ", "))
	}
	free, err := d.searches.take("searches")
	if err != nil {
		return err
	}
	defer free()
	_ = http.NewResponseController(q.w).SetWriteDeadline(time.Now().Add(reportTimeMax))
	if format := q.PostFormValue("format"); sheet.ContentTypes[format] != "" {
		table := q.desk().Table(q.Context(), page.Query, page.State)
		return d.sendTable(q, strings.ToLower(table.Name), format,
			func(use func(sheet.Table) error) error { return use(table) })
	}
	deadline := time.Now().Add(searchTimeMax)
	ctx, cancel := context.WithDeadline(q.Context(), deadline)
	defer cancel()
	for o, err := range orderdesk.InState(q.desk().Find(ctx, page.Query), page.State) {
		if page.Stopped = err != nil && !time.Now().Before(deadline); page.Stopped {
			break
		}
		if err != nil {
			return err
		}
		if page.More = len(page.Orders) == listedOrdersMax; page.More {
			break
		}
		page.Orders = append(page.Orders, q.orderView(o))
	}
	return q.render("orders", page)
}

func (q *request) order() (report.Order, error) {
	id, err := holdfast.ParseOrderID(q.PathValue("order"))
	if err != nil {
		return report.Order{}, apierror.NotFound("order")
	}
	return q.desk().Order(q.Context(), id)
}

func (d *Dashboard) orderPage(q *request) error {
	o, err := q.order()
	if err != nil {
		return err
	}
	page := struct {
		orderView
		Action, Link       string
		CanHelp, CanRepair bool
		LineTexts          map[holdfast.LineItemKind]string
	}{orderView: q.orderView(o), Action: q.Base() + "/orders/" + o.ID.String(), CanHelp: q.is(helpers),
		CanRepair: q.is(refundRepairers), LineTexts: statement.LineItemTexts}
	if page.CanHelp {
		page.Link = d.PublicURL + d.OrderPath(q.Event.ID, o.ID, o.Serial)
	}
	return q.render("order", page)
}

// orderForm returns the handler of a form on an order's page. change returns the success message. API clients get only
// the HTTP status.
func orderForm(change func(*request, holdfast.OrderID) (done string, err error)) func(*request) error {
	return func(q *request) error {
		id, err := holdfast.ParseOrderID(q.PathValue("order"))
		if err != nil || q.ParseForm() != nil {
			return apierror.NotFound("order")
		}
		done, err := change(q, id)
		if _, program := q.bearer(); program {
			return err
		}
		if err != nil {
			return q.refused("/orders/"+id.String(), err)
		}
		return q.done("/orders/"+id.String(), done)
	}
}

func changeBuyer(q *request, id holdfast.OrderID) (string, error) {
	err := q.desk().ChangeBuyer(q.Context(), id, q.PostFormValue("name"), q.PostFormValue("mail"))
	return "The mail is on its way.", err
}

// formSeats parses the form's "seat" fields.
func (q *request) formSeats() (seats []holdfast.SeatIndex, err error) {
	for _, text := range q.PostForm["seat"] {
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

func moveSeats(q *request, id holdfast.OrderID) (string, error) {
	seats, err := q.formSeats()
	if err != nil {
		return "", err
	}
	var from []holdfast.SeatIndex
	var to []string
	for i, name := range q.PostForm["to"] {
		if name = strings.TrimSpace(name); name != "" && i < len(seats) {
			from, to = append(from, seats[i]), append(to, name)
		}
	}
	return "The tickets were moved.", q.desk().Move(q.Context(), id, from, to, q.PostFormValue("block") != "")
}

func refundSeats(q *request, id holdfast.OrderID) (done string, err error) {
	refund := client.RefundRequest{Event: q.Event.EventRef, Order: id, Reason: holdfast.RefundBuyer,
		ReturnSeats: q.PostFormValue("resell") != "", ByHand: strings.TrimSpace(q.PostFormValue("reference"))}
	if q.PostFormValue("fees") != "" {
		refund.Reason = holdfast.RefundOrganizer
	}
	if refund.Seats, err = q.formSeats(); err == nil {
		_, err = q.Client.Refund(q.Context(), refund)
	}
	return "The refund is recorded.", err
}

func repairRefund(q *request, _ holdfast.OrderID) (string, error) {
	effect, err := holdfast.ParseEffectID(q.PostFormValue("effect"))
	if err != nil {
		return "", err
	}
	if q.PostFormValue("retry") != "" {
		return "The refund is tried again.", q.Client.RetryEffect(q.Context(), q.Event.EventRef, effect)
	}
	err = q.Client.MarkRefunded(q.Context(), q.Event.EventRef, effect, strings.TrimSpace(q.PostFormValue("reference")))
	return "Recorded: the buyer has the money.", err
}
