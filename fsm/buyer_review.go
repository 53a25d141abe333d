package fsm

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file groups the orders, holds and entries of a show by their traits, so that staff can find a tout among them.

const (
	// usualTickets is what most people buy.
	usualTickets = 2

	// An undecided group is suspicious from this score on, if it also has one in suspiciousShare of the tickets or the entries.
	suspiciousScore = 20
	suspiciousShare = 50
)

// A reviewItem is an order, a hold, an entry or a voided payment, or the entries that a network has in a waiting room.
type reviewItem struct {
	traits holdfast.Traits
	id     holdfast.HoldID // of an order, or an entry with personal data
	date   *event
	order  *orderRecord

	otherCards []holdfast.Trait // see purchaseRecord

	tickets, entries, refusals int
	unpaid                     holdfast.Unpaid
	isNewPerson                bool // no earlier order has its card, or its mailbox if it has no card
}

// groups appends the groups that the item belongs to. Some may have the zero trait.
func (item *reviewItem) groups(to []holdfast.Group) []holdfast.Group {
	for kind, trait := range item.traits[:holdfast.GroupKindCount] {
		to = append(to, holdfast.Group{Kind: holdfast.TraitKind(kind), Trait: trait})
	}
	for _, card := range item.otherCards {
		to = append(to, holdfast.Group{Kind: holdfast.Card, Trait: card})
	}
	return to
}

// eachReviewItem calls visit for the orders of all dates of a show, and then for the other items. The sequence decides
// a group's example, its listed members, and where a person counts, so it is the same for every date e.
func (s *state) eachReviewItem(e *event, visit func(*reviewItem)) {
	dates := s.showOf(e)
	slices.SortFunc(dates, func(a, b *event) int { return cmp.Compare(a.id, b.id) })
	var item reviewItem
	people := map[holdfast.Trait]bool{}
	for _, date := range dates {
		for _, o := range s.ordersOf(date) {
			item = reviewItem{traits: *s.traitsOf(o), id: s.holds.At(o.Hold).ID, date: date, order: o}
			if item.traits == noTraits {
				continue
			}
			if o.State != holdfast.OrderCancelled {
				item.tickets = s.countAdmissions(o, s.openTickets(o))
			}
			if item.tickets > 0 {
				person := cmp.Or(item.traits[holdfast.Card], item.traits[holdfast.Mailbox])
				item.isNewPerson = !people[person]
				people[person] = true
			}
			item.otherCards = s.cards.Values(s.purchaseOf(o).OtherCards)
			visit(&item)
		}
	}
	for _, date := range dates {
		for _, p := range s.paymentsOf(date) {
			if p.Refusal != 0 {
				item = reviewItem{traits: p.Traits, refusals: 1}
				visit(&item)
			}
		}
		for index := uint32(0); date.queue != nil && index < date.queue.networks.count(); index++ {
			network := date.queue.networks.records.At(index)
			item = reviewItem{entries: int(network.Entries)}
			item.traits[holdfast.Network] = network.ID
			visit(&item)
		}
		for _, b := range date.ballots {
			for _, entry := range b.entries.All() {
				item = reviewItem{traits: *entry.Traits.all(), id: entry.ID, date: date, entries: 1}
				visit(&item)
			}
		}
		for _, slot := range date.waitlist {
			entry := s.waitlist.At(slot)
			item = reviewItem{traits: *entry.Traits.all(), id: entry.Offer, date: date,
				unpaid: holdfast.Unpaid{Waitlisted: 1, WaitlistedTickets: int(entry.Count)}}
			visit(&item)
		}
		for h := range s.unsoldHoldsOf(date) {
			if !h.Network.IsZero() {
				item = reviewItem{unpaid: holdfast.Unpaid{Holds: 1, HeldTickets: int(date.ticketCount(h))}}
				item.traits[holdfast.Network] = h.Network
				visit(&item)
			}
		}
	}
}

func addUnpaid(sum *holdfast.Unpaid, more holdfast.Unpaid) {
	sum.Holds += more.Holds
	sum.HeldTickets += more.HeldTickets
	sum.Waitlisted += more.Waitlisted
	sum.WaitlistedTickets += more.WaitlistedTickets
}

// countAdmissions counts those of an order's tickets in a set that are no add-ons.
func (s *state) countAdmissions(o *orderRecord, tickets ticketSet) (count int) {
	for index, t := range s.ticketsOf(o) {
		if tickets.has(index) && !t.AddOn {
			count++
		}
	}
	return count
}

func answerReview(sv *StateView, c *query.Call, q query.ReviewRequest) (holdfast.Review, error) {
	s := &sv.state
	e := sv.event(c.Event)
	review := holdfast.Review{Currency: e.spec.Currency}
	groups := map[holdfast.Group]*holdfast.ReviewedGroup{q.Group: {Group: q.Group}}
	if q.Group.Trait.IsZero() {
		groups = s.groupsToReview(e)
	}
	var ofItem []holdfast.Group
	s.eachReviewItem(e, func(item *reviewItem) {
		review.Orders += min(item.tickets, 1)
		review.Tickets += item.tickets
		review.Entries += item.entries
		addUnpaid(&review.Unpaid, item.unpaid)
		ofItem = item.groups(ofItem[:0])
		for _, group := range ofItem {
			if g := groups[group]; g != nil {
				item.addTo(g)
			}
		}
	})

	var undecided, decided []holdfast.ReviewedGroup
	for g := range maps.Values(groups) {
		s.judge(e, g, &review)
		if g.Decision != holdfast.Undecided || g.Group == q.Group {
			decided = append(decided, *g)
		} else if g.Score > 0 {
			undecided = append(undecided, *g)
		}
	}
	byScore := func(a, b holdfast.ReviewedGroup) int { return cmp.Or(b.Score-a.Score, a.Group.Compare(b.Group)) }
	slices.SortFunc(undecided, byScore)
	slices.SortFunc(decided, byScore)
	review.Groups = slices.Concat(undecided[:min(len(undecided), s.limits.ReviewGroupsMax)], decided)
	if !q.Group.Trait.IsZero() {
		s.addMembers(e, &review)
	}
	return review, nil
}

// groupsToReview returns the groups that are decided or have several members. Most traits occur once, so it counts them first.
func (s *state) groupsToReview(e *event) map[holdfast.Group]*holdfast.ReviewedGroup {
	groups := map[holdfast.Group]*holdfast.ReviewedGroup{}
	var seen [holdfast.GroupKindCount]map[holdfast.Trait]struct{}
	for kind := range seen {
		seen[kind] = map[holdfast.Trait]struct{}{}
	}
	var ofItem []holdfast.Group
	s.eachReviewItem(e, func(item *reviewItem) {
		ofItem = item.groups(ofItem[:0])
		for _, g := range ofItem {
			// A ballot has one entry for each mailbox.
			if g.Trait.IsZero() || g.Kind == holdfast.Mailbox && item.entries > 0 {
				continue
			}
			if _, isRepeated := seen[g.Kind][g.Trait]; (isRepeated || item.entries > 1) && groups[g] == nil {
				groups[g] = &holdfast.ReviewedGroup{Group: g}
			}
			seen[g.Kind][g.Trait] = struct{}{}
		}
	})
	for _, date := range s.showOf(e) {
		for _, d := range date.Review.Decisions {
			groups[d.Group] = &holdfast.ReviewedGroup{Group: d.Group}
		}
	}
	return groups
}

func (item *reviewItem) addTo(g *holdfast.ReviewedGroup) {
	g.Orders += min(item.tickets, 1)
	g.Tickets += item.tickets
	g.Entries += item.entries
	g.Refusals += item.refusals
	addUnpaid(&g.Unpaid, item.unpaid)
	if item.isNewPerson {
		g.People++
	}
	if g.Example.IsZero() {
		g.Example = item.id
	}
}

// judge completes a group whose members are counted.
func (s *state) judge(e *event, g *holdfast.ReviewedGroup, all *holdfast.Review) {
	d := s.findDecision(e, g.Group)
	g.Decision = d.Decision
	g.DecidedAt = holdfast.WallTime(d.AtMs)
	g.People = max(g.People, min(g.Orders, 1))
	requests := g.Holds + g.Waitlisted
	unpaid := g.HeldTickets + g.WaitlistedTickets
	g.Score = max(g.Entries-1, g.Orders+requests-1, 0) + g.Refusals + max(g.Tickets-usualTickets*g.People, 0) +
		max(unpaid-usualTickets*requests, 0)
	isLargeIn := func(own, all int) bool { return own > 0 && own*suspiciousShare >= all }
	isLarge := isLargeIn(g.Tickets+unpaid, all.Tickets+all.HeldTickets+all.WaitlistedTickets) || isLargeIn(g.Tickets, all.Tickets) ||
		isLargeIn(g.Entries, all.Entries)
	g.Suspicious = d.Decision == holdfast.Undecided && g.Score >= suspiciousScore && isLarge
}

// addMembers lists the members of a review's only group, and computes what its cancellation would do.
func (s *state) addMembers(e *event, review *holdfast.Review) {
	g := &review.Groups[0]
	var refunds refundForecast
	purchases := map[purchaseSlot]bool{}
	var ofItem []holdfast.Group
	s.eachReviewItem(e, func(item *reviewItem) {
		ofItem = item.groups(ofItem[:0])
		if item.id.IsZero() || !slices.Contains(ofItem, g.Group) {
			return
		}
		member := holdfast.GroupMember{ID: item.id, Event: item.date.ref(), Tickets: item.tickets, Traits: item.traits,
			Allowed: s.isExempt(e, &item.traits)}
		if o := item.order; o != nil {
			member.Code = o.Code
			// A decision about a mailbox replaces its exemption.
			if tickets := s.ticketsToCancel(o); !tickets.isEmpty() && (!member.Allowed || g.Kind == holdfast.Mailbox) {
				purchases[o.Purchase] = true
				g.CancelOrders = len(purchases)
				g.CancelTickets += s.countAdmissions(o, tickets)
				refunds.add(s, o, tickets)
			}
		}
		if len(review.Members) < s.limits.ReviewMembersMax {
			review.Members = append(review.Members, member)
		}
	})
	g.RefundMinor = refunds.sums(s, new(holdfast.Affected))
}
