package paymentworker

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment"
)

// A read that stayed in the queue after giving up would look like a backlog, and lower the admission rate.
func TestReadThatGivesUpStopsWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter := newRateLimiter(nil, nil, payment.RateLimits{})
		defer limiter.Close()
		limiter.running = true // so that nobody asks for permits
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := limiter.Wait(ctx, payment.PriorityFetch); err == nil {
			t.Fatal("a read is allowed without a permit")
		}
		if waited := limiter.readWait(); waited != 0 {
			t.Errorf("the oldest read has waited for %v, want 0", waited)
		}
	})
}
