package event

import (
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/process/timing"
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
	yes, preview := cmd.Flags().Bool("yes", false, "confirm that all orders are refunded"), previewFlag(cmd)
	return a.withProgress(cmd, preview, func(e *organizer.Event) error {
		in := organizer.Cancellation{EventAction: organizer.EventAction{Event: e.Name}, Confirm: true}
		if *preview || !*yes && !e.Cancelled {
			news, err := cli.Call(a.App, cmd, organizer.PreviewCancellation, in)
			switch {
			case err != nil:
				return err
			case *preview:
				return a.Print(announcementOutput(news))
			case !a.ask(cmd, "%s\nCancel %s for good?", announcementOutput(news), e.Name):
				return console.Usage(cmd, "this refunds all %d orders of %s and cannot be undone: add --yes",
					news.Orders, e.Name)
			}
		}
		_, err := cli.Call(a.App, cmd, organizer.CancelEvent, in)
		return err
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
	var date organizer.Postponement
	cmd.Flags().StringVar(&date.Starts, "starts", "", "the new start")
	cmd.Flags().StringVar(&date.Doors, "doors", "", "when the doors open; by default they move with the start")
	cmd.Flags().StringVar(&date.Ends, "ends", "", "the end; by default it moves with the start")
	cmd.Flags().StringVar(&date.RefundUntil, "refund-until", "",
		"how long buyers can return tickets, or "+organizer.NoReturns+"; by default until a day before the start")
	yes, preview := yesFlag(cmd), previewFlag(cmd)
	return a.withProgress(cmd, preview, func(e *organizer.Event) error {
		date.Event = e.Name
		news, err := cli.Call(a.App, cmd, organizer.PreviewPostponement, date)
		if err != nil {
			return err
		} else if *preview {
			return a.Print(announcementOutput(news))
		}
		question := fmt.Sprintf("%s\nPostpone %s, and mail its buyers?", announcementOutput(news), e.Name)
		if err := a.confirming(cmd, *yes, question, func(confirm bool) error {
			date.Confirm = confirm
			_, err := cli.Call(a.App, cmd, organizer.PostponeEvent, date)
			return err
		}); err != nil {
			return err
		}
		fmt.Fprintln(a.Err, news.Change)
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
	var venue organizer.VenueChange
	cmd.Flags().StringVar(&venue.Name, "name", "", "name of the new venue")
	cmd.Flags().StringVar(&venue.Address, "address", "", "its address in one line")
	_ = cmd.MarkFlagRequired("name") // cannot fail: the flag exists
	yes, preview := yesFlag(cmd), previewFlag(cmd)
	return a.withProgress(cmd, preview, func(e *organizer.Event) error {
		venue.Event = e.Name
		news, err := cli.Call(a.App, cmd, organizer.PreviewVenueChange, venue)
		if err != nil {
			return err
		} else if *preview {
			return a.Print(announcementOutput(news))
		}
		question := fmt.Sprintf("%s\nMove %s, and mail its buyers?", announcementOutput(news), e.Name)
		err = a.confirming(cmd, *yes, question, func(confirm bool) error {
			venue.Confirm = confirm
			_, err := cli.Call(a.App, cmd, organizer.ChangeVenue, venue)
			return err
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
	}, new(false), func(*organizer.Event) error { return nil })
}

// withProgress sets up cmd to start a background job on an event's orders, such as refunding them. The command then
// reports the job's progress, unless *preview is set.
func (a *app) withProgress(cmd *cobra.Command, preview *bool, start func(*organizer.Event) error) *cobra.Command {
	wait := cmd.Flags().Bool("wait", false, "wait until all refunds and mails are sent; fail if some were refused")
	cmd.Args, cmd.Annotations = cobra.ExactArgs(1), map[string]string{console.SupportsSheets: "yes"}
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		e, err := cli.Call(a.App, cmd, organizer.GetEvent, organizer.EventRef{Event: args[0]})
		if err == nil {
			err = a.CheckBinaryOutput(cmd)
		}
		if err == nil {
			err = start(&e)
		}
		if err != nil || *preview {
			return err
		}
		return a.printProgress(cmd, &e, *wait)
	}
	return cmd
}

func (a *app) printProgress(cmd *cobra.Command, e *organizer.Event, wait bool) error {
	read := func() (holdfast.RefundProgress, error) {
		return cli.Call(a.App, cmd, organizer.GetProgress, organizer.EventRef{Event: e.Name})
	}
	p, err := read()
	for last := (holdfast.RefundProgress{}); wait && err == nil && !p.Done(); p, err = read() {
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
	out := progressOutput{p, e.Currency}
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
