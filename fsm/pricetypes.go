package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// setPriceTypes changes the price type, such as "adult" or "child", of some seats in an open hold.
func (m *Machine) setPriceTypes(c *command.SetPriceTypes) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	for i, s := range c.Seats {
		sameSeat := func(other command.SeatPriceType) bool { return other.Seat == s.Seat }
		if int(s.Seat) >= e.units.Len() || int(s.Type) >= e.priceTypeCount || slices.ContainsFunc(c.Seats[:i], sameSeat) {
			return holdfast.SelectionInvalid
		}
	}
	slot, outcome := m.findEventHold(e, c.Hold)
	if outcome != holdfast.OK {
		return outcome
	}
	h := m.state.holds.At(slot)
	if outcome := m.checkMayChange(h, c.Buyer); outcome != holdfast.OK {
		return outcome
	}
	for _, s := range c.Seats {
		if e.units.Owner(s.Seat) != slot || e.units.IsExtra(s.Seat) {
			return holdfast.SeatRestricted
		}
	}
	lacksAccessCode := func(s command.SeatPriceType) bool {
		return e.needsCode(s.Type) && s.Type != m.codePriceType(m.accessCodeOf(slot))
	}
	if !e.withinTypeLimits(h, c.Seats) || slices.ContainsFunc(c.Seats, lacksAccessCode) {
		return holdfast.PriceTypeLimit
	}

	for _, s := range c.Seats {
		e.units.SetPriceType(s.Seat, s.Type)
	}
	m.holdSeats = e.unitsOf(h, m.holdSeats[:0])
	m.state.holds.Edit(slot).Amount = e.totalPrice(h.PriceList, m.holdSeats)
	return holdfast.OK
}

// withinTypeLimits reports whether the hold would stay within each price type's per-order limit after the change.
func (e *event) withinTypeLimits(h *holdRecord, changes []command.SeatPriceType) bool {
	var counts [eventspec.PriceTypesMax]uint8
	unit := h.FirstUnit
	for range h.UnitCount {
		priceType := e.units.PriceType(unit)
		if at := slices.IndexFunc(changes, func(s command.SeatPriceType) bool { return s.Seat == unit }); at >= 0 {
			priceType = changes[at].Type
		}
		counts[priceType]++
		unit = e.units.Next(unit)
	}
	for priceType, count := range counts[:e.priceTypeCount] {
		if e.priceTypeCount > 1 && e.spec.Prices.Types[priceType].PerOrderMax > 0 && count > e.spec.Prices.Types[priceType].PerOrderMax {
			return false
		}
	}
	return true
}

// transferPriceTypes copies price types (such as "child"), in order, from the seats that a swap releases to the seats
// that the swap adds. Added seats that are left over get the default type. The hold's old seats must be in m.holdSeats,
// and its new seats in m.picker.Units.
func (m *Machine) transferPriceTypes(e *event) {
	if e.priceTypeCount == 1 {
		return
	}
	oldIndex := 0
	for _, unit := range m.picker.Units {
		if slices.Contains(m.holdSeats, unit) || e.units.IsExtra(unit) {
			continue
		}
		for oldIndex < len(m.holdSeats) && slices.Contains(m.picker.Units, m.holdSeats[oldIndex]) {
			oldIndex++
		}
		if oldIndex == len(m.holdSeats) {
			return
		}
		e.units.SetPriceType(unit, e.units.PriceType(m.holdSeats[oldIndex]))
		oldIndex++
	}
}
