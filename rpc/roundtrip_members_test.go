package rpc_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/rpc"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// testMembers tests the client calls that read node status and routes. The client returns status and routes as
// protobuf messages, so the test converts them back to the server's types before comparing.
func testMembers(t *testing.T, w *wire) {
	reads(t, w, func(n node.Status) []proto.Message { return single(rpc.StatusMessage(n)) },
		func(ctx context.Context, c *client.Client, _ node.Status) (node.Status, error) {
			m, err := admin.Of(c).Status(ctx, "n1")
			return statusOf(m), err
		}, func(n node.Status) node.Status { return n })
	own := newWire(t) // use a separate client, because the fake routes below would break the shared one
	own.customRoutes = true
	own.seen = w.seen
	own.traced = w.traced
	reads(t, own, func(r node.Routes) []proto.Message { return single(rpc.RoutesMessage(r)) },
		func(ctx context.Context, c *client.Client, _ node.Routes) (r node.Routes, err error) {
			m, err := admin.Of(c).Routes(ctx, client.AllowStale())
			r.RestoreEpoch = holdfast.RestoreEpoch(m.GetRestoreEpoch())
			for _, s := range m.GetShards() {
				r.Shards = append(r.Shards, node.Route{Shard: holdfast.ShardID(s.Shard), Leader: s.Leader,
					LeaderAddress: s.LeaderAddress, Term: s.Term, Clock: holdfast.Clock(s.ClockUs)})
			}
			r.Cluster = m.GetCluster()
			r.Node = m.GetNode()
			r.Members = membersOf(m.GetMembers())
			return r, err
		}, func(r node.Routes) node.Routes { return r })
}

func statusOf(m *api.StatusResponse) node.Status {
	n := node.Status{
		Cluster:           m.GetCluster(),
		WaitReason:        m.GetWaiting(),
		NoRoomForShard:    m.GetNoRoomForShard(),
		ID:                m.GetId(),
		Name:              m.GetName(),
		Version:           m.GetVersion(),
		Uptime:            time.Duration(m.GetUptimeMs()) * time.Millisecond,
		Ready:             m.GetReady(),
		WallTime:          time.UnixMilli(m.GetWallMs()),
		Members:           membersOf(m.GetMembers()),
		DiskFreeBytes:     m.GetDiskFreeBytes(),
		DiskLow:           m.GetDiskLow(),
		LastAppend:        time.Duration(m.GetLastAppendUs()) * time.Microsecond,
		ClusterVersion:    uint8(m.GetClusterVersion()),
		ClusterVersionMax: uint8(m.GetClusterVersionMax()),
		AdminAddress:      m.GetAdminAddress(),
		Standalone:        m.GetStandalone(),
	}
	for _, s := range m.GetShards() {
		n.Shards = append(n.Shards, node.ShardStatus{
			Shard:          holdfast.ShardID(s.Shard),
			Role:           s.Role,
			Leader:         s.Leader,
			Term:           s.Term,
			LastIndex:      s.LastIndex,
			CommitIndex:    s.CommitIndex,
			AppliedIndex:   s.AppliedIndex,
			SnapshotIndex:  s.SnapshotIndex,
			Snapshotting:   s.Snapshotting,
			LastContact:    time.Duration(s.LastContactMs) * time.Millisecond,
			Clock:          holdfast.Clock(s.ClockUs),
			Voters:         s.Voters,
			Learners:       s.Learners,
			HealthyVoters:  s.HealthyVoters,
			Suspended:      s.Suspended,
			Holds:          int(s.Holds),
			DedupEntries:   int(s.Remembered),
			HaltReason:     s.Halted,
			QueuedCommands: int(s.QueuedCommands),
			Syncs:          s.Syncs,
			Entries:        s.Entries,
			Commands:       s.Commands,
			Answered:       s.Answered,
			Refused:        s.Refused,
			CommitTime:     time.Duration(s.CommitTimeUs) * time.Microsecond,
		})
	}
	return n
}

func membersOf(members []*api.Member) (all []node.MemberStatus) {
	for _, m := range members {
		all = append(all, node.MemberStatus{ID: m.Id, Name: m.Name, RaftAddress: m.RaftAddress,
			ClientAddress: m.ClientAddress, Reachable: m.Reachable,
			WallOffset: time.Duration(m.WallOffsetMs) * time.Millisecond, Draining: m.Draining, Zone: m.Zone,
			InLeaderZone: m.InLeaderZone})
	}
	return all
}
