package client

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Named returns a reference to the event with this name.
func Named(name string) holdfast.EventRef { return holdfast.EventRef{Name: name} }

// Locate looks up an event by name or id, and returns a reference with its ID and Shard set. If the event does not
// exist, the error is of kind holdfast.NotFound.
func (c *Client) Locate(ctx context.Context, event holdfast.EventRef) (holdfast.EventRef, error) {
	event, err := c.conn().Resolve(ctx, event)
	if err != nil {
		return event, conn.WithOp("find event", err)
	}
	return event, nil
}

// Event reads an event.
func (c *Client) Event(ctx context.Context, event holdfast.EventRef, opts ...ReadOption) (view.Event, error) {
	e, err := conn.Ask(ctx, c, event, query.Event, query.None{}, conn.ReadOptions(opts)...)
	if err == nil && e.Spec.Status == eventspec.StatusDeleted {
		c.conn().EvictEvent(e.EventRef) // drop it from the cache, because a new event may reuse the name
		return view.Event{}, conn.DeletedError("get event", e.Name)
	}
	return e, err
}

// Dates returns all dates of an event's show, drafts included, ordered by their start. e is one of them, and is the only
// one if the show has no others. It reads the other dates concurrently.
func (c *Client) Dates(ctx context.Context, e *view.Event, opts ...ReadOption) ([]view.Event, error) {
	others := slices.DeleteFunc(slices.Clone(e.Dates), func(id holdfast.EventID) bool { return id == e.ID })
	dates := make([]view.Event, len(others), len(others)+1)
	err := parallel.Each(len(others), func(i int) (err error) {
		dates[i], err = c.Event(ctx, holdfast.EventRef{ID: others[i]}, opts...)
		if errors.Is(err, holdfast.NotFound) {
			return nil
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	dates = append(slices.DeleteFunc(dates, func(date view.Event) bool { return date.ID == 0 }), *e)
	slices.SortFunc(dates, func(a, b view.Event) int {
		return cmp.Or(cmp.Compare(a.Spec.Details.Starts.UnixMs, b.Spec.Details.Starts.UnixMs), cmp.Compare(a.ID, b.ID))
	})
	return dates, nil
}

// Events returns all events of the cluster, ordered by id. That includes those of past years, so its cost grows with the
// site's age: prefer FindEvents or EventPage. The client remembers the events' shards.
func (c *Client) Events(ctx context.Context, opts ...ReadOption) ([]holdfast.EventSummary, error) {
	return c.FindEvents(ctx, holdfast.EventFilter{}, opts...)
}

// FindEvents returns the events that a filter selects, from as many pages as that takes.
func (c *Client) FindEvents(
	ctx context.Context, filter holdfast.EventFilter, opts ...ReadOption,
) ([]holdfast.EventSummary, error) {
	return c.conn().FindEvents(ctx, filter, conn.ReadOptions(opts)...)
}

// EventPage returns one page of the events that a filter selects. It costs as much as that page.
func (c *Client) EventPage(
	ctx context.Context, filter holdfast.EventFilter, opts ...ReadOption,
) (holdfast.EventPage, error) {
	return c.conn().EventPage(ctx, filter, conn.ReadOptions(opts)...)
}

// EventChanges returns how the list of events has changed since it had the version of an EventPage, or of an earlier
// call. A program that keeps a copy of the list calls it regularly. An organization's users may not call it.
func (c *Client) EventChanges(
	ctx context.Context, since holdfast.EventListVersion, opts ...ReadOption,
) (holdfast.EventChanges, error) {
	changes, err := conn.AskDirectory(ctx, c, query.EventChanges, since, conn.ReadOptions(opts)...)
	c.conn().CacheEvents(changes.Changed...)
	return changes, err
}

// Image downloads an event's image. It returns an error of kind holdfast.NotFound if no image has been uploaded.
func (c *Client) Image(ctx context.Context, event holdfast.EventRef, opts ...ReadOption) ([]byte, error) {
	return conn.Ask(ctx, c, event, query.Image, query.ImageRequest{}, conn.ReadOptions(opts)...)
}
