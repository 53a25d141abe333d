package client

import (
	"context"
	"errors"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// A ChangeOption modifies a change of an event. The event's shard decides every change: see docs/reference/rules.md.
type ChangeOption func(*changeOptions)

type changeOptions struct {
	confirm bool
	version uint32
}

// Confirm allows a change that affects people who have tickets, and that may send each of them a mail. Without it, such
// a change is refused with holdfast.ConfirmationRequired.
func Confirm() ChangeOption { return func(o *changeOptions) { o.confirm = true } }

// IfVersion makes ApplyEvent and PostponeEvent fail with holdfast.EventChanged if the event's spec no longer has this
// version. Pass the version that was shown to the person who confirms, such as that of a plan. 0 means any version.
func IfVersion(version uint32) ChangeOption { return func(o *changeOptions) { o.version = version } }

func changeOptionsOf(opts []ChangeOption) (o changeOptions) {
	for _, opt := range opts {
		opt(&o)
	}
	return o
}

// change sends a command that changes an event. A value that does not fit the event gives an error of kind
// holdfast.Invalid, like one that fits no event.
func (c *Client) change(ctx context.Context, op string, event holdfast.EventRef, cmd command.Command) error {
	result, err := c.conn().Submit(ctx, event, cmd)
	if result.Outcome == holdfast.EventInvalid && result.Field != "" {
		return conn.WithOp(op, conn.Invalid(result.Field, "%s; nothing was changed", result.Reason))
	}
	return err
}

// Applied is the result of ApplyEvent.
type Applied struct {
	holdfast.EventRef
	Version     uint32 // version of the event's spec, starting at 1 for a new event
	LogPosition holdfast.LogPosition
}

// PlanEvent reports what ApplyEvent would change, without changing anything. A later ApplyEvent may have a different
// result if the event changes in between: see IfVersion.
func (c *Client) PlanEvent(ctx context.Context, spec eventspec.Spec) (view.Plan, error) {
	if err := spec.ValidateNew(); err != nil {
		return view.Plan{}, err
	}
	event, err := c.conn().Resolve(ctx, Named(spec.Name))
	var plan view.Plan
	if err == nil {
		plan, err = conn.Ask(ctx, c, event, query.Plan, query.PlanRequest{Spec: spec.WithoutRemoved()})
	}
	if errors.Is(err, holdfast.NotFound) {
		c.conn().EvictEvent(event)
		return view.Plan{Next: spec.AsNew()}, nil
	} else if err != nil {
		return view.Plan{}, conn.WithOp("plan event", err)
	}
	return plan, nil
}

// ApplyEvent creates the event named in spec, or updates it to match spec. Applying the same spec twice changes
// nothing, so it is safe to retry after a holdfast.Unknown error. A new event is a draft, hidden from visitors until
// PublishEvent is called, unless its Status is unset. ApplyEvent never changes the Status of an existing event.
//
// While the event is a draft without holds or orders, all but its name and organization can change. Later, seats,
// tiers and price types can still be added, but seats can be removed only if no buyer has them. The payment account
// cannot change after the first payment, and after the first order only PostponeEvent changes the date. Disallowed
// changes fail with holdfast.EventConflict, and concurrent changes with holdfast.EventChanged. Changes that affect
// people who have tickets need Confirm; PlanEvent lists them.
func (c *Client) ApplyEvent(ctx context.Context, spec eventspec.Spec, opts ...ChangeOption) (Applied, error) {
	const op = "apply event"
	if err := spec.ValidateNew(); err != nil {
		return Applied{}, err
	}
	spec = spec.WithoutRemoved()
	spec = spec.AsNew()
	ctx, cancel := context.WithDeadline(ctx, c.conn().Deadline(ctx)) // one deadline for all steps
	defer cancel()

	// Ask shard 0, which lists all events, to assign an id and a shard to this one. If an event with this name already
	// exists, it returns that event's id and shard instead.
	assigned, err := c.conn().SubmitToShard(ctx, holdfast.Directory, &command.AssignEvent{Spec: spec})
	if err != nil && (assigned.Outcome != holdfast.EventConflict || assigned.Event == 0) {
		return Applied{}, err
	}
	event := holdfast.EventRef{Name: spec.Name, ID: assigned.Event, Shard: assigned.Shard}
	c.conn().CacheEvents(holdfast.EventSummary{EventRef: event})

	// Version 0 creates the event on its shard. This changes nothing if the shard's leader has already learned of the
	// new event from shard 0 and created it.
	o := changeOptionsOf(opts)
	put := func(version uint32) (conn.EventResult, error) {
		return c.conn().Submit(ctx, event, &command.PutEvent{ExpectedVersion: version, Spec: spec, Confirm: o.confirm})
	}
	result, err := put(o.version)
	if result.Outcome == holdfast.EventChanged && o.version == 0 { // the event exists already
		result, err = put(result.Version)
	}
	if err != nil {
		return Applied{}, err
	}
	return Applied{EventRef: result.Ref, Version: result.Version, LogPosition: result.LogPosition}, nil
}
