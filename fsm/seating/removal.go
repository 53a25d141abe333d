package seating

import (
	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/invariant"
)

// part is a row, or a general-admission section.
type part struct {
	section holdfast.SectionIndex
	row     int
}

func (v *Inventory) layout(spec *command.EventSpec) *command.Layout {
	layout, err := command.NewLayout(spec, v.Grown())
	invariant.Require(err == nil, "the description does not fit the units: %v", err)
	return layout
}

// CanBecome reports whether next keeps every unit of spec, and the label and tier of every held or sold unit.
func (v *Inventory) CanBecome(spec, next *command.EventSpec) bool {
	field, _, _ := v.layout(spec).Conflict(next, func(u holdfast.SeatIndex) bool { return v.Owner(u) != 0 })
	return field == ""
}

// parts returns a function that says to which part a unit belongs.
func (v *Inventory) parts(spec *command.EventSpec) func(holdfast.SeatIndex) part {
	layout := v.layout(spec)
	return func(unit holdfast.SeatIndex) part {
		at, _ := layout.SeatLocation(unit)
		return part{at.Section, at.Row}
	}
}

// PlanRemoval returns the units to block and to unblock when the event's removals change from spec.Removed to next. ok
// is false if held or sold units prevent a removal.
func (v *Inventory) PlanRemoval(spec *command.EventSpec, next []command.Removal) (block, free []holdfast.SeatIndex, ok bool) {
	if v.Len() == 0 || len(spec.Removed) == 0 && len(next) == 0 {
		return nil, nil, true
	}
	more, blocked := map[part]int{}, map[part]int{} // units to remove, and those that the organizer had blocked before
	for _, r := range next {
		more[part{r.Section, int(r.Row)}] += int(r.Units)
	}
	for _, r := range spec.Removed {
		more[part{r.Section, int(r.Row)}] -= int(r.Units)
		blocked[part{r.Section, int(r.Row)}] -= int(r.Units)
	}
	partOf := v.parts(spec)
	for unit := holdfast.SeatIndex(v.Len()); unit > 0; { // highest-numbered units first
		unit--
		switch p := partOf(unit); v.State(unit) {
		case holdfast.Free:
			if more[p] > 0 {
				block = append(block, unit)
				more[p]--
			}
		case holdfast.Blocked:
			if blocked[p]++; more[p] < 0 {
				free = append(free, unit)
				more[p]++
			}
		}
	}
	for _, r := range next {
		if p := (part{r.Section, int(r.Row)}); more[p] > max(blocked[p], 0) {
			return nil, nil, false
		}
	}
	return block, free, true
}

// CanUnblock reports whether unblocking these units leaves enough blocked units to cover the event's removals.
func (v *Inventory) CanUnblock(spec *command.EventSpec, units []holdfast.SeatIndex) bool {
	if len(spec.Removed) == 0 {
		return true
	}
	partOf, blocked := v.parts(spec), map[part]int{}
	for unit := range holdfast.SeatIndex(v.Len()) {
		if v.State(unit) == holdfast.Blocked {
			blocked[partOf(unit)]++
		}
	}
	for _, unit := range units {
		if v.State(unit) == holdfast.Blocked {
			blocked[partOf(unit)]--
		}
	}
	for _, r := range spec.Removed {
		if blocked[part{r.Section, int(r.Row)}] < int(r.Units) {
			return false
		}
	}
	return true
}
