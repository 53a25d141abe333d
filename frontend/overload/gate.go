// Package overload protects a frontend from more requests than it can answer. When the load is high, a Gate sheds
// (refuses) requests, the least important class first. A Listener bounds connections, and Buckets limit the rate of
// each address or buyer.
package overload

import (
	"math"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast"
)

// Class says how important a request is. Lower classes are shed first.
type Class uint8

// The request classes, from least to most important.
const (
	Arrival  Class = iota // opens an event's page, signs in or joins the queue
	Waiter                // polls in the queue
	Viewer                // browses the seat map
	Buyer                 // holds seats and pays
	Staff                 // organizers' controls and ticket scans: never shed, but limited by address
	Internal              // health checks, webhooks, other frontends: never shed
	classCount
)

func (c Class) String() string {
	return [classCount]string{"arrival", "waiter", "viewer", "buyer", "staff", "internal"}[c]
}

// SheddableClasses returns the request classes that can be refused under load.
func SheddableClasses() []Class { return []Class{Arrival, Waiter, Viewer, Buyer} }

// loadPercentMax is the highest load, in percent of the capacity, at which a class is still admitted.
var loadPercentMax = [Staff]int{Arrival: 60, Waiter: 75, Viewer: 85, Buyer: 100}

var retryAfter = [Staff]time.Duration{Arrival: 5 * time.Second, Waiter: 4 * time.Second, Viewer: 2 * time.Second, Buyer: time.Second}

// Gate counts the requests in flight and refuses those over the capacity. It also keeps CPU time free for buyers: see
// Observe.
type Gate struct {
	Capacity int64
	inFlight atomic.Int64
	shed     [classCount]atomic.Uint64
	networks NetworkUsage
	throttle throttle
}

// requestsPerNetworkMin is the lowest value that the per-network limit on concurrent requests can fall to (see Enter).
const requestsPerNetworkMin = 8

// Enter admits a request, or returns an error if the frontend is too busy. Call Leave when an admitted request ends.
// One IP network may use at most a quarter of the free capacity, so that it cannot block others by reading its
// responses slowly.
func (g *Gate) Enter(c Class, from netip.Addr) error {
	// Staff and internal requests are always admitted. They are not counted, so that slow ones cannot lock out buyers.
	if c >= Staff {
		return nil
	}
	if !g.throttle.allow(c, time.Now()) {
		return g.Refuse(c)
	}
	n := g.inFlight.Add(1)
	if n*100 <= g.Capacity*int64(loadPercentMax[c]) && g.networks.Take(from, 1, g.Capacity-n, requestsPerNetworkMin) {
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

// Shed is the number of refused requests of a class.
func (g *Gate) Shed(c Class) uint64 { return g.shed[c].Load() }
