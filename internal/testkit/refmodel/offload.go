package refmodel

import (
	"bytes"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rules for taking a finished show out of memory and bringing it back: see "Offloading" in
// docs/reference/rules.md.

// modelCold is an offloaded show. The model cannot predict the export, so the test sets parcel.data, hash and inState
// after the entry that has offloaded the show.
type modelCold struct {
	parcel  *parcel
	hash    [32]byte
	inState []byte // the bytes of the export that the shard's state has
	// leftRequests says that the shard still remembers the idempotency keys of the show.
	leftRequests bool
}

func (m *model) offloadEvent(e *modelEvent, c *command.OffloadEvent) holdfast.Outcome {
	switch {
	case m.cold[c.Event] != nil:
		return holdfast.OK
	case e == nil:
		return holdfast.EventUnknown
	}
	switch {
	case m.onlyFollows:
	case slices.ContainsFunc(m.datesOf(e), m.goesOn), len(m.holdsInShow(e)) > m.limits.OffloadRecordsMax:
		return holdfast.EventNotFinished
	case m.suspended:
		return holdfast.PaymentsPaused
	}
	cold := &modelCold{leftRequests: m.limits.CopiedRecordsMax == 0 && m.olderVersion == 0} // the shard counts as large
	requests := maps.Clone(m.requests)
	cold.parcel = m.pack(e)
	if cold.leftRequests {
		m.requests = requests
		clear(cold.parcel.requests)
	}
	for _, date := range cold.parcel.dates {
		m.cold[date.id] = cold
		for _, l := range date.paymentLinks {
			l.forgetBuyer()
		}
	}
	return holdfast.OK
}

// closedMs returns since when the sale of a date is known to be closed.
func (c *modelCold) closedMs(id holdfast.EventID) int64 {
	switch e := c.parcel.date(id); {
	case e.over:
		return e.spec.EndMs()
	case e.isCancelled():
		return e.cancelledMs
	}
	return c.parcel.wallMs
}

// hasColdShowOf reports whether an event that is not on the shard yet would be a date of an offloaded show.
func (m *model) hasColdShowOf(e *modelEvent) bool {
	for _, cold := range m.cold {
		if sameShow(e, cold.parcel.event) {
			return true
		}
	}
	return false
}

// isFinished reports whether an event sells nothing more.
func (e *modelEvent) isFinished() bool {
	hasEnd := e.isVisible() && e.spec.EndMs() != 0
	return e.sale == holdfast.SaleClosed && (!hasEnd || e.over || e.isCancelled())
}

// goesOn reports whether an event is not finished, or has pending work.
func (m *model) goesOn(e *modelEvent) bool {
	waits := func(h *modelHold) bool { return h.order == nil || h.deadline != 0 }
	disputed := func(p *modelPayment) bool { return p.anyDispute(holdfast.DisputeInquiry, holdfast.DisputeOpened) }
	return !e.isFinished() || len(e.effects) > 0 || m.awaitsLateMoney(e) ||
		slices.ContainsFunc(m.holdsIn(e), waits) || slices.ContainsFunc(e.payments, disputed)
}

// coldWith returns the offloaded event if its export has this hash, and otherwise nil.
func (m *model) coldWith(event holdfast.EventID, hash [32]byte) *modelCold {
	if cold := m.cold[event]; cold != nil && cold.parcel.data != nil && cold.hash == hash {
		return cold
	}
	return nil
}

func (m *model) finishOffload(_ *modelEvent, c *command.FinishOffload) holdfast.Outcome {
	cold := m.coldWith(c.Event, c.Hash)
	if cold == nil {
		return holdfast.EventChanged
	}
	cold.inState = nil
	return holdfast.OK
}

func (m *model) reloadEvent(_ *modelEvent, c *command.ReloadEvent) holdfast.Outcome {
	cold := m.cold[c.Event]
	if cold == nil {
		return holdfast.EventChanged
	}
	p := cold.parcel
	hasAll := len(cold.inState) == len(p.data)
	data := slices.Concat(cold.inState, c.Data)
	switch {
	case hasAll && len(c.Data) > 0, !hasAll && (c.Reserve || cold.hash != c.Hash || int(c.Offset) != len(cold.inState)):
		return holdfast.EventChanged
	case len(data) == len(p.data) && !bytes.Equal(data, p.data):
		return holdfast.EventConflict
	case !hasAll:
		cold.inState = data
		return holdfast.OK
	case c.Reserve:
		return holdfast.OK
	case m.sharesIDs(p):
		return holdfast.EventConflict
	}
	if p.wallMs+dayMs <= m.wallMs {
		clear(p.requests)
	}
	for _, date := range p.dates {
		delete(m.cold, date.id)
	}
	m.adopt(p)
	return holdfast.OK
}

// outcomeIfOffloaded returns what a command gets because its event is offloaded, or 0 if it runs as usual.
func (m *model) outcomeIfOffloaded(c command.Command) holdfast.Outcome {
	cold := m.cold[c.Head().Event]
	if put, ok := c.(*command.PutEvent); ok && m.events[put.Event] == nil && m.hasColdShowOf(&modelEvent{spec: put.Spec}) {
		return holdfast.EventOffloaded
	}
	if cold == nil {
		return 0
	}
	switch c.(type) {
	case *command.OffloadEvent, *command.FinishOffload, *command.ReloadEvent:
		return 0
	}
	if command.KindOfCommand(c).IsShopping() && cold.closedMs(c.Head().Event)+dayMs <= m.wallMs {
		return holdfast.EventClosed
	}
	return holdfast.EventOffloaded
}
