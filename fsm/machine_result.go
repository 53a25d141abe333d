package fsm

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// This file has the parts of a result that several commands share.

// addHoldToResult copies the current data of a hold or order into the command's result. If the hold no longer exists,
// or belongs to another event, only its ID is set.
func (m *Machine) addHoldToResult(event holdfast.EventID, id holdfast.HoldID) {
	r := &m.output.result
	r.Hold = id
	slot := m.findHold(id)
	if slot == 0 {
		return
	}
	h := m.state.holds.At(slot)
	e := m.state.events[h.Event]
	if e.id != event {
		return
	}
	r.Deadline = h.Deadline
	r.Attempt = h.Attempt
	r.Amount = e.money(m.state.amountOf(h, m.currentPayment(h)))
	if h.State == holdfast.HoldSold {
		r.OrderState = m.state.orders.At(h.Order).State
	}
	r.Seats = e.unitsOf(h, r.Seats)
}

// addBillToResult adds the bill of a hold that is not sold, unless the event has only the prices of its tiers.
func (m *Machine) addBillToResult(e *event, id holdfast.HoldID) {
	if !e.paymentRules.Enabled() && len(e.spec.Prices.Types)+len(e.spec.Prices.Steps) == 0 && !e.spec.HasPriceRanges() {
		return
	}
	slot, _ := m.findEventHold(e, id)
	if slot == 0 || m.state.holds.At(slot).State == holdfast.HoldSold {
		return
	}
	h := m.state.holds.At(slot)
	r := &m.output.result
	quote := m.currentQuote(e, h)
	unit := h.FirstUnit
	m.ticketLines = e.billLines(h, &quote, m.ticketLines)
	for index, line := range m.ticketLines {
		t := e.newTicket(unit, line)
		r.Tickets = append(r.Tickets, t.view(index, &quote))
		unit = e.units.Next(unit)
	}
	r.OrderFee = quote.AmountsOf(quote.OrderFee())
	r.DonationMinor = quote.DonationMinor
	if len(e.spec.Prices.Steps) > 0 {
		r.TypePrices = m.typePrices(e, e.unitsOf(h, nil))
	}
}

// addHoldToResultIfOwned copies a hold's data into the command's result, unless the outcome says that the hold is
// unknown or belongs to another buyer.
func (m *Machine) addHoldToResultIfOwned(event holdfast.EventID, id holdfast.HoldID, outcome holdfast.Outcome) {
	switch outcome {
	case holdfast.EventUnknown, holdfast.HoldUnknown, holdfast.HoldNotYours:
	default:
		m.addHoldToResult(event, id)
	}
}

// addBuyerToResult adds to a command's result how many more tickets the buyer may hold. If the command was refused
// because the buyer already has a hold, it adds that hold. If the buyer must wait first, it adds the time left.
func (m *Machine) addBuyerToResult(e *event, buyer holdfast.BuyerID, outcome holdfast.Outcome) {
	var b buyerRecord
	if slot := m.findBuyer(e, buyer); slot != 0 {
		b = *m.state.buyers.At(slot)
	}
	r := &m.output.result
	if e.rules.SeatsPerBuyer > 0 {
		r.RemainingLimit = uint16(m.remainingLimit(e, buyer, b.Tickets))
	}
	switch outcome {
	case holdfast.BuyerHasHold:
		if b.NewestHold != 0 {
			m.addHoldToResult(e.id, m.state.holds.At(b.NewestHold).ID)
		}
	case holdfast.BuyerCoolingDown:
		// Round up to whole milliseconds, so that a retry after this delay is not too early.
		r.RetryAfterMs = uint32((max(b.CoolDownUntil, m.state.clock) - m.state.clock + 999) / 1000)
	}
}

// addEventToResult adds the event's id, shard and version to the result.
func (m *Machine) addEventToResult(id holdfast.EventID) {
	if e := m.event(id); e != nil {
		r := &m.output.result
		r.Event = e.id
		r.Shard = m.shard
		r.Version = e.version
	}
}
