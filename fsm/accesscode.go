package fsm

import (
	"cmp"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/accesscode"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/seating"
)

// This file implements access codes, which admit a buyer to a phase, an allocation or a price type.

// The functions below handle access codes (see package accesscode). Each hold made with a code counts towards the
// code's usage limit. A hold that ends without a sale no longer counts. An order counts permanently, even after a
// refund.

// putCodes creates, changes or revokes a batch of access codes atomically.
func (m *Machine) putCodes(c *command.PutCodes) holdfast.Outcome {
	e := m.event(c.Event)
	switch {
	case e == nil:
		return holdfast.EventUnknown
	case c.Revoked && !m.state.accessCodes.Revoke(e.index, c.Codes):
		return holdfast.CodeInvalid
	case c.Revoked:
		return holdfast.OK
	case int(c.Phase) > len(e.spec.Phases) || int(c.Allocation) > len(e.spec.Allocations) || int(c.PriceType) >= e.priceTypeCount,
		c.PriceType > 0 && e.spec.Prices.Types[c.PriceType].Removed,
		slices.ContainsFunc(c.Seats, func(u holdfast.SeatIndex) bool { return int(u) >= e.units.Len() }):
		return holdfast.SelectionInvalid
	case !m.state.accessCodes.Put(e.index, c.CodeTerms, c.Codes):
		return holdfast.CodesFull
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
// Both are indexes into state.accessCodes, or 0 for no code.
func (m *Machine) checkAccess(e *event, allocation holdfast.AllocationIndex, code holdfast.AccessCode, currentSlot uint32) (slot uint32, outcome holdfast.Outcome) {
	needsCode := e.audience != eventspec.ForEveryone && (allocation == holdfast.Public || e.isAccessible(allocation))
	switch {
	case code == holdfast.AccessCode{} && needsCode:
		return 0, holdfast.CodeRequired
	case code == holdfast.AccessCode{}:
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
	found := m.state.accessCodes.At(slot)
	if outcome = codeOutcome(&found, e.phaseIndex); outcome == holdfast.CodeUsedUp && slot == currentSlot {
		outcome = holdfast.OK
	}
	return slot, outcome
}

// allocationFor returns the allocation (group of seats) from which to pick a buyer's seats. The result can differ from
// the requested allocation, for example if the buyer's access code unlocks reserved seats. codeSlot is that code's
// index in state.accessCodes, or 0 for no code.
func (m *Machine) allocationFor(e *event, allocation holdfast.AllocationIndex, codeSlot uint32) holdfast.AllocationIndex {
	if codeSlot != 0 && !e.isAccessible(allocation) {
		if unlocked := m.state.accessCodes.At(codeSlot).Allocation; unlocked != holdfast.Public {
			allocation = unlocked
		}
	}
	if soldAs := e.units.SoldAs(); allocation != holdfast.Public && int(allocation) < len(soldAs) {
		return soldAs[allocation]
	}
	return allocation
}

func compareCodes(a, b holdfast.AccessCode) int { return slices.Compare(a[:], b[:]) }

// limitToAccessCodeSeats applies an access code that is valid only for certain seats. Seats that the buyer chose must
// be among them; a request for any n seats gets the first free ones. It returns false if the request cannot be met.
func (m *Machine) limitToAccessCodeSeats(e *event, codeSlot uint32, request *seating.Request) bool {
	if codeSlot == 0 || len(m.state.accessCodes.At(codeSlot).Seats) == 0 || seating.SelectedTickets(request.Selections) == 0 {
		return true
	}
	allowed, toPick := m.state.accessCodes.At(codeSlot).Seats, 0
	var seats []holdfast.SeatIndex
	var extras []command.SeatSelection
	for i := range request.Selections {
		switch selection := &request.Selections[i]; selection.Kind {
		case command.SelectSeats:
			seats = append(seats, selection.Seats...)
		case command.SelectExtra:
			extras = append(extras, *selection)
		default:
			toPick += int(selection.Count)
		}
	}
	for _, u := range seats {
		if !slices.Contains(allowed, u) {
			return false
		}
	}
	for _, u := range allowed {
		if free := e.units.State(u) == holdfast.Free || slices.Contains(request.CurrentUnits, u); toPick > 0 && free && !slices.Contains(seats, u) {
			seats, toPick = append(seats, u), toPick-1
		}
	}
	request.Selections = append(extras, command.SeatSelection{Kind: command.SelectSeats, Count: uint8(len(seats)), Seats: seats})
	return toPick == 0
}

// needsCode reports whether a price type is only for holders of an access code.
func (e *event) needsCode(t holdfast.PriceTypeIndex) bool {
	return t != 0 && e.spec.Prices.Types[t].NeedsCode
}

// codePriceType returns the price type that an access code unlocks, such as a members' price. It returns 0 if the code
// unlocks none, or if there is no code (codeSlot is 0).
func (m *Machine) codePriceType(codeSlot uint32) holdfast.PriceTypeIndex {
	if codeSlot == 0 {
		return 0
	}
	return m.state.accessCodes.At(codeSlot).PriceType
}

// applyCodePriceType gives the picked seats the price type that the hold's access code unlocks, such as a members'
// price. It changes only seats with the default type, up to the type's per-order limit.
//
// codeSlot and oldCodeSlot identify the hold's new and previous code. If they are equal, only newly added seats change.
// Otherwise the price type unlocked by the previous code is removed first.
func (m *Machine) applyCodePriceType(e *event, codeSlot, oldCodeSlot uint32) {
	if codeSlot == 0 || e.priceTypeCount == 1 {
		return
	}
	priceType := m.codePriceType(codeSlot)
	left := cmp.Or(int(e.spec.Prices.Types[priceType].PerOrderMax), holdfast.UnitsPerHoldMax)
	for _, unit := range m.picker.Units {
		if current := e.units.PriceType(unit); current == priceType {
			left--
		} else if codeSlot != oldCodeSlot && e.needsCode(current) {
			e.units.SetPriceType(unit, 0)
		}
	}
	for _, unit := range m.picker.Units {
		if left > 0 && e.units.PriceType(unit) == 0 && !e.units.IsExtra(unit) && (codeSlot != oldCodeSlot || e.units.Owner(unit) == 0) {
			e.units.SetPriceType(unit, priceType)
			left--
		}
	}
}

// accessCodeOf returns the slot in state.accessCodes of the hold's access code, or 0 if it has none.
func (m *Machine) accessCodeOf(holdSlot uint32) uint32 {
	if holdSlot == 0 || !m.state.holds.At(holdSlot).UsesCode {
		return 0
	}
	return m.state.accessCodes.UsedBy(m.state.holds.At(holdSlot).ID)
}

// useAccessCode records that a hold uses an access code. If the hold used another code before, it no longer counts
// towards that code's usage limit.
func (m *Machine) useAccessCode(codeSlot, holdSlot uint32) {
	h := m.state.holds.Edit(holdSlot)
	h.UsesCode = true
	m.state.accessCodes.Use(codeSlot, h.ID)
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
	return e.codeView(m.state.accessCodes.At(slot)), true
}

func (e *event) codeView(c accesscode.Code) holdfast.Code {
	return holdfast.Code{Code: c.Hash, CodeTerms: c.CodeTerms, Uses: c.Uses, Outcome: codeOutcome(&c, e.phaseIndex)}
}

// Codes returns the access codes of an event in the order of creation.
func (sv *StateView) Codes(event holdfast.EventID) iter.Seq[holdfast.Code] {
	return func(yield func(holdfast.Code) bool) {
		for _, e := range sv.state.events {
			if e.id != event {
				continue
			}
			for found := range sv.state.accessCodes.OfEvent(e.index) {
				if !yield(e.codeView(found)) {
					return
				}
			}
		}
	}
}
