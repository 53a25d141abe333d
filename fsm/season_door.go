package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file lets season tickets into their games. A game stores their scans among its own, so all rules of ticket_checkin.go
// apply to each game by itself. The season ticket never counts as used.

// seasonScans has, for each ticket of one season, what ticketRecord.LastScan is for a game's own tickets.
type seasonScans struct {
	season holdfast.EventID
	last   container.Array[scanSlot] // by the ticket's number in the season; it ends after the last one that was scanned
}

func freezeSeasonScans(all []seasonScans, pin *container.Pin) []seasonScans {
	frozen := slices.Clone(all)
	for i := range all {
		frozen[i].last = container.FreezeArray(&all[i].last, pin)
	}
	return frozen
}

func (e *event) lastSeasonScan(season holdfast.EventID, number uint32) scanSlot {
	for i := range e.seasonScans {
		if scans := &e.seasonScans[i]; scans.season == season && int(number) < scans.last.Len() {
			return *scans.last.At(number)
		}
	}
	return 0
}

func (e *event) editLastSeasonScan(season holdfast.EventID, number uint32) *scanSlot {
	at := slices.IndexFunc(e.seasonScans, func(scans seasonScans) bool { return scans.season == season })
	if at < 0 {
		at = len(e.seasonScans)
		e.seasonScans = append(e.seasonScans, seasonScans{season: season})
	}
	last := &e.seasonScans[at].last
	if int(number) >= last.Len() {
		last.Grow(int(number) + 1)
	}
	return last.Edit(number)
}

// seasonsAtDoor returns the seasons whose tickets the event's door knows. A draft has none: it can be deleted, and then leaves
// its show, so its scans must not refer to another event's tickets.
func (e *event) seasonsAtDoor() []*gameLink {
	if e.spec.Status == eventspec.StatusDraft {
		return nil
	}
	return e.seasons
}

// linkAtDoor returns the one of seasonsAtDoor that leads to a season, or nil.
func (s *state) linkAtDoor(game *event, season holdfast.EventID) *gameLink {
	for _, link := range game.seasonsAtDoor() {
		if s.events[link.season].id == season {
			return link
		}
	}
	return nil
}

func (s *state) seasonGuest(link *gameLink, order orderSlot, index int) guest {
	return guest{order: order, index: index, slot: s.ticketSlot(s.orders.At(order), index), link: link,
		seasonNumber: s.seasonTicketNumber(order, index)}
}

// covers reports whether a season ticket was sold with the game, and admits whether it still has it. A season's add-on is
// for all games.
func (s *state) covers(g *guest) bool {
	return s.tickets.At(g.slot).AddOn || s.events[g.link.season].season.covered(g.seasonNumber).Has(g.link.index)
}

func (s *state) admits(g *guest) bool {
	return s.tickets.At(g.slot).AddOn || s.events[g.link.season].season.admits(g.seasonNumber).Has(g.link.index)
}

// hasEnteredGame reports whether a ticket of a season's order was used at one of its games.
func (s *state) hasEnteredGame(order orderSlot, index int, link *gameLink) bool {
	last := s.events[link.game].lastSeasonScan(s.events[link.season].id, s.seasonTicketNumber(order, index))
	return s.events[link.game].wasUsed(&ticketRecord{LastScan: last})
}

// recordAtGame returns a copy of a season ticket with the game's numbers for its seat, tier and price type, and with its scans
// there.
func (s *state) recordAtGame(game *event, g *guest) *ticketRecord {
	season := s.events[g.link.season]
	t := *s.tickets.At(g.slot)
	seat, isNumbered := g.link.inGame(t.Seat)
	if !isNumbered {
		seat = g.link.firstUnitInGame(season.units.Section(t.Seat))
	}
	t.Seat = seat
	t.Tier = game.units.Tier(t.Seat)
	if types := season.spec.Prices.Types; int(t.Type) < len(types) {
		t.Type = holdfast.PriceTypeIndex(max(eventspec.IndexOfID(game.spec.Prices.Types, types[t.Type].ID), 0))
	}
	t.LastScan = game.lastSeasonScan(season.id, g.seasonNumber)
	return &t
}

// firstUnitInGame returns a unit of the game that stands for any place in one of the season's sections.
func (l *gameLink) firstUnitInGame(section holdfast.SectionIndex) holdfast.SeatIndex {
	return l.firstUnits[l.sectionInGame(section)]
}

func firstUnitsOfSections(layout *eventspec.Layout) map[holdfast.SectionIndex]holdfast.SeatIndex {
	first := map[holdfast.SectionIndex]holdfast.SeatIndex{}
	for r := range layout.Ranges() {
		if _, isKnown := first[r.At.Section]; !isKnown {
			first[r.At.Section] = r.First
		}
	}
	return first
}

// showAtGame turns the view of a season ticket into what a game's door sees.
func (s *state) showAtGame(game *event, g *guest, v *holdfast.Ticket) {
	t := s.recordAtGame(game, g)
	v.Seat = t.Seat
	v.Tier = t.Tier
	v.Type = t.Type
	v.Status = s.statusAtGame(game, g, v.Status)
	game.addScansToView(t, v, s.wallMs)
}

// statusAtGame returns the status at a game of a ticket that has the given one in its season.
func (s *state) statusAtGame(game *event, g *guest, status holdfast.TicketStatus) holdfast.TicketStatus {
	switch {
	case !s.covers(g):
		return holdfast.TicketNotCovered
	case !s.admits(g):
		return holdfast.TicketDetached
	case status == holdfast.TicketValid && game.isCancelled():
		return holdfast.TicketEventCancelled
	}
	return status
}

// statusForAttendance is statusAtGame, but a ticket that was valid at the game's start stays so. What happens to it later in
// the season must not change the no-shows of a past game.
func (s *state) statusForAttendance(game *event, g *guest, status holdfast.TicketStatus) holdfast.TicketStatus {
	if startsMs := game.spec.Details.Starts.UnixMs; status != holdfast.TicketValid && startsMs <= s.wallMs {
		if _, wasValid := s.ticketAsOf(s.orders.At(g.order), g.index, startsMs); wasValid {
			status = holdfast.TicketValid
		}
	}
	return s.statusAtGame(game, g, status)
}

// ordersToRead returns the event whose orders a read asks for, and the function that shows one: see query.Range.Season. The event
// is nil if there is none.
func (sv *StateView) ordersToRead(id, season holdfast.EventID) (*event, func(orderSlot) holdfast.Order) {
	s := &sv.state
	game := sv.event(id)
	if game == nil || season == 0 {
		return game, s.orderView
	}
	link := s.linkAtDoor(game, season)
	if link == nil {
		return nil, nil
	}
	return s.events[link.season], func(order orderSlot) holdfast.Order {
		v := s.orderView(order)
		v.EventVersion = game.version
		for index := range v.Tickets {
			s.showAtGame(game, new(s.seasonGuest(link, order, index)), &v.Tickets[index])
		}
		return v
	}
}

// isRecordedAs reports whether the shard would record a scan of a season ticket with the ticket that x has.
func (m *Machine) isRecordedAs(game *event, scanned holdfast.TicketRef, x *scanRecord) bool {
	if x.OfSeasonTicket != 0 && scanned.Event == 0 {
		scanned.Event = x.Ticket.Event
		return scanned == x.Ticket
	}
	return false
}
