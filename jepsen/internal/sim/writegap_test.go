package sim

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// This test measures how long the cluster answers no commands after a fault hits the leader. Time is virtual, so the
// test machine's load does not matter: the result depends on timeouts, elections, and how soon clients switch nodes.
func TestWriteGapAfterFault(t *testing.T) {
	const (
		every = 15 * time.Second
		lasts = 4 * time.Second
	)
	for _, c := range []struct {
		kind Kind
		most time.Duration
		size time.Duration // Fault.Size; defaults to 100 ms
	}{
		{Crash, 2 * time.Second, 0},
		{Restart, 300 * time.Millisecond, 0}, // short gap: the leader transfers leadership before it stops
		{Pause, 1500 * time.Millisecond, 0},  // the raw clients switch nodes after a second
		{Isolate, 2 * time.Second, 0},
		{Deaf, 2 * time.Second, 0},
		{Mute, 2 * time.Second, 0},
		{Bridge, 100 * time.Millisecond, 0}, // no election, since the leader still reaches both followers
		{Reset, 500 * time.Millisecond, 0},
		{SlowLinks, 500 * time.Millisecond, 0},
		{WallClockJump, 100 * time.Millisecond, 0},
		{SlowDisk, time.Second, 0},
		{StuckDisk, 1500 * time.Millisecond, 550 * time.Millisecond}, // slow syncs make the leader transfer leadership
		{StuckDisk, 1500 * time.Millisecond, lasts},                  // the leader steps down after two election timeouts
		{FullDisk, 500 * time.Millisecond, 0},
		{Wipe, 2 * time.Second, 0},
	} {
		t.Run(string(c.kind), func(t *testing.T) {
			soakUnless(t, c.kind == Crash || c.size == lasts)
			p := Plan{
				Seed: 1,
				// The load must outlast the last fault's window, or its end would count as a gap.
				Length: soak.Pick(every+2*gapWindow, 4*every) + lasts,
				Load: Load{
					Clients:  4,
					BatchMax: 2,
					Seats:    8000,
					Think:    50 * time.Millisecond,
					Pulse:    10 * time.Millisecond,
				},
				Rules: Rules{HoldTTL: 5 * time.Second, PayWindow: 5 * time.Second, CoolDown: time.Second},
			}
			size := cmp.Or(c.size, 100*time.Millisecond)
			for at := every; at < p.Length-lasts-time.Second; at += every {
				p.Faults = append(p.Faults, Fault{At: at, For: lasts, Kind: c.kind, Node: Leader, Size: size})
				if c.kind == Wipe {
					break // wipe only one disk, since losing a second would destroy the quorum
				}
			}
			r := play(t, p)
			var gaps []time.Duration
			for _, f := range r.Faults {
				gaps = append(gaps, f.Gap.Round(time.Millisecond))
			}
			slices.Sort(gaps)
			t.Logf("%v", gaps)
			if longest := gaps[len(gaps)-1]; longest > c.most {
				t.Errorf("no command was answered for %v; the limit is %v", longest, c.most)
			}
		})
	}
}
