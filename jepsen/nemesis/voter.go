//go:build linux

package nemesis

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"
)

// voters are faults that wipe a voter after it has acknowledged entries that other members lack.
var voters = []Fault{
	{Name: "wiped-voter", Description: "the only follower with all entries loses its disk while the leader is stopped", LosesData: true, Exclusive: true, DurationMax: 4 * time.Second,
		Unavailable: func(f *Target) error {
			if n := f.Cluster.Members(); n != 3 {
				return fmt.Errorf("needs --members 3: with %d members others have all entries, too", n)
			}
			return nil
		}, Inject: wipeVoter},
}

// wipeVoter tests that a member that lost its disk cannot vote. It stops follower A, lets the leader and follower B
// commit more entries, and stops those two as well. Then it wipes B's disk and restarts A and B. If B could vote, they
// would elect a leader that lacks the committed entries. Healing the fault restarts the old leader, which still has
// those entries.
func wipeVoter(f *Target, r *rand.Rand) (heal func() error, err error) {
	leader := f.leader(r)
	others := f.others(leader)
	behind, wiped := others[0], others[1]
	if r.IntN(2) == 0 {
		behind, wiped = wiped, behind
	}
	f.Cluster.Kill(behind)
	time.Sleep(time.Second) // let the other two members commit entries that the stopped one lacks
	f.Cluster.Kill(leader)
	f.Cluster.Kill(wiped)
	heal = func() error { return f.Cluster.Start(leader) }
	return heal, errors.Join(f.Cluster.Wipe(wiped), f.Cluster.Start(wiped), f.Cluster.Start(behind))
}
