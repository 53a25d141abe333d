package simulation

import (
	"time"

	"github.com/holdfast-db/holdfast/node/admission"
)

// shard simulates how a real shard commits commands: all waiting commands go into one log entry.
type shard struct {
	run     *run
	waiting []pendingCommand
	busyNow bool

	gauge      admission.Gauge
	commands   int     // commands completed since the busy method was last called
	latencySum float64 // sum of their latencies in seconds
	since      float64 // when the busy method was last called
	last       float64
}

type pendingCommand struct {
	at   float64
	done func(ms float64)
}

// submit queues a command. done is called with its latency.
func (s *shard) submit(done func(ms float64)) {
	s.waiting = append(s.waiting, pendingCommand{s.run.now, done})
	s.next()
}

func (s *shard) next() {
	if s.busyNow || len(s.waiting) == 0 {
		return
	}
	slower := 1.0
	if f, ok := s.run.fault(); ok {
		if f.Slower == 0 {
			s.busyNow = true
			s.run.at(f.To, func() { s.busyNow = false; s.next() })
			return
		}
		slower = f.Slower
	}
	batch := s.waiting
	s.waiting = nil
	s.busyNow = true
	took := slower * (s.run.Entry + time.Duration(len(batch))*s.run.Command).Seconds()
	s.run.after(took, func() {
		s.busyNow = false
		for _, c := range batch {
			s.commands++
			s.latencySum += s.run.now - c.at
			c.done((s.run.now - c.at) * 1000)
		}
		s.next()
	})
}

// busy returns the utilization since the last reading, measured the same way as on a real leader.
func (s *shard) busy() float64 {
	elapsed := s.run.now - s.since
	if elapsed <= 0 {
		return s.last
	}
	turnaround := 0.0
	if s.commands > 0 {
		turnaround = s.latencySum / float64(s.commands)
	}
	// Include the age of the oldest queued command, so that a stalled shard counts as busy.
	if len(s.waiting) > 0 {
		turnaround = max(turnaround, s.run.now-s.waiting[0].at)
	}
	s.last = s.gauge.Read(time.Duration(elapsed*float64(time.Second)), s.commands, time.Duration(turnaround*float64(time.Second)))
	s.commands, s.latencySum, s.since = 0, 0, s.run.now
	return s.last
}
