package organize

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
)

func eventEmail(a *cli.App) *command {
	c, in := fromRow(a, organizer.EmailHolders)
	return announced(c, organizer.PreviewHolderEmail, in, func(_ *organizer.Event, news organizer.Announcement) error {
		question := describeAnnouncement(news) + "\nSend this email?"
		return callConfirmed(c, organizer.EmailHolders, in, &in.Confirm, question)
	})
}
