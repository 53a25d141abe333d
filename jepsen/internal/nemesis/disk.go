//go:build linux

package nemesis

import (
	"errors"
	"math/rand/v2"

	"github.com/holdfast-db/holdfast/jepsen/internal/cluster"
)

// diskFaults are faults that fill a node's disk. Each node needs a file system of its own.
var diskFaults = []Fault{
	{
		Name:         "disk-low",
		Description:  "a node has 200 MiB of free disk space: it refuses holds and accepts sales",
		Unavailable:  needsOwnDisk,
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return fill(target, target.leader(r), 200<<20)
		},
	},
	{Name: "disk-full", Description: "a node has no free disk space", Unavailable: needsOwnDisk, SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return fill(target, target.randomMember(r), 0)
		}},
}

func needsOwnDisk(target *Target) error {
	if !target.Cluster.HasSeparateDisks() {
		return errors.New("needs a file system for each node: root and mkfs.ext4")
	}
	return nil
}

// fill fills node i's disk until only the given number of bytes is free. The node is allowed to exit as a result.
func fill(target *Target, i int, freeBytes uint64) (func() error, error) {
	target.Cluster.AllowExit(i)
	return func() error { return target.Cluster.UnfillDisk(i) }, target.Cluster.FillDisk(i, freeBytes)
}

// syncFaults are faults that use strace to make a node's fsync calls slow or fail.
var syncFaults = []Fault{
	{
		Name:         "slow-sync",
		Description:  "every sync of the leader takes 30 ms longer",
		Unavailable:  needsTracer,
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return injectIntoSyncs(target, target.leader(r), "delay_exit=30000")
		},
	},
	{
		Name:         "failing-sync",
		Description:  "syncs of a node fail with EIO: it must stop and not rely on a later sync",
		Unavailable:  needsTracer,
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return injectIntoSyncs(target, target.randomMember(r), "error=EIO:when=1+3")
		},
	},
	{
		Name:         "stuck-sync",
		Description:  "one sync of the leader takes four seconds: another node must lead long before",
		Unavailable:  needsTracer,
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return injectIntoSyncs(target, target.leader(r), "delay_enter=4000000:when=5")
		},
	},
}

func needsTracer(*Target) error { return cluster.CheckTracing() }

func injectIntoSyncs(target *Target, i int, inject string) (func() error, error) {
	if !target.Cluster.Running(i) { // another fault has stopped the node, so there is no process to trace
		return noHeal, nil
	}
	target.Cluster.AllowExit(i)
	t, err := target.Cluster.Trace(i, inject)
	if err != nil {
		return noHeal, err
	}
	return func() error {
		t.Stop()
		return nil
	}, nil
}
