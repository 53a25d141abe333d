package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file finds the seats and add-ons of a change. It keeps what it can of the old tickets: their seats, wheelchair spaces
// and add-ons, and the allocation of their access code.

// A pickFunc is Machine.pick, or Machine.pickInShare.
type pickFunc func(*event, *seating.Request) holdfast.Outcome

// An exchangeSearch looks for the units of one change, whose Machine.plan has begun.
type exchangeSearch struct {
	machine  *Machine
	from, to *event
	choice   *changeChoice
	request  *changeRequest // the search sets inPlace.Tickets
	pick     pickFunc
	moving   []ticketRecord // the ending tickets that need another seat, without add-ons
}

// findUnits returns the units to hold: a seat for each moving ticket, in their order, and then the add-ons.
func (x *exchangeSearch) findUnits() ([]holdfast.SeatIndex, holdfast.Outcome) {
	m := x.machine
	r := x.request
	ending := r.tickets.without(m.state.addOnsOf(r.order))
	asked := slices.DeleteFunc(slices.Clone(x.choice.selections), isAddOnSelection)
	if r.byStaff && x.from == x.to && m.plan.tickets == m.plan.givenUp {
		asked = x.leaveInPlace(ending, asked)
	}
	x.moving = m.state.ticketsIn(r.order, ending.without(r.inPlace.Tickets))
	addOns, ok := x.addOnSelections()
	if !ok {
		return nil, holdfast.AddOnUnavailable
	}
	outcome := holdfast.SelectionInvalid
	for _, request := range x.requests(asked) {
		request.Selections = slices.Concat(request.Selections, addOns)
		request.Replaced = m.replacedSeats(x.to, r)
		if r.byStaff {
			outcome = m.pickForStaff(x.to, &request, x.pick)
		} else {
			request.NoOrphans = x.to.rules.NoOrphans
			request.Withheld = x.to.withheldFrom(&x.choice.OrderChange)
			outcome = x.pick(x.to, &request)
		}
		switch outcome {
		case holdfast.OK:
			return x.pairWithTickets(m.picker.Units, len(asked) == 0), holdfast.OK
		case holdfast.SearchDeferred, holdfast.SearchTooLong: // the better choice may exist
			return nil, outcome
		}
	}
	return nil, outcome
}

// leaveInPlace notes the ending tickets for which the selections ask for their own seat or ticket type, or for nothing. It
// returns the selections for the others. The first tickets get the named seats.
func (x *exchangeSearch) leaveInPlace(ending ticketSet, asked []command.SeatSelection) (rest []command.SeatSelection) {
	units := &x.to.units
	inPlace := &x.request.inPlace.Tickets
	if len(asked) == 0 {
		*inPlace = ending
		return nil
	}
	var named []holdfast.SeatIndex
	var byQuantity []*command.SeatSelection // once for each of its tickets
	for i := range asked {
		named = append(named, asked[i].Seats...)
		if asked[i].Kind != command.SelectSeats {
			byQuantity = append(byQuantity, slices.Repeat([]*command.SeatSelection{&asked[i]}, int(asked[i].Count))...)
		}
	}
	old := x.machine.state.ticketsIn(x.request.order, ending)
	for i, number := range ending.numbers() {
		section := units.Section(old[i].Seat)
		isGeneral := x.to.spec.Sections[section].General()
		switch isNamed := i < len(named); {
		case isNamed && (named[i] == old[i].Seat || isGeneral && units.Section(named[i]) == section):
			inPlace.add(ticketAt(number - 1))
		case isNamed:
			rest = append(rest, selectSeat(named[i]))
		case isGeneral && byQuantity[i-len(named)].Section == section:
			inPlace.add(ticketAt(number - 1))
			byQuantity[i-len(named)].Count--
		}
	}
	isDone := func(s command.SeatSelection) bool { return s.Kind == command.SelectSeats || s.Count == 0 }
	return append(rest, slices.DeleteFunc(asked, isDone)...)
}

func selectSeat(seat holdfast.SeatIndex) command.SeatSelection {
	return command.SeatSelection{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{seat}, Count: 1}
}

// addOnSelections returns the add-ons that the choice asks for or keeps. It returns false if the new date lacks one.
func (x *exchangeSearch) addOnSelections() (all []command.SeatSelection, ok bool) {
	all = slices.DeleteFunc(slices.Clone(x.choice.selections), func(s command.SeatSelection) bool { return !isAddOnSelection(s) })
	for _, t := range x.machine.state.ticketsIn(x.request.order, x.request.tickets) {
		if !t.AddOn || !x.choice.keepsAddOns() {
			continue
		}
		section, found := x.to.spec.SectionOfAddOn(x.from.spec.Tiers[t.Tier].ID)
		if !found {
			return nil, false
		}
		if !seating.SelectsAddOn(all, section) {
			all = append(all, command.SeatSelection{Kind: command.SelectAddOn, Section: section})
		}
		all[slices.IndexFunc(all, func(s command.SeatSelection) bool { return s.Section == section })].Count++
	}
	return all, true
}

// requests returns what the picker is to try for the moving tickets, beginning with what keeps the most.
func (x *exchangeSearch) requests(asked []command.SeatSelection) (all []seating.Request) {
	byStaff := x.request.byStaff
	if len(asked) == 0 && len(x.moving) > 0 {
		if same := x.sameSeats(); same != nil {
			return x.inAllocations(same, byStaff)
		}
		return nil
	}
	if len(asked) == 1 && asked[0].Kind == command.SelectBest && int(asked[0].Count) == len(x.moving) {
		hasSpace := x.count(eventspec.WheelchairSpace) > 0
		isCompanionAlone := !hasSpace && x.count(eventspec.CompanionSeat) > 0
		if same := x.sameSeats(); same != nil && !isCompanionAlone && x.areAmong(same, &asked[0]) {
			all = x.inAllocations(same, false)
		}
		if hasSpace && x.to.spec.Accessible.Allocation != holdfast.Public {
			all = append(all, x.wheelchairRequest(&asked[0]))
		}
	}
	return append(all, x.inAllocations(asked, byStaff)...)
}

// inAllocations returns a request for each allocation from which the purchase may have the selected tickets: first that of its
// access code. It may name accessible seats if it gives some up.
func (x *exchangeSearch) inAllocations(selections []command.SeatSelection, namesAny bool) (all []seating.Request) {
	m := x.machine
	allocation := x.choice.allocation
	if code := m.plan.code; code != 0 && allocation == holdfast.Public && len(m.state.accessCodes.At(code).Seats) == 0 {
		if ofCode := m.allocationFor(x.to, allocation, code); ofCode != holdfast.Public && !x.to.isAccessible(ofCode) {
			all = append(all, seating.Request{Allocation: ofCode, Selections: selections})
		}
	}
	isByQuantity := func(s command.SeatSelection) bool { return s.Kind != command.SelectSeats }
	if x.count(eventspec.OrdinarySeat) < len(x.moving) && !slices.ContainsFunc(selections, isByQuantity) {
		allocation = cmp.Or(allocation, x.to.spec.Accessible.Allocation)
	}
	return append(all,
		seating.Request{Allocation: m.allocationFor(x.to, allocation, 0), Selections: selections, AnyAllocation: namesAny})
}

// count returns how many of the moving tickets have a kind of seat.
func (x *exchangeSearch) count(access eventspec.SeatAccess) (n int) {
	for _, t := range x.moving {
		if x.from.units.Access(t.Seat) == access {
			n++
		}
	}
	return n
}

// sameSeats selects the seat or the ticket type of each moving ticket on another date. It returns nil if that lacks one.
func (x *exchangeSearch) sameSeats() (all []command.SeatSelection) {
	if x.from == x.to {
		return nil
	}
	for _, t := range x.moving {
		name := x.from.units.SeatName(x.from.spec, t.Seat)
		section := findSection(x.to.spec, name.Section)
		if section == holdfast.AnySection || x.to.spec.Sections[section].General() != (name.Number == "") {
			return nil
		}
		if name.Number == "" {
			all = append(all, command.SeatSelection{Kind: command.SelectGeneral, Section: section, Count: 1})
			continue
		}
		seat, found := x.to.units.FindSeat(x.to.spec, section, name, t.Seat)
		if !found || x.to.units.Access(seat) != x.from.units.Access(t.Seat) || selectsSeat(all, seat) {
			return nil
		}
		all = append(all, selectSeat(seat))
	}
	return all
}

// areAmong reports whether the result of sameSeats has only seats in the section and the tier of best.
func (x *exchangeSearch) areAmong(same []command.SeatSelection, best *command.SeatSelection) bool {
	return !slices.ContainsFunc(same, func(s command.SeatSelection) bool {
		return s.Kind != command.SelectSeats ||
			best.Section != holdfast.AnySection && x.to.units.Section(s.Seats[0]) != best.Section ||
			best.Tier != holdfast.AnyTier && x.to.units.Tier(s.Seats[0]) != best.Tier
	})
}

// wheelchairRequest asks for the best seats with as many wheelchair spaces as the moving tickets have.
func (x *exchangeSearch) wheelchairRequest(best *command.SeatSelection) seating.Request {
	wish := command.Wish{Sections: []holdfast.SectionIndex{best.Section}, Wheelchairs: uint8(x.count(eventspec.WheelchairSpace))}
	request := seating.Request{Allocation: x.machine.allocationFor(x.to, x.to.spec.Accessible.Allocation, 0),
		Selections: []command.SeatSelection{{Kind: command.SelectWish, Count: best.Count, Wish: &wish}}}
	if best.Tier != holdfast.AnyTier {
		request.SkippedTiers = ^holdfast.TierSet(0).With(best.Tier)
	}
	return request
}

// pairWithTickets sorts the picked units, so that a wheelchair user gets a space and a companion a companion seat. The picker
// lists numbered seats first, so the same seats must also be put back among the tickets without one.
func (x *exchangeSearch) pairWithTickets(units []holdfast.SeatIndex, areSameSeats bool) []holdfast.SeatIndex {
	seats := units[:x.to.units.TicketsAmong(units)]
	if len(seats) != len(x.moving) {
		return units
	}
	type seatKind struct {
		access    eventspec.SeatAccess
		isGeneral bool
	}
	kindOf := func(e *event, u holdfast.SeatIndex) seatKind {
		return seatKind{e.units.Access(u), areSameSeats && e.spec.Sections[e.units.Section(u)].General()}
	}
	left := slices.Clone(seats)
	var unpaired []int
	for i, t := range x.moving {
		kind := kindOf(x.from, t.Seat)
		at := slices.IndexFunc(left, func(u holdfast.SeatIndex) bool { return kindOf(x.to, u) == kind })
		if at < 0 || kind == (seatKind{}) {
			unpaired = append(unpaired, i)
			continue
		}
		seats[i] = left[at]
		left = slices.Delete(left, at, at+1)
	}
	for at, i := range unpaired {
		seats[i] = left[at]
	}
	return units
}

// withheldFrom returns the available units that a buyer's change may not have. An exchange onto a returned seat would
// cause its refund, but leave another seat unsold. Repeated, it would refund any number of returns without a sale.
func (e *event) withheldFrom(c *command.OrderChange) []holdfast.SeatIndex {
	if len(c.Tickets) == 0 {
		return nil
	}
	return e.units.AvailableReturned()
}

// replacedSeats returns the seats that a change gives up on the date e.
func (m *Machine) replacedSeats(e *event, r *changeRequest) []holdfast.SeatIndex {
	if m.state.dateOf(r.order) != e {
		return nil
	}
	return seatsOfTickets(m.state.ticketsIn(r.order, r.tickets.without(r.inPlace.Tickets)))
}

// ticketsCountedTwice returns, for each day of a festival, the places that both the old and the new tickets of pending changes
// use. A full day can exceed its capacity by them, because at most one of the two remains.
func (m *Machine) ticketsCountedTwice(e *event, limits *eventspec.DayLimits) (twice [holdfast.DaysMax]int) {
	if !limits.Any() {
		return twice
	}
	count := func(units []holdfast.SeatIndex) (places [holdfast.DaysMax]int) {
		stock := make([]eventspec.TierStock, len(e.spec.Tiers))
		for _, unit := range units {
			stock[e.units.Tier(unit)].Taken++
		}
		return limits.Used(stock)
	}
	for id := range m.pendingChanges { // a sum does not depend on the order
		r, _ := m.pendingChangeOf(id)
		if h := m.state.holds.At(m.findHold(id)); h.Event == e.index {
			replaced := count(m.replacedSeats(e, &r))
			for day, places := range count(e.unitsOf(h, nil)) {
				twice[day] += min(places, replaced[day])
			}
		}
	}
	return twice
}
