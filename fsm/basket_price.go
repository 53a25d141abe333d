package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file prices a basket. Each date has a quote of its own, with its own fees and tax. But the basket pays the fee per order
// once, and gets a discount of a fixed amount once.

// priceBasket returns the quote of each hold by its date's current rules. The first date that costs something and has a fee per
// order charges that fee.
func (m *Machine) priceBasket(basket []basketDate, discount holdfast.Discount) (quotes []eventspec.Quote) {
	fixed := m.spreadFixedDiscount(basket, discount)
	hasOrderFee := false
	for i, d := range basket {
		h := m.state.holds.At(d.slot)
		rules := d.date.paymentRules
		if hasOrderFee {
			rules.FeePerOrderMinor = 0
		}
		reduction := d.date.reductionOf(discount, h.Amount)
		if d.date.fixedAmountOf(discount) > 0 {
			reduction = eventspec.Promo{AmountMinor: fixed[i]}
		}
		quote := d.date.quoteWith(&rules, h, reduction, discount.WithoutFees)
		hasOrderFee = hasOrderFee || quote.OrderFeeMinor > 0
		quotes = append(quotes, quote)
	}
	return quotes
}

// fixedAmountOf returns what a discount takes off on the date if that is an amount, and otherwise 0.
func (e *event) fixedAmountOf(d holdfast.Discount) int64 {
	if promo := e.paymentRules.Promo(d.Promo); promo != nil && promo.Bps == 0 {
		return promo.AmountMinor
	}
	return d.AmountMinor
}

// spreadFixedDiscount divides a fixed amount among the dates for which it is valid, by their prices.
func (m *Machine) spreadFixedDiscount(basket []basketDate, discount holdfast.Discount) []int64 {
	var amount, whole int64
	shares := make([]int64, len(basket))
	for i, d := range basket {
		if minor := d.date.fixedAmountOf(discount); minor > 0 {
			amount = max(amount, minor)
			shares[i] = m.state.holds.At(d.slot).Amount
			whole += shares[i]
		}
	}
	amount = min(amount, whole)
	currency, _ := basket[0].date.spec.Currency.Rule()
	var prices, given int64
	for i, price := range shares {
		prices += price
		upTo := eventspec.Share(amount, prices, whole)
		shares[i] = min(upTo-upTo%currency.ChargeStep-given, price)
		given += shares[i]
	}
	return shares
}

// currentQuotes returns the quote of each hold of a basket: that of the payment in progress, or else that with a discount.
func (m *Machine) currentQuotes(basket []basketDate, discount holdfast.Discount) (quotes []eventspec.Quote) {
	if m.currentPayment(m.state.holds.At(basket[0].slot)) == 0 {
		return m.priceBasket(basket, discount)
	}
	for _, d := range basket {
		quotes = append(quotes, m.state.baskets.At(m.basketByHold[m.state.holds.At(d.slot).ID]).Quote)
	}
	return quotes
}

// partOfBasket returns the current quote of one hold of a basket.
func (m *Machine) partOfBasket(h *holdRecord) eventspec.Quote {
	basket := m.basketOf(h.ID)
	at := slices.IndexFunc(basket, func(d basketDate) bool { return d.date.index == h.Event })
	return m.currentQuotes(basket, holdfast.Discount{})[at]
}

// sumOfQuotes returns the quote of a basket's payment, which has only the total.
func sumOfQuotes(quotes []eventspec.Quote) (sum eventspec.Quote) {
	for _, q := range quotes {
		sum.TotalMinor += q.TotalMinor
	}
	sum.SeatsMinor = sum.TotalMinor
	return sum
}

// fixQuotes stores the quotes of a payment attempt that begins, if its hold is in a basket.
func (m *Machine) fixQuotes(hold holdfast.HoldID, promo holdfast.PromoCode) {
	if !m.isInBasket(hold) {
		return
	}
	basket := m.basketOf(hold)
	for i, quote := range m.priceBasket(basket, holdfast.Discount{Promo: promo}) {
		m.basketRecordOf(m.state.holds.At(basket[i].slot).ID).Quote = quote
	}
}

// plainPrice returns what a hold and its basket cost on dates without payment rules.
func (m *Machine) plainPrice(h *holdRecord) (minor int64) {
	if !m.isInBasket(h.ID) {
		return h.Amount
	}
	for _, d := range m.basketOf(h.ID) {
		minor += m.state.holds.At(d.slot).Amount
	}
	return minor
}

// dateOfPromo returns the date that judges a promotion code for a hold on e: in a basket, the first that has the code.
func (m *Machine) dateOfPromo(e *event, h *holdRecord, code holdfast.PromoCode) *event {
	if !m.isInBasket(h.ID) {
		return e
	}
	for _, d := range m.basketOf(h.ID) {
		if d.date.paymentRules.Promo(code) != nil {
			return d.date
		}
	}
	return e
}

// basketView returns the bill of each hold of a basket, and their sum without the donation.
func (m *Machine) basketView(basket []basketDate, quotes []eventspec.Quote) (dates []holdfast.BasketDate, sum holdfast.Amounts) {
	for i, d := range basket {
		h := m.state.holds.At(d.slot)
		tickets, orderFee, amounts := m.state.billView(h, quotes[i])
		dates = append(dates, holdfast.BasketDate{Hold: h.ID, Event: d.date.id, Tickets: tickets, OrderFee: orderFee})
		sum = sum.Plus(amounts)
	}
	return dates, sum
}

// addBasketToHold completes the view of a hold that is in a basket.
func (m *Machine) addBasketToHold(v *holdfast.Hold) {
	basket := m.basketOf(v.ID)
	v.Basket, _ = m.basketView(basket, m.currentQuotes(basket, holdfast.Discount{}))
	for i, d := range basket {
		v.Basket[i].TypePrices = m.typePrices(d.date, v.Basket[i].Seats())
	}
	first := m.state.holds.At(basket[0].slot)
	v.DonationMinor = basket[0].date.donationOf(first)
	v.Amount.AmountMinor = m.plainPrice(first)
	if payment := m.currentPayment(first); payment != 0 {
		v.Amount.AmountMinor = m.state.payments.At(payment).chargeMinor()
	}
}

// addBasketToQuote gives the quote of a basket's first hold the bills of all dates. It returns their sum.
func (m *Machine) addBasketToQuote(v *holdfast.Quote, hold holdfast.HoldID, discount holdfast.Discount) (sum holdfast.Amounts) {
	basket := m.basketOf(hold)
	quotes := m.priceBasket(basket, discount)
	v.Basket, sum = m.basketView(basket, quotes)
	v.Tickets = v.Basket[0].Tickets
	v.OrderFee = v.Basket[0].OrderFee
	v.DonationMinor = quotes[0].DonationMinor
	return sum
}
