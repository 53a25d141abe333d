package fsm

import (
	"encoding/binary"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/invariant"
)

// This file implements the outbox, which stores effects: tasks to be done outside the cluster, such as captures,
// refunds and emails. An effect is added by the same log entry that causes it. Workers fetch effects from the leader
// and execute each at least once (see docs/payments.md).
//
// A payment has at most one active effect, not counting earlier refunds that are pending at the bank. Due effects are
// kept in a priority queue and delayed ones in a timing wheel, so a large outbox hardly slows down Apply.

// enqueueEffect adds a task for a payment, such as a capture or refund, to the outbox. If the cluster was restored from
// a backup after the payment began, the task is dead-lettered at once, so that an operator checks it first.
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

// setCaptureDeadline sets the deadline for capturing a payment, by which the outbox orders its captures.
// captureBeforeMs is when the card's authorisation expires. To leave a safety margin, the deadline uses only 6/7 of the
// time until then.
func (m *Machine) setCaptureDeadline(payment uint32, captureBeforeMs int64) {
	slot := m.state.payments.At(payment).Effect
	if captureBeforeMs == 0 || slot == 0 || m.state.effects.At(slot).Kind != holdfast.EffectCapture {
		return
	}
	m.unscheduleEffect(slot)
	m.state.effects.Edit(slot).LatestMs = m.state.wallMs + max(captureBeforeMs-m.state.wallMs, 0)/7*6
	m.scheduleEffect(slot)
}

// addEffect gives a task an ID, adds it to the outbox, and schedules it.
func (m *Machine) addEffect(x effectRecord) uint32 {
	m.state.lastEffectID++
	x.ID, x.NotBefore = m.state.lastEffectID, m.state.clock
	slot := m.state.effects.Add(x)
	m.effectByID.Add(m.hashEffect(x.ID), slot)
	m.scheduleEffect(slot)
	if m.output.wantResults {
		m.output.result.Effect = x.ID
	}
	return slot
}

// dropEffect removes a finished or superseded task from the outbox. It does nothing if slot is 0.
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
	m.effectByID.Remove(m.hashEffect(x.ID), slot)
	m.state.effects.Remove(slot)
}

// findEffect returns the index in state.effects of the outbox task with this ID, or 0 if there is none.
func (m *Machine) findEffect(id holdfast.EffectID) uint32 {
	return m.effectByID.Find(m.hashEffect(id), func(slot uint32) bool { return m.state.effects.At(slot).ID == id })
}

func (m *Machine) hashEffect(id holdfast.EffectID) uint64 {
	return container.Hash(m.hashSeed, binary.LittleEndian.AppendUint64(nil, uint64(id)))
}

// scheduleEffect adds an outbox task to dueEffects or delayedEffects, depending on when it should run. A dead-lettered
// task must not run, so it only increments m.deadLettered.
func (m *Machine) scheduleEffect(slot uint32) {
	x := m.state.effects.At(slot)
	switch {
	case x.State == holdfast.EffectDeadLettered:
		m.deadLetterCount++
		if x.Kind == holdfast.EffectRefund {
			m.state.payments.Edit(x.Payment).FailedRefunds += x.Amount
		}
	case x.NotBefore > m.state.clock:
		m.delayedEffects.Add(slot, x.NotBefore)
	default:
		m.dueEffects.Add(slot, effectPriority(x))
		m.state.events[x.Event].dueEffectCount++
	}
}

// unscheduleEffect reverts scheduleEffect.
func (m *Machine) unscheduleEffect(slot uint32) {
	switch x := m.state.effects.At(slot); {
	case x.State == holdfast.EffectDeadLettered:
		m.deadLetterCount--
		if x.Kind == holdfast.EffectRefund {
			m.state.payments.Edit(x.Payment).FailedRefunds -= x.Amount
		}
	case m.delayedEffects.Has(slot):
		m.delayedEffects.Remove(slot)
	default:
		m.dueEffects.Remove(slot, effectPriority(x))
		m.state.events[x.Event].dueEffectCount--
	}
}

// activateDelayedEffects moves effects whose delay has passed to dueEffects.
func (m *Machine) activateDelayedEffects() {
	m.activatedEffects = m.delayedEffects.Due(m.state.clock, m.activatedEffects[:0], func(slot uint32) (id holdfast.HoldID) {
		binary.BigEndian.PutUint64(id[:], uint64(m.state.effects.At(slot).ID))
		return id
	})
	for _, slot := range m.activatedEffects {
		m.delayedEffects.Remove(slot)
		m.dueEffects.Add(slot, effectPriority(m.state.effects.At(slot)))
		m.state.events[m.state.effects.At(slot).Event].dueEffectCount++
	}
}

// effectPriority returns the priority of an outbox task. Queries of a payment's state come first, because a buyer is
// waiting. They are followed by other urgent tasks, captures (earliest deadline first), voids, refunds, receipts and
// notifications. Among equals, the older task comes first.
func effectPriority(x *effectRecord) container.Priority {
	r := container.Priority{ID: uint64(x.ID)}
	switch {
	case x.Kind == holdfast.EffectCheckStatus:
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

// retryLater schedules a retry of a failed outbox task. After effectTriesMax tries, it dead-letters the task instead.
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

// pollEffect schedules the next status check of a refund or direct debit that the provider is still processing. It
// backs off by waiting as long as the operation has been pending so far, but at most an hour. Polling is limited by
// time (pollingMsMax), not by the number of tries.
func (m *Machine) pollEffect(slot uint32, code string) {
	x := m.state.effects.Edit(slot)
	if x.Kind != holdfast.EffectRefund && (x.Kind != holdfast.EffectVoid || m.rulesVersion < 3) {
		m.retryLater(slot, code)
		return
	}
	if x.LatestMs == 0 {
		x.LatestMs = m.state.wallMs + pollingMsMax
	}
	x.Tries = 0
	m.recordTry(slot, code)
	if m.state.wallMs >= x.LatestMs {
		m.deadLetter(slot)
		return
	}
	m.unscheduleEffect(slot)
	pendingMicros := (m.state.wallMs - (x.LatestMs - pollingMsMax)) * 1000
	x.State = holdfast.EffectPending
	x.NotBefore = m.state.clock + holdfast.Clock(min(max(pendingMicros, backoffMicros), backoffMicrosMax))
	m.scheduleEffect(slot)
}

// recordTry counts one try of an outbox task, and stores its error code.
func (m *Machine) recordTry(slot uint32, code string) {
	x := m.state.effects.Edit(slot)
	x.Code = [errorCodeBytesMax]byte{}
	x.CodeBytes = uint8(copy(x.Code[:], code))
	x.Tries += min(1, ^x.Tries)
}

// deadLetter stops automatic retries of an outbox task until an operator requeues it.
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

// requeueEffect schedules an outbox task to run now, even if it was dead-lettered, and resets its retry count.
func (m *Machine) requeueEffect(slot uint32) {
	m.unscheduleEffect(slot)
	x := m.state.effects.Edit(slot)
	x.State, x.Tries, x.NotBefore = holdfast.EffectPending, 0, m.state.clock
	if x.Kind == holdfast.EffectRefund || x.Kind == holdfast.EffectVoid {
		// Clear the polling deadline, so that pollEffect starts a new period of pollingMsMax.
		x.LatestMs = 0
	}
	m.scheduleEffect(slot)
}
