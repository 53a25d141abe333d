package organize

import (
	"fmt"
	"io"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

// drawPurchase prints a purchase with its price breakdown, and the tickets, payments and refunds of all its orders.
func drawPurchase(w io.Writer, p *organizer.Purchase) {
	amount := func(minor int64) string { return console.Minor(minor, p.Total.Currency) }
	row := func(name string, parts ...string) { console.Row(w, name, joinGiven(parts...)) }
	words := func(name string) string { return strings.ReplaceAll(name, "_", " ") }
	row("purchase", p.Code, words(p.Status))
	row("total", console.Money(p.Total))
	for _, item := range p.LineItems {
		name := "  " + item.Text
		if item.Count > 0 {
			name += fmt.Sprint(" × ", item.Count)
		}
		row(name, amount(item.AmountMinor), item.Date)
	}
	for _, paid := range p.Payments {
		row("payment", amount(paid.AmountMinor), paid.Method, paid.At)
	}
	for _, r := range p.Refunds {
		row("refund", amount(r.AmountMinor), words(r.State), r.Method)
	}
	for _, t := range p.Tickets {
		status := words(t.Status)
		if t.ReplacedBy != "" {
			status += " for " + t.ReplacedBy
		}
		row("ticket "+t.Name, t.EventName, fmt.Sprint(t.Seat), status)
	}
}
