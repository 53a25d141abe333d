package node

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
	"github.com/holdfast-db/holdfast/node/holdclock"
	"github.com/holdfast-db/holdfast/node/upgrade"
)

// entryLimits limit the size of an entry and the number of entries in flight.
type entryLimits struct {
	depth    int // maximum number of entries in flight: packed and not yet applied
	bytes    int // maximum size of an entry's commands; a larger batch gets an entry of its own
	commands int
}

// defaultLimits allows two entries in flight, which keeps the disks of the leader and the followers busy at the same
// time; more would only add latency. Half a MiB is 9,500 holds of one seat, which take 7 ms to apply. Smaller entries
// reduce the throughput, larger ones only increase the latency. BenchmarkDepth compares other values.
var defaultLimits = entryLimits{depth: 2, bytes: 512 << 10, commands: 16 << 10}

const (
	// maxAppendEntries is the number of entries that the Raft library sends, stores or applies at once.
	maxAppendEntries = 7
	// messageBytesMax is the largest message to a follower. The Raft library limits only the number of entries.
	messageBytesMax = 8 << 20
	// packedBytesMax is the size of the largest entry: a single batch of the maximum size.
	packedBytesMax = holdfast.BatchBytesMax + command.EntryOverheadBytes

	readersMax          = 1 << 16                // linearizable reads that wait for the next entry
	retryAfterOverload  = 100 * time.Millisecond // retry delay if the queue is full
	retryAfterElection  = 300 * time.Millisecond // retry delay if there is no leader
	retryAfterDedupFull = time.Second            // retry delay if the deduplication table is full
)

const _ = uint(messageBytesMax - maxAppendEntries*packedBytesMax) // does not compile if a message can be larger

// proposer packs queued batches into entries, sets their clock deltas, and proposes them to Raft. One goroutine does
// all three, so that the clock deltas are in log order; no other code calls raft.Apply. It packs an entry whenever
// fewer than depth entries are in flight, so that entries grow with the load.
//
// Every batch is answered exactly once:
//
//   - by the applying goroutine, when its entry comes out of the log (takeInFlight, then answerEntry);
//   - by awaitCommits, when its proposal failed;
//   - by setLeading or refuseAll, if it is still queued when this node stops leading: not executed;
//   - by setDiskStalled, when the disk of this leader does not respond;
//   - by pack, if its deadline has passed, and by propose, if this node has stopped leading since: not executed;
//   - by failInFlight, if it is left when the group stops.
//
// A batch is either in the queue or in an entry in flight. mu guards both, and the code that removes it must answer it.
type proposer struct {
	shard   holdfast.ShardID
	limits  entryLimits
	tick    time.Duration
	clock   Clock
	leader  func() string // returns the leader's client address, for callers at the wrong node
	raft    *raft.Raft    // set before run
	version *upgrade.Version

	mu              sync.Mutex
	queue           batchQueue
	readers         []chan error // linearizable reads that wait for an entry packed after their call
	inFlight        []*entry     // entries that are packed, and neither applied nor failed; in order
	spareEntries    []*entry     // for reuse
	endErr          error        // set when the group stops: nothing is accepted any more
	leaderEpoch     uint64       // increases when this node becomes leader or steps down; entries of earlier epochs are stale
	leading         bool
	barrierProposed bool   // the barrier is packed: the empty entry with which a leader epoch begins
	serving         bool   // the barrier is applied: this leader accepts reads and proposes commands
	term            uint64 // term of the barrier entry
	paused          bool   // nothing is packed during a leadership transfer
	diskStalled     bool   // the disk of the log does not respond
	steppedDown     bool   // this leader gave up because of its disk, and accepts nothing until resumeLeadership
	emptyInFlight   int    // entries in flight without commands
	holdClock       holdclock.Clock
	hasTimers       bool  // a timer of the state machine waits for the hold clock
	wakeMs          int64 // wall clock in Unix ms at which an entry is due; 0: none
	dedup           usage // usage of the deduplication table
	load            commitLoad

	transferSince time.Duration // Clock.Monotonic when a leadership transfer made Raft refuse entries; 0: it accepts them
	retryAt       time.Duration // Clock.Monotonic until which packing backs off after Raft refused an entry
	drained       chan struct{} // if not nil: closed when nothing is in flight

	wake        chan struct{} // capacity 1: wakes the packing goroutine, because it may be able to pack an entry now
	proposed    chan *entry   // passes entries to awaitCommits; closed when packing ends
	stop        chan struct{} // closed by close
	commitsDone chan struct{} // closed when awaitCommits has ended
}

type usage struct{ now, max int }

// entry is one log entry of this leader.
type entry struct {
	data        []byte // never reused, because the Raft library keeps it
	batches     []Batch
	readers     []chan error
	commands    int
	leaderEpoch uint64
	term        uint64
	barrier     bool
	answered    bool          // its batches and readers are already answered
	queuedAt    time.Duration // on Clock.Monotonic: average time at which its commands were queued
	packedAt    time.Duration // on Clock.Monotonic
	committedAt time.Duration // on Clock.Monotonic
	clockDelta  uint32
	wallMs      int64
	future      raft.ApplyFuture
}

func newProposer(shard holdfast.ShardID, limits entryLimits, tick time.Duration, clock Clock, leader func() string) *proposer {
	if faultinject.Active(faultinject.WallClock) {
		clock = wallClock{clock}
	}
	return &proposer{
		shard: shard, limits: limits, tick: tick, clock: clock, leader: leader, version: new(upgrade.Version),
		wake: make(chan struct{}, 1), proposed: make(chan *entry, limits.depth), stop: make(chan struct{}), commitsDone: make(chan struct{}),
	}
}

// run starts the pack and awaitCommits goroutines.
func (p *proposer) run(r *raft.Raft) {
	p.raft = r
	go p.pack()
	go p.awaitCommits()
}

// submit queues a batch, or returns why it is refused.
func (p *proposer) submit(b Batch) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.checkReady(); err != nil {
		return err
	}
	if !p.queue.hasRoom(&b) {
		return p.newError(holdfast.Overloaded, "too many commands wait for the shard's leader; nothing was attempted", retryAfterOverload)
	}
	if max := p.dedup.max; max > 0 {
		if !b.Priority {
			max -= max / 16
		}
		if p.dedup.now+p.queue.commands+p.commandsInFlight()+b.Count > max {
			return p.newError(holdfast.Overloaded, "the shard's deduplication table is full; nothing was attempted", retryAfterDedupFull)
		}
	}
	if p.queue.len() == 0 {
		p.load.queuedSince = p.clock.Monotonic()
	}
	p.queue.push(b)
	p.notify()
	return nil
}

// awaitNextEntry sends nil to c when an entry that was packed after this call is applied: then the state machine
// includes everything that was acknowledged before. c needs room for one error. If awaitNextEntry itself fails, c is
// not used.
func (p *proposer) awaitNextEntry(c chan error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.checkReady(); err != nil {
		return err
	}
	if len(p.readers) >= readersMax {
		return p.newError(holdfast.Overloaded, "too many linearizable reads wait; accept stale data, or try again", retryAfterOverload)
	}
	p.readers = append(p.readers, c)
	p.notify()
	return nil
}

// checkReady returns an error if this node cannot accept batches and reads now. The caller holds the lock.
func (p *proposer) checkReady() error {
	if p.endErr != nil {
		return p.endErr
	}
	if !p.leading {
		return p.notLeaderError()
	}
	if p.steppedDown {
		return p.steppedDownError()
	}
	return nil
}

// notLeaderError names the leader, if it is known.
func (p *proposer) notLeaderError() error {
	if leader := p.leader(); leader != "" {
		return &holdfast.Error{Kind: holdfast.NotLeader, Shard: p.shard, Leader: leader, Message: "another node leads the shard; nothing was attempted"}
	}
	return p.newError(holdfast.Unavailable, "the shard has no leader now; nothing was attempted", retryAfterElection)
}

// steppedDownError is the error while this leader has given up its leadership.
func (p *proposer) steppedDownError() error {
	return p.newError(holdfast.Unavailable, "the disk of the shard's leader does not respond, and another leader is being elected; nothing was attempted", retryAfterElection)
}

func (p *proposer) newError(kind holdfast.Kind, message string, after time.Duration) error {
	return &holdfast.Error{Kind: kind, Shard: p.shard, Message: message, RetryAfter: after}
}

func (p *proposer) notify() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// setLeading is called for each leadership change, in order.
func (p *proposer) setLeading(leading bool) {
	p.mu.Lock()
	p.leading, p.barrierProposed, p.serving, p.transferSince = leading, false, false, 0
	var batches []Batch
	var readers []chan error
	if leading {
		p.leaderEpoch++
	} else {
		batches, readers = p.queue.drain(), p.readers
		p.readers = nil
	}
	p.mu.Unlock()
	p.notify()
	answerError(batches, readers, p.notLeaderError())
}

// answerError answers batches and readers with an error.
func answerError(batches []Batch, readers []chan error, err error) {
	for i := range batches {
		batches[i].Done(Reply{Err: err})
	}
	for _, c := range readers {
		c <- err
	}
}

// pack is the packing goroutine.
func (p *proposer) pack() {
	defer close(p.proposed)
	timer := time.NewTimer(p.tick)
	defer timer.Stop()
	for {
		e, late := p.nextEntry()
		if len(late) > 0 {
			answerError(late, nil, p.newError(holdfast.Unavailable, "the caller's deadline passed before the shard processed the request; nothing was attempted", 0))
		}
		if e != nil {
			p.propose(e)
			continue
		}
		timer.Reset(p.untilNextEntry())
		select {
		case <-p.wake:
		case <-timer.C:
		case <-p.stop:
			return
		}
	}
}

// untilNextEntry returns how long the packing goroutine may sleep if no batch arrives.
func (p *proposer) untilNextEntry() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.clock.Monotonic()
	switch {
	case p.leading && p.retryAt > now:
		return p.retryAt - now
	case !p.serving:
		return time.Hour
	}
	until := time.Hour
	if p.hasTimers {
		until = p.tick - p.holdClock.Since(now)
	}
	if p.wakeMs != 0 { // at most a second, because the wall clock may be changed
		until = min(until, time.UnixMilli(p.wakeMs).Sub(p.clock.Now()), time.Second)
	}
	return max(until, time.Millisecond)
}

// wallClockDue reports whether the wall clock has reached wakeMs.
func (p *proposer) wallClockDue() bool { return p.wakeMs != 0 && p.clock.Now().UnixMilli() >= p.wakeMs }

// nextEntry builds the next entry from the queued batches and sets its clock delta. It returns nil if no entry is due,
// or if none may be packed now.
func (p *proposer) nextEntry() (e *entry, late []Batch) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.clock.Monotonic()
	if !p.leading || p.paused || p.steppedDown || len(p.inFlight) >= p.limits.depth || p.barrierProposed && !p.serving || p.retryAt > now {
		return nil, nil
	}
	if !p.barrierProposed { // an empty entry: when it is applied, all entries of earlier terms are applied too
		p.barrierProposed = true
		e = p.newEntry()
		e.barrier = true
		p.emptyInFlight++
		p.load.entryPacked(now, e)
		p.inFlight = append(p.inFlight, e)
		return e, nil
	}
	due := p.emptyInFlight == 0 && (len(p.readers) > 0 || p.hasTimers && p.holdClock.Since(now) >= p.tick || p.wallClockDue())
	if p.queue.len() == 0 && !due {
		return nil, nil
	}
	e = p.newEntry()
	e.batches, late = p.queue.takeEntry(p.limits, time.Now(), e.batches, nil)
	for i := range e.batches {
		e.commands += e.batches[i].Count
	}
	if e.commands == 0 {
		if !due {
			p.spareEntries = append(p.spareEntries, e)
			return nil, late
		}
		p.emptyInFlight++
	}
	e.readers, p.readers = p.readers, e.readers
	e.clockDelta = p.holdClock.Next(now)
	p.load.entryPacked(now, e)
	p.inFlight = append(p.inFlight, e)
	return e, late
}

// newEntry returns an empty entry of this leader epoch.
func (p *proposer) newEntry() *entry {
	e := &entry{}
	if n := len(p.spareEntries); n > 0 {
		e, p.spareEntries = p.spareEntries[n-1], p.spareEntries[:n-1]
	}
	e.leaderEpoch, e.term, e.wallMs = p.leaderEpoch, p.term, p.clock.Now().UnixMilli()
	return e
}

func (p *proposer) commandsInFlight() (n int) {
	for _, e := range p.inFlight {
		n += e.commands
	}
	return n
}

// propose copies the commands into the entry and passes it to Raft. It blocks until Raft accepts the entry, which
// happens between two appends to the log.
func (p *proposer) propose(e *entry) {
	size := command.EntryOverheadBytes
	for i := range e.batches {
		size += len(e.batches[i].Commands)
	}
	data := command.BeginEntryWithRules(make([]byte, 0, size), p.version.Get())
	var authors []command.Authored
	slot, author := uint32(0), ""
	for i := range e.batches {
		b := &e.batches[i]
		data = append(data, b.Commands...)
		if b.Author != author {
			author = b.Author
			authors = append(authors, command.Authored{Slot: slot, Author: author})
		}
		slot += uint32(b.Count)
	}
	data = command.AppendAuthors(data, authors)
	data = command.FinishEntry(data, e.clockDelta, e.wallMs, e.commands)

	p.mu.Lock()
	ours := p.leading && e.leaderEpoch == p.leaderEpoch
	e.data = data
	p.mu.Unlock()
	if !ours { // its clock delta belongs to an earlier leader epoch
		p.dropEntry(e, raft.ErrNotLeader)
		return
	}
	if faultinject.Active(faultinject.EarlyAck) {
		answerEarly(p, e)
	}
	e.future = p.raft.Apply(data, 0)
	p.proposed <- e
}

// isServing reports whether this node leads and has applied all entries of earlier terms.
func (p *proposer) isServing() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.serving
}

// servingEpoch returns the current leader epoch, or an error if this node does not serve.
func (p *proposer) servingEpoch() (uint64, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.checkReady(); err != nil {
		return 0, err
	}
	if !p.serving {
		return 0, p.newError(holdfast.Unavailable, "the shard's leader has just been elected; nothing was attempted", retryAfterElection)
	}
	return p.leaderEpoch, nil
}

// pause stops packing for a leadership transfer; queued batches wait. The channel is closed when nothing is in flight.
func (p *proposer) pause() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.paused = true
	done := make(chan struct{})
	if len(p.inFlight) == 0 {
		close(done)
	} else {
		p.drained = done
	}
	return done
}

func (p *proposer) resume() {
	p.mu.Lock()
	p.paused = false
	p.mu.Unlock()
	p.notify()
}

// hasSteppedDown reports whether this leader has given up its leadership, although Raft may still consider it the
// leader.
func (p *proposer) hasSteppedDown() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.steppedDown
}

// resumeLeadership allows this node to lead again, unless the disk still does not respond. If it is still Raft's
// leader, it begins with a barrier entry, as a new leader does.
func (p *proposer) resumeLeadership() {
	p.mu.Lock()
	p.steppedDown = p.diskStalled
	p.mu.Unlock()
	p.notify()
}
