package admin

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// SetRestoreEpoch sets a shard's restore epoch, a number that changes with each restore from a backup. Call it first
// with reconciled=false, which blocks new payments. Once the shard's payments have been reconciled with the provider,
// call it with reconciled=true to allow them again.
func (c *Client) SetRestoreEpoch(
	ctx context.Context, shard holdfast.ShardID, restoreEpoch holdfast.RestoreEpoch, reconciled bool,
) error {
	_, err := c.conn().SubmitToShard(ctx, shard, &command.SetRestoreEpoch{RestoreEpoch: restoreEpoch, Reconciled: reconciled})
	return err
}

// SuspendedShards returns the restore epoch of each shard whose sales are suspended after a restore, whether or not it
// has events. It asks the leaders.
func (c *Client) SuspendedShards(ctx context.Context) (map[holdfast.ShardID]holdfast.RestoreEpoch, error) {
	shards, err := c.Shards(ctx)
	if err != nil {
		return nil, err
	}
	suspended := map[holdfast.ShardID]holdfast.RestoreEpoch{}
	for _, shard := range shards {
		state, err := c.readMigration(ctx, shard, 0, 0)
		if err != nil {
			return nil, conn.WithOp("list suspended shards", err)
		}
		if state.Suspended {
			suspended[shard] = state.RestoreEpoch
		}
	}
	return suspended, nil
}

// copyRestoreEpoch gives a newly added shard the restore epoch of shard 1. The epoch is a number that changes with each
// restore from a backup. Events can migrate only between shards that have the same epoch.
func (c *Client) copyRestoreEpoch(ctx context.Context, to holdfast.ShardID) error {
	first, err := c.readMigration(ctx, 1, 0, 0)
	if err != nil {
		return conn.WithOp("add shard", err)
	}
	epoch := first.RestoreEpoch
	if err := c.SetRestoreEpoch(ctx, to, epoch, false); err != nil {
		return err
	}
	return c.SetRestoreEpoch(ctx, to, epoch, true)
}
