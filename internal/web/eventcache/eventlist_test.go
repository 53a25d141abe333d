package eventcache

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// fakeDirectory stands in for the cluster's directory of events.
type fakeDirectory struct {
	mu          sync.Mutex
	events      []holdfast.EventSummary
	changed     []holdfast.EventID
	epoch       uint64
	leaderReads int           // number of linearizable reads that were answered
	sent        int           // number of events in all answers
	delay       time.Duration // response time
	leaderless  bool          // simulates a lost leader: only stale reads succeed
}

var errNoDirectory = &holdfast.Error{Kind: holdfast.Unavailable, Message: "no leader"}

func (c *fakeDirectory) answer(ctx context.Context, opts []client.ReadOption, fill func(holdfast.EventListVersion)) error {
	select {
	case <-time.After(c.delay):
	case <-ctx.Done():
		return ctx.Err()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(opts) == 0 && c.leaderless {
		return errNoDirectory
	}
	if len(opts) == 0 {
		c.leaderReads++
	}
	fill(holdfast.EventListVersion{Epoch: c.epoch, Changes: uint64(len(c.changed))})
	return nil
}

func (c *fakeDirectory) EventPage(
	ctx context.Context, f holdfast.EventFilter, opts ...client.ReadOption,
) (page holdfast.EventPage, err error) {
	err = c.answer(ctx, opts, func(version holdfast.EventListVersion) {
		page.Version = version
		for _, e := range c.events {
			if f.InMemory && e.OffloadedAt.IsZero() || slices.Contains(f.Names, e.Name) {
				page.Events = append(page.Events, e)
				c.sent++
			}
		}
	})
	return page, err
}

func (c *fakeDirectory) EventChanges(
	ctx context.Context, since holdfast.EventListVersion, opts ...client.ReadOption,
) (changes holdfast.EventChanges, err error) {
	err = c.answer(ctx, opts, func(version holdfast.EventListVersion) {
		if since.Epoch != version.Epoch {
			return
		}
		changes = holdfast.EventChanges{Complete: true, Version: version}
		for _, id := range c.changed[since.Changes:] {
			changes.Changed = append(changes.Changed, c.events[id-1])
			c.sent++
		}
	})
	return changes, err
}

func (c *fakeDirectory) add(name string) holdfast.EventID {
	c.mu.Lock()
	defer c.mu.Unlock()
	id := holdfast.EventID(len(c.events) + 1)
	c.events = append(c.events, holdfast.EventSummary{EventRef: holdfast.EventRef{ID: id, Name: name}})
	c.changed = append(c.changed, id)
	return id
}

func (c *fakeDirectory) offload(id holdfast.EventID) {
	c.events[id-1].OffloadedAt = time.Now()
	c.changed = append(c.changed, id)
}

func (c *fakeDirectory) leaderReadCount() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.leaderReads
}

// withEventList runs f in virtual time, with an EventList that has just loaded its events from a fake cluster.
func withEventList(t *testing.T, f func(t *testing.T, c *fakeDirectory, k *EventList)) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeDirectory{epoch: 1, delay: 2 * time.Millisecond}
		c.add("old")
		k := newEventList(t.Context(), c, time.Now)
		if _, err := k.Find(t.Context(), "old"); err != nil {
			t.Fatal(err)
		}
		f(t, c, k)
	})
}

func TestNewEventIsFoundAtTheFirstRequest(t *testing.T) {
	withEventList(t, func(t *testing.T, c *fakeDirectory, k *EventList) {
		for i := range 5 { // new events must be found even when created in quick succession
			name := fmt.Sprint("new-", i)
			c.add(name)
			if e, err := k.Find(t.Context(), name); err != nil || e.Name != name {
				t.Errorf("%s: %+v, %v", name, e, err)
			}
		}
	})
}

func TestWrongNamesCostTheDirectoryLittle(t *testing.T) {
	withEventList(t, func(t *testing.T, c *fakeDirectory, k *EventList) {
		const (
			people  = 100
			seconds = 5
		)
		before := c.leaderReadCount()
		began := time.Now()
		var all sync.WaitGroup
		for i := range people {
			all.Go(func() {
				for n := 0; time.Since(began) < seconds*time.Second; n++ {
					at := time.Now()
					name := "wrong"
					if i%2 == 1 {
						name = fmt.Sprint("wrong-", i, "-", n)
					}
					if _, err := k.Find(t.Context(), name); !errors.Is(err, holdfast.NotFound) {
						t.Errorf("%s: %v, want %v", name, err, holdfast.NotFound)
					}
					if took := time.Since(at); took > 2*(lookupPause+c.delay) {
						t.Errorf("%s took %v, want at most %v", name, took, 2*(lookupPause+c.delay))
					}
					time.Sleep(10 * time.Millisecond)
				}
			})
		}
		all.Wait()
		// Each pause allows one read of the names, and one of the list's changes.
		if asked, most := c.leaderReadCount()-before, 2*int(time.Since(began)/lookupPause+1); asked > most {
			t.Errorf("the directory was asked %d times in %v, want %d at most", asked, time.Since(began), most)
		}

		// An event is found as soon as it exists, even if its name was unknown a moment before.
		_, _ = k.Find(t.Context(), "wrong")
		c.add("wrong")
		if _, err := k.Find(t.Context(), "wrong"); err != nil {
			t.Error(err)
		}
	})
}

func TestDirectoryWithoutLeaderDoesNotSayNotFound(t *testing.T) {
	withEventList(t, func(t *testing.T, c *fakeDirectory, k *EventList) {
		c.leaderless = true
		began := time.Now()
		for range 20 {
			if _, err := k.Find(t.Context(), "new"); !errors.Is(err, holdfast.Unavailable) {
				t.Errorf("without a leader an unknown name returned %v, want %v", err, holdfast.Unavailable)
			}
			if _, err := k.Find(t.Context(), "old"); err != nil {
				t.Errorf("without a leader a known event returned %v", err)
			}
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("lookups waited repeatedly for a missing leader: %v, want at most %v", took, time.Second)
		}
		c.add("new")
		c.leaderless = false
		time.Sleep(listMaxAge)
		if _, err := k.Find(t.Context(), "new"); err != nil {
			t.Error(err)
		}
	})
}

func TestCancelledRequestIsNoFailureOfTheCluster(t *testing.T) {
	withEventList(t, func(t *testing.T, c *fakeDirectory, k *EventList) {
		c.delay = 500 * time.Millisecond
		impatient, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		c.add("new")
		_, _ = k.Find(impatient, "new")
		if _, err := k.Find(t.Context(), "new"); err != nil {
			t.Errorf("after a cancelled lookup: %v", err)
		}
		if k.leaderFailure != nil || k.failure != nil {
			t.Errorf("a cancelled lookup counts as a failure of the cluster: %v, %v", k.leaderFailure, k.failure)
		}
	})
}

func names(t *testing.T, k *EventList) (all []string) {
	time.Sleep(listMaxAge)
	listing, err := k.List(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range listing.Events {
		all = append(all, e.Name)
	}
	return all
}

func TestOnlyChangesAreReadAgain(t *testing.T) {
	withEventList(t, func(t *testing.T, c *fakeDirectory, k *EventList) {
		c.sent = 0
		for range 10 {
			names(t, k)
		}
		if c.sent != 0 {
			t.Errorf("%d events were read although none has changed, want 0", c.sent)
		}
		c.add("new")
		c.offload(1)
		if got := names(t, k); !slices.Equal(got, []string{"new"}) || c.sent != 2 {
			t.Errorf("after two changes, %d events were read, and the list has %v; want the result = %q, c.sent = 2",
				c.sent, got, []string{"new"})
		}
	})
}

func TestOffloadedEventsAreReadOnlyByName(t *testing.T) {
	withEventList(t, func(t *testing.T, c *fakeDirectory, _ *EventList) {
		for i := range 100 {
			c.offload(c.add(fmt.Sprint("past-", i)))
		}
		c.sent = 0
		started := newEventList(t.Context(), c, time.Now)
		names(t, started)
		if c.sent != 1 {
			t.Errorf("a frontend has read %d events at its start, want 1", c.sent)
		}
		began := time.Now()
		for i := range 100 {
			c.leaderless = i >= 50
			if e, err := started.Find(t.Context(), fmt.Sprint("past-", i)); err != nil || int(e.ID) != i+2 {
				t.Fatalf("past-%d: %+v, %v, want e.ID = %v", i, e, err, i+2)
			}
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("names that exist have waited like wrong ones: %v, want at most %v", took, time.Second)
		}
	})
}

// A node that has just restarted may return an outdated event list. Events that are already known must not disappear.
func TestOutdatedListHidesNoEvent(t *testing.T) {
	withEventList(t, func(t *testing.T, c *fakeDirectory, k *EventList) {
		c.add("two")
		names(t, k)
		c.epoch++
		c.events = c.events[:1]
		c.leaderless = true
		if got := names(t, k); !slices.Equal(got, []string{"old", "two"}) {
			t.Errorf("from a node that lags: %v, want %q", got, []string{"old", "two"})
		}
		c.leaderless = false
		if got := names(t, k); !slices.Equal(got, []string{"old"}) {
			t.Errorf("from the leader, at which the event is deleted: %v, want %q", got, []string{"old"})
		}
	})
}

func TestACrawlerOfOffloadedEventsGivesWayToASale(t *testing.T) {
	withEventList(t, func(t *testing.T, c *fakeDirectory, k *EventList) {
		c.offload(c.add("last-year"))
		for _, step := range []struct {
			name       string
			backlogged bool
			pauses     time.Duration
		}{{"last-year", false, 0}, {"last-year", true, 3}, {"old", true, 0}} {
			k.backlogged.Store(step.backlogged)
			began := time.Now()
			for range 4 {
				if _, err := k.Find(t.Context(), step.name); err != nil {
					t.Fatal(err)
				}
			}
			if got := time.Since(began) / lookupPause; got != step.pauses {
				t.Errorf("%+v: got %d pauses", step, got)
			}
		}
	})
}
