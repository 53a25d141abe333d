package fsm

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// Tests of transferring tickets and returning them. Seat 0 costs 50.00, and seats 10 and 11 cost 30.00. The buyer's email
// hash is 1.

// newHandovers returns a sale that allows transfers until the start, and returns until two hours before it.
func newHandovers(t *testing.T, change ...func(*eventspec.Spec)) *shard {
	s := newCheckout(t, append(change, dated, func(spec *eventspec.Spec) {
		spec.Resale = eventspec.Handover{Enabled: true, HoursBefore: 2}
		spec.Transfers.Enabled = true
	})...)
	s.compareWithRestored()
	return s
}

func (s *shard) ticketNow(order holdfast.OrderID, number holdfast.TicketNumber) holdfast.Ticket {
	o, _ := s.m.Order(order)
	return o.Tickets[number-1]
}

func (s *shard) transferTo(friend byte, order holdfast.OrderID, number holdfast.TicketNumber) *command.StartTransfer {
	return &command.StartTransfer{Order: order, Ticket: number, Version: s.ticketNow(order, number).Version,
		Transfer:  holdfast.NewTransferID(theEvent, time.Unix(int64(s.index), 0), [6]byte{friend}),
		EmailHash: holdfast.EmailHash{friend}, Person: []byte{friend}}
}

func (s *shard) transferTicket(friend byte, order holdfast.OrderID, number holdfast.TicketNumber) holdfast.TransferID {
	s.Helper()
	started := s.transferTo(friend, order, number)
	s.must(holdfast.OK, started)
	s.must(holdfast.OK, &command.AcceptTransfer{Order: order, Transfer: started.Transfer})
	return started.Transfer
}

// emailed completes all effects, and lists the emails as "reason:friend", where 0 is the buyer.
func (s *shard) emailed() string {
	var emails []string
	for _, x := range s.m.Effects(0, 1000) {
		if x.Kind == holdfast.EffectReceipt {
			emails = append(emails, fmt.Sprintf("%s:%d", x.Reason, x.Transfer[10]))
		}
	}
	s.finishEffects()
	return fmt.Sprint(emails)
}

// refundedNow completes all effects, and returns what the provider has refunded of the payment pi_1.
func (s *shard) refundedNow() int64 {
	refunds, _ := s.finishEffects()
	return refunds["pi_1"]
}

func TestATicketIsTransferredTwiceAndComesBack(t *testing.T) {
	s := newHandovers(t)
	order := s.paidOrder("pi_1", 10, 11)
	stale := s.transferTo(9, order, 1)
	ann := s.transferTicket(7, order, 1)
	equal(t, "emails", s.emailed(), "[transfer_started:7 ticket_received:7 transferred:0]")
	got := s.ticketNow(order, 1)
	equal(t, "ticket", fmt.Sprint(got.Holder, got.Version, got.TransferredVersion, got.Status),
		fmt.Sprint(ann, 1, 1, holdfast.TicketValid))
	equal(t, "version of the other ticket", s.ticketNow(order, 2).Version, 0)
	s.must(holdfast.TicketChanged, stale)
	s.must(holdfast.OK, &command.AcceptTransfer{Order: order, Transfer: ann})
	s.must(holdfast.TransferEnded, &command.CancelTransfer{Order: order, Transfer: ann})
	s.must(holdfast.ReturnNotAllowed, &command.ReturnTicket{Order: order, Ticket: 1, Version: 1})

	bob := s.transferTicket(8, order, 1)
	equal(t, "emails", s.emailed(), "[transfer_started:8 ticket_received:8 transferred:7]")
	s.must(holdfast.OK, &command.AcceptTransfer{Order: order, Transfer: ann})
	equal(t, "holder after the first link is used again", s.ticketNow(order, 1).Holder, bob)

	s.transferTicket(1, order, 1)
	equal(t, "emails", s.emailed(), "[transfer_started:1 transferred:8 recalled:0]")
	s.must(holdfast.OK, &command.ReturnTicket{Order: order, Ticket: 1, Version: 3})
}

func TestACorrectedAddressLeavesTransferredTicketsAlone(t *testing.T) {
	s := newHandovers(t)
	order := s.paidOrder("pi_1", 10, 11)
	s.transferTicket(7, order, 1)
	byFriend := s.transferTo(8, order, 1)
	s.must(holdfast.OK, byFriend)
	byBuyer := s.transferTo(9, order, 2)
	s.must(holdfast.OK, byBuyer)
	s.must(holdfast.OK, &command.EmailOrder{Order: order, EmailHash: holdfast.EmailHash{2}})
	equalAll(t, "versions", []uint32{s.ticketNow(order, 1).Version, s.ticketNow(order, 2).Version}, 1, 1)
	s.must(holdfast.TransferEnded, &command.AcceptTransfer{Order: order, Transfer: byBuyer.Transfer})
	_, stored := s.m.Person(byBuyer.Transfer.Hold())
	equal(t, "the address of a cancelled transfer is stored", stored, false)
	s.must(holdfast.OK, &command.AcceptTransfer{Order: order, Transfer: byFriend.Transfer})

	s.finishEffects()
	s.must(holdfast.OK, &command.RecallTicket{Order: order, Ticket: 1})
	equal(t, "emails", s.emailed(), "[recalled:8 recalled:0]")
	equal(t, "version", s.ticketNow(order, 1).Version, 3)
	s.must(holdfast.OK, &command.ErasePerson{Hold: byFriend.Transfer.Hold()})
	_, stored = s.m.Person(byFriend.Transfer.Hold())
	equal(t, "an erased friend is stored", stored, false)
}

func TestHoldersHearOfWhatConcernsTheirTicket(t *testing.T) {
	s := newHandovers(t)
	order := s.paidOrder("pi_1", 0, 10, 11)
	s.transferTicket(7, order, 2)
	s.transferTicket(8, order, 3)
	s.finishEffects()
	s.must(holdfast.OK, reseatCommand(order, 10, 12))
	equal(t, "emails", s.emailed(), "[reseated:0 reseated:7]")
	s.must(holdfast.OK, postponeTo(2*day, day))
	equal(t, "emails", s.emailed(), "[postponed:0 postponed:7 postponed:8]")
	s.must(holdfast.OK, &command.ReturnOrder{Order: order})
	equal(t, "refund of the one ticket that the buyer has", s.refundedNow(), 5000)
	s.must(holdfast.ReturnNotAllowed, &command.ReturnOrder{Order: order})
	s.must(holdfast.OK, &command.Refund{Order: order, Reason: holdfast.RefundBuyer, Seats: []holdfast.SeatIndex{11}})
	equal(t, "emails", s.emailed(), "[refunded:8 refunded:0]")
	s.must(holdfast.OK, &command.CancelEvent{Confirm: true})
	equal(t, "emails", s.emailed(), "[event_cancelled:0 event_cancelled:7]")
}

func TestHandoversEndAtTheirDeadlines(t *testing.T) {
	s := newHandovers(t)
	order := s.paidOrder("pi_1", 0, 10, 11)
	s.at(day - 2*hour - 1)
	s.must(holdfast.OK, &command.ReturnTicket{Order: order, Ticket: 1})
	s.at(day - 2*hour)
	s.must(holdfast.ReturnNotAllowed, &command.ReturnTicket{Order: order, Ticket: 2})
	started := s.transferTo(7, order, 2)
	s.must(holdfast.OK, started)
	s.at(day)
	s.must(holdfast.TransferNotAllowed, &command.AcceptTransfer{Order: order, Transfer: started.Transfer})
	s.must(holdfast.OK, &command.WithdrawReturn{Order: order, Ticket: 1})
	equal(t, "status", s.ticketNow(order, 1).Status, holdfast.TicketValid)
	s.must(holdfast.OK, postponeTo(2*day, 0))
	s.must(holdfast.OK, &command.AcceptTransfer{Order: order, Transfer: started.Transfer})
}

func TestAReturnIsRefundedOnceWhenItsSeatIsPaidFor(t *testing.T) {
	s := newHandovers(t, func(spec *eventspec.Spec) { spec.PaymentRules.PayAgainMs = 1000 })
	order := s.capturingOrder("pi_1", 0, 10)
	s.must(holdfast.ReturnTooEarly, &command.ReturnTicket{Order: order, Ticket: 2})
	s.finishEffects()
	s.must(holdfast.OK, &command.ReturnTicket{Order: order, Ticket: 2})
	equal(t, "status", s.ticketNow(order, 2).Status, holdfast.TicketReturned)
	equal(t, "units taken", s.figures().Total.Taken(), 1)

	failing := s.capturingOrder("pi_2", 10)
	s.must(holdfast.SeatTaken, &command.WithdrawReturn{Order: order, Ticket: 2})
	s.must(holdfast.OK, &command.FailPayment{Hold: failing.Hold(), Attempt: 1})
	for range 3 {
		s.entry(500)
	}
	equal(t, "seat after a failed capture", s.m.event(theEvent).units.State(10), holdfast.Available)
	equal(t, "refund after a failed capture", s.refundedNow(), 0)

	second := s.capturingOrder("pi_3", 10)
	equal(t, "refund", s.refundedNow(), 3000)
	s.must(holdfast.TicketNotValid, &command.WithdrawReturn{Order: order, Ticket: 2})
	s.must(holdfast.OK, &command.Refund{Order: second, Reason: holdfast.RefundOrganizer, ReturnSeats: true})
	s.capturingOrder("pi_4", 10)
	equal(t, "refund after a third sale", s.refundedNow(), 0)
	equal(t, "the other ticket", s.ticketNow(order, 1).Status, holdfast.TicketValid)
}

func TestWhatEndsAReturn(t *testing.T) {
	seat := []holdfast.SeatIndex{10}
	for name, c := range map[string]struct {
		then func(s *shard, order holdfast.OrderID)
		want int64
	}{
		"cancellation": {func(s *shard, _ holdfast.OrderID) { s.must(holdfast.OK, &command.CancelEvent{Confirm: true}) }, 8000},
		"block":        {func(s *shard, _ holdfast.OrderID) { s.must(holdfast.OK, &command.Block{Seats: seat}) }, 3000},
		"staff refund": {func(s *shard, order holdfast.OrderID) {
			s.must(holdfast.OK, &command.Refund{Order: order, Reason: holdfast.RefundOrganizer, Seats: seat})
			s.capturingOrder("pi_2", 10)
		}, 3000},
		"reseat onto it": {func(s *shard, order holdfast.OrderID) {
			s.must(holdfast.SeatNotInOrder, reseatCommand(order, 10, 11))
			s.must(holdfast.SeatTaken, reseatCommand(order, 0, 10))
			s.must(holdfast.OK, reseatCommand(s.paidOrder("pi_2", 11), 11, 10))
		}, 3000},
		"return after a postponement": {func(s *shard, order holdfast.OrderID) {
			s.must(holdfast.OK, postponeTo(2*day, day))
			s.must(holdfast.OK, &command.ReturnOrder{Order: order})
		}, 8000},
		"sale during a dispute that is won": {func(s *shard, _ holdfast.OrderID) {
			s.must(holdfast.OK, &command.Dispute{Payment: "pi_1", Amount: eur(8000), State: holdfast.DisputeOpened})
			s.capturingOrder("pi_2", 10)
			equal(s, "refund during the dispute", s.refundedNow(), 0)
			s.must(holdfast.OK, &command.Dispute{Payment: "pi_1", Amount: eur(8000), State: holdfast.DisputeWon})
		}, 3000},
		"sale during a dispute that is lost": {func(s *shard, _ holdfast.OrderID) {
			s.must(holdfast.OK, &command.Dispute{Payment: "pi_1", Dispute: 2, Amount: eur(8000), State: holdfast.DisputeOpened})
			s.paidOrder("pi_2", 10)
			s.must(holdfast.OK, &command.Dispute{Payment: "pi_1", Dispute: 2, Amount: eur(8000), State: holdfast.DisputeLost})
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newHandovers(t)
			order := s.paidOrder("pi_1", 0, 10)
			s.must(holdfast.OK, &command.ReturnTicket{Order: order, Ticket: 2})
			c.then(s, order)
			equal(t, "refund", s.refundedNow(), c.want)
			equal(t, "refunded", s.ticketNow(order, 2).Refunded, true)
			equal(t, "returns that wait", len(s.m.resales), 0)
		})
	}
}

func TestAReturnedSeatGoesToTheWaitlist(t *testing.T) {
	s := newHandovers(t)
	order := s.paidOrder("pi_1", 10)
	var others []holdfast.SeatIndex
	for seat := range holdfast.SeatIndex(s.m.event(theEvent).units.Len()) {
		others = append(others, seat)
	}
	s.must(holdfast.OK, &command.Block{Seats: slices.Delete(others, 10, 11)})
	waitlistOffer := holdfast.NewOfferID(theEvent, time.Unix(1, 0), [6]byte{1})
	s.must(holdfast.OK,
		&command.JoinWaitlist{Proof: command.Proof{Key: holdfast.QueueKey{5}}, WithoutQueueEntry: true, Count: 1, Offer: waitlistOffer, Person: []byte{1}})
	s.must(holdfast.OK, &command.ReturnTicket{Order: order, Ticket: 1})
	held, _ := s.m.Hold(waitlistOffer)
	equalAll(t, "seats offered", held.Seats, 10)
	s.must(holdfast.SeatTaken, &command.WithdrawReturn{Order: order, Ticket: 1})
}

func TestOnlyTheHoldersCodeEnters(t *testing.T) {
	s := newHandovers(t)
	order := s.paidOrder("pi_1", 10, 11)
	before, _ := s.m.Order(order)
	scan := func(o holdfast.Order, number int) holdfast.Verdict {
		return s.must(holdfast.OK, &command.Scan{Scan: holdfast.ScanID{byte(s.index)}, Door: "north",
			Ticket: o.TicketRef(o.Tickets[number-1])}).Scan.Verdict
	}
	s.transferTicket(7, order, 1)
	s.must(holdfast.OK, &command.ReturnTicket{Order: order, Ticket: 2})
	after, _ := s.m.Order(order)
	equalAll(t, "verdicts", []holdfast.Verdict{scan(before, 1), scan(after, 1), scan(after, 2)},
		holdfast.ScanTransferred, holdfast.ScanWelcome, holdfast.ScanOnResale)
	s.must(holdfast.TicketUsed, s.transferTo(8, order, 1))
	s.must(holdfast.OK, &command.WithdrawReturn{Order: order, Ticket: 2})
	equal(t, "the old code of a ticket that was taken back", scan(before, 2), holdfast.ScanWelcome)
	s.must(holdfast.TicketUsed, &command.ReturnTicket{Order: order, Ticket: 2})
}

func TestATicketThatHasLeftCannotChangeHands(t *testing.T) {
	s := newHandovers(t)
	order := s.paidOrder("pi_1", 10)
	o, _ := s.m.Order(order)
	started := s.transferTo(7, order, 1)
	s.must(holdfast.OK, started)
	in := holdfast.ScanID{1}
	out := holdfast.ScanID{2}
	ticket := o.TicketRef(o.Tickets[0])
	s.must(holdfast.OK, &command.Scan{Scan: in, Door: "north", Ticket: ticket})
	left := s.must(holdfast.OK, &command.Scan{Scan: out, Door: "north", Ticket: ticket, Out: true})
	equal(t, "verdict", left.Scan.Verdict, holdfast.ScanGoodbye)

	s.must(holdfast.TicketUsed, &command.AcceptTransfer{Order: order, Transfer: started.Transfer})
	s.must(holdfast.TicketUsed, s.transferTo(8, order, 1))
	s.must(holdfast.TicketUsed, &command.ReturnTicket{Order: order, Ticket: 1})

	s.must(holdfast.OK, &command.UndoScan{Scan: out})
	s.must(holdfast.OK, &command.UndoScan{Scan: in})
	s.must(holdfast.OK, &command.ReturnTicket{Order: order, Ticket: 1})
}

// The address of a cancelled transfer is deleted. Under the same id, its order would lead to the address of another's friend.
func TestTheIDOfATransferIsUsedOnce(t *testing.T) {
	s := newHandovers(t)
	first := s.transferTo(2, s.paidOrder("pi_1", 0), 1)
	s.must(holdfast.OK, first)
	s.must(holdfast.OK, &command.CancelTransfer{Order: first.Order, Transfer: first.Transfer})
	second := s.transferTo(3, s.paidOrder("pi_2", 1), 1)
	second.Transfer = first.Transfer
	s.must(holdfast.CommandReused, second)
}
