package paymentworker

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// RateLimiter keeps the calls of this process within the provider's rate limits. Those limits apply to the whole
// cluster, so each call needs a permit from one central budget. The leader of the directory (shard 0) manages that
// budget. If it is unavailable, each process falls back to a small fixed part of the limits, so that payments continue.
type RateLimiter struct {
	client     *client.Client
	accountID  func() string // returns the provider account's id, or "" if it is not known yet
	limits     payment.RateLimits
	ctx        context.Context // cancelled by Close
	cancel     context.CancelFunc
	goroutines sync.WaitGroup

	paymentsPerMinute atomic.Uint32 // as the central budget last said
	readWaitedAtMs    atomic.Int64  // when a read last got no permit at its first request, in Unix time

	mu                 sync.Mutex
	waiting            [payment.NumPriorityClasses][]waiter // oldest first
	prefetched         payment.Permits                      // permits received in advance, for future calls
	prefetchedUntil    [payment.NumPriorityClasses]time.Time
	expected           payment.Permits     // calls that will come soon: see Expect
	running            bool                // true while a goroutine is executing run
	exceeded           payment.Exceeded    // what the provider has refused; reported with the next request for permits
	fallback           *payment.RateBudget // local budget, used while the directory is unavailable
	fallbackRefilledAt time.Time
}

// waiter is a call that waits for a permit.
type waiter struct {
	granted chan struct{} // closed when the call is permitted
	since   time.Time
}

const (
	// Processes normally get permits for payment provider calls from the cluster. If that fails, each process may use
	// 1/fallbackDivisor of the provider's rate limits, so that ten processes together stay within the limits.
	fallbackDivisor = 10
	// grantTimeout is how long to wait for permits from the cluster before using the local fallback budget.
	grantTimeout = time.Second
	// waitingMax is the maximum number of callers per priority class that may wait for a permit.
	waitingMax = 4096
	// readWaitGoal is how long a read of a payment may wait for its permit before fewer payments should begin.
	readWaitGoal = time.Second
	// readWaitAtHalfRate is the wait at which half as many should begin.
	readWaitAtHalfRate = 5 * time.Second
)

// newRateLimiter returns the limiter for this process's calls to one account at the payment provider.
func newRateLimiter(c *client.Client, account func() string, limits payment.RateLimits) *RateLimiter {
	limiter := &RateLimiter{
		client:    c,
		accountID: account,
		limits:    limits,
		fallback: payment.NewRateBudget(payment.RateLimits{
			ReadsPerSecond:  max(limits.ReadsPerSecond/fallbackDivisor, 1),
			WritesPerSecond: max(limits.WritesPerSecond/fallbackDivisor, 1),
			TotalPerSecond:  max(limits.TotalPerSecond/fallbackDivisor, 1),
		}),
	}
	limiter.fallbackRefilledAt = time.Now()
	limiter.paymentsPerMinute.Store(uint32(60 * limits.PaymentsPerSecond()))
	limiter.ctx, limiter.cancel = context.WithCancel(context.Background())
	return limiter
}

// Close stops the limiter. Waiting callers get an error.
func (limiter *RateLimiter) Close() {
	limiter.mu.Lock()
	limiter.cancel()
	limiter.mu.Unlock()
	limiter.goroutines.Wait()
}

// readsAreScarce reports whether reads of payments have had to wait for the rate limit in the last seconds.
func (limiter *RateLimiter) readsAreScarce() bool {
	return time.Since(time.UnixMilli(limiter.readWaitedAtMs.Load())) < 10*time.Second
}

// readWait returns for how long the oldest waiting read of a payment has waited, or 0.
func (limiter *RateLimiter) readWait() time.Duration {
	limiter.mu.Lock()
	defer limiter.mu.Unlock()
	if reads := limiter.waiting[payment.PriorityFetch]; len(reads) > 0 {
		return time.Since(reads[0].since)
	}
	return 0
}

// Wait blocks until the rate limit permits one provider call of the given class.
func (limiter *RateLimiter) Wait(ctx context.Context, class payment.PriorityClass) error {
	granted := make(chan struct{})
	limiter.mu.Lock()
	if limiter.hasPrefetched(class) {
		limiter.prefetched[class]--
		limiter.mu.Unlock()
		return nil
	}
	if len(limiter.waiting[class]) >= waitingMax {
		limiter.mu.Unlock()
		return &payment.Error{
			Kind:       payment.RateLimited,
			Op:         class.String(),
			Message:    "too many calls wait for the provider's rate limit; nothing was sent",
			RetryAfter: time.Second,
		}
	}
	limiter.waiting[class] = append(limiter.waiting[class], waiter{granted, time.Now()})
	limiter.start()
	limiter.mu.Unlock()
	select {
	case <-granted:
		return nil
	case <-ctx.Done():
	case <-limiter.ctx.Done():
	}
	limiter.removeWaiter(class, granted)
	return &payment.Error{
		Kind:    payment.RateLimited,
		Op:      class.String(),
		Message: "the provider's rate limit allowed no call in time; nothing was sent",
		Err:     ctx.Err(),
	}
}

// Expect asks for one permit in the background, so that the next Wait need not wait for the cluster. It asks once, and only
// while no call waits and no permit is at hand. So calls that never come waste at most one permit of each class at a time.
func (limiter *RateLimiter) Expect(class payment.PriorityClass) {
	limiter.mu.Lock()
	defer limiter.mu.Unlock()
	if !limiter.hasPrefetched(class) && len(limiter.waiting[class]) == 0 {
		limiter.expected[class] = 1
		limiter.start()
	}
}

// hasPrefetched needs limiter.mu.
func (limiter *RateLimiter) hasPrefetched(class payment.PriorityClass) bool {
	return limiter.prefetched[class] > 0 && time.Now().Before(limiter.prefetchedUntil[class])
}

// start needs limiter.mu.
func (limiter *RateLimiter) start() {
	if !limiter.running && limiter.ctx.Err() == nil {
		limiter.running = true
		limiter.goroutines.Go(limiter.run)
	}
}

// passOn gives an unused permit to the call that has waited longest. If none waits, the permit is lost.
func (limiter *RateLimiter) passOn(class payment.PriorityClass) {
	limiter.mu.Lock()
	defer limiter.mu.Unlock()
	if waiting := limiter.waiting[class]; len(waiting) > 0 {
		close(waiting[0].granted)
		limiter.waiting[class] = waiting[1:]
	}
}

// removeWaiter removes a caller that gave up. If its permit arrives at the same moment, the permit is lost.
func (limiter *RateLimiter) removeWaiter(class payment.PriorityClass, granted chan struct{}) {
	limiter.mu.Lock()
	defer limiter.mu.Unlock()
	if i := slices.IndexFunc(limiter.waiting[class], func(w waiter) bool { return w.granted == granted }); i >= 0 {
		limiter.waiting[class] = slices.Delete(limiter.waiting[class], i, i+1)
	}
}

// ReportRateLimited tells the limiter that the provider refused a request because of these rate limits. The whole
// cluster then slows down the calls that count against them.
func (limiter *RateLimiter) ReportRateLimited(exceeded payment.Exceeded) {
	limiter.mu.Lock()
	defer limiter.mu.Unlock()
	limiter.exceeded = limiter.exceeded | exceeded
	limiter.prefetched = payment.Permits{}
}

// run keeps requesting permits for the waiting callers, and returns when no caller is left waiting.
func (limiter *RateLimiter) run() {
	for {
		waiting, expected, exceeded, ok := limiter.countWaiting()
		if !ok {
			return
		}
		wanted := waiting
		for class, n := range waiting {
			wanted[class] += min(n, 1) * limiter.prefetchMax()
		}
		grant, err := limiter.requestPermits(query.GrantRequest{Want: wanted[:], Exceeded: uint8(exceeded)})
		var permits payment.Permits
		copy(permits[:], grant.Permits)
		if err != nil {
			permits = limiter.takeFromFallback(exceeded)
			grant.RetryAfter = fallbackInterval
		} else if grant.PaymentsPerMinute > 0 {
			limiter.paymentsPerMinute.Store(grant.PaymentsPerMinute)
		}
		if permits[payment.PriorityFetch] < waiting[payment.PriorityFetch] {
			limiter.readWaitedAtMs.Store(time.Now().UnixMilli())
		}
		if unused := limiter.distribute(permits, expected, grant.ValidFor/2); unused != (payment.Permits{}) && err == nil {
			limiter.returnPermits(unused)
		}
		if !timing.Sleep(limiter.ctx, grant.RetryAfter) {
			return
		}
	}
}

// prefetchMax returns how many permits for provider calls to fetch in advance per priority class, which saves round
// trips to the cluster. It returns 0 for rate limits below 200 per second, where permits are too scarce to risk leaving
// some unused.
func (limiter *RateLimiter) prefetchMax() uint32 {
	lowest := min(limiter.limits.ReadsPerSecond, limiter.limits.WritesPerSecond, limiter.limits.TotalPerSecond)
	return min(lowest/200*4, 128)
}

// fallbackInterval is how long to wait before asking the local fallback budget for permits again.
const fallbackInterval = 100 * time.Millisecond

// countWaiting returns the number of callers that wait for a permit or are expected, per priority class. If there are none,
// ok is false and the RateLimiter.run goroutine must exit.
func (limiter *RateLimiter) countWaiting() (want, expected payment.Permits, exceeded payment.Exceeded, ok bool) {
	limiter.mu.Lock()
	defer limiter.mu.Unlock()
	for class, callers := range limiter.waiting {
		want[class] = uint32(len(callers))
		if want[class] == 0 && !limiter.hasPrefetched(payment.PriorityClass(class)) {
			want[class] = limiter.expected[class]
		}
	}
	expected = limiter.expected
	limiter.expected = payment.Permits{}
	if want == (payment.Permits{}) {
		limiter.running = false
		return want, expected, 0, false
	}
	exceeded = limiter.exceeded
	limiter.exceeded = 0
	return want, expected, exceeded, true
}

// takeFromFallback takes permits from the small local budget that is used while the cluster cannot hand out any.
// It takes none for a call that is only expected.
func (limiter *RateLimiter) takeFromFallback(exceeded payment.Exceeded) payment.Permits {
	var want payment.Permits
	limiter.mu.Lock()
	for class, callers := range limiter.waiting {
		want[class] = uint32(len(callers))
	}
	limiter.mu.Unlock()
	now := time.Now()
	limiter.fallback.Refill(now.Sub(limiter.fallbackRefilledAt))
	limiter.fallbackRefilledAt = now
	limiter.fallback.ReportRateLimited(exceeded)
	return limiter.fallback.Grant(want)
}

// distribute hands permits for provider calls to waiting callers. It keeps a few spare ones for the duration validFor,
// and returns the rest.
func (limiter *RateLimiter) distribute(permits, expected payment.Permits, validFor time.Duration) (unused payment.Permits) {
	limiter.mu.Lock()
	defer limiter.mu.Unlock()
	for class := range permits {
		n := min(int(permits[class]), len(limiter.waiting[class]))
		for _, w := range limiter.waiting[class][:n] {
			close(w.granted)
		}
		limiter.waiting[class] = limiter.waiting[class][n:]
		unused[class] = permits[class] - uint32(n)
		if keep := min(unused[class], max(limiter.prefetchMax(), expected[class])); keep > 0 {
			limiter.prefetched[class] = keep
			limiter.prefetchedUntil[class] = time.Now().Add(validFor)
			unused[class] -= keep
		}
	}
	return unused
}

// returnPermits gives unused permits for payment provider calls back to the cluster. If that fails, the permits are
// lost, which only lowers the call rate slightly.
func (limiter *RateLimiter) returnPermits(unused payment.Permits) {
	_, _ = limiter.requestPermits(query.GrantRequest{Unused: unused[:]})
}

// requestPermits asks the cluster for permits to call the payment provider. It fails with errNoAccount while the
// provider account is unknown.
func (limiter *RateLimiter) requestPermits(request query.GrantRequest) (query.Grant, error) {
	request.Account = limiter.accountID()
	if request.Account == "" {
		return query.Grant{}, errNoAccount
	}
	ctx, cancel := context.WithTimeout(limiter.ctx, grantTimeout)
	defer cancel()
	request.ReadsPerSecond = limiter.limits.ReadsPerSecond
	request.WritesPerSecond = limiter.limits.WritesPerSecond
	request.TotalPerSecond = limiter.limits.TotalPerSecond
	return conn.AskDirectory(ctx, limiter.client, query.GrantPermits, request)
}

var errNoAccount = errors.New("the account is not known yet")
