package upgrade

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// unitsAtVersion1 is the size of the largest order at cluster version 1.
const unitsAtVersion1 = 64

// needsLargeOrders reports whether a command names more tickets, or a higher ticket number, than an order has at cluster
// version 1. The fields are old, so the schema accepts them, but v0.1.0 halts at such a value.
func needsLargeOrders(cmd command.Command) bool {
	return ticketsNeeded(cmd) > unitsAtVersion1
}

// ticketsNeeded returns the least size of the order that a command is about. It is 0 for the kinds that cannot tell.
func ticketsNeeded(cmd command.Command) int {
	switch c := cmd.(type) {
	case *command.StaffHold:
		units := 0
		for _, selection := range c.Selections {
			units += int(selection.Count)
		}
		return max(units, len(c.Types), highest(c.Change.Tickets))
	case *command.HoldChange:
		return highest(c.Change.Tickets)
	case *command.SetPriceTypes:
		return len(c.Seats)
	case *command.Refund:
		return len(c.Seats)
	case *command.ReseatOrder:
		return len(c.From)
	case *command.Scan:
		return int(c.Ticket.Number)
	case *command.StartTransfer:
		return int(c.Ticket)
	case *command.RecallTicket:
		return int(c.Ticket)
	case *command.ReturnTicket:
		return int(c.Ticket)
	case *command.WithdrawReturn:
		return int(c.Ticket)
	case *command.RecordDelivery:
		return len(c.Delivery.Tickets)
	}
	return 0
}

func highest(numbers []holdfast.TicketNumber) int {
	if len(numbers) == 0 {
		return 0
	}
	return int(slices.Max(numbers))
}
