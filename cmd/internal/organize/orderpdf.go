package organize

import (
	"io"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// This file has the commands that print an order's tickets and receipts, and write them as a PDF.

func init() {
	screen(drawTickets)
	screen(drawReceipts)
}

func orderTickets(a *cli.App) *command {
	c, in := fromRow(a, organizer.GetTickets)
	pdf := addTicketFlags(c)
	c.run = func() error {
		tickets, err := call(c, organizer.GetTickets, *in)
		if err != nil {
			return err
		}
		if len(tickets.Tickets) == 0 {
			return &console.CheckFailed{Message: `no ticket of the order is valid: see "order show"`}
		}
		if err := pdf.saveTickets(c, *in); err != nil {
			return err
		}
		return c.print(tickets)
	}
	return c
}

func orderReceipts(a *cli.App) *command {
	c, in := fromRow(a, organizer.GetReceipts)
	pdf := addPDFFlags(c, "documents")
	return c.before(func() error {
		request := organizer.PrintRequest{OrderRef: *in, Language: pdf.language}
		return savePDF(c, pdf.path, organizer.PrintReceipts, organizer.ReceiptsPrintRequest{PrintRequest: request})
	})
}

// pdfFlags say whether and how an order's tickets or receipts are written as a PDF.
type pdfFlags struct{ path, language, paper string }

func addPDFFlags(c *command, what string) *pdfFlags {
	f := &pdfFlags{}
	c.Flags().StringVar(&f.path, "pdf", "", "write the "+what+" into this file")
	c.Flags().StringVar(&f.language, "language", "", "language of the PDF, such as de; by default the buyer's")
	return f
}

func addTicketFlags(c *command) *pdfFlags {
	f := addPDFFlags(c, "tickets")
	c.Flags().StringVar(&f.paper, "paper", "", "a4, which is the default, or stock: 5.5 by 2 inches in pure black")
	return f
}

func (f *pdfFlags) saveTickets(c *command, order organizer.OrderRef) error {
	request := organizer.PrintRequest{OrderRef: order, Language: f.language}
	return savePDF(c, f.path, organizer.PrintTickets, organizer.TicketsPrintRequest{PrintRequest: request, Paper: f.paper})
}

// savePDF downloads a file to path, unless that is empty.
func savePDF[In any](c *command, path string, op organizer.Operation[In, organizer.File], in In) error {
	if path == "" {
		return nil
	}
	file, err := call(c, op, in)
	if err != nil {
		return err
	}
	return saveFile(path, file)
}

func drawTickets(w io.Writer, o organizer.Tickets) {
	console.Row(w, "page", o.URL)
	for _, t := range o.Tickets {
		console.Row(w, t.Name+" "+t.Seat.String(), t.Code)
	}
}

func drawReceipts(w io.Writer, o organizer.Receipts) {
	console.Row(w, "NUMBER", "REASON", "ISSUED", "RATE", "NET", "TAX", "GROSS")
	for _, r := range o.Receipts {
		money := func(amount int64) string { return console.Minor(amount, holdfast.Currency(r.Currency)) }
		for _, t := range r.Taxes {
			console.Row(w, r.Number, r.Reason, r.IssuedAt, locale.English.Percent(t.TaxBps),
				money(t.NetMinor), money(t.TaxMinor), money(t.GrossMinor))
		}
		if r.DonationMinor != 0 {
			console.Row(w, r.Number, r.Reason, r.IssuedAt, "donation", money(r.DonationMinor), money(0), money(r.DonationMinor))
		}
	}
}
