package seating

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// This file implements the NoOrphans rule: a buyer who chooses specific seats must not leave an orphan, if that can be
// avoided.
//
// An orphan is an available seat that has no available neighbour: on each side there is a taken or blocked seat, an aisle, or the
// end of the row. An available seat of another allocation (seat pool) counts as an available neighbour. Orphans that existed before
// the request are ignored.
//
// The rule checks each row separately. If a buyer chooses n seats in a row and they create an orphan, the picker looks
// for n adjacent available seats in the same row and allocation that create none. It refuses the request only if it finds
// them. Best-available requests are never refused by this rule, but the picker avoids orphans for them where it can.

// leavesOrphan reports whether taking the seats [first, end) would leave a single available seat isolated on either side.
func (inv *Inventory) leavesOrphan(r *row, first, end uint32) bool {
	return inv.wouldBeOrphan(r, int64(first)-1, -1) || inv.wouldBeOrphan(r, int64(end), 1)
}

// wouldBeOrphan reports whether seat u, which is next to the seats being taken, would be left as an orphan: an available seat
// without an available neighbour. side is -1 if u comes before those seats, and +1 if it comes after them.
func (inv *Inventory) wouldBeOrphan(r *row, u, side int64) bool {
	if !inv.availableInRow(r, u) {
		return false
	}
	// u is the seat next to those being taken. An aisle between them and u (nearSide) means that taking them cannot
	// isolate u. afterAisle stores each aisle under the seat that follows it: u for an aisle before u, and u+1 for one
	// after u.
	nearSide := uint32(u + 1)
	farSide := uint32(u)
	if side > 0 {
		nearSide, farSide = farSide, nearSide
	}
	aisles := inv.geometry.afterAisle
	return !aisles.has(nearSide) && (aisles.has(farSide) || !inv.availableInRow(r, u+side))
}

// availableInRow reports whether unit u is in row r and is available.
func (inv *Inventory) availableInRow(r *row, u int64) bool {
	return u >= int64(r.first) && u < int64(r.first)+int64(r.count) && inv.available.has(uint32(u))
}

// breaksOrphanRule reports whether the buyer's chosen seats leave a single available seat isolated (an orphan), although
// another choice would not. If so, it suggests the nearest acceptable seats in p.Alternatives, changing only the rows
// with an orphan. Call it after pickSpecificSeats.
func (p *Picker) breaksOrphanRule(inv *Inventory, req *Request) (broken bool) {
	p.sortSpecificSeats(req)
	for rest := p.specificSeats; len(rest) > 0 && !inv.outOfSteps(); {
		r := inv.geometry.rowOf(rest[0])
		n := 1
		for n < len(rest) && uint32(rest[n]) < r.first+uint32(r.count) {
			n++
		}
		if instead := inv.findWithoutOrphan(req, r, rest[:n]); instead.found {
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

// findWithoutOrphan suggests other seats in the same row if taking the chosen ones would leave a single available seat
// isolated (an orphan). The result's found field is false if there is no orphan, or no way to avoid one.
func (inv *Inventory) findWithoutOrphan(req *Request, r *row, chosen []holdfast.SeatIndex) (instead candidate) {
	if inv.geometry.isGeneralAdmission[r.section] || len(chosen) > holdfast.UnitsPerHoldMax ||
		!inv.createdOrphan(r, chosen) {
		return candidate{}
	}
	for _, u := range chosen {
		inv.markAvailable(uint32(u), inv.geometry.segmentOf(u))
	}
	instead = inv.bestRunInRow(r, runTarget{allocation: req.Allocation, count: uint32(len(chosen)),
		tier: holdfast.AnyTier, doubledMidpoint: uint32(chosen[0] + chosen[len(chosen)-1]), noOrphans: true})
	for _, u := range chosen {
		inv.available.clear(uint32(u))
	}
	instead.found = instead.found && !instead.leavesOrphan
	return instead
}

// createdOrphan reports whether an available seat next to the chosen seats is left without an available neighbour. The chosen seats
// must already be marked as taken.
func (inv *Inventory) createdOrphan(r *row, chosen []holdfast.SeatIndex) bool {
	for _, u := range chosen {
		if inv.leavesOrphan(r, uint32(u), uint32(u)+1) {
			return true
		}
	}
	return false
}
