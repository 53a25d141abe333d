package queue

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// JoinBatcher adds visitors to one event's queue in batches, so that a thousand joins cost the shard only one command.
// Visitors who arrive while one batch is being committed form the next batch. To get larger batches, the batcher also
// pauses between them in two cases: during a traffic spike (see spikeInterval), and when the queue approaches its limit
// on the number of batches (see batchIntervals).
//
// After the commit, each visitor gets a queue number and a Merkle proof that they were in the batch. If the commit
// fails, each visitor gets the error.
type JoinBatcher struct {
	event holdfast.EventID
	// sendRoot tells the shard that a batch of visitors has joined the queue. It sends only their networks and the Merkle
	// root of their keys, and returns the first one's queue number. id is zero, except in a retry of an earlier
	// command.
	sendRoot func(ctx context.Context, id holdfast.CommandID, networks []holdfast.Trait, root [32]byte) (holdfast.QueueNumber, error)
	// sendKeys sends the shard a batch of joins whose requests had an idempotency key (see Join). It returns each
	// visitor's queue entry.
	sendKeys func(ctx context.Context, visitors ...Joiner) ([]Entry, error)

	ctx context.Context // cancelled when the server closes
	wg  *sync.WaitGroup // tracks the run goroutine, so that the server can wait for it

	mu           sync.Mutex                         // guards the fields below
	backlog      []*pendingJoin                     // joins that are not in a batch yet, oldest first
	pendingByKey map[holdfast.QueueKey]*pendingJoin // lets a join from a second tab share the result of the first
	running      bool                               // true while the run goroutine exists
	recent       recentEntries                      // answers a repeated join with the same queue entry
	stats        JoinStats

	lastBatchAt  time.Time     // when the last batch was sent; accessed only by the run goroutine
	quickBatches int           // how many in a row came within spikeInterval/2 of the one before; the same
	batchCount   atomic.Uint32 // how many batches the queue has received from all frontends
}

// JoinStats counts the joins that this frontend has handled for one queue.
type JoinStats struct {
	Backlog int    // joins that are not in a batch yet
	Batches uint64 // batches committed
	Entries uint64 // queue entries in these batches
}

// Entry is a visitor's committed position in the queue: its number, its index in its batch of joins, and the Merkle proof
// that it belongs to that batch.
type Entry = command.JoinedQueueEntry

// pendingJoin is a join that is not committed yet. Several requests with the same key can wait for one pendingJoin.
type pendingJoin struct {
	Joiner
	idempotent bool          // see Join
	done       chan struct{} // closed once entry or err is set
	entry      Entry
	err        error
}

const (
	// A batch normally has at most batchSizeNormal joins, because the proof of membership in each visitor's token grows
	// with the batch. With a very large backlog, batches have batchSizeMax joins, so that fewer are needed.
	batchSizeNormal = 1000
	batchSizeMax    = holdfast.JoinBatchEntriesMax
	// backlogMax is how many joins may wait to be committed. Further joins are refused.
	backlogMax = 8 * batchSizeMax
	// JoinRetryAfter is how long a visitor is told to wait after their join was refused.
	JoinRetryAfter = time.Second
	// commitTimeout is how long a batch is retried while the shard's answer is missing. It is shorter than the 30
	// seconds for which the shard remembers a command id, so the shard recognizes every retry.
	commitTimeout    = 25 * time.Second
	commitTryTimeout = 5 * time.Second        // for each try
	commitRetryPause = 100 * time.Millisecond // between tries
	// spikeInterval is the pause before the next batch if the last batch had more than one join, a sign of a traffic
	// spike. The resulting larger batches save CPU time: a commit costs about as much as ten join requests.
	spikeInterval = 100 * time.Millisecond
	// quickBatchesMax single joins in quick succession are a spike too, on a shard that commits faster than they come. It is
	// not lower, because one caller who joins again and again gains nothing from the pause.
	quickBatchesMax = 32
)

// NewJoinBatcher returns the join batcher of an event. Its goroutines are tracked by wg and stop when ctx ends.
func NewJoinBatcher(ctx context.Context, wg *sync.WaitGroup, c *client.Client, event holdfast.EventRef) *JoinBatcher {
	return &JoinBatcher{
		event:        event.ID,
		ctx:          ctx,
		wg:           wg,
		pendingByKey: map[holdfast.QueueKey]*pendingJoin{},
		sendRoot: func(ctx context.Context, id holdfast.CommandID, networks []holdfast.Trait, root [32]byte) (holdfast.QueueNumber, error) {
			join := &command.JoinBatch{Header: command.Header{ID: id}, Count: uint16(len(networks)), Root: root, Networks: networks}
			result, err := conn.Of(c).Submit(ctx, event, join)
			return result.QueueNumber, err
		},
		sendKeys: func(ctx context.Context, visitors ...Joiner) ([]Entry, error) {
			return JoinOnce(ctx, c, event, visitors...)
		},
	}
}

// Join adds a visitor to the queue, and returns their entry once it is committed.
//
// Normally, the shard does not store the visitor's key. Only this frontend remembers the key for a while, so that a
// repeated join gets the same entry. At another frontend, the visitor would get a second entry.
//
// Set idempotent if the HTTP request has an idempotency key. The shard then remembers the visitor, at a cost of about
// 100 bytes. All of that visitor's idempotent joins get the same entry, at any frontend.
//
// A join with an access code is always idempotent. The shard counts the entry against the code; if the code gives no entry,
// the error is a *holdfast.Refusal.
func (j *JoinBatcher) Join(ctx context.Context, v Joiner, idempotent bool) (Entry, error) {
	key := v.Key
	idempotent = idempotent || v.Code != holdfast.AccessCode{}
	j.mu.Lock()
	if entry, ok := j.recent.find(key); ok && !idempotent {
		j.mu.Unlock()
		return entry, nil
	}
	pending := j.pendingByKey[key]
	if pending == nil || idempotent {
		if len(j.backlog) >= backlogMax {
			j.mu.Unlock()
			return Entry{}, TooManyJoins(JoinRetryAfter)
		}
		pending = &pendingJoin{Joiner: v, idempotent: idempotent, done: make(chan struct{})}
		if !idempotent {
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
		// The caller gave up waiting, but the join is still committed with its batch. A retry will find the queue
		// entry.
		return Entry{}, &holdfast.Error{
			Kind:       holdfast.Unavailable,
			RetryAfter: JoinRetryAfter,
			Message:    "you are not in the queue yet",
			Err:        ctx.Err(),
		}
	}
}

// TooManyJoins returns the error for a visitor who cannot join the queue because of overload.
func TooManyJoins(retryAfter time.Duration) error {
	return &holdfast.Error{
		Kind:       holdfast.Overloaded,
		Subcode:    "too_many_joins",
		RetryAfter: retryAfter,
		Message:    "too many people are joining right now; you are not in the queue yet. Before the draw, joining earlier gives no advantage",
	}
}

// SetBatchCount tells j how many batches of joins the queue has received from all frontends. A high count slows j down.
func (j *JoinBatcher) SetBatchCount(n uint32) { j.batchCount.Store(n) }

func (j *JoinBatcher) Stats() JoinStats {
	j.mu.Lock()
	defer j.mu.Unlock()
	stats := j.stats
	stats.Backlog = len(j.backlog)
	return stats
}

// batchIntervals gives the minimum time between two join batches of one frontend. A queue accepts at most
// holdfast.JoinBatchesMax batches in total. Visitors who arrive one at a time would each use up a whole batch, so the
// interval grows as the queue approaches that limit.
var batchIntervals = []struct {
	below    uint32 // the row applies while the queue has fewer batches than this
	interval time.Duration
}{
	{holdfast.JoinBatchesMax / 8, 0},
	{holdfast.JoinBatchesMax / 2, 100 * time.Millisecond},
	{holdfast.JoinBatchesMax / 4 * 3, time.Second},
	{holdfast.JoinBatchesMax / 10 * 9, 3 * time.Second},
	{holdfast.JoinBatchesMax, 8 * time.Second},
}

func batchInterval(batchCount uint32) time.Duration {
	for _, row := range batchIntervals {
		if batchCount < row.below {
			return row.interval
		}
	}
	return batchIntervals[len(batchIntervals)-1].interval
}

// PredictBatchInterval predicts how long a frontend will wait between two batches of queue joins, after every frontend
// has received joinsPerSecond joins for the duration d. ok is false if the queue reaches its limit on the number of
// batches (holdfast.JoinBatchesMax) before then.
func PredictBatchInterval(d time.Duration, frontends int, joinsPerSecond float64) (interval time.Duration, ok bool) {
	secondsLeft := d.Seconds()
	batchesUsed := uint32(0)
	for _, row := range batchIntervals {
		interval = max(row.interval, spikeInterval)
		// Subtract the time for which this row of batchIntervals applies, that is, until the queue has row.below
		// batches.
		secondsLeft -= float64(row.below-batchesUsed) / float64(frontends) * max(interval.Seconds(), 1/joinsPerSecond)
		batchesUsed = row.below
		if secondsLeft <= 0 {
			return interval, true
		}
	}
	return interval, false
}

// run commits batches until there are no more pending joins.
func (j *JoinBatcher) run() {
	for spikePause := time.Duration(0); ; {
		if wait := max(batchInterval(j.batchCount.Load()), spikePause) - time.Since(j.lastBatchAt); wait > 0 {
			timing.Sleep(j.ctx, wait) // ends early on shutdown; the commit below then fails, which answers the visitors
		}
		if time.Since(j.lastBatchAt) > spikeInterval/2 {
			j.quickBatches = 0
		}
		j.lastBatchAt = time.Now()
		j.mu.Lock()
		size := len(j.backlog)
		if size == 0 {
			j.running = false
			j.mu.Unlock()
			return
		}
		sizeLimit := batchSizeNormal
		if size > batchSizeMax {
			sizeLimit = batchSizeMax
		}
		size = min(size, sizeLimit)
		batch := slices.Clone(j.backlog[:size])
		j.backlog = append(j.backlog[:0], j.backlog[size:]...)
		j.mu.Unlock()
		spikePause = 0
		j.quickBatches++
		if size < sizeLimit && (size > 1 || j.quickBatches >= quickBatchesMax) {
			spikePause = spikeInterval
		}
		j.commit(batch)
		answerInGroups(batch, spikePause-time.Since(j.lastBatchAt))
	}
}

// commit sends joins to the shard, and stores the resulting queue entry or error in each pendingJoin.
func (j *JoinBatcher) commit(joins []*pendingJoin) {
	var idempotent, normal []*pendingJoin
	for _, pending := range joins {
		if pending.idempotent {
			idempotent = append(idempotent, pending)
		} else {
			normal = append(normal, pending)
		}
	}
	var commands sync.WaitGroup
	for batch := range slices.Chunk(idempotent, holdfast.JoinLeavesMax) {
		commands.Go(func() { j.commitKeys(batch) })
	}
	if len(normal) > 0 {
		j.commitRoot(normal)
	}
	commands.Wait()
}

// commitKeys commits a batch of joins whose requests had an idempotency key. The shard stores each visitor's key, so
// that it can recognize a repeated join.
func (j *JoinBatcher) commitKeys(batch []*pendingJoin) {
	visitors := make([]Joiner, len(batch))
	for i, pending := range batch {
		visitors[i] = pending.Joiner
	}
	ctx, cancel := context.WithTimeout(j.ctx, commitTimeout)
	defer cancel()
	entries, err := j.sendKeys(ctx, visitors...)
	// A full queue refuses the whole batch if any visitor in it is new. Split the batch, so that the visitors who have
	// joined before still get their entries.
	if errors.Is(err, holdfast.QueueFull) && len(batch) > 1 {
		j.commitKeys(batch[:len(batch)/2])
		j.commitKeys(batch[len(batch)/2:])
		return
	}
	joined := 0
	for i, pending := range batch {
		switch {
		case err != nil:
			pending.err = err
		case entries[i].Refusal != 0:
			pending.err = &holdfast.Refusal{Op: "join", Outcome: entries[i].Refusal}
		default:
			pending.entry = entries[i]
			joined++
		}
	}
	if joined > 0 {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.stats.Batches++
		j.stats.Entries += uint64(joined)
	}
}

// commitRoot commits a batch of joins that have no idempotency key. The shard stores only the root of a Merkle tree of
// the visitors' keys.
func (j *JoinBatcher) commitRoot(batch []*pendingJoin) {
	leaves := make([][32]byte, len(batch))
	networks := make([]holdfast.Trait, len(batch))
	for i, pending := range batch {
		networks[i] = pending.Network
		leaves[i] = draw.Leaf(j.event, pending.Key)
	}
	tree := draw.NewTree(leaves)
	firstNumber, err := j.sendRootWithRetries(networks, tree.Root())
	j.mu.Lock()
	if err == nil {
		j.recent.add(firstNumber, tree, batch)
		j.stats.Batches++
		j.stats.Entries += uint64(len(batch))
	}
	for i, pending := range batch {
		delete(j.pendingByKey, pending.Key)
		pending.err = err
		if err == nil {
			pending.entry = Entry{
				QueueNumber: firstNumber + holdfast.QueueNumber(i),
				Index:       uint16(i),
				Path:        tree.Path(i),
				Network:     pending.Network,
			}
		}
	}
	j.mu.Unlock()
}

// answerGroupSize is how many joins are answered together. Sending their tokens takes about two milliseconds.
const answerGroupSize = 24

// answerInGroups wakes the HTTP handlers that wait for a batch, in small groups spread over the given time. If a
// thousand handlers woke at once, they would occupy the CPU and delay the requests of buyers in the shop.
func answerInGroups(batch []*pendingJoin, within time.Duration) {
	began := time.Now()
	for i, pending := range batch {
		if i%answerGroupSize == 0 {
			time.Sleep(within*time.Duration(i)/time.Duration(len(batch)) - time.Since(began))
		}
		close(pending.done)
	}
}

// sendRootWithRetries sends a batch of joins to the shard, and retries while it is unknown whether the batch was
// committed. Every try uses the same command id, so the batch is committed at most once.
func (j *JoinBatcher) sendRootWithRetries(networks []holdfast.Trait, root [32]byte) (holdfast.QueueNumber, error) {
	ctx, cancel := context.WithTimeout(j.ctx, commitTimeout)
	defer cancel()
	var id holdfast.CommandID
	for {
		tryCtx, stop := context.WithTimeout(ctx, commitTryTimeout)
		firstNumber, err := j.sendRoot(tryCtx, id, networks, root)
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

// EvictEntry removes the cached entry of a visitor who left the queue, so that the same key can join again.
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
// tab, or by a reload or retry) gets the same entry. After a cache miss, the visitor gets a second entry.
type recentEntries struct {
	batches [][]holdfast.QueueKey // the keys of each batch, oldest batch first
	byKey   map[holdfast.QueueKey]recentEntry
}

type recentEntry struct {
	firstNumber holdfast.QueueNumber // queue number of the batch's first entry
	index       uint16               // index in the batch
	tree        *draw.Tree           // the batch's Merkle tree
	network     holdfast.Trait
}

// recentEntriesMax limits the size of recentEntries. Each entry takes about 200 bytes. A small cache is enough, because
// it is needed only until the visitor has their token.
const recentEntriesMax = 1 << 12

func (r *recentEntries) find(key holdfast.QueueKey) (Entry, bool) {
	e, ok := r.byKey[key]
	if !ok {
		return Entry{}, false
	}
	return Entry{
		QueueNumber: e.firstNumber + holdfast.QueueNumber(e.index),
		Index:       e.index,
		Path:        e.tree.Path(int(e.index)),
		Network:     e.network,
	}, true
}

func (r *recentEntries) add(firstNumber holdfast.QueueNumber, tree *draw.Tree, batch []*pendingJoin) {
	if r.byKey == nil {
		r.byKey = map[holdfast.QueueKey]recentEntry{}
	}
	keys := make([]holdfast.QueueKey, len(batch))
	for i, pending := range batch {
		keys[i] = pending.Key
		r.byKey[pending.Key] = recentEntry{firstNumber: firstNumber, index: uint16(i), tree: tree, network: pending.Network}
	}
	r.batches = append(r.batches, keys)
	for len(r.byKey) > recentEntriesMax && len(r.batches) > 1 {
		for _, key := range r.batches[0] {
			delete(r.byKey, key)
		}
		r.batches = r.batches[1:]
	}
}
