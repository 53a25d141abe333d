package order

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

func (a *app) orderReceipts() *cobra.Command {
	var pdf pdfFlags
	c := &cobra.Command{
		Use:     "receipts EVENT ORDER",
		Short:   "List the receipts and credit notes of an order, or write them as a PDF",
		Example: `  holdfast order receipts harbour-arena-last-night K7M3QXA --pdf receipts.pdf`,
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkOrderName(args[1]); err != nil {
				return err
			}
			all, err := cli.Call(a.App, cmd, organizer.GetReceipts, organizer.OrderRef{Event: args[0], Order: args[1]})
			if err == nil && pdf.path != "" {
				err = pdf.save(cli.Call(a.App, cmd, organizer.PrintReceipts, organizer.ReceiptsPrintRequest{
					PrintRequest: organizer.PrintRequest{
						OrderRef: organizer.OrderRef{Event: args[0], Order: args[1]},
						Language: pdf.language,
					}}))
			}
			if err != nil {
				return err
			}
			return a.Print(receiptsOutput(all))
		},
	}
	pdf.add(c, "documents")
	return c
}

type receiptsOutput organizer.Receipts

func (o receiptsOutput) Table(w io.Writer) {
	console.Row(w, "NUMBER", "REASON", "ISSUED", "RATE", "NET", "TAX", "GROSS")
	for _, r := range o.Receipts {
		currency := holdfast.Currency(r.Currency)
		for _, t := range r.Taxes {
			console.Row(
				w,
				r.Number,
				r.Reason,
				r.IssuedAt,
				locale.English.Percent(t.TaxBps),
				console.Minor(
					t.NetMinor,
					currency,
				),
				console.Minor(t.TaxMinor, currency),
				console.Minor(t.GrossMinor, currency),
			)
		}
	}
}
