package node

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/node/admission"
	"github.com/holdfast-db/holdfast/node/outbox"
)

// This file serves the settlement workers, which execute effects: jobs outside the cluster, such as captures and
// refunds. A worker leases effects from each shard's leader, and asks the leader of shard 0 for permits to call the
// payment provider. A leader keeps both only in memory, and forgets them when it loses leadership.

// lockLeaderState locks and returns the leases and permits granted since this node last became leader. The caller must
// unlock the result's mu. It fails if this node is not the leader.
func (g *group) lockLeaderState() (*leaderState, error) {
	epoch, err := g.proposer.servingEpoch()
	if err != nil {
		return nil, err
	}
	o := &g.leaderState
	o.mu.Lock()
	if o.leaderEpoch != epoch {
		o.leaderEpoch = epoch
		o.leases.Clear()
		o.budgets.Clear()
		o.latencyReports = admission.Reports{}
	}
	return o, nil
}

// LeasedEffects is the result of Lease: the effects (jobs such as captures and refunds) that a worker should execute.
type LeasedEffects struct {
	LogPosition  holdfast.LogPosition
	Cluster      string
	RestoreEpoch holdfast.RestoreEpoch
	ValidFor     time.Duration // how long the worker may keep the effects
	Effects      []fsm.EffectView
}

// leaseRetryInterval is the minimum time between two searches for work while a call of Lease is waiting. Without it, a
// busy shard would search after every applied entry.
const leaseRetryInterval = 20 * time.Millisecond

// LeaseEffects reserves effects (jobs such as captures and refunds) for the calling worker, the most urgent first. It also
// ends the worker's leases on effects that it has finished. If no effect is due, Lease waits for one, or returns an
// empty list when ctx ends. Leases are not stored in the log; see outbox.Leases.
func (n *Node) LeaseEffects(ctx context.Context, shard holdfast.ShardID, q outbox.LeaseRequest) (LeasedEffects, error) {
	g, err := n.group(shard)
	if err != nil {
		return LeasedEffects{}, err
	}
	if shard == holdfast.Directory {
		return LeasedEffects{}, invalid("shard", "the directory has no effects")
	}
	for {
		moving := g.applier.progress.changed()
		given, err := g.leaseEffects(q)
		given.Cluster = n.storage.Identity().Cluster
		if err != nil || len(given.Effects) > 0 || q.NewLeasesMax <= 0 {
			return given, err
		}
		select {
		case <-moving:
		case <-ctx.Done():
		}
		if sleep(ctx, leaseRetryInterval, nil) != nil {
			return given, nil
		}
	}
}

// leaseEffects leases the effects that are due now to the worker that sent q. It does not wait for more.
func (g *group) leaseEffects(q outbox.LeaseRequest) (given LeasedEffects, err error) {
	o, err := g.lockLeaderState()
	if err != nil {
		return given, err
	}
	defer o.mu.Unlock()
	given.ValidFor = outbox.LeaseTTL
	given.LogPosition, err = g.applier.withMachine(func(m machine) {
		seats := m.(salesMachine).Machine
		given.RestoreEpoch, _ = seats.RestoreEpoch()
		given.Effects = o.leases.LeaseDueEffects(seats, g.clock.Monotonic(), q)
	})
	return given, err
}

// withLeaderState calls use with the locked grants of a shard and with Clock.Monotonic. It fails if this node is not the
// shard's leader.
func (n *Node) withLeaderState(shard holdfast.ShardID, use func(o *leaderState, now time.Duration)) error {
	g, err := n.group(shard)
	if err != nil {
		return err
	}
	o, err := g.lockLeaderState()
	if err != nil {
		return err
	}
	defer o.mu.Unlock()
	use(o, g.clock.Monotonic())
	return nil
}

// PaymentAccounts returns the payment accounts of the settlement workers that recently asked this shard for work. The
// list is empty unless this node leads the shard.
func (n *Node) PaymentAccounts(shard holdfast.ShardID) (accounts []holdfast.PaymentAccount) {
	_ = n.withLeaderState(shard, func(o *leaderState, now time.Duration) { accounts = o.leases.Accounts(now) })
	return accounts
}

// GrantPermits gives a worker permission to call a payment provider: see outbox.Budgets. This node must lead the directory.
func (n *Node) GrantPermits(q outbox.PermitRequest) (given outbox.PermitGrant, err error) {
	err = n.withLeaderState(holdfast.Directory, func(o *leaderState, now time.Duration) { given = o.budgets.Grant(now, q) })
	return given, err
}

// Cluster returns the name of the node's cluster; empty while there is none.
func (n *Node) Cluster() string { return n.storage.Identity().Cluster }
