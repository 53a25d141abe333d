package event

import (
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/frontend/orderdesk"
	"github.com/holdfast-db/holdfast/internal/frontend/sheet"
	"github.com/holdfast-db/holdfast/internal/timing"
)

func (a *app) eventCancel() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cancel EVENT --yes",
		Short: "Cancel an event for good: refund every order and mail every buyer",
		Long: `Cancel an event. Its sale closes, all holds end, every order is refunded with its fees, and every buyer gets a mail.
The cluster does this work within the payment provider's limits, also if this command or a frontend stops. It cannot be
undone, and it is safe to repeat.`,
		Example: "  holdfast event cancel harbour-arena-last-night --yes --wait",
	}
	yes := cmd.Flags().Bool("yes", false, "confirm that all orders are refunded")
	return a.withProgress(cmd, func(c *client.Client, e *view.Event) error {
		if !*yes && e.Spec.Status != eventspec.StatusCancelled &&
			!a.ask(cmd, "Cancel %s for good, and refund all %d orders?", e.Name, e.Orders) {
			return console.Usage(
				cmd,
				"this refunds all %d orders of %s and cannot be undone: add --yes",
				e.Orders,
				e.Name,
			)
		}
		return c.CancelEvent(cmd.Context(), e.EventRef, client.Confirm())
	})
}

func (a *app) eventPostpone() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "postpone EVENT --starts TIME",
		Short: "Give an event a new date and mail every buyer",
		Long: `Give an event a new date. Tickets stay valid. Every buyer gets a mail with a calendar entry, and can return the order
for a full refund on its page. Times are those of the venue. The times of the sale and its phases do not move.
A sale that closed only because the event was over opens again. An event with orders needs a confirmation: answer the
question at a terminal, or give --yes.`,
		Example: `  holdfast event postpone harbour-arena-last-night --starts "2027-09-18 20:00" --yes --wait`,
	}
	var date orderdesk.NewDate
	cmd.Flags().StringVar(&date.Starts, "starts", "", "the new start")
	cmd.Flags().StringVar(&date.Doors, "doors", "", "when the doors open; by default they move with the start")
	cmd.Flags().StringVar(&date.Ends, "ends", "", "the end; by default it moves with the start")
	cmd.Flags().StringVar(&date.RefundUntil, "refund-until", "",
		"how long buyers can return tickets, or "+orderdesk.NoReturns+"; by default until a day before the start")
	yes := yesFlag(cmd)
	return a.withProgress(cmd, func(c *client.Client, e *view.Event) error {
		to, err := date.Parse(&e.Spec, time.Now())
		if err != nil {
			return err
		}
		times := orderdesk.DescribeDate(to, e.Spec.TimeZone.Name)
		question := fmt.Sprintf("%s\nPostpone %s, and mail the buyers of %d orders?", times, e.Name, e.Orders)
		if err := a.confirming(cmd, *yes, question, func(opts ...client.ChangeOption) error {
			return c.PostponeEvent(cmd.Context(), e.EventRef, to, append(opts, client.IfVersion(e.Version))...)
		}); err != nil {
			return err
		}
		fmt.Fprintln(a.Err, times)
		a.Progress(`Write the new date into the event's file too: see "event export %s".`, e.Name)
		return nil
	})
}

func (a *app) eventVenue() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "venue EVENT --name NAME",
		Short: "Move an event to another venue and mail every buyer",
		Long: `Move an event to another venue in the same time zone. Tickets and seats stay as they are, and every buyer gets a mail
with a calendar entry. An event with orders needs a confirmation: answer the question at a terminal, or give --yes.`,
		Example: `  holdfast event venue harbour-arena-last-night --name "City Hall" --address "Market 1, Hamburg" --yes`,
	}
	var venue eventspec.Venue
	cmd.Flags().StringVar(&venue.Name, "name", "", "name of the new venue")
	cmd.Flags().StringVar(&venue.Address, "address", "", "its address in one line")
	_ = cmd.MarkFlagRequired("name") // cannot fail: the flag exists
	yes := yesFlag(cmd)
	return a.withProgress(cmd, func(c *client.Client, e *view.Event) error {
		question := fmt.Sprintf("Move %s to %s, and mail the buyers of %d orders?", e.Name, venue.Name, e.Orders)
		err := a.confirming(cmd, *yes, question, func(opts ...client.ChangeOption) error {
			return c.ChangeVenue(cmd.Context(), e.EventRef, venue, opts...)
		})
		if err == nil {
			a.Progress("Write the new venue into the event's file too.")
		}
		return err
	})
}

func (a *app) eventProgress() *cobra.Command {
	return a.withProgress(&cobra.Command{
		Use:     "progress EVENT",
		Short:   "Show how far the refunds and mails of a cancelled or changed event are",
		Example: "  holdfast event progress harbour-arena-last-night --wait",
	}, func(*client.Client, *view.Event) error { return nil })
}

// withProgress sets up cmd to start a background job on an event's orders, such as refunding them. The command then
// reports the job's progress.
func (a *app) withProgress(cmd *cobra.Command, start func(*client.Client, *view.Event) error) *cobra.Command {
	wait := cmd.Flags().Bool("wait", false, "wait until all refunds and mails are sent; fail if some were refused")
	cmd.Args, cmd.Annotations = cobra.ExactArgs(1), map[string]string{console.SupportsSheets: "yes"}
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		c, e, err := a.ConnectEvent(cmd.Context(), args[0])
		if err == nil {
			err = a.CheckBinaryOutput(cmd)
		}
		if err == nil {
			err = start(c, &e)
		}
		if err != nil {
			return err
		}
		return a.printProgress(cmd, c, &e, *wait)
	}
	return cmd
}

func (a *app) printProgress(cmd *cobra.Command, c *client.Client, e *view.Event, wait bool) error {
	p, err := c.Progress(cmd.Context(), e.EventRef)
	for last := (holdfast.RefundProgress{}); wait && err == nil && !p.Done(); p, err = c.Progress(cmd.Context(), e.EventRef) {
		if p != last {
			a.Progress("%d of %d orders begun; %d refunds and %d mails are being sent",
				p.Orders-p.Unprocessed, p.Orders, p.RefundsPending, p.MailsPending)
		}
		last = p
		timing.Sleep(cmd.Context(), time.Second)
	}
	if err != nil {
		return fmt.Errorf(`the work continues, but its progress cannot be read; see "event progress": %w`, err)
	}
	out := progressOutput{p, e.Spec.Currency}
	if a.Format == sheet.CSV || a.Format == sheet.XLSX {
		err = a.PrintSheet(cmd, sheet.Table{Name: "Progress", Columns: []string{"figure", "value"}, Rows: out.rows})
	} else {
		err = a.Print(out)
	}
	if err == nil && wait && p.RefundsFailed+p.MailsFailed > 0 {
		return &console.CheckFailed{
			Message: `some refunds or mails failed: see "order list --state refund_failed" and "payments effects --dead-lettered"`,
		}
	}
	return err
}

type progressOutput struct {
	holdfast.RefundProgress
	Currency holdfast.Currency `json:"currency"`
}

func (o progressOutput) rows(yield func([]any, error) bool) {
	for _, row := range [][]any{
		{"orders", int(o.Orders)}, {"not begun", int(o.Unprocessed)}, {"refunds being sent", int(o.RefundsPending)},
		{"refunds at the bank", int(o.RefundsAtBank)}, {"refunded", int(o.Refunded)},
		{"refunds failed", int(o.RefundsFailed)}, {"waiting for a dispute", int(o.Disputed)},
		{"not paid through the provider", int(o.PaidElsewhere)},
		{"mails being sent", int(o.MailsPending)}, {"mails refused", int(o.MailsFailed)},
		{"refunded in " + string(o.Currency), holdfast.Money{AmountMinor: o.RefundedMinor, Currency: o.Currency}},
	} {
		if !yield(row, nil) {
			return
		}
	}
}

func (o progressOutput) Table(w io.Writer) {
	for row := range o.rows {
		console.Row(w, row[0], sheet.Text(row[1]))
	}
}
