package main

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/office/report"
)

// This file has the reports that span all events of an organization.

func (a *app) ledgerCommands() []*cobra.Command {
	return []*cobra.Command{
		a.ledgerCommand("ledger", "Net and tax by month, way of payment and tax rate, across events",
			"-o is table, csv, xlsx, or json with one object a line.", a.printLedger),
		a.ledgerCommand("receipts", "One line for each receipt or credit note and tax rate, across events",
			"-o is csv, which is the default, xlsx, or json with one object a line.", a.printReceipts),
	}
}

func (a *app) ledgerCommand(
	name, summary, formats string,
	print func(*cobra.Command, organizer.Caller, organizer.LedgerRequest) error,
) *cobra.Command {
	var show, organization string
	c := &cobra.Command{
		Use:   name + " PERIOD",
		Short: summary,
		Long: summary + ".\nPERIOD is a month such as 2027-03, or a year. " + formats +
			"\ndocs/organizers/accounting.md explains the columns.",
		Example:     "  holdfast report " + name + " 2027-03 -o xlsx > " + name + ".xlsx",
		Args:        cobra.ExactArgs(1),
		Annotations: map[string]string{console.SupportsSheets: "yes"},
		RunE: func(cmd *cobra.Command, args []string) error {
			caller, err := a.OrganizerOf(cmd, organization)
			if err != nil {
				return err
			}
			return print(cmd, caller, organizer.LedgerRequest{Period: args[0], Show: show})
		},
	}
	c.Flags().StringVar(&show, "show", "", "only the dates of this show")
	c.Flags().StringVar(&organization, "organization", "", "only its events; an operator otherwise gets those of all")
	return c
}

func (a *app) printLedger(cmd *cobra.Command, c organizer.Caller, in organizer.LedgerRequest) error {
	ledger, err := organizer.GetLedger.Call(cmd.Context(), c, in)
	if err != nil {
		return err
	}
	return a.PrintSheet(cmd, report.LedgerTable(ledger))
}

func (a *app) printReceipts(cmd *cobra.Command, c organizer.Caller, in organizer.LedgerRequest) error {
	if err := a.CheckBinaryOutput(cmd); err != nil {
		return err
	}
	export := organizer.LedgerExport{Report: "receipts", LedgerRequest: in, Format: a.Format}
	if a.Format == console.FormatTable {
		export.Format = sheet.CSV
	}
	file, err := organizer.ExportLedger.Call(cmd.Context(), c, export)
	if err != nil {
		return err
	}
	return file.Write(a.Out)
}
