package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func init() { handleWithHold((*Machine).setPriceTypes) }

// setPriceTypes changes the price type, such as "adult" or "child", of some seats in an open hold, or the prices and the
// donation that its buyer has chosen.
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
	if outcome := m.checkMaySwap(h, c.Buyer); outcome != holdfast.OK {
		return outcome
	}
	for _, s := range c.Seats {
		if e.units.Owner(s.Seat) != slot || e.units.IsAddOn(s.Seat) {
			return holdfast.SeatRestricted
		}
	}
	plan := m.beginPlan(e, gateRequest{rules: rulesOfPath[pathPriceTypes], buyer: c.Buyer}, slot, holdfast.Public)
	plan.setUnits(e, plan.before)
	for _, s := range c.Seats {
		plan.types[slices.Index(plan.units, s.Seat)] = s.Type
	}
	if outcome := m.checkPlan(e); outcome != holdfast.OK {
		return outcome
	}
	for _, s := range c.Seats {
		if s.Price.IsSet && !plan.choosePrice(e, slices.Index(plan.units, s.Seat), s.Price.AmountMinor) {
			return holdfast.PriceOutOfRange
		}
	}
	if outcome := e.checkDonation(c.Donation); outcome != holdfast.OK {
		return outcome
	}

	m.applyPlan(e, slot)
	m.setDonation(slot, c.Donation)
	return holdfast.OK
}

// typePrices returns holdfast.Hold.TypePrices for the units of a hold: what pricePlan gives each if only its type changes.
func (m *Machine) typePrices(e *event, units []holdfast.SeatIndex) [][]int64 {
	if e.priceTypeCount <= 1 {
		return nil
	}
	all := make([][]int64, len(units))
	for i, unit := range units {
		if e.units.IsAddOn(unit) {
			continue
		}
		tier := e.units.Tier(unit)
		others := e.units.TakenInTier(tier) - 1
		for t := range holdfast.PriceTypeIndex(e.priceTypeCount) {
			price := e.units.Price(unit)
			if t != e.units.PriceType(unit) {
				price = e.priceForGames(unit, e.spec.Price(tier, t, m.state.wallMs, others))
			}
			all[i] = append(all[i], e.spec.FullPrice(tier, price))
		}
	}
	return all
}
