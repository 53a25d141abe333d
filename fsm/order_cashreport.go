package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// This file has the cash report: what each cashier has taken and paid out.

// CashReport adds up what each cashier has sold, collected and paid out for an event, which must exist, from fromMs until
// before untilMs on the wall clock.
func (sv *StateView) CashReport(id holdfast.EventID, fromMs, untilMs int64) (all view.CashReport) {
	s := &sv.state
	e := sv.event(id)
	add := func(atMs int64, total view.CashierTotal) {
		total.Currency = e.spec.Currency
		if atMs >= fromMs && atMs < untilMs {
			all.Add(total)
		}
	}
	addPayouts := func(refunds []refundRecord) {
		for _, r := range refunds {
			if r.isPaidOut() && r.Method.IsManual() {
				add(r.PaidMs, view.CashierTotal{Cashier: e.cashier(r.Cashier), By: r.Method.String(), RefundedMinor: r.AmountMinor})
			}
		}
	}
	for _, o := range s.ordersOf(e) {
		details := s.detailsOf(o)
		if o.Kind.ByStaff() {
			s.addSaleToCashReport(o, &details, add)
		}
		s.addPaymentsToCashReport(o, &details, add)
		addPayouts(s.refundsOf(o))
	}
	for _, p := range s.paymentsOf(e) {
		addPayouts(s.refunds.Values(p.Refunds))
	}
	e.addPartsToCashReport(add)
	return all
}

// addPartsToCashReport calls add for the money of transfers that was too little: when it came, and when it was reversed or
// became a payment of its order.
func (e *event) addPartsToCashReport(add func(atMs int64, total view.CashierTotal)) {
	for _, x := range e.Expected {
		if x.isLink() {
			continue
		}
		for _, p := range x.Transfer.Parts {
			total := view.CashierTotal{Cashier: e.cashier(p.Cashier), By: holdfast.ByBankTransfer.String(), CollectedMinor: p.AmountMinor}
			add(p.AtMs, total)
			if p.LeftMs != 0 {
				total.CollectedMinor = -p.AmountMinor
				add(p.LeftMs, total)
			}
		}
	}
}

// addSaleToCashReport calls add for an order that staff have sold, with the time at which it counts.
func (s *state) addSaleToCashReport(o *orderRecord, details *orderDetails, add func(atMs int64, total view.CashierTotal)) {
	e := s.eventOf(o)
	counts := s.countsOfSale(o, new(s.saleEntry(o, details)))
	sale := view.CashierTotal{Cashier: e.cashier(o.Cashier), By: o.Kind.String(), Orders: int(counts.Orders),
		Tickets: int(counts.Tickets), SoldMinor: s.tendersOfSale(o, details)[o.tenderAtSale()]}
	if minor := s.voucherShareOf(o, details); minor == details.Quote.TotalMinor && minor > 0 {
		sale.By = holdfast.ByVoucher.String()
		sale.SoldMinor = minor
	} else if minor > 0 {
		add(o.SoldAtMs, view.CashierTotal{Cashier: sale.Cashier, By: holdfast.ByVoucher.String(), SoldMinor: minor})
	}
	add(o.SoldAtMs, sale)
	for _, entry := range s.entriesOf(details) {
		if unpaid := entry.Tenders[holdfast.TenderInvoice]; unpaid > 0 {
			add(entry.AtMs, view.CashierTotal{Cashier: sale.Cashier, By: sale.By, RefundedMinor: unpaid})
		}
	}
}

// addPaymentsToCashReport calls add for each payment after an order's sale, and for each correction.
func (s *state) addPaymentsToCashReport(o *orderRecord, details *orderDetails, add func(atMs int64, total view.CashierTotal)) {
	if details.Payments == 0 {
		return
	}
	payments := s.paymentsFor(o, details)
	for i, p := range payments {
		if p.IsAtSale {
			continue
		}
		total := view.CashierTotal{By: p.Method.String(), CollectedMinor: p.AmountMinor}
		if p.Corrects != 0 {
			total = view.CashierTotal{By: p.Method.String(), CorrectedMinor: p.AmountMinor}
		}
		taken := payments[originalOf(payments, uint16(i+1))-1] // the money is in that cashier's drawer, since that day
		total.Cashier = s.eventOf(o).cashier(taken.Cashier)
		add(taken.AtMs, total)
	}
}

// cashReportOf returns the event in whose cash report a payout counts. order may be 0.
func (m *Machine) cashReportOf(payment paymentSlot, order orderSlot) *event {
	if order == 0 {
		return m.state.events[m.state.payments.At(payment).Event]
	}
	return m.state.eventOf(m.state.orders.At(order))
}
