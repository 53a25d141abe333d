package eventplan

import (
	"context"
	"errors"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file sends the commands that create, change and delete one event.

// An Option modifies a change of an event. The event's shard decides every change: see docs/reference/rules.md.
type Option func(*changeOptions)

type changeOptions struct {
	confirm bool
	version uint32
}

// Confirm allows a change that affects people who have tickets, and that may send each of them an email. Without it, such
// a change is refused with holdfast.ConfirmationRequired.
func Confirm() Option { return func(o *changeOptions) { o.confirm = true } }

// IfVersion makes Put fail with holdfast.EventChanged if the event's spec no longer has this
// version. Pass the version that was shown to the person who confirms, such as that of a plan. 0 means any version.
func IfVersion(version uint32) Option { return func(o *changeOptions) { o.version = version } }

func changeOptionsOf(opts []Option) (o changeOptions) {
	for _, opt := range opts {
		opt(&o)
	}
	return o
}

// Applied is the result of Put.
type Applied struct {
	holdfast.EventRef
	Version     uint32 // version of the event's spec, starting at 1 for a new event
	LogPosition holdfast.LogPosition
}

// Preview reports what Put would change, without changing anything. A later Put may have a different
// result if the event changes in between: see IfVersion. Like Put, it fails with holdfast.NameTaken if another show
// has reserved the name of a new event, or that of its show.
func Preview(ctx context.Context, c *client.Client, spec eventspec.Spec) (view.Plan, error) {
	if err := spec.ValidateNew(); err != nil {
		return view.Plan{}, err
	}
	event, err := conn.Of(c).Resolve(ctx, client.Named(spec.Name))
	var plan view.Plan
	if err == nil {
		request := query.PlanRequest{Spec: spec.WithoutRemoved()}
		plan, err = conn.Ask(ctx, c, event, query.Plan, request)
	}
	if errors.Is(err, holdfast.NotFound) {
		conn.Of(c).EvictEvent(event)
		return view.Plan{Next: spec.AsNew()}, checkName(ctx, c, &spec)
	} else if err != nil {
		return view.Plan{}, conn.WithOp("plan event", err)
	}
	return plan, nil
}

// checkName returns the refusal that the directory would give a new event, so that a file with several dates fails
// before the first is created.
func checkName(ctx context.Context, c *client.Client, spec *eventspec.Spec) error {
	request := query.NameRequest{Name: spec.Name, Show: spec.ShowName(), Organization: spec.Organization}
	conflict, err := conn.AskDirectory(ctx, c, query.CheckName, request)
	if err != nil || conflict.Field == "" {
		return err
	}
	return &holdfast.Refusal{Op: "plan event", Outcome: holdfast.NameTaken, Field: conflict.Field, Reason: conflict.Reason}
}

// Put creates the event named in spec, or updates it to match spec. Applying the same spec twice changes
// nothing, so it is safe to retry after a holdfast.Unknown error. A new event is a draft, hidden from visitors until
// it is published, unless its Status is unset. Put never changes the Status of an existing event.
//
// While the event is a draft without holds or orders, all but its name and organization can change. Later, seats,
// tiers and price types can still be added, but seats can be removed only if no buyer has them. The payment account
// cannot change after the first payment, and after the first order only a postponement changes the date. Disallowed
// changes fail with holdfast.EventConflict, and concurrent changes with holdfast.EventChanged. Changes that affect
// people who have tickets need Confirm; Preview lists them.
func Put(ctx context.Context, c *client.Client, spec eventspec.Spec, opts ...Option) (Applied, error) {
	const op = "apply event"
	if err := spec.ValidateNew(); err != nil {
		return Applied{}, err
	}
	spec = spec.WithoutRemoved()
	spec = spec.AsNew()
	ctx, cancel := context.WithDeadline(ctx, conn.Of(c).Deadline(ctx)) // one deadline for all steps
	defer cancel()

	// Ask shard 0, which lists all events, to assign an id and a shard to this one. If an event with this name already
	// exists, it returns that event's id and shard instead.
	assigned, err := conn.Of(c).SubmitToShard(ctx, holdfast.Directory, &command.AssignEvent{Spec: spec})
	if err != nil && (assigned.Outcome != holdfast.EventConflict || assigned.Event == 0) {
		return Applied{}, err
	}
	event := holdfast.EventRef{Name: spec.Name, ID: assigned.Event, Shard: assigned.Shard}
	conn.Of(c).CacheEvents(holdfast.EventSummary{EventRef: event})

	// Version 0 creates the event on its shard. This changes nothing if the shard's leader has already learned of the
	// new event from shard 0 and created it.
	o := changeOptionsOf(opts)
	put := func(version uint32) (conn.EventResult, error) {
		cmd := &command.PutEvent{ExpectedVersion: version, Spec: spec, Confirm: o.confirm}
		return conn.Of(c).Submit(ctx, event, cmd)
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

// Delete deletes a draft event and all its data, and frees its name for reuse. An event that has been published or
// on sale cannot be deleted, because buyers may have seen it: close its sale instead. It is safe to retry. If the event
// is already gone, the error is of kind holdfast.NotFound. Pass the event's ID if its name may be reused before a retry.
func Delete(ctx context.Context, c *client.Client, event holdfast.EventRef) error {
	const op = "delete event"
	event, err := conn.Of(c).Resolve(ctx, event)
	if err != nil {
		return conn.WithOp(op, err)
	}
	current, err := conn.Ask(ctx, c, event, query.Event, query.None{}) // it may be deleted already
	if err != nil {
		return conn.WithOp(op, err)
	}
	defer conn.Of(c).EvictEvent(current.EventRef)
	// This succeeds for a deleted event too, because an earlier call may have been interrupted before it freed the name.
	if err := conn.Of(c).Send(ctx, current.EventRef, &command.DeleteEvent{}); err != nil {
		return err
	}
	freeName := &command.AssignEvent{Header: command.Header{Event: current.ID}, Spec: current.Spec.Deleted()}
	err = conn.Of(c).SubmitToDirectory(ctx, freeName)
	if errors.Is(err, holdfast.EventUnknown) { // the name is free already, or belongs to a newer event
		return conn.DeletedError(op, current.Name)
	}
	return err
}
