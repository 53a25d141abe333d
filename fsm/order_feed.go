package fsm

import (
	"cmp"
	"iter"
	"slices"
	"sort"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/orderindex"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file numbers the changes of orders, and lists an event's orders page by page.
//
// An order stores the number of its latest change, so the numbers survive whatever the order survives: a failover, a
// migration to another shard, offloading. A number is at least the wall clock in microseconds. So after a restore from a
// backup, new changes still come after the cursors that readers got before it.

// orderChange is an entry of event.changes. It is outdated once its order has another number.
type orderChange struct {
	number   uint64
	position uint32 // of the order in event.orders
}

// nextChange returns a number that is higher than all that the shard has given out.
func (s *state) nextChange() uint64 {
	s.orderIndex.LastChange = max(s.orderIndex.LastChange+1, uint64(s.wallMs)*1000)
	return s.orderIndex.LastChange
}

// orderChanged gives an order the shard's next change number. It does nothing if order is 0, or if the order got a number
// in the same log entry, which no reader can have seen yet.
func (m *Machine) orderChanged(order orderSlot) {
	s := &m.state
	if order == 0 || s.orders.At(order).Change > m.changeBeforeEntry {
		return
	}
	e, name := s.orderIn(order)
	o := s.orders.Edit(order)
	if o.Change != 0 {
		s.orderIndex.RemoveChange(e.spec.Organization, orderindex.Change{Number: o.Change, Order: name})
	}
	o.Change = s.nextChange()
	s.orderIndex.AddChange(e.spec.Organization, orderindex.Change{Number: o.Change, Order: name})
	e.changes = append(e.changes, orderChange{o.Change, name.Position})
	if len(e.changes) > 2*len(e.orders) {
		e.changes = slices.Collect(s.changesAfter(e, 0))
	}
}

// changesAfter yields the latest change of each order of an event, if its number is higher than the given one.
func (s *state) changesAfter(e *event, number uint64) iter.Seq[orderChange] {
	return func(yield func(orderChange) bool) {
		first := sort.Search(len(e.changes), func(i int) bool { return e.changes[i].number > number })
		for _, change := range e.changes[first:] {
			if s.orders.At(e.orders[change.position]).Change == change.number && !yield(change) {
				return
			}
		}
	}
}

// sortedChanges computes event.changes from the orders.
func (s *state) sortedChanges(e *event) (changes []orderChange) {
	for position, slot := range e.orders {
		changes = append(changes, orderChange{s.orders.At(slot).Change, uint32(position)})
	}
	slices.SortStableFunc(changes, func(a, b orderChange) int { return cmp.Compare(a.number, b.number) })
	return changes
}

// editPayment returns a writable pointer to a payment, and counts that as a change of its order.
func (m *Machine) editPayment(slot paymentSlot) *paymentRecord {
	m.orderChanged(m.state.payments.At(slot).Order)
	return m.state.payments.Edit(slot)
}

// OrderFeed returns one page of an event's orders, with their buyers' encrypted data. The callback `step` runs for each
// order, so that the caller can throttle the read.
func (sv *StateView) OrderFeed(id holdfast.EventID, q query.FeedRequest, step func()) (page query.FeedPage) {
	s := &sv.state
	e, view := sv.ordersToRead(id, q.Season)
	if e == nil {
		return page
	}
	isFiltered := q.Filter != query.OrderFilter{}
	compared := 0
	for position := range s.positionsFor(e, q) {
		o := s.orders.At(e.orders[position])
		matches := !isFiltered || s.matchesFilter(o, q.Filter)
		isFull := len(page.Orders) == int(min(q.Limit, query.FeedOrdersMax))
		page.More = matches && isFull || compared == query.FilteredOrdersMax
		if page.More {
			break
		}
		step()
		compared++
		if isFiltered {
			page.LastOrder = s.idOf(o)
			page.LastChange = o.Change
		}
		if !matches {
			continue
		}
		order := view(e.orders[position])
		page.Orders = append(page.Orders, order)
		page.Holders = append(page.Holders, s.holdersAmong(o, order.Tickets)...)
		page.Changes = append(page.Changes, o.Change)
		page.Persons = append(page.Persons, s.buyerOf(o))
	}
	return page
}

// matchesFilter computes only the parts of an order's view that the filter needs.
func (s *state) matchesFilter(o *orderRecord, f query.OrderFilter) bool {
	part := holdfast.Order{SoldAt: holdfast.WallTime(o.SoldAtMs)}
	if f.MetadataKey != "" {
		part.Metadata = s.metadataIn(s.purchaseOf(o).Metadata)
	}
	if f.Status != 0 {
		details := s.detailsOf(o)
		balance := s.balanceOf(o, &details, s.refundViews(o))
		part.Status = s.statusOf(o, &details, &balance)
	}
	return f.Matches(&part)
}

// soldBefore counts the orders of an event that were sold before a time. They are its first ones, because the shard's wall
// clock never goes back.
func (s *state) soldBefore(e *event, unixMs int64) uint32 {
	return uint32(sort.Search(len(e.orders), func(i int) bool { return s.orders.At(e.orders[i]).SoldAtMs >= unixMs }))
}

// positionsFor yields the positions in e.orders that a request asks for. It ends before one that does not exist.
func (s *state) positionsFor(e *event, q query.FeedRequest) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		count := uint32(len(e.orders))
		switch {
		case q.ByChange:
			for change := range s.changesAfter(e, q.AfterChange) {
				if !yield(change.position) {
					return
				}
			}
		case len(q.Positions) > 0:
			for _, position := range q.Positions {
				if position >= count || !yield(position) {
					return
				}
			}
		default:
			if q.Filter.SoldBeforeMs != 0 {
				count = s.soldBefore(e, q.Filter.SoldBeforeMs)
			}
			for position := max(q.From, s.soldBefore(e, q.Filter.SoldFromMs)); position < count; position++ {
				if !yield(position) {
					return
				}
			}
		}
	}
}

func answerOrderFeed(sv *StateView, c *query.Call, q query.FeedRequest) (query.FeedPage, error) {
	return sv.OrderFeed(c.Event, q, c.Pause), nil
}

func answerOrderPosition(m *Machine, c *query.Call, q query.OrderRequest) (uint32, error) {
	_, hold, outcome := m.findOrder(c.Event, q.Order)
	if outcome != holdfast.OK {
		return 0, query.NotFound("order", q.Order)
	}
	_, name := m.state.orderIn(m.state.holds.At(hold).Order)
	return name.Position, nil
}
