package upgrade

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// commandsForAnOrderOf returns commands that need an order of n tickets.
func commandsForAnOrderOf(n uint8) []command.Command {
	order := holdfast.OrderID{1}
	last := holdfast.TicketNumber(n)
	change := command.OrderChange{Order: order, Tickets: []holdfast.TicketNumber{last}}
	seats := make([]holdfast.SeatIndex, n)
	one := command.SeatSelection{Kind: command.SelectGeneral, Count: 1}
	return []command.Command{
		&command.StaffHold{Selections: []command.SeatSelection{one, {Kind: command.SelectAddOn, Count: n - 1}}},
		&command.StaffHold{Selections: []command.SeatSelection{one}, Types: make([]holdfast.PriceTypeIndex, n)},
		&command.StaffHold{Change: change},
		&command.HoldChange{Change: change},
		&command.SetPriceTypes{Seats: make([]command.SeatPriceType, n)},
		&command.Refund{Order: order, Reason: holdfast.RefundBuyer, Seats: seats},
		&command.ReseatOrder{Order: order, From: seats, To: seats},
		&command.Scan{Scan: holdfast.ScanID{1}, Door: "North", Ticket: holdfast.TicketRef{Order: 1, Number: last}},
		&command.StartTransfer{Order: order, Ticket: last},
		&command.RecallTicket{Order: order, Ticket: last},
		&command.ReturnTicket{Order: order, Ticket: last},
		&command.WithdrawReturn{Order: order, Ticket: last},
	}
}

func TestLargeOrdersWaitForTheUpgrade(t *testing.T) {
	for tickets, wantWithheld := range map[uint8]int{64: 0, 65: 1, holdfast.UnitsPerOrderMax: 1} {
		for _, c := range commandsForAnOrderOf(tickets) {
			if _, withheld, err := Withhold(1, command.Append(nil, c)); err != nil || len(withheld) != wantWithheld {
				t.Errorf("%T for %d tickets: withheld %v, %v", c, tickets, withheld, err)
			}
		}
	}
}
