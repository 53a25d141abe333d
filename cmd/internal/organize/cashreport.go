package organize

import (
	"cmp"
	"io"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func init() { screen(drawCashReport) }

func orderCashReport(a *cli.App) *command {
	c, in := fromRow(a, organizer.GetCashReport)
	c.Flags().Lookup("day").Usage += "; by default today on this machine"
	return c.before(func() error {
		in.Day = cmp.Or(in.Day, time.Now().Format(time.DateOnly))
		return nil
	})
}

func drawCashReport(w io.Writer, o organizer.CashReport) {
	console.Row(w, "CASHIER", "BY", "ORDERS", "TICKETS", "SOLD", "COLLECTED", "PAID OUT", "NET")
	for _, t := range o.Totals {
		console.Row(w, t.Cashier, t.By, t.Orders, t.Tickets, console.Minor(t.SoldMinor, t.Currency),
			console.Minor(t.CollectedMinor, t.Currency), console.Minor(t.RefundedMinor, t.Currency),
			console.Minor(t.NetMinor(), t.Currency))
	}
}
