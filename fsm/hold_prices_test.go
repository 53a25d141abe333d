package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// newFamilySale creates a sale with adult/child prices of 50.00/20.00 in the gold tier and 30.00/0.00 in silver.
func newFamilySale(t testing.TB, rules eventspec.PaymentRules) *shard {
	return newCheckout(t, func(spec *eventspec.Spec) {
		spec.Prices.Types = []eventspec.PriceType{{Name: "adult"}, {Name: "child", TierMinor: []int64{2000, 0, 0}}}
		rules.Mode = holdfast.ModeTest
		rules.Account = "acct"
		spec.PaymentRules = rules
	})
}

func (s *shard) setChildren(h command.Result, seats ...holdfast.SeatIndex) command.Result {
	s.Helper()
	c := &command.SetPriceTypes{Buyer: buyerNo(1), Hold: h.Hold}
	for _, seat := range seats {
		c.Seats = append(c.Seats, command.SeatPriceType{Seat: seat, Type: 1})
	}
	return s.must(holdfast.OK, c)
}

// TestFeesOfOrdersWithFreeSeats: a free child ticket incurs no per-seat fee, so adding one does not change the total.
func TestFeesOfOrdersWithFreeSeats(t *testing.T) {
	s := newFamilySale(t, eventspec.PaymentRules{FeePerUnitMinor: 100, FeePerOrderMinor: 50})
	h := s.hold(1, 10, 11) // two seats in the silver tier, where children are free
	equal(t, "price with a child", s.setChildren(h, 11).Amount, eur(3000))
	quote, _ := s.m.Quote(theEvent, h.Hold, holdfast.PromoCode{})
	equal(t, "total", quote.Total, eur(3150))
	h.Amount = eur(3150)
	s.must(holdfast.OK, begin(h, 1))
}

// TestRefundsFollowThePriceTypes: refunding a child's or an adult's seat returns the price paid for that seat.
func TestRefundsFollowThePriceTypes(t *testing.T) {
	s := newFamilySale(t, eventspec.PaymentRules{})
	h := s.hold(1, 0, 1)
	h.Amount = s.setChildren(h, 0).Amount
	equal(t, "price", h.Amount, eur(7000))
	s.must(holdfast.OK, begin(h, 1))
	s.must(holdfast.OK, paidBy(h, 1, "pi_1"))
	s.must(holdfast.OK, &command.Refund{
		Order:       h.Hold.Order(),
		Reason:      holdfast.RefundBuyer,
		Seats:       []holdfast.SeatIndex{0},
		ReturnSeats: true,
	})
	order, _ := s.m.Order(h.Hold.Order())
	equal(t, "refund of the child", order.Ledger.Owed, 2000)
	equalAll(t, "prices", soldAt(order), holdfast.SeatPrice{Type: 1, AmountMinor: 2000},
		holdfast.SeatPrice{AmountMinor: 5000})
	equal(t, "price of the returned seat", s.hold(2, 0).Amount, eur(5000))
}

// TestLatePaymentsKeepThePriceTypes: if a payment arrives after its hold has ended, the order still has the price types
// (here adult and child) that the buyer chose.
func TestLatePaymentsKeepThePriceTypes(t *testing.T) {
	s := newFamilySale(t, eventspec.PaymentRules{AutoCaptureWindowMs: 1000})
	h := s.hold(1, 0, 1)
	h.Amount = s.setChildren(h, 1).Amount
	pay := begin(h, 1)
	pay.Capture = holdfast.CaptureAutomatic
	s.must(holdfast.OK, pay)
	s.wait(400_000)
	p, _ := s.m.Attempt(h.Hold, 1)
	s.must(holdfast.OK, &command.AckEffect{Effect: p.Effect, Result: holdfast.EffectDone, Amount: eur(0)})
	s.hold(2, 2)
	equal(t, "state of the seat", s.states(0)[0], holdfast.Available)
	s.must(holdfast.OK, &command.ReportUnmatchedPayment{
		Hold:     h.Hold,
		Attempt:  1,
		Amount:   h.Amount,
		Captured: true,
		Mode:     holdfast.ModeTest,
		Account:  "acct",
		Payment:  "pi_1",
	})
	order, ok := s.m.Order(h.Hold.Order())
	equal(t, "there is an order", ok, true)
	equalAll(t, "prices", soldAt(order), holdfast.SeatPrice{AmountMinor: 5000},
		holdfast.SeatPrice{Type: 1, AmountMinor: 2000})
}

// TestMoneyOfAddOns checks payments for add-ons, here a parking space. Parking incurs no per-seat fee. A payment that
// arrives after its hold expired gets another space if necessary. A refund puts the space back on sale.
func TestMoneyOfAddOns(t *testing.T) {
	var parking command.SeatSelection
	s := newCheckout(t, func(spec *eventspec.Spec) {
		spec.PaymentRules = eventspec.PaymentRules{
			Mode:                holdfast.ModeTest,
			Account:             "acct",
			FeePerUnitMinor:     100,
			AutoCaptureWindowMs: 1000,
			KeepFees:            true,
		}
		spec.AddAddOn("parking", 800, 2, 1)
		parking = command.SeatSelection{Kind: command.SelectAddOn, Section: spec.AddOns()[0], Count: 1}
	})
	withParking := func(seat holdfast.SeatIndex) []command.SeatSelection {
		return []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{seat}}, parking}
	}
	h := s.must(holdfast.OK, &command.Hold{Buyer: buyerNo(1), Selections: withParking(0)})
	h.Amount = eur(5000 + 800 + 100)
	pay := begin(h, 1)
	pay.Capture = holdfast.CaptureAutomatic
	s.must(holdfast.OK, pay)
	s.wait(400_000)
	p, _ := s.m.Attempt(h.Hold, 1)
	s.must(holdfast.OK, &command.AckEffect{Effect: p.Effect, Result: holdfast.EffectDone, Amount: eur(0)})
	other := s.must(holdfast.OK, &command.Hold{Buyer: buyerNo(2), Selections: withParking(1)})
	s.must(holdfast.OK, &command.ReportUnmatchedPayment{
		Hold:     h.Hold,
		Attempt:  1,
		Amount:   h.Amount,
		Captured: true,
		Mode:     holdfast.ModeTest,
		Account:  "acct",
		Payment:  "pi_1",
	})
	order, _ := s.m.Order(h.Hold.Order())
	equalAll(t, "units", order.Seats, 0, other.Seats[1]+1)

	s.must(holdfast.AddOnUnavailable, &command.Hold{Buyer: buyerNo(3), Selections: withParking(2)})
	s.must(holdfast.OK, &command.Refund{
		Order:       order.ID,
		Reason:      holdfast.RefundBuyer,
		Seats:       order.Seats[1:],
		ReturnSeats: true,
	})
	order, _ = s.m.Order(order.ID)
	equal(t, "refund", order.Ledger.Owed, 800)
	s.must(holdfast.OK, &command.Hold{Buyer: buyerNo(3), Selections: withParking(2)})
}

// soldAt returns the price type and the price of each ticket of an order.
func soldAt(o holdfast.Order) (prices []holdfast.SeatPrice) {
	for _, t := range o.Tickets {
		prices = append(prices, holdfast.SeatPrice{Type: t.Type, AmountMinor: t.Amounts.PriceMinor})
	}
	return prices
}
