package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file has the record of a purchase. purchase_change.go adds orders to it, and purchase_funds.go says whose money
// each of them has.

// purchaseRecord is what one buyer has bought in a sale and in all its changes, such as exchanges. It has what is true of
// the whole: the buyer, the cards and the money. Each of its orders is one sale for one date, with tickets and a ledger.
//
// Every order belongs to exactly one purchase, for good. The orders are for dates of one show, so they enter and leave
// memory together, and their slots rise in the order of sale. A record that equals defaultPurchase need not be stored.
// So the slots of purchases differ between replicas, and no result may depend on them.
type purchaseRecord struct {
	EmailHash holdfast.EmailHash // keyed hash of the buyer's email address, or zero
	// Traits are those of the buyer at the first sale, with the first card that has paid for tickets. A corrected address
	// does not change them.
	Traits     holdfast.Traits
	OtherCards container.Chain[holdfast.Trait] // further cards that have paid for tickets, each once

	First    orderSlot                     // its id and its code are those of the purchase
	Changes  container.Chain[changeRecord] // one for each later order
	Pending  pendingSlot                   // the change that is still a hold; 0: none
	FeeOrder orderSlot                     // the order that carries the fee per order: see passesOrderFee

	Credits container.Chain[creditRecord]
	Refunds container.Chain[refundRecord]

	Notes    container.Chain[noteRecord]
	Metadata metadataRecord

	ConsentWithdrawnMs int64 // see holdfast.Order.ConsentWithdrawnAt

	// TicketVersion starts at 0, and increases when the buyer's email address is corrected. Order links depend on it, and
	// the buyer's tickets get new versions, so the links and codes that were emailed to the old address stop working.
	TicketVersion uint16
	EmailRound    uint16 // see holdfast.Order; it wraps around
	EmailFailed   bool
	ChangeHolds   uint8 // how often the buyer has held seats for a change
}

// defaultPurchase returns the purchase of a single order with an unknown buyer and no refunds.
func defaultPurchase(first orderSlot) purchaseRecord {
	return purchaseRecord{First: first, FeeOrder: first}
}

// purchaseOf returns the purchase that an order belongs to.
func (s *state) purchaseOf(o *orderRecord) purchaseRecord {
	if o.Purchase == 0 {
		return defaultPurchase(s.slotOf(o))
	}
	return *s.purchases.At(o.Purchase)
}

// beginPurchase returns orderRecord.Purchase for the next order, which must be for the date e.
func (m *Machine) beginPurchase(e *event, address holdfast.EmailHash, traits holdfast.Traits) purchaseSlot {
	p := defaultPurchase(m.nextOrderSlot())
	p.EmailHash = address
	p.Traits = traits
	if p == defaultPurchase(p.First) {
		return 0
	}
	slot := m.state.purchases.Add(p)
	e.purchasesByTrait.add(slot, &traits)
	return slot
}

// storePurchase returns the slot of an order's purchase, creating the record if needed.
func (s *state) storePurchase(order orderSlot) purchaseSlot {
	if s.orders.At(order).Purchase == 0 {
		s.orders.Edit(order).Purchase = s.purchases.Add(defaultPurchase(order))
	}
	return s.orders.At(order).Purchase
}

// editPurchase returns an order's purchase for writing. The pointer is valid until the next purchase is stored. The call
// counts as a change of that order. If the other orders show what is written, call purchaseChanged too.
func (m *Machine) editPurchase(order orderSlot) *purchaseRecord {
	m.orderChanged(order)
	return m.state.purchases.Edit(m.state.storePurchase(order))
}

// purchaseChanged puts all orders of an order's purchase into the feed, and updates what waits for staff.
func (m *Machine) purchaseChanged(order orderSlot) {
	for _, each := range m.state.ordersOfPurchase(m.state.orders.At(order)) {
		m.orderChanged(each)
		m.updateAttention(each)
	}
}

// ordersOfPurchase returns the slots of all orders of an order's purchase, oldest first.
func (s *state) ordersOfPurchase(o *orderRecord) (slots []orderSlot) {
	p := s.purchaseOf(o)
	for c := range s.changes.Backward(p.Changes) {
		slots = append(slots, c.Order)
	}
	slots = append(slots, p.First)
	slices.Reverse(slots)
	return slots
}

// isSamePurchase reports whether two orders belong to one purchase.
func (s *state) isSamePurchase(a, b orderSlot) bool {
	return s.purchaseOf(s.orders.At(a)).First == s.purchaseOf(s.orders.At(b)).First
}

// ticketsInPurchase counts the tickets that have a seat and count against the limits of e. It leaves out the order `except`, which may be 0.
func (s *state) ticketsInPurchase(e *event, p *purchaseRecord, except orderSlot) (tickets uint32) {
	count := func(order orderSlot) {
		h := s.holds.At(s.orders.At(order).Hold)
		if order != except && e.countsTicketsOf(s.events[h.Event]) {
			tickets += s.events[h.Event].ticketCount(h)
		}
	}
	count(p.First)
	for c := range s.changes.Backward(p.Changes) {
		if c.SeasonTicket == 0 { // a detached game is no further ticket
			count(c.Order)
		}
	}
	return tickets
}

// exchangedLines returns what leaves an order if some of its open tickets are exchanged: see passesOrderFee.
func (s *state) exchangedLines(order orderSlot, tickets ticketSet) refundLines {
	return refundLines{order: order, tickets: tickets, orderFee: !tickets.isEmpty() && tickets == s.openTickets(s.orders.At(order))}
}

// passesOrderFee reports whether an exchange takes the fee per order along to its new order. leaving is what the old
// order gives up. A purchase pays that fee once, and it moves with the last ticket of the order that carries it.
func (s *state) passesOrderFee(order orderSlot, leaving *refundPlan) bool {
	return s.purchaseOf(s.orders.At(order)).FeeOrder == order && leaving.entry.OrderFee
}

// isWithoutFees reports whether an order's purchase cost something and had no fees, as when staff waived them, or
// has had them refunded. Its changes then have none either.
func (s *state) isWithoutFees(o *orderRecord) bool {
	for _, order := range s.ordersOfPurchase(o) {
		if s.detailsOf(s.orders.At(order)).FeesRefunded {
			return true
		}
	}
	first := s.orders.At(s.purchaseOf(o).First)
	sold := s.detailsOf(first).Quote
	for _, order := range s.restOfBasket(first) {
		other := s.detailsOf(s.orders.At(order)).Quote
		sold.FeeMinor += other.FeeMinor
		sold.TotalMinor += other.TotalMinor
	}
	return sold.FeeMinor == 0 && sold.TotalMinor > sold.DonationMinor
}

// linkViews says how the other orders of its purchase relate to an order, oldest first. A pending change of the order
// comes last.
func (s *state) linkViews(o *orderRecord) (views []holdfast.OrderLink) {
	p := s.purchaseOf(o)
	if p.Changes == 0 && p.Pending == 0 {
		return nil
	}
	own := s.slotOf(o)
	madeOwn := s.changeThatMade(o)
	for _, madeOther := range slices.Insert(s.changes.Values(p.Changes), 0, changeRecord{Order: p.First}) {
		slot := madeOther.Order
		other := s.orders.At(slot)
		v := holdfast.OrderLink{Relation: holdfast.Relative, Event: s.eventOf(other).id, Order: s.idOf(other),
			Code: other.Code, At: holdfast.WallTime(max(o.SoldAtMs, other.SoldAtMs))}
		switch {
		case slot == own:
			continue
		case madeOwn.Origin == slot:
			v.Relation = holdfast.Origin
			v.Tickets = madeOwn.Tickets.numbers()
			v.SoldTogether = madeOwn.IsOfBasket
		case madeOther.Origin == own:
			v.Relation = holdfast.Successor
			v.Tickets = madeOther.Tickets.numbers()
			v.SoldTogether = madeOther.IsOfBasket
		}
		views = append(views, v)
	}
	if p.Pending == 0 || s.pending.At(p.Pending).Origin != own {
		return views
	}
	pending := s.pending.At(p.Pending)
	h := s.holds.At(pending.Hold)
	return append(views, holdfast.OrderLink{Relation: holdfast.PendingChange, Event: s.events[h.Event].id,
		Order: h.ID.Order(), Tickets: pending.Tickets.numbers(), At: holdfast.WallTime(pending.AtMs)})
}
