package testcluster

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file moves the clocks of the nodes.

// wallStart is the wall-clock time at which a test cluster starts by default.
var wallStart = time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)

// clock is the node.Clock of all nodes.
type clock struct {
	elapsed   atomic.Int64 // a time.Duration
	wallAhead atomic.Int64 // the time.Duration that SetWall and Leap have added
}

func (c *clock) Monotonic() time.Duration { return time.Duration(c.elapsed.Load()) }
func (c *clock) Now() time.Time {
	return wallStart.Add(c.Monotonic() + time.Duration(c.wallAhead.Load())).Local()
}

// Wall returns the nodes' time of day.
func (c *Cluster) Wall() time.Time { return c.clock.Now() }

// SetWall moves the wall clock forward to the given time, and leaves the hold clocks alone. Anything scheduled up to
// that time, such as the opening of a sale, takes effect.
func (c *Cluster) SetWall(to time.Time) {
	c.turn <- struct{}{}
	defer func() { <-c.turn }()
	c.clock.wallAhead.Add(int64(to.Sub(c.clock.Now())))
	c.tick(c.shards()[1:])
}

// Advance lets d pass, and returns when the holds and sessions that end in that time have expired. As in production,
// the hold clock of a shard stops while nothing waits for it. Otherwise each half second costs one log entry.
func (c *Cluster) Advance(d time.Duration) {
	c.turn <- struct{}{}
	defer func() { <-c.turn }()
	shards := c.shards()[1:]
	for step := min(d, holdfast.ClockDeltaMax); d > 0; {
		c.clock.elapsed.Add(int64(step))
		d -= step
		step = d
		if c.tick(shards) {
			step = min(d, holdfast.ClockDeltaMax)
		}
	}
}

// Leap is Advance for tests that last for days, on a cluster of one node. It bypasses the log, so watchers miss the changes.
// The hold clocks advance by d even if nothing waits for them.
func (c *Cluster) Leap(d time.Duration) {
	if c.cfg.Members > 1 {
		c.fail(errors.New("test cluster: Leap would make the replicas differ"))
	}
	c.turn <- struct{}{}
	defer func() { <-c.turn }()
	wallMs := c.clock.Now().UnixMilli()
	changed := false
	// The monotonic clock stays, or the next entry would count the same time again.
	c.clock.wallAhead.Add(int64(d))
	for shard := range holdfast.ShardID(c.cfg.Shards) {
		c.Machine(shard+1, func(m *fsm.Machine) { changed = m.FastForward(d.Microseconds(), wallMs) || changed })
	}
	if changed {
		c.tick(c.shards()[1:]) // wakes the workers that wait for effects
	}
}

// tick makes each shard apply an entry with the current time. It reports whether anything waits for a hold clock.
func (c *Cluster) tick(shards []holdfast.ShardID) (hasTimers bool) {
	for _, shard := range shards {
		c.await("a shard applies an entry", func() bool {
			leader := c.leaderNode(shard)
			if leader.Tick(context.Background(), shard) != nil {
				return false
			}
			_, err := leader.Read(context.Background(), shard, true, func(m *fsm.Machine) {
				hasTimers = hasTimers || m.HasTimers()
			})
			return err == nil
		})
	}
	return hasTimers
}
