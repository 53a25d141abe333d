package fsm

import (
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file says whose money each order of a purchase has. docs/concepts/money.md has the rules.

// A fund is money that one order, the payer, was paid. Exchanges carry it over, and refunds return it to where it came from.
type fund struct {
	payer orderSlot
	minor int64
	// unbookedMinor is what the buyer has got back of the payer's payment already, directly from the provider. A refund
	// must take that first, because only the worker that refunds the same payment counts it and sends no money.
	unbookedMinor int64
}

// creditRecord is a fund that an exchange or a basket has brought to a later order. What an order has of its own payments needs no
// record, because it follows from the order's value.
//
// A purchase has at most one for each pair of orders. HeldMinor and ChargedBackMinor add up to at most CreditMinor.
type creditRecord struct {
	CreditMinor      int64 // what Order has got of the payments of Payer; it never changes
	HeldMinor        int64 // what it still has of that
	ChargedBackMinor int64 // what chargebacks have taken of that, and not given back
	Order, Payer     orderSlot
}

// creditsOf yields the credits that an order has got, the latest payer's first.
func (s *state) creditsOf(o *orderRecord) iter.Seq[*creditRecord] {
	return func(yield func(*creditRecord) bool) {
		for c := range s.credits.Backward(s.purchaseOf(o).Credits) {
			if c.Order == s.slotOf(o) && !yield(c) {
				return
			}
		}
	}
}

// creditsFrom returns copies of the credits that later orders have got of an order's payments, oldest first. payer may be 0.
func (s *state) creditsFrom(payer orderSlot) []creditRecord {
	if payer == 0 {
		return nil
	}
	all := s.credits.Values(s.purchaseOf(s.orders.At(payer)).Credits)
	return slices.DeleteFunc(all, func(c creditRecord) bool { return c.Payer != payer })
}

// creditOf returns what an order has got of other orders' payments: for the tickets that it replaces, or in a basket.
func (s *state) creditOf(o *orderRecord) (minor int64) {
	for c := range s.creditsOf(o) {
		minor += c.CreditMinor
	}
	return minor
}

// heldBy returns what an order still has of the payments of earlier orders.
func (s *state) heldBy(o *orderRecord) (minor int64) {
	for c := range s.creditsOf(o) {
		minor += c.HeldMinor
	}
	return minor
}

// heldFrom returns what later orders still have of an order's payments.
func (s *state) heldFrom(payer orderSlot) (minor int64) {
	for _, c := range s.creditsFrom(payer) {
		minor += c.HeldMinor
	}
	return minor
}

// ownFundOf returns what an order still has of its own payments.
func (s *state) ownFundOf(o *orderRecord, details *orderDetails) int64 {
	return details.worth() - s.heldBy(o) - s.invoiceDue(o, details)
}

// fundsOf returns the money that an order has, in the order in which it leaves: the latest payer's first.
func (s *state) fundsOf(o *orderRecord) (funds []fund) {
	if o.State == holdfast.OrderUnpaid {
		return nil
	}
	if own := s.ownFundOf(o, new(s.detailsOf(o))); own > 0 {
		funds = append(funds, s.newFund(s.slotOf(o), own))
	}
	for c := range s.creditsOf(o) {
		if c.HeldMinor > 0 {
			funds = append(funds, s.newFund(c.Payer, c.HeldMinor))
		}
	}
	return funds
}

func (s *state) newFund(payer orderSlot, minor int64) fund {
	o := s.orders.At(payer)
	f := fund{payer: payer, minor: minor}
	if o.Payment != 0 {
		f.unbookedMinor = s.unbookedRefundsOf(s.payments.At(o.Payment))
	}
	return f
}

// paymentOf returns the slot of an order's payment at the provider, or 0.
func (s *state) paymentOf(order orderSlot) paymentSlot { return s.orders.At(order).Payment }

// editCredit returns the credit that an order has got of a payer, for writing. It must exist.
func (m *Machine) editCredit(order, payer orderSlot) *creditRecord {
	isWanted := func(c *creditRecord) bool { return c.Order == order && c.Payer == payer }
	credit := m.state.credits.Edit(m.editPurchase(order).Credits, isWanted)
	m.orderChanged(payer) // the ledger of its payment shows the credit
	return credit
}

// passFunds gives funds of an order to a new one that replaces its tickets.
func (m *Machine) passFunds(from, to orderSlot, funds []fund) {
	for _, f := range slices.Backward(funds) {
		m.changeHeld(from, f.payer, -f.minor)
		credit := creditRecord{CreditMinor: f.minor, HeldMinor: f.minor, Order: to, Payer: f.payer}
		m.state.credits.Append(&m.editPurchase(to).Credits, credit)
	}
}

// changeHeld changes what an order has of a payer's money. An order's own fund follows from its value.
func (m *Machine) changeHeld(order, payer orderSlot, minor int64) {
	if order != payer {
		m.editCredit(order, payer).HeldMinor += minor
	}
}

// unbookedRefundsOf returns what the provider has refunded of a payment beyond the refunds that the shard has granted.
func (s *state) unbookedRefundsOf(p *paymentRecord) int64 {
	if p.ReportedRefunds == 0 {
		return 0
	}
	l := s.ledgerOf(p)
	return max(p.ReportedRefunds-(l.Refunded-l.ManuallyRefunded)-l.Owed, 0)
}

// takeFunds returns parts of the first funds that add up to an amount. It begins with their unbooked refunds, unless staff
// pay the amount out: that money really leaves, so it takes those last.
func takeFunds(funds []fund, minor int64, isPaidOut bool) (taken []fund) {
	first := make([]int64, len(funds))
	for i, f := range funds {
		preferred := min(f.unbookedMinor, f.minor)
		if isPaidOut {
			preferred = f.minor - preferred
		}
		first[i] = min(preferred, minor)
		minor -= first[i]
	}
	for i, f := range funds {
		more := min(f.minor-first[i], minor)
		minor -= more
		f.minor = first[i] + more
		if f.minor > 0 {
			taken = append(taken, f)
		}
	}
	return taken
}

// areOnline reports whether all the funds can go back without staff: through the provider, or as vouchers.
func (s *state) areOnline(funds []fund) bool {
	return !slices.ContainsFunc(funds, func(f fund) bool {
		return s.paymentOf(f.payer) == 0 && s.orders.At(f.payer).Kind != holdfast.SoldByVoucher
	})
}
