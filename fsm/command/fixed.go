package command

import (
	"fmt"
)

// FixedField returns the first field of the description that next changes although units depend on it, and why that is
// impossible. Both are empty if next keeps every unit of s at its place and in its tier: tiers, sections and rows may be
// appended and general admission may grow; title, prices, rules and allocations may change freely.
func (s *EventSpec) FixedField(next *EventSpec) (field, reason string) {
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
		if next.Tiers[i].Name != s.Tiers[i].Name || next.Tiers[i].Extra != s.Tiers[i].Extra {
			return fmt.Sprintf("tiers[%d].name", i), fmt.Sprintf("%q must keep its place and its name", s.Tiers[i].Name)
		}
	}
	for i, t := range s.Prices.Types {
		if i >= len(next.Prices.Types) || next.Prices.Types[i].Name != t.Name {
			return fmt.Sprintf("price_types[%d]", i), fmt.Sprintf("%q must keep its place and its name", t.Name)
		}
	}
	for i := range s.Sections {
		if field, reason := s.Sections[i].fixedField(&next.Sections[i]); field != "" {
			return fmt.Sprintf("sections[%d].%s", i, field), reason
		}
	}
	return "", ""
}

// FieldOfCodes returns the first phase or allocation that next moves, renames or removes, and why that is impossible if the
// event has access codes. Codes refer to phases and allocations by number.
func (s *EventSpec) FieldOfCodes(next *EventSpec) (field, reason string) {
	for i := range s.Phases {
		if i >= len(next.Phases) || next.Phases[i].Name != s.Phases[i].Name {
			return fmt.Sprintf("phases[%d]", i), fmt.Sprintf("phase %q must keep its place and its name, because there are access codes", s.Phases[i].Name)
		}
	}
	for i := range s.Allocations {
		if i >= len(next.Allocations) || next.Allocations[i].Name != s.Allocations[i].Name {
			return fmt.Sprintf("allocations[%d]", i), fmt.Sprintf("allocation %q must keep its place and its name, because there are access codes", s.Allocations[i].Name)
		}
	}
	return "", ""
}

func (s *Section) fixedField(next *Section) (field, reason string) {
	switch {
	case next.Name != s.Name:
		return "name", fmt.Sprintf("section %q must keep its place and its name", s.Name)
	case next.Tier != s.Tier:
		return "tier", fmt.Sprintf("section %q must keep its tier", s.Name)
	case next.General() != s.General():
		return "rows", fmt.Sprintf("section %q cannot change between seats and general admission", s.Name)
	case next.Capacity < s.Capacity:
		return "capacity", fmt.Sprintf("section %q has %d places, and their number can only grow", s.Name, s.Capacity)
	}
	for i := range s.Rows {
		if row := &s.Rows[i]; i >= len(next.Rows) || !row.keepsSeats(&next.Rows[i]) {
			return fmt.Sprintf("rows[%d]", i), fmt.Sprintf("row %q of section %q must keep its place, its seats and its tier", row.Label, s.Name)
		}
	}
	return "", ""
}
