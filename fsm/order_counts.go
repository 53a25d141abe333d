package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/orderindex"
)

// This file says what the daily sales and the cash report count. They count purchases: an exchange is neither another order nor a
// refund, and a ticket that was sold elsewhere is no sale. At cluster version 1 they counted every order and every ticket.

func (s *state) countsEveryOrder() bool { return s.clusterVersion < 2 }

// countsOfSale is countsOf for an order's first sale, which counts the order too. A payment after a failed one is a sale again.
func (s *state) countsOfSale(o *orderRecord, sale *entryRecord) orderindex.Sum {
	counts := s.countsOf(o, sale)
	if s.isEmptyOrder(o) {
		return counts
	}
	if s.countsEveryOrder() || o.Kind != holdfast.SoldElsewhere && (s.beginsPurchase(o) || s.isOfBasket(o)) {
		counts.Orders = 1
	}
	return counts
}

// countsOf returns a sum that has only the tickets of one of an order's ledger entries.
func (s *state) countsOf(o *orderRecord, entry *entryRecord) (counts orderindex.Sum) {
	countsAll := s.countsEveryOrder()
	if s.isEmptyOrder(o) || !countsAll && (o.Kind == holdfast.SoldElsewhere || entry.Kind == holdfast.LedgerExchange) {
		return counts
	}
	isSale := entry.Kind == holdfast.LedgerSale
	for index, t := range s.ticketsOf(o) {
		switch {
		case t.AddOn || !entry.Tickets.has(index):
		case !isSale:
			counts.TicketsBack++
		case countsAll || t.Continues == 0:
			counts.Tickets++
		}
	}
	return counts
}

func (s *state) beginsPurchase(o *orderRecord) bool {
	return o.Purchase == 0 || s.orders.At(s.purchases.At(o.Purchase).First).Hold == o.Hold
}

// recountSums replaces those sums of the events that were counted at cluster version 1. The keys of the sums stay the same.
func (s *state) recountSums() {
	x := new(orderindex.New())
	for e := range s.eachEvent {
		for _, o := range s.ordersOf(e) {
			if o.Kind == holdfast.SoldElsewhere || o.Purchase != 0 && s.purchases.At(o.Purchase).Changes != 0 {
				s.indexSums(x, e)
				break
			}
		}
	}
	s.orderIndex.Add(x)
}
