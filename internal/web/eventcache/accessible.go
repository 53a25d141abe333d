package eventcache

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// accessibleCounts counts wheelchair spaces and companion seats, and the ordinary seats that decide when they go on
// general sale. Visitors see them as available exactly when the shard sells them to everyone.
type accessibleCounts struct {
	spec            *eventspec.Spec
	seats           map[sectionTier]*holdfast.Counts // the accessible seats; nil if the event has none
	house           holdfast.Counts                  // the ordinary seats, like the two fields below
	sections, tiers []holdfast.Counts
}

type sectionTier struct {
	section holdfast.SectionIndex
	tier    holdfast.TierIndex
}

func newAccessibleCounts(spec *eventspec.Spec) accessibleCounts {
	if spec.Accessible.Allocation == holdfast.Public {
		return accessibleCounts{}
	}
	return accessibleCounts{spec: spec, seats: map[sectionTier]*holdfast.Counts{},
		sections: make([]holdfast.Counts, len(spec.Sections)), tiers: make([]holdfast.Counts, len(spec.Tiers))}
}

// add adds delta to the count of a seat's state. The seat must be in g.
func (a *accessibleCounts) add(g *Geometry, seat holdfast.SeatIndex, state holdfast.SeatState, delta int) {
	if a.seats == nil {
		return
	}
	switch section, tier, _ := g.SectionAndTier(seat); {
	case g.isAccessible(seat):
		key := sectionTier{section, tier}
		if a.seats[key] == nil {
			a.seats[key] = &holdfast.Counts{}
		}
		addTo(a.seats[key], state, delta)
	case !g.keptBack[seat] && !a.spec.Tiers[tier].AddOn:
		addTo(&a.house, state, delta)
		addTo(&a.sections[section], state, delta)
		addTo(&a.tiers[tier], state, delta)
	}
}

// addReleased corrects counts by section and by tier, which list every unsold accessible seat as blocked, for the seats
// that are on general sale. Either may be nil.
func (a *accessibleCounts) addReleased(sections, tiers []holdfast.Counts) {
	unblock := func(counts []holdfast.Counts, i int, n *holdfast.Counts) {
		if i < len(counts) {
			counts[i].Available += n.Available
			counts[i].Held += n.Held
			counts[i].Paying += n.Paying
			counts[i].Blocked -= n.Available + n.Held + n.Paying
		}
	}
	for key, n := range a.seats {
		if a.spec.Accessible.Released(a.house, a.sections[key.section], a.tiers[key.tier]) {
			unblock(sections, int(key.section), n)
			unblock(tiers, int(key.tier), n)
		}
	}
}
