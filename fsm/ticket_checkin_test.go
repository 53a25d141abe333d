package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// codeOf returns what the current code of an order's ticket says.
func (s *shard) codeOf(order holdfast.OrderID, number int) holdfast.TicketRef {
	o, _ := s.m.Order(order)
	return o.TicketRef(o.Tickets[number-1])
}

func (s *shard) scan(want holdfast.Verdict, c command.Scan) holdfast.Scan {
	s.Helper()
	if c.Scan == (holdfast.ScanID{}) {
		c.Scan = holdfast.ScanID(s.newID(1000))
	}
	got := *s.must(holdfast.OK, &c).Scan
	equal(s, "verdict", got.Verdict, want)
	return got
}

func (s *shard) attendance() (a holdfast.Attendance, conflicts []holdfast.Scan) {
	view := s.m.StateView()
	defer view.Release()
	return view.Attendance(theEvent), view.Scans(theEvent, query.ScansRequest{OnlyConflicts: true, Limit: 200}, func() {}).Scans
}

func TestATicketEntersOnce(t *testing.T) {
	s := newCheckout(t)
	s.compareWithRestored()
	order := s.paidOrder("pi_1", 10, 11)
	code := s.codeOf(order, 1)
	first := s.scan(holdfast.ScanWelcome, command.Scan{Ticket: code, Door: "North"})
	s.wait(2 * uint32(holdfast.CommandValidityMax.Milliseconds()))
	equal(t, "a repeat", s.scan(holdfast.ScanWelcome, command.Scan{Scan: first.ID, Ticket: code, Door: "North"}), first)
	s.must(holdfast.ScanIDReused, &command.Scan{Scan: first.ID, Ticket: s.codeOf(order, 2), Door: "North"})
	second := s.scan(holdfast.ScanAlreadyIn, command.Scan{Ticket: code, Door: "South"})
	equal(t, "the other door", second.OtherDoor, "North")
	equal(t, "the other time", second.OtherAt, first.At)

	s.scan(holdfast.ScanGoodbye, command.Scan{Ticket: code, Door: "South", Out: true})
	s.scan(holdfast.ScanNotIn, command.Scan{Ticket: code, Door: "South", Out: true})
	s.scan(holdfast.ScanAlreadyIn, command.Scan{Scan: second.ID, Ticket: code, Door: "South"})
	again := s.scan(holdfast.ScanWelcome, command.Scan{Ticket: code, Door: "South"})
	s.must(holdfast.OK, &command.UndoScan{Scan: again.ID})
	s.scan(holdfast.ScanWelcome, command.Scan{Ticket: holdfast.TicketRef{Order: code.Order, Number: 1}, Door: "Desk"})

	// Another seat gives the ticket a new code, but no second entry.
	s.must(holdfast.OK, reseatCommand(order, 10, 0))
	s.scan(holdfast.ScanReplaced, command.Scan{Ticket: code, Door: "North", Out: true})
	s.scan(holdfast.ScanAlreadyIn, command.Scan{Ticket: s.codeOf(order, 1), Door: "North"})
	s.must(holdfast.OK, &command.Refund{Order: order, Reason: holdfast.RefundBuyer, Seats: []holdfast.SeatIndex{11}})
	s.scan(holdfast.ScanRefunded, command.Scan{Ticket: s.codeOf(order, 2), Door: "North"})
	ofLostOrder := s.codeOf(order, 1)
	ofLostOrder.Check = ofLostOrder.Check%100 + 1
	s.scan(holdfast.ScanUnknown, command.Scan{Ticket: ofLostOrder, Door: "North"})

	a, _ := s.attendance()
	equalAll(t, "tickets, arrived, inside, conflicts", []int{a.Tickets, a.Arrived, a.Inside, a.Conflicts}, 1, 1, 1, 0)
	south := a.Doors[2]
	equalAll(t, "in, out and refused at "+south.Name, []int{south.In, south.Out, south.Refused}, 0, 1, 2)
}

func TestOfflineScansCountInTheOrderOfTheirTimes(t *testing.T) {
	s := newCheckout(t)
	s.compareWithRestored()
	order := s.paidOrder("pi_1", 10, 11)
	code := s.codeOf(order, 1)
	start := s.m.WallMs()
	s.wait(10_000)
	s.scan(holdfast.ScanWelcome, command.Scan{Ticket: code, Door: "South", OfflineMs: start + 3000})
	early := s.scan(holdfast.ScanWelcome, command.Scan{Ticket: code, Door: "North", OfflineMs: start + 1000})
	_, conflicts := s.attendance()
	if len(conflicts) != 1 || conflicts[0].Door != "South" || conflicts[0].OtherDoor != "North" || !early.Conflict {
		t.Fatalf("the conflicts are %+v, and the earlier scan is %+v", conflicts, early)
	}
	s.scan(holdfast.ScanGoodbye, command.Scan{Ticket: code, Door: "West", Out: true, OfflineMs: start + 2000})
	a, _ := s.attendance()
	equalAll(t, "inside and conflicts after an exit in between", []int{a.Inside, a.Conflicts}, 1, 0)

	// The answer is lost, and the door admits the guest by its own list.
	lost := s.scan(holdfast.ScanAlreadyIn, command.Scan{Ticket: code, Door: "East"})
	s.scan(holdfast.ScanWelcome, command.Scan{Scan: lost.ID, Ticket: code, Door: "East", OfflineMs: s.m.WallMs()})
	s.must(holdfast.OK, &command.Refund{Order: order, Reason: holdfast.RefundBuyer, Seats: []holdfast.SeatIndex{11}})
	future := s.scan(holdfast.ScanRefunded, command.Scan{Ticket: s.codeOf(order, 2), Door: "East", OfflineMs: 1 << 60})
	equal(t, "the time of a clock that is ahead", future.At, holdfast.WallTime(s.m.WallMs()))
	a, _ = s.attendance()
	equalAll(t, "inside and conflicts", []int{a.Inside, a.Conflicts}, 1, 2)
}

func TestScansMigrateWithTheirEvent(t *testing.T) {
	s := newCheckout(t)
	other := shardWithNeighbour(t, 2)
	code := s.codeOf(s.paidOrder("pi_1", 10), 1)
	first := s.scan(holdfast.ScanWelcome, command.Scan{Ticket: code, Door: "North"})
	s.must(holdfast.OK, &command.SetSale{State: holdfast.SalePaused})
	equal(t, "migration", migrate(s, other), holdfast.OK)
	other.scan(holdfast.ScanWelcome, command.Scan{Scan: first.ID, Ticket: code, Door: "North"})
	other.scan(holdfast.ScanAlreadyIn, command.Scan{Ticket: code, Door: "South"})
}

func TestRefusedScansCannotLockATicketOut(t *testing.T) {
	s := newCheckout(t)
	code := s.codeOf(s.paidOrder("pi_1", 10), 1)
	for range holdfast.ScansPerTicketMax / 2 {
		s.scan(holdfast.ScanNotIn, command.Scan{Ticket: code, Door: "North", Out: true})
	}
	s.must(holdfast.ScansFull, &command.Scan{Scan: holdfast.ScanID{1}, Ticket: code, Door: "North", Out: true})
	s.scan(holdfast.ScanWelcome, command.Scan{Ticket: code, Door: "North"})
}

func TestCheckFindsASecondEntry(t *testing.T) {
	s := newCheckout(t)
	code := s.codeOf(s.paidOrder("pi_1", 10), 1)
	s.scan(holdfast.ScanWelcome, command.Scan{Ticket: code, Door: "North"})
	s.scan(holdfast.ScanAlreadyIn, command.Scan{Ticket: code, Door: "South"})
	s.m.event(theEvent).scans.Edit(2).Verdict = holdfast.ScanWelcome
	s.mustViolate(RuleEntersOnce)
}

func TestScansOfInventedTicketsAreNotAllStored(t *testing.T) {
	s := newCheckout(t)
	code := s.codeOf(s.paidOrder("pi_1", 10), 1)
	invented := holdfast.TicketRef{Order: code.Order, Number: 9}
	var flood []command.Command
	for n := range holdfast.UnknownScansMax + 50 {
		flood = append(flood, &command.Scan{Scan: holdfast.ScanID{1, byte(n), byte(n >> 8)}, Ticket: invented,
			Door: "North"})
	}
	s.entry(1, flood...)
	s.compareWithRestored()
	s.scan(holdfast.ScanUnknown, command.Scan{Ticket: invented, Door: "North"})
	s.scan(holdfast.ScanWelcome, command.Scan{Ticket: code, Door: "North"})
	s.scan(holdfast.ScanAlreadyIn, command.Scan{Ticket: code, Door: "North"})
	code.Event++
	s.scan(holdfast.ScanWrongEvent, command.Scan{Ticket: code, Door: "North"})
	equal(t, "stored scans", s.m.event(theEvent).scans.Len(), holdfast.UnknownScansMax+2)
}
