package fsm

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

const (
	ballotOpensMs  = 100_000_000
	ballotClosesMs = 200_000_000
	generalSaleMs  = 300_000_000
	payWithinMs    = 20_000
)

// withBallot gives an event a ballot without a beacon, and a general sale after it.
func withBallot(spec *eventspec.Spec) {
	spec.Phases = []eventspec.Phase{
		{Name: "ballot", Opens: eventspec.LocalTime{UnixMs: ballotOpensMs},
			Ballot: eventspec.BallotRules{Closes: eventspec.LocalTime{UnixMs: ballotClosesMs}, PayWithinMs: payWithinMs}},
		{Name: "general", Opens: eventspec.LocalTime{UnixMs: generalSaleMs}},
	}
}

// newBallotShard returns a shard whose event takes entries. After each log entry it checks that a restored machine is the same.
func newBallotShard(t testing.TB, change ...func(*eventspec.Spec)) *shard {
	s := newShard(t)
	s.pass(0, ballotOpensMs)
	s.sale(append([]func(*eventspec.Spec){withBallot}, change...)...)
	s.applied = func() { s.m = restored(t, snapshot(t, s.m)) }
	return s
}

func entrant(n int) (buyer holdfast.BuyerID) {
	binary.BigEndian.PutUint32(buyer[:], uint32(n))
	buyer[15] = 0xBA
	return buyer
}

func entryID(n int) holdfast.HoldID {
	buyer := entrant(n)
	return holdfast.NewBallotEntryID(theEvent, time.Unix(1, 0), [6]byte(buyer[:]))
}

func enter(n int, wish holdfast.BallotWish) *command.EnterBallot {
	return &command.EnterBallot{Buyer: entrant(n), Wish: wish, Entry: entryID(n), Person: make([]byte, 101),
		EmailHash: holdfast.EmailHash(entrant(n))}
}

// enterMany makes count entries with the same wish, for the entrants from 1.
func (s *shard) enterMany(count int, wish holdfast.BallotWish) {
	var cmds []command.Command
	for n := 1; n <= count; n++ {
		cmds = append(cmds, enter(n, wish))
		if len(cmds) == holdfast.BatchCommandsMax || n == count {
			for _, r := range s.entry(0, cmds...) {
				equal(s, "the outcome of an entry", r.Outcome, holdfast.OK)
			}
			cmds = nil
		}
	}
}

// finishSteps applies log entries for as long as a leader would write them at once, and returns their number.
func (s *shard) finishSteps() (entries int) {
	for ; s.m.hasUrgentBallot(); entries++ {
		s.pass(1000, 0)
	}
	return entries
}

func (s *shard) seal() {
	s.pass(0, ballotClosesMs)
	s.finishSteps()
}

func (s *shard) decide() {
	s.seal()
	s.must(holdfast.OK, &command.DrawBallot{Secret: holdfast.QueueSecret{1}})
	s.finishSteps()
}

func (s *shard) ballotStatus(n int) holdfast.BallotStatus {
	status, err := answerBallotEntry(s.m, &query.Call{Event: theEvent}, query.BallotEntryRequest{Buyer: entrant(n)})
	if err != nil {
		s.Fatal(err)
	}
	return status
}

// byPosition returns the numbers of the entrants from 1 to count, in the order of the draw.
func (s *shard) byPosition(count int) []int {
	order := make([]int, count)
	for n := 1; n <= count; n++ {
		order[s.ballotStatus(n).Entry.Position-1] = n
	}
	return order
}

func (s *shard) entryStates(entrants ...int) string {
	var states []string
	for _, n := range entrants {
		states = append(states, s.ballotStatus(n).Entry.State.String())
	}
	return strings.Join(states, " ")
}

func (s *shard) ballotRecord() (record []byte) {
	view := s.m.StateViewOf(theEvent)
	defer view.Release()
	err := answerBallotRecord(view, &query.Call{Event: theEvent}, query.BallotRequest{}, func(page []byte) error {
		record = append(record, page...)
		return nil
	})
	if err != nil {
		s.Fatal(err)
	}
	return record
}

func (s *shard) emailsFor(reason holdfast.NotificationReason) (emails []holdfast.Effect) {
	for _, x := range s.m.Effects(0, 1<<20) {
		if x.Reason == reason {
			emails = append(emails, x)
		}
	}
	return emails
}

// emailOffer reports the oldest email with this reason as sent.
func (s *shard) emailOffer(reason holdfast.NotificationReason) {
	s.must(holdfast.OK, &command.AckEffect{Effect: s.emailsFor(reason)[0].ID, Result: holdfast.EffectDone, Amount: eur(0)})
}

var rowOfLeft = holdfast.BallotWish{Count: 8, Sections: []string{"left"}} // the seating plan has two of them

func TestUnpaidSeatsOfABallotGoToTheNextEntries(t *testing.T) {
	s := newBallotShard(t)
	s.must(holdfast.OK, &command.Subscribe{Emails: true})
	s.enterMany(5, rowOfLeft)
	s.must(holdfast.BallotOnly, wantSeats(1, 0))
	s.decide()
	s.wait(500)
	order := s.byPosition(5)
	equal(t, "the states", s.entryStates(order...), "offered offered waiting waiting waiting")
	equal(t, "the emails to losers", len(s.emailsFor(holdfast.NotificationBallotLost)), 3)
	emails := s.emailsFor(holdfast.NotificationBallotOffer)
	equal(t, "the gap between the winners' emails", emails[1].NotBefore-emails[0].NotBefore, clockFromMs(100))
	second, _ := s.m.Hold(s.ballotStatus(order[1]).Entry.Offer)
	equal(t, "the second winner's deadline", second.Deadline, emails[1].NotBefore+clockFromMs(payWithinMs))
	record := s.ballotRecord()

	s.must(holdfast.OK, &command.LeaveBallot{Buyer: entrant(order[2])})
	s.must(holdfast.OK, &command.Release{Hold: second.ID, Buyer: entrant(order[1])})
	equal(t, "the states", s.entryStates(order...), "offered missed withdrawn offered waiting")
	s.emailOffer(holdfast.NotificationBallotOffer)
	s.wait(payWithinMs)
	equal(t, "the states", s.entryStates(order...), "missed missed withdrawn offered offered")
	if !bytes.Equal(record, s.ballotRecord()) {
		t.Errorf("the record has changed from\n%s\nto\n%s", record, s.ballotRecord())
	}
}

func TestTheSeatsOfAnErasedWinnerGoToTheNextEntry(t *testing.T) {
	s := newBallotShard(t)
	s.enterMany(3, rowOfLeft)
	s.decide()
	s.wait(500)
	order := s.byPosition(3)
	s.must(holdfast.OK, &command.ErasePerson{Hold: entryID(order[0])})
	s.wait(500)
	equal(t, "the states", s.entryStates(order...), "missed offered offered")
}

func TestEntryCanChangeUntilTheClose(t *testing.T) {
	s := newBallotShard(t)
	s.enterMany(2, rowOfLeft)
	s.must(holdfast.OK, &command.EnterBallot{Buyer: entrant(1), Wish: holdfast.BallotWish{Count: 3}})
	s.must(holdfast.OK, &command.LeaveBallot{Buyer: entrant(2)})
	s.must(holdfast.BallotNotOpen, &command.EnterBallot{Buyer: entrant(2), Wish: rowOfLeft})
	s.must(holdfast.SelectionInvalid, enter(3, holdfast.BallotWish{Count: 1, Sections: []string{"roof"}}))
	s.must(holdfast.SelectionInvalid, enter(3, holdfast.BallotWish{Count: 1, Wheelchairs: 1}))
	s.must(holdfast.HoldTooLarge, enter(3, holdfast.BallotWish{Count: 60}))
	receipt := s.ballotStatus(1).Entry.Receipt
	s.seal()
	s.must(holdfast.BallotNotOpen, enter(3, rowOfLeft))
	equal(t, "the entries", s.ballotStatus(1).Ballot.Entries, 1)
	if record := s.ballotRecord(); !bytes.Contains(record, []byte(receipt+"\n")) || !strings.Contains(receipt, `"count":3`) {
		t.Errorf("the receipt %s is not that of the new wish, or not in the record; want record to contain %q, receipt to contain %q:\n%s",
			receipt, receipt+"\n", `"count":3`, record)
	}
}

func TestSealedSeatingPlanStaysAsItIs(t *testing.T) {
	s := newBallotShard(t)
	s.must(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{4}})
	s.enterMany(2, rowOfLeft)
	s.seal()
	s.must(holdfast.SeatingPlanSealed, &command.Block{Seats: []holdfast.SeatIndex{15}})
	s.must(holdfast.SeatingPlanSealed, &command.StaffHold{Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Section: 2, Count: 1}}})
	pricier := s.m.Spec(theEvent).Clone()
	pricier.Tiers[0].PriceMinor++
	s.must(holdfast.EventConflict, &command.PutEvent{Spec: pricier, ExpectedVersion: s.m.event(theEvent).version})

	// A seat that becomes available after the seal is not in the first allocation, but is offered right after it.
	s.must(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{4}, Unblock: true})
	s.decide()
	s.wait(100)
	order := s.byPosition(2)
	equal(t, "the states", s.entryStates(order...), "offered offered")
	equal(t, "whether the second has won", s.ballotStatus(order[1]).Entry.Won, false)
	equal(t, "the winners", s.ballotStatus(1).Ballot.Winners, 1)
}

func TestLargeBallotTakesManyLogEntries(t *testing.T) {
	s := newBallotShard(t)
	s.enterMany(20_000, holdfast.BallotWish{Count: 2})
	s.pass(0, ballotClosesMs)
	if s.finishSteps() == 0 {
		t.Error("one log entry has sealed all entries")
	}
	other := *s // it is never restored
	other.m = restored(t, snapshot(t, s.m))
	other.applied = nil
	other.out = command.Output{}
	for _, replica := range []*shard{s, &other} {
		replica.must(holdfast.OK, &command.DrawBallot{Secret: holdfast.QueueSecret{1}})
		if replica.finishSteps() == 0 {
			t.Error("one log entry has drawn all entries")
		}
		replica.wait(1000)
	}
	if !bytes.Equal(snapshot(t, s.m), snapshot(t, other.m)) {
		t.Error("a replica that was restored after each step has another state")
	}
	equal(t, "the emails to losers in the outbox", len(s.emailsFor(holdfast.NotificationBallotLost)), lostEmailsMax)
}

func TestLaterPhaseKeepsItsOwnSeatsFromTheEntries(t *testing.T) {
	s := newBallotShard(t, func(spec *eventspec.Spec) {
		spec.Phases[0].Allocations = []holdfast.AllocationIndex{1} // five seats
		spec.Phases[1].Allocations = []holdfast.AllocationIndex{holdfast.Public, 1}
	})
	s.enterMany(3, holdfast.BallotWish{Count: 5})
	s.decide()
	order := s.byPosition(3)
	s.pass(0, generalSaleMs)
	s.wait(500)
	equal(t, "the states", s.entryStates(order...), "offered waiting waiting")

	var public []holdfast.SeatIndex
	for u := range holdfast.SeatIndex(30) {
		public = append(public, u)
	}
	s.must(holdfast.OK, &command.Block{Seats: append(public, 35)})
	s.must(holdfast.OK, &command.Release{Hold: s.ballotStatus(order[0]).Entry.Offer, Buyer: entrant(order[0])})
	equal(t, "the states", s.entryStates(order...), "missed offered waiting")
}

func TestBallotIsAbandonedWithItsPhase(t *testing.T) {
	s := newBallotShard(t)
	s.enterMany(2, rowOfLeft)
	s.seal()
	s.pass(0, generalSaleMs)
	s.hold(1, 0)
	s.wait(100)
	equal(t, "the state", s.ballotStatus(1).Ballot.State, holdfast.BallotAbandoned)
	equal(t, "the number of emails", len(s.emailsFor(holdfast.NotificationBallotLost)), 2)
	s.wait(100)
	_, hasAddress := s.m.Person(entryID(1))
	equal(t, "whether the address is stored for the email", hasAddress, true)
	s.finishEffects()
	s.wait(100)
	_, hasAddress = s.m.Person(entryID(1))
	equal(t, "whether the address is stored after it", hasAddress, false)
}

// addSecondDate adds a date to the ballot of newBallotShard.
func (s *shard) addSecondDate(change ...func(*eventspec.Spec)) command.Header {
	second := command.Header{Event: theEvent + 1}
	spec := hall()
	withBallot(&spec)
	spec.Name = "hall-2"
	spec.Details.Show = "hall"
	for _, c := range change {
		c(&spec)
	}
	s.must(holdfast.OK, &command.PutEvent{Header: second, Spec: spec})
	return second
}

// changeEvent updates an event's description.
func (s *shard) changeEvent(id holdfast.EventID, change func(*eventspec.Spec)) {
	s.Helper()
	e := s.m.event(id)
	spec := *e.spec
	change(&spec)
	s.must(holdfast.OK, &command.PutEvent{Header: command.Header{Event: id}, ExpectedVersion: e.version, Spec: spec, Confirm: true})
}

func (s *shard) ballotDemand() holdfast.BallotDemand {
	view := s.m.StateViewOf(theEvent)
	defer view.Release()
	demand, err := answerBallotDemand(view, &query.Call{Event: theEvent}, query.BallotRequest{})
	if err != nil {
		s.Fatal(err)
	}
	return demand
}

func TestEntryShowsWhyItCannotWin(t *testing.T) {
	s := newBallotShard(t)
	second := s.addSecondDate()
	s.must(holdfast.OK, enter(1, holdfast.BallotWish{Count: 1, Dates: []holdfast.EventID{second.Event}}))
	s.must(holdfast.OK, enter(2, holdfast.BallotWish{Count: 2}))
	s.must(holdfast.OK, enter(3, holdfast.BallotWish{Count: 1, OrAnyDate: true}))
	s.must(holdfast.OK, &command.CancelEvent{Header: second})
	s.changeEvent(theEvent, func(spec *eventspec.Spec) { spec.HoldRules.SeatsPerHold = 1 })
	for i, want := range []holdfast.Outcome{holdfast.EventClosed, holdfast.BuyerOverLimit, 0} {
		equal(t, "the obstacle", s.ballotStatus(1+i).Entry.Obstacle, want)
	}
	equal(t, "the dates with available seats", len(slices.DeleteFunc(s.ballotDemand().Dates, func(row holdfast.DemandRow) bool {
		return row.Available == 0
	})), 1)
}

func TestWinnersOfACancelledDateWaitAgain(t *testing.T) {
	s := newBallotShard(t)
	second := s.addSecondDate()
	s.must(holdfast.OK, enter(1, holdfast.BallotWish{Count: 1, Dates: []holdfast.EventID{second.Event, theEvent}}))
	s.must(holdfast.OK, enter(2, holdfast.BallotWish{Count: 1, Dates: []holdfast.EventID{second.Event}}))
	s.decide()
	s.wait(100)
	s.must(holdfast.OK, &command.CancelEvent{Header: second})
	s.wait(100)
	equal(t, "the states", s.entryStates(1, 2), "offered waiting")
	equal(t, "the date of the new offer", s.ballotStatus(1).Entry.Date.ID, theEvent)
	equal(t, "whether the other entry says why", s.ballotStatus(2).Entry.OfferCancelled, true)
	equal(t, "the number of emails", len(s.emailsFor(holdfast.NotificationBallotLost)), 2)
}

func TestStandingTicketsAreWantedAtTheirOwnPrice(t *testing.T) {
	s := newBallotShard(t)
	s.must(holdfast.OK, enter(1, holdfast.BallotWish{Tickets: []holdfast.BallotTickets{{Section: "floor", Count: 2}}}))
	wanted := holdfast.Demand{Entries: 1, Tickets: 2}
	equalAll(t, "the prices", s.ballotDemand().Prices,
		holdfast.DemandRow{First: wanted, Accepted: wanted, Available: 20},
		holdfast.DemandRow{PriceMinor: 3000, Available: 15},
		holdfast.DemandRow{PriceMinor: 5000, Available: 20})
}

func TestEntrantsAreErased(t *testing.T) {
	s := newBallotShard(t)
	s.enterMany(3, rowOfLeft)
	s.seal()
	equalAll(t, "the matches of an address", s.m.state.personsOf(s.m.event(theEvent), holdfast.EmailHash(entrant(2))),
		query.PersonMatch{Hold: entryID(2)})
	stored := func() (all []bool) {
		for n := 1; n <= 3; n++ {
			_, isStored := s.m.Person(entryID(n))
			all = append(all, isStored)
		}
		return all
	}
	s.must(holdfast.OK, &command.ErasePerson{Hold: entryID(2)})
	equalAll(t, "the stored addresses", stored(), true, false, true)
	s.decide()
	s.wait(100)
	equal(t, "the states", s.entryStates(1, 2, 3), "offered withdrawn offered")
	s.must(holdfast.OK, &command.SetSale{State: holdfast.SaleClosed})
	s.wait(100)
	equalAll(t, "the stored addresses", stored(), false, false, false)
}

func TestCodeGivesAsManyEntriesAsItHasUses(t *testing.T) {
	s := newBallotShard(t, func(spec *eventspec.Spec) { spec.Phases[0].Audience = eventspec.ForCodes })
	code := holdfast.AccessCode{1}
	s.must(holdfast.OK, &command.PutCodes{CodeTerms: holdfast.CodeTerms{UsesMax: 1, Allocation: 1}, Codes: []holdfast.AccessCode{code}})
	withCode := func(n int) *command.EnterBallot {
		c := enter(n, holdfast.BallotWish{Count: 2})
		c.Code = code
		return c
	}
	s.must(holdfast.CodeRequired, enter(1, rowOfLeft))
	s.must(holdfast.OK, withCode(1))
	s.must(holdfast.OK, &command.EnterBallot{Buyer: entrant(1), Wish: holdfast.BallotWish{Count: 1}, Code: code})
	s.must(holdfast.CodeUsedUp, withCode(2))
	s.must(holdfast.OK, &command.LeaveBallot{Buyer: entrant(1)})
	s.must(holdfast.OK, withCode(2))
	s.decide()
	hold, _ := s.m.Hold(s.ballotStatus(2).Entry.Offer)
	equalAll(t, "the seats of the code's allocation", hold.Seats, 33, 34)
}

func TestDemandOfABallot(t *testing.T) {
	s := newBallotShard(t)
	s.must(holdfast.OK, enter(1, holdfast.BallotWish{Count: 2, Sections: []string{"right", "left"}, PriceMaxMinor: 3000}))
	s.must(holdfast.OK, enter(2, holdfast.BallotWish{Count: 3, Sections: []string{"left"}, OrAnywhere: true}))
	demand := s.ballotDemand()
	first := holdfast.Demand{Entries: 1, Tickets: 2}
	second := holdfast.Demand{Entries: 1, Tickets: 3}
	both := holdfast.Demand{Entries: 2, Tickets: 5}
	equalAll(t, "the dates", demand.Dates, holdfast.DemandRow{Name: "hall", First: both, Accepted: both, Available: 55})
	equalAll(t, "the sections", demand.Sections,
		holdfast.DemandRow{Name: "left", First: second, Accepted: both, Available: 20},
		holdfast.DemandRow{Name: "right", First: first, Accepted: both, Available: 15},
		holdfast.DemandRow{Name: "floor", Accepted: second, Available: 20})
	equalAll(t, "the prices", demand.Prices,
		holdfast.DemandRow{Accepted: both, Available: 20},
		holdfast.DemandRow{PriceMinor: 3000, First: first, Accepted: both, Available: 15},
		holdfast.DemandRow{PriceMinor: 5000, First: second, Accepted: second, Available: 20})
}

func TestCheckFindsAChangedBallot(t *testing.T) {
	s := newBallotShard(t)
	s.enterMany(2, rowOfLeft)
	s.decide()
	s.m.event(theEvent).ballots[0].entries.Edit(1).Excluded = true
	s.mustViolate(RuleBallot)
}

func TestRestoreSurvivesEveryFlippedBitOfABallot(t *testing.T) {
	s := newBallotShard(t)
	s.enterMany(3, rowOfLeft)
	s.seal()
	whole := snapshot(t, s.m)
	for at := range whole {
		tryToRestore(t, corrupt(whole, at, []byte{1 << (at % 8)}))
	}
}

// BenchmarkBallotDraw measures one replica's draw of a million entries for 50,000 seats in 100 sections.
func BenchmarkBallotDraw(b *testing.B) {
	s := newShard(b)
	s.pass(0, ballotOpensMs)
	s.sale(withBallot, func(spec *eventspec.Spec) {
		spec.HoldRules.NoOrphans = true
		spec.Allocations = nil
		spec.Sections = make([]eventspec.Section, 100)
		for i := range spec.Sections {
			spec.Sections[i] = eventspec.Section{Name: strconv.Itoa(i), Tier: eventspec.TierOf(holdfast.TierIndex(i / 50))}
			for row := range 20 {
				spec.Sections[i].Rows = append(spec.Sections[i].Rows, eventspec.Row{Label: strconv.Itoa(row), First: 1, Seats: 25})
			}
		}
	})
	for n := 1; n <= 1_000_000; n++ {
		c := enter(n, holdfast.BallotWish{Count: uint8(2 + n%3), Sections: []string{strconv.Itoa(n % 100)}, OrAnywhere: n%7 > 0})
		c.Event = theEvent
		s.m.enterBallot(c)
	}
	finish := func(m *Machine) (entries int) {
		for ; entries == 0 || m.hasUrgentBallot(); entries++ {
			m.Apply(m.Index()+1, command.FinishLogEntry(command.BeginLogEntry(nil), 1000, ballotClosesMs, 0), &command.Output{})
		}
		return entries
	}
	finish(s.m)
	sealed := snapshot(b, s.m)
	for b.Loop() {
		b.StopTimer()
		m := restored(b, sealed)
		m.drawBallot(&command.DrawBallot{Header: command.Header{Event: theEvent}, Secret: holdfast.QueueSecret{1}})
		b.StartTimer()
		b.ReportMetric(float64(finish(m)), "entries")
	}
}

func TestDateDoesNotCallAnOffloadedBallotEmpty(t *testing.T) {
	s := newBallotShard(t)
	second := s.addSecondDate()
	s.must(holdfast.OK, enter(1, holdfast.BallotWish{Count: 1}))
	s.seal()
	s.finish(second.Event)
	s.finish(theEvent)
	s.wait(100)
	s.finishEffects()
	s.wait(100) // for the erasure
	s.offload(theEvent)

	cold := s.m.Cold(second.Event).File()
	show, err := cold.Open(s.m.shard, cold.Data)
	if err != nil {
		t.Fatal(err)
	}
	if b, err := answerBallot(show, &query.Call{Event: second.Event}, query.BallotRequest{}); err != nil || b.Entries != 1 {
		t.Errorf("the other date shows %+v, %v, want one entry", b, err)
	}
}

func TestARefusedMigrationNamesTheBallot(t *testing.T) {
	s := newBallotShard(t)
	s.enterMany(1, rowOfLeft)
	s.must(holdfast.OK, &command.SetSale{State: holdfast.SalePaused})
	s.must(holdfast.EventNotMigratable, &command.MigrateEvent{Step: command.MigrationExport, MigrationNumber: 1, To: 4})
	if text := holdfast.EventNotMigratable.Error(); !strings.Contains(text, "ballot") {
		t.Errorf("the refusal says: %s, want it to contain %q", text, "ballot")
	}
}

func TestAnOfferLastsUntilItsEmailHasLeft(t *testing.T) {
	s := newBallotShard(t)
	s.enterMany(1, rowOfLeft)
	s.decide()
	report := func(result holdfast.EffectResult) {
		mail := s.emailsFor(holdfast.NotificationBallotOffer)[0]
		s.must(holdfast.OK, &command.AckEffect{Effect: mail.ID, Result: result, Amount: eur(0), ErrorCode: "450"})
	}
	s.must(holdfast.OK, &command.Subscribe{Emails: true})
	s.wait(2 * payWithinMs)
	equal(t, "the entry while its email is queued", s.entryStates(1), "offered")
	for range 6 {
		report(holdfast.EffectRetry)
		s.wait(payWithinMs / 2)
	}
	equal(t, "the entry while its email fails", s.entryStates(1), "offered")
	s.wait(32_000)
	var offerMs uint32
	s.m.DueEmails(holdfast.EmailOffer, 1, func(e holdfast.Effect) bool {
		offerMs = e.OfferMs
		return true
	})
	equal(t, "the time that the email promises", offerMs, payWithinMs)
	report(holdfast.EffectDone)
	s.wait(payWithinMs - 1000)
	equal(t, "the entry within the time to pay", s.entryStates(1), "offered")
	s.wait(1000)
	equal(t, "the entry after the time to pay", s.entryStates(1), "missed")
}

func TestAnOfferExpiresOnTimeOnASiteThatSendsNoEmail(t *testing.T) {
	s := newBallotShard(t)
	s.enterMany(1, rowOfLeft)
	s.decide()
	s.wait(payWithinMs + 1000)
	equal(t, "the entry after the time to pay", s.entryStates(1), "missed")
}

func TestAnOfferWaitsForItsEmailForADay(t *testing.T) {
	s := newBallotShard(t)
	s.enterMany(1, rowOfLeft)
	s.decide()
	s.must(holdfast.OK, &command.Subscribe{Emails: true})
	s.m.FastForward(86_000e6, s.m.WallMs())
	equal(t, "the entry within a day", s.entryStates(1), "offered")
	s.m.FastForward(1000e6, s.m.WallMs())
	equal(t, "the entry after a day", s.entryStates(1), "missed")
}

// The seating plan has 10 passes and 10 tickets for its only day, which has 6 places.
func withOneFullDay(spec *eventspec.Spec) {
	spec.Details.Starts = eventspec.LocalTime{UnixMs: 400_000_000}
	spec.Details.Ends = eventspec.LocalTime{UnixMs: 410_000_000}
	spec.Days = []eventspec.Day{{Name: "Friday", Starts: spec.Details.Starts, Ends: spec.Details.Ends, Capacity: 6}}
	spec.Tiers = []eventspec.Tier{{Name: "pass"}, {Name: "day", Days: 1, PriceMinor: 3000}}
	spec.Sections = []eventspec.Section{{Name: "pass", Tier: eventspec.TierOf(0), Capacity: 10},
		{Name: "day", Tier: eventspec.TierOf(1), Capacity: 10}}
	spec.Allocations = nil
}

func TestDemandHasOnlyTheCapacityOfTheDays(t *testing.T) {
	demand := newBallotShard(t, withOneFullDay).ballotDemand()
	equal(t, "the date", demand.Dates[0].Available, 6)
	equal(t, "the passes", demand.Sections[0].Available, 6)
	equal(t, "the higher price", demand.Prices[1].Available, 6)
}

func withLaterGeneralSale(spec *eventspec.Spec) { spec.Phases[1].Opens.UnixMs = 2 * generalSaleMs }

// If an outage delays the seal, one date can be in its next phase while another keeps the ballot alive. The rules of that
// phase must not decide the ballot.
func TestLateSealKeepsTheRulesOfTheBallot(t *testing.T) {
	const sponsor = 1
	code := holdfast.AccessCode{1}
	forCodes := func(spec *eventspec.Spec) { spec.Phases[0].Audience = eventspec.ForCodes }
	decidedAt := func(t *testing.T, wallMs int64, next func(*eventspec.Phase)) *shard {
		s := newBallotShard(t, forCodes, func(spec *eventspec.Spec) { next(&spec.Phases[1]) })
		second := s.addSecondDate(forCodes, withLaterGeneralSale)
		s.must(holdfast.OK, &command.PutCodes{Codes: []holdfast.AccessCode{code}, CodeTerms: holdfast.CodeTerms{Phase: 1}})
		entry := enter(1, holdfast.BallotWish{Count: 2})
		entry.Code = code
		s.must(holdfast.OK, entry)
		s.pass(0, wallMs)
		s.finishSteps()
		s.must(holdfast.OK, &command.DrawBallot{Header: second, Secret: holdfast.QueueSecret{1}})
		s.finishSteps()
		return s
	}
	beforeTheSeal := func(s *shard) string {
		lines, _, _ := strings.Cut(string(s.ballotRecord()), `{"seal":`)
		return lines
	}
	for name, next := range map[string]func(*eventspec.Phase){
		"for codes":     func(p *eventspec.Phase) { p.Audience = eventspec.ForCodes },
		"other seats":   func(p *eventspec.Phase) { p.Allocations = []holdfast.AllocationIndex{sponsor} },
		"a lower limit": func(p *eventspec.Phase) { p.SeatsPerPerson = 1 },
	} {
		t.Run(name, func(t *testing.T) {
			onTime := decidedAt(t, ballotClosesMs, next)
			late := decidedAt(t, generalSaleMs, next)
			equal(t, "the record", beforeTheSeal(late), beforeTheSeal(onTime))
			equal(t, "the winners", late.ballotStatus(1).Ballot.Winners, 1)
			equal(t, "the state", late.entryStates(1), "offered")
			late.must(holdfast.OK, &command.ClaimOffer{Hold: late.ballotStatus(1).Entry.Offer, Buyer: holdfast.BuyerOf("phone"),
				Entrant: enter(1, holdfast.BallotWish{}).Buyer})
		})
	}
}

// An offer belongs to its entrant and keeps their confirmed traits, whichever dates have the entry and the seats.
func TestAnOfferKnowsItsEntryOnEveryDate(t *testing.T) {
	dates := []holdfast.EventID{theEvent, theEvent + 1}
	for _, entered := range dates {
		for _, wished := range dates {
			t.Run(fmt.Sprintf("entered on %d for %d", entered, wished), func(t *testing.T) {
				s := newBallotShard(t)
				s.addSecondDate()
				c := enter(1, holdfast.BallotWish{Count: 2, Dates: []holdfast.EventID{wished}})
				c.Event = entered
				c.Entry = holdfast.NewBallotEntryID(entered, time.Unix(1, 0), [6]byte{1})
				c.Traits[holdfast.Mailbox] = holdfast.Trait{1}
				s.must(holdfast.OK, c)
				s.decide()

				offer := s.ballotStatus(1).Entry.Offer
				claim := func(by holdfast.BuyerID) *command.ClaimOffer {
					return &command.ClaimOffer{Header: command.Header{Event: wished}, Hold: offer,
						Buyer: holdfast.BuyerOf("phone"), Entrant: by}
				}
				s.must(holdfast.HoldNotYours, claim(holdfast.BuyerID{}))
				s.must(holdfast.HoldNotYours, claim(entrant(2)))
				s.must(holdfast.OK, claim(entrant(1)))
				atCheckout := holdfast.Traits{holdfast.Mailbox: {2}}
				traits := s.m.traitsOfBuyer(s.m.event(wished), s.m.state.holds.At(s.m.findHold(offer)), atCheckout)
				equal(t, "the buyer's traits", traits, holdfast.Traits{holdfast.Mailbox: {1}, holdfast.ConfirmedMailbox: {1}})
			})
		}
	}
}

// The draw awards seats by the sealed record. A winner is offered them only if no other date has used up their code since.
func TestACodeGivesNoMoreOffersThanItHasUses(t *testing.T) {
	for uses := uint32(1); uses <= 2; uses++ {
		for usedElsewhere := range uses + 1 {
			s := newBallotShard(t, func(spec *eventspec.Spec) { spec.Phases[0].Audience = eventspec.ForCodes })
			second := s.addSecondDate(func(spec *eventspec.Spec) {
				spec.Phases = []eventspec.Phase{{Name: "members", Opens: eventspec.LocalTime{UnixMs: 1}, Audience: eventspec.ForCodes}}
			})
			code := holdfast.AccessCode{1}
			for _, date := range []command.Header{{Event: theEvent}, second} {
				s.must(holdfast.OK, &command.PutCodes{Header: date, CodeTerms: holdfast.CodeTerms{UsesMax: uses},
					Codes: []holdfast.AccessCode{code}})
			}
			entry := enter(1, holdfast.BallotWish{Count: 1})
			entry.Code = code
			s.must(holdfast.OK, entry)
			s.seal()
			for i := range usedElsewhere {
				s.must(holdfast.OK, &command.Hold{Header: second, Buyer: entrant(int(10 + i)), Code: code,
					Selections: wantSeats(1, holdfast.SeatIndex(i)).Selections})
			}
			s.must(holdfast.OK, &command.DrawBallot{Secret: holdfast.QueueSecret{1}})
			s.finishSteps()
			equal(t, fmt.Sprintf("an offer with %d of %d uses gone", usedElsewhere, uses), s.entryStates(1) == "offered", usedElsewhere < uses)
		}
	}
}

func TestSealedSeatingPlanIsTheFirstRefusalWithACodeToo(t *testing.T) {
	s := newBallotShard(t)
	s.addSecondDate(withLaterGeneralSale)
	hold := wantSeats(1, 0)
	hold.Code = holdfast.AccessCode{1}
	s.must(holdfast.OK, &command.PutCodes{
		Codes:     []holdfast.AccessCode{hold.Code},
		CodeTerms: holdfast.CodeTerms{Seats: []holdfast.SeatIndex{1}},
	})
	s.enterMany(1, rowOfLeft)
	s.pass(0, generalSaleMs)
	s.finishSteps()
	s.must(holdfast.SeatingPlanSealed, hold)
}
