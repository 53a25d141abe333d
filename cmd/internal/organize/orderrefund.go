package organize

import (
	"cmp"
	"io"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func init() { screen(drawRefundPreview) }

func orderRefund(a *cli.App) *command {
	c, in := fromRow(a, organizer.Refund)
	preview := c.Flags().Bool("preview", false, "show what the buyer would get, and change nothing")
	c.run = func() error {
		if c.Flags().Changed("manual") && in.ManualReference == "" { // the provider would refund the money again
			return c.usage("--manual needs a reference")
		}
		if len(in.Seats)+len(in.Tickets) == 0 && in.AmountMinor == nil && !in.OnlyFees && !in.OnlyDonation {
			in.All = true
		}
		if *preview {
			return printResult(c, organizer.PreviewRefund, *in)
		}
		return c.callAndPrint()
	}
	return c
}

func drawRefundPreview(w io.Writer, o organizer.RefundPreview) {
	console.Row(w, "the buyer would get", console.Money(o.Amount))
	console.Row(w, "you would keep", console.Minor(o.KeptMinor, o.Amount.Currency))
	console.Row(w, "tickets to refund", cmp.Or(strings.Join(o.Tickets, " "), "none"))
	for _, p := range o.Payouts {
		text := console.Minor(p.AmountMinor, o.Amount.Currency) + ", " + p.Method + ", " + p.State
		if p.State == holdfast.RefundHasFailed.String() {
			text += ": the payment was charged back, or the payment account is disconnected"
		}
		console.Row(w, "refund", text)
	}
	if len(o.Used) > 0 {
		console.Row(w, "have entered", strings.Join(o.Used, " ")+"; this needs --even-if-used")
	}
	if len(o.Transferred) > 0 {
		console.Row(w, "held by friends", strings.Join(o.Transferred, " "))
	}
}
