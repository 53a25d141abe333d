package fsm

import (
	"cmp"
	"crypto/sha256"
	"encoding"
	"hash"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file does the work that follows a ballot's close: the seal, the draw, and later the offers of returned seats, the emails to
// those without seats, and the erasure. After the commands of a log entry, one ballot of the shard gets one step of a few
// milliseconds. All progress is in the state, so a new leader continues where the old one stopped.
//
// The seal and the draw are urgent: the leader writes one log entry after the other until they are done. The rest goes at the pace
// of the hold clock's ticks.

// The budget of a step, and what its parts cost, in the unit of seating.StepsMax.
const (
	ballotStepsMax       = 2 * seating.StepsMax
	entrySteps           = 64  // to read or hash an entry
	lookupSteps          = 8   // to find a buyer or a code on one date
	seatingPlanUnitSteps = 16  // to copy and describe a seat
	holdSteps            = 512 // to make a hold, or an effect
)

const (
	// backgroundGapMs is the least time between two steps of a ballot that are not urgent.
	backgroundGapMs = 50
	// lostEmailsMax is how many emails to entrants without seats an event has in the outbox, so that they delay no receipts.
	lostEmailsMax = 256
)

// listBallots computes Machine.ballots.
func (m *Machine) listBallots() {
	m.ballots = nil
	for e := range m.state.eachEvent {
		for _, b := range e.ballots {
			if !b.isFinished() {
				m.ballots = append(m.ballots, b)
			}
		}
	}
}

// isFinished reports whether the ballot has ended, and all its addresses are erased.
func (b *ballot) isFinished() bool { return b.ended && b.next.erase == b.entries.Last() }

func (b *ballot) isUrgent() bool {
	return b.state == holdfast.BallotClosed || b.state == holdfast.BallotDrawing
}

// hasUrgentBallot reports whether the leader should write the next log entry at once.
func (m *Machine) hasUrgentBallot() bool {
	return !m.state.pausedAfterRestore && slices.ContainsFunc(m.ballots, (*ballot).isUrgent)
}

// hasWork reports whether a step would get a ballot of m.ballots further.
func (m *Machine) hasWork(b *ballot) bool {
	return !m.state.pausedAfterRestore && (b.isUrgent() || m.mayErase(b) || b.isOffering() || m.mayEmailLosers(b) || b.isReminding())
}

// mayErase reports whether the ballot has ended, and no email needs its addresses any more.
func (m *Machine) mayErase(b *ballot) bool {
	return b.ended && int(b.next.mail) == b.emailsEnd() && m.event(b.host).lostEmailCount == 0
}

// continueBallots gives a step to the ballot with work that has waited longest for one.
func (m *Machine) continueBallots() {
	var b *ballot
	for _, other := range m.ballots {
		isDue := other.isUrgent() || other.steppedAt+clockFromMs(backgroundGapMs) <= m.state.clock
		if isDue && m.hasWork(other) && (b == nil || other.steppedAt < b.steppedAt) {
			b = other
		}
	}
	if b == nil {
		return
	}
	b.steppedAt = m.state.clock
	switch {
	case m.mayErase(b):
		m.eraseEntrants(b)
	case b.state == holdfast.BallotClosed:
		m.continueSeal(b)
	case b.state == holdfast.BallotDrawing:
		m.continueDraw(b)
	default:
		m.continueOffers(b, m.state.limits.BallotStepsMax)
		m.emailLosers(b)
		m.continueReminders(b)
	}
}

// closeBallot takes no more entries, and begins the record with the given dates.
func (m *Machine) closeBallot(b *ballot, dates []*event) {
	for _, date := range dates {
		b.sealedDates = append(b.sealedDates, date.id)
	}
	if !dates[0].spec.Queue.Unweighted {
		b.crowds = b.entries.findCrowds(dates)
	}
	abandoned := 0
	for _, earlier := range m.state.ballotsOfShow(dates[0]) {
		if earlier.abandonedMs != 0 {
			abandoned++
		}
	}
	b.avoidsOrphans = m.state.clusterVersion >= 2
	b.head = [][]byte{ballotLine(dates[0].spec, &b.key, abandoned)}
	digest := sha256.New()
	digest.Write(b.head[0])
	b.saveHash(digest)
	m.setBallotState(b, holdfast.BallotClosed)
}

func (b *ballot) saveHash(digest hash.Hash) {
	var err error
	b.hashState, err = digest.(encoding.BinaryMarshaler).MarshalBinary()
	invariant.Require(err == nil, "the state of a hash cannot be saved: %v", err)
}

// resumeHash returns the hash of the record's lines so far. It fails only for a damaged snapshot.
func (b *ballot) resumeHash() (hash.Hash, error) {
	digest := sha256.New()
	return digest, digest.(encoding.BinaryUnmarshaler).UnmarshalBinary(b.hashState)
}

// continueSeal writes the next seating plans and entries into the record. After the last, it publishes the digest.
func (m *Machine) continueSeal(b *ballot) {
	digest, err := b.resumeHash()
	invariant.Require(err == nil, "the hash of a ballot's record cannot be resumed: %v", err)
	dates := m.sealedEvents(b)
	for i, date := range dates {
		dates[i] = date.inPhaseAt(b.lastEntryMs()) // if the seal is late, a date can be in its next phase
	}
	steps := 0
	for len(b.seatingPlans) < len(dates) && steps < m.state.limits.BallotStepsMax {
		date := dates[len(b.seatingPlans)]
		seatingPlan := &event{spec: date.spec, termsVersion: date.termsVersion}
		seatingPlan.units = date.units.Sealed(date.spec.EndedTiers(b.lastEntryMs()))
		seatingPlan.prepareSeatingPlan(date.id, b)
		line := dateLine(seatingPlan)
		digest.Write(line)
		b.seatingPlans = append(b.seatingPlans, seatingPlan)
		b.head = append(b.head, line)
		steps += seatingPlanUnitSteps * seatingPlan.units.Len()
	}
	lines := newEntryLines(b)
	banSteps := m.banSteps(dates[0])
	hasPlans := len(b.seatingPlans) == len(dates)
	for hasPlans && b.next.seal < b.entries.Last() && steps < m.state.limits.BallotStepsMax {
		b.next.seal++
		steps += entrySteps
		if slot := b.next.seal; b.entries.Has(slot) {
			m.sealEntry(b, dates, slot)
			digest.Write(lines.entry(slot))
			steps += entrySteps + 3*lookupSteps*len(dates) + banSteps
		}
	}
	if len(b.seatingPlans) < len(dates) || b.next.seal < b.entries.Last() {
		b.saveHash(digest)
		return
	}
	b.sealedMs = m.state.wallMs
	b.crowds.seal(b.seatingPlans)
	digest.Write(b.sealLine())
	digest.Sum(b.digest[:0])
	b.hashState = nil
	m.setBallotState(b, holdfast.BallotSealed)
}

// banSteps returns what isBanned costs for one entry of the event's show.
func (m *Machine) banSteps(e *event) int {
	if !m.state.hasDecisions(e) {
		return 0
	}
	return holdfast.GroupKindCount * lookupSteps * (1 + len(e.otherDates))
}

// lastEntryMs returns the last instant at which the ballot took entries. Its prices and allocations are those of that instant.
func (b *ballot) lastEntryMs() int64 { return b.key.ClosesMs - 1 }

func (m *Machine) sealedEvents(b *ballot) (dates []*event) {
	for _, id := range b.sealedDates {
		dates = append(dates, m.event(id))
	}
	return dates
}

// inPhaseAt returns the event with the rules of the phase that it had at a time. The result must not be changed or kept.
func (e *event) inPhaseAt(ms int64) *event {
	phase := e.spec.PhaseAt(ms)
	hasSameAllocations := slices.Equal(e.spec.AllocationsAt(ms), e.units.SoldAs())
	if phase == e.phaseIndex && hasSameAllocations {
		return e
	}
	then := *e
	then.phaseIndex = phase
	then.termsVersion = 0 // these terms are not the present ones
	then.setRules()
	return &then
}

// prepareSeatingPlan derives the fields that a search for seats needs, for a sealed copy of an event.
func (e *event) prepareSeatingPlan(id holdfast.EventID, b *ballot) {
	atMs := b.lastEntryMs()
	e.id = id
	e.sealedAtMs = atMs
	e.phaseIndex = e.spec.PhaseAt(atMs)
	e.setRules()
	e.hasBallotPhase = false  // the copy itself is not sealed off
	e.rules.SeatsPerBuyer = 0 // see ballotEntry.Excluded
	e.rules.NoOrphans = e.rules.NoOrphans || b.avoidsOrphans
	e.units.SetSpec(e.spec, e.spec.AllocationsAt(atMs))
}

// sealEntry gives an entry its place in the record, and fixes all else on which its seats depend.
func (m *Machine) sealEntry(b *ballot, dates []*event, slot ballotEntrySlot) {
	b.order.Grow(b.order.Len() + 1)
	*b.order.Edit(uint32(b.order.Len() - 1)) = slot
	data := b.entries.data(slot)
	wish := &data.wish
	entry := b.entries.Edit(slot)
	outcome := m.gateAtClose(dates, gateRequest{buyer: entry.Buyer, traits: *entry.Traits.all(), isOfEntry: true,
		tickets: wish.ticketCount()})
	entry.Excluded = outcome != holdfast.OK
	switch outcome {
	case holdfast.BuyerBanned:
		entry.Banned = true
		b.banned++
	case holdfast.OK:
		entry.Crowd = b.crowds.add(entry.Traits[holdfast.Network], wish, b.sealedDates)
	}
	b.countWaiting(slot, +1)
	if wish.code == (holdfast.AccessCode{}) && b.key.Audience == eventspec.ForEveryone {
		return
	}
	for i, date := range dates {
		code, mayBuy := m.entryAccess(date, wish.code)
		terms := entryTerms{mayBuy: mayBuy, usesCode: code != 0}
		if code != 0 {
			terms.pool = m.allocationFor(b.seatingPlans[i], holdfast.Public, code)
			terms.allocation = m.state.accessCodes.At(code).Allocation
			terms.priceType = m.state.accessCodes.At(code).PriceType
		}
		wish.terms = append(wish.terms, terms)
	}
	b.entries.setData(slot, wish, data.person)
}

// gateAtClose returns OK if an entrant could win on each of the dates. A ban comes before other refusals. Bans and a person's
// tickets count across the show, so only the date with the lowest limit is asked about them.
func (m *Machine) gateAtClose(dates []*event, r gateRequest) holdfast.Outcome {
	strictest := slices.MinFunc(dates, func(a, b *event) int { return cmp.Compare(a.remainingLimit(0), b.remainingLimit(0)) })
	outcome := m.askAhead(strictest, pathBallotWin, ruleBan|rulePersonLimit, r)
	for i := 0; i < len(dates) && outcome == holdfast.OK; i++ {
		outcome = m.askAhead(dates[i], pathBallotWin, ruleOneHold, r)
	}
	return outcome
}

// continueDraw gives the next positions to entries, and to each the best seats of the sealed seating plans that fit its wish.
func (m *Machine) continueDraw(b *ballot) {
	search := entrySearch{machine: m, ballot: b}
	dates := m.sealedEvents(b)
	for i, date := range dates {
		search.addDate(date, b.seatingPlans[i])
	}
	seed := b.seed()
	count := uint32(b.order.Len())
	for b.next.draw < count && search.steps < m.state.limits.BallotStepsMax {
		search.steps += entrySteps
		if !b.shuffleStep(&seed) {
			continue
		}
		index := b.next.draw
		slot := *b.order.At(index)
		b.entries.Edit(slot).Position = index + 1
		if m.state.restoreEpoch != 0 {
			m.creditRecoveredOrder(b, slot, dates...)
			search.steps += lookupSteps * len(dates)
		}
		if !b.entries.At(slot).Excluded {
			search.award(index)
		}
		b.next.draw++
	}
	if b.next.draw < count {
		return
	}
	b.seatingPlans = nil
	b.decidedMs = m.state.wallMs
	m.setBallotState(b, holdfast.BallotDecided)
	m.advanceBallots(m.event(b.host))
}

// mayEmailLosers reports whether entries without seats are still to be told so, and the outbox has room for their emails.
func (m *Machine) mayEmailLosers(b *ballot) bool {
	return int(b.next.mail) < b.emailsEnd() && m.event(b.host).lostEmailCount < m.state.limits.LostEmailsMax
}

// emailsEnd returns where ballotCursors.email ends, or 0 while the ballot has no result. An abandoned ballot has no order, so its
// emails go by slot.
func (b *ballot) emailsEnd() int {
	switch b.state {
	case holdfast.BallotDecided:
		return b.order.Len()
	case holdfast.BallotAbandoned:
		return int(b.entries.Last())
	}
	return 0
}

// countLostEmail keeps event.lostEmailCount up to date.
func (m *Machine) countLostEmail(effect *effectRecord, change int) {
	if effect.Reason == holdfast.NotificationBallotLost && effect.State != holdfast.EffectDeadLettered {
		m.state.events[effect.Event].lostEmailCount += change
	}
}

// emailLosers tells the next entries that are still waiting that they have won no seats.
func (m *Machine) emailLosers(b *ballot) {
	for steps := 0; m.mayEmailLosers(b) && steps < m.state.limits.BallotStepsMax; steps += entrySteps {
		slot := ballotEntrySlot(b.next.mail + 1) // see emailsEnd
		if b.state == holdfast.BallotDecided {
			slot = *b.order.At(b.next.mail)
		}
		b.next.mail++
		if b.entries.Has(slot) && b.entries.At(slot).State == entryWaiting {
			m.emailLoser(b, slot)
		}
	}
}

func (m *Machine) emailLoser(b *ballot, slot ballotEntrySlot) {
	m.addEffect(effectRecord{Kind: holdfast.EffectReceipt, Reason: holdfast.NotificationBallotLost,
		Subject: aboutBallotEntry(b.entries.At(slot)), Event: m.event(b.host).index, State: holdfast.EffectPending})
}

// isReminding reports whether a pass of RemindWinners is under way.
func (b *ballot) isReminding() bool {
	return b.remindedMs != 0 && !b.ended && int(b.next.remind) < b.order.Len()
}

// continueReminders emails the next entrants whose seats are held and not paid, at the pace of the offers' emails.
func (m *Machine) continueReminders(b *ballot) {
	for steps := 0; b.isReminding() && steps < m.state.limits.BallotStepsMax; b.next.remind++ {
		steps += entrySteps
		if entry := b.entries.At(*b.order.At(b.next.remind)); m.unpaidOfferOf(entry) != 0 {
			m.addEffect(effectRecord{Kind: holdfast.EffectReceipt, Reason: holdfast.NotificationBallotReminder,
				Subject: aboutBallotEntry(entry),
				Event:   m.event(b.host).index, NotBefore: b.takeEmailTime(m.state.clock), State: holdfast.EffectPending})
			steps += holdSteps
		}
	}
}

// eraseEntrants deletes the next addresses of a ballot that has ended. Frontends then destroy their keys.
func (m *Machine) eraseEntrants(b *ballot) {
	for steps := 0; !b.isFinished() && steps < m.state.limits.BallotStepsMax; steps += 2 * entrySteps {
		b.next.erase++
		if b.entries.Has(b.next.erase) {
			b.erasePerson(b.next.erase)
		}
	}
	if b.isFinished() {
		m.listBallots()
	}
}
