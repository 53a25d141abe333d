package refmodel

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// This file notes how the money of a credit note goes back: see "Revenue by payment method" in docs/concepts/money.md.

type byTender map[holdfast.Tender]int64

var tenderOfMethod = map[holdfast.PaymentMethod]holdfast.Tender{holdfast.InCash: holdfast.TenderCash,
	holdfast.ByCard: holdfast.TenderCard, holdfast.ByBankTransfer: holdfast.TenderTransfer}

// noteTenders says how the order's latest entry is settled: by refunds that were just granted, and by an amount of another
// tender.
func (o *modelOrder) noteTenders(refunds []*modelRefund, other holdfast.Tender, amount int64) {
	if amount+sumOf(refunds) == 0 {
		return
	}
	parts := byTender{other: -amount}
	for _, r := range refunds {
		switch {
		case r.State == holdfast.RefundIsPaid:
			r.grantedAs = tenderOfMethod[r.Method]
		case r.payment == nil:
			r.grantedAs = holdfast.TenderRefundDue
		}
		parts[r.grantedAs] -= r.AmountMinor
	}
	if o.tenders == nil {
		o.tenders = map[int]byTender{}
	}
	o.tenders[len(o.entries)-1] = parts
}
