package refmodel

import (
	"cmp"
	"slices"
	"sort"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rules for exchanges and later add-ons: see "Changing an order" in docs/concepts/money.md.

// modelChange is what a hold is to change.
type modelChange struct {
	from    *modelHold
	tickets []*modelTicket // in the order of their numbers
	byStaff bool
	atMs    int64

	isFreeUpgrade bool // staff have waived what the buyer owed for it
}

// changePrice is what a change costs.
type changePrice struct {
	bill             modelBill // of the new order
	full, old, moves int64     // the new order without a waiver; the old tickets; what they give to the new order
}

func (p changePrice) difference() int64 { return p.bill.totals().Total() - p.moves }

func (m *model) findChange(e *modelEvent, c *command.OrderChange, byStaff bool) (*modelChange, holdfast.Outcome) {
	h := m.holds[c.Order.Hold()]
	if h == nil || h.order == nil || !sameShow(e, h.event) {
		return nil, holdfast.OrderUnknown
	}
	change := &modelChange{from: h, byStaff: byStaff, atMs: m.wallMs,
		tickets: filter(h.order.tickets, func(t *modelTicket) bool { return slices.Contains(c.Tickets, t.Number) })}
	if len(change.tickets) < len(c.Tickets) {
		return nil, holdfast.SeatNotInOrder
	}
	return change, h.mayGiveUp(change.tickets)
}

// mayGiveUp returns OK if the order can take a change in which these tickets end.
func (h *modelHold) mayGiveUp(tickets []*modelTicket) holdfast.Outcome {
	o := h.order
	if len(tickets) > 0 && (o.state == holdfast.OrderCapturing || o.state == holdfast.OrderUnpaid || o.invoiceDue() > 0) {
		return holdfast.OrderNotPaid
	}
	for _, t := range tickets {
		if outcome := h.mayChangeHands(t); outcome != holdfast.OK {
			return outcome
		}
	}
	if len(h.linked()) == h.event.shard.limits.LinksPerOrderMax ||
		slices.ContainsFunc(tickets, func(t *modelTicket) bool { return !t.Holder.IsZero() }) {
		return holdfast.ChangeNotAllowed
	}
	return holdfast.OK
}

// seatsOn returns the seats that the change gives up on a date. c may be nil.
func (c *modelChange) seatsOn(e *modelEvent) (seats []holdfast.SeatIndex) {
	if c == nil || c.from.event != e {
		return nil
	}
	for _, t := range c.tickets {
		seats = append(seats, t.Seat)
	}
	return seats
}

// typesOn returns, for each ticket that ends, its price type on a date, or 0. c may be nil.
func (c *modelChange) typesOn(e *modelEvent) (types []holdfast.PriceTypeIndex) {
	if c == nil {
		return nil
	}
	for _, t := range filter(c.tickets, func(t *modelTicket) bool { return !t.AddOn }) {
		types = append(types, 0)
		for i, other := range slices.Backward(e.spec.Prices.Types) {
			if t.Type != 0 && !other.Removed && other.Name == c.from.event.spec.Prices.Types[t.Type].Name {
				types[len(types)-1] = holdfast.PriceTypeIndex(i)
			}
		}
	}
	return types
}

// keptOn returns the units of the valid tickets that the purchase has on a date, apart from those that end.
func (c *modelChange) keptOn(e *modelEvent) (units []holdfast.SeatIndex) {
	for _, h := range c.from.order.orders {
		for _, t := range h.order.tickets {
			if h.event == e && h.statusOf(t) == holdfast.TicketValid && !slices.Contains(c.tickets, t) {
				units = append(units, t.Seat)
			}
		}
	}
	return units
}

// priceChange returns what the change of a hold costs now, or why it is refused.
func (m *model) priceChange(h *modelHold, waive bool) (p changePrice, _ holdfast.Outcome) {
	e := h.event
	c := h.change
	o := c.from.order
	tickets := len(e.withoutAddOns(h.units))
	switch {
	case c.from.mayGiveUp(c.tickets) != holdfast.OK:
		return p, c.from.mayGiveUp(c.tickets)
	case tickets != len(c.typesOn(e)), tickets+len(e.withoutAddOns(c.keptOn(e))) == 0, e.spec.Currency != c.from.event.spec.Currency:
		return p, holdfast.ChangeNotAllowed
	case len(c.tickets) > 0 && c.from.hasReturnedAny(e, h.units):
		return p, holdfast.ChangeNotAllowed
	}
	last := len(c.tickets) > 0 && len(c.tickets) == len(o.openTickets())
	_, lines, _ := o.lines(c.tickets, last)
	rules := e.spec.PaymentRules
	if sold := o.orders[0].order.bill; sold.fees == 0 && sold.totals().Total() > 0 {
		rules = *rules.WithoutFees()
	}
	if !last || o.feeOrder != c.from {
		rules.FeePerOrderMinor = 0
	}
	p.old = min(lines.sum(), o.remaining)
	p.moves = p.old
	p.bill = h.billBy(rules, 0)
	p.full = p.bill.totals().Total()
	oldPrice := int64(0)
	for _, t := range c.tickets {
		oldPrice += t.Amounts.PriceMinor
	}
	isLikeForLike := len(c.tickets) > 0 && oldPrice == p.bill.price
	currency, _ := e.spec.Currency.Rule()
	if waive || !c.byStaff && isLikeForLike && p.difference() > 0 && p.difference() < currency.ChargeMin {
		steps := sort.Search(int(p.bill.price/currency.ChargeStep), func(steps int) bool {
			return h.billBy(rules, int64(steps)*currency.ChargeStep).totals().Total() <= p.old
		})
		p.bill = h.billBy(rules, int64(steps)*currency.ChargeStep)
		p.moves = p.bill.totals().Total()
	}
	if c.byStaff {
		return p, holdfast.OK
	}

	tooMany := func(u holdfast.SeatIndex) bool {
		tier := e.units[u].tier
		same := filter(append(c.keptOn(e), h.units...), func(other holdfast.SeatIndex) bool { return e.units[other].tier == tier })
		return e.isAddOn(u) && len(same) > int(e.spec.Tiers[tier].PerOrderMax)
	}
	switch limit := int(e.rules().SeatsPerBuyer); {
	case needsStaff(firstOf(c.from.funds(), max(-p.difference(), 0), modelPayout{})), p.difference() > 0 && (!e.takesPayments() || m.lacksAccount(e)):
		return p, holdfast.ChangeNotAllowed
	case slices.ContainsFunc(h.units, tooMany):
		return p, holdfast.BuyerOverLimit
	case m.isBanned(e, o.traits):
		return p, holdfast.BuyerBanned
	case tickets == 0:
		return p, holdfast.OK
	case limit > 0 && m.ticketsInShow(e, c.from.buyer) > limit:
		return p, holdfast.BuyerOverLimit
	}
	return p, m.checkPerson(e, o.traits, len(c.from.event.withoutAddOns(c.from.units)), c.from)
}

// priceBuyersChange is priceChange for a step that only buyers take.
func (m *model) priceBuyersChange(h *modelHold) (changePrice, holdfast.Outcome) {
	if h.change.byStaff {
		return changePrice{}, holdfast.ChangeNotAllowed
	}
	return m.priceChange(h, false)
}

func selectsNothing(selections []command.SeatSelection) bool {
	return !slices.ContainsFunc(selections, func(s command.SeatSelection) bool { return int(s.Count)+len(s.Seats) > 0 })
}

func (m *model) holdChange(e *modelEvent, c *command.HoldChange) holdfast.Outcome {
	count := ticketsRequested(c.Selections)
	q := e.room().queue
	peopleWait := e.queueSpec().Enabled && (q == nil || q.drawnMs == 0 || q.paused || q.calledUpTo < q.tail)
	switch {
	case m.checkOnSale(e) != holdfast.OK:
		return m.checkOnSale(e)
	case count > 0 && e.inBallotPhase():
		return holdfast.BallotOnly
	case count > 0 && (e.audience() != eventspec.ForEveryone || peopleWait):
		return holdfast.ChangeNotAllowed
	case m.isBanned(e, holdfast.Traits{holdfast.Network: c.Network}):
		return holdfast.BuyerBanned
	case !e.validSelections(holdfast.Public, c.Selections) || selectsNothing(c.Selections):
		return holdfast.SelectionInvalid
	}
	change, outcome := m.findChange(e, &c.Change, false)
	if outcome != holdfast.OK {
		return outcome
	}
	from := change.from
	if len(change.tickets) > 0 && !(m.allows(from.event, from.event.spec.Exchanges) && e.spec.Exchanges.Enabled) ||
		from.order.changeHolds == m.limits.ChangeHoldsMax {
		return holdfast.ChangeNotAllowed
	}
	switch wanted, passed := e.spec.Queue, from.event.spec.Queue; {
	case len(change.tickets) == 0:
	case wanted.Identity != eventspec.Anonymous && wanted.Identity != passed.Identity:
		return holdfast.ChangeNotAllowed
	case wanted.Challenge == eventspec.ChallengeNone:
	case wanted.Challenge != passed.Challenge, wanted.Enabled && !passed.Enabled:
		return holdfast.ChangeNotAllowed
	}
	if e.coolDownUntil[from.buyer] > m.clock {
		return holdfast.BuyerCoolingDown
	}
	empty := e.newHold(holdfast.HoldID(c.ID), holdfast.BuyerID(c.ID))
	empty.change = change
	h, outcome := m.choose(empty, holdfast.Public, holdfast.AccessCode{}, c.Selections)
	if outcome != holdfast.OK {
		return outcome
	}
	if rules := e.rules(); count > int(rules.SeatsPerHold) {
		return holdfast.HoldTooLarge
	} else if rules.SeatsPerBuyer > 0 && count > int(rules.SeatsPerBuyer) {
		return holdfast.BuyerOverLimit
	}
	given := map[holdfast.PriceTypeIndex]uint8{}
	for i, t := range change.typesOn(e) {
		if i >= count || t == 0 {
			continue
		}
		if most := e.spec.Prices.Types[t].PerOrderMax; !e.spec.Prices.Types[t].NeedsCode && (most == 0 || given[t] < most) {
			given[t]++
			h.setType(h.units[i], t)
		}
	}
	m.price(h, empty)
	switch price, outcome := m.priceChange(h, false); {
	case outcome != holdfast.OK:
		return outcome
	case e.tooSmall(price.difference()):
		return holdfast.AmountTooSmall
	}
	from.order.changeHolds++
	m.addHold(h, m.clock.Add(ms(e.rules().HoldTTLMs)))
	m.beginChange(h)
	return holdfast.OK
}

// chooser returns the buyer who waits if an open hold ends unsold.
func (h *modelHold) chooser() holdfast.BuyerID {
	if h.change != nil && !h.change.byStaff {
		return h.change.from.buyer
	}
	return h.buyer
}

// beginChange ends the purchase's earlier change.
func (m *model) beginChange(h *modelHold) {
	o := h.change.from.order
	if o.pending != nil {
		m.endHold(o.pending, holdfast.HoldReleased)
	}
	o.pending = h
	h.event.changeOf[h.id] = o.orders[0]
}

func (m *model) sellChange(h *modelHold, c *command.Sell) holdfast.Outcome {
	price, outcome := m.priceBuyersChange(h)
	switch free := c.SaleKind == holdfast.SoldWithoutCharge; {
	case c.SaleKind.ByStaff(), c.Promo != holdfast.PromoCode{}:
		return holdfast.ChangeNotAllowed
	case free && h.state != holdfast.HoldHeld:
		return holdfast.HoldInPayment
	case free && outcome != holdfast.OK:
		return outcome
	case free && price.difference() > 0:
		return holdfast.PaymentRequired
	case free:
		m.completeChange(h, price, c.SaleKind, modelPayout{}, nil)
		return holdfast.OK
	case m.checkSale(h, c) != holdfast.OK:
		return m.checkSale(h, c)
	}
	p := h.attemptInProgress()
	p.ref = c.Payment
	p.traits[holdfast.Card] = c.Traits[holdfast.Card]
	outcome = m.completePaidChange(h, p)
	if outcome != holdfast.OK {
		p.refusal = outcome
		m.cancelAttempt(h)
	}
	return outcome
}

func (m *model) completePaidChange(h *modelHold, p *modelPayment) holdfast.Outcome {
	price, outcome := m.priceBuyersChange(h)
	switch {
	case m.isBanned(h.event, p.traits):
		return holdfast.BuyerBanned
	case outcome != holdfast.OK || price.difference() != p.total:
		return holdfast.ChangeNotAllowed
	}
	if len(h.event.withoutAddOns(h.units)) > 0 {
		from := h.change.from
		outcome = m.checkPerson(h.event, from.order.payingWith(p.traits[holdfast.Card]), len(from.event.withoutAddOns(from.units)), from)
	}
	if outcome == holdfast.OK {
		m.completeChange(h, price, holdfast.SoldByPayment, modelPayout{}, p)
	}
	return outcome
}

func (m *model) changeOrder(e *modelEvent, c *command.ChangeOrder) holdfast.Outcome {
	h, outcome := m.openHold(e, c.Hold, holdfast.BuyerID(c.Hold))
	switch {
	case h == nil:
		return outcome
	case h.change == nil || !h.change.byStaff || h.change.from.id.Order() != c.Order:
		return holdfast.ChangeNotAllowed
	}
	price, outcome := m.priceChange(h, c.Waive)
	kind := map[holdfast.PaymentMethod]holdfast.SaleKind{holdfast.InCash: holdfast.SoldForCash, holdfast.ByCard: holdfast.SoldByCard}[c.Method]
	switch {
	case outcome != holdfast.OK:
		return outcome
	case price.difference() != c.DifferenceMinor:
		return holdfast.AmountMismatch
	case price.difference() > 0 && kind == 0:
		return holdfast.PaymentRequired
	case c.Waive:
		kind = holdfast.SoldComplimentary
	case price.difference() <= 0:
		kind = holdfast.SoldWithoutCharge
	}
	m.completeChange(h, price, kind, modelPayout{byStaff: true, manual: c.Method != 0, method: c.Method}, nil)
	return holdfast.OK
}

// completeChange ends the old tickets and issues the new ones. p is the payment of the difference, or nil.
func (m *model) completeChange(h *modelHold, price changePrice, kind holdfast.SaleKind, how modelPayout, p *modelPayment) {
	c := h.change
	from := c.from
	old := from.order
	h.change = nil
	old.pending = nil
	funds := firstOf(from.funds(), price.moves, how)
	o := &modelOrder{modelPurchase: old.modelPurchase, kind: kind, origin: c}
	if c.byStaff {
		o.cashier = m.author
		c.isFreeUpgrade = price.full > price.old && price.difference() <= 0
	}
	if len(c.tickets) > 0 {
		m.exchangeTickets(c, price)
		keepsAll := price.old > 0 && price.moves == 0
		if old.feeOrder == from && len(old.openTickets()) == 0 && !keepsAll {
			old.feeOrder = h
		}
		if price.difference() <= 0 {
			o.kind = holdfast.SoldByExchange
		}
	}
	for _, f := range funds {
		o.credits = append(o.credits, &modelCredit{payer: f.payer, got: f.amount, has: f.amount})
		if f.payer != from {
			old.creditOf(f.payer).has -= f.amount
		}
	}
	if p != nil {
		o.ref = p.ref
	}
	m.makeOrder(h, o, price.bill)
	continueTickets(c.tickets, o.tickets)
	h.event.holdsOf[h.buyer] = without(h.event.holdsOf[h.buyer], h)
	h.event.holdsOf[from.buyer] = append(h.event.holdsOf[from.buyer], h)
	h.buyer = from.buyer
	if p != nil && len(h.event.withoutAddOns(h.units)) > 0 {
		o.addCard(p.traits[holdfast.Card])
	}
	if p != nil {
		dropEffect(p.current)
		p.order = h
		o.payment = p
		m.captured(p, p.total)
	}
	if len(c.tickets) == 0 {
		m.callWebhook(from, modelEffect{reason: holdfast.NotificationAddOnsBought, amount: o.remaining})
		m.ticketsIssued(h)
		return
	}
	m.remember(from, holdfast.HistoryEntry{Kind: holdfast.HistoryExchanged, Tickets: numbersOf(c.tickets),
		AmountMinor: price.moves})
	m.remember(h, holdfast.HistoryEntry{Kind: holdfast.HistoryReplaces, Tickets: numbersOf(o.tickets),
		AmountMinor: price.moves})
	m.callWebhook(from, modelEffect{reason: holdfast.NotificationExchanged, tickets: numbersOf(c.tickets), amount: price.moves})
	m.notify(h, modelEffect{reason: holdfast.NotificationExchanged})
	if back := -price.difference(); back > 0 {
		m.callWebhook(h, modelEffect{reason: holdfast.NotificationRefundGranted, amount: back, refund: 1})
		refunds := m.grant(h, firstOf(funds, back, how), nil, how)
		old.noteTenders(refunds, holdfast.TenderExchange, price.moves-back)
		m.send(refunds)
	}
}

// continueTickets pairs the admission tickets that end with the new ones, by their numbers.
func continueTickets(ending, issued []*modelTicket) {
	admits := func(t *modelTicket) bool { return !t.AddOn }
	ending = filter(ending, admits)
	slices.SortFunc(ending, func(a, b *modelTicket) int { return cmp.Compare(a.Number, b.Number) })
	for i, t := range filter(issued, admits) {
		t.Continues = ending[i].Number
		t.Original = cmp.Or(ending[i].Original, ending[i].Number)
	}
}

// exchangeTickets takes the tickets of a change out of their order. It keeps what the new order does not get of them.
func (m *model) exchangeTickets(c *modelChange, price changePrice) {
	o := c.from.order
	_, lines, _ := o.lines(c.tickets, len(c.tickets) == len(o.openTickets()))
	c.from.endTransfers(c.tickets)
	for _, t := range c.tickets {
		t.exchanged = true
	}
	o.remaining -= price.old
	o.exchanged += price.moves
	o.kept.addAll(o.partOf(lines, price.old-price.moves, feesFirst), +1)
	m.book(o, holdfast.LedgerExchange, price.moves)
	o.noteTenders(nil, holdfast.TenderExchange, price.moves)
	m.returnSeats(c.from, c.tickets)
	m.afterRefund(c.from)
}
