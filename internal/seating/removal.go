package seating

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/invariant"
)

// An organizer can remove seats from an event. Unit numbers must not shift, so removed seats stay in the inventory as
// Blocked units. Removed units are counted per removal key (eventspec.Layout.RemovalKey). Each numbered seat has its own
// key. All places of a general-admission section share one key, because they are interchangeable.

// Layout returns the mapping between unit numbers and seat names. spec must be the event's current spec.
func (inv *Inventory) Layout(spec *eventspec.Spec) *eventspec.Layout {
	layout, err := eventspec.NewLayout(spec, inv.GrowthSteps())
	invariant.Require(err == nil, "the description does not fit the units: %v", err)
	return layout
}

// IsTaken reports whether a unit belongs to a hold or order.
func (inv *Inventory) IsTaken(u holdfast.SeatIndex) bool { return inv.Owner(u) != 0 }

// PlanRemoval works out which units to block and which to unblock when an event's spec is replaced by next. ok is false
// if held or sold units prevent a removal.
func (inv *Inventory) PlanRemoval(spec, next *eventspec.Spec) (block, unblock []holdfast.SeatIndex, ok bool) {
	// toRemove will hold the number of units still to be removed, per numbered seat or general-admission section. It
	// starts as all units that next removes, and the loop below subtracts those already removed. A negative number
	// means that next brings units back.
	alreadyRemoved, toRemove := spec.RemovedUnits(), next.RemovedUnits()
	if inv.Len() == 0 || len(alreadyRemoved) == 0 && len(toRemove) == 0 {
		return nil, nil, true
	}
	// blockedByHand counts the units that are blocked but not removed. If there are not enough free units to remove,
	// these are removed instead.
	blockedByHand := map[eventspec.SeatLocation]int{}
	for key, units := range alreadyRemoved {
		toRemove[key] -= units
		blockedByHand[key] -= units
	}
	keyOf := inv.Layout(spec).RemovalKey
	// Go backwards, so that the highest-numbered free units are removed first.
	for unit := holdfast.SeatIndex(inv.Len()); unit > 0; {
		unit--
		switch key := keyOf(unit); inv.State(unit) {
		case holdfast.Free:
			if toRemove[key] > 0 {
				block = append(block, unit)
				toRemove[key]--
			}
		case holdfast.Blocked:
			if blockedByHand[key]++; toRemove[key] < 0 {
				unblock = append(unblock, unit)
				toRemove[key]++
			}
		}
	}
	for key := range toRemove {
		if toRemove[key] > max(blockedByHand[key], 0) {
			return nil, nil, false
		}
	}
	return block, unblock, true
}

// CanUnblock reports whether the units may be unblocked. Units that the organizer has removed from the event's spec
// must stay blocked. They are counted per numbered seat or general-admission section: see eventspec.Layout.RemovalKey.
func (inv *Inventory) CanUnblock(spec *eventspec.Spec, units []holdfast.SeatIndex) bool {
	removed := spec.RemovedUnits()
	if len(removed) == 0 {
		return true
	}
	keyOf, blocked := inv.Layout(spec).RemovalKey, map[eventspec.SeatLocation]int{}
	for unit := range holdfast.SeatIndex(inv.Len()) {
		if inv.State(unit) == holdfast.Blocked {
			blocked[keyOf(unit)]++
		}
	}
	for _, unit := range units {
		if inv.State(unit) == holdfast.Blocked {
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
