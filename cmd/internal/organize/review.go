package organize

import (
	"cmp"
	"fmt"
	"io"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func init() {
	screen(drawGroup)
	screen(drawGroupDetails)
}

func drawGroup(w io.Writer, g organizer.ReviewGroup) {
	console.Row(w, "group", untrusted(g.Label))
	console.Row(w, "decision", g.Decision)
	console.Row(w, "orders", fmt.Sprintf("%d, with %d tickets and %d cards", g.Orders, g.Tickets, g.People))
	console.Row(w, "entries", g.Entries)
	console.Row(w, "refused payments", g.Refusals)
}

func drawGroupDetails(w io.Writer, g organizer.GroupDetails) {
	drawGroup(w, g.ReviewGroup)
	console.Row(w, "a cancellation refunds", fmt.Sprintf("%s for %d tickets", console.Money(g.Refund), g.CancelTickets))
	if len(g.Members) == 0 {
		return
	}
	console.Row(w)
	console.Row(w, "ORDER", "TICKETS", "EMAIL", "NAME", "MAILBOX GROUP")
	for _, m := range g.Members {
		console.Row(w, cmp.Or(m.Order, "(entry)"), m.Tickets, m.Email, untrusted(m.Name), m.MailboxGroup)
	}
}
