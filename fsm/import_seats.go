package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file finds the seats of imported tickets. An import takes no seat that is promised to someone else. A seat that a ticket
// gives up stays blocked until the job ends, so that a later line can have it before the waitlist does. Then it goes back to where
// it came from: to its allocation, or to the blocked seats. A public seat goes to the seller's share, if there is one.

// dateRun is the part of an importRun that is for one date.
type dateRun struct {
	*importDate
	m *Machine
	e *event
	// isUndoing says that a line without a seat names the very place that its ticket had.
	isUndoing bool

	// These are made when they are first needed.
	keptPlaces map[placeKind][]holdfast.SeatIndex // those of Kept that have no seat, and that no line has claimed
	layout     *eventspec.Layout
	removed    map[eventspec.SeatLocation]int
}

// placeKind is the same for standing places, or add-ons, that can stand in for each other.
type placeKind struct {
	section    holdfast.SectionIndex
	allocation holdfast.AllocationIndex
}

// counts returns the figures of the current work.
func (d *dateRun) counts() *query.ImportedDate {
	if d.isUndoing {
		return &d.UndoCounts
	}
	return &d.Counts
}

func (d *dateRun) seatLayout() *eventspec.Layout {
	if d.layout == nil {
		d.layout = d.e.units.Layout(d.e.spec)
		d.removed = d.e.spec.RemovedUnits()
	}
	return d.layout
}

func (d *dateRun) kindOf(unit holdfast.SeatIndex, allocation holdfast.AllocationIndex) placeKind {
	if d.e.units.IsAddOn(unit) {
		allocation = holdfast.Public
	}
	return placeKind{d.e.units.Section(unit), allocation}
}

func (d *dateRun) isGeneral(unit holdfast.SeatIndex) bool {
	return d.e.spec.Sections[d.e.units.Section(unit)].General()
}

// fits reports whether the date has the seat or the section of a line.
func (d *dateRun) fits(line *command.ImportLine) bool {
	return int(line.Seat) < d.e.units.Len() && line.AnyInSection == d.isGeneral(line.Seat)
}

// isSeatOf returns a function that reports whether a unit is what a line wants.
func (d *dateRun) isSeatOf(line *command.ImportLine) func(holdfast.SeatIndex) bool {
	return func(unit holdfast.SeatIndex) bool {
		return unit == line.Seat || line.AnyInSection && d.fits(line) && d.e.units.Section(unit) == d.e.units.Section(line.Seat)
	}
}

// gate says whether the date gives out seats to an import.
func (d *dateRun) gate() query.ImportRefusal {
	switch d.m.checkImportGate(d.e) {
	case holdfast.OK:
		return 0
	case holdfast.SeatingPlanSealed:
		return query.ImportPlanSealed
	}
	return query.ImportDateClosed
}

func (d *dateRun) isReturned(unit holdfast.SeatIndex) bool {
	return d.m.resales[resaleSeat{d.e.index, unit}] != 0
}

// reserve blocks the numbered seat of a line, if that is available.
func (d *dateRun) reserve(line *command.ImportLine) {
	if d.fits(line) && !line.AnyInSection && d.e.units.State(line.Seat) == holdfast.Available && !d.isReturned(line.Seat) && d.gate() == 0 {
		d.keep(line.Seat)
	}
}

// keep blocks an available unit until the job ends.
func (d *dateRun) keep(unit holdfast.SeatIndex) {
	d.m.transitionUnit(d.e, unit, holdfast.Available, holdfast.Blocked, 0)
	d.Kept.add(uint32(unit))
}

func (d *dateRun) release(unit holdfast.SeatIndex) {
	if int(unit) < d.e.units.Len() && d.e.units.OwnState(unit) == holdfast.Blocked && d.mayUnblock(unit) {
		d.m.transitionUnit(d.e, unit, holdfast.Blocked, holdfast.Available, 0)
	}
}

// mayUnblock is false for a unit that is blocked because the description has removed it.
func (d *dateRun) mayUnblock(unit holdfast.SeatIndex) bool {
	if len(d.e.spec.Removed) == 0 {
		return true
	}
	if key := d.seatLayout().RemovalKey(unit); d.removed[key] == 0 {
		return true
	}
	return d.isGeneral(unit) && d.e.units.CanUnblock(d.e.spec, []holdfast.SeatIndex{unit})
}

// claim returns the unit for a line that fits. The caller must take it. with has the units that its order has claimed already, and
// givenUp the one that its ticket has now, if any.
func (d *dateRun) claim(line *command.ImportLine, with, givenUp []holdfast.SeatIndex) (holdfast.SeatIndex, query.ImportRefusal) {
	if refusal := d.gate(); refusal != 0 {
		return 0, refusal
	}
	unit := line.Seat
	if line.AnyInSection {
		var found bool
		if unit, found = d.findPlace(line); !found {
			return 0, query.ImportSoldOut
		}
	}
	if refusal := d.obstacleOn(unit); refusal != 0 {
		return 0, refusal
	}
	if slices.Contains(with, unit) {
		return 0, query.ImportSeatSold
	}
	if !d.m.fitsGames(d.e, append(slices.Clip(with), unit)) {
		return 0, query.ImportSeatSold
	}
	if d.e.units.CheckDays(append(slices.Clip(with), unit), givenUp) != holdfast.OK {
		return 0, query.ImportSoldOut
	}
	if line.AnyInSection && d.e.units.State(unit) == holdfast.Available {
		d.keep(unit) // so that the search for the order's next ticket finds another
	}
	return unit, 0
}

// obstacleOn says who has a unit, or was promised it.
func (d *dateRun) obstacleOn(unit holdfast.SeatIndex) query.ImportRefusal {
	s := &d.m.state
	switch state := d.e.units.State(unit); {
	case state == holdfast.Sold:
		return query.ImportSeatSold
	case d.isReturned(unit):
		return query.ImportSeatReturned
	case state == holdfast.Blocked && !d.mayUnblock(unit):
		return query.ImportMisfit
	case !belongsToHold(state):
		return 0
	case d.e.units.IsMarked(unit):
		return query.ImportSeatInBasket
	}
	switch h := s.holds.At(d.e.units.Owner(unit)); {
	case s.expectedOf(h) != nil:
		return query.ImportSeatInLink
	case isOffer(h.ID), h.ID.IsReservation():
		return query.ImportSeatOffered
	}
	return query.ImportSeatInBasket
}

// findPlace returns a unit of a line's section: one that another line has given up, or else an available one that no buyer has
// returned.
func (d *dateRun) findPlace(line *command.ImportLine) (_ holdfast.SeatIndex, found bool) {
	e := d.e
	if d.isUndoing && e.units.State(line.Seat) == holdfast.Available && !d.isReturned(line.Seat) {
		return line.Seat, true
	}
	allocation := d.Terms.Allocation
	if int(allocation) > len(e.spec.Allocations) {
		return 0, false
	}
	if allocation != holdfast.Public && isDue(e.spec.Allocations[allocation-1].Release.UnixMs, d.m.state.wallMs) {
		allocation = holdfast.Public
	}
	kind := d.kindOf(line.Seat, allocation)
	if places := d.places()[kind]; len(places) > 0 {
		d.keptPlaces[kind] = places[:len(places)-1]
		return places[len(places)-1], true
	}

	selection := command.SeatSelection{Kind: command.SelectGeneral, Section: kind.section}
	if e.units.IsAddOn(line.Seat) {
		selection.Kind = command.SelectAddOn
	}
	for count := uint8(1); count <= holdfast.UnitsPerHoldMax; count *= 2 {
		selection.Count = count
		if d.m.pick(e, &seating.Request{Allocation: allocation, Selections: []command.SeatSelection{selection}}) != holdfast.OK {
			break
		}
		if at := slices.IndexFunc(d.m.picker.Units, func(unit holdfast.SeatIndex) bool { return !d.isReturned(unit) }); at >= 0 {
			return d.m.picker.Units[at], true
		}
	}
	return 0, false
}

func (d *dateRun) places() map[placeKind][]holdfast.SeatIndex {
	if d.keptPlaces == nil {
		d.keptPlaces = map[placeKind][]holdfast.SeatIndex{}
		for unit := range d.Kept.all {
			d.listPlace(holdfast.SeatIndex(unit))
		}
	}
	return d.keptPlaces
}

func (d *dateRun) listPlace(unit holdfast.SeatIndex) {
	if d.keptPlaces != nil && int(unit) < d.e.units.Len() && d.isGeneral(unit) && d.e.units.OwnState(unit) == holdfast.Blocked {
		kind := d.kindOf(unit, d.e.units.Allocation(unit))
		d.keptPlaces[kind] = append(d.keptPlaces[kind], unit)
	}
}

// seatOrigin says why a seat stays off sale when the seller gives it up. An allocation needs no such record.
type seatOrigin uint8

const (
	wasBlocked seatOrigin = 1
	wasPublic  seatOrigin = 2 // although the seller has a share
)

// take makes a claimed unit available to its ticket.
func (d *dateRun) take(unit holdfast.SeatIndex) (origin seatOrigin) {
	units := &d.e.units
	isBlocked := units.OwnState(unit) == holdfast.Blocked
	switch {
	case isBlocked && !d.Kept.has(uint32(unit)):
		origin = wasBlocked
	case d.isMissingFromShare(unit):
		origin = wasPublic
	}
	d.Kept.remove(uint32(unit))
	d.ForShare.remove(uint32(unit))
	if isBlocked {
		d.m.transitionUnit(d.e, unit, holdfast.Blocked, holdfast.Available, 0)
	}
	return origin
}

// isMissingFromShare reports whether a unit is a numbered seat on public sale, although the seller has a share.
func (d *dateRun) isMissingFromShare(unit holdfast.SeatIndex) bool {
	return d.Terms.Allocation != holdfast.Public && !d.isGeneral(unit) && d.e.units.SpecAllocation(unit) == holdfast.Public
}

// giveUp blocks the unit that a ticket has just left, for good or until the job ends.
func (d *dateRun) giveUp(t *importedTicket) {
	origin := t.record.Origin
	isSellers := !t.IsReseatedHere()
	staysSellers := isSellers && !d.isUndoing
	lacksShare := origin == wasPublic && d.Terms.Allocation == holdfast.Public // an earlier file has named one
	switch {
	case d.e.units.State(t.Seat) != holdfast.Available: // it is kept for a guest who is inside
	case isSellers && origin == wasBlocked, staysSellers && lacksShare:
		d.m.transitionUnit(d.e, t.Seat, holdfast.Available, holdfast.Blocked, 0)
	default:
		d.keep(t.Seat)
		d.listPlace(t.Seat)
		if staysSellers && d.isMissingFromShare(t.Seat) {
			d.ForShare.add(uint32(t.Seat))
		}
	}
}

// enlargeShare moves the seats of ForShare to the seller's allocation. If that cannot take them, they stay blocked.
func (d *dateRun) enlargeShare() {
	var seats []holdfast.SeatIndex
	for unit := range d.ForShare.all {
		seats = append(seats, holdfast.SeatIndex(unit))
	}
	if len(seats) == 0 {
		return
	}
	// Staff can have unblocked a seat meanwhile.
	seats = slices.DeleteFunc(seats, func(unit holdfast.SeatIndex) bool {
		return int(unit) >= d.e.units.Len() || d.e.units.OwnState(unit) != holdfast.Blocked
	})
	share := d.Terms.Allocation
	if int(share) <= len(d.e.spec.Allocations) && d.m.moveToAllocation(d.e, seats, d.e.spec.AllocationName(share)) == nil {
		return
	}
	for _, unit := range seats {
		d.Kept.remove(uint32(unit))
	}
}

// vacate makes the seat of an open ticket available. The caller must call setSeat and sellSeats before the step ends.
func (d *dateRun) vacate(t *importedTicket) {
	d.m.transitionUnit(d.e, t.Seat, holdfast.Sold, holdfast.Available, d.m.state.orders.At(t.order).Hold)
}

func (d *dateRun) setSeat(t *importedTicket, unit holdfast.SeatIndex) {
	e := d.e
	ticket := d.m.state.tickets.Edit(t.slot)
	if e.daysOfSeat(ticket.Seat) != e.daysOfSeat(unit) && ticket.LastScan != 0 {
		e.Life.ScansUnderOtherDays = e.scans.Last()
	}
	ticket.Seat = unit
	ticket.Tier = e.units.Tier(unit)
}

// sellSeats gives an imported order the units of its tickets that it does not own yet. They must be available.
func (d *dateRun) sellSeats(order orderSlot) {
	m := d.m
	hold := m.state.orders.At(order).Hold
	kept := m.state.ticketsIn(order, everyTicket.without(m.state.detailsOf(m.state.orders.At(order)).Returned))
	m.assignUnits(d.e, hold, seatsOfTickets(kept))
	for _, t := range kept {
		if d.e.units.State(t.Seat) == holdfast.Held {
			d.e.units.SetPrice(t.Seat, t.Type, t.PriceMinor)
			m.transitionUnit(d.e, t.Seat, holdfast.Held, holdfast.Sold, hold)
		}
	}
	m.moveSeasonTickets(d.e, order)
	m.orderChanged(order)
}

func (t *importedTicket) mayTrade() bool {
	return !t.Ended && !t.IsReseatedHere() && !t.isAddOn && t.e.takesAllGames(t.Seat)
}

// tradeSeats tells nobody: both tickets are displaced until their own lines are executed.
func (d *dateRun) tradeSeats(a, b *importedTicket) {
	d.vacate(a)
	d.vacate(b)
	d.setSeat(a, b.Seat)
	d.setSeat(b, a.Seat)
	a.record.Origin, b.record.Origin = b.record.Origin, a.record.Origin
	for _, t := range []*importedTicket{a, b} {
		d.sellSeats(t.order)
		t.record.IsDisplaced = true
		d.e.putExternal(t.record)
	}
}
