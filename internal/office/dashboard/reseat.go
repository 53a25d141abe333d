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

// The page on which staff move tickets: they tick the tickets, mark as many free seats on the map, and see a review.

// reseatPage is the data of reseat.html.
type reseatPage struct {
	orderView
	Map      *seatMap
	Movable  []movableTicket
	Standing []string // sections with free places
	Problem  string
}

type movableTicket struct {
	ordersummary.Ticket
	Chosen bool
}

// ticketsThatAllow lists tickets for a form. Only those that the request has ticked are chosen.
func (req *request) ticketsThatAllow(o orderView, action holdfast.TicketActions) (all []movableTicket) {
	for _, t := range o.Summary.Tickets {
		if o.Allows(t.Ticket, action, time.Time{}) {
			all = append(all, movableTicket{t, slices.Contains(req.PostForm["ticket"], strconv.Itoa(int(t.Number)))})
		}
	}
	return all
}

// renderReseatReview shows which ticket would get which seat.
func (req *request) renderReseatReview(move *organizer.ReseatRequest) error {
	o, err := req.order()
	if err != nil {
		return err
	}
	type seatMove struct {
		ordersummary.Ticket
		To string
	}
	page := struct {
		orderView
		Moves []seatMove
		Form  url.Values
	}{orderView: req.orderView(o), Form: req.fields("ticket", "seat", "standing", "block")}
	for _, t := range page.Summary.Tickets {
		if at := slices.Index(move.Tickets, strconv.Itoa(int(t.Number))); at >= 0 {
			page.Moves = append(page.Moves, seatMove{t, move.To[at]})
		}
	}
	return req.render("reseatreview", page)
}

func (d *Dashboard) reseatPage(req *request) error { return req.renderReseat(nil) }

// renderReseat shows the form. If it was refused, the page says why, and keeps what was chosen.
func (req *request) renderReseat(refused error) error {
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
	page.Movable = req.ticketsThatAllow(page.orderView, holdfast.StaffMayReseat)
	page.Standing = standingSections(e, seats)
	if req.FormValue("part") == "" && len(page.Movable) > 0 {
		err := req.draw(&e.Spec, func() { req.Form.Set("part", strconv.Itoa(partWith(e, page.Movable[0].Seat))) })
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
			l.Note = "in this order"
		}
		return l
	})
	if err != nil {
		return err
	}
	return req.renderStatus(http.StatusOK, "reseat", page)
}

// standingSections names the sections without seats that have a free place. Whether its days have room depends on the tickets
// that move, so that is left to the shard.
func standingSections(e *view.Event, states []holdfast.SeatState) (names []string) {
	for i, s := range e.Spec.Sections {
		section := holdfast.SectionIndex(i)
		if !s.General() || e.Spec.IsExtra(section) {
			continue
		}
		first, exists := e.Layout.Unit(eventspec.SeatLocation{Section: section})
		if exists && int(first)+int(s.Capacity) <= len(states) && slices.Contains(states[first:][:s.Capacity], holdfast.Free) {
			names = append(names, s.Name)
		}
	}
	return names
}

func (d *Dashboard) reseat(req *request) error {
	marked, err := req.markedSeats(req.Event.Layout)
	move := organizer.ReseatRequest{
		OrderAction: organizer.OrderAction{Event: req.Event.Name, Order: req.PathValue("order"), IdempotencyKey: req.formKey()},
		Tickets:     req.PostForm["ticket"],
		Block:       req.PostFormValue("block") != "",
	}
	for _, seat := range marked {
		move.To = append(move.To, req.Event.Layout.Label(seat))
	}
	for section := req.PostFormValue("standing"); section != "" && len(move.To) < len(move.Tickets); {
		move.To = append(move.To, section)
	}
	switch {
	case err != nil:
	case len(move.Tickets) == 0:
		err = apierror.Invalid("ticket", "choose at least one ticket; nothing was moved")
	case len(move.To) != len(move.Tickets):
		err = apierror.Invalid("seat", "mark one seat for each chosen ticket (%d), not %d; nothing was moved",
			len(move.Tickets), len(move.To))
	case req.PostFormValue("reviewed") == "":
		return req.renderReseatReview(&move)
	default:
		err = call(req, organizer.Reseat, move)
	}
	if err != nil {
		return req.renderReseat(err)
	}
	return req.redirectWithSuccess("/orders/"+move.Order, "The tickets were moved.")
}
