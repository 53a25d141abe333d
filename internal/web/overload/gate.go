// Package overload protects a frontend from more requests than it can answer, and from visitors who take more than
// their share.
//
//	Gate            queues the work of visitors without a turn until a core is idle, and sheds what waits too long
//	Probe           measures this process's scheduler latency, by which the Gate knows that a core is idle
//	Listener        serves connections, makes them lean in a rush, and releases idle ones to make room for new ones
//	Buckets         limits the request rate of each key, such as a buyer
//	NetworkBuckets  limits the request rate of each IP network
//	NetworkUsage    keeps one IP network from using up a resource, such as connections
//	PaymentLimiter  limits the failed payments of each IP network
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

// Class is the priority of a request, which depends on what its sender can prove. Under overload, lower classes wait
// longer, and are shed first.
type Class uint8

// The request classes, from least to most important.
const (
	Arrival  Class = iota // a visitor who proves nothing
	Waiter                // a visitor with a queue entry
	Buyer                 // a visitor with a turn or a hold; never queued
	Staff                 // the organizer's dashboard and ticket scans; never shed
	Internal              // health checks, webhooks and other frontends; never shed
	classCount
)

func (c Class) String() string {
	return [classCount]string{"arrival", "waiter", "buyer", "staff", "internal"}[c]
}

// SheddableClasses returns the request classes that can be refused under load.
func SheddableClasses() []Class { return []Class{Arrival, Waiter, Buyer} }

// loadPercentMax is, for each request class, the highest load at which its requests are still admitted, in percent of
// Gate.Capacity. This array and retryAfter cover only the classes below Staff.
var loadPercentMax = [Staff]int{Arrival: 60, Waiter: 80, Buyer: 100}

var retryAfter = [Staff]time.Duration{
	Arrival: 5 * time.Second,
	Waiter:  4 * time.Second,
	Buyer:   time.Second,
}

// Gate is a frontend's overload controller. It limits the requests in flight and, while Run is running, queues the
// requests and TLS handshakes of the classes below Buyer (see backlog.go). It is safe for concurrent use.
type Gate struct {
	Capacity   int64 // maximum number of requests in flight
	WaitingMax int64 // maximum number of queued requests of one class; each has a connection, and costs no CPU time

	inFlight atomic.Int64
	shed     [classCount]atomic.Uint64 // number of refused requests, by class
	networks NetworkUsage

	backlog  backlog
	requests [Buyer]requestQueue
	load     loadMeter
}

// requestQueue counts the queued requests of one class.
type requestQueue struct {
	waiting  atomic.Int64
	networks NetworkUsage
}

const (
	// requestsPerNetworkMin is how many concurrent requests an IP network may have even if little capacity is free.
	requestsPerNetworkMin = 8
	// requestWaitMax is how long a request is queued before it is shed.
	requestWaitMax = 8 * time.Second
)

// Enter admits a request, or returns an error if the frontend is too busy. Call Leave when an admitted request ends.
// One IP network may use at most a quarter of the free capacity, so that it cannot block others by reading its
// responses slowly. A request of a class below Buyer may first wait for some seconds.
func (g *Gate) Enter(ctx context.Context, c Class, from netip.Addr) error {
	// Staff and internal requests are always admitted. They are not counted, so that slow ones cannot lock out buyers.
	if c >= Staff {
		return nil
	}
	if c < Buyer && !g.awaitCore(ctx, c, from) {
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

// awaitCore reports whether a request was released. It is not if too many wait, or for too long, or if ctx ends.
func (g *Gate) awaitCore(ctx context.Context, c Class, from netip.Addr) bool {
	if g.backlog.tryPass() {
		return true
	}
	q := &g.requests[c]
	free := g.WaitingMax - q.waiting.Add(1)
	defer q.waiting.Add(-1)
	if free < 0 || !q.networks.Take(from, 1, free, requestsPerNetworkMin) {
		return false
	}
	defer q.networks.Release(from, 1)
	return g.backlog.wait(ctx, requestLanes[c], requestWaitMax)
}

// Leave releases the capacity that Enter reserved for a request.
func (g *Gate) Leave(c Class, from netip.Addr) {
	if c >= Staff {
		return
	}
	g.inFlight.Add(-1)
	g.networks.Release(from, 1)
}

// Suspend stops counting a visitor's request as in flight until resume is called. Streams use it, since they last for
// minutes and are mostly idle.
func (g *Gate) Suspend(from netip.Addr) (resume func()) {
	g.Leave(Arrival, from)
	return func() {
		g.inFlight.Add(1)
		g.networks.Take(from, 1, math.MaxInt64, 0)
	}
}

// Refuse records that a request of class c was rejected because of overload, and returns the error for the visitor.
func (g *Gate) Refuse(c Class) *holdfast.Error {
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

// WaitingRequests is the number of queued requests.
func (g *Gate) WaitingRequests() int64 {
	return g.requests[Arrival].waiting.Load() + g.requests[Waiter].waiting.Load()
}

// Shed returns how many requests of class c were rejected because of overload.
func (g *Gate) Shed(c Class) uint64 { return g.shed[c].Load() }
