//go:build linux

package nemesis

import (
	"errors"
	"math/rand/v2"
)

// killFaults are faults that kill processes. Every command that the cluster has acknowledged must survive them.
var killFaults = []Fault{
	{
		Name:         "kill-leader",
		Description:  "the leader's process is killed and restarted",
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return kill(target, target.leader(r))
		},
	},
	{
		Name:         "kill-follower",
		Description:  "a follower's process is killed and restarted",
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return kill(target, target.follower(r))
		},
	},
	{
		Name:        "kill-majority",
		Description: "a majority is killed at the same time",
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return kill(target, target.shuffled(r)[:target.Cluster.Members()/2+1]...)
		},
	},
	{
		Name:        "kill-all",
		Description: "every process is killed at the same time",
		Inject: func(target *Target, _ *rand.Rand) (func() error, error) {
			return kill(target, target.allMembers()...)
		},
	},
}

func kill(target *Target, members ...int) (func() error, error) {
	for _, i := range members {
		target.Cluster.Kill(i)
	}
	return func() error { return start(target, members) }, nil
}

func start(target *Target, members []int) (err error) {
	for _, i := range members {
		err = errors.Join(err, target.Cluster.Start(i))
	}
	return err
}
