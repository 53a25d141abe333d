package organize

import (
	"fmt"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
)

func eventVenue(a *cli.App) *command {
	c, in := fromRow(a, organizer.ChangeVenue)
	return announced(c, organizer.PreviewVenueChange, in, func(e *organizer.Event, news organizer.Announcement) error {
		question := fmt.Sprintf("%s\nChange the venue of %s, and email its buyers?", describeAnnouncement(news), e.Name)
		if err := callConfirmed(c, organizer.ChangeVenue, in, &in.Confirm, question); err != nil {
			return err
		}
		a.Progress("Write the new venue into the event's file too.")
		return nil
	})
}
