package page

import "io"

// GamesView is the page with the games of a season ticket: /o/ORDER/tickets/NUMBER/games.
type GamesView struct {
	Frame
	Event   EventHead // the season
	Seat    Seat
	Tickets string // the page from which the visitor came
	Games   []Game
	// AwaitsPayment says that no game can be changed until the season ticket is paid.
	AwaitsPayment bool
}

// Game is one game of a season ticket.
type Game struct {
	ID          string
	Title, When string // When may be empty
	State       string // in words
	IsValid     bool   // the visitor can enter
	OwnTicket   string // the page with the ticket that replaces the season ticket for this game; may be empty
	Actions     []Link
}

// Games renders the games of a season ticket.
func (p *Pages) Games(w io.Writer, v GamesView) error { return p.write(w, "games", &v.Frame, v) }
