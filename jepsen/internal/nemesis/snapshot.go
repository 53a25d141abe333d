//go:build linux

package nemesis

import (
	"math/rand/v2"
	"time"
)

// snapshotFaults are faults that force a snapshot transfer, or kill nodes while they write or receive a snapshot. The
// harness makes nodes take a snapshot every 2,000 entries, so a stopped node soon needs one to catch up.
var snapshotFaults = []Fault{
	{
		Name:         "lag",
		Description:  "a node is stopped until it needs a snapshot",
		SingleMember: true,
		DurationMax:  6 * time.Second,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return kill(target, target.follower(r))
		},
	},
	{
		Name:         "kill-installer",
		Description:  "a node restarts with an empty disk and is killed while it receives a snapshot",
		LosesData:    true,
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			i := target.follower(r)
			target.Cluster.Kill(i)
			if err := target.Cluster.Wipe(i); err != nil {
				return noHeal, err
			}
			wait := time.Duration(r.IntN(400)) * time.Millisecond
			return func() error {
				if err := target.Cluster.Start(i); err != nil {
					return err
				}
				time.Sleep(wait) // so that the kill lands at a random point of startup
				target.Cluster.Kill(i)
				return target.Cluster.Start(i)
			}, nil
		},
	},
	{
		Name:        "kill-snapshotter",
		Description: "nodes are killed in turn, three times a second, whatever they are writing",
		DurationMax: 4 * time.Second,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return repeatUntilHealed(300*time.Millisecond, func() error {
				i := target.randomMember(r)
				target.Cluster.Kill(i)
				return target.Cluster.Start(i)
			}, noHeal)
		},
	},
}
