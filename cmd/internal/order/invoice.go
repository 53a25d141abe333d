package order

import (
	"io"
	"log/slog"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/frontend/orderdesk"
	"github.com/holdfast-db/holdfast/internal/frontend/ordersummary"
	"github.com/holdfast-db/holdfast/internal/frontend/ticket"
)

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
