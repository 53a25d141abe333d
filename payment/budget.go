package payment

import "time"

// Class is the priority class of a call to the provider. Lower numbers have priority. Every class also has a small
// guaranteed share.
type Class uint8

// The priority classes.
const (
	Creating      Class = 0 // create a payment: a buyer is waiting to pay
	Fetching      Class = 1 // read a payment's state: seats stay held until it is known
	VoidingUrgent Class = 2 // cancel a payment that may have succeeded: seats stay held until that is known
	Capturing     Class = 3 // capture an authorised payment before it expires
	Voiding       Class = 4
	Refunding     Class = 5
	Reconciling   Class = 6 // list payments for reconciliation
)

// Classes is the number of classes.
const Classes = 7

var classNames = [Classes]string{"create", "fetch", "cancel", "capture", "void", "refund", "reconcile"}

func (c Class) String() string { return classNames[c] }

// cost is the number of requests for one call of each class, without errors. A refund may have to read the payment's
// earlier refunds first.
var cost = [Classes]struct{ reads, writes uint64 }{
	Creating: {0, 1}, Fetching: {1, 0}, VoidingUrgent: {0, 1}, Capturing: {0, 1}, Voiding: {0, 1}, Refunding: {1, 1}, Reconciling: {1, 0},
}

// Limits is the request rate that a provider account allows. Zero fields take their default.
type Limits struct {
	// Both default to 80. Stripe allows 100 of each, which leaves room for retries, webhooks and the dashboard.
	ReadsPerSecond, WritesPerSecond uint32
	Burst                           time.Duration // how long unused capacity accumulates; default 1 s
}

// Average provider requests per order, including those of buyers who give up or whose card is declined. The writes are
// the creation, the browser's confirmation and the capture.
const (
	WritesPerOrder = 3.5
	ReadsPerOrder  = 2.5
)

// OrdersPerSecond returns how many orders per second the limits allow. Zero fields count as zero, not as their
// defaults.
func (l Limits) OrdersPerSecond() float64 {
	return min(float64(l.WritesPerSecond)/WritesPerOrder, float64(l.ReadsPerSecond)/ReadsPerOrder)
}

// Permits is a number of calls for each class.
type Permits [Classes]uint32

const (
	micro           = 1_000_000 // one request; the budget counts in millionths of a request
	unlimited       = limitMax * 60
	refillMax       = time.Minute
	limitMax        = 100_000 // cap on requests per second; far above real limits, it prevents overflow
	reservedDivisor = 50      // 1/50 of the rate is reserved for each class, so that none starves
)

// RateBudget divides a provider's rate limits among the classes. The whole cluster shares one budget, because the
// provider counts the requests of an account. It has no clock: call Refill as time passes. In any period it grants at most
// the rate for that period, plus the burst, plus the saved reserve of each class. A class can save one second of its
// reserved share, or one request if that is more. RateBudget is not safe for concurrent use.
type RateBudget struct {
	reads, writes pool
}

// pool counts unused reads or writes, in millionths of a request.
type pool struct {
	rate   uint64          // requests per second
	max    uint64          // cap on the shared balance
	ownMax uint64          // cap on each class's reserved balance
	common uint64          // balance shared by all classes
	own    [Classes]uint64 // reserved for each class
	uses   [Classes]bool   // classes with a reserved share in this pool
}

// NewRateBudget returns a budget with a full burst.
func NewRateBudget(l Limits) *RateBudget {
	if l.Burst <= 0 {
		l.Burst = time.Second
	}
	l.Burst = min(l.Burst, refillMax)
	b := &RateBudget{}
	for _, p := range []struct {
		pool *pool
		rate uint32
		cost func(Class) uint64
	}{
		{&b.reads, l.ReadsPerSecond, func(c Class) uint64 { return cost[c].reads }},
		{&b.writes, l.WritesPerSecond, func(c Class) uint64 { return cost[c].writes }},
	} {
		rate := min(uint64(p.rate), limitMax)
		if rate == 0 {
			rate = 80
		}
		full := max(rate*uint64(l.Burst/time.Microsecond), micro)
		*p.pool = pool{rate: rate, max: full, common: full, ownMax: max(rate*micro/reservedDivisor, micro)}
		for c := range Class(Classes) {
			p.pool.uses[c] = p.cost(c) > 0
		}
	}
	return b
}

// Refill credits the budget for the elapsed time d, which is capped at one minute.
func (b *RateBudget) Refill(d time.Duration) {
	us := uint64(max(0, min(d, refillMax)) / time.Microsecond)
	b.reads.refill(us)
	b.writes.refill(us)
}

// refill credits the pool for the given number of microseconds. It fills each class's reserve first; the rest goes to
// the shared balance.
func (p *pool) refill(us uint64) {
	flow := p.rate * us
	share := flow / reservedDivisor
	for c, uses := range p.uses {
		if uses {
			took := min(share, p.ownMax-p.own[c])
			p.own[c] += took
			flow -= took
		}
	}
	p.common = min(p.common+flow, p.max)
}

func (p *pool) affords(c Class, cost uint64) uint64 {
	if cost == 0 {
		return unlimited
	}
	return (p.own[c] + p.common) / (cost * micro)
}

func (p *pool) take(c Class, tokens uint64) {
	own := min(tokens, p.own[c])
	p.own[c] -= own
	p.common -= tokens - own
}

// Grant returns how many of the wanted calls may start now, in the order of the classes, and deducts them.
func (b *RateBudget) Grant(want Permits) (granted Permits) {
	for c := range Class(Classes) {
		n := min(uint64(want[c]), b.reads.affords(c, cost[c].reads), b.writes.affords(c, cost[c].writes))
		b.reads.take(c, n*cost[c].reads*micro)
		b.writes.take(c, n*cost[c].writes*micro)
		granted[c] = uint32(n)
	}
	return granted
}

// GiveBack returns permits that were not used.
func (b *RateBudget) GiveBack(permits Permits) {
	for c := range Class(Classes) {
		n := uint64(min(permits[c], limitMax))
		b.reads.common = min(b.reads.common+n*cost[c].reads*micro, b.reads.max)
		b.writes.common = min(b.writes.common+n*cost[c].writes*micro, b.writes.max)
	}
}

// ReportLimited records that the provider rejected a request because of its rate limit. It clears the budget, so that all
// workers slow down.
func (b *RateBudget) ReportLimited() {
	b.reads.common, b.writes.common = 0, 0
	b.reads.own, b.writes.own = [Classes]uint64{}, [Classes]uint64{}
}
