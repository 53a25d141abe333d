package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file computes seat prices. A hold keeps the price list that was in force when it was created, even if
// the event's prices change later. Each of its seats also keeps its price type, such as "child".

// seatPrices returns the price of each unit of a hold or order.
func (e *event) seatPrices(h *holdRecord) (all []holdfast.SeatPrice) {
	unit := h.FirstUnit
	for range h.UnitCount {
		all = append(all, holdfast.SeatPrice{Type: e.units.PriceType(unit), AmountMinor: e.unitPrice(h.PriceList, unit)})
		unit = e.units.Next(unit)
	}
	return all
}

// unitPrice returns the price of one seat or extra (such as parking) in the price list e.priceLists[listIndex].
func (e *event) unitPrice(listIndex uint16, unit holdfast.SeatIndex) int64 {
	at := int(e.units.Tier(unit))
	if e.priceTypeCount > 1 {
		at = at*e.priceTypeCount + int(e.units.PriceType(unit))
	}
	return e.priceLists[listIndex][at]
}

// totalPrice returns the total price of the given seats and extras in the price list e.priceLists[listIndex]. The
// amount is in minor currency units, such as cents.
func (e *event) totalPrice(listIndex uint16, units []holdfast.SeatIndex) (amount int64) {
	for _, unit := range units {
		amount += e.unitPrice(listIndex, unit)
	}
	return amount
}

// pricedTicketCount returns the number of tickets in the hold that incur the per-seat fee: those with a non-zero price.
func (e *event) pricedTicketCount(h *holdRecord) (count int) {
	unit := h.FirstUnit
	for range h.UnitCount {
		if e.unitPrice(h.PriceList, unit) > 0 && !e.units.IsExtra(unit) {
			count++
		}
		unit = e.units.Next(unit)
	}
	return count
}

// priceListForNewHold returns the index in e.priceLists of the prices that apply now, such as early-bird prices. If
// those prices would need a new list and the event has no room for one, it returns the list of regular prices.
func (m *Machine) priceListForNewHold(e *event) uint16 {
	if len(e.spec.Prices.Steps) == 0 {
		return e.regularPriceList
	}
	lists, current, ok := addPriceList(e.priceLists, e.spec.PriceList(m.state.wallMs, e.units.TakenInTier))
	if !ok {
		return e.regularPriceList
	}
	e.priceLists = lists
	return current
}

// extendPriceLists returns copies of the event's price lists, extended with the tiers and price types that spec adds.
// Old prices are unchanged. This lets existing holds switch to a new tier or price type.
func extendPriceLists(e *event, spec *eventspec.Spec) (lists [][]int64) {
	newTypeCount, newPrices := spec.PriceTypes(), spec.NormalPrices()
	for _, list := range e.priceLists {
		extended := slices.Clone(newPrices)
		for at, price := range list {
			extended[at/e.priceTypeCount*newTypeCount+at%e.priceTypeCount] = price
		}
		lists = append(lists, extended)
	}
	return lists
}

// addPriceList adds a price list to lists unless it is already there, and returns its index. ok is false if there is no
// room for another.
func addPriceList(lists [][]int64, list []int64) (all [][]int64, at uint16, ok bool) {
	if at := slices.IndexFunc(lists, func(l []int64) bool { return slices.Equal(l, list) }); at >= 0 {
		return lists, uint16(at), true
	}
	return append(slices.Clip(lists), list), uint16(len(lists)), len(lists) < priceListsMax
}
