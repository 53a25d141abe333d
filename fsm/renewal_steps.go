package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file does the work of a renewal that is too long for one log entry: the emails, the reminders, and the release of the seats
// that are left. After the commands of an entry, one renewal of the shard gets a step.

const (
	// renewalStepRights is how many rights a step visits. A season's seat can be in 128 games.
	renewalStepRights = 256
	// renewalEmailsMax is how many due emails of its event make a renewal wait, so that they delay no receipts.
	renewalEmailsMax = 256
)

// listRenewals computes Machine.renewals.
func (m *Machine) listRenewals() {
	m.renewals = nil
	for e := range m.state.eachEvent {
		if e.renewal != nil && e.renewal.State != holdfast.RenewalEnded {
			m.renewals = append(m.renewals, e.index)
		}
	}
}

// awaitsDraw reports whether the wishes are sealed, and need their randomness. r may be nil.
func (r *renewal) awaitsDraw() bool {
	return r != nil && r.State == holdfast.RenewalSealed && r.Ballot != nil
}

// nextScheduledMs returns when advanceRenewal has something to do, or 0. r may be nil.
func (r *renewal) nextScheduledMs() int64 {
	switch {
	case r.awaitsDraw():
		return r.Ballot.DrawMs + wishDrawLateMsMax
	case !r.isOpen():
		return 0
	case r.RemindMs != 0:
		return r.RemindMs
	}
	return r.DeadlineMs
}

// advanceRenewal begins the reminder or closes the renewal when that is due. Call updateNextScheduled afterwards.
func (m *Machine) advanceRenewal(e *event) {
	switch r := e.renewal; {
	case r == nil || r.State >= holdfast.RenewalReleasing:
	case e.isCalledOff() || r.awaitsDraw() && isDue(r.nextScheduledMs(), m.state.wallMs):
		r.State = holdfast.RenewalReleasing
		r.RemindMs = 0
	case !r.isOpen():
	case r.DeadlineMs <= m.state.wallMs:
		r.State = holdfast.RenewalReleasing
		if r.Wishes != holdfast.NoWishes {
			r.State = holdfast.RenewalSealed // the next step seals, so not before a restore has found its lost claims
		}
		r.RemindMs = 0
	case isDue(r.RemindMs, m.state.wallMs):
		r.RemindMs = 0
		r.ReminderEnd = r.NextEmail // the others have yet to get their first email
	}
}

// renewalHasWork reports whether a step would get the renewal of an event in m.renewals further.
func (m *Machine) renewalHasWork(index eventIndex) bool {
	e := m.state.events[index]
	r := e.renewal
	hasEmails := r.NextEmail < r.count() || r.NextReminder < r.ReminderEnd
	mayEmail := r.isOpen() && hasEmails && e.isPublished() && e.dueEmailCount < renewalEmailsMax
	maySeal := r.State == holdfast.RenewalSealed && r.Ballot == nil
	mayMove := r.State == holdfast.RenewalMoving && !m.state.isSealed(e) && !m.state.sharesSealedSeats(e)
	return !m.state.pausedAfterRestore && (mayEmail || maySeal || mayMove || r.State == holdfast.RenewalReleasing)
}

func (m *Machine) continueRenewals() {
	at := slices.IndexFunc(m.renewals, m.renewalHasWork)
	if at < 0 {
		return
	}
	e := m.state.events[m.renewals[at]]
	switch r := e.renewal; {
	case r.State == holdfast.RenewalSealed:
		m.sealWishes(e)
	case r.State == holdfast.RenewalMoving:
		m.moveWinners(e)
	case r.State == holdfast.RenewalReleasing:
		m.releaseRights(e)
	case r.NextEmail < r.count():
		r.NextEmail = m.emailNextHolders(e, r.NextEmail, r.count(), holdfast.NotificationFirstRight)
	default:
		r.NextReminder = m.emailNextHolders(e, r.NextReminder, r.ReminderEnd, holdfast.NotificationFirstRightReminder)
	}
}

// emailNextHolders emails the holders who have a reserved seat among the rights from a position on. It returns where to go on.
func (m *Machine) emailNextHolders(e *event, from, end uint32, reason holdfast.NotificationReason) (next uint32) {
	isEmailed := false
	for next = from; next < end; next++ {
		right := e.renewal.rights.At(next)
		if !right.SameHolder && (next-from >= renewalStepRights || e.dueEmailCount >= renewalEmailsMax) {
			break
		}
		isEmailed = isEmailed && right.SameHolder
		if !isEmailed && right.Answer == rightUnanswered && right.KeepsSeat && m.state.isReserved(e, right.Seat) {
			m.emailHolderOf(e, next, reason)
			isEmailed = true
		}
	}
	return next
}

// emailHolderOf adds an email to whoever holds the ticket of a right when it is sent. It lists all their rights.
func (m *Machine) emailHolderOf(e *event, position uint32, reason holdfast.NotificationReason) {
	m.addEffect(effectRecord{Kind: holdfast.EffectReceipt, State: holdfast.EffectPending, Reason: reason, Event: e.index,
		Subject: effectSubject{subjectRight, holdfast.ReservationID(e.id, position)}})
}

// releaseRights makes the next reserved seats available. A claim that is in the checkout keeps its seats until its hold ends.
func (m *Machine) releaseRights(e *event) {
	r := e.renewal
	for end := min(r.NextRelease+renewalStepRights, r.count()); r.NextRelease < end; r.NextRelease++ {
		if right := r.rights.At(r.NextRelease); right.KeepsSeat && m.state.isReserved(e, right.Seat) {
			r.dropSeat(r.NextRelease)
			m.endReservations(e, right.Seat)
		}
	}
	if r.NextRelease < r.count() {
		return
	}
	r.State = holdfast.RenewalEnded
	if !e.isPublished() && e.effects.Empty() && len(r.bySeat) == 0 && len(e.orders) == 0 {
		e.renewal = nil // nobody has heard of it, so the draft can be changed, deleted or renewed as before
	}
	m.listRenewals()
}
