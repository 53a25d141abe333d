package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file checks that baskets are held, paid and sold as a whole.

// RuleBasket is the invariant of baskets that Check verifies.
const RuleBasket = "a basket is all or nothing"

// checkBaskets needs intact records, so it does nothing after another violation.
func (c *checker) checkBaskets() {
	if len(c.found) > 0 {
		return
	}
	if err := c.state.validateBaskets(); err != nil {
		c.require(false, RuleBasket, "%v", err)
		return
	}
	for _, r := range c.state.baskets.All() {
		if r.Hold == r.First {
			c.checkOpenBasket(c.basketOf(r.Hold))
		}
	}
	for _, p := range c.state.purchases.All() {
		first := c.state.orders.At(p.First)
		if rest := c.state.restOfBasket(first); len(rest) > 0 {
			c.checkSoldBasket(first, rest)
		}
	}
}

func (c *checker) checkOpenBasket(basket []basketDate) {
	s := &c.state
	first := s.holds.At(basket[0].slot)
	c.require(len(basket) <= holdfast.BasketDatesMax, RuleBasket, "the basket of %s has %d dates", first.ID, len(basket))
	for i, d := range basket {
		h := s.holds.At(d.slot)
		hasSameTimes := h.Deadline == first.Deadline && h.UsualDeadline == first.UsualDeadline && h.Extended == first.Extended
		c.require(hasSameTimes && h.State == first.State && h.Attempt == first.Attempt, RuleBasket,
			"%s is %+v, but the first of its basket is %+v", h.ID, *h, *first)
		buyer := s.buyers.At(h.Buyer).ID
		isByStaff := buyer == h.ID.StaffBuyer() && s.buyers.At(first.Buyer).ID == first.ID.StaffBuyer()
		c.require(isByStaff || buyer == s.buyers.At(first.Buyer).ID, RuleBasket, "%s is in the basket of another buyer", h.ID)
		isRepeated := slices.ContainsFunc(basket[:i], func(other basketDate) bool { return other.date == d.date })
		c.require(!isRepeated && !isOffer(h.ID) && !c.isForChange(h.ID) && s.expectedOf(h) == nil, RuleBasket, "%s cannot be in its basket", h.ID)
		hasCheckout := h.DonationMinor != 0 || d.date.hasVouchers(h.ID) || c.currentPayment(h) != 0
		c.require(i == 0 || !hasCheckout, RuleBasket, "%s has a checkout beside that of its basket", h.ID)
	}
	if payment := c.currentPayment(first); payment != 0 {
		p := s.payments.At(payment)
		isAtOnce := p.Capture == holdfast.CaptureAutomatic || p.costsNothing()
		c.require(p.Quote == sumOfQuotes(c.currentQuotes(basket, holdfast.Discount{})) && isAtOnce && p.Seats == 0, RuleBasket,
			"the payment of %s is not for its whole basket: %+v", first.ID, *p)
	}
}

// checkSoldBasket checks that the orders of a basket were sold at once and in one way, with one fee per order, and that the payments
// at the sale add up to their totals.
func (c *checker) checkSoldBasket(first *orderRecord, rest []orderSlot) {
	s := &c.state
	var orderFees int
	var unpaid int64
	for _, order := range append(rest, s.slotOf(first)) {
		o := s.orders.At(order)
		details := s.detailsOf(o)
		isSettled := o.State != holdfast.OrderCapturing && o.State != holdfast.OrderUnpaid && !s.isInvoiced(&details)
		c.require(isSettled && o.SoldAtMs == first.SoldAtMs && o.Kind == first.Kind, RuleBasket,
			"%s was not sold like %s, the first of its basket", s.idOf(o), s.idOf(first))
		if details.Quote.OrderFeeMinor > 0 {
			orderFees++
		}
		unpaid += details.Quote.TotalMinor
		for _, p := range s.paymentsFor(o, &details) {
			if p.IsAtSale {
				unpaid -= p.AmountMinor
			}
		}
	}
	c.require(orderFees <= 1 && unpaid == 0, RuleBasket, "the basket of %s has %d fees per order, and has not paid %d",
		s.idOf(first), orderFees, unpaid)
}
