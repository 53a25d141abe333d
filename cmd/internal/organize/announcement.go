package organize

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// This file has what the commands that email all buyers share: cancel, postpone, venue and email. Each shows what
// buyers would get, asks for a confirmation, and then follows the progress of refunds and emails.

func init() {
	screen(func(w io.Writer, news organizer.Announcement) { fmt.Fprint(w, describeAnnouncement(news)) })
	screen(func(w io.Writer, p progress) {
		for row := range p.rows {
			console.Row(w, row[0], sheet.Text(row[1]))
		}
	})
}

func eventProgress(a *cli.App) *command {
	c, in := fromRow(a, organizer.GetProgress)
	wait := waitFlag(c)
	c.run = func() error {
		e, err := call(c, organizer.GetEvent, *in)
		if err != nil {
			return err
		}
		return printProgress(c, &e, *wait)
	}
	return c
}

func waitFlag(c *command) *bool {
	c.allowSheets()
	return c.Flags().Bool("wait", false, "wait until all refunds and emails are sent; fail if some were refused")
}

// announced makes c read what buyers would get, and print that with --preview. Otherwise c makes the change, and prints
// the progress of its refunds and emails.
func announced[In organizer.EventRequest](c *command, preview organizer.Operation[In, organizer.Announcement], in *In,
	change func(*organizer.Event, organizer.Announcement) error) *command {
	onlyPreview := c.Flags().Bool("preview", false, "show what buyers would get, and change nothing")
	wait := waitFlag(c)
	c.run = func() error {
		e, err := call(c, organizer.GetEvent, organizer.EventRef{Event: (*in).EventName()})
		if err != nil {
			return err
		}
		news, err := call(c, preview, *in)
		if err != nil {
			return err
		}
		if *onlyPreview {
			return c.print(news)
		}
		if err := change(&e, news); err != nil {
			return err
		}
		return printProgress(c, &e, *wait, news.Dates...)
	}
	return c
}

func describeAnnouncement(o organizer.Announcement) string {
	text := ""
	if o.Text != "" {
		text = "Subject: " + o.Subject + "\n\n" + strings.TrimSpace(o.Text) + "\n\n"
	}
	text += fmt.Sprintf("%s\nOrders with tickets: %d. Buyers who get an email: %d.\n", o.Change, o.Orders, o.Emails)
	if o.SeasonTickets > 0 {
		text += fmt.Sprintf("Season tickets in those orders: %d.\n", o.SeasonTickets)
	}
	if o.Refund != nil {
		text += fmt.Sprintf("To be refunded through the payment provider: %s. For you to refund manually: %s.\n",
			console.Money(*o.Refund), console.Money(*o.Manual))
	}
	if o.Credit != nil {
		text += fmt.Sprintf("Paid by voucher, to be given as credit: %s.\n", console.Money(*o.Credit))
	}
	return text
}

func printProgress(c *command, e *organizer.Event, wait bool, dates ...string) error {
	if len(dates) == 0 {
		dates = []string{e.Name}
	}
	var last holdfast.RefundProgress
	p, err := progressOf(c, dates)
	for wait && err == nil && !p.Done() {
		if p != last {
			c.app.Progress("%d of %d orders begun; %d refunds and %d emails are being sent",
				p.Orders-p.Unprocessed, p.Orders, p.RefundsPending, p.EmailsPending)
		}
		last = p
		timing.Sleep(c.Context(), time.Second)
		p, err = progressOf(c, dates)
	}
	if err != nil {
		return fmt.Errorf(`the work continues, but its progress cannot be read; see "event progress": %w`, err)
	}
	out := progress{RefundProgress: p, Currency: e.Currency}
	if c.wantsSheet() {
		table := sheet.Table{Name: "Progress", Columns: []string{"figure", "value"}, Rows: out.rows}
		err = sheet.Write(c.app.Out, c.app.Format, table)
	} else {
		err = c.print(out)
	}
	if err == nil && wait && p.RefundsFailed+p.EmailsFailed > 0 {
		return &console.CheckFailed{
			Message: `some refunds or emails failed: see "order list --state refund_failed" and "payments effects --dead-lettered"`,
		}
	}
	return err
}

type progress struct {
	holdfast.RefundProgress
	Currency holdfast.Currency `json:"currency"`
}

func (o progress) rows(yield func([]any, error) bool) {
	for _, row := range [][]any{
		{"orders", int(o.Orders)}, {"not begun", int(o.Unprocessed)}, {"refunds being sent", int(o.RefundsPending)},
		{"refunds at the bank", int(o.RefundsAtBank)}, {"refunded", int(o.Refunded)},
		{"refunds failed", int(o.RefundsFailed)}, {"waiting for a dispute", int(o.Disputed)},
		{"not paid through the provider", int(o.PaidElsewhere)},
		{"emails being sent", int(o.EmailsPending)}, {"emails refused", int(o.EmailsFailed)},
		{"refunded in " + string(o.Currency), holdfast.Money{AmountMinor: o.RefundedMinor, Currency: o.Currency}},
	} {
		if !yield(row, nil) {
			return
		}
	}
}

// progressOf adds up the progress of some dates.
func progressOf(c *command, dates []string) (sum holdfast.RefundProgress, _ error) {
	for _, date := range dates {
		p, err := call(c, organizer.GetProgress, organizer.EventRef{Event: date})
		if err != nil {
			return sum, err
		}
		sum.Orders += p.Orders
		sum.Unprocessed += p.Unprocessed
		sum.Refunded += p.Refunded
		sum.RefundsPending += p.RefundsPending
		sum.RefundsAtBank += p.RefundsAtBank
		sum.RefundsFailed += p.RefundsFailed
		sum.Disputed += p.Disputed
		sum.PaidElsewhere += p.PaidElsewhere
		sum.EmailsPending += p.EmailsPending
		sum.EmailsFailed += p.EmailsFailed
		sum.RefundedMinor += p.RefundedMinor
	}
	return sum, nil
}
