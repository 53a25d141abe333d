package fsm

import (
	"cmp"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// This file applies the limit per person to mailboxes and cards, which are harder to multiply than buyers. See
// docs/concepts/bots.md. Only orders count, so the sale decides: of two payments that together exceed the limit, the shard
// voids the later one.

// personalKinds are the traits that stand for one person.
var personalKinds = [...]holdfast.TraitKind{holdfast.Mailbox, holdfast.Card}

// traitIndex finds an event's orders by their personalKinds. It only grows, so an order may have lost the trait since.
type traitIndex struct {
	newest map[holdfast.Group]uint32 // position in links, from 1
	links  []traitLink
}

type traitLink struct {
	order orderSlot
	older uint32 // position in links, from 1; 0: none
}

// add lists an order that is new to the index.
func (x *traitIndex) add(order orderSlot, traits *holdfast.Traits) {
	for _, kind := range personalKinds {
		x.link(holdfast.Group{Kind: kind, Trait: traits[kind]}, order)
	}
}

// update lists an order under the traits of a later payment, unless an earlier one had them. An order that was listed twice
// would count twice, but only on the nodes that have not rebuilt the index since.
func (x *traitIndex) update(order orderSlot, traits *holdfast.Traits) {
	for _, kind := range personalKinds {
		if g := (holdfast.Group{Kind: kind, Trait: traits[kind]}); !x.has(g, order) {
			x.link(g, order)
		}
	}
}

func (x *traitIndex) link(g holdfast.Group, order orderSlot) {
	if g.Trait.IsZero() {
		return
	}
	if x.newest == nil {
		x.newest = map[holdfast.Group]uint32{}
	}
	x.links = append(x.links, traitLink{order, x.newest[g]})
	x.newest[g] = uint32(len(x.links))
}

func (x *traitIndex) has(g holdfast.Group, order orderSlot) bool {
	for at := x.newest[g]; at != 0; at = x.links[at-1].older {
		if x.links[at-1].order == order {
			return true
		}
	}
	return false
}

// traitsOf returns the traits of an order. They must not be changed.
func (s *state) traitsOf(o *orderRecord) *holdfast.Traits {
	if o.Details == 0 {
		return &noTraits
	}
	return &s.orderDetails.At(o.Details).Traits
}

var noTraits holdfast.Traits

// ordersWithTrait yields the slots of the orders, on all dates of the event's show, whose purchase has a trait of
// personalKinds. The orders of a purchase differ in their cards if another one has paid for an exchange. own is an order
// whose linked orders are yielded in any case, or 0. The sequence differs between replicas, so no result may depend
// on it.
func (m *Machine) ordersWithTrait(e *event, g holdfast.Group, own orderSlot) iter.Seq[orderSlot] {
	hasTrait := func(order orderSlot) bool { return m.state.traitsOf(m.state.orders.At(order)).IsIn(g) }
	return func(yield func(orderSlot) bool) {
		linked := m.linkedOrdersInMemory(own)
		for _, date := range m.state.showOf(e) {
			x := &date.ordersByTrait
			for at := x.newest[g]; at != 0; at = x.links[at-1].older {
				order := x.links[at-1].order
				if !hasTrait(order) {
					continue
				}
				if !yield(order) {
					return
				}
				linked = append(linked, m.linkedOrdersInMemory(order)...)
			}
		}
		slices.Sort(linked)
		for _, order := range slices.Compact(linked) {
			if !hasTrait(order) && !yield(order) {
				return
			}
		}
	}
}

// checkTraits returns OK if a person with these traits may have an order of this many tickets. own is the slot of that order if
// it exists already, and otherwise 0. The tickets count for the whole purchase, so the traits of own's linked orders, which other
// cards may have paid for, must pass too.
func (m *Machine) checkTraits(e *event, traits *holdfast.Traits, tickets uint32, own orderSlot) holdfast.Outcome {
	purchase := []holdfast.Traits{*traits}
	for _, order := range m.linkedOrdersInMemory(own) {
		if linked := *m.state.traitsOf(m.state.orders.At(order)); !slices.Contains(purchase, linked) {
			purchase = append(purchase, linked)
		}
	}
	isBanned := func(t holdfast.Traits) bool { return m.isBanned(e, &t) }
	isOverLimit := func(kind holdfast.TraitKind) bool {
		return slices.ContainsFunc(purchase, func(t holdfast.Traits) bool {
			return m.exceedsLimit(e, holdfast.Group{Kind: kind, Trait: t[kind]}, tickets, own)
		})
	}
	switch {
	case slices.ContainsFunc(purchase, isBanned):
		return holdfast.BuyerBanned
	case isOverLimit(holdfast.Mailbox):
		return holdfast.MailboxOverLimit
	case isOverLimit(holdfast.Card):
		return holdfast.CardOverLimit
	}
	return holdfast.OK
}

// exceedsLimit is checkTraits for the limit of one mailbox or card. As a hold keeps what it has when the limit is lowered, a
// person's only order always passes.
func (m *Machine) exceedsLimit(e *event, g holdfast.Group, tickets uint32, own orderSlot) bool {
	if e.rules.SeatsPerBuyer == 0 || g.Trait.IsZero() {
		return false
	}
	others := uint32(0)
	for order := range m.ordersWithTrait(e, g, own) {
		if order != own {
			h := m.state.holds.At(m.state.orders.At(order).Hold)
			others += m.state.events[h.Event].ticketCount(h)
		}
	}
	return others > 0 && tickets > e.remainingLimit(others)
}

// traitsOfBuyer returns the traits of someone who buys a hold. A ballot's winner keeps those of their entry, which are confirmed,
// so that another address at the checkout hides nothing.
func (m *Machine) traitsOfBuyer(e *event, hold holdfast.HoldID, atCheckout holdfast.Traits) holdfast.Traits {
	if entry := m.entryOfOffer(e, hold); entry != nil {
		for kind, trait := range entry.Traits {
			atCheckout[kind] = cmp.Or(trait, atCheckout[kind])
		}
	}
	return atCheckout
}

// checkTraitsOfHold is checkTraits for the tickets of a hold, or of an unpaid order.
func (m *Machine) checkTraitsOfHold(e *event, h *holdRecord, traits *holdfast.Traits) holdfast.Outcome {
	if *traits == noTraits {
		return holdfast.OK
	}
	return m.checkTraits(e, traits, e.ticketCount(h), h.Order)
}

// traitsToPayAgain returns the traits that an unpaid order would have after a payment with a card.
func (s *state) traitsToPayAgain(h *holdRecord, card holdfast.Trait) holdfast.Traits {
	traits := *s.traitsOf(s.orders.At(h.Order))
	traits[holdfast.Card] = card
	return traits
}

// eraseTraits erases the traits of a hold or an order and of its payments, and the decisions that name its buyer.
func (m *Machine) eraseTraits(e *event, id holdfast.HoldID) {
	if slot, _ := m.findEventHold(e, id); slot != 0 && m.state.holds.At(slot).Order != 0 {
		order := m.state.holds.At(slot).Order
		if traits := *m.state.traitsOf(m.state.orders.At(order)); traits != noTraits {
			m.eraseDecisionsOn(e, &traits)
			m.state.orderDetails.Edit(m.state.orders.At(order).Details).Traits = noTraits
		}
	}
	for attempt := holdfast.Attempt(1); attempt <= holdfast.AttemptsMax; attempt++ {
		if slot := m.findAttempt(id, attempt); slot != 0 && m.state.payments.At(slot).Event == e.index {
			m.state.payments.Edit(slot).Traits = noTraits
		}
	}
}

// writeTraits writes one byte for a trait that is not known.
func writeTraits(f *frame.Writer, traits []holdfast.Trait) {
	for i := range traits {
		f.Bool(!traits[i].IsZero())
		if !traits[i].IsZero() {
			f.Bytes(traits[i][:])
		}
	}
}

func readTraits(f *frame.Reader, traits []holdfast.Trait) {
	for i := range traits {
		if !f.Bool() {
			continue
		}
		f.Bytes(traits[i][:])
		if traits[i].IsZero() {
			f.Fail("a trait is listed, but is zero")
		}
	}
}
