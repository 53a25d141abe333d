package client_test

import (
	"context"
	"errors"
	"iter"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// watcher keeps a local copy of the seat states up to date by applying the changes from Client.Watch.
type watcher struct {
	t        *testing.T
	next     func() (holdfast.Changes, error, bool)
	revision holdfast.Revision
	states   []holdfast.SeatState
}

func watch(t *testing.T, c *client.Client, event holdfast.EventRef, from holdfast.Revision) *watcher {
	next, stop := iter.Pull2(c.Watch(t.Context(), event, from))
	t.Cleanup(stop)
	return &watcher{t: t, next: next}
}

// until reads and applies changes until the watcher reaches the given revision.
func (w *watcher) until(revision holdfast.Revision) {
	w.t.Helper()
	for w.revision < revision {
		changes, err, ok := w.next()
		if !ok || err != nil {
			w.t.Fatalf("the watch ended: %v", err)
		}
		if changes.Revision < w.revision {
			w.t.Errorf("revision %d after %d", changes.Revision, w.revision)
		}
		w.revision = changes.Revision
		if changes.Full {
			w.states = changes.States
		}
		for i, seat := range changes.Seats {
			w.states[seat] = changes.SeatStates[i]
		}
	}
}

func TestWatchMatchesSeatMap(t *testing.T) {
	cluster, event, c := eveningOn(t, 3)
	w := watch(t, c, event, 0)
	for seat := range holdfast.SeatIndex(6) {
		hold(t, c, event, holdfast.BuyerID{byte(seat), 1}, seat)
		if seat%2 == 1 {
			cluster.EndWatches()
			cluster.StepDown()
		}
		now, err := c.Seats(t.Context(), event)
		must(t, err)
		w.until(now.Revision)
		if !slices.Equal(w.states, now.States) {
			t.Fatalf("at revision %d the seats are %v, but the watcher has %v", now.Revision, now.States, w.states)
		}
	}
}

func TestWatchContinuesFromRevision(t *testing.T) {
	_, event, c := evening(t)
	before, err := c.Seats(t.Context(), event)
	must(t, err)
	hold(t, c, event, anna, 3, 4)
	changes, err, _ := watch(t, c, event, before.Revision+1).next()
	if err != nil || changes.Full || len(changes.Seats) != 2 || changes.Revision != before.Revision+2 {
		t.Errorf("the first changes are %+v, %v; want changes.Full = false, len(changes.Seats) = 2, changes.Revision = %v",
			changes, err, before.Revision+2)
	}
}

func TestWatchEndsWithContext(t *testing.T) {
	_, event, c := evening(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var last error
	for changes, err := range c.Watch(ctx, event, 0) {
		last = err
		if changes.Full {
			cancel()
		}
	}
	if !errors.Is(last, context.Canceled) {
		t.Errorf("a cancelled watch returned %v, want %v", last, context.Canceled)
	}
	for _, err := range c.Watch(t.Context(), holdfast.EventRef{ID: 77, Shard: event.Shard}, 0) {
		last = err
	}
	if !errors.Is(last, holdfast.NotFound) {
		t.Errorf("watching an unknown event returned %v, want %v", last, holdfast.NotFound)
	}
}

// A connection carries a limited number of calls at a time, and a watch never ends by itself.
func TestWatchesDoNotStarveOtherCalls(t *testing.T) {
	cluster, event, _ := evening(t)
	c := cluster.Client()
	watchers := make([]*watcher, 600)
	for i := range watchers {
		ctx, cancel := context.WithCancel(t.Context())
		next, stop := iter.Pull2(c.Watch(ctx, event, 0))
		t.Cleanup(stop)
		t.Cleanup(cancel)
		giveUp := time.AfterFunc(10*time.Second, cancel)
		changes, err, _ := next()
		giveUp.Stop()
		if err != nil {
			t.Fatalf("watch %d: %v", i+1, err)
		}
		watchers[i] = &watcher{t: t, next: next, revision: changes.Revision, states: changes.States}
	}
	hold(t, c, event, anna, 3)
	seats, err := c.Seats(t.Context(), event)
	must(t, err)
	for _, w := range watchers {
		w.until(seats.Revision)
	}
	for _, err := range c.OrdersOf(t.Context(), event, holdfast.EmailHash{1}) {
		must(t, err)
	}
}
