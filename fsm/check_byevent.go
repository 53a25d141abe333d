package fsm

import (
	"bytes"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// checkByEvent checks that the indexes of read_byevent.go find exactly what a scan of the whole shard finds.
func (c *checker) checkByEvent() {
	s := &c.state
	orders := map[eventIndex][]orderSlot{}
	for slot, o := range s.orders.All() {
		if !s.holds.Has(o.Hold) {
			continue // checkOrders reports it
		}
		h := s.holds.At(o.Hold)
		orders[h.Event] = append(orders[h.Event], slot)
		buyer, _ := c.Person(h.ID)
		c.require(bytes.Equal(s.buyerOf(o), buyer), RuleIndex, "the order in slot %d does not lead to its buyer", slot)
	}
	for slot, x := range s.transfers.All() {
		holder, _ := c.Person(x.ID.Hold())
		c.require(bytes.Equal(s.personAt(x.Person, x.ID.Hold()), holder), RuleIndex,
			"the transfer in slot %d does not lead to its holder", slot)
	}
	payments := map[eventIndex][]paymentSlot{}
	for slot, p := range s.payments.All() {
		payments[p.Event] = append(payments[p.Event], slot)
	}
	effects := map[eventIndex][]effectSlot{}
	for slot, x := range s.effects.All() {
		effects[x.Event] = append(effects[x.Event], slot)
	}
	c.checkShowIndexes()
	c.require(s.audit.IndexesAreRight(), RuleIndex, "the indexes of the audit log are wrong")
	for _, e := range s.events {
		c.require(slices.Equal(e.orders, orders[e.index]), RuleIndex, "%s has a wrong list of orders", e.id)
		c.require(slices.Equal(s.paymentLists.Slots(e.payments), payments[e.index]), RuleIndex,
			"%s has a wrong list of payments", e.id)
		c.require(slices.Equal(s.effectLists.Slots(e.effects), effects[e.index]), RuleIndex,
			"%s has a wrong list of effects", e.id)
	}
}

// checkShowIndexes checks the lists of each show's dates against the events.
func (c *checker) checkShowIndexes() {
	shows := c.state.datesByShow()
	c.require(maps.EqualFunc(c.datesByShow, shows, slices.Equal), RuleIndex, "the index of shows is wrong")
	maps.DeleteFunc(shows, func(_ eventspec.ShowKey, dates []holdfast.EventID) bool { return len(dates) == 1 })
	c.require(c.offloaded || maps.EqualFunc(c.state.shows, shows, slices.Equal), RuleIndex,
		"the table of shows with several dates is wrong")
}
