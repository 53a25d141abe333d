package page

import (
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// SeasonGames are the games of a season, for its page.
type SeasonGames struct {
	// Open are those that a ticket covers if it is bought now. Their Venue is empty if it is the season's.
	Open  []EventHead
	Total int // including those that have begun or are cancelled
}

// IsPartial reports whether a ticket no longer covers all games, and so costs less.
func (g SeasonGames) IsPartial() bool { return len(g.Open) < g.Total }

// OpenCount returns the number of open games.
func (g SeasonGames) OpenCount() int { return len(g.Open) }

// FullTitle returns the title, and after it the show's if the date has its own.
func (h EventHead) FullTitle() string { return eventspec.JoinTitles(h.Title, h.ShowTitle) }

// OwnTitle returns the title if it is the date's own, and otherwise "".
func (h EventHead) OwnTitle() string {
	if h.ShowTitle == "" {
		return ""
	}
	return h.Title
}

// Label tells a date from the others of its show: by its own title, if it has one, and its start.
func (h EventHead) Label() string { return strings.Trim(h.OwnTitle()+" · "+h.When, " ·") }
