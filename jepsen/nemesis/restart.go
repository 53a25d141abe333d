//go:build linux

package nemesis

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/cluster"
)

// restarts are faults that stop members gracefully and start them again, as an operator would.
var restarts = []Fault{
	{Name: "rolling-restart", Description: "members are stopped and restarted one after the other", DurationMax: time.Second, Exclusive: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		for _, i := range f.shuffled(r) {
			asked := f.Cluster.Stop(i, 10*time.Second)
			if err := f.Cluster.Start(i); err != nil {
				return nothing, err
			}
			if !asked {
				return nothing, fmt.Errorf("%s did not stop in time and was killed", cluster.Name(i))
			}
			if err := f.Cluster.Await(20 * time.Second); err != nil {
				return nothing, err
			}
		}
		return nothing, nil
	}},
	{Name: "stop-leader", Description: "the leader is stopped and restarted", SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		i := f.leader(r)
		if !f.Cluster.Stop(i, 10*time.Second) {
			return func() error { return f.Cluster.Start(i) }, fmt.Errorf("%s did not stop in time and was killed", cluster.Name(i))
		}
		return func() error { return f.Cluster.Start(i) }, nil
	}},
}
