package conn

import (
	"context"
	"iter"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Effects lists a shard's pending background tasks, including those that workers have given up on, ordered by id. It
// reads page by page, so it may miss concurrent changes. The iterator stops after yielding an error.
func (c *Conn) Effects(ctx context.Context, shard holdfast.ShardID, opts ...ReadOption) iter.Seq2[holdfast.Effect, error] {
	return func(yield func(holdfast.Effect, error) bool) {
		for from := holdfast.EffectID(1); from != 0; {
			page, err := AskShard(ctx, c, shard, query.Effects, query.EffectsRequest{From: from}, opts...)
			if err != nil {
				yield(holdfast.Effect{}, err)
			}
			for _, e := range page.Effects {
				if !yield(e, nil) {
					return
				}
			}
			from = page.Next
		}
	}
}
