package fsm

import (
	"encoding/binary"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
	"github.com/holdfast-db/holdfast/fsm/invariant"
)

// The outbox has the work that must be done outside the shard. The entry that decides on such work stores the effect,
// and workers, which read the outbox from the leader, execute it at least once (see docs/payments.md). A payment has at
// most one outstanding effect, besides earlier refunds that the bank keeps pending. Effects that are due are in a queue
// by urgency, the others in a timing wheel, so the cost of Apply hardly depends on the number of effects.

// effectRecord is one effect. It is deleted when it is done. Dead-lettered receipts and notifications are also deleted,
// after retentionMs.
type effectRecord struct {
	ID        holdfast.EffectID
	NotBefore holdfast.Clock // earliest time of the next attempt
	// LatestMs is a time on the wall clock. For a capture it is the latest time to capture; for a refund or debit pending at
	// the provider, the end of the polling; for a receipt or notification, when it was dead-lettered.
	LatestMs  int64
	Amount    int64  // amount to capture or refund
	Payment   uint32 // slot in payments; 0: the effect concerns only an order
	Order     uint32 // slot in orders; 0: the payment has no order
	Tries     uint16
	Event     uint16 // index in state.events
	Kind      holdfast.EffectKind
	State     holdfast.EffectState
	Reason    holdfast.NotificationReason // for receipts and notifications only
	Urgent    bool                        // until the effect is done, no other buyer can buy the seats
	CodeBytes uint8
	_         [3]uint8
	Code      [codeBytesMax]byte // error code of the last try

	Offer holdfast.HoldID // for NotificationOffered, which has neither a payment nor an order
}

const (
	codeBytesMax = 32

	// captureWithinMs is the capture deadline, counted from the sale, if the authorisation's expiry is unknown. Most
	// authorisations last seven days, which leaves one day for manual intervention.
	captureWithinMs = 6 * 86_400_000

	// An effect with an unknown result is retried after 1 s, 2 s, 4 s and so on up to an hour. After effectTriesMax
	// tries, about two days, the effect is dead-lettered.
	backoffMicros    = 1_000_000
	backoffMicrosMax = 3_600_000_000
	effectTriesMax   = 60

	// pendingWithinMs is how long to keep polling a refund that the provider reports as pending: card schemes allow
	// banks up to 30 days. After that it is dead-lettered.
	pendingWithinMs = 30 * 86_400_000
)

func (x *effectRecord) lastCode() []byte { return x.Code[:x.CodeBytes] }

// enqueueEffect adds an effect of a payment to the outbox. If the payment is from before a restore, the effect is
// dead-lettered at once, because an operator must check it first.
func (m *Machine) enqueueEffect(payment uint32, kind holdfast.EffectKind, urgent bool) uint32 {
	p := m.state.payments.Edit(payment)
	invariant.Require(p.Effect == 0, "a payment has two outstanding effects")
	x := effectRecord{Payment: payment, Order: p.Order, Event: p.Event, Kind: kind, Urgent: urgent, State: holdfast.EffectPending}
	switch kind {
	case holdfast.EffectCapture:
		x.Amount, x.LatestMs = p.Quote.TotalMinor, m.state.wallMs+captureWithinMs
	case holdfast.EffectRefund:
		x.Amount = p.Owed - p.EarlierRefunds
	}
	if p.RestoreEpoch != m.state.restoreEpoch {
		x.State = holdfast.EffectDeadLettered
	}
	p.Effect = m.addEffect(x)
	return p.Effect
}

// setCaptureDeadline sets the latest time for a payment's capture: 6/7 of the way from now to the authorisation's
// expiry. Authorisations last from days to weeks, and the most urgent captures are done first.
func (m *Machine) setCaptureDeadline(payment uint32, captureBeforeMs int64) {
	slot := m.state.payments.At(payment).Effect
	if captureBeforeMs == 0 || slot == 0 || m.state.effects.At(slot).Kind != holdfast.EffectCapture {
		return
	}
	m.unscheduleEffect(slot)
	m.state.effects.Edit(slot).LatestMs = m.state.wallMs + max(captureBeforeMs-m.state.wallMs, 0)/7*6
	m.scheduleEffect(slot)
}

// addEffect assigns the effect's id and schedules it.
func (m *Machine) addEffect(x effectRecord) uint32 {
	m.state.lastEffectID++
	x.ID, x.NotBefore = m.state.lastEffectID, m.state.clock
	slot := m.state.effects.Add(x)
	m.byEffect.Add(m.hashEffect(x.ID), slot)
	m.scheduleEffect(slot)
	if m.output.wantResults {
		m.output.result.Effect = x.ID
	}
	return slot
}

// dropEffect deletes an effect that is done or replaced. Slot 0 is ignored.
func (m *Machine) dropEffect(slot uint32) {
	if slot == 0 {
		return
	}
	x := *m.state.effects.At(slot)
	m.unscheduleEffect(slot)
	if x.Payment != 0 {
		if p := m.state.payments.Edit(x.Payment); p.Effect == slot {
			p.Effect = 0
		} else {
			p.EarlierRefunds -= x.Amount
		}
	}
	m.byEffect.Remove(m.hashEffect(x.ID), slot)
	m.state.effects.Remove(slot)
}

// findEffect returns the slot of an effect; 0 if there is none.
func (m *Machine) findEffect(id holdfast.EffectID) uint32 {
	return m.byEffect.Find(m.hashEffect(id), func(slot uint32) bool { return m.state.effects.At(slot).ID == id })
}

func (m *Machine) hashEffect(id holdfast.EffectID) uint64 {
	return container.Hash(m.seed, binary.LittleEndian.AppendUint64(nil, uint64(id)))
}

// scheduleEffect adds an effect to dueEffects or delayedEffects. A dead-lettered effect is only counted.
func (m *Machine) scheduleEffect(slot uint32) {
	x := m.state.effects.At(slot)
	switch {
	case x.State == holdfast.EffectDeadLettered:
		m.deadLettered++
		if x.Kind == holdfast.EffectRefund {
			m.state.payments.Edit(x.Payment).FailedRefunds += x.Amount
		}
	case x.NotBefore > m.state.clock:
		m.delayedEffects.Add(slot, x.NotBefore)
	default:
		m.dueEffects.Add(slot, effectPriority(x))
		m.state.events[x.Event].dueEffects++
	}
}

// unscheduleEffect reverts scheduleEffect.
func (m *Machine) unscheduleEffect(slot uint32) {
	switch x := m.state.effects.At(slot); {
	case x.State == holdfast.EffectDeadLettered:
		m.deadLettered--
		if x.Kind == holdfast.EffectRefund {
			m.state.payments.Edit(x.Payment).FailedRefunds -= x.Amount
		}
	case m.delayedEffects.Has(slot):
		m.delayedEffects.Remove(slot)
	default:
		m.dueEffects.Remove(slot, effectPriority(x))
		m.state.events[x.Event].dueEffects--
	}
}

// activateDelayedEffects moves effects whose delay has passed to dueEffects.
func (m *Machine) activateDelayedEffects() {
	m.activated = m.delayedEffects.Due(m.state.clock, m.activated[:0], func(slot uint32) (id holdfast.HoldID) {
		binary.BigEndian.PutUint64(id[:], uint64(m.state.effects.At(slot).ID))
		return id
	})
	for _, slot := range m.activated {
		m.delayedEffects.Remove(slot)
		m.dueEffects.Add(slot, effectPriority(m.state.effects.At(slot)))
		m.state.events[m.state.effects.At(slot).Event].dueEffects++
	}
}

// effectPriority orders effects: first queries of a payment's state, because a buyer waits; then other urgent effects,
// captures by their latest time, voids, refunds, receipts and notifications. Ties go to the older effect.
func effectPriority(x *effectRecord) container.Priority {
	r := container.Priority{ID: uint64(x.ID)}
	switch {
	case x.Kind == holdfast.EffectSyncPayment:
		r.Class = 0
	case x.Urgent:
		r.Class = 1
	case x.Kind == holdfast.EffectCapture:
		r.Class, r.At = 2, uint64(x.LatestMs)
	default:
		r.Class = uint8(x.Kind)
	}
	return r
}

// retryLater schedules the next try, or dead-letters the effect after too many.
func (m *Machine) retryLater(slot uint32, code string) {
	m.recordTry(slot, code)
	if m.state.effects.At(slot).Tries >= effectTriesMax {
		m.deadLetter(slot)
		return
	}
	m.unscheduleEffect(slot)
	x := m.state.effects.Edit(slot)
	x.State = holdfast.EffectPending
	x.NotBefore = m.state.clock + holdfast.Clock(min(backoffMicros<<min(x.Tries-1, 12), backoffMicrosMax))
	m.scheduleEffect(slot)
}

// pollEffect schedules the next poll of a refund or debit that is pending at the provider. The delay equals the time it
// has been pending, capped at an hour. Polls do not count towards effectTriesMax; they stop after pendingWithinMs.
func (m *Machine) pollEffect(slot uint32, code string) {
	x := m.state.effects.Edit(slot)
	if x.Kind != holdfast.EffectRefund && (x.Kind != holdfast.EffectVoid || m.rules < 3) {
		m.retryLater(slot, code)
		return
	}
	if x.LatestMs == 0 {
		x.LatestMs = m.state.wallMs + pendingWithinMs
	}
	x.Tries = 0
	m.recordTry(slot, code)
	if m.state.wallMs >= x.LatestMs {
		m.deadLetter(slot)
		return
	}
	m.unscheduleEffect(slot)
	pendingMicros := (m.state.wallMs - (x.LatestMs - pendingWithinMs)) * 1000
	x.State = holdfast.EffectPending
	x.NotBefore = m.state.clock + holdfast.Clock(min(max(pendingMicros, backoffMicros), backoffMicrosMax))
	m.scheduleEffect(slot)
}

// recordTry counts a try and stores its error code.
func (m *Machine) recordTry(slot uint32, code string) {
	x := m.state.effects.Edit(slot)
	x.Code = [codeBytesMax]byte{}
	x.CodeBytes = uint8(copy(x.Code[:], code))
	x.Tries += min(1, ^x.Tries)
}

// deadLetter stops automatic retries of an effect until an operator requeues it.
func (m *Machine) deadLetter(slot uint32) {
	if m.state.effects.At(slot).State == holdfast.EffectDeadLettered {
		return
	}
	m.unscheduleEffect(slot)
	x := m.state.effects.Edit(slot)
	x.State = holdfast.EffectDeadLettered
	if x.Payment == 0 {
		x.LatestMs = m.state.wallMs
	}
	m.scheduleEffect(slot)
}

// requeueEffect makes an effect due now, whatever its state is.
func (m *Machine) requeueEffect(slot uint32) {
	m.unscheduleEffect(slot)
	x := m.state.effects.Edit(slot)
	x.State, x.Tries, x.NotBefore = holdfast.EffectPending, 0, m.state.clock
	if x.Kind == holdfast.EffectRefund || x.Kind == holdfast.EffectVoid {
		x.LatestMs = 0 // restart the pendingWithinMs polling period
	}
	m.scheduleEffect(slot)
}

// sweepEffects deletes dead-lettered receipts and notifications after retentionMs. Effects that move money are never
// deleted.
func (m *Machine) sweepEffects(commands int) {
	effects := &m.state.effects
	for range min(sweepPerEntry+sweepPerCommand*commands, effects.Slots()) {
		if m.state.sweepEffect++; int(m.state.sweepEffect) > effects.Slots() {
			m.state.sweepEffect = 1
		}
		if slot := m.state.sweepEffect; effects.Has(slot) {
			if x := effects.At(slot); x.Payment == 0 && x.State == holdfast.EffectDeadLettered && x.LatestMs+retentionMs <= m.state.wallMs {
				m.dropEffect(slot)
			}
		}
	}
}

// ackEffect records the result that a worker reports for an effect. A repeated result finds no effect and is refused.
func (m *Machine) ackEffect(c *command.AckEffect) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findEffect(c.Effect)
	if slot == 0 || m.state.effects.At(slot).Event != e.index {
		return holdfast.EffectUnknown
	}
	x := *m.state.effects.At(slot)
	moves := c.Result == holdfast.EffectDone && (x.Kind == holdfast.EffectCapture || x.Kind == holdfast.EffectRefund)
	switch {
	case moves && c.Amount != e.money(x.Amount), c.Amount.AmountMinor != 0 && c.Amount.Currency != e.spec.Currency:
		return holdfast.AmountMismatch
	case x.Payment != 0 && !m.canAttachRef(x.Payment, c.Payment):
		return holdfast.PaymentReused
	case x.Kind == holdfast.EffectVoid && c.Amount.AmountMinor > 0 && c.Payment == "" && m.state.payments.At(x.Payment).RefBytes == 0:
		return holdfast.PaymentUnknown // money was captured, but the reference of the payment is missing
	}

	if x.Payment != 0 {
		m.attachRef(x.Payment, c.Payment)
	}
	switch c.Result {
	case holdfast.EffectDone:
		m.completeEffect(slot)
	case holdfast.EffectFailed:
		m.failEffect(slot, c)
	case holdfast.EffectRetry:
		m.retryLater(slot, c.Code)
	case holdfast.EffectInProgress:
		m.pollEffect(slot, c.Code)
	}
	if x.Kind == holdfast.EffectRefund {
		m.enqueueRefund(x.Payment) // another refund may have waited for the provider's answer to this one
	}
	return holdfast.OK
}

func (m *Machine) fillAckEffectResult(c *command.AckEffect, _ holdfast.Outcome) {
	m.output.result.Effect = c.Effect
}

// completeEffect updates the payment after an effect was done.
func (m *Machine) completeEffect(slot uint32) {
	x := *m.state.effects.At(slot)
	m.dropEffect(slot)
	if x.Payment == 0 {
		return
	}
	p := m.state.payments.Edit(x.Payment)
	switch x.Kind {
	case holdfast.EffectCapture:
		p.Captured = x.Amount
		m.setPaymentState(x.Payment, holdfast.PaymentCaptured)
		m.markPaid(p.Order)
		if faultinject.Active(faultinject.RefundLost) {
			break
		}
		m.enqueueRefund(x.Payment)
	case holdfast.EffectVoid:
		superseded := p.State == holdfast.PaymentVoidPending
		m.setPaymentState(x.Payment, holdfast.PaymentVoided)
		if !superseded {
			m.expireWaitingHold(p.Hold, p.Attempt)
		}
		m.deleteUnneededPerson(p.Hold)
	case holdfast.EffectRefund:
		p.Owed, p.Refunded = p.Owed-x.Amount, p.Refunded+x.Amount
		if p.Order != 0 {
			m.notify(p.Order, holdfast.NotificationRefunded)
		}
		m.enqueueRefund(x.Payment)
		m.closeReturnedPayment(x.Payment)
	}
	m.requireBalance(x.Payment)
}

// closeReturnedPayment marks a payment that has no order as returned once it is fully refunded.
func (m *Machine) closeReturnedPayment(payment uint32) {
	if p := m.state.payments.At(payment); p.Order == 0 && p.Owed == 0 && p.State == holdfast.PaymentCaptured {
		m.setPaymentState(payment, holdfast.PaymentReturned)
	}
}

// failEffect handles the provider's final refusal. If the query of a payment's state (EffectSyncPayment) fails, the
// buyer has not tried to pay. A refund stays owed and is dead-lettered. A void that failed for an unknown reason is
// dead-lettered, too.
func (m *Machine) failEffect(slot uint32, c *command.AckEffect) {
	switch x := *m.state.effects.At(slot); {
	case x.Kind == holdfast.EffectSyncPayment:
		m.dropEffect(slot)
		m.closeUnpaidHold(x.Payment)
	case x.Kind == holdfast.EffectCapture:
		m.markPaymentFailed(x.Payment)
	case x.Kind == holdfast.EffectVoid && c.Amount.AmountMinor > 0:
		m.voidFoundCaptured(x.Payment, c.Amount.AmountMinor)
	case x.Kind == holdfast.EffectRefund && m.state.payments.At(x.Payment).Overdrawn > 0:
		m.settleByChargeback(slot)
	default:
		m.recordTry(slot, c.Code)
		m.deadLetter(slot)
	}
}

// closeUnpaidHold ends a hold in its grace period at once, because the buyer has not tried to pay. It has no effect if
// the hold was sold in the meantime.
func (m *Machine) closeUnpaidHold(payment uint32) {
	p := m.state.payments.At(payment)
	slot := m.findHold(p.Hold)
	if slot == 0 {
		return
	}
	if h := m.state.holds.At(slot); h.Attempt == p.Attempt && h.State == holdfast.HoldClosing {
		m.endGrace(slot)
	}
}

// settleByChargeback completes a refund that the provider refuses because a bank has already reversed the payment: the
// buyer has the money.
func (m *Machine) settleByChargeback(slot uint32) {
	payment := m.state.effects.At(slot).Payment
	p := m.state.payments.Edit(payment)
	n := min(m.state.effects.At(slot).Amount, p.Overdrawn)
	p.Owed, p.Overdrawn = p.Owed-n, p.Overdrawn-n
	m.dropEffect(slot)
	m.enqueueRefund(payment)
	m.closeReturnedPayment(payment)
	m.requireBalance(payment)
}

// voidFoundCaptured handles a void that failed because the money was captured. If the hold still has its seats, it is
// sold; otherwise the payment is unmatched.
func (m *Machine) voidFoundCaptured(payment uint32, amount int64) {
	p := m.state.payments.At(payment)
	slot := m.findHold(p.Hold)
	if p.isOpen() && amount == p.Quote.TotalMinor && slot != 0 && m.state.holds.At(slot).State == holdfast.HoldCancelling {
		m.sellPaid(m.state.events[p.Event], slot, payment, string(p.ref()))
		return
	}
	m.captureUnmatched(payment, amount)
}

// retryEffect makes an effect due now.
func (m *Machine) retryEffect(c *command.RetryEffect) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findEffect(c.Effect)
	if slot == 0 || m.state.effects.At(slot).Event != e.index {
		return holdfast.EffectUnknown
	}
	if p := m.state.effects.At(slot).Payment; p != 0 && m.state.payments.At(p).Dispute == holdfast.DisputeOpened {
		return holdfast.OrderDisputed
	}

	m.requeueEffect(slot)
	return holdfast.OK
}

func (m *Machine) fillRetryEffectResult(c *command.RetryEffect, _ holdfast.Outcome) {
	m.output.result.Effect = c.Effect
}
