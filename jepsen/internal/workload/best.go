package workload

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// bestAvailable is a workload in which buyers ask for the best available seats, with or without requiring adjacent
// ones. The event sells out, and seats become free again as holds are released.
var bestAvailable = Workload{
	Name: "best",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		n := 3 + int(e.Length.Seconds())/4
		c, err := openEvent(
			ctx,
			e,
			"best",
			eventspec.Spec{
				HoldRules: rulesWithoutExpiry(),
				Tiers:     []eventspec.Tier{{Name: "dear", PriceMinor: price}, {Name: "cheap", PriceMinor: price}},
				Sections: []eventspec.Section{
					{Name: "stalls", Tier: eventspec.TierOf(0), Rows: rows(n)},
					{Name: "circle", Tier: eventspec.TierOf(1), Rows: rows(n)},
				},
			},
		)
		if err != nil {
			return nil, err
		}
		c.startClients(3, func(lc *loadClient) {
			lc.holdBest(func() history.Selection {
				selection := history.Selection{
					Count:    1 + lc.random.IntN(6),
					Section:  holdfast.AnySection,
					Tier:     holdfast.AnyTier,
					Adjacent: lc.random.IntN(2) == 0,
				}
				switch lc.random.IntN(3) {
				case 0:
					selection.Section = holdfast.SectionIndex(lc.random.IntN(2))
				case 1:
					selection.Tier = holdfast.TierIndex(lc.random.IntN(2))
				}
				return selection
			})
		})
		return c, nil
	},
}

// generalAdmission is a workload in which buyers ask for tickets without assigned seats. The checker verifies that each
// section's remaining capacity behaves like a linearizable counter.
var generalAdmission = Workload{
	Name: "general-admission",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		n := uint32(100 + int(e.Length.Seconds())*10)
		c, err := openEvent(
			ctx,
			e,
			"general-admission",
			eventspec.Spec{
				HoldRules: rulesWithoutExpiry(),
				Sections: []eventspec.Section{
					{Name: "pit", Tier: eventspec.TierOf(0), Capacity: n},
					{Name: "hill", Tier: eventspec.TierOf(0), Capacity: n},
				},
			},
		)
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
