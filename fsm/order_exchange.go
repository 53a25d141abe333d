package fsm

import (
	"cmp"
	"slices"
	"sort"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file changes orders: it exchanges tickets, and adds add-ons. docs/concepts/money.md has the rules in words.
//
// A change begins as a hold for what is new, which the purchase has as its pending change. Nothing else happens to the order until
// the difference is settled. Then one command ends the old tickets and makes the hold a linked order. The order can have
// changed meanwhile, so each step plans the change anew.

// changeRequest says which order changes, and how.
type changeRequest struct {
	order   orderSlot
	tickets ticketSet // those that end
	byStaff bool
	waive   bool
	method  holdfast.PaymentMethod // see command.ChangeOrder
}

// A changePlan is a change that is computed, but not yet made.
type changePlan struct {
	changeRequest
	units              []holdfast.SeatIndex
	newMinor, oldMinor int64           // see holdfast.ChangeQuote
	quote              eventspec.Quote // of the new order
	old                refundPlan      // what leaves the old order
	credit             []fund          // the same, as money
	refunds            []refundRecord  // what the new order does not need of the credit
	waiver             waiver
}

// difference returns what the buyer pays or, if it is negative, gets back.
func (p *changePlan) difference() int64 { return p.quote.TotalMinor - p.old.owed }

// isTooSmallToCharge reports whether the buyer owes a difference that cannot be paid online for the date e.
func (p *changePlan) isTooSmallToCharge(e *event) bool {
	return p.difference() > 0 && p.difference() < e.smallestCharge()
}

// A waiver says why the difference of a change is neither paid nor refunded.
type waiver uint8

const (
	notWaived waiver = iota
	waivedByStaff
	// waivedAsUnchargeable: the new tickets have the price of the old ones, before discounts, fees and tax, and the buyer
	// owes less than the provider can charge. Rounding or a changed fee must not block such an exchange. The organizer's
	// smallest total does not count, as it can be any amount.
	waivedAsUnchargeable
)

// chooseWaiver returns the waiver for a plan that has its full price.
func (p *changePlan) chooseWaiver(s *state, e *event) waiver {
	if p.waive {
		return waivedByStaff
	}
	currency, _ := e.spec.Currency.Rule()
	isUnchargeable := p.difference() > 0 && p.difference() < currency.ChargeMin
	if p.byStaff || p.tickets == 0 || !isUnchargeable {
		return notWaived
	}
	lines, _ := s.sumLines(s.orders.At(p.order), &p.old.after.quote, p.tickets, false)
	if lines.PriceMinor != p.quote.SeatsMinor {
		return notWaived
	}
	return waivedAsUnchargeable
}

// findOrderToChange looks for the order on all dates of the show of e, which is the date of the new seats.
func (m *Machine) findOrderToChange(e *event, c *command.OrderChange, byStaff bool) (changeRequest, holdfast.Outcome) {
	r := changeRequest{byStaff: byStaff}
	hold := m.findHold(c.Order.Hold())
	if hold == 0 {
		return r, holdfast.OrderUnknown
	}
	h := m.state.holds.At(hold)
	if h.State != holdfast.HoldSold || h.Event != e.index && !slices.Contains(e.otherDates, h.Event) {
		return r, holdfast.OrderUnknown
	}
	r.order = h.Order
	for _, number := range c.Tickets {
		r.tickets |= 1 << (number - 1)
	}
	if r.tickets&^m.state.allTickets(m.state.orders.At(r.order)) != 0 {
		return r, holdfast.SeatNotInOrder
	}
	return r, m.state.checkExchange(m.state.orders.At(r.order), r.tickets)
}

// checkExchange returns OK if the order can take another change, and can give up these tickets in it.
func (s *state) checkExchange(o *orderRecord, tickets ticketSet) holdfast.Outcome {
	details := s.detailsOf(o)
	// An order that gives its money away must never return to unpaid.
	isUnsettled := o.State == holdfast.OrderCapturing || o.State == holdfast.OrderUnpaid || s.invoiceDue(o, &details) > 0
	if tickets != 0 && isUnsettled {
		return holdfast.OrderNotPaid
	}
	for index, t := range s.ticketsOf(o) {
		switch {
		case !tickets.has(index):
		case s.ticketStatus(o, &details, index) != holdfast.TicketValid:
			return holdfast.TicketNotValid
		case s.eventOf(o).wasUsed(t):
			return holdfast.TicketUsed
		}
	}
	if tickets&s.transferred(&details) != 0 || !s.hasRoomForChange(o) {
		return holdfast.ChangeNotAllowed
	}
	return holdfast.OK
}

// replacedSeats returns the seats that a change gives up on the date e.
func (m *Machine) replacedSeats(e *event, r *changeRequest) (seats []holdfast.SeatIndex) {
	if r.order == 0 || m.state.eventOf(m.state.orders.At(r.order)) != e {
		return nil
	}
	for index, t := range m.state.ticketsOf(m.state.orders.At(r.order)) {
		if r.tickets.has(index) {
			seats = append(seats, t.Seat)
		}
	}
	return seats
}

// ticketsCountedTwice returns, for each day of a festival, the places that both the old and the new tickets of pending changes
// use. A full day can exceed its capacity by them, because at most one of the two remains.
func (m *Machine) ticketsCountedTwice(e *event, limits *eventspec.DayLimits) (twice [holdfast.DaysMax]int) {
	if !limits.Any() {
		return twice
	}
	count := func(units []holdfast.SeatIndex) (places [holdfast.DaysMax]int) {
		stock := make([]eventspec.TierStock, len(e.spec.Tiers))
		for _, unit := range units {
			stock[e.units.Tier(unit)].Taken++
		}
		return limits.Used(stock)
	}
	for id := range m.pendingChanges { // a sum does not depend on the order
		r, _ := m.pendingChangeOf(id)
		if h := m.state.holds.At(m.findHold(id)); h.Event == e.index {
			replaced := count(m.replacedSeats(e, &r))
			for day, places := range count(e.unitsOf(h, nil)) {
				twice[day] += min(places, replaced[day])
			}
		}
	}
	return twice
}

// replacedTypes returns, for each ticket that a change gives up, the same price type on the date e, or else 0.
func (m *Machine) replacedTypes(e *event, r *changeRequest) (types []holdfast.PriceTypeIndex) {
	o := m.state.orders.At(r.order)
	old := m.state.eventOf(o).spec.Prices.Types
	for index, t := range m.state.ticketsOf(o) {
		if r.tickets.has(index) && !t.AddOn {
			at := slices.IndexFunc(e.spec.Prices.Types, func(other eventspec.PriceType) bool {
				return t.Type != 0 && !other.Removed && other.ID == old[t.Type].ID
			})
			types = append(types, holdfast.PriceTypeIndex(max(at, 0)))
		}
	}
	return types
}

// validUnitsOn returns the units of the valid tickets and add-ons that a purchase keeps on the date e after a change.
func (m *Machine) validUnitsOn(e *event, r *changeRequest) (units []holdfast.SeatIndex) {
	s := &m.state
	for _, order := range s.ordersOfPurchase(s.orders.At(r.order)) {
		o := s.orders.At(order)
		details := s.detailsOf(o)
		for index, t := range s.ticketsOf(o) {
			leaves := order == r.order && r.tickets.has(index)
			if s.eventOf(o) == e && !leaves && s.ticketStatus(o, &details, index) == holdfast.TicketValid {
				units = append(units, t.Seat)
			}
		}
	}
	return units
}

// planChange computes a change to units of the date e at the given prices, or returns why it is refused.
func (m *Machine) planChange(e *event, r changeRequest, units []holdfast.SeatIndex, prices []int64) (
	changePlan, holdfast.Outcome,
) {
	s := &m.state
	o := s.orders.At(r.order)
	plan := changePlan{changeRequest: r, units: slices.Clone(units)}
	if outcome := s.checkExchange(o, r.tickets); outcome != holdfast.OK {
		return plan, outcome
	}
	tickets := int(e.units.TicketsAmong(units))
	kept := m.validUnitsOn(e, &r)
	if tickets != len(m.replacedTypes(e, &r)) || tickets == 0 && e.units.TicketsAmong(kept) == 0 ||
		e.spec.Currency != s.eventOf(o).spec.Currency {
		return plan, holdfast.ChangeNotAllowed
	}
	if r.tickets != 0 && m.hasReturnedAny(r.order, e, units) {
		return plan, holdfast.ChangeNotAllowed
	}
	plan.price(s, e, prices)
	how := payoutChoice{byStaff: r.byStaff, manual: r.method != 0, method: r.method}
	plan.credit = takeFunds(m.state.fundsOf(o), plan.old.owed, how.manual)
	back := takeFunds(plan.credit, max(-plan.difference(), 0), how.manual)
	plan.refunds = s.planPayouts(back, how)
	if r.byStaff {
		return plan, holdfast.OK
	}
	if !areOnline(back) || plan.difference() > 0 && (!e.paymentRules.Enabled() || s.lacksAccount(e)) {
		return plan, holdfast.ChangeNotAllowed
	}
	return plan, m.checkLimitsOfChange(e, &plan, kept)
}

// price sets the amounts of a plan whose units cost the given prices.
func (p *changePlan) price(s *state, e *event, prices []int64) {
	o := s.orders.At(p.order)
	p.old = s.planRefund(p.order, p.tickets, 0, false)
	rules := e.paymentRules
	if s.isWithoutFees(o) {
		rules = *rules.WithoutFees()
	}
	if !s.passesOrderFee(p.order, &p.old) {
		rules.FeePerOrderMinor = 0
	}
	basket := eventspec.Basket{Currency: e.spec.Currency}
	for i, unit := range p.units {
		basket.Add(prices[i], e.units.IsAddOn(unit))
	}
	p.quote = rules.Quote(basket, nil)
	p.newMinor = p.quote.TotalMinor
	p.oldMinor = p.old.owed
	p.waiver = p.chooseWaiver(s, e)
	if p.waiver != notWaived {
		// The new order gets the smallest discount with which the old tickets pay for it. The old one keeps what is left.
		currency, _ := s.eventOf(o).spec.Currency.Rule()
		discounted := func(steps int) eventspec.Quote {
			return rules.Quote(basket, &eventspec.Promo{AmountMinor: int64(steps) * currency.ChargeStep})
		}
		p.quote = discounted(sort.Search(int(basket.PriceMinor/currency.ChargeStep)+1, func(steps int) bool {
			return discounted(steps).TotalMinor <= p.oldMinor
		}))
		if p.quote.TotalMinor < p.oldMinor {
			p.old = s.planRefund(p.order, p.tickets, cmp.Or(p.quote.TotalMinor, nothingBack), false)
		}
	}
	p.old.entry.Kind = holdfast.LedgerExchange
}

// checkLimitsOfChange applies the limits per person of the date e to a buyer's change. The number of their tickets stays,
// but that date may allow fewer. kept has the units that the purchase keeps there.
func (m *Machine) checkLimitsOfChange(e *event, plan *changePlan, kept []holdfast.SeatIndex) holdfast.Outcome {
	s := &m.state
	o := s.orders.At(plan.order)
	h := s.holds.At(o.Hold)
	for _, unit := range plan.units {
		tier := e.units.Tier(unit)
		if e.units.IsAddOn(unit) && e.countTier(kept, tier)+e.countTier(plan.units, tier) > uint32(e.spec.Tiers[tier].PerOrderMax) {
			return holdfast.BuyerOverLimit
		}
	}
	switch limit := uint32(e.rules.SeatsPerBuyer); {
	case m.isBanned(e, s.traitsOf(o)):
		return holdfast.BuyerBanned
	case e.units.TicketsAmong(plan.units) == 0:
		return holdfast.OK
	case limit > 0 && m.ticketsInShow(e, s.buyers.At(h.Buyer).ID) > limit:
		return holdfast.BuyerOverLimit
	}
	return m.checkTraits(e, s.traitsOf(o), s.eventOf(o).ticketCount(h), plan.order)
}

// planChangeOfHold is planChange for the units of a pending change.
func (m *Machine) planChangeOfHold(e *event, h *holdRecord, r changeRequest) (changePlan, holdfast.Outcome) {
	units := e.unitsOf(h, nil)
	var prices []int64
	for _, unit := range units {
		prices = append(prices, e.units.Price(unit))
	}
	return m.planChange(e, r, units, prices)
}

// planBuyersChange plans the pending change of a hold for a step of its buyer.
func (m *Machine) planBuyersChange(e *event, h *holdRecord) (changePlan, holdfast.Outcome) {
	r, _ := m.pendingChangeOf(h.ID)
	if r.byStaff {
		return changePlan{}, holdfast.ChangeNotAllowed
	}
	return m.planChangeOfHold(e, h, r)
}

// takesChangesOfBuyers returns OK if buyers can get seats or, without tickets, add-ons of the date without a queue or a code.
func (s *state) takesChangesOfBuyers(e *event, hasTickets bool) holdfast.Outcome {
	switch {
	case e.saleState != holdfast.SaleOpen:
		return e.saleRefusal()
	case s.pausedAfterRestore:
		return holdfast.EventPaused
	case !hasTickets:
		return holdfast.OK
	case e.inBallotPhase:
		return holdfast.BallotOnly
	case e.audience != eventspec.ForEveryone:
		return holdfast.ChangeNotAllowed
	}
	if q := s.roomOf(e).queue; e.needsSession && (q == nil || !q.drawn || q.paused || q.calledUpTo < q.tail) {
		return holdfast.ChangeNotAllowed // it would jump the queue
	}
	return holdfast.OK
}

// holdChange reserves what a buyer wants in a change.
func (m *Machine) holdChange(c *command.HoldChange) holdfast.Outcome {
	id := holdfast.HoldID(c.ID)
	if m.findHold(id) != 0 {
		return holdfast.CommandExpired
	}
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	r, outcome := m.planHoldOfChange(e, c)
	if outcome != holdfast.OK {
		return outcome
	}
	slot := m.addPlannedHold(e, id, m.addBuyer(e, id.StaffBuyer()), m.state.clock+clockFromMs(e.rules.HoldTTLMs))
	m.state.holds.Edit(slot).TermsVersion = 0
	m.editPurchase(r.order).ChangeHolds++
	m.beginChange(id, r)
	return holdfast.OK
}

// planHoldOfChange checks a HoldChange, and writes its units into m.plan.
func (m *Machine) planHoldOfChange(e *event, c *command.HoldChange) (r changeRequest, _ holdfast.Outcome) {
	buyer := holdfast.HoldID(c.ID).StaffBuyer()
	if outcome := m.state.takesChangesOfBuyers(e, seating.SelectedTickets(c.Selections) > 0); outcome != holdfast.OK {
		return r, outcome
	}
	if m.state.isNetworkBanned(e, c.Network) {
		return r, holdfast.BuyerBanned
	}
	if !e.validSelections(holdfast.Public, c.Selections) || !selectsAnything(c.Selections) {
		return r, holdfast.SelectionInvalid
	}
	r, outcome := m.findOrderToChange(e, &c.Change, false)
	if outcome != holdfast.OK {
		return r, outcome
	}
	o := m.state.orders.At(r.order)
	from := m.state.eventOf(o)
	if r.tickets != 0 && (!from.spec.Exchanges.IsOpen(from.spec, m.state.wallMs) || !e.spec.Exchanges.Enabled) ||
		!m.state.hasChangeHoldsLeft(o) || m.findBuyer(e, buyer) != 0 {
		return r, holdfast.ChangeNotAllowed
	}
	if r.tickets != 0 && asksMoreOfBuyers(&e.spec.Queue, &from.spec.Queue) {
		return r, holdfast.ChangeNotAllowed
	}
	if m.isCoolingDown(m.findBuyer(e, m.state.buyerIDOf(r.order))) {
		return r, holdfast.BuyerCoolingDown
	}
	p := m.beginPlan(e, buyer, 0, 0, holdfast.Public)
	p.replaced = m.replacedSeats(e, &r)
	p.withheld = e.withheldFrom(&c.Change)
	if outcome := m.planInShare(e, c.Selections); outcome != holdfast.OK {
		return r, outcome
	}
	types := m.replacedTypes(e, &r)
	for i, t := range types[:min(len(types), int(p.tickets))] {
		if m.mayHaveType(e, 0, p.units[i], t) && p.countType(t) < e.typeLimit(t) {
			p.types[i] = t
		}
	}
	m.pricePlan(e)
	plan, outcome := m.planChange(e, r, p.units, p.prices[:])
	if outcome == holdfast.OK && plan.isTooSmallToCharge(e) {
		return r, holdfast.AmountTooSmall
	}
	return r, outcome
}

// asksMoreOfBuyers reports whether one date needs a sign-in or a challenge that the buyers of another have not passed.
// Signing in for the exchange would not do: the purchase keeps its buyer, so the account's limit would not count it.
func asksMoreOfBuyers(to, from *eventspec.QueueRules) bool {
	needsOtherSignIn := to.Identity != eventspec.Anonymous && to.Identity != from.Identity
	// Without a waiting room, a buyer who pays meets no challenge.
	hasSameChallenge := to.Challenge == from.Challenge && (from.Enabled || !to.Enabled)
	return needsOtherSignIn || to.Challenge != eventspec.ChallengeNone && !hasSameChallenge
}

// withheldFrom returns the available units that a buyer's change may not have. An exchange onto a returned seat would
// cause its refund, but leave another seat unsold. Repeated, it would refund any number of returns without a sale.
func (e *event) withheldFrom(c *command.OrderChange) []holdfast.SeatIndex {
	if len(c.Tickets) == 0 {
		return nil
	}
	return e.units.AvailableReturned()
}

func selectsAnything(selections []command.SeatSelection) bool {
	return slices.ContainsFunc(selections, func(s command.SeatSelection) bool { return s.Count > 0 || len(s.Seats) > 0 })
}

func (m *Machine) fillHoldChangeResult(c *command.HoldChange, outcome holdfast.Outcome) {
	if outcome == holdfast.OK {
		m.addHoldToResult(c.Event, holdfast.HoldID(c.ID))
	} else if e := m.event(c.Event); e != nil {
		request := seating.Request{Selections: c.Selections, NoOrphans: e.rules.NoOrphans, Withheld: e.withheldFrom(&c.Change)}
		m.addSeatConflictsToResult(e, &request, outcome)
		// If the command is repeated, its order may have been offloaded since.
		if hold := m.findHold(c.Change.Order.Hold()); hold != 0 && outcome == holdfast.BuyerCoolingDown {
			m.addBuyerToResult(e, m.state.buyers.At(m.state.holds.At(hold).Buyer).ID, outcome)
		}
	}
}

// sellChange is sell for the hold of a change. payment is the slot of its current attempt, or 0.
func (m *Machine) sellChange(e *event, slot holdSlot, payment paymentSlot, c *command.Sell) holdfast.Outcome {
	h := m.state.holds.At(slot)
	if c.SaleKind.ByStaff() || c.Promo != (holdfast.PromoCode{}) {
		return holdfast.ChangeNotAllowed
	}
	if c.SaleKind == holdfast.SoldWithoutCharge {
		plan, outcome := m.planBuyersChange(e, h)
		switch {
		case h.State != holdfast.HoldHeld:
			return holdfast.HoldInPayment
		case outcome != holdfast.OK:
			return outcome
		case plan.difference() > 0:
			return holdfast.PaymentRequired
		}
		m.completeChange(e, slot, &plan, holdfast.SoldWithoutCharge, 0)
		return holdfast.OK
	}
	if outcome := m.checkSale(e, h, c, payment); outcome != holdfast.OK {
		return outcome
	}
	m.state.payments.Edit(payment).Traits[holdfast.Card] = c.Traits[holdfast.Card]
	m.attachRef(payment, c.Payment)
	refusal := m.completePaidChange(e, slot, payment)
	if refusal != holdfast.OK {
		m.state.payments.Edit(payment).Refusal = refusal
		m.cancelAttempt(e, slot)
	}
	return refusal
}

// completePaidChange completes a change whose difference the provider has charged, if that is still its difference.
func (m *Machine) completePaidChange(e *event, slot holdSlot, payment paymentSlot) holdfast.Outcome {
	plan, outcome := m.planBuyersChange(e, m.state.holds.At(slot))
	switch p := m.state.payments.At(payment); {
	case m.isBanned(e, &p.Traits):
		return holdfast.BuyerBanned
	case outcome != holdfast.OK, plan.difference() != p.Quote.TotalMinor:
		return holdfast.ChangeNotAllowed
	}
	if e.units.TicketsAmong(plan.units) > 0 {
		origin := m.state.orders.At(plan.order)
		tickets := m.state.eventOf(origin).ticketCount(m.state.holds.At(origin.Hold))
		traits := withCard(*m.state.traitsOf(origin), m.state.payments.At(payment).Traits[holdfast.Card])
		if outcome := m.checkTraits(e, &traits, tickets, plan.order); outcome != holdfast.OK {
			return outcome
		}
	}
	m.completeChange(e, slot, &plan, holdfast.SoldByPayment, payment)
	return holdfast.OK
}

// changeOrder completes a change at the box office.
func (m *Machine) changeOrder(c *command.ChangeOrder) holdfast.Outcome {
	e, slot, outcome := m.findCommandHold(c.Event, c.Hold)
	if outcome != holdfast.OK {
		return outcome
	}
	h := m.state.holds.At(slot)
	if outcome := m.checkMayChange(h, c.Hold.StaffBuyer()); outcome != holdfast.OK {
		return outcome
	}
	r, ok := m.pendingChangeOf(c.Hold)
	if !ok || !r.byStaff || m.state.orderID(r.order) != c.Order {
		return holdfast.ChangeNotAllowed
	}
	r.waive = c.Waive
	r.method = c.Method
	plan, outcome := m.planChangeOfHold(e, h, r)
	kind := holdfast.SoldWithoutCharge
	switch {
	case outcome != holdfast.OK:
		return outcome
	case plan.difference() != c.DifferenceMinor:
		return holdfast.AmountMismatch
	case plan.difference() <= 0 && c.Waive:
		kind = holdfast.SoldComplimentary
	case plan.difference() <= 0:
	case c.Method == holdfast.InCash:
		kind = holdfast.SoldForCash
	case c.Method == holdfast.ByCard:
		kind = holdfast.SoldByCard
	default:
		return holdfast.PaymentRequired
	}
	m.completeChange(e, slot, &plan, kind, 0)
	return holdfast.OK
}

// completeChange ends the old tickets, and makes the hold in a slot a linked order of the same buyer. kind says how the
// difference was paid. payment is the slot of that payment at the provider, or 0.
func (m *Machine) completeChange(
	e *event, slot holdSlot, plan *changePlan, kind holdfast.SaleKind, payment paymentSlot,
) {
	s := &m.state
	id := s.holds.At(slot).ID
	m.endChange(id)
	origin := *s.orders.At(plan.order)
	details := orderDetails{Quote: plan.quote}
	var cashier uint16
	if plan.byStaff {
		cashier = m.state.cashierNumber(e, m.author)
	}
	if plan.tickets != 0 {
		m.endExchangedTickets(plan)
		if plan.difference() <= 0 {
			kind = holdfast.SoldByExchange
		}
	}
	ref := ""
	if payment != 0 {
		ref = string(s.payments.At(payment).ref())
	}
	sold := orderRecord{Purchase: s.storePurchase(plan.order), Cashier: cashier, Kind: kind, State: holdfast.OrderPaid}
	order := m.makeOrder(e, slot, sold, details, ref)
	if plan.waiver == waivedByStaff && plan.newMinor > plan.oldMinor {
		s.markAsGifts(s.orders.At(order))
	}
	s.continueTickets(&origin, plan.tickets, s.orders.At(order))
	m.giveOrderTo(e, slot, s.buyerIDOf(plan.order))
	m.joinPurchase(order, plan)
	if payment != 0 && e.units.TicketsAmong(plan.units) > 0 {
		m.addCard(order, s.payments.At(payment).Traits[holdfast.Card])
	}
	m.grantRefunds(order, plan.refunds, 0)
	if payment != 0 {
		m.attachPaymentToOrder(order, payment)
	}
	m.noteResalesOf(order)
	if plan.tickets == 0 {
		m.record(plan.order, changeAddOnsBought.of(0, plan.quote.TotalMinor))
		m.record(order, changeSold.of(0, 0))
		return
	}
	m.record(plan.order, changeExchanged.of(plan.tickets, plan.old.owed))
	m.record(order, changeReplaces.of(s.allTickets(s.orders.At(order)), plan.old.owed))
	if len(plan.refunds) > 0 {
		m.record(order, refundGranted(0, -plan.difference(), plan.refunds))
	}
	m.sendRefunds(plan.refunds)
	m.requireBalance(origin.Payment)
}

// endExchangedTickets takes the old tickets of a change out of their order and its ledger, and releases their seats.
func (m *Machine) endExchangedTickets(plan *changePlan) {
	hold := m.state.orders.At(plan.order).Hold
	m.cancelTransfers(plan.order, plan.tickets)
	m.editDetails(plan.order).Exchanged |= plan.tickets
	plan.old.entry.setTenders(plan.refunds, holdfast.TenderExchange)
	m.book(plan.order, plan.old.entry)
	m.setValue(plan.order, &plan.old.after)
	m.returnSeats(hold, plan.tickets)
	m.updateEndedOrder(hold)
}

// giveOrderTo makes the order of a staff hold that of a buyer, so that its tickets count towards the buyer's limit.
func (m *Machine) giveOrderTo(e *event, slot holdSlot, buyer holdfast.BuyerID) {
	slotOfBuyer := m.findBuyer(e, buyer)
	if slotOfBuyer == 0 {
		slotOfBuyer = m.addBuyer(e, buyer)
	}
	h := m.state.holds.Edit(slot)
	m.state.buyers.Edit(h.Buyer).Tickets -= e.ticketCount(h)
	m.orderCounts.decrement(h.Buyer)
	h.Buyer = slotOfBuyer
	m.state.buyers.Edit(h.Buyer).Tickets += e.ticketCount(h)
	m.orderCounts.increment(h.Buyer)
	if limit := uint32(e.rules.SeatsPerBuyer); limit > 0 && m.state.buyers.At(slotOfBuyer).Tickets > limit {
		m.changeTerms(e) // staff may exceed the limit, which the audit must then not expect of the buyer's other orders
	}
}

// changeQuoteOf returns what the pending change of a hold costs now, or nil if the hold has none.
func (m *Machine) changeQuoteOf(e *event, h *holdRecord) *holdfast.ChangeQuote {
	r, ok := m.pendingChangeOf(h.ID)
	if !ok {
		return nil
	}
	plan, outcome := m.planChangeOfHold(e, h, r)
	return new(m.changeView(e, &plan, outcome))
}

func (m *Machine) changeView(e *event, plan *changePlan, outcome holdfast.Outcome) holdfast.ChangeQuote {
	v := holdfast.ChangeQuote{Order: m.state.orderID(plan.order), Tickets: plan.tickets.numbers(), Currency: e.spec.Currency}
	if outcome != holdfast.OK {
		v.Refused = outcome
		return v
	}
	v.Seats = plan.units
	v.NewMinor = plan.newMinor
	v.OldMinor = plan.oldMinor
	v.DifferenceMinor = plan.difference()
	v.Payouts = m.state.payoutViews(plan.refunds)
	return v
}

// PreviewChange returns what a change at the box office would cost now, or why it would be refused. It holds nothing, but
// uses the machine's scratch memory, so no other read may run at the same time.
func (m *Machine) PreviewChange(event holdfast.EventID, q *query.ChangeRequest) holdfast.ChangeQuote {
	e := m.event(event)
	if e == nil {
		return holdfast.ChangeQuote{Refused: holdfast.EventUnknown}
	}
	r, outcome := m.planStaffHold(e, &q.Hold, func(request *seating.Request) holdfast.Outcome { return m.pick(e, request) })
	plan := changePlan{changeRequest: r}
	if outcome == holdfast.OK && r.order == 0 {
		outcome = holdfast.OrderUnknown
	}
	if outcome == holdfast.OK {
		r.waive = q.Waive
		r.method = q.Method
		plan, outcome = m.planChange(e, r, m.plan.units, m.plan.prices[:])
	}
	return m.changeView(e, &plan, outcome)
}
