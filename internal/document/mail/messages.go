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
	"github.com/holdfast-db/holdfast/fsm/view"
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
	OptIn        *optInView  // may be nil
	Lists        []listView  // what has changed
	TransferQR   string      // URL of the QR code for a banking app; may be empty
	Dates        []*dateView // the one that the email is about, and then the purchase's others; may be empty
	Image        string      // URL of the event's image; may be empty
	About        string      // the event's description in Markdown; only receipts have it
	AboutHTML    html.HTML
	Contact      string // the organizer's name and email address
	Order        string // the purchase's code; empty for an offer
	ContactEmail string
	LineItems    []lineItemView
	Total        string
	ByVouchers   string // what gift vouchers have paid of the first sale; may be empty
	HasNewTotal  bool   // the total is no longer that of the first sale
	TaxIncluded  string // empty means none
	TaxName      string

	FeeName, FeesIncluded string

	Reservations []map[string]any // see eventinfo.Reservation
	tickets      []orderTicket    // the reader's
	holder       string
}

// dateView is one date of a show, with the tickets for it. All but Title may be empty.
type dateView struct {
	Title, When, Doors, Where, Performers string
	ShowTitle                             string // if Title is the date's own
	Seats                                 []seatView

	event   holdfast.EventID
	spec    *eventspec.Spec
	tickets []ordersummary.Ticket
	games   []view.Game // of a season
}

// gamesOfTickets returns the games to which the valid season tickets admit.
func (d *dateView) gamesOfTickets() []view.Game {
	var valid []holdfast.Ticket
	for _, t := range d.tickets {
		if t.Valid() {
			valid = append(valid, t.Ticket)
		}
	}
	return eventinfo.GamesOf(d.games, valid...)
}

// changedGames returns the games whose calendar entries an email about a change of the season replaces: the cancelled ones too.
func (d *dateView) changedGames() []view.Game {
	var tickets []holdfast.Ticket
	for _, t := range d.tickets {
		tickets = append(tickets, t.Ticket)
	}
	return slices.DeleteFunc(eventinfo.GamesOf(d.games, tickets...), func(game view.Game) bool { return !game.Open && !game.Cancelled })
}

// visit returns the event on the days of the tickets.
func (d *dateView) visit() *eventspec.Spec {
	return eventinfo.OnDays(d.spec, ordersummary.Summary{Tickets: d.tickets}.Days())
}

type listView struct {
	Heading string
	Rows    []lineItemView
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

type messageText struct {
	subject, linkText string
	paragraphs        []string
}

// addOnsText replaces that of NotificationPaid for add-ons that were bought later.
var addOnsText = messageText{
	subject:    locale.Message("Your add-ons for {title}"),
	linkText:   locale.Message("View my add-ons"),
	paragraphs: []string{locale.Message("Thank you. Your add-ons are now part of your order.")},
}

// messageTexts holds the wording of the email for each notification reason. Reasons that are not listed send no email.
var messageTexts = map[holdfast.NotificationReason]messageText{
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
	holdfast.NotificationRefundRetried: {
		subject:    locale.Message("Your refund for {title} is on its way"),
		linkText:   locale.Message("View my order"),
		paragraphs: []string{locale.Message("Your refund could not be sent at first, so we have sent it again.")},
	},
	holdfast.NotificationPaymentReversed: {
		subject:  locale.Message("Correction: your invoice for {title} is still open"),
		linkText: locale.Message("View my order"),
	},
	holdfast.NotificationBankDetailsChanged: {
		subject:  locale.Message("New bank details for your invoice for {title}"),
		linkText: locale.Message("View my order"),
		paragraphs: []string{
			locale.Message("The organizer's bank details have changed. Please pay your open invoice only to the account that your order page shows."),
			locale.Message("If you have paid already, or doubt this email, please contact the organizer."),
		},
	},
	holdfast.NotificationBanLifted: {
		subject:  locale.Message("You can buy tickets for {title} again"),
		linkText: locale.Message("View my order"),
		paragraphs: []string{
			locale.Message("The organizer has reviewed the cancellation of your order, and no longer excludes you from the sale."),
			locale.Message("Your cancelled tickets stay invalid. You can order new ones while tickets are on sale."),
		},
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
				"We have changed your seats. Please use your new tickets: those that they replace are no longer valid."),
		},
	},
	holdfast.NotificationExchanged: {
		subject:    locale.Message("Your exchange for {title}"),
		linkText:   locale.Message("View my tickets"),
		paragraphs: []string{locale.Message("Your exchange is complete. Below you can see what has changed.")},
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
			locale.Message("Unfortunately, the event has been cancelled. Your tickets for it are no longer valid."),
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
			locale.Message("You have returned your seat. We will refund you when it is sold."),
			locale.Message(
				"If nobody buys it, there is no refund. You can take the ticket back unless someone is already buying it."),
		},
	},
	holdfast.NotificationReturnWithdrawn: {
		subject:    locale.Message("Your ticket for {title} is back"),
		linkText:   locale.Message("View my tickets"),
		paragraphs: []string{locale.Message("The ticket is yours again.")},
	},
	holdfast.NotificationGameDetached: {
		subject:    detached.subject,
		linkText:   locale.Message("View my tickets"),
		paragraphs: []string{detached.paragraph},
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
	if data.isOfTransfer() {
		message, err = aboutTransfer(data, reason, name, tr)
		return message, true, err
	}
	switch reason {
	case holdfast.NotificationAddressChanged:
		message, err = addressChanged(data, tr)
		return message, true, err
	case holdfast.NotificationBallotLost:
		message, err = ballotLost(data, tr)
		return message, true, err
	case holdfast.NotificationPaymentLink, holdfast.NotificationPaymentLinkCancelled:
		message, err = aboutPaymentLink(data, reason, name, tr)
		return message, true, err
	case holdfast.NotificationWaitlistMessage, holdfast.NotificationWaitlistCancelled:
		message, err = toWaitlist(data, reason, tr)
		return message, true, err
	case holdfast.NotificationFirstRight, holdfast.NotificationFirstRightReminder:
		message, err = aboutFirstRights(data, reason, name, tr)
		return message, true, err
	case holdfast.NotificationPaymentReturned:
		message, err = paymentReturned(data, name, tr)
		return message, true, err
	}
	texts, ok := messageTexts[reason]
	if !ok {
		return Message{}, false, nil
	}
	if reason == holdfast.NotificationInvoiced && !data.InvoiceOpen { // it was paid meanwhile
		texts = messageTexts[holdfast.NotificationPaid]
	}
	if reason == holdfast.NotificationPaid && data.isOfAddOns() {
		texts = addOnsText
	}
	if data.hasBoughtNothing() && (reason == holdfast.NotificationCancelled || reason == holdfast.NotificationRefunded) {
		texts = boughtNothingText
		if data.EventCancelled() {
			texts = cancelledWhilePayingText
		}
	}
	if reason == holdfast.NotificationPaymentReversed && data.isOfReversedTransfer() {
		texts = transferReversedText
	}
	v := newMessageView(data, name, tr)
	v.Buttons = []brand.Link{{Text: tr.Text(texts.linkText), URL: data.link}}
	v.OptIn = data.optIn
	v.Footnote = tr.Text(
		"You are receiving this email because tickets were ordered with this address. Anyone with the link above can use the tickets, so please do not share it.")
	for _, paragraph := range texts.paragraphs {
		v.Paragraphs = append(v.Paragraphs, tr.Text(paragraph))
	}
	if reason == holdfast.NotificationMessage { // its reader may have several purchases
		v.Dates[0].tickets = data.Tickets
	} else {
		v.addDetails(data, reason)
		for _, topic := range data.topics {
			if topic.Reason == holdfast.NotificationPaymentLinkCancelled {
				v.addCancelledLink(data.Money(topic.AmountMinor))
			}
		}
		for _, summary := range data.orders() {
			v.Paragraphs = append(v.Paragraphs, receipt.Reminder(&summary.Order, data.documents[summary.ID], tr)...)
		}
		v.Buttons[0].URL += data.tokensOfOtherOrders(reason)
		if !data.hasBoughtNothing() { // its prices are zero
			v.addTickets(data)
			v.addBill(data)
		}
	}
	message, err = finish(v, data, reason, texts.subject)
	return message, true, err
}

// isOutdated reports whether an order has changed again, so that a topic would be untrue. That later change has
// an email of its own.
func isOutdated(topic holdfast.EmailTopic, order *ordersummary.Summary) bool {
	if order.EventCancelled() && !slices.Contains(reasonsAfterCancellation, topic.Reason) {
		return topic.Reason != holdfast.NotificationCancelled || !slices.ContainsFunc(order.Refunds, isVoid)
	}
	hasEnded := order.State == holdfast.OrderCancelled || order.State == holdfast.OrderRefunded || order.State == holdfast.OrderExchanged
	switch topic.Reason {
	case holdfast.NotificationPaid:
		return order.State == holdfast.OrderUnpaid || order.State == holdfast.OrderCancelled
	case holdfast.NotificationInvoicePaid:
		return order.InvoiceOpen || order.State == holdfast.OrderCancelled
	case holdfast.NotificationInvoicePartPaid:
		return order.Balance.PaidMinor == 0 || hasEnded
	case holdfast.NotificationUnpaid:
		return order.State != holdfast.OrderUnpaid
	case holdfast.NotificationDisputed:
		return !order.Disputed
	case holdfast.NotificationDisputeWon:
		return order.Disputed || hasEnded
	case holdfast.NotificationInvoiced, holdfast.NotificationReseated, holdfast.NotificationRecalled, holdfast.NotificationGameDetached,
		holdfast.NotificationReturnWithdrawn, holdfast.NotificationPostponed, holdfast.NotificationVenueChanged,
		holdfast.NotificationEventChanged: // they say that tickets are valid
		return hasEnded
	case holdfast.NotificationRefundFailed:
		return !slices.ContainsFunc(refundsOf(topic, order), hasFailed)
	case holdfast.NotificationRefundRetried:
		return slices.ContainsFunc(refundsOf(topic, order), hasFailed)
	case holdfast.NotificationPaymentReversed, holdfast.NotificationBankDetailsChanged:
		return !order.InvoiceOpen
	}
	return false
}

func newMessageView(data *messageData, name string, tr *locale.Locale) messageView {
	v := messageView{Letter: Letter{Brand: data.brand, Locale: tr, Greeting: tr.Text("Hello,")}, holder: name}
	v.dateOf(&data.Summary)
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
	v.Subject = tr.Text(subject, "title", data.Spec.FullTitle())
	isCancellation := reason == holdfast.NotificationEventCancelled
	isOfOneDate := !slices.ContainsFunc(v.Dates, func(d *dateView) bool { return d.event != data.Event.ID && data.changesDate(d.event) })
	if starts := data.Spec.Details.Starts; isCancellation && isOfOneDate && starts.IsSet() { // its reader may have other dates
		v.Subject = tr.Text("{title} on {day} is cancelled", "title", data.Spec.FullTitle(),
			"day", tr.Day(eventinfo.VenueTime(starts, data.Spec.TimeZone.Name)))
	}
	v.addEventChanges(data, reason)
	v.addWords(data.words)
	if data.hasPasses && data.outdatesPasses(reason) {
		v.Paragraphs = append(v.Paragraphs,
			tr.Text("A pass in Apple Wallet or Google Wallet does not update. If you have saved one, open the link below and add it again."))
	}
	if isCancellation || slices.Contains(reasonsWithTickets, reason) {
		v.addReservations()
	}
	if atMs := data.Spec.CodesWithheldUntilMs(time.Now().UnixMilli()); atMs != 0 && slices.Contains(reasonsWithTickets, reason) {
		v.Paragraphs = append(v.Paragraphs, tr.Text("Your QR codes will be available on {time}. Open the link below then.",
			"time", eventinfo.Date(atMs, data.Spec, tr)))
	}
	for _, date := range v.Dates {
		visit := date.visit()
		date.When = cmp.Or(eventinfo.NextGame(date.spec, date.gamesOfTickets(), time.Now(), tr), eventinfo.When(visit, tr))
		date.Doors = eventinfo.TimeOfDay(visit.Details.Doors, visit, tr)
		date.Where = eventinfo.Where(date.spec)
		date.Performers = strings.Join(date.spec.Details.Performers, ", ")
	}
	d := &data.Spec.Details
	isNew := reason == holdfast.NotificationPaid || reason == holdfast.NotificationInvoiced ||
		reason == holdfast.NotificationTicketReceived
	if isNew {
		v.About = strings.TrimSpace(d.About())
		v.AboutHTML = eventinfo.HTML(d.About())
		v.Note = data.brand.Look(tr).OrderNote
	}
	if d.Poster().Width > 0 && site != "" &&
		(slices.Contains(reasonsWithTickets, reason) || !data.offerEnds.IsZero() ||
			reason == holdfast.NotificationTransferStarted) { // bad news has no image
		v.Image = site + eventinfo.ImagePath(data.Spec)
	}
	if message, err = render(v); err != nil {
		return message, err
	}
	var entries []eventinfo.CalendarEntry
	for _, date := range v.Dates {
		switch {
		case isNew, reason == holdfast.NotificationExchanged, slices.Contains(reasonsThatRestoreTickets, reason):
			if slices.ContainsFunc(date.tickets, func(t ordersummary.Ticket) bool { return t.Valid() && !t.AddOn }) {
				games := eventinfo.GamesToCome(date.gamesOfTickets(), time.Now())
				entries = slices.Concat(entries, eventinfo.CalendarEntries(date.visit()), eventinfo.GameEntries(date.spec, games))
			}
		case data.changesDate(date.event):
			entries = slices.Concat(entries, eventinfo.CalendarEntries(date.visit()), eventinfo.CalledOffEntries(date.spec),
				eventinfo.GameEntries(date.spec, date.changedGames()))
		}
	}
	message.Calendar = eventinfo.Calendar(append(entries, data.withdrawn...), site, time.Now(), tr)
	return message, nil
}

// outdatesPasses reports whether the email tells of a change to what a ticket in a wallet shows, or to its code.
func (data *messageData) outdatesPasses(main holdfast.NotificationReason) bool {
	reasons := []holdfast.NotificationReason{holdfast.NotificationPostponed, holdfast.NotificationVenueChanged,
		holdfast.NotificationEventChanged, holdfast.NotificationReseated, holdfast.NotificationExchanged, holdfast.NotificationRecalled}
	return slices.Contains(reasons, main) ||
		slices.ContainsFunc(data.topics, func(t holdfast.EmailTopic) bool { return slices.Contains(reasons, t.Reason) })
}

// changesDate reports whether the email tells of a change of a date itself.
func (data *messageData) changesDate(event holdfast.EventID) bool {
	return slices.ContainsFunc(data.topics, func(t holdfast.EmailTopic) bool {
		return t.Order.Event() == event && t.Game.Event == 0 && slices.Contains(reasonsOfEvents, t.Reason)
	})
}

// addEventChanges completes the first paragraph, which tells the main topic, with what else one edit has changed.
func (v *messageView) addEventChanges(data *messageData, main holdfast.NotificationReason) {
	tr := v.Locale
	tellsToo := func(reason holdfast.NotificationReason) bool {
		return reason != main && slices.ContainsFunc(data.topics, func(t holdfast.EmailTopic) bool { return t.Reason == reason })
	}
	isFestival := len(data.Spec.Days) > 0
	daysChanged := tr.Text("The days, times or line-up have changed. Please check below which days your tickets are valid for.")
	switch {
	case main == holdfast.NotificationEventChanged && isFestival:
		v.Paragraphs[0] = daysChanged
	case tellsToo(holdfast.NotificationEventChanged) && isFestival:
		v.Paragraphs = append(v.Paragraphs, daysChanged)
	case tellsToo(holdfast.NotificationEventChanged):
		v.Paragraphs = append(v.Paragraphs, tr.Text("The event times or line-up have changed too."))
	}
	if tellsToo(holdfast.NotificationVenueChanged) {
		v.Paragraphs = append(v.Paragraphs, tr.Text("The event has a new venue too."))
	}
	if len(v.Dates) == 1 || main == holdfast.NotificationEventCancelled {
		return
	}
	for _, date := range v.Dates {
		if data.changesDate(date.event) {
			v.Paragraphs = append(v.Paragraphs, tr.Text("This is about your tickets for {date}.",
				"date", cmp.Or(eventinfo.TitleAndWhen(date.spec, tr), date.Title)))
		}
	}
}

// addReservations describes the reader's tickets to email programs. It leaves out those of a large group: they precede
// the text, and email programs cut a long message.
func (v *messageView) addReservations() {
	if len(v.tickets) > holdfast.UnitsPerHoldMax {
		return
	}
	for _, t := range v.tickets {
		if t.AddOn || !t.Valid() && t.Status != holdfast.TicketEventCancelled {
			continue
		}
		visit := eventinfo.OnDays(t.order.Spec, t.Days)
		if r := eventinfo.Reservation(visit, v.Site+"/e/"+t.order.EventName, t.Name, t.SeatName, v.holder); r != nil {
			v.Reservations = append(v.Reservations, r)
		}
	}
}

// addressChanged returns the notice to an order's previous address. That may be a stranger's, so the notice has no
// link, and says nothing about the buyer or the tickets.
func addressChanged(data *messageData, tr *locale.Locale) (Message, error) {
	v := newMessageView(data, "", tr)
	v.Dates = nil
	v.Subject = tr.Text("Your order for {title} has a new email address", "title", data.Title)
	v.Paragraphs = []string{
		tr.Text(
			"The tickets of order {order} for {title} now go to another email address. The links and tickets that we sent to this address are no longer valid.",
			"order", data.purchase.Code.String(), "title", data.Title),
		tr.Text("If you bought these tickets and did not ask for this, please contact the organizer."),
	}
	if data.Spec.Vouchers.Enabled {
		v.Paragraphs = []string{
			tr.Text("The vouchers of order {order} now go to another email address. The links and codes that we sent to this address no longer work.",
				"order", data.purchase.Code.String()),
			tr.Text("If you bought these vouchers and did not ask for this, please contact the organizer."),
		}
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

// addDetails adds to an email the paragraphs that depend on the particular order or event, such as deadlines.
func (v *messageView) addDetails(data *messageData, reason holdfast.NotificationReason) {
	tr := v.Locale
	add := func(text string) { v.Paragraphs = append(v.Paragraphs, text) }
	date := func(ms int64) string { return eventinfo.Date(ms, data.Spec, tr) }
	switch reason {
	case holdfast.NotificationPaid:
		if data.isOfAddOns() {
			v.addChange(data)
		}
	case holdfast.NotificationReseated:
		v.addNewAndKept(data, func(t orderTicket) bool { return data.names(reason, t) })
	case holdfast.NotificationPaymentReversed:
		if data.isOfReversedTransfer() {
			add(tr.Text("Your bank transfer of {amount} was reversed, so this amount is due again. If you did not expect this, please contact your bank or the organizer.",
				"amount", tr.Money(data.amount)))
			break
		}
		add(tr.Text("We confirmed a payment of {amount} by mistake: it has not arrived. If you have paid, please contact the organizer.",
			"amount", tr.Money(data.amount)))
	case holdfast.NotificationTransferred, holdfast.NotificationRecalled, holdfast.NotificationReturned,
		holdfast.NotificationReturnWithdrawn:
		for _, t := range data.tickets(func(t orderTicket) bool { return data.names(reason, t) }) {
			add(tr.Text("This is about your ticket for {seat}.", "seat", t.LabelIn(tr)))
		}
	case holdfast.NotificationOffered:
		add(tr.Text("Tickets have become available. They are reserved for you until {time}.", "time",
			eventinfo.Deadline(data.offerEnds, data.Spec, tr)))
		v.Footnote = tr.Text(
			"You are receiving this email because this address was on the waitlist. If you do not buy, we will delete your address.")
	case holdfast.NotificationExchanged:
		v.addChange(data)
	case holdfast.NotificationInvoicePaid, holdfast.NotificationInvoicePartPaid:
		add(tr.Text("Thank you. We have received {amount}.", "amount", tr.Money(data.amount)))
		if !data.InvoiceOpen {
			add(tr.Text("This invoice is paid."))
		}
	case holdfast.NotificationBallotOffer, holdfast.NotificationBallotReminder:
		v.addBallotOffer(data)
	case holdfast.NotificationPostponed:
		add(tr.Text("It takes place on {new} instead of {old}.", "new", eventinfo.When(data.Spec, tr), "old",
			eventinfo.Start(data.Spec.Postponed.From(), data.Spec.TimeZone.Name, tr)))
		returnable := slices.DeleteFunc(slices.Clone(data.orders()), func(summary ordersummary.Summary) bool {
			return !data.isAbout(summary.ID) || !summary.AllowsAny(holdfast.MayReturn, time.Now())
		})
		switch {
		case len(returnable) == 0:
			add(tr.Text("If you cannot attend, please contact the organizer."))
		case slices.ContainsFunc(returnable, func(o ordersummary.Summary) bool { return ordersummary.HasPaidForTickets(o.Balance) }):
			add(tr.Text("If you cannot attend, you can return your tickets for a full refund until {time}.", "time",
				date(returnable[0].ReturnUntil.UnixMilli())))
		default:
			add(tr.Text("If you cannot attend, you can return your tickets until {time}.", "time",
				date(returnable[0].ReturnUntil.UnixMilli())))
		}
	case holdfast.NotificationEventCancelled:
		if data.Status == holdfast.StatusCancelled && data.Amount.AmountMinor > 0 {
			add(tr.Text("Your invoice is cancelled. You owe nothing."))
		}
	case holdfast.NotificationCancelled:
		if data.Balance.OwedMinor()+data.Balance.RefundedMinor > 0 && !data.hasBoughtNothing() { // a part of its invoice was paid
			v.Paragraphs[0] = tr.Text("Your invoice was not paid in full, so we have cancelled your order.")
		}
	}
	if reason == holdfast.NotificationPaid && len(data.tickets(orderTicket.hasNewCode)) > 0 {
		add(tr.Text("These tickets have new codes. Please use them instead of any that you got before."))
	}
	v.addRefunds(data, reason)
	if slices.Contains(reasonsThatVoidAnOrder, reason) {
		v.addUnaffected(data)
	}
}
