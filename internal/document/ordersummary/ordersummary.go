// Package ordersummary builds a human-readable summary of an order: the names of its tickets, its line items and its
// ledger. Pages, emails and webhooks use it. Amounts and statuses are the shard's: this package only names and groups
// them. A summary contains no personal data.
package ordersummary

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/process/cache"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Summary is the current state of an order.
type Summary struct {
	Event     holdfast.EventID
	EventName string // the event's short name, as used in URLs
	Title     string // display title
	// Spec holds the event's settings and must not be modified.
	Spec          *eventspec.Spec
	Order         holdfast.OrderID
	Code          holdfast.OrderCode
	TicketVersion uint16 // incremented each time the tickets are reissued
	State         holdfast.OrderState
	Disputed      bool
	InvoiceOpen   bool
	SoldAt        time.Time
	ReturnUntil   time.Time // see holdfast.Order
	// Tickets lists all tickets that were sold. With OrderFee they add up to Amounts, whose total is Total.
	Tickets   []Ticket
	Transfers []holdfast.Transfer
	OrderFee  holdfast.Amounts
	Amounts   holdfast.Amounts
	Total     holdfast.Money
	Entries   []holdfast.LedgerEntry // the order's ledger, oldest first
	Status    holdfast.OrderStatus
	Balance   holdfast.Balance
	Refunds   []holdfast.Refund
	LogIndex  uint64 // shard log index at which the order was read

	order  holdfast.Order // what the summary was built from
	layout *eventspec.Layout
}

// WithTexts returns the summary for a spec that differs from s.Spec only in its texts, such as a translation.
func (s Summary) WithTexts(spec *eventspec.Spec) Summary {
	if spec == s.Spec {
		return s
	}
	return New(s.order, *spec, s.layout.WithNames(spec))
}

// Source returns the order that the summary was built from, and the layout of its event.
func (s Summary) Source() (holdfast.Order, *eventspec.Layout) { return s.order, s.layout }

// Days returns the days of a festival that the order is about: those of its valid tickets or, if there are none, of all its
// tickets. Add-ons count only if it has nothing else.
func (s Summary) Days() holdfast.DaySet {
	var valid, tickets, all holdfast.DaySet
	for _, t := range s.Tickets {
		all |= t.Days
		if !t.AddOn {
			tickets |= t.Days
		}
		if !t.AddOn && t.Valid() {
			valid |= t.Days
		}
	}
	return cmp.Or(valid, tickets, all)
}

// TicketsValid reports whether at least one ticket of the order is valid.
func (s Summary) TicketsValid() bool { return slices.ContainsFunc(s.Tickets, Ticket.Valid) }

// EventCancelled reports whether the event was called off. The order may still be waiting for its refund.
func (s Summary) EventCancelled() bool {
	return s.Spec != nil && s.Spec.Status == eventspec.StatusCancelled
}

// Money returns an amount in the order's currency.
func (s Summary) Money(minor int64) holdfast.Money {
	return holdfast.Money{AmountMinor: minor, Currency: s.Total.Currency}
}

// OrderReader reads orders. It caches the events' seat names, so that reading an order is one small request. It is safe
// for concurrent use.
type OrderReader struct {
	client *client.Client
	events cache.Cache[holdfast.EventRef, view.Event]
}

const (
	eventsMax     = 64          // cache size
	eventCacheTTL = time.Minute // how long a cached event is used
)

// NewOrderReader returns a reader with an empty cache.
func NewOrderReader(c *client.Client) *OrderReader {
	return &OrderReader{client: c, events: cache.Cache[holdfast.EventRef, view.Event]{Max: eventsMax}}
}

// Summary reads an order and its event, and returns the order's summary.
func (reader *OrderReader) Summary(ctx context.Context, ref holdfast.EventRef, id holdfast.OrderID) (Summary, error) {
	order, err := reader.client.GetOrder(ctx, ref, id)
	if err != nil {
		return Summary{}, err
	}
	return reader.summarize(ctx, ref, order)
}

func (reader *OrderReader) summarize(ctx context.Context, ref holdfast.EventRef, order holdfast.Order) (Summary, error) {
	event, err := reader.event(ctx, ref, false)
	if err == nil && event.Version < order.EventVersion {
		event, err = reader.event(ctx, ref, true) // bypass the cache: its version of the event is out of date
	}
	if err != nil {
		return Summary{}, err
	}
	return New(order, event.Spec, event.Layout), nil
}

// ValidTicketsOfBuyer reads the valid tickets of an order, and of the event's other orders with its email address.
func (reader *OrderReader) ValidTicketsOfBuyer(ctx context.Context, order *holdfast.Order) ([]holdfast.Ticket, error) {
	tickets := slices.Clone(order.Tickets)
	if order.EmailHash != (holdfast.EmailHash{}) {
		for other, err := range reader.client.OrdersOf(ctx, holdfast.EventRef{ID: order.ID.Event()}, order.EmailHash) {
			if err != nil {
				return nil, err
			}
			tickets = append(tickets, other.Tickets...)
		}
	}
	return slices.DeleteFunc(tickets, func(t holdfast.Ticket) bool { return !t.Valid() }), nil
}

// Receipts reads the documents of an order, oldest first.
func (reader *OrderReader) Receipts(
	ctx context.Context, ref holdfast.EventRef, id holdfast.OrderID,
) ([]holdfast.Receipt, error) {
	return reader.client.OrderReceipts(ctx, ref, id)
}

// Image reads an event's image.
func (reader *OrderReader) Image(ctx context.Context, ref holdfast.EventRef) ([]byte, error) {
	return reader.client.Image(ctx, ref)
}

// Offer returns the summary of a hold that is offered to a buyer on the waitlist, and the time at which the offer
// expires. That time is zero if the offer has ended or its buyer has begun to pay.
func (reader *OrderReader) Offer(
	ctx context.Context, ref holdfast.EventRef, id holdfast.HoldID,
) (s Summary, ends time.Time, err error) {
	hold, err := reader.client.GetHold(ctx, ref, id)
	if errors.Is(err, holdfast.NotFound) || errors.Is(err, holdfast.HoldExpired) ||
		errors.Is(err, holdfast.HoldReleased) {
		return s, ends, nil
	}
	if err != nil || hold.State != holdfast.HoldHeld {
		return s, ends, err
	}
	quote, err := reader.client.Quote(ctx, ref, id, holdfast.PromoCode{})
	if quote.Refused > holdfast.OK && quote.Refused != holdfast.AmountTooSmall {
		return s, ends, nil
	}
	if err != nil {
		return s, ends, err
	}
	if s, err = reader.unsold(ctx, ref, id, &quote); err != nil {
		return s, ends, err
	}
	return s, time.Now().Add(hold.Remaining), nil
}

// unsold returns the summary of the order that a hold would become.
func (reader *OrderReader) unsold(ctx context.Context, ref holdfast.EventRef, id holdfast.HoldID, quote *holdfast.Quote) (Summary, error) {
	event, err := reader.event(ctx, ref, true)
	if err != nil {
		return Summary{}, err
	}
	for i, t := range quote.Tickets { // the shard gives only sold tickets their days
		quote.Tickets[i].Days = event.Spec.Tiers[t.Tier].DaysOf(len(event.Spec.Days))
	}
	order := holdfast.Order{
		ID:       id.Order(),
		Event:    ref,
		Tickets:  quote.Tickets,
		OrderFee: quote.OrderFee,
		Amount:   quote.Total,
	}
	return New(order, event.Spec, event.Layout), nil
}

// BallotEntry returns the state of a ballot's entry, and the event on which it was made. ref may be any date of the show. The
// status has no entry if that was deleted.
func (reader *OrderReader) BallotEntry(
	ctx context.Context, ref holdfast.EventRef, id holdfast.BallotEntryID,
) (status holdfast.BallotStatus, event view.Event, err error) {
	ref = holdfast.EventRef{ID: id.Hold().Event(), Shard: ref.Shard}
	status, err = conn.Ask(ctx, reader.client, ref, query.BallotEntry, query.BallotEntryRequest{Entry: id.Hold()})
	if err == nil {
		event, err = reader.event(ctx, ref, false)
	}
	return status, event, err
}

// WithoutOrder returns a summary that describes only an event.
func (reader *OrderReader) WithoutOrder(ctx context.Context, ref holdfast.EventRef) (Summary, error) {
	event, err := reader.event(ctx, ref, false)
	if err != nil {
		return Summary{}, err
	}
	return New(holdfast.Order{Event: event.EventRef}, event.Spec, event.Layout), nil
}

func (reader *OrderReader) event(ctx context.Context, ref holdfast.EventRef, bypassCache bool) (view.Event, error) {
	if cached, ok := reader.events.Get(ref); ok && !bypassCache {
		return cached, nil
	}
	event, err := reader.client.Event(ctx, ref)
	if err != nil {
		return view.Event{}, err
	}
	reader.events.Set(ref, event, eventCacheTTL)
	return event, nil
}

// New builds the summary of an order.
func New(o holdfast.Order, spec eventspec.Spec, layout *eventspec.Layout) Summary {
	s := Summary{
		Event:         o.Event.ID,
		EventName:     spec.Name,
		Title:         cmp.Or(spec.Title, spec.Name),
		Spec:          &spec,
		Code:          o.Code,
		OrderFee:      o.OrderFee,
		Amounts:       o.Amounts,
		Entries:       o.Entries,
		Transfers:     o.Transfers,
		ReturnUntil:   o.ReturnUntil,
		InvoiceOpen:   o.InvoiceOpen,
		Order:         o.ID,
		TicketVersion: o.TicketVersion,
		State:         o.State,
		Disputed:      o.Disputed,
		SoldAt:        o.SoldAt,
		Total:         o.Amount,
		Status:        o.Status,
		Balance:       o.Balance,
		Refunds:       o.Refunds,
		LogIndex:      o.LogPosition.Index,
		order:         o,
		layout:        layout,
	}
	for _, t := range o.Tickets {
		s.Tickets = append(s.Tickets, NewTicket(layout, o.Code, t))
	}
	return s
}

// Notification says about what, and why, a buyer or an organizer is notified. It is about Order if that is set, and
// otherwise about Hold or BallotEntry.
type Notification struct {
	Effect      holdfast.EffectID
	Event       holdfast.EventRef // Event.ID and Event.Shard must be set
	Order       holdfast.OrderID
	Hold        holdfast.HoldID // offered by a waitlist, or one whose payment is returned
	BallotEntry holdfast.BallotEntryID
	Reason      holdfast.NotificationReason
	// Tickets are those that were refunded, reseated, exchanged, transferred or returned. Amount is that of the refund or the
	// payment. A refund may have no tickets. Both are zero if the notification is about the whole order.
	Tickets []holdfast.TicketNumber
	Amount  holdfast.Money
	Refund  uint16                // the number of the refund that it is about, or 0
	Also    []holdfast.EmailTopic // see holdfast.Effect
	// Transfer is set if the notification is an email to the friend of that transfer.
	Transfer holdfast.TransferID
	// Subject and Text are the organizer's own words: see holdfast.Effect.
	Subject, Text string
	OfferMs       uint32 // see holdfast.Effect
}

// NotificationFor returns the notification that an effect (a task in the shard's outbox) asks for. The effect must be
// of kind EffectReceipt or EffectNotify.
func NotificationFor(e holdfast.Effect) Notification {
	return Notification{Effect: e.ID, Event: e.Event, Order: e.Order, Hold: e.Hold, BallotEntry: e.BallotEntry,
		Reason: e.Reason, Tickets: e.Tickets, Amount: e.Amount, Refund: e.Refund, Also: e.Also, Transfer: e.Transfer,
		Subject: e.Subject, Text: e.Text, OfferMs: e.OfferMs}
}

// Topics returns all that an email about an order tells, the main topic first.
func (n Notification) Topics() []holdfast.EmailTopic {
	main := holdfast.EmailTopic{Reason: n.Reason, Order: n.Order, Tickets: n.Tickets, AmountMinor: n.Amount.AmountMinor,
		Refund: n.Refund}
	return append([]holdfast.EmailTopic{main}, n.Also...)
}

// Recipient returns the id under which the personal data of an email's recipient is stored.
func (n Notification) Recipient() holdfast.HoldID {
	return cmp.Or(n.Transfer.Hold(), n.Order.Hold(), n.Hold, n.BallotEntry.Hold())
}

// Hash returns an id for the notification: a hash truncated to size bytes, in hex. It is the same for every delivery
// attempt, but differs between orders and between clusters. Do not change the computation: receivers use the id to
// detect duplicates, even after an upgrade.
func (n Notification) Hash(domain hashdomain.Domain, size int) string {
	about := cmp.Or[[16]byte](n.Order, n.Hold, n.BallotEntry)
	sum := domain.Sum(binary.LittleEndian.AppendUint64(nil, uint64(n.Effect)), about[:], []byte{byte(n.Reason)})
	return hex.EncodeToString(sum[:size])
}

// HasPaidForTickets reports whether the buyer would get money for returning the order's tickets. That is not so for a
// free order, or for an invoice of which nothing is paid.
func HasPaidForTickets(b holdfast.Balance) bool { return b.TotalMinor-b.KeptMinor > b.DueMinor }

// HasComplained reports whether an address has reported an email of an organization as spam.
func (reader *OrderReader) HasComplained(ctx context.Context, name string, address holdfast.EmailHash) (bool, error) {
	problems, err := conn.AskDirectory(ctx, reader.client, query.EmailProblems,
		query.EmailProblemsRequest{Organization: name, Address: address})
	return len(problems) > 0 && problems[0].Complaint, err
}
