package fsm

import (
	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
)

// beginPayment fixes the amount to pay before the provider is asked for it. While the payment lasts, the hold's units
// cannot change. The first attempt moves the deadline, if it gives the buyer more time. A further attempt voids the one
// before and keeps the deadline. An order whose capture failed is paid again in the same way.
func (m *Machine) beginPayment(c *command.BeginPayment) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot, o := m.findEventHold(e, c.Hold)
	if o != holdfast.OK {
		return o
	}
	h := m.state.holds.At(slot)
	again := c.Attempt == h.Attempt
	switch {
	case m.state.buyers.At(h.Buyer).ID != c.Buyer && !faultinject.Active(faultinject.OwnerUnchecked):
		return holdfast.HoldNotYours
	case h.State == holdfast.HoldClosing || h.State == holdfast.HoldCancelling:
		return holdfast.HoldInPayment
	case h.State == holdfast.HoldSold && m.state.orders.At(h.Order).State != holdfast.OrderUnpaid:
		return holdfast.HoldAlreadySold
	case !again && c.Attempt != h.Attempt+1:
		return holdfast.AttemptStale
	case !e.checkout.Enabled() && (h.Amount == 0 || c.Amount != e.money(h.Amount)):
		return holdfast.AmountMismatch
	case !e.checkout.Enabled() && again && h.State == holdfast.HoldOpen: // the attempt was cancelled
		return holdfast.AttemptOver
	}
	var quote command.Quote
	if e.checkout.Enabled() {
		if quote, o = m.checkAttempt(e, h, c, again); o != holdfast.OK {
			return o
		}
	}

	open, first := h.State == holdfast.HoldOpen, h.Attempt == 0
	if e.checkout.Enabled() && !again {
		m.beginAttempt(e, slot, c, quote)
	}
	m.state.holds.Edit(slot).Attempt = c.Attempt
	if open {
		m.state.holds.Edit(slot).State = holdfast.HoldPaying
		m.moveUnits(e, slot, holdfast.Held, holdfast.Paying)
	}
	if first {
		window := e.rules.PayWindowMs
		if c.Capture == holdfast.CaptureAtOnce {
			window = e.checkout.AtOnceMs
		}
		deadline := m.state.clock + fromMs(window)
		if m.rules >= 1 {
			deadline = max(deadline, m.state.holds.At(slot).Deadline)
		}
		m.setDeadline(slot, deadline)
	}
	return holdfast.OK
}

// cancelPayment ends the payment attempt at the buyer's request. The provider may still authorise or take the money, so
// the attempt is voided and buys nothing any more. The hold is open again until its deadline. Only the first attempt of
// a hold moves the deadline, so that a buyer cannot keep seats by beginning and cancelling payments.
func (m *Machine) cancelPayment(c *command.CancelPayment) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot, o := m.findEventHold(e, c.Hold)
	if o != holdfast.OK {
		return o
	}
	h := *m.state.holds.At(slot)
	if o := m.checkChange(&h, c.Buyer); o != holdfast.HoldInPayment {
		return o
	}

	if payment := m.currentPayment(&h); payment != 0 {
		// Drop the payment's seat list, so that a late success is refunded instead of buying the seats.
		m.state.dropChunks(m.state.payments.At(payment).Seats)
		m.state.payments.Edit(payment).Seats = 0
	}
	if h.State != holdfast.HoldPaying {
		m.expireHold(slot)
		return holdfast.OK
	}
	m.abandonAttempt(&h)
	m.moveUnits(e, slot, holdfast.Paying, holdfast.Held)
	m.state.holds.Edit(slot).State = holdfast.HoldOpen
	return holdfast.OK
}

// checkAttempt returns the amounts of an attempt, and OK if it may begin.
func (m *Machine) checkAttempt(e *event, h *holdRecord, c *command.BeginPayment, again bool) (q command.Quote, o holdfast.Outcome) {
	current := m.currentPayment(h)
	promo := (*command.Promo)(nil)
	if c.Promo != (holdfast.PromoCode{}) {
		promo = e.checkout.Promo(c.Promo)
	}
	q = m.quote(e, h, promo, m.rules)
	if again && current != 0 {
		q = m.state.payments.At(current).Quote
	}
	known := promo != nil || c.Promo == (holdfast.PromoCode{}) || again
	switch {
	case known && c.Amount != e.money(q.TotalMinor):
		return q, holdfast.AmountMismatch
	case m.state.suspended:
		return q, holdfast.PaymentsPaused
	case again:
		return q, m.repeatAttempt(current, c)
	case c.Attempt > holdfast.AttemptsMax:
		return q, holdfast.AttemptsExhausted
	case known && q.TotalMinor > 0 && q.TotalMinor < e.smallestCharge(m.rules):
		return q, holdfast.AmountTooSmall
	case !known:
		return q, holdfast.PromoUnknown
	case promo != nil && h.State != holdfast.HoldSold && !m.canUsePromo(e, promo, m.countsPromo(current, c.Promo)):
		return q, holdfast.PromoUsedUp
	}
	return q, holdfast.OK
}

// smallestCharge returns the minimum total of a payment, which is set by the event or by the payment provider.
func (e *event) smallestCharge(rules uint8) int64 {
	if rules == 0 {
		return e.checkout.LeastMinor
	}
	rule, _ := e.spec.Currency.Rule()
	return max(e.checkout.LeastMinor, rule.ChargeMin)
}

// quote returns the price of a hold. For an order that is paid again it is the order's remaining value.
func (m *Machine) quote(e *event, h *holdRecord, promo *command.Promo, rules uint8) command.Quote {
	if h.State == holdfast.HoldSold {
		live := m.state.totalsOf(m.state.orders.At(h.Order)).Remaining
		return command.Quote{SeatsMinor: live, TotalMinor: live}
	}
	return e.checkout.Quote(h.Amount, e.paidUnits(h, rules), promo)
}

// repeatAttempt answers a command that repeats the current attempt: OK if the contents are the same and the attempt is
// still open.
func (m *Machine) repeatAttempt(payment uint32, c *command.BeginPayment) holdfast.Outcome {
	if payment == 0 {
		return holdfast.AttemptOver
	}
	switch p := m.state.payments.At(payment); {
	case p.Promo != c.Promo || p.Contact != c.Contact || p.Capture != max(c.Capture, holdfast.CaptureManual):
		return holdfast.AttemptStale
	case !p.isOpen():
		return holdfast.AttemptOver
	}
	return holdfast.OK
}

// countsPromo reports whether the payment is counted as a use of this promotion code.
func (m *Machine) countsPromo(payment uint32, code holdfast.PromoCode) bool {
	return payment != 0 && m.state.payments.At(payment).CountsPromo && m.state.payments.At(payment).Promo == code
}

// beginAttempt voids the previous attempt and records the new one.
func (m *Machine) beginAttempt(e *event, slot uint32, c *command.BeginPayment, q command.Quote) {
	h := *m.state.holds.At(slot)
	m.abandonAttempt(&h)
	p := paymentRecord{
		Hold: h.ID, Buyer: c.Buyer, Contact: c.Contact, Quote: q, Attempt: c.Attempt, Event: e.index, Prices: h.Prices, SeatCount: h.Count,
		State: holdfast.PaymentBegun, Capture: max(c.Capture, holdfast.CaptureManual),
	}
	if h.State != holdfast.HoldSold {
		p.Promo = c.Promo
	}
	if p.Capture == holdfast.CaptureAtOnce {
		p.Seats = m.state.putChunks(e.encodeSeats(e.unitsOf(&h, nil)))
	}
	payment := m.addPayment(p)
	m.addPromoUse(payment)
	m.requireBalance(payment)
}

// abandonAttempt ends the hold's current attempt, because the hold ends unsold or another attempt begins. If the
// payment could still buy the seats, the same log entry puts its void into the outbox.
func (m *Machine) abandonAttempt(h *holdRecord) {
	slot := m.currentPayment(h)
	if slot == 0 {
		return
	}
	switch p := m.state.payments.At(slot); {
	case p.isOpen():
		m.voidAttempt(slot)
	case p.Order == 0:
		m.removePromoUse(slot)
	}
}

// attachPayment stores the provider's reference of a payment.
func (m *Machine) attachPayment(c *command.AttachPayment) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findAttempt(c.Hold, c.Attempt)
	switch {
	case slot != 0 && m.state.payments.At(slot).Event == e.index && !m.canAttachRef(slot, c.Payment):
		return holdfast.PaymentReused
	case slot == 0 || m.state.payments.At(slot).Event != e.index:
		return holdfast.PaymentUnknown
	}

	m.attachRef(slot, c.Payment)
	return holdfast.OK
}

// failPayment records that the provider will not capture money for an attempt.
func (m *Machine) failPayment(c *command.FailPayment) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findAttempt(c.Hold, c.Attempt)
	known := slot != 0 && m.state.payments.At(slot).Event == e.index
	switch {
	case known && !m.canAttachRef(slot, c.Payment):
		return holdfast.PaymentReused
	case !known:
		return holdfast.PaymentUnknown
	}

	switch p := m.state.payments.At(slot); p.State {
	case holdfast.PaymentCaptured, holdfast.PaymentReturned:
		return holdfast.PaymentInUse
	case holdfast.PaymentVoided, holdfast.PaymentFailed:
		return holdfast.OK
	}
	m.attachRef(slot, c.Payment)
	m.markPaymentFailed(slot)
	return holdfast.OK
}

// markPaymentFailed ends a payment that failed. A hold that waited for it ends, and an order that it should have paid
// becomes unpaid.
func (m *Machine) markPaymentFailed(slot uint32) {
	p := *m.state.payments.At(slot)
	m.dropEffect(p.Effect)
	m.setPaymentState(slot, holdfast.PaymentFailed)
	if p.State == holdfast.PaymentCapturing {
		m.markUnpaid(slot)
		return
	}
	m.expireWaitingHold(p.Hold, p.Attempt)
	m.deleteUnneededPerson(p.Hold)
}

// expireWaitingHold ends the hold of this attempt if the hold's time is over and it only waits for the payment's
// result.
func (m *Machine) expireWaitingHold(hold holdfast.HoldID, attempt holdfast.Attempt) {
	slot := m.findHold(hold)
	if slot == 0 {
		return
	}
	h := m.state.holds.At(slot)
	if h.Attempt == attempt && (h.State == holdfast.HoldClosing || h.State == holdfast.HoldCancelling) {
		m.expireHold(slot)
	}
}

// The use of a promotion code is counted in the same command that grants the discount, so that its limit is never
// exceeded. A payment attempt counts one use. The use becomes free again if the attempt ends without an order; a refund
// does not free it.

// promoRecord is a promotion code in use.
type promoRecord struct {
	Code  holdfast.PromoCode
	Uses  uint32
	Event uint16 // index in state.events
	_     [2]uint8
}

func (m *Machine) findPromo(event uint16, code holdfast.PromoCode) uint32 {
	return m.byPromo.Find(m.hashPromo(event, code), func(slot uint32) bool {
		p := m.state.promos.At(slot)
		return p.Code == code && p.Event == event
	})
}

func (m *Machine) hashPromo(event uint16, code holdfast.PromoCode) uint64 {
	return container.HashID(m.seed+uint64(event), code)
}

// promoUses returns the number of uses of a code.
func (m *Machine) promoUses(event uint16, code holdfast.PromoCode) uint32 {
	if slot := m.findPromo(event, code); slot != 0 {
		return m.state.promos.At(slot).Uses
	}
	return 0
}

// canUsePromo reports whether a code may be used once more. mine means that the hold's current attempt already uses the
// code; the new attempt then takes over that use.
func (m *Machine) canUsePromo(e *event, p *command.Promo, mine bool) bool {
	uses := m.promoUses(e.index, p.Code)
	if mine {
		uses--
	}
	return p.UsesMax == 0 || uses < p.UsesMax
}

// addPromoUse counts a use of the payment's code, if it has one.
func (m *Machine) addPromoUse(payment uint32) {
	p := m.state.payments.At(payment)
	if p.CountsPromo || p.Promo == (holdfast.PromoCode{}) {
		return
	}
	m.incrementPromo(p.Event, p.Promo)
	m.state.payments.Edit(payment).CountsPromo = true
}

func (m *Machine) incrementPromo(event uint16, code holdfast.PromoCode) {
	slot := m.findPromo(event, code)
	if slot == 0 {
		slot = m.state.promos.Add(promoRecord{Code: code, Event: event})
		m.byPromo.Add(m.hashPromo(event, code), slot)
	}
	m.state.promos.Edit(slot).Uses++
}

// removePromoUse releases the payment's use of a promotion code, if any.
func (m *Machine) removePromoUse(payment uint32) {
	p := *m.state.payments.At(payment)
	if !p.CountsPromo {
		return
	}
	m.state.payments.Edit(payment).CountsPromo = false
	m.decrementPromo(p.Event, p.Promo)
}

func (m *Machine) decrementPromo(event uint16, code holdfast.PromoCode) {
	slot := m.findPromo(event, code)
	if m.state.promos.Edit(slot).Uses--; m.state.promos.At(slot).Uses == 0 {
		m.byPromo.Remove(m.hashPromo(event, code), slot)
		m.state.promos.Remove(slot)
	}
}
