package seating

import (
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
	"github.com/holdfast-db/holdfast/fsm/invariant"
)

// This file picks the seats for a request. The choice depends only on the event's spec and the seat states, so every
// replica picks the same seats.
//
// A request for specific seats gets exactly those. A general-admission request gets the lowest-numbered free places in
// the requested section and allocation.
//
// A best-available request is limited to its allocation and, optionally, to a section and tier. It gets a run of
// adjacent free seats, chosen as follows:
//
//  1. Sections are in the order of the description, rows in the order of their section, front row first. The first row
//     with enough adjacent free seats wins.
//  2. Within the row, if the event has the rule against orphans, a run that leaves no single free seat is better than one
//     that does (see orphan.go).
//  3. Then the run whose middle is nearest to the row's middle is better; ties go to the lower numbers.
//  4. If no row has enough adjacent free seats and the buyer accepts separate seats, the longest run of all is taken, by
//     rules 1 to 3, and the search continues for the remaining seats.
//
// An aisle or a seat of another allocation or tier ends a run. accessible.go has the rules for wheelchair spaces.
// Rows that an event update adds to a section come last.

// Request asks for the units of one hold.
type Request struct {
	Allocation             holdfast.AllocationIndex
	Selections             []command.SeatSelection // must refer to existing units, sections and tiers, and to no unit twice
	NoOrphans              bool
	Own                    []holdfast.SeatIndex // for a swap, the hold's current seats; they may be picked again
	releasedAccessibleOnly bool                 // search only accessible seats that are on general sale
	ignoreRemoved          bool                 // copied from Picker.IgnoreRemoved
}

// Picker chooses the units for requests, and holds the result of the last one. It reuses its slices, so that picking
// allocates nothing.
type Picker struct {
	// Accessible seats go on general sale once all other seats are sold. If IgnoreRemoved is set, seats that the
	// organizer has removed from the event do not count as unsold. It is false for log entries with an older rules
	// version.
	IgnoreRemoved bool

	Units        []holdfast.SeatIndex // the picked units; explicitly requested ones come first
	Unavailable  []holdfast.SeatIndex // explicitly requested seats that are not available
	Alternatives []holdfast.SeatIndex // seats to suggest to the buyer instead
	sortedNamed  []holdfast.SeatIndex // scratch buffer: the explicitly requested units, sorted
}

// Pick chooses distinct seats for all selections of the request, stores them in p.Units, and returns OK. If a selection
// cannot be satisfied, it stops, leaves p.Units empty, and returns the reason. It does not change the inventory.
func (p *Picker) Pick(v *Inventory, req *Request) holdfast.Outcome {
	req.ignoreRemoved = p.IgnoreRemoved
	p.Units, p.Alternatives = p.Units[:0], p.Alternatives[:0]
	v.treatAsFree(req.Own)
	o := p.pickNamed(v, req)
	orphans := o == holdfast.OK && req.NoOrphans && p.breaksOrphanRule(v, req)
	for i := range req.Selections {
		if sel := &req.Selections[i]; o == holdfast.OK && sel.Kind != command.SelectSeats && sel.Kind != command.SelectExtra {
			o = p.pickUnnamed(v, req, sel)
		}
	}
	if o == holdfast.OK && orphans {
		o = holdfast.SeatOrphaned
	}
	if o == holdfast.OK && v.geometry.hasExtras {
		o = p.pickExtras(v, req)
	}
	v.resyncFreeBits(p.Units)
	v.resyncFreeBits(req.Own)
	if o != holdfast.OK {
		p.Units = p.Units[:0]
	}
	return o
}

// Explain adds details to the refusal o: it sets p.Unavailable to the requested seats that cannot be held now, and
// p.Alternatives to seats that could be held instead.
func (p *Picker) Explain(v *Inventory, req *Request, o holdfast.Outcome) {
	req.ignoreRemoved = p.IgnoreRemoved
	p.Units, p.Unavailable, p.Alternatives = p.Units[:0], p.Unavailable[:0], p.Alternatives[:0]
	switch o {
	case holdfast.SeatRestricted, holdfast.SeatSold, holdfast.SeatInPayment, holdfast.SeatHeld:
		for i := range req.Selections {
			for _, u := range req.Selections[i].Seats {
				if v.availability(u, req) != holdfast.OK && !slices.Contains(req.Own, u) && len(p.Unavailable) < command.ResultSeatsMax {
					p.Unavailable = append(p.Unavailable, u)
				}
			}
		}
		if len(p.Unavailable) > 0 {
			p.sortNamed(req)
			p.suggestNear(v, req, p.Unavailable[0])
		}
	case holdfast.SeatOrphaned:
		v.treatAsFree(req.Own)
		if p.pickNamed(v, req) != holdfast.OK || !req.NoOrphans || !p.breaksOrphanRule(v, req) {
			p.Alternatives = p.Alternatives[:0]
		}
		v.resyncFreeBits(p.Units)
		v.resyncFreeBits(req.Own)
	}
}

// treatAsFree temporarily marks a hold's own seats as free in the bitmap, so that a swap can pick them again.
// resyncFreeBits undoes this.
func (v *Inventory) treatAsFree(own []holdfast.SeatIndex) {
	for _, u := range own {
		v.markFree(uint32(u), v.geometry.segmentOf(u))
	}
}

// resyncFreeBits undoes the picker's temporary changes to the bitmap of free seats, for the given seats.
func (v *Inventory) resyncFreeBits(units []holdfast.SeatIndex) {
	for _, u := range units {
		v.resyncFreeBit(u)
	}
}

// availability returns OK if the request can have the unit, otherwise the reason.
func (v *Inventory) availability(u holdfast.SeatIndex, req *Request) holdfast.Outcome {
	if v.geometry.allocation(u) != req.Allocation && !v.mayCrossAllocation(req, u) {
		return holdfast.SeatRestricted
	}
	if v.free.has(uint32(u)) {
		return holdfast.OK
	}
	switch v.State(u) {
	case holdfast.Sold:
		return holdfast.SeatSold
	case holdfast.Paying:
		return holdfast.SeatInPayment
	case holdfast.Held:
		if faultinject.Active(faultinject.DoubleSell) && requestsOnly(v, u, req) {
			return holdfast.OK
		}
		return holdfast.SeatHeld
	case holdfast.Blocked:
		return holdfast.SeatRestricted
	}
	invariant.Fail("unit %d is named twice, or is missing in the index of free units", u)
	return 0
}

// pickNamed picks the seats that the buyer requested explicitly. If they are unavailable for different reasons, it
// returns the reason listed first in holdfast.Outcomes.
func (p *Picker) pickNamed(v *Inventory, req *Request) holdfast.Outcome {
	refusal := holdfast.OK
	for i := range req.Selections {
		for _, u := range req.Selections[i].Seats {
			switch o := v.availability(u, req); {
			case o == holdfast.OK:
				v.free.clear(uint32(u))
				p.Units = append(p.Units, u)
			case refusal == holdfast.OK || o < refusal:
				refusal = o
			}
		}
	}
	return refusal
}

// pickUnnamed picks the units for a selection that asks for a quantity rather than for specific seats.
func (p *Picker) pickUnnamed(v *Inventory, req *Request, sel *command.SeatSelection) holdfast.Outcome {
	before := len(p.Units)
	switch sel.Kind {
	case command.SelectGeneral:
		p.Units = v.pickGeneral(p.Units, req.Allocation, sel.Section, uint32(sel.Count))
	case command.SelectWheelchair:
		p.Units = v.pickWheelchair(p.Units, req, sel)
	default:
		p.Units = v.pickBest(p.Units, req, sel)
		if accessible := v.geometry.accessible.Allocation; len(p.Units) == before && req.Allocation == holdfast.Public && accessible != holdfast.Public {
			rest := Request{Allocation: accessible, NoOrphans: req.NoOrphans, releasedAccessibleOnly: true, ignoreRemoved: p.IgnoreRemoved}
			p.Units = v.pickBest(p.Units, &rest, sel)
		}
	}
	if len(p.Units)-before == int(sel.Count) {
		return holdfast.OK
	}
	return v.shortageOutcome(req, sel, p.Units[:before])
}

// shortageOutcome chooses the refusal for a selection that cannot be met. It is NotEnough if the selection could
// succeed once other buyers' holds end, and otherwise SoldOut. chosen lists the units already picked for this request.
func (v *Inventory) shortageOutcome(req *Request, sel *command.SeatSelection, chosen []holdfast.SeatIndex) holdfast.Outcome {
	var obtainable, heldByOthers int
	from, to := v.geometry.zonesFor(req.Allocation, sel.Section)
	for c := from; c < to; c++ {
		if v.geometry.zones[c].matches(sel) {
			held := int(v.zoneCounts[c][holdfast.Held] + v.zoneCounts[c][holdfast.Paying])
			obtainable += int(v.zoneCounts[c][holdfast.Free]) + held
			heldByOthers += held
		}
	}
	obtainable -= v.countMatching(req, sel, chosen)
	heldByOthers -= v.countMatching(req, sel, req.Own)
	if heldByOthers > 0 && obtainable >= int(sel.Count) {
		return holdfast.NotEnough
	}
	return holdfast.SoldOut
}

// countMatching counts the units that match the selection.
func (v *Inventory) countMatching(req *Request, sel *command.SeatSelection, units []holdfast.SeatIndex) (n int) {
	for _, u := range units {
		z := &v.geometry.zones[v.geometry.zoneOf(u)]
		if z.allocation == req.Allocation && (sel.Section == holdfast.AnySection || sel.Section == z.section) && z.matches(sel) {
			n++
		}
	}
	return n
}

// matches reports whether the zone has the kind of seats and the tier that sel asks for. The caller checks the
// allocation and section.
func (z *zone) matches(sel *command.SeatSelection) bool {
	if sel.Kind == command.SelectGeneral {
		return z.general
	}
	return !z.general && (sel.Tier == holdfast.AnyTier || sel.Tier == z.tier)
}

// pickGeneral picks count free places, or fewer if there are not enough.
func (v *Inventory) pickGeneral(units []holdfast.SeatIndex, a holdfast.AllocationIndex, s holdfast.SectionIndex, count uint32) []holdfast.SeatIndex {
	from, to := v.geometry.zonesFor(a, s)
	for from < to && count > 0 {
		n, seg := v.longestRunInZone(from, 0, 1)
		if n == 0 {
			break
		}
		end := v.geometry.segmentEnd(seg)
		u := v.free.nextFree(v.geometry.segments[seg].first, end)
		for ; u < end && count > 0; count-- {
			v.free.clear(u)
			units = append(units, holdfast.SeatIndex(u))
			u = v.free.nextFree(u+1, end)
		}
	}
	return units
}

// pickBest picks the best seats for a selection, or fewer if there are not enough.
func (v *Inventory) pickBest(units []holdfast.SeatIndex, req *Request, sel *command.SeatSelection) []holdfast.SeatIndex {
	for left := uint32(sel.Count); left > 0; {
		minLength := uint32(1)
		if sel.Adjacent {
			minLength = left
		}
		n, row := v.bestRow(req, sel, minLength, left)
		if n == 0 {
			break
		}
		r := &v.geometry.rows[row]
		run := v.bestRunInRow(r, runTarget{allocation: req.Allocation, tier: sel.Tier, count: n, twiceMiddle: r.twiceMiddle(), noOrphans: req.NoOrphans})
		invariant.Require(run.found, "the bounds promised a run of free seats that the row does not have")
		for u := run.first; u < run.first+n; u++ {
			v.free.clear(u)
			units = append(units, holdfast.SeatIndex(u))
		}
		left -= n
	}
	return units
}

// bestRow returns the first row with the longest run of free seats for a selection. Runs shorter than minLength are
// ignored, and runs longer than maxLength count as maxLength.
func (v *Inventory) bestRow(req *Request, sel *command.SeatSelection, minLength, maxLength uint32) (length, row uint32) {
	zones, segments := v.geometry.zones, v.geometry.segments
	from, to := v.geometry.zonesFor(req.Allocation, sel.Section)
	for best := minLength - 1; from < to && best < maxLength; {
		// Search all zones of this section (one per tier), because any of them may contain the frontmost row.
		before := best
		for section := zones[from].section; from < to && zones[from].section == section; from++ {
			if uint32(v.free.zoneMax[from]) <= before || !zones[from].matches(sel) || req.releasedAccessibleOnly && !v.released(req, &zones[from]) {
				continue
			}
			n, seg := v.longestRunInZone(from, before, maxLength)
			if n > best || n > 0 && n == best && segments[seg].row < row {
				best, length, row = n, n, segments[seg].row
			}
		}
	}
	return length, row
}

// twiceMiddle returns the row's midpoint times two. Doubling keeps it an integer when the midpoint is between two
// seats.
func (r *row) twiceMiddle() uint32 { return 2*r.first + uint32(r.count) - 1 }

// runTarget describes the run of seats that a search in a row looks for.
type runTarget struct {
	allocation  holdfast.AllocationIndex
	tier        holdfast.TierIndex // the required tier, or AnyTier
	count       uint32
	twiceMiddle uint32 // the preferred midpoint of the run, doubled so that it is an integer
	noOrphans   bool   // prefer a run that leaves no single free seat
}

// seatRun is the result of a search in a row.
type seatRun struct {
	found     bool
	first     uint32
	orphans   bool   // the run leaves a single free seat
	offCenter uint32 // distance from the run's midpoint to the preferred one, doubled
}

// bestRunInRow finds the best run of free seats in a row.
func (v *Inventory) bestRunInRow(r *row, target runTarget) (best seatRun) {
	g, f := v.geometry, &v.free
	for s, end := r.firstSegment, r.first+uint32(r.count); g.segments[s].first < end; s++ {
		if z := &g.zones[g.segments[s].zone]; z.allocation != target.allocation || target.tier != holdfast.AnyTier && target.tier != z.tier {
			continue
		}
		segmentEnd := g.segmentEnd(s)
		for u := f.nextFree(g.segments[s].first, segmentEnd); u < segmentEnd; {
			next := f.nextTaken(u+1, segmentEnd)
			if next-u >= target.count {
				best = betterRun(best, v.bestRunBetween(r, target, u, next))
			}
			u = f.nextFree(next+1, segmentEnd)
		}
	}
	return best
}

// betterRun returns the better of two candidate groups of adjacent seats. a may be empty, but b must not be. Ties go to
// a, so the caller must pass the group with the lower seat numbers as a.
func betterRun(a, b seatRun) seatRun {
	if !a.found || a.orphans && !b.orphans || a.orphans == b.orphans && b.offCenter < a.offCenter {
		return b
	}
	return a
}

// bestRunBetween picks the best target.count adjacent seats within [begin, end). All seats in that range must be free.
func (v *Inventory) bestRunBetween(r *row, target runTarget, begin, end uint32) (best seatRun) {
	last := end - target.count // the last possible start
	ideal := min(max((int64(target.twiceMiddle)-int64(target.count)+1)>>1, int64(begin)), int64(last))
	// Try only starting positions within two seats of the ideal one. That is enough, because just two positions can
	// leave an isolated free seat: begin+1 and last-1.
	for first := max(ideal-2, int64(begin)); first <= min(ideal+2, int64(last)); first++ {
		run := seatRun{found: true, first: uint32(first), offCenter: absDiff(2*uint32(first)+target.count-1, target.twiceMiddle)}
		run.orphans = target.noOrphans && v.leavesOrphan(r, uint32(first), uint32(first)+target.count)
		best = betterRun(best, run)
	}
	return best
}

func absDiff(a, b uint32) uint32 { return max(a, b) - min(a, b) }

// sortNamed stores all explicitly requested seats in p.sortedNamed, in ascending order.
func (p *Picker) sortNamed(req *Request) {
	p.sortedNamed = p.sortedNamed[:0]
	for i := range req.Selections {
		p.sortedNamed = append(p.sortedNamed, req.Selections[i].Seats...)
	}
	slices.Sort(p.sortedNamed)
}

// suggestNear suggests alternatives when the requested seat u is unavailable. It looks for as many adjacent free seats
// as the buyer asked for, first in the same row and then in the nearest row with the same section and tier. For general
// admission, it suggests any free places of the section.
func (p *Picker) suggestNear(v *Inventory, req *Request, u holdfast.SeatIndex) {
	g, count := v.geometry, uint32(len(p.sortedNamed))
	if count > holdfast.UnitsPerHoldMax || v.IsExtra(u) {
		return
	}
	r := g.rowOf(u)
	if g.generalSection[r.section] {
		if p.Alternatives = v.pickGeneral(p.Alternatives, req.Allocation, r.section, count); len(p.Alternatives) < int(count) {
			v.resyncFreeBits(p.Alternatives)
			p.Alternatives = p.Alternatives[:0]
		}
		v.resyncFreeBits(p.Alternatives)
		return
	}
	target := runTarget{allocation: req.Allocation, tier: g.tier(u), count: count, twiceMiddle: p.twiceNamedMiddle(r), noOrphans: req.NoOrphans}
	run := v.bestRunInRow(r, target)
	if !run.found {
		if r = v.nearestRow(r, req.Allocation, target.tier, count); r == nil {
			return
		}
		target.twiceMiddle = r.twiceMiddle()
		run = v.bestRunInRow(r, target)
	}
	for first := run.first; first < run.first+count; first++ {
		p.Alternatives = append(p.Alternatives, holdfast.SeatIndex(first))
	}
}

// twiceNamedMiddle returns the midpoint of the seats that the buyer chose in row r, doubled so that it is an integer.
func (p *Picker) twiceNamedMiddle(r *row) uint32 {
	from, _ := slices.BinarySearch(p.sortedNamed, holdfast.SeatIndex(r.first))
	to, _ := slices.BinarySearch(p.sortedNamed, holdfast.SeatIndex(r.first+uint32(r.count)))
	return uint32(p.sortedNamed[from] + p.sortedNamed[to-1])
}

// nearestRow returns the row closest to r, in the same section, that has count adjacent free seats in allocation a and
// tier t. Of two equally close rows, it prefers the one further forward. It returns nil if there is none.
func (v *Inventory) nearestRow(r *row, a holdfast.AllocationIndex, t holdfast.TierIndex, count uint32) *row {
	g := v.geometry
	zoneIndex, ok := slices.BinarySearch(g.zoneKeys, zoneKey(a, r.section, t))
	if !ok || uint32(v.free.zoneMax[zoneIndex]) < count {
		return nil
	}
	z := &g.zones[zoneIndex]
	order := g.order[z.from:z.to]
	skip, _ := slices.BinarySearch(order, r.firstSegment)
	position := z.from + uint32(skip)
	rowOf := func(position uint32) *row { return &g.rows[g.segments[g.order[position]].row] }

	front, back := v.lastRunBefore(z, position, count), v.firstRunFrom(z, position, count)
	switch {
	case front == z.to && back == z.to:
		return nil
	case back == z.to, front != z.to && r.ordinal-rowOf(front).ordinal <= rowOf(back).ordinal-r.ordinal:
		return rowOf(front)
	}
	return rowOf(back)
}
