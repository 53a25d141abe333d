package organize

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
)

func eventCancel(a *cli.App) *command {
	c, in := fromRow(a, organizer.CancelEvent)
	return announced(c, organizer.PreviewCancellation, in, func(e *organizer.Event, news organizer.Announcement) error {
		if !in.Confirm && !e.Cancelled && !c.ask("%s\nCancel %s for good?", describeAnnouncement(news), e.Name) {
			return c.usage("this refunds all %d orders of %s and cannot be undone: add --yes", news.Orders, e.Name)
		}
		in.Confirm = true
		_, err := call(c, organizer.CancelEvent, *in)
		return err
	})
}
