package node

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

type manualClock struct{ now time.Duration }

func (c *manualClock) Now() time.Time           { return time.UnixMilli(1_000_000).Add(c.now) }
func (c *manualClock) Monotonic() time.Duration { return c.now }

// proposerFixture runs a proposer without Raft. The test itself builds the log entries and applies them.
type proposerFixture struct {
	*proposer
	t       *testing.T
	clock   *manualClock
	replies []Reply
}

func newProposerFixture(t *testing.T) *proposerFixture {
	clock := &manualClock{now: time.Hour}
	leader := func() string { return "elsewhere:8000" }
	return &proposerFixture{
		t:        t,
		clock:    clock,
		proposer: newProposer(1, defaultLimits, 250*time.Millisecond, clock, leader),
	}
}

// serve makes the proposer the leader and applies its first, empty entry, so that it can propose commands.
func (b *proposerFixture) serve() *proposerFixture {
	b.setLeading(true)
	b.apply(b.pack(1)[0])
	return b
}

// batch returns a batch of 32-byte commands. Their content does not matter here.
func (b *proposerFixture) batch(count int) Batch {
	return Batch{
		Shard:    1,
		Count:    count,
		Commands: make([]byte, 32*count),
		Done:     func(r Reply) { b.replies = append(b.replies, r) },
	}
}

// offer submits a batch of commands, which the proposer must accept.
func (b *proposerFixture) offer(count int) {
	b.t.Helper()
	if err := b.submit(b.batch(count)); err != nil {
		b.t.Fatal(err)
	}
}

// pack makes the proposer build log entries from the waiting commands. It fails the test unless the number of entries
// equals want.
func (b *proposerFixture) pack(want int) (packed []*entry) {
	b.t.Helper()
	for {
		e, expired := b.nextEntry()
		answerWithError(expired, nil, b.newError(holdfast.Unavailable, "late", 0))
		if e == nil {
			break
		}
		e.data = []byte{0}
		packed = append(packed, e)
	}
	if len(packed) != want {
		b.t.Fatalf("%d entries are packed, want %d", len(packed), want)
	}
	return packed
}

// apply applies an entry, with a result of one byte for each command.
func (b *proposerFixture) apply(e *entry) {
	b.t.Helper()
	if b.takeInFlight(e.data) != e {
		b.t.Fatal("the entry is not in flight")
	}
	out := command.Output{Results: make([]byte, e.commandCount)}
	for i := range e.commandCount {
		out.Ends = append(out.Ends, uint32(i+1))
	}
	b.answerEntry(e, holdfast.LogPosition{}, &out)
}

func kindOf(r Reply) holdfast.Kind { return holdfast.KindOf(r.Err) }

func TestNothingIsProposedBeforeTheBarrierIsApplied(t *testing.T) {
	b := newProposerFixture(t)
	if err := b.submit(b.batch(1)); !errors.Is(err, holdfast.NotLeader) {
		t.Errorf("a follower took a batch: %v, want %v", err, holdfast.NotLeader)
	}
	b.setLeading(true)
	read := make(chan error, 1)
	if err := errors.Join(b.submit(b.batch(1)), b.enqueueRead(read)); err != nil {
		t.Fatal(err)
	}
	barrier := b.pack(1)[0]
	if barrier.commandCount != 0 || barrier.clockDelta != 0 || len(barrier.reads) != 0 || b.isServing() {
		t.Errorf("the barrier is %+v", barrier)
	}
	b.apply(barrier)
	if !b.isServing() || len(read) != 0 || len(b.replies) != 0 {
		t.Errorf("after the barrier: serving %t, %d reads, %d replies, want true, 0, 0", b.isServing(), len(read), len(b.replies))
	}
	b.apply(b.pack(1)[0])
	if len(b.replies) != 1 || len(read) != 1 || <-read != nil {
		t.Error("the entry after the barrier did not answer the batch and the reader")
	}
}

func TestClockDeltasMatchElapsedTime(t *testing.T) {
	b := newProposerFixture(t)
	b.setLeading(true)
	barrier := b.pack(1)[0]
	// This minute passes before the leader's first entry is applied, so it must not advance the hold clock.
	b.clock.now += time.Minute
	b.apply(barrier)
	step := func(after time.Duration) time.Duration {
		b.clock.now += after
		b.offer(1)
		e := b.pack(1)[0]
		b.apply(e)
		return time.Duration(e.clockDelta) * time.Microsecond
	}
	if got := step(10 * time.Millisecond); got != 10*time.Millisecond {
		t.Errorf("the first clock delta is %v: it must count from the barrier", got)
	}
	sum := time.Duration(0)
	for range 1000 {
		sum += step(1500 * time.Nanosecond)
	}
	if sum != 1500*time.Microsecond {
		t.Errorf("a thousand deltas of 1.5 µs add up to %v, want %v", sum, 1500*time.Microsecond)
	}
	if got := step(time.Hour); got != holdfast.ClockDeltaMax {
		t.Errorf("after an hour without entries the clock delta is %v, want %v", got, holdfast.ClockDeltaMax)
	}
	if got := step(time.Millisecond); got != time.Millisecond {
		t.Errorf("the clock delta after it is %v, want %v", got, time.Millisecond)
	}
	b.setLeading(false)
	b.clock.now += time.Second
	b.serve()
	if got := step(5 * time.Millisecond); got != 5*time.Millisecond {
		t.Errorf("the first clock delta of the next leader is %v, want %v", got, 5*time.Millisecond)
	}
}

func TestEmptyEntriesAreWrittenWhileATimerWaits(t *testing.T) {
	b := newProposerFixture(t).serve()
	b.clock.now += time.Hour
	b.pack(0)
	b.cacheMachineState(true, 0, tableUsage{})
	b.clock.now += 250 * time.Millisecond
	tick := b.pack(1)[0]
	b.clock.now += time.Second
	b.pack(0) // no second empty entry is packed while the first is in flight
	b.apply(tick)
	b.pack(1)
}

func TestFullQueueReturnsRetryDelay(t *testing.T) {
	b := newProposerFixture(t).serve()
	taken := 0
	var err error
	for ; err == nil; taken++ {
		err = b.submit(b.batch(1000))
	}
	var failure *holdfast.Error
	if !errors.As(err, &failure) || failure.Kind != holdfast.Overloaded || failure.RetryAfter == 0 {
		t.Fatalf("refused with %v", err)
	}
	if want := queueCommandsMax * 3 / 4 / 1000; taken-1 != want {
		t.Errorf("%d batches of holds are accepted, want %d", taken-1, want)
	}
	settling := b.batch(1000)
	settling.Priority = true
	for taken = 0; b.submit(settling) == nil; taken++ {
	}
	if want := queueCommandsMax / 4 / 1000; taken < want {
		t.Errorf("%d settling batches are accepted, want %d", taken, want)
	}
	for b.queue.len() > 0 {
		e, _ := b.nextEntry()
		if size := 32 * e.commandCount; size > defaultLimits.bytesMax || e.commandCount > defaultLimits.commandsMax {
			t.Fatalf("an entry of %d commands; got size = %v; want size <= %v, e.commandCount <= %v",
				e.commandCount, size, defaultLimits.bytesMax, defaultLimits.commandsMax)
		}
		e.data = []byte{0}
		b.apply(e)
	}
	if b.queue.totalBytes != 0 || b.queue.commandCount != 0 {
		t.Errorf("an empty queue has %d bytes and %d commands; want b.queue.totalBytes = 0, b.queue.commandCount = 0",
			b.queue.totalBytes, b.queue.commandCount)
	}
}

func TestFullDedupTableRefusesBatches(t *testing.T) {
	b := newProposerFixture(t).serve()
	b.cacheMachineState(true, 0, tableUsage{used: 900, capacity: 1000})
	b.offer(30)
	// The deduplication table has 900 of its 1,000 entries used, and 30 more commands are queued. The remaining room is
	// reserved for commands that release seats or complete a payment.
	if err := b.submit(b.batch(30)); !errors.Is(err, holdfast.Overloaded) {
		t.Errorf("a hold above its share of the table: %v, want %v", err, holdfast.Overloaded)
	}
	settling := b.batch(30)
	settling.Priority = true
	if err := b.submit(settling); err != nil {
		t.Errorf("a settling batch within the reserve: %v", err)
	}
}

func TestBatchIsNeverSplit(t *testing.T) {
	b := newProposerFixture(t).serve()
	small := b.batch(10)
	large := b.batch(1)
	large.Commands = make([]byte, holdfast.BatchBytesMax)
	for _, batch := range []Batch{small, large, small, small} {
		if err := b.submit(batch); err != nil {
			t.Fatal(err)
		}
	}
	var counts []int
	for b.queue.len() > 0 {
		e, _ := b.nextEntry()
		e.data = []byte{0}
		counts = append(counts, e.commandCount)
		b.apply(e)
	}
	if !slices.Equal(counts, []int{10, 1, 20}) {
		t.Errorf("entries of %v commands, want %+v", counts, []int{10, 1, 20})
	}
}

func TestExpiredBatchesAreNotProposed(t *testing.T) {
	b := newProposerFixture(t).serve()
	late := b.batch(1)
	late.Deadline = time.Now().Add(-time.Second)
	if err := errors.Join(b.submit(late), b.submit(b.batch(2))); err != nil {
		t.Fatal(err)
	}
	if e := b.pack(1)[0]; e.commandCount != 2 {
		t.Errorf("%d commands are packed, want 2", e.commandCount)
	}
	if len(b.replies) != 1 || kindOf(b.replies[0]) != holdfast.Unavailable {
		t.Errorf("the expired batch got %+v", b.replies)
	}
}

func TestRaftErrorsAreClassified(t *testing.T) {
	for err, want := range map[error]holdfast.Kind{
		raft.ErrNotLeader:                       holdfast.NotLeader,
		raft.ErrLeadershipTransferInProgress:    holdfast.Unavailable,
		raft.ErrLeadershipLost:                  holdfast.Unknown,
		raft.ErrRaftShutdown:                    holdfast.Unknown,
		raft.ErrAbortedByRestore:                holdfast.Unknown,
		errors.New("write: input/output error"): holdfast.Unknown,
	} {
		b := newProposerFixture(t).serve()
		b.offer(1)
		e := b.pack(1)[0]
		b.failIfInFlight(e, err)
		b.failIfInFlight(e, err)
		b.setLeading(false)
		b.failAllInFlight()
		if len(b.replies) != 1 || kindOf(b.replies[0]) != want {
			t.Errorf("%v: %+v, want one answer of kind %v", err, b.replies, want)
		}
	}
}

// finishedFuture is Raft's result for an entry.
type finishedFuture struct {
	raft.ApplyFuture
	err error
}

func (f finishedFuture) Error() error { return f.err }

// finish lets awaitCommits handle Raft's result for one entry, and end.
func (b *proposerFixture) finish(e *entry, err error) {
	e.future = finishedFuture{err: err}
	b.proposed <- e
	close(b.proposed)
	b.awaitCommits()
}

func TestACommitEndsAStuckTransfer(t *testing.T) {
	b := newProposerFixture(t).serve()
	b.offer(1)
	e := b.pack(1)[0]
	b.backOff(true)
	b.clock.now += time.Second
	b.apply(e)
	before := b.transferStuckFor()
	b.finish(e, nil)
	if after := b.transferStuckFor(); before != time.Second || after != 0 {
		t.Errorf("the transfer is stuck for %v before the commit and %v after it, want 1s and 0s", before, after)
	}
}

// The next leader may commit the entry, and the group may stop, before awaitCommits gets to Raft's error.
func TestALateErrorLeavesAnEntryToWhoeverHasTakenIt(t *testing.T) {
	b := newProposerFixture(t).serve()
	b.offer(2)
	taken := b.takeInFlight(b.pack(1)[0].data)
	b.finish(taken, raft.ErrLeadershipLost)

	b.offer(1)
	b.pack(1)
	b.answerEntry(taken, holdfast.LogPosition{}, &command.Output{Results: []byte{7, 8}, Ends: []uint32{1, 2}})
	if len(b.replies) != 1 || b.replies[0].Err != nil || !slices.Equal(b.replies[0].Results, []byte{7, 8}) {
		t.Errorf("the replies are %+v, want one for the batch of two commands", b.replies)
	}
}

func TestEntryOfAnEarlierLeaderEpochIsNotProposed(t *testing.T) {
	b := newProposerFixture(t).serve()
	b.offer(1)
	// Build an entry, and then lose and regain leadership before proposing it.
	e, _ := b.nextEntry()
	b.setLeading(false)
	b.setLeading(true)
	b.propose(e)
	if len(b.replies) != 1 || kindOf(b.replies[0]) != holdfast.NotLeader {
		t.Errorf("%+v", b.replies)
	}
}

func TestStuckTransferIsDetected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newProposerFixture(t).serve()
		refusing := func() {
			t.Helper()
			b.offer(1)
			b.failIfInFlight(b.pack(1)[0], raft.ErrLeadershipTransferInProgress)
			time.Sleep(time.Second)
			b.pack(0) // a refused batch is not proposed again
		}
		refusing()
		b.clock.now += time.Second
		refusing()
		if got := b.transferStuckFor(); got != time.Second {
			t.Errorf("the transfer is stuck for %v, want 1 s", got)
		}
		b.setLeading(false) // the transfer ends when this node loses leadership
		b.clock.now += time.Hour
		if got := b.transferStuckFor(); got != 0 {
			t.Errorf("on a follower the transfer is stuck for %v, want %v", got, 0)
		}
	})
}

// The clock of client/clienttest stands still until a test moves it.
func TestBackoffEndsWhileTheClockStandsStill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newProposerFixture(t).serve()
		b.offer(1)
		b.failIfInFlight(b.pack(1)[0], raft.ErrNotLeader)
		b.setLeading(false)
		b.setLeading(true)
		b.pack(0)
		time.Sleep(b.untilNextEntry())
		b.pack(1)
	})
}

func TestPackingPausesDuringTransfer(t *testing.T) {
	b := newProposerFixture(t).serve()
	b.offer(1)
	e := b.pack(1)[0]
	empty := b.pause()
	if err := b.submit(b.batch(1)); err != nil {
		t.Errorf("a batch during the transfer was refused: %v", err)
	}
	b.pack(0)
	select {
	case <-empty:
		t.Error("the pause ended although an entry is in flight")
	default:
	}
	b.apply(e)
	<-empty
	b.resume()
	b.pack(1)
}

func TestSnapshotsAreDueAfterEnoughEntries(t *testing.T) {
	const size = 100_000
	counts := func(t *snapshotSchedule) (entries int) {
		for ; len(t.due) == 0; entries++ {
			t.recordEntry(500, size)
		}
		<-t.due
		t.snapshotWritten(1, 0, t.appliedCounts())
		return entries
	}
	a := &snapshotSchedule{due: make(chan struct{}, 1), entriesMax: snapshotEntriesMax}
	b := &snapshotSchedule{due: make(chan struct{}, 1), entriesMax: snapshotEntriesMax, delayPercent: 33}
	first := counts(a)
	second := counts(b)
	if want := snapshotBytesMin/size + 1; first != want || second < first*132/100 || second > first*134/100 {
		t.Errorf("first snapshots after %d and %d entries, want %d and a third more", first, second, want)
	}
	if again := counts(b); again != first {
		t.Errorf("later snapshots come after %d entries, want %d as on the other shard", again, first)
	}
	a.snapshotWritten(1, 2*snapshotBytesMin, a.appliedCounts())
	if after := counts(a); after < 2*first-2 {
		t.Errorf("after a snapshot of twice the minimum size the next is due after %d entries, want at least %v",
			after, 2*first-2)
	}
	a.recordEntry(500, size)
	if got := a.trailingEntries(); got != trailingBytes/(size+1) {
		t.Errorf("%d trailing entries are kept, want %v", got, trailingBytes/(size+1))
	}
}

// If a snapshot fails, the schedule must request another one, even if more entries were applied in the meantime.
func TestFailedSnapshotStaysDue(t *testing.T) {
	a := &snapshotSchedule{due: make(chan struct{}, 1), entriesMax: 100}
	for len(a.due) == 0 {
		a.recordEntry(1, 100)
	}
	<-a.due
	a.recordEntry(1, 100)
	failed := a.appliedCounts()
	a.recordEntry(1, 100)
	if len(a.due) != 1 {
		t.Fatalf("a failed snapshot is no longer due: got len(a.due) = %v, want 1", len(a.due))
	}
	<-a.due
	held := a.appliedCounts()
	a.recordEntry(1, 100)
	a.snapshotWritten(1, 0, held)
	if len(a.due) != 0 || a.sinceSnapshot() != (entryCounts{1, 1, 100}) {
		t.Errorf("after the snapshot was written: due %v, since %+v; got len(a.due) = %v; want len(a.due) = 0, a.sinceSnapshot() = %+v",
			len(a.due) == 1, a.sinceSnapshot(), len(a.due), entryCounts{1, 1, 100})
	}
	a.snapshotWritten(1, 0, failed)
	if a.sinceSnapshot().entries != 1 {
		t.Errorf("an older snapshot that ends late resets the count: %+v, want a.sinceSnapshot().entries = 1",
			a.sinceSnapshot())
	}
}

// An entry that is built in one Raft term and appended in a later one must not advance the hold clock, because another
// leader may have counted the same time in between.
func TestEntryAppendedInALaterTermHasNoClockDelta(t *testing.T) {
	b := newProposerFixture(t)
	b.setLeading(true)
	barrier := b.pack(1)[0]
	b.takeInFlight(barrier.data)
	b.answerEntry(barrier, holdfast.LogPosition{Term: 7}, &command.Output{})
	store := termCheckedLogStore{raft.NewInmemStore(), b.proposer}
	for term, want := range map[uint64]uint32{7: 100_000, 9: 0} {
		b.clock.now += 100 * time.Millisecond
		b.offer(1)
		e, _ := b.nextEntry()
		e.data = command.FinishLogEntry(append(command.BeginLogEntry(nil), make([]byte, 32)...), e.clockDelta, e.wallMs,
			e.commandCount)
		if err := store.StoreLogs(
			[]*raft.Log{{Index: term, Term: term, Type: raft.LogCommand, Data: e.data}}); err != nil {
			t.Fatal(err)
		}
		got, err := command.OpenLogEntry(e.data)
		if err != nil || got.ClockDeltaMicros != want || got.Count != 1 {
			t.Errorf("in term %d: %+v, %v; want got.ClockDeltaMicros = %v, got.Count = 1", term, got, err, want)
		}
		b.apply(e)
	}
}

func TestLingeringBatchesAndReadsShareAnEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newProposerFixture(t)
		b.setLeading(true)
		b.apply(b.pack(1)[0])
		lingering := b.batch(1)
		lingering.Linger = time.Hour
		if err := errors.Join(b.submit(lingering), b.enqueueRead(make(chan error, 1)), b.submit(lingering)); err != nil {
			t.Fatal(err)
		}
		b.pack(0)
		time.Sleep(b.untilNextEntry())
		e := b.pack(1)[0]
		if e.commandCount != 2 || len(e.reads) != 1 || time.Since(b.lingerUntil) != 0 {
			t.Errorf("the entry has %d commands and %d reads", e.commandCount, len(e.reads))
		}
		b.apply(e)

		if err := errors.Join(b.submit(lingering), b.submit(b.batch(1))); err != nil {
			t.Fatal(err)
		}
		b.pack(1) // a batch in a hurry takes the others along
	})
}
