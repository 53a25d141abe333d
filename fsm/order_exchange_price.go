package fsm

import (
	"cmp"
	"sort"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file prices a change: what the old tickets are worth, what the new ones cost, and what is waived.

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

// price sets the amounts of a plan that has its units and their prices.
func (p *changePlan) price(s *state, e *event) {
	p.old = s.planRefund(s.exchangedLines(p.order, p.tickets), 0, false)
	rules := e.paymentRules
	if s.changeThatMade(s.orders.At(p.order)).WithoutFees {
		p.discount.WithoutFees = true
	}
	if p.discount.WithoutFees || s.isWithoutFees(s.orders.At(p.order)) {
		rules = *rules.WithoutFees()
	}
	if !s.passesOrderFee(p.order, &p.old) {
		rules.FeePerOrderMinor = 0
	}
	basket := eventspec.Basket{Currency: e.spec.Currency}
	for i, unit := range p.units {
		basket.Add(p.prices[i].AmountMinor, e.units.IsAddOn(unit))
	}
	discount := p.keptStaffDiscount(s, basket)
	if promo := p.keptPromo(s, e); promo != nil {
		p.promo = promo.Code
		discount = p.keptDiscount(s, promo, basket)
	}
	p.quote = rules.QuoteWith(basket, discount)
	if p.discount.LowersPrices() {
		p.promo = p.discount.Promo
		p.quote = rules.Quote(basket, new(e.reductionOf(p.discount, basket.PriceMinor)))
	}
	p.discountMinor = p.quote.DiscountMinor
	if p.promo == (holdfast.PromoCode{}) {
		p.staffDiscountMinor = p.discountMinor
	}
	p.newMinor = p.quote.TotalMinor
	p.oldMinor = p.old.owed
	p.keepGoodwill(s, &rules, basket)
	p.waiver = p.chooseWaiver(s, e)
	if p.waiver != notWaived {
		p.waiveDifference(s, &rules, basket)
	}
	p.old.entry.Kind = holdfast.LedgerExchange
}

// keptPromo returns the promotion of the ending tickets if the date e has it, or else nil. It may be used up, because the
// purchase has had its use.
func (p *changePlan) keptPromo(s *state, e *event) *eventspec.Promo {
	code := s.detailsOf(s.orders.At(p.order)).Promo
	if p.tickets.isEmpty() || code == (holdfast.PromoCode{}) {
		return nil
	}
	return e.paymentRules.Promo(code)
}

// keptDiscount returns what a promotion takes off the basket that replaces some tickets. A percentage applies to the new
// tickets. Otherwise the discount is at most what the old ones had, so that exchanging them one by one does not multiply
// a fixed amount, and further add-ons get none.
func (p *changePlan) keptDiscount(s *state, promo *eventspec.Promo, basket eventspec.Basket) eventspec.Discounts {
	var had eventspec.Discounts
	for _, t := range s.ticketsIn(p.order, p.tickets) {
		if t.AddOn {
			had.AddOnsMinor += t.DiscountMinor
		} else {
			had.TicketsMinor += t.DiscountMinor
		}
	}
	had.TicketsMinor -= s.goodwillIn(s.orders.At(p.order), had.TicketsMinor)
	had.AddOnsMinor -= s.goodwillIn(s.orders.At(p.order), had.AddOnsMinor)
	kept := eventspec.Discounts{TicketsMinor: promo.Off(basket.PriceMinor - basket.AddOnsMinor),
		AddOnsMinor: min(promo.Off(basket.AddOnsMinor), had.AddOnsMinor)}
	if promo.Bps == 0 {
		kept.TicketsMinor = min(kept.TicketsMinor, had.TicketsMinor)
	}
	return kept
}

// chooseWaiver returns the waiver for a plan that has its full price.
func (p *changePlan) chooseWaiver(s *state, e *event) waiver {
	if p.waive {
		return waivedByStaff
	}
	currency, _ := e.spec.Currency.Rule()
	isUnchargeable := p.difference() > 0 && p.difference() < currency.ChargeMin
	if p.byStaff || p.tickets.isEmpty() || !isUnchargeable {
		return notWaived
	}
	lines, _ := s.sumLines(s.orders.At(p.order), &p.old.after.quote, p.tickets, false)
	if lines.PriceMinor != p.quote.SeatsMinor {
		return notWaived
	}
	return waivedAsUnchargeable
}

// waiveDifference gives the new order the smallest discount with which the old tickets pay for it. The old one keeps what
// is left.
func (p *changePlan) waiveDifference(s *state, rules *eventspec.PaymentRules, basket eventspec.Basket) {
	if p.difference() > 0 {
		currency, _ := basket.Currency.Rule()
		discounted := func(steps int) eventspec.Quote {
			return rules.Quote(basket, &eventspec.Promo{AmountMinor: int64(steps) * currency.ChargeStep})
		}
		p.quote = discounted(sort.Search(int(basket.PriceMinor/currency.ChargeStep)+1, func(steps int) bool {
			return discounted(steps).TotalMinor <= p.oldMinor
		}))
		if promo := rules.Promo(p.promo); p.waiver == waivedByStaff && promo != nil && promo.Bps == 0 {
			p.promo = holdfast.PromoCode{} // the next exchange could not tell its amount from the gift, and would pay that out
		}
	}
	var leaving int64 // all that they are worth
	if p.quote.TotalMinor < p.oldMinor {
		leaving = cmp.Or(p.quote.TotalMinor, nothingBack)
	}
	p.old = s.planRefund(s.exchangedLines(p.order, p.tickets), leaving, false)
}
