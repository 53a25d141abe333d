package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/invariant"
)

// This file links the orders of one purchase: the first, and all that changes have made of it. Each has a link to every
// other. Links name orders by id, and copy what a read needs to know of them, because each date is offloaded by itself. A
// command finds all of them in memory: see coldDatesFor.

// linkRecord is an order's link to another order: see holdfast.OrderLink.
type linkRecord struct {
	Order   holdfast.OrderID
	AtMs    int64
	Tickets ticketSet

	CreditMinor      int64 // what this order has got of the other's payments, when an exchange made it
	HeldMinor        int64 // what it still has of that
	ChargedBackMinor int64 // what chargebacks have taken of that, and not given back
	LentMinor        int64 // the other's HeldMinor

	Event    holdfast.EventID
	Code     holdfast.OrderCode
	Relation holdfast.Relation
	ByStaff  bool // of a pending change: it was begun at the box office

	payerFacts // set only if CreditMinor is
}

// payerFacts is what an order must know of another whose money it has got.
type payerFacts struct {
	Method      holdfast.PaymentMethod // by which refunds go back
	Suspends    bool                   // a dispute of the payment is open, or was lost
	RefundsWait bool
}

func (s *state) payerFactsOf(o *orderRecord) payerFacts {
	facts := payerFacts{Method: s.methodOf(o, new(s.detailsOf(o)))}
	if o.Payment != 0 {
		facts.Suspends = s.payments.At(o.Payment).suspendsTickets()
		facts.RefundsWait = s.payments.At(o.Payment).refundsWait()
	}
	return facts
}

func (s *state) eventOf(o *orderRecord) *event { return s.events[s.holds.At(o.Hold).Event] }

func (s *state) idOf(o *orderRecord) holdfast.OrderID { return s.holds.At(o.Hold).ID.Order() }

// orderID returns the id of the order in a slot; zero for the slot 0.
func (s *state) orderID(order orderSlot) holdfast.OrderID {
	if order == 0 {
		return holdfast.OrderID{}
	}
	return s.idOf(s.orders.At(order))
}

// orderSlot is the inverse of orderID. The order must be in memory.
func (m *Machine) orderSlot(id holdfast.OrderID) orderSlot {
	if id == (holdfast.OrderID{}) {
		return 0
	}
	hold := m.findHold(id.Hold())
	invariant.Require(hold != 0, "a linked order is not in memory")
	return m.state.holds.At(hold).Order
}

// linkTo returns the link to an order among some links, or the zero value.
func (s *state) linkTo(links container.Chain[linkRecord], id holdfast.OrderID) linkRecord {
	for link := range s.links.Backward(links) {
		if link.Order == id {
			return *link
		}
	}
	return linkRecord{}
}

// editLink returns an order's link to another, for writing. It must exist.
func (m *Machine) editLink(order orderSlot, to holdfast.OrderID) *linkRecord {
	return m.state.links.Edit(m.editDetails(order).Links, func(link *linkRecord) bool { return link.Order == to })
}

// linksOf returns the links of an order, oldest first, without that of a pending change.
func (s *state) linksOf(o *orderRecord) []linkRecord {
	return slices.DeleteFunc(s.links.Values(s.detailsOf(o).Links),
		func(link linkRecord) bool { return link.Relation == holdfast.PendingChange })
}

// linkedOrders returns the slots of the other orders of a purchase, oldest first.
func (m *Machine) linkedOrders(order orderSlot) (slots []orderSlot) {
	for _, link := range m.state.linksOf(m.state.orders.At(order)) {
		slots = append(slots, m.orderSlot(link.Order))
	}
	return slots
}

// linkedOrdersInMemory is linkedOrders without those of offloaded dates. order may be 0.
func (m *Machine) linkedOrdersInMemory(order orderSlot) (slots []orderSlot) {
	if order == 0 {
		return nil
	}
	for _, link := range m.state.linksOf(m.state.orders.At(order)) {
		if hold := m.findHold(link.Order.Hold()); hold != 0 {
			slots = append(slots, m.state.holds.At(hold).Order)
		}
	}
	return slots
}

// ordersPaidBy returns the slots of the linked orders that have got money of an order, oldest first. payer may be 0.
func (m *Machine) ordersPaidBy(payer orderSlot) []orderSlot {
	if payer == 0 {
		return nil
	}
	s := &m.state
	return slices.DeleteFunc(m.linkedOrders(payer), func(order orderSlot) bool {
		return s.linkTo(s.detailsOf(s.orders.At(order)).Links, s.orderID(payer)).CreditMinor == 0
	})
}

// sumLinks returns a record that has only the sums of the amounts of an order's links.
func (s *state) sumLinks(details *orderDetails) (sum linkRecord) {
	for link := range s.links.Backward(details.Links) {
		sum.CreditMinor += link.CreditMinor
		sum.HeldMinor += link.HeldMinor
		sum.LentMinor += link.LentMinor
	}
	return sum
}

// joinPurchase links a new order with the one whose change has made it, and with all of that one's linked orders.
func (m *Machine) joinPurchase(order, origin orderSlot, tickets ticketSet) {
	s := &m.state
	link := func(from, to orderSlot, relation holdfast.Relation, tickets ticketSet) {
		own := s.eventOf(s.orders.At(from))
		other := s.eventOf(s.orders.At(to))
		own.InShow.LinksToOtherDates = own.InShow.LinksToOtherDates || own != other
		s.links.Append(&m.editDetails(from).Links, linkRecord{Order: s.orderID(to), AtMs: s.wallMs, Tickets: tickets,
			Event: other.id, Code: s.orders.At(to).Code, Relation: relation})
	}
	for _, relative := range m.linkedOrders(origin) {
		link(relative, order, holdfast.Relative, 0)
		link(order, relative, holdfast.Relative, 0)
	}
	link(origin, order, holdfast.Successor, tickets)
	link(order, origin, holdfast.Origin, tickets)
}

// passFunds gives funds of an order to a new one that replaces its tickets.
func (m *Machine) passFunds(from, to orderSlot, funds []fund) {
	for _, f := range funds {
		m.changeHeld(from, f.payer, -f.minor)
		m.changeHeld(to, f.payer, f.minor)
		facts := m.state.payerFactsOf(m.state.orders.At(m.orderSlot(f.payer)))
		link := m.editLink(to, f.payer)
		link.CreditMinor = f.minor
		link.payerFacts = facts
	}
}

// changeHeld changes what an order has of a payer's money. An order's own fund follows from its value.
func (m *Machine) changeHeld(order orderSlot, payer holdfast.OrderID, minor int64) {
	if id := m.state.orderID(order); id != payer {
		m.editLink(order, payer).HeldMinor += minor
		m.editLink(m.orderSlot(payer), id).LentMinor += minor
	}
}

// sharePayerFacts updates the links to an order, which may be 0, after a change of its payments or disputes.
func (m *Machine) sharePayerFacts(payer orderSlot) {
	for _, order := range m.ordersPaidBy(payer) {
		facts := m.state.payerFactsOf(m.state.orders.At(payer))
		m.editLink(order, m.state.orderID(payer)).payerFacts = facts
	}
}

func (s *state) linkViews(details *orderDetails) (views []holdfast.OrderLink) {
	for _, link := range s.links.Values(details.Links) {
		views = append(views, holdfast.OrderLink{Relation: link.Relation, Event: link.Event, Order: link.Order,
			Code: link.Code, Tickets: link.Tickets.numbers(), At: holdfast.WallTime(link.AtMs)})
	}
	if at := slices.IndexFunc(views, func(v holdfast.OrderLink) bool { return v.Relation == holdfast.PendingChange }); at >= 0 {
		return slices.Concat(views[:at], views[at+1:], views[at:at+1])
	}
	return views
}
