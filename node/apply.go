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

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/directory"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
	"github.com/holdfast-db/holdfast/node/archive"
	"github.com/holdfast-db/holdfast/node/tally"
)

// machine is the interface of the state machines of shards and of the directory.
type machine interface {
	Apply(index uint64, entry []byte, out *command.Output)
	Index() uint64
	Clock() holdfast.Clock
	HasTimers() bool
	NextScheduledMs() int64
	HashRequested() bool

	changes() []fsm.Change // changes made by the last Apply
	stateView() stateView
	dedupUsage() tableUsage
}

// stateView is a consistent read-only view of a machine at one index.
type stateView interface {
	Index() uint64
	Digest() [32]byte
	WriteTo(w io.Writer) (int64, error)
	Release()
}

// machineKind creates and restores the state machine of a shard.
type machineKind struct {
	newMachine func() machine
	restore    func(io.Reader) (machine, error)
	// accepts reports whether the machine can apply a kind of command. Proposing any other would halt every replica.
	accepts func(command.Kind) bool
}

// salesMachineKind returns the machineKind for shards that store events and sell their tickets.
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

// directoryMachineKind returns the machineKind for shard 0, which records which shard stores each event.
func directoryMachineKind(shards int) machineKind {
	cfg := directory.Config{Shards: shards}
	return machineKind{
		newMachine: func() machine { return directoryMachine{directory.New(cfg)} },
		restore: func(r io.Reader) (machine, error) {
			m, err := directory.Restore(cfg, r)
			return directoryMachine{m}, err
		},
		accepts: func(k command.Kind) bool { return k.ForDirectory() || k == command.KindHashState },
	}
}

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

// applier implements raft.FSM: it applies committed log entries to this node's replica of a shard. Only the Raft
// library's apply goroutine modifies it.
type applier struct {
	shard               holdfast.ShardID
	machineKind         machineKind
	log                 *slog.Logger
	proposer            *proposer
	tally               *tally.Shard
	archive             *archive.Archive
	snapshotStore       raft.SnapshotStore
	feed                *changeFeed
	stateHashes         stateHashes
	snapshotSchedule    snapshotSchedule
	onApplied           func()             // called after each batch of entries; must not block
	shouldThrottle      func() bool        // reports whether the writing of snapshots may be rate-limited
	onHalt              func(*haltCause)   // called once, on Raft's apply goroutine, if the shard halts
	onSnapshotInstalled func(index uint64) // called after a snapshot from the leader was installed

	// mu guards machine and term. It is released after each entry, so that readers need not wait for a whole batch.
	mu      sync.RWMutex
	machine machine
	term    uint64 // term of the last entry

	progress applyProgress // signals each change of the machine's index

	haltErr atomic.Pointer[holdfast.Error] // why the shard was halted; nil while it is running
	// raftStarted is set once Raft has started. Until then, Restore calls neither onHalt nor onRestore.
	raftStarted atomic.Bool

	output       command.Output // used by the applying goroutine only
	nilResponses []any          // ApplyBatch returns this slice of nils; the real results go through answerEntry
}

var _ raft.BatchingFSM = (*applier)(nil)

// Apply is required by raft.FSM. Raft never calls it, because applier also implements ApplyBatch.
func (r *applier) Apply(l *raft.Log) any { return r.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch applies committed log entries. If this node proposed an entry, it sends the results directly to the
// waiting callers, in log order, instead of returning them through the Raft library.
func (r *applier) ApplyBatch(logs []*raft.Log) []any {
	for _, l := range logs {
		switch {
		case l.Type != raft.LogCommand:
		case r.haltErr.Load() == nil:
			r.apply(l)
		default:
			if e := r.proposer.takeInFlight(l.Data); e != nil {
				r.proposer.failEntry(e, raft.ErrRaftShutdown)
			}
		}
	}
	r.progress.notify()
	r.onApplied()
	for len(r.nilResponses) < len(logs) {
		r.nilResponses = append(r.nilResponses, nil)
	}
	return r.nilResponses[:len(logs)]
}

func (r *applier) apply(l *raft.Log) {
	e := r.proposer.takeInFlight(l.Data)
	// Only the proposing node has waiting callers, so other nodes skip the results.
	r.output.WantResults = e != nil && e.commandCount > 0
	var queuedAt time.Duration
	if e != nil {
		queuedAt, e.committedAt = e.queuedAt, r.proposer.clock.Monotonic()
	}
	at, halt := r.applyToMachine(l)
	if halt != nil {
		if e != nil {
			r.proposer.failEntry(e, raft.ErrLeadershipLost)
		}
		r.onHalt(halt)
		return
	}
	if err := r.archive.Append(l.Index, l.Term, l.Data); err != nil {
		// Logging is enough here: on a write error, disk.FailStop stops the whole node.
		r.log.Error("could not archive an entry", "error", err)
	}
	r.snapshotSchedule.recordEntry(command.CountOf(l.Data), len(l.Data))
	if e != nil {
		r.proposer.answerEntry(e, at, &r.output)
	}
	if r.output.WantResults {
		r.tally.RecordAnswers(l.Data, &r.output, r.proposer.clock.Monotonic()-queuedAt)
		tally.LogCommands(r.log, at, l.Data, &r.output)
	}
}

// applyToMachine applies one entry. If the state machine panics, it returns the reason for halting the shard.
func (r *applier) applyToMachine(l *raft.Log) (at holdfast.LogPosition, halt *haltCause) {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer func() {
		if cause := recover(); cause != nil {
			halt = &haltCause{index: l.Index, term: l.Term, entry: l.Data, reason: cause, stack: debug.Stack()}
			// Mark the shard as halted before the lock is released, so that no reader sees the broken state.
			r.haltErr.Store(halt.toError(r.shard))
		}
	}()
	r.output.Reset()
	if faultinject.Active(faultinject.SnapshotShort) {
		savePreviousView(r)
	}
	r.machine.Apply(l.Index, l.Data, &r.output)
	if got, want := len(r.output.Ends), command.CountOf(l.Data); r.output.WantResults && got != want {
		panic(fmt.Sprintf("%d results for %d commands", got, want))
	}
	r.term = l.Term
	r.proposer.clusterVersion.Raise(command.RulesOf(l.Data))
	r.feed.add(r.machine.changes())
	if r.machine.HashRequested() {
		r.stateHashes.compute(l.Index, r.machine.stateView())
	}
	r.proposer.cacheMachineState(r.machine.HasTimers(), r.machine.NextScheduledMs(), r.machine.dedupUsage())
	return r.logPosition(), nil
}

// logPosition returns the position of the last applied entry. The caller must hold r.mu.
func (r *applier) logPosition() holdfast.LogPosition {
	return holdfast.LogPosition{Shard: r.shard, Term: r.term, Index: r.machine.Index(), Clock: r.machine.Clock()}
}

// withMachine calls the given function with the state machine. It holds a read lock, so no entry is applied during the call.
// It returns the log position of the state that the function saw.
func (r *applier) withMachine(read func(machine)) (holdfast.LogPosition, error) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if err := r.haltErr.Load(); err != nil {
		return holdfast.LogPosition{}, err
	}
	read(r.machine)
	return r.logPosition(), nil
}

// withMachineExclusive is like view but takes the write lock. Use it to create a stateView, which must not happen concurrently
// with other reads.
func (r *applier) withMachineExclusive(do func(machine)) (holdfast.LogPosition, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.haltErr.Load(); err != nil {
		return holdfast.LogPosition{}, err
	}
	do(r.machine)
	return r.logPosition(), nil
}

// applyProgress signals that entries were applied. It costs nothing while no goroutine waits.
type applyProgress struct {
	mu     sync.Mutex
	signal chan struct{}
}

// changed returns a channel that is closed after the next batch of entries.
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
// state, so that they can be compared.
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

// compute hashes the given state in a new goroutine. If too many hashes are still being computed, it skips this one,
// and the client has to send another HashState command.
func (m *stateHashes) compute(index uint64, view stateView) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.hashes) == stateHashesMax {
		if !isClosed(m.hashes[0].done) {
			view.Release()
			return
		}
		m.hashes = slices.Delete(m.hashes, 0, 1)
	}
	hash := &stateHash{index: index, done: make(chan struct{})}
	m.hashes = append(m.hashes, hash)
	m.computing.Go(func() {
		defer close(hash.done)
		defer view.Release()
		hash.sum = view.Digest()
	})
}

func (m *stateHashes) at(index uint64) *stateHash {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, hash := range m.hashes {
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
// The Raft library cannot be told to stop delivering entries, and blocking it would leave pending Raft calls hanging.
// ApplyBatch therefore discards further entries, and Raft is shut down once those calls have returned.

// haltCause is why a shard was halted.
type haltCause struct {
	index, term uint64
	entry       []byte // the entry that caused the halt; nil if the cause was a failed snapshot restore
	reason      any
	stack       []byte
}

func (p *haltCause) toError(shard holdfast.ShardID) *holdfast.Error {
	return &holdfast.Error{Kind: holdfast.Halted, Shard: shard,
		Message: fmt.Sprintf("shard %d stopped on this node at entry %d: %v; other nodes may serve it", shard, p.index, p.reason)}
}

// haltReportDir is the folder in which halt reports are saved.
const haltReportDir = "halted"

// The code below implements the deliberate bug faultinject.SnapshotShort, in which a snapshot misses the last entry.

// previousViews maps each applier to its state view from before the last entry. It is a global rather than a field of
// applier, because only fault-injection builds use it.
var previousViews sync.Map

// savePreviousView stores the current state in previousViews before an entry is applied. The caller must hold r.mu.
func savePreviousView(r *applier) {
	if old, ok := previousViews.Swap(r, r.machine.stateView()); ok {
		old.(stateView).Release()
	}
}

// swapForPreviousView releases the given view and returns the one that savePreviousView stored, if there is one.
func swapForPreviousView(r *applier, after stateView) stateView {
	before, ok := previousViews.LoadAndDelete(r)
	if !ok {
		return after
	}
	after.Release()
	return before.(stateView)
}
