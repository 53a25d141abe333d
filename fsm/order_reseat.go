package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file reseats an order.

func init() { handle((*Machine).reseatOrder, (*Machine).fillReseatResult) }

// reseatOrder moves tickets of an order to different seats, even to seats that are not on public sale. Nothing is
// charged or refunded.
func (m *Machine) reseatOrder(c *command.ReseatOrder) holdfast.Outcome {
	e, slot, outcome := m.findOrder(c.Event, c.Order)
	switch {
	case e == nil:
		return outcome
	case e.spec.Vouchers.Enabled:
		return holdfast.ChangeNotAllowed
	case e.isCalledOff():
		return holdfast.EventClosed
	case !e.validSeats(c.From) || !e.validSeats(c.To):
		return holdfast.SelectionInvalid
	case m.state.isSealed(e):
		return holdfast.SeatingPlanSealed
	case outcome != holdfast.OK:
		return outcome
	}
	h := *m.state.holds.At(slot)
	tickets, inOrder := m.state.selectTickets(m.state.orders.At(h.Order), c.From)
	if !inOrder || tickets.overlaps(m.state.detailsOf(m.state.orders.At(h.Order)).ForResale) {
		return holdfast.SeatNotInOrder
	}
	for i, from := range c.From {
		if e.daysOfSeat(from) != e.daysOfSeat(c.To[i]) {
			return holdfast.ReseatChangesDays
		}
	}
	units := e.unitsOf(&h, nil)
	paidPrices := e.seatPrices(&h)
	for index, unit := range units {
		if i := slices.Index(c.From, unit); i >= 0 {
			units[index] = c.To[i]
		}
	}
	if len(e.takenDestinations(c)) > 0 || m.hasReturnedAny(h.Order, e, c.To) {
		return holdfast.SeatTaken
	}

	for _, unit := range c.From {
		m.transitionUnit(e, unit, holdfast.Sold, holdfast.Available, slot)
		if c.Block && !slices.Contains(c.To, unit) {
			m.transitionUnit(e, unit, holdfast.Available, holdfast.Blocked, 0)
		}
	}
	m.assignUnits(e, slot, units)
	for _, unit := range c.To {
		paid := paidPrices[slices.Index(units, unit)]
		e.units.SetPrice(unit, paid.Type, paid.AmountMinor)
		m.transitionUnit(e, unit, holdfast.Held, holdfast.Sold, slot)
	}
	m.state.holds.Edit(slot).TermsVersion = 0
	m.record(h.Order, m.reseatTickets(h.Order, tickets, c.From, c.To))
	m.moveSeasonTickets(e, h.Order)
	return holdfast.OK
}

func (m *Machine) fillReseatResult(c *command.ReseatOrder, outcome holdfast.Outcome) {
	r := &m.output.result
	e := m.event(c.Event)
	if outcome == holdfast.SeatTaken && e != nil && e.validSeats(c.From) && e.validSeats(c.To) {
		r.Unavailable = append(r.Unavailable, e.takenDestinations(c)...)
		if e.units.CheckDays(c.To, c.From) != holdfast.OK {
			r.Reason = "a day of the new tickets is sold out"
		} else if len(r.Unavailable) == 0 {
			r.Reason = "this buyer has returned one of the new seats, and can take that ticket back instead"
		}
	}
}

// validSeats reports whether the seats exist, are all different, and include no add-ons such as parking.
func (e *event) validSeats(seats []holdfast.SeatIndex) bool {
	return e.validSelections(holdfast.Public, []command.SeatSelection{{Kind: command.SelectSeats, Seats: seats}}) &&
		!slices.ContainsFunc(seats, e.units.IsAddOn)
}

// takenDestinations returns the seats in c.To that are unavailable. Seats that the order is giving up (c.From) count as
// available. If a day has no room for the change, no others do.
func (e *event) takenDestinations(c *command.ReseatOrder) []holdfast.SeatIndex {
	daysHaveRoom := e.units.CheckDays(c.To, c.From) == holdfast.OK
	return slices.DeleteFunc(slices.Clone(c.To), func(unit holdfast.SeatIndex) bool {
		at := slices.Index(c.From, unit)
		isGivenUp := at >= 0 && (c.To[at] == unit || e.takesAllGames(unit))
		return daysHaveRoom && e.units.State(unit) == holdfast.Available || isGivenUp
	})
}
