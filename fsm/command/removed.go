package command

import (
	"encoding/binary"
	"slices"

	"github.com/holdfast-db/holdfast"
)

// Removal marks units that the organizer has taken out of the plan during the sale. Units keep their numbers, so the
// description still has them, but they are blocked, and cannot be unblocked.
type Removal struct {
	Section holdfast.SectionIndex
	Row     uint16 // 0 for general admission
	Units   uint32 // the whole row, or a number of places
}

func (s *EventSpec) validateRemoved() error {
	for i, r := range s.Removed {
		if int(r.Section) >= len(s.Sections) {
			return invalid("removed", "section %d of %d", r.Section, len(s.Sections))
		}
		sec, valid := &s.Sections[r.Section], false
		if sec.General() {
			valid = r.Row == 0 && r.Units > 0 && r.Units <= sec.Capacity
		} else {
			valid = int(r.Row) < len(sec.Rows) && r.Units == uint32(sec.Rows[r.Row].Seats)
		}
		if last := max(i-1, 0); !valid || i > 0 && (r.Section < s.Removed[last].Section || r.Section == s.Removed[last].Section && r.Row <= s.Removed[last].Row) {
			return invalid("removed", "%d units of row %d in section %q", r.Units, r.Row, sec.Name)
		}
	}
	return nil
}

func (s *EventSpec) appendRemoved(b []byte) []byte {
	if len(s.Removed) == 0 {
		return b
	}
	b = append(b, tagRemoved)
	b = binary.LittleEndian.AppendUint32(b, uint32(8*len(s.Removed)))
	for _, r := range s.Removed {
		b = binary.LittleEndian.AppendUint16(b, uint16(r.Section))
		b = binary.LittleEndian.AppendUint16(b, r.Row)
		b = binary.LittleEndian.AppendUint32(b, r.Units)
	}
	return b
}

func (r *reader) removed() (all []Removal) {
	if len(r.b) == 0 {
		r.fail("removed", "the block is empty")
	}
	for r.err == nil && len(r.b) > 0 {
		all = append(all, Removal{Section: holdfast.SectionIndex(r.u16()), Row: r.u16(), Units: r.u32()})
	}
	return all
}

// KeepingUnits adapts s as an update to old, so that all existing units keep their numbers. Sections, rows and
// general-admission places that s drops are kept but marked as removed. Tiers, sections and rows keep their old
// indexes.
func (s EventSpec) KeepingUnits(old *EventSpec) EventSpec {
	if field, _ := old.FixedField(&s); field == "" && len(old.Removed) == 0 {
		return s
	}
	s.keepTiers(old)
	out := s
	out.Sections, out.Removed = nil, nil
	sections, rows := make([]holdfast.SectionIndex, len(s.Sections)), make([][]uint16, len(s.Sections)) // new indexes
	for i := range old.Sections {
		before := &old.Sections[i]
		at := slices.IndexFunc(s.Sections, func(n Section) bool { return n.Name == before.Name })
		if at < 0 { // a section without units
			out.Sections = append(out.Sections, *before)
			out.removeRows(i, func(*Row) bool { return true })
			if before.General() {
				out.Removed = append(out.Removed, Removal{Section: holdfast.SectionIndex(i), Units: before.Capacity})
			}
			continue
		}
		after := s.Sections[at]
		sections[at] = holdfast.SectionIndex(i)
		switch {
		case after.General() != before.General(): // FixedField refuses this
		case after.General() && after.Capacity < before.Capacity:
			out.Removed = append(out.Removed, Removal{Section: holdfast.SectionIndex(i), Units: before.Capacity - after.Capacity})
			after.Capacity = before.Capacity
		case !after.General():
			after.Rows, rows[at] = mergeRows(before.Rows, after.Rows)
		}
		out.Sections = append(out.Sections, after)
		out.removeRows(i, func(r *Row) bool {
			return !slices.ContainsFunc(s.Sections[at].Rows, func(n Row) bool { return n.Label == r.Label })
		})
	}
	for at := range s.Sections {
		if !slices.ContainsFunc(old.Sections, func(o Section) bool { return o.Name == s.Sections[at].Name }) {
			sections[at] = holdfast.SectionIndex(len(out.Sections))
			out.Sections = append(out.Sections, s.Sections[at])
		}
	}
	out.moveSpans(s.Allocations, func(sp Span) (Span, bool) {
		if moved := rows[sp.Section]; moved != nil {
			sp.Row = moved[sp.Row]
		}
		sp.Section = sections[sp.Section]
		return sp, true
	})
	return out
}

// keepTiers puts the tiers back at their old indexes, and restores the tiers of extras that s has dropped. If s has
// dropped any other tier, it does nothing: FixedField refuses that. It copies what it changes, because s shares its
// slices with the caller.
func (s *EventSpec) keepTiers(old *EventSpec) {
	find := func(tiers []Tier, name string) int {
		return slices.IndexFunc(tiers, func(t Tier) bool { return t.Name == name })
	}
	if slices.ContainsFunc(old.Tiers, func(t Tier) bool { return !t.Extra && find(s.Tiers, t.Name) < 0 }) {
		return
	}
	tiers, place := slices.Clone(old.Tiers), map[holdfast.TierIndex]holdfast.TierIndex{holdfast.AnyTier: holdfast.AnyTier}
	for i, t := range s.Tiers {
		at := find(tiers, t.Name)
		if at < 0 {
			at, tiers = len(tiers), append(tiers, t)
		}
		tiers[at], place[holdfast.TierIndex(i)] = t, holdfast.TierIndex(at)
	}
	s.Tiers = tiers
	s.Sections = edited(s.Sections, func(sec *Section) {
		sec.Tier, sec.Rows = place[sec.Tier], edited(sec.Rows, func(row *Row) {
			row.Tier, row.Runs = place[row.Tier], edited(row.Runs, func(run *SeatRun) { run.Tier = place[run.Tier] })
		})
	})
	s.Prices.Steps = edited(s.Prices.Steps, func(step *PriceStep) { step.Tier = place[step.Tier] })
	s.Prices.Types = edited(s.Prices.Types, func(t *PriceType) {
		if before := t.TierMinor; before != nil {
			t.TierMinor = make([]int64, len(tiers))
			for i, minor := range before {
				t.TierMinor[place[holdfast.TierIndex(i)]] = minor
			}
		}
	})
}

// edited returns a copy of list in which edit has changed each element.
func edited[T any](list []T, edit func(*T)) []T {
	list = slices.Clone(list)
	for i := range list {
		edit(&list[i])
	}
	return list
}

// removeRows marks rows of a section as removed.
func (s *EventSpec) removeRows(section int, gone func(*Row) bool) {
	for j := range s.Sections[section].Rows {
		if row := &s.Sections[section].Rows[j]; gone(row) {
			s.Removed = append(s.Removed, Removal{Section: holdfast.SectionIndex(section), Row: uint16(j), Units: uint32(row.Seats)})
		}
	}
}

// mergeRows returns the rows of before, each replaced by its version in after if there is one, followed by the new
// rows. places[i] is the index of after[i] in the result.
func mergeRows(before, after []Row) (merged []Row, places []uint16) {
	merged, places = slices.Clone(before), make([]uint16, len(after))
	for i := range after {
		at := slices.IndexFunc(before, func(r Row) bool { return r.Label == after[i].Label })
		if at < 0 {
			at = len(merged)
			merged = append(merged, after[i])
		}
		merged[at], places[i] = after[i], uint16(at)
	}
	return merged, places
}

// moveSpans sets s.Allocations to a copy of allocations in which move has rewritten or dropped each span.
func (s *EventSpec) moveSpans(allocations []Allocation, move func(Span) (Span, bool)) {
	s.Allocations = slices.Clone(allocations)
	for i := range s.Allocations {
		a := &s.Allocations[i]
		a.Spans = nil
		for _, sp := range allocations[i].Spans {
			if moved, ok := move(sp); ok {
				a.Spans = append(a.Spans, moved)
			}
		}
	}
}

// WithoutRemoved returns the description without the units that were removed, as the organizer wrote it.
func (s *EventSpec) WithoutRemoved() EventSpec {
	if len(s.Removed) == 0 {
		return *s
	}
	out := *s
	out.Sections, out.Removed = nil, nil
	removed := func(section, row int) uint32 {
		for _, r := range s.Removed {
			if int(r.Section) == section && int(r.Row) == row {
				return r.Units
			}
		}
		return 0
	}
	sections, rows := make([]int, len(s.Sections)), make([][]int, len(s.Sections)) // new indexes; -1: removed
	for i := range s.Sections {
		sec := s.Sections[i]
		if sec.General() {
			sec.Capacity -= removed(i, 0)
		}
		kept := []Row(nil)
		for j := range sec.Rows {
			rows[i] = append(rows[i], -1)
			if removed(i, j) == 0 {
				rows[i][j] = len(kept)
				kept = append(kept, sec.Rows[j])
			}
		}
		sec.Rows, sections[i] = kept, -1
		if len(kept) > 0 || sec.Capacity > 0 {
			sections[i] = len(out.Sections)
			out.Sections = append(out.Sections, sec)
		}
	}
	out.moveSpans(s.Allocations, func(sp Span) (Span, bool) {
		section, row := sections[sp.Section], int(sp.Row)
		if moved := rows[sp.Section]; moved != nil {
			row = moved[row]
		}
		return Span{Section: holdfast.SectionIndex(section), Row: uint16(row), First: sp.First, Last: sp.Last}, section >= 0 && row >= 0
	})
	return out
}
