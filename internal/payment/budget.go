package payment

import (
	"cmp"
	"math"
	"time"
)

// PriorityClass is the priority of a call to the payment provider. When a rate limit is reached, lower numbers are
// served first, but every class is guaranteed a small share.
type PriorityClass uint8

// The priority classes. No buyer waits for those from PriorityCapture on, so they get only what the others leave.
const (
	PriorityFetch         PriorityClass = 0 // read a payment's state: seats stay held until it is known
	PriorityUrgentVoid    PriorityClass = 1 // cancel a payment whose seats stay taken until it is cancelled
	PriorityUrgentCapture PriorityClass = 2 // capture a payment whose authorisation expires soon
	PriorityCreate        PriorityClass = 3 // create a payment: a buyer is waiting to pay
	PriorityCapture       PriorityClass = 4 // capture any other payment
	PriorityVoid          PriorityClass = 5 // cancel any other payment
	PriorityRefund        PriorityClass = 6 // list a payment's refunds, or make one
	PriorityReconcile     PriorityClass = 7 // list payments for reconciliation
)

// NumPriorityClasses is the number of PriorityClass values.
const NumPriorityClasses = 8

// The token buckets of a RateBudget: one for each endpoint of the provider, and one for the whole account.
const (
	bucketFetch = iota
	bucketList
	bucketCreate
	bucketCapture
	bucketCancel
	bucketRefund
	bucketTotal
	numBuckets
)

var classes = [NumPriorityClasses]struct {
	name     string // the label in metrics
	endpoint int
	// leave is the share of a bucket that the class may not spend. That keeps tokens for the more urgent calls of other
	// processes, which ask a moment later.
	leave float64
}{
	PriorityFetch:         {"fetch", bucketFetch, 0},
	PriorityUrgentVoid:    {"cancel", bucketCancel, 0},
	PriorityUrgentCapture: {"urgent_capture", bucketCapture, 0},
	PriorityCreate:        {"create", bucketCreate, 0.1},
	PriorityCapture:       {"capture", bucketCapture, 0.5},
	PriorityVoid:          {"void", bucketCancel, 0.5},
	PriorityRefund:        {"refund", bucketRefund, 0.5},
	PriorityReconcile:     {"reconcile", bucketList, 0.5},
}

func (c PriorityClass) String() string { return classes[c].name }

// Stripe's documented rate limits, in requests per second.
const (
	EndpointLimitDefault = 25  // for each endpoint, such as "create a payment"
	TotalLimitDefault    = 100 // for all requests of a live account
	TotalLimitTestMode   = 25  // for all requests with a test key
)

// RateLimits are the rate limits of an account, as the provider states them. The zero value means those of an ordinary
// live account at Stripe.
type RateLimits struct {
	// ReadsPerSecond limits each endpoint that reads, and WritesPerSecond each that writes.
	ReadsPerSecond, WritesPerSecond uint32
	// TotalPerSecond limits all requests together. Zero means twice the sum of the other two, as at Stripe.
	TotalPerSecond uint32
}

// ScaledLimits returns the limits of an account that allows total requests per second, and a quarter of that for each
// endpoint, as an ordinary account at Stripe does.
func ScaledLimits(total uint32) RateLimits {
	each := max(total/(TotalLimitDefault/EndpointLimitDefault), 1)
	return RateLimits{ReadsPerSecond: each, WritesPerSecond: each, TotalPerSecond: total}
}

// requestsPerSecondMax is far above real limits. Higher limits count as this one.
const requestsPerSecondMax = 1_000_000

// WithDefaults returns the limits with their zero fields filled in.
func (l RateLimits) WithDefaults() RateLimits {
	l.ReadsPerSecond = min(cmp.Or(l.ReadsPerSecond, EndpointLimitDefault), requestsPerSecondMax)
	l.WritesPerSecond = min(cmp.Or(l.WritesPerSecond, EndpointLimitDefault), requestsPerSecondMax)
	l.TotalPerSecond = min(cmp.Or(l.TotalPerSecond, 2*(l.ReadsPerSecond+l.WritesPerSecond)), requestsPerSecondMax)
	return l
}

// Lower returns the lower of each limit.
func (l RateLimits) Lower(other RateLimits) RateLimits {
	l = l.WithDefaults()
	other = other.WithDefaults()
	return RateLimits{min(l.ReadsPerSecond, other.ReadsPerSecond), min(l.WritesPerSecond, other.WritesPerSecond),
		min(l.TotalPerSecond, other.TotalPerSecond)}
}

// PaymentsPerSecond returns how many payments can begin per second within the limits, before anything is measured.
func (l RateLimits) PaymentsPerSecond() float64 { return NewRateBudget(l).PaymentsPerSecond() }

// Permits counts provider calls for each PriorityClass. It says how many calls are requested from a RateBudget, or how
// many were granted.
type Permits [NumPriorityClasses]uint32

// Exceeded is a set of rate limits that the provider has said were exceeded. Combine sets with |.
type Exceeded uint8

// ExceededTotal is the limit on all requests of the account.
const ExceededTotal Exceeded = 1 << bucketTotal

// ExceededEndpoint returns the limit of the endpoint that the class calls.
func ExceededEndpoint(c PriorityClass) Exceeded { return 1 << classes[c].endpoint }

const (
	usedShare     = 0.98 // of each limit; the rest is for requests that have no permit, such as the dashboard's
	admittedShare = 0.97 // of the budget, for new payments; with all of it, a queue for permits would never shrink
	reservedShare = 0.02 // of a bucket's rate is reserved for each class, so that none starves
	burstSeconds  = 0.5  // how long unused capacity accumulates
	burstMin      = 2    // requests; with fewer, a class that leaves half could never spend one

	// After a 429 a bucket's rate falls by slowDown, at most once a second. It then grows by speedUp each second.
	slowDown = 0.8
	speedUp  = 1.06
	speedMin = 1. / 16

	// The reads for each payment are averaged over readsSeconds. The guess counts as readsGuessWeight payments.
	readsSeconds     = 120
	readsGuess       = 1.05
	readsGuessWeight = 100
	readsMax         = 3
	// Payments are speeding up if their rate over recentSeconds is above that over readsSeconds.
	recentSeconds = 30
)

// RateBudget divides the payment provider's rate limits among the priority classes, with token buckets. A call needs a
// token of its endpoint and one of the account. The limits apply per provider account, so the whole cluster shares one
// budget.
//
// RateBudget has no clock: call Refill as time passes. It is not safe for concurrent use.
type RateBudget struct {
	buckets          [numBuckets]bucket
	creates, fetches float64 // calls granted; older ones count less
	recentCreates    float64 // as creates, over recentSeconds
}

// bucket counts in requests. Unused capacity accumulates first in a small reserve for each class that uses the bucket,
// and then in a balance that these classes share.
type bucket struct {
	limit    float64 // requests per second
	speed    float64 // the share of limit that is handed out; below 1 after a 429
	slowFor  float64 // seconds until speed changes again
	shared   float64
	reserved [NumPriorityClasses]float64 // at most one request each
}

// NewRateBudget returns an empty budget.
func NewRateBudget(l RateLimits) *RateBudget {
	l = l.WithDefaults()
	b := &RateBudget{}
	for i := range b.buckets {
		limit := l.WritesPerSecond
		switch i {
		case bucketFetch, bucketList:
			limit = l.ReadsPerSecond
		case bucketTotal:
			limit = l.TotalPerSecond
		}
		b.buckets[i] = bucket{limit: usedShare * float64(limit), speed: 1}
	}
	return b
}

func (b *bucket) rate() float64     { return b.limit * b.speed }
func (b *bucket) capacity() float64 { return max(b.rate()*burstSeconds, burstMin) }

// Refill adds the tokens that the budget earns in the time d.
func (b *RateBudget) Refill(d time.Duration) {
	seconds := max(d.Seconds(), 0)
	keep := math.Exp(-seconds / readsSeconds)
	b.creates = b.creates * keep
	b.fetches = b.fetches * keep
	b.recentCreates *= math.Exp(-seconds / recentSeconds)
	for i := range b.buckets {
		k := &b.buckets[i]
		if k.speed < 1 {
			k.speed = min(k.speed*math.Pow(speedUp, max(seconds-k.slowFor, 0)), 1)
			k.slowFor = max(k.slowFor-seconds, 0)
		}
		tokens := k.rate() * seconds
		share := tokens * reservedShare
		for c := range classes {
			if i == bucketTotal || i == classes[c].endpoint {
				added := min(share, 1-k.reserved[c])
				k.reserved[c] += added
				tokens -= added
			}
		}
		k.shared = min(k.shared+tokens, k.capacity())
	}
}

// spendable returns how many tokens class c may take.
func (b *bucket) spendable(c PriorityClass) float64 {
	return b.reserved[c] + max(b.shared-classes[c].leave*b.capacity(), 0)
}

// take spends tokens: first those reserved for class c, then the shared ones.
func (b *bucket) take(c PriorityClass, tokens float64) {
	fromReserve := min(tokens, b.reserved[c])
	b.reserved[c] -= fromReserve
	b.shared -= tokens - fromReserve
}

// Grant returns how many of the wanted calls may start now, and deducts them from the budget. It serves the classes in
// priority order.
func (b *RateBudget) Grant(want Permits) (granted Permits) {
	for c := range PriorityClass(NumPriorityClasses) {
		endpoint := &b.buckets[classes[c].endpoint]
		total := &b.buckets[bucketTotal]
		n := math.Floor(min(float64(want[c]), endpoint.spendable(c), total.spendable(c)) + 1e-9)
		endpoint.take(c, n)
		total.take(c, n)
		granted[c] = uint32(n)
	}
	b.creates += float64(granted[PriorityCreate])
	b.recentCreates += float64(granted[PriorityCreate])
	b.fetches += float64(granted[PriorityFetch])
	return granted
}

// GiveBack puts permits that were granted but not used back into the budget.
func (b *RateBudget) GiveBack(permits Permits) {
	for c, n := range permits {
		for _, k := range [...]*bucket{&b.buckets[classes[c].endpoint], &b.buckets[bucketTotal]} {
			k.shared = min(k.shared+float64(n), k.capacity())
		}
	}
	b.creates = max(b.creates-float64(permits[PriorityCreate]), 0)
	b.recentCreates = max(b.recentCreates-float64(permits[PriorityCreate]), 0)
	b.fetches = max(b.fetches-float64(permits[PriorityFetch]), 0)
}

// ReportRateLimited records that the provider has refused requests because of these limits. Their buckets lose their
// tokens and fill more slowly for a while, so that the budget finds limits that are lower than the configured ones.
func (b *RateBudget) ReportRateLimited(exceeded Exceeded) {
	for i := range b.buckets {
		k := &b.buckets[i]
		if exceeded&(1<<i) == 0 {
			continue
		}
		k.shared = 0
		if k.slowFor == 0 {
			k.speed = max(k.speed*slowDown, speedMin)
			k.slowFor = 1
		}
	}
}

// PaymentsPerSecond returns how many payments can begin per second now. A payment needs one create and at least one
// read; declined cards and slow banks need more reads, so their number is measured. Captures and voids can wait, and do
// not count.
func (b *RateBudget) PaymentsPerSecond() float64 {
	reads := b.readsPerPayment()
	total := b.buckets[bucketTotal].rate() * (1 - 2*reservedShare) // captures and voids use their reserves
	return admittedShare * min(b.buckets[bucketCreate].rate(), b.buckets[bucketFetch].rate()/reads, total/(1+reads))
}

// readsPerPayment estimates how many reads a payment needs. While payments speed up, the reads of many are still to come,
// and so the measurement is too low. It may then not lower the guess.
func (b *RateBudget) readsPerPayment() float64 {
	measured := (b.fetches + readsGuess*readsGuessWeight) / (b.creates + readsGuessWeight)
	growth := (b.recentCreates / recentSeconds) / (max(b.creates, 1) / readsSeconds)
	return min(max(measured, min(growth, readsGuess), 1), readsMax)
}
