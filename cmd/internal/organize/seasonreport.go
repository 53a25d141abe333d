package organize

import (
	"io"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/report"
)

func init() { screen(drawSeasonReport) }

func drawSeasonReport(w io.Writer, r organizer.SeasonReport) {
	headings, rows := report.SeasonLines(&r, locale.English)
	for i := range headings {
		headings[i] = strings.ToUpper(headings[i])
	}
	for _, row := range append([][]string{headings}, rows...) {
		cells := make([]any, len(row))
		for i := range row {
			cells[i] = row[i]
		}
		console.Row(w, cells...)
	}
}
