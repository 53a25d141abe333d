package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file stores seasons in a snapshot. The marks are stored with the units of each event.

// storedSeason has the small parts of a season.
type storedSeason struct {
	Games []holdfast.EventID `cbor:"1,keyasint,omitempty"`
	Open  holdfast.GameSet   `cbor:"2,keyasint"`
	Terms []seasonTerms      `cbor:"3,keyasint,omitempty"`
}

func (s *state) seasonsField(c *wire.Codec, n wire.Number) {
	s.perEvent(c, n, func(e *event) bool { return e.season != nil }, func(e *event) {
		if c.Reading() {
			e.season = &season{}
		}
		e.season.fields(c)
	})
}

func (r *season) fields(c *wire.Codec) {
	stored := storedSeason{r.Games, r.Open, r.terms}
	cborField(c, 2, &stored)
	if c.Reading() {
		r.Games = stored.Games
		r.Open = stored.Open
		r.terms = stored.Terms
	}
	container.ArrayField(c, 3, &r.units, (*seasonUnit).fields)
	container.ArrayField(c, 4, &r.tickets, (*seasonTicket).fields)
}

func (u *seasonUnit) fields(c *wire.Codec) {
	wire.Uint(c, 1, &u.Terms)
	wire.Uint(c, 2, &u.Ticket)
}

func (t *seasonTicket) fields(c *wire.Codec) {
	wire.Uint(c, 1, &t.Order)
	wire.Uint(c, 2, &t.Terms)
	wire.Uint(c, 3, &t.Detached[0])
	wire.Uint(c, 4, &t.Detached[1])
	wire.Uint(c, 5, &t.Refunded[0])
	wire.Uint(c, 6, &t.Refunded[1])
	wire.Uint(c, 7, &t.Played[0])
	wire.Uint(c, 8, &t.Played[1])
}

// validateSeasons checks the references of seasons. The orders must be valid.
func (s *state) validateSeasons() error {
	for index, e := range s.events {
		if e == nil {
			continue
		}
		if e.spec.IsSeason() != (e.season != nil) {
			return fmt.Errorf("%s is a season only in its description, or only in its records", e.id)
		}
		isValid := e.season == nil || s.hasValidGames(e.season) && e.season.hasValidUnits() && s.hasValidTickets(eventIndex(index))
		if !isValid {
			return fmt.Errorf("the season %s has invalid games, seats or tickets", e.id)
		}
	}
	return nil
}

func (s *state) hasValidGames(r *season) bool {
	var all holdfast.GameSet
	for i, id := range r.Games {
		isGame := func(e *event) bool { return e.id == id && e.season == nil }
		if i >= holdfast.GamesMax || slices.Contains(r.Games[:i], id) || !s.hasEventThat(isGame) {
			return false
		}
		all = all.With(holdfast.GameIndex(i))
	}
	return r.Open.Minus(all).IsEmpty() && !slices.ContainsFunc(r.terms, func(t seasonTerms) bool {
		isTooLong := func(weights []int64) bool { return len(weights) > len(r.Games) }
		return t.Games.IsEmpty() || !t.Games.Minus(all).IsEmpty() || slices.ContainsFunc(t.Weights, isTooLong)
	})
}

func (r *season) hasValidUnits() bool {
	for i := range uint32(r.units.Len()) {
		if u := r.units.At(i); int(u.Terms) > len(r.terms) || int(u.Ticket) > r.tickets.Len() {
			return false
		}
	}
	return true
}

// hasValidTickets reports whether a season has a record for each ticket of its orders, in their order.
func (s *state) hasValidTickets(index eventIndex) bool {
	r := s.events[index].season
	var position, number uint32
	for _, o := range s.orders.All() {
		if s.holds.At(o.Hold).Event != index {
			continue
		}
		for _, t := range s.ticketsOf(o) {
			if int(number) == r.tickets.Len() {
				return false
			}
			own := r.tickets.At(number)
			if own.Order != position || int(own.Terms) > len(r.terms) || t.AddOn && own.Terms != 0 {
				return false
			}
			number++
		}
		position++
	}
	return int(number) == r.tickets.Len()
}
