package eventspec

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Status says whether an event is a draft, published, deleted or cancelled. Whether it is on sale is a separate state,
// holdfast.SaleState.
type Status uint8

// The statuses of an event.
const (
	// StatusUnset: the event needs no publishing. Visitors see it as soon as its sale or queue is open or scheduled.
	StatusUnset Status = 0
	// StatusDraft: visitors do not see the event, and its sale does not start at the scheduled time.
	StatusDraft Status = 1
	// StatusPublished: visitors see the event.
	StatusPublished Status = 2
	// StatusDeleted: the event is a deleted draft. A placeholder remains, because event ids are never reused.
	StatusDeleted Status = 3
	// StatusCancelled: the event does not take place. Its sale is closed, and the shard refunds all orders. This cannot
	// be undone.
	StatusCancelled Status = 4
)

var statusNames = [...]string{"unset", "draft", "published", "deleted", "cancelled"}

func (s Status) String() string { return statusNames[s] }

// Deleted returns the minimal placeholder spec that replaces s when the draft event is deleted.
func (s *Spec) Deleted() Spec {
	return Spec{Name: s.Name, Organization: s.Organization, Currency: s.Currency, Status: StatusDeleted,
		Tiers: []Tier{{Name: "deleted"}}, Sections: []Section{{Name: "deleted", Tier: TierOf(0), Capacity: 1}}}
}

// AsNew returns the spec that a new event gets from s. Only the shard's commands publish, postpone or cancel an event,
// so it is a draft unless its status is unset.
func (s *Spec) AsNew() Spec {
	next := *s
	next.Postponed = (Postponement{})
	next.RemovedQuestions = nil
	next.CalledOff = nil
	next.Days = withoutRepeatedIDs(next.Days)
	next.ResolveTimes()
	if next.Status != StatusUnset {
		next.Status = StatusDraft
	}
	return next
}

// Postponement records an event's latest postponement. Times are Unix milliseconds.
type Postponement struct {
	// The previous start; 0 means the event was not postponed.
	FromMs int64 `cbor:"1,keyasint,omitzero"`
	// Deadline for buyers to return their orders; 0 means no returns.
	RefundUntilMs int64 `cbor:"2,keyasint,omitzero"`
	// The start before the first postponement; 0 unless there were several.
	FirstMs int64 `cbor:"3,keyasint,omitzero"`
	// The previous start had no time of day.
	FromDayOnly bool `cbor:"4,keyasint,omitzero"`
}

// From returns the previous start. It is not set if the event was not postponed.
func (p Postponement) From() LocalTime { return LocalTime{UnixMs: p.FromMs, DayOnly: p.FromDayOnly} }

// OriginalStartMs returns when the event was to start before any postponement.
func (s *Spec) OriginalStartMs() int64 {
	return cmp.Or(s.Postponed.FirstMs, s.Postponed.FromMs, s.Details.Starts.UnixMs)
}

// CheckNewDate returns why the event cannot be postponed to the times and the deadline for returns of next, or nil.
func (s *Spec) CheckNewDate(next *Spec, nowMs int64) error {
	was := &s.Details
	is := &next.Details
	until := next.Postponed.RefundUntilMs
	switch {
	case !was.Starts.IsSet():
		return invalid("starts", "the event has no date yet: write it into the event's file")
	case is.Starts.AnnouncesTimeOf(was.Starts):
		return invalid("starts", "the day stays, so this is no postponement: edit the event to give it its time")
	case is.Starts.UnixMs <= nowMs:
		return invalid("starts", "the new start is in the past")
	case is.Starts.UnixMs == was.Starts.UnixMs && s.Postponed.FromMs == 0:
		return invalid("starts", "the event already has this date")
	case was.Doors.IsSet() && !is.Doors.IsSet() && !is.Starts.DayOnly:
		return invalid("doors", "the event has a doors time, so enter a new one")
	case was.Ends.IsSet() && !is.Ends.IsSet() && !is.Starts.DayOnly:
		return invalid("ends", "the event has an end time, so enter a new one")
	case until != 0 && (until <= nowMs || until > is.Starts.UnixMs):
		return invalid("refund-until", "it must be between now and the new start")
	}
	return nil
}

// WaitlistOfferMsDefault is how long seats stay reserved after they are offered by email to a buyer on the waitlist.
const WaitlistOfferMsDefault = 2 * 3_600_000

func (s *Spec) validateWaitlistAndPostponement() error {
	switch p := s.Postponed; {
	case s.WaitlistOfferMs > DurationMsMax:
		return invalid("waitlist.offer", "%d ms, at most a day", s.WaitlistOfferMs)
	case p == Postponement{}:
	case p.FromMs <= 0 || p.RefundUntilMs < 0 || max(p.FromMs, p.RefundUntilMs) > InstantMsMax:
		return invalid("postponed", "%d and %d are not instants in Unix milliseconds", p.FromMs, p.RefundUntilMs)
	case p.FirstMs < 0 || p.FirstMs > InstantMsMax:
		return invalid("postponed", "%d is not an instant in Unix milliseconds", p.FirstMs)
	}
	return nil
}

// Published reports whether visitors may see the event.
func (s *Spec) Published(sale holdfast.SaleState, queue holdfast.QueueState) bool {
	if s.Status != StatusUnset {
		return s.Status == StatusPublished || s.Status == StatusCancelled
	}
	return sale != holdfast.SaleDraft || queue != holdfast.QueueUnopened || len(s.Phases) > 0 || s.Queue.OpensMs != 0 ||
		s.Queue.DrawMs != 0 ||
		s.Queue.SaleMs != 0
}

// NoReturns is a value for Postponement.RefundUntil: buyers cannot return their tickets themselves.
const NoReturns = "none"

// RehearsalOrganization owns the hidden copies of events that rehearsals sell. It has no users, so no organization's
// books, lists or webhooks have these orders.
const RehearsalOrganization = "holdfast-rehearsals"

// IsRehearsal reports whether the event is such a copy. It can be deleted with all of its orders.
func (s *Spec) IsRehearsal() bool { return s.Organization == RehearsalOrganization }

// ReachesOutside reports whether the events of an organization may cause anything outside the site: an email, a webhook,
// a call to a wallet or a pass signed for one. The copies of rehearsals may not, because their visitors escape the limits
// of an address. Each way out asks here: the shard's outbox, the frontend's mailer, and the keys of the wallets.
func ReachesOutside(organization string) bool { return organization != RehearsalOrganization }

// AsDraft returns the description as a file or a show's record has it: as it is written, and without an event's life.
func (s *Spec) AsDraft() Spec {
	written := s.WithoutRemoved()
	written.Status = StatusDraft
	return written.AsNew()
}
