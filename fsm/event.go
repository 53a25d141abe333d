package fsm

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/auditlog"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/seating"
)

// This file has the organizer's commands for an event: creating it, changing its spec (seats, prices and rules),
// opening and closing its sale, and blocking seats.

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
		id: id, index: uint16(len(m.state.events)), version: 1, spec: spec, priceLists: [][]int64{spec.NormalPrices()},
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

// resetSeats discards the event's seats and prices, so that they can be rebuilt from a new spec. It returns the new
// indexes of the seats that were blocked, so that the caller can block them again.
func (e *event) resetSeats(next *eventspec.Spec, renumbering *eventspec.Renumbering) (blocked []holdfast.SeatIndex) {
	for unit := range holdfast.SeatIndex(e.units.Len()) {
		if e.units.State(unit) == holdfast.Blocked {
			if to, kept := renumbering.Unit(unit); kept {
				blocked = append(blocked, to)
			}
		}
	}
	e.units, e.priceLists = seating.Inventory{}, nil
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
	prices, listIndex, ok := addPriceList(extendPriceLists(e, spec), spec.NormalPrices())
	block, free, removable := e.units.PlanRemoval(e.spec, spec)
	if !ok || !removable || e.spec.Status == eventspec.StatusCancelled && spec.Status != eventspec.StatusCancelled {
		return holdfast.EventConflict
	}

	e.version++
	old := e.spec
	e.spec = spec
	m.removeUnusedPicture(old.Details.Picture.Hash)
	e.setRules()
	e.priceLists, e.regularPriceList = prices, listIndex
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

// putPicture stores an event's picture. The picture's hash must match the hash in the event's spec.
func (m *Machine) putPicture(c *command.PutPicture) holdfast.Outcome {
	e := m.event(c.Event)
	switch {
	case e == nil:
		return holdfast.EventUnknown
	case e.spec.Details.Picture.Hash != sha256.Sum256(c.Data):
		return holdfast.EventChanged
	case !m.state.pictures.Put(c.Data):
		return holdfast.PicturesFull
	}
	return holdfast.OK
}

// removeUnusedPicture deletes a picture unless an event still uses it.
func (m *Machine) removeUnusedPicture(hash [32]byte) {
	if m.state.pictures.Get(hash) != nil && !slices.ContainsFunc(m.state.events, func(e *event) bool { return e.spec.Details.Picture.Hash == hash }) {
		m.state.pictures.Remove(hash)
	}
}

// samePaymentAccount reports whether two specs have the same provider account and mode (test or live).
func samePaymentAccount(next, before *eventspec.Spec) bool {
	return next.PaymentRules.Mode == before.PaymentRules.Mode && next.PaymentRules.Account == before.PaymentRules.Account
}

// setSale opens, pauses or closes the event's sale.
func (m *Machine) setSale(c *command.SetSale) holdfast.Outcome {
	e := m.event(c.Event)
	switch {
	case e == nil:
		return holdfast.EventUnknown
	case e.saleState == c.State:
		return holdfast.OK
	case e.saleState == holdfast.SaleDraft && c.State == holdfast.SalePaused:
		return holdfast.EventNotOpen
	case e.saleState == holdfast.SaleClosed:
		return holdfast.EventClosed
	}
	to := c.State
	if to == holdfast.SaleOpen && !e.phaseOpen(m.state.wallMs) {
		if e.saleState == holdfast.SaleDraft {
			return e.saleRefusal()
		}
		// No phase is open now, so set the sale to SaleDraft (not open yet). It opens with the next phase.
		to = holdfast.SaleDraft
	}

	m.setSaleState(e, to)
	m.updateNextScheduled()
	return holdfast.OK
}

// block takes free units off sale, or puts blocked ones back on sale. It changes all of them or none. Units that are
// already in the target state are skipped without an error.
func (m *Machine) block(c *command.Block) holdfast.Outcome {
	from, to := holdfast.Free, holdfast.Blocked
	if c.Unblock {
		from, to = to, from
	}

	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	for _, unit := range c.Seats {
		if int(unit) >= e.units.Len() {
			return holdfast.SelectionInvalid
		}
	}
	if c.Unblock && !e.units.CanUnblock(e.spec, c.Seats) {
		return holdfast.SelectionInvalid
	}
	for _, unit := range c.Seats {
		if belongsToHold(e.units.State(unit)) {
			return holdfast.SeatTaken
		}
	}

	for _, unit := range c.Seats {
		if e.units.State(unit) == from {
			m.transitionUnit(e, unit, from, to, 0)
		}
	}
	return holdfast.OK
}

func (m *Machine) fillBlockResult(c *command.Block, o holdfast.Outcome) {
	e, r := m.event(c.Event), &m.output.result
	if o != holdfast.SeatTaken || e == nil {
		return
	}
	for _, unit := range c.Seats {
		if int(unit) < e.units.Len() && belongsToHold(e.units.State(unit)) && len(r.Unavailable) < command.ResultSeatsMax {
			r.Unavailable = append(r.Unavailable, unit)
		}
	}
}

// belongsToHold reports whether units in this state belong to a hold or order.
func belongsToHold(s holdfast.SeatState) bool {
	return s == holdfast.Held || s == holdfast.Paying || s == holdfast.Sold
}

// undoCommand returns an encoded command that would undo cmd. The audit log stores it in Record.Before, to show the
// previous setting.
func (m *Machine) undoCommand(cmd []byte) []byte {
	e := m.event(command.EventOf(cmd))
	if e == nil {
		return nil
	}
	var old command.Command
	switch command.KindOf(cmd) {
	case command.KindFor[command.PutEvent]():
		old = &command.PutEvent{Spec: *e.spec}
	case command.KindFor[command.SetSale]():
		if e.saleState != holdfast.SaleDraft {
			old = &command.SetSale{State: e.saleState}
		}
	case command.KindFor[command.SetQueue]():
		if c, err := command.DecodeAs[command.SetQueue](&m.decoder, cmd); err == nil && e.queue != nil {
			old = e.queueSetting(c.Change)
		}
	}
	if old == nil {
		return nil
	}
	old.Head().Event = e.id
	return command.Encode(old)
}

// queueSetting returns a command that would undo the given change, by restoring the value that the queue has now. It
// returns nil if the change cannot be undone.
func (e *event) queueSetting(change holdfast.QueueChange) command.Command {
	switch q := e.queue; change {
	case holdfast.QueueMessage:
		return &command.SetQueue{Change: change, Message: e.activity.Message}
	case holdfast.QueuePause, holdfast.QueueResume:
		if q.paused {
			return &command.SetQueue{Change: holdfast.QueuePause}
		}
		return &command.SetQueue{Change: holdfast.QueueResume}
	case holdfast.QueueCeiling:
		return &command.SetQueue{Change: change, Value: q.ceilingOverride}
	case holdfast.QueueRate:
		return &command.SetQueue{Change: change, Value: q.rateOverride}
	}
	return nil
}

// Audit returns the latest records of the audit log, oldest first. The caller must not modify them.
func (sv *StateView) Audit() []*auditlog.Record { return sv.state.audit.Records() }
