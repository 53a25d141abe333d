package fsm

import (
	"bytes"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/seating"
)

// This file creates an event, and changes its spec (seats, prices and rules).

// Spec returns an event's description, which must not be modified, or nil if the shard does not have the event.
func (m *Machine) Spec(id holdfast.EventID) *eventspec.Spec {
	if e := m.event(id); e != nil {
		return e.spec
	}
	return nil
}

// Listing returns the details shown in event lists: the event's current title and whether it is published.
func (m *Machine) Listing(id holdfast.EventID) (title string, published bool) {
	e := m.event(id)
	if e == nil {
		return "", false
	}
	queue := holdfast.QueueUnopened
	if e.queue != nil {
		queue = e.queue.state
	}
	return e.spec.Title, e.spec.Published(e.saleState, queue)
}

// putEvent creates an event or replaces its spec (seats, prices and rules). Sending the current spec again succeeds
// without increasing the event's version.
func (m *Machine) putEvent(c *command.PutEvent) holdfast.Outcome {
	if c.MayChangeSeats {
		return m.putEventWithSeats(c)
	}
	spec := c.Spec
	e := m.event(c.Event)
	switch {
	case e == nil:
		return m.createEvent(c.Event, c.ExpectedVersion, &spec)
	case bytes.Equal(spec.Append(nil), e.spec.Append(nil)):
		return holdfast.OK
	}
	return m.updateEvent(e, c.ExpectedVersion, &spec)
}

func (m *Machine) createEvent(id holdfast.EventID, expectedVersion uint32, spec *eventspec.Spec) holdfast.Outcome {
	switch {
	case id == 0 || expectedVersion != 0:
		return holdfast.EventUnknown
	case len(spec.RemovedUnits()) > 0:
		return holdfast.EventConflict
	case len(m.state.events) == holdfast.EventsPerShardMax:
		return holdfast.EventsFull
	}

	e := &event{
		id: id, index: uint16(len(m.state.events)), version: 1, spec: spec, termsVersion: 1,
	}
	e.phaseIndex = spec.PhaseAt(m.state.wallMs)
	e.setRules()
	e.units.SetSpec(spec, spec.AllocationsAt(m.state.wallMs))

	m.state.events = append(m.state.events, e)
	m.eventIndex[id] = e.index
	m.startOrderSweep(e, &eventspec.Spec{})
	m.publishEventChange(e)
	m.applySchedule(e)
	m.updateNextScheduled()
	return holdfast.OK
}

func (m *Machine) updateEvent(e *event, expectedVersion uint32, spec *eventspec.Spec) holdfast.Outcome {
	switch {
	case e.spec.Status == eventspec.StatusDeleted:
		return holdfast.EventUnknown
	case expectedVersion != e.version:
		return holdfast.EventChanged
	case spec.Status == eventspec.StatusDeleted:
		return holdfast.EventConflict
	case e.saleState != holdfast.SaleDraft && !samePaymentAccount(spec, e.spec), !m.isCompatibleSpec(e, spec, false):
		return holdfast.EventConflict
	}
	return m.setSpec(e, spec, 0)
}

// putEventWithSeats replaces an event's spec. Unlike updateEvent, it may also change existing seats, for
// example relabel them, as long as no hold or order depends on the changed parts.
func (m *Machine) putEventWithSeats(c *command.PutEvent) holdfast.Outcome {
	spec := c.Spec
	e := m.event(c.Event)
	switch {
	case e == nil:
		return holdfast.EventUnknown
	case bytes.Equal(spec.Append(nil), e.spec.Append(nil)):
		return holdfast.OK
	case e.spec.Status == eventspec.StatusDeleted:
		return holdfast.EventUnknown
	case c.ExpectedVersion != e.version:
		return holdfast.EventChanged
	}
	resetSeats, layout := m.canResetSeats(e, &spec), e.units.Layout(e.spec)
	switch {
	case resetSeats: // nothing depends on the old spec, so any change is allowed
	case spec.Status == eventspec.StatusDeleted:
		return holdfast.EventConflict
	case !samePaymentAccount(&spec, e.spec) && m.hasPayments(e), !m.isCompatibleSpec(e, &spec, true):
		return holdfast.EventConflict
	case c.RefuseIfTaken && len(layout.Reallocated(&spec, e.units.IsTaken)) > 0:
		return holdfast.SeatTaken
	}

	renumbering, renumberCodes, ok := layout.Renumber(&spec, resetSeats), func() {}, true
	if m.state.accessCodes.Len(e.index) > 0 {
		unpublished := e.spec.Status == eventspec.StatusDraft || spec.Status == eventspec.StatusDeleted
		if renumberCodes, ok = m.state.accessCodes.Renumber(e.index, renumbering, unpublished); !ok {
			return holdfast.EventConflict
		}
	}
	var blocked []holdfast.SeatIndex
	if resetSeats {
		blocked = e.resetSeats(&spec, renumbering)
	}
	outcome := m.setSpec(e, &spec, 1, blocked...)
	if outcome == holdfast.OK {
		renumberCodes()
	}
	return outcome
}

// canResetSeats reports whether the event's seats can be discarded and rebuilt from a new spec. Rebuilding renumbers
// the seats, so the event must still be a draft without a queue, holds or orders.
func (m *Machine) canResetSeats(e *event, next *eventspec.Spec) bool {
	deleted := next.Status == eventspec.StatusDeleted
	switch {
	case e.saleState != holdfast.SaleDraft || e.queue != nil || len(e.waitlist) > 0 || e.holdCount > 0 || e.orderCount > 0,
		next.Name != e.spec.Name || next.Organization != e.spec.Organization || len(next.RemovedUnits()) > 0:
		return false
	}
	return !m.hasPayments(e) && (deleted || len(e.spec.RemovedUnits()) == 0)
}

// resetSeats discards the event's seats, so that they can be rebuilt from a new spec. It returns the new
// indexes of the seats that were blocked, so that the caller can block them again.
func (e *event) resetSeats(next *eventspec.Spec, renumbering *eventspec.Renumbering) (blocked []holdfast.SeatIndex) {
	for unit := range holdfast.SeatIndex(e.units.Len()) {
		if e.units.State(unit) == holdfast.Blocked {
			if to, kept := renumbering.Unit(unit); kept {
				blocked = append(blocked, to)
			}
		}
	}
	e.units = seating.Inventory{}
	if next.Status == eventspec.StatusDeleted {
		e.saleState, blocked = holdfast.SaleClosed, nil
	}
	slices.Sort(blocked)
	return slices.Compact(blocked)
}

// hasPayments reports whether any payment was ever started for the event.
func (m *Machine) hasPayments(e *event) bool {
	if e.units.Total()[holdfast.Paying] > 0 {
		return true
	}
	for _, p := range m.state.payments.All() {
		if p.Event == e.index {
			return true
		}
	}
	for _, o := range m.state.orders.All() {
		if o.Kind == holdfast.SoldByPayment && m.state.holds.At(o.Hold).Event == e.index {
			return true
		}
	}
	return false
}

// isCompatibleSpec reports whether spec can replace the event's current spec without changing existing seats or the
// rules of the waiting room's draw. If relabel is true, seats that are neither held nor sold may get a new label or
// tier. The caller must then update the access codes that refer to those seats.
func (m *Machine) isCompatibleSpec(e *event, spec *eventspec.Spec, relabel bool) bool {
	conflictingField, _ := e.spec.ForbiddenChange(spec)
	if relabel {
		conflictingField, _, _ = e.units.Layout(e.spec).Conflict(spec, e.units.IsTaken)
	} else if conflictingField == "" && m.state.accessCodes.Len(e.index) > 0 {
		conflictingField, _ = e.spec.ChangeThatBreaksCodes(spec)
	}
	if conflictingField != "" {
		return false
	}
	_, queue := spec.RulesIn(e.phaseIndex)
	return e.queue == nil || queue.SameDrawSettings(&e.queueSpec)
}

// setSpec replaces the event's spec. blocked lists new seats that start out blocked. Pass 1 as skipRevisions to leave a
// gap in the event's revision numbers, which makes watchers such as frontends reload all seat states.
func (m *Machine) setSpec(e *event, spec *eventspec.Spec, skipRevisions holdfast.Revision,
	blocked ...holdfast.SeatIndex) holdfast.Outcome {
	block, free, removable := e.units.PlanRemoval(e.spec, spec)
	if !removable || e.spec.Status == eventspec.StatusCancelled && spec.Status != eventspec.StatusCancelled {
		return holdfast.EventConflict
	}

	e.version++
	old := e.spec
	e.spec = spec
	m.removeUnusedPicture(old.Details.Picture.Hash)
	e.setRules()
	e.changeTerms()
	e.units.SetSpec(spec, spec.AllocationsAt(m.state.wallMs))
	for _, unit := range append(block, blocked...) {
		m.transitionUnit(e, unit, holdfast.Free, holdfast.Blocked, 0)
	}
	for _, unit := range free {
		m.transitionUnit(e, unit, holdfast.Blocked, holdfast.Free, 0)
	}
	m.startOrderSweep(e, old)
	e.revision += skipRevisions
	m.markOffersDue(e)
	m.publishEventChange(e)
	m.applySchedule(e)
	m.updateNextScheduled()
	return holdfast.OK
}

// samePaymentAccount reports whether two specs have the same provider account and mode (test or live).
func samePaymentAccount(next, before *eventspec.Spec) bool {
	return next.PaymentRules.Mode == before.PaymentRules.Mode && next.PaymentRules.Account == before.PaymentRules.Account
}
