package seating

import (
	"iter"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file makes the copy of a seating plan in which a ballot allocates its seats, and describes it for the ballot's record.

// sealedOwner owns every unit that is taken in a sealed copy, which has no holds.
const sealedOwner = 1

// Sealed returns a copy whose units are available, held or blocked. A unit that is taken or waits for its resale is held, and an available
// one of a box or an ended tier is blocked. Since none is sold, accessible seats never go on general sale. Call SetSpec on the copy.
func (inv *Inventory) Sealed(ended holdfast.TierSet) Inventory {
	sealed := Inventory{geometry: inv.geometry}
	sealed.units.Grow(inv.Len())
	for u := range holdfast.SeatIndex(inv.Len()) {
		switch {
		case inv.IsTaken(u) || inv.isReturned(u):
			sealed.units.Edit(uint32(u)).stateAndOwner = pack(holdfast.Held, sealedOwner)
		case inv.State(u) == holdfast.Blocked || ended != 0 && ended.Has(inv.Tier(u)) || inv.IsInBox(u):
			sealed.units.Edit(uint32(u)).stateAndOwner = pack(holdfast.Blocked, 0)
		}
	}
	return sealed
}

// IsSealed reports whether all units have states that Sealed and Award give.
func (inv *Inventory) IsSealed() bool {
	for u := range uint32(inv.Len()) {
		switch *inv.units.At(u) {
		case unit{}, unit{stateAndOwner: pack(holdfast.Held, sealedOwner)}, unit{stateAndOwner: pack(holdfast.Blocked, 0)}:
		default:
			return false
		}
	}
	return true
}

// Award takes an available unit of a sealed copy.
func (inv *Inventory) Award(u holdfast.SeatIndex) {
	inv.Transition(u, holdfast.Available, holdfast.Held, sealedOwner)
}

// RowOfRuns is a row of seats, or a part of a general-admission section.
type RowOfRuns struct {
	Section holdfast.SectionIndex
	Ordinal int // within the section, from 0
	First   holdfast.SeatIndex
	Runs    []Run
}

// Run is a number of consecutive units that a search treats alike.
type Run struct {
	Seats      int
	Tier       holdfast.TierIndex
	Pool       holdfast.AllocationIndex // as part of which allocation they are sold now
	Allocation holdfast.AllocationIndex // in which the spec lists them
	Available  bool
	Wheelchair bool
	Aisle      bool // before the first unit
}

// Rows yields all rows in the order of their units.
func (inv *Inventory) Rows() iter.Seq[RowOfRuns] {
	return func(yield func(RowOfRuns) bool) {
		for i := range inv.geometry.rows {
			r := &inv.geometry.rows[i]
			if !yield(RowOfRuns{r.section, int(r.ordinal), holdfast.SeatIndex(r.first), inv.runsOf(r)}) {
				return
			}
		}
	}
}

func (inv *Inventory) runsOf(r *row) (runs []Run) {
	g := inv.geometry
	var previous Run
	for s := r.firstSegment; g.segments[s].first < r.first+uint32(r.count); s++ {
		z := &g.zones[g.segments[s].zone]
		for u := g.segments[s].first; u < g.segmentEnd(s); u++ {
			run := Run{Tier: z.tier, Pool: z.allocation, Allocation: z.allocation, Available: inv.available.has(u)}
			if g.soldAs != nil {
				run.Allocation = g.specAllocations[u]
			}
			run.Wheelchair = g.wheelchairs.has(u) && inv.Access(holdfast.SeatIndex(u)) == eventspec.WheelchairSpace
			if u == g.segments[s].first || run != previous {
				previous = run
				run.Aisle = g.afterAisle.has(u)
				runs = append(runs, run)
			}
			runs[len(runs)-1].Seats++
		}
	}
	return runs
}
