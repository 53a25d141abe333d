package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
)

// Applied is the result of ApplyEvent.
type Applied struct {
	holdfast.EventRef
	Version     uint32 // version of the event's spec, starting at 1 for a new event
	LogPosition holdfast.LogPosition
}

// Plan says what ApplyEvent would do.
type Plan struct {
	Current view.Event        // the event as it is now; its ID is 0 if it does not exist yet
	Next    eventspec.Spec    // the event's spec after the change
	Refusal *holdfast.Refusal // why ApplyEvent would refuse the change, or nil
	// Reallocated lists the held and sold seats that would move to another allocation (pool of seats). Their buyers
	// would keep these seats.
	Reallocated []holdfast.SeatIndex
	// RevokedCodes is the number of access codes that would be revoked, because the change removes the sale phase,
	// allocation, price type or seat that they refer to. This can happen only to a draft event.
	RevokedCodes int
	// LostBlocks lists the blocked (off-sale) seats that the change would remove from a draft event.
	LostBlocks []holdfast.SeatIndex
}

// IsNew reports whether ApplyEvent would create the event.
func (p *Plan) IsNew() bool { return p.Current.ID == 0 }

// Changes reports whether ApplyEvent would change anything.
func (p *Plan) Changes() bool {
	return p.IsNew() || !bytes.Equal(p.Next.Append(nil), p.Current.Spec.Append(nil))
}

// PlanEvent reports what ApplyEvent would change, without changing anything. A later ApplyEvent may have a different
// result if the event changes in between.
func (c *Client) PlanEvent(ctx context.Context, spec eventspec.Spec) (Plan, error) {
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
	p := Plan{Current: current, Next: successor(&current, spec)}
	if err := p.Next.Validate(); err != nil {
		return Plan{}, err
	}
	if p.Refusal = checkDetails(&current, "plan event", &p.Next); p.Refusal != nil {
		return p, nil
	}
	err = c.completePlan(ctx, &p, false)
	return p, err
}

// checkDetails refuses an update that removes the title, date or venue of a published event, or that changes the date
// without telling the buyers. Otherwise it returns nil.
func checkDetails(e *view.Event, op string, next *eventspec.Spec) *holdfast.Refusal {
	refuse := func(field, reason string) *holdfast.Refusal {
		return &holdfast.Refusal{Op: op, Outcome: holdfast.EventConflict, Version: e.Version, Field: field, Reason: reason}
	}
	published := e.Spec.Status == eventspec.StatusPublished || e.Sale != holdfast.SaleDraft
	for _, field := range next.MissingFields() {
		if published && !slices.Contains(e.Spec.MissingFields(), field) {
			return refuse(field, "the event is published, and buyers need to know this: keep it")
		}
	}
	// Allow the start's UTC time to change if its local time stays the same, as happens when time zone rules change.
	// The time printed on the tickets is then still right.
	was, now := e.Spec.Details.Starts, next.Details.Starts
	if e.Orders > 0 && was.IsSet() && was.UnixMs != now.UnixMs && (was.Local == "" || was.Local != now.Local) {
		return refuse("starts", `buyers have tickets for another date: "event postpone" changes it and tells them; `+
			"the file must then have the new date too")
	}
	return nil
}

// completePlan fills in the plan p with the change's effects on seats and access codes, or with the reason why the
// shard would refuse the change. Pass refused=true if the shard has already refused it.
func (c *Client) completePlan(ctx context.Context, p *Plan, refused bool) error {
	e := &p.Current
	seats, err := c.Seats(ctx, e.EventRef)
	if err != nil {
		return err
	}
	r := &holdfast.Refusal{Op: "plan event", Outcome: holdfast.EventConflict, Version: e.Version}
	restart := isUntouched(e) && !refused && p.Next.Organization == e.Spec.Organization
	if !restart {
		if r.Field, r.Reason, r.Unavailable = conflict(e, &p.Next, &seats, refused); r.Field != "" {
			p.Refusal = r
			return nil
		}
		p.Reallocated = e.Layout.Reallocated(&p.Next, seats.Taken)
	}
	numbers := e.Layout.Renumber(&p.Next, restart)
	for unit := range holdfast.SeatIndex(len(seats.States)) {
		if restart && seats.States[unit] == holdfast.Blocked {
			if _, kept := numbers.Unit(unit); !kept {
				p.LostBlocks = append(p.LostBlocks, unit)
			}
		}
	}
	if !numbers.MayBreakAccessCodes() {
		return nil
	}
	for code, err := range c.Codes(ctx, e.EventRef) {
		switch _, field, name := numbers.Terms(code.CodeTerms); {
		case err != nil:
			return err
		case field == "" || code.Revoked:
		case e.Spec.Status == eventspec.StatusDraft:
			p.RevokedCodes++
		default:
			r.Field, r.Reason = field, fmt.Sprintf("there are access codes for %q: revoke them first, or keep it", name)
			p.Refusal = r
			return nil
		}
	}
	return nil
}

// ApplyEvent creates the event named in spec, or updates it to match spec. Applying the same spec twice changes
// nothing, so it is safe to retry after a holdfast.Unknown error. A new event whose Status is eventspec.StatusDraft is
// hidden from visitors until PublishEvent is called. ApplyEvent never changes the Stage of an existing event.
//
// While the event is a draft without holds or orders, all but its name and organization can change. Later, seats,
// tiers and price types can still be added, but they can be removed only if no buyer has them. The payment account cannot change after
// the first payment, and after the first order only PostponeEvent changes the date. Disallowed changes fail with
// holdfast.EventConflict, and concurrent changes with holdfast.EventChanged.
func (c *Client) ApplyEvent(ctx context.Context, spec eventspec.Spec) (Applied, error) {
	const op = "apply event"
	if err := spec.ValidateNew(); err != nil {
		return Applied{}, err
	}
	ctx, cancel := context.WithDeadline(ctx, c.conn().Deadline(ctx)) // one deadline for all steps
	defer cancel()

	// Ask shard 0, which lists all events, to assign an id and a shard to this one. If an event with this name already
	// exists, it returns that event's id and shard instead.
	assigned, err := c.conn().SubmitToShard(ctx, op, holdfast.Directory, &command.AssignEvent{Spec: spec})
	if err != nil && (assigned.Outcome != holdfast.EventConflict || assigned.Event == 0) {
		return Applied{}, err
	}
	event := holdfast.EventRef{Name: spec.Name, ID: assigned.Event, Shard: assigned.Shard}
	c.conn().CacheEvents(holdfast.EventSummary{EventRef: event})

	// Create the event on its shard. This changes nothing if the shard's leader has already learned of the new event
	// from shard 0 and created it.
	result, err := c.conn().Submit(ctx, op, event, &command.PutEvent{Spec: spec})
	if result.Outcome == holdfast.EventChanged {
		// The event already exists, so update it.
		var current view.Event
		if current, err = c.Event(ctx, event); err != nil {
			return Applied{}, err
		}
		next := successor(&current, spec)
		if refusal := checkDetails(&current, op, &next); refusal != nil {
			return Applied{}, refusal
		}
		result, err = c.correctEvent(ctx, op, &current, next)
		if result.Outcome == holdfast.EventConflict && isUntouched(&current) {
			// The event appeared to have no buyers, so the update renumbered its seats. But the shard may still store
			// failed payments that refer to the old seat indexes. Retry in a way that keeps those indexes.
			result, err = c.correctEvent(ctx, op, &current, next.MergedInto(&current.Spec))
		}
	}
	if err != nil {
		return Applied{}, err
	}
	return Applied{EventRef: result.Ref, Version: result.Version, LogPosition: result.LogPosition}, nil
}

// correctEvent replaces the event's settings with `next`. It fails if they have changed since `current` was read.
func (c *Client) correctEvent(ctx context.Context, op string, current *view.Event, next eventspec.Spec) (conn.EventResult, error) {
	result, err := c.conn().Submit(ctx, op, current.EventRef, &command.PutEvent{MayChangeSeats: true, ExpectedVersion: current.Version, Spec: next})
	if refused := (*holdfast.Refusal)(nil); errors.As(err, &refused) && refused.Outcome == holdfast.EventConflict {
		p := Plan{Current: *current, Next: next}
		// The shard does not say why it refused. Start with a default reason; completePlan replaces it if it finds
		// another.
		p.Refusal = &holdfast.Refusal{Field: "tiers", Reason: "the prices have changed too often"}
		// If completePlan fails, return the refusal without an explanation.
		if c.completePlan(ctx, &p, true) == nil {
			refused.Field, refused.Reason, refused.Unavailable = p.Refusal.Field, p.Refusal.Reason, p.Refusal.Unavailable
		}
	}
	return result, err
}

// conflict checks whether the event's settings can be replaced with `next` without renumbering its seats. If not, it
// returns the offending field, the reason, and any held or sold seats that prevent the change. Otherwise field is "".
func conflict(e *view.Event, next *eventspec.Spec, seats *holdfast.SeatMap, refused bool) (
	field, reason string, blockingUnits []holdfast.SeatIndex) {
	if field, reason, blockingUnits = e.Layout.Conflict(next, seats.Taken); field != "" {
		return field, reason, blockingUnits
	}
	if blockingUnits = unremovableUnits(e, next.RemovedUnits(), seats); len(blockingUnits) > 0 {
		reason = "buyers have seats that the description no longer has: move or refund them first, or keep these seats"
		return "sections", reason, blockingUnits
	}
	field, reason = fixedRule(e, next, refused)
	return field, reason, nil
}

// unremovableUnits returns the held and sold seats that stand in the way of removing seats from the event. The `removed`
// map says how many seats are to go at each location, such as a general-admission section. A location with enough
// unused seats contributes none to the result. The function modifies the map.
func unremovableUnits(e *view.Event, removed map[eventspec.SeatLocation]int, seats *holdfast.SeatMap) (units []holdfast.SeatIndex) {
	for unit := range holdfast.SeatIndex(len(seats.States)) {
		switch at := e.Layout.RemovalKey(unit); {
		case removed[at] == 0:
		case seats.Taken(unit):
			units = append(units, unit)
		default:
			removed[at]--
		}
	}
	units = slices.DeleteFunc(units, func(u holdfast.SeatIndex) bool { return removed[e.Layout.RemovalKey(u)] == 0 })
	return units[:min(len(units), command.ResultSeatsMax)]
}

// successor adapts spec so that it can replace the event's current settings. The result keeps the current Stage and
// Postponed fields. If the event is already in use, existing seats also keep their indexes.
func successor(e *view.Event, spec eventspec.Spec) eventspec.Spec {
	spec.Status, spec.Postponed = e.Spec.Status, e.Spec.Postponed
	if !isUntouched(e) {
		spec = spec.MergedInto(&e.Spec)
	}
	// If only the version of the time zone database differs, keep the old version, so that the event counts as
	// unchanged.
	same := spec
	same.TimeZone.Release = e.Spec.TimeZone.Release
	if bytes.Equal(same.Append(nil), e.Spec.Append(nil)) {
		return same
	}
	return spec
}

// isUntouched reports whether the event is still unused: it has not gone on sale, and has no holds, orders or waiting
// visitors. The settings of such an event can be replaced completely.
func isUntouched(e *view.Event) bool {
	return e.Sale == holdfast.SaleDraft && (e.Queue == nil || e.Queue.Commitment == draw.Hash{}) &&
		e.Holds == 0 && e.Orders == 0 && e.Waitlisted == 0 && len(e.Spec.RemovedUnits()) == 0
}

// fixedRule returns the first field that `next` changes although it is locked, and the reason for the lock. The reason
// is empty if there is no such field. For example, a cancelled event cannot be reopened.
//
// Some fields are locked only once buyers have paid. With refused=true, which says that the shard has already refused
// the change, fixedRule treats those as locked too.
func fixedRule(e *view.Event, next *eventspec.Spec, refused bool) (field, reason string) {
	before := &e.Spec
	if before.Status == eventspec.StatusCancelled && next.Status != before.Status {
		return "stage", "the event is cancelled"
	}
	phase := before.PhaseAt(time.Now().UnixMilli())
	_, queue := before.RulesIn(phase)
	_, nextQueue := next.RulesIn(phase)
	sold := refused || e.Orders > 0 || e.Total.Paying > 0
	switch {
	case e.Queue != nil && e.Queue.Commitment != (draw.Hash{}) && !nextQueue.SameDrawSettings(&queue):
		return "queue", "the draw depends on it, and the queue has published its commitment: keep its times and rules"
	case sold && next.PaymentRules.Mode != before.PaymentRules.Mode:
		return "checkout.mode", "buyers have paid or are paying"
	case sold && next.PaymentRules.Account != before.PaymentRules.Account:
		return "checkout.account", fmt.Sprintf("buyers have paid to %q or are paying", before.PaymentRules.Account)
	}
	return "", ""
}
