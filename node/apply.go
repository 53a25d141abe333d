package node

import (
	"fmt"
	"io"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/archive"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/directory"
	"github.com/holdfast-db/holdfast/internal/faultinject"
	"github.com/holdfast-db/holdfast/internal/tally"
)

// This file applies committed log entries to a shard's state machine. It also computes state hashes, and halts the
// shard if the state machine panics.

// machine is the interface of both kinds of state machine: the one that sells tickets (package fsm), and the one that
// records which shard stores each event (package internal/directory).
type machine interface {
	Apply(index uint64, entry []byte, out *command.Output)
	Index() uint64          // log index of the last applied entry
	Clock() holdfast.Clock  // the hold clock
	HasTimers() bool        // something, such as a hold, is waiting to expire
	NextScheduledMs() int64 // Unix time of the next scheduled change, such as the opening of a sale; 0: none
	HashRequested() bool    // the last entry asked for a hash of the state; see stateHashes

	changes() []fsm.Change // what the last Apply changed, for watchers
	stateView() stateView
	dedupUsage() tableUsage // how full the deduplication table is
}

// stateView is a read-only, copy-on-write view of a machine at one log index. It stays unchanged while later entries
// are applied, and must be released after use.
type stateView interface {
	Index() uint64
	Digest() [32]byte                   // hash of the whole state
	WriteTo(w io.Writer) (int64, error) // writes the state as a snapshot
	Release()
}

// machineKind holds the functions that differ between a shard's state machine and that of the event directory.
type machineKind struct {
	newMachine func() machine
	restore    func(io.Reader) (machine, error)
	// accepts reports whether the machine can apply a kind of command. A command of any other kind must not get into
	// the log, because it would halt every replica.
	accepts func(command.Kind) bool
}

// salesMachineKind returns the functions that create and restore the state machine of a shard that sells tickets.
func salesMachineKind(shard holdfast.ShardID) machineKind {
	cfg := fsm.Config{Shard: shard}
	return machineKind{
		newMachine: func() machine { return salesMachine{fsm.New(cfg)} },
		restore: func(r io.Reader) (machine, error) {
			m, err := fsm.Restore(cfg, r)
			return salesMachine{m}, err
		},
		accepts: func(k command.Kind) bool { return !k.ForDirectory() },
	}
}

// directoryMachineKind describes the state machine of shard 0, which records which shard stores each event.
func directoryMachineKind(shards int) machineKind {
	cfg := directory.Config{Shards: shards}
	return machineKind{
		newMachine: func() machine { return directoryMachine{directory.New(cfg)} },
		restore: func(r io.Reader) (machine, error) {
			m, err := directory.Restore(cfg, r)
			return directoryMachine{m}, err
		},
		accepts: func(k command.Kind) bool { return k.ForDirectory() || k == command.KindFor[command.HashState]() },
	}
}

// salesMachine and directoryMachine adapt the two state machines to the machine interface.
type salesMachine struct{ *fsm.Machine }

func (m salesMachine) changes() []fsm.Change { return m.Changes() }
func (m salesMachine) stateView() stateView  { return m.StateView() }
func (m salesMachine) dedupUsage() tableUsage {
	s := m.Stats()
	return tableUsage{s.DedupEntries, s.DedupEntriesMax}
}

type directoryMachine struct{ *directory.Machine }

func (m directoryMachine) changes() []fsm.Change  { return nil }
func (m directoryMachine) stateView() stateView   { return m.StateView() }
func (m directoryMachine) NextScheduledMs() int64 { return 0 }
func (m directoryMachine) dedupUsage() tableUsage { return tableUsage{} }

// applier implements raft.FSM: it applies committed log entries to this node's replica of a shard. Raft calls its
// methods from a single goroutine, the apply goroutine.
type applier struct {
	shard               holdfast.ShardID
	machineKind         machineKind
	log                 *slog.Logger
	proposer            *proposer
	tally               *tally.Shard
	archive             *archive.Archive
	snapshotStore       raft.SnapshotStore
	feed                *changeFeed // passes changes to watchers
	stateHashes         stateHashes
	snapshotSchedule    snapshotSchedule
	onApplied           func()             // called at the end of ApplyBatch and Restore; must not block
	shouldThrottle      func() bool        // reports whether to slow down the writing of a snapshot
	onHalt              func(*haltCause)   // called once, on the apply goroutine, if the shard halts
	onSnapshotInstalled func(index uint64) // called after a snapshot from the leader was installed

	// mu guards machine and term. ApplyBatch releases it after each entry, so that readers can run in between.
	mu      sync.RWMutex
	machine machine
	term    uint64 // term of the last applied entry

	progress applyProgress // wakes goroutines that wait for more entries to be applied

	haltErr atomic.Pointer[holdfast.Error] // why the shard was halted; nil while it is running
	// raftStarted is set once Raft has started. Until then, Restore calls neither onHalt nor onSnapshotInstalled.
	raftStarted atomic.Bool

	output       command.Output // results of the current entry; used only by the apply goroutine
	nilResponses []any          // what ApplyBatch returns to Raft; the real results go through answerEntry
}

var _ raft.BatchingFSM = (*applier)(nil)

// Apply is required by raft.FSM. Raft never calls it, because applier also implements ApplyBatch.
func (a *applier) Apply(l *raft.Log) any { return a.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch implements raft.BatchingFSM: it applies committed log entries. If this node proposed an entry, the results
// go directly to the waiting callers, and Raft gets only a nil response.
func (a *applier) ApplyBatch(logs []*raft.Log) []any {
	for _, l := range logs {
		switch {
		case l.Type != raft.LogCommand: // skip Raft's own entries, such as membership changes
		case a.haltErr.Load() == nil:
			a.apply(l)
		default: // the shard has halted: discard the entry
			if e := a.proposer.takeInFlight(l.Data); e != nil {
				a.proposer.failEntry(e, raft.ErrRaftShutdown)
			}
		}
	}
	a.progress.notify()
	a.onApplied()
	for len(a.nilResponses) < len(logs) {
		a.nilResponses = append(a.nilResponses, nil)
	}
	return a.nilResponses[:len(logs)]
}

// apply runs one entry through the state machine, archives it, and answers the callers that wait for it.
func (a *applier) apply(l *raft.Log) {
	e := a.proposer.takeInFlight(l.Data) // nil unless this node proposed the entry
	// The state machine needs to return results only if callers on this node are waiting for them.
	a.output.WantResults = e != nil && e.commandCount > 0
	var queuedAt time.Duration
	if e != nil {
		queuedAt, e.committedAt = e.queuedAt, a.proposer.clock.Monotonic()
	}
	position, halt := a.applyToMachine(l)
	if halt != nil {
		if e != nil {
			a.proposer.failEntry(e, raft.ErrLeadershipLost) // reports an unknown outcome
		}
		a.onHalt(halt)
		return
	}
	if err := a.archive.Append(l.Index, l.Term, l.Data); err != nil {
		// Logging is enough here, because package storage stops the whole node after any write error.
		a.log.Error("could not archive an entry", "error", err)
	}
	a.snapshotSchedule.recordEntry(command.CountOf(l.Data), len(l.Data))
	if e != nil {
		a.proposer.answerEntry(e, position, &a.output)
	}
	if a.output.WantResults {
		a.tally.RecordAnswers(l.Data, &a.output, a.proposer.clock.Monotonic()-queuedAt)
		tally.LogCommands(a.log, position, l.Data, &a.output)
	}
}

// applyToMachine applies one entry. If the state machine panics, it returns the reason for halting the shard.
func (a *applier) applyToMachine(l *raft.Log) (position holdfast.LogPosition, halt *haltCause) {
	a.mu.Lock()
	defer a.mu.Unlock()
	defer func() {
		if cause := recover(); cause != nil {
			halt = &haltCause{index: l.Index, term: l.Term, entry: l.Data, reason: cause, stack: debug.Stack()}
			// Mark the shard as halted before the lock is released, so that no reader sees the broken state.
			a.haltErr.Store(halt.toError(a.shard))
		}
	}()
	a.output.Reset()
	if faultinject.Active(faultinject.SnapshotShort) {
		savePreviousView(a)
	}
	a.machine.Apply(l.Index, l.Data, &a.output)
	if got, want := len(a.output.Ends), command.CountOf(l.Data); a.output.WantResults && got != want {
		panic(fmt.Sprintf("%d results for %d commands", got, want))
	}
	a.term = l.Term
	a.proposer.clusterVersion.Raise(command.ClusterVersionOf(l.Data)) // adopt the cluster version that the entry's leader used
	a.feed.add(a.machine.changes())
	if a.machine.HashRequested() {
		a.stateHashes.compute(l.Index, a.machine.stateView())
	}
	a.proposer.cacheMachineState(a.machine.HasTimers(), a.machine.NextScheduledMs(), a.machine.dedupUsage())
	return a.logPosition(), nil
}

// logPosition returns the position of the last applied entry. The caller must hold a.mu.
func (a *applier) logPosition() holdfast.LogPosition {
	return holdfast.LogPosition{Shard: a.shard, Term: a.term, Index: a.machine.Index(), Clock: a.machine.Clock()}
}

// withMachine calls read with the state machine. It holds a read lock, so no entry is applied during the call. It
// returns the log position of the state that read saw, or an error if the shard has halted.
func (a *applier) withMachine(read func(machine)) (holdfast.LogPosition, error) {
	a.mu.RLock()
	defer a.mu.RUnlock()
	if err := a.haltErr.Load(); err != nil {
		return holdfast.LogPosition{}, err
	}
	read(a.machine)
	return a.logPosition(), nil
}

// withMachineExclusive calls do with the state machine, under the write lock. Creating a read-only view needs that
// lock, because it modifies the machine's copy-on-write bookkeeping.
func (a *applier) withMachineExclusive(do func(machine)) (holdfast.LogPosition, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.haltErr.Load(); err != nil {
		return holdfast.LogPosition{}, err
	}
	do(a.machine)
	return a.logPosition(), nil
}

// applyProgress wakes the goroutines that wait for log entries to be applied. It costs nothing while no goroutine
// waits.
type applyProgress struct {
	mu     sync.Mutex
	signal chan struct{} // closed by notify; nil while no goroutine waits
}

// changed returns a channel that is closed when more entries have been applied.
func (p *applyProgress) changed() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.signal == nil {
		p.signal = make(chan struct{})
	}
	return p.signal
}

func (p *applyProgress) notify() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.signal != nil {
		close(p.signal)
		p.signal = nil
	}
}

// stateHashesMax is the number of recent state hashes that are kept for "holdfast cluster verify".
const stateHashesMax = 16

// stateHashes stores the results of the most recent HashState commands. Each such command makes all replicas hash their
// state, so that the replicas can be compared.
type stateHashes struct {
	mu        sync.Mutex
	hashes    []*stateHash    // ordered by index
	computing *sync.WaitGroup // counts the goroutines that compute hashes
}

type stateHash struct {
	index uint64
	done  chan struct{} // closed when sum is set
	sum   [32]byte
}

// compute hashes the given state in a new goroutine. If too many hashes are still being computed, it does nothing, and
// the client has to request the hash again.
func (s *stateHashes) compute(index uint64, view stateView) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.hashes) == stateHashesMax {
		if !isClosed(s.hashes[0].done) {
			view.Release()
			return
		}
		s.hashes = slices.Delete(s.hashes, 0, 1)
	}
	hash := &stateHash{index: index, done: make(chan struct{})}
	s.hashes = append(s.hashes, hash)
	s.computing.Go(func() {
		defer close(hash.done)
		defer view.Release()
		hash.sum = view.Digest()
	})
}

// at returns the hash for a log index, or nil if there is none. The hash may not be finished yet.
func (s *stateHashes) at(index uint64) *stateHash {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, hash := range s.hashes {
		if hash.index == index {
			return hash
		}
	}
	return nil
}

// The code below handles halted shards. A state machine panics if an invariant is violated, which halts its shard on
// this node only. The node saves the log entry and a diagnostic report, disconnects the shard from its peers, and
// refuses its requests. It applies no more entries and takes no snapshot, so a restart with a fixed binary retries the
// same entry. See docs/operations.md.
//
// Raft takes a moment to stop, and keeps delivering entries meanwhile. Blocking in ApplyBatch would leave Raft calls
// hanging, so ApplyBatch discards those entries instead.

// haltCause describes the failure that halted a shard.
type haltCause struct {
	index, term uint64
	entry       []byte // the entry that caused the halt; nil if the cause was a failed snapshot restore
	reason      any    // the panic value, or the error of the restore
	stack       []byte
}

func (c *haltCause) toError(shard holdfast.ShardID) *holdfast.Error {
	return &holdfast.Error{Kind: holdfast.Halted, Shard: shard,
		Message: fmt.Sprintf("shard %d stopped on this node at entry %d: %v; other nodes may serve it", shard, c.index, c.reason)}
}

// haltReportDir is the folder for diagnostic reports about shards that halted on a violated invariant.
const haltReportDir = "halted"

// The code below implements the deliberate bug faultinject.SnapshotShort, in which a snapshot misses the last entry.

// previousViews maps each applier to its state from before the last log entry. It is a global rather than a field of
// applier, because only fault-injection builds use it.
var previousViews sync.Map

// savePreviousView stores the current state in previousViews before an entry is applied. The caller must hold a.mu.
func savePreviousView(a *applier) {
	if old, ok := previousViews.Swap(a, a.machine.stateView()); ok {
		old.(stateView).Release()
	}
}

// swapForPreviousView releases current and returns the state from before the last log entry instead, to inject a bug.
// If savePreviousView has not stored that state, it returns current.
func swapForPreviousView(a *applier, current stateView) stateView {
	previous, ok := previousViews.LoadAndDelete(a)
	if !ok {
		return current
	}
	current.Release()
	return previous.(stateView)
}
