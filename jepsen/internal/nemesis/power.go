//go:build linux

package nemesis

import (
	"math/rand/v2"
	"time"
)

// powerFaults are faults that simulate a power cut: the node's process ends, and a random part of its unsynced data
// is lost. Merely killing the process would lose no data, because the kernel would still write it to disk.
var powerFaults = []Fault{
	{
		Name:         "power-cut-one",
		Description:  "a node loses power, and unsynced data",
		Unavailable:  needsCrashFS,
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return cutPower(target, r, target.randomMember(r))
		},
	},
	{
		Name:         "power-cut-leader",
		Description:  "the leader loses power, and unsynced data",
		Unavailable:  needsCrashFS,
		SingleMember: true,
		Inject:       func(target *Target, r *rand.Rand) (func() error, error) { return cutPower(target, r, target.leader(r)) },
	},
	{
		Name:        "power-cut-all",
		Description: "all nodes lose power at the same time, and unsynced data",
		Unavailable: needsCrashFS,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return cutPower(target, r, target.shuffled(r)...)
		},
	},
	{
		Name:         "power-cut-starting",
		Description:  "a node is killed and loses power while it restarts, when not all of its data is durable",
		Unavailable:  needsCrashFS,
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			i := target.randomMember(r)
			target.Cluster.Kill(i)
			if err := target.Cluster.Start(i); err != nil {
				return noHeal, err
			}
			// Wait a random time, so that the power fails at a random point of the node's startup.
			time.Sleep(time.Duration(r.IntN(300)) * time.Millisecond)
			return cutPower(target, r, i)
		},
	},
}

func needsCrashFS(target *Target) error { return target.Cluster.CheckPowerCuts() }

// diskOperationsMax is the maximum number of disk operations that a node performs between the start of the fault and
// the power cut. One write to the Raft log takes about five.
const diskOperationsMax = 12

func cutPower(target *Target, r *rand.Rand, members ...int) (func() error, error) {
	err := target.Cluster.CutPower(members, 1+r.IntN(diskOperationsMax), r.Uint64())
	return func() error { return start(target, members) }, err
}
