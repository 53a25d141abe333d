// Package order has the commands of "holdfast order", which find, change and refund orders.
package order

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/office/ordersearch"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/web/person"
)

type app struct{ *cli.App }

// Command returns the "holdfast order" command with its subcommands.
func Command(shared *cli.App) *cobra.Command {
	a := &app{shared}
	c := &cobra.Command{
		Use:   "order",
		Short: "Sell tickets, and find, change and refund orders",
		Long:  "Sell tickets, and find, change and refund orders. ORDER is an order's id, or its short code such as K7M3QXA.",
	}
	c.AddCommand(
		a.orderShow(),
		a.orderList(),
		a.orderFind(),
		a.orderSearch(),
		a.orderHistory(),
		a.orderChanges(),
		a.orderRefund(),
		a.orderSell(),
		a.orderInvoice(),
		a.orderMarkPaid(),
		a.orderCancel(),
		a.orderTakings(),
		a.orderResend(),
		a.orderChange(), a.orderChangeDate(),
		a.orderRecall(),
		a.orderTickets(), a.orderReceipts(),
	)
	return c
}

// orderRun holds the state of one invocation of an order subcommand.
type orderRun struct {
	ordersearch.Finder
	a   *app
	cmd *cobra.Command
	id  holdfast.OrderID // set for commands that take an ORDER argument
	// session is set if the user signed in with "holdfast login". Requests that involve buyers' personal data then go
	// through the frontend, which has the keys to decrypt it.
	session *cli.SavedSession
}

// orderDesk turns c into a subcommand of "holdfast order". When the subcommand is executed, it connects to the cluster,
// loads the event named by the first argument, and calls run.
func (a *app) orderDesk(c *cobra.Command, run func(r *orderRun, args []string) error) *cobra.Command {
	keys := cli.AddMasterKeysFlag(c)
	c.Annotations = map[string]string{console.SupportsSheets: "yes"}
	c.RunE = func(cmd *cobra.Command, args []string) (err error) {
		r := &orderRun{a: a, cmd: cmd}
		if err := a.CheckBinaryOutput(cmd); err != nil {
			return err
		}
		takesOrder := strings.Contains(cmd.Use, " ORDER")
		if takesOrder {
			// Only "show" takes a ticket for its order: "refund K7M3QXA-2" must not refund all tickets of the order.
			if cmd.Name() == "show" && checkOrderName(args[1]) != nil {
				args[1] = ordersearch.TrimTicketNumber(args[1])
			}
			if err := checkOrderName(args[1]); err != nil {
				return err
			}
		}
		cluster, e, err := a.ConnectEvent(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		r.Client, r.Event, a.Layout = cluster, &e, e.Layout
		if takesOrder {
			if r.id, err = r.OrderID(cmd.Context(), args[1]); err != nil {
				return err
			}
		}
		if r.session, err = a.Session(); err != nil {
			return err
		}
		if r.session == nil && *keys != "" {
			masters, err := person.ReadMasterKeys(*keys)
			if err != nil {
				return err
			}
			r.Vault = person.NewVault(masters, person.StoreOf(r.Client))
		}
		return run(r, args)
	}
	return c
}

// checkOrderName finds a mistyped ORDER argument before the command connects.
func checkOrderName(text string) error {
	if _, err := holdfast.ParseOrderCode(text); err == nil {
		return nil
	}
	_, err := holdfast.ParseOrderID(text)
	return err
}

func (r *orderRun) wantsSheet() bool { return r.a.Format == sheet.CSV || r.a.Format == sheet.XLSX }

// printOrder calls an operation that returns the order, and prints it.
func printOrder[In any](r *orderRun, op organizer.Operation[In, organizer.Order], in In) error {
	o, err := cli.Call(r.a.App, r.cmd, op, in)
	switch {
	case err != nil:
		return err
	case r.wantsSheet():
		return r.printOrders(o.Order, "")
	}
	return r.a.Print(orderOutput{o})
}

func (a *app) orderShow() *cobra.Command {
	c := &cobra.Command{
		Use:   "show EVENT ORDER",
		Short: "Show an order with its buyer, and with --secret-file the link to its page",
		Example: `  holdfast order show evt_1 ord_0000018b0a5e4f1c9d2a6b3c8e7f0011
  holdfast order show concert K7M3QXA`,
		Args: cobra.ExactArgs(2),
	}
	cli.AddSecretFlags(c)
	return a.orderDesk(c, func(r *orderRun, _ []string) error {
		return printOrder(r, organizer.GetOrder, organizer.OrderRef{Event: r.Event.Name, Order: r.id.String()})
	})
}

type orderOutput struct{ organizer.Order }

func newOrderOutput(o holdfast.Order, e *view.Event) orderOutput {
	return orderOutput{operation.NewOrder(report.Order{Order: o}, e)}
}

// unrefunded returns the number of tickets that are not refunded.
func (o orderOutput) unrefunded() (n int) {
	for _, t := range o.Tickets {
		if !t.Refunded {
			n++
		}
	}
	return n
}

func (o orderOutput) Table(w io.Writer) {
	money := func(name string, amount int64) {
		if amount != 0 {
			console.Row(w, name, console.Minor(amount, o.Amount.Currency))
		}
	}
	console.Row(w, "order", o.Order.Order)
	console.Row(w, "code", o.Code)
	console.Row(w, "event", o.Event)
	console.Row(w, "buyer", o.Buyer)
	for _, row := range [][2]string{{"name", o.Name}, {"mail", o.Mail}, {"page", o.Page}, {"cashier", o.Cashier}} {
		if row[1] != "" {
			console.Row(w, row[0], row[1])
		}
	}
	for _, a := range o.Answers {
		console.Row(w, "answer "+a.Question, strings.TrimSuffix(a.Answer+", "+a.Seat, ", "))
	}
	state := o.State
	if o.Disputed {
		state += ", disputed: the ticket is suspended"
	}
	if len(o.FailedRefunds) > 0 {
		state += ", but a refund failed: the buyer does not have the money"
	}
	if o.InvoiceDueMinor > 0 {
		state = "invoice open, " + console.Minor(o.InvoiceDueMinor, o.Amount.Currency) + " due"
	}
	console.Row(w, "state", state)
	console.Row(w, "amount", console.Money(o.Amount))
	for _, l := range o.LineItems {
		name := "  " + l.Kind
		if l.Kind == holdfast.LineItemTaxIncluded.String() {
			name = "tax included" // not indented, because it is no further part of the amount
		}
		console.Row(w, name, console.Minor(l.AmountMinor, o.Amount.Currency))
	}
	console.Row(w, "sold by", o.Kind)
	if o.Payment != "" {
		console.Row(w, "payment", o.Payment)
	}
	money("captured", o.CapturedMinor)
	money("refund pending", o.OwedMinor)
	for _, r := range o.FailedRefunds {
		console.Row(
			w,
			"refund failed",
			fmt.Sprintf(
				"%s, %s: %s",
				console.Minor(r.AmountMinor, o.Amount.Currency),
				r.Effect,
				cmp.Or(r.Code, "not tried yet"),
			),
		)
	}
	money("refunded", o.RefundedMinor)
	for _, r := range o.ManualRefunds {
		by := ""
		if r.Author != "" {
			by = " by " + r.Author
		}
		console.Row(
			w,
			"  by other means",
			fmt.Sprintf(
				"%s, recorded at %s%s: %s",
				console.Minor(r.AmountMinor, o.Amount.Currency),
				r.At,
				by,
				r.Reference,
			),
		)
	}
	money("charged back", o.ChargedBackMinor)
	console.Row(w, "sold at", o.SoldAt)
	for _, t := range o.Tickets {
		console.Row(
			w,
			"ticket "+t.Name,
			fmt.Sprintf("%s, %s, %s", t.Label, console.Minor(t.TotalMinor, o.Amount.Currency),
				strings.ReplaceAll(t.Status, "_", " ")),
		)
		if t.PassedOn {
			console.Row(w, "  passed on to", cmp.Or(strings.Trim(t.HolderName+", "+t.HolderMail, ", "), "a friend"))
		}
	}
	if o.OrderFee != nil {
		money("order fee", o.OrderFee.TotalMinor)
	}
	if len(o.Ledger) < 2 {
		return
	}
	for _, e := range o.Ledger {
		console.Row(w, "ledger", strings.TrimSpace(fmt.Sprintf("%s %s %s %s",
			time.UnixMilli(e.AtMs).UTC().Format(console.TimeLayout), strings.ReplaceAll(e.Kind, "_", " "),
			console.Minor(cmp.Or(e.TotalMinor, e.AmountMinor), o.Amount.Currency), strings.Join(e.Tickets, " "))))
	}
}
