package fsm

import (
	"fmt"
	"math"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// These tests have what the reference model lacks: vouchers, bank transfers, recovery, and the sums of the ledger.

func withDonations(spec *eventspec.Spec) { spec.PaymentRules.Donations.MaxMinor = 10_000 }

// holdAndDonate holds a seat of 50.00 with a donation of 10.00. The result has the total.
func (s *shard) holdAndDonate() command.Result {
	s.Helper()
	r := s.hold(1, 0)
	s.must(holdfast.OK, &command.SetPriceTypes{Buyer: buyerNo(1), Hold: r.Hold, Donation: holdfast.ChoosePrice(new(int64(1000)))})
	r.Amount = eur(6000)
	return r
}

// bookedDonations returns the ledger's sums of donations by tender.
func (s *shard) bookedDonations() string {
	sums := map[holdfast.Tender]int64{}
	for sum := range s.m.state.orderIndex.Sums("", 0, math.MaxInt64) {
		if sum.IsDonation {
			sums[sum.By] += sum.SalesMinor + sum.CreditsMinor
			equal(s, "tax of a donation", sum.TaxMinor, 0)
		}
	}
	return fmt.Sprint(sums)
}

func TestAVoucherNeverPaysForADonation(t *testing.T) {
	s := newCheckout(t, withDonations)
	r := s.holdAndDonate()
	s.applyVoucher(r.Hold, 1, 9000)
	r.Amount = eur(1000)
	c := begin(r, 1)
	c.Capture = holdfast.CaptureAutomatic
	s.must(holdfast.OK, c)
	s.must(holdfast.OK, paidBy(r, 1, "pi"))
	equal(t, "booked", s.bookedDonations(), "map[payment:1000]")
	s.finishEffects()

	s.must(holdfast.OK, &command.Refund{Order: r.Hold.Order()})
	equal(t, "the ticket", s.voucherEffects(), "credit 5000; ")
	s.must(holdfast.OK, &command.Refund{Order: r.Hold.Order(), OnlyDonation: true})
	s.compareWithRestored()
	refunds, _ := s.finishEffects()
	equal(t, "the donation", refunds["pi"], 1000)
	equal(t, "booked", s.bookedDonations(), "map[payment:0]")
}

func TestADonationByBankTransferGoesBackWithItsEvent(t *testing.T) {
	s := newTransferSale(t, withDonations)
	r := s.holdAndDonate()
	order := r.Hold.Order()
	s.must(holdfast.OK, transferOf(r, 1))
	s.must(holdfast.OK, s.confirmation(r.Hold))
	s.must(holdfast.OK, fromStatement(order, 1, 5000))
	equal(t, "the rest", s.transferNow(r.Hold).Transfer.DueMinor, 1000)
	s.must(holdfast.OK, fromStatement(order, 2, 1000))
	equal(t, "balance", s.orderOf(order).Balance, holdfast.Balance{TotalMinor: 6000, DonationMinor: 1000, PaidMinor: 6000})
	equal(t, "on the receipt", fmt.Sprint(s.receipts()[0].Taxes().Sum().GrossMinor, s.receipts()[0].DonationMinor), "5000 1000")

	view := s.m.StateView()
	equal(t, "forecast", view.Affected(theEvent, false).ManualMinor, 6000)
	view.Release()
	s.must(holdfast.OK, &command.CancelEvent{Confirm: true})
	s.wait(100)
	equal(t, "balance", s.orderOf(order).Balance, holdfast.Balance{PaidMinor: 6000, RefundDueMinor: 6000})
	s.compareWithRestored()
}

func TestALostOrderIsMadeAgainWithItsDonation(t *testing.T) {
	lost := newCheckout(t, withDonations)
	lost.wait(5_000)
	r := lost.holdAndDonate()
	lost.must(holdfast.OK, begin(r, 1))
	lost.must(holdfast.OK, paidBy(r, 1, "pi"))
	lost.finishEffects()

	s := newCheckout(t, withDonations)
	s.must(holdfast.OK, &command.SetRestoreEpoch{RestoreEpoch: 1})
	s.must(holdfast.OK, &command.ReportUnmatchedPayment{Hold: r.Hold, Attempt: 1, Amount: r.Amount, Captured: true,
		Mode: holdfast.ModeTest, Account: "acct", Payment: "pi", Purchase: lost.m.SaleRecord(r.Hold.Order())})
	equal(t, "balance", s.orderOf(r.Hold.Order()).Balance, holdfast.Balance{TotalMinor: 6000, DonationMinor: 1000, PaidMinor: 6000})
	s.compareWithRestored()
}

func TestALateTransferBuysItsSeatAtTheChosenPrice(t *testing.T) {
	s := newTransferSale(t, withDonations, func(spec *eventspec.Spec) { spec.Tiers[0].Range.MaxMinor = 9000 })
	r := s.holdAndDonate()
	s.must(holdfast.OK, &command.SetPriceTypes{Buyer: buyerNo(1), Hold: r.Hold,
		Seats: []command.SeatPriceType{{Price: holdfast.ChoosePrice(new(int64(700)))}}})
	r.Amount = eur(1700)
	s.must(holdfast.OK, transferOf(r, 1))
	s.must(holdfast.OK, s.confirmation(r.Hold))
	s.skipTo(noonOf(nextTuesday + 10))
	equal(t, "the transfer", s.transferNow(r.Hold).State, holdfast.PaymentLinkExpired)
	s.must(holdfast.OK, fromStatement(r.Hold.Order(), 1, 1700))
	equal(t, "balance", s.orderOf(r.Hold.Order()).Balance, holdfast.Balance{TotalMinor: 1700, DonationMinor: 1000, PaidMinor: 1700})
}
