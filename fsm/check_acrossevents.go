package fsm

import (
	"maps"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/orderindex"
)

// checkAcrossEvents checks that the index across events has exactly what the orders say. Of an offloaded event, it must
// have what it had at the offload.
func (c *checker) checkAcrossEvents() {
	if len(c.found) > 0 {
		return // indexOf needs sound records
	}
	s := &c.state
	digests := s.orderIndex.Digests()
	for e := range s.eachEvent {
		x := s.indexOf(e)
		c.require(digests[e.id] == x.Digests()[e.id], RuleIndex, "the index across events is wrong for %s", e.id)
		c.require(x.LastChange <= s.orderIndex.LastChange, RuleIndex, "%s has a change number from the future", e.id)
		c.checkSums(e, x)
		delete(digests, e.id)
	}
	for _, cold := range s.coldDates {
		c.require(digests[cold.Event] == cold.digest(), RuleIndex,
			"the index across events has changed for the offloaded %s", cold.Event)
		delete(digests, cold.Event)
	}
	for change := range s.orderIndex.Departed() {
		isPast := change.Number <= s.orderIndex.LastChange
		if e := c.event(change.Event); e != nil {
			isPast = change.Number < e.Residence.ArrivalChange && int(change.Position) < len(e.orders)
		}
		c.require(isPast && s.migrations.Of(change.Event).Number != 0, RuleIndex,
			"the feed has kept a change of %s that no migration explains", change.Event)
	}
	c.require(len(digests) == 0, RuleIndex, "the index across events has %d events of other shards", len(digests))
}

// checkSums checks that the sums of an event, which x has, equal those of its documents.
func (c *checker) checkSums(e *event, x *orderindex.Index) {
	type key struct {
		by       holdfast.Tender
		taxBps   uint16
		test     bool
		timeZone string
	}
	type amounts struct{ sales, credits, tax int64 }
	differences := map[key]amounts{}
	for sum := range x.Sums(e.spec.Organization, 0, math.MaxInt64) {
		k := key{sum.By, sum.TaxBps, sum.Test, sum.TimeZone}
		d := differences[k]
		differences[k] = amounts{d.sales + sum.SalesMinor, d.credits + sum.CreditsMinor, d.tax + sum.TaxMinor}
	}
	for slot, o := range c.state.ordersOf(e) {
		if c.state.purchaseOf(o).First == slot {
			c.checkTenders(o)
		}
		for _, r := range c.state.receiptsOf(o) {
			rest := r.Taxes()
			rest.Add(holdfast.Taxed{GrossMinor: r.DonationMinor})
			for _, taxed := range r.Shares {
				rest.Add(holdfast.Taxed{TaxBps: taxed.TaxBps, GrossMinor: -taxed.GrossMinor, TaxMinor: -taxed.TaxMinor})
				k := key{taxed.Tender, taxed.TaxBps, r.Test, r.TimeZone}
				d := differences[k]
				d.tax -= taxed.TaxMinor
				if r.IsCreditNote() {
					d.credits -= taxed.GrossMinor
				} else {
					d.sales -= taxed.GrossMinor
				}
				differences[k] = d
			}
			rest = slices.DeleteFunc(rest, holdfast.Taxed.IsZero)
			c.require(len(rest) == 0, RuleReceipts, "the payment methods of %s leave %+v of its lines", r.Number, rest)
		}
	}
	maps.DeleteFunc(differences, func(_ key, d amounts) bool { return d == amounts{} })
	c.require(len(differences) == 0, RuleReceipts, "the sums of %s differ from its documents: %+v", e.id, differences)
}

// checkTenders checks that the revenue of a purchase by payment method equals its payments less its refunds. The provider has
// the rest, and exchanges nothing.
func (c *checker) checkTenders(first *orderRecord) {
	s := &c.state
	var booked, money tenderSums
	var revenue int64
	for _, slot := range s.ordersOfPurchase(first) {
		o := s.orders.At(slot)
		details := s.detailsOf(o)
		booked.add(s.revenueByTender(o))
		if o.State != holdfast.OrderUnpaid {
			revenue += details.worth()
		}
		money[holdfast.TenderInvoice] += s.invoiceDue(o, &details)
		for _, p := range s.paymentsFor(o, &details) {
			if p.Method == holdfast.External {
				money[o.tenderAtSale()] += p.AmountMinor
			} else {
				money[p.Method.Tender()] += p.AmountMinor
			}
		}
		for _, r := range s.refundsOf(o) {
			if r.Stage != refundVoid {
				money[r.tender()] -= r.AmountMinor
			}
		}
	}
	money[holdfast.TenderOnline] += revenue - money.total()
	if booked != money {
		c.require(false, RuleReceipts, "the purchase %s has booked %v by payment method, but its money is %v",
			s.idOf(first), booked, money)
	}
}
