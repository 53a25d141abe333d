package fsm

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// shard is a test harness that applies log entries to a Machine and checks the invariants after each one.
type shard struct {
	testing.TB
	m     *Machine
	index uint64
	ids   uint64 // serial number for command IDs
	out   command.Output

	version uint8    // the cluster version of its entries; 0: the latest
	packed  []byte   // the most recent log entry, encoded
	applied func()   // called after each entry; may be nil
	entries [][]byte // see keepEntry

	idsNameShard bool // if true, command IDs include the shard number; needed after an event changes shards
}

const theEvent = holdfast.EventID(7)

func newShard(t testing.TB) *shard {
	s := &shard{TB: t, m: New(Config{Shard: 3})}
	// Advance the clock, because a real shard never runs commands at clock 0.
	s.entry(1000)
	return s
}

// newSale creates a shard with one event on sale: two sections with two rows of ten seats, and general admission for
// twenty.
func newSale(t testing.TB, change ...func(*eventspec.Spec)) *shard {
	s := newShard(t)
	s.sale(change...)
	return s
}

func (s *shard) sale(change ...func(*eventspec.Spec)) {
	spec := hall()
	for _, c := range change {
		c(&spec)
	}
	s.must(holdfast.OK, &command.PutEvent{Spec: spec})
	s.must(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
}

func hall() eventspec.Spec {
	rows := []eventspec.Row{
		{Label: "A", First: 1, Seats: 10},
		{Label: "B", First: 1, Seats: 10, Tier: eventspec.TierOf(1)},
	}
	return eventspec.Spec{
		Name:     "hall",
		Title:    "Hall",
		Currency: "eur",
		Tiers: []eventspec.Tier{
			{Name: "gold", PriceMinor: 5000},
			{Name: "silver", PriceMinor: 3000},
			{Name: "gift"},
		},
		Sections: []eventspec.Section{
			{Name: "left", Tier: eventspec.TierOf(0), Rows: rows},
			{Name: "right", Tier: eventspec.TierOf(0), Rows: rows},
			{Name: "floor", Tier: eventspec.TierOf(2), Capacity: 20},
		},
		Allocations: []eventspec.Allocation{
			{Name: "sponsor", Spans: []eventspec.Span{{Section: 1, Row: 1, First: 0, Last: 4}}},
		},
	}
}

func (s *shard) beginEntry() []byte {
	return command.BeginLogEntryAtVersion(nil, cmp.Or(s.version, command.ClusterVersion))
}

// entry advances the clock by stepMs, applies the commands in one entry, and returns their results.
func (s *shard) entry(stepMs uint32, cmds ...command.Command) []command.Result {
	s.Helper()
	b := s.beginEntry()
	for _, c := range cmds {
		head := c.Head()
		if head.ID == (holdfast.CommandID{}) {
			head.ID = s.newID(30_000)
		}
		if head.Event == 0 {
			head.Event = theEvent
		}
		b = command.Append(b, c)
	}
	s.out.WantResults = true
	packed := command.FinishLogEntry(b, stepMs*1000, int64(s.index+1)*1000, len(cmds))
	s.apply(packed)
	results := make([]command.Result, len(cmds))
	rest := s.out.Results
	for i := range results {
		var err error
		if rest, err = command.DecodeResult(rest, &results[i]); err != nil {
			s.Fatal(err)
		}
	}
	return results
}

// pass advances the shard's hold clock by stepMicros and its wall clock to wallMs, by applying a log entry without
// commands.
func (s *shard) pass(stepMicros uint32, wallMs int64) {
	s.Helper()
	s.apply(command.FinishLogEntry(s.beginEntry(), stepMicros, wallMs, 0))
}

// apply applies an encoded log entry and checks the invariants.
func (s *shard) apply(packed []byte) {
	s.Helper()
	s.index++
	s.packed = packed
	s.m.Apply(s.index, packed, &s.out)
	s.keepEntry(packed)
	s.checkInvariants()
	if s.applied != nil {
		s.applied()
	}
}

// checkInvariants fails the test if an invariant is violated.
func (s *shard) checkInvariants() {
	s.Helper()
	for _, v := range s.m.Check() {
		s.Error(v)
	}
	if s.Failed() {
		s.FailNow()
	}
}

// mustViolate fails the test unless Machine.Check reports a violation of the rule.
func (s *shard) mustViolate(rule string) {
	s.Helper()
	if found := s.m.Check(); !slices.ContainsFunc(found, func(v Violation) bool { return v.Rule == rule }) {
		s.Errorf("want a violation of %q, got %q", rule, found)
	}
}

// newID returns a new command ID that is valid for validMs.
func (s *shard) newID(validMs uint64) holdfast.CommandID {
	s.ids++
	var random [10]byte
	binary.BigEndian.PutUint64(random[2:], s.ids)
	if s.idsNameShard {
		random[0] = byte(s.m.shard)
	}
	return holdfast.NewCommandID(s.m.Clock()+holdfast.Clock(validMs)*1000, random)
}

// wait advances the clock without commands.
func (s *shard) wait(ms uint32) {
	s.Helper()
	for ; ms > 500; ms -= 500 {
		s.entry(500)
	}
	s.entry(ms)
}

// must applies one command and fails the test if the outcome differs.
func (s *shard) must(want holdfast.Outcome, c command.Command) command.Result {
	s.Helper()
	r := s.entry(0, c)[0]
	if r.Outcome != want {
		s.Fatalf("%T: %s, want %s\n%+v", c, r.Outcome, want, r)
	}
	return r
}

// hold holds the given seats for a buyer.
func (s *shard) hold(buyer byte, seats ...holdfast.SeatIndex) command.Result {
	s.Helper()
	return s.must(holdfast.OK, wantSeats(buyer, seats...))
}

func wantSeats(buyer byte, seats ...holdfast.SeatIndex) *command.Hold {
	return &command.Hold{
		Buyer:      buyerNo(buyer),
		Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: seats}},
	}
}

func buyerNo(n byte) holdfast.BuyerID { return holdfast.BuyerID{0: n, 15: n} }

func eur(amount int64) holdfast.Money { return holdfast.Money{AmountMinor: amount, Currency: "eur"} }

func (s *shard) states(units ...holdfast.SeatIndex) (states []holdfast.SeatState) {
	for _, u := range units {
		states = append(states, s.m.event(theEvent).units.State(u))
	}
	return states
}

func equal[T comparable](t testing.TB, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s is %v, want %v", what, got, want)
	}
}

func equalAll[T comparable](t testing.TB, what string, got []T, want ...T) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s are %v, want %v", what, got, want)
	}
}

func TestHoldIsAllOrNothing(t *testing.T) {
	s := newSale(t)
	s.hold(1, 5)
	r := s.must(holdfast.SeatHeld, wantSeats(2, 4, 5, 6))
	equalAll(t, "taken", r.Unavailable, 5)
	equal(t, "alternatives", len(r.Alternatives), 3)
	equalAll(t, "states", s.states(4, 5, 6), holdfast.Available, holdfast.Held, holdfast.Available)
	s.must(holdfast.SeatRestricted, wantSeats(2, 5, 30))
	s.must(holdfast.OK, &command.Hold{
		Buyer:      buyerNo(2),
		Allocation: 1,
		Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{30}}},
	})
}

func TestNamedGeneralAndBestInOneHold(t *testing.T) {
	s := newSale(t)
	r := s.must(holdfast.OK, &command.Hold{Buyer: buyerNo(1), Selections: []command.SeatSelection{
		{Kind: command.SelectGeneral, Section: 2, Count: 2},
		{Kind: command.SelectBest, Section: holdfast.AnySection, Tier: 0, Count: 2, Adjacent: true},
		{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{5}},
	}})
	equalAll(t, "seats", r.Seats, 5, 40, 41, 3, 4)
	equal(t, "amount", r.Amount, eur(15000))
}

func TestBuyerLimitCountsHeldAndSoldSeats(t *testing.T) {
	s := newSale(t, func(spec *eventspec.Spec) {
		spec.HoldRules.SeatsPerBuyer = 3
		spec.HoldRules.ManyOpenHolds = true
	})
	first := s.hold(1, 1)
	s.must(holdfast.OK, &command.Sell{Hold: first.Hold, SaleKind: holdfast.SoldByInvoice, Amount: first.Amount})
	equal(t, "allowance", s.hold(1, 2).RemainingLimit, 1)
	equal(t, "allowance", s.must(holdfast.BuyerOverLimit, wantSeats(1, 3, 4)).RemainingLimit, 1)
	equal(t, "allowance", s.hold(1, 3).RemainingLimit, 0)
	s.hold(2, 4, 5, 6)
}

func TestHoldExpiresAndReturnsSeats(t *testing.T) {
	s := newSale(t)
	hold := s.hold(1, 1, 2).Hold
	s.wait(299_999)
	equalAll(t, "states", s.states(1, 2), holdfast.Held, holdfast.Held)
	s.wait(1)
	equalAll(t, "states", s.states(1, 2), holdfast.Available, holdfast.Available)
	equal(t, "changes", len(s.m.Changes()), 2)
	endReason, _ := s.m.HoldEndReason(hold)
	equal(t, "end", endReason, holdfast.HoldExpired)
	s.must(holdfast.HoldExpired, &command.Extend{Buyer: buyerNo(1), Hold: hold})

	r := s.must(holdfast.BuyerCoolingDown, wantSeats(1, 1))
	equal(t, "retry after", r.RetryAfterMs, 30_000)
	s.wait(29_999)
	equal(t, "retry after", s.must(holdfast.BuyerCoolingDown, wantSeats(1, 1)).RetryAfterMs, 1)
	s.wait(1)
	s.hold(1, 1)
}

func TestHoldsExpireInOrderOfDeadlineAndId(t *testing.T) {
	s := newSale(t)
	late := &command.Hold{
		Header:     command.Header{ID: s.newID(40_000)},
		Buyer:      buyerNo(1),
		Selections: wantSeats(1, 9).Selections,
	}
	soon := &command.Hold{
		Header:     command.Header{ID: s.newID(20_000)},
		Buyer:      buyerNo(2),
		Selections: wantSeats(2, 5).Selections,
	}
	s.entry(0, late, soon)
	s.entry(1, wantSeats(3, 1))
	s.wait(300_000)
	var seats []holdfast.SeatIndex
	for _, c := range s.m.Changes() {
		seats = append(seats, c.Seat)
	}
	equalAll(t, "seats in order", seats, 5, 9, 1)
}

func TestReleaseReturnsSeatsAtOnce(t *testing.T) {
	s := newSale(t)
	hold := s.hold(1, 1, 2).Hold
	s.must(holdfast.HoldUnknown, &command.Release{Buyer: buyerNo(1), Hold: holdfast.HoldID{1}})
	s.must(holdfast.HoldNotYours, &command.Release{Buyer: buyerNo(2), Hold: hold})
	s.must(holdfast.OK, &command.Release{Buyer: buyerNo(1), Hold: hold})
	equalAll(t, "states", s.states(1, 2), holdfast.Available, holdfast.Available)
	s.must(holdfast.HoldReleased, &command.Release{Buyer: buyerNo(1), Hold: hold})
	s.hold(1, 2, 3)
}

func TestRetryGetsTheFirstOutcome(t *testing.T) {
	s := newSale(t)
	first := wantSeats(1, 1)
	won := s.must(holdfast.OK, first)
	again := s.must(holdfast.OK, first)
	equal(t, "repeated", again.Repeated, true)
	equal(t, "deadline", again.Deadline, won.Deadline)
	equal(t, "changes", len(s.m.Changes()), 0)

	lost := wantSeats(2, 1)
	s.must(holdfast.SeatHeld, lost)
	s.must(holdfast.OK, &command.Release{Buyer: buyerNo(1), Hold: won.Hold})
	refused := s.must(holdfast.SeatHeld, lost)
	equal(t, "repeated", refused.Repeated, true)
	equal(t, "taken now", len(refused.Unavailable), 0)
	gone := s.must(holdfast.OK, first)
	equal(t, "hold", gone.Hold, won.Hold)
	equal(t, "seats that the hold has now", len(gone.Seats), 0)

	other := wantSeats(1, 2)
	other.ID = first.ID
	s.must(holdfast.CommandReused, other)
	s.wait(30_001)
	s.must(holdfast.CommandExpired, lost)
	far := wantSeats(1, 2)
	far.ID = s.newID(60_001)
	s.must(holdfast.CommandIDInFuture, far)
}

// Requests that cost a visitor nothing can fill only their own part of the table of idempotency keys, and no full part
// stops the sale.
func TestFloodOfKeysStopsNoSale(t *testing.T) {
	s := newSale(t)
	s.m.state.requestOutcomes.Capacity = [...]int{4, 2, 1}
	keyed := func(buyer, key byte, seat holdfast.SeatIndex) *command.Hold {
		c := wantSeats(buyer, seat)
		c.IdempotencyKey = holdfast.IdempotencyKey{buyer, 15: key}
		return c
	}
	s.must(holdfast.OK, keyed(1, 1, 1))
	for key := range byte(10) {
		s.must(holdfast.SeatHeld, keyed(2, key, 1))
	}
	equal(t, "requests in the table", s.m.state.requestOutcomes.Len(), 5)
	equal(t, "the last refusal repeated", s.must(holdfast.SeatHeld, keyed(2, 9, 1)).Repeated, true)
	equal(t, "the older hold repeated", s.must(holdfast.OK, keyed(1, 1, 1)).Repeated, true)
	for buyer := range byte(4) {
		s.must(holdfast.OK, keyed(3+buyer, 1, holdfast.SeatIndex(3+buyer)))
	}
	equal(t, "the newest hold repeated", s.must(holdfast.OK, keyed(6, 1, 6)).Repeated, true)
	equal(t, "requests in the table", s.m.state.requestOutcomes.Len(), 6)
	for _, free := range []command.Command{&command.LeaveWaitlist{}, &command.JoinWaitlist{}, &command.LeaveQueue{}} {
		kind := command.KindOfCommand(free)
		equal(t, "the class of "+kind.String(), requestClass(kind, holdfast.OK), requestClass(kind, holdfast.SeatHeld))
	}
}

func TestFullDedupTableRefusesCommands(t *testing.T) {
	limits := DefaultLimits()
	limits.OutcomesMax = 2
	s := &shard{TB: t, m: New(Config{Limits: limits})}
	put := &command.PutEvent{Spec: hall()}
	s.must(holdfast.OK, put)
	s.must(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
	s.must(holdfast.DedupTableFull, wantSeats(1, 1))
	s.must(holdfast.OK, put)
	equalAll(t, "states", s.states(1), holdfast.Available)
	s.wait(31_000)
	s.hold(1, 1)
}

func TestApplyPanicsOnImpossibleEntries(t *testing.T) {
	good := command.FinishLogEntry(
		command.Append(command.BeginLogEntry(nil),
			&command.HashState{Header: command.Header{ID: holdfast.CommandID{5: 9}}}),
		0,
		0,
		1,
	)
	for name, apply := range map[string]func(*Machine){
		"a damaged entry": func(m *Machine) {
			bad := slices.Clone(good)
			bad[9] ^= 1
			m.Apply(1, bad, &command.Output{})
		},
		"an entry again": func(m *Machine) {
			m.Apply(1, good, &command.Output{})
			m.Apply(1, good, &command.Output{})
		},
		"a command of the directory's": func(m *Machine) {
			m.Apply(1, command.FinishLogEntry(command.Append(command.BeginLogEntry(nil), &command.AssignEvent{Spec: hall()}), 0, 0, 1), &command.Output{})
		},
		"a command that does not decode": func(m *Machine) {
			entry := command.Append(command.BeginLogEntry(nil), &command.SetSale{State: holdfast.SaleOpen})
			entry[len(entry)-1] = 0xff // ends the body within a field
			m.Apply(1, command.FinishLogEntry(entry, 0, 0, 1), &command.Output{})
		},
		"more commands than counted": func(m *Machine) {
			m.Apply(1, command.FinishLogEntry(command.Append(command.BeginLogEntry(nil), &command.HashState{}), 0, 0, 0), &command.Output{})
		},
		"fewer commands than counted": func(m *Machine) {
			m.Apply(1, command.FinishLogEntry(command.Append(command.BeginLogEntry(nil), &command.HashState{}), 0, 0, 2), &command.Output{})
		},
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				var failed *invariant.Error
				if err, ok := recover().(error); !ok || !errors.As(err, &failed) {
					t.Errorf("Apply gave %v, want an AssertionError", err)
				}
			}()
			apply(New(Config{}))
		})
	}
}

func TestStateHashRequestLastsOneEntry(t *testing.T) {
	s := newShard(t)
	mark := &command.HashState{}
	s.must(holdfast.OK, mark)
	equal(t, "marked", s.m.HashRequested(), true)
	s.entry(0)
	equal(t, "marked", s.m.HashRequested(), false)
	s.must(holdfast.OK, mark)
	equal(t, "marked by a repeat", s.m.HashRequested(), true)
}

func TestClocksNeverGoBack(t *testing.T) {
	s := newShard(t)
	before := s.m.Clock()
	s.entry(10_000)
	equal(t, "step", s.m.Clock()-before, 500_000)
	wall := s.m.WallMs()
	s.pass(0, 5)
	equal(t, "wall clock", s.m.WallMs(), wall)
}
