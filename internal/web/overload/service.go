package overload

import (
	"context"
	"sync/atomic"
	"time"
)

// ServiceLimiter limits concurrent calls to an outside service, such as the payment provider. If that service hangs, at
// most CallsMax requests wait for it, each for at most Timeout. A ServiceLimiter is safe for concurrent use.
type ServiceLimiter struct {
	Name     string // for metrics
	CallsMax int64
	Timeout  time.Duration
	ErrBusy  error // what Do returns if it refuses a call

	waiting atomic.Int64
	refused atomic.Uint64
}

// Do runs call with a timeout of s.Timeout. If s.CallsMax calls are already in progress, it returns s.ErrBusy instead.
func (s *ServiceLimiter) Do(ctx context.Context, call func(context.Context) error) error {
	defer s.waiting.Add(-1)
	if s.waiting.Add(1) > s.CallsMax {
		s.refused.Add(1)
		return s.ErrBusy
	}
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	return call(ctx)
}

// Waiting is the number of requests that wait for the service.
func (s *ServiceLimiter) Waiting() int64 { return s.waiting.Load() }

// Refused returns the number of requests rejected because CallsMax was reached.
func (s *ServiceLimiter) Refused() uint64 { return s.refused.Load() }
