package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file numbers the changes of an event's orders, and lists orders page by page.
//
// An order stores the number of its latest change, so the numbers survive whatever the order survives: a failover, a
// move to another shard, offloading. A number is at least the wall clock in microseconds. So after a restore from a
// backup, new changes still come after the cursors that readers got before it.

// orderChanged gives an order the event's next change number. It does nothing if order is 0.
func (m *Machine) orderChanged(order uint32) {
	if order == 0 {
		return
	}
	o := m.state.orders.Edit(order)
	e := m.state.events[m.state.holds.At(o.Hold).Event]
	e.lastOrderChange = max(e.lastOrderChange+1, uint64(m.state.wallMs)*1000)
	o.Change = e.lastOrderChange
}

// editPayment returns a writable pointer to a payment, and counts that as a change of its order.
func (m *Machine) editPayment(slot uint32) *paymentRecord {
	m.orderChanged(m.state.payments.At(slot).Order)
	return m.state.payments.Edit(slot)
}

// personChanged counts a change of a hold's personal data as a change of its order, if it has one.
func (m *Machine) personChanged(hold holdfast.HoldID, how holdfast.HistoryKind) {
	if slot := m.findHold(hold); slot != 0 && m.state.holds.At(slot).State == holdfast.HoldSold {
		m.orderChanged(m.state.holds.At(slot).Order)
		m.addHistory(m.state.holds.At(slot).Order, historyRecord{Kind: how})
	}
}

// OrderFeed returns one page of an event's orders, with their buyers' encrypted data. ok is false if the event has no order
// q.AfterOrder. The callback `step` runs for each record scanned, so that the caller can throttle the scan.
func (sv *StateView) OrderFeed(id holdfast.EventID, q query.FeedRequest, step func()) (page query.FeedPage, ok bool) {
	s := &sv.state
	e := sv.event(id)
	if e == nil || q.ByChange && q.AfterChange >= e.lastOrderChange {
		return page, e != nil
	}
	limit := int(min(q.Limit, query.FeedOrdersMax))
	var slots []uint32
	ok = q.AfterOrder == holdfast.OrderID{}
	for slot, o := range s.ordersOf(e) {
		step()
		switch {
		case !ok:
			ok = s.holds.At(o.Hold).ID.Order() == q.AfterOrder
		case o.Change > q.AfterChange:
			slots = append(slots, slot)
		}
		if !q.ByChange && len(slots) > limit {
			break
		}
	}
	if q.ByChange {
		slices.SortFunc(slots, func(a, b uint32) int {
			return cmp.Compare(s.orders.At(a).Change, s.orders.At(b).Change)
		})
	}
	page.More = len(slots) > limit
	for _, slot := range slots[:min(len(slots), limit)] {
		o := s.orders.At(slot)
		page.Orders = append(page.Orders, s.orderView(slot))
		page.Changes = append(page.Changes, o.Change)
		page.Persons = append(page.Persons, s.buyerOf(o))
	}
	return page, ok
}

func answerOrderFeed(sv *StateView, c *query.Call, q query.FeedRequest) (query.FeedPage, error) {
	page, ok := sv.OrderFeed(c.Event, q, c.Pause)
	if !ok {
		return page, &holdfast.Error{Kind: holdfast.Invalid, Field: "cursor", Message: "it is not from this list"}
	}
	return page, nil
}
