package rpc

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/directory"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/node/disk"
	"github.com/holdfast-db/holdfast/rpc/api"
	"github.com/holdfast-db/holdfast/rpc/convert"
	"github.com/holdfast-db/holdfast/timezone"
)

// clusterService implements the Cluster service. Routes and Status work without a leader.
type clusterService struct {
	api.UnimplementedClusterServer
	*Server
}

func (s *clusterService) Routes(context.Context, *api.RoutesRequest) (*api.RoutesResponse, error) {
	return routesMessage(s.node.Routes()), nil
}

func routesMessage(r node.Routes) *api.RoutesResponse {
	answer := &api.RoutesResponse{Cluster: r.Cluster, Node: r.Node, Members: memberList(r.Members)}
	for _, route := range r.Shards {
		answer.Shards = append(answer.Shards, &api.Route{Shard: uint32(route.Shard), Leader: route.Leader, LeaderAddress: route.LeaderAddress,
			Term: route.Term, ClockUs: uint64(route.Clock)})
	}
	return answer
}

func (s *clusterService) Status(context.Context, *api.StatusRequest) (*api.StatusResponse, error) {
	return statusMessage(s.node.Status()), nil
}

func statusMessage(n node.Status) *api.StatusResponse {
	answer := &api.StatusResponse{Cluster: n.Cluster, Waiting: n.BootstrapWaitReason, Id: n.ID, Name: n.Name, Version: n.Version,
		UptimeMs: n.Uptime.Milliseconds(), Ready: n.Ready, WallMs: n.WallTime.UnixMilli(), Members: memberList(n.Members),
		DiskFreeBytes: n.DiskFreeBytes, DiskLow: n.DiskLow, LastAppendUs: n.LastAppend.Microseconds(), ZoneData: timezone.Release(),
		ClusterVersion: uint32(n.ClusterVersion), ClusterVersionMax: uint32(n.ClusterVersionMax), AdminAddress: n.AdminAddress}
	for _, g := range n.Shards {
		answer.Shards = append(answer.Shards, &api.ShardStatus{Shard: uint32(g.Shard), Role: g.Role, Leader: g.Leader, Term: g.Term,
			LastIndex: g.LastIndex, CommitIndex: g.CommitIndex, AppliedIndex: g.AppliedIndex, SnapshotIndex: g.SnapshotIndex, Snapshotting: g.Snapshotting, HealthyVoters: g.HealthyVoters,
			LastContactMs: contactMs(g.LastContact), ClockUs: uint64(g.Clock), Voters: g.Voters, Learners: g.Learners,
			Holds: uint64(g.Holds), Remembered: uint64(g.DedupEntries), Halted: g.HaltReason, QueuedCommands: uint64(g.QueuedCommands),
			Syncs: g.Syncs, Entries: g.Entries, Commands: g.Commands,
			Answered: g.Answered, Refused: g.Refused, CommitTimeUs: g.CommitTime.Microseconds()})
	}
	return answer
}

func (s *clusterService) Digest(ctx context.Context, q *api.DigestRequest) (*api.DigestResponse, error) {
	hash, err := s.node.Digest(ctx, holdfast.ShardID(q.GetShard()), q.GetIndex())
	if err != nil {
		return nil, err
	}
	return &api.DigestResponse{Index: q.GetIndex(), Hash: hash[:]}, nil
}

func (s *clusterService) Users(ctx context.Context, q *api.UsersRequest) (*api.UsersResponse, error) {
	var users []holdfast.User
	if _, err := s.node.ReadDirectory(ctx, false, func(m *directory.Machine) { users = m.Users() }); err != nil {
		return nil, err
	}
	if caller, ok := callerOf(ctx); ok && caller.User.Role != holdfast.NoRole {
		q.Organization = caller.User.Organization
	}
	return convert.Users(users, q), nil
}

func (s *clusterService) ChangeMember(ctx context.Context, q *api.ChangeMemberRequest) (*api.ChangeMemberResponse, error) {
	change := node.MemberChange(q.GetChange())
	if q.GetId() == "" || change < node.Promote || change > node.Remove {
		return nil, &holdfast.Error{Kind: holdfast.Invalid, Op: "change member", Field: "id", Message: "a member's id and a known change are required"}
	}
	return &api.ChangeMemberResponse{}, s.node.ChangeMember(ctx, holdfast.ShardID(q.GetShard()), change, q.GetId())
}

func (s *clusterService) Drain(_ context.Context, q *api.DrainRequest) (*api.DrainResponse, error) {
	s.node.Drain(!q.GetEnd())
	return &api.DrainResponse{}, nil
}

func (s *clusterService) FinalizeUpgrade(context.Context, *api.FinalizeUpgradeRequest) (*api.FinalizeUpgradeResponse, error) {
	return &api.FinalizeUpgradeResponse{}, s.node.FinalizeUpgrade()
}

func (s *clusterService) Leave(ctx context.Context, _ *api.LeaveRequest) (*api.LeaveResponse, error) {
	return &api.LeaveResponse{}, s.node.Leave(ctx)
}

func (s *clusterService) Transfer(ctx context.Context, q *api.TransferRequest) (*api.TransferResponse, error) {
	if q.GetTo() == "" || len(q.GetTo()) > holdfast.NameBytesMax {
		return nil, &holdfast.Error{Kind: holdfast.Invalid, Op: "transfer", Field: "to", Message: "the target member's name is required"}
	}
	if err := s.node.TransferLeadership(ctx, holdfast.ShardID(q.GetShard()), q.GetTo()); err != nil {
		return nil, err
	}
	return &api.TransferResponse{}, nil
}

// backupPartBytes is the size of the chunks in which Backup streams its data.
const backupPartBytes = 256 << 10

func (s *clusterService) Backup(q *api.BackupRequest, stream grpc.ServerStreamingServer[api.BackupPart]) error {
	files, err := s.node.Backup(stream.Context(), holdfast.ShardID(q.GetShard()), q.GetSince(), q.GetIndex())
	if err != nil {
		return err
	}
	defer files.Close()
	out := bufio.NewWriterSize(partWriter{stream}, backupPartBytes)
	if err := files.WriteTar(out); errors.Is(err, disk.ErrDamaged) {
		return &holdfast.Error{Kind: holdfast.Internal, Shard: holdfast.ShardID(q.GetShard()),
			Message: fmt.Sprintf("this member's archive of shard %d cannot be used: %v", q.GetShard(), err)}
	} else if err != nil {
		return err
	}
	return out.Flush()
}

// partWriter is an io.Writer that sends its data as BackupPart messages.
type partWriter struct {
	stream grpc.ServerStreamingServer[api.BackupPart]
}

func (w partWriter) Write(b []byte) (int, error) {
	for part := range slices.Chunk(b, backupPartBytes) {
		if err := w.stream.Send(&api.BackupPart{Data: part}); err != nil {
			return 0, err
		}
	}
	return len(b), nil
}

func memberList(members []node.MemberStatus) []*api.Member {
	var all []*api.Member
	for _, m := range members {
		all = append(all, &api.Member{Id: m.ID, Name: m.Name, RaftAddress: m.RaftAddress, ClientAddress: m.ClientAddress, Reachable: m.Reachable,
			WallOffsetMs: m.WallOffset.Milliseconds(), Draining: m.Draining, Zone: m.Zone})
	}
	return all
}

// contactMs converts the time since the last contact with the leader to milliseconds. It returns -1 if there has been
// no contact.
func contactMs(d time.Duration) int64 {
	if d < 0 {
		return -1
	}
	return d.Milliseconds()
}
