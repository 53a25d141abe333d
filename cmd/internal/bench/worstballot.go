package bench

import (
	"fmt"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file tries a ballot: its commands, and the steps that a shard takes by itself, each of which is a log entry.

const (
	// worstBallotEntries is enough to fill several steps of the seal and of the draw.
	worstBallotEntries = 5000
	worstBallotCloseMs = 1000
)

// largestBallotVenue has as many seats as an event with a ballot can have.
func largestBallotVenue() *slowVenue {
	const sections, rowSeats = 100, 125
	return newSlowVenue("the-largest-ballot", sections, func(int) []eventspec.Row {
		return plainRows(eventspec.BallotUnitsMax/sections/rowSeats, rowSeats)
	})
}

// tryBallot runs a ballot in a venue, with this many entries. Every tenth has the most expensive wish that tryVenue has found there.
// It skips a venue that is too large for a ballot.
func (s *commandSearch) tryBallot(venue *slowVenue, entries int) error {
	if venue.spec.Units() > eventspec.BallotUnitsMax {
		return nil
	}
	h := *venue
	h.spec.Phases = []eventspec.Phase{{Name: "ballot", Opens: eventspec.LocalTime{UnixMs: 1},
		Ballot: eventspec.BallotRules{Closes: eventspec.LocalTime{UnixMs: worstBallotCloseMs}}}}
	s.open(&h)
	for i := 0; i < entries && s.err == nil; i++ {
		c := &command.EnterBallot{Buyer: s.newBuyer(), Wish: holdfast.BallotWish{Count: uint8(1 + i%4)},
			Person: make([]byte, holdfast.BallotPersonBytesMax)}
		c.Entry = holdfast.NewBallotEntryID(s.event, time.UnixMilli(1), [6]byte(c.Buyer[2:8]))
		if mostExpensive := &h.worstWish; mostExpensive.Wish != nil && i%10 == 0 {
			c.Wish = holdfast.BallotWish{Count: mostExpensive.Count, AllowSplit: !mostExpensive.Adjacent,
				PriceMaxMinor: mostExpensive.Wish.PriceMaxMinor}
		}
		if i < 10 || i == entries-1 {
			s.need(byVisitor, "enter a ballot", c)
		} else {
			s.arrange(byVisitor, c)
		}
	}
	s.wallMs = worstBallotCloseMs
	s.stepBallot("a step of a ballot's seal", holdfast.BallotSealed, entries)
	s.need(byCluster, "begin a ballot's draw", &command.DrawBallot{Secret: holdfast.QueueSecret{1}})
	s.stepBallot("a step of a ballot's draw", holdfast.BallotDecided, entries)
	return s.err
}

// stepBallot measures empty log entries, until the ballot has reached a state. Each gets at least one entry further.
func (s *commandSearch) stepBallot(what string, until holdfast.BallotState, entries int) {
	for steps := 0; s.err == nil; steps++ {
		var state holdfast.BallotState
		call := &query.Call{Row: query.Ballot.Row, Event: s.event, Request: &query.BallotRequest{}}
		s.err = s.machine.Answer(call, func(answer any) error {
			state = answer.(*holdfast.Ballot).State
			return nil
		})
		if s.err != nil || state == until {
			return
		}
		if steps > entries+1 {
			s.err = fmt.Errorf("the ballot in the venue %s stays %s", s.venue.spec.Name, state)
		}
		entry := command.FinishLogEntry(command.BeginLogEntry(nil), 1, s.wallMs, 0)
		kind := fmt.Sprint(what, s.venue.oversized) // an oversized venue must not hide what every organization can cause
		s.measure(byCluster, kind, what, func() string {
			s.machine.Apply(s.machine.Index()+1, entry, &command.Output{})
			return "ok"
		})
	}
}
