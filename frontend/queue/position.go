package queue

import (
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/draw"
)

// Status is what a frontend knows of a queue entry.
type Status struct {
	State      holdfast.QueueEntryState
	Drawn      bool // true once the draw has taken place and Position is valid
	Position   holdfast.QueuePosition
	Remaining  time.Duration // time until the turn or session expires; 0 if unlimited or unknown
	Hold       holdfast.HoldID
	RetryAfter time.Duration // poll delay requested by the cluster; 0 if none
}

// Status computes where an entry stands from its token and the queue's summary, without asking the cluster. This makes
// polls cheap. q may be nil.
func (t *Token) Status(q *client.QueueSummary) Status {
	s := Status{State: holdfast.EntryWaiting}
	if q == nil || q.DrawnMs == 0 {
		return s
	}
	s.Drawn, s.Position = true, t.Position
	if t.Position == NotRequeued {
		s.Position = draw.Position(q.Seed, q.DrawnEntries, t.Number, t.Key)
	}
	switch {
	case t.State == TokenAdmitted:
		s.State = holdfast.EntryAdmitted
	case s.Position < q.CalledUpTo:
		s.State = holdfast.EntryCalled
	case t.State == TokenRequeued, t.State == TokenWaitlisted && t.Position != NotRequeued:
		s.State = holdfast.EntryRequeued
	}
	return s
}
