package organize

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file has the commands that list and search orders.

func init() {
	screen(drawOrders)
	screen(drawOrderChanges)
	screen(drawFoundOrders)
	screen(drawDailySales)
}

const orderFormats = `With -o json each order is one line. -o csv and xlsx are like "report orders"; the list of
all orders has one row for each ticket, like "report tickets".`

func orderList(a *cli.App) *command {
	c, in := fromRow(a, organizer.ExportOrders)
	c.Short = "List the orders of an event in the order in which they were sold"
	c.Long = longHelp(c.Short, "They are from one consistent state.\n"+orderFormats)
	c.Example = indent(`holdfast order list hamlet --state refund_failed
holdfast order list hamlet -o xlsx > tickets.xlsx`)
	c.run = func() error { return c.printOrders(*in) }
	return c
}

func orderFind(a *cli.App) *command {
	c, in := fromRow(a, organizer.ExportOrders)
	c.Use += " TEXT | --name | --email"
	c.Args = cobra.RangeArgs(1, 2)
	c.arguments = append(c.arguments, argument{word: "TEXT"})
	c.Short = "Find orders by name, address, seat, code, payment reference or id"
	c.Long = `Find orders. TEXT is a seat or a row, the short code of an order, the name or code of a ticket, an access or promotion
code, a payment reference, the link to an order, six or more digits of its id, or any id that belongs to it: hold_, cmd_,
buyer_, contact_, eff_.

Names and addresses are read from standard input, so that the process list does not show them.
` + orderFormats
	c.Example = indent(`holdfast order find hamlet 105/A/2
holdfast order find hamlet pi_3Mt1abc -o json
echo anna muller | holdfast order find hamlet --name`)
	name := c.Flags().Bool("name", false, "by parts of the name or address on standard input; case and accents do not matter")
	mail := c.Flags().Bool("email", false, "by the email address on standard input")
	contact := c.Flags().String("contact", "", "by the keyed hash of an email address")
	payment := c.Flags().String("payment", "", "by the payment provider's reference")
	buyer := c.Flags().String("buyer", "", "by the buyer, as for hold create")
	c.run = func() error {
		texts := append([]string{*contact, *payment}, c.args[1:]...)
		if *buyer != "" {
			texts = append(texts, operation.ParseBuyer(*buyer).String())
		}
		if *name || *mail {
			text, err := readPersonalQuery(c, *mail)
			if err == nil && *mail {
				text, err = exactAddress(c, in.EventRef, text)
			}
			if err != nil {
				return err
			}
			texts = append(texts, text)
		}
		texts = slices.DeleteFunc(texts, func(s string) bool { return strings.TrimSpace(s) == "" })
		if len(texts) != 1 {
			return c.usage("give one of TEXT, --name, --email, --contact, --payment and --buyer")
		}
		in.Query = texts[0]
		return c.printOrders(*in)
	}
	return c
}

// readPersonalQuery reads the name or the email address to search for from standard input.
func readPersonalQuery(c *command, isEmail bool) (string, error) {
	if !c.seesBuyers() {
		return "", c.usage("names and addresses need --master-keys-file, or holdfast login")
	}
	text, err := cli.ReadLine(c.InOrStdin())
	if err != nil {
		return "", err
	}
	if _, invalid := email.Parse(text); isEmail && invalid != nil {
		return "", c.usage("--email: standard input does not begin with an email address")
	}
	return text, nil
}

// exactAddress returns the search text for an email address. For an operator it is the address's keyed hash, which also finds
// orders whose buyer is not stored. The site looks up an address by itself.
func exactAddress(c *command, event organizer.EventRef, typed string) (string, error) {
	session, err := c.app.Session()
	if session != nil || err != nil {
		return typed, err
	}
	address, err := email.Parse(typed)
	if err != nil {
		return "", err
	}
	masters, err := person.ReadMasterKeys(c.Flags().Lookup("master-keys-file").Value.String())
	if err != nil {
		return "", err
	}
	e, err := call(c, organizer.GetEvent, event)
	if err != nil {
		return "", err
	}
	return person.NewVault(masters, nil).EmailHash(e.Organization, address).String(), nil
}

// seesBuyers reports whether operations can decrypt names and addresses: at the site, or with the operator's master keys.
func (c *command) seesBuyers() bool {
	session, err := c.app.Session()
	keys, _ := c.Flags().GetString("master-keys-file") // empty if there is no such flag
	return session != nil || err != nil || keys != ""  // the call will report the error
}

// printOrders prints the orders that match, as they arrive.
func (c *command) printOrders(request organizer.OrderExport) error {
	request.Format = sheet.JSON
	if c.wantsSheet() {
		request.Format = c.app.Format
	}
	file, err := call(c, organizer.ExportOrders, request)
	if err != nil {
		return err
	}
	if c.app.Format != console.FormatTable {
		return file.Write(c.app.Out)
	}
	var orders []organizer.Order
	err = eachLine(file, func(o organizer.Order) error {
		orders = append(orders, o)
		return nil
	})
	if err != nil {
		return err
	}
	return c.print(orders)
}

func orderSearch(a *cli.App) *command {
	c, in := fromRow(a, organizer.FindOrders)
	return c.before(func() (err error) {
		if len(c.args) == 0 && in.State == "" {
			in.Query, err = cli.ReadLine(c.InOrStdin())
		}
		if !c.seesBuyers() {
			a.Progress("! names and addresses are not searched: give --master-keys-file, or use holdfast login")
		}
		return err
	})
}

func drawOrders(w io.Writer, orders []organizer.Order) {
	console.Row(w, "ORDER", "STATE", "AMOUNT", "SEATS", "SOLD AT", "CODE", "PAYMENT", "NAME")
	for _, o := range orders {
		state := strings.ReplaceAll(o.Status, "_", " ")
		open := 0
		for _, t := range o.Tickets {
			if !t.Ended && !t.Seat.AddOn {
				open++
			}
		}
		console.Row(w, o.Order, state, console.Money(o.Amount), open, o.SoldAt, o.Code, o.Payment, buyerName(&o))
	}
}

// buyerName returns the name under which an order is listed.
func buyerName(o *organizer.Order) string {
	if o.Name == "" && o.Billing != nil {
		return o.Billing.Name
	}
	return o.Name
}

func drawOrderChanges(w io.Writer, list organizer.OrderList) {
	drawOrders(w, list.Items)
	console.Row(w)
	console.Row(w, "cursor", list.NextCursor)
	console.Row(w, "more", console.YesNo(list.HasMore))
}

func drawDailySales(w io.Writer, o organizer.DailySales) {
	console.Row(w, "DAY", "MODE", "ORDERS", "TICKETS", "BACK", "SALES", "CREDITS", "GROSS")
	for _, t := range slices.Concat(o.Days, o.Totals) {
		mode := holdfast.ModeLive
		if t.Test {
			mode = holdfast.ModeTest
		}
		money := func(minor int64) string {
			return console.Money(holdfast.Money{AmountMinor: minor, Currency: t.Currency})
		}
		label := cmp.Or(t.Day, "total")
		if t.Show != "" {
			label += " " + t.Show
		}
		console.Row(w, label, mode, t.Orders, t.Tickets, t.TicketsBack, money(t.SalesMinor),
			money(t.CreditsMinor), money(t.GrossMinor))
	}
}

func drawFoundOrders(w io.Writer, o organizer.FoundOrders) {
	console.Row(w, "EVENT", "CODE", "STATE", "AMOUNT", "SEATS", "NAME", "EMAIL")
	for _, item := range o.Items {
		item.Name = buyerName(&item.Order)
		if item.Similar && !item.ByHolder {
			item.Name = "~" + item.Name
		}
		console.Row(w, item.EventName, item.Code, item.Status, console.Money(item.Amount), console.SeatList(item.Seats),
			item.Name, item.Email)
		for _, friend := range item.Holders {
			if item.Similar {
				friend.Name = "~" + friend.Name
			}
			console.Row(w, item.EventName, friend.Transfer, "transferred", "", "", friend.Name, friend.Email)
		}
	}
	for _, p := range o.OpenPayments {
		if p.Similar {
			p.Name = "~" + p.Name
		}
		console.Row(w, p.EventName, p.Hold, p.Kind, console.Money(p.Amount), "", p.Name, p.Email)
	}
	if p := o.Subscriber; p != nil {
		console.Row(w, p.EventName, p.ID, "subscriber", "", "", p.Name, p.Email)
	}
	if o.Truncated {
		console.Row(w, "More orders are similar: narrow the search, or raise --limit.")
	}
	if len(o.Unfinished) > 0 {
		console.Row(w, "Not searched to the end: "+strings.Join(o.Unfinished, ", "))
	}
	if o.HasMore {
		console.Row(w, "For more, repeat with --cursor "+o.NextCursor)
	}
}
