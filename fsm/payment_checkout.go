package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file implements the checkout: a buyer begins a payment attempt for a hold, which payment_sell.go later turns into an
// order. If the event has payment rules, each attempt has a paymentRecord. Without them, the shard only records that
// the hold was sold.
//
// A card is authorised before the sale, and captured (charged) after it. Some payment methods charge the buyer at once
// instead. This is called automatic capture. docs/concepts/payments.md has the whole flow.

func init() {
	handleWithHold((*Machine).beginPayment)
	handleWithHold((*Machine).cancelPayment)
	handleWithHold((*Machine).attachPayment)
}

// beginPayment starts a payment attempt: it locks the amount and the hold's seats before the provider is contacted. The
// first attempt may extend the hold's deadline. A later attempt voids the previous one and keeps the deadline. A buyer
// also uses this command to pay again if the charge for their order failed.
func (m *Machine) beginPayment(c *command.BeginPayment) holdfast.Outcome {
	e, slot, o := m.findCommandHold(c.Event, c.Hold)
	if o != holdfast.OK {
		return o
	}
	h := m.state.holds.At(slot)
	repeated := c.Attempt == h.Attempt
	expected := m.state.expectedOf(h)
	switch {
	case e.Life.Over && h.State == holdfast.HoldSold && m.state.orders.At(h.Order).State == holdfast.OrderUnpaid:
		return holdfast.EventClosed // all holds have ended
	case m.state.buyers.At(h.Buyer).ID != c.Buyer:
		return h.refusalOfOtherBuyer(c.Buyer)
	case h.State == holdfast.HoldClosing || h.State == holdfast.HoldCancelling:
		return holdfast.HoldInPayment
	case h.State == holdfast.HoldSold && m.state.orders.At(h.Order).State != holdfast.OrderUnpaid:
		return holdfast.HoldAlreadySold
	case expected != nil && (c.Promo != holdfast.PromoCode{} || !expected.allowsCard()):
		return expected.refusalOfChange()
	case m.isInBasket(h.ID) && m.checkCheckoutOf(h) != holdfast.OK:
		return m.checkCheckoutOf(h)
	case !repeated && c.Attempt != h.Attempt+1:
		return holdfast.AttemptStale
	case !e.paymentRules.Enabled() && (c.Amount.AmountMinor == 0 || c.Amount != e.money(m.plainPrice(h))):
		return holdfast.AmountMismatch
	// The command repeats a payment attempt, but the hold is no longer in payment, so that attempt must have been
	// cancelled.
	case !e.paymentRules.Enabled() && repeated && h.State == holdfast.HoldHeld:
		return holdfast.AttemptOver
	}
	isChange := m.isForChange(h.ID)
	if isChange {
		if o := m.checkPaymentOfChange(e, h, c); o != holdfast.OK {
			return o
		}
	}
	var quote eventspec.Quote
	if e.paymentRules.Enabled() {
		if quote, o = m.checkAttempt(e, h, c, repeated); o != holdfast.OK {
			return o
		}
	}

	if !repeated && !isChange && h.State != holdfast.HoldSold { // the sale checks again, with the card
		traits := m.traitsOfBuyer(e, h, c.Traits)
		if o := m.checkTraitsOfHold(e, h, &traits); o != holdfast.OK {
			return o
		}
	}
	wasOpen := h.State == holdfast.HoldHeld
	firstAttempt := h.Attempt == 0
	if e.paymentRules.Enabled() && !repeated {
		m.beginAttempt(e, slot, c, quote)
	}
	m.state.holds.Edit(slot).Attempt = c.Attempt
	if wasOpen {
		m.state.holds.Edit(slot).State = holdfast.HoldPaying
		m.transitionUnits(e, slot, holdfast.Held, holdfast.Paying)
	}
	if firstAttempt {
		windowMs := e.rules.PayWindowMs
		if c.Capture == holdfast.CaptureAutomatic {
			windowMs = e.paymentRules.AutoCaptureWindowMs
		}
		m.startPayWindow(e, slot, windowMs)
	}
	m.alignBasket(slot)
	return holdfast.OK
}

// checkPaymentOfChange returns OK if the difference of a change can be paid in this way. The money must be taken at once,
// because an exchange could not be undone if a capture failed later.
func (m *Machine) checkPaymentOfChange(e *event, h *holdRecord, c *command.BeginPayment) holdfast.Outcome {
	plan, outcome := m.planBuyersChange(e, h)
	if outcome == holdfast.OK && (plan.difference() <= 0 || c.Capture != holdfast.CaptureAutomatic || c.Promo != holdfast.PromoCode{}) {
		return holdfast.ChangeNotAllowed
	}
	return outcome
}

// cancelPayment ends the current payment attempt at the buyer's request, and reopens the hold until its deadline. The
// attempt is voided, so it cannot buy the seats even if the provider still takes the money. A buyer cannot keep seats
// by repeatedly beginning and cancelling payments, because only the first attempt extends the deadline.
func (m *Machine) cancelPayment(c *command.CancelPayment) holdfast.Outcome {
	e, slot, o := m.findCommandHold(c.Event, c.Hold)
	if o != holdfast.OK {
		return o
	}
	switch o := m.checkMayChange(m.state.holds.At(slot), c.Buyer); o {
	case holdfast.HoldInPayment:
		if m.followsInBasket(slot) {
			first := m.basketOf(c.Hold)[0]
			e = first.date
			slot = first.slot
		}
		m.cancelAttempt(e, slot)
	case holdfast.OK, holdfast.HoldHasPaymentLink, holdfast.HoldAwaitsTransfer: // no payment is in progress
	default:
		return o
	}
	return holdfast.OK
}

// cancelAttempt voids the payment attempt of a hold or an unpaid order. A hold is open again, unless its time is over.
func (m *Machine) cancelAttempt(e *event, slot holdSlot) {
	h := *m.state.holds.At(slot)

	if payment := m.currentPayment(&h); payment != 0 {
		// Forget which seats the payment was for. If it still succeeds later, it is refunded instead of buying them.
		dropChunks(&m.state.chunks, m.state.payments.At(payment).Seats)
		m.state.payments.Edit(payment).Seats = 0
	}
	switch h.State {
	case holdfast.HoldSold:
		m.abandonAttempt(&h)
	case holdfast.HoldPaying:
		m.abandonAttempt(&h)
		m.transitionUnits(e, slot, holdfast.Paying, holdfast.Held)
		m.state.holds.Edit(slot).State = holdfast.HoldHeld
		m.alignBasket(slot)
	default:
		m.expireHold(slot)
	}
}

// checkAttempt returns the price breakdown for a payment attempt, and OK if the attempt may begin. repeated is true if
// the command has the same attempt number as the hold's latest attempt.
func (m *Machine) checkAttempt(
	e *event, h *holdRecord, c *command.BeginPayment, repeated bool,
) (quote eventspec.Quote, o holdfast.Outcome) {
	current := m.currentPayment(h)
	promo := (*eventspec.Promo)(nil)
	if c.Promo != (holdfast.PromoCode{}) {
		promo = m.dateOfPromo(e, h, c.Promo).paymentRules.Promo(c.Promo)
	}
	quote = m.quote(e, h, holdfast.Discount{Promo: c.Promo})
	if repeated && current != 0 {
		quote = m.state.payments.At(current).Quote
	}
	charge := quote.TotalMinor - m.state.voucherPart(h, quote.TotalMinor)
	promoValid := promo != nil || c.Promo == (holdfast.PromoCode{}) || repeated
	switch {
	case promoValid && c.Amount != e.money(charge):
		return quote, holdfast.AmountMismatch
	case m.state.pausedAfterRestore:
		return quote, holdfast.PaymentsPaused
	case repeated:
		return quote, m.checkRepeatedAttempt(current, c)
	case c.Attempt > holdfast.AttemptsMax:
		return quote, holdfast.AttemptsExhausted
	case promoValid && charge > 0 && charge < e.smallestCharge():
		return quote, holdfast.AmountTooSmall
	case promoValid && charge > 0 && charge < quote.TotalMinor && c.Capture != holdfast.CaptureAutomatic:
		return quote, holdfast.VoucherNotAccepted
	case promoValid && charge > 0 && c.Capture != holdfast.CaptureAutomatic && m.isInBasket(h.ID):
		return quote, holdfast.NotForBasket
	case !promoValid:
		return quote, holdfast.PromoUnknown
	case promo != nil && h.State != holdfast.HoldSold && !m.canUsePromo(e, promo, m.countsPromo(current, c.Promo)):
		return quote, holdfast.PromoUsedUp
	}
	return quote, holdfast.OK
}

// smallestCharge returns the smallest amount that a payment may have. The event or the payment provider sets this
// minimum.
func (e *event) smallestCharge() int64 {
	currency, _ := e.spec.Currency.Rule()
	return max(e.paymentRules.MinimumTotalMinor, currency.ChargeMin)
}

// The quote method returns the price of a hold. If the hold is already an order whose charge failed, it returns the
// amount that is still to be paid. For a change, that is the difference. An expected payment has its own price.
// For a hold in a basket, it returns only the total of that.
func (m *Machine) quote(e *event, h *holdRecord, discount holdfast.Discount) eventspec.Quote {
	if h.State == holdfast.HoldSold {
		remaining := m.state.detailsOf(m.state.orders.At(h.Order)).RemainingMinor
		return eventspec.Quote{SeatsMinor: remaining, TotalMinor: remaining}
	}
	if x := m.state.expectedOf(h); x != nil {
		return x.Quote
	}
	if r, ok := m.pendingChangeOf(h.ID); ok {
		plan, _ := m.planChangeOfHold(e, h, r)
		return eventspec.Quote{SeatsMinor: max(plan.difference(), 0), TotalMinor: max(plan.difference(), 0)}
	}
	if m.isInBasket(h.ID) {
		return sumOfQuotes(m.priceBasket(m.basketOf(h.ID), discount))
	}
	return e.discountedQuote(h, discount)
}

// currentQuote returns the price of the hold's payment in progress, or else its price without a promotion code.
func (m *Machine) currentQuote(e *event, h *holdRecord) eventspec.Quote {
	if m.isInBasket(h.ID) {
		return m.partOfBasket(h)
	}
	if payment := m.currentPayment(h); payment != 0 {
		return m.state.payments.At(payment).Quote
	}
	return m.quote(e, h, holdfast.Discount{})
}

// checkRepeatedAttempt handles a retry of BeginPayment, recognized by its unchanged attempt number. It returns OK if
// the payment details are the same and the attempt has not ended.
func (m *Machine) checkRepeatedAttempt(payment paymentSlot, c *command.BeginPayment) holdfast.Outcome {
	if payment == 0 {
		return holdfast.AttemptOver
	}
	switch p := m.state.payments.At(payment); {
	case p.Promo != c.Promo || p.EmailHash != c.EmailHash || p.Capture != max(c.Capture, holdfast.CaptureManual):
		return holdfast.AttemptStale
	case !p.isOpen():
		return holdfast.AttemptOver
	}
	return holdfast.OK
}

// countsPromo reports whether the payment is counted as a use of this promotion code.
func (m *Machine) countsPromo(payment paymentSlot, code holdfast.PromoCode) bool {
	return payment != 0 && m.state.payments.At(payment).CountsPromo && m.state.payments.At(payment).Promo == code
}

// beginAttempt records a new payment attempt for a hold, and voids the previous attempt.
func (m *Machine) beginAttempt(e *event, slot holdSlot, c *command.BeginPayment, quote eventspec.Quote) {
	h := *m.state.holds.At(slot)
	m.abandonAttempt(&h)
	p := paymentRecord{
		Hold:      h.ID,
		Buyer:     c.Buyer,
		EmailHash: c.EmailHash,
		Traits:    m.traitsOfBuyer(e, &h, c.Traits),
		Quote:     quote,
		Attempt:   c.Attempt,
		Event:     e.index,
		SeatCount: h.UnitCount,
		State:     holdfast.PaymentBegun,
		Capture:   max(c.Capture, holdfast.CaptureManual),
	}
	if h.State != holdfast.HoldSold {
		p.Promo = c.Promo
	}
	p.VoucherMinor = m.state.voucherPart(&h, quote.TotalMinor)
	m.fixQuotes(h.ID, c.Promo)
	// A late payment changes no order and buys no basket, and its vouchers are released.
	if p.Capture == holdfast.CaptureAutomatic && !m.isForChange(h.ID) && !m.isInBasket(h.ID) && p.VoucherMinor == 0 {
		seats, hasPrices := e.encodeSeats(e.unitsOf(&h, nil))
		p.Seats = putChunks(&m.state.chunks, seats)
		p.HasPrices = hasPrices
	}
	payment := m.addPayment(p)
	m.addPromoUse(payment)
	m.requireBalance(payment)
}

// attachPayment stores the id that the payment provider gave to a payment attempt.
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
