package fsm

// This file blocks the seats that a seating plan marks as blocked. Only a change of the mark changes a seat, so the command
// Block can still make an exception for one date.

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// planBlocks are the seats that gain or lose their mark in an update.
type planBlocks struct{ gained, lost map[seatKey]bool }

// markedSeats returns the seats that a description marks as blocked, also those that were removed during the sale.
func markedSeats(spec *eventspec.Spec) map[seatKey]bool {
	marked := map[seatKey]bool{}
	for at := range spec.BlockedSeats() {
		marked[keyAt(spec, at)] = true
	}
	return marked
}

// planMarkedBlocks refuses to block seats that buyers have.
func (m *Machine) planMarkedBlocks(e *event, u *update) *explanation {
	blocks := planBlocks{gained: markedSeats(&u.next), lost: markedSeats(u.renamed)}
	for key := range blocks.lost {
		if blocks.gained[key] {
			delete(blocks.gained, key)
			delete(blocks.lost, key)
		}
	}
	u.planBlocks = blocks
	if len(blocks.gained) == 0 {
		return nil
	}
	var taken []holdfast.SeatIndex
	for _, seat := range describedSeats(u.renamed, e.units.Layout(e.spec), blocks.gained) {
		if belongsToHold(e.units.State(seat.unit)) {
			taken = append(taken, seat.unit)
		}
	}
	if len(taken) > 0 {
		return conflict("sections", "buyers have seats that this change blocks: reseat or refund them first").naming(taken)
	}
	return nil
}

// applyPlanBlocks runs once the event has its new description.
func (m *Machine) applyPlanBlocks(e *event, blocks planBlocks) {
	if len(blocks.gained)+len(blocks.lost) == 0 {
		return
	}
	layout := e.units.Layout(e.spec)
	change := func(seats map[seatKey]bool, from, to holdfast.SeatState) {
		for _, seat := range describedSeats(e.spec, layout, seats) {
			if e.units.OwnState(seat.unit) == from {
				m.transitionUnit(e, seat.unit, from, to, 0)
			}
		}
	}
	change(blocks.gained, holdfast.Available, holdfast.Blocked)
	change(blocks.lost, holdfast.Blocked, holdfast.Available)
}
