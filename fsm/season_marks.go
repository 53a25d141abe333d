package fsm

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file keeps the seats of a season and of its games in step, with the marks of package seating:
//
//   - A seat that is held or sold in a season has that state in each game that it is for.
//   - A seat that one open game cannot give to the season is blocked in the season.
//
// Standing places go by count: any place of a game's section can have the mark, and the season has as many available as
// its fullest game. The marks of sold seats stay as they are from a game's beginning or cancellation on, for its figures.

// spreadTransition makes the marks follow a unit of a season or a game that has just changed its state.
func (m *Machine) spreadTransition(e *event, unit holdfast.SeatIndex, from, to holdfast.SeatState, slot holdSlot) {
	changesStock := from == holdfast.Available || to == holdfast.Available
	switch {
	case e.units.IsAddOn(unit):
	case e.season == nil && changesStock:
		m.refreshSeasonsOf(e, unit, nil)
	case e.season != nil:
		if slot != 0 {
			m.followHold(e, unit, from, to, slot)
		}
		if changesStock {
			m.refreshUnit(e, unit)
		}
	}
}

// followHold changes the marks of a season's unit that a hold takes, keeps or gives up.
func (m *Machine) followHold(e *event, unit holdfast.SeatIndex, from, to holdfast.SeatState, slot holdSlot) {
	r := e.season
	if from == holdfast.Available {
		r.units.Grow(max(r.units.Len(), e.units.Len()))
		if m.state.holds.At(slot).State != holdfast.HoldSold { // for an order, see moveSeasonTickets
			r.units.Edit(uint32(unit)).Terms = r.storeCurrentTerms()
		}
	}
	m.markInGames(e, unit, e.gamesOfUnit(unit, from), from, to)
	if to == holdfast.Available {
		*r.units.Edit(uint32(unit)) = seasonUnit{}
	}
}

// gamesOfUnit returns the games whose marks follow a unit of the season e that has an owner, and this state.
func (e *event) gamesOfUnit(unit holdfast.SeatIndex, state holdfast.SeatState) holdfast.GameSet {
	r := e.season
	switch u := r.unit(unit); {
	case u.Terms == 0, state == holdfast.Sold && e.isCancelled():
		return holdfast.GameSet{}
	case u.Ticket == 0:
		return r.terms[u.Terms-1].Games
	default:
		return r.admits(u.Ticket - 1).And(r.Open)
	}
}

// markInGames changes the mark for a unit of the season e in some games.
func (m *Machine) markInGames(e *event, unit holdfast.SeatIndex, games holdfast.GameSet, from, to holdfast.SeatState) {
	for g := range games.All() {
		link := e.season.links[g]
		game := m.state.events[link.game]
		place, found := m.state.findMark(link, unit, from)
		// The seats of a game that has begun may have been edited since.
		invariant.Require(found || !e.season.Open.Has(g), "a game lacks the seat of a season ticket")
		if !found {
			continue
		}
		m.setMark(game, place, to)
		if len(game.seasons) > 1 && (from == holdfast.Available || to == holdfast.Available) {
			m.refreshSeasonsOf(game, place, link)
		}
	}
}

// findMark returns the game's unit that has a mark for a unit of the season, or with Available the one that would get it.
func (s *state) findMark(link *gameLink, unit holdfast.SeatIndex, mark holdfast.SeatState) (holdfast.SeatIndex, bool) {
	e := s.events[link.season]
	game := s.events[link.game]
	if e.units.IsStanding(unit) {
		return findPlace(game, link.pools, link.poolInGame(e.units.PoolOf(unit)), mark)
	}
	seat, ok := link.inGame(unit)
	return seat, ok && game.units.CanMark(seat) && game.units.State(seat) == mark
}

// findPlace returns a standing place with a mark, if possible of the pool. Allocations can have changed since it was marked.
func findPlace(game *event, pools map[seating.Pool]seating.Places, pool seating.Pool, mark holdfast.SeatState) (holdfast.SeatIndex, bool) {
	for _, pool.Allocation = range [...]holdfast.AllocationIndex{pool.Allocation, holdfast.Public, seating.WholeSection} {
		if place, ok := game.units.LastWithMark(pools[pool], mark); ok {
			return place, true
		}
	}
	return 0, false
}

// setMark is transitionUnit for a mark.
func (m *Machine) setMark(e *event, unit holdfast.SeatIndex, to holdfast.SeatState) {
	e.units.SetMark(unit, to)
	e.revision++
	if to == holdfast.Available || to != holdfast.Held && e.spec.Accessible.Allocation != holdfast.Public {
		m.queueOffers(e)
		if e.hasBallotPhase && (to == holdfast.Available || e.units.HasReleasedSeats()) {
			m.restartBallotOffers(e, unit)
		}
	}
	if to == holdfast.Sold && len(m.resales) > 0 {
		m.noteResale(e, unit)
	}
	m.output.changes = append(m.output.changes, Change{Event: e.id, Revision: e.revision, Seat: unit, State: to, Sale: e.saleState})
}

// refreshSeasonsOf updates the seasons of a game, apart from one, after a unit has become available or stopped being so.
func (m *Machine) refreshSeasonsOf(game *event, unit holdfast.SeatIndex, except *gameLink) {
	for _, link := range game.seasons {
		e := m.state.events[link.season]
		switch {
		case link == except || !e.season.Open.Has(link.index):
		case game.units.IsStanding(unit):
			m.refreshSection(e, link.toSeason.Section(game.units.Section(unit)), m.setMark)
		default:
			if seat, ok := link.inSeason(unit); ok && int(seat) < e.units.Len() && !e.units.IsStanding(seat) {
				m.refreshSeat(e, seat, m.setMark)
			}
		}
	}
}

// A marker changes one mark.
type marker func(e *event, unit holdfast.SeatIndex, to holdfast.SeatState)

// refreshUnit blocks or frees a unit of a season as its games demand, or for a standing place enough of its section.
func (m *Machine) refreshUnit(e *event, unit holdfast.SeatIndex) {
	if e.units.IsStanding(unit) {
		m.refreshSection(e, e.units.Section(unit), m.setMark)
	} else {
		m.refreshSeat(e, unit, m.setMark)
	}
}

func (m *Machine) refreshSeat(e *event, seat holdfast.SeatIndex, mark marker) {
	if !e.units.CanMark(seat) {
		return
	}
	wanted := holdfast.Blocked
	if m.state.gamesHaveSeat(e, seat) {
		wanted = holdfast.Available
	}
	if e.units.State(seat) != wanted {
		mark(e, seat, wanted)
	}
}

func (m *Machine) refreshSection(e *event, section holdfast.SectionIndex, mark marker) {
	for a := range holdfast.AllocationIndex(1 + len(e.spec.Allocations)) {
		pool := seating.Pool{Section: section, Allocation: a}
		places := e.season.pools[pool]
		if len(places) == 0 {
			continue
		}
		excess := e.units.CountMarks(places, holdfast.Available) - m.state.placesInGames(e, pool)
		from := holdfast.Available
		to := holdfast.Blocked
		if excess < 0 {
			from, to = to, from
		}
		for range max(excess, -excess) {
			place, ok := e.units.LastWithMark(places, from)
			if !ok {
				break
			}
			mark(e, place, to)
		}
	}
}

// sellsSeats reports whether the season has all of its games, and some are yet to begin.
func (r *season) sellsSeats() bool { return r.isComplete && !r.Open.IsEmpty() }

// gamesHaveSeat reports whether each open game can give a numbered seat to the season e. A game keeps the seats that it has
// in an allocation for others.
func (s *state) gamesHaveSeat(e *event, seat holdfast.SeatIndex) bool {
	if !e.season.sellsSeats() {
		return false
	}
	own := e.units.SpecAllocation(seat)
	for g := range e.season.Open.All() {
		link := e.season.links[g]
		units := &s.events[link.game].units
		unit, ok := link.inGame(seat)
		if !ok || int(unit) >= units.Len() || units.State(unit) != holdfast.Available {
			return false
		}
		a := units.SpecAllocation(unit)
		if a != holdfast.Public && a != link.allocationInGame(own) && a != link.allocationInGame(holdfast.Public) {
			return false
		}
	}
	return true
}

// placesInGames returns how many places of a pool each open game can give to the season e.
func (s *state) placesInGames(e *event, pool seating.Pool) int {
	if !e.season.sellsSeats() {
		return 0
	}
	fewest := holdfast.UnitsPerEventMax
	for g := range e.season.Open.All() {
		link := e.season.links[g]
		fewest = min(fewest, s.events[link.game].units.CountMarks(link.pools[link.poolInGame(pool)], holdfast.Available))
	}
	return fewest
}

// fitsGames reports whether a new hold could have all of these units as far as a season's games are concerned, once the holds
// that have any of them have ended. A caller that takes only available units need not ask.
func (m *Machine) fitsGames(e *event, units []holdfast.SeatIndex) bool {
	if e.season == nil {
		return true
	}
	places := map[seating.Pool]int{}
	for _, unit := range units {
		fits := true
		switch {
		case e.units.IsAddOn(unit):
		case e.units.Owner(unit) != 0:
			fits = e.takesAllGames(unit)
		case e.units.IsStanding(unit):
			pool := e.units.PoolOf(unit)
			places[pool]++
			fits = places[pool] <= m.state.placesInGames(e, pool)
		default:
			fits = m.state.gamesHaveSeat(e, unit)
		}
		if !fits {
			return false
		}
	}
	return true
}

// takesAllGames reports whether another ticket could have a unit in every open game once its owner has given it up. It is
// true outside of seasons.
func (e *event) takesAllGames(unit holdfast.SeatIndex) bool {
	return e.season == nil || e.season.sellsSeats() && e.season.Open.Minus(e.gamesOfUnit(unit, e.units.State(unit))).IsEmpty()
}

// markPlan has the marks that a game should have.
type markPlan struct {
	seats  []holdfast.SeatState // by the game's unit; Available means none
	places map[seating.Pool]seating.Counts
	// clash names a seat or a section that the game cannot give to a season ticket, if there is one.
	clash string
}

// planMarks computes the marks of an open game from its seasons. joining, if not nil, is the link to a further one.
func (s *state) planMarks(game *event, joining *gameLink) markPlan {
	plan := markPlan{seats: make([]holdfast.SeatState, game.units.Len()), places: map[seating.Pool]seating.Counts{}}
	links := game.seasons
	if joining != nil {
		links = append(slices.Clip(links), joining)
	}
	for _, link := range links {
		e := s.events[link.season]
		r := e.season
		places := map[seating.Pool]*seating.Counts{}
		for unit := range holdfast.SeatIndex(r.units.Len()) {
			u := r.unit(unit)
			if u.Terms == 0 || e.isCancelled() || link != joining && !r.gamesOf(u).Has(link.index) {
				continue
			}
			state := e.units.State(unit)
			seat, isSeat := link.inGame(unit)
			switch {
			case isSeat && game.units.CanMark(seat) && plan.seats[seat] == holdfast.Available:
				plan.seats[seat] = state
			case !isSeat && e.units.IsStanding(unit) && link.sectionInGame(e.units.Section(unit)) != holdfast.AnySection:
				pool := e.units.PoolOf(unit)
				if places[pool] == nil {
					places[pool] = &seating.Counts{}
				}
				places[pool][state]++
			case plan.clash == "":
				plan.clash = e.units.Layout(e.spec).Label(unit)
			}
		}
		for pool, counts := range places {
			plan.addPlaces(link.poolInGame(pool), counts)
		}
	}
	for _, pool := range plan.pools() {
		if pool.Allocation == seating.WholeSection && plan.clash == "" && !plan.hasRoomIn(game, links[0].pools[pool], pool) {
			plan.clash = game.spec.Sections[pool.Section].Name
		}
	}
	return plan
}

func (p *markPlan) addPlaces(pool seating.Pool, more *seating.Counts) {
	for _, pool.Allocation = range [...]holdfast.AllocationIndex{pool.Allocation, seating.WholeSection} {
		counts := p.places[pool]
		for state, n := range more {
			counts[state] += n
		}
		p.places[pool] = counts
	}
}

// pools returns the keys of places, each whole section after its allocations.
func (p *markPlan) pools() []seating.Pool {
	return slices.SortedFunc(maps.Keys(p.places), comparePools)
}

func comparePools(a, b seating.Pool) int {
	return cmp.Or(cmp.Compare(a.Section, b.Section), cmp.Compare(a.Allocation, b.Allocation))
}

func (p *markPlan) hasRoomIn(game *event, places seating.Places, section seating.Pool) bool {
	room := 0
	for state, wanted := range p.places[section] {
		room += game.units.CountMarks(places, holdfast.SeatState(state)) - int(wanted)
	}
	return room >= 0
}

// takenStates are the marks that a game can have.
var takenStates = [...]holdfast.SeatState{holdfast.Held, holdfast.Paying, holdfast.Sold}

// remark runs a pass over many marks of an event. Its watchers then read all seats again.
func (m *Machine) remark(e *event, pass func(marker)) {
	changed := false
	pass(func(_ *event, unit holdfast.SeatIndex, to holdfast.SeatState) {
		changed = true
		e.units.SetMark(unit, to)
		if to == holdfast.Sold && len(m.resales) > 0 {
			m.noteResale(e, unit)
		}
	})
	if changed {
		e.revision++ // a gap
		m.markOffersDue(e)
	}
	m.publishEventChange(e) // its view has the games, the seasons and a latecomer's prices
}

// remarkGame gives an open game the marks that it should have, and moves none that it can keep.
func (m *Machine) remarkGame(game *event) {
	plan := m.state.planMarks(game, nil)
	pools := game.seasons[0].pools
	m.remark(game, func(mark marker) {
		for i, wanted := range plan.seats {
			seat := holdfast.SeatIndex(i)
			if game.units.State(seat) != wanted && game.units.CanMark(seat) && !game.units.IsStanding(seat) {
				mark(game, seat, wanted)
			}
		}
		for _, pool := range slices.SortedFunc(maps.Keys(pools), comparePools) {
			if pool.Allocation == seating.WholeSection {
				plan.dropExcess(game, pools[pool], pool, mark)
			}
		}
		for _, pool := range plan.pools() {
			plan.addMissing(game, pools, pool, mark)
		}
	})
}

func (p *markPlan) dropExcess(game *event, places seating.Places, section seating.Pool, mark marker) {
	for _, state := range takenStates {
		for range game.units.CountMarks(places, state) - int(p.places[section][state]) {
			place, _ := game.units.LastWithMark(places, state)
			mark(game, place, holdfast.Available)
		}
	}
}

// addMissing marks as many places as both a pool and its section lack.
func (p *markPlan) addMissing(game *event, pools map[seating.Pool]seating.Places, pool seating.Pool, mark marker) {
	section := seating.Pool{Section: pool.Section, Allocation: seating.WholeSection}
	for _, state := range takenStates {
		missingIn := func(pool seating.Pool) int {
			return int(p.places[pool][state]) - game.units.CountMarks(pools[pool], state)
		}
		for range min(missingIn(pool), missingIn(section)) {
			if place, ok := findPlace(game, pools, pool, holdfast.Available); ok {
				mark(game, place, state)
			}
		}
	}
}

// remarkSeason blocks and frees all units of a season as its games demand.
func (m *Machine) remarkSeason(e *event) {
	m.remark(e, func(mark marker) { m.refreshAll(e, mark) })
}

func (m *Machine) refreshAll(e *event, mark marker) {
	for seat := range holdfast.SeatIndex(e.units.Len()) {
		if !e.units.IsStanding(seat) {
			m.refreshSeat(e, seat, mark)
		}
	}
	for section := range holdfast.SectionIndex(len(e.spec.Sections)) {
		if e.spec.Sections[section].General() {
			m.refreshSection(e, section, mark)
		}
	}
}
