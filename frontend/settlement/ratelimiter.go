package settlement

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/timing"
	"github.com/holdfast-db/holdfast/payment"
)

// RateLimiter limits all calls of this process to the provider. Each call needs a permit from a cluster-wide budget,
// which the directory (shard 0) manages. If the directory is unavailable, each process uses a small fixed part of the
// account's limits, so that payments continue.
type RateLimiter struct {
	client     *client.Client
	accountID  func() string // returns the provider account's id, or "" if it is not known yet
	limits     payment.RateLimits
	ctx        context.Context // cancelled by Close
	cancel     context.CancelFunc
	goroutines sync.WaitGroup

	mu                 sync.Mutex
	waiting            [payment.NumPriorityClasses][]chan struct{} // each channel is closed when its call is permitted
	prefetched         payment.Permits                             // prefetched permits
	prefetchedUntil    [payment.NumPriorityClasses]time.Time
	running            bool                // true while a goroutine is executing run
	throttled          bool                // the provider throttled a call; reported with the next request for permits
	fallback           *payment.RateBudget // local fallback budget, used while the directory is unavailable
	fallbackRefilledAt time.Time           // when reserve was last refilled
}

const (
	// fallbackDivisor sizes the fallback budget. While the directory is unavailable, each process uses a tenth of the
	// limits, so that ten processes stay within them.
	fallbackDivisor = 10
	// grantTimeout is how long to wait for permits from the directory before using the local fallback budget.
	grantTimeout = time.Second
	// waitingMax limits the waiting callers of each class.
	waitingMax = 4096
)

// newRateLimiter returns the limiter of this process for one account.
func newRateLimiter(c *client.Client, account func() string, limits payment.RateLimits) *RateLimiter {
	g := &RateLimiter{client: c, accountID: account, limits: limits, fallback: payment.NewRateBudget(payment.RateLimits{
		ReadsPerSecond: max(limits.ReadsPerSecond/fallbackDivisor, 1), WritesPerSecond: max(limits.WritesPerSecond/fallbackDivisor, 1)})}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	return g
}

// Close stops the limiter. Waiting callers get an error.
func (g *RateLimiter) Close() {
	g.mu.Lock()
	g.cancel()
	g.mu.Unlock()
	g.goroutines.Wait()
}

// requestsPerSecondDefault is the default rate limit for calls to the provider, in requests per second. It applies to reads and
// writes separately. Stripe allows 100 for a live account.
const requestsPerSecondDefault = 80

func withDefaults(l payment.RateLimits) payment.RateLimits {
	l.ReadsPerSecond = cmp.Or(l.ReadsPerSecond, requestsPerSecondDefault)
	l.WritesPerSecond = cmp.Or(l.WritesPerSecond, requestsPerSecondDefault)
	l.Burst = cmp.Or(l.Burst, time.Second)
	return l
}

// Wait blocks until the rate limit permits one provider call of the given class.
func (g *RateLimiter) Wait(ctx context.Context, class payment.PriorityClass) error {
	granted := make(chan struct{})
	g.mu.Lock()
	if g.prefetched[class] > 0 && time.Now().Before(g.prefetchedUntil[class]) {
		g.prefetched[class]--
		g.mu.Unlock()
		return nil
	}
	if len(g.waiting[class]) >= waitingMax {
		g.mu.Unlock()
		return &payment.Error{Kind: payment.RateLimited, Op: class.String(), Message: "too many calls wait for the provider's rate limit; nothing was sent", RetryAfter: time.Second}
	}
	g.waiting[class] = append(g.waiting[class], granted)
	if !g.running && g.ctx.Err() == nil {
		g.running = true
		g.fallbackRefilledAt = time.Now()
		g.goroutines.Go(g.run)
	}
	g.mu.Unlock()
	select {
	case <-granted:
		return nil
	case <-ctx.Done():
	case <-g.ctx.Done():
	}
	g.removeWaiter(class, granted)
	return &payment.Error{Kind: payment.RateLimited, Op: class.String(), Message: "the provider's rate limit allowed no call in time; nothing was sent", Err: ctx.Err()}
}

// removeWaiter removes a caller that gave up. If its permit arrives at the same moment, the permit is lost.
func (g *RateLimiter) removeWaiter(class payment.PriorityClass, granted chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if i := slices.Index(g.waiting[class], granted); i >= 0 {
		g.waiting[class] = slices.Delete(g.waiting[class], i, i+1)
	}
}

// ReportRateLimited reports that the provider refused a request because of its rate limit. The whole cluster then slows
// down.
func (g *RateLimiter) ReportRateLimited() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.throttled, g.prefetched = true, payment.Permits{}
}

// run requests permits for all waiting callers, and returns when there are none.
func (g *RateLimiter) run() {
	for {
		want, limited, ok := g.countWaiting()
		if !ok {
			return
		}
		ask := want
		for class, n := range want {
			ask[class] += min(n, 1) * g.prefetchMax()
		}
		grant, err := g.requestPermits(client.GrantRequest{Want: ask[:], Limited: limited})
		var permits payment.Permits
		copy(permits[:], grant.Permits)
		if err != nil {
			permits, grant.RetryAfter = g.takeFromFallback(want, limited), fallbackInterval
		}
		if unused := g.distribute(permits, grant.ValidFor/2); unused != (payment.Permits{}) && err == nil {
			g.returnPermits(unused)
		}
		if !timing.Sleep(g.ctx, grant.RetryAfter) {
			return
		}
	}
}

// prefetchMax returns how many permits to prefetch for each class of call, which saves requests to the directory. It
// returns 0 for rate limits below 200 per second, where permits are too scarce to risk leaving some unused.
func (g *RateLimiter) prefetchMax() uint32 {
	return min(g.limits.ReadsPerSecond/200, g.limits.WritesPerSecond/200, 16)
}

// fallbackInterval is how long to wait before asking the local fallback budget for permits again.
const fallbackInterval = 100 * time.Millisecond

// countWaiting returns the number of waiting callers in each class. If there are none, ok is false and run must exit.
func (g *RateLimiter) countWaiting() (want payment.Permits, limited, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for class, callers := range g.waiting {
		want[class] = uint32(len(callers))
	}
	if want == (payment.Permits{}) {
		g.running = false
		return want, false, false
	}
	limited, g.throttled = g.throttled, false
	return want, limited, true
}

// takeFromFallback returns permits from the local fallback budget.
func (g *RateLimiter) takeFromFallback(want payment.Permits, limited bool) payment.Permits {
	now := time.Now()
	g.fallback.Refill(now.Sub(g.fallbackRefilledAt))
	g.fallbackRefilledAt = now
	if limited {
		g.fallback.ReportRateLimited()
	}
	return g.fallback.Grant(want)
}

// distribute hands permits to waiting callers, keeps some as spares, and returns the rest. valid is how long the spares
// may be used.
func (g *RateLimiter) distribute(permits payment.Permits, valid time.Duration) (unused payment.Permits) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for class := range permits {
		n := min(int(permits[class]), len(g.waiting[class]))
		for _, granted := range g.waiting[class][:n] {
			close(granted)
		}
		g.waiting[class] = g.waiting[class][n:]
		unused[class] = permits[class] - uint32(n)
		if keep := min(unused[class], g.prefetchMax()); keep > 0 {
			g.prefetched[class], g.prefetchedUntil[class] = keep, time.Now().Add(valid)
			unused[class] -= keep
		}
	}
	return unused
}

// returnPermits returns unused permits to the directory. If that fails, they are lost, and the cluster is slightly
// slower.
func (g *RateLimiter) returnPermits(unused payment.Permits) {
	_, _ = g.requestPermits(client.GrantRequest{Unused: unused[:]})
}

// requestPermits asks the directory for permits. It fails with errNoAccount while the provider account is unknown.
func (g *RateLimiter) requestPermits(q client.GrantRequest) (client.Grant, error) {
	if q.Account = g.accountID(); q.Account == "" {
		return client.Grant{}, errNoAccount
	}
	ctx, cancel := context.WithTimeout(g.ctx, grantTimeout)
	defer cancel()
	q.ReadsPerSecond, q.WritesPerSecond, q.Burst = g.limits.ReadsPerSecond, g.limits.WritesPerSecond, g.limits.Burst
	return g.client.RequestPermits(ctx, q)
}

var errNoAccount = errors.New("the account is not known yet")
