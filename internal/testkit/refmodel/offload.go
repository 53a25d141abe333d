package refmodel

import (
	"bytes"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rules for taking a finished event out of memory and bringing it back: see "Offloading" in
// docs/reference/rules.md.

// modelCold is an offloaded event. The model cannot predict the export, so the test sets parcel.data, hash and inState
// after the entry that has offloaded the event.
type modelCold struct {
	parcel   *parcel
	hash     [32]byte
	inState  []byte // the bytes of the export that the shard's state has
	closedMs int64
}

func (m *model) offloadEvent(e *modelEvent, c *command.OffloadEvent) holdfast.Outcome {
	switch {
	case m.cold[c.Event] != nil:
		return holdfast.OK
	case e == nil:
		return holdfast.EventUnknown
	}
	switch {
	case slices.ContainsFunc(m.datesOf(e), m.goesOn):
		return holdfast.EventNotFinished
	case m.suspended:
		return holdfast.PaymentsPaused
	}
	cold := &modelCold{parcel: m.pack(e), closedMs: m.wallMs}
	if e.over {
		cold.closedMs = e.spec.EndMs()
	}
	m.cold[e.id] = cold
	return holdfast.OK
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
	hasBuyersToTell := false
	for _, orders := range e.toTell {
		hasBuyersToTell = hasBuyersToTell || orders > 0
	}
	switch {
	case !e.isFinished(), len(e.effects) > 0, hasBuyersToTell, e.keepsEntrants(), m.isTooLargeToExport(e),
		slices.ContainsFunc(m.holdsIn(e), waits), slices.ContainsFunc(e.payments, disputed):
		return true
	}
	return false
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
	cold := m.coldWith(c.Event, c.Hash)
	if cold == nil || int(c.Offset) != len(cold.inState) {
		return holdfast.EventChanged
	}
	p := cold.parcel
	data := slices.Concat(cold.inState, c.Data)
	switch {
	case len(data) > len(p.data):
		return holdfast.EventChanged
	case len(data) < len(p.data):
		cold.inState = data
		return holdfast.OK
	case !bytes.Equal(data, p.data), m.sharesIDs(p):
		return holdfast.EventConflict
	}
	if p.wallMs+dayMs <= m.wallMs {
		clear(p.requests)
	}
	delete(m.cold, c.Event)
	m.adopt(p)
	return holdfast.OK
}

// outcomeIfOffloaded returns what a command gets because its event is offloaded, or 0 if it runs as usual.
func (m *model) outcomeIfOffloaded(c command.Command) holdfast.Outcome {
	cold := m.cold[c.Head().Event]
	if cold == nil && !m.needsColdDates(m.events[c.Head().Event], c) {
		return 0
	}
	switch c.(type) {
	case *command.OffloadEvent, *command.FinishOffload, *command.ReloadEvent:
		return 0
	}
	if cold != nil && command.KindOfCommand(c).IsShopping() && cold.closedMs+dayMs <= m.wallMs {
		return holdfast.EventClosed
	}
	return holdfast.EventOffloaded
}
