package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file implements sale phases, such as a members' presale, and the scheduled release of reserved seats. Both
// follow the wall clock. When a phase ends, the sale returns to the state SaleDraft (not open yet), so no seats can be
// held until the next phase opens. If that phase has a waiting room, it gets a new queue, which opens before the phase
// does.
//
// A phase decides who may buy, how many tickets, and which seats. An allocation is a set of seats that are kept back
// from the public sale, for sponsors for example. A phase or an allocation can require an access code.

// applyPhase brings the event's current sale phase, and the seats on sale in it, up to date with the wall clock.
func (m *Machine) applyPhase(e *event) {
	phase := e.spec.PhaseAt(m.state.wallMs)
	soldAs := e.spec.AllocationsAt(m.state.wallMs)
	changed := phase != e.phaseIndex || !slices.Equal(soldAs, e.units.SoldAs())
	if changed {
		if phase != e.phaseIndex && e.queue != nil {
			m.endPhaseQueue(e)
		}
		e.phaseIndex = phase
		e.setRules()
		m.changeTerms(e)
		e.units.SetSpec(e.spec, soldAs)
		m.updateTurnClocks(e)
		m.markOffersDue(e)
	}
	switch open := e.phaseOpen(m.state.wallMs); {
	case len(e.spec.Phases) > 0 && open && e.saleState == holdfast.SaleDraft && e.spec.Status != eventspec.StatusDraft:
		m.setSaleState(e, holdfast.SaleOpen)
	case !open && e.saleState == holdfast.SaleOpen:
		m.setSaleState(e, holdfast.SaleDraft)
	case changed:
		m.publishEventChange(e)
	}
}

// endPhaseQueue deletes the queue and shopping sessions of a sale phase that has ended, so that the next phase can
// start a new queue. Holds stay until their deadline. Visitors stay on the waitlist only if they left an email address.
func (m *Machine) endPhaseQueue(e *event) {
	m.dropWaitlistEntries(e, false)
	for slot, b := range m.state.buyers.All() {
		if b.Event != e.index || b.QueueEntryState == notInQueue {
			continue
		}
		if m.sessionTimers.Has(slot) {
			m.sessionTimers.Remove(slot)
		}
		*m.state.buyers.Edit(slot) = buyerRecord{
			ID:            b.ID,
			Event:         b.Event,
			CoolDownUntil: b.CoolDownUntil,
			Tickets:       b.Tickets,
			NewestHold:    b.NewestHold,
			WaitlistSlot:  b.WaitlistSlot,
		}
	}
	m.changedQueues = slices.DeleteFunc(m.changedQueues, func(x *event) bool { return x == e })
	m.queueOffersBehind(e)
	e.queue = nil
	e.activity.EndQueue()
}

// setRules recomputes the event's cached rules from its spec and its current sale phase.
func (e *event) setRules() {
	var rules eventspec.HoldRules
	rules, e.queueSpec = e.spec.RulesIn(e.phaseIndex)
	e.rules = rules.WithDefaults()
	e.paymentRules = e.spec.PaymentRules.WithDefaults()
	e.needsSession = e.queueSpec.Enabled
	e.dayEnds = e.spec.DayEnds()
	e.priceTypeCount = e.spec.PriceTypes()
	e.audience = eventspec.ForEveryone
	e.limitsTiers = e.spec.LimitsTiers()
	e.hasBallotPhase = e.spec.BallotPhaseAt(0) >= 0
	e.inBallotPhase = false
	if phase := e.currentPhase(); phase != nil {
		e.audience = phase.Audience
		e.inBallotPhase = phase.IsBallot()
	}
}

// phaseOpen reports whether the event's current phase has begun by wallMs. It is always true for an event without
// phases.
func (e *event) phaseOpen(wallMs int64) bool {
	return len(e.spec.Phases) == 0 ||
		e.phaseIndex < len(e.spec.Phases) && e.spec.Phases[e.phaseIndex].Opens.UnixMs <= wallMs
}

// currentPhase returns the phase that is open or opens next; nil if the event has no phases, or the last one has ended.
func (e *event) currentPhase() *eventspec.Phase {
	if e.phaseIndex >= len(e.spec.Phases) {
		return nil
	}
	return &e.spec.Phases[e.phaseIndex]
}
