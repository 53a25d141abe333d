//go:build linux

package nemesis

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"
)

// voterFaults are faults that wipe a voter after it has acknowledged entries that other nodes lack.
var voterFaults = []Fault{
	{
		Name:        "wiped-voter",
		Description: "the only follower with all entries loses its disk while the leader is stopped",
		LosesData:   true,
		Exclusive:   true,
		DurationMax: 4 * time.Second,
		Unavailable: func(target *Target) error {
			if n := target.Cluster.Members(); n != 3 {
				return fmt.Errorf("needs --nodes 3: with %d nodes others have all entries, too", n)
			}
			return nil
		},
		Inject: wipeVoter,
	},
}

// wipeVoter tests that a node that lost its disk cannot vote. It stops follower A, lets the leader and follower B
// commit more entries, and stops those two as well. Then it wipes B's disk and restarts A and B. If B could vote, they
// would elect a leader that lacks the committed entries. Healing the fault restarts the old leader, which still has
// those entries.
func wipeVoter(target *Target, r *rand.Rand) (heal func() error, err error) {
	leader := target.leader(r)
	others := target.others(leader)
	behind := others[0]
	wiped := others[1]
	if r.IntN(2) == 0 {
		behind, wiped = wiped, behind
	}
	target.Cluster.Kill(behind)
	time.Sleep(time.Second) // let the other two nodes commit entries that the stopped one lacks
	target.Cluster.Kill(leader)
	target.Cluster.Kill(wiped)
	heal = func() error { return target.Cluster.Start(leader) }
	return heal, errors.Join(target.Cluster.Wipe(wiped), target.Cluster.Start(wiped), target.Cluster.Start(behind))
}
