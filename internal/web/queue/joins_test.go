package queue

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// fakeShard stands in for a shard: it commits batches of queue entries, and remembers them by command ID.
type fakeShard struct {
	mu            sync.Mutex
	next          holdfast.QueueNumber
	byID          map[holdfast.CommandID]holdfast.QueueNumber
	sizes         []int
	roots         [][32]byte
	failures      []error       // the errors that the next commands return
	commitsAnyway []bool        // for each of these errors: whether the batch is committed despite it
	gate          chan struct{} // if not nil, sendRoot blocks until the test closes it
}

func (b *fakeShard) sendRoot(
	ctx context.Context, id holdfast.CommandID, networks []holdfast.Trait, root [32]byte,
) (holdfast.QueueNumber, error) {
	count := len(networks)
	if b.gate != nil {
		<-b.gate
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if id == (holdfast.CommandID{}) {
		id = holdfast.CommandID{byte(len(b.byID) + 1)}
	}
	var failure error
	entered := true
	if len(b.failures) > 0 {
		failure = b.failures[0]
		entered = b.commitsAnyway[0]
		b.failures = b.failures[1:]
		b.commitsAnyway = b.commitsAnyway[1:]
		var e *holdfast.Error
		if errors.As(failure, &e) && e.Kind == holdfast.Unknown {
			e.Command = id
		}
	}
	firstNumber, known := b.byID[id]
	if entered && !known {
		firstNumber = b.next
		b.byID[id] = firstNumber
		b.next += holdfast.QueueNumber(count)
		b.sizes = append(b.sizes, count)
		b.roots = append(b.roots, root)
	}
	return firstNumber, failure
}

func newTestJoins(t *testing.T, b *fakeShard) *JoinBatcher {
	b.byID = map[holdfast.CommandID]holdfast.QueueNumber{}
	var wg sync.WaitGroup
	t.Cleanup(wg.Wait)
	return &JoinBatcher{event: 7, sendRoot: b.sendRoot, ctx: t.Context(), wg: &wg,
		pendingByKey: map[holdfast.QueueKey]*pendingJoin{}}
}

func key(n int) holdfast.QueueKey { return holdfast.QueueKey{byte(n), byte(n >> 8), byte(n >> 16), 1} }

// The first visitor is added to the queue by a separate Raft command. All visitors who arrive while that command is
// being committed are added together by the next one. Each visitor gets a unique queue number and a valid Merkle proof.
func TestJoinsShareACommandWhileOneIsInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &fakeShard{gate: make(chan struct{})}
		d := newTestJoins(t, b)
		const n = 700
		entries := make([]Entry, n)
		var wg sync.WaitGroup
		join := func(i int) {
			wg.Go(func() {
				var err error
				if entries[i], err = d.Join(t.Context(), Joiner{Key: key(i)}, false); err != nil {
					t.Error(err)
				}
			})
		}
		join(0)
		synctest.Wait()
		for i := 1; i < n; i++ {
			join(i)
		}
		synctest.Wait()
		close(b.gate)
		wg.Wait()
		if len(b.sizes) != 2 || b.sizes[0] != 1 || b.sizes[1] != n-1 {
			t.Fatalf("batches of %v; want len(b.sizes) = 2, b.sizes[0] = 1, b.sizes[1] = %v", b.sizes, n-1)
		}
		seen := map[holdfast.QueueNumber]bool{}
		for i, p := range entries {
			if seen[p.QueueNumber] {
				t.Fatalf("two entries have number %d", p.QueueNumber)
			}
			seen[p.QueueNumber] = true
			block := 1
			firstNumber := holdfast.QueueNumber(1)
			if i == 0 {
				block = 0
				firstNumber = 0
			}
			if p.QueueNumber-firstNumber != holdfast.QueueNumber(p.Index) ||
				!draw.VerifyPath(b.roots[block], uint32(b.sizes[block]), uint32(p.Index),
					draw.Leaf(7, key(i)), p.Path) {
				t.Fatalf("entry %d has number %d, index %d, and an invalid proof", i, p.QueueNumber, p.Index)
			}
		}
	})
}

// When the cluster's answer is lost, the batch of queue joins is sent again with the same command id, so it is
// committed only once.
func TestBatchIsCommittedOnceAfterLostAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lost := func() error { return &holdfast.Error{Kind: holdfast.Unknown} }
		b := &fakeShard{failures: []error{lost(), lost(), lost()}, commitsAnyway: []bool{true, false, false}}
		d := newTestJoins(t, b)
		p, err := d.Join(t.Context(), Joiner{Key: key(1)}, false)
		if err != nil || p.QueueNumber != 0 || b.next != 1 {
			t.Fatalf("number %d of %d, %v; want p.QueueNumber = 0, b.next = 1", p.QueueNumber, b.next, err)
		}
	})
}

// A visitor who joins the queue twice with the same key gets only one entry. This holds if they join from two tabs at
// once, if they join again later, and if their first request was cancelled.
func TestJoiningTwiceMakesOneEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &fakeShard{gate: make(chan struct{})}
		d := newTestJoins(t, b)
		impatient, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		var first, second Entry
		var wg sync.WaitGroup
		wg.Go(func() {
			if _, err := d.Join(impatient, Joiner{Key: key(1)}, false); holdfast.KindOf(err) != holdfast.Unavailable {
				t.Errorf("a cancelled join returned %v, want holdfast.KindOf(err) = %v", err, holdfast.Unavailable)
			}
		})
		wg.Go(func() { first, _ = d.Join(t.Context(), Joiner{Key: key(1)}, false) })
		synctest.Wait()
		<-impatient.Done()
		synctest.Wait()
		close(b.gate)
		wg.Wait()
		second, err := d.Join(t.Context(), Joiner{Key: key(1)}, false)
		if err != nil || first.QueueNumber != second.QueueNumber || b.next != 1 || len(b.sizes) != 1 {
			t.Fatalf("numbers %d and %d, %d in total, %v", first.QueueNumber, second.QueueNumber, b.next, err)
		}
		d.EvictEntry(key(1))
		if third, _ := d.Join(t.Context(), Joiner{Key: key(1)}, false); third.QueueNumber != 1 {
			t.Errorf("joining after leaving gave number %d, want 1", third.QueueNumber)
		}
	})
}

// Visitors are added to the queue in batches. If a batch is refused or fails, each of its visitors gets the error. If
// too many visitors are already waiting to be added, new ones are told when to retry.
func TestEveryJoinIsAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refused := errors.New("refused")
		b := &fakeShard{
			gate:          make(chan struct{}),
			failures:      []error{refused, refused},
			commitsAnyway: []bool{false, false},
		}
		d := newTestJoins(t, b)
		var told, full sync.WaitGroup
		var mu sync.Mutex
		counts := map[string]int{}
		count := func(err error) {
			mu.Lock()
			defer mu.Unlock()
			var e *holdfast.Error
			switch {
			case err == nil:
				counts["placed"]++
			case errors.Is(err, refused):
				counts["refused"]++
			case errors.As(err, &e) && e.Kind == holdfast.Overloaded && e.RetryAfter > 0:
				counts["come again"]++
			default:
				counts[err.Error()]++
			}
		}
		told.Go(func() {
			_, err := d.Join(t.Context(), Joiner{Key: key(0)}, false)
			count(err)
		})
		synctest.Wait()
		for i := 1; i <= backlogMax; i++ {
			told.Go(func() {
				_, err := d.Join(t.Context(), Joiner{Key: key(i)}, false)
				count(err)
			})
		}
		synctest.Wait()
		for i := range 10 {
			full.Go(func() {
				_, err := d.Join(t.Context(), Joiner{Key: key(1<<20 + i)}, false)
				count(err)
			})
		}
		full.Wait()
		close(b.gate)
		told.Wait()
		if counts["come again"] != 10 || counts["refused"] != 1+batchSizeMax ||
			counts["placed"] != backlogMax-batchSizeMax ||
			len(counts) != 3 {
			t.Errorf("%v", counts)
		}
	})
}

// Visitors are added to the queue in batches. A full queue refuses a whole batch if even one visitor in it is new. The
// visitors in that batch who had joined before must still get their existing entries.
func TestFullQueueStillAnswersRepeatedJoins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		joined := map[holdfast.QueueKey]holdfast.QueueNumber{key(1): 11, key(2): 12, key(4): 14, key(7): 17}
		d := newTestJoins(t, &fakeShard{})
		gate := make(chan struct{})
		longest := 0
		d.sendKeys = func(_ context.Context, keys ...Joiner) (entries []Entry, err error) {
			<-gate
			longest = max(longest, len(keys))
			for _, k := range keys {
				number, known := joined[k.Key]
				if !known {
					return nil, &holdfast.Refusal{Op: "join once", Outcome: holdfast.QueueFull}
				}
				entries = append(entries, Entry{QueueNumber: number})
			}
			return entries, nil
		}
		var all sync.WaitGroup
		for i := range 8 {
			all.Go(func() {
				entry, err := d.Join(t.Context(), Joiner{Key: key(i)}, true)
				want, known := joined[key(i)]
				if known && (err != nil || entry.QueueNumber != want) || !known && !errors.Is(err, holdfast.QueueFull) {
					t.Errorf("visitor %d, who has joined before: %t, got number %d, %v",
						i, known, entry.QueueNumber, err)
				}
			})
			synctest.Wait() // the first join waits at the gate, so the other seven form one batch
		}
		close(gate)
		all.Wait()
		if entries := d.Stats().Entries; longest != 7 || entries != 4 {
			t.Errorf("the longest list had %d joins, want 7; %d entries were counted, want 4", longest, entries)
		}
	})
}

// Visitors are added to a queue in batches, and a queue can have only a limited number of batches. As that limit
// approaches, the frontend waits longer to fill each batch. A visitor who arrives after a quiet period is still added
// at once.
func TestSlowArrivalsDoNotUseUpTheBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &fakeShard{}
		d := newTestJoins(t, b)
		d.SetBatchCount(holdfast.JoinBatchesMax / 2)
		began := time.Now()
		if _, err := d.Join(t.Context(), Joiner{Key: key(0)}, false); err != nil || time.Since(began) > 0 {
			t.Errorf("the first join waited %v, %v", time.Since(began), err)
		}
		var all sync.WaitGroup
		for i := 1; i <= 30; i++ { // one join every 50 ms
			all.Go(func() { _, _ = d.Join(t.Context(), Joiner{Key: key(i)}, false) })
			time.Sleep(50 * time.Millisecond)
		}
		all.Wait()
		if len(b.sizes) > 3 {
			t.Errorf("30 joins in 1.5 s made batches of %v, want len(b.sizes) <= 3", b.sizes)
		}
	})
	for used, last := uint32(0), time.Duration(0); used <= holdfast.JoinBatchesMax; used += 64 {
		if gap := batchInterval(used); gap < last || gap > 10*time.Second {
			t.Fatalf("after %d batches the interval is %v, and was %v; want gap >= %v, gap <= %v",
				used, gap, last, last, 10*time.Second)
		} else {
			last = gap
		}
	}
}

func TestMerkleTreeEqualsTheDrawsTree(t *testing.T) {
	for _, n := range []int{1, 2, 3, 5, 8, 13, 1000} {
		leaves := make([]draw.Hash, n)
		for i := range leaves {
			leaves[i] = draw.Leaf(7, key(i))
		}
		tr := draw.NewTree(leaves)
		if tr.Root() != draw.Root(leaves) {
			t.Fatalf("%d leaves: the root differs", n)
		}
		for i := range leaves {
			if !draw.VerifyPath(tr.Root(), uint32(n), uint32(i), leaves[i], tr.Path(i)) {
				t.Fatalf("%d leaves: the proof of leaf %d is invalid", n, i)
			}
		}
	}
}

func TestRecentEntriesAreBounded(t *testing.T) {
	var p recentEntries
	const size = 4096
	for base := 0; base < recentEntriesMax+3*size; base += size {
		block := make([]*pendingJoin, size)
		leaves := make([]draw.Hash, size)
		for i := range block {
			block[i] = &pendingJoin{Joiner: Joiner{Key: key(base + i)}}
		}
		p.add(holdfast.QueueNumber(base), draw.NewTree(leaves), block)
	}
	if len(p.byKey) > recentEntriesMax || len(p.byKey) < recentEntriesMax-size {
		t.Errorf("%d entries are remembered, at most %d; want len(p.byKey) <= %v, len(p.byKey) >= %v",
			len(p.byKey), recentEntriesMax, recentEntriesMax, recentEntriesMax-size)
	}
	if _, ok := p.find(key(0)); ok {
		t.Error("the oldest entry is still remembered")
	}
	if got, ok := p.find(key(recentEntriesMax + 2*size)); !ok || got.QueueNumber != recentEntriesMax+2*size {
		t.Errorf("the newest entry is %v %v; want ok = true, got.QueueNumber = %v", got, ok, recentEntriesMax+2*size)
	}
}

func TestAnswersOfABatchAreSpreadOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		batch := make([]*pendingJoin, 10*answerGroupSize)
		began := time.Now()
		for i := range batch {
			batch[i] = &pendingJoin{done: make(chan struct{})}
		}
		go answerInGroups(batch, 100*time.Millisecond)
		for i, pending := range batch {
			<-pending.done
			if want := time.Duration(i/answerGroupSize) * 10 * time.Millisecond; time.Since(began) != want {
				t.Errorf("join %d was answered after %v, want %v", i, time.Since(began), want)
			}
		}
	})
}

// Each join is committed before the next arrives, so no batch of two shows the spike.
func TestASteadyStreamOfJoinsIsBatched(t *testing.T) {
	const joins = 250
	for gap, want := range map[time.Duration][2]int{10 * time.Millisecond: {25, 60}, 200 * time.Millisecond: {joins, joins}} {
		synctest.Test(t, func(t *testing.T) {
			shard := &fakeShard{}
			j := newTestJoins(t, shard)
			var visitors sync.WaitGroup
			for n := range joins {
				visitors.Go(func() {
					began := time.Now()
					if _, err := j.Join(t.Context(), Joiner{Key: key(n)}, false); err != nil || time.Since(began) > 2*spikeInterval {
						t.Errorf("a join every %v: one returns %v after %v", gap, err, time.Since(began))
					}
				})
				time.Sleep(gap)
			}
			visitors.Wait()
			if got := len(shard.sizes); got < want[0] || got > want[1] {
				t.Errorf("a join every %v: got %d commands, want %d to %d", gap, got, want[0], want[1])
			}
		})
	}
}

func TestJoinsWaitOnlyInASpike(t *testing.T) {
	const joins = 2 * quickBatchesMax
	for gap, wantAtOnce := range map[time.Duration]int{
		time.Millisecond:                   quickBatchesMax,
		spikeInterval / 2:                  quickBatchesMax,
		spikeInterval/2 + time.Millisecond: joins,
	} {
		synctest.Test(t, func(t *testing.T) {
			j := newTestJoins(t, &fakeShard{})
			atOnce := 0
			for ; atOnce < joins; atOnce++ {
				began := time.Now()
				if _, err := j.Join(t.Context(), Joiner{Key: key(atOnce)}, false); err != nil {
					t.Fatal(err)
				}
				if time.Since(began) > 0 {
					break
				}
				time.Sleep(gap)
			}
			if atOnce != wantAtOnce {
				t.Errorf("a join every %v: got %d before the first that waits, want %d", gap, atOnce, wantAtOnce)
			}
		})
	}
}

func TestNoPauseFollowsAFullBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shard := &fakeShard{gate: make(chan struct{})}
		j := newTestJoins(t, shard)
		var visitors sync.WaitGroup
		for n := range 1 + 2*batchSizeNormal {
			visitors.Go(func() {
				if _, err := j.Join(t.Context(), Joiner{Key: key(n)}, false); err != nil {
					t.Error(err)
				}
			})
			if n == 0 {
				synctest.Wait()
			}
		}
		synctest.Wait()
		began := time.Now()
		close(shard.gate)
		visitors.Wait()
		if took := time.Since(began); took > 0 {
			t.Errorf("batches of %v took %v, want no pause", shard.sizes, took)
		}
	})
}
