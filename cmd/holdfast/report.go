package main

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/web/person"
)

func (a *app) reportCommand() *cobra.Command {
	all := &cobra.Command{Use: "report",
		Short: "Print the reports of an event, or the ledger of all, as CSV, XLSX or JSON"}
	for _, kind := range report.Kinds {
		var keys string
		c := &cobra.Command{
			Use:   kind.Name + " EVENT",
			Short: kind.Summary,
			Long: kind.Summary + `.
The report shows one consistent state. -o is table, csv, xlsx, or json with one object a line. docs/organizers/reports.md
explains the columns.`,
			Example:     "  holdfast report " + kind.Name + " harbour-arena-last-night -o xlsx > " + kind.Name + ".xlsx",
			Args:        cobra.ExactArgs(1),
			Annotations: map[string]string{console.SupportsSheets: "yes"},
			RunE:        func(cmd *cobra.Command, args []string) error { return a.printReport(cmd, kind, args[0], keys) },
		}
		if kind.Personal {
			c.Long += "\n\nNames need --master-keys-file. After holdfast login, the site adds them to csv, xlsx and json."
			c.Flags().StringVar(&keys, "master-keys-file", os.Getenv(cli.MasterKeysEnv),
				"file with the master keys, for names and addresses; also from "+cli.MasterKeysEnv)
		}
		c.Flags().Bool("all-dates", false, "report on all dates of the event's show")
		all.AddCommand(c)
	}
	all.AddCommand(a.ledgerCommands()...)
	return all
}

func (a *app) printReport(cmd *cobra.Command, kind report.Kind, event, keys string) error {
	session, err := a.Session()
	if err != nil {
		return err
	}
	if kind.Personal && keys == "" && (session == nil || a.Format == console.FormatTable) {
		a.Progress("Names are left out: give --master-keys-file, or use holdfast login and -o csv, xlsx or json.")
	}
	all, _ := cmd.Flags().GetBool("all-dates")
	if a.Format != console.FormatTable {
		request := organizer.ReportRequest{
			EventRef: organizer.EventRef{Event: event},
			Report:   kind.Name,
			Format:   a.Format,
		}
		if all {
			request.Dates = "all"
		}
		return a.downloadReport(cmd, request)
	}
	c, err := a.Connect()
	if err != nil {
		return err
	}
	e, wholeShow, err := cli.FindEventOrShow(cmd.Context(), c, event)
	if err != nil {
		return err
	}
	open := report.Open
	if all || wholeShow && e.Name != e.Spec.ShowName() {
		open = report.OpenShow
	}
	var vault *person.Vault
	if keys != "" {
		masters, err := person.ReadMasterKeys(keys)
		if err != nil {
			return err
		}
		vault = person.NewVault(masters, person.StoreOf(c))
	}
	table, err := open(cmd.Context(), c, vault, &e, kind.Name)
	if err != nil {
		return err
	}
	return a.PrintSheet(cmd, table)
}

func (a *app) downloadReport(cmd *cobra.Command, request organizer.ReportRequest) error {
	if err := a.CheckBinaryOutput(cmd); err != nil {
		return err
	}
	file, err := cli.Call(
		a.App,
		cmd,
		organizer.GetReport,
		request,
	)
	if err != nil {
		return err
	}
	return file.Write(a.Out)
}
