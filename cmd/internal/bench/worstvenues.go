package bench

import (
	"fmt"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file builds venues that are slow to search and to change.

const (
	slowOrganization = "slow"
	slowOwner        = "owner@example.org"
	slowAllocation   = "press"
	slowTiers        = 63
	cheapestMinor    = 100
)

// slowVenue is an event, with the seats that are blocked to break up its rows.
type slowVenue struct {
	spec    eventspec.Spec
	blocked []holdfast.SeatIndex
	// oversized is true if an operator must raise the quota "seating-plan-parts" for it. Visitors can still meet such a venue.
	oversized bool

	// worstWish is the wish that has cost the most, with its choices. commandSearch finds it.
	worstWish command.SeatSelection
	worstMs   float64
	changeMs  float64 // of a new price
}

// newSlowVenue makes a venue whose tiers get cheaper from the first section to the last, so that a wish with a maximum price
// leaves them out one by one.
func newSlowVenue(name string, sections int, rowsOf func(section int) []eventspec.Row) *slowVenue {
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
	spec.Allocations = []eventspec.Allocation{{Name: slowAllocation}}
	return &slowVenue{spec: spec}
}

func plainRows(count int, seats uint16) (rows []eventspec.Row) {
	for i := range count {
		rows = append(rows, eventspec.Row{Label: fmt.Sprint(i + 1), First: 1, Seats: seats})
	}
	return rows
}

// slowVenues returns each kind of venue as large as the default quotas allow. If an event can have it larger, that follows
// as an oversized venue.
func slowVenues() []*slowVenue {
	partsMax := int(holdfast.Quotas{}.WithDefaults().SeatingPlanParts)
	venues := slowVenuesOf(partsMax)
	for _, h := range slowVenuesOf(math.MaxInt) {
		if h.spec.Parts() > partsMax {
			h.oversized = true
			h.spec.Name += "-oversized"
			venues = append(venues, h)
		}
	}
	return venues
}

// slowVenuesOf returns venues of at most this many parts: see eventspec.Spec.Parts.
func slowVenuesOf(parts int) []*slowVenue {
	const sections = 64 * slowTiers
	tiny := newSlowVenue("one-seat-sections", sections, func(int) []eventspec.Row { return plainRows(1, 1) })

	striped := newSlowVenue("a-tier-for-each-row", min(600, parts/(1+slowTiers)), func(int) []eventspec.Row {
		rows := plainRows(slowTiers, 1)
		for i := 1; i < len(rows); i++ {
			rows[i].Tier = eventspec.TierOf(holdfast.TierIndex(i))
		}
		return rows
	})

	accessible := newSlowVenue("wheelchair-spaces", min(sections, parts/5), func(int) []eventspec.Row {
		return []eventspec.Row{{Label: "1", Seats: 3, Runs: []eventspec.SeatRun{
			{Seats: 1, First: 1, Step: 1, Access: eventspec.WheelchairSpace},
			{Seats: 1, First: 2, Step: 1, Access: eventspec.CompanionSeat},
			{Seats: 1, First: 3, Step: 1},
		}}}
	})
	spaces := eventspec.Allocation{Name: "accessible"}
	for i := range holdfast.SectionIndex(len(accessible.spec.Sections)) {
		spaces.Spans = append(spaces.Spans, eventspec.Span{Section: i, Last: 1})
	}
	accessible.spec.Allocations = append([]eventspec.Allocation{spaces}, accessible.spec.Allocations...)
	accessible.spec.Accessible = eventspec.Accessible{Allocation: 1, SpacesPerOrder: holdfast.UnitsPerHoldMax}

	long := newSlowVenue("long-broken-rows", slowTiers, func(int) []eventspec.Row {
		return plainRows(2, eventspec.RowSeatsMax)
	})
	long.blockEvery(4)

	longSection := min(60_000, parts-2*slowTiers) // rows
	deep := newSlowVenue("one-deep-section", slowTiers, func(section int) []eventspec.Row {
		if section < slowTiers-1 {
			return plainRows(1, 2)
		}
		return plainRows(longSection, 2)
	})
	deep.blockEvery(2)

	aisles := newSlowVenue("an-aisle-after-3-seats", slowTiers, func(int) []eventspec.Row {
		row := eventspec.Row{Label: "1"}
		for row.Seats+3 <= eventspec.IrregularSeatsMax/slowTiers && len(row.Runs) < parts/slowTiers-2 {
			row.Runs = append(row.Runs, eventspec.SeatRun{Seats: 3, First: row.Seats + 1, Step: 1, Aisle: row.Seats > 0})
			row.Seats += 3
		}
		return []eventspec.Row{row}
	})
	return []*slowVenue{tiny, striped, accessible, long, deep, aisles}
}

// largestVenue has as many seats as the default quota allows.
func largestVenue() *slowVenue {
	h := newSlowVenue("a-million-seats", 100, func(int) []eventspec.Row { return plainRows(80, 125) })
	h.spec.HoldRules.NoOrphans = false
	return h
}

// blockEvery blocks every nth seat, from the fourth.
func (h *slowVenue) blockEvery(n int) {
	units := h.spec.Units()
	for seat := 3; seat < units; seat += n {
		h.blocked = append(h.blocked, holdfast.SeatIndex(seat))
	}
}

// blocks returns the commands that block the venue's seats.
func (h *slowVenue) blocks() (all []command.Command) {
	for seats := range slices.Chunk(h.blocked, holdfast.UnitsPerBlockMax) {
		all = append(all, &command.Block{Seats: seats})
	}
	return all
}

// withoutLastRows returns the venue without up to this many seats. It keeps the first section, and those of allocations.
func (h *slowVenue) withoutLastRows(seats int) eventspec.Spec {
	next := h.spec
	if next.Accessible.Allocation != holdfast.Public {
		return next
	}
	next.Sections = slices.Clone(next.Sections)
	for len(next.Sections) > 1 {
		last := &next.Sections[len(next.Sections)-1]
		seats -= int(last.Rows[len(last.Rows)-1].Seats)
		if seats < 0 {
			break
		}
		last.Rows = last.Rows[:len(last.Rows)-1]
		if len(last.Rows) == 0 {
			next.Sections = next.Sections[:len(next.Sections)-1]
		}
	}
	return next
}
