package seating

import "github.com/holdfast-db/holdfast"

// The rule against orphans: a buyer who names seats may not leave a single free seat if that can be avoided.
//
// An orphan is a free seat without a free neighbour in its row: the seats beside it are taken or blocked, or there is an
// aisle or the end of the row. Free seats of other allocations count as free. A choice creates an orphan if the seat had a free neighbour
// before.
//
// The rule is lenient. It looks at each row separately: a choice of n seats in a row is refused if it creates an orphan
// and the row has n adjacent free seats of the same allocation that would not. If every choice of n seats creates an
// orphan, all are allowed. Selections of the best seats are never refused: they avoid orphans where their row allows
// it. The rule considers the named seats only, not the seats of other selections in the same request.

// leavesOrphan reports whether taking the seats from first to end would leave a single free seat beside them.
func (v *Inventory) leavesOrphan(r *row, first, end uint32) bool {
	return v.wouldBeOrphan(r, int64(first)-1, -1) || v.wouldBeOrphan(r, int64(end), 1)
}

// wouldBeOrphan reports whether unit u would become an orphan: it is free, no aisle separates it from the seats being
// taken, and it has no free neighbour in the direction side.
func (v *Inventory) wouldBeOrphan(r *row, u, side int64) bool {
	if !v.freeInRow(r, u) {
		return false
	}
	// An aisle is recorded on the seat that follows it. taken and other are the seats to look up for an aisle on each
	// side of u: towards the seats being taken, and away from them.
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

// breaksOrphanRule reports whether the seats that the buyer chose leave an avoidable single free seat. They must
// already be picked. If so, it sets Alternatives to the nearest acceptable seats in each row.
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

// findWithoutOrphan returns alternative seats in the same row if the chosen seats create an orphan that could be
// avoided.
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

// createdOrphan reports whether the chosen seats, which are already marked as taken, created an orphan.
func (v *Inventory) createdOrphan(r *row, chosen []holdfast.SeatIndex) bool {
	for _, u := range chosen {
		if v.leavesOrphan(r, uint32(u), uint32(u)+1) {
			return true
		}
	}
	return false
}
