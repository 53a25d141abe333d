package fsm

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file stores baskets in snapshots, and validates them.

func (s *state) basketsField(c *wire.Codec, n wire.Number) {
	container.SlabField(c, n, &s.baskets, (*basketRecord).fields)
}

func (r *basketRecord) fields(c *wire.Codec) {
	c.Fixed(1, r.Hold[:])
	c.Fixed(2, r.First[:])
	c.Fixed(3, r.Next[:])
	quoteField(c, 4, &r.Quote)
	wire.Uint(c, 5, &r.Event)
}

// validateBaskets checks that the records form lists of at least two unsold holds of one show. Holds must be valid.
func (s *state) validateBaskets() error {
	if s.baskets.Len() == 0 {
		return nil
	}
	records := map[holdfast.HoldID]*basketRecord{} // it is only looked up
	for _, r := range s.baskets.All() {
		records[r.Hold] = r
	}
	held := 0
	for _, h := range s.holds.All() {
		if r := records[h.ID]; r != nil && r.Event == h.Event && h.State != holdfast.HoldSold {
			held++
		}
	}
	if held != s.baskets.Len() || held != len(records) {
		return fmt.Errorf("baskets have %d holds, but only %d of those are open", s.baskets.Len(), held)
	}
	listed := 0
	for _, first := range s.baskets.All() {
		if first.Hold != first.First {
			continue
		}
		for id := first.Hold; !id.IsZero(); id = records[id].Next {
			listed++
			r := records[id]
			isOfList := r != nil && r.First == first.Hold && listed <= held && !first.Next.IsZero()
			if !isOfList || s.events[r.Event].spec.ShowKey() != s.events[first.Event].spec.ShowKey() {
				return fmt.Errorf("the basket of %s has the invalid hold %s", first.Hold, id)
			}
		}
	}
	if listed != held {
		return fmt.Errorf("baskets have %d holds, but list %d", held, listed)
	}
	return nil
}
