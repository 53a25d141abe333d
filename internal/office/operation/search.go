package operation

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/ordersearch"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// This file searches the orders of all events. Names are encrypted with a key for each order, and an index of them would
// outlive an erasure. So a search for a name decrypts every order, and stops when it has used up its budget.

// Costs are counted in decrypted orders.
const (
	searchBudget  = 50_000
	eventCost     = 250
	offloadedCost = 2_500 // a node loads the event's file
)

// SearchTimeMax ends a search before a proxy gives up. It is a variable so that tests can lower it.
var SearchTimeMax = 25 * time.Second

func init() { handle(organizer.FindOrders, findOrders) }

func findOrders(c *Call, in *organizer.FindRequest) (out organizer.FoundOrders, err error) {
	s := orderSearch{Call: c, in: in}
	if s.limit, err = pageLimit(in.Limit); err != nil {
		return out, err
	}
	if strings.TrimSpace(in.Query)+in.State+in.Event+in.Show == "" {
		return out, apierror.Invalid("query", "give a name, an address, a code or a seat")
	}
	free, err := c.beginSearch(in.State)
	if err != nil {
		return out, err
	}
	defer free()
	events, err := s.eventsToSearch()
	if err != nil {
		return out, err
	}
	ctx, cancel := context.WithTimeout(c, SearchTimeMax)
	defer cancel()
	// A code or a whole address is looked up without decrypting anything else, so try that in all events first.
	if len(events) > 1 && ordersearch.CanLookUp(in.Query) {
		if out, err = s.run(ctx, events, true); err != nil || len(out.Items) > 0 {
			return out, err
		}
	}
	return s.run(ctx, events, false)
}

type orderSearch struct {
	*Call
	in    *organizer.FindRequest
	limit int
}

// eventsToSearch returns the events after the cursor, the newest first.
func (s *orderSearch) eventsToSearch() ([]holdfast.EventSummary, error) {
	if s.in.Event != "" {
		e, err := s.eventNamed(s.in.Event)
		return []holdfast.EventSummary{{EventRef: e.EventRef}}, err
	}
	after, err := holdfast.ParseEventID(s.in.Cursor)
	if err != nil && s.in.Cursor != "" {
		return nil, errCursor
	}
	all, err := s.events()
	all = slices.DeleteFunc(all, func(e holdfast.EventSummary) bool {
		return after != 0 && e.ID >= after || s.in.Show != "" && e.Show != s.in.Show
	})
	slices.SortFunc(all, func(a, b holdfast.EventSummary) int { return cmp.Compare(b.ID, a.ID) })
	return all, err
}

// run searches events until the budget or half of the time is used up, or the page is full of exact matches.
func (s *orderSearch) run(ctx context.Context, events []holdfast.EventSummary,
	lookUp bool) (out organizer.FoundOrders, _ error) {
	var found ranking
	deadline, _ := ctx.Deadline()
	for i, cost := 0, 0; i < len(events); i++ {
		if i > 0 && (cost >= searchBudget || len(found.exact) >= s.limit || time.Until(deadline) < SearchTimeMax/2) {
			out.HasMore = true
			out.NextCursor = events[i-1].ID.String()
			break
		}
		cost += eventCost
		if !events[i].OffloadedAt.IsZero() {
			cost += offloadedCost
		}
		e, err := s.DataClient.Event(ctx, events[i].EventRef)
		if err == nil && e.Orders > 0 {
			err = s.searchEvent(ctx, &e, lookUp, &found)
			if !lookUp {
				cost += e.Orders
			}
		}
		switch {
		case err == nil, errors.Is(err, holdfast.NotFound): // a draft was deleted meanwhile
		case !time.Now().Before(deadline), errors.Is(err, holdfast.Unavailable):
			out.Unfinished = append(out.Unfinished, events[i].Name)
		default:
			return out, err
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
	search := c.finder().Search
	if lookUp {
		search = c.finder().LookUp
	}
	for match, err := range search(ctx, s.in.Query) {
		if err != nil {
			return err
		}
		list := &found.exact
		if match.Similar {
			list = &found.similar
		}
		if len(*list) <= s.limit && ordersearch.IsInState(&match.Order, s.in.State) {
			*list = append(*list, organizer.FoundOrder{Order: c.ShowOrder(match.Order), Similar: match.Similar,
				StartsAt: utc(e.Spec.Details.Starts), TimeZone: e.Spec.TimeZone.Name})
		}
		if len(found.exact) > s.limit {
			break
		}
	}
	return nil
}
