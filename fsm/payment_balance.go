package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file pays out refunds, and adds up an order's payments and refunds. docs/concepts/money.md has the rules.

// worth returns the order's revenue with its donation, which is also the most that can still go back.
func (d *orderDetails) worth() int64 { return d.RemainingMinor + d.Kept.minor() + d.DonationMinor }

// refundsOnline reports whether a refund of the order would need no staff, and no invoice is open.
func (s *state) refundsOnline(o *orderRecord) bool {
	return o.Kind != holdfast.SoldElsewhere && s.invoiceDue(o, new(s.detailsOf(o))) == 0 && s.areOnline(s.fundsOf(o))
}

// refundsWait reports whether a dispute keeps some of the order's money from being refunded.
func (s *state) refundsWait(o *orderRecord) bool {
	for c := range s.creditsOf(o) {
		if payment := s.paymentOf(c.Payer); payment != 0 && c.HeldMinor > 0 && s.payments.At(payment).refundsWait() {
			return true
		}
	}
	return o.Payment != 0 && s.payments.At(o.Payment).refundsWait()
}

// payoutChoice is what the sender of a refund says about its money.
type payoutChoice struct {
	byStaff   bool // the sender pays out what staff have taken; otherwise that becomes due
	manual    bool // the sender pays out all of it
	asCredit  bool // the buyer wants credit; what cannot be that goes back as money
	method    holdfast.PaymentMethod
	reference string

	withDonation bool // the money of a donation goes back too
}

// planPayouts returns the refunds that return funds. They have no order yet. planned are those of the same command so far.
func (s *state) planPayouts(funds []fund, how payoutChoice, planned []refundRecord) (refunds []refundRecord) {
	for _, f := range funds {
		for _, source := range s.splitFund(f, how.withDonation, planned) {
			r := refundRecord{Payer: f.payer, Payment: source.number, GrantedMs: s.wallMs, AmountMinor: source.minor,
				Method: source.method, Stage: refundDue}
			if how.asCredit && s.mayGiveCredit(f) {
				r.Method = holdfast.ByVoucher
			}
			if r.Method == holdfast.ByVoucher { // staff do not turn a voucher into cash
				r.Stage = refundPaid
			} else if how.manual && !r.Method.IsManual() {
				r.Method = holdfast.ByBankTransfer
			}
			joinsPayoutFile := source.isFromStatement && !how.manual // the statement has the payer's account
			if how.byStaff && r.Method.IsManual() && !joinsPayoutFile {
				r.Stage = refundPaid
				r.Method = cmp.Or(how.method, r.Method)
				r.Reference = newReference(how.reference)
			}
			refunds = append(refunds, r)
		}
	}
	return refunds
}

// payoutViews describes planned refunds. It joins those that look the same.
func (s *state) payoutViews(refunds []refundRecord) (views []holdfast.Payout) {
	for _, r := range refunds {
		v := holdfast.Payout{Method: r.Method, AmountMinor: r.AmountMinor, State: holdfast.RefundIsPending}
		payer := s.orders.At(r.Payer)
		// The provider then refuses every refund, even of the rest.
		isChargedBack := payer.Payment != 0 && s.payments.At(payer.Payment).hasDispute(holdfast.DisputeLost)
		switch {
		case r.Stage == refundPaid:
			v.State = holdfast.RefundIsPaid
		case r.waitsForStaff():
			v.State = holdfast.RefundIsDue
		case s.lacksAccount(s.eventOf(payer)), isChargedBack:
			v.State = holdfast.RefundHasFailed
		}
		if at := slices.IndexFunc(views, func(p holdfast.Payout) bool { return p.Method == v.Method && p.State == v.State }); at >= 0 {
			views[at].AmountMinor += v.AmountMinor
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
		r.Order = order
		r.Tickets = tickets
		r.GrantedAs = r.tender()
		m.changeHeld(order, r.Payer, -r.AmountMinor)
		if r.Stage == refundPaid {
			m.markRefundPaid(m.state.paymentOf(r.Payer), r)
		} else {
			m.storeRefund(m.state.paymentOf(r.Payer), r)
		}
	}
}

// sendRefunds emails granted refunds, records those that staff have paid out, and asks the provider for those that are its task.
func (m *Machine) sendRefunds(refunds []refundRecord) {
	m.emailRefunds(refunds)
	for _, r := range refunds {
		if r.Stage == refundPaid {
			m.announceRefund(&r, changeRefundPaid.withoutEmail())
		}
		if payment := m.state.paymentOf(r.Payer); payment != 0 {
			m.enqueueRefund(payment)
			m.requireBalance(payment)
		}
	}
}

// exchangedOf returns what has gone from an order to those that replace its tickets, or single games of them.
func (s *state) exchangedOf(details *orderDetails) (minor int64) {
	for slot := details.NewestEntry; slot != 0; slot = s.entries.At(slot).Older {
		if entry := s.entries.At(slot); entry.Kind == holdfast.LedgerExchange {
			minor += entry.AmountMinor
		}
	}
	return minor
}

// balanceOf adds up an order's money. refunds are its refundViews.
func (s *state) balanceOf(o *orderRecord, details *orderDetails, refunds []holdfast.Refund) holdfast.Balance {
	b := holdfast.Balance{TotalMinor: details.worth(), KeptMinor: details.Kept.minor(), PaidMinor: s.paidFor(o, details) + s.paidThroughBasket(o),
		DonationMinor: details.DonationMinor, CreditMinor: s.exchangeCreditOf(o), DueMinor: s.invoiceDue(o, details),
		ExchangedMinor: s.exchangedOf(details), UnassignedMinor: details.UnassignedMinor}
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
	case s.methodOf(o, details) == 0 && s.creditOf(o) == 0 && details.Quote.TotalMinor > 0:
		return holdfast.StatusCancelled
	}
	return holdfast.StatusRefunded
}
