package overload

import (
	"net/netip"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// PaymentLimiter keeps one IP network from testing stolen cards: it limits each network's rate of failed payments. To do so, it
// tracks the holds whose payment has begun at this frontend. It is safe for concurrent use.
type PaymentLimiter struct {
	failures *NetworkBuckets // rate-limits failed payments per network

	mu   sync.Mutex // guards open
	open map[holdfast.HoldID]*openHold
}

type openHold struct {
	event          holdfast.EventID
	addr           netip.Addr
	deadline       time.Time        // when its payment attempt expires
	attempt        holdfast.Attempt // the latest payment attempt
	isRepayment    bool             // see Attempt.ForUnpaidOrder
	failureCounted bool             // the latest attempt has been counted as failed
}

// failuresPerSuccess is how many more failed payments an IP network is allowed after each successful payment. Most
// payments of ordinary buyers succeed, so their networks stay below the limit on failures. Someone who tests stolen
// cards soon reaches it.
const failuresPerSuccess = 3

// NewPaymentLimiter returns a limiter that allows each network failuresPerSecond failed payments, with a burst of
// failuresMax.
func NewPaymentLimiter(failuresPerSecond float64, failuresMax int) *PaymentLimiter {
	return &PaymentLimiter{failures: NewNetworkBuckets(failuresPerSecond, failuresMax), open: map[holdfast.HoldID]*openHold{}}
}

// Extended records the later deadline of a hold's payment.
func (h *PaymentLimiter) Extended(hold holdfast.HoldID, deadline time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if tracked := h.open[hold]; tracked != nil {
		tracked.deadline = deadline
	}
}

// End stops tracking a hold that ended without a sale. If a payment had begun, that payment counts as failed. The
// frontend cannot rely on seeing declined cards, because browsers send card details directly to the provider.
func (h *PaymentLimiter) End(hold holdfast.HoldID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.abandon(hold)
}

// MayPay reports whether the client at addr may begin another payment. If not, it also returns how long the client must
// wait.
func (h *PaymentLimiter) MayPay(addr netip.Addr) (wait time.Duration, ok bool) {
	return h.failures.Check(addr)
}

// Attempt is an attempt to pay for a hold.
type Attempt struct {
	Event          holdfast.EventID
	Hold           holdfast.HoldID
	Number         holdfast.Attempt // counts the hold's attempts, from 1
	ForUnpaidOrder bool             // the hold is already an order, whose first payment could not be captured
	Deadline       time.Time        // after this time, the attempt can no longer succeed
}

// PaymentBegun records that a payment attempt has begun. If the hold had an earlier attempt, the earlier attempt counts
// as a failed payment.
func (h *PaymentLimiter) PaymentBegun(addr netip.Addr, a Attempt) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.open[a.Hold] == nil {
		h.open[a.Hold] = &openHold{event: a.Event, addr: addr}
	}
	tracked := h.open[a.Hold]
	if a.Number > tracked.attempt {
		if tracked.attempt != 0 {
			h.countFailure(tracked)
		}
		tracked.attempt = a.Number
		tracked.failureCounted = false
	}
	tracked.isRepayment = a.ForUnpaidOrder
	tracked.deadline = a.Deadline
}

// Overdue returns the holds whose payment deadline has passed without a known result, each with its event. The buyer
// may have finished paying through another frontend. The caller must look up each hold's order in the cluster, and then
// call Paid, End or Extended.
func (h *PaymentLimiter) Overdue(now time.Time) map[holdfast.HoldID]holdfast.EventID {
	h.mu.Lock()
	defer h.mu.Unlock()
	overdue := map[holdfast.HoldID]holdfast.EventID{}
	for id, tracked := range h.open {
		if now.After(tracked.deadline) {
			overdue[id] = tracked.event
		}
	}
	return overdue
}

// Declined records that a card was declined, which counts as a failed payment for the buyer's IP network. Each payment
// attempt counts at most once.
func (h *PaymentLimiter) Declined(hold holdfast.HoldID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if tracked := h.open[hold]; tracked != nil {
		h.countFailure(tracked)
	}
}

// Sold stops tracking a hold that was sold. If the buyer paid for it, Sold returns the buyer's IP address and true, and
// allows that IP network failuresPerSuccess more failed payments. That happens at most once for each hold.
//
// If the buyer is paying again for an unpaid order, Sold does nothing, because that hold was sold before the new
// payment began. Use Paid for this case.
func (h *PaymentLimiter) Sold(hold holdfast.HoldID) (buyer netip.Addr, paid bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if tracked := h.open[hold]; tracked != nil {
		if tracked.isRepayment {
			return buyer, false
		}
		buyer = tracked.addr
		paid = true
	}
	h.succeed(hold)
	return buyer, paid
}

// Paid stops tracking a hold whose order is known to be paid. As a reward, the buyer's IP network is allowed
// failuresPerSuccess more failed payments.
func (h *PaymentLimiter) Paid(hold holdfast.HoldID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.succeed(hold)
}

// abandon stops tracking a hold that was not sold.
func (h *PaymentLimiter) abandon(hold holdfast.HoldID) {
	if tracked := h.open[hold]; tracked != nil {
		h.countFailure(tracked)
	}
	delete(h.open, hold)
}

func (h *PaymentLimiter) countFailure(tracked *openHold) {
	if !tracked.failureCounted {
		tracked.failureCounted = true
		h.failures.Take(tracked.addr)
	}
}

func (h *PaymentLimiter) succeed(hold holdfast.HoldID) {
	// A successful payment earns the IP network a few more permitted failures. Free orders involve no payment, so they
	// earn nothing.
	if tracked := h.open[hold]; tracked != nil {
		h.failures.Credit(tracked.addr, failuresPerSuccess)
	}
	delete(h.open, hold)
}
