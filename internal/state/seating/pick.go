package seating

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file picks the seats for a request. The choice depends only on the request, the event's spec and the seat states,
// so every replica picks the same seats.
//
// A request consists of selections (command.SeatSelection). A selection of specific seats gets exactly those. A
// general-admission selection gets the lowest-numbered available units in its section and the request's allocation, unless
// the request has a ScatterSeed.
//
// A best-available selection is limited to the request's allocation and, optionally, to a section and tier. It gets
// adjacent available seats, chosen as follows:
//
//  1. Search the sections in the order of the spec, and each section from its front row. The first row with enough
//     adjacent available seats wins.
//  2. Within that row, if AvoidOrphans or NoOrphans is set, prefer seats that leave no single available seat beside them (see orphan.go).
//  3. Then prefer the seats nearest to the middle of the row. Ties go to the lower unit numbers.
//  4. If no row has enough adjacent available seats and the buyer accepts separate seats, take the longest run there is,
//     and repeat the search for the remaining seats. Rules 1 to 3 decide between equally long runs.
//
// Seats do not count as adjacent across an aisle, or if they differ in allocation or tier. Rows that an update of the
// spec adds to a section count as its back rows.

// A Request describes the seats, standing tickets and add-ons that a buyer wants for one hold.
type Request struct {
	Allocation    holdfast.AllocationIndex // the allocation to pick from
	Selections    []command.SeatSelection  // must refer to existing units, sections and tiers, and to no unit twice
	NoOrphans     bool                     // apply the rule against leaving single available seats: see orphan.go
	AvoidOrphans  bool                     // best available prefers seats that leave no orphan, even without NoOrphans
	CurrentUnits  []holdfast.SeatIndex     // for a swap, the hold's current units; they may be picked again
	AnyAllocation bool                     // specific seats may be in any allocation
	PartOfBox     bool                     // it may have some seats of a box without the others
	EndedTiers    holdfast.TierSet         // none of their units may be added: see eventspec.Spec.EndedTiers
	// Replaced has sold units that end when the hold is sold. Their places on a festival's days count as available.
	Replaced  []holdfast.SeatIndex
	Withheld  []holdfast.SeatIndex // available units that this request may not have
	StepsUsed int                  // by the command's earlier searches: see StepsMax
	UnitsMax  int                  // how many tickets and add-ons the hold may have; 0 means holdfast.UnitsPerHoldMax
	// ScatterSeed, unless it is 0, chooses standing tickets and add-ons at random: see scatter.go.
	ScatterSeed uint64

	// The next two fields are for wishes: see wish.go.
	SkippedTiers holdfast.TierSet         // tiers whose units are not picked by quantity
	Ordinary     holdfast.AllocationIndex // where the rest of a wheelchair user's party may sit

	onlyOnGeneralSale bool // search only accessible seats that are on general sale
}

func (req *Request) avoidsOrphans() bool { return req.AvoidOrphans || req.NoOrphans }

// Picker chooses the units for requests, and holds the result of the last one. It reuses its slices, so that picking
// allocates nothing.
type Picker struct {
	Units         []holdfast.SeatIndex // the picked units; specific seats come first
	Unavailable   []holdfast.SeatIndex // specific seats that were requested but are not available
	Alternatives  []holdfast.SeatIndex // seats to suggest to the buyer instead
	StepsUsed     int                  // Request.StepsUsed, plus the steps of the last Pick or Explain
	specificSeats []holdfast.SeatIndex // scratch buffer: the specific seats of the request, sorted
}

// Pick chooses distinct seats for all selections of the request, stores them in p.Units, and returns OK. If a selection
// cannot be satisfied, it stops, leaves p.Units empty, and returns the reason. It does not change the inventory.
func (p *Picker) Pick(inv *Inventory, req *Request) holdfast.Outcome {
	p.Units = p.Units[:0]
	p.Alternatives = p.Alternatives[:0]
	inv.steps = req.StepsUsed
	inv.treatAsAvailable(req.CurrentUnits)
	inv.treatAsTaken(req.Withheld)
	outcome := p.pickSpecificSeats(inv, req)
	leavesOrphan := outcome == holdfast.OK && req.NoOrphans && p.breaksOrphanRule(inv, req)
	for i := range req.Selections {
		if sel := &req.Selections[i]; outcome == holdfast.OK && sel.Kind != command.SelectSeats &&
			sel.Kind != command.SelectAddOn {
			outcome = p.pickByQuantity(inv, req, sel)
		}
	}
	if outcome == holdfast.OK && inv.geometry.boxes != nil && !req.PartOfBox && inv.splitsBox(p.Units) {
		outcome = holdfast.BoxIsWhole
	}
	if outcome == holdfast.OK && leavesOrphan {
		outcome = holdfast.SeatOrphaned
	}
	if outcome == holdfast.OK && inv.geometry.hasAddOns {
		outcome = p.pickAddOns(inv, req)
	}
	if outcome == holdfast.OK && req.EndedTiers != 0 && inv.addsEnded(p.Units, req) {
		outcome = holdfast.SoldOut
	}
	if outcome == holdfast.OK {
		outcome = inv.CheckDays(p.Units, req.leaving())
	}
	p.StepsUsed = inv.steps
	if inv.outOfSteps() {
		outcome = holdfast.SearchTooLong
	}
	inv.resyncAvailableBits(p.Units)
	inv.resyncAvailableBits(req.CurrentUnits)
	inv.resyncAvailableBits(req.Withheld)
	if outcome != holdfast.OK {
		p.Units = p.Units[:0]
	}
	return outcome
}

// leaving returns the units that give up their places on a festival's days, unless they are picked again.
func (req *Request) leaving() []holdfast.SeatIndex {
	if len(req.Replaced) > 0 { // such a hold is new
		return req.Replaced
	}
	return req.CurrentUnits
}

// Explain adds details to a refusal that Pick returned: it sets p.Unavailable to the requested seats that cannot be
// held now, and p.Alternatives to seats that could be held instead.
func (p *Picker) Explain(inv *Inventory, req *Request, outcome holdfast.Outcome) {
	p.Units = p.Units[:0]
	p.Unavailable = p.Unavailable[:0]
	p.Alternatives = p.Alternatives[:0]
	inv.steps = req.StepsUsed
	inv.treatAsTaken(req.Withheld)
	switch outcome {
	case holdfast.SeatRestricted, holdfast.SeatSold, holdfast.SeatInPayment, holdfast.SeatHeld:
		for i := range req.Selections {
			for _, u := range req.Selections[i].Seats {
				if inv.availability(u, req) != holdfast.OK && !slices.Contains(req.CurrentUnits, u) &&
					len(p.Unavailable) < command.ResultSeatsMax {
					p.Unavailable = append(p.Unavailable, u)
				}
			}
		}
		if len(p.Unavailable) > 0 {
			p.sortSpecificSeats(req)
			p.suggestNear(inv, req, p.Unavailable[0])
		}
	case holdfast.SeatOrphaned:
		inv.treatAsAvailable(req.CurrentUnits)
		orphaned := p.pickSpecificSeats(inv, req) == holdfast.OK && req.NoOrphans && p.breaksOrphanRule(inv, req)
		if !orphaned || inv.outOfSteps() {
			p.Alternatives = p.Alternatives[:0]
		}
		inv.resyncAvailableBits(p.Units)
		inv.resyncAvailableBits(req.CurrentUnits)
	}
	inv.resyncAvailableBits(req.Withheld)
	p.StepsUsed = inv.steps
}

// treatAsAvailable temporarily marks a hold's own seats as available in the bitmap, so that a swap can pick them again.
// resyncAvailableBits undoes this.
func (inv *Inventory) treatAsAvailable(own []holdfast.SeatIndex) {
	for _, u := range own {
		inv.markAvailable(uint32(u), inv.geometry.segmentOf(u))
	}
}

// treatAsTaken is the opposite of treatAsAvailable.
func (inv *Inventory) treatAsTaken(units []holdfast.SeatIndex) {
	inv.steps += len(units)
	for _, u := range units {
		inv.available.clear(uint32(u))
	}
}

// resyncAvailableBits undoes the picker's temporary changes to the bitmap of available seats, for the given seats.
func (inv *Inventory) resyncAvailableBits(units []holdfast.SeatIndex) {
	for _, u := range units {
		inv.resyncAvailableBit(u)
	}
}

// availability returns OK if the unit is available to the request, and otherwise the reason why not.
func (inv *Inventory) availability(u holdfast.SeatIndex, req *Request) holdfast.Outcome {
	if inv.geometry.allocation(u) != req.Allocation && !inv.mayCrossAllocation(req.Allocation, u) &&
		(!req.AnyAllocation || inv.IsAddOn(u)) {
		return holdfast.SeatRestricted
	}
	if inv.available.has(uint32(u)) {
		return holdfast.OK
	}
	if slices.Contains(req.Withheld, u) {
		return holdfast.SeatRestricted
	}
	switch inv.State(u) {
	case holdfast.Sold:
		return holdfast.SeatSold
	case holdfast.Paying:
		return holdfast.SeatInPayment
	case holdfast.Held:
		return holdfast.SeatHeld
	case holdfast.Blocked:
		if inv.IsMarked(u) {
			return holdfast.SeatSold // in a game of this season
		}
		return holdfast.SeatRestricted
	}
	invariant.Fail("unit %d is named twice, or is missing in the index of available units", u)
	return 0
}

// pickSpecificSeats picks the seats that the request names. If several are unavailable for different reasons, it
// reports the reason with the lowest numeric value.
func (p *Picker) pickSpecificSeats(inv *Inventory, req *Request) holdfast.Outcome {
	refusal := holdfast.OK
	for i := range req.Selections {
		for _, u := range req.Selections[i].Seats {
			switch outcome := inv.availability(u, req); {
			case outcome == holdfast.OK:
				inv.available.clear(uint32(u))
				p.Units = append(p.Units, u)
			case refusal == holdfast.OK || outcome < refusal:
				refusal = outcome
			}
		}
	}
	return refusal
}

// pickByQuantity picks the units for a selection that asks for a quantity rather than for specific seats.
func (p *Picker) pickByQuantity(inv *Inventory, req *Request, sel *command.SeatSelection) holdfast.Outcome {
	before := len(p.Units)
	switch sel.Kind {
	case command.SelectGeneral:
		p.Units = inv.pickInSection(p.Units, req, req.Allocation, sel.Section, uint32(sel.Count))
	case command.SelectWheelchair:
		p.Units = inv.pickWheelchair(p.Units, req, sel, anySpaces)
	case command.SelectWish:
		return p.pickWish(inv, req, sel)
	default:
		p.Units = inv.pickBestOnSale(p.Units, req, sel)
		if len(p.Units) == before {
			var hasOtherSize bool
			if p.Units, hasOtherSize = inv.pickBox(p.Units, req, sel); hasOtherSize && inv.hasOnlyBoxes(req, sel) {
				return holdfast.BoxIsWhole
			}
		}
	}
	if len(p.Units)-before == int(sel.Count) {
		return holdfast.OK
	}
	return inv.shortageOutcome(req, sel, p.Units[:before])
}

// pickBestOnSale is like pickBest. If no public seats match the request, it tries the accessible seats that have gone on
// general sale.
func (inv *Inventory) pickBestOnSale(
	units []holdfast.SeatIndex, req *Request, sel *command.SeatSelection,
) []holdfast.SeatIndex {
	before := len(units)
	accessible := inv.geometry.accessible.Allocation
	units = inv.pickBest(units, req, sel)
	if len(units) > before || req.Allocation != holdfast.Public || accessible == holdfast.Public {
		return units
	}
	fallback := Request{Allocation: accessible, AvoidOrphans: req.avoidsOrphans(), SkippedTiers: req.SkippedTiers,
		onlyOnGeneralSale: true}
	return inv.pickBest(units, &fallback, sel)
}

// shortageOutcome returns the reason for refusing a selection that has too few available units. The reason is NotEnough if
// the selection could succeed once other buyers' holds end, and otherwise SoldOut. The picked argument lists the units
// already picked for this request.
func (inv *Inventory) shortageOutcome(
	req *Request, sel *command.SeatSelection, picked []holdfast.SeatIndex,
) holdfast.Outcome {
	var obtainable, heldByOthers int
	from, to := inv.geometry.zonesFor(req.Allocation, sel.Section)
	inv.steps += zoneSteps * (to - from)
	for zoneIndex := from; zoneIndex < to && !inv.outOfSteps(); zoneIndex++ {
		if inv.geometry.zones[zoneIndex].matches(sel) {
			held := int(inv.zoneCounts[zoneIndex][holdfast.Held] + inv.zoneCounts[zoneIndex][holdfast.Paying])
			obtainable += int(inv.zoneCounts[zoneIndex][holdfast.Available]) + held
			heldByOthers += held
		}
	}
	obtainable -= inv.countMatching(req, sel, picked)
	obtainable -= inv.countMatching(req, sel, req.Withheld)
	heldByOthers -= inv.countMatching(req, sel, req.CurrentUnits)
	if heldByOthers > 0 && obtainable >= int(sel.Count) {
		return holdfast.NotEnough
	}
	return holdfast.SoldOut
}

// countMatching counts the seats in units that fit the request: they have the right allocation (public or reserved),
// section and price tier.
func (inv *Inventory) countMatching(req *Request, sel *command.SeatSelection, units []holdfast.SeatIndex) (n int) {
	for _, u := range units {
		z := &inv.geometry.zones[inv.geometry.zoneOf(u)]
		if z.allocation == req.Allocation && (sel.Section == holdfast.AnySection || sel.Section == z.section) &&
			z.matches(sel) {
			n++
		}
	}
	return n
}

// matches reports whether the zone has the kind of seats and the tier that sel asks for. The caller checks the
// allocation and section.
func (z *zone) matches(sel *command.SeatSelection) bool {
	if sel.Kind == command.SelectGeneral {
		return z.isGeneralAdmission
	}
	return !z.isGeneralAdmission && (sel.Tier == holdfast.AnyTier || sel.Tier == z.tier)
}

// pickGeneral appends up to count available standing tickets of section s to units.
func (inv *Inventory) pickGeneral(
	units []holdfast.SeatIndex, a holdfast.AllocationIndex, s holdfast.SectionIndex, count uint32,
) []holdfast.SeatIndex {
	if inv.HasDayLimits() {
		before := len(units)
		units = inv.pickReturned(units, a, s, count)
		count -= uint32(len(units) - before)
	}
	from, to := inv.geometry.zonesFor(a, s)
	inv.steps += lookupSteps
	for from < to && count > 0 && !inv.outOfSteps() {
		inv.steps += inv.geometry.zones[from].searchSteps()
		n, seg := inv.longestRunInZone(from, 0, 1)
		if n == 0 {
			break
		}
		end := inv.geometry.segmentEnd(seg)
		u := inv.available.nextAvailable(inv.geometry.segments[seg].first, end)
		for ; u < end && count > 0; count-- {
			inv.available.clear(u)
			units = append(units, holdfast.SeatIndex(u))
			u = inv.available.nextAvailable(u+1, end)
		}
	}
	return units
}

// pickBest appends the best available seats for sel to units. If too few are available, it appends fewer than
// requested.
func (inv *Inventory) pickBest(
	units []holdfast.SeatIndex, req *Request, sel *command.SeatSelection,
) []holdfast.SeatIndex {
	for left := uint32(sel.Count); left > 0; {
		minLength := uint32(1)
		if sel.Adjacent {
			minLength = left
		}
		n, row := inv.bestRow(req, sel, minLength, left)
		if n == 0 {
			break
		}
		r := &inv.geometry.rows[row]
		run := inv.bestRunInRow(r, runTarget{
			allocation:      req.Allocation,
			tier:            sel.Tier,
			skippedTiers:    req.SkippedTiers,
			count:           n,
			doubledMidpoint: r.doubledMidpoint(),
			noOrphans:       req.avoidsOrphans(),
		})
		invariant.Require(run.found, "the bounds promised a run of available seats that the row does not have")
		for u := run.first; u < run.first+n; u++ {
			inv.available.clear(u)
			units = append(units, holdfast.SeatIndex(u))
		}
		left -= n
	}
	return units
}

// bestRow finds the longest run of adjacent available seats for a selection, and returns its length and the first row that
// has such a run. Runs shorter than minLength are ignored, and runs longer than maxLength count as maxLength.
func (inv *Inventory) bestRow(
	req *Request, sel *command.SeatSelection, minLength, maxLength uint32,
) (length, row uint32) {
	zones := inv.geometry.zones
	segments := inv.geometry.segments
	from, to := inv.geometry.zonesFor(req.Allocation, sel.Section)
	inv.steps += lookupSteps
	for best := minLength - 1; from < to && best < maxLength; {
		// A section has one zone of seats per price tier. Search them all, because any may contain the frontmost row.
		bestOfEarlierSections := best
		for section := zones[from].section; from < to && zones[from].section == section; from++ {
			inv.steps += zones[from].searchSteps()
			if req.onlyOnGeneralSale {
				inv.steps += generalSaleSteps
			}
			if inv.outOfSteps() {
				return 0, 0
			}
			if uint32(inv.available.zoneBounds[from]) <= bestOfEarlierSections || !zones[from].matches(sel) ||
				req.SkippedTiers.Has(zones[from].tier) || req.onlyOnGeneralSale && !inv.isOnGeneralSale(&zones[from]) ||
				inv.geometry.isBox(section) {
				continue
			}
			n, seg := inv.longestRunInZone(from, bestOfEarlierSections, maxLength)
			if n > best || n > 0 && n == best && segments[seg].row < row {
				best = n
				length = n
				row = segments[seg].row
			}
		}
	}
	return length, row
}

// doubledMidpoint returns the unit number at the middle of the row, times two. Doubling keeps it an integer when the
// middle lies between two seats.
func (r *row) doubledMidpoint() uint32 { return 2*r.first + uint32(r.count) - 1 }

// runTarget describes the adjacent seats that a search in a row looks for.
type runTarget struct {
	allocation      holdfast.AllocationIndex
	tier            holdfast.TierIndex // the required tier, or AnyTier
	skippedTiers    holdfast.TierSet
	count           uint32
	doubledMidpoint uint32 // where the middle of the seats should be: see row.doubledMidpoint
	noOrphans       bool   // prefer seats that leave no orphan
}

// A candidate is a group of adjacent available seats in one row that could be offered to the buyer.
type candidate struct {
	found        bool
	first        uint32 // the lowest unit number among the seats
	leavesOrphan bool   // only set if runTarget.noOrphans is
	offCenter    uint32 // distance from the seats' midpoint to the preferred one, doubled
}

// bestRunInRow finds the best target.count adjacent available seats in a row.
func (inv *Inventory) bestRunInRow(r *row, target runTarget) (best candidate) {
	g := inv.geometry
	f := &inv.available
	for s, end := r.firstSegment, r.first+uint32(r.count); g.segments[s].first < end; s++ {
		inv.steps += zoneSteps
		if z := &g.zones[g.segments[s].zone]; z.allocation != target.allocation ||
			target.tier != holdfast.AnyTier && target.tier != z.tier || target.skippedTiers.Has(z.tier) {
			continue
		}
		segmentEnd := g.segmentEnd(s)
		for u := f.nextAvailable(g.segments[s].first, segmentEnd); u < segmentEnd; {
			next := f.nextTaken(u+1, segmentEnd)
			inv.steps += runSteps
			if next-u >= target.count {
				inv.steps += candidateSteps
				best = betterCandidate(best, inv.bestRunBetween(r, target, u, next))
			}
			u = f.nextAvailable(next+1, segmentEnd)
		}
	}
	return best
}

// betterCandidate returns the better of two choices of seats. The first may be empty (a.found is false), but the second
// may not. A tie goes to the first, so the caller must pass the candidate with the lower unit numbers first.
func betterCandidate(a, b candidate) candidate {
	if !a.found || a.leavesOrphan && !b.leavesOrphan || a.leavesOrphan == b.leavesOrphan && b.offCenter < a.offCenter {
		return b
	}
	return a
}

// bestRunBetween picks the best target.count adjacent seats within [begin, end). All seats in that range must be available.
func (inv *Inventory) bestRunBetween(r *row, target runTarget, begin, end uint32) (best candidate) {
	last := end - target.count // the last possible start
	ideal := min(max((int64(target.doubledMidpoint)-int64(target.count)+1)>>1, int64(begin)), int64(last))
	if first := uint32(ideal); !target.noOrphans || first >= begin+2 && first+2 <= last ||
		!inv.leavesOrphan(r, first, first+target.count) {
		return candidate{found: true, first: first, offCenter: absDiff(2*first+target.count-1, target.doubledMidpoint)}
	}
	// The most central choice starts at `ideal`, but it may leave a single available seat at an end of the range. Only two
	// starts do that (begin+1 and last-1), so the best choice starts at most two seats away from `ideal`.
	for first := max(ideal-2, int64(begin)); first <= min(ideal+2, int64(last)); first++ {
		run := candidate{
			found:     true,
			first:     uint32(first),
			offCenter: absDiff(2*uint32(first)+target.count-1, target.doubledMidpoint),
		}
		run.leavesOrphan = inv.leavesOrphan(r, uint32(first), uint32(first)+target.count)
		best = betterCandidate(best, run)
	}
	return best
}

func absDiff(a, b uint32) uint32 { return max(a, b) - min(a, b) }

// sortSpecificSeats stores the specific seats of the request in p.specificSeats, in ascending order.
func (p *Picker) sortSpecificSeats(req *Request) {
	p.specificSeats = p.specificSeats[:0]
	for i := range req.Selections {
		p.specificSeats = append(p.specificSeats, req.Selections[i].Seats...)
	}
	slices.Sort(p.specificSeats)
}

// suggestNear suggests alternatives when the requested seat u is unavailable. It looks for as many adjacent available seats
// as the buyer asked for, first in the same row and then in the nearest row with the same section and tier. For general
// admission, it suggests any available units of the section.
func (p *Picker) suggestNear(inv *Inventory, req *Request, u holdfast.SeatIndex) {
	g := inv.geometry
	count := uint32(len(p.specificSeats))
	if count > holdfast.UnitsPerHoldMax || inv.IsAddOn(u) || inv.IsInBox(u) {
		return
	}
	r := g.rowOf(u)
	if g.isGeneralAdmission[r.section] {
		p.Alternatives = inv.pickInSection(p.Alternatives, req, req.Allocation, r.section, count)
		if len(p.Alternatives) < int(count) || inv.CheckDays(p.Alternatives, nil) != holdfast.OK {
			inv.resyncAvailableBits(p.Alternatives)
			p.Alternatives = p.Alternatives[:0]
		}
		inv.resyncAvailableBits(p.Alternatives)
		return
	}
	target := runTarget{
		allocation:      req.Allocation,
		tier:            g.tier(u),
		count:           count,
		doubledMidpoint: p.doubledMidpointOfChoice(r),
		noOrphans:       req.NoOrphans,
	}
	run := inv.bestRunInRow(r, target)
	if !run.found {
		if r = inv.nearestRow(r, req.Allocation, target.tier, count); r == nil {
			return
		}
		target.doubledMidpoint = r.doubledMidpoint()
		run = inv.bestRunInRow(r, target)
	}
	for first := run.first; first < run.first+count; first++ {
		p.Alternatives = append(p.Alternatives, holdfast.SeatIndex(first))
	}
}

// doubledMidpointOfChoice returns the midpoint of the seats that the buyer chose in row r, doubled so that it is an
// integer.
func (p *Picker) doubledMidpointOfChoice(r *row) uint32 {
	from, _ := slices.BinarySearch(p.specificSeats, holdfast.SeatIndex(r.first))
	to, _ := slices.BinarySearch(p.specificSeats, holdfast.SeatIndex(r.first+uint32(r.count)))
	return uint32(p.specificSeats[from] + p.specificSeats[to-1])
}

// nearestRow returns the row closest to r, in the same section, that has count adjacent available seats in allocation a and
// tier t. Of two equally close rows, it prefers the one further forward. It returns nil if there is none.
func (inv *Inventory) nearestRow(r *row, a holdfast.AllocationIndex, t holdfast.TierIndex, count uint32) *row {
	g := inv.geometry
	zoneIndex, ok := slices.BinarySearch(g.zoneKeys, zoneKey(a, r.section, t))
	if !ok || uint32(inv.available.zoneBounds[zoneIndex]) < count {
		return nil
	}
	z := &g.zones[zoneIndex]
	order := g.searchOrder[z.from:z.to]
	segmentsInFront, _ := slices.BinarySearch(order, r.firstSegment)
	position := z.from + uint32(segmentsInFront)
	rowOf := func(position uint32) *row { return &g.rows[g.segments[g.searchOrder[position]].row] }

	front := inv.lastRunBefore(z, position, count)
	back := inv.firstRunFrom(z, position, count)
	switch {
	case front == z.to && back == z.to:
		return nil
	case back == z.to, front != z.to && r.ordinal-rowOf(front).ordinal <= rowOf(back).ordinal-r.ordinal:
		return rowOf(front)
	}
	return rowOf(back)
}
