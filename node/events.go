package node

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/directory"
)

// This file has the leader's tasks for events: it creates those that the directory has assigned to its shard, and
// follows changes of time zone rules.

// createAssignedEvents creates any event that the directory (shard 0) has assigned to this shard but that does not
// exist here yet. The client that requested the event may be creating it too, which is harmless because the command is
// idempotent.
func (g *group) createAssignedEvents(ctx context.Context) {
	dir := g.directoryGroup()
	assigned := []directory.Assignment(nil)
	if g.shard == holdfast.Directory || dir == nil {
		return
	}
	_, err := dir.applier.withMachine(func(m machine) { assigned = m.(directoryMachine).Assignments() })
	if err != nil {
		return
	}
	for ; g.tasks.assignmentsDone < len(assigned); g.tasks.assignmentsDone++ {
		a := assigned[g.tasks.assignmentsDone]
		if a.Shard != g.shard || a.MigrationCount > 0 || a.FirstSpec == nil {
			continue
		}
		found := false
		if _, err := g.applier.withMachine(func(m machine) {
			_, found = m.(salesMachine).Machine.Listing(a.Event)
			found = found || migratedError(m, a.Event) != nil
		}); err != nil {
			return
		}
		if found {
			continue
		}
		if err := g.createEvent(ctx, a); err == holdfast.EventOffloaded {
			return // the earlier dates of its show are being reloaded
		} else if err != nil {
			g.log.Warn("could not create an assigned event yet", "shard", uint32(g.shard), "event", a.Event.String(),
				"error", err)
			return
		}
	}
}

func (g *group) createEvent(ctx context.Context, a directory.Assignment) error {
	// EventChanged and EventConflict are not errors here: another caller created the event first, and may have changed
	// it since.
	err := g.execute(ctx, a.Event, &command.PutEvent{Spec: *a.FirstSpec})
	if err != nil && err != holdfast.EventChanged && err != holdfast.EventConflict {
		return err
	}
	g.log.Info("created the event", "shard", uint32(g.shard), "event", a.Event.String(), "name", a.Name)
	return nil
}

// execute submits a command of the leader's own, and waits for it. A refusal is returned as its holdfast.Outcome.
func (g *group) execute(ctx context.Context, event holdfast.EventID, c command.Command) error {
	at, err := g.applier.withMachine(func(machine) {})
	if err != nil {
		return err
	}
	c.Head().ID = newCommandID(at.Clock).ForShard(g.shard)
	c.Head().Event = event
	reply := make(chan Reply, 1)
	// Priority, because a refund may wait for a reload, and must get through when the disk is nearly full.
	_, reloads := c.(*command.ReloadEvent)
	err = g.submit(Batch{Shard: g.shard, Commands: command.Append(nil, c), Count: 1, Priority: reloads,
		Done: func(r Reply) { reply <- r }})
	if err != nil {
		return err
	}
	select {
	case r := <-reply:
		if r.Err != nil {
			return r.Err
		}
		var result command.Result
		if _, err := command.DecodeResult(r.Results, &result); err != nil || result.Outcome == holdfast.OK {
			return err
		}
		return result.Outcome
	case <-ctx.Done():
		return ctx.Err()
	}
}

// applyTimeZoneChanges handles changes to time zone rules, such as a new date for daylight saving time. Events are
// scheduled in local time, but run on the Unix times computed from it. This method recomputes those, so that a sale
// still opens at the announced local time. It runs once a minute, so a failed update is retried.
func (g *group) applyTimeZoneChanges(now time.Duration) {
	if g.shard == holdfast.Directory || now < g.tasks.nextTimeZoneCheck {
		return
	}
	g.tasks.nextTimeZoneCheck = now + time.Minute
	var events []view.Event
	var clock holdfast.Clock
	_, err := g.applier.withMachine(func(m machine) {
		events = m.(salesMachine).Machine.Specs()
		clock = m.Clock()
	})
	if err != nil {
		return
	}
	for _, e := range events {
		updatedSpec, changedFields := timezone.Recompute(&e.Spec, g.clock.Now())
		if len(changedFields) == 0 {
			continue
		}
		c := command.PutEvent{
			Header:          command.Header{ID: newCommandID(clock), Event: e.ID},
			ExpectedVersion: e.Version,
			Spec:            updatedSpec.WithoutRemoved(),
		}
		err := g.submit(Batch{Shard: g.shard, Commands: command.Append(nil, &c), Count: 1, Done: func(Reply) {}})
		g.log.Warn("moving times of an event, because the rules of its time zone have changed", "event", e.ID.String(),
			"fields", changedFields, "release", updatedSpec.TimeZone.Release, "error", err)
	}
}
