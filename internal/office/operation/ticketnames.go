package operation

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
)

// This file finds the tickets of an order that a request names, by their seats or their numbers.

// seatsNamed converts seat names to the seats of open tickets in order o. A seat is named in any form that holdfast
// prints. Standing tickets and add-ons such as parking have no numbers. For those, the name of the section or add-on
// selects any such unit in the order, but is refused if that would choose between price types.
func (c *Call) seatsNamed(o *holdfast.Order, field string, names []string) ([]holdfast.SeatIndex, error) {
	layout := c.Event.Layout
	var untyped []holdfast.Ticket // chosen by a name without a price type
	seats, err := c.findSeats(field, names, func(unit holdfast.SeatIndex, priceType string) bool {
		i := slices.IndexFunc(o.Tickets, func(t holdfast.Ticket) bool { return t.Seat == unit && !t.Ended })
		if i >= 0 && priceType == "" {
			untyped = append(untyped, o.Tickets[i])
		}
		return i >= 0 && (priceType == "" || priceType == layout.PriceType(o.Tickets[i].Type))
	})
	if err != nil {
		return nil, err
	}
	for _, chosen := range untyped {
		place := layout.Label(chosen.Seat)
		for _, t := range o.Tickets {
			if !t.Ended && t.Type != chosen.Type && !slices.Contains(seats, t.Seat) &&
				layout.Label(t.Seat) == place {
				return nil, invalidOrder(field, "%q fits both %q and %q; give one of these names", place,
					place+" ("+layout.PriceType(chosen.Type)+")", place+" ("+layout.PriceType(t.Type)+")")
			}
		}
	}
	return seats, nil
}

// seatsOfTickets returns the seats of the named tickets of order o. A name is a ticket's number in the order, its name
// such as K7M3QXA-2, or its id, in any case.
func seatsOfTickets(o *holdfast.Order, names []string) (seats []holdfast.SeatIndex, err error) {
	for _, name := range names {
		t, err := openTicketNamed(o, name)
		if err != nil {
			return nil, err
		}
		seats = append(seats, t.Seat)
	}
	return seats, nil
}

func ticketNamed(o *holdfast.Order, name string) (holdfast.Ticket, error) {
	for _, t := range o.Tickets {
		if name == strconv.Itoa(int(t.Number)) || strings.EqualFold(name, o.TicketID(t).String()) ||
			strings.EqualFold(name, ordersummary.TicketName(o.Code, t.Number)) {
			return t, nil
		}
	}
	return holdfast.Ticket{},
		invalidOrder("ticket", "order %s has the tickets 1 to %d, and no ticket %q", o.Code, len(o.Tickets), name)
}

// findSeats is Layout.PickSeats for the seats of one order. field is where the request has the names.
func (c *Call) findSeats(
	field string, names []string, fits func(holdfast.SeatIndex, string) bool,
) ([]holdfast.SeatIndex, error) {
	if len(names) > holdfast.UnitsPerOrderMax {
		return nil, invalidOrder(field, "%d seats, at most %d", len(names), holdfast.UnitsPerOrderMax)
	}
	units, err := c.Event.Layout.PickSeats(names, fits)
	if err != nil {
		return nil, invalidOrder(field, "%v", err)
	}
	return units, nil
}

// openTicketNamed is ticketNamed for a ticket that must be neither exchanged nor refunded.
func openTicketNamed(o *holdfast.Order, name string) (holdfast.Ticket, error) {
	t, err := ticketNamed(o, name)
	switch {
	case err != nil:
	case t.Status == holdfast.TicketExchanged:
		err = invalidOrder("ticket", "ticket %s was exchanged: use its new order; nothing was changed", name)
	case t.Ended:
		err = &holdfast.Error{Kind: holdfast.Invalid, Subcode: holdfast.SubcodeTicketRefunded, Op: "order", Field: "ticket",
			Message: fmt.Sprintf("ticket %s is already refunded; nothing was changed", name)}
	}
	return t, err
}
