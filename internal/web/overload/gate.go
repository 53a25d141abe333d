// Package overload protects a frontend from more requests than it can answer, and from visitors who take more than
// their share.
//
//	Gate            delays new visitors under high load, and refuses (sheds) the least important Class first
//	Listener        limits open connections
//	Buckets         limits the request rate of each key, such as a buyer
//	NetworkBuckets  limits the request rate of each IP network
//	NetworkUsage    keeps one IP network from using up a resource, such as connections
//	HoldLimiter     limits the held seats and failed payments of each IP network
//	ServiceLimiter  limits concurrent calls to an outside service
//
// An IP network is a single IPv4 address, or the /64, /56 or /48 prefix of an IPv6 address.
package overload

import (
	"context"
	"math"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Class is the priority of a request, which depends on who sent it. Under overload, lower classes are rejected first.
type Class uint8

// The request classes, from least to most important.
const (
	Arrival  Class = iota // a new visitor, who opens an event's page, signs in or joins the queue
	Waiter                // a visitor who waits in the queue and polls
	Viewer                // a visitor who browses the seat map
	Buyer                 // a visitor who holds seats or pays
	Staff                 // the organizer's dashboard and ticket scans; never shed
	Internal              // health checks, webhooks and other frontends; never shed
	classCount
)

func (c Class) String() string {
	return [classCount]string{"arrival", "waiter", "viewer", "buyer", "staff", "internal"}[c]
}

// SheddableClasses returns the request classes that can be refused under load.
func SheddableClasses() []Class { return []Class{Arrival, Waiter, Viewer, Buyer} }

// loadPercentMax is, for each request class, the highest load at which its requests are still admitted, in percent of
// Gate.Capacity. This array and retryAfter cover only the classes below Staff.
var loadPercentMax = [Staff]int{Arrival: 60, Waiter: 75, Viewer: 85, Buyer: 100}

var retryAfter = [Staff]time.Duration{
	Arrival: 5 * time.Second,
	Waiter:  4 * time.Second,
	Viewer:  2 * time.Second,
	Buyer:   time.Second,
}

// Gate decides whether the frontend handles a request or rejects it. It limits the number of requests in flight. When
// the CPU is saturated, it also limits the rate of low-priority requests (every Class below Buyer).
type Gate struct {
	Capacity   int64 // maximum number of requests in flight
	WaitingMax int64 // maximum number of delayed arrivals; each has a connection, and costs no CPU time

	inFlight atomic.Int64
	shed     [classCount]atomic.Uint64 // number of refused requests, by class
	networks NetworkUsage
	throttle throttle
	arrivals arrivalQueue
}

// requestsPerNetworkMin is how many concurrent requests an IP network may have even if little capacity is free.
const requestsPerNetworkMin = 8

// Enter admits a request, or returns an error if the frontend is too busy. Call Leave when an admitted request ends.
// One IP network may use at most a quarter of the free capacity, so that it cannot block others by reading its
// responses slowly. A request of the class Arrival may first wait for some seconds: see arrivals.go.
func (g *Gate) Enter(ctx context.Context, c Class, from netip.Addr) error {
	// Staff and internal requests are always admitted. They are not counted, so that slow ones cannot lock out buyers.
	if c >= Staff {
		return nil
	}
	if !g.throttle.allow(c, time.Now()) {
		return g.Refuse(c)
	}
	if c == Arrival && !g.arrivals.wait(ctx, from, g.WaitingMax) {
		return g.Refuse(c)
	}
	inFlight := g.inFlight.Add(1)
	if inFlight*100 <= g.Capacity*int64(loadPercentMax[c]) &&
		g.networks.Take(from, 1, g.Capacity-inFlight, requestsPerNetworkMin) {
		return nil
	}
	g.inFlight.Add(-1)
	return g.Refuse(c)
}

// Leave releases the capacity that Enter reserved for a request.
func (g *Gate) Leave(c Class, from netip.Addr) {
	if c >= Staff {
		return
	}
	g.inFlight.Add(-1)
	g.networks.Release(from, 1)
}

// Demote applies the limits of the class Arrival to an admitted request that turns out to be a new visitor's.
func (g *Gate) Demote(ctx context.Context, from netip.Addr) error {
	resume := g.Suspend(from) // while it waits, it must not take the capacity of others
	defer resume()
	err := g.Enter(ctx, Arrival, from)
	if err == nil {
		g.Leave(Arrival, from)
	}
	return err
}

// Suspend stops counting a request as in flight until resume is called. Streams use it, since they last for minutes and
// are mostly idle.
func (g *Gate) Suspend(from netip.Addr) (resume func()) {
	g.Leave(Viewer, from)
	return func() {
		g.inFlight.Add(1)
		g.networks.Take(from, 1, math.MaxInt64, 0)
	}
}

// Refuse records that a request of class c was rejected because of overload, and returns the error for the visitor.
func (g *Gate) Refuse(c Class) error {
	g.shed[c].Add(1)
	message := "too many people are looking at this right now; nothing was changed"
	switch c {
	case Waiter:
		message = "too many requests right now; you keep your position: ask again"
	case Buyer:
		message = "too many requests right now; nothing was changed, and your seats stay held until the hold expires"
	}
	return &holdfast.Error{Kind: holdfast.Overloaded, Message: message, RetryAfter: retryAfter[c]}
}

// InFlight is the number of requests that are being answered.
func (g *Gate) InFlight() int64 { return g.inFlight.Load() }

// Shed returns how many requests of class c were rejected because of overload.
func (g *Gate) Shed(c Class) uint64 { return g.shed[c].Load() }
