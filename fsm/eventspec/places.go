package eventspec

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// PlaceName returns the name of a section or a tier of tickets, or "" if the event has no such place.
func (s *Spec) PlaceName(place holdfast.Place) string {
	switch index, isTier := place.Index(); {
	case place == 0:
	case isTier && index < len(s.Tiers) && !s.Tiers[index].AddOn && !s.Tiers[index].Removed:
		return s.Tiers[index].Name
	case !isTier && index < len(s.Sections) && !s.IsAddOn(holdfast.SectionIndex(index)) && !s.Sections[index].Whole:
		return s.Sections[index].Name
	}
	return ""
}
