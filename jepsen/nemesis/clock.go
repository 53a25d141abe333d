//go:build linux

package nemesis

import (
	"errors"
	"math/rand/v2"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/testhooks"
)

// clocks are faults of members' clocks, injected through package testhooks.
var clocks = []Fault{
	{Name: "clock-jump", Description: "the leader's wall clock jumps by up to an hour in either direction", SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return skew(f, f.leader(r), testhooks.Skew{OffsetMs: r.Int64N(2*time.Hour.Milliseconds()) - time.Hour.Milliseconds()})
	}},
	{Name: "clock-jump-all", Description: "every wall clock jumps by a different time", Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		var heals []func() error
		for _, i := range f.everybody() {
			heal, err := skew(f, i, testhooks.Skew{OffsetMs: r.Int64N(20_000) - 10_000})
			heals = append(heals, heal)
			if err != nil {
				return all(heals), err
			}
		}
		return all(heals), nil
	}},
	{Name: "clock-strobe", Description: "the leader's wall clock jumps back and forth ten times a second", SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		i, ahead := f.leader(r), false
		return repeatUntilHealed(50*time.Millisecond, func() error {
			ahead = !ahead
			s := testhooks.Skew{OffsetMs: 2000}
			if !ahead {
				s.OffsetMs = -2000
			}
			return f.Cluster.Skew(i, s)
		}, func() error { return f.Cluster.Skew(i, testhooks.Skew{}) })
	}},
	{Name: "clock-drift", Description: "the leader's clocks run 5% slow", SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return skew(f, f.leader(r), testhooks.Skew{RatePPM: -50_000})
	}},
}

// skew changes the clocks of member i, and returns a function that resets them.
func skew(f *Target, i int, s testhooks.Skew) (func() error, error) {
	return func() error { return f.Cluster.Skew(i, testhooks.Skew{}) }, f.Cluster.Skew(i, s)
}

// all combines several heal functions into one.
func all(heals []func() error) func() error {
	return func() (err error) {
		for _, heal := range heals {
			err = errors.Join(err, heal())
		}
		return err
	}
}
