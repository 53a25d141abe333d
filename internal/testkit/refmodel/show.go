package refmodel

// This file has the rules for the dates of a show: see "Shows" in docs/reference/rules.md.

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func sameShow(a, b *modelEvent) bool {
	return a == b || !a.isDeleted() && !b.isDeleted() && a.spec.Organization == b.spec.Organization &&
		cmp.Or(a.spec.Details.Show, a.spec.Name) == cmp.Or(b.spec.Details.Show, b.spec.Name)
}

// datesOf returns the dates of the event's show, with the event itself.
func (m *model) datesOf(e *modelEvent) []*modelEvent {
	if cold := m.cold[e.id]; cold != nil {
		return slices.Clone(cold.parcel.dates)
	}
	return filter(m.arrived, func(other *modelEvent) bool { return sameShow(e, other) })
}

// holdsInShow returns the holds and orders of all dates.
func (m *model) holdsInShow(e *modelEvent) (all []*modelHold) {
	for _, date := range m.datesOf(e) {
		all = append(all, m.holdsIn(date)...)
	}
	return all
}

// ticketsInShow is ticketCount for all dates.
func (m *model) ticketsInShow(e *modelEvent, buyer holdfast.BuyerID) (n int) {
	for _, date := range m.datesOf(e) {
		n += m.ticketCount(date, buyer)
	}
	return n
}

// refundResalesOfShow is refundResales for all dates, because a refund can concern another date. e may be nil.
func (m *model) refundResalesOfShow(e *modelEvent) {
	if e != nil {
		for _, date := range m.datesOf(e) {
			m.refundResales(date)
		}
	}
}

// modelRecord is what the dates of a show share. The model does not know shows whose next record lacks something to which
// the overrides of an unlisted date refer.
type modelRecord struct {
	version uint32
	spec    eventspec.Spec
	classes []eventspec.PriceClass
}

// record returns the newest record that a date of the event's show has in memory. Its version is 0 if there is none.
func (m *model) record(e *modelEvent) (newest modelRecord) {
	for _, date := range m.datesOf(e) {
		if date.overrides != nil && date.record.version > newest.version {
			newest = date.record
		}
	}
	return newest
}

func (m *model) setRecord(e *modelEvent, r modelRecord) {
	for _, date := range m.datesOf(e) {
		date.record = r
	}
}

// touchRecord gives the record a new version, if the event follows it.
func (m *model) touchRecord(e *modelEvent) {
	if e.overrides != nil {
		r := m.record(e)
		r.version++
		m.setRecord(e, r)
	}
}

// putShow changes all listed dates or none: see "Shows" in docs/reference/rules.md.
func (m *model) putShow(e *modelEvent, c *command.PutShow) holdfast.Outcome {
	for _, listed := range c.Events {
		if !slices.Contains(m.datesOf(e), m.events[listed.Event]) {
			return holdfast.EventUnknown
		}
	}
	old := m.record(e)
	if c.Show.Spec.ShowKey() != e.spec.ShowKey() || len(c.Events) == 0 && old.version == 0 {
		return holdfast.EventConflict
	}
	var current *eventspec.Spec
	if old.version != 0 {
		current = &old.spec
	}
	c = new(*c)
	c.Show.Spec = m.withIDs(e, c.Show.Spec, current)
	same := old.version != 0 && eventspec.SameShared(old.spec, c.Show.Spec) && slices.EqualFunc(old.classes, c.Show.Classes, eventspec.Equal)
	var changes []func()
	refusal := holdfast.OK
	for i, put := range c.ForEachDate() {
		date := m.events[put.Event]
		d := c.Show.Dates[i]
		overrides := &eventspec.Date{Venue: d.Venue, TimeZone: d.TimeZone, Class: d.Class, Prices: d.Prices, Tax: d.Tax, DoorStaff: d.DoorStaff,
			Title: d.Title, Image: d.Image, Description: d.Description}
		change, outcome := m.planUpdate(date, put)
		same = same && change == nil && outcome == holdfast.OK && eventspec.Equal(date.overrides, overrides)
		if refusal == holdfast.OK {
			refusal = outcome
		}
		changes = append(changes, func() { date.overrides = overrides })
		if change != nil {
			changes = append(changes, change)
		}
	}
	switch {
	case same:
		return holdfast.OK
	case c.ExpectedVersion != old.version:
		return holdfast.EventChanged
	case refusal != holdfast.OK:
		return refusal
	}
	m.setRecord(e, modelRecord{max(old.version, e.version) + 1, c.Show.Spec, c.Show.Classes})
	for _, change := range changes {
		change()
	}
	return holdfast.OK
}
