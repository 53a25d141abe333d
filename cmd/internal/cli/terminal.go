package cli

import (
	"os"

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
