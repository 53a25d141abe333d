package fsm

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file has what only the box office does: holds that pass the rules for buyers. Its sales are in
// payment_sell.go, its refunds in refund.go, and its invoices in payment_manual.go.

func init() { handle((*Machine).staffHold, (*Machine).fillStaffHoldResult) }

// staffHold gives a new or an open staff hold the selected seats and price types, and the full time of a hold.
func (m *Machine) staffHold(c *command.StaffHold) holdfast.Outcome {
	if c.Change.IsSet() {
		return m.holdChoice(&c.Header, choiceOfStaff(c))
	}
	id := staffHoldID(c)
	e := m.event(c.Event)
	if c.Hold.IsZero() && m.findHold(id) != 0 {
		return holdfast.CommandExpired
	}
	if e == nil {
		return holdfast.EventUnknown
	}
	if outcome := m.planStaffHold(e, c); outcome != holdfast.OK {
		return outcome
	}

	deadline := m.state.clock + clockFromMs(e.rules.HoldTTLMs)
	buyer := m.findBuyer(e, id.StaffBuyer())
	if buyer == 0 {
		buyer = m.addBuyer(e, id.StaffBuyer())
	}
	slot := m.plan.hold
	if slot == 0 {
		slot = m.addPlannedHold(e, id, buyer, deadline)
	} else {
		m.applyPlan(e, slot)
		m.setDeadline(slot, max(deadline, m.state.holds.At(slot).Deadline))
		m.alignBasket(slot)
	}
	m.state.holds.Edit(slot).TermsVersion = 0
	m.setDonation(slot, c.Donation)
	return holdfast.OK
}

// planStaffHold checks a StaffHold, and writes its units into m.plan.
func (m *Machine) planStaffHold(e *event, c *command.StaffHold) holdfast.Outcome {
	buyer := staffHoldID(c).StaffBuyer()
	slot := holdSlot(0)
	lookup := holdfast.OK
	if !c.Hold.IsZero() {
		slot, lookup = m.findEventHold(e, c.Hold)
		if lookup == holdfast.OK {
			lookup = m.checkMaySwap(m.state.holds.At(slot), buyer)
		}
	}
	p := m.beginPlan(e, gateRequest{rules: rulesOfPath[pathStaffHold], buyer: buyer}, slot, c.Allocation)
	p.code = 0 // the command states the whole basket
	p.enterCode(c.Code)
	tickets := int(seating.SelectedTickets(c.Selections))
	switch outcome := m.gate(e, p, saleRules|accessRules); {
	case outcome != holdfast.OK:
		return outcome
	case !e.validSelections(c.Allocation, c.Selections), tickets == 0, len(c.Types) > tickets,
		slices.ContainsFunc(c.Types, e.lacksPriceType):
		return holdfast.SelectionInvalid
	case lookup != holdfast.OK:
		return lookup
	}
	request := m.staffRequest(e, c, p.before)
	if c.Allocation == holdfast.Public {
		request.Allocation = m.allocationFor(e, c.Allocation, p.code)
	}
	if outcome := m.pickForStaff(e, &request, m.pickInShare); outcome != holdfast.OK {
		return outcome
	}
	p.units = m.picker.Units
	m.applyStaffTypes(e, c.Types, p.units[:e.units.TicketsAmong(p.units)], p.types)
	outcome := m.checkPlan(e)
	if outcome == holdfast.OK && c.Price.IsSet && !p.chooseEveryPrice(e, c.Price.AmountMinor) {
		return holdfast.PriceOutOfRange
	}
	if outcome != holdfast.OK {
		return outcome
	}
	return e.checkDonation(c.Donation)
}

// applyStaffTypes overwrites types, which has an element for each of the seats, with those that staff have chosen. If they have
// entered an access code for m.plan, other tickets of the default type get the code's, up to its limit for an order.
func (m *Machine) applyStaffTypes(
	e *event, chosen []holdfast.PriceTypeIndex, seats []holdfast.SeatIndex, types []holdfast.PriceTypeIndex,
) {
	isChosen := func(i int) bool { return i < len(chosen) && chosen[i] != command.KeepPriceType }
	var counts [eventspec.PriceTypesMax]int
	for i := range seats {
		if isChosen(i) {
			types[i] = chosen[i]
		}
		counts[types[i]]++
	}
	if m.plan.givenCode == (holdfast.AccessCode{}) {
		return
	}
	for _, t := range m.plan.kept {
		counts[t.Type]++
	}
	for i, seat := range seats {
		if t := m.codePriceType(e, m.plan.code, seat); !isChosen(i) && types[i] == 0 && counts[t] < e.typeLimit(t) {
			types[i] = t
			counts[t]++
		}
	}
}

// pickForStaff spreads a group over several rows if no row has room for it.
func (m *Machine) pickForStaff(e *event, request *seating.Request, pick pickFunc) holdfast.Outcome {
	request.UnitsMax = m.state.unitsPerOrderMax()
	outcome := pick(e, request)
	noRowHasRoom := outcome == holdfast.NotEnough || outcome == holdfast.SoldOut
	if noRowHasRoom && e.units.SpreadOverRows(request, m.state.clusterVersion >= 2) {
		return pick(e, request)
	}
	return outcome
}

// unitsPerOrderMax returns how many tickets and add-ons a new order can have.
func (s *state) unitsPerOrderMax() int {
	if s.clusterVersion < 2 {
		return holdfast.UnitsPerHoldMax
	}
	return holdfast.UnitsPerOrderMax
}

func (e *event) lacksPriceType(t holdfast.PriceTypeIndex) bool {
	return t != 0 && t != command.KeepPriceType && (int(t) >= e.priceTypeCount || e.spec.Prices.Types[t].Removed)
}

func staffHoldID(c *command.StaffHold) holdfast.HoldID { return cmp.Or(c.Hold, holdfast.HoldID(c.ID)) }

// staffRequest returns what the picker must find for a hold that has the units current.
func (m *Machine) staffRequest(e *event, c *command.StaffHold, current []holdfast.SeatIndex) seating.Request {
	return seating.Request{Allocation: m.allocationFor(e, c.Allocation, 0), Selections: c.Selections,
		CurrentUnits: current, AnyAllocation: true}
}

// fillStaffHoldResult adds the hold with its bill, or the named seats that are not available.
func (m *Machine) fillStaffHoldResult(c *command.StaffHold, outcome holdfast.Outcome) {
	e := m.event(c.Event)
	if e == nil {
		return
	}
	if outcome == holdfast.OK {
		m.addHoldToResult(c.Event, staffHoldID(c))
		m.addBillToResult(e, staffHoldID(c))
		return
	}
	var current []holdfast.SeatIndex
	if slot, _ := m.findEventHold(e, c.Hold); slot != 0 {
		current = e.unitsOf(m.state.holds.At(slot), nil)
	}
	request := m.staffRequest(e, c, current)
	m.addSeatConflictsToResult(e, &request, outcome)
	m.output.result.Alternatives = m.output.result.Alternatives[:0] // staff see the map
}

// cashiersMax limits the authors of sales and changes that an event tells apart. Only the audit log names further ones.
const cashiersMax = 1000

// cashierNumber returns the number under which the event's orders name an author, from 1, or 0 for none.
func (s *state) cashierNumber(e *event, author string) uint16 {
	i := slices.Index(e.Cashiers, author)
	if i < 0 && author != "" && len(e.Cashiers) < s.limits.CashiersMax {
		i = len(e.Cashiers)
		e.Cashiers = append(slices.Clip(e.Cashiers), strings.Clone(author))
	}
	return uint16(i + 1)
}

// cashier is the inverse of cashierNumber.
func (e *event) cashier(number uint16) string {
	if number == 0 || int(number) > len(e.Cashiers) {
		return ""
	}
	return e.Cashiers[number-1]
}
