package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the invariants of renewals.

// RuleRenewal says that a first right keeps its seat until it is answered or ends, and that no other seat is reserved.
const RuleRenewal = "first right keeps its seat"

// checkRenewals needs holds whose lists of units are intact, so it does nothing after another violation.
func (c *checker) checkRenewals() {
	if len(c.found) > 0 {
		return
	}
	for _, h := range c.state.holds.All() {
		if h.ID.IsReservation() && !c.isReservationOfRight(h) {
			c.require(false, RuleRenewal, "%s reserves unit %d, to which it has no right", h.ID, h.FirstUnit)
		}
	}
	for e := range c.state.eachEvent {
		if e.renewal != nil {
			c.checkRenewal(e)
		}
	}
}

func (c *checker) isReservationOfRight(h *holdRecord) bool {
	r := c.state.events[h.Event].renewal
	position := h.ID.RightPosition()
	if r == nil || position >= r.count() || r.State == holdfast.RenewalEnded {
		return false
	}
	right := r.rights.At(position)
	isPlain := h.State == holdfast.HoldHeld && h.UnitCount == 1 && h.Amount == 0 && h.Deadline == 0
	return isPlain && right.KeepsSeat && right.Seat == h.FirstUnit
}

func (c *checker) checkRenewal(e *event) {
	r := e.renewal
	c.require(r.isConsistent(e) && len(e.looseSeats) == 0, RuleRenewal, "the renewal of %s is invalid", e.id)
	c.require(!r.isOpen() || r.DeadlineMs > c.state.wallMs && !e.isCalledOff(), RuleRenewal, "the renewal of %s should have ended", e.id)
	if len(c.found) > 0 {
		return
	}
	if r.State == holdfast.RenewalMoving {
		err := r.Ballot.Record.Verify()
		c.require(err == nil, RuleRenewal, "the wishes of %s: %v", e.id, err)
	}
	tickets := map[holdfast.TicketID]bool{}
	seats := map[holdfast.SeatIndex]bool{}
	for position := range r.count() {
		right := r.rights.At(position)
		wrong := ""
		switch {
		case tickets[right.Ticket] || !slices.Contains(r.Sources, right.Ticket.Order.Event()):
			wrong = "has the ticket of another right, or of no source"
		case right.KeepsSeat && (seats[right.Seat] || e.units.State(right.Seat) == holdfast.Sold):
			wrong = "keeps a seat that is sold, or that another right keeps"
		case r.isOpen() && right.Answer == rightUnanswered && !right.KeepsSeat:
			wrong = "has lost its seat"
		case (right.Answer == rightClaimed) != (right.Order != 0):
			wrong = "is claimed without an order, or has one without a claim"
		}
		if wrong != "" {
			c.require(false, RuleRenewal, "the right of %s in %s %s", right.Ticket, e.id, wrong)
		}
		tickets[right.Ticket] = true
		seats[right.Seat] = seats[right.Seat] || right.KeepsSeat
	}
}
