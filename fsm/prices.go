package fsm

import (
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

// pricedTicketCount returns the number of tickets in the hold that incur the per-seat fee: those with a non-zero price.
func (e *event) pricedTicketCount(h *holdRecord) (count int) {
	unit := h.FirstUnit
	for range h.UnitCount {
		if e.units.Price(unit) > 0 && !e.units.IsExtra(unit) {
			count++
		}
		unit = e.units.Next(unit)
	}
	return count
}
