package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/draw"
)

// Applied is the result of ApplyEvent.
type Applied struct {
	EventRef
	Version     uint32 // version of the description; 1: the event was created
	LogPosition holdfast.LogPosition
}

// Plan says what ApplyEvent would do.
type Plan struct {
	Current Event             // the event as it is now; its ID is 0 if it does not exist yet
	Next    command.EventSpec // the description after the change
	Refusal *Refusal          // why ApplyEvent would refuse the change, or nil
	// Reallocated are the held and sold seats that would belong to another allocation. Their buyers keep them.
	Reallocated []holdfast.SeatIndex
	// RevokedCodes counts the access codes of a draft whose phase, allocation, price type or seat would be gone.
	RevokedCodes int
	// LostBlocks are the blocked seats of a draft that would be gone.
	LostBlocks []holdfast.SeatIndex
}

// IsNew reports whether ApplyEvent would create the event.
func (p *Plan) IsNew() bool { return p.Current.ID == 0 }

// Changes reports whether ApplyEvent would change anything.
func (p *Plan) Changes() bool {
	return p.IsNew() || !bytes.Equal(p.Next.Append(nil), p.Current.Spec.Append(nil))
}

// PlanEvent says what ApplyEvent would do with a description, and changes nothing. The state of the event can change
// before ApplyEvent runs, which then decides again.
func (c *Client) PlanEvent(ctx context.Context, spec command.EventSpec) (Plan, error) {
	if err := spec.ValidateNew(); err != nil {
		return Plan{}, err
	}
	current, err := c.Event(ctx, Named(spec.Name))
	if errors.Is(err, holdfast.NotFound) {
		return Plan{Next: spec}, nil
	}
	if err != nil {
		return Plan{}, err
	}
	p := Plan{Current: current, Next: current.successor(spec)}
	if err := p.Next.Validate(); err != nil {
		return Plan{}, err
	}
	err = c.examine(ctx, &p, false)
	return p, err
}

// examine fills in what a plan does to seats and codes, or why the shard refuses it. refused says that it has.
func (c *Client) examine(ctx context.Context, p *Plan, refused bool) error {
	e := &p.Current
	seats, err := c.Seats(ctx, e.EventRef)
	if err != nil {
		return err
	}
	r := &Refusal{Op: "plan event", Outcome: holdfast.EventConflict, Version: e.Version}
	restart := e.isUntouched() && !refused
	if !restart {
		if r.Field, r.Reason, r.Unavailable = e.conflict(&p.Next, &seats, refused); r.Field != "" {
			p.Refusal = r
			return nil
		}
		p.Reallocated = e.Layout.Reallocated(&p.Next, seats.taken)
	}
	numbers := e.Layout.Renumber(&p.Next, restart)
	for unit := range holdfast.SeatIndex(len(seats.States)) {
		if restart && seats.States[unit] == holdfast.Blocked {
			if _, kept := numbers.Unit(unit); !kept {
				p.LostBlocks = append(p.LostBlocks, unit)
			}
		}
	}
	if !numbers.MayLoseTerms() {
		return nil
	}
	for code, err := range c.Codes(ctx, e.EventRef) {
		switch _, field, name := numbers.Terms(code.CodeTerms); {
		case err != nil:
			return err
		case field == "" || code.Revoked:
		case e.Spec.Stage == command.StageDraft:
			p.RevokedCodes++
		default:
			r.Field, r.Reason = field, fmt.Sprintf("there are access codes for %q: revoke them first, or keep it", name)
			p.Refusal = r
			return nil
		}
	}
	return nil
}

// taken reports whether a unit is held by a buyer or sold.
func (m *SeatMap) taken(u holdfast.SeatIndex) bool {
	return int(u) < len(m.States) && m.States[u] != holdfast.Free && m.States[u] != holdfast.Blocked
}

// Allocate moves seats into an allocation, or into holdfast.Public: all of them or none. It changes the event's
// description, so a later ApplyEvent of the old one moves them back. The shard refuses with
// holdfast.SeatTaken if buyers have some; ApplyEvent can move those. Wheelchair spaces, companion seats and extras
// cannot move: that is holdfast.Invalid. If the description changes at the same time, the error is holdfast.EventChanged.
func (c *Client) Allocate(ctx context.Context, event EventRef, to holdfast.AllocationIndex, seats ...holdfast.SeatIndex) error {
	const op = "allocate"
	e, err := c.Event(ctx, event)
	if err != nil {
		return withOp(op, err)
	}
	accessible := func(a holdfast.AllocationIndex) bool {
		return a != holdfast.Public && a == e.Spec.Accessible.Allocation
	}
	if int(to) > len(e.Spec.Allocations) || accessible(to) {
		return withOp(op, invalid("allocation", "it does not exist, or is that of the wheelchair spaces"))
	}
	of := e.Layout.Allocations(&e.Spec)
	for _, u := range seats {
		if int(u) >= len(of) || accessible(of[u]) || e.Layout.IsExtra(u) {
			return withOp(op, invalid("seats", "%s is no ordinary seat; nothing was changed", e.Layout.Label(u)))
		}
		of[u] = to
	}
	next := e.Layout.WithAllocations(of)
	change := &command.CorrectEvent{Header: command.Header{Event: e.ID}, Expect: e.Version, Spec: next, KeepTaken: true}
	_, err = c.submitToShard(ctx, op, e.EventRef, change)
	if refused, ok := errors.AsType[*Refusal](err); ok && refused.Outcome == holdfast.SeatTaken {
		states, _ := c.Seats(ctx, e.EventRef) // without the seats it is still a refusal
		taken := e.Layout.Reallocated(&next, states.taken)
		refused.Unavailable = taken[:min(len(taken), command.ResultSeatsMax)]
	}
	return err
}

// ApplyEvent creates the event with the name in spec, or changes it to this description. An identical description
// changes nothing, so it is safe to repeat after holdfast.Unknown. A new event whose Stage is command.StageDraft is
// private until PublishEvent; an existing event keeps its stage. A draft without holds and orders can change completely,
// except for its name. Later, seats, tiers and price types can be added, and removed if no buyer has them; after the
// first payment the payment account cannot change. Other changes are refused with holdfast.EventConflict. If another client changes the event at the same time,
// the error is holdfast.EventChanged.
func (c *Client) ApplyEvent(ctx context.Context, spec command.EventSpec) (Applied, error) {
	const op = "apply event"
	if err := spec.ValidateNew(); err != nil {
		return Applied{}, err
	}
	ctx, cancel := context.WithDeadline(ctx, c.deadline(ctx)) // one deadline for all steps
	defer cancel()

	// The directory assigns the event's number and shard. If the name exists, the directory returns its number and
	// shard, and ignores the new description.
	a, err := c.submitToShard(ctx, op, EventRef{}, &command.AssignEvent{Spec: spec})
	if err != nil && (a.Outcome != holdfast.EventConflict || a.Event == 0) {
		return Applied{}, err
	}
	event := EventRef{Name: spec.Name, ID: a.Event, Shard: a.Shard}
	c.cacheEvents(event)

	// The shard's leader also creates assigned events by itself, with the same description. The second creation changes
	// nothing.
	put := &command.PutEvent{Header: command.Header{Event: event.ID}, Spec: spec}
	a, err = c.submitToShard(ctx, op, event, put)
	if a.Outcome == holdfast.EventChanged {
		// The event already exists, so update its current version.
		var current Event
		if current, err = c.Event(ctx, event); err != nil {
			return Applied{}, err
		}
		next := current.successor(spec)
		a, err = c.correctEvent(ctx, op, &current, next)
		if a.Outcome == holdfast.EventConflict && current.isUntouched() {
			// Only the shard knows of failed payments from an earlier phase, which refer to the units.
			a, err = c.correctEvent(ctx, op, &current, next.KeepingUnits(&current.Spec))
		}
	}
	if err != nil {
		return Applied{}, err
	}
	return Applied{EventRef: event, Version: a.Version, LogPosition: a.logPosition}, nil
}

// correctEvent replaces the event's description with next, provided that it has not changed since current was read.
func (c *Client) correctEvent(ctx context.Context, op string, current *Event, next command.EventSpec) (answer, error) {
	a, err := c.submitToShard(ctx, op, current.EventRef, &command.CorrectEvent{Header: command.Header{Event: current.ID}, Expect: current.Version, Spec: next})
	if refused := (*Refusal)(nil); errors.As(err, &refused) && refused.Outcome == holdfast.EventConflict {
		p := Plan{Current: *current, Next: next}
		p.Refusal = &Refusal{Field: "tiers", Reason: "the prices have changed too often"} // if there is no other reason
		if c.examine(ctx, &p, true) == nil {                                              // without an explanation it is still a refusal
			refused.Field, refused.Reason, refused.Unavailable = p.Refusal.Field, p.Refusal.Reason, p.Refusal.Unavailable
		}
	}
	return a, err
}

// conflict returns why an event that keeps its units cannot get the next description. Without a field it can.
func (e *Event) conflict(next *command.EventSpec, seats *SeatMap, refused bool) (
	field, reason string, blockingUnits []holdfast.SeatIndex) {
	if field, reason, blockingUnits = e.Layout.Conflict(next, seats.taken); field != "" {
		return field, reason, blockingUnits
	}
	if blockingUnits = e.blockingUnits(next.RemovedUnits(), seats); len(blockingUnits) > 0 {
		reason = "buyers have seats that the description no longer has: move or refund them first, or keep these seats"
		return "sections", reason, blockingUnits
	}
	field, reason = e.fixedRule(next, refused)
	return field, reason, nil
}

// blockingUnits returns held and sold units, if so many that the others are not enough for a removal. It changes
// removed.
func (e *Event) blockingUnits(removed map[command.SeatLocation]int, seats *SeatMap) (units []holdfast.SeatIndex) {
	for unit := range holdfast.SeatIndex(len(seats.States)) {
		switch at := e.Layout.RemovalKey(unit); {
		case removed[at] == 0:
		case seats.taken(unit):
			units = append(units, unit)
		default:
			removed[at]--
		}
	}
	units = slices.DeleteFunc(units, func(u holdfast.SeatIndex) bool { return removed[e.Layout.RemovalKey(u)] == 0 })
	return units[:min(len(units), command.ResultSeatsMax)]
}

// PublishEvent makes a draft visible to visitors and starts its schedule. The description must have all details that
// buyers need: see command.EventSpec.MissingFields. Publishing an event again does nothing.
func (c *Client) PublishEvent(ctx context.Context, event EventRef) error {
	const op = "publish event"
	current, err := c.Event(ctx, event)
	if err != nil {
		return withOp(op, err)
	}
	if missing := current.Spec.MissingFields(); len(missing) > 0 {
		return &holdfast.Error{Kind: holdfast.Invalid, Op: op, Field: missing[0],
			Message: "buyers need to know " + strings.Join(missing, ", ") + ": add this to the event's file and apply it; the event is not published"}
	}
	next := current.Spec
	next.Stage = command.StagePublished
	_, err = c.correctEvent(ctx, op, &current, next)
	return err
}

// CancelEvent cancels a published event for good. Its sale closes and all holds end at once. The shard then refunds every
// order with its fees and mails its buyer, whether or not this client still runs: see Progress. It is safe to repeat.
func (c *Client) CancelEvent(ctx context.Context, event EventRef) error {
	const op = "cancel event"
	current, err := c.Event(ctx, event)
	if err != nil {
		return withOp(op, err)
	}
	if current.Spec.Stage == command.StageDraft {
		return withOp(op, invalid("event", "it is a draft that buyers have not seen: delete it instead"))
	}
	next := current.Spec
	next.Stage = command.StageCancelled
	_, err = c.correctEvent(ctx, op, &current, next)
	return err
}

// NewDate is when a postponed event takes place. Use package timezone to construct the times.
type NewDate struct {
	Doors, Starts, Ends command.LocalTime // Starts is required
	// RefundUntil is the deadline for buyers to return their orders themselves. If zero, only the organizer can refund.
	RefundUntil command.LocalTime
}

// PostponeEvent gives an event a new date. Tickets stay valid, and the shard mails every buyer: see Progress. A
// repetition with the same times changes nothing and sends no mail.
func (c *Client) PostponeEvent(ctx context.Context, event EventRef, to NewDate) error {
	const op = "postpone event"
	current, err := c.Event(ctx, event)
	if err != nil {
		return withOp(op, err)
	}
	next := current.Spec
	d := &next.Details
	if to.Starts.UnixMs != d.Starts.UnixMs {
		next.Postponed.FromMs = d.Starts.UnixMs
	}
	switch {
	case next.Stage == command.StageCancelled:
		return withOp(op, invalid("event", "it is cancelled"))
	case !to.Starts.IsSet() || next.Postponed.FromMs == 0:
		return withOp(op, invalid("starts", "the event needs a date, and the new date must be another one"))
	}
	d.Doors, d.Starts, d.Ends, next.Postponed.RefundUntilMs = to.Doors, to.Starts, to.Ends, to.RefundUntil.UnixMs
	if err := next.Validate(); err != nil {
		return withOp(op, err)
	}
	_, err = c.correctEvent(ctx, op, &current, next)
	return err
}

// DeleteEvent deletes a draft that was never opened, with everything that belongs to it. Its name becomes available.
// Other events cannot be deleted, because buyers may have seen them: close their sale instead. If the answer was lost,
// repeat the call; it then returns holdfast.NotFound if the event is gone.
func (c *Client) DeleteEvent(ctx context.Context, event EventRef) error {
	const op = "delete event"
	event, err := c.resolve(ctx, event)
	if err != nil {
		return withOp(op, err)
	}
	current, err := c.event(ctx, event, nil)
	if err != nil {
		return withOp(op, err)
	}
	next := current.Spec.Deleted()
	if current.Spec.Stage != command.StageDeleted { // if already deleted, only the name remains to be freed
		if current.Spec.Stage == command.StagePublished || current.Sale != holdfast.SaleDraft || current.Orders > 0 {
			return &Refusal{Op: op, Outcome: holdfast.EventConflict, Version: current.Version, Reason: "only drafts can be deleted, and buyers may have seen this event; close its sale instead"}
		}
		if _, err := c.correctEvent(ctx, op, &current, next); err != nil {
			return err
		}
	}
	defer c.evictEvent(current.EventRef)
	_, err = c.submitToShard(ctx, op, EventRef{}, &command.AssignEvent{Spec: next})
	return err
}

// successor returns the description that the event gets when spec is applied.
func (e *Event) successor(spec command.EventSpec) command.EventSpec {
	spec.Stage, spec.Postponed = e.Spec.Stage, e.Spec.Postponed
	if !e.isUntouched() {
		spec = spec.KeepingUnits(&e.Spec)
	}
	// A newer version of the time zone data does not count as a change if it yields the same times.
	same := spec
	same.TimeZone.Release = e.Spec.TimeZone.Release
	if bytes.Equal(same.Append(nil), e.Spec.Append(nil)) {
		return same
	}
	return spec
}

// isUntouched reports whether an event that is not on sale can change completely.
func (e *Event) isUntouched() bool {
	return e.Sale == holdfast.SaleDraft && (e.Queue == nil || e.Queue.Commitment == draw.Hash{}) &&
		e.Holds == 0 && e.Orders == 0 && e.Waitlisted == 0 && len(e.Spec.RemovedUnits()) == 0
}

// fixedRule returns the first rule of the queue or of payments that cannot change, and why. Without a reason there is
// none. refused says that the shard has refused the description: it also knows of earlier payments.
func (e *Event) fixedRule(next *command.EventSpec, refused bool) (field, reason string) {
	before := &e.Spec
	if before.Stage == command.StageCancelled && next.Stage != before.Stage {
		return "stage", "the event is cancelled"
	}
	phase := before.PhaseAt(time.Now().UnixMilli())
	_, queue := before.RulesIn(phase)
	_, nextQueue := next.RulesIn(phase)
	sold := refused || e.Orders > 0 || e.Total.Paying > 0
	switch {
	case e.Queue != nil && e.Queue.Commitment != (draw.Hash{}) && !nextQueue.SameDraw(&queue):
		return "queue", "the draw depends on it, and the queue has published its commitment: keep its times and rules"
	case sold && next.Checkout.Mode != before.Checkout.Mode:
		return "checkout.mode", "buyers have paid or are paying"
	case sold && next.Checkout.Account != before.Checkout.Account:
		return "checkout.account", fmt.Sprintf("buyers have paid to %q or are paying", before.Checkout.Account)
	}
	return "", ""
}
