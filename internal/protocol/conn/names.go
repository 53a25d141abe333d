package conn

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file lets requests use names, such as a tier's, where commands have indexes. The client caches each event's
// description, so names cost no round trip. The command says which version of the description it used, and the shard
// refuses it unexecuted if the event has been edited since.

// describedMax limits the cache. Above it, an arbitrary event makes room.
const describedMax = 256

// editsMax is how many edits of an event one call outlasts. After that it is refused with holdfast.EventChanged.
const editsMax = 4

type descriptions struct {
	mu     sync.Mutex
	events map[holdfast.EventID]*description
}

// description is one event's entry in the cache.
type description struct {
	reading chan struct{} // has an element while a call reads the event, so that the others wait and share its answer
	started atomic.Uint64 // number of reads that have started
	latest  atomic.Pointer[described]
}

type described struct {
	event view.Event
	read  uint64 // number of the read that returned the event, from 1
}

func (all *descriptions) of(event holdfast.EventID) *description {
	all.mu.Lock()
	defer all.mu.Unlock()
	if d, ok := all.events[event]; ok {
		return d
	}
	if all.events == nil {
		all.events = map[holdfast.EventID]*description{}
	}
	for other := range all.events {
		if len(all.events) < describedMax {
			break
		}
		delete(all.events, other)
	}
	d := &description{reading: make(chan struct{}, 1)}
	all.events[event] = d
	return d
}

// after returns the event from a read whose number is greater than read. It makes that read if there has been none.
func (d *description) after(ctx context.Context, c *Conn, event holdfast.EventRef, read uint64) (*described, error) {
	if known := d.latest.Load(); known != nil && known.read > read {
		return known, nil
	}
	ctx, cancel := context.WithDeadline(ctx, c.Deadline(ctx))
	defer cancel()
	select {
	case d.reading <- struct{}{}:
		defer func() { <-d.reading }()
	case <-ctx.Done():
		return nil, &holdfast.Error{Kind: holdfast.Unavailable, Shard: event.Shard, Err: ctx.Err(),
			Message: "the event could not be read in time; nothing was changed"}
	}
	if known := d.latest.Load(); known != nil && known.read > read {
		return known, nil
	}
	fresh := &described{read: d.started.Add(1)}
	var err error
	if fresh.event, err = Ask(ctx, c, event, query.Event, query.None{}); err != nil {
		return nil, err
	}
	if fresh.event.Spec.Status == eventspec.StatusDeleted {
		return nil, DeletedError("", fresh.event.Name)
	}
	d.latest.Store(fresh)
	return fresh, nil
}

// SubmitNamed submits the command that build makes from the event's description. The command must carry e.Version as
// its SpecVersion. If the description turns out to be old, SubmitNamed reads the event and calls build again. build
// must not change e.
func (c *Conn) SubmitNamed(ctx context.Context, op string, event holdfast.EventRef,
	build func(e *view.Event) (command.Command, error)) (result EventResult, err error) {
	if event, err = c.Resolve(ctx, event); err != nil {
		return result, WithOp(op, err)
	}
	d := c.descriptions.of(event.ID)
	earlier := d.started.Load()
	outdated := uint64(0)
	for range editsMax + 1 {
		known, failed := d.after(ctx, c, event, outdated)
		if failed != nil {
			return EventResult{}, WithOp(op, failed)
		}
		cmd, failed := build(&known.event)
		if failed != nil {
			result = EventResult{}
			err = WithOp(op, failed)
			if known.read > earlier {
				break
			}
			outdated = earlier // the name may have been added since the description was read
			continue
		}
		if result, err = c.Submit(ctx, event, cmd); !errors.Is(err, holdfast.EventChanged) {
			break
		}
		outdated = known.read
	}
	return result, err
}
