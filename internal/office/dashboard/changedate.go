package dashboard

// This file has the page on which staff move tickets to another date: they tick the tickets, and mark as many free seats
// on that date's map.

import (
	"net/http"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// changeDatePage is the data of changedate.html.
type changeDatePage struct {
	reseatPage
	Date    *request // the other date
	Section string   // the standing section that is chosen
}

// OtherDates returns those of req.Dates to which tickets can move.
func (req *request) OtherDates() []*request {
	return slices.DeleteFunc(slices.Clone(req.Dates), func(date *request) bool {
		return date.Event.ID == req.Event.ID || date.Event.IsPast() || date.IsDraft()
	})
}

// MoveLink describes the other order of a move, whose date must be among req.Dates.
func (req *request) MoveLink(move holdfast.DateMove) (link struct{ Path, Code, When string }) {
	link.Code = move.Code.String()
	for _, date := range req.Dates {
		if date.Event.ID == move.Event {
			link.Path = date.Base() + "/orders/" + move.Order.String()
			link.When = eventinfo.When(&date.Event.Spec, locale.English)
		}
	}
	return link
}

// changeDate shows and handles the form. If it is refused, the page says why, and keeps what was chosen.
func (d *Dashboard) changeDate(req *request) error {
	o, err := req.order()
	if err == nil {
		err = req.loadDates()
	}
	if err != nil {
		return err
	}
	page := changeDatePage{reseatPage: reseatPage{orderView: req.orderView(o)}, Section: req.PostFormValue("standing")}
	for _, date := range req.OtherDates() {
		if date.Event.Name == req.FormValue("date") || page.Date == nil {
			page.Date = date
		}
	}
	posted := req.Method == http.MethodPost
	if page.Date == nil || posted && page.Date.Event.Name != req.FormValue("date") {
		return req.redirect("/orders/"+o.ID.String(), notice{Failed: true, Text: "The show has no such date to come."})
	}
	date := page.Date.Event
	for _, t := range page.Summary.Tickets {
		if t.Valid() && t.Holder.IsZero() {
			chosen := !posted || slices.Contains(req.PostForm["ticket"], strconv.Itoa(int(t.Number)))
			page.Movable = append(page.Movable, movableTicket{t, chosen})
		}
	}
	marked, err := req.markedSeats(date.Layout)
	if posted && err == nil {
		var moved organizer.Order
		if moved, err = page.submit(req, marked); err == nil {
			req.Event = date
			return req.redirectWithSuccess("/orders/"+moved.Order, "The tickets were moved. This is their new order.")
		}
	}
	if err != nil {
		page.Problem = page.Date.saleProblem(err)
	}
	if !posted {
		marked = page.sameSeats(req)
	}
	return page.render(req, marked)
}

// submit moves the ticked tickets.
func (p *changeDatePage) submit(req *request, marked []holdfast.SeatIndex) (organizer.Order, error) {
	move := organizer.MoveRequest{
		OrderAction: organizer.OrderAction{Event: req.Event.Name, Order: p.ID.String(), IdempotencyKey: req.formKey()},
		Date:        p.Date.Event.Name,
	}
	var standing []string
	wanted := 0
	for _, t := range p.Summary.Tickets { // not only the valid ones, so that a repeated form makes the same request
		number := strconv.Itoa(int(t.Number))
		switch name, _ := req.Event.Layout.SeatName(t.Seat); {
		case !slices.Contains(req.PostForm["ticket"], number):
			continue
		case name.Row == "":
			standing = append(standing, number)
		default:
			move.Tickets = append(move.Tickets, number)
		}
		if !t.Extra {
			wanted++
		}
	}
	move.Tickets = append(move.Tickets, standing...) // those with a seat get the marked ones first
	for _, seat := range marked {
		move.Seats = append(move.Seats, p.Date.Event.Layout.Label(seat))
	}
	for p.Section != "" && len(move.Seats) < wanted {
		move.Seats = append(move.Seats, p.Section)
	}
	switch {
	case wanted == 0:
		return organizer.Order{}, apierror.Invalid("ticket", "choose at least one ticket; nothing was moved")
	case len(move.Seats) != wanted:
		return organizer.Order{}, apierror.Invalid("seat",
			"mark one seat for each chosen ticket (%d), not %d; nothing was moved", wanted, len(move.Seats))
	}
	return organizer.MoveTickets.Call(req.Context(), req.caller(), move)
}

// sameSeats returns the seats of the other date that the tickets have on theirs, and chooses their standing section.
func (p *changeDatePage) sameSeats(req *request) (seats []holdfast.SeatIndex) {
	for _, t := range p.Movable {
		name, _ := req.Event.Layout.SeatName(t.Seat)
		if name.Row == "" && !t.Extra {
			p.Section = name.Section
		} else if found, err := p.Date.Event.Layout.FindSeats(req.Event.Layout.Label(t.Seat)); err == nil && !t.Extra {
			seats = append(seats, found...)
		}
	}
	if len(seats) > 0 && req.FormValue("part") == "" {
		req.Form.Set("part", strconv.Itoa(partWith(p.Date.Event, seats[0])))
	}
	return seats
}

func (p *changeDatePage) render(req *request, marked []holdfast.SeatIndex) error {
	date := p.Date.Event
	seats, err := pagedata.Seats.Call(req.Context(), req.caller(), p.Date.eventRef())
	if err != nil {
		return err
	}
	p.Standing = standingSections(date, seats)
	look := p.Date.seatLooks(seats)
	p.Map, err = req.newSeatMap(&date.Spec, date.Layout, func(seat holdfast.SeatIndex) seatLook {
		l := look(seat)
		l.Marked = !l.Disabled && slices.Contains(marked, seat)
		return l
	})
	if err != nil {
		return err
	}
	p.Map.Date = date.Name
	return req.render("changedate", p)
}
