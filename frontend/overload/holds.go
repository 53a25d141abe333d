package overload

import (
	"math"
	"net/netip"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast"
)

// HoldLimiter tracks the open holds that were made through this frontend. For each IP network, it limits the number of seats
// held per event and the number of failed payments. It is safe for concurrent use.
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
	deadline       time.Time
	attempt        holdfast.Attempt // the latest payment attempt; 0 until a payment begins
	isRepayment    bool             // that attempt pays again for an unpaid order
	failureCounted bool             // that attempt was counted as failed
}

const (
	// failuresPerSuccess is how many more failed payments an IP network is allowed after each successful one. Ordinary
	// buyers mostly succeed and so stay below the limit, while someone testing stolen cards soon reaches it.
	failuresPerSuccess = 3
	holdSweepInterval  = 5 * time.Second
)

// NewHoldLimiter returns an empty Holds. Failed payments are rate-limited per network to failuresPerSecond, with a burst of
// failuresMax.
func NewHoldLimiter(failuresPerSecond float64, failuresMax int) *HoldLimiter {
	return &HoldLimiter{failures: NewNetworkBuckets(failuresPerSecond, failuresMax), open: map[holdfast.HoldID]*openHold{}, seatsByEvent: map[holdfast.EventID]*NetworkUsage{}}
}

// Take counts the requested seats against the limit for addr's IP network, or returns false if they would exceed it.
// Call it before asking the cluster for the hold. Then pass the returned count to Confirm on success, or to Release on
// failure.
//
// When an existing hold is changed, only the additional seats count. See Usage.Take for the free and atLeast arguments.
func (h *HoldLimiter) Take(event holdfast.EventID, addr netip.Addr, hold holdfast.HoldID, seats, free, atLeast int, now time.Time) (taken int, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sweepAt(now)
	if taken = seats; h.open[hold] != nil && h.open[hold].addr == addr {
		taken = max(seats-int(h.open[hold].seats), 0)
	}
	return taken, taken == 0 || h.usage(event).Take(addr, int64(taken), int64(free), int64(atLeast))
}

// Release undoes Take if the seats could not be held.
func (h *HoldLimiter) Release(event holdfast.EventID, addr netip.Addr, taken int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if taken > 0 {
		h.seatsByEvent[event].Release(addr, int64(taken))
	}
}

// Confirm completes a Take after the cluster has granted the hold. seats is how many seats the hold has now, which
// can be more than a repeated request asked for. taken is the count that Take returned.
func (h *HoldLimiter) Confirm(event holdfast.EventID, addr netip.Addr, hold holdfast.HoldID, seats, taken int, until time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	one := h.open[hold]
	if one == nil || one.addr != addr {
		h.abandon(hold)
		one = &openHold{event: event, addr: addr}
		h.open[hold] = one
	}
	if surplus := one.seats + int64(taken-seats); surplus > 0 {
		h.usage(event).Release(addr, surplus)
	} else if surplus < 0 {
		h.usage(event).Take(addr, -surplus, math.MaxInt64, 0) // the seats are held already, so no limit applies
	}
	one.seats, one.deadline = int64(seats), until
}

func (h *HoldLimiter) usage(event holdfast.EventID) *NetworkUsage {
	if h.seatsByEvent[event] == nil {
		h.seatsByEvent[event] = &NetworkUsage{}
	}
	return h.seatsByEvent[event]
}

// End removes a hold that was released. If its payment had begun, that payment counts as failed: cards are tried at
// the provider, so the frontend may never have seen a decline.
func (h *HoldLimiter) End(hold holdfast.HoldID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.abandon(hold)
}

// MayPay reports whether an address may begin another payment. If not, it returns how long until it may.
func (h *HoldLimiter) MayPay(addr netip.Addr) (wait time.Duration, ok bool) {
	return h.failures.Check(addr)
}

// Attempt is an attempt to pay for a hold.
type Attempt struct {
	Event  holdfast.EventID
	Hold   holdfast.HoldID
	Number holdfast.Attempt
	Again  bool      // it pays again for an unpaid order
	Until  time.Time // when it can no longer succeed
}

// PaymentBegun records that an attempt has begun. If it replaces an earlier attempt, that one counts as failed.
func (h *HoldLimiter) PaymentBegun(addr netip.Addr, a Attempt, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sweepAt(now)
	// The hold is not tracked yet if another frontend created it, or if the event has a waiting room.
	if h.open[a.Hold] == nil {
		h.open[a.Hold] = &openHold{event: a.Event, addr: addr}
	}
	one := h.open[a.Hold]
	if a.Number > one.attempt {
		if one.attempt != 0 {
			h.countFailure(one)
		}
		one.attempt, one.failureCounted = a.Number, false
	}
	one.isRepayment, one.deadline = a.Again, a.Until
}

// Overdue returns the holds whose time to pay is over without a known result, each with its event. The buyer may have
// finished paying through another frontend. The caller finds out, and calls Paid or End for each.
func (h *HoldLimiter) Overdue(now time.Time) map[holdfast.HoldID]holdfast.EventID {
	h.mu.Lock()
	defer h.mu.Unlock()
	overdue := map[holdfast.HoldID]holdfast.EventID{}
	for id, one := range h.open {
		if one.attempt != 0 && now.After(one.deadline) {
			overdue[id] = one.event
		}
	}
	return overdue
}

// Declined counts a failed payment after a card was declined, at most one for each attempt.
func (h *HoldLimiter) Declined(hold holdfast.HoldID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if one := h.open[hold]; one != nil {
		h.countFailure(one)
	}
}

// Sold stops tracking a hold that was sold. If it was paid for, the buyer's IP network earns successTokens, and Sold
// returns the buyer's address and true. That happens at most once for each hold. Sold ignores an attempt to pay again,
// because the hold of an unpaid order is sold too: see Paid.
func (h *HoldLimiter) Sold(hold holdfast.HoldID) (buyer netip.Addr, paid bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if one := h.open[hold]; one != nil {
		if one.isRepayment {
			return buyer, false
		}
		buyer, paid = one.addr, one.attempt != 0
	}
	h.succeed(hold)
	return buyer, paid
}

// Paid stops tracking a hold whose order is known to be paid. The buyer's IP network earns successTokens.
func (h *HoldLimiter) Paid(hold holdfast.HoldID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.succeed(hold)
}

// abandon stops tracking a hold that was not sold.
func (h *HoldLimiter) abandon(hold holdfast.HoldID) {
	if one := h.open[hold]; one != nil && one.attempt != 0 {
		h.countFailure(one)
	}
	h.untrack(hold)
}

func (h *HoldLimiter) countFailure(one *openHold) {
	if !one.failureCounted {
		one.failureCounted = true
		h.failures.Take(one.addr)
	}
}

func (h *HoldLimiter) succeed(hold holdfast.HoldID) {
	// Only real payments earn credit. A free order begins no payment.
	if one := h.open[hold]; one != nil && one.attempt != 0 {
		h.failures.Credit(one.addr, failuresPerSuccess)
	}
	h.untrack(hold)
}

func (h *HoldLimiter) untrack(hold holdfast.HoldID) {
	if one := h.open[hold]; one != nil {
		delete(h.open, hold)
		if one.seats > 0 {
			h.seatsByEvent[one.event].Release(one.addr, one.seats)
		}
	}
}

// sweepAt removes expired holds, and events without holds, once every sweepInterval. An expired hold with a payment
// only gives up its seats, and stays for Overdue.
func (h *HoldLimiter) sweepAt(now time.Time) {
	if now.Sub(h.sweptAt) < holdSweepInterval {
		return
	}
	h.sweptAt = now
	for id, one := range h.open {
		switch {
		case !now.After(one.deadline):
		case one.attempt == 0:
			h.untrack(id)
		case one.seats > 0:
			h.seatsByEvent[one.event].Release(one.addr, one.seats)
			one.seats = 0
		}
	}
	for id, shares := range h.seatsByEvent {
		if len(shares.used) == 0 {
			delete(h.seatsByEvent, id)
		}
	}
}
