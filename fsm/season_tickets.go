package fsm

import (
	"slices"
	"sort"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// This file says for which games a season ticket is, what it costs, and how that is split over the games.

// seasonTerms are fixed when a seat is held. All seats share them until a game begins or a price changes.
type seasonTerms struct {
	// Games had not begun then, or were added later.
	Games holdfast.GameSet `cbor:"1,keyasint"`
	// Weights has, for each tier and by holdfast.GameIndex, the normal prices of all games that the season had then.
	Weights [][]int64 `cbor:"2,keyasint,omitempty"`
}

// seasonUnit says for which games a unit of a season is taken. It is zero for an add-on, and for a unit without an owner.
type seasonUnit struct {
	Terms  uint32
	Ticket uint32 // the number of its ticket plus one; 0 until it is sold
}

// seasonTicket is what a ticket of a season has beside its ticketRecord. Its index in season.tickets is its number.
type seasonTicket struct {
	Order    uint32 // position in the season's orders, which is the same on every shard
	Terms    uint32 // 0 for an add-on, and in an order that has never had its seats
	Detached holdfast.GameSet
	// Refunded has the cancelled games whose shares have gone back. Played has those that had begun when the ticket was refunded.
	Refunded, Played holdfast.GameSet
}

func (t seasonTerms) equal(other seasonTerms) bool {
	return t.Games == other.Games && slices.EqualFunc(t.Weights, other.Weights, slices.Equal)
}

// currentTerms computes seasonDerived.current. A tier that is free in all games is split evenly.
func (s *state) currentTerms(e *event) seasonTerms {
	terms := seasonTerms{Games: e.season.Open, Weights: make([][]int64, len(e.spec.Tiers))}
	for i, tier := range e.spec.Tiers {
		if tier.AddOn || len(e.season.links) == 0 {
			continue
		}
		weights := make([]int64, len(e.season.links))
		for g, link := range e.season.links {
			tiers := s.events[link.game].spec.Tiers
			if at := eventspec.IndexOfID(tiers, tier.ID); at >= 0 {
				weights[g] = tiers[at].PriceMinor
			}
		}
		if slices.Max(weights) == 0 {
			weights = slices.Repeat([]int64{1}, len(weights))
		}
		terms.Weights[i] = weights
	}
	return terms
}

// storeCurrentTerms returns the number of the current terms.
func (r *season) storeCurrentTerms() uint32 {
	if r.currentNumber == 0 {
		r.terms = append(slices.Clip(r.terms), r.current)
		r.currentNumber = uint32(len(r.terms))
	}
	return r.currentNumber
}

func (t *seasonTerms) weightsOf(tier holdfast.TierIndex) []int64 {
	if int(tier) >= len(t.Weights) {
		return nil
	}
	return t.Weights[tier]
}

// price returns what is due of a tier's price for the whole season. An add-on costs all of it.
func (t *seasonTerms) price(tier holdfast.TierIndex, fullMinor int64, currency holdfast.Currency) int64 {
	var part, whole int64
	for g, weight := range t.weightsOf(tier) {
		whole += weight
		if t.Games.Has(holdfast.GameIndex(g)) {
			part += weight
		}
	}
	if part == whole {
		return fullMinor
	}
	return eventspec.PriceOfGames(fullMinor, part, whole, currency)
}

func (r *season) unit(unit holdfast.SeatIndex) seasonUnit {
	if int(unit) >= r.units.Len() {
		return seasonUnit{}
	}
	return *r.units.At(uint32(unit))
}

// gamesOf returns the games for which a unit with terms is taken, including those that have begun.
func (r *season) gamesOf(u seasonUnit) holdfast.GameSet {
	if u.Ticket != 0 {
		return r.admits(u.Ticket - 1)
	}
	return r.terms[u.Terms-1].Games
}

// priceForGames returns what a unit costs whose price for the whole event is fullMinor. In a season, that is less for a
// latecomer. A unit that is held keeps its games.
func (e *event) priceForGames(unit holdfast.SeatIndex, fullMinor int64) int64 {
	r := e.season
	if r == nil {
		return fullMinor
	}
	terms := &r.current
	if number := r.unit(unit).Terms; number != 0 {
		terms = &r.terms[number-1]
	}
	return terms.price(e.units.Tier(unit), fullMinor, e.spec.Currency)
}

// repriceForGames lowers the prices of m.plan, which was made in a ballot's copy of the event, to those of a latecomer.
func (m *Machine) repriceForGames(e *event) {
	p := &m.plan
	for i, unit := range p.units {
		price := e.priceForGames(unit, p.prices[i])
		p.amount -= p.prices[i] - price
		p.prices[i] = price
	}
}

// addSeasonTickets records the games of a season's newest order.
func (m *Machine) addSeasonTickets(e *event, order orderSlot) {
	r := e.season
	o := m.state.orders.At(order)
	for _, t := range m.state.ticketsOf(o) {
		number := uint32(r.tickets.Len())
		r.tickets.Grow(r.tickets.Len() + 1)
		*r.tickets.Edit(number) = seasonTicket{Order: uint32(len(e.orders) - 1)}
		if !t.AddOn && e.units.Owner(t.Seat) == o.Hold { // see makeEmptyOrder
			r.tickets.Edit(number).Terms = r.unit(t.Seat).Terms
			r.units.Edit(uint32(t.Seat)).Ticket = number + 1
		}
	}
	m.sweepCancelledGamesFor(e, order)
}

// moveSeasonTickets marks the games for those tickets of an order that have just got other seats. They keep their terms.
func (m *Machine) moveSeasonTickets(e *event, order orderSlot) {
	r := e.season
	if r == nil {
		return
	}
	o := m.state.orders.At(order)
	returned := m.state.detailsOf(o).Returned
	for index, t := range m.state.ticketsOf(o) {
		if t.AddOn || returned.has(index) {
			continue
		}
		number := m.state.seasonTicketNumber(order, index)
		if r.unit(t.Seat).Terms == 0 {
			*r.units.Edit(uint32(t.Seat)) = seasonUnit{Terms: r.tickets.At(number).Terms, Ticket: number + 1}
			m.markInGames(e, t.Seat, e.gamesOfUnit(t.Seat, holdfast.Sold), holdfast.Available, holdfast.Sold)
			m.refreshUnit(e, t.Seat)
		}
	}
}

// seasonTicketNumber returns the number of a ticket of an order in a season. It never changes.
func (s *state) seasonTicketNumber(order orderSlot, index int) uint32 {
	e := s.dateOf(order)
	position, _ := slices.BinarySearch(e.orders, order)
	return e.season.firstTicketOf(uint32(position)) + uint32(index)
}

func (r *season) firstTicketOf(position uint32) uint32 {
	return uint32(sort.Search(r.tickets.Len(), func(i int) bool { return r.tickets.At(uint32(i)).Order >= position }))
}

// seasonTicketAt is the inverse of seasonTicketNumber.
func (s *state) seasonTicketAt(e *event, number uint32) (_ orderSlot, index int) {
	position := e.season.tickets.At(number).Order
	return e.orders[position], int(number - e.season.firstTicketOf(position))
}

// covered returns the games that a ticket was sold for or has got since. An add-on has none.
func (r *season) covered(number uint32) holdfast.GameSet {
	if terms := r.tickets.At(number).Terms; terms != 0 {
		return r.terms[terms-1].Games
	}
	return holdfast.GameSet{}
}

// admits returns the covered games that are not detached. ticketStatus says whether the ticket is valid.
func (r *season) admits(number uint32) holdfast.GameSet {
	return r.covered(number).Minus(r.tickets.At(number).Detached)
}

// split divides an amount of a ticket that is no add-on over its games, by holdfast.GameIndex. tier is the ticket's. The parts
// add up to the amount, and never change.
func (r *season) split(number uint32, tier holdfast.TierIndex, amountMinor int64, currency holdfast.Currency) []int64 {
	weights := make([]int64, len(r.Games))
	if r.tickets.At(number).Terms == 0 {
		return weights
	}
	terms := &r.terms[r.tickets.At(number).Terms-1]
	even := make([]int64, len(r.Games))
	for g, weight := range terms.weightsOf(tier) {
		if terms.Games.Has(holdfast.GameIndex(g)) {
			weights[g] = weight
			even[g] = 1
		}
	}
	if slices.Max(weights) == 0 { // its games are free, but it can have fees
		weights = even
	}
	return eventspec.SplitOverGames(amountMinor, weights, currency)
}

// canDetach reports whether a season ticket has its seat in a game, and no ticket of its own for that.
func (m *Machine) canDetach(order orderSlot, index int, link *gameLink) bool {
	s := &m.state
	r := s.events[link.season].season
	number := s.seasonTicketNumber(order, index)
	seat := s.tickets.At(s.ticketSlot(s.orders.At(order), index)).Seat
	if r.unit(seat).Ticket != number+1 || !r.admits(number).Has(link.index) || s.events[link.season].isCancelled() {
		return false
	}
	_, isMarked := s.findMark(link, seat, holdfast.Sold)
	return isMarked && !s.hasEnteredGame(order, index, link)
}

// detachGame takes a game from a season ticket, which canDetach must allow. It returns the ticket's unit in that game, which
// is now available. The caller must give it to a hold in the same command.
func (m *Machine) detachGame(order orderSlot, index int, link *gameLink) holdfast.SeatIndex {
	s := &m.state
	t := s.events[link.season].season.tickets.Edit(s.seasonTicketNumber(order, index))
	t.Detached = t.Detached.With(link.index)
	unit, _ := s.findMark(link, s.tickets.At(s.ticketSlot(s.orders.At(order), index)).Seat, holdfast.Sold)
	m.setMark(s.events[link.game], unit, holdfast.Available)
	m.orderChanged(order)
	return unit
}

// seasonTicketView returns holdfast.Ticket.Season for a ticket of an order in a season.
func (s *state) seasonTicketView(o *orderRecord, index int, t *ticketRecord) *holdfast.SeasonTicket {
	if t.AddOn {
		return nil
	}
	e := s.eventOf(o)
	number := s.seasonTicketNumber(s.slotOf(o), index)
	return &holdfast.SeasonTicket{Number: number, Games: e.season.covered(number), Detached: e.season.tickets.At(number).Detached,
		SharesMinor: e.season.split(number, t.Tier, t.PriceMinor-t.DiscountMinor, e.spec.Currency)}
}

// addSeasonsToView adds the seasons of a game, or the games of a season and the prices of a latecomer.
func (s *state) addSeasonsToView(e *event, v *view.Event) {
	for _, link := range e.seasons {
		v.Seasons = append(v.Seasons, view.GameOf{EventRef: s.events[link.season].ref(), Game: link.index})
	}
	r := e.season
	if r == nil {
		v.SeasonSeats = e.units.MarkCounts().Public()
		return
	}
	for _, link := range r.links {
		game := s.events[link.game]
		listed := view.NewGame(game.ref(), game.spec, e.spec)
		listed.Open = r.Open.Has(link.index)
		v.Games = append(v.Games, listed)
	}
	for i := 0; i < len(v.Prices) && r.sellsSeats(); i++ {
		v.Prices[i] = r.current.price(holdfast.TierIndex(i/e.spec.PriceTypes()), v.Prices[i], e.spec.Currency)
	}
}
