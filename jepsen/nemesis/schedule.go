//go:build linux

package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/holdfast-db/holdfast/internal/timing"
	"github.com/holdfast-db/holdfast/jepsen/history"
)

// Schedule uses a seed to decide which faults are injected and when. It first injects each fault once, in random order,
// and then one or two random faults at a time.
type Schedule struct {
	Target *Target
	Faults []Fault // the faults that can be injected on this machine
	Seed   uint64
	Log    *slog.Logger

	// Scale multiplies the duration of faults.
	Scale float64
	// RecoveryTimeout bounds the time until the cluster is healthy after a fault.
	RecoveryTimeout time.Duration
	// Stuck is called if faults have not ended after stuckMax.
	Stuck func(names []string)

	random *rand.Rand
	next   []Fault // faults that have not been injected yet
}

// Begin randomly picks the order of the first pass, in which each fault is injected once.
func (s *Schedule) Begin() {
	s.random = rand.New(rand.NewPCG(s.Seed, 11))
	for _, i := range s.random.Perm(len(s.Faults)) {
		s.next = append(s.next, s.Faults[i])
	}
}

const (
	calmMin = 200 * time.Millisecond
	calmMax = 600 * time.Millisecond
	// stuckMax is how long a fault and the recovery from it may take before the fault is reported as stuck. It is twice
	// the slowest valid case: a rolling restart followed by the full recovery timeout.
	stuckMax = 5 * time.Minute
)

// Run injects faults until the given end time. The now function returns the time since the run began. An error means
// that a fault could not be injected or healed, or that the cluster did not recover, so the run cannot continue.
func (s *Schedule) Run(ctx context.Context, now func() time.Duration, until time.Duration) (struck []history.Fault, err error) {
	if len(s.Faults) == 0 {
		return nil, nil
	}
	for {
		calm := calmMin + time.Duration(s.random.Int64N(int64(calmMax-calmMin)))
		timing.Sleep(ctx, time.Duration(float64(calm)*max(s.Scale, 0.4)))
		if ctx.Err() != nil || now() >= until {
			return struck, nil
		}
		one, err := s.inject(ctx, now, s.draw())
		if len(struck) > 0 {
			struck[len(struck)-1].Until = one.From
		}
		one.Until = now()
		struck = append(struck, one)
		if err != nil {
			return struck, err
		}
	}
}

// draw picks the next faults to inject.
func (s *Schedule) draw() []Fault {
	if len(s.next) > 0 {
		one := s.next[0]
		s.next = s.next[1:]
		return []Fault{one}
	}
	drawn := func() Fault { return s.Faults[s.random.IntN(len(s.Faults))] }
	both := []Fault{drawn()}
	if s.random.IntN(2) == 0 {
		if other := drawn(); other.Name != both[0].Name && !(other.LosesData && both[0].LosesData) && !other.Exclusive && !both[0].Exclusive {
			both = append(both, other)
		}
	}
	return both
}

// inject injects faults at the same time, heals them, and waits until the cluster is healthy.
func (s *Schedule) inject(ctx context.Context, now func() time.Duration, faults []Fault) (one history.Fault, err error) {
	one.From, one.Single = now(), len(faults) == 1 && faults[0].SingleMember
	one.Names = names(faults)
	stuck := time.AfterFunc(stuckMax, func() { s.Stuck(one.Names) })
	defer stuck.Stop()
	var heals []func() error
	for _, f := range faults {
		one.Destroys = one.Destroys || f.LosesData
		heal, failed := f.Inject(s.Target, s.random)
		if heals = append(heals, heal); failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", f.Name, failed))
		}
	}
	lasts := time.Duration(0)
	for _, f := range faults {
		lasts = max(lasts, cmp.Or(f.DurationMax, DurationDefault))
	}
	s.Log.Info("struck", "faults", one.Names, "error", err)
	if err == nil {
		timing.Sleep(ctx, time.Duration(float64(lasts)*s.Scale*(0.5+s.random.Float64()/2)))
	}
	// Heal the faults that destroy data last. Their heal functions wipe a member's disk if it does not recover, which
	// must not happen merely because another fault is still active.
	for _, last := range []bool{false, true} {
		for i, heal := range heals {
			if faults[i].LosesData == last {
				err = errors.Join(err, heal())
			}
		}
	}
	one.Healed = now()
	if err == nil {
		err = s.Target.Cluster.Recover(s.RecoveryTimeout)
	}
	if err == nil {
		s.Target.Cluster.ForbidExits()
		err = s.Target.Cluster.PromoteWiped()
	}
	if err != nil {
		err = fmt.Errorf("%v: %w", one.Names, err)
	}
	s.Log.Info("healed", "faults", one.Names, "well_after", (now() - one.Healed).Round(time.Millisecond), "error", err)
	return one, err
}

func names(faults []Fault) (all []string) {
	for _, f := range faults {
		all = append(all, f.Name)
	}
	return all
}
