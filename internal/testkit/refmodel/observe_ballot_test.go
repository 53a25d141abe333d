package refmodel

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/client/ballot"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file compares what a machine shows of its ballots with the model. Package ballot verifies each record too, so three
// programs must agree on the first allocation.

// An answerer is a machine or a view of its state.
type answerer interface {
	Answer(c *query.Call, send func(any) error) error
}

// ask makes a read about an event, and returns its pages.
func ask[Q, A any](t testing.TB, source answerer, event holdfast.EventID, read query.Read[Q, A], q Q) (pages []A) {
	t.Helper()
	err := source.Answer(&query.Call{Row: read.Row, Event: event, Request: &q, Pause: func() {}}, func(page any) error {
		pages = append(pages, *page.(*A))
		return nil
	})
	if err != nil {
		t.Fatalf("%s of %s: %v", read.Name, event, err)
	}
	return pages
}

// learnDigests tells the model the digests of the records that the machine has just sealed.
func (m *model) learnDigests(t testing.TB, machine *fsm.Machine) {
	for _, e := range m.arrived {
		for _, b := range e.ballots {
			if b.state == holdfast.BallotSealed && b.digest == [32]byte{} {
				date := b.sealedDates[0]
				phase := date.spec.Phases[date.spec.PhaseOfBallot(&b.key)].Name
				b.digest = ask(t, machine, date.id, query.Ballot, query.BallotRequest{Phase: phase})[0].Digest
			}
		}
	}
}

func (d *driver) observeBallots(t *dice, m *fsm.Machine, stateView *fsm.StateView, e *modelEvent) {
	// An offloaded date may store the ballot.
	if len(d.model.coldDatesOf(e)) > 0 {
		return
	}
	for i, phase := range e.spec.Phases {
		if !phase.IsBallot() {
			continue
		}
		b := d.model.ballotOrEmpty(e, i)
		request := query.BallotRequest{Phase: phase.Name}
		must(t, "ballot", ask(t, m, e.id, query.Ballot, request)[0], b.view(phase.Name))
		var receipts [][]byte
		for _, buyer := range people {
			got := ask(t, m, e.id, query.BallotEntry, query.BallotEntryRequest{Phase: phase.Name, Buyer: buyer})[0].Entry
			if got != nil {
				receipts = append(receipts, []byte(got.Receipt))
				got.Receipt = ""
				got.Obstacle = 0 // advice, on which no result depends
				d.seen["entry "+got.State.String()] = true
			}
			must(t, "entry of a ballot", got, d.model.entrantView(b, b.entryOf(buyer)))
		}
		must(t, "demand", ask(t, stateView, e.id, query.BallotDemand, request)[0].Total, b.demand())
		if b.sealedMs != 0 && often(t, "record", 1, 8) { // signatures are slow to verify
			b.checkRecord(t.T, slices.Concat(ask(t, stateView, e.id, query.BallotRecord, request)...), receipts)
			d.seen["record of a ballot that is "+b.state.String()] = true
		}
		d.noteBallot(b)
	}
}

// checkRecord checks that a record verifies with its entrants' receipts, and has the model's awards.
func (b *modelBallot) checkRecord(t *testing.T, record []byte, receipts [][]byte) {
	if _, err := ballot.Verify(bytes.NewReader(record), ballot.Options{Digest: b.digest[:], Receipts: receipts}); err != nil {
		t.Fatalf("the record does not verify: %v\n%s", err, record)
	}
	type award struct {
		Position int
		Event    uint32
		Seats    []holdfast.SeatIndex
	}
	var got, want []award
	for text := range bytes.Lines(record) {
		var line struct{ Award *award }
		if err := json.Unmarshal(text, &line); err != nil {
			t.Fatal(err)
		}
		if line.Award != nil {
			got = append(got, *line.Award)
		}
	}
	for i, x := range b.drawn {
		if x.award != nil {
			want = append(want, award{i + 1, uint32(x.awardedOn), x.award})
		}
	}
	if text := difference(got, want); text != "" {
		t.Fatalf("the awards:\n%sin\n%s", text, record)
	}
}

// ballotOrEmpty returns the ballot of a phase. If that has no entries, it returns one in the state that reads show.
func (m *model) ballotOrEmpty(e *modelEvent, phase int) *modelBallot {
	if b := e.ballotIn(phase); b != nil {
		return b
	}
	b := &modelBallot{host: e, key: e.spec.Phases[phase].BallotKey()}
	switch {
	case b.key.ClosesMs <= m.wallMs:
		b.state = holdfast.BallotDecided
		b.ended = true
	case e.sale == holdfast.SaleClosed:
		b.state = holdfast.BallotAbandoned
		b.ended = true
	case b.key.OpensMs <= m.wallMs && e.takesPartIn(b):
		b.state = holdfast.BallotOpen
	}
	return b
}

func (b *modelBallot) view(phase string) holdfast.Ballot {
	v := holdfast.Ballot{Phase: phase, State: b.state, Ended: b.ended, Entries: len(b.entries()), Beacon: b.key.Beacon,
		OpensAt: holdfast.WallTime(b.key.OpensMs), ClosesAt: holdfast.WallTime(b.key.ClosesMs), Digest: b.digest,
		DrawnAt: holdfast.WallTime(b.drawnMs), DecidedAt: holdfast.WallTime(b.decidedMs),
		AbandonedAt: holdfast.WallTime(b.abandonedMs), RemindedAt: holdfast.WallTime(b.remindedMs)}
	for _, date := range b.dates() {
		v.Dates = append(v.Dates, date.id)
	}
	if b.sealedMs != 0 {
		round, atMs := b.drawRound()
		v.Round = round
		v.DrawAt = holdfast.WallTime(atMs)
	}
	for _, x := range b.entries() {
		v.Winners += min(len(x.award), 1)
		v.Seats += len(x.award)
		if x.banned {
			v.Banned++
		}
		if x.offeredOn != nil {
			v.Offers++
		}
		if x.isWaiting() && b.drawnMs != 0 && !b.ended {
			v.Waiting++
		}
	}
	return v
}

func (b *modelBallot) demand() (total holdfast.Demand) {
	for _, x := range filter(b.entries(), func(x *modelEntrant) bool { return !x.withdrawn }) {
		total.Entries++
		total.Tickets += x.wish.TicketCount()
	}
	return total
}

// entrantView leaves out the receipt. x may be nil.
func (m *model) entrantView(b *modelBallot, x *modelEntrant) *holdfast.BallotEntry {
	if x == nil {
		return nil
	}
	v := &holdfast.BallotEntry{ID: x.id, Wish: x.wish, Position: slices.Index(b.drawn, x) + 1, Won: x.won}
	if x.offeredOn != nil {
		v.Offer = x.id.BallotOffer(x.offeredOn.id)
		v.Date = x.offeredOn.ref()
	}
	switch h := m.holds[v.Offer]; {
	case x.withdrawn:
		v.State = holdfast.BallotWithdrawn
	case v.Position == 0:
		v.State = holdfast.BallotEntered
	case x.offeredOn == nil:
		v.State = holdfast.BallotWaiting
		v.OfferCancelled = x.offerCancelled
	case h == nil:
		v.State = holdfast.BallotMissed
	case h.order != nil:
		v.State = holdfast.BallotBought
	default:
		v.State = holdfast.BallotOffered
		v.OfferEnds = holdfast.WallTime(m.wallMs + m.clock.Until(h.deadline).Milliseconds())
	}
	return v
}

// ballotMilestones lists what the runs with ballots must reach together.
var ballotMilestones = []string{
	"ballot upcoming", "ballot open", "ballot closed", "ballot sealed", "ballot decided", "ballot abandoned",
	"entry entered", "entry waiting", "entry offered", "entry bought", "entry missed", "entry withdrawn",
	"record of a ballot that is sealed", "record of a ballot that is decided", "record of a ballot that is abandoned",
	"beacon", "several dates", "erasure", "excluded entry", "award without an offer", "award with a code",
	"banned entry",
	"award with a wheelchair", "award of standing tickets", "award on a second choice of date", "offer of returned seats",
}

// noteBallot notes the milestones that a ballot has reached.
func (d *driver) noteBallot(b *modelBallot) {
	note := func(what string, isReached bool) { d.seen[what] = d.seen[what] || isReached }
	note(fmt.Sprint("ballot ", b.state), true)
	note("beacon", b.drawn != nil && b.key.Beacon.Kind != holdfast.BeaconNone)
	note("several dates", b.drawn != nil && len(b.seatingPlans) > 1)
	note("erasure", b.erased)
	for _, x := range b.drawn {
		note("excluded entry", x.excluded)
		note("banned entry", x.banned)
		note("offer of returned seats", x.offeredOn != nil && !x.won)
		if x.award != nil {
			note("award without an offer", !x.won)
			note("award with a code", x.code != holdfast.AccessCode{})
			note("award with a wheelchair", x.wish.Wheelchairs > 0)
			note("award of standing tickets", len(x.wish.Tickets) > 0)
			note("award on a second choice of date", len(x.wish.Dates) > 0 && x.wish.Dates[0] != x.awardedOn)
		}
	}
}
