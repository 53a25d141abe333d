package order

import (
	"cmp"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// refundFlags holds the flags of "order refund".
type refundFlags struct {
	seats, tickets                 []string
	all, keep, preview, owed       bool
	amount, reason, repeat, byHand string
}

func (a *app) orderRefund() *cobra.Command {
	var f refundFlags
	c := &cobra.Command{
		Use:   "refund EVENT ORDER",
		Short: "Refund an order, some of its tickets, or an amount",
		Long: `Refund an order, or some of its tickets. When this command has succeeded the refund is recorded, and a frontend makes it at
the payment provider. The seats are on sale again at once, unless --keep-seats is given.

With --reason buyer the event's rules decide whether fees are kept; with --reason organizer fees are refunded too.

--amount alone refunds that much, up to what was paid, and leaves the tickets valid. Each run refunds it again, so use
--command-id to repeat one whose result is unknown. With --seat, --ticket or --all the buyer gets the amount instead of
what the tickets cost.

With --by-hand you have returned the money yourself, and the provider is not asked. For a refund that has failed, use
"payments mark-refunded". Add --owed to record only what a cancellation or a return left you owing for an order that
was not paid online; its other tickets stay valid.`,
		Example: `  holdfast order refund harbour-arena-last-night ord_0000018b0a5e4f1c9d2a6b3c8e7f0011
  holdfast order refund harbour-arena-last-night K7M3QXA --seat 105/A/2 --reason organizer --keep-seats
  holdfast order refund harbour-arena-last-night K7M3QXA --ticket 2 --preview
  holdfast order refund harbour-arena-last-night K7M3QXA --amount 5.00`,
		Args: cobra.ExactArgs(2),
	}
	c.Flags().StringArrayVar(&f.seats, "seat", nil,
		"refund only this seat, as SECTION/ROW/NUMBER, or one unit of this standing section or extra; can be repeated")
	c.Flags().StringArrayVar(&f.tickets, "ticket", nil,
		"refund only this ticket, by its number in the order, its name or its id; can be repeated")
	c.Flags().BoolVar(&f.all, "all", false, "refund all tickets that are left; the default without --amount")
	c.Flags().StringVar(&f.amount, "amount", "", "what the buyer gets, such as 12.50")
	c.Flags().BoolVar(&f.preview, "preview", false, "show what the buyer would get, and change nothing")
	c.Flags().BoolVar(&f.keep, "keep-seats", false, "do not put the seats on sale again")
	c.Flags().
		StringVar(&f.reason, "reason", holdfast.RefundBuyer.String(), "who asked for the refund: buyer or organizer")
	c.Flags().
		StringVar(&f.byHand, "by-hand", "", "reference of your transfer or cash payment, without the buyer's name")
	c.Flags().
		BoolVar(&f.owed, "owed", false, "with --by-hand: refund nothing new, and record that what you owed is paid")
	cli.AddCommandIDFlag(c, &f.repeat)
	return a.orderDesk(c, func(r *orderRun, _ []string) error {
		q, err := f.request(r)
		if err != nil {
			return err
		}
		if !f.preview {
			return printOrder(r, organizer.Refund, q)
		}
		preview, err := cli.Call(a.App, c, organizer.PreviewRefund, q)
		if err != nil {
			return err
		}
		return a.Print(previewOutput(preview))
	})
}

func (f *refundFlags) request(r *orderRun) (q organizer.RefundRequest, err error) {
	named := len(f.seats)+len(f.tickets) > 0
	q = organizer.RefundRequest{
		OrderAction:     organizer.OrderAction{Event: r.Event.Name, Order: r.id.String()},
		Seats:           f.seats,
		Tickets:         f.tickets,
		All:             f.all || !named && !f.owed && !r.cmd.Flags().Changed("amount"),
		KeepSeats:       f.keep,
		Reason:          f.reason,
		ManualReference: f.byHand,
		Owed:            f.owed,
		CommandID:       f.repeat,
	}
	if f.reason != holdfast.RefundBuyer.String() && f.reason != holdfast.RefundOrganizer.String() {
		return q, console.Usage(r.cmd, "--reason is buyer or organizer, not %q", f.reason)
	}
	if f.all && named || len(f.seats) > 0 && len(f.tickets) > 0 {
		return q, console.Usage(r.cmd, "give only one of --all, --seat and --ticket")
	}
	if r.cmd.Flags().Changed("by-hand") && f.byHand == "" {
		return q, console.Usage(r.cmd, "--by-hand needs a reference")
	}
	if r.cmd.Flags().Changed("amount") {
		amount, err := holdfast.ParseMoney(f.amount, r.Event.Spec.Currency)
		if err != nil {
			return q, console.Usage(r.cmd, "--amount: %v", err)
		}
		if q.AmountMinor = &amount.AmountMinor; amount.AmountMinor == 0 {
			return q, console.Usage(r.cmd, "--amount must be more than 0")
		}
	}
	_, err = cli.ParseCommandID(r.cmd, f.repeat)
	return q, err
}

type previewOutput organizer.RefundPreview

func (o previewOutput) Table(w io.Writer) {
	console.Row(w, "the buyer would get", console.Money(o.Amount))
	console.Row(w, "you would keep", console.Minor(o.KeptMinor, o.Amount.Currency))
	console.Row(w, "tickets to refund", cmp.Or(strings.Join(o.Tickets, " "), "none"))
}
