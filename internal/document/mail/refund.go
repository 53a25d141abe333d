package mail

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
)

// paymentReturned returns the email about a payment that has bought nothing. Its reader may have paid again since, or may
// have tried to change an order.
func paymentReturned(data *messageData, name string, tr *locale.Locale) (Message, error) {
	v := newMessageView(data, name, tr)
	v.Title = ""
	v.Subject = tr.Text("We are refunding your payment for {title}", "title", data.Title)
	v.Paragraphs = []string{
		tr.Text("Your payment of {amount} for {title} arrived, but we could not complete the purchase. You have no valid tickets from it.",
			"amount", tr.Money(data.amount), "title", data.Title),
		tr.Text("We are refunding the whole amount to the payment method that you used. This can take several days."),
		tr.Text("Tickets from any other payment are not affected."),
	}
	v.Footnote = tr.Text("You are receiving this email because this address was given at the checkout.")
	return render(v)
}

// addRefund says how much went back, and for what.
func (v *messageView) addRefund(data *messageData) {
	tr := v.Locale
	about := data.about
	amount := data.amount
	if amount.AmountMinor == 0 && len(about) == 0 { // an email that is sent again is about the whole order
		amount = data.Money(data.Balance.RefundedMinor)
		for _, t := range data.Tickets {
			if t.Refunded {
				about = append(about, t.Number)
			}
		}
	}
	add := func(text string) { v.Paragraphs = append(v.Paragraphs, text) }
	v.addRefundNotes(data, data.refundsOfMessage())
	if slices.ContainsFunc(data.about, data.hasKeptMoney) && !data.InvoiceOpen {
		add(tr.Text("Part of your payment is not refunded, for example fees, or the difference if a returned ticket was resold for less."))
	}
	if data.InvoiceOpen {
		add(tr.Text("Your invoice has been reduced. Please pay only the new total."))
	}
	if data.Status == holdfast.StatusCancelled && data.Total.AmountMinor > 0 {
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
			_, booked := data.refundOfTicket(t.Number)
			part := -booked.Amounts.Total()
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
		v.Refund = append(v.Refund, lineItemView{tr.Text("Partial refund"), money(rest)})
	} else if rest > 0 {
		v.Refund = append(v.Refund, lineItemView{tr.Text("Fees and other charges"), money(rest)})
	}
}

// refundsOfMessage returns the refunds that an email about a refund is for, in their current states.
func (data *messageData) refundsOfMessage() []holdfast.Refund {
	return slices.DeleteFunc(slices.Clone(data.Refunds), func(r holdfast.Refund) bool {
		switch {
		case data.refund != 0:
			return r.Number != data.refund
		case len(data.about) > 0: // no money has moved for them yet
			return !slices.Equal(r.Tickets, data.about)
		}
		return false
	})
}

func (v *messageView) addRefundNotes(data *messageData, refunds []holdfast.Refund) {
	for _, note := range ordersummary.RefundNotes(refunds, data.Total.Currency, v.Locale) {
		v.Paragraphs = append(v.Paragraphs, note.Text)
	}
}

// refundOfTicket returns the ledger entry that has refunded a ticket, and the ticket's part of it. A ticket is refunded
// once, so later refunds do not change the result. Both are zero if the order was unpaid, and nothing was booked.
func (data *messageData) refundOfTicket(ticket holdfast.TicketNumber) (holdfast.LedgerEntry, holdfast.LedgerPart) {
	for _, entry := range data.Entries {
		for _, part := range entry.Parts {
			if entry.Kind == holdfast.LedgerRefund && part.Kind == holdfast.PartTicket && part.Ticket == ticket {
				return entry, part
			}
		}
	}
	return holdfast.LedgerEntry{}, holdfast.LedgerPart{}
}

// hasKeptMoney reports whether the organizer has kept a part of the money when it refunded a ticket.
func (data *messageData) hasKeptMoney(ticket holdfast.TicketNumber) bool {
	entry, _ := data.refundOfTicket(ticket)
	return slices.ContainsFunc(entry.Parts, func(part holdfast.LedgerPart) bool {
		return (part.Kind == holdfast.PartKeptFees || part.Kind == holdfast.PartKeptPrice) && part.Amounts.Total() > 0
	})
}
