package seating

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
)

// An organizer can remove seats from an event. Unit numbers must not shift, so removed seats stay in the inventory as
// Blocked units. Removed units are counted per removal key (eventspec.Layout.RemovalKey). Each numbered seat has its own
// key. All units of a general-admission section share one key, because they are interchangeable.

// Layout returns the mapping between unit numbers and seat names. spec must be the event's current spec.
func (inv *Inventory) Layout(spec *eventspec.Spec) *eventspec.Layout {
	layout, err := eventspec.NewLayout(spec, inv.GrowthSteps())
	invariant.Require(err == nil, "the description does not fit the units: %v", err)
	return layout
}

// IsTaken reports whether a unit belongs to a hold or order, which may be one of a season.
func (inv *Inventory) IsTaken(u holdfast.SeatIndex) bool {
	state := inv.State(u)
	return state != holdfast.Available && state != holdfast.Blocked
}

// Removal says what a new description of an event does to its units.
type Removal struct {
	Block, Unblock []holdfast.SeatIndex // numbered as after the change
	LostBlocks     []holdfast.SeatIndex // units that the organizer has blocked, and that are removed
	Taken          []holdfast.SeatIndex // held or sold units that prevent the change
}

// PlanRemoval works out which units to block and which to unblock when an event's spec is replaced by next, which keeps
// their numbers.
func (inv *Inventory) PlanRemoval(spec, next *eventspec.Spec) (r Removal) {
	// toRemove will hold the number of units still to be removed, per numbered seat or general-admission section. It
	// starts as all units that next removes, and the loop below subtracts those already removed. A negative number
	// means that next brings units back.
	alreadyRemoved := spec.RemovedUnits()
	toRemove := next.RemovedUnits()
	if len(alreadyRemoved) == 0 && len(toRemove) == 0 {
		return r
	}
	for key, units := range alreadyRemoved {
		toRemove[key] -= units
	}
	layout := inv.Layout(spec)
	keyOf := layout.RemovalKey
	units := unitsNear(layout, toRemove)
	// Go backwards, so that the highest-numbered available units are removed first.
	for _, unit := range slices.Backward(units) {
		switch key, state := keyOf(unit), inv.OwnState(unit); {
		case state == holdfast.Available && toRemove[key] > 0:
			r.Block = append(r.Block, unit)
			toRemove[key]--
		case state == holdfast.Blocked && toRemove[key] < 0:
			r.Unblock = append(r.Unblock, unit)
			toRemove[key]++
		}
	}
	// If there are not enough available units to remove, those that are blocked but not removed go instead.
	units = unitsNear(layout, toRemove)
	for _, unit := range units {
		switch key := keyOf(unit); {
		case inv.OwnState(unit) != holdfast.Blocked || toRemove[key] <= 0:
		case alreadyRemoved[key] > 0:
			alreadyRemoved[key]--
		default:
			r.LostBlocks = append(r.LostBlocks, unit)
			toRemove[key]--
		}
	}
	for _, unit := range units {
		if inv.IsTaken(unit) && toRemove[keyOf(unit)] > 0 {
			r.Taken = append(r.Taken, unit)
		}
	}
	return r
}

// unitsNear returns the units of the rows, and of the sections of general admission, in which a key's count is not 0.
func unitsNear(layout *eventspec.Layout, counts map[eventspec.SeatLocation]int) (units []holdfast.SeatIndex) {
	rows := map[eventspec.SeatLocation]bool{}
	for key, count := range counts {
		if count != 0 {
			rows[eventspec.SeatLocation{Section: key.Section, Row: key.Row}] = true
		}
	}
	for r := range layout.Ranges() {
		if rows[eventspec.SeatLocation{Section: r.At.Section, Row: r.At.Row}] {
			units = r.AppendTo(units)
		}
	}
	return units
}

// PlanRenumbering works out which units to block when an unused event gets a new inventory.
func (inv *Inventory) PlanRenumbering(renumbering *eventspec.Renumbering) (r Removal) {
	for unit := range holdfast.SeatIndex(inv.Len()) {
		if inv.OwnState(unit) != holdfast.Blocked {
			continue
		}
		if to, kept := renumbering.Unit(unit); kept {
			r.Block = append(r.Block, to)
		} else {
			r.LostBlocks = append(r.LostBlocks, unit)
		}
	}
	slices.Sort(r.Block)
	r.Block = slices.Compact(r.Block)
	return r
}

// CanUnblock reports whether the units may be unblocked. Units that the organizer has removed from the event's spec
// must stay blocked. They are counted per numbered seat or general-admission section: see eventspec.Layout.RemovalKey.
func (inv *Inventory) CanUnblock(spec *eventspec.Spec, units []holdfast.SeatIndex) bool {
	removed := spec.RemovedUnits()
	if len(removed) == 0 {
		return true
	}
	layout := inv.Layout(spec)
	keyOf := layout.RemovalKey
	blocked := map[eventspec.SeatLocation]int{}
	for _, unit := range unitsNear(layout, removed) {
		if inv.OwnState(unit) == holdfast.Blocked {
			blocked[keyOf(unit)]++
		}
	}
	for _, unit := range slices.Compact(slices.Sorted(slices.Values(units))) { // a unit may be named twice
		if inv.OwnState(unit) == holdfast.Blocked {
			blocked[keyOf(unit)]--
		}
	}
	for key, units := range removed {
		if blocked[key] < units {
			return false
		}
	}
	return true
}
