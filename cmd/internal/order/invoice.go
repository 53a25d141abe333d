package order

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/frontend/checkout"
	"github.com/holdfast-db/holdfast/internal/frontend/orderdesk"
	"github.com/holdfast-db/holdfast/internal/frontend/ordersummary"
	"github.com/holdfast-db/holdfast/internal/frontend/person"
	"github.com/holdfast-db/holdfast/internal/frontend/ticket"
	"github.com/holdfast-db/holdfast/internal/frontend/yamlfile"
	"github.com/holdfast-db/holdfast/internal/plumbing"
)

func (a *app) orderInvoice() *cobra.Command {
	var repeat string
	var customer customerFlags
	c := &cobra.Command{
		Use:   "invoice EVENT HOLD",
		Short: "Sell a hold by invoice",
		Long: `Sell a hold by invoice. The seats are sold and the tickets valid at once; the payment provider is not involved, and the
organizer collects the money. The event's checkout block must have invoices: true. The order shows the total with fees
and tax.

With --mail the buyer gets the tickets by mail: the first line of standard input is the address, the second the name.
"order tickets" prints them, for example at the counter.

--answers names a YAML file with the answers to the event's questions, such as {terms: yes, guest: [Ann, Bob]}. A
question per ticket has a list, in the order of the hold's seats. If a required answer is missing, the command lists
the questions and sells nothing.`,
		Example: `  holdfast hold create harbour-arena-last-night --buyer acme --best 8
  holdfast order invoice harbour-arena-last-night hold_0000018b0a5e4f1c9d2a6b3c8e7f0011
  holdfast order invoice harbour-arena-last-night hold_0000018b0a5e4f1c9d2a6b3c8e7f0011 --mail --master-keys-file keys < buyer.txt`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			hold, err := holdfast.ParseHoldID(args[1])
			if err != nil {
				return err
			}
			id, err := cli.ParseCommandID(cmd, repeat)
			if err != nil {
				return err
			}
			c, event, err := a.ConnectEvent(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			a.Layout = event.Layout
			contact, err := customer.store(cmd, c, &event, hold)
			if err != nil {
				return err
			}
			return a.invoice(
				cmd,
				c,
				&event,
				hold,
				client.SellRequest{CommandID: id, Event: event.EventRef, MailHash: contact},
			)
		},
	}
	c.Flags().BoolVar(&customer.mail, "mail", false, "send the tickets to the address on standard input")
	c.Flags().StringVar(&customer.keys, "master-keys-file", os.Getenv(cli.MasterKeysEnv),
		"file with the master keys, for --mail and --answers; also from "+cli.MasterKeysEnv)
	c.Flags().StringVar(&customer.answers, "answers", "", "file with the answers to the event's questions")
	c.Flags().BoolVar(&customer.skipQuestions, "skip-questions", false, "sell without answers, even required ones")
	cli.AddCommandIDFlag(c, &repeat)
	return c
}

// customerFlags say where to read a box office customer's personal data from. The data itself is never passed as an
// argument, because other users of the machine can see arguments.
type customerFlags struct {
	keys, answers       string
	mail, skipQuestions bool
}

// store saves the customer's email address, name and answers with the hold, as the checkout does. It does not sell the
// hold.
func (f *customerFlags) store(cmd *cobra.Command, c *client.Client, e *view.Event, hold holdfast.HoldID) (
	contact holdfast.MailHash, err error) {
	var buyer person.Person
	if f.answers != "" || !f.skipQuestions {
		h, err := c.GetHold(cmd.Context(), e.EventRef, hold)
		if err == nil {
			buyer.Answers, err = readAnswers(cmd, f.answers, e, h.Seats)
		}
		if err != nil {
			return contact, err
		}
	}
	if !f.mail && buyer == (person.Person{}) {
		return contact, nil
	}
	masters, err := person.ReadMasterKeys(f.keys)
	if err != nil {
		return contact, err
	}
	vault := person.NewVault(masters, plumbing.Of(c))
	if f.mail {
		text, err := io.ReadAll(io.LimitReader(cmd.InOrStdin(), 1<<10))
		if err != nil {
			return contact, err
		}
		buyer.Mail, buyer.Name, _ = strings.Cut(string(text), "\n")
		if buyer, err = person.Clean(buyer); err != nil {
			return contact, err
		}
		contact = vault.MailHash(e.ID, buyer.Mail)
	}
	blob, err := vault.Encrypt(cmd.Context(), e.ID, hold, buyer)
	if err != nil {
		return contact, err
	}
	return contact, plumbing.Of(c).PutPerson(cmd.Context(), e.EventRef, hold, blob)
}

// answerList holds the answers to one checkout question: a single value, or a list with one value per ticket.
type answerList []string

func (l *answerList) UnmarshalYAML(decode func(any) error) error {
	if *l = make(answerList, 1); decode(&(*l)[0]) == nil {
		return nil
	}
	return decode((*[]string)(l))
}

// readAnswers reads the answers to the checkout questions from a YAML file, and validates them for the given seats. An
// empty path means that no answers were given.
func readAnswers(cmd *cobra.Command, path string, e *view.Event, units []holdfast.SeatIndex) (person.Answers, error) {
	file := map[string]answerList{}
	if path != "" {
		if err := yamlfile.Read(path, 64<<10, &file); err != nil {
			return person.Answers{}, console.Usage(cmd, "--answers: %v", err)
		}
	}
	values, questions := map[string]string{}, ""
	for q, seat := range checkout.Questions(e, units) {
		if list := file[q.Name]; len(list) > 0 {
			values[checkout.AnswerKey(q.Name, seat)], file[q.Name] = list[0], list[1:]
		}
	}
	for name, rest := range file {
		if len(rest) > 0 {
			return person.Answers{}, console.Usage(cmd, "--answers: %q is no question, or has too many answers", name)
		}
	}
	answers, err := checkout.CheckAnswers(e, units, values)
	if invalid, ok := errors.AsType[*holdfast.Error](err); ok {
		for _, q := range e.Spec.Questions {
			questions += "\n  " + describeQuestion(q)
		}
		name, _, _ := strings.Cut(strings.TrimPrefix(invalid.Field, checkout.AnswerFieldPrefix), ".")
		err = console.Usage(cmd, "%s: an answer is missing or invalid; nothing was sold. Give --answers FILE for:%s",
			name, questions)
	}
	return answers, err
}

func describeQuestion(q eventspec.Question) string {
	form := cmp.Or(strings.Join(q.Choices, " | "), "one line")
	if q.Kind == eventspec.AskConsent {
		form = person.Yes
	}
	if q.PerTicket {
		form += ", for each ticket"
	}
	if !q.Required {
		form += ", optional"
	}
	return fmt.Sprintf("%s: %s (%s)", q.Name, q.Label, form)
}

func (a *app) invoice(
	cmd *cobra.Command,
	c *client.Client,
	e *view.Event,
	hold holdfast.HoldID,
	sale client.SellRequest,
) error {
	h, err := c.GetHold(cmd.Context(), sale.Event, hold)
	if err != nil {
		return err
	}
	// If this command is a retry and the hold is already sold, h.Amount is the order's total. Sending that amount again
	// makes the cluster return the existing order.
	sale.Hold, sale.SaleKind, sale.Amount = hold, holdfast.SoldByInvoice, h.Total()
	if _, err := c.Sell(cmd.Context(), sale); err != nil {
		return err
	}
	o, err := c.GetOrder(cmd.Context(), sale.Event, hold.Order())
	if err != nil {
		return err
	}
	return a.Print(newOrderOutput(o, e))
}

func (a *app) orderTickets() *cobra.Command {
	var link *linkFlags
	c := &cobra.Command{
		Use:   "tickets EVENT ORDER",
		Short: "Print the tickets of an order, and the link to its page",
		Long: `Print the ticket codes of an order and the link to its page, which shows them as QR codes and can be printed. This is how
a customer at the counter gets tickets. It needs the secret of the frontends and the rights of an operator; users open
the order in the dashboard. Everyone who has the link has the tickets.`,
		Example: `  holdfast order tickets harbour-arena-last-night ord_0000018b0a5e4f1c9d2a6b3c8e7f0011 \
      --secret-file /etc/holdfast/secret --public-url https://tickets.example.org`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !link.given() {
				return console.Usage(
					cmd,
					"--secret-file or %s is required: the secret of the frontends",
					frontend.SecretEnv,
				)
			}
			if err := checkOrderName(args[1]); err != nil {
				return err
			}
			secrets, err := link.secrets()
			if err != nil {
				return err
			}
			c, event, err := a.ConnectEvent(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			signer, err := secrets.TicketSigner(cmd.Context(), c)
			if err != nil {
				return err
			}
			id, err := orderdesk.Desk{Event: &event, DataClient: c}.OrderID(cmd.Context(), args[1])
			if err != nil {
				return err
			}
			order, err := c.GetOrder(cmd.Context(), event.EventRef, id)
			if err != nil {
				return err
			}
			out := ticketsOutput{Order: id.String(), Page: link.page(secrets, event.ID, id, order.TicketVersion)}
			for _, t := range ordersummary.New(order, event.Spec, event.Layout).Tickets {
				if code := ticket.Code(signer, &order, t.Ticket); code != "" {
					out.Tickets = append(out.Tickets, ticketOutput{Name: t.Name, Seat: t.Label, Code: code})
				}
			}
			if len(out.Tickets) == 0 {
				return &console.CheckFailed{Message: `no ticket of the order is valid: see "order show"`}
			}
			return a.Print(out)
		},
	}
	link = newLinkFlags(c)
	return c
}

// linkFlags holds the flags needed to build the link to an order's page.
type linkFlags struct{ secretFile, publicURL *string }

func newLinkFlags(c *cobra.Command) *linkFlags {
	f := &linkFlags{}
	f.secretFile, f.publicURL = cli.AddSecretFlags(c)
	return f
}

func (f *linkFlags) given() bool { return *f.secretFile != "" || os.Getenv(frontend.SecretEnv) != "" }

func (f *linkFlags) secrets() (*frontend.Secrets, error) {
	return frontend.ReadSecrets(*f.secretFile, slog.New(slog.DiscardHandler))
}

func (f *linkFlags) page(
	secrets *frontend.Secrets,
	event holdfast.EventID,
	id holdfast.OrderID,
	ticketVersion uint16,
) string {
	return strings.TrimSuffix(*f.publicURL, "/") + secrets.OrderPath(event, id, ticketVersion)
}

type ticketsOutput struct {
	Order   string         `json:"order"`
	Page    string         `json:"page"`
	Tickets []ticketOutput `json:"tickets"`
}

type ticketOutput struct {
	Name string `json:"name"`
	Seat string `json:"seat"`
	Code string `json:"code"`
}

func (o ticketsOutput) Table(w io.Writer) {
	console.Row(w, "page", o.Page)
	for _, t := range o.Tickets {
		console.Row(w, t.Name+" "+t.Seat, t.Code)
	}
}
