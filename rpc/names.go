package rpc

import (
	"context"
	"fmt"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/directory"
	"github.com/holdfast-db/holdfast/node"
)

// The directory and a shard each store an event's name, show and organization, and neither can see the other.
// A shard never lets them change. This file keeps them equal when an event is created, and when its name is freed.
// It reads this node's replicas, which may lag; what it looks for never changes back, so a lag lets nothing wrong pass.

// checkNames returns an error if a command of the batch would make the directory and a shard disagree about an event.
func (s *Server) checkNames(ctx context.Context, shard holdfast.ShardID, batch []byte) error {
	for len(batch) > 0 {
		cmd, rest, err := command.Split(batch)
		if err != nil {
			return err
		}
		batch = rest
		decoded, err := command.Decode(cmd)
		switch c := decoded.(type) {
		case *command.PutEvent:
			err = s.checkCreation(ctx, shard, c.Event, &c.Spec)
		case *command.AssignEvent:
			if c.Spec.Status == eventspec.StatusDeleted {
				err = s.checkDeleted(ctx, c.Event)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkCreation lets a shard create an event only as the directory has assigned it.
func (s *Server) checkCreation(
	ctx context.Context, shard holdfast.ShardID, id holdfast.EventID, spec *eventspec.Spec,
) error {
	var known bool
	if _, err := s.node.Read(ctx, shard, true, func(m *fsm.Machine) {
		_, migrated := m.MigratedTo(id)
		known = migrated || m.Spec(id) != nil || m.Cold(id) != nil
	}); err != nil || known {
		return err
	}
	a, err := s.assignment(ctx, id)
	var field string
	switch {
	case err != nil:
		return err
	case a.Name != spec.Name || a.Deleted:
		field = "name"
	case a.Organization != spec.Organization:
		field = "organization"
	case a.Show != spec.ShowName():
		field = "show"
	case a.Shard != shard:
		field = "shard"
	default:
		return nil
	}
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "create event", Field: field,
		Message: fmt.Sprintf("%s is registered with another %s; nothing was changed", id, field)}
}

// checkDeleted lets the directory free an event's name only after the event's shard has deleted the event.
func (s *Server) checkDeleted(ctx context.Context, id holdfast.EventID) error {
	a, err := s.assignment(ctx, id)
	if err != nil {
		return err
	}
	var spec *eventspec.Spec
	_, err = s.node.Read(node.ForEvent(ctx, id), a.Shard, true, func(m *fsm.Machine) { spec = m.Spec(id) })
	if err != nil {
		return err
	}
	if spec == nil || spec.Status != eventspec.StatusDeleted {
		return &holdfast.Error{Kind: holdfast.Unavailable, Op: "free name", Field: "event",
			Message: id.String() + " is not deleted, as far as this node knows; it keeps its name"}
	}
	return nil
}

func (s *Server) assignment(ctx context.Context, id holdfast.EventID) (a directory.Assignment, err error) {
	var found bool
	_, err = s.node.ReadDirectory(ctx, true, func(m *directory.Machine) { a, found = m.ByID(id) })
	if err == nil && !found {
		err = &holdfast.Error{Kind: holdfast.Unavailable, Field: "event",
			Message: id.String() + " is not registered, as far as this node knows; nothing was changed"}
	}
	return a, err
}
