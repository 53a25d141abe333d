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
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/document/wallet"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/mac"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	"github.com/holdfast-db/holdfast/internal/store/person"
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
	// PaymentLinkPath makes payment links, below PublicURL. If nil, they are not emailed.
	PaymentLinkPath func(holdfast.EventRef, holdfast.HoldID) string
	// RenewalPath makes the links to first rights, below PublicURL. If nil, they are not emailed.
	RenewalPath func(holdfast.EventRef, holdfast.EmailHash) string
	// SubscribePath makes the link that confirms a consent to marketing, below PublicURL. It needs Customers. If nil, no consent
	// from a checkout counts.
	SubscribePath func(holdfast.EventRef, holdfast.OrderID) string
	Customers     customer.Store
	// BounceKeys sign the Origin of each email. If nil, bounces and complaints cannot be traced.
	BounceKeys func() mac.Keys
	// Signer signs the tickets that are attached. If nil, none are.
	Signer  *ticketcode.Signer
	Printer *ticket.Printer // nil means one of its own
	Brands  *brand.Cache    // nil means the default look
	Locale  *locale.Locale  // language of buyers who chose none; nil means English
	Logger  *slog.Logger    // nil means no logs
	Wallets *wallet.Keys    // nil means that buyers have no passes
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
	lookup := r.cfg.Vault.Lookup
	if notification.Reason == holdfast.NotificationPaymentLink || data.isOfTransfer() {
		lookup = r.cfg.Vault.LookupLinkRecipient
	}
	event := notification.Event
	if data.recipient.Event != 0 {
		event = holdfast.EventRef{ID: data.recipient.Event}
	}
	to, found, err := lookup(ctx, r.cfg.PersonalData, event, cmp.Or(data.recipient.Hold, notification.Recipient()))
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
	if notification.Reason == holdfast.NotificationPaid && notification.Transfer.IsZero() && r.cfg.FriendLinks != nil {
		// The buyer's email must not have the codes of their attendees.
		isOutdated, err := r.sendToAttendees(ctx, data, to)
		if err == nil && isOutdated {
			data, err = r.readMessageData(ctx, notification)
		}
		if err != nil || data == nil {
			return nil, err
		}
	}
	if query := to.Campaign.Query(); query != "" && !data.offerEnds.IsZero() { // the offer may be taken in another browser
		data.link += "&" + query
	}
	address := r.cfg.Vault.EmailHash(data.Spec.Organization, to.Email)
	if notification.Reason.StopsAfterComplaint() {
		hasComplained, err := r.cfg.Orders.HasComplained(ctx, data.Spec.Organization, address)
		if err != nil || hasComplained {
			return nil, err
		}
	}
	if data.brand, err = r.cfg.Brands.Of(ctx, data.Spec.Organization); err != nil {
		return nil, err
	}
	language := cmp.Or(locale.Find(to.Language), data.brand.Language(r.cfg.Locale))
	data.translate(language)
	data.hasPasses = r.cfg.Wallets.HasKeys(data.Spec.Organization)
	reason := notification.Reason
	if len(data.topics) > 0 {
		reason = data.topics[0].Reason
	}
	var message Message
	var ok bool
	switch {
	case data.isAboutGame():
		message, ok, err = r.aboutGameToHolder(ctx, data, notification.Transfer, to, language)
	case notification.Transfer.IsZero():
		message, ok, err = r.composeForBuyer(ctx, reason, data, to, language)
	default:
		message, ok, err = r.composeForFriend(ctx, notification, data, to, language)
	}
	if err != nil || !ok {
		return nil, err
	}
	message.To = to
	message.ID = messageID(notification)
	message.BounceToken = r.bounceToken(notification, data, address)
	return &message, nil
}

func (r *Receipts) bounceToken(n ordersummary.Notification, data *messageData, address holdfast.EmailHash) string {
	if r.cfg.BounceKeys == nil {
		return ""
	}
	sending := Sending{Address: address, SentUnix: uint32(time.Now().Unix()), Reason: n.Reason, ToFriend: !n.Transfer.IsZero()}
	toBuyer := n.Reason != holdfast.NotificationAddressChanged && data.EmailHash != holdfast.EmailHash{}
	if sending.ToFriend || toBuyer {
		sending.Order = data.ID
		sending.Round = data.EmailRound
	}
	return Origin{data.Spec.Organization, sending}.Token(r.cfg.BounceKeys())
}

// composeForBuyer renders the email to an order's buyer. ok is false if this kind of notification has no email.
func (r *Receipts) composeForBuyer(ctx context.Context, reason holdfast.NotificationReason, data *messageData,
	to person.Person, l *locale.Locale) (message Message, ok bool, err error) {
	invoices, err := r.readDocuments(ctx, reason, data, to)
	if err != nil {
		return message, false, err
	}
	if data.isAboutVouchers(reason) {
		message, ok, err = r.aboutVouchers(ctx, reason, data, to, l)
	} else {
		message, ok, err = r.aboutTickets(ctx, reason, data, to, l)
	}
	if err == nil {
		err = r.attachInvoices(&message, invoices, to, l)
	}
	return message, ok, err
}

// attachInvoices adds some invoices and credit notes to a message as one file, if there are any.
func (r *Receipts) attachInvoices(message *Message, invoices []holdfast.Receipt, to person.Person, l *locale.Locale) error {
	if len(invoices) == 0 {
		return nil
	}
	file, err := r.cfg.Printer.Receipts(invoices, "", to, l)
	message.Invoice = file.Content
	message.InvoiceName = file.Name
	return err
}

// aboutTickets is compose with the calendar entries and the tickets that the email has attached.
func (r *Receipts) aboutTickets(ctx context.Context, reason holdfast.NotificationReason, data *messageData,
	to person.Person, l *locale.Locale) (message Message, ok bool, err error) {
	for _, order := range data.purchase.Summaries {
		if !data.endsTicketsOf(&order) {
			continue
		}
		withdrawn, err := r.withdrawnEntries(ctx, &order)
		if err != nil {
			return message, false, err
		}
		data.withdrawn = append(data.withdrawn, withdrawn...)
	}
	data.optIn = r.followUpConsent(ctx, reason, data, to, l)
	message, ok, err = compose(data, reason, to.Name, l)
	if err == nil && ok && slices.Contains(reasonsWithTickets, reason) {
		var sets []ticket.Set
		for _, order := range data.ordersGivenOut(reason) {
			sets = append(sets, r.ticketSet(ctx, data, &order, ticket.Holder{Person: to}, l))
		}
		err = r.attachTickets(&message, sets, l)
	}
	return message, ok, err
}

// readDocuments sets data.documents, and returns the invoices and credit notes that the email has attached.
func (r *Receipts) readDocuments(ctx context.Context, reason holdfast.NotificationReason, data *messageData,
	to person.Person) (attached []holdfast.Receipt, _ error) {
	data.documents = map[holdfast.OrderID][]holdfast.Receipt{}
	for _, summary := range data.purchase.Summaries {
		order := summary.Order
		attaches := slices.Contains(reasonsWithInvoice, reason) && person.IsInvoice(order.SaleKind, to)
		if !attaches && !order.InvoiceOpen { // every email that shows the purchase says what is due
			continue
		}
		documents, err := r.cfg.Orders.Receipts(ctx, order.Event, order.ID)
		if err != nil {
			return nil, err
		}
		data.documents[order.ID] = documents
		if attaches {
			attached = append(attached, documents...)
		}
	}
	return attached, nil
}

// endsTicketsOf reports whether the email may tell that tickets of an order are void for good, while their date takes place.
func (data *messageData) endsTicketsOf(order *ordersummary.Summary) bool {
	origin := data.origin()
	return !order.EventCancelled() && slices.ContainsFunc(data.topics, func(t holdfast.EmailTopic) bool {
		if t.Reason == holdfast.NotificationExchanged {
			return origin != nil && origin.Order == order.ID
		}
		return t.Order == order.ID && slices.Contains(reasonsThatEndTickets, t.Reason)
	})
}

// withdrawnEntries returns the calendar entries of an order's invalid tickets, except those for which the buyer has another
// ticket, in any order.
func (r *Receipts) withdrawnEntries(ctx context.Context, ended *ordersummary.Summary) (
	withdrawn []eventinfo.CalendarEntry, err error) {
	order := ended.Order
	entriesOf := func(t holdfast.Ticket) []eventinfo.CalendarEntry {
		if t.AddOn {
			return nil
		}
		games := eventinfo.GamesToCome(eventinfo.GamesOf(ended.Games, t), time.Now())
		return append(eventinfo.CalendarEntries(eventinfo.OnDays(ended.Spec, t.Days)), eventinfo.GameEntries(ended.Spec, games)...)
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

// reasonsThatRestoreTickets are the emails that bring back a calendar entry which an earlier one may have withdrawn.
var reasonsThatRestoreTickets = []holdfast.NotificationReason{holdfast.NotificationDisputeWon, holdfast.NotificationReturnWithdrawn}

// reasonsThatVoidAnOrder are the emails that say "your tickets are not valid", although the purchase may have others.
var reasonsThatVoidAnOrder = []holdfast.NotificationReason{
	holdfast.NotificationEventCancelled, holdfast.NotificationCancelled, holdfast.NotificationBanned,
	holdfast.NotificationUnpaid, holdfast.NotificationDisputed, holdfast.NotificationDisputeLost,
}

// reasonsWithRefunds are the emails that say what goes back even if they name no refund.
var reasonsWithRefunds = []holdfast.NotificationReason{
	holdfast.NotificationRefunded, holdfast.NotificationEventCancelled, holdfast.NotificationCancelled,
}

// reasonsOfEvents are the emails about a change of a date itself.
var reasonsOfEvents = []holdfast.NotificationReason{
	holdfast.NotificationEventCancelled, holdfast.NotificationPostponed, holdfast.NotificationVenueChanged,
	holdfast.NotificationEventChanged,
}

// reasonsWithTickets are the emails that have the tickets as a PDF, because what is printed on them is new.
var reasonsWithTickets = []holdfast.NotificationReason{
	holdfast.NotificationPaid, holdfast.NotificationInvoiced, holdfast.NotificationReseated, holdfast.NotificationPostponed,
	holdfast.NotificationVenueChanged, holdfast.NotificationEventChanged,
	holdfast.NotificationTicketReceived, holdfast.NotificationRecalled, holdfast.NotificationExchanged, holdfast.NotificationGameDetached,
}

// reasonsWithInvoice are the emails that have an order's invoice with its credit notes, because what is owed has changed.
var reasonsWithInvoice = []holdfast.NotificationReason{
	holdfast.NotificationPaid, holdfast.NotificationInvoiced, holdfast.NotificationRefunded,
	holdfast.NotificationCancelled, holdfast.NotificationEventCancelled, holdfast.NotificationBanned,
	holdfast.NotificationInvoicePaid, holdfast.NotificationInvoicePartPaid, holdfast.NotificationExchanged,
	holdfast.NotificationPaymentReversed, holdfast.NotificationBankDetailsChanged, holdfast.NotificationGameCancelled,
}

// reasonsAfterCancellation are the emails that the buyers of a cancelled event still get.
var reasonsAfterCancellation = []holdfast.NotificationReason{
	holdfast.NotificationEventCancelled, holdfast.NotificationRefunded, holdfast.NotificationRefundFailed,
	holdfast.NotificationRefundRetried, holdfast.NotificationAddressChanged, holdfast.NotificationPaymentLinkCancelled,
}

// ticketSet returns what is printed of an order for a holder. It is empty if tickets are not attached.
func (r *Receipts) ticketSet(ctx context.Context, data *messageData, summary *ordersummary.Summary, holder ticket.Holder,
	l *locale.Locale) ticket.Set {
	if r.cfg.Signer == nil {
		return ticket.Set{}
	}
	holder.Translate = func(choice string) string { return data.brand.Text(l, choice) }
	holder.Now = time.Now()
	set := ticket.For(*summary, holder, ticket.Codes(r.cfg.Signer, *summary))
	set.Code = data.purchase.Code
	set.Brand = data.brand
	set.ShopURL = r.cfg.PublicURL
	set.Image = func() ([]byte, error) { return r.cfg.Orders.Image(ctx, summary.Event) }
	return set
}

// attachTickets adds the usable tickets of some sets to a message as one file, if there are any.
func (r *Receipts) attachTickets(message *Message, sets []ticket.Set, l *locale.Locale) (err error) {
	sets = slices.DeleteFunc(sets, func(set ticket.Set) bool { return len(set.Usable()) == 0 })
	if len(sets) == 0 {
		return nil
	}
	message.TicketsName = sets[0].FileName()
	message.Tickets, err = r.cfg.Printer.CombinedPDF(sets, ticket.A4, l)
	return err
}

// messageData is the purchase or the offer that a message describes.
type messageData struct {
	ordersummary.Summary // the order of the main topic, or the offer
	brand                *brand.Brand
	link                 string
	offerEnds            time.Time
	ballot               ballotResult
	amount               holdfast.Money // of the main topic
	words                Words
	hasPasses            bool                      // the reader may have saved a ticket to a wallet
	paymentLink          *ordersummary.PaymentLink // nil unless the email is about one

	// Only an email about first rights has the following. Its reader is known to another event.
	rightsEnd time.Time
	recipient person.Record

	// Only an email about an order has the following.
	purchase  ordersummary.Purchase
	topics    []holdfast.EmailTopic  // those that are still true, the main one first
	games     []ordersummary.Summary // the games of season tickets that the topics name, without orders
	linkTo    func(*ordersummary.Summary) string
	documents map[holdfast.OrderID][]holdfast.Receipt // invoices and their credit notes, if they are open or attached
	withdrawn []eventinfo.CalendarEntry               // those for which the buyer has no ticket any more
	optIn     *optInView                              // may be nil
}

// newMessageData returns the data of an email about a purchase, or nil if none of its topics is true any more.
func newMessageData(p ordersummary.Purchase, topics []holdfast.EmailTopic, words Words,
	linkTo func(*ordersummary.Summary) string) *messageData {
	data := &messageData{purchase: p, linkTo: linkTo}
	for _, topic := range topics {
		if order := p.Summary(topic.Order); order != nil && !isOutdated(topic, order) {
			data.topics = append(data.topics, topic)
		}
	}
	if len(data.topics) == 0 {
		return nil
	}
	main := data.topics[0]
	data.Summary = *p.Summary(main.Order)
	data.link = linkTo(&data.Summary)
	data.amount = data.Money(main.AmountMinor)
	if main.Reason == topics[0].Reason {
		data.words = words
	}
	return data
}

// translate gives the events the organizer's texts in a language. data.brand must be set.
func (data *messageData) translate(l *locale.Locale) {
	data.Summary = data.WithTexts(data.brand.Spec(l, data.Spec))
	data.Games = data.brand.Games(l, data.Games)
	for i, order := range data.purchase.Summaries {
		data.purchase.Summaries[i] = order.WithTexts(data.brand.Spec(l, order.Spec))
		data.purchase.Summaries[i].Games = data.brand.Games(l, order.Games)
	}
	for i, game := range data.games {
		data.games[i] = game.WithTexts(data.brand.Spec(l, game.Spec))
	}
}

// readMessageData reads the order or waitlist offer that a notification refers to. It returns nil if no email should be
// sent any more, for example because the offer has ended.
func (r *Receipts) readMessageData(ctx context.Context, notification ordersummary.Notification) (*messageData, error) {
	switch notification.Reason {
	case holdfast.NotificationOffered:
		return r.readOffer(ctx, notification.Event, notification.Hold)
	case holdfast.NotificationBallotOffer, holdfast.NotificationBallotReminder, holdfast.NotificationBallotLost:
		return r.readBallotResult(ctx, notification)
	case holdfast.NotificationPaymentLink, holdfast.NotificationPaymentLinkCancelled, holdfast.NotificationBankTransferReminder:
		if notification.Order == (holdfast.OrderID{}) {
			return r.readPaymentLink(ctx, notification)
		}
	case holdfast.NotificationFirstRight, holdfast.NotificationFirstRightReminder:
		return r.readFirstRights(ctx, notification)
	case holdfast.NotificationWaitlistMessage, holdfast.NotificationWaitlistCancelled:
		event, err := r.cfg.Orders.WithoutOrder(ctx, notification.Event)
		if err != nil || event.EventCancelled() && notification.Reason == holdfast.NotificationWaitlistMessage {
			return nil, err
		}
		return &messageData{Summary: event, link: r.cfg.PublicURL, words: Words{Subject: notification.Subject, Text: notification.Text}}, nil
	case holdfast.NotificationPaymentReturned:
		event, err := r.cfg.Orders.WithoutOrder(ctx, notification.Event)
		return &messageData{Summary: event, link: r.cfg.PublicURL, amount: notification.Amount}, err
	}
	purchase, err := r.cfg.Orders.Purchase(ctx, notification.Event, notification.Order)
	if err != nil {
		return nil, err
	}
	words := Words{Subject: notification.Subject, Text: notification.Text}
	linkTo := func(o *ordersummary.Summary) string { return r.cfg.OrderLink(o.Event.ID, o.ID, o.TicketVersion) }
	data := newMessageData(purchase, notification.Topics(), words, linkTo)
	if data == nil || !data.isAboutGame() {
		return data, nil
	}
	return data, r.readGames(ctx, data)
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

// sendToAttendees calls person.Vault.SendToAttendees for the orders that an email is about: those of a basket, or else one.
func (r *Receipts) sendToAttendees(ctx context.Context, data *messageData, buyer person.Person) (isOutdated bool, _ error) {
	for _, o := range data.orders() {
		if o.ID != data.ID && !o.IsInBasket() {
			continue
		}
		hasChanged, err := r.cfg.Vault.SendToAttendees(ctx, r.cfg.Orders.Client(), o.Spec, &o.Order, buyer)
		if err != nil {
			return false, err
		}
		isOutdated = isOutdated || hasChanged
	}
	return isOutdated, nil
}
