package admin

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// TransferLeadership hands the leadership of a shard to the named node, and waits until that node leads. Commands
// in flight are briefly delayed but not lost.
func (c *Client) TransferLeadership(ctx context.Context, shard holdfast.ShardID, to string) error {
	slow := conn.Blocking(3 * time.Second) // the old leader replies only after the handover
	_, err := conn.Read(ctx, c.conn(), "transfer leadership", shard, []conn.ReadOption{slow},
		func(ctx context.Context, cc *grpc.ClientConn, _ api.Consistency) (*api.TransferResponse, error) {
			return api.NewClusterClient(cc).Transfer(ctx, &api.TransferRequest{Shard: uint32(shard), To: to})
		})
	return err
}

// AddShard adds a shard to the cluster, waits until it accepts commands, and returns its number. The new shard has the
// same voting members as the directory (shard 0), and waits for all of them to be up to date. AddShard is not
// idempotent: a retry after a holdfast.Unknown error may add a second shard. Call CheckRoomForShard first.
func (c *Client) AddShard(ctx context.Context) (holdfast.ShardID, error) {
	const op = "add shard"
	deadline := c.conn().Deadline(ctx)
	add, err := c.nextShard(ctx)
	for errors.Is(err, holdfast.Unavailable) && time.Until(deadline) > time.Second && ctx.Err() == nil {
		timing.Sleep(ctx, 200*time.Millisecond)
		add, err = c.nextShard(ctx)
	}
	if err != nil {
		return 0, conn.WithOp(op, err)
	}
	if err := c.conn().SubmitToDirectory(ctx, add); err != nil {
		return 0, err
	}
	return add.Shard, c.copyRestoreEpoch(ctx, add.Shard)
}

// CheckRoomForShard returns an error of kind holdfast.Invalid if a member could run out of disk space, open files or memory
// with one more shard. It skips members that are known to be down, for which AddShard waits.
func (c *Client) CheckRoomForShard(ctx context.Context) error {
	const op = "add shard"
	members, err := c.conn().Members(ctx)
	if err != nil {
		return conn.WithOp(op, err)
	}
	for _, m := range members {
		if !m.GetReachable() {
			continue
		}
		status, err := c.Status(ctx, m.GetClientAddress())
		if err != nil {
			return &holdfast.Error{Kind: holdfast.Unavailable, Op: op, Message: m.GetName() + " does not answer; nothing was changed", Err: err}
		}
		if reason := status.GetNoRoomForShard(); reason != "" {
			return conn.WithOp(op, conn.Invalid("shards", "%s has no room for another shard, so nothing was changed: %s", m.GetName(), reason))
		}
	}
	return nil
}

// nextShard returns the command that adds a shard with the directory's voters.
func (c *Client) nextShard(ctx context.Context) (*command.AddShard, error) {
	routes, err := c.Routes(ctx)
	if err != nil {
		return nil, err
	}
	status, err := c.Status(ctx, routes.GetShards()[holdfast.Directory].GetLeaderAddress())
	if err != nil {
		return nil, err
	}
	add := &command.AddShard{Shard: holdfast.ShardID(len(routes.GetShards()))}
	if add.Shard > holdfast.ShardsMax {
		return nil, conn.Invalid("shards", "the cluster has %d, which is the maximum; nothing was changed",
			holdfast.ShardsMax)
	}
	dir := status.GetShards()[holdfast.Directory]
	for _, id := range dir.GetVoters() {
		i := slices.IndexFunc(status.GetMembers(), func(m *api.Member) bool { return m.GetId() == id })
		if i < 0 || !slices.Contains(dir.GetHealthyVoters(), id) {
			return nil, &holdfast.Error{
				Kind:    holdfast.Unavailable,
				Message: id + " does not answer or has not caught up; nothing was changed: see holdfast cluster health",
			}
		}
		add.Members = append(add.Members, command.ShardMember{ID: id, Address: status.GetMembers()[i].GetRaftAddress()})
	}
	return add, nil
}

// Shards returns the sorted ids of the shards that can store events, which excludes shard 0.
func (c *Client) Shards(ctx context.Context) ([]holdfast.ShardID, error) { return c.conn().Shards(ctx) }
