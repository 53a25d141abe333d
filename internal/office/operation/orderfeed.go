package operation

import (
	"cmp"
	"encoding/base64"
	"hash/crc32"
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the order feed of a whole organization. Each shard keeps its part of the feed sorted. A page merges the
// beginnings of these parts, and then reads the orders from their events.

func init() { handle(organizer.ListAllOrderChanges, listAllOrderChanges) }

// feedEventsMax limits the events of one page, because a node may have to load the file of each.
const feedEventsMax = 25

// feedCursor says how far a reader has come on each shard. The shards' clocks differ, so one number cannot serve.
type feedCursor struct {
	_ struct{} `cbor:",toarray"`
	// Organization is a checksum of its name. The cursor of another organization would skip changes.
	Organization uint32
	Since        uint64      // the change number at which a shard begins that has no place yet
	Places       []feedPlace // of shard 1 first; those of the last shards may be missing
}

// feedPlace is a query.OrderChange that encodes without the names of its fields.
type feedPlace struct {
	_        struct{} `cbor:",toarray"`
	Number   uint64
	Event    holdfast.EventID
	Position uint32
}

func parseFeedCursor(text, organization string) (cursor feedCursor, _ error) {
	want := crc32.ChecksumIEEE([]byte(organization))
	if text == "" {
		return feedCursor{Organization: want}, nil
	}
	encoded, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || codec.Decode(encoded, &cursor) != nil {
		return cursor, errCursor
	}
	if cursor.Organization != want || len(cursor.Places) > holdfast.ShardsMax {
		return cursor, errCursor
	}
	return cursor, nil
}

func (c *feedCursor) String() string {
	return base64.RawURLEncoding.EncodeToString(codec.Append(nil, c))
}

func (c *feedCursor) placeOn(shard holdfast.ShardID) query.OrderChange {
	if int(shard) > len(c.Places) || c.Places[shard-1] == (feedPlace{}) {
		return query.OrderChange{Number: c.Since}
	}
	p := c.Places[shard-1]
	return query.OrderChange{Number: p.Number, Event: p.Event, Position: p.Position}
}

func (c *feedCursor) advanceTo(change shardChange) {
	for len(c.Places) < int(change.shard) {
		c.Places = append(c.Places, feedPlace{})
	}
	c.Places[change.shard-1] = feedPlace{Number: change.Number, Event: change.Event, Position: change.Position}
}

type shardChange struct {
	query.OrderChange
	shard holdfast.ShardID
}

func listAllOrderChanges(c *Call, in *organizer.FeedRequest) (list organizer.OrderList, _ error) {
	limit, err := pageLimit(in.Limit)
	if err != nil {
		return list, err
	}
	cursor, err := parseFeedCursor(in.Cursor, c.User.Organization)
	if err != nil {
		return list, err
	}
	if in.Since != "" && in.Cursor == "" {
		sinceMs, err := parseFilterTime("since", in.Since)
		if err != nil {
			return list, err
		}
		cursor.Since = uint64(sinceMs) * 1000 // a change's number is at least its time in microseconds
	}
	changes, err := c.changesAfter(&cursor, limit+1)
	if err != nil {
		return list, err
	}
	page := firstFeedPage(changes, limit)
	if list.Items, err = c.ordersOfChanges(page); err != nil {
		return organizer.OrderList{}, err
	}
	for _, change := range page {
		cursor.advanceTo(change)
	}
	list.HasMore = len(page) < len(changes)
	list.NextCursor = cursor.String()
	return list, nil
}

// changesAfter returns up to limit changes of each shard, oldest first. Those of one shard keep their order.
func (c *Call) changesAfter(cursor *feedCursor, limit int) (changes []shardChange, _ error) {
	parts, err := conn.AskEachShard(c, c.DataClient, query.OrderChanges, func(shard holdfast.ShardID) query.ChangesRequest {
		return query.ChangesRequest{Organization: c.User.Organization, After: cursor.placeOn(shard), Limit: uint32(limit)}
	})
	for i, part := range parts {
		for _, change := range part {
			changes = append(changes, shardChange{change, holdfast.ShardID(i + 1)})
		}
	}
	slices.SortStableFunc(changes, func(a, b shardChange) int { return cmp.Compare(a.Number, b.Number) })
	return changes, err
}

// firstFeedPage returns as many of the first changes as the limit and feedEventsMax allow.
func firstFeedPage(changes []shardChange, limit int) []shardChange {
	events := map[holdfast.EventID]bool{}
	for i, change := range changes {
		events[change.Event] = true
		if i == limit || len(events) > feedEventsMax {
			return changes[:i]
		}
	}
	return changes
}

// ordersOfChanges reads the order of each change. An event that has migrated is read on its new shard. It leaves out an order
// that has changed again, because the feed has that later change too.
func (c *Call) ordersOfChanges(changes []shardChange) ([]organizer.Order, error) {
	indexes := map[holdfast.EventRef][]int{}
	for i, change := range changes {
		event := holdfast.EventRef{ID: change.Event, Shard: change.shard}
		indexes[event] = append(indexes[event], i)
	}
	orders := make([]organizer.Order, len(changes))
	for event, ofEvent := range indexes {
		var q query.FeedRequest
		for _, i := range ofEvent {
			q.Positions = append(q.Positions, changes[i].Position)
		}
		there := *c
		there.Event = &view.Event{EventRef: event}
		page, read, err := there.orderPage(q, &organizer.OrderListRequest{Limit: len(ofEvent)})
		if err != nil {
			return nil, err
		}
		if len(page.Items) != len(ofEvent) || !c.isAbout(there.Event.Spec.Organization) {
			return nil, &holdfast.Error{Kind: holdfast.Unavailable, Op: "order feed",
				Message: "the cluster was restored during the request; try again"}
		}
		for k, i := range ofEvent {
			if read.Changes[k] == changes[i].Number {
				orders[i] = page.Items[k]
			}
		}
	}
	return slices.DeleteFunc(orders, func(o organizer.Order) bool { return o.Order == "" }), nil
}
