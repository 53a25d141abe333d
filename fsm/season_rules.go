package fsm

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// This file refuses the changes of a season or a game that would take something from a season ticket.

// checkSeasonUpdate is the part of planUpdate for seasons and games.
func (m *Machine) checkSeasonUpdate(e *event, u *update) *explanation {
	s := &m.state
	switch {
	case e.spec.IsSeason() != u.next.IsSeason():
		return conflict("name", "a date cannot become a season, nor a season a date: choose another name")
	case len(e.seasons) > 0 && (len(u.next.Days) > 0 || u.next.Vouchers.Enabled):
		return conflict("days", "the event is a game of a season, so it stays a plain date")
	case e.season == nil:
		return s.checkNewStart(e, &u.next)
	}
	for g := range e.season.Open.All() {
		name := s.events[e.season.links[g].game].spec.Name
		if e.hasBuyers() && !slices.Contains(u.next.Season.Games, name) {
			return conflict("games", "buyers have season tickets for %s: keep it in the season, or cancel it", name)
		}
	}
	added := s.gamesToAdd(e, &u.next)
	if e.hasBuyers() && len(e.season.Games)+len(added) > holdfast.GamesMax {
		return conflict("games", "a season can have %d games, including those that are over", holdfast.GamesMax)
	}
	for _, game := range added {
		if r := s.obstacleToGame(e, game); r != nil {
			return r
		}
	}
	return nil
}

// obstacleToGame returns why an event of the show cannot become a game of the season e, or nil.
func (s *state) obstacleToGame(e, game *event) *explanation {
	switch {
	case !game.canBeGame():
		return conflict("games", "%s is no plain date, so it cannot be a game", game.spec.Name)
	case !e.hasBuyers() || !s.isYetToBegin(game):
		return nil
	}
	if plan := s.planMarks(game, newGameLink(e, game, 0)); plan.clash != "" {
		return conflict("games", "season tickets need %s, which %s has sold, reserved, blocked or does not have: "+
			"free it there, or leave that date out of the season", plan.clash, game.spec.Name)
	}
	return nil
}

// checkNewStart refuses a later start for a game that has begun, if a season ticket has been reseated to a seat that is gone there.
func (s *state) checkNewStart(game *event, next *eventspec.Spec) *explanation {
	if len(game.seasons) == 0 || s.isYetToBegin(game) || game.isCancelled() || isDue(next.Details.Starts.UnixMs, s.wallMs) {
		return nil
	}
	if plan := s.planMarks(game, nil); plan.clash != "" {
		return conflict("starts", "a season ticket for this game has moved to %s, which is taken here: reseat one of the two first",
			plan.clash)
	}
	return nil
}

// impactsOfAddedGames asks before a season gives games away, which happens unnoticed to one that has all dates of its show.
func (e *event) impactsOfAddedGames(next *eventspec.Spec) []view.Impact {
	added := slices.DeleteFunc(slices.Clone(next.Season.Games), func(name string) bool {
		return slices.Contains(e.spec.Season.Games, name)
	})
	if len(added) == 0 {
		return nil
	}
	return []view.Impact{{Field: "games",
		Text: fmt.Sprintf("the season tickets are also for %.200s, at no charge", strings.Join(added, ", "))}}
}

// checkCancellation refuses to refund a season in full after one of its games was played.
func (s *state) checkCancellation(e *event) *explanation {
	if e.season == nil || len(e.orders) == 0 {
		return nil
	}
	for _, link := range e.season.links {
		if game := s.events[link.game]; !e.season.Open.Has(link.index) && !game.isCancelled() {
			return conflict("status", "%s has been played, and would be refunded too: cancel the remaining games, "+
				"or refund single orders", game.spec.Name)
		}
	}
	return nil
}

// seasonHasBuyers reports whether a season of a game has a hold or an order.
func (s *state) seasonHasBuyers(game *event) bool {
	return slices.ContainsFunc(game.seasons, func(l *gameLink) bool { return s.events[l.season].hasBuyers() })
}

// sharesSealedSeats reports whether a ballot of one of the event's seasons or games is about to give out its seats.
func (s *state) sharesSealedSeats(e *event) bool {
	if e.season != nil {
		return slices.ContainsFunc(e.season.links, func(l *gameLink) bool { return s.isSealed(s.events[l.game]) })
	}
	return slices.ContainsFunc(e.seasons, func(l *gameLink) bool { return s.isSealed(s.events[l.season]) })
}

// rivalsOf returns the holds and orders of other events that keep a numbered seat of a season or a game from being sold.
func (s *state) rivalsOf(e *event, seat holdfast.SeatIndex) (rivals []holdSlot) {
	if !e.sharesSeats || e.units.Owner(seat) != 0 {
		return nil
	}
	for _, link := range e.seasons {
		season := s.events[link.season]
		unit, ok := link.inSeason(seat)
		if ok && season.units.Owner(unit) != 0 && season.gamesOfUnit(unit, season.units.State(unit)).Has(link.index) {
			rivals = append(rivals, season.units.Owner(unit))
		}
	}
	if e.season == nil {
		return rivals
	}
	for g := range e.season.Open.All() {
		game := s.events[e.season.links[g].game]
		if unit, ok := e.season.links[g].inGame(seat); ok && game.units.Owner(unit) != 0 {
			rivals = append(rivals, game.units.Owner(unit))
		} else if ok {
			rivals = append(rivals, s.rivalsOf(game, unit)...)
		}
	}
	return rivals
}

// freeForLostSale clears the units of a sale that a restore has lost of what seasons and games have done to them. It reports
// whether that has succeeded. As in recoverSale, an unsold hold on a seat must have ended in the lost time, so it ends anyway.
func (m *Machine) freeForLostSale(e *event, units []holdfast.SeatIndex) bool {
	s := &m.state
	for _, unit := range units {
		for _, rival := range s.rivalsOf(e, unit) {
			if s.holds.Has(rival) && s.holds.At(rival).State != holdfast.HoldSold {
				m.endHold(rival, holdfast.HoldExpired)
			}
		}
	}
	if e.season != nil {
		return m.fitsGames(e, units)
	}
	return m.moveMarksOff(e, units)
}

// moveMarksOff moves the marks of some standing places of a game to others, and reports whether none of the units has one left.
func (m *Machine) moveMarksOff(game *event, units []holdfast.SeatIndex) bool {
	for _, unit := range units {
		if !game.units.IsMarked(unit) {
			continue
		}
		isSpare := func(place holdfast.SeatIndex) bool {
			return game.units.State(place) == holdfast.Available && game.units.PoolOf(place) == game.units.PoolOf(unit) &&
				!slices.Contains(units, place)
		}
		next := holdfast.SeatIndex(0)
		for int(next) < game.units.Len() && !isSpare(next) {
			next++
		}
		if int(next) == game.units.Len() || !game.units.IsStanding(unit) {
			return false
		}
		m.setMark(game, next, game.units.State(unit))
		m.setMark(game, unit, holdfast.Available)
	}
	return true
}
