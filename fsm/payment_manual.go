package fsm

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the commands for money that staff take after a sale: the parts of an invoice, money that was not due, and
// corrections.

func init() {
	handle((*Machine).recordPayment, nil)
	handle((*Machine).correctPayment, nil)
	handle((*Machine).cancelInvoice, nil)
}

// announceBankDetails emails the customers with open invoices if an event's next description names another account.
func (m *Machine) announceBankDetails(e *event, next *eventspec.Spec) {
	if next.Seller.PayTo == e.spec.Seller.PayTo || next.Seller.PayTo == "" || m.state.clusterVersion < 2 {
		return
	}
	for _, order := range slices.Sorted(maps.Keys(e.problems.invoices)) {
		m.emailBuyer(order, unlisted(holdfast.NotificationBankDetailsChanged, 0).of(noTickets, 0))
	}
}

// findOpenInvoice returns the slot of an order whose invoice is open, and what is due.
func (m *Machine) findOpenInvoice(
	event holdfast.EventID, id holdfast.OrderID,
) (order orderSlot, due int64, _ holdfast.Outcome) {
	_, slot, outcome := m.findOrder(event, id)
	if outcome != holdfast.OK {
		return 0, 0, outcome
	}
	order = m.state.holds.At(slot).Order
	o := m.state.orders.At(order)
	due = m.state.invoiceDue(o, new(m.state.detailsOf(o)))
	if due == 0 {
		return 0, 0, holdfast.InvoiceNotOpen
	}
	return order, due, holdfast.OK
}

// surplusMinorMax keeps sums of money far from an overflow.
const surplusMinorMax = 1 << 40

// recordPayment records money that has arrived for an order. What is not due becomes a refund.
func (m *Machine) recordPayment(c *command.RecordPayment) holdfast.Outcome {
	s := &m.state
	switch x := m.findBankTransfer(c.Event, c.Order); {
	case x == nil:
	case x.Transfer.hasEntry(c.BankEntry):
		return holdfast.OK
	case !m.isSold(x.Hold):
		return m.receiveBankTransfer(m.event(c.Event), x, c)
	}
	e, slot, outcome := m.findOrder(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	order := s.holds.At(slot).Order
	o := s.orders.At(order)
	details := s.detailsOf(o)
	earlier := s.paymentsFor(o, &details)
	due := s.invoiceDue(o, &details)
	p := newManualPayment(c, due)
	paid := p.AmountMinor - p.SurplusMinor
	settles := paid > 0 && paid == due
	switch {
	case p.isFromStatement() && slices.ContainsFunc(earlier, func(x orderPayment) bool { return x.BankEntry == p.BankEntry }):
		return holdfast.OK
	case p.AmountMinor == 0, due == 0 && !c.EvenIfPaid:
		return holdfast.InvoiceNotOpen
	case o.awaitsCard():
		return holdfast.OrderNotPaid
	case e.isWrongAmount(c, &p, due), p.SurplusMinor > 0 && s.clusterVersion < 2:
		return holdfast.AmountMismatch
	case !settles && len(earlier) >= s.limits.PaymentsPerOrderMax:
		return holdfast.LedgerFull
	}

	m.addManualPayment(order, p)
	switch {
	case settles:
		m.record(order, changeInvoicePaid.of(noTickets, p.AmountMinor))
	case paid > 0:
		m.record(order, changeInvoicePartPaid.of(noTickets, paid))
	default:
		m.addHistory(order, historyRecord{Kind: holdfast.HistoryPaymentRecorded, AmountMinor: p.AmountMinor})
	}
	m.refundSurplus(order, uint16(len(earlier)+1), &p)
	return holdfast.OK
}

// newManualPayment returns the payment that a command records while an amount is due.
func newManualPayment(c *command.RecordPayment, due int64) orderPayment {
	p := orderPayment{AmountMinor: cmp.Or(c.AmountMinor, due), Method: cmp.Or(c.Method, holdfast.ByBankTransfer),
		Reference: newReference(c.Reference), BankEntry: c.BankEntry, BookedMs: c.BookedMs, IsReturnedRefund: c.IsReturnedRefund,
		HasPayer: !c.Payer.IsZero()}
	p.SurplusMinor = max(p.AmountMinor-due, 0)
	if c.IsReturnedRefund {
		p.SurplusMinor = p.AmountMinor
	}
	return p
}

func (e *event) isWrongAmount(c *command.RecordPayment, p *orderPayment, due int64) bool {
	currency, _ := e.spec.Currency.Rule()
	isMistyped := !p.isFromStatement() && p.AmountMinor != due && p.AmountMinor%currency.ChargeStep != 0
	return isMistyped || c.ExpectedDueMinor != 0 && c.ExpectedDueMinor != due || p.SurplusMinor > surplusMinorMax
}

// refundSurplus makes the refund due for what an order's payment has beyond what was due, if anything.
func (m *Machine) refundSurplus(order orderSlot, number uint16, p *orderPayment) {
	if p.SurplusMinor == 0 {
		return
	}
	refunds := []refundRecord{{Payer: order, Payment: number, GrantedMs: m.state.wallMs, AmountMinor: p.SurplusMinor,
		Method: p.Method, Stage: refundDue, IsSurplus: true}}
	m.grantRefunds(order, refunds, noTickets)
	m.record(order, refundGranted(noTickets, p.SurplusMinor, refunds))
	m.emailRefunds(refunds)
}

// addManualPayment stores a payment with the current time and author.
func (m *Machine) addManualPayment(order orderSlot, p orderPayment) {
	p.Cashier = m.state.cashierNumber(m.state.dateOf(order), m.author)
	m.storeManualPayment(order, p)
}

// storeManualPayment stores a payment that has its cashier, with the current time.
func (m *Machine) storeManualPayment(order orderSlot, p orderPayment) {
	e := m.state.dateOf(order)
	p.AtMs = m.state.wallMs
	o := m.state.orders.At(order)
	for _, moved := range p.reclassifications(m.state.tenderBeforePayment(o, m.state.manualPaymentsOf(o))) {
		m.state.indexReclassification(&m.state.orderIndex, e, order, moved)
	}
	m.state.orderPayments.Append(&m.editDetails(order).Payments, p)
	m.updateAttention(order)
}

// correctPayment reverses a payment that staff have taken and, unless the money never came, records it again.
func (m *Machine) correctPayment(c *command.CorrectPayment) holdfast.Outcome {
	if x := m.findBankTransfer(c.Event, c.Order); x != nil && !m.isSold(x.Hold) {
		return m.reversePart(m.event(c.Event), x, c)
	}
	_, slot, outcome := m.findOrder(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	order := m.state.holds.At(slot).Order
	o := m.state.orders.At(order)
	details := m.state.detailsOf(o)
	all := m.state.paymentViews(o, &details)
	if c.Payment == 0 || int(c.Payment) > len(all) || !all[c.Payment-1].CanBeCorrected() {
		return holdfast.PaymentFixed
	}
	payments := m.state.paymentsFor(o, &details)
	wrong := payments[c.Payment-1]
	original := originalOf(payments, c.Payment)
	switch {
	case c.Method == 0 && !m.state.canTakeBack(o, &details, &wrong, original):
		return holdfast.PaymentFixed
	case wrong.Method == c.Method:
		return holdfast.OK
	case len(all)+2 > m.state.limits.PaymentsPerOrderMax:
		return holdfast.LedgerFull
	}
	for _, r := range m.state.refundsOf(o) {
		if r.IsSurplus && r.Payment == original && r.Stage == refundDue {
			r.Method = cmp.Or(c.Method, r.Method)
			if c.Method == 0 {
				r.Stage = refundVoid
			}
			m.storeRefund(0, &r)
		}
	}
	m.addManualPayment(order, orderPayment{AmountMinor: -wrong.AmountMinor, SurplusMinor: -wrong.SurplusMinor, Method: wrong.Method,
		Corrects: c.Payment})
	if c.Method != 0 {
		right := wrong
		right.Method = c.Method
		right.Corrects = c.Payment
		right.IsAtSale = false
		m.addManualPayment(order, right)
	}
	m.record(order, changePaymentCorrected.of(noTickets, wrong.AmountMinor))
	if c.Method == 0 && wrong.AmountMinor > wrong.SurplusMinor {
		m.emailBuyer(order, unlisted(holdfast.NotificationPaymentReversed, itemized).of(noTickets, wrong.AmountMinor))
	}
	return holdfast.OK
}

// canTakeBack reports whether staff can say that a payment never came: it was made after the sale, and none of its money
// can have left. original is its number before any correction.
func (s *state) canTakeBack(o *orderRecord, details *orderDetails, p *orderPayment, original uint16) bool {
	paysInvoice := s.isInvoiced(details) && p.AmountMinor > p.SurplusMinor
	hasPassedMoneyOn := !details.Exchanged.isEmpty() || s.hasDetachedGames(o)
	if !paysInvoice && p.SurplusMinor == 0 || paysInvoice && hasPassedMoneyOn {
		return false
	}
	return !slices.ContainsFunc(s.refundsOf(o), func(r refundRecord) bool {
		if r.IsSurplus {
			return r.Payment == original && r.Stage == refundPaid
		}
		return paysInvoice
	})
}

// cancelInvoice takes back the revenue of an order whose invoice will not be paid, and puts its seats back on sale.
func (m *Machine) cancelInvoice(c *command.CancelInvoice) holdfast.Outcome {
	order, due, outcome := m.findOpenInvoice(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	o := *m.state.orders.At(order)
	value := m.state.valueOf(&o)
	if used, _ := m.state.usedTickets(&o); used.overlaps(value.open) && !c.EvenIfUsed {
		return holdfast.TicketUsed
	}
	refunds := m.state.planPayouts(m.state.fundsOf(&o), payoutChoice{withDonation: true}, nil)
	worth := value.remaining + value.kept.minor() + value.donation
	entry := m.state.newEntry(order, holdfast.LedgerInvoiceCancelled, worth, &value, &orderValue{})
	entry.setTenders(refunds, holdfast.TenderInvoice)
	m.book(order, entry)
	m.setValue(order, &orderValue{})
	m.grantRefunds(order, refunds, noTickets)
	m.cancelOrder(o.Hold)
	m.record(order, changeInvoiceCancelled.of(value.open, due))
	return holdfast.OK
}
