package fsm

// This file checks that a season has all of its games or none, and that nothing else is marked.

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// RuleSeason is the invariant of seasons: a seat that one has taken is marked in each of its games, and no game has sold it.
const RuleSeason = "I1 all games or none"

// checkSeasons needs intact orders and seats, so it does nothing after another violation.
func (c *checker) checkSeasons() {
	if len(c.found) > 0 {
		return
	}
	if err := c.state.validateSeasons(); err != nil {
		c.require(false, RuleSeason, "%v", err)
		return
	}
	for e := range c.state.eachEvent {
		marks := e.units.MarkCounts()
		switch {
		case e.season != nil:
			c.require(marks == seating.Counts{holdfast.Blocked: marks[holdfast.Blocked]}, RuleSeason, "%s has the marks %v", e.id, marks)
			c.checkSeason(e)
		case len(e.seasons) == 0:
			c.require(marks == seating.Counts{}, RuleSeason, "%s is in no season, but has the marks %v", e.id, marks)
		default:
			c.checkGame(e, marks)
		}
	}
}

func (c *checker) checkSeason(e *event) {
	s := &c.state
	r := e.season
	for _, link := range r.links {
		game := s.events[link.game]
		c.require(r.Open.Has(link.index) == s.isYetToBegin(game), RuleSeason, "%s is wrong about whether %s has begun", e.id, game.id)
	}
	for unit := range holdfast.SeatIndex(e.units.Len()) {
		u := r.unit(unit)
		isTaken := e.units.Owner(unit) != 0 && !e.units.IsAddOn(unit)
		isSold := isTaken && e.units.State(unit) == holdfast.Sold
		if isTaken != (u.Terms != 0) || isSold != (u.Ticket != 0) || isSold && !c.isSeatOfTicket(e, unit, u) {
			c.require(false, RuleSeason, "%s: unit %d is %s, with terms %d and ticket %d", e.id, unit, e.units.State(unit), u.Terms, u.Ticket)
		}
	}
	for number := range uint32(r.tickets.Len()) {
		if !r.tickets.At(number).Detached.Minus(r.covered(number)).IsEmpty() {
			c.require(false, RuleSeason, "%s: ticket %d has detached a game that it does not cover", e.id, number)
		}
	}
	c.refreshAll(e, func(_ *event, unit holdfast.SeatIndex, to holdfast.SeatState) {
		c.require(false, RuleSeason, "%s: unit %d should be %s because of its games", e.id, unit, to)
	})
}

func (c *checker) isSeatOfTicket(e *event, unit holdfast.SeatIndex, u seasonUnit) bool {
	s := &c.state
	order, index := s.seasonTicketAt(e, u.Ticket-1)
	o := s.orders.At(order)
	return o.Hold == e.units.Owner(unit) && s.tickets.At(s.ticketSlot(o, index)).Seat == unit &&
		e.season.tickets.At(u.Ticket-1).Terms == u.Terms
}

func (c *checker) checkGame(game *event, marks seating.Counts) {
	plan := c.state.planMarks(game, nil)
	states := takenStates[:]
	if c.state.isYetToBegin(game) {
		c.require(plan.clash == "", RuleSeason, "%s cannot give %s to a season ticket", game.id, plan.clash)
	} else { // its sold marks no longer follow
		states = []holdfast.SeatState{holdfast.Held, holdfast.Paying}
	}
	c.require(marks[holdfast.Blocked] == 0, RuleSeason, "%s has the marks %v", game.id, marks)
	for i, wanted := range plan.seats {
		seat := holdfast.SeatIndex(i)
		mark := holdfast.Available
		if game.units.IsMarked(seat) && !game.units.IsStanding(seat) {
			mark = game.units.State(seat)
		}
		if mark != wanted && (slices.Contains(states, mark) || slices.Contains(states, wanted)) {
			c.require(false, RuleSeason, "%s: unit %d is %s for its seasons, but should be %s", game.id, seat, mark, wanted)
		}
	}
	for pool, places := range game.seasons[0].pools {
		for _, state := range states {
			have := game.units.CountMarks(places, state)
			if pool.Allocation == seating.WholeSection && have != int(plan.places[pool][state]) {
				c.require(false, RuleSeason, "%s: section %d has %d places %s for its seasons, but should have %d",
					game.id, pool.Section, have, state, plan.places[pool][state])
			}
		}
	}
}
