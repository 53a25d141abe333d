package payment

import (
	"cmp"
	"time"
)

// PriorityClass is the priority of a call to the payment provider. When the rate limit is reached, lower numbers are
// served first, but every class is guaranteed a small share.
type PriorityClass uint8

// The priority classes.
const (
	PriorityCreate     PriorityClass = 0 // create a payment: a buyer is waiting to pay
	PriorityFetch      PriorityClass = 1 // read a payment's state: seats stay held until it is known
	PriorityUrgentVoid PriorityClass = 2 // cancel a payment whose seats stay held until it is cancelled
	PriorityCapture    PriorityClass = 3 // capture an authorised payment before it expires
	PriorityVoid       PriorityClass = 4 // cancel any other payment
	PriorityRefund     PriorityClass = 5
	PriorityReconcile  PriorityClass = 6 // list payments for reconciliation
)

// NumPriorityClasses is the number of PriorityClass values.
const NumPriorityClasses = 7

// classNames are used as metric labels.
var classNames = [NumPriorityClasses]string{"create", "fetch", "cancel", "capture", "void", "refund", "reconcile"}

func (c PriorityClass) String() string { return classNames[c] }

// requestsPerCall is the number of HTTP reads and writes that one successful operation of each class needs. A refund
// counts a read too, because it may first have to list the payment's earlier refunds.
var requestsPerCall = [NumPriorityClasses]struct{ reads, writes uint64 }{
	PriorityCreate: {
		0,
		1,
	},
	PriorityFetch:      {1, 0},
	PriorityUrgentVoid: {0, 1},
	PriorityCapture:    {0, 1},
	PriorityVoid:       {0, 1},
	PriorityRefund:     {1, 1},
	PriorityReconcile:  {1, 0},
}

// RateLimits is the request rate that a provider account allows. Zero fields take their default.
type RateLimits struct {
	// ReadsPerSecond and WritesPerSecond limit requests to the provider, by default to 80 each. Stripe allows 100; the
	// remaining 20 are left for requests caused by retries, webhooks and the dashboard.
	ReadsPerSecond, WritesPerSecond uint32
	Burst                           time.Duration // how long unused capacity accumulates; default 1 s
}

// The average number of requests to the provider per completed order. An order needs three writes: create, confirm (by
// the browser) and capture. The averages also include the requests of buyers who give up or whose card is declined.
const (
	WritesPerOrder = 3.5
	ReadsPerOrder  = 2.5
)

// OrdersPerSecond returns how many orders per second the limits allow. Zero fields count as zero, not as their
// defaults.
func (l RateLimits) OrdersPerSecond() float64 {
	return min(float64(l.WritesPerSecond)/WritesPerOrder, float64(l.ReadsPerSecond)/ReadsPerOrder)
}

// Permits counts provider calls for each PriorityClass. It says how many calls are requested from a RateBudget, or how
// many were granted.
type Permits [NumPriorityClasses]uint32

const (
	tokensPerRequest     = 1_000_000                 // balances count in fractions of a request
	unlimitedCalls       = requestsPerSecondMax * 60 // more calls than any budget can hold
	refillMax            = time.Minute               // cap on Burst, and on the time that one Refill credits
	requestsPerSecondMax = 100_000                   // far above real limits; prevents overflow
	reservedDivisor      = 50                        // 1/50 of the rate is reserved for each class, so that none starves
)

// RateBudget is a token bucket that divides the payment provider's rate limit among the priority classes. The limit
// applies per provider account, so the whole cluster shares one budget.
//
// Unused capacity accumulates first in a small reserve for each class, and then in a balance that all classes share. A
// reserve holds one second of the class's guaranteed share, but at least one request. RateLimits.Burst caps the shared
// balance.
//
// RateBudget has no clock: call Refill as time passes. It is not safe for concurrent use.
type RateBudget struct {
	reads, writes bucket
}

// bucket is the token bucket for either reads or writes. One request costs tokensPerRequest tokens.
type bucket struct {
	requestsPerSecond uint64
	sharedMax         uint64                     // cap on the shared balance
	reservedMax       uint64                     // cap on each class's reserved balance
	shared            uint64                     // balance shared by all classes
	reserved          [NumPriorityClasses]uint64 // reserved for each class
	hasReserve        [NumPriorityClasses]bool   // false for classes that never use this bucket
}

// NewRateBudget returns a budget that starts with as many requests as the limits allow within the duration l.Burst.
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
	return bucket{
		requestsPerSecond: rate,
		sharedMax:         full,
		shared:            full,
		reservedMax:       max(rate*tokensPerRequest/reservedDivisor, tokensPerRequest),
	}
}

// Refill adds the tokens that the budget earns in the time d. At most one minute of d counts.
func (b *RateBudget) Refill(d time.Duration) {
	elapsedUs := uint64(max(0, min(d, refillMax)) / time.Microsecond)
	b.reads.refill(elapsedUs)
	b.writes.refill(elapsedUs)
}

// refill adds the tokens that the bucket earns in the given number of microseconds. It fills each priority class's
// reserve first; the rest goes to the shared balance.
func (b *bucket) refill(elapsedUs uint64) {
	tokens := b.requestsPerSecond * elapsedUs // one request per second is one token per microsecond
	share := tokens / reservedDivisor
	for c, hasReserve := range b.hasReserve {
		if hasReserve {
			added := min(share, b.reservedMax-b.reserved[c])
			b.reserved[c] += added
			tokens -= added
		}
	}
	b.shared = min(b.shared+tokens, b.sharedMax)
}

// affordableCalls returns how many calls of class c the bucket can pay for, if each needs cost requests.
func (b *bucket) affordableCalls(c PriorityClass, cost uint64) uint64 {
	if cost == 0 {
		return unlimitedCalls
	}
	return (b.reserved[c] + b.shared) / (cost * tokensPerRequest)
}

// take spends tokens: first those reserved for priority class c, then those that all classes share.
func (b *bucket) take(c PriorityClass, tokens uint64) {
	fromReserve := min(tokens, b.reserved[c])
	b.reserved[c] -= fromReserve
	b.shared -= tokens - fromReserve
}

// Grant returns how many of the wanted calls may start now, and deducts them from the budget. It serves the classes in
// priority order.
func (b *RateBudget) Grant(want Permits) (granted Permits) {
	for c := range PriorityClass(NumPriorityClasses) {
		n := min(
			uint64(want[c]),
			b.reads.affordableCalls(c, requestsPerCall[c].reads),
			b.writes.affordableCalls(c, requestsPerCall[c].writes),
		)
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

// ReportRateLimited records that the payment provider rejected a request because of its rate limit. It discards all of
// the budget's tokens, so that all callers slow down.
func (b *RateBudget) ReportRateLimited() {
	b.reads.shared, b.writes.shared = 0, 0
	b.reads.reserved, b.writes.reserved = [NumPriorityClasses]uint64{}, [NumPriorityClasses]uint64{}
}
