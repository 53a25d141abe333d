package eventcache

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file shows the dates of a show that share a waiting room as one sale. The date that keeps their queue is called the
// room: see view.Event.QueueDates.

const (
	roomDatesMaxAge = time.Second // after which the dates are looked up again, which also keeps them in the cache
	roomViewMaxAge  = 100 * time.Millisecond
)

type roomDates struct {
	ids    []holdfast.EventID
	events []*Event // those that could be loaded
	at     time.Time
}

type roomView struct {
	View
	at time.Time
}

// SharesRoom reports whether the event and other dates have one waiting room.
func (e *Event) SharesRoom() bool { return len(e.Settings().QueueDates) > 0 }

// Room returns the date that keeps the event's queue. That is the event itself, unless it uses another date's.
func (e *Event) Room() *Event {
	if room := e.room.Load(); room != nil && e.SharesRoom() {
		return room
	}
	return e
}

// RoomDates returns the dates that share the event's waiting room, by their start; none if it shares none.
func (e *Event) RoomDates() []*Event {
	if dates := e.Room().roomDates.Load(); dates != nil && e.SharesRoom() {
		return dates.events
	}
	return nil
}

// linkRoom loads what Room and RoomDates return.
func (c *Cache) linkRoom(ctx context.Context, e *Event) error {
	ids := e.Settings().QueueDates
	if len(ids) == 0 {
		return nil
	}
	room, err := c.get(ctx, ids[0].String())
	if err != nil {
		return err
	}
	e.room.Store(room)
	now := c.cfg.Now()
	if known := room.roomDates.Load(); known != nil && slices.Equal(known.ids, ids) && now.Sub(known.at) < roomDatesMaxAge {
		return nil
	}
	dates := &roomDates{ids: ids, at: now}
	for _, id := range ids {
		if date, err := c.get(ctx, id.String()); err == nil {
			date.room.Store(room)
			dates.events = append(dates.events, date)
		}
	}
	slices.SortStableFunc(dates.events, func(a, b *Event) int {
		return cmp.Compare(a.Spec().Details.Starts.UnixMs, b.Spec().Details.Starts.UnixMs)
	})
	room.roomDates.Store(dates)
	return nil
}

// RoomSummary is Summary for the waiting room: see RoomView.
func (e *Event) RoomSummary(now time.Time) View {
	if len(e.RoomDates()) == 0 {
		return e.Summary(now)
	}
	return e.RoomView(now)
}

// RoomView is View for the waiting room. If dates share it, it has the room's name, no date, and the stock of all dates
// that sell, each tier at its lowest price. Callers must not modify its slices.
func (e *Event) RoomView(now time.Time) View {
	dates := e.RoomDates()
	if len(dates) == 0 {
		return e.View(now)
	}
	room := e.Room()
	cached := room.roomView.Load()
	if cached == nil || now.Sub(cached.at).Abs() > roomViewMaxAge {
		cached = &roomView{View: viewOfDates(room, dates, now), at: now}
		room.roomView.Store(cached)
	}
	v := cached.View
	v.Queue = room.Queue()
	v.Leaderless = room.leaderless(now)
	return v
}

func viewOfDates(room *Event, dates []*Event, now time.Time) View {
	var views []View
	for _, date := range dates {
		views = append(views, date.View(now))
	}
	v := slices.MinFunc(views, func(a, b View) int { return a.Sale.CompareToOpen(b.Sale) })
	event := *v.Event
	geometry := *v.Geometry
	v.Geometry = &geometry
	event.EventRef = room.Ref
	event.FullPrices = slices.Clone(event.FullPrices)
	event.Spec = event.Spec.WithShowTexts()
	event.Spec.Name = room.Ref.Name
	event.Spec.Postponed = eventspec.Postponement{}
	event.Spec.Details.Image = room.Spec().Details.Image
	event.Spec.Details.Doors = eventspec.LocalTime{}
	event.Spec.Details.Starts = eventspec.LocalTime{}
	event.Spec.Details.Ends = eventspec.LocalTime{}
	for _, other := range views {
		if other.Event == v.Event || other.Sale != v.Sale {
			continue
		}
		if other.Event.Spec.Details.Venue != event.Spec.Details.Venue {
			event.Spec.Details.Venue = eventspec.Venue{}
		}
		if event.MoreTicketsAt.IsZero() {
			event.MoreTicketsAt = other.Event.MoreTicketsAt
		}
		v.SeatsKnown = v.SeatsKnown && other.SeatsKnown
		v.Stock = v.Stock.plus(holdfast.Counts{Held: other.Stock.Held, Paying: other.Stock.Paying, Sold: other.Stock.Sold})
		v.Available.Total.Tickets += other.AvailableTickets()
		for i, tier := range event.Spec.Tiers {
			at := eventspec.IndexOfID(other.Event.Spec.Tiers, tier.ID)
			if at < 0 || other.Available.Tiers[at].Tickets == 0 {
				continue
			}
			available := &v.Available.Tiers[i]
			lowest := &event.FullPrices[i*event.Spec.PriceTypes()]
			if price := other.Event.FullPrice(holdfast.TierIndex(at), 0); available.Tickets == 0 || price.AmountMinor < *lowest {
				*lowest = price.AmountMinor
			}
			*available = eventspec.Available{Tickets: available.Tickets + other.Available.Tiers[at].Tickets}
			geometry.OnSale = geometry.OnSale.With(holdfast.TierIndex(i))
		}
	}
	v.Event = &event
	return v
}
