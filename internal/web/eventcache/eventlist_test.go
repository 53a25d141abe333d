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
	names       []string
	leaderReads int           // number of linearizable reads that were answered
	delay       time.Duration // response time
	leaderless  bool          // simulates a lost leader: only stale reads succeed
}

var errNoDirectory = &holdfast.Error{Kind: holdfast.Unavailable, Message: "no leader"}

func (c *fakeDirectory) events(
	ctx context.Context, opts ...client.ReadOption,
) (list []holdfast.EventSummary, err error) {
	select {
	case <-time.After(c.delay):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(opts) == 0 && c.leaderless {
		return nil, errNoDirectory
	}
	if len(opts) == 0 {
		c.leaderReads++
	}
	for i, name := range c.names {
		list = append(list, holdfast.EventSummary{EventRef: holdfast.EventRef{ID: holdfast.EventID(i + 1), Name: name}})
	}
	return list, nil
}

func (c *fakeDirectory) add(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.names = append(c.names, name)
}

func (c *fakeDirectory) leaderReadCount() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.leaderReads
}

// withEventList runs f in virtual time, with an EventList that has just loaded its events from a fake cluster.
func withEventList(t *testing.T, f func(t *testing.T, c *fakeDirectory, k *EventList)) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeDirectory{names: []string{"old"}, delay: 2 * time.Millisecond}
		k := &EventList{ctx: t.Context(), now: time.Now, readLock: make(chan struct{}, 1)}
		k.readCluster = c.events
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
						t.Errorf("%s: %v", name, err)
					}
					if took := time.Since(at); took > 2*(reloadIntervalMin+c.delay) {
						t.Errorf("%s took %v", name, took)
					}
					time.Sleep(10 * time.Millisecond)
				}
			})
		}
		all.Wait()
		if asked, most := c.leaderReadCount()-before, int(time.Since(began)/reloadIntervalMin)+1; asked > most {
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
				t.Errorf("without a leader an unknown name returned %v", err)
			}
			if _, err := k.Find(t.Context(), "old"); err != nil {
				t.Errorf("without a leader a known event returned %v", err)
			}
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("lookups waited repeatedly for a missing leader: %v", took)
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

// A node that has just restarted may return an outdated event list. Events that are already known must not disappear.
func TestOutdatedListHidesNoEvent(t *testing.T) {
	event := func(id holdfast.EventID, title string) holdfast.EventSummary {
		return holdfast.EventSummary{EventRef: holdfast.EventRef{ID: id}, Title: title}
	}
	known := []holdfast.EventSummary{event(1, "old"), event(2, "two")}
	for what, c := range map[string]struct{ fresh, want []holdfast.EventSummary }{
		"an empty list": {nil, known},
		"an old list":   {known[:1], known},
		"a new event":   {[]holdfast.EventSummary{event(3, "three"), known[1], known[0]}, []holdfast.EventSummary{known[0], known[1], event(3, "three")}},
		"a new title":   {[]holdfast.EventSummary{event(1, "new")}, []holdfast.EventSummary{event(1, "new"), known[1]}},
	} {
		if got := mergeEvents(c.fresh, known); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v", what, got)
		}
	}
	if mergeEvents(nil, nil) == nil {
		t.Error("without events the list is nil, want an empty one")
	}
}
