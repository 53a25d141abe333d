package admission_test

import (
	"time"

	"github.com/holdfast-db/holdfast/internal/admission"
)

// shard simulates how a real shard commits commands: all waiting commands go into one log entry.
type shard struct {
	run     *run
	waiting []pendingCommand
	blocked bool // an entry is being committed, or there is no leader

	gauge      admission.Gauge
	commands   int     // commands completed since the busy method was last called
	latencySum float64 // sum of their latencies in seconds
	lastReadAt float64 // when the busy method was last called
	lastBusy   float64
}

type pendingCommand struct {
	at   float64
	done func(ms float64)
}

// submit queues a command. When the command is committed, done is called with its latency in milliseconds.
func (s *shard) submit(done func(ms float64)) {
	s.waiting = append(s.waiting, pendingCommand{s.run.now, done})
	s.commitNext()
}

func (s *shard) commitNext() {
	if s.blocked || len(s.waiting) == 0 {
		return
	}
	slower := 1.0
	if f, ok := s.run.currentFault(); ok {
		if f.LatencyFactor == 0 {
			s.blocked = true
			s.run.at(f.To, func() { s.blocked = false; s.commitNext() })
			return
		}
		slower = f.LatencyFactor
	}
	batch := s.waiting
	s.waiting = nil
	s.blocked = true
	took := slower * (s.run.EntryLatency + time.Duration(len(batch))*s.run.CommandLatency).Seconds()
	s.run.after(took, func() {
		s.blocked = false
		for _, c := range batch {
			s.commands++
			s.latencySum += s.run.now - c.at
			c.done((s.run.now - c.at) * 1000)
		}
		s.commitNext()
	})
}

// busy returns the shard's utilization since the previous call, measured the same way as on a real leader.
func (s *shard) busy() float64 {
	elapsed := s.run.now - s.lastReadAt
	if elapsed <= 0 {
		return s.lastBusy
	}
	turnaround := 0.0
	if s.commands > 0 {
		turnaround = s.latencySum / float64(s.commands)
	}
	// Include the age of the oldest queued command, so that a stalled shard counts as busy.
	if len(s.waiting) > 0 {
		turnaround = max(turnaround, s.run.now-s.waiting[0].at)
	}
	s.lastBusy = s.gauge.Read(
		time.Duration(elapsed*float64(time.Second)),
		s.commands,
		time.Duration(turnaround*float64(time.Second)),
	)
	s.commands, s.latencySum, s.lastReadAt = 0, 0, s.run.now
	return s.lastBusy
}
