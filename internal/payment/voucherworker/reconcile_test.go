package voucherworker_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/payment/voucherworker"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// These tests bring one shard into the state that it has if the other one has lost some time.

func (s *site) setEpoch(isReconciled bool) {
	for _, event := range []holdfast.EventRef{s.shop, s.show} {
		s.must(admin.Of(s.Client).SetRestoreEpoch(s.Context(), event.Shard, 1, isReconciled))
	}
}

func (s *site) reconcile() (findings []string) {
	var events []view.Event
	for _, event := range []holdfast.EventRef{s.shop, s.show} {
		e, err := s.Event(s.Context(), event)
		s.must(err)
		events = append(events, e)
	}
	repairs, err := voucherworker.Worker{Client: s.Client}.Reconcile(s.Context(), events)
	s.must(err)
	for _, r := range repairs {
		findings = append(findings, fmt.Sprint(r.Finding, " ", r.Amount.AmountMinor))
	}
	slices.Sort(findings)
	return findings
}

// wantRepairs suspends the sales, and reconciles twice.
func (s *site) wantRepairs(want ...string) {
	s.Helper()
	s.setEpoch(false)
	if got := s.reconcile(); !slices.Equal(got, want) {
		s.Fatalf("the repairs are %q, want %q", got, want)
	}
	if again := s.reconcile(); len(again) > 0 {
		s.Fatalf("the second time, the repairs are %q", again)
	}
}

func (s *site) wantVoucher(id holdfast.TicketID, balanceMinor int64) {
	s.Helper()
	v, err := s.GetVoucher(s.Context(), id)
	s.must(err)
	if v.BalanceMinor != balanceMinor {
		s.Fatalf("the balance is %d, want %d: %+v", v.BalanceMinor, balanceMinor, v.Charges)
	}
}

func (s *site) charge(use holdfast.VoucherUseID, pays holdfast.HoldID, minor int64, settle bool) {
	s.send(s.shop, &command.ChargeVoucher{Order: s.voucher.Order, Ticket: 1, Use: use, Pays: pays, AmountMinor: minor, Settle: settle})
}

func (s *site) creditFor(order holdfast.OrderID) holdfast.TicketID {
	return holdfast.TicketID{Order: holdfast.CreditOrderID(s.shop.ID, order, 1), Number: 1}
}

func TestASpendThatTheShopHasLostIsBookedBeforeSalesResume(t *testing.T) {
	inSite(t, func(s *site) {
		basket := s.basket(s.show)
		s.must(s.ApplyVoucher(s.Context(), basket))
		s.sell(basket, 0)
		s.wantBalance(1000)
		order, err := s.GetOrder(s.Context(), s.show, basket.Hold.Order())
		s.must(err)
		s.charge(order.Payments[0].VoucherUse, basket.Hold, 0, true)
		s.wantRepairs("spend_booked 5000")
		s.wantVoucher(s.voucher, 1000)
	})
}

func TestChargesForLostOrdersReturnToTheVoucher(t *testing.T) {
	inSite(t, func(s *site) {
		s.charge(holdfast.VoucherUseID{1}, s.basket(s.show).Hold, 5000, true)
		s.charge(holdfast.VoucherUseID{2}, s.basket(s.show).Hold, 1000, false)
		s.wantRepairs("amount_returned 5000")
		s.wantVoucher(s.voucher, 6000)
	})
}

func TestAHoldCannotSpendWhatTheShopHasReleased(t *testing.T) {
	inSite(t, func(s *site) {
		basket := s.basket(s.show)
		s.must(s.ApplyVoucher(s.Context(), basket))
		s.wantRepairs()
		s.setEpoch(true)
		s.sell(basket, 5000)
		s.wantBalance(6000)
	})
}

func TestLostCreditIsIssuedAgain(t *testing.T) {
	inSite(t, func(s *site) {
		basket := s.basket(s.show)
		s.sell(basket, 5000)
		s.setEpoch(false) // so that the worker gets no effect
		s.send(s.show, &command.Refund{Order: basket.Hold.Order(), Reason: holdfast.RefundOrganizer, AsCredit: true})
		s.wantRepairs()
		for e, err := range s.Effects(s.Context(), s.show) {
			s.must(err)
			if e.Kind == holdfast.EffectCredit {
				s.send(s.show, &command.AckEffect{Effect: e.ID, Result: holdfast.EffectDone, Amount: e.Amount})
			}
		}
		s.wantRepairs("credit_issued 5000")
		s.wantVoucher(s.creditFor(basket.Hold.Order()), 5000)
	})
}

func TestCreditStandsOnlyIfItsRefundCanBeRepeated(t *testing.T) {
	inSite(t, func(s *site) {
		sold := s.basket(s.show)
		s.sell(sold, 5000)
		lost := s.basket(s.show)
		s.send(s.shop, &command.IssueCredit{Refunded: sold.Hold.Order(), Refund: 1, Amount: euros(2000)})
		s.send(s.shop, &command.IssueCredit{Refunded: lost.Hold.Order(), Refund: 1, Amount: euros(700)})
		s.wantRepairs("credit_withdrawn 700", "refund_repeated 2000")
		s.wantVoucher(s.creditFor(sold.Hold.Order()), 2000)
		s.wantVoucher(s.creditFor(lost.Hold.Order()), 0)
		order, err := s.GetOrder(s.Context(), s.show, sold.Hold.Order())
		s.must(err)
		if order.Balance.TotalMinor != 3000 {
			s.Errorf("the order is worth %d, want 3000", order.Balance.TotalMinor)
		}
	})
}

// usableCredit returns the balances of the shop's credit that is not used up, once the worker has finished.
func (s *site) usableCredit() (balances []int64) {
	s.wantBalance(6000)
	for o, err := range s.Orders(s.Context(), s.shop) {
		s.must(err)
		if o.SaleKind == holdfast.SoldAsCredit && o.Tickets[0].IsUsableVoucher() {
			balances = append(balances, o.Tickets[0].Voucher.BalanceMinor)
		}
	}
	slices.Sort(balances)
	return balances
}

func TestALaterRefundDoesNotTakeTheCreditOfALostOne(t *testing.T) {
	for name, c := range map[string]struct {
		lostNumber    uint16
		before, after []int64 // refunds before and after the reconciliation
		want          []int64
	}{
		"the same amount":         {lostNumber: 2, after: []int64{100, 700}, want: []int64{100, 700}},
		"another amount":          {lostNumber: 2, after: []int64{100, 900}, want: []int64{100, 900}},
		"while sales are paused":  {lostNumber: 1, before: []int64{900}, want: []int64{900}},
		"staff repeat the refund": {lostNumber: 1, before: []int64{700}},
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, func(s *site) {
				basket := s.basket(s.show)
				s.sell(basket, 5000)
				refund := func(amounts []int64) {
					for _, minor := range amounts {
						s.send(s.show, &command.Refund{Order: basket.Hold.Order(), Reason: holdfast.RefundOrganizer, NoTickets: true,
							Amount: euros(minor), AsCredit: true})
					}
				}
				s.send(s.shop, &command.IssueCredit{Refunded: basket.Hold.Order(), Refund: c.lostNumber, Amount: euros(700)})
				spent := holdfast.CreditOrderID(s.shop.ID, basket.Hold.Order(), c.lostNumber)
				s.setEpoch(false)
				refund(c.before)
				s.reconcile()
				s.setEpoch(true)
				s.send(s.shop, &command.ChargeVoucher{Order: spent, Ticket: 1, Use: holdfast.VoucherUseID{1}, AmountMinor: 700, Settle: true})
				refund(c.after)
				if got := s.usableCredit(); !slices.Equal(got, c.want) {
					s.Errorf("the buyer has the credit %v, want %v", got, c.want)
				}
			})
		})
	}
}

func TestAPaymentAfterTheReconciliationSpendsNothingOfAVoucher(t *testing.T) {
	inSite(t, func(s *site) {
		rules := eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct"}
		shop := specOf("test-vouchers", "acme", 6000)
		shop.Vouchers.Enabled = true
		shop.PaymentRules = rules
		s.shop = s.cluster.LoadEvent(shop)
		bought := s.basket(s.shop)
		s.sell(bought, 6000)
		s.voucher = holdfast.TicketID{Order: bought.Hold.Order(), Number: 1}
		show := specOf("online", "acme", 5000)
		show.PaymentRules = rules
		s.show = s.cluster.LoadEvent(show)

		buyer := holdfast.BuyerOf("ada")
		h, err := s.Hold(s.Context(), client.HoldRequest{Event: s.show, Buyer: buyer, Selections: []client.Selection{client.General{Count: 1}}})
		s.must(err)
		s.must(s.ApplyVoucher(s.Context(), client.VoucherRequest{Event: s.show, Buyer: buyer, Hold: h.ID, Voucher: s.voucher, LimitMinor: 2000}))
		s.send(s.show, &command.BeginPayment{Buyer: buyer, Hold: h.ID, Attempt: 1, Amount: euros(3000), Capture: holdfast.CaptureAutomatic})
		s.wantRepairs()
		s.wantVoucher(s.voucher, 6000)

		_, err = conn.Of(s.Client).Submit(s.Context(), s.show, &command.Sell{Hold: h.ID, SaleKind: holdfast.SoldByPayment, Attempt: 1,
			Amount: euros(3000), Payment: "pay_1", Mode: rules.Mode, Account: rules.Account})
		if !errors.As(err, new(*holdfast.Refusal)) {
			s.Errorf("the sale that counts on the released amount: %v", err)
		}
	})
}
