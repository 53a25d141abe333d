package queuehttp

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file leads the requests for any date of a show to the waiting room that they share, and lets visitors walk through
// one in which nobody waits.

func inRoom(next server.Handler) server.Handler {
	return func(r *server.Request) error {
		if r.Event != nil {
			*r = *r.InRoom()
		}
		return next(r)
	}
}

// pageInRoom returns a page's request as one for the waiting room, to find the visitor's entry with.
func pageInRoom(p *server.PageRequest) *server.PageRequest {
	if p.Event.Room() == p.Event {
		return p
	}
	inRoom := *p
	inRoom.Request = p.InRoom()
	return &inRoom
}

// isEmpty reports whether a visitor who joins now will be called at once: nobody waits, and the shop has room.
func isEmpty(p *server.PageRequest) bool {
	q := p.View.Queue
	return q != nil && q.State == holdfast.QueueDrawn && !q.Paused && q.CalledUpTo >= q.Tail && q.Sessions < q.Ceiling &&
		p.View.Sale == holdfast.SaleOpen && p.View.AvailableTickets() > 0 && !p.View.Leaderless
}

// walkInField is the field of the join form that says that the queue was empty.
const walkInField = "walk_in"

// walkInWait is how long a visitor who was promised an empty queue waits for the call, which the leader makes once a
// second. After that the visitor sees the waiting room.
const walkInWait = 2500 * time.Millisecond

func (s *Service) awaitCall(r *server.Request, entry *Entry) {
	const pause = 50 * time.Millisecond
	for range walkInWait / pause {
		if s.tokenStatus(r, entry, r.Event.Queue()).State != holdfast.QueueEntryWaiting || !timing.Sleep(r.Context(), pause) {
			return
		}
	}
}
