package refmodel

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func TestATicketGoesToOneAttendee(test *testing.T) {
	t := newDice(test, 0)
	d := newDriver(t, fsm.Config{Limits: fsm.DefaultLimits()})
	const ok = holdfast.OK
	d.expect(t, ok, 1, &command.PutEvent{Spec: eventspec.Spec{Name: "gala", Currency: "eur", EmailsAttendees: true,
		Tiers: []eventspec.Tier{{Name: "free"}}, Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 4}}}})
	d.expect(t, ok, 1, &command.SetSale{State: holdfast.SaleOpen})
	hold := d.expect(t, ok, 1, &command.Hold{Buyer: people[0], Selections: placesOf(0, 3)})
	d.expect(t, ok, 1, &command.Sell{Hold: hold, SaleKind: holdfast.SoldWithoutCharge, Amount: d.events[0].money(0)})
	assign := func(want holdfast.Outcome, version uint32, numbers ...holdfast.TicketNumber) {
		c := &command.AssignTickets{Order: hold.Order(), EmailHash: holdfast.EmailHash{7}}
		for _, number := range numbers {
			c.Tickets = append(c.Tickets, command.AssignedTicket{Ticket: number, Version: version, Transfer: d.newTransfer(1)})
		}
		d.expect(t, want, 1, c)
	}
	assign(holdfast.SeatNotInOrder, 0, 1, 4)
	assign(holdfast.CommandReused, 0, 1, 1)
	assign(ok, 0, 1, 2)
	d.restore(t)
	assign(holdfast.TicketChanged, 0, 3, 1)
	assign(holdfast.TransferNotAllowed, 1, 1)
	d.expect(t, ok, 1, &command.RecallTicket{Order: hold.Order(), Ticket: 1})
	assign(holdfast.TransferNotAllowed, 2, 1)
}
