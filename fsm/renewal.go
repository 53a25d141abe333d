package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file starts a renewal, and gives out its first rights: see holdfast.Renewal. renewal_seats.go keeps their seats,
// renewal_claim.go has the holders' answers, renewal_wishes.go the ballot for better places, and renewal_steps.go the emails and the end.

func init() {
	handleChange((*Machine).startRenewal)
	handleChange((*Machine).putRights)
	handleChange((*Machine).setRenewalDeadline)
}

// A renewal has the first rights to the seats of one event. An event has at most one, and keeps it.
//
// Rights are only appended, and no two have the same ticket. While the renewal is open, the seat of each right that is not answered
// is in its reservation or in a claim's hold, so nobody else can get it.
type renewal struct {
	renewalTerms
	rights container.Array[rightRecord]

	renewalDerived
}

// renewalTerms are the small part of a renewal. Times are in Unix milliseconds.
type renewalTerms struct {
	State        holdfast.RenewalState `cbor:"1,keyasint,omitzero"`
	Sources      []holdfast.EventID    `cbor:"2,keyasint,omitempty"` // replaced, never changed
	DeadlineMs   int64                 `cbor:"3,keyasint,omitzero"`
	RemindMs     int64                 `cbor:"4,keyasint,omitzero"` // 0 once the reminder has begun
	IsIncomplete bool                  `cbor:"5,keyasint,omitzero"`

	// The passes through the rights have come this far. The reminder ends at ReminderEnd.
	NextEmail    uint32 `cbor:"6,keyasint,omitzero"`
	NextReminder uint32 `cbor:"7,keyasint,omitzero"`
	ReminderEnd  uint32 `cbor:"8,keyasint,omitzero"`
	NextRelease  uint32 `cbor:"9,keyasint,omitzero"`

	Wishes   holdfast.Wishes `cbor:"10,keyasint,omitzero"`
	Ballot   *wishBallot     `cbor:"11,keyasint,omitzero"` // nil before the seal, and if there was nothing to draw
	NextMove uint32          `cbor:"12,keyasint,omitzero"` // an index of its awards
}

// renewalDerived finds and counts a renewal's rights, by their positions. A StateView must not use it.
type renewalDerived struct {
	byTicket                   map[holdfast.TicketID]uint32
	bySeat                     map[holdfast.SeatIndex]uint32 // only those with KeepsSeat
	holders, claimed, declined int
}

// rightRecord is the first right of one ticket.
type rightRecord struct {
	Ticket holdfast.TicketID
	Type   holdfast.PriceTypeIndex
	Answer rightAnswer
	// KeepsSeat says that the seat is in the right's reservation, or in a hold that has claimed it and is not sold.
	KeepsSeat bool
	Seat      holdfast.SeatIndex
	Order     holdfast.OrderCode // that has claimed it
	// Claim is the end of the id of its latest claim, by which a late payment is recognised.
	Claim [4]byte
	// SameHolder says that the right before had the same holder when both were given.
	SameHolder bool
	WishState  holdfast.WishState
	Wish       holdfast.Places
}

type rightAnswer uint8

const (
	rightUnanswered rightAnswer = iota
	rightClaimed
	rightDeclined
	rightLost // between two holds, a game of the season has given the seat away, or the last game has begun
)

func (r *renewal) count() uint32 { return uint32(r.rights.Len()) }

// isOpen reports whether rights can be claimed. r may be nil.
func (r *renewal) isOpen() bool { return r != nil && r.State == holdfast.RenewalOpen }

// freeze returns a read-only copy. r may be nil.
func (r *renewal) freeze(pin *container.Pin) *renewal {
	if r == nil {
		return nil
	}
	frozen := *r
	frozen.rights = container.FreezeArray(&r.rights, pin)
	return &frozen
}

// rebuild computes the derived fields.
func (r *renewal) rebuild() {
	r.renewalDerived = renewalDerived{byTicket: map[holdfast.TicketID]uint32{}, bySeat: map[holdfast.SeatIndex]uint32{}}
	for position := range r.count() {
		r.index(position)
	}
}

func (r *renewal) index(position uint32) {
	right := r.rights.At(position)
	r.byTicket[right.Ticket] = position
	if right.KeepsSeat {
		r.bySeat[right.Seat] = position
	}
	if !right.SameHolder {
		r.holders++
	}
	r.countAnswer(right.Answer)
}

func (r *renewal) countAnswer(answer rightAnswer) {
	switch answer {
	case rightClaimed:
		r.claimed++
	case rightDeclined:
		r.declined++
	}
}

// startRenewal also works on a draft, so that the seats are reserved before anybody can buy them.
func (m *Machine) startRenewal(e *event, c *command.StartRenewal) holdfast.Outcome {
	r := e.renewal
	switch {
	case e.isCalledOff() || e.saleState == holdfast.SaleClosed:
		return holdfast.EventClosed
	case c.Source == e.id || e.spec.Vouchers.Enabled:
		return e.refuse(c, conflict("from", "these tickets cannot be renewed in this event"))
	case r != nil && len(r.Sources) >= holdfast.RenewalSourcesMax && !slices.Contains(r.Sources, c.Source):
		return e.refuse(c, conflict("from", "an event gives first rights to the holders of at most %d others", len(r.Sources)))
	case c.Wishes != holdfast.NoWishes && len(e.spec.Days) > 0:
		return e.refuse(c, conflict("wishes", "an event of several days takes no wishes"))
	case r != nil && !r.isOpen():
		return holdfast.RenewalNotOpen
	}
	if r == nil || c.DeadlineMs > r.DeadlineMs {
		if refusal := m.checkRenewalDeadline(e, c.DeadlineMs); refusal != nil {
			return e.refuse(c, refusal)
		}
	}
	if m.state.isSealed(e) {
		return holdfast.SeatingPlanSealed
	}

	if r == nil {
		r = &renewal{renewalTerms: renewalTerms{State: holdfast.RenewalOpen}}
		r.rebuild()
		e.renewal = r
		m.listRenewals()
	}
	if !slices.Contains(r.Sources, c.Source) {
		r.Sources = append(slices.Clip(r.Sources), c.Source)
	}
	r.IsIncomplete = true
	r.Wishes = cmp.Or(c.Wishes, r.Wishes)
	m.extendRenewal(r, c.DeadlineMs)
	return holdfast.OK
}

func (m *Machine) checkRenewalDeadline(e *event, deadlineMs int64) *explanation {
	switch {
	case deadlineMs <= m.state.wallMs:
		return invalid("deadline", "it has passed")
	case e.spec.IsOver(deadlineMs):
		return invalid("deadline", "the event is over by then")
	}
	return nil
}

// The reminder comes when a third of the time is left, and at most reminderLeadMsMax before the deadline.
const (
	reminderLeadDivisor = 3
	reminderLeadMsMax   = 3 * 86_400_000
)

// extendRenewal moves the deadline, if the new one is later, and plans a reminder for it.
func (m *Machine) extendRenewal(r *renewal, deadlineMs int64) {
	if deadlineMs <= r.DeadlineMs {
		return
	}
	r.DeadlineMs = deadlineMs
	r.RemindMs = deadlineMs - min((deadlineMs-m.state.wallMs)/reminderLeadDivisor, reminderLeadMsMax)
	r.NextReminder = 0
	r.ReminderEnd = 0
	m.updateNextScheduled()
}

func (m *Machine) setRenewalDeadline(e *event, c *command.SetRenewalDeadline) holdfast.Outcome {
	r := e.renewal
	switch {
	case r != nil && !r.isOpen() && c.EndNow:
		return holdfast.OK
	case !r.isOpen():
		return holdfast.RenewalNotOpen
	case c.EndNow:
		r.DeadlineMs = m.state.wallMs
		m.advanceRenewal(e)
		m.updateNextScheduled()
		return holdfast.OK
	case c.DeadlineMs < r.DeadlineMs:
		return e.refuse(c, invalid("deadline", "holders were promised a later one: extend it, or end the renewal now"))
	}
	if refusal := m.checkRenewalDeadline(e, c.DeadlineMs); refusal != nil {
		return e.refuse(c, refusal)
	}
	m.extendRenewal(r, c.DeadlineMs)
	return holdfast.OK
}

func (m *Machine) putRights(e *event, c *command.PutRights) holdfast.Outcome {
	r := e.renewal
	isInvalid := func(line command.RightLine) bool {
		return int(line.Seat) >= e.units.Len() || e.units.IsAddOn(line.Seat) || line.Type == command.KeepPriceType || e.lacksPriceType(line.Type)
	}
	switch {
	case m.state.pausedAfterRestore:
		return holdfast.EventPaused
	case r != nil && r.rights.Len()+len(c.Lines) > holdfast.RightsMax:
		return e.refuse(c, conflict("from", "an event gives at most %d first rights", holdfast.RightsMax))
	case !r.isOpen():
		return holdfast.RenewalNotOpen
	case slices.ContainsFunc(c.Lines, isInvalid):
		return holdfast.SelectionInvalid
	case m.state.isSealed(e) || m.state.sharesSealedSeats(e):
		return holdfast.SeatingPlanSealed
	}

	holderHasRight := false
	for _, line := range c.Lines {
		holderHasRight = holderHasRight && line.SameHolder
		if _, exists := r.byTicket[line.Ticket]; exists || !slices.Contains(r.Sources, line.Ticket.Order.Event()) {
			continue
		}
		seat, found := m.findSeatOfRight(e, line.Seat)
		if !found {
			continue
		}
		position := r.count()
		r.rights.Grow(r.rights.Len() + 1)
		*r.rights.Edit(position) = rightRecord{Ticket: line.Ticket, Seat: seat, Type: line.Type, KeepsSeat: true, SameHolder: holderHasRight}
		r.index(position)
		m.reserve(e, position)
		holderHasRight = true
	}
	r.IsIncomplete = r.IsIncomplete && !c.IsLast
	return holdfast.OK
}

// findSeatOfRight returns a numbered seat if it is available, in any allocation. For a standing place it returns one of its section:
// a public one, or else one of an allocation.
func (m *Machine) findSeatOfRight(e *event, wanted holdfast.SeatIndex) (_ holdfast.SeatIndex, found bool) {
	request := seating.Request{Selections: []command.SeatSelection{selectSeat(wanted)}, AnyAllocation: true, PartOfBox: true}
	pools := 1
	if section := e.units.Section(wanted); e.spec.Sections[section].General() {
		request.Selections[0] = command.SeatSelection{Kind: command.SelectGeneral, Section: section, Count: 1}
		pools += len(e.spec.Allocations)
	}
	for pool := range pools {
		request.Allocation = holdfast.AllocationIndex(pool)
		if soldAs := e.units.SoldAs(); pool < len(soldAs) {
			request.Allocation = soldAs[pool]
		}
		if m.pick(e, &request) == holdfast.OK {
			return m.picker.Units[0], true
		}
	}
	return 0, false
}
