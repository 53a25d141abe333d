package fsm

import (
	"cmp"
	"slices"
	"sort"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file keeps an exchange from costing the buyer money that is theirs: a goodwill refund on the old tickets, and what
// the old order keeps when staff waive the difference to cheaper ones.

// goodwillIn returns the part of a discount on some tickets of an order that stands for a goodwill refund.
func (s *state) goodwillIn(o *orderRecord, discountMinor int64) int64 {
	return prorate(discountMinor, s.changeThatMade(o).GoodwillMinor, s.detailsOf(o).Quote.DiscountMinor)
}

// keepGoodwill raises the discount of a plan by the goodwill that the buyer has got for the old tickets, so that the change
// costs the difference of their prices. An unassigned refund is not goodwill yet.
func (p *changePlan) keepGoodwill(s *state, rules *eventspec.PaymentRules, basket eventspec.Basket) {
	if s.clusterVersion < 2 { // at version 1, the buyer paid it again
		return
	}
	o := s.orders.At(p.order)
	currency, _ := basket.Currency.Rule()
	before := s.valueOf(o)
	cost, _, _ := s.worthOfLines(o, &before, p.tickets, p.old.entry.OrderFee)
	refunded := min(cost.Total()-p.oldMinor, before.lines.Total()-before.remaining-before.unassigned)
	earlier := s.goodwillIn(o, -cost.DiscountMinor)
	earlier -= earlier % currency.ChargeStep
	if refunded <= 0 && earlier == 0 {
		return
	}

	other := p.quote.DiscountMinor
	discounted := func(steps int) eventspec.Quote {
		return rules.Quote(basket, &eventspec.Promo{AmountMinor: other + earlier + int64(steps)*currency.ChargeStep})
	}
	p.newMinor = max(discounted(0).TotalMinor-refunded, 0)
	p.quote = discounted(sort.Search(int(basket.PriceMinor/currency.ChargeStep), func(steps int) bool {
		return discounted(steps).TotalMinor <= p.newMinor
	}))
	p.discountMinor = p.quote.DiscountMinor
	p.goodwillMinor = p.discountMinor - other
	p.refundedMinor = refunded
	// With fees and tax, no discount may give the total exactly. The old order then keeps what the new one is short.
	if short := min(p.newMinor-p.quote.TotalMinor, p.oldMinor); short > 0 {
		p.old = s.planRefund(s.exchangedLines(p.order, p.tickets), cmp.Or(p.oldMinor-short, nothingBack), false)
	}
}

// withKeptByExchanges adds to a refund of whole tickets what earlier orders have kept in the exchanges that led to them.
// That goes back with the last of an exchange's tickets, or of those that have replaced them.
func (s *state) withKeptByExchanges(plans refundPlans) refundPlans {
	if s.clusterVersion < 2 || len(plans) == 0 { // at version 1, the organizer kept it
		return plans
	}
	ending := ticketsByOrder{}
	for i := range plans {
		ending[plans[i].order] = ending[plans[i].order].with(plans[i].tickets)
	}
	changes := s.changes.Values(s.purchaseOf(s.orders.At(plans[0].order)).Changes)
	for i, c := range changes {
		kept := s.keptBy(c)
		if kept == 0 || !s.endsSuccessors(changes[i:], ending) {
			continue
		}
		at := slices.IndexFunc(plans, func(p refundPlan) bool { return p.order == c.Origin })
		if at < 0 {
			at = len(plans)
			plans = append(plans, s.planRefund(refundLines{order: c.Origin}, 0, false))
		}
		plan := &plans[at]
		taken := plan.after.takeKept(kept)
		plan.owed += taken
		plan.kept = max(plan.kept-taken, 0)
		plan.entry = s.newEntry(c.Origin, holdfast.LedgerRefund, plan.owed, new(s.valueOf(s.orders.At(c.Origin))), &plan.after)
	}
	return plans
}

// keptBy returns what the old order of a change has kept of its tickets, as far as it still has that.
func (s *state) keptBy(c changeRecord) int64 {
	details := s.detailsOf(s.orders.At(c.Origin))
	for _, entry := range s.entriesOf(&details) {
		if entry.Kind == holdfast.LedgerExchange && entry.Tickets == c.Tickets {
			return min(entry.Kept.minor(), details.Kept.minor())
		}
	}
	return 0
}

// endsSuccessors reports whether a refund ends the last open tickets that come from the first of some changes, which are
// sorted from the oldest.
func (s *state) endsSuccessors(changes []changeRecord, ending ticketsByOrder) (endsAny bool) {
	successors := []orderSlot{changes[0].Order}
	for _, c := range changes[1:] {
		if !c.Tickets.isEmpty() && slices.Contains(successors, c.Origin) {
			successors = append(successors, c.Order)
		}
	}
	for _, order := range successors {
		if s.openTickets(s.orders.At(order)) != ending[order] {
			return false
		}
		endsAny = endsAny || !ending[order].isEmpty()
	}
	return endsAny
}
