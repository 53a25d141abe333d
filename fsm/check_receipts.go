package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file checks receipts and credit notes (I13).

// issued is a document's serial and time.
type issued struct {
	serial uint32
	atMs   int64
}

// checkReceiptsOf checks that exactly the entries of an order that move money have a document, that each document adds
// up to its entry, and that no rate has given back more than it took. It appends the documents to all.
func (c *checker) checkReceiptsOf(o *orderRecord, details *orderDetails, all []issued) []issued {
	s := &c.state
	q := &details.Quote
	id := c.state.holds.At(o.Hold).ID.Order()
	var left holdfast.Taxes
	ledger := s.ledgerOfOrder(o, details)
	for i, entry := range ledger {
		if needed := s.movesMoney(o, q, entry); needed != (entry.Receipt != 0) {
			c.require(false, RuleReceipts, "a %s of %s has the document %d; it needs one: %t", entry.Kind, id,
				entry.Receipt, needed)
		}
		if entry.Receipt == 0 {
			continue
		}
		all = append(all, issued{entry.Receipt, entry.AtMs})
		receipt := s.receiptView(o, q, ledger[:i+1])
		taxes := receipt.Taxes()
		booked := holdfast.LedgerEntry{Parts: s.entryParts(o, q, entry)}.Amounts()
		if sum := taxes.Sum(); sum.GrossMinor+receipt.DonationMinor != booked.Total() || sum.TaxMinor != booked.Tax() {
			c.require(false, RuleReceipts, "%s adds up to %+v, but its entry to %+v", receipt.Number, sum, booked)
		}
		for _, t := range taxes {
			left.Add(t)
		}
		for class, minor := range entry.Rounding { // what is left must be right apart from that: see roundTax
			left.Add(holdfast.Taxed{TaxBps: q.Rates[class], TaxMinor: -int64(minor)})
		}
	}
	for _, t := range left {
		if t.GrossMinor < 0 || t.TaxMinor < 0 || t.TaxMinor > 0 && (t.GrossMinor == 0 || t.TaxBps == 0) {
			c.require(false, RuleReceipts, "the documents of %s leave %+v", id, t)
		}
	}
	return all
}

// checkSeries checks that an event's documents have each serial once, in the order of time, and each a letterhead.
func (c *checker) checkSeries(e *event, all []issued) {
	slices.SortFunc(all, func(a, b issued) int { return cmp.Compare(a.serial, b.serial) })
	c.require(len(all) == int(e.Receipts.Issued), RuleReceipts, "%s has given %d numbers, but has %d documents",
		e.id, e.Receipts.Issued, len(all))
	for i, d := range all {
		if int(d.serial) != i+1 || i > 0 && d.atMs < all[i-1].atMs {
			c.require(false, RuleReceipts, "document %d of %s has the serial %d, or is older than the one before",
				i+1, e.id, d.serial)
			break
		}
	}
	var last letterhead
	for i, l := range e.Receipts.Letterheads {
		seriesAfter := last.SeriesAfter
		if l.Epoch != last.Epoch {
			seriesAfter = l.First - 1
		}
		c.require(l.First > last.First && l.First <= e.Receipts.Issued && l.SeriesAfter == seriesAfter &&
			(i > 0 || l.First == 1), RuleReceipts, "letterhead %d of %s leaves a gap: %+v", i+1, e.id, l)
		last = l
	}
	c.require(len(all) == 0 || last.First != 0, RuleReceipts, "%s has documents, but no letterhead", e.id)
}

// checkIssuedAmounts checks that each stored line and share belongs to a document.
func (c *checker) checkIssuedAmounts() {
	s := &c.state
	lines := 0
	shares := 0
	count := func(amounts issuedAmounts) {
		lines += len(s.receiptLines.Values(amounts.Lines))
		shares += len(s.tenderShares.Values(amounts.Shares))
	}
	for _, o := range s.orders.All() {
		count(o.Issued)
	}
	for _, entry := range s.entries.All() {
		count(entry.Issued)
	}
	c.require(lines == s.receiptLines.Len() && shares == s.tenderShares.Len(), RuleReceipts,
		"the documents have %d lines and %d shares, but %d and %d are stored",
		lines, shares, s.receiptLines.Len(), s.tenderShares.Len())
}
