package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/accesscode"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file finds seats for a ballot's entries, as for any wish, and holds them like an emailed offer of the waitlist. The first
// allocation searches the sealed seating plans. Afterwards, seats that become available start a pass through the entries that still wait.

// An entrySearch looks for the seats of entries, within one step.
type entrySearch struct {
	machine *Machine
	ballot  *ballot
	dates   []searchedDate
	steps   int // used so far

	// Scratch memory, reused for each entry.
	entrySteps int // that the current entry's searches have taken
	selections []command.SeatSelection
	wish       command.Wish
}

type searchedDate struct {
	event       *event
	seatingPlan *event // the sealed copy, or else event itself
	sections    []holdfast.SectionIndex
	// wasPublic is set in a later phase. It says for each allocation whether the ballot sold its seats.
	wasPublic []bool
}

// sectionNumbers has the number that each of ballot.sections has in a spec, or AnySection if the spec lacks it.
type sectionNumbers struct {
	spec    *eventspec.Spec
	numbers []holdfast.SectionIndex
}

func (s *entrySearch) addDate(e, seatingPlan *event) *searchedDate {
	b := s.ballot
	known := b.sectionsOf[e.id]
	if known == nil || known.spec != seatingPlan.spec {
		known = &sectionNumbers{spec: seatingPlan.spec}
		if b.sectionsOf == nil {
			b.sectionsOf = map[holdfast.EventID]*sectionNumbers{}
		}
		b.sectionsOf[e.id] = known
	}
	for _, name := range b.sections[len(known.numbers):] {
		known.numbers = append(known.numbers, findSection(seatingPlan.spec, name))
	}
	s.dates = append(s.dates, searchedDate{event: e, seatingPlan: seatingPlan, sections: known.numbers})
	return &s.dates[len(s.dates)-1]
}

// firstDate calls fits with the index in s.dates of each date of a wish, in order of preference. It returns the first that fits,
// or nil. All searches of one entry share one seating.StepsMax.
func (s *entrySearch) firstDate(w *entryWish, fits func(i int) bool) (found *searchedDate) {
	s.entrySteps = 0
	for _, id := range w.dates {
		i := slices.IndexFunc(s.dates, func(d searchedDate) bool { return d.event.id == id })
		if found == nil && i >= 0 && fits(i) {
			found = &s.dates[i]
		}
	}
	for i := 0; found == nil && w.orAnyDate && i < len(s.dates); i++ {
		if !slices.Contains(w.dates, s.dates[i].event.id) && fits(i) {
			found = &s.dates[i]
		}
	}
	s.steps += s.entrySteps + len(s.dates)
	return found
}

// plan returns OK if a date has seats for a wish. If so, they are in Machine.plan.
func (s *entrySearch) plan(
	path gatePath, d *searchedDate, entry *ballotEntry, w *entryWish, code accesscode.Slot,
) holdfast.Outcome {
	requested := holdfast.Public
	if w.wheelchairs > 0 {
		requested = d.seatingPlan.spec.Accessible.Allocation
	}
	if !s.selectOn(d, w) || !d.seatingPlan.validSelections(requested, s.selections) {
		return holdfast.SelectionInvalid
	}
	r := gateRequest{rules: rulesOfPath[path] & searchRules, buyer: entry.Buyer, countsFor: entry.Traits[holdfast.Network],
		inBallot: true, ballotDemand: s.ballot.waitingOutsideCrowds * int(d.seatingPlan.rules.SeatsPerHold)}
	if entry.Crowd != 0 { // the others have too few entries to reach a share
		r.rules |= rulesOfPath[path] & networkRules
	}
	p := s.machine.beginPlan(d.seatingPlan, r, 0, requested)
	p.code = code
	p.steps = s.entrySteps
	outcome := s.machine.planSelections(d.seatingPlan, s.selections)
	s.entrySteps = p.steps
	return outcome
}

// selectOn writes a wish into s.selections, with the numbers of a date. It returns false if the date has none of its sections.
func (s *entrySearch) selectOn(d *searchedDate, w *entryWish) bool {
	s.selections = s.selections[:0]
	for _, kind := range w.tickets {
		s.selections = append(s.selections,
			command.SeatSelection{Kind: command.SelectGeneral, Section: d.sections[kind.section], Count: kind.count})
	}
	if len(w.tickets) > 0 {
		return true
	}
	s.wish = command.Wish{Sections: s.wish.Sections[:0], PriceMaxMinor: w.priceMaxMinor, Wheelchairs: w.wheelchairs}
	for _, section := range w.sections {
		if number := d.sections[section]; number != holdfast.AnySection {
			s.wish.Sections = append(s.wish.Sections, number)
		}
	}
	if w.orAnywhere || len(w.sections) == 0 {
		s.wish.Sections = append(s.wish.Sections, holdfast.AnySection)
	}
	s.selections = append(s.selections,
		command.SeatSelection{Kind: command.SelectWish, Count: w.count, Adjacent: !w.allowSplit, Wish: &s.wish})
	return len(s.wish.Sections) > 0
}

// award gives the entry at an index of ballot.order its seats of the first allocation, if there are any. The result depends on
// nothing but the record. Only whether the seats are then offered depends on what has happened since the close.
func (s *entrySearch) award(index uint32) {
	m := s.machine
	b := s.ballot
	slot := *b.order.At(index)
	entry := *b.entries.At(slot)
	w := b.entries.wish(slot)
	d := s.firstDate(w, func(i int) bool {
		code := accesscode.Slot(0)
		if len(w.terms) > 0 && !w.terms[i].mayBuy || !b.mayWin(entry.Crowd, i, w.ticketCount()) {
			return false
		} else if len(w.terms) > 0 && w.terms[i].usesCode {
			code = m.state.accessCodes.Find(s.dates[i].event.index, w.code)
		}
		return s.plan(pathBallotWin, &s.dates[i], &entry, w, code) == holdfast.OK
	})
	if d == nil {
		return
	}
	b.winners++
	for _, unit := range m.plan.units {
		d.seatingPlan.units.Award(unit)
		b.awards.Grow(b.awards.Len() + 1)
		seat := b.awards.Edit(uint32(b.awards.Len() - 1))
		*seat = awardedSeat{index, d.event.id, unit}
		b.countAward(seat)
	}
	if entry.State == entryWaiting && m.mayOffer(pathBallotWin, d.event, &entry) && m.planStillHolds(d.event) {
		m.repriceForGames(d.event)
		hold := m.state.holds.Edit(s.offer(d.event, slot, entryWon))
		hold.TermsVersion = min(hold.TermsVersion, d.seatingPlan.termsVersion)
	}
}

// planStillHolds reports whether m.plan, which was made in an event's sealed seating plan, can be carried out in the event.
func (m *Machine) planStillHolds(e *event) bool {
	p := &m.plan
	if p.code != 0 {
		if code := m.codeOfShow(e, p.code); code.UsedUp() {
			return false
		}
	}
	isTaken := func(u holdfast.SeatIndex) bool { return e.units.State(u) != holdfast.Available }
	return !slices.ContainsFunc(p.units, isTaken) && e.units.CheckDays(p.units, nil) == holdfast.OK
}

// mayOffer reports whether the buyer of an entry may now have the tickets that a search has written into Machine.plan. The
// search has judged the seats and the size of the order.
func (m *Machine) mayOffer(path gatePath, e *event, entry *ballotEntry) bool {
	state, queued := m.queueStateOf(m.findBuyer(e, entry.Buyer))
	request := gateRequest{rules: rulesOfPath[path] &^ ruleOrderLimit, buyer: entry.Buyer, traits: *entry.Traits.all(), isOfEntry: true,
		tickets: m.plan.tickets, wereSetAside: true}
	return !m.isIDInUse(entry.ID.BallotOffer(e.id)) && !(queued && isFinal(state)) && m.askGate(e, request) == holdfast.OK
}

// unpaidOfferOf returns the slot of the hold that an entry was offered, or 0 if it has none, or that has ended or is sold.
func (m *Machine) unpaidOfferOf(entry *ballotEntry) holdSlot {
	if !entry.hasOffer() {
		return 0
	}
	hold := m.findHold(entry.ID.BallotOffer(entry.Date))
	if hold == 0 || m.state.holds.At(hold).State == holdfast.HoldSold {
		return 0
	}
	return hold
}

// takeEmailTime returns when the ballot's next paced email may leave.
func (b *ballot) takeEmailTime(now holdfast.Clock) holdfast.Clock {
	at := max(b.nextEmailAt, now)
	b.nextEmailAt = at + b.emailGap
	return at
}

// offer holds the seats of Machine.plan for an entry, and returns the hold's slot. The email waits for its turn, so that the
// checkouts do not all reach the payment provider at once, and the time to pay begins with it.
func (s *entrySearch) offer(e *event, slot ballotEntrySlot, state entryState) holdSlot {
	m := s.machine
	b := s.ballot
	b.setState(slot, state)
	entry := b.entries.Edit(slot)
	entry.Date = e.id
	b.offers++
	emailAt := b.takeEmailTime(m.state.clock)
	m.addEffect(effectRecord{Kind: holdfast.EffectReceipt, Reason: holdfast.NotificationBallotOffer,
		Subject: aboutBallotEntry(entry),
		Event:   m.event(b.host).index, NotBefore: emailAt, BlocksSeats: true, State: holdfast.EffectPending})

	buyer := m.findBuyer(e, entry.Buyer)
	if buyer == 0 {
		buyer = m.addBuyer(e, entry.Buyer)
	}
	rules := &e.spec.Phases[e.spec.PhaseOfBallot(&b.key)].Ballot
	s.steps += 2 * holdSteps
	return m.addOfferedHold(e, entry.ID.BallotOffer(e.id), buyer, m.offerDeadline(e, emailAt, rules.PayWithin()))
}

// takeBackBallotOffers lets the entries with an unpaid offer for a date wait again at their positions, because the date is being
// cancelled. It leaves their holds to the caller.
func (m *Machine) takeBackBallotOffers(e *event) {
	for _, b := range m.state.ballotsOfShow(e) {
		offersLeft := b.offers
		for index := uint32(0); !b.ended && offersLeft > 0 && index < b.next.draw; index++ {
			entry := b.entries.At(*b.order.At(index))
			if !entry.hasOffer() {
				continue
			}
			offersLeft--
			if entry.Date == e.id && m.unpaidOfferOf(entry) != 0 {
				m.waitAgain(b, index)
			}
		}
	}
}

// waitAgain takes back the offer of the entry at an index of ballot.order, and tells its entrant.
func (m *Machine) waitAgain(b *ballot, index uint32) {
	slot := *b.order.At(index)
	b.setState(slot, entryWaiting)
	b.offers--
	b.next.firstWaiting = min(b.next.firstWaiting, index)
	b.restartPass()
	switch {
	case len(b.entries.data(slot).person) == 0:
		m.withdrawEntry(b, slot)
	case index < b.next.mail: // otherwise emailLosers has yet to come to it
		m.emailLoser(b, slot)
	}
}

// entryAccess returns the slot of the access code that an entry uses on a date now, or 0, and whether it may buy there.
func (m *Machine) entryAccess(e *event, code holdfast.AccessCode) (slot accesscode.Slot, mayBuy bool) {
	slot, outcome := m.checkAccess(e, holdfast.Public, code, 0)
	if outcome != holdfast.OK || slot != 0 && len(m.state.accessCodes.At(slot).Seats) > 0 {
		return 0, e.audience == eventspec.ForEveryone
	}
	return slot, true
}

// isOffering reports whether a pass through the waiting entries is under way.
func (b *ballot) isOffering() bool {
	return b.state == holdfast.BallotDecided && !b.ended && int(b.next.offer) < b.order.Len()
}

// getsSeatsOf reports whether a decided ballot's entries are offered an event's available seats now: in the ballot's own phase, and in
// later ones for everyone that are no ballots.
func (b *ballot) getsSeatsOf(e *event) bool {
	phase := e.spec.PhaseOfBallot(&b.key)
	if phase < 0 || b.state != holdfast.BallotDecided || b.ended || e.saleState != holdfast.SaleOpen {
		return false
	}
	return e.phaseIndex == phase || e.phaseIndex > phase && !e.inBallotPhase && e.audience == eventspec.ForEveryone
}

// restartBallotOffers begins the passes of the event's ballots anew, because it may have seats for an entry that they have passed.
// unit is that whose change is the reason, or NoSeat.
func (m *Machine) restartBallotOffers(e *event, unit holdfast.SeatIndex) {
	for _, b := range m.state.ballotsOfShow(e) {
		if !b.getsSeatsOf(e) || b.next.offer == b.next.firstWaiting {
			continue
		}
		date := searchedDate{event: e, wasPublic: b.publicIfOver(e)}
		if unit == NoSeat || !e.units.IsAddOn(unit) && !date.isKeptForLaterPhase(unit) {
			b.restartPass()
		}
	}
}

func (b *ballot) restartPass() {
	b.next.offer = b.next.firstWaiting
	b.passedOver = false
	b.repeatsPass = false
}

// lookAgain begins another pass if the latest has passed over an entry. A pass that is under way ends first: otherwise steady
// sales would keep it from the last entries.
func (b *ballot) lookAgain() {
	switch {
	case !b.passedOver:
	case b.isOffering():
		b.repeatsPass = true
	default:
		b.restartPass()
	}
}

// offerToBallotsAgain is the part of offerAgain for the event's ballots.
func (m *Machine) offerToBallotsAgain(e *event) {
	for _, b := range m.state.ballotsOfShow(e) {
		if b.passedOver && b.getsSeatsOf(e) {
			b.lookAgain()
			m.queueOffers(e)
		}
	}
}

// publicIfOver returns searchedDate.wasPublic for an event.
func (b *ballot) publicIfOver(e *event) []bool {
	if e.inBallotPhase {
		return nil
	}
	return publicAllocationsAt(e.spec, b.lastEntryMs())
}

// offerToBallots lets the first waiting entries have an event's available seats before anyone else can take them. It reports whether
// a pass goes on, for which the ordinary waitlist must wait.
func (m *Machine) offerToBallots(e *event) (goesOn bool) {
	for _, b := range m.state.ballotsOfShow(e) {
		if !goesOn && b.isOffering() && b.getsSeatsOf(e) {
			if m.searches.withheld(e) == 0 {
				m.searches.add(e, m.continueOffers(b, seating.StepsMax/4))
			}
			goesOn = b.isOffering()
		}
	}
	return goesOn
}

// continueOffers offers available seats to the next waiting entries, until it has used a budget. It returns the steps that it took.
func (m *Machine) continueOffers(b *ballot, budget int) int {
	if !b.isOffering() {
		return 0
	}
	search := entrySearch{machine: m, ballot: b}
	dates := m.state.datesInBallot(m.event(b.host), &b.key)
	for _, date := range dates {
		if b.getsSeatsOf(date) && date.units.Total()[holdfast.Available] > 0 {
			search.addDate(date, date).wasPublic = b.publicIfOver(date)
		}
	}
	if len(search.dates) == 0 {
		b.next.offer = uint32(b.order.Len())
	}
	for ; b.isOffering() && search.steps < budget; b.next.offer++ {
		slot := *b.order.At(b.next.offer)
		search.steps += entrySteps
		if b.entries.At(slot).State == entryWaiting {
			search.offerAvailableSeats(slot)
		}
		if b.next.offer == b.next.firstWaiting && b.entries.At(slot).State != entryWaiting {
			b.next.firstWaiting++
		}
	}
	if !b.isOffering() && b.repeatsPass {
		b.restartPass()
	}
	for _, date := range dates {
		if !b.isOffering() && len(date.waitlist) > 0 {
			m.queueOffers(date)
		}
	}
	return search.steps
}

// publicAllocationsAt says for each allocation whether its seats are on public sale at a time.
func publicAllocationsAt(spec *eventspec.Spec, ms int64) []bool {
	isPublic := make([]bool, 1+len(spec.Allocations))
	isPublic[holdfast.Public] = true
	for a, soldAs := range spec.AllocationsAt(ms) {
		isPublic[a] = soldAs == holdfast.Public
	}
	return isPublic
}

// offerAvailableSeats offers a waiting entry the best seats that fit its wish now, if there are any.
func (s *entrySearch) offerAvailableSeats(slot ballotEntrySlot) {
	m := s.machine
	entry := *s.ballot.entries.At(slot)
	w := s.ballot.entries.wish(slot)
	found := s.firstDate(w, func(i int) bool {
		d := &s.dates[i]
		code, mayBuy := m.entryAccess(d.event, w.code)
		if !mayBuy {
			return false
		}
		outcome := s.plan(pathBallotOffer, d, &entry, w, code)
		if outcome == holdfast.OK && slices.ContainsFunc(m.plan.units, d.isKeptForLaterPhase) {
			return false
		}
		isOffered := outcome == holdfast.OK && m.mayOffer(pathBallotOffer, d.event, &entry)
		if !isOffered && m.state.clusterVersion >= 2 && m.isRefusedForNow(d.event, &entry, outcome) {
			s.ballot.passedOver = true
		}
		return isOffered
	})
	if found != nil {
		s.offer(found.event, slot, entryOffered)
	}
}

// isRefusedForNow reports whether a sale could end the reason why an entry gets no offer after a search with this outcome.
func (m *Machine) isRefusedForNow(e *event, entry *ballotEntry, outcome holdfast.Outcome) bool {
	if outcome == holdfast.OK {
		return m.hasOpenHold(e, m.findBuyer(e, entry.Buyer))
	}
	return outcome == holdfast.NetworkAtLimit && m.mayOffer(pathBallotOffer, e, entry)
}

// isKeptForLaterPhase reports whether a seat has gone on public sale only after the ballot.
func (d *searchedDate) isKeptForLaterPhase(u holdfast.SeatIndex) bool {
	units := &d.event.units
	return d.wasPublic != nil && units.Allocation(u) == holdfast.Public && !d.wasPublic[units.SpecAllocation(u)]
}
