package organize

import (
	"io"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func init() { screen(drawChangePreview) }

func drawChangePreview(w io.Writer, p organizer.ChangePreview) {
	console.Row(w, "date", p.Date)
	for _, seat := range p.Seats {
		if seat.PriceType != "" {
			seat.Label += " (" + seat.PriceType + ")"
		}
		console.Row(w, "new", seat.Label)
	}
	for _, name := range p.Tickets {
		console.Row(w, "ends", name)
	}
	for _, notice := range p.Notices {
		console.Row(w, "note", notice.Text)
	}
	if p.DiscountMinor > 0 {
		console.Row(w, "discount", console.Minor(p.DiscountMinor, p.Currency))
	}
	console.Row(w, "new price", console.Minor(p.NewMinor, p.Currency))
	console.Row(w, "paid for the old", console.Minor(p.OldMinor, p.Currency))
	console.Row(w, "difference", console.Minor(p.DifferenceMinor, p.Currency))
	for _, payout := range p.Payouts {
		console.Row(w, "refund", console.Minor(payout.AmountMinor, p.Currency)+", "+payout.Method+", "+payout.State)
	}
}
