package fsm

import (
	"slices"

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
		if int(s.Seat) >= e.units.Len() || int(s.Type) >= e.priceTypeCount ||
			slices.ContainsFunc(c.Seats[:i], sameSeat) {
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
	plan := m.beginPlan(e, m.state.buyers.At(h.Buyer).ID, slot, m.accessCodeOf(slot), holdfast.Public)
	plan.setUnits(e, plan.before)
	for _, s := range c.Seats {
		plan.types[slices.Index(plan.units, s.Seat)] = s.Type
	}
	if outcome := m.checkPlan(e); outcome != holdfast.OK {
		return outcome
	}

	m.applyPlan(e, slot)
	return holdfast.OK
}
