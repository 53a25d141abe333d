package fsm

import (
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file extends the sweeps of a game (order_sweep.go) to the season tickets that cover it. Their holders hear of the game's
// changes, and its cancellation refunds their shares.

// hasHolders reports whether anyone may have a ticket for the event, of its own or of one of its seasons.
func (s *state) hasHolders(e *event) bool {
	return len(e.orders) > 0 || s.hasSeasonOrders(e)
}

// ticketsCovering returns the open tickets of a season's order that are still for a game.
func (s *state) ticketsCovering(order orderSlot, link *gameLink) (tickets ticketSet) {
	for _, number := range s.openTickets(s.orders.At(order)).numbers() {
		if s.gamesOnTicket(order, int(number)-1).Has(link.index) {
			tickets.add(ticketAt(number - 1))
		}
	}
	return tickets
}

// seasonOrdersOf yields every order of a game's seasons, with the game's link to that season.
func (s *state) seasonOrdersOf(game *event) iter.Seq2[orderSlot, *gameLink] {
	return func(yield func(orderSlot, *gameLink) bool) {
		for _, link := range game.seasons {
			for _, order := range s.events[link.season].orders {
				if !yield(order, link) {
					return
				}
			}
		}
	}
}

// sweepSeasonOrder is notifyOrRefund for an order of another event than game. Only those of its seasons are concerned.
func (m *Machine) sweepSeasonOrder(game *event, order orderSlot, reason holdfast.NotificationReason) bool {
	s := &m.state
	if s.dateOf(order).season == nil || reason == holdfast.NotificationBanned || reason == holdfast.NotificationBanLifted {
		return false
	}
	link := s.linkOf(s.dateOf(order), game)
	if link == nil {
		return false
	}
	tickets := s.ticketsCovering(order, link)
	switch {
	case tickets.isEmpty():
		return false
	case reason == holdfast.NotificationEventCancelled:
		m.refundShares(order, tickets, link)
	case reason == holdfast.NotificationMessage:
		m.emailMessage(game, order, tickets)
	default:
		for address, friend := range s.holdersOfTickets(s.orders.At(order), tickets) {
			m.emailAboutGame(order, game, reason, address, friend)
		}
	}
	return true
}

// refundShares refunds the shares of a cancelled game. As in notifyOrRefund, the money of a disputed payment waits.
func (m *Machine) refundShares(order orderSlot, tickets ticketSet, link *gameLink) {
	s := &m.state
	plans := refundPlans{s.planShares(order, tickets, link, holdfast.LedgerRefund)}
	for _, number := range tickets.numbers() {
		t := m.editSeasonTicket(order, int(number)-1)
		t.Refunded = t.Refunded.With(link.index)
	}
	m.applyRefunds(plans, false)

	game := s.events[link.game]
	m.record(order, changeGameCancelled.of(tickets, plans.owed()))
	if o := s.orders.At(order); m.hasAddress(o) { // the money is the buyer's, whoever holds the tickets
		m.emailAboutGame(order, game, holdfast.NotificationGameCancelled, holdfast.EmailHash{}, nil)
	}
	for address, friend := range s.holdersOfTickets(s.orders.At(order), tickets) {
		if friend != nil {
			m.emailAboutGame(order, game, holdfast.NotificationGameCancelled, address, friend)
		}
	}
}

// emailAboutGame emails the buyer of a season's order or, unless friend is nil, that friend with their address.
func (m *Machine) emailAboutGame(order orderSlot, game *event, reason holdfast.NotificationReason, address holdfast.EmailHash,
	friend *transferRecord) {
	email := m.state.messageOf(holdfast.EffectReceipt, order, unlisted(reason, 0).of(noTickets, 0))
	email.Game = game.id
	if friend == nil {
		m.addEmail(holdfast.EmailHash{}, email)
		return
	}
	email.Tickets = ticketAt(friend.Index)
	email.Subject = aboutTransfer(friend)
	m.addEmail(address, email)
}

// sweepCancelledGamesFor makes the sweeps of cancelled games reach a new order of the season e. Its hold may be older than the
// cancellation, and has then paid for the game.
func (m *Machine) sweepCancelledGamesFor(e *event, order orderSlot) {
	s := &m.state
	for _, link := range e.season.links {
		game := s.events[link.game]
		if !game.isCancelled() || s.ticketsCovering(order, link).isEmpty() {
			continue
		}
		sweep := &game.orderSweeps[slices.Index(sweepReasons[:], holdfast.NotificationEventCancelled)]
		if first := s.purchaseOf(s.orders.At(order)).First; !sweep.running() || first < sweep.next {
			sweep.next = first
		}
		sweep.end = order + 1
		m.orderSweepRunning = true
	}
}

// findGame returns the event with an id, or nil. It needs nothing that is derived.
func (s *state) findGame(id holdfast.EventID) *event {
	for e := range s.eachEvent {
		if e != nil && e.id == id {
			return e
		}
	}
	return nil
}

// eventNamedBy returns the event whose organizer's words an email has. It is nil if a stored effect names an unknown game.
func (s *state) eventNamedBy(x *effectRecord) *event {
	if x.Game == 0 {
		return s.events[x.Event]
	}
	return s.findGame(x.Game)
}

// gameVersion returns the zero value for the id 0.
func (s *state) gameVersion(id holdfast.EventID) (v holdfast.GameVersion) {
	if id == 0 {
		return v
	}
	v.Event = id
	if game := s.findGame(id); game != nil {
		v.Version = game.version
	}
	return v
}

// gameRefundedBy returns the cancelled game whose shares a refund returns, or nil.
func (s *state) gameRefundedBy(r *refundRecord) *event {
	if r.Entry == 0 || s.dateOf(r.Order).season == nil {
		return nil
	}
	return s.findGame(s.entriesOf(new(s.detailsOf(s.orders.At(r.Order))))[r.Entry-1].Game)
}

// addSeasonTicketsToAffected counts the season tickets of some games. Their holders and purchases go into the sets of Affected.
func (s *state) addSeasonTicketsToAffected(a *holdfast.Affected, games []*event, holders map[holdfast.EmailHash]bool,
	buyers map[purchaseSlot]bool) {
	linksOf := map[orderSlot][]*gameLink{}
	var orders []orderSlot
	for _, game := range games {
		for order, link := range s.seasonOrdersOf(game) {
			if slices.Contains(games, s.events[link.season]) || s.ticketsCovering(order, link).isEmpty() {
				continue // a season that is cancelled too is counted as a whole
			}
			if linksOf[order] == nil {
				orders = append(orders, order)
			}
			linksOf[order] = append(linksOf[order], link)
		}
	}
	for _, order := range orders {
		o := s.orders.At(order)
		var tickets ticketSet
		var minor int64
		for _, link := range linksOf[order] {
			covering := s.ticketsCovering(order, link)
			tickets.add(covering)
			minor += s.planShares(order, covering, link, holdfast.LedgerRefund).owed
		}
		a.Orders++
		a.SeasonTickets += int64(tickets.count())
		if len(buyers) == 0 {
			a.Example = s.idOf(o)
		}
		if s.purchaseOf(o).EmailHash != (holdfast.EmailHash{}) {
			buyers[o.Purchase] = true
		}
		for address := range s.holdersOfTickets(o, tickets) {
			holders[address] = true
		}
		plans := refundPlans{{order: order, owed: min(minor, s.detailsOf(o).RemainingMinor)}}
		plans.forecastPayouts(s, a)
	}
}

// addSeasonTicketsToProgress counts the orders of a game's seasons that its sweeps concern, and the emails about the game.
func (s *state) addSeasonTicketsToProgress(p *holdfast.RefundProgress, game *event) {
	for order, link := range s.seasonOrdersOf(game) {
		o := s.orders.At(order)
		entries := s.entriesOf(new(s.detailsOf(o)))
		at := slices.IndexFunc(entries, func(x *entryRecord) bool { return x.Game == game.id && x.Kind == holdfast.LedgerRefund })
		switch {
		case at >= 0:
			p.Orders++
			refunds := slices.DeleteFunc(s.refundViews(o), func(r holdfast.Refund) bool { return int(r.Entry) != at+1 })
			if _, isPaid := addRefundsToProgress(p, refunds); isPaid {
				p.Refunded++
			}
		case !s.ticketsCovering(order, link).isEmpty():
			p.Orders++
			if game.orderSweeps.await(order) {
				p.Unprocessed++
			}
		}
	}
	for _, link := range game.seasons {
		for _, x := range s.effectsOf(s.events[link.season]) {
			if x.Game == game.id {
				addEmailToProgress(p, x)
			}
		}
	}
}
