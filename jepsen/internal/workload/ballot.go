package workload

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/ballot"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// ballots is a workload that runs one ballot after another, each for two dates: entries are made, changed and withdrawn,
// the ballot is drawn, and winners pay, decline, or let their offers expire.
var ballots = Workload{
	Name: "ballot",
	Start: func(_ context.Context, e *Env) (Job, error) {
		return startScripts(e, "ballot", 0, func(s *script) {
			for n := 0; s.err == nil && n < ballotsMax && (n == 0 || !s.shouldStop()); n++ {
				(&ballotScript{script: s}).play(fmt.Sprint("ballot-", n))
				s.rest(time.Second / 2)
			}
		}), nil
	},
}

const (
	// ballotEntrants is so large that the seal and the draw each take more than one log entry.
	ballotEntrants = 12_000
	ballotsMax     = 4 // of a round, however long it is
	entryBatch     = 2000
	ballotSeats    = 40 // of each date
	ballotOpenFor  = 3 * time.Second
)

// A ballotScript is the script of one ballot.
type ballotScript struct {
	*script
	// Offers for the first date do not expire, so it can be compared with the record. Those for the second expire at once.
	dates   [2]holdfast.EventRef
	entries map[int64]*command.EnterBallot // those that the shard has acknowledged and still has, by their maximum price
	// leftLate has the entrants who have withdrawn after the close.
	leftLate []holdfast.BuyerID
}

// recordLine has the fields of a line of the record that the script compares: see docs/reference/ballot-record.md.
type recordLine struct {
	Entry string
	Wish  struct {
		Count         uint8
		PriceMaxMinor int64 `json:"price_max_minor"`
	}
	Award *struct {
		Entry string
		Event uint32
		Seats []holdfast.SeatIndex
	}
}

func (b *ballotScript) play(name string) {
	b.open(name)
	b.enter()
	sealed := b.await("the seal", func(state holdfast.Ballot) bool { return state.State >= holdfast.BallotSealed })
	b.send(holdfast.BallotNotOpen, b.newEntry(ballotEntrants))
	b.expect("the number of entries", sealed.Entries, len(b.entries))
	draw := &command.DrawBallot{Secret: holdfast.QueueSecret{1}, OrdersPerMinute: 60_000}
	if len(b.entries) == 0 { // an outage has lasted until the close, or the shard's wall clock has jumped beyond it
		b.submit(draw)
		return
	}
	b.send(holdfast.OK, draw)
	decided := b.await("the result", func(state holdfast.Ballot) bool { return state.State == holdfast.BallotDecided })
	record := b.verifiedRecord(sealed.Digest)
	winners := b.compareHolds(b.compareEntries(record), record)
	b.useOffers(decided, winners)
	for _, b.event = range b.dates {
		b.send(holdfast.OK, &command.SetSale{State: holdfast.SaleClosed})
	}
}

func (b *ballotScript) open(name string) {
	phase := eventspec.Phase{Name: "ballot"}
	phase.Opens.UnixMs = time.Now().Add(-2 * time.Hour).UnixMilli() // a leader's clock may be an hour behind
	phase.Ballot.Closes.UnixMs = time.Now().Add(ballotOpenFor).UnixMilli()
	for i, payWithinMs := range []uint32{eventspec.BallotPayWithinMsMax, 500} {
		phase.Ballot.PayWithinMs = payWithinMs
		spec := b.scriptSpec(fmt.Sprint(name, "-", i), ballotSeats)
		spec.Details.Show = b.scriptSpec(name, 1).Name
		spec.Phases = []eventspec.Phase{phase}
		b.create(spec)
		b.dates[i] = b.event
	}
	b.event = b.dates[0]
}

// newEntry returns the first entry of an entrant. Its maximum price is unique, so the record shows whose wish it is.
func (b *ballotScript) newEntry(entrant int) *command.EnterBallot {
	var random [6]byte
	binary.BigEndian.PutUint32(random[:], uint32(entrant))
	return &command.EnterBallot{
		Buyer: holdfast.BuyerOf(fmt.Sprint("entrant ", entrant)),
		Wish: holdfast.BallotWish{Count: uint8(1 + entrant%4), PriceMaxMinor: price + int64(entrant),
			Dates: []holdfast.EventID{b.dates[entrant%2].ID}, OrAnyDate: entrant%3 == 0},
		Entry:  holdfast.NewBallotEntryID(b.dates[0].ID, b.Began, random),
		Person: []byte("no frontend can decrypt this"),
	}
}

// laterEntry returns the same wish again. The entry keeps its id and its address.
func (b *ballotScript) laterEntry(entrant int) *command.EnterBallot {
	first := b.newEntry(entrant)
	return &command.EnterBallot{Buyer: first.Buyer, Wish: first.Wish}
}

// enter sends batches of entries. After each, it changes one of them and withdraws another.
func (b *ballotScript) enter() {
	b.entries = map[int64]*command.EnterBallot{}
	for first := 0; first < ballotEntrants; first += entryBatch {
		var batch []command.Command
		for entrant := range entryBatch {
			batch = append(batch, b.newEntry(first+entrant))
		}
		for i, result := range b.submitBatch(batch) {
			entry := batch[i].(*command.EnterBallot)
			if b.isTaken(result) {
				b.entries[entry.Wish.PriceMaxMinor] = entry
			}
		}

		changed := b.laterEntry(first)
		oldPrice := changed.Wish.PriceMaxMinor
		changed.Wish.Count++
		changed.Wish.PriceMaxMinor += ballotEntrants
		if b.isTaken(b.submit(changed)) {
			changed.Entry = b.entries[oldPrice].Entry
			b.entries[changed.Wish.PriceMaxMinor] = changed
			delete(b.entries, oldPrice)
		}

		// A withdrawal after the close leaves the entry in the record. The entry before it, in the same log entry, shows
		// whether the ballot is still open.
		withdrawn := b.laterEntry(first + 1)
		results := b.submitBatch([]command.Command{withdrawn, &command.LeaveBallot{Buyer: withdrawn.Buyer}})
		b.expect("the answer to a withdrawal", results[1].Outcome, holdfast.OK)
		if b.isTaken(results[0]) {
			delete(b.entries, withdrawn.Wish.PriceMaxMinor)
		} else if b.entries[withdrawn.Wish.PriceMaxMinor] != nil {
			b.leftLate = append(b.leftLate, withdrawn.Buyer)
		}
	}
}

// isTaken reports whether the shard has taken an entry. It may refuse one only because the ballot has closed.
func (b *ballotScript) isTaken(result command.Result) bool {
	if result.Outcome != holdfast.OK {
		b.expect("the answer to an entry", result.Outcome, holdfast.BallotNotOpen)
	}
	return result.Outcome == holdfast.OK
}

// await reads the ballot until it is as wanted.
func (b *ballotScript) await(what string, isReached func(holdfast.Ballot) bool) (state holdfast.Ballot) {
	b.retry("wait for "+what, func(ctx context.Context) (err error) {
		state, err = conn.Ask(ctx, b.Client, b.dates[0], query.Ballot, query.BallotRequest{})
		if err != nil || isReached(state) {
			return err
		}
		return &holdfast.Error{Kind: holdfast.Unavailable, Message: fmt.Sprintf("the ballot is %+v", state)}
	})
	return state
}

// verifiedRecord reads the record, and has it verified with the digest from before the draw.
func (b *ballotScript) verifiedRecord(digest [32]byte) (lines []recordLine) {
	var record []byte
	b.retry("read the record", func(ctx context.Context) error {
		pages, err := conn.AllPages(ctx, b.Client, b.dates[1], query.BallotRecord, query.BallotRequest{})
		record = slices.Concat(pages...)
		return err
	})
	report, err := ballot.Verify(bytes.NewReader(record), ballot.Options{Digest: digest[:]})
	if err == nil && !report.Drawn {
		err = errors.New("it ends with the seal")
	}
	b.fail("verify the record", err)
	for text := range bytes.Lines(record) {
		var line recordLine
		b.fail("parse the record", json.Unmarshal(text, &line))
		lines = append(lines, line)
	}
	return lines
}

// compareEntries expects exactly the acknowledged entries in the record. It returns them by their names in the record.
func (b *ballotScript) compareEntries(record []recordLine) map[string]*command.EnterBallot {
	byName := map[string]*command.EnterBallot{}
	missing := maps.Clone(b.entries)
	for _, line := range record {
		if line.Entry == "" {
			continue
		}
		entry := missing[line.Wish.PriceMaxMinor]
		if entry == nil || entry.Wish.Count != line.Wish.Count {
			b.fail("compare the record", fmt.Errorf("no entrant has the wish %+v of %s", line.Wish, line.Entry))
		}
		delete(missing, line.Wish.PriceMaxMinor)
		byName[line.Entry] = entry
	}
	b.expect("the number of acknowledged entries that the record lacks", len(missing), 0)
	return byName
}

// compareHolds expects that the first date's holds are its awards, and returns them. Entrants who have withdrawn after the
// close are left out, and other entries may then have their seats.
func (b *ballotScript) compareHolds(entries map[string]*command.EnterBallot, record []recordLine) (winners []purchase) {
	date := b.dates[0]
	awarded := 0
	for _, line := range record {
		if b.err != nil || line.Award == nil || line.Award.Event != uint32(date.ID) {
			continue
		}
		entry := entries[line.Award.Entry]
		if slices.Contains(b.leftLate, entry.Buyer) {
			continue
		}
		won := purchase{entry.Buyer, entry.Entry.BallotOffer(date.ID), line.Award.Seats}
		b.retry("read a winner's hold", func(ctx context.Context) error {
			hold, err := b.Client.GetHold(ctx, date, won.hold)
			if err == nil {
				b.expect("the buyer and seats of "+won.hold.String(), []any{hold.Buyer, hold.Seats}, []any{won.buyer, won.seats})
			}
			return err
		})
		winners = append(winners, won)
		awarded += len(won.seats)
	}
	b.retry("read the event", func(ctx context.Context) error {
		event, err := b.Client.Event(ctx, date)
		if err == nil && len(b.leftLate) == 0 {
			b.expect("the number of holds and held seats", []int{event.Holds, event.Total.Held}, []int{len(winners), awarded})
		}
		return err
	})
	return winners
}

// useOffers lets one winner pay and another decline, and waits until seats have gone to entries that had lost.
func (b *ballotScript) useOffers(decided holdfast.Ballot, winners []purchase) {
	if len(winners) < 2 || len(b.entries) < entryBatch/2 {
		return
	}
	b.sell(winners[0])
	b.complete(holdfast.EffectCapture, winners[0])
	b.send(holdfast.OK, &command.Release{Buyer: winners[1].buyer, Hold: winners[1].hold})
	b.submit(&command.RemindWinners{}) // it is refused if the time to pay is over
	// The declined seats are for at most four entries, so further offers are of seats whose offers have expired.
	b.await("the offers of unpaid seats", func(state holdfast.Ballot) bool {
		b.emailOffers()
		return state.Offers > decided.Winners+4
	})
}

// emailOffers reports the emails of offers as sent, because an offer does not expire before that, and a run may have no frontend.
func (b *ballotScript) emailOffers() {
	for _, date := range b.dates {
		b.retry("email the offers", func(ctx context.Context) error {
			var acks []command.Command
			for e, err := range b.Client.Effects(ctx, date) {
				if err != nil {
					return err
				}
				if e.Reason == holdfast.NotificationBallotOffer {
					acks = append(acks, &command.AckEffect{Effect: e.ID, Result: holdfast.EffectDone, Amount: euroCents(0)})
				}
			}
			if len(acks) == 0 {
				return nil
			}
			_, err := conn.Of(b.Client).SubmitBatch(ctx, date, acks, nil) // a frontend may have been faster
			return err
		})
	}
}
