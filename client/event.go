package client

import (
	"context"
	"slices"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Named returns a reference to the event with this name.
func Named(name string) EventRef { return EventRef{Name: name} }

// Event is an event's configuration (Spec) and current state.
type Event struct {
	EventRef
	Sale     holdfast.SaleState
	Version  uint32 // version of Spec; ApplyEvent increments it on each change
	Revision holdfast.Revision
	Spec     eventspec.Spec
	Layout   *eventspec.Layout // converts between SeatIndex and the names of sections, rows and seats
	Total    Counts            // tickets only; extras such as parking appear in Sections and Tiers
	// Seat counts for each section, tier and allocation (pool of reserved seats), in the same order as in Spec.
	// Allocations has an additional first element for the seats on public sale.
	Sections, Tiers, Allocations []Counts
	Prices                       []int64 // current prices for new holds; use the Price method to look one up
	Holds, Orders                int
	Waitlisted                   int           // number of people on the waitlist
	Queue                        *QueueSummary // nil if the event has no queue
	LogPosition                  holdfast.LogPosition
	// PaymentAccounts lists the payment provider accounts for which a frontend is processing payments. Only the leader
	// knows them, so the list may be empty with AllowStale.
	PaymentAccounts []holdfast.PaymentAccount
}

// Price returns the current price for a tier and a price type (such as "child"), in minor currency units and without
// fees or tax.
func (e *Event) Price(tier holdfast.TierIndex, kind holdfast.PriceTypeIndex) int64 {
	return e.Prices[int(tier)*e.Spec.PriceTypes()+int(kind)]
}

// PriceStep returns the special pricing, such as an early-bird price, that currently applies to a tier. It returns nil
// if the tier has its normal prices.
func (e *Event) PriceStep(tier holdfast.TierIndex) *eventspec.PriceStep {
	types := e.Spec.PriceTypes()
	now, normal := e.Prices[int(tier)*types:][:types], e.Spec.NormalPrices()[int(tier)*types:][:types]
	for i := range e.Spec.Prices.Steps {
		if step := &e.Spec.Prices.Steps[i]; step.Tier.Index() == tier && slices.Equal(step.TypeMinor, now) && !slices.Equal(now, normal) {
			return step
		}
	}
	return nil
}

// SeatPrices returns the prices of a hold's seats. If h carries no prices, it returns the event's current prices.
func (e *Event) SeatPrices(h *Hold) []holdfast.SeatPrice {
	if len(h.Prices) == len(h.Seats) {
		return h.Prices
	}
	prices := make([]holdfast.SeatPrice, len(h.Seats))
	for i, seat := range h.Seats {
		prices[i].AmountMinor = e.Price(e.Layout.Tier(seat), 0)
	}
	return prices
}

// HoldTotal returns what a hold costs with fees and tax, and without a promotion code. Once a payment has begun, it
// returns that payment's amount.
func (e *Event) HoldTotal(hold *Hold) holdfast.Money {
	total, paidTickets := hold.Amount, 0
	if hold.State != holdfast.HoldHeld {
		return total
	}
	for i, price := range e.SeatPrices(hold) {
		if price.AmountMinor > 0 && !e.Layout.IsExtra(hold.Seats[i]) {
			paidTickets++
		}
	}
	total.AmountMinor = e.Spec.PaymentRules.Quote(total.AmountMinor, paidTickets, nil).TotalMinor
	return total
}

// FullPrice returns the total for an order of one ticket, including all fees and tax. This is the price to show to
// visitors before checkout, as the law of several countries requires. If the tier is an add-on such as parking,
// FullPrice returns the cost of adding one to an order.
func (e *Event) FullPrice(tier holdfast.TierIndex, kind holdfast.PriceTypeIndex) holdfast.Money {
	return holdfast.Money{AmountMinor: e.Spec.FullPrice(tier, e.Price(tier, kind)), Currency: e.Spec.Currency}
}

// Counts is the number of seats in each state. The fields add up to the total number of seats.
type Counts struct{ Free, Held, Paying, Sold, Blocked int }

// SeatMap is the state of every seat of an event, as of one revision of that event.
type SeatMap struct {
	Event       EventRef
	Revision    holdfast.Revision
	States      []holdfast.SeatState // indexed by holdfast.SeatIndex
	LogPosition holdfast.LogPosition
}

// SelectExtra returns a selection for Hold or Swap that sets the quantity of an extra (an add-on, such as parking). It
// returns an error of kind holdfast.Invalid if the event has no such extra, or if count exceeds the limit per order.
func (e *Event) SelectExtra(name string, count int) (command.SeatSelection, error) {
	for _, section := range e.Spec.Extras() {
		if t := e.Spec.Tiers[e.Spec.Sections[section].Tier.Index()]; t.Name == name {
			if count < 0 || count > int(t.PerOrderMax) {
				return command.SeatSelection{}, conn.Invalid("extras", "%d of %q, 0 to %d", count, name, t.PerOrderMax)
			}
			return command.SeatSelection{Kind: command.SelectExtra, Section: section, Count: uint8(count)}, nil
		}
	}
	return command.SeatSelection{}, conn.Invalid("extras", "the event has no extra %q", name)
}

// Locate looks up an event by name or id, and returns a reference with its ID and Shard set. If the event does not
// exist, the error is of kind holdfast.NotFound.
func (c *Client) Locate(ctx context.Context, event EventRef) (EventRef, error) {
	event, err := c.conn().Resolve(ctx, event)
	if err != nil {
		return event, conn.WithOp("find event", err)
	}
	return event, nil
}

// Event reads an event.
func (c *Client) Event(ctx context.Context, event EventRef, opts ...ReadOption) (Event, error) {
	e, err := c.event(ctx, event, opts)
	if err == nil && e.Spec.Status == eventspec.StatusDeleted {
		c.conn().EvictEvent(e.EventRef) // drop it from the cache, because a new event may reuse the name
		return Event{}, deletedError("get event", e.Name)
	}
	return e, err
}

func deletedError(op, name string) error {
	return &holdfast.Error{Kind: holdfast.NotFound, Op: op, Field: "event", Message: "the event was deleted: " + name}
}

// The event method reads an event's current state, even if the event was deleted.
func (c *Client) event(ctx context.Context, event EventRef, opts []ReadOption) (Event, error) {
	const op = "get event"
	e, err := conn.ReadEvent(ctx, c.conn(), op, &event, conn.ReadOptions(opts), func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) (*api.Event, error) {
		return api.NewEventsClient(cc).Get(ctx, &api.GetEventRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency})
	})
	if err != nil {
		return Event{}, err
	}
	return eventOf(op, event, e)
}

func eventOf(op string, event EventRef, e *api.Event) (Event, error) {
	spec, err := eventspec.Decode(e.GetSpec())
	if err != nil {
		return Event{}, &holdfast.Error{Kind: holdfast.Internal, Op: op, Message: "the event's description cannot be decoded", Err: err}
	}
	grown := make([]eventspec.Growth, len(e.GetGrowthSteps())/2)
	for i := range grown {
		grown[i] = eventspec.Growth{Section: holdfast.SectionIndex(e.GetGrowthSteps()[2*i]), Count: e.GetGrowthSteps()[2*i+1]}
	}
	layout, err := eventspec.NewLayout(&spec, grown)
	if err != nil {
		return Event{}, &holdfast.Error{Kind: holdfast.Internal, Op: op, Message: "the event's seat names cannot be decoded", Err: err}
	}
	event.Name = spec.Name
	prices := e.GetPrices()
	if len(prices) == 0 { // older servers do not send prices
		prices = spec.NormalPrices()
	}
	var accounts []holdfast.PaymentAccount
	for _, a := range e.GetPaymentAccounts() {
		accounts = append(accounts, holdfast.PaymentAccount{Name: a.GetName(), Mode: holdfast.PaymentMode(a.GetMode())})
	}
	found := Event{PaymentAccounts: accounts, EventRef: event, Layout: layout, Sale: holdfast.SaleState(e.GetSale()), Version: e.GetVersion(), Revision: holdfast.Revision(e.GetRevision()),
		Spec: spec, Total: countsOf(e.GetTotal()), Sections: countsOfAll(e.GetSections()), Tiers: countsOfAll(e.GetTiers()),
		Allocations: countsOfAll(e.GetAllocations()), Prices: prices, Holds: int(e.GetHolds()), Orders: int(e.GetOrders()), Waitlisted: int(e.GetWaitlist()),
		Queue: summaryOf(e.GetQueue()), LogPosition: conn.LogPositionOf(e.GetLogPosition())}
	found.uncountRemoved()
	found.uncountExtras()
	return found, nil
}

// uncountRemoved corrects the event's counts of blocked seats. The shard keeps seats that the organizer has removed and
// reports them as blocked, so they must be subtracted.
func (e *Event) uncountRemoved() {
	for r, units := range e.Spec.RemovedUnits() {
		counts := []*Counts{&e.Total, &e.Sections[r.Section], &e.Tiers[e.Spec.TierAt(r)]}
		if !e.Spec.IsExtra(r.Section) {
			counts = append(counts, &e.Allocations[holdfast.Public])
		}
		for _, n := range counts {
			n.Blocked = max(n.Blocked-units, 0)
		}
	}
}

// uncountExtras subtracts extras, such as parking, from e.Total so that it counts only tickets.
func (e *Event) uncountExtras() {
	for _, section := range e.Spec.Extras() {
		t, n := e.Total, e.Sections[section]
		e.Total = Counts{Free: t.Free - n.Free, Held: t.Held - n.Held, Paying: t.Paying - n.Paying, Sold: t.Sold - n.Sold,
			Blocked: t.Blocked - n.Blocked}
	}
}

func countsOf(n *api.Counts) Counts {
	return Counts{Free: int(n.GetFree()), Held: int(n.GetHeld()), Paying: int(n.GetPaying()), Sold: int(n.GetSold()), Blocked: int(n.GetBlocked())}
}

func countsOfAll(ns []*api.Counts) []Counts {
	all := make([]Counts, len(ns))
	for i, n := range ns {
		all[i] = countsOf(n)
	}
	return all
}

// Seats returns a consistent snapshot of the states of all seats of an event.
func (c *Client) Seats(ctx context.Context, event EventRef, opts ...ReadOption) (SeatMap, error) {
	m, err := conn.ReadEvent(ctx, c.conn(), "get seats", &event, conn.ReadOptions(opts), func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) (*api.SeatMap, error) {
		return api.NewEventsClient(cc).Seats(ctx, &api.SeatsRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency})
	})
	if err != nil {
		return SeatMap{}, err
	}
	return SeatMap{Event: event, Revision: holdfast.Revision(m.GetRevision()), States: statesOf(m.GetStates()), LogPosition: conn.LogPositionOf(m.GetLogPosition())}, nil
}

// Picture downloads an event's picture. It returns an error of kind holdfast.NotFound if no picture has been uploaded.
func (c *Client) Picture(ctx context.Context, event EventRef, opts ...ReadOption) ([]byte, error) {
	p, err := conn.ReadEvent(ctx, c.conn(), "get picture", &event, conn.ReadOptions(opts), func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) (*api.PictureContent, error) {
		return api.NewEventsClient(cc).Picture(ctx, &api.GetEventRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency})
	})
	return p.GetData(), err
}

// PutPicture uploads an event's picture. The event's spec must already contain the picture's hash; otherwise the upload
// is refused with holdfast.EventChanged.
func (c *Client) PutPicture(ctx context.Context, event EventRef, data []byte) error {
	_, err := c.conn().Submit(ctx, "put picture", event, &command.PutPicture{Data: data})
	return err
}

// OpenSale opens an event's sale, or continues it after PauseSale.
func (c *Client) OpenSale(ctx context.Context, event EventRef) error {
	return c.setSale(ctx, "open sale", event, holdfast.SaleOpen)
}

// PauseSale stops new holds. Existing holds can still be paid.
func (c *Client) PauseSale(ctx context.Context, event EventRef) error {
	return c.setSale(ctx, "pause sale", event, holdfast.SalePaused)
}

// CloseSale permanently ends an event's sale.
func (c *Client) CloseSale(ctx context.Context, event EventRef) error {
	return c.setSale(ctx, "close sale", event, holdfast.SaleClosed)
}

func (c *Client) setSale(ctx context.Context, op string, event EventRef, state holdfast.SaleState) error {
	_, err := c.conn().Submit(ctx, op, event, &command.SetSale{State: state})
	return err
}

// Block takes free seats off sale. If any of the given seats is held or sold, it blocks none.
func (c *Client) Block(ctx context.Context, event EventRef, seats ...holdfast.SeatIndex) error {
	_, err := c.conn().Submit(ctx, "block", event, &command.Block{Seats: seats})
	return err
}

// Unblock atomically puts blocked seats back on sale.
func (c *Client) Unblock(ctx context.Context, event EventRef, seats ...holdfast.SeatIndex) error {
	_, err := c.conn().Submit(ctx, "unblock", event, &command.Block{Unblock: true, Seats: seats})
	return err
}

// Events returns all events of the cluster, ordered by id. The client remembers their shards.
func (c *Client) Events(ctx context.Context, opts ...ReadOption) ([]EventSummary, error) {
	return c.conn().Events(ctx, conn.ReadOptions(opts)...)
}
