package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func init() { handle((*Machine).block, (*Machine).fillBlockResult) }

// block takes available units off sale, or puts blocked ones back on sale. It changes all of them or none. Units that are
// already in the target state are skipped without an error.
func (m *Machine) block(c *command.Block) holdfast.Outcome {
	from := holdfast.Available
	to := holdfast.Blocked
	if c.Unblock {
		from, to = to, from
	}

	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	for _, unit := range c.Seats {
		if int(unit) >= e.units.Len() {
			return holdfast.SelectionInvalid
		}
	}
	if c.Unblock && !e.units.CanUnblock(e.spec, c.Seats) {
		return holdfast.SelectionInvalid
	}
	if !c.Unblock && m.state.isSealed(e) {
		return holdfast.SeatingPlanSealed
	}
	for _, unit := range c.Seats {
		if belongsToHold(e.units.State(unit)) {
			return holdfast.SeatTaken
		}
	}

	for _, unit := range c.Seats {
		if e.units.OwnState(unit) == from {
			m.transitionUnit(e, unit, from, to, 0)
		}
	}
	return holdfast.OK
}

func (m *Machine) fillBlockResult(c *command.Block, o holdfast.Outcome) {
	e := m.event(c.Event)
	r := &m.output.result
	if o != holdfast.SeatTaken || e == nil {
		return
	}
	for _, unit := range c.Seats {
		if int(unit) < e.units.Len() && belongsToHold(e.units.State(unit)) &&
			len(r.Unavailable) < command.ResultSeatsMax {
			r.Unavailable = append(r.Unavailable, unit)
		}
	}
}

// belongsToHold reports whether units in this state belong to a hold or order.
func belongsToHold(s holdfast.SeatState) bool {
	return s == holdfast.Held || s == holdfast.Paying || s == holdfast.Sold
}
