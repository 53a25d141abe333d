package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// salesAddUp checks that the sales statistics agree with the seat counters and with atProvider, the net amount that the
// payment provider has received. The random payment tests call it after each log entry.
func (s *shard) salesAddUp(atProvider int64) {
	e, _ := s.m.Event(theEvent)
	layout, err := eventspec.NewLayout(&e.Spec, e.GrowthSteps)
	if err != nil {
		s.Fatalf("%v", err)
	}
	frozen := s.m.StateView()
	defer frozen.Release()
	t := frozen.Sales(theEvent, layout, func(int64) string { return "today" })
	revenue := int64(0)
	for i, n := range e.Tiers {
		if g := t.Tiers[i]; g.Taken() != n.Sold || g.Held != n.Held+n.Paying {
			s.Fatalf("entry %d: tier %d has %v, but the figures say %+v; want g.Taken() = %v, g.Held = %v",
				s.index, i, n, g, n.Sold, n.Held+n.Paying)
		}
		revenue += t.Tiers[i].RevenueMinor
	}
	for _, g := range t.Other {
		revenue += g.RevenueMinor
	}
	if len(t.Days) > 1 || len(t.Days) == 1 && t.Days[0].RevenueMinor != revenue || t.Total.RevenueMinor != revenue {
		s.Fatalf("entry %d: the rows add up to %d, the total is %+v, the days %+v", s.index, revenue, t.Total, t.Days)
	}
	b := t.Balance
	payout := revenue + b.PendingMinor - b.OutsideMinor - b.CapturingMinor - b.OverdrawnMinor
	if payout != b.ProviderMinor || payout-s.m.Ledger(theEvent).ManuallyRefunded != atProvider {
		s.Fatalf("entry %d: revenue %d and %+v do not lead to %d", s.index, revenue, b, atProvider)
	}
	for unit, heat := range t.Seats {
		if heat == view.Heat(holdfast.Sold) || heat >= view.HeatLevels {
			s.Fatalf("entry %d: unit %d has heat %d; want heat != %v, heat < %v",
				s.index, unit, heat, view.Heat(holdfast.Sold), view.HeatLevels)
		}
	}
}
