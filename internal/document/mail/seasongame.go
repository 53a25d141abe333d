package mail

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file writes to the holders of season tickets about single games. The order of such an email is the season's, and its
// topics name the game.

// gameTexts has the subject and the first paragraph for each reason that can name a game. A message has the organizer's.
var gameTexts = map[holdfast.NotificationReason]friendText{
	holdfast.NotificationGameCancelled: {locale.Message("{title} on {day} is cancelled"),
		locale.Message("Unfortunately, this game has been cancelled. Your season ticket stays valid for the other games.")},
	holdfast.NotificationPostponed: {locale.Message("New date for {title}"),
		locale.Message("This game has a new date. Your season ticket is valid for it.")},
	holdfast.NotificationVenueChanged: {locale.Message("New venue for {title}"),
		locale.Message("This game has a new venue. Your season ticket is valid for it.")},
	holdfast.NotificationEventChanged: {locale.Message("Changes to {title}"),
		locale.Message("The details of this game have changed. Your season ticket is valid for it.")},
}

// readGames sets data.games.
func (r *Receipts) readGames(ctx context.Context, data *messageData) error {
	for _, topic := range data.topics {
		isRead := slices.ContainsFunc(data.games, func(g ordersummary.Summary) bool { return g.Event.ID == topic.Game.Event })
		if topic.Game.Event == 0 || isRead {
			continue
		}
		game, err := r.cfg.Orders.Game(ctx, data.Event.Shard, topic.Game)
		if err != nil {
			return err
		}
		data.games = append(data.games, game)
	}
	return nil
}

// isAboutGame reports whether the main topic of an email is a game of the reader's season ticket.
func (data *messageData) isAboutGame() bool {
	return len(data.topics) > 0 && data.topics[0].Game.Event != 0
}

// aboutGameToHolder is aboutGame for the buyer or, if transfer is set, for the friend who holds the season ticket by it.
func (r *Receipts) aboutGameToHolder(ctx context.Context, data *messageData, transfer holdfast.TransferID, to person.Person,
	tr *locale.Locale) (message Message, ok bool, err error) {
	if transfer.IsZero() {
		invoices, err := r.readDocuments(ctx, data.topics[0].Reason, data, to)
		if err == nil {
			message, ok, err = aboutGame(data, data.link, to.Name, false, tr)
		}
		if err == nil {
			err = r.attachInvoices(&message, invoices, to, tr)
		}
		return message, ok, err
	}
	held := data.tickets(func(t orderTicket) bool { return t.Holder == transfer })
	if len(held) == 0 || r.cfg.FriendLinks == nil {
		return message, false, nil
	}
	path := r.cfg.FriendLinks.HolderPath(holdfast.TicketID{Order: held[0].order.ID, Number: held[0].Number}, transfer)
	return aboutGame(data, r.cfg.PublicURL+path, to.Name, true, tr)
}

// aboutGame renders an email whose main topic is data.games[0]. ok is false if that has been cancelled since.
func aboutGame(data *messageData, link, name string, toFriend bool, tr *locale.Locale) (_ Message, ok bool, _ error) {
	reason := data.topics[0].Reason
	game := &data.games[0]
	isCancellation := reason == holdfast.NotificationGameCancelled
	if game.EventCancelled() && !isCancellation {
		return Message{}, false, nil
	}
	v := newMessageView(data, name, tr)
	if texts, isKnown := gameTexts[reason]; isKnown {
		day := tr.Day(eventinfo.VenueTime(game.Spec.Details.Starts, game.Spec.TimeZone.Name))
		v.Subject = tr.Text(texts.subject, "title", game.Title, "day", day)
		v.Paragraphs = []string{tr.Text(texts.paragraph)}
	}
	if len(data.games) > 1 {
		v.Paragraphs = append(v.Paragraphs, tr.Text("This applies to each of the games below."))
	}
	v.addWords(data.words)
	switch {
	case reason == holdfast.NotificationPostponed:
		v.Paragraphs = append(v.Paragraphs, tr.Text("It takes place on {new} instead of {old}.", "new", eventinfo.When(game.Spec, tr),
			"old", eventinfo.Date(game.Spec.Postponed.FromMs, game.Spec, tr)))
	case isCancellation && toFriend:
		v.Paragraphs = append(v.Paragraphs, tr.Text("Any refund goes to the person who bought the season ticket."))
	case isCancellation:
		v.addShareRefunds(data)
	}
	v.Buttons = []brand.Link{{Text: tr.Text("View my season ticket"), URL: link}}
	v.Footnote = tr.Text("You are receiving this email because of your season ticket.") + " " +
		tr.Text("Anyone with the link above can use the ticket, so please do not share it.")

	v.Dates = nil
	var entries []eventinfo.CalendarEntry
	for _, g := range data.games {
		date := v.dateOf(&g)
		date.When = eventinfo.When(g.Spec, tr)
		date.Doors = eventinfo.TimeOfDay(g.Spec.Details.Doors, g.Spec, tr)
		date.Where = eventinfo.Where(g.Spec)
		if reason != holdfast.NotificationMessage {
			entries = append(entries, eventinfo.CalendarEntries(g.Spec)...)
		}
	}
	message, err := render(v)
	message.Calendar = eventinfo.Calendar(entries, v.Site, time.Now(), tr)
	return message, true, err
}

// addShareRefunds tells the buyer what becomes of the shares of cancelled games.
func (v *messageView) addShareRefunds(data *messageData) {
	tr := v.Locale
	v.addRefunds(data, holdfast.NotificationGameCancelled)
	switch {
	case data.InvoiceOpen:
		v.Paragraphs = append(v.Paragraphs, tr.Text("Your invoice has been reduced. Please pay only the new total."))
	case slices.ContainsFunc(data.Tickets, func(t ordersummary.Ticket) bool { return t.Import.PriceMinor > 0 }):
		v.Paragraphs = append(v.Paragraphs,
			tr.Text("You bought these tickets in another shop, so this one cannot send your money back. Please ask the organizer."))
	}
}

// PreviewForSeason is Preview for the buyer of the purchase's season order, about one of its games.
func PreviewForSeason(p ordersummary.Purchase, order holdfast.OrderID, game ordersummary.Summary, reason holdfast.NotificationReason,
	words Words, link string, b *brand.Brand, l *locale.Locale) (Message, error) {
	topic := holdfast.EmailTopic{Reason: reason, Order: order, Game: holdfast.GameVersion{Event: game.Event.ID}}
	data := newMessageData(p, []holdfast.EmailTopic{topic}, words, func(*ordersummary.Summary) string { return link })
	if data == nil {
		return Message{}, nil
	}
	data.brand = b
	data.games = []ordersummary.Summary{game}
	data.translate(l)
	message, _, err := aboutGame(data, link, "", false, l)
	return message, err
}
