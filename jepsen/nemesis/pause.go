//go:build linux

package nemesis

import (
	"math/rand/v2"
	"time"
)

// pauses are faults that suspend processes and resume them later. A resumed leader does not know that it was replaced.
var pauses = []Fault{
	{Name: "pause-leader", Description: "the leader's process is stopped and continued", SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return pause(f, f.leader(r))
	}},
	{Name: "pause-follower", Description: "a follower's process is stopped and continued", SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return pause(f, f.follower(r))
	}},
	{Name: "pause-all", Description: "every process is stopped and continued", Inject: func(f *Target, _ *rand.Rand) (func() error, error) {
		return pause(f, f.everybody()...)
	}},
	{Name: "leader-storm", Description: "the current leader is stopped for the time of an election, repeatedly", DurationMax: 4 * time.Second, Inject: pauseLeaders},
}

func pause(f *Target, members ...int) (func() error, error) {
	for _, i := range members {
		f.Cluster.Pause(i)
	}
	return func() error {
		for _, i := range members {
			f.Cluster.Resume(i)
		}
		return nil
	}, nil
}

// pauseLeaders repeatedly pauses the current leader, so that leadership changes as often as possible.
func pauseLeaders(f *Target, r *rand.Rand) (func() error, error) {
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			i := f.leader(r)
			f.Cluster.Pause(i)
			time.Sleep(700 * time.Millisecond)
			f.Cluster.Resume(i)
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
