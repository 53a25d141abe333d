package sandbox

import (
	"slices"
	"time"
)

// Do is the effect of a fault on a request.
type Do string

// The faults.
const (
	Down        Do = "down"         // the connection breaks before the request is executed
	Unavailable Do = "unavailable"  // status 503; not executed and not stored under the idempotency key
	ErrorBefore Do = "error_before" // status 500; not executed, but stored under the idempotency key
	ErrorAfter  Do = "error_after"  // status 500 although executed; stored under the idempotency key
	DropAfter   Do = "drop_after"   // the connection breaks after the request was executed
	Slow        Do = "slow"         // executed, but the answer comes AfterMs later
	RateLimit   Do = "rate_limit"   // status 429
	Busy        Do = "busy"         // status 409, as if another request used the same payment
	BankAway    Do = "bank_away"    // status 402: the buyer's bank does not answer; not executed, but stored under the idempotency key
	Silent      Do = "silent"       // accepts the request, and neither executes nor answers it
)

var dos = []Do{Down, Unavailable, ErrorBefore, ErrorAfter, DropAfter, Slow, RateLimit, Busy, BankAway, Silent}

func (d Do) known() bool { return slices.Contains(dos, d) }

// Dos returns every fault.
func Dos() []Do { return slices.Clone(dos) }

// Fault is a requested fault. It applies to the next Count requests, or to all requests for ForMs, whichever ends
// first. With neither it stays until SetFaults replaces it.
type Fault struct {
	Do      Do     `json:"do"`
	Op      string `json:"op,omitempty"` // create, fetch, list, confirm, capture, cancel, refund, refunds, disputes or account; empty means all
	Count   int    `json:"count,omitempty"`
	ForMs   int64  `json:"for_ms,omitempty"`   // by the sandbox's clock
	AfterMs int64  `json:"after_ms,omitempty"` // for Slow; default 30 s

	untilMs int64
}

// SetFaults replaces the requested faults.
func (s *Server) SetFaults(faults ...Fault) error {
	if len(faults) > faultsMax {
		return refuse("too many faults")
	}
	for _, f := range faults {
		if !f.Do.known() || f.Count < 0 || f.ForMs < 0 || f.AfterMs < 0 {
			return refuse("the fault does not exist: " + string(f.Do))
		}
	}
	s.locked(func() {
		s.faults = nil
		for _, f := range faults {
			if f.ForMs > 0 {
				f.untilMs = s.now().UnixMilli() + f.ForMs
			}
			s.faults = append(s.faults, &f)
		}
	})
	return nil
}

// Faults returns the requested faults that are still active.
func (s *Server) Faults() (faults []Fault) {
	s.locked(func() {
		s.endFaults()
		for _, f := range s.faults {
			faults = append(faults, *f)
		}
	})
	return faults
}

func (s *Server) endFaults() {
	s.faults = slices.DeleteFunc(s.faults, func(f *Fault) bool {
		return f.untilMs > 0 && s.now().UnixMilli() >= f.untilMs || f.Count < 0
	})
}

// fault returns the requested or random fault for a request.
func (s *Server) fault(op string) (Do, time.Duration) {
	s.endFaults()
	for _, f := range s.faults {
		if f.Op != "" && f.Op != op {
			continue
		}
		switch f.Count {
		case 0:
		case 1:
			f.Count = -1 // expired
		default:
			f.Count--
		}
		s.counts.Faults++
		return f.Do, slowFor(f.AfterMs)
	}
	if len(s.cfg.Chance) == 0 {
		return "", 0
	}
	drawn := s.books.random.Uint32N(1000)
	for _, do := range dos { // fixed order, so that a seed always gives the same faults
		if share := s.cfg.Chance[do]; drawn < share {
			s.counts.Faults++
			return do, slowFor(0)
		} else {
			drawn -= share
		}
	}
	return "", 0
}

func slowFor(ms int64) time.Duration {
	if ms == 0 {
		ms = 30_000
	}
	return time.Duration(ms) * time.Millisecond
}

// latency returns a random latency.
func (s *Server) latency() time.Duration {
	l := s.cfg.Latency
	if l.Base == 0 && l.Mean == 0 {
		return 0
	}
	d := l.Base + time.Duration(s.books.random.ExpFloat64()*float64(l.Mean))
	if l.Max > 0 {
		d = min(d, l.Max)
	}
	return d
}
