package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file lists the payment links and bank transfers that staff can search for, because they have no order yet.

func answerOpenPayments(m *Machine, c *query.Call, q query.OpenPaymentsRequest) (page []query.OpenPayment, _ error) {
	var events []*event
	for e := range m.state.eachEvent {
		isLeft := q.After.Event == 0 || e.id <= q.After.Event
		if len(e.Expected) > 0 && isLeft && (q.Organization == "" || q.Organization == e.spec.Organization) {
			events = append(events, e)
		}
	}
	slices.SortFunc(events, func(a, b *event) int { return cmp.Compare(b.id, a.id) })
	for _, e := range events {
		expected := e.Expected
		if e.id == q.After.Event {
			expected = expected[:min(uint32(len(expected)), q.After.Position)]
		}
		for position, x := range slices.Backward(expected) {
			if x.hasEnded() || x.isUnconfirmed() || x.Changes != (holdfast.OrderID{}) {
				continue
			}
			page = append(page, query.OpenPayment{Place: query.PaymentPlace{Event: e.id, Position: uint32(position)},
				Event: m.eventWithOrders(e.id), Title: e.spec.Title, Link: m.expectedView(c, e, x),
				Reference: x.Reference, Recipient: x.Recipient})
			if len(page) == query.OpenPaymentsMax {
				return page, nil
			}
		}
	}
	return page, nil
}
