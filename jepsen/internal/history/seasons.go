package history

import "time"

// Seasons is what the workload "seasons" records.
type Seasons struct {
	Standing int // the capacity of the standing area
	Sales    []SeasonSale

	// The final state, by game.
	Ticketed [][]int // the place of each valid ticket that is for the game
	Sold     [][]int // the places that the game's own seat map shows as sold
}

// StandingPlace stands for any place of the standing area. Other places are seats.
const StandingPlace = -1

// SeasonSale is an attempt to buy one place for some games: a single ticket, a basket or a season ticket.
type SeasonSale struct {
	Kind   string
	Orders []string
	Games  []int
	Place  int
	// The buyer surely had the place from the sale's acknowledgement until the first refund was sent. Zero means never.
	Acknowledged, Refunding time.Duration
	Found                   int // how many of Orders exist in the end
}
