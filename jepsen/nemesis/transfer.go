//go:build linux

package nemesis

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/cluster"
)

// transfers are leadership transfers requested by an operator.
var transfers = []Fault{
	{Name: "transfer", Description: "leadership is transferred by command", SingleMember: true, DurationMax: time.Second, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return nothing, transfer(f, cluster.Shard, f.follower(r))
	}},
	{Name: "transfer-storm", Description: "leadership of every shard is transferred by command, ten times a second, to random members", DurationMax: 4 * time.Second,
		Inject: func(f *Target, r *rand.Rand) (func() error, error) {
			return repeatUntilHealed(100*time.Millisecond, func() error {
				return errors.Join(transfer(f, cluster.Shard, f.any(r)), transfer(f, holdfast.Directory, f.any(r)))
			}, nothing)
		}},
}

const transferTimeout = 2 * time.Second

// transfer requests one transfer. During other faults it may fail.
func transfer(f *Target, shard holdfast.ShardID, to int) error {
	ctx, cancel := context.WithTimeout(context.Background(), transferTimeout)
	defer cancel()
	err := f.Cluster.Client().Transfer(ctx, shard, cluster.Name(to))
	switch holdfast.KindOf(err) {
	case holdfast.Unavailable, holdfast.NotLeader, holdfast.Unknown, holdfast.Overloaded, holdfast.Halted:
		return nil
	case holdfast.NotFound, holdfast.Invalid: // the target has restarted with an empty disk, and is a learner or unknown
		if !f.Cluster.Running(to) || !f.Cluster.AllVoters() {
			return nil
		}
	}
	return err
}
