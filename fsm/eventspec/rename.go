package eventspec

import (
	"maps"
	"slices"
)

// This file tells a corrected name from a removal and an addition. Files and forms have only names, so it goes by the
// place: a name that is gone, where a new one now stands among the parts of its kind, has been renamed.

// RenamedLike returns the stored spec s with the names that the written spec next gives to its tiers, add-ons and price
// types. Tickets, stock and figures follow a part's index, and so stay with it.
func (s *Spec) RenamedLike(next *Spec) *Spec {
	out := *s
	tiers := renames(s.Tiers, next.Tiers, func(t Tier) bool { return !t.AddOn && !t.Removed })
	addOns := renames(s.addOnsOnSale(), next.addOnsOnSale(), func(Section) bool { return true })
	types := renames(s.Prices.Types, next.Prices.Types, func(t PriceType) bool { return !t.Removed })
	for old, name := range addOns {
		if indexOf(s.Tiers, name) >= 0 || indexOf(s.Sections, name) >= 0 { // a removed part comes back
			delete(addOns, old)
		}
	}
	rename := func(name *string, to map[string]string) {
		if next, ok := to[*name]; ok {
			*name = next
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

// renames maps old names to new ones, among the parts of one kind.
func renames[T named](old, next []T, isOfKind func(T) bool) map[string]string {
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
