package sim

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/node"
)

// Shard is the shard that holds the events.
const Shard holdfast.ShardID = 1

// Cluster is a simulated cluster of three nodes, whose network and disks are in memory.
type Cluster struct {
	plan     Plan
	sabotage Sabotage
	launcher *testcluster.Launcher // its Disks are guarded by mu
	members  [Members]*member
	log      *logRecorder
	logger   *slog.Logger

	mu              sync.Mutex // guards the fields below and the nodes' processes; never held while waiting
	linkFaults      []*linkFault
	underLoad       bool // the setup is done and the clients have started
	endingProcesses sync.WaitGroup
	nodeWatchers    sync.WaitGroup // goroutines that wait for processes to fail
	errors          []string       // violations that the cluster detects itself, such as an unexpected exit
	lostDisks       int            // number of disks lost so far
	triggered       map[Kind]int   // how often each conditional fault took effect; see Report.Triggered
}

// node is a machine, with or without a running node.
type member struct {
	name        string
	clock       *clock
	process     *nodeProcess // nil while the node is stopped
	lastProcess *nodeProcess // the current process, or the previous one if stopped
	stopCount   int          // number of active faults that keep the node stopped

	crashes  int
	starting chan struct{} // a semaphore, held while the node is being started

	crashPoints     []*crashPoint
	diskFailures    int  // number of active faults that make the disk fail
	exitedOnFailure bool // the node ended because of a failing disk
	corrupted       bool // a fault has corrupted data on the disk
}

type nodeProcess struct {
	*testcluster.Process
	stopRequested chan struct{} // closed when the process crashes or is told to stop
	ended         chan struct{} // closed when all its goroutines have ended
	crashed       atomic.Bool   // if set, errors during shutdown are expected
	paused        chan struct{} // non-nil while the process is paused; closed when it resumes
}

// NewCluster makes a cluster of stopped nodes.
func NewCluster(p Plan, sabotage Sabotage, logger *slog.Logger) *Cluster {
	c := &Cluster{
		plan:      p,
		sabotage:  sabotage,
		log:       newLogRecorder(),
		logger:    logger,
		triggered: map[Kind]int{},
	}
	c.launcher = testcluster.NewLauncher(testcluster.LauncherConfig{
		Members: Members,
		Seed:    p.Seed,
		Node: node.Config{
			Shards:          int(p.lastShard()),
			AutoReplace:     p.AutoReplace,
			SnapshotEntries: p.Snapshot,
			Version:         "sim",
			Logger:          logger,
			Timing:          p.Timing,
		},
		Configure: c.configure,
	})
	for i := range c.members {
		c.members[i] = &member{
			name:      testcluster.Name(i),
			clock:     newClock(p.Drift[i]),
			stopCount: 1,
			starting:  make(chan struct{}, 1),
		}
		c.launcher.Disks[i].SetFaults(c.defaultDiskFaults())
		c.launcher.Disks[i].Hook(func(s memcluster.Step) { c.onDiskStep(i, s) })
	}
	c.updateLinks(func() {})
	return c
}

// defaultDiskFaults returns the baseline behaviour of a simulated disk, which applies while no planned fault affects
// it.
func (c *Cluster) defaultDiskFaults() memcluster.Faults {
	return memcluster.Faults{TearTails: true, LoseSyncs: c.sabotage.LoseSyncs && c.underLoad}
}

// startNode starts node i, unless another active fault keeps it stopped. If the node finds its disk damaged, the disk
// is wiped and the node is started again.
func (c *Cluster) startNode(i int) {
	m := c.members[i]
	// Allow only one call of startNode at a time for this node. An earlier call may still be running, even if the
	// process that it was starting has crashed.
	m.starting <- struct{}{}
	defer func() { <-m.starting }()
	c.mu.Lock()
	m.stopCount--
	// If the previous process is shutting down gracefully, wait until it has finished.
	if last := m.lastProcess; m.stopCount == 0 && last != nil && !last.crashed.Load() {
		c.mu.Unlock()
		<-last.ended
		c.mu.Lock()
	}
	if m.stopCount > 0 {
		c.mu.Unlock()
		return
	}
	cfg := c.launcher.NodeConfig(i)
	crashes := m.crashes
	c.mu.Unlock()
	launched, err := c.launcher.Launch(i, cfg)
	opened := launched != nil
	c.mu.Lock()
	defer c.mu.Unlock()
	proc := &nodeProcess{Process: launched, stopRequested: make(chan struct{}), ended: make(chan struct{})}
	switch {
	case m.stopCount > 0 && opened:
		// The node started successfully, but an injected fault crashed or stopped this node in the meantime. End the
		// new process.
		proc.crashed.Store(true)
		c.endProcess(m, proc)
		// After a graceful stop, wait for the process to release its address and disk. After a crash they are already
		// free.
		if m.crashes == crashes {
			c.mu.Unlock()
			<-proc.ended
			c.mu.Lock()
		}
	case m.stopCount > 0:
	case err != nil && m.diskFailures > 0:
		m.stopCount++
		m.exitedOnFailure = true
		c.triggered[FailDisk]++
	case err != nil && m.corrupted:
		m.stopCount++
		c.triggered[Corrupt]++
		c.endingProcesses.Go(func() { c.replaceDisk(i) })
	case err != nil:
		c.errors = append(c.errors, fmt.Sprintf("%s does not start: %v", m.name, err))
	default:
		m.process = proc
		m.lastProcess = proc
		c.nodeWatchers.Go(func() { c.watchNode(i, proc) })
	}
}

// watchNode waits for a node to report a fatal error, and then simulates the exit of its process. It returns early if
// the process is stopped or crashed first.
func (c *Cluster) watchNode(i int, proc *nodeProcess) {
	select {
	case err := <-proc.Node.Failed():
		time.Sleep(rand.N(exitDelayMax))
		c.handleExit(i, proc, err)
	case <-proc.stopRequested:
	}
}

// configure adds the clock, the log recorder and the plan's timeouts to the configuration of node i. The caller must hold
// c.mu.
func (c *Cluster) configure(i int, cfg *node.Config) {
	m := c.members[i]
	crashes := m.crashes // lets handleDamagedEntry ignore reports from this process after it has crashed
	cfg.Clock = m.clock
	cfg.Disk = recordingDisk{cfg.Disk, c.log, m.name, c.sabotage.AlterLogEntry, func() { c.handleDamagedEntry(i, crashes) }}
	if c.sabotage.Clock != nil {
		cfg.Clock = c.sabotage.Clock(cfg.Clock)
	}
	if c.plan.Sluggish[i] {
		const long = 5 * time.Second
		cfg.Timing.HeartbeatTimeout = long
		cfg.Timing.ElectionTimeout = long
		cfg.Timing.Lease = long
		cfg.Timing.RPC = long
	}
}

// crash ends a node abruptly. Its disk loses data that was not synced.
func (c *Cluster) crash(i int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.crashLocked(i)
}

// crashLocked ends node i abruptly, and its disk loses unsynced data. The caller must hold c.mu.
func (c *Cluster) crashLocked(i int) {
	m := c.members[i]
	m.stopCount++
	m.crashes++
	// Use m.lastProcess, because a process that is still shutting down is no longer in m.process.
	if m.lastProcess != nil {
		m.lastProcess.crashed.Store(true)
	}
	c.launcher.CutPower(i)
	c.endProcess(m, m.process)
	m.process = nil
}

// stop shuts a node down gracefully.
func (c *Cluster) stop(i int) {
	m := c.members[i]
	c.mu.Lock()
	defer c.mu.Unlock()
	m.stopCount++
	c.endProcess(m, m.process)
	m.process = nil
}

// endProcess ends a process in the background; the caller holds the lock.
func (c *Cluster) endProcess(m *member, proc *nodeProcess) {
	if proc == nil {
		return
	}
	close(proc.stopRequested)
	c.endingProcesses.Go(func() {
		defer close(proc.ended)
		// Ignore EIO: it comes only from an injected disk failure, which the node may first notice in Close.
		if err := proc.Close(); err != nil && !proc.crashed.Load() && !errors.Is(err, syscall.EIO) {
			c.addError("%s: close: %v", m.name, err)
		}
	})
}

// Close stops every node and waits for all processes, including crashed ones.
func (c *Cluster) Close() {
	for i := range c.members {
		c.stop(i)
	}
	c.nodeWatchers.Wait()
	c.endingProcesses.Wait()
}

func (c *Cluster) addError(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.errors = append(c.errors, fmt.Sprintf(format, args...))
}

// process returns the running process of a node, or nil if there is none.
func (c *Cluster) process(i int) *nodeProcess {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.members[i].process
}

// leader returns the index of the node that leads the shard, or -1 if there is none. If two nodes both believe that
// they lead, it returns the one with the higher term.
func (c *Cluster) leader() int {
	leader := -1
	term := uint64(0)
	for i := range c.members {
		if proc := c.process(i); proc != nil && proc.Node.IsLeader(Shard) {
			if at := proc.Node.Routes().Shards[Shard].Term; at > term {
				leader = i
				term = at
			}
		}
	}
	return leader
}

// linkFault describes how one fault degrades network links. If several faults affect a link, their effects add up.
type linkFault struct {
	affects func(from, to int) bool
	link    memcluster.Link
}

// impair degrades the network links between nodes for which the predicate returns true. The returned function removes
// the fault.
func (c *Cluster) impair(link memcluster.Link, affects func(from, to int) bool) (undo func()) {
	return c.impairHosts(link, func(from, to int) bool { return from < Members && to < Members && affects(from, to) })
}

// updateLinks calls change with the lock held, and then recomputes every link from c.linkFaults.
func (c *Cluster) updateLinks(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
	for from := range hostCount {
		for to := range hostCount {
			sum := memcluster.Link{Delay: 50 * time.Microsecond, Jitter: 200 * time.Microsecond} // typical LAN latency
			for _, fault := range c.linkFaults {
				if from != to && fault.affects(from, to) {
					sum.Cut = sum.Cut || fault.link.Cut
					sum.Delay += fault.link.Delay
					sum.Jitter += fault.link.Jitter
					sum.PerKiB += fault.link.PerKiB
					sum.Loss = max(sum.Loss, fault.link.Loss)
				}
			}
			c.launcher.Network.Set(hostName(from), hostName(to), sum)
		}
	}
}
