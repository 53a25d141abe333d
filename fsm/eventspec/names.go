package eventspec

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/suggest"
)

// This file finds the parts of an event by name. A name that is spelled exactly as in the event wins; otherwise names
// are compared as FoldName returns them. For an unknown name, and for one that fits several parts, each function returns
// an error of kind holdfast.Invalid, which names the field and lists the names to choose from.

// FindTier returns the index of the price tier with this name. Add-ons are not tiers: see FindAddOn.
func (s *Spec) FindTier(name string) (holdfast.TierIndex, error) {
	i, err := find("tier", name, s.Tiers, func(i int) bool { return !s.Tiers[i].Removed && !s.Tiers[i].AddOn })
	return holdfast.TierIndex(i), err
}

// FindSection returns the index of the section with this name.
func (s *Spec) FindSection(name string) (holdfast.SectionIndex, error) {
	i, err := find("section", name, s.Sections, func(i int) bool { return !s.IsAddOn(holdfast.SectionIndex(i)) })
	return holdfast.SectionIndex(i), err
}

// FindGeneral returns the index of the general-admission section with this name. The name may be empty if the event has
// only one such section.
func (s *Spec) FindGeneral(name string) (holdfast.SectionIndex, error) {
	var general []int
	for i := range s.Sections {
		if s.Sections[i].General() && !s.IsAddOn(holdfast.SectionIndex(i)) {
			general = append(general, i)
		}
	}
	if name == "" && len(general) == 1 {
		return holdfast.SectionIndex(general[0]), nil
	}
	i, err := find("ticket type", name, s.Sections, func(i int) bool {
		return slices.Contains(general, i)
	})
	return holdfast.SectionIndex(i), err
}

// FindAddOn returns the index of the section that holds the stock of the add-on with this name. It also fails if count
// is more than one order may have.
func (s *Spec) FindAddOn(name string, count int) (holdfast.SectionIndex, error) {
	i, err := find("add-on", name, s.Tiers, func(i int) bool { return s.Tiers[i].AddOn })
	if err != nil {
		return 0, err
	}
	if limit := int(s.Tiers[i].PerOrderMax); count < 0 || count > limit {
		return 0, badName("add_ons", "the count of %q is %d, but must be 0 to %d", name, count, limit)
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
	"ticket type": "section", "add-on": "add_ons", "price type": "price_type",
}

// namesListedMax is how many valid names an error lists.
const namesListedMax = 20

// find returns the index of the element with this name, among those that are eligible. A nil eligible admits all.
func find[T named](noun, name string, list []T, eligible func(int) bool) (int, error) {
	if i := indexOf(list, name); i >= 0 && (eligible == nil || eligible(i)) {
		return i, nil
	}
	field := cmp.Or(fieldsByNoun[noun], noun)
	var names, listed, fitting []string
	folded := FoldName(name)
	found := 0
	for i := range list {
		if eligible != nil && !eligible(i) {
			continue
		}
		names = append(names, list[i].name())
		if FoldName(list[i].name()) == folded {
			found = i
			fitting = append(fitting, list[i].name())
		}
	}
	if len(fitting) == 1 {
		return found, nil
	} else if len(fitting) > 1 {
		return 0, badName(field, "%v", ambiguous(name, fitting[0], fitting[1]))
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
	name = name[:min(len(name), holdfast.LabelBytesMax+1)] // no valid name is longer
	return 0, badName(field, "the event has no %s %q (%s)%s", noun, name, has, suggest.DidYouMean(name, names))
}

func badName(field, format string, args ...any) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Field: field, Message: fmt.Sprintf(format, args...)}
}

// ErrAmbiguous is in the chain of the error for a seat's name that fits several seats.
var ErrAmbiguous = errors.New("give one of these names")

func ambiguous(name, first, second string) error {
	return fmt.Errorf("%q fits both %q and %q; %w", name, first, second, ErrAmbiguous)
}

// FoldName returns a text that is equal for all ways to type or paste a name. It ignores letter case, how accents are
// encoded, invisible characters, the kind of a dash, and the kind and number of spaces between and around words.
//
// The result depends on the version of Unicode in the build, so a state machine must not decide anything by it.
func FoldName(name string) string {
	folded := strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Cf, r):
			return -1
		case unicode.Is(unicode.Pd, r) || r == '−':
			return '-'
		}
		return unicode.ToLower(unicode.ToUpper(r))
	}, norm.NFKC.String(name))
	return norm.NFKC.String(longCapitals.Replace(strings.Join(strings.Fields(folded), " ")))
}

// longCapitals unifies the letters whose length changes with their case: ß and SS, İ and i with a combining dot.
var longCapitals = strings.NewReplacer("ß", "ss", "i\u0307", "i")
