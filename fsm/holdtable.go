package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/container"
	"github.com/holdfast-db/holdfast/internal/invariant"
)

// This file maintains the table of holds and orders. Every hold is indexed by its ID. An unsold hold also has a timer
// in Machine.holdTimers, and is in its buyer's linked list of holds. Only linkHold and unlinkHold change that list.
//
// The states of a hold:
//
//	held        the buyer can change the seats, or begin to pay
//	paying      a payment is in progress, and must finish by the payment deadline
//	closing     that deadline has passed; the seats stay reserved for a grace period of 15 s, in case the result is late
//	cancelling  the grace period is over, but the buyer may have been charged, so the hold waits for the provider's answer
//	sold        the hold is an order: see order.go
//
// The transitions of a unit. Its state is "paying" in all three hold states between held and sold.
//
//	free    → held      Hold, Swap (a hold changes its seats), or an offer to the waitlist
//	held    → free      Release, Swap, or the hold expires
//	held    → paying    BeginPayment
//	held    → sold      Sell, if the order costs nothing or is paid by invoice
//	paying  → held      the buyer cancels the payment before its deadline
//	paying  → sold      the provider has authorised or charged the payment
//	paying  → free      the payment fails, or the provider's result does not arrive in time
//	sold    → free      Refund with return of the seats, or the capture fails and the buyer does not pay again
//	free    → sold      the buyer was charged after the hold had ended; if the seats are gone, the money is refunded
//	free    → blocked   Block
//	blocked → free      Unblock
//
// A buyer has at most one hold that is not sold, unless the event allows more. A buyer who lets a hold expire must wait
// for a while, the cool-down, before holding seats again.

// addHold stores and indexes a new hold, and returns its slot. The caller assigns the units afterwards.
func (m *Machine) addHold(h holdRecord) uint32 {
	slot := m.state.holds.Add(h)
	m.holdByID.Add(container.HashID(m.hashSeed, h.ID), slot)
	m.linkHold(slot)
	return slot
}

// linkHold starts a hold's expiry timer and adds the hold to the list of its buyer's holds.
func (m *Machine) linkHold(slot uint32) {
	h := m.state.holds.Edit(slot)
	buyer := m.state.buyers.Edit(h.Buyer)
	if h.Older = buyer.NewestHold; h.Older != 0 {
		m.state.holds.Edit(h.Older).Newer = slot
	}
	buyer.NewestHold = slot
	if buyer.QueueEntryState != notInQueue {
		m.stopIdleTimer(h)
	}
	m.holdTimers.Add(slot, h.Deadline)
	m.state.events[h.Event].holdCount++
}

// unlinkHold stops a hold's expiry timer and removes the hold from its buyer's linked list. It is called when the hold
// ends or is sold.
func (m *Machine) unlinkHold(slot uint32) {
	h := m.state.holds.Edit(slot)
	if h.Older != 0 {
		m.state.holds.Edit(h.Older).Newer = h.Newer
	}
	if h.Newer != 0 {
		m.state.holds.Edit(h.Newer).Older = h.Older
	} else {
		m.state.buyers.Edit(h.Buyer).NewestHold = h.Older
	}
	h.Newer, h.Older = 0, 0
	if m.holdTimers.Has(slot) { // false in state HoldCancelling, which has no deadline
		m.holdTimers.Remove(slot)
	}
	m.state.events[h.Event].holdCount--
}

// endHold frees the hold's seats and deletes its record. It stores endReason in state.endedHolds, so that the answer to
// a later command can say why the hold is gone.
func (m *Machine) endHold(slot uint32, endReason holdfast.Outcome) {
	h := *m.state.holds.At(slot)
	from, _ := unitStateFor(h.State)

	m.abandonAttempt(&h)
	if h.UsesCode {
		m.state.accessCodes.Release(h.ID)
	}
	m.unlinkHold(slot)
	m.state.buyers.Edit(h.Buyer).Tickets -= m.state.events[h.Event].ticketCount(&h)
	m.transitionUnits(m.state.events[h.Event], slot, from, holdfast.Free)
	m.holdByID.Remove(container.HashID(m.hashSeed, h.ID), slot)
	m.deleteUnneededPerson(h.ID)
	m.state.holds.Remove(slot)
	m.state.endedHolds.Add(h.ID, endReason)
	// Count abandoned holds for the dashboard.
	m.state.events[h.Event].activity.DropOuts.Add(endReason == holdfast.HoldExpired, h.Attempt > 0)
	if m.state.buyers.At(h.Buyer).QueueEntryState != notInQueue {
		m.updateEntryAfterHold(&h, endReason)
	}
}

// setDeadline changes a hold's deadline.
func (m *Machine) setDeadline(slot uint32, deadline holdfast.Clock) {
	m.holdTimers.Remove(slot)
	m.state.holds.Edit(slot).Deadline = deadline
	m.holdTimers.Add(slot, deadline)
}

// assignUnits gives the hold exactly these units, in this order. It may own some of them already.
func (m *Machine) assignUnits(e *event, slot uint32, units []holdfast.SeatIndex) {
	for _, unit := range units {
		if e.units.Owner(unit) != slot {
			m.transitionUnit(e, unit, holdfast.Free, holdfast.Held, slot)
		}
	}
	e.units.Link(units)
	h := m.state.holds.Edit(slot)
	h.FirstUnit, h.UnitCount = units[0], uint8(len(units))
}

// transitionUnits changes the state of all units of a hold.
func (m *Machine) transitionUnits(e *event, slot uint32, from, to holdfast.SeatState) {
	h := m.state.holds.At(slot)
	unit := h.FirstUnit
	for range h.UnitCount {
		next := e.units.Next(unit)
		m.transitionUnit(e, unit, from, to, slot)
		unit = next
	}
	invariant.Require(unit == NoSeat, "a hold has more units than its count")
}

// transitionUnit changes the state of one unit and tells watchers. slot is the hold that takes, keeps or gives up the
// unit, or 0 for blocking and unblocking.
func (m *Machine) transitionUnit(e *event, unit holdfast.SeatIndex, from, to holdfast.SeatState, slot uint32) {
	e.units.Transition(unit, from, to, slot)
	e.revision++
	if to == holdfast.Free {
		m.markOffersDue(e)
	}
	m.output.changes = append(m.output.changes, Change{Event: e.id, Revision: e.revision, Seat: unit, State: to, Sale: e.saleState})
}

// unitsOf appends the hold's seats and extras to the given slice, in the order in which they were assigned.
func (e *event) unitsOf(h *holdRecord, to []holdfast.SeatIndex) []holdfast.SeatIndex {
	unit := h.FirstUnit
	for range h.UnitCount {
		to = append(to, unit)
		unit = e.units.Next(unit)
	}
	return to
}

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
	r.Deadline, r.Attempt = h.Deadline, h.Attempt
	r.Amount = e.money(m.state.amountOf(h, m.currentPayment(h)))
	if h.State == holdfast.HoldSold && e.paymentRules.Enabled() {
		r.OrderState = m.state.orders.At(h.Order).State
	}
	r.Seats = e.unitsOf(h, r.Seats)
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

// This line compiles only if the payment grace period is longer than the largest clock step of one log entry. Otherwise
// a single entry could skip a hold's whole grace period.
const _ = uint(holdfast.PaymentGracePeriod - holdfast.ClockDeltaMax - 1)

// beginGrace starts a grace period for a hold that has reached its payment deadline. The buyer may have paid at the
// last moment, so the seats stay reserved while the provider is asked for the payment's state. If the payment attempt
// has already ended, the hold expires at once.
func (m *Machine) beginGrace(slot uint32) {
	h := *m.state.holds.At(slot)
	payment := m.currentPayment(&h)
	if payment != 0 && !m.state.payments.At(payment).isOpen() {
		m.expireHold(slot)
		return
	}
	m.setDeadline(slot, h.Deadline.Add(holdfast.PaymentGracePeriod))
	m.state.holds.Edit(slot).State = holdfast.HoldClosing
	if payment != 0 && !m.state.payments.At(payment).costsNothing() {
		m.enqueueEffect(payment, holdfast.EffectCheckStatus, true)
	}
}

// endGrace runs when a hold's grace period for late payments is over. Normally it voids the payment attempt and frees
// the seats. But if the payment method captures immediately, the buyer may already have been charged. In that case the
// seats stay reserved until the provider has answered the request to void the payment.
func (m *Machine) endGrace(slot uint32) {
	payment := m.currentPayment(m.state.holds.At(slot))
	if payment == 0 || m.state.payments.At(payment).Capture != holdfast.CaptureAutomatic || m.state.payments.At(payment).costsNothing() {
		m.expireHold(slot)
		return
	}
	m.holdTimers.Remove(slot)
	h := m.state.holds.Edit(slot)
	h.State, h.Deadline = holdfast.HoldCancelling, 0
	m.dropEffect(m.state.payments.At(payment).Effect)
	m.enqueueEffect(payment, holdfast.EffectVoid, true)
}

// expireHold ends a hold whose time has run out. It also starts the buyer's cool-down, a waiting time before the next
// hold, so that a buyer cannot keep seats forever by holding them again and again.
func (m *Machine) expireHold(slot uint32) {
	h := *m.state.holds.At(slot)
	m.endHold(slot, holdfast.HoldExpired)
	m.expiredHoldCount++
	// The buyer's cool-down (the wait before the next hold) normally starts at the hold's deadline. If an answer from
	// the payment provider ended the hold instead, the cool-down starts now.
	if h.Deadline == 0 || h.Deadline > m.state.clock {
		h.Deadline = m.state.clock
	}
	m.coolDownAfterExpiry(m.state.events[h.Event], h.Buyer, h.Deadline)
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
		r.RemainingLimit = uint16(e.remainingLimit(b.Tickets))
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

// unitStateFor returns the state that the units of a hold in state h must have. ok is false if h is invalid.
func unitStateFor(h holdfast.HoldState) (s holdfast.SeatState, ok bool) {
	switch h {
	case holdfast.HoldHeld:
		return holdfast.Held, true
	case holdfast.HoldPaying, holdfast.HoldClosing, holdfast.HoldCancelling:
		return holdfast.Paying, true
	case holdfast.HoldSold:
		return holdfast.Sold, true
	}
	return 0, false
}

// The functions below compute seat prices. A hold keeps the price list that was in force when it was created, even if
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
