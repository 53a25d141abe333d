package node

import (
	"context"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
	"github.com/holdfast-db/holdfast/node/archive"
	"github.com/holdfast-db/holdfast/node/disk"
)

// Snapshots are scheduled here, because the Raft library only counts entries, and an entry can contain no command or
// thousands. A snapshot is due when the log since the last one is as large as that snapshot, so that snapshots never
// cost more than the log itself. Limits keep a restart short.
const (
	snapshotBytesMin    = 64 << 20
	snapshotCommandsMax = 1_000_000 // replaying this many after a restart takes about one CPU second
	snapshotEntriesMax  = 200_000   // reading empty entries takes time too

	// trailingBytes is the size of the older entries that stay in the log after a snapshot, for followers that are
	// slightly behind. Followers that are further behind receive the snapshot.
	trailingBytes      = 32 << 20
	trailingEntriesMin = 64
	trailingEntriesMax = 10_000

	// snapshotRetry is the delay after a failure. Raft refuses snapshots during a configuration change or a leadership
	// transfer.
	snapshotRetry = 2 * time.Second

	// reinstallWindow detects the loop of hashicorp/raft#697: Raft is considered stuck if it installs the same snapshot
	// twice within this time.
	reinstallWindow = time.Minute
)

// snapshotSchedule counts applied entries to decide when a snapshot is due. Only the applying goroutine counts.
type snapshotSchedule struct {
	mu            sync.Mutex
	total         entryCounts // since the node was started
	inSnapshot    entryCounts // part of total that the last snapshot contains
	snapshotBytes int64       // size of the last snapshot
	offset        int         // delays the first snapshot by this percentage; differs between members
	entriesMax    uint64      // Config.SnapshotEntries
	snapshotIndex uint64      // index of the last snapshot
	due           chan struct{}
}

type entryCounts struct {
	entries, commands uint64
	bytes             int64
}

func (t *snapshotSchedule) count(commands, bytes int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.total.entries++
	t.total.commands += uint64(commands)
	t.total.bytes += int64(bytes)
	if t.isDue() {
		select {
		case t.due <- struct{}{}:
		default:
		}
	}
}

// since returns the counts accumulated since the last snapshot.
func (t *snapshotSchedule) since() entryCounts {
	return entryCounts{t.total.entries - t.inSnapshot.entries, t.total.commands - t.inSnapshot.commands, t.total.bytes - t.inSnapshot.bytes}
}

// isDue reports whether a snapshot is due. The first one is due later, by offset percent, so that the replicas take
// their snapshots at different times.
func (t *snapshotSchedule) isDue() bool {
	since, bytesMax := t.since(), max(int64(snapshotBytesMin), t.snapshotBytes)
	bytesMax += bytesMax * int64(t.offset) / 100
	more := uint64(100 + t.offset)
	return since.bytes >= bytesMax || since.commands >= snapshotCommandsMax*more/100 || since.entries >= t.entriesMax*more/100
}

// trailing returns how many entries fit in trailingBytes, at their current average size.
func (t *snapshotSchedule) trailing() uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	since := t.since()
	average := since.bytes/int64(max(since.entries, 1)) + 1
	return min(uint64(max(trailingBytes/average, trailingEntriesMin)), trailingEntriesMax, t.entriesMax/2)
}

// appliedCounts counts the log entries that were applied so far. A snapshot that is taken now covers them.
func (t *snapshotSchedule) appliedCounts() entryCounts {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.total
}

// snapshotWritten records that a snapshot with these counts is on disk, and starts to count for the next one. After a
// failure it is not called, so the snapshot stays due.
func (t *snapshotSchedule) snapshotWritten(index uint64, bytes int64, held entryCounts) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if held.entries < t.inSnapshot.entries {
		return // a snapshot from the leader was installed meanwhile
	}
	t.inSnapshot, t.snapshotBytes, t.snapshotIndex, t.offset = held, bytes, index, 0
	if !t.isDue() {
		select {
		case <-t.due: // the snapshot is no longer due
		default:
		}
	}
}

// Snapshot only creates a view, because it is called by the applying goroutine.
func (r *applier) Snapshot() (raft.FSMSnapshot, error) {
	var c stateView
	if _, err := r.viewExclusive(func(m machine) { c = m.stateView() }); err != nil {
		return nil, err
	}
	if faultinject.Active(faultinject.SnapshotShort) {
		c = previousView(r, c)
	}
	return &snapshot{applier: r, view: c, counts: r.schedule.appliedCounts()}, nil
}

// snapshot writes a view while the machine continues.
type snapshot struct {
	applier *applier
	view    stateView
	counts  entryCounts
}

// Persist writes the snapshot. Raft then truncates its log, so the entries must be archived first.
func (s *snapshot) Persist(sink raft.SnapshotSink) error {
	a := s.applier.archive
	if err := a.Sync(); err != nil {
		return err
	}
	state := throttledView{s.view, s.applier.throttled}
	if a.NeedsCheckpoint() {
		if err := a.WriteCheckpoint(s.view.Index(), state); err != nil {
			return err
		}
	}
	bytes, err := state.WriteTo(sink)
	if err != nil {
		return err
	}
	if err := sink.Close(); err != nil {
		return err
	}
	s.applier.schedule.snapshotWritten(s.view.Index(), bytes, s.counts)
	return nil
}

// throttledView is a view that is written slowly.
type throttledView struct {
	stateView
	throttled func() bool
}

func (c throttledView) WriteTo(to io.Writer) (int64, error) {
	return c.stateView.WriteTo(disk.NewThrottledWriter(to, c.throttled))
}

func (s *snapshot) Release() { s.view.Release() }

// Restore replaces the machine. It is called when the group is opened, and later by the applying goroutine with a
// snapshot from the leader. If that one cannot be read, the shard is halted, because the leader would only send it
// again.
func (r *applier) Restore(from io.ReadCloser) error {
	if err := r.halted.Load(); err != nil {
		return err
	}
	m, err := r.restoreMachine(from)
	if err != nil {
		if r.opened.Load() {
			p := &haltCause{cause: fmt.Errorf("a snapshot cannot be restored: %w", err), stack: debug.Stack()}
			r.halted.Store(p.toError(r.shard))
			r.onHalt(p)
		}
		return err
	}
	index, timed, wakeMs, remembered := m.Index(), m.HasTimers(), m.WakeMs(), m.dedupUsage() // read before the machine is shared with other goroutines
	if index > r.archive.Last() {                                                            // this node has no entries between the archive and the snapshot
		base := m.stateView()
		defer base.Release()
		if err := r.archive.WriteCheckpoint(index, base); err != nil {
			return err
		}
	}
	adoptVersion(r.proposer.version, m)
	newest := r.newestSnapshot()
	r.mu.Lock()
	r.machine, r.term = m, newest.Term
	r.mu.Unlock()
	r.feed.reset()
	r.proposer.updateTimers(timed, wakeMs, remembered)
	r.schedule.snapshotWritten(index, newest.Size, r.schedule.appliedCounts())
	if r.opened.Load() {
		r.onRestore(index)
	}
	r.progress.notify()
	r.onApplied()
	return nil
}

// restoreMachine reads a machine from a snapshot. It returns the panic of a failed assertion as an error.
func (r *applier) restoreMachine(from io.Reader) (m machine, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v", cause)
		}
	}()
	return r.kind.restore(from)
}

// newestSnapshot returns the metadata of the newest snapshot. That is the one being restored, unless it is damaged and
// Raft fell back to an older one.
func (r *applier) newestSnapshot() raft.SnapshotMeta {
	if metas, err := r.snapshots.List(); err == nil && len(metas) > 0 {
		return *metas[0]
	}
	return raft.SnapshotMeta{}
}

// takeSnapshots is the goroutine that takes due snapshots, one shard at a time.
func (g *group) takeSnapshots(ctx context.Context) {
	for {
		select {
		case <-g.applier.schedule.due:
		case <-ctx.Done():
			return
		}
		select {
		case g.snapshotSlot <- struct{}{}: // one snapshot at a time on this node
		case <-ctx.Done():
			return
		}
		err := g.takeSnapshot()
		<-g.snapshotSlot
		if err != nil {
			g.log.Warn("no snapshot", "shard", uint32(g.shard), "error", err)
			if sleep(ctx, snapshotRetry, nil) != nil {
				return
			}
		}
	}
}

func (g *group) takeSnapshot() error {
	g.snapshotting.Store(true)
	defer g.snapshotting.Store(false)
	if err := g.reloadRaftConfig(func(c *raft.ReloadableConfig) { c.TrailingLogs = g.applier.schedule.trailing() }); err != nil {
		return err
	}
	return g.raft.Snapshot().Error()
}

// throttled reports whether a running snapshot, and the truncation of the log after it, may be slowed down. They may
// not while the group is closing, or when Raft installs a snapshot from the leader.
func (g *group) throttled() bool { return g.snapshotting.Load() && !g.stopping.Load() }

// snapshotInstalled is called after a snapshot from the leader was installed. The Raft library keeps log entries that
// conflict with it (hashicorp/raft#697), so that the leader would send it forever. A restart of the group removes them:
// see storage.Shard.RepairLog.
func (g *group) snapshotInstalled(index uint64) {
	now := g.clock.Monotonic()
	if g.lastInstalled.index == index && now-g.lastInstalled.at < reinstallWindow {
		g.restart(fmt.Sprintf("the snapshot at entry %d was installed twice", index))
	}
	g.lastInstalled.index, g.lastInstalled.at = index, now
}

// installedSnapshot is the last snapshot from the leader. Only the applying goroutine uses it.
type installedSnapshot struct {
	index uint64
	at    time.Duration
}

// Backup opens a copy of a shard's archive that includes the entry at index, after this node has applied it. See
// archive.Export for since.
func (n *Node) Backup(ctx context.Context, shard holdfast.ShardID, since, index uint64) (*archive.Export, error) {
	g, err := n.group(shard)
	if err != nil {
		return nil, err
	}
	if err := g.awaitApplied(ctx, index); err != nil {
		return nil, err
	}
	return g.applier.archive.Export(since)
}

// stateHashesMax is the number of state hashes that are kept for cluster verify.
const stateHashesMax = 16

// stateHashes are the hashes of the state at the last HashState commands.
type stateHashes struct {
	mu     sync.Mutex
	hashes []*stateHash    // ordered by index
	busy   *sync.WaitGroup // counts the goroutines that compute hashes
}

type stateHash struct {
	index uint64
	done  chan struct{} // closed when sum is set
	sum   [32]byte
}

// compute hashes a view in a new goroutine. If too many are still being computed, it skips this one, and the caller has
// to repeat the HashState command.
func (m *stateHashes) compute(index uint64, c stateView) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.hashes) == stateHashesMax {
		select {
		case <-m.hashes[0].done:
			m.hashes = slices.Delete(m.hashes, 0, 1)
		default:
			c.Release()
			return
		}
	}
	t := &stateHash{index: index, done: make(chan struct{})}
	m.hashes = append(m.hashes, t)
	m.busy.Go(func() {
		defer close(t.done)
		defer c.Release()
		t.sum = c.Digest()
	})
}

func (m *stateHashes) at(index uint64) *stateHash {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, t := range m.hashes {
		if t.index == index {
			return t
		}
	}
	return nil
}

// Digest returns this node's hash of the state of a shard at the HashState command at index. It waits until the entry
// is applied and the hash is computed. NotFound means that there is no hash, or that it was dropped for newer ones:
// repeat the command.
func (n *Node) Digest(ctx context.Context, shard holdfast.ShardID, index uint64) ([32]byte, error) {
	g, err := n.group(shard)
	if err != nil {
		return [32]byte{}, err
	}
	if err := g.awaitApplied(ctx, index); err != nil {
		return [32]byte{}, err
	}
	t := g.applier.stateHashes.at(index)
	if t == nil {
		return [32]byte{}, &holdfast.Error{Kind: holdfast.NotFound, Op: "digest", Shard: shard,
			Message: fmt.Sprintf("this node has no state hash at entry %d: repeat the verification", index)}
	}
	select {
	case <-t.done:
		return t.sum, nil
	case <-ctx.Done():
		return [32]byte{}, &holdfast.Error{Kind: holdfast.Unavailable, Op: "digest", Shard: shard, Message: "the state is still being hashed", Err: ctx.Err()}
	}
}
