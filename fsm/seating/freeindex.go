package seating

import (
	"math/bits"
	"slices"

	"github.com/holdfast-db/holdfast"
)

// freeIndex finds runs of free units without visiting taken ones. The package comment explains the bits and the bounds.
// It is computed from the units and is not part of a snapshot.
type freeIndex struct {
	bits       []uint64
	segmentMax []uint8 // upper bound on each segment's longest free run, indexed like geometry.order
	groupMax   []uint8 // upper bound on each segment group's longest free run
	zoneMax    []uint8 // upper bound on each zone's longest free run
}

const (
	// groupSegments is the number of segments that share a bound: about the square root of the rows of a large section.
	groupSegments = 64

	// runLengthMax caps the run lengths that the index tracks. No request can ask for more adjacent units.
	runLengthMax = holdfast.UnitsPerHoldMax
)

// Compile-time check: run lengths fit into a byte.
const _ = uint(255 - runLengthMax)

func newFreeIndex(g *geometry) freeIndex {
	groups := uint32(0)
	if n := len(g.zones); n > 0 {
		last := &g.zones[n-1]
		groups = last.group(last.to-1) + 1
	}
	return freeIndex{bits: make([]uint64, (g.units+63)/64), segmentMax: make([]uint8, len(g.order)),
		groupMax: make([]uint8, groups), zoneMax: make([]uint8, len(g.zones))}
}

// group returns the segment group of a position in geometry.order.
func (z *zone) group(position uint32) uint32 { return z.firstGroup + (position-z.from)/groupSegments }

func (f *freeIndex) set(u uint32)      { f.bits[u/64] |= 1 << (u % 64) }
func (f *freeIndex) clear(u uint32)    { f.bits[u/64] &^= 1 << (u % 64) }
func (f *freeIndex) has(u uint32) bool { return f.bits[u/64]>>(u%64)&1 != 0 }

// nextFree returns the first free unit in [from, to), or to if there is none.
func (f *freeIndex) nextFree(from, to uint32) uint32 { return f.scan(from, to, 0) }

// nextTaken returns the first unit in [from, to) that is not free, or to if there is none.
func (f *freeIndex) nextTaken(from, to uint32) uint32 { return f.scan(from, to, ^uint64(0)) }

func (f *freeIndex) scan(from, to uint32, flip uint64) uint32 {
	if from >= to {
		return to
	}
	w := from / 64
	word := (f.bits[w] ^ flip) >> (from % 64) << (from % 64)
	for word == 0 {
		if w++; w*64 >= to {
			return to
		}
		word = f.bits[w] ^ flip
	}
	return min(w*64+uint32(bits.TrailingZeros64(word)), to)
}

// runStart scans backwards from u and returns the start of its run of free units. The result is never less than the
// parameter from.
func (f *freeIndex) runStart(u, from uint32) uint32 {
	for u > from {
		w, last := (u-1)/64, (u-1)%64
		if taken := ^f.bits[w] << (63 - last); taken != 0 {
			return max(from, u-uint32(bits.LeadingZeros64(taken)))
		}
		u = w * 64
	}
	return from
}

// longestRun returns the length of the longest run of free units in [from, to), capped at enough.
func (f *freeIndex) longestRun(from, to, enough uint32) (length uint32) {
	for u := f.nextFree(from, to); u < to; {
		end := f.nextTaken(u+1, to)
		if length = max(length, end-u); length >= enough {
			return enough
		}
		u = f.nextFree(end+1, to)
	}
	return length
}

// markFree marks unit u of segment s as free, and raises the run-length bounds of the segment, its group and its zone
// as needed.
func (v *Inventory) markFree(u, s uint32) {
	f, g := &v.free, v.geometry
	f.set(u)
	from, to := g.segments[s].first, g.segmentEnd(s)
	if uint32(f.segmentMax[g.segments[s].orderIndex]) >= min(to-from, runLengthMax) {
		return // the segment's bound is already at its maximum
	}
	begin := f.runStart(u, max(from, u-min(u, runLengthMax)))
	end := f.nextTaken(u+1, min(to, u+runLengthMax))
	v.raiseBounds(s, uint8(min(end-begin, runLengthMax)))
}

// raiseBounds raises the bounds of segment s, its group and its zone to at least run.
func (v *Inventory) raiseBounds(s uint32, run uint8) {
	f, at := &v.free, &v.geometry.segments[s]
	z := &v.geometry.zones[at.zone]
	for _, bound := range []*uint8{&f.segmentMax[at.orderIndex], &f.groupMax[z.group(at.orderIndex)], &f.zoneMax[at.zone]} {
		*bound = max(*bound, run)
	}
}

// computeBounds measures the longest free run in segment s, and raises the bounds of the segment, its group and its
// zone to that length.
func (v *Inventory) computeBounds(s uint32) {
	v.raiseBounds(s, uint8(v.free.longestRun(v.geometry.segments[s].first, v.geometry.segmentEnd(s), runLengthMax)))
}

// resyncFreeBit sets or clears the unit's bit according to its stored state.
func (v *Inventory) resyncFreeBit(u holdfast.SeatIndex) {
	if v.State(u) == holdfast.Free {
		v.markFree(uint32(u), v.geometry.segmentOf(u))
	} else {
		v.free.clear(uint32(u))
	}
}

// longestRunAt returns the longest run of free units in the segment at a position of geometry.order, capped at
// lengthMax. A result below lengthMax becomes the segment's new bound.
func (v *Inventory) longestRunAt(position, lengthMax uint32) uint32 {
	s := v.geometry.order[position]
	n := v.free.longestRun(v.geometry.segments[s].first, v.geometry.segmentEnd(s), lengthMax)
	if n < lengthMax {
		v.free.segmentMax[position] = uint8(n)
	}
	return n
}

// lowerGroupBound lowers a group's bound to the highest bound of its segments.
func (f *freeIndex) lowerGroupBound(group, from, to uint32) {
	f.groupMax[group] = slices.Max(f.segmentMax[from:to])
}

// longestRunInZone returns the length of the zone's longest run of free units, and the first segment that has such a
// run. It ignores runs with length <= more, and stops searching once length >= enough. It returns length 0 if no run
// qualifies.
func (v *Inventory) longestRunInZone(zoneIndex int, more, enough uint32) (length, seg uint32) {
	f, z := &v.free, &v.geometry.zones[zoneIndex]
	if uint32(f.zoneMax[zoneIndex]) <= more {
		return 0, 0
	}
	best, top := more, uint8(0)
	for from := z.from; from < z.to; from += groupSegments {
		group, to := z.group(from), min(from+groupSegments, z.to)
		if uint32(f.groupMax[group]) > best {
			for position := from; position < to; position++ {
				if uint32(f.segmentMax[position]) <= best {
					continue
				}
				if n := v.longestRunAt(position, enough); n > best {
					best, length, seg = n, n, v.geometry.order[position]
				}
				if length == enough {
					return length, seg
				}
			}
			f.lowerGroupBound(group, from, to)
		}
		top = max(top, f.groupMax[group])
	}
	f.zoneMax[zoneIndex] = top
	return length, seg
}

// firstRunFrom returns the first segment of a zone, at this position of geometry.order or later, with a run of n free
// units. It returns the segment's position, or z.to if there is none.
func (v *Inventory) firstRunFrom(z *zone, position, n uint32) uint32 {
	for position < z.to {
		group := z.group(position)
		begin := z.from + (group-z.firstGroup)*groupSegments
		end := min(begin+groupSegments, z.to)
		if uint32(v.free.groupMax[group]) >= n {
			for ; position < end; position++ {
				if uint32(v.free.segmentMax[position]) >= n && v.longestRunAt(position, n) == n {
					return position
				}
			}
			v.free.lowerGroupBound(group, begin, end)
		}
		position = end
	}
	return z.to
}

// lastRunBefore returns the last segment of a zone before this position of geometry.order with a run of n free units.
// It returns the segment's position, or z.to if there is none.
func (v *Inventory) lastRunBefore(z *zone, position, n uint32) uint32 {
	for position > z.from {
		group := z.group(position - 1)
		begin := z.from + (group-z.firstGroup)*groupSegments
		end := min(begin+groupSegments, z.to)
		if uint32(v.free.groupMax[group]) >= n {
			for ; position > begin; position-- {
				if uint32(v.free.segmentMax[position-1]) >= n && v.longestRunAt(position-1, n) == n {
					return position - 1
				}
			}
			v.free.lowerGroupBound(group, begin, end)
		}
		position = begin
	}
	return z.to
}
