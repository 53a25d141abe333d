package event

import (
	"cmp"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

func (a *app) eventDates() *cobra.Command {
	return &cobra.Command{
		Use:     "dates SHOW",
		Short:   "List the dates of a show; give its name, or that of one date",
		Example: "  holdfast event dates hamlet",
		Args:    cobra.ExactArgs(1),
		RunE:    a.printDates,
	}
}

func (a *app) printDates(cmd *cobra.Command, args []string) error {
	dates, err := cli.Call(a.App, cmd, organizer.ListDates, organizer.EventRef{Event: args[0]})
	if err != nil {
		return err
	}
	return a.Print(datesOutput(dates))
}

type datesOutput organizer.DateList

func (o datesOutput) Table(w io.Writer) {
	console.Row(w, "DATE", "STARTS", "STATUS", "SALE", "CAPACITY", "FREE", "SOLD")
	for _, e := range o.Items {
		starts := ""
		if e.StartsAt != nil {
			starts = timezone.In(e.StartsAt.UnixMilli(), e.TimeZone).Format("Mon 2006-01-02 15:04")
		}
		console.Row(w, e.Name, starts, cmp.Or(e.Status, "-"), e.Sale, e.Total.Capacity, e.Total.Free, e.Total.Sold)
	}
}
