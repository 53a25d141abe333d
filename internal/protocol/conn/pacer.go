package conn

import (
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// pacer decides how long a busy Conn collects requests before it sends them. A batch costs the client and the nodes far
// more CPU time than a request in it: calls, wake-ups, a log entry, disk syncs. So longer intervals let the same
// machines do more, but they help only when the machines are busy. Busy machines answer slowly, so the interval follows
// the round-trip time, less the distance. It is safe for concurrent use.
type pacer struct {
	intervalMax time.Duration // 0: never wait
	roundTrip   atomic.Int64  // of batches of commands, in nanoseconds; smoothed as in RFC 6298
	backlogged  atomic.Bool   // see Conn.SetBacklogged
}

// SetBacklogged says whether work is held back because the CPUs are busy, as a waiting room does. Round trips then stay short
// although the machines are at their limit, so a client with WithBatchDelay uses its longest interval.
func (c *Conn) SetBacklogged(backlogged bool) { c.pacer.backlogged.Store(backlogged) }

func (p *pacer) enabled() bool { return p.intervalMax > 0 }

// observe records how much longer than the distance a batch of commands took. Concurrent calls may lose a sample, which does no harm.
func (p *pacer) observe(took time.Duration) {
	smoothed := p.roundTrip.Load()
	p.roundTrip.Store(smoothed + (int64(min(max(took, 0), p.intervalMax))-smoothed)/8)
}

// interval returns the shortest of intervalMax/16, /8, /4, /2 and /1 that is longer than a round trip. Each divides the next,
// so clients with different intervals still send together.
func (p *pacer) interval() time.Duration {
	if p.backlogged.Load() {
		return p.intervalMax
	}
	interval := p.intervalMax / 16
	for interval > 0 && interval < p.intervalMax && interval <= time.Duration(p.roundTrip.Load()) {
		interval *= 2
	}
	return interval
}

// next returns the earliest time for the next batch after one that is sent now: the next multiple of the interval
// on the wall clock. So a process wakes once for all its batches, and those of several processes reach the leader together.
func (p *pacer) next(now time.Time) time.Time {
	period := p.interval()
	if period <= 0 {
		return now
	}
	return now.Add(period - timing.SinceMultiple(now, period))
}

// linger returns how long the leader may hold a batch of commands that has waited for its time. The batches and reads
// that are sent at that time then share one log entry, which also proves for the reads that the leader still leads.
func (p *pacer) linger() time.Duration { return p.interval() / 8 }

// readDelay returns how long after the commands the reads are sent, so that they find the commands lingering.
func (p *pacer) readDelay() time.Duration { return p.linger() / 4 }
