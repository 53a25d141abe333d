package seating

import (
	"math/bits"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
)

// This file has marks. A mark gives a unit a state without an owner, for a reason that lies in another event: in a game, it
// is the state that the seat has in a season; in a season, it is Blocked while a game has given the seat away. Counters,
// searches and seat maps treat a marked unit like any other in its state.

// markBit is set in unit.stateAndOwner of a marked unit.
const markBit = 1 << 31

// IsMarked reports whether a unit has its state from another event.
func (inv *Inventory) IsMarked(u holdfast.SeatIndex) bool {
	return inv.units.At(uint32(u)).stateAndOwner&markBit != 0
}

// OwnState is State, but Available for a unit of a season that only a game keeps off sale. Transition accepts it as such, so
// the organizer can still block or remove it.
func (inv *Inventory) OwnState(u holdfast.SeatIndex) holdfast.SeatState {
	if inv.units.At(uint32(u)).stateAndOwner == markBit|uint32(holdfast.Blocked) {
		return holdfast.Available
	}
	return inv.State(u)
}

// CanMark reports whether a unit is available or marked.
func (inv *Inventory) CanMark(u holdfast.SeatIndex) bool {
	stored := inv.units.At(uint32(u)).stateAndOwner
	return stored == pack(holdfast.Available, 0) || stored&markBit != 0
}

// SetMark gives a mark to a unit that CanMark accepts, or with Available takes it away.
func (inv *Inventory) SetMark(u holdfast.SeatIndex, to holdfast.SeatState) {
	from := inv.State(u)
	if !inv.CanMark(u) || from == to {
		invariant.Fail("unit %d is %s with owner %d, and cannot be marked as %s", u, from, inv.Owner(u), to)
	}
	stored := inv.units.Edit(uint32(u))
	stored.stateAndOwner = markBit | uint32(to)
	s := inv.geometry.segmentOf(u)
	zoneIndex := inv.geometry.segments[s].zone
	inv.zoneCounts[zoneIndex].move(from, to)
	inv.sums.move(inv.geometry, &inv.geometry.zones[zoneIndex], from, to)
	if from == holdfast.Available {
		inv.available.clear(uint32(u))
	} else {
		inv.marks[from][u/64] &^= 1 << (u % 64)
	}
	if to == holdfast.Available {
		stored.stateAndOwner = pack(to, 0)
		inv.markAvailable(uint32(u), s)
	} else {
		inv.marks[to].add(uint32(u), inv.geometry.unitCount)
	}
}

// MarkCounts returns the number of marked units in each state.
func (inv *Inventory) MarkCounts() (counts Counts) {
	for state, set := range inv.marks {
		for _, word := range set {
			counts[state] += uint32(bits.OnesCount64(word))
		}
	}
	return counts
}

// Pool names the standing places of a section that the spec lists in one allocation. They can stand in for each other.
type Pool struct {
	Section    holdfast.SectionIndex
	Allocation holdfast.AllocationIndex
}

// WholeSection is the Pool.Allocation for all places of a section.
const WholeSection holdfast.AllocationIndex = 254

// Places are the units of a pool, as rising ranges.
type Places []placeRange

type placeRange struct{ from, to uint32 }

func (p Places) with(r placeRange) Places {
	if n := len(p); n > 0 && p[n-1].to == r.from {
		p[n-1].to = r.to
		return p
	}
	return append(p, r)
}

// IsStanding reports whether a unit is in a section without numbered seats.
func (inv *Inventory) IsStanding(u holdfast.SeatIndex) bool {
	return inv.geometry.isGeneralAdmission[inv.geometry.section(u)]
}

// PoolOf returns the pool of a standing place.
func (inv *Inventory) PoolOf(u holdfast.SeatIndex) Pool {
	return Pool{inv.Section(u), inv.SpecAllocation(u)}
}

// Pools returns the event's standing places, without add-ons. The result is valid until the spec changes.
func (inv *Inventory) Pools() map[Pool]Places {
	g := inv.geometry
	pools := map[Pool]Places{}
	for s, seg := range g.segments[:len(g.segments)-1] {
		if z := &g.zones[seg.zone]; !z.isGeneralAdmission || z.allocation == AddOns {
			continue
		}
		for from, end := seg.first, g.segmentEnd(uint32(s)); from < end; {
			to := end
			if g.soldAs != nil {
				for to = from + 1; to < end && g.specAllocations[to] == g.specAllocations[from]; {
					to++
				}
			}
			pool := inv.PoolOf(holdfast.SeatIndex(from))
			for _, key := range []Pool{pool, {pool.Section, WholeSection}} {
				pools[key] = pools[key].with(placeRange{from, to})
			}
			from = to
		}
	}
	return pools
}

// withMark returns the units that have a mark, or with Available those that are available.
func (inv *Inventory) withMark(mark holdfast.SeatState) []uint64 {
	if mark == holdfast.Available {
		return inv.available.bits
	}
	return inv.marks[mark]
}

// wordOf returns those bits of a set's word that are in the range.
func (r placeRange) wordOf(set []uint64, w uint32) uint64 {
	if int(w) >= len(set) {
		return 0
	}
	word := set[w]
	if w == r.from/64 {
		word &= ^uint64(0) << (r.from % 64)
	}
	if w == (r.to-1)/64 {
		word &= ^uint64(0) >> (63 - (r.to-1)%64)
	}
	return word
}

// CountMarks returns how many of the places have a mark, or with Available how many are available.
func (inv *Inventory) CountMarks(places Places, mark holdfast.SeatState) (count int) {
	set := inv.withMark(mark)
	for _, r := range places {
		for w := r.from / 64; w <= (r.to-1)/64; w++ {
			count += bits.OnesCount64(r.wordOf(set, w))
		}
	}
	return count
}

// LastWithMark returns the last of the places that CountMarks counts, or false if there is none.
func (inv *Inventory) LastWithMark(places Places, mark holdfast.SeatState) (holdfast.SeatIndex, bool) {
	set := inv.withMark(mark)
	for i := len(places) - 1; i >= 0; i-- {
		r := places[i]
		for w := (r.to-1)/64 + 1; w > r.from/64; w-- {
			if word := r.wordOf(set, w-1); word != 0 {
				return holdfast.SeatIndex(64*(w-1) + uint32(bits.Len64(word)) - 1), true
			}
		}
	}
	return 0, false
}

// hasIndexedMark reports whether the index of marks is right for a unit.
func (inv *Inventory) hasIndexedMark(u holdfast.SeatIndex) bool {
	for state := range holdfast.SeatState(holdfast.SeatStateCount) {
		if inv.marks[state].has(uint32(u)) != (inv.IsMarked(u) && inv.State(u) == state) {
			return false
		}
	}
	return true
}
