package fsm

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file numbers receipts and credit notes, and puts them together. A ledger entry stores its serial, which is its
// position among all documents of its event, from 1, and the amounts as they were issued (order_issued.go). The texts are
// in a letterhead. See docs/internals/design.md#receipts.

// receiptSeries numbers the receipts and credit notes of an event.
type receiptSeries struct {
	Issued      uint32       `cbor:"1,keyasint,omitzero"`
	Letterheads []letterhead `cbor:"2,keyasint,omitempty"` // sorted by First
}

// A letterhead is what an event's documents show of its description. It applies from the serial First until the next
// letterhead, and never changes.
type letterhead struct {
	First uint32 `cbor:"1,keyasint,omitzero"`
	// Each restore epoch has a series of numbers. SeriesAfter is the last serial before this letterhead's series.
	Epoch       holdfast.RestoreEpoch `cbor:"2,keyasint,omitzero"`
	SeriesAfter uint32                `cbor:"3,keyasint,omitzero"`

	Seller     eventspec.Seller `cbor:"4,keyasint,omitzero"`
	Title      string           `cbor:"5,keyasint,omitzero"`
	StartsMs   int64            `cbor:"6,keyasint,omitzero"`
	TimeZone   string           `cbor:"7,keyasint,omitzero"`
	Test       bool             `cbor:"8,keyasint,omitzero"`
	FeeName    string           `cbor:"9,keyasint,omitzero"`
	Tiers      []string         `cbor:"10,keyasint,omitempty"`
	PriceTypes []string         `cbor:"11,keyasint,omitempty"`
	// TierStartsMs has the start of each tier's first day, at a festival. It is 0 for an add-on without days.
	TierStartsMs []int64 `cbor:"12,keyasint,omitempty"`
	DayOnly      bool    `cbor:"18,keyasint,omitzero"` // the start had no time of day
}

const (
	// With letterheadsEditable letterheads, an update may no longer change what they show. Postponements and restores
	// can add more. Beyond letterheadsMax, the last one stays in use.
	letterheadsEditable = 200
	letterheadsMax      = 400
	letterheadBytesMax  = 32 << 10
)

func letterheadOf(spec *eventspec.Spec) letterhead {
	l := letterhead{Seller: sellerOf(spec), Title: spec.FullTitle(), StartsMs: spec.Details.Starts.UnixMs,
		TimeZone: spec.TimeZone.Name, Test: spec.PaymentRules.Mode == holdfast.ModeTest,
		FeeName: spec.PaymentRules.FeeName, DayOnly: spec.Details.Starts.DayOnly}
	for _, t := range spec.Tiers {
		l.Tiers = append(l.Tiers, t.Name)
		if len(spec.Days) > 0 {
			l.TierStartsMs = append(l.TierStartsMs, firstStartMs(spec.Days, t.DaysOf(len(spec.Days))))
		}
	}
	for _, t := range spec.Prices.Types {
		l.PriceTypes = append(l.PriceTypes, t.Name)
	}
	return l
}

// sellerOf returns an event's seller, whose name is by default that of the event's contact.
func sellerOf(spec *eventspec.Spec) eventspec.Seller {
	seller := spec.Seller
	seller.Name = cmp.Or(seller.Name, spec.Details.Contact.Name)
	return seller
}

func firstStartMs(days []eventspec.Day, among holdfast.DaySet) int64 {
	for i, day := range days {
		if among.Has(i) {
			return day.Starts.UnixMs
		}
	}
	return 0
}

// startsMsOf returns when the event begins for an order: at a festival, on the first day of its tickets.
func (s *state) startsMsOf(o *orderRecord, q *eventspec.Quote, sale *entryRecord, l *letterhead) (firstMs int64) {
	if len(l.TierStartsMs) == 0 {
		return l.StartsMs
	}
	for _, part := range s.entryParts(o, q, sale) {
		if part.Kind != holdfast.PartTicket {
			continue
		}
		tier := int(s.tickets.At(s.ticketSlot(o, int(part.Ticket)-1)).Tier)
		if tier < len(l.TierStartsMs) && l.TierStartsMs[tier] != 0 {
			firstMs = min(cmp.Or(firstMs, l.TierStartsMs[tier]), l.TierStartsMs[tier])
		}
	}
	return cmp.Or(firstMs, l.StartsMs)
}

// showsSame reports whether two letterheads show the same, apart from their numbers.
func (l letterhead) showsSame(other letterhead) bool {
	return l.Seller == other.Seller && l.Title == other.Title && l.StartsMs == other.StartsMs &&
		l.TimeZone == other.TimeZone && l.Test == other.Test && l.FeeName == other.FeeName &&
		slices.Equal(l.Tiers, other.Tiers) && slices.Equal(l.PriceTypes, other.PriceTypes) &&
		slices.Equal(l.TierStartsMs, other.TierStartsMs) && l.DayOnly == other.DayOnly
}

// checkLetterheads refuses an update that would need one letterhead too many.
func (m *Machine) checkLetterheads(e *event, u *update) *explanation {
	if len(e.Receipts.Letterheads) >= letterheadsEditable && !letterheadOf(e.spec).showsSame(letterheadOf(&u.next)) {
		return conflict("seller", "the receipt details have changed %d times during the sale: keep the seller, the "+
			"title, the time zone, and the names of prices and fees", letterheadsEditable)
	}
	return nil
}

// nextReceipt returns the serial of the event's next document. It allocates only for the first one after a change of
// the description.
func (s *state) nextReceipt(e *event) uint32 {
	all := e.Receipts.Letterheads
	e.Receipts.Issued++
	if len(all) > 0 && e.letterheadVersion == e.version && all[len(all)-1].Epoch == s.restoreEpoch {
		return e.Receipts.Issued
	}
	next := letterheadOf(e.spec)
	last := e.letterheadFor(e.Receipts.Issued)
	next.First = e.Receipts.Issued
	next.Epoch = s.restoreEpoch
	next.SeriesAfter = last.SeriesAfter
	if next.Epoch != last.Epoch {
		next.SeriesAfter = next.First - 1
	}
	if len(all) == 0 || len(all) < s.limits.LetterheadsMax && (next.Epoch != last.Epoch || !next.showsSame(*last)) {
		e.Receipts.Letterheads = append(slices.Clip(all), next)
	}
	e.letterheadVersion = e.version
	return e.Receipts.Issued
}

// letterheadFor returns the letterhead of a document, or an empty one if there is none.
func (e *event) letterheadFor(serial uint32) *letterhead {
	all := e.Receipts.Letterheads
	if after := sort.Search(len(all), func(i int) bool { return all[i].First > serial }); after > 0 {
		return &all[after-1]
	}
	return &letterhead{}
}

// receiptNumber returns the number that a document shows, or "" for the serial 0.
func (e *event) receiptNumber(serial uint32) string {
	if serial == 0 {
		return ""
	}
	l := e.letterheadFor(serial)
	epoch := ""
	if l.Epoch != 0 {
		epoch = "R" + strings.ToUpper(strconv.FormatUint(uint64(l.Epoch), 36))
	}
	return fmt.Sprintf("E%d%s-%06d", uint32(e.id), epoch, serial-l.SeriesAfter)
}

// movesMoney reports whether a ledger entry needs a document.
func (s *state) movesMoney(o *orderRecord, q *eventspec.Quote, entry *entryRecord) bool {
	lines, _ := s.sumLines(o, q, entry.Tickets, entry.OrderFee)
	return lines.taxed != taxedSums{} || entry.hasSums()
}

// receiptsOf returns the documents of an order, oldest first.
func (s *state) receiptsOf(o *orderRecord) (all []holdfast.Receipt) {
	details := s.detailsOf(o)
	ledger := s.ledgerOfOrder(o, &details)
	for i, entry := range ledger {
		if entry.Receipt != 0 {
			all = append(all, s.receiptView(o, &details.Quote, ledger[:i+1]))
		}
	}
	return all
}

// receiptView returns the document of the last of these entries, which are the beginning of the order's ledger.
func (s *state) receiptView(o *orderRecord, q *eventspec.Quote, ledger []*entryRecord) holdfast.Receipt {
	h := s.holds.At(o.Hold)
	entry := ledger[len(ledger)-1]
	e := s.events[h.Event]
	l := e.letterheadFor(entry.Receipt)
	r := holdfast.Receipt{Number: e.receiptNumber(entry.Receipt), Kind: entry.Kind, At: holdfast.WallTime(entry.AtMs),
		TimeZone: l.TimeZone, Test: l.Test, SellerName: l.Seller.Name, SellerAddress: l.Seller.Address,
		SellerTaxID: l.Seller.TaxID, Title: l.Title, Starts: holdfast.WallTime(s.startsMsOf(o, q, ledger[0], l)), Order: h.ID.Order(),
		Code: o.Code, SaleKind: o.Kind, Currency: e.spec.Currency, Lines: s.lineViews(o, entry), Shares: s.shareViews(q, entry),
		ForVouchers: e.spec.Vouchers.Enabled, DonationMinor: entry.DonationMinor, DayOnly: l.DayOnly}
	if entry.Kind == holdfast.LedgerSale {
		s.addPaymentsToReceipt(o, &r)
	}
	if r.IsCreditNote() {
		for _, earlier := range ledger {
			if earlier.Kind == holdfast.LedgerSale {
				r.Corrects = e.receiptNumber(earlier.Receipt)
			}
		}
	}
	return r
}

// addPaymentsToReceipt sets what the receipt of a sale says about its payment.
func (s *state) addPaymentsToReceipt(o *orderRecord, r *holdfast.Receipt) {
	details := s.detailsOf(o)
	r.CreditMinor = min(s.exchangeCreditOf(o), details.Quote.TotalMinor)
	byTransfer := o.Kind == holdfast.SoldByTransfer
	if (o.Kind.ByStaff() || byTransfer) && s.methodOf(o, &details).IsManual() {
		r.Method = s.methodOf(o, &details)
	}
	if !s.isInvoiced(&details) || byTransfer && s.invoiceDue(o, &details) == 0 {
		return
	}
	r.Due = holdfast.WallTime(s.invoiceOf(&details).DeadlineMs)
	r.PayTo = s.eventOf(o).letterheadFor(o.Receipt).Seller.PayTo
	for _, p := range s.paymentsFor(o, &details) {
		r.PaidMinor += p.AmountMinor - p.SurplusMinor
	}
	r.DueMinor = s.invoiceDue(o, &details)
	if r.DueMinor > 0 { // the account of the letterhead may be closed by now
		seller := sellerOf(s.eventOf(o).spec)
		r.PayTo = seller.PayTo
		if seller.PayTo != "" && seller.Name != r.SellerName {
			r.AccountHolder = seller.Name
		}
	}
	for _, p := range s.paymentsFor(o, &details) {
		if p.Corrects == 0 && p.AmountMinor > p.SurplusMinor && r.PaidMinor > 0 {
			r.PaidAt = holdfast.WallTime(p.AtMs)
		}
	}
}

// Receipts returns the documents that an event, which must exist, has issued from fromMs until before untilMs on the
// wall clock, in the order of their numbers. It scans the orders of the event, and calls step for each.
func (sv *StateView) Receipts(id holdfast.EventID, fromMs, untilMs int64, step func()) iter.Seq[holdfast.Receipt] {
	return func(yield func(holdfast.Receipt) bool) {
		type place struct {
			serial uint32
			order  orderSlot
			entry  uint32
		}
		var places []place
		s := &sv.state
		e := sv.event(id)
		for slot, o := range s.ordersOf(e) {
			step()
			if o.SoldAtMs >= untilMs {
				continue
			}
			details := s.detailsOf(o)
			for i, entry := range s.ledgerOfOrder(o, &details) {
				if entry.Receipt != 0 && entry.AtMs >= fromMs && entry.AtMs < untilMs {
					places = append(places, place{entry.Receipt, slot, uint32(i)})
				}
			}
		}
		slices.SortFunc(places, func(a, b place) int { return cmp.Compare(a.serial, b.serial) })
		for _, p := range places {
			o := s.orders.At(p.order)
			details := s.detailsOf(o)
			step()
			if !yield(s.receiptView(o, &details.Quote, s.ledgerOfOrder(o, &details)[:p.entry+1])) {
				return
			}
		}
	}
}

// OrderReceipts returns the documents of an order, oldest first. ok is false if the event has no such order.
func (m *Machine) OrderReceipts(event holdfast.EventID, order holdfast.OrderID) (all []holdfast.Receipt, ok bool) {
	_, slot, outcome := m.findOrder(event, order)
	if outcome != holdfast.OK {
		return nil, false
	}
	return m.state.receiptsOf(m.state.orders.At(m.state.holds.At(slot).Order)), true
}
