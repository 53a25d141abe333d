package operation

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"math"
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
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file searches the orders of all events, in up to three stages. The shards' indexes say which events have a code or a whole
// address. The frontend's index has names, references and seats. For what neither has, a scan decrypts one event after the other.
// Each stage stops when it has used up its budget, as the second does while its index is being filled.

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

// ordersAtOnceMin keeps the reads few if most orders that the index names are in another state than the one that is asked for.
const ordersAtOnceMin = 20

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
	if err := s.readNamedEvents(); err != nil {
		return out, err
	}
	if err := s.resolveBankReference(); err != nil {
		return out, err
	}
	s.text = ordersearch.NewText(s.in.Query)
	s.keys = ordersearch.KeysOf(s.in.Query)
	if out, err = s.runStages(ctx); err != nil {
		return out, err
	}
	isAnswered := s.keys.Address.IsZero() && s.stage == byKeys && len(out.Items) > 0
	if in.Cursor != "" || in.State != "" || isAnswered {
		return out, nil
	}
	if out.OpenPayments, err = s.openPayments(); err != nil {
		return out, err
	}
	out.Subscriber, err = s.subscriber(&out)
	return out, err
}

// A stage is one way to search. A cursor begins with its name.
type stage string

const (
	byKeys  stage = "keys"
	byIndex stage = "index"
	byScan  stage = "scan"
)

type orderSearch struct {
	*Call
	in    *organizer.FindRequest
	limit int
	scope query.EventsRequest
	text  ordersearch.Text
	keys  ordersearch.Keys
	// open is the event of in.Event or in.First, or nil.
	open *view.Event

	stage       stage
	filter      *ordersearch.Filter // in the stage byIndex
	allowsStale bool                // a shard has no leader
	// The search goes on in the event `resumed`, after the order `after` unless that is empty.
	resumed holdfast.EventID
	after   string
}

// parseCursor reads a stage, a colon, and the id of the next event. If the page before has ended within it, a dot and its last order
// follow.
func (s *orderSearch) parseCursor() (err error) {
	if s.in.Cursor == "" {
		return nil
	}
	name, place, _ := strings.Cut(s.in.Cursor, ":")
	var event string
	event, s.after, _ = strings.Cut(place, ".")
	s.stage = stage(name)
	s.resumed, err = holdfast.ParseEventID(event)
	if err != nil || !slices.Contains([]stage{byKeys, byIndex, byScan}, s.stage) {
		return errCursor
	}
	return nil
}

func (s *orderSearch) cursorAt(event holdfast.EventID) string {
	return string(s.stage) + ":" + event.String()
}

func (s *orderSearch) readNamedEvents() error {
	name := cmp.Or(s.in.Event, s.in.First)
	if name == "" {
		return nil
	}
	e, err := s.eventNamed(name)
	s.open = &e
	return err
}

// runStages returns the results of the first stage that has any.
func (s *orderSearch) runStages(ctx context.Context) (out organizer.FoundOrders, err error) {
	switch {
	case s.stage == byScan, strings.TrimSpace(s.in.Query) == "":
		return s.runOn(ctx, byScan, s.allEvents)
	case s.stage == byKeys:
		return s.runOn(ctx, byKeys, s.eventsWithKeys)
	case s.stage == byIndex:
		return s.runWithIndex(ctx)
	}
	if s.keys != (ordersearch.Keys{}) {
		out, err = s.runOn(ctx, byKeys, s.eventsWithKeys)
		if err != nil || len(out.Items) > 0 || out.HasMore || s.keys.NamesOrder {
			return out, err
		}
	}
	out, err = s.runWithIndex(ctx)
	if err != nil || s.stage == byScan || len(out.Items) > 0 && !out.Items[0].Similar {
		return out, err
	}
	needsScan := ordersearch.NeedsScan(s.in.Query)
	if !needsScan && s.open != nil && len(out.Unfinished) == 0 {
		needsScan, err = ordersearch.Finder{Event: s.open, Client: s.DataClient}.IsAccessCode(ctx, s.in.Query)
	}
	if err != nil || !needsScan {
		return out, err
	}
	return s.runOn(ctx, byScan, s.allEvents)
}

// openIndex returns the index of the caller's organization. It fails soon if a shard has no leader.
func (c *Call) openIndex(ctx context.Context) (*ordersearch.Index, error) {
	waiting, cancel := context.WithTimeout(ctx, leaderWait)
	defer cancel()
	return c.indexes.Open(waiting, c.DataClient, c.Vault, c.User.Organization)
}

// runWithIndex scans instead if the index cannot be brought up to date, so that the shards that have a leader are still searched.
func (s *orderSearch) runWithIndex(ctx context.Context) (out organizer.FoundOrders, _ error) {
	index, err := s.openIndex(ctx)
	if err != nil {
		return s.runOn(ctx, byScan, s.allEvents)
	}
	if s.filter, err = index.Filter(s.in.Query); err != nil {
		return out, err
	}
	s.stage = byIndex
	return s.run(ctx, index.Events(s.now()))
}

// An eventLister returns the events of the search's scope that are worth reading, the newest first.
type eventLister func(ctx context.Context, opts ...conn.ReadOption) ([]query.EventWithOrders, error)

func (s *orderSearch) scopeBefore(id holdfast.EventID) query.EventsRequest {
	scope := s.scope
	scope.Before = id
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
	return firstEvents(conn.EventsWithOrders(ctx, s.DataClient, query.EventsOfOrder, request, opts...), math.MaxInt)
}

func (s *orderSearch) allEvents(ctx context.Context, opts ...conn.ReadOption) ([]query.EventWithOrders, error) {
	return firstEvents(conn.EventsWithOrders(ctx, s.DataClient, query.EventsWithOrders, s.scopeBefore, opts...), math.MaxInt)
}

func (s *orderSearch) newestEvents(ctx context.Context, opts ...conn.ReadOption) ([]query.EventWithOrders, error) {
	return firstEvents(conn.EventsWithOrders(ctx, s.DataClient, query.EventsWithOrders, s.scopeBefore, opts...), query.EventsWithOrdersMax)
}

func firstEvents(all iter.Seq2[query.EventWithOrders, error], limit int) (events []query.EventWithOrders, _ error) {
	for e, err := range all {
		if err != nil {
			return nil, err
		}
		if events = append(events, e); len(events) == limit {
			break
		}
	}
	return events, nil
}

// evenWithoutLeader lets the followers answer a read for a shard that has no leader, so that the other shards are searched, and the
// response says what is missing.
func evenWithoutLeader[A any](s *orderSearch, read func(context.Context, ...conn.ReadOption) (A, error)) (A, error) {
	if !s.allowsStale {
		waiting, cancel := context.WithTimeout(s, leaderWait)
		defer cancel()
		answer, err := read(waiting)
		if s.allowsStale = errors.Is(err, holdfast.Unavailable); !s.allowsStale {
			return answer, err
		}
	}
	return read(s, conn.AllowStale())
}

// runOn searches the events of a list.
func (s *orderSearch) runOn(ctx context.Context, how stage, list eventLister) (organizer.FoundOrders, error) {
	s.stage = how
	if s.in.Event != "" {
		e := s.open
		return s.run(ctx, []query.EventWithOrders{{ID: e.ID, Shard: e.Shard, Name: e.Name, Orders: e.Orders}})
	}
	events, err := evenWithoutLeader(s, list)
	if err != nil {
		return organizer.FoundOrders{}, err
	}
	ordersearch.SortByDate(events, s.now())
	return s.run(ctx, events)
}

func (s *orderSearch) isInScope(e *query.EventWithOrders) bool {
	if s.in.Event != "" {
		return e.ID == s.open.ID
	}
	return s.in.Show == "" || s.in.Show == e.Show
}

func (s *orderSearch) isOpen(e *query.EventWithOrders) bool {
	return s.open != nil && e.ID == s.open.ID
}

// eventsLeft returns the events that are still to be searched. The open one comes first, with any that an invoice's number names.
func (s *orderSearch) eventsLeft(byDate []query.EventWithOrders) ([]*query.EventWithOrders, error) {
	issuers := ordersearch.EventsOfReceipts(s.in.Query)
	var first []*query.EventWithOrders
	rest := make([]*query.EventWithOrders, 0, len(byDate))
	for i := range byDate {
		switch e := &byDate[i]; {
		case !s.isInScope(e):
		case s.isOpen(e), slices.Contains(issuers, e.ID):
			first = append(first, e)
		default:
			rest = append(rest, e)
		}
	}
	events := slices.Insert(rest, 0, first...)
	if s.resumed == 0 {
		return events, nil
	}
	at := slices.IndexFunc(events, func(e *query.EventWithOrders) bool { return e.ID == s.resumed })
	if at < 0 {
		return nil, errCursor
	}
	return events[at:], nil
}

// examine says whether an event may have a match, and how many orders its search must decrypt apart from those.
func (s *orderSearch) examine(e *query.EventWithOrders) (mayMatch bool, unread int) {
	switch s.stage {
	case byKeys:
		return true, 0
	case byIndex:
		return s.filter.Examine(*e)
	}
	return true, e.Orders
}

// run searches events until the budget or half of the time is used up, or the page is full of exact matches.
func (s *orderSearch) run(ctx context.Context, byDate []query.EventWithOrders) (out organizer.FoundOrders, _ error) {
	events, err := s.eventsLeft(byDate)
	if err != nil {
		return out, err
	}
	var found ranking
	deadline, _ := ctx.Deadline()
	seeksSimilarAddress := !s.keys.Address.IsZero() && s.in.Cursor == "" && s.in.Event == ""
	spent := 0
	for _, next := range events {
		mayMatch, unread := s.examine(next)
		if !mayMatch {
			continue
		}
		cost := eventCost + unread
		if next.Offloaded {
			cost += offloadedCost
		}
		isDone := spent >= searchBudget || len(found.exact) >= s.limit || time.Until(deadline) < SearchTimeMax/2
		if spent > 0 && isDone || seeksSimilarAddress && unread > 0 && spent+cost > similarBudget {
			out.HasMore = true
			out.NextCursor = s.cursorAt(next.ID)
			break
		}
		spent += cost
		e, err := s.DataClient.Event(ctx, next.Ref())
		if err == nil && e.Orders > 0 && s.isAbout(e.Spec.Organization) {
			err = s.searchEvent(ctx, &e, &found)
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
			out.NextCursor = s.cursorAt(next.ID) + "." + found.exact[s.limit-1].Order.Order
			break
		}
	}
	if s.stage == byIndex && (out.HasMore || len(out.Unfinished) > 0) {
		s.indexes.Complete(s.User.Organization)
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

func (s *orderSearch) searchEvent(ctx context.Context, e *view.Event, found *ranking) error {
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
	matches := finder.Search(ctx, s.in.Query)
	switch s.stage {
	case byKeys:
		matches = finder.LookUp(ctx, s.in.Query)
	case byIndex:
		matches = finder.SearchIndex(ctx, s.filter, max(s.limit+1-len(found.exact), ordersAtOnceMin))
	}
	dates := map[holdfast.EventID]*view.Event{}
	for match, err := range matches {
		if err != nil {
			return err
		}
		list := &found.exact
		if match.Similar {
			list = &found.similar
		}
		listed := findPurchase(*list, match.PurchaseID())
		isWanted := listed == nil && len(*list) <= s.limit || listed != nil && hasMovedOn(listed, e, &match.Order)
		if !isWanted || !ordersearch.IsInState(&match.Order, s.in.State) {
			continue
		}
		item, err := c.foundOrder(match.Order, dates)
		if err != nil {
			return err
		}
		item.Similar = match.Similar
		s.addHolders(&item, &match)
		if listed != nil {
			*listed = item
			continue
		}
		*list = append(*list, item)
		if s.stage == byIndex && len(found.exact)+len(found.similar) > s.limit { // the page has no room for more similar ones
			s.filter.OnlyExact = true
		}
		if len(found.exact) > s.limit {
			break
		}
	}
	return nil
}

// addHolders names the friends whom the search has found in an order, so that staff do not take the buyer for them.
func (s *orderSearch) addHolders(item *organizer.FoundOrder, match *ordersearch.Match) {
	fits := func(p person.Person) bool {
		found, isSimilar := s.text.Finds(p)
		return found && (match.Similar || !isSimilar)
	}
	for _, t := range match.Tickets {
		friend := match.HolderOf(t)
		isListed := func(h organizer.FoundHolder) bool { return h.Name == friend.Name && h.Email == friend.Email.String() }
		if !t.Holder.IsZero() && fits(friend) && !slices.ContainsFunc(item.Holders, isListed) {
			item.Holders = append(item.Holders, organizer.FoundHolder{Transfer: t.Holder.String(), Name: friend.Name,
				Email: friend.Email.String()})
		}
	}
	item.ByHolder = len(item.Holders) > 0 && !fits(match.Person)
}

// foundOrder returns an order of the call's event as a search lists it. dates keeps the events that it reads.
func (c *Call) foundOrder(o report.Order, dates map[holdfast.EventID]*view.Event) (organizer.FoundOrder, error) {
	spec := &c.Event.Spec
	item := organizer.FoundOrder{Order: c.ShowOrder(o), StartsAt: utc(spec.Details.Starts), TimeZone: spec.TimeZone.Name,
		DayOnly: spec.Details.Starts.DayOnly}
	if len(item.Links) == 0 {
		return item, nil
	}
	purchase, err := c.readPurchase(c.finder(), o.ID, dates)
	if err == nil {
		item.Purchase = new(orderjson.Purchase(&purchase))
	}
	return item, err
}

// findPurchase returns the order of a purchase that was found already, or nil.
func findPurchase(found []organizer.FoundOrder, id holdfast.OrderID) *organizer.FoundOrder {
	text := id.String()
	if at := slices.IndexFunc(found, func(o organizer.FoundOrder) bool { return o.Purchase != nil && o.Purchase.ID == text }); at >= 0 {
		return &found[at]
	}
	return nil
}

// hasMovedOn reports whether a purchase is better listed with an order of the event e, because it has left the date where it was found.
func hasMovedOn(listed *organizer.FoundOrder, e *view.Event, o *report.Order) bool {
	return listed.EventName != e.Name &&
		!slices.ContainsFunc(listed.Tickets, func(t organizer.OrderTicket) bool { return !t.Ended }) &&
		slices.ContainsFunc(o.Tickets, func(t holdfast.Ticket) bool { return !t.Ended })
}
