//go:build linux

// Package nemesis injects faults into a cluster while clients use it. ("Nemesis" is Jepsen's name for this part.) To
// add a fault, write a Fault value and add it to All. A fault does not verify the cluster's reaction; package check
// does that, using the answers that clients received.
package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/cluster"
)

// Fault is one kind of fault.
type Fault struct {
	Name        string
	Description string // a short sentence for reports
	// Unavailable returns an error if the fault cannot be injected on this machine. If the field is nil, the fault can
	// always be injected.
	Unavailable func(*Target) error
	// Inject starts the fault and returns a function that ends it. After that the cluster must recover by itself.
	Inject func(target *Target, r *rand.Rand) (heal func() error, err error)
	// DurationMax is the fault's maximum duration; the minimum is half of that. It defaults to DurationDefault.
	DurationMax time.Duration
	// SingleMember is true if the fault affects only one node or link of a cluster of three, or the clients' links to
	// some nodes, so the cluster must keep serving.
	SingleMember bool
	// LosesData is true if a node may lose its data and restart as a learner (a node without a vote). Schedule then
	// runs the CLI command that makes it a voter again. Until then, losing a second node could leave the cluster
	// without a quorum.
	LosesData bool
	// Exclusive is true if the fault needs an otherwise healthy cluster, so no other fault is injected with it.
	Exclusive bool
}

const DurationDefault = 2 * time.Second

// All returns all faults.
func All() []Fault {
	return slices.Concat(killFaults, pauseFaults, partitionFaults, linkFaults, clockFaults, diskFaults, syncFaults,
		corruptionFaults, voterFaults, powerFaults, restartFaults, transferFaults, maintenanceFaults, snapshotFaults,
		shopFaults, attackFaults)
}

// IsOutage reports whether the fault only stops nodes or cuts them off, and changes neither their data nor their votes.
func (f Fault) IsOutage() bool {
	outages := slices.Concat(killFaults, pauseFaults, partitionFaults)
	return slices.ContainsFunc(outages, func(o Fault) bool { return o.Name == f.Name })
}

// Target is the cluster into which faults are injected.
type Target struct {
	Cluster *cluster.Cluster
	Shop    *cluster.Shop // nil if no workload needs frontends
	// Buy makes one whole purchase at a frontend, with retries. It is nil if Shop is.
	Buy func() error
	// DamagedArchives is the set of nodes whose archives a fault has damaged. For these nodes, "holdfast archive
	// verify" is allowed to fail.
	DamagedArchives map[int]bool
}

func (target *Target) others(i int) (others []int) {
	for j := range target.Cluster.Members() {
		if j != i {
			others = append(others, j)
		}
	}
	return others
}

// randomShard returns one of the shards that store events.
func (target *Target) randomShard(r *rand.Rand) holdfast.ShardID {
	return 1 + holdfast.ShardID(r.IntN(int(target.Cluster.LastShard())))
}

// leader returns the leader of a random shard, or any node if it has none.
func (target *Target) leader(r *rand.Rand) int { return target.leaderOf(target.randomShard(r), r) }

func (target *Target) leaderOf(shard holdfast.ShardID, r *rand.Rand) int {
	if i := target.Cluster.Leader(shard); i >= 0 {
		return i
	}
	return target.randomMember(r)
}

func (target *Target) follower(r *rand.Rand) int {
	others := target.others(target.leader(r))
	return others[r.IntN(len(others))]
}

func (target *Target) randomMember(r *rand.Rand) int { return r.IntN(target.Cluster.Members()) }

func (target *Target) allMembers() (all []int) {
	for i := range target.Cluster.Members() {
		all = append(all, i)
	}
	return all
}

// shuffled returns all nodes in random order.
func (target *Target) shuffled(r *rand.Rand) []int { return r.Perm(target.Cluster.Members()) }

// noHeal is the heal function of a fault that leaves nothing to undo.
func noHeal() error { return nil }
