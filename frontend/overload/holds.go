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
	failures *NetworkBuckets // rate-limits failed payments per network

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
	// successTokens is how many extra failed payments a network earns with each successful one. This spares ordinary
	// buyers, whose payments mostly succeed, but not someone testing stolen cards.
	successTokens = 3
	sweepInterval = 5 * time.Second
)

// NewHolds returns an empty Holds. Failed payments are rate-limited per network to failuresPerSecond, with a burst of
// failuresMax.
func NewHolds(failuresPerSecond float64, failuresMax int) *Holds {
	return &Holds{failures: NewNetworkBuckets(failuresPerSecond, failuresMax), open: map[holdfast.HoldID]*openHold{}, events: map[holdfast.EventID]*Usage{}}
}

// Take counts seats against the limit of addr's networks, before they are held. It returns false if that would exceed
// the limit; see Usage.Take for free and atLeast. When an existing hold is changed, only the additional seats count.
//
// Afterwards, pass the returned count to Confirm if the hold succeeded, or to Release if it failed.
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
	// If the hold has shrunk, stop counting the surplus seats against the network's limit.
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

// PaymentBegun records that the payment for a hold has begun. If no result is reported by the deadline, the sold
// callback decides whether it succeeded, since the buyer may have finished at another frontend.
func (h *Holds) PaymentBegun(event holdfast.EventID, addr netip.Addr, hold holdfast.HoldID, until, now time.Time, sold func() bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sweepAt(now)
	// The hold is not tracked yet if another frontend created it, or if the event has a waiting room.
	if h.open[hold] == nil {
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
	// Only real payments earn credit. A free order never begins a payment, so its sold callback is nil.
	if one := h.open[hold]; one != nil && one.sold != nil {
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
