package fsm

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file changes one game of a season ticket. The game is first detached: it becomes the only ticket of a new order of that
// game, in the same purchase, and its share moves there as in an exchange. The rules of ticket_transfer.go, ticket_resale.go and
// refund.go then apply to that ticket. A game is never joined to its season ticket again, because doors that are offline may have
// learned that the season ticket is not valid for it.

func init() {
	handle((*Machine).changeGame, (*Machine).fillGameResult)
	handle(func(m *Machine, c *command.StaffChangeGame) holdfast.Outcome {
		return m.changeGame((*command.ChangeGame)(c))
	},
		func(m *Machine, c *command.StaffChangeGame, o holdfast.Outcome) {
			m.fillGameResult((*command.ChangeGame)(c), o)
		})
}

// namedGame is one game of the season ticket that a command or a read is about.
type namedGame struct {
	season namedTicket
	link   *gameLink
	game   *event
	// own is the game's own ticket. Its order is 0 unless the game is detached.
	own namedTicket
}

func (m *Machine) findNamedGame(c *command.ChangeGame) (g namedGame, outcome holdfast.Outcome) {
	t, outcome := m.findNamedTicket(c.Event, c.Order, c.Ticket)
	if outcome != holdfast.OK {
		return g, outcome
	}
	game := m.event(c.Game)
	if game == nil || t.e.season == nil || m.state.tickets.At(t.slot).AddOn {
		return g, holdfast.GameNotCovered
	}
	link := m.state.linkOf(t.e, game)
	if link == nil || !t.e.season.covered(m.state.seasonTicketNumber(t.order, t.index)).Has(link.index) {
		return g, holdfast.GameNotCovered
	}
	return m.gameOf(t, link), holdfast.OK
}

// gameOf returns a game that the season ticket t covers.
func (m *Machine) gameOf(t namedTicket, link *gameLink) namedGame {
	s := &m.state
	g := namedGame{season: t, link: link, game: s.events[link.game]}
	if s.seasonTicketOf(t.order, t.index).Detached.Has(link.index) {
		g.own, _ = m.findNamedTicket(g.game.id, s.orderID(s.detachedOrder(t.order, t.index, g.game)), 1)
	}
	return g
}

// detachedOrder returns the order that has the own ticket of a game of a season ticket, or 0. That is its first ticket.
func (s *state) detachedOrder(order orderSlot, index int, game *event) orderSlot {
	for c := range s.changes.Backward(s.purchaseOf(s.orders.At(order)).Changes) {
		if c.Origin == order && int(c.SeasonTicket) == index+1 && s.dateOf(c.Order) == game {
			return c.Order
		}
	}
	return 0
}

// isDetached reports whether the order is one game of a season ticket.
func (s *state) isDetached(o *orderRecord) bool {
	return o.Kind == holdfast.SoldByExchange && s.changeThatMade(o).SeasonTicket != 0
}

// addSeasonTicketToView completes the view of a detached order. Its hold has a buyer of its own, so that a game counts towards no
// limit per person, but the season ticket's buyer must be able to open it.
func (s *state) addSeasonTicketToView(o *orderRecord, v *holdfast.Order) {
	if made := s.changeThatMade(o); made.SeasonTicket != 0 {
		v.SeasonTicket = holdfast.TicketID{Order: s.orderID(made.Origin), Number: made.SeasonTicket}
		v.Buyer = s.buyerIDOf(made.Origin)
	}
}

// friendWith returns the transfer by which a friend holds a ticket, or nil if the buyer has it.
func (s *state) friendWith(t *namedTicket) *transferRecord {
	if slot := s.transferIn(&t.details, t.index, holdfast.TransferAccepted); slot != 0 {
		return s.transfers.At(slot)
	}
	return nil
}

// isWithHolder reports whether one person holds a season ticket and the own ticket of a detached game. A friend without an
// address is recognised only until either ticket changes hands.
func (s *state) isWithHolder(g *namedGame) bool {
	ofSeason := s.friendWith(&g.season)
	ofGame := s.friendWith(&g.own)
	switch {
	case ofSeason == nil || ofGame == nil:
		return ofSeason == ofGame
	case ofSeason.EmailHash != holdfast.EmailHash{}:
		return ofSeason.EmailHash == ofGame.EmailHash
	}
	// detach dates the game's transfer like the season ticket's, which no other transfer of a game is: it starts later.
	return ofGame.Version == 1 && ofGame.AcceptedMs == ofSeason.AcceptedMs && ofGame.StartedMs == ofSeason.StartedMs
}

func (m *Machine) changeGame(c *command.ChangeGame) holdfast.Outcome {
	s := &m.state
	g, outcome := m.findNamedGame(c)
	switch {
	case outcome != holdfast.OK:
		return outcome
	case s.tickets.At(g.season.slot).Version != c.Version:
		return holdfast.TicketChanged
	case g.own.order == 0 && c.Action == holdfast.TakeBackGame: // there is nothing to take back
		return holdfast.OK
	case g.own.order == 0:
		return m.detachAndChange(&g, c)
	case c.Action != holdfast.RefundGame && c.Action != holdfast.DetachGame && !s.isWithHolder(&g):
		return holdfast.TicketChanged
	}
	return m.changeOwnTicket(&g.own, c)
}

// detachAndChange takes both steps of a command, or neither.
func (m *Machine) detachAndChange(g *namedGame, c *command.ChangeGame) holdfast.Outcome {
	id := holdfast.HoldID(c.ID.ForEvent(c.Game))
	isFree := func(transfer holdfast.TransferID) bool {
		earlier, _ := m.findTransferByID(transfer)
		return earlier == 0 && transfer.Hold().Event() == c.Game && m.findPerson(transfer.Hold()) == 0
	}
	switch {
	case m.findHold(id) != 0, m.findPerson(id) != 0, id.IsTransfer(), id.IsEmailedOffer(),
		c.Action == holdfast.TransferGame && (!isFree(c.Transfer) || c.Transfer == c.Holder),
		m.state.friendWith(&g.season) != nil && !isFree(c.Holder):
		return holdfast.CommandReused
	}
	if outcome := m.checkDetach(g, c.Action); outcome != holdfast.OK {
		return outcome
	}

	m.detach(g, id, c)
	outcome := m.changeOwnTicket(&g.own, c)
	invariant.Require(outcome == holdfast.OK, "a game was detached, but its %s is refused: %s", c.Action, outcome)
	return holdfast.OK
}

// checkDetach returns OK if a game that is still on its season ticket can be detached, and can then take the action.
func (m *Machine) checkDetach(g *namedGame, action holdfast.GameAction) holdfast.Outcome {
	s := &m.state
	t := &g.season
	o := s.orders.At(t.order)
	spec := g.game.spec
	transfers := 1
	if s.friendWith(t) != nil {
		transfers++
	}
	switch {
	case s.pausedAfterRestore:
		return holdfast.PaymentsPaused
	case action == holdfast.RefundGame && s.refundsWait(o):
		return holdfast.OrderDisputed
	case action == holdfast.ReturnGame && !g.game.takesReturns(s.wallMs) && !g.game.isCalledOff():
		return holdfast.ReturnNotAllowed
	case action == holdfast.TransferGame && !spec.TransferRules().IsOpen(spec, s.wallMs) && !g.game.isCalledOff():
		return holdfast.TransferNotAllowed
	case t.status != holdfast.TicketValid:
		return holdfast.TicketNotValid
	case action == holdfast.TransferGame && transfers > s.limits.TransfersPerTicketMax:
		return holdfast.TransferLimit
	case g.game.isCalledOff(), !g.game.isPublished(), !m.canDetach(t.order, t.index, g.link):
		return holdfast.GameNotCovered
	case o.State != holdfast.OrderPaid, s.invoiceDue(o, &t.details) > 0: // an order that gives money away must never be unpaid
		return holdfast.SeasonTicketUnpaid
	case action == holdfast.ReturnGame && !m.canSellSeatAgain(g.game, s.seatInGame(g), false):
		return holdfast.ReturnUnsellable
	case !s.hasRoomForChange(o):
		return holdfast.ChangeNotAllowed
	}
	return holdfast.OK
}

// seatInGame returns the game's unit that detachGame would give up. canDetach must allow that.
func (s *state) seatInGame(g *namedGame) holdfast.SeatIndex {
	unit, _ := s.findMark(g.link, s.tickets.At(g.season.slot).Seat, holdfast.Sold)
	return unit
}

// detach makes the order with the game's own ticket, and sets g.own. checkDetach must have accepted it.
func (m *Machine) detach(g *namedGame, id holdfast.HoldID, c *command.ChangeGame) {
	s := &m.state
	t := &g.season
	ticket := *s.tickets.At(t.slot)
	plan := changePlan{changeRequest: changeRequest{order: t.order}, seasonTicket: holdfast.TicketNumber(t.index + 1)}
	plan.old = s.planShares(t.order, ticketAt(t.index), g.link, holdfast.LedgerExchange)
	plan.credit = takeFunds(s.fundsOf(s.orders.At(t.order)), plan.old.owed, false)
	line := s.lineOfOwnTicket(g, plan.old.owed)
	plan.quote = t.details.Quote.OfLine(line)

	unit := m.detachGame(t.order, t.index, g.link)
	plan.old.entry.setTenders(nil, holdfast.TenderExchange)
	m.book(t.order, plan.old.entry)
	m.setValue(t.order, &plan.old.after)

	hold := m.holdFixedSale(g.game, id, &fixedSale{buyer: id.StaffBuyer(), seatsMinor: plan.quote.SeatsMinor, units: []holdfast.SeatIndex{unit},
		types: []holdfast.PriceTypeIndex{g.game.samePriceType(t.e, ticket.Type)}, prices: []int64{line.PriceMinor}})
	sold := orderRecord{Purchase: s.storePurchase(t.order), Kind: holdfast.SoldByExchange, State: holdfast.OrderPaid}
	order := m.makeOrder(g.game, hold, sold, orderDetails{Quote: plan.quote}, "")
	own := s.tickets.Edit(s.orders.At(order).Tickets)
	own.Line = line
	own.Continues = plan.seasonTicket
	own.Original = cmp.Or(ticket.Original, plan.seasonTicket)
	m.joinPurchase(order, &plan)
	if holder := s.friendWith(t); holder != nil {
		m.keepHolder(order, *holder, c)
	}

	m.record(t.order, changeGameDetached.withoutEmail().of(ticketAt(t.index), plan.old.owed))
	m.record(order, changeGameDetached.withoutEmail().of(ticketAt(0), plan.old.owed))
	m.requireBalance(s.paymentOf(t.order))
	g.own, _ = m.findNamedTicket(g.game.id, id.Order(), 1)
	if c.Action == holdfast.TransferGame || c.Action == holdfast.DetachGame { // the others end the ticket, and have their own emails
		m.tellHolder(&g.own, changeGameDetached)
	}
}

// lineOfOwnTicket returns the amounts of a game's own ticket, for which its season ticket's order gives up valueMinor. That is less
// than the share only if refunds without a ticket have left the order too little.
func (s *state) lineOfOwnTicket(g *namedGame, valueMinor int64) eventspec.Line {
	t := &g.season
	q := &t.details.Quote
	line := s.sharesOfTicket(t.order, t.index, s.tickets.At(t.slot))[g.link.index]
	if t.details.FeesRefunded {
		line = withoutFee(line)
	}
	if q.AmountsOf(line).Total() == valueMinor {
		return line
	}
	taxMinor := q.Rates.TaxIn(eventspec.TaxOnTickets, valueMinor)
	return eventspec.Line{PriceMinor: valueMinor - q.Tax(taxMinor).TaxMinor, TaxMinor: taxMinor}
}

// keepHolder gives the ticket of a detached order to the friend who holds the season ticket by the transfer x.
func (m *Machine) keepHolder(order orderSlot, x transferRecord, c *command.ChangeGame) {
	s := &m.state
	s.tickets.Edit(s.orders.At(order).Tickets).Version = 1
	isErased := x.EmailHash == holdfast.EmailHash{}
	x = transferRecord{ID: c.Holder, EmailHash: x.EmailHash, StartedMs: x.StartedMs, AcceptedMs: x.AcceptedMs, Version: 1,
		State: holdfast.TransferAccepted}
	if len(c.HolderPerson) > 0 && !isErased {
		x.Person = m.setPerson(x.ID.Hold(), c.HolderPerson)
	}
	s.changeAddresses(order, func() { s.appendTransfer(m.editDetails(order), x) })
	m.orderByTransfer.Add(container.HashID(m.hashSeed, x.ID), order)
}

// tellHolder emails a change of a ticket to the one person who holds it.
func (m *Machine) tellHolder(t *namedTicket, kind changeKind) {
	if friend := m.state.friendWith(t); friend != nil {
		m.emailFriend(t.order, friend, kind.topic)
	} else {
		m.emailBuyer(t.order, kind.of(ticketAt(t.index), 0))
	}
}

// changeOwnTicket takes the action of a command on the own ticket t of a detached game.
func (m *Machine) changeOwnTicket(t *namedTicket, c *command.ChangeGame) holdfast.Outcome {
	s := &m.state
	header := command.Header{Event: t.e.id}
	order := s.orderID(t.order)
	version := s.tickets.At(t.slot).Version
	switch c.Action {
	case holdfast.TransferGame:
		return m.startTransfer(&command.StartTransfer{Header: header, Order: order, Ticket: 1, Version: version, Transfer: c.Transfer,
			EmailHash: c.EmailHash, Person: c.Person})
	case holdfast.ReturnGame:
		return m.returnTicket(&command.ReturnTicket{Header: header, Order: order, Ticket: 1, Version: version, AsCredit: c.AsCredit})
	case holdfast.TakeBackGame:
		outcome := m.withdrawReturn(&command.WithdrawReturn{Header: header, Order: order, Ticket: 1})
		if outcome == holdfast.OK {
			m.cancelTransfers(t.order, ticketAt(0))
		}
		return outcome
	case holdfast.RefundGame:
		return m.refundOwnTicket(t, c.AsCredit)
	}
	return holdfast.OK
}

// refundOwnTicket refunds a detached game with its fees. Money that staff have taken becomes due, because the buyer may be a caller.
func (m *Machine) refundOwnTicket(t *namedTicket, asCredit bool) holdfast.Outcome {
	s := &m.state
	o := s.orders.At(t.order)
	switch {
	case s.refundsWait(o):
		return holdfast.OrderDisputed
	case t.details.Exchanged.has(t.index):
		return holdfast.TicketNotValid
	case s.openTickets(o).isEmpty():
		return holdfast.OK
	case t.e.wasUsed(s.tickets.At(t.slot)):
		return holdfast.TicketUsed
	}
	plans := s.planInFull(o, ticketsByOrder{t.order: ticketAt(t.index)})
	m.applyRefundsAs(payoutChoice{asCredit: asCredit}, plans, true)
	m.notifyOfRefundWithoutMoney(&plans[0])
	return holdfast.OK
}

func (m *Machine) fillGameResult(c *command.ChangeGame, _ holdfast.Outcome) {
	if g, outcome := m.findNamedGame(c); outcome == holdfast.OK {
		m.output.result.Hold = m.state.orderID(g.own.order).Hold()
	}
}
