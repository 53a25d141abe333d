package fsm

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file applies a new description to an existing event. planUpdate decides everything and changes nothing, so the
// command PutEvent and the read query.Plan cannot disagree. docs/reference/rules.md has the rules.

// An update is what applying a description would do. Only next is valid if it is refused.
type update struct {
	next    eventspec.Spec
	same    bool // next is the current description
	refusal *explanation
	impacts []view.Impact

	renamed        *eventspec.Spec // the current description, with the names that next gives to its parts
	fromScratch    bool            // the event is unused, so its seats are numbered anew
	renumbering    *eventspec.Renumbering
	removal        seating.Removal
	keptOff        keptOffPlan
	planBlocks     planBlocks
	renumberCodes  func() // nil if the event has no access codes
	revokedCodes   int
	addedCodeTerms int
	reshapedSeats  int // see eventspec.Spec.ReshapedSeats
}

// updateEvent executes PutEvent for an event that exists.
func (m *Machine) updateEvent(e *event, c *command.PutEvent) holdfast.Outcome {
	u := m.planUpdate(e, &c.Spec)
	outcome := m.checkUpdates(e, c, []*command.PutEvent{c}, []*update{u})
	if outcome == holdfast.OK && !u.same {
		m.applyUpdate(e, u)
	}
	return outcome
}

// checkUpdates returns OK if the planned updates may all be applied. c is the command that asks for them, and e its event.
func (m *Machine) checkUpdates(e *event, c command.Command, puts []*command.PutEvent, updates []*update) holdfast.Outcome {
	reshapedSeats := 0
	for i, u := range updates {
		reshapedSeats += u.reshapedSeats
		switch {
		case u.same:
		case puts[i].ExpectedVersion != m.event(puts[i].Event).version:
			return holdfast.EventChanged
		case u.refusal != nil:
			return e.refuse(c, u.refusal)
		case reshapedSeats > reshapedSeatsOfShowMax:
			return e.refuse(c, conflict("sections", "this removes or reshapes more than %d seats across all dates: "+
				"keep them and block them", reshapedSeatsOfShowMax))
		}
	}
	if !m.state.accessCodes.HasRoomFor(addedCodeTerms(updates)) {
		return e.refuse(c, noRoomForCodes())
	}
	for i, u := range updates { // last, so that nobody confirms what is then refused
		if !u.same && len(u.impacts) > 0 && !puts[i].Confirm {
			return e.refuse(c, needsConfirmation(u.impacts))
		}
	}
	return holdfast.OK
}

// reshapedSeatsOfShowMax is eventspec.ReshapedSeatsMax for all dates of one command.
const reshapedSeatsOfShowMax = 4 * eventspec.ReshapedSeatsMax

func addedCodeTerms(updates []*update) (count int) {
	for _, u := range updates {
		count += u.addedCodeTerms
	}
	return count
}

func noRoomForCodes() *explanation {
	return conflict("codes", "the shard has no room for the changed terms of the event's access codes")
}

// Plan says what applying a valid description to an event would do. It returns false if the shard does not have the
// event, or if it is deleted.
func (m *Machine) Plan(id holdfast.EventID, written *eventspec.Spec) (view.Plan, bool) {
	if e := m.liveEvent(id); e != nil {
		return m.planEvent(e, written), true
	}
	return view.Plan{}, false
}

func (m *Machine) planEvent(e *event, written *eventspec.Spec) view.Plan {
	u := m.planUpdate(e, written)
	p := view.Plan{Current: m.eventView(e), Next: u.next}
	if r := u.refusal; r != nil {
		p.Refusal = &holdfast.Refusal{Op: "plan event", Outcome: r.outcome, Version: e.version, Field: r.Field,
			Reason: r.Reason, Unavailable: r.Seats}
		return p
	}
	p.Impacts = u.impacts
	p.RevokedCodes = u.revokedCodes
	p.LostBlocks = u.removal.LostBlocks
	p.StayAllocated = u.keptOff.stayAllocated
	p.Unallocated = len(u.keptOff.toBlock)
	if !u.fromScratch && !u.same {
		p.Reallocated = e.units.Layout(e.spec).Reallocated(&u.next, e.units.IsTaken)
	}
	return p
}

// planUpdate works out what applying the organizer's valid description would do.
func (m *Machine) planUpdate(e *event, written *eventspec.Spec) *update {
	u := &update{next: written.WithIDs(m.storedInShow(e.spec.ShowKey(), e.spec))}
	u.refusal = m.mergeDescription(e, u)
	if u.refusal != nil {
		return u
	}
	same := u.next
	same.TimeZone.Release = e.spec.TimeZone.Release
	u.same = isSameDescription(same, *e.spec)
	if u.same {
		u.next = same
		return u
	}
	for _, check := range []func(*event, *update) *explanation{
		m.checkSeasonUpdate, m.checkDetails, m.planSeats, m.checkDays, m.checkRoomForAllocations, m.checkLocked, m.checkBallots,
		m.checkLetterheads, m.planCodes, m.planMarkedBlocks,
	} {
		u.refusal = check(e, u)
		if u.refusal != nil {
			return u
		}
	}
	u.impacts = m.state.impactsOf(e, &u.next)
	return u
}

// isSameDescription looks at the seating plan last, because encoding a stadium takes a hundred times as long as the rest.
func isSameDescription(a, b eventspec.Spec) bool {
	withoutSeatingPlan := func(s eventspec.Spec) eventspec.Spec {
		s.Sections = nil
		return s
	}
	return a.Parts() == b.Parts() && eventspec.Equal(withoutSeatingPlan(a), withoutSeatingPlan(b)) && eventspec.Equal(a, b)
}

// mergeDescription turns u.next from the description as it was written into the one that the event would store.
func (m *Machine) mergeDescription(e *event, u *update) *explanation {
	old := e.spec
	next := &u.next
	*next = next.AsNew()
	next.Status = old.Status
	next.Postponed = old.Postponed
	if old.IsSeason() && next.IsSeason() { // see followGames
		next.Details.Doors = old.Details.Doors
		next.Details.Starts = old.Details.Starts
		next.Details.Ends = old.Details.Ends
	}
	m.keepPastTimes(e, next)
	switch {
	case next.Name != old.Name:
		return conflict("name", "the name is fixed")
	case next.Organization != old.Organization:
		return conflict("organization", "the event cannot leave the organization that created it")
	case next.ShowName() != old.ShowName():
		return conflict("show", "the event stays a date of the show %q", old.ShowName())
	case !next.IsAsWritten():
		return notAsWritten()
	}
	u.fromScratch = m.isUnused(e) && len(old.RemovedUnits()) == 0
	m.followRenames(old, next, u.fromScratch)
	u.renamed = old.WithNamesOf(next)
	if !u.fromScratch {
		u.reshapedSeats = next.ReshapedSeats(u.renamed)
		if u.reshapedSeats > eventspec.ReshapedSeatsMax {
			return conflict("sections", "this removes or reshapes %d seats of an event in use, at most %d: "+
				"keep them and block them, or create another event", u.reshapedSeats, eventspec.ReshapedSeatsMax)
		}
		*next = next.MergedInto(u.renamed)
		next.FollowDays(old)
		next.RemovedQuestions = old.QuestionsRemovedBy(next)
	}
	if r := refusalOf(holdfast.EventConflict, next.CheckStructure()); r != nil {
		return r
	}
	if m.state.clusterVersion >= 2 {
		if r := e.placeStanding(u); r != nil {
			return r
		}
	}
	u.keptOff = e.keepAllocated(u)
	if u.keptOff.stayAllocated > 0 {
		return refusalOf(holdfast.EventConflict, next.CheckStructure())
	}
	return nil
}

// followRenames completes the ids of the entrances in next, and those of an unused event's days.
func (m *Machine) followRenames(old, next *eventspec.Spec, isUnused bool) {
	if m.state.clusterVersion < 2 {
		next.DropDayIDs()
		return
	}
	next.FollowEntrances(old)
	if isUnused {
		next.FollowDraftDays(old)
	}
}

// keepPastTimes keeps the relative times of next that buyers or a draw rely on: see eventspec.Spec.KeepPastTimes.
func (m *Machine) keepPastTimes(e *event, next *eventspec.Spec) {
	if e.spec.Status == eventspec.StatusDraft {
		return
	}
	committed := -1
	if m.state.roomOf(e).queue != nil {
		committed = e.phaseIndex
	}
	nowMs := m.state.wallMs
	if m.state.isSealed(e) { // its prices and allocations must stay until the draw
		nowMs = eventspec.InstantMsMax
	}
	next.KeepPastTimes(e.spec, nowMs, committed)
}

func notAsWritten() *explanation {
	return conflict("removed", "only the shard marks parts as removed: leave them out of the description")
}

// refusalOf converts an error of package eventspec. It returns nil if err is nil.
func refusalOf(outcome holdfast.Outcome, err error) *explanation {
	if invalid, ok := errors.AsType[*holdfast.Error](err); ok {
		return newRefusal(outcome, invalid.Field, "%s", invalid.Message)
	} else if err != nil {
		return newRefusal(outcome, "event", "%v", err)
	}
	return nil
}

// isUnused reports whether nothing refers to the event's seats, apart from blocks and access codes.
func (m *Machine) isUnused(e *event) bool {
	return e.saleState == holdfast.SaleDraft && e.queue == nil && len(e.waitlist) == 0 && !e.hasBuyers() &&
		!m.hasPayments(e) && !m.usesBallot(e) && !m.isImporting(e) && !m.state.seasonHasBuyers(e)
}

// checkDetails refuses to remove what buyers need to know, and to change the date without a postponement.
func (m *Machine) checkDetails(e *event, u *update) *explanation {
	if e.spec.Status == eventspec.StatusPublished || e.saleState != holdfast.SaleDraft {
		for _, field := range u.next.MissingFields() {
			if !slices.Contains(e.spec.MissingFields(), field) {
				return conflict(field, "the event is published, and buyers need to know this: keep it")
			}
		}
	}
	switch {
	case !timeChanges(e.spec.Details.Starts, u.next.Details.Starts):
		return nil
	case u.next.Details.Starts.AnnouncesTimeOf(e.spec.Details.Starts):
		return nil
	case e.spec.KeepsADay(&u.next) && u.next.Details.Starts.UnixMs != e.spec.Postponed.FromMs:
		return nil // a festival gains or loses a day, or hours
	case e.spec.Postponed.FromMs != 0:
		return conflict("starts", "the event was postponed: keep its new date, also in its file, or postpone it again")
	case len(e.orders) > 0, e.spec.Status != eventspec.StatusDraft && m.state.hasSeasonOrders(e):
		return conflict("starts", "buyers have tickets for another date: postpone the event, which notifies them")
	}
	return nil
}

// planSeats finds the seats that the update removes or brings back, and refuses if buyers have any that would change.
func (m *Machine) planSeats(e *event, u *update) *explanation {
	layout := e.units.Layout(e.spec).WithNames(u.renamed)
	if !u.fromScratch {
		if field, reason, seats := layout.Conflict(&u.next, e.units.IsTaken); field != "" {
			return conflict(field, "%s", reason).naming(seats)
		}
	}
	u.renumbering = layout.Renumber(&u.next, u.fromScratch)
	if u.fromScratch {
		u.removal = e.units.PlanRenumbering(u.renumbering)
	} else {
		u.removal = e.units.PlanRemoval(e.spec, &u.next)
		if len(u.removal.Taken) > 0 {
			return conflict("sections", "buyers have seats that this change removes: "+
				"reseat or refund them first, or keep these seats").naming(u.removal.Taken)
		}
	}
	if len(u.keptOff.allocated)+len(e.KeptOff.RemovedBlocks)+len(u.removal.LostBlocks) > m.state.limits.KeptOffMax {
		return conflict("sections", "the event can remember only %d seats that are kept off sale: "+
			"unblock the seats before you remove them", m.state.limits.KeptOffMax)
	}
	return nil
}

// checkDays refuses to give a day more tickets than its capacity.
func (m *Machine) checkDays(e *event, u *update) *explanation {
	limits := u.next.DayLimits()
	used := limits.Used(e.units.Stock())
	twice := m.ticketsCountedTwice(e, &limits)
	for day, capacity := range limits.Capacity {
		if used[day]-twice[day] > int(capacity) {
			return conflict(fmt.Sprintf("days[%d].capacity", day), "buyers have %d tickets for %s, so its capacity cannot be lower",
				used[day], u.next.Days[day].Name)
		}
	}
	return nil
}

// checkLocked refuses to change settings on which a draw or a payment depends.
func (m *Machine) checkLocked(e *event, u *update) *explanation {
	_, queue := u.next.RulesIn(e.phaseIndex)
	old := &e.spec.PaymentRules
	next := &u.next.PaymentRules
	if r := checkVoucherUpdate(e, &u.next); r != nil {
		return r
	}
	isInQueue := e.queue != nil || m.state.roomOf(e) != e && e.spec.Status != eventspec.StatusDraft
	switch {
	case isInQueue && !queue.SameDrawSettings(&e.queueSpec):
		return conflict("queue", "the draw depends on it, and the queue has published its commitment: "+
			"keep its times and rules")
	case next.Mode != old.Mode && (m.hasPayments(e) || next.Enabled() != old.Enabled() && len(e.orders) > 0):
		return conflict("checkout.mode", "buyers have paid or are paying")
	case next.Account != old.Account && m.hasPayments(e):
		return conflict("checkout.account", "buyers have paid to %q or are paying", old.Account)
	}
	return nil
}

// planCodes prepares the event's access codes for the update. Only a draft may lose codes.
func (m *Machine) planCodes(e *event, u *update) *explanation {
	if m.state.accessCodes.Len(e.index) == 0 {
		return nil
	}
	commit, lost, added := m.state.accessCodes.Renumber(e.index, u.renumbering)
	switch {
	case lost.Codes > 0 && e.spec.Status != eventspec.StatusDraft && u.next.Status != eventspec.StatusDeleted:
		return conflict(lost.Field, "there are access codes for %q: revoke them first, or keep it", lost.Name)
	case !m.state.accessCodes.HasRoomFor(added):
		return noRoomForCodes()
	}
	u.addedCodeTerms = added
	u.renumberCodes = commit
	u.revokedCodes = lost.Codes
	return nil
}

// applyUpdate carries out an update that was not refused.
func (m *Machine) applyUpdate(e *event, u *update) {
	e.KeptOff.Allocated = u.keptOff.allocated
	e.rememberBlocks(u.removal.LostBlocks)
	e.renameRemovedBlocks(u.renamed)
	if u.fromScratch {
		e.units = seating.Inventory{}
	}
	if u.fromScratch && e.season != nil {
		e.season.pools = nil // until settleSeasons has found them again
	}
	if u.renumberCodes != nil {
		u.renumberCodes()
	}
	e.rememberLosses(&u.next)
	m.announceBankDetails(e, &u.next)
	m.setSpec(e, new(u.next)) // a copy, so that the event does not keep u and the old spec in memory
	for _, unit := range u.removal.Block {
		m.transitionUnit(e, unit, holdfast.Available, holdfast.Blocked, 0)
	}
	for _, unit := range u.removal.Unblock {
		m.transitionUnit(e, unit, holdfast.Blocked, holdfast.Available, 0)
	}
	m.blockKeptOff(e, u.renamed, u.keptOff.toBlock)
	m.applyPlanBlocks(e, u.planBlocks)
	m.notifyOf(e, u.impacts)
	e.revision++ // the gap makes watchers read all seats again
	m.announce(e)
}

// needsConfirmation returns the refusal of a command that has these impacts, at least one, and no confirmation.
func needsConfirmation(impacts []view.Impact) *explanation {
	more := ""
	if len(impacts) > 1 {
		more = fmt.Sprintf(" (and %d more)", len(impacts)-1)
	}
	return newRefusal(holdfast.ConfirmationRequired, impacts[0].Field,
		"this change needs a confirmation, because people have tickets: %s%s", impacts[0].Text, more)
}
