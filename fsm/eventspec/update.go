package eventspec

import (
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file decides which updates of an event's spec are allowed, and translates indexes from the old spec to the
// updated one. Holds, orders and access codes refer to seats, tiers and phases by index, so an update must not change
// what an index means. Throughout the file, next is the updated spec.

// ForbiddenChange checks whether the spec s can be replaced by `next` without renumbering or redefining existing seats.
// If not, it returns the first offending field and the reason. Otherwise both strings are empty. Tiers, sections and
// rows may be appended, and general admission may grow. Title, prices, rules and allocations may change freely.
func (s *Spec) ForbiddenChange(next *Spec) (field, reason string) {
	switch {
	case next.Name != s.Name:
		return "name", "the name is fixed"
	case next.Organization != s.Organization:
		return "organization", "the event belongs to an organization"
	case next.Currency != s.Currency:
		return "currency", fmt.Sprintf("the prices are in %s", s.Currency)
	case len(next.Tiers) < len(s.Tiers):
		return "tiers", fmt.Sprintf("%q is missing", s.Tiers[len(next.Tiers)].Name)
	case len(next.Sections) < len(s.Sections):
		return "sections", fmt.Sprintf("%q is missing", s.Sections[len(next.Sections)].Name)
	}
	for i := range s.Tiers {
		name := s.Tiers[i].Name
		if next.Tiers[i].Name != name {
			return fmt.Sprintf("tiers[%d].name", i), fmt.Sprintf("%q must keep its position and its name", name)
		}
		if next.Tiers[i].AddOn != s.Tiers[i].AddOn {
			return fmt.Sprintf("tiers[%d].id", i), fmt.Sprintf("%q cannot change between ticket and add-on", name)
		}
	}
	for i, t := range s.Prices.Types {
		if i >= len(next.Prices.Types) || next.Prices.Types[i].Name != t.Name {
			return fmt.Sprintf("price_types[%d]", i), fmt.Sprintf("%q must keep its position", t.Name)
		}
	}
	for i := range s.Sections {
		if field, reason := s.Sections[i].forbiddenChange(&next.Sections[i]); field != "" {
			return fmt.Sprintf("sections[%d].%s", i, field), reason
		}
	}
	return "", ""
}

func (s *Section) forbiddenChange(next *Section) (field, reason string) {
	switch {
	case next.Name != s.Name:
		return "name", fmt.Sprintf("section %q must keep its position and its name", s.Name)
	case next.Tier != s.Tier:
		return "tier", fmt.Sprintf("section %q must keep its tier", s.Name)
	case next.General() != s.General():
		return "rows", fmt.Sprintf("section %q needs a new name to change between seats and general admission", s.Name)
	case next.Capacity < s.Capacity:
		return "capacity", fmt.Sprintf("section %q has a capacity of %d, which can only grow", s.Name, s.Capacity)
	}
	for i := range s.Rows {
		if row := &s.Rows[i]; i >= len(next.Rows) || !row.keepsSeats(&next.Rows[i]) {
			return fmt.Sprintf("rows[%d]", i), fmt.Sprintf(
				"row %q of section %q must keep its position, its seats and its tier", row.Label, s.Name)
		}
	}
	return "", ""
}

// Conflict checks whether the event's spec can be replaced by `next`. If not, it returns the offending field and the
// reason. A held or sold seat must keep its label and its tier; ForbiddenChange has the other rules. To allow new names,
// use the layout of Spec.WithNamesOf.
// blockingUnits lists up to holdfast.UnitsPerHoldMax held or sold seats that the update would change.
func (l *Layout) Conflict(
	next *Spec, taken func(holdfast.SeatIndex) bool,
) (field, reason string, blockingUnits []holdfast.SeatIndex) {
	s := l.spec
	if field, reason = s.ForbiddenChange(next); field == "" {
		return "", "", nil
	}
	if field, reason := s.relabelled(next).ForbiddenChange(next); field != "" {
		return field, reason + ": keep it as it is, or create another event", nil
	}
	after := &Layout{spec: next, ranges: l.ranges}
	for u := range holdfast.SeatIndex(s.Units()) {
		if len(blockingUnits) < holdfast.UnitsPerHoldMax && taken(u) {
			t := l.Tier(u)
			if after.Tier(u) != t || next.Tiers[t].Name != s.Tiers[t].Name ||
				after.Label(u) != l.Label(u) {
				blockingUnits = append(blockingUnits, u)
			}
		}
	}
	if blockingUnits == nil {
		return "", "", nil
	}
	return field, "buyers have seats whose label or tier would change: reseat or refund them first, or keep these seats as they are", blockingUnits
}

// relabelled returns a copy of s with the tier names, seat labels and seat tiers taken from the spec `next`.
func (s Spec) relabelled(next *Spec) *Spec {
	s.Tiers = slices.Clone(s.Tiers)
	s.Sections = slices.Clone(s.Sections)
	for i := range min(len(s.Tiers), len(next.Tiers)) {
		s.Tiers[i].Name = next.Tiers[i].Name
	}
	if old, types := s.Prices.Types, next.Prices.Types; len(old) > 0 && len(types) > 0 && keepsDefault(old, types) {
		s.Prices.Types = slices.Concat(types[:1], old[1:])
	}
	for i := range min(len(s.Sections), len(next.Sections)) {
		sec := &s.Sections[i]
		rows := next.Sections[i].Rows
		sec.Tier = next.Sections[i].Tier
		sec.Rows = slices.Clone(sec.Rows)
		for j := range min(len(sec.Rows), len(rows)) {
			if rows[j].Label == sec.Rows[j].Label && rows[j].Seats == sec.Rows[j].Seats {
				sec.Rows[j] = rows[j]
			}
		}
	}
	return &s
}

// Allocations returns each seat's allocation according to spec, indexed by seat. spec must contain every seat of the
// layout.
func (l *Layout) Allocations(spec *Spec) []holdfast.AllocationIndex {
	allocationOf := make([]holdfast.AllocationIndex, l.spec.Units())
	if !slices.ContainsFunc(spec.Allocations, func(a Allocation) bool { return len(a.Spans) > 0 }) {
		return allocationOf
	}
	runs := make(map[[2]int][]indexRange, len(l.ranges))
	for _, r := range l.ranges {
		at := [2]int{int(r.section), r.row}
		runs[at] = append(runs[at], r)
	}
	for i, a := range spec.Allocations {
		for _, sp := range a.Spans {
			for _, r := range runs[[2]int{int(sp.Section), int(sp.Row)}] {
				for p := max(sp.First, r.place); p < min(sp.Last+1, r.place+r.count); p++ {
					allocationOf[uint32(r.first)+p-r.place] = holdfast.AllocationIndex(i + 1)
				}
			}
		}
	}
	return allocationOf
}

// WithAllocations is the inverse of Allocations: it returns a copy of the spec in which seat i belongs to
// allocationOf[i]. Allocations that neither gain nor lose seats keep their Spans unchanged.
func (l *Layout) WithAllocations(allocationOf []holdfast.AllocationIndex) Spec {
	next := *l.spec
	before := l.Allocations(l.spec)
	var spans [AllocationsMax + 1][]Span
	var changed [AllocationsMax + 1]bool
	for _, r := range l.ranges {
		for i := range r.count {
			u := uint32(r.first) + i
			if allocationOf[u] != before[u] {
				changed[allocationOf[u]] = true
				changed[before[u]] = true
			}
			list := spans[allocationOf[u]]
			if i > 0 && allocationOf[u-1] == allocationOf[u] {
				list[len(list)-1].Last++
			} else {
				spans[allocationOf[u]] = append(list, Span{
					Section: r.section,
					Row:     uint16(r.row),
					First:   r.place + i,
					Last:    r.place + i,
				})
			}
		}
	}
	next.Allocations = slices.Clone(next.Allocations)
	for i := range next.Allocations {
		if a := holdfast.AllocationIndex(i + 1); changed[a] {
			next.Allocations[i].Spans = spans[a]
		}
	}
	return next
}

// Reallocated returns the held and sold seats that the updated spec `next` would move to a different allocation (a pool
// of seats, such as "press"). Allocations are matched by id. `next` must contain every existing seat.
func (l *Layout) Reallocated(next *Spec, taken func(holdfast.SeatIndex) bool) (units []holdfast.SeatIndex) {
	if len(l.spec.Allocations)+len(next.Allocations) == 0 {
		return nil
	}
	before := l.Allocations(l.spec)
	after := l.Allocations(next)
	for u := range holdfast.SeatIndex(len(before)) {
		if taken(u) && l.spec.AllocationID(before[u]) != next.AllocationID(after[u]) {
			units = append(units, u)
		}
	}
	return units
}

// Renumbering translates the indexes of seats, phases, allocations and price types from an event's old spec to its
// updated spec, matching seats by name and the others by id. This lets blocked seats and access codes survive an update.
// It is not safe for concurrent use.
type Renumbering struct {
	from *Layout
	next *Spec

	removed map[SeatLocation]int // seats that the update removes; nil if seats are renumbered

	// The rest is used only if seats are renumbered, and is filled as Unit needs it.
	renumbered bool
	sections   []int                // for each old section, its index in next, or -1
	firstUnits []holdfast.SeatIndex // of each section of next
	rows       map[holdfast.SectionIndex][]renumberedRow
}

// renumberedRow says where a row of the old spec is in the updated one.
type renumberedRow struct {
	row     *Row // nil if the update removes it
	first   holdfast.SeatIndex
	same    bool           // its seats keep their labels and positions
	byLabel map[string]int // the position of each seat; made only if the row is not the same
}

// Renumber returns a mapping from the indexes in the event's current spec to those in the updated spec `next`. If
// fromScratch is true, all seats get new indexes, which is allowed while the event is a draft. Otherwise they keep
// their indexes. Use the layout of Spec.WithNamesOf, so that the tickets of a renamed ticket type are found.
func (l *Layout) Renumber(next *Spec, fromScratch bool) *Renumbering {
	r := &Renumbering{from: l, next: next, renumbered: fromScratch}
	if !fromScratch {
		before := l.spec.RemovedUnits()
		r.removed = next.RemovedUnits()
		maps.DeleteFunc(r.removed, func(at SeatLocation, _ int) bool { return before[at] > 0 })
	}
	return r
}

// FreshLayout returns the seat numbering that a new event with this valid spec would have. The spec must not change
// while the layout is in use.
func (s *Spec) FreshLayout() *Layout {
	var grown []Growth
	for i, sec := range s.Sections {
		grown = append(grown, Growth{holdfast.SectionIndex(i), sec.Capacity + uint32(len(sec.Rows))})
	}
	l, _ := NewLayout(s, grown) // cannot fail: grown was built from s
	return l
}

// Unit returns a seat's index in the updated spec, or false if the update removes the seat.
func (r *Renumbering) Unit(unit holdfast.SeatIndex) (holdfast.SeatIndex, bool) {
	at, ok := r.from.SeatLocation(unit)
	old := &r.from.spec.Sections[at.Section]
	if !ok || !r.renumbered {
		return unit, ok && (old.General() || r.removed[at] == 0)
	}
	if r.sections == nil {
		r.matchSections()
	}
	section := r.sections[at.Section]
	switch {
	case section < 0 || r.next.Sections[section].General() != old.General():
		return 0, false
	case old.General():
		return r.firstUnits[section] + holdfast.SeatIndex(at.Seat), at.Seat < r.next.Sections[section].Capacity
	}
	if r.rows[at.Section] == nil {
		r.rows[at.Section] = matchRows(old.Rows, r.next.Sections[section].Rows, r.firstUnits[section])
	}
	return r.rows[at.Section][at.Row].unitOf(&old.Rows[at.Row], at.Seat)
}

func (r *Renumbering) matchSections() {
	old := r.from.spec
	r.sections = matchingIndexes(old.Sections, r.next.Sections, func(a, b Section) bool {
		isTicketType := old.isOwnSection(&a) || r.next.isOwnSection(&b)
		if isTicketType && old.Tiers[a.Tier.Index()].ID != r.next.Tiers[b.Tier.Index()].ID {
			return false
		}
		return len(a.Rows) == len(b.Rows) && a.Capacity == b.Capacity
	})
	r.rows = map[holdfast.SectionIndex][]renumberedRow{}
	first := holdfast.SeatIndex(0)
	for _, section := range r.next.Sections {
		r.firstUnits = append(r.firstUnits, first)
		first += holdfast.SeatIndex(section.Capacity)
		for j := range section.Rows {
			first += holdfast.SeatIndex(section.Rows[j].Seats)
		}
	}
}

// matchRows finds the old rows of a section among its next ones, whose seats are numbered from first.
func matchRows(old, next []Row, first holdfast.SeatIndex) []renumberedRow {
	firstUnits := make([]holdfast.SeatIndex, len(next))
	for j := range next {
		firstUnits[j] = first
		first += holdfast.SeatIndex(next[j].Seats)
	}
	rows := make([]renumberedRow, len(old))
	for j, at := range matchingIndexes(old, next, func(a, b Row) bool { return a.Seats == b.Seats }) {
		if at >= 0 {
			rows[j] = renumberedRow{row: &next[at], first: firstUnits[at], same: old[j].keepsSeats(&next[at])}
		}
	}
	return rows
}

// unitOf returns the new index of the seat that has a position in the old row, or false if its label is gone.
func (r *renumberedRow) unitOf(old *Row, position uint32) (holdfast.SeatIndex, bool) {
	switch {
	case r.row == nil:
		return 0, false
	case r.same:
		return r.first + holdfast.SeatIndex(position), true
	case len(r.row.Runs) <= 1:
		at, found := r.row.FindSeat(old.SeatLabel(position))
		return r.first + holdfast.SeatIndex(at), found
	case r.byLabel == nil:
		r.byLabel = make(map[string]int, r.row.Seats)
		for i, seat := range r.row.SeatList() {
			r.byLabel[seat.Label] = i
		}
	}
	at, found := r.byLabel[old.SeatLabel(position)]
	return r.first + holdfast.SeatIndex(at), found
}

// Terms translates the indexes in an access code's terms (its phase, price type and so on) to match the event's updated
// spec. If the update removes an item that the code refers to, Terms instead returns the item's field, such as
// "phases", and its name.
func (r *Renumbering) Terms(t holdfast.CodeTerms) (translated holdfast.CodeTerms, field, name string) {
	s := r.from.spec
	if i := int(t.Phase) - 1; i >= 0 && i < len(s.Phases) {
		t.Phase = uint8(1 + IndexOfID(r.next.Phases, s.Phases[i].ID))
		if t.Phase == 0 {
			return holdfast.CodeTerms{}, "phases", s.Phases[i].Name
		}
	}
	if i := int(t.Allocation) - 1; i >= 0 && i < len(s.Allocations) {
		at := IndexOfID(r.next.Allocations, s.Allocations[i].ID)
		t.Allocation = holdfast.AllocationIndex(1 + at)
		if at < 0 {
			return holdfast.CodeTerms{}, "allocations", s.Allocations[i].Name
		}
	}
	if i := int(t.PriceType); i > 0 && i < len(s.Prices.Types) {
		at := IndexOfID(r.next.Prices.Types, s.Prices.Types[i].ID)
		t.PriceType = holdfast.PriceTypeIndex(at)
		if at < 0 || r.next.Prices.Types[at].Removed {
			return holdfast.CodeTerms{}, "price_types", s.Prices.Types[i].Name
		}
	}
	t.Seats = slices.Clone(t.Seats)
	for i, unit := range t.Seats {
		var kept bool
		if t.Seats[i], kept = r.Unit(unit); !kept {
			return holdfast.CodeTerms{}, "sections", r.from.Label(unit)
		}
	}
	return t, "", ""
}
