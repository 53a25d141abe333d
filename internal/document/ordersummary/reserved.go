package ordersummary

import (
	"context"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// Reserved returns the summary of an order that would claim some first rights, without its prices.
func (reader *OrderReader) Reserved(ctx context.Context, ref holdfast.EventRef, rights []holdfast.Right) (Summary, error) {
	event, err := reader.event(ctx, ref, false)
	if err == nil && slices.ContainsFunc(rights, func(right holdfast.Right) bool { return !Describes(&event, right) }) {
		event, err = reader.event(ctx, ref, true)
	}
	if err != nil {
		return Summary{}, err
	}
	order := holdfast.Order{Event: event.EventRef}
	for _, right := range rights {
		order.Tickets = append(order.Tickets, TicketOf(&event, right))
	}
	return New(order, event.Spec, event.Layout), nil
}

// Describes reports whether a copy of an event is recent enough to have the seat and the price type of a right.
func Describes(event *view.Event, right holdfast.Right) bool {
	return int(right.Seat) < event.Spec.Units() && int(right.Type) < event.Spec.PriceTypes()
}

// TicketOf returns the ticket that claiming a right would give, without its price.
func TicketOf(event *view.Event, right holdfast.Right) holdfast.Ticket {
	return holdfast.Ticket{Seat: right.Seat, Tier: event.Layout.Tier(right.Seat), Type: right.Type}
}
