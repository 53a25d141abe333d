package operate

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/organize"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

func (a *app) queueDraw() *cobra.Command {
	return &cobra.Command{
		Use:   "draw EVENT",
		Short: "Draw the order of a queue without a draw time in its event file",
		Long: `Draw the order of a queue without a draw time in its event file. All buyers who have joined take part. When the event
file has a draw time, the draw runs automatically. When it has a random beacon, a frontend submits the beacon's value, and
this command works only after the fallback time.`,
		Example: "  holdfast queue draw harbour-arena-last-night",
		Args:    cobra.ExactArgs(1),
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, args []string) error {
			if err := conn.Of(c).Send(cmd.Context(), cli.ParseEventRef(args[0]), &command.Draw{}); err != nil {
				return err
			}
			return organize.Print(a.App, cmd, "", organizer.GetQueue, organizer.EventRef{Event: args[0]})
		}),
	}
}
