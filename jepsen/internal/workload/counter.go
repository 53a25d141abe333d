package workload

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// playCounter is the script of a box office. It sells with each payment method while the public cannot buy, and the
// cashier's total must count each sale and each refund once.
func playCounter(s *script) {
	spec := s.scriptSpec("counter", 8)
	spec.Status = eventspec.StatusDraft
	spec.TimeZone.Name = "UTC"
	spec.PaymentRules.AllowInvoices = true
	spec.Details = eventspec.Details{Venue: eventspec.Venue{Name: "Hall"},
		Starts: eventspec.LocalTime{UnixMs: s.Began.AddDate(1, 0, 0).Truncate(time.Minute).UnixMilli()}}
	s.create(spec)
	s.send(holdfast.OK, &command.PublishEvent{})
	s.hold(holdfast.EventNotOpen, holdfast.AccessCode{}, 0)
	sell := func(by holdfast.SaleKind, seats ...holdfast.SeatIndex) holdfast.OrderID {
		hold := &command.StaffHold{
			Selections: []command.SeatSelection{{Kind: command.SelectSeats, Count: uint8(len(seats)), Seats: seats}}}
		s.send(holdfast.OK, hold)
		sale := &command.Sell{Hold: holdfast.HoldID(hold.ID), SaleKind: by, Amount: purchase{seats: seats}.total(),
			InvoiceOpen: by == holdfast.SoldByInvoice}
		if by == holdfast.SoldComplimentary {
			sale.Amount = euroCents(0)
		}
		s.send(holdfast.OK, sale)
		return sale.Hold.Order()
	}
	cash := sell(holdfast.SoldForCash, 0, 1)
	paid := sell(holdfast.SoldByInvoice, 2)
	unpaid := sell(holdfast.SoldByInvoice, 3)
	s.send(holdfast.OK, &command.RecordPayment{Order: paid, AmountMinor: price / 2})
	s.send(holdfast.OK, &command.RecordPayment{Order: paid})
	s.send(holdfast.InvoiceNotOpen, &command.CancelInvoice{Order: paid})
	s.send(holdfast.OK, &command.CancelInvoice{Order: unpaid})
	s.send(holdfast.OK, &command.Refund{Order: cash, Reason: holdfast.RefundBuyer, Seats: []holdfast.SeatIndex{1},
		ReturnSeats: true})
	card := sell(holdfast.SoldByCard, 1, 3)
	sell(holdfast.SoldComplimentary, 4)

	basket := &command.StaffHold{Selections: []command.SeatSelection{{Kind: command.SelectSeats, Count: 1, Seats: []holdfast.SeatIndex{5}}}}
	s.send(holdfast.OK, basket)
	link := holdfast.HoldID(basket.ID)
	s.send(holdfast.OK, &command.SendPaymentLink{Hold: link, Discount: holdfast.Discount{AmountMinor: 100}, AmountMinor: price - 100})
	s.send(holdfast.OrderWithoutEmail, &command.ResendPaymentLink{Hold: link})
	s.send(holdfast.OK, &command.CancelPaymentLink{Hold: link})

	var sum view.CashReport
	s.retry("read the cash report", func(ctx context.Context) error {
		sum = nil
		days := map[time.Time]bool{} // the script may pass midnight, and faults move the clocks
		for o, err := range s.Client.Orders(ctx, s.event) {
			if err != nil {
				return err
			}
			for _, entry := range o.Entries {
				days[entry.At.UTC().Truncate(24*time.Hour)] = true
			}
		}
		for day := range days {
			totals, err := report.CashReport(ctx, s.Client, day, s.event)
			if err != nil {
				return err
			}
			for _, total := range totals {
				total.Cashier = ""
				sum.Add(total)
			}
		}
		return nil
	})
	s.expect("the cash report", sum, fmt.Sprintf("[{ card eur 1 2 %[2]d 0 0 0} { cash eur 1 2 %[2]d 0 0 %[1]d} "+
		"{ complimentary eur 1 1 0 0 0 0} { invoice eur 2 2 %[2]d 0 0 %[1]d} { transfer eur 0 0 0 %[1]d 0 0}]", price, 2*price))
	s.send(holdfast.OK, &command.CorrectPayment{Order: card, Payment: 1, Method: holdfast.InCash})
	s.send(holdfast.OK, &command.DecideGroup{Kind: holdfast.Network, Trait: holdfast.Trait{1}, Decision: holdfast.Banned})
	s.step("connect the account", func(ctx context.Context) error {
		_, err := conn.Of(s.Client).SubmitToShard(ctx, s.event.Shard, &command.SetAccount{Account: scriptAccount, Connected: true})
		return err
	})
}
