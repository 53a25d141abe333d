package fsm

import (
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/compare"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file checks all derived state at once: it rebuilds a draft of the machine, and compares every field of the two.

// checkDerived needs valid references between the records, so it does nothing after another violation.
func (c *checker) checkDerived() {
	if len(c.found) > 0 {
		return
	}
	for _, difference := range c.differencesFromRebuild() {
		c.require(false, RuleIndex, "Machine%s", difference)
	}
}

func (m *Machine) differencesFromRebuild() []string {
	rebuilt := m.draft()
	rebuilt.rebuildDerived(everything)
	rebuilt.acceptLeftoversOf(m)
	return compareMachines(m, rebuilt)
}

var compareMachines = compare.For[Machine]()

// draft returns a copy on which rebuildDerived can run without a write to m. It is valid until m changes.
func (m *Machine) draft() *Machine {
	draft := *m
	draft.state.eventRecords = m.state.freezeRecords(container.DraftPin(), m.state.events)
	draft.state.requestOutcomes = m.state.requestOutcomes // see checkDedupTable
	return &draft
}

// acceptLeftoversOf lists all the ways in which a live machine may differ from m, its rebuilt draft. To save time,
// commands leave some outdated values behind, which no result depends on. If a live value differs only in such a way, m
// takes it over, so that the comparison passes.
func (m *Machine) acceptLeftoversOf(live *Machine) {
	if live.sessionTimers.IsNoLaterThan(&m.sessionTimers) { // see expireSessions
		m.sessionTimers = live.sessionTimers
	}
	if max(live.coolDownsEndAt, m.coolDownsEndAt) <= m.state.clock { // the buyer's record may be gone
		m.coolDownsEndAt = live.coolDownsEndAt
	}
	if live.waitlistSummaries.describe(&m.state) {
		m.waitlistSummaries = live.waitlistSummaries
	}
	m.state.acceptListOrderOf(&live.state)
	m.state.acceptErasedPersonsOf(&live.state)
	for e := range m.state.eachEvent {
		liveEvent := live.state.events[e.index]
		latest := e.changes
		e.changes = liveEvent.changes // it may also have replaced ones, which changesAfter skips
		if !slices.Equal(slices.Collect(m.state.changesAfter(e, 0)), latest) {
			e.changes = latest
		}
		if maps.Equal(m.state.listingsIn(&liveEvent.purchasesByTrait), m.state.listingsIn(&e.purchasesByTrait)) {
			e.purchasesByTrait = liveEvent.purchasesByTrait
		}
	}
}

// acceptListOrderOf accepts any order of an event's payments and effects, because Lists.Slots sorts them.
func (s *state) acceptListOrderOf(live *state) {
	for e := range s.eachEvent {
		if !slices.Equal(s.paymentLists.Slots(e.payments), live.paymentLists.Slots(live.events[e.index].payments)) ||
			!slices.Equal(s.effectLists.Slots(e.effects), live.effectLists.Slots(live.events[e.index].effects)) {
			return
		}
	}
	s.paymentLists = live.paymentLists
	s.effectLists = live.effectLists
	for e := range s.eachEvent {
		e.payments = live.events[e.index].payments
		e.effects = live.events[e.index].effects
	}
}

// acceptErasedPersonsOf accepts any slot for personal data that does not exist: see personAt.
func (s *state) acceptErasedPersonsOf(live *state) {
	for slot, o := range live.orders.All() {
		if o.Person != 0 && s.orders.At(slot).Person == 0 {
			s.orders.Edit(slot).Person = o.Person
		}
	}
	for slot, x := range live.transfers.All() {
		if s.transfers.At(slot).Person == 0 {
			s.transfers.Edit(slot).Person = x.Person
		}
	}
}

type traitListing struct {
	group    holdfast.Group
	purchase purchaseSlot
}

// listingsIn counts how often an index lists each purchase under a trait that it still has. The order within a list does
// not matter: see purchasesWithTrait.
func (s *state) listingsIn(x *traitIndex) map[traitListing]int {
	counts := make(map[traitListing]int, len(x.links))
	for group, at := range x.newest {
		for ; at != 0; at = x.links[at-1].older {
			if slot := x.links[at-1].purchase; s.hasTrait(s.purchases.At(slot), group) {
				counts[traitListing{group, slot}]++
			}
		}
	}
	return counts
}
