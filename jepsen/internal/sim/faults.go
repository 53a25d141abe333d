package sim

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/node"
)

// playFaults starts each fault at its scheduled time, and returns when all have ended. The start callback injects one
// fault, and may set its Node field. The callback returns a function that ends the fault, or nil if it skipped the
// fault.
func (sim *simulation) playFaults(faults []Fault, start func(*Fault) (end func())) (played []FaultRecord) {
	began := time.Now()
	var playing sync.WaitGroup
	for _, f := range faults {
		time.Sleep(f.At - time.Since(began))
		at := sim.now()
		if end := start(&f); end != nil {
			played = append(played, FaultRecord{Fault: f, Began: at})
			playing.Go(func() {
				time.Sleep(f.For)
				end()
			})
		}
	}
	playing.Wait()
	return played
}

// startLoad marks the start of the client load. If Sabotage.LoseSyncs is set, the disks ignore syncs from now on.
func (c *Cluster) startLoad() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.underLoad = true
	for _, disk := range c.launcher.Disks {
		disk.SetFaults(c.defaultDiskFaults())
	}
}

// startFault starts a fault and returns a function that ends it.
func (c *Cluster) startFault(f Fault) (end func()) {
	switch f.Kind {
	case Crash:
		c.crash(f.Node)
		return func() { c.startNode(f.Node) }
	case Wipe:
		if !c.mayLoseDisk() {
			return func() {}
		}
		c.crash(f.Node)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.launcher.Disks[f.Node].Wipe()
		c.triggered[Wipe]++
		return func() { c.startNode(f.Node) }
	case CrashSync:
		return c.crashAtStep(f, func(s memcluster.Step) bool { return s.Op != memcluster.Rename })
	case CrashSnapshot:
		return c.crashAtStep(f, isSnapshotStep)
	case Corrupt:
		return c.corruptDisk(f)
	case CrashAll:
		for i := range Members {
			c.crash(i)
		}
		return func() {
			for i := range Members {
				c.startNode(i)
			}
		}
	case Restart:
		c.stop(f.Node)
		c.endingProcesses.Wait()
		return func() { c.startNode(f.Node) }
	case Pause:
		return c.pause(f.Node)
	}
	return c.startEnvironmentFault(f)
}

// startEnvironmentFault starts a fault of links, disks, clocks or leadership.
func (c *Cluster) startEnvironmentFault(f Fault) (end func()) {
	touchesNode := func(from, to int) bool { return from == f.Node || to == f.Node }
	switch f.Kind {
	case Isolate:
		return c.impair(cutLink, touchesNode)
	case Deaf:
		return c.impair(cutLink, func(_, to int) bool { return to == f.Node })
	case Mute:
		return c.impair(cutLink, func(from, _ int) bool { return from == f.Node })
	case Bridge:
		return c.impair(cutLink, func(from, to int) bool { return !touchesNode(from, to) })
	case SlowLinks:
		return c.impair(slowLink(f.Size), touchesNode)
	case NarrowLinks:
		return c.impair(memcluster.Link{PerKiB: f.Size}, touchesNode)
	case LossyLinks:
		return c.impair(memcluster.Link{Loss: 0.1}, touchesNode)
	case Reset:
		for i := range Members {
			if i != f.Node {
				c.launcher.Network.Reset(testcluster.Name(f.Node), testcluster.Name(i))
			}
		}
		return func() {}
	case SlowDisk, StuckDisk:
		return c.impairDisk(f.Node, func(d *memcluster.Faults) {
			d.SyncTime = f.Size / 2
			d.SyncJitter = f.Size / 2
		})
	case FailDisk:
		return c.failDisk(f.Node)
	case FullDisk:
		c.limitDisk(f.Node, almostFullBytes)
		return func() { c.limitDisk(f.Node, testcluster.DiskBytes) }
	case WallClockJump:
		return c.jumpClocks(f.Size, f.Node)
	case AllWallClocksJump:
		return c.jumpClocks(f.Size, 0, 1, 2)
	case LeadershipTransfers:
		return c.repeatTransfers(f)
	case LeaderClockJumps:
		return c.jumpLeaderClocks(f.Size)
	}
	panic("no such fault: " + string(f.Kind))
}

// almostFullBytes is the free space that a FullDisk fault leaves. With so little, a node refuses new holds but can
// still write other data.
const almostFullBytes = 128 << 20

// pause blocks all traffic to and from node i until the returned function is called. If the node crashes and restarts
// in the meantime, the new process is not paused, but its network links stay cut.
func (c *Cluster) pause(i int) (end func()) {
	heal := c.impairHosts(cutLink, func(from, to int) bool { return from == i || to == i })
	c.mu.Lock()
	defer c.mu.Unlock()
	proc := c.members[i].process
	if proc == nil || proc.paused != nil {
		return heal
	}
	proc.paused = make(chan struct{})
	return func() {
		heal()
		c.mu.Lock()
		defer c.mu.Unlock()
		close(proc.paused)
		proc.paused = nil
	}
}

func (c *Cluster) isPaused(i int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.members[i].process != nil && c.members[i].process.paused != nil
}

// impairDisk changes the fault settings of node i's disk until the returned function is called. A crash of the node
// does not reset them.
func (c *Cluster) impairDisk(i int, change func(*memcluster.Faults)) (end func()) {
	set := func(change func(*memcluster.Faults)) {
		c.mu.Lock()
		defer c.mu.Unlock()
		f := c.defaultDiskFaults()
		change(&f)
		c.launcher.Disks[i].SetFaults(f)
	}
	set(change)
	return func() { set(func(*memcluster.Faults) {}) }
}

func (c *Cluster) limitDisk(i int, free uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.launcher.Disks[i].Fill(free)
}

// jumpLeaderClocks makes the wall clock of the current leader jump, repeatedly.
func (c *Cluster) jumpLeaderClocks(every time.Duration) (end func()) {
	back := func() {}
	stop := repeat(every, func() {
		if leader := c.leader(); leader >= 0 {
			back()
			back = c.jumpClocks(time.Hour, leader)
		}
	})
	return func() {
		stop()
		back()
	}
}

// repeatTransfers repeatedly requests a leadership transfer to a random node. Failed transfers are ignored.
func (c *Cluster) repeatTransfers(f Fault) (end func()) {
	random := rand.New(rand.NewPCG(c.plan.Seed, uint64(f.At)))
	return repeat(f.Size, func() {
		shard := holdfast.ShardID(random.IntN(int(Shard) + 1))
		from := c.leader()
		to := random.IntN(Members)
		if from < 0 {
			from = random.IntN(Members)
		}
		_, _ = request(c, from, func(ctx context.Context, n *node.Node) error {
			return n.TransferLeadership(ctx, shard, testcluster.Name(to))
		})
	})
}

// repeat calls a function at the given interval until the returned function is called.
func repeat(every time.Duration, do func()) (stop func()) {
	stopped := make(chan struct{})
	var doing sync.WaitGroup
	doing.Go(func() {
		for {
			do()
			select {
			case <-stopped:
				return
			case <-time.After(every):
			}
		}
	})
	return func() {
		close(stopped)
		doing.Wait()
	}
}

// jumpClocks shifts the wall clocks of the given nodes, and returns a function that shifts them back.
func (c *Cluster) jumpClocks(by time.Duration, members ...int) (end func()) {
	move := func(by time.Duration) {
		for _, i := range members {
			c.members[i].clock.jump(by)
		}
	}
	move(by)
	return func() { move(-by) }
}
