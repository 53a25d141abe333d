package mail

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/document/receipt"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/mac"
)

// ReceiptsConfig configures Receipts. The fields up to OrderLink are required.
type ReceiptsConfig struct {
	Orders       *ordersummary.OrderReader
	PersonalData person.CiphertextReader
	Vault        *person.Vault
	Sender       Sender
	// OrderLink returns the link to an order. The link gives access to the tickets.
	OrderLink func(event holdfast.EventID, order holdfast.OrderID, ticketVersion uint16) string
	// OfferLink returns the link with which a buyer on the waitlist accepts offered seats. If nil, offers are not
	// emailed.
	OfferLink func(event holdfast.EventRef, offer holdfast.HoldID) string
	// FriendLinks makes the links for people to whom tickets are transferred, below PublicURL. If nil, they get no emails.
	FriendLinks FriendLinks
	PublicURL   string
	// BounceKeys sign the Origin of each email to a buyer. If nil, bounces cannot be traced to their orders.
	BounceKeys func() mac.Keys
	// Signer signs the tickets that are attached. If nil, none are.
	Signer  *ticketcode.Signer
	Printer *ticket.Printer // nil means one of its own
	Brands  *brand.Cache    // nil means the default look
	Locale  *locale.Locale  // language of buyers who chose none; nil means English
	Logger  *slog.Logger    // nil means no logs
}

// Receipts emails buyers about their orders. It is safe for concurrent use.
type Receipts struct{ cfg ReceiptsConfig }

// NewReceipts returns a Receipts. It fails if a required field of cfg is missing.
func NewReceipts(cfg ReceiptsConfig) (*Receipts, error) {
	for field, missing := range map[string]bool{"orders": cfg.Orders == nil, "personal-data": cfg.PersonalData == nil, "vault": cfg.Vault == nil,
		"sender": cfg.Sender == nil, "order-link": cfg.OrderLink == nil} {
		if missing {
			return nil, &holdfast.Error{Kind: holdfast.Invalid, Op: "receipts", Field: field, Message: "required"}
		}
	}
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	cfg.Printer = cmp.Or(cfg.Printer, &ticket.Printer{Log: cfg.Logger})
	return &Receipts{cfg: cfg}, nil
}

// Handle sends the email requested by e, a task from the shard's outbox. It is a paymentworker.EffectHandler.
func (r *Receipts) Handle(ctx context.Context, e holdfast.Effect) error {
	return r.Send(ctx, ordersummary.NotificationFor(e))
}

// Send emails a notification to an order's buyer, or to a friend of theirs. It does nothing if they gave no address or their personal data
// was erased.
func (r *Receipts) Send(ctx context.Context, notification ordersummary.Notification) error {
	if r.cfg.Sender == (noSender{}) {
		return nil // without reading the order or decrypting the buyer's data
	}
	compose := func() (*Message, error) { return r.message(ctx, notification) }
	if pacer, ok := r.cfg.Sender.(*Pacer); ok {
		return pacer.send(ctx, notification.Reason.EmailPriority(), compose)
	}
	message, err := compose()
	if message == nil {
		return err
	}
	return r.cfg.Sender.Deliver(ctx, *message)
}

// message reads and renders the email of a notification. It returns nil if none is to be sent.
func (r *Receipts) message(ctx context.Context, notification ordersummary.Notification) (*Message, error) {
	data, err := r.readMessageData(ctx, notification)
	if err != nil || data == nil {
		return nil, err
	}
	// The shard restarts an offer when its email is sent.
	if ends := time.Now().Add(time.Duration(notification.OfferMs) * time.Millisecond); notification.OfferMs > 0 && ends.After(data.offerEnds) {
		data.offerEnds = ends
	}
	recipient := notification.Recipient()
	to, found, err := r.cfg.Vault.Lookup(ctx, r.cfg.PersonalData, notification.Event, recipient)
	if notification.Reason == holdfast.NotificationAddressChanged {
		to = person.Person{Email: to.PreviousEmail, Language: to.Language}
	}
	switch {
	case err == nil && (!found || to.Email.IsZero()):
		r.cfg.Logger.Debug("no receipt: the buyer gave no address, or it was erased", "order",
			notification.Order.String(), "effect", notification.Effect.String())
		return nil, nil
	case errors.Is(err, holdfast.Internal):
		r.cfg.Logger.Error("a buyer's address cannot be decrypted; no receipt was sent", "order",
			notification.Order.String(), "effect", notification.Effect.String(), "error", err)
		return nil, permanentError("unreadable",
			"the buyer's address cannot be decrypted: check the master keys of this frontend")
	case err != nil:
		return nil, err
	}
	language := cmp.Or(locale.Find(to.Language), r.cfg.Locale, locale.English)
	if data.brand, err = r.cfg.Brands.Of(ctx, data.Spec.Organization); err != nil {
		return nil, err
	}
	data.Summary = data.WithTexts(data.brand.Spec(language, data.Spec))
	compose := r.composeForBuyer
	if !notification.Transfer.IsZero() {
		compose = r.composeForFriend
	}
	message, ok, err := compose(ctx, notification, data, to, language)
	if err != nil || !ok {
		return nil, err
	}
	message.To = to
	message.ID = messageID(notification)
	message.BounceToken = r.bounceToken(notification, data)
	return &message, nil
}

// bounceToken returns "" unless an email goes to the current address of an order's buyer.
func (r *Receipts) bounceToken(n ordersummary.Notification, data *messageData) string {
	order, _ := data.Source()
	toOthers := !n.Transfer.IsZero() || n.Reason == holdfast.NotificationAddressChanged
	if r.cfg.BounceKeys == nil || toOthers || order.EmailHash == (holdfast.EmailHash{}) {
		return ""
	}
	origin := Origin{Order: n.Order, Round: order.EmailRound, Reason: n.Reason, SentUnix: uint32(time.Now().Unix())}
	return origin.Token(r.cfg.BounceKeys())
}

// composeForBuyer renders the email to an order's buyer. ok is false if this kind of notification has no email.
func (r *Receipts) composeForBuyer(ctx context.Context, n ordersummary.Notification, data *messageData,
	to person.Person, l *locale.Locale) (message Message, ok bool, err error) {
	order, _ := data.Source()
	attachesInvoice := slices.Contains(reasonsWithInvoice, n.Reason) && receipt.IsInvoice(order.SaleKind, to)
	if attachesInvoice || order.InvoiceOpen { // every email that shows the order says what is due
		if data.documents, err = r.cfg.Orders.Receipts(ctx, n.Event, n.Order); err != nil {
			return message, false, err
		}
	}
	if data.withdrawn, err = r.withdrawnEntries(ctx, n, data); err != nil {
		return message, false, err
	}
	message, ok, err = compose(data, n.Reason, to.Name, l)
	if err == nil && ok && slices.Contains(reasonsWithTickets, n.Reason) {
		err = r.attachTickets(ctx, &message, n.Event, data, ticket.Holder{Person: to}, l)
	}
	if err == nil && attachesInvoice && len(data.documents) > 0 {
		var file receipt.File
		file, err = r.cfg.Printer.Receipts(data.documents, "", to, l)
		message.Invoice = file.Content
		message.InvoiceName = file.Name
	}
	return message, ok, err
}

// withdrawnEntries returns the calendar entries of the tickets whose end a notification tells of, except those for which the
// buyer has another ticket, in any order.
func (r *Receipts) withdrawnEntries(ctx context.Context, n ordersummary.Notification, data *messageData) (
	withdrawn []eventinfo.CalendarEntry, err error) {
	ended := data.Summary
	order, _ := data.Source()
	switch origin := order.LinkTo(holdfast.Origin); {
	case n.Reason == holdfast.NotificationExchanged && origin != nil:
		if ended, err = r.cfg.Orders.Summary(ctx, holdfast.EventRef{ID: origin.Event}, origin.Order); err != nil {
			return nil, err
		}
		order, _ = ended.Source()
	case !slices.Contains(reasonsThatEndTickets, n.Reason):
		return nil, nil
	}
	entriesOf := func(t holdfast.Ticket) []eventinfo.CalendarEntry {
		if t.AddOn {
			return nil
		}
		return eventinfo.CalendarEntries(eventinfo.OnDays(ended.Spec, t.Days))
	}
	for _, t := range order.Tickets {
		if !t.Valid() {
			withdrawn = append(withdrawn, entriesOf(t)...)
		}
	}
	if len(withdrawn) == 0 {
		return nil, nil
	}
	held, err := r.cfg.Orders.ValidTicketsOfBuyer(ctx, &order)
	for _, t := range held {
		for _, kept := range entriesOf(t) {
			withdrawn = slices.DeleteFunc(withdrawn, func(e eventinfo.CalendarEntry) bool { return e.UID() == kept.UID() })
		}
	}
	for i := range withdrawn {
		withdrawn[i].Withdrawn = true
	}
	return withdrawn, err
}

// reasonsThatEndTickets are the emails after which some tickets of the order may be void for good.
var reasonsThatEndTickets = []holdfast.NotificationReason{
	holdfast.NotificationRefunded, holdfast.NotificationCancelled, holdfast.NotificationBanned, holdfast.NotificationDisputeLost,
}

// reasonsWithTickets are the emails that have the tickets as a PDF, because what is printed on them is new.
var reasonsWithTickets = []holdfast.NotificationReason{
	holdfast.NotificationPaid, holdfast.NotificationInvoiced, holdfast.NotificationReseated, holdfast.NotificationPostponed,
	holdfast.NotificationVenueChanged, holdfast.NotificationEventChanged,
	holdfast.NotificationTicketReceived, holdfast.NotificationRecalled, holdfast.NotificationExchanged,
}

// reasonsWithInvoice are the emails that have an order's invoice with its credit notes, because what is owed has changed.
var reasonsWithInvoice = []holdfast.NotificationReason{
	holdfast.NotificationPaid, holdfast.NotificationInvoiced, holdfast.NotificationRefunded,
	holdfast.NotificationCancelled, holdfast.NotificationEventCancelled, holdfast.NotificationBanned,
	holdfast.NotificationInvoicePaid, holdfast.NotificationInvoicePartPaid, holdfast.NotificationExchanged,
}

// reasonsAfterCancellation are the emails that the buyers of a cancelled event still get.
var reasonsAfterCancellation = []holdfast.NotificationReason{
	holdfast.NotificationEventCancelled, holdfast.NotificationRefunded, holdfast.NotificationRefundFailed,
}

// attachTickets adds a holder's valid tickets to a message, if there are any.
func (r *Receipts) attachTickets(ctx context.Context, message *Message, event holdfast.EventRef, data *messageData,
	holder ticket.Holder, l *locale.Locale) error {
	if r.cfg.Signer == nil {
		return nil
	}
	holder.Translate = func(choice string) string { return data.brand.Text(l, choice) }
	holder.Now = time.Now()
	set := ticket.For(data.Summary, holder, ticket.Codes(r.cfg.Signer, data.Summary))
	if len(set.Usable()) == 0 {
		return nil
	}
	set.Brand = data.brand
	set.Image = func() ([]byte, error) { return r.cfg.Orders.Image(ctx, event) }
	var err error
	message.TicketsName = set.FileName()
	message.Tickets, err = r.cfg.Printer.PDF(set, ticket.A4, l)
	return err
}

// messageData is the order or waitlist offer that a message describes.
type messageData struct {
	ordersummary.Summary
	brand     *brand.Brand
	link      string
	offerEnds time.Time
	ballot    ballotResult
	about     []holdfast.TicketNumber // see ordersummary.Notification
	amount    holdfast.Money
	refund    uint16
	words     Words
	documents []holdfast.Receipt        // the invoice and its credit notes, if they are attached
	withdrawn []eventinfo.CalendarEntry // those for which the buyer has no ticket any more
}

// readMessageData reads the order or waitlist offer that a notification refers to. It returns nil if no email should be
// sent any more, for example because the offer has ended.
func (r *Receipts) readMessageData(ctx context.Context, notification ordersummary.Notification) (*messageData, error) {
	switch notification.Reason {
	case holdfast.NotificationOffered:
		return r.readOffer(ctx, notification.Event, notification.Hold)
	case holdfast.NotificationBallotOffer, holdfast.NotificationBallotReminder, holdfast.NotificationBallotLost:
		return r.readBallotResult(ctx, notification)
	case holdfast.NotificationPaymentReturned:
		event, err := r.cfg.Orders.WithoutOrder(ctx, notification.Event)
		return &messageData{Summary: event, link: r.cfg.PublicURL, amount: notification.Amount}, err
	}
	data, err := r.cfg.Orders.Summary(ctx, notification.Event, notification.Order)
	if err != nil || data.EventCancelled() && !slices.Contains(reasonsAfterCancellation, notification.Reason) {
		return nil, err
	}
	return &messageData{Summary: data, link: r.cfg.OrderLink(data.Event, notification.Order, data.TicketVersion),
		about: notification.Tickets, amount: notification.Amount, refund: notification.Refund,
		words: Words{Subject: notification.Subject, Text: notification.Text}}, nil
}

// readOffer is readMessageData for seats that are held for someone who waited.
func (r *Receipts) readOffer(ctx context.Context, event holdfast.EventRef, offer holdfast.HoldID) (*messageData, error) {
	data, ends, err := r.cfg.Orders.Offer(ctx, event, offer)
	if ends.IsZero() || r.cfg.OfferLink == nil {
		return nil, err
	}
	event.Name = data.EventName
	return &messageData{Summary: data, link: r.cfg.OfferLink(event, offer), offerEnds: ends}, nil
}

// messageID returns an id that is stable across retries of a receipt, even after an upgrade.
func messageID(n ordersummary.Notification) string {
	return "receipt." + n.Hash(hashdomain.EmailMessageID, 12)
}
