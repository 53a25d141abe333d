package orders

import (
	"cmp"
	"io"
	"net/http"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/receipt"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// This file shows My tickets: what mytickets.go has found.

// parseDateChoice reads the parameters "date" and "skip".
func parseDateChoice(r *server.Request) (choice dateChoice, err error) {
	query := r.URL.Query()
	if !query.Has("date") {
		return choice, nil
	}
	if choice.event, err = holdfast.ParseEventID(query.Get("date")); err != nil || choice.event == 0 {
		return choice, apierror.Invalid("date", "give the id of an event, such as evt_7")
	}
	if choice.skip, err = strconv.Atoi(cmp.Or(query.Get("skip"), "0")); err != nil || choice.skip < 0 {
		return choice, apierror.Invalid("skip", "give a whole number from 0")
	}
	return choice, nil
}

// myTicketsPage shows what a customer has from one organization of a scope that their session covers: the one with their next date.
func (s *Service) myTicketsPage(p *server.PageRequest, c signin.Customer, scope signin.Scope) error {
	choice, err := parseDateChoice(p.Request)
	if err != nil {
		return err
	}
	dates, err := s.datesOf(p.Request, c.Email, c.Scope)
	if err != nil {
		return err
	}
	organization := scope.Organization
	if scope.IsWholeSite && len(dates) > 0 {
		organization = dates[0].Organization
	} else if b := s.brandOf(p.Request, scope); scope.IsWholeSite && b != nil {
		organization = b.Organization
	}
	v := page.MyTicketsView{Frame: p.Frame, Email: c.Email.Unicode(), IsRemembered: c.IsRemembered}
	v.Theme = p.BrandOf(organization).Look(p.Locale)
	v.Preferences = s.preferencesView(p, c, organization)
	v.Organizers = otherOrganizers(p, dates, organization)
	if choice.event != 0 {
		v.AllDates = myTicketsPathIn(signin.Scope{Organization: organization})
	}
	dates = slices.DeleteFunc(dates, func(date myDate) bool { return date.Organization != organization })
	if choice.event == 0 {
		if v.Renewals, err = s.myRenewals(p, c.Email, dates); err != nil {
			return err
		}
		if v.Transfers, err = s.myTransfers(p, c, organization); err != nil {
			return err
		}
	}
	if dates, err = s.openDates(p.Request, c.Email, dates, choice); err != nil {
		return err
	}
	if err := s.addMyDates(p, &v, dates); err != nil {
		return err
	}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.MyTickets(w, v) })
}

// otherOrganizers returns the links to the customer's pages of other organizations.
func otherOrganizers(p *server.PageRequest, dates []myDate, shown string) (links []page.Link) {
	seen := map[string]bool{shown: true}
	for _, date := range dates {
		if !seen[date.Organization] {
			seen[date.Organization] = true
			links = append(links, page.Link{Text: p.BrandOf(date.Organization).Look(p.Locale).Name,
				URL: myTicketsPathIn(signin.Scope{Organization: date.Organization})})
		}
	}
	return links
}

// addMyDates lists the dates. One on which the customer has no ticket left follows those that have one.
func (s *Service) addMyDates(p *server.PageRequest, v *page.MyTicketsView, dates []myDate) error {
	var withoutTickets []page.MyDate
	for _, date := range dates {
		if date.request == nil {
			link := page.Link{Text: date.label(p), URL: date.path(0)}
			if date.isPast {
				v.Past = append(v.Past, link)
			} else {
				v.Later = append(v.Later, link)
			}
			continue
		}
		shown, err := s.myDateView(p.OnDate(date.request.Event), date)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(shown.Tickets, page.Ticket.IsUsable) {
			v.Dates = append(v.Dates, shown)
		} else {
			withoutTickets = append(withoutTickets, shown)
		}
	}
	v.Dates = append(v.Dates, withoutTickets...)
	return nil
}

// label names a date that is not opened.
func (d *myDate) label(p *server.PageRequest) string {
	b := p.BrandOf(d.Organization)
	title := eventspec.JoinTitles(b.Text(p.Locale, cmp.Or(d.Title, d.Name)), b.Text(p.Locale, d.ShowTitle))
	if d.StartsMs == 0 {
		return title
	}
	return title + " · " + p.Locale.Start(timezone.In(d.StartsMs, d.TimeZone), d.DayOnly)
}

func (d *myDate) path(skip int) string {
	path := myTicketsPathIn(signin.Scope{Organization: d.Organization}, "date", d.ID.String())
	if skip != 0 {
		path += "&skip=" + strconv.Itoa(skip)
	}
	return path
}

func (s *Service) myDateView(p *server.PageRequest, date myDate) (page.MyDate, error) {
	shown := page.MyDate{TicketList: page.TicketList{Event: headOfTickets(p)}}
	for _, link := range date.links {
		holder := s.holderOf(p.Request, link)
		var own page.TicketList
		if err := s.addToList(p, &own, purchasePart{ticketLink: link, request: p.Request}, holder); err != nil {
			return shown, err
		}
		own.Tickets = slices.DeleteFunc(own.Tickets, func(t page.Ticket) bool { return t.IsTransferred })
		shown.Tickets = append(shown.Tickets, own.Tickets...)
		shown.CodesAtMs = max(shown.CodesAtMs, own.CodesAtMs)
		shown.Orders = append(shown.Orders, s.myOrderView(p, link, own.Tickets, holder))
	}
	sortTickets(shown.Tickets)
	if date.IsSeason && len(shown.Tickets) > 0 {
		shown.Event.When = cmp.Or(shown.Tickets[0].When, shown.Event.When)
	}
	if date.next != 0 {
		shown.More = date.path(date.next)
	}
	return shown, nil
}

// myOrderView returns the links of an order, or of a ticket that the customer holds in someone else's.
func (s *Service) myOrderView(p *server.PageRequest, link ticketLink, tickets []page.Ticket, holder person.Person) page.MyOrder {
	l := p.Locale
	order := page.MyOrder{Link: page.Link{Text: l.Text("Ticket sent to you"), URL: link.path("")}}
	if slices.ContainsFunc(tickets, func(t page.Ticket) bool { return t.Code != "" }) {
		order.Files = []page.Link{{Text: l.Text("Tickets"), URL: link.path("/tickets.pdf")}}
		if p.Event.Spec().Vouchers.Enabled {
			order.Files[0].Text = ticket.VoucherName(link.order.SaleKind, l)
		}
	}
	if link.only != 0 {
		return order
	}
	order.Text = l.Text("Order {code}", "code", link.order.PurchaseCode().String())
	for _, entry := range link.order.Entries {
		if entry.Receipt != "" && s.mayPrintReceipts(&link.order) {
			text := receipt.Heading(entry.Kind, entry.Receipt, person.IsInvoice(link.order.SaleKind, holder), l)
			order.Files = append(order.Files, page.Link{Text: text, URL: link.receiptPath(entry.Receipt)})
		}
	}
	return order
}
