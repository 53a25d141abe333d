package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file keeps each order's ledger. A command computes what the order is worth afterwards (orderValue), and the
// ledger entry is the difference from before, so the two cannot disagree. docs/concepts/money.md has the rules in words.

// entryRecord is an entry of an order's ledger. It is never changed or deleted. The first sale has no record, because
// the order's tickets say all that it would.
type entryRecord struct {
	AtMs        int64 // wall clock
	AmountMinor int64 // see holdfast.LedgerEntry
	// Tenders divides the AmountMinor of a refund, an exchange or a cancelled invoice: see setTenders.
	Tenders tenderSums

	// A sale adds the amounts of Tickets to the revenue, and those of the fee per order if OrderFee is set. Every other
	// entry subtracts them. Kept, Credit and RefundedFees have their own signs: they are added.
	Tickets       ticketSet
	Kept, Credit  taxedSums
	RefundedFees  taxedSums
	DonationMinor int64 // it has its own sign too
	// Shares is added too: see season_shares.go. If the entry takes the shares of one game, Game and GameStartsMs say which.
	Shares       taxedSums
	GameStartsMs int64
	Game         holdfast.EventID
	Older        ledgerSlot // the order's previous entry; 0: none
	Receipt      uint32     // serial of its receipt or credit note: see order_receipt.go; 0: none
	Issued       issuedAmounts
	Kind         holdfast.LedgerEntryKind
	OrderFee     bool
	Rounding     [eventspec.TaxClasses]int16 // added to the tax at each rate, and taken from the net: see roundTax
}

// hasSums reports whether the entry books money beside its tickets and the fee per order.
func (x *entryRecord) hasSums() bool {
	return x.Kept != taxedSums{} || x.Credit != taxedSums{} || x.RefundedFees != taxedSums{} || x.DonationMinor != 0 ||
		x.Shares != taxedSums{}
}

// entriesMax limits an order's entry records. Beyond holdfast.LedgerEntriesMax, an order can still get one refund for
// each ticket and for its fees, a sale and a failed capture for each payment attempt, a chargeback and its reversal
// for each dispute, a refund of what it has kept in each exchange, and one of its donation, also after each reversal. A
// season's order can get one for each game that is cancelled or detached.
const entriesMax = holdfast.LedgerEntriesMax + holdfast.UnitsPerOrderMax + 1 + 2*holdfast.AttemptsMax + 2*holdfast.DisputesMax +
	holdfast.LinksPerOrderMax + 1 + holdfast.DisputesMax + eventspec.SeasonGamesMax

// taxedSum is a sum of money and the tax that it contains. FeesMinor and FeeTaxMinor are the parts of the two that are fees.
type taxedSum struct{ Minor, TaxMinor, FeesMinor, FeeTaxMinor int64 }

func (a taxedSum) plus(b taxedSum) taxedSum {
	return taxedSum{a.Minor + b.Minor, a.TaxMinor + b.TaxMinor, a.FeesMinor + b.FeesMinor, a.FeeTaxMinor + b.FeeTaxMinor}
}

func (a taxedSum) negated() taxedSum {
	return taxedSum{-a.Minor, -a.TaxMinor, -a.FeesMinor, -a.FeeTaxMinor}
}

// fees returns the part of the sum that is fees and their tax.
func (a taxedSum) fees(q *eventspec.Quote) holdfast.Amounts {
	amounts := q.Tax(a.FeeTaxMinor)
	amounts.FeesMinor = a.FeesMinor - amounts.TaxMinor
	return amounts
}

// price returns the rest of the sum, as a price and its tax.
func (a taxedSum) price(q *eventspec.Quote) holdfast.Amounts {
	amounts := q.Tax(a.TaxMinor - a.FeeTaxMinor)
	amounts.PriceMinor = a.Minor - a.FeesMinor - amounts.TaxMinor
	return amounts
}

// asCredit returns the sum as discount, fees and tax.
func (a taxedSum) asCredit(q *eventspec.Quote) holdfast.Amounts {
	amounts := a.price(q).Plus(a.fees(q))
	amounts.DiscountMinor = amounts.PriceMinor
	amounts.PriceMinor = 0
	return amounts
}

// taxedSums has a sum for each tax rate of an order, at the index that eventspec.TaxRates.Group gives.
type taxedSums [eventspec.TaxClasses]taxedSum

// total returns the sum over all rates.
func (a taxedSums) total() (sum taxedSum) {
	for _, part := range a {
		sum = sum.plus(part)
	}
	return sum
}

func (a taxedSums) minor() int64 { return a.total().Minor }

func (a taxedSums) plus(b taxedSums) taxedSums {
	for c := range a {
		a[c] = a[c].plus(b[c])
	}
	return a
}

func (a taxedSums) minus(b taxedSums) taxedSums {
	for c := range a {
		a[c] = a[c].plus(b[c].negated())
	}
	return a
}

// A partOrder says what a part of a sum consists of before anything else: the organizer keeps fees first, and gives prices
// back first.
type partOrder bool

const (
	feesFirst  partOrder = true
	priceFirst partOrder = false
)

// part returns a part of the money, spread over the rates in proportion, with the tax in it. The last part of a rate
// gets all the tax that is left.
func (a taxedSums) part(minor int64, q *eventspec.Quote, order partOrder) taxedSums {
	var weights [eventspec.TaxClasses]int64
	for c := range a {
		weights[c] = a[c].Minor
	}
	for c, share := range eventspec.Spread(minor, weights) {
		whole := a[c]
		if share == whole.Minor {
			continue
		}
		part := taxedSum{Minor: share, TaxMinor: min(q.Rates.TaxIn(eventspec.TaxClass(c), share), whole.TaxMinor)}
		switch price := whole.Minor - whole.FeesMinor; {
		case order == feesFirst && share <= whole.FeesMinor:
			part.FeesMinor = share
			part.FeeTaxMinor = part.TaxMinor
		case order == feesFirst:
			part.FeesMinor = whole.FeesMinor
			part.FeeTaxMinor = whole.FeeTaxMinor
		case share > price:
			part.FeesMinor = share - price
			part.FeeTaxMinor = part.TaxMinor - (whole.TaxMinor - whole.FeeTaxMinor)
		}
		a[c] = part
	}
	return a
}

// lineSum is the sum of some lines of an order, by kind of amount and by tax rate.
type lineSum struct {
	holdfast.Amounts
	taxed taxedSums
}

// orderValue is what an order is worth at one moment. The zero value is that of an order without money.
type orderValue struct {
	quote     eventspec.Quote
	open      ticketSet // see openTickets
	orderFee  bool      // the fee per order is open too, as it always is while a ticket is
	lines     lineSum   // the sum of what is open
	remaining int64     // lines less the credit: money that went back without a ticket
	kept      taxedSums // what the organizer kept of refunded tickets
	donation  int64     // see order_donation.go

	unassigned int64     // see orderDetails.UnassignedMinor
	left       leftGames // lines lacks their shares

	// Once the fees are refunded, lines has none, and refundedFees has those that it would have.
	feesRefunded bool
	refundedFees taxedSums
}

// valueOf returns what an order is worth now. For an unpaid order, that is what it will be worth once it is paid.
func (s *state) valueOf(o *orderRecord) orderValue {
	details := s.detailsOf(o)
	v := orderValue{quote: details.Quote, remaining: details.RemainingMinor, kept: details.Kept, feesRefunded: details.FeesRefunded}
	v.unassigned = details.UnassignedMinor
	v.donation = details.DonationMinor
	v.open = s.openTickets(o)
	v.orderFee = !v.open.isEmpty() || details.FeeStays
	if details.EntryCount > 0 { // no share has left an order that has only its sale
		v.left = s.leftGamesOf(o)
	}
	s.sumOpenLines(o, &v)
	return v
}

// sumOpenLines sets the lines of a value to those of its open tickets.
func (s *state) sumOpenLines(o *orderRecord, v *orderValue) {
	v.lines, _, v.refundedFees = s.worthOfLines(o, v, v.open, v.orderFee)
}

// worthOfLines is sumLines without the shares that have left, and without the fees that have been refunded alone, which it returns last.
func (s *state) worthOfLines(o *orderRecord, v *orderValue, tickets ticketSet, orderFee bool) (sum lineSum, fees, refunded taxedSums) {
	sum, fees = s.sumLines(o, &v.quote, tickets, orderFee)
	if v.left != nil {
		left, leftFees := s.sumLeft(o, v, tickets)
		sum = lineSum{sum.Plus(left.Negated()), sum.taxed.minus(left.taxed)}
		fees = fees.minus(leftFees)
	}
	if !v.feesRefunded {
		return sum, fees, taxedSums{}
	}
	sum.Amounts = sum.Plus(fees.total().fees(&v.quote).Negated())
	sum.taxed = sum.taxed.minus(fees)
	return sum, taxedSums{}, fees
}

// sumLines adds up some tickets of an order and, if orderFee is set, its fee per order. fees is the part of the sum that
// is fees and the tax on them.
func (s *state) sumLines(o *orderRecord, q *eventspec.Quote, tickets ticketSet, orderFee bool) (
	sum lineSum, fees taxedSums,
) {
	for index, t := range s.ticketsOf(o) {
		if tickets.has(index) {
			addLine(&sum, &fees, q, t.Line, t.AddOn)
		}
	}
	if orderFee {
		if line := q.OrderFee(); line != (eventspec.Line{}) {
			addLine(&sum, &fees, q, line, false)
		}
	}
	sum.taxed = sum.taxed.plus(fees)
	return sum, fees
}

// addLine adds a line to a sum, whose taxed does not get the fees yet.
func addLine(sum *lineSum, fees *taxedSums, q *eventspec.Quote, line eventspec.Line, addOn bool) {
	amounts := q.AmountsOf(line)
	feeRate := q.Rates.Group(eventspec.TaxOnFees)
	feeMinor := line.FeeMinor + q.Tax(line.FeeTaxMinor).TaxMinor
	fee := taxedSum{feeMinor, line.FeeTaxMinor, feeMinor, line.FeeTaxMinor}
	price := &sum.taxed[q.Rates.Group(eventspec.TaxClassOf(addOn))]
	*price = price.plus(taxedSum{Minor: amounts.Total() - fee.Minor, TaxMinor: line.TaxMinor - fee.TaxMinor})
	sum.Amounts = sum.Plus(amounts)
	fees[feeRate] = fees[feeRate].plus(fee)
}

// credit returns the money that went back without a ticket, and is not yet offset against a refunded ticket.
func (v *orderValue) credit() taxedSums {
	return v.lines.taxed.part(v.lines.Total()-v.remaining, &v.quote, priceFirst)
}

// remainingAmounts returns the parts of v.remaining.
func (v *orderValue) remainingAmounts() holdfast.Amounts {
	return v.lines.Plus(v.credit().total().asCredit(&v.quote).Negated())
}

// takeRemaining takes up to minor from the remaining value, and returns how much it took.
func (v *orderValue) takeRemaining(minor int64) int64 {
	minor = min(minor, v.remaining)
	v.remaining -= minor
	return minor
}

// takeKept takes up to minor from what the organizer has kept, and returns how much it took.
func (v *orderValue) takeKept(minor int64) int64 {
	minor = min(minor, v.kept.minor())
	v.kept = v.kept.minus(v.kept.part(minor, &v.quote, priceFirst))
	return minor
}

// newEntry returns the ledger entry that leads from one value of an order to another. It has all its amounts, so a
// preview can show it. Its rounding depends on the ledger so far, so it is valid only as the order's next entry.
func (s *state) newEntry(order orderSlot, kind holdfast.LedgerEntryKind, minor int64,
	before, after *orderValue) entryRecord {
	entry := entryRecord{
		AtMs: s.wallMs, Kind: kind, AmountMinor: minor,
		Tickets: before.open.differing(after.open), OrderFee: before.orderFee != after.orderFee,
		Kept: after.kept.minus(before.kept), Credit: before.credit().minus(after.credit()),
		RefundedFees: before.refundedFees.minus(after.refundedFees), DonationMinor: after.donation - before.donation,
		Shares: s.changeOfShares(s.orders.At(order), before, after),
	}
	s.roundTax(s.orders.At(order), &entry)
	return entry
}

// setValue stores an order's new value.
func (m *Machine) setValue(order orderSlot, v *orderValue) {
	details := m.editDetails(order)
	details.RemainingMinor = v.remaining
	details.Kept = v.kept
	details.DonationMinor = v.donation
	details.FeesRefunded = v.feesRefunded
	details.FeeStays = v.orderFee && v.open.isEmpty()
	details.UnassignedMinor = 0
	if !v.open.isEmpty() && v.unassigned > 0 {
		details.UnassignedMinor = min(v.unassigned, v.lines.Total()-v.remaining)
	}
	m.updateAttention(order)
}

// book adds an entry to an order's ledger, and gives it a receipt or credit note if it moves money. It leaves out an
// entry that changes no revenue if the ledger is full.
func (m *Machine) book(order orderSlot, entry entryRecord) {
	changesRevenue := !entry.Tickets.isEmpty() || entry.OrderFee || entry.hasSums()
	if !changesRevenue && m.state.isLedgerFull(m.state.orders.At(order)) {
		return
	}
	details := m.editDetails(order)
	o := m.state.orders.At(order)
	e := m.state.events[m.state.holds.At(o.Hold).Event]
	if m.state.movesMoney(o, &details.Quote, &entry) {
		entry.Receipt = m.state.nextReceipt(e)
	}
	entry.Issued = m.state.issue(o, &details.Quote, &entry)
	m.state.appendEntry(details, entry)
	m.state.indexEntry(&m.state.orderIndex, e, o, &details.Quote, &entry)
}

// sumsOf returns how an entry changes the revenue and its tax, at each rate. That leaves out a donation.
func (s *state) sumsOf(o *orderRecord, q *eventspec.Quote, entry *entryRecord) taxedSums {
	lines, _ := s.sumLines(o, q, entry.Tickets, entry.OrderFee)
	sums := lines.taxed
	if entry.Kind != holdfast.LedgerSale {
		sums = taxedSums{}.minus(sums)
	}
	for c, minor := range entry.Rounding {
		sums[c].TaxMinor += int64(minor)
	}
	if entry.hasSums() {
		sums = sums.plus(entry.Kept).plus(entry.Credit).plus(entry.RefundedFees).plus(entry.Shares)
	}
	for c, sum := range sums {
		sums[c] = taxedSum{Minor: sum.Minor, TaxMinor: sum.TaxMinor}
	}
	return sums
}

// roundTax makes the tax of a credit note differ from its net times its rate by less than a whole unit of the
// currency, as BR-S-09 of EN 16931 demands. A ticket's share of its order's tax can miss that in yen, but not in euros.
// Where it can, it takes back what earlier credit notes have rounded, so that an order which is refunded bit by bit
// usually ends with no tax.
func (s *state) roundTax(o *orderRecord, entry *entryRecord) {
	currency, _ := s.events[s.holds.At(o.Hold).Event].spec.Currency.Rule()
	if entry.Kind == holdfast.LedgerSale || currency.Decimals > 0 {
		return
	}
	details := s.detailsOf(o)
	q := &details.Quote
	for c, sum := range s.sumsOf(o, q, entry) {
		if sum == (taxedSum{}) {
			continue
		}
		tax := sum.TaxMinor
		for _, earlier := range s.entriesOf(&details) {
			tax -= int64(earlier.Rounding[c])
		}
		tax = q.Rates.FittingTax(eventspec.TaxClass(c), sum.Minor, tax)
		entry.Rounding[c] = int16(tax - sum.TaxMinor)
	}
}

// bookNote adds an entry that changes no revenue, such as the opening of a dispute. It does nothing if order is 0.
func (m *Machine) bookNote(order orderSlot, kind holdfast.LedgerEntryKind, minor int64) {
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
	return int(s.detailsOf(o).EntryCount)+1 >= s.limits.LedgerEntriesMax
}

// entriesOf returns the entry records of an order, oldest first.
func (s *state) entriesOf(details *orderDetails) (all []*entryRecord) {
	for slot := details.NewestEntry; slot != 0; slot = s.entries.At(slot).Older {
		all = append(all, s.entries.At(slot))
	}
	slices.Reverse(all)
	return all
}

// ledgerOfOrder returns an order's whole ledger, oldest first: a record for the first sale, and entriesOf.
func (s *state) ledgerOfOrder(o *orderRecord, details *orderDetails) []*entryRecord {
	return append([]*entryRecord{new(s.saleEntry(o, details))}, s.entriesOf(details)...)
}

// saleEntry returns the record that the first sale of an order would have.
func (s *state) saleEntry(o *orderRecord, details *orderDetails) entryRecord {
	return entryRecord{AtMs: o.SoldAtMs, Kind: holdfast.LedgerSale, AmountMinor: details.Quote.TotalMinor,
		Tickets: s.allTickets(o), OrderFee: true, DonationMinor: details.Quote.DonationMinor, Receipt: o.Receipt, Issued: o.Issued}
}

// entryViews returns an order's whole ledger, oldest first.
func (s *state) entryViews(o *orderRecord, details *orderDetails) (views []holdfast.LedgerEntry) {
	for _, entry := range s.ledgerOfOrder(o, details) {
		views = append(views, s.entryView(o, &details.Quote, entry))
	}
	return views
}

func (s *state) entryView(o *orderRecord, q *eventspec.Quote, entry *entryRecord) holdfast.LedgerEntry {
	return holdfast.LedgerEntry{Kind: entry.Kind, At: holdfast.WallTime(entry.AtMs), AmountMinor: entry.AmountMinor,
		Parts: s.entryParts(o, q, entry), Receipt: s.events[s.holds.At(o.Hold).Event].receiptNumber(entry.Receipt)}
}

func (s *state) entryParts(o *orderRecord, q *eventspec.Quote, entry *entryRecord) (parts []holdfast.LedgerPart) {
	s.eachEntryPart(o, q, entry, func(part holdfast.LedgerPart) { parts = append(parts, part) })
	return parts
}

func (s *state) eachEntryPart(o *orderRecord, q *eventspec.Quote, entry *entryRecord, visit func(holdfast.LedgerPart)) {
	signed := func(line eventspec.Line) (_ holdfast.Amounts, feeTaxMinor int64) {
		if entry.Kind == holdfast.LedgerSale {
			return q.AmountsOf(line), line.FeeTaxMinor
		}
		return q.AmountsOf(line).Negated(), -line.FeeTaxMinor
	}
	add := func(kind holdfast.LedgerPartKind, bps uint16, amounts holdfast.Amounts) {
		if amounts != (holdfast.Amounts{}) {
			visit(holdfast.LedgerPart{Kind: kind, Amounts: amounts, TaxBps: bps})
		}
	}
	for index, t := range s.ticketsOf(o) {
		if entry.Tickets.has(index) {
			amounts, feeTaxMinor := signed(t.Line)
			visit(holdfast.LedgerPart{Kind: holdfast.PartTicket,
				Ticket: holdfast.TicketNumber(index + 1), Amounts: amounts, TaxBps: t.taxBps(q),
				FeeTaxBps: q.Rates[eventspec.TaxOnFees], FeeTaxMinor: feeTaxMinor})
		}
	}
	if entry.OrderFee {
		if line := q.OrderFee(); line != (eventspec.Line{}) {
			amounts, _ := signed(line)
			add(holdfast.PartOrderFee, q.Rates[eventspec.TaxOnFees], amounts)
		}
	}
	if !entry.hasSums() && entry.Rounding == [eventspec.TaxClasses]int16{} { // as in every first sale
		return
	}
	add(holdfast.PartDonation, 0, holdfast.Amounts{PriceMinor: entry.DonationMinor})
	for c, kept := range entry.Kept {
		add(holdfast.PartKeptFees, q.Rates[c], kept.fees(q))
		add(holdfast.PartKeptPrice, q.Rates[c], kept.price(q))
	}
	for c, fees := range entry.RefundedFees {
		add(holdfast.PartRefundedFees, q.Rates[c], fees.fees(q))
	}
	for c, share := range entry.Shares {
		if share != (taxedSum{}) {
			visit(holdfast.LedgerPart{Kind: holdfast.PartGameShare, Amounts: share.price(q).Plus(share.fees(q)), TaxBps: q.Rates[c],
				FeeTaxMinor: share.FeeTaxMinor})
		}
	}
	creditKind := holdfast.PartCredit
	if entry.Kind == holdfast.LedgerChargeback || entry.Kind == holdfast.LedgerChargebackReversed {
		creditKind = holdfast.PartChargeback
	}
	for c, credit := range entry.Credit {
		if amounts := credit.asCredit(q); amounts != (holdfast.Amounts{}) {
			visit(holdfast.LedgerPart{Kind: creditKind, Amounts: amounts, TaxBps: q.Rates[c],
				FeeTaxMinor: credit.FeeTaxMinor})
		}
	}
	for c, minor := range entry.Rounding {
		add(holdfast.PartRounding, q.Rates[c], taxedSum{TaxMinor: int64(minor)}.price(q))
	}
}
