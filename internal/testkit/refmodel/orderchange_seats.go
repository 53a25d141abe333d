package refmodel

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file says which seats and price types a change gets: see "What an exchange keeps" in docs/reference/rules.md.

func (m *model) planStaffChange(e *modelEvent, c *command.StaffHold) (*modelHold, holdfast.Outcome) {
	_, addOns := splitSelections(c.Selections)
	change, outcome := m.findChange(e, &c.Change, true, len(addOns) == 0)
	var own holdfast.AccessCode
	if outcome == holdfast.OK {
		own = change.code
	}
	code, access := m.checkEnteredCode(e, holdfast.Public, c.Code, own)
	switch {
	case access != holdfast.OK:
		return nil, access
	case !e.validSelections(c.Allocation, c.Selections), slices.ContainsFunc(c.Types, e.lacksType):
		return nil, holdfast.SelectionInvalid
	case outcome != holdfast.OK:
		return nil, outcome
	case len(change.tickets) == 0 && selectsNothing(c.Selections),
		len(c.Types) > cmp.Or(ticketsRequested(c.Selections), len(change.admissions())):
		return nil, holdfast.SelectionInvalid
	}
	change.code = cmp.Or(code, own)
	h, outcome := m.chooseChange(e, change, c)
	if outcome == holdfast.OK {
		if code != own {
			h.code = code
		}
		_, outcome = m.priceChange(h, false)
	}
	return h, outcome
}

// chooseChange returns the hold of a change. A buyer's command has no allocation and no types.
func (m *model) chooseChange(e *modelEvent, c *modelChange, asked *command.StaffHold) (*modelHold, holdfast.Outcome) {
	tickets, addOns := splitSelections(asked.Selections)
	fits := len(tickets) == 0 || ticketsRequested(tickets) == len(c.admissions())
	if c.byStaff && c.from.event == e && fits {
		tickets = c.stayInPlace(tickets)
	}
	if !c.byStaff || len(addOns) == 0 {
		var ok bool
		if addOns, ok = c.withSameAddOns(e, addOns); !ok {
			return nil, holdfast.AddOnUnavailable
		}
	}
	pick := modelPick{outcome: holdfast.SelectionInvalid}
	for _, req := range c.seatRequests(e, asked.Allocation, tickets) {
		req.replaced = c.seatsOn(e)
		req.noOrphans = !c.byStaff && e.rules().NoOrphans
		req.skipsReturned = !c.byStaff && len(asked.Change.Tickets) > 0
		if pick.outcome != holdfast.OK {
			pick = e.pickAll(req, addOns)
		}
	}
	switch {
	case pick.outcome != holdfast.OK:
		return nil, pick.outcome
	case !fits:
		return nil, holdfast.ChangeNotAllowed
	case len(pick.units)+len(c.inPlace) == 0:
		return nil, holdfast.SelectionInvalid
	}
	empty := e.newHold(holdfast.HoldID(asked.ID), holdfast.BuyerID(asked.ID))
	h := empty.clone()
	h.change = c
	h.units = c.pair(e, pick.units, len(tickets) == 0)
	h.setTypesOfChange(asked.Types)
	if asked.Code != (holdfast.AccessCode{}) {
		h.setTypesFromEnteredCode(asked.Types)
	}
	m.price(h, empty)
	h.keepChosenPrices()
	return h, holdfast.OK
}

// stayInPlace sets c.inPlace, and returns the selections for the other tickets.
func (c *modelChange) stayInPlace(selections []command.SeatSelection) (others []command.SeatSelection) {
	e := c.from.event
	c.inPlace = map[*modelTicket]holdfast.PriceTypeIndex{}
	left := c.admissions()
	for _, u := range (seatRequest{selections: selections}).namedSeats() {
		if e.nameOfSeat(u) == e.nameOfSeat(left[0].Seat) && (u == left[0].Seat || e.isGeneralAdmission(u)) {
			c.inPlace[left[0]] = 0
		} else {
			others = append(others, command.SeatSelection{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{u}})
		}
		left = left[1:]
	}
	for _, s := range filter(selections, func(s command.SeatSelection) bool { return s.Kind != command.SelectSeats }) {
		for range s.Count {
			if s.Kind == command.SelectGeneral && int(s.Section) == e.units[left[0].Seat].section {
				c.inPlace[left[0]] = 0
				s.Count--
			}
			left = left[1:]
		}
		if s.Count > 0 {
			others = append(others, s)
		}
	}
	for _, t := range left {
		c.inPlace[t] = 0
	}
	return others
}

func (c *modelChange) withSameAddOns(e *modelEvent, all []command.SeatSelection) (_ []command.SeatSelection, ok bool) {
	for _, t := range filter(c.tickets, func(t *modelTicket) bool { return t.AddOn }) {
		same := filter(e.spec.AddOns(), func(s holdfast.SectionIndex) bool {
			return e.spec.Tiers[e.spec.Sections[s].Tier.Index()].ID == c.from.event.spec.Tiers[t.Tier].ID
		})
		if len(same) == 0 {
			return nil, false
		}
		if at := slices.IndexFunc(all, func(s command.SeatSelection) bool { return s.Section == same[0] }); at >= 0 {
			all[at].Count++
		} else {
			all = append(all, command.SeatSelection{Kind: command.SelectAddOn, Section: same[0], Count: 1})
		}
	}
	return all, true
}

func (e *modelEvent) nameOfSeat(u holdfast.SeatIndex) eventspec.SeatName {
	section := e.spec.Sections[e.units[u].section]
	if e.isGeneralAdmission(u) {
		return eventspec.SeatName{Section: section.Name}
	}
	row := section.Rows[e.units[u].row]
	return eventspec.SeatName{Section: section.Name, Row: row.Label, Number: row.SeatLabel(uint32(e.units[u].position))}
}

// sameSeatsOn selects, on another date, the seats with the names and the accessibility of the old ones, or returns nil.
func (c *modelChange) sameSeatsOn(e *modelEvent) (all []command.SeatSelection) {
	from := c.from.event
	for _, t := range c.admissions() {
		switch same := e.withoutAddOns(e.unitsWhere(func(u holdfast.SeatIndex) bool { return e.nameOfSeat(u) == from.nameOfSeat(t.Seat) })); {
		case from == e, len(same) == 0, e.units[same[0]].access != from.units[t.Seat].access:
			return nil
		case from.isGeneralAdmission(t.Seat):
			all = append(all, command.SeatSelection{Kind: command.SelectGeneral, Section: holdfast.SectionIndex(e.units[same[0]].section), Count: 1})
		default:
			all = append(all, command.SeatSelection{Kind: command.SelectSeats, Seats: same[:1]})
		}
	}
	return all
}

// seatRequests lists what is tried, in that order.
func (c *modelChange) seatRequests(e *modelEvent, asked holdfast.AllocationIndex, tickets []command.SeatSelection) (all []seatRequest) {
	var noCode holdfast.AccessCode
	moving := filter(c.admissions(), c.moves)
	had := map[eventspec.SeatAccess]int{}
	for _, t := range moving {
		had[c.from.event.units[t.Seat].access]++
	}
	try := func(selections []command.SeatSelection, namesAny bool) {
		code := c.code
		ofCode := e.allocationFor(holdfast.Public, code)
		opensSeats := e.codeIsValid(code) && len(e.codes[code].Seats) == 0 && ofCode != holdfast.Public && !e.isAccessible(ofCode)
		if opensSeats && asked == holdfast.Public {
			all = append(all, seatRequest{allocation: ofCode, selections: selections})
		}
		req := seatRequest{allocation: e.allocationFor(asked, noCode), selections: selections, byStaff: namesAny}
		if asked == holdfast.Public && had[eventspec.OrdinarySeat] < len(moving) && len(req.namedSeats()) == ticketsRequested(selections) {
			req.allocation = e.allocationFor(e.spec.Accessible.Allocation, noCode)
		}
		all = append(all, req)
	}
	same := c.sameSeatsOn(e)
	if len(tickets) == 0 && len(moving) > 0 {
		if same != nil {
			try(same, c.byStaff)
		}
		return all
	}
	if len(tickets) == 1 && tickets[0].Kind == command.SelectBest && int(tickets[0].Count) == len(moving) {
		best := tickets[0]
		fits := func(u holdfast.SeatIndex) bool {
			return e.fits(seatRequest{allocation: e.units[u].allocation}, best, u)
		}
		mayKeep := had[eventspec.WheelchairSpace] > 0 || had[eventspec.CompanionSeat] == 0
		if mayKeep && len(filter(seatRequest{selections: same}.namedSeats(), fits)) == len(moving) {
			try(same, false)
		}
		if spaces := had[eventspec.WheelchairSpace]; spaces > 0 && e.spec.Accessible.Allocation != holdfast.Public {
			all = append(all, e.partyWithWheelchairs(best, spaces))
		}
	}
	try(tickets, c.byStaff)
	return all
}

func (e *modelEvent) partyWithWheelchairs(best command.SeatSelection, spaces int) seatRequest {
	wish := &command.Wish{Sections: []holdfast.SectionIndex{best.Section}, Wheelchairs: uint8(spaces)}
	req := seatRequest{allocation: e.allocationFor(e.spec.Accessible.Allocation, holdfast.AccessCode{}),
		selections: []command.SeatSelection{{Kind: command.SelectWish, Count: best.Count, Wish: wish}}}
	for tier := range holdfast.TierIndex(len(e.spec.Tiers)) {
		if best.Tier != holdfast.AnyTier && tier != best.Tier {
			req.tooExpensive = append(req.tooExpensive, tier)
		}
	}
	return req
}

// pair returns the picked units in the order of the old tickets. Each gets its own seat, or else its kind of accessible seat.
func (c *modelChange) pair(e *modelEvent, left []holdfast.SeatIndex, areSameSeats bool) (units []holdfast.SeatIndex) {
	from := c.from.event
	moving := filter(c.admissions(), c.moves)
	got := map[*modelTicket]holdfast.SeatIndex{}
	for _, t := range moving {
		access := from.units[t.Seat].access
		alike := filter(left, func(u holdfast.SeatIndex) bool {
			if areSameSeats {
				return e.nameOfSeat(u) == from.nameOfSeat(t.Seat)
			}
			return access != eventspec.OrdinarySeat && e.units[u].access == access
		})
		if len(alike) > 0 {
			got[t] = alike[0]
			left = without(left, alike[0])
		}
	}
	for _, t := range moving {
		if _, has := got[t]; !has {
			got[t] = left[0]
			left = left[1:]
		}
		units = append(units, got[t])
	}
	return append(units, left...)
}

// typeLike returns the event's number for a price type of a date, or 0.
func (e *modelEvent) typeLike(from *modelEvent, t holdfast.PriceTypeIndex) holdfast.PriceTypeIndex {
	for i, own := range e.spec.Prices.Types {
		if t != 0 && !own.Removed && own.ID == from.spec.Prices.Types[t].ID {
			return holdfast.PriceTypeIndex(i)
		}
	}
	return 0
}

func (h *modelHold) setTypesOfChange(chosen []holdfast.PriceTypeIndex) {
	e := h.event
	c := h.change
	purchase := h.clone() // as one hold with the code
	purchase.code = c.code
	for _, t := range c.ticketsKeptOn(e) {
		purchase.units = append(purchase.units, t.Seat)
		purchase.setType(t.Seat, t.Type)
	}
	for i, t := range c.admissions() {
		priceType := e.typeLike(c.from.event, t.Type)
		if isChosen(chosen, i) {
			priceType = chosen[i]
		}
		if at := slices.Index(filter(c.admissions(), c.moves), t); at < 0 {
			c.inPlace[t] = priceType
		} else if c.byStaff || purchase.canGet(h.units[at], priceType) {
			purchase.setType(h.units[at], priceType)
			h.setType(h.units[at], priceType)
		}
	}
}

func (h *modelHold) setTypesFromEnteredCode(chosen []holdfast.PriceTypeIndex) {
	c := h.change
	purchase := h.withSeatsInPlace()
	purchase.code = c.code
	for _, t := range c.ticketsKeptOn(h.event) {
		purchase.units = append(purchase.units, t.Seat)
		purchase.setType(t.Seat, t.Type)
	}
	for i, t := range c.admissions() {
		u := purchase.units[i]
		priceType := purchase.typeFromCode(u)
		if isChosen(chosen, i) || purchase.prices[u].Type != 0 || !purchase.canGet(u, priceType) {
			continue
		}
		purchase.setType(u, priceType)
		if c.moves(t) {
			h.setType(u, priceType)
		} else {
			c.inPlace[t] = priceType
		}
	}
}

// checkSeatsOfChange applies the limits of an order to the purchase of a buyer's change.
func (h *modelHold) checkSeatsOfChange() holdfast.Outcome {
	e := h.event
	isLimited := func(u holdfast.SeatIndex) bool {
		return e.units[u].access == eventspec.WheelchairSpace || e.units[u].access == eventspec.CompanionSeat && !e.isReleased(u)
	}
	switch accessible := e.checkAccessible(append(h.change.keptOn(e), h.units...)); {
	case h.change.hasTooManyAddOns(e, h.units):
		return holdfast.BuyerOverLimit
	case accessible != holdfast.OK && slices.ContainsFunc(h.units, isLimited):
		return accessible
	case h.leavesCompanion():
		return holdfast.CompanionAlone
	}
	if _, isOver := e.tierOverLimit(h.units, append(h.change.keptOn(e), h.units...)); isOver {
		return holdfast.TierLimit
	}
	return holdfast.OK
}

// leavesCompanion reports whether a change gives up a wheelchair space, and leaves too few for the companions on the old date.
func (h *modelHold) leavesCompanion() bool {
	from := h.change.from.event
	left := h.change.keptOn(from)
	if h.event == from {
		left = append(left, h.units...)
	}
	isSpace := func(u holdfast.SeatIndex) bool { return from.units[u].access == eventspec.WheelchairSpace }
	needsSpace := func(u holdfast.SeatIndex) bool {
		return from.units[u].access == eventspec.CompanionSeat && !from.isReleased(u)
	}
	return len(filter(left, needsSpace)) > 3*len(filter(left, isSpace)) &&
		slices.ContainsFunc(h.change.tickets, func(t *modelTicket) bool { return isSpace(t.Seat) })
}
