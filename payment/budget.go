package payment

import (
	"cmp"
	"time"
)

// PriorityClass is the priority class of a call to the payment provider. Lower numbers are served first, but every class is
// guaranteed a small share of the provider's rate limit.
type PriorityClass uint8

// The priority classes.
const (
	PriorityCreate     PriorityClass = 0 // create a payment: a buyer is waiting to pay
	PriorityFetch      PriorityClass = 1 // read a payment's state: seats stay held until it is known
	PriorityUrgentVoid PriorityClass = 2 // cancel a payment that may have succeeded: seats stay held until that is known
	PriorityCapture    PriorityClass = 3 // capture an authorised payment before it expires
	PriorityVoid       PriorityClass = 4
	PriorityRefund     PriorityClass = 5
	PriorityReconcile  PriorityClass = 6 // list payments for reconciliation
)

// NumPriorityClasses is the number of classes.
const NumPriorityClasses = 7

var classNames = [NumPriorityClasses]string{"create", "fetch", "cancel", "capture", "void", "refund", "reconcile"}

func (c PriorityClass) String() string { return classNames[c] }

// requestsPerCall is the number of HTTP reads and writes that one successful operation of each class needs. A refund counts a read
// too, because it may first have to list the payment's earlier refunds.
var requestsPerCall = [NumPriorityClasses]struct{ reads, writes uint64 }{
	PriorityCreate: {0, 1}, PriorityFetch: {1, 0}, PriorityUrgentVoid: {0, 1}, PriorityCapture: {0, 1}, PriorityVoid: {0, 1}, PriorityRefund: {1, 1}, PriorityReconcile: {1, 0},
}

// RateLimits is the request rate that a provider account allows. Zero fields take their default.
type RateLimits struct {
	// ReadsPerSecond and WritesPerSecond default to 80 each. Stripe allows 100; the remaining 20 are left for requests
	// caused by retries, webhooks and the dashboard.
	ReadsPerSecond, WritesPerSecond uint32
	Burst                           time.Duration // how long unused capacity accumulates; default 1 s
}

// The average number of requests to the provider per completed order. An order needs three writes: create, confirm and
// capture. The averages also include the requests of buyers who give up or whose card is declined.
const (
	WritesPerOrder = 3.5
	ReadsPerOrder  = 2.5
)

// OrdersPerSecond returns how many orders per second the limits allow. Zero fields count as zero, not as their
// defaults.
func (l RateLimits) OrdersPerSecond() float64 {
	return min(float64(l.WritesPerSecond)/WritesPerOrder, float64(l.ReadsPerSecond)/ReadsPerOrder)
}

// Permits holds a number of provider calls for each Class, as requested from or granted by a RateBudget.
type Permits [NumPriorityClasses]uint32

const (
	tokensPerRequest     = 1_000_000 // one request; the budget counts in millionths of a request
	unlimitedCalls       = requestsPerSecondMax * 60
	refillMax            = time.Minute
	requestsPerSecondMax = 100_000 // cap on requests per second; far above real limits, it prevents overflow
	reservedDivisor      = 50      // 1/50 of the rate is reserved for each class, so that none starves
)

// RateBudget is a token bucket that divides the payment provider's rate limit among the priority classes. The limit
// applies per provider account, so the whole cluster shares one budget.
//
// Unused capacity accumulates in a shared balance, up to Limits.Burst, and in a reserve for each class. A reserve holds
// one second of the class's guaranteed share, but at least one request.
//
// RateBudget has no clock: call Refill as time passes. It is not safe for concurrent use.
type RateBudget struct {
	reads, writes bucket
}

// bucket is the token bucket for either reads or writes. Its balances are in millionths of a request.
type bucket struct {
	requestsPerSecond uint64                     // requests per second
	sharedMax         uint64                     // cap on the shared balance
	reservedMax       uint64                     // cap on each class's reserved balance
	shared            uint64                     // balance shared by all classes
	reserved          [NumPriorityClasses]uint64 // reserved for each class
	hasReserve        [NumPriorityClasses]bool   // classes with a reserved share in this pool
}

// NewRateBudget returns a budget that starts with l.Burst worth of requests available.
func NewRateBudget(l RateLimits) *RateBudget {
	if l.Burst <= 0 {
		l.Burst = time.Second
	}
	l.Burst = min(l.Burst, refillMax)
	b := &RateBudget{reads: newBucket(l.ReadsPerSecond, l.Burst), writes: newBucket(l.WritesPerSecond, l.Burst)}
	for c := range PriorityClass(NumPriorityClasses) {
		b.reads.hasReserve[c], b.writes.hasReserve[c] = requestsPerCall[c].reads > 0, requestsPerCall[c].writes > 0
	}
	return b
}

func newBucket(perSecond uint32, burst time.Duration) bucket {
	rate := min(uint64(cmp.Or(perSecond, 80)), requestsPerSecondMax)
	full := max(rate*uint64(burst/time.Microsecond), tokensPerRequest)
	return bucket{requestsPerSecond: rate, sharedMax: full, shared: full, reservedMax: max(rate*tokensPerRequest/reservedDivisor, tokensPerRequest)}
}

// Refill credits the budget for the elapsed time d, which is capped at one minute.
func (b *RateBudget) Refill(d time.Duration) {
	us := uint64(max(0, min(d, refillMax)) / time.Microsecond)
	b.reads.refill(us)
	b.writes.refill(us)
}

// refill credits the pool for the given number of microseconds. It fills each class's reserve first; the rest goes to
// the shared balance.
func (p *bucket) refill(us uint64) {
	flow := p.requestsPerSecond * us
	share := flow / reservedDivisor
	for c, uses := range p.hasReserve {
		if uses {
			took := min(share, p.reservedMax-p.reserved[c])
			p.reserved[c] += took
			flow -= took
		}
	}
	p.shared = min(p.shared+flow, p.sharedMax)
}

func (p *bucket) affordableCalls(c PriorityClass, cost uint64) uint64 {
	if cost == 0 {
		return unlimitedCalls
	}
	return (p.reserved[c] + p.shared) / (cost * tokensPerRequest)
}

func (p *bucket) take(c PriorityClass, tokens uint64) {
	own := min(tokens, p.reserved[c])
	p.reserved[c] -= own
	p.shared -= tokens - own
}

// Grant returns how many of the wanted calls may start now, and deducts them from the budget. It serves the classes in
// priority order.
func (b *RateBudget) Grant(want Permits) (granted Permits) {
	for c := range PriorityClass(NumPriorityClasses) {
		n := min(uint64(want[c]), b.reads.affordableCalls(c, requestsPerCall[c].reads), b.writes.affordableCalls(c, requestsPerCall[c].writes))
		b.reads.take(c, n*requestsPerCall[c].reads*tokensPerRequest)
		b.writes.take(c, n*requestsPerCall[c].writes*tokensPerRequest)
		granted[c] = uint32(n)
	}
	return granted
}

// GiveBack puts permits that were granted but not used back into the budget.
func (b *RateBudget) GiveBack(permits Permits) {
	for c := range PriorityClass(NumPriorityClasses) {
		n := uint64(min(permits[c], requestsPerSecondMax))
		b.reads.shared = min(b.reads.shared+n*requestsPerCall[c].reads*tokensPerRequest, b.reads.sharedMax)
		b.writes.shared = min(b.writes.shared+n*requestsPerCall[c].writes*tokensPerRequest, b.writes.sharedMax)
	}
}

// ReportRateLimited records that the provider rejected a request because of its rate limit. It clears the budget, so that all
// workers slow down.
func (b *RateBudget) ReportRateLimited() {
	b.reads.shared, b.writes.shared = 0, 0
	b.reads.reserved, b.writes.reserved = [NumPriorityClasses]uint64{}, [NumPriorityClasses]uint64{}
}
