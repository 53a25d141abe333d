package workload

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/jepsen/history"
)

// best is a workload in which buyers ask for the best available seats, adjacent or not. The event sells out, and seats
// come back as holds are released.
var best = Workload{
	Name: "best", Description: "best available seats, adjacent or not, in an event that is nearly full",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		n := 3 + int(e.Length.Seconds())/4
		c, err := open(ctx, e, "best", command.EventSpec{Rules: rulesWithoutExpiry(), Tiers: []command.Tier{{Name: "dear", PriceMinor: price}, {Name: "cheap", PriceMinor: price}},
			Sections: []command.Section{{Name: "stalls", Rows: rows(n)}, {Name: "circle", Tier: 1, Rows: rows(n)}}})
		if err != nil {
			return nil, err
		}
		c.startClients(3, func(w *loadClient) {
			w.holdBest(func() history.Selection {
				b := history.Selection{Count: 1 + w.random.IntN(6), Section: holdfast.AnySection, Tier: holdfast.AnyTier, Adjacent: w.random.IntN(2) == 0}
				switch w.random.IntN(3) {
				case 0:
					b.Section = holdfast.SectionIndex(w.random.IntN(2))
				case 1:
					b.Tier = holdfast.TierIndex(w.random.IntN(2))
				}
				return b
			})
		})
		return c, nil
	},
}

// generalAdmission is a workload in which buyers ask for tickets without assigned seats. The checker verifies that each
// section's remaining capacity behaves like a linearizable counter.
var generalAdmission = Workload{
	Name: "general-admission", Description: "general admission: sections that sell out, checked as counters",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		n := uint32(100 + int(e.Length.Seconds())*10)
		c, err := open(ctx, e, "general-admission", command.EventSpec{Rules: rulesWithoutExpiry(), Sections: []command.Section{{Name: "pit", Capacity: n}, {Name: "hill", Capacity: n}}})
		if err != nil {
			return nil, err
		}
		c.startClients(3, func(w *loadClient) {
			w.holdBest(func() history.Selection {
				return history.Selection{Count: 1 + w.random.IntN(4), Section: holdfast.SectionIndex(w.random.IntN(2)), Tier: holdfast.AnyTier, General: true}
			})
		})
		return c, nil
	},
}

// selection converts a history.Selection to the equivalent command.SeatSelection.
func selection(b history.Selection) command.SeatSelection {
	if b.Seats != nil {
		return command.SeatSelection{Kind: command.SelectSeats, Seats: b.Seats}
	}
	if b.General {
		return command.SeatSelection{Kind: command.SelectGeneral, Section: b.Section, Count: uint8(b.Count)}
	}
	return command.SeatSelection{Kind: command.SelectBest, Section: b.Section, Tier: b.Tier, Count: uint8(b.Count), Adjacent: b.Adjacent}
}

// holdBest holds seats for several buyers, and releases most of them. The shard chooses the seats.
func (w *loadClient) holdBest(draw func() history.Selection) {
	var operations []history.Operation
	var cmds []command.Command
	for range 4 {
		b, buyer := draw(), w.buyer()
		operations = append(operations, history.Operation{Kind: history.Hold, Buyer: buyer, Selection: &b})
		cmds = append(cmds, &command.Hold{Buyer: buyer, Selections: []command.SeatSelection{selection(b)}})
	}
	var next []history.Operation
	var then []command.Command
	for _, h := range w.do(operations, cmds) {
		switch on := (history.Operation{Hold: h.Hold, Buyer: h.Buyer, Seats: h.Seats}); {
		case h.Outcome != holdfast.OK:
		case w.random.IntN(20) == 0:
			on.Kind = history.Sell
			next, then = append(next, on), append(then, &command.Sell{Hold: h.Hold, SaleKind: command.SoldByInvoice, Amount: amount(&h)})
		case w.random.IntN(20) > 0:
			on.Kind = history.Release
			next, then = append(next, on), append(then, &command.Release{Buyer: h.Buyer, Hold: h.Hold})
		}
	}
	w.pause(10 * time.Millisecond)
	if len(then) > 0 {
		w.do(next, then)
	}
	w.pause(10 * time.Millisecond)
}
