package order

import (
	"bytes"
	"encoding/json"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/input/suggest"
	"github.com/holdfast-db/holdfast/internal/web/person"
)

const orderFormats = `With -o json each order is one line. -o csv and xlsx are like "report orders"; the list of
all orders has one row for each ticket, like "report tickets".`

func (a *app) orderList() *cobra.Command {
	c := &cobra.Command{
		Use:   "list EVENT",
		Short: "List the orders of an event in the order in which they were sold",
		Long:  "List the orders of an event in the order in which they were sold, from one consistent state.\n" + orderFormats,
		Example: `  holdfast order list harbour-arena-last-night --state refund_failed
  holdfast order list harbour-arena-last-night -o xlsx > tickets.xlsx`,
		Args: cobra.ExactArgs(1),
	}
	state := c.Flags().String("state", "", "only orders in this state: "+strings.Join(organizer.OrderStates, ", "))
	return a.orderDesk(c, func(r *orderRun, _ []string) error {
		if *state != "" && !slices.Contains(organizer.OrderStates, *state) {
			return console.Usage(
				c,
				"--state: there is no state %q%s",
				*state,
				suggest.DidYouMean(*state, organizer.OrderStates),
			)
		}
		return r.printOrders("", *state)
	})
}

func (a *app) orderFind() *cobra.Command {
	c := &cobra.Command{
		Use:   "find EVENT TEXT | --name | --mail",
		Short: "Find orders by name, address, seat, code, payment reference or id",
		Long: `Find orders. TEXT is a seat or a row, the short code of an order, the name or code of a ticket, an access or promotion
code, a payment reference, the link to an order, six or more digits of its id, or any id that belongs to it: hold_, cmd_,
buyer_, contact_, eff_.

Names and addresses are read from standard input, so that the list of processes does not show them.
` + orderFormats,
		Example: `  holdfast order find harbour-arena-last-night 105/A/2
  holdfast order find harbour-arena-last-night pi_3Mt1abc -o json
  echo anna muller | holdfast order find harbour-arena-last-night --name`,
		Args: cobra.RangeArgs(1, 2),
	}
	name := c.Flags().Bool("name", false,
		"by parts of the name or address on standard input; case and accents do not matter")
	mail := c.Flags().Bool("mail", false, "by the mail address on standard input")
	contact := c.Flags().String("contact", "", "by the keyed hash of a mail address")
	payment := c.Flags().String("payment", "", "by the payment provider's reference")
	buyer := c.Flags().String("buyer", "", "by the buyer, as for hold create")
	return a.orderDesk(c, func(r *orderRun, args []string) error {
		texts := append([]string{*contact, *payment}, args[1:]...)
		if *buyer != "" {
			texts = append(texts, cli.ParseBuyer(*buyer).String())
		}
		if *name || *mail {
			text, err := r.personalQuery(*mail)
			if err != nil {
				return err
			}
			texts = append(texts, text)
		}
		if texts = slices.DeleteFunc(
			texts,
			func(s string) bool { return strings.TrimSpace(s) == "" },
		); len(
			texts,
		) != 1 {
			return console.Usage(c, "give one of TEXT, --name, --mail, --contact, --payment and --buyer")
		}
		return r.printOrders(texts[0], "")
	})
}

// personalQuery reads the name or email address to search for from standard input.
func (r *orderRun) personalQuery(mail bool) (string, error) {
	if r.Vault == nil && r.session == nil {
		return "", console.Usage(r.cmd, "names and addresses need --master-keys-file, or holdfast login")
	}
	text, err := cli.ReadLine(r.cmd.InOrStdin())
	if _, invalid := person.Clean(person.Person{Mail: text}); err == nil && mail && invalid != nil {
		return "", console.Usage(r.cmd, "--mail: standard input does not begin with a mail address")
	}
	if mail && r.Vault != nil {
		text = r.Vault.MailHash(r.Event.ID, text).String()
	}
	return text, err
}

// printOrders prints the orders that match, as they arrive.
func (r *orderRun) printOrders(text, state string) error {
	request := organizer.OrderExport{EventRef: organizer.EventRef{Event: r.Event.Name}, Query: text, State: state}
	if r.wantsSheet() {
		request.Format = r.a.Format
	}
	file, err := cli.Call(r.a.App, r.cmd, organizer.ExportOrders, request)
	if err != nil {
		return err
	}
	if r.a.Format != console.FormatTable {
		return file.Write(r.a.Out)
	}
	var lines bytes.Buffer
	if err := file.Write(&lines); err != nil {
		return err
	}
	var out orderListOutput
	for line := range bytes.Lines(lines.Bytes()) {
		var item orderOutput
		if err := json.Unmarshal(line, &item); err != nil {
			return err
		}
		out.items = append(out.items, item)
	}
	return r.a.Print(out)
}

func (a *app) orderChanges() *cobra.Command {
	c := &cobra.Command{
		Use:   "changes EVENT",
		Short: "List the orders that have changed since the last call",
		Long: `List the orders that were sold or changed since --cursor, each as it is now, and the cursor for the next call. Without
--cursor the list begins with the oldest change. No change is missed, also across a failover or a move of the event.`,
		Example: "  holdfast order changes harbour-arena-last-night --cursor evt_1.1798312345678000 -o json",
		Args:    cobra.ExactArgs(1),
	}
	var request organizer.OrderListRequest
	c.Flags().StringVar(&request.Cursor, "cursor", "", "the cursor that the last call has printed")
	c.Flags().IntVar(&request.Limit, "limit", 50, "number of orders, at most 200")
	cli.AddMasterKeysFlag(c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		request.Event = args[0]
		list, err := cli.Call(a.App, cmd, organizer.ListOrderChanges, request)
		if err != nil {
			return err
		}
		return a.Print(changesOutput(list))
	}
	return c
}

type changesOutput organizer.OrderList

func (o changesOutput) Table(w io.Writer) {
	var list orderListOutput
	for _, item := range o.Items {
		list.items = append(list.items, orderOutput{item})
	}
	list.Table(w)
	console.Row(w)
	console.Row(w, "cursor", o.NextCursor)
	console.Row(w, "more", console.YesNo(o.HasMore))
}

type orderListOutput struct{ items []orderOutput }

func (o orderListOutput) Table(w io.Writer) {
	console.Row(w, "ORDER", "STATE", "AMOUNT", "SEATS", "SOLD AT", "CODE", "PAYMENT", "NAME")
	for _, item := range o.items {
		state := item.State
		if item.Disputed {
			state += ", disputed"
		}
		if len(item.FailedRefunds) > 0 {
			state += ", refund failed"
		}
		console.Row(
			w,
			item.Order.Order,
			state,
			console.Money(item.Amount),
			item.unrefunded(),
			item.SoldAt,
			item.Code,
			item.Payment,
			item.Name,
		)
	}
}
