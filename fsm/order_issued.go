package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file stores the amounts of a receipt or credit note when it is issued. Readers and the sums across events take
// them from there, so a later change of rounding or grouping leaves issued documents as they are.

// issuedAmounts is what the document of a ledger entry says of money. It never changes. An entry without a document has
// no lines, and shares of zero.
type issuedAmounts struct {
	Lines  container.Chain[receiptLine]
	Shares container.Chain[tenderShare] // those of one tender follow each other; those of a donation come last
}

// receiptLine is a holdfast.ReceiptLine whose name is in the letterhead of the order's sale.
type receiptLine struct {
	GrossMinor, TaxMinor int64
	lineKey
	Count uint8
}

// lineKey is what the things on one line have in common.
type lineKey struct {
	TaxBps uint16
	// Tier and PriceType name a ticket. They are positions in the letterhead, from 1; 0: no such name.
	Tier, PriceType uint16
	Kind            holdfast.LedgerPartKind
}

// tenderShare is the part of a ledger entry that has one tender and one of the order's tax rates.
type tenderShare struct {
	Minor, TaxMinor int64
	Tender          holdfast.Tender
	Class           eventspec.TaxClass
	IsDonation      bool // it has no rate, whatever its class
}

// issueSale stores the payment and the amounts of an order's first sale. For the order of a change, call it once that has its credit.
func (s *state) issueSale(order orderSlot) {
	s.storePaymentAtSale(order)
	o := s.orders.Edit(order)
	details := s.detailsOf(o)
	sale := s.saleEntry(o, &details)
	o.Issued = s.issue(o, &details.Quote, &sale)
}

// issue stores the amounts of a ledger entry, which has its serial by now.
func (s *state) issue(o *orderRecord, q *eventspec.Quote, entry *entryRecord) (issued issuedAmounts) {
	donation := s.sharesOf(o, q, entry, func(tender holdfast.Tender, sums taxedSums) {
		for c, sum := range sums {
			if class := eventspec.TaxClass(c); class == eventspec.TaxClassOf(false) || sum != (taxedSum{}) {
				s.tenderShares.Append(&issued.Shares, tenderShare{Minor: sum.Minor, TaxMinor: sum.TaxMinor, Tender: tender, Class: class})
			}
		}
	})
	for tender, minor := range donation {
		if minor != 0 {
			s.tenderShares.Append(&issued.Shares, tenderShare{Minor: minor, Tender: holdfast.Tender(tender), IsDonation: true})
		}
	}
	if entry.Receipt != 0 {
		var buffer [8]receiptLine // most documents need no more, so a sale allocates nothing
		for _, line := range s.appendLines(buffer[:0], o, q, entry) {
			s.receiptLines.Append(&issued.Lines, line)
		}
	}
	return issued
}

// appendLines groups the parts of a ledger entry by kind, name and tax rate.
func (s *state) appendLines(lines []receiptLine, o *orderRecord, q *eventspec.Quote, entry *entryRecord) []receiptLine {
	sold := s.eventOf(o).letterheadFor(o.Receipt) // a credit note calls things what the receipt called them
	s.eachEntryPart(o, q, entry, func(part holdfast.LedgerPart) {
		price, fees := part.Taxed()
		key := lineKey{Kind: part.Kind, TaxBps: price.TaxBps}
		count := uint8(0)
		switch part.Kind {
		case holdfast.PartTicket:
			key.Tier, key.PriceType = sold.namesOf(s.tickets.At(s.ticketSlot(o, int(part.Ticket)-1)))
			count = 1
		case holdfast.PartDonation:
			return
		case holdfast.PartRounding: // it comes last, and goes into the first line of its rate
			if i := slices.IndexFunc(lines, func(l receiptLine) bool { return l.TaxBps == part.TaxBps }); i >= 0 {
				key = lines[i].lineKey
			}
		}
		lines = addToLines(lines, key, count, price)
		lines = addToLines(lines, lineKey{Kind: holdfast.PartOrderFee, TaxBps: fees.TaxBps}, 0, fees)
	})
	slices.SortStableFunc(lines, func(a, b receiptLine) int { return cmp.Compare(a.Kind, b.Kind) })
	return lines
}

func addToLines(lines []receiptLine, key lineKey, count uint8, money holdfast.Taxed) []receiptLine {
	if count == 0 && money.IsZero() {
		return lines
	}
	for i := range lines {
		if line := &lines[i]; line.lineKey == key {
			line.Count += count
			line.GrossMinor += money.GrossMinor
			line.TaxMinor += money.TaxMinor
			return lines
		}
	}
	return append(lines, receiptLine{money.GrossMinor, money.TaxMinor, key, count})
}

func (l *letterhead) namesOf(t *ticketRecord) (tier, priceType uint16) {
	if int(t.Tier) < len(l.Tiers) {
		tier = uint16(t.Tier) + 1
	}
	if int(t.Type) < len(l.PriceTypes) && !t.AddOn {
		priceType = uint16(t.Type) + 1
	}
	return tier, priceType
}

func (l *letterhead) nameOf(key lineKey) (name string) {
	if key.Kind == holdfast.PartOrderFee || key.Kind == holdfast.PartRefundedFees {
		return l.FeeName
	}
	if i := int(key.Tier) - 1; i >= 0 && i < len(l.Tiers) {
		name = l.Tiers[i]
	}
	if i := int(key.PriceType) - 1; i >= 0 && i < len(l.PriceTypes) {
		name += ", " + l.PriceTypes[i]
	}
	return name
}

func (s *state) lineViews(o *orderRecord, entry *entryRecord) (views []holdfast.ReceiptLine) {
	sold := s.eventOf(o).letterheadFor(o.Receipt)
	for _, line := range s.receiptLines.Values(entry.Issued.Lines) {
		name := sold.nameOf(line.lineKey)
		if o.Kind == holdfast.SoldAsCredit && line.Kind == holdfast.PartTicket { // its tier is that of any amount
			name = holdfast.CreditName
		}
		v := holdfast.ReceiptLine{Kind: line.Kind, Name: name, Count: int(line.Count),
			Taxed: holdfast.Taxed{TaxBps: line.TaxBps, GrossMinor: line.GrossMinor, TaxMinor: line.TaxMinor}}
		if line.Kind == holdfast.PartGameShare {
			v.GameStarts = holdfast.WallTime(entry.GameStartsMs)
		}
		views = append(views, v)
	}
	return views
}

// shareViews returns the shares of an entry's document, by tender and then by rate.
func (s *state) shareViews(q *eventspec.Quote, entry *entryRecord) (views []holdfast.TenderShare) {
	shares := s.tenderShares.Values(entry.Issued.Shares)
	var byRate holdfast.Taxes
	for i, share := range shares {
		if share.IsDonation {
			views = append(views, holdfast.TenderShare{Tender: share.Tender, IsDonation: true, Taxed: holdfast.Taxed{GrossMinor: share.Minor}})
			continue
		}
		byRate.Add(holdfast.Taxed{TaxBps: q.Rates[share.Class], GrossMinor: share.Minor, TaxMinor: share.TaxMinor})
		if i+1 < len(shares) && shares[i+1].Tender == share.Tender && !shares[i+1].IsDonation {
			continue
		}
		for _, taxed := range byRate {
			views = append(views, holdfast.TenderShare{Tender: share.Tender, Taxed: taxed})
		}
		byRate = nil
	}
	return views
}
