package dashboard

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// The page on which staff reseat tickets: they tick the tickets, mark as many available seats on the map, and see a review.

// reseatPage is the data of reseat.html.
type reseatPage struct {
	orderView
	Map      *seatMap
	Eligible []eligibleTicket
	Standing []string // sections with free tickets
	Problem  string
}

type eligibleTicket struct {
	ordersummary.Ticket
	Chosen bool
}

// ticketsThatAllow lists tickets for a form. Only those that the request has ticked are chosen.
func (req *request) ticketsThatAllow(o orderView, action holdfast.TicketActions) (all []eligibleTicket) {
	for _, t := range o.Summary.Tickets {
		if o.Allows(t.Ticket, action, time.Time{}) {
			all = append(all, eligibleTicket{t, slices.Contains(req.PostForm["ticket"], strconv.Itoa(int(t.Number)))})
		}
	}
	return all
}

// renderReseatReview shows which ticket would get which seat.
func (req *request) renderReseatReview(reseat *organizer.ReseatRequest) error {
	o, err := req.order()
	if err != nil {
		return err
	}
	type seatChange struct {
		ordersummary.Ticket
		To string
	}
	page := struct {
		orderView
		Reseats []seatChange
		Form    url.Values
	}{orderView: req.orderView(o), Form: req.fields("ticket", "seat", "standing", "block")}
	for _, t := range page.Summary.Tickets {
		if at := slices.Index(reseat.Tickets, strconv.Itoa(int(t.Number))); at >= 0 {
			page.Reseats = append(page.Reseats, seatChange{t, reseat.To[at]})
		}
	}
	return req.render("reseatreview", page)
}

func (d *Dashboard) reseatPage(req *request) error { return req.renderReseat(nil) }

// renderReseat shows the form. If it was refused, the page says why, and keeps what was chosen.
func (req *request) renderReseat(refused error) error {
	readAhead(req, pagedata.Seats, req.eventRef())
	o, err := req.order()
	if err != nil {
		return err
	}
	seats, err := pagedata.Seats.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	e := req.Event
	page := reseatPage{orderView: req.orderView(o)}
	if refused != nil {
		page.Problem = req.saleProblem(refused)
	}
	page.Eligible = req.ticketsThatAllow(page.orderView, holdfast.StaffMayReseat)
	page.Standing = standingSections(e, seats)
	if req.FormValue("part") == "" && len(page.Eligible) > 0 {
		err := req.draw(&e.Spec, func() { req.Form.Set("part", strconv.Itoa(partWith(e, page.Eligible[0].Seat))) })
		if err != nil {
			return err
		}
	}
	marked, _ := req.markedSeats(e.Layout) // reseat has reported the error
	look := req.seatLooks(seats)
	page.Map, err = req.newSeatMap(&e.Spec, e.Layout, func(seat holdfast.SeatIndex) seatLook {
		l := look(seat)
		l.Marked = !l.Disabled && slices.Contains(marked, seat)
		if slices.Contains(o.Seats, seat) {
			l.Class = "own"
			l.Note = req.translate("in this order")
		}
		return l
	})
	if err != nil {
		return err
	}
	return req.renderStatus(http.StatusOK, "reseat", page)
}

// standingSections names the sections without seats that have an available place. Whether its days have room depends on the tickets
// that move, so that is left to the shard.
func standingSections(e *view.Event, states []holdfast.SeatState) (names []string) {
	for i, s := range e.Spec.Sections {
		section := holdfast.SectionIndex(i)
		if !s.General() || e.Spec.IsAddOn(section) {
			continue
		}
		first, exists := e.Layout.Unit(eventspec.SeatLocation{Section: section})
		if exists && int(first)+int(s.Capacity) <= len(states) && slices.Contains(states[first:][:s.Capacity], holdfast.Available) {
			names = append(names, s.Name)
		}
	}
	return names
}

func (d *Dashboard) reseat(req *request) error {
	marked, err := req.markedSeats(req.Event.Layout)
	reseat := organizer.ReseatRequest{
		OrderAction: organizer.OrderAction{Event: req.Event.Name, Order: req.PathValue("order"), IdempotencyKey: req.formKey()},
		Tickets:     req.PostForm["ticket"],
		Block:       req.PostFormValue("block") != "",
	}
	for _, seat := range marked {
		reseat.To = append(reseat.To, req.Event.Layout.Label(seat))
	}
	for section := req.PostFormValue("standing"); section != "" && len(reseat.To) < len(reseat.Tickets); {
		reseat.To = append(reseat.To, section)
	}
	var changed organizer.Order
	switch {
	case err != nil:
	case len(reseat.Tickets) == 0:
		err = apierror.Invalid("ticket", "choose at least one ticket; nothing was changed")
	case len(reseat.To) != len(reseat.Tickets):
		err = apierror.Invalid("seat", "select one seat for each chosen ticket (%d), not %d; nothing was changed",
			len(reseat.Tickets), len(reseat.To))
	case req.PostFormValue("reviewed") == "":
		return req.renderReseatReview(&reseat)
	default:
		changed, err = organizer.Reseat.Call(req.Context(), req.caller(), reseat)
	}
	if err != nil {
		return req.renderReseat(err)
	}
	return req.redirectWithSuccess("/orders/"+reseat.Order, withPrintAdvice("The tickets were reseated.", &changed))
}
