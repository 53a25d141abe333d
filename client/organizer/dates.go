package organizer

// This file has the operations on the dates of a show. The event file adds, changes and removes dates.

// ListDates lists all dates of an event's show by their start, drafts included. It also takes the show's name.
var ListDates = define[EventRef, DateList](Row{Name: "listDates", Route: "GET /events/{event}/dates",
	Roles: AllStaff, Command: "event dates", TakesShow: true,
	Summary: "List the dates of a show, given its name or that of one date"})

// DateList has the dates of a show.
type DateList struct {
	Show  string  `json:"show"`
	Items []Event `json:"items"`
}

// MoveTickets replaces tickets by tickets for another date of the show, all of them or none, and returns their new order.
// The buyer gets it by mail. Nothing is charged or refunded, whatever the new seats cost. A later refund of the new order
// pays back what the old tickets cost, from the payment that bought them.
var MoveTickets = define[MoveRequest, Order](
	Row{Name: "moveTickets", Route: "POST /events/{event}/orders/{order}/change-date",
		Roles: OrderEditors, Command: "order change-date",
		Summary: "Move tickets to another date of the show: all of them or none",
		Needs:   MasterKeys,
		Help: `They get a new order, which is printed and mailed to the buyer, and the old ones no longer open the door.
Nothing is charged or refunded, whatever the new seats cost.`,
		Example: "holdfast order change-date hamlet-2027-03-12-1930 K7M3QXA --date hamlet-2027-03-13-1930 --ticket 2 --to Stalls/C/7",
	},
)

// MoveRequest names tickets and their new date.
type MoveRequest struct {
	OrderAction
	Date string `json:"date" cli:",required" help:"the name or the id of the other date"`
	// Each by its number in the order, its name or its id. By default all valid tickets and extras that the buyer holds.
	Tickets []string `json:"tickets,omitempty" cli:"ticket" help:"a ticket's number or name; by default all valid ones"`
	// One for each ticket that is no extra, as SECTION/ROW/NUMBER or the name of a standing section. By default the same
	// seats as before.
	Seats []string `json:"seats,omitempty" cli:"to" help:"the new seat, one for each ticket; by default the same seats"`
}

// DateMove links an order to an order for another date.
type DateMove struct {
	Event   string   `json:"event"` // of the other order, like order and code
	Order   string   `json:"order"`
	Code    string   `json:"code"`
	Tickets []string `json:"tickets"` // the names that the moved tickets have in the earlier order
	At      string   `json:"at"`      // RFC 3339, in UTC
}
