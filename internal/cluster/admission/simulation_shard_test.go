package admission_test

import "time"

// shard simulates how a real shard commits commands: all waiting commands go into one log entry.
type shard struct {
	run     *run
	waiting []pendingCommand
	blocked bool // an entry is being committed, or there is no leader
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
			s.run.at(f.To, func() {
				s.blocked = false
				s.commitNext()
			})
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
			c.done((s.run.now - c.at) * 1000)
		}
		s.commitNext()
	})
}
