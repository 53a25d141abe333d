package ballot_test

import (
	"encoding/hex"
	"flag"
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/client/ballot"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

var shows = flag.Int("ballot.shows", soak.Pick(200, 1000), "how many random shows the shard and the verifier allocate")

var awardKinds = []string{
	"no seats", "side by side", "split", "a later section", "any section", "standing instead of seats", "standing tickets",
	"two ticket types", "a wheelchair group", "wheelchairs apart", "a later date", "any date",
	"deferred entries", "banned entries",
}

// The shard and this package are two programs for one definition. They must give every entry the same position and seats.
func TestShardAndVerifierAgree(t *testing.T) {
	reached := map[string]int{}
	ran := 0
	for n := range *shows {
		seed := int(soak.Seed()) + n
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			ran++
			newShow(t, seed, reached).run()
		})
	}
	if t.Failed() || ran < *shows {
		return
	}
	kinds := slices.Clone(awardKinds)
	for _, rule := range ballot.Rules {
		kinds = append(kinds, rule.Name)
	}
	for _, kind := range kinds {
		if reached[kind] == 0 {
			t.Errorf("no show reaches %q", kind)
		}
	}
	t.Log(reached)
}

// These shows release an allocation when their ballot closes. Their winners get seats under the terms before that.
func TestAllocationIsReleasedAtTheClose(t *testing.T) {
	for _, seed := range []int{20270102001139, 20270102001582} {
		newShow(t, seed, map[string]int{}).run()
	}
}

// A show is one random ballot.
type show struct {
	*shard
	dice
	reached map[string]int // awards of each kind, and shows in which each rule decided an award

	dates    []holdfast.EventID
	codes    []holdfast.AccessCode
	holds    []*command.Release // of the presale, still open
	entrants []int
}

func (s *show) buyers() int { return 120 * s.scale }

func newShow(t testing.TB, seed int, reached map[string]int) *show {
	s := &show{shard: newShard(t), dice: newDice(seed), reached: reached}
	if seed%100 == 99 {
		s.scale = 40 // so that the draw takes several log entries
	}
	return s
}

func (s *show) run() {
	isFestival := s.oneIn(5)
	needsCode := s.oneIn(6)
	s.codes = []holdfast.AccessCode{{1}, {2}, {3}}
	for i := range s.between(1, 3) {
		date := firstDate + holdfast.EventID(2*i)
		spec := s.spec(fmt.Sprint("date-", i), isFestival)
		if needsCode {
			spec.Phases[1].Audience = eventspec.ForCodes
		}
		s.open(date, spec)
		s.dates = append(s.dates, date)
		s.presale(date)
		s.reshape(date, spec)
		s.putCodes(date)
	}
	s.passTo(opensMs)
	crowds := s.IntN(4)
	s.networkOf = func(n int) holdfast.Trait {
		if n%4 < crowds {
			return holdfast.Trait{1, byte(n % 4 % 2)}
		}
		return holdfast.Trait{2, byte(n), byte(n >> 8)}
	}
	s.enterAll(needsCode)
	if s.oneIn(4) {
		s.do(s.dates[0], &command.DecideGroup{Kind: holdfast.Network, Trait: s.networkOf(s.IntN(8)), Decision: holdfast.Banned})
	}
	if len(s.entrants) == 0 {
		return
	}
	sealed := s.seal()
	// Seats that come back now are not in the record, and must not change the allocation.
	for _, release := range some(s.dice, s.holds, 0, 2) {
		s.do(release.Event, release)
	}
	decided := s.draw(&command.DrawBallot{Secret: holdfast.QueueSecret{1, byte(s.Uint32())}})
	s.compare(sealed, decided)
	for _, violation := range s.m.Check() {
		s.Error(violation)
	}
}

// presale blocks, holds and sells some seats. Many of its commands are refused, which does not matter.
func (s *show) presale(date holdfast.EventID) {
	units := s.m.Spec(date).Units()
	for range s.IntN(units/4 + 2) {
		seats := []holdfast.SeatIndex{holdfast.SeatIndex(s.IntN(units))}
		if s.oneIn(2) {
			s.try(date, &command.Block{Seats: seats})
			continue
		}
		who := buyer(s.IntN(3 * s.buyers()))
		selections := []command.SeatSelection{{Kind: command.SelectSeats, Seats: seats}}
		held := s.try(date, &command.Hold{Buyer: who, Selections: selections})
		switch {
		case held.Outcome != holdfast.OK:
		case s.oneIn(2):
			nothing := holdfast.Money{Currency: "eur"}
			s.do(date, &command.Sell{Hold: held.Hold, SaleKind: holdfast.SoldComplimentary, Amount: nothing})
		default:
			s.holds = append(s.holds, &command.Release{Header: command.Header{Event: date}, Hold: held.Hold, Buyer: who})
		}
	}
}

// reshape sometimes enlarges a seating plan that is on sale. The new seats get numbers after those of all sections.
func (s *show) reshape(date holdfast.EventID, spec eventspec.Spec) {
	if !s.oneIn(3) {
		return
	}
	spec.Sections = slices.Clone(spec.Sections)
	section := &spec.Sections[s.IntN(len(spec.Sections))]
	section.Rows = slices.Clone(section.Rows)
	switch {
	case section.General():
		section.Capacity += uint32(s.between(1, 10))
	case s.oneIn(2):
		section.Rows = append(section.Rows, eventspec.Row{Label: "new", First: 1, Seats: uint16(s.between(1, 10))})
	default:
		row := &section.Rows[s.IntN(len(section.Rows))]
		row.Runs = append(slices.Clone(row.Runs), eventspec.SeatRun{Seats: 3, First: row.Seats + 1, Step: 1})
		row.Seats += 3
	}
	event, _ := s.m.Event(date)
	s.do(date, &command.PutEvent{Spec: spec, ExpectedVersion: event.Version, Confirm: true})
}

func (s *show) putCodes(date holdfast.EventID) {
	spec := s.m.Spec(date)
	for _, code := range some(s.dice, s.codes, 2, 3) {
		terms := holdfast.CodeTerms{
			Allocation: holdfast.AllocationIndex(s.IntN(len(spec.Allocations) + 1)),
			PriceType:  holdfast.PriceTypeIndex(s.IntN(spec.PriceTypes())),
		}
		s.do(date, &command.PutCodes{CodeTerms: terms, Codes: []holdfast.AccessCode{code}})
	}
}

// enterAll makes, changes and withdraws entries.
func (s *show) enterAll(needsCode bool) {
	var wishes []holdfast.BallotWish
	for range s.between(s.buyers()/10, s.buyers()) {
		n := s.IntN(s.buyers())
		date := some(s.dice, s.dates, 1, 1)[0]
		var code holdfast.AccessCode
		if needsCode || s.oneIn(3) {
			code = some(s.dice, s.codes, 1, 1)[0]
		}
		s.wallMs += 10
		wish := s.wish(s.m.Spec(date), s.dates)
		if len(wishes) > 0 && s.oneIn(3) {
			wish = wishes[s.IntN(len(wishes))] // both programs may remember that a wish has failed
		}
		wishes = append(wishes, wish)
		s.enter(date, n, wish, code)
		if s.oneIn(20) {
			s.do(date, &command.LeaveBallot{Buyer: buyer(n)})
		}
	}
	for n := range s.buyers() {
		if s.entry(n) != nil {
			s.entrants = append(s.entrants, n)
		}
	}
}

func (s *show) compare(sealed, decided holdfast.Ballot) {
	record := s.record()
	opts := ballot.Options{Digest: sealed.Digest[:]}
	for _, n := range s.entrants {
		opts.Receipts = append(opts.Receipts, []byte(s.entry(n).Receipt))
	}
	report, err := verify(record, opts)
	if err != nil {
		s.Fatalf("%v\n%s", err, record)
	}
	got := fmt.Sprint(report.Drawn, report.Entries, report.Winners, report.Seats, report.Digest)
	want := fmt.Sprint(true, len(s.entrants), decided.Winners, decided.Seats, hex.EncodeToString(decided.Digest[:]))
	if got != want {
		s.Fatalf("the report has %s, and the shard %s", got, want)
	}
	s.reached["deferred entries"] += report.Deferred
	s.reached["banned entries"] += report.Banned
	for i, n := range s.entrants {
		s.compareEntry(n, report.Receipts[i])
	}
	for _, rule := range ballot.Rules {
		if s.reached[rule.Name] < *shows/50+1 && rule.Decides(record) {
			s.reached[rule.Name]++
		}
	}
}

// compareEntry compares what the record gives an entrant with the hold that they really have.
func (s *show) compareEntry(n int, result ballot.Result) {
	e := s.entry(n)
	if e.Position != result.Position || e.Won != (len(result.Seats) > 0) {
		s.Fatalf("the shard has %+v, and the record %+v; want e.Position = %v, e.Won = %v",
			e, result, result.Position, len(result.Seats) > 0)
	}
	if !e.Won {
		s.reached["no seats"]++
		return
	}
	hold, _ := s.m.Hold(e.Offer)
	spec := s.m.Spec(e.Date.ID)
	var numbers []holdfast.SeatIndex
	for _, seat := range result.Seats {
		numbers = append(numbers, holdfast.SeatIndex(seat.Number))
	}
	isSameSeats := slices.Equal(slices.Sorted(slices.Values(hold.Seats)), slices.Sorted(slices.Values(numbers)))
	if hold.Buyer != buyer(n) || result.Seats[0].Date != spec.Name || !isSameSeats {
		s.Fatalf("buyer %d has %+v on %s, but the record has %+v", n, hold, spec.Name, result)
	}
	s.countKinds(&e.Wish, e.Date.ID, result.Seats)
}

func (s *show) countKinds(w *holdfast.BallotWish, date holdfast.EventID, seats []ballot.Seat) {
	first := seats[0]
	isSplit := false
	for i, seat := range seats {
		isSplit = isSplit || seat.Section != first.Section || seat.Row != first.Row || seat.Number != first.Number+i
	}
	isOrdinary := w.Wheelchairs == 0 && !first.Standing
	for kind, is := range map[string]bool{
		"side by side":              isOrdinary && !isSplit && len(seats) > 1,
		"split":                     isOrdinary && isSplit,
		"a later section":           slices.Index(w.Sections, first.Section) > 0,
		"any section":               w.OrAnywhere && !slices.Contains(w.Sections, first.Section),
		"standing instead of seats": first.Standing && w.Count > 0,
		"standing tickets":          len(w.Tickets) == 1,
		"two ticket types":          len(w.Tickets) == 2,
		"a wheelchair group":        w.Wheelchairs > 0 && !isSplit && len(seats) > 1,
		"wheelchairs apart":         w.Wheelchairs > 0 && isSplit,
		"a later date":              slices.Index(w.Dates, date) > 0,
		"any date":                  len(w.Dates) > 0 && !slices.Contains(w.Dates, date),
	} {
		if is {
			s.reached[kind]++
		}
	}
}
