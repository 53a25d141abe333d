package fsm

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

const (
	transferIBAN = "DE02120300000000202051"
	aTuesday     = 20_823 // 5 January 2027
	nextTuesday  = aTuesday + 7
)

func noonOf(day int64) int64 { return day*transferDayMs + transferDayMs/2 }

// newTransferSale returns a sale of 55 public tickets on aTuesday. A seat of the first row costs 50.00.
func newTransferSale(t *testing.T, change ...func(*eventspec.Spec)) *shard {
	s := newCheckout(t, append([]func(*eventspec.Spec){func(spec *eventspec.Spec) {
		spec.PaymentRules.BankTransfer = true
		spec.PaymentRules.Promos = []eventspec.Promo{{Code: holdfast.PromoCode{1}, AmountMinor: 1000, UsesMax: 1}}
		spec.Seller = eventspec.Seller{Name: "Hall Ltd", PayTo: "IBAN " + transferIBAN}
	}}, change...)...)
	s.must(holdfast.OK, &command.Subscribe{Emails: true})
	s.at(noonOf(aTuesday))
	s.compareWithRestored()
	return s
}

// skipTo moves both clocks to a time of the wall clock in long steps, which a log cannot. It stops at each hold's deadline.
func (s *shard) skipTo(wallMs int64) {
	s.Helper()
	s.applied = nil
	for state := &s.m.state; state.wallMs < wallMs; {
		stepMs := wallMs - state.wallMs
		for _, h := range state.holds.All() {
			if h.Deadline != 0 {
				stepMs = min(stepMs, int64(h.Deadline-state.clock)/1000+1)
			}
		}
		state.clock += holdfast.Clock(stepMs) * 1000
		s.pass(0, state.wallMs+stepMs)
	}
	s.compareWithRestored()
}

func transferOf(r command.Result, buyer byte) *command.BeginBankTransfer {
	return &command.BeginBankTransfer{Buyer: buyerNo(buyer), Hold: r.Hold, AmountMinor: r.Amount.AmountMinor,
		EmailHash: holdfast.EmailHash{buyer}, Traits: holdfast.Traits{holdfast.Mailbox: {buyer}}, Person: []byte{buyer}}
}

func (s *shard) transferNow(hold holdfast.HoldID) holdfast.PaymentLink {
	s.Helper()
	link, err := answerPaymentLink(s.m, &query.Call{Event: theEvent}, query.HoldRequest{Hold: hold})
	if err != nil {
		s.Fatal(err)
	}
	return link
}

func (s *shard) confirmation(hold holdfast.HoldID) *command.DecideBankTransfer {
	return &command.DecideBankTransfer{Hold: hold, Confirm: s.transferNow(hold).Transfer.Reference}
}

func (s *shard) openTransfer(buyer byte, seats ...holdfast.SeatIndex) holdfast.OrderID {
	s.Helper()
	r := s.hold(buyer, seats...)
	s.must(holdfast.OK, transferOf(r, buyer))
	s.must(holdfast.OK, s.confirmation(r.Hold))
	return r.Hold.Order()
}

func (s *shard) sentEmails() string {
	_, emails := s.finishEffects()
	return fmt.Sprint(emails)
}

// bookedByTransfer returns what the sums of the ledger say that the bank account has got.
func (s *shard) bookedByTransfer() (minor int64) {
	for sum := range s.m.state.orderIndex.Sums("", 0, noonOf(aTuesday+1000)) {
		if sum.By == holdfast.TenderTransfer {
			minor += sum.SalesMinor + sum.CreditsMinor + sum.ReclassifiedMinor
		}
	}
	return minor
}

func TestTransferGivesTheOrderWithItsMoney(t *testing.T) {
	s := newTransferSale(t)
	order := s.openTransfer(1, 0, 1)
	equal(t, "deadline", s.transferNow(order.Hold()).Transfer.DueDay, nextTuesday)
	equal(t, "emails", s.sentEmails(), "map[payment_link:1]")
	s.must(holdfast.HoldAwaitsTransfer, &command.Release{Buyer: buyerNo(1), Hold: order.Hold()})
	s.respecify(holdfast.OK, func(spec *eventspec.Spec) { spec.PaymentRules.FeePerOrderMinor = 100 })

	for range 2 {
		s.must(holdfast.OK, fromStatement(order, 1, 4000))
	}
	equal(t, "the rest", s.transferNow(order.Hold()).Transfer.DueMinor, 6000)
	equal(t, "booked", s.bookedByTransfer(), 4000)
	equal(t, "part payments", s.figures().PartPaymentsMinor, 4000)
	equal(t, "cash report", s.cashReport(0, math.MaxInt64), "[{ transfer eur 0 0 0 4000 0 0}]")
	s.must(holdfast.HoldAwaitsTransfer, &command.BeginPayment{Buyer: buyerNo(1), Hold: order.Hold(), Attempt: 1, Amount: eur(10_000)})
	s.skipTo(noonOf(nextTuesday - 1))
	equal(t, "emails", s.sentEmails(), "map[payment_link:1 bank_transfer_reminder:1]")

	s.must(holdfast.OK, fromStatement(order, 2, 6500))
	s.must(holdfast.OK, fromStatement(order, 1, 4000))
	o := s.orderOf(order)
	equal(t, "order", fmt.Sprint(o.SaleKind, o.PaidBy(), o.Tickets[1].Status, len(o.Payments), o.InvoiceOpen), "transfer [transfer] valid 2 false")
	equal(t, "refunds", s.refundsByPayment(order), "[#2 transfer 500 due]")
	equal(t, "emails", s.sentEmails(), "map[paid:1]")
	equal(t, "booked", s.bookedByTransfer(), 10_500)
	equal(t, "cash report", s.cashReport(0, math.MaxInt64), "[{ transfer eur 0 0 0 10500 0 0}]")
	equal(t, "revenue", s.figures().Total.RevenueMinor, 10_000)
	equal(t, "the receipt asks for nothing", s.receipts()[0].Due.IsZero(), true)
	equal(t, "the receipt's method", s.receipts()[0].Shares[0].Tender, holdfast.TenderTransfer)
	equal(t, "reference", o.Payments[1].Reference, s.transferNow(order.Hold()).Transfer.Reference.String())
	equal(t, "part payments", s.figures().PartPaymentsMinor, 0)
	for sum := range s.m.state.orderIndex.Sums("", 0, noonOf(aTuesday+1000)) {
		if sum.By == holdfast.TenderInvoice {
			t.Errorf("the ledger has an invoice: %+v", sum)
		}
	}
	s.knows(order.Hold(), "\x01")

	s.must(holdfast.OK, &command.CorrectPayment{Order: order, Payment: 2})
	equal(t, "booked after a reversal", s.bookedByTransfer(), 4000)
	equal(t, "after a reversal", s.orderOf(order).Tickets[0].Status, holdfast.TicketUnpaid)
	s.must(holdfast.OK, fromStatement(order, 3, 6000))
	equal(t, "paid again", s.orderOf(order).Tickets[0].Status, holdfast.TicketValid)
}

func TestUnconfirmedTransferKeepsTheOrdinaryTime(t *testing.T) {
	s := newTransferSale(t)
	r := s.hold(1, 0)
	s.must(holdfast.OK, transferOf(r, 1))
	first := s.confirmation(r.Hold)
	s.must(holdfast.OrderUnknown, fromStatement(r.Hold.Order(), 1, 5000))
	s.must(holdfast.HoldAwaitsTransfer, begin(r, 1))

	s.must(holdfast.OK, &command.DecideBankTransfer{Hold: r.Hold})
	other := transferOf(r, 1)
	other.EmailHash = holdfast.EmailHash{2}
	s.must(holdfast.OK, other)
	s.must(holdfast.HoldUnknown, first) // the link to one address does not confirm another
	s.skipTo(s.m.state.wallMs + 3_600_000)
	equal(t, "seat", s.states(0)[0], holdfast.Available)
	equal(t, "records", len(s.m.event(theEvent).Expected), 0)
	equal(t, "emails", s.sentEmails(), "map[]")
}

func TestChoosingATransferLeavesTimeToConfirm(t *testing.T) {
	s := newTransferSale(t)
	rules := s.m.event(theEvent).rules
	r := s.hold(1, 0)
	start := s.m.state.wallMs
	s.skipTo(start + int64(rules.HoldTTLMs) - 5000)
	s.must(holdfast.OK, transferOf(r, 1))
	s.skipTo(s.m.state.wallMs + int64(rules.PayWindowMs) - 5000)
	equalAll(t, "near the end of the pay window", s.states(0), holdfast.Held)

	s.must(holdfast.OK, &command.DecideBankTransfer{Hold: r.Hold}) // back to the checkout
	s.must(holdfast.OK, transferOf(r, 1))
	s.skipTo(start + int64(rules.HoldTTLMs+rules.ExtensionMs+rules.PayWindowMs) + holdfast.CommandValidityMax.Milliseconds())
	equalAll(t, "after choosing it again", s.states(0), holdfast.Available)
}

func TestThePayersAccountCountsAsACard(t *testing.T) {
	s := newTransferSale(t, func(spec *eventspec.Spec) { spec.HoldRules.SeatsPerBuyer = 1 })
	tout := holdfast.Trait{7}
	pay := func(order holdfast.OrderID, minor int64, payer holdfast.Trait) {
		s.must(holdfast.OK, &command.RecordPayment{Order: order, AmountMinor: minor, EvenIfPaid: true, Payer: payer})
	}
	wantSold := func(what string, order holdfast.OrderID, want bool) {
		t.Helper()
		o := s.orderOf(order)
		equal(t, what+" is sold", o.State == holdfast.OrderPaid, want)
		for _, r := range o.Refunds {
			equal(t, what+" goes back to a known account", r.HasAccount, true)
		}
	}
	first := s.openTransfer(1, 0)
	pay(first, 100, tout)
	pay(first, 4900, holdfast.Trait{8})
	wantSold("the first", first, true)

	second := s.openTransfer(2, 1)
	pay(second, 5000, tout)
	wantSold("the second", second, false)

	inParts := s.openTransfer(3, 2)
	pay(inParts, 4900, tout)
	pay(inParts, 100, holdfast.Trait{9})
	wantSold("one in parts", inParts, false)

	late := s.openTransfer(4, 3)
	other := s.openTransfer(5, 4)
	s.skipTo(noonOf(nextTuesday + 7))
	pay(late, 5000, tout)
	wantSold("a late one", late, false)
	pay(other, 5000, holdfast.Trait{10})
	wantSold("a late one from another account", other, true)
	equal(t, "orders of the account", len(s.review(holdfast.Group{Kind: holdfast.Card, Trait: tout}).Members), 1)
}

func TestTransfersCannotHoardSeats(t *testing.T) {
	s := newTransferSale(t, func(spec *eventspec.Spec) { spec.HoldRules.SeatsPerBuyer = 4 })
	first := s.openTransfer(1, 0, 1)
	second := s.hold(2, 2)
	sameMailbox := transferOf(second, 2)
	sameMailbox.Traits[holdfast.Mailbox] = holdfast.Trait{1}
	s.must(holdfast.OK, sameMailbox)
	s.must(holdfast.MailboxHasTransfer, s.confirmation(second.Hold))

	third := s.hold(3, 3)
	s.must(holdfast.OK, transferOf(third, 3))
	s.openTransfer(4, 4, 5, 6)
	s.must(holdfast.BankTransferUnavailable, s.confirmation(third.Hold)) // a tenth is 5
	s.must(holdfast.OK, fromStatement(first, 1, 10_000))
	s.must(holdfast.OK, s.confirmation(third.Hold))

	s.must(holdfast.OK, &command.DecideBankTransfer{Hold: third.Hold})
	s.must(holdfast.OK, &command.DecideBankTransfer{Hold: second.Hold})
	staff := s.must(holdfast.OK, staffSeats(8))
	c := transferOf(staff, 5)
	c.Buyer = staff.Hold.StaffBuyer()
	s.must(holdfast.BankTransferUnavailable, c)
}

func TestTransferIsOffWhilePeopleWaitOrTheEventIsNear(t *testing.T) {
	q := newQueue(t, eventspec.QueueRules{}, 2)
	q.respecify(holdfast.OK, func(spec *eventspec.Spec) {
		spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct", BankTransfer: true}
		spec.Seller = eventspec.Seller{Name: "Hall Ltd", PayTo: transferIBAN}
	})
	q.must(holdfast.OK, &command.Subscribe{Emails: true})
	q.must(holdfast.OK, &command.AdvanceQueue{Count: 1})
	q.redeem(holdfast.OK, 0)
	want := wantSeats(1, 0)
	want.Buyer = queueKey(0).Buyer()
	r := q.must(holdfast.OK, want)
	c := transferOf(r, 1)
	c.Buyer = want.Buyer
	q.must(holdfast.BankTransferUnavailable, new(*c))
	q.must(holdfast.OK, &command.AdvanceQueue{Count: 1})
	q.must(holdfast.OK, new(*c))
	q.must(holdfast.OK, q.confirmation(r.Hold))
	equal(t, "sessions", q.m.event(theEvent).queue.entriesByState[holdfast.QueueEntryAdmitted], 0)
	q.must(holdfast.OK, fromStatement(r.Hold.Order(), 1, 5000))

	for day, want := range map[int64]holdfast.Outcome{nextTuesday + 3: holdfast.BankTransferUnavailable, nextTuesday + 4: holdfast.OK} {
		s := newTransferSale(t, func(spec *eventspec.Spec) { spec.Details.Starts.UnixMs = noonOf(day) })
		s.must(want, transferOf(s.hold(1, 0), 1))
	}
}

func TestSeatsWaitForTheStatementOfTheDeadline(t *testing.T) {
	s := newTransferSale(t)
	s.openTransfer(1, 0)
	s.must(holdfast.OK, &command.CoverBankTransfers{IBAN: transferIBAN, UntilDay: nextTuesday}) // that day is still to come
	s.skipTo(noonOf(aTuesday + 1))
	s.openTransfer(2, 1)
	s.skipTo(noonOf(nextTuesday + 2))
	awaiting, _ := answerBankTransfers(s.m, &query.Call{}, query.BankTransfersRequest{AwaitingDay: nextTuesday})
	equal(t, "events and accounts that wait", len(awaiting.Answer), 1)
	s.must(holdfast.OK, &command.CoverBankTransfers{IBAN: "DE89370400440532013000", UntilDay: nextTuesday + 1})
	s.must(holdfast.OK, &command.CoverBankTransfers{IBAN: transferIBAN, FromDay: aTuesday + 1, UntilDay: nextTuesday})
	s.entry(1)
	equal(t, "without the statement of its first day", s.states(0)[0], holdfast.Held)
	s.must(holdfast.OK, &command.CoverBankTransfers{IBAN: transferIBAN, FromDay: aTuesday, UntilDay: nextTuesday})
	s.entry(1)
	equal(t, "seats", fmt.Sprintf("%v", s.states(0, 1)), "[available held]")
	s.skipTo(noonOf(nextTuesday + 6))
	equal(t, "on the third working day", s.states(1)[0], holdfast.Held)
	s.skipTo(noonOf(nextTuesday + 7))
	equal(t, "after it", s.states(1)[0], holdfast.Available)
}

func TestMoneyThatBuysNothingIsOwed(t *testing.T) {
	s := newTransferSale(t)
	short := s.openTransfer(1, 0)
	late := s.openTransfer(2, 1)
	tooLate := s.openTransfer(3, 2)
	withdrawn := s.openTransfer(4, 3)
	erased := s.openTransfer(5, 4)
	s.must(holdfast.OK, fromStatement(short, 1, 1000))
	s.must(holdfast.OK, fromStatement(short, 2, 2000))
	s.must(holdfast.OK, &command.CorrectPayment{Order: short, Payment: 1})
	s.must(holdfast.PaymentFixed, &command.CorrectPayment{Order: short, Payment: 1})
	s.must(holdfast.OK, &command.DecideBankTransfer{Hold: withdrawn.Hold()})
	s.skipTo(noonOf(nextTuesday + 7))
	s.must(holdfast.OK, fromStatement(short, 1, 1000))
	equal(t, "too little", s.refundsByPayment(short), "[#1 transfer 2000 due]")

	s.hold(9, 2)
	s.must(holdfast.OK, &command.ErasePerson{Hold: erased.Hold()})
	s.must(holdfast.InvoiceNotOpen, &command.RecordPayment{Order: withdrawn, AmountMinor: 5000})
	for i, order := range []holdfast.OrderID{late, tooLate, withdrawn, erased} {
		s.must(holdfast.OK, fromStatement(order, byte(10+i), 5000))
		if order != late {
			equal(t, "status", s.orderOf(order).Status, holdfast.StatusRefundDue)
			equal(t, "refunds", s.refundsByPayment(order), "[#1 transfer 5000 due]")
		}
	}
	equal(t, "seats", fmt.Sprintf("%v", s.states(0, 1, 2, 3, 4)), "[available sold held available available]")
	equal(t, "receipts", len(s.receipts()), 1)
	var orders, tickets, back int
	for sum := range s.m.state.orderIndex.Sums("", 0, noonOf(aTuesday+1000)) {
		orders += int(sum.Orders)
		tickets += int(sum.Tickets)
		back += int(sum.TicketsBack)
	}
	equal(t, "orders, tickets and tickets back", fmt.Sprint(orders, tickets, back), "1 1 0")
	s.must(holdfast.OK, &command.MarkRefunded{Order: tooLate, Refund: 1})
	equal(t, "booked", s.bookedByTransfer(), 17_000)
	equal(t, "revenue", s.figures().Total.RevenueMinor, 5000)
}

func TestTransferCanBePaidByCardInstead(t *testing.T) {
	s := newTransferSale(t)
	r := s.hold(1, 0)
	c := transferOf(r, 1)
	c.Promo = holdfast.PromoCode{1}
	s.must(holdfast.AmountMismatch, new(*c))
	c.AmountMinor = 4000
	s.must(holdfast.OK, c)
	s.must(holdfast.OK, s.confirmation(r.Hold))
	r.Amount = eur(4000)
	s.must(holdfast.OK, begin(r, 1))
	s.must(holdfast.OK, paidBy(r, 1, "pi_1"))
	s.finishEffects()
	s.must(holdfast.OK, fromStatement(r.Hold.Order(), 1, 4000))
	equal(t, "paid twice", s.refundsByPayment(r.Hold.Order()), "[#2 transfer 4000 due]")
	equal(t, "effects left, such as the reminder", s.m.state.effects.Len(), len(s.emailsFor(holdfast.NotificationRefunded)))

	// The transfer arrives while the buyer is at the card form.
	order := s.openTransfer(1, 1)
	r = command.Result{Hold: order.Hold(), Amount: eur(5000)}
	s.must(holdfast.OK, begin(r, 1))
	s.must(holdfast.OK, fromStatement(order, 2, 5000))
	s.must(holdfast.HoldAlreadySold, paidBy(r, 1, "pi_2"))
}

func TestTransfersFollowTheirEvent(t *testing.T) {
	s := newTransferSale(t)
	part := s.openTransfer(1, 0)
	late := s.openTransfer(2, 1)
	s.must(holdfast.OK, fromStatement(part, 1, 1000))
	s.must(holdfast.OK, &command.SetSale{State: holdfast.SalePaused})
	to := shardWithNeighbour(t, 4)
	to.at(noonOf(aTuesday))
	equal(t, "migration", migrate(s, to), holdfast.OK)
	found, _ := answerBankTransfers(to.m, &query.Call{}, query.BankTransfersRequest{
		References: []holdfast.BankReference{to.transferNow(part.Hold()).Transfer.Reference, 1}})
	equal(t, "found", fmt.Sprint(len(found.Answer), found.Answer[0].Transfer.DueMinor), "1 4000")

	to.must(holdfast.OK, &command.CancelEvent{Confirm: true})
	equal(t, "after the cancellation", to.refundsByPayment(part), "[#1 transfer 1000 due]")
	to.finishEffects()
	to.must(holdfast.EventNotFinished, &command.OffloadEvent{})
	to.skipTo(noonOf(nextTuesday + 32))
	to.applied = nil
	to.offload(theEvent)
	to.reload(theEvent)
	equal(t, "bytes about the buyer", len(to.m.event(theEvent).findExpected(late.Hold()).Recipient), 0)
	to.must(holdfast.OK, fromStatement(late, 2, 5000))
	equal(t, "after a reload", to.refundsByPayment(late), "[#1 transfer 5000 due]")
}

func TestPostponementCancelsTransfers(t *testing.T) {
	s := newTransferSale(t, func(spec *eventspec.Spec) { spec.Details.Starts.UnixMs = noonOf(aTuesday + 60) })
	expired := s.openTransfer(1, 0)
	s.skipTo(noonOf(nextTuesday + 7))
	open := s.openTransfer(2, 1)
	s.finishEffects()
	s.must(holdfast.OK, &command.PostponeEvent{Starts: eventspec.LocalTime{UnixMs: noonOf(aTuesday + 90)}})
	equal(t, "emails", s.sentEmails(), "map[payment_link_cancelled:1]")
	for i, order := range []holdfast.OrderID{expired, open} {
		s.must(holdfast.OK, fromStatement(order, byte(i+1), 5000))
		equal(t, "refunds", s.refundsByPayment(order), "[#1 transfer 5000 due]")
	}
}

// Each entry is checked, and repeated on a restored machine. The ledger must have all that the bank has.
func TestRandomTransfersKeepTheBooks(t *testing.T) {
	for seed := range uint64(12) {
		random := rand.New(rand.NewPCG(seed, 107))
		s := newTransferSale(t, func(spec *eventspec.Spec) { spec.HoldRules.SeatsPerBuyer = 3 })
		var holds []command.Result
		var bank int64
		try := func(c command.Command) bool { return s.entry(1, c)[0].Outcome == holdfast.OK }
		for step := range 90 {
			buyer := byte(1 + random.IntN(4))
			if len(holds) == 0 || random.IntN(5) == 0 {
				if r := s.entry(1, wantSeats(buyer, holdfast.SeatIndex(random.IntN(8))))[0]; r.Outcome == holdfast.OK {
					holds = append(holds, r)
					if try(transferOf(r, buyer)) && random.IntN(5) > 0 {
						try(s.confirmation(r.Hold))
					}
				}
				continue
			}
			r := holds[max(len(holds)-1-random.IntN(4), 0)]
			switch random.IntN(14) {
			case 0:
				try(&command.DecideBankTransfer{Hold: r.Hold})
			case 1:
				s.skipTo(s.m.state.wallMs + int64(random.IntN(9))*transferDayMs)
			case 2:
				try(&command.CoverBankTransfers{IBAN: transferIBAN, UntilDay: int32(s.m.state.wallMs / transferDayMs)})
			case 3:
				try(&command.ErasePerson{Hold: r.Hold})
			case 4, 5:
				h, _ := s.m.Hold(r.Hold)
				pay := begin(r, h.Attempt+1)
				pay.Buyer = h.Buyer
				if h.Buyer != (holdfast.BuyerID{}) && try(pay) && random.IntN(2) == 0 {
					try(paidBy(r, pay.Attempt, fmt.Sprint("pi_", step)))
				}
			case 6:
				s.finishEffects()
			case 7:
				if step > 70 {
					try(&command.CancelEvent{Confirm: true})
				}
			default:
				if minor := []int64{1000, 2500, 5000, 6000}[random.IntN(4)]; try(fromStatement(r.Hold.Order(), byte(step+1), minor)) {
					bank += minor
				}
			}
			equal(t, fmt.Sprintf("seed %d, step %d: booked", seed, step), s.bookedByTransfer(), bank)
		}
	}
}

func TestTransferIsOffWhileSomeoneIsOnTheWaitlist(t *testing.T) {
	s := newTransferSale(t)
	begun := s.hold(1, 0)
	s.must(holdfast.OK, transferOf(begun, 1))
	held := s.hold(2, 1)
	s.must(holdfast.OK, &command.JoinWaitlist{Proof: command.Proof{Key: holdfast.QueueKey{9}}, WithoutQueueEntry: true, Count: 1,
		Wish: command.Wish{Sections: []holdfast.SectionIndex{0}, PriceMaxMinor: 1}, Person: []byte{9},
		Offer: holdfast.NewOfferID(theEvent, time.Unix(1, 0), [6]byte{9})})
	s.must(holdfast.BankTransferUnavailable, transferOf(held, 2))
	s.must(holdfast.BankTransferUnavailable, s.confirmation(begun.Hold))
}

func TestTransfersWaitForTheReconciliationAfterARestore(t *testing.T) {
	s := newTransferSale(t)
	order := s.openTransfer(1, 0)
	held := s.hold(2, 1)
	s.must(holdfast.OK, &command.SetRestoreEpoch{RestoreEpoch: 5})
	s.must(holdfast.BankTransferUnavailable, transferOf(held, 2))
	s.must(holdfast.PaymentsPaused, fromStatement(order, 1, 5000))
	s.must(holdfast.OK, &command.SetRestoreEpoch{RestoreEpoch: 5, Reconciled: true})
	s.must(holdfast.OK, fromStatement(order, 1, 5000))
	equal(t, "status", s.orderOf(order).Status, holdfast.StatusPaid)
}
