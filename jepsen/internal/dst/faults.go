package dst

import "time"

// injectFault starts a fault of the plan.
func (sim *simulation) injectFault(s Step) {
	sim.counts.Faults++
	sim.trace("fault", s.Kind.String(), uint64(s.Size), uint64(s.For))
	random := newRandom(s.Seed, 4)
	switch s.Kind {
	case LeaderDies:
		sim.shard.loseLeader(true, seconds(random, 0, 2))
	case LeaderStepsDown:
		sim.shard.loseLeader(false, time.Duration(random.IntN(500))*time.Millisecond)
	case LeaderIsolated:
		sim.shard.isolateLeader(s.For)
	case WorkerDies:
		sim.killWorker(random.IntN(len(sim.workers)), s)
	case FrontendDies:
		sim.killFrontend(random.IntN(len(sim.frontends)), s.Seed)
	case WallClockJump:
		sim.shard.members[random.IntN(3)].wallOffset += time.Duration(s.Size) * time.Second
	case MachineRestored:
		sim.shard.restore()
	default:
		sim.faults[s.Kind] = faultWindow{until: sim.now + s.For, size: s.Size}
	}
}

// isolateLeader cuts the leader off from its followers. The leader steps down after the given duration.
func (s *shard) isolateLeader(lasts time.Duration) {
	if s.leader < 0 {
		return
	}
	s.isolated = true
	epoch := s.leaderEpoch
	s.sim.after(lasts, func() {
		if s.leaderEpoch == epoch {
			s.loseLeader(false, electionTime)
		}
	})
}

// killWorker crashes the payment worker at the given index, once it has passed s.Size more of the points at which it
// can crash. After the duration s.For, the worker is killed in any case and a replacement starts.
func (sim *simulation) killWorker(index int, s Step) {
	wk := sim.workers[index]
	wk.dieIn = s.Size
	sim.after(s.For, func() {
		if sim.workers[index] == wk {
			wk.die()
			sim.startWorker(index, s.Seed%1000+1)
		}
	})
}

// killFrontend kills the frontend at the given index, including its visits in progress, and starts a replacement.
func (sim *simulation) killFrontend(index int, seed uint64) {
	old := sim.frontends[index]
	old.dead = true
	for _, co := range old.visits {
		co.kill()
	}
	sim.frontends[index] = sim.newClusterClient(old.name, 1<<20+seed%1000)
}
