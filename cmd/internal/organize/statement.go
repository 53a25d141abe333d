package organize

import (
	"fmt"
	"io"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/report"
)

func init() { screen(drawStatement) }

func drawStatement(w io.Writer, s organizer.Statement) {
	for i, part := range report.StatementParts(&s) {
		row := func(text string, cells []string) {
			all := []any{text}
			for _, cell := range cells {
				all = append(all, cell)
			}
			console.Row(w, all...)
		}
		if i > 0 {
			fmt.Fprintln(w)
		}
		row(strings.ToUpper(part.Title), strings.Split(strings.ToUpper(strings.Join(part.Columns, "\t")), "\t"))
		for _, line := range part.Lines {
			if !line.IsSubtotal {
				line.Text = "  " + line.Text
			}
			row(line.Text, line.Texts(len(part.Columns), locale.English))
		}
	}
}
