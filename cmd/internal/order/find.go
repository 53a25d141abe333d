package order

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"iter"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend/orderdesk"
	"github.com/holdfast-db/holdfast/internal/frontend/person"
	"github.com/holdfast-db/holdfast/internal/frontend/report"
	"github.com/holdfast-db/holdfast/internal/suggest"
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
	state := c.Flags().String("state", "", "only orders in this state: "+strings.Join(orderdesk.States, ", "))
	return a.orderDesk(c, func(r *orderRun, _ []string) error {
		if *state != "" && !slices.Contains(orderdesk.States, *state) {
			return console.Usage(
				c,
				"--state: there is no state %q%s",
				*state,
				suggest.DidYouMean(*state, orderdesk.States),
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
func (r *orderRun) printOrders(text, state string) (err error) {
	var names map[string]string
	orders := orderdesk.InState(r.Find(r.cmd.Context(), text), state)
	switch {
	case r.session != nil && r.wantsSheet():
		return r.postToDashboard(r.a.Out, "", url.Values{"query": {text}, "state": {state}, "format": {r.a.Format}})
	case r.wantsSheet():
		return r.a.PrintSheet(r.cmd, r.Table(r.cmd.Context(), text, state))
	case r.session != nil && text != "":
		orders = r.findViaDashboard(text)
	case r.session != nil:
		if names, err = r.namesViaDashboard(state); err != nil {
			return err
		}
	}
	out := orderListOutput{}
	for o, err := range orders {
		if err != nil {
			return err
		}
		item := newOrderOutput(o.Order, r.Event)
		if item.Name = cmp.Or(o.Person.Name, names[item.Order.Order]); r.a.Format != console.FormatJSON {
			out.items = append(out.items, item)
		} else if err := console.PrintLine(r.a.Out, item); err != nil {
			return err
		}
	}
	if r.a.Format == console.FormatJSON {
		return nil
	}
	return r.a.Print(out)
}

// namesViaDashboard fetches the buyers' names from the frontend in a single request, keyed by order id. It returns none
// if the user's role may not see them.
func (r *orderRun) namesViaDashboard(state string) (map[string]string, error) {
	var lines bytes.Buffer
	form := url.Values{"state": {state}, "rows": {"orders"}, "format": {console.FormatJSON}}
	err := r.postToDashboard(&lines, "", form)
	if errors.Is(err, holdfast.Denied) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	names := map[string]string{}
	for line := range bytes.Lines(lines.Bytes()) {
		var row struct{ Order, Name string }
		if err := json.Unmarshal(line, &row); err != nil {
			return nil, err
		}
		names[row.Order] = row.Name
	}
	return names, nil
}

// findViaDashboard runs the search on the frontend and reads the matching orders.
func (r *orderRun) findViaDashboard(text string) iter.Seq2[report.Order, error] {
	return func(yield func(report.Order, error) bool) {
		var lines bytes.Buffer
		if err := r.postToDashboard(
			&lines,
			"",
			url.Values{"query": {text}, "format": {console.FormatJSON}},
		); err != nil {
			yield(report.Order{}, err)
			return
		}
		for line := range bytes.Lines(lines.Bytes()) {
			if o, err := r.parseOrderJSON(line); !yield(o, err) || err != nil {
				return
			}
		}
	}
}

func (r *orderRun) parseOrderJSON(line []byte) (o report.Order, err error) {
	var row struct{ Order, Name, Mail string }
	if err := json.Unmarshal(line, &row); err != nil {
		return o, err
	}
	id, err := holdfast.ParseOrderID(row.Order)
	if err == nil {
		o, err = r.Order(r.cmd.Context(), id)
	}
	var cells map[string]any
	_ = json.Unmarshal(line, &cells) // cannot fail: the line is a JSON object
	o.Person = person.Person{Name: row.Name, Mail: row.Mail}
	var answers []person.Answer
	for _, q := range r.Event.Spec.AllQuestions() {
		cell, _ := cells[report.AnswerColumn(q.Name)].(string)
		values := []string{cell}
		if q.PerTicket { // the row has the answers of all tickets in one cell
			values = strings.Split(cell, "; ")
		}
		for _, value := range values {
			if value != "" {
				answers = append(answers, person.Answer{Question: q.Name, Seat: person.WholeOrder, Value: value})
			}
		}
	}
	o.Person.Answers, _ = person.NewAnswers(answers)
	return o, err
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
