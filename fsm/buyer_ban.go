package fsm

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has what staff decide about groups of buyers, and carries out a ban. buyer_review.go finds the groups. A decision is
// stored with one date, and holds for all dates of its show.

func init() { handle((*Machine).decideGroup, nil) }

// reviewDecisions are what staff have decided about groups of buyers.
type reviewDecisions struct {
	Decisions []decision `cbor:"1,keyasint,omitempty"` // sorted by group
}

// A decision is one holdfast.Decision other than Undecided.
type decision struct {
	Group    holdfast.Group    `cbor:"1,keyasint"`
	Decision holdfast.Decision `cbor:"2,keyasint"`
	AtMs     int64             `cbor:"3,keyasint"`
	Appeal   string            `cbor:"4,keyasint,omitzero"`
	// Retained marks the ban of a card that has outlasted the erasure of its buyer: see buyer_erasedban.go.
	Retained bool `cbor:"5,keyasint,omitzero"`
}

// decisionsBytesMax limits an event's encoded decisions.
const decisionsBytesMax = holdfast.DecisionsMax * (utf8.UTFMax*holdfast.AppealTextMax + 48)

// hasValidDecisions reports whether the decisions are known, and sorted by group.
func (review *reviewDecisions) hasValidDecisions() bool {
	for i, d := range review.Decisions {
		isKnown := d.Group.Kind < holdfast.GroupKindCount && d.Decision > holdfast.Undecided && d.Decision <= holdfast.BannedAndCancelled
		if !isKnown || d.Group.Trait.IsZero() || i > 0 && review.Decisions[i-1].Group.Compare(d.Group) >= 0 {
			return false
		}
	}
	return true
}

func (review *reviewDecisions) searchDecision(g holdfast.Group) (at int, found bool) {
	return slices.BinarySearchFunc(review.Decisions, g, func(d decision, g holdfast.Group) int { return d.Group.Compare(g) })
}

// insert adds a decision about a group that has none. Views keep the old slice.
func (review *reviewDecisions) insert(d decision) {
	at, _ := review.searchDecision(d.Group)
	review.Decisions = slices.Insert(slices.Clip(review.Decisions), at, d)
}

// hasDecisions reports whether staff have decided about any group of the event's show.
func (s *state) hasDecisions(e *event) bool {
	hasAny := func(index eventIndex) bool { return len(s.events[index].Review.Decisions) > 0 }
	return len(e.Review.Decisions) > 0 || slices.ContainsFunc(e.otherDates, hasAny)
}

// findDecision returns the show's decision about a group, or the zero value.
func (s *state) findDecision(e *event, g holdfast.Group) decision {
	if at, found := e.Review.searchDecision(g); found {
		return e.Review.Decisions[at]
	}
	for _, index := range e.otherDates {
		if at, found := s.events[index].Review.searchDecision(g); found {
			return s.events[index].Review.Decisions[at]
		}
	}
	return decision{}
}

func (s *state) decisionOn(e *event, g holdfast.Group) holdfast.Decision {
	return s.findDecision(e, g).Decision
}

// isExempt reports whether staff have allowed the mailbox of a person.
func (s *state) isExempt(e *event, traits *holdfast.Traits) bool {
	return s.decisionOn(e, holdfast.Group{Kind: holdfast.Mailbox, Trait: traits[holdfast.Mailbox]}) == holdfast.Allowed
}

// strictestBan returns the strictest ban of a group to which the traits belong, or the zero value.
func (s *state) strictestBan(e *event, traits *holdfast.Traits) (ban decision) {
	if s.isExempt(e, traits) {
		return ban
	}
	for kind, trait := range traits[:holdfast.GroupKindCount] {
		d := s.findDecision(e, holdfast.Group{Kind: holdfast.TraitKind(kind), Trait: trait})
		if d.Decision.Bans() && d.Decision > ban.Decision {
			ban = d
		}
	}
	return ban
}

// strictestBanOfPurchase is strictestBan for a purchase with all its cards.
func (s *state) strictestBanOfPurchase(e *event, p *purchaseRecord) decision {
	ban := s.strictestBan(e, &p.Traits)
	for card := range s.cards.Backward(p.OtherCards) {
		if d := s.strictestBan(e, new(withCard(p.Traits, *card))); d.Decision > ban.Decision {
			ban = d
		}
	}
	return ban
}

// isBanned reports whether a person belongs to a banned group, or has the confirmed mailbox or a card of a purchase that
// does. So a script with a new domain cannot use its old cards, and cannot get a fan banned by typing their address.
func (m *Machine) isBanned(e *event, traits *holdfast.Traits) bool {
	s := &m.state
	switch {
	case !s.hasDecisions(e):
		return false
	case s.isExempt(e, traits):
		return !m.ownsMailbox(e, traits) && m.isBanned(e, &holdfast.Traits{holdfast.Card: traits[holdfast.Card]})
	case s.strictestBan(e, traits).Decision.Bans():
		return true
	}
	for _, kind := range personalKinds {
		for p := range m.purchasesWithTrait(e, holdfast.Group{Kind: kind, Trait: traits[kind]}) {
			isProved := kind == holdfast.Card || p.Traits[holdfast.ConfirmedMailbox] == traits[holdfast.Mailbox]
			if isProved && s.strictestBanOfPurchase(e, p).Decision.Bans() {
				return true
			}
		}
	}
	return false
}

// ownsMailbox reports whether a person has confirmed their mailbox, or their card has paid for one of its orders. Otherwise a
// banned card could pass by typing an address that staff have allowed.
func (m *Machine) ownsMailbox(e *event, traits *holdfast.Traits) bool {
	mailbox := holdfast.Group{Kind: holdfast.Mailbox, Trait: traits[holdfast.Mailbox]}
	for p := range m.purchasesWithTrait(e, holdfast.Group{Kind: holdfast.Card, Trait: traits[holdfast.Card]}) {
		if p.Traits.IsIn(mailbox) {
			return true
		}
	}
	return traits[holdfast.ConfirmedMailbox] == mailbox.Trait
}

// isNetworkBanned is isBanned for a visitor of whom only the network is known.
func (s *state) isNetworkBanned(e *event, network holdfast.Trait) bool {
	return !network.IsZero() && s.decisionOn(e, holdfast.Group{Kind: holdfast.Network, Trait: network}).Bans()
}

// decideGroup records a decision. A ban ends the group's waitlist entries, open holds and unpaid offers at once, and an order sweep
// then cancels its orders. Any other decision may end a ban, which a sweep tells the buyers whose orders were cancelled.
func (m *Machine) decideGroup(c *command.DecideGroup) holdfast.Outcome {
	e := m.liveEvent(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	_, isStored := e.Review.searchDecision(c.Group())
	if !isStored && c.Decision != holdfast.Undecided && len(e.Review.Decisions) >= m.state.limits.DecisionsMax {
		return holdfast.DecisionsFull
	}
	m.dropDecision(e, c.Group())
	if c.Decision != holdfast.Undecided {
		e.Review.insert(decision{Group: c.Group(), Decision: c.Decision, AtMs: m.state.wallMs, Appeal: strings.Clone(c.Appeal)})
	}
	for _, date := range m.state.showOf(e) {
		m.dropBannedFromWaitlist(date)
		m.endBannedHolds(date)
		if c.Decision == holdfast.BannedAndCancelled {
			m.startOrderSweep(date, holdfast.NotificationBanned, m.nextOrderSlot())
		}
		if !c.Decision.Bans() {
			m.startOrderSweep(date, holdfast.NotificationBanLifted, m.nextOrderSlot())
		}
	}
	for _, b := range m.state.ballotsOfShow(e) {
		m.endBannedOffers(b)
	}
	for _, date := range m.state.showOf(e) {
		m.markOffersDue(date) // for entries whose ban has ended
	}
	return holdfast.OK
}

func (m *Machine) dropDecision(e *event, g holdfast.Group) {
	for _, date := range m.state.showOf(e) {
		if at, found := date.Review.searchDecision(g); found {
			date.Review.Decisions = slices.Concat(date.Review.Decisions[:at], date.Review.Decisions[at+1:])
		}
	}
}

// dropOverruledDecisions leaves a show one decision about each group. It can have two after a migration has joined dates
// from different shards. The later one holds, or the stricter if both have the same time.
func (m *Machine) dropOverruledDecisions(e *event) {
	dates := m.state.showByID(e)
	latest := map[holdfast.Group]*decision{}
	for _, date := range dates {
		for i, d := range date.Review.Decisions {
			other := latest[d.Group]
			if other == nil || d.AtMs > other.AtMs || d.AtMs == other.AtMs && d.Decision > other.Decision {
				latest[d.Group] = &date.Review.Decisions[i]
			}
		}
	}
	for _, date := range dates {
		var kept []decision // views share the old slice
		for i, d := range date.Review.Decisions {
			if latest[d.Group] == &date.Review.Decisions[i] {
				kept = append(kept, d)
			}
		}
		date.Review.Decisions = kept
	}
}

func (m *Machine) dropBannedFromWaitlist(e *event) {
	before := len(e.waitlist)
	m.dropFromWaitlist(e, func(r *waitlistEntry) bool { return m.isBanned(e, r.Traits.all()) })
	if len(e.waitlist) < before {
		m.markQueueChanged(e)
	}
}

// endBannedHolds releases the open holds that banned buyers have chosen, or were offered from the waitlist. A hold in payment
// stays, because its sale judges the whole buyer.
func (m *Machine) endBannedHolds(e *event) {
	var banned []holdfast.HoldID
	for h := range m.state.unsoldHoldsOf(e) {
		if h.State != holdfast.HoldHeld || m.isForChange(h.ID) || m.entryOfOffer(e, h.ID) != nil {
			continue
		}
		offeredTo := m.offeredTo(h.ID)
		offeredTo[holdfast.Network] = h.Network
		x := m.state.expectedOf(h)
		if m.isBanned(e, offeredTo.all()) || x != nil && !x.isLink() && m.isBanned(e, &x.Transfer.Traits) {
			banned = append(banned, h.ID)
		}
	}
	slices.SortFunc(banned, func(a, b holdfast.HoldID) int { return bytes.Compare(a[:], b[:]) })
	for _, id := range banned {
		m.endHold(m.findHold(id), holdfast.HoldReleased)
	}
}

// endBannedOffers releases the seats that are held for banned entries of a ballot.
func (m *Machine) endBannedOffers(b *ballot) {
	host := m.event(b.host)
	offersLeft := b.offers
	for index := uint32(0); !b.ended && offersLeft > 0 && index < b.next.draw; index++ {
		entry := b.entries.At(*b.order.At(index))
		if !entry.hasOffer() {
			continue
		}
		offersLeft--
		if hold := m.unpaidOfferOf(entry); hold != 0 && m.isBanned(host, entry.Traits.all()) {
			m.endHold(hold, holdfast.HoldReleased)
		}
	}
}

// ticketsToCancel returns the tickets that an order loses if its group is cancelled. Those that have entered stay.
func (s *state) ticketsToCancel(o *orderRecord) ticketSet {
	used, _ := s.usedTickets(o)
	if o.State == holdfast.OrderCancelled {
		return noTickets
	}
	return s.openTickets(o).without(used)
}

// cancelIfBanned refunds an order of a cancelled group in full, returns its seats, and tells its buyer. It reports whether it did.
func (m *Machine) cancelIfBanned(e *event, order orderSlot) bool {
	o := m.state.orders.At(order)
	tickets := m.state.ticketsToCancel(o)
	if tickets.isEmpty() || m.state.strictestBanOfPurchase(e, new(m.state.purchaseOf(o))).Decision != holdfast.BannedAndCancelled {
		return false
	}
	m.refundInFull(order, tickets, true)
	m.record(order, changeBanned.of(tickets, 0))
	return true
}

// announceLiftedBan tells the buyer of an order that a ban has cancelled if they may buy again. It reports whether it did.
func (m *Machine) announceLiftedBan(e *event, order orderSlot) bool {
	s := &m.state
	o := s.orders.At(order)
	if !s.wasLastToldOfBan(o) || !m.hasAddress(o) {
		return false
	}
	if p := s.purchaseOf(o); s.strictestBanOfPurchase(e, &p).Decision.Bans() || m.isBanned(e, &p.Traits) {
		return false
	}
	m.record(order, changeBanLifted.of(noTickets, 0))
	return true
}

// wasLastToldOfBan reports whether an order's history has a ban, and not its end.
func (s *state) wasLastToldOfBan(o *orderRecord) bool {
	for slot := s.detailsOf(o).NewestHistory; slot != 0; slot = s.history.At(slot).Older {
		if kind := s.history.At(slot).Kind; kind == holdfast.HistoryBanned || kind == holdfast.HistoryBanLifted {
			return kind == holdfast.HistoryBanned
		}
	}
	return false
}
