package cli

import (
	"os"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
)

func (a *App) IsTerminal() bool {
	file, ok := a.Out.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// CheckBinaryOutput returns a usage error if XLSX would be written to a terminal.
func (a *App) CheckBinaryOutput(cmd *cobra.Command) error {
	if a.IsTerminal() && a.Format == sheet.XLSX {
		return console.Usage(cmd, "xlsx is not text: add > FILE.xlsx")
	}
	return nil
}

// PrintSheet prints t in the selected output format. To allow CSV and XLSX, cmd must have console.SupportsSheets in its
// Annotations.
func (a *App) PrintSheet(cmd *cobra.Command, t sheet.Table) error {
	if err := a.CheckBinaryOutput(cmd); err != nil {
		return err
	}
	if a.Format != console.FormatTable {
		return sheet.Write(a.Out, a.Format, t)
	}
	// A tabwriter buffers rows in order to align them. Flush it after this many rows to limit memory use.
	const rowsAligned = 10_000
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
