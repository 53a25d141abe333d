package fsm

import (
	"cmp"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file applies the limit per person to mailboxes and cards, which are harder to multiply than buyers. See
// docs/concepts/fairness.md. Only orders count, so the sale decides: of two payments that together exceed the limit, the shard
// voids the later one.

// personalKinds are the traits that stand for one person.
var personalKinds = [...]holdfast.TraitKind{holdfast.Mailbox, holdfast.Card}

// traitIndex finds the purchases that began on a date by their personalKinds. It only grows, so a purchase
// may have lost the trait since.
type traitIndex struct {
	newest map[holdfast.Group]uint32 // position in links, from 1
	links  []traitLink
}

type traitLink struct {
	purchase purchaseSlot
	older    uint32 // position in links, from 1; 0: none
}

// add lists a purchase that is new to the index.
func (x *traitIndex) add(purchase purchaseSlot, traits *holdfast.Traits) {
	for _, kind := range personalKinds {
		x.link(holdfast.Group{Kind: kind, Trait: traits[kind]}, purchase)
	}
}

// update lists a purchase under the traits of a later payment, unless an earlier one had them. A purchase that was listed twice
// would count twice, but only on the nodes that have not rebuilt the index since.
func (x *traitIndex) update(purchase purchaseSlot, traits *holdfast.Traits) {
	for _, kind := range personalKinds {
		if g := (holdfast.Group{Kind: kind, Trait: traits[kind]}); !x.has(g, purchase) {
			x.link(g, purchase)
		}
	}
}

func (x *traitIndex) link(g holdfast.Group, purchase purchaseSlot) {
	if g.Trait.IsZero() {
		return
	}
	if x.newest == nil {
		x.newest = map[holdfast.Group]uint32{}
	}
	x.links = append(x.links, traitLink{purchase, x.newest[g]})
	x.newest[g] = uint32(len(x.links))
}

func (x *traitIndex) has(g holdfast.Group, purchase purchaseSlot) bool {
	for at := x.newest[g]; at != 0; at = x.links[at-1].older {
		if x.links[at-1].purchase == purchase {
			return true
		}
	}
	return false
}

// traitsOf returns the traits of an order's purchase. They must not be changed.
func (s *state) traitsOf(o *orderRecord) *holdfast.Traits {
	if o.Purchase == 0 {
		return &noTraits
	}
	return &s.purchases.At(o.Purchase).Traits
}

var noTraits holdfast.Traits

func withCard(traits holdfast.Traits, card holdfast.Trait) holdfast.Traits {
	traits[holdfast.Card] = card
	return traits
}

// cardsOf returns the cards that have paid for the tickets of a purchase, oldest first, or only the zero trait.
func (s *state) cardsOf(p *purchaseRecord) []holdfast.Trait {
	return slices.Insert(s.cards.Values(p.OtherCards), 0, p.Traits[holdfast.Card])
}

// hasTrait reports whether a purchase belongs to a group, by any of its cards or by another trait.
func (s *state) hasTrait(p *purchaseRecord, g holdfast.Group) bool {
	return p.Traits.IsIn(g) || g.Kind == holdfast.Card && slices.Contains(s.cards.Values(p.OtherCards), g.Trait)
}

// traitIndexOf returns the index that lists a purchase.
func (s *state) traitIndexOf(p *purchaseRecord) *traitIndex {
	return &s.eventOf(s.orders.At(p.First)).purchasesByTrait
}

// setTraits replaces the traits of an order's purchase.
func (m *Machine) setTraits(order orderSlot, traits holdfast.Traits) {
	p := m.editPurchase(order)
	p.Traits = traits
	m.state.traitIndexOf(p).update(m.state.orders.At(order).Purchase, &traits)
}

// addCard notes that a card, which may be unknown, has paid for tickets of an order's purchase.
func (m *Machine) addCard(order orderSlot, card holdfast.Trait) {
	s := &m.state
	p := m.editPurchase(order)
	switch {
	case card.IsZero(), slices.Contains(s.cardsOf(p), card):
		return
	case p.Traits[holdfast.Card].IsZero():
		p.Traits[holdfast.Card] = card
	default:
		s.cards.Append(&p.OtherCards, card)
	}
	s.traitIndexOf(p).update(s.orders.At(order).Purchase, &holdfast.Traits{holdfast.Card: card})
}

// purchasesWithTrait yields the purchases of the event's show that have a trait of personalKinds. The sequence differs
// between replicas, so no result may depend on it.
func (m *Machine) purchasesWithTrait(e *event, g holdfast.Group) iter.Seq[*purchaseRecord] {
	return func(yield func(*purchaseRecord) bool) {
		for _, date := range m.state.showOf(e) {
			x := &date.purchasesByTrait
			for at := x.newest[g]; at != 0; at = x.links[at-1].older {
				p := m.state.purchases.At(x.links[at-1].purchase)
				if m.state.hasTrait(p, g) && !yield(p) {
					return
				}
			}
		}
	}
}

// cardsToJudge returns the card of a request. Its tickets count for the whole purchase, so the other cards of that must pass too,
// unless the order is unpaid, and gets a new card in place of the one that has failed.
func (s *state) cardsToJudge(r *gateRequest) []holdfast.Trait {
	card := r.traits[holdfast.Card : holdfast.Card+1]
	if r.order == 0 || s.orders.At(r.order).State == holdfast.OrderUnpaid {
		return card
	}
	return append(s.cardsOf(new(s.purchaseOf(s.orders.At(r.order)))), card...)
}

// isPurchaseBanned is the gate's ruleBan.
func (m *Machine) isPurchaseBanned(e *event, r *gateRequest) bool {
	return slices.ContainsFunc(m.state.cardsToJudge(r), func(card holdfast.Trait) bool {
		traits := withCard(r.traits, card)
		return m.isBanned(e, &traits)
	})
}

// exceedsCardLimit is the gate's ruleCardLimit.
func (m *Machine) exceedsCardLimit(e *event, r *gateRequest) bool {
	return slices.ContainsFunc(m.state.cardsToJudge(r), func(card holdfast.Trait) bool {
		return m.exceedsLimit(e, r, holdfast.Group{Kind: holdfast.Card, Trait: card})
	})
}

// exceedsMailboxLimit is the gate's ruleMailboxLimit.
func (m *Machine) exceedsMailboxLimit(e *event, r *gateRequest) bool {
	return m.exceedsLimit(e, r, holdfast.Group{Kind: holdfast.Mailbox, Trait: r.traits[holdfast.Mailbox]})
}

// usesLimitOf reports whether another purchase of a group uses up the limit of a request. Anybody can type any address, so
// such a purchase does not count against a buyer who has confirmed the mailbox. That gives a tout nothing: they could have typed
// another address, and their browser and their card count as before.
func (s *state) usesLimitOf(r *gateRequest, g holdfast.Group, p *purchaseRecord) bool {
	isConfirmed := r.isOfEntry || r.traits[holdfast.ConfirmedMailbox] == g.Trait
	if g.Kind != holdfast.Mailbox || !isConfirmed || s.clusterVersion < 2 {
		return true
	}
	return p.Traits[holdfast.ConfirmedMailbox] == g.Trait
}

// countsTicketsOf reports whether the tickets of a date of the show count against the limits of e: see ticketsOnOtherDates.
func (e *event) countsTicketsOf(date *event) bool { return e.season == nil || date == e }

// exceedsLimit applies the limit per person to one mailbox or card. As a hold keeps what it has when the limit is lowered, a
// person's only order always passes.
func (m *Machine) exceedsLimit(e *event, r *gateRequest, g holdfast.Group) bool {
	switch {
	case r.tickets == 0 || g.Trait.IsZero():
		return false
	case e.limitsTiers && m.exceedsTierLimit(e, r, g):
		return true
	case e.rules.SeatsPerBuyer == 0:
		return false
	}
	tickets := r.tickets // of the order
	others := uint32(0)
	var owned purchaseRecord // it counts even if it does not have the trait yet
	if r.order != 0 {
		o := m.state.orders.At(r.order)
		owned = m.state.purchaseOf(o)
		tickets += m.state.eventOf(o).ticketCount(m.state.holds.At(o.Hold)) - r.givenUp
		others = m.state.ticketsInPurchase(e, &owned, r.order)
	}
	for p := range m.purchasesWithTrait(e, g) {
		if p.First != owned.First && m.state.usesLimitOf(r, g, p) {
			others += m.state.ticketsInPurchase(e, p, 0)
		}
	}
	return others > 0 && tickets > e.remainingLimit(others)
}

// exceedsTierLimit is exceedsLimit for the limits of the tiers of r.chosen.
func (m *Machine) exceedsTierLimit(e *event, r *gateRequest, g holdfast.Group) bool {
	s := &m.state
	var orders []orderSlot
	if r.order != 0 {
		orders = s.ordersOfPurchase(s.orders.At(r.order))
	}
	for p := range m.purchasesWithTrait(e, g) {
		if !slices.Contains(orders, p.First) && s.usesLimitOf(r, g, p) {
			orders = append(orders, s.ordersOfPurchase(s.orders.At(p.First))...)
		}
	}
	others := map[string]uint32{} // by the id of the tier
	for _, order := range orders {
		o := s.orders.At(order)
		ended := s.detailsOf(o).Returned
		if order == r.order {
			ended.add(r.ending)
		}
		date := s.eventOf(o)
		for index, t := range s.ticketsOf(o) {
			if !ended.has(index) && e.countsTicketsOf(date) {
				others[date.spec.Tiers[date.units.Tier(t.Seat)].ID]++
			}
		}
	}
	return slices.ContainsFunc(r.chosen, func(u holdfast.SeatIndex) bool {
		tier := &e.spec.Tiers[e.units.Tier(u)]
		has := others[tier.ID]
		return tier.PerPersonMax > 0 && has > 0 && has+e.countTier(r.chosen, e.units.Tier(u)) > uint32(tier.PerPersonMax)
	})
}

// traitsOfBuyer returns the traits of someone who buys a hold. What has given them the seats counts before what the checkout
// says, so that another network or address there hides nothing: their entry in a ballot or a waitlist, or else their turn.
func (m *Machine) traitsOfBuyer(e *event, h *holdRecord, traits holdfast.Traits) holdfast.Traits {
	var entered entryTraits
	if entry := m.entryOfOffer(e, h.ID); entry != nil {
		entered = entry.Traits
	} else if h.ID.IsEmailedOffer() {
		entered = m.offeredTo(h.ID)
	}
	traits.Confirm(entered[holdfast.Mailbox], entered[holdfast.Domain])
	ofTurn := m.networkOfTurn(e, m.state.buyers.At(h.Buyer).ID)
	traits[holdfast.Network] = cmp.Or(entered[holdfast.Network], ofTurn, traits[holdfast.Network])
	return traits
}

// checkTraitsOfHold takes the checkout of a hold, or of an unpaid order, through the gate, also with the cards
// that have paid for its vouchers.
func (m *Machine) checkTraitsOfHold(e *event, h *holdRecord, traits *holdfast.Traits) holdfast.Outcome {
	if *traits == noTraits && (!e.hasVouchers(h.ID) || m.state.isAtCounter(h)) {
		return holdfast.OK
	}
	path := pathCheckout
	if m.state.paymentLinkOf(h) != nil || e.isClaim(h) { // the buyer has not chosen how many
		path = pathPaymentLink
	}
	tickets := e.ticketCount(h)
	r := gateRequest{rules: rulesOfPath[path], buyer: m.state.buyers.At(h.Buyer).ID, traits: *traits,
		tickets: tickets, givenUp: tickets, order: h.Order}
	if e.limitsTiers {
		r.chosen = e.unitsOf(h, nil)
		r.ending = everyTicket // an unpaid order does not count beside itself
	}
	outcome := m.askGateOfCheckout(e, h, &r)
	uses, _ := e.voucherUsesOf(h.ID)
	for _, u := range uses {
		if outcome == holdfast.OK && u.isOpen() && !u.Card.IsZero() {
			r.traits[holdfast.Card] = u.Card
			outcome = m.askGateOfCheckout(e, h, &r)
		}
	}
	return outcome
}

// traitsToPayAgain returns the traits that an unpaid order would have after a payment with a card.
func (s *state) traitsToPayAgain(h *holdRecord, card holdfast.Trait) holdfast.Traits {
	return withCard(*s.traitsOf(s.orders.At(h.Order)), card)
}

// eraseTraitsOfAttempts erases the traits in the payments of a hold, which may have ended.
func (m *Machine) eraseTraitsOfAttempts(e *event, id holdfast.HoldID) {
	for attempt := holdfast.Attempt(1); attempt <= holdfast.AttemptsMax; attempt++ {
		if slot := m.findAttempt(id, attempt); slot != 0 && m.state.payments.At(slot).Event == e.index {
			m.state.payments.Edit(slot).Traits = noTraits
		}
	}
}

// eraseTraitsOfPurchase erases the traits and cards of an order's purchase, and the decisions that name them.
func (m *Machine) eraseTraitsOfPurchase(o *orderRecord) {
	s := &m.state
	if *s.traitsOf(o) == noTraits {
		return
	}
	p := s.purchases.Edit(o.Purchase)
	m.eraseDecisionsOn(s.eventOf(o), &p.Traits, s.cardsOf(p))
	p.Traits = noTraits
	s.cards.Replace(&p.OtherCards, nil)
}
