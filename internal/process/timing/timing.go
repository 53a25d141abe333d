// Package timing provides sleeping and ticking that end with a context, and latency percentiles.
package timing

import (
	"context"
	"iter"
	"slices"
	"time"
)

// Sleep waits for d. It returns false when ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// UntilTick returns how long a loop with this interval, which must be positive, sleeps before its next turn. That is
// at most the interval: one of whole seconds is shortened to end on a whole second, and one below a second to end on a
// multiple of itself. The loops of an idle process then share one wake-up, which costs more than their work (timer
// coalescing).
func UntilTick(interval time.Duration) time.Duration {
	return interval - SinceMultiple(time.Now(), min(interval, time.Second))
}

// SinceMultiple returns how long before t the Unix time last was a multiple of period, which must be positive.
func SinceMultiple(t time.Time, period time.Duration) time.Duration {
	return time.Duration(t.UnixNano()) % period
}

// Ticks yields after each UntilTick(interval), until ctx ends. A slow body of the loop delays the next tick.
func Ticks(ctx context.Context, interval time.Duration) iter.Seq[time.Time] {
	return func(yield func(time.Time) bool) {
		for Sleep(ctx, UntilTick(interval)) {
			if !yield(time.Now()) {
				return
			}
		}
	}
}

// Percentile returns the p-th percentile of the durations in milliseconds, or 0 if there are none. It sorts the slice
// in place.
func Percentile(took []time.Duration, p int) float64 {
	if len(took) == 0 {
		return 0
	}
	slices.Sort(took)
	return float64(took[(len(took)-1)*p/100].Microseconds()) / 1000
}
