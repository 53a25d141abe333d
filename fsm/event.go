package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file creates an event, and stores its spec (seats, prices and rules). event_update.go decides which changes are allowed.

func init() { handle((*Machine).putEvent, (*Machine).fillPutEventResult) }

// Spec returns an event's description, which must not be modified, or nil if the shard does not have the event.
func (m *Machine) Spec(id holdfast.EventID) *eventspec.Spec {
	if e := m.event(id); e != nil {
		return e.spec
	}
	return nil
}

// putEvent creates an event or applies a new description to it.
func (m *Machine) putEvent(c *command.PutEvent) holdfast.Outcome {
	switch e := m.event(c.Event); {
	case e == nil:
		spec := c.Spec.AsNew().WithIDs(m.storedInShow(c.Spec.ShowKey(), nil))
		m.followRenames(&eventspec.Spec{}, &spec, true)
		return m.createEvent(c.Event, c.ExpectedVersion, &spec)
	case e.spec.Status == eventspec.StatusDeleted:
		return holdfast.EventUnknown
	default:
		return m.updateEvent(e, c)
	}
}

func (m *Machine) fillPutEventResult(c *command.PutEvent, outcome holdfast.Outcome) {
	m.fillChangeResult(&c.Header, outcome)
	if r := &m.output.result; outcome == holdfast.EventConflict && r.Field == "" && !c.Spec.IsAsWritten() {
		refused := notAsWritten() // an event that was not created has no stored refusals
		r.Field = refused.Field
		r.Reason = refused.Reason
	}
}

func (m *Machine) createEvent(id holdfast.EventID, expectedVersion uint32, spec *eventspec.Spec) holdfast.Outcome {
	switch {
	case id == 0 || expectedVersion != 0:
		return holdfast.EventUnknown
	case !spec.IsAsWritten():
		return holdfast.EventConflict
	case m.state.eventCount() >= m.state.limits.EventsInMemoryMax:
		return holdfast.EventsFull
	}

	e := m.addEvent(id, spec)
	e.InShow.FirstDate = m.firstDateOf(spec.ShowKey())
	m.addDate(e)
	e.InShow.Season = m.state.seasonOfNewDate(e)
	m.applyPlanBlocks(e, planBlocks{gained: markedSeats(spec)})
	m.announce(e)
	return holdfast.OK
}

// addEvent adds an event that has no records yet, and is no date of a show yet.
func (m *Machine) addEvent(id holdfast.EventID, spec *eventspec.Spec) *event {
	e := &event{id: id, version: 1, spec: spec, termsVersion: 1}
	e.index = eventIndex(len(m.state.events))
	e.phaseIndex = spec.PhaseAt(m.state.wallMs)
	if spec.IsSeason() {
		e.season = &season{}
	}
	e.setRules()
	e.units.SetSpec(spec, spec.AllocationsAt(m.state.wallMs))
	m.state.events = append(m.state.events, e)
	m.eventByID[id] = e.index
	return e
}

// hasPayments reports whether any payment was ever started for the event.
func (m *Machine) hasPayments(e *event) bool {
	if e.units.Total()[holdfast.Paying] > 0 || !e.payments.Empty() || e.bankTransferCount() > 0 {
		return true
	}
	for _, o := range m.state.ordersOf(e) {
		if o.Kind == holdfast.SoldByPayment {
			return true
		}
	}
	return false
}

// setSpec replaces the event's spec with one that keeps the numbers of its seats. Call announce afterwards.
func (m *Machine) setSpec(e *event, spec *eventspec.Spec) {
	e.version++
	old := e.spec
	e.spec = spec
	e.rememberAllocationPeaks(old)
	sameDays := func(a, b eventspec.Tier) bool { return a.Days == b.Days }
	if !slices.Equal(e.dayEnds, spec.DayEnds()) || !slices.EqualFunc(old.Tiers, spec.Tiers, sameDays) && len(e.dayEnds) > 0 {
		e.Life.ScansUnderOtherDays = e.scans.Last()
	}
	m.removeUnusedImages(old)
	e.setRules()
	m.changeTerms(e)
	e.units.SetSpec(spec, spec.AllocationsAt(m.state.wallMs))
}

// announce tells watchers about the event's new spec, and makes the changes that are due under it.
func (m *Machine) announce(e *event) {
	m.noteSeasons(e)
	m.markOffersDue(e)
	m.queueOffersBehind(e)
	m.publishEventChange(e)
	m.applySchedule(e)
	m.updateTurnClocks(e)
	m.updateNextScheduled()
}
