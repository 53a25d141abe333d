package fsm

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file lets the time for an offer of the waitlist or of a ballot begin when its email is sent. Otherwise an email server
// that is slow or down would cost people their seats.

// An email keeps its offer from expiring until it has been due for offerEmailWaitMsMax, or has failed more than
// offerEmailTriesMax times, which takes about half a day.
const (
	offerEmailWaitMsMax = 86_400_000
	offerEmailTriesMax  = 24
)

func (x *effectRecord) isOfferEmail() bool { return x.Reason.EmailPriority() == holdfast.EmailOffer }

// isEmailAboutHold reports whether an effect is an email that a hold waits for, or that keeps its personal data.
func (x *effectRecord) isEmailAboutHold() bool {
	return x.isOfferEmail() || x.subjectKind() == subjectUnsoldHold
}

// hashOffer gives a ballot's entry and its offers on all dates the same hash.
func (m *Machine) hashOffer(id [16]byte) uint64 {
	id = holdfast.HoldID(id).BallotOffer(0)
	return container.Hash(m.hashSeed, id[:])
}

func (m *Machine) indexEmail(slot effectSlot) {
	if x := m.state.effects.At(slot); x.isEmailAboutHold() {
		m.emailsByOffer.Add(m.hashOffer(x.Subject.id), slot)
	}
}

// offerOf returns the slot of the open hold that an effect offers, and how long its reader gets from now. Both are 0 if
// there is no such hold.
func (m *Machine) offerOf(mail *effectRecord) (hold holdSlot, offerMs uint32) {
	if !mail.isOfferEmail() {
		return 0, 0
	}
	id := mail.Subject.offer()
	b, entry := m.findBallotEntry(mail.Subject.ballotEntry().Hold())
	if b != nil {
		id = b.entries.At(entry).ID.BallotOffer(b.entries.At(entry).Date)
	}
	hold = m.findHold(id)
	if hold == 0 || m.state.holds.At(hold).State != holdfast.HoldHeld {
		return 0, 0
	}
	e := m.state.events[m.state.holds.At(hold).Event]
	usualMs := cmp.Or(e.spec.WaitlistOfferMs, eventspec.WaitlistOfferMsDefault)
	if b != nil && e.spec.PhaseOfBallot(&b.key) >= 0 {
		usualMs = e.spec.Phases[e.spec.PhaseOfBallot(&b.key)].Ballot.PayWithin()
	}
	return hold, e.offerMsAt(m.state.wallMs, usualMs)
}

// restartOffer gives the reader of an offer's email the whole time from now. It does nothing for other effects.
func (m *Machine) restartOffer(mail *effectRecord) {
	if hold, offerMs := m.offerOf(mail); hold != 0 {
		m.setDeadline(hold, max(m.state.holds.At(hold).Deadline, m.state.clock+clockFromMs(offerMs)))
	}
}

// offerRecheckMs is by how much the deadline of an offer moves each time that its email is still queued.
const offerRecheckMs = 60_000

// awaitsItsEmail reports whether a hold is an offer that must not expire, because its email is still queued.
func (m *Machine) awaitsItsEmail(hold holdSlot) bool {
	id := m.state.holds.At(hold).ID
	keepsIt := func(slot effectSlot) bool {
		mail := m.state.effects.At(slot)
		offered, _ := m.offerOf(mail)
		withinLimits := mail.Tries <= offerEmailTriesMax && m.state.clock < mail.NotBefore+clockFromMs(offerEmailWaitMsMax)
		return offered == hold && mail.State != holdfast.EffectDeadLettered && withinLimits
	}
	return m.state.hasEmailWorker && id.IsEmailedOffer() && m.emailsByOffer.Find(m.hashOffer(id), keepsIt) != 0
}
