package organize

import (
	"fmt"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
)

func eventCancel(a *cli.App) *command {
	c, in := fromRow(a, organizer.CancelEvent)
	return announced(c, organizer.PreviewCancellation, in, func(e *organizer.Event, news organizer.Announcement) error {
		what := e.Name
		if len(news.Dates) > 1 {
			what = fmt.Sprintf("%d dates of %s", len(news.Dates), e.Show)
		}
		isRepeat := e.Cancelled && len(news.Dates) <= 1
		if !in.Confirm && !isRepeat && !c.ask("%s\nCancel %s for good?", describeAnnouncement(news), what) {
			return c.usage("this refunds all %d orders of %s and cannot be undone: add --yes", news.Orders, what)
		}
		in.Confirm = true
		_, err := call(c, organizer.CancelEvent, *in)
		return err
	})
}
