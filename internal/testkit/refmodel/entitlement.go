package refmodel

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file says which tickets a hold may have, and at what prices: see "What a hold may contain" in docs/reference/rules.md.
// A command is tried on a copy of the hold. A new hold starts as one without units.

// choose returns what a hold would be with the selected seats and the access code.
func (m *model) choose(h *modelHold, asked holdfast.AllocationIndex, code holdfast.AccessCode,
	selections []command.SeatSelection) (*modelHold, holdfast.Outcome) {
	if wish := command.WishIn(selections); wish != nil {
		return m.chooseUpTo(wish.Wish.PriceMaxMinor, new([]holdfast.TierIndex), h, asked, code, selections)
	}
	return m.chooseWithout(nil, h, asked, code, selections)
}

// chooseWithout is choose with some tiers left out, and without the maximum price of a wish.
func (m *model) chooseWithout(tooExpensive []holdfast.TierIndex, h *modelHold, asked holdfast.AllocationIndex,
	code holdfast.AccessCode, selections []command.SeatSelection) (*modelHold, holdfast.Outcome) {
	e := h.event
	req := e.newSeatRequest(e.allocationFor(asked, code), selections, h.units)
	req.tooExpensive = tooExpensive
	req.ordinary = e.allocationFor(holdfast.Public, code)
	tickets, addOns := splitSelections(selections)
	req.selections = tickets
	if only := e.codes[code].Seats; len(only) > 0 && len(tickets) > 0 { // any n seats are the code's first available ones
		named := req.namedSeats()
		available := filter(only, e.availableFor(req, req.namedSeats()))
		more := ticketsRequested(tickets) - len(named)
		if more > len(available) {
			return nil, holdfast.SeatRestricted
		}
		req.selections = []command.SeatSelection{{Kind: command.SelectSeats, Seats: append(named, available[:more]...)}}
	}
	judged := e.withoutAddOns(req.namedSeats())
	if len(tickets) == 0 && code != h.code {
		judged = e.withoutAddOns(h.units)
	}
	for _, u := range judged {
		if code != (holdfast.AccessCode{}) && !e.codeAllows(code, asked, u) {
			return nil, holdfast.SeatRestricted
		}
	}
	pick := e.pickAll(req, addOns)
	if pick.outcome != holdfast.OK {
		return nil, pick.outcome
	}
	next := h.clone()
	next.units = pick.units
	next.code = code
	next.setTypes(h)
	return next, m.checkAndPrice(next, h)
}

// codeAllows reports whether the holder of a code may have a seat.
func (e *modelEvent) codeAllows(code holdfast.AccessCode, asked holdfast.AllocationIndex, u holdfast.SeatIndex) bool {
	if only := e.codes[code].Seats; len(only) > 0 && !slices.Contains(only, u) {
		return false
	}
	if e.isAccessible(e.codes[code].Allocation) && e.units[u].access == eventspec.OrdinarySeat {
		return false
	}
	if e.isAccessible(asked) && e.units[u].access == eventspec.OrdinarySeat {
		asked = holdfast.Public
	}
	return e.offers(e.allocationFor(asked, code), u)
}

// typeFromCode returns the price type that the hold's code gives to a seat, or 0.
func (h *modelHold) typeFromCode(u holdfast.SeatIndex) holdfast.PriceTypeIndex {
	e := h.event
	terms := e.codes[h.code]
	if !e.codeIsValid(h.code) || len(terms.Seats) > 0 && !slices.Contains(terms.Seats, u) ||
		terms.Allocation != holdfast.Public && terms.Allocation != e.units[u].specAllocation {
		return 0
	}
	return terms.PriceType
}

func (h *modelHold) lacksCodeFor(u holdfast.SeatIndex, t holdfast.PriceTypeIndex) bool {
	return t != 0 && h.event.spec.Prices.Types[t].NeedsCode && h.typeFromCode(u) != t
}

// canGet reports whether a ticket can get a price type, given the types of the hold's other tickets.
func (h *modelHold) canGet(u holdfast.SeatIndex, t holdfast.PriceTypeIndex) bool {
	if t == 0 {
		return true
	}
	others := filter(h.units, func(other holdfast.SeatIndex) bool { return other != u && h.prices[other].Type == t })
	most := int(h.event.spec.Prices.Types[t].PerOrderMax)
	return !h.lacksCodeFor(u, t) && (most == 0 || len(others) < most)
}

func (h *modelHold) has(u holdfast.SeatIndex) bool { return slices.Contains(h.units, u) }

func (h *modelHold) setType(u holdfast.SeatIndex, t holdfast.PriceTypeIndex) {
	h.prices[u] = holdfast.SeatPrice{Type: t}
}

// setTypes sets the price types of a hold whose seats or code have changed.
func (h *modelHold) setTypes(before *modelHold) {
	e := h.event
	otherCode := h.code != before.code
	tickets := e.withoutAddOns(h.units)
	added := filter(tickets, func(u holdfast.SeatIndex) bool { return !before.has(u) })
	givenUp := filter(e.withoutAddOns(before.units), func(u holdfast.SeatIndex) bool { return !h.has(u) })
	for _, u := range h.units {
		if !before.has(u) || otherCode && h.lacksCodeFor(u, h.prices[u].Type) {
			h.setType(u, 0)
		}
	}
	for i, u := range added[:min(len(added), len(givenUp))] {
		if t := before.prices[givenUp[i]].Type; h.canGet(u, t) {
			h.setType(u, t)
		}
	}
	for _, u := range tickets {
		if t := h.typeFromCode(u); t != 0 && h.prices[u].Type == 0 && (otherCode || !before.has(u)) && h.canGet(u, t) {
			h.setType(u, t)
		}
	}
}

// checkNumber returns OK if the limits of an order and of a person let the hold have this many tickets.
func (m *model) checkNumber(h *modelHold, tickets int) holdfast.Outcome {
	e := h.event
	rules := h.event.rules()
	switch others := m.ticketsInShow(e, h.buyer) - len(e.withoutAddOns(h.units)); {
	case tickets > int(rules.SeatsPerHold):
		return holdfast.HoldTooLarge
	case tickets > 0 && rules.SeatsPerBuyer > 0 && others+tickets > int(rules.SeatsPerBuyer):
		return holdfast.BuyerOverLimit
	}
	return holdfast.OK
}

// checkAndPrice judges the final tickets of a hold, and prices those that are new or have another type.
func (m *model) checkAndPrice(h, before *modelHold) holdfast.Outcome {
	e := h.event
	tickets := e.withoutAddOns(h.units)
	had := e.withoutAddOns(before.units)
	if len(tickets) != len(had) || len(filter(tickets, before.has)) != len(had) {
		if outcome := e.checkAccessible(tickets); outcome != holdfast.OK {
			return outcome
		}
	}
	for _, u := range h.changedFrom(before) {
		if !h.canGet(u, h.prices[u].Type) {
			return holdfast.PriceTypeLimit
		}
	}
	if _, isOver := e.tierOverLimit(h.addedTo(before), h.units); isOver {
		return holdfast.TierLimit
	}
	m.price(h, before)
	return holdfast.OK
}

func (h *modelHold) addedTo(before *modelHold) []holdfast.SeatIndex {
	return filter(h.units, func(u holdfast.SeatIndex) bool { return !before.has(u) })
}

// changedFrom returns the units that are new or have another price type.
func (h *modelHold) changedFrom(before *modelHold) []holdfast.SeatIndex {
	return filter(h.units, func(u holdfast.SeatIndex) bool {
		return !before.has(u) || h.prices[u].Type != before.prices[u].Type
	})
}

// price gives the changed units of a hold the price of this moment.
func (m *model) price(h, before *modelHold) {
	e := h.event
	changed := h.changedFrom(before)
	priced := filter(h.units, func(u holdfast.SeatIndex) bool { return !slices.Contains(changed, u) })
	for _, u := range priced {
		h.prices[u] = before.prices[u]
	}
	for _, u := range changed {
		tier := e.units[u].tier
		t := h.prices[u].Type
		inTier := func(other holdfast.SeatIndex) bool { return e.units[other].tier == tier }
		taken := e.takenIn(tier) - len(filter(before.units, inTier)) + len(filter(priced, inTier))
		h.prices[u] = holdfast.SeatPrice{Type: t, AmountMinor: m.priceNow(e, tier, t, taken)}
		priced = append(priced, u)
	}
}

// holdAgain gives the seats of an ended hold to the buyer whose money came late, if they could be held now for the same
// price. It returns the new hold, or nil.
func (m *model) holdAgain(p *modelPayment) *modelHold {
	e := p.event
	old := p.wanted
	if old == nil || p.ledger.Captured != p.total || m.holds[p.hold] != nil || e.sale != holdfast.SaleOpen ||
		e.audience() != eventspec.ForEveryone {
		return nil
	}
	empty := e.newHold(p.hold, old.buyer)
	if l := e.paymentLink(p.hold); l != nil && (l.State == holdfast.PaymentLinkCancelled || m.checkPromo(empty, l.discount.Promo) != holdfast.OK) {
		return nil
	}
	seats := e.withoutAddOns(old.units)
	promo, promoKnown := e.promo(p.promo)
	if m.hasOtherHold(e, old.buyer) || m.checkNumber(empty, len(seats)) != holdfast.OK || !promoKnown ||
		m.promoUsedUp(empty, promo) {
		return nil
	}
	asked := holdfast.Public
	if slices.ContainsFunc(seats, func(u holdfast.SeatIndex) bool {
		return e.units[u].access != eventspec.OrdinarySeat
	}) {
		asked = e.spec.Accessible.Allocation
	}
	var addOns []command.SeatSelection
	for _, u := range filter(old.units, e.isAddOn) {
		section := holdfast.SectionIndex(e.units[u].section)
		if len(addOns) == 0 || addOns[len(addOns)-1].Section != section {
			addOns = append(addOns, command.SeatSelection{Kind: command.SelectAddOn, Section: section})
		}
		addOns[len(addOns)-1].Count++
	}
	pick := e.pickAll(e.newSeatRequest(asked, []command.SeatSelection{{Kind: command.SelectSeats, Seats: seats}}, nil),
		addOns)
	h := empty.clone()
	h.units = pick.units
	for _, u := range seats {
		h.setType(u, old.prices[u].Type)
	}
	if !e.validSelections(asked, addOns) || pick.outcome != holdfast.OK || m.checkAndPrice(h, empty) != holdfast.OK {
		return nil
	}
	for _, u := range seats {
		if p.remembersPrices {
			h.choosePrice(u, old.prices[u].AmountMinor)
		}
	}
	if h.seatsPrice() != p.bill.price || h.bill(p.promo).addOns != p.bill.addOns || m.checkPersonOf(h, p.traits) != holdfast.OK {
		return nil
	}
	m.addHold(h, m.clock+1)
	return h
}

// checkAccessible applies the limits on wheelchair spaces and companion seats to the tickets of a hold.
func (e *modelEvent) checkAccessible(tickets []holdfast.SeatIndex) holdfast.Outcome {
	count := func(access eventspec.SeatAccess, evenIfReleased bool) int {
		return len(filter(tickets, func(u holdfast.SeatIndex) bool {
			return e.units[u].access == access && (evenIfReleased || !e.isReleased(u))
		}))
	}
	switch {
	case count(eventspec.WheelchairSpace, false) > int(cmp.Or(e.spec.Accessible.SpacesPerOrder, 2)):
		return holdfast.WheelchairLimit
	case count(eventspec.CompanionSeat, false) > 3*count(eventspec.WheelchairSpace, true):
		return holdfast.CompanionAlone
	}
	return holdfast.OK
}

func (e *modelEvent) isAccessible(a holdfast.AllocationIndex) bool {
	return a != holdfast.Public && a == e.spec.Accessible.Allocation
}

// isReleased reports whether the unit is an accessible seat that is on general sale.
func (e *modelEvent) isReleased(u holdfast.SeatIndex) bool {
	seat := e.units[u]
	release := e.spec.Accessible.Release
	if !e.isAccessible(seat.allocation) || release == eventspec.ReleaseNever {
		return false
	}
	ordinary := filter(e.units, func(o modelUnit) bool {
		return o.state != holdfast.Blocked &&
			(o.allocation == holdfast.Public || o.allocation == e.soldAs[holdfast.Public])
	})
	near := filter(ordinary, func(o modelUnit) bool {
		return release == eventspec.ReleaseSection && o.section == seat.section ||
			release == eventspec.ReleaseTier && o.tier == seat.tier
	})
	if len(near) > 0 {
		ordinary = near
	}
	return len(ordinary) > 0 &&
		!slices.ContainsFunc(ordinary, func(o modelUnit) bool { return o.state != holdfast.Sold })
}

// offers reports whether a buyer who takes seats from the allocation can name this seat.
func (e *modelEvent) offers(a holdfast.AllocationIndex, u holdfast.SeatIndex) bool {
	in := e.units[u].allocation
	return in == a || e.isAccessible(a) && in == holdfast.Public || a == holdfast.Public && e.isReleased(u)
}

// onSale reports whether the public can buy the unit, if it is available.
func (e *modelEvent) onSale(u holdfast.SeatIndex) bool { return e.offers(holdfast.Public, u) }
