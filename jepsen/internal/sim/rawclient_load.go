package sim

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// This file generates requests for the simulated clients that bypass the frontends. To keep contention high, all
// clients request seats from the same small range, which slides across the event during the run.

// work makes the client send a random mix of reads, holds and purchases until the given time.
func (cl *rawClient) work(until time.Duration) {
	for cl.sim.now() < until {
		// Retry commands with unknown outcomes before sending new ones.
		if len(cl.unresolved) > 0 {
			cl.resolve()
		}
		switch n := cl.random.IntN(10); {
		case n == 0:
			cl.read(cl.drawSeats(4))
		case n <= 2 && len(cl.recentHolds) > 0:
			cl.reuseHold()
		default:
			cl.holdAndBuy(1 + cl.random.IntN(cl.sim.plan.Load.BatchMax))
		}
		cl.think()
	}
}

// holdAndRelease holds and releases a seat at a steady pace, so that any outage shows up as a gap in the answers.
func (cl *rawClient) holdAndRelease(until time.Duration) {
	for cl.sim.now() < until {
		h := cl.hold(cl.drawSeats(1))
		cl.do(h)
		if h.Outcome == holdfast.OK {
			cl.do(cl.release(h))
		}
		time.Sleep(cl.sim.plan.Load.Pulse)
	}
	cl.resolve()
}

func (cl *rawClient) think() {
	time.Sleep(time.Duration(cl.random.ExpFloat64() * float64(cl.sim.plan.Load.Think)))
}

// drawSeats picks a few random seats, up to the given maximum. They may or may not be adjacent.
func (cl *rawClient) drawSeats(most int) []holdfast.SeatIndex {
	const width = 40 // size of the contended range of seats
	load := cl.sim.plan.Load
	first := int(float64(cl.sim.now()) / float64(cl.sim.plan.Length) * float64(load.Seats-width))
	from := min(max(first, 0), load.Seats-width)
	apart := cl.random.IntN(3) == 0
	seats := []holdfast.SeatIndex(nil)
	for next := from + cl.random.IntN(width); len(seats) < most && next < load.Seats; next++ {
		seats = append(seats, holdfast.SeatIndex(next))
		if cl.random.IntN(3) == 0 {
			break
		}
		if apart {
			next += cl.random.IntN(5)
		}
	}
	return seats
}

// holdAndBuy requests holds for several buyers in one batch. Each buyer who gets a hold then randomly pays online, buys
// by invoice, releases the hold or abandons it.
func (cl *rawClient) holdAndBuy(buyers int) {
	var holds, won, paying, selling []*pendingCommand
	for range buyers {
		holds = append(holds, cl.hold(cl.drawSeats(4)))
	}
	cl.do(holds...)
	for _, h := range holds {
		if h.Outcome == holdfast.OK && h.Kind == history.Hold {
			won = append(won, h)
		}
	}
	cl.addRecentHolds(won)
	cl.think()
	var next []*pendingCommand
	for _, h := range won {
		switch n := cl.random.IntN(20); {
		case n < 8:
			p := cl.pay(h, 1)
			next = append(next, p)
			paying = append(paying, p)
		case n < 11:
			next = append(next, cl.sell(h, 0))
		case n < 14:
			next = append(next, cl.release(h))
		case n < 16:
			cl.sleepUntilDeadline(h)
			next = append(next, cl.sell(h, 0))
		}
	}
	if len(next) == 0 {
		return
	}
	cl.do(next...)
	cl.think()
	for _, p := range paying {
		switch n := cl.random.IntN(10); {
		case n < 6:
			selling = append(selling, cl.sell(p, 1))
		case n < 8:
			selling = append(selling, cl.pay(p, 2), cl.sell(p, 1), cl.sell(p, 2))
		}
	}
	if len(selling) > 0 {
		cl.do(selling...)
	}
}

// sleepUntilDeadline sleeps until a random time within 50 ms of a hold's deadline.
func (cl *rawClient) sleepUntilDeadline(h *pendingCommand) {
	left := h.LogPosition.Clock.Until(h.Deadline) - (cl.sim.now() - h.Return)
	time.Sleep(left - 50*time.Millisecond + time.Duration(cl.random.Int64N(int64(100*time.Millisecond))))
}

func (cl *rawClient) addRecentHolds(won []*pendingCommand) {
	cl.recentHolds = append(cl.recentHolds, won...)
	if n := len(cl.recentHolds) - 30; n > 0 {
		cl.recentHolds = cl.recentHolds[n:]
	}
}

// reuseHold sends commands for an earlier hold, which may have ended.
func (cl *rawClient) reuseHold() {
	h := cl.recentHolds[cl.random.IntN(len(cl.recentHolds))]
	switch cl.random.IntN(5) {
	case 0:
		cl.do(cl.release(h))
	case 1:
		cl.do(cl.sell(h, 0))
	case 2:
		cl.do(cl.sell(h, 1))
	case 3:
		cl.do(cl.pay(h, 1+holdfast.Attempt(cl.random.IntN(3))))
	case 4:
		cl.do(cl.release(h), cl.pay(h, 1), cl.sell(h, 1))
	}
}
