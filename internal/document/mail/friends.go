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

// This file writes the emails to friends: people to whom a ticket is being transferred or was transferred. They name those tickets,
// and nothing else of the purchase.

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
	detached = friendText{locale.Message("Your separate ticket for {title}"), locale.Message(
		"This game now has its own ticket. If you go yourself, use that one: your season ticket is valid only for the other games.")}
)

// friendTexts has the wording for each reason.
var friendTexts = map[holdfast.NotificationReason]friendText{
	holdfast.NotificationTransferStarted: {locale.Message("A ticket for {title} is being transferred to you"),
		locale.Message("There is no charge. If you do not want it, ignore this email.")},
	holdfast.NotificationTransferCancelled: {locale.Message("The transfer of a ticket for {title} was cancelled"),
		locale.Message("You can no longer accept this ticket. If you were expecting it, please ask the person who sent it.")},
	holdfast.NotificationTicketReceived: received,
	holdfast.NotificationPaid:           received,
	holdfast.NotificationGameDetached:   detached,
	holdfast.NotificationMessage:        {}, // it has only the organizer's words
	holdfast.NotificationTransferred: {locale.Message("Your ticket for {title} was transferred"),
		locale.Message("Your friend has accepted the ticket. Your code for it is no longer valid.")},
	holdfast.NotificationRecalled: {notValid.subject,
		locale.Message("The organizer has given the ticket back to its buyer.")},
	holdfast.NotificationReturned: {locale.Message("You have returned a ticket for {title}"),
		locale.Message("You have returned your seat. If it is sold, any refund goes to the person who bought the ticket.")},
	holdfast.NotificationReturnWithdrawn: {locale.Message("Your ticket for {title} is back"), locale.Message("The ticket is yours again.")},
	holdfast.NotificationRefunded:        notValid,
	holdfast.NotificationCancelled:       notValid,
	holdfast.NotificationUnpaid:          notValidNow,
	holdfast.NotificationDisputed:        notValidNow,
	holdfast.NotificationDisputeLost:     notValid,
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
// or the tickets have changed hands since.
func (r *Receipts) composeForFriend(ctx context.Context, n ordersummary.Notification, data *messageData,
	to person.Person, tr *locale.Locale) (message Message, ok bool, err error) {
	reason := data.topics[0].Reason
	texts, known := friendTexts[reason]
	transfer, found := data.transfer(n.Transfer)
	if !known || !found || r.cfg.FriendLinks == nil {
		return message, false, nil
	}
	tickets := data.tickets(func(t orderTicket) bool { return data.names(reason, t) })
	v := newMessageView(data, to.Name, tr)
	v.Footnote = tr.Text("You are receiving this email because a ticket was transferred to this address.")
	if transfer.IsAssigned {
		v.Footnote = tr.Text("You are receiving this email because the buyer of a ticket entered this address for it.")
	}
	switch reason {
	case holdfast.NotificationTransferStarted:
		if !transfer.IsOpen(time.Now()) {
			return message, false, nil
		}
		// The sender's name is no reason to delay the transfer.
		sender := cmp.Or(data.Tickets[transfer.Ticket-1].Holder.Hold(), n.Order.Hold())
		from, _, _ := r.cfg.Vault.Lookup(ctx, r.cfg.PersonalData, n.Event, sender)
		until := eventinfo.Date(ordersummary.AcceptUntil(transfer, data.Spec).UnixMilli(), data.Spec, tr)
		v.Paragraphs = []string{tr.Text("{name} wants to transfer a ticket to you. You can accept it until {time}.",
			"name", cmp.Or(from.Name, tr.Text("Someone")), "time", until)}
		path := r.cfg.FriendLinks.AcceptPath(n.Order, n.Transfer, to.Email)
		v.Buttons = []brand.Link{{Text: tr.Text("Accept the ticket"), URL: r.cfg.PublicURL + path}}
		v.Footnote = tr.Text(
			"You are receiving this email because the ticket's holder entered this address. If you do not accept, we will delete your address.")
	case holdfast.NotificationTransferCancelled:
		v.Footnote = tr.Text("You are receiving this email because the ticket's holder entered this address.")
	case holdfast.NotificationTransferred, holdfast.NotificationRecalled:
	default:
		tickets = slices.DeleteFunc(tickets, func(t orderTicket) bool {
			holder, found := data.transfer(t.Holder)
			return !found || holder.EmailHash != transfer.EmailHash
		})
		r.addFriendsTickets(&v, data, tickets)
		if transfer.IsAssigned && reason == holdfast.NotificationTicketReceived {
			// The buyer's name is no reason to delay the ticket.
			if buyer, _, _ := r.cfg.Vault.Lookup(ctx, r.cfg.PersonalData, n.Event, n.Order.Hold()); buyer.Name != "" {
				v.Paragraphs = append(v.Paragraphs, tr.Text("{name} has booked for you.", "name", buyer.Name))
			}
		}
	}
	if len(tickets) == 0 {
		return message, false, nil
	}
	if reason != holdfast.NotificationMessage { // its reader may hold tickets of several purchases
		v.Paragraphs = append(v.Paragraphs, tr.Text(texts.paragraph))
		for _, t := range tickets {
			v.addSeat(t, seatView{})
		}
	}
	if len(tickets) > 1 {
		v.Paragraphs = append(v.Paragraphs, tr.Text("This applies to each of the tickets below."))
	}
	message, err = finish(v, data, reason, texts.subject)
	if err == nil && slices.Contains(reasonsWithTickets, reason) {
		var sets []ticket.Set
		for _, t := range v.tickets {
			holder := ticket.Holder{Person: to, Only: t.Number}
			if t.Holder != n.Transfer { // each transfer has its own name and answers
				holder.Person, _, err = r.cfg.Vault.Lookup(ctx, r.cfg.PersonalData, holdfast.EventRef{ID: t.order.Event.ID}, t.Holder.Hold())
				if err != nil {
					return message, false, err
				}
			}
			sets = append(sets, r.ticketSet(ctx, data, t.order, holder, tr))
		}
		err = r.attachTickets(&message, sets, tr)
	}
	return message, true, err
}

// addFriendsTickets gives the reader the links to tickets that they hold.
func (r *Receipts) addFriendsTickets(v *messageView, data *messageData, tickets []orderTicket) {
	tr := v.Locale
	v.tickets = tickets
	v.Footnote += " " + tr.Text("Anyone with the link above can use the ticket, so please do not share it.")
	for _, t := range tickets {
		text := tr.Text("View my ticket")
		if len(tickets) > 1 {
			text = tr.Text("View {ticket}", "ticket", t.LabelIn(tr)+" · "+t.Name)
		}
		path := r.cfg.FriendLinks.HolderPath(holdfast.TicketID{Order: t.order.ID, Number: t.Number}, t.Holder)
		v.Buttons = append(v.Buttons, brand.Link{Text: text, URL: r.cfg.PublicURL + path})
	}
}

// transfer looks for a transfer in all orders of the purchase.
func (data *messageData) transfer(id holdfast.TransferID) (_ holdfast.Transfer, found bool) {
	for _, order := range data.orders() {
		if at := slices.IndexFunc(order.Transfers, func(t holdfast.Transfer) bool { return t.ID == id }); at >= 0 {
			return order.Transfers[at], true
		}
	}
	return holdfast.Transfer{}, false
}
