package operate

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
)

func (a *app) eventOffload() *cobra.Command {
	return &cobra.Command{
		Use:   "offload EVENT",
		Short: "Move a finished event from the nodes' memory to their disks now",
		Long: `Move a finished event, with all other dates of its show, from the nodes' memory to their disks now. Nodes do this
automatically some time after the last date: see --offload-after of "node run". The orders can still be found, reported,
refunded and erased.

Each date must be over or cancelled, or have no time and a closed sale. It must have no pending capture, refund or email,
and no open dispute. It takes CPU time on every node, so do not run this during a large sale.`,
		Example: "  holdfast event offload hamlet-2027-03-12",
		Args:    cobra.ExactArgs(1),
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, args []string) error {
			e, err := c.Event(cmd.Context(), cli.ParseEventRef(args[0]))
			if err == nil {
				err = admin.Of(c).OffloadEvent(cmd.Context(), e.EventRef)
			}
			if err != nil {
				return err
			}
			return a.Print(offloadedOutput{Event: e.ID.String(), Name: e.Name, Orders: e.Orders,
				OtherDates: max(len(e.Dates)-1, 0)})
		}),
	}
}

type offloadedOutput struct {
	Event      string `json:"event"`
	Name       string `json:"name"`
	Orders     int    `json:"orders"`
	OtherDates int    `json:"other_dates,omitempty"`
}

func (o offloadedOutput) Table(w io.Writer) {
	fmt.Fprintf(w, "%s is offloaded; orders: %d\n", o.Name, o.Orders)
	if o.OtherDates > 0 {
		fmt.Fprintf(w, "other dates of its show, offloaded with it: %d\n", o.OtherDates)
	}
}
