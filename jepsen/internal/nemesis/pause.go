//go:build linux

package nemesis

import (
	"math/rand/v2"
	"time"
)

// pauseFaults are faults that suspend processes and resume them later. A resumed leader does not know that it was
// replaced.
var pauseFaults = []Fault{
	{
		Name:         "pause-leader",
		Description:  "the leader's process is stopped and continued",
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return pause(target, target.leader(r))
		},
	},
	{
		Name:         "pause-follower",
		Description:  "a follower's process is stopped and continued",
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return pause(target, target.follower(r))
		},
	},
	{
		Name:        "pause-all",
		Description: "every process is stopped and continued",
		Inject: func(target *Target, _ *rand.Rand) (func() error, error) {
			return pause(target, target.allMembers()...)
		},
	},
	{
		Name:        "leader-storm",
		Description: "the current leader is stopped for the time of an election, repeatedly",
		DurationMax: 4 * time.Second,
		Inject:      pauseLeaders,
	},
}

func pause(target *Target, members ...int) (func() error, error) {
	for _, i := range members {
		target.Cluster.Pause(i)
	}
	return func() error {
		for _, i := range members {
			target.Cluster.Resume(i)
		}
		return nil
	}, nil
}

// pauseLeaders repeatedly pauses the current leader, so that leadership changes as often as possible.
func pauseLeaders(target *Target, r *rand.Rand) (func() error, error) {
	stop := make(chan struct{})
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			i := target.leader(r)
			target.Cluster.Pause(i)
			time.Sleep(700 * time.Millisecond)
			target.Cluster.Resume(i)
			select {
			case <-stop:
				return
			case <-time.After(200 * time.Millisecond):
			}
		}
	}()
	return func() error {
		close(stop)
		<-stopped
		return nil
	}, nil
}
