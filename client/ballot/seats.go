package ballot

// This file follows "The seats" in docs/reference/ballot-record.md, step by step.

import (
	"cmp"
	"iter"
	"slices"
)

const companionsPerWheelchair = 3

// allocate gives an entry its seats, and returns them with their date. It returns nil if the entry gets none.
func (s *sealed) allocate(r *request) (*date, []place) {
	// An equal request fails again as long as no seat was taken.
	if r.Excluded || r.failedAt == s.version {
		return nil, nil
	}
	for d := range s.datesOf(&r.Wish) {
		t := &terms{}
		if len(r.Terms) > 0 {
			t = r.Terms[d.index]
		}
		winner := networkOnDate{r.Network, d.Event}
		isLimited := r.Network != 0 && len(s.seal.NetworkLimits) > 0
		if t == nil || isLimited && s.won[winner]+r.Wish.ticketCount() > s.seal.NetworkLimits[d.index] {
			continue
		}
		attempt := search{date: d, wish: &r.Wish, terms: *t}
		if attempt.run() {
			d.take(attempt.picked)
			s.won[winner] += len(attempt.picked)
			s.version++
			return d, attempt.picked
		}
	}
	r.failedAt = s.version
	return nil, nil
}

// datesOf yields the dates that a wish tries, in order.
func (s *sealed) datesOf(w *wish) iter.Seq[*date] {
	return func(yield func(*date) bool) {
		for _, event := range w.Dates {
			i, found := slices.BinarySearchFunc(s.dates, event, func(d *date, e uint32) int { return cmp.Compare(d.Event, e) })
			if found && !yield(s.dates[i]) {
				return
			}
		}
		if !w.OrAnyDate {
			return
		}
		for _, d := range s.dates {
			if !slices.Contains(w.Dates, d.Event) && !yield(d) {
				return
			}
		}
	}
}

// A search tries one wish on one date. Its methods that report failure leave picked as they found it.
type search struct {
	date    *date
	wish    *wish
	terms   terms
	leftOut []uint16 // tiers
	picked  []place
}

func (s *search) run() bool {
	for s.pick() {
		if !s.isWithinLimits() {
			return s.undo(0)
		}
		tier, isInTheWay := s.tierOverLimit()
		if !isInTheWay && s.wish.PriceMaxMinor != 0 {
			var price int64
			price, tier = s.mostExpensive()
			isInTheWay = price > s.wish.PriceMaxMinor
		}
		if !isInTheWay {
			return true
		}
		s.undo(0)
		s.leftOut = append(s.leftOut, tier)
	}
	return false
}

// tierOverLimit returns the tier of the first picked seat whose tier has more picked seats than its per_order.
func (s *search) tierOverLimit() (tier uint16, found bool) {
	for _, p := range s.picked {
		tier = p.seat().Tier
		limit := s.date.Tiers[tier].PerOrder
		if limit == 0 {
			continue
		}
		count := 0
		for _, other := range s.picked {
			if other.seat().Tier == tier {
				count++
			}
		}
		if count > limit {
			return tier, true
		}
	}
	return 0, false
}

// undo frees all picked seats but the first keep. It returns false, for the attempt that has failed.
func (s *search) undo(keep int) bool {
	for _, p := range s.picked[keep:] {
		p.seat().Free = true
	}
	s.picked = s.picked[:keep]
	return false
}

func (s *search) add(r *row, from, count int) {
	for i := from; i < from+count; i++ {
		r.seats[i].Free = false
		s.picked = append(s.picked, place{r, i})
	}
}

func (s *search) isWithinLimits() bool {
	d := s.date
	var spaces, companions int
	for _, p := range s.picked {
		if p.seat().Wheelchair {
			spaces++
		} else if d.AccessiblePool != 0 && p.seat().Pool == d.AccessiblePool {
			companions++
		}
	}
	isAccessibleUseFair := spaces <= d.WheelchairsPerOrder && companions <= companionsPerWheelchair*spaces
	return len(s.picked) <= d.PerOrder && isAccessibleUseFair && s.daysHaveRoom()
}

func (s *search) daysHaveRoom() bool {
	d := s.date
	used := make([]int, len(d.DayRoom))
	unreserved := make([]int, len(d.DayRoom))
	for _, p := range s.picked {
		for _, day := range d.Tiers[p.seat().Tier].Days {
			used[day]++
			if used[day] > d.DayRoom[day] {
				return false
			}
			if p.seat().Pool != 0 {
				continue
			}
			unreserved[day]++
			if unreserved[day] > d.DayRoom[day]-d.DayReserved[day] {
				return false
			}
		}
	}
	return true
}

// mostExpensive returns the price and the tier of the first of the most expensive picked seats.
func (s *search) mostExpensive() (price int64, tier uint16) {
	limit := s.date.PriceTypes[s.terms.PriceType].PerOrder
	typed := 0
	for i, p := range s.picked {
		seat := p.seat()
		t := &s.date.Tiers[seat.Tier]
		taken := t.Taken
		for _, before := range s.picked[:i] {
			if before.seat().Tier == seat.Tier {
				taken++
			}
		}
		priceType := uint16(0)
		isCovered := s.terms.Allocation == 0 || s.terms.Allocation == seat.Allocation
		if isCovered && (limit == 0 || typed < limit) {
			priceType = s.terms.PriceType
			typed++
		}
		step := slices.IndexFunc(t.Prices, func(p priceStep) bool { return p.UntilTaken == 0 || p.UntilTaken > taken })
		if minor := t.Prices[step].Minor[priceType]; i == 0 || minor > price {
			price = minor
			tier = seat.Tier
		}
	}
	return price, tier
}

func (s *search) pick() bool {
	w := s.wish
	if len(w.Tickets) > 0 {
		for _, t := range w.Tickets {
			standing := s.date.named[t.Section].standing
			if len(standing) == 0 || !s.pickPlaces(standing[0], int(t.Count)) {
				return s.undo(0)
			}
		}
		return true
	}
	for _, name := range w.Sections {
		if a, ok := s.date.named[name]; ok && s.pickIn(a) {
			return true
		}
	}
	return (w.OrAnywhere || len(w.Sections) == 0) && s.pickIn(s.date.anywhere)
}

func (s *search) pickIn(a area) bool {
	count := int(s.wish.Count)
	if s.wish.Wheelchairs > 0 {
		return s.date.AccessiblePool != 0 && s.pickAccessible(a)
	}
	if s.pickBest(a, count) {
		return true
	}
	for _, section := range a.standing {
		if s.pickPlaces(section, count) && s.daysHaveRoom() {
			return true
		}
		s.undo(0)
	}
	return false
}

// pickPlaces picks the available tickets with the lowest numbers in a standing section.
func (s *search) pickPlaces(in *section, count int) bool {
	before := len(s.picked)
	for r := range s.rows(area{seated: []*section{in}, stock: &in.stock}, s.terms.Pool, 1) {
		for i := range s.choices(r, s.terms.Pool, 1) {
			s.add(r, i, 1)
			if len(s.picked) == before+count {
				return true
			}
		}
	}
	return s.undo(before)
}

func (s *search) pickAccessible(a area) bool {
	if s.pickGroup(a, int(s.wish.Count), int(s.wish.Wheelchairs)) {
		return true
	}
	if !s.wish.AllowSplit || !s.mayHave(*a.stock, s.date.AccessiblePool, 1) {
		return false
	}
	return slices.ContainsFunc(a.seated, func(in *section) bool { return s.pickPairs(s.date.named[in.Name]) })
}

// pickPairs seats each wheelchair with one companion, and the others elsewhere in the same section.
func (s *search) pickPairs(section area) bool {
	others := int(s.wish.Count - s.wish.Wheelchairs)
	for range s.wish.Wheelchairs {
		companions := min(others, 1)
		if !s.pickGroup(section, 1+companions, 1) {
			return s.undo(0)
		}
		others -= companions
	}
	if others == 0 || s.terms.Pool != s.date.AccessiblePool && s.pickBest(section, others) {
		return true
	}
	return s.undo(0)
}

func (s *search) pickGroup(a area, count, spaces int) bool {
	for r := range s.rows(a, s.date.AccessiblePool, count) {
		for from := range s.choices(r, s.date.AccessiblePool, count) {
			found := 0
			for _, seat := range r.seats[from : from+count] {
				if seat.Wheelchair {
					found++
				}
			}
			if found == spaces {
				s.add(r, from, count)
				return true
			}
		}
	}
	return false
}

func (s *search) pickBest(a area, count int) bool {
	before := len(s.picked)
	// Picking makes no stretch longer, so k never has to rise again.
	for k := count; count > 0; k = min(k, count) {
		switch {
		case s.pickTogether(a, k):
			count -= k
		case s.wish.AllowSplit && k > 1:
			k--
		default:
			return s.undo(before)
		}
	}
	return true
}

// pickTogether picks the best k seats side by side in the first row that has any.
func (s *search) pickTogether(a area, k int) bool {
	for r := range s.rows(a, s.terms.Pool, k) {
		best := -1
		bestCost := 0
		for from := range s.choices(r, s.terms.Pool, k) {
			offCentre := 2*from + k - len(r.seats) // in half seats
			cost := max(offCentre, -offCentre)
			if s.date.NoOrphans && (r.isOrphan(from-1, -1) || r.isOrphan(from+k, +1)) {
				cost += len(r.seats) // more than any distance
			}
			if best < 0 || cost < bestCost {
				best = from
				bestCost = cost
			}
		}
		if best >= 0 {
			s.add(r, best, k)
			return true
		}
	}
	return false
}

// isOrphan reports whether seat i, which is next to a choice on the side of step, would be left alone.
func (r *row) isOrphan(i, step int) bool {
	isFreeNeighbour := func(i int) bool {
		return i >= 0 && i < len(r.seats) && r.seats[i].Free && !r.seats[max(i, i-step)].Aisle
	}
	return isFreeNeighbour(i) && !isFreeNeighbour(i+step)
}

func (s *search) accepts(c class, pool uint16) bool {
	return c.Pool == pool && !slices.Contains(s.leftOut, c.Tier)
}

func (s *search) mayHave(in stock, pool uint16, k int) bool {
	return slices.ContainsFunc(in, func(c classStock) bool { return c.longest >= k && s.accepts(c.class, pool) })
}

// rows yields, in order, the rows of an area that may have k available seats of a pool side by side.
func (s *search) rows(a area, pool uint16, k int) iter.Seq[*row] {
	return func(yield func(*row) bool) {
		if !s.mayHave(*a.stock, pool, k) {
			return
		}
		for _, section := range a.seated {
			if !s.mayHave(section.stock, pool, k) {
				continue
			}
			for i := range section.Rows {
				if r := &section.Rows[i]; s.mayHave(r.stock, pool, k) && !yield(r) {
					return
				}
			}
		}
	}
}

// choices yields, in rising order, where k available seats of a pool begin that are side by side in a row.
func (s *search) choices(r *row, pool uint16, k int) iter.Seq[int] {
	return func(yield func(int) bool) {
		length := 0
		for i := range r.seats {
			if !r.seats[i].Free || !s.accepts(r.seats[i].class, pool) {
				length = 0
				continue
			}
			if !r.continues(i) {
				length = 0
			}
			length++
			if length >= k && !yield(i+1-k) {
				return
			}
		}
	}
}
