package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func TestStaffRefundAsCreditOnlyOnce(t *testing.T) {
	s := newCheckout(t)
	order := s.capturingOrder("pi", 0, 1)
	credit := func() *command.Refund {
		return &command.Refund{Order: order, Seats: []holdfast.SeatIndex{0}, AsCredit: true}
	}
	s.must(holdfast.CreditUnavailable, credit())
	s.finishEffects()
	s.compareWithRestored()
	results := s.entry(0, credit(), credit())
	equal(t, "first", results[0].Outcome, holdfast.OK)
	equal(t, "second", results[1].Outcome, holdfast.SeatNotInOrder)
	equal(t, "effects", s.voucherEffects(), "credit 5000; ")

	s.must(holdfast.OK, &command.Refund{Order: order})
	refunds, _ := s.finishEffects()
	equal(t, "to the card", refunds["pi"], 5000)
	equal(t, "refunds", s.refundsByPayment(order), "[#0 voucher 5000 paid #0 online 5000 paid]")
}

func TestADisputedPaymentGivesNoCredit(t *testing.T) {
	s := newCheckout(t)
	order := s.paidOrder("pi", 0)
	s.must(holdfast.OK, &command.Dispute{Payment: "pi", State: holdfast.DisputeOpened, Amount: eur(5000), Refundable: true})
	s.must(holdfast.CreditUnavailable, &command.Refund{Order: order, AsCredit: true})
}

// cancelWithChoice cancels the event, and lets buyers choose credit for two days.
func (s *shard) cancelWithChoice() {
	s.Helper()
	s.must(holdfast.OK, &command.CancelEvent{Confirm: true, CreditDays: 2})
	s.wait(1)
	refunds, _ := s.finishEffects()
	equal(s, "refunds that are sent at once", len(refunds), 0)
}

func choice(order holdfast.OrderID, asCredit bool) *command.ReturnOrder {
	return &command.ReturnOrder{Order: order, OnlyRefunds: true, AsCredit: asCredit}
}

func TestBuyersChooseAfterACancellation(t *testing.T) {
	s := newCheckout(t)
	takesCredit := s.paidOrder("pi_credit", 0)
	wantsMoney := s.paidOrder("pi_now", 1)
	isSilent := s.paidOrder("pi_later", 2)
	asksStaff := s.paidOrder("pi_staff", 3)
	s.compareWithRestored()
	s.cancelWithChoice()
	equal(t, "may become credit", s.orderOf(isSilent).Refunds[0].MayBecomeCredit(), true)

	s.must(holdfast.OK, choice(takesCredit, true))
	s.must(holdfast.OK, choice(takesCredit, true))
	s.must(holdfast.OK, choice(takesCredit, false))
	s.must(holdfast.RefundPending, &command.MarkRefunded{Order: asksStaff, Refund: 1})
	s.must(holdfast.OK, &command.MarkRefunded{Order: asksStaff, Refund: 1, AsCredit: true})
	s.must(holdfast.RefundUnknown, &command.MarkRefunded{Order: asksStaff, Refund: 1, AsCredit: true})
	equal(t, "effects", s.voucherEffects(), "credit 5000; credit 5000; ")
	s.must(holdfast.OK, choice(wantsMoney, false))
	s.must(holdfast.CreditUnavailable, choice(wantsMoney, true))
	refunds, _ := s.finishEffects()
	equal(t, "payments refunded now", len(refunds), 1)
	equal(t, "refunded now", refunds["pi_now"], 5000)

	s.applied = nil // the comparison cannot follow a leap of the clock
	s.fastForward(2 * 86_400_000)
	s.wait(1)
	s.must(holdfast.CreditUnavailable, choice(isSilent, true))
	refunds, _ = s.finishEffects()
	equal(t, "payments refunded later", len(refunds), 1)
	equal(t, "refunded later", refunds["pi_later"], 5000)
}

func TestMoneyThatGoesBackOtherwiseEndsTheChoice(t *testing.T) {
	for name, happens := range map[string]command.Command{
		"dispute":         &command.Dispute{Payment: "pi", State: holdfast.DisputeOpened, Amount: eur(5000)},
		"inquiry":         &command.Dispute{Payment: "pi", State: holdfast.DisputeOpened, Amount: eur(5000), Refundable: true},
		"chargeback":      &command.Dispute{Payment: "pi", State: holdfast.DisputeLost, Amount: eur(5000)},
		"provider refund": &command.ReportRefunds{Payment: "pi", Refunded: eur(5000)},
	} {
		t.Run(name, func(t *testing.T) {
			s := newCheckout(t)
			order := s.paidOrder("pi", 0)
			s.cancelWithChoice()
			s.must(holdfast.OK, happens)
			s.must(holdfast.CreditUnavailable, choice(order, true))
		})
	}
}

func TestAPurchaseWithAnExchangeHasOneChoice(t *testing.T) {
	s := newExchangesWithFees(t)
	first := s.paidOrder("pi", 10, 11)
	paid := s.orderOf(first).Amount.AmountMinor
	second := s.exchangeAtNoCost(first, 1, 12)
	s.compareWithRestored()
	s.cancelWithChoice()
	s.must(holdfast.OK, choice(second, true))
	equal(t, "credit", s.orderOf(first).Balance.RefundedMinor+s.orderOf(second).Balance.RefundedMinor, paid)
	s.applied = nil // the comparison cannot follow a leap of the clock
	s.fastForward(3 * 86_400_000)
	s.wait(1)
	refunds, _ := s.finishEffects()
	equal(t, "refunds by the provider", len(refunds), 0)
}

func TestACancelledCashSaleCanBecomeCredit(t *testing.T) {
	s := newBoxOffice(t)
	order := s.sellAs("ann", holdfast.SoldForCash, 5100, 0)
	s.cancelWithChoice()
	s.must(holdfast.OK, choice(order, true))
	equal(t, "refunds", s.refundsByPayment(order), "[#0 voucher 5100 paid]")
	s.must(holdfast.RefundUnknown, &command.MarkRefunded{Order: order, Refund: 1, Method: holdfast.InCash})
}

func TestAReturnedTicketCanBecomeCredit(t *testing.T) {
	s := newCheckout(t, func(spec *eventspec.Spec) { spec.Resale.Enabled = true })
	order := s.paidOrder("pi", 0, 1)
	s.must(holdfast.OK, &command.ReturnTicket{Order: order, Ticket: 1, AsCredit: true})
	s.must(holdfast.OK, &command.ReturnTicket{Order: order, Ticket: 2, AsCredit: true})
	s.must(holdfast.OK, &command.WithdrawReturn{Order: order, Ticket: 2})
	s.must(holdfast.OK, &command.ReturnTicket{Order: order, Ticket: 2})
	s.compareWithRestored()
	s.paidOrder("pi_next", 0, 1)
	equal(t, "refunds", s.refundsByPayment(order), "[#0 voucher 5000 paid #0 online 5000 paid]")
}

func TestAnOrderOfVoucherAndCardGoesBackToBoth(t *testing.T) {
	for name, c := range map[string]struct {
		happens func(*shard, holdfast.OrderID) holdfast.OrderID
		want    string
	}{
		"cancellation": {func(s *shard, order holdfast.OrderID) holdfast.OrderID {
			s.must(holdfast.OK, &command.CancelEvent{Confirm: true})
			s.wait(1)
			return order
		}, "[#0 online 4000 paid #1 voucher 6000 paid]"},
		"resale": {func(s *shard, order holdfast.OrderID) holdfast.OrderID {
			s.must(holdfast.OK, &command.ReturnTicket{Order: order, Ticket: 1})
			s.paidOrder("pi_next", 0)
			return order
		}, "[#0 online 4000 paid #1 voucher 1000 paid]"},
		"exchange": {func(s *shard, order holdfast.OrderID) holdfast.OrderID {
			next := s.exchangeAtNoCost(order, 1, 2)
			s.must(holdfast.OK, &command.Refund{Order: order, Seats: []holdfast.SeatIndex{1}})
			s.must(holdfast.OK, &command.Refund{Order: next})
			return next
		}, "[#1 voucher 5000 paid]"},
		"chargeback after an exchange": {func(s *shard, order holdfast.OrderID) holdfast.OrderID {
			next := s.exchangeAtNoCost(order, 1, 2)
			s.must(holdfast.OK, &command.Dispute{Payment: "pi", State: holdfast.DisputeLost, Amount: eur(4000)})
			s.must(holdfast.OK, &command.Refund{Order: order, WholePurchase: true})
			equal(s, "refunds of the first order", s.refundsByPayment(order), "[#1 voucher 1000 paid]")
			return next
		}, "[#1 voucher 5000 paid]"},
		"cancellation during a dispute": {func(s *shard, order holdfast.OrderID) holdfast.OrderID {
			s.must(holdfast.OK, &command.Dispute{Payment: "pi", State: holdfast.DisputeOpened, Amount: eur(4000)})
			s.must(holdfast.OK, &command.CancelEvent{Confirm: true})
			s.wait(1)
			s.must(holdfast.OK, &command.Dispute{Payment: "pi", State: holdfast.DisputeLost, Amount: eur(4000)})
			equal(s, "loss", s.orderOf(order).Ledger.ChargebackLoss, 0)
			return order
		}, "[#0 online 4000 offset #1 voucher 6000 paid]"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newCheckout(t, func(spec *eventspec.Spec) {
				spec.Resale.Enabled = true
				spec.Exchanges.Enabled = true
				spec.HoldRules.SkipCoolDown = true
			})
			order := c.happens(s, s.orderOfVoucherAndCard())
			s.finishEffects()
			equal(t, "refunds", s.refundsByPayment(order), c.want)
		})
	}
}

func TestAVoucherCarriesItsCardIntoTheLimit(t *testing.T) {
	s := newCheckout(t, func(spec *eventspec.Spec) { spec.HoldRules.SeatsPerBuyer = 1 })
	card := holdfast.Trait{9}
	note := func(buyer byte, hold holdfast.HoldID) *command.UseVoucher {
		c := voucherStep(hold, buyer, command.VoucherNote, 5000)
		c.Buyer = buyerNo(buyer)
		c.Card = card
		return c
	}
	first := s.hold(1, 0).Hold
	second := s.hold(2, 1).Hold
	for buyer, hold := range []holdfast.HoldID{first, second} {
		c := note(byte(buyer+1), hold)
		s.must(holdfast.OK, c)
		s.must(holdfast.OK, &command.UseVoucher{Hold: hold, Buyer: c.Buyer, Use: c.Use, Step: command.VoucherConfirm})
	}
	s.must(holdfast.OK, &command.Sell{Hold: first, SaleKind: holdfast.SoldWithoutCharge, Amount: eur(0)})
	s.must(holdfast.CardOverLimit, &command.Sell{Hold: second, SaleKind: holdfast.SoldWithoutCharge, Amount: eur(0)})
	s.must(holdfast.CardOverLimit, note(3, s.hold(3, 2).Hold))

	s.must(holdfast.OK, &command.Refund{Order: first.Order()})
	var credited holdfast.Trait
	s.m.DueMessages(holdfast.EffectCredit, 1, func(x holdfast.Effect) bool {
		credited = x.Card
		return false
	})
	equal(t, "the card of the credit", credited, card)
}
