package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file says what each game of a season ticket is worth, and takes those shares out of the ticket's order. A share leaves
// when its game is cancelled or detached. The ticket's amounts never change: its order is worth its open tickets less the shares
// that have left them. docs/concepts/money.md has the rules in words.

// leftGames has the games whose shares have left each ticket of an order, by the ticket's index. It is nil if there are none.
type leftGames []holdfast.GameSet

// left returns the games whose shares have left the ticket.
func (t *seasonTicket) left() holdfast.GameSet { return t.Detached.Or(t.Refunded) }

// seasonTicketOf returns the record of a ticket of a season's order.
func (s *state) seasonTicketOf(order orderSlot, index int) *seasonTicket {
	return s.dateOf(order).season.tickets.At(s.seasonTicketNumber(order, index))
}

func (m *Machine) editSeasonTicket(order orderSlot, index int) *seasonTicket {
	return m.state.dateOf(order).season.tickets.Edit(m.state.seasonTicketNumber(order, index))
}

// leftGamesOf returns nil for an order of any other event than a season.
func (s *state) leftGamesOf(o *orderRecord) (left leftGames) {
	if s.eventOf(o).season == nil {
		return nil
	}
	for index := range s.ticketsOf(o) {
		left = append(left, s.seasonTicketOf(s.slotOf(o), index).left())
	}
	if !slices.ContainsFunc(left, func(games holdfast.GameSet) bool { return !games.IsEmpty() }) {
		return nil
	}
	return left
}

// hasDetachedGames reports whether a share has moved from the order to another.
func (s *state) hasDetachedGames(o *orderRecord) bool {
	if s.eventOf(o).season == nil {
		return false
	}
	for index := range s.ticketsOf(o) {
		if !s.seasonTicketOf(s.slotOf(o), index).Detached.IsEmpty() {
			return true
		}
	}
	return false
}

// gamesOnTicket returns the games that an open ticket of a season's order is still for, and has the shares of.
func (s *state) gamesOnTicket(order orderSlot, index int) holdfast.GameSet {
	return s.dateOf(order).season.covered(s.seasonTicketNumber(order, index)).Minus(s.seasonTicketOf(order, index).left())
}

// sharesOfTicket splits the amounts of a season's ticket t, which is no add-on, by holdfast.GameIndex. The price of a share is after the discount.
// Tax is split by the amounts that it is on, so that no share has more tax than money.
func (s *state) sharesOfTicket(order orderSlot, index int, t *ticketRecord) []eventspec.Line {
	e := s.dateOf(order)
	number := s.seasonTicketNumber(order, index)
	prices := e.season.split(number, t.Tier, t.PriceMinor-t.DiscountMinor, e.spec.Currency)
	fees := e.season.split(number, t.Tier, t.FeeMinor, e.spec.Currency)
	priceTaxes := eventspec.SpreadOver(t.TaxMinor-t.FeeTaxMinor, prices)
	feeTaxes := eventspec.SpreadOver(t.FeeTaxMinor, fees)
	shares := make([]eventspec.Line, len(prices))
	for g := range shares {
		shares[g] = eventspec.Line{PriceMinor: prices[g], FeeMinor: fees[g], TaxMinor: priceTaxes[g] + feeTaxes[g], FeeTaxMinor: feeTaxes[g]}
	}
	return shares
}

// withoutFee returns a share of a ticket whose fees have been refunded alone.
func withoutFee(share eventspec.Line) eventspec.Line {
	return eventspec.Line{PriceMinor: share.PriceMinor, TaxMinor: share.TaxMinor - share.FeeTaxMinor}
}

// sumShares is sumLines for the shares that some tickets of a season's order have of some games.
func (s *state) sumShares(o *orderRecord, q *eventspec.Quote, tickets ticketSet, gamesOf func(index int) holdfast.GameSet) (
	sum lineSum, fees taxedSums,
) {
	for index, t := range s.ticketsOf(o) {
		if !tickets.has(index) || gamesOf(index).IsEmpty() {
			continue
		}
		shares := s.sharesOfTicket(s.slotOf(o), index, t)
		for g := range gamesOf(index).All() {
			addLine(&sum, &fees, q, shares[g], t.AddOn)
		}
	}
	sum.taxed = sum.taxed.plus(fees)
	return sum, fees
}

// sumLeft adds up the shares that have left some tickets of an order that is worth v.
func (s *state) sumLeft(o *orderRecord, v *orderValue, tickets ticketSet) (sum lineSum, fees taxedSums) {
	if v.left == nil {
		return sum, fees
	}
	return s.sumShares(o, &v.quote, tickets, func(index int) holdfast.GameSet { return v.left[index] })
}

// changeOfShares returns entryRecord.Shares for the entry that leads from one value of an order to another.
func (s *state) changeOfShares(o *orderRecord, before, after *orderValue) taxedSums {
	was, _ := s.sumLeft(o, before, before.open)
	is, _ := s.sumLeft(o, after, after.open)
	return was.taxed.minus(is.taxed)
}

// planShares computes how the shares of a game leave some open tickets of a season's order, which must have them. As with whole
// tickets, earlier credit lowers what leaves last.
func (s *state) planShares(order orderSlot, tickets ticketSet, link *gameLink, kind holdfast.LedgerEntryKind) refundPlan {
	o := s.orders.At(order)
	before := s.valueOf(o)
	plan := refundPlan{order: order, after: before}
	after := &plan.after
	after.left = make(leftGames, s.allTickets(o).count())
	copy(after.left, before.left)
	for index := range after.left {
		if tickets.has(index) {
			after.left[index] = after.left[index].With(link.index)
		}
	}
	s.sumOpenLines(o, after)
	value := after.takeRemaining(before.lines.Total() - after.lines.Total())
	if o.State == holdfast.OrderUnpaid {
		return plan
	}
	game := s.events[link.game]
	plan.owed = value
	plan.entry = s.newEntry(order, kind, value, &before, after)
	plan.entry.Game = game.id
	plan.entry.GameStartsMs = game.spec.Details.Starts.UnixMs
	return plan
}

// playedGames returns the games of a season that have begun, and are not cancelled. Their shares are earned.
func (s *state) playedGames(e *event) (played holdfast.GameSet) {
	for _, link := range e.season.links {
		if !e.season.Open.Has(link.index) && !s.events[link.game].isCancelled() {
			played = played.With(link.index)
		}
	}
	return played
}

// keptOfSeasonTickets returns what the organizer keeps if some tickets of an order that is worth v are refunded without an
// amount: the shares of the games that have begun and, with keepFees, all fees. It is zero unless the order is a season's.
func (s *state) keptOfSeasonTickets(o *orderRecord, v *orderValue, tickets ticketSet, fees taxedSums, keepFees bool) (kept taxedSums) {
	if s.eventOf(o).season == nil {
		return kept
	}
	played := s.playedGames(s.eventOf(o))
	sum, playedFees := s.sumShares(o, &v.quote, tickets, func(index int) holdfast.GameSet {
		return s.gamesOnTicket(s.slotOf(o), index).And(played)
	})
	switch {
	case keepFees:
		return sum.taxed.minus(playedFees).plus(fees)
	case v.feesRefunded:
		return sum.taxed.minus(playedFees)
	}
	return sum.taxed
}

// notePlayedGames records which games some tickets of an order have seen, when they are refunded.
func (m *Machine) notePlayedGames(order orderSlot, tickets ticketSet) {
	s := &m.state
	if s.dateOf(order).season == nil {
		return
	}
	for _, number := range tickets.numbers() {
		index := int(number) - 1
		played := s.gamesOnTicket(order, index).And(s.playedGames(s.dateOf(order)))
		m.editSeasonTicket(order, index).Played = played
	}
}
