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
		all = append(all, field{key: standingKey + url.PathEscape(name), label: "Quantity in " + name, kind: number,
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
	if len(f.Marked) > 0 && posted.Get("seating") != f.SeatingPlanDigest() {
		f.Marked = nil
		f.Fail("", "a colleague has just changed the seating plan: select the seats again")
	}
}

// Targets returns the choices for Target.
func (f *Form) Targets() (all []Option) {
	for _, id := range f.rows["allocations"] {
		name := cmp.Or(f.typed[rowName("allocations", id)+".name"], "The new allocation")
		all = append(all, Option{Value: id, Text: name, Chosen: id == f.Target})
	}
	return append(all, Option{Text: "Public sale", Chosen: f.Target == "" && len(f.Marked) > 0})
}

// SetSeats tells the form which tickets of a date are available, so that an allocation gets and gives back only those. states
// has one entry for each seat of the date's layout. Call it before Build.
func (f *Form) SetSeats(date string, layout *eventspec.Layout, states []holdfast.SeatState) {
	type place struct {
		name     eventspec.SeatName
		standing uint32
	}
	placeOf := func(l *eventspec.Layout, seat holdfast.SeatIndex) (p place) {
		if p.name, _ = l.SeatName(seat); p.name.Row == "" {
			at, _ := l.SeatLocation(seat)
			p.standing = at.Seat
		}
		return p
	}
	isTaken := map[place]bool{}
	for seat, state := range states {
		if state != holdfast.Available {
			isTaken[placeOf(layout, holdfast.SeatIndex(seat))] = true
		}
	}
	written := f.spec.FreshLayout()
	taken := make([]bool, f.spec.Units())
	for seat := range taken {
		taken[seat] = isTaken[placeOf(written, holdfast.SeatIndex(seat))]
	}
	if f.taken == nil {
		f.taken = map[string][]bool{}
	}
	f.taken[date] = taken
}

// SetHeld makes the form change how many available tickets the allocation of this name keeps on the opened date, and on no other.
func (f *Form) SetHeld(allocation string, tickets int) {
	f.held = &heldChange{allocation, tickets}
	if f.show != nil {
		f.typed[scopeKey] = f.opened.Name
	}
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
		file.Spec = layout.WithAllocations(change.on(inPlan, f.taken[file.Spec.Name], ""))
		return
	}
	chosen := f.ChosenDates()
	show := file.Show()
	wanted := make([][]holdfast.AllocationIndex, len(show.Dates))
	for i := range show.Dates {
		d := &show.Dates[i]
		wanted[i] = show.AllocationsOn(d)
		if slices.Contains(chosen, d.Name) {
			wanted[i] = change.on(wanted[i], f.taken[d.Name], " on "+f.labelOf(d))
		}
	}
	if len(chosen) == len(show.Dates) && f.held == nil && !f.Failed() {
		show.Spec = layout.WithAllocations(change.on(inPlan, nil, ""))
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

// on returns the allocation of each seat after the change. taken may be nil. where names the date in a mistake.
func (c allocationChange) on(before []holdfast.AllocationIndex, taken []bool, where string) []holdfast.AllocationIndex {
	pool := ticketPool{of: slices.Clone(before), taken: taken}
	target := c.indexOf(c.Target)
	if len(c.Marked) > 0 && c.Target != "" && target == holdfast.Public && !c.Failed() {
		c.Fail("", "name the allocation that gets the selected seats, or choose another one")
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
				c.Fail(name, "give a whole number")
				continue
			}
			if a == holdfast.Public || c.typed[name] == c.saved[name] {
				continue
			}
			switch have := pool.count(tickets, a); {
			case grows && want > have:
				if got := pool.move(tickets, holdfast.Public, a, want-have); got < want-have {
					c.Fail(name, fmt.Sprintf("only %d more tickets are available%s, so it can have %d", got, where, have+got))
				}
			case !grows && want < have:
				if given := pool.move(tickets, a, holdfast.Public, have-want); given < have-want {
					c.Fail(name, fmt.Sprintf("%d of its tickets are issued, in baskets or blocked%s", have-given, where))
				}
			}
		}
	}
}

// setHeld applies SetHeld. It releases the worst tickets. To hold more, it takes back the seats that the seating plan gives to
// the allocation, and then standing tickets, first in a section in which it has some.
func (c allocationChange) setHeld(pool ticketPool) {
	a := c.named(c.held.allocation)
	if a == holdfast.Public || a == c.spec.Accessible.Allocation {
		c.Fail("", "there is no such allocation")
		return
	}
	var available, planned []holdfast.SeatIndex
	for i := range holdfast.SeatIndex(len(pool.of)) {
		if pool.isAvailable(i) {
			available = append(available, i)
		}
		if c.inPlan[i] == a {
			planned = append(planned, i)
		}
	}
	missing := c.held.tickets - pool.count(available, a)
	if missing <= 0 {
		pool.move(available, a, holdfast.Public, -missing)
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
	if missing > 0 && c.spec.HasSeats() {
		c.Fail("", fmt.Sprintf("it can hold %d without further seats: choose those on the seat map", c.held.tickets-missing))
	} else if missing > 0 {
		c.Fail("", fmt.Sprintf("it can hold %d, because no more tickets are available", c.held.tickets-missing))
	}
}

// ticketPool has the allocation of each ticket of a date, and whether it is taken. Without taken, all are available.
type ticketPool struct {
	of    []holdfast.AllocationIndex
	taken []bool
}

func (p ticketPool) isAvailable(ticket holdfast.SeatIndex) bool {
	return int(ticket) >= len(p.taken) || !p.taken[ticket]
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
		if moved < most && p.of[ticket] == from && p.isAvailable(ticket) {
			p.of[ticket] = to
			moved++
		}
	}
	return moved
}
