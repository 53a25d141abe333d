package paymentworker

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment"
)

// This file keeps one process from checking a payment twice. The buyer's browser and two webhooks, one for the
// authorisation and one for the capture, all report the same payment within seconds.

// SharedChecks knows which payments this process is checking, and which it has recently seen in an order. Losing it
// only costs repeated work. The zero value is ready to use, and a nil pointer shares nothing. It is safe for concurrent
// use.
type SharedChecks struct {
	mu      sync.Mutex
	running map[payment.Ref]*runningCheck
	// sold has the payments that were seen in an order since rotatedAt, and soldBefore those of the period before.
	sold, soldBefore map[payment.Ref]struct{}
	rotatedAt        time.Time
}

type runningCheck struct {
	done   chan struct{}
	result CheckResult // set before done is closed; zero after an error
}

// A period of SharedChecks ends after soldPeriod, or when it has soldMax payments.
const (
	soldPeriod = 10 * time.Second
	soldMax    = 1 << 15
)

// run calls check when no other check of the payment is running. If one that it waited for found the order, it returns
// that result instead. Any other result may be older than the caller's news, so it is not shared.
func (c *SharedChecks) run(
	ctx context.Context, ref payment.Ref, check func() (CheckResult, error),
) (CheckResult, error) {
	if c == nil {
		return check()
	}
	own := &runningCheck{done: make(chan struct{})}
	for other := c.start(ref, own); other != nil; other = c.start(ref, own) {
		select {
		case <-other.done:
		case <-ctx.Done():
			return CheckResult{}, &payment.Error{Kind: payment.Busy, Op: "fetch", Err: ctx.Err(),
				Message: "another check of this payment is still running"}
		}
		if other.result.Order != nil {
			return other.result, nil
		}
	}
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.running, ref)
		close(own.done)
	}()
	result, err := check()
	if err == nil && result.Order != nil {
		own.result = result
		c.rememberSold(ref)
	}
	return result, err
}

// start registers a check of the payment, or returns the one that is running.
func (c *SharedChecks) start(ref payment.Ref, check *runningCheck) (other *runningCheck) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running == nil {
		c.running = map[payment.Ref]*runningCheck{}
	}
	if other = c.running[ref]; other == nil {
		c.running[ref] = check
	}
	return other
}

// rememberSold records that the payment has an order.
func (c *SharedChecks) rememberSold(ref payment.Ref) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rotate()
	c.sold[ref] = struct{}{}
}

// recentlySold reports whether this process saw the payment in an order within the last two periods.
func (c *SharedChecks) recentlySold(ref payment.Ref) bool {
	if c == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rotate()
	_, now := c.sold[ref]
	_, before := c.soldBefore[ref]
	return now || before
}

// rotate starts a new period if the current one is over. The caller must hold c.mu.
func (c *SharedChecks) rotate() {
	age := time.Since(c.rotatedAt)
	if age < soldPeriod && len(c.sold) < soldMax {
		return
	}
	c.soldBefore = c.sold
	if age >= 2*soldPeriod {
		c.soldBefore = nil
	}
	c.sold = map[payment.Ref]struct{}{}
	c.rotatedAt = time.Now()
}
