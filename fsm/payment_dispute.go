package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file implements disputes. docs/concepts/payments.md has the rules in words.

func init() { handle((*Machine).dispute, (*Machine).fillDisputeResult) }

// disputeRecord is one dispute of a payment. State is 0 in an unused record.
type disputeRecord struct {
	AmountMinor int64
	ValueMinor  int64 // the part of a chargeback that was taken from the order's remaining value
	LinkedMinor int64 // the part that was taken from linked orders
	ID          holdfast.DisputeID
	State       holdfast.DisputeState
	Refundable  bool
}

// disputedTimesMax says how many times its payment a dispute can be. It allows for exchange rates, and bounds the sums.
const disputedTimesMax = 10

// disputes returns the records that are in use.
func (p *paymentRecord) disputes() []disputeRecord {
	used := 0
	for used < len(p.Disputes) && p.Disputes[used].State != 0 {
		used++
	}
	return p.Disputes[:used]
}

func (p *paymentRecord) hasDispute(state holdfast.DisputeState) bool {
	return slices.ContainsFunc(p.disputes(), func(d disputeRecord) bool { return d.State == state })
}

func (p *paymentRecord) hasUndecidedDispute() bool {
	return slices.ContainsFunc(p.disputes(), func(d disputeRecord) bool { return d.State.IsUndecided() })
}

// suspendsTickets reports whether a dispute is open or was lost.
func (p *paymentRecord) suspendsTickets() bool {
	return p.hasDispute(holdfast.DisputeOpened) || p.hasDispute(holdfast.DisputeLost)
}

// refundsWait reports whether the provider refuses refunds until the bank has decided.
func (p *paymentRecord) refundsWait() bool {
	return slices.ContainsFunc(p.disputes(), func(d disputeRecord) bool { return d.State.IsUndecided() && !d.Refundable })
}

func (p *paymentRecord) disputeViews() (all []holdfast.Dispute) {
	for _, d := range p.disputes() {
		all = append(all, holdfast.Dispute{ID: d.ID, State: d.State, AmountMinor: d.AmountMinor, Refundable: d.Refundable})
	}
	return all
}

// dispute records the state of a dispute that a buyer has opened with their bank.
func (m *Machine) dispute(c *command.Dispute) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findPaymentByRef([]byte(c.Payment))
	if slot == 0 || m.state.payments.At(slot).Event != e.index {
		return holdfast.PaymentUnknown
	}
	before := *m.state.payments.At(slot)
	at := slices.IndexFunc(before.Disputes[:], func(d disputeRecord) bool { return d.ID == c.Dispute || d.State == 0 })
	switch {
	case c.Amount.Currency != e.spec.Currency, c.Amount.AmountMinor > disputedTimesMax*before.capturedOrCapturing():
		return holdfast.AmountMismatch
	case before.State != holdfast.PaymentCaptured && before.State != holdfast.PaymentReturned:
		return holdfast.OrderNotPaid
	case at < 0:
		return holdfast.DisputesFull
	}
	old := before.Disputes[at]
	advances := c.State.Follows(old.State)
	if !advances && (c.State != old.State || !c.State.IsUndecided()) {
		return holdfast.OK
	}

	p := m.editPayment(slot)
	p.Disputes[at] = disputeRecord{AmountMinor: c.Amount.AmountMinor, ID: c.Dispute, State: c.State,
		Refundable: c.Refundable && c.State.IsUndecided()}
	e.problems.disputes.put(slot, p.hasUndecidedDispute())
	for _, credit := range m.state.creditsFrom(p.Order) {
		m.orderChanged(credit.Order)
	}
	switch {
	case p.Effect == 0:
	case p.refundsWait():
		m.deadLetter(p.Effect)
	case before.refundsWait(), c.State == holdfast.DisputeLost: // the chargeback may have made the refund unnecessary
		m.requeueEffect(p.Effect)
		m.failIfDisconnected(p.Effect)
	}
	if advances {
		m.announceDispute(&before, slot, m.bookDispute(slot, at, old))
	}
	if !p.refundsWait() && (before.refundsWait() || old.State == holdfast.DisputeLost) { // its refunds are on their way again
		if p.Effect != 0 {
			m.emailRefunds(m.state.refundsIn(p.Effect))
		}
		m.emailRefunds(m.state.providerRefunds(slot, refundDue))
	}
	m.enqueueRefund(slot)
	m.requireBalance(slot)
	return holdfast.OK
}

// bookDispute books the new state of the payment's dispute with the index at, whose record was old before.
func (m *Machine) bookDispute(payment paymentSlot, at int, old disputeRecord) change {
	p := m.editPayment(payment)
	d := &p.Disputes[at]
	c := changeDisputed[d.State].of(noTickets, d.AmountMinor)
	switch {
	case d.State == holdfast.DisputeLost:
		p.ChargedBack += d.AmountMinor
		taken := m.deductFromPayment(payment, holdfast.LedgerChargeback, d.AmountMinor, false)
		d.ValueMinor = taken.own.remainingMinor
		d.LinkedMinor = taken.linkedMinor()
		for _, part := range taken.linked {
			m.editCredit(part.order, p.Order).ChargedBackMinor += part.minor
		}
	case old.State == holdfast.DisputeLost:
		m.reverseChargeback(payment, old)
		c = changeChargebackReversed.of(noTickets, old.AmountMinor)
	default:
		m.bookNote(p.Order, c.ledger, d.AmountMinor)
	}
	return c
}

// reverseChargeback records that the bank has returned the money of a lost dispute. The orders get their value back, and
// the organizer what they had kept and what the bank had taken beyond that. The rest belongs to refunded tickets, and is owed
// to the buyer.
func (m *Machine) reverseChargeback(payment paymentSlot, lost disputeRecord) {
	s := &m.state
	payer := s.payments.At(payment).Order
	owe := func(order orderSlot, minor int64) {
		if minor > 0 {
			m.storeRefund(payment, s.newProviderRefund(payment, order, minor))
		}
	}
	linked := lost.LinkedMinor
	for _, credit := range s.creditsFrom(payer) {
		if minor := min(linked, credit.ChargedBackMinor); minor > 0 {
			linked -= minor
			m.editCredit(credit.Order, payer).ChargedBackMinor -= minor
			restored := m.restoreValue(credit.Order, minor, minor, minor)
			m.changeHeld(credit.Order, payer, restored)
			owe(credit.Order, minor-restored)
		}
	}
	rest := lost.AmountMinor - lost.LinkedMinor
	if payer != 0 {
		rest -= m.restoreValue(payer, rest, lost.ValueMinor, lost.AmountMinor)
	}
	p := m.editPayment(payment)
	p.ChargedBack -= lost.AmountMinor
	loss := min(rest, p.ChargebackLoss)
	p.ChargebackLoss -= loss
	// Those of linked orders are due first, because the payer's may be an excess that was never owed.
	ofPayer, ofLinked := ownAndLinked(s.providerRefunds(payment, refundOffset))
	offset := m.takeRefunds(payment, slices.Concat(ofPayer, ofLinked), rest-loss)
	m.setRefundState(payment, offset, refundDue, 0)
	owe(payer, rest-loss-sumOfRefunds(offset))
	m.allocateExcessRefunds(payment)
	if rest > loss {
		m.setPaymentState(payment, holdfast.PaymentCaptured) // it may be PaymentReturned
	}
}

// restoreValue gives an order back up to minor of what chargebacks have taken, of which at most remainingMinor goes to its open
// tickets. It books an entry about bookedMinor, and returns what it has given.
func (m *Machine) restoreValue(order orderSlot, minor, remainingMinor, bookedMinor int64) int64 {
	o := m.state.orders.At(order)
	before := m.state.valueOf(o)
	after := before
	restored := min(remainingMinor, before.lines.Total()-before.remaining)
	after.remaining += restored
	kept := m.state.keptAndChargedBack(o)
	kept = kept.part(min(minor-restored, kept.minor()), &after.quote, feesFirst)
	after.kept = after.kept.plus(kept)
	donation := min(minor-restored-kept.minor(), m.state.donationChargedBack(o))
	after.donation += donation
	m.setValue(order, &after)
	m.book(order, m.state.newEntry(order, holdfast.LedgerChargebackReversed, bookedMinor, &before, &after))
	return restored + kept.minor() + donation
}

// keptAndChargedBack returns the kept fees that chargebacks have taken from an order, and not yet given back.
func (s *state) keptAndChargedBack(o *orderRecord) (fees taxedSums) {
	for _, entry := range s.entriesOf(new(s.detailsOf(o))) {
		if entry.Kind == holdfast.LedgerChargeback || entry.Kind == holdfast.LedgerChargebackReversed {
			fees = fees.minus(entry.Kept)
		}
	}
	return fees
}

// announceDispute records a change of a payment's dispute for its order, and for the linked orders that it has
// paid for. The end of a dispute is emailed only if it makes the tickets valid again.
func (m *Machine) announceDispute(before *paymentRecord, payment paymentSlot, c change) {
	p := *m.state.payments.At(payment)
	if p.Order == 0 {
		return
	}
	hasEnded := c.topic == holdfast.NotificationDisputeWon
	if hasEnded && (p.suspendsTickets() || !before.suspendsTickets()) {
		c.changeKind = c.withoutEmail()
	}
	m.shareDispute(p.Order, c)
	if hasEnded && p.suspendsTickets() { // so that the history and the last webhook say that they stay suspended
		still := changeDisputed[holdfast.DisputeOpened].withoutEmail()
		m.shareDispute(p.Order, still.of(noTickets, 0))
	}
}

func (m *Machine) fillDisputeResult(c *command.Dispute, o holdfast.Outcome) {
	if slot := m.findPaymentByRef([]byte(c.Payment)); slot != 0 && o == holdfast.OK {
		m.addHoldToResult(c.Event, m.state.payments.At(slot).Hold)
	}
}

// shareDispute records a change of a dispute for the disputed order, and for the linked orders that it has paid for. Emails
// are about those that have tickets, or about the disputed order if none has. A win is emailed only about valid tickets.
func (m *Machine) shareDispute(payer orderSlot, c change) {
	s := &m.state
	hasTickets := func(order orderSlot) bool { return !s.openTickets(s.orders.At(order)).isEmpty() }
	orders := []orderSlot{payer}
	for _, credit := range s.creditsFrom(payer) {
		orders = append(orders, credit.Order)
	}
	anyHasTickets := slices.ContainsFunc(orders, hasTickets)
	for _, order := range orders {
		own := c
		if order != payer {
			own.history = holdfast.HistoryLinkedDispute
			own.amountMinor = 0
		}
		isAffected := hasTickets(order) || order == payer && !anyHasTickets
		if c.topic == holdfast.NotificationDisputeWon { // its email says that tickets are valid again
			isAffected = s.hasValidTicket(s.orders.At(order))
		}
		if !isAffected {
			own.changeKind = own.withoutEmail()
		}
		m.record(order, own)
	}
}

func (s *state) hasValidTicket(o *orderRecord) bool {
	details := s.detailsOf(o)
	open := s.openTickets(o)
	for index := range s.ticketsOf(o) {
		if open.has(index) && s.ticketStatus(o, &details, index) == holdfast.TicketValid {
			return true
		}
	}
	return false
}
