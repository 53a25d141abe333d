package refmodel

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file implements prices for the reference model, which tests compare with the real state machine.

func (e *modelEvent) priceTypeCount() int { return max(1, len(e.spec.Prices.Types)) }

// priceNow returns what a ticket costs if this many others of its tier are taken: the price of the first step that has
// not ended, or else the normal price.
func (m *model) priceNow(e *modelEvent, tier holdfast.TierIndex, t holdfast.PriceTypeIndex, taken int) int64 {
	for _, s := range e.spec.Prices.Steps {
		ended := s.Until.IsSet() && s.Until.UnixMs <= m.wallMs || s.Seats > 0 && int(s.Seats) <= taken
		if s.Tier.Index() == tier && !ended {
			return s.TypeMinor[t]
		}
	}
	if t > 0 {
		return e.spec.Prices.Types[t].TierMinor[tier]
	}
	return e.spec.Tiers[tier].PriceMinor
}

// takenIn counts the units of a tier that belong to a hold or order.
func (e *modelEvent) takenIn(tier holdfast.TierIndex) (n int) {
	if len(e.spec.Prices.Steps) == 0 { // only price steps need the number, and counting is slow for a large event
		return 0
	}
	for _, u := range e.units {
		if u.tier == tier && u.hold != nil {
			n++
		}
	}
	return n
}

func (m *model) setPriceTypes(e *modelEvent, c *command.SetPriceTypes) holdfast.Outcome {
	wanted := map[holdfast.SeatIndex]holdfast.PriceTypeIndex{}
	for _, s := range c.Seats {
		if _, twice := wanted[s.Seat]; twice || int(s.Seat) >= len(e.units) || int(s.Type) >= e.priceTypeCount() {
			return holdfast.SelectionInvalid
		}
		wanted[s.Seat] = s.Type
	}
	h, o := m.swappableHold(e, c.Hold, c.Buyer)
	if o != holdfast.OK {
		return o
	}
	next := h.clone()
	for u, t := range wanted {
		if !h.has(u) || e.isAddOn(u) {
			return holdfast.SeatRestricted
		}
		next.setType(u, t)
	}
	if o = m.checkAndPrice(next, h); o != holdfast.OK {
		return o
	}
	for _, s := range c.Seats {
		if s.Price.IsSet && !next.choosePrice(s.Seat, s.Price.AmountMinor) {
			return holdfast.PriceOutOfRange
		}
	}
	if !next.donate(c.Donation) {
		return holdfast.DonationNotAllowed
	}
	h.prices = next.prices
	h.donation = next.donation
	return holdfast.OK
}

// hasRange reports whether the buyer chooses the price of a unit.
func (h *modelHold) hasRange(u holdfast.SeatIndex) bool {
	return h.prices[u].Type == 0 && h.event.spec.Tiers[h.event.units[u].tier].Range.MaxMinor > 0
}

// choosePrice gives a unit a price if its buyer may choose that.
func (h *modelHold) choosePrice(u holdfast.SeatIndex, minor int64) bool {
	spec := &h.event.spec
	r := spec.Tiers[h.event.units[u].tier].Range
	currency, _ := spec.Currency.Rule()
	isChargeable := spec.PaymentRules.Mode == 0 || minor%currency.ChargeStep == 0
	if !h.hasRange(u) || minor < r.MinMinor || minor > r.MaxMinor || !isChargeable {
		return false
	}
	h.prices[u] = holdfast.SeatPrice{AmountMinor: minor}
	return true
}

// choosePriceOfStaff gives a price to all units that have a range, of which there must be one.
func (h *modelHold) choosePriceOfStaff(minor int64) bool {
	ranged := filter(h.units, h.hasRange)
	accepted := filter(ranged, func(u holdfast.SeatIndex) bool { return h.choosePrice(u, minor) })
	return len(ranged) > 0 && len(accepted) == len(ranged)
}

// keepChosenPrices gives the new tickets of an exchange the prices that were chosen for the old ones, as far as their ranges allow.
func (h *modelHold) keepChosenPrices() {
	c := h.change
	for i, t := range filter(c.admissions(), c.moves) {
		if t.Type == 0 && c.from.event.spec.Tiers[t.Tier].Range.MaxMinor > 0 {
			r := h.event.spec.Tiers[h.event.units[h.units[i]].tier].Range
			h.choosePrice(h.units[i], max(r.MinMinor, min(r.MaxMinor, t.Amounts.PriceMinor)))
		}
	}
}
