package refmodel

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file says what an order is worth, and writes its ledger: see docs/concepts/money.md.

// taxedSum is an amount of money and the tax that it contains.
type taxedSum struct{ sum, tax int64 }

// byRate has money by its tax rate, in basis points.
type byRate map[uint16]taxedSum

func (m *byRate) add(bps uint16, sum, tax int64) {
	if *m == nil {
		*m = byRate{}
	}
	(*m)[bps] = taxedSum{(*m)[bps].sum + sum, (*m)[bps].tax + tax}
}

func (m byRate) sum() (sum int64) {
	for _, part := range m {
		sum += part.sum
	}
	return sum
}

// openTickets returns the tickets that are not refunded. A cancelled order has none.
func (o *modelOrder) openTickets() []*modelTicket {
	return filter(o.tickets, func(t *modelTicket) bool { return !t.Refunded && o.state != holdfast.OrderCancelled })
}

// lines returns the ledger's parts for some tickets, and for the fee per order if it goes with them; their sum; and the
// fees in that sum.
func (o *modelOrder) lines(tickets []*modelTicket, withOrderFee bool) (parts []holdfast.LedgerPart, all, fees byRate) {
	feeBps := o.bill.feeBps
	for _, t := range tickets {
		parts = append(parts, holdfast.LedgerPart{Kind: holdfast.PartTicket, Ticket: t.Number, Amounts: t.Amounts,
			TaxBps: t.TaxBps, FeeTaxBps: feeBps, FeeTaxMinor: t.feeTax})
		fee := o.bill.withTax(holdfast.Amounts{FeesMinor: t.Amounts.FeesMinor}, t.feeTax).Total()
		fees.add(feeBps, fee, t.feeTax)
		all.add(t.TaxBps, t.Amounts.Total()-fee, t.Amounts.Tax()-t.feeTax)
	}
	if withOrderFee && len(tickets) > 0 && o.orderFee != (holdfast.Amounts{}) {
		parts = append(parts, holdfast.LedgerPart{Kind: holdfast.PartOrderFee, Amounts: o.orderFee, TaxBps: feeBps})
		fees.add(feeBps, o.orderFee.Total(), o.orderFee.Tax())
	}
	all.add(feeBps, fees[feeBps].sum, fees[feeBps].tax)
	return parts, all, fees
}

// partOf returns x as a part of a whole, with its tax.
func (o *modelOrder) partOf(whole byRate, x int64) (part byRate) {
	var weights []int64
	for _, bps := range o.bill.rates() {
		weights = append(weights, whole[bps].sum)
	}
	for i, share := range spread(x, weights) {
		if bps := o.bill.rates()[i]; share == whole[bps].sum {
			part.add(bps, share, whole[bps].tax)
		} else {
			part.add(bps, share, min(taxIn(share, bps), whole[bps].tax))
		}
	}
	return part
}

// takeKept gives back up to an amount of what the organizer has kept, and returns the rest of the amount.
func (o *modelOrder) takeKept(amount int64) (rest int64) {
	taken := o.partOf(o.kept, min(amount, o.kept.sum()))
	for bps, part := range taken {
		o.kept.add(bps, -part.sum, -part.tax)
	}
	return amount - taken.sum()
}

// revenue returns the order's revenue as the parts of a ledger entry would book it: each open line, the kept fees and
// the credit. An order that is not paid has none.
func (o *modelOrder) revenue() map[ledgerKey]holdfast.LedgerPart {
	all := map[ledgerKey]holdfast.LedgerPart{}
	if o.state == holdfast.OrderUnpaid || o.state == holdfast.OrderCancelled {
		return all
	}
	parts, open, _ := o.lines(o.openTickets(), true)
	for bps, sum := range o.kept {
		kept := o.bill.withTax(holdfast.Amounts{}, sum.tax)
		kept.FeesMinor = sum.sum - kept.TaxMinor
		parts = append(parts, holdfast.LedgerPart{Kind: holdfast.PartKeptFees, Amounts: kept, TaxBps: bps})
	}
	for bps, sum := range o.partOf(open, open.sum()-o.remaining) {
		credit := o.bill.withTax(holdfast.Amounts{}, sum.tax)
		credit.DiscountMinor = sum.sum - credit.TaxMinor
		parts = append(parts, holdfast.LedgerPart{Kind: holdfast.PartCredit, Amounts: credit.Negated(), TaxBps: bps})
	}
	for _, part := range parts {
		all[ledgerKey{part.Kind, part.Ticket, part.TaxBps}] = part
	}
	return all
}

type ledgerKey struct {
	kind   holdfast.LedgerPartKind
	ticket holdfast.TicketNumber
	bps    uint16
}

// book adds an entry to the order's ledger. Its parts are whatever has changed in the revenue since the last entry.
func (m *model) book(o *modelOrder, kind holdfast.LedgerEntryKind, amount int64) {
	entry := holdfast.LedgerEntry{Kind: kind, At: holdfast.WallTime(m.wallMs), AmountMinor: amount}
	var keys []ledgerKey
	for _, t := range o.tickets {
		keys = append(keys, ledgerKey{holdfast.PartTicket, t.Number, t.TaxBps})
	}
	for _, kind := range []holdfast.LedgerPartKind{holdfast.PartOrderFee, holdfast.PartKeptFees, holdfast.PartCredit} {
		for _, bps := range o.bill.rates() {
			keys = append(keys, ledgerKey{kind: kind, bps: bps})
		}
	}
	now := o.revenue()
	hasMoney := false
	for _, key := range keys {
		before, was := o.booked[key]
		after, is := now[key]
		if before.Amounts != after.Amounts || key.kind == holdfast.PartTicket && was != is {
			change := after.Amounts.Plus(before.Amounts.Negated())
			entry.Parts = append(entry.Parts, holdfast.LedgerPart{Kind: key.kind, Ticket: key.ticket, Amounts: change,
				TaxBps: key.bps, FeeTaxBps: max(before.FeeTaxBps, after.FeeTaxBps),
				FeeTaxMinor: after.FeeTaxMinor - before.FeeTaxMinor})
			hasMoney = hasMoney || change.Total() != 0 || change.Tax() != 0
		}
	}
	if hasMoney {
		entry.Receipt = m.nextReceipt(o.event)
	}
	o.booked = now
	if currency, _ := o.event.spec.Currency.Rule(); hasMoney && kind != holdfast.LedgerSale && currency.Decimals == 0 {
		entry.Parts = append(entry.Parts, o.rounding(entry)...)
	}
	if len(entry.Parts) > 0 || !o.ledgerIsFull() || kind == holdfast.LedgerInvoicePaid {
		o.entries = append(o.entries, entry)
	}
}

// nextReceipt returns the number of an event's next receipt or credit note. A restore begins a new series.
func (m *model) nextReceipt(e *modelEvent) string {
	if e.receiptEpoch != m.epoch {
		e.receiptEpoch = m.epoch
		e.receipts = 0
	}
	series := fmt.Sprint("E", uint32(e.id))
	e.receipts++
	if m.epoch != 0 {
		series += "R" + strings.ToUpper(strconv.FormatInt(int64(m.epoch), 36))
	}
	return fmt.Sprintf("%s-%06d", series, e.receipts)
}

func (o *modelOrder) ledgerIsFull() bool { return len(o.entries) >= holdfast.LedgerEntriesMax }

// bookFor adds an entry to the ledger of the payment's order, if it has one.
func (m *model) bookFor(p *modelPayment, kind holdfast.LedgerEntryKind, amount int64) {
	if p.order != nil {
		m.book(p.order.order, kind, amount)
	}
}

// rounding returns the parts that make a credit note's tax fit its own sum, at each rate.
func (o *modelOrder) rounding(entry holdfast.LedgerEntry) (parts []holdfast.LedgerPart) {
	for _, bps := range o.bill.rates() {
		var gross, tax, earlier int64
		for _, part := range entry.Parts {
			price, fees := part.Taxed()
			for _, sum := range filter([]holdfast.Taxed{price, fees}, func(sum holdfast.Taxed) bool { return sum.TaxBps == bps }) {
				gross += sum.GrossMinor
				tax += sum.TaxMinor
			}
		}
		for _, other := range o.entries {
			for _, part := range other.Parts {
				if part.Kind == holdfast.PartRounding && part.TaxBps == bps {
					earlier += part.Amounts.Tax()
				}
			}
		}
		more := eventspec.TaxRates{bps}.FittingTax(0, gross, tax-earlier) - tax
		amounts := holdfast.Amounts{TaxMinor: more, FeesMinor: -more}
		if o.bill.taxIncluded {
			amounts = holdfast.Amounts{TaxIncludedMinor: more}
		}
		if more != 0 && (gross != 0 || tax != 0) {
			parts = append(parts, holdfast.LedgerPart{Kind: holdfast.PartRounding, Amounts: amounts, TaxBps: bps})
		}
	}
	return parts
}
