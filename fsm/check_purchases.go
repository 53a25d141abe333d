package fsm

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// This file checks purchases: their orders, exchanged tickets and money (I8 and I15).

// checkPurchaseRecords checks the references between purchases and orders. It needs intact orders, so it does nothing
// after another violation.
func (c *checker) checkPurchaseRecords() {
	if len(c.found) > 0 {
		return
	}
	s := &c.state
	err := s.validatePurchases()
	if err == nil {
		err = s.validatePaymentNumbers()
	}
	if err != nil {
		c.require(false, RulePurchase, "%v", err)
		return
	}
	type counts struct{ orders, pending, cards, changes, credits, payments, charges, refunds, notes int }
	stored := counts{pending: s.pending.Len(), cards: s.cards.Len(), changes: s.changes.Len(), credits: s.credits.Len(),
		payments: s.orderPayments.Len(), charges: s.voucherCharges.Len(), refunds: s.refunds.Len(), notes: s.notes.Len()}
	var listed counts
	for _, o := range s.orders.All() {
		if o.Purchase != 0 {
			stored.orders++
		}
		details := s.detailsOf(o)
		listed.payments += len(s.orderPayments.Values(details.Payments))
		listed.charges += len(s.voucherCharges.Values(details.Charges))
	}
	for _, p := range s.purchases.All() {
		if p.Pending != 0 {
			listed.pending++
		}
		for change := range s.changes.Backward(p.Changes) {
			id := s.orderID(change.Order)
			c.require(c.findPerson(id.Hold()) == 0, RulePerson, "%s has a buyer beside that of its purchase", id)
		}
		listed.notes += len(s.notes.Values(p.Notes))
		listed.cards += len(s.cards.Values(p.OtherCards))
		listed.changes += len(s.changes.Values(p.Changes))
		listed.credits += len(s.credits.Values(p.Credits))
		listed.refunds += len(s.refunds.Values(p.Refunds))
	}
	listed.orders = s.purchases.Len() + listed.changes
	for _, p := range s.payments.All() {
		listed.refunds += len(s.refunds.Values(p.Refunds))
	}
	c.require(listed == stored, RuleIndex, "the purchases list %+v, but %+v are stored", listed, stored)
}

// checkPurchases needs intact records, so it does nothing after another violation.
func (c *checker) checkPurchases() {
	if len(c.found) > 0 {
		return
	}
	for slot, o := range c.state.orders.All() {
		details := c.state.detailsOf(o)
		c.checkExchangesOf(o, &details)
		c.checkFundsOf(o, &details)
		if c.state.purchaseOf(o).First == slot {
			c.checkMoneyOfPurchase(o)
		}
	}
}

// checkExchangesOf checks that each exchanged ticket of an order has one successor, that the successors have got what
// has left its ledger, and that it has the fee per order only if it carries it for the purchase.
func (c *checker) checkExchangesOf(o *orderRecord, details *orderDetails) {
	s := &c.state
	id := s.idOf(o)
	p := s.purchaseOf(o)
	replaced := noTickets
	passedMinor := int64(0)
	for made := range s.changes.Backward(p.Changes) {
		if made.Origin == s.slotOf(o) && !made.IsOfBasket {
			c.require(!replaced.overlaps(made.Tickets), RulePurchase, "a ticket of %s has two successors", id)
			replaced.add(made.Tickets)
			passedMinor += s.creditOf(s.orders.At(made.Order))
		}
	}
	if replaced != details.Exchanged || !replaced.without(details.Returned).isEmpty() || replaced.overlaps(details.ForResale.with(details.Refunded)) {
		c.require(false, RulePurchase, "%s has exchanged the tickets %b, but has successors for %b", id, details.Exchanged, replaced)
	}
	if given := s.exchangedOf(details); given != passedMinor {
		c.require(false, RuleMoney, "%s has given %d in exchanges, but its successors have got %d", id, given, passedMinor)
	}
	if details.FeeStays && (!s.openTickets(o).isEmpty() || s.endsPurchase(o, nil)) {
		c.require(false, RuleMoney, "the fee per order of %s waits for the tickets of other orders, but should not", id)
	}
	if details.Quote.OrderFeeMinor > 0 && (!s.openTickets(o).isEmpty() || details.FeeStays) && p.FeeOrder != s.slotOf(o) {
		c.require(false, RuleMoney, "%s has the fee per order, which %s carries", id, s.orderID(p.FeeOrder))
	}
}

// checkFundsOf checks that no part of an order's money is negative, and that all it was paid is somewhere: with itself
// or a later order, in a refund, or charged back.
func (c *checker) checkFundsOf(o *orderRecord, details *orderDetails) {
	s := &c.state
	b := s.balanceOf(o, details, s.refundViews(o))
	own := s.ownFundOf(o, details)
	if min(b.PaidMinor, b.DueMinor, b.ChargedBackMinor, own) < 0 {
		c.require(false, RuleMoney, "%s has the balance %+v", s.idOf(o), b)
	}
	for credit := range s.creditsOf(o) {
		if min(credit.HeldMinor, credit.ChargedBackMinor) < 0 || credit.HeldMinor+credit.ChargedBackMinor > credit.CreditMinor {
			c.require(false, RuleMoney, "%s has the credit %+v", s.idOf(o), *credit)
		}
	}
	if _, vouchers := s.paidByVouchers(details); vouchers > 0 || s.isInvoiced(details) {
		left := own + s.heldFrom(s.slotOf(o))
		for _, source := range s.refundSources(s.slotOf(o), nil) {
			c.require(source.minor >= 0, RuleMoney, "more than payment %d of %s has gone back", source.number, s.idOf(o))
			left -= source.minor
		}
		c.require(left == 0, RuleMoney, "the payments of %s differ from its funds by %d", s.idOf(o), left)
	}
	found := s.heldFrom(s.slotOf(o))
	if o.State != holdfast.OrderUnpaid {
		found += own
	}
	for r := range s.refunds.Backward(s.purchaseOf(o).Refunds) {
		if r.Payer == s.slotOf(o) && r.Stage != refundOffset && r.Stage != refundVoid {
			found += r.AmountMinor
		}
	}
	if o.Payment != 0 {
		found += s.payments.At(o.Payment).ChargedBack - s.payments.At(o.Payment).ChargebackLoss
	}
	if paid := s.paidFor(o, details); found != paid {
		c.require(false, RuleMoney, "%s was paid %d, but its purchase accounts for %d", s.idOf(o), paid, found)
	}
}

// checkMoneyOfPurchase checks the equation of a whole purchase, in which the exchanges cancel out:
//
//	paid + due + chargeback loss = total + refunded + refunds owed + charged back
func (c *checker) checkMoneyOfPurchase(first *orderRecord) {
	s := &c.state
	var in, out int64
	for _, order := range s.ordersOfPurchase(first) {
		o := s.orders.At(order)
		b := s.balanceOf(o, new(s.detailsOf(o)), s.refundViews(o))
		in += b.PaidMinor + b.DueMinor
		out += b.TotalMinor + b.RefundedMinor + b.OwedMinor()
		if o.Payment != 0 {
			in += s.payments.At(o.Payment).ChargebackLoss
			out += s.payments.At(o.Payment).ChargedBack
		}
	}
	if in != out {
		c.require(false, RuleMoney, "the purchase %s has got %d, but accounts for %d", s.idOf(first), in, out)
	}
}
