package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/accesscode"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file has the commands that create and change holds. A unit is one thing that can be sold: a numbered seat, a
// general-admission ticket, or an add-on such as parking. Tickets are all units except add-ons. A slot is the number of a
// record (hold, buyer, access code) in its table; slot 0 means none.
//
// Each command first checks every reason for a refusal, and only then changes the state. hold_plan.go chooses and prices
// the tickets, and hold_gate.go decides whether the buyer may have them.

func init() {
	handle((*Machine).hold, (*Machine).fillHoldResult)
	handle((*Machine).swap, (*Machine).fillSwapResult)
	handleWithHold((*Machine).extend)
	handleWithHold((*Machine).release)
}

// hold reserves all selected seats for the buyer, or none of them. The command's id becomes the id of the new hold.
func (m *Machine) hold(c *command.Hold) holdfast.Outcome {
	id := holdfast.HoldID(c.ID)
	if m.findHold(id) != 0 {
		return holdfast.CommandExpired // it was executed before a restore, and recoverSale has made its order
	}

	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	p := m.beginPlan(e, gateRequest{rules: rulesOfPath[pathHold], buyer: c.Buyer, network: c.Network, givenCode: c.Code,
		tickets: seating.SelectedTickets(c.Selections)}, 0, c.Allocation)
	room := m.state.roomOf(e)
	if e.needsSession && m.gate(e, p, saleRules|ruleTurn) == holdfast.OK {
		m.noteActivity(room, m.findBuyer(room, c.Buyer))
	}
	if outcome := m.gate(e, p, saleRules|accessRules); outcome != holdfast.OK {
		return outcome
	}
	if !e.validSelections(c.Allocation, c.Selections) || p.tickets == 0 {
		return holdfast.SelectionInvalid
	}
	if outcome := m.gate(e, p, buyerRules); outcome != holdfast.OK {
		return outcome
	}
	p.countsFor = cmp.Or(m.networkOfTurn(e, c.Buyer), c.Network)
	if outcome := m.planInShare(e, c.Selections); outcome != holdfast.OK {
		return outcome
	}

	buyer := p.buyerSlot
	if buyer == 0 {
		buyer = m.addBuyer(e, c.Buyer)
	}
	slot := m.addPlannedHold(e, id, buyer, m.state.clock+clockFromMs(e.rules.HoldTTLMs))
	if room != e {
		m.goAway(room, m.findBuyer(room, c.Buyer))
	}
	m.shortenIfOnCredit(e, slot)
	return holdfast.OK
}

// fillHoldResult fills in the result of a Hold command: the new hold, the buyer's limits, and alternatives to seats
// that were not available.
func (m *Machine) fillHoldResult(c *command.Hold, outcome holdfast.Outcome) {
	if outcome == holdfast.OK {
		m.addHoldToResult(c.Event, holdfast.HoldID(c.ID))
	}
	if e := m.event(c.Event); e != nil {
		if outcome == holdfast.OK {
			m.addBillToResult(e, holdfast.HoldID(c.ID))
		}
		m.addBuyerToResult(e, c.Buyer, outcome)
		if outcome != holdfast.OK {
			allocation := m.allocationFor(e, c.Allocation, m.state.accessCodes.Find(e.index, c.Code))
			m.addSeatConflictsToResult(e,
				&seating.Request{Allocation: allocation, Selections: c.Selections, NoOrphans: e.rules.NoOrphans}, outcome)
		}
	}
}

// swap atomically replaces the seats of an open hold with a new selection, which may include seats that the hold
// already has. The hold gets no more time, and the seats that stay keep their prices.
func (m *Machine) swap(c *command.Swap) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot, lookup := m.findEventHold(e, c.Hold)
	if lookup == holdfast.OK {
		lookup = m.checkMaySwap(m.state.holds.At(slot), c.Buyer)
	}
	p := m.beginSwap(e, c, slot, lookup == holdfast.OK)
	if outcome := m.gate(e, p, saleRules|accessRules); outcome != holdfast.OK {
		return outcome
	}
	if !e.validSelections(c.Allocation, c.Selections) {
		return holdfast.SelectionInvalid
	}
	if outcome := m.gate(e, p, buyerRules); outcome != holdfast.OK {
		return outcome
	}
	if lookup != holdfast.OK {
		return lookup
	}
	if outcome := m.planInShare(e, c.Selections); outcome != holdfast.OK {
		return outcome
	}

	m.applyPlan(e, slot)
	m.shortenIfOnCredit(e, slot)
	return holdfast.OK
}

// beginSwap starts m.plan for a Swap. Unless the hold is the buyer's and open, the swap fails in any case, and the plan has
// only the rules whose refusals come first.
func (m *Machine) beginSwap(e *event, c *command.Swap, slot holdSlot, isOpen bool) *ticketPlan {
	r := gateRequest{rules: rulesOfPath[pathSwap], buyer: c.Buyer, network: c.Network, givenCode: c.Code,
		tickets: seating.SelectedTickets(c.Selections)}
	if r.tickets == 0 {
		r.rules = rulesOfPath[pathAddOnsOfHold]
		if isOpen && e.isClaim(m.state.holds.At(slot)) { // it comes before the sale
			r.rules = r.rules&^ruleSaleOpen | ruleBoxOffice | ruleNotClosed
		}
	}
	if !isOpen {
		r.rules &= saleRules | ruleOrderLimit
		if c.Code != (holdfast.AccessCode{}) {
			r.rules |= accessRules // a visitor with neither a session nor a hold must not learn whether a code exists
		}
	}
	return m.beginPlan(e, r, slot, c.Allocation)
}

// swapRequest converts a Swap command, which replaces the seats of hold h, into a request for the seat picker. If h is
// still open, the picker may choose its current seats again. h may be nil. codeSlot identifies the hold's access code.
func (m *Machine) swapRequest(e *event, h *holdRecord, c *command.Swap, codeSlot accesscode.Slot) seating.Request {
	m.holdSeats = m.holdSeats[:0]
	if h != nil && h.State == holdfast.HoldHeld {
		m.holdSeats = e.unitsOf(h, m.holdSeats)
	}
	return seating.Request{
		Allocation:   m.allocationFor(e, c.Allocation, codeSlot),
		Selections:   c.Selections,
		NoOrphans:    e.rules.NoOrphans,
		CurrentUnits: m.holdSeats,
	}
}

// fillSwapResult fills in the result of a Swap command. Only the hold's owner may see the hold's details, so it checks
// the owner itself: the swap may have been refused before the owner was checked.
func (m *Machine) fillSwapResult(c *command.Swap, outcome holdfast.Outcome) {
	e := m.event(c.Event)
	if e == nil {
		return
	}
	slot, lookup := m.findEventHold(e, c.Hold)
	// A hold that has ended needs no ownership check, because the result then contains only its ID.
	ended := slot == 0 && lookup != holdfast.HoldUnknown
	var h *holdRecord
	if slot != 0 && m.state.buyers.At(m.state.holds.At(slot).Buyer).ID == c.Buyer {
		h = m.state.holds.At(slot)
	}
	if h != nil || ended {
		m.addHoldToResultIfOwned(c.Event, c.Hold, outcome)
	}
	if h != nil && outcome == holdfast.OK {
		m.addBillToResult(e, c.Hold)
	}
	m.addBuyerToResult(e, c.Buyer, outcome)
	codeSlot := m.state.accessCodes.Find(e.index, c.Code)
	if codeSlot == 0 && h != nil && h.UsesCode && m.codeIsValid(e, m.accessCodeOf(slot)) {
		codeSlot = m.accessCodeOf(slot)
	}
	request := m.swapRequest(e, h, c, codeSlot)
	m.addSeatConflictsToResult(e, &request, outcome)
}

// extend postpones the deadline of an open hold. Each hold can be extended once, and once more in a shortened payment.
func (m *Machine) extend(c *command.Extend) holdfast.Outcome {
	e, slot, outcome := m.findCommandHold(c.Event, c.Hold)
	if outcome != holdfast.OK {
		return outcome
	}
	if outcome := m.checkExtension(e, m.state.holds.At(slot), c.Buyer); outcome != holdfast.OK {
		return outcome
	}

	m.extendDeadline(e, slot)
	return holdfast.OK
}

// release gives back the units of an open hold. The other holds of its basket stay.
func (m *Machine) release(c *command.Release) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot, outcome := m.findEventHold(e, c.Hold)
	if outcome != holdfast.OK {
		return outcome
	}
	h := *m.state.holds.At(slot)
	if outcome := m.checkMayChange(&h, c.Buyer); outcome != holdfast.OK {
		return outcome
	}

	if c.CoolDown {
		m.coolDownAfterRelease(e, &h, m.chooserOf(&h))
	}
	m.leaveBasket(e, slot)
	m.endHold(slot, holdfast.HoldReleased)
	return holdfast.OK
}

// validSelections reports whether the event has the selected units, sections and tiers, and no unit is selected twice.
func (e *event) validSelections(allocation holdfast.AllocationIndex, selections []command.SeatSelection) bool {
	if int(allocation) > len(e.spec.Allocations) { // allocations count from 1; 0 is holdfast.Public
		return false
	}
	for i := range selections {
		switch selection := &selections[i]; selection.Kind {
		case command.SelectSeats:
			for j, unit := range selection.Seats {
				if int(unit) >= e.units.Len() || slices.Contains(selection.Seats[:j], unit) ||
					selectsSeat(selections[:i], unit) {
					return false
				}
			}
		case command.SelectBest, command.SelectWheelchair:
			badAllocation := selection.Kind == command.SelectWheelchair && !e.isAccessible(allocation)
			badSection := selection.Section != holdfast.AnySection &&
				(int(selection.Section) >= len(e.spec.Sections) || e.spec.Sections[selection.Section].General())
			badTier := selection.Tier != holdfast.AnyTier && int(selection.Tier) >= len(e.spec.Tiers)
			if badAllocation || badSection || badTier {
				return false
			}
		case command.SelectGeneral:
			if int(selection.Section) >= len(e.spec.Sections) || !e.spec.Sections[selection.Section].General() ||
				e.spec.IsAddOn(selection.Section) {
				return false
			}
		case command.SelectWish:
			if !e.validWish(allocation, selection.Wish) {
				return false
			}
		case command.SelectAddOn:
			if !e.spec.IsAddOn(selection.Section) || seating.SelectsAddOn(selections[:i], selection.Section) ||
				selection.Count > e.spec.Tiers[e.spec.Sections[selection.Section].Tier.Index()].PerOrderMax {
				return false
			}
		}
	}
	return true
}

// selectsSeat reports whether any of the selections lists the unit explicitly.
func selectsSeat(selections []command.SeatSelection, unit holdfast.SeatIndex) bool {
	return slices.ContainsFunc(selections, func(selection command.SeatSelection) bool {
		return slices.Contains(selection.Seats, unit)
	})
}

// addSeatConflictsToResult adds the unavailable seats and alternatives to the result.
func (m *Machine) addSeatConflictsToResult(e *event, request *seating.Request, outcome holdfast.Outcome) {
	if outcome == holdfast.OK || !e.validSelections(request.Allocation, request.Selections) {
		return
	}
	m.explainInShare(e, request, outcome)
	r := &m.output.result
	r.Unavailable = append(r.Unavailable, m.picker.Unavailable...)
	r.Alternatives = append(r.Alternatives, m.picker.Alternatives...)
}
