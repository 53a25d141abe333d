package seating

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// stadium returns an event description with the given number of sections and rows per section. Each row has 20 seats,
// all in one tier.
func stadium(sections, rows int) *eventspec.Spec {
	spec := &eventspec.Spec{Name: "final", Currency: "eur", Tiers: []eventspec.Tier{{Name: "all", PriceMinor: 5000}}}
	for s := range sections {
		section := eventspec.Section{Name: fmt.Sprint("section ", s), Tier: eventspec.TierOf(0)}
		for r := range rows {
			section.Rows = append(section.Rows, eventspec.Row{Label: fmt.Sprint(r), First: 1, Seats: 20})
		}
		spec.Sections = append(spec.Sections, section)
	}
	return spec
}

func newInventory(tb rapid.TB, spec *eventspec.Spec) *Inventory {
	tb.Helper()
	if err := spec.Validate(); err != nil {
		tb.Fatal(err)
	}
	inv := &Inventory{}
	inv.SetSpec(spec, nil)
	return inv
}

// check fails the test if the inventory's counters or index are wrong.
func (inv *Inventory) check(t *testing.T) {
	t.Helper()
	if problems := inv.Check(); len(problems) > 0 {
		t.Fatal(problems)
	}
}

// hold changes each available seat u to Held if taken(u) is true.
func (inv *Inventory) hold(taken func(u uint32) bool) {
	for u := range uint32(inv.Len()) {
		if inv.State(holdfast.SeatIndex(u)) == holdfast.Available && taken(u) {
			inv.Transition(holdfast.SeatIndex(u), holdfast.Available, holdfast.Held, 1)
		}
	}
}

// scattered returns a function that is true for one in n units, in a pseudo-random pattern.
func scattered(n uint64) func(u uint32) bool {
	random := rand.New(rand.NewPCG(1, n))
	return func(uint32) bool { return random.Uint64N(n) == 0 }
}

func bestOf(count uint8, adjacent bool) *Request {
	return &Request{
		NoOrphans: true,
		Selections: []command.SeatSelection{
			{Kind: command.SelectBest, Section: holdfast.AnySection, Tier: holdfast.AnyTier,
				Count: count, Adjacent: adjacent},
		},
	}
}

// BenchmarkBest picks the best seats, adjacent or not, in a section of 100,000 seats.
func BenchmarkBest(b *testing.B) {
	for _, house := range []struct {
		name  string
		taken func(u uint32) bool
	}{
		{"empty", func(uint32) bool { return false }},
		{"half", scattered(2)},
		{"lastRow", func(u uint32) bool { return u < 99_990 }},
		{"lastRowAndPairs", func(u uint32) bool { return u < 99_990 && u%20%3 == 0 }},
		{"soldOut", func(uint32) bool { return true }},
	} {
		inv := newInventory(b, stadium(1, 5000))
		inv.hold(house.taken)
		for _, req := range []*Request{bestOf(2, true), bestOf(4, true), bestOf(4, false)} {
			b.Run(fmt.Sprintf("%s/k=%d/adjacent=%v", house.name, req.Selections[0].Count, req.Selections[0].Adjacent),
				func(b *testing.B) {
					b.ReportAllocs()
					var c Picker
					for b.Loop() {
						c.Pick(inv, req)
					}
				})
		}
	}
}

// BenchmarkBestOfManySections picks the best seats in a venue with the maximum number of sections. Only the last
// section has available seats.
func BenchmarkBestOfManySections(b *testing.B) {
	inv := newInventory(b, stadium(eventspec.SectionsMax, 2))
	inv.hold(func(u uint32) bool { return int(u) < inv.Len()-10 })
	req := bestOf(2, true)
	var c Picker
	for b.Loop() {
		c.Pick(inv, req)
	}
}

func wishFor(count uint8, sections ...holdfast.SectionIndex) *Request {
	return &Request{Selections: []command.SeatSelection{
		{Kind: command.SelectWish, Count: count, Adjacent: true, Wish: &command.Wish{Sections: sections}}}}
}

// BenchmarkWishUnmet searches seven sections and then all of 90,000 seats, of which only single ones are available.
func BenchmarkWishUnmet(b *testing.B) {
	inv := newInventory(b, stadium(180, 25))
	inv.hold(func(u uint32) bool { return u%2 == 0 })
	req := wishFor(2, 1, 2, 3, 4, 5, 6, 7, holdfast.AnySection)
	b.ReportAllocs()
	var c Picker
	for b.Loop() {
		c.Pick(inv, req)
	}
}

// BenchmarkNear searches for alternatives to two taken seats in the first row, when only the last row has available seats.
func BenchmarkNear(b *testing.B) {
	inv := newInventory(b, stadium(1, 5000))
	inv.hold(func(u uint32) bool { return u < 99_990 })
	req := &Request{
		Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{8, 9}, Count: 2}},
	}
	b.ReportAllocs()
	var c Picker
	for b.Loop() {
		c.Explain(inv, req, c.Pick(inv, req))
	}
}

// BenchmarkNamed picks, holds and releases two explicitly requested seats.
func BenchmarkNamed(b *testing.B) {
	inv := newInventory(b, stadium(10, 5000))
	seats := make([]holdfast.SeatIndex, 2)
	req := &Request{Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: seats, Count: 2}}}
	b.ReportAllocs()
	var c Picker
	for i := 0; b.Loop(); i++ {
		seats[0] = holdfast.SeatIndex(i*7919%500_000) * 2
		seats[1] = seats[0] + 1
		c.Pick(inv, req)
		for _, u := range c.Units {
			inv.Transition(u, holdfast.Available, holdfast.Held, 1)
		}
		inv.Link(c.Units)
		for _, u := range c.Units {
			inv.Transition(u, holdfast.Held, holdfast.Available, 1)
		}
	}
}

// BenchmarkSellThrough repeatedly holds the best pair of available seats until all 1,000,000 seats are held. It reports the
// time per pair.
func BenchmarkSellThrough(b *testing.B) {
	inv := newInventory(b, stadium(10, 5000))
	req := bestOf(2, true)
	b.ReportAllocs()
	var c Picker
	for b.Loop() {
		if c.Pick(inv, req) != holdfast.OK {
			b.StopTimer()
			inv = newInventory(b, stadium(10, 5000))
			b.StartTimer()
		}
		for _, u := range c.Units {
			inv.Transition(u, holdfast.Available, holdfast.Held, 1)
		}
		inv.Link(c.Units)
	}
}

// BenchmarkRebuild measures rebuilding an inventory of 1,000,000 seats, as happens after an event is edited or a
// snapshot is restored.
func BenchmarkRebuild(b *testing.B) {
	spec := stadium(10, 5000)
	inv := newInventory(b, spec)
	inv.hold(scattered(2))
	for b.Loop() {
		inv.recomputeFor(newGeometry(spec, inv.geometry, nil))
	}
}
