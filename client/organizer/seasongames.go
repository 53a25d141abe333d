package organizer

// ListTicketGames lists the games of a season ticket, the earliest first. The event is the season.
var ListTicketGames = define[TicketGamesRequest, TicketGameList](Row{Name: "listTicketGames",
	Route: "GET /events/{event}/orders/{order}/games", Roles: OrderReaders, Command: "order games",
	Summary: "List the games of a season ticket, each with its state and its share of the price",
	Columns: "event title starts_at_ms:starts state share_minor:share ticket",
	Example: "holdfast order games wolves-season K7M3QXA --ticket 1",
})

// TicketGamesRequest names a season ticket.
type TicketGamesRequest struct {
	OrderRef
	Ticket int `json:"-" query:"ticket" help:"the ticket's number in the order (default 1)"`
}

// TicketGameList has the games of a season ticket.
type TicketGameList struct {
	Items []TicketGame `json:"items"`
}

// TicketGame is one game of a season ticket. Amounts are in minor units.
type TicketGame struct {
	Event      string `json:"event"` // the game's name
	EventID    string `json:"event_id"`
	Title      string `json:"title"`
	StartsAtMs int64  `json:"starts_at_ms,omitempty"`
	// One of covered, played, cancelled, own_ticket, transfer_pending, transferred, returned, refunded and exchanged.
	State      string `json:"state"`
	ShareMinor int64  `json:"share_minor,omitempty"` // its part of the season ticket's price, with fees and tax
	// The id of the ticket that has replaced the season ticket for this game, if it is detached.
	Ticket string `json:"ticket,omitempty"`
	// What can be done now: transfer, return, take_back and, by staff, detach and refund.
	Actions     []string `json:"actions,omitempty"`
	ResaleMinor int64    `json:"resale_minor,omitempty"` // the most that the buyer gets if it is returned and resold
}

// ChangeGame changes one game of a season ticket, and returns the ticket's games. The event is the season. The game is detached
// first: it gets a ticket with its own code, in an order of the same purchase, and the season ticket is no longer valid for it.
var ChangeGame = define[GameChange, TicketGameList](Row{Name: "changeGame",
	Route: "POST /events/{event}/orders/{order}/games", Roles: OrderEditors, Command: "order game",
	Summary: "Transfer, return, refund or detach one game of a season ticket",
	Needs:   MasterKeys,
	Help: `Transfers and returns follow the game's rules. A refund gives back the game's share with its fees, and puts the seat on
sale. To reseat or exchange one game, detach it, and then change its own order.`,
	Columns: "event title starts_at_ms:starts state share_minor:share ticket",
	Example: `holdfast order game wolves-season K7M3QXA --game wolves-03 --action transfer --email ben@example.org
holdfast order game wolves-season K7M3QXA --game wolves-04 --action refund`,
})

// GameChange names a game of a season ticket, and what happens to it.
type GameChange struct {
	OrderAction
	Ticket   int    `json:"ticket,omitempty" help:"the ticket's number in the order (default 1)"`
	Game     string `json:"game" cli:",required" help:"the game's name or id"`
	Action   string `json:"action" cli:",required" help:"transfer, return, take_back (a pending transfer or a return), detach or refund"`
	Email    string `json:"email,omitempty" help:"the friend's address, for a transfer"`
	AsCredit bool   `json:"as_credit,omitempty" help:"give credit instead of money, for a return or a refund"`
}
