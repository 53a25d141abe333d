package fsm

import (
	"unique"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// waitlistSummary is what offerUnits reads of an entry that it passes over. A pass through a full waitlist mostly waits for
// memory, and a summary has a quarter of an entry's size.
type waitlistSummary struct {
	wish     unique.Handle[waitlistWish]
	network  holdfast.Trait
	queue    queueID
	position holdfast.QueuePosition
	count    uint8
}

func (r *waitlistEntry) summary() waitlistSummary {
	return waitlistSummary{wish: unique.Make(r.waitlistWish), network: r.Traits[holdfast.Network], queue: r.Queue,
		position: r.Position, count: r.Count}
}

// wishSet is a set of the wishes of summaries.
type wishSet map[unique.Handle[waitlistWish]]bool

// waitlistSummaries has the summary of each waitlist entry, by its slot. That of a free slot means nothing.
type waitlistSummaries []waitlistSummary

func (s *waitlistSummaries) set(slot waitlistSlot, entry *waitlistEntry) {
	if missing := int(slot) + 1 - len(*s); missing > 0 {
		*s = append(*s, make(waitlistSummaries, missing)...)
	}
	(*s)[slot] = entry.summary()
}

// describe reports whether each waitlist entry of a state has its summary.
func (s waitlistSummaries) describe(of *state) bool {
	for slot, entry := range of.waitlist.All() {
		if int(slot) >= len(s) || s[slot] != entry.summary() {
			return false
		}
	}
	return true
}
