package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file keeps each order's ledger. A command computes what the order is worth afterwards (orderValue), and the
// ledger entry is the difference from before, so the two cannot disagree. docs/concepts/money.md has the rules in words.

// entryRecord is an entry of an order's ledger. It is never changed or deleted. The first sale has no record, because
// the order's tickets say all that it would. Its size is 64 bytes.
type entryRecord struct {
	AtMs        int64 // wall clock
	AmountMinor int64 // see holdfast.LedgerEntry

	// A sale adds the amounts of Tickets to the revenue, and those of the fee per order if OrderFee is set. Every other
	// entry subtracts them. Kept and Credit have their own signs: they are added.
	Tickets      ticketSet
	Kept, Credit taxedSum
	Older        uint32 // slot in state.entries of the order's previous entry; 0: none
	Kind         holdfast.LedgerEntryKind
	OrderFee     bool
}

// entriesMax limits an order's entry records. Beyond holdfast.LedgerEntriesMax, an order can still get one refund for
// each ticket, a sale and a failed capture for each payment attempt, and one chargeback.
const entriesMax = holdfast.LedgerEntriesMax + holdfast.UnitsPerHoldMax + 2*holdfast.AttemptsMax + 1

// taxedSum is a sum of money and the tax that it contains.
type taxedSum struct{ Minor, TaxMinor int64 }

func (a taxedSum) plus(b taxedSum) taxedSum {
	return taxedSum{a.Minor + b.Minor, a.TaxMinor + b.TaxMinor}
}
func (a taxedSum) minus(b taxedSum) taxedSum {
	return taxedSum{a.Minor - b.Minor, a.TaxMinor - b.TaxMinor}
}

// part returns a part of the sum, with the tax in it at the rate of q. The last part gets all the tax that is left.
func (a taxedSum) part(minor int64, q *eventspec.Quote) taxedSum {
	if minor == a.Minor {
		return a
	}
	return taxedSum{minor, min(q.TaxIn(minor), a.TaxMinor)}
}

// asFees returns the sum as fees and tax.
func (a taxedSum) asFees(q *eventspec.Quote) holdfast.Amounts {
	amounts := q.Tax(a.TaxMinor)
	amounts.FeesMinor = a.Minor - amounts.TaxMinor
	return amounts
}

// asDiscount returns the sum as discount and tax.
func (a taxedSum) asDiscount(q *eventspec.Quote) holdfast.Amounts {
	amounts := q.Tax(a.TaxMinor)
	amounts.DiscountMinor = a.Minor - amounts.TaxMinor
	return amounts
}

// orderValue is what an order is worth at one moment. The zero value is that of an order without money.
type orderValue struct {
	quote     eventspec.Quote
	open      ticketSet        // the tickets that are not refunded
	lines     holdfast.Amounts // the sum of those tickets and, if there are any, of the fee per order
	remaining int64            // lines less the credit: money that went back without a ticket
	kept      taxedSum         // what the organizer kept of refunded tickets
}

// valueOf returns what an order is worth now. For an unpaid order, that is what it will be worth once it is paid.
func (s *state) valueOf(o *orderRecord) orderValue {
	details := s.detailsOf(o)
	v := orderValue{quote: details.Quote, remaining: details.RemainingMinor, kept: details.Kept}
	v.open = s.allTickets(o) &^ details.Refunded &^ (details.Returned &^ details.ForResale)
	v.lines, _ = s.sumLines(o, &v.quote, v.open, v.open != 0)
	return v
}

// sumLines adds up some tickets of an order and, if orderFee is set, its fee per order. fees is the part of the sum that
// is fees and the tax on them.
func (s *state) sumLines(o *orderRecord, q *eventspec.Quote, tickets ticketSet, orderFee bool) (
	sum holdfast.Amounts, fees taxedSum,
) {
	add := func(line eventspec.Line) {
		sum = sum.Plus(q.AmountsOf(line))
		fees = fees.plus(taxedSum{line.FeeMinor + q.Tax(line.FeeTaxMinor).TaxMinor, line.FeeTaxMinor})
	}
	for index, t := range s.ticketsOf(o) {
		if tickets.has(index) {
			add(t.Line)
		}
	}
	if orderFee {
		add(q.OrderFee())
	}
	return sum, fees
}

// credit returns the money that went back without a ticket, and is not yet offset against a refunded ticket.
func (v *orderValue) credit() taxedSum {
	return taxedSum{v.lines.Total(), v.lines.Tax()}.part(v.lines.Total()-v.remaining, &v.quote)
}

// remainingAmounts returns the parts of v.remaining.
func (v *orderValue) remainingAmounts() holdfast.Amounts {
	return v.lines.Plus(v.credit().asDiscount(&v.quote).Negated())
}

// takeRemaining takes up to minor from the remaining value, and returns how much it took.
func (v *orderValue) takeRemaining(minor int64) int64 {
	minor = min(minor, v.remaining)
	v.remaining -= minor
	return minor
}

// takeKept takes up to minor from the kept fees, and returns how much it took.
func (v *orderValue) takeKept(minor int64) int64 {
	minor = min(minor, v.kept.Minor)
	v.kept = v.kept.minus(v.kept.part(minor, &v.quote))
	return minor
}

// newEntry returns the ledger entry that leads from one value of an order to another.
func (s *state) newEntry(kind holdfast.LedgerEntryKind, minor int64, before, after *orderValue) entryRecord {
	return entryRecord{
		AtMs: s.wallMs, Kind: kind, AmountMinor: minor,
		Tickets: before.open ^ after.open, OrderFee: (before.open == 0) != (after.open == 0),
		Kept: after.kept.minus(before.kept), Credit: before.credit().minus(after.credit()),
	}
}

// setValue stores an order's new value. An invoice stays open only while something is left to pay.
func (m *Machine) setValue(order uint32, v *orderValue) {
	details := m.editDetails(order)
	details.RemainingMinor, details.Kept = v.remaining, v.kept
	details.InvoiceOpen = details.InvoiceOpen && v.remaining+v.kept.Minor > 0
}

// book adds an entry to an order's ledger. It leaves out an entry that changes no revenue if the ledger is full.
func (m *Machine) book(order uint32, entry entryRecord) {
	changesRevenue := entry.Tickets != 0 || entry.Kept != taxedSum{} || entry.Credit != taxedSum{}
	if changesRevenue || !m.state.isLedgerFull(m.state.orders.At(order)) {
		m.state.appendEntry(m.editDetails(order), entry)
	}
	m.addHistory(order, historyRecord{Kind: holdfast.HistoryBooked, Detail: uint8(entry.Kind),
		AmountMinor: entry.AmountMinor, Tickets: entry.Tickets})
}

// bookNote adds an entry that changes no revenue, such as the opening of a dispute. It does nothing if order is 0.
func (m *Machine) bookNote(order uint32, kind holdfast.LedgerEntryKind, minor int64) {
	if order != 0 {
		m.book(order, entryRecord{AtMs: m.state.wallMs, Kind: kind, AmountMinor: minor})
	}
}

func (s *state) appendEntry(details *orderDetails, entry entryRecord) {
	entry.Older = details.NewestEntry
	details.NewestEntry = s.entries.Add(entry)
	details.EntryCount++
}

// isLedgerFull reports whether an order's ledger has holdfast.LedgerEntriesMax entries, including the first sale.
func (s *state) isLedgerFull(o *orderRecord) bool {
	return s.detailsOf(o).EntryCount+1 >= holdfast.LedgerEntriesMax
}

// entriesOf returns the entry records of an order, oldest first.
func (s *state) entriesOf(details *orderDetails) (all []*entryRecord) {
	for slot := details.NewestEntry; slot != 0; slot = s.entries.At(slot).Older {
		all = append(all, s.entries.At(slot))
	}
	slices.Reverse(all)
	return all
}

// entryViews returns an order's whole ledger, oldest first.
func (s *state) entryViews(o *orderRecord, details *orderDetails) []holdfast.LedgerEntry {
	sale := entryRecord{AtMs: o.SoldAtMs, Kind: holdfast.LedgerSale, AmountMinor: details.Quote.TotalMinor,
		Tickets: s.allTickets(o), OrderFee: true}
	views := []holdfast.LedgerEntry{s.entryView(o, &details.Quote, &sale)}
	for _, entry := range s.entriesOf(details) {
		views = append(views, s.entryView(o, &details.Quote, entry))
	}
	return views
}

func (s *state) entryView(o *orderRecord, q *eventspec.Quote, entry *entryRecord) holdfast.LedgerEntry {
	v := holdfast.LedgerEntry{Kind: entry.Kind, At: holdfast.WallTime(entry.AtMs), AmountMinor: entry.AmountMinor,
		TaxBps: q.TaxBps}
	signed := func(line eventspec.Line) holdfast.Amounts {
		if entry.Kind == holdfast.LedgerSale {
			return q.AmountsOf(line)
		}
		return q.AmountsOf(line).Negated()
	}
	add := func(kind holdfast.LedgerPartKind, ticket int, amounts holdfast.Amounts) {
		if kind == holdfast.PartTicket || amounts != (holdfast.Amounts{}) {
			v.Parts = append(
				v.Parts,
				holdfast.LedgerPart{Kind: kind, Ticket: holdfast.TicketNumber(ticket), Amounts: amounts},
			)
		}
	}
	for index, t := range s.ticketsOf(o) {
		if entry.Tickets.has(index) {
			add(holdfast.PartTicket, index+1, signed(t.Line))
		}
	}
	if entry.OrderFee {
		add(holdfast.PartOrderFee, 0, signed(q.OrderFee()))
	}
	add(holdfast.PartKeptFees, 0, entry.Kept.asFees(q))
	add(holdfast.PartCredit, 0, entry.Credit.asDiscount(q))
	return v
}
