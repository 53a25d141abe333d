package seating

import (
	"math/bits"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// availableIndex speeds up the search for adjacent available seats. It has a bitmap of available seats and, for each part of the
// venue, an upper bound on how many of them are adjacent. It is derived from the seat states, so snapshots omit it.
type availableIndex struct {
	bits          []uint64 // one bit per unit, set if the unit is available
	segmentBounds []uint8  // upper bound on each segment's longest run, indexed like geometry.searchOrder
	groupBounds   []uint8  // upper bound on each segment group's longest run
	zoneBounds    []uint8  // upper bound on each zone's longest run
}

const (
	// segmentsPerGroup is the number of segments (parts of a seat row) that share one entry of groupBounds. Searches
	// are fastest if it is near the square root of the number of rows in a large section.
	segmentsPerGroup = 64

	// runLengthMax is the longest run of adjacent available units that the index distinguishes. No request can ask for more.
	runLengthMax = holdfast.UnitsPerOrderMax
)

// Compile-time check: run lengths fit into a byte.
const _ = uint(255 - runLengthMax)

func newAvailableIndex(g *geometry) availableIndex {
	groups := uint32(0)
	if n := len(g.zones); n > 0 {
		last := &g.zones[n-1]
		groups = last.group(last.to-1) + 1
	}
	return availableIndex{bits: make([]uint64, (g.unitCount+63)/64), segmentBounds: make([]uint8, len(g.searchOrder)),
		groupBounds: make([]uint8, groups), zoneBounds: make([]uint8, len(g.zones))}
}

// group returns the index in availableIndex.groupBounds for the row segment at the given position in geometry.searchOrder.
func (z *zone) group(position uint32) uint32 {
	return z.firstGroup + (position-z.from)/segmentsPerGroup
}

func (f *availableIndex) set(u uint32)      { f.bits[u/64] |= 1 << (u % 64) }
func (f *availableIndex) clear(u uint32)    { f.bits[u/64] &^= 1 << (u % 64) }
func (f *availableIndex) has(u uint32) bool { return f.bits[u/64]>>(u%64)&1 != 0 }

// nextAvailable returns the first available unit in [from, to). If there is none, it returns the end of the range.
func (f *availableIndex) nextAvailable(from, to uint32) uint32 { return f.scan(from, to, 0) }

// nextTaken returns the first unit in [from, to) that is not available. If there is none, it returns the end of the range.
func (f *availableIndex) nextTaken(from, to uint32) uint32 { return f.scan(from, to, ^uint64(0)) }

// scan returns the first unit in the range [from, to) whose bit is set after an XOR with flip. If there is none, it
// returns the end of the range.
func (f *availableIndex) scan(from, to uint32, flip uint64) uint32 {
	if from >= to {
		return to
	}
	w := from / 64
	word := (f.bits[w] ^ flip) >> (from % 64) << (from % 64)
	for word == 0 {
		w++
		if w*64 >= to {
			return to
		}
		word = f.bits[w] ^ flip
	}
	return min(w*64+uint32(bits.TrailingZeros64(word)), to)
}

// runStart returns the first unit of the run of adjacent available units that contains u. It searches backwards, and stops
// at the unit with index from.
func (f *availableIndex) runStart(u, from uint32) uint32 {
	for u > from {
		w := (u - 1) / 64
		last := (u - 1) % 64
		if taken := ^f.bits[w] << (63 - last); taken != 0 {
			return max(from, u-uint32(bits.LeadingZeros64(taken)))
		}
		u = w * 64
	}
	return from
}

// longestRun returns the largest number of adjacent available units in [from, to), capped at lengthMax. It stops searching
// as soon as it reaches the cap.
func (f *availableIndex) longestRun(from, to, lengthMax uint32) (length uint32) {
	for u := f.nextAvailable(from, to); u < to; {
		end := f.nextTaken(u+1, to)
		if length = max(length, end-u); length >= lengthMax {
			return lengthMax
		}
		u = f.nextAvailable(end+1, to)
	}
	return length
}

// markAvailable marks unit u of row segment s as available. Where needed, it raises the upper bounds on adjacent available seats that
// are stored for the segment, its group and its zone.
func (inv *Inventory) markAvailable(u, s uint32) {
	f := &inv.available
	g := inv.geometry
	f.set(u)
	from := g.segments[s].first
	to := g.segmentEnd(s)
	if uint32(f.segmentBounds[g.segments[s].searchPosition]) >= min(to-from, runLengthMax) {
		return // the segment's bound is already at its maximum
	}
	begin := f.runStart(u, max(from, u-min(u, runLengthMax)))
	end := f.nextTaken(u+1, min(to, u+runLengthMax))
	inv.raiseBounds(s, uint8(min(end-begin, runLengthMax)))
}

// raiseBounds records in the search index that row segment s has the given number of adjacent available seats. It raises the
// stored maximum for s, and for the larger areas (group and zone) that contain s.
func (inv *Inventory) raiseBounds(s uint32, length uint8) {
	f := &inv.available
	seg := &inv.geometry.segments[s]
	z := &inv.geometry.zones[seg.zone]
	for _, bound := range []*uint8{&f.segmentBounds[seg.searchPosition], &f.groupBounds[z.group(seg.searchPosition)], &f.zoneBounds[seg.zone]} {
		*bound = max(*bound, length)
	}
}

// computeBounds measures the longest run of adjacent available seats in row segment s, and records it in the search index.
func (inv *Inventory) computeBounds(s uint32) {
	inv.raiseBounds(s,
		uint8(inv.available.longestRun(inv.geometry.segments[s].first, inv.geometry.segmentEnd(s), runLengthMax)))
}

// resyncAvailableBit updates the bitmap of available seats to match the stored state of seat u.
func (inv *Inventory) resyncAvailableBit(u holdfast.SeatIndex) {
	if inv.State(u) == holdfast.Available {
		inv.markAvailable(uint32(u), inv.geometry.segmentOf(u))
	} else {
		inv.available.clear(uint32(u))
	}
}

// longestRunAt returns the largest number of adjacent available seats in the row segment geometry.searchOrder[position],
// capped at lengthMax. A result below the cap is exact, so it is also stored in segmentBounds.
func (inv *Inventory) longestRunAt(position, lengthMax uint32) uint32 {
	s := inv.geometry.searchOrder[position]
	n := inv.available.longestRun(inv.geometry.segments[s].first, inv.geometry.segmentEnd(s), lengthMax)
	if n < lengthMax {
		inv.available.segmentBounds[position] = uint8(n)
	}
	return n
}

// lowerGroupBound recomputes a group's upper bound on adjacent available seats from the bounds of its row segments,
// geometry.searchOrder[from:to]. Call it after a search has lowered those.
func (f *availableIndex) lowerGroupBound(group, from, to uint32) {
	f.groupBounds[group] = slices.Max(f.segmentBounds[from:to])
}

// longestRunInZone finds the longest run of adjacent available seats in a zone (seats of one section, tier and allocation).
// It returns the length, capped at lengthMax, and the first row segment with such a run. The length is 0 if no run
// exceeds longerThan. As a side effect, it corrects stored upper bounds that it finds to be too high.
func (inv *Inventory) longestRunInZone(zoneIndex int, longerThan, lengthMax uint32) (length, seg uint32) {
	f := &inv.available
	z := &inv.geometry.zones[zoneIndex]
	if uint32(f.zoneBounds[zoneIndex]) <= longerThan {
		return 0, 0
	}
	best := longerThan
	zoneBound := uint8(0)
	for from := z.from; from < z.to; from += segmentsPerGroup {
		group := z.group(from)
		to := min(from+segmentsPerGroup, z.to)
		if uint32(f.groupBounds[group]) > best {
			for position := from; position < to; position++ {
				if uint32(f.segmentBounds[position]) <= best {
					continue
				}
				if n := inv.longestRunAt(position, lengthMax); n > best {
					best = n
					length = n
					seg = inv.geometry.searchOrder[position]
					inv.steps += lookupSteps + int(inv.geometry.segmentEnd(seg)-inv.geometry.segments[seg].first)/2
				}
				if length == lengthMax {
					return length, seg
				}
			}
			f.lowerGroupBound(group, from, to)
		}
		zoneBound = max(zoneBound, f.groupBounds[group])
	}
	f.zoneBounds[zoneIndex] = zoneBound
	return length, seg
}

// firstRunFrom searches the row segments of z for n adjacent available seats, starting at the given position. It returns the
// position of the first match, or z.to if there is none. Positions are indexes into geometry.searchOrder.
func (inv *Inventory) firstRunFrom(z *zone, position, n uint32) uint32 {
	for position < z.to {
		group := z.group(position)
		begin := z.from + (group-z.firstGroup)*segmentsPerGroup
		end := min(begin+segmentsPerGroup, z.to)
		if uint32(inv.available.groupBounds[group]) >= n {
			for ; position < end; position++ {
				if uint32(inv.available.segmentBounds[position]) >= n && inv.longestRunAt(position, n) == n {
					return position
				}
			}
			inv.available.lowerGroupBound(group, begin, end)
		}
		position = end
	}
	return z.to
}

// lastRunBefore searches the row segments of z backwards for n adjacent available seats, starting just before the given
// position. It returns the match's position, or z.to if there is none. Positions index geometry.searchOrder.
func (inv *Inventory) lastRunBefore(z *zone, position, n uint32) uint32 {
	for position > z.from {
		group := z.group(position - 1)
		begin := z.from + (group-z.firstGroup)*segmentsPerGroup
		end := min(begin+segmentsPerGroup, z.to)
		if uint32(inv.available.groupBounds[group]) >= n {
			for ; position > begin; position-- {
				if uint32(inv.available.segmentBounds[position-1]) >= n && inv.longestRunAt(position-1, n) == n {
					return position - 1
				}
			}
			inv.available.lowerGroupBound(group, begin, end)
		}
		position = begin
	}
	return z.to
}
