package seating

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file is a reference implementation of the seat selection rules in geometry.go, pick.go and orphan.go. It is slow
// but simple: it has no indexes and checks every seat of every row.

// referenceUnit is the location of one unit.
type referenceUnit struct {
	section, row, position int  // in general admission the row is 0
	general, aisle         bool // whether the unit is general admission, and whether an aisle precedes it
	tier                   holdfast.TierIndex
	allocation             holdfast.AllocationIndex
}

// referenceInventory is the reference implementation of Inventory. It stores a venue's seats in plain slices.
type referenceInventory struct {
	units  []referenceUnit
	rows   [][][]int // seat indexes, by section, row and position
	state  []holdfast.SeatState
	own    []bool // units of the buyer's own hold, which count as available
	picked []bool // units that are already chosen, which do not count as available
}

// newReferenceInventory builds the reference inventory from successive versions of an event description, oldest first.
func newReferenceInventory(versions ...*eventspec.Spec) *referenceInventory {
	h := &referenceInventory{}
	for _, spec := range versions {
		for s := range spec.Sections {
			section := &spec.Sections[s]
			if len(h.rows) == s {
				h.rows = append(h.rows, nil)
			}
			if section.General() && len(h.rows[s]) == 0 {
				h.rows[s] = [][]int{nil}
			}
			for section.General() && len(h.rows[s][0]) < int(section.Capacity) {
				h.add(referenceUnit{section: s, position: len(h.rows[s][0]), general: true, tier: section.Tier.Index()})
			}
			for r := len(h.rows[s]); !section.General() && r < len(section.Rows); r++ {
				h.rows[s] = append(h.rows[s], nil)
				tier := section.Rows[r].Tier.Index()
				if tier == holdfast.AnyTier {
					tier = section.Tier.Index()
				}
				for p, seat := range section.Rows[r].SeatList() {
					if !seat.Tier.IsSet() {
						seat.Tier = eventspec.TierOf(tier)
					}
					h.add(referenceUnit{section: s, row: r, position: p, tier: seat.Tier.Index(), aisle: seat.Aisle})
				}
			}
		}
	}
	last := versions[len(versions)-1]
	for u := range h.units {
		h.units[u].allocation = referenceAllocation(last, h.units[u])
	}
	h.state = make([]holdfast.SeatState, len(h.units))
	h.own = make([]bool, len(h.units))
	h.picked = make([]bool, len(h.units))
	return h
}

func (h *referenceInventory) add(u referenceUnit) {
	h.rows[u.section][u.row] = append(h.rows[u.section][u.row], len(h.units))
	h.units = append(h.units, u)
}

func referenceAllocation(spec *eventspec.Spec, u referenceUnit) holdfast.AllocationIndex {
	for i, a := range spec.Allocations {
		for _, span := range a.Spans {
			if int(span.Section) == u.section && int(span.Row) == u.row && int(span.First) <= u.position &&
				u.position <= int(span.Last) {
				return holdfast.AllocationIndex(i + 1)
			}
		}
	}
	return holdfast.Public
}

func (h *referenceInventory) available(u int) bool {
	return !h.picked[u] && (h.own[u] || h.state[u] == holdfast.Available)
}

// availableAt reports whether a row has an available seat at a position.
func (h *referenceInventory) availableAt(row []int, p int) bool {
	return p >= 0 && p < len(row) && h.available(row[p])
}

func (h *referenceInventory) isOrphan(row []int, p int) bool {
	return h.availableAt(row, p) && (h.units[row[p]].aisle || !h.availableAt(row, p-1)) &&
		(!h.availableAt(row, p+1) || h.units[row[p+1]].aisle)
}

// createsOrphan reports whether taking the given seats would newly isolate an available seat, leaving it without an available
// neighbour.
func (h *referenceInventory) createsOrphan(row []int, take []int) bool {
	before := make([]bool, len(row))
	for p := range row {
		before[p] = h.isOrphan(row, p)
	}
	for _, u := range take {
		h.picked[u] = true
	}
	found := false
	for p := range row {
		found = found || h.isOrphan(row, p) && !before[p]
	}
	for _, u := range take {
		h.picked[u] = false
	}
	return found
}

// bestRun returns the n adjacent available seats of the given tier that are closest to a target position in the row, or nil.
// The argument `middle` is twice that position, so that the target can lie between two seats.
func (h *referenceInventory) bestRun(
	row []int, req *Request, tier holdfast.TierIndex, n, middle int,
) (best []int, orphans bool) {
	bestFar := 0
	for first := 0; first+n <= len(row); first++ {
		run := row[first : first+n]
		if slices.ContainsFunc(run, func(u int) bool {
			at := &h.units[u]
			return !h.available(u) || at.allocation != req.Allocation || at.aisle && u != run[0] ||
				at.tier != h.units[run[0]].tier ||
				tier != holdfast.AnyTier && tier != at.tier
		}) {
			continue
		}
		far := max(2*first+n-1-middle, middle-2*first-n+1)
		alone := req.NoOrphans && h.createsOrphan(row, run)
		if best == nil || orphans && !alone || orphans == alone && far < bestFar {
			best = run
			orphans = alone
			bestFar = far
		}
	}
	return best, orphans
}

// pick is the reference version of Picker.Pick and Picker.Explain. It returns the outcome and the chosen seats. After a
// refusal, it returns the unavailable seats and nearby alternatives.
func (h *referenceInventory) pick(req *Request) (o holdfast.Outcome, units, taken, near []int) {
	for _, u := range req.CurrentUnits {
		h.own[u] = true
	}
	var named []int
	o = holdfast.OK
	for _, sel := range req.Selections {
		for _, u := range sel.Seats {
			named = append(named, int(u))
			if availability := h.availability(int(u), req); availability != holdfast.OK {
				if !slices.Contains(req.CurrentUnits, u) {
					taken = append(taken, int(u))
				}
				if o == holdfast.OK || availability < o {
					o = availability
				}
			}
		}
	}
	if o != holdfast.OK {
		clear(h.own)
		if len(taken) > 0 {
			near = h.suggestNear(req, named, taken[0])
		}
		return o, nil, taken, near
	}
	orphans := false
	if req.NoOrphans {
		near, orphans = h.breaksOrphanRule(req, named)
	}
	units = slices.Clone(named)
	for _, u := range named {
		h.picked[u] = true
	}
	for i := range req.Selections {
		if sel := &req.Selections[i]; o == holdfast.OK && sel.Kind != command.SelectSeats {
			got := h.pickByQuantity(req, sel)
			if len(got) < int(sel.Count) {
				o = h.shortage(req, sel, units)
			}
			units = append(units, got...)
		}
	}
	clear(h.own)
	clear(h.picked)
	switch {
	case o != holdfast.OK:
		return o, nil, nil, nil
	case orphans:
		return holdfast.SeatOrphaned, nil, nil, near
	}
	return o, units, nil, nil
}

func (h *referenceInventory) availability(u int, req *Request) holdfast.Outcome {
	switch {
	case h.units[u].allocation != req.Allocation || h.state[u] == holdfast.Blocked:
		return holdfast.SeatRestricted
	case h.available(u):
		return holdfast.OK
	case h.state[u] == holdfast.Sold:
		return holdfast.SeatSold
	case h.state[u] == holdfast.Paying:
		return holdfast.SeatInPayment
	}
	return holdfast.SeatHeld
}

func (h *referenceInventory) pickByQuantity(req *Request, sel *command.SeatSelection) (got []int) {
	if sel.Kind == command.SelectGeneral {
		for u := range h.units {
			if len(got) < int(sel.Count) && h.fits(req, sel, u) && h.available(u) {
				got = append(got, u)
				h.picked[u] = true
			}
		}
		return got
	}
	for left := int(sel.Count); left > 0; left = int(sel.Count) - len(got) {
		n := left
		row := h.firstRowWithRun(req, sel, n)
		for row == nil && n > 1 && !sel.Adjacent {
			n--
			row = h.firstRowWithRun(req, sel, n)
		}
		if row == nil {
			break
		}
		run, _ := h.bestRun(row, req, sel.Tier, n, len(row)-1)
		got = append(got, run...)
		for _, u := range run {
			h.picked[u] = true
		}
	}
	return got
}

// firstRowWithRun returns the first row that has n adjacent available seats matching the selection.
func (h *referenceInventory) firstRowWithRun(req *Request, sel *command.SeatSelection, n int) []int {
	for _, section := range h.rows {
		for _, row := range section {
			if run, _ := h.bestRun(row, req, sel.Tier, n, 0); run != nil && h.fits(req, sel, run[0]) {
				return row
			}
		}
	}
	return nil
}

// fits reports whether a unit matches a selection, whatever the unit's state.
func (h *referenceInventory) fits(req *Request, sel *command.SeatSelection, u int) bool {
	at := &h.units[u]
	return at.allocation == req.Allocation && at.general == (sel.Kind == command.SelectGeneral) &&
		(sel.Section == holdfast.AnySection || int(sel.Section) == at.section) &&
		(at.general || sel.Tier == holdfast.AnyTier || sel.Tier == at.tier)
}

func (h *referenceInventory) shortage(req *Request, sel *command.SeatSelection, chosen []int) holdfast.Outcome {
	left := 0
	heldByOthers := 0
	for u := range h.units {
		if !h.fits(req, sel, u) || slices.Contains(chosen, u) {
			continue
		}
		mine := slices.Contains(req.CurrentUnits, holdfast.SeatIndex(u))
		switch s := h.state[u]; {
		case s == holdfast.Available || mine:
			left++
		case s == holdfast.Held || s == holdfast.Paying:
			left++
			heldByOthers++
		}
	}
	if heldByOthers > 0 && left >= int(sel.Count) {
		return holdfast.NotEnough
	}
	return holdfast.SoldOut
}

// breaksOrphanRule reports whether the buyer's chosen seats would leave a single available seat isolated, which the
// NoOrphans rule forbids. If so, it suggests other seats.
func (h *referenceInventory) breaksOrphanRule(req *Request, named []int) (near []int, broken bool) {
	for s := range h.rows {
		for _, row := range h.rows[s] {
			chosen := slices.DeleteFunc(slices.Clone(row), func(u int) bool { return !slices.Contains(named, u) })
			if len(chosen) == 0 {
				continue
			}
			if !h.units[row[0]].general && h.createsOrphan(row, chosen) {
				middle := h.units[chosen[0]].position + h.units[chosen[len(chosen)-1]].position
				instead, orphans := h.bestRun(row, req, holdfast.AnyTier, len(chosen), middle)
				if instead != nil &&
					!orphans {
					chosen = instead
					broken = true
				}
			}
			near = append(near, chosen...)
		}
	}
	slices.Sort(near)
	return near, broken
}

// suggestNear suggests other seats near the requested ones. missed is the first requested seat that was unavailable.
func (h *referenceInventory) suggestNear(req *Request, named []int, missed int) []int {
	at := h.units[missed]
	n := len(named)
	section := h.rows[at.section]
	if at.general {
		got := h.pickByQuantity(req, &command.SeatSelection{
			Kind:    command.SelectGeneral,
			Section: holdfast.SectionIndex(at.section),
			Count:   uint8(n),
		})
		clear(h.picked)
		if len(got) < n {
			return nil
		}
		return got
	}
	low := len(section[at.row])
	high := -1
	for p, u := range section[at.row] {
		if slices.Contains(named, u) {
			low = min(low, p)
			high = max(high, p)
		}
	}
	if run, _ := h.bestRun(section[at.row], req, at.tier, n, low+high); run != nil {
		return run
	}
	for d := 1; d < len(section); d++ {
		for _, r := range []int{at.row - d, at.row + d} {
			if r < 0 || r >= len(section) {
				continue
			}
			if run, _ := h.bestRun(section[r], req, at.tier, n, len(section[r])-1); run != nil {
				return run
			}
		}
	}
	return nil
}

// drawn formats the units of every row, for test failure messages.
func (h *referenceInventory) drawn() string {
	var b strings.Builder
	for s, rows := range h.rows {
		for r, row := range rows {
			fmt.Fprintf(&b, "\nsection %d row %d:", s, r)
			for _, u := range row {
				fmt.Fprintf(&b, " %d%c%d", u, ".hpsb"[h.state[u]], h.units[u].allocation)
			}
		}
	}
	return b.String()
}
