package node

import (
	"io"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/disk"
)

// This file exposes internals to the tests in package node_test. Those tests cannot be in package node, because they
// import package sim, which imports node.
var NextBootstrapStep = nextBootstrapStep

// Limits overrides how many log entries a node may have in flight (Depth), and how large each may be. Zero values keep
// the defaults.
type Limits struct{ Depth, Bytes, Commands int }

// SetLimits overrides the node's limits on log entries. It must be called before Open.
func (n *Node) SetLimits(l Limits) {
	if l.Depth > 0 {
		n.limits.inFlightMax = l.Depth
	}
	if l.Bytes > 0 {
		n.limits.bytesMax = l.Bytes
	}
	if l.Commands > 0 {
		n.limits.commandsMax = l.Commands
	}
}

// Propose passes a raw entry to Raft without validating it, so that tests can replicate invalid entries. It does not
// wait for the commit.
func (n *Node) Propose(shard holdfast.ShardID, entry []byte) {
	n.shards()[shard].currentGroup().raft.Apply(entry, 0)
}

// TakeSnapshot takes a snapshot of a shard now, and truncates the log as a scheduled snapshot would.
func (n *Node) TakeSnapshot(shard holdfast.ShardID) error {
	g := n.shards()[shard].currentGroup()
	return g.takeSnapshot()
}

// Reopen asks for a restart of a shard's Raft group, as the node itself does when the group is stuck. The old group may
// serve, and look ready, until isDone returns true.
func (n *Node) Reopen(shard holdfast.ShardID) (isDone func() bool) {
	s := n.shards()[shard]
	old := s.currentGroup()
	old.requestRestart("requested by a test")
	return func() bool {
		g := s.currentGroup()
		return g != nil && g != old
	}
}

// Disk returns the node's disk.
func (n *Node) Disk() disk.Disk { return n.storage.Disk() }

// TakeSnapshotKeeping takes a snapshot and keeps the given number of log entries before it.
func (n *Node) TakeSnapshotKeeping(shard holdfast.ShardID, entries uint64) error {
	g := n.shards()[shard].currentGroup()
	if err := g.reloadRaftConfig(func(c *raft.ReloadableConfig) { c.TrailingLogs = entries }); err != nil {
		return err
	}
	return g.raft.Snapshot().Error()
}

// GroupOf returns a value that identifies the current instance of a shard's Raft group. It returns nil while the group
// is being opened.
func (n *Node) GroupOf(shard holdfast.ShardID) any {
	if g := n.shards()[shard].currentGroup(); g != nil {
		return g
	}
	return nil
}

// Restored makes the shard's Raft group act as if it had just installed a snapshot at the given log index.
func (n *Node) Restored(shard holdfast.ShardID, index uint64) {
	n.shards()[shard].currentGroup().snapshotInstalled(index)
}

// FallBack restores an earlier state of a replica, like the Raft library does when the leader sends an older
// snapshot.
func (n *Node) FallBack(shard holdfast.ShardID, snapshot io.Reader) error {
	return n.shards()[shard].currentGroup().applier.Restore(io.NopCloser(snapshot))
}

// SetVersionMax makes the node act like an older build that supports cluster versions only up to v. It must be called
// before Open.
func (n *Node) SetVersionMax(v uint8) { n.clusterVersionMax = v }

// HoldColdFiles keeps the node from writing cold files of a shard until resume is called.
func (n *Node) HoldColdFiles(shard holdfast.ShardID) (resume func()) {
	return n.shards()[shard].currentGroup().cold.files.HoldWrites()
}

const (
	CaughtUpLagMax      = caughtUpLagMax
	DirectoryTimeAgeMax = directoryTimeAgeMax
	FrontendNameMax     = frontendNameMax
	OffloadHoldsMax     = offloadHoldsMax
)
