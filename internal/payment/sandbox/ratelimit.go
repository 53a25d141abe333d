package sandbox

import (
	"net/http"
	"time"
)

// The values of the header Stripe-Rate-Limited-Reason that the sandbox sends. It has no limits on concurrency.
const (
	reasonGlobalRate   = "global-rate"
	reasonEndpointRate = "endpoint-rate"
)

// countRequest counts a request against the limits of the account and of its endpoint. If it exceeds one, it counts
// against neither, and the result is the reason. The caller must hold s.mu.
func (s *Server) countRequest(r *http.Request) (reason string) {
	limits := s.cfg.RateLimits()
	endpointLimit := limits.ReadsPerSecond
	if r.Method == http.MethodPost {
		endpointLimit = limits.WritesPerSecond
	}
	now := time.Now()
	total, ok := s.total.withRequest(now, limits.TotalPerSecond)
	if !ok {
		return reasonGlobalRate
	}
	endpoint, ok := s.byEndpoint[r.Pattern].withRequest(now, endpointLimit)
	if !ok {
		return reasonEndpointRate
	}
	s.total = total
	s.byEndpoint[r.Pattern] = endpoint
	return ""
}

// rateLimiter allows bursts of up to one second's worth of requests (the generic cell rate algorithm).
type rateLimiter struct {
	paidAt time.Time // when the rate will have paid for all requests so far
}

// withRequest returns the limiter after one more request, and whether the limit allows that.
func (l rateLimiter) withRequest(now time.Time, perSecond uint32) (rateLimiter, bool) {
	debt := max(l.paidAt.Sub(now), 0) + time.Second/time.Duration(perSecond)
	return rateLimiter{now.Add(debt)}, debt <= time.Second
}
