package eventspec

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/suggest"
)

// This file finds the parts of an event by name. For an unknown name each function returns an error of kind
// holdfast.Invalid, which names the field and lists the valid names.

// FindTier returns the index of the price tier with this name. Extras are not tiers: see FindExtra.
func (s *Spec) FindTier(name string) (holdfast.TierIndex, error) {
	i, err := find("tier", name, s.Tiers, func(i int) bool { return !s.Tiers[i].Removed && !s.Tiers[i].Extra })
	return holdfast.TierIndex(i), err
}

// FindSection returns the index of the section with this name.
func (s *Spec) FindSection(name string) (holdfast.SectionIndex, error) {
	i, err := find("section", name, s.Sections, func(i int) bool { return !s.IsExtra(holdfast.SectionIndex(i)) })
	return holdfast.SectionIndex(i), err
}

// FindGeneral returns the index of the general-admission section with this name. The name may be empty if the event has
// only one such section.
func (s *Spec) FindGeneral(name string) (holdfast.SectionIndex, error) {
	var general []int
	for i := range s.Sections {
		if s.Sections[i].General() && !s.IsExtra(holdfast.SectionIndex(i)) {
			general = append(general, i)
		}
	}
	if name == "" && len(general) == 1 {
		return holdfast.SectionIndex(general[0]), nil
	}
	i, err := find("general-admission section", name, s.Sections, func(i int) bool { return slices.Contains(general, i) })
	return holdfast.SectionIndex(i), err
}

// FindExtra returns the index of the section that holds the stock of the extra with this name. It also fails if count
// is more than one order may have.
func (s *Spec) FindExtra(name string, count int) (holdfast.SectionIndex, error) {
	i, err := find("extra", name, s.Tiers, func(i int) bool { return s.Tiers[i].Extra })
	if err != nil {
		return 0, err
	}
	if limit := int(s.Tiers[i].PerOrderMax); count < 0 || count > limit {
		return 0, badName("extras", "%d of %q, 0 to %d", count, name, limit)
	}
	section := slices.IndexFunc(s.Sections, func(sec Section) bool { return int(sec.Tier.Index()) == i })
	return holdfast.SectionIndex(section), nil
}

// FindAllocation is the inverse of AllocationName: "public" is holdfast.Public.
func (s *Spec) FindAllocation(name string) (holdfast.AllocationIndex, error) {
	all := append([]Allocation{{Name: s.AllocationName(holdfast.Public)}}, s.Allocations...)
	i, err := find("allocation", name, all, nil)
	return holdfast.AllocationIndex(i), err
}

// FindPriceType returns the index of the price type with this name, such as "child".
func (s *Spec) FindPriceType(name string) (holdfast.PriceTypeIndex, error) {
	i, err := find("price type", name, s.Prices.Types, func(i int) bool { return !s.Prices.Types[i].Removed })
	return holdfast.PriceTypeIndex(i), err
}

// FindPhase returns the index in Phases of the sale's phase with this name.
func (s *Spec) FindPhase(name string) (int, error) { return find("phase", name, s.Phases, nil) }

// fieldsByNoun has the fields in errors that are not spelled like their noun.
var fieldsByNoun = map[string]string{
	"general-admission section": "section", "extra": "extras", "price type": "price_type",
}

// namesListedMax is how many valid names an error lists.
const namesListedMax = 20

// find returns the index of the element with this name, among those that are eligible. A nil eligible admits all.
func find[T named](noun, name string, list []T, eligible func(int) bool) (int, error) {
	if i := indexOf(list, name); i >= 0 && (eligible == nil || eligible(i)) {
		return i, nil
	}
	var names, listed []string
	for i := range list {
		if eligible == nil || eligible(i) {
			names = append(names, list[i].name())
		}
	}
	for _, valid := range names[:min(len(names), namesListedMax)] {
		listed = append(listed, strconv.Quote(valid))
	}
	if more := len(names) - len(listed); more > 0 {
		listed = append(listed, fmt.Sprintf("and %d more", more))
	}
	has := "it has none"
	if len(listed) > 0 {
		has = "it has " + strings.Join(listed, ", ")
	}
	field := noun
	if other, ok := fieldsByNoun[noun]; ok {
		field = other
	}
	name = name[:min(len(name), holdfast.NameBytesMax+1)] // no valid name is longer
	return 0, badName(field, "the event has no %s %q (%s)%s", noun, name, has, suggest.DidYouMean(name, names))
}

func badName(field, format string, args ...any) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Field: field, Message: fmt.Sprintf(format, args...)}
}

// String returns the name in the form that Layout.FindSeat reads, such as "104/A/10". For general admission it is the
// section's name.
func (n SeatName) String() string {
	if n.Number == "" {
		return n.Section
	}
	return n.Section + "/" + n.Row + "/" + n.Number
}
