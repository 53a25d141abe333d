package mail

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// addRefund says how much went back, and for what.
func (v *messageView) addRefund(data *messageData) {
	tr := v.Locale
	about := data.about
	amount := data.refunded
	if amount.AmountMinor == 0 && len(about) == 0 { // a mail that is sent again is about the whole order
		amount = data.Refunded
		for _, t := range data.Tickets {
			if t.Refunded {
				about = append(about, t.Number)
			}
		}
	}
	add := func(text string) { v.Paragraphs = append(v.Paragraphs, text) }
	if amount.AmountMinor > 0 && data.PaidExternally {
		add(tr.Text("The organizer has paid {amount} back to you.", "amount", tr.Money(amount)))
	} else if amount.AmountMinor > 0 {
		add(tr.Text("We have refunded {amount}. It can take a few days until your bank shows the refund.",
			"amount", tr.Money(amount)))
	}
	if latestRefundKeptMoney(data.Entries) && len(data.about) > 0 && !data.InvoiceOpen {
		add(tr.Text("A part of what you paid is not refunded: fees, or what a returned seat has sold for less."))
	}
	if data.InvoiceOpen {
		add(tr.Text("Your invoice is reduced. Please pay only its new total."))
	}
	if data.WasNeverPaid() {
		add(tr.Text("Your invoice is cancelled. You owe nothing."))
	}
	switch {
	case len(about) > 0 && data.TicketsValid():
		add(tr.Text("Refunded tickets are no longer valid. Your other tickets stay valid."))
	case len(about) > 0:
		add(tr.Text("Refunded tickets are no longer valid."))
	case data.TicketsValid():
		add(tr.Text("This refund does not change your tickets."))
	}

	money := func(minor int64) string {
		return tr.Money(holdfast.Money{AmountMinor: minor, Currency: amount.Currency})
	}
	rest := amount.AmountMinor
	var parts []int64
	for _, t := range data.Tickets {
		if slices.Contains(about, t.Number) {
			part := refundedFor(data.Entries, t.Number)
			v.Refund = append(v.Refund, lineItemView{What: t.LabelIn(tr)})
			parts = append(parts, part)
			rest = rest - part
		}
	}
	if rest < 0 || amount.AmountMinor == 0 { // the money came in several steps, or not from us, so no rows would add up
		return
	}
	for i, part := range parts {
		v.Refund[i].Amount = money(part)
	}
	if rest > 0 && len(about) == 0 {
		v.Refund = append(v.Refund, lineItemView{tr.Text("A part of what you paid"), money(rest)})
	} else if rest > 0 {
		v.Refund = append(v.Refund, lineItemView{tr.Text("Fees and other amounts of the order"), money(rest)})
	}
}

// refundedFor returns what the latest refund of a ticket has booked for it, in minor units.
func refundedFor(entries []holdfast.LedgerEntry, ticket holdfast.TicketNumber) int64 {
	for _, entry := range slices.Backward(entries) {
		for _, part := range entry.Parts {
			if (entry.Kind == holdfast.LedgerRefund || entry.Kind == holdfast.LedgerProviderRefund) &&
				part.Kind == holdfast.PartTicket && part.Ticket == ticket {
				return -part.Amounts.Total()
			}
		}
	}
	return 0
}

// latestRefundKeptMoney reports whether the organizer has kept a part of the tickets of an order's latest refund.
func latestRefundKeptMoney(entries []holdfast.LedgerEntry) bool {
	for _, entry := range slices.Backward(entries) {
		if entry.Kind == holdfast.LedgerRefund {
			return slices.ContainsFunc(entry.Parts, func(part holdfast.LedgerPart) bool {
				return part.Kind == holdfast.PartKeptFees && part.Amounts.Total() > 0
			})
		}
	}
	return false
}
