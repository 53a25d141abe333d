package fsm

import (
	"encoding/binary"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/invariant"
)

// The outbox has the work that must be done outside the shard. The entry that decides on such work stores the effect,
// and workers, which read the outbox from the leader, execute it at least once (see docs/payments.md). A payment has at
// most one outstanding effect, besides earlier refunds that the bank keeps pending. Effects that are due are in a queue
// by urgency, the others in a timing wheel, so the cost of Apply hardly depends on the number of effects.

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
	m.activatedEffects = m.delayedEffects.Due(m.state.clock, m.activatedEffects[:0], func(slot uint32) (id holdfast.HoldID) {
		binary.BigEndian.PutUint64(id[:], uint64(m.state.effects.At(slot).ID))
		return id
	})
	for _, slot := range m.activatedEffects {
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
	if x.Kind != holdfast.EffectRefund && (x.Kind != holdfast.EffectVoid || m.rulesVersion < 3) {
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
		// Clear the polling deadline, so that pollEffect starts a new period of pendingWithinMs.
		x.LatestMs = 0
	}
	m.scheduleEffect(slot)
}
