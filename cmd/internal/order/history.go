package order

import (
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func (a *app) orderHistory() *cobra.Command {
	return &cobra.Command{
		Use:     "history EVENT ORDER",
		Short:   "List an order's payments, mails, changes, transfers and scans, and who made them",
		Example: "  holdfast order history concert K7M3QXA",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			history, err := cli.Call(
				a.App,
				cmd,
				organizer.GetOrderHistory,
				organizer.OrderRef{Event: args[0], Order: args[1]},
			)
			if err != nil {
				return err
			}
			return a.Print(historyOutput(history))
		},
	}
}

type historyOutput organizer.History

func (o historyOutput) Table(w io.Writer) {
	console.Row(w, "TIME", "WHAT", "AMOUNT", "TICKETS", "BY")
	for _, x := range o.Items {
		amount := ""
		if x.Amount != nil {
			amount = console.Money(*x.Amount)
		}
		console.Row(w, x.At.Format(console.TimeLayout), x.Text, amount, strings.Join(x.Tickets, " "), x.Author)
	}
}
