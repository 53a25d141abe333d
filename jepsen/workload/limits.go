package workload

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/jepsen/history"
)

const (
	limitSeats  = 6
	limitBuyers = 40 // number of buyer ids in use at a time; all clients share them
)

// limits is a workload in which several clients act as the same buyer at once and try to exceed the per-buyer limit.
// The checker models each buyer's remaining allowance as a linearizable counter.
var limits = Workload{
	Name: "limits", Description: "buyers who try to exceed their limit from several clients at once",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		rules := rulesWithoutExpiry()
		rules.SeatsPerBuyer, rules.ManyOpenHolds = limitSeats, true
		n := 10 + int(e.Length.Seconds())*4
		c, err := open(ctx, e, "limits", command.EventSpec{Rules: rules, Sections: []command.Section{{Name: "floor", Rows: rows(n)}}})
		if err != nil {
			return nil, err
		}
		c.startClients(4, (*loadClient).exceedLimit)
		return c, nil
	},
}

// exceedLimit tries to get more seats than the per-buyer limit allows, using a buyer id that other clients also use.
func (w *loadClient) exceedLimit() {
	var buyer holdfast.BuyerID
	binary.BigEndian.PutUint64(buyer[:], 1)
	binary.BigEndian.PutUint64(buyer[8:], uint64(w.now()/time.Second)*limitBuyers+w.random.Uint64N(limitBuyers))
	var operations []history.Operation
	var cmds []command.Command
	for range 2 {
		b := history.Selection{Count: 1 + w.random.IntN(4), Section: holdfast.AnySection, Tier: holdfast.AnyTier}
		operations = append(operations, history.Operation{Kind: history.Hold, Buyer: buyer, Selection: &b})
		cmds = append(cmds, &command.Hold{Buyer: buyer, Selections: []command.SeatSelection{selection(b)}})
	}
	var next []history.Operation
	var then []command.Command
	for _, h := range w.do(operations, cmds) {
		if h.Outcome == holdfast.OK {
			next, then = w.appendNextStep(h, next, then)
		}
	}
	if len(then) > 0 {
		w.do(next, then)
	}
	w.pause(10 * time.Millisecond)
}
