package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file reads the prices of a hold's units. Each unit keeps the price and price type, such as "child", that it was
// given: see pricePlan.

// seatPrices returns the price of each unit of a hold or order.
func (e *event) seatPrices(h *holdRecord) (all []holdfast.SeatPrice) {
	unit := h.FirstUnit
	for range h.UnitCount {
		all = append(all, holdfast.SeatPrice{Type: e.units.PriceType(unit), AmountMinor: e.units.Price(unit)})
		unit = e.units.Next(unit)
	}
	return all
}

// basketOf returns what the quote of a hold depends on.
func (e *event) basketOf(h *holdRecord) eventspec.Basket {
	b := eventspec.Basket{Currency: e.spec.Currency}
	unit := h.FirstUnit
	for range h.UnitCount {
		b.Add(e.units.Price(unit), e.units.IsAddOn(unit))
		unit = e.units.Next(unit)
	}
	return b
}
