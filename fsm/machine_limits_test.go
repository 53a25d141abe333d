package fsm

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the limits and budgets that the reference model does not know. Its random runs lower the others.

// lowered restores the machine after each entry, and returns its limits for the test to change.
func (s *shard) lowered() *holdfast.ShardLimits {
	s.applied = func() { s.m = s.restoredCopy() }
	return s.m.state.limits
}

func TestShardKeepsExactlyAsManyAsALimitAllows(t *testing.T) {
	const limit = 3
	for name, c := range map[string]struct {
		lower func(*holdfast.ShardLimits)
		add   func(s *shard, n byte) // one more; n counts from 1
		count func(s *shard) int
	}{
		"cashiers": {
			func(l *holdfast.ShardLimits) { l.CashiersMax = limit },
			func(s *shard, n byte) {
				hold := s.must(holdfast.OK, staffSeats(holdfast.SeatIndex(n))).Hold
				sale := &command.Sell{Hold: hold, SaleKind: holdfast.SoldComplimentary, Amount: eur(0)}
				s.authored([]string{fmt.Sprint("cashier ", n)}, sale)
			},
			func(s *shard) int {
				view := s.m.StateView()
				defer view.Release()
				isUnnamed := func(o holdfast.Order) bool { return o.Cashier == "" }
				return len(slices.DeleteFunc(slices.Collect(view.Orders(theEvent)), isUnnamed))
			},
		},
		"access codes": {
			func(l *holdfast.ShardLimits) { l.CodesPerEventMax = limit },
			func(s *shard, n byte) { s.entry(0, &command.PutCodes{Codes: []holdfast.AccessCode{{n}}}) },
			func(s *shard) int { return s.m.state.accessCodes.Len(0) },
		},
		"doors": {
			func(l *holdfast.ShardLimits) { l.DoorsMax = limit },
			func(s *shard, n byte) {
				order := s.paidOrder(fmt.Sprint("pi_", n), holdfast.SeatIndex(n))
				s.scan(holdfast.ScanWelcome, command.Scan{Ticket: s.codeOf(order, 1), Door: fmt.Sprint("Door ", n)})
			},
			func(s *shard) int {
				attendance, _ := s.attendance()
				entered := 0
				for _, door := range attendance.Doors {
					entered += door.In
				}
				equal(s, "the entries at all doors", entered, attendance.Arrived)
				return len(attendance.Doors)
			},
		},
		"letterheads": {
			func(l *holdfast.ShardLimits) { l.LetterheadsMax = limit },
			func(s *shard, n byte) {
				s.respecify(holdfast.OK, func(spec *eventspec.Spec) { spec.Title = fmt.Sprint("Part ", n) })
				s.paidOrder(fmt.Sprint("pi_", n), holdfast.SeatIndex(n))
			},
			func(s *shard) int {
				isSameTitle := func(a, b holdfast.Receipt) bool { return a.Title == b.Title }
				return len(slices.CompactFunc(s.receipts(), isSameTitle))
			},
		},
		"allocated seats": {
			func(l *holdfast.ShardLimits) { l.KeptOffMax = limit },
			func(s *shard, n byte) {
				s.entry(0, &command.Allocate{Allocation: "sponsor", Seats: []holdfast.SeatIndex{holdfast.SeatIndex(n)}})
			},
			func(s *shard) int { return len(s.m.event(theEvent).KeptOff.Allocated) },
		},
		"blocked seats that are removed": {
			func(l *holdfast.ShardLimits) { l.KeptOffMax = limit },
			func(s *shard, n byte) {
				s.must(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{holdfast.SeatIndex(10 - n)}})
				s.entry(0, s.changed(true, func(spec *eventspec.Spec) {
					spec.Sections[0].Rows = slices.Clone(spec.Sections[0].Rows)
					spec.Sections[0].Rows[0].Seats = uint16(10 - n)
				}))
			},
			func(s *shard) int { return len(s.m.event(theEvent).KeptOff.RemovedBlocks) },
		},
		"refunds at the provider": {
			func(l *holdfast.ShardLimits) { l.RefundsReportableMax = limit },
			func(s *shard, n byte) {
				if n == 1 {
					s.paidOrder("pi", 0)
				}
				s.entry(0, &command.ReportRefunds{Payment: "pi", RecordedMinor: int64(n - 1), Refunded: eur(int64(n)),
					Accepted: true})
			},
			func(s *shard) int { return int(s.m.Ledger(theEvent).Refunded) },
		},
		"recipients of a message": {
			func(l *holdfast.ShardLimits) { l.EmailedBytesMax = limit * emailHashBytes },
			func(s *shard, n byte) {
				s.orderBy(n, holdfast.SeatIndex(n))
				s.finishEffects()
				s.at(s.m.WallMs() + messageDayMs)
				s.must(holdfast.OK, news(fmt.Sprint("Part ", n)))
			},
			func(s *shard) int { return len(s.emailsFor(holdfast.NotificationMessage)) },
		},
		"groups in a review": {
			func(l *holdfast.ShardLimits) { l.ReviewGroupsMax = limit },
			func(s *shard, n byte) {
				for i := range byte(3) {
					s.orderWithCard(n, 3*n+i)
				}
			},
			func(s *shard) int { return len(s.review(holdfast.Group{}).Groups) },
		},
		"members of a group": {
			func(l *holdfast.ShardLimits) { l.ReviewMembersMax = limit },
			func(s *shard, n byte) { s.orderWithCard(1, n) },
			func(s *shard) int {
				return len(s.review(holdfast.Group{Kind: holdfast.Card, Trait: holdfast.Trait{1}}).Members)
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newCheckout(t)
			c.lower(s.lowered())
			for n := 1; n <= limit+2; n++ {
				c.add(s, byte(n))
				equal(t, fmt.Sprint("the count after ", n), c.count(s), min(n, limit))
			}
		})
	}
}

// orderWithCard sells a seat to a buyer with the same number, who has a mailbox of their own.
func (s *shard) orderWithCard(card, seat byte) {
	r := s.hold(seat, holdfast.SeatIndex(seat))
	pay := begin(r, 1)
	pay.Buyer = buyerNo(seat)
	pay.Traits[holdfast.Mailbox] = holdfast.Trait{seat}
	s.must(holdfast.OK, pay)
	sale := paidBy(r, 1, fmt.Sprint("pi_", seat))
	sale.Traits[holdfast.Card] = holdfast.Trait{card}
	s.must(holdfast.OK, sale)
}

func (s *shard) review(group holdfast.Group) holdfast.Review {
	view := s.m.StateView()
	defer view.Release()
	review, err := answerReview(view, &query.Call{Event: theEvent}, query.ReviewRequest{Group: group})
	if err != nil {
		s.Fatal(err)
	}
	return review
}

// work is something that a shard spreads over log entries.
type work struct {
	// begin applies entries until the work is under way, and returns how much of it is done by then.
	begin  func(s *shard) int
	result func(s *shard) any // what must not depend on budgets, apart from the refunds and emails
}

const workSize = 9 // orders or entrants

func sweepWork(c func() command.Command, waitMs uint32, reason holdfast.NotificationReason) work {
	return work{
		begin: func(s *shard) int {
			s.sale(dated, func(spec *eventspec.Spec) {
				spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct"}
				spec.HoldRules.SeatsPerBuyer = 0
			})
			for n := range byte(workSize) {
				s.orderBy(n+1, holdfast.SeatIndex(n+5))
			}
			s.addNeighbour()
			s.finishEffects()
			s.must(holdfast.OK, c())
			if waitMs > 0 {
				s.wait(waitMs)
			}
			return len(s.emailsFor(reason))
		},
		result: func(s *shard) any { return []any{s.progress(), s.m.Ledger(theEvent), s.m.Ledger(neighbour)} },
	}
}

func ballotWork(done func(s *shard) int) work {
	return work{
		begin: func(s *shard) int {
			s.pass(0, ballotOpensMs)
			s.sale(withBallot)
			s.enterMany(workSize, rowOfLeft)
			s.pass(0, ballotClosesMs)
			return done(s)
		},
		result: func(s *shard) any {
			order := s.byPosition(workSize)
			return []any{string(s.ballotRecord()), order, s.entryStates(order...), s.eventView().Total}
		},
	}
}

// A budget stops the work of an entry where it says, and the work ends as if there were no budget, wherever it was cut.
func TestBudgetsSpreadWorkAndKeepItsResult(t *testing.T) {
	cancel := func() command.Command { return &command.CancelEvent{Confirm: true} }
	message := func() command.Command { return news("Rain") }
	postpone := func() command.Command { return postponeTo(2*day, day) }
	changes := func(l *holdfast.ShardLimits, n int) { l.OrderSweepChangesMax = n }
	scans := func(l *holdfast.ShardLimits, n int) { l.OrderSweepScansMax = n }
	backlog := func(l *holdfast.ShardLimits, n int) { l.OrderSweepBacklogMax = n }
	for name, c := range map[string]struct {
		lower func(l *holdfast.ShardLimits, n int) // so that begin does n of the work
		work
	}{
		"changes of a cancellation": {changes, sweepWork(cancel, 0, holdfast.NotificationEventCancelled)},
		"changes of a message":      {changes, sweepWork(message, 0, holdfast.NotificationMessage)},
		"scans of a postponement":   {scans, sweepWork(postpone, 0, holdfast.NotificationPostponed)},
		"backlog of a cancellation": {backlog, sweepWork(cancel, 2000, holdfast.NotificationEventCancelled)},
		"backlog of a message":      {backlog, sweepWork(message, 2000, holdfast.NotificationMessage)},
		"steps of a ballot": {
			func(l *holdfast.ShardLimits, n int) {
				l.BallotStepsMax = 60*seatingPlanUnitSteps + n*(2*entrySteps+3*lookupSteps)
			},
			ballotWork(func(s *shard) int {
				sealed := s.m.event(theEvent).ballots[0].next.seal
				s.decide()
				return int(sealed)
			}),
		},
		"emails to losers": {
			func(l *holdfast.ShardLimits, n int) { l.LostEmailsMax = n },
			ballotWork(func(s *shard) int {
				s.decide()
				s.wait(2000)
				return len(s.emailsFor(holdfast.NotificationBallotLost))
			}),
		},
	} {
		t.Run(name, func(t *testing.T) {
			unlimited := newShard(t)
			c.begin(unlimited)
			want := unlimited.finishWork(c.work)
			for _, n := range []int{1, 2, 3, 6} {
				s := newShard(t)
				c.lower(s.m.state.limits, n)
				equal(t, "the work that is done at first", c.begin(s), n)
				s.lowered()
				equal(t, fmt.Sprint("the result with a budget of ", n), s.finishWork(c.work), want)
			}
		})
	}
}

// finishWork lets workers do all effects of the next two seconds, and describes them and the result.
func (s *shard) finishWork(w work) string {
	refunds := map[string]int64{}
	emails := map[holdfast.NotificationReason]int{}
	for range 2 * workSize {
		s.wait(100)
		newRefunds, newEmails := s.finishEffects()
		for payment, amount := range newRefunds {
			refunds[payment] += amount
		}
		for reason, count := range newEmails {
			emails[reason] += count
		}
	}
	return fmt.Sprintf("%v %v %+v", refunds, emails, w.result(s))
}
