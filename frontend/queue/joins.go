package queue

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/internal/timing"
)

// JoinBatcher adds visitors to one event's queue in batches, so that a thousand joins cost the shard only one command.
// Visitors who arrive while one batch is being committed form the next batch. During a traffic spike, it collects joins for
// longer. It does so too when the shard stores many batches already, because their number is limited (batchIntervals).
//
// After the commit, each visitor gets a queue number and a Merkle proof of being in the batch. If the commit fails,
// each gets an error that says when to retry.
type JoinBatcher struct {
	event holdfast.EventID
	// sendRoot commits one batch to the shard. Pass a zero id for a new command, or an earlier id to retry that
	// command.
	sendRoot func(ctx context.Context, id holdfast.CommandID, count int, root [32]byte) (holdfast.QueueNumber, error)
	sendKeys func(ctx context.Context, keys ...holdfast.QueueKey) ([]Entry, error) // see Client.JoinOnce
	ctx      context.Context                                                       // cancelled when the server closes
	wg       *sync.WaitGroup                                                       // the server's WaitGroup

	mu           sync.Mutex // guards the fields below
	backlog      []*pendingJoin
	pendingByKey map[holdfast.QueueKey]*pendingJoin // pending joins, so that a second tab shares the first one's result
	running      bool                               // the run goroutine is active
	recent       recentEntries                      // answers a repeated join with the same queue entry
	stats        JoinStats

	lastBatchAt time.Time     // when the last batch was sent; accessed only by the run goroutine
	batchCount  atomic.Uint32 // how many batches the queue has so far, from all frontends
}

// JoinStats counts the joins that this frontend has handled for one queue.
type JoinStats struct {
	Backlog int    // joins that wait for their batch
	Batches uint64 // batches committed
	Entries uint64 // queue entries in these batches
}

// Entry is a queue entry as the shard committed it.
type Entry = command.JoinedEntry

// pendingJoin is a join that is not committed yet. All requests for the same key wait for one pendingJoin.
type pendingJoin struct {
	key        holdfast.QueueKey
	idempotent bool // the shard must remember the key: see Join
	done       chan struct{}
	entry      Entry
	err        error
}

const (
	// A batch normally has at most batchEntries joins, which keeps the Merkle proofs in tokens short. Under a large
	// backlog, as at the opening, it grows to batchEntriesMax, because the number of batches per queue is limited.
	batchSizeNormal = 1000
	batchSizeMax    = holdfast.JoinBatchEntriesMax
	// backlogMax bounds the joins that wait for their batch. Further joins are told to retry after JoinRetry.
	backlogMax = 8 * batchSizeMax
	// JoinRetryAfter is the retry delay for a refused join: about the duration of two batches.
	JoinRetryAfter = time.Second
	// commitTimeout is how long to keep retrying a batch whose outcome is unknown. The shard remembers the command id for
	// a little longer, so a retry cannot add the batch twice.
	commitTimeout    = 25 * time.Second
	commitTryTimeout = 5 * time.Second
	// spikeInterval is the time between batches during a traffic spike. Fewer, larger batches save CPU time: committing
	// a batch costs about as much as handling ten join requests.
	spikeInterval    = 100 * time.Millisecond
	commitRetryPause = 100 * time.Millisecond
)

// NewJoinBatcher returns the join batcher of an event. Its goroutines are tracked by wg and stop when ctx ends.
func NewJoinBatcher(ctx context.Context, wg *sync.WaitGroup, c *client.Client, event client.EventRef) *JoinBatcher {
	return &JoinBatcher{event: event.ID, ctx: ctx, wg: wg, pendingByKey: map[holdfast.QueueKey]*pendingJoin{},
		sendRoot: func(ctx context.Context, id holdfast.CommandID, count int, root [32]byte) (holdfast.QueueNumber, error) {
			firstNumber, _, err := c.JoinBatch(ctx, client.JoinBatchRequest{CommandID: id, Event: event, Count: count, Root: root})
			return firstNumber, err
		},
		sendKeys: func(ctx context.Context, keys ...holdfast.QueueKey) ([]Entry, error) {
			return c.JoinOnce(ctx, event, keys...)
		}}
}

// Join adds a visitor's key to the queue and returns its entry. If the key has joined here recently or is joining right
// now, it returns that entry instead of adding another.
//
// If once is set, the shard remembers the key instead of this frontend. All such joins of a key then get the same
// entry, at any frontend.
func (j *JoinBatcher) Join(ctx context.Context, key holdfast.QueueKey, once bool) (Entry, error) {
	j.mu.Lock()
	if entry, ok := j.recent.find(key); ok && !once {
		j.mu.Unlock()
		return entry, nil
	}
	pending := j.pendingByKey[key]
	if pending == nil || once {
		if len(j.backlog) >= backlogMax {
			j.mu.Unlock()
			return Entry{}, &holdfast.Error{Kind: holdfast.Overloaded, RetryAfter: JoinRetryAfter, Message: TooManyJoinsMessage}
		}
		pending = &pendingJoin{key: key, idempotent: once, done: make(chan struct{})}
		if !once {
			j.pendingByKey[key] = pending
		}
		j.backlog = append(j.backlog, pending)
		if !j.running {
			j.running = true
			j.wg.Go(j.run)
		}
	}
	j.mu.Unlock()
	select {
	case <-pending.done:
		return pending.entry, pending.err
	case <-ctx.Done():
		// Only this request was cancelled. The join stays in its batch, so a retry will find the queue entry.
		return Entry{}, &holdfast.Error{Kind: holdfast.Unavailable, RetryAfter: JoinRetryAfter, Message: "you are not in the queue yet", Err: ctx.Err()}
	}
}

// TooManyJoinsMessage is the message of a join that is refused because of load.
const TooManyJoinsMessage = "too many people are joining right now; you are not in the queue yet. Before the draw, joining earlier gives no advantage"

// SetBatchCount records how many batches the queue has so far, from all frontends.
func (j *JoinBatcher) SetBatchCount(n uint32) { j.batchCount.Store(n) }

func (j *JoinBatcher) Stats() JoinStats {
	j.mu.Lock()
	defer j.mu.Unlock()
	stats := j.stats
	stats.Backlog = len(j.backlog)
	return stats
}

// batchIntervals gives the minimum time between one frontend's batches, depending on how many batches the queue already
// has. A queue can have only holdfast.JoinBatchesMax of them, so the interval grows near that limit. Otherwise,
// visitors who trickle in one by one would exhaust it.
var batchIntervals = []struct {
	below    uint32
	interval time.Duration
}{{holdfast.JoinBatchesMax / 8, 0}, {holdfast.JoinBatchesMax / 2, 100 * time.Millisecond}, {holdfast.JoinBatchesMax / 4 * 3, time.Second},
	{holdfast.JoinBatchesMax / 10 * 9, 3 * time.Second}, {holdfast.JoinBatchesMax, 8 * time.Second}}

func batchInterval(batches uint32) time.Duration {
	for _, b := range batchIntervals {
		if batches < b.below {
			return b.interval
		}
	}
	return batchIntervals[len(batchIntervals)-1].interval
}

// PredictBatchInterval predicts how long a join waits for its batch, after each frontend has received perSecond joins per
// second for the duration d. ok is false if the queue has run out of batches by then.
func PredictBatchInterval(d time.Duration, frontends int, perSecond float64) (interval time.Duration, ok bool) {
	seconds, used := d.Seconds(), uint32(0)
	for _, b := range batchIntervals {
		interval = max(b.interval, spikeInterval)
		seconds -= float64(b.below-used) / float64(frontends) * max(interval.Seconds(), 1/perSecond)
		if used = b.below; seconds <= 0 {
			return interval, true
		}
	}
	return interval, false
}

// run commits batches until there are no more pending joins.
func (j *JoinBatcher) run() {
	for pause := time.Duration(0); ; {
		if wait := max(batchInterval(j.batchCount.Load()), pause) - time.Since(j.lastBatchAt); wait > 0 {
			timing.Sleep(j.ctx, wait) // on shutdown, go on: the commit below fails and tells the visitors
		}
		j.lastBatchAt = time.Now()
		j.mu.Lock()
		n := len(j.backlog)
		if n == 0 {
			j.running = false
			j.mu.Unlock()
			return
		}
		limit := batchSizeNormal
		if n > batchSizeMax {
			limit = batchSizeMax
		}
		n = min(n, limit)
		batch := slices.Clone(j.backlog[:n])
		j.backlog = append(j.backlog[:0], j.backlog[n:]...)
		j.mu.Unlock()
		if pause = 0; n > 1 && n < limit {
			pause = spikeInterval
		}
		j.commit(batch)
		answerInGroups(batch, pause-time.Since(j.lastBatchAt))
	}
}

// commit sends joins to the shard, and stores the resulting queue entry or error in each pendingJoin.
func (j *JoinBatcher) commit(joins []*pendingJoin) {
	var listed, others []*pendingJoin
	for _, pending := range joins {
		if pending.idempotent {
			listed = append(listed, pending)
		} else {
			others = append(others, pending)
		}
	}
	var commands sync.WaitGroup
	for batch := range slices.Chunk(listed, holdfast.JoinLeavesMax) {
		commands.Go(func() { j.commitKeys(batch) })
	}
	if len(others) > 0 {
		j.commitRoot(others)
	}
	commands.Wait()
}

// commitKeys commits a batch whose visitors the shard remembers.
func (j *JoinBatcher) commitKeys(batch []*pendingJoin) {
	keys := make([]holdfast.QueueKey, len(batch))
	for i, pending := range batch {
		keys[i] = pending.key
	}
	ctx, cancel := context.WithTimeout(j.ctx, commitTimeout)
	defer cancel()
	entries, err := j.sendKeys(ctx, keys...)
	if errors.Is(err, holdfast.QueueFull) && len(batch) > 1 { // those who have joined before must still get their entries
		j.commitKeys(batch[:len(batch)/2])
		j.commitKeys(batch[len(batch)/2:])
		return
	}
	for i, pending := range batch {
		if pending.err = err; err == nil {
			pending.entry = entries[i]
		}
	}
	if err == nil {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.stats.Batches++
		j.stats.Entries += uint64(len(batch))
	}
}

// commitRoot commits a batch of which the shard stores only the Merkle root.
func (j *JoinBatcher) commitRoot(batch []*pendingJoin) {
	leaves := make([][32]byte, len(batch))
	for i, pending := range batch {
		leaves[i] = draw.Leaf(j.event, pending.key)
	}
	tree := draw.NewTree(leaves)
	firstNumber, err := j.sendRootWithRetries(len(batch), tree.Root())
	j.mu.Lock()
	if err == nil {
		j.recent.add(firstNumber, tree, batch)
		j.stats.Batches++
		j.stats.Entries += uint64(len(batch))
	}
	for i, pending := range batch {
		delete(j.pendingByKey, pending.key)
		if pending.err = err; err == nil {
			pending.entry = Entry{Number: firstNumber + holdfast.QueueNumber(i), Index: uint16(i), Path: tree.Path(i)}
		}
	}
	j.mu.Unlock()
}

// answerGroupSize is how many joins are answered together. Signing and sending their tokens takes about a millisecond.
const answerGroupSize = 8

// answerInGroups wakes the requests of a batch in small groups, spread over the given time. If they all became runnable
// at once, the requests of admitted buyers would wait behind them for the CPU.
func answerInGroups(batch []*pendingJoin, within time.Duration) {
	began := time.Now()
	for i, pending := range batch {
		if i%answerGroupSize == 0 {
			time.Sleep(within*time.Duration(i)/time.Duration(len(batch)) - time.Since(began))
		}
		close(pending.done)
	}
}

// sendRootWithRetries sends a batch to the shard and retries while the outcome is unknown. Every attempt uses the same
// command id, so the batch is committed at most once.
func (j *JoinBatcher) sendRootWithRetries(count int, root [32]byte) (holdfast.QueueNumber, error) {
	ctx, cancel := context.WithTimeout(j.ctx, commitTimeout)
	defer cancel()
	var id holdfast.CommandID
	for {
		attemptCtx, stop := context.WithTimeout(ctx, commitTryTimeout)
		firstNumber, err := j.sendRoot(attemptCtx, id, count, root)
		stop()
		failure, ok := errors.AsType[*holdfast.Error](err)
		if !ok || failure.Kind != holdfast.Unknown || ctx.Err() != nil {
			return firstNumber, err
		}
		id = failure.Command
		if !timing.Sleep(ctx, commitRetryPause) {
			return 0, err
		}
	}
}

// EvictEntry forgets the cached entry of a visitor who left the queue, so that the same key can join again.
func (j *JoinBatcher) EvictEntry(key holdfast.QueueKey) {
	j.mu.Lock()
	defer j.mu.Unlock()
	delete(j.recent.byKey, key)
}

// Reset clears the cached entries and the batch count. Call it when a new sale phase starts a new queue.
func (j *JoinBatcher) Reset() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.recent = recentEntries{}
	j.batchCount.Store(0)
}

// recentEntries caches the queue entries that this frontend has created, so that a visitor who joins again (in a second
// tab, or by a reload or retry) gets the same entry.
//
// A cache miss creates a second entry, but this gives the visitor no advantage. The draw gives the same position to all
// entries with the same key, an entry created after the draw goes to the back, and a key can have only one shopping
// session.
type recentEntries struct {
	batches [][]holdfast.QueueKey // the keys of each batch, oldest batch first
	byKey   map[holdfast.QueueKey]recentEntry
}

type recentEntry struct {
	firstNumber holdfast.QueueNumber
	index       uint16
	tree        *draw.Tree
}

// recentEntriesMax limits the size of an event's recentEntries cache; each entry takes about 200 bytes. A small cache is
// enough, because a visitor who has received a queue token presents that instead.
const recentEntriesMax = 1 << 12

func (r *recentEntries) find(key holdfast.QueueKey) (Entry, bool) {
	e, ok := r.byKey[key]
	if !ok {
		return Entry{}, false
	}
	return Entry{Number: e.firstNumber + holdfast.QueueNumber(e.index), Index: e.index, Path: e.tree.Path(int(e.index))}, true
}

func (r *recentEntries) add(firstNumber holdfast.QueueNumber, tree *draw.Tree, batch []*pendingJoin) {
	if r.byKey == nil {
		r.byKey = map[holdfast.QueueKey]recentEntry{}
	}
	keys := make([]holdfast.QueueKey, len(batch))
	for i, pending := range batch {
		keys[i] = pending.key
		r.byKey[pending.key] = recentEntry{firstNumber: firstNumber, index: uint16(i), tree: tree}
	}
	r.batches = append(r.batches, keys)
	for len(r.byKey) > recentEntriesMax && len(r.batches) > 1 {
		for _, key := range r.batches[0] {
			delete(r.byKey, key)
		}
		r.batches = r.batches[1:]
	}
}
