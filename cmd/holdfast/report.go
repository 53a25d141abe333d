package main

import (
	"io"
	"os"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/holdfast-db/holdfast/client/login"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/console"
	"github.com/holdfast-db/holdfast/frontend/person"
	"github.com/holdfast-db/holdfast/frontend/report"
	"github.com/holdfast-db/holdfast/frontend/sheet"
)

func (a *app) reportCommand() *cobra.Command {
	all := &cobra.Command{Use: "report",
		Short: "Print the sales, tickets, orders or guests of an event as CSV, XLSX or JSON"}
	for _, kind := range report.Kinds {
		var keys string
		c := &cobra.Command{
			Use:   kind.Name + " EVENT",
			Short: kind.Summary,
			Long: kind.Summary + `.
The report shows one consistent state. -o is table, csv, xlsx, or json with one object a line. docs/organizer.md
explains the columns.`,
			Example:     "  holdfast report " + kind.Name + " harbour-arena-last-night -o xlsx > " + kind.Name + ".xlsx",
			Args:        cobra.ExactArgs(1),
			Annotations: map[string]string{console.SheetOK: "yes"},
			RunE:        func(cmd *cobra.Command, args []string) error { return a.printReport(cmd, kind, args[0], keys) },
		}
		if kind.Personal {
			c.Long += "\n\nNames need --master-keys-file. After holdfast login, the site adds them to csv, xlsx and json."
			c.Flags().StringVar(&keys, "master-keys-file", os.Getenv(masterKeysEnv),
				"file with the master keys, for names and addresses; also from "+masterKeysEnv)
		}
		all.AddCommand(c)
	}
	return all
}

func (a *app) printReport(cmd *cobra.Command, kind report.Kind, event, keys string) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	e, err := c.Event(cmd.Context(), parseEventRef(event))
	if err != nil {
		return err
	}
	var vault *person.Vault
	switch session, err := a.session(); {
	case err != nil:
		return err
	case !kind.Personal:
	case session != nil && a.Format != console.FormatTable:
		return a.downloadReport(cmd, session, e.Name, kind.Name)
	case keys == "":
		a.Progress("Names are left out: give --master-keys-file, or use holdfast login and -o csv, xlsx or json.")
	default:
		masters, err := person.ReadMasterKeys(keys)
		if err != nil {
			return err
		}
		vault = person.NewVault(masters, c)
	}
	table, err := report.Open(cmd.Context(), c, vault, &e, kind.Name)
	if err != nil {
		return err
	}
	return a.printSheet(cmd, table)
}

func (a *app) downloadReport(cmd *cobra.Command, s *savedSession, event, kind string) error {
	if err := a.checkBinaryOutput(cmd); err != nil {
		return err
	}
	file, err := login.Site{URL: s.Site}.Report(cmd.Context(), s.Session, event, kind+"."+a.Format)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.Copy(a.Out, file)
	return err
}

func (a *app) isTerminal() bool {
	file, ok := a.Out.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

func (a *app) checkBinaryOutput(cmd *cobra.Command) error {
	if a.isTerminal() && a.Format == sheet.XLSX {
		return console.Usage(cmd, "xlsx is not text: add > FILE.xlsx")
	}
	return nil
}

// printSheet prints a table in the chosen format. The command needs the annotation console.SheetOK.
func (a *app) printSheet(cmd *cobra.Command, t sheet.Table) error {
	if err := a.checkBinaryOutput(cmd); err != nil {
		return err
	}
	if a.Format != console.FormatTable {
		return sheet.Write(a.Out, a.Format, t)
	}
	const rowsAligned = 10_000 // at a time, because they are kept in memory
	w, rows := tabwriter.NewWriter(a.Out, 0, 0, 2, ' ', 0), 0
	console.Row(w, strings.ToUpper(strings.ReplaceAll(strings.Join(t.Columns, "\t"), "_", " ")))
	for row, err := range t.Rows {
		if rows++; err == nil && rows%rowsAligned == 0 {
			err = w.Flush()
		}
		if err != nil {
			return err
		}
		for i, cell := range row {
			row[i] = sheet.Text(cell)
		}
		console.Row(w, row...)
	}
	return w.Flush()
}
