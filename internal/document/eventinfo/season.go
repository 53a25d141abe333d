package eventinfo

// This file describes a season by its games.

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// GamesByStart returns a season's games in the order of time. Those without a start come last.
func GamesByStart(games []view.Game) []view.Game {
	return slices.SortedStableFunc(slices.Values(games), func(a, b view.Game) int {
		return cmp.Compare(cmp.Or(a.Starts.UnixMs, math.MaxInt64), cmp.Or(b.Starts.UnixMs, math.MaxInt64))
	})
}

// GamesOf returns the games to which any of some season tickets admits, by their start. games are in the season's order.
func GamesOf(games []view.Game, tickets ...holdfast.Ticket) (admitted []view.Game) {
	for i, game := range games {
		admits := func(t holdfast.Ticket) bool { return t.Season != nil && t.Season.Admits(holdfast.GameIndex(i)) }
		if slices.ContainsFunc(tickets, admits) {
			admitted = append(admitted, game)
		}
	}
	return GamesByStart(admitted)
}

// OpenGames returns the games that a season ticket covers if it is sold now, by their start.
func OpenGames(games []view.Game) []view.Game {
	return slices.DeleteFunc(GamesByStart(games), func(game view.Game) bool { return !game.Open })
}

// gameLengthAssumed is how long a game without an end remains the next one. An event lasts for a day by default, which would hide
// tomorrow's game.
const gameLengthAssumed = 5 * time.Hour

// GamesToCome returns the games that are neither over nor cancelled, by their start.
func GamesToCome(games []view.Game, now time.Time) []view.Game {
	return slices.DeleteFunc(GamesByStart(games), func(game view.Game) bool {
		length := gameLengthAssumed
		if game.Starts.DayOnly {
			length = 24 * time.Hour
		}
		endsMs := cmp.Or(game.Ends.UnixMs, game.Starts.UnixMs+length.Milliseconds())
		return game.Cancelled || game.Starts.IsSet() && endsMs <= now.UnixMilli()
	})
}

// GameSpec describes a game as far as its season knows it: its name, its title, its times and its venue. The rest is the season's.
func GameSpec(season *eventspec.Spec, game view.Game) *eventspec.Spec {
	s := season.WithShowTexts()
	s.Season = eventspec.Season{}
	s.Name = game.Name
	if game.Title != "" {
		s.Details.ShowTitle = s.Title
		s.Title = game.Title
	}
	s.Details.Doors = game.Doors
	s.Details.Starts = game.Starts
	s.Details.Ends = game.Ends
	s.Details.Venue = cmp.Or(game.Venue, s.Details.Venue)
	s.TimeZone.Name = cmp.Or(game.TimeZone, s.TimeZone.Name)
	if game.Cancelled {
		s.Status = eventspec.StatusCancelled
	}
	return &s
}

// NextGame names the first of some games that is still to come, such as "Next game: Bears · Friday, 12 March 2027, 19:30". It
// returns "" if there is none.
func NextGame(season *eventspec.Spec, games []view.Game, now time.Time, l *locale.Locale) string {
	coming := GamesToCome(games, now)
	if len(coming) == 0 {
		return ""
	}
	game := GameSpec(season, coming[0])
	return l.Text("Next game: {game}", "game", cmp.Or(TitleAndWhen(game, l), Title(game)))
}

// GamesOnSale says what a season ticket covers if it is sold now, such as "26 games from 12 March 2027". It returns "" if
// no game is left.
func GamesOnSale(season *eventspec.Spec, games []view.Game, l *locale.Locale) string {
	open := OpenGames(games)
	count := l.Plural(int64(len(open)), "game", "games")
	switch {
	case len(open) == 0:
		return ""
	case !open[0].Starts.IsSet():
		return count
	}
	day := l.Day(VenueTime(open[0].Starts, GameSpec(season, open[0]).TimeZone.Name))
	if len(open) == 1 {
		return l.Text("{games} on {day}", "games", count, "day", day)
	}
	return l.Text("{games} from {day}", "games", count, "day", day)
}

// GameEntries returns a calendar entry for each of some games. It has the UID of that game's own entry, so a calendar has a game
// once, however its owner has got their tickets.
func GameEntries(season *eventspec.Spec, games []view.Game) (entries []CalendarEntry) {
	for _, game := range games {
		entries = append(entries, CalendarEntries(GameSpec(season, game))...)
	}
	return entries
}
