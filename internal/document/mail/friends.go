package mail

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file writes the emails to friends: people to whom a ticket is being transferred or was transferred. They name that one ticket,
// and nothing else of the order.

// FriendLinks makes the paths that friends open. *clustersecret.Secrets implements it.
type FriendLinks interface {
	AcceptPath(order holdfast.OrderID, transfer holdfast.TransferID, address email.Address) string
	HolderPath(ticket holdfast.TicketID, transfer holdfast.TransferID) string
}

type friendText struct{ subject, paragraph string }

var (
	notValidNow = friendText{
		locale.Message("Your ticket for {title} is not valid at present"),
		locale.Message(
			"There is a problem with the payment for your ticket. Please ask the person who bought it."),
	}
	notValid = friendText{locale.Message("Your ticket for {title} is no longer valid"),
		locale.Message("The ticket was refunded to its buyer, or its order was cancelled.")}
	received = friendText{locale.Message("Your ticket for {title}"), locale.Message("Your ticket is ready.")}
)

// friendTexts has the wording for each reason.
var friendTexts = map[holdfast.NotificationReason]friendText{
	holdfast.NotificationTransferStarted: {locale.Message("A ticket for {title} is being transferred to you"),
		locale.Message("There is no charge. If you do not want it, ignore this email.")},
	holdfast.NotificationTicketReceived: received,
	holdfast.NotificationPaid:           received,
	holdfast.NotificationMessage:        {}, // it has only the organizer's words
	holdfast.NotificationTransferred: {locale.Message("Your ticket for {title} was transferred"),
		locale.Message("Your friend has accepted the ticket. Your code for it is no longer valid.")},
	holdfast.NotificationRecalled: {notValid.subject,
		locale.Message("The organizer has given the ticket back to its buyer.")},
	holdfast.NotificationRefunded:    notValid,
	holdfast.NotificationCancelled:   notValid,
	holdfast.NotificationUnpaid:      notValidNow,
	holdfast.NotificationDisputed:    notValidNow,
	holdfast.NotificationDisputeLost: notValid,
	holdfast.NotificationDisputeWon: {locale.Message("Your ticket for {title} is valid again"),
		locale.Message("The payment issue has been resolved. You can use your existing ticket.")},
	holdfast.NotificationReseated: {locale.Message("Your new seat for {title}"),
		locale.Message("We have changed your seat. Please use your new ticket: the old one is no longer valid.")},
	holdfast.NotificationEventCancelled: {
		locale.Message("{title} is cancelled"),
		locale.Message(
			"Unfortunately, the event has been cancelled. Any refund goes to the person who bought your ticket."),
	},
	holdfast.NotificationPostponed: {locale.Message("New date for {title}"),
		locale.Message("The event has a new date. Your ticket stays valid.")},
	holdfast.NotificationVenueChanged: {locale.Message("New venue for {title}"),
		locale.Message("The event has a new venue. Your ticket stays valid.")},
	holdfast.NotificationEventChanged: {locale.Message("Changes to {title}"),
		locale.Message("The event times or line-up have changed. Your ticket stays valid.")},
}

// composeForFriend renders the email to the friend of a transfer. ok is false if it is no longer due: the transfer has ended,
// or the ticket has changed hands since.
func (r *Receipts) composeForFriend(ctx context.Context, n ordersummary.Notification, data *messageData,
	to person.Person, tr *locale.Locale) (message Message, ok bool, err error) {
	texts, known := friendTexts[n.Reason]
	at := slices.IndexFunc(data.Transfers, func(t holdfast.Transfer) bool { return t.ID == n.Transfer })
	if !known || at < 0 || r.cfg.FriendLinks == nil {
		return message, false, nil
	}
	transfer := data.Transfers[at]
	t := data.Tickets[transfer.Ticket-1]
	v := newMessageView(data, to.Name, tr)
	if n.Reason != holdfast.NotificationMessage { // its reader may hold several tickets
		v.Seats = []seatView{{Label: labelWithDays(t, data.Spec, tr)}}
		v.days = t.Days
		v.Paragraphs = []string{tr.Text(texts.paragraph)}
	}
	v.Footnote = tr.Text("You are receiving this email because a ticket was transferred to this address.")
	button := func(text, path string) { v.Buttons = []brand.Link{{Text: text, URL: r.cfg.PublicURL + path}} }
	holds := t.Holder == n.Transfer
	switch {
	case n.Reason == holdfast.NotificationTransferStarted && transfer.IsOpen(time.Now()):
		// The sender's name is no reason to delay the transfer.
		from, _, _ := r.cfg.Vault.Lookup(ctx, r.cfg.PersonalData, n.Event, cmp.Or(t.Holder.Hold(), n.Order.Hold()))
		until := eventinfo.Date(ordersummary.AcceptUntil(transfer, data.Spec).UnixMilli(), data.Spec, tr)
		v.Paragraphs = slices.Insert(v.Paragraphs, 0,
			tr.Text("{name} wants to transfer a ticket to you. You can accept it until {time}.",
				"name", cmp.Or(from.Name, tr.Text("Someone")), "time", until))
		button(tr.Text("Accept the ticket"), r.cfg.FriendLinks.AcceptPath(n.Order, n.Transfer, to.Email))
		v.Footnote = tr.Text(
			"You are receiving this email because the ticket's holder entered this address. If you do not accept, we will delete your address.")
	case n.Reason == holdfast.NotificationTransferred || n.Reason == holdfast.NotificationRecalled:
	case holds && n.Reason != holdfast.NotificationTransferStarted && !data.isOutdated(n.Reason):
		v.tickets = []ordersummary.Ticket{t}
		id := holdfast.TicketID{Order: n.Order, Number: t.Number}
		button(tr.Text("View my ticket"), r.cfg.FriendLinks.HolderPath(id, n.Transfer))
		v.Footnote += " " + tr.Text("Anyone with the link above can use the ticket, so please do not share it.")
	default:
		return message, false, nil
	}
	if message, err = finish(v, data, n.Reason, texts.subject); err != nil {
		return message, false, err
	}
	if holds && slices.Contains(reasonsWithTickets, n.Reason) {
		err = r.attachTickets(ctx, &message, n.Event, data, ticket.Holder{Person: to, Only: t.Number}, tr)
	}
	return message, true, err
}
