package organize

import (
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/office/report"
)

// eventReport returns the builder of the command for one of report.Kinds.
func eventReport(name string) func(*cli.App) *command {
	return func(a *cli.App) *command {
		kind := report.Kinds[slices.IndexFunc(report.Kinds, func(k report.Kind) bool { return k.Name == name })]
		c, in := fromRow(a, organizer.GetReport)
		c.Short = kind.Summary
		c.Long = longHelp(c.Short, `The report shows one consistent state. -o is table, csv, xlsx, or json with one object per line.
docs/organizers/accounting.md explains the columns.`)
		c.Example = indent("holdfast report " + name + " hamlet -o xlsx > " + name + ".xlsx")
		allDates := c.Flags().Bool("all-dates", false, "report on all dates of the event's show")
		return c.before(func() error {
			in.Report = name
			if *allDates {
				in.Dates = "all"
			}
			if kind.Personal && !c.seesBuyers() {
				a.Progress("Names are left out: give --master-keys-file, or use holdfast login.")
			}
			return nil
		})
	}
}

func reportLedger(a *cli.App) *command {
	c, in := ledgerCommand(a, "ledger", "Net and tax by month, payment method and tax rate, across events",
		"-o is table, csv, xlsx, or json with one object per line.")
	in.Report = "totals"
	return c
}

func reportReceipts(a *cli.App) *command {
	c, in := ledgerCommand(a, "receipts", "One line for each receipt or credit note and tax rate, across events",
		"-o is csv, which is the default, xlsx, or json with one object per line.")
	in.Report = "receipts"
	return c.before(func() error {
		if in.Format == sheet.Plain {
			in.Format = sheet.CSV
		}
		return nil
	})
}

func ledgerCommand(a *cli.App, name, summary, formats string) (*command, *organizer.LedgerExport) {
	c, in := fromRow(a, organizer.ExportLedger)
	c.Short = summary
	c.Long = longHelp(summary, "PERIOD is a month such as 2027-03, or a year. "+formats+
		"\ndocs/organizers/accounting.md explains the columns.")
	c.Example = indent("holdfast report " + name + " 2027-03 -o xlsx > " + name + ".xlsx")
	return c, in
}
