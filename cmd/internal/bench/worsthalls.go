package bench

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file builds halls that are slow to search. Together they stay within an organization's default quotas.

const (
	slowOrganization = "slow"
	slowTiers        = 63
	cheapestMinor    = 100
)

// slowHall is an event, with the seats that are blocked to break up its rows.
type slowHall struct {
	spec    eventspec.Spec
	blocked []holdfast.SeatIndex

	// dearestWish is the wish that has cost the most, with its choices. commandSearch finds it.
	dearestWish command.SeatSelection
	dearestMs   float64
}

// newSlowHall makes a hall whose tiers get cheaper from the first section to the last, so that a wish with a highest price
// leaves them out one by one.
func newSlowHall(name string, sections int, rowsOf func(section int) []eventspec.Row) *slowHall {
	spec := eventspec.Spec{Name: name, Title: name, Organization: slowOrganization, Currency: "eur"}
	spec.HoldRules = eventspec.HoldRules{SeatsPerHold: holdfast.UnitsPerHoldMax, NoOrphans: true}
	for i := range slowTiers {
		spec.Tiers = append(spec.Tiers,
			eventspec.Tier{Name: fmt.Sprint("t", i), PriceMinor: int64(cheapestMinor * (slowTiers - i))})
	}
	for i := range sections {
		spec.Sections = append(spec.Sections, eventspec.Section{Name: fmt.Sprint("s", i),
			Tier: eventspec.TierOf(holdfast.TierIndex(i * slowTiers / sections)), Rows: rowsOf(i)})
	}
	return &slowHall{spec: spec}
}

func plainRows(count int, seats uint16) (rows []eventspec.Row) {
	for i := range count {
		rows = append(rows, eventspec.Row{Label: fmt.Sprint(i + 1), First: 1, Seats: seats})
	}
	return rows
}

func slowHalls() []*slowHall {
	const sections = 64 * slowTiers
	tiny := newSlowHall("one-seat-sections", sections, func(int) []eventspec.Row { return plainRows(1, 1) })

	striped := newSlowHall("a-tier-for-each-row", 600, func(int) []eventspec.Row {
		rows := plainRows(slowTiers, 1)
		for i := 1; i < len(rows); i++ {
			rows[i].Tier = eventspec.TierOf(holdfast.TierIndex(i))
		}
		return rows
	})

	accessible := newSlowHall("wheelchair-spaces", sections, func(int) []eventspec.Row {
		return []eventspec.Row{{Label: "1", Seats: 3, Runs: []eventspec.SeatRun{
			{Seats: 1, First: 1, Step: 1, Access: eventspec.WheelchairSpace},
			{Seats: 1, First: 2, Step: 1, Access: eventspec.CompanionSeat},
			{Seats: 1, First: 3, Step: 1},
		}}}
	})
	spaces := eventspec.Allocation{Name: "accessible"}
	for i := range holdfast.SectionIndex(sections) {
		spaces.Spans = append(spaces.Spans, eventspec.Span{Section: i, Last: 1})
	}
	accessible.spec.Allocations = []eventspec.Allocation{spaces}
	accessible.spec.Accessible = eventspec.Accessible{Allocation: 1, SpacesPerOrder: holdfast.UnitsPerHoldMax}

	long := newSlowHall("long-broken-rows", slowTiers, func(int) []eventspec.Row {
		return plainRows(3, eventspec.RowSeatsMax)
	})
	for seat := 3; seat < long.spec.Units(); seat += 4 {
		long.blocked = append(long.blocked, holdfast.SeatIndex(seat))
	}
	return []*slowHall{tiny, striped, accessible, long}
}

// opening returns the commands that block the hall's seats and open its sale.
func (h *slowHall) opening() (all []command.Command) {
	for seats := range slices.Chunk(h.blocked, holdfast.UnitsPerBlockMax) {
		all = append(all, &command.Block{Seats: seats})
	}
	return append(all, &command.SetSale{State: holdfast.SaleOpen})
}
