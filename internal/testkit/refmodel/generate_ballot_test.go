package refmodel

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// This file generates ballots and their commands, and plays them beside everything else that can happen to an event.

// ballotMilestones lists what the runs with ballots must reach together.
var ballotMilestones = []string{
	"ballot open", "ballot sealed", "ballot decided", "ballot abandoned",
	"entry entered", "entry waiting", "entry offered", "entry bought", "entry missed", "entry withdrawn",
	"record of a ballot that is sealed", "record of a ballot that is decided",
}

func ballotRun(t *dice) *driver {
	d := newDriver(t, fsm.Config{Limits: drawLimits(t)})
	d.hasShows = often(t, "shows", 2, 3)
	d.ballotPhases = drawBallotPhases(t)
	d.switchOffCommands(t)
	for len(d.events) < min(3, d.model.limits.EventsInMemoryMax) {
		d.setUpEvent(t)
	}
	needsFlood := soak.Enabled() && often(t, "a flood", 1, 8) // it makes a run ten times as long
	for range 45 {
		t.wallMs += one[int64](t, "time of day", 1, 50, 50, 100, 100)
		if often(t, "the clock jumps", 1, 60) {
			t.wallMs += 700
		}
		d.visit(t, one(t, "event", d.events...))
		e := one(t, "event", d.events...)
		d.goTo(e.shard)
		if d.model.events[e.id] != nil {
			d.helpBallot(t, e)
			needsFlood = needsFlood && !d.flood(t, e)
		}
	}
	d.endRun(t)
	return d
}

// flood sends enough entries of new buyers to make a network crowded, unless the first is refused. It reports whether it did.
func (d *driver) flood(t *dice, e *modelEvent) bool {
	entry := func() command.Command {
		c := d.enterBallot(t, d.header(e.id), e).(*command.EnterBallot)
		c.Buyer = holdfast.BuyerID{0xF1, byte(d.offers >> 8), byte(d.offers)}
		c.Traits[holdfast.Mailbox] = holdfast.Trait(c.Buyer[:])
		return c
	}
	if d.send(t, entry()) != holdfast.OK {
		return false
	}
	d.apply(t, 0, 24, entry)
	return true
}

// drawBallotPhases returns a ballot, usually after a sale and before another sale or ballot.
func drawBallotPhases(t *dice) (phases []eventspec.Phase) {
	at := func(ms int64) eventspec.LocalTime { return eventspec.LocalTime{UnixMs: t.wallMs + ms} }
	ballot := func(opensMs int64) eventspec.Phase {
		p := eventspec.Phase{Opens: at(opensMs),
			Audience: one(t, "audience", eventspec.ForEveryone, eventspec.ForEveryone, eventspec.ForEveryone,
				eventspec.ForCodes, eventspec.ForAddresses),
			Ballot: eventspec.BallotRules{Closes: at(opensMs + 450), DrawDelayMs: one[uint32](t, "delay", 0, 0, 200)}}
		if p.Audience == eventspec.ForAddresses {
			p.Addresses = invited
		}
		if often(t, "beacon", 1, 3) {
			p.Ballot.Beacon = chainOf(100)
		}
		return p
	}
	if often(t, "a sale before", 2, 3) {
		phases = append(phases, eventspec.Phase{Opens: at(-100)})
	}
	phases = append(phases, ballot(int64(100+300*len(phases))))
	switch word(t, "afterwards", "nothing sale sale queue codes ballot") {
	case "sale":
		phases = append(phases, eventspec.Phase{Opens: at(1800)})
	case "queue":
		phases = append(phases, eventspec.Phase{Opens: at(1900), WaitingRoom: true, JoinLeadMs: 200})
	case "codes":
		phases = append(phases, eventspec.Phase{Opens: at(1800), Audience: eventspec.ForCodes})
	case "ballot":
		phases = append(phases, ballot(1500), eventspec.Phase{Opens: at(2500)})
	}
	return phases
}

// addBallots gives a new event the run's phases, with limits and an end of its own. Its seating plan is usually too small for all
// entrants, and shares some names of sections with the other dates.
func (d *driver) addBallots(t *dice, s *eventspec.Spec) {
	if often(t, "a festival", 1, 8) {
		festival := drawFestival(t)
		festival.Name = s.Name
		festival.Organization = s.Organization
		festival.PaymentRules.Account = s.Organization
		festival.Details.Show = s.Details.Show
		*s = festival
	} else if often(t, "common names", 3, 4) {
		s.Sections[0].Name = "front"
		s.Sections[1].Name = "back"
	}
	s.Status = one(t, "status", eventspec.StatusUnset, eventspec.StatusUnset, eventspec.StatusUnset, s.Status)
	s.Queue = eventspec.QueueRules{Enabled: true, Identity: eventspec.ByLink}
	s.Phases = slices.Clone(d.ballotPhases)
	for i := range s.Phases {
		p := &s.Phases[i]
		p.Name = fmt.Sprint(i) // as in drawPhases, because the model does not know renamed phases
		p.SeatsPerOrder = one[uint8](t, "per order", 0, 0, 0, 3)
		p.SeatsPerPerson = one[uint16](t, "per person", 0, 0, 5)
		for a := range holdfast.AllocationIndex(1 + len(s.Allocations)) {
			if a == holdfast.Public && often(t, "public seats", 7, 8) || a != s.Accessible.Allocation && often(t, "on sale", 1, 3) {
				p.Allocations = append(p.Allocations, a)
			}
		}
		if p.IsBallot() {
			p.Ballot.PayWithinMs = one[uint32](t, "pay within", 0, 2500, 20_000)
		}
		if p.IsBallot() && often(t, "an early end", 1, 6) {
			p.Closes.UnixMs = p.Ballot.Closes.UnixMs + int64(p.Ballot.DrawDelayMs) + 100
		}
		if p.IsBallot() && p.Closes.IsSet() && i+1 < len(s.Phases) {
			s.Phases[i+1].Opens.UnixMs = p.Closes.UnixMs + int64(s.Phases[i+1].JoinLeadMs)
		}
	}
	if err := s.Validate(); err != nil {
		t.Fatalf("the generator made an invalid event: %v", err)
	}
}

// helpBallot does what is due in the event's ballot, or gets in its way.
func (d *driver) helpBallot(t *dice, e *modelEvent) {
	b, err := read(d.answering, e.id, query.Ballot, query.BallotRequest{})
	if err != nil {
		d.purchases(t, e)
		return
	}
	d.seen["ballot "+b.State.String()] = true
	for _, buyer := range people {
		if x := ask(t, d.answering, e.id, query.BallotEntry, query.BallotEntryRequest{Buyer: buyer}).Entry; x != nil {
			d.seen["entry "+x.State.String()] = true
		}
	}
	isSealed := b.State == holdfast.BallotClosed || b.State == holdfast.BallotSealed || b.State == holdfast.BallotDrawing
	switch {
	case b.State == holdfast.BallotOpen:
		d.commands(t, e, "ballot", 12)
		if often(t, "ban an entrant", 1, 10) {
			entrant := drawBuyer(t)
			d.send(t, &command.DecideGroup{Header: d.header(e.id), Trait: holdfast.Trait(entrant[:]), Decision: holdfast.Banned})
		}
		if b.ClosesAt.UnixMilli() < t.wallMs+100 && often(t, "close during a restore", 1, 4) {
			d.send(t, &command.SetRestoreEpoch{Header: d.header(0), RestoreEpoch: d.model.epoch + 1})
		}
	case b.Entries == 0:
		d.purchases(t, e)
	case often(t, "restore", 1, 5):
		d.restore(t)
	case often(t, "a restore from a backup", 1, 12):
		d.send(t, &command.SetRestoreEpoch{Header: d.header(0), RestoreEpoch: d.model.epoch + 1})
	case isSealed && often(t, "draw", 1, 2):
		d.send(t, d.drawBallot(t, d.header(e.id), e))
	case isSealed:
		for range 3 {
			d.commands(t, e, word(t, "meanwhile", "holds holds event event orders tickets payments ballot"), 4)
		}
	case often(t, "an offer", 2, 3):
		d.send(t, one(t, "first", d.claimOffer, d.leaveBallot)(t, d.header(e.id), e))
		d.useOffer(t, e)
	default:
		d.purchases(t, e)
	}
}

func (d *driver) enterBallot(t *dice, h command.Header, e *modelEvent) command.Command {
	d.offers++
	c := &command.EnterBallot{Header: h, Buyer: drawBuyer(t), Wish: d.ballotWish(t, e), Code: drawCode(t, e),
		Entry:  holdfast.NewBallotEntryID(h.Event, time.UnixMilli(transcriptStart), [6]byte{0xBA, byte(d.offers >> 8), byte(d.offers)}),
		Person: []byte(fmt.Sprint("entrant ", d.offers)), EmailHash: holdfast.EmailHash{between[byte](t, "address", 1, 2)},
		Traits: drawTraits(t)}
	if often(t, "an own mailbox", 7, 8) {
		c.Traits[holdfast.Mailbox] = holdfast.Trait(c.Buyer[:])
	}
	known := filter(d.holdIDs, holdfast.HoldID.IsBallotEntry)
	switch {
	case often(t, "a change", 1, 8):
		c.Entry = holdfast.HoldID{}
		c.Person = nil
	case len(known) > 0 && often(t, "an id that was used", 1, 16):
		c.Entry = one(t, "id", known...)
	}
	return c
}

// ballotWish returns a wish for what one of the show's dates has, or now and then for something else.
func (d *driver) ballotWish(t *dice, e *modelEvent) (w holdfast.BallotWish) {
	dates := append(without(d.model.datesOf(e), e), e)
	if often(t, "a date of another show", 1, 20) {
		dates = d.events
	}
	for _, i := range t.Perm(len(dates))[:below(t, "dates", len(dates)+1)] {
		w.Dates = append(w.Dates, dates[i].id)
	}
	w.OrAnyDate = often(t, "any date", 1, 3)
	date := one(t, "date", e, one(t, "date", dates...))
	var sections, standing []string
	for _, i := range t.Perm(len(date.spec.Sections)) {
		section := &date.spec.Sections[i]
		if date.spec.IsAddOn(holdfast.SectionIndex(i)) && often(t, "no add-on", 15, 16) {
			continue
		}
		sections = append(sections, section.Name)
		if section.General() || often(t, "seats as places", 1, 16) {
			standing = append(standing, section.Name)
		}
	}
	if len(standing) > 0 && often(t, "standing tickets", 1, 4) {
		for _, name := range standing[:between(t, "kinds", 1, min(len(standing), 2))] {
			w.Tickets = append(w.Tickets, holdfast.BallotTickets{Section: name, Count: between[uint8](t, "count", 1, 3)})
		}
		return w
	}
	w.Count = one[uint8](t, "count", 1, 2, 3, 3, 4, 4, 5, 8)
	w.AllowSplit = often(t, "split", 1, 2)
	w.Sections = sections[:min(len(sections), one(t, "sections", 0, 1, 1, 2))]
	w.OrAnywhere = len(w.Sections) > 0 && often(t, "anywhere", 1, 3)
	if len(date.spec.Tiers) > 0 && often(t, "up to a price", 1, 3) {
		w.PriceMaxMinor = d.priceLimit(t, date)
	}
	if date.spec.Accessible.Allocation != holdfast.Public && often(t, "wheelchairs", 1, 3) || often(t, "none", 1, 50) {
		w.Wheelchairs = min(w.Count, one[uint8](t, "wheelchairs", 1, 1, 2, 3))
	}
	return w
}

func (d *driver) leaveBallot(t *dice, h command.Header, _ *modelEvent) command.Command {
	return &command.LeaveBallot{Header: h, Buyer: drawBuyer(t)}
}

func (d *driver) drawBallot(t *dice, h command.Header, e *modelEvent) command.Command {
	c := &command.DrawBallot{Header: h, OrdersPerMinute: one[uint32](t, "orders a minute", 0, 1, 140, 60_000)}
	b, _ := read(d.answering, e.id, query.Ballot, query.BallotRequest{}) // zero if the event has none
	round := b.Round
	if often(t, "another round", 1, 8) {
		round = one(t, "round", 0, round+1)
	}
	if round == 0 {
		c.Secret = holdfast.QueueSecret{1, between[byte](t, "secret", 0, 200)}
		return c
	}
	c.Beacon = beaconRound(round)
	if often(t, "forged", 1, 8) {
		c.Beacon.Signature[0]++
	}
	return c
}

// directedBallot reaches what random runs seldom do. The first date has left the ballot's phase while the second still waits for
// the draw, and is postponed. An update must not remove its sealed places.
func directedBallot(t *dice) {
	d := newDriver(t, fsm.Config{})
	const ok = holdfast.OK
	in := func(ms int64) eventspec.LocalTime { return eventspec.LocalTime{UnixMs: transcriptStart + ms} }
	places := []command.SeatSelection{{Kind: command.SelectGeneral, Count: 1}}
	spec := drawFestival(t)
	spec.HoldRules = eventspec.HoldRules{}
	spec.Details.Show = "festival"
	for i, lateMs := range []int64{3000, 9000} {
		spec.Name = fmt.Sprint("festival-", i)
		spec.Phases = []eventspec.Phase{{Name: "early", Opens: in(-1000)},
			{Name: "ballot", Opens: in(1000), Ballot: eventspec.BallotRules{Closes: in(2000)}}, {Name: "late", Opens: in(lateMs)}}
		d.expect(t, ok, holdfast.EventID(i+1), &command.PutEvent{Spec: spec})
	}
	held := d.expect(t, ok, 1, &command.Hold{Buyer: people[0], Selections: places})
	sold := d.expect(t, ok, 2, &command.StaffHold{Selections: places})
	d.expect(t, ok, 2, &command.Sell{Hold: sold, SaleKind: holdfast.SoldComplimentary, Amount: d.events[1].money(0)})
	t.wallMs = in(1500).UnixMs
	d.enterEveryone(t, holdfast.BallotWish{Count: 4, OrAnyDate: true})
	t.wallMs = in(3500).UnixMs
	d.expect(t, holdfast.SeatingPlanSealed, 1, &command.Hold{Buyer: people[1], Selections: places})
	d.expect(t, holdfast.SeatingPlanSealed, 1, &command.Swap{Buyer: people[0], Hold: held, Selections: places})
	d.expect(t, holdfast.SeatingPlanSealed, 1,
		&command.HoldChange{Change: command.OrderChange{Order: sold.Order()}, Selections: places})
	d.expect(t, holdfast.SeatingPlanSealed, 2,
		&command.ReseatOrder{Order: sold.Order(), From: []holdfast.SeatIndex{0}, To: []holdfast.SeatIndex{1}})
	d.expect(t, ok, 2, &command.PutCodes{Codes: []holdfast.AccessCode{{1}}})
	d.expect(t, holdfast.SeatingPlanSealed, 2, &command.PutCodes{Codes: []holdfast.AccessCode{{1}}})
	d.expect(t, holdfast.BallotNotOpen, 1, &command.DrawBallot{Secret: holdfast.QueueSecret{1}})
	later := func(at eventspec.LocalTime) eventspec.LocalTime {
		return eventspec.LocalTime{UnixMs: at.UnixMs + dayMs}
	}
	postpone := &command.PostponeEvent{Starts: later(spec.Details.Starts), Ends: later(spec.Details.Ends),
		Confirm: true}
	for _, day := range spec.Days {
		postpone.Days = append(postpone.Days, command.DayTimes{Starts: later(day.Starts), Ends: later(day.Ends)})
	}
	d.expect(t, ok, 2, postpone)
	smaller := d.events[1].spec.Clone()
	smaller.Sections[0].Capacity--
	d.expect(t, holdfast.EventConflict, 2, &command.PutEvent{ExpectedVersion: d.events[1].version, Spec: smaller})
	d.restore(t)
	d.expect(t, ok, 2, &command.DrawBallot{Secret: holdfast.QueueSecret{1}})
	d.idle(t, 2)

	// The ballot stays with its first date, in and out of memory.
	for _, e := range d.events {
		d.expect(t, ok, e.id, &command.CancelEvent{Confirm: true})
	}
	d.idle(t, 1)
	d.completeEffects(t, anyEffect)
	d.idle(t, 1)
	d.expect(t, ok, 1, &command.OffloadEvent{})
	d.restore(t)
	d.expect(t, ok, 1, &command.ReloadEvent{Hash: d.model.cold[1].hash, Offset: uint32(len(d.model.cold[1].inState))})
	d.restore(t)
}

// directedBallotForWheelchairs enters with more companions than a wheelchair space can have.
func directedBallotForWheelchairs(t *dice) {
	d := newDriver(t, fsm.Config{})
	in := func(ms int64) eventspec.LocalTime { return eventspec.LocalTime{UnixMs: transcriptStart + ms} }
	spec := eventspec.Spec{Name: "gala", Currency: "eur", Tiers: []eventspec.Tier{{Name: "std"}},
		Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 3}},
		Phases: []eventspec.Phase{{Name: "ballot", Opens: in(-1000), Ballot: eventspec.BallotRules{Closes: in(1000)}},
			{Name: "late", Opens: in(3000)}}}
	addWheelchairSpaces(t, &spec)
	d.expect(t, holdfast.OK, 1, &command.PutEvent{Spec: spec})
	d.expect(t, holdfast.CompanionAlone, 1, &command.EnterBallot{Buyer: people[0], Person: []byte("address"),
		Wish:  holdfast.BallotWish{Count: 5, Wheelchairs: 1},
		Entry: holdfast.NewBallotEntryID(1, time.UnixMilli(transcriptStart), [6]byte{1})})
}

// directedBallotMigration cancels a festival after its ballot, and migrates it to the other shard with its record and its emails.
func directedBallotMigration(t *dice) {
	d := newDriver(t, fsm.Config{})
	const ok = holdfast.OK
	in := func(ms int64) eventspec.LocalTime { return eventspec.LocalTime{UnixMs: transcriptStart + ms} }
	spec := drawFestival(t)
	spec.HoldRules = eventspec.HoldRules{}
	spec.PaymentRules = eventspec.PaymentRules{}
	spec.Queue.Enabled = true
	spec.Phases = []eventspec.Phase{{Name: "ballot", Opens: in(-1000), Ballot: eventspec.BallotRules{Closes: in(1000)}},
		{Name: "late", Opens: in(3000), WaitingRoom: true, JoinLeadMs: 1000}}
	for tier := range spec.Tiers {
		spec.Tiers[tier].PriceMinor = 0
		spec.Tiers[tier].Range = eventspec.PriceRange{}
	}
	d.expect(t, ok, 1, &command.PutEvent{Spec: spec})
	e := d.events[0]
	d.enterEveryone(t, holdfast.BallotWish{Count: 4})
	t.wallMs = in(1500).UnixMs
	d.idle(t, 1)
	d.expect(t, ok, 1, &command.DrawBallot{Secret: holdfast.QueueSecret{1}, OrdersPerMinute: 2})
	d.idle(t, 1)
	won := d.offersOn(e)[0].ID
	d.expect(t, ok, 1, &command.Sell{Hold: won, SaleKind: holdfast.SoldWithoutCharge, Amount: e.money(0)})
	d.expect(t, ok, 1, &command.SetSale{State: holdfast.SalePaused})
	d.expect(t, holdfast.EventNotMigratable, 1, &command.MigrateEvent{Step: command.MigrationExport, MigrationNumber: 1, To: 4})

	// The refund of a returned ticket, after the commands of the log entry, gives its days' places back.
	t.wallMs = in(2500).UnixMs
	d.expect(t, ok, 1, &command.OpenQueue{Secret: holdfast.QueueSecret{1}})
	d.expect(t, ok, 1, &command.ReturnTicket{Order: won.Order(), Ticket: 1})
	d.expect(t, ok, 1, &command.CancelEvent{Confirm: true})
	d.idle(t, 1)
	d.expect(t, holdfast.EventNotMigratable, 1, &command.MigrateEvent{Step: command.MigrationExport, MigrationNumber: 1, To: 4})
	// The losers' addresses wait for their emails.
	d.completeEffects(t, func(x holdfast.Effect) bool { return x.Reason == holdfast.NotificationBallotLost })
	d.idle(t, 1)

	for steps := 0; e.shard == d.shards[0].model; steps++ {
		must(t, "the migration has ended", steps < 100, true)
		d.continueMigration(t, e)
	}
	d.restore(t)
}

// enterEveryone enters all people in the ballot of the first event.
func (d *driver) enterEveryone(t *dice, wish holdfast.BallotWish) {
	for i, buyer := range people {
		d.expect(t, holdfast.OK, 1, &command.EnterBallot{Buyer: buyer, Wish: wish, Person: []byte("address"),
			Entry: holdfast.NewBallotEntryID(1, time.UnixMilli(transcriptStart), [6]byte{byte(i)})})
	}
}

// directedFullBallot has one entrant more than a ballot takes.
func directedFullBallot(t *dice) {
	const entriesMax = 3
	limits := fsm.DefaultLimits()
	limits.BallotEntriesMax = entriesMax
	d := newDriver(t, fsm.Config{Limits: limits})
	in := func(ms int64) eventspec.LocalTime { return eventspec.LocalTime{UnixMs: transcriptStart + ms} }
	d.expect(t, holdfast.OK, 1, &command.PutEvent{Spec: eventspec.Spec{Name: "gala", Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "std"}},
		Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 3}},
		Phases: []eventspec.Phase{{Name: "ballot", Opens: in(-1000), Ballot: eventspec.BallotRules{Closes: in(1000)}},
			{Name: "late", Opens: in(3000)}}}})
	for i := range byte(entriesMax + 1) {
		want := holdfast.OK
		if i == entriesMax {
			want = holdfast.BallotFull
		}
		d.expect(t, want, 1, &command.EnterBallot{Buyer: holdfast.BuyerID{1, i}, Person: []byte("address"),
			Wish:  holdfast.BallotWish{Count: 1},
			Entry: holdfast.NewBallotEntryID(1, time.UnixMilli(transcriptStart), [6]byte{1, i})})
	}
}
