package refmodel

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// newDonation holds two tickets of 10.00 with a donation of 7.00.
func newDonation(t *testing.T) (*changeScene, holdfast.HoldID) {
	s := newChangeScene(newDice(t, 0))
	s.edit(1, func(spec *eventspec.Spec) { spec.PaymentRules.Donations.MaxMinor = 700 })
	id := s.do(holdfast.OK, 1, &command.Hold{Buyer: people[0], Selections: placesOf(daySection, 2)})
	donate := func(want holdfast.Outcome, minor int64) {
		s.do(want, 1, &command.SetPriceTypes{Buyer: people[0], Hold: id, Donation: holdfast.ChoosePrice(&minor)})
	}
	donate(holdfast.DonationNotAllowed, 701)
	donate(holdfast.DonationNotAllowed, -1)
	donate(holdfast.OK, 700)
	s.restore(s.t)
	return s, id
}

func (s *changeScene) refundDonation(want holdfast.Outcome, id holdfast.HoldID) {
	s.t.Helper()
	s.do(want, s.eventOf(id), &command.Refund{Order: id.Order(), Reason: holdfast.RefundOrganizer, OnlyDonation: true})
}

func TestWhatBecomesOfADonation(t *testing.T) {
	cancel := func(s *changeScene, date holdfast.EventID) {
		s.do(holdfast.OK, date, &command.CancelEvent{Confirm: true})
		s.idle(s.t, 1)
	}
	dispute := func(s *changeScene, state holdfast.DisputeState) {
		s.do(holdfast.OK, 1, &command.Dispute{Payment: "pi_1", State: state, Amount: s.money(2700)})
	}
	refundTickets := func(s *changeScene, id holdfast.HoldID) {
		s.refund(id, 1)
		s.refund(id, 2)
	}
	moveToSecondDate := func(s *changeScene, id holdfast.HoldID) {
		s.refund(id, 2)
		s.exchange(id, daySection, command.ChangeOrder{})
	}
	for name, c := range map[string]struct {
		left, sent int64 // of the donation, and what refunds of the first order wait for the provider
		then       func(*changeScene, holdfast.HoldID)
	}{
		"tickets are refunded": {700, 2000, refundTickets},
		"too large an amount": {700, 0, func(s *changeScene, id holdfast.HoldID) {
			s.do(holdfast.RefundTooLarge, 1, &command.Refund{Order: id.Order(), Reason: holdfast.RefundOrganizer, Amount: s.money(2001)})
		}},
		"staff refund it": {0, 700, func(s *changeScene, id holdfast.HoldID) {
			s.refundDonation(holdfast.OK, id)
			s.refundDonation(holdfast.NoDonationToRefund, id)
		}},
		"it was refunded at the provider": {0, 200, func(s *changeScene, id holdfast.HoldID) {
			s.refundAtProvider("pi_1", 500)
			s.refundDonation(holdfast.OK, id)
		}},
		"all is refunded at the provider": {0, 0, func(s *changeScene, _ holdfast.HoldID) { s.refundAtProvider("pi_1", 2700) }},
		"the event is cancelled":          {0, 2700, func(s *changeScene, _ holdfast.HoldID) { cancel(s, 1) }},
		"cancelled after a refund": {0, 2700, func(s *changeScene, id holdfast.HoldID) {
			refundTickets(s, id)
			cancel(s, 1)
		}},
		"the date that was left is cancelled": {700, 1000, func(s *changeScene, id holdfast.HoldID) {
			moveToSecondDate(s, id)
			cancel(s, 1)
		}},
		"the new date is cancelled": {0, 1700, func(s *changeScene, id holdfast.HoldID) {
			moveToSecondDate(s, id)
			cancel(s, 2)
		}},
		"a chargeback": {0, 0, func(s *changeScene, _ holdfast.HoldID) { dispute(s, holdfast.DisputeLost) }},
		"a reversed chargeback": {700, 0, func(s *changeScene, _ holdfast.HoldID) {
			dispute(s, holdfast.DisputeLost)
			dispute(s, holdfast.DisputeWon)
		}},
		"reversed after a cancellation": {0, 2700, func(s *changeScene, _ holdfast.HoldID) {
			dispute(s, holdfast.DisputeLost)
			cancel(s, 1)
			dispute(s, holdfast.DisputeWon)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s, id := newDonation(t)
			s.begin(holdfast.AmountMismatch, id, 2000, holdfast.Traits{})
			s.begin(holdfast.OK, id, 2700, holdfast.Traits{})
			s.charge(holdfast.OK, id, 2700, holdfast.Traits{})
			c.then(s, id)
			s.restore(s.t)
			b := s.order(id).Balance
			must(s.t, "what is left and what is sent", [2]int64{b.DonationMinor, b.OwedMinor()}, [2]int64{c.left, c.sent})
		})
	}
}

func TestAFailedCaptureEndsTheDonation(t *testing.T) {
	s, id := newDonation(t)
	s.do(holdfast.OK, 1, &command.BeginPayment{Hold: id, Buyer: people[0], Attempt: 1, Amount: s.money(2700)})
	s.charge(holdfast.OK, id, 2700, holdfast.Traits{})
	capture := first(mapped(s.effects(), func(x holdfast.Effect) *holdfast.Effect { return &x }),
		func(x *holdfast.Effect) bool { return x.Kind == holdfast.EffectCapture })
	s.do(holdfast.OK, 1, &command.AckEffect{Effect: capture.ID, Result: holdfast.EffectFailed})
	s.begin(holdfast.OK, id, 2000, holdfast.Traits{})
	s.charge(holdfast.OK, id, 2000, holdfast.Traits{})
	must(s.t, "the balance", s.order(id).Balance, holdfast.Balance{TotalMinor: 2000, PaidMinor: 2000})
}

func TestTheBoxOfficeTakesADonationOnlyWithMoney(t *testing.T) {
	s, _ := newDonation(t)
	id := s.do(holdfast.OK, 1, &command.StaffHold{Selections: placesOf(daySection, 1), Donation: holdfast.ChoosePrice(new(int64(300)))})
	s.do(holdfast.DonationNotAllowed, 1, &command.Sell{Hold: id, SaleKind: holdfast.SoldComplimentary, Amount: s.money(0)})
	s.do(holdfast.DonationNotAllowed, 1, &command.Sell{Hold: id, SaleKind: holdfast.SoldByInvoice, Amount: s.money(1300)})
	s.do(holdfast.OK, 1, &command.Sell{Hold: id, SaleKind: holdfast.SoldForCash, DiscountBps: 5000, Amount: s.money(800)})
	s.refundDonation(holdfast.OK, id)
	must(s.t, "the balance", s.order(id).Balance, holdfast.Balance{TotalMinor: 500, PaidMinor: 800, RefundedMinor: 300})
}
