package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file chooses the standing tickets of allocations. An update says only how many each allocation has, issued ones
// included. It keeps the tickets that it has, and gets or gives up available ones. At cluster version 1, it had the numbers
// in the description.

// A standingPlace is one ticket of a standing section, after an update has removed or brought back tickets.
type standingPlace struct {
	allocation holdfast.AllocationIndex // in the next description
	written    holdfast.AllocationIndex // the one whose span names it there
	state      holdfast.SeatState
	isRemoved  bool
	isKeptOff  bool                     // see seatsKeptOff.Allocated
	keptFor    holdfast.AllocationIndex // the allocation that it is kept off for, if the next description has it
}

// placeStanding changes the spans of the valid description u.next in the standing sections that the event has already.
func (e *event) placeStanding(u *update) *explanation {
	next := &u.next
	written := next.StandingPlaces()
	if len(written) == 0 {
		return nil
	}
	current := e.placesByName(u)
	removedBefore := removedBySection(e.spec)
	removedAfter := removedBySection(next)
	changed := map[holdfast.SectionIndex]eventspec.Places{}
	var states map[holdfast.SectionIndex][]holdfast.SeatState
	for i := range next.Sections {
		section := holdfast.SectionIndex(i)
		before, isKnown := current[next.Sections[i].Name]
		if written[section] == nil || !isKnown {
			continue
		}
		places := make(eventspec.Places, len(written[section]))
		copy(places, before.places)
		if places.Quantities() != written[section].Quantities() || removedAfter[section] > removedBefore[before.section] {
			if states == nil {
				states = e.standingStatesAfter(u)
			}
			all := make([]standingPlace, len(places))
			for p := range all {
				all[p] = standingPlace{allocation: places[p], written: written[section][p]}
			}
			for p, state := range states[before.section][:min(len(all), len(states[before.section]))] {
				all[p].state = state
			}
			for _, kept := range before.keptOff {
				if p := kept.Seat.Place; int(p) < len(all) {
					all[p].isKeptOff = true
					all[p].keptFor = holdfast.AllocationIndex(1 + eventspec.IndexOfID(next.Allocations, kept.Allocation))
				}
			}
			markRemoved(all, removedAfter[section])
			if a, missing := resizeAllocations(all, written[section].Quantities()); missing > 0 {
				return conflict("allocations", "%q can have %d tickets of %q, because no more are available",
					next.AllocationName(a), written[section].Quantities()[a]-missing, next.Sections[i].Name)
			}
			for p := range all {
				places[p] = all[p].allocation
			}
		}
		if !slices.Equal(places, written[section]) {
			changed[section] = places
		}
	}
	if len(changed) == 0 {
		return nil
	}
	next.SetStandingPlaces(changed)
	return refusalOf(holdfast.EventConflict, next.CheckStructure())
}

// currentPlaces are those of a standing section before an update, with the allocations' next indexes.
type currentPlaces struct {
	section holdfast.SectionIndex
	places  eventspec.Places // nil if all are public
	keptOff []allocatedSeat
}

// placesByName returns the event's standing sections by their next names.
func (e *event) placesByName(u *update) map[string]currentPlaces {
	indexes := make([]holdfast.AllocationIndex, 1+len(e.spec.Allocations))
	for i, a := range e.spec.Allocations {
		indexes[i+1] = holdfast.AllocationIndex(1 + eventspec.IndexOfID(u.next.Allocations, a.ID))
	}
	keptOff := map[string][]allocatedSeat{}
	for _, a := range e.KeptOff.Allocated {
		keptOff[a.Seat.Section] = append(keptOff[a.Seat.Section], a)
	}
	stored := e.spec.StandingPlaces()
	all := map[string]currentPlaces{}
	for i := range holdfast.SectionIndex(len(e.spec.Sections)) {
		for p, a := range stored[i] {
			stored[i][p] = indexes[a]
		}
		if section := &e.spec.Sections[i]; section.General() {
			all[u.renamed.Sections[i].Name] = currentPlaces{i, stored[i], keptOff[section.Name]}
		}
	}
	return all
}

func removedBySection(spec *eventspec.Spec) map[holdfast.SectionIndex]int {
	removed := map[holdfast.SectionIndex]int{}
	for _, r := range spec.Removed {
		removed[r.Section] += int(r.Units)
	}
	return removed
}

// standingStatesAfter returns the states that the tickets of the event's standing sections have after an update.
func (e *event) standingStatesAfter(u *update) map[holdfast.SectionIndex][]holdfast.SeatState {
	changes := map[holdfast.SeatIndex]holdfast.SeatState{}
	if !u.fromScratch {
		removal := e.units.PlanRemoval(e.spec, &u.next)
		for _, unit := range removal.Block {
			changes[unit] = holdfast.Blocked
		}
		for _, unit := range removal.Unblock {
			changes[unit] = holdfast.Available
		}
	}
	states := map[holdfast.SectionIndex][]holdfast.SeatState{}
	for r := range e.units.Layout(e.spec).Ranges() {
		for i := uint32(0); i < r.Count && e.spec.Sections[r.At.Section].General(); i++ {
			unit := r.First + holdfast.SeatIndex(i)
			state, isChanged := changes[unit]
			if !isChanged {
				state = e.units.OwnState(unit)
			}
			states[r.At.Section] = append(states[r.At.Section], state)
		}
	}
	return states
}

// markRemoved chooses which of the blocked tickets count as removed, public ones first, and takes them out of their allocations.
func markRemoved(all []standingPlace, count int) {
	for _, onlyPublic := range []bool{true, false} {
		for i := len(all) - 1; i >= 0 && count > 0; i-- {
			if p := &all[i]; p.state == holdfast.Blocked && !p.isRemoved && (!onlyPublic || p.allocation == holdfast.Public) {
				p.isRemoved = true
				p.allocation = holdfast.Public
				count--
			}
		}
	}
}

// The orders in which allocations give up and get tickets. Among equals, the last ticket goes first. Tickets of the command
// Allocate are given up first and taken last, because keepAllocated then puts them back.
var (
	releaseOrder = []func(*standingPlace) bool{
		func(p *standingPlace) bool { return p.isKeptOff && p.written != p.allocation },
		func(p *standingPlace) bool { return p.state == holdfast.Available && p.written != p.allocation },
		func(p *standingPlace) bool { return p.state == holdfast.Available },
		func(p *standingPlace) bool { return p.state == holdfast.Blocked },
		func(p *standingPlace) bool { return p.state != holdfast.Sold },
		func(*standingPlace) bool { return true },
	}
	takeOrder = []func(*standingPlace) bool{
		func(p *standingPlace) bool { return p.state == holdfast.Available && !p.isKeptOff },
		func(p *standingPlace) bool { return p.state == holdfast.Available },
		func(p *standingPlace) bool { return p.state == holdfast.Blocked && !p.isRemoved },
	}
)

// resizeAllocations gives each allocation its quantity. If too few tickets are left, it returns the first allocation that
// lacks some, and their number.
func resizeAllocations(all []standingPlace, missing eventspec.Quantities) (_ holdfast.AllocationIndex, lacks int) {
	for i := range all {
		missing[all[i].allocation]--
	}
	missing[holdfast.Public] = 0
	for _, matches := range releaseOrder {
		for i := range slices.Backward(all) {
			if p := &all[i]; missing[p.allocation] < 0 && matches(p) {
				missing[p.allocation]++
				p.allocation = holdfast.Public
			}
		}
	}
	for i := range slices.Backward(all) {
		p := &all[i]
		returns := p.keptFor == p.written && !p.isRemoved // keepAllocated would add it to the quantity
		if p.allocation == holdfast.Public && missing[p.written] > 0 && (returns || takeOrder[0](p)) {
			missing[p.written]--
			p.allocation = p.written
		}
	}
	isMissing := func(n int) bool { return n > 0 }
	a := slices.IndexFunc(missing[:], isMissing)
	for _, matches := range takeOrder {
		for i := len(all) - 1; i >= 0 && a >= 0; i-- {
			if p := &all[i]; p.allocation == holdfast.Public && matches(p) {
				p.allocation = holdfast.AllocationIndex(a)
				missing[a]--
				if missing[a] == 0 {
					a = slices.IndexFunc(missing[:], isMissing)
				}
			}
		}
	}
	if a < 0 {
		return holdfast.Public, 0
	}
	return holdfast.AllocationIndex(a), missing[a]
}

// checkRoomForAllocations refuses to give the allocations more tickets than a festival's days have room for. They could not
// be issued, and would keep the other days of a pass from buyers.
func (m *Machine) checkRoomForAllocations(e *event, u *update) *explanation {
	next := &u.next
	limits := next.DayLimits()
	if m.state.clusterVersion < 2 || !limits.Any() {
		return nil
	}
	isOnHold := func(spec *eventspec.Spec, id string) bool {
		return spec.IsOnHold(holdfast.AllocationIndex(1+eventspec.IndexOfID(spec.Allocations, id)), m.state.wallMs)
	}
	before := ticketsBySection(u.renamed, func(id string) bool { return isOnHold(e.spec, id) || isOnHold(next, id) })
	after := ticketsBySection(next, func(id string) bool { return isOnHold(next, id) })
	stock := e.units.Stock()
	if u.fromScratch { // its tiers have other indexes
		stock = make([]eventspec.TierStock, len(next.Tiers))
	}
	var added [holdfast.DaysMax]int
	for _, section := range next.Sections {
		tier := section.Tier.Index()
		for day := range limits.Days[tier].All() {
			added[day] += after[section.Name] - before[section.Name]
		}
		if u.fromScratch {
			stock[tier].Reserved += before[section.Name]
		}
	}
	for day, room := range limits.Room(stock) {
		if added[day] > max(room, 0) {
			return conflict(fmt.Sprintf("days[%d].capacity", day), "%s has too little room: the allocations can hold %d more, not %d",
				next.Days[day].Name, max(room, 0), added[day])
		}
	}
	return nil
}

// ticketsBySection counts the tickets of some allocations, which are chosen by id, by the name of their section.
func ticketsBySection(spec *eventspec.Spec, counts func(id string) bool) map[string]int {
	tickets := map[string]int{}
	for _, a := range spec.Allocations {
		if !counts(a.ID) {
			continue
		}
		for _, span := range a.Spans {
			tickets[spec.Sections[span.Section].Name] += int(span.Last-span.First) + 1
		}
	}
	return tickets
}
