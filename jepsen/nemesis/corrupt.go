//go:build linux

package nemesis

import (
	"bytes"
	"math/rand/v2"
	"os"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/cluster"
)

// corruptions are faults that damage the files of one stopped member. The member must tolerate or detect the damage,
// and never send damaged data to others. If it fails to start, its disk is wiped, as the operations manual advises.
var corruptions = []Fault{
	{Name: "corrupt-log", Description: "bits of one member's log flip", LosesData: true, SingleMember: true, Inject: damage(logFiles, flip)},
	{Name: "corrupt-snapshot", Description: "bits of one member's snapshots flip", LosesData: true, SingleMember: true, Inject: damage("snapshots", flip)},
	{Name: "corrupt-archive", Description: "bits of one member's archive flip", LosesData: true, SingleMember: true, Inject: damage("archive", flip)},
	{Name: "truncate-log", Description: "the end of one member's log is missing", LosesData: true, SingleMember: true, Inject: damage(logFiles, truncate)},
	{Name: "truncate-snapshot", Description: "the end of one member's snapshots is missing", LosesData: true, SingleMember: true, Inject: damage("snapshots", truncate)},
	{Name: "wiped-disk", Description: "one member loses its disk and restarts with an empty one", LosesData: true, SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		i := f.any(r)
		f.Cluster.Kill(i)
		err := f.Cluster.Wipe(i)
		return func() error { return f.Cluster.Start(i) }, err
	}},
}

// logFiles matches the names of Raft log files in both storage formats, bbolt and raft-wal.
const logFiles = `(raft\.db|\.wal)$`

// damage returns an Inject function that kills a random member and corrupts its files that match a pattern. Healing the
// fault restarts the member.
func damage(with string, how func(path string, r *rand.Rand) error) func(f *Target, r *rand.Rand) (func() error, error) {
	return func(f *Target, r *rand.Rand) (func() error, error) {
		i := f.any(r)
		f.Cluster.Kill(i)
		f.Cluster.AllowExit(i)
		f.DamagedArchives[i] = f.DamagedArchives[i] || with == "archive"
		heal := func() error { return restartDamaged(f, i) }
		paths, err := f.Cluster.Files(i, with)
		if err != nil {
			return heal, err
		}
		for _, path := range paths {
			if err := how(path, r); err != nil {
				return heal, err
			}
		}
		return heal, nil
	}
}

// restartDamaged restarts member i, whose files were damaged. If the cluster does not recover, it wipes the member's
// disk and starts it again. Any other member that has exited is restarted too, because member i cannot become ready
// without a majority.
func restartDamaged(f *Target, i int) error {
	if f.Cluster.Recover(8*time.Second) == nil {
		return nil
	}
	f.Cluster.Kill(i)
	if err := f.Cluster.Wipe(i); err != nil {
		return err
	}
	return f.Cluster.Start(i)
}

// flip flips one to eight random bits in a file.
func flip(path string, r *rand.Rand) error {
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
