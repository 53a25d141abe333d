package workload

import (
	"context"
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// playUpgrade has a buyer upgrade a ticket. Their first payment of the difference fails. After each step, whichever node leads
// by then, exactly one ticket must be valid, and the two orders must have what the buyer has paid.
func playUpgrade(s *script) {
	spec := s.scriptSpec("upgrade", 2)
	spec.Exchanges.Enabled = true
	spec.Tiers = append(spec.Tiers, eventspec.Tier{Name: "box", PriceMinor: 2 * price})
	spec.Sections = append(spec.Sections, eventspec.Section{Name: "box", Tier: eventspec.TierOf(1), Capacity: 2})
	s.create(spec)
	s.send(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
	old := s.hold(holdfast.OK, holdfast.AccessCode{}, 0)
	s.sell(old)
	s.complete(holdfast.EffectCapture, old)
	expectBooks := func(when string, tickets string, paid int64) {
		var statuses []holdfast.TicketStatus
		var sum holdfast.Balance
		s.retry("read the orders", func(ctx context.Context) error {
			statuses = nil
			sum = holdfast.Balance{}
			for o, err := range s.Client.Orders(ctx, s.event) {
				if err != nil {
					return err
				}
				statuses = append(statuses, o.Tickets[0].Status)
				sum.PaidMinor += o.Balance.PaidMinor
				sum.TotalMinor += o.Balance.TotalMinor
			}
			return nil
		})
		s.expect("the books "+when, fmt.Sprint(statuses, sum.PaidMinor, sum.TotalMinor), fmt.Sprintf("%s %d %[2]d", tickets, paid))
	}

	change := &command.HoldChange{Change: command.OrderChange{Order: old.hold.Order(), Tickets: []holdfast.TicketNumber{1}},
		Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Section: 1, Count: 1}}}
	s.send(holdfast.OK, change)
	p := purchase{hold: holdfast.HoldID(change.ID), buyer: holdfast.HoldID(change.ID).StaffBuyer()}
	begin := func(attempt holdfast.Attempt) {
		s.send(holdfast.OK, &command.BeginPayment{Buyer: p.buyer, Hold: p.hold, Attempt: attempt, Amount: euroCents(price),
			Capture: holdfast.CaptureAutomatic})
		expectBooks("during the payment", "[valid]", price)
	}
	begin(1)
	s.send(holdfast.OK, &command.FailPayment{Hold: p.hold, Attempt: 1})
	expectBooks("after the failed payment", "[valid]", price)
	begin(2)
	s.send(holdfast.OK, &command.Sell{Hold: p.hold, SaleKind: holdfast.SoldByPayment, Attempt: 2, Amount: euroCents(price),
		Payment: p.payment(), Mode: holdfast.ModeTest, Account: scriptAccount})
	expectBooks("after the exchange", "[exchanged valid]", 2*price)
}
