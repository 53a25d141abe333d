package refmodel

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// This file has the twins of the figures by payment method.

var tenderOfSale = map[holdfast.SaleKind]holdfast.Tender{holdfast.SoldForCash: holdfast.TenderCash,
	holdfast.SoldByCard: holdfast.TenderCard, holdfast.SoldByInvoice: holdfast.TenderInvoice,
	holdfast.SoldByExchange: holdfast.TenderExchange}

func (o *modelOrder) tendersOf(entry int) byTender {
	total := o.entries[entry].Amounts().Total()
	switch {
	case o.tenders[entry] != nil:
		return o.tenders[entry]
	case entry > 0:
		return byTender{holdfast.TenderOnline: total}
	case o.credit() >= total:
		return byTender{holdfast.TenderExchange: total}
	}
	return byTender{holdfast.TenderExchange: o.credit(), tenderOfSale[o.kind]: total - o.credit()}
}

// sharesOf gives each tender of a document its proportion of each rate, and the last tender the rest.
func (o *modelOrder) sharesOf(entry int) (shares []holdfast.TenderShare) {
	parts := o.tendersOf(entry)
	tenders := filter(slices.Sorted(maps.Keys(parts)), func(t holdfast.Tender) bool { return parts[t] != 0 })
	if len(tenders) == 0 {
		tenders = append(tenders, tenderOfSale[o.kind])
	}
	sign := int64(1)
	if parts[tenders[0]] < 0 {
		sign = -1
	}
	var rest byRate
	for _, taxed := range o.entries[entry].Taxes() {
		rest.add(taxed.TaxBps, taxedSum{sum: taxed.GrossMinor, tax: taxed.TaxMinor}, sign)
	}
	for i, tender := range tenders {
		share := maps.Clone(rest)
		if i+1 < len(tenders) {
			maps.DeleteFunc(share, func(_ uint16, sum taxedSum) bool { return sum.sum <= 0 })
			share = o.partOf(share, sign*parts[tender], priceFirst)
		}
		rest.addAll(share, -1)
		for _, bps := range slices.Sorted(maps.Keys(share)) {
			taxed := holdfast.Taxed{TaxBps: bps, GrossMinor: sign * share[bps].sum, TaxMinor: sign * share[bps].tax}
			if !taxed.IsZero() {
				shares = append(shares, holdfast.TenderShare{Tender: tender, Taxed: taxed})
			}
		}
	}
	return shares
}

// eachReclassified calls visit for both sides of all money that has moved after its document.
func (e *modelEvent) eachReclassified(visit func(atMs int64, tender holdfast.Tender, amount int64)) {
	var refunds []*modelRefund
	for _, p := range e.payments {
		refunds = append(refunds, filter(p.refunded, func(r *modelRefund) bool { return r.order == nil })...)
	}
	for _, h := range e.orders {
		refunds = append(refunds, h.order.refunds...)
		for _, p := range h.order.payments {
			if h.order.invoiced || p.Corrects != 0 {
				visit(holdfast.WallMs(p.At), tenderOfMethod[p.Method], p.AmountMinor)
			}
			if h.order.invoiced {
				visit(holdfast.WallMs(p.At), holdfast.TenderInvoice, -p.AmountMinor)
			}
		}
	}
	for _, r := range refunds {
		if r.State == holdfast.RefundIsPaid && r.Method.IsManual() {
			visit(holdfast.WallMs(r.PaidAt), tenderOfMethod[r.Method], -r.AmountMinor)
			visit(holdfast.WallMs(r.PaidAt), r.grantedAs, r.AmountMinor)
		}
	}
}

func (e *modelEvent) revenueByTender() byTender {
	sums := byTender{}
	for _, h := range e.orders {
		for entry := range h.order.entries {
			for tender, amount := range h.order.tendersOf(entry) {
				sums[tender] += amount
			}
		}
	}
	e.eachReclassified(func(_ int64, tender holdfast.Tender, amount int64) { sums[tender] += amount })
	return sums
}

// firstMethod returns the name under which the order's tickets count.
func (o *modelOrder) firstMethod() string {
	for _, p := range o.payments {
		if p.CanBeCorrected() {
			return p.Method.String()
		}
	}
	return o.kind.String()
}

// addFeesAndTax gives each method of an order the sale's proportion of both, and the largest what is left.
func (h *modelHold) addFeesAndTax(byName map[string]view.MethodTotal) {
	add := func(tender holdfast.Tender, fees, tax int64) {
		total := byName[tender.String()]
		total.FeesMinor += fees
		total.TaxMinor += tax
		byName[tender.String()] = total
	}
	revenue := (&modelEvent{orders: []*modelHold{h}}).revenueByTender()
	sale := h.order.entries[0].Amounts()
	left := sumOfRows("", h.salesRows(), false)
	var largest holdfast.Tender
	for tender := range holdfast.Tender(holdfast.TenderCount) {
		sign := int64(cmp.Compare(revenue[tender], 0))
		size := min(sign*revenue[tender], sale.Total())
		fees := sign * rounded(sale.FeesMinor, size, sale.Total())
		tax := sign * rounded(sale.Tax(), size, sale.Total())
		add(tender, fees, tax)
		left.FeesMinor -= fees
		left.TaxMinor -= tax
		if revenue[tender] > revenue[largest] {
			largest = tender
		}
	}
	add(largest, left.FeesMinor, left.TaxMinor)
}

func paymentMethodsOf(e *modelEvent) (all []view.MethodTotal) {
	byName := map[string]view.MethodTotal{}
	for tender, amount := range e.revenueByTender() {
		byName[tender.String()] = view.MethodTotal{RevenueMinor: amount}
	}
	for _, h := range e.orders {
		h.addFeesAndTax(byName)
		total := byName[h.order.firstMethod()]
		total.Tickets += sumOfRows("", h.salesRows(), false).NetSold()
		byName[h.order.firstMethod()] = total
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		if total := byName[name]; total != (view.MethodTotal{}) {
			total.By = name
			all = append(all, total)
		}
	}
	return all
}
