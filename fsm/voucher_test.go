package fsm

import (
	"fmt"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

var someVoucher = holdfast.TicketID{Order: holdfast.OrderID{7}, Number: 1}

func voucherStep(hold holdfast.HoldID, use byte, step command.VoucherStep, minor int64) *command.UseVoucher {
	return &command.UseVoucher{Hold: hold, Buyer: buyerNo(1), Use: holdfast.VoucherUseID{use}, Step: step, Voucher: someVoucher,
		Amount: eur(minor), Mode: holdfast.ModeTest}
}

func (s *shard) applyVoucher(hold holdfast.HoldID, use byte, minor int64) {
	s.Helper()
	s.must(holdfast.OK, voucherStep(hold, use, command.VoucherNote, minor))
	s.must(holdfast.OK, voucherStep(hold, use, command.VoucherConfirm, minor))
}

// voucherEffects lists the kinds and amounts of the effects that wait for the voucher shop.
func (s *shard) voucherEffects() (list string) {
	for _, x := range s.m.Effects(0, 100) {
		if x.Kind.IsOfVoucher() {
			list += fmt.Sprintf("%s %d; ", x.Kind, x.Amount.AmountMinor)
		}
	}
	return list
}

// orderOfVoucherAndCard buys two seats of 50.00, with a voucher of 60.00 and the card payment pi.
func (s *shard) orderOfVoucherAndCard() holdfast.OrderID {
	s.Helper()
	r := s.hold(1, 0, 1)
	s.applyVoucher(r.Hold, 1, 6000)
	s.must(holdfast.AmountMismatch, begin(r, 1))
	r.Amount = eur(4000)
	s.must(holdfast.VoucherNotAccepted, begin(r, 1))
	automatic := begin(r, 1)
	automatic.Capture = holdfast.CaptureAutomatic
	s.must(holdfast.OK, automatic)
	s.must(holdfast.HoldInPayment, voucherStep(r.Hold, 1, command.VoucherRemove, 0))
	s.must(holdfast.OK, paidBy(r, 1, "pi"))
	s.must(holdfast.OK, paidBy(r, 1, "pi"))
	equal(s, "effects of the sale", s.voucherEffects(), "voucher 6000; ")
	s.compareWithRestored()
	s.finishEffects()
	return r.Hold.Order()
}

func TestARefundReturnsToTheCardAndThenToTheVoucher(t *testing.T) {
	s := newCheckout(t)
	order := s.orderOfVoucherAndCard()
	s.must(holdfast.OK, &command.Refund{Order: order, Seats: []holdfast.SeatIndex{0}})
	equal(t, "credit", s.voucherEffects(), "credit 1000; ")
	s.compareWithRestored()
	refunds, _ := s.finishEffects()
	equal(t, "to the card", refunds["pi"], 4000)

	s.must(holdfast.OK, &command.Refund{Order: order, Method: holdfast.InCash})
	equal(t, "credit instead of cash", s.voucherEffects(), "credit 5000; ")
	equal(t, "uses", len(s.m.event(theEvent).VoucherUses), 0)
}

func TestAChargebackTakesNothingOfAVoucher(t *testing.T) {
	s := newCheckout(t)
	order := s.orderOfVoucherAndCard()
	s.must(holdfast.OK, &command.Refund{Order: order, NoTickets: true, Amount: eur(3000)})
	s.finishEffects()
	s.must(holdfast.OK, &command.Dispute{Payment: "pi", State: holdfast.DisputeLost, Amount: eur(4000)})
	o, _ := s.m.Order(order)
	equal(t, "remaining", o.RemainingMinor, 6000)
	equal(t, "loss", o.Ledger.ChargebackLoss, 3000)
}

func TestVouchersCanPayForEverything(t *testing.T) {
	s := newCheckout(t)
	r := s.hold(1, 0)
	s.applyVoucher(r.Hold, 1, 2000)
	s.must(holdfast.OK, voucherStep(r.Hold, 2, command.VoucherNote, 9000))
	free := func() *command.Sell {
		return &command.Sell{Hold: r.Hold, SaleKind: holdfast.SoldWithoutCharge, Amount: eur(0)}
	}
	s.must(holdfast.PaymentRequired, free()) // the second is not reserved yet
	s.must(holdfast.OK, voucherStep(r.Hold, 2, command.VoucherConfirm, 0))
	s.applyVoucher(r.Hold, 3, 100)
	s.must(holdfast.OK, free())
	s.must(holdfast.OK, free())
	equal(t, "effects", s.voucherEffects(), "voucher 2000; voucher 3000; voucher 0; ")
	o, _ := s.m.Order(r.Hold.Order())
	equal(t, "paid by", fmt.Sprint(o.SaleKind, o.PaidBy(), o.Balance.PaidMinor), "voucher [voucher] 5000")
}

func TestVouchersLeaveAnAmountThatCanBeCharged(t *testing.T) {
	s := newCheckout(t)
	r := s.hold(1, 0)
	s.applyVoucher(r.Hold, 1, 4990)
	quote, _ := s.m.Quote(theEvent, r.Hold, holdfast.PromoCode{})
	equal(t, "rest", quote.Total, eur(50))
	equal(t, "voucher", quote.Vouchers[0].AmountMinor, 4950)
}

func TestAVoucherIsReleasedWithItsHold(t *testing.T) {
	s := newCheckout(t)
	r := s.hold(1, 0)
	s.must(holdfast.VoucherUnusable, voucherStep(r.Hold, 1, command.VoucherConfirm, 0))
	s.applyVoucher(r.Hold, 1, 2000)
	s.must(holdfast.OK, voucherStep(r.Hold, 1, command.VoucherRemove, 0))
	s.must(holdfast.VoucherUnusable, voucherStep(r.Hold, 1, command.VoucherConfirm, 0))
	s.must(holdfast.OK, voucherStep(r.Hold, 2, command.VoucherNote, 2000))
	s.must(holdfast.OK, &command.Release{Buyer: buyerNo(1), Hold: r.Hold})
	equal(t, "effects", s.voucherEffects(), "voucher 0; voucher 0; ")
	s.compareWithRestored()
}

func TestABalanceIsReservedOnlyOnce(t *testing.T) {
	s := newVoucherShop(t, 0)
	order := s.capturingVouchers(1)
	charge := func(want holdfast.Outcome, use byte, minor int64, settle bool) {
		t.Helper()
		s.must(want, &command.ChargeVoucher{Order: order, Ticket: 1, Use: holdfast.VoucherUseID{use}, AmountMinor: minor, Settle: settle})
	}
	charge(holdfast.VoucherUnusable, 1, 3000, false)
	s.finishEffects()
	charge(holdfast.OK, 1, 3000, false)
	charge(holdfast.OK, 1, 3000, false)
	charge(holdfast.VoucherUnusable, 2, 2001, false)
	charge(holdfast.OK, 1, 1000, true)
	charge(holdfast.OK, 2, 0, true)
	charge(holdfast.VoucherUnusable, 2, 2001, false) // its release has overtaken it
	charge(holdfast.OK, 3, 3999, false)
	s.compareWithRestored()
	v, err := answerVoucher(s.m, &query.Call{Event: theEvent}, query.VoucherRequest{Voucher: holdfast.TicketID{Order: order, Number: 1}})
	equal(t, "error", err, nil)
	equal(t, "balance", v.BalanceMinor, 1)

	another := s.must(holdfast.OK, &command.Hold{Buyer: buyerNo(1), Selections: someVouchers(1)})
	s.must(holdfast.VoucherNotAccepted, voucherStep(another.Hold, 9, command.VoucherNote, 1))
	s.must(holdfast.OK, &command.Dispute{Payment: "pi", State: holdfast.DisputeOpened, Amount: eur(5000)})
	charge(holdfast.VoucherUnusable, 4, 1, false)
}
