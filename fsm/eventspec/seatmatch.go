package eventspec

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// SeatMatch finds the seats and sections of one event in another, by their names. Events with the same seating plan can number
// them differently, if the plan grew before one of them was created. It is immutable.
type SeatMatch struct {
	sections []holdfast.SectionIndex // holdfast.AnySection if the other event lacks it
	runs     []matchedRun            // sorted by from
}

type matchedRun struct{ from, to, count holdfast.SeatIndex }

// Match returns where the seats of l are in another layout, and the reverse. Add-ons have no match.
func (l *Layout) Match(other *Layout) (there, back SeatMatch) {
	there.sections, back.sections = matchSections(l.spec, other.spec)
	type rowKey struct {
		section holdfast.SectionIndex
		label   string
	}
	parts := make(map[rowKey][]indexRange, len(other.ranges)) // a row that has gained or lost seats has several
	for _, r := range other.ranges {
		if section := &other.spec.Sections[r.section]; !section.General() {
			key := rowKey{r.section, section.Rows[r.row].Label}
			parts[key] = append(parts[key], r)
		}
	}
	for _, r := range l.ranges {
		if section := &l.spec.Sections[r.section]; !section.General() {
			row := &section.Rows[r.row]
			there.addRow(r.first, row, other.spec, parts[rowKey{there.sections[r.section], row.Label}])
		}
	}
	for _, run := range there.runs {
		back.runs = append(back.runs, matchedRun{run.to, run.from, run.count})
	}
	slices.SortFunc(back.runs, func(a, b matchedRun) int { return cmp.Compare(a.from, b.from) })
	return there, back
}

// matchSections goes by ids first, because one event may be renamed before the other.
func matchSections(s, other *Spec) (there, back []holdfast.SectionIndex) {
	there = slices.Repeat([]holdfast.SectionIndex{holdfast.AnySection}, len(s.Sections))
	back = slices.Repeat([]holdfast.SectionIndex{holdfast.AnySection}, len(other.Sections))
	match := func(i, j int) {
		from := holdfast.SectionIndex(i)
		to := holdfast.SectionIndex(j)
		if j >= 0 && back[j] == holdfast.AnySection && s.Sections[i].General() == other.Sections[j].General() &&
			!s.IsAddOn(from) && !other.IsAddOn(to) {
			there[i] = to
			back[j] = from
		}
	}
	byID := make(nameIndex, len(other.Sections))
	for j := range other.Sections {
		byID[other.Sections[j].Identity()] = j
	}
	for i := range s.Sections {
		match(i, byID.of(s.Sections[i].Identity()))
	}
	for i := range s.Sections {
		if there[i] == holdfast.AnySection {
			match(i, other.SameSection(s, &s.Sections[i]))
		}
	}
	return there, back
}

// addRow adds the seats of a row that are in some parts of the other event's row.
func (m *SeatMatch) addRow(first holdfast.SeatIndex, row *Row, other *Spec, parts []indexRange) {
	rowOf := func(r indexRange) *Row { return &other.Sections[r.section].Rows[r.row] }
	if at := slices.IndexFunc(parts, func(r indexRange) bool { return row.keepsSeats(rowOf(r)) }); at >= 0 {
		m.add(matchedRun{first, parts[at].first, holdfast.SeatIndex(row.Seats)})
		return
	}
	byLabel := map[string]holdfast.SeatIndex{}
	for _, part := range parts {
		for i, seat := range rowOf(part).SeatList() {
			byLabel[seat.Label] = part.first + holdfast.SeatIndex(i)
		}
	}
	for i, seat := range row.SeatList() {
		if to, ok := byLabel[seat.Label]; ok {
			m.add(matchedRun{first + holdfast.SeatIndex(i), to, 1})
		}
	}
}

func (m *SeatMatch) add(run matchedRun) {
	if n := len(m.runs); n > 0 {
		if last := &m.runs[n-1]; last.from+last.count == run.from && last.to+last.count == run.to {
			last.count += run.count
			return
		}
	}
	m.runs = append(m.runs, run)
}

// Seat returns the index of a numbered seat in the other event, or false if that lacks it.
func (m *SeatMatch) Seat(seat holdfast.SeatIndex) (holdfast.SeatIndex, bool) {
	for runs := m.runs; len(runs) > 0; {
		switch middle := len(runs) / 2; {
		case seat < runs[middle].from:
			runs = runs[:middle]
		case seat-runs[middle].from >= runs[middle].count:
			runs = runs[middle+1:]
		default:
			return runs[middle].to + seat - runs[middle].from, true
		}
	}
	return 0, false
}

// Section returns the index of a section in the other event, or holdfast.AnySection if that lacks it.
func (m *SeatMatch) Section(section holdfast.SectionIndex) holdfast.SectionIndex {
	if int(section) >= len(m.sections) {
		return holdfast.AnySection
	}
	return m.sections[section]
}
