package eventform

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/url"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file gives seats to allocations: numbered seats that are marked on the map, and standing tickets by their quantity.

// standingKey begins the key of an allocation's number of tickets in a section. The section's escaped name follows.
const standingKey = "standing:"

func standingSections(spec *eventspec.Spec) (sections []holdfast.SectionIndex) {
	const most = 24 // more would not fit into a form
	for i := range spec.Sections {
		if at := holdfast.SectionIndex(i); spec.Sections[i].General() && !spec.IsAddOn(at) && len(sections) < most {
			sections = append(sections, at)
		}
	}
	return sections
}

func standingColumns(f *Form) (all []field) {
	for _, section := range standingSections(f.spec) {
		name := f.spec.Sections[section].Name
		all = append(all, field{key: standingKey + url.PathEscape(name), label: "Quantity in {name}", kind: number,
			names: []string{"name", name},
			get: func(f *Form, entry object) string {
				first, _ := f.spec.FreshLayout().Unit(eventspec.SeatLocation{Section: section})
				tickets := 0
				for _, a := range f.OpenedAllocations()[first:][:f.spec.Sections[section].Capacity] {
					if f.spec.AllocationName(a) == entry.text("name") {
						tickets++
					}
				}
				return fmt.Sprint(tickets)
			}})
	}
	return all
}

// SeatingPlanDigest identifies the seats of the map. The page sends it back in the input "seating", because Marked means other
// seats once the seating plan has changed.
func (f *Form) SeatingPlanDigest() string {
	sum := sha256.Sum256((&eventspec.Spec{Sections: f.spec.Sections}).Append(nil))
	return fmt.Sprintf("%x", sum[:8])
}

func (f *Form) readTarget(posted url.Values) {
	f.Target = posted.Get("target")
	f.checkSeatingPlan(posted.Get("seating"))
}

func (f *Form) checkSeatingPlan(digest string) {
	if len(f.Marked) > 0 && digest != f.SeatingPlanDigest() {
		f.Marked = nil
		f.fail("", f.l.Text("a colleague has just changed the seating plan: select the seats again"))
	}
}

// Targets returns the choices for Target.
func (f *Form) Targets() (all []Option) {
	for _, id := range f.rows["allocations"] {
		name := cmp.Or(f.typed[rowName("allocations", id)+".name"], f.l.Text("The new allocation"))
		all = append(all, Option{Value: id, Text: name, Chosen: id == f.Target})
	}
	return append(all, Option{Text: f.l.Text("Public sale"), Chosen: f.Target == "" && len(f.Marked) > 0})
}

// SetSeats tells the form which tickets of a date are available, so that an allocation gets and gives back only those. states
// has one entry for each seat of the date's layout, and stored is its description. Call it before Build.
func (f *Form) SetSeats(date string, stored *eventspec.Spec, layout *eventspec.Layout, states []holdfast.SeatState) {
	seats := dateSeats{states: make([]holdfast.SeatState, f.spec.Units()), standing: map[standingPart][]holdfast.SeatState{}}
	byName := map[eventspec.SeatName]holdfast.SeatState{}
	allocationOf := layout.Allocations(stored)
	removed := stored.RemovedUnits()
	for i, state := range states[:min(len(states), len(allocationOf))] {
		if state == holdfast.Available {
			continue
		}
		name, _ := layout.SeatName(holdfast.SeatIndex(i))
		at := layout.RemovalKey(holdfast.SeatIndex(i))
		switch section := &stored.Sections[at.Section]; {
		case !section.General():
			byName[name] = state
		case state == holdfast.Blocked && allocationOf[i] == holdfast.Public && removed[at] > 0:
			removed[at]--
		default:
			part := standingPart{section.Name, stored.AllocationName(allocationOf[i])}
			seats.standing[part] = append(seats.standing[part], state)
		}
	}
	written := f.spec.FreshLayout()
	for seat := range seats.states {
		name, _ := written.SeatName(holdfast.SeatIndex(seat))
		seats.states[seat] = byName[name]
	}
	if f.seats == nil {
		f.seats = map[string]dateSeats{}
	}
	f.seats[date] = seats
}

// dateSeats has the states of a date's tickets. In its zero value, all are available.
type dateSeats struct {
	states []holdfast.SeatState // of numbered seats, as in Form.spec
	// standing has the states of the standing tickets that are not available. They have other numbers in the shard than in
	// the file, so only their quantity counts.
	standing map[standingPart][]holdfast.SeatState
}

type standingPart struct{ section, allocation string }

// statesIn returns the state of each ticket, given its allocation.
func (c allocationChange) statesIn(seats dateSeats, of []holdfast.AllocationIndex) []holdfast.SeatState {
	states := slices.Clone(seats.states)
	for _, section := range standingSections(c.spec) {
		left := map[holdfast.AllocationIndex][]holdfast.SeatState{}
		for a := range holdfast.AllocationIndex(1 + len(c.Form.spec.Allocations)) {
			name := c.Form.spec.AllocationName(a)
			to := c.named(c.renamed["allocations"][name])
			left[to] = append(left[to], seats.standing[standingPart{c.spec.Sections[section].Name, name}]...)
		}
		for _, ticket := range c.ticketsIn(section) {
			if rest := left[of[ticket]]; len(rest) > 0 {
				states[ticket] = rest[0]
				left[of[ticket]] = rest[1:]
			}
		}
	}
	return states
}

// SetHeld makes the form change how many unsold tickets the allocation of this name keeps on the opened date, and on no other.
func (f *Form) SetHeld(allocation string, tickets int) {
	f.held = &heldChange{allocation, tickets}
	if f.show != nil {
		f.typed[scopeKey] = f.opened.Name
	}
}

// MoveSeats makes the form give seats of the opened date, and of no other, to the allocation of this name, or to public sale if
// that is empty. digest is the SeatingPlanDigest of the map on which they were marked.
func (f *Form) MoveSeats(seats []holdfast.SeatIndex, allocation, digest string) {
	f.Marked = seats
	f.checkSeatingPlan(digest)
	f.TickOnlyOpened()
	at := slices.Index(f.stored.names("allocations"), allocation)
	if at >= 0 {
		f.Target = f.rows["allocations"][at]
	} else if allocation != "" {
		f.fail("", f.l.Text("there is no such allocation"))
	}
}

// SeatState returns what SetSeats has said about a numbered seat of Spec on a date.
func (f *Form) SeatState(date string, seat holdfast.SeatIndex) holdfast.SeatState {
	return ticketPool{states: f.seats[date].states}.state(seat)
}

type heldChange struct {
	allocation string
	tickets    int
}

// OpenedAllocations returns the allocation of each seat of Spec on the date that was opened.
func (f *Form) OpenedAllocations() []holdfast.AllocationIndex {
	if f.openedAllocations == nil && f.show != nil {
		f.openedAllocations = f.show.AllocationsOn(f.opened)
	} else if f.openedAllocations == nil {
		f.openedAllocations = f.spec.FreshLayout().Allocations(f.spec)
	}
	return f.openedAllocations
}

// allocate makes the form's changes on each chosen date. If that is every date of the seating plan, the plan gets them too, and
// with it the dates that are added later.
func allocate(f *Form, file *eventfile.File) {
	layout := file.Spec.FreshLayout()
	inPlan := layout.Allocations(&file.Spec)
	change := allocationChange{Form: f, spec: &file.Spec, layout: layout, inPlan: inPlan}
	if f.show == nil {
		file.Spec = layout.WithAllocations(change.on(inPlan, f.seats[file.Spec.Name], ""))
		return
	}
	chosen := f.ChosenDates()
	show := file.Show()
	wanted := make([][]holdfast.AllocationIndex, len(show.Dates))
	for i := range show.Dates {
		d := &show.Dates[i]
		wanted[i] = show.AllocationsOn(d)
		if slices.Contains(chosen, d.Name) {
			wanted[i] = change.on(wanted[i], f.seats[d.Name], " "+f.l.Text("on {date}", "date", f.labelOf(d)))
		}
	}
	if len(chosen) == len(show.Dates) && f.held == nil && !f.Failed() {
		show.Spec = layout.WithAllocations(change.on(inPlan, dateSeats{}, ""))
	}
	for i, d := range show.Dates {
		file.Dates[i] = f.withAllocations(&show, d, wanted[i])
	}
	file.Spec = show.Spec
}

// withAllocations returns a date with the overrides that give each seat its wanted allocation.
func (f *Form) withAllocations(show *eventspec.Show, d eventspec.Date, wanted []holdfast.AllocationIndex) eventspec.Date {
	moved := make([][]holdfast.SeatIndex, 1+len(show.Spec.Allocations))
	for seat, a := range show.AllocationsOn(&d) {
		if to := wanted[seat]; to != a {
			moved[to] = append(moved[to], holdfast.SeatIndex(seat))
		}
	}
	for to, seats := range moved {
		if len(seats) == 0 {
			continue
		}
		var err error
		if d, err = show.Allocate(d, seats, show.Spec.AllocationName(holdfast.AllocationIndex(to))); err != nil {
			f.Fail("", err.Error())
		}
	}
	return d
}

// allocationChange is what the form does to the allocations of one date.
type allocationChange struct {
	*Form
	spec   *eventspec.Spec
	layout *eventspec.Layout
	inPlan []holdfast.AllocationIndex
}

// on returns the allocation of each seat after the change. where names the date in a mistake.
func (c allocationChange) on(before []holdfast.AllocationIndex, seats dateSeats, where string) []holdfast.AllocationIndex {
	pool := ticketPool{of: slices.Clone(before), states: c.statesIn(seats, before)}
	target := c.indexOf(c.Target)
	if len(c.Marked) > 0 && c.Target != "" && target == holdfast.Public && !c.Failed() {
		c.fail("", c.l.Text("name the allocation that gets the selected seats, or choose another one"))
	}
	for _, seat := range c.Marked {
		isAccessible := pool.of[seat] != holdfast.Public && pool.of[seat] == c.spec.Accessible.Allocation
		if !isAccessible && !c.layout.IsAddOn(seat) {
			pool.of[seat] = target
		}
	}
	for _, section := range standingSections(c.spec) {
		c.resizeIn(pool, section, where)
	}
	if c.held != nil {
		c.setHeld(pool)
	}
	return pool.of
}

// indexOf returns the allocation of a row of the form, or Public if the file does not have it.
func (c allocationChange) indexOf(id string) holdfast.AllocationIndex {
	row := rowName("allocations", id)
	if c.typed[row+removeKey] != "" {
		return holdfast.Public
	}
	return c.named(c.typed[row+".name"])
}

func (c allocationChange) named(name string) holdfast.AllocationIndex {
	return holdfast.AllocationIndex(1 + slices.IndexFunc(c.spec.Allocations, func(a eventspec.Allocation) bool { return a.Name == name }))
}

func (c allocationChange) ticketsIn(section holdfast.SectionIndex) []holdfast.SeatIndex {
	first, _ := c.layout.Unit(eventspec.SeatLocation{Section: section})
	return eventspec.SeatRange{First: first, Count: c.spec.Sections[section].Capacity}.AppendTo(nil)
}

// resizeIn applies the quantities that were changed for a standing section.
func (c allocationChange) resizeIn(pool ticketPool, section holdfast.SectionIndex, where string) {
	tickets := c.ticketsIn(section)
	for _, grows := range []bool{false, true} { // first give tickets back, so that others can take them
		for _, id := range c.rows["allocations"] {
			name := rowName("allocations", id) + "." + standingKey + url.PathEscape(c.spec.Sections[section].Name)
			want, err := strconv.Atoi(cmp.Or(c.typed[name], "0"))
			a := c.indexOf(id)
			if err != nil || want < 0 {
				c.fail(name, c.l.Text("give a whole number"))
				continue
			}
			if a == holdfast.Public || c.typed[name] == c.saved[name] {
				continue
			}
			switch have := pool.count(tickets, a); {
			case grows && want > have:
				if got := pool.move(tickets, holdfast.Public, a, want-have); got < want-have {
					c.fail(name, c.l.Text("only {count} more tickets are available{where}, so it can have {most}",
						"count", strconv.Itoa(got), "most", strconv.Itoa(have+got), "where", where))
				}
			case !grows && want < have:
				if given := pool.move(tickets, a, holdfast.Public, have-want); given < have-want {
					c.fail(name, c.l.Text("{count} of its tickets are issued, in baskets or blocked{where}",
						"count", strconv.Itoa(have-given), "where", where))
				}
			}
		}
	}
}

// setHeld applies SetHeld. It releases the worst available tickets. To hold more, it takes back the seats that the seating plan gives to
// the allocation, and then standing tickets, first in a section in which it has some.
func (c allocationChange) setHeld(pool ticketPool) {
	a := c.named(c.held.allocation)
	if a == holdfast.Public || a == c.spec.Accessible.Allocation {
		c.fail("", c.l.Text("there is no such allocation"))
		return
	}
	var unsold, planned []holdfast.SeatIndex
	for i := range holdfast.SeatIndex(len(pool.of)) {
		if state := pool.state(i); state != holdfast.Sold && state != holdfast.Blocked {
			unsold = append(unsold, i)
		}
		if c.inPlan[i] == a {
			planned = append(planned, i)
		}
	}
	missing := c.held.tickets - pool.count(unsold, a)
	if missing <= 0 {
		pool.move(unsold, a, holdfast.Public, -missing)
		return
	}
	slices.Reverse(planned) // so that the best return first
	sources := [][]holdfast.SeatIndex{planned}
	for _, section := range standingSections(c.spec) {
		if tickets := c.ticketsIn(section); pool.count(tickets, a) > 0 {
			sources = slices.Insert(sources, 1, tickets)
		} else {
			sources = append(sources, tickets)
		}
	}
	for _, tickets := range sources {
		missing -= pool.move(tickets, holdfast.Public, a, missing)
	}
	most := strconv.Itoa(c.held.tickets - missing)
	if missing > 0 && c.spec.HasSeats() {
		c.fail("", c.l.Text("it can hold {count} without further seats: choose those on the seat map", "count", most))
	} else if missing > 0 {
		c.fail("", c.l.Text("it can hold {count}, because no more tickets are available", "count", most))
	}
}

// ticketPool has the allocation and the state of each ticket of a date. Without states, all are available.
type ticketPool struct {
	of     []holdfast.AllocationIndex
	states []holdfast.SeatState
}

func (p ticketPool) state(ticket holdfast.SeatIndex) holdfast.SeatState {
	if int(ticket) >= len(p.states) {
		return holdfast.Available
	}
	return p.states[ticket]
}

func (p ticketPool) count(tickets []holdfast.SeatIndex, a holdfast.AllocationIndex) (n int) {
	for _, ticket := range tickets {
		if p.of[ticket] == a {
			n++
		}
	}
	return n
}

// move gives at most so many available tickets to another allocation, and returns their number. It takes the last ones,
// because buyers get the first.
func (p ticketPool) move(tickets []holdfast.SeatIndex, from, to holdfast.AllocationIndex, most int) (moved int) {
	for _, ticket := range slices.Backward(tickets) {
		if moved < most && p.of[ticket] == from && p.state(ticket) == holdfast.Available {
			p.of[ticket] = to
			moved++
		}
	}
	return moved
}
