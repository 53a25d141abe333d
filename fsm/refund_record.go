package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file stores refunds, and follows their money until the buyer has it. refund.go decides their amounts.
//
//	due ──▶ sent ──▶ paid        through the provider; a sent refund is pending, at the bank or failed, as its effect is
//	due ──▶ paid                 paid out by staff, as a failed one can be too; or by voucher, at once
//	paid ──▶ sent                the buyer's bank has returned it, so it has failed after all
//	due, sent, paid ──▶ offset   a chargeback has returned the money instead; due again if that is reversed
//	offset ──▶ paid              see allocateExcessRefunds
//	due ──▶ void                 the capture has failed, or the payment with a surplus is taken back

func init() { handle((*Machine).markRefunded, (*Machine).fillMarkRefundedResult) }

// refundRecord is money that goes back from one payer by one method. It is stored with its purchase or, if the payment
// has bought nothing, with that payment. Only storeRefund writes it.
type refundRecord struct {
	Order       orderSlot // on which it was granted; 0 for a payment without an order
	Payer       orderSlot // the order that was paid this money
	GrantedMs   int64
	PaidMs      int64
	AmountMinor int64
	Tickets     ticketSet  // of Order
	Effect      effectSlot // while the stage is refundSent
	Number      uint16     // among those of Order, from 1
	Entry       uint16     // see holdfast.Refund
	Payment     uint16     // see holdfast.Refund
	Cashier     uint16     // who has paid it out: see state.cashierNumber
	Method      holdfast.PaymentMethod
	Stage       refundStage
	GrantedAs   holdfast.Tender // its tender in the credit note
	IsSurplus   bool
	Reference   reference
}

type refundStage uint8

// The stages. The numbers are stored in snapshots.
const (
	refundDue refundStage = iota + 1
	refundSent
	refundPaid
	refundOffset
	refundVoid
)

// refundsMax limits the refunds of an order, or of a payment. Their ledgers keep them far below it, except that a provider
// can report ever smaller parts as failed. Those reports are refused from refundsReportableMax on.
const (
	refundsMax           = 1<<16 - 1
	refundsReportableMax = 1024
)

// reference is what staff note with a manual payment or refund, such as the reference of a bank transfer.
type reference struct {
	Length uint8
	Bytes  [command.ReferenceBytesMax]byte
}

func newReference(text string) (r reference) {
	r.Length = uint8(copy(r.Bytes[:], text))
	return r
}

func (r *reference) String() string { return string(r.Bytes[:r.Length]) }

// isPaidOut reports whether the buyer has got the refund in another way than from the provider.
func (r *refundRecord) isPaidOut() bool { return r.Stage == refundPaid && r.Method != holdfast.Online }

func (r *refundRecord) waitsForStaff() bool {
	return r.Stage == refundDue && r.Method != holdfast.Online
}

// refundsOf returns copies of the refunds that were granted on an order, by their numbers.
func (s *state) refundsOf(o *orderRecord) []refundRecord {
	all := s.refunds.Values(s.purchaseOf(o).Refunds)
	return slices.DeleteFunc(all, func(r refundRecord) bool { return r.Order != s.slotOf(o) })
}

// refundsFrom returns copies of the refunds that come from a payment, oldest first.
func (s *state) refundsFrom(p *paymentRecord) []refundRecord {
	if p.Order == 0 {
		return s.refunds.Values(p.Refunds)
	}
	all := s.refunds.Values(s.purchaseOf(s.orders.At(p.Order)).Refunds)
	all = slices.DeleteFunc(all, func(r refundRecord) bool { return r.Payer != p.Order || r.Payment != 0 })
	// A part that takeRefunds has split off is as old as its whole.
	slices.SortStableFunc(all, func(a, b refundRecord) int { return cmp.Compare(a.GrantedMs, b.GrantedMs) })
	return all
}

// providerRefunds returns those refunds from a payment that are in a stage, without those that staff have paid out.
func (s *state) providerRefunds(payment paymentSlot, stage refundStage) []refundRecord {
	return slices.DeleteFunc(s.refundsFrom(s.payments.At(payment)), func(r refundRecord) bool {
		return r.Stage != stage || r.isPaidOut()
	})
}

// failedRefunds returns the refunds from a payment that staff must retry or pay out.
func (s *state) failedRefunds(payment paymentSlot) []refundRecord {
	return slices.DeleteFunc(s.providerRefunds(payment, refundSent), func(r refundRecord) bool {
		return s.stateOfRefundEffect(s.effects.At(r.Effect)) != holdfast.RefundHasFailed
	})
}

// refundsIn returns the refunds that the effect in a slot sends.
func (s *state) refundsIn(effect effectSlot) []refundRecord {
	return slices.DeleteFunc(s.providerRefunds(s.effects.At(effect).Payment, refundSent),
		func(r refundRecord) bool { return r.Effect != effect })
}

// ownAndLinked divides refunds from one payment into those of its own order and those of linked orders.
func ownAndLinked(all []refundRecord) (own, linked []refundRecord) {
	for _, r := range all {
		if r.Order == r.Payer {
			own = append(own, r)
		} else {
			linked = append(linked, r)
		}
	}
	return own, linked
}

func sumOfRefunds(all []refundRecord) (minor int64) {
	for i := range all {
		minor += all[i].AmountMinor
	}
	return minor
}

// storeRefund replaces a refund or, if it has no number, adds it. payment is the slot of the payer's payment, or 0.
func (m *Machine) storeRefund(payment paymentSlot, r *refundRecord) {
	if r.Order == 0 {
		m.state.putRefund(&m.editPayment(payment).Refunds, r)
		return
	}
	m.state.putRefund(&m.editPurchase(r.Order).Refunds, r)
	m.updateAttention(r.Order)
	m.orderChanged(r.Payer) // the ledger of its payment shows the refund
}

func (s *state) putRefund(list *container.Chain[refundRecord], r *refundRecord) {
	if r.Number != 0 {
		isSame := func(other *refundRecord) bool { return other.Order == r.Order && other.Number == r.Number }
		*s.refunds.Edit(*list, isSame) = *r
		return
	}
	r.Number = 1
	for other := range s.refunds.Backward(*list) {
		if other.Order == r.Order {
			r.Number++
		}
	}
	s.refunds.Append(list, *r)
}

// setRefundState gives refunds of a payment another stage. effect is 0 unless that is refundSent.
func (m *Machine) setRefundState(payment paymentSlot, all []refundRecord, stage refundStage, effect effectSlot) {
	for i := range all {
		all[i].Stage = stage
		all[i].Effect = effect
		all[i].PaidMs = 0
		m.storeRefund(payment, &all[i])
	}
}

// takeRefunds returns the last of some refunds of a payment that add up to an amount, or all if they are less. It splits
// one if necessary.
func (m *Machine) takeRefunds(payment paymentSlot, all []refundRecord, minor int64) (taken []refundRecord) {
	for _, r := range slices.Backward(all) {
		if minor == 0 {
			break
		}
		if r.AmountMinor > minor {
			r.AmountMinor -= minor
			m.storeRefund(payment, &r)
			r.AmountMinor = minor
			r.Number = 0
			m.storeRefund(payment, &r)
		}
		minor -= r.AmountMinor
		taken = append(taken, r)
	}
	slices.Reverse(taken)
	return taken
}

// newProviderRefund returns a refund from a payment that is due. order is the slot of the order that gets it, or 0.
func (s *state) newProviderRefund(payment paymentSlot, order orderSlot, minor int64) *refundRecord {
	return &refundRecord{Order: order, Payer: s.payments.At(payment).Order, GrantedMs: s.wallMs,
		AmountMinor: minor, Method: holdfast.Online, Stage: refundDue}
}

// markRefundPaid records that the buyer has got a refund, by its method. It announces nothing.
func (m *Machine) markRefundPaid(payment paymentSlot, r *refundRecord) {
	r.Stage = refundPaid
	r.Effect = 0
	r.PaidMs = m.state.wallMs
	if r.isPaidOut() {
		e := m.cashReportOf(payment, r.Order)
		r.Cashier = m.state.cashierNumber(e, m.author)
		m.state.indexReclassification(&m.state.orderIndex, e, r.Order, r.reclassification())
	}
	m.storeRefund(payment, r)
	if r.Method == holdfast.ByVoucher {
		m.enqueueCredit(r)
	}
}

// announceRefund records a change of a refund for its order.
func (m *Machine) announceRefund(r *refundRecord, kind changeKind) {
	m.record(r.Order, kind.ofRefund(r))
}

// announceFailure books and announces that the refunds of an effect have failed.
func (m *Machine) announceFailure(effect effectSlot) {
	for _, r := range m.state.refundsIn(effect) {
		m.bookNote(r.Order, holdfast.LedgerRefundFailed, r.AmountMinor)
		m.announceRefund(&r, changeRefundFailed)
	}
}

// enqueueRefund adds an effect that sends the due refunds of a payment. It does nothing while the provider has not
// yet answered the payment's capture or an earlier refund request. It does not wait for an earlier refund to reach the
// buyer, because a bank can take weeks for that.
func (m *Machine) enqueueRefund(payment paymentSlot) {
	p := m.state.payments.At(payment)
	if p.State != holdfast.PaymentCaptured || p.refundsWait() {
		return
	}
	m.takeBackDelayedRefunds(payment)
	if p = m.state.payments.At(payment); p.Effect != 0 {
		if x := m.state.effects.At(p.Effect); !x.isPendingAtBank() && x.State != holdfast.EffectDeadLettered {
			return
		}
	}
	due := m.state.providerRefunds(payment, refundDue)
	if len(due) == 0 {
		return
	}
	m.editPayment(payment).Effect = 0 // the earlier one stays in the outbox
	effect := m.addRefundEffect(payment, due)
	m.delayForChoice(effect, due)
	m.failIfDisconnected(effect)
}

// addRefundEffect adds a pending effect for some refunds of a payment, and returns its slot. It becomes the payment's
// current effect if there is none.
func (m *Machine) addRefundEffect(payment paymentSlot, all []refundRecord) effectSlot {
	p := m.editPayment(payment)
	x := effectRecord{Payment: payment, Order: p.Order, Event: p.Event, Kind: holdfast.EffectRefund,
		State: holdfast.EffectPending, Amount: sumOfRefunds(all)}
	for _, r := range all {
		if r.Order == r.Payer {
			x.Tickets.add(r.Tickets)
		}
	}
	effect := m.addEffect(x)
	p.Effect = cmp.Or(p.Effect, effect)
	m.setRefundState(payment, all, refundSent, effect)
	return effect
}

// addFailedRefund is addRefundEffect for refunds that wait for staff. They do not delay other refunds of the payment.
func (m *Machine) addFailedRefund(payment paymentSlot, all []refundRecord, code string) effectSlot {
	effect := m.addRefundEffect(payment, all)
	m.state.effects.Edit(effect).setCode(code)
	m.deadLetter(effect)
	return effect
}

// markRefunded records that staff have paid out a refund that was due or has failed, or what they have found at the provider.
func (m *Machine) markRefunded(c *command.MarkRefunded) holdfast.Outcome {
	if c.AsCredit {
		return m.markRefundedAsCredit(c)
	}
	payment, named, outcome := m.findRefundsToPayOut(c)
	if outcome != holdfast.OK {
		return outcome
	}
	effect := named[0].Effect
	if c.AtProvider == holdfast.EffectDone {
		m.completeEffect(effect)
		return holdfast.OK
	}
	for _, r := range named {
		r.Method = cmp.Or(c.Method, holdfast.ByBankTransfer)
		r.Reference = newReference(c.Reference)
		m.markRefundPaid(payment, &r)
		m.announceRefund(&r, changeRefundPaid)
	}
	if effect == 0 {
		return holdfast.OK
	}
	m.replaceRefundEffect(effect)
	m.requireBalance(payment)
	return holdfast.OK
}

// coverRefunds records that refunds made directly at the provider have paid up to minor of some sent refunds, which the
// provider must not be working on. It returns the amount that it has recorded.
func (m *Machine) coverRefunds(payment paymentSlot, sent []refundRecord, minor int64) int64 {
	covered := m.takeRefunds(payment, sent, minor)
	var effects []effectSlot
	for _, r := range covered {
		if !slices.Contains(effects, r.Effect) {
			effects = append(effects, r.Effect)
		}
		paid := changeRefundPaid.emailedIfStopped(m.state.effects.At(r.Effect))
		m.markRefundPaid(payment, &r)
		m.announceRefund(&r, paid)
	}
	for _, effect := range effects {
		m.replaceRefundEffect(effect)
	}
	return sumOfRefunds(covered)
}

// replaceRefundEffect ends an effect after some of its refunds were paid in another way. The others get a new effect in the
// same state, because the provider refuses an idempotency key with another amount.
func (m *Machine) replaceRefundEffect(effect effectSlot) {
	old := *m.state.effects.At(effect)
	rest := m.state.refundsIn(effect)
	m.dropEffect(effect)
	switch {
	case len(rest) == 0:
	case old.State == holdfast.EffectDeadLettered:
		m.addFailedRefund(old.Payment, rest, string(old.lastCode()))
	default:
		m.failIfDisconnected(m.addRefundEffect(old.Payment, rest))
	}
	m.enqueueRefund(old.Payment)
	m.closeReturnedPayment(old.Payment)
}

// findRefundsToPayOut returns the refunds that a command names, and the slot of the payment that they come from, or 0.
func (m *Machine) findRefundsToPayOut(
	c *command.MarkRefunded,
) (payment paymentSlot, _ []refundRecord, _ holdfast.Outcome) {
	s := &m.state
	e, hold, outcome := m.findOrder(c.Event, c.Order)
	var named []refundRecord
	switch {
	case e == nil, c.Effect == 0 && outcome != holdfast.OK:
		return 0, nil, outcome
	case c.Effect != 0:
		effect := m.findEffect(c.Effect)
		if effect == 0 || s.effects.At(effect).Event != e.index || s.effects.At(effect).Kind != holdfast.EffectRefund {
			return 0, nil, holdfast.EffectNotFound
		}
		payment = s.effects.At(effect).Payment
		named = s.refundsIn(effect)
		invariant.Require(len(named) > 0, "%s sends no refund", c.Effect)
	default:
		all := s.refundsOf(s.orders.At(s.holds.At(hold).Order))
		named = slices.DeleteFunc(all, func(r refundRecord) bool { return r.Number != c.Refund })
		if len(named) == 0 {
			return 0, nil, holdfast.RefundUnknown
		}
		payment = s.paymentOf(named[0].Payer)
	}
	return payment, named, s.checkPayout(&named[0], payment, c.AtProvider)
}

func (m *Machine) fillMarkRefundedResult(c *command.MarkRefunded, _ holdfast.Outcome) {
	m.output.result.Effect = c.Effect
}

// refundState says where the money of a refund is. payment is the slot of the payer's payment, or 0.
func (s *state) refundState(r *refundRecord, payment paymentSlot) holdfast.RefundState {
	switch {
	case r.Stage == refundPaid:
		return holdfast.RefundIsPaid
	case r.Stage == refundOffset:
		return holdfast.RefundIsOffset
	case r.Stage == refundVoid:
		return holdfast.RefundIsVoid
	case r.waitsForStaff():
		return holdfast.RefundIsDue
	case r.Stage == refundSent:
		return s.stateOfRefundEffect(s.effects.At(r.Effect))
	case s.payments.At(payment).refundsWait():
		return holdfast.RefundIsOnHold
	}
	return holdfast.RefundIsPending
}

func (s *state) stateOfRefundEffect(x *effectRecord) holdfast.RefundState {
	switch {
	case x.State == holdfast.EffectDeadLettered && s.payments.At(x.Payment).refundsWait():
		return holdfast.RefundIsOnHold
	case x.State == holdfast.EffectDeadLettered:
		return holdfast.RefundHasFailed
	case x.isPendingAtBank():
		return holdfast.RefundIsAtBank
	}
	return holdfast.RefundIsPending
}

// refundViews returns the refunds that were granted on an order, oldest first.
func (s *state) refundViews(o *orderRecord) (views []holdfast.Refund) {
	for _, r := range s.refundsOf(o) {
		v := holdfast.Refund{Number: r.Number, State: s.refundState(&r, s.paymentOf(r.Payer)), Method: r.Method, Entry: r.Entry,
			AmountMinor: r.AmountMinor, Tickets: r.Tickets.numbers(), GrantedAt: holdfast.WallTime(r.GrantedMs),
			PaidAt: holdfast.WallTime(r.PaidMs), Author: s.eventOf(o).cashier(r.Cashier), Reference: r.Reference.String(),
			Payment: r.Payment, IsSurplus: r.IsSurplus, ChoiceUntil: holdfast.WallTime(s.choiceUntilMs(&r))}
		if r.Payer != r.Order {
			v.Payer = s.orderID(r.Payer)
		}
		if v.State == holdfast.RefundIsDue && r.Method == holdfast.ByBankTransfer && r.Payment != 0 {
			payer := s.orders.At(r.Payer)
			v.HasAccount = s.paymentsFor(payer, new(s.detailsOf(payer)))[r.Payment-1].HasPayer
		}
		if v.State == holdfast.RefundHasFailed {
			v.Effect = s.effects.At(r.Effect).ID
			v.Code = string(s.effects.At(r.Effect).lastCode())
		}
		views = append(views, v)
	}
	return views
}
