package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the limit per person of a tier: see docs/reference/rules.md.

func (e *modelEvent) inTierOf(u holdfast.SeatIndex, units []holdfast.SeatIndex) int {
	return len(filter(units, func(other holdfast.SeatIndex) bool { return e.units[other].tier == e.units[u].tier }))
}

// tierOverLimit returns the tier of the first added unit of which an order with all these units has too many.
func (e *modelEvent) tierOverLimit(added, all []holdfast.SeatIndex) (_ holdfast.TierIndex, found bool) {
	for _, u := range added {
		if limit := int(e.spec.Tiers[e.units[u].tier].PerPersonMax); limit > 0 && e.inTierOf(u, all) > limit {
			return e.units[u].tier, true
		}
	}
	return 0, false
}

// A tierRequest is for some units, as more tickets of an order's purchase or, if own is nil, as a new one.
type tierRequest struct {
	units  []holdfast.SeatIndex
	own    *modelHold
	ending []*modelTicket
}

// exceedsTier reports whether the purchases that share a person's mailbox or card have too many tickets of a tier with a request.
func (m *model) exceedsTier(e *modelEvent, r tierRequest, traits holdfast.Traits, kind holdfast.TraitKind) bool {
	return !traits[kind].IsZero() && slices.ContainsFunc(r.units, func(u holdfast.SeatIndex) bool {
		tier := e.spec.Tiers[e.units[u].tier]
		has := 0
		for _, h := range m.ordersInShow(e) {
			if !h.order.countsAgainst(traits, kind) && !slices.Contains(h.linked(), r.own) {
				continue
			}
			has += len(filter(h.units, func(seat holdfast.SeatIndex) bool {
				ends := h == r.own && slices.ContainsFunc(r.ending, func(t *modelTicket) bool { return t.Seat == seat })
				return !ends && h.event.spec.Tiers[h.event.units[seat].tier].ID == tier.ID
			}))
		}
		return tier.PerPersonMax > 0 && has > 0 && has+e.inTierOf(u, r.units) > int(tier.PerPersonMax)
	})
}
