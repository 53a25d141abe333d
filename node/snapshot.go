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
