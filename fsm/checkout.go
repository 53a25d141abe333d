package fsm

import (
	"bytes"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/container"
	"github.com/holdfast-db/holdfast/internal/faultinject"
)

// This file implements the checkout: a buyer begins a payment attempt for a hold, and Sell turns the hold into an
// order. If the event has payment rules, each attempt has a paymentRecord. Without them, the shard only records that
// the hold was sold.
//
// A card is authorised before the sale, and captured (charged) after it. Some payment methods charge the buyer at once
// instead. This is called automatic capture. docs/payments.md has the whole flow.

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
	switch {
	case m.state.buyers.At(h.Buyer).ID != c.Buyer && !faultinject.Active(faultinject.OwnerUnchecked):
		return holdfast.HoldNotYours
	case h.State == holdfast.HoldClosing || h.State == holdfast.HoldCancelling:
		return holdfast.HoldInPayment
	case h.State == holdfast.HoldSold && m.state.orders.At(h.Order).State != holdfast.OrderUnpaid:
		return holdfast.HoldAlreadySold
	case !repeated && c.Attempt != h.Attempt+1:
		return holdfast.AttemptStale
	case !e.paymentRules.Enabled() && (h.Amount == 0 || c.Amount != e.money(h.Amount)):
		return holdfast.AmountMismatch
	// The command repeats a payment attempt, but the hold is no longer in payment, so that attempt must have been
	// cancelled.
	case !e.paymentRules.Enabled() && repeated && h.State == holdfast.HoldHeld:
		return holdfast.AttemptOver
	}
	var quote eventspec.Quote
	if e.paymentRules.Enabled() {
		if quote, o = m.checkAttempt(e, h, c, repeated); o != holdfast.OK {
			return o
		}
	}

	wasOpen, firstAttempt := h.State == holdfast.HoldHeld, h.Attempt == 0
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
		m.setDeadline(slot, max(m.state.clock+clockFromMs(windowMs), m.state.holds.At(slot).Deadline))
	}
	return holdfast.OK
}

// cancelPayment ends the current payment attempt at the buyer's request, and reopens the hold until its deadline. The
// attempt is voided, so it cannot buy the seats even if the provider still takes the money. A buyer cannot keep seats
// by repeatedly beginning and cancelling payments, because only the first attempt extends the deadline.
func (m *Machine) cancelPayment(c *command.CancelPayment) holdfast.Outcome {
	e, slot, o := m.findCommandHold(c.Event, c.Hold)
	if o != holdfast.OK {
		return o
	}
	h := *m.state.holds.At(slot)
	if o := m.checkMayChange(&h, c.Buyer); o != holdfast.HoldInPayment {
		return o
	}

	if payment := m.currentPayment(&h); payment != 0 {
		// Forget which seats the payment was for. If it still succeeds later, it is refunded instead of buying them.
		m.state.dropChunks(m.state.payments.At(payment).Seats)
		m.state.payments.Edit(payment).Seats = 0
	}
	if h.State != holdfast.HoldPaying {
		m.expireHold(slot)
		return holdfast.OK
	}
	m.abandonAttempt(&h)
	m.transitionUnits(e, slot, holdfast.Paying, holdfast.Held)
	m.state.holds.Edit(slot).State = holdfast.HoldHeld
	return holdfast.OK
}

// checkAttempt returns the price breakdown for a payment attempt, and OK if the attempt may begin. repeated is true if
// the command has the same attempt number as the hold's latest attempt.
func (m *Machine) checkAttempt(e *event, h *holdRecord, c *command.BeginPayment, repeated bool) (quote eventspec.Quote, o holdfast.Outcome) {
	current := m.currentPayment(h)
	promo := (*eventspec.Promo)(nil)
	if c.Promo != (holdfast.PromoCode{}) {
		promo = e.paymentRules.Promo(c.Promo)
	}
	quote = m.quote(e, h, promo)
	if repeated && current != 0 {
		quote = m.state.payments.At(current).Quote
	}
	promoValid := promo != nil || c.Promo == (holdfast.PromoCode{}) || repeated
	switch {
	case promoValid && c.Amount != e.money(quote.TotalMinor):
		return quote, holdfast.AmountMismatch
	case m.state.pausedAfterRestore:
		return quote, holdfast.PaymentsPaused
	case repeated:
		return quote, m.checkRepeatedAttempt(current, c)
	case c.Attempt > holdfast.AttemptsMax:
		return quote, holdfast.AttemptsExhausted
	case promoValid && quote.TotalMinor > 0 && quote.TotalMinor < e.smallestCharge():
		return quote, holdfast.AmountTooSmall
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
// amount that is still to be paid.
func (m *Machine) quote(e *event, h *holdRecord, promo *eventspec.Promo) eventspec.Quote {
	if h.State == holdfast.HoldSold {
		remaining := m.state.detailsOf(m.state.orders.At(h.Order)).RemainingMinor
		return eventspec.Quote{SeatsMinor: remaining, TotalMinor: remaining}
	}
	return e.paymentRules.Quote(h.Amount, e.pricedTicketCount(h), promo)
}

// checkRepeatedAttempt handles a retry of BeginPayment, recognized by its unchanged attempt number. It returns OK if
// the payment details are the same and the attempt has not ended.
func (m *Machine) checkRepeatedAttempt(payment uint32, c *command.BeginPayment) holdfast.Outcome {
	if payment == 0 {
		return holdfast.AttemptOver
	}
	switch p := m.state.payments.At(payment); {
	case p.Promo != c.Promo || p.MailHash != c.MailHash || p.Capture != max(c.Capture, holdfast.CaptureManual):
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

// beginAttempt records a new payment attempt for a hold, and voids the previous attempt.
func (m *Machine) beginAttempt(e *event, slot uint32, c *command.BeginPayment, quote eventspec.Quote) {
	h := *m.state.holds.At(slot)
	m.abandonAttempt(&h)
	p := paymentRecord{
		Hold: h.ID, Buyer: c.Buyer, MailHash: c.MailHash, Quote: quote, Attempt: c.Attempt, Event: e.index, PriceList: h.PriceList, SeatCount: h.UnitCount,
		State: holdfast.PaymentBegun, Capture: max(c.Capture, holdfast.CaptureManual),
	}
	if h.State != holdfast.HoldSold {
		p.Promo = c.Promo
	}
	if p.Capture == holdfast.CaptureAutomatic {
		p.Seats = m.state.putChunks(e.encodeSeats(e.unitsOf(&h, nil)))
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

// sell turns a hold into an order. It works even if the sale is paused or closed, since a buyer with a hold may always
// pay. If the event uses a payment provider, it also enqueues the capture of the payment.
func (m *Machine) sell(c *command.Sell) holdfast.Outcome {
	e, slot, o := m.findCommandHold(c.Event, c.Hold)
	if o != holdfast.OK {
		return o
	}
	h := m.state.holds.At(slot)
	payment := m.currentPayment(h)
	if h.State == holdfast.HoldSold && !m.paysUnpaidOrder(h, c) {
		return m.checkRepeatedSale(e, h, c)
	}
	if o := m.checkSale(e, h, c, payment); o != holdfast.OK {
		return o
	}

	switch {
	case h.State == holdfast.HoldSold:
		m.replacePayment(e, slot, payment, c.Payment)
		m.setCaptureDeadline(payment, c.CaptureBeforeMs)
	case !e.paymentRules.Enabled():
		m.makeOrder(e, slot, orderRecord{Kind: c.SaleKind, State: holdfast.OrderPaid}, defaultDetails(h.Amount), c.Payment)
	case c.SaleKind == holdfast.SoldByPayment:
		m.sellPaid(e, slot, payment, c.Payment)
		m.setCaptureDeadline(payment, c.CaptureBeforeMs)
	default:
		m.sellWithoutPayment(e, slot, payment, c)
	}
	return holdfast.OK
}

// paysUnpaidOrder reports whether the command is a new payment for an order whose capture failed.
func (m *Machine) paysUnpaidOrder(h *holdRecord, c *command.Sell) bool {
	return m.state.orders.At(h.Order).State == holdfast.OrderUnpaid && c.SaleKind == holdfast.SoldByPayment
}

// checkSale returns OK if the Sell command c is valid for the hold, and otherwise the reason for refusing it.
func (m *Machine) checkSale(e *event, h *holdRecord, c *command.Sell, payment uint32) holdfast.Outcome {
	paidSale, hasPaymentRules := c.SaleKind == holdfast.SoldByPayment, e.paymentRules.Enabled()
	// Nothing should be paid for an attempt whose total is zero. If the command reports a payment anyway, it is refused
	// below, which causes the money to be refunded.
	costsNothing := payment != 0 && m.state.payments.At(payment).costsNothing() && m.state.payments.At(payment).Captured == 0
	promo := e.paymentRules.Promo(c.Promo)
	promoValid := promo != nil || c.Promo == (holdfast.PromoCode{})
	total := m.saleTotal(e, h, payment, promo)
	due := total
	if c.SaleKind == holdfast.SoldWithoutCharge {
		due = 0
	}
	switch inPayment := h.State != holdfast.HoldHeld; {
	case !paidSale && inPayment && !(costsNothing && c.SaleKind == holdfast.SoldWithoutCharge):
		return holdfast.HoldInPayment
	case paidSale && (!inPayment || c.Attempt != h.Attempt):
		return holdfast.AttemptStale
	case promoValid && c.Amount != e.money(due) && !faultinject.Active(faultinject.AmountUnchecked):
		return holdfast.AmountMismatch
	case paidSale && !hasPaymentRules && m.findOrderByPayment([]byte(c.Payment)) != 0, paidSale && hasPaymentRules && !m.canAttachRef(payment, c.Payment):
		return holdfast.PaymentReused
	// Refuse to sell without a payment if the total is above zero, and to sell with a payment if the total is zero.
	case promoValid && c.SaleKind == holdfast.SoldWithoutCharge && total != 0, paidSale && costsNothing:
		return holdfast.PaymentRequired
	case !promoValid:
		return holdfast.PromoUnknown
	case promo != nil && !m.canUsePromo(e, promo, m.countsPromo(payment, c.Promo)):
		return holdfast.PromoUsedUp
	case !hasPaymentRules:
		return holdfast.OK
	case paidSale && m.state.pausedAfterRestore:
		return holdfast.PaymentsPaused
	case paidSale && !m.state.payments.At(payment).isOpen():
		return holdfast.AttemptOver
	case paidSale && (c.Mode != e.paymentRules.Mode || c.Account != e.paymentRules.Account):
		return holdfast.PaymentAccountMismatch
	case c.SaleKind == holdfast.SoldByInvoice && !e.paymentRules.AllowInvoices:
		return holdfast.InvoiceRefused
	}
	return holdfast.OK
}

// saleTotal returns the total price of a hold. If there is a payment attempt, that is the price fixed when the attempt
// began. Otherwise it is computed with the event's current fees and tax.
func (m *Machine) saleTotal(e *event, h *holdRecord, payment uint32, promo *eventspec.Promo) int64 {
	switch {
	case payment != 0:
		return m.state.payments.At(payment).Quote.TotalMinor
	case e.paymentRules.Enabled():
		return m.quote(e, h, promo).TotalMinor
	}
	return h.Amount
}

// sellPaid turns a hold into an order once its payment is authorised or, for methods that charge immediately, captured.
func (m *Machine) sellPaid(e *event, slot, payment uint32, ref string) {
	m.attachRef(payment, ref)
	p := m.state.payments.At(payment)
	order := m.makeOrder(e, slot, orderRecord{Kind: holdfast.SoldByPayment}, detailsFromPayment(p), ref)
	m.attachPaymentToOrder(order, payment)
}

// replacePayment attaches another payment to an order whose capture failed.
func (m *Machine) replacePayment(e *event, slot, payment uint32, ref string) {
	m.attachRef(payment, ref)
	order := m.state.holds.At(slot).Order
	m.orderByProviderPaymentID.Remove(container.Hash(m.hashSeed, m.state.orders.At(order).ref()), order)
	o := m.state.orders.Edit(order)
	o.Ref = [holdfast.PaymentRefBytesMax]byte{}
	o.RefBytes = uint8(copy(o.Ref[:], ref))
	m.orderByProviderPaymentID.Add(container.Hash(m.hashSeed, o.ref()), order)
	// Copy the hash of the buyer's email address from the new payment, unless the address on the order has been
	// corrected. A payment that began before the correction still has the wrong address.
	if c := m.state.payments.At(payment).MailHash; c != (holdfast.MailHash{}) && m.state.detailsOf(o).TicketVersion == 0 {
		m.editDetails(order).MailHash = c
	}
	m.holdTimers.Remove(slot)
	m.state.holds.Edit(slot).Deadline = 0
	m.attachPaymentToOrder(order, payment)
}

// attachPaymentToOrder links an order and its payment, and enqueues the capture if the money is not captured yet.
func (m *Machine) attachPaymentToOrder(order, payment uint32) {
	m.dropEffect(m.state.payments.At(payment).Effect)
	p := m.state.payments.Edit(payment)
	p.Order = order
	m.state.orders.Edit(order).Payment = payment
	if p.Capture == holdfast.CaptureAutomatic {
		p.Captured = p.Quote.TotalMinor
		m.setPaymentState(payment, holdfast.PaymentCaptured)
		m.markPaid(order)
	} else {
		m.setPaymentState(payment, holdfast.PaymentCapturing)
		m.state.orders.Edit(order).State = holdfast.OrderCapturing
		m.enqueueEffect(payment, holdfast.EffectCapture, false)
	}
	m.requireBalance(payment)
}

// markPaid sets the order's state to paid, or to refunded if all its seats were refunded before the capture.
func (m *Machine) markPaid(order uint32) {
	o := m.state.orders.Edit(order)
	o.State = holdfast.OrderPaid
	if m.unrefundedUnits(o) == 0 {
		o.State = holdfast.OrderRefunded
		return
	}
	m.notify(order, holdfast.NotificationPaid)
}

// sellWithoutPayment turns a hold into an order that is free of charge or paid by invoice.
func (m *Machine) sellWithoutPayment(e *event, slot, payment uint32, c *command.Sell) {
	h := *m.state.holds.At(slot)
	o := orderRecord{Kind: c.SaleKind, State: holdfast.OrderPaid}
	details := orderDetails{Quote: m.quote(e, &h, e.paymentRules.Promo(c.Promo)), Promo: c.Promo, MailHash: c.MailHash}
	switch {
	case payment != 0:
		p := *m.state.payments.At(payment)
		details, o.CountsPromo = detailsFromPayment(&p), p.CountsPromo
		// The promotion code's use now belongs to the order instead of the payment. Clear the payment's flag, so that
		// deleting the payment does not lower the code's use count.
		m.state.payments.Edit(payment).CountsPromo = false
		m.dropEffect(p.Effect)
		m.dropPayment(payment)
	case c.Promo != (holdfast.PromoCode{}):
		m.incrementPromo(e.index, c.Promo)
		o.CountsPromo = true
	}
	order := m.makeOrder(e, slot, o, details, c.Payment)
	m.notify(order, holdfast.NotificationPaid)
}

func detailsFromPayment(p *paymentRecord) orderDetails {
	return orderDetails{Quote: p.Quote, Promo: p.Promo, MailHash: p.MailHash}
}

// makeOrder turns a hold into an order and marks its seats as sold.
func (m *Machine) makeOrder(e *event, slot uint32, o orderRecord, details orderDetails, ref string) (order uint32) {
	h := m.state.holds.At(slot)
	from, _ := unitStateFor(h.State)
	o.SoldAtMs, o.Hold, o.RefBytes = m.state.wallMs, slot, uint8(len(ref))
	copy(o.Ref[:], ref)
	details.RemainingMinor, details.RemainingFeeMinor = details.Quote.TotalMinor, details.Quote.FeeMinor
	if taxed := details.Quote.SeatsMinor - details.Quote.DiscountMinor + details.Quote.FeeMinor; taxed > 0 {
		// Add the part of the order's tax that is charged on the fees.
		details.RemainingFeeMinor += proportionalShare(details.Quote.TaxMinor, details.Quote.FeeMinor, taxed)
	}
	m.state.setDetails(&o, &details, h.Amount)

	m.unlinkHold(slot)
	sold := m.state.holds.Edit(slot)
	sold.State, sold.Deadline = holdfast.HoldSold, 0
	order = m.addOrder(e, o)
	m.state.holds.Edit(slot).Order = order
	m.transitionUnits(e, slot, from, holdfast.Sold)
	return order
}

// checkRepeatedSale handles a Sell for a hold that is already sold. It returns OK if the command matches the original
// sale.
func (m *Machine) checkRepeatedSale(e *event, h *holdRecord, c *command.Sell) holdfast.Outcome {
	order := m.state.orders.At(h.Order)
	attempt := h.Attempt
	if c.SaleKind != holdfast.SoldByPayment {
		attempt = 0
	}
	total := m.state.detailsOf(order).Quote.TotalMinor
	if order.Payment != 0 {
		total = m.state.payments.At(order.Payment).Quote.TotalMinor
	}
	switch {
	case order.State == holdfast.OrderUnpaid || order.State == holdfast.OrderCancelled:
	case c.SaleKind == order.Kind && c.Attempt == attempt && c.Amount == e.money(total) && c.Payment == string(order.ref()):
		return holdfast.OK
	}
	return holdfast.HoldAlreadySold
}

// The functions below maintain the order table. Orders are never deleted. Paid orders are indexed by their payment
// reference, so that one payment cannot buy two orders.

// findOrderByPayment returns the slot of the order with this payment, or 0 if there is none.
func (m *Machine) findOrderByPayment(ref []byte) uint32 {
	return m.orderByProviderPaymentID.Find(container.Hash(m.hashSeed, ref), func(slot uint32) bool { return bytes.Equal(m.state.orders.At(slot).ref(), ref) })
}

// addOrder stores a new order and returns its index in state.orders. It also ends the buyer's queue and waitlist
// entries.
func (m *Machine) addOrder(e *event, o orderRecord) uint32 {
	slot := m.state.orders.Add(o)
	if o.Kind == holdfast.SoldByPayment {
		m.orderByProviderPaymentID.Add(container.Hash(m.hashSeed, o.ref()), slot)
	}
	e.orderCount++
	buyerSlot := m.state.holds.At(o.Hold).Buyer
	m.orderCounts.increment(buyerSlot)
	if m.state.buyers.At(buyerSlot).QueueEntryState != notInQueue {
		m.finishQueueEntry(m.state.holds.At(o.Hold))
	}
	m.removeFromWaitlist(e, buyerSlot)
	return slot
}
