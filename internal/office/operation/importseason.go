package operation

// This file imports season tickets: it keeps them apart from single tickets, and names the games that have taken their seats.

import (
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// isImportedWith reports whether one file can have tickets for both events. A file for a season has only season tickets.
func isImportedWith(opened, other *view.Event) bool {
	return opened.ID == other.ID || !opened.Spec.IsSeason() && !other.Spec.IsSeason()
}

// conflictWriter words the conflicts of an import. It reads the seats of an event once, and only for a season's conflict.
type conflictWriter struct {
	*Call
	show   []view.Event
	states map[holdfast.EventID][]holdfast.SeatState
}

func (c *Call) newConflictWriter(show []view.Event) *conflictWriter {
	return &conflictWriter{Call: c, show: show, states: map[holdfast.EventID][]holdfast.SeatState{}}
}

// gamesNamedMax limits the games in the text of one conflict.
const gamesNamedMax = 3

func (w *conflictWriter) text(reason query.ImportRefusal, e *view.Event, seat holdfast.SeatIndex) string {
	isAboutSeat := reason == query.ImportSeatSold || reason == query.ImportSeatInBasket
	if !isAboutSeat || !e.Spec.IsSeason() || w.state(e, seat) != holdfast.Blocked { // as it is while a game has taken it
		return conflictText(reason, e, seat)
	}
	games := w.gamesThatHave(e, seat)
	if len(games) == 0 {
		return conflictText(reason, e, seat)
	}
	named := strings.Join(games[:min(len(games), gamesNamedMax)], "; ")
	if more := len(games) - gamesNamedMax; more > 0 {
		named += "; and " + locale.English.Plural(int64(more), "game", "games") + " more"
	}
	return e.Layout.Label(seat) + " is sold, reserved or blocked for " + named + ": make it available there, and try again"
}

// gamesThatHave names the coming games of a season in which one of its seats is not available.
func (w *conflictWriter) gamesThatHave(season *view.Event, seat holdfast.SeatIndex) (labels []string) {
	name, _ := season.Layout.SeatName(seat)
	for _, open := range eventinfo.OpenGames(season.Games) {
		game := dateWithID(w.show, open.ID)
		if game == nil {
			continue
		}
		if own, err := game.Layout.FindSeat(name.String()); err == nil && w.state(game, own) != holdfast.Available {
			labels = append(labels, eventinfo.TitleAndWhen(&game.Spec, locale.English))
		}
	}
	return labels
}

// state returns Available if the seats cannot be read, so that the conflict gets its general text.
func (w *conflictWriter) state(e *view.Event, seat holdfast.SeatIndex) holdfast.SeatState {
	states, isRead := w.states[e.ID]
	if !isRead {
		seats, _ := w.DataClient.Seats(w, e.EventRef)
		states = seats.States
		w.states[e.ID] = states
	}
	if int(seat) >= len(states) {
		return holdfast.Available
	}
	return states[seat]
}
