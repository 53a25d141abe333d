package refmodel

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file says what an order is worth, and writes its ledger: see docs/concepts/money.md.

// taxedSum is an amount of money and the tax that it contains.
type taxedSum struct{ sum, tax int64 }

// openTickets returns the tickets that are not refunded. A cancelled order has none.
func (o *modelOrder) openTickets() []*modelTicket {
	return filter(o.tickets, func(t *modelTicket) bool { return !t.Refunded && o.state != holdfast.OrderCancelled })
}

// lines returns the ledger's parts for some tickets, and for the fee per order if it goes with them.
func (o *modelOrder) lines(tickets []*modelTicket, withOrderFee bool) (parts []holdfast.LedgerPart, all taxedSum) {
	for _, t := range tickets {
		parts = append(parts, holdfast.LedgerPart{Kind: holdfast.PartTicket, Ticket: t.Number, Amounts: t.Amounts})
	}
	if withOrderFee && len(tickets) > 0 && o.orderFee != (holdfast.Amounts{}) {
		parts = append(parts, holdfast.LedgerPart{Kind: holdfast.PartOrderFee, Amounts: o.orderFee})
	}
	for _, part := range parts {
		all = taxedSum{all.sum + part.Amounts.Total(), all.tax + part.Amounts.Tax()}
	}
	return parts, all
}

// partOf returns x as a part of a whole, with its tax.
func (o *modelOrder) partOf(whole taxedSum, x int64) taxedSum {
	if x == whole.sum {
		return whole
	}
	return taxedSum{x, min(o.bill.taxIn(x), whole.tax)}
}

// takeKept gives back up to an amount of what the organizer has kept, and returns the rest of the amount.
func (o *modelOrder) takeKept(amount int64) (rest int64) {
	if amount == 0 {
		return 0
	}
	part := o.partOf(o.kept, min(amount, o.kept.sum))
	o.kept = taxedSum{o.kept.sum - part.sum, o.kept.tax - part.tax}
	return amount - part.sum
}

// revenue returns the order's revenue as the parts of a ledger entry would book it: each open line, the kept fees and
// the credit. An order that is not paid has none.
func (o *modelOrder) revenue() map[ledgerKey]holdfast.Amounts {
	all := map[ledgerKey]holdfast.Amounts{}
	if o.state == holdfast.OrderUnpaid || o.state == holdfast.OrderCancelled {
		return all
	}
	parts, open := o.lines(o.openTickets(), true)
	for _, part := range parts {
		all[ledgerKey{part.Kind, part.Ticket}] = part.Amounts
	}
	kept := o.bill.withTax(holdfast.Amounts{}, o.kept.tax)
	kept.FeesMinor = o.kept.sum - kept.TaxMinor
	all[ledgerKey{kind: holdfast.PartKeptFees}] = kept
	if given := open.sum - o.remaining; given > 0 {
		credit := o.bill.withTax(holdfast.Amounts{}, o.partOf(open, given).tax)
		credit.DiscountMinor = given - credit.TaxMinor
		all[ledgerKey{kind: holdfast.PartCredit}] = credit.Negated()
	}
	return all
}

type ledgerKey struct {
	kind   holdfast.LedgerPartKind
	ticket holdfast.TicketNumber
}

// book adds an entry to the order's ledger. Its parts are whatever has changed in the revenue since the last entry.
func (m *model) book(o *modelOrder, kind holdfast.LedgerEntryKind, amount int64) {
	entry := holdfast.LedgerEntry{
		Kind:        kind,
		At:          holdfast.WallTime(m.wallMs),
		AmountMinor: amount,
		TaxBps:      o.bill.taxBps,
	}
	var keys []ledgerKey
	for _, t := range o.tickets {
		keys = append(keys, ledgerKey{holdfast.PartTicket, t.Number})
	}
	now := o.revenue()
	for _, key := range append(keys, ledgerKey{kind: holdfast.PartOrderFee}, ledgerKey{kind: holdfast.PartKeptFees},
		ledgerKey{kind: holdfast.PartCredit}) {
		before, was := o.booked[key]
		after, is := now[key]
		if before != after || key.kind == holdfast.PartTicket && was != is {
			entry.Parts = append(
				entry.Parts,
				holdfast.LedgerPart{Kind: key.kind, Ticket: key.ticket, Amounts: after.Plus(before.Negated())},
			)
		}
	}
	if o.booked = now; len(entry.Parts) > 0 || !o.ledgerIsFull() {
		o.entries = append(o.entries, entry)
	}
}

func (o *modelOrder) ledgerIsFull() bool { return len(o.entries) >= holdfast.LedgerEntriesMax }

// bookFor adds an entry to the ledger of the payment's order, if it has one.
func (m *model) bookFor(p *modelPayment, kind holdfast.LedgerEntryKind, amount int64) {
	if p.order != nil {
		m.book(p.order.order, kind, amount)
	}
}
