package node

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/admission"
	"github.com/holdfast-db/holdfast/internal/cluster/outbox"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file serves the frontends' workers, which execute effects: tasks outside the cluster, such as captures and
// refunds. A worker leases (reserves) effects from each shard's leader, so that no other worker runs them at the same
// time. It also asks the leader of shard 0 for permits to call the payment provider, so that all workers together stay
// within the provider's rate limit. Leases and permits exist only in the leader's memory.

// lockLeaderState locks and returns g.leaderState, after clearing any data from an earlier leadership. The caller must
// unlock its mu field. lockLeaderState fails if this node is not serving as leader.
func (g *group) lockLeaderState() (*leaderState, error) {
	epoch, err := g.proposer.servingEpoch()
	if err != nil {
		return nil, err
	}
	state := &g.leaderState
	state.mu.Lock()
	if state.leaderEpoch != epoch {
		state.leaderEpoch = epoch
		state.leases.Clear()
		state.budgets.Clear()
		state.activities = outbox.Activities{}
		state.latencyReports = admission.Reports{}
	}
	return state, nil
}

// leaseTime returns the time by which leases, permits and latency reports expire. They are timeouts of other programs,
// so like all timeouts they do not use the node's Clock.
func (g *group) leaseTime() time.Duration { return time.Since(g.createdAt) }

// leaseRetryInterval is the minimum time between two searches of the outbox while LeaseEffects is waiting for work.
// Without this limit, a busy shard would search after every applied log entry.
const leaseRetryInterval = 20 * time.Millisecond

// LeaseEffects reserves effects (jobs such as captures and refunds) for the calling worker, the most urgent first. It
// also ends the worker's leases on effects that it has finished. If no effect is due, it waits for one, or returns an
// empty list when ctx ends. Leases are not stored in the log; see outbox.Leases.
func (n *Node) LeaseEffects(
	ctx context.Context, shard holdfast.ShardID, request query.LeaseRequest,
) (query.Lease, error) {
	g, err := n.group(shard)
	if err != nil {
		return query.Lease{}, err
	}
	if shard == holdfast.Directory {
		return query.Lease{}, invalid("shard", "the directory has no effects")
	}
	if request.Max <= 0 { // the worker only gives effects back, so wake those that wait
		defer g.applier.progress.notify()
	}
	for {
		applied := g.applier.progress.changed()
		leased, err := g.leaseEffects(request)
		leased.Cluster = n.storage.Identity().Cluster
		if err != nil || len(leased.Effects) > 0 || request.Max <= 0 {
			return leased, err
		}
		select {
		case <-applied:
		case <-ctx.Done():
		}
		if sleep(ctx, leaseRetryInterval, nil) != nil {
			return leased, nil
		}
	}
}

// leaseEffects leases the effects that are due now to the requesting worker. It does not wait for more.
func (g *group) leaseEffects(request query.LeaseRequest) (leased query.Lease, err error) {
	state, err := g.lockLeaderState()
	if err != nil {
		return leased, err
	}
	defer state.mu.Unlock()
	leased.ValidFor = outbox.LeaseTTL
	leased.LogPosition, err = g.applier.withMachine(func(m machine) {
		sales := m.(salesMachine).Machine
		// No money moves while the restored records may lack what the provider has done.
		suspended := false
		if leased.RestoreEpoch, suspended = sales.RestoreEpoch(); suspended {
			request.Max = 0
		}
		leased.Effects = state.leases.LeaseDueEffects(sales, g.leaseTime(), request)
	})
	return leased, err
}

// withLeaderState locks a shard's leaderState, and passes it to the callback together with the monotonic time. It fails
// if this node is not the shard's leader.
func (n *Node) withLeaderState(shard holdfast.ShardID, use func(state *leaderState, now time.Duration)) error {
	g, err := n.group(shard)
	if err != nil {
		return err
	}
	state, err := g.lockLeaderState()
	if err != nil {
		return err
	}
	defer state.mu.Unlock()
	use(state, g.leaseTime())
	return nil
}

// PaymentAccounts returns the payment provider accounts of the frontends that recently asked this shard for captures
// and refunds to run. The list is empty unless this node leads the shard.
func (n *Node) PaymentAccounts(shard holdfast.ShardID) (accounts []holdfast.PaymentAccount) {
	_ = n.withLeaderState(shard, func(state *leaderState, now time.Duration) { accounts = state.leases.Accounts(now) })
	return accounts
}

// GrantPermits tells a frontend's worker how many calls it may make to a payment provider without exceeding the
// provider's rate limit: see outbox.Budgets. This node must lead the directory (shard 0), which keeps
// these budgets.
func (n *Node) GrantPermits(request outbox.PermitRequest) (grant outbox.PermitGrant, err error) {
	err = n.withLeaderState(holdfast.Directory, func(state *leaderState, now time.Duration) {
		grant = state.budgets.Grant(now, request)
	})
	return grant, err
}

// ShareActivity records what a worker has seen of a payment account, and returns what all have: see outbox.Activities.
// This node must lead the directory.
func (n *Node) ShareActivity(report query.ActivityReport) (shared query.Activity, err error) {
	err = n.withLeaderState(holdfast.Directory, func(state *leaderState, now time.Duration) {
		shared = state.activities.Share(now, report)
	})
	return shared, err
}

// Cluster returns the id of the node's cluster. It is empty until the node has joined one.
func (n *Node) Cluster() string { return n.storage.Identity().Cluster }
