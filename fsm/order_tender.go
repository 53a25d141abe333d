package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file divides revenue by payment method, for receipts, the ledger and the reports.
//
// A ledger entry is divided as its money moves at that moment: see tendersOf. Money that moves later is a reclassification,
// with a time of its own. Neither ever changes, so a closed month stays as it is. Together they equal the purchase's payments
// less its refunds, which Check verifies.

// tenderSums has an amount in minor units for each holdfast.Tender.
type tenderSums [holdfast.TenderCount]int64

func (a tenderSums) total() (minor int64) {
	for _, part := range a {
		minor += part
	}
	return minor
}

func (a *tenderSums) add(b tenderSums) {
	for t := range a {
		a[t] += b[t]
	}
}

// tender returns where the refund counts now.
func (r *refundRecord) tender() holdfast.Tender {
	if r.waitsForStaff() {
		return holdfast.TenderRefundDue
	}
	return r.Method.Tender()
}

// setTenders records how the amount of a credit note goes back: in these refunds, and what they leave as the tender rest.
func (x *entryRecord) setTenders(refunds []refundRecord, rest holdfast.Tender) {
	x.Tenders = tenderSums{}
	x.Tenders[rest] = x.AmountMinor - sumOfRefunds(refunds)
	for i := range refunds {
		x.Tenders[refunds[i].tender()] += refunds[i].AmountMinor
	}
}

// tenderAtSale returns the tender of what the buyer paid, or was invoiced, at the sale, beside credit and vouchers.
func (o *orderRecord) tenderAtSale() holdfast.Tender {
	switch o.Kind {
	case holdfast.SoldForCash:
		return holdfast.TenderCash
	case holdfast.SoldByCard:
		return holdfast.TenderCard
	case holdfast.SoldByInvoice:
		return holdfast.TenderInvoice
	case holdfast.SoldByTransfer:
		return holdfast.TenderTransfer
	case holdfast.SoldByExchange:
		return holdfast.TenderExchange
	case holdfast.SoldByVoucher, holdfast.SoldAsCredit:
		return holdfast.TenderVoucher
	}
	return holdfast.TenderOnline
}

// tendersOf divides minor, by which a ledger entry changes the revenue. All parts have its sign.
func (s *state) tendersOf(o *orderRecord, entry *entryRecord, minor int64) (parts tenderSums) {
	switch entry.Kind {
	case holdfast.LedgerSale:
		credit := min(s.exchangeCreditOf(o), minor) // the old order's credit note has refunded the rest
		parts[holdfast.TenderExchange] = credit
		parts[holdfast.TenderVoucher] = s.voucherShareOf(o, new(s.detailsOf(o)))
		parts[o.tenderAtSale()] += minor - credit - parts[holdfast.TenderVoucher]
	case holdfast.LedgerRefund, holdfast.LedgerExchange, holdfast.LedgerInvoiceCancelled:
		for t, back := range entry.Tenders {
			parts[t] = -back
		}
	default: // the provider has reported it
		parts[holdfast.TenderOnline] = minor
	}
	return parts
}

// sharesOf calls visit for each tender of a ledger entry, and at least once. Each gets its proportion of every tax rate,
// and the last what is left, so that they add up to the entry exactly, apart from its donation. It returns the tenders of that.
func (s *state) sharesOf(o *orderRecord, q *eventspec.Quote, entry *entryRecord, visit func(holdfast.Tender, taxedSums)) tenderSums {
	rest := s.sumsOf(o, q, entry)
	last := o.tenderAtSale()
	donation, tenders := s.divideByTender(o, entry, rest.minor())
	for t, minor := range tenders {
		switch minor {
		case 0:
		case rest.minor():
			last = holdfast.Tender(t)
		default:
			share := rest.signedPart(minor, q)
			visit(holdfast.Tender(t), share)
			rest = rest.minus(share)
		}
	}
	visit(last, rest)
	return donation
}

// signedPart is like part for an amount of either sign. It takes nothing from rates that have the other sign.
func (a taxedSums) signedPart(minor int64, q *eventspec.Quote) taxedSums {
	var zero taxedSums
	if minor < 0 {
		return zero.minus(zero.minus(a).positivePart(-minor, q))
	}
	return a.positivePart(minor, q)
}

func (a taxedSums) positivePart(minor int64, q *eventspec.Quote) taxedSums {
	for c := range a {
		if a[c].Minor <= 0 {
			a[c] = taxedSum{}
		}
	}
	return a.part(minor, q, priceFirst)
}

// A reclassification moves an amount from one tender to another, when staff take or pay out money. It changes no revenue.
type reclassification struct {
	atMs, minor int64
	from, to    holdfast.Tender
}

// tenderBeforePayment returns where an order has the revenue that a manual payment brings in, given the earlier ones. The payments
// that have made the order of a transfer count as that since its sale.
func (s *state) tenderBeforePayment(o *orderRecord, earlier []orderPayment) holdfast.Tender {
	if o.Kind != holdfast.SoldByTransfer {
		return holdfast.TenderInvoice
	}
	rest := s.detailsOf(o).Quote.TotalMinor
	for _, p := range earlier {
		rest -= p.AmountMinor - p.SurplusMinor
		if rest <= 0 {
			return holdfast.TenderInvoice
		}
	}
	return holdfast.TenderTransfer
}

// A correction is two payments at one time, so its amount only passes through the other tenders.
func (p *orderPayment) reclassifications(before holdfast.Tender) (all []reclassification) {
	add := func(minor int64, from holdfast.Tender) {
		if minor != 0 {
			all = append(all, reclassification{atMs: p.AtMs, minor: minor, from: from, to: p.Method.Tender()})
		}
	}
	add(p.AmountMinor-p.SurplusMinor, before)
	add(p.SurplusMinor, holdfast.TenderRefundDue)
	return all
}

// The refund must be paid out. If that happened when it was granted, both tenders are the same.
func (r *refundRecord) reclassification() reclassification {
	return reclassification{atMs: r.PaidMs, minor: -r.AmountMinor, from: r.GrantedAs, to: r.tender()}
}

// reclassificationsOf returns those of the payments and payouts that staff have recorded for an order.
func (s *state) reclassificationsOf(o *orderRecord) []reclassification {
	all := payoutsAmong(s.refundsOf(o))
	payments := s.manualPaymentsOf(o)
	for i, p := range payments {
		all = append(all, p.reclassifications(s.tenderBeforePayment(o, payments[:i]))...)
	}
	return all
}

// moneyWithoutOrder returns the parts of an event's transfers, and what staff have paid out for payments that have bought nothing.
func (s *state) moneyWithoutOrder(e *event) []reclassification {
	all := e.reclassificationsOfParts()
	for _, p := range s.paymentsOf(e) {
		all = append(all, payoutsAmong(s.refunds.Values(p.Refunds))...)
	}
	return all
}

func payoutsAmong(refunds []refundRecord) (all []reclassification) {
	for i := range refunds {
		if refunds[i].isPaidOut() {
			all = append(all, refunds[i].reclassification())
		}
	}
	return all
}

func (a *tenderSums) reclassify(all []reclassification) {
	for _, x := range all {
		a[x.from] -= x.minor
		a[x.to] += x.minor
	}
}

// revenueByTender divides what an order has earned so far.
func (s *state) revenueByTender(o *orderRecord) (sums tenderSums) {
	details := s.detailsOf(o)
	sums = s.tendersOfSale(o, &details)
	for _, entry := range s.entriesOf(&details) {
		sums.add(s.tendersOf(o, entry, s.sumsOf(o, &details.Quote, entry).minor()+entry.DonationMinor))
	}
	sums.reclassify(s.reclassificationsOf(o))
	return sums
}

// divide divides one part of an order's ledger, such as its tax, among the tenders of its revenue a. Each gets the proportion
// that the part had in the sale. The largest gets the rest, so that they add up exactly.
func (a tenderSums) divide(ledger []holdfast.LedgerEntry, partOf func(holdfast.Amounts) int64) (parts tenderSums) {
	var whole int64
	for _, entry := range ledger {
		whole += partOf(entry.Amounts())
	}
	sale := ledger[0].Amounts()
	for t, minor := range a {
		if minor < 0 {
			parts[t] = -eventspec.Share(partOf(sale), -minor, sale.Total())
		} else {
			parts[t] = eventspec.Share(partOf(sale), minor, sale.Total())
		}
	}
	largest := slices.Index(a[:], slices.Max(a[:]))
	parts[largest] += whole - parts.total()
	return parts
}

// tendersOfSale is tendersOf for an order's first sale.
func (s *state) tendersOfSale(o *orderRecord, details *orderDetails) tenderSums {
	return s.tendersOf(o, new(s.saleEntry(o, details)), details.Quote.TotalMinor)
}
