package fsm

import (
	"fmt"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

var (
	tenOff  = eventspec.PromoOf("ten-off")
	halfOff = eventspec.PromoOf("half-off")
)

// newDates sells a show whose dates have the ids from theEvent on. A ticket has a fee of 1.00, and an order one of 2.00.
func newDates(t testing.TB, count int, change ...func(*eventspec.Spec)) *shard {
	s := newShard(t)
	for i := range count {
		spec := hall()
		spec.Name = fmt.Sprint("hall-", i+1)
		spec.Details.Show = "hall"
		spec.HoldRules.SkipCoolDown = true
		spec.Exchanges.Enabled = true
		spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct", FeePerOrderMinor: 200, FeePerUnitMinor: 100,
			AllowInvoices: true, Promos: []eventspec.Promo{{Code: tenOff, AmountMinor: 1000, UsesMax: 1}, {Code: halfOff, Bps: 5000}}}
		spec.PaymentRules.Donations.MaxMinor = 10_000
		for _, c := range change {
			c(&spec)
		}
		s.must(holdfast.OK, &command.PutEvent{Header: onDate(i), Spec: spec})
		s.must(holdfast.OK, &command.SetSale{Header: onDate(i), State: holdfast.SaleOpen})
	}
	return s
}

func onDate(i int) command.Header { return command.Header{Event: theEvent + holdfast.EventID(i)} }

// about addresses a command to the date of a hold, or to theEvent if that has ended.
func (s *shard) about(hold holdfast.HoldID, c command.Command) command.Command {
	h, _ := s.m.Hold(hold)
	c.Head().Event = h.Event.ID
	return c
}

func (s *shard) holdOn(date int, seats ...holdfast.SeatIndex) holdfast.HoldID {
	s.Helper()
	c := wantSeats(1, seats...)
	c.Head().Event = onDate(date).Event
	return s.must(holdfast.OK, c).Hold
}

func (s *shard) join(want holdfast.Outcome, hold, basket holdfast.HoldID) {
	s.Helper()
	s.must(want, s.about(hold, &command.JoinBasket{Buyer: buyerNo(1), Hold: hold, Basket: basket}))
}

func sameSeats(date int, basket holdfast.HoldID) command.Command {
	return &command.HoldSameSeats{Header: onDate(date), Buyer: buyerNo(1), Basket: basket}
}

// basket holds the same seats on the first dates.
func (s *shard) basket(dates int, seats ...holdfast.SeatIndex) []holdfast.HoldID {
	s.Helper()
	holds := []holdfast.HoldID{s.holdOn(0, seats...)}
	for i := 1; i < dates; i++ {
		holds = append(holds, s.must(holdfast.OK, sameSeats(i, holds[0])).Hold)
	}
	return holds
}

// paymentOfBasket returns the commands that begin the next attempt, and that report its payment.
func (s *shard) paymentOfBasket(first holdfast.HoldID, promo holdfast.PromoCode, ref string) (*command.BeginPayment, *command.Sell) {
	h, _ := s.m.Hold(first)
	quote, _ := s.m.Quote(h.Event.ID, first, promo)
	r := command.Result{Hold: first, Amount: eur(quote.Total.AmountMinor)}
	pay := begin(r, h.Attempt+1)
	pay.Event = h.Event.ID
	pay.Capture = holdfast.CaptureAutomatic
	pay.Promo = promo
	pay.EmailHash = holdfast.EmailHash{1}
	sale := paidBy(r, pay.Attempt, ref)
	sale.Event = h.Event.ID
	return pay, sale
}

func (s *shard) payBasket(first holdfast.HoldID, promo holdfast.PromoCode, wantMinor int64) {
	s.Helper()
	pay, sale := s.paymentOfBasket(first, promo, "pi_1")
	equal(s, "the total", pay.Amount, eur(wantMinor))
	s.must(holdfast.OK, pay)
	s.must(holdfast.OK, sale)
}

func (s *shard) holdStates(holds []holdfast.HoldID) (states []string) {
	for _, id := range holds {
		if h, ok := s.m.Hold(id); ok {
			states = append(states, h.State.String())
		} else {
			reason, _ := s.m.HoldEndReason(id)
			states = append(states, reason.String())
		}
	}
	return states
}

func (s *shard) paidFor(holds []holdfast.HoldID) (minor []int64) {
	for _, id := range holds {
		minor = append(minor, s.orderOf(id.Order()).Balance.PaidMinor)
	}
	return minor
}

func TestABasketIsOnePaymentOneFeeAndOneEmail(t *testing.T) {
	s := newDates(t, 3)
	s.compareWithRestored()
	holds := s.basket(3, 10, 11)
	manual, _ := s.paymentOfBasket(holds[0], holdfast.PromoCode{}, "")
	manual.Capture = holdfast.CaptureManual
	s.must(holdfast.NotForBasket, manual)
	alone, _ := s.paymentOfBasket(holds[1], holdfast.PromoCode{}, "")
	s.must(holdfast.HoldInBasket, alone)
	s.payBasket(holds[0], holdfast.PromoCode{}, 3*6200+200)

	equalAll(t, "paid for each date", s.paidFor(holds), 6400, 6200, 6200)
	p, _ := s.m.PurchaseView(theEvent, holds[0].Order())
	equal(t, "payments", len(p.Payments()), 1)
	equal(t, "the fee per order", p.Breakdown.OrderFeeMinor, 200)
	equal(t, "the first sale", p.FirstSaleMinor(), p.Balance.PaidMinor)
	for i, o := range p.Orders {
		receipts, _ := s.m.OrderReceipts(o.Event.ID, o.ID)
		equal(t, "the receipt", receipts[0].Number, fmt.Sprintf("E%d-000001", uint32(o.Event.ID)))
		equal(t, "its payment method", receipts[0].Shares[0].Tender, holdfast.TenderOnline)
		equal(t, "its credit", receipts[0].CreditMinor, 0)
		equal(t, "the status", o.Status, holdfast.StatusPaid)
		equal(t, "is in a basket", o.IsInBasket(), i > 0)
	}
	equal(t, "the number of the last answers", p.Orders[2].Tickets[1].Original, 6)
	_, emails := s.finishEffects()
	equal(t, "emails", emails[holdfast.NotificationPaid], 1)

	for i, want := range []int64{6200, 6200, 6400} { // the fee per order goes with the last ticket
		s.must(holdfast.OK, &command.Refund{Header: onDate(i), Order: holds[i].Order(), Reason: holdfast.RefundOrganizer})
		refunds, _ := s.finishEffects()
		equal(t, "the refund", refunds["pi_1"], want)
	}
}

func TestABasketGetsNoMoreTime(t *testing.T) {
	s := newDates(t, 3, func(spec *eventspec.Spec) { spec.HoldRules.HoldTTLMs = 10_000 })
	first := s.holdOn(0, 10)
	deadline := s.m.state.holds.At(s.m.findHold(first)).Deadline
	s.wait(4000)
	second := s.holdOn(1, 0)
	s.join(holdfast.OK, second, first)
	s.join(holdfast.OK, second, first)
	s.must(holdfast.OK, &command.Release{Buyer: buyerNo(1), Hold: first})
	third := s.must(holdfast.OK, sameSeats(2, second))
	equal(t, "the deadline after the first date has left", third.Deadline, deadline)
	s.wait(6000)
	equalAll(t, "holds", s.holdStates([]holdfast.HoldID{first, second, third.Hold}), "hold_released", "hold_expired", "hold_expired")
}

func TestABasketEndsAsAWhole(t *testing.T) {
	for name, end := range map[string]func(holds []holdfast.HoldID) command.Command{
		"release": func(holds []holdfast.HoldID) command.Command {
			return &command.ReleaseBasket{Header: onDate(1), Buyer: buyerNo(1), Hold: holds[1]}
		},
		"cancelled date": func([]holdfast.HoldID) command.Command { return &command.CancelEvent{Header: onDate(1), Confirm: true} },
	} {
		s := newDates(t, 3)
		holds := s.basket(3, 10)
		s.must(holdfast.OK, end(holds))
		equalAll(t, name, s.holdStates(holds), "hold_released", "hold_released", "hold_released")
	}
}

func TestABasketSurvivesADeclinedCardAndAPausedDate(t *testing.T) {
	s := newDates(t, 3)
	holds := s.basket(2, 10)
	pay, _ := s.paymentOfBasket(holds[0], tenOff, "")
	s.must(holdfast.OK, pay)
	equalAll(t, "holds", s.holdStates(holds), "paying", "paying")
	s.must(holdfast.HoldInPayment, sameSeats(2, holds[0]))
	s.must(holdfast.HoldInPayment, &command.Release{Header: onDate(1), Buyer: buyerNo(1), Hold: holds[1]})
	s.must(holdfast.OK, &command.FailPayment{Hold: holds[0], Attempt: 1})
	s.must(holdfast.OK, &command.CancelPayment{Header: onDate(1), Buyer: buyerNo(1), Hold: holds[1]})
	equalAll(t, "holds", s.holdStates(holds), "held", "held")
	for date := 1; date <= 2; date++ {
		s.must(holdfast.OK, &command.SetSale{Header: onDate(date), State: holdfast.SalePaused})
	}
	s.must(holdfast.EventPaused, sameSeats(2, holds[0]))
	s.payBasket(holds[0], tenOff, 2*3100+200-1000)
	equalAll(t, "the amount is taken off once", s.paidFor(holds), 2800, 2600)
	_, outcome := s.m.Quote(theEvent, s.holdOn(0, 0), tenOff)
	equal(t, "its only use", outcome, holdfast.PromoUsedUp)
}

func TestALatePaymentBuysAllOfABasketOrNothing(t *testing.T) {
	for _, isEnded := range []bool{false, true} {
		s := newDates(t, 2, func(spec *eventspec.Spec) {
			spec.HoldRules.HoldTTLMs = 10_000
			spec.PaymentRules.AutoCaptureWindowMs = 10_000
		})
		holds := s.basket(2, 10)
		pay, _ := s.paymentOfBasket(holds[0], holdfast.PromoCode{}, "")
		s.must(holdfast.OK, pay)
		s.wait(26_000)
		equalAll(t, "holds", s.holdStates(holds), "cancelling", "cancelling")
		if isEnded {
			s.finishEffects()
			s.must(holdfast.OK, &command.ReportUnmatchedPayment{Hold: holds[0], Attempt: 1, Amount: pay.Amount, Captured: true,
				Mode: holdfast.ModeTest, Account: "acct", Payment: "pi_1"})
			refunds, _ := s.finishEffects()
			equal(t, "the refund", refunds["pi_1"], 6400)
			equalAll(t, "holds", s.holdStates(holds), "hold_expired", "hold_expired")
			continue
		}
		s.must(holdfast.OK, &command.AckEffect{Effect: s.m.Effects(0, 1)[0].ID, Result: holdfast.EffectFailed, Amount: pay.Amount, Payment: "pi_1"})
		equalAll(t, "paid", s.paidFor(holds), 3300, 3100)
	}
}

func TestABasketThatARestoreHasLostIsRefunded(t *testing.T) {
	s := newDates(t, 2)
	holds := s.basket(2, 10)
	s.must(holdfast.OK, &command.SetRestoreEpoch{RestoreEpoch: 1})
	s.must(holdfast.OK, &command.ReportUnmatchedPayment{Hold: holds[0], Attempt: 1, Amount: eur(6400), Captured: true,
		Mode: holdfast.ModeTest, Account: "acct", Payment: "pi_1"})
	refunds, _ := s.finishEffects()
	equal(t, "the refund", refunds["pi_1"], 6400)
	equalAll(t, "holds", s.holdStates(holds), "held", "held")
}

func TestADisputeReachesEachDateOfABasket(t *testing.T) {
	s := newDates(t, 2)
	holds := s.basket(2, 10)
	s.payBasket(holds[0], halfOff, 2*1600+200)
	s.must(holdfast.OK, &command.Dispute{Payment: "pi_1", Dispute: 1, State: holdfast.DisputeLost, Amount: eur(3400)})
	for i, want := range []int64{1800, 1600} {
		o := s.orderOf(holds[i].Order())
		equal(t, "is disputed", o.Disputed, true)
		equal(t, "charged back", o.Balance.ChargedBackMinor, want)
	}
}

func TestVouchersPayForABasketDateAfterDate(t *testing.T) {
	s := newDates(t, 3)
	holds := s.basket(3, 10)
	s.must(holdfast.OK, &command.SetPriceTypes{Header: onDate(2), Buyer: buyerNo(1), Hold: holds[2],
		Donation: holdfast.ChosenPrice{IsSet: true, AmountMinor: 500}})
	s.must(holdfast.HoldInBasket, s.about(holds[1], voucherStep(holds[1], 1, command.VoucherNote, 5000)))
	s.applyVoucher(holds[0], 1, 5000)
	s.payBasket(holds[0], holdfast.PromoCode{}, 3*3100+200+500-5000)
	var byVoucher []int64
	for _, id := range holds {
		o := s.m.state.orders.At(s.m.state.holds.At(s.m.findHold(id)).Order)
		byVoucher = append(byVoucher, s.m.state.revenueByTender(o)[holdfast.TenderVoucher])
	}
	equalAll(t, "paid by voucher", byVoucher, 3300, 1700, 0)
	equalAll(t, "paid", s.paidFor(holds), 3800, 3100, 3100)
}

func TestTheBoxOfficeSellsABasket(t *testing.T) {
	s := newDates(t, 2)
	var holds []holdfast.HoldID
	for date := range 2 {
		hold := &command.StaffHold{Header: onDate(date), Selections: []command.SeatSelection{selectSeat(10)}}
		holds = append(holds, s.must(holdfast.OK, hold).Hold)
	}
	s.join(holdfast.HoldNotYours, holds[1], holds[0])
	s.must(holdfast.OK, &command.JoinBasket{Header: onDate(1), Buyer: holds[1].StaffBuyer(), Hold: holds[1], Basket: holds[0]})
	s.must(holdfast.NotForBasket, &command.SendPaymentLink{Hold: holds[0], AmountMinor: 6400})
	s.must(holdfast.NotForBasket, &command.Sell{Hold: holds[0], SaleKind: holdfast.SoldByInvoice, Amount: eur(6400)})
	for range 2 {
		s.must(holdfast.OK, &command.Sell{Hold: holds[0], SaleKind: holdfast.SoldForCash, Amount: eur(5900), DiscountMinor: 500})
	}
	equalAll(t, "paid", s.paidFor(holds), 3050, 2850)
	view := s.m.StateView()
	defer view.Release()
	equal(t, "the second date's cash", view.CashReport(theEvent+1, 0, 1<<60)[0].SoldMinor, 2850)
}

func TestWhatCannotJoinABasket(t *testing.T) {
	s := newDates(t, 4, func(spec *eventspec.Spec) {
		spec.HoldRules.ManyOpenHolds = true
		spec.Tiers[0].PerPersonMax = 3
		if spec.Name == "hall-3" {
			spec.PaymentRules.Account = "another"
		}
		if spec.Name == "hall-4" {
			spec.Details.Show = "another"
		}
	})
	first := s.holdOn(0, 0, 1)
	s.join(holdfast.BasketMismatch, s.holdOn(0, 10), first)
	s.join(holdfast.BasketMismatch, s.holdOn(2, 10), first)
	s.join(holdfast.HoldUnknown, s.holdOn(3, 10), first)
	s.join(holdfast.HoldNotYours, s.holdOn(1, 10), s.hold(2, 15).Hold)
	s.must(holdfast.TierLimit, sameSeats(1, first))
	second := s.holdOn(1, 0)
	s.join(holdfast.OK, second, first)
	s.must(holdfast.OK, &command.Swap{Header: onDate(1), Buyer: buyerNo(1), Hold: second,
		Selections: []command.SeatSelection{selectSeat(0), selectSeat(1)}})
	pay, _ := s.paymentOfBasket(first, holdfast.PromoCode{}, "")
	s.must(holdfast.TierLimit, pay)
}

func TestTheLimitOfAMailboxCountsTheWholeBasket(t *testing.T) {
	s := newDates(t, 2, func(spec *eventspec.Spec) { spec.HoldRules.SeatsPerBuyer = 4 })
	mailbox := holdfast.Traits{holdfast.Mailbox: {1}}
	earlier := s.hold(2, 0).Hold
	pay, sale := s.paymentOfBasket(earlier, holdfast.PromoCode{}, "pi_0")
	pay.Buyer = buyerNo(2)
	pay.Traits = mailbox
	s.must(holdfast.OK, pay)
	s.must(holdfast.OK, sale)
	pay, _ = s.paymentOfBasket(s.basket(2, 10, 11)[0], holdfast.PromoCode{}, "")
	pay.Traits = mailbox
	s.must(holdfast.MailboxOverLimit, pay)
}

func TestABasketHasALimitedNumberOfDates(t *testing.T) {
	s := newDates(t, holdfast.BasketDatesMax+1)
	holds := s.basket(holdfast.BasketDatesMax, 10)
	s.must(holdfast.BasketFull, sameSeats(holdfast.BasketDatesMax, holds[0]))
	s.payBasket(holds[0], holdfast.PromoCode{}, holdfast.BasketDatesMax*3100+200)
	_, emails := s.finishEffects()
	equal(t, "emails", emails[holdfast.NotificationPaid], 1)
}

func TestOtherDatesSayWhereTheSameSeatsAreAvailable(t *testing.T) {
	s := newDates(t, 4, func(spec *eventspec.Spec) {
		spec.Prices.Types = []eventspec.PriceType{{Name: "Adult"}, {Name: "Child", TierMinor: []int64{2500, 1500, 0}}}
	})
	first := s.holdOn(0, 10, 11)
	s.must(holdfast.OK, &command.SetPriceTypes{Buyer: buyerNo(1), Hold: first, Seats: []command.SeatPriceType{{Seat: 11, Type: 1}}})
	taken := wantSeats(2, 11)
	taken.Head().Event = onDate(2).Event
	s.must(holdfast.OK, taken)
	own := s.holdOn(3, 0)
	call := &query.Call{Event: theEvent}
	dates, _ := answerOtherDates(s.m, call, query.OtherDatesRequest{Hold: first})
	equalAll(t, "dates", dates, holdfast.OtherDate{Event: theEvent + 1}, holdfast.OtherDate{Event: theEvent + 2, Refused: holdfast.SeatHeld},
		holdfast.OtherDate{Event: theEvent + 3, Hold: own})
	s.must(holdfast.SeatHeld, sameSeats(2, first))
	equal(t, "an adult and a child", s.must(holdfast.OK, sameSeats(1, first)).Amount, eur(4500))
}

func TestEachDateOfABasketUsesTheAccessCode(t *testing.T) {
	s := newDates(t, 3)
	code := holdfast.AccessCode{1}
	for date := range 3 {
		s.must(holdfast.OK, &command.PutCodes{Header: onDate(date), Codes: []holdfast.AccessCode{code},
			CodeTerms: holdfast.CodeTerms{UsesMax: 2, Allocation: 1}})
	}
	const ofSponsor = 30
	first := s.must(holdfast.OK, &command.Hold{Buyer: buyerNo(1), Code: code, Selections: []command.SeatSelection{selectSeat(ofSponsor)}}).Hold
	s.must(holdfast.OK, sameSeats(1, first))
	s.must(holdfast.SeatRestricted, sameSeats(2, first))
	s.payBasket(first, holdfast.PromoCode{}, 2*3100+200)
}

func TestATurnBuysOneDateOfABasket(t *testing.T) {
	s := newDates(t, 3)
	first := s.holdOn(0, 10)
	second := s.holdOn(1, 10)
	for date := range 2 {
		s.changeEvent(onDate(date).Event, func(spec *eventspec.Spec) { spec.Queue.Enabled = true })
	}
	s.must(holdfast.OK, &command.OpenQueue{Secret: holdfast.QueueSecret{1}})
	s.join(holdfast.TurnBuysOneDate, second, first)
	s.must(holdfast.OK, &command.Release{Header: onDate(1), Buyer: buyerNo(1), Hold: second})
	third := s.must(holdfast.OK, sameSeats(2, first)).Hold // it has no waiting room
	s.must(holdfast.OK, &command.Release{Buyer: buyerNo(1), Hold: first})
	s.must(holdfast.SessionRequired, sameSeats(1, third))
}

func TestABasketHasASeasonTicketAndASingle(t *testing.T) {
	c := newClub(t, func(show *eventspec.Show) {
		show.Spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct"}
	})
	c.compareWithRestored()
	season := c.hold(1, 0).Hold
	c.must(holdfast.SeatHeld, &command.HoldSameSeats{Header: command.Header{Event: gameNo(0)}, Buyer: buyerNo(1), Basket: season})
	guest := wantSeats(1, 1)
	guest.Head().Event = gameNo(0)
	single := c.must(holdfast.OK, guest).Hold
	c.join(holdfast.OK, season, single)
	c.payBasket(single, holdfast.PromoCode{}, 16_000+5000)
	for game := range 3 {
		equal(t, "the season's seat", c.m.event(gameNo(game)).units.State(0), holdfast.Sold)
	}
	c.must(holdfast.OK, &command.Refund{Order: season.Order(), Reason: holdfast.RefundOrganizer, ReturnSeats: true})
	refunds, _ := c.finishEffects()
	equal(t, "the refund", refunds["pi_1"], 16_000)
	equal(t, "the season's seat", c.m.event(gameNo(2)).units.State(0), holdfast.Available)
	equal(t, "the single", c.orderOf(single.Order()).State, holdfast.OrderPaid)
}
