package client

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Picture downloads an event's picture. It returns an error of kind holdfast.NotFound if no picture has been uploaded.
func (c *Client) Picture(ctx context.Context, event holdfast.EventRef, opts ...ReadOption) ([]byte, error) {
	return conn.Ask(ctx, c, event, query.Picture, query.None{}, conn.ReadOptions(opts)...)
}

// PutPicture uploads an event's picture. The event's spec must already contain the picture's hash; otherwise the upload
// is refused with holdfast.EventChanged.
func (c *Client) PutPicture(ctx context.Context, event holdfast.EventRef, data []byte) error {
	_, err := c.conn().Submit(ctx, event, &command.PutPicture{Data: data})
	return err
}
