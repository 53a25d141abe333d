package seating

import (
	"math/bits"
	"slices"

	"github.com/holdfast-db/holdfast"
)

// freeIndex speeds up the search for runs of adjacent free seats. It consists of a bitmap of free seats and upper
// bounds on run lengths (see the package comment). It is derived from the seat states, so snapshots do not store it.
type freeIndex struct {
	bits       []uint64
	segmentMax []uint8 // upper bound on each segment's longest free run, indexed like geometry.order
	groupMax   []uint8 // upper bound on each segment group's longest free run
	zoneMax    []uint8 // upper bound on each zone's longest free run
}

const (
	// groupSegments is the number of row segments that one element of groupMax covers. Searches are fastest if it is
	// near the square root of the number of rows in a large section.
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

// group returns the index in freeIndex.groupMax for the row segment geometry.order[position].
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

// runStart returns the first seat of the run of adjacent free seats that leads up to u. It searches only [from, u].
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

// longestRun returns the length of the longest run of adjacent free seats in [from, to). The parameter enough caps the
// result, so that the search can stop early.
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

// raiseBounds records that row segment s has a run of free seats of the given length. It raises segmentMax, groupMax
// and zoneMax to that length where they are lower.
func (v *Inventory) raiseBounds(s uint32, run uint8) {
	f, at := &v.free, &v.geometry.segments[s]
	z := &v.geometry.zones[at.zone]
	for _, bound := range []*uint8{&f.segmentMax[at.orderIndex], &f.groupMax[z.group(at.orderIndex)], &f.zoneMax[at.zone]} {
		*bound = max(*bound, run)
	}
}

// computeBounds measures the longest run of free seats in row segment s, and records that length in the free-seat
// index.
func (v *Inventory) computeBounds(s uint32) {
	v.raiseBounds(s, uint8(v.free.longestRun(v.geometry.segments[s].first, v.geometry.segmentEnd(s), runLengthMax)))
}

// resyncFreeBit updates the bitmap of free seats to match the stored state of seat u.
func (v *Inventory) resyncFreeBit(u holdfast.SeatIndex) {
	if v.State(u) == holdfast.Free {
		v.markFree(uint32(u), v.geometry.segmentOf(u))
	} else {
		v.free.clear(uint32(u))
	}
}

// longestRunAt returns the length of the longest run of free seats in the row segment geometry.order[position], capped
// at lengthMax. A result below the cap is exact, so it is saved in segmentMax to speed up later searches.
func (v *Inventory) longestRunAt(position, lengthMax uint32) uint32 {
	s := v.geometry.order[position]
	n := v.free.longestRun(v.geometry.segments[s].first, v.geometry.segmentEnd(s), lengthMax)
	if n < lengthMax {
		v.free.segmentMax[position] = uint8(n)
	}
	return n
}

// lowerGroupBound recomputes groupMax for one group of row segments, after a search has lowered their segmentMax
// values.
func (f *freeIndex) lowerGroupBound(group, from, to uint32) {
	f.groupMax[group] = slices.Max(f.segmentMax[from:to])
}

// longestRunInZone returns the length of the zone's longest run of free seats, and the first row segment that has such
// a run. Two parameters limit the search: a run counts only if it is longer than "more", and the search stops at the
// first run that reaches "enough". The length is 0 if no run counts.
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

// firstRunFrom searches the zone's row segments forwards from position, for one with n adjacent free seats. It returns
// that segment's position, or z.to if there is none. Positions are indexes into geometry.order.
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

// lastRunBefore searches the zone's row segments backwards from position-1, for one with n adjacent free seats. It
// returns that segment's position, or z.to if there is none. Positions are indexes into geometry.order.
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
