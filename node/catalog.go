package node

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/catalog"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/directory"
)

// Catalog returns the list of all events, and the position of the directory's log that it includes. Unless allowStale is
// set, it has every event that was created before the call. What the shards say of each event is always as recent as this
// node's replicas.
func (n *Node) Catalog(ctx context.Context, allowStale bool) (*catalog.Catalog, holdfast.LogPosition, error) {
	ctx = ForEvent(ctx, 0)
	// Wait for the directory's leader here, so that no other read waits for the catalog's lock meanwhile.
	at, err := n.ReadDirectory(ctx, allowStale, func(*directory.Machine) {})
	if err != nil {
		return nil, at, err
	}
	err = n.catalog.Update(catalog.Replicas{
		Directory: func(read func(*directory.Machine)) error {
			_, err := n.ReadDirectory(ctx, true, read)
			return err
		},
		Shard: func(shard holdfast.ShardID, read func(*fsm.Machine)) error {
			_, err := n.Read(ctx, shard, true, read)
			return err
		},
	})
	return n.catalog, at, err
}

// catalogFunc is the type of Node.Catalog.
type catalogFunc func(ctx context.Context, allowStale bool) (*catalog.Catalog, holdfast.LogPosition, error)

// reportFinishedEvents is a task of the directory's leader. It tells the directory which events have finished in their
// shards, so that they count against its limits no more.
func (g *group) reportFinishedEvents(ctx context.Context) {
	if g.shard != holdfast.Directory {
		return
	}
	events, _, err := g.catalog(ctx, true)
	if err != nil {
		return
	}
	finished := events.NewlyFinished(command.FinishedEventsMax)
	if len(finished) == 0 {
		return
	}
	if err := g.execute(ctx, 0, &command.FinishEvents{Events: finished}); err != nil && ctx.Err() == nil {
		g.log.Info("could not tell the directory of finished events yet", "error", err)
	}
}
