package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file joins a season and its games. A season is an event of its show, with holds and orders of its own. Its games have
// none for a season ticket, only a mark on the seat: see season_marks.go. season_tickets.go has the games and the shares of
// each ticket, and season_rules.go what organizers cannot change.

// season is what an event stores if it is a season.
//
// Between two commands, Open has exactly the games that are yet to begin, and the marks follow from units and tickets.
type season struct {
	// Games is indexed by holdfast.GameIndex, and is replaced, never changed. It loses a game only while nothing is held or sold.
	Games []holdfast.EventID
	Open  holdfast.GameSet // the games that have not begun, and are not cancelled

	terms   []seasonTerms                 // replaced, never changed; a number of terms is an index plus one
	units   container.Array[seasonUnit]   // by unit; it may end before those that were never held
	tickets container.Array[seasonTicket] // one for each ticket and add-on, in the order of sale

	seasonDerived
}

// seasonDerived follows from a season's record, and from its description and those of its games. Its parts are replaced, never
// changed.
type seasonDerived struct {
	links      []*gameLink // by holdfast.GameIndex
	pools      map[seating.Pool]seating.Places
	isComplete bool  // it has each game that its description lists
	nextGameMs int64 // when the first of Open begins; 0: never

	current       seasonTerms // what a seat gets that is held now
	currentNumber uint32      // of current; 0 until a seat has got it
}

// gameLink translates between a season and one of its games. It is immutable.
type gameLink struct {
	season, game     eventIndex
	index            holdfast.GameIndex
	toGame, toSeason eventspec.SeatMatch
	allocations      []holdfast.AllocationIndex // the game's for each of the season's, or noAllocation
	pools            map[seating.Pool]seating.Places
	firstUnits       map[holdfast.SectionIndex]holdfast.SeatIndex // of the game's sections
}

// noAllocation stands for an allocation that a game lacks.
const noAllocation holdfast.AllocationIndex = eventspec.AllocationsMax + 2

func newGameLink(e, game *event, index holdfast.GameIndex) *gameLink {
	link := &gameLink{season: e.index, game: game.index, index: index, pools: game.units.Pools()}
	link.firstUnits = firstUnitsOfSections(game.units.Layout(game.spec))
	link.toGame, link.toSeason = e.units.Layout(e.spec).Match(game.units.Layout(game.spec))
	for a := range holdfast.AllocationIndex(1 + len(e.spec.Allocations)) {
		match := noAllocation
		for own := range holdfast.AllocationIndex(1 + len(game.spec.Allocations)) {
			if game.spec.AllocationName(own) == e.spec.AllocationInGames(a) {
				match = own
			}
		}
		link.allocations = append(link.allocations, match)
	}
	return link
}

// inGame returns the game's unit for a numbered seat of the season, or false if there is none.
func (l *gameLink) inGame(unit holdfast.SeatIndex) (holdfast.SeatIndex, bool) {
	return l.toGame.Seat(unit)
}

// inSeason is the inverse of inGame.
func (l *gameLink) inSeason(unit holdfast.SeatIndex) (holdfast.SeatIndex, bool) {
	return l.toSeason.Seat(unit)
}

// sectionInGame returns holdfast.AnySection if the game lacks the season's section.
func (l *gameLink) sectionInGame(section holdfast.SectionIndex) holdfast.SectionIndex {
	return l.toGame.Section(section)
}

// allocationInGame also takes an allocation that the season has got since the link was made.
func (l *gameLink) allocationInGame(a holdfast.AllocationIndex) holdfast.AllocationIndex {
	if int(a) >= len(l.allocations) {
		return noAllocation
	}
	return l.allocations[a]
}

// poolInGame returns the game's standing places from which those of a pool of the season are taken.
func (l *gameLink) poolInGame(pool seating.Pool) seating.Pool {
	return seating.Pool{Section: l.sectionInGame(pool.Section), Allocation: l.allocationInGame(pool.Allocation)}
}

// linkOf returns nil unless game is one of the season e.
func (s *state) linkOf(e, game *event) *gameLink {
	if at := slices.IndexFunc(game.seasons, func(l *gameLink) bool { return l.season == e.index }); at >= 0 {
		return game.seasons[at]
	}
	return nil
}

// isYetToBegin reports whether a season ticket that is sold now is for the game.
func (s *state) isYetToBegin(game *event) bool {
	return !game.isCalledOff() && !isDue(game.spec.Details.Starts.UnixMs, s.wallMs)
}

// canBeGame reports whether the event is a plain date.
func (e *event) canBeGame() bool {
	return e.season == nil && len(e.spec.Days) == 0 && !e.spec.Vouchers.Enabled && e.spec.Status != eventspec.StatusDeleted
}

// hasBuyers reports whether the event has a hold, an order or first rights.
func (e *event) hasBuyers() bool { return e.holdCount > 0 || len(e.orders) > 0 || e.renewal != nil }

// hasSeasonOrders reports whether a season of the game, which is not cancelled, has orders.
func (s *state) hasSeasonOrders(game *event) bool {
	return slices.ContainsFunc(game.seasons, func(l *gameLink) bool {
		return len(s.events[l.season].orders) > 0 && !s.events[l.season].isCancelled()
	})
}

func (r *season) freeze(pin *container.Pin) *season {
	if r == nil {
		return nil
	}
	frozen := *r
	frozen.units = container.FreezeArray(&r.units, pin)
	frozen.tickets = container.FreezeArray(&r.tickets, pin)
	return &frozen
}

// unlinkGames takes a season out of its games' lists.
func (s *state) unlinkGames(e *event) {
	for _, link := range e.season.links {
		game := s.events[link.game]
		game.seasons = slices.DeleteFunc(slices.Clone(game.seasons), func(l *gameLink) bool { return l == link })
		game.sharesSeats = len(game.seasons) > 0
	}
	e.season.links = nil
}

// linkGames computes what is derived of a season that is in no list of its games.
func (m *Machine) linkGames(e *event) {
	r := e.season
	r.seasonDerived = seasonDerived{pools: e.units.Pools()}
	e.sharesSeats = true
	missing := slices.Clone(e.spec.Season.Games)
	for i, id := range r.Games {
		game := m.event(id)
		link := newGameLink(e, game, holdfast.GameIndex(i))
		r.links = append(r.links, link)
		game.sharesSeats = true
		game.seasons = append(slices.Clone(game.seasons), link)
		slices.SortFunc(game.seasons, func(a, b *gameLink) int { return cmp.Compare(a.season, b.season) })
		missing = slices.DeleteFunc(missing, func(name string) bool { return name == game.spec.Name })
		if startsMs := game.spec.Details.Starts.UnixMs; r.Open.Has(link.index) && startsMs != 0 {
			r.nextGameMs = min(cmp.Or(r.nextGameMs, startsMs), startsMs)
		}
	}
	r.isComplete = len(missing) == 0
	r.current = m.state.currentTerms(e)
	r.currentNumber = uint32(1 + slices.IndexFunc(r.terms, r.current.equal))
}

// noteSeasons makes settleSeasons look at the seasons of a show in which a description has changed, or a game has begun.
func (m *Machine) noteSeasons(e *event) {
	for _, date := range m.state.showByID(e) {
		if date.season != nil && !slices.Contains(m.seasonsDue, date) {
			m.seasonsDue = append(m.seasonsDue, date)
			m.listForOffers(date) // so that makeWaitlistOffers runs before the next command
		}
	}
}

// settleSeasons brings the noted seasons up to date with their games. It runs between commands, so a command that changes all
// dates of a show pays for it once.
func (m *Machine) settleSeasons() {
	if len(m.seasonsDue) == 0 {
		return
	}
	due := slices.DeleteFunc(m.seasonsDue, func(e *event) bool { return e.season == nil }) // deleted meanwhile
	for _, e := range due {
		m.state.unlinkGames(e)
		m.updateGames(e)
		m.linkGames(e)
	}
	for _, e := range due {
		m.addListedGames(e)
	}
	var games []*event
	for _, e := range due {
		for g := range e.season.Open.All() {
			if game := m.state.events[e.season.links[g].game]; !slices.Contains(games, game) {
				games = append(games, game)
				m.remarkGame(game)
			}
		}
	}
	for _, e := range due {
		m.remarkSeason(e)
	}
	for _, e := range due {
		m.followGames(e)
	}
	m.seasonsDue = nil
	m.updateNextScheduled()
}

// updateGames lets go of the games that a season without buyers no longer lists, and finds those that are open.
func (m *Machine) updateGames(e *event) {
	r := e.season
	if !e.hasBuyers() {
		r.terms = nil
		r.Games = slices.DeleteFunc(slices.Clone(r.Games), func(id holdfast.EventID) bool {
			game := m.event(id)
			return !game.canBeGame() || m.state.isYetToBegin(game) && !slices.Contains(e.spec.Season.Games, game.spec.Name)
		})
	}
	r.Open = holdfast.GameSet{}
	for i, id := range r.Games {
		if m.state.isYetToBegin(m.event(id)) {
			r.Open = r.Open.With(holdfast.GameIndex(i))
		}
	}
}

// addListedGames adds the dates that a season lists and lacks, if they have room for its tickets. Those tickets then cover
// them at no charge.
func (m *Machine) addListedGames(e *event) {
	r := e.season
	before := len(r.Games)
	for _, game := range m.state.gamesToAdd(e, e.spec) {
		if len(r.Games) == holdfast.GamesMax || m.state.obstacleToGame(e, game) != nil {
			continue
		}
		index := holdfast.GameIndex(len(r.Games))
		r.Games = append(slices.Clip(r.Games), game.id)
		if m.state.isYetToBegin(game) {
			r.Open = r.Open.With(index)
			r.terms = slices.Clone(r.terms)
			for i := range r.terms {
				r.terms[i].Games = r.terms[i].Games.With(index)
			}
		}
	}
	if len(r.Games) > before {
		m.state.unlinkGames(e)
		m.linkGames(e)
	}
}

// gamesToAdd returns the events of the show that a description of the season e lists, and that are not its games yet.
func (s *state) gamesToAdd(e *event, spec *eventspec.Spec) (games []*event) {
	dates := s.showOf(e)
	for _, name := range spec.Season.Games {
		at := slices.IndexFunc(dates, func(date *event) bool { return date.spec.Name == name })
		if at >= 0 && !slices.Contains(e.season.Games, dates[at].id) {
			games = append(games, dates[at])
		}
	}
	return games
}

// followGames gives a season the start of its first game and the end of its last.
func (m *Machine) followGames(e *event) {
	var games []eventspec.Details
	for _, link := range e.season.links {
		if game := m.state.events[link.game]; !game.isCancelled() {
			games = append(games, game.spec.Details)
		}
	}
	next := *e.spec
	next.Details.Starts, next.Details.Ends = eventspec.SeasonTimes(games)
	isSame := next.Details.Starts == e.spec.Details.Starts && next.Details.Ends == e.spec.Details.Ends
	if isSame || !e.season.isComplete || e.isCancelled() || !next.Details.Starts.IsSet() {
		return
	}
	next.Details.Doors = eventspec.LocalTime{}
	m.setSpec(e, &next)
	m.announce(e)
}
