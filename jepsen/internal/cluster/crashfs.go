//go:build linux

package cluster

import (
	"errors"
	"syscall"
	"time"

	"github.com/holdfast-db/holdfast/internal/testkit/crashfs"
)

// CrashFS configures file systems whose power can be cut. See package crashfs.
type CrashFS struct {
	Server []string // command that runs the crashfs server (see crashfs.Config); nil uses normal disks
	// LoseSyncs makes the file systems report success for an fsync of a Raft log without performing it. A power failure
	// then loses the last 300 ms of writes. This tests that the checks notice lost data.
	LoseSyncs bool
}

const (
	// defaultWriteBack is how long unsynced changes stay in memory before they reach the disk anyway. It mimics ext4 on
	// Linux.
	defaultWriteBack   = 5 * time.Second
	loseSyncsWriteBack = 300 * time.Millisecond
	loseSyncsFiles     = `(/raft\.db|\.wal)$`
)

// mountCrashFS gives every node a file system that can simulate power failures. If this machine does not support
// that, it returns nil, and saves the reason for CheckPowerCuts to report.
func (d *disks) mountCrashFS(cfg Config) error {
	for i := range cfg.machines() {
		c := crashfs.Config{
			Dir:       d.folder(i) + ".lossy",
			Mount:     d.folder(i),
			Command:   cfg.CrashFS.Server,
			WriteBack: defaultWriteBack,
		}
		if cfg.CrashFS.LoseSyncs {
			c.LoseSyncs = loseSyncsFiles
			c.WriteBack = loseSyncsWriteBack
		}
		disk, err := crashfs.Start(c)
		if errors.Is(err, crashfs.ErrUnsupported) && i == 0 {
			d.crashfsError = err
			return nil
		}
		if err != nil {
			return err
		}
		d.crashfs = append(d.crashfs, disk)
	}
	return nil
}

// CheckPowerCuts returns nil if power failures can be simulated, or an error explaining why not.
func (c *Cluster) CheckPowerCuts() error {
	switch {
	case len(c.disks.crashfs) > 0:
		return nil
	case c.disks.crashfsError != nil:
		return c.disks.crashfsError
	}
	return errors.New("needs --disk crashfs")
}

// powerCutTimeout is how long CutPower waits for the chosen disk write, at which the simulated power failure happens.
const powerCutTimeout = 200 * time.Millisecond

// CutPower simulates a simultaneous power failure of the given nodes. The power fails at the nth disk change that
// members[0] makes from now on. The seed decides which unsynced changes survive. When CutPower returns, the nodes are
// stopped and their disks are usable again.
func (c *Cluster) CutPower(members []int, nth int, seed uint64) error {
	c.startStop.Lock()
	defer c.startStop.Unlock()
	err := c.disks.crashfs[members[0]].FreezeAt(nth, powerCutTimeout)
	for _, i := range members[1:] {
		err = errors.Join(err, c.disks.crashfs[i].Freeze())
	}
	// Send SIGKILL now, but wait for the processes to exit only after the simulated power cut. Until then their disks
	// are frozen, and a process that is blocked on a disk cannot exit.
	for _, i := range members {
		err = errors.Join(err, c.nodes[i].Terminate(syscall.SIGKILL))
	}
	var lost crashfs.Counts
	for _, i := range members {
		counts, failed := c.disks.crashfs[i].Cut(seed + uint64(i))
		err = errors.Join(err, failed)
		lost.Writes = lost.Writes + counts.Writes
		lost.WritesLost = lost.WritesLost + counts.WritesLost
		lost.Names = lost.Names + counts.Names
		lost.NamesLost = lost.NamesLost + counts.NamesLost
	}
	for _, i := range members {
		_ = c.nodes[i].Wait() // it says that the process was killed
	}
	for _, i := range members {
		err = errors.Join(err, c.disks.crashfs[i].Resume())
	}
	c.cfg.Logger.Info("power cut", "members", len(members), "sectors_lost_so_far", lost.WritesLost, "of", lost.Writes,
		"names_lost", lost.NamesLost, "of", lost.Names)
	return err
}
