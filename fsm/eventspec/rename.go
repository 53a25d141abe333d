package eventspec

import (
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file tells a corrected name from a removal and an addition. A form knows which row is which, and says so with
// Renames. A file has only names, so it goes by the place: a name that is gone, where a new one now stands among the parts
// of its kind, has been renamed.

// A Rename says what an update does to the entry of a list that has the name From.
type Rename struct {
	List string `cbor:"1,keyasint,omitzero"` // one of RenamableLists
	From string `cbor:"2,keyasint,omitzero"`
	To   string `cbor:"3,keyasint,omitzero"` // empty if the entry is removed
}

// Renames has all entries that an update renames or removes. They apply at once, so two entries can swap their names.
// If there are any, no other entry counts as renamed.
type Renames []Rename

// The lists of an event file whose entries can be renamed.
const (
	ListTiers       = "tiers"
	ListAddOns      = "add_ons"
	ListPriceTypes  = "price_types"
	ListPhases      = "phases"
	ListAllocations = "allocations"
)

// RenamableLists are the values of Rename.List.
var RenamableLists = []string{ListTiers, ListAddOns, ListPriceTypes, ListPhases, ListAllocations}

const renamesMax = TiersMax + PriceTypesMax + PhasesMax + AllocationsMax

// Validate checks that no entry has two new names, and no name goes to two entries.
func (renames Renames) Validate() error {
	if len(renames) > renamesMax {
		return invalid("renames", "%d, at most %d", len(renames), renamesMax)
	}
	for i, r := range renames {
		field := fmt.Sprintf("renames[%d]", i)
		if !slices.Contains(RenamableLists, r.List) {
			return invalid(field+".list", "it must be one of %v", RenamableLists)
		}
		if err := validName(field+".from", r.From, false); err != nil {
			return err
		}
		if err := validLine(field+".to", r.To, holdfast.LabelMax); err != nil {
			return err
		}
		for _, earlier := range renames[:i] {
			isRepeated := earlier.From == r.From || earlier.To == r.To && r.To != ""
			if earlier.List == r.List && isRepeated {
				return invalid(field, "an earlier one has the same old or new name")
			}
		}
	}
	return nil
}

// Renamed returns the stored spec s with the new names that an update to the written spec next states. Tickets, stock and
// figures follow a part's index, and so stay with it. A removed part whose name another one takes gets a number.
//
// It ignores renames of parts that s or next lacks, because the dates of a show need not have all of its tiers.
func (s *Spec) Renamed(renames Renames, next *Spec) *Spec {
	tiers := statedNames(renames, ListTiers, s.Tiers, next.Tiers)
	maps.Copy(tiers, statedNames(renames, ListAddOns, s.Tiers, next.Tiers))
	sections := map[string]string{}
	for old, name := range tiers { // a ticket type or an add-on has a section of its name
		follows := s.isStandingSection(old, old) && next.isStandingSection(name, name)
		if follows && !next.isStandingSection(old, name) {
			sections[old] = name
		}
	}
	isUsed := func(name string) bool { return s.hasPart(name) || next.hasPart(name) }
	makeWay(s.Tiers, tiers, isUsed)
	for _, t := range s.Tiers {
		if name, ok := tiers[t.Name]; ok && t.AddOn {
			sections[t.Name] = name
		}
	}
	makeWay(s.Sections, sections, isUsed)
	types := statedNames(renames, ListPriceTypes, s.Prices.Types, next.Prices.Types)
	makeWay(s.Prices.Types, types, isUsed)
	phases := statedNames(renames, ListPhases, s.Phases, next.Phases)
	makeWay(s.Phases, phases, isUsed)
	allocations := statedNames(renames, ListAllocations, s.Allocations, next.Allocations)
	makeWay(s.Allocations, allocations, isUsed)

	out := *s
	out.Tiers = edited(s.Tiers, func(t *Tier) { rename(&t.Name, tiers) })
	out.Sections = edited(s.Sections, func(section *Section) { rename(&section.Name, sections) })
	out.Prices.Types = edited(s.Prices.Types, func(t *PriceType) { rename(&t.Name, types) })
	out.Phases = edited(s.Phases, func(p *Phase) { rename(&p.Name, phases) })
	out.Allocations = edited(s.Allocations, func(a *Allocation) { rename(&a.Name, allocations) })
	return &out
}

// statedNames maps old names to new ones, among the entries of one list.
func statedNames[T named](renames Renames, list string, old, next []T) map[string]string {
	names := map[string]string{}
	for _, r := range renames {
		if r.List == list && r.To != "" && indexOf(old, r.From) >= 0 && indexOf(next, r.To) >= 0 {
			names[r.From] = r.To
		}
	}
	return names
}

// makeWay adds a name that is not used to names for each part that would share its name with a renamed one.
func makeWay[T named](parts []T, names map[string]string, isUsed func(string) bool) {
	for _, taken := range slices.Sorted(maps.Values(names)) {
		if _, isRenamed := names[taken]; isRenamed || indexOf(parts, taken) < 0 {
			continue
		}
		spare := taken
		for n := 2; isUsed(spare); n++ {
			number := fmt.Sprintf(" (%d)", n)
			spare = fmt.Sprintf("%.*s%s", holdfast.LabelMax-len(number), taken, number)
		}
		names[taken] = spare
	}
}

// hasPart reports whether anything that can be renamed has this name.
func (s *Spec) hasPart(name string) bool {
	return max(indexOf(s.Tiers, name), indexOf(s.Sections, name), indexOf(s.Prices.Types, name), indexOf(s.Phases, name),
		indexOf(s.Allocations, name)) >= 0
}

// isStandingSection reports whether a section of this name exists, has no rows, and sells the tier.
func (s *Spec) isStandingSection(name, tier string) bool {
	at := indexOf(s.Sections, name)
	return at >= 0 && s.Sections[at].General() && s.Tiers[s.Sections[at].Tier.Index()].Name == tier
}

func rename(name *string, to map[string]string) {
	if next, ok := to[*name]; ok {
		*name = next
	}
}

// RenamedLike is Renamed for an update that states no renames. It finds those of tiers, add-ons and price types by their
// places.
func (s *Spec) RenamedLike(next *Spec) *Spec {
	out := *s
	tiers := namesByPlace(s.Tiers, next.Tiers, func(t Tier) bool { return !t.AddOn && !t.Removed })
	addOns := namesByPlace(s.addOnsOnSale(), next.addOnsOnSale(), func(Section) bool { return true })
	types := namesByPlace(s.Prices.Types, next.Prices.Types, func(t PriceType) bool { return !t.Removed })
	for old, name := range addOns {
		if indexOf(s.Tiers, name) >= 0 || indexOf(s.Sections, name) >= 0 { // a removed part comes back
			delete(addOns, old)
		}
	}
	out.Tiers = edited(s.Tiers, func(t *Tier) {
		rename(&t.Name, tiers)
		rename(&t.Name, addOns)
	})
	out.Prices.Types = edited(s.Prices.Types, func(t *PriceType) { rename(&t.Name, types) })
	sections := maps.Collect(maps.All(addOns))
	for old, name := range tiers { // a ticket type has a section of its name
		at := indexOf(next.Sections, name)
		if at >= 0 && next.Sections[at].General() && indexOf(next.Sections, old) < 0 && indexOf(s.Sections, name) < 0 {
			sections[old] = name
		}
	}
	if len(sections) > 0 {
		out.Sections = edited(s.Sections, func(section *Section) {
			if section.General() {
				rename(&section.Name, sections)
			}
		})
	}
	return &out
}

// addOnsOnSale returns the sections of the add-ons, without those that are removed altogether.
func (s *Spec) addOnsOnSale() (sections []Section) {
	for _, index := range s.AddOns() {
		isGone := func(r Removal) bool { return r.Section == index && r.Units == s.Sections[index].Capacity }
		if !slices.ContainsFunc(s.Removed, isGone) {
			sections = append(sections, s.Sections[index])
		}
	}
	return sections
}

// namesByPlace maps old names to new ones, among the parts of one kind.
func namesByPlace[T named](old, next []T, isOfKind func(T) bool) map[string]string {
	before, _ := without(old, func(part T) bool { return !isOfKind(part) })
	after, _ := without(next, func(part T) bool { return !isOfKind(part) })
	names := map[string]string{}
	for i := range min(len(before), len(after)) {
		if indexOf(next, before[i].name()) < 0 && indexOf(old, after[i].name()) < 0 {
			names[before[i].name()] = after[i].name()
		}
	}
	return names
}
