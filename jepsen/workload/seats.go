package workload

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// seats is a workload in which buyers compete for specific seats within a small range, and then buy or release them.
// Holds do not expire, so each seat can be checked as a linearizable register.
var seats = Workload{
	Name: "seats",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		return startSeats(ctx, e, "seats", rulesWithoutExpiry(), seatLoadOptions{perSecond: 2500, batch: 64, workers: 6, rest: 8 * time.Millisecond})
	},
}

// expiry is like the seats workload, but holds last only 1.5 s and many are abandoned. It checks that seats become free
// when their hold expires, and never earlier.
var expiry = Workload{
	Name: "expiry",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		rules := command.Rules{HoldTTLMs: 1500, PayWindowMs: 2000, CoolDownMs: 1000}
		return startSeats(ctx, e, "expiry", rules, seatLoadOptions{perSecond: 60, batch: 4, workers: 3, rest: 10 * time.Millisecond, expiry: true})
	},
}

type seatLoadOptions struct {
	perSecond int // the event gets this many seats per second of the run
	batch     int // holds that a client sends in one batch
	workers   int
	rest      time.Duration
	expiry    bool
}

const contendedSeats = 300 // at any moment, all buyers choose from a range of this many seats

// seatLoad is an event whose buyers contend for the same seats.
type seatLoad struct {
	*eventLoad
	options seatLoadOptions
	units   int
}

func startSeats(ctx context.Context, e *Env, name string, rules command.Rules, o seatLoadOptions) (Job, error) {
	n := 10 + int(e.Length.Seconds()*float64(o.perSecond))/100
	c, err := open(ctx, e, name, command.EventSpec{Rules: rules, Sections: []command.Section{{Name: "floor", Rows: rows(n)}}})
	if err != nil {
		return nil, err
	}
	s := &seatLoad{c, o, n * 100}
	c.startClients(o.workers, s.step)
	return c, nil
}

func (s *seatLoad) step(w *loadClient) {
	if w.random.IntN(20) == 0 {
		w.read(s.drawSeats(w))
	} else {
		s.holdAndBuy(w)
	}
	w.pause(s.options.rest)
}

// drawSeats picks one to three adjacent seats. They come from a small range that moves across the event during the run,
// so that buyers always compete for the same seats.
func (s *seatLoad) drawSeats(w *loadClient) (wanted []holdfast.SeatIndex) {
	room := s.units - contendedSeats
	at := min(int(float64(w.now())/float64(w.Length)*float64(room)), room) + w.random.IntN(contendedSeats-4)
	for range 1 + w.random.IntN(3) {
		wanted = append(wanted, holdfast.SeatIndex(at))
		at++
	}
	return wanted
}

// holdAndBuy sends a batch of holds for different buyers. It then buys, releases or abandons each successful hold.
func (s *seatLoad) holdAndBuy(w *loadClient) {
	held := w.hold(s.options.batch, func() request {
		buyer, wanted := w.buyer(), s.drawSeats(w)
		// Sometimes rewind the buyer counter to reuse earlier buyers. This exercises the cool-down after an expired
		// hold.
		if s.options.expiry && w.random.IntN(4) == 0 {
			w.buyers -= min(w.buyers, 1+w.random.Uint64N(20))
		}
		return holdSeats(buyer, wanted)
	})
	next := w.endHolds(held)
	// Wait for a random time, so that some holds expire before their next command arrives.
	if s.options.expiry && len(next) > 0 {
		w.pause(time.Duration(w.random.IntN(1000)) * time.Millisecond)
	}
	w.do(next...)
}
