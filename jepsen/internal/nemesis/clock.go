//go:build linux

package nemesis

import (
	"errors"
	"math/rand/v2"
	"time"

	"github.com/holdfast-db/holdfast/internal/testkit/testhooks"
)

// clockFaults are faults that disturb the nodes' clocks. They are injected through package testhooks.
var clockFaults = []Fault{
	{
		Name:         "clock-jump",
		Description:  "the leader's wall clock jumps by up to an hour in either direction",
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return skew(target, target.leader(r),
				testhooks.Skew{OffsetMs: r.Int64N(2*time.Hour.Milliseconds()) - time.Hour.Milliseconds()})
		},
	},
	{
		Name:        "clock-jump-all",
		Description: "every wall clock jumps by a different time",
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			var heals []func() error
			for _, i := range target.allMembers() {
				heal, err := skew(target, i, testhooks.Skew{OffsetMs: r.Int64N(20_000) - 10_000})
				heals = append(heals, heal)
				if err != nil {
					return healAll(heals), err
				}
			}
			return healAll(heals), nil
		},
	},
	{
		Name:         "clock-strobe",
		Description:  "the leader's wall clock jumps back and forth ten times a second",
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			i := target.leader(r)
			ahead := false
			return repeatUntilHealed(50*time.Millisecond, func() error {
				ahead = !ahead
				s := testhooks.Skew{OffsetMs: 2000}
				if !ahead {
					s.OffsetMs = -2000
				}
				return target.Cluster.Skew(i, s)
			}, func() error { return target.Cluster.Skew(i, testhooks.Skew{}) })
		},
	},
	{
		Name:         "clock-drift",
		Description:  "the leader's clocks run 5% slow",
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return skew(target, target.leader(r), testhooks.Skew{RatePPM: -50_000})
		},
	},
}

// skew changes the clocks of node i, and returns a function that resets them.
func skew(target *Target, i int, s testhooks.Skew) (func() error, error) {
	return func() error { return target.Cluster.Skew(i, testhooks.Skew{}) }, target.Cluster.Skew(i, s)
}

func healAll(heals []func() error) func() error {
	return func() (err error) {
		for _, heal := range heals {
			err = errors.Join(err, heal())
		}
		return err
	}
}
