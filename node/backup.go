package node

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/archive"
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
