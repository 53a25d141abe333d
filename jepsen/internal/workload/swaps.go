package workload

import (
	"context"
	"encoding/binary"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// swaps is a workload in which competing buyers swap the seats of their holds for others, and extend their holds. Holds
// expire after only 1.5 s.
var swaps = Workload{
	Name: "swaps",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		rules := eventspec.HoldRules{
			HoldTTLMs:     1500,
			PayWindowMs:   2000,
			ExtensionMs:   1000,
			SkipCoolDown:  true,
			ManyOpenHolds: true,
			SeatsPerBuyer: 6,
		}
		n := 4 + int(e.Length.Seconds())
		c, err := openEvent(ctx, e, "swaps", eventspec.Spec{
			HoldRules: rules,
			Sections:  []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Rows: rows(n)}},
		})
		if err != nil {
			return nil, err
		}
		s := &seatLoad{c, seatLoadOptions{batchSize: 6}, n * 100}
		c.startClients(3, func(lc *loadClient) {
			held := lc.hold(s.options.batchSize, func() request { return holdSeats(lc.sharedBuyer(), s.drawSeats(lc)) })
			lc.changeAndBuy(held, func(lc *loadClient) ([]holdfast.SeatIndex, *history.Selection) {
				return s.drawSeats(lc), nil
			})
			lc.pause(15 * time.Millisecond)
		})
		return c, nil
	},
}

// sharedBuyer usually returns a new buyer. One time in four, it returns one of eight buyers that all clients share
// during the current second.
func (lc *loadClient) sharedBuyer() (buyer holdfast.BuyerID) {
	if lc.random.IntN(4) > 0 {
		return lc.newBuyer()
	}
	binary.BigEndian.PutUint64(buyer[8:], uint64(lc.now()/time.Second)<<8|lc.random.Uint64N(8))
	return buyer
}

// swapDrawer is a function that randomly picks what a swap asks for: either specific seats, or a selection from which
// the shard chooses.
type swapDrawer func(*loadClient) (seats []holdfast.SeatIndex, best *history.Selection)

// changeAndBuy swaps the seats of the holds or extends the holds, and then buys the seats. It abandons a hold if a
// command for that hold gets no answer.
func (lc *loadClient) changeAndBuy(held []history.Operation, drawTarget swapDrawer) {
	for range 2 {
		if held = lc.swapOrExtend(held, drawTarget); len(held) == 0 {
			return
		}
		lc.pause(time.Duration(lc.random.IntN(600)) * time.Millisecond / 4)
	}
	lc.do(lc.endHolds(held)...)
}

// swapOrExtend picks holds at random, and asks either to swap their seats or to extend them. It returns the holds that
// still exist, as far as the client knows.
func (lc *loadClient) swapOrExtend(held []history.Operation, drawTarget swapDrawer) (remaining []history.Operation) {
	var next []request
	var asked []history.Operation // the hold that each request is about
	for _, h := range held {
		switch n := lc.random.IntN(10); {
		case n < 2:
			next = append(next, onHold(h, history.Extend, 0, &command.Extend{Buyer: h.Buyer, Hold: h.Hold}))
		case n < 8:
			next = append(next, lc.drawSwap(h, drawTarget))
		default:
			remaining = append(remaining, h)
			continue
		}
		asked = append(asked, h)
	}
	for i, o := range lc.do(next...) {
		h := asked[i]
		if o.Outcome == holdfast.OK && o.Kind == history.Swap {
			h.Seats = o.Seats
			h.Amount = o.Amount
		}
		if o.Outcome != holdfast.HoldExpired && o.Outcome != holdfast.HoldUnknown {
			remaining = append(remaining, h)
		}
	}
	return remaining
}

func (lc *loadClient) drawSwap(h history.Operation, drawTarget swapDrawer) request {
	o := history.Operation{Kind: history.Swap, Hold: h.Hold, Buyer: h.Buyer, PreviousSeats: h.Seats}
	o.Seats, o.Selection = drawTarget(lc)
	// Half of the swaps for specific seats keep the hold's first seat, so that the old and new seats overlap.
	if o.Selection == nil && lc.random.IntN(2) == 0 {
		others := slices.DeleteFunc(o.Seats, func(s holdfast.SeatIndex) bool { return s == h.Seats[0] })
		o.Seats = slices.Concat(h.Seats[:1], others)
	}
	return request{o, &command.Swap{Buyer: h.Buyer, Hold: h.Hold, Selections: o.SeatSelections()}}
}
