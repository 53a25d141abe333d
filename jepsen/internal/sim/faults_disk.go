package sim

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/node"
)

// This file injects faults that trigger at a specific disk operation, and corruption that a node must detect.

// crashPoint is a scheduled crash: the node crashes after a set number of disk operations of a certain kind.
type crashPoint struct {
	kind      Kind
	stepsLeft int // matching disk operations left until the crash; 0 once it has happened
	matches   func(memcluster.Step) bool
}

// crashAtStep counts the node's disk operations for which matches returns true, and crashes the node at number f.Nth.
// If the node never gets that far, it crashes when the fault ends.
func (c *Cluster) crashAtStep(f Fault, matches func(memcluster.Step) bool) (end func()) {
	m := c.members[f.Node]
	point := &crashPoint{f.Kind, max(f.Nth, 1), matches}
	c.mu.Lock()
	defer c.mu.Unlock()
	m.crashPoints = append(m.crashPoints, point)
	return func() {
		c.mu.Lock()
		m.crashPoints = slices.DeleteFunc(m.crashPoints, func(cp *crashPoint) bool { return cp == point })
		if point.stepsLeft > 0 {
			c.crashLocked(f.Node)
		}
		c.mu.Unlock()
		c.startNode(f.Node)
	}
}

// onDiskStep is called before each operation on node i's disk, and crashes the node if a crashPoint is due. If two
// are due at once, the node stays down until both faults have ended.
func (c *Cluster) onDiskStep(i int, s memcluster.Step) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, cp := range c.members[i].crashPoints {
		if cp.stepsLeft == 0 || !cp.matches(s) {
			continue
		}
		cp.stepsLeft--
		if cp.stepsLeft == 0 {
			c.triggered[cp.kind]++
			c.crashLocked(i)
		}
	}
}

// isSnapshotStep reports whether a disk operation writes or installs a snapshot, or truncates the log after a snapshot
// was taken.
func isSnapshotStep(s memcluster.Step) bool {
	return strings.Contains(s.Name, "/snapshots") || s.Op == memcluster.Truncate
}

// failDisk makes syncs fail. A node that notices must exit on its own; it is restarted when the fault ends.
func (c *Cluster) failDisk(i int) (end func()) {
	c.mu.Lock()
	c.members[i].diskFailures++
	c.mu.Unlock()
	heal := c.impairDisk(i, func(f *memcluster.Faults) { f.SyncError = syscall.EIO })
	return func() {
		heal()
		time.Sleep(2 * exitDelayMax) // give a node that noticed the failure time to exit
		c.mu.Lock()
		exited := c.members[i].exitedOnFailure
		c.members[i].diskFailures--
		c.members[i].exitedOnFailure = false
		c.mu.Unlock()
		if exited {
			c.startNode(i)
		}
	}
}

// handleExit is called when a node exits on its own.
func (c *Cluster) handleExit(i int, proc *nodeProcess, err error) {
	m := c.members[i]
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case m.process != proc: // the process was already crashed or stopped, so there is nothing to do
	case m.diskFailures > 0:
		m.exitedOnFailure = true
		c.triggered[FailDisk]++
		c.crashLocked(i)
	case m.corrupted:
		c.triggered[Corrupt]++
		c.crashLocked(i)
		c.endingProcesses.Go(func() { c.replaceDisk(i) })
	default:
		c.errors = append(c.errors, fmt.Sprintf("%s ended by itself: %v", m.name, err))
	}
}

// handleDamagedEntry ends the process of node i, which has read a damaged log entry, and replaces its disk. It does
// nothing if that process is already gone, which it detects by comparing the node's crash count with the argument
// crashes, the count when the process started.
func (c *Cluster) handleDamagedEntry(i, crashes int) {
	m := c.members[i]
	c.mu.Lock()
	defer c.mu.Unlock()
	if m.crashes != crashes {
		return
	}
	if m.corrupted {
		c.triggered[Corrupt]++
	} else {
		c.errors = append(c.errors, fmt.Sprintf("%s read a damaged entry, and no fault has damaged it", testcluster.Name(i)))
	}
	c.crashLocked(i)
	c.endingProcesses.Go(func() { c.replaceDisk(i) })
}

// exitDelayMax is the longest delay between a node's fatal error and the exit of its simulated process.
const exitDelayMax = 100 * time.Millisecond

// corruptDisk crashes a node and flips a bit of a log entry or a snapshot on its disk.
func (c *Cluster) corruptDisk(f Fault) (end func()) {
	if !c.mayLoseDisk() {
		return func() {}
	}
	c.crash(f.Node)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.members[f.Node].corrupted = true
	disk := c.launcher.Disks[f.Node]
	shard := fmt.Sprintf("shard-%d", f.Nth%(int(Shard)+1))
	var files []string
	sizes := disk.Files(shard + "/snapshots")
	for name, size := range sizes {
		if strings.HasSuffix(name, ".snap") && size > 0 {
			files = append(files, name)
		}
	}
	slices.Sort(files)
	entries := disk.Entries(shard)
	switch {
	case len(files) > 0 && (len(entries) == 0 || f.Nth%3 == 0):
		name := files[f.Nth/7%len(files)]
		disk.Damage(shard+"/snapshots/"+name, f.Nth/11%sizes[name])
	case len(entries) > 0:
		disk.DamageLog(shard, entries[f.Nth/7%len(entries)])
	}
	return func() { c.startNode(f.Node) }
}

// mayLoseDisk reports whether a fault may destroy a node's disk now. After one disk is lost, its node must become a
// voter again first, or the cluster could lose its quorum.
func (c *Cluster) mayLoseDisk() bool {
	allowed := c.allMembersVote()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lostDisks > 0 && !allowed {
		return false
	}
	c.lostDisks++
	return true
}

// allMembersVote reports whether the voters of each shard are exactly the current nodes. A node gets a new id when
// its disk is wiped, so its old id must no longer be among the voters.
func (c *Cluster) allMembersVote() bool {
	ids := []string{}
	leaders := map[holdfast.ShardID]node.ShardStatus{}
	for _, m := range c.members {
		c.mu.Lock()
		proc := m.process
		corrupted := m.corrupted
		c.mu.Unlock()
		if proc == nil || corrupted {
			return false
		}
		s := proc.Node.Status()
		ids = append(ids, s.ID)
		for _, shard := range s.Shards {
			if shard.Role == "leader" && shard.Term > leaders[shard.Shard].Term {
				leaders[shard.Shard] = shard
			}
		}
	}
	slices.Sort(ids)
	for shard := holdfast.Directory; shard <= Shard; shard++ {
		if !slices.Equal(slices.Sorted(slices.Values(leaders[shard].Voters)), ids) {
			return false
		}
	}
	return true
}

// replaceDisk gives a stopped node an empty disk, and starts it.
func (c *Cluster) replaceDisk(i int) {
	c.mu.Lock()
	c.launcher.Disks[i].Wipe()
	c.members[i].corrupted = false
	c.mu.Unlock()
	c.startNode(i)
}
