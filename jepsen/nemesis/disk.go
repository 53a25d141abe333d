//go:build linux

package nemesis

import (
	"errors"
	"math/rand/v2"

	"github.com/holdfast-db/holdfast/jepsen/cluster"
)

// disks are faults that fill a member's disk. Each member needs a file system of its own.
var disks = []Fault{
	{Name: "disk-low", Description: "a member has 200 MiB of free disk space: it refuses holds and accepts sales", Unavailable: needsOwnDisk, SingleMember: true,
		Inject: func(f *Target, r *rand.Rand) (func() error, error) { return fill(f, f.leader(r), 200<<20) }},
	{Name: "disk-full", Description: "a member has no free disk space", Unavailable: needsOwnDisk, SingleMember: true,
		Inject: func(f *Target, r *rand.Rand) (func() error, error) { return fill(f, f.any(r), 0) }},
}

func needsOwnDisk(f *Target) error {
	if !f.Cluster.OwnDisks() {
		return errors.New("needs a file system for each member: root and mkfs.ext4")
	}
	return nil
}

// fill fills member i's disk until only the given number of bytes is free. The member is allowed to exit as a result.
func fill(f *Target, i int, leave uint64) (func() error, error) {
	f.Cluster.AllowExit(i)
	return func() error { return f.Cluster.Unfill(i) }, f.Cluster.Fill(i, leave)
}

// syncs are faults that use strace to make a member's fsync calls slow or fail.
var syncs = []Fault{
	{Name: "slow-sync", Description: "every sync of the leader takes 30 ms longer", Unavailable: needsTracer, SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return trace(f, f.leader(r), "delay_exit=30000")
	}},
	{Name: "failing-sync", Description: "syncs of a member fail with EIO: it must stop and not rely on a later sync", Unavailable: needsTracer, SingleMember: true,
		Inject: func(f *Target, r *rand.Rand) (func() error, error) {
			return trace(f, f.any(r), "error=EIO:when=1+3")
		}},
	{Name: "stuck-sync", Description: "one sync of the leader takes four seconds: another member must lead long before", Unavailable: needsTracer, SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return trace(f, f.leader(r), "delay_enter=4000000:when=5")
	}},
}

func needsTracer(*Target) error { return cluster.CheckTracing() }

func trace(f *Target, i int, inject string) (func() error, error) {
	if !f.Cluster.Running(i) { // another fault has stopped the member, so there is no process to trace
		return nothing, nil
	}
	f.Cluster.AllowExit(i)
	t, err := f.Cluster.Trace(i, inject)
	if err != nil {
		return nothing, err
	}
	return func() error {
		t.Stop()
		return nil
	}, nil
}
