package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file erases the decisions that name a person, but retains the bans of cards while the show sells. Otherwise a tout could
// ask for an erasure, and buy again. A retained ban is a decision about the card alone, and refers to no order.

// namingKinds are the traits that name a person, apart from their cards.
var namingKinds = [...]holdfast.TraitKind{holdfast.Mailbox, holdfast.Name}

// eraseDecisionsOn deletes the decisions that name one person, whose traits the caller then erases. cards may be zero.
func (m *Machine) eraseDecisionsOn(e *event, traits *holdfast.Traits, cards []holdfast.Trait) {
	s := &m.state
	if !s.hasDecisions(e) {
		return
	}
	banned := m.bannedCardsOf(e, traits, cards)
	for _, kind := range namingKinds {
		m.dropDecision(e, holdfast.Group{Kind: kind, Trait: traits[kind]})
	}
	for _, card := range cards {
		if g := (holdfast.Group{Kind: holdfast.Card, Trait: card}); !s.decisionOn(e, g).Bans() {
			m.dropDecision(e, g)
		}
	}
	for _, card := range banned {
		m.retainBan(e, holdfast.Group{Kind: holdfast.Card, Trait: card})
	}
	m.dropRetainedBans(e)
}

// bannedCardsOf returns the banned cards whose bans the erasure of a person could end, in order. Those are the person's own,
// and those of all purchases under a banned mailbox or name of theirs.
func (m *Machine) bannedCardsOf(e *event, traits *holdfast.Traits, own []holdfast.Trait) []holdfast.Trait {
	s := &m.state
	cards := slices.Clone(own)
	for _, kind := range namingKinds {
		g := holdfast.Group{Kind: kind, Trait: traits[kind]}
		if !s.decisionOn(e, g).Bans() {
			continue
		}
		for _, date := range s.showOf(e) {
			for _, o := range s.ordersOf(date) {
				if s.traitsOf(o).IsIn(g) {
					cards = append(cards, s.cardsOf(s.purchases.At(o.Purchase))...)
				}
			}
		}
	}
	slices.SortFunc(cards, holdfast.Trait.Compare)
	return slices.DeleteFunc(slices.Compact(cards), func(card holdfast.Trait) bool {
		return !m.isBanned(e, &holdfast.Traits{holdfast.Card: card})
	})
}

// retainBan marks the ban of a card as retained, or makes one. An erasure must succeed, so a date that has no room for the
// decision loses the ban.
func (m *Machine) retainBan(e *event, card holdfast.Group) {
	ban := decision{Group: card, Decision: holdfast.Banned, AtMs: m.state.wallMs}
	host := e
	for _, date := range m.state.showOf(e) {
		if at, found := date.Review.searchDecision(card); found && date.Review.Decisions[at].Decision.Bans() {
			ban = date.Review.Decisions[at]
			host = date
		}
	}
	m.dropDecision(e, card)
	if len(host.Review.Decisions) < m.state.limits.DecisionsMax {
		ban.Retained = true
		host.Review.insert(ban)
	}
}

// dropRetainedBans ends the retained bans of a show if its sale is closed on all dates.
func (m *Machine) dropRetainedBans(e *event) {
	dates := m.state.showOf(e)
	if slices.ContainsFunc(dates, func(date *event) bool { return date.saleState != holdfast.SaleClosed }) {
		return
	}
	isRetained := func(d decision) bool { return d.Retained }
	for _, date := range dates {
		if slices.ContainsFunc(date.Review.Decisions, isRetained) {
			date.Review.Decisions = slices.DeleteFunc(slices.Clone(date.Review.Decisions), isRetained) // views share the old slice
		}
	}
}
