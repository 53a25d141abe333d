package order

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func (a *app) orderRecall() *cobra.Command {
	c := &cobra.Command{
		Use:   "recall EVENT ORDER --ticket N",
		Short: "Give a ticket that was passed on back to its buyer",
		Long: `Give a ticket that has reached the wrong person back to the order's buyer. It gets a new code, and both people get a
mail.`,
		Example: `  holdfast order recall concert K7M3QXA --ticket 2`,
		Args:    cobra.ExactArgs(2),
	}
	ticket := c.Flags().Int("ticket", 0, "the ticket's number in the order, from 1")
	return a.orderDesk(c, func(r *orderRun, _ []string) error {
		if *ticket == 0 {
			return console.Usage(c, "give the ticket's number with --ticket")
		}
		return printOrder(r, organizer.RecallTicket,
			organizer.RecallRequest{
				OrderAction: organizer.OrderAction{Event: r.Event.Name, Order: r.id.String()},
				Ticket:      *ticket,
			})
	})
}
