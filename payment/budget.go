package payment

import (
	"cmp"
	"time"
)

// Class is the priority class of a call to the payment provider. Lower numbers are served first, but every class is
// guaranteed a small share of the provider's rate limit.
type Class uint8

// The priority classes.
const (
	PriorityCreate     Class = 0 // create a payment: a buyer is waiting to pay
	PriorityFetch      Class = 1 // read a payment's state: seats stay held until it is known
	PriorityUrgentVoid Class = 2 // cancel a payment that may have succeeded: seats stay held until that is known
	PriorityCapture    Class = 3 // capture an authorised payment before it expires
	PriorityVoid       Class = 4
	PriorityRefund     Class = 5
	PriorityReconcile  Class = 6 // list payments for reconciliation
)

// Classes is the number of classes.
const Classes = 7

var classNames = [Classes]string{"create", "fetch", "cancel", "capture", "void", "refund", "reconcile"}

func (c Class) String() string { return classNames[c] }

// cost is the number of HTTP reads and writes that one successful operation of each class needs. A refund counts a read
// too, because it may first have to list the payment's earlier refunds.
var cost = [Classes]struct{ reads, writes uint64 }{
	PriorityCreate: {0, 1}, PriorityFetch: {1, 0}, PriorityUrgentVoid: {0, 1}, PriorityCapture: {0, 1}, PriorityVoid: {0, 1}, PriorityRefund: {1, 1}, PriorityReconcile: {1, 0},
}

// Limits is the request rate that a provider account allows. Zero fields take their default.
type Limits struct {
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
func (l Limits) OrdersPerSecond() float64 {
	return min(float64(l.WritesPerSecond)/WritesPerOrder, float64(l.ReadsPerSecond)/ReadsPerOrder)
}

// Permits holds a number of provider calls for each Class, as requested from or granted by a RateBudget.
type Permits [Classes]uint32

const (
	micro           = 1_000_000 // one request; the budget counts in millionths of a request
	unlimited       = limitMax * 60
	refillMax       = time.Minute
	limitMax        = 100_000 // cap on requests per second; far above real limits, it prevents overflow
	reservedDivisor = 50      // 1/50 of the rate is reserved for each class, so that none starves
)

// RateBudget is a token bucket that divides the payment provider's rate limit among the priority classes. The limit
// applies per provider account, so the whole cluster shares one budget.
//
// Unused capacity accumulates in a shared balance, up to Limits.Burst, and in a reserve for each class. A reserve holds
// one second of the class's guaranteed share, but at least one request.
//
// RateBudget has no clock: call Refill as time passes. It is not safe for concurrent use.
type RateBudget struct {
	reads, writes pool
}

// pool is the token bucket for either reads or writes. Its balances are in millionths of a request.
type pool struct {
	rate   uint64          // requests per second
	max    uint64          // cap on the shared balance
	ownMax uint64          // cap on each class's reserved balance
	common uint64          // balance shared by all classes
	own    [Classes]uint64 // reserved for each class
	uses   [Classes]bool   // classes with a reserved share in this pool
}

// NewRateBudget returns a budget that starts with l.Burst worth of requests available.
func NewRateBudget(l Limits) *RateBudget {
	if l.Burst <= 0 {
		l.Burst = time.Second
	}
	l.Burst = min(l.Burst, refillMax)
	b := &RateBudget{reads: newPool(l.ReadsPerSecond, l.Burst), writes: newPool(l.WritesPerSecond, l.Burst)}
	for c := range Class(Classes) {
		b.reads.uses[c], b.writes.uses[c] = cost[c].reads > 0, cost[c].writes > 0
	}
	return b
}

func newPool(perSecond uint32, burst time.Duration) pool {
	rate := min(uint64(cmp.Or(perSecond, 80)), limitMax)
	full := max(rate*uint64(burst/time.Microsecond), micro)
	return pool{rate: rate, max: full, common: full, ownMax: max(rate*micro/reservedDivisor, micro)}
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

// Grant returns how many of the wanted calls may start now, and deducts them from the budget. It serves the classes in
// priority order.
func (b *RateBudget) Grant(want Permits) (granted Permits) {
	for c := range Class(Classes) {
		n := min(uint64(want[c]), b.reads.affords(c, cost[c].reads), b.writes.affords(c, cost[c].writes))
		b.reads.take(c, n*cost[c].reads*micro)
		b.writes.take(c, n*cost[c].writes*micro)
		granted[c] = uint32(n)
	}
	return granted
}

// GiveBack puts permits that were granted but not used back into the budget.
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
