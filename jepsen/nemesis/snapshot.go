//go:build linux

package nemesis

import (
	"math/rand/v2"
	"time"
)

// snapshots are faults that interrupt a snapshot transfer. A member is stopped until the others have truncated their
// logs, so that it needs a snapshot, and it or the sender is killed during the transfer. The harness has members make
// snapshots every 2,000 entries, which is often.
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
			time.Sleep(wait) // hit a random point of its startup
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
