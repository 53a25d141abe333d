package refmodel

import (
	"cmp"
	"math/big"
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
	tickets []*modelTicket                           // in the order of their numbers
	inPlace map[*modelTicket]holdfast.PriceTypeIndex // those that keep their seats, with their new types
	byStaff bool
	atMs    int64

	discount holdfast.Discount   // that staff give
	code     holdfast.AccessCode // that staff enter, or else that of the old tickets

	price         changePrice // once it is complete
	isFreeUpgrade bool        // staff have waived what the buyer owed for it
}

// changePrice is what a change costs.
type changePrice struct {
	bill             modelBill // of the new order
	full, old, moves int64     // the new order without a waiver; the old tickets; what they give to the new order
	deducted         int64     // what unassigned refunds take off old
	promo            holdfast.PromoCode
	discount         int64 // of the promotion or of staff
	ofStaff          int64 // the same, unless it is a promotion's
	goodwill         int64 // the part of the discount that stands for goodwill refunds
	withoutFees      bool  // staff have waived them in this change, or in one that led to it
	isWaived         bool
}

func (p changePrice) difference() int64 { return p.bill.totals().Total() - p.moves }

func (m *model) findChange(e *modelEvent, c *command.OrderChange, byStaff, keepsAddOns bool) (*modelChange, holdfast.Outcome) {
	h := m.holds[c.Order.Hold()]
	if h == nil || h.order == nil || !sameShow(e, h.event) {
		return nil, holdfast.OrderUnknown
	}
	change := &modelChange{from: h, byStaff: byStaff, atMs: m.wallMs,
		tickets: filter(h.order.tickets, func(t *modelTicket) bool { return slices.Contains(c.Tickets, t.Number) })}
	if len(change.tickets) < len(c.Tickets) {
		return nil, holdfast.SeatNotInOrder
	}
	change.code = h.code
	if h.order.origin != nil {
		change.code = h.order.origin.code
	}
	outcome := h.mayGiveUp(change.tickets)
	if keepsAddOns && h.event == e {
		change.tickets = change.admissions()
	}
	return change, outcome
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
		slices.ContainsFunc(tickets, func(t *modelTicket) bool { return !t.Holder.IsZero() || t.Import.ID != "" }) {
		return holdfast.ChangeNotAllowed
	}
	return holdfast.OK
}

// seatsOn returns the seats that the change gives up on a date.
func (c *modelChange) seatsOn(e *modelEvent) (seats []holdfast.SeatIndex) {
	if c.from.event != e {
		return nil
	}
	for _, t := range filter(c.tickets, c.moves) {
		seats = append(seats, t.Seat)
	}
	return seats
}

func (c *modelChange) moves(t *modelTicket) bool {
	_, stays := c.inPlace[t]
	return !stays
}

// admissions returns the tickets that end, without add-ons.
func (c *modelChange) admissions() []*modelTicket {
	return filter(c.tickets, func(t *modelTicket) bool { return !t.AddOn })
}

// ticketsKeptOn returns the valid tickets that the purchase has on a date, apart from those that end.
func (c *modelChange) ticketsKeptOn(e *modelEvent) (kept []*modelTicket) {
	for _, h := range c.from.order.orders {
		for _, t := range h.order.tickets {
			if h.event == e && h.statusOf(t) == holdfast.TicketValid && !slices.Contains(c.tickets, t) {
				kept = append(kept, t)
			}
		}
	}
	return kept
}

func (c *modelChange) keptOn(e *modelEvent) (units []holdfast.SeatIndex) {
	for _, t := range c.ticketsKeptOn(e) {
		units = append(units, t.Seat)
	}
	return units
}

// withSeatsInPlace returns a copy of a hold, with the seats that its change keeps, if it has one.
func (h *modelHold) withSeatsInPlace() *modelHold {
	all := h.clone()
	if h.change == nil {
		return all
	}
	e := h.event
	for i, t := range h.change.admissions() {
		if priceType, stays := h.change.inPlace[t]; stays {
			price := t.Amounts.PriceMinor
			tier := e.units[t.Seat].tier
			if priceType != t.Type {
				price = e.shard.priceNow(e, tier, priceType, max(e.takenIn(tier)-1, 0))
			}
			all.units = slices.Insert(all.units, i, t.Seat)
			all.prices[t.Seat] = holdfast.SeatPrice{Type: priceType, AmountMinor: price}
		}
	}
	return all
}

// billWithKeptPromo returns the bill of a change whose old tickets were bought with a promotion.
func (h *modelHold) billWithKeptPromo(rules eventspec.PaymentRules, promo *eventspec.Promo) modelBill {
	had := map[bool]int64{} // by whether it is an add-on
	for _, t := range h.change.tickets {
		had[t.AddOn] -= t.Amounts.DiscountMinor
	}
	for isAddOn := range had {
		had[isAddOn] -= h.change.from.order.goodwillIn(had[isAddOn])
	}
	tickets := h.seatsPrice() - h.addOnsPrice()
	offTickets := min(tickets, promo.AmountMinor, had[false])
	offAddOns := min(h.addOnsPrice(), promo.AmountMinor, had[true])
	if promo.Bps > 0 {
		offTickets = rounded(tickets, int64(promo.Bps), 10_000)
		offAddOns = min(rounded(h.addOnsPrice(), int64(promo.Bps), 10_000), had[true])
	}
	return h.billWith(rules, offTickets+offAddOns, offAddOns)
}

// ofStaff returns amount × the discount that staff have given for the order ÷ whole, rounded down.
func (o *modelOrder) ofStaff(amount, whole int64) int64 {
	given := int64(0)
	if o.origin != nil {
		given = min(o.origin.price.ofStaff, o.bill.discount)
	} else if o.promo == (holdfast.PromoCode{}) && o.kind != holdfast.SoldComplimentary {
		given = o.bill.discount
	}
	product := new(big.Int).Mul(big.NewInt(amount), big.NewInt(given))
	return product.Div(product, big.NewInt(max(whole, 1))).Int64()
}

// billWithKeptDiscount returns the bill of a change with what is left of staff's discount on the old tickets.
func (h *modelHold) billWithKeptDiscount(rules eventspec.PaymentRules) modelBill {
	o := h.change.from.order
	first := o.orders[0].order
	currency, _ := h.event.spec.Currency.Rule()
	off := map[bool]int64{}
	for isAddOn, price := range map[bool]int64{false: h.seatsPrice() - h.addOnsPrice(), true: h.addOnsPrice()} {
		var oldPrice, discount int64
		for _, t := range filter(h.change.tickets, func(t *modelTicket) bool { return t.AddOn == isAddOn }) {
			oldPrice += t.Amounts.PriceMinor
			discount -= t.Amounts.DiscountMinor
		}
		discount = o.ofStaff(discount, o.bill.discount)
		pays := price - discount
		if price < oldPrice {
			pays = max(pays, min(oldPrice-discount, price-first.ofStaff(price, first.bill.price)))
		}
		off[isAddOn] = (price - pays) / currency.ChargeStep * currency.ChargeStep
	}
	return h.billWith(rules, off[false]+off[true], off[true])
}

// goodwillIn returns the part of a discount on some of the order's tickets that stands for goodwill refunds.
func (o *modelOrder) goodwillIn(discount int64) int64 {
	if o.origin == nil {
		return 0
	}
	product := new(big.Int).Mul(big.NewInt(discount), big.NewInt(min(o.origin.price.goodwill, o.bill.discount)))
	return product.Div(product, big.NewInt(max(o.bill.discount, 1))).Int64()
}

// keepGoodwill turns the goodwill that the old tickets have got into a discount on the new ones.
func (h *modelHold) keepGoodwill(p *changePrice, rules eventspec.PaymentRules) {
	o := h.change.from.order
	currency, _ := h.event.spec.Currency.Rule()
	_, open, _ := o.lines(o.openTickets(), true)
	refunded := min(p.deducted, open.sum()-o.remaining-o.unassigned)
	var had int64
	for _, t := range h.change.tickets {
		had -= t.Amounts.DiscountMinor
	}
	earlier := o.goodwillIn(had) / currency.ChargeStep * currency.ChargeStep
	if refunded <= 0 && earlier == 0 {
		return
	}
	billAt := func(steps int) modelBill {
		return h.billBy(rules, min(p.discount+earlier+int64(steps)*currency.ChargeStep, h.seatsPrice()))
	}
	p.full = max(billAt(0).totals().Total()-refunded, 0)
	p.bill = billAt(sort.Search(int(p.bill.price/currency.ChargeStep), func(steps int) bool {
		return billAt(steps).totals().Total() <= p.full
	}))
	p.goodwill = p.bill.discount - p.discount
	p.discount = p.bill.discount
	p.deducted -= refunded
	p.moves = max(p.old-(p.full-p.bill.totals().Total()), 0)
}

// claimDiscount gives a change's discount first to the tickets that had it, and then to those that are upgraded.
func (h *modelHold) claimDiscount(b *modelBill) {
	currency, _ := h.event.spec.Currency.Rule()
	var kept, upgrades []int64
	for i, old := range filter(h.change.tickets, func(t *modelTicket) bool { return !t.AddOn }) {
		price := h.prices[h.units[i]].AmountMinor
		paid := old.Amounts.PriceMinor + old.Amounts.DiscountMinor
		kept = append(kept, max(min(price, old.Amounts.PriceMinor)-paid, 0)/currency.ChargeStep)
		upgrades = append(upgrades, max(price-old.Amounts.PriceMinor, 0)/currency.ChargeStep)
	}
	left := (b.discount - b.addOnsDiscount) / currency.ChargeStep
	for _, claims := range [][]int64{kept, upgrades} {
		for i, steps := range spread(left, claims) {
			b.claimed[i] += min(steps, claims[i]) * currency.ChargeStep
			left -= min(steps, claims[i])
		}
	}
}

// priceChange returns what the change of a hold costs now, or why it is refused.
func (m *model) priceChange(h *modelHold, waive bool) (p changePrice, _ holdfast.Outcome) {
	e := h.event
	c := h.change
	o := c.from.order
	held := h.units
	h = h.withSeatsInPlace()
	tickets := len(e.withoutAddOns(h.units))
	switch {
	case c.from.mayGiveUp(c.tickets) != holdfast.OK:
		return p, c.from.mayGiveUp(c.tickets)
	case tickets+len(e.withoutAddOns(c.keptOn(e))) == 0, e.spec.Currency != c.from.event.spec.Currency:
		return p, holdfast.ChangeNotAllowed
	case len(c.tickets) > 0 && c.from.hasReturnedAny(e, held):
		return p, holdfast.ChangeNotAllowed
	}
	last := len(c.tickets) > 0 && len(c.tickets) == len(o.openTickets())
	_, lines, _ := o.lines(c.tickets, last)
	rules := e.spec.PaymentRules
	p.withoutFees = c.discount.WithoutFees || o.origin != nil && o.origin.price.withoutFees
	if p.withoutFees || o.paysNoFees() {
		rules = *rules.WithoutFees()
	}
	if !last || o.feeOrder != c.from {
		rules.FeePerOrderMinor = 0
	}
	p.deducted = max(lines.sum()-o.remaining, 0)
	p.old = min(lines.sum(), o.remaining)
	p.moves = p.old
	p.bill = h.billWithKeptDiscount(rules)
	promo, _ := e.promo(o.promo)
	if promo != nil && len(c.tickets) > 0 {
		p.promo = o.promo
		p.bill = h.billWithKeptPromo(rules, promo)
	}
	if c.discount.LowersPrices() {
		p.promo = c.discount.Promo
		promo, _ = e.promo(p.promo)
		p.bill = h.billBy(rules, e.takenOff(h.seatsPrice(), c.discount))
	}
	p.discount = p.bill.discount
	if p.promo == (holdfast.PromoCode{}) {
		p.ofStaff = p.discount
	}
	p.full = p.bill.totals().Total()
	h.keepGoodwill(&p, rules)
	oldPrice := int64(0)
	for _, t := range c.tickets {
		oldPrice += t.Amounts.PriceMinor
	}
	isLikeForLike := len(c.tickets) > 0 && oldPrice == p.bill.price
	currency, _ := e.spec.Currency.Rule()
	p.isWaived = waive || !c.byStaff && isLikeForLike && p.difference() > 0 && p.difference() < currency.ChargeMin
	if p.isWaived && p.difference() > 0 {
		if waive && promo != nil && promo.Bps == 0 {
			p.promo = holdfast.PromoCode{}
		}
		steps := sort.Search(int(p.bill.price/currency.ChargeStep), func(steps int) bool {
			return h.billBy(rules, int64(steps)*currency.ChargeStep).totals().Total() <= p.old
		})
		p.bill = h.billBy(rules, int64(steps)*currency.ChargeStep)
	}
	if p.isWaived {
		p.moves = p.bill.totals().Total()
	}
	if m.olderVersion == 0 && (waive || p.promo == (holdfast.PromoCode{}) && c.discount.Bps == 0) {
		h.claimDiscount(&p.bill)
	}
	if c.byStaff {
		return p, holdfast.OK
	}

	switch person := m.checkBuyerOfChange(e, c, tickets, o.traits, h.unitsOfChange()); {
	case needsStaff(firstOf(c.from.funds(), max(-p.difference(), 0), modelPayout{})), p.difference() > 0 && (!e.takesPayments() || m.lacksAccount(e)):
		return p, holdfast.ChangeNotAllowed
	case person != holdfast.OK:
		return p, person
	case c.hasTooManyAddOns(e, h.units):
		return p, holdfast.BuyerOverLimit
	}
	return p, holdfast.OK
}

// checkBuyerOfChange applies the bans and the limits per person to a change for this many new tickets.
func (m *model) checkBuyerOfChange(e *modelEvent, c *modelChange, tickets int, traits holdfast.Traits,
	chosen []holdfast.SeatIndex) holdfast.Outcome {
	more := tickets - len(c.admissions())
	if ban := m.checkPerson(e, traits, 0, c.from); ban != holdfast.OK || tickets == 0 {
		return ban
	}
	if limit := int(e.rules().SeatsPerBuyer); limit > 0 && m.ticketsInShow(e, c.from.buyer)+more > limit {
		return holdfast.BuyerOverLimit
	}
	return m.checkPersonFor(e, traits, len(c.from.event.withoutAddOns(c.from.units))+more, tierRequest{chosen, c.from, c.tickets})
}

// unitsOfChange returns the hold's units, and the seats that stay in place.
func (h *modelHold) unitsOfChange() []holdfast.SeatIndex {
	units := slices.Clone(h.units)
	for t := range h.change.inPlace {
		units = append(units, t.Seat)
	}
	return units
}

func (c *modelChange) hasTooManyAddOns(e *modelEvent, added []holdfast.SeatIndex) bool {
	return slices.ContainsFunc(added, func(u holdfast.SeatIndex) bool {
		tier := e.units[u].tier
		same := filter(append(c.keptOn(e), added...), func(other holdfast.SeatIndex) bool { return e.units[other].tier == tier })
		return e.isAddOn(u) && len(same) > int(e.spec.Tiers[tier].PerOrderMax)
	})
}

// priceBuyersChange is priceChange for a step that only buyers take.
func (m *model) priceBuyersChange(h *modelHold) (changePrice, holdfast.Outcome) {
	price, outcome := m.priceChange(h, false)
	if l := h.openLink(); h.change.byStaff && (l == nil || outcome == holdfast.OK && price.difference() != l.Amount.AmountMinor) {
		return changePrice{}, holdfast.ChangeNotAllowed
	}
	if c := h.change; c.byStaff && outcome == holdfast.OK && m.checkBuyerOfChange(h.event, c, 0, c.from.order.traits, nil) != holdfast.OK {
		return changePrice{}, holdfast.ChangeNotAllowed
	}
	return price, outcome
}

func selectsNothing(selections []command.SeatSelection) bool {
	return !slices.ContainsFunc(selections, func(s command.SeatSelection) bool { return int(s.Count)+len(s.Seats) > 0 })
}

func (m *model) holdChange(e *modelEvent, c *command.HoldChange) holdfast.Outcome {
	change, outcome := m.findChange(e, &c.Change, false, true)
	count := ticketsRequested(c.Selections)
	if count == 0 && outcome == holdfast.OK {
		count = len(change.admissions())
	}
	switch {
	case m.checkOnSale(e) != holdfast.OK:
		return m.checkOnSale(e)

	case count > 0 && e.audience() != eventspec.ForEveryone:
		return holdfast.ChangeNotAllowed

	case !e.validSelections(holdfast.Public, c.Selections):
		return holdfast.SelectionInvalid
	case outcome != holdfast.OK:
		return outcome
	case len(change.tickets) == 0 && selectsNothing(c.Selections):
		return holdfast.SelectionInvalid
	}
	from := change.from
	if len(change.tickets) > 0 && !(m.allows(from.event, from.event.spec.Exchanges) && e.spec.Exchanges.Enabled) ||
		from.order.changeHolds == m.limits.ChangeHoldsMax {
		return holdfast.ChangeNotAllowed
	}
	onDate := count
	if from.event != e && count > 0 {
		onDate += len(e.withoutAddOns(change.keptOn(e)))
	}
	switch person := m.checkBuyerOfChange(e, change, count, from.order.traits, nil); {
	case onDate > int(e.rules().SeatsPerHold):
		return holdfast.HoldTooLarge
	case e.coolDownUntil[from.buyer] > m.clock:
		return holdfast.BuyerCoolingDown
	case person != holdfast.OK:
		return person
	}
	h, outcome := m.chooseChange(e, change, &command.StaffHold{Header: c.Header, Change: c.Change, Selections: c.Selections})
	if outcome == holdfast.OK {
		outcome = h.checkSeatsOfChange()
	}
	if outcome != holdfast.OK {
		return outcome
	}
	switch price, outcome := m.priceChange(h, false); {
	case outcome != holdfast.OK:
		return outcome
	case e.tooSmall(price.difference()):
		return holdfast.AmountTooSmall
	case !c.CancelPaymentLink && m.canPayLink(from.order.pending):
		return holdfast.HoldHasPaymentLink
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
	case free && price.difference()+c.RefundMinor != 0:
		return holdfast.AmountMismatch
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
		m.cancelAttempt(h)
	}
	return outcome
}

func (m *model) completePaidChange(h *modelHold, p *modelPayment) holdfast.Outcome {
	price, outcome := m.priceBuyersChange(h)
	if outcome != holdfast.OK || price.difference() != p.total {
		return holdfast.ChangeNotAllowed
	}
	c := h.change
	limited := len(c.admissions())
	if c.byStaff {
		limited = 0
	}
	outcome = m.checkBuyerOfChange(h.event, c, limited, c.from.order.payingWith(p.traits[holdfast.Card]), h.unitsOfChange())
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
	case m.checkPromo(h, c.Discount.Promo) != holdfast.OK:
		return m.checkPromo(h, c.Discount.Promo)
	}
	price, outcome := m.priceChange(h.discounted(c.Discount), c.Waive)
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
	if price.promo == c.Discount.Promo {
		h.usesPromo = price.promo
	}
	m.completeChange(h, price, kind, modelPayout{byStaff: true, manual: c.Method != 0, method: c.Method}, nil)
	return holdfast.OK
}

// completeChange ends the old tickets and issues the new ones. p is the payment of the difference, or nil.
func (m *model) completeChange(h *modelHold, price changePrice, kind holdfast.SaleKind, how modelPayout, p *modelPayment) {
	c := h.change
	from := c.from
	old := from.order
	whole := h.withSeatsInPlace()
	c.price = price
	h.change = nil
	old.pending = nil
	funds := firstOf(from.funds(), price.moves, how)
	o := &modelOrder{modelPurchase: old.modelPurchase, kind: kind, promo: price.promo, origin: c}
	if c.byStaff {
		o.cashier = m.author
		c.isFreeUpgrade = price.full > price.old && price.difference() <= 0
	}
	if len(c.tickets) > 0 {
		m.exchangeTickets(c, price)
		h.event.setUnits(filter(whole.units, func(u holdfast.SeatIndex) bool { return !h.has(u) }), h, holdfast.Held)
		h.units = whole.units
		h.prices = whole.prices
		if p != nil {
			h.event.setUnits(h.units, h, holdfast.Paying)
		}
		keepsFee := price.moves < price.old && price.bill.totals().Total() == 0
		if old.feeOrder == from && len(old.openTickets()) == 0 && !keepsFee {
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

	if back := -price.difference(); back > 0 {
		refunds := m.grant(h, firstOf(funds, back, how), nil, how)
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
	c.from.endTransfers(c.tickets...)
	for _, t := range c.tickets {
		t.exchanged = true
	}
	o.remaining -= price.old
	o.exchanged += price.moves
	o.kept.addAll(o.partOf(lines, price.old-price.moves, feesFirst), +1)
	m.book(o, holdfast.LedgerExchange, price.moves)
	m.returnSeats(c.from, c.tickets)
	m.afterRefund(c.from)
}
