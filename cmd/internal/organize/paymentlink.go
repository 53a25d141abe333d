package organize

import (
	"cmp"
	"io"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func init() {
	screen(drawPaymentLink)
	screen(drawPaymentLinks)
}

func paymentLinkSend(a *cli.App) *command {
	c, in := fromRow(a, organizer.SendPaymentLink)
	withEmail := c.Flags().Bool("email", false, "send the link to the address on standard input")
	c.run = func() error {
		if *withEmail {
			var customer organizer.SellRequest
			if err := readCustomer(c, &customer, true); err != nil {
				return err
			}
			in.Email = customer.Email
			in.Name = customer.Name
		}
		return c.callAndPrint()
	}
	return c
}

func drawPaymentLink(w io.Writer, l organizer.PaymentLink) {
	console.Row(w, "hold", l.Hold)
	console.Row(w, "state", l.State)
	console.Row(w, "amount", console.Money(l.Amount))
	console.Row(w, "emails", l.Emails)
	if l.EmailProblem != "" {
		console.Row(w, "email-problem", l.EmailProblem)
	}
	for _, seat := range l.Seats {
		console.Row(w, "seat", seat)
	}
	if l.RemainingMs > 0 {
		console.Row(w, "remaining", (time.Duration(l.RemainingMs) * time.Millisecond).Round(time.Second))
	}
	if l.URL != "" {
		console.Row(w, "link", l.URL)
	}
}

func drawPaymentLinks(w io.Writer, list organizer.PaymentLinks) {
	console.Row(w, "HOLD", "STATE", "AMOUNT", "EMAIL", "LINK OR ORDER")
	for _, l := range list.Links {
		address := cmp.Or(l.Email, "-")
		if l.EmailProblem != "" {
			address += " (" + l.EmailProblem + ")"
		}
		console.Row(w, l.Hold, l.State, console.Money(l.Amount), address, cmp.Or(l.URL, l.Order, "-"))
	}
}
