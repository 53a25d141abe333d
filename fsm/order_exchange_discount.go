package fsm

import (
	"math/bits"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file says what an exchange keeps of a discount that staff have given. Unlike a promotion, that was meant for certain
// tickets, so the buyer must not gain more from it by choosing others.

// staffDiscountOf returns the part of an order's discount that staff have given as a percentage or an amount, in minor units.
// Complimentary tickets and waived differences do not count.
func (s *state) staffDiscountOf(o *orderRecord) int64 {
	if made := s.changeThatMade(o); made.Order != 0 {
		return made.StaffDiscountMinor
	}
	details := s.detailsOf(o)
	if o.Kind == holdfast.SoldComplimentary || details.Promo != (holdfast.PromoCode{}) {
		return 0
	}
	return details.Quote.DiscountMinor
}

// keptStaffDiscount returns what staff's discount on the ending tickets takes off the basket that replaces them. It never
// grows. A lower price comes out of the discount first, so that undoing a discounted upgrade does not pay the discount out.
// But the share of the price that staff took off the first sale stays.
func (p *changePlan) keptStaffDiscount(s *state, basket eventspec.Basket) eventspec.Discounts {
	o := s.orders.At(p.order)
	first := s.orders.At(s.purchaseOf(o).First)
	currency, _ := basket.Currency.Rule()
	keep := func(ending ticketSet, newPrice int64) int64 {
		var oldPrice, oldDiscount int64
		for _, t := range s.ticketsIn(p.order, ending) {
			oldPrice += t.PriceMinor
			oldDiscount += t.DiscountMinor
		}
		had := prorate(oldDiscount, s.staffDiscountOf(o), s.detailsOf(o).Quote.DiscountMinor)
		asInFirstSale := prorate(newPrice, s.staffDiscountOf(first), s.detailsOf(first).Quote.SeatsMinor)
		kept := min(had, max(had-(oldPrice-newPrice), asInFirstSale))
		return kept - kept%currency.ChargeStep
	}
	addOns := s.addOnsOf(p.order)
	return eventspec.Discounts{
		TicketsMinor: keep(p.tickets.without(addOns), basket.PriceMinor-basket.AddOnsMinor),
		AddOnsMinor:  keep(p.tickets.among(addOns), basket.AddOnsMinor),
	}
}

// billLines divides the new order's totals among its units. A percentage or a promotion is spread by price. Any other discount
// first stays with the tickets that had it, and then pays for upgrades. If a ticket had a share of what another one's upgrade
// has cost, undoing that upgrade would pay the share out.
func (p *changePlan) billLines(s *state, e *event) []eventspec.Line {
	lines := make([]eventspec.Line, len(p.units))
	for i, price := range p.prices {
		lines[i].PriceMinor = price.AmountMinor
	}
	tickets := int(e.units.TicketsAmong(p.units))
	isAddOn := func(line int) bool { return line >= tickets }
	isByPrice := p.waiver != waivedByStaff && (p.promo != holdfast.PromoCode{} || p.discount.Bps != 0)
	if isByPrice || s.clusterVersion < 2 {
		p.quote.Split(lines, isAddOn, e.spec.Currency)
		return lines
	}
	kept := make([]int64, len(lines))
	upgrades := make([]int64, len(lines))
	ending := s.ticketsIn(p.order, p.tickets.without(s.addOnsOf(p.order)))
	for i, old := range ending[:min(len(ending), tickets)] {
		rise := lines[i].PriceMinor - old.PriceMinor
		kept[i] = max(old.DiscountMinor+min(rise, 0), 0)
		upgrades[i] = max(rise, 0)
	}
	p.quote.SplitWithClaims(lines, isAddOn, e.spec.Currency, kept, upgrades)
	return lines
}

// prorate returns amount × part ÷ whole, rounded down, and at most amount. It returns 0 if whole is 0.
func prorate(amount, part, whole int64) int64 {
	if part <= 0 || whole <= 0 {
		return 0
	}
	high, low := bits.Mul64(uint64(amount), uint64(min(part, whole)))
	quotient, _ := bits.Div64(high, low, uint64(whole))
	return int64(quotient)
}
