package overload

import (
	"math"
	"net/netip"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// HoldLimiter keeps one IP network from holding most of an event's seats, and from testing stolen cards. It limits the
// number of seats that each network holds per event, and each network's rate of failed payments. To do so, it tracks
// the open holds that were made through this frontend, and their payments. It is safe for concurrent use.
type HoldLimiter struct {
	failures *NetworkBuckets // rate-limits failed payments per network

	mu           sync.Mutex // guards the fields below
	open         map[holdfast.HoldID]*openHold
	seatsByEvent map[holdfast.EventID]*NetworkUsage
	sweptAt      time.Time
}

type openHold struct {
	event          holdfast.EventID
	addr           netip.Addr
	seats          int64
	deadline       time.Time        // when the hold or its payment attempt expires
	attempt        holdfast.Attempt // the latest payment attempt; 0 until a payment begins
	isRepayment    bool             // see Attempt.Again
	failureCounted bool             // the latest attempt has been counted as failed
}

const (
	// failuresPerSuccess is how many more failed payments an IP network is allowed after each successful payment. Most
	// payments of ordinary buyers succeed, so their networks stay below the limit on failures. Someone who tests stolen
	// cards soon reaches it.
	failuresPerSuccess = 3
	holdSweepInterval  = 5 * time.Second
)

// NewHoldLimiter returns a limiter that allows each network failuresPerSecond failed payments, with a burst of
// failuresMax.
func NewHoldLimiter(failuresPerSecond float64, failuresMax int) *HoldLimiter {
	return &HoldLimiter{
		failures:     NewNetworkBuckets(failuresPerSecond, failuresMax),
		open:         map[holdfast.HoldID]*openHold{},
		seatsByEvent: map[holdfast.EventID]*NetworkUsage{},
	}
}

// Take counts the requested seats against the limit of addr's IP network, or returns false if they would exceed it.
// Call it before asking the cluster for the hold. Then pass the returned count to Confirm on success, or to Release on
// failure.
//
// If an existing hold is changed, only the additional seats count. A network's limit is a fraction of the event's available
// seats, but never less than shareMin seats (see NetworkUsage.Take).
func (h *HoldLimiter) Take(
	event holdfast.EventID, addr netip.Addr, hold holdfast.HoldID, seats, available, shareMin int, now time.Time,
) (taken int, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sweepAt(now)
	taken = seats
	if h.open[hold] != nil && h.open[hold].addr == addr {
		taken = max(seats-int(h.open[hold].seats), 0)
	}
	return taken, taken == 0 || h.usage(event).Take(addr, int64(taken), int64(available), int64(shareMin))
}

// Release gives back the seats that Take counted against an IP network's limit. Call it if the hold was not granted.
func (h *HoldLimiter) Release(event holdfast.EventID, addr netip.Addr, taken int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if taken > 0 {
		h.usage(event).Release(addr, int64(taken))
	}
}

// Confirm records a hold that the cluster has granted after a call to Take. Pass Take's result as taken, and the hold's
// current size as seats. That size can differ from the requested one if the request was a late retry, and the buyer has
// changed the hold in the meantime.
func (h *HoldLimiter) Confirm(
	event holdfast.EventID, addr netip.Addr, hold holdfast.HoldID, seats, taken int, deadline time.Time,
) {
	h.mu.Lock()
	defer h.mu.Unlock()
	tracked := h.open[hold]
	if tracked == nil || tracked.addr != addr {
		h.abandon(hold)
		tracked = &openHold{event: event, addr: addr}
		h.open[hold] = tracked
	}
	if surplus := tracked.seats + int64(taken-seats); surplus > 0 {
		h.usage(event).Release(addr, surplus)
	} else if surplus < 0 {
		h.usage(event).Take(addr, -surplus, math.MaxInt64, 0) // the seats are held already, so no limit applies
	}
	tracked.seats = int64(seats)
	tracked.deadline = deadline
}

// Extended records the new deadline of a hold, until which its seats count against the limit.
func (h *HoldLimiter) Extended(hold holdfast.HoldID, deadline time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if tracked := h.open[hold]; tracked != nil {
		tracked.deadline = deadline
	}
}

func (h *HoldLimiter) usage(event holdfast.EventID) *NetworkUsage {
	if h.seatsByEvent[event] == nil {
		h.seatsByEvent[event] = &NetworkUsage{}
	}
	return h.seatsByEvent[event]
}

// End stops tracking a hold that ended without a sale. If a payment had begun, that payment counts as failed. The
// frontend cannot rely on seeing declined cards, because browsers send card details directly to the provider.
func (h *HoldLimiter) End(hold holdfast.HoldID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.abandon(hold)
}

// MayPay reports whether the client at addr may begin another payment. If not, it also returns how long the client must
// wait.
func (h *HoldLimiter) MayPay(addr netip.Addr) (wait time.Duration, ok bool) {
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
func (h *HoldLimiter) PaymentBegun(addr netip.Addr, a Attempt, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sweepAt(now)
	// The hold is not tracked yet if another frontend created it, or if it is an offer from the waitlist.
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
// call Paid or End.
func (h *HoldLimiter) Overdue(now time.Time) map[holdfast.HoldID]holdfast.EventID {
	h.mu.Lock()
	defer h.mu.Unlock()
	overdue := map[holdfast.HoldID]holdfast.EventID{}
	for id, tracked := range h.open {
		if tracked.attempt != 0 && now.After(tracked.deadline) {
			overdue[id] = tracked.event
		}
	}
	return overdue
}

// Declined records that a card was declined, which counts as a failed payment for the buyer's IP network. Each payment
// attempt counts at most once.
func (h *HoldLimiter) Declined(hold holdfast.HoldID) {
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
func (h *HoldLimiter) Sold(hold holdfast.HoldID) (buyer netip.Addr, paid bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if tracked := h.open[hold]; tracked != nil {
		if tracked.isRepayment {
			return buyer, false
		}
		buyer = tracked.addr
		paid = tracked.attempt != 0
	}
	h.succeed(hold)
	return buyer, paid
}

// Paid stops tracking a hold whose order is known to be paid. As a reward, the buyer's IP network is allowed
// failuresPerSuccess more failed payments.
func (h *HoldLimiter) Paid(hold holdfast.HoldID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.succeed(hold)
}

// abandon stops tracking a hold that was not sold.
func (h *HoldLimiter) abandon(hold holdfast.HoldID) {
	if tracked := h.open[hold]; tracked != nil && tracked.attempt != 0 {
		h.countFailure(tracked)
	}
	h.untrack(hold)
}

func (h *HoldLimiter) countFailure(tracked *openHold) {
	if !tracked.failureCounted {
		tracked.failureCounted = true
		h.failures.Take(tracked.addr)
	}
}

func (h *HoldLimiter) succeed(hold holdfast.HoldID) {
	// A successful payment earns the IP network a few more permitted failures. Free orders involve no payment, so they
	// earn nothing.
	if tracked := h.open[hold]; tracked != nil && tracked.attempt != 0 {
		h.failures.Credit(tracked.addr, failuresPerSuccess)
	}
	h.untrack(hold)
}

func (h *HoldLimiter) untrack(hold holdfast.HoldID) {
	if tracked := h.open[hold]; tracked != nil {
		delete(h.open, hold)
		if tracked.seats > 0 {
			h.usage(tracked.event).Release(tracked.addr, tracked.seats)
		}
	}
}

// sweepAt stops tracking expired holds, and events that have no holds. It runs at most once per holdSweepInterval. An
// expired hold whose payment has begun stays tracked for Overdue, but its seats no longer count against the seat limit
// of the buyer's IP network.
func (h *HoldLimiter) sweepAt(now time.Time) {
	if now.Sub(h.sweptAt) < holdSweepInterval {
		return
	}
	h.sweptAt = now
	for id, tracked := range h.open {
		switch {
		case !now.After(tracked.deadline):
		case tracked.attempt == 0:
			h.untrack(id)
		case tracked.seats > 0:
			h.usage(tracked.event).Release(tracked.addr, tracked.seats)
			tracked.seats = 0
		}
	}
	for id, usage := range h.seatsByEvent {
		if len(usage.used) == 0 {
			delete(h.seatsByEvent, id)
		}
	}
}
