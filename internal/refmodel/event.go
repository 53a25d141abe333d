package refmodel

import (
	"bytes"
	"reflect"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// This file implements the reference model's events and seats, and the commands with which an organizer changes them.

type modelEvent struct {
	id               holdfast.EventID
	spec             eventspec.Spec
	version          uint32            // counts the changes of spec
	revision         holdfast.Revision // counts the changes that watchers are told about
	sale             holdfast.SaleState
	units            []modelUnit
	rows             [][]*modelRow                     // by section and row
	holdsOf          map[holdfast.BuyerID][]*modelHold // each buyer's open holds and orders, oldest first
	coolDownUntil    map[holdfast.BuyerID]holdfast.Clock
	queue            *modelQueue                // nil until the queue is opened
	waitlistCheckDue bool                       // seats may have become available since offerWaitlist last ran
	phase            int                        // index of the phase that is open, or else of the next one
	soldAs           []holdfast.AllocationIndex // cached result of model.computeSoldAs
	codes            map[holdfast.AccessCode]holdfast.CodeTerms
}

// modelRow is a row of seats, or all places of a general-admission section.
type modelRow struct {
	units []holdfast.SeatIndex
	taken int // how many of the units are not free
}

// modelUnit is one thing that can be sold: a seat, a general-admission place, or an extra such as parking.
type modelUnit struct {
	section, row, position int // in general admission, row is 0 and position counts the section's units
	tier                   holdfast.TierIndex
	specAllocation         holdfast.AllocationIndex // the allocation that the event's spec assigns to the unit
	allocation             holdfast.AllocationIndex // the allocation that it is sold in now; see computeSoldAs
	state                  holdfast.SeatState
	hold                   *modelHold // the hold or order that has the unit, or nil
}

func (m *model) putEvent(e *modelEvent, c *command.PutEvent) holdfast.Outcome {
	spec := c.Spec
	switch {
	case e == nil && (c.Event == 0 || c.ExpectedVersion != 0):
		return holdfast.EventUnknown
	case e == nil && len(m.events) == holdfast.EventsPerShardMax:
		return holdfast.EventsFull
	case e == nil:
		e = &modelEvent{id: c.Event, coolDownUntil: map[holdfast.BuyerID]holdfast.Clock{}, codes: map[holdfast.AccessCode]holdfast.CodeTerms{}}
		e.holdsOf = map[holdfast.BuyerID][]*modelHold{}
		e.phase = phaseAt(&spec, m.wallMs)
		m.events[c.Event] = e
	case bytes.Equal(spec.Append(nil), e.spec.Append(nil)):
		return holdfast.OK
	case c.ExpectedVersion != e.version:
		return holdfast.EventChanged
	case !compatible(&e.spec, &spec) || e.queue != nil && !m.keepsDrawRules(e, &spec) || len(e.codes) > 0 && !keepsIndexes(&e.spec, &spec):
		return holdfast.EventConflict
	}
	e.waitlistCheckDue = true
	e.version++
	e.revision++
	e.setSpec(spec)
	m.updateAllocations(e)
	prices := e.normalPrices()
	for _, h := range m.holds { // add the prices of new tiers and price types to existing holds
		if h.event == e {
			for at, price := range prices {
				if _, had := h.prices[at]; !had {
					h.prices[at] = price
				}
			}
		}
	}
	m.applySchedule(e)
	return holdfast.OK
}

func (m *model) setSale(e *modelEvent, c *command.SetSale) holdfast.Outcome {
	switch {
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
	return holdfast.OK
}

func (m *model) block(e *modelEvent, c *command.Block) holdfast.Outcome {
	for _, u := range c.Seats {
		if int(u) >= len(e.units) {
			return holdfast.SelectionInvalid
		}
	}
	if len(e.takenOf(c.Seats)) > 0 {
		return holdfast.SeatTaken
	}
	to := holdfast.Blocked
	if c.Unblock {
		to = holdfast.Free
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
		e.units[u].tier, e.units[u].specAllocation = tierIn(&spec, e.units[u]), allocationIn(&spec, e.units[u])
	}
}

// compatible reports whether the event spec old may be replaced by new. Title, prices, rules and allocations may
// change. Tiers, sections, rows and general-admission places may be added. Nothing else may change.
func compatible(old, new *eventspec.Spec) bool {
	if new.Name != old.Name || new.Currency != old.Currency || len(new.Tiers) < len(old.Tiers) || len(new.Sections) < len(old.Sections) {
		return false
	}
	for i, t := range old.Tiers {
		if new.Tiers[i].Name != t.Name {
			return false
		}
	}
	for i, t := range old.Prices.Types {
		if i >= len(new.Prices.Types) || new.Prices.Types[i].Name != t.Name {
			return false
		}
	}
	for i, o := range old.Sections {
		n := new.Sections[i]
		if n.Name != o.Name || n.Tier != o.Tier || (o.Capacity == 0) != (n.Capacity == 0) || n.Capacity < o.Capacity || len(n.Rows) < len(o.Rows) {
			return false
		}
		for j, row := range o.Rows {
			if !reflect.DeepEqual(n.Rows[j], row) {
				return false
			}
		}
	}
	return true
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
			if int(span.Section) == at.section && int(span.Row) == at.row && int(span.First) <= at.position && at.position <= int(span.Last) {
				return holdfast.AllocationIndex(i + 1)
			}
		}
	}
	return holdfast.Public
}

func (e *modelEvent) isGeneralAdmission(u holdfast.SeatIndex) bool {
	return len(e.spec.Sections[e.units[u].section].Rows) == 0
}

// setUnits sets the units' state, and the hold that owns them. The event's revision increases by one for each unit
// whose state changes.
func (e *modelEvent) setUnits(units []holdfast.SeatIndex, h *modelHold, state holdfast.SeatState) {
	for _, u := range units {
		at := &e.units[u]
		if at.state != state {
			e.revision++
			switch row := e.rows[at.section][at.row]; {
			case at.state == holdfast.Free:
				row.taken++
			case state == holdfast.Free:
				row.taken--
				e.waitlistCheckDue = true
			}
		}
		at.state, at.hold = state, h
	}
}

// takenOf filters the given seats, and returns those that belong to a hold or order.
func (e *modelEvent) takenOf(units []holdfast.SeatIndex) []holdfast.SeatIndex {
	return slices.DeleteFunc(slices.Clone(units), func(u holdfast.SeatIndex) bool { return e.units[u].hold == nil })
}
