package seating

import "github.com/holdfast-db/holdfast"

// This file implements the NoOrphans rule: a buyer who chooses specific seats must not leave an isolated free seat, if
// that can be avoided.
//
// An orphan is a free seat without a free neighbour in its row: the seats beside it are taken or blocked, or there is an
// aisle or the end of the row. Free seats of other allocations count as free. A choice creates an orphan if the seat had a free neighbour
// before.
//
// The rule checks each row separately. A choice of n seats is refused only if it creates an orphan and the same row and
// allocation offer n adjacent free seats that would not. Only explicitly chosen seats are checked. Best-available
// requests are never refused by this rule, but the picker avoids orphans for them where it can.

// leavesOrphan reports whether taking the seats [first, end) would leave an isolated free seat on either side.
func (v *Inventory) leavesOrphan(r *row, first, end uint32) bool {
	return v.wouldBeOrphan(r, int64(first)-1, -1) || v.wouldBeOrphan(r, int64(end), 1)
}

// wouldBeOrphan reports whether seat u, which is next to the seats being taken, would be left as an isolated free seat.
// side is -1 if u comes before those seats, and +1 if it comes after them.
func (v *Inventory) wouldBeOrphan(r *row, u, side int64) bool {
	if !v.freeInRow(r, u) {
		return false
	}
	// Look for an aisle on both sides of u. The set afterAisle contains the seat that follows each aisle. The index
	// "taken" tests the side facing the seats being taken, and "other" tests the far side.
	taken, other := uint32(u+1), uint32(u)
	if side > 0 {
		taken, other = other, taken
	}
	aisle := v.geometry.afterAisle
	return !aisle.has(taken) && (aisle.has(other) || !v.freeInRow(r, u+side))
}

// freeInRow reports whether the row has unit u and it is free.
func (v *Inventory) freeInRow(r *row, u int64) bool {
	return u >= int64(r.first) && u < int64(r.first)+int64(r.count) && v.free.has(uint32(u))
}

// breaksOrphanRule reports whether the buyer's chosen seats leave an isolated free seat that another choice would
// avoid. If so, it sets p.Alternatives to the nearest acceptable seats in each row. Call it after the chosen seats have
// been picked.
func (p *Picker) breaksOrphanRule(v *Inventory, req *Request) (broken bool) {
	p.sortNamed(req)
	for rest := p.sortedNamed; len(rest) > 0; {
		r := v.geometry.rowOf(rest[0])
		n := 1
		for n < len(rest) && uint32(rest[n]) < r.first+uint32(r.count) {
			n++
		}
		if instead := v.findWithoutOrphan(req, r, rest[:n]); instead.found {
			broken = true
			for i := range n {
				p.Alternatives = append(p.Alternatives, holdfast.SeatIndex(instead.first)+holdfast.SeatIndex(i))
			}
		} else {
			p.Alternatives = append(p.Alternatives, rest[:n]...)
		}
		rest = rest[n:]
	}
	if !broken {
		p.Alternatives = p.Alternatives[:0]
	}
	return broken
}

// findWithoutOrphan suggests other seats in the same row if the chosen ones leave an isolated free seat (an orphan).
// instead.found is false if there is no orphan, or no way to avoid one.
func (v *Inventory) findWithoutOrphan(req *Request, r *row, chosen []holdfast.SeatIndex) (instead seatRun) {
	if v.geometry.generalSection[r.section] || len(chosen) > holdfast.UnitsPerHoldMax || !v.createdOrphan(r, chosen) {
		return seatRun{}
	}
	for _, u := range chosen {
		v.markFree(uint32(u), v.geometry.segmentOf(u))
	}
	instead = v.bestRunInRow(r, runTarget{allocation: req.Allocation, count: uint32(len(chosen)),
		tier: holdfast.AnyTier, twiceMiddle: uint32(chosen[0] + chosen[len(chosen)-1]), noOrphans: true})
	for _, u := range chosen {
		v.free.clear(uint32(u))
	}
	instead.found = instead.found && !instead.orphans
	return instead
}

// createdOrphan reports whether the chosen seats have an isolated free seat next to them. They must already be marked
// as taken.
func (v *Inventory) createdOrphan(r *row, chosen []holdfast.SeatIndex) bool {
	for _, u := range chosen {
		if v.leavesOrphan(r, uint32(u), uint32(u)+1) {
			return true
		}
	}
	return false
}
