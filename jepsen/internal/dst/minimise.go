package dst

import (
	"slices"
	"time"
)

// playsMax limits how often the simulation is rerun to shrink one failing plan.
const playsMax = 3000

// Minimise makes a failing simulation plan as small as possible, keeping only changes after which the same check still
// fails. It removes steps (delta debugging) and simplifies the rest. It returns the smallest plan, its result, and the
// number of runs.
func Minimise(p Plan, o Options) (Plan, Result, int) {
	m := minimiser{options: o, best: Play(p, o), plan: p}
	if m.best.Violation == nil {
		return p, m.best, 1
	}
	m.plays = 1
	for smaller := true; smaller && m.plays < playsMax; {
		smaller = m.removeSteps()
		smaller = m.simplifySteps() || smaller
	}
	return m.plan, m.best, m.plays
}

type minimiser struct {
	options Options
	plan    Plan
	best    Result
	plays   int
}

// try simulates plan p. If p fails the same check as the original plan, it becomes the smallest failing plan so far,
// and the result is true.
func (m *minimiser) try(p Plan) bool {
	if m.plays >= playsMax {
		return false
	}
	for range seedsPerPlan {
		m.plays++
		got := Play(p, m.options)
		if got.Violation != nil && got.Violation.Check == m.best.Violation.Check {
			m.plan, m.best = p, got
			return true
		}
		p.Seed++
	}
	return false
}

// seedsPerPlan is how many seeds are tried for each shortened plan. Removing a step can change the random choices in
// the rest of the run, so the failure may reappear only with another seed.
const seedsPerPlan = 3

// removeSteps tries to delete runs of consecutive steps from the plan, longest runs first. It reports whether the plan
// became smaller.
func (m *minimiser) removeSteps() (smaller bool) {
	for n := len(m.plan.Steps); n >= 1; n /= 2 {
		for at := 0; at < len(m.plan.Steps); {
			p := m.plan
			p.Steps = slices.Delete(slices.Clone(p.Steps), at, min(at+n, len(p.Steps)))
			if m.try(p) {
				smaller = true
			} else {
				at += n
			}
		}
	}
	return smaller
}

// simplifySteps tries to replace each step with a simpler variant. It reports whether any replacement was kept.
func (m *minimiser) simplifySteps() (smaller bool) {
	for i := range m.plan.Steps {
		for _, simpler := range simplerSteps(m.plan.Steps[i]) {
			p := m.plan
			p.Steps = slices.Clone(p.Steps)
			p.Steps[i] = simpler
			if m.try(p) {
				smaller = true
			}
		}
	}
	return smaller
}

// simplerSteps returns variants of a plan's step, each with one detail simplified.
func simplerSteps(s Step) (all []Step) {
	add := func(change func(*Step)) {
		simpler := s
		if change(&simpler); simpler != s {
			all = append(all, simpler)
		}
	}
	add(func(s *Step) { s.At = s.At.Truncate(time.Second) })
	if s.Kind == Buyer {
		add(func(s *Step) { s.Scenario = Pays })
		add(func(s *Step) { s.ImmediateCapture = false })
		add(func(s *Step) { s.Size = 1 })
		return all
	}
	if s.For > time.Second {
		add(func(s *Step) { s.For = time.Second })
		add(func(s *Step) { s.For = (s.For / 2).Truncate(time.Millisecond) })
	}
	if s.Kind == LostAnswers || s.Kind == LostRequests || s.Kind == DuplicatedCommands {
		// For these faults Size is a percentage. A fault that always occurs is easier to debug than a random one.
		add(func(s *Step) { s.Size = 100 })
	} else if s.Size > 1 {
		add(func(s *Step) { s.Size = 1 })
		add(func(s *Step) { s.Size = s.Size / 2 })
	}
	return all
}
