package admin

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// OffloadEvent moves a finished event, with all other dates of its show, from the nodes' memory to their disks now. The
// cluster does so by itself some time after the last date. Every read and command still works afterwards, only slower. It
// is refused with holdfast.EventNotFinished if a date is not over or has pending work, or if the show is too large. It is
// safe to retry.
func (c *Client) OffloadEvent(ctx context.Context, event holdfast.EventRef) error {
	_, err := c.conn().Submit(ctx, event, &command.OffloadEvent{})
	return err
}
