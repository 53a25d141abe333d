package node

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/holdclock"
	"github.com/holdfast-db/holdfast/internal/cluster/upgrade"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

const (
	// The Raft library limits a message to a follower by its number of entries, not by its size. maxAppendEntries is
	// chosen so that a message stays within messageBytesMax even if all its entries have the maximum size.
	messageBytesMax  = 8 << 20
	maxAppendEntries = 7 // entries that the Raft library sends, stores or applies at once; the transport adds small ones
	// entryBytesMax is the size of the largest possible log entry. That entry holds a single batch of the maximum size,
	// because a batch above the normal entry size gets an entry of its own.
	entryBytesMax = holdfast.BatchBytesMax + command.LogEntryOverheadBytes

	pendingReadsMax     = 1 << 16                // maximum number of waiting linearizable reads
	retryAfterOverload  = 100 * time.Millisecond // retry delay if the queue is full
	retryAfterElection  = 300 * time.Millisecond // retry delay if there is no leader
	retryAfterDedupFull = time.Second            // retry delay if the deduplication table is full

	lingerMax = 5 * time.Millisecond // see Batch.Linger

	// The last 1/16 of the deduplication table is reserved for batches with Priority, so that buyers can still pay and
	// release seats when new holds are refused.
	dedupReserveDivisor = 16
)

// This line fails to compile if maxAppendEntries entries of the largest size would exceed messageBytesMax.
const _ = uint(messageBytesMax - maxAppendEntries*entryBytesMax)

// proposer packs queued batches into log entries and passes them to Raft. Each entry carries the time elapsed since the
// previous one, so the order matters: one goroutine packs and proposes all entries, and no other code calls raft.Apply.
// Only a few entries may be in flight (packed but not yet applied). New batches wait in the queue meanwhile, so the
// higher the load, the more commands each entry has.
//
// Every batch is answered exactly once. The table shows which function answers it in each case:
//
//	its entry is applied                             answerEntry
//	Raft fails to commit its entry                   awaitCommits
//	its deadline passes in the queue                 packEntries
//	this node stops leading while it is queued       setLeading or refuseAll
//	this node stops leading before it is proposed    propose
//	the leader's disk stalls                         setDiskStalled
//	the group stops while its entry is in flight     failAllInFlight
//
// A batch is either in the queue or in an entry in flight, and mu guards both places. Whichever function takes a batch
// out of the proposer must answer it.
type proposer struct {
	shard          holdfast.ShardID
	limits         entryLimits
	tickInterval   time.Duration // longest time between entries while something is waiting to expire
	clock          Clock
	leaderAddress  func() string // returns the leader's client address, to redirect callers
	raft           *raft.Raft    // set by start
	clusterVersion *upgrade.Version

	mu           sync.Mutex
	queue        batchQueue
	pendingReads []chan error // linearizable reads that wait for an entry packed after their call
	inFlight     []*entry     // entries that are packed, and neither applied nor failed; in order
	spareEntries []*entry     // finished entries, kept to avoid allocations
	stopErr      error        // set when the group stops, and returned for all later requests

	leading           bool   // Raft considers this node the leader
	leaderEpoch       uint64 // incremented at each election won and each disk stall; see doc.go
	barrierProposed   bool   // this leader has packed its first entry, the barrier
	serving           bool   // the barrier is applied: this leader answers reads and proposes commands
	term              uint64 // term of the barrier entry
	pausedForTransfer bool   // true during a leadership transfer, which stops packing

	// A disk stall sets both flags below. diskStalled is cleared as soon as the write returns. pausedForDiskStall is
	// cleared later, by resumeLeadership, which gives the node time to hand leadership to another node.
	diskStalled        bool // a write to the Raft log is hanging
	pausedForDiskStall bool // this node refuses requests and proposes nothing, even if it is still Raft's leader

	lastUnapplied *entry // the entry that was packed last; nil once it has been applied
	lastWallMs    int64  // that entry's wall time

	emptyInFlight int                 // number of entries in flight that have no commands
	stopwatch     holdclock.Stopwatch // measures the time that each entry adds to the hold clock
	queuedSince   time.Duration       // Clock.Monotonic when a batch was added to the empty queue
	lingerUntil   time.Time           // real time at which the queued batches must be packed; see Batch.Linger

	// The next three fields are copied from the state machine after each log entry.
	machineHasTimers bool       // something, such as a hold, will expire, so entries must keep advancing the hold clock
	nextScheduledMs  int64      // Unix ms of the next scheduled change, such as the opening of a sale; 0 if none
	dedupUsage       tableUsage // how full the deduplication table is

	transferRefusalsSince time.Duration // Clock.Monotonic when a leadership transfer made Raft refuse entries, or 0
	backOffUntil          time.Time     // the end of the wait after Raft has refused an entry; in real time, like Raft
	noneInFlight          chan struct{} // returned by pause; closed when the last entry in flight has finished

	wake        chan struct{} // capacity 1: makes packEntries check again whether it can pack an entry
	proposed    chan *entry   // passes entries to awaitCommits; closed when packing ends
	stop        chan struct{} // closed to stop packEntries
	commitsDone chan struct{} // closed when awaitCommits has ended
}

// tableUsage says how full a shard's deduplication table is. The table remembers the outcomes of recent commands, so
// that a retry is not executed twice.
type tableUsage struct{ used, capacity int }

// entry is a log entry that this leader built, together with the client requests that wait for it to be applied.
type entry struct {
	data         []byte // the encoded entry; never reused, because Raft keeps the slice
	batches      []Batch
	reads        []chan error // linearizable reads; each receives nil or an error
	commandCount int
	leaderEpoch  uint64 // proposer.leaderEpoch when the entry was packed
	term         uint64 // proposer.term when the entry was packed
	isBarrier    bool
	answered     bool // setDiskStalled has already answered its batches and reads

	// These times are readings of Clock.Monotonic, for latency statistics.
	queuedAt    time.Duration // when the average command was queued; an estimate, see recordPacked
	packedAt    time.Duration
	committedAt time.Duration

	clockDelta uint32 // microseconds by which the entry advances the hold clock
	wallMs     int64  // the leader's wall clock, in Unix milliseconds
	future     raft.ApplyFuture
}

func newProposer(
	shard holdfast.ShardID, limits entryLimits, tickInterval time.Duration, clock Clock, leaderAddress func() string,
) *proposer {
	return &proposer{
		shard:          shard,
		limits:         limits,
		tickInterval:   tickInterval,
		clock:          clock,
		leaderAddress:  leaderAddress,
		clusterVersion: new(upgrade.Version),
		wake:           make(chan struct{}, 1),
		proposed:       make(chan *entry, limits.inFlightMax),
		stop:           make(chan struct{}),
		commitsDone:    make(chan struct{}),
	}
}

// submit queues a batch, or returns why it is refused.
func (p *proposer) submit(b Batch) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.checkReady(); err != nil {
		return err
	}
	if !p.queue.hasRoom(&b) {
		return p.newError(holdfast.Overloaded, "too many commands wait for the shard's leader; nothing was attempted",
			retryAfterOverload)
	}
	if limit := p.dedupUsage.capacity; limit > 0 { // the directory reports no capacity
		if !b.Priority {
			limit -= limit / dedupReserveDivisor
		}
		if p.dedupUsage.used+p.queue.commandCount+p.commandsInFlight()+b.Count > limit {
			return p.newError(holdfast.Overloaded, "the shard's deduplication table is full; nothing was attempted",
				retryAfterDedupFull)
		}
	}
	isFirst := p.queue.len() == 0
	if isFirst {
		p.queuedSince = p.clock.Monotonic()
	}
	p.queue.push(b)
	if until := time.Now().Add(min(b.Linger, lingerMax)); isFirst || until.Before(p.lingerUntil) {
		p.lingerUntil = until
		p.notify()
	}
	return nil
}

// enqueueRead registers a linearizable read. Once a log entry built after this call has been applied, c receives nil:
// the state machine then includes every write acknowledged before the call. If that entry fails, c receives an error. c
// must be buffered. If enqueueRead itself returns an error, nothing is sent to c.
func (p *proposer) enqueueRead(c chan error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.checkReady(); err != nil {
		return err
	}
	if len(p.pendingReads) >= pendingReadsMax {
		return p.newError(holdfast.Overloaded, "too many linearizable reads wait; accept stale data, or try again",
			retryAfterOverload)
	}
	p.pendingReads = append(p.pendingReads, c)
	p.notify()
	return nil
}

// beginReadWithoutEntry starts a linearizable read that waits for no new log entry. The caller must confirm that this
// node still leads in term. c, which must be buffered, receives nil once all entries proposed so far have been applied,
// or an error. elapsed is the time since the last of them.
//
// It returns false if the read should use enqueueRead instead: because this node is not serving, because an entry is
// due anyway, or because the time in the state, on which some answers depend, is older than timeAgeMax.
func (p *proposer) beginReadWithoutEntry(c chan error) (term uint64, elapsed time.Duration, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	elapsed = p.stopwatch.SinceLastLogEntry(p.clock.Monotonic())
	timeIsOld := max(elapsed, p.clock.Now().Sub(time.UnixMilli(p.lastWallMs))) >= p.timeAgeMax()
	entryIsDue := p.queue.len() > 0 || len(p.pendingReads) > 0 || p.scheduledChangeDue()
	if p.checkReady() != nil || !p.serving || p.pausedForTransfer || timeIsOld || entryIsDue {
		return 0, 0, false
	}
	if last := p.lastUnapplied; last == nil {
		c <- nil
	} else if slices.Contains(p.inFlight, last) && len(last.reads) < pendingReadsMax {
		last.reads = append(last.reads, c)
	} else {
		return 0, 0, false
	}
	return p.term, elapsed.Truncate(time.Microsecond), true // the unit of the hold clock
}

// directoryTimeAgeMax is timeAgeMax of the directory. None of its answers depends on the time, and frontends poll it
// every two seconds. An entry now and then is still needed: on an idle cluster it alone measures the disks, and shows up
// to when a backup is complete.
const directoryTimeAgeMax = 10 * time.Second

// timeAgeMax returns the age of the last entry from which a linearizable read writes a new one.
func (p *proposer) timeAgeMax() time.Duration {
	if p.shard == holdfast.Directory {
		return directoryTimeAgeMax
	}
	return p.tickInterval
}

// checkReady returns an error if this node cannot accept batches and reads now. The caller must hold p.mu.
func (p *proposer) checkReady() error {
	if p.stopErr != nil {
		return p.stopErr
	}
	if !p.leading {
		return p.notLeaderError()
	}
	if p.pausedForDiskStall {
		return p.diskStallError()
	}
	return nil
}

// notLeaderError returns the error for a request that reached a follower. It includes the leader's address, if known.
func (p *proposer) notLeaderError() error {
	if leader := p.leaderAddress(); leader != "" {
		return &holdfast.Error{
			Kind:    holdfast.NotLeader,
			Shard:   p.shard,
			Leader:  leader,
			Message: "another node leads the shard; nothing was attempted",
		}
	}
	return p.newError(holdfast.Unavailable, "the shard has no leader now; nothing was attempted", retryAfterElection)
}

// diskStallError returns the error for requests that arrive after this leader stepped down because its disk stalled.
func (p *proposer) diskStallError() error {
	return p.newError(
		holdfast.Unavailable,
		"the disk of the shard's leader does not respond, and another leader is being elected; nothing was attempted",
		retryAfterElection,
	)
}

func (p *proposer) newError(kind holdfast.Kind, message string, retryAfter time.Duration) error {
	return &holdfast.Error{Kind: kind, Shard: p.shard, Message: message, RetryAfter: retryAfter}
}

func (p *proposer) notify() { trySend(p.wake, struct{}{}) }

// setLeading records that this node gained or lost leadership. It must be called for every change, in order.
func (p *proposer) setLeading(leading bool) {
	p.mu.Lock()
	p.leading = leading
	p.barrierProposed = false
	p.serving = false
	p.transferRefusalsSince = 0
	var batches []Batch
	var reads []chan error
	if leading {
		p.leaderEpoch++
	} else {
		batches = p.queue.drain()
		reads = p.pendingReads
		p.pendingReads = nil
	}
	p.mu.Unlock()
	p.notify()
	answerWithError(batches, reads, p.notLeaderError())
}

// answerWithError answers batches and reads with an error.
func answerWithError(batches []Batch, reads []chan error, err error) {
	for i := range batches {
		batches[i].Done(Reply{Err: err})
	}
	for _, c := range reads {
		c <- err
	}
}

func (p *proposer) commandsInFlight() (n int) {
	for _, e := range p.inFlight {
		n += e.commandCount
	}
	return n
}

// isServing reports whether this node leads and has applied all entries of earlier terms.
func (p *proposer) isServing() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.serving
}

// servingTerm returns the Raft term in which this node serves as leader, or false if it does not.
func (p *proposer) servingTerm() (term uint64, serving bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.term, p.serving
}

// servingEpoch returns a number that identifies this node's current period as leader, or an error if it is not serving
// as leader. If two calls return the same number, the node has served without interruption in between.
func (p *proposer) servingEpoch() (uint64, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.checkReady(); err != nil {
		return 0, err
	}
	if !p.serving {
		return 0, p.newError(holdfast.Unavailable, "the shard's leader has just been elected; nothing was attempted",
			retryAfterElection)
	}
	return p.leaderEpoch, nil
}

// pause stops building new log entries before a leadership transfer; commands wait in the queue meanwhile. The returned
// channel is closed once all earlier entries have been applied or have failed.
func (p *proposer) pause() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pausedForTransfer = true
	done := make(chan struct{})
	if len(p.inFlight) == 0 {
		close(done)
	} else {
		p.noneInFlight = done
	}
	return done
}

func (p *proposer) resume() {
	p.mu.Lock()
	p.pausedForTransfer = false
	p.mu.Unlock()
	p.notify()
}

// isPausedForDiskStall reports whether this node has stopped acting as leader because its disk stalled. Raft may still
// consider it the leader.
func (p *proposer) isPausedForDiskStall() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.pausedForDiskStall
}

// resumeLeadership allows this node to lead again once its disk has recovered from a stall. It has no effect while the
// stall lasts. If Raft still considers this node the leader, the node first proposes an empty entry (the barrier), as a
// newly elected leader does.
func (p *proposer) resumeLeadership() {
	p.mu.Lock()
	p.pausedForDiskStall = p.diskStalled
	p.mu.Unlock()
	p.notify()
}

func (p *proposer) queuedCommands() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.queue.commandCount
}

// recordPacked records when the log entry e was built. It also estimates when e's commands were queued, assuming that
// the average command has waited half as long as the oldest.
func (p *proposer) recordPacked(now time.Duration, e *entry) {
	e.queuedAt = now
	e.packedAt = now
	if e.commandCount > 0 {
		e.queuedAt -= max(now-p.queuedSince, 0) / 2
	}
}
