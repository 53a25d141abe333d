package fsm

import (
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/accesscode"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file implements access codes, which admit a buyer to a phase, an allocation or a price type.

// The functions below handle access codes (see package accesscode). Each hold made with a code counts towards the
// code's usage limit. A hold that ends without a sale no longer counts. An order counts permanently, even after a
// refund.

func init() { handle((*Machine).putCodes, nil) }

// putCodes creates, changes or revokes a batch of access codes atomically.
func (m *Machine) putCodes(c *command.PutCodes) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	exists := func(code holdfast.AccessCode) bool { return m.state.accessCodes.Find(e.index, code) != 0 }
	changesTerms := slices.ContainsFunc(c.Codes, exists)
	switch {
	case changesTerms && m.state.isSealed(e):
		return holdfast.SeatingPlanSealed
	case c.Revoked && !m.state.accessCodes.Revoke(e.index, c.Codes):
		return holdfast.CodeInvalid
	case c.Revoked:
	case int(c.Phase) > len(e.spec.Phases) || int(c.Allocation) > len(e.spec.Allocations) || int(c.PriceType) >= e.priceTypeCount,
		c.PriceType > 0 && e.spec.Prices.Types[c.PriceType].Removed,
		slices.ContainsFunc(c.Seats, func(u holdfast.SeatIndex) bool { return int(u) >= e.units.Len() }):
		return holdfast.SelectionInvalid
	case m.state.accessCodes.Len(e.index)+len(slices.DeleteFunc(slices.Clone(c.Codes), exists)) > m.state.limits.CodesPerEventMax,
		!m.state.accessCodes.Put(e.index, c.CodeTerms, c.Codes):
		return holdfast.CodesFull
	}
	if changesTerms {
		m.changeTerms(e)
	}
	return holdfast.OK
}

// codeOutcome returns OK if the access code can be used in the given phase, and otherwise the reason why not.
func codeOutcome(c *accesscode.Code, phase int) holdfast.Outcome {
	switch {
	case c.Revoked || c.Phase != 0 && int(c.Phase) != phase+1: // c.Phase counts from 1; 0 means any phase
		return holdfast.CodeInvalid
	case c.UsedUp():
		return holdfast.CodeUsedUp
	}
	return holdfast.OK
}

// checkAccess decides whether a buyer may hold seats in the current phase. code is the buyer's access code, or zero.
// Staff requests for a specific allocation need no code.
//
// currentSlot identifies the code that the hold already uses, and the result slot identifies the code that it will use.
// Each is 0 for no code.
func (m *Machine) checkAccess(
	e *event, allocation holdfast.AllocationIndex, code holdfast.AccessCode, currentSlot accesscode.Slot,
) (slot accesscode.Slot, outcome holdfast.Outcome) {
	needsCode := e.audience != eventspec.ForEveryone && (allocation == holdfast.Public || e.isAccessible(allocation))
	switch {
	case code == holdfast.AccessCode{} && needsCode:
		return 0, holdfast.CodeRequired
	case code == holdfast.AccessCode{}:
		return 0, holdfast.OK
	case e.audience == eventspec.ForAttendees && needsCode:
		if code != eventspec.AttendeeCode {
			return 0, holdfast.CodeInvalid
		}
		return 0, holdfast.OK
	case e.audience == eventspec.ForAddresses && needsCode:
		if _, invited := slices.BinarySearchFunc(e.currentPhase().Addresses, code, compareCodes); !invited {
			return 0, holdfast.CodeInvalid
		}
		return 0, holdfast.OK
	}
	slot = m.state.accessCodes.Find(e.index, code)
	if slot == 0 {
		return 0, holdfast.CodeInvalid
	}
	found := m.codeOfShow(e, slot)
	if outcome = codeOutcome(&found, e.phaseIndex); outcome == holdfast.CodeUsedUp && slot == currentSlot {
		outcome = holdfast.OK
	}
	return slot, outcome
}

// allocationFor returns the allocation (group of seats) from which to pick a buyer's seats. The result can differ from
// the requested allocation, for example if the buyer's access code unlocks reserved seats. codeSlot is that code's
// slot, or 0 for no code.
func (m *Machine) allocationFor(
	e *event, allocation holdfast.AllocationIndex, codeSlot accesscode.Slot,
) holdfast.AllocationIndex {
	if codeSlot != 0 && !e.isAccessible(allocation) {
		if unlocked := m.state.accessCodes.At(codeSlot).Allocation; unlocked != holdfast.Public {
			allocation = unlocked
		}
	}
	soldAs := e.units.SoldAs()
	switch {
	case int(allocation) >= len(soldAs):
		return allocation
	case soldAs[allocation] == soldAs[holdfast.Public]: // released: it opens no seats that a presale keeps back
		return holdfast.Public
	}
	return soldAs[allocation]
}

func compareCodes(a, b holdfast.AccessCode) int { return slices.Compare(a[:], b[:]) }

// chooseCodeSeats applies an access code that is valid only for certain seats: a request for any n seats gets the first
// available ones among them. It returns false if there are too few.
func (m *Machine) chooseCodeSeats(e *event, codeSlot accesscode.Slot, request *seating.Request) bool {
	allowed := m.state.accessCodes.At(codeSlot).Seats
	toPick := 0
	if len(allowed) == 0 || seating.SelectedTickets(request.Selections) == 0 {
		return true
	}
	var seats []holdfast.SeatIndex
	var addOns []command.SeatSelection
	for i := range request.Selections {
		switch selection := &request.Selections[i]; selection.Kind {
		case command.SelectSeats:
			seats = append(seats, selection.Seats...)
		case command.SelectAddOn:
			addOns = append(addOns, *selection)
		default:
			toPick += int(selection.Count)
		}
	}
	for _, u := range allowed {
		if available := e.units.State(u) == holdfast.Available ||
			slices.Contains(request.CurrentUnits, u); toPick > 0 && available &&
			!slices.Contains(seats, u) {
			seats = append(seats, u)
			toPick = toPick - 1
		}
	}
	request.Selections = append(addOns, command.SeatSelection{
		Kind:  command.SelectSeats,
		Count: uint8(len(seats)),
		Seats: seats,
	})
	return toPick == 0
}

// codeAllowsSeat reports whether a buyer with the access code may hold a seat. requested is the allocation that the
// command names.
func (m *Machine) codeAllowsSeat(e *event, codeSlot accesscode.Slot, requested holdfast.AllocationIndex,
	seat holdfast.SeatIndex) bool {
	if only := m.state.accessCodes.At(codeSlot).Seats; len(only) > 0 && !slices.Contains(only, seat) {
		return false
	}
	if e.isAccessible(m.state.accessCodes.At(codeSlot).Allocation) && e.units.Access(seat) == eventspec.OrdinarySeat {
		return false
	}
	// Asking for accessible seats adds those, but no ordinary seats beyond the code's own.
	if e.isAccessible(requested) && e.units.Access(seat) == eventspec.OrdinarySeat {
		requested = holdfast.Public
	}
	return e.units.MayTake(m.allocationFor(e, requested, codeSlot), seat)
}

// needsCode reports whether a price type is only for holders of an access code.
func (e *event) needsCode(t holdfast.PriceTypeIndex) bool {
	return t != 0 && e.spec.Prices.Types[t].NeedsCode
}

// codePriceType returns the price type that an access code gives to a seat, such as a members' price. It returns 0 if
// there is no code (codeSlot is 0), if the code is not valid now, or if it is for other seats or another allocation.
func (m *Machine) codePriceType(e *event, codeSlot accesscode.Slot, seat holdfast.SeatIndex) holdfast.PriceTypeIndex {
	if codeSlot == 0 || !m.codeIsValid(e, codeSlot) {
		return 0
	}
	code := m.state.accessCodes.At(codeSlot)
	if len(code.Seats) > 0 && !slices.Contains(code.Seats, seat) ||
		code.Allocation != holdfast.Public && code.Allocation != e.units.SpecAllocation(seat) {
		return 0
	}
	return code.PriceType
}

// codeIsValid reports whether an access code is not revoked and belongs to the current phase. It may be used up.
func (m *Machine) codeIsValid(e *event, codeSlot accesscode.Slot) bool {
	code := m.state.accessCodes.At(codeSlot)
	return codeOutcome(&code, e.phaseIndex) != holdfast.CodeInvalid
}

// accessCodeOf returns the slot of the hold's access code, or 0 if it has none.
func (m *Machine) accessCodeOf(hold holdSlot) accesscode.Slot {
	if hold == 0 || !m.state.holds.At(hold).UsesCode {
		return 0
	}
	return m.state.accessCodes.UsedBy(m.state.holds.At(hold).ID)
}

// useAccessCode records that a hold uses an access code, or none if codeSlot is 0. If the hold used another code
// before, it no longer counts towards that code's usage limit.
func (m *Machine) useAccessCode(codeSlot accesscode.Slot, hold holdSlot) {
	h := m.state.holds.Edit(hold)
	h.UsesCode = codeSlot != 0
	if h.UsesCode {
		m.state.accessCodes.Use(codeSlot, h.ID)
	} else {
		m.state.accessCodes.Release(h.ID)
	}
}

// Code returns one access code of an event.
func (m *Machine) Code(event holdfast.EventID, code holdfast.AccessCode) (holdfast.Code, bool) {
	e := m.event(event)
	if e == nil {
		return holdfast.Code{}, false
	}
	slot := m.state.accessCodes.Find(e.index, code)
	if slot == 0 {
		return holdfast.Code{}, false
	}
	return e.codeView(m.codeOfShow(e, slot)), true
}

// CodeCount returns the number of an event's access codes, revoked ones included.
func (m *Machine) CodeCount(event holdfast.EventID) int {
	if e := m.event(event); e != nil {
		return m.state.accessCodes.Len(e.index)
	}
	return 0
}

func (e *event) codeView(c accesscode.Code) holdfast.Code {
	return holdfast.Code{Code: c.Hash, CodeTerms: c.CodeTerms, Uses: c.Uses, Outcome: codeOutcome(&c, e.phaseIndex)}
}

// Codes returns a range of the access codes of an event, in the order of creation.
func (sv *StateView) Codes(event holdfast.EventID, q query.Range) iter.Seq[holdfast.Code] {
	return func(yield func(holdfast.Code) bool) {
		e := sv.event(event)
		if e == nil {
			return
		}
		var elsewhere map[holdfast.AccessCode]uint32
		count := uint32(0)
		for found := range sv.state.accessCodes.OfEvent(e.index, q.From) {
			if elsewhere == nil {
				elsewhere = sv.state.accessCodes.UsesIn(e.otherDates)
			}
			found.Uses += elsewhere[found.Hash]
			count++
			if !yield(e.codeView(found)) || count == q.Limit {
				return
			}
		}
	}
}
