package plumbing

import (
	"context"
	"iter"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// ShardEffects is like Effects, for all events of a shard.
func (c Client) ShardEffects(
	ctx context.Context,
	shard holdfast.ShardID,
	opts ...client.ReadOption,
) iter.Seq2[holdfast.Effect, error] {
	return c.conn().Effects(ctx, shard, conn.ReadOptions(opts))
}
