package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// This file implements prices for the reference model, which tests compare with the real state machine.

// priceKey is the key of a price: a tier and a price type.
type priceKey struct {
	tier      holdfast.TierIndex
	priceType holdfast.PriceTypeIndex
}

func (e *modelEvent) priceTypeCount() int { return max(1, len(e.spec.Prices.Types)) }

// normalPrices returns the base price of each tier and price type, ignoring temporary reductions such as early-bird
// prices.
func (e *modelEvent) normalPrices() map[priceKey]int64 {
	prices := map[priceKey]int64{}
	for i, t := range e.spec.Tiers {
		for k := range e.priceTypeCount() {
			at := priceKey{holdfast.TierIndex(i), holdfast.PriceTypeIndex(k)}
			if prices[at] = t.PriceMinor; k > 0 {
				prices[at] = e.spec.Prices.Types[k].TierMinor[i]
			}
		}
	}
	return prices
}

// pricesNow returns the prices for a new hold.
func (m *model) pricesNow(e *modelEvent) map[priceKey]int64 {
	prices := e.normalPrices()
	for i := range e.spec.Tiers {
		at := slices.IndexFunc(e.spec.Prices.Steps, func(s eventspec.PriceStep) bool {
			ended := s.Until.IsSet() && s.Until.UnixMs <= m.wallMs || s.Seats > 0 && int(s.Seats) <= e.takenIn(s.Tier.Index())
			return int(s.Tier.Index()) == i && !ended
		})
		if at >= 0 {
			for k, minor := range e.spec.Prices.Steps[at].TypeMinor {
				prices[priceKey{holdfast.TierIndex(i), holdfast.PriceTypeIndex(k)}] = minor
			}
		}
	}
	return prices
}

// takenIn counts the units of a tier that belong to a hold or order.
func (e *modelEvent) takenIn(tier holdfast.TierIndex) (n int) {
	for _, u := range e.units {
		if u.tier == tier && u.hold != nil {
			n++
		}
	}
	return n
}

func (h *modelHold) priceOf(u holdfast.SeatIndex) int64 {
	return h.prices[priceKey{h.event.units[u].tier, h.priceTypes[u]}]
}

func (m *model) setPriceTypes(e *modelEvent, c *command.SetPriceTypes) holdfast.Outcome {
	wanted := map[holdfast.SeatIndex]holdfast.PriceTypeIndex{}
	for _, s := range c.Seats {
		if _, twice := wanted[s.Seat]; twice || int(s.Seat) >= len(e.units) || int(s.Type) >= e.priceTypeCount() {
			return holdfast.SelectionInvalid
		}
		wanted[s.Seat] = s.Type
	}
	h, o := m.openHold(e, c.Hold, c.Buyer)
	if o != holdfast.OK {
		return o
	}
	counts := make([]int, e.priceTypeCount())
	for _, u := range h.units {
		priceType, changed := wanted[u]
		if !changed {
			wanted[u], priceType = h.priceTypes[u], h.priceTypes[u]
		}
		counts[priceType]++
	}
	if len(wanted) > len(h.units) || slices.ContainsFunc(c.Seats, func(s command.SeatPriceType) bool { return e.isExtra(s.Seat) }) {
		return holdfast.SeatRestricted
	}
	if slices.ContainsFunc(c.Seats, func(s command.SeatPriceType) bool { return h.lacksCodeFor(s.Type) }) {
		return holdfast.PriceTypeLimit
	}
	for k := 1; k < e.priceTypeCount(); k++ {
		if most := int(e.spec.Prices.Types[k].PerOrderMax); most > 0 && counts[k] > most {
			return holdfast.PriceTypeLimit
		}
	}
	h.priceTypes = wanted
	return holdfast.OK
}

// priceTypesAfterSwap returns each unit's price type after a swap. Units that stay in the hold keep their type. New
// units inherit the types of the released units, in order.
func (h *modelHold) priceTypesAfterSwap(units []holdfast.SeatIndex) map[holdfast.SeatIndex]holdfast.PriceTypeIndex {
	kinds := map[holdfast.SeatIndex]holdfast.PriceTypeIndex{}
	var left []holdfast.PriceTypeIndex
	for _, u := range h.units {
		if !slices.Contains(units, u) {
			left = append(left, h.priceTypes[u])
		}
	}
	for _, u := range units {
		if slices.Contains(h.units, u) {
			kinds[u] = h.priceTypes[u]
		} else if len(left) > 0 {
			kinds[u], left = left[0], left[1:]
		}
	}
	return kinds
}
