package overload

import (
	"math/rand/v2"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file sends new visitors away for a while, before the wait for a handshake grows until browsers give up.
//
// Sending a visitor away costs a handshake, which is two thirds of what serving them costs. If they could be sent away again,
// enough of them would keep the queue long for ever, and none would be served: a congestion collapse. So a visitor is sent away
// once, and returns in the lane of the waiting visitors. Each gets the next free time in a schedule, as in a virtual queue, so
// that they return no faster than they can be served.

const (
	// handshakeWaitLong is the wait for a handshake from which new visitors are sent away.
	handshakeWaitLong = 12 * time.Second
	// returnMin and returnMax limit the time after which they return. A full schedule uses the later half at random.
	returnMin = 45 * time.Second
	returnMax = 4 * time.Minute
	// returnSpacing is the time between two returns, as a multiple of the time between two queued handshakes.
	returnSpacing = 2
	// paceSamples is about the number of rounds over which that time is averaged.
	paceSamples = 256
)

// returnSchedule has the times at which visitors return. It is not safe for concurrent use.
type returnSchedule struct {
	last time.Time // the latest return

	// Decaying sums over the rounds that have released new visitors' handshakes.
	handshakes float64
	took       time.Duration
}

// observe notes how long a round with so many handshakes took.
func (s *returnSchedule) observe(handshakes int, took time.Duration) {
	s.handshakes += float64(handshakes) - s.handshakes/paceSamples
	s.took += took - s.took/paceSamples
}

// book returns the time from now to the next free return.
func (s *returnSchedule) book(now time.Time) time.Duration {
	spacing := time.Duration(returnSpacing * float64(s.took) / max(s.handshakes, 1))
	after := max(s.last.Add(spacing).Sub(now), returnMin)
	if after > returnMax {
		return returnMax - rand.N(returnMax/2)
	}
	s.last = now.Add(after)
	return after
}

// Postpone returns an error with the time to return if a new visitor's handshake has waited too long or in a crowded
// queue, and otherwise nil. handshake is the result of BeginRequest.
func (c *Conn) Postpone(handshake Handshake) *holdfast.Error {
	if !handshake.isTooSlow() || c.addressClass != Arrival {
		return nil
	}
	c.listener.waiterAddresses.Add(c.from)
	return c.listener.cfg.Gate.sendAway()
}

func (h Handshake) isTooSlow() bool { return h.Wait >= handshakeWaitLong || h.IsCrowded }

func (g *Gate) sendAway() *holdfast.Error {
	refusal := g.Refuse(Arrival)
	g.backlog.mu.Lock()
	defer g.backlog.mu.Unlock()
	refusal.RetryAfter = g.backlog.returns.book(time.Now())
	return refusal
}
