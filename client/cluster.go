package client

import (
	"context"
	"slices"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Routes returns the cluster's members and each shard's leader. It asks the leader of the directory (shard 0) or, with
// AllowStale, any member. Leaders can change at any time, so the result may already be out of date.
func (c *Client) Routes(ctx context.Context, opts ...ReadOption) (*api.RoutesResponse, error) {
	return read(ctx, c, "routes", holdfast.Directory, opts, askRoutes)
}

func askRoutes(ctx context.Context, conn *grpc.ClientConn, _ api.Consistency) (*api.RoutesResponse, error) {
	return api.NewClusterClient(conn).Routes(ctx, &api.RoutesRequest{})
}

// Status returns the state of the member at the given address. It does not retry, so it fails if that member is
// unreachable.
func (c *Client) Status(ctx context.Context, address string) (*api.StatusResponse, error) {
	return callMember(ctx, c, "status", address, api.ClusterClient.Status, &api.StatusRequest{})
}

// HashState makes every replica of a shard compute the hash of its state at the same log entry, and returns the entry's
// position. Pass its Index to Digest to compare the replicas.
func (c *Client) HashState(ctx context.Context, shard holdfast.ShardID) (holdfast.LogPosition, error) {
	result, err := c.submitToShard(ctx, "hash state", shard, &command.HashState{})
	return result.LogPosition, err
}

// Digest returns the hash of a shard's state at a log index, from the member at address. The entry at that index must
// be a HashState command. Digest does not retry. It returns an error of kind holdfast.Unavailable if the member has not
// applied the entry yet, and holdfast.NotFound if the member no longer has the hash.
func (c *Client) Digest(ctx context.Context, address string, shard holdfast.ShardID, index uint64) (hash [32]byte, err error) {
	const op = "digest"
	request := &api.DigestRequest{Shard: uint32(shard), Index: index}
	answer, err := callMember(ctx, c, op, address, api.ClusterClient.Digest, request)
	if err != nil {
		return hash, err
	}
	if copy(hash[:], answer.GetHash()) != len(hash) {
		return hash, &holdfast.Error{Kind: holdfast.Internal, Op: op, Message: "the member returned a hash of the wrong size"}
	}
	return hash, nil
}

// TransferLeadership hands the leadership of a shard to the named member, and waits until that member leads. Commands
// in flight are briefly delayed but not lost.
func (c *Client) TransferLeadership(ctx context.Context, shard holdfast.ShardID, to string) error {
	slow := func(r *readState) { r.serverWait = readTimeout } // the old leader replies only after the handover
	_, err := read(ctx, c, "transfer", shard, []ReadOption{slow}, func(ctx context.Context, conn *grpc.ClientConn, _ api.Consistency) (*api.TransferResponse, error) {
		return api.NewClusterClient(conn).Transfer(ctx, &api.TransferRequest{Shard: uint32(shard), To: to})
	})
	return err
}

// MemberChange is a change of a member's role in the cluster.
type MemberChange uint8

const (
	Promote MemberChange = 1 // a learner that has caught up becomes a voter
	Demote  MemberChange = 2 // a voter becomes a learner
	Remove  MemberChange = 3 // the member leaves the cluster
)

// ChangeMember promotes, demotes or removes the member with this id, in one shard after another. A shard refuses a
// change that would leave it without a working majority. Shards that were already changed are not rolled back. It is
// safe to repeat the call.
func (c *Client) ChangeMember(ctx context.Context, change MemberChange, id string) error {
	const op = "change member"
	routes, err := c.Routes(ctx)
	if err != nil {
		return withOp(op, err)
	}
	for _, shard := range routes.GetShards() {
		_, err := read(ctx, c, op, holdfast.ShardID(shard.GetShard()), nil, func(ctx context.Context, conn *grpc.ClientConn, _ api.Consistency) (*api.ChangeMemberResponse, error) {
			return api.NewClusterClient(conn).ChangeMember(ctx, &api.ChangeMemberRequest{Shard: shard.GetShard(), Change: uint32(change), Id: id})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// AddShard adds a shard to the cluster, waits until it accepts commands, and returns its number. The new shard has the
// same voting members as the directory (shard 0), all of which must be reachable and up to date. AddShard is not
// idempotent: a retry after a holdfast.Unknown error may add a second shard.
func (c *Client) AddShard(ctx context.Context) (holdfast.ShardID, error) {
	const op = "add shard"
	routes, err := c.Routes(ctx)
	if err != nil {
		return 0, withOp(op, err)
	}
	status, err := c.Status(ctx, routes.GetShards()[holdfast.Directory].GetLeaderAddress())
	if err != nil {
		return 0, withOp(op, err)
	}
	add, dir := &command.AddShard{Shard: holdfast.ShardID(len(routes.GetShards()))}, status.GetShards()[holdfast.Directory]
	if add.Shard > holdfast.ShardsMax {
		return 0, withOp(op, invalid("shards", "the cluster has %d, which is the maximum; nothing was changed", holdfast.ShardsMax))
	}
	for _, id := range dir.GetVoters() {
		i := slices.IndexFunc(status.GetMembers(), func(m *api.Member) bool { return m.GetId() == id })
		if i < 0 || !slices.Contains(dir.GetHealthyVoters(), id) {
			return 0, withOp(op, &holdfast.Error{Kind: holdfast.Unavailable, Message: id + " does not answer or has not caught up; nothing was changed: see holdfast cluster health"})
		}
		add.Members = append(add.Members, command.ShardMember{ID: id, Address: status.GetMembers()[i].GetRaftAddress()})
	}
	if _, err := c.submitToShard(ctx, op, holdfast.Directory, add); err != nil {
		return 0, err
	}
	return add.Shard, c.copyRestoreEpoch(ctx, add.Shard)
}

// Drain makes the member at the given address hand over the leadership of all its shards, so that it can be stopped
// without interrupting service. Call it with end=true to allow the member to lead again.
func (c *Client) Drain(ctx context.Context, address string, end bool) error {
	_, err := callMember(ctx, c, "drain", address, api.ClusterClient.Drain, &api.DrainRequest{End: end})
	return err
}

// FinalizeUpgrade completes a rolling upgrade by raising the cluster version to the newest one that the members
// support. Before this call, commands introduced by that version are refused with holdfast.UpgradePending. After it,
// members can no longer be downgraded. It returns an error of kind holdfast.Invalid if a member is unreachable or still
// runs an older build. It is safe to repeat the call.
func (c *Client) FinalizeUpgrade(ctx context.Context) error {
	const op = "finalize upgrade"
	routes, err := c.Routes(ctx)
	if err != nil {
		return withOp(op, err)
	}
	members := slices.DeleteFunc(routes.GetMembers(), func(m *api.Member) bool { return !m.GetReachable() })
	for _, m := range members {
		if status, err := c.Status(ctx, m.GetClientAddress()); err != nil {
			return err
		} else if status.GetClusterVersionMax() < command.RulesVersion {
			return withOp(op, invalid("members", "%s runs the earlier build %s; nothing was changed: upgrade it", m.GetName(), status.GetVersion()))
		}
	}
	// Send the request to every member, so that all switch to the new version at once. If only one were told, the
	// others would follow about a second later.
	for _, m := range members {
		request := &api.FinalizeUpgradeRequest{}
		_, err := callMember(ctx, c, op, m.GetClientAddress(), api.ClusterClient.FinalizeUpgrade, request)
		if err != nil {
			return err
		}
	}
	return nil
}

// Leave tells the member at the given address that it is being removed from the cluster. Without this notice, the
// member would be added back automatically.
func (c *Client) Leave(ctx context.Context, address string) error {
	_, err := callMember(ctx, c, "leave", address, api.ClusterClient.Leave, &api.LeaveRequest{})
	return err
}

// callMember sends one request to a member, without a retry.
func callMember[Q, A any](ctx context.Context, c *Client, op, address string,
	method func(api.ClusterClient, context.Context, *Q, ...grpc.CallOption) (*A, error), request *Q) (*A, error) {
	conn, err := c.conn(address)
	if err != nil {
		return nil, withOp(op, err)
	}
	ctx, cancel := context.WithDeadline(ctx, c.deadline(ctx))
	defer cancel()
	answer, err := method(api.NewClusterClient(conn), ctx, request)
	if err != nil {
		return nil, withOp(op, err)
	}
	return answer, nil
}
