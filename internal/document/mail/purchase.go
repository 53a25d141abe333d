package mail

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
)

// This file describes the whole purchase in an email, whichever of its orders the email is about.

// orderTicket is a ticket with its order.
type orderTicket struct {
	ordersummary.Ticket
	order *ordersummary.Summary
}

// isUsableByBuyer reports whether the ticket is valid, and no friend holds it.
func (t orderTicket) isUsableByBuyer() bool { return t.Valid() && t.Holder.IsZero() }

func (t orderTicket) isIn(order holdfast.OrderID, numbers []holdfast.TicketNumber) bool {
	return t.order.ID == order && slices.Contains(numbers, t.Number)
}

// orders returns the orders of the purchase, oldest first. An offer has no purchase, and counts as its only order.
func (data *messageData) orders() []ordersummary.Summary {
	if len(data.purchase.Summaries) == 0 {
		return []ordersummary.Summary{data.Summary}
	}
	return data.purchase.Summaries
}

// tickets returns those tickets of the purchase that match, by date and seat.
func (data *messageData) tickets(matches func(orderTicket) bool) (found []orderTicket) {
	orders := data.orders()
	for i := range orders {
		for _, t := range orders[i].Tickets {
			if ticket := (orderTicket{t, &orders[i]}); matches(ticket) {
				found = append(found, ticket)
			}
		}
	}
	slices.SortStableFunc(found, func(a, b orderTicket) int {
		byStart := cmp.Compare(a.order.Spec.Details.Starts.UnixMs, b.order.Spec.Details.Starts.UnixMs)
		return cmp.Or(byStart, cmp.Compare(a.order.Event.ID, b.order.Event.ID), a.Compare(b.Ticket))
	})
	return found
}

// isAbout reports whether a topic of the email names an order.
func (data *messageData) isAbout(order holdfast.OrderID) bool {
	return slices.ContainsFunc(data.topics, func(t holdfast.EmailTopic) bool {
		return t.Order == order && t.Reason != holdfast.NotificationPaymentLinkCancelled // which leaves its order as it is
	})
}

// names reports whether a topic of the email with this reason names a ticket.
func (data *messageData) names(reason holdfast.NotificationReason, t orderTicket) bool {
	return slices.ContainsFunc(data.topics, func(topic holdfast.EmailTopic) bool {
		return topic.Reason == reason && t.isIn(topic.Order, topic.Tickets)
	})
}

// label names a ticket, with its date if the purchase has several.
func (data *messageData) label(t orderTicket, tr *locale.Locale) string {
	label := labelWithDays(t.Ticket, t.order.Spec, tr)
	if slices.ContainsFunc(data.orders(), func(o ordersummary.Summary) bool { return o.Event.ID != t.order.Event.ID }) {
		label += " · " + cmp.Or(eventinfo.TitleAndWhen(t.order.Spec, tr), t.order.Title)
	}
	return label
}

// statusForBuyer says why the buyer no longer has a ticket, or returns "".
func statusForBuyer(t orderTicket, tr *locale.Locale) string {
	switch t.Status {
	case holdfast.TicketRefunded:
		return tr.Text("refunded")
	case holdfast.TicketEventCancelled:
		return tr.Text("cancelled")
	case holdfast.TicketExchanged:
		return tr.Text("exchanged")
	case holdfast.TicketReturned:
		return tr.Text("returned for resale")
	}
	if !t.Holder.IsZero() {
		return tr.Text("transferred")
	}
	return ""
}

// addList names the matching tickets below a heading, if there are any. Without seats, only their numbers tell them apart.
func (v *messageView) addList(data *messageData, heading string, matches func(orderTicket) bool) {
	list := listView{Heading: heading}
	for _, t := range data.tickets(matches) {
		list.Rows = append(list.Rows, lineItemView{What: data.label(t, v.Locale) + " · " + t.Name})
	}
	if len(list.Rows) > 0 {
		v.Lists = append(v.Lists, list)
	}
}

// addNewAndKept lists the buyer's valid tickets: first the new ones, and then the others.
func (v *messageView) addNewAndKept(data *messageData, isNew func(orderTicket) bool) {
	tr := v.Locale
	v.addList(data, tr.Text("New in your order"), func(t orderTicket) bool { return t.isUsableByBuyer() && isNew(t) })
	v.addList(data, tr.Text("Still valid"), func(t orderTicket) bool { return t.isUsableByBuyer() && !isNew(t) })
}

// addUnaffected limits bad news to the tickets that it concerns, if the purchase has others.
func (v *messageView) addUnaffected(data *messageData) {
	tr := v.Locale
	if len(data.tickets(orderTicket.Valid)) == 0 {
		return
	}
	v.Paragraphs[0] = tr.Text("This email is about only a part of your order.") + " " + v.Paragraphs[0]
	v.addList(data, tr.Text("Affected"), func(t orderTicket) bool {
		return data.isAbout(t.order.ID) && !t.Valid() && t.Status != holdfast.TicketExchanged
	})
	v.addList(data, tr.Text("Still valid"), orderTicket.isUsableByBuyer)
}

// origin returns the link from the email's order to the one whose change has made it, or nil.
func (data *messageData) origin() *holdfast.OrderLink {
	if data.IsInBasket() {
		return nil
	}
	return data.LinkTo(holdfast.Origin)
}

// isOfAddOns reports whether the email's order has added to the purchase, and replaced nothing. An imported one has tickets
// that their seller has moved from another date.
func (data *messageData) isOfAddOns() bool {
	origin := data.origin()
	return origin != nil && len(origin.Tickets) == 0 && !data.IsImported() && data.SeasonTicket.Number == 0
}

// addChange says what an exchange or a purchase of add-ons has ended, added, left alone and cost.
func (v *messageView) addChange(data *messageData) {
	tr := v.Locale
	paid := tr.Money(data.Money(data.Balance.PaidMinor))
	switch {
	case data.Balance.PaidMinor > 0 && data.isOfAddOns():
		v.Paragraphs = append(v.Paragraphs, tr.Text("You have paid {amount} for them.", "amount", paid))
	case data.Balance.PaidMinor > 0:
		v.Paragraphs = append(v.Paragraphs, tr.Text("You have paid the difference of {amount}.", "amount", paid))
	case len(data.namedRefunds()) == 0:
		v.Paragraphs = append(v.Paragraphs, tr.Text("There is nothing to pay."))
	}
	if origin := data.origin(); origin != nil {
		v.addList(data, tr.Text("No longer valid"), func(t orderTicket) bool { return t.isIn(origin.Order, origin.Tickets) })
	}
	v.addNewAndKept(data, func(t orderTicket) bool { return t.order.ID == data.ID })
}

// ordersGivenOut returns the orders whose links and codes the email has. That of new add-ons leaves out earlier orders,
// because buyers forward it, for example to the driver. Sending again loses nothing by that: it names the oldest valid order.
func (data *messageData) ordersGivenOut(reason holdfast.NotificationReason) []ordersummary.Summary {
	if reason == holdfast.NotificationPaid && data.isOfAddOns() {
		own := slices.IndexFunc(data.orders(), func(o ordersummary.Summary) bool { return o.ID == data.ID })
		return data.orders()[own:]
	}
	return data.orders()
}

// tokensOfOtherOrders returns the parameters with which the email's link also opens the other orders that have a valid ticket. A
// link alone shows the codes of one order, and with these it still shows none that is sold later.
func (data *messageData) tokensOfOtherOrders(reason holdfast.NotificationReason) (parameters string) {
	for _, order := range data.ordersGivenOut(reason) {
		own := data.tickets(func(t orderTicket) bool { return t.order.ID == order.ID && t.isUsableByBuyer() })
		if order.ID == data.ID || len(own) == 0 {
			continue
		}
		if _, token, ok := strings.Cut(data.linkTo(&order), "?t="); ok {
			parameters += "&also=" + token
		}
	}
	return parameters
}

// addTickets lists the buyer's tickets. Those that were exchanged are left out, because their replacements are there.
func (v *messageView) addTickets(data *messageData) {
	tr := v.Locale
	for _, t := range data.tickets(func(t orderTicket) bool { return t.Status != holdfast.TicketExchanged }) {
		seat := seatView{Status: statusForBuyer(t, tr), Price: tr.Money(data.Money(t.PriceMinor()))}
		if t.Import.ID != "" && t.Import.PriceMinor == 0 { // the seller's file may have had no prices
			seat.Price = ""
		}
		if data.Code != 0 { // an offer has none
			seat.Name = t.Name
		}
		v.addSeat(t, seat)
		if t.Holder.IsZero() {
			v.tickets = append(v.tickets, t)
		}
	}
}

// addSeat lists a ticket under its date.
func (v *messageView) addSeat(t orderTicket, seat seatView) {
	seat.Label = labelWithDays(t.Ticket, t.order.Spec, v.Locale)
	date := v.dateOf(t.order)
	date.Seats = append(date.Seats, seat)
	date.tickets = append(date.tickets, t.Ticket)
}

// dateOf returns the part of the email about an order's date. It adds one if necessary.
func (v *messageView) dateOf(order *ordersummary.Summary) *dateView {
	for _, date := range v.Dates {
		if date.event == order.Event.ID {
			return date
		}
	}
	date := &dateView{Title: order.Title, ShowTitle: order.Spec.Details.ShowTitle, event: order.Event.ID, spec: order.Spec,
		games: order.Games}
	v.Dates = append(v.Dates, date)
	return date
}

// addBill adds the price of what the buyer has now, or of what is offered.
func (v *messageView) addBill(data *messageData) {
	tr := v.Locale
	var bill ordersummary.Bill
	if len(data.purchase.Summaries) > 0 {
		bill = data.purchase.Bill(tr)
		v.HasNewTotal = bill.Total.AmountMinor != data.purchase.FirstSaleMinor()
		v.Order = data.purchase.Code.String()
		if minor := data.purchase.Summaries[0].VouchersMinor(); minor > 0 && !v.HasNewTotal {
			v.ByVouchers = tr.Money(data.Money(minor))
		}
		if data.purchase.IsPaidElsewhere() {
			return
		}
	} else {
		bill = ordersummary.NewBill(data.Spec, data.Layout, data.Order.Tickets, data.OrderFee, data.DonatedMinor, data.Amount)
	}
	v.Total = tr.Money(bill.Total)
	for _, item := range bill.LineItems {
		what := tr.Text(item.Text)
		if item.Count > 0 {
			what += " × " + tr.Count(int64(item.Count))
		}
		if item.Date != "" {
			what += " · " + item.Date
		}
		v.LineItems = append(v.LineItems, lineItemView{what, tr.Money(data.Money(item.AmountMinor))})
	}
	if bill.FeesIncludedMinor != 0 {
		v.FeeName = tr.Text(bill.FeeName)
		v.FeesIncluded = tr.Money(data.Money(bill.FeesIncludedMinor))
	}
	if bill.TaxIncludedMinor != 0 {
		v.TaxIncluded = tr.Money(data.Money(bill.TaxIncludedMinor))
		v.TaxName = eventinfo.TaxName(data.Spec.TimeZone.Name, tr)
	}
}

// hasNewCode reports whether the buyer may have the ticket with another code: from its seller, or from before the event had a pool.
func (t orderTicket) hasNewCode() bool {
	isLate := func(c holdfast.ExternalCode) bool { return c.IsLate && c.Version == t.Version }
	return t.Import.ID != "" && t.ExternalCode == "" || slices.ContainsFunc(t.order.ExternalCodes[t.Number], isLate)
}
