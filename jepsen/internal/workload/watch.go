package workload

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// watch is a workload in which clients subscribe to an event's seat changes while buyers hold and release seats. For
// any given revision of the event, all subscribers and all reads (linearizable or stale) must see the same seat states.
var watch = Workload{
	Name: "watch",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		rules := eventspec.HoldRules{HoldTTLMs: 2000, PayWindowMs: 2000, SkipCoolDown: true}
		c, err := openEvent(ctx, e, "watch", eventspec.Spec{
			HoldRules: rules,
			Sections:  []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Rows: rows(4)}},
		})
		if err != nil {
			return nil, err
		}
		load := startWatchers(c, 3)
		c.startClients(2, (*loadClient).churn)
		return load, nil
	},
}

// startWatchers starts the given number of clients that follow an event's seat changes.
func startWatchers(c *eventLoad, watchers int) *watchLoad {
	load := &watchLoad{eventLoad: c}
	load.ctx, load.stop = context.WithCancel(context.Background())
	for i := range watchers {
		w := &watcher{load: load, number: i + 1, random: rand.New(rand.NewPCG(c.Seed, 1000+uint64(i)))}
		load.watchers = append(load.watchers, w)
		load.watching.Go(w.run)
	}
	return load
}

type watchLoad struct {
	*eventLoad
	ctx      context.Context
	stop     context.CancelFunc
	watchers []*watcher
	watching sync.WaitGroup
}

// Finish ends the workload, and waits until all clients that watch the event have seen its final state.
func (load *watchLoad) Finish(ctx context.Context) (*history.History, error) {
	h, err := load.eventLoad.Finish(ctx)
	if err == nil {
		err = load.await(ctx, h)
	}
	load.stop()
	load.watching.Wait()
	for _, w := range load.watchers {
		h.Changes = append(h.Changes, w.changes...)
	}
	slices.SortStableFunc(h.Changes, func(a, b history.Change) int { return int(a.At - b.At) })
	return h, err
}

// await waits up to 15 s until every client that watches the event has seen its last change. A client that is still
// behind is reported later, by check.Feeds.
func (load *watchLoad) await(ctx context.Context, h *history.History) error {
	waitCtx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	for _, w := range load.watchers {
		for w.seenRevision() < h.Final.Revision && waitCtx.Err() == nil {
			time.Sleep(10 * time.Millisecond)
		}
	}
	return ctx.Err()
}

// watcher is a client that follows an event's seat changes. It reconnects often, to test that the stream resumes.
type watcher struct {
	load   *watchLoad
	number int
	random *rand.Rand

	mu       sync.Mutex
	revision holdfast.Revision
	changes  []history.Change
}

func (w *watcher) seenRevision() holdfast.Revision {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.revision
}

func (w *watcher) run() {
	for w.load.ctx.Err() == nil {
		from := holdfast.Revision(0)
		// Usually resume the stream after the last change seen. One time in five, start from scratch instead.
		if r := w.seenRevision(); r > 0 && w.random.IntN(5) > 0 {
			from = r + 1
		}
		ctx, cancel := context.WithTimeout(w.load.ctx, time.Duration(1+w.random.IntN(5))*time.Second)
		for c, err := range w.load.Client.Watch(ctx, w.load.event, from) {
			if err != nil {
				break
			}
			change := history.Change{
				Watcher:  w.number,
				First:    from == 0,
				At:       w.load.now(),
				Revision: c.Revision,
				Full:     c.Full,
				Seats:    clone(c.Seats),
				States:   slices.Clone(c.SeatStates),
			}
			if c.Full {
				change.Seats = nil
				change.States = slices.Clone(c.States)
			}
			from = c.Revision
			w.mu.Lock()
			w.revision = c.Revision
			w.changes = append(w.changes, change)
			w.mu.Unlock()
		}
		cancel()
		time.Sleep(time.Millisecond)
	}
}

// churn holds a few seats and usually releases them again.
func (lc *loadClient) churn() {
	first := lc.random.IntN(400 - 4)
	buyer := lc.newBuyer()
	var some []holdfast.SeatIndex
	for i := range 1 + lc.random.IntN(4) {
		some = append(some, holdfast.SeatIndex(first+i))
	}
	got := lc.do(holdSeats(buyer, some))
	if len(got) == 1 && got[0].Outcome == holdfast.OK && lc.random.IntN(3) > 0 {
		lc.do(release(got[0]))
	}
	lc.sometimesReadAll()
	lc.pause(15 * time.Millisecond)
}

// sometimesReadAll reads the state of all seats with a probability of one in three. The read is either linearizable or
// stale.
func (lc *loadClient) sometimesReadAll() {
	switch lc.random.IntN(6) {
	case 0:
		lc.readAll(false)
	case 1:
		lc.readAll(true)
	}
}
