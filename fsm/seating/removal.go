package seating

import (
	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/invariant"
)

// Layout returns the mapping between unit numbers and seat names. spec must be the event's current spec.
func (v *Inventory) Layout(spec *command.EventSpec) *command.Layout {
	layout, err := command.NewLayout(spec, v.Grown())
	invariant.Require(err == nil, "the description does not fit the units: %v", err)
	return layout
}

// IsTaken reports whether a unit belongs to a hold or order.
func (v *Inventory) IsTaken(u holdfast.SeatIndex) bool { return v.Owner(u) != 0 }

// PlanRemoval works out which units to block and which to unblock when an event's spec is replaced by next. Seats that
// an organizer removes from the event are stored as blocked units. ok is false if held or sold units prevent a removal.
func (v *Inventory) PlanRemoval(spec, next *command.EventSpec) (block, free []holdfast.SeatIndex, ok bool) {
	// more counts, per row or section, how many additional units must be removed. It starts as the total in next; the
	// loop below subtracts the units that are already removed.
	before, more := spec.RemovedUnits(), next.RemovedUnits()
	if v.Len() == 0 || len(before) == 0 && len(more) == 0 {
		return nil, nil, true
	}
	// blocked counts the units that the organizer has blocked, as opposed to those that are blocked because they were
	// removed.
	blocked := map[command.SeatLocation]int{}
	for p, units := range before {
		more[p] -= units
		blocked[p] -= units
	}
	partOf := v.Layout(spec).RemovalKey
	// Go backwards, so that the highest-numbered free units are removed first.
	for unit := holdfast.SeatIndex(v.Len()); unit > 0; {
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
	for p := range more {
		if more[p] > max(blocked[p], 0) {
			return nil, nil, false
		}
	}
	return block, free, true
}

// CanUnblock reports whether the units may be unblocked. Removed seats are stored as blocked units, so each row or
// section must keep at least as many blocked units as were removed from it.
func (v *Inventory) CanUnblock(spec *command.EventSpec, units []holdfast.SeatIndex) bool {
	removed := spec.RemovedUnits()
	if len(removed) == 0 {
		return true
	}
	partOf, blocked := v.Layout(spec).RemovalKey, map[command.SeatLocation]int{}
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
	for p, units := range removed {
		if blocked[p] < units {
			return false
		}
	}
	return true
}
