package operation

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/office/ordersearch"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file searches the orders of all events. The shards' indexes say which events have a code or a whole address. Names
// are encrypted with a key for each order, and an index of them would outlive an erasure. So a search for a name decrypts
// the orders of one event after the other, and stops when it has used up its budget.

// Costs are counted in decrypted orders.
const (
	eventCost     = 250
	offloadedCost = 2_500 // a node loads the event's file
	// similarBudget is what an address that has no orders may cost at first, in search of similar ones. The cursor then
	// leads to all.
	similarBudget = 2_500
)

// searchBudget is what one request may cost, apart from its last event. Tests lower it.
var searchBudget = 50_000

// leaderWait is how long a search waits for the shards' leaders to name the events, before any member may.
const leaderWait = 3 * time.Second

// SearchTimeMax ends a search before a proxy gives up. It is a variable so that tests can lower it.
var SearchTimeMax = 25 * time.Second

func init() { handle(organizer.FindOrders, findOrders) }

func findOrders(c *Call, in *organizer.FindRequest) (out organizer.FoundOrders, err error) {
	s := orderSearch{Call: c, in: in, scope: query.EventsRequest{Organization: c.User.Organization, Show: in.Show}}
	if s.limit, err = pageLimit(in.Limit); err != nil {
		return out, err
	}
	free, err := c.beginSearch(in.State)
	if err != nil {
		return out, err
	}
	defer free()
	ctx, cancel := context.WithTimeout(c, SearchTimeMax)
	defer cancel()
	if strings.TrimSpace(in.Query)+in.State == "" {
		return s.latest(ctx)
	}
	if err := s.parseCursor(); err != nil {
		return out, err
	}
	if in.Event != "" {
		e, err := s.eventNamed(in.Event)
		if err != nil {
			return out, err
		}
		if in.Cursor != "" && s.resumed != e.ID {
			return out, errCursor
		}
		return s.run(ctx, []query.EventWithOrders{{ID: e.ID, Shard: e.Shard, Name: e.Name, Orders: e.Orders}}, false)
	}
	s.keys = ordersearch.KeysOf(in.Query)
	if s.keys != (ordersearch.Keys{}) {
		out, err = s.runOn(ctx, s.eventsWithKeys, true)
		if err != nil || len(out.Items) > 0 || out.HasMore || s.keys.NamesOrder {
			return out, err
		}
	}
	return s.runOn(ctx, s.newestEvents, false)
}

type orderSearch struct {
	*Call
	in    *organizer.FindRequest
	limit int
	scope query.EventsRequest
	keys  ordersearch.Keys
	// The search goes on in the event `resumed`, after the order `after` unless that is empty.
	resumed holdfast.EventID
	after   string
}

// parseCursor reads the id of the next event. If the page before has ended within it, a dot and its last order follow.
func (s *orderSearch) parseCursor() (err error) {
	if s.in.Cursor == "" {
		return nil
	}
	var event string
	event, s.after, _ = strings.Cut(s.in.Cursor, ".")
	if s.resumed, err = holdfast.ParseEventID(event); err != nil {
		return errCursor
	}
	s.scope.Before = s.resumed + 1
	return nil
}

// An eventLister returns the events of the search's scope that are worth reading, the newest first.
type eventLister func(ctx context.Context, opts ...conn.ReadOption) ([]query.EventWithOrders, error)

func (s *orderSearch) scopeBefore(id holdfast.EventID) query.EventsRequest {
	scope := s.scope
	scope.Before = cmp.Or(id, scope.Before)
	return scope
}

func (s *orderSearch) eventsWithKeys(ctx context.Context, opts ...conn.ReadOption) ([]query.EventWithOrders, error) {
	switch {
	case !s.keys.Address.IsZero() && s.Vault == nil:
		return nil, nil
	case !s.keys.Address.IsZero():
		return s.Vault.EventsOf(ctx, s.DataClient, s.keys.Address, s.scope, opts...)
	}
	request := func(before holdfast.EventID) query.NamedOrderRequest {
		return query.NamedOrderRequest{EventsRequest: s.scopeBefore(before), Code: s.keys.Code, Order: s.keys.Order}
	}
	return withinBudget(conn.EventsWithOrders(ctx, s.DataClient, query.EventsOfOrder, request, opts...))
}

func (s *orderSearch) newestEvents(ctx context.Context, opts ...conn.ReadOption) ([]query.EventWithOrders, error) {
	return withinBudget(conn.EventsWithOrders(ctx, s.DataClient, query.EventsWithOrders, s.scopeBefore, opts...))
}

// withinBudget returns the first events: more than one request can search, if there are as many.
func withinBudget(all iter.Seq2[query.EventWithOrders, error]) (events []query.EventWithOrders, _ error) {
	for e, err := range all {
		if err != nil || len(events) > searchBudget/eventCost+1 {
			return events, err
		}
		events = append(events, e)
	}
	return events, nil
}

// listEvents lets the followers name the events of a shard that has no leader, so that the other shards are searched, and the
// response says what is missing.
func (s *orderSearch) listEvents(list eventLister) ([]query.EventWithOrders, error) {
	waiting, cancel := context.WithTimeout(s, leaderWait)
	defer cancel()
	events, err := list(waiting)
	if errors.Is(err, holdfast.Unavailable) {
		return list(s, conn.AllowStale())
	}
	return events, err
}

// runOn searches the events of a list.
func (s *orderSearch) runOn(ctx context.Context, list eventLister, lookUp bool) (organizer.FoundOrders, error) {
	events, err := s.listEvents(list)
	if err != nil {
		return organizer.FoundOrders{}, err
	}
	return s.run(ctx, events, lookUp)
}

// run searches events until the budget or half of the time is used up, or the page is full of exact matches.
func (s *orderSearch) run(ctx context.Context, events []query.EventWithOrders,
	lookUp bool) (out organizer.FoundOrders, _ error) {
	var found ranking
	deadline, _ := ctx.Deadline()
	seeksSimilarAddress := !s.keys.Address.IsZero() && !lookUp && s.in.Cursor == ""
	spent := 0
	for i, next := range events {
		cost := eventCost
		if next.Offloaded {
			cost += offloadedCost
		}
		if !lookUp {
			cost += next.Orders
		}
		isDone := spent >= searchBudget || len(found.exact) >= s.limit || time.Until(deadline) < SearchTimeMax/2
		if i > 0 && isDone || seeksSimilarAddress && spent+cost > similarBudget {
			out.HasMore = true
			out.NextCursor = next.ID.String()
			break
		}
		spent += cost
		e, err := s.DataClient.Event(ctx, next.Ref())
		if err == nil && e.Orders > 0 && s.isAbout(e.Spec.Organization) {
			err = s.searchEvent(ctx, &e, lookUp, &found)
		}
		switch {
		case err == nil, errors.Is(err, holdfast.NotFound): // a draft was deleted meanwhile
		case !time.Now().Before(deadline), errors.Is(err, holdfast.Unavailable):
			out.Unfinished = append(out.Unfinished, next.Name)
		default:
			return out, err
		}
		if len(found.exact) > s.limit {
			found.exact = found.exact[:s.limit]
			out.HasMore = true
			out.NextCursor = next.ID.String() + "." + found.exact[s.limit-1].Order.Order
			break
		}
	}
	out.Items = append(append([]organizer.FoundOrder{}, found.exact...), found.similar...)
	out.Truncated = len(out.Items) > s.limit
	if out.Truncated {
		out.Items = out.Items[:s.limit]
	}
	return out, nil
}

// ranking has the matches so far: of each sort at most one more than the limit.
type ranking struct{ exact, similar []organizer.FoundOrder }

func (s *orderSearch) searchEvent(ctx context.Context, e *view.Event, lookUp bool, found *ranking) error {
	c := *s.Call
	c.Event = e
	after := ""
	if e.ID == s.resumed {
		after = s.after
	}
	finder, err := c.finderAfter(after)
	if err != nil {
		return err
	}
	search := finder.Search
	if lookUp {
		search = finder.LookUp
	}
	dates := map[holdfast.EventID]*view.Event{}
	for match, err := range search(ctx, s.in.Query) {
		if err != nil {
			return err
		}
		list := &found.exact
		if match.Similar {
			list = &found.similar
		}
		if len(*list) > s.limit || !ordersearch.IsInState(&match.Order, s.in.State) || hasPurchase(*list, match.PurchaseID()) {
			continue
		}
		item, err := c.foundOrder(match.Order, dates)
		if err != nil {
			return err
		}
		item.Similar = match.Similar
		*list = append(*list, item)
		if len(found.exact) > s.limit {
			break
		}
	}
	return nil
}

// foundOrder returns an order of the call's event as a search lists it. dates keeps the events that it reads.
func (c *Call) foundOrder(o report.Order, dates map[holdfast.EventID]*view.Event) (organizer.FoundOrder, error) {
	spec := &c.Event.Spec
	item := organizer.FoundOrder{Order: c.ShowOrder(o), StartsAt: utc(spec.Details.Starts), TimeZone: spec.TimeZone.Name}
	if len(item.Links) == 0 {
		return item, nil
	}
	purchase, err := c.readPurchase(c.finder(), o.ID, dates)
	if err == nil {
		item.Purchase = new(orderjson.Purchase(&purchase))
	}
	return item, err
}

// hasPurchase reports whether another order of a purchase was found already.
func hasPurchase(found []organizer.FoundOrder, id holdfast.OrderID) bool {
	text := id.String()
	return slices.ContainsFunc(found, func(o organizer.FoundOrder) bool { return o.Purchase != nil && o.Purchase.ID == text })
}
