package client

import (
	"context"
	"iter"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Changes describes one update to an event, such as seats that changed their state.
type Changes struct {
	// Revision is the value of the event's change counter after these changes.
	Revision holdfast.Revision
	// If Full is true, States holds the state of every seat and replaces all earlier data. This happens at the start of
	// a watch from revision 0, and when the watcher is so far behind that the changes it missed are no longer stored.
	Full   bool
	States []holdfast.SeatState
	// Seats and SeatStates list the changes, oldest first: Seats[i] changed to SeatStates[i]. A seat may appear more
	// than once. Both are empty in a heartbeat, and when only Sale or Queue has changed.
	Seats       []holdfast.SeatIndex
	SeatStates  []holdfast.SeatState
	Sale        holdfast.SaleState
	Queue       *QueueSummary // the current state; nil if the event has no queue
	LogPosition holdfast.LogPosition
}

// Watch streams the changes to an event's seats in order and without gaps, starting at the given revision. Pass 0 to
// get the full current state first. If a member fails, Watch continues with another. It runs until ctx ends or an error
// occurs that cannot be retried, and yields that error last.
func (c *Client) Watch(ctx context.Context, event EventRef, from holdfast.Revision) iter.Seq2[Changes, error] {
	return func(yield func(Changes, error) bool) {
		for m, err := range c.conn().Watch(ctx, event, from) {
			if !yield(changesOf(m), err) {
				return
			}
		}
	}
}

func changesOf(m *api.Changes) Changes {
	c := Changes{Revision: holdfast.Revision(m.GetRevision()), Full: m.GetFull(), Sale: holdfast.SaleState(m.GetSale()), Queue: summaryOf(m.GetQueue()), LogPosition: conn.LogPositionOf(m.GetLogPosition())}
	if c.Full {
		c.States = statesOf(m.GetStates())
	}
	if len(m.GetSeats()) > 0 {
		c.Seats, c.SeatStates = seatsOf(m.GetSeats()), statesOf(m.GetSeatStates())
	}
	return c
}
