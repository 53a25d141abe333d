package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Queue reads an event's queue. It returns an error of kind holdfast.NotFound if the event has no queue.
func (c *Client) Queue(ctx context.Context, event holdfast.EventRef, opts ...ReadOption) (holdfast.Queue, error) {
	return conn.Ask(ctx, c, event, query.Queue, query.None{}, conn.ReadOptions(opts)...)
}

// DrawRecord downloads the public record of a queue's lottery. Pass it to draw.Verify to check that the lottery was
// fair.
func (c *Client) DrawRecord(ctx context.Context, event holdfast.EventRef, opts ...ReadOption) (*draw.Record, error) {
	pages, err := conn.AllPages(ctx, c, event, query.DrawRecord, query.None{}, conn.ReadOptions(opts)...)
	if err != nil {
		return nil, err
	}
	record := pages[0]
	for _, page := range pages[1:] {
		record.Batches = append(record.Batches, page.Batches...)
	}
	return &record, nil
}
