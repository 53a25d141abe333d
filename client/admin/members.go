package admin

import (
	"context"
	"fmt"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Routes returns the cluster's members and each shard's leader. It asks the leader of the directory (shard 0) or, with
// AllowStale, any member. Leaders can change at any time, so the result may already be out of date.
func (c *Client) Routes(ctx context.Context, opts ...client.ReadOption) (*api.RoutesResponse, error) {
	return conn.Read(ctx, c.conn(), "routes", holdfast.Directory, conn.ReadOptions(opts), conn.AskRoutes)
}

// Status returns the state of the member at the given address. It fails if that member is unreachable, and
// does not wait for its return.
func (c *Client) Status(ctx context.Context, address string) (*api.StatusResponse, error) {
	return conn.CallMember(ctx, c.conn(), "status", address, api.ClusterClient.Status, &api.StatusRequest{})
}

// MemberChange is a change of a member's role in the cluster.
type MemberChange uint8

const (
	Promote MemberChange = 1 // a learner that has caught up becomes a voter
	Demote  MemberChange = 2 // a voter becomes a learner
	Remove  MemberChange = 3 // the member leaves the cluster
)

// ChangeMember promotes, demotes or removes the member with this id, in one shard after another. A shard refuses a
// change that would leave it without a working quorum. While members are catching up, the call waits, up to its timeout.
// Shards that were already changed are not rolled back, and the error names them. It is safe to repeat the call.
func (c *Client) ChangeMember(ctx context.Context, change MemberChange, id string) error {
	const op = "change member"
	// The list is read again for each shard, so that a shard which is added meanwhile is changed too.
	for shard := holdfast.Directory; ; shard++ {
		routes, err := c.Routes(ctx)
		if err != nil {
			return stoppedAt(shard, conn.WithOp(op, err))
		}
		if int(shard) >= len(routes.GetShards()) {
			return nil
		}
		_, err = conn.Read(ctx, c.conn(), op, shard, nil,
			func(ctx context.Context, cc *grpc.ClientConn, _ api.Consistency) (*api.ChangeMemberResponse, error) {
				return api.NewClusterClient(cc).ChangeMember(ctx, &api.ChangeMemberRequest{
					Shard:  uint32(shard),
					Change: uint32(change),
					Id:     id,
				})
			})
		if err != nil {
			return stoppedAt(shard, err)
		}
	}
}

// stoppedAt adds to the error of a membership change which shards have the change already.
func stoppedAt(shard holdfast.ShardID, err error) error {
	if shard == holdfast.Directory {
		return err
	}
	e := *conn.ToError(err)
	e.Message = fmt.Sprintf("the shards before shard %d have the change, so repeat it to finish; at that shard: %s",
		shard, e.Message)
	return &e
}

// EndCertificates makes all programs refuse the certificates that a member had at the time of its removal, and their
// renewals. It cannot be undone, so demote the member first. A node of that name needs a new certificate.
func (c *Client) EndCertificates(ctx context.Context, removal holdfast.Removal) error {
	return c.conn().SubmitToDirectory(ctx, &command.PutRemoval{Removal: removal})
}

// Drain makes the member at the given address hand over the leadership of all its shards, so that it can be stopped
// without interrupting service. Call it with end=true to allow the member to lead again.
func (c *Client) Drain(ctx context.Context, address string, end bool) error {
	_, err := conn.CallMember(ctx, c.conn(), "drain", address, api.ClusterClient.Drain, &api.DrainRequest{End: end})
	return err
}

// Leave tells the member at the given address that it is being removed from the cluster. Without this notice, the
// member would be added back automatically.
func (c *Client) Leave(ctx context.Context, address string) error {
	_, err := conn.CallMember(ctx, c.conn(), "leave", address, api.ClusterClient.Leave, &api.LeaveRequest{})
	return err
}
