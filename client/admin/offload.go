package admin

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// OffloadEvent moves a finished event from the nodes' memory to their disks now. The cluster does so by itself some time
// after the event's end. Every read and command for the event still works afterwards, only a little slower. It is
// refused with holdfast.EventNotFinished if the event is not over or has pending work. It is safe to retry.
func (c *Client) OffloadEvent(ctx context.Context, event holdfast.EventRef) error {
	_, err := c.conn().Submit(ctx, event, &command.OffloadEvent{})
	return err
}
