package fsm

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file says whose money an order has, and adds up its payments and refunds. docs/concepts/money.md has the rules.

// A fund is money that one order, the payer, was paid. Exchanges carry it over, and refunds return it to where it came from.
type fund struct {
	payer  holdfast.OrderID
	method holdfast.PaymentMethod
	minor  int64
	// unbookedMinor was refunded from the payer's payment directly at the provider: see Machine.fundsToRefund.
	unbookedMinor int64
}

// worth returns the order's revenue, which is also the most that can still be refunded.
func (d *orderDetails) worth() int64 { return d.RemainingMinor + d.Kept.minor() }

// fundsOf returns the money that an order has, in the order in which it leaves: the latest payer's first.
func (s *state) fundsOf(o *orderRecord) (funds []fund) {
	if o.State == holdfast.OrderUnpaid {
		return nil
	}
	details := s.detailsOf(o)
	if own := s.ownFundOf(o, &details); own > 0 {
		funds = append(funds, fund{payer: s.idOf(o), method: s.methodOf(o, &details), minor: own})
	}
	for link := range s.links.Backward(details.Links) {
		if link.HeldMinor > 0 {
			funds = append(funds, fund{payer: link.Order, method: link.Method, minor: link.HeldMinor})
		}
	}
	return funds
}

// ownFundOf returns what an order still has of its own payments.
func (s *state) ownFundOf(o *orderRecord, details *orderDetails) int64 {
	return details.worth() - s.sumLinks(details).HeldMinor - s.invoiceDue(o, details)
}

// fundsToRefund is fundsOf with what the buyer has got back of each fund already, directly from the provider. A refund
// must take that first, because only the worker that refunds the same payment counts it and sends no money.
func (m *Machine) fundsToRefund(o *orderRecord) []fund {
	funds := m.state.fundsOf(o)
	for i, f := range funds {
		if m.findHold(f.payer.Hold()) == 0 { // its date is offloaded, which only a preview can meet
			continue
		}
		if payment := m.paymentOf(f.payer); payment != 0 {
			funds[i].unbookedMinor = m.state.unbookedRefundsOf(m.state.payments.At(payment))
		}
	}
	return funds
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

// areOnline reports whether the provider can refund all the funds.
func areOnline(funds []fund) bool {
	for _, f := range funds {
		if f.method != holdfast.Online {
			return false
		}
	}
	return true
}

// refundsOnline reports whether a refund of the order would need no staff, and no invoice is open.
func (s *state) refundsOnline(o *orderRecord) bool {
	return s.invoiceDue(o, new(s.detailsOf(o))) == 0 && areOnline(s.fundsOf(o))
}

// refundsWait reports whether a dispute keeps some of the order's money from being refunded.
func (s *state) refundsWait(o *orderRecord) bool {
	for link := range s.links.Backward(s.detailsOf(o).Links) {
		if link.RefundsWait && link.HeldMinor > 0 {
			return true
		}
	}
	return o.Payment != 0 && s.payments.At(o.Payment).refundsWait()
}

// payoutChoice is what the sender of a refund says about its money.
type payoutChoice struct {
	byStaff   bool // the sender pays out what staff have taken; otherwise that becomes due
	manual    bool // the sender pays out all of it
	method    holdfast.PaymentMethod
	reference string
}

// planPayouts returns the refunds that return funds. They have no order yet.
func (s *state) planPayouts(funds []fund, how payoutChoice) (refunds []refundRecord) {
	for _, f := range funds {
		r := refundRecord{Payer: f.payer, GrantedMs: s.wallMs, AmountMinor: f.minor, Method: f.method, Stage: refundDue}
		if how.manual && !f.method.IsManual() {
			r.Method = holdfast.ByBankTransfer
		}
		if how.byStaff && r.Method.IsManual() {
			r.Stage = refundPaid
			r.Method = cmp.Or(how.method, r.Method)
			r.Reference = newReference(how.reference)
		}
		refunds = append(refunds, r)
	}
	return refunds
}

// payoutViews describes the planned refunds of an order of the event e. It joins those that look the same.
func (m *Machine) payoutViews(e *event, refunds []refundRecord) (views []holdfast.Payout) {
	for _, r := range refunds {
		v := holdfast.Payout{Method: r.Method, AmountMinor: r.AmountMinor, State: holdfast.RefundIsPending}
		payersDate := e
		isChargedBack := false // the provider then refuses every refund, even of the rest
		if hold := m.findHold(r.Payer.Hold()); hold != 0 {
			payersDate = m.state.events[m.state.holds.At(hold).Event]
			payment := m.paymentOf(r.Payer)
			isChargedBack = payment != 0 && m.state.payments.At(payment).hasDispute(holdfast.DisputeLost)
		}
		switch {
		case r.Stage == refundPaid:
			v.State = holdfast.RefundIsPaid
		case r.waitsForStaff():
			v.State = holdfast.RefundIsDue
		case m.state.lacksAccount(payersDate), isChargedBack:
			v.State = holdfast.RefundHasFailed
		}
		if n := len(views); n > 0 && views[n-1].Method == v.Method && views[n-1].State == v.State {
			views[n-1].AmountMinor += v.AmountMinor
		} else {
			views = append(views, v)
		}
	}
	return views
}

// grantRefunds stores the planned refunds of an order, whose value must be lowered already, and gives them their numbers.
func (m *Machine) grantRefunds(order orderSlot, refunds []refundRecord, tickets ticketSet) {
	for i := range refunds {
		r := &refunds[i]
		r.Order = m.state.orderID(order)
		r.Tickets = tickets
		m.changeHeld(order, r.Payer, -r.AmountMinor)
		if r.Stage == refundPaid {
			m.markRefundPaid(m.paymentOf(r.Payer), r)
		} else {
			m.storeRefund(m.paymentOf(r.Payer), r)
		}
	}
}

// sendRefunds announces the granted refunds that staff have paid out, and asks the provider for those that are its task.
func (m *Machine) sendRefunds(refunds []refundRecord) {
	for _, r := range refunds {
		if r.Stage == refundPaid {
			m.announceRefund(&r, changeRefundPaid)
		}
		if payment := m.paymentOf(r.Payer); payment != 0 {
			m.enqueueRefund(payment)
			m.requireBalance(payment)
		}
	}
}

// paymentOf returns the slot of an order's payment at the provider, or 0.
func (m *Machine) paymentOf(id holdfast.OrderID) paymentSlot {
	return m.state.orders.At(m.orderSlot(id)).Payment
}

// exchangedOf returns what has gone from an order to those that replace its tickets.
func (s *state) exchangedOf(details *orderDetails) (minor int64) {
	if details.Exchanged == 0 {
		return 0
	}
	for _, entry := range s.entriesOf(details) {
		if entry.Kind == holdfast.LedgerExchange {
			minor += entry.AmountMinor
		}
	}
	return minor
}

// balanceOf adds up an order's money. refunds are its refundViews.
func (s *state) balanceOf(o *orderRecord, details *orderDetails, refunds []holdfast.Refund) holdfast.Balance {
	b := holdfast.Balance{TotalMinor: details.worth(), KeptMinor: details.Kept.minor(), PaidMinor: s.paidFor(o, details),
		CreditMinor: s.sumLinks(details).CreditMinor, DueMinor: s.invoiceDue(o, details),
		ExchangedMinor: s.exchangedOf(details)}
	if o.State == holdfast.OrderUnpaid {
		b.DueMinor = b.TotalMinor
	}
	for _, r := range refunds {
		switch r.State {
		case holdfast.RefundIsPaid:
			b.RefundedMinor += r.AmountMinor
		case holdfast.RefundIsPending, holdfast.RefundIsAtBank:
			b.RefundPendingMinor += r.AmountMinor
		case holdfast.RefundIsDue, holdfast.RefundIsOnHold:
			b.RefundDueMinor += r.AmountMinor
		case holdfast.RefundHasFailed:
			b.RefundFailedMinor += r.AmountMinor
		}
	}
	// Money leaves in no other way, which Check verifies against the disputes.
	b.ChargedBackMinor = b.PaidMinor + b.CreditMinor + b.DueMinor - b.TotalMinor - b.ExchangedMinor - b.RefundedMinor -
		b.OwedMinor()
	if o.Payment != 0 {
		b.ChargedBackMinor += s.payments.At(o.Payment).ChargebackLoss
	}
	return b
}

// statusOf returns the one word for an order.
func (s *state) statusOf(o *orderRecord, details *orderDetails, b *holdfast.Balance) holdfast.OrderStatus {
	switch {
	case b.RefundFailedMinor > 0:
		return holdfast.StatusRefundFailed
	case s.isDisputed(o):
		return holdfast.StatusDisputed
	case b.RefundDueMinor > 0:
		return holdfast.StatusRefundDue
	case b.RefundPendingMinor > 0:
		return holdfast.StatusRefundPending
	case o.State == holdfast.OrderUnpaid:
		return holdfast.StatusUnpaid
	case b.DueMinor > 0:
		return holdfast.StatusInvoiceOpen
	case o.State == holdfast.OrderCapturing:
		return holdfast.StatusCapturing
	case o.State == holdfast.OrderPaid:
		return holdfast.StatusPaid
	case o.State == holdfast.OrderExchanged:
		return holdfast.StatusExchanged
	case b.PaidMinor+b.CreditMinor == 0 && details.Quote.TotalMinor > 0:
		return holdfast.StatusCancelled
	}
	return holdfast.StatusRefunded
}
