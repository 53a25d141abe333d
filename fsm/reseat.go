package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// This file moves an order to other seats.

// reseatOrder moves tickets of an order to different seats, even to seats that are not on public sale. Nothing is
// charged or refunded.
func (m *Machine) reseatOrder(c *command.ReseatOrder) holdfast.Outcome {
	e, slot, outcome := m.findOrder(c.Event, c.Order)
	switch {
	case e == nil:
		return outcome
	case e.spec.Status == eventspec.StatusCancelled:
		return holdfast.EventClosed
	case !e.validSeats(c.From) || !e.validSeats(c.To):
		return holdfast.SelectionInvalid
	case outcome != holdfast.OK:
		return outcome
	}
	h := *m.state.holds.At(slot)
	tickets, inOrder := m.state.selectTickets(m.state.orders.At(h.Order), c.From, false)
	if !inOrder {
		return holdfast.SeatNotInOrder
	}
	units, paidPrices := e.unitsOf(&h, nil), e.seatPrices(&h)
	for index, unit := range units {
		if i := slices.Index(c.From, unit); i >= 0 {
			units[index] = c.To[i]
		}
	}
	lists, listIndex, ok := e.priceListForReseat(h.PriceList, units, paidPrices)
	if !ok {
		return holdfast.MoveMixesPrices
	}
	if len(e.takenDestinations(c)) > 0 {
		return holdfast.SeatTaken
	}

	for _, unit := range c.From {
		m.transitionUnit(e, unit, holdfast.Sold, holdfast.Free, slot)
		if c.Block && !slices.Contains(c.To, unit) {
			m.transitionUnit(e, unit, holdfast.Free, holdfast.Blocked, 0)
		}
	}
	m.assignUnits(e, slot, units)
	for _, unit := range c.To {
		e.units.SetPriceType(unit, paidPrices[slices.Index(units, unit)].Type)
		m.transitionUnit(e, unit, holdfast.Held, holdfast.Sold, slot)
	}
	e.priceLists, m.state.holds.Edit(slot).PriceList = lists, listIndex
	m.notifyAbout(h.Order, holdfast.NotificationMoved, m.moveTickets(h.Order, tickets, c.From, c.To), 0)
	return holdfast.OK
}

func (m *Machine) fillReseatResult(c *command.ReseatOrder, outcome holdfast.Outcome) {
	if r, e := &m.output.result, m.event(c.Event); outcome == holdfast.SeatTaken && e != nil && e.validSeats(c.To) {
		r.Unavailable = append(r.Unavailable, e.takenDestinations(c)...)
	}
}

// validSeats reports whether the seats exist, are all different, and include no extras such as parking.
func (e *event) validSeats(seats []holdfast.SeatIndex) bool {
	return e.validSelections(holdfast.Public, []command.SeatSelection{{Kind: command.SelectSeats, Seats: seats}}) &&
		!slices.ContainsFunc(seats, e.units.IsExtra)
}

// takenDestinations returns the seats in c.To that are unavailable. Seats that the order is giving up (c.From) count as
// available.
func (e *event) takenDestinations(c *command.ReseatOrder) []holdfast.SeatIndex {
	return slices.DeleteFunc(slices.Clone(c.To), func(unit holdfast.SeatIndex) bool {
		return e.units.State(unit) == holdfast.Free || slices.Contains(c.From, unit)
	})
}

// priceListForReseat is used when an order moves to other seats. It finds or adds a price list in which the new seats
// cost what the buyer paid for the old ones. This keeps refunds and reports correct if the tier changes. It returns all
// the event's price lists, and the index of that list among them.
//
// It returns false if two seats of the same tier and price type would need different prices. It also returns false
// instead of growing the lists beyond half of priceListsMax, to leave room for the organizer's price changes.
func (e *event) priceListForReseat(oldListIndex uint16, units []holdfast.SeatIndex, paid []holdfast.SeatPrice) ([][]int64, uint16, bool) {
	list := slices.Clone(e.priceLists[oldListIndex])
	price := func(i int) *int64 { return &list[int(e.units.Tier(units[i]))*e.priceTypeCount+int(paid[i].Type)] }
	for i := range units {
		*price(i) = paid[i].AmountMinor
	}
	for i := range units {
		if *price(i) != paid[i].AmountMinor {
			return nil, 0, false
		}
	}
	lists, listIndex, _ := addPriceList(e.priceLists, list)
	return lists, listIndex, len(lists) <= max(len(e.priceLists), priceListsMax/2)
}
