package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file stores the changes of a purchase: the one that is pending, and those that have added an order.
// order_exchange.go decides whether a change is allowed, and what it costs.

// changeRecord says where a later order of a purchase has come from. It never changes.
type changeRecord struct {
	Tickets ticketSet // those of Origin that Order replaces; none if it only adds add-ons
	Order   orderSlot
	Origin  orderSlot // an earlier order of the purchase
	// SeasonTicket is set, and Tickets is not, if Order is one game of that ticket of Origin: see season_detach.go.
	SeasonTicket holdfast.TicketNumber

	// IsOfBasket says that Order was sold together with Origin, the first order. VoucherMinor is what the vouchers of that sale
	// have paid of it. See basket_sell.go.
	VoucherMinor int64
	IsOfBasket   bool

	// What staff have granted for Order, in this change or before it. The next exchange keeps it.
	StaffDiscountMinor int64 // without a waived difference
	GoodwillMinor      int64 // the part of the discount that stands for goodwill refunds: see keepGoodwill
	WithoutFees        bool
}

// pendingChange is a change whose new seats are held. It is deleted when that hold ends or is sold.
type pendingChange struct {
	AtMs    int64
	Tickets ticketSet // those of Origin that will end
	InPlace inPlaceTickets
	Hold    holdSlot
	Origin  orderSlot
	ByStaff bool // it was begun at the box office
}

// changeThatMade returns the change that has added an order to its purchase, or the zero value for the first order.
func (s *state) changeThatMade(o *orderRecord) changeRecord {
	for c := range s.changes.Backward(s.purchaseOf(o).Changes) {
		if c.Order == s.slotOf(o) {
			return *c
		}
	}
	return changeRecord{}
}

// hasRoomForChange reports whether an order's purchase can take another order.
func (s *state) hasRoomForChange(o *orderRecord) bool {
	return len(s.changes.Values(s.purchaseOf(o).Changes)) < s.linksPerOrderMax()
}

// fewLinks is holdfast.LinksPerOrderMax at cluster version 1.
const fewLinks = 15

// linksPerOrderMax returns how many orders a purchase can have beside its first.
func (s *state) linksPerOrderMax() int {
	if s.clusterVersion < 2 {
		return min(s.limits.LinksPerOrderMax, fewLinks)
	}
	return s.limits.LinksPerOrderMax
}

// hasChangeHoldsLeft reports whether the buyer of an order's purchase may hold seats for a change once more.
func (s *state) hasChangeHoldsLeft(o *orderRecord) bool {
	return int(s.purchaseOf(o).ChangeHolds) < s.limits.ChangeHoldsMax
}

// pendingChangeOf returns the change for which a hold was made, and false if there is none.
func (m *Machine) pendingChangeOf(hold holdfast.HoldID) (changeRequest, bool) {
	if !m.isForChange(hold) {
		return changeRequest{}, false
	}
	pending := m.state.pending.At(m.pendingChanges[hold])
	r := changeRequest{order: pending.Origin, tickets: pending.Tickets, inPlace: pending.InPlace, byStaff: pending.ByStaff}
	if link := m.state.paymentLinkOf(m.state.holds.At(pending.Hold)); link != nil {
		r.discount = link.Discount
	}
	return r, true
}

func (m *Machine) isForChange(hold holdfast.HoldID) bool {
	return len(m.pendingChanges) > 0 && m.pendingChanges[hold] != 0
}

// holdsWithoutUnits returns the holds of a date's pending changes that keep all their seats, so that no unit leads to them.
// They are sorted by id, because the slots of pending changes differ between replicas.
func (s *state) holdsWithoutUnits(e *event) (slots []holdSlot) {
	for _, c := range s.pending.All() {
		if h := s.holds.At(c.Hold); h.Event == e.index && h.UnitCount == 0 {
			slots = append(slots, c.Hold)
		}
	}
	slices.SortFunc(slots, func(a, b holdSlot) int { return slices.Compare(s.holds.At(a).ID[:], s.holds.At(b).ID[:]) })
	return slots
}

// beginChange makes a new hold that of a change, and ends the hold of the purchase's earlier one.
func (m *Machine) beginChange(hold holdfast.HoldID, r changeRequest) {
	m.releasePendingChange(r.order)
	slot := m.state.pending.Add(pendingChange{AtMs: m.state.wallMs, Tickets: r.tickets, Hold: m.findHold(hold),
		InPlace: r.inPlace, Origin: r.order, ByStaff: r.byStaff})
	m.editPurchase(r.order).Pending = slot
	m.pendingChanges[hold] = slot
	m.referToBuyer(hold, r.order)
}

// releasePendingChange ends the hold of the pending change of an order's purchase, if there is one.
func (m *Machine) releasePendingChange(order orderSlot) {
	if slot := m.state.purchaseOf(m.state.orders.At(order)).Pending; slot != 0 {
		m.endHold(m.state.pending.At(slot).Hold, holdfast.HoldReleased)
	}
}

// endChange deletes the pending change of a hold that ends or is sold, if it has one.
func (m *Machine) endChange(hold holdfast.HoldID) {
	if !m.isForChange(hold) {
		return
	}
	slot := m.pendingChanges[hold]
	m.editPurchase(m.state.pending.At(slot).Origin).Pending = 0
	m.state.pending.Remove(slot)
	delete(m.pendingChanges, hold)
}

// joinPurchase lists the new order of a change in its purchase, and gives it the money of the old tickets.
func (m *Machine) joinPurchase(order orderSlot, plan *changePlan) {
	p := m.editPurchase(order)
	m.state.changes.Append(&p.Changes, changeRecord{Tickets: plan.tickets, Order: order, Origin: plan.order, SeasonTicket: plan.seasonTicket,
		StaffDiscountMinor: plan.staffDiscountMinor, GoodwillMinor: plan.goodwillMinor, WithoutFees: plan.discount.WithoutFees})
	isFeeKept := plan.old.kept > 0 && plan.quote.TotalMinor == 0 // the new tickets are free, so the old order has the fee
	if m.state.passesOrderFee(plan.order, &plan.old) && !isFeeKept {
		p.FeeOrder = order
	}
	m.passFunds(plan.order, order, plan.credit)
	m.state.issueSale(order)
	m.state.indexSale(&m.state.orderIndex, m.state.orders.At(order))
	m.purchaseChanged(order)
}

// isChangeInPlace reports whether a hold is for a change in which seats stay. It looks at every pending change.
func (s *state) isChangeInPlace(hold holdSlot) bool {
	for _, c := range s.pending.All() {
		if c.Hold == hold {
			return !c.InPlace.Tickets.isEmpty()
		}
	}
	return false
}
