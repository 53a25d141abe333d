package fsm

import (
	"cmp"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/accesscode"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file plans the tickets of a hold: their seats, price types and prices. docs/reference/rules.md gives the rules in words.
//
// A command that gives units or price types to a hold first writes the hold's final units into a ticketPlan, without
// changing the state. checkPlan takes the plan through the gate and prices it, and only applyPlan carries it out.

// A ticketPlan says what a hold will contain if the current command succeeds. Commands use Machine.plan, whose slices are
// reused, so that planning allocates nothing.
type ticketPlan struct {
	gateRequest
	hold            holdSlot                 // 0 if the hold does not exist yet
	code, oldCode   accesscode.Slot          // the hold's access code after and before the command; 0: none
	requested       holdfast.AllocationIndex // the allocation that the command names
	before          []holdfast.SeatIndex     // the hold's units before the command
	ticketsBefore   uint32
	skippedTiers    holdfast.TierSet          // tiers that a wish has found too expensive, or too limited
	steps           int                       // that the plan's searches have taken: see seating.StepsMax
	units           []holdfast.SeatIndex      // the hold's units after the command
	types           []holdfast.PriceTypeIndex // by the index in units; like prices, it has room for the largest order
	prices          []int64                   // set by checkPlan, like the fields below
	amount          int64
	hasReleasedSeat bool // some unit is an accessible seat that is on general sale
}

// beginPlan starts m.plan for a hold, which keeps its code, or for a new hold if hold is 0.
func (m *Machine) beginPlan(e *event, r gateRequest, hold holdSlot, requested holdfast.AllocationIndex) *ticketPlan {
	p := &m.plan
	if p.types == nil {
		p.types = make([]holdfast.PriceTypeIndex, holdfast.UnitsPerOrderMax)
		p.prices = make([]int64, holdfast.UnitsPerOrderMax)
	}
	clear(p.types) // no snapshot has the plan, so a command must not see what an earlier one left in it
	p.gateRequest = r
	p.hold = hold
	p.requested = requested
	p.oldCode = 0
	p.before = p.before[:0]
	p.ticketsBefore = 0
	p.skippedTiers = 0
	p.steps = 0
	if hold != 0 {
		h := m.state.holds.At(hold)
		p.oldCode = m.accessCodeOf(hold)
		p.before = e.unitsOf(h, p.before)
		p.ticketsBefore = e.ticketCount(h)
		p.givenUp = p.ticketsBefore
		p.countsFor = h.Network
	}
	p.code = p.oldCode
	return p
}

// setUnits sets the plan's units. Those that the hold has keep their price types, and the others get the default.
func (p *ticketPlan) setUnits(e *event, units []holdfast.SeatIndex) {
	p.units = units
	for i, unit := range units {
		p.types[i] = e.units.PriceType(unit)
	}
}

// adds reports whether the plan's i-th unit is not in the hold yet.
func (p *ticketPlan) adds(e *event, i int) bool {
	return p.hold == 0 || e.units.Owner(p.units[i]) != p.hold
}

// changes reports whether the plan's i-th unit is added or gets another price type.
func (p *ticketPlan) changes(e *event, i int) bool {
	return p.adds(e, i) || p.types[i] != e.units.PriceType(p.units[i])
}

// seatPrices returns the price and the type of each unit, after checkPlan.
func (p *ticketPlan) seatPrices() (all []holdfast.SeatPrice) {
	for i := range p.units {
		all = append(all, holdfast.SeatPrice{Type: p.types[i], AmountMinor: p.prices[i]})
	}
	return all
}

// changesSeats reports whether the hold gains or loses a ticket.
func (p *ticketPlan) changesSeats(e *event) bool {
	for i, unit := range p.units {
		if p.adds(e, i) && !e.units.IsAddOn(unit) {
			return true
		}
	}
	return p.tickets < p.ticketsBefore
}

// countType returns how many tickets of the plan and of its purchase have the price type.
func (p *ticketPlan) countType(t holdfast.PriceTypeIndex) (count int) {
	for i := range p.kept {
		if p.kept[i].Type == t {
			count++
		}
	}
	for _, other := range p.types[:len(p.units)] {
		if other == t {
			count++
		}
	}
	return count
}

// planSelections picks the units of m.plan, gives them their price types, and checks the plan.
func (m *Machine) planSelections(e *event, selections []command.SeatSelection) holdfast.Outcome {
	if wish := command.WishIn(selections); wish != nil {
		return m.planWish(e, selections, wish.Wish.PriceMaxMinor)
	}
	return m.planAtAnyPrice(e, selections)
}

// planAtAnyPrice is planSelections without the maximum price of a wish.
func (m *Machine) planAtAnyPrice(e *event, selections []command.SeatSelection) holdfast.Outcome {
	if m.needsSealedSeats(e, selections) { // this refusal comes before those of the code
		return holdfast.SeatingPlanSealed
	}
	p := &m.plan
	request := seating.Request{Allocation: m.allocationFor(e, p.requested, p.code), Selections: selections,
		NoOrphans: e.rules.NoOrphans, CurrentUnits: p.before, SkippedTiers: p.skippedTiers,
		Ordinary: m.allocationFor(e, holdfast.Public, p.code), StepsUsed: p.steps}
	if p.code != 0 && !(m.chooseCodeSeats(e, p.code, &request) && m.codeAllowsSeats(e, request.Selections)) {
		return holdfast.SeatRestricted
	}
	outcome := m.pick(e, &request)
	p.steps = m.picker.StepsUsed
	if outcome != holdfast.OK {
		return outcome
	}
	p.setUnits(e, m.picker.Units)
	p.steps += e.checkSteps(len(p.units))
	if e.priceTypeCount > 1 {
		m.planPriceTypes(e)
	}
	return m.checkPlan(e)
}

// pick is Picker.Pick among the tickets that can still be used.
func (m *Machine) pick(e *event, request *seating.Request) holdfast.Outcome {
	if m.needsSealedSeats(e, request.Selections) {
		m.picker.StepsUsed = request.StepsUsed
		return holdfast.SeatingPlanSealed
	}
	request.EndedTiers = e.spec.EndedTiers(m.saleTimeMs(e))
	request.AvoidOrphans = m.state.clusterVersion >= 2 && e.sealedAtMs == 0 // a sealed plan follows its record
	request.ScatterSeed = m.scatterSeed(e)
	return m.picker.Pick(&e.units, request)
}

// scatterSeed returns the seating.Request.ScatterSeed for an event. It is made of numbers that buyers do not see.
func (m *Machine) scatterSeed(e *event) uint64 {
	if !e.spec.HideStock || m.state.clusterVersion < 2 || e.sealedAtMs != 0 {
		return 0
	}
	const odd = 0xD1342543DE82EF95
	return ((m.state.index*odd+uint64(m.state.clock))*odd+uint64(e.revision))*odd | 1
}

// needsSealedSeats reports whether the selections ask for tickets while a ballot has sealed the seating plan. Add-ons stay on sale.
func (m *Machine) needsSealedSeats(e *event, selections []command.SeatSelection) bool {
	return (m.state.isSealed(e) || e.sharesSeats && m.state.sharesSealedSeats(e)) && seating.SelectedTickets(selections) > 0
}

// saleTimeMs returns the wall-clock time that decides what the event sells, and at which prices.
func (m *Machine) saleTimeMs(e *event) int64 { return cmp.Or(e.sealedAtMs, m.state.wallMs) }

// checkSteps returns what checkPlan costs for this many units, in the steps of seating.StepsMax. It compares each unit
// with the others and with each price step, and looks for the buyer on each other date.
func (e *event) checkSteps(units int) int {
	return units*(2*units+len(e.spec.Prices.Steps)) + lookupSteps*(1+len(e.otherDates))
}

// codeAllowsSeats reports whether the plan's code allows the seats that the selections name or, if a new code comes
// with add-ons only, the seats that the hold has. The picker keeps all other seats within the code's allocation.
func (m *Machine) codeAllowsSeats(e *event, selections []command.SeatSelection) bool {
	p := &m.plan
	forbidden := func(u holdfast.SeatIndex) bool {
		return !e.units.IsAddOn(u) && !m.codeAllowsSeat(e, p.code, p.requested, u)
	}
	if seating.SelectedTickets(selections) == 0 {
		return p.code == p.oldCode || !slices.ContainsFunc(p.before, forbidden)
	}
	return !slices.ContainsFunc(selections, func(s command.SeatSelection) bool {
		return slices.ContainsFunc(s.Seats, forbidden)
	})
}

// planAgain plans a new hold, without a code, for the units and price types of a hold that has ended. Add-ons may be
// replaced by others of their kind.
func (m *Machine) planAgain(e *event, r gateRequest, units []holdfast.SeatIndex,
	types []holdfast.PriceTypeIndex) holdfast.Outcome {
	requested := holdfast.Public
	if slices.ContainsFunc(units, func(u holdfast.SeatIndex) bool {
		return e.units.Access(u) != eventspec.OrdinarySeat
	}) {
		requested = e.spec.Accessible.Allocation
	}
	p := m.beginPlan(e, r, 0, requested)
	request := seating.Request{Allocation: requested, Selections: e.units.Reselect(units), NoOrphans: e.rules.NoOrphans}
	if outcome := m.pick(e, &request); outcome != holdfast.OK {
		return outcome
	}
	p.setUnits(e, m.picker.Units)
	p.chosen = p.units
	copy(p.types, types) // in both lists the seats come first, in the same order
	return m.checkPlan(e)
}

// planPriceTypes chooses the price types that the buyer did not choose. It gives a ticket only a type that checkPlan
// accepts.
func (m *Machine) planPriceTypes(e *event) {
	p := &m.plan
	newCode := p.code != p.oldCode
	// A type that needs a code is lost with the code.
	for i, unit := range p.units {
		if newCode && !m.mayHaveType(e, p.code, unit, p.types[i]) {
			p.types[i] = 0
		}
	}
	// Added tickets take over the types of those that the hold gives up, in order.
	rest := p.before
	for i, unit := range p.units {
		for len(rest) > 0 && slices.Contains(p.units, rest[0]) {
			rest = rest[1:]
		}
		if len(rest) > 0 && p.adds(e, i) && !e.units.IsAddOn(unit) {
			m.offerType(e, i, e.units.PriceType(rest[0]))
			rest = rest[1:]
		}
	}
	for i, unit := range p.units {
		if p.types[i] == 0 && (newCode || p.adds(e, i)) && !e.units.IsAddOn(unit) {
			m.offerType(e, i, m.codePriceType(e, p.code, unit))
		}
	}
}

// offerType gives the i-th ticket of m.plan a price type, if the gate would accept that.
func (m *Machine) offerType(e *event, i int, t holdfast.PriceTypeIndex) {
	if p := &m.plan; m.mayHaveType(e, p.code, p.units[i], t) && p.countType(t) < e.typeLimit(t) {
		p.types[i] = t
	}
}

// mayHaveType reports whether a seat may get a price type in a hold with the access code, or none if codeSlot is 0.
func (m *Machine) mayHaveType(
	e *event, codeSlot accesscode.Slot, seat holdfast.SeatIndex, t holdfast.PriceTypeIndex,
) bool {
	return !e.needsCode(t) || t == m.codePriceType(e, codeSlot, seat)
}

// typeLimit returns how many tickets of a price type an order may have.
func (e *event) typeLimit(t holdfast.PriceTypeIndex) int {
	if t == 0 {
		return holdfast.UnitsPerOrderMax
	}
	return cmp.Or(int(e.spec.Prices.Types[t].PerOrderMax), holdfast.UnitsPerOrderMax)
}

// checkPlan returns OK if m.plan passes the gate with its units and price types, and then prices them.
func (m *Machine) checkPlan(e *event) holdfast.Outcome {
	p := &m.plan
	p.tickets = e.units.TicketsAmong(p.units)
	if outcome := m.gate(e, p, allRules); outcome != holdfast.OK {
		return outcome
	}
	p.hasReleasedSeat = e.spec.Accessible.Allocation != holdfast.Public && p.changesSeats(e) &&
		slices.ContainsFunc(p.units, e.units.IsReleased)
	m.pricePlan(e)
	return holdfast.OK
}

// countTier returns how many of the units are in the tier.
func (e *event) countTier(units []holdfast.SeatIndex, tier holdfast.TierIndex) (count uint32) {
	for _, unit := range units {
		if e.units.Tier(unit) == tier {
			count++
		}
	}
	return count
}

// pricePlan sets the prices of m.plan. A unit that does not change keeps its price. The others get the price of this
// moment, one after the other, so that a price step can end in the middle of a hold.
func (m *Machine) pricePlan(e *event) {
	p := &m.plan
	p.amount = 0
	for i, unit := range p.units {
		if p.changes(e, i) {
			tier := e.units.Tier(unit)
			taken := uint32(0)
			if len(e.spec.Prices.Steps) > 0 {
				taken = e.units.TakenInTier(tier) - e.countTier(p.before, tier) + p.countPricedBefore(e, i, tier)
			}
			p.prices[i] = e.spec.Price(tier, p.types[i], m.saleTimeMs(e), taken)
			switch {
			case e.season == nil:
			case e.units.Owner(unit) == p.hold:
				p.prices[i] = e.priceForGames(unit, p.prices[i])
			default: // it leaves the reservation of a first right, and that one's games
				p.prices[i] = e.season.current.price(tier, p.prices[i], e.spec.Currency)
			}
		} else {
			p.prices[i] = e.units.Price(unit)
		}
		p.amount += p.prices[i]
	}
}

// countPricedBefore counts the plan's units of a tier that have their price before the i-th unit gets its own: those
// that come first, and those that do not change.
func (p *ticketPlan) countPricedBefore(e *event, i int, tier holdfast.TierIndex) (count uint32) {
	for j, unit := range p.units {
		if e.units.Tier(unit) == tier && (j < i || !p.changes(e, j)) {
			count++
		}
	}
	return count
}

// addPlannedHold creates a hold with the units of m.plan, which checkPlan has accepted, and returns its slot.
func (m *Machine) addPlannedHold(e *event, id holdfast.HoldID, buyer buyerSlot, deadline holdfast.Clock) holdSlot {
	slot := m.addHold(holdRecord{ID: id, Deadline: deadline, Buyer: buyer, Event: e.index, Network: m.plan.countsFor,
		UnitCount: uint8(m.plan.tickets), State: holdfast.HoldHeld}) // applyPlan adds the add-ons to UnitCount
	m.applyPlan(e, slot)
	return slot
}

// applyPlan gives a hold the units, prices and code of m.plan, which checkPlan has accepted.
func (m *Machine) applyPlan(e *event, slot holdSlot) {
	p := &m.plan
	invariant.Require(p.rules&^planRules == 0, "a plan has not passed the gate")
	if p.tickets < p.ticketsBefore {
		m.chargeDefault(e, m.state.holds.At(slot), p.ticketsBefore-p.tickets)
	}
	for _, unit := range p.before {
		if !slices.Contains(p.units, unit) {
			m.transitionUnit(e, unit, holdfast.Held, holdfast.Available, slot)
		}
	}
	m.assignUnits(e, slot, p.units)
	for i, unit := range p.units {
		e.units.SetPrice(unit, p.types[i], p.prices[i])
	}
	h := m.state.holds.Edit(slot)
	h.Amount = p.amount
	switch {
	case p.hasReleasedSeat || p.requested != holdfast.Public && !e.isAccessible(p.requested):
		h.TermsVersion = 0
	case p.hold == 0:
		h.TermsVersion = e.termsVersion
	}
	buyer := m.state.buyers.Edit(h.Buyer)
	buyer.Tickets = buyer.Tickets - p.ticketsBefore + p.tickets
	if p.code != p.oldCode {
		m.useAccessCode(p.code, slot)
	}
}

// changeTerms records that what buyers may hold, or its price, can have changed.
func (m *Machine) changeTerms(e *event) {
	e.termsVersion = min(e.termsVersion, math.MaxUint16-1) + 1
	for _, index := range e.otherDates { // they share limits and codes
		other := m.state.events[index]
		other.termsVersion = min(other.termsVersion, math.MaxUint16-1) + 1
	}
}
