package seating

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file translates between units and the names of their seats, by which the dates of a show are compared.

// SeatName returns the labels of a unit. spec must be that of the inventory.
func (inv *Inventory) SeatName(spec *eventspec.Spec, u holdfast.SeatIndex) eventspec.SeatName {
	r := inv.geometry.rowOf(u)
	section := &spec.Sections[r.section]
	if section.General() {
		return eventspec.SeatName{Section: section.Name}
	}
	row := &section.Rows[r.ordinal]
	return eventspec.SeatName{Section: section.Name, Row: row.Label, Number: row.SeatLabel(uint32(u) - r.first)}
}

// FindSeat is the inverse of SeatName for a section with numbered seats. Unless the unit `likely` has the name, it looks at
// each row.
func (inv *Inventory) FindSeat(
	spec *eventspec.Spec, section holdfast.SectionIndex, name eventspec.SeatName, likely holdfast.SeatIndex,
) (holdfast.SeatIndex, bool) {
	if int(likely) < inv.Len() && inv.SeatName(spec, likely) == name {
		return likely, true
	}
	rows := spec.Sections[section].Rows
	for _, r := range inv.geometry.rows {
		if r.section != section || rows[r.ordinal].Label != name.Row {
			continue
		}
		if position, found := rows[r.ordinal].FindSeat(name.Number); found {
			return holdfast.SeatIndex(r.first + position), true
		}
	}
	return 0, false
}
