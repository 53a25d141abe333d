package eventspec

import (
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Growth records that Count rows were added to a section or, for general admission, Count units. Seats are numbered in
// the order in which they were added, so an event's list of Growth records determines all seat indexes.
type Growth struct {
	Section holdfast.SectionIndex
	Count   uint32
}

// Layout translates between seat indexes and the seats' sections, rows and labels. It is immutable and safe for
// concurrent use.
type Layout struct {
	spec   *Spec
	ranges []indexRange // sorted by the index of their first seat
}

// indexRange is a range of consecutive seat indexes: one row, or general-admission tickets that were added together.
type indexRange struct {
	first   holdfast.SeatIndex
	count   uint32
	section holdfast.SectionIndex
	row     int    // row of the section; 0 for general admission
	place   uint32 // for general admission: number of the first place in its section, from 0
}

// NewLayout computes the seat numbering of a validated spec, which must not change afterwards. The argument `grown`
// lists the rows and units added to the event over time, oldest first. It is an error if they do not add up to the
// section sizes in spec.
func NewLayout(spec *Spec, grown []Growth) (*Layout, error) {
	l := &Layout{spec: spec}
	numbered := make([]uint32, len(spec.Sections)) // for each section, how many rows or units are numbered so far
	unit := uint32(0)
	for _, g := range grown {
		if int(g.Section) >= len(spec.Sections) {
			return nil, invalid("grown", "section %d of %d", g.Section, len(spec.Sections))
		}
		sec := &spec.Sections[g.Section]
		from := numbered[g.Section]
		size := uint32(len(sec.Rows))
		if sec.General() {
			size = sec.Capacity
		}
		if g.Count == 0 || g.Count > size-from {
			return nil, invalid("grown", "%d more of section %d, which has %d of %d", g.Count, g.Section, from, size)
		}
		numbered[g.Section] += g.Count
		if sec.General() {
			l.ranges = append(l.ranges, indexRange{
				first:   holdfast.SeatIndex(unit),
				count:   g.Count,
				section: g.Section,
				place:   from,
			})
			unit += g.Count
			continue
		}
		for row := from; row < numbered[g.Section]; row++ {
			count := uint32(sec.Rows[row].Seats)
			l.ranges = append(l.ranges, indexRange{
				first:   holdfast.SeatIndex(unit),
				count:   count,
				section: g.Section,
				row:     int(row),
			})
			unit += count
		}
	}
	if int(unit) != spec.Units() {
		return nil, invalid("grown", "%d units of %d", unit, spec.Units())
	}
	return l, nil
}

// WithNames returns the same numbering for a spec that differs from the layout's only in its texts.
func (l *Layout) WithNames(spec *Spec) *Layout { return &Layout{spec: spec, ranges: l.ranges} }

// SeatLocation identifies a seat or standing ticket by section, row and position.
type SeatLocation struct {
	Section holdfast.SectionIndex
	Row     int    // row of the section, from 0; 0 for general admission
	Seat    uint32 // position in the row, or in the section for general admission, from 0
}

// SeatLocation returns the section, row and position for a seat index, or false if there is no such seat.
func (l *Layout) SeatLocation(seat holdfast.SeatIndex) (SeatLocation, bool) {
	i, found := slices.BinarySearchFunc(l.ranges, seat, func(r indexRange, u holdfast.SeatIndex) int {
		return int(r.first) - int(u)
	})
	if !found {
		i--
	}
	if i < 0 || uint32(seat-l.ranges[i].first) >= l.ranges[i].count {
		return SeatLocation{}, false
	}
	r := &l.ranges[i]
	return SeatLocation{r.section, r.row, r.place + uint32(seat-r.first)}, true
}

// SeatRange is a range of consecutive seat indexes: one row, or standing tickets that were added together.
type SeatRange struct {
	First holdfast.SeatIndex
	Count uint32
	At    SeatLocation // of the first seat
}

// Ranges yields all seats, by rising index.
func (l *Layout) Ranges() iter.Seq[SeatRange] {
	return func(yield func(SeatRange) bool) {
		for _, r := range l.ranges {
			if !yield(SeatRange{r.first, r.count, SeatLocation{r.section, r.row, r.place}}) {
				return
			}
		}
	}
}

// AppendTo appends the indexes of the range.
func (r SeatRange) AppendTo(seats []holdfast.SeatIndex) []holdfast.SeatIndex {
	for i := range holdfast.SeatIndex(r.Count) {
		seats = append(seats, r.First+i)
	}
	return seats
}

// Unit returns the seat index for a location, or false if there is no such seat. It looks at each row of the seating plan.
func (l *Layout) Unit(p SeatLocation) (holdfast.SeatIndex, bool) {
	for i := range l.ranges {
		r := &l.ranges[i]
		if r.section == p.Section && r.row == p.Row && p.Seat >= r.place && p.Seat-r.place < r.count {
			return r.first + holdfast.SeatIndex(p.Seat-r.place), true
		}
	}
	return 0, false
}

// Tier returns the price tier of a seat, which must exist.
func (l *Layout) Tier(seat holdfast.SeatIndex) holdfast.TierIndex {
	p, _ := l.SeatLocation(seat)
	return l.spec.TierAt(p)
}

// TierAt returns the price tier of the seat at p, which must exist.
func (s *Spec) TierAt(p SeatLocation) holdfast.TierIndex {
	sec := &s.Sections[p.Section]
	if sec.General() {
		return sec.Tier.Index()
	}
	return sec.Rows[p.Row].seatTier(p.Seat, sec.Tier.Index())
}

// seatTier returns the price tier of the seat at a zero-based position. It falls back to the row's tier, and then to
// the section's tier, which the caller passes in.
func (row *Row) seatTier(position uint32, section holdfast.TierIndex) holdfast.TierIndex {
	tier := row.Tier.Or(section)
	for i := range row.Runs {
		if r := &row.Runs[i]; position < uint32(r.Seats) {
			return r.Tier.Or(tier)
		}
		position -= uint32(row.Runs[i].Seats)
	}
	return tier
}

// PriceType returns the name of a price type; empty if the event has none.
func (l *Layout) PriceType(t holdfast.PriceTypeIndex) string {
	if int(t) >= len(l.spec.Prices.Types) {
		return ""
	}
	return l.spec.Prices.Types[t].Name
}
