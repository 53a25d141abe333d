package order

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/yamlfile"
)

// This file has the commands of the box office.

const customerHelp = `With --mail the first line of standard input is the customer's address, which gets the tickets, and the second the name.
With --name the only line is the name. --answers names a YAML file with the answers to the event's questions, such as
{terms: yes, guest: [Ann, Bob]}; a question per ticket has a list. If a required answer is missing, the command lists
the questions and sells nothing.`

func (a *app) orderSell() *cobra.Command {
	var sale saleFlags
	var total string
	c := &cobra.Command{
		Use:   "sell EVENT",
		Short: "Sell tickets at the box office",
		Long: `Take seats and sell them, past the waiting room and the limits for buyers, also before and between the phases of the
sale. --by says how the customer pays: cash, card (on your own terminal), invoice or complimentary. The tickets are valid
at once. The output has the link to their page, and --pdf writes them for printing.

` + customerHelp,
		Example: `  holdfast order sell concert --best 2 --by cash
  holdfast order sell concert --seat 105/C/7 --seat 105/C/8 --price-type adult,child --by card --mail < customer.txt
  holdfast order sell concert --best 4 --allocation press --by complimentary`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cli.CheckSelection(cmd, &sale.Selection); err != nil {
				return err
			}
			if total != "" {
				_, e, err := a.ConnectEvent(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				money, err := holdfast.ParseMoney(total, e.Spec.Currency)
				if err != nil {
					return console.Usage(cmd, "--total: %v", err)
				}
				sale.TotalMinor = &money.AmountMinor
			}
			sale.Event, sale.IdempotencyKey = args[0], cmp.Or(sale.IdempotencyKey, rand.Text())
			err := a.sell(cmd, &sale)
			if errors.Is(err, holdfast.Unknown) {
				fmt.Fprintf(
					cmd.ErrOrStderr(),
					"To sell only once, repeat the command with --key %s\n",
					sale.IdempotencyKey,
				)
			}
			return err
		},
	}
	cli.AddSelectionFlags(c, &sale.Selection)
	c.Flags().StringVar(&sale.By, "by", "", "the way of payment: cash, card, invoice or complimentary")
	c.Flags().StringSliceVar(&sale.PriceTypes, "price-type", nil,
		"price types of the tickets, in their order; the others get the event's first type")
	c.Flags().StringVar(&total, "total", "", "sell only if the tickets cost this, such as 98.00")
	c.Flags().StringVar(&sale.IdempotencyKey, "key", "", "any text; a repeat with the same one shows the first order")
	sale.add(c)
	return c
}

func (a *app) orderInvoice() *cobra.Command {
	var sale saleFlags
	c := &cobra.Command{
		Use:   "invoice EVENT HOLD",
		Short: "Sell a hold by invoice",
		Long: `Sell a hold by invoice, as "order sell --by invoice" sells seats. The event's checkout block must have invoices: true.
A repeat shows the same order.

` + customerHelp,
		Example: `  holdfast hold create harbour-arena-last-night --buyer acme --best 8
  holdfast order invoice harbour-arena-last-night hold_0000018b0a5e4f1c9d2a6b3c8e7f0011 --reference 2027-114`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := holdfast.ParseHoldID(args[1]); err != nil {
				return err
			}
			sale.Event, sale.Hold, sale.By = args[0], args[1], holdfast.SoldByInvoice.String()
			return a.sell(cmd, &sale)
		},
	}
	sale.add(c)
	return c
}

// saleFlags is a sale, and says where its customer's data is. That data is never an argument, because other users of the
// machine can see arguments.
type saleFlags struct {
	organizer.SellRequest
	withMail, withName bool
	answersFile        string
	pdf                pdfFlags
}

func (f *saleFlags) add(c *cobra.Command) {
	flags := c.Flags()
	flags.BoolVar(&f.Paid, "paid", false, "the invoice is paid already")
	flags.StringVar(&f.Reference, "reference", "", "such as the invoice's number; it is kept for good, so use no name")
	flags.BoolVar(&f.withMail, "mail", false, "send the tickets to the address on standard input")
	flags.BoolVar(&f.withName, "name", false, "read only the customer's name from standard input")
	flags.StringVar(&f.answersFile, "answers", "", "file with the answers to the event's questions")
	flags.BoolVar(&f.SkipQuestions, "skip-questions", false, "sell without answers, even required ones")
	f.pdf.add(c, "tickets")
	cli.AddMasterKeysFlag(c)
	cli.AddSecretFlags(c)
}

// answerList holds the answers to one checkout question: a single value, or a list with one value per ticket.
type answerList []string

func (l *answerList) UnmarshalYAML(decode func(any) error) error {
	if *l = make(answerList, 1); decode(&(*l)[0]) == nil {
		return nil
	}
	return decode((*[]string)(l))
}

func (a *app) sell(cmd *cobra.Command, f *saleFlags) error {
	if f.answersFile != "" {
		var file map[string]answerList
		if err := yamlfile.Read(f.answersFile, 64<<10, &file); err != nil {
			return console.Usage(cmd, "--answers: %v", err)
		}
		f.Answers = map[string][]string{}
		for name, list := range file {
			f.Answers[name] = list
		}
	}
	if f.withMail || f.withName {
		text, err := io.ReadAll(io.LimitReader(cmd.InOrStdin(), 1<<10))
		if err != nil {
			return err
		}
		if f.Name = string(text); f.withMail {
			if f.Mail, f.Name, _ = strings.Cut(f.Name, "\n"); strings.TrimSpace(f.Mail) == "" {
				return console.Usage(cmd, "--mail: standard input has no address")
			}
		}
	}
	o, err := cli.Call(a.App, cmd, organizer.Sell, f.SellRequest)
	if err != nil {
		return err
	}
	if err := a.Print(orderOutput{o}); err != nil {
		return err
	}
	if err := f.pdf.write(a, cmd, organizer.OrderRef{Event: f.Event, Order: o.Order}); err != nil {
		// %v, because the exit code must not suggest that the sale may be repeated.
		return fmt.Errorf(`the tickets are sold, but the PDF was not written; use "order tickets --pdf": %v`, err)
	}
	return nil
}

func (a *app) orderMarkPaid() *cobra.Command {
	return a.settleInvoice("mark-paid", organizer.MarkInvoicePaid)
}

func (a *app) orderCancel() *cobra.Command { return a.settleInvoice("cancel", organizer.CancelInvoice) }

func (a *app) settleInvoice(
	name string,
	op organizer.Operation[organizer.OrderAction, organizer.Order],
) *cobra.Command {
	return &cobra.Command{
		Use:     name + " EVENT ORDER",
		Short:   op.Summary,
		Example: "  holdfast order " + name + " concert K7M3QXA",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkOrderName(args[1]); err != nil {
				return err
			}
			o, err := cli.Call(a.App, cmd, op, organizer.OrderAction{Event: args[0], Order: args[1]})
			if err != nil {
				return err
			}
			return a.Print(orderOutput{o})
		},
	}
}

func (a *app) orderTakings() *cobra.Command {
	var day string
	c := &cobra.Command{
		Use:   "takings",
		Short: "Show what each cashier has sold and paid out on one day",
		Long: `Show what each cashier has sold and paid out on one day, by way of payment, over all events of the organization. Each
event's time zone decides when the day begins.`,
		Example: `  holdfast order takings --day 2027-03-12`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			takings, err := cli.Call(a.App, cmd, organizer.GetTakings,
				organizer.TakingsRequest{Day: cmp.Or(day, time.Now().Format(time.DateOnly))})
			if err != nil {
				return err
			}
			return a.Print(takingsOutput{takings})
		},
	}
	c.Flags().StringVar(&day, "day", "", "the date; today on this machine if not given")
	return c
}

type takingsOutput struct{ organizer.Takings }

func (o takingsOutput) Table(w io.Writer) {
	console.Row(w, "CASHIER", "BY", "ORDERS", "TICKETS", "SOLD", "PAID OUT", "NET")
	for _, t := range o.Totals {
		console.Row(w, t.Cashier, t.By, t.Orders, t.Tickets, console.Minor(t.SoldMinor, t.Currency),
			console.Minor(t.RefundedMinor, t.Currency), console.Minor(t.NetMinor(), t.Currency))
	}
}
