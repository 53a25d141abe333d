package refmodel

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file says what an order is worth, and writes its ledger: see docs/concepts/money.md.

// taxedSum is an amount of money and the tax that it contains. fees and feeTax are parts of the two.
type taxedSum struct{ sum, tax, fees, feeTax int64 }

// byRate has money by its tax rate, in basis points.
type byRate map[uint16]taxedSum

// add adds a part, or with the sign -1 subtracts it.
func (m *byRate) add(bps uint16, part taxedSum, sign int64) {
	if *m == nil {
		*m = byRate{}
	}
	was := (*m)[bps]
	(*m)[bps] = taxedSum{was.sum + sign*part.sum, was.tax + sign*part.tax, was.fees + sign*part.fees, was.feeTax + sign*part.feeTax}
}

func (m *byRate) addAll(parts byRate, sign int64) {
	for bps, part := range parts {
		m.add(bps, part, sign)
	}
}

func (m byRate) sum() (sum int64) {
	for _, part := range m {
		sum += part.sum
	}
	return sum
}

// openTickets returns the tickets that are neither refunded nor exchanged. A cancelled order has none.
func (o *modelOrder) openTickets() []*modelTicket {
	return filter(o.tickets, func(t *modelTicket) bool { return !t.Refunded && !t.exchanged && o.state != holdfast.OrderCancelled })
}

func (o *modelOrder) hasOrderFee() bool { return o.feeStays || len(o.openTickets()) > 0 }

// lines returns the ledger's parts for some tickets, and for the fee per order if it goes with them; their sum; and the
// fees in that sum.
func (o *modelOrder) lines(tickets []*modelTicket, withOrderFee bool) (parts []holdfast.LedgerPart, all, fees byRate) {
	feeBps := o.bill.feeBps
	for _, t := range tickets {
		parts = append(parts, holdfast.LedgerPart{Kind: holdfast.PartTicket, Ticket: t.Number, Amounts: t.Amounts,
			TaxBps: t.TaxBps, FeeTaxBps: feeBps, FeeTaxMinor: t.feeTax})
		fee := o.bill.withTax(holdfast.Amounts{FeesMinor: t.Amounts.FeesMinor}, t.feeTax).Total()
		fees.add(feeBps, taxedSum{fee, t.feeTax, fee, t.feeTax}, +1)
		all.add(t.TaxBps, taxedSum{sum: t.Amounts.Total() - fee, tax: t.Amounts.Tax() - t.feeTax}, +1)
	}
	if withOrderFee && o.hasOrderFee() && o.orderFee != (holdfast.Amounts{}) {
		parts = append(parts, holdfast.LedgerPart{Kind: holdfast.PartOrderFee, Amounts: o.orderFee, TaxBps: feeBps})
		fees.add(feeBps, taxedSum{o.orderFee.Total(), o.orderFee.Tax(), o.orderFee.Total(), o.orderFee.Tax()}, +1)
	}
	if o.feesRefunded {
		_, refunded := o.bill.divide(fees[feeBps])
		return append(parts, holdfast.LedgerPart{Kind: holdfast.PartRefundedFees, Amounts: refunded.Negated(), TaxBps: feeBps}), all, nil
	}
	all.addAll(fees, +1)
	return parts, all, fees
}

// What a part of a sum consists of before anything else.
const (
	feesFirst  = true
	priceFirst = false
)

// partOf returns x as a part of a whole, with its tax.
func (o *modelOrder) partOf(whole byRate, x int64, startsWithFees bool) (parts byRate) {
	var weights []int64
	for _, bps := range o.bill.rates() {
		weights = append(weights, whole[bps].sum)
	}
	for i, share := range spread(x, weights) {
		bps := o.bill.rates()[i]
		all := whole[bps]
		part := taxedSum{sum: share, tax: min(taxIn(share, bps), all.tax)}
		price := taxedSum{sum: all.sum - all.fees, tax: all.tax - all.feeTax}
		fees := taxedSum{sum: all.fees, tax: all.feeTax}
		switch {
		case startsWithFees && share <= fees.sum:
			fees = part
		case startsWithFees:
		case share <= price.sum:
			fees = taxedSum{}
		default:
			fees = taxedSum{sum: share - price.sum, tax: part.tax - price.tax}
		}
		part.fees = fees.sum
		part.feeTax = fees.tax
		if share == all.sum {
			part = all
		}
		parts.add(bps, part, +1)
	}
	return parts
}

// divide returns the price and the fees of a sum, each with its tax.
func (b modelBill) divide(sum taxedSum) (price, fees holdfast.Amounts) {
	price = b.withTax(price, sum.tax-sum.feeTax)
	price.PriceMinor = sum.sum - sum.fees - price.TaxMinor
	fees = b.withTax(fees, sum.feeTax)
	fees.FeesMinor = sum.fees - fees.TaxMinor
	return price, fees
}

// takeKept gives back up to an amount of what the organizer has kept, and returns the rest of the amount.
func (o *modelOrder) takeKept(amount int64) (rest int64) {
	taken := o.partOf(o.kept, min(amount, o.kept.sum()), priceFirst)
	o.kept.addAll(taken, -1)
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
	parts = append(parts, holdfast.LedgerPart{Kind: holdfast.PartDonation, Amounts: holdfast.Amounts{PriceMinor: o.donation}})
	for bps, sum := range o.kept {
		price, fees := o.bill.divide(sum)
		parts = append(parts, holdfast.LedgerPart{Kind: holdfast.PartKeptFees, Amounts: fees, TaxBps: bps},
			holdfast.LedgerPart{Kind: holdfast.PartKeptPrice, Amounts: price, TaxBps: bps})
	}
	for bps, sum := range o.partOf(open, open.sum()-o.remaining, priceFirst) {
		price, fees := o.bill.divide(sum)
		credit := price.Plus(fees).Plus(holdfast.Amounts{PriceMinor: -price.PriceMinor, DiscountMinor: price.PriceMinor})
		parts = append(parts, holdfast.LedgerPart{Kind: holdfast.PartCredit, Amounts: credit.Negated(), TaxBps: bps,
			FeeTaxMinor: -sum.feeTax})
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
	if o.unassigned > 0 {
		_, open, _ := o.lines(o.openTickets(), true)
		o.unassigned = min(o.unassigned, open.sum()-o.remaining)
	}
	if len(o.openTickets()) == 0 {
		o.unassigned = 0
	}
	entry := holdfast.LedgerEntry{Kind: kind, At: holdfast.WallTime(m.wallMs), AmountMinor: amount}
	var keys []ledgerKey
	for _, t := range o.tickets {
		keys = append(keys, ledgerKey{holdfast.PartTicket, t.Number, t.TaxBps})
	}
	for _, kind := range []holdfast.LedgerPartKind{holdfast.PartOrderFee, holdfast.PartKeptFees, holdfast.PartRefundedFees, holdfast.PartCredit} {
		for _, bps := range o.bill.rates() {
			keys = append(keys, ledgerKey{kind: kind, bps: bps})
			if kind == holdfast.PartKeptFees {
				keys = append(keys, ledgerKey{kind: holdfast.PartKeptPrice, bps: bps})
			}
		}
		if kind == holdfast.PartOrderFee {
			keys = append(keys, ledgerKey{kind: holdfast.PartDonation})
		}
	}
	now := o.revenue()
	hasMoney := false
	for _, key := range keys {
		before, was := o.booked[key]
		after, is := now[key]
		if before.Amounts != after.Amounts || key.kind == holdfast.PartTicket && was != is {
			change := after.Amounts.Plus(before.Amounts.Negated())
			if key.kind == holdfast.PartCredit && (kind == holdfast.LedgerChargeback || kind == holdfast.LedgerChargebackReversed) {
				key.kind = holdfast.PartChargeback
			}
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
	if len(entry.Parts) > 0 || !o.ledgerIsFull() {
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

func (o *modelOrder) ledgerIsFull() bool {
	return len(o.entries) >= o.event.shard.limits.LedgerEntriesMax
}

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
		amounts := holdfast.Amounts{TaxMinor: more, PriceMinor: -more}
		if o.bill.taxIncluded {
			amounts = holdfast.Amounts{TaxIncludedMinor: more}
		}
		if more != 0 && (gross != 0 || tax != 0) {
			parts = append(parts, holdfast.LedgerPart{Kind: holdfast.PartRounding, Amounts: amounts, TaxBps: bps})
		}
	}
	return parts
}
