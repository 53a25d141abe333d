package dashboard

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
)

// This file draws the editor's seat map and the order of the best seats, and blocks the seats that are marked.

// sectionChoice is a box that marks a whole section.
type sectionChoice struct {
	Index  int
	Name   string
	Marked bool
}

// drawSeats draws the seats as they are stored. req.Event is nil for the plan of a saved venue.
func (e *editor) drawSeats(req *request) (err error) {
	spec := e.Spec()
	layout := spec.FreshLayout()
	blocked, err := req.seatsThatAre(req.Event, holdfast.Blocked)
	if err != nil {
		return err
	}
	used := spec.UsedTiers()
	for i, t := range spec.Tiers {
		if !t.AddOn && used.Has(holdfast.TierIndex(i)) {
			e.Legend = append(e.Legend, legendEntry{classOf(i), t.Name})
		}
	}
	e.Legend = append(e.Legend, legendEntry{"heat0 wheelchair", "Wheelchair space"}, legendEntry{"heat0 companion", "Companion seat"},
		legendEntry{"heat0 restricted", "Restricted view"})
	if req.Event != nil {
		e.Legend = append(e.Legend, legendEntry{"heat0 blocked", "Blocked"})
	}
	for i := range spec.Sections {
		if !spec.Sections[i].General() {
			e.Sections = append(e.Sections, sectionChoice{i, spec.Sections[i].Name, slices.Contains(req.PostForm["section"], fmt.Sprint(i))})
		}
	}
	e.Map, err = req.newSeatMap(spec, layout, func(seat holdfast.SeatIndex) seatLook {
		at, _ := layout.SeatLocation(seat)
		name, _ := layout.SeatName(seat)
		tier := spec.TierAt(at)
		look := seatLook{Class: classOf(int(tier)), Note: spec.Tiers[tier].Name}
		_, look.Marked = slices.BinarySearch(e.Marked, seat)
		add := func(applies bool, class, note string) {
			if applies {
				look.Class += " " + class
				look.Note += ", " + note
			}
		}
		add(spec.AccessAt(at) == eventspec.WheelchairSpace, "wheelchair", "wheelchair space")
		add(spec.AccessAt(at) == eventspec.CompanionSeat, "companion", "companion seat")
		add(spec.RestrictedViewAt(at), "restricted", "restricted view")
		add(blocked[name], "blocked", "blocked")
		return look
	})
	if err != nil {
		return err
	}
	ordered := spec
	switch {
	case e.built != nil:
		ordered = e.built
	case req.Event != nil && e.OrderIsFixed: // the shard keeps the order that the sale began with
		ordered = new(req.Event.Spec.WithoutRemoved())
	}
	return req.draw(ordered, func() { e.Order = previewOrder(ordered) })
}

// seatsThatAre returns the names of the seats of a date, which may be nil, that are in one of some states.
func (req *request) seatsThatAre(date *view.Event, wanted ...holdfast.SeatState) (map[eventspec.SeatName]bool, error) {
	names := map[eventspec.SeatName]bool{}
	if date == nil {
		return names, nil
	}
	states, err := pagedata.Seats.Call(req.Context(), req.caller(), organizer.EventRef{Event: date.Name})
	for seat, state := range states {
		if slices.Contains(wanted, state) {
			name, _ := date.Layout.SeatName(holdfast.SeatIndex(seat))
			names[name] = true
		}
	}
	return names, err
}

// bestOrder shows in which order buyers get seats when they ask for the best available.
type bestOrder struct {
	*drawing
	Legend   []legendEntry
	Sections string // the first sections, each with its first row
}

// previewOrder colours the seats in five equal bands, in the order of the description.
func previewOrder(spec *eventspec.Spec) *bestOrder {
	const (
		firstBand = 5 // style.css has a scale for the classes heat5 to heat9
		bands     = 5
		namedMax  = 6
	)
	s := view.Sales{Event: view.Event{Spec: *spec, Layout: spec.FreshLayout()}, Seats: make([]view.Heat, spec.Units())}
	var seats []holdfast.SeatIndex
	var named []string
	for r := range s.Event.Layout.Ranges() {
		section := &spec.Sections[r.At.Section]
		if section.General() {
			continue
		}
		seats = r.AppendTo(seats)
		if r.At.Row == 0 && len(named) < namedMax {
			named = append(named, section.Name+" from "+section.Rows[0].Label)
		}
	}
	for i, seat := range seats {
		s.Seats[seat] = view.Heat(firstBand + i*bands/len(seats))
	}
	return &bestOrder{drawing: renderSeatingPlan(&s), Sections: strings.Join(named, ", then "),
		Legend: []legendEntry{{"heat5", "Sold first"}, {"heat7", "Later"}, {"heat9", "Last"}}}
}

// saleHasBegun reports whether a date with the form's seating plan has been on sale, or has a waiting room that is open.
func (req *request) saleHasBegun(form *eventform.Form) (bool, error) {
	err := req.loadDates()
	return slices.ContainsFunc(req.Dates, func(date *request) bool {
		e := date.Event
		isInUse := e.Sale != holdfast.SaleDraft || e.Orders+e.Holds > 0 || e.Queue != nil && e.Queue.State != holdfast.QueueUnopened
		return isInUse && (e.ID == req.Event.ID || form.HasPlan(e.Name))
	}), err
}

// block blocks or unblocks the marked seats on each chosen date, and reports whether it has done so on all.
func (e *editor) block(req *request) bool {
	const seatsMax = 10_000
	if len(e.Marked) > seatsMax {
		e.Fail("", fmt.Sprintf("select at most %s seats at a time, or keep them back in an allocation", count(seatsMax)))
		return false
	}
	op := organizer.BlockSeats
	verb := "Blocked"
	if e.Typed(eventform.ActionKey) == eventform.Unblock {
		op = organizer.UnblockSeats
		verb = "No longer blocked"
	}
	layout := e.Spec().FreshLayout()
	var names, done []string
	for _, seat := range e.Marked {
		name, _ := layout.SeatName(seat)
		names = append(names, name.String())
	}
	chosen := e.ChosenDates()
	if chosen == nil {
		chosen = []string{req.Event.Name}
	}
	dates := slices.DeleteFunc(slices.Clone(req.Dates), func(date *request) bool { return !slices.Contains(chosen, date.Event.Name) })
	if op == organizer.BlockSeats && !e.canBlockOn(req, dates, layout) {
		return false
	}
	for _, date := range dates {
		label := eventinfo.DateLabel(&date.Event.Spec, locale.English)
		for some := range slices.Chunk(names, seatsPerCall(op.Row, names)) {
			request := organizer.SeatsRequest{EventAction: organizer.EventAction{Event: date.Event.Name}, Seats: some}
			if _, err := op.Call(req.Context(), req.caller(), request); err != nil {
				e.Fail("", fmt.Sprintf("%s: %s. Other seats or dates may have changed: check the map", label, req.explain(err).Message))
				return false
			}
		}
		done = append(done, label)
	}
	const namedMax = 4 // the notice travels in a cookie
	if len(done) > namedMax {
		more := fmt.Sprint(len(done)-namedMax, " more dates")
		if len(done) == namedMax+1 {
			more = "1 more date"
		}
		done = append(done[:namedMax], more)
	}
	e.done = fmt.Sprintf("%s: %s on %s.", verb, seatCount(len(names)), strings.Join(done, "; "))
	return true
}

// seatsPerCall returns how many of the seats' names to send in one request, whose size is limited.
func seatsPerCall(row *organizer.Row, names []string) int {
	const bytesPerByte = 3 // JSON at most doubles a name, which leaves room for the rest of the request
	seats := 500
	for _, name := range names {
		seats = min(seats, int(operation.BodyBytesMax(row))/(bytesPerByte*len(name)+len(`"",`)))
	}
	return seats
}

// canBlockOn reports whether buyers have none of the marked seats on any of the dates. Each date takes a command of its own.
func (e *editor) canBlockOn(req *request, dates []*request, layout *eventspec.Layout) bool {
	for _, date := range dates {
		taken, err := req.seatsThatAre(date.Event, holdfast.Held, holdfast.Paying, holdfast.Sold)
		if err != nil {
			e.Fail("", messageOf(err))
			return false
		}
		for _, seat := range e.Marked {
			if name, _ := layout.SeatName(seat); taken[name] {
				e.Fail("", fmt.Sprintf("%s is held or sold on %s", layout.Label(seat), eventinfo.DateLabel(&date.Event.Spec, locale.English)))
				return false
			}
		}
	}
	return true
}

func seatCount(n int) string {
	if n == 1 {
		return "1 seat"
	}
	return count(n) + " seats"
}
