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

	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// A Schedule decides, from a random seed, which faults are injected and when. It first injects each fault once, in
// random order, and then one or two random faults at a time.
type Schedule struct {
	Target *Target
	Faults []Fault // the faults that can be injected on this machine
	Seed   uint64
	Log    *slog.Logger

	// Scale multiplies the duration of faults.
	Scale float64
	// RecoveryTimeout bounds the time until the cluster is healthy after a fault.
	RecoveryTimeout time.Duration
	// OnStuck is called with the names of the current faults if they, or the recovery from them, take longer than
	// stuckMax.
	OnStuck func(names []string)

	random    *rand.Rand
	firstPass []Fault // faults that have not been injected yet
}

// Begin randomly picks the order of the first pass, in which each fault is injected once.
func (s *Schedule) Begin() {
	s.random = rand.New(rand.NewPCG(s.Seed, 11))
	for _, i := range s.random.Perm(len(s.Faults)) {
		s.firstPass = append(s.firstPass, s.Faults[i])
	}
}

const (
	// The pause between two faults is random within these limits.
	pauseMin = 200 * time.Millisecond
	pauseMax = 600 * time.Millisecond
	// stuckMax is how long a fault and the recovery from it may take before the fault is reported as stuck. It is twice
	// the slowest valid case: a rolling restart followed by the full recovery timeout.
	stuckMax = 5 * time.Minute
)

// Run injects faults until the given end time. The now function returns the time since the run began. An error means
// that a fault could not be injected or healed, or that the cluster did not recover, so the run cannot continue.
func (s *Schedule) Run(
	ctx context.Context, now func() time.Duration, until time.Duration,
) (injected []history.Fault, err error) {
	if len(s.Faults) == 0 {
		return nil, nil
	}
	for {
		rest := pauseMin + time.Duration(s.random.Int64N(int64(pauseMax-pauseMin)))
		timing.Sleep(ctx, time.Duration(float64(rest)*max(s.Scale, 0.4)))
		if ctx.Err() != nil || now() >= until {
			return injected, nil
		}
		record, err := s.inject(ctx, now, s.draw())
		if len(injected) > 0 {
			injected[len(injected)-1].Until = record.From
		}
		record.Until = now()
		injected = append(injected, record)
		if err != nil {
			return injected, err
		}
	}
}

// draw picks the next faults to inject.
func (s *Schedule) draw() []Fault {
	if len(s.firstPass) > 0 {
		one := s.firstPass[0]
		s.firstPass = s.firstPass[1:]
		return []Fault{one}
	}
	drawn := func() Fault { return s.Faults[s.random.IntN(len(s.Faults))] }
	chosen := []Fault{drawn()}
	if s.random.IntN(2) == 0 {
		if other := drawn(); other.Name != chosen[0].Name && !(other.LosesData && chosen[0].LosesData) &&
			!other.Exclusive &&
			!chosen[0].Exclusive {
			chosen = append(chosen, other)
		}
	}
	return chosen
}

// inject injects faults at the same time, heals them, and waits until the cluster is healthy.
func (s *Schedule) inject(
	ctx context.Context, now func() time.Duration, faults []Fault,
) (record history.Fault, err error) {
	record.From = now()
	record.Single = len(faults) == 1 && faults[0].SingleMember
	record.Names = names(faults)
	stuck := time.AfterFunc(stuckMax, func() { s.OnStuck(record.Names) })
	defer stuck.Stop()
	var heals []func() error
	for _, f := range faults {
		record.Destroys = record.Destroys || f.LosesData
		heal, failed := f.Inject(s.Target, s.random)
		heals = append(heals, heal)
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", f.Name, failed))
		}
	}
	duration := time.Duration(0)
	for _, f := range faults {
		duration = max(duration, cmp.Or(f.DurationMax, DurationDefault))
	}
	s.Log.Info("injected", "faults", record.Names, "error", err)
	if err == nil {
		timing.Sleep(ctx, time.Duration(float64(duration)*s.Scale*(0.5+s.random.Float64()/2)))
	}
	// Heal faults that destroy data last. Healing one waits for the node to recover and otherwise wipes its disk, so
	// no other fault may still be keeping the node down.
	for _, last := range []bool{false, true} {
		for i, heal := range heals {
			if faults[i].LosesData == last {
				err = errors.Join(err, heal())
			}
		}
	}
	record.Healed = now()
	if err == nil {
		err = s.Target.Cluster.Recover(s.RecoveryTimeout)
	}
	if err == nil {
		s.Target.Cluster.ForbidExits()
		err = s.Target.Cluster.PromoteWiped()
	}
	if err != nil {
		err = fmt.Errorf("%v: %w", record.Names, err)
	}
	s.Log.Info("healed", "faults", record.Names, "healthy_after", (now() - record.Healed).Round(time.Millisecond),
		"error", err)
	return record, err
}

func names(faults []Fault) (all []string) {
	for _, f := range faults {
		all = append(all, f.Name)
	}
	return all
}
