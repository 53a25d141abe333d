package fsm

import (
	"encoding/binary"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file implements the outbox, which stores effects: tasks to be done outside the cluster, such as captures,
// refunds and emails. An effect is added by the same log entry that causes it. Workers fetch effects from the leader
// and execute each at least once (see docs/concepts/payments.md). An effect that fails for good is dead-lettered: it stays in
// the outbox, but does not run until an operator retries it.
//
// A payment has at most one active effect, not counting earlier refunds that are pending at the bank. Due effects are
// kept in a priority queue and delayed ones in a timing wheel, so a large outbox hardly slows down Apply.

// enqueueEffect adds an effect for a payment, such as a capture, to the outbox. For refunds see enqueueRefund.
func (m *Machine) enqueueEffect(payment paymentSlot, kind holdfast.EffectKind, urgent bool) effectSlot {
	p := m.editPayment(payment)
	invariant.Require(p.Effect == 0, "a payment has two outstanding effects")
	effect := effectRecord{
		Payment:     payment,
		Order:       p.Order,
		Event:       p.Event,
		Kind:        kind,
		BlocksSeats: urgent,
		State:       holdfast.EffectPending,
	}
	if kind == holdfast.EffectCapture {
		effect.Amount = p.chargeMinor()
		effect.DeadlineMs = m.state.wallMs + captureWithinMs
	}
	p.Effect = m.addEffect(effect)
	return p.Effect
}

// setCaptureDeadline sets the deadline for capturing a payment. Workers get the captures with the earliest deadline
// first. The card's authorisation expires at captureBeforeMs. To leave a safety margin, the deadline is set at 6/7 of
// the time until then.
func (m *Machine) setCaptureDeadline(payment paymentSlot, captureBeforeMs int64) {
	slot := m.state.payments.At(payment).Effect
	if captureBeforeMs == 0 || slot == 0 || m.state.effects.At(slot).Kind != holdfast.EffectCapture {
		return
	}
	m.unscheduleEffect(slot)
	m.state.effects.Edit(slot).DeadlineMs = m.state.wallMs + max(captureBeforeMs-m.state.wallMs, 0)/7*6
	m.scheduleEffect(slot)
}

// addEffect gives an effect its ID, adds it to the outbox, and schedules it. It drops the emails and webhooks of a
// rehearsal, and then returns 0.
func (m *Machine) addEffect(effect effectRecord) effectSlot {
	isMessage := effect.Kind == holdfast.EffectReceipt || effect.Kind == holdfast.EffectNotify
	if isMessage && !eventspec.ReachesOutside(m.state.events[effect.Event].spec.Organization) {
		return 0
	}
	m.state.lastEffectID++
	effect.ID = m.state.lastEffectID
	effect.NotBefore = max(effect.NotBefore, m.state.clock)
	slot := m.state.effects.Add(effect)
	m.effectByID.Add(m.hashEffect(effect.ID), slot)
	m.indexEmail(slot)
	m.state.effectLists.Add(&m.state.events[effect.Event].effects, slot)
	m.scheduleEffect(slot)
	if m.output.wantResults {
		m.output.result.Effect = effect.ID
	}
	return slot
}

// dropEffect removes a finished or superseded effect from the outbox. It does nothing if slot is 0.
func (m *Machine) dropEffect(slot effectSlot) {
	if slot == 0 {
		return
	}
	effect := *m.state.effects.At(slot)
	m.unscheduleEffect(slot)
	if effect.Payment != 0 && m.state.payments.At(effect.Payment).Effect == slot {
		m.state.payments.Edit(effect.Payment).Effect = 0
	}
	m.effectByID.Remove(m.hashEffect(effect.ID), slot)
	if effect.isEmailAboutHold() {
		m.emailsByOffer.Remove(m.hashOffer(effect.Subject.id), slot)
	}
	m.state.effectLists.Remove(&m.state.events[effect.Event].effects, slot)
	m.state.effects.Remove(slot)
	m.state.emailTopics.Replace(&effect.Also, nil)
	if effect.subjectKind() == subjectUnsoldHold {
		m.deleteUnneededPerson(effect.Subject.unsoldHold())
	}
	if effect.isLastEmailToFriend() {
		m.deletePerson(effect.Subject.transfer().Hold())
	}
}

// findEffect returns the slot of the outbox task with this ID, or 0 if there is none.
func (m *Machine) findEffect(id holdfast.EffectID) effectSlot {
	return m.effectByID.Find(m.hashEffect(id), func(slot effectSlot) bool { return m.state.effects.At(slot).ID == id })
}

func (m *Machine) hashEffect(id holdfast.EffectID) uint64 {
	return container.Hash(m.hashSeed, binary.LittleEndian.AppendUint64(nil, uint64(id)))
}

// scheduleEffect adds an effect to dueEffects or delayedEffects, depending on when it should run. An effect that has
// failed permanently (dead-lettered) is only counted, and added to neither.
func (m *Machine) scheduleEffect(slot effectSlot) {
	effect := m.state.effects.At(slot)
	m.countLostEmail(effect, +1)
	m.state.events[effect.Event].problems.putEffect(slot, effect, effect.isStuck())
	switch {
	case effect.State == holdfast.EffectDeadLettered:
		m.deadLetterCount++
	case effect.NotBefore > m.state.clock:
		m.delayedEffects.Add(slot, effect.NotBefore)
	default:
		m.dueEffects.Add(slot, m.state.effectPriority(effect))
		m.countDue(effect, +1)
	}
}

// unscheduleEffect takes an effect off the schedule, undoing scheduleEffect. Every change of a refund's state begins here,
// and its order shows that state.
func (m *Machine) unscheduleEffect(slot effectSlot) {
	if effect := m.state.effects.At(slot); effect.Kind == holdfast.EffectRefund {
		m.orderChanged(m.state.payments.At(effect.Payment).Order)
		for _, r := range m.state.refundsIn(slot) {
			m.orderChanged(r.Order)
		}
	}
	m.state.events[m.state.effects.At(slot).Event].problems.putEffect(slot, m.state.effects.At(slot), false)
	m.countLostEmail(m.state.effects.At(slot), -1)
	switch effect := m.state.effects.At(slot); {
	case effect.State == holdfast.EffectDeadLettered:
		m.deadLetterCount--
	case m.delayedEffects.Has(slot):
		m.delayedEffects.Remove(slot)
	default:
		m.dueEffects.Remove(slot, m.state.effectPriority(effect))
		m.countDue(effect, -1)
	}
}

func (m *Machine) countDue(effect *effectRecord, change int) {
	e := m.state.events[effect.Event]
	e.dueEffectCount += change
	if effect.Kind == holdfast.EffectReceipt {
		e.dueEmailCount += change
	}
}

// activateDelayedEffects moves effects whose delay has passed to dueEffects.
func (m *Machine) activateDelayedEffects() {
	m.activatedEffects = m.delayedEffects.Due(m.state.clock, m.activatedEffects[:0],
		func(slot effectSlot) (id [16]byte) {
			binary.BigEndian.PutUint64(id[:], uint64(m.state.effects.At(slot).ID))
			return id
		})
	for _, slot := range m.activatedEffects {
		m.delayedEffects.Remove(slot)
		m.dueEffects.Add(slot, m.state.effectPriority(m.state.effects.At(slot)))
		m.countDue(m.state.effects.At(slot), +1)
	}
}

// effectPriority returns the priority of an effect. Status checks of a payment come first, because a buyer is
// waiting. They are followed by other urgent effects, captures (earliest deadline first), voids, refunds, emails (by
// holdfast.EmailPriority) and webhooks. Among equals, the older effect comes first. Each payment account has its own
// group, so that the backlog of one does not delay the others.
func (s *state) effectPriority(effect *effectRecord) container.Priority {
	priority := container.Priority{ID: uint64(effect.ID), Group: messagesGroup}
	if effect.Payment != 0 {
		rules := &s.events[effect.Event].paymentRules
		priority.Group = accountGroup(holdfast.PaymentAccount{Name: rules.Account, Mode: rules.Mode})
	}
	switch {
	case effect.Kind == holdfast.EffectCheckStatus:
		priority.Class = 0
	case effect.Kind == holdfast.EffectReceipt:
		priority.Class = uint8(effect.Kind)
		priority.At = uint64(effect.Reason.EmailPriority())
	case effect.BlocksSeats:
		priority.Class = 1
	case effect.Kind == holdfast.EffectCapture:
		priority.Class = 2
		priority.At = uint64(effect.DeadlineMs)
	default:
		priority.Class = uint8(effect.Kind)
	}
	return priority
}

const messagesGroup = 0

// accountGroup returns the group of a payment account's effects. Its test mode has another group, because it has other
// workers. Two accounts may share one, which only costs time.
func accountGroup(account holdfast.PaymentAccount) uint32 {
	return uint32(container.Hash(uint64(account.Mode), []byte(account.Name))) | 1
}

// retryLater schedules a retry of a failed effect. After effectTriesMax tries it gives up, and marks the effect as
// dead-lettered for an operator to handle. It never gives up a refund, because staff could then pay it a second time,
// nor the effect of a voucher.
func (m *Machine) retryLater(slot effectSlot, code string) {
	m.recordTry(slot, code)
	kind := m.state.effects.At(slot).Kind
	goesOn := kind == holdfast.EffectRefund && m.state.clusterVersion >= 2 || kind.IsOfVoucher()
	if int(m.state.effects.At(slot).Tries) >= m.state.limits.EffectTriesMax && !goesOn {
		m.giveUp(slot)
		return
	}
	m.unscheduleEffect(slot)
	effect := m.state.effects.Edit(slot)
	effect.State = holdfast.EffectPending
	effect.NotBefore = m.state.clock + holdfast.Clock(min(backoffMicros<<min(effect.Tries-1, 12), backoffMicrosMax))
	m.scheduleEffect(slot)
}

// postponeEffect records why an email waits. It stays due, so that it leaves as soon as the email server is back.
func (m *Machine) postponeEffect(slot effectSlot, code string) {
	switch effect := m.state.effects.At(slot); {
	case effect.Kind != holdfast.EffectReceipt:
		m.retryLater(slot, code)
	case effect.State != holdfast.EffectDeadLettered:
		m.unscheduleEffect(slot)
		email := m.state.effects.Edit(slot)
		email.State = holdfast.EffectAwaitsServer
		email.setCode(code)
		m.scheduleEffect(slot)
	}
}

// pollEffect schedules the next status check of a refund or direct debit that the provider is still processing. The
// delay equals the time that the operation has been pending so far, up to an hour. The checks count as tries only after
// pollingMsMax: a refund then soon shows as stuck, and a void is given up.
func (m *Machine) pollEffect(slot effectSlot, code string) {
	effect := m.state.effects.Edit(slot)
	if effect.Kind != holdfast.EffectRefund && effect.Kind != holdfast.EffectVoid {
		m.retryLater(slot, code)
		return
	}
	if effect.DeadlineMs == 0 {
		effect.DeadlineMs = m.state.wallMs + pollingMsMax
	}
	isOverdue := m.state.wallMs >= effect.DeadlineMs
	goesOn := m.state.awaitsDecision(slot)
	if !isOverdue || !goesOn {
		effect.Tries = 0
	}
	m.recordTry(slot, code)
	if isOverdue && !goesOn {
		m.giveUp(slot)
		return
	}
	m.unscheduleEffect(slot)
	pendingMicros := (m.state.wallMs - (effect.DeadlineMs - pollingMsMax)) * 1000
	effect.State = holdfast.EffectPending
	effect.NotBefore = m.state.clock + holdfast.Clock(min(max(pendingMicros, backoffMicros), backoffMicrosMax))
	m.scheduleEffect(slot)
}

// recordTry counts one try of an effect, and stores its error code.
func (m *Machine) recordTry(slot effectSlot, code string) {
	effect := m.state.effects.Edit(slot)
	effect.setCode(code)
	effect.Tries += min(1, ^effect.Tries) // stops at the maximum instead of overflowing
}

// giveUp dead-letters an effect that has failed, and announces that if it is a refund.
func (m *Machine) giveUp(slot effectSlot) {
	if x := m.state.effects.At(slot); x.Kind == holdfast.EffectRefund && x.State != holdfast.EffectDeadLettered {
		m.announceFailure(slot)
	}
	m.deadLetter(slot)
}

// deadLetter stops automatic retries of an effect until an operator requeues it.
func (m *Machine) deadLetter(slot effectSlot) {
	if m.state.effects.At(slot).State == holdfast.EffectDeadLettered {
		return
	}
	m.unscheduleEffect(slot)
	effect := m.state.effects.Edit(slot)
	effect.State = holdfast.EffectDeadLettered
	if effect.Payment == 0 {
		effect.DeadlineMs = m.state.wallMs
	}
	m.addEmailToHistory(effect, false)
	if effect.isEmailToBuyer() {
		m.markEmailFailed(effect.Order)
	}
	m.markFriendEmailFailed(effect)
	m.scheduleEffect(slot)
}

// requeueEffect schedules an effect to run now, even if it was dead-lettered, and resets its retry count.
func (m *Machine) requeueEffect(slot effectSlot) {
	m.unscheduleEffect(slot)
	effect := m.state.effects.Edit(slot)
	if effect.State == holdfast.EffectDeadLettered && effect.isEmailToBuyer() {
		m.beginEmailRound(effect.Order)
	}
	staysAtBank := effect.Undecided && effect.isPendingAtBank()
	effect.State = holdfast.EffectPending
	effect.Tries = 0
	effect.NotBefore = m.state.clock
	if effect.Kind == holdfast.EffectRefund && !staysAtBank || effect.Kind == holdfast.EffectVoid {
		// Reset the deadline, so that the provider is again polled for up to pollingMsMax.
		effect.DeadlineMs = 0
	}
	m.scheduleEffect(slot)
}

// sweepEffects deletes undeliverable receipts and notifications from the outbox (the list of effects) after
// retentionMs. It never deletes effects that involve money, such as refunds.
func (m *Machine) sweepEffects(commandCount int) {
	effects := &m.state.effects
	for range min(sweepPerEntry+sweepPerCommand*commandCount, int(effects.Last())) {
		m.state.effectSweepCursor++
		if m.state.effectSweepCursor > effects.Last() {
			m.state.effectSweepCursor = 1
		}
		if slot := m.state.effectSweepCursor; effects.Has(slot) {
			x := effects.At(slot)
			if x.Payment == 0 && x.State == holdfast.EffectDeadLettered &&
				x.DeadlineMs+retentionMs <= m.state.wallMs {
				m.dropEffect(slot)
			}
		}
	}
}
