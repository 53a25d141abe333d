package operation

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/input/suggest"
	"github.com/holdfast-db/holdfast/internal/office/ordersearch"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

func listOrders(c *Call, in *organizer.OrderListRequest) (list organizer.OrderList, err error) {
	var q query.FeedRequest
	if in.Cursor != "" {
		if q.From, err = c.positionOf(in.Cursor); err != nil {
			return list, err
		}
		q.From++
	}
	list, page, err := c.orderPage(q, in)
	if page.LastOrder != (holdfast.OrderID{}) {
		list.NextCursor = page.LastOrder.String()
	} else if len(list.Items) > 0 {
		list.NextCursor = list.Items[len(list.Items)-1].Order
	}
	return list, err
}

// positionOf returns the position, in the order of sale, of the order that a cursor names.
func (c *Call) positionOf(cursor string) (uint32, error) {
	id, err := holdfast.ParseOrderID(cursor)
	if err != nil {
		return 0, errCursor
	}
	position, err := conn.Ask(c, c.DataClient, c.Event.EventRef, query.OrderPosition, query.OrderRequest{Order: id})
	if errors.Is(err, holdfast.NotFound) {
		return 0, errCursor
	}
	return position, err
}

// listOrderChanges has cursors that name their event, because that of another event would skip changes.
func listOrderChanges(c *Call, in *organizer.OrderListRequest) (list organizer.OrderList, err error) {
	q := query.FeedRequest{ByChange: true}
	prefix := c.Event.ID.String() + "."
	if in.Cursor != "" {
		number, ok := strings.CutPrefix(in.Cursor, prefix)
		if q.AfterChange, err = strconv.ParseUint(number, 10, 64); err != nil || !ok {
			return list, errCursor
		}
	}
	list, page, err := c.orderPage(q, in)
	last := slices.Max(append(page.Changes, q.AfterChange, page.LastChange))
	list.NextCursor = prefix + strconv.FormatUint(last, 10)
	return list, err
}

// orderPage reads a page of orders with their buyers. It also returns the node's answer, for the cursor.
func (c *Call) orderPage(q query.FeedRequest, in *organizer.OrderListRequest) (list organizer.OrderList, page query.FeedPage, _ error) {
	limit, err := pageLimit(in.Limit)
	if err != nil {
		return list, page, err
	}
	q.Limit = uint32(limit)
	if q.Filter, err = parseOrderFilter(in.OrderFilter); err != nil {
		return list, page, err
	}
	page, err = conn.Ask(c, c.DataClient, c.Event.EventRef, query.OrderFeed, q)
	if err != nil {
		return list, page, err
	}
	// Read the event after its orders, so that it has all their seats.
	if *c.Event, err = c.DataClient.Event(c, c.Event.EventRef); err != nil {
		return list, page, err
	}
	for i := range page.Orders {
		page.Orders[i].Event = c.Event.EventRef
	}
	persons := make([]person.Person, len(page.Orders))
	if c.Vault != nil {
		persons, err = c.Vault.DecryptPage(c, c.DataClient, query.OrderPage{Orders: page.Orders, Persons: page.Persons})
		if err != nil {
			return list, page, err
		}
	}
	list.Items = []organizer.Order{}
	list.HasMore = page.More
	for i, o := range page.Orders {
		list.Items = append(list.Items, c.ShowOrder(report.Order{Order: o, Person: persons[i]}))
	}
	return list, page, nil
}

// beginSearch checks the state that a search asks for, and admits the search.
func (c *Call) beginSearch(state string) (free func(), err error) {
	if state != "" && !slices.Contains(organizer.OrderStates, state) {
		return nil, apierror.Invalid("state", "there is no state %q%s",
			state, suggest.DidYouMean(state, organizer.OrderStates))
	}
	return c.begin(budget.Search, 0)
}

// searchOrders has the cursors of listOrders. The order of a cursor may have left the state that is asked for.
func searchOrders(c *Call, in *organizer.OrderSearch) (list organizer.OrderList, err error) {
	limit, err := pageLimit(in.Limit)
	if err != nil {
		return list, err
	}
	free, err := c.beginSearch(in.State)
	if err != nil {
		return list, err
	}
	defer free()
	finder, err := c.finderAfter(in.Cursor)
	if err != nil {
		return list, err
	}
	finder.OpenIndex = c.openIndex
	list.Items = []organizer.Order{}
	for o, err := range ordersearch.InState(finder.Find(c, in.Query), in.State) {
		if err != nil {
			return list, err
		}
		list.HasMore = len(list.Items) == limit
		if list.HasMore {
			break
		}
		list.Items = append(list.Items, c.ShowOrder(o))
		list.NextCursor = o.ID.String()
	}
	return list, nil
}

// finderAfter returns a finder whose search goes on after the order that a cursor names. The cursor may be empty.
func (c *Call) finderAfter(cursor string) (f ordersearch.Finder, err error) {
	f = c.finder()
	if cursor == "" {
		return f, nil
	}
	if f.After.Position, err = c.positionOf(cursor); err != nil {
		return f, err
	}
	f.After.Order, err = holdfast.ParseOrderID(cursor)
	return f, err
}

func exportOrders(c *Call, in *organizer.OrderExport) (file organizer.File, err error) {
	format := cmp.Or(in.Format, sheet.JSON)
	finder := c.finderForRole()
	switch {
	case sheet.ContentTypes[format] == "":
		return file, apierror.Invalid("format", "use csv, xlsx or json")
	case in.Query != "" && !c.May(organizer.OrderReaders):
		return file, ErrRole
	}
	filter, err := parseOrderFilter(in.OrderFilter)
	if err != nil {
		return file, err
	}
	free, err := c.beginSearch(in.State)
	if err != nil {
		return file, err
	}
	context.AfterFunc(c, free)
	finder.OpenIndex = c.openIndex // only for a query, and so only for roles that see buyers
	file = TableFile(c.Event.Name+"-orders", format, finder.Table(c, in.Query, in.State, filter))
	if format == sheet.JSON {
		file.Write = func(w io.Writer) error {
			buffered := bufio.NewWriter(w)
			lines := json.NewEncoder(buffered)
			lines.SetEscapeHTML(false)
			for o, err := range ordersearch.Matching(ordersearch.InState(finder.Find(c, in.Query), in.State), filter) {
				if err == nil {
					err = lines.Encode(orderjson.Order(&o.Order, o.Person, o.Holders, &c.Event.Spec, c.Event.Layout))
				}
				if err != nil {
					return err
				}
			}
			return buffered.Flush()
		}
	}
	return file, nil
}
