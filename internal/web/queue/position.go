package queue

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Status is a visitor's current state and position in the queue.
type Status struct {
	State      holdfast.QueueEntryState
	Drawn      bool // true once the draw has taken place and Position is valid
	Position   holdfast.QueuePosition
	Remaining  time.Duration   // time until the turn or session expires; 0 if unlimited or unknown
	Extendable bool            // activity would postpone the end of the session
	Hold       holdfast.HoldID // the seats that are held for the visitor; zero if none
	RetryAfter time.Duration   // how long the shard wants the visitor to wait before the next poll; usually 0
}

// Status computes the visitor's status from their token and the frontend's cached summary of the queue. It sends no
// request to the cluster, which makes polls cheap. It sets only State, Drawn and Position. summary is nil if the
// frontend has not received one yet.
func (t *Token) Status(summary *holdfast.QueueSummary) Status {
	s := Status{State: holdfast.EntryWaiting}
	if summary == nil || summary.DrawnAt.IsZero() {
		return s
	}
	s.Drawn = true
	s.Position = t.Position
	if t.Position == NotRequeued {
		s.Position = draw.Position(summary.Seed, summary.DrawnEntries, t.Number, t.Key)
	}
	switch {
	case t.State == TokenAdmitted:
		s.State = holdfast.EntryAdmitted
	case s.Position < summary.CalledUpTo:
		s.State = holdfast.EntryCalled
	case t.State == TokenRequeued, t.State == TokenWaitlisted && t.Position != NotRequeued:
		s.State = holdfast.EntryRequeued
	}
	return s
}
