package seating

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// sums has those sums of the zones' counters that commands need. Transition keeps them up to date, so that their cost does
// not grow with the number of zones.
type sums struct {
	byTier []Counts
	public Counts // the units that are now sold as holdfast.Public

	// The ordinary seats, whose sale puts the accessible ones on general sale. They are counted only if the event has
	// accessible seats.
	ordinary          Counts
	ordinaryBySection []Counts
	ordinaryByTier    []Counts
}

func sumsOf(g *geometry, zoneCounts []Counts) sums {
	s := sums{byTier: make([]Counts, g.tierCount)}
	if g.accessible.Allocation != holdfast.Public {
		s.ordinaryBySection = make([]Counts, len(g.isGeneralAdmission))
		s.ordinaryByTier = make([]Counts, g.tierCount)
	}
	for i := range g.zones {
		z := &g.zones[i]
		counts := &zoneCounts[i]
		s.byTier[z.tier].add(counts)
		if z.allocation == holdfast.Public {
			s.public.add(counts)
		}
		if g.releasesAccessible(z) {
			s.ordinary.add(counts)
			s.ordinaryBySection[z.section].add(counts)
			s.ordinaryByTier[z.tier].add(counts)
		}
	}
	return s
}

// move records that a unit of the zone has changed its state.
func (s *sums) move(g *geometry, z *zone, from, to holdfast.SeatState) {
	s.byTier[z.tier].move(from, to)
	if z.allocation == holdfast.Public {
		s.public.move(from, to)
	}
	if g.releasesAccessible(z) {
		s.ordinary.move(from, to)
		s.ordinaryBySection[z.section].move(from, to)
		s.ordinaryByTier[z.tier].move(from, to)
	}
}

func (s *sums) equal(other *sums) bool {
	return s.public == other.public && s.ordinary == other.ordinary && slices.Equal(s.byTier, other.byTier) &&
		slices.Equal(s.ordinaryBySection, other.ordinaryBySection) && slices.Equal(s.ordinaryByTier, other.ordinaryByTier)
}

func (c *Counts) move(from, to holdfast.SeatState) {
	c[from]--
	c[to]++
}

// Public returns the counts in the form that views have.
func (c Counts) Public() holdfast.Counts {
	return holdfast.Counts{Available: int(c[holdfast.Available]), Held: int(c[holdfast.Held]), Paying: int(c[holdfast.Paying]),
		Sold: int(c[holdfast.Sold]), Blocked: int(c[holdfast.Blocked])}
}

// VisibleCounts returns the counts that people see, for the spec that the inventory was last given. They leave out the
// units that the organizer has removed, which the inventory keeps as blocked. The total counts tickets only, without
// add-ons such as parking.
func (inv *Inventory) VisibleCounts(spec *eventspec.Spec) (total holdfast.Counts,
	sections, tiers, allocations []holdfast.Counts) {
	bySection := inv.BySection()
	byTier := inv.ByTier()
	byAllocation := inv.BySpecAllocation()
	for z, units := range inv.geometry.removedUnits {
		uncount := func(c *Counts) { c[holdfast.Blocked] -= min(c[holdfast.Blocked], uint32(units)) }
		uncount(&bySection[z.section])
		uncount(&byTier[z.tier])
		if !spec.IsAddOn(z.section) {
			uncount(&byAllocation[z.allocation])
		}
	}
	var tickets Counts
	for i := range bySection {
		if !spec.IsAddOn(holdfast.SectionIndex(i)) {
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
