package sim

import (
	"reflect"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

func TestPlanIsDeterminedBySeed(t *testing.T) {
	kinds := map[string]int{}
	for seed := uint64(1); seed <= 200; seed++ {
		p, err := NewPlan("", seed, time.Minute)
		must(t, err)
		again, _ := NewPlan("", seed, time.Minute)
		if !reflect.DeepEqual(p, again) {
			t.Errorf("seed %d has two different plans; got p = %+v, want %+v", seed, p, again)
		}
		kinds[p.Name]++
		for i, f := range p.Faults {
			if f.At < 0 || f.At >= p.Length || i > 0 && f.At < p.Faults[i-1].At {
				t.Errorf("seed %d: fault %d is at %v of %v", seed, i, f.At, p.Length)
			}
		}
	}
	for _, k := range planKinds() {
		if k.weight > 0 && kinds[k.name] == 0 { // a seed never picks a kind of weight 0
			t.Errorf("no seed of 200 is %s: %v", k.name, kinds)
		}
	}
}

// Some faults take effect only when the node performs a certain disk operation. This test checks that each of them does
// take effect, so that the simulation does not count faults that did nothing.
func TestTriggeredFaultsTrigger(t *testing.T) {
	for _, kind := range []Kind{CrashSync, CrashSnapshot, FailDisk, Corrupt} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			p := newLANPlan(3, soak.Pick(10*time.Second, 40*time.Second))
			p.Load.Clients = 4
			p.Load.BatchMax = 3
			p.Snapshot = 10 // a fault lasts for about 30 entries, and a snapshot must be due in that time
			p.Faults = nil
			p.Timing.RebalanceInterval = 0
			p.Workloads = soak.Pick(nil, p.Workloads)
			p.FrontFaults = soak.Pick(nil, p.FrontFaults)
			// Avoid frequent snapshots. Once a snapshot includes the corrupted log entry, the node might never read
			// that entry and notice the damage.
			if kind == Corrupt {
				p.Snapshot = 0
			}
			for at := 3 * time.Second; at < p.Length-5*time.Second; at += 6 * time.Second {
				p.Faults = append(p.Faults, Fault{At: at, For: 4 * time.Second, Kind: kind, Node: Leader, Nth: 3})
				if kind == Corrupt {
					break // corrupt only one disk, since losing a second would destroy the quorum
				}
			}
			r := play(t, p)
			if r.Triggered[kind] == 0 {
				t.Errorf("none of %d faults was triggered: %v", len(r.Faults), r.Triggered)
			}
		})
	}
}

// If two crashes are scheduled for the same node, each triggers independently of the other.
func TestCrashPointsAreIndependent(t *testing.T) {
	runScenario(t, 10*time.Second, [Members]bool{}, func(s *scenario) {
		never := s.cluster.startFault(Fault{Kind: CrashSync, Node: preferred, Nth: 1 << 30})
		soon := s.cluster.startFault(Fault{Kind: CrashSync, Node: preferred, Nth: 1})
		s.hold(1)
		if s.cluster.process(preferred) != nil {
			t.Error("the second crash point was not reached")
		}
		for _, end := range []func(){soon, never} {
			end()
			s.mustAwait("the node is ready again", s.cluster.ready)
		}
		s.cluster.mu.Lock()
		defer s.cluster.mu.Unlock()
		if s.cluster.members[preferred].stopCount != 0 || len(s.cluster.errors) > 0 {
			t.Errorf("%d faults still keep it stopped: %q; want s.cluster.members[preferred].stopCount = 0, len(s.cluster.errors) = 0",
				s.cluster.members[preferred].stopCount, s.cluster.errors)
		}
	})
}

// A process that has detected disk corruption keeps running for a while, and may report the corruption again after the
// disk has been replaced. The simulator must ignore that late report.
func TestCrashedProcessReportsNoDamage(t *testing.T) {
	runScenario(t, 10*time.Second, [Members]bool{}, func(s *scenario) {
		end := s.cluster.corruptDisk(Fault{Node: preferred})
		s.cluster.mu.Lock()
		process := s.cluster.launcher.NodeConfig(preferred).Disk.(recordingDisk)
		s.cluster.mu.Unlock()
		process.onDamaged()
		time.Sleep(time.Second)
		process.onDamaged()
		end()
		time.Sleep(time.Second)
		process.onDamaged()
		s.cluster.mu.Lock()
		defer s.cluster.mu.Unlock()
		if m := s.cluster.members[preferred]; len(s.cluster.errors) > 0 || m.process == nil || m.stopCount != 0 {
			t.Errorf("%q; running: %v, stopped by %d faults", s.cluster.errors, m.process != nil, m.stopCount)
		}
	})
}

// If a node exits although no disk failure was injected, the simulation must report an error.
func TestUnexpectedExitIsAnError(t *testing.T) {
	runScenario(t, 10*time.Second, [Members]bool{}, func(s *scenario) {
		follower := (preferred + 1) % Members
		heal := s.cluster.impairDisk(follower, func(f *memcluster.Faults) { f.SyncError = syscall.EIO })
		defer heal()
		s.hold(1)
		time.Sleep(time.Second)
		s.cluster.mu.Lock()
		defer s.cluster.mu.Unlock()
		if len(s.cluster.errors) != 1 || !strings.Contains(s.cluster.errors[0], testcluster.Name(follower)+" ended by itself") {
			t.Errorf("errors: %q", s.cluster.errors)
		}
	})
}

// When a node restarts, its new process must wait until the old one has released the network address, however long
// that takes.
func TestStartWaitsForStop(t *testing.T) {
	runScenario(t, 10*time.Second, [Members]bool{}, func(s *scenario) {
		heal := s.cluster.impairDisk(preferred, func(f *memcluster.Faults) { f.SyncTime = 20 * time.Second })
		defer heal()
		go s.hold(1)
		time.Sleep(100 * time.Millisecond)
		s.cluster.stop(preferred)
		time.Sleep(100 * time.Millisecond)
		s.cluster.startNode(preferred)
		s.cluster.mu.Lock()
		defer s.cluster.mu.Unlock()
		if len(s.cluster.errors) > 0 {
			t.Errorf("%q", s.cluster.errors)
		}
	})
}

// A leader that shuts down transfers leadership, which writes a new term to its disk. If the disk is failing at that
// moment, the node must still stop and be able to restart.
func TestDiskFailsWhileNodeStops(t *testing.T) {
	runScenario(t, 10*time.Second, [Members]bool{}, func(s *scenario) {
		heal := s.cluster.failDisk(preferred)
		s.cluster.stop(preferred)
		time.Sleep(5 * time.Second)
		heal()
		s.cluster.startNode(preferred)
		s.mustAwait("the node is ready again", s.cluster.ready)
	})
}
