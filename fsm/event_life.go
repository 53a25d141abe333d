package fsm

import (
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file publishes an event, changes its venue, ends it when it is over, and deletes it. event_postpone.go and event_cancel.go
// have the other steps of its life. docs/reference/rules.md has the rules.

func init() {
	handleChange((*Machine).publishEvent)
	handleChange((*Machine).changeVenue)
	handle((*Machine).deleteEvent, (*Machine).fillDeleteEventResult)
}

// lifecycle records the end, the postponements and the cancellation of an event.
type lifecycle struct {
	// Over is true from the event's end on. Its sale is then closed, and SaleAtEnd is the state to which the sale
	// returns if the end moves into the future.
	Over      bool               `cbor:"1,keyasint,omitzero"`
	SaleAtEnd holdfast.SaleState `cbor:"2,keyasint,omitzero"`
	// Postponements has the latest postponement last, and before it those whose buyers may return orders for longer.
	Postponements []postponement `cbor:"3,keyasint,omitempty"`
	// CancelledMs is the wall clock of the cancellation, and EmptiedMs that of the latest postponement which sent the
	// guests home. Offline scans from before are judged by them.
	CancelledMs int64 `cbor:"4,keyasint,omitzero"`
	EmptiedMs   int64 `cbor:"5,keyasint,omitzero"`
	// ScansUnderOtherDays is the last scan before the event's days last changed. The audit judges only later ones.
	ScansUnderOtherDays scanSlot `cbor:"6,keyasint,omitzero"`
	// CreditChoiceUntilMs is when the refunds of a cancellation go to the provider, unless buyers have chosen credit; 0: at once.
	CreditChoiceUntilMs int64 `cbor:"7,keyasint,omitzero"`
}

// liveEvent returns the event with this id; nil if the shard does not have it, or if it is deleted.
func (m *Machine) liveEvent(id holdfast.EventID) *event {
	if e := m.event(id); e != nil && e.spec.Status != eventspec.StatusDeleted {
		return e
	}
	return nil
}

// publishEvent shows the event to visitors, and starts its schedule.
func (m *Machine) publishEvent(e *event, c *command.PublishEvent) holdfast.Outcome {
	switch missing := e.spec.MissingFields(); {
	case e.spec.Status == eventspec.StatusPublished:
		return holdfast.OK
	case e.spec.Status == eventspec.StatusCancelled:
		return e.refuse(c, conflict("status", "the event is cancelled"))
	case e.season != nil && !e.season.isComplete:
		return e.refuse(c, conflict("games", "the season lacks one of its games: apply the show's file again"))
	case len(missing) > 0:
		return e.refuse(c, invalid(missing[0], "buyers need to know %s: add this to the event's file and apply it",
			strings.Join(missing, ", ")))
	case e.spec.IsOver(m.state.wallMs):
		return e.refuse(c, invalid("starts", "the event is over: correct the date in its file and apply it"))
	}

	next := *e.spec
	next.Status = eventspec.StatusPublished
	m.setSpec(e, &next)
	m.announce(e)
	return holdfast.OK
}

// changeVenue gives the event another venue, and tells its buyers.
func (m *Machine) changeVenue(e *event, c *command.ChangeVenue) holdfast.Outcome {
	next := *e.spec
	next.Details.Venue = c.Venue
	switch {
	case e.spec.Status == eventspec.StatusCancelled:
		return e.refuse(c, conflict("venue", "the event is cancelled"))
	case c.Venue == e.spec.Details.Venue:
		return holdfast.OK
	}
	if r := refusalOf(holdfast.EventInvalid, next.CheckStructure()); r != nil {
		return e.refuse(c, r)
	}
	impacts := m.state.impactsOf(e, &next)
	if len(impacts) > 0 && !c.Confirm {
		return e.refuse(c, needsConfirmation(impacts))
	}

	m.setSpec(e, &next)
	m.state.overrideVenue(e, c.Venue)
	m.notifyOf(e, impacts)
	m.announce(e)
	return holdfast.OK
}

// deleteEvent replaces an unused draft, or the copy of a rehearsal, with a placeholder.
func (m *Machine) deleteEvent(c *command.DeleteEvent) holdfast.Outcome {
	e := m.event(c.Event)
	switch {
	case e == nil:
		return holdfast.EventUnknown
	case e.spec.Status == eventspec.StatusDeleted:
		return holdfast.OK
	case e.spec.IsRehearsal():
		m.deleteRehearsal(e)
		return holdfast.OK
	case m.state.seasonHasBuyers(e):
		return e.refuse(c, conflict("status", "buyers have season tickets for this date: publish and cancel it instead"))
	case !m.isUnused(e) || e.spec.Published(e.saleState, holdfast.QueueUnopened):
		return e.refuse(c, conflict("status",
			"only drafts can be deleted, and buyers may have seen this event; close its sale instead"))
	}
	u := &update{next: e.spec.Deleted(), renamed: e.spec, fromScratch: true}
	u.renumbering = e.units.Layout(e.spec).Renumber(&u.next, true)
	if r := m.planCodes(e, u); r != nil {
		return e.refuse(c, r)
	}

	e.saleState = holdfast.SaleClosed
	e.topicRecords = topicRecords{Refusals: e.Refusals, Cashiers: e.Cashiers} // its scans stay, and name their authors
	e.indexExternal()
	m.state.touchRecord(e)
	if e.season != nil {
		for _, link := range e.season.links {
			m.publishEventChange(m.state.events[link.game])
		}
		m.state.unlinkGames(e)
		e.season = nil
		e.sharesSeats = false
	}
	e.show = nil
	e.overrides = nil
	show := e.spec.ShowKey()
	m.applyUpdate(e, u)
	m.removeDate(show, e.id)
	m.linkDates(e)
	return holdfast.OK
}

func (m *Machine) fillDeleteEventResult(c *command.DeleteEvent, outcome holdfast.Outcome) {
	m.fillChangeResult(&c.Header, outcome)
}

// endMs returns when the shard ends the event, or 0 for never. An event that visitors cannot see does not end, so that
// a wrong date can still be corrected with everything else.
func (e *event) endMs() int64 {
	sale := e.saleState
	queue := holdfast.QueueUnopened
	if e.Life.Over {
		sale = e.Life.SaleAtEnd
	}
	if e.queue != nil {
		queue = e.queue.state
	}
	if !e.spec.Published(sale, queue) {
		return 0
	}
	return e.spec.EndMs()
}

// applyEnd closes the sale when the event is over, and restores it when the end has moved into the future.
func (m *Machine) applyEnd(e *event) {
	switch over := isDue(e.endMs(), m.state.wallMs); {
	case over && !e.Life.Over:
		e.Life.Over = true
		e.Life.SaleAtEnd = e.saleState
		m.closeAndEndHolds(e, holdfast.HoldExpired)
		if !e.spec.Details.Starts.IsSet() { // so its seasons have not seen it begin
			m.noteSeasons(e)
		}
	case !over && e.Life.Over:
		sale := e.Life.SaleAtEnd
		e.Life.Over = false
		e.Life.SaleAtEnd = 0
		if sale != holdfast.SaleClosed {
			if e.queue != nil {
				e.queue.saleClosedMs = 0
			}
			m.setSaleState(e, sale)
		}
	}
}

// closedForGood reports whether the sale is closed, and no postponement can reopen it.
func (e *event) closedForGood() bool {
	return e.saleState == holdfast.SaleClosed && (!e.Life.Over || e.Life.SaleAtEnd == holdfast.SaleClosed)
}

// closeAndEndHolds closes the sale and ends every hold, even if its buyer is paying. A payment that completes later is
// refunded.
func (m *Machine) closeAndEndHolds(e *event, endReason holdfast.Outcome) {
	m.setSaleState(e, holdfast.SaleClosed)
	m.advanceRenewal(e)
	for unit := range holdfast.SeatIndex(e.units.Len()) {
		switch slot := e.units.Owner(unit); {
		case slot == 0:
		case e.units.State(unit) != holdfast.Sold:
			m.endHold(slot, endReason)
		case endReason == holdfast.HoldExpired && m.state.holds.At(slot).Deadline != 0:
			// The order is unpaid. A cancellation leaves this to the refund of the order.
			m.voidOutdatedAttempt(m.state.holds.At(slot))
		}
	}
	for _, slot := range m.state.holdsWithoutUnits(e) {
		m.endHold(slot, endReason)
	}
}
