package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has an order's details, and what happens to it after the sale: failed captures, and the return of seats.
// Refunds are in refund.go.
//
// The states of an order:
//
//	capturing  the tickets are valid; the card is authorised, and is charged when the provider's rate limit has room
//	paid       the tickets are valid; an order starts here if it costs nothing, is sold by staff, or was charged at once
//	unpaid     the capture has failed for good; the seats stay sold until a deadline, so that the buyer can pay again
//	cancelled  the order was never paid, and its seats are available again
//	refunded   no valid ticket is left
//	exchanged  no valid ticket is left, and later orders replace some

// findOrder looks up an order and its event. The result slot is that of its hold, because a hold keeps its
// record there after it becomes an order.
func (m *Machine) findOrder(id holdfast.EventID, order holdfast.OrderID) (e *event, slot holdSlot, o holdfast.Outcome) {
	if e = m.event(id); e == nil {
		return nil, 0, holdfast.EventUnknown
	}
	if slot, _ = m.findEventHold(e, order.Hold()); slot == 0 || m.state.holds.At(slot).State != holdfast.HoldSold {
		return e, 0, holdfast.OrderUnknown
	}
	return e, slot, holdfast.OK
}

func (s *state) eventOf(o *orderRecord) *event { return s.events[s.holds.At(o.Hold).Event] }

func (s *state) idOf(o *orderRecord) holdfast.OrderID { return s.holds.At(o.Hold).ID.Order() }

func (s *state) slotOf(o *orderRecord) orderSlot { return s.holds.At(o.Hold).Order }

// orderID returns the id of the order in a slot; zero for the slot 0.
func (s *state) orderID(order orderSlot) holdfast.OrderID {
	if order == 0 {
		return holdfast.OrderID{}
	}
	return s.idOf(s.orders.At(order))
}

// markUnpaid runs when the capture of an order's payment has failed permanently. It suspends the tickets and gives the
// buyer a deadline to pay again. Pending refunds are dropped, since no money was taken.
func (m *Machine) markUnpaid(payment paymentSlot) {
	m.setRefundState(payment, m.state.providerRefunds(payment, refundDue), refundVoid, 0)
	p := m.state.payments.Edit(payment)
	order := p.Order
	p.Order = 0
	m.requireBalance(payment)
	value := m.state.valueOf(m.state.orders.At(order))
	m.book(order, m.state.newEntry(order, holdfast.LedgerCaptureFailed, p.chargeMinor(), &value, &orderValue{}))
	failed := changeCaptureFailed.of(value.open, p.chargeMinor())
	details := m.editDetails(order)
	details.Kept = taxedSums{}
	details.DonationMinor = 0 // the buyer is asked again only for the tickets

	o := m.state.orders.Edit(order)
	o.Payment = 0
	if m.state.openTickets(o).isEmpty() {
		o.State = holdfast.OrderRefunded
		m.removePromoUse(payment)
		m.noteResalesOf(order)
		failed.changeKind = failed.withoutEmail()
		m.record(order, failed)
		m.emailBuyer(order, changeCancelled.of(noTickets, 0)) // they were promised a refund, but were never charged
		return
	}
	o.State = holdfast.OrderUnpaid
	e := m.state.events[m.state.holds.At(o.Hold).Event]
	m.state.holds.Edit(o.Hold).Deadline = m.state.clock + clockFromMs(e.paymentRules.PayAgainMs)
	m.holdTimers.Add(o.Hold, m.state.holds.At(o.Hold).Deadline)
	if p := m.state.payments.Edit(payment); p.CountsPromo {
		// The order is unpaid but keeps its promotion code. From now on, the order rather than the failed payment
		// counts towards the code's usage limit.
		p.CountsPromo = false
		o.CountsPromo = true
	}
	m.record(order, failed)
}

// cancelUnpaidOrder cancels an order whose capture failed and whose buyer did not pay again in time. Its seats go back
// on sale.
func (m *Machine) cancelUnpaidOrder(slot holdSlot) {
	h := *m.state.holds.At(slot)
	m.abandonAttempt(&h)
	m.holdTimers.Remove(slot)
	m.state.holds.Edit(slot).Deadline = 0
	m.cancelOrder(slot)
	m.record(h.Order, changeCancelled.of(noTickets, 0))
}

// cancelOrder ends an order that was never paid, and whose ledger has no revenue left. slot is that of its hold.
func (m *Machine) cancelOrder(slot holdSlot) {
	h := *m.state.holds.At(slot)
	e := m.state.events[h.Event]
	_, inside := m.state.usedTickets(m.state.orders.At(h.Order))
	inside = inside.without(m.state.detailsOf(m.state.orders.At(h.Order)).Returned)
	m.returnSeats(slot, m.state.allTickets(m.state.orders.At(h.Order)))
	o := m.state.orders.Edit(h.Order)
	details := m.editDetails(h.Order)
	details.RemainingMinor = 0
	o.State = holdfast.OrderCancelled
	if o.CountsPromo {
		o.CountsPromo = false
		m.decrementPromo(h.Event, details.Promo)
	}
	for index, t := range m.state.ticketsOf(o) {
		if inside.has(index) {
			m.keepSeatOfGuest(e, t.Seat)
		}
	}
}

// returnSeats puts the seats of some of an order's tickets back on sale, unless that was done before. slot is that of
// the order's hold.
func (m *Machine) returnSeats(slot holdSlot, tickets ticketSet) {
	h := *m.state.holds.At(slot)
	e := m.state.events[h.Event]
	details := m.editDetails(h.Order)
	var kept, released []holdfast.SeatIndex
	amount := int64(0)
	for index, t := range m.state.ticketsOf(m.state.orders.At(h.Order)) {
		switch {
		case details.Returned.has(index):
		case tickets.has(index):
			released = append(released, t.Seat)
		default:
			kept = append(kept, t.Seat)
			amount = amount + t.PriceMinor
		}
	}
	for _, unit := range released {
		m.transitionUnit(e, unit, holdfast.Sold, holdfast.Available, slot)
	}
	details.Returned.add(tickets)
	changed := m.state.holds.Edit(slot)
	changed.UnitCount = uint8(len(kept))
	changed.Amount = amount
	changed.FirstUnit = NoSeat
	if len(kept) > 0 {
		e.units.Link(kept)
		changed.FirstUnit = kept[0]
	}
	m.state.buyers.Edit(h.Buyer).Tickets -= e.units.TicketsAmong(released)
}

// updateEndedOrder updates the state of an order that has lost tickets. slot is that of its hold.
func (m *Machine) updateEndedOrder(slot holdSlot) {
	h := *m.state.holds.At(slot)
	o := m.state.orders.Edit(h.Order)
	switch hasTickets := !m.state.openTickets(o).isEmpty(); {
	case o.State == holdfast.OrderUnpaid && hasTickets:
		m.voidOutdatedAttempt(&h)
	case o.State == holdfast.OrderUnpaid:
		o.State = holdfast.OrderRefunded
		m.abandonAttempt(&h)
		m.noteResalesOf(h.Order)
		m.holdTimers.Remove(slot)
		m.state.holds.Edit(slot).Deadline = 0
	case o.State != holdfast.OrderPaid, hasTickets:
	case !m.state.detailsOf(o).Exchanged.isEmpty():
		o.State = holdfast.OrderExchanged
	default:
		o.State = holdfast.OrderRefunded
	}
}

// voidOutdatedAttempt cancels any payment that is in progress for an unpaid order. It is called after a refund has
// changed the amount due.
func (m *Machine) voidOutdatedAttempt(h *holdRecord) {
	if slot := m.currentPayment(h); slot != 0 && m.state.payments.At(slot).isOpen() {
		m.voidAttempt(slot)
	}
}

// defaultDetails returns the details of an order with no fees, discount or refunds. To save space, such details
// are not stored but derived from the hold's amount. Call editDetails to store them before that amount changes, for
// example when seats are released.
func defaultDetails(amount int64) orderDetails {
	return orderDetails{Quote: eventspec.Quote{SeatsMinor: amount, TotalMinor: amount}, RemainingMinor: amount}
}

// detailsOf returns an order's fees, discounts and other details, or the defaults if none are stored.
func (s *state) detailsOf(o *orderRecord) orderDetails {
	if o.Details != 0 {
		return *s.orderDetails.At(o.Details)
	}
	return defaultDetails(s.holds.At(o.Hold).Amount)
}

// setDetails stores the fees, discounts and other details of a new order, unless they equal the defaults. amount is the
// price of the hold.
func (s *state) setDetails(o *orderRecord, details *orderDetails, amount int64) {
	if *details != defaultDetails(amount) {
		o.Details = s.orderDetails.Add(*details)
	}
}

// editDetails returns a writable pointer to an order's details, creating the record if needed. The pointer is valid
// until the next order is created. The call counts as a change of the order.
func (m *Machine) editDetails(order orderSlot) *orderDetails {
	m.orderChanged(order)
	return m.state.storeDetails(order)
}

// storeDetails is editDetails for what the feed of orders does not show.
func (s *state) storeDetails(order orderSlot) *orderDetails {
	if o := s.orders.At(order); o.Details == 0 {
		details := s.orderDetails.Add(s.detailsOf(o))
		s.orders.Edit(order).Details = details
	}
	return s.orderDetails.Edit(s.orders.At(order).Details)
}
