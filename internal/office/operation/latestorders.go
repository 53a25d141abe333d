package operation

// This file lists the latest orders, which is what a search without a text and a state finds.

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// The limits of a list across events. It has one page.
const (
	latestEventsMax = 40 // the newest events that have orders and are in memory
	latestOrdersMax = 25
)

// latestOrder is an order with its event.
type latestOrder struct {
	report.Order
	event *view.Event
}

func (s *orderSearch) latest(ctx context.Context) (out organizer.FoundOrders, err error) {
	var orders []latestOrder
	if s.in.Event != "" {
		orders, err = s.latestOfNamedEvent(ctx, &out)
	} else {
		orders, err = s.latestOfAll(ctx, &out)
	}
	if err != nil {
		return out, err
	}
	isListed := map[holdfast.OrderID]bool{} // a purchase appears once, with its latest order
	orders = slices.DeleteFunc(orders, func(o latestOrder) bool {
		wasListed := isListed[o.PurchaseID()]
		isListed[o.PurchaseID()] = true
		return wasListed
	})
	out.Items = make([]organizer.FoundOrder, len(orders))
	err = parallel.Each(len(orders), func(i int) (err error) {
		c := *s.Call
		c.Event = orders[i].event
		out.Items[i], err = c.foundOrder(orders[i].Order, map[holdfast.EventID]*view.Event{})
		return err
	})
	return out, err
}

// latestOfNamedEvent has cursors with the event's id, a colon, and the number of orders that are left.
func (s *orderSearch) latestOfNamedEvent(ctx context.Context, out *organizer.FoundOrders) ([]latestOrder, error) {
	e, err := s.eventNamed(s.in.Event)
	if err != nil {
		return nil, err
	}
	prefix := e.ID.String() + ":"
	end := e.Orders
	if s.in.Cursor != "" {
		number, ok := strings.CutPrefix(s.in.Cursor, prefix)
		if end, err = strconv.Atoi(number); err != nil || !ok || end < 1 || end > e.Orders {
			return nil, errCursor
		}
	}
	if end > s.limit {
		out.HasMore = true
		out.NextCursor = prefix + strconv.Itoa(end-s.limit)
	}
	return s.ordersBefore(ctx, e.EventRef, end, s.limit)
}

func (s *orderSearch) latestOfAll(ctx context.Context, out *organizer.FoundOrders) ([]latestOrder, error) {
	if s.in.Cursor != "" {
		return nil, errCursor
	}
	events, err := evenWithoutLeader(s, s.newestEvents)
	if err != nil {
		return nil, err
	}
	events = slices.DeleteFunc(events, func(e query.EventWithOrders) bool { return e.Offloaded || !s.isAbout(e.Organization) })
	events = events[:min(len(events), latestEventsMax)]
	limit := min(s.limit, latestOrdersMax)
	parts := make([][]latestOrder, len(events))
	errs := make([]error, len(events))
	_ = parallel.Each(len(events), func(i int) error { // one shard's trouble does not hide the others' orders
		waiting, cancel := context.WithTimeout(ctx, leaderWait)
		defer cancel()
		parts[i], errs[i] = s.ordersBefore(waiting, events[i].Ref(), events[i].Orders, limit)
		return nil
	})
	for i, err := range errs {
		if errors.Is(err, holdfast.Unavailable) || errors.Is(err, context.DeadlineExceeded) {
			out.Unfinished = append(out.Unfinished, events[i].Name)
		} else if err != nil {
			return nil, err
		}
	}
	all := slices.Concat(parts...)
	slices.SortStableFunc(all, func(a, b latestOrder) int { return b.SoldAt.Compare(a.SoldAt) })
	return all[:min(len(all), limit)], nil
}

// ordersBefore returns up to limit of an event's orders before the position end, the newest first.
func (s *orderSearch) ordersBefore(ctx context.Context, ref holdfast.EventRef, end, limit int) (orders []latestOrder, _ error) {
	if end == 0 {
		return nil, nil
	}
	e := new(view.Event)
	part := query.Range{From: uint32(max(end-limit, 0)), Limit: uint32(min(limit, end))}
	err := parallel.Do(
		func() (err error) { // both are read after the number of orders, so the event has all their seats
			*e, err = s.DataClient.Event(ctx, ref)
			return err
		},
		func() error {
			for o, err := range report.OrdersIn(ctx, s.DataClient, s.Vault, ref, part) {
				if err != nil {
					return err
				}
				orders = append(orders, latestOrder{o, e})
			}
			return nil
		})
	if err != nil {
		return nil, err
	}
	slices.Reverse(orders)
	return orders, nil
}
