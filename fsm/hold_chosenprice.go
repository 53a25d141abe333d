package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the prices that buyers choose. A choice replaces a price of Machine.plan after checkPlan, and from then on is
// the unit's price like any other.

// choosePrice gives the plan's i-th unit a price. It returns false if its buyer may not choose that.
func (p *ticketPlan) choosePrice(e *event, i int, minor int64) bool {
	if !e.spec.MayChoosePrice(e.units.Tier(p.units[i]), p.types[i], minor) {
		return false
	}
	p.amount += minor - p.prices[i]
	p.prices[i] = minor
	return true
}

// chooseEveryPrice gives a price to all the plan's tickets that have a range. It returns false if there is none, or if the
// price is outside any of their ranges.
func (p *ticketPlan) chooseEveryPrice(e *event, minor int64) (ok bool) {
	for i, unit := range p.units {
		if !e.spec.RangeOf(e.units.Tier(unit), p.types[i]).IsSet() {
			continue
		}
		if ok = p.choosePrice(e, i, minor); !ok {
			break
		}
	}
	return ok
}

// keepChosenPrices carries over the prices that were chosen for tickets of the date from, which the plan's first units replace.
func (p *ticketPlan) keepChosenPrices(e, from *event, old []ticketRecord) {
	for i, t := range old {
		if from.spec.RangeOf(t.Tier, t.Type).IsSet() {
			p.choosePrice(e, i, e.spec.RangeOf(e.units.Tier(p.units[i]), p.types[i]).Nearest(t.PriceMinor))
		}
	}
}

// pricesToChooseAgain returns the prices of a hold's units, for money that may come after the hold has ended. It returns nil
// if the event has only fixed prices.
func (e *event) pricesToChooseAgain(units []holdfast.SeatIndex) (prices []int64) {
	if !e.spec.HasPriceRanges() {
		return nil
	}
	for _, unit := range units {
		prices = append(prices, e.units.Price(unit))
	}
	return prices
}
