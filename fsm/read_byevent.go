package fsm

import (
	"iter"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file finds the records of one event without looking at those of the others, so that a read costs the same whatever
// else the shard holds. These indexes are part of the state, so that a StateView can use them. Snapshots do not store them:
// see machine_derived.go.

// ordersOf yields the orders of an event with their slots, in the order of sale.
func (s *state) ordersOf(e *event) iter.Seq2[orderSlot, *orderRecord] {
	return container.Each(&s.orders, e.orders)
}

// paymentsOf yields the payments of an event, in the order of their slots.
func (s *state) paymentsOf(e *event) iter.Seq2[paymentSlot, *paymentRecord] {
	return container.Each(&s.payments, s.paymentLists.Slots(e.payments))
}

// effectsOf yields the effects of an event, in the order of their slots.
func (s *state) effectsOf(e *event) iter.Seq2[effectSlot, *effectRecord] {
	return container.Each(&s.effects, s.effectLists.Slots(e.effects))
}

// unsoldHoldsOf yields the holds of an event that are not sold. It looks at each of the event's units, because a list of
// holds would slow down every claim.
func (s *state) unsoldHoldsOf(e *event) iter.Seq[*holdRecord] {
	return func(yield func(*holdRecord) bool) {
		for unit := range holdfast.SeatIndex(e.units.Len()) {
			if state := e.units.State(unit); state != holdfast.Held && state != holdfast.Paying || e.units.IsMarked(unit) {
				continue
			}
			h := s.holds.At(e.units.Owner(unit))
			if h.FirstUnit == unit && h.State != holdfast.HoldSold && !h.ID.IsReservation() && !yield(h) {
				return
			}
		}
		for _, slot := range s.holdsWithoutUnits(e) {
			if !yield(s.holds.At(slot)) {
				return
			}
		}
	}
}

// hasPersonAt reports whether a slot has the personal data of this hold or transfer. The slot comes from the field Person of an
// order or a transfer, which is not cleared when the data is erased.
func (s *state) hasPersonAt(slot personSlot, id holdfast.HoldID) bool {
	return s.persons.Has(slot) && s.persons.At(slot).Hold == id
}

// personAt returns the encrypted personal data in a slot if hasPersonAt, and otherwise nil.
func (s *state) personAt(slot personSlot, id holdfast.HoldID) []byte {
	if !s.hasPersonAt(slot, id) {
		return nil
	}
	p := s.persons.At(slot)
	return readChunks(&s.chunks, p.First, int(p.Bytes), nil)
}

// hasBuyer reports whether the purchase of an order has personal data.
func (s *state) hasBuyer(o *orderRecord) bool {
	first := s.orders.At(s.purchaseOf(o).First)
	return s.hasPersonAt(first.Person, s.idOf(first).Hold())
}

// buyerOf returns the encrypted personal data of the purchase of an order, or nil if there is none.
func (s *state) buyerOf(o *orderRecord) []byte {
	first := s.orders.At(s.purchaseOf(o).First)
	return s.personAt(first.Person, s.idOf(first).Hold())
}

// holdersAmong returns the friends who hold these tickets of an order, unless they are erased.
func (s *state) holdersAmong(o *orderRecord, tickets []holdfast.Ticket) (holders []query.Holder) {
	for _, t := range tickets {
		if t.Holder.IsZero() {
			continue
		}
		if holder := s.holderOf(o, t.Holder); holder != nil {
			holders = append(holders, query.Holder{Transfer: t.Holder, Person: holder})
		}
	}
	return holders
}

// holderOf returns the encrypted personal data of the friend in one of an order's transfers, or nil if there is none.
func (s *state) holderOf(o *orderRecord, id holdfast.TransferID) []byte {
	details := s.detailsOf(o)
	slot := s.findTransfer(&details, func(x *transferRecord) bool { return x.ID == id })
	if slot == 0 {
		return nil
	}
	return s.personAt(s.transfers.At(slot).Person, id.Hold())
}
