package seating

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file seats a group that no row has room for, such as a school class, in rows behind each other.

const (
	// groupMin is the smallest group. Fewer people would rather hear that they cannot sit side by side.
	groupMin = eventspec.SeatsPerHoldDefault + 1
	// groupRunMin is the fewest seats side by side for which a row is used.
	groupRunMin = 2
)

// SpreadOverRows replaces a request's selection of many adjacent seats by available seats in as few consecutive rows of one
// section as possible, the first such rows of the seating plan. It reports whether it has found any. It looks at no more than
// StepsMax rows and seats, and does not change the slice of the selections.
//
// With prefersBlock, it first looks for seats that are behind each other. Otherwise, and if there are none, each row gives
// its most seats side by side, wherever they are.
func (inv *Inventory) SpreadOverRows(req *Request, prefersBlock bool) bool {
	at := slices.IndexFunc(req.Selections, func(s command.SeatSelection) bool {
		return s.Kind == command.SelectBest && s.Adjacent && s.Count >= groupMin
	})
	if at < 0 {
		return false
	}
	count := int(req.Selections[at].Count)
	rows := inv.rowsForGroup(req, &req.Selections[at])
	var runs []seatRun
	if prefersBlock {
		runs = alignRuns(evenRuns(compactBlock(rows, count), count))
	}
	if len(runs) == 0 {
		runs = evenRuns(fewestRows(rows, count), count)
	}
	if len(runs) == 0 {
		return false
	}
	var seats []holdfast.SeatIndex
	for _, run := range runs {
		for seat := range holdfast.SeatIndex(run.taken) {
			seats = append(seats, run.first+seat)
		}
	}
	req.Selections = slices.Clone(req.Selections)
	req.Selections[at] = command.SeatSelection{Kind: command.SelectSeats, Seats: seats, Count: uint8(len(seats))}
	return true
}

// seatRun is available seats side by side.
type seatRun struct {
	row   *row
	first holdfast.SeatIndex
	count int
	taken int // how many of them the group gets, from the first
}

func byLength(a, b seatRun) int { return cmp.Compare(a.count, b.count) }

// span returns where the run's first and last seat are, in half seats from the middle of its row. Rows of different
// lengths are taken to have their middles behind each other.
func (r seatRun) span() (left, right int) {
	left = 2*int(r.first) - int(r.row.doubledMidpoint())
	return left, left + 2*(r.count-1)
}

// overlaps reports whether some seat of one run is about as far from the middle as a seat of the other.
func (r seatRun) overlaps(other seatRun) bool {
	left, right := r.span()
	otherLeft, otherRight := other.span()
	return left <= otherRight && otherLeft <= right
}

// rowRuns has the runs of one row, at least one.
type rowRuns []seatRun

func (r rowRuns) follows(before rowRuns) bool {
	return r[0].row.section == before[0].row.section && r[0].row.ordinal == before[0].row.ordinal+1
}

// acrossAisles joins the runs that only an aisle divides.
func (r rowRuns) acrossAisles() (joined rowRuns) {
	for _, run := range r {
		if last := len(joined) - 1; last >= 0 && joined[last].first+holdfast.SeatIndex(joined[last].count) == run.first {
			joined[last].count += run.count
		} else {
			joined = append(joined, run)
		}
	}
	return joined
}

func seatsIn(runs []seatRun) (count int) {
	for _, run := range runs {
		count += run.count
	}
	return count
}

// rowsForGroup returns the rows that have seats for a selection of the request, in the order of the seating plan.
func (inv *Inventory) rowsForGroup(req *Request, sel *command.SeatSelection) (rows []rowRuns) {
	var named []holdfast.SeatIndex
	for i := range req.Selections {
		named = append(named, req.Selections[i].Seats...)
	}
	slices.Sort(named)
	fits := func(u holdfast.SeatIndex) bool {
		_, isNamed := slices.BinarySearch(named, u)
		return !isNamed && inv.State(u) == holdfast.Available && inv.Allocation(u) == req.Allocation &&
			(sel.Tier == holdfast.AnyTier || inv.Tier(u) == sel.Tier)
	}
	steps := 0
	for i := 0; i < len(inv.geometry.rows) && steps < StepsMax; i++ {
		r := &inv.geometry.rows[i]
		steps++
		if inv.geometry.isGeneralAdmission[r.section] || inv.geometry.isBox(r.section) ||
			sel.Section != holdfast.AnySection && r.section != sel.Section {
			continue
		}
		steps += int(r.count)
		if runs := inv.runsIn(r, fits); len(runs) > 0 {
			rows = append(rows, runs)
		}
	}
	return rows
}

// runsIn returns the runs of a row that have at least groupRunMin seats that fit.
func (inv *Inventory) runsIn(r *row, fits func(holdfast.SeatIndex) bool) (runs rowRuns) {
	end := holdfast.SeatIndex(r.first) + holdfast.SeatIndex(r.count)
	for u := holdfast.SeatIndex(r.first); u < end; {
		first := u
		for u < end && fits(u) && (u == first || !inv.geometry.afterAisle.has(uint32(u))) {
			u++
		}
		if u-first >= groupRunMin {
			runs = append(runs, seatRun{row: r, first: first, count: int(u - first)})
		}
		u = max(u, first+1)
	}
	return runs
}

// fewestRows returns the longest run of each of the fewest consecutive rows in which those have count seats, or nil.
func fewestRows(rows []rowRuns, count int) (best []seatRun) {
	var window []seatRun
	for i, runs := range rows {
		if i > 0 && !runs.follows(rows[i-1]) {
			window = nil
		}
		window = append(window, slices.MaxFunc(runs, byLength))
		for seatsIn(window[1:]) >= count {
			window = window[1:]
		}
		if seatsIn(window) >= count && (best == nil || len(window) < len(best)) {
			best = slices.Clone(window)
		}
	}
	return best
}

// compactBlock is bestBlock. The block crosses an aisle only if it then needs less than half as many rows, or fits no other way.
func compactBlock(rows []rowRuns, count int) []seatRun {
	joined := make([]rowRuns, len(rows))
	for i, runs := range rows {
		joined[i] = runs.acrossAisles()
	}
	undivided := bestBlock(rows, count)
	if divided := bestBlock(joined, count); undivided == nil || divided != nil && 2*len(divided) < len(undivided) {
		return divided
	}
	return undivided
}

// bestBlock returns one run in each of the fewest consecutive rows, so that each overlaps the one before and all have count
// seats together. It returns nil if it finds none within StepsMax.
func bestBlock(rows []rowRuns, count int) (best []seatRun) {
	var block []seatRun
	steps := 0
	for from, runs := range rows {
		for _, front := range runs {
			block = append(block[:0], front)
			seats := front.count
			for i := from + 1; i < len(rows) && seats < count && rows[i].follows(rows[i-1]); i++ {
				steps += len(rows[i])
				behind := longestBehind(rows[i], block[len(block)-1])
				if behind.count == 0 || best != nil && len(block)+1 >= len(best) {
					break
				}
				block = append(block, behind)
				seats += behind.count
			}
			if seats >= count && (best == nil || len(block) < len(best)) {
				best = slices.Clone(block)
			}
			if steps > StepsMax {
				return best
			}
		}
	}
	return best
}

// longestBehind returns the longest run of a row that overlaps front, or an empty one.
func longestBehind(runs rowRuns, front seatRun) (longest seatRun) {
	for _, run := range runs {
		if run.count > longest.count && run.overlaps(front) {
			longest = run
		}
	}
	return longest
}

// evenRuns takes count seats from the runs, so that none gives more than it must. The runs must have as many, or be empty.
func evenRuns(runs []seatRun, count int) []seatRun {
	for i := 0; count > 0 && len(runs) > 0; i = (i + 1) % len(runs) {
		if runs[i].taken < runs[i].count {
			runs[i].taken++
			count--
		}
	}
	return runs
}

// alignRuns moves the taken seats of each run of a block as near as it can to the middle of the shortest run. It leaves no
// single seat at the end of a run if moving by one seat avoids that.
func alignRuns(runs []seatRun) []seatRun {
	if len(runs) == 0 {
		return nil
	}
	left, right := slices.MinFunc(runs, byLength).span()
	middle := (left + right) / 2
	for i, run := range runs {
		left, _ := run.span()
		spare := run.count - run.taken
		skipped := min(max((middle-left-(run.taken-1))/2, 0), spare)
		switch {
		case skipped == 1:
			skipped = 0
		case skipped > 0 && skipped == spare-1:
			skipped = spare
		}
		runs[i].first += holdfast.SeatIndex(skipped)
	}
	return runs
}
