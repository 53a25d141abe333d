package organize

import (
	"io"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/office/report"
)

func init() { screen(drawStatement) }

func drawStatement(w io.Writer, s organizer.Statement) {
	console.Row(w, "SOLD", "PRICE", "QUANTITY", "AMOUNT")
	for _, line := range s.Prices {
		console.Row(w, strings.TrimSuffix(line.Tier+", "+line.PriceType, ", "), console.Minor(line.PriceMinor, s.Currency),
			line.Count, console.Minor(line.AmountMinor, s.Currency))
	}
	for _, line := range report.StatementLines(&s.Statement) {
		if !line.IsSubtotal {
			line.Text = "  " + line.Text
		}
		console.Row(w, line.Text, "", "", console.Minor(line.Minor, s.Currency))
	}
	console.Row(w, "Tickets", "", s.Tickets, "")
	console.Row(w, "  of them sold as comps", "", s.Comps, "")
}
