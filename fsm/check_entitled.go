package fsm

import (
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file checks invariant I14: each ticket is one that its buyer's code, turn, phase and limits allow, at a price
// that they allow. It states the rules again, and does not call hold_gate.go.
//
// The shard keeps no history of an event's rules, and a hold keeps what it has when they change. So the check covers
// the holds and orders that were made under the present terms: see event.termsVersion. It also leaves out those whose
// seats staff chose, by naming an allocation or by reseating an order, and those that took accessible seats on general
// sale, which a later refund can end.

// earlySeats identifies the tickets of a tier at a price that only its first few seats can have.
type earlySeats struct {
	event eventIndex
	tier  holdfast.TierIndex
	limit uint32
}

// checkEntitlements needs holds whose lists of units are intact, so it does nothing after another violation.
func (c *checker) checkEntitlements() {
	if len(c.found) > 0 {
		return
	}
	early := map[earlySeats]uint32{}
	var units []holdfast.SeatIndex
	for slot, h := range c.state.holds.All() {
		e := c.state.events[h.Event]
		if h.TermsVersion != e.termsVersion || e.termsVersion == math.MaxUint16 {
			continue
		}
		units = e.unitsOf(h, units[:0])
		c.checkLimits(e, h, units)
		if origin, ending := c.exchangeOf(h); origin != 0 {
			c.checkExchangedTickets(e, h, units, origin, ending)
		} else {
			c.checkCodeAndTurn(e, slot, units)
		}
		for _, unit := range units {
			key := earlySeats{e.index, e.units.Tier(unit), e.seatsAtPriceOf(unit)}
			early[key]++
			if early[key] > key.limit {
				c.require(false, RuleEntitled,
					"%s has unit %d at the price %d, which at most %d seats of its tier can have",
					h.ID, unit, e.units.Price(unit), key.limit)
			}
		}
	}
}

// seatsAtPriceOf returns how many seats of the unit's tier can have its price: 0 if the event has no such price.
func (e *event) seatsAtPriceOf(unit holdfast.SeatIndex) (limit uint32) {
	tier := e.units.Tier(unit)
	priceType := e.units.PriceType(unit)
	price := e.units.Price(unit)
	if price == e.priceForGames(unit, e.spec.NormalPrice(tier, priceType)) || e.spec.MayChoosePrice(tier, priceType, price) {
		return math.MaxUint32
	}
	for _, step := range e.spec.Prices.Steps {
		switch {
		case step.Tier.Index() != tier || step.TypeMinor[priceType] != price:
		case step.Seats == 0:
			return math.MaxUint32
		default:
			limit = max(limit, step.Seats)
		}
	}
	return limit
}

func (c *checker) checkLimits(e *event, h *holdRecord, units []holdfast.SeatIndex) {
	within := func(what string, count, limit int) {
		if count > limit {
			c.require(false, RuleEntitled, "%s has %d %s, at most %d", h.ID, count, what, limit)
		}
	}
	within("tickets", int(e.units.TicketsAmong(units)), int(e.rules.SeatsPerHold))
	if limit := int(e.rules.SeatsPerBuyer); limit > 0 {
		within("tickets with the buyer's others", int(c.state.buyers.At(h.Buyer).Tickets), limit)
	}
	var types [eventspec.PriceTypesMax]int
	var access [eventspec.CompanionSeat + 1]int
	for _, unit := range units {
		types[e.units.PriceType(unit)]++
		access[e.units.Access(unit)]++
		tier := e.units.Tier(unit)
		if e.units.IsAddOn(unit) {
			within("of an add-on", int(e.countTier(units, tier)), int(e.spec.Tiers[tier].PerOrderMax))
		}
		if limit := int(e.spec.Tiers[tier].PerPersonMax); limit > 0 {
			within("tickets of a tier", int(e.countTier(units, tier)), limit)
		}
	}
	for t, priceType := range e.spec.Prices.Types {
		if priceType.PerOrderMax > 0 {
			within("tickets of a price type", types[t], int(priceType.PerOrderMax))
		}
	}
	within("wheelchair spaces", access[eventspec.WheelchairSpace], e.spacesPerOrder())
	if h.State != holdfast.HoldSold && !c.isForChange(h.ID) { // a purchase can return its wheelchair space
		within("companion seats", access[eventspec.CompanionSeat],
			eventspec.CompanionsPerSpaceMax*access[eventspec.WheelchairSpace])
	}
}

func (c *checker) checkCodeAndTurn(e *event, slot holdSlot, units []holdfast.SeatIndex) {
	h := c.state.holds.At(slot)
	pool := holdfast.Public
	wrong := func(what string, args ...any) {
		c.require(false, RuleEntitled, "%s "+what, append([]any{h.ID}, args...)...)
	}
	if e.needsSession && h.State != holdfast.HoldSold && !isOffer(h.ID) {
		// With many open holds, the end of one can end the session.
		// So can an offer of another date's waitlist.
		state, queued := c.queueStateOf(c.findBuyer(c.state.roomOf(e), c.state.buyers.At(h.Buyer).ID))
		if !queued || state != holdfast.QueueEntryAdmitted && !e.rules.ManyOpenHolds && len(e.otherDates) == 0 {
			wrong("belongs to a buyer who has no turn")
		}
	}
	var terms holdfast.CodeTerms
	if codeSlot := c.accessCodeOf(slot); codeSlot != 0 {
		code := c.state.accessCodes.At(codeSlot)
		terms = code.CodeTerms
		pool = c.allocationFor(e, holdfast.Public, codeSlot)
		if code.Revoked || code.Phase != 0 && int(code.Phase) != e.phaseIndex+1 {
			wrong("uses a code that is not valid in this phase")
		}
		if code.UsesMax != 0 && code.Uses > code.UsesMax {
			wrong("uses a code that has %d uses, at most %d", code.Uses, code.UsesMax)
		}
	} else if e.audience == eventspec.ForCodes {
		wrong("has no code in a phase that needs one")
	}
	for _, unit := range units {
		if e.units.IsAddOn(unit) {
			continue
		}
		if len(terms.Seats) > 0 && !slices.Contains(terms.Seats, unit) {
			wrong("has unit %d, which is not among the seats of its code", unit)
		}
		if e.units.Allocation(unit) != pool && e.units.Access(unit) == eventspec.OrdinarySeat {
			wrong("has unit %d of an allocation that is not on sale to its buyer", unit)
		}
		inAllocation := terms.Allocation == holdfast.Public || terms.Allocation == e.units.SpecAllocation(unit)
		if t := e.units.PriceType(unit); e.needsCode(t) && (t != terms.PriceType || !inAllocation) {
			wrong("has unit %d at price type %d, which its code does not give to that seat", unit, t)
		}
	}
}

// exchangeOf returns the order whose tickets a hold or its order replaces, and those tickets, or zeros.
func (c *checker) exchangeOf(h *holdRecord) (orderSlot, ticketSet) {
	if h.State == holdfast.HoldSold {
		made := c.state.changeThatMade(c.state.orders.At(h.Order))
		if made.IsOfBasket {
			return 0, noTickets
		}
		return made.Origin, made.Tickets
	}
	r, _ := c.pendingChangeOf(h.ID)
	return r.order, r.tickets
}

// checkExchangedTickets checks that a buyer's exchange has gained nothing but public seats: no allocation or price type that the
// purchase's code does not give, and no price type that its old tickets did not have.
func (c *checker) checkExchangedTickets(e *event, h *holdRecord, units []holdfast.SeatIndex, origin orderSlot, ending ticketSet) {
	c.require(e.audience == eventspec.ForEveryone && !e.inBallotPhase, RuleEntitled, "%s is an exchange into a presale", h.ID)
	c.require(!h.UsesCode, RuleEntitled, "%s is an exchange, but counts as a use of a code", h.ID)
	code := c.accessCodeOfPurchase(e, origin)
	var had [eventspec.PriceTypesMax]int
	for _, t := range c.state.ticketsIn(origin, ending) {
		had[e.samePriceType(c.state.dateOf(origin), t.Type)]++
	}
	for _, unit := range units {
		pool := e.units.Allocation(unit)
		isOnSale := pool == holdfast.Public || pool == c.allocationFor(e, holdfast.Public, code)
		c.require(isOnSale || e.units.IsAddOn(unit) || e.units.Access(unit) != eventspec.OrdinarySeat, RuleEntitled,
			"%s has unit %d of an allocation that is not on sale to its buyer", h.ID, unit)
		t := e.units.PriceType(unit)
		had[t]--
		hasCode := !e.needsCode(t) || code != 0 && c.state.accessCodes.At(code).PriceType == t
		c.require(t == 0 || had[t] >= 0 && hasCode, RuleEntitled,
			"%s has unit %d at price type %d, which its purchase may not have", h.ID, unit, t)
	}
}
