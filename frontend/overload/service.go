package overload

import (
	"context"
	"sync/atomic"
	"time"
)

// ServiceLimiter limits concurrent calls to an external service, such as the payment provider. If that service hangs, it
// blocks at most Max requests, each for at most Timeout. A Service is safe for concurrent use.
type ServiceLimiter struct {
	Name     string // for metrics
	CallsMax int64
	Timeout  time.Duration
	ErrBusy  error // returned when Max is exceeded; the service is not called

	waiting atomic.Int64
	refused atomic.Uint64
}

// Do runs a call to the service with s.Timeout. It returns s.Busy instead if s.Max calls are already in progress.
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

// Refused returns the number of requests rejected because Max was reached.
func (s *ServiceLimiter) Refused() uint64 { return s.refused.Load() }
