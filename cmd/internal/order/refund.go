package order

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend/orderdesk"
	"github.com/holdfast-db/holdfast/internal/frontend/ordersummary"
)

// refundFlags holds the flags of "order refund".
type refundFlags struct {
	seats, tickets                 []string
	all, keep, preview             bool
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
"payments mark-refunded".`,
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
	cli.AddCommandIDFlag(c, &f.repeat)
	return a.orderDesk(c, func(r *orderRun, _ []string) error {
		q, err := f.request(r)
		if err != nil {
			return err
		}
		if f.preview {
			return r.previewRefund(q)
		}
		_, err = r.StaffClient.Refund(c.Context(), q)
		return r.printChanged(err)
	})
}

func (f *refundFlags) request(r *orderRun) (q client.RefundRequest, err error) {
	named := len(f.seats)+len(f.tickets) > 0
	q = client.RefundRequest{Event: r.Event.EventRef, Order: r.id, ManualReference: f.byHand,
		All: f.all || !named && !r.cmd.Flags().Changed("amount")}
	q.ReturnSeats = !f.keep && (named || q.All)
	switch f.reason {
	case holdfast.RefundBuyer.String():
		q.Reason = holdfast.RefundBuyer
	case holdfast.RefundOrganizer.String():
		q.Reason = holdfast.RefundOrganizer
	default:
		return q, console.Usage(r.cmd, "--reason is buyer or organizer, not %q", f.reason)
	}
	if f.all && named || len(f.seats) > 0 && len(f.tickets) > 0 {
		return q, console.Usage(r.cmd, "give only one of --all, --seat and --ticket")
	}
	if r.cmd.Flags().Changed("by-hand") && f.byHand == "" {
		return q, console.Usage(r.cmd, "--by-hand needs a reference")
	}
	if r.cmd.Flags().Changed("amount") {
		if q.Amount, err = holdfast.ParseMoney(f.amount, r.Event.Spec.Currency); err != nil {
			return q, console.Usage(r.cmd, "--amount: %v", err)
		}
		if q.Amount.AmountMinor == 0 {
			return q, console.Usage(r.cmd, "--amount must be more than 0")
		}
	}
	if q.CommandID, err = cli.ParseCommandID(r.cmd, f.repeat); err != nil || !named {
		return q, err
	}
	o, err := r.StaffClient.GetOrder(r.cmd.Context(), r.Event.EventRef, r.id)
	if err != nil {
		return q, err
	}
	if len(f.tickets) > 0 {
		q.Seats, err = orderdesk.TicketSeats(&o, f.tickets)
	} else {
		q.Seats, err = r.Seats(&o, f.seats)
	}
	slices.Sort(q.Seats)
	q.Seats = slices.Compact(q.Seats)
	return q, err
}

func (r *orderRun) previewRefund(q client.RefundRequest) error {
	o, err := r.StaffClient.GetOrder(r.cmd.Context(), r.Event.EventRef, r.id)
	if err != nil {
		return err
	}
	p, err := r.StaffClient.PreviewRefund(r.cmd.Context(), q)
	if err != nil {
		return err
	}
	if p.Refused > holdfast.OK {
		return &holdfast.Refusal{Op: "refund", Outcome: p.Refused}
	}
	out := previewOutput{Amount: holdfast.Money{AmountMinor: p.Entry.AmountMinor, Currency: p.Currency},
		KeptMinor: p.KeptMinor, Tickets: []string{}}
	for _, number := range p.Tickets {
		out.Tickets = append(out.Tickets, ordersummary.TicketName(o.Code, number))
	}
	return r.a.Print(out)
}

type previewOutput struct {
	Amount    holdfast.Money `json:"amount"`
	KeptMinor int64          `json:"kept_minor"`
	Tickets   []string       `json:"tickets"`
}

func (o previewOutput) Table(w io.Writer) {
	console.Row(w, "the buyer would get", console.Money(o.Amount))
	console.Row(w, "you would keep", console.Minor(o.KeptMinor, o.Amount.Currency))
	console.Row(w, "tickets to refund", cmp.Or(strings.Join(o.Tickets, " "), "none"))
}
