package operation

import (
	"cmp"
	"io"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/web/budget"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
)

func init() {
	handle(organizer.GetTickets, getTickets)
	handle(organizer.PrintTickets, printTickets)
}

// giveOutTickets returns the tickets that the buyer has of an order, and records who gets their codes. It is the only
// way by which a code reaches staff. If language is not nil, it chooses the language of the organizer's texts.
func (c *Call) giveOutTickets(o report.Order, language func(report.Order) *locale.Locale) (set ticket.Set, _ error) {
	signer, err := c.TicketSigner()
	if err != nil {
		return set, err
	}
	summary := ordersummary.New(o.Order, c.Event.Spec, c.Event.Layout)
	holder := ticket.Holder{Person: o.Person, IsStaff: true}
	var b *brand.Brand
	if language != nil {
		b, _ = c.Brands.Of(c, c.Event.Spec.Organization) // a ticket is good without translations
		summary = summary.WithTexts(b.Spec(language(o), summary.Spec))
		holder.Translate = func(choice string) string { return b.Text(language(o), choice) }
	}
	set = ticket.For(summary, holder, ticket.Codes(signer, summary))
	set.Brand = b
	set.ShopURL = c.PublicURL
	set.Image = func() ([]byte, error) { return c.DataClient.Image(c, c.Event.EventRef) }
	if len(set.Usable()) > 0 {
		if err := c.send(&command.GiveOutTickets{Order: o.ID}); err != nil {
			return ticket.Set{}, err
		}
	}
	return set, nil
}

func getTickets(c *Call, in *organizer.OrderRef) (organizer.Tickets, error) {
	o, err := c.Order(in.Order)
	if err != nil {
		return organizer.Tickets{}, err
	}
	set, err := c.giveOutTickets(o, nil)
	if err != nil {
		return organizer.Tickets{}, err
	}
	page := clustersecret.StaffLink{Order: o.ID, TicketVersion: o.TicketVersion, GivenOut: set.Fingerprint()}
	out := organizer.Tickets{Order: o.ID.String(), URL: c.staffURL(page), Tickets: []organizer.TicketCode{}}
	for _, t := range set.Usable() {
		shown := orderjson.Ticket(&o.Order, t.Ticket.Ticket, &c.Event.Spec, c.Event.Layout)
		out.Tickets = append(out.Tickets, organizer.TicketCode{Ticket: shown, Code: t.Code})
	}
	return out, nil
}

func printTickets(c *Call, in *organizer.TicketsPrintRequest) (organizer.File, error) {
	paper, err := ticket.ParsePaper(in.Paper)
	if err != nil {
		return organizer.File{}, err
	}
	language, err := c.printLanguage(&in.PrintRequest)
	if err != nil {
		return organizer.File{}, err
	}
	p, err := c.openPurchase(c.finder(), in.Order)
	if err != nil {
		return organizer.File{}, err
	}
	var sets []ticket.Set
	for _, o := range p.Orders {
		if o.ID != p.Named.ID && !in.Purchase {
			continue
		}
		date := *c
		date.Event = p.Events[o.Event.ID]
		set, err := date.giveOutTickets(report.Order{Order: o, Person: p.Named.Person}, language)
		if err != nil {
			return organizer.File{}, err
		}
		sets = append(sets, set)
	}
	if err := c.takeTurn(budget.PDF, 0); err != nil {
		return organizer.File{}, err
	}
	file, err := c.Printer.CombinedPDF(sets, paper, language(p.Named.Order))
	return pdfFile(sets[0].FileName(), file), err
}

// printLanguage returns what chooses the language of an order's PDF: the one asked for, the buyer's, or the organization's.
func (c *Call) printLanguage(in *organizer.PrintRequest) (func(report.Order) *locale.Locale, error) {
	if in.Language != "" && locale.Find(in.Language) == nil {
		return nil, apierror.Invalid("language", "%q is not a supported language", in.Language)
	}
	other := c.documentLanguage(c.Event.Spec.Organization)
	return func(o report.Order) *locale.Locale {
		return cmp.Or(locale.Find(cmp.Or(in.Language, o.Person.Language)), other)
	}, nil
}

func pdfFile(name string, content []byte) organizer.File {
	return organizer.File{Name: name, ContentType: ticket.PDFType, Write: func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	}}
}
