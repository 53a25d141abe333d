package eventfile

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file reads and writes ticket types. A file has one as a tier with a quantity, and a spec as that tier and a
// general-admission section of the same name.

// readQuantities adds the sections of the ticket types, after all others.
func (f *reader) readQuantities(tiers []Tier) {
	s := &f.spec
	if len(tiers) > eventspec.TiersMax {
		return // the spec's validation reports it
	}
	withSeats := s.UsedTiers()
	for i, in := range tiers {
		tier := holdfast.TierIndex(i)
		field := fmt.Sprintf("tiers[%d].quantity", i)
		section := eventspec.Section{Name: in.Name, Tier: eventspec.TierOf(tier), Capacity: in.Quantity}
		if in.Quantity == 0 {
			section.Capacity, section.FollowsDays = s.DaysCapacity(tier)
		}
		switch {
		case withSeats.Has(tier) && in.Quantity > 0:
			f.addError(field, "the seating plan has seats of %q, which determine the quantity", in.Name)
		case !withSeats.Has(tier) && section.Capacity > 0:
			f.fileFields[fmt.Sprintf("sections[%d]", len(s.Sections))] = field
			s.Sections = append(s.Sections, section)
		case !withSeats.Has(tier) && len(s.Days) > 0 && !s.HasSeats():
			f.addError(field, "%q needs a quantity, because none of its days has a capacity", in.Name)
		}
	}
}

// formatQuantities replaces the sections that readQuantities would make by the quantities of their tiers.
func formatQuantities(out *Event, s *eventspec.Spec) {
	sections := s.Plan().Sections
	nextTier := len(out.Tiers) // of the section behind; -1 once a section stays, because the order must be kept
	for i, section := range slices.Backward(sections) {
		name := s.Tiers[section.Tier.Index()].Name
		tier := slices.IndexFunc(out.Tiers, func(t Tier) bool { return t.Name == name })
		isType := section.General() && section.Name == name && (tier < nextTier || section.FollowsDays)
		if isType {
			others := eventspec.Spec{Sections: slices.Concat(sections[:i], sections[i+1:])}
			isType = !others.UsedTiers().Has(section.Tier.Index())
		}
		if !isType {
			nextTier = -1
			continue
		}
		nextTier = min(nextTier, tier)
		out.Sections = slices.Delete(out.Sections, i, i+1)
		if capacity, _ := s.DaysCapacity(section.Tier.Index()); !section.FollowsDays || capacity != section.Capacity {
			out.Tiers[tier].Quantity = section.Capacity
		}
	}
	if len(out.Sections) == 0 {
		out.Sections = nil
	}
}
