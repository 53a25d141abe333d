package workload

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/jepsen/history"
)

// swaps is a workload in which competing buyers swap the seats of their holds for others, and extend their holds. Holds
// expire after only 1.5 s.
var swaps = Workload{
	Name: "swaps", Description: "holds that are swapped and extended, among contended seats",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		rules := command.Rules{HoldTTLMs: 1500, PayWindowMs: 2000, ExtensionMs: 1000, SkipCoolDown: true, ManyOpenHolds: true, SeatsPerBuyer: 6}
		n := 4 + int(e.Length.Seconds())
		c, err := open(ctx, e, "swaps", command.EventSpec{Rules: rules, Sections: []command.Section{{Name: "floor", Rows: rows(n)}}})
		if err != nil {
			return nil, err
		}
		s := &seatLoad{c, seatLoadOptions{batch: 6}, n * 100}
		c.startClients(3, func(w *loadClient) {
			w.holdAndChange(s.options.batch, s.drawHold, func(w *loadClient) ([]holdfast.SeatIndex, *history.Selection) { return s.drawSeats(w), nil })
			w.pause(15 * time.Millisecond)
		})
		return c, nil
	},
}

// drawHold builds a hold request for specific, randomly picked seats. One in four requests has a buyer id that other
// clients also use.
func (s *seatLoad) drawHold(w *loadClient) (history.Operation, command.Command) {
	buyer, seats := w.sharedBuyer(4), s.drawSeats(w)
	return history.Operation{Kind: history.Hold, Buyer: buyer, Seats: seats},
		&command.Hold{Buyer: buyer, Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: seats}}}
}

// sharedBuyer usually returns a new buyer. With probability 1/oneIn, it returns one of eight buyers that all clients
// share during the current second.
func (w *loadClient) sharedBuyer(oneIn int) (buyer holdfast.BuyerID) {
	if w.random.IntN(oneIn) > 0 {
		return w.buyer()
	}
	binary.BigEndian.PutUint64(buyer[8:], uint64(w.now()/time.Second)<<8|w.random.Uint64N(8))
	return buyer
}

// drawOther randomly picks what a swap asks for: either specific seats, or a selection from which the shard chooses.
type drawOther func(*loadClient) (seats []holdfast.SeatIndex, best *history.Selection)

// holdAndChange holds seats for several buyers, swaps or extends the holds, and buys the resulting seats. It abandons a
// hold if a command for it gets no answer.
func (w *loadClient) holdAndChange(buyers int, hold func(*loadClient) (history.Operation, command.Command), other drawOther) {
	var operations []history.Operation
	var cmds []command.Command
	for range buyers {
		o, c := hold(w)
		operations, cmds = append(operations, o), append(cmds, c)
	}
	var held []history.Operation
	for _, h := range w.do(operations, cmds) {
		if h.Outcome == holdfast.OK {
			held = append(held, h)
		}
	}
	for range 2 {
		if held = w.swapOrExtend(held, other); len(held) == 0 {
			return
		}
		w.pause(time.Duration(w.random.IntN(600)) * time.Millisecond / 4)
	}
	var next []history.Operation
	var then []command.Command
	for _, h := range held {
		next, then = w.appendNextStep(h, next, then)
	}
	if len(then) > 0 {
		w.do(next, then)
	}
}

// swapOrExtend changes some holds. It returns the holds that still exist, as far as the client knows.
func (w *loadClient) swapOrExtend(held []history.Operation, other drawOther) (still []history.Operation) {
	var next []history.Operation
	var then []command.Command
	asked := map[holdfast.HoldID]bool{}
	for _, h := range held {
		on := history.Operation{Hold: h.Hold, Buyer: h.Buyer, Seats: h.Seats}
		switch n := w.random.IntN(10); {
		case n < 2:
			on.Kind = history.Extend
			next, then = append(next, on), append(then, &command.Extend{Buyer: h.Buyer, Hold: h.Hold})
		case n < 8:
			on.Kind, on.PreviousSeats = history.Swap, h.Seats
			if on.Seats, on.Selection = other(w); on.Selection != nil {
				next = append(next, on)
				then = append(then, &command.Swap{Buyer: h.Buyer, Hold: h.Hold, Selections: []command.SeatSelection{selection(*on.Selection)}})
				break
			}
			// Half of the swaps keep the hold's first seat, so that the old and new seats overlap.
			if w.random.IntN(2) == 0 && on.Seats[0] != h.Seats[0] {
				on.Seats = append([]holdfast.SeatIndex{h.Seats[0]}, without(on.Seats, h.Seats[0])...)
			}
			next = append(next, on)
			then = append(then, &command.Swap{Buyer: h.Buyer, Hold: h.Hold, Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: on.Seats}}})
		default:
			still = append(still, h)
			continue
		}
		asked[h.Hold] = true
	}
	if len(then) == 0 {
		return still
	}
	answers := map[holdfast.HoldID]history.Operation{}
	for _, o := range w.do(next, then) {
		answers[o.Hold] = o
	}
	for _, h := range held {
		o, answered := answers[h.Hold]
		switch {
		case !asked[h.Hold] || !answered:
			// Holds that got no command are already in the result. Holds whose command got no answer are dropped.
		case o.Outcome == holdfast.HoldExpired || o.Outcome == holdfast.HoldUnknown:
		case o.Outcome == holdfast.OK && o.Kind == history.Swap:
			h.Seats, h.Amount = o.Seats, o.Amount
			still = append(still, h)
		default:
			still = append(still, h)
		}
	}
	return still
}

func without(seats []holdfast.SeatIndex, one holdfast.SeatIndex) (rest []holdfast.SeatIndex) {
	for _, s := range seats {
		if s != one {
			rest = append(rest, s)
		}
	}
	return rest
}
