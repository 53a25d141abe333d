package eventplan

// This file checks the renames that come with a file.

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// CheckRenames returns an error of the kind holdfast.Invalid if a rename has an old name that the version p.Version lacks, or
// a new name that the file lacks. The shard cannot refuse these, because one date need not have all entries of its show.
func (p *FilePlan) CheckRenames() error {
	if len(p.Renames) == 0 {
		return nil
	}
	before := []eventspec.Spec{p.Before.Spec}
	for i := range p.Steps {
		if step := &p.Steps[i]; !step.IsNew() && !step.Untouched {
			before = append(before, step.Current.Spec.WithoutRemoved())
		}
	}
	after := append([]eventspec.Spec{p.File.Spec}, p.File.Events()...)
	for i, r := range p.Renames {
		unknown := func(field, where, name string) error {
			return &holdfast.Error{Kind: holdfast.Invalid, Op: "event", Field: fmt.Sprintf("renames[%d].%s", i, field),
				Message: fmt.Sprintf("%s has no %q in %s; nothing was changed", where, name, r.List)}
		}
		if !hasEntry(before, r.List, r.From) {
			return unknown("from", "the current version", r.From)
		}
		if r.To != "" && !hasEntry(after, r.List, r.To) {
			return unknown("to", "the file", r.To)
		}
	}
	return nil
}

// hasEntry reports whether any of the specs has this name in one of eventspec.RenamableLists.
func hasEntry(specs []eventspec.Spec, list, name string) bool {
	return slices.ContainsFunc(specs, func(s eventspec.Spec) bool {
		switch list {
		case eventspec.ListPriceTypes:
			return slices.ContainsFunc(s.Prices.Types, func(t eventspec.PriceType) bool { return t.Name == name })
		case eventspec.ListPhases:
			return slices.ContainsFunc(s.Phases, func(p eventspec.Phase) bool { return p.Name == name })
		case eventspec.ListAllocations:
			return slices.ContainsFunc(s.Allocations, func(a eventspec.Allocation) bool { return a.Name == name })
		}
		isAddOn := list == eventspec.ListAddOns
		return slices.ContainsFunc(s.Tiers, func(t eventspec.Tier) bool { return t.Name == name && t.AddOn == isAddOn })
	})
}
