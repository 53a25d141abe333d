package fsm

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// Tests of seat changes, manual refunds, cancelled and postponed events, and emailed waitlist offers.

// capturingOrder sells seats to a buyer with an email address, and returns the order before its payment is captured.
func (s *shard) capturingOrder(ref string, seats ...holdfast.SeatIndex) holdfast.OrderID {
	r := s.hold(1, seats...)
	quote, _ := s.m.Quote(theEvent, r.Hold, holdfast.PromoCode{})
	r.Amount = quote.Total
	pay := begin(r, 1)
	pay.EmailHash = holdfast.EmailHash{1}
	s.must(holdfast.OK, pay)
	return s.must(holdfast.OK, paidBy(r, 1, ref)).Hold.Order()
}

func (s *shard) paidOrder(ref string, seats ...holdfast.SeatIndex) holdfast.OrderID {
	order := s.capturingOrder(ref, seats...)
	s.finishEffects()
	return order
}

// finishEffects reports all due outbox work, such as refunds and emails, as done. It returns the amount refunded for
// each payment, and the number of emails for each reason.
func (s *shard) finishEffects() (refunds map[string]int64, emails map[holdfast.NotificationReason]int) {
	refunds = map[string]int64{}
	emails = map[holdfast.NotificationReason]int{}
	for {
		var acks []command.Command
		s.m.DueEffects(1000, func(x holdfast.Effect) bool {
			acks = append(acks, &command.AckEffect{Header: command.Header{Event: x.Event.ID},
				Effect: x.ID, Result: holdfast.EffectDone, Amount: x.Amount, Payment: x.Payment})
			switch x.Kind {
			case holdfast.EffectVoid:
				acks[len(acks)-1].(*command.AckEffect).Amount = eur(0)
			case holdfast.EffectRefund:
				refunds[x.Payment] += x.Amount.AmountMinor
			case holdfast.EffectReceipt:
				emails[x.Reason]++
			}
			return true
		})
		if len(acks) == 0 {
			return refunds, emails
		}
		for _, r := range s.entry(0, acks...) {
			equal(s, "acknowledgement", r.Outcome, holdfast.OK)
		}
	}
}

// respecify applies a changed description of theEvent, with a confirmation.
func (s *shard) respecify(want holdfast.Outcome, change func(*eventspec.Spec)) command.Result {
	s.Helper()
	return s.must(want, s.changed(true, change))
}

func (s *shard) changed(confirm bool, change func(*eventspec.Spec)) *command.PutEvent {
	e := s.m.event(theEvent)
	written := e.spec.WithoutRemoved()
	spec := written.Clone()
	change(&spec)
	return &command.PutEvent{ExpectedVersion: e.version, Spec: spec, Confirm: confirm}
}

func (s *shard) progress() holdfast.RefundProgress {
	view := s.m.StateView()
	defer view.Release()
	return view.Progress(theEvent)
}

// compareWithRestored turns on a check for every later log entry. A second machine is restored from a snapshot taken
// just before the entry, and applies the entry too. Both machines must reach the same state.
func (s *shard) compareWithRestored() {
	last := snapshot(s, s.m)
	s.applied = func() {
		other := restored(s, last)
		other.Apply(s.index, s.packed, &command.Output{})
		if last = snapshot(s, s.m); !bytes.Equal(last, snapshot(s, other)) {
			s.Fatalf("a restored machine decides entry %d differently", s.index)
		}
	}
}

func reseatCommand(order holdfast.OrderID, from, to holdfast.SeatIndex) *command.ReseatOrder {
	return &command.ReseatOrder{Order: order, From: []holdfast.SeatIndex{from}, To: []holdfast.SeatIndex{to}}
}

func TestReseatedTicketsKeepTheirPrices(t *testing.T) {
	s := newCheckout(t)
	s.compareWithRestored()
	order := s.paidOrder("pi_1", 10, 11)
	s.must(holdfast.OK, &command.ReseatOrder{
		Order: order,
		From:  []holdfast.SeatIndex{10, 11},
		To:    []holdfast.SeatIndex{11, 0},
		Block: true,
	})
	o, _ := s.m.Order(order)
	equalAll(t, "seats", o.Seats, 11, 0)
	equal(t, "old seat", s.m.event(theEvent).units.State(10), holdfast.Blocked)
	equal(t, "price of gold for others", s.hold(2, 1).Amount, eur(5000))
	s.must(holdfast.OK, &command.Refund{Order: order, Reason: holdfast.RefundBuyer, Seats: []holdfast.SeatIndex{0}})
	refunds, emails := s.finishEffects()
	equal(t, "refund of a silver ticket on a gold seat", refunds["pi_1"], 3000)
	equal(t, "emails", emails[holdfast.NotificationReseated], 1)
	s.must(holdfast.SeatNotInOrder, reseatCommand(order, 0, 2))
}

func TestManualRefundDoesNotReachTheProvider(t *testing.T) {
	s := newCheckout(t)
	s.compareWithRestored()
	order := s.capturingOrder("pi_1", 0, 10)
	cash := func() command.Command {
		return &command.Refund{
			Order:           order,
			Reason:          holdfast.RefundBuyer,
			Seats:           []holdfast.SeatIndex{0},
			ReturnSeats:     true,
			ManualReference: "till 2",
		}
	}
	s.must(holdfast.OrderNotPaid, cash())
	s.finishEffects()
	s.must(holdfast.OK, cash())
	s.must(holdfast.OK, &command.Refund{Order: order, Reason: holdfast.RefundBuyer})
	refunds, _ := s.finishEffects()
	equal(t, "refunded by the provider", refunds["pi_1"], 3000)
	equal(t, "ledger", s.m.Ledger(theEvent), holdfast.Ledger{Captured: 8000, Refunded: 8000, ManuallyRefunded: 5000})
}

func TestManualRefundWithoutAPayment(t *testing.T) {
	s := newCheckout(t, func(spec *eventspec.Spec) { spec.PaymentRules.AllowInvoices = true })
	s.compareWithRestored()
	r := s.hold(1, 0, 10)
	order := s.must(holdfast.OK, &command.Sell{
		Hold:     r.Hold,
		SaleKind: holdfast.SoldByInvoice,
		Amount:   r.Amount,
	}).Hold.Order()
	manual := func(reference string, seats ...holdfast.SeatIndex) command.Command {
		return &command.Refund{
			Order:           order,
			Reason:          holdfast.RefundBuyer,
			Seats:           seats,
			ReturnSeats:     true,
			ManualReference: reference,
		}
	}
	s.must(holdfast.OK, manual("till 2", 0))
	s.must(holdfast.OK, &command.CancelEvent{Confirm: true})
	to := shardWithNeighbour(t, 4)
	equal(t, "migration to another shard", migrate(s, to), holdfast.OK)
	s = to
	equal(t, "after the cancellation", s.progress(), holdfast.RefundProgress{
		Orders:        1,
		PaidElsewhere: 1,
		RefundedMinor: 5000,
	})
	s.must(holdfast.SeatNotInOrder, manual("one seat", 10))
	s.must(holdfast.RefundOwed, manual("again"))
	s.must(holdfast.OK, &command.MarkRefunded{Order: order, Refund: 2, Reference: "SEPA 7"})
	s.must(holdfast.OK, manual("twice"))
	equal(t, "after the transfer", s.progress(), holdfast.RefundProgress{Orders: 1, Refunded: 1, RefundedMinor: 8000})
	o, _ := s.m.Order(order)
	equal(t, "ledger of the order", o.Balance, holdfast.Balance{PaidMinor: 8000, RefundedMinor: 8000})
	equal(t, "records", len(o.Refunds), 2)
	equal(t, "ledger of the provider", s.m.Ledger(theEvent), holdfast.Ledger{})
}

func TestCancellationRefundsOrdersInEveryState(t *testing.T) {
	s := newCheckout(t)
	s.compareWithRestored()
	s.paidOrder("paid", 0)
	s.must(holdfast.OK, &command.Refund{
		Order:  s.paidOrder("half", 1, 10),
		Reason: holdfast.RefundBuyer,
		Seats:  []holdfast.SeatIndex{1},
	})
	s.must(holdfast.OK, &command.Refund{Order: s.paidOrder("refunded", 2), Reason: holdfast.RefundBuyer})
	s.paidOrder("won", 3)
	s.paidOrder("lost", 4)
	dispute := func(ref string, state holdfast.DisputeState) {
		s.must(holdfast.OK, &command.Dispute{Payment: ref, State: state, Amount: eur(5000)})
	}
	dispute("won", holdfast.DisputeOpened)
	dispute("lost", holdfast.DisputeOpened)
	s.must(holdfast.OK, &command.FailPayment{Hold: s.capturingOrder("unpaid", 5).Hold(), Attempt: 1})
	s.capturingOrder("capturing", 6)
	paying := s.hold(1, 7)
	s.must(holdfast.OK, begin(paying, 1))

	s.must(holdfast.OK, &command.CancelEvent{Confirm: true})
	s.must(holdfast.HoldReleased, paidBy(paying, 1, "late"))
	s.must(holdfast.OK,
		&command.ReportUnmatchedPayment{Hold: paying.Hold, Attempt: 1, Amount: eur(5000), Captured: true,
			Mode: holdfast.ModeTest, Account: "acct", Payment: "late"})
	s.must(holdfast.EventClosed, wantSeats(2, 8))
	s.must(holdfast.EventConflict, &command.PublishEvent{})
	equal(t, "disputed", s.progress().Disputed, 2)
	dispute("won", holdfast.DisputeWon)
	dispute("lost", holdfast.DisputeLost)
	refunds, emails := s.finishEffects()
	equal(t, "refunds", fmt.Sprint(refunds), "map[capturing:5000 half:3000 late:5000 paid:5000 won:5000]")
	equal(t, "emails", emails[holdfast.NotificationEventCancelled], 6)
	equal(t, "progress", s.progress(), holdfast.RefundProgress{Orders: 7, Refunded: 6, RefundedMinor: 28000})
}

func TestCancellationWaitsForTheWorkers(t *testing.T) {
	cancelWithoutWorkers(t, &command.Subscribe{}, 100+orderSweepBacklogMax/2) // each order adds two webhooks
}

func TestCancellationDoesNotWaitForTheEmailServer(t *testing.T) {
	cancelWithoutWorkers(t, &command.Subscribe{Organization: "another"}, 0)
}

func cancelWithoutWorkers(t *testing.T, webhooks *command.Subscribe, wantUnprocessed int64) {
	const orders = orderSweepBacklogMax + 100
	s := newCheckout(t, func(spec *eventspec.Spec) { spec.Sections[2].Capacity = orders })
	var cmds []command.Command
	for range orders {
		id := s.newID(30_000)
		cmds = append(
			cmds,
			&command.Hold{Header: command.Header{ID: id}, Buyer: buyerNo(1),
				Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Section: 2, Count: 1}}},
			&command.Sell{
				Hold:      holdfast.HoldID(id),
				SaleKind:  holdfast.SoldWithoutCharge,
				Amount:    eur(0),
				EmailHash: holdfast.EmailHash{1},
			},
		)
	}
	s.entry(0, cmds...)
	s.finishEffects()
	s.compareWithRestored()
	s.must(holdfast.OK, webhooks)
	s.must(holdfast.OK, &command.CancelEvent{Confirm: true})
	equal(t, "after one entry", s.progress().Unprocessed, orders-orderSweepChangesMax)
	s.wait(3000)
	equal(t, "without workers", s.progress().Unprocessed, wantUnprocessed)
	to := shardWithNeighbour(t, 4)
	equal(t, "migration to another shard", migrate(s, to), holdfast.OK)
	s = to
	_, emails := s.finishEffects()
	equal(t, "emails", emails[holdfast.NotificationEventCancelled], orders)
	equal(t, "done", s.progress().Done(), true)
}

func TestPostponementInformsAndLetsBuyersReturn(t *testing.T) {
	s := newCheckout(t, dated)
	s.compareWithRestored()
	early := s.paidOrder("early", 0)
	late := s.paidOrder("late", 1)
	s.must(holdfast.OK, postponeTo(2*day, s.m.WallMs()+10_000))
	s.respecify(holdfast.OK, func(spec *eventspec.Spec) { spec.Title = "No reason for an email" })
	s.must(holdfast.OK, &command.ReturnOrder{Order: early})
	s.must(holdfast.OK, &command.ReturnOrder{Order: early})
	s.hold(2, 0)
	// Let the deadline for returning tickets pass; it is 10 s away on the wall clock. Waiting 5,000 ms on the hold
	// clock is enough, because the test shard advances the wall clock by a whole second for each log entry that the
	// wait writes.
	s.wait(5000)
	s.must(holdfast.ReturnNotAllowed, &command.ReturnOrder{Order: late})
	refunds, emails := s.finishEffects()
	equal(t, "refunds", fmt.Sprint(refunds), "map[early:5000]")
	equal(t, "emails", emails[holdfast.NotificationPostponed], 2)
}

func (s *shard) joinByEmail(buyer, count byte) *command.JoinWaitlist {
	s.ids++
	return &command.JoinWaitlist{
		Proof:             command.Proof{Key: holdfast.QueueKey{0: buyer, 15: buyer}},
		WithoutQueueEntry: true,
		Count:             count,
		Offer:             holdfast.NewOfferID(theEvent, time.Unix(int64(s.ids), 0), [6]byte{}),
		Person:            []byte{buyer},
	}
}

func twoSeatHall(spec *eventspec.Spec) {
	spec.Sections = []eventspec.Section{
		{Name: "box", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 2}}},
	}
	spec.Allocations = nil
	spec.WaitlistOfferMs = 2000
}

func TestWaitlistWithoutAQueue(t *testing.T) {
	s := newCheckout(t, twoSeatHall)
	s.compareWithRestored()
	s.idsNameShard = true
	s.must(holdfast.WaitlistNotNeeded, s.joinByEmail(2, 2))
	order := s.paidOrder("pi_1", 0, 1)
	first := s.joinByEmail(4, 2)
	second := s.joinByEmail(3, 2)
	third := s.joinByEmail(2, 2)
	first.IdempotencyKey = holdfast.IdempotencyKey{1}
	s.entry(0, first, second, third)
	again := s.joinByEmail(4, 2)
	again.IdempotencyKey = first.IdempotencyKey
	equal(t, "repeated", s.must(holdfast.OK, again).Repeated, true)
	s.must(holdfast.OK, &command.SetSale{State: holdfast.SalePaused})
	to := shardWithNeighbour(t, 4)
	equal(t, "migration to another shard", migrate(s, to), holdfast.OK)
	equal(t, "migration back", migrate(to, s), holdfast.OK)
	s.must(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
	visitor, _ := s.m.Visitor(theEvent, buyerNo(2))
	equal(t, "rank", visitor.WaitlistRank, 2)

	s.must(holdfast.OK, &command.Refund{Order: order, Reason: holdfast.RefundBuyer, ReturnSeats: true})
	s.must(holdfast.SeatHeld, wantSeats(9, 0))
	s.emailOffer(holdfast.NotificationOffered)
	s.wait(2000)
	s.must(holdfast.HoldExpired, &command.ClaimOffer{Hold: first.Offer, Buyer: buyerNo(1)})
	s.must(holdfast.OK, &command.ClaimOffer{Hold: second.Offer, Buyer: buyerNo(1)})
	s.must(holdfast.OK, &command.BeginPayment{Hold: second.Offer, Buyer: buyerNo(1), Attempt: 1, Amount: eur(10_000)})
	s.must(holdfast.HoldInPayment, &command.ClaimOffer{Hold: second.Offer, Buyer: buyerNo(3)})
	_, emails := s.finishEffects()
	equal(t, "further emailed offers", emails[holdfast.NotificationOffered], 1)
	equal(t, "addresses", s.m.state.persons.Len(), 2)
	s.must(holdfast.OK, &command.SetSale{State: holdfast.SaleClosed})
	equal(t, "addresses after the sale", s.m.state.persons.Len(), 1)
}

// After any sequence of commands, cancelling the event must leave no money, holds or waitlist email addresses behind.
func TestRandomSaleEndsInCancellation(t *testing.T) {
	for seed := range uint64(10) {
		r := rand.New(rand.NewPCG(seed, 1))
		s := newCheckout(t, twoSeatHall)
		s.compareWithRestored()
		holds := []holdfast.HoldID{{1}}
		for step := range 150 {
			buyer := byte(1 + r.IntN(4))
			seat := holdfast.SeatIndex(r.IntN(2))
			id := holds[r.IntN(len(holds))]
			if slot := s.m.event(theEvent).units.Owner(seat); slot != 0 && r.IntN(4) > 0 {
				id = s.m.state.holds.At(slot).ID
			}
			h, _ := s.m.Hold(id)
			amount := eur(h.Amount.AmountMinor)
			join := s.joinByEmail(buyer, byte(1+r.IntN(2)))
			all := []command.Command{join, wantSeats(buyer, seat), reseatCommand(id.Order(), seat, 1-seat),
				&command.LeaveWaitlist{Buyer: buyerNo(buyer)}, &command.ClaimOffer{Hold: id, Buyer: buyerNo(buyer)},
				&command.Release{Hold: id, Buyer: h.Buyer}, &command.ErasePerson{Hold: id},
				&command.BeginPayment{Hold: id, Buyer: h.Buyer, Attempt: 1, Amount: amount},
				paidBy(command.Result{Hold: id, Amount: amount}, 1, fmt.Sprint("pi_", step)),
				&command.Refund{Order: id.Order(), Reason: holdfast.RefundBuyer, ReturnSeats: true}}
			c := all[r.IntN(len(all))]
			s.entry(100, c)
			if c == command.Command(join) {
				holds = append(holds, join.Offer)
			}
		}
		s.must(holdfast.OK, &command.CancelEvent{Confirm: true})
		s.finishEffects()
		l := s.m.Ledger(theEvent)
		equal(t, "ledger", l, holdfast.Ledger{Captured: l.Captured, Refunded: l.Captured})
		equal(t, "holds and waitlist", s.m.unsoldHoldCount()+s.m.state.waitlist.Len(), 0)
	}
}

func TestWaitlistBesideAQueue(t *testing.T) {
	s := newSale(t, twoSeatHall, func(spec *eventspec.Spec) { spec.Queue.Enabled = true })
	s.compareWithRestored()
	key := holdfast.QueueKey{0: 1, 15: 1}
	both := []holdfast.SeatIndex{0, 1}
	s.must(holdfast.OK, &command.OpenQueue{Secret: holdfast.QueueSecret{1}})
	s.must(holdfast.OK, &command.JoinBatch{Count: 1, Root: draw.Root([]draw.Hash{draw.Leaf(theEvent, key)})})
	s.must(holdfast.OK, &command.Draw{})
	// Someone outside the queue may not join the waitlist by email while seats are available and a visitor in the queue is
	// waiting for those seats.
	s.must(holdfast.SessionRequired, s.joinByEmail(2, 2))
	s.must(holdfast.OK, &command.Block{Seats: both})
	late := s.joinByEmail(2, 2)
	queued := s.joinByEmail(1, 2)
	queued.WithoutQueueEntry = false
	s.entry(0, late, queued)

	s.must(holdfast.OK, &command.Block{Seats: both, Unblock: true})
	s.must(holdfast.OK, &command.ClaimOffer{Hold: queued.Offer, Buyer: buyerNo(3)})
	s.must(holdfast.OK, &command.Release{Hold: queued.Offer, Buyer: buyerNo(3)})
	s.must(holdfast.OK, &command.AdvanceQueue{Count: 1}) // the late buyer is behind the whole queue
	visitor, _ := s.m.Visitor(theEvent, buyerNo(2))
	equalAll(t, "holds of the late buyer", visitor.Holds, late.Offer)
	s.must(holdfast.OK, &command.BeginPayment{Hold: late.Offer, Buyer: buyerNo(2), Attempt: 1, Amount: eur(10_000)})
}

func TestWaitlistOutlivesItsPhase(t *testing.T) {
	s := newShard(t)
	spec := hall()
	both := []holdfast.SeatIndex{0, 1}
	twoSeatHall(&spec)
	spec.Phases = []eventspec.Phase{
		{Name: "first", Opens: eventspec.LocalTime{UnixMs: 1}, Closes: eventspec.LocalTime{UnixMs: 10_000}},
		{Name: "second", Opens: eventspec.LocalTime{UnixMs: 10_000}},
	}
	s.must(holdfast.OK, &command.PutEvent{Spec: spec})
	s.must(holdfast.OK, &command.Block{Seats: both})
	join := s.joinByEmail(2, 2)
	s.must(holdfast.OK, join)
	s.wait(5000)
	s.must(holdfast.OK, &command.Block{Seats: both, Unblock: true})
	s.must(holdfast.OK, &command.Release{Hold: join.Offer, Buyer: buyerNo(2)})
}

func TestOnlyAnotherAddressRaisesTheTicketVersion(t *testing.T) {
	s := newCheckout(t)
	order := s.paidOrder("pi_1", 0)
	for _, step := range []struct {
		contact       byte
		ticketVersion uint16
	}{{0, 0}, {1, 0}, {2, 1}, {2, 1}, {1, 2}} {
		s.must(holdfast.OK, &command.EmailOrder{Order: order, EmailHash: holdfast.EmailHash{step.contact}})
		o, _ := restored(t, snapshot(t, s.m)).Order(order)
		equal(t, "ticketVersion", o.TicketVersion, step.ticketVersion)
		equal(t, "kind of sale", o.SaleKind, holdfast.SoldByPayment)
	}
}

func TestWaitlistIsNotForAddOns(t *testing.T) {
	s := newCheckout(t, twoSeatHall, func(spec *eventspec.Spec) { spec.AddAddOn("parking", 800, 3, 2) })
	join := s.joinByEmail(2, 1)
	join.Wish.Sections = []holdfast.SectionIndex{holdfast.SectionIndex(len(s.m.event(theEvent).spec.Sections) - 1)}
	s.must(holdfast.SelectionInvalid, join)
}

// If an order's email address was corrected, paying for the order again must not bring back the old address. Otherwise
// the owner of the wrong address could ask the shop for a new link to the tickets.
func TestSecondPaymentKeepsACorrectedAddress(t *testing.T) {
	s := newCheckout(t)
	order := s.capturingOrder("pi_1", 0)
	s.must(holdfast.OK, &command.FailPayment{Hold: order.Hold(), Attempt: 1})
	o, _ := s.m.Order(order)
	hold := command.Result{Hold: order.Hold(), Amount: o.Amount}
	again := begin(hold, 2)
	again.EmailHash = o.EmailHash
	s.must(holdfast.OK, again)
	s.must(holdfast.OK, &command.EmailOrder{Order: order, EmailHash: holdfast.EmailHash{2}})
	s.must(holdfast.OK, paidBy(hold, 2, "pi_2"))
	o, _ = s.m.Order(order)
	equal(t, "contact", o.EmailHash, holdfast.EmailHash{2})
}
