package refmodel

import (
	"math/big"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file computes what a hold costs, and divides that among its tickets: see "The bill" in docs/concepts/money.md.

// modelBill has the totals of an order, in minor units.
type modelBill struct {
	price, discount                  int64
	feePerSeat, percentFee, orderFee int64
	fees, tax                        int64
	donation                         int64 // on top of totals
	addOns, addOnsDiscount           int64 // parts of price and discount
	ticketBps, addOnBps, feeBps      uint16
	taxIncluded                      bool
	claimed                          [holdfast.UnitsPerOrderMax]int64 // of each ticket: the part of discount that is not spread by price
}

// rounded returns a × b ÷ c, rounded half up, or 0 if c is 0.
func rounded(a, b, c int64) int64 {
	if c == 0 {
		return 0
	}
	if 0 <= min(a, b, c) && max(a, b, c) < 1<<30 { // nothing overflows, and fractions are slow
		return (2*a*b + c) / (2 * c)
	}
	exact := new(big.Rat).Mul(big.NewRat(a, c), big.NewRat(b, 1))
	exact.Add(exact, big.NewRat(1, 2))
	return new(big.Int).Div(exact.Num(), exact.Denom()).Int64()
}

// spread divides an amount in proportion to the weights.
func spread(amount int64, weights []int64) (parts []int64) {
	var whole, upTo, given int64
	for _, w := range weights {
		whole += w
	}
	for _, w := range weights {
		upTo += w
		part := rounded(amount, upTo, whole) - given
		parts = append(parts, part)
		given = given + part
	}
	return parts
}

func (h *modelHold) seatsPrice() (sum int64) {
	for _, u := range h.units {
		sum += h.prices[u].AmountMinor
	}
	return sum
}

func (h *modelHold) incursSeatFee(u holdfast.SeatIndex) bool {
	return !h.event.isAddOn(u) && h.prices[u].AmountMinor > 0
}

// bill returns the totals of an unsold hold for a buyer with a promotion code, which may be zero.
func (h *modelHold) bill(code holdfast.PromoCode) modelBill {
	return h.discountedBill(holdfast.Discount{Promo: code})
}

// discountedBill returns the totals of an unsold hold: those of its payment link, or else by the event's current rules.
func (h *modelHold) discountedBill(d holdfast.Discount) modelBill {
	if l := h.openLink(); l != nil {
		return l.bill
	}
	rules := h.event.spec.PaymentRules
	if d.WithoutFees {
		rules.FeePerUnitMinor = 0
		rules.FeePerOrderMinor = 0
		rules.FeeBps = 0
	}
	b := h.billBy(rules, h.event.takenOff(h.seatsPrice(), d))
	if h.event.takesPayments() {
		b.donation = h.donation
	}
	return b
}

// takenOff returns by how much a discount lowers a price. An unknown promotion code does not.
func (e *modelEvent) takenOff(price int64, d holdfast.Discount) int64 {
	if promo, _ := e.promo(d.Promo); promo != nil {
		d = holdfast.Discount{Bps: promo.Bps, AmountMinor: promo.AmountMinor}
	}
	off := d.AmountMinor + rounded(price, int64(d.Bps), 10_000) // one of them is 0
	if off >= price {
		return price
	}
	currency, _ := e.spec.Currency.Rule()
	return off / currency.ChargeStep * currency.ChargeStep
}

func (h *modelHold) billBy(rules eventspec.PaymentRules, discount int64) modelBill {
	currency, _ := h.event.spec.Currency.Rule()
	parts := spread(discount/currency.ChargeStep, []int64{h.seatsPrice() - h.addOnsPrice(), h.addOnsPrice()})
	return h.billWith(rules, discount, parts[1]*currency.ChargeStep)
}

func (h *modelHold) addOnsPrice() (sum int64) {
	for _, u := range filter(h.units, h.event.isAddOn) {
		sum += h.prices[u].AmountMinor
	}
	return sum
}

// billWith is billBy for a discount of which a known part is off the add-ons.
func (h *modelHold) billWith(rules eventspec.PaymentRules, discount, offAddOns int64) modelBill {
	b := modelBill{price: h.seatsPrice(), discount: discount, ticketBps: rules.TaxBps, addOnBps: rules.TaxBps, feeBps: rules.TaxBps,
		taxIncluded: rules.TaxIncluded}
	if rules.AddOnTax.Set {
		b.addOnBps = rules.AddOnTax.Bps
	}
	if rules.FeeTax.Set {
		b.feeBps = rules.FeeTax.Bps
	}
	b.addOns = h.addOnsPrice()
	b.addOnsDiscount = offAddOns
	if b.price > b.discount {
		b.feePerSeat = rules.FeePerUnitMinor
		b.orderFee = rules.FeePerOrderMinor
		b.percentFee = rounded(b.price-b.discount, int64(rules.FeeBps), 10_000)
	}
	b.fees = b.feePerSeat*int64(len(filter(h.units, h.incursSeatFee))) + b.percentFee + b.orderFee
	for _, bps := range b.rates() {
		b.tax += b.taxAt(bps)
	}
	return b
}

// rates returns the bill's different tax rates, in the order tickets, add-ons, fees.
func (b modelBill) rates() (all []uint16) {
	for _, bps := range []uint16{b.ticketBps, b.addOnBps, b.feeBps} {
		if !slices.Contains(all, bps) {
			all = append(all, bps)
		}
	}
	return all
}

// taxAt returns the bill's tax at one rate.
func (b modelBill) taxAt(bps uint16) int64 {
	taxed := map[uint16]int64{b.feeBps: b.fees}
	taxed[b.addOnBps] += b.addOns - b.addOnsDiscount
	taxed[b.ticketBps] += b.price - b.addOns - (b.discount - b.addOnsDiscount)
	if b.taxIncluded {
		return taxIn(taxed[bps], bps)
	}
	return rounded(taxed[bps], int64(bps), 10_000)
}

// taxIn returns the tax that a sum contains.
func taxIn(sum int64, bps uint16) int64 { return rounded(sum, int64(bps), 10_000+int64(bps)) }

// withTax puts a tax into the column for added or for included tax.
func (b modelBill) withTax(a holdfast.Amounts, tax int64) holdfast.Amounts {
	if b.taxIncluded {
		a.TaxIncludedMinor = tax
	} else {
		a.TaxMinor = tax
	}
	return a
}

func (b modelBill) totals() holdfast.Amounts {
	return b.withTax(holdfast.Amounts{PriceMinor: b.price, DiscountMinor: -b.discount, FeesMinor: b.fees}, b.tax)
}

// split returns the hold's tickets with their parts of the bill, and the fee for the whole order.
func (b modelBill) split(h *modelHold) (tickets []*modelTicket, orderFee holdfast.Amounts) {
	var prices, ofTickets, ofAddOns, discounted, taxed []int64
	var rates []uint16
	byPrice := b.discount - b.addOnsDiscount
	for i, u := range h.units {
		price := h.prices[u].AmountMinor - b.claimed[i]
		byPrice -= b.claimed[i]
		prices = append(prices, h.prices[u].AmountMinor)
		if h.event.isAddOn(u) {
			ofTickets = append(ofTickets, 0)
			ofAddOns = append(ofAddOns, price)
			rates = append(rates, b.addOnBps, b.feeBps)
		} else {
			ofTickets = append(ofTickets, price)
			ofAddOns = append(ofAddOns, 0)
			rates = append(rates, b.ticketBps, b.feeBps)
		}
	}
	currency, _ := h.event.spec.Currency.Rule()
	offAddOns := spread(b.addOnsDiscount/currency.ChargeStep, ofAddOns)
	for i, steps := range spread(byPrice/currency.ChargeStep, ofTickets) {
		discounted = append(discounted, prices[i]-b.claimed[i]-(steps+offAddOns[i])*currency.ChargeStep)
	}
	fees := spread(b.percentFee, discounted)
	for i, u := range h.units {
		if h.incursSeatFee(u) {
			fees[i] += b.feePerSeat
		}
		taxed = append(taxed, discounted[i], fees[i])
	}
	taxed = append(taxed, b.orderFee)
	rates = append(rates, b.feeBps)
	taxes := make([]int64, len(taxed))
	for _, bps := range b.rates() {
		weights := make([]int64, len(taxed))
		for i := range taxed {
			if rates[i] == bps {
				weights[i] = taxed[i]
			}
		}
		for i, tax := range spread(b.taxAt(bps), weights) {
			taxes[i] += tax
		}
	}
	for i, u := range h.units {
		amounts := holdfast.Amounts{PriceMinor: prices[i], DiscountMinor: discounted[i] - prices[i], FeesMinor: fees[i]}
		tickets = append(tickets, &modelTicket{feeTax: taxes[2*i+1], Ticket: holdfast.Ticket{
			Number: holdfast.TicketNumber(i + 1), Seat: u, AddOn: h.event.isAddOn(u), Tier: h.event.units[u].tier,
			Type: h.prices[u].Type, Amounts: b.withTax(amounts, taxes[2*i]+taxes[2*i+1]), TaxBps: rates[2*i]}})
	}
	return tickets, b.withTax(holdfast.Amounts{FeesMinor: b.orderFee}, taxes[len(taxes)-1])
}

// due returns what a new attempt to pay would cost.
func (h *modelHold) due(code holdfast.PromoCode) int64 {
	if h.order != nil {
		return h.order.remaining
	}
	return h.bill(code).total()
}

// amount returns what results show for a hold: the total of its order or of its attempt to pay, or else its seats.
func (h *modelHold) amount() holdfast.Money {
	if h.order != nil {
		return h.event.money(h.order.bill.total())
	}
	if p := h.attemptInProgress(); p != nil {
		return h.event.money(p.total)
	}
	return h.event.money(h.seatsPrice())
}
