package ballot_test

// This file drives the shard's real state machine through a ballot.

import (
	"bytes"
	"encoding/binary"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/ballot"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// The schedule of every test's sale. A ballot that is sealed at once is drawn by round 1000 of quicknet.
const (
	hourMs      = 3_600_000
	round1000Ms = 1_692_806_364_000
	drawDelayMs = 60_000
	closesMs    = round1000Ms - drawDelayMs - 2000
	opensMs     = closesMs - hourMs
	presaleMs   = opensMs - hourMs
	showMs      = closesMs + 1000*hourMs

	firstDate = holdfast.EventID(1)
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func at(ms int64) eventspec.LocalTime { return eventspec.LocalTime{UnixMs: ms} }

func buyer(n int) (id holdfast.BuyerID) {
	binary.BigEndian.PutUint32(id[:], uint32(n+1))
	return id
}

// newSpec returns a date without a seating plan. It has an ordinary phase, and then a ballot.
func newSpec(name string, beacon holdfast.Beacon) eventspec.Spec {
	rules := eventspec.BallotRules{Closes: at(closesMs), DrawDelayMs: drawDelayMs, Beacon: beacon}
	return eventspec.Spec{
		Name:     name,
		Currency: "eur",
		Details:  eventspec.Details{Show: "tour", Starts: at(showMs), Ends: at(showMs + 100*hourMs)},
		Phases:   []eventspec.Phase{{Name: "presale", Opens: at(presaleMs)}, {Name: "lottery", Opens: at(opensMs), Ballot: rules}},
	}
}

type shard struct {
	networkOf func(entrant int) holdfast.Trait // may be nil

	testing.TB
	m      *fsm.Machine
	index  uint64
	wallMs int64
}

func newShard(t testing.TB) *shard {
	s := &shard{TB: t, m: fsm.New(fsm.Config{Shard: 1})}
	s.passTo(presaleMs)
	return s
}

// apply applies a log entry with this many encoded commands. Each takes a millisecond of the hold clock.
func (s *shard) apply(entry []byte, commands int) []byte {
	s.index++
	out := command.Output{WantResults: true}
	s.m.Apply(s.index, command.FinishLogEntry(entry, 1000, s.wallMs, commands), &out)
	return out.Results
}

func (s *shard) passTo(wallMs int64) {
	s.wallMs = wallMs
	s.apply(command.BeginLogEntry(nil), 0)
}

func (s *shard) try(event holdfast.EventID, c command.Command) (r command.Result) {
	s.Helper()
	var random [10]byte
	binary.BigEndian.PutUint64(random[2:], s.index)
	c.Head().ID = holdfast.NewCommandID(s.m.Clock()+30_000_000, random).ForEvent(event)
	c.Head().Event = event
	_, err := command.DecodeResult(s.apply(command.Append(command.BeginLogEntry(nil), c), 1), &r)
	must(s, err)
	return r
}

func (s *shard) do(event holdfast.EventID, c command.Command) command.Result {
	s.Helper()
	r := s.try(event, c)
	if r.Outcome != holdfast.OK {
		s.Fatalf("%T: %s %s %s, want r.Outcome = %v", c, r.Outcome, r.Field, r.Reason, holdfast.OK)
	}
	return r
}

func (s *shard) open(event holdfast.EventID, spec eventspec.Spec) {
	s.Helper()
	must(s, spec.Validate())
	s.do(event, &command.PutEvent{Spec: spec})
	s.do(event, &command.SetSale{State: holdfast.SaleOpen})
}

func (s *shard) enter(event holdfast.EventID, n int, wish holdfast.BallotWish, code holdfast.AccessCode) holdfast.Outcome {
	s.Helper()
	id := holdfast.NewBallotEntryID(event, time.UnixMilli(s.wallMs), [6]byte{3: byte(n >> 16), 4: byte(n >> 8), 5: byte(n)})
	c := &command.EnterBallot{Buyer: buyer(n), Wish: wish, Code: code, Entry: id, Person: []byte("encrypted")}
	if s.networkOf != nil {
		c.Traits[holdfast.Network] = s.networkOf(n)
	}
	must(s, c.Validate())
	return s.try(event, c).Outcome
}

// read returns the pages of an answer.
func read[Q, A any](s *shard, r query.Read[Q, A], request Q) (pages []A) {
	s.Helper()
	call := &query.Call{Row: r.Row, Event: firstDate, Request: &request, Pause: func() {}}
	answer := s.m.Answer
	if r.Row.Is(query.FromView) {
		view := s.m.StateViewOf(firstDate)
		defer view.Release()
		answer = view.Answer
	}
	must(s, answer(call, func(page any) error {
		pages = append(pages, *page.(*A))
		return nil
	}))
	return pages
}

func (s *shard) ballot() holdfast.Ballot { return read(s, query.Ballot, query.BallotRequest{})[0] }

func (s *shard) record() []byte {
	return bytes.Join(read(s, query.BallotRecord, query.BallotRequest{}), nil)
}

func (s *shard) entry(n int) *holdfast.BallotEntry {
	return read(s, query.BallotEntry, query.BallotEntryRequest{Buyer: buyer(n)})[0].Entry
}

func (s *shard) await(state holdfast.BallotState) holdfast.Ballot {
	s.Helper()
	for range 1000 {
		if b := s.ballot(); b.State == state {
			return b
		}
		s.passTo(s.wallMs)
	}
	s.Fatalf("the ballot is %s, and does not become %s", s.ballot().State, state)
	return holdfast.Ballot{}
}

func (s *shard) seal() holdfast.Ballot {
	s.Helper()
	s.passTo(closesMs)
	return s.await(holdfast.BallotSealed)
}

func (s *shard) draw(c *command.DrawBallot) holdfast.Ballot {
	s.Helper()
	s.passTo(round1000Ms)
	s.do(firstDate, c)
	return s.await(holdfast.BallotDecided)
}

func verify(record []byte, opts ballot.Options) (*ballot.Report, error) {
	return ballot.Verify(bytes.NewReader(record), opts)
}
