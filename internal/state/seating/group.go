package seating

import (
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
func (inv *Inventory) SpreadOverRows(req *Request) bool {
	at := slices.IndexFunc(req.Selections, func(s command.SeatSelection) bool {
		return s.Kind == command.SelectBest && s.Adjacent && s.Count >= groupMin
	})
	if at < 0 {
		return false
	}
	sel := &req.Selections[at]
	var best, window []seatRun
	steps := 0
	for i := 0; i < len(inv.geometry.rows) && steps < StepsMax; i++ {
		r := &inv.geometry.rows[i]
		steps++
		if inv.geometry.isGeneralAdmission[r.section] || sel.Section != holdfast.AnySection && r.section != sel.Section {
			continue
		}
		steps += int(r.count)
		run := inv.longestRun(r, req, sel.Tier)
		if len(window) > 0 && !run.follows(window[len(window)-1]) {
			window = nil
		}
		if run.count < groupRunMin {
			continue
		}
		window = append(window, run)
		for seatsIn(window[1:]) >= int(sel.Count) {
			window = window[1:]
		}
		if seatsIn(window) >= int(sel.Count) && (best == nil || len(window) < len(best)) {
			best = slices.Clone(window)
		}
	}
	if best == nil {
		return false
	}
	seats := evenRows(best, int(sel.Count))
	req.Selections = slices.Clone(req.Selections)
	req.Selections[at] = command.SeatSelection{Kind: command.SelectSeats, Seats: seats, Count: uint8(len(seats))}
	return true
}

// seatRun is available seats side by side.
type seatRun struct {
	row   *row
	first holdfast.SeatIndex
	count int
}

func (r seatRun) follows(before seatRun) bool {
	return r.row.section == before.row.section && r.row.ordinal == before.row.ordinal+1
}

func seatsIn(runs []seatRun) (count int) {
	for _, run := range runs {
		count += run.count
	}
	return count
}

// longestRun returns the most seats side by side in a row that a request can get and does not name.
func (inv *Inventory) longestRun(r *row, req *Request, tier holdfast.TierIndex) seatRun {
	longest := seatRun{row: r}
	run := longest
	for u := holdfast.SeatIndex(r.first); u < holdfast.SeatIndex(r.first)+holdfast.SeatIndex(r.count); u++ {
		isNamed := func(s command.SeatSelection) bool { return slices.Contains(s.Seats, u) }
		fits := inv.State(u) == holdfast.Available && inv.Allocation(u) == req.Allocation &&
			(tier == holdfast.AnyTier || inv.Tier(u) == tier) && !slices.ContainsFunc(req.Selections, isNamed)
		if !fits || inv.geometry.afterAisle.has(uint32(u)) {
			run.count = 0
		}
		if !fits {
			continue
		}
		if run.count == 0 {
			run.first = u
		}
		run.count++
		if run.count > longest.count {
			longest = run
		}
	}
	return longest
}

// evenRows takes count seats from the runs, which must have as many, so that no row has more than it must.
func evenRows(runs []seatRun, count int) (seats []holdfast.SeatIndex) {
	taken := make([]int, len(runs))
	for i := 0; count > 0; i = (i + 1) % len(runs) {
		if taken[i] < runs[i].count {
			taken[i]++
			count--
		}
	}
	for i, run := range runs {
		for seat := range holdfast.SeatIndex(taken[i]) {
			seats = append(seats, run.first+seat)
		}
	}
	return seats
}
