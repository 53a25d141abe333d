package mail

import (
	"cmp"
	html "html/template"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/document/receipt"
)

// messageView is the data passed to the email templates.
type messageView struct {
	Letter
	Look         lookView
	Signature    string
	Refund       []lineItemView // what was refunded
	Title        string         // the event's title
	When         string         // When, Doors and Where may be empty
	Doors        string
	Where        string
	Image        string // URL of the event's image; may be empty
	Performers   string
	About        string // the event's description in Markdown; only receipts have it
	AboutHTML    html.HTML
	Contact      string // the organizer's name and email address
	Order        string // the order's code; empty for an offer
	ContactEmail string
	Seats        []seatView
	LineItems    []lineItemView
	Total        string
	TaxIncluded  string         // empty means none
	Changes      []lineItemView // refunds and the like; with Total they add up to NewTotal
	NewTotal     string

	FeeName, FeesIncluded string

	Reservations []map[string]any      // see eventinfo.Reservation
	tickets      []ordersummary.Ticket // the reader's
	holder       string
	days         holdfast.DaySet // of the tickets that the email is about
}

// Words are what an organizer has written, as plain text. An email with a subject of its own has nothing else to say; in
// others the text follows the first paragraph.
type Words struct{ Subject, Text string }

// addWords adds the organizer's words to an email that has its subject and its paragraphs.
func (v *messageView) addWords(words Words) {
	var own []string
	for paragraph := range strings.SplitSeq(words.Text, "\n\n") {
		if paragraph = strings.TrimSpace(paragraph); paragraph != "" {
			own = append(own, paragraph)
		}
	}
	v.Subject = cmp.Or(words.Subject, v.Subject)
	v.Paragraphs = slices.Insert(v.Paragraphs, min(1, len(v.Paragraphs)), own...)
}

type lineItemView struct{ What, Amount string }

// seatView is a ticket. Status says why it is not valid for the reader. All but Label may be empty.
type seatView struct{ Label, Name, Price, Status string }

// messageTexts holds the wording of the email for each notification reason. Reasons that are not listed send no email.
var messageTexts = map[holdfast.NotificationReason]struct {
	subject, linkText string
	paragraphs        []string
}{
	holdfast.NotificationPaid: {
		subject:    locale.Message("Your tickets for {title}"),
		linkText:   locale.Message("View my tickets"),
		paragraphs: []string{locale.Message("Thank you for your order. Your tickets are ready.")},
	},
	holdfast.NotificationInvoiced: {
		subject:  locale.Message("Your tickets and invoice for {title}"),
		linkText: locale.Message("View my tickets"),
		paragraphs: []string{
			locale.Message("Thank you for your order. Your tickets are ready, but the invoice is not paid yet."),
		},
	},
	holdfast.NotificationDisputeWon: {
		subject:  locale.Message("Your tickets for {title} are no longer on hold"),
		linkText: locale.Message("View my order"),
		paragraphs: []string{
			locale.Message("The payment dispute has been resolved, and the payment stands. Tickets that were on hold are valid again."),
		},
	},
	holdfast.NotificationDisputeLost: {
		subject:  locale.Message("Your tickets for {title} are no longer valid"),
		linkText: locale.Message("View my order"),
		paragraphs: []string{
			locale.Message("Your bank has reversed the payment, so your tickets are no longer valid."),
		},
	},
	holdfast.NotificationRefunded: {
		subject:  locale.Message("Your refund for {title}"),
		linkText: locale.Message("View my order"),
	},
	holdfast.NotificationRefundFailed: {
		subject:  locale.Message("Your refund for {title} could not be sent"),
		linkText: locale.Message("View my order"),
	},
	holdfast.NotificationUnpaid: {
		subject:  locale.Message("Your payment for {title} failed"),
		linkText: locale.Message("Pay again"),
		paragraphs: []string{
			locale.Message(
				"Your bank did not complete the payment. We will hold your seats for a short time. Your tickets are not valid until you have paid."),
			locale.Message("If you do not pay in time, your order will be cancelled and you will not be charged."),
		},
	},
	holdfast.NotificationCancelled: {
		subject:  locale.Message("Your order for {title} was cancelled"),
		linkText: locale.Message("View my order"),
		paragraphs: []string{
			locale.Message("We did not receive your payment, so we have cancelled your order. You were not charged."),
		},
	},
	holdfast.NotificationDisputed: {
		subject:  locale.Message("Your tickets for {title} are on hold"),
		linkText: locale.Message("View my order"),
		paragraphs: []string{
			locale.Message(
				"Your bank has told us that the payment is disputed. Your tickets are not valid until this is resolved. If you did not dispute the payment, please contact your bank."),
		},
	},
	holdfast.NotificationReseated: {
		subject:  locale.Message("Your new seats for {title}"),
		linkText: locale.Message("View my tickets"),
		paragraphs: []string{
			locale.Message(
				"We have changed your seats. Please use your new tickets: the old ones are no longer valid."),
		},
	},
	holdfast.NotificationExchanged: {
		subject:  locale.Message("Your exchanged tickets for {title}"),
		linkText: locale.Message("View my tickets"),
	},
	holdfast.NotificationInvoicePaid: {
		subject:  locale.Message("Your invoice for {title} is paid"),
		linkText: locale.Message("View my tickets"),
	},
	holdfast.NotificationInvoicePartPaid: {
		subject:  locale.Message("We have received your payment for {title}"),
		linkText: locale.Message("View my tickets"),
	},
	holdfast.NotificationEventCancelled: {
		subject:  locale.Message("{title} is cancelled"),
		linkText: locale.Message("View my order"),
		paragraphs: []string{
			locale.Message("Unfortunately, the event has been cancelled. Your tickets are no longer valid."),
		},
	},
	holdfast.NotificationPostponed: {
		subject:    locale.Message("New date for {title}"),
		linkText:   locale.Message("View my tickets"),
		paragraphs: []string{locale.Message("The event has a new date. Your tickets stay valid.")},
	},
	holdfast.NotificationVenueChanged: {subject: locale.Message("New venue for {title}"),
		linkText:   locale.Message("View my tickets"),
		paragraphs: []string{locale.Message("The event has a new venue. Your tickets stay valid.")}},
	holdfast.NotificationEventChanged: {
		subject:  locale.Message("Changes to {title}"),
		linkText: locale.Message("View my tickets"),
		paragraphs: []string{
			locale.Message("The event times or line-up have changed. Your tickets stay valid."),
		},
	},
	holdfast.NotificationTransferred: {
		subject:  locale.Message("Your ticket for {title} was transferred"),
		linkText: locale.Message("View my order"),
		paragraphs: []string{
			locale.Message("Your friend has accepted the ticket. Your code for it is no longer valid."),
		},
	},
	holdfast.NotificationRecalled: {
		subject:    locale.Message("Your ticket for {title} is back"),
		linkText:   locale.Message("View my tickets"),
		paragraphs: []string{locale.Message("A ticket that you had transferred is yours again. It has a new code.")},
	},
	holdfast.NotificationReturned: {
		subject:  locale.Message("You have returned a ticket for {title}"),
		linkText: locale.Message("View my order"),
		paragraphs: []string{
			locale.Message("Your seat is on sale again. We will refund you when it is sold."),
			locale.Message(
				"If nobody buys it, there is no refund. You can take the ticket back unless someone is already buying it."),
		},
	},
	holdfast.NotificationReturnWithdrawn: {
		subject:    locale.Message("Your ticket for {title} is back"),
		linkText:   locale.Message("View my tickets"),
		paragraphs: []string{locale.Message("The ticket is yours again.")},
	},
	holdfast.NotificationMessage: {linkText: locale.Message("View my tickets")},
	holdfast.NotificationOffered: {
		subject:  locale.Message("Tickets for {title} are available for you"),
		linkText: locale.Message("Buy these seats"),
	},
	holdfast.NotificationBanned: {
		subject:  locale.Message("Your order for {title} was cancelled"),
		linkText: locale.Message("View my order"),
		paragraphs: []string{
			locale.Message("The organizer has cancelled your order, because it appears to break the rules of the sale, " +
				"such as the limit per person. If that is a mistake, you can appeal:"),
		},
	},
	holdfast.NotificationBallotReminder: {
		subject:  locale.Message("Reminder: your tickets for {title} are not paid yet"),
		linkText: locale.Message("Buy these seats"),
	},
	holdfast.NotificationBallotOffer: {
		subject:  locale.Message("You can buy tickets for {title}"),
		linkText: locale.Message("Buy these seats"),
	},
}

// compose renders the email that notifies a buyer about an order. ok is false if this kind of notification has no email.
func compose(
	data *messageData, reason holdfast.NotificationReason, name string, tr *locale.Locale,
) (message Message, ok bool, err error) {
	switch reason {
	case holdfast.NotificationAddressChanged:
		message, err = addressChanged(data, tr)
		return message, true, err
	case holdfast.NotificationBallotLost:
		message, err = ballotLost(data, tr)
		return message, true, err
	case holdfast.NotificationPaymentReturned:
		message, err = paymentReturned(data, name, tr)
		return message, true, err
	}
	texts, ok := messageTexts[reason]
	if !ok || data.isOutdated(reason) {
		return Message{}, false, nil
	}
	if reason == holdfast.NotificationInvoiced && !data.InvoiceOpen { // it was paid meanwhile
		texts = messageTexts[holdfast.NotificationPaid]
	}
	v := newMessageView(data, name, tr)
	v.Buttons = []brand.Link{{Text: tr.Text(texts.linkText), URL: data.link}}
	v.Footnote = tr.Text(
		"You are receiving this email because tickets were ordered with this address. Anyone with the link above can use the tickets, so please do not share it.")
	for _, paragraph := range texts.paragraphs {
		v.Paragraphs = append(v.Paragraphs, tr.Text(paragraph))
	}
	v.days = data.Days()
	if reason != holdfast.NotificationMessage { // its reader may have several orders
		v.Order = data.Code.String()
		v.Total = tr.Money(data.Total)
		v.addDetails(data, reason)
		order, _ := data.Source()
		v.Paragraphs = append(v.Paragraphs, receipt.Reminder(&order, data.documents, tr)...)
		v.addTicketsAndAmounts(data)
		v.tickets = slices.DeleteFunc(slices.Clone(data.Tickets), func(t ordersummary.Ticket) bool { return !t.Holder.IsZero() })
	}
	message, err = finish(v, data, reason, texts.subject)
	return message, true, err
}

// isOutdated reports whether the order has changed again, so that an email would be untrue. That later change has
// an email of its own.
func (data *messageData) isOutdated(reason holdfast.NotificationReason) bool {
	hasEnded := data.State == holdfast.OrderCancelled || data.State == holdfast.OrderRefunded || data.State == holdfast.OrderExchanged
	switch reason {
	case holdfast.NotificationPaid:
		return data.State == holdfast.OrderUnpaid || data.State == holdfast.OrderCancelled
	case holdfast.NotificationInvoicePaid:
		return data.InvoiceOpen || data.State == holdfast.OrderCancelled
	case holdfast.NotificationInvoicePartPaid:
		return data.Balance.PaidMinor == 0 || hasEnded
	case holdfast.NotificationUnpaid:
		return data.State != holdfast.OrderUnpaid
	case holdfast.NotificationDisputed:
		return !data.Disputed
	case holdfast.NotificationDisputeWon:
		return data.Disputed || hasEnded
	case holdfast.NotificationInvoiced, holdfast.NotificationReseated, holdfast.NotificationRecalled,
		holdfast.NotificationReturnWithdrawn, holdfast.NotificationPostponed, holdfast.NotificationVenueChanged,
		holdfast.NotificationEventChanged: // they say that tickets are valid
		return hasEnded
	case holdfast.NotificationRefundFailed:
		return !slices.ContainsFunc(data.refundsOfMessage(), func(r holdfast.Refund) bool { return r.State == holdfast.RefundHasFailed })
	}
	return false
}

func newMessageView(data *messageData, name string, tr *locale.Locale) messageView {
	v := messageView{Letter: Letter{Brand: data.brand, Locale: tr, Greeting: tr.Text("Hello,")}, Title: data.Title,
		holder: name}
	if u, err := url.Parse(data.link); err == nil && u.Host != "" {
		v.Site = u.Scheme + "://" + u.Host
	}
	contact := data.Spec.Details.Contact
	v.Contact = strings.Trim(contact.Name+", "+contact.Email, ", ")
	v.ContactEmail = contact.Email
	if name != "" {
		v.Greeting = tr.Text("Hello {name},", "name", name)
	}
	return v
}

// finish adds the event's details to an email, and renders it.
func finish(v messageView, data *messageData, reason holdfast.NotificationReason,
	subject string) (message Message, err error) {
	tr := v.Locale
	site := v.Site
	v.Subject = tr.Text(subject, "title", data.Title)
	isCancellation := reason == holdfast.NotificationEventCancelled
	if starts := data.Spec.Details.Starts; isCancellation && starts.IsSet() { // its reader may have tickets for other dates
		v.Subject = tr.Text("{title} on {day} is cancelled", "title", data.Title,
			"day", tr.Day(eventinfo.VenueTime(starts, data.Spec.TimeZone.Name)))
	}
	if reason == holdfast.NotificationEventChanged && len(data.Spec.Days) > 0 {
		v.Paragraphs[0] = tr.Text("The days, times or line-up have changed. Please check below which days your tickets are valid for.")
	}
	v.addWords(data.words)
	if isCancellation || slices.Contains(reasonsWithTickets, reason) {
		v.addReservations(data)
	}
	if atMs := data.Spec.CodesWithheldUntilMs(time.Now().UnixMilli()); atMs != 0 && slices.Contains(reasonsWithTickets, reason) {
		v.Paragraphs = append(v.Paragraphs, tr.Text("Your QR codes will be available on {time}. Open the link below then.",
			"time", eventinfo.Date(atMs, data.Spec, tr)))
	}
	visit := eventinfo.OnDays(data.Spec, v.days)
	v.When = eventinfo.When(visit, tr)
	v.Doors = eventinfo.TimeOfDay(visit.Details.Doors, visit, tr)
	v.Where = eventinfo.Where(data.Spec)
	d := &data.Spec.Details
	v.Performers = strings.Join(d.Performers, ", ")
	isNew := reason == holdfast.NotificationPaid || reason == holdfast.NotificationInvoiced ||
		reason == holdfast.NotificationTicketReceived
	if isNew {
		v.About = strings.TrimSpace(d.Description)
		v.AboutHTML = eventinfo.HTML(d.Description)
		v.Note = data.brand.Look(tr).OrderNote
	}
	if d.Image.Width > 0 && site != "" &&
		(slices.Contains(reasonsWithTickets, reason) || !data.offerEnds.IsZero() ||
			reason == holdfast.NotificationTransferStarted) { // bad news has no image
		v.Image = site + eventinfo.ImagePath(data.Spec)
	}
	if message, err = render(v); err != nil {
		return message, err
	}
	var entries []eventinfo.CalendarEntry
	switch {
	case isNew, reason == holdfast.NotificationExchanged, v.restoresTicket(reason):
		entries = eventinfo.CalendarEntries(visit)
	case isCancellation, reason == holdfast.NotificationPostponed, reason == holdfast.NotificationVenueChanged,
		reason == holdfast.NotificationEventChanged:
		entries = append(eventinfo.CalendarEntries(visit), eventinfo.CalledOffEntries(data.Spec)...)
	}
	message.Calendar = eventinfo.Calendar(append(entries, data.withdrawn...), site, time.Now(), tr)
	return message, nil
}

// restoresTicket reports whether the email says that its reader can attend after all. An earlier email may have
// withdrawn the calendar entry.
func (v *messageView) restoresTicket(reason holdfast.NotificationReason) bool {
	restores := reason == holdfast.NotificationDisputeWon || reason == holdfast.NotificationReturnWithdrawn
	return restores && slices.ContainsFunc(v.tickets, func(t ordersummary.Ticket) bool { return t.Valid() && !t.AddOn })
}

// addReservations describes the reader's tickets to email programs.
func (v *messageView) addReservations(data *messageData) {
	for _, t := range v.tickets {
		if t.AddOn || !t.Valid() && t.Status != holdfast.TicketEventCancelled {
			continue
		}
		if r := eventinfo.Reservation(eventinfo.OnDays(data.Spec, t.Days), v.Site+"/e/"+data.EventName, t.Name, t.SeatName, v.holder); r != nil {
			v.Reservations = append(v.Reservations, r)
		}
	}
}

// addressChanged returns the notice to an order's previous address. That may be a stranger's, so the notice has no
// link, and says nothing about the buyer or the tickets.
func addressChanged(data *messageData, tr *locale.Locale) (Message, error) {
	v := newMessageView(data, "", tr)
	v.Title = ""
	v.Subject = tr.Text("Your order for {title} has a new email address", "title", data.Title)
	v.Paragraphs = []string{
		tr.Text(
			"The tickets of order {order} for {title} now go to another email address. The links and tickets that we sent to this address are no longer valid.",
			"order", data.Code.String(), "title", data.Title),
		tr.Text("If you bought these tickets and did not ask for this, please contact the organizer."),
	}
	return render(v)
}

// labelWithDays returns a ticket's label and, at a festival, its days.
func labelWithDays(t ordersummary.Ticket, spec *eventspec.Spec, tr *locale.Locale) string {
	days := eventinfo.Days(spec, t.Days)
	if days == "" {
		return t.LabelIn(tr)
	}
	return t.LabelIn(tr) + " · " + tr.Text("Valid on: {days}", "days", days)
}

func (v *messageView) addTicketsAndAmounts(data *messageData) {
	tr := v.Locale
	money := func(minor int64) string {
		return tr.Money(holdfast.Money{AmountMinor: minor, Currency: data.Total.Currency})
	}
	for _, t := range slices.SortedStableFunc(slices.Values(data.Tickets), ordersummary.Ticket.Compare) {
		seat := seatView{Label: labelWithDays(t, data.Spec, tr), Price: money(t.Amounts.Total())}
		if data.Code != 0 { // an offer has none
			seat.Name = t.Name
		}
		switch t.Status {
		case holdfast.TicketRefunded:
			seat.Status = tr.Text("refunded")
		case holdfast.TicketEventCancelled:
			seat.Status = tr.Text("cancelled")
		case holdfast.TicketExchanged:
			seat.Status = tr.Text("exchanged")
		case holdfast.TicketReturned:
			seat.Status = tr.Text("returned for resale")
		default:
			if !t.Holder.IsZero() {
				seat.Status = tr.Text("transferred")
			}
		}
		v.Seats = append(v.Seats, seat)
	}
	for _, item := range data.Bill.LineItems {
		what := tr.Text(item.Text)
		if item.Count > 0 {
			what += " × " + tr.Count(int64(item.Count))
		}
		v.LineItems = append(v.LineItems, lineItemView{what, money(item.AmountMinor)})
	}
	if data.Bill.FeesIncludedMinor != 0 {
		v.FeeName = tr.Text(data.Bill.FeeName)
		v.FeesIncluded = money(data.Bill.FeesIncludedMinor)
	}
	if data.Bill.TaxIncludedMinor != 0 {
		v.TaxIncluded = money(data.Bill.TaxIncludedMinor)
	}
	if data.State == holdfast.OrderUnpaid { // a new total of 0 would suggest that nothing is due
		return
	}
	changes, newTotal := data.Changes(tr)
	for _, c := range changes {
		v.Changes = append(v.Changes, lineItemView{c.Text, tr.Money(c.Amount)})
	}
	v.NewTotal = tr.Money(newTotal)
}

// addDetails adds to an email the paragraphs that depend on the particular order or event, such as deadlines.
func (v *messageView) addDetails(data *messageData, reason holdfast.NotificationReason) {
	tr := v.Locale
	add := func(text string) { v.Paragraphs = append(v.Paragraphs, text) }
	date := func(ms int64) string { return eventinfo.Date(ms, data.Spec, tr) }
	switch reason {
	case holdfast.NotificationRefunded:
		v.addRefund(data)
	case holdfast.NotificationTransferred, holdfast.NotificationRecalled, holdfast.NotificationReturned,
		holdfast.NotificationReturnWithdrawn:
		for _, number := range data.about {
			add(tr.Text("This is about your ticket for {seat}.", "seat", data.Tickets[number-1].LabelIn(tr)))
		}
	case holdfast.NotificationOffered:
		add(tr.Text("Tickets have become available. They are reserved for you until {time}.", "time",
			eventinfo.Deadline(data.offerEnds, data.Spec, tr)))
		v.Order = ""
		v.Footnote = tr.Text(
			"You are receiving this email because this address was on the waitlist. If you do not buy, we will delete your address.")
	case holdfast.NotificationBanned:
		v.addRefundNotes(data, data.Refunds)
	case holdfast.NotificationRefundFailed:
		v.addRefundNotes(data, data.refundsOfMessage())
	case holdfast.NotificationExchanged:
		v.addExchange(data)
	case holdfast.NotificationInvoicePaid, holdfast.NotificationInvoicePartPaid:
		add(tr.Text("Thank you. We have received {amount}.", "amount", tr.Money(data.amount)))
		if !data.InvoiceOpen {
			add(tr.Text("This invoice is paid."))
		}
	case holdfast.NotificationBallotOffer, holdfast.NotificationBallotReminder:
		v.addBallotOffer(data)
	case holdfast.NotificationPostponed:
		add(tr.Text("It takes place on {new} instead of {old}.", "new", eventinfo.When(data.Spec, tr), "old",
			date(data.Spec.Postponed.FromMs)))
		order, _ := data.Source()
		switch {
		case !order.AllowsAny(holdfast.MayReturn, time.Now()):
			add(tr.Text("If you cannot attend, please contact the organizer."))
		case ordersummary.HasPaidForTickets(data.Balance):
			add(tr.Text("If you cannot attend, you can return your tickets for a full refund until {time}.", "time",
				date(data.ReturnUntil.UnixMilli())))
		default:
			add(tr.Text("If you cannot attend, you can return your tickets until {time}.", "time",
				date(data.ReturnUntil.UnixMilli())))
		}
	case holdfast.NotificationEventCancelled:
		if data.Status == holdfast.StatusCancelled && data.Total.AmountMinor > 0 {
			add(tr.Text("Your invoice is cancelled. You owe nothing."))
		}
		v.addRefundNotes(data, data.Refunds)
	case holdfast.NotificationCancelled:
		if data.Balance.OwedMinor()+data.Balance.RefundedMinor > 0 { // a part of its invoice was paid
			v.Paragraphs[0] = tr.Text("Your invoice was not paid in full, so we have cancelled your order.")
			v.addRefundNotes(data, data.Refunds)
		}
	}
}

// addExchange says what became of the tickets and of the difference.
func (v *messageView) addExchange(data *messageData) {
	tr := v.Locale
	add := func(text string) { v.Paragraphs = append(v.Paragraphs, text) }
	if data.State == holdfast.OrderExchanged { // the email was asked for again
		add(tr.Text("The tickets of this order were exchanged, and are no longer valid. You can find your new tickets on the order page."))
		return
	}
	add(tr.Text("We have exchanged your tickets. Please use these new tickets: the old ones are no longer valid."))
	if paid := data.Balance.PaidMinor; paid > 0 {
		add(tr.Text("You have paid the difference of {amount}.", "amount", tr.Money(data.Money(paid))))
	} else if len(data.Refunds) == 0 {
		add(tr.Text("There is nothing to pay."))
	}
	v.addRefundNotes(data, data.Refunds)
}
