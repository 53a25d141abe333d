package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file checks the payments, refunds and links of orders (I8 and I15).

// checkBalances needs intact orders and payments, so it does nothing after another violation.
func (c *checker) checkBalances() {
	if len(c.found) > 0 {
		return
	}
	s := &c.state
	var refunds, payments, links int
	for slot, o := range s.orders.All() {
		details := s.detailsOf(o)
		refunds += len(s.refunds.Values(details.Refunds))
		payments += len(s.manualPayments.Values(details.Payments))
		for link := range s.links.Backward(details.Links) {
			links++
			if link.Relation == holdfast.PendingChange {
				hold := c.findHold(link.Order.Hold())
				c.require(hold != 0 && s.holds.At(hold).Order == 0 && c.pendingChanges[link.Order.Hold()] == slot, RuleLinks,
					"the pending change of %s has no hold", s.idOf(o))
			}
		}
		c.checkBalanceOf(slot, &details)
	}
	for _, p := range s.payments.All() {
		refunds += len(s.refunds.Values(p.Refunds))
	}
	c.require(refunds == s.refunds.Len() && payments == s.manualPayments.Len() && links == s.links.Len(),
		RuleIndex, "some refunds, manual payments or links belong to nothing")
}

// checkBalanceOf checks that an order's balance has no negative part, and that its purchase has lost no money.
func (c *checker) checkBalanceOf(order orderSlot, details *orderDetails) {
	s := &c.state
	o := s.orders.At(order)
	id := s.idOf(o)
	b := s.balanceOf(o, details, s.refundViews(o, details))
	if min(b.PaidMinor, b.DueMinor, b.ChargedBackMinor, s.ownFundOf(o, details)) < 0 {
		c.require(false, RuleMoney, "%s has the balance %+v", id, b)
	}
	links := s.linksOf(o)
	if slices.ContainsFunc(links, func(link linkRecord) bool { return c.event(link.Event) == nil }) {
		return // it is offloaded, or this is the export of one date
	}
	unexplained := c.unexplainedLoss(o)
	replaced := ticketSet(0)
	for _, link := range links {
		hold := c.findHold(link.Order.Hold())
		if hold == 0 || s.holds.At(hold).Order == 0 {
			c.require(false, RuleLinks, "%s is linked to %s, which does not exist", id, link.Order)
			return
		}
		other := s.orders.At(s.holds.At(hold).Order)
		unexplained += c.unexplainedLoss(other)
		c.checkLink(o, &link, other)
		if link.Relation == holdfast.Successor {
			c.require(replaced&link.Tickets == 0, RuleLinks, "a ticket of %s has two successors", id)
			replaced |= link.Tickets
		}
	}
	if replaced != details.Exchanged || replaced&^details.Returned != 0 || replaced&(details.ForResale|details.Refunded) != 0 {
		c.require(false, RuleLinks, "%s has exchanged the tickets %b, but has successors for %b", id, details.Exchanged, replaced)
	}
	if unexplained != 0 {
		c.require(false, RuleMoney, "%s and its linked orders have lost %d more than their chargebacks", id, unexplained)
	}
}

// unexplainedLoss returns what an order's balance calls charged back, less the chargebacks of its payment.
func (c *checker) unexplainedLoss(o *orderRecord) int64 {
	s := &c.state
	details := s.detailsOf(o)
	minor := s.balanceOf(o, &details, s.refundViews(o, &details)).ChargedBackMinor
	if o.Payment != 0 {
		minor -= s.payments.At(o.Payment).ChargedBack
	}
	return minor
}

// checkLink checks that the other order of a link says the same, and has copies of the refunds that come from its payment.
func (c *checker) checkLink(o *orderRecord, link *linkRecord, other *orderRecord) {
	s := &c.state
	id := s.idOf(o)
	back := s.linkTo(s.detailsOf(other).Links, id)
	c.require(back.Order == id && back.Tickets == link.Tickets && back.LentMinor == link.HeldMinor &&
		len(s.linksOf(other)) == len(s.linksOf(o)), RuleLinks, "%s has the link %+v, but the other has %+v", id, *link, back)
	c.require(link.HeldMinor >= 0 && link.HeldMinor+link.ChargedBackMinor <= link.CreditMinor &&
		(link.CreditMinor == 0 || link.payerFacts == s.payerFactsOf(other)), RuleLinks, "%s has the wrong link %+v", id, *link)
	if other.Payment == 0 {
		return
	}
	own := slices.DeleteFunc(s.refunds.Values(s.detailsOf(o).Refunds), func(r refundRecord) bool { return r.Payer != link.Order })
	copies := slices.DeleteFunc(s.refunds.Values(s.payments.At(other.Payment).Refunds), func(r refundRecord) bool { return r.Order != id })
	c.require(slices.Equal(own, copies), RuleLinks, "%s and the payment of %s disagree about refunds", id, link.Order)
}
