package dst

import "time"

// injectFault starts a fault of the plan.
func (w *simulation) injectFault(s Step) {
	w.counts.Faults++
	w.trace("fault", s.Kind.String(), uint64(s.Size), uint64(s.For))
	random := newRandom(s.Seed, 4)
	switch s.Kind {
	case LeaderDies:
		w.shard.loseLeader(true, seconds(random, 0, 2))
	case LeaderStepsDown:
		w.shard.loseLeader(false, time.Duration(random.IntN(500))*time.Millisecond)
	case LeaderIsolated:
		w.shard.isolateLeader(s.For)
	case WorkerDies:
		w.killWorker(random.IntN(len(w.workers)), s)
	case FrontendDies:
		w.killFrontend(random.IntN(len(w.frontends)), s.Seed)
	case WallClockJump:
		w.shard.members[random.IntN(3)].wallAhead += time.Duration(s.Size) * time.Second
	case MachineRestored:
		w.shard.restore()
	default:
		w.faults[s.Kind] = faultWindow{until: w.now + s.For, size: s.Size}
	}
}

// isolateLeader cuts the leader off from its followers; after a while it steps down.
func (s *shard) isolateLeader(lasts time.Duration) {
	if s.leader < 0 {
		return
	}
	s.isolated = true
	epoch := s.leaderEpoch
	s.w.after(lasts, func() {
		if s.leaderEpoch == epoch {
			s.loseLeader(false, electionTime)
		}
	})
}

// killWorker makes the payment worker at the given index crash after s.Size more steps of its work, or after s.For at
// the latest. A replacement starts after s.For.
func (w *simulation) killWorker(place int, s Step) {
	k := w.workers[place]
	k.dieIn = s.Size
	w.after(s.For, func() {
		if w.workers[place] == k {
			k.die()
			w.startWorker(place, s.Seed%1000+1)
		}
	})
}

// killFrontend kills the frontend at the given index, including its visits in progress, and starts a replacement.
func (w *simulation) killFrontend(place int, seed uint64) {
	old := w.frontends[place]
	old.dead = true
	for _, f := range old.visits {
		f.kill()
	}
	w.frontends[place] = w.newCaller(old.name, 1<<20+seed%1000)
}
