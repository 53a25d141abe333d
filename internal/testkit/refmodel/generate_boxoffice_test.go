package refmodel

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file generates the commands of the box office.

func (d *driver) staffHold(t *dice, h command.Header, e *modelEvent) command.Command {
	c := &command.StaffHold{Header: h, Selections: d.selections(t, e), SpecVersion: d.specVersion(t, e)}
	c.Allocation = drawAllocation(t, e, c.Selections)
	if often(t, "change", 1, 2) {
		held := d.holdOf(t, e, func(h *modelHold) bool { return h.buyer == h.id.StaffBuyer() })
		if kept := held.event.withoutExtras(held.units); len(kept) > 0 && often(t, "keep seats", 1, 2) {
			c.Selections = append(c.Selections[:1], command.SeatSelection{Kind: command.SelectSeats, Seats: kept})
		}
		c.Hold = held.id
	}
	// Set only the fields that each kind of selection uses.
	if hold, err := command.Decode(command.Encode(&command.Hold{Selections: c.Selections})); err == nil {
		c.Selections = hold.(*command.Hold).Selections
	}
	for range below(t, "types", 3) {
		c.Types = append(c.Types, holdfast.PriceTypeIndex(indexOrBeyond(t, "type", e.priceTypeCount())))
	}
	return c
}

func hasOpenInvoice(h *modelHold) bool { return isOrder(h) && h.order.invoiceDue() > 0 }

func (d *driver) markInvoicePaid(t *dice, h command.Header, e *modelEvent) command.Command {
	return &command.MarkInvoicePaid{Header: h, Order: d.holdOf(t, e, hasOpenInvoice).id.Order()}
}

func (d *driver) cancelInvoice(t *dice, h command.Header, e *modelEvent) command.Command {
	return &command.CancelInvoice{Header: h, Order: d.holdOf(t, e, hasOpenInvoice).id.Order(),
		EvenIfUsed: often(t, "even if used", 1, 2)}
}

func (d *driver) subscribe(t *dice, h command.Header, _ *modelEvent) command.Command {
	return &command.Subscribe{Header: h, Organization: one(t, "organization", "north", "north", "south", "")}
}
