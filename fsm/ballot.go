package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file has a ballot's state and its commands. A ballot is a waitlist that fills before the sale, and that a draw puts in
// order: see docs/concepts/fairness.md.
//
//	ballot_entries.go   the table of entries
//	ballot_steps.go     the work that follows the close, a little in each log entry
//	ballot_weights.go   the bounded weight of a network with many entries
//	ballot_offers.go    finding seats for an entry, and offering them
//	ballot_record.go    the lines of the public record
//	ballot_view.go      the answers to reads
//
// The dates of a show share a ballot if their phases have the same eventspec.BallotKey. It exists from its first entry on, and
// the date that got this entry stores it.

func init() {
	handle((*Machine).enterBallot, nil)
	handle((*Machine).leaveBallot, nil)
	handle((*Machine).remindWinners, nil)
	handle((*Machine).drawBallot, nil)
}

// A ballot is a lottery for the seats of one or more dates, with its entries, its draw and its offers. It has all its
// records in itself, so that the million entries of one event are not copied when another leaves memory.
//
// Its public record never changes after the seal, and awards no seat twice. A StateView shares its slices, so only
// append to them or replace them.
type ballot struct {
	key      eventspec.BallotKey
	state    holdfast.BallotState // never BallotUpcoming
	ended    bool                 // no entry can get seats any more
	sections []string             // the names that entries use
	entries  ballotEntries

	// From the close on.
	sealedDates []holdfast.EventID
	// seatingPlans has a copy of each of the sealedDates, as far as they are sealed, until the ballot is decided. The first allocation
	// searches these, so that a seat that becomes available meanwhile cannot change it.
	seatingPlans []*event
	head         [][]byte // the record's lines before the entries
	hashState    []byte   // while it is BallotClosed: SHA-256 after the lines so far
	// order has the slots of the entries: as in the record, and then by position, as far as the draw has come.
	order    container.Array[ballotEntrySlot]
	sealedMs int64 // wall clock; 0 while there is no record
	digest   draw.Hash
	crowds   ballotCrowds
	banned   uint32 // entries that the record excludes because of a ban
	// avoidsOrphans says that the record has no_orphans for every date. It is false after a close at cluster version 1.
	avoidsOrphans bool
	abandonedMs   int64 // wall clock; 0 unless it was abandoned after its seal

	// From the draw on.
	round              holdfast.BeaconRound // zero without a beacon
	secret             holdfast.QueueSecret // zero with one
	drawnMs, decidedMs int64
	awards             container.Array[awardedSeat] // by position
	winners            uint32                       // entries with awards
	offers             uint32                       // entries that were offered seats
	withdrawn          uint32                       // entries that were withdrawn after the close, without an offer
	emailGap           holdfast.Clock               // between the emails of two offers
	nextEmailAt        holdfast.Clock
	remindedMs         int64 // wall clock of the latest RemindWinners; 0: none

	// passedOver says that the latest pass through the waiting entries has denied one available seats for a reason that can
	// end without any seat coming back: the limit of its network, or another hold of its entrant.
	passedOver  bool
	repeatsPass bool // such a reason may have ended during the pass that is under way

	next      ballotCursors
	steppedAt holdfast.Clock // when it had its latest step

	ballotDerived
	ballotScratch
}

type ballotScratch struct {
	sectionsOf map[holdfast.EventID]*sectionNumbers // a cache; a StateView must not use it
}

// ballotCursors say where each pass through a ballot's entries goes on. They count from 0.
type ballotCursors struct {
	seal, erase       ballotEntrySlot // slots that are done
	draw, offer, mail uint32          // indexes in ballot.order; but see ballot.emailsEnd
	remind            uint32          // an index in ballot.order, once ballot.remindedMs is set
	// deferred counts the entries that the shuffle has moved to the end of ballot.order.
	deferred uint32
	// firstWaiting is an index in ballot.order before which no entry waits. A search for returned seats begins there.
	firstWaiting uint32
}

// awardedSeat is one seat of the first allocation.
type awardedSeat struct {
	Index uint32 // in ballot.order
	Date  holdfast.EventID
	Seat  holdfast.SeatIndex
}

// ballotsPerEventMax allows for abandoned ballots, whose phases were moved.
const ballotsPerEventMax = 2 * eventspec.PhasesMax

// freezeBallots returns read-only copies that later changes do not affect.
func freezeBallots(ballots []*ballot, pin *container.Pin) (frozen []*ballot) {
	for _, b := range ballots {
		c := *b
		c.entries = b.entries.freeze(pin)
		c.order = container.FreezeArray(&b.order, pin)
		c.awards = container.FreezeArray(&b.awards, pin)
		c.crowds.crowds = slices.Clone(b.crowds.crowds)
		c.crowds.dates = slices.Clone(b.crowds.dates)
		c.seatingPlans = nil
		for _, seatingPlan := range b.seatingPlans {
			c.seatingPlans = append(c.seatingPlans, &event{spec: seatingPlan.spec, termsVersion: seatingPlan.termsVersion, units: seatingPlan.units.Freeze(pin)})
		}
		frozen = append(frozen, &c)
	}
	return frozen
}

// ballotsOfShow returns the ballots that the event and its other dates store.
func (s *state) ballotsOfShow(e *event) []*ballot {
	ballots := e.ballots
	for _, index := range e.otherDates {
		if more := s.events[index].ballots; len(more) > 0 {
			ballots = slices.Concat(ballots, more)
		}
	}
	return ballots
}

// ballotOf returns the ballot of one of the event's phases, or nil if that has no entries.
func (s *state) ballotOf(e *event, phase int) *ballot {
	if phase < 0 || phase >= len(e.spec.Phases) || !e.spec.Phases[phase].IsBallot() {
		return nil
	}
	return findBallot(s.ballotsOfShow(e), e.spec.Phases[phase].BallotKey())
}

func findBallot(ballots []*ballot, key eventspec.BallotKey) *ballot {
	if i := slices.IndexFunc(ballots, func(b *ballot) bool { return b.key == key }); i >= 0 {
		return ballots[i]
	}
	return nil
}

// takesPartIn reports whether the event is published, and has a phase with the key.
func (e *event) takesPartIn(key *eventspec.BallotKey) bool {
	return e.spec.Status != eventspec.StatusDraft && e.spec.PhaseOfBallot(key) >= 0
}

// datesInBallot returns those dates of the event's show that take part in a ballot, by rising id.
func (s *state) datesInBallot(e *event, key *eventspec.BallotKey) []*event {
	dates := slices.DeleteFunc(s.showOf(e), func(date *event) bool { return !date.takesPartIn(key) })
	slices.SortFunc(dates, func(a, b *event) int { return int(a.id) - int(b.id) })
	return dates
}

// isSealing reports whether the ballot is between its close and its result.
func (b *ballot) isSealing() bool {
	return b.state >= holdfast.BallotClosed && b.state <= holdfast.BallotDrawing
}

// isSealed reports whether a ballot needs the event's available seats and its codes to stay as they are.
func (s *state) isSealed(e *event) bool {
	return e.hasBallotPhase && slices.ContainsFunc(s.ballotsOfShow(e), func(b *ballot) bool {
		return b.isSealing() && slices.Contains(b.sealedDates, e.id)
	})
}

// enterBallot adds a buyer's entry, or replaces its wish and its code.
func (m *Machine) enterBallot(c *command.EnterBallot) holdfast.Outcome {
	if other, _ := m.findBallotEntry(c.Entry); other != nil || !c.Entry.IsZero() && c.Entry.Event() != c.Event {
		return holdfast.CommandReused
	}
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	switch sale := m.askAhead(e, pathBallotOffer, saleRules, gateRequest{}); {
	case sale != holdfast.OK:
		return sale
	case !e.inBallotPhase || m.state.wallMs >= e.currentPhase().Ballot.Closes.UnixMs:
		return holdfast.BallotNotOpen
	}
	b := m.state.ballotOf(e, e.phaseIndex)
	isNew := b == nil
	if isNew {
		b = newBallot(e.id, e.currentPhase().BallotKey(), m.hashSeed)
	}
	slot := b.entries.findBuyer(c.Buyer)
	if b.state != holdfast.BallotOpen || slot == 0 && c.Entry.IsZero() {
		return holdfast.BallotNotOpen
	}
	if outcome := m.checkEntry(e, b, slot, c); outcome != holdfast.OK {
		return outcome
	}

	if isNew {
		e.ballots = append(slices.Clip(e.ballots), b)
		m.listBallots()
	}
	wish := b.storeWish(e, c)
	if slot != 0 {
		b.entries.setWish(slot, &wish)
		return holdfast.OK
	}
	b.entries.add(ballotEntry{Buyer: c.Buyer, ID: c.Entry, Email: emailPrefix(c.EmailHash[:]), Traits: entryTraitsOf(&c.Traits)},
		&wish, c.Person)
	return holdfast.OK
}

func newBallot(host holdfast.EventID, key eventspec.BallotKey, hashSeed uint64) *ballot {
	b := &ballot{key: key, state: holdfast.BallotOpen}
	b.host = host
	b.entries.hashSeed = hashSeed
	return b
}

// checkEntry returns OK if the buyer could hold such a wish in this phase, were the seats available. slot is their entry, or 0.
func (m *Machine) checkEntry(e *event, b *ballot, slot ballotEntrySlot, c *command.EnterBallot) holdfast.Outcome {
	if outcome := m.checkEntryCode(e, b, slot, c.Code); outcome != holdfast.OK {
		return outcome
	}
	w := &c.Wish
	count := uint32(w.TicketCount())
	isFull := slot == 0 && b.entries.Len() >= m.state.limits.BallotEntriesMax ||
		len(b.sections)+b.newSections(w) > m.state.limits.BallotSectionsMax ||
		b.entries.Len() == 0 && len(e.ballots) >= ballotsPerEventMax
	switch limits := m.askAhead(e, pathBallotWin, countRules, gateRequest{buyer: c.Buyer, tickets: count}); {
	case !m.isPossibleWish(e, b, w):
		return holdfast.SelectionInvalid
	case limits != holdfast.OK:
		return limits
	case isFull:
		return holdfast.BallotFull
	case int(w.Wheelchairs) > e.spacesPerOrder():
		return holdfast.WheelchairLimit
	case w.Wheelchairs > 0 && !w.AllowSplit && int(w.Count) > int(w.Wheelchairs)*(1+eventspec.CompanionsPerSpaceMax):
		return holdfast.CompanionAlone
	}
	traits := entryTraitsOf(&c.Traits)
	if slot != 0 {
		traits = b.entries.At(slot).Traits
	}
	outcome := m.askAhead(e, pathBallotWin, traitRules, gateRequest{traits: *traits.all(), isOfEntry: true, tickets: count})
	if outcome != holdfast.BuyerBanned && slot == 0 && b.entries.findMailbox(traits[holdfast.Mailbox]) != 0 {
		return holdfast.MailboxHasEntry
	}
	return outcome
}

// checkEntryCode returns OK if the phase's audience includes the buyer. As in a waiting room, a code gives as many entries as it
// has uses left.
func (m *Machine) checkEntryCode(e *event, b *ballot, slot ballotEntrySlot, code holdfast.AccessCode) holdfast.Outcome {
	codeSlot, outcome := m.checkAccess(e, holdfast.Public, code, 0)
	if outcome != holdfast.OK || codeSlot == 0 {
		return outcome
	}
	found := m.codeOfShow(e, codeSlot)
	others := b.entries.byCode[code]
	if slot != 0 && b.entries.wish(slot).code == code {
		others--
	}
	switch {
	case len(found.Seats) > 0:
		return holdfast.CodeInvalid
	case found.UsesMax != 0 && found.Uses+others >= found.UsesMax:
		return holdfast.CodeUsedUp
	}
	return holdfast.OK
}

// isPossibleWish reports whether the wish's dates take part in the ballot, and some date has each thing that it names.
func (m *Machine) isPossibleWish(e *event, b *ballot, w *holdfast.BallotWish) bool {
	var dates []*event
	for _, id := range w.Dates {
		date := m.event(id)
		if date == nil || date != e && !slices.Contains(e.otherDates, date.index) || !date.takesPartIn(&b.key) ||
			date.saleState == holdfast.SaleClosed {
			return false
		}
		dates = append(dates, date)
	}
	if w.OrAnyDate {
		dates = m.state.datesInBallot(e, &b.key)
	} else if len(dates) == 0 {
		dates = []*event{e}
	}
	hasSection := func(name string, onlyStanding bool) bool {
		return slices.ContainsFunc(dates, func(date *event) bool {
			s := findSection(date.spec, name)
			return s != holdfast.AnySection && (!onlyStanding || date.spec.Sections[s].General())
		})
	}
	hasSpaces := func(date *event) bool { return date.spec.Accessible.Allocation != holdfast.Public }
	return (w.Wheelchairs == 0 || slices.ContainsFunc(dates, hasSpaces)) &&
		!slices.ContainsFunc(w.Sections, func(name string) bool { return !hasSection(name, false) }) &&
		!slices.ContainsFunc(w.Tickets, func(t holdfast.BallotTickets) bool { return !hasSection(t.Section, true) })
}

// findSection returns the section with tickets that has this name, or else AnySection.
func findSection(spec *eventspec.Spec, name string) holdfast.SectionIndex {
	for i := range spec.Sections {
		if s := holdfast.SectionIndex(i); spec.Sections[i].Name == name && !spec.IsAddOn(s) {
			return s
		}
	}
	return holdfast.AnySection
}

// leaveBallot withdraws a buyer's entry.
func (m *Machine) leaveBallot(c *command.LeaveBallot) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}

	if b := m.state.ballotOf(e, e.spec.BallotPhaseAt(m.state.wallMs)); b != nil {
		m.withdrawEntry(b, b.entries.findBuyer(c.Buyer))
	}
	return holdfast.OK
}

// withdrawEntry deletes an entry. After the close it deletes only its personal data, because the record has the rest. It does
// nothing if slot is 0.
func (m *Machine) withdrawEntry(b *ballot, slot ballotEntrySlot) {
	switch {
	case slot == 0:
	case b.state != holdfast.BallotOpen:
		b.erasePerson(slot)
		if b.entries.At(slot).State == entryWaiting {
			b.setState(slot, entryWithdrawn)
			b.withdrawn++
			b.lookAgain() // fewer others wait
		}
	case b.entries.Len() > 1:
		b.entries.remove(slot)
	default: // the organizer may change the phase again
		host := m.event(b.host)
		host.ballots = slices.DeleteFunc(slices.Clone(host.ballots), func(other *ballot) bool { return other == b })
		m.listBallots()
	}
}

// erasePerson deletes an entry's address, and its code unless the first allocation still needs that.
func (b *ballot) erasePerson(slot ballotEntrySlot) {
	wish := b.entries.wish(slot)
	if !b.isSealing() || b.key.Audience == eventspec.ForAddresses {
		wish.code = holdfast.AccessCode{}
	}
	b.entries.setData(slot, wish, nil)
	b.entries.Edit(slot).Email = emailPrefix{}
	b.entries.eraseTraits(slot)
}

// findBallotEntry returns the ballot and the slot of the entry with an id; nil if there is none.
func (m *Machine) findBallotEntry(id holdfast.HoldID) (*ballot, ballotEntrySlot) {
	if e := m.event(id.Event()); e != nil && id.IsBallotEntry() {
		for _, b := range m.state.ballotsOfShow(e) {
			if slot := b.entries.findID(id); slot != 0 {
				return b, slot
			}
		}
	}
	return nil, 0
}

// isOfferToAnotherEntrant reports whether a hold of the event is a ballot's offer to someone other than this entrant.
func (m *Machine) isOfferToAnotherEntrant(e *event, hold holdfast.HoldID, entrant holdfast.BuyerID) bool {
	entry := m.entryOfOffer(e, hold)
	return entry != nil && entry.Buyer != entrant
}

// entryOfOffer returns the entry to which a ballot has offered a hold of the event, or nil.
func (m *Machine) entryOfOffer(e *event, hold holdfast.HoldID) *ballotEntry {
	if !hold.IsEmailedOffer() {
		return nil
	}
	for _, b := range m.state.ballotsOfShow(e) {
		for _, date := range m.state.showOf(e) { // the id of an entry names the date on which it was made
			slot := b.entries.findID(hold.BallotEntry(date.id))
			if slot != 0 && b.entries.At(slot).Date == e.id {
				return b.entries.At(slot)
			}
		}
	}
	return nil
}

// remindWinners begins a pass that emails the entrants whose seats are held and not paid.
func (m *Machine) remindWinners(c *command.RemindWinners) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	b := m.state.ballotOf(e, e.spec.BallotPhaseAt(m.state.wallMs))
	if b == nil || b.state != holdfast.BallotDecided || b.ended {
		return holdfast.BallotNotOpen
	}
	if b.remindedMs == 0 || m.state.wallMs-b.remindedMs >= holdfast.BallotReminderGap.Milliseconds() {
		b.remindedMs = m.state.wallMs
		b.next.remind = 0
	}
	return holdfast.OK
}

// emailsPerMinuteDefault is half of what an ordinary Stripe account takes.
const emailsPerMinuteDefault = 600

// drawBallot fixes the seed of a sealed ballot. The following steps shuffle its entries, and give them seats. A paused
// sale does not hold it up: the organizer could read the beacon meanwhile, and abandon a draw that they dislike.
func (m *Machine) drawBallot(c *command.DrawBallot) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	b := m.state.ballotOf(e, e.phaseIndex)
	switch {
	case b != nil && b.drawnMs != 0:
		return holdfast.OK
	case b != nil && m.state.pausedAfterRestore:
		return holdfast.EventPaused
	case b == nil || b.state != holdfast.BallotSealed:
		return holdfast.BallotNotOpen
	case b.roundNumber() == 0 && m.state.wallMs < b.drawAtMs():
		return holdfast.BeaconPending
	case c.Beacon.Round != b.roundNumber(), b.roundNumber() == 0 && !c.Beacon.IsZero(),
		b.roundNumber() != 0 && !draw.ValidRound(&b.key.Beacon, &c.Beacon):
		return holdfast.BeaconInvalid
	}

	b.round = c.Beacon
	b.secret = c.Secret
	b.drawnMs = m.state.wallMs
	emailsPerMinute := uint32(emailsPerMinuteDefault)
	if c.OrdersPerMinute > 0 {
		emailsPerMinute = max(c.OrdersPerMinute/2, 1) // the other half is for other sales, and for retries
	}
	b.emailGap = clockFromMs(60_000) / holdfast.Clock(emailsPerMinute)
	m.setBallotState(b, holdfast.BallotDrawing)
	return holdfast.OK
}

// roundNumber returns which round of its beacon a sealed ballot needs, or 0 if it has no beacon.
func (b *ballot) roundNumber() uint64 {
	return draw.RoundFor(&b.key.Beacon, b.sealedMs+int64(b.key.DrawDelayMs))
}

// drawAtMs returns the wall-clock time from which a sealed ballot can be drawn.
func (b *ballot) drawAtMs() int64 {
	if round := b.roundNumber(); round != 0 {
		return b.key.Beacon.RoundTimeMs(round)
	}
	return b.sealedMs + int64(b.key.DrawDelayMs)
}

// seed returns the seed of a ballot whose draw has begun.
func (b *ballot) seed() draw.Hash {
	round := &b.round
	if round.IsZero() {
		round = nil
	}
	return draw.Seed(b.secret, b.digest, uint32(b.order.Len()), round)
}

// advanceBallots closes, abandons or ends the ballots of the event's show, if their time or the state of its dates says so.
func (m *Machine) advanceBallots(e *event) {
	if !e.hasBallotPhase {
		return
	}
	for _, b := range m.state.ballotsOfShow(e) {
		if b.ended {
			continue
		}
		dates := slices.DeleteFunc(m.state.datesInBallot(e, &b.key), func(date *event) bool {
			return date.saleState == holdfast.SaleClosed
		})
		isInPhase := func(date *event) bool { return date.spec.PhaseAt(m.state.wallMs) == date.spec.PhaseOfBallot(&b.key) }
		switch {
		case b.state < holdfast.BallotDrawing && !slices.ContainsFunc(dates, isInPhase):
			b.ended = true
			b.seatingPlans = nil
			b.hashState = nil
			if b.sealedMs != 0 {
				b.abandonedMs = m.state.wallMs
			}
			m.setBallotState(b, holdfast.BallotAbandoned)
		case b.state == holdfast.BallotOpen && m.state.wallMs >= b.key.ClosesMs:
			m.closeBallot(b, dates)
		case b.state == holdfast.BallotDecided && len(dates) == 0:
			b.ended = true
		}
	}
}

// setBallotState changes the state, and tells the watchers of the ballot's dates.
func (m *Machine) setBallotState(b *ballot, to holdfast.BallotState) {
	b.state = to
	b.entries.byCode = nil
	b.entries.byNetwork = nil
	for _, date := range m.state.datesInBallot(m.event(b.host), &b.key) {
		m.publishEventChange(date)
	}
}

// checkBallots refuses an update that would change what entrants were told, or a sealed seating plan.
func (m *Machine) checkBallots(e *event, u *update) *explanation {
	old := e.spec
	next := &u.next
	for _, b := range m.state.ballotsOfShow(e) {
		if !e.takesPartIn(&b.key) || b.state == holdfast.BallotAbandoned {
			continue
		}
		if next.PhaseOfBallot(&b.key) < 0 {
			return conflict("phases", "people have entered the ballot of %q: its opening, closing and draw times and its audience cannot change",
				old.Phases[old.PhaseOfBallot(&b.key)].Name)
		}
		for i := range old.Sections {
			name := old.Sections[i].Name
			isRenamed := i >= len(next.Sections) || next.Sections[i].Name != name
			if _, isWished := b.sectionByName[name]; isWished && isRenamed && !b.ended {
				return conflict("sections", "entries of the ballot ask for %q: keep its name", name)
			}
		}
	}
	if m.state.isSealed(e) && !eventspec.Equal(sealedParts(old), sealedParts(next)) {
		return seatingPlanSealed("sections")
	}
	return nil
}

// sealedParts returns a spec with only the parts to which a sealed seating plan's seats and codes refer. The times of its days are not
// among them, because a postponement moves those.
func sealedParts(s *eventspec.Spec) eventspec.Spec {
	parts := eventspec.Spec{Sections: s.Sections, Removed: s.Removed, Allocations: s.Allocations, Accessible: s.Accessible,
		Tiers: s.Tiers, Prices: s.Prices, Currency: s.Currency}
	for _, day := range s.Days {
		parts.Days = append(parts.Days, eventspec.Day{Capacity: day.Capacity})
	}
	for i := range s.Phases {
		parts.Phases = append(parts.Phases, eventspec.Phase{ID: s.Phases[i].ID, Name: s.Phases[i].Name})
	}
	return parts
}

func seatingPlanSealed(field string) *explanation {
	return conflict(field, "the ballot has closed, and is not drawn yet: change seats, prices and phases after its result")
}

// usesBallot reports whether the event takes part in a ballot that has entries.
func (m *Machine) usesBallot(e *event) bool {
	return slices.ContainsFunc(m.state.ballotsOfShow(e), func(b *ballot) bool { return e.takesPartIn(&b.key) })
}

// hasBusyBallot reports whether the event stores a ballot that still has work to do, or is too large for an export.
func (m *Machine) hasBusyBallot(e *event) bool {
	return slices.ContainsFunc(e.ballots, func(b *ballot) bool {
		return !b.isFinished() || b.entries.Len() > m.state.limits.MigrationRecordsMax
	})
}
