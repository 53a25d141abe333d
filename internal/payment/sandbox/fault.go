package sandbox

import (
	"cmp"
	"slices"
	"time"
)

// FaultKind says how an injected fault makes a request fail.
type FaultKind string

const (
	Down        FaultKind = "down"         // the connection breaks before the request is executed
	Unavailable FaultKind = "unavailable"  // status 503; not executed, and a retry can succeed
	ErrorBefore FaultKind = "error_before" // status 500, not executed; repeats with the same idempotency key fail too
	ErrorAfter  FaultKind = "error_after"  // like ErrorBefore, but the request is executed
	DropAfter   FaultKind = "drop_after"   // the connection breaks after the request was executed
	Slow        FaultKind = "slow"         // executed, but the answer comes AfterMs later
	RateLimit   FaultKind = "rate_limit"   // status 429
	Busy        FaultKind = "busy"         // status 409, as if another request used the same payment
	BankTimeout FaultKind = "bank_away"    // like ErrorBefore, but status 402: the buyer's bank does not answer
	Silent      FaultKind = "silent"       // accepts the request, and neither executes nor answers it
)

var faultKinds = []FaultKind{
	Down, Unavailable, ErrorBefore, ErrorAfter, DropAfter, Slow, RateLimit, Busy, BankTimeout, Silent,
}

func (d FaultKind) valid() bool { return slices.Contains(faultKinds, d) }

// FaultKinds returns every fault.
func FaultKinds() []FaultKind { return slices.Clone(faultKinds) }

// Fault is a fault to inject. It applies to the next Count requests or for ForMs milliseconds, whichever ends first. If
// both are zero, it stays until SetFaults replaces it.
type Fault struct {
	Kind FaultKind `json:"do"`
	// Op limits the fault to one operation: create, fetch, list, search, confirm, capture, cancel, charges, refund, refunds,
	// disputes, domains or account. Empty means all.
	Op      string `json:"op,omitempty"`
	Count   int    `json:"count,omitempty"`
	ForMs   int64  `json:"for_ms,omitempty"`   // duration, measured on the sandbox's clock
	AfterMs int64  `json:"after_ms,omitempty"` // response delay of the Slow fault; default 30 s

	untilMs int64 // when ForMs runs out, in Unix ms; 0 means never
}

// slowDelayDefault is how long a Slow fault delays the response if Fault.AfterMs is not set.
const slowDelayDefault = 30 * time.Second

// SetFaults replaces the list of faults to inject.
func (s *Server) SetFaults(faults ...Fault) error {
	if len(faults) > faultsMax {
		return invalidError("too many faults")
	}
	for _, f := range faults {
		if !f.Kind.valid() || f.Count < 0 || f.ForMs < 0 || f.AfterMs < 0 {
			return invalidError("the fault does not exist: " + string(f.Kind))
		}
	}
	s.withLock(func() {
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

// Faults returns the faults from SetFaults that are still active.
func (s *Server) Faults() (faults []Fault) {
	s.withLock(func() {
		s.removeEndedFaults()
		for _, f := range s.faults {
			faults = append(faults, *f)
		}
	})
	return faults
}

func (s *Server) removeEndedFaults() {
	s.faults = slices.DeleteFunc(s.faults, func(f *Fault) bool {
		return f.untilMs > 0 && s.now().UnixMilli() >= f.untilMs || f.Count < 0
	})
}

// pickFault picks the fault, if any, to inject into a request for op: one from SetFaults, or else a random one.
func (s *Server) pickFault(op string) (FaultKind, time.Duration) {
	s.removeEndedFaults()
	for _, f := range s.faults {
		if f.Op != "" && f.Op != op {
			continue
		}
		switch f.Count {
		case 0:
		case 1:
			f.Count = -1 // marks the fault as used up; 0 would mean unlimited
		default:
			f.Count--
		}
		s.counts.Faults++
		return f.Kind, cmp.Or(time.Duration(f.AfterMs)*time.Millisecond, slowDelayDefault)
	}
	if len(s.cfg.FaultsPerMille) == 0 {
		return "", 0
	}
	drawn := s.data.random.Uint32N(1000)
	for _, kind := range faultKinds { // fixed order, so that a seed always gives the same faults
		if share := s.cfg.FaultsPerMille[kind]; drawn < share {
			s.counts.Faults++
			return kind, slowDelayDefault
		} else {
			drawn -= share
		}
	}
	return "", 0
}

// latency returns a random response delay, as configured in Config.Latency.
func (s *Server) latency() time.Duration {
	l := s.cfg.Latency
	if l.Base == 0 && l.Mean == 0 {
		return 0
	}
	d := l.Base + time.Duration(s.data.random.ExpFloat64()*float64(l.Mean))
	if l.Max > 0 {
		d = min(d, l.Max)
	}
	return d
}
