package workload

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// bestAvailable is a workload in which buyers ask for the best available seats, with or without requiring adjacent
// ones, or send wishes. The event sells out, and seats become available again as holds are released.
var bestAvailable = Workload{
	Name: "best",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		n := 3 + int(e.Length.Seconds())/4
		c, err := openEvent(ctx, e, "best", eventspec.Spec{
			HoldRules: rulesWithoutExpiry(),
			Tiers:     []eventspec.Tier{{Name: "expensive", PriceMinor: price}, {Name: "cheap", PriceMinor: price / 2}},
			Sections: []eventspec.Section{
				{Name: "stalls", Tier: eventspec.TierOf(0), Rows: rows(n)},
				{Name: "circle", Tier: eventspec.TierOf(1), Rows: rows(n)},
				{Name: "floor", Tier: eventspec.TierOf(1), Capacity: 12},
			},
		})
		if err != nil {
			return nil, err
		}
		c.head.TierPrices = []int64{price, price / 2}
		c.startClients(3, func(lc *loadClient) {
			lc.holdBest(func() history.Selection {
				selection := history.Selection{
					Count:    1 + lc.random.IntN(6),
					Section:  holdfast.AnySection,
					Tier:     holdfast.AnyTier,
					Adjacent: lc.random.IntN(2) == 0,
				}
				switch lc.random.IntN(5) {
				case 0:
					selection.Section = holdfast.SectionIndex(lc.random.IntN(2))
				case 1:
					selection.Tier = holdfast.TierIndex(lc.random.IntN(2))
				case 2, 3:
					selection.Wish = lc.drawWish()
				}
				return selection
			})
		})
		return c, nil
	},
}

// drawWish returns the conditions of a wish for the event of bestAvailable.
func (lc *loadClient) drawWish() *command.Wish {
	w := &command.Wish{PriceMaxMinor: []int64{0, price, price - 1, price / 2, price/2 - 1}[lc.random.IntN(5)]}
	for range lc.random.IntN(4) {
		w.Sections = append(w.Sections, []holdfast.SectionIndex{0, 1, 2, holdfast.AnySection}[lc.random.IntN(4)])
	}
	return w
}

// generalAdmission is a workload in which buyers ask for tickets without assigned seats. The checker verifies that each
// section's remaining capacity behaves like a linearizable counter.
var generalAdmission = Workload{
	Name: "general-admission",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		n := uint32(100 + int(e.Length.Seconds())*10)
		c, err := openEvent(ctx, e, "general-admission", eventspec.Spec{
			HoldRules: rulesWithoutExpiry(),
			Sections: []eventspec.Section{
				{Name: "pit", Tier: eventspec.TierOf(0), Capacity: n},
				{Name: "hill", Tier: eventspec.TierOf(0), Capacity: n},
			},
		})
		if err != nil {
			return nil, err
		}
		c.startClients(3, func(lc *loadClient) {
			lc.holdBest(func() history.Selection {
				return history.Selection{
					Count:   1 + lc.random.IntN(4),
					Section: holdfast.SectionIndex(lc.random.IntN(2)),
					Tier:    holdfast.AnyTier,
					General: true,
				}
			})
		})
		return c, nil
	},
}

// holdBest holds seats for several buyers, and then releases most of the holds. The shard chooses the seats.
func (lc *loadClient) holdBest(draw func() history.Selection) {
	var next []request
	for _, h := range lc.hold(4, func() request { return holdSelected(lc.newBuyer(), draw()) }) {
		switch {
		case lc.random.IntN(20) == 0:
			next = append(next, sellByInvoice(h))
		case lc.random.IntN(20) > 0:
			next = append(next, release(h))
		}
	}
	lc.pause(10 * time.Millisecond)
	lc.do(next...)
	lc.pause(10 * time.Millisecond)
}
