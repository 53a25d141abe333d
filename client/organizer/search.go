package organizer

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// FindOrders searches all events of the organization: the one named first, then the coming dates from the next one on, and
// then the past ones. It finds buyers, friends who hold transferred tickets, addressees of invoices, and open payment links and
// bank transfers, and forgives mistakes of spelling. It uses POST to keep buyers' names out of URLs.
//
// A frontend keeps an index of names in its memory. Until that is complete, as after a start, one request reads about 50,000
// orders. If events are left, the response has a cursor for them, even without items, as it has after a full page.
//
// Without a text and a state it lists the latest orders first: all of one event, or else 25 of the 40 newest events in memory.
var FindOrders = define[FindRequest, FoundOrders](Row{Name: "findOrders", Route: "POST /orders/search",
	Roles: OrderReaders, Command: "order search",
	Summary: "Find a caller's orders in all events, by name, address, code, invoice number or seat",
	Args:    "[TEXT]",
	OnePage: true,
	Needs:   MasterKeys,
	Help: `Coming dates come before past ones. Case and accents do not matter, and names that are spelt a little differently come
after the others, marked with ~. A seat can be C12, "row c seat 12" or "Stalls C-12".

Without TEXT it is read from standard input: do that for names and addresses, so that the process list does not
show them. A code or a whole address is found at once. With an operator's certificate, or just after a frontend has
started, one call reads about 50,000 orders, and prints a cursor if more are left.`,
	Example: `echo anna muller | holdfast order search
holdfast order search K7M3QXA`,
})

// FindRequest needs a query, a state, an event or a show.
type FindRequest struct {
	Cursor string `json:"-" query:"cursor"`
	Limit  int    `json:"-" query:"limit"`
	// Parts of a name or an address, a seat such as C12, the code of an order or a ticket, an invoice's number, or a reference.
	Query string `json:"query,omitempty" cli:"text"`
	State string `json:"state,omitempty" help:"only orders in this state, as in the search of one event"`
	Event string `json:"event,omitempty" help:"search only this event"`
	Show  string `json:"show,omitempty" help:"search only the dates of the show that has this name"`
	First string `json:"first,omitempty" help:"look in this event before the others"`
}

// FoundOrders has the orders that match as they are written, and then the similar ones.
type FoundOrders struct {
	Items     []FoundOrder `json:"items"`
	Truncated bool         `json:"truncated,omitempty"` // the limit has left out similar orders, which no later page has
	// Unfinished names the events that were not searched to their end, because time ran out or their shard is down.
	Unfinished []string `json:"unfinished,omitempty"`
	// OpenPayments has the payment links and bank transfers that match and have no order yet, up to the limit. Only the first page
	// has them, for roles that may list them, and not in a search by state.
	OpenPayments []FoundPayment `json:"open_payments,omitempty"`
	// Subscriber is set if the text is an address that has agreed to marketing, and that no order or payment here has.
	Subscriber *FoundSubscriber `json:"subscriber,omitempty"`
	Paging
}

// FoundOrder is an order with its event.
type FoundOrder struct {
	Order
	Similar  bool       `json:"similar,omitempty"` // the name or address is spelt differently
	StartsAt *time.Time `json:"starts_at,omitempty"`
	DayOnly  bool       `json:"day_only,omitempty"` // the time is to be announced, and the start is the beginning of the day
	TimeZone string     `json:"time_zone,omitempty"`
	// Holders has the friends who hold tickets of the order and match the search. ByHolder is true if the buyer does not.
	Holders  []FoundHolder `json:"holders,omitempty"`
	ByHolder bool          `json:"by_holder,omitempty"`
}

// FoundHolder is a friend who has accepted a ticket.
type FoundHolder struct {
	Transfer string `json:"transfer"` // names the friend in place of an order: see GetCustomer
	Name     string `json:"name,omitempty"`
	Email    string `json:"email,omitempty"`
}

// FoundSubscriber is a person who has agreed to marketing, and may have withdrawn that since.
type FoundSubscriber struct {
	ID        string `json:"id"`         // names them in place of an order, in any event of the organization
	EventName string `json:"event_name"` // one such event
	Name      string `json:"name,omitempty"`
	Email     string `json:"email"`
}

// FoundPayment is a payment link or a bank transfer that waits for its money.
type FoundPayment struct {
	Kind       string         `json:"kind"` // payment_link or bank_transfer
	Hold       string         `json:"hold"` // names the customer in place of an order: see GetCustomer
	EventName  string         `json:"event_name"`
	EventTitle string         `json:"event_title"`
	Reference  string         `json:"reference,omitempty"`
	Name       string         `json:"name,omitempty"` // of the customer, or else of the invoice's addressee
	Email      string         `json:"email,omitempty"`
	Amount     holdfast.Money `json:"amount"`
	Similar    bool           `json:"similar,omitempty"`
}
