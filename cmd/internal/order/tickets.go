package order

import (
	"bytes"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/store/atomicfile"
)

func (a *app) orderTickets() *cobra.Command {
	var pdf pdfFlags
	c := &cobra.Command{
		Use:   "tickets EVENT ORDER",
		Short: "Print the codes of an order's tickets, or write them as a PDF",
		Long: `Print the codes of an order's valid tickets and the link to its page. --pdf also writes the tickets into a file, one to a
page. Everyone who has a code, the link or the file has the tickets.

Staff need only "holdfast login". An operator needs the secret of the frontends, and the master keys for the name.`,
		Example: `  holdfast order tickets harbour-arena-last-night K7M3QXA --pdf tickets.pdf`,
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkOrderName(args[1]); err != nil {
				return err
			}
			order := organizer.OrderRef{Event: args[0], Order: args[1]}
			tickets, err := cli.Call(a.App, cmd, organizer.GetTickets, order)
			if err != nil {
				return err
			}
			if len(tickets.Tickets) == 0 {
				return &console.CheckFailed{Message: `no ticket of the order is valid: see "order show"`}
			}
			if err := pdf.write(a, cmd, order); err != nil {
				return err
			}
			return a.Print(ticketsOutput(tickets))
		},
	}
	pdf.add(c, "tickets")
	cli.AddSecretFlags(c)
	cli.AddMasterKeysFlag(c)
	return c
}

// pdfFlags say whether and how an order's tickets or receipts are written as a PDF.
type pdfFlags struct{ path, language string }

func (f *pdfFlags) add(c *cobra.Command, what string) {
	c.Flags().StringVar(&f.path, "pdf", "", "write the "+what+" into this file")
	c.Flags().StringVar(&f.language, "language", "", "language of the PDF, such as de; by default the buyer's")
}

// write writes the file, if one was asked for. Only its owner can read it.
func (f *pdfFlags) write(a *app, cmd *cobra.Command, order organizer.OrderRef) error {
	if f.path == "" {
		return nil
	}
	return f.save(cli.Call(a.App, cmd, organizer.PrintTickets,
		organizer.PrintRequest{
			OrderRef: organizer.OrderRef{Event: order.Event, Order: order.Order},
			Language: f.language,
		}))
}

// save writes the result of a call into the file.
func (f *pdfFlags) save(file organizer.File, err error) error {
	if err != nil {
		return err
	}
	var content bytes.Buffer
	if err := file.Write(&content); err != nil {
		return err
	}
	return atomicfile.Write(f.path, 0o600, &content)
}

type ticketsOutput organizer.Tickets

func (o ticketsOutput) Table(w io.Writer) {
	console.Row(w, "page", o.Page)
	for _, t := range o.Tickets {
		console.Row(w, t.Name+" "+t.Seat, t.Code)
	}
}
