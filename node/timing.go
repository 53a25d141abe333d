package node

import (
	"fmt"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/node/transport"
)

// Timing contains all durations that determine the behaviour of a cluster. A zero field means its default. All members
// should have the same values.
type Timing struct {
	// HeartbeatTimeout is the election timeout of followers. A follower becomes a candidate when it has not heard
	// from the leader for 1 to 1.5 times this duration. Leaders send a heartbeat every tenth to fifth of it.
	HeartbeatTimeout time.Duration
	// ElectionTimeout is how long a candidate waits for votes, and how long a leadership transfer waits for its target.
	ElectionTimeout time.Duration
	// Lease is how long a leader without contact with a majority keeps its leadership. Reads do not depend on it,
	// because they go through the log. At most HeartbeatTimeout.
	Lease time.Duration
	// Commit is how long an idle leader waits before it sends the commit index to its followers.
	Commit time.Duration
	// Tick is the interval of empty entries while a timer of the state machine waits for the hold clock.
	Tick time.Duration
	// PeerPoll is the interval at which a node asks each peer for its identity and its clock.
	PeerPoll time.Duration
	// RPC is the timeout of one exchange between nodes. For a snapshot it grows with the size.
	RPC time.Duration
	// SkewMax is how far the wall clock may differ from the median of the members before the node refuses to lead.
	SkewMax time.Duration
	// RebalanceInterval is the minimum time between two leadership transfers for load balancing.
	RebalanceInterval time.Duration
}

// DefaultTiming returns the defaults. With one second for HeartbeatTimeout and ElectionTimeout, the defaults of the
// Raft library, a failover took 2.3 s (median). With 300 ms it took 0.6 s, and with the election timer in
// electiontimer.go 0.4 s. No needless election was seen under full load.
func DefaultTiming() Timing {
	return Timing{
		HeartbeatTimeout:  300 * time.Millisecond,
		ElectionTimeout:   300 * time.Millisecond,
		Lease:             300 * time.Millisecond, // half this made busy leaders step down needlessly (decision 13)
		Commit:            100 * time.Millisecond,
		Tick:              250 * time.Millisecond,
		PeerPoll:          time.Second,
		RPC:               2 * time.Second,
		SkewMax:           500 * time.Millisecond,
		RebalanceInterval: 10 * time.Second,
	}
}

// withDefaults fills in zero fields.
func (t Timing) withDefaults() Timing {
	d := DefaultTiming()
	for _, f := range []struct {
		value    *time.Duration
		fallback time.Duration
	}{
		{&t.HeartbeatTimeout, d.HeartbeatTimeout}, {&t.ElectionTimeout, d.ElectionTimeout}, {&t.Lease, d.Lease}, {&t.Commit, d.Commit}, {&t.Tick, d.Tick},
		{&t.PeerPoll, d.PeerPoll}, {&t.RPC, d.RPC}, {&t.SkewMax, d.SkewMax}, {&t.RebalanceInterval, d.RebalanceInterval},
	} {
		if *f.value == 0 {
			*f.value = f.fallback
		}
	}
	return t
}

// check refuses values that the Raft library would refuse later with a less clear error, or that would break a
// guarantee.
func (t Timing) check() error {
	refuse := func(field, format string, args ...any) error {
		return &holdfast.Error{Kind: holdfast.Invalid, Op: "node timing", Field: field, Message: fmt.Sprintf(format, args...)}
	}
	switch {
	case t.HeartbeatTimeout < 5*time.Millisecond:
		return refuse("heartbeat", "%v is shorter than 5ms", t.HeartbeatTimeout)
	case t.ElectionTimeout < t.HeartbeatTimeout:
		return refuse("election", "%v is shorter than the heartbeat of %v", t.ElectionTimeout, t.HeartbeatTimeout)
	case t.Lease < 5*time.Millisecond || t.Lease > t.HeartbeatTimeout:
		return refuse("lease", "%v is not between 5ms and the heartbeat of %v", t.Lease, t.HeartbeatTimeout)
	case t.Commit < time.Millisecond:
		return refuse("commit", "%v is shorter than 1ms", t.Commit)
	case t.Tick <= 0 || t.Tick > holdfast.ClockDeltaMax:
		// One entry advances the hold clock by at most ClockDeltaMax. With a longer tick, the hold clock of an idle
		// shard would be too slow.
		return refuse("tick", "%v is not between 0 and %v", t.Tick, holdfast.ClockDeltaMax)
	case t.RPC < t.HeartbeatTimeout:
		return refuse("rpc", "%v is shorter than the heartbeat of %v", t.RPC, t.HeartbeatTimeout)
	case t.PeerPoll <= 0 || t.SkewMax <= 0 || t.RebalanceInterval <= 0:
		return refuse("peer-poll", "PeerPoll, SkewMax and RebalanceInterval must be positive")
	}
	return nil
}

// transport returns the durations that concern connections.
func (t Timing) transport() transport.Timing {
	return transport.Timing{PeerPoll: t.PeerPoll, RPC: t.RPC, Election: t.ElectionTimeout, SkewMax: t.SkewMax}
}

// Clock provides the time to a node, so that a test can give it a wall clock that is wrong or jumps. Timers use package
// time.
type Clock interface {
	// Now returns the wall clock. It may jump.
	Now() time.Time
	// Monotonic returns the time since a fixed instant. It never goes back, whatever the wall clock does.
	Monotonic() time.Duration
}

// SystemClock returns the clocks of the operating system.
func SystemClock() Clock { return systemClock{start: time.Now()} }

type systemClock struct{ start time.Time }

func (systemClock) Now() time.Time             { return time.Now() }
func (c systemClock) Monotonic() time.Duration { return time.Since(c.start) }
