package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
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
	refusal := &Refusal{Op: "plan event", Outcome: holdfast.EventConflict, Version: current.Version}
	if err := c.explainConflict(ctx, refusal, &current, &p.Next, false); err != nil {
		return Plan{}, err
	}
	if refusal.Reason != "" {
		p.Refusal = refusal
		return p, nil
	}
	p.Reallocated, err = c.reallocated(ctx, &current, &p.Next)
	return p, err
}

// taken reports whether a unit is held by a buyer or sold.
func (m *SeatMap) taken(u holdfast.SeatIndex) bool {
	return int(u) < len(m.States) && m.States[u] != holdfast.Free && m.States[u] != holdfast.Blocked
}

// reallocated returns the held and sold seats that next would move to a different allocation, compared by name.
func (c *Client) reallocated(ctx context.Context, e *Event, next *command.EventSpec) (moved []holdfast.SeatIndex, err error) {
	seats, err := c.Seats(ctx, e.EventRef)
	before, after := e.Layout.Allocations(&e.Spec), e.Layout.Allocations(next)
	for u := range holdfast.SeatIndex(len(before)) {
		if seats.taken(u) && e.Spec.AllocationName(before[u]) != next.AllocationName(after[u]) {
			moved = append(moved, u)
		}
	}
	return moved, err
}

// Allocate atomically moves seats into an allocation, or into holdfast.Public. It does so by editing the event's
// description, so applying the old description later moves them back. It fails with holdfast.SeatTaken if a preliminary
// read finds held or sold seats (ApplyEvent can move those), with holdfast.Invalid for wheelchair spaces, companion
// seats and extras, and with holdfast.EventChanged if the description is changed concurrently.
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
	taken, err := c.reallocated(ctx, &e, &next)
	if err != nil {
		return withOp(op, err)
	}
	if len(taken) > 0 {
		return &Refusal{Op: op, Outcome: holdfast.SeatTaken, Unavailable: taken[:min(len(taken), command.ResultSeatsMax)]}
	}
	_, err = c.correctEvent(ctx, op, &e, next)
	return err
}

// ApplyEvent creates the event with the name in spec, or changes it to this description. An identical description
// changes nothing, so it is safe to repeat after holdfast.Unknown. A new event whose Stage is command.StageDraft is
// private until PublishEvent; an existing event keeps its stage. A draft without holds and orders can change completely,
// except for its name. Later, rows, sections and places can be added, and removed if no buyer has them; after the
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
	c.remember(event)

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
		a, err = c.correctEvent(ctx, op, &current, current.successor(spec))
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
		_ = c.explainConflict(ctx, refused, current, &next, true) // best effort: only adds details to the refusal
	}
	return a, err
}

// explainConflict adds to r why the event's description cannot be changed to next: the field, the reason and the
// conflicting seats. It leaves r unchanged if it finds no conflict and refused is false. refused means that the shard
// has already rejected next.
func (c *Client) explainConflict(ctx context.Context, r *Refusal, current *Event, next *command.EventSpec, refused bool) error {
	seats, err := c.Seats(ctx, current.EventRef)
	if err != nil {
		return err
	}
	field, reason, inTheWay := current.Layout.Conflict(next, seats.taken)
	codesField, codesReason := current.Spec.FieldOfCodes(next)
	draft := current.isUntouched()
	if codesField != "" || draft && field != "" {
		for code, err := range c.Codes(ctx, current.EventRef) {
			if r.Field, r.Reason = codesField, codesReason; draft {
				r.Field, r.Reason = code.Conflict(&current.Spec, next)
			}
			if err != nil || r.Field != "" {
				return err
			}
		}
	}
	if draft {
		return nil
	}
	if r.Field, r.Reason, r.Unavailable = field, reason, inTheWay; field != "" {
		return nil
	}
	if r.Unavailable = current.inTheWay(next.Removed, seats.States); len(r.Unavailable) > 0 {
		r.Field, r.Reason = "sections", "buyers have seats that the description no longer has: refund or move them first, or keep their rows"
		return nil
	}
	if r.Field, r.Reason = current.conflict(next, refused); r.Reason != "" {
		return nil
	}
	if refused {
		r.Field, r.Reason = "tiers", "the prices have changed too often"
	}
	return nil
}

// inTheWay returns the held and sold units that block a removal because too few other units can be removed instead.
func (e *Event) inTheWay(removed []command.Removal, states []holdfast.SeatState) (units []holdfast.SeatIndex) {
	type part struct {
		section holdfast.SectionIndex
		row     int
	}
	available, taken := map[part]uint32{}, map[part][]holdfast.SeatIndex{}
	for i, state := range states {
		unit := holdfast.SeatIndex(i)
		at, _ := e.Layout.SeatLocation(unit)
		if p := (part{at.Section, at.Row}); state == holdfast.Free || state == holdfast.Blocked {
			available[p]++
		} else {
			taken[p] = append(taken[p], unit)
		}
	}
	for _, r := range removed {
		if p := (part{r.Section, int(r.Row)}); available[p] < r.Units {
			units = append(units, taken[p]...)
		}
	}
	return units[:min(len(units), command.ResultSeatsMax)]
}

// PublishEvent makes a draft visible to visitors and starts its schedule. The description must have all details that
// buyers need: see command.EventSpec.Missing. Publishing an event again does nothing.
func (c *Client) PublishEvent(ctx context.Context, event EventRef) error {
	const op = "publish event"
	current, err := c.Event(ctx, event)
	if err != nil {
		return withOp(op, err)
	}
	if missing := current.Spec.Missing(); len(missing) > 0 {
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
	defer c.forget(current.EventRef)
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

// isUntouched reports whether an event that is not on sale may be replaced completely. Blocked seats prevent that,
// because they must stay blocked.
func (e *Event) isUntouched() bool {
	return e.Sale == holdfast.SaleDraft && (e.Queue == nil || e.Queue.Commitment == draw.Hash{}) && e.Holds == 0 && e.Orders == 0 && e.Total.Blocked == 0 && len(e.Spec.Removed) == 0
}

// conflict returns the first queue or payment setting that next is not allowed to change, and why. reason is empty if
// there is no conflict. refused means that the shard has rejected next; unlike the client, the shard knows about
// earlier payments.
func (e *Event) conflict(next *command.EventSpec, refused bool) (field, reason string) {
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
