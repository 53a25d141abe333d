package organize

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/input/yamlfile"
)

// This file has the commands of the box office.

const customerHelp = `With --email the first line of standard input is the customer's address, which gets the tickets, and the second the name.
With --name the only line is the name. --answers names a YAML file with the answers to the event's questions, such as
{terms: yes, guest: [Ann, Bob]}; a question per ticket has a list. If a required answer is missing, the command lists
the questions and sells nothing. --billing names a YAML file with the addressee of the invoice, such as
{name: Hill School, address: "1 Hill Road, Portside", tax_id: GB123456789}.`

func orderSell(a *cli.App) *command {
	c, in := saleCommand(a)
	c.Long += "\n\n" + customerHelp
	sell := c.run
	c.run = func() error {
		in.IdempotencyKey = cmp.Or(in.IdempotencyKey, rand.Text())
		err := sell()
		if errors.Is(err, holdfast.Unknown) {
			a.Progress("To sell only once, repeat the command with --key %s", in.IdempotencyKey)
		}
		return err
	}
	return c
}

func orderInvoice(a *cli.App) *command {
	c, in := saleCommand(a)
	c.Use += " HOLD"
	c.Args = cobra.ExactArgs(2)
	c.arguments = append(c.arguments, argument{word: "HOLD", field: fieldNamed(c.fields, "hold")})
	c.Short = "Sell a hold by invoice"
	c.Long = longHelp(c.Short, `It is short for "order sell --hold HOLD --by invoice", and takes the same flags. The event's checkout
block must have invoices: true. A repeat shows the same order.`)
	c.Example = indent(`holdfast hold create hamlet --buyer acme --best 8
holdfast order invoice hamlet hold_0000018b0a5e4f1c9d2a6b3c8e7f0011 --reference 2027-114`)
	c.Flags().VisitAll(func(f *pflag.Flag) { f.Hidden = f.Name != "reference" && f.Name != "paid" })
	return c.before(func() error {
		in.By = holdfast.SoldByInvoice.String()
		return nil
	})
}

// saleCommand returns the command of organizer.Sell, with flags that say where the customer's data is. That data is never
// an argument, because other users of the machine can see arguments.
func saleCommand(a *cli.App) (*command, *organizer.SellRequest) {
	c, in := fromRow(a, organizer.Sell)
	mail := c.Flags().Bool("email", false, "send the tickets to the address on standard input")
	name := c.Flags().Bool("name", false, "read only the customer's name from standard input")
	answers := c.Flags().String("answers", "", "file with the answers to the event's questions")
	billing := c.Flags().String("billing", "", "file with the addressee of the invoice")
	vouchers := c.Flags().String("vouchers", "", "file with the codes of gift vouchers that pay first, one on each line")
	pdf := addTicketFlags(c)
	c.run = func() (err error) {
		if _, err := ticket.ParsePaper(pdf.paper); err != nil { // before anything is sold
			return err
		}
		if in.Billing, err = readBilling(c, *billing); err != nil {
			return err
		}
		if in.Vouchers, err = readVoucherCodes(c, *vouchers); err != nil {
			return err
		}
		if *answers != "" {
			in.Answers, err = readAnswers(c, *answers)
		}
		if err == nil && (*mail || *name) {
			err = readCustomer(c, in, *mail)
		}
		if err != nil {
			return err
		}
		order, err := call(c, organizer.Sell, *in)
		if err != nil {
			return err
		}
		if err := c.print(order); err != nil {
			return err
		}
		if err := pdf.saveTickets(c, organizer.OrderRef{Event: in.Event, Order: order.Order}); err != nil {
			// %v, because the exit code must not suggest that the sale may be repeated.
			return fmt.Errorf(`the tickets are sold, but the PDF was not written; use "order tickets --pdf": %v`, err)
		}
		return nil
	}
	return c, in
}

// readCustomer reads the name from standard input, after a line with the address if withEmail is true.
func readCustomer(c *command, sale *organizer.SellRequest, withEmail bool) error {
	text, err := io.ReadAll(io.LimitReader(c.InOrStdin(), 1<<10))
	sale.Name = string(text)
	if err != nil || !withEmail {
		return err
	}
	sale.Email, sale.Name, _ = strings.Cut(sale.Name, "\n")
	if strings.TrimSpace(sale.Email) == "" {
		return c.usage("--email: standard input has no address")
	}
	return nil
}

// readVoucherCodes returns nil if path is empty.
func readVoucherCodes(c *command, path string) (codes []string, _ error) {
	if path == "" {
		return nil, nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, c.usage("--vouchers: %v", err)
	}
	defer func() { _ = file.Close() }() // it is only read
	text, err := io.ReadAll(io.LimitReader(file, 1<<10))
	if err != nil {
		return nil, c.usage("--vouchers: %v", err)
	}
	for line := range strings.Lines(string(text)) {
		if code := strings.TrimSpace(line); code != "" {
			codes = append(codes, code)
		}
	}
	if len(codes) == 0 {
		return nil, c.usage("--vouchers: the file has no code")
	}
	return codes, nil
}

// readBilling returns nil if path is empty.
func readBilling(c *command, path string) (*organizer.Billing, error) {
	if path == "" {
		return nil, nil
	}
	var file struct {
		Name    string `yaml:"name"`
		Address string `yaml:"address"`
		TaxID   string `yaml:"tax_id"`
	}
	if err := yamlfile.Read(path, 64<<10, &file); err != nil {
		return nil, c.usage("--billing: %v", err)
	}
	return new(organizer.Billing(file)), nil
}

func readAnswers(c *command, path string) (map[string][]string, error) {
	var file map[string]answerList
	if err := yamlfile.Read(path, 64<<10, &file); err != nil {
		return nil, c.usage("--answers: %v", err)
	}
	answers := map[string][]string{}
	for name, list := range file {
		answers[name] = list
	}
	return answers, nil
}

// answerList holds the answers to one checkout question: a single value, or a list with one value per ticket.
type answerList []string

func (l *answerList) UnmarshalYAML(decode func(any) error) error {
	var single string
	if decode(&single) == nil {
		*l = answerList{single}
		return nil
	}
	return decode((*[]string)(l))
}
