package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file lists what bank transfers can pay, and what goes back by bank transfer.

func answerPayables(sv *StateView, c *query.Call, q query.PayablesRequest, send func([]query.Payable) error) error {
	s := &sv.state
	payables := func(yield func(query.Payable) bool) {
		for slot, o := range s.ordersOf(sv.event(c.Event)) {
			isAsked := s.orderID(slot) == q.Order
			if q.Order == (holdfast.OrderID{}) {
				isAsked = s.isInvoiced(new(s.detailsOf(o))) || s.hasManualPayments(o)
			}
			if isAsked && !yield(s.payableOf(slot)) {
				return
			}
		}
	}
	size := func(p query.Payable) int { return 1<<10 + len(p.Person) + 256*(len(p.Payments)+len(p.Refunds)) }
	return query.InPages(payables, 512<<10, size, send)
}

// hasManualPayments reports whether staff have recorded a payment for any order of an order's purchase.
func (s *state) hasManualPayments(o *orderRecord) bool {
	if s.purchaseOf(o).Changes == 0 {
		return len(s.manualPaymentsOf(o)) > 0
	}
	return slices.ContainsFunc(s.ordersOfPurchase(o), func(order orderSlot) bool { return len(s.manualPaymentsOf(s.orders.At(order))) > 0 })
}

func (s *state) payableOf(slot orderSlot) query.Payable {
	o := s.orders.At(slot)
	e := s.eventOf(o)
	details := s.detailsOf(o)
	seller := sellerOf(e.spec)
	p := query.Payable{Order: s.orderID(slot), Code: o.Code, Currency: e.spec.Currency, DueMinor: s.invoiceDue(o, &details),
		AwaitsCard: o.awaitsCard(), PayTo: seller.PayTo, Seller: seller.Name, Payments: s.paymentViews(o, &details),
		Buyer: s.orderID(slot).Hold(), Person: s.buyerOf(o)}
	if o.Purchase != 0 {
		p.Buyer = s.orderID(s.purchaseOf(o).First).Hold()
	}
	if s.isInvoiced(&details) {
		p.Reference = e.receiptNumber(o.Receipt)
	}
	if first := e.letterheadFor(o.Receipt).Seller.PayTo; first != p.PayTo {
		p.FirstPayTo = first
	}
	for _, r := range s.refundsOf(o) {
		if r.Method != holdfast.ByBankTransfer {
			continue
		}
		refund := query.BankRefund{Number: r.Number, State: s.refundState(&r, s.paymentOf(r.Payer)), AmountMinor: r.AmountMinor,
			GrantedAt: holdfast.WallTime(r.GrantedMs), Payer: s.orderID(r.Payer)}
		if r.Payment != 0 {
			payer := s.orders.At(r.Payer)
			refund.Entry = s.paymentsFor(payer, new(s.detailsOf(payer)))[r.Payment-1].BankEntry
		}
		p.Refunds = append(p.Refunds, refund)
	}
	return p
}

// awaitsCard reports whether the order's first payment may still come or go.
func (o *orderRecord) awaitsCard() bool {
	return o.State == holdfast.OrderCapturing || o.State == holdfast.OrderUnpaid
}
