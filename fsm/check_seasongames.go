package fsm

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// This file checks the single games of season tickets. checkLedgerOf compares the shares that have left an order with its ledger, and
// checkExchangesOf with what its detached orders have got.

// checkSeasonGames needs intact records, so it does nothing after another violation.
func (c *checker) checkSeasonGames() {
	if len(c.found) > 0 {
		return
	}
	s := &c.state
	detached := 0
	for e := range s.eachEvent {
		if e.season == nil {
			continue
		}
		for order, o := range s.ordersOf(e) {
			for index, t := range s.ticketsOf(o) {
				if !t.AddOn {
					detached += c.checkGamesOf(order, index, t)
				}
			}
		}
	}
	for _, p := range s.purchases.All() {
		for change := range s.changes.Backward(p.Changes) {
			if change.SeasonTicket != 0 {
				detached--
			}
		}
	}
	c.require(detached == 0, RulePurchase, "the season tickets have %d more detached games than there are orders for them", detached)
}

// checkGamesOf checks that the shares of a season's ticket add up to it, that each has left at most once, and that the share of a
// cancelled game is refunded unless its sweep is still running. It returns the number of detached games.
func (c *checker) checkGamesOf(order orderSlot, index int, t *ticketRecord) int {
	s := &c.state
	o := s.orders.At(order)
	e := s.eventOf(o)
	id := holdfast.TicketID{Order: s.idOf(o), Number: holdfast.TicketNumber(index + 1)}
	q := s.detailsOf(o).Quote
	record := s.seasonTicketOf(order, index)
	covered := e.season.covered(s.seasonTicketNumber(order, index))
	isOpen := s.openTickets(o).has(index)
	isConsistent := record.Detached.And(record.Refunded).IsEmpty() && record.left().And(record.Played).IsEmpty() &&
		record.left().Or(record.Played).Minus(covered).IsEmpty() && (!isOpen || record.Played.IsEmpty())
	if !isConsistent {
		c.require(false, RulePurchase, "%s covers the games %v, but has %+v", id, covered, *record)
		return record.Detached.Len()
	}

	shares := s.sharesOfTicket(order, index, t)
	var sum holdfast.Amounts
	for g := range covered.All() {
		sum = sum.Plus(q.AmountsOf(shares[g]))
		game := s.events[e.season.links[g].game]
		awaitsRefund := isOpen && game.isCancelled() && !e.isCancelled() // a cancelled season refunds whole tickets
		switch {
		case record.Refunded.Has(g) && !game.isCancelled():
			c.require(false, RuleMoney, "%s has got back its share of %s, which is not cancelled", id, game.id)
		case record.Detached.Has(g):
			own := s.detachedOrder(order, index, game)
			c.require(own != 0 && s.creditOf(s.orders.At(own)) <= q.AmountsOf(shares[g]).Total(), RuleMoney,
				"%s is detached from %s, but has no order or more than its share", game.id, id)
		case awaitsRefund && !record.Refunded.Has(g) && !game.orderSweeps.await(s.purchaseOf(o).First):
			c.require(false, RuleMoney, "%s is cancelled, but %s still has its share", game.id, id)
		}
	}
	if whole := q.AmountsOf(t.Line); sum.Total() != whole.Total() || sum.Tax() != whole.Tax() {
		c.require(false, RulePrice, "the shares of %s add up to %+v, but it was sold for %+v", id, sum, whole)
	}
	return record.Detached.Len()
}
