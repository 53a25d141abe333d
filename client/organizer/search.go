package organizer

import "time"

// FindOrders searches all events of the organization, the newest first, and forgives mistakes of spelling. A code or a
// whole address is looked up in an index. For any other text, one request reads about 50,000 orders or 200 events. If
// events are left, the response has a cursor for them, even without items, as it has after a full page. It uses POST to keep buyers' names out of URLs.
//
// Without a text and a state it lists the latest orders first: all of one event, or else 25 of the 40 newest events in memory.
var FindOrders = define[FindRequest, FoundOrders](Row{Name: "findOrders", Route: "POST /orders/search",
	Roles: OrderReaders, Command: "order search",
	Summary: "Find a caller's orders in all events, by name, address, code or seat",
	Args:    "[TEXT]",
	OnePage: true,
	Needs:   MasterKeys,
	Help: `The newest events come first. Case and accents do not matter, and names that are spelt a little differently come
after the others, marked with ~. A seat can be C12, "row c seat 12" or "Stalls C-12".

Without TEXT it is read from standard input: do that for names and addresses, so that the process list does not
show them. A code or a whole address is found at once. For other text, one call reads about 50,000 orders, and prints a
cursor if more are left.`,
	Example: `echo anna muller | holdfast order search
holdfast order search K7M3QXA`,
})

// FindRequest needs a query, a state, an event or a show.
type FindRequest struct {
	Cursor string `json:"-" query:"cursor"`
	Limit  int    `json:"-" query:"limit"`
	// Parts of a name or an address, a seat such as C12, the code of an order or a ticket, or a payment's reference.
	Query string `json:"query,omitempty" cli:"text"`
	State string `json:"state,omitempty" help:"only orders in this state, as in the search of one event"`
	Event string `json:"event,omitempty" help:"search only this event"`
	Show  string `json:"show,omitempty" help:"search only the dates of the show that has this name"`
}

// FoundOrders has the orders that match as they are written, and then the similar ones.
type FoundOrders struct {
	Items     []FoundOrder `json:"items"`
	Truncated bool         `json:"truncated,omitempty"` // the limit has left out similar orders, which no later page has
	// Unfinished names the events that were not searched to their end, because time ran out or their shard is down.
	Unfinished []string `json:"unfinished,omitempty"`
	Paging
}

// FoundOrder is an order with its event.
type FoundOrder struct {
	Order
	Similar  bool       `json:"similar,omitempty"` // the name or address is spelt differently
	StartsAt *time.Time `json:"starts_at,omitempty"`
	TimeZone string     `json:"time_zone,omitempty"`
}
