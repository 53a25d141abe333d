package order

import (
	"bufio"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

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
			err = printOrder(r, organizer.MailOrder, organizer.OrderAction{Event: r.Event.Name, Order: r.id.String()})
		}
		if err == nil {
			a.Progress("The mail is sent within a few seconds.")
		}
		return err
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
			return r.changeBuyer(fields)
		}
		return printOrder(r, organizer.Reseat,
			organizer.ReseatRequest{
				OrderAction: organizer.OrderAction{Event: r.Event.Name, Order: r.id.String()},
				From:        *from,
				To:          *to,
				Block:       *block,
			})
	})
}

// changeBuyer updates the given fields of the buyer's details, reading one line per field from standard input.
func (r *orderRun) changeBuyer(fields []string) error {
	lines, form := bufio.NewScanner(r.cmd.InOrStdin()), map[string]string{}
	for _, field := range fields {
		if !lines.Scan() || strings.TrimSpace(lines.Text()) == "" {
			return console.Usage(r.cmd, "--%s: standard input has no line for it", field)
		}
		form[field] = lines.Text()
	}
	return printOrder(r, organizer.ChangeBuyer,
		organizer.BuyerChange{
			OrderAction: organizer.OrderAction{Event: r.Event.Name, Order: r.id.String()},
			Name:        form["name"],
			Mail:        form["mail"],
		})
}

func (a *app) orderChangeDate() *cobra.Command {
	c := &cobra.Command{
		Use:   "change-date EVENT ORDER --date DATE",
		Short: "Move tickets to another date of the show: all of them or none",
		Long: `Move tickets to another date of the show: all of them or none. They get a new order, which is printed and mailed to the
buyer, and the old ones no longer open the door. Nothing is charged or refunded, whatever the new seats cost.`,
		Example: `  holdfast order change-date hamlet-2027-03-12-1930 K7M3QXA --date hamlet-2027-03-13-1930
  holdfast order change-date hamlet-2027-03-12-1930 K7M3QXA --date hamlet-2027-03-13-1930 --ticket 2 --to Stalls/C/7`,
		Args: cobra.ExactArgs(2),
	}
	var move organizer.MoveRequest
	c.Flags().StringVar(&move.Date, "date", "", `the other date, as "event dates" lists it`)
	c.Flags().
		StringArrayVar(&move.Tickets, "ticket", nil, "number or name of a ticket; can be repeated; by default all valid ones")
	c.Flags().StringArrayVar(&move.Seats, "to", nil, "the new seat, one for each ticket; by default the same seats")
	_ = c.MarkFlagRequired("date") // cannot fail: the flag exists
	return a.orderDesk(c, func(r *orderRun, _ []string) error {
		move.Event, move.Order = r.Event.Name, r.id.String()
		if r.wantsSheet() { // the sheet is read from the date that has the new order
			_, date, err := a.ConnectEvent(r.cmd.Context(), move.Date)
			if err != nil {
				return err
			}
			r.Event = &date
		}
		return printOrder(r, organizer.MoveTickets, move)
	})
}
