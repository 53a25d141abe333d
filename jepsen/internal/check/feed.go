package check

import (
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// Feeds checks the streams of seat changes that watchers received, to detect missing, duplicated and reordered changes.
// Each watcher's revision must never decrease, and must reach the final revision. At any one revision, all watchers,
// all reads and the final state must show the same seat states. A stream may merge several changes of the same seat.
func Feeds(h *history.History) (found []Violation) {
	grows := slices.ContainsFunc(h.Operations, func(o history.Operation) bool {
		return o.EventChange != nil && len(o.EventChange.Added) > 0
	})
	f := feedChecker{
		eventGrows:  grows,
		units:       len(h.Final.Seats),
		seed:        maphash.MakeSeed(),
		stateHashes: map[holdfast.Revision]uint64{},
		watchers:    map[int]*watcherState{},
	}
	f.compare("the end", h.Final.Revision, h.Final.Seats)
	for i := range h.Changes {
		f.apply(&h.Changes[i])
	}
	for _, s := range h.FullReads {
		f.compare(fmt.Sprintf("a read of client %d (stale: %v)", s.Client, s.Stale), s.Revision, s.States)
	}
	for number, w := range f.watchers {
		// Each watcher must reach the revision of the final state. A later revision is allowed too, because holds can
		// expire after the final state was read.
		if w.revision < h.Final.Revision {
			f.found = append(f.found, Violation{
				"feed",
				fmt.Sprintf("watcher %d reached revision %d, the final one is %d",
					number, w.revision, h.Final.Revision),
			})
		}
	}
	return f.found
}

type feedChecker struct {
	seed        maphash.Seed
	stateHashes map[holdfast.Revision]uint64 // hash of the seats' states at a revision
	watchers    map[int]*watcherState
	found       []Violation
	// eventGrows is true if seats are added to the event during the run. Watchers learn of a new seat only when its
	// state changes, so until then the checker treats it as available.
	eventGrows bool
	units      int // number of units in the final state
}

// watcherState is one watcher's copy of the seat states, built from the changes that it has received.
type watcherState struct {
	revision holdfast.Revision
	states   []holdfast.SeatState
}

func (f *feedChecker) addViolation(format string, args ...any) {
	f.found = append(f.found, Violation{"feed", fmt.Sprintf(format, args...)})
}

func (f *feedChecker) apply(c *history.Change) {
	w := f.watchers[c.Watcher]
	if w == nil {
		w = &watcherState{}
		f.watchers[c.Watcher] = w
	}
	// Forget the watcher's earlier state when it starts a new subscription. The new subscription may be served by a
	// node that is further behind, and so start at a lower revision.
	if c.First {
		*w = watcherState{}
	}
	if w.states == nil && !c.Full {
		f.addViolation("watcher %d received changes before a full state", c.Watcher)
		return
	}
	who := fmt.Sprintf("watcher %d", c.Watcher)
	if c.Full {
		w.states = slices.Clone(c.States)
	}
	switch {
	case c.Revision < w.revision:
		f.addViolation("%s was at revision %d and received %d", who, w.revision, c.Revision)
	case !c.Full && c.Revision-w.revision < holdfast.Revision(len(c.Seats)):
		f.addViolation("%s received %[4]d changes between revisions %[2]d and %[3]d",
			who, w.revision, c.Revision, len(c.Seats))
	}
	if !c.Full {
		for i, s := range c.Seats {
			if more := int(s) + 1 - len(w.states); f.eventGrows && more > 0 && int(s) < f.units {
				w.states = append(w.states, make([]holdfast.SeatState, more)...)
			}
			if int(s) < len(w.states) {
				w.states[s] = c.States[i]
			}
		}
	}
	w.revision = c.Revision
	f.compare(who, c.Revision, w.states)
}

// compare checks that the given seat states equal the states that other watchers and other read requests saw at the
// same revision.
func (f *feedChecker) compare(who string, at holdfast.Revision, states []holdfast.SeatState) {
	if at == 0 {
		return // revision 0 means that no state was recorded, so there is nothing to compare
	}
	for f.eventGrows && len(states) > 0 && states[len(states)-1] == holdfast.Available {
		states = states[:len(states)-1]
	}
	bytes := make([]byte, len(states))
	for i, s := range states {
		bytes[i] = byte(s)
	}
	sum := maphash.Bytes(f.seed, bytes)
	if before, known := f.stateHashes[at]; known && before != sum {
		f.addViolation("%s has different seats at revision %d than others", who, at)
		return
	}
	f.stateHashes[at] = sum
}
