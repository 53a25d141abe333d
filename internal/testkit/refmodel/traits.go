package refmodel

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the limit per person by mailbox and card, and the bans: see docs/concepts/fairness.md.

func (m *model) ordersInShow(e *modelEvent) (all []*modelHold) {
	for _, date := range m.datesOf(e) {
		all = append(all, date.orders...)
	}
	return all
}

// shares reports whether two people have the same known trait of a kind.
func shares(a, b holdfast.Traits, kind holdfast.TraitKind) bool {
	return !a[kind].IsZero() && a[kind] == b[kind]
}

// decisionsOnPurchase is decisionsOn for a purchase with all its cards.
func (m *model) decisionsOnPurchase(h *modelHold) (all []holdfast.Decision) {
	for _, payer := range h.order.payers() {
		all = append(all, m.decisionsOn(h.event, payer)...)
	}
	return all
}

// decisionsOn returns the show's decisions about the groups of a person. One with an allowed mailbox has none.
func (m *model) decisionsOn(e *modelEvent, traits holdfast.Traits) (all []holdfast.Decision) {
	for _, date := range m.datesOf(e) {
		for group, decision := range date.decisions {
			if traits.IsIn(group) {
				all = append(all, decision)
			}
		}
	}
	if m.isAllowed(e, traits) {
		return nil
	}
	return all
}

func (m *model) isAllowed(e *modelEvent, traits holdfast.Traits) bool {
	return slices.ContainsFunc(m.datesOf(e), func(date *modelEvent) bool {
		return date.decisions[holdfast.Group{Kind: holdfast.Mailbox, Trait: traits[holdfast.Mailbox]}] == holdfast.Allowed
	})
}

func (m *model) isBanned(e *modelEvent, traits holdfast.Traits) bool {
	decisions := m.decisionsOn(e, traits)
	for _, h := range m.ordersInShow(e) {
		isConfirmed := h.order.traits[holdfast.ConfirmedMailbox] == traits[holdfast.Mailbox]
		if isConfirmed && h.order.shares(traits, holdfast.Mailbox) || h.order.shares(traits, holdfast.Card) {
			decisions = append(decisions, m.decisionsOnPurchase(h)...)
		}
	}
	if !m.isAllowed(e, traits) {
		return slices.ContainsFunc(decisions, holdfast.Decision.Bans)
	}
	// An allowed address that is only typed does not lift the ban of a card, unless that card has bought for it.
	hasBoth := func(h *modelHold) bool {
		return h.order.shares(traits, holdfast.Card) && h.order.shares(traits, holdfast.Mailbox)
	}
	isOwner := traits[holdfast.ConfirmedMailbox] == traits[holdfast.Mailbox] || slices.ContainsFunc(m.ordersInShow(e), hasBoth)
	return !isOwner && m.isBanned(e, holdfast.Traits{holdfast.Card: traits[holdfast.Card]})
}

// checkPerson returns OK if a person may have this many tickets beside their orders other than own, which may be nil. So
// must each card of own's purchase, unless its payment has failed.
func (m *model) checkPerson(e *modelEvent, traits holdfast.Traits, tickets int, own *modelHold) holdfast.Outcome {
	return m.checkPersonFor(e, traits, tickets, tierRequest{own: own})
}

// checkPersonFor is checkPerson for tickets whose tiers are known.
func (m *model) checkPersonFor(e *modelEvent, traits holdfast.Traits, tickets int, r tierRequest) holdfast.Outcome {
	own := r.own
	outcomes := []holdfast.Outcome{m.checkPayer(e, traits, tickets, r)}
	if own != nil && own.order != nil && own.order.state != holdfast.OrderUnpaid {
		for _, payer := range own.order.payers() {
			outcomes = append(outcomes, m.checkPayer(e, payer, tickets, r))
		}
	}
	for _, refusal := range []holdfast.Outcome{holdfast.BuyerBanned, holdfast.MailboxOverLimit, holdfast.CardOverLimit} {
		if slices.Contains(outcomes, refusal) {
			return refusal
		}
	}
	return holdfast.OK
}

// countsAgainst reports whether an order uses up a person's limit. For a confirmed mailbox, only confirmed orders do.
func (o *modelOrder) countsAgainst(traits holdfast.Traits, kind holdfast.TraitKind) bool {
	if kind == holdfast.Mailbox && traits[holdfast.ConfirmedMailbox] == traits[holdfast.Mailbox] {
		return o.shares(traits, holdfast.Mailbox) && o.shares(traits, holdfast.ConfirmedMailbox)
	}
	return o.shares(traits, kind)
}

// checkPayer is checkPerson for one set of traits.
func (m *model) checkPayer(e *modelEvent, traits holdfast.Traits, tickets int, r tierRequest) holdfast.Outcome {
	own := r.own
	exceeds := func(kind holdfast.TraitKind) bool {
		has := 0
		for _, h := range without(m.ordersInShow(e), own) {
			if h.order.countsAgainst(traits, kind) || !traits[kind].IsZero() && slices.Contains(h.linked(), own) {
				has += len(h.event.withoutAddOns(h.units))
			}
		}
		limit := int(e.rules().SeatsPerBuyer)
		return tickets > 0 && (limit > 0 && has > 0 && has+tickets > limit || m.exceedsTier(e, r, traits, kind))
	}
	switch {
	case traits == holdfast.Traits{}:
	case m.isBanned(e, traits):
		return holdfast.BuyerBanned
	case exceeds(holdfast.Mailbox):
		return holdfast.MailboxOverLimit
	case exceeds(holdfast.Card):
		return holdfast.CardOverLimit
	}
	return holdfast.OK
}

func (m *model) checkPersonOf(h *modelHold, traits holdfast.Traits) holdfast.Outcome {
	if traits == (holdfast.Traits{}) { // as in a sale by staff
		return holdfast.OK
	}
	if h.hasPaymentLink() { // bans apply, but no limit
		return m.checkPerson(h.event, traits, 0, h)
	}
	r := tierRequest{units: h.units, own: h}
	if h.order != nil {
		r.ending = h.order.tickets
	}
	return m.checkPersonFor(h.event, traits, len(h.event.withoutAddOns(h.units)), r)
}

// traitsAtSale returns the traits that the order gets. p may be nil.
func (h *modelHold) traitsAtSale(p *modelPayment, c *command.Sell) (traits holdfast.Traits) {
	switch {
	case c.SaleKind.ByStaff():
		return traits
	case h.order != nil:
		traits = h.order.traits
	case p != nil:
		traits = p.traits
	default:
		return c.Traits
	}
	if c.SaleKind == holdfast.SoldByPayment {
		traits[holdfast.Card] = c.Traits[holdfast.Card]
	}
	return traits
}

func (m *model) decideGroup(e *modelEvent, c *command.DecideGroup) holdfast.Outcome {
	if c.Decision != holdfast.Undecided && e.decisions[c.Group()] == 0 && len(e.decisions) >= m.limits.DecisionsMax {
		return holdfast.DecisionsFull
	}
	dates := m.datesOf(e)
	for _, date := range dates {
		delete(date.decisions, c.Group())
	}
	if c.Decision != holdfast.Undecided {
		e.decisions[c.Group()] = c.Decision
		e.decidedMs[c.Group()] = m.wallMs
		delete(e.retainedBans, c.Group())
	}
	for _, date := range dates {
		m.cancelBannedTransfers(date)
		if c.Decision == holdfast.BannedAndCancelled && len(date.orders) > 0 {
			date.toSweep[holdfast.NotificationBanned] = len(date.orders)
		}
	}
	return holdfast.OK
}

// dropOverruledDecisions leaves a show one decision about each group: the latest, or else the strictest.
func (m *model) dropOverruledDecisions(e *modelEvent) {
	for _, date := range m.datesOf(e) {
		for _, other := range without(m.datesOf(e), date) {
			for g, decision := range other.decisions {
				later := cmp.Compare(other.decidedMs[g], date.decidedMs[g])
				if cmp.Or(later, cmp.Compare(decision, date.decisions[g]), cmp.Compare(date.id, other.id)) > 0 {
					delete(date.decisions, g)
				}
			}
		}
	}
}

// cancelIfBanned refunds the unused tickets of an order of a cancelled group, and puts their seats on sale.
func (m *model) cancelIfBanned(h *modelHold) {
	tickets := filter(h.order.openTickets(), func(t *modelTicket) bool { return t.Door == "" })
	isCancelled := slices.Contains(m.decisionsOnPurchase(h), holdfast.BannedAndCancelled)
	if !isCancelled || len(tickets) == 0 || h.order.state == holdfast.OrderCancelled {
		return
	}
	m.refundTickets(h, refundTerms{tickets: tickets, most: math.MaxInt64, returnsSeats: true})
}

// eraseDecisions erases the decisions that name a person, who has these traits with each of their cards. No card that is
// banned becomes usable by it.
func (m *model) eraseDecisions(e *modelEvent, payers ...holdfast.Traits) {
	names := func(g holdfast.Group) bool {
		isIn := func(payer holdfast.Traits) bool { return payer.IsIn(g) }
		return g.Kind != holdfast.Network && g.Kind != holdfast.Domain && slices.ContainsFunc(payers, isIn)
	}
	affected := slices.Clone(payers)
	for _, date := range m.datesOf(e) {
		for g, decision := range date.decisions {
			for _, h := range m.ordersInShow(e) {
				if names(g) && g.Kind != holdfast.Card && decision.Bans() && h.order.traits.IsIn(g) {
					affected = append(affected, h.order.payers()...)
				}
			}
		}
	}
	var banned []holdfast.Group
	for _, payer := range affected {
		if m.isBanned(e, holdfast.Traits{holdfast.Card: payer[holdfast.Card]}) {
			banned = append(banned, holdfast.Group{Kind: holdfast.Card, Trait: payer[holdfast.Card]})
		}
	}
	slices.SortFunc(banned, holdfast.Group.Compare)
	for _, date := range m.datesOf(e) {
		maps.DeleteFunc(date.decisions, func(g holdfast.Group, decision holdfast.Decision) bool {
			return names(g) && !(g.Kind == holdfast.Card && decision.Bans())
		})
	}
	for _, card := range banned {
		m.retainBan(e, card)
	}
	m.dropRetainedBans(e)
}

func (m *model) retainBan(e *modelEvent, card holdfast.Group) {
	for _, date := range m.datesOf(e) {
		if date.decisions[card].Bans() {
			date.retainedBans[card] = true
			return
		}
		delete(date.decisions, card)
	}
	if len(e.decisions) < m.limits.DecisionsMax {
		e.decisions[card] = holdfast.Banned
		e.decidedMs[card] = m.wallMs
		e.retainedBans[card] = true
	}
}

// dropRetainedBans ends the bans that have outlasted an erasure, if no date of the show can sell.
func (m *model) dropRetainedBans(e *modelEvent) {
	if slices.ContainsFunc(m.datesOf(e), func(date *modelEvent) bool { return date.sale != holdfast.SaleClosed }) {
		return
	}
	for _, date := range m.datesOf(e) {
		maps.DeleteFunc(date.decisions, func(g holdfast.Group, _ holdfast.Decision) bool { return date.retainedBans[g] })
	}
}
