package workload

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

const (
	limitSeats  = 6
	limitBuyers = 40 // number of buyer ids in use at a time; all clients share them
)

// limits is a workload in which several clients act as the same buyer at once and try to exceed the per-buyer limit.
// The checker models each buyer's remaining allowance as a linearizable counter.
var limits = Workload{
	Name: "limits",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		rules := rulesWithoutExpiry()
		rules.SeatsPerBuyer = limitSeats
		rules.ManyOpenHolds = true
		n := 10 + int(e.Length.Seconds())*4
		c, err := openEvent(ctx, e, "limits", eventspec.Spec{
			HoldRules: rules,
			Sections:  []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Rows: rows(n)}},
		})
		if err != nil {
			return nil, err
		}
		c.startClients(4, (*loadClient).exceedLimit)
		return c, nil
	},
}

// exceedLimit tries to get more seats than the per-buyer limit allows, using a buyer id that other clients also use.
func (lc *loadClient) exceedLimit() {
	var buyer holdfast.BuyerID
	binary.BigEndian.PutUint64(buyer[:], 1)
	binary.BigEndian.PutUint64(buyer[8:], uint64(lc.now()/time.Second)*limitBuyers+lc.random.Uint64N(limitBuyers))
	held := lc.hold(2, func() request {
		selection := history.Selection{
			Count:   1 + lc.random.IntN(4),
			Section: holdfast.AnySection,
			Tier:    holdfast.AnyTier,
		}
		return holdSelected(buyer, selection)
	})
	lc.do(lc.endHolds(held)...)
	lc.pause(10 * time.Millisecond)
}
