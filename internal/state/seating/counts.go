package seating

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Public returns the counts in the form that views have.
func (c Counts) Public() holdfast.Counts {
	return holdfast.Counts{Free: int(c[holdfast.Free]), Held: int(c[holdfast.Held]), Paying: int(c[holdfast.Paying]),
		Sold: int(c[holdfast.Sold]), Blocked: int(c[holdfast.Blocked])}
}

// VisibleCounts returns the counts that people see, for the spec that the inventory was last given. They leave out the
// units that the organizer has removed, which the inventory keeps as blocked. The total counts tickets only, without
// extras such as parking.
func (inv *Inventory) VisibleCounts(spec *eventspec.Spec) (total holdfast.Counts,
	sections, tiers, allocations []holdfast.Counts) {
	bySection := inv.BySection()
	byTier := inv.ByTier()
	byAllocation := inv.BySpecAllocation()
	for z, units := range inv.geometry.removedUnits {
		uncount := func(c *Counts) { c[holdfast.Blocked] -= min(c[holdfast.Blocked], uint32(units)) }
		uncount(&bySection[z.section])
		uncount(&byTier[z.tier])
		if !spec.IsExtra(z.section) {
			uncount(&byAllocation[z.allocation])
		}
	}
	var tickets Counts
	for i := range bySection {
		if !spec.IsExtra(holdfast.SectionIndex(i)) {
			tickets.add(&bySection[i])
		}
	}
	return tickets.Public(), public(bySection), public(byTier), public(byAllocation)
}

func public(counts []Counts) []holdfast.Counts {
	all := make([]holdfast.Counts, len(counts))
	for i, c := range counts {
		all[i] = c.Public()
	}
	return all
}
