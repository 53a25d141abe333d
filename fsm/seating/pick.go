package seating

import (
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
	"github.com/holdfast-db/holdfast/fsm/invariant"
)

// Which units a request gets depends only on the event description and the units' states, so every replica picks the
// same.
//
// A selection by seat gets exactly the named units. A selection of general admission gets the free places with the
// lowest numbers of its section and allocation.
//
// A selection of the best seats gets seats of its allocation and, if given, of its section and tier:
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
	Allocation    holdfast.AllocationIndex
	Selections    []command.SeatSelection // must refer to existing units, sections and tiers, and to no unit twice
	NoOrphans     bool
	Own           []holdfast.SeatIndex // units of the requesting hold, which count as free (Swap)
	released      bool                 // search only accessible seats that are on general sale
	ignoreRemoved bool                 // copied from Picker.IgnoreRemoved
}

// Picker chooses the units for requests, and holds the result of the last one. It reuses its slices, so that picking
// allocates nothing.
type Picker struct {
	// IgnoreRemoved excludes removed seats when deciding whether the venue is sold out, which releases the accessible
	// seats. It is false under older rules versions.
	IgnoreRemoved bool

	Units        []holdfast.SeatIndex // the picked units; explicitly requested ones come first
	Unavailable  []holdfast.SeatIndex // named units that the buyer cannot have
	Alternatives []holdfast.SeatIndex // suggested units in place of the named ones
	sortedNamed  []holdfast.SeatIndex // scratch buffer: the explicitly requested units, sorted
}

// Pick picks the units for all selections; no unit is picked twice. The outcome is OK or the reason for the refusal.
// After the first selection that cannot be met the others are not tried, because their result would depend on it. Pick
// does not change the inventory. Units is empty unless the outcome is OK.
func (c *Picker) Pick(v *Inventory, a *Request) holdfast.Outcome {
	a.ignoreRemoved = c.IgnoreRemoved
	c.Units, c.Alternatives = c.Units[:0], c.Alternatives[:0]
	v.treatAsFree(a.Own)
	o := c.pickNamed(v, a)
	orphans := o == holdfast.OK && a.NoOrphans && c.breaksOrphanRule(v, a)
	for i := range a.Selections {
		if w := &a.Selections[i]; o == holdfast.OK && w.Kind != command.SelectSeats && w.Kind != command.SelectExtra {
			o = c.pickAny(v, a, w)
		}
	}
	if o == holdfast.OK && orphans {
		o = holdfast.SeatOrphaned
	}
	if o == holdfast.OK && v.geometry.hasExtras {
		o = c.pickExtras(v, a)
	}
	v.resyncFreeBits(c.Units)
	v.resyncFreeBits(a.Own)
	if o != holdfast.OK {
		c.Units = c.Units[:0]
	}
	return o
}

// Explain fills Unavailable and Alternatives for a request that was refused with o, according to the current states.
func (c *Picker) Explain(v *Inventory, a *Request, o holdfast.Outcome) {
	a.ignoreRemoved = c.IgnoreRemoved
	c.Units, c.Unavailable, c.Alternatives = c.Units[:0], c.Unavailable[:0], c.Alternatives[:0]
	switch o {
	case holdfast.SeatRestricted, holdfast.SeatSold, holdfast.SeatInPayment, holdfast.SeatHeld:
		for i := range a.Selections {
			for _, u := range a.Selections[i].Seats {
				if v.availability(u, a) != holdfast.OK && !slices.Contains(a.Own, u) && len(c.Unavailable) < command.ResultSeatsMax {
					c.Unavailable = append(c.Unavailable, u)
				}
			}
		}
		if len(c.Unavailable) > 0 {
			c.sortNamed(a)
			c.suggestNear(v, a, c.Unavailable[0])
		}
	case holdfast.SeatOrphaned:
		v.treatAsFree(a.Own)
		if c.pickNamed(v, a) != holdfast.OK || !a.NoOrphans || !c.breaksOrphanRule(v, a) {
			c.Alternatives = c.Alternatives[:0]
		}
		v.resyncFreeBits(c.Units)
		v.resyncFreeBits(a.Own)
	}
}

// treatAsFree marks the units of the requesting hold as free, until resyncFreeBits.
func (v *Inventory) treatAsFree(own []holdfast.SeatIndex) {
	for _, u := range own {
		v.markFree(uint32(u), v.geometry.segmentOf(u))
	}
}

// resyncFreeBits restores the free bits of units that the picker changed.
func (v *Inventory) resyncFreeBits(units []holdfast.SeatIndex) {
	for _, u := range units {
		v.resyncFreeBit(u)
	}
}

// availability returns OK if the request can have the unit, otherwise the reason.
func (v *Inventory) availability(u holdfast.SeatIndex, a *Request) holdfast.Outcome {
	if v.geometry.allocation(u) != a.Allocation && !v.mayCrossAllocation(a, u) {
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
		if faultinject.Active(faultinject.DoubleSell) && requestsOnly(v, u, a) {
			return holdfast.OK
		}
		return holdfast.SeatHeld
	case holdfast.Blocked:
		return holdfast.SeatRestricted
	}
	invariant.Fail("unit %d is named twice, or is missing in the index of free units", u)
	return 0
}

// pickNamed picks the units that the selections name. If several refusals apply, it returns the first in the order of
// holdfast.Outcomes.
func (c *Picker) pickNamed(v *Inventory, a *Request) holdfast.Outcome {
	refusal := holdfast.OK
	for i := range a.Selections {
		for _, u := range a.Selections[i].Seats {
			switch o := v.availability(u, a); {
			case o == holdfast.OK:
				v.free.clear(uint32(u))
				c.Units = append(c.Units, u)
			case refusal == holdfast.OK || o < refusal:
				refusal = o
			}
		}
	}
	return refusal
}

// pickAny picks the units for a selection that asks for a quantity rather than for specific seats.
func (c *Picker) pickAny(v *Inventory, a *Request, w *command.SeatSelection) holdfast.Outcome {
	before := len(c.Units)
	switch w.Kind {
	case command.SelectGeneral:
		c.Units = v.pickGeneral(c.Units, a.Allocation, w.Section, uint32(w.Count))
	case command.SelectWheelchair:
		c.Units = v.pickWheelchair(c.Units, a, w)
	default:
		c.Units = v.pickBest(c.Units, a, w)
		if accessible := v.geometry.accessible.Allocation; len(c.Units) == before && a.Allocation == holdfast.Public && accessible != holdfast.Public {
			rest := Request{Allocation: accessible, NoOrphans: a.NoOrphans, released: true, ignoreRemoved: c.IgnoreRemoved}
			c.Units = v.pickBest(c.Units, &rest, w)
		}
	}
	if len(c.Units)-before == int(w.Count) {
		return holdfast.OK
	}
	return v.shortage(a, w, c.Units[:before])
}

// shortage chooses the refusal for a selection that cannot be met. It is NotEnough if the selection could succeed once
// other buyers' holds end, and otherwise SoldOut. chosen lists the units already picked for this request.
func (v *Inventory) shortage(a *Request, w *command.SeatSelection, chosen []holdfast.SeatIndex) holdfast.Outcome {
	var fit, others int
	from, to := v.geometry.zonesFor(a.Allocation, w.Section)
	for c := from; c < to; c++ {
		if v.geometry.zones[c].matches(w) {
			returning := int(v.zoneCounts[c][holdfast.Held] + v.zoneCounts[c][holdfast.Paying])
			fit += int(v.zoneCounts[c][holdfast.Free]) + returning
			others += returning
		}
	}
	fit -= v.countMatching(a, w, chosen)
	others -= v.countMatching(a, w, a.Own)
	if others > 0 && fit >= int(w.Count) {
		return holdfast.NotEnough
	}
	return holdfast.SoldOut
}

// countMatching counts the units that match the selection.
func (v *Inventory) countMatching(a *Request, w *command.SeatSelection, units []holdfast.SeatIndex) (n int) {
	for _, u := range units {
		c := &v.geometry.zones[v.geometry.zoneOf(u)]
		if c.allocation == a.Allocation && (w.Section == holdfast.AnySection || w.Section == c.section) && c.matches(w) {
			n++
		}
	}
	return n
}

// matches reports whether the selection accepts units of the zone, given that allocation and section match.
func (c *zone) matches(w *command.SeatSelection) bool {
	if w.Kind == command.SelectGeneral {
		return c.general
	}
	return !c.general && (w.Tier == holdfast.AnyTier || w.Tier == c.tier)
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
func (v *Inventory) pickBest(units []holdfast.SeatIndex, a *Request, w *command.SeatSelection) []holdfast.SeatIndex {
	for left := uint32(w.Count); left > 0; {
		least := uint32(1)
		if w.Adjacent {
			least = left
		}
		n, row := v.bestRow(a, w, least, left)
		if n == 0 {
			break
		}
		r := &v.geometry.rows[row]
		run := v.bestRunInRow(r, runTarget{allocation: a.Allocation, tier: w.Tier, count: n, twiceMiddle: r.twiceMiddle(), noOrphans: a.NoOrphans})
		invariant.Require(run.found, "the bounds promised a run of free seats that the row does not have")
		for u := run.first; u < run.first+n; u++ {
			v.free.clear(u)
			units = append(units, holdfast.SeatIndex(u))
		}
		left -= n
	}
	return units
}

// bestRow returns the first row with the longest run of free seats for a selection, and the length of that run. It
// ignores runs with length < least, and treats all runs with length >= most as equally good.
func (v *Inventory) bestRow(a *Request, w *command.SeatSelection, least, most uint32) (length, row uint32) {
	zones, segments := v.geometry.zones, v.geometry.segments
	from, to := v.geometry.zonesFor(a.Allocation, w.Section)
	for best := least - 1; from < to && best < most; {
		// Search all zones of this section (one per tier), because any of them may contain the frontmost row.
		before := best
		for section := zones[from].section; from < to && zones[from].section == section; from++ {
			if uint32(v.free.zoneMax[from]) <= before || !zones[from].matches(w) || a.released && !v.released(a, &zones[from]) {
				continue
			}
			n, seg := v.longestRunInZone(from, before, most)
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
func (v *Inventory) bestRunInRow(r *row, w runTarget) (best seatRun) {
	g, f := v.geometry, &v.free
	for s, end := r.firstSegment, r.first+uint32(r.count); g.segments[s].first < end; s++ {
		if c := &g.zones[g.segments[s].zone]; c.allocation != w.allocation || w.tier != holdfast.AnyTier && w.tier != c.tier {
			continue
		}
		segmentEnd := g.segmentEnd(s)
		for u := f.nextFree(g.segments[s].first, segmentEnd); u < segmentEnd; {
			next := f.nextTaken(u+1, segmentEnd)
			if next-u >= w.count {
				best = betterRun(best, v.bestRunBetween(r, w, u, next))
			}
			u = f.nextFree(next+1, segmentEnd)
		}
	}
	return best
}

// betterRun returns the better of two runs. b must be a valid run with higher unit numbers than a.
func betterRun(a, b seatRun) seatRun {
	if !a.found || a.orphans && !b.orphans || a.orphans == b.orphans && b.offCenter < a.offCenter {
		return b
	}
	return a
}

// bestRunBetween finds the best position for the run within the free seats from begin to end.
func (v *Inventory) bestRunBetween(r *row, w runTarget, begin, end uint32) (best seatRun) {
	last := end - w.count // the last possible start
	ideal := min(max((int64(w.twiceMiddle)-int64(w.count)+1)>>1, int64(begin)), int64(last))
	// A run leaves a single free seat only if it starts one seat after begin or ends one seat before end. That rules out two
	// positions at most, so the best one is at most two seats from the ideal one.
	for first := max(ideal-2, int64(begin)); first <= min(ideal+2, int64(last)); first++ {
		at := seatRun{found: true, first: uint32(first), offCenter: absDiff(2*uint32(first)+w.count-1, w.twiceMiddle)}
		at.orphans = w.noOrphans && v.leavesOrphan(r, uint32(first), uint32(first)+w.count)
		best = betterRun(best, at)
	}
	return best
}

func absDiff(a, b uint32) uint32 { return max(a, b) - min(a, b) }

// sortNamed collects the named units of all selections and sorts them.
func (c *Picker) sortNamed(a *Request) {
	c.sortedNamed = c.sortedNamed[:0]
	for i := range a.Selections {
		c.sortedNamed = append(c.sortedNamed, a.Selections[i].Seats...)
	}
	slices.Sort(c.sortedNamed)
}

// suggestNear finds adjacent free seats, as many as were named, near the unavailable unit u: in the same row, or in the
// nearest row with the same section and tier. For general admission any free places of the section are suggested.
func (c *Picker) suggestNear(v *Inventory, a *Request, u holdfast.SeatIndex) {
	g, count := v.geometry, uint32(len(c.sortedNamed))
	if count > holdfast.UnitsPerHoldMax || v.IsExtra(u) {
		return
	}
	r := g.rowOf(u)
	if g.generalSection[r.section] {
		if c.Alternatives = v.pickGeneral(c.Alternatives, a.Allocation, r.section, count); len(c.Alternatives) < int(count) {
			v.resyncFreeBits(c.Alternatives)
			c.Alternatives = c.Alternatives[:0]
		}
		v.resyncFreeBits(c.Alternatives)
		return
	}
	w := runTarget{allocation: a.Allocation, tier: g.tier(u), count: count, twiceMiddle: c.twiceNamedMiddle(r), noOrphans: a.NoOrphans}
	at := v.bestRunInRow(r, w)
	if !at.found {
		if r = v.nearestRow(r, a.Allocation, w.tier, count); r == nil {
			return
		}
		w.twiceMiddle = r.twiceMiddle()
		at = v.bestRunInRow(r, w)
	}
	for first := at.first; first < at.first+count; first++ {
		c.Alternatives = append(c.Alternatives, holdfast.SeatIndex(first))
	}
}

// twiceNamedMiddle returns the midpoint of the seats that the buyer chose in row r, doubled so that it is an integer.
func (c *Picker) twiceNamedMiddle(r *row) uint32 {
	from, _ := slices.BinarySearch(c.sortedNamed, holdfast.SeatIndex(r.first))
	to, _ := slices.BinarySearch(c.sortedNamed, holdfast.SeatIndex(r.first+uint32(r.count)))
	return uint32(c.sortedNamed[from] + c.sortedNamed[to-1])
}

// nearestRow returns the nearest row to r in the same section that has a run of count free seats of the allocation and
// the tier. Ties go to the front row. It returns nil if there is none.
func (v *Inventory) nearestRow(r *row, a holdfast.AllocationIndex, t holdfast.TierIndex, count uint32) *row {
	g := v.geometry
	zoneNo, ok := slices.BinarySearch(g.zoneKeys, zoneKey(a, r.section, t))
	if !ok || uint32(v.free.zoneMax[zoneNo]) < count {
		return nil
	}
	c := &g.zones[zoneNo]
	order := g.order[c.from:c.to]
	skip, _ := slices.BinarySearch(order, r.firstSegment)
	position := c.from + uint32(skip)
	rowOf := func(position uint32) *row { return &g.rows[g.segments[g.order[position]].row] }

	front, back := v.lastRunBefore(c, position, count), v.firstRunFrom(c, position, count)
	switch {
	case front == c.to && back == c.to:
		return nil
	case back == c.to, front != c.to && r.ordinal-rowOf(front).ordinal <= rowOf(back).ordinal-r.ordinal:
		return rowOf(front)
	}
	return rowOf(back)
}
