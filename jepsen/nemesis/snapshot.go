//go:build linux

package nemesis

import (
	"math/rand/v2"
	"time"
)

// snapshots are faults that force a snapshot transfer, or kill members while they write or receive a snapshot. The
// harness makes members take a snapshot every 2,000 entries, so a stopped member soon needs one to catch up.
var snapshots = []Fault{
	{Name: "lag", Description: "a member is stopped until it needs a snapshot", SingleMember: true, DurationMax: 6 * time.Second, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return kill(f, f.follower(r))
	}},
	{Name: "kill-installer", Description: "a member restarts with an empty disk and is killed while it receives a snapshot", LosesData: true, SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		i := f.follower(r)
		f.Cluster.Kill(i)
		if err := f.Cluster.Wipe(i); err != nil {
			return nothing, err
		}
		wait := time.Duration(r.IntN(400)) * time.Millisecond
		return func() error {
			if err := f.Cluster.Start(i); err != nil {
				return err
			}
			time.Sleep(wait) // so that the kill lands at a random point of startup
			f.Cluster.Kill(i)
			return f.Cluster.Start(i)
		}, nil
	}},
	{Name: "kill-snapshotter", Description: "members are killed in turn, three times a second, whatever they are writing", DurationMax: 4 * time.Second, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return repeatUntilHealed(300*time.Millisecond, func() error {
			i := f.any(r)
			f.Cluster.Kill(i)
			return f.Cluster.Start(i)
		}, nothing)
	}},
}
