package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file implements the reference model's events and seats, and the commands with which an organizer changes them.

type modelEvent struct {
	paymentLinks   []*modelPaymentLink // with the bank transfers, oldest first
	hadImportDraft bool                // which keeps its show on the shard; the model does not know for how long

	id           holdfast.EventID
	overrides    *eventspec.Date // nil unless it follows record
	record       modelRecord
	shard        *model  // where it is or, during a migration, where it last was
	parcel       *parcel // of its latest migration
	spec         eventspec.Spec
	version      uint32 // counts the changes of spec
	sale         holdfast.SaleState
	receipts     int // in the series of receiptEpoch
	receiptEpoch holdfast.RestoreEpoch
	units        []modelUnit
	rows         [][]*modelRow // by section and row

	holdsOf       map[holdfast.BuyerID][]*modelHold // each buyer's open holds and orders, oldest first
	coolDownUntil map[holdfast.BuyerID]holdfast.Clock
	orders        []*modelHold    // in the order of sale
	paidWith      map[string]bool // the ids of the orders' payments
	payments      []*modelPayment
	effects       []*modelEffect
	scans         []*modelScan // in the order of arrival
	emptiedMs     int64        // when a postponement last sent the guests home

	phase    int                        // index of the phase that is open, or else of the next one
	soldAs   []holdfast.AllocationIndex // cached result of model.computeSoldAs
	codes    map[holdfast.AccessCode]holdfast.CodeTerms
	codeList []holdfast.AccessCode // in the order of creation

	over          bool
	saleAtEnd     holdfast.SaleState
	postponements []modelPostponement
	decisions     map[holdfast.Group]holdfast.Decision
	decidedMs     map[holdfast.Group]int64
	retainedBans  map[holdfast.Group]bool             // the decisions that have outlasted an erasure
	toSweep       map[holdfast.NotificationReason]int // how many of the first orders a cancellation or a ban has yet to refund
	pool          []string                            // unused external codes
	setAside      []string                            // the pool at a restore
	cancelText    string
	cancelledMs   int64
	allocated     map[seatName]string // the seats that Allocate has put into an allocation
	removedBlocks map[seatName]int    // seats that were blocked when a description removed them
}

// modelRow is a row of seats, or all units of a general-admission section.
type modelRow struct {
	units []holdfast.SeatIndex
	taken int // how many of the units are not available
}

// modelUnit is one thing that can be sold: a seat, a general-admission ticket, or an add-on such as parking.
type modelUnit struct {
	section, row, position int // in general admission, row is 0 and position counts the section's units
	tier                   holdfast.TierIndex
	specAllocation         holdfast.AllocationIndex // the allocation that the event's spec assigns to the unit
	allocation             holdfast.AllocationIndex // the allocation that it is sold in now; see computeSoldAs
	access                 eventspec.SeatAccess
	state                  holdfast.SeatState
	hold                   *modelHold // the hold or order that has the unit, or nil
}

func (m *model) createEvent(c *command.PutEvent) holdfast.Outcome {
	switch {
	case c.Event == 0 || c.ExpectedVersion != 0:
		return holdfast.EventUnknown
	case len(c.Spec.Removed) > 0:
		return holdfast.EventConflict
	case len(m.events) >= m.limits.EventsInMemoryMax:
		return holdfast.EventsFull
	}
	e := &modelEvent{
		id:            c.Event,
		phase:         phaseAt(&c.Spec, m.wallMs),
		holdsOf:       map[holdfast.BuyerID][]*modelHold{},
		coolDownUntil: map[holdfast.BuyerID]holdfast.Clock{},
		paidWith:      map[string]bool{},
		codes:         map[holdfast.AccessCode]holdfast.CodeTerms{},
		decisions:     map[holdfast.Group]holdfast.Decision{},
		decidedMs:     map[holdfast.Group]int64{},
		retainedBans:  map[holdfast.Group]bool{},
		toSweep:       map[holdfast.NotificationReason]int{},
		allocated:     map[seatName]string{},
		removedBlocks: map[seatName]int{},
	}
	spec := m.withIDs(&modelEvent{spec: c.Spec.AsNew()}, c.Spec, nil)
	m.addEvent(e)
	e.setSpec(spec)
	e.spec.Postponed = (eventspec.Postponement{})
	if e.spec.Status != eventspec.StatusUnset {
		e.spec.Status = eventspec.StatusDraft
	}
	m.specChanged(e)
	return holdfast.OK
}

func (m *model) addEvent(e *modelEvent) {
	m.events[e.id] = e
	m.arrived = append(m.arrived, e)
	e.shard = m
}

// specChanged gives the event a new version, and follows its new description.
func (m *model) specChanged(e *modelEvent) {
	e.version++
	m.updateAllocations(e)
	m.applySchedule(e)
}

func (m *model) setSale(e *modelEvent, c *command.SetSale) holdfast.Outcome {
	switch {
	case e.over && c.State == holdfast.SaleClosed:
		e.saleAtEnd = holdfast.SaleClosed
		return holdfast.OK
	case m.isOver(e) && c.State != holdfast.SaleClosed:
		return holdfast.EventClosed
	case c.State == e.sale:
		return holdfast.OK
	case e.sale == holdfast.SaleClosed:
		return holdfast.EventClosed
	case e.sale == holdfast.SaleDraft && c.State == holdfast.SalePaused:
		return holdfast.EventNotOpen
	case c.State == holdfast.SaleOpen && !m.inPhase(e) && e.sale == holdfast.SaleDraft:
		return e.saleRefusal()
	case c.State == holdfast.SaleOpen && !m.inPhase(e):
		m.changeSale(e, holdfast.SaleDraft)
		return holdfast.OK
	}
	m.changeSale(e, c.State)
	m.followEnd(e)
	return holdfast.OK
}

func (m *model) block(e *modelEvent, c *command.Block) holdfast.Outcome {
	if !e.hasUnits(c.Seats) {
		return holdfast.SelectionInvalid
	}
	if c.Unblock && !e.mayUnblock(c.Seats) {
		return holdfast.SelectionInvalid
	}
	if len(e.takenOf(c.Seats)) > 0 {
		return holdfast.SeatTaken
	}
	to := holdfast.Blocked
	if c.Unblock {
		to = holdfast.Available
	}
	e.setUnits(c.Seats, nil, to)
	return holdfast.OK
}

// setSpec replaces the event's spec. Seats that the new spec adds are numbered after the existing ones.
func (e *modelEvent) setSpec(spec eventspec.Spec) {
	e.spec = spec
	add := func(section, row, count int) {
		if row == len(e.rows[section]) {
			e.rows[section] = append(e.rows[section], &modelRow{})
		}
		for r := e.rows[section][row]; len(r.units) < count; {
			r.units = append(r.units, holdfast.SeatIndex(len(e.units)))
			e.units = append(e.units, modelUnit{section: section, row: row, position: len(r.units) - 1})
		}
	}
	for s, section := range spec.Sections {
		if s == len(e.rows) {
			e.rows = append(e.rows, nil)
		}
		add(s, 0, int(section.Capacity))
		for r, row := range section.Rows {
			add(s, r, int(row.Seats))
		}
	}
	for u := range e.units {
		e.units[u].tier = tierIn(&spec, e.units[u])
		e.units[u].specAllocation = allocationIn(&spec, e.units[u])
		e.units[u].access = accessIn(&spec, e.units[u])
	}
}

func accessIn(spec *eventspec.Spec, at modelUnit) eventspec.SeatAccess {
	if rows := spec.Sections[at.section].Rows; len(rows) > 0 && len(rows[at.row].Runs) > 0 {
		return rows[at.row].SeatList()[at.position].Access
	}
	return eventspec.OrdinarySeat
}

func (e *modelEvent) hasUnits(units []holdfast.SeatIndex) bool {
	return !slices.ContainsFunc(units, func(u holdfast.SeatIndex) bool { return int(u) >= len(e.units) })
}

// unitsWhere returns the units for which matches is true.
func (e *modelEvent) unitsWhere(matches func(holdfast.SeatIndex) bool) (units []holdfast.SeatIndex) {
	for u := range holdfast.SeatIndex(len(e.units)) {
		if matches(u) {
			units = append(units, u)
		}
	}
	return units
}

// states returns the state of each unit.
func (e *modelEvent) states() []holdfast.SeatState {
	states := make([]holdfast.SeatState, len(e.units))
	for u := range states {
		states[u] = e.units[u].state
	}
	return states
}

// tierIn looks up the price tier of a seat in the event's spec.
func tierIn(spec *eventspec.Spec, at modelUnit) holdfast.TierIndex {
	section := spec.Sections[at.section]
	if len(section.Rows) > 0 && section.Rows[at.row].Tier.IsSet() {
		return section.Rows[at.row].Tier.Index()
	}
	return section.Tier.Index()
}

func allocationIn(spec *eventspec.Spec, at modelUnit) holdfast.AllocationIndex {
	for i, a := range spec.Allocations {
		for _, span := range a.Spans {
			if int(span.Section) == at.section && int(span.Row) == at.row && int(span.First) <= at.position &&
				at.position <= int(span.Last) {
				return holdfast.AllocationIndex(i + 1)
			}
		}
	}
	return holdfast.Public
}

func (e *modelEvent) isGeneralAdmission(u holdfast.SeatIndex) bool {
	return len(e.spec.Sections[e.units[u].section].Rows) == 0
}

// setUnits sets the units' state, and the hold that owns them.
func (e *modelEvent) setUnits(units []holdfast.SeatIndex, h *modelHold, state holdfast.SeatState) {
	for _, u := range units {
		at := &e.units[u]
		before := at.state
		at.state = state
		at.hold = h
		if before == state {
			continue
		}
		row := e.rows[at.section][at.row]
		switch {
		case before == holdfast.Available:
			row.taken++
		case state == holdfast.Available:
			row.taken--
		}
	}
}

// takenOf filters the given seats, and returns those that belong to a hold or order.
func (e *modelEvent) takenOf(units []holdfast.SeatIndex) []holdfast.SeatIndex {
	return slices.DeleteFunc(slices.Clone(units), func(u holdfast.SeatIndex) bool { return e.units[u].hold == nil })
}

// mayUnblock reports whether as many seats as are removed would stay blocked.
func (e *modelEvent) mayUnblock(seats []holdfast.SeatIndex) bool {
	staysBlocked := func(u holdfast.SeatIndex) bool {
		return e.units[u].state == holdfast.Blocked && !slices.Contains(seats, u)
	}
	for _, r := range e.spec.Removed {
		if count := len(filter(e.row(int(r.Section), int(r.Row)), staysBlocked)); count < int(r.Units) {
			return false
		}
	}
	return true
}
