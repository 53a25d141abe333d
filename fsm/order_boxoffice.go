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

// staffHold gives a new or an open staff hold the selected seats and price types, and the full time of a hold.
func (m *Machine) staffHold(c *command.StaffHold) holdfast.Outcome {
	id := staffHoldID(c)
	e := m.event(c.Event)
	if c.Hold.IsZero() && m.findHold(id) != 0 {
		return holdfast.CommandExpired
	}
	if e == nil {
		return holdfast.EventUnknown
	}
	change, outcome := m.planStaffHold(e, c, func(request *seating.Request) holdfast.Outcome {
		return m.pickInShare(e, request)
	})
	if outcome == holdfast.OK && change.order != 0 {
		_, outcome = m.planChange(e, change, m.plan.units, m.plan.prices[:])
	}
	if outcome != holdfast.OK {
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
	}
	m.state.holds.Edit(slot).TermsVersion = 0
	if change.order != 0 {
		m.beginChange(id, change)
	}
	return holdfast.OK
}

// planStaffHold checks a StaffHold, and writes the units that pick finds into m.plan. It returns the change that the command
// names, or the zero value.
func (m *Machine) planStaffHold(e *event, c *command.StaffHold, pick func(*seating.Request) holdfast.Outcome) (
	change changeRequest, outcome holdfast.Outcome,
) {
	id := staffHoldID(c)
	if outcome := m.checkStaffMaySell(e); outcome != holdfast.OK {
		return change, outcome
	}
	unknownType := func(t holdfast.PriceTypeIndex) bool {
		return t != 0 && (int(t) >= e.priceTypeCount || e.spec.Prices.Types[t].Removed)
	}
	tickets := int(seating.SelectedTickets(c.Selections))
	if !e.validSelections(c.Allocation, c.Selections) || tickets == 0 && !(c.Change.IsSet() && selectsAnything(c.Selections)) ||
		len(c.Types) > tickets || slices.ContainsFunc(c.Types, unknownType) {
		return change, holdfast.SelectionInvalid
	}
	slot := holdSlot(0)
	outcome = holdfast.OK
	switch {
	case c.Change.IsSet():
		change, outcome = m.findOrderToChange(e, &c.Change, true)
	case !c.Hold.IsZero():
		slot, outcome = m.findEventHold(e, id)
		if outcome == holdfast.OK {
			outcome = m.checkMaySwap(m.state.holds.At(slot), id.StaffBuyer())
		}
	}
	if outcome != holdfast.OK {
		return change, outcome
	}

	p := m.beginPlan(e, id.StaffBuyer(), slot, 0, c.Allocation)
	request := m.staffRequest(e, c, p.before)
	request.Replaced = m.replacedSeats(e, &change)
	outcome = pick(&request)
	noRowHasRoom := outcome == holdfast.NotEnough || outcome == holdfast.SoldOut
	if noRowHasRoom && e.units.SpreadOverRows(&request) {
		outcome = pick(&request)
	}
	if outcome != holdfast.OK {
		return change, outcome
	}
	p.units = m.picker.Units
	p.code = p.oldCode
	p.tickets = uint32(tickets)
	clear(p.types[:])
	if change.order != 0 {
		copy(p.types[:tickets], m.replacedTypes(e, &change))
	}
	copy(p.types[:], c.Types)
	m.pricePlan(e)
	return change, holdfast.OK
}

func staffHoldID(c *command.StaffHold) holdfast.HoldID { return cmp.Or(c.Hold, holdfast.HoldID(c.ID)) }

// checkStaffMaySell returns OK from an event's publication to its end, unless its sale is paused. An event without a date
// ends when its sale closes.
func (m *Machine) checkStaffMaySell(e *event) holdfast.Outcome {
	published := e.isPublished()
	switch closed := e.saleState == holdfast.SaleClosed; {
	case closed && (e.Life.Over || e.endMs() == 0 || e.spec.Status == eventspec.StatusCancelled):
		return holdfast.EventClosed
	case !published:
		return holdfast.EventNotOpen
	case e.saleState == holdfast.SalePaused, m.state.pausedAfterRestore:
		return holdfast.EventPaused
	}
	return holdfast.OK
}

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

// complimentary is the discount of complimentary tickets.
var complimentary = eventspec.Promo{Bps: eventspec.BpsMax}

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
