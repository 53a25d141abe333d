package node

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// Watch calls send with an event's changes until ctx ends, send fails, or the shard stops on this node. Each change has
// a revision number, and fromRevision is the first one to send. If it is 0 or no longer available, the first message
// has the state of all seats. A caller that falls behind gets several changes merged into one message, or the state of
// all seats again.
//
// Watch also works on followers. The log position in each message shows how old its data is.
func (n *Node) Watch(
	ctx context.Context, shard holdfast.ShardID, event holdfast.EventID, fromRevision holdfast.Revision,
	send func(holdfast.Changes) error,
) error {
	g, err := n.group(shard)
	if err != nil {
		return err
	}
	if err := g.checkCaughtUpOnce(); err != nil {
		return err
	}
	w := &watcher{group: g, event: event, send: send}
	if err := w.start(ctx, fromRevision); err != nil {
		return err
	}
	for {
		changed, err := w.catchUp(ctx)
		if err != nil {
			return err
		}
		if err := w.wait(ctx, changed); err != nil {
			return err
		}
	}
}

// watcher is the state of one call of Watch.
type watcher struct {
	group *group
	event holdfast.EventID
	send  func(holdfast.Changes) error

	next           uint64            // sequence number of the next change to read from the shard's feed
	revision       holdfast.Revision // last revision that was sent, or added to message
	minRevision    holdfast.Revision // event's revision when the watch began; catchUp must get at least this far
	sale           holdfast.SaleState
	queue          *holdfast.QueueSummary
	message        holdfast.Changes           // the next message, while its changes are being collected
	indexInMessage map[holdfast.SeatIndex]int // index of each seat in message.Seats
	readBuffer     [512]fsm.Change
}

// start prepares the watcher to send an event's changes from fromRevision on, and waits if this replica is still behind
// that revision. If fromRevision is 0, it sends the state of every seat.
func (w *watcher) start(ctx context.Context, fromRevision holdfast.Revision) error {
	if fromRevision == 0 {
		return w.sendFullState(ctx)
	}
	w.revision = fromRevision - 1
	for deadline := time.Now().Add(replicaCatchUpTimeout); ; {
		behind := false
		found := false
		w.next = w.group.feed.head() // first, so that no change is missed; catchUp skips those that the state has
		_, err := w.group.withEvent(ctx, w.event, (*applier).withMachine, func(m machine) {
			sales, ok := m.(salesMachine)
			if !ok {
				return
			}
			var e view.Event
			if e, found = sales.Machine.Event(w.event); found {
				behind = e.Revision < w.revision
				w.sale = e.Sale
				w.queue = w.queueView(sales)
				w.minRevision = e.Revision
				if w.minRevision > w.revision {
					// The client has missed some changes. Start at the oldest stored change; catchUp skips those that
					// the client already has.
					w.next = w.group.feed.oldest()
				}
			}
		})
		switch {
		case err != nil:
			return err
		case found && !behind:
			return nil
		}
		if err := w.awaitReplica(ctx, deadline, found); err != nil {
			return err
		}
	}
}

// awaitReplica waits briefly for this replica to catch up with the changes that the client has already seen. It returns
// an error if the deadline has passed: "replica is behind" if eventFound is true, and "unknown event" otherwise.
func (w *watcher) awaitReplica(ctx context.Context, deadline time.Time, eventFound bool) error {
	switch timedOut := time.Now().After(deadline); {
	case timedOut && eventFound:
		return &holdfast.Error{
			Kind:       holdfast.Unavailable,
			Op:         "watch",
			Shard:      w.group.shard,
			RetryAfter: retryAfterElection,
			Message:    "this node is behind the revision that you have; watch on another node",
		}
	case timedOut:
		return w.unknownEventError()
	}
	_, changed, _, err := w.group.feed.since(w.group.feed.head(), nil)
	if err != nil {
		return err
	}
	return sleep(ctx, watchInterval, changed)
}

func (w *watcher) unknownEventError() error {
	return &holdfast.Error{
		Kind:    holdfast.NotFound,
		Op:      "watch",
		Shard:   w.group.shard,
		Message: w.event.String() + " is not on this shard",
	}
}

// sendFullState sends the state of every seat. It first waits until the replica has reached w.revision, the version of
// the event that the client already has, so that the state never goes backwards. The replica can be behind for a moment
// after Raft installs an older snapshot.
func (w *watcher) sendFullState(ctx context.Context) error {
	for deadline := time.Now().Add(replicaCatchUpTimeout); ; {
		var state *fsm.StateView
		found := false
		w.next = w.group.feed.head()
		at, err := w.group.withEvent(ctx, w.event, (*applier).withMachineExclusive, func(m machine) {
			sales, ok := m.(salesMachine)
			if !ok {
				return
			}
			var e view.Event
			if e, found = sales.Machine.Event(w.event); found && e.Revision >= w.revision {
				state = sales.Machine.StateViewOf(w.event)
				w.sale = e.Sale
				w.queue = w.queueView(sales)
			}
		})
		switch {
		case err != nil:
			return err
		case state != nil:
			states, revision, _ := state.Seats(w.event)
			state.Release()
			w.revision = revision
			return w.send(holdfast.Changes{
				LogPosition: w.group.withStaleness(at),
				Revision:    revision,
				Full:        true,
				States:      states,
				Sale:        w.sale,
				Queue:       w.queue,
			})
		case w.revision == 0:
			return w.unknownEventError()
		}
		if err := w.awaitReplica(ctx, deadline, found); err != nil {
			return err
		}
	}
}

// catchUp sends all new changes. It returns a channel that is closed when more changes arrive.
func (w *watcher) catchUp(ctx context.Context) (changed <-chan struct{}, err error) {
	w.message.Seats = w.message.Seats[:0]
	w.message.SeatStates = w.message.SeatStates[:0]
	clear(w.indexInMessage)
	gapFree := true
	sentRevision := w.revision
	for n := -1; n != 0; w.next += uint64(n) {
		var ok bool
		if n, changed, ok, err = w.group.feed.since(w.next, w.readBuffer[:]); err != nil {
			return nil, err
		}
		gapFree = gapFree && ok
		for i := range w.readBuffer[:n] {
			gapFree = w.addChange(&w.readBuffer[i]) && gapFree
		}
	}
	// If some seat changes are no longer available, send the state of every seat instead.
	if !gapFree || w.revision < w.minRevision {
		w.revision = sentRevision
		return changed, w.sendFullState(ctx)
	}
	if w.revision == sentRevision {
		return changed, nil
	}
	return changed, w.sendChanges()
}

// addChange adds a change to the next message for the client. It returns false if it detects that an earlier change is
// missing.
func (w *watcher) addChange(change *fsm.Change) bool {
	if change.Event != w.event || change.Revision <= w.revision {
		return true
	}
	follows := change.Revision == w.revision+1
	w.revision = change.Revision
	w.sale = change.Sale
	if change.Seat != fsm.NoSeat {
		w.setSeat(change.Seat, change.State)
	}
	return follows
}

// setSeat adds a seat's state to the next message, replacing any earlier state of that seat in the message.
func (w *watcher) setSeat(seat holdfast.SeatIndex, state holdfast.SeatState) {
	c := &w.message
	if i, ok := w.indexInMessage[seat]; ok {
		c.SeatStates[i] = state
		return
	}
	if w.indexInMessage == nil {
		w.indexInMessage = map[holdfast.SeatIndex]int{}
	}
	w.indexInMessage[seat] = len(c.Seats)
	c.Seats = append(c.Seats, seat)
	c.SeatStates = append(c.SeatStates, state)
}

// sendChanges sends the collected changes with the replica's log position. A message without changes is a heartbeat.
func (w *watcher) sendChanges() error {
	at, err := w.group.applier.withMachine(func(m machine) {
		if sales, ok := m.(salesMachine); ok && sales.Machine.Cold(w.event) == nil { // a heartbeat must not load a cold file
			w.queue = w.queueView(sales)
		}
	})
	if err != nil {
		return err
	}
	c := &w.message
	return w.send(
		holdfast.Changes{LogPosition: w.group.withStaleness(at), Revision: w.revision, Sale: w.sale, Queue: w.queue,
			Seats: slices.Clone(c.Seats), SeatStates: slices.Clone(c.SeatStates)},
	)
}

// queueView returns the state of the event's waiting room, or nil if it has none.
func (w *watcher) queueView(m salesMachine) *holdfast.QueueSummary {
	if v, ok := m.Machine.Queue(w.event); ok {
		return &v.QueueSummary
	}
	return nil
}

// wait waits for the next change, but at least for watchInterval. If none arrives in time, it sends a heartbeat.
func (w *watcher) wait(ctx context.Context, changed <-chan struct{}) error {
	began := time.Now()
	heartbeat := time.NewTimer(watchHeartbeat)
	defer heartbeat.Stop()
	select {
	case <-changed:
		return sleep(ctx, watchInterval-time.Since(began), nil)
	case <-heartbeat.C:
		w.message.Seats = w.message.Seats[:0]
		w.message.SeatStates = w.message.SeatStates[:0]
		return w.sendChanges()
	case <-ctx.Done():
		return ctx.Err()
	}
}
