package fsm

import (
	"cmp"
	"math/bits"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file implements refunds.

// refund records a refund of tickets or of an amount. Their seats go back on sale at once, without waiting for the money
// to reach the buyer, or else are blocked.
func (m *Machine) refund(c *command.Refund) holdfast.Outcome {
	claim, outcome := m.claimRefund(c)
	if outcome != holdfast.OK {
		return outcome
	}
	payer, _ := m.payerOf(claim.named, 0)
	plan, outcome := m.checkClaim(c, &claim, payer)
	if outcome != holdfast.OK {
		return outcome
	}
	if claim.used != 0 && !c.EvenIfUsed {
		return holdfast.TicketUsed
	}

	toBlock := claim.inside
	if !c.ReturnSeats {
		toBlock = claim.selected
	}
	toBlock &^= m.state.detailsOf(m.state.orders.At(claim.named)).Returned
	paidOut := m.state.payoutOf(c, m.state.orders.At(plan.order))
	m.applyRefund(&plan, paidOut.isManual())
	if paidOut.isManual() && claim.settlesDue(c, payer) {
		m.settleManualRefundDue(&plan)
	}
	if paidOut.isManual() && plan.owed > 0 {
		m.recordManualRefund(&plan, paidOut)
	} else {
		m.notifyOfRefundWithoutMoney(&plan)
	}
	m.finishRefund(&plan, !c.NoTickets)
	for index, t := range m.state.ticketsOf(m.state.orders.At(claim.named)) {
		if toBlock.has(index) {
			m.transitionUnit(m.event(c.Event), t.Seat, holdfast.Free, holdfast.Blocked, 0)
		}
	}
	return holdfast.OK
}

// settlesDue reports whether a manual refund also pays out what the organizer still owes the payer, as after a
// cancellation. A refund of chosen tickets does not, nor one of tickets that have left the payer's date.
func (claim *RefundClaim) settlesDue(c *command.Refund, payer uint32) bool {
	if c.NoTickets {
		return c.Amount.AmountMinor == 0
	}
	return len(c.Seats) == 0 && (claim.named == payer || claim.selected == 0)
}

// finishRefund updates the orders of a refund that is recorded, and puts the seats back on sale if returnSeats is set.
func (m *Machine) finishRefund(plan *refundPlan, returnSeats bool) {
	slot := m.state.orders.At(plan.order).Hold
	if plan.named != plan.order {
		m.voidMovedTickets(plan.named, plan.selected, returnSeats)
	} else if returnSeats {
		m.returnSeats(slot, plan.selected)
	}
	m.updateRefundedOrder(slot)
}

// A payout says how staff pay out a refund themselves. It is zero if the provider makes the refund.
type payout struct {
	way       holdfast.PaymentWay
	reference string
}

func (p payout) isManual() bool { return p.way != 0 }

// payoutOf returns the payout of a refund. Money that staff have taken always goes back by hand: in the way in which it came,
// unless the command names another.
func (s *state) payoutOf(c *command.Refund, o *orderRecord) payout {
	came := cmp.Or(o.Kind.WayAtCounter(), s.detailsOf(o).InvoiceWay)
	if !c.IsManual() && came == 0 {
		return payout{}
	}
	way := cmp.Or(c.Way, came, holdfast.ByTransfer)
	return payout{way, cmp.Or(c.ManualReference, way.String())}
}

// A refundPlan is a refund that is computed, but not yet recorded.
type refundPlan struct {
	order    uint32      // slot in state.orders of the order that has the money
	named    uint32      // slot of the order that the command names; it differs if its tickets came from another date
	selected ticketSet   // the tickets of that order
	tickets  ticketSet   // the tickets to refund
	owed     int64       // what the buyer gets
	kept     int64       // what the organizer keeps of the tickets
	after    orderValue  // what the order is worth afterwards
	entry    entryRecord // what the ledger gets; its Kind is 0 if nothing is to be booked
}

// RefundClaim is what a refund asks of the order that has paid. That order is of another date if the tickets have moved.
type RefundClaim struct {
	Event holdfast.EventID // of the order that has paid

	payer                  holdfast.OrderID
	named                  uint32    // slot of the order that the command names
	selected               ticketSet // of that order
	used, inside, passedOn ticketSet // parts of selected: see holdfast.RefundPreview
	paid                   ticketSet // selected, as the payer numbers them
	inOrder                bool      // the order has the seats that the command names
	keepFees               bool
}

// claimRefund is the part of the checks of a refund that needs only the date of the command.
func (m *Machine) claimRefund(c *command.Refund) (claim RefundClaim, _ holdfast.Outcome) {
	e, slot, outcome := m.findOrder(c.Event, c.Order)
	if amount := c.Amount.AmountMinor; e != nil && amount != 0 {
		if rule, _ := e.spec.Currency.Rule(); c.Amount.Currency != e.spec.Currency || amount%rule.ChargeStep != 0 {
			return claim, holdfast.AmountMismatch
		}
	}
	if outcome != holdfast.OK {
		return claim, outcome
	}
	claim = RefundClaim{Event: e.id, named: m.state.holds.At(slot).Order, inOrder: true,
		keepFees: c.Reason == holdfast.RefundBuyer && e.paymentRules.KeepFees}
	o := m.state.orders.At(claim.named)
	if !c.NoTickets {
		claim.selected, claim.inOrder = m.state.selectTickets(o, c.Seats)
	}
	used, inside := m.state.usedTickets(o)
	claim.used = claim.selected & used
	claim.inside = claim.selected & inside
	claim.passedOn = claim.selected & m.state.passedOn(new(m.state.detailsOf(o)))
	claim.payer, claim.paid = m.state.paidIn(o, claim.selected)
	if o.Kind == holdfast.SoldByMove {
		claim.Event = m.state.linkToPayer(o).Event
	}
	return claim, holdfast.OK
}

// checkClaim computes a refund, or returns why it is refused. It needs only the date of the order that has paid, which is in the slot payer.
func (m *Machine) checkClaim(c *command.Refund, claim *RefundClaim, payer uint32) (plan refundPlan, _ holdfast.Outcome) {
	amount := c.Amount.AmountMinor
	o := m.state.orders.At(payer)
	manual := m.state.payoutOf(c, o).isManual()
	details := m.state.detailsOf(o)
	switch {
	case o.State == holdfast.OrderCancelled, o.State == holdfast.OrderUnpaid && (manual || amount != 0),
		(o.State == holdfast.OrderCapturing || details.InvoiceOpen) && manual:
		return plan, holdfast.OrderNotPaid
	case o.Payment != 0 && m.state.payments.At(o.Payment).refundsWait():
		return plan, holdfast.OrderDisputed
	case !claim.inOrder:
		return plan, holdfast.SeatNotInOrder
	case amount > details.RemainingMinor+details.Kept.minor():
		return plan, holdfast.RefundTooLarge
	case amount != 0 && claim.paid&^details.Refunded == 0 && m.state.isLedgerFull(o):
		return plan, holdfast.LedgerFull
	}
	plan = m.state.planRefund(payer, claim.paid, amount, claim.keepFees)
	if c.ExpectedMinor != 0 && (c.ExpectedMinor != plan.owed || c.ExpectedPaidOut != m.state.payoutOf(c, o).way) {
		return plan, holdfast.AmountMismatch
	}
	plan.named = claim.named
	plan.selected = claim.selected
	return plan, holdfast.OK
}

// nothingBack is the amount of a refund for which the buyer gets nothing.
const nothingBack = -1

// planRefund computes a refund of the selected tickets, of which it skips those that are refunded already. If amount is
// not 0, the buyer gets that, and it must not exceed what the order is worth. It may be nothingBack. docs/concepts/money.md has the rules in words.
func (s *state) planRefund(order uint32, selected ticketSet, amount int64, keepFees bool) refundPlan {
	o := s.orders.At(order)
	before := s.valueOf(o)
	plan := refundPlan{order: order, named: order, selected: selected, tickets: selected & before.open, after: before}
	after := &plan.after
	after.open &^= plan.tickets
	lines, fees := s.sumLines(o, &before.quote, plan.tickets, plan.tickets != 0 && after.open == 0)
	after.lines, _ = s.sumLines(o, &before.quote, after.open, after.open != 0)
	value := after.takeRemaining(lines.Total())
	if o.State == holdfast.OrderUnpaid || plan.tickets == 0 && amount == 0 {
		return plan
	}

	var kept taxedSums
	plan.owed = max(amount, 0)
	switch {
	case amount >= value && amount != 0:
		excess := amount - value
		after.takeRemaining(excess - after.takeKept(excess))
	case amount != 0:
		kept = lines.taxed.part(value-plan.owed, &before.quote)
	case !keepFees:
		plan.owed = value
	case fees.minor() <= value:
		kept = fees
		plan.owed = value - fees.minor()
	default:
		kept = fees.part(value, &before.quote)
	}
	plan.kept = kept.minor()
	after.kept = after.kept.plus(kept)
	plan.entry = s.newEntry(holdfast.LedgerRefund, plan.owed, &before, after)
	return plan
}

// applyRefund marks the plan's tickets as refunded and books the refund. Unless the organizer has paid it directly,
// the order's payment then owes the money.
func (m *Machine) applyRefund(plan *refundPlan, manual bool) {
	m.setValue(plan.order, &plan.after)
	m.endResales(plan.order, plan.tickets)
	if plan.entry.Kind != 0 {
		m.book(plan.order, plan.entry)
	}
	o := m.state.orders.At(plan.order)
	details := m.editDetails(plan.order)
	if m.state.events[m.state.holds.At(o.Hold).Event].spec.Status == eventspec.StatusCancelled {
		details.RefundedWithEvent |= plan.tickets
	} else {
		m.mailHolders(plan.order, holdfast.NotificationRefunded, plan.tickets)
	}
	details.Refunded |= plan.tickets
	if plan.entry.Kind != 0 || plan.tickets != 0 {
		m.record(plan.order, changeRefundGranted.of(plan.tickets, plan.owed))
	}
	if o.Payment != 0 && plan.owed > 0 && !manual {
		m.editPayment(o.Payment).Owed += plan.owed
		details.RefundUnsent |= plan.tickets
	}
}

// notifyOfRefundWithoutMoney tells buyer and organizer of a refund for which the provider sends no money, as for free
// tickets or an open invoice. Other refunds are notified when their money has gone back.
func (m *Machine) notifyOfRefundWithoutMoney(plan *refundPlan) {
	movesNoMoney := plan.owed == 0 || m.state.orders.At(plan.order).Payment == 0
	if plan.entry.Kind != 0 && movesNoMoney {
		m.record(plan.order, changeRefundUnneeded.of(plan.tickets, 0))
	}
}

// refundInFull refunds some of an order's own tickets (see ownTickets), with their fees, even if the payment is
// disputed. If returnSeats is set, their seats go back on sale. For an order that was paid outside the provider, it
// records that the organizer owes the money.
func (m *Machine) refundInFull(named uint32, tickets ticketSet, returnSeats bool) refundPlan {
	order, paid := m.payerOf(named, tickets)
	plan := m.state.planRefund(order, paid, 0, false)
	plan.named = named
	plan.selected = tickets
	wasPaid := !m.state.detailsOf(m.state.orders.At(order)).InvoiceOpen
	m.applyRefund(&plan, false)
	o := *m.state.orders.At(order)
	details := m.editDetails(order)
	if o.Payment == 0 && plan.owed > 0 && wasPaid {
		details.ManualRefundDue += plan.owed
		details.RefundUnsent |= plan.tickets
		m.editDetails(named).PayerOwes = named != order
	}
	m.finishRefund(&plan, returnSeats)
	return plan
}

// PreviewRefund returns what a refund would do now, or why it would be refused. If the order that has paid is of a date that
// this machine lacks, because one of the two is offloaded, it returns a claim instead. Give that to PreviewClaim of the
// machine that has the date.
func (m *Machine) PreviewRefund(c *command.Refund) (holdfast.RefundPreview, *RefundClaim) {
	claim, outcome := m.claimRefund(c)
	switch {
	case outcome != holdfast.OK:
		return holdfast.RefundPreview{Refused: outcome}, nil
	case m.event(claim.Event) == nil:
		return holdfast.RefundPreview{}, &claim
	}
	return m.PreviewClaim(c, &claim), nil
}

// PreviewClaim completes PreviewRefund.
func (m *Machine) PreviewClaim(c *command.Refund, claim *RefundClaim) holdfast.RefundPreview {
	e, slot, outcome := m.findOrder(claim.Event, claim.payer)
	var plan refundPlan
	if outcome == holdfast.OK {
		plan, outcome = m.checkClaim(c, claim, m.state.holds.At(slot).Order)
	}
	if outcome != holdfast.OK {
		return holdfast.RefundPreview{Refused: outcome}
	}
	return holdfast.RefundPreview{
		Entry:     m.state.entryView(m.state.orders.At(plan.order), &plan.after.quote, &plan.entry),
		Tickets:   claim.selected.numbers(),
		Used:      claim.used.numbers(),
		Inside:    claim.inside.numbers(),
		PassedOn:  claim.passedOn.numbers(),
		KeptMinor: plan.kept,
		PaidOut:   m.state.payoutOf(c, m.state.orders.At(plan.order)).way,
		Currency:  e.spec.Currency,
	}
}

func (m *Machine) fillRefundResult(c *command.Refund, o holdfast.Outcome) {
	if o != holdfast.EventUnknown && o != holdfast.OrderUnknown {
		m.addHoldToResult(c.Event, c.Order.Hold())
	}
}

// updateRefundedOrder updates the order's state after a refund, and adds an effect that asks the payment provider
// to return the money.
func (m *Machine) updateRefundedOrder(slot uint32) {
	h := *m.state.holds.At(slot)
	o := m.state.orders.Edit(h.Order)
	if m.unrefundedUnits(o) == 0 {
		switch o.State {
		case holdfast.OrderPaid:
			o.State = holdfast.OrderRefunded
		case holdfast.OrderUnpaid:
			o.State = holdfast.OrderRefunded
			m.abandonAttempt(&h)
			m.noteResalesOf(h.Order)
			m.holdTimers.Remove(slot)
			m.state.holds.Edit(slot).Deadline = 0
		}
	} else if o.State == holdfast.OrderUnpaid {
		m.voidOutdatedAttempt(&h)
	}
	if o.Payment != 0 {
		m.enqueueRefund(o.Payment)
		m.requireBalance(o.Payment)
	}
}

// voidOutdatedAttempt cancels any payment that is in progress for an unpaid order. It is called after a refund has
// changed the amount due.
func (m *Machine) voidOutdatedAttempt(h *holdRecord) {
	if slot := m.currentPayment(h); slot != 0 && m.state.payments.At(slot).isOpen() {
		m.voidAttempt(slot)
	}
}

// enqueueRefund adds an effect that refunds what is owed on a payment. It does nothing while the provider has not
// yet answered the payment's capture or an earlier refund request. It does not wait for an earlier refund to reach the
// buyer, because a bank can take weeks for that.
func (m *Machine) enqueueRefund(payment uint32) {
	p := m.state.payments.At(payment)
	if p.State != holdfast.PaymentCaptured || p.refundsWait() {
		return
	}
	if p.Effect != 0 {
		x := m.state.effects.At(p.Effect)
		// A refund counts as answered once the provider has reported that it is pending at the bank (DeadlineMs is set)
		// or that it failed.
		answered := x.Kind == holdfast.EffectRefund && (x.DeadlineMs != 0 || x.State == holdfast.EffectDeadLettered)
		if answered && p.Owed > p.EarlierRefunds+x.Amount {
			p = m.editPayment(payment)
			p.Effect = 0
			p.EarlierRefunds = p.EarlierRefunds + x.Amount
		}
	}
	if p.Owed > p.EarlierRefunds && p.Effect == 0 {
		m.enqueueEffect(payment, holdfast.EffectRefund, false)
	}
}

// The functions below handle failed refunds. The buyer must still get the money, either through another refund at the
// provider (RetryEffect) or by other means, such as a bank transfer (MarkRefunded).

// reportRefunds compares the refunds recorded for a payment with the refunded total that the provider reports. If the
// provider's total is lower, a refund that seemed complete has failed, and is dead-lettered for an operator to handle.
// If the total is higher, someone made a refund directly at the provider: the order's value is reduced, but its tickets
// stay valid.
func (m *Machine) reportRefunds(c *command.ReportRefunds) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findPaymentByRef([]byte(c.Payment))
	found := slot != 0 && m.state.payments.At(slot).Event == e.index
	switch {
	case found && (c.Refunded.Currency != e.spec.Currency || c.RecordedMinor != m.state.payments.At(slot).refundedByProvider() ||
		c.Refunded.AmountMinor > m.state.payments.At(slot).capturedOrCapturing()):
		return holdfast.AmountMismatch
	case !found:
		return holdfast.PaymentUnknown
	}
	p := m.state.payments.At(slot)
	difference := c.Refunded.AmountMinor - c.RecordedMinor
	switch {
	case p.State != holdfast.PaymentCaptured && p.State != holdfast.PaymentReturned:
		return holdfast.OrderNotPaid
	case difference > 0 && p.Owed > 0:
		// The provider reports a larger refunded amount than the shard has recorded. The difference may be a refund
		// that the shard requested and that is still pending, so wait for that refund's result.
		return holdfast.RefundPending
	case difference > 0 && p.Order != 0 && m.state.isLedgerFull(m.state.orders.At(p.Order)):
		return holdfast.LedgerFull
	}

	if difference < 0 {
		m.reopenRefund(slot, -difference, c.ErrorCode)
	} else if difference > 0 {
		m.editPayment(slot).Refunded += difference
		m.deductFromPayment(slot, holdfast.LedgerProviderRefund, difference)
		m.record(p.Order, changeProviderRefund.of(0, difference))
	}
	m.requireBalance(slot)
	return holdfast.OK
}

// deductFromPayment records money that went back to the buyer without a request from holdfast, such as a chargeback. It
// deducts the amount first from the order's value, then from fees retained on earlier refunds, and then from refunds
// not yet sent to the provider. Any remainder is recorded as ChargebackLoss. It returns what the order's value has lost.
func (m *Machine) deductFromPayment(payment uint32, kind holdfast.LedgerEntryKind, amount int64) (fromValue int64) {
	p := m.editPayment(payment)
	rest := amount
	if p.Order != 0 {
		before := m.state.valueOf(m.state.orders.At(p.Order))
		after := before
		fromValue = after.takeRemaining(rest)
		rest -= fromValue
		rest -= after.takeKept(rest)
		m.setValue(p.Order, &after)
		m.book(p.Order, m.state.newEntry(kind, amount, &before, &after))
	}
	unsent := p.Owed - p.EarlierRefunds
	if p.Effect != 0 {
		unsent -= m.state.effects.At(p.Effect).Amount
	}
	dropped := min(rest, unsent)
	p.Owed = p.Owed - dropped
	p.ChargebackLoss = p.ChargebackLoss + rest - dropped
	if p.Order != 0 && dropped == unsent {
		m.editDetails(p.Order).RefundUnsent = 0
	}
	m.closeReturnedPayment(payment)
	return fromValue
}

// reopenRefund handles a refund that was reported as completed and later failed.
func (m *Machine) reopenRefund(payment uint32, amount int64, code string) {
	p := m.editPayment(payment)
	chargedBack := min(amount, p.ChargebackLoss) // a chargeback has already returned this part to the buyer
	stillOwed := amount - chargedBack
	p.Refunded = p.Refunded - amount
	p.ChargebackLoss = p.ChargebackLoss - chargedBack
	p.Owed = p.Owed + stillOwed
	if stillOwed == 0 {
		return
	}
	// The buyer is owed money again, so undo the state PaymentReturned that the refund may have caused.
	m.setPaymentState(payment, holdfast.PaymentCaptured)
	m.addFailedRefund(payment, stillOwed, code)
	m.bookNote(p.Order, holdfast.LedgerRefundFailed, stillOwed)
	m.record(p.Order, changeRefundFailed.of(0, stillOwed))
}

// addFailedRefund adds a refund to the outbox as dead-lettered, that is, failed and waiting for an operator. This
// refund does not delay other refunds of the payment.
func (m *Machine) addFailedRefund(payment uint32, amount int64, code string) {
	p := m.editPayment(payment)
	x := effectRecord{
		Payment: payment,
		Order:   p.Order,
		Event:   p.Event,
		Kind:    holdfast.EffectRefund,
		Amount:  amount,
		State:   holdfast.EffectDeadLettered,
	}
	x.CodeBytes = uint8(copy(x.Code[:], code))
	effect := m.addEffect(x)
	if p = m.editPayment(payment); p.Effect == 0 {
		p.Effect = effect
	} else {
		p.EarlierRefunds += amount
	}
}

func (m *Machine) addManualRefund(payment uint32, amount int64, how payout) {
	m.storeManualRefund(manualRefund{Payment: payment, AmountMinor: amount}, how)
	m.editPayment(payment).ManuallyRefunded += amount
}

// storeManualRefund stores a manual refund with the current time and author.
func (m *Machine) storeManualRefund(r manualRefund, how payout) {
	s := &m.state
	r.Way = how.way
	r.Reference = strings.Clone(how.reference)
	r.AtMs = s.wallMs
	r.Author = m.author
	s.manualRefunds = append(s.manualRefunds, r)
	e := s.listManualRefund(len(s.manualRefunds) - 1)
	s.indexManualRefund(&s.orderIndex, e, &r)
}

// settleManualRefundDue adds to a manual refund what the organizer still owes because the event was cancelled.
func (m *Machine) settleManualRefundDue(plan *refundPlan) {
	if details := m.editDetails(plan.order); details.ManualRefundDue > 0 {
		plan.owed = plan.owed + details.ManualRefundDue
		plan.tickets = plan.tickets | details.RefundUnsent
		details.ManualRefundDue = 0
		details.RefundUnsent = 0
		for _, moved := range m.ordersPaidBy(plan.order) {
			m.editDetails(moved).PayerOwes = false
		}
	}
}

// recordManualRefund records that the organizer paid a refund outside the provider.
func (m *Machine) recordManualRefund(plan *refundPlan, how payout) {
	if payment := m.state.orders.At(plan.order).Payment; payment != 0 {
		m.addManualRefund(payment, plan.owed, how)
		m.editPayment(payment).Refunded += plan.owed
	} else {
		m.storeManualRefund(manualRefund{Order: plan.order, AmountMinor: plan.owed}, how)
		m.editDetails(plan.order).ManuallyRefunded += plan.owed
	}
	m.record(plan.order, changeRefundPaid.of(plan.tickets, plan.owed))
}

// unrefundedUnits returns the number of units that are not refunded, including those that moved to another date.
func (m *Machine) unrefundedUnits(o *orderRecord) int { return m.state.unrefundedUnits(o) }

func (s *state) unrefundedUnits(o *orderRecord) int {
	n := int(s.holds.At(o.Hold).UnitCount)
	if o.Details != 0 {
		details := s.orderDetails.At(o.Details)
		n += bits.OnesCount64(uint64(details.ForResale|details.Moved&^details.Refunded)) - bits.OnesCount64(
			uint64(details.Refunded&^details.Returned))
	}
	return n
}
