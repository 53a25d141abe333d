package holdfast

import "time"

// This file describes the single games of a season ticket. To change one, the shard *detaches* it: the game becomes a ticket
// with its own code, in an order of that game and of the same purchase, and its share of the price moves there. The season
// ticket's code is no longer valid for that game. docs/concepts/money.md has the rules.

// TicketGame is one of the games that a season ticket was sold for, or that was added to it. Amounts are in minor units.
type TicketGame struct {
	Event EventID
	State GameState
	// ShareMinor is the game's part of what the season ticket has cost, with its fees and tax.
	ShareMinor int64 `cbor:",omitzero"`
	// Ticket is the game's own ticket, once it is detached. Holder is as in Ticket.
	Ticket TicketID   `cbor:",omitzero"`
	Holder TransferID `cbor:",omitzero"`
	// Pending is the open transfer while the state is GameTransferPending.
	Pending Transfer `cbor:",omitzero"`

	// Actions has MayTransfer, MayResell, MayWithdrawResale, StaffMayReseat and StaffMayRefund: see Allows.
	Actions                    TicketActions `cbor:",omitzero"`
	TransferUntil, ResaleUntil time.Time     `cbor:",omitzero"`
	// ResaleMinor is the most that the buyer gets if the seat is resold, and KeptMinor the fees that the organizer keeps then.
	ResaleMinor, KeptMinor int64 `cbor:",omitzero"`
	// IsPaidOutByStaff says that the money of a resale would not go back online.
	IsPaidOutByStaff bool `cbor:",omitzero"`
}

// Allows is Order.Allows for a game.
func (g *TicketGame) Allows(action TicketActions, now time.Time) bool {
	deadlines := Order{TransferUntil: g.TransferUntil, ResaleUntil: g.ResaleUntil}
	return deadlines.Allows(Ticket{Actions: g.Actions}, action, now)
}

// GameState says what has become of one game of a season ticket, as the season ticket's holder sees it.
type GameState uint8

// The states. The numbers are sent on the wire.
const (
	GameCovered         GameState = 1 // the season ticket is for it
	GamePlayed          GameState = 2 // it is over, or the holder has entered
	GameCancelled       GameState = 3
	GameOwnTicket       GameState = 4 // it is detached, and the holder has its ticket
	GameTransferPending GameState = 5 // likewise, until a friend accepts it
	GameTransferred     GameState = 6 // someone else has its ticket
	GameReturned        GameState = 7 // it waits for its resale
	GameRefunded        GameState = 8
	GameExchanged       GameState = 9 // its ticket was exchanged for another
)

var gameStateNames = []string{"", "covered", "played", "cancelled", "own_ticket", "transfer_pending", "transferred", "returned",
	"refunded", "exchanged"}

func (s GameState) String() string { return enumName(gameStateNames, "game_state_", uint8(s)) }

// HasOwnTicket reports whether the season ticket's holder enters with the game's own ticket.
func (s GameState) HasOwnTicket() bool { return s == GameOwnTicket || s == GameTransferPending }

// GameAction is a change of one game of a season ticket. All but TakeBackGame detach the game first, unless it is detached.
type GameAction uint8

// The actions. The numbers are stored in logs.
const (
	TransferGame GameAction = 1 // start its transfer to a friend
	ReturnGame   GameAction = 2 // return it for resale
	TakeBackGame GameAction = 3 // cancel its transfer, or withdraw its return; it keeps its own code
	DetachGame   GameAction = 4 // only staff: nothing else, so that it can be reseated or exchanged
	RefundGame   GameAction = 5 // only staff: refund its share, and put its seat on sale
)

var gameActionNames = []string{"", "transfer", "return", "take_back", "detach", "refund"}

func (a GameAction) String() string { return enumName(gameActionNames, "game_action_", uint8(a)) }

// GameVersion names a game with the version of its description, so that a reader knows whether a copy is up to date.
type GameVersion struct {
	Event   EventID
	Version uint32
}
