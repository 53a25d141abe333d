package fsm

import (
	"bytes"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file implements Sell, which turns a hold into an order.

func init() { handleWithHold((*Machine).sell) }

// sell turns a hold into an order. It works even if the sale is paused or closed, since a buyer with a hold may always
// pay. If the event uses a payment provider, it also enqueues the capture of the payment.
func (m *Machine) sell(c *command.Sell) holdfast.Outcome {
	m.justSold = holdfast.HoldID{}
	e, slot, o := m.findCommandHold(c.Event, c.Hold)
	if o != holdfast.OK {
		return o
	}
	h := m.state.holds.At(slot)
	payment := m.currentPayment(h)
	if h.State == holdfast.HoldSold && !m.paysUnpaidOrder(h, c) {
		return m.checkRepeatedSale(e, h, c)
	}
	isOnline := c.SaleKind == holdfast.SoldByPayment || m.state.vouchersPayLink(h, c)
	if !isOnline && h.State == holdfast.HoldHeld && m.state.expectedOf(h) != nil {
		return m.state.expectedOf(h).refusalOfChange()
	}
	if m.isForChange(h.ID) {
		return m.sellChange(e, slot, payment, c)
	}
	if o := m.checkCheckoutOf(h); o != holdfast.OK {
		return o
	}
	quote := m.quoteOfSale(e, h, payment, c)
	if o := m.checkSale(e, h, c, payment, &quote); o != holdfast.OK {
		return o
	}

	traits := m.traitsOfSale(h, payment, c)
	refusal := m.checkTraitsOfHold(e, h, &traits)
	if payment != 0 && c.SaleKind == holdfast.SoldByPayment {
		m.state.payments.Edit(payment).Traits = traits
		if refusal != holdfast.OK { // the buyer's money must not stay reserved until the hold expires
			m.state.payments.Edit(payment).Refusal = refusal
			m.attachRef(payment, c.Payment)
			m.cancelAttempt(e, slot)
		}
	}
	if refusal != holdfast.OK {
		return refusal
	}

	if h.State != holdfast.HoldSold {
		m.justSold = c.Hold
	}
	switch {
	case h.State == holdfast.HoldSold:
		m.replacePayment(slot, payment, c.Payment)
		m.setCaptureDeadline(payment, c.CaptureBeforeMs)
	case c.SaleKind == holdfast.SoldByPayment && e.paymentRules.Enabled():
		m.sellPaid(e, slot, payment, c.Payment)
		m.setCaptureDeadline(payment, c.CaptureBeforeMs)
	default:
		m.sellWithoutPayment(e, slot, payment, c, &quote)
	}
	return holdfast.OK
}

// traitsOfSale returns the traits that a hold's order would have. payment is the slot of its current attempt, or 0.
func (m *Machine) traitsOfSale(h *holdRecord, payment paymentSlot, c *command.Sell) holdfast.Traits {
	switch {
	case c.SaleKind.ByStaff():
		return noTraits
	case h.State == holdfast.HoldSold:
		return m.state.traitsToPayAgain(h, c.Traits[holdfast.Card])
	case payment == 0:
		return m.traitsOfBuyer(m.state.events[h.Event], h, c.Traits)
	}
	traits := m.state.payments.At(payment).Traits
	if c.SaleKind == holdfast.SoldByPayment {
		traits[holdfast.Card] = c.Traits[holdfast.Card]
	}
	return traits
}

// paysUnpaidOrder reports whether the command is a new payment for an order whose capture failed.
func (m *Machine) paysUnpaidOrder(h *holdRecord, c *command.Sell) bool {
	return m.state.orders.At(h.Order).State == holdfast.OrderUnpaid && c.SaleKind == holdfast.SoldByPayment
}

// checkSale returns OK if the Sell command c is valid for the hold, and otherwise the reason for refusing it. quote is
// that of quoteOfSale.
func (m *Machine) checkSale(
	e *event, h *holdRecord, c *command.Sell, payment paymentSlot, quote *eventspec.Quote,
) holdfast.Outcome {
	paidSale := c.SaleKind == holdfast.SoldByPayment
	hasPaymentRules := e.paymentRules.Enabled()
	// Nothing should be paid for an attempt whose total is zero. If the command reports a payment anyway, it is refused
	// below, which causes the money to be refunded.
	costsNothing := payment != 0 && m.state.payments.At(payment).costsNothing() &&
		m.state.payments.At(payment).Captured == 0
	promo := m.checkPromo(m.dateOfPromo(e, h, c.Promo), c.Promo, payment)
	promoValid := promo != holdfast.PromoUnknown
	total := m.saleTotal(e, h, payment, c, quote)
	due := total
	if c.SaleKind == holdfast.SoldWithoutCharge {
		due = 0
	}
	switch inPayment := h.State != holdfast.HoldHeld; {
	case !paidSale && inPayment && !(costsNothing && c.SaleKind == holdfast.SoldWithoutCharge):
		return holdfast.HoldInPayment
	case paidSale && (!inPayment || c.Attempt != h.Attempt):
		return holdfast.AttemptStale
	case c.SaleKind == holdfast.SoldByInvoice && m.isInBasket(h.ID):
		return holdfast.NotForBasket
	case e.donationOf(h) > 0 && (c.SaleKind == holdfast.SoldByInvoice || c.SaleKind == holdfast.SoldComplimentary):
		return holdfast.DonationNotAllowed
	case promoValid && c.Amount != e.money(due):
		return holdfast.AmountMismatch
	case paidSale && !hasPaymentRules && m.findOrderByPayment([]byte(c.Payment)) != 0,
		paidSale && hasPaymentRules && !m.canAttachRef(payment, c.Payment):
		return holdfast.PaymentReused
	// Refuse to sell without a payment if the total is above zero, and to sell with a payment if the total is zero.
	case promoValid && c.SaleKind == holdfast.SoldWithoutCharge && total != 0, paidSale && costsNothing:
		return holdfast.PaymentRequired
	case promo != holdfast.OK:
		return promo
	case !hasPaymentRules:
		return holdfast.OK
	case paidSale && !m.state.payments.At(payment).isOpen():
		return holdfast.AttemptOver
	case paidSale && (c.Mode != e.paymentRules.Mode || c.Account != e.paymentRules.Account):
		return holdfast.PaymentAccountMismatch
	case c.SaleKind == holdfast.SoldByInvoice && !e.paymentRules.AllowInvoices:
		return holdfast.InvoiceRefused
	}
	return holdfast.OK
}

// quoteOfSale returns the bill of a hold. If there is a payment attempt, that is the bill fixed when the attempt began.
// Otherwise it is computed with the event's current fees and tax.
func (m *Machine) quoteOfSale(e *event, h *holdRecord, payment paymentSlot, c *command.Sell) eventspec.Quote {
	if payment != 0 {
		return m.state.payments.At(payment).Quote
	}
	return m.quote(e, h, c.Discount())
}

// saleTotal returns the price of a hold, less its vouchers. quote is that of quoteOfSale.
func (m *Machine) saleTotal(e *event, h *holdRecord, payment paymentSlot, c *command.Sell, quote *eventspec.Quote) int64 {
	switch {
	case payment != 0:
		return m.state.payments.At(payment).chargeMinor()
	case e.paymentRules.Enabled(), c.SaleKind.ByStaff():
		return quote.TotalMinor - m.state.voucherPart(h, quote.TotalMinor)
	}
	return m.plainPrice(h)
}

// sellPaid turns a hold into an order once its payment is authorised or, for methods that charge immediately, captured.
func (m *Machine) sellPaid(e *event, slot holdSlot, payment paymentSlot, ref string) {
	m.attachRef(payment, ref)
	p := m.state.payments.At(payment)
	basket := m.beginBasketSale(p.Hold, holdfast.Discount{})
	if basket != nil {
		p = new(*p)
		p.Quote = basket.quotes[0]
	}
	order := m.makePaidOrder(e, slot, p, ref)
	m.sellRestOfBasket(basket, order, true)
	m.attachPaymentToOrder(order, payment)
	m.record(order, changeSold.of(noTickets, 0))
	m.announceBasket(basket)
}

// replacePayment attaches another payment to an order whose capture failed.
func (m *Machine) replacePayment(slot holdSlot, payment paymentSlot, ref string) {
	m.attachRef(payment, ref)
	order := m.state.holds.At(slot).Order
	m.orderByProviderPaymentID.Remove(container.Hash(m.hashSeed, m.state.orders.At(order).ref()), order)
	o := m.state.orders.Edit(order)
	o.Ref = [holdfast.PaymentRefBytesMax]byte{}
	o.RefBytes = uint8(copy(o.Ref[:], ref))
	m.orderByProviderPaymentID.Add(container.Hash(m.hashSeed, o.ref()), order)
	// Copy the hash of the buyer's email address from the new payment, unless the address on the order has been
	// corrected. A payment that began before the correction still has the wrong address.
	if c := m.state.payments.At(payment).EmailHash; c != (holdfast.EmailHash{}) &&
		m.state.purchaseOf(o).TicketVersion == 0 {
		m.setEmailHash(order, c)
	}
	if traits := m.state.payments.At(payment).Traits; traits != *m.state.traitsOf(o) {
		m.setTraits(order, traits)
	}
	m.holdTimers.Remove(slot)
	m.state.holds.Edit(slot).Deadline = 0
	value := m.state.valueOf(o)
	m.book(order, m.state.newEntry(order, holdfast.LedgerSale, value.remaining, &orderValue{}, &value))
	m.attachPaymentToOrder(order, payment)
	m.record(order, changePaidAgain.of(value.open, value.remaining))
}

// attachPaymentToOrder links an order and its payment, and enqueues the capture if the money is not captured yet.
func (m *Machine) attachPaymentToOrder(order orderSlot, payment paymentSlot) {
	m.dropEffect(m.state.payments.At(payment).Effect)
	p := m.state.payments.Edit(payment)
	p.Order = order
	m.state.orders.Edit(order).Payment = payment
	if p.Capture == holdfast.CaptureAutomatic {
		p.Captured = p.chargeMinor()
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
func (m *Machine) markPaid(order orderSlot) {
	o := m.state.orders.Edit(order)
	o.State = holdfast.OrderPaid
	if o.Details != 0 && m.state.openTickets(o).isEmpty() {
		o.State = holdfast.OrderRefunded
	}
	m.noteResalesOf(order)
}

// sellWithoutPayment turns a hold into an order that has no payment in the shard: it is free of charge, paid by
// vouchers, sold by staff, or the event has no payment rules.
func (m *Machine) sellWithoutPayment(e *event, slot holdSlot, payment paymentSlot, c *command.Sell, quote *eventspec.Quote) {
	h := *m.state.holds.At(slot)
	o := orderRecord{Kind: c.SaleKind, State: holdfast.OrderPaid}
	details := orderDetails{Quote: *quote, Promo: c.Promo}
	address := c.EmailHash
	voucherMinor := m.state.voucherPart(&h, details.Quote.TotalMinor)
	basket := m.beginBasketSale(h.ID, c.Discount())
	var traits holdfast.Traits
	if c.SaleKind.ByStaff() {
		o.Cashier = m.state.cashierNumber(e, m.author)
	} else {
		traits = m.traitsOfBuyer(e, &h, c.Traits)
	}
	switch {
	case payment != 0:
		p := *m.state.payments.At(payment)
		details = detailsFromPayment(&p)
		voucherMinor = p.VoucherMinor
		address = p.EmailHash
		traits = p.Traits
		o.CountsPromo = p.CountsPromo
		// The promotion code's use now belongs to the order instead of the payment. Clear the payment's flag, so that
		// deleting the payment does not lower the code's use count.
		m.state.payments.Edit(payment).CountsPromo = false
		m.dropEffect(p.Effect)
		m.dropPayment(payment)
	case c.Promo != (holdfast.PromoCode{}):
		m.incrementPromo(e.index, c.Promo)
		o.CountsPromo = true
	}
	if basket != nil {
		details.Quote = basket.quotes[0]
	}
	m.state.payByVouchers(e, h.ID, voucherMinor, &details)
	isInvoice := c.SaleKind.ByStaff() && c.InvoiceOpen && details.Quote.TotalMinor > voucherMinor
	if isInvoice {
		m.state.expectPayment(&details)
	}
	if voucherMinor > 0 && !c.SaleKind.ByStaff() {
		o.Kind = holdfast.SoldByVoucher
	}
	o.Purchase = m.beginPurchase(e, address, traits)
	order := m.makeOrder(e, slot, o, details, c.Payment)
	m.sellRestOfBasket(basket, order, false)
	kind := changeSold
	if isInvoice {
		m.updateAttention(order)
		kind = changeInvoiced
	}
	m.record(order, kind.of(noTickets, 0))
	m.announceBasket(basket)
}

func detailsFromPayment(p *paymentRecord) orderDetails {
	return orderDetails{Quote: p.Quote, Promo: p.Promo}
}

// makePaidOrder is makeOrder for the first order of a purchase, which a payment at the provider buys.
func (m *Machine) makePaidOrder(e *event, slot holdSlot, p *paymentRecord, ref string) orderSlot {
	o := orderRecord{Purchase: m.beginPurchase(e, p.EmailHash, p.Traits), Kind: holdfast.SoldByPayment}
	details := detailsFromPayment(p)
	m.state.payByVouchers(e, p.Hold, p.VoucherMinor, &details)
	return m.makeOrder(e, slot, o, details, ref)
}

// makeOrder turns a hold into an order with tickets, and marks its seats as sold.
func (m *Machine) makeOrder(
	e *event, slot holdSlot, o orderRecord, details orderDetails, ref string,
) (order orderSlot) {
	h := m.state.holds.At(slot)
	from, _ := unitStateFor(h.State)
	if x := m.state.expectedOf(h); x != nil {
		m.settleExpected(e, x, &o, &details)
	}
	o.SoldAtMs = m.state.wallMs
	o.Hold = slot
	o.RefBytes = uint8(len(ref))
	copy(o.Ref[:], ref)
	details.DonationMinor = details.Quote.DonationMinor
	details.RemainingMinor = details.Quote.TotalMinor - details.DonationMinor
	o.Tickets = m.issueTickets(e, h, &details.Quote)
	if o.Kind == holdfast.SoldComplimentary {
		m.state.markAsGifts(&o)
	}
	o.Code = m.newOrderCode(e, h.ID)
	if details.Quote.TotalMinor > 0 {
		o.Receipt = m.state.nextReceipt(e)
	}
	if e.spec.Vouchers.Enabled {
		m.fixVoucherExpiry(e, &details)
	}
	m.state.setDetails(&o, &details, h.Amount)

	m.unlinkHold(slot)
	sold := m.state.holds.Edit(slot)
	sold.State = holdfast.HoldSold
	sold.Deadline = 0
	sold.UsualDeadline = 0
	sold.DonationMinor = 0
	order = m.addOrder(e, o)
	m.state.holds.Edit(slot).Order = order
	m.transitionUnits(e, slot, from, holdfast.Sold)
	if e.season != nil {
		m.addSeasonTickets(e, order)
	}
	m.endVoucherUses(e, sold.ID, order)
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
	details := m.state.detailsOf(order)
	voucherMinor, _ := m.state.paidByVouchers(&details)
	total := details.Quote.TotalMinor - voucherMinor
	for _, other := range m.state.restOfBasket(order) {
		total += m.state.detailsOf(m.state.orders.At(other)).Quote.TotalMinor
	}
	isSameKind := c.SaleKind == order.Kind || c.SaleKind == holdfast.SoldWithoutCharge && order.Kind == holdfast.SoldByVoucher
	if order.Payment != 0 {
		total = m.state.payments.At(order.Payment).chargeMinor()
	}
	switch {
	case order.State == holdfast.OrderUnpaid || order.State == holdfast.OrderCancelled:
	case isSameKind && c.Attempt == attempt && c.Amount == e.money(total) && c.Payment == string(order.ref()):
		return holdfast.OK
	}
	return holdfast.HoldAlreadySold
}

// The functions below maintain the order table. Orders are never deleted. Paid orders are indexed by their payment
// reference, so that one payment cannot buy two orders.

// findOrderByPayment returns the slot of the order with this payment, or 0 if there is none.
func (m *Machine) findOrderByPayment(ref []byte) orderSlot {
	return m.orderByProviderPaymentID.Find(container.Hash(m.hashSeed, ref), func(slot orderSlot) bool {
		return bytes.Equal(m.state.orders.At(slot).ref(), ref)
	})
}

// addOrder stores a new order and returns its slot. It also ends the buyer's queue and waitlist
// entries.
func (m *Machine) addOrder(e *event, o orderRecord) orderSlot {
	o.Person = m.personForOrder(m.state.holds.At(o.Hold).ID)
	slot := m.state.orders.Add(o)
	m.indexOrderCode(slot)
	if o.hasPaymentRef() {
		m.orderByProviderPaymentID.Add(container.Hash(m.hashSeed, o.ref()), slot)
	}
	e.orders = append(e.orders, slot)
	m.state.indexNewOrder(slot)
	m.orderChanged(slot)
	buyer := m.state.holds.At(o.Hold).Buyer
	m.orderCounts.increment(buyer)
	m.updateEntriesAfterHold(m.state.holds.At(o.Hold), holdfast.OK)
	m.removeFromWaitlist(e, buyer)
	m.offerAgain(e)
	if e.renewal != nil {
		m.markClaimed(e, m.state.orders.At(slot))
	}
	return slot
}
