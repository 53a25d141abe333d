package order

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func (a *app) orderSearch() *cobra.Command {
	c := &cobra.Command{
		Use:   "search [TEXT]",
		Short: "Find a caller's orders in all events, by name, address, code or seat",
		Long: `Find orders in all events, the newest first. Case and accents do not matter, and names that are spelt a little
differently come after the others, marked with ~. A seat can be C12, "row c seat 12" or "Stalls C-12".

Without TEXT it is read from standard input: do that for names and addresses, so that the list of processes does not
show them. One call reads about 50,000 orders, and prints a cursor if older events are left.`,
		Example: `  echo anna muller | holdfast order search
  holdfast order search K7M3QXA`,
		Args: cobra.MaximumNArgs(1),
	}
	var request organizer.FindRequest
	organization := c.Flags().
		String("organization", "", "search only its events; by default yours, or all for an operator")
	c.Flags().StringVar(&request.Event, "event", "", "search only this event")
	c.Flags().StringVar(&request.Show, "show", "", "search only the dates of the show that has this name")
	c.Flags().StringVar(&request.State, "state", "", "only orders in this state: "+strings.Join(organizer.OrderStates, ", "))
	c.Flags().StringVar(&request.Cursor, "cursor", "", "the cursor that the last call has printed")
	c.Flags().IntVar(&request.Limit, "limit", 50, "number of orders, at most 200")
	keys := cli.AddMasterKeysFlag(c)
	c.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if request.Query = strings.Join(args, ""); len(args) == 0 && request.State == "" {
			if request.Query, err = cli.ReadLine(cmd.InOrStdin()); err != nil {
				return err
			}
		}
		caller, err := a.OrganizerOf(cmd, *organization)
		if err != nil {
			return err
		}
		if _, atSite := caller.(*organizer.Client); !atSite && *keys == "" {
			fmt.Fprintln(
				a.Err,
				"! names and addresses are not searched: give --master-keys-file, or use holdfast login",
			)
		}
		found, err := organizer.FindOrders.Call(cmd.Context(), caller, request)
		if err != nil {
			return err
		}
		return a.Print(foundOutput(found))
	}
	return c
}

type foundOutput organizer.FoundOrders

func (o foundOutput) Table(w io.Writer) {
	console.Row(w, "EVENT", "CODE", "STATE", "AMOUNT", "SEATS", "NAME", "MAIL")
	for _, item := range o.Items {
		if item.Similar {
			item.Name = "~" + item.Name
		}
		console.Row(w, item.EventName, item.Code, item.Status, console.Money(item.Amount), console.SeatList(item.Seats),
			item.Name, item.Mail)
	}
	if o.Truncated {
		console.Row(w, "More orders match: narrow the search, or raise --limit.")
	}
	if len(o.Unfinished) > 0 {
		console.Row(w, "Not searched to the end: "+strings.Join(o.Unfinished, ", "))
	}
	if o.HasMore {
		console.Row(w, "For older events, repeat with --cursor "+o.NextCursor)
	}
}
