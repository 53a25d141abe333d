package refmodel

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// Replayer predicts the results of the commands in a recorded history of one event. Such a history lacks the log
// entries themselves and the commands for other events. The caller must therefore set the hold clock itself. The wall
// clock does not advance, so the event must have no waiting room, phases or dated prices. A Replayer is not safe for
// concurrent use.
type Replayer struct {
	model *model
	event *modelEvent
}

// NewReplayer returns a Replayer for a new event: its version is 1, its seats are available and its sale is open.
func NewReplayer(spec eventspec.Spec, limits *holdfast.ShardLimits) *Replayer {
	const id = 1
	m := newModel(0, limits)
	m.noAlternatives = true
	m.putEvent(nil, &command.PutEvent{Header: command.Header{Event: id}, Spec: spec})
	m.changeSale(m.events[id], holdfast.SaleOpen)
	return &Replayer{m, m.events[id]}
}

// SetClock sets the hold clock, and ends the holds that have expired by then.
func (r *Replayer) SetClock(now holdfast.Clock) {
	r.model.clock = now
	r.model.expireHolds()
}

// Apply executes a command on the model and returns its result, without suggestions of alternative seats. It fills in
// the command's event id. It does not recognize retries, so pass each command once, at its first position in the log.
// The result's slices must not be changed.
//
// Apply differs from a real shard in two ways. It remembers how every hold ended, whereas a shard remembers only the
// last dedup.EndedHoldsMax. And it never answers DedupTableFull or CommandIDInFuture.
func (r *Replayer) Apply(c command.Command) command.Result {
	if c.Head().ID.ValidUntil() < r.model.clock {
		return command.Result{Outcome: holdfast.CommandExpired}
	}
	c.Head().Event = r.event.id
	result := command.Result{Outcome: r.model.execute(c)}
	r.model.fillResult(c, &result)
	return result
}

// Spec returns the event's current spec. Its slices must not be changed.
func (r *Replayer) Spec() eventspec.Spec { return r.event.spec }

// Amount returns the price of a hold or order, or zero if there is none with this ID.
func (r *Replayer) Amount(id holdfast.HoldID) holdfast.Money {
	if h := r.model.holds[id]; h != nil {
		return h.amount()
	}
	return holdfast.Money{}
}

// State returns the state of a seat. A seat that does not exist counts as blocked.
func (r *Replayer) State(seat holdfast.SeatIndex) holdfast.SeatState {
	if int(seat) >= len(r.event.units) {
		return holdfast.Blocked
	}
	return r.event.units[seat].state
}

// States returns the states of all seats, by seat index.
func (r *Replayer) States() []holdfast.SeatState {
	return r.event.states()
}
