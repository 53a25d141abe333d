package refmodel

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/client/ballot"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the twins of the reads about ballots. Package ballot verifies each record too, so three programs must
// agree on the first allocation.

// learnDigests tells the model the digests of the records that the machine has just sealed.
func (m *model) learnDigests(t *testing.T, machine *fsm.Machine) {
	for _, e := range m.arrived {
		for _, b := range e.ballots {
			if b.state == holdfast.BallotSealed && b.digest == [32]byte{} {
				date := b.sealedDates[0]
				phase := date.spec.Phases[date.spec.PhaseOfBallot(&b.key)].Name
				b.digest = ask(readerOf(t, machine), date.id, query.Ballot, query.BallotRequest{Phase: phase}).Digest
			}
		}
	}
}

// ballotsOf yields the request for each ballot of an event, and the ballot.
func (r *reader) ballotsOf(e *modelEvent) iter.Seq2[query.BallotRequest, *modelBallot] {
	return func(yield func(query.BallotRequest, *modelBallot) bool) {
		for i, phase := range e.spec.Phases {
			if phase.IsBallot() && !yield(query.BallotRequest{Phase: phase.Name}, r.model.ballotOrEmpty(e, i)) {
				return
			}
		}
	}
}

func (r *reader) compareBallots(e *modelEvent) {
	for q, b := range r.ballotsOf(e) {
		wantAnswer(r, e.id, query.Ballot, q, b.view(q.Phase))
		r.d.noteBallot(b)
	}
}

func (r *reader) compareBallotEntries(e *modelEvent) {
	for q, b := range r.ballotsOf(e) {
		ballot := b.view(q.Phase)
		for _, buyer := range people {
			x := b.entryOf(buyer)
			request := query.BallotEntryRequest{Phase: q.Phase, Buyer: buyer}
			if x != nil && often(r.dice, "by its id", 1, 4) {
				request = query.BallotEntryRequest{Entry: x.id}
			}
			got := ask(r, e.id, query.BallotEntry, request)
			if got.Entry != nil {
				forgetAdvice(got.Entry)
				r.d.seen["entry "+got.Entry.State.String()] = true
			}
			must(r.dice, "entry of a ballot", got,
				holdfast.BallotStatus{Ballot: ballot, Entry: r.model.entrantView(b, x)})
		}
	}
}

// forgetAdvice clears the obstacle, on which no result depends, and the receipt, which checkRecord verifies.
func forgetAdvice(entry *holdfast.BallotEntry) {
	entry.Receipt = ""
	entry.Obstacle = 0
}

func (r *reader) compareEntrants(e *modelEvent) {
	for q, b := range r.ballotsOf(e) {
		wantEntrants := func(q query.EntrantsRequest, entrants []*modelEntrant) {
			got := ask(r, e.id, query.Entrants, q)
			for i := range got.Entrants {
				forgetAdvice(&got.Entrants[i].BallotEntry)
			}
			must(r.dice, "entrants", got, holdfast.EntrantPage{Entrants: mapped(entrants,
				func(x *modelEntrant) holdfast.Entrant {
					v := holdfast.Entrant{BallotEntry: *r.model.entrantView(b, x), Traits: x.traits}
					if v.State == holdfast.BallotBought {
						v.Order = r.model.holds[v.Offer].shortCode()
					}
					return v
				})})
		}
		from := below(r.dice, "from", len(b.drawn)/2+1)
		wantEntrants(query.EntrantsRequest{Phase: q.Phase, From: uint32(from)},
			filter(b.drawn[from:], func(x *modelEntrant) bool { return x.offeredOn != nil }))
		buyer := drawBuyer(r.dice)
		mailbox := holdfast.Trait(buyer[:])
		wantEntrants(query.EntrantsRequest{Phase: q.Phase, Mailbox: mailbox},
			filter(b.entries(), func(x *modelEntrant) bool { return x.traits[holdfast.Mailbox] == mailbox }))
	}
}

func (r *reader) compareBallotRecords(e *modelEvent) {
	for q, b := range r.ballotsOf(e) {
		if b.sealedMs == 0 {
			wantError(r, e.id, query.BallotRecord, q, holdfast.NotFound)
			continue
		}
		var receipts [][]byte
		for _, buyer := range people {
			x := ask(r, e.id, query.BallotEntry, query.BallotEntryRequest{Phase: q.Phase, Buyer: buyer}).Entry
			if x != nil {
				receipts = append(receipts, []byte(x.Receipt))
			}
		}
		b.checkRecord(r.T, ask(r, e.id, query.BallotRecord, q), receipts)
		r.d.seen["record of a ballot that is "+b.state.String()] = true
	}
}

func (r *reader) compareBallotDemand(e *modelEvent) {
	for q, b := range r.ballotsOf(e) {
		got := ask(r, e.id, query.BallotDemand, q)
		dates := filter(b.dates(), func(date *modelEvent) bool { return !date.isCancelled() })
		if len(dates) == 0 {
			dates = []*modelEvent{e}
		}
		want := r.model.demandOf(b, dates)
		want.Ballot = b.view(q.Phase)
		want.Currency = e.spec.Currency
		if slices.ContainsFunc(dates, (*modelEvent).limitsDays) { // the model does not divide a day's places among rows
			lists := [][]holdfast.DemandRow{got.Dates, got.Sections, got.Prices, want.Dates, want.Sections, want.Prices}
			for _, rows := range lists {
				for i := range rows {
					rows[i].Available = 0
				}
			}
		}
		must(r.dice, "demand", got, want)
	}
}

// demandOf compares the wishes with the seats of some dates, as those will be on sale when the ballot closes.
func (m *model) demandOf(b *modelBallot, dates []*modelEvent) (v holdfast.BallotDemand) {
	atClose := &model{wallMs: b.key.ClosesMs - 1}
	var sections []string
	priceOfSection := map[string]int64{}
	seatsOnDate := map[*modelEvent]int{}
	seatsInSection := map[string]int{}
	seatsAtPrice := map[int64]int{}
	for _, date := range dates {
		var prices []int64
		for i, tier := range date.spec.Tiers {
			index := holdfast.TierIndex(i)
			prices = append(prices, date.fullPrice(index, atClose.priceNow(date, index, 0, date.takenIn(index))))
			if !tier.AddOn && !tier.Removed {
				seatsAtPrice[prices[i]] += 0
			}
		}
		for i, section := range date.spec.Sections {
			if !date.spec.IsAddOn(holdfast.SectionIndex(i)) {
				sections = append(sections, section.Name)
			}
		}
		soldAs := atClose.computeSoldAs(date)
		for _, u := range date.unitsWhere(func(u holdfast.SeatIndex) bool { return !date.isAddOn(u) }) {
			unit := date.units[u]
			section := date.spec.Sections[unit.section].Name
			priceOfSection[section] = prices[unit.tier]
			switch {
			case unit.state != holdfast.Available:
			case unit.access == eventspec.WheelchairSpace:
				v.AvailableWheelchairs++
			case soldAs[unit.specAllocation] == holdfast.Public:
				seatsOnDate[date]++
				seatsInSection[section]++
				seatsAtPrice[prices[unit.tier]]++
			}
		}
	}

	var wishes []holdfast.BallotWish
	for _, x := range b.entries() {
		if !x.withdrawn {
			wishes = append(wishes, x.wish)
			v.Wheelchairs += int(x.wish.Wheelchairs)
			sections = append(sections, x.wish.Sections...)
			sections = append(sections, mapped(x.wish.Tickets,
				func(t holdfast.BallotTickets) string { return t.Section })...)
		}
		if slices.Contains(dates, x.offeredOn) {
			if h := m.holds[x.id.BallotOffer(x.offeredOn.id)]; h != nil && isOrder(h) {
				v.Paid++
			} else if h != nil {
				v.Unpaid++
			}
		}
	}
	for _, w := range wishes {
		v.Total.Add(holdfast.Demand{Entries: 1, Tickets: w.TicketCount()})
	}
	for _, date := range dates {
		v.Dates = append(v.Dates, dateRow(wishes, date.id,
			holdfast.DemandRow{Name: date.spec.Name, Available: seatsOnDate[date]}))
	}
	if anyDate := dateRow(wishes, 0, holdfast.DemandRow{}); anyDate.First.Entries > 0 {
		v.Dates = append(v.Dates, anyDate)
	}
	for _, name := range distinct(sections) {
		v.Sections = append(v.Sections, sectionRow(wishes,
			holdfast.DemandRow{Name: name, Available: seatsInSection[name]}))
	}
	if anySection := sectionRow(wishes, holdfast.DemandRow{}); anySection.First.Entries > 0 {
		v.Sections = append(v.Sections, anySection)
	}
	prices := slices.Sorted(maps.Keys(seatsAtPrice))
	for i, price := range prices {
		row := holdfast.DemandRow{PriceMinor: price, Available: seatsAtPrice[price]}
		for _, w := range wishes {
			accepts := func(price int64) bool {
				return len(w.Tickets) == 0 && (w.PriceMaxMinor == 0 || price <= w.PriceMaxMinor)
			}
			addWish(&row, w.TicketCount(), accepts(price) && !slices.ContainsFunc(prices[i+1:], accepts),
				accepts(price))
			for _, kind := range w.Tickets {
				itsPrice, isKnown := priceOfSection[kind.Section]
				addWish(&row, int(kind.Count), isKnown && itsPrice == price, isKnown && itsPrice == price)
			}
		}
		v.Prices = append(v.Prices, row)
	}
	return v
}

// dateRow adds the wishes to the row of a date. The id 0 stands for those who name none.
func dateRow(wishes []holdfast.BallotWish, id holdfast.EventID, row holdfast.DemandRow) holdfast.DemandRow {
	for _, w := range wishes {
		addWish(&row, w.TicketCount(), cmp.Or(w.Dates...) == id, w.OrAnyDate || slices.Contains(w.Dates, id))
	}
	return row
}

// sectionRow adds the wishes to the row of a section. The name "" stands for those who name none.
func sectionRow(wishes []holdfast.BallotWish, row holdfast.DemandRow) holdfast.DemandRow {
	for _, w := range wishes {
		for _, kind := range w.Tickets {
			addWish(&row, int(kind.Count), kind.Section == row.Name, kind.Section == row.Name)
		}
		if len(w.Tickets) == 0 {
			addWish(&row, w.TicketCount(), cmp.Or(w.Sections...) == row.Name,
				len(w.Sections) == 0 || w.OrAnywhere || slices.Contains(w.Sections, row.Name))
		}
	}
	return row
}

func addWish(row *holdfast.DemandRow, tickets int, isFirst, isAccepted bool) {
	if isFirst {
		row.First.Add(holdfast.Demand{Entries: 1, Tickets: tickets})
	}
	if isAccepted {
		row.Accepted.Add(holdfast.Demand{Entries: 1, Tickets: tickets})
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
	"award with a wheelchair", "award of standing tickets", "award on a second choice of date",
	"offer of returned seats",
}

// noteBallot notes the milestones that a ballot has reached.
func (d *driver) noteBallot(b *modelBallot) {
	note := d.note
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
