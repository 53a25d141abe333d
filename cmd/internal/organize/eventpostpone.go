package organize

import (
	"fmt"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
)

func eventPostpone(a *cli.App) *command {
	c, in := fromRow(a, organizer.PostponeEvent)
	return announced(c, organizer.PreviewPostponement, in, func(e *organizer.Event, news organizer.Announcement) error {
		question := fmt.Sprintf("%s\nPostpone %s, and email its buyers?", describeAnnouncement(news), e.Name)
		if err := callConfirmed(c, organizer.PostponeEvent, in, &in.Confirm, question); err != nil {
			return err
		}
		a.Progress("%s", news.Change)
		a.Progress(`Write the new date into the event's file too: see "event export %s".`, e.Name)
		return nil
	})
}
