//go:build linux

package nemesis

import (
	"errors"
	"math/rand/v2"
)

// kills are faults that kill processes. Everything that was acknowledged must survive.
var kills = []Fault{
	{Name: "kill-leader", Description: "the leader's process is killed and restarted", SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return kill(f, f.leader(r))
	}},
	{Name: "kill-follower", Description: "a follower's process is killed and restarted", SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return kill(f, f.follower(r))
	}},
	{Name: "kill-majority", Description: "a majority is killed at the same time", Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return kill(f, f.shuffled(r)[:f.Cluster.Members()/2+1]...)
	}},
	{Name: "kill-all", Description: "every process is killed at the same time", Inject: func(f *Target, _ *rand.Rand) (func() error, error) {
		return kill(f, f.everybody()...)
	}},
}

func kill(f *Target, members ...int) (func() error, error) {
	for _, i := range members {
		f.Cluster.Kill(i)
	}
	return func() error { return start(f, members) }, nil
}

func start(f *Target, members []int) (err error) {
	for _, i := range members {
		err = errors.Join(err, f.Cluster.Start(i))
	}
	return err
}
