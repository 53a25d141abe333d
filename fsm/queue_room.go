package fsm

import (
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file lets the dates of a show share one waiting room. The date whose queue opens first keeps the queue and all its
// entries, and is called the room. Other dates with the same rules for the draw open none. They admit the visitors who
// have a session in the room, and the room goes on for as long as any of them sells.
//
// A session is "away" while its visitor has a hold on another date than the room. It then has no timer, as with a hold in
// the room itself, and it ends or goes on when that hold ends.

// queueID identifies a queue, also after it has ended, and on any shard. The zero value means no queue.
type queueID struct {
	Room   holdfast.EventID
	Serial uint32 // a date can open a queue in each phase, and again if a phase that has ended is extended
}

// queueID returns the id of the event's own queue.
func (e *event) queueID() queueID {
	if e.queue == nil {
		return queueID{}
	}
	return queueID{Room: e.id, Serial: e.Serials.Queue}
}

// queueOffersBehind is for a room that changes, or whose queue is about to end. Other dates may lose that queue, and
// their waitlists then no longer wait for it.
func (m *Machine) queueOffersBehind(room *event) {
	if room.queue == nil {
		return
	}
	for _, index := range room.otherDates {
		if date := m.state.events[index]; len(date.waitlist) > 0 {
			m.queueOffers(date)
		}
	}
}

// usesQueueOf reports whether the event has no queue of its own, and fits that of another date. A season shares none.
func (e *event) usesQueueOf(room *event) bool {
	return e.queue == nil && room.queue != nil && e.InShow.Season == room.InShow.Season && e.audience == room.audience &&
		e.queueSpec.SameDrawSettings(&room.queueSpec) && e.season == nil && room.season == nil
}

// roomOf returns the date whose queue admits the event's buyers. Without a shared one, that is the event itself.
func (s *state) roomOf(e *event) *event {
	if e == nil || e.queue != nil || !e.needsSession {
		return e
	}
	for _, index := range e.otherDates {
		if e.usesQueueOf(s.events[index]) {
			return s.events[index]
		}
	}
	return e
}

// datesIn yields a room, and then the other published dates that use its queue.
func (s *state) datesIn(room *event) iter.Seq[*event] {
	return func(yield func(*event) bool) {
		if !yield(room) || room.queue == nil {
			return
		}
		for _, index := range room.otherDates {
			date := s.events[index]
			if date.usesQueueOf(room) && date.spec.Status != eventspec.StatusDraft && !yield(date) {
				return
			}
		}
	}
}

// seasonOfNewDate returns showMembership.Season for an event that was just created.
func (s *state) seasonOfNewDate(e *event) holdfast.EventID {
	for _, index := range slices.Backward(e.otherDates) {
		if date := s.events[index]; date.saleState != holdfast.SaleClosed {
			return date.InShow.Season
		}
	}
	if e.InShow.FirstDate == 0 {
		return 0
	}
	return e.id
}

// leadingDate returns the date of a room whose sale is nearest to being open. The queue follows that sale.
func (s *state) leadingDate(room *event) *event {
	leading := room
	for date := range s.datesIn(room) {
		if date.saleState.CompareToOpen(leading.saleState) < 0 {
			leading = date
		}
	}
	return leading
}

// isRoomClosed reports whether the sales of all dates of a room are closed.
func (s *state) isRoomClosed(room *event) bool {
	return room.saleState == holdfast.SaleClosed && s.leadingDate(room).saleState == holdfast.SaleClosed
}

// stockOfRoom adds up the seats that a room's visitors can get on the dates that lead it.
func (s *state) stockOfRoom(room *event) (sum seating.Counts) {
	sale := s.leadingDate(room).saleState
	for date := range s.datesIn(room) {
		if date.saleState != sale {
			continue
		}
		for state, n := range date.units.Sellable(date.spec.EndedTiers(s.wallMs)) {
			sum[state] += n
		}
	}
	return sum
}

// updateTurnClocks calls updateTurnClock for every date of the event's show, since any may be its room, or have been.
func (m *Machine) updateTurnClocks(e *event) {
	m.updateTurnClock(e)
	for _, index := range e.otherDates {
		m.updateTurnClock(m.state.events[index])
	}
}

// isAway reports whether the buyer has a session, and uses it for a hold on another date.
func (b *buyerRecord) isAway() bool {
	state, queued := b.queueState()
	return queued && state == holdfast.QueueEntryAdmitted && b.IdleEnds == 0
}

// holdsOnAnotherDate reports whether a buyer who has a session has a hold for another date, and may have only one.
func (m *Machine) holdsOnAnotherDate(e *event, buyer holdfast.BuyerID) bool {
	room := m.state.roomOf(e)
	b := m.state.buyers.At(m.findBuyer(room, buyer))
	return !room.rules.ManyOpenHolds && (b.isAway() || e != room && b.NewestHold != 0)
}

// goAway stops the timer of a session whose visitor has got a hold on another date.
func (m *Machine) goAway(room *event, slot buyerSlot) {
	m.stopIdleTimer(room, slot)
	m.state.buyers.Edit(slot).IdleEnds = 0
	m.markQueueChanged(room)
}

// holdOnOtherDate returns the slot of an unsold hold that a buyer has on another date of the show, or 0.
func (m *Machine) holdOnOtherDate(e *event, buyer holdfast.BuyerID) holdSlot {
	for _, index := range e.otherDates {
		if slot := m.findBuyer(m.state.events[index], buyer); slot != 0 && m.state.buyers.At(slot).NewestHold != 0 {
			return m.state.buyers.At(slot).NewestHold
		}
	}
	return 0
}

// updateSessionsAway ends or continues the sessions that are away with a hold which its buyer no longer has. end is OK if
// it was sold. It looks at all dates, because the hold's date may have left its room meanwhile.
func (m *Machine) updateSessionsAway(h *holdRecord, end holdfast.Outcome) {
	for _, index := range m.state.events[h.Event].otherDates {
		room := m.state.events[index]
		if room.queue == nil {
			continue
		}
		buyer := m.state.buyers.At(h.Buyer).ID
		slot := m.findBuyer(room, buyer)
		if slot == 0 || !m.state.buyers.At(slot).isAway() {
			continue
		}
		if end == holdfast.OK {
			m.finishQueueEntry(room, slot, h)
			continue
		}
		if end != holdfast.HoldExpired && m.holdOnOtherDate(room, buyer) == 0 {
			m.state.buyers.Edit(slot).IdleEnds = m.state.clock + clockFromMs(room.queueRules().IdleMs)
			m.markQueueChanged(room)
		}
		m.updateEntryAfterHold(room, slot, h, end)
	}
}
