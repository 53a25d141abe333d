package fsm

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// This file makes the hold of a sale that passes no gate, because its seats and prices are decided elsewhere: credit, an
// import, a game of a season ticket, or a sale that a restore has lost.

// fixedSale is what such a sale gives to its buyer.
type fixedSale struct {
	buyer      holdfast.BuyerID
	units      []holdfast.SeatIndex
	types      []holdfast.PriceTypeIndex // of the units; nil for the default
	prices     []int64
	seatsMinor int64 // becomes holdRecord.Amount
}

// holdFixedSale creates a hold with the sale's units, which must be available, and returns its slot. The caller must sell it.
func (m *Machine) holdFixedSale(e *event, id holdfast.HoldID, sale *fixedSale) holdSlot {
	buyer := m.findBuyer(e, sale.buyer)
	if buyer == 0 {
		buyer = m.addBuyer(e, sale.buyer)
	}
	plan := m.beginPlan(e, gateRequest{}, 0, holdfast.Public)
	plan.units = sale.units
	plan.tickets = e.units.TicketsAmong(sale.units)
	plan.amount = sale.seatsMinor
	copy(plan.types[:], sale.types)
	copy(plan.prices[:], sale.prices)
	slot := m.addPlannedHold(e, id, buyer, m.state.clock+1)
	m.state.holds.Edit(slot).TermsVersion = 0
	return slot
}
