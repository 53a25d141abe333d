package personkeys

import (
	"math/rand/v2"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file remembers which holds have changed lately, so that a continuous backup need not copy all keys each time.

// recentChanges lists the holds whose keys were added or erased, oldest first. It is not stored.
type recentChanges struct {
	holds []holdfast.HoldID
	// first is the position of holds[0]. It starts at a random number, so that a position from before a restart, or from
	// another node, is out of range.
	first uint64
}

const (
	changesMax     = 1 << 17 // at this length the older half of recentChanges is dropped
	changesPerPart = 1024    // holds in one call of the callback of Export
)

func newRecentChanges() recentChanges { return recentChanges{first: 1 + rand.Uint64N(1<<63)} }

func (c *recentChanges) add(hold holdfast.HoldID) {
	if len(c.holds) == changesMax {
		c.holds = slices.Delete(c.holds, 0, changesMax/2)
		c.first = c.first + changesMax/2
	}
	c.holds = append(c.holds, hold)
}

// Export calls visit with batches of keys and erased holds, and returns a position. With the position of an earlier call
// as after, it visits only the holds that have changed since. With 0, or a position that is too old, it visits all.
// Changes during the call may be missed; the next call has them.
func (s *Store) Export(
	after uint64, visit func(keys []holdfast.PersonKey, erased []holdfast.HoldID) error,
) (position uint64, err error) {
	changed, position, known := s.index.changedAfter(after)
	if !known {
		return position, s.All(visit)
	}
	for holds := range slices.Chunk(changed, changesPerPart) {
		keys, erased, err := s.index.recordsOf(holds)
		if err == nil {
			err = visit(keys, erased)
		}
		if err != nil {
			return 0, err
		}
	}
	return position, nil
}

func (x *keyIndex) changedAfter(after uint64) (holds []holdfast.HoldID, position uint64, known bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	position = x.recent.first + uint64(len(x.recent.holds))
	if after < x.recent.first || after > position {
		return nil, position, false
	}
	return slices.Clone(x.recent.holds[after-x.recent.first:]), position, true
}

// recordsOf returns the keys that the holds have now, and those of the holds that are erased.
func (x *keyIndex) recordsOf(holds []holdfast.HoldID) (keys []holdfast.PersonKey, erased []holdfast.HoldID, _ error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, hold := range holds {
		stored, gone, err := x.find(hold)
		if err != nil {
			return nil, nil, err
		} else if gone {
			erased = append(erased, hold)
		}
		for _, k := range stored {
			keys = append(keys, k.PersonKey)
		}
	}
	return keys, erased, nil
}
