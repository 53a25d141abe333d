package rpc_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/convert"
	"github.com/holdfast-db/holdfast/internal/outbox"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/plumbing"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/rpc"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// testMembers tests the client calls that read node status, users and routes. The client returns status and routes as
// protobuf messages, so the test converts them back to the server's types before comparing.
func testMembers(t *testing.T, w *wire) {
	reads(t, w, func(n node.Status) []proto.Message { return single(rpc.StatusMessage(n)) },
		func(ctx context.Context, c *client.Client, _ node.Status) (node.Status, error) {
			m, err := admin.Of(c).Status(ctx, "n1")
			return statusOf(m), err
		}, func(n node.Status) node.Status { return n })
	reads(t, w, func(all []holdfast.User) []proto.Message { return single(convert.Users(all, &api.UsersRequest{})) },
		func(ctx context.Context, c *client.Client, _ []holdfast.User) ([]holdfast.User, error) {
			return c.Users(ctx, "o")
		},
		func(all []holdfast.User) []holdfast.User { return all })
	reads(t, w, func(all []holdfast.User) []proto.Message { return single(convert.Users(all, &api.UsersRequest{})) },
		func(ctx context.Context, c *client.Client, _ []holdfast.User) ([]holdfast.User, error) {
			return c.UsersByMail(ctx, "a@b")
		}, func(all []holdfast.User) []holdfast.User { return all })
	own := newWire(t) // use a separate client, because the fake routes below would break the shared one
	own.customRoutes, own.seen, own.traced = true, w.seen, w.traced
	reads(t, own, func(r node.Routes) []proto.Message { return single(rpc.RoutesMessage(r)) },
		func(ctx context.Context, c *client.Client, _ node.Routes) (r node.Routes, err error) {
			m, err := admin.Of(c).Routes(ctx, client.AllowStale())
			for _, s := range m.GetShards() {
				r.Shards = append(r.Shards, node.Route{Shard: holdfast.ShardID(s.Shard), Leader: s.Leader,
					LeaderAddress: s.LeaderAddress, Term: s.Term, Clock: holdfast.Clock(s.ClockUs)})
			}
			r.Cluster, r.Node, r.Members = m.GetCluster(), m.GetNode(), membersOf(m.GetMembers())
			return r, err
		}, func(r node.Routes) node.Routes { return r })
}

func statusOf(m *api.StatusResponse) node.Status {
	n := node.Status{Cluster: m.GetCluster(), BootstrapWaitReason: m.GetWaiting(), ID: m.GetId(), Name: m.GetName(),
		Version: m.GetVersion(), Uptime: time.Duration(m.GetUptimeMs()) * time.Millisecond, Ready: m.GetReady(),
		WallTime: time.UnixMilli(m.GetWallMs()), Members: membersOf(m.GetMembers()), DiskFreeBytes: m.GetDiskFreeBytes(),
		DiskLow: m.GetDiskLow(), LastAppend: time.Duration(m.GetLastAppendUs()) * time.Microsecond,
		ClusterVersion: uint8(m.GetClusterVersion()), ClusterVersionMax: uint8(m.GetClusterVersionMax()), AdminAddress: m.GetAdminAddress()}
	for _, s := range m.GetShards() {
		n.Shards = append(n.Shards, node.ShardStatus{Shard: holdfast.ShardID(s.Shard), Role: s.Role, Leader: s.Leader,
			Term: s.Term, LastIndex: s.LastIndex, CommitIndex: s.CommitIndex, AppliedIndex: s.AppliedIndex,
			SnapshotIndex: s.SnapshotIndex, Snapshotting: s.Snapshotting,
			LastContact: time.Duration(s.LastContactMs) * time.Millisecond, Clock: holdfast.Clock(s.ClockUs),
			Voters: s.Voters, Learners: s.Learners, HealthyVoters: s.HealthyVoters, Holds: int(s.Holds), DedupEntries: int(s.Remembered),
			HaltReason: s.Halted, QueuedCommands: int(s.QueuedCommands), Syncs: s.Syncs, Entries: s.Entries,
			Commands: s.Commands, Answered: s.Answered, Refused: s.Refused, CommitTime: time.Duration(s.CommitTimeUs) * time.Microsecond})
	}
	return n
}

func membersOf(members []*api.Member) (all []node.MemberStatus) {
	for _, m := range members {
		all = append(all, node.MemberStatus{ID: m.Id, Name: m.Name, RaftAddress: m.RaftAddress,
			ClientAddress: m.ClientAddress, Reachable: m.Reachable,
			WallOffset: time.Duration(m.WallOffsetMs) * time.Millisecond, Draining: m.Draining, Zone: m.Zone})
	}
	return all
}

// testWorkers checks the requests and responses of two calls that settlement workers make: fetching tasks from the
// outbox, and asking for a share of the payment provider's rate limit.
func testWorkers(t *testing.T, w *wire) {
	type lease struct {
		Q     client.LeaseRequest
		Given node.LeasedEffects
	}
	type leased struct {
		Query outbox.LeaseRequest
		Wait  time.Duration
		Lease client.Lease
	}
	reads(t, w, func(f lease) []proto.Message { return single(rpc.LeaseMessage(f.Given)) },
		func(ctx context.Context, c *client.Client, f lease) (got leased, err error) {
			if got.Lease, err = c.LeaseEffects(ctx, f.Q); err == nil {
				q := w.question().(*api.LeaseRequest)
				got.Wait = time.Duration(q.GetWaitMs()) * time.Millisecond
				got.Query, err = convert.LeaseQuery(q)
			}
			return got, err
		}, func(f lease) leased {
			want := leased{Query: outbox.LeaseRequest{Worker: f.Q.Worker, Sequence: f.Q.Sequence, Account: f.Q.Account,
				Mode: f.Q.Mode, NewLeasesMax: f.Q.Max, InProgress: f.Q.InProgress}, Wait: f.Q.Wait,
				Lease: client.Lease{ClusterIdentity: client.ClusterIdentity{Cluster: f.Given.Cluster,
					RestoreEpoch: f.Given.RestoreEpoch}, Effects: effectsOf(f.Q.Shard, f.Given.Effects),
					ValidFor: f.Given.ValidFor, LogPosition: logPositionOf(f.Given.LogPosition)}}
			for _, kind := range f.Q.Kinds {
				want.Query.KindsMask |= 1 << kind
			}
			return want
		})
	type grant struct {
		Q     plumbing.GrantRequest
		Given outbox.PermitGrant
	}
	type granted struct {
		Ask   outbox.PermitRequest
		Grant plumbing.Grant
	}
	reads(t, w, func(f grant) []proto.Message { return single(convert.GrantAnswer(f.Given)) },
		func(ctx context.Context, c *client.Client, f grant) (got granted, err error) {
			if got.Grant, err = plumbing.Of(c).RequestPermits(ctx, f.Q); err == nil {
				got.Ask, err = convert.GrantQuery(w.question().(*api.GrantRequest))
			}
			return got, err
		}, func(f grant) granted {
			return granted{outbox.PermitRequest{Account: f.Q.Account, Limits: payment.RateLimits{ReadsPerSecond: f.Q.ReadsPerSecond,
				WritesPerSecond: f.Q.WritesPerSecond, Burst: f.Q.Burst},
				Want: payment.Permits{f.Q.Want[0], f.Q.Want[1]}, Unused: payment.Permits{f.Q.Unused[0], f.Q.Unused[1]},
				RateLimited: f.Q.RateLimited},
				plumbing.Grant{Permits: f.Given.Permits[:], ValidFor: f.Given.ValidFor, RetryAfter: f.Given.RetryAfter}}
		})
}
