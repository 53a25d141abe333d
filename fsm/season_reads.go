package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the reads about the games of season tickets: those of one ticket, and what each game has earned of them all.

func answerTicketGames(m *Machine, c *query.Call, id holdfast.TicketID) ([]holdfast.TicketGame, error) {
	games, ok := m.TicketGames(c.Event, id)
	return games, found(ok, "ticket", id)
}

// TicketGames returns the published games of a season ticket, the earliest first, and none for any other ticket. ok is false if the
// event has no such ticket.
func (m *Machine) TicketGames(event holdfast.EventID, id holdfast.TicketID) (games []holdfast.TicketGame, ok bool) {
	s := &m.state
	if id.Number == 0 {
		return nil, false
	}
	t, outcome := m.findNamedTicket(event, id.Order, id.Number)
	if outcome != holdfast.OK {
		return nil, false
	}
	ticket := s.tickets.At(t.slot)
	if t.e.season == nil || ticket.AddOn {
		return nil, true
	}
	covered := t.e.season.covered(s.seasonTicketNumber(t.order, t.index))
	links := slices.DeleteFunc(slices.Clone(t.e.season.links), func(link *gameLink) bool {
		return !covered.Has(link.index) || !s.events[link.game].isPublished()
	})
	slices.SortStableFunc(links, func(a, b *gameLink) int {
		return cmp.Compare(s.events[a.game].spec.Details.Starts.UnixMs, s.events[b.game].spec.Details.Starts.UnixMs)
	})
	shares := s.sharesOfTicket(t.order, t.index, ticket)
	for _, link := range links {
		g := m.gameOf(t, link)
		spec := g.game.spec
		share := shares[link.index]
		if t.details.FeesRefunded {
			share = withoutFee(share)
		}
		v := holdfast.TicketGame{Event: g.game.id, State: s.gameState(&g), ShareMinor: t.details.Quote.AmountsOf(share).Total(),
			TransferUntil: holdfast.WallTime(spec.TransferRules().EndMs(spec)), ResaleUntil: holdfast.WallTime(spec.ResaleRules().EndMs(spec))}
		if g.own.order == 0 {
			m.addCoveredGameToView(&g, t.details.Quote.AmountsOf(withoutFee(share)).Total(), &v)
		} else {
			m.addOwnTicketToView(&g, &v)
		}
		games = append(games, v)
	}
	return games, true
}

func (s *state) gameState(g *namedGame) holdfast.GameState {
	ticket := &g.season
	if g.own.order != 0 {
		ticket = &g.own
	}
	switch {
	case ticket.status == holdfast.TicketExchanged:
		return holdfast.GameExchanged
	case g.own.status == holdfast.TicketRefunded:
		return holdfast.GameRefunded
	case g.game.isCancelled():
		return holdfast.GameCancelled
	case g.own.order != 0 && !s.isWithHolder(g):
		return holdfast.GameTransferred
	case ticket.details.endedTickets().has(ticket.index) && !s.seasonTicketOf(g.season.order, g.season.index).Played.Has(g.link.index):
		return holdfast.GameRefunded
	case g.game.spec.IsOver(s.wallMs):
		return holdfast.GamePlayed
	case g.own.order == 0:
		return holdfast.GameCovered
	case g.own.status == holdfast.TicketReturned:
		return holdfast.GameReturned
	case s.openTransferOf(&g.own) != nil:
		return holdfast.GameTransferPending
	}
	return holdfast.GameOwnTicket
}

// openTransferOf returns the transfer of a ticket that a friend can accept, or nil.
func (s *state) openTransferOf(t *namedTicket) *transferRecord {
	slot := s.transferIn(&t.details, t.index, holdfast.TransferPending)
	if slot == 0 || s.transfers.At(slot).hasExpired(s.wallMs) {
		return nil
	}
	return s.transfers.At(slot)
}

// addCoveredGameToView sets the actions of a game that is not detached. priceMinor is its share without the fees.
func (m *Machine) addCoveredGameToView(g *namedGame, priceMinor int64, v *holdfast.TicketGame) {
	allow := func(action holdfast.GameAction, as holdfast.TicketActions) {
		if m.checkDetach(g, action) == holdfast.OK {
			v.Actions |= as
		}
	}
	allow(holdfast.TransferGame, holdfast.MayTransfer)
	allow(holdfast.ReturnGame, holdfast.MayResell)
	allow(holdfast.DetachGame, holdfast.StaffMayReseat)
	allow(holdfast.RefundGame, holdfast.StaffMayRefund)
	if v.Actions&holdfast.MayResell == 0 {
		return
	}
	v.ResaleMinor = min(v.ShareMinor, g.season.details.RemainingMinor)
	if v.ResaleMinor == v.ShareMinor && g.game.paymentRules.KeepFees { // see lineOfOwnTicket
		v.ResaleMinor = priceMinor
		v.KeptMinor = v.ShareMinor - priceMinor
	}
	v.IsPaidOutByStaff = !m.state.areOnline(m.state.fundsOf(m.state.orders.At(g.season.order)))
}

// addOwnTicketToView sets what the own ticket of a detached game decides.
func (m *Machine) addOwnTicketToView(g *namedGame, v *holdfast.TicketGame) {
	s := &m.state
	o := s.orders.At(g.own.order)
	order := holdfast.Order{Tickets: s.ticketViews(o, &g.own.details), Transfers: s.transferViews(&g.own.details)}
	s.addActionsToView(g.own.order, &g.own.details, &order)
	own := order.Tickets[0]
	v.Ticket = holdfast.TicketID{Order: s.idOf(o), Number: own.Number}
	v.ShareMinor = own.Amounts.Total()
	if !own.Used() && !g.game.isCalledOff() {
		v.Actions = own.Actions & (holdfast.StaffMayReseat | holdfast.StaffMayRefund)
	}
	if !s.isWithHolder(g) {
		return
	}
	v.Holder = own.Holder
	v.Actions |= own.Actions & (holdfast.MayTransfer | holdfast.MayResell | holdfast.MayWithdrawResale)
	if v.State == holdfast.GameTransferPending {
		v.Actions &^= holdfast.MayTransfer
		v.Pending, _ = order.Transfer(s.openTransferOf(&g.own).ID)
		v.Pending.EmailHash = holdfast.EmailHash{}
	}
	if !m.canBeSoldAgain(&g.own) {
		v.Actions &^= holdfast.MayResell
	}
	if v.Actions&(holdfast.MayResell|holdfast.MayWithdrawResale) != 0 {
		plans := s.planRefunds(s.linesToRefund(o, ticketsByOrder{g.own.order: ticketAt(0)}), holdfast.RefundBuyer)
		v.ResaleMinor = plans.owed()
		v.KeptMinor = plans[0].kept
		v.IsPaidOutByStaff = !s.areOnline(s.fundsOf(o))
	}
}

// SeasonRevenue divides the revenue of an event, which must exist, among its games. It is empty unless the event is a season. It
// scans the season's orders, and calls pause before each.
func (sv *StateView) SeasonRevenue(id holdfast.EventID, pause func()) view.SeasonRevenue {
	return sv.state.seasonRevenue(sv.event(id), pause)
}

// seasonSums returns what the statement of a season or of a game says of season tickets.
func (s *state) seasonSums(e *event, pause func()) view.SeasonSums {
	own := s.seasonRevenue(e, pause)
	sums := view.SeasonSums{EarnedMinor: own.EarnedMinor, DeferredMinor: own.DeferredMinor, DeferredTaxMinor: own.DeferredTaxMinor,
		OtherMinor: own.OtherMinor}
	for _, link := range e.seasons {
		game := s.seasonRevenue(s.events[link.season], pause).Games[link.index]
		sums.Tickets += game.Tickets
		sums.SharesMinor += game.SharesMinor
	}
	return sums
}

func (s *state) seasonRevenue(e *event, pause func()) (r view.SeasonRevenue) {
	if e.season == nil {
		return r
	}
	played := s.playedGames(e)
	for _, link := range e.season.links {
		game := s.events[link.game]
		r.Games = append(r.Games, view.GameRevenue{Event: game.id, IsEarned: played.Has(link.index), Cancelled: game.isCancelled()})
	}
	for slot, o := range s.ordersOf(e) {
		pause()
		if o.State != holdfast.OrderUnpaid && o.State != holdfast.OrderCancelled {
			s.addToSeasonRevenue(&r, slot, played)
		}
	}
	for _, game := range r.Games {
		if game.IsEarned {
			r.EarnedMinor += game.SharesMinor
		} else {
			r.DeferredMinor += game.SharesMinor
			r.DeferredTaxMinor += game.TaxMinor
		}
	}
	r.OtherMinor = r.RevenueMinor - r.EarnedMinor - r.DeferredMinor
	return r
}

// addDetachedGame adds the order that has the own ticket of a game.
func (s *state) addDetachedGame(game *view.GameRevenue, order orderSlot) {
	game.Detached++
	o := s.orders.At(order)
	details := s.detailsOf(o)
	if s.ticketStatus(o, &details, 0) == holdfast.TicketValid {
		game.OwnTickets++
	}
	if !details.endedTickets().has(0) {
		game.OwnMinor += details.RemainingMinor
	}
}

// addToSeasonRevenue adds an order that is paid. A refunded ticket still counts for the games that had begun, with what the
// organizer has kept.
func (s *state) addToSeasonRevenue(r *view.SeasonRevenue, order orderSlot, played holdfast.GameSet) {
	o := s.orders.At(order)
	e := s.eventOf(o)
	details := s.detailsOf(o)
	q := &details.Quote
	r.RevenueMinor += details.worth() - details.DonationMinor
	keptMinor := details.Kept.minor()
	for index, t := range s.ticketsOf(o) {
		if t.AddOn {
			continue
		}
		record := s.seasonTicketOf(order, index)
		hasEnded := details.endedTickets().has(index)
		games := s.gamesOnTicket(order, index)
		if hasEnded {
			games = record.Played.And(played)
		}
		shares := s.sharesOfTicket(order, index, t)
		imported := e.season.split(s.seasonTicketNumber(order, index), t.Tier, s.externalOf(o, index).Import.PriceMinor, e.spec.Currency)
		for g := range record.Detached.All() {
			s.addDetachedGame(&r.Games[g], s.detachedOrder(order, index, s.events[e.season.links[g].game]))
		}
		for g := range games.All() {
			share := shares[g]
			if details.FeesRefunded {
				share = withoutFee(share)
			}
			minor := q.AmountsOf(share).Total()
			taxMinor := share.TaxMinor
			if hasEnded {
				taxMinor = eventspec.Share(taxMinor, keptMinor, minor)
				minor = min(minor, keptMinor)
				keptMinor -= minor
			}
			game := &r.Games[g]
			game.SharesMinor += minor
			game.TaxMinor += taxMinor
			game.ImportedMinor += imported[g]
			game.Tickets++
		}
	}
}
