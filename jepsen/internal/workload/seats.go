package workload

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// seats is a workload in which buyers compete for specific seats within a small range, and then buy or release them.
// Holds do not expire, so only recorded operations change a seat, which makes the linearizability check strict.
var seats = Workload{
	Name: "seats",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		o := seatLoadOptions{seatsPerSecond: 2500, batchSize: 64, clients: 6, meanPause: 8 * time.Millisecond}
		if e.Intensity < 0.05 {
			// Every round's event stays in memory. After an hour they would have nine million seats, and a small
			// machine would do little but write and load snapshots.
			o.seatsPerSecond = 100
			o.batchSize = 8
		}
		return startSeats(ctx, e, "seats", rulesWithoutExpiry(), o)
	},
}

// expiry is a workload in which clients compete for seats with holds that last only 1.5 s, and abandon many of them. It
// checks that seats become available when their hold expires, and never earlier.
var expiry = Workload{
	Name: "expiry",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		rules := eventspec.HoldRules{HoldTTLMs: 1500, PayWindowMs: 2000, CoolDownMs: 1000}
		return startSeats(ctx, e, "expiry", rules, seatLoadOptions{
			seatsPerSecond: 60,
			batchSize:      4,
			clients:        3,
			meanPause:      10 * time.Millisecond,
			holdsExpire:    true,
		})
	},
}

type seatLoadOptions struct {
	seatsPerSecond int // the event gets this many seats per second of the run
	batchSize      int // holds that a client sends in one batch
	clients        int
	meanPause      time.Duration
	holdsExpire    bool
}

const contendedSeats = 300 // at any moment, all buyers choose from a range of this many seats

// seatLoad is a workload in which buyers compete for the same seats of one event.
type seatLoad struct {
	*eventLoad
	options seatLoadOptions
	units   int
}

func startSeats(ctx context.Context, e *Env, name string, rules eventspec.HoldRules, o seatLoadOptions) (Job, error) {
	n := 10 + int(e.Length.Seconds()*float64(o.seatsPerSecond))/100
	c, err := openEvent(ctx, e, name, eventspec.Spec{
		HoldRules: rules,
		Sections:  []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Rows: rows(n)}},
	})
	if err != nil {
		return nil, err
	}
	s := &seatLoad{c, o, n * 100}
	c.startClients(o.clients, s.step)
	return c, nil
}

func (s *seatLoad) step(lc *loadClient) {
	if lc.random.IntN(20) == 0 {
		lc.read(s.drawSeats(lc))
	} else {
		s.holdAndBuy(lc)
	}
	lc.pause(s.options.meanPause)
}

// drawSeats picks one to three adjacent seats. They come from a small range that moves across the event during the run,
// so that buyers always compete for the same seats.
func (s *seatLoad) drawSeats(lc *loadClient) (wanted []holdfast.SeatIndex) {
	room := s.units - contendedSeats
	at := min(int(float64(lc.now())/float64(lc.Length)*float64(room)), room) + lc.random.IntN(contendedSeats-4)
	for range 1 + lc.random.IntN(3) {
		wanted = append(wanted, holdfast.SeatIndex(at))
		at++
	}
	return wanted
}

// holdAndBuy sends a batch of holds for different buyers. It then buys, releases or abandons each successful hold.
func (s *seatLoad) holdAndBuy(lc *loadClient) {
	held := lc.hold(s.options.batchSize, func() request {
		buyer := lc.newBuyer()
		wanted := s.drawSeats(lc)
		// Sometimes decrease the counter that generates buyer ids, so that earlier buyers return. This tests the rule
		// that a buyer must wait for a while after their hold has expired.
		if s.options.holdsExpire && lc.random.IntN(4) == 0 {
			lc.buyerCount -= min(lc.buyerCount, 1+lc.random.Uint64N(20))
		}
		return holdSeats(buyer, wanted)
	})
	next := lc.endHolds(held)
	// Wait for a random time, so that some holds expire before their next command arrives.
	if s.options.holdsExpire && len(next) > 0 {
		lc.pause(time.Duration(lc.random.IntN(1000)) * time.Millisecond)
	}
	lc.do(next...)
}
