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
	v.Dates = nil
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

// addRefunds says where the money of the email's refunds is.
func (v *messageView) addRefunds(data *messageData, reason holdfast.NotificationReason) {
	tr := v.Locale
	refunds := data.namedRefunds()
	tickets := data.tickets(func(t orderTicket) bool { return data.names(holdfast.NotificationRefunded, t) })
	// An email that is sent again names nothing, and is about the whole purchase.
	if len(refunds) == 0 && len(tickets) == 0 && slices.Contains(reasonsWithRefunds, reason) {
		for _, order := range data.orders() {
			for _, r := range slices.DeleteFunc(slices.Clone(order.Refunds), isSurplus) {
				refunds = append(refunds, withEntry(r, &order))
			}
		}
		tickets = data.tickets(func(t orderTicket) bool { return t.Refunded })
	}
	var records []holdfast.Refund
	for _, r := range refunds {
		records = append(records, r.Refund)
	}
	for _, note := range ordersummary.RefundNotes(records, data.Amount.Currency, tr) {
		v.Paragraphs = append(v.Paragraphs, note.Text)
	}
	isImported := func(t orderTicket) bool { return t.Import.PriceMinor > 0 }
	if slices.ContainsFunc(tickets, isImported) || reason == holdfast.NotificationEventCancelled && len(data.tickets(isImported)) > 0 {
		v.Paragraphs = append(v.Paragraphs, tr.Text("You bought these tickets in another shop, so this one cannot send your money back. Please ask the organizer."))
	}
	if data.hasBoughtNothing() {
		return
	}
	if slices.ContainsFunc(records, isSurplus) {
		v.Paragraphs = append(v.Paragraphs, tr.Text("We received more than was due, so the difference goes back to you."))
		return
	}
	switch reason {
	case holdfast.NotificationRefunded:
		v.explainRefund(data, tickets, refunds)
		v.itemizeRefund(data, tickets, refunds)
	case holdfast.NotificationUnpaid, holdfast.NotificationCancelled:
		if slices.ContainsFunc(data.Refunds, isVoid) {
			v.Paragraphs = append(v.Paragraphs, tr.Text("Because your payment failed, the refund that we announced is no longer needed."))
		}
	}
}

// explainRefund says what a refund of some tickets, or of none, means for the rest of the purchase.
func (v *messageView) explainRefund(data *messageData, about []orderTicket, refunds []bookedRefund) {
	tr := v.Locale
	add := func(text string) { v.Paragraphs = append(v.Paragraphs, text) }
	if hasKeptMoney(refunds, about) && !data.InvoiceOpen {
		add(tr.Text("Part of your payment is not refunded, for example fees, or the difference if a returned ticket was resold for less."))
	}
	if data.InvoiceOpen {
		add(tr.Text("Your invoice has been reduced. Please pay only the new total."))
	}
	if data.Status == holdfast.StatusCancelled && data.Amount.AmountMinor > 0 {
		add(tr.Text("Your invoice is cancelled. You owe nothing."))
	}
	hasValidTickets := len(data.tickets(orderTicket.Valid)) > 0
	switch {
	case len(about) > 0 && hasValidTickets:
		add(tr.Text("Refunded tickets are no longer valid. Your other tickets stay valid."))
	case len(about) > 0:
		add(tr.Text("Refunded tickets are no longer valid."))
	case hasValidTickets:
		add(tr.Text("This refund does not change your tickets."))
	}
}

// itemizeRefund lists what the money of some refunds is for.
func (v *messageView) itemizeRefund(data *messageData, tickets []orderTicket, refunds []bookedRefund) {
	tr := v.Locale
	var total, fees, donation int64
	for _, r := range refunds {
		if isVoid(r.Refund) || r.State == holdfast.RefundIsOffset {
			continue
		}
		total += r.AmountMinor
		if r.entry.RefundsOnlyFees() {
			fees += r.AmountMinor
		}
		if r.entry.Kind == holdfast.LedgerRefund && r.entry.DonationMinor() < 0 {
			donation += r.AmountMinor
		}
	}
	var rows []lineItemView
	rest := total
	for _, t := range tickets {
		_, booked := t.refund()
		minor := -booked.Amounts.Total()
		rows = append(rows, lineItemView{data.label(t, tr), tr.Money(data.Money(minor))})
		rest -= minor
	}
	if fees > 0 {
		rows = append(rows, lineItemView{tr.Text("Refunded fees"), tr.Money(data.Money(fees))})
		rest -= fees
	}
	if donation > 0 {
		rows = append(rows, lineItemView{tr.Text("Donation"), tr.Money(data.Money(donation))})
		rest -= donation
	}
	switch {
	case rest < 0 || total == 0: // a part was kept, or is not paid by these refunds, so the rows would not add up
		for i := range rows {
			rows[i].Amount = ""
		}
	case rest > 0 && len(tickets) == 0:
		rows = append(rows, lineItemView{tr.Text("Partial refund"), tr.Money(data.Money(rest))})
	case rest > 0:
		rows = append(rows, lineItemView{tr.Text("Fees and other charges"), tr.Money(data.Money(rest))})
	}
	if len(rows) > 0 {
		v.Lists = append(v.Lists, listView{tr.Text("What was refunded"), rows})
	}
}

func hasFailed(r holdfast.Refund) bool { return r.State == holdfast.RefundHasFailed }
func isSurplus(r holdfast.Refund) bool { return r.IsSurplus }
func isVoid(r holdfast.Refund) bool    { return r.State == holdfast.RefundIsVoid }

// bookedRefund is a refund with the ledger entry that it names, if any.
type bookedRefund struct {
	holdfast.Refund
	entry holdfast.LedgerEntry
}

func withEntry(r holdfast.Refund, order *ordersummary.Summary) bookedRefund {
	if r.Entry == 0 {
		return bookedRefund{Refund: r}
	}
	return bookedRefund{r, order.Entries[r.Entry]}
}

// namedRefunds returns each refund that a topic of the email names, once, in its current state.
func (data *messageData) namedRefunds() (all []bookedRefund) {
	for _, order := range data.orders() {
		seen := map[uint16]bool{}
		for _, topic := range data.topics {
			for _, r := range refundsOf(topic, &order) {
				if !seen[r.Number] {
					seen[r.Number] = true
					all = append(all, withEntry(r, &order))
				}
			}
		}
	}
	return all
}

// refundsOf returns the order's refund that a topic names, if any, with the parts that the shard has split off since.
func refundsOf(topic holdfast.EmailTopic, order *ordersummary.Summary) []holdfast.Refund {
	at := slices.IndexFunc(order.Refunds, func(r holdfast.Refund) bool { return r.Number == topic.Refund })
	if topic.Order != order.ID || at < 0 {
		return nil
	}
	named := order.Refunds[at]
	parts := []holdfast.Refund{named}
	missing := topic.AmountMinor - named.AmountMinor
	for _, r := range slices.Backward(order.Refunds[at+1:]) {
		isPart := r.GrantedAt.Equal(named.GrantedAt) && r.Payer == named.Payer && r.Entry == named.Entry
		if isPart && r.AmountMinor <= missing {
			parts = append(parts, r)
			missing -= r.AmountMinor
		}
	}
	return parts
}

// refund returns the ledger entry that has refunded a ticket, and the ticket's part of it. A ticket is refunded
// once, so later refunds do not change the result. Both are zero if the order was unpaid, and nothing was booked.
func (t orderTicket) refund() (holdfast.LedgerEntry, holdfast.LedgerPart) {
	for _, entry := range t.order.Entries {
		for _, part := range entry.Parts {
			isRefund := entry.Kind == holdfast.LedgerRefund || entry.Kind == holdfast.LedgerProviderRefund
			if isRefund && part.Kind == holdfast.PartTicket && part.Ticket == t.Number {
				return entry, part
			}
		}
	}
	return holdfast.LedgerEntry{}, holdfast.LedgerPart{}
}

// hasKeptMoney reports whether the organizer has kept a part of the money of some refunds. The tickets matter because one for
// which nothing goes back has no refund record.
func hasKeptMoney(refunds []bookedRefund, tickets []orderTicket) bool {
	var parts []holdfast.LedgerPart
	for _, r := range refunds {
		parts = append(parts, r.entry.Parts...)
	}
	for _, t := range tickets {
		entry, _ := t.refund()
		parts = append(parts, entry.Parts...)
	}
	return slices.ContainsFunc(parts, func(part holdfast.LedgerPart) bool {
		return (part.Kind == holdfast.PartKeptFees || part.Kind == holdfast.PartKeptPrice) && part.Amounts.Total() > 0
	})
}
