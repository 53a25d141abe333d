package admin

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// TransferLeadership hands the leadership of a shard to the named member, and waits until that member leads. Commands
// in flight are briefly delayed but not lost.
func (c *Client) TransferLeadership(ctx context.Context, shard holdfast.ShardID, to string) error {
	slow := conn.Blocking(3 * time.Second) // the old leader replies only after the handover
	_, err := conn.Read(
		ctx,
		c.conn(),
		"transfer",
		shard,
		[]conn.ReadOption{slow},
		func(ctx context.Context, cc *grpc.ClientConn, _ api.Consistency) (*api.TransferResponse, error) {
			return api.NewClusterClient(cc).Transfer(ctx, &api.TransferRequest{Shard: uint32(shard), To: to})
		},
	)
	return err
}

// AddShard adds a shard to the cluster, waits until it accepts commands, and returns its number. The new shard has the
// same voting members as the directory (shard 0), all of which must be reachable and up to date. AddShard is not
// idempotent: a retry after a holdfast.Unknown error may add a second shard.
func (c *Client) AddShard(ctx context.Context) (holdfast.ShardID, error) {
	const op = "add shard"
	routes, err := c.Routes(ctx)
	if err != nil {
		return 0, conn.WithOp(op, err)
	}
	status, err := c.Status(ctx, routes.GetShards()[holdfast.Directory].GetLeaderAddress())
	if err != nil {
		return 0, conn.WithOp(op, err)
	}
	add, dir := &command.AddShard{
		Shard: holdfast.ShardID(len(routes.GetShards())),
	}, status.GetShards()[holdfast.Directory]
	if add.Shard > holdfast.ShardsMax {
		return 0, conn.WithOp(
			op,
			conn.Invalid("shards", "the cluster has %d, which is the maximum; nothing was changed", holdfast.ShardsMax),
		)
	}
	for _, id := range dir.GetVoters() {
		i := slices.IndexFunc(status.GetMembers(), func(m *api.Member) bool { return m.GetId() == id })
		if i < 0 || !slices.Contains(dir.GetHealthyVoters(), id) {
			return 0, conn.WithOp(
				op,
				&holdfast.Error{
					Kind:    holdfast.Unavailable,
					Message: id + " does not answer or has not caught up; nothing was changed: see holdfast cluster health",
				},
			)
		}
		add.Members = append(add.Members, command.ShardMember{ID: id, Address: status.GetMembers()[i].GetRaftAddress()})
	}
	if _, err := c.conn().SubmitToShard(ctx, op, holdfast.Directory, add); err != nil {
		return 0, err
	}
	return add.Shard, c.copyRestoreEpoch(ctx, add.Shard)
}

// Shards returns the sorted ids of the shards that can store events, which excludes shard 0.
func (c *Client) Shards(ctx context.Context) ([]holdfast.ShardID, error) { return c.conn().Shards(ctx) }
