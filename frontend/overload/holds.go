package overload

import (
	"net/netip"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast"
)

// Holds tracks the open holds that were made through this frontend. It limits how many seats of an event each network
// can hold, and how many payments from each network can fail. Holds is safe for concurrent use.
type Holds struct {
	failures *NetworkBuckets // payments that did not succeed

	mu     sync.Mutex // guards the fields below
	open   map[holdfast.HoldID]*openHold
	events map[holdfast.EventID]*Usage
	swept  time.Time
}

type openHold struct {
	event  holdfast.EventID
	addr   netip.Addr
	seats  int64
	until  time.Time
	sold   func() bool // reports whether the hold was sold; nil until a payment begins
	failed bool        // its payment was counted as failed
}

const (
	// successTokens is how many more failed payments each successful one allows. Most payments of ordinary buyers
	// succeed. With a list of stolen cards, few do.
	successTokens = 3
	sweepInterval = 5 * time.Second
)

// NewHolds returns an empty Holds. Failed payments are rate-limited per network to failuresPerSecond, with a burst of
// failuresMax.
func NewHolds(failuresPerSecond float64, failuresMax int) *Holds {
	return &Holds{failures: NewNetworkBuckets(failuresPerSecond, failuresMax), open: map[holdfast.HoldID]*openHold{}, events: map[holdfast.EventID]*Usage{}}
}

// Take counts seats that an address is about to hold. ok is false if its networks would then hold too many; free and
// atLeast have the same meaning as in Usage.Take. If the seats replace those of an existing hold, only the additional
// ones count. Afterwards call Confirm if the seats were held, or else Release, with the value of taken.
func (h *Holds) Take(event holdfast.EventID, addr netip.Addr, hold holdfast.HoldID, seats, free, atLeast int, now time.Time) (taken int, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sweepAt(now)
	if taken = seats; h.open[hold] != nil && h.open[hold].addr == addr {
		taken = max(seats-int(h.open[hold].seats), 0)
	}
	shares := h.events[event]
	if shares == nil {
		shares = &Usage{}
		h.events[event] = shares
	}
	return taken, taken == 0 || shares.Take(addr, int64(taken), int64(free), int64(atLeast))
}

// Release undoes Take if the seats could not be held.
func (h *Holds) Release(event holdfast.EventID, addr netip.Addr, taken int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if taken > 0 {
		h.events[event].Release(addr, int64(taken))
	}
}

// Confirm records which hold has the seats that Take counted, and when it expires.
func (h *Holds) Confirm(event holdfast.EventID, addr netip.Addr, hold holdfast.HoldID, seats, taken int, until time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	one := h.open[hold]
	if one == nil || one.addr != addr {
		h.end(hold)
		one = &openHold{event: event, addr: addr}
		h.open[hold] = one
	}
	// If the buyer now has fewer seats than before, the difference is free for others.
	if surplus := one.seats + int64(taken-seats); surplus > 0 {
		h.events[event].Release(addr, surplus)
	}
	one.seats, one.until = min(one.seats+int64(taken), int64(seats)), until
}

// End removes a hold that was released.
func (h *Holds) End(hold holdfast.HoldID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.end(hold)
}

// MayPay reports whether an address may begin another payment. If not, it returns how long until it may.
func (h *Holds) MayPay(addr netip.Addr) (wait time.Duration, ok bool) { return h.failures.Check(addr) }

// PaymentBegun records that the payment of a hold has begun. Once the deadline until has passed, sold is called to find
// out whether it succeeded, since the buyer may have finished at another frontend.
func (h *Holds) PaymentBegun(event holdfast.EventID, addr netip.Addr, hold holdfast.HoldID, until, now time.Time, sold func() bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sweepAt(now)
	if h.open[hold] == nil { // untracked: created at another frontend, or in a queued event, which skips Take
		h.open[hold] = &openHold{event: event, addr: addr}
	}
	h.open[hold].sold, h.open[hold].until = sold, until
}

// Declined counts a failed payment after a card was declined, at most one for each hold.
func (h *Holds) Declined(hold holdfast.HoldID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if one := h.open[hold]; one != nil {
		h.fail(one)
	}
}

// Sold records that a hold was sold.
func (h *Holds) Sold(hold holdfast.HoldID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.succeed(hold)
}

func (h *Holds) fail(one *openHold) {
	if !one.failed {
		one.failed = true
		h.failures.Take(one.addr)
	}
}

func (h *Holds) succeed(hold holdfast.HoldID) {
	if one := h.open[hold]; one != nil && one.sold != nil { // a free order is not a successful payment
		h.failures.Credit(one.addr, successTokens)
	}
	h.end(hold)
}

func (h *Holds) end(hold holdfast.HoldID) {
	if one := h.open[hold]; one != nil {
		delete(h.open, hold)
		if one.seats > 0 {
			h.events[one.event].Release(one.addr, one.seats)
		}
	}
}

// sweepAt removes expired holds, and events without holds, once every sweepInterval.
func (h *Holds) sweepAt(now time.Time) {
	if now.Sub(h.swept) < sweepInterval {
		return
	}
	h.swept = now
	for id, one := range h.open {
		switch {
		case !now.After(one.until):
		case one.sold == nil:
			h.end(id)
		case one.sold():
			h.succeed(id)
		default:
			h.fail(one)
			h.end(id)
		}
	}
	for id, shares := range h.events {
		if len(shares.used) == 0 {
			delete(h.events, id)
		}
	}
}
