package workload

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/jepsen/history"
)

// seats is a workload in which buyers compete for specific seats within a small range, and then buy or release them.
// Holds do not expire, so each seat can be checked as a linearizable register.
var seats = Workload{
	Name: "seats", Description: "named seats: held, paid, sold, released and read by contending buyers",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		return startSeats(ctx, e, "seats", rulesWithoutExpiry(), seatLoadOptions{perSecond: 2500, batch: 64, workers: 6, rest: 8 * time.Millisecond})
	},
}

// expiry is like the seats workload, but holds last only 1.5 s and many are abandoned. It checks that seats become free
// when their hold expires, and never earlier.
var expiry = Workload{
	Name: "expiry", Description: "holds and payments that expire on the hold clock",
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
	var operations []history.Operation
	var cmds []command.Command
	for range s.options.batch {
		buyer, wanted := w.buyer(), s.drawSeats(w)
		// Sometimes rewind the buyer counter to reuse earlier buyers. This exercises the cool-down after an expired
		// hold.
		if s.options.expiry && w.random.IntN(4) == 0 {
			w.buyers -= min(w.buyers, 1+w.random.Uint64N(20))
		}
		operations = append(operations, history.Operation{Kind: history.Hold, Buyer: buyer, Seats: wanted})
		cmds = append(cmds, &command.Hold{Buyer: buyer, Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: wanted}}})
	}
	var next []history.Operation
	var then []command.Command
	for _, h := range w.do(operations, cmds) {
		if h.Outcome == holdfast.OK {
			next, then = w.appendNextStep(h, next, then)
		}
	}
	if len(then) > 0 {
		// Wait for a random time, so that some holds expire before their next command arrives.
		if s.options.expiry {
			w.pause(time.Duration(w.random.IntN(1000)) * time.Millisecond)
		}
		w.do(next, then)
	}
}

// appendNextStep randomly picks what the buyer does with hold h: buy by invoice, pay online, release it, or nothing. It
// appends the resulting history operations and commands to the two given slices.
func (w *loadClient) appendNextStep(h history.Operation, next []history.Operation, then []command.Command) ([]history.Operation, []command.Command) {
	on, sum := history.Operation{Hold: h.Hold, Buyer: h.Buyer, Seats: h.Seats}, amount(&h)
	add := func(kind history.Kind, attempt holdfast.Attempt, cmd command.Command) {
		on.Kind, on.Attempt = kind, attempt
		next, then = append(next, on), append(then, cmd)
	}
	switch n := w.random.IntN(10); {
	case n < 4:
		add(history.Sell, 0, &command.Sell{Hold: h.Hold, SaleKind: command.SoldByInvoice, Amount: sum})
	case n < 7:
		add(history.Pay, 1, &command.BeginPayment{Buyer: h.Buyer, Hold: h.Hold, Attempt: 1, Amount: sum})
		// Two in three buyers complete the payment that they began. The third abandons it.
		if n < 6 {
			add(history.Sell, 1, &command.Sell{Hold: h.Hold, SaleKind: command.SoldByPayment, Attempt: 1, Amount: sum, Payment: fmt.Sprintf("pay_%x", h.Hold[:])})
		}
	case n < 9:
		add(history.Release, 0, &command.Release{Buyer: h.Buyer, Hold: h.Hold})
	}
	return next, then
}
