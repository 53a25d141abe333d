package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/archive"
)

// Backup waits until this node has applied the entry at index, and returns an export of the shard's archive. since is
// the index of the oldest entry to export; 0 starts at the archive's newest checkpoint.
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

// CopyLog calls visit for each entry of a shard after the given index that this node has applied, in order. The error is
// of kind holdfast.NotFound if the node no longer has some of them, or if its restore epoch is not the given one: a
// restored cluster uses the indexes of lost entries again.
func (n *Node) CopyLog(
	shard holdfast.ShardID, epoch holdfast.RestoreEpoch, after uint64, visit func(archive.Record) error,
) error {
	g, err := n.group(shard)
	if err != nil {
		return err
	}
	if n.storage.Identity().RestoreEpoch != epoch {
		return &holdfast.Error{Kind: holdfast.NotFound, Message: "the cluster was restored since the backup"}
	}
	applied, err := g.applier.withMachine(func(machine) {})
	for ; err == nil && after < applied.Index; after++ {
		var l raft.Log
		if err = g.stores.Log.GetLog(after+1, &l); errors.Is(err, raft.ErrLogNotFound) {
			return g.applier.archive.ReadAfter(after, visit) // slower, because it reads whole files
		} else if err == nil && l.Type == raft.LogCommand {
			err = visit(archive.Record{Index: l.Index, Term: l.Term, Entry: l.Data})
		}
	}
	return err
}

// backupTimes is what the program that makes backups has reported since the node started.
type backupTimes struct {
	mu             sync.Mutex
	backup, copied time.Time
}

// NoteBackup records the time of the newest complete backup, and the time up to which a restore would lose nothing. It
// ignores times that are older than those it has.
func (n *Node) NoteBackup(backup, copied time.Time) {
	n.backups.mu.Lock()
	defer n.backups.mu.Unlock()
	if backup.After(n.backups.backup) {
		n.backups.backup = backup
	}
	if copied.After(n.backups.copied) {
		n.backups.copied = copied
	}
}

// LastBackup returns the times of NoteBackup, or zero times if it was not called since the node started.
func (n *Node) LastBackup() (backup, copied time.Time) {
	n.backups.mu.Lock()
	defer n.backups.mu.Unlock()
	return n.backups.backup, n.backups.copied
}
