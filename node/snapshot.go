package node

import (
	"context"
	"fmt"
	"io"
	"runtime/debug"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
	"github.com/holdfast-db/holdfast/node/archive"
	"github.com/holdfast-db/holdfast/node/disk"
)

// Snapshot implements raft.FSM. No entries are applied while it runs, so it only captures a view of the state, which
// Persist writes later.
func (r *applier) Snapshot() (raft.FSMSnapshot, error) {
	var c stateView
	if _, err := r.withMachineExclusive(func(m machine) { c = m.stateView() }); err != nil {
		return nil, err
	}
	if faultinject.Active(faultinject.SnapshotShort) {
		c = swapForPreviousView(r, c)
	}
	return &snapshot{applier: r, view: c, counts: r.snapshotSchedule.appliedCounts()}, nil
}

// snapshot implements raft.FSMSnapshot. It writes a frozen view while the state machine keeps applying entries.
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
	state := throttledView{s.view, s.applier.shouldThrottle}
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
	s.applier.snapshotSchedule.snapshotWritten(s.view.Index(), bytes, s.counts)
	return nil
}

// throttledView limits the speed at which a state view is written, so that a snapshot does not delay log appends.
type throttledView struct {
	stateView
	shouldThrottle func() bool
}

func (c throttledView) WriteTo(to io.Writer) (int64, error) {
	return c.stateView.WriteTo(disk.NewThrottledWriter(to, c.shouldThrottle))
}

func (s *snapshot) Release() { s.view.Release() }

// Restore replaces the state machine with one read from a snapshot. Raft calls it at startup, and when the leader sends
// a snapshot. If the leader's snapshot cannot be read, the shard halts, because the leader would only send it again.
func (r *applier) Restore(from io.ReadCloser) error {
	if err := r.haltErr.Load(); err != nil {
		return err
	}
	m, err := r.restoreMachine(from)
	if err != nil {
		if r.raftStarted.Load() {
			p := &haltCause{reason: fmt.Errorf("a snapshot cannot be restored: %w", err), stack: debug.Stack()}
			r.haltErr.Store(p.toError(r.shard))
			r.onHalt(p)
		}
		return err
	}
	// Read these values now, before other goroutines can access the machine.
	index, timerRunning, nextScheduledMs, dedupUsage := m.Index(), m.HasTimers(), m.NextScheduledMs(), m.dedupUsage()
	// If the snapshot is ahead of the archive, the entries in between will never arrive. Write a checkpoint from which
	// the archive can continue.
	if index > r.archive.Last() {
		base := m.stateView()
		defer base.Release()
		if err := r.archive.WriteCheckpoint(index, base); err != nil {
			return err
		}
	}
	adoptVersion(r.proposer.clusterVersion, m)
	newest := r.newestSnapshot()
	r.mu.Lock()
	r.machine, r.term = m, newest.Term
	r.mu.Unlock()
	r.feed.reset()
	r.proposer.cacheMachineState(timerRunning, nextScheduledMs, dedupUsage)
	r.snapshotSchedule.snapshotWritten(index, newest.Size, r.snapshotSchedule.appliedCounts())
	if r.raftStarted.Load() {
		r.onSnapshotInstalled(index)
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
	return r.machineKind.restore(from)
}

// newestSnapshot returns the metadata of the newest snapshot. That is the one being restored, unless it is damaged and
// Raft fell back to an older one.
func (r *applier) newestSnapshot() raft.SnapshotMeta {
	if metas, err := r.snapshotStore.List(); err == nil && len(metas) > 0 {
		return *metas[0]
	}
	return raft.SnapshotMeta{}
}

// takeSnapshots is the goroutine that takes due snapshots, one shard at a time.
func (g *group) takeSnapshots(ctx context.Context) {
	for {
		select {
		case <-g.applier.snapshotSchedule.due:
		case <-ctx.Done():
			return
		}
		select {
		case g.snapshotSemaphore <- struct{}{}: // one snapshot at a time on this node
		case <-ctx.Done():
			return
		}
		err := g.takeSnapshot()
		<-g.snapshotSemaphore
		if err != nil {
			g.log.Warn("no snapshot", "shard", uint32(g.shard), "error", err)
			if sleep(ctx, snapshotRetryDelay, nil) != nil {
				return
			}
		}
	}
}

func (g *group) takeSnapshot() error {
	g.snapshotting.Store(true)
	defer g.snapshotting.Store(false)
	if err := g.reloadRaftConfig(func(c *raft.ReloadableConfig) { c.TrailingLogs = g.applier.snapshotSchedule.trailingEntries() }); err != nil {
		return err
	}
	return g.raft.Snapshot().Error()
}

// shouldThrottle reports whether snapshot writes and log truncation should be slowed down to leave the disk free for
// appends. That applies only to this node's own snapshots, and not while the group is closing.
func (g *group) shouldThrottle() bool { return g.snapshotting.Load() && !g.stopping.Load() }

// snapshotInstalled restarts the group if the same snapshot from the leader is installed twice. That happens when the
// Raft library keeps log entries that conflict with the snapshot (hashicorp/raft#697), and it would repeat forever. The
// restart removes those entries: see storage.Shard.RepairLog.
func (g *group) snapshotInstalled(index uint64) {
	now := g.clock.Monotonic()
	if g.lastSnapshot.index == index && now-g.lastSnapshot.at < reinstallWindow {
		g.requestRestart(fmt.Sprintf("the snapshot at entry %d was installed twice", index))
	}
	g.lastSnapshot.index, g.lastSnapshot.at = index, now
}

// Backup waits until this node has applied the entry at index, and returns an export of the shard's archive. See
// Archive.Export for the meaning of the "since" parameter.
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

// Digest returns the state hash that this node computed for the HashState command at the given log index, waiting until
// it is ready. Only recent hashes are kept. If this one is missing, Digest returns an error of kind NotFound, and the
// caller should submit HashState again.
func (n *Node) Digest(ctx context.Context, shard holdfast.ShardID, index uint64) ([32]byte, error) {
	g, err := n.group(shard)
	if err != nil {
		return [32]byte{}, err
	}
	if err := g.awaitApplied(ctx, index); err != nil {
		return [32]byte{}, err
	}
	hash := g.applier.stateHashes.at(index)
	if hash == nil {
		return [32]byte{}, &holdfast.Error{Kind: holdfast.NotFound, Op: "digest", Shard: shard,
			Message: fmt.Sprintf("this node has no state hash at entry %d: repeat the verification", index)}
	}
	select {
	case <-hash.done:
		return hash.sum, nil
	case <-ctx.Done():
		return [32]byte{}, &holdfast.Error{Kind: holdfast.Unavailable, Op: "digest", Shard: shard, Message: "the state is still being hashed", Err: ctx.Err()}
	}
}
