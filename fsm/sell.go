package fsm

import (
	"bytes"
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
	"github.com/holdfast-db/holdfast/fsm/seating"
)

// sell turns a hold into an order. The state of the sale does not matter: a buyer with a hold may always pay. With
// Checkout rules, the same log entry puts the capture into the outbox.
func (m *Machine) sell(c *command.Sell) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot, o := m.findEventHold(e, c.Hold)
	if o != holdfast.OK {
		return o
	}
	h := m.state.holds.At(slot)
	payment := m.currentPayment(h)
	if h.State == holdfast.HoldSold && !m.paysUnpaidOrder(h, c) {
		return m.repeatSale(e, h, c)
	}
	if o := m.checkSale(e, h, c, payment); o != holdfast.OK {
		return o
	}

	switch {
	case h.State == holdfast.HoldSold:
		m.replacePayment(e, slot, payment, c.Payment)
		m.setCaptureDeadline(payment, c.CaptureBeforeMs)
	case !e.checkout.Enabled():
		m.makeOrder(e, slot, orderRecord{Kind: c.SaleKind, State: holdfast.OrderPaid}, defaultTotals(h.Amount), c.Payment)
	case c.SaleKind == command.SoldByPayment:
		m.sellPaid(e, slot, payment, c.Payment)
		m.setCaptureDeadline(payment, c.CaptureBeforeMs)
	default:
		m.sellWithoutPayment(e, slot, payment, c)
	}
	return holdfast.OK
}

// paysUnpaidOrder reports whether the command is a new payment for an order whose capture failed.
func (m *Machine) paysUnpaidOrder(h *holdRecord, c *command.Sell) bool {
	return m.state.orders.At(h.Order).State == holdfast.OrderUnpaid && c.SaleKind == command.SoldByPayment
}

// checkSale returns OK if the hold may be sold in this way.
func (m *Machine) checkSale(e *event, h *holdRecord, c *command.Sell, payment uint32) holdfast.Outcome {
	paid, rules := c.SaleKind == command.SoldByPayment, e.checkout.Enabled()
	// An attempt with a zero total never reaches the provider. If money is reported for it anyway, the money is
	// refunded.
	free := payment != 0 && m.state.payments.At(payment).isFree() && m.state.payments.At(payment).Captured == 0
	promo := e.checkout.Promo(c.Promo)
	known := promo != nil || c.Promo == (holdfast.PromoCode{})
	total := m.saleTotal(e, h, payment, promo)
	due := total
	if c.SaleKind == command.SoldFree {
		due = 0
	}
	switch inPayment := h.State != holdfast.HoldOpen; {
	case !paid && inPayment && !(free && c.SaleKind == command.SoldFree):
		return holdfast.HoldInPayment
	case paid && (!inPayment || c.Attempt != h.Attempt):
		return holdfast.AttemptStale
	case known && c.Amount != e.money(due) && !faultinject.Active(faultinject.AmountUnchecked):
		return holdfast.AmountMismatch
	case paid && !rules && m.findOrderByPayment([]byte(c.Payment)) != 0, paid && rules && !m.canAttachRef(payment, c.Payment):
		return holdfast.PaymentReused
	case known && c.SaleKind == command.SoldFree && total != 0, paid && free: // the kind of sale does not fit the price
		return holdfast.PaymentRequired
	case !known:
		return holdfast.PromoUnknown
	case promo != nil && !m.canUsePromo(e, promo, m.countsPromo(payment, c.Promo)):
		return holdfast.PromoUsedUp
	case !rules:
		return holdfast.OK
	case paid && m.state.suspended:
		return holdfast.PaymentsPaused
	case paid && !m.state.payments.At(payment).isOpen():
		return holdfast.AttemptOver
	case paid && (c.Mode != e.checkout.Mode || c.Account != e.checkout.Account):
		return holdfast.PaymentAccountMismatch
	case c.SaleKind == command.SoldByInvoice && !e.checkout.Invoices:
		return holdfast.InvoiceRefused
	}
	return holdfast.OK
}

// saleTotal returns the price of a sale: fixed by its payment attempt, or by the current rules if there is none.
func (m *Machine) saleTotal(e *event, h *holdRecord, payment uint32, promo *command.Promo) int64 {
	switch {
	case payment != 0:
		return m.state.payments.At(payment).Quote.TotalMinor
	case e.checkout.Enabled():
		return m.quote(e, h, promo, m.rules).TotalMinor
	}
	return h.Amount
}

// sellPaid sells a hold whose payment was authorised, or captured at once.
func (m *Machine) sellPaid(e *event, slot, payment uint32, ref string) {
	m.attachRef(payment, ref)
	p := m.state.payments.At(payment)
	order := m.makeOrder(e, slot, orderRecord{Kind: command.SoldByPayment}, totalsOfPayment(p), ref)
	m.attachPaymentToOrder(order, payment)
}

// replacePayment attaches another payment to an order whose capture failed.
func (m *Machine) replacePayment(e *event, slot, payment uint32, ref string) {
	m.attachRef(payment, ref)
	order := m.state.holds.At(slot).Order
	m.byPayment.Remove(container.Hash(m.seed, m.state.orders.At(order).ref()), order)
	o := m.state.orders.Edit(order)
	o.Ref = [holdfast.PaymentRefBytesMax]byte{}
	o.RefBytes = uint8(copy(o.Ref[:], ref))
	m.byPayment.Add(container.Hash(m.seed, o.ref()), order)
	if c := m.state.payments.At(payment).Contact; c != (holdfast.ContactID{}) {
		m.editTotals(order).Contact = c
	}
	m.deadlines.Remove(slot)
	m.state.holds.Edit(slot).Deadline = 0
	m.attachPaymentToOrder(order, payment)
}

// attachPaymentToOrder links an order and its payment, and enqueues the capture if the money is not captured yet.
func (m *Machine) attachPaymentToOrder(order, payment uint32) {
	m.dropEffect(m.state.payments.At(payment).Effect)
	p := m.state.payments.Edit(payment)
	p.Order = order
	m.state.orders.Edit(order).Payment = payment
	if p.Capture == holdfast.CaptureAtOnce {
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

// markPaid sets the order's state to paid, or to refunded if all its units were refunded before the capture.
func (m *Machine) markPaid(order uint32) {
	o := m.state.orders.Edit(order)
	o.State = holdfast.OrderPaid
	if m.unrefundedUnits(o) == 0 {
		o.State = holdfast.OrderRefunded
		return
	}
	m.notify(order, holdfast.NotificationPaid)
}

// sellWithoutPayment sells without a payment: free or by invoice.
func (m *Machine) sellWithoutPayment(e *event, slot, payment uint32, c *command.Sell) {
	h := *m.state.holds.At(slot)
	o := orderRecord{Kind: c.SaleKind, State: holdfast.OrderPaid}
	totals := orderTotals{Quote: m.quote(e, &h, e.checkout.Promo(c.Promo), m.rules), Promo: c.Promo, Contact: c.Contact}
	switch {
	case payment != 0:
		p := *m.state.payments.At(payment)
		totals, o.CountsPromo = totalsOfPayment(&p), p.CountsPromo
		m.state.payments.Edit(payment).CountsPromo = false // the order counts the code's use from now on
		m.dropEffect(p.Effect)
		m.dropPayment(payment)
	case c.Promo != (holdfast.PromoCode{}):
		m.incrementPromo(e.index, c.Promo)
		o.CountsPromo = true
	}
	order := m.makeOrder(e, slot, o, totals, c.Payment)
	m.notify(order, holdfast.NotificationPaid)
}

// totalsOfPayment returns the totals of an order that this payment buys.
func totalsOfPayment(p *paymentRecord) orderTotals {
	return orderTotals{Quote: p.Quote, Promo: p.Promo, Contact: p.Contact}
}

// makeOrder turns a hold into an order and marks its units as sold.
func (m *Machine) makeOrder(e *event, slot uint32, o orderRecord, totals orderTotals, ref string) (order uint32) {
	h := m.state.holds.At(slot)
	from, _ := unitState(h.State)
	o.SoldAtMs, o.Hold, o.RefBytes = m.state.wallMs, slot, uint8(len(ref))
	copy(o.Ref[:], ref)
	totals.Remaining, totals.Fee = totals.Quote.TotalMinor, totals.Quote.FeeMinor
	if taxed := totals.Quote.SeatsMinor - totals.Quote.DiscountMinor + totals.Quote.FeeMinor; taxed > 0 {
		totals.Fee += proportionalShare(totals.Quote.TaxMinor, totals.Quote.FeeMinor, taxed) // plus the tax on the fees
	}
	m.state.setTotals(&o, &totals, h.Amount)

	m.unlinkHold(slot)
	sold := m.state.holds.Edit(slot)
	sold.State, sold.Deadline = holdfast.HoldSold, 0
	order = m.addOrder(e, o)
	m.state.holds.Edit(slot).Order = order
	m.moveUnits(e, slot, from, holdfast.Sold)
	return order
}

// repeatSale handles a Sell for a hold that is already sold. It returns OK if the command matches the original sale.
func (m *Machine) repeatSale(e *event, h *holdRecord, c *command.Sell) holdfast.Outcome {
	order := m.state.orders.At(h.Order)
	attempt := h.Attempt
	if c.SaleKind != command.SoldByPayment {
		attempt = 0
	}
	total := m.state.totalsOf(order).Quote.TotalMinor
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

// The table of orders. Orders are never deleted. A paid order is in the index by the payment's reference, so that a
// payment cannot buy two orders.

// findOrderByPayment returns the slot of the order with this payment; 0 if there is none.
func (m *Machine) findOrderByPayment(ref []byte) uint32 {
	return m.byPayment.Find(container.Hash(m.seed, ref), func(slot uint32) bool { return bytes.Equal(m.state.orders.At(slot).ref(), ref) })
}

// addOrder adds an order to the table.
func (m *Machine) addOrder(e *event, o orderRecord) uint32 {
	slot := m.state.orders.Add(o)
	if o.Kind == command.SoldByPayment {
		m.byPayment.Add(container.Hash(m.seed, o.ref()), slot)
	}
	e.orders++
	buyer := m.state.holds.At(o.Hold).Buyer
	m.orderCounts.count(buyer)
	if m.state.buyers.At(buyer).EntryState != notInQueue {
		m.finishQueueEntry(m.state.holds.At(o.Hold))
	}
	m.leaveWaitlistSlot(e, buyer)
	return slot
}

// Payments that the provider reports, and that no Sell has turned into an order.

// reportUnmatchedPayment handles money at the provider that has no order. The payment's reference identifies it, so
// each payment is handled once, and the payment of an order is never touched.
func (m *Machine) reportUnmatchedPayment(c *command.ReportUnmatchedPayment) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	payment := m.findUnmatched(c)
	switch {
	case c.Amount.Currency != e.spec.Currency:
		return holdfast.AmountMismatch
	case payment != 0 && m.state.payments.At(payment).Event != e.index:
		return holdfast.PaymentReused
	case !e.checkout.Enabled() || c.Mode != e.checkout.Mode || c.Account != e.checkout.Account:
		return holdfast.PaymentAccountMismatch
	case payment != 0 && m.isMatched(payment):
		return holdfast.PaymentInUse
	}

	if payment == 0 {
		payment = m.addPayment(m.unmatchedPayment(e, c))
	}
	m.attachRef(payment, c.Payment)
	switch p := m.state.payments.At(payment); {
	case p.State == holdfast.PaymentCaptured || p.State == holdfast.PaymentReturned: // handled before
	case c.Captured:
		m.captureUnmatched(payment, c.Amount.AmountMinor)
	case p.State != holdfast.PaymentVoidPending:
		m.setPaymentState(payment, holdfast.PaymentVoidPending)
		m.enqueueEffect(payment, holdfast.EffectVoid, false)
	}
	return holdfast.OK
}

// unmatchedPayment builds the record for a payment that belongs to no known attempt.
func (m *Machine) unmatchedPayment(e *event, c *command.ReportUnmatchedPayment) paymentRecord {
	return paymentRecord{Hold: c.Hold, Attempt: c.Attempt, Event: e.index, Unmatched: true, State: holdfast.PaymentVoided, Capture: holdfast.CaptureManual,
		Quote: command.Quote{TotalMinor: c.Amount.AmountMinor}}
}

func (m *Machine) fillUnmatchedPaymentResult(c *command.ReportUnmatchedPayment, o holdfast.Outcome) {
	if payment := m.findUnmatched(c); payment != 0 && o == holdfast.OK {
		if p := m.state.payments.At(payment); p.Effect != 0 {
			m.output.result.Effect = m.state.effects.At(p.Effect).ID
		}
		m.fillHold(c.Hold)
	}
}

// findUnmatched finds the reported payment: by its reference, or by its attempt if that has no reference yet.
func (m *Machine) findUnmatched(c *command.ReportUnmatchedPayment) uint32 {
	if slot := m.findPaymentByRef([]byte(c.Payment)); slot != 0 {
		return slot
	}
	if slot := m.findAttempt(c.Hold, c.Attempt); slot != 0 && m.state.payments.At(slot).RefBytes == 0 && !m.state.payments.At(slot).isFree() {
		return slot
	}
	return 0
}

// isMatched reports whether the payment has an order or can still get one.
func (m *Machine) isMatched(payment uint32) bool {
	p := m.state.payments.At(payment)
	return p.isOpen() || p.Order != 0
}

// captureUnmatched records captured money without an order. It sells the same seats if possible, otherwise it enqueues
// a refund.
func (m *Machine) captureUnmatched(payment uint32, amount int64) {
	p := *m.state.payments.At(payment)
	m.dropEffect(p.Effect)
	m.state.payments.Edit(payment).Captured = amount
	m.setPaymentState(payment, holdfast.PaymentCaptured)
	if !p.Unmatched { // a hold waits only for payments of its own attempts
		m.expireWaitingHold(p.Hold, p.Attempt)
	}
	if m.sellFromLatePayment(payment) {
		return
	}
	m.deleteUnneededPerson(p.Hold)
	m.state.payments.Edit(payment).Owed = amount
	m.requireBalance(payment)
	m.enqueueRefund(payment)
}

// sellFromLatePayment sells the seats of a payment that arrived after its hold had ended, if all conditions of a new
// hold are met: the sale is open, the seats are free and the event's rules allow this choice of seats, the buyer's
// limit is not exceeded, and the amount is correct. The cool-down does not apply, since it is meant for holds without
// payment.
func (m *Machine) sellFromLatePayment(payment uint32) bool {
	p := *m.state.payments.At(payment)
	e := m.state.events[p.Event]
	if p.Seats == 0 || p.Captured != p.Quote.TotalMinor || m.findHold(p.Hold) != 0 || e.sale != holdfast.SaleOpen || e.audience != command.ForEveryone {
		return false
	}
	seats, types := m.state.attemptSeats(&p)
	if slices.ContainsFunc(types, e.needsCode) { // the access code was released when the hold ended
		return false
	}
	price := int64(0)
	for i, unit := range seats {
		price += e.prices[p.Prices][int(e.units.Tier(unit))*e.priceTypes+int(types[i])]
	}
	if m.rules >= 3 && price != p.Quote.SeatsMinor { // the seats have since moved to a different tier
		return false
	}
	selections, tickets := e.units.Reselect(seats), e.units.Tickets(seats)
	allocation := e.units.Allocation(seats[0])
	buyer := m.findBuyer(e, p.Buyer)
	if o := m.checkBuyer(e, buyer, tickets); o != holdfast.OK && o != holdfast.BuyerCoolingDown {
		return false
	}
	if buyer != 0 && tickets > e.remainingLimit(m.state.buyers.At(buyer).Units) {
		return false
	}
	if promo := e.checkout.Promo(p.Promo); p.Promo != (holdfast.PromoCode{}) && (promo == nil || !m.canUsePromo(e, promo, false)) {
		return false
	}
	if m.picker.Pick(&e.units, &seating.Request{Allocation: allocation, Selections: selections, NoOrphans: e.rules.NoOrphans}) != holdfast.OK {
		return false
	}

	copy(seats, m.picker.Units) // extras may have been replaced by equivalent units
	for i, unit := range seats {
		e.units.SetPriceType(unit, types[i])
	}
	if buyer == 0 {
		buyer = m.addBuyer(e, p.Buyer)
	}
	slot := m.addHold(holdRecord{
		ID: p.Hold, Deadline: m.state.clock + 1, Amount: e.price(p.Prices, seats), Buyer: buyer, Event: e.index, Prices: p.Prices,
		Attempt: p.Attempt, Count: p.SeatCount, State: holdfast.HoldOpen,
	})
	m.assignUnits(e, slot, seats)
	m.state.buyers.Edit(buyer).Units += tickets
	m.addPromoUse(payment)
	order := m.makeOrder(e, slot, orderRecord{Kind: command.SoldByPayment}, totalsOfPayment(&p), string(p.ref()))
	m.state.payments.Edit(payment).Order = order
	m.state.orders.Edit(order).Payment = payment
	m.requireBalance(payment)
	m.markPaid(order)
	return true
}

// dispute records a chargeback. While it is open the ticket is suspended and refunds wait. A lost amount is taken from
// the order's value first, then from kept fees, then from pending refunds that are not in progress.
func (m *Machine) dispute(c *command.Dispute) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findPaymentByRef([]byte(c.Payment))
	known := slot != 0 && m.state.payments.At(slot).Event == e.index
	switch {
	case known && (c.Amount.Currency != e.spec.Currency || c.Amount.AmountMinor > m.state.payments.At(slot).capturedOrCapturing()):
		return holdfast.AmountMismatch
	case !known:
		return holdfast.PaymentUnknown
	}
	p := m.state.payments.At(slot)
	if p.State != holdfast.PaymentCaptured && p.State != holdfast.PaymentReturned {
		return holdfast.OrderNotPaid
	}
	if p.Dispute == holdfast.DisputeLost || p.Dispute == c.State {
		return holdfast.OK
	}

	m.state.payments.Edit(slot).Dispute = c.State
	if effect := p.Effect; effect != 0 {
		if c.State == holdfast.DisputeOpened {
			m.deadLetter(effect)
		} else {
			m.requeueEffect(effect)
		}
	}
	if c.State == holdfast.DisputeLost {
		m.recordChargeback(slot, c.Amount.AmountMinor)
	}
	if p := m.state.payments.At(slot); p.Order != 0 && c.State == holdfast.DisputeOpened {
		m.notify(p.Order, holdfast.NotificationDisputed)
	}
	m.enqueueRefund(slot)
	m.requireBalance(slot)
	return holdfast.OK
}

func (m *Machine) fillDisputeResult(c *command.Dispute, o holdfast.Outcome) {
	if slot := m.findPaymentByRef([]byte(c.Payment)); slot != 0 && o == holdfast.OK {
		m.fillHold(m.state.payments.At(slot).Hold)
	}
}

// recordChargeback records the amount that a bank reversed.
func (m *Machine) recordChargeback(payment uint32, amount int64) {
	m.state.payments.Edit(payment).ChargedBack += amount
	m.deductFromPayment(payment, amount)
}

// deductFromPayment subtracts money that the buyer got back without the shard initiating it: from the order's value,
// then from kept fees, then from refunds that are not requested yet. The rest is overdrawn.
func (m *Machine) deductFromPayment(payment uint32, amount int64) {
	p := m.state.payments.Edit(payment)
	take := func(from *int64, most int64) {
		n := min(amount, most)
		*from, amount = *from-n, amount-n
	}
	if p.Order != 0 {
		totals := m.editTotals(p.Order)
		take(&totals.Remaining, totals.Remaining)
		totals.Fee = min(totals.Fee, totals.Remaining)
	}
	take(&p.Kept, p.Kept)
	onItsWay := p.EarlierRefunds
	if p.Effect != 0 {
		onItsWay += m.state.effects.At(p.Effect).Amount
	}
	take(&p.Owed, p.Owed-onItsWay)
	p.Overdrawn += amount
}
