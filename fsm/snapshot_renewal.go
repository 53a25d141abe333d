package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file stores an event's renewal in snapshots.

// renewalField must follow the event's seats.
func (e *event) renewalField(c *wire.Codec, n wire.Number) {
	c.Optional(n, e.renewal != nil, func() {
		if !c.Writing() {
			e.renewal = &renewal{}
		}
		cborField(c, 1, &e.renewal.renewalTerms)
		container.ArrayField(c, 2, &e.renewal.rights, (*rightRecord).fields)
		if c.Reading() && !e.renewal.isConsistent(e) {
			c.Fail("the renewal of event %d is invalid", e.id)
		}
	})
}

func (r *rightRecord) fields(c *wire.Codec) {
	c.Fixed(1, r.Ticket.Order[:])
	wire.Uint(c, 2, &r.Ticket.Number)
	wire.Uint(c, 3, &r.Seat)
	wire.Uint(c, 4, &r.Type)
	wire.Uint(c, 5, &r.Answer)
	c.Bool(6, &r.KeepsSeat)
	c.Bool(7, &r.SameHolder)
	wire.Uint(c, 8, &r.Order)
	c.Fixed(9, r.Claim[:])
	wire.Uint(c, 10, &r.WishState)
	wire.Uint(c, 11, &r.Wish[0])
	wire.Uint(c, 12, &r.Wish[1])
	wire.Uint(c, 13, &r.Wish[2])
}

// isConsistent reports whether a stored renewal has the invariants on which commands and reads rely.
func (r *renewal) isConsistent(e *event) bool {
	for position := range r.count() {
		right := r.rights.At(position)
		if int(right.Seat) >= e.units.Len() || right.Answer > rightLost || right.KeepsSeat && e.units.Owner(right.Seat) == 0 {
			return false
		}
	}
	if r.Ballot == nil && r.State == holdfast.RenewalMoving || r.Ballot != nil && !r.Ballot.isConsistent(e) {
		return false
	}
	return r.State >= holdfast.RenewalOpen && r.State <= holdfast.RenewalEnded &&
		max(r.NextEmail, r.NextReminder, r.ReminderEnd, r.NextRelease) <= r.count()
}
