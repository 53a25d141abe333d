package operation

import (
	"cmp"
	"io"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/frontend/apierror"
	"github.com/holdfast-db/holdfast/internal/frontend/locale"
	"github.com/holdfast-db/holdfast/internal/frontend/ordersummary"
	"github.com/holdfast-db/holdfast/internal/frontend/report"
	"github.com/holdfast-db/holdfast/internal/frontend/ticket"
)

func init() {
	handle(organizer.GetTickets, getTickets)
	handle(organizer.PrintTickets, printTickets)
}

// tickets reads an order, and the tickets that its buyer has.
func (c *Call) tickets(name string) (o report.Order, set ticket.Set, err error) {
	signer, err := c.TicketSigner()
	if err == nil {
		o, err = c.Order(name)
	}
	if err != nil {
		return o, set, err
	}
	summary := ordersummary.New(o.Order, c.Event.Spec, c.Event.Layout)
	return o, ticket.For(summary, ticket.Holder{Person: o.Person}, ticket.Codes(signer, summary)), nil
}

func getTickets(c *Call, in *organizer.OrderRef) (organizer.Tickets, error) {
	o, set, err := c.tickets(in.Order)
	if err != nil {
		return organizer.Tickets{}, err
	}
	out := organizer.Tickets{Order: o.ID.String(), Page: c.ShowOrder(o).Page, Tickets: []organizer.TicketCode{}}
	for _, t := range set.Usable() {
		out.Tickets = append(out.Tickets, organizer.TicketCode{Name: t.Name, Seat: t.Label, Code: t.Code})
	}
	return out, nil
}

func printTickets(c *Call, in *organizer.PrintRequest) (organizer.File, error) {
	if in.Language != "" && locale.Find(in.Language) == nil {
		return organizer.File{}, apierror.Invalid("language", "%q is not a language of the pages", in.Language)
	}
	o, set, err := c.tickets(in.Order)
	if err != nil {
		return organizer.File{}, err
	}
	language := cmp.Or(locale.Find(cmp.Or(in.Language, o.Person.Language)), c.Locale, locale.English)
	file, err := cmp.Or(c.Printer, new(ticket.Printer)).PDF(set, language)
	return organizer.File{Name: set.FileName(), ContentType: ticket.PDFType, Write: func(w io.Writer) error {
		_, err := w.Write(file)
		return err
	}}, err
}
