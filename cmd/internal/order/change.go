package order

import (
	"bufio"
	"fmt"
	"io"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// printChanged prints the order after a change. err is the result of that change; if it is not nil, printChanged only
// returns it.
func (r *orderRun) printChanged(err error) error {
	if err != nil {
		return err
	}
	if err := r.printOrder(); err != nil {
		return fmt.Errorf("the change is recorded, but the order cannot be read: %w", err)
	}
	return nil
}

func (a *app) orderResend() *cobra.Command {
	c := &cobra.Command{
		Use:     "resend EVENT ORDER",
		Aliases: []string{"mail"},
		Short:   "Send the buyer the link to the tickets again, also to another address",
		Long: `Send the buyer a mail about the order as it is now, with the link to the tickets. With --mail, the address on standard
input replaces the buyer's: buyers mistype theirs. "payments effects --kind receipt" shows mails that were not accepted.`,
		Example: `  holdfast order resend concert ord_0000018b0a5e4f1c9d2a6b3c8e7f0011
  echo anna@example.org | holdfast order resend concert ord_0000018b0a5e4f1c9d2a6b3c8e7f0011 --mail`,
		Args: cobra.ExactArgs(2),
	}
	mail := c.Flags().Bool("mail", false, "replace the mail address by the one on standard input")
	return a.orderDesk(c, func(r *orderRun, _ []string) (err error) {
		if *mail {
			err = r.changeBuyer([]string{"mail"})
		} else {
			err = r.StaffClient.MailOrder(c.Context(), r.Event.EventRef, r.id, holdfast.MailHash{})
		}
		if err == nil {
			a.Progress("The mail is sent within a few seconds.")
		}
		return r.printChanged(err)
	})
}

func (a *app) orderChange() *cobra.Command {
	c := &cobra.Command{
		Use:   "change EVENT ORDER --mail | --name | --seat OLD --to NEW",
		Short: "Correct the address or the name of an order, or move it to other seats",
		Long: `Correct the buyer, or move tickets to free seats. The buyer gets a mail with the tickets.

Address and name are read from standard input, one on each line, the address first. A move changes all of its seats or
none. Tickets keep their prices, also in another tier. For general admission, name only the section.`,
		Example: `  echo Anna Müller | holdfast order change concert ord_0000018b0a5e4f1c9d2a6b3c8e7f0011 --name
  holdfast order change concert ord_0000018b0a5e4f1c9d2a6b3c8e7f0011 --seat 105/A/2 --to 105/C/7`,
		Args: cobra.ExactArgs(2),
	}
	c.Flags().Bool("mail", false, "replace the mail address")
	c.Flags().Bool("name", false, "replace the name")
	from := c.Flags().StringArray("seat", nil, "move the ticket of this seat, as SECTION/ROW/NUMBER; can be repeated")
	to := c.Flags().StringArray("to", nil, "the new seat; one for each --seat")
	block := c.Flags().Bool("block", false, "take the old seats off sale")
	return a.orderDesk(c, func(r *orderRun, _ []string) error {
		var fields []string
		for _, field := range []string{"mail", "name"} {
			if set, _ := c.Flags().GetBool(field); set {
				fields = append(fields, field)
			}
		}
		switch {
		case len(*from) != len(*to) || (len(fields) > 0) == (len(*from) > 0):
			return console.Usage(c, "give either --mail and/or --name, or one --to for each --seat")
		case len(fields) > 0:
			return r.printChanged(r.changeBuyer(fields))
		}
		return r.printChanged(r.reseat(*from, *to, *block))
	})
}

// changeBuyer updates the given fields of the buyer's details, reading one line per field from standard input.
func (r *orderRun) changeBuyer(fields []string) error {
	lines, form := bufio.NewScanner(r.cmd.InOrStdin()), url.Values{}
	for _, field := range fields {
		if !lines.Scan() || strings.TrimSpace(lines.Text()) == "" {
			return console.Usage(r.cmd, "--%s: standard input has no line for it", field)
		}
		form.Set(field, lines.Text())
	}
	if r.session != nil {
		return r.postToDashboard(io.Discard, "/"+r.id.String()+"/buyer", form)
	}
	return r.ChangeBuyer(r.cmd.Context(), r.id, form.Get("name"), form.Get("mail"))
}

func (r *orderRun) findSeatsInOrder(names []string) ([]holdfast.SeatIndex, error) {
	if len(names) == 0 {
		return nil, nil
	}
	o, err := r.StaffClient.GetOrder(r.cmd.Context(), r.Event.EventRef, r.id)
	if err != nil {
		return nil, err
	}
	return r.Seats(&o, names)
}

func (r *orderRun) reseat(from, to []string, block bool) error {
	seats, err := r.findSeatsInOrder(from)
	if err != nil {
		return err
	}
	// Normally, send the seat change straight to the cluster. If the event has checkout questions and the user is
	// signed in, go through the frontend instead, because it also has to update the buyer's answers.
	if r.session == nil || len(r.Event.Spec.AllQuestions()) == 0 {
		return r.Reseat(r.cmd.Context(), r.id, seats, to, block)
	}
	form := url.Values{"to": to}
	for _, seat := range seats {
		form.Add("seat", fmt.Sprint(seat))
	}
	if block {
		form.Set("block", "on")
	}
	return r.postToDashboard(io.Discard, "/"+r.id.String()+"/move", form)
}
