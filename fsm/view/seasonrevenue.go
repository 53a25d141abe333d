package view

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// SeasonRevenue divides the revenue of a season among its games. Amounts are in minor units, with fees and tax, and
//
//	RevenueMinor = EarnedMinor + DeferredMinor + OtherMinor
type SeasonRevenue struct {
	RevenueMinor int64 // that of the season's Statement: the sum of its orders' ledgers, without donations
	EarnedMinor  int64 // the shares of the games that have begun
	// DeferredMinor is the shares of the other games, and DeferredTaxMinor the tax that it contains.
	DeferredMinor, DeferredTaxMinor int64
	// OtherMinor belongs to no game: add-ons, fees per order and what else was kept of refunded tickets, less refunds without a ticket.
	OtherMinor int64
	Games      []GameRevenue `cbor:",omitempty"` // by holdfast.GameIndex
}

// GameRevenue is what one game has of a season's tickets. Its own orders are not in it, and so no detached game is.
type GameRevenue struct {
	Event     holdfast.EventID
	IsEarned  bool // it has begun, and is not cancelled
	Cancelled bool // its shares are refunded, or about to be
	// Tickets counts the season tickets that cover it, or did when it began. Detached counts those from which it was detached.
	Tickets, Detached int
	// SharesMinor is the sum of the shares of Tickets. It contains TaxMinor.
	SharesMinor, TaxMinor int64
	// OwnTickets counts the valid tickets of those detached games, and OwnMinor has the shares that they still contain. The game's own
	// Statement has both.
	OwnTickets int   `cbor:",omitzero"`
	OwnMinor   int64 `cbor:",omitzero"`
	// ImportedMinor is the game's part of what imported ones among Tickets have cost elsewhere. No other amount contains it.
	ImportedMinor int64
}

// SeasonSums is the part of a Statement about season tickets, in minor units with fees and tax.
type SeasonSums struct {
	// Of a season: its revenue is the shares of the games that have begun, the deferred shares of the others, and what belongs to no
	// game, such as fees per order.
	EarnedMinor      int64 `json:"earned_minor"`
	DeferredMinor    int64 `json:"deferred_minor"`
	DeferredTaxMinor int64 `json:"deferred_tax_minor"` // included in the deferred shares
	OtherMinor       int64 `json:"other_minor"`
	// Of a game: the season tickets that cover it, and their shares. No other figure of the game includes them.
	Tickets     int   `json:"tickets"`
	SharesMinor int64 `json:"shares_minor"`
}

func (s *SeasonSums) add(other SeasonSums) {
	s.EarnedMinor += other.EarnedMinor
	s.DeferredMinor += other.DeferredMinor
	s.DeferredTaxMinor += other.DeferredTaxMinor
	s.OtherMinor += other.OtherMinor
	s.Tickets += other.Tickets
	s.SharesMinor += other.SharesMinor
}
