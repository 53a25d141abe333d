package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func cancel(r command.Result) *command.CancelPayment {
	return &command.CancelPayment{Buyer: buyerNo(1), Hold: r.Hold}
}

// After a card is declined, or while the bank is still deciding, the buyer can cancel the payment. The buyer can then
// pay again, change the seats or release them.
func TestCancelledPaymentFreesTheBuyer(t *testing.T) {
	for name, before := range map[string]func(s *shard, r command.Result){
		"under way": func(*shard, command.Result) {},
		"failed":    func(s *shard, r command.Result) { s.must(holdfast.OK, &command.FailPayment{Hold: r.Hold, Attempt: 1}) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newCheckout(t)
			r := s.hold(1, 1, 2)
			deadline := s.must(holdfast.OK, begin(r, 1)).Deadline
			before(s, r)
			s.wait(10_000)
			open := s.must(holdfast.OK, cancel(r))
			equal(t, "deadline", open.Deadline, deadline)
			equal(t, "amount", open.Amount, r.Amount)
			equalAll(t, "seats", s.states(1, 2), holdfast.Held, holdfast.Held)
			s.must(holdfast.OK, cancel(r))
			s.must(holdfast.AttemptOver, begin(r, 1))
			s.must(holdfast.AttemptStale, paidBy(r, 1, "pi_1"))

			r = s.must(holdfast.OK, &command.Swap{
				Buyer:      buyerNo(1),
				Hold:       r.Hold,
				Selections: wantSeats(1, 3).Selections,
			})
			again := s.must(holdfast.OK, begin(r, 2))
			equal(t, "deadline of the next attempt", again.Deadline, deadline)
			s.must(holdfast.OK, cancel(r))
			s.must(holdfast.OK, &command.Release{Buyer: buyerNo(1), Hold: r.Hold})
			equalAll(t, "seats", s.states(1, 2, 3), holdfast.Available, holdfast.Available, holdfast.Available)
			s.hold(1, 4)
		})
	}
}

// Money that arrives after the buyer has cancelled the payment and released the seats must be refunded. It must not buy
// the seats, even though they are still available.
func TestMoneyOfACancelledPaymentIsRefunded(t *testing.T) {
	s := newCheckout(t)
	r := s.hold(1, 1)
	c := begin(r, 1)
	c.Capture = holdfast.CaptureAutomatic
	s.must(holdfast.OK, c)
	s.must(holdfast.OK, cancel(r))
	s.must(holdfast.OK, &command.Release{Buyer: buyerNo(1), Hold: r.Hold})
	void, _ := s.m.Attempt(r.Hold, 1)
	s.must(holdfast.OK, &command.AckEffect{
		Effect:  void.Effect,
		Result:  holdfast.EffectFailed,
		Amount:  r.Amount,
		Payment: "pi_1",
	})
	p, _ := s.m.Payment("pi_1")
	equal(t, "ledger", p.Ledger, holdfast.Ledger{Captured: 5000, Owed: 5000})
	refund, _ := s.m.Effect(p.Effect)
	equal(t, "effect", refund.Kind, holdfast.EffectRefund)
	equalAll(t, "seats", s.states(1), holdfast.Available)
}

// If the buyer cancels a payment after the hold's deadline, the hold ends at once, even if it was being kept until the
// payment provider answers.
func TestCancellingAfterTheDeadlineEndsTheHold(t *testing.T) {
	for capture, ms := range map[holdfast.CaptureMethod]uint32{holdfast.CaptureManual: 2000, holdfast.CaptureAutomatic: 2000 + 15_000} {
		s := newCheckout(t, func(spec *eventspec.Spec) {
			spec.HoldRules.HoldTTLMs = 2000
			spec.HoldRules.PayWindowMs = 2000
			spec.PaymentRules.AutoCaptureWindowMs = 2000
		})
		r := s.hold(1, 1)
		c := begin(r, 1)
		c.Capture = capture
		s.must(holdfast.OK, c)
		s.wait(ms)
		equalAll(t, "seats", s.states(1), holdfast.Paying)
		s.must(holdfast.OK, cancel(r))
		equalAll(t, "seats", s.states(1), holdfast.Available)
		s.must(holdfast.HoldExpired, cancel(r))
	}
}

func TestOnlyTheBuyerCancelsAPayment(t *testing.T) {
	s := newCheckout(t)
	r := s.hold(1, 1)
	s.must(holdfast.OK, begin(r, 1))
	s.must(holdfast.HoldNotYours, &command.CancelPayment{Buyer: buyerNo(2), Hold: r.Hold})
	s.must(holdfast.HoldUnknown, &command.CancelPayment{Buyer: buyerNo(1), Hold: holdfast.HoldID{9}})
	s.must(holdfast.OK, paidBy(r, 1, "pi_1"))
	s.must(holdfast.HoldAlreadySold, cancel(r))
}

// Beginning a payment may extend the hold's deadline, but never shorten it.
func TestPaymentNeverShortensAHold(t *testing.T) {
	s := newSale(t, func(spec *eventspec.Spec) {
		spec.HoldRules = eventspec.HoldRules{HoldTTLMs: 600_000, PayWindowMs: 60_000}
	})
	r := s.hold(1, 1)
	equal(t, "deadline", s.must(holdfast.OK, begin(r, 1)).Deadline, r.Deadline)
}

// A total below the provider's minimum is refused before the payment begins, even if the event sets no minimum itself.
func TestTotalsBelowTheProvidersMinimumAreRefused(t *testing.T) {
	for _, c := range []struct {
		off  int64
		want holdfast.Outcome
	}{{4950, holdfast.OK}, {4951, holdfast.AmountTooSmall}, {4999, holdfast.AmountTooSmall}} {
		s := newCheckout(t, func(spec *eventspec.Spec) {
			spec.PaymentRules.MinimumTotalMinor = 0
			spec.PaymentRules.Promos = []eventspec.Promo{{Code: holdfast.PromoCode{1}, AmountMinor: c.off}}
		})
		r := s.hold(1, 1)
		q, _ := s.m.Quote(theEvent, r.Hold, holdfast.PromoCode{1})
		equal(t, "too small in the quote", q.Refused == holdfast.AmountTooSmall, c.want != holdfast.OK)
		pay := begin(r, 1)
		pay.Promo = holdfast.PromoCode{1}
		pay.Amount = eur(5000 - c.off)
		s.must(c.want, pay)
		if c.want != holdfast.OK {
			equalAll(t, "seats", s.states(1), holdfast.Held)
		}
	}
}

// A promotion code that covers the full price needs no payment. The use of the code is counted, and the order can be
// refunded.
func TestCodeForTheFullPriceSellsWithoutAPayment(t *testing.T) {
	for name, promo := range map[string]eventspec.Promo{"percent": {Bps: 10_000}, "the price": {AmountMinor: 5000}, "more than the price": {AmountMinor: 9999}} {
		t.Run(name, func(t *testing.T) {
			s := newCheckout(t, func(spec *eventspec.Spec) {
				promo.Code = holdfast.PromoCode{1}
				promo.UsesMax = 1
				spec.PaymentRules.Promos = []eventspec.Promo{
					promo,
				}
				spec.PaymentRules.FeePerOrderMinor = 200
				spec.PaymentRules.FeePerUnitMinor = 100
			})
			r := s.hold(1, 1)
			late := s.hold(2, 2)
			free := func(r command.Result, code byte) *command.Sell {
				return &command.Sell{
					Hold:      r.Hold,
					SaleKind:  holdfast.SoldWithoutCharge,
					Amount:    eur(0),
					Promo:     holdfast.PromoCode{code},
					EmailHash: holdfast.EmailHash{7},
				}
			}
			s.must(holdfast.PaymentRequired, free(r, 0))
			s.must(holdfast.PromoUnknown, free(r, 2))
			sold := s.must(holdfast.OK, free(r, 1))
			equal(t, "state", sold.OrderState, holdfast.OrderPaid)
			order, _ := s.m.Order(r.Hold.Order())
			equal(t, "contact", order.EmailHash, holdfast.EmailHash{7})
			receipt, _ := s.m.Effect(sold.Effect)
			equal(t, "effect", receipt.Kind, holdfast.EffectReceipt)
			s.must(holdfast.OK, free(r, 1))
			s.must(holdfast.PromoUsedUp, free(late, 1))
			s.must(holdfast.OK, &command.Refund{Order: r.Hold.Order(), Reason: holdfast.RefundBuyer, ReturnSeats: true})
			equalAll(t, "seats", s.states(1), holdfast.Available)
		})
	}
}

// A second refund of an order is sent at once, even if the first refund is still pending at the bank or was refused.
func TestRefundDoesNotWaitForAPendingOne(t *testing.T) {
	for name, answer := range map[string]holdfast.EffectResult{"pending": holdfast.EffectInProgress, "refused": holdfast.EffectFailed} {
		// If late is set, the second refund is requested only after the provider has answered the first.
		for _, late := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				s := newCheckout(t)
				r := s.hold(1, 1, 2)
				s.must(holdfast.OK, begin(r, 1))
				s.must(holdfast.OK, &command.AckEffect{
					Effect: s.must(holdfast.OK, paidBy(r, 1, "pi_1")).Effect,
					Result: holdfast.EffectDone,
					Amount: r.Amount,
				})
				refund := func(seat holdfast.SeatIndex) holdfast.EffectID {
					s.must(holdfast.OK, &command.Refund{
						Order:  r.Hold.Order(),
						Reason: holdfast.RefundBuyer,
						Seats:  []holdfast.SeatIndex{seat},
					})
					p, _ := s.m.Payment("pi_1")
					return p.Effect
				}
				first := refund(1)
				ack := func(id holdfast.EffectID, result holdfast.EffectResult, amount int64) {
					s.must(holdfast.OK, &command.AckEffect{
						Effect:    id,
						Result:    result,
						Amount:    eur(amount),
						ErrorCode: "bank",
					})
				}
				if late {
					ack(first, answer, 0)
				}
				second := refund(2)
				if !late {
					equal(t, "effect before the answer", second, first)
					ack(first, answer, 0)
					p, _ := s.m.Payment("pi_1")
					second = p.Effect
				}
				if second == first {
					t.Fatal("the second refund waits for the first")
				}
				x, _ := s.m.Effect(second)
				equal(t, "amount", x.Amount, eur(5000))
				equal(t, "other refunds at the provider", x.RefundedMinor, 5000)
				s.m = restored(t, snapshot(t, s.m))
				s.checkInvariants()
				ack(second, holdfast.EffectDone, 5000)
				if answer == holdfast.EffectFailed {
					alarm := false
					c := s.m.StateView()
					for p := range c.Payments(theEvent) {
						alarm = alarm || p.DeadLettered && p.Effect == first
					}
					c.Release()
					equal(t, "the refused refund is still reported", alarm, true)
					s.must(holdfast.OK, &command.RetryEffect{Effect: first})
				}
				ack(first, holdfast.EffectDone, 5000)
				p, _ := s.m.Payment("pi_1")
				equal(t, "ledger", p.Ledger, holdfast.Ledger{Captured: 10000, Refunded: 10000})
			})
		}
	}
}
