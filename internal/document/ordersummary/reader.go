package ordersummary

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/process/cache"
)

// This file reads orders and holds from the cluster, and summarizes them.

// OrderReader reads orders. It caches the events' seat names, so that reading an order is one small request. It is safe
// for concurrent use.
type OrderReader struct {
	client *client.Client
	events cache.Cache[holdfast.EventRef, view.Event]
}

// Client returns the client with which it reads.
func (reader *OrderReader) Client() *client.Client { return reader.client }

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
	summary := New(order, event.Spec, event.Layout)
	summary.Games = event.Games
	return summary, nil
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
		ID:           id.Order(),
		Event:        ref,
		Tickets:      quote.Tickets,
		OrderFee:     quote.OrderFee,
		DonatedMinor: quote.DonationMinor,
		Amount:       quote.Total,
	}
	return New(order, event.Spec, event.Layout), nil
}

// WithoutOrder returns a summary that describes only an event.
func (reader *OrderReader) WithoutOrder(ctx context.Context, ref holdfast.EventRef) (Summary, error) {
	event, err := reader.event(ctx, ref, false)
	if err != nil {
		return Summary{}, err
	}
	return New(holdfast.Order{Event: event.EventRef}, event.Spec, event.Layout), nil
}

// Game is WithoutOrder for a game of a season on a shard. The description is at least as new as the given version.
func (reader *OrderReader) Game(ctx context.Context, shard holdfast.ShardID, game holdfast.GameVersion) (Summary, error) {
	ref := holdfast.EventRef{ID: game.Event, Shard: shard}
	return reader.summarize(ctx, ref, holdfast.Order{Event: ref, EventVersion: game.Version})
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
