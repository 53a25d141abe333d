//go:build linux

package nemesis

import (
	"bytes"
	"math/rand/v2"
	"os"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/cluster"
)

// corruptionFaults are faults that damage the files of one stopped node. The node must tolerate or detect the
// damage, and never send damaged data to others. If it fails to start, its disk is wiped, as the operations manual
// advises.
var corruptionFaults = []Fault{
	{
		Name:         "corrupt-log",
		Description:  "bits of one node's log flip",
		LosesData:    true,
		SingleMember: true,
		Inject:       damage(logFiles, flipBits),
	},
	{
		Name:         "corrupt-snapshot",
		Description:  "bits of one node's snapshots flip",
		LosesData:    true,
		SingleMember: true,
		Inject:       damage("snapshots", flipBits),
	},
	{
		Name:         "corrupt-archive",
		Description:  "bits of one node's archive flip",
		LosesData:    true,
		SingleMember: true,
		Inject:       damage("archive", flipBits),
	},
	{
		Name:         "truncate-log",
		Description:  "the end of one node's log is missing",
		LosesData:    true,
		SingleMember: true,
		Inject:       damage(logFiles, truncate),
	},
	{
		Name:         "truncate-snapshot",
		Description:  "the end of one node's snapshots is missing",
		LosesData:    true,
		SingleMember: true,
		Inject:       damage("snapshots", truncate),
	},
	{
		Name:         "wiped-disk",
		Description:  "one node loses its disk and restarts with an empty one",
		LosesData:    true,
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			i := target.randomMember(r)
			target.Cluster.Kill(i)
			err := target.Cluster.Wipe(i)
			return func() error { return target.Cluster.Start(i) }, err
		},
	},
}

// logFiles matches the names of Raft log files in both storage formats, bbolt and raft-wal.
const logFiles = `(raft\.db|\.wal)$`

// damage returns a function that injects a fault: it kills a random node, and corrupts those of its files that match
// a pattern. Healing the fault restarts the node.
func damage(
	pattern string, corrupt func(path string, r *rand.Rand) error,
) func(target *Target, r *rand.Rand) (func() error, error) {
	return func(target *Target, r *rand.Rand) (func() error, error) {
		i := target.randomMember(r)
		target.Cluster.Kill(i)
		target.Cluster.AllowExit(i)
		target.DamagedArchives[i] = target.DamagedArchives[i] || pattern == "archive"
		heal := func() error { return restartDamaged(target, i) }
		paths, err := target.Cluster.Files(i, pattern)
		if err != nil {
			return heal, err
		}
		for _, path := range paths {
			if err := corrupt(path, r); err != nil {
				return heal, err
			}
		}
		return heal, nil
	}
}

// restartDamaged restarts node i, whose files were damaged. If the cluster does not recover, it wipes the node's
// disk and starts it again. Any other node that has exited is restarted too, because node i cannot become ready
// without a quorum.
func restartDamaged(target *Target, i int) error {
	if target.Cluster.Recover(8*time.Second) == nil {
		return nil
	}
	target.Cluster.Kill(i)
	if err := target.Cluster.Wipe(i); err != nil {
		return err
	}
	return target.Cluster.Start(i)
}

// flipBits flips one to eight random bits in a file.
func flipBits(path string, r *rand.Rand) error {
	size, err := usedBytes(path)
	if err != nil || size == 0 {
		return err
	}
	for range 1 + r.IntN(8) {
		if err := cluster.FlipBit(path, r.Int64N(size), r.IntN(8)); err != nil {
			return err
		}
	}
	return nil
}

// truncate removes up to a tenth of a file.
func truncate(path string, r *rand.Rand) error {
	size, err := usedBytes(path)
	if err != nil || size == 0 {
		return err
	}
	return os.Truncate(path, size-1-r.Int64N(size/10+1))
}

// usedBytes returns the size of a file without the zeros at its end, where damage would have no effect.
func usedBytes(path string) (int64, error) {
	content, err := os.ReadFile(path)
	return int64(len(bytes.TrimRight(content, "\x00"))), err
}
