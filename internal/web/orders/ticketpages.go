package orders

import (
	"bytes"
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/document/wallet"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/budget"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file shows the tickets that a link opens: on a page, as a PDF, and as passes for wallets.

// A browser keeps its offline copy of the tickets until keptAfterEvent after the event's end, and at most for keptMax.
const (
	keptAfterEvent = 7 * 24 * time.Hour
	keptMax        = 2 * 365 * 24 * time.Hour
)

// ticketList returns the tickets that some orders have for the date of p: the usable ones first, and add-ons after tickets. link
// is the one that has opened the page. Only a friend's list has a ticket that has ended.
func (s *Service) ticketList(
	p *server.PageRequest, link ticketLink, parts []purchasePart, holder person.Person,
) (page.TicketList, error) {
	list := page.TicketList{Event: headOfTickets(p)}
	for _, part := range parts {
		if err := s.addToList(p, &list, part, holder); err != nil {
			return list, err
		}
	}
	sortTickets(list.Tickets)
	if link.ofStaff || !slices.ContainsFunc(list.Tickets, func(t page.Ticket) bool { return t.Code != "" }) {
		return list, nil
	}
	list.PDF = link.path("/tickets.pdf")
	// A copy must not outlast the sign-in or the temporary link with which the page was opened.
	if link.permanent {
		list.KeepUntilMs = s.cfg.Now().Add(keptMax).UnixMilli()
		if end := p.View.Event.Spec.EndMs(); end != 0 {
			list.KeepUntilMs = min(list.KeepUntilMs, end+keptAfterEvent.Milliseconds())
		}
	}
	return list, nil
}

// headOfTickets is the head of a page about sold tickets, which does not say how many games a season still sells.
func headOfTickets(p *server.PageRequest) page.EventHead {
	return present.EventHeadOf(p, p.Event.Spec())
}

// sortTickets puts the usable tickets first, and add-ons after tickets.
func sortTickets(tickets []page.Ticket) {
	rank := func(t page.Ticket) int {
		switch {
		case t.InvalidReason != "":
			return 3
		case t.Name == "": // of a locked order
			return 2
		case t.AddOn:
			return 1
		}
		return 0
	}
	slices.SortStableFunc(tickets, func(a, b page.Ticket) int { return cmp.Compare(rank(a), rank(b)) })
}

// visibleTickets is ticketsOf for a page. Nothing is signed for a locked order, and its tickets have no names or answers.
func (s *Service) visibleTickets(p *server.PageRequest, part purchasePart, holder person.Person) (_ ticket.Set, wallets []string, _ error) {
	if !part.isLocked {
		return s.ticketsOf(p.Request, part.ticketLink, holder, p.Locale)
	}
	summary := ordersummary.New(part.order, p.View.Event.Spec, p.View.Event.Layout)
	return ticket.For(summary, ticket.Holder{}, make([]string, len(summary.Tickets))), nil, nil
}

func (s *Service) addToList(p *server.PageRequest, list *page.TicketList, part purchasePart, holder person.Person) error {
	set, wallets, err := s.visibleTickets(p, part, holder)
	if err != nil {
		return err
	}
	showsCodes := !part.ofStaff || part.givenOut == set.Fingerprint()
	list.CodesAtMs = max(list.CodesAtMs, set.CodesAtMs)
	for _, t := range set.Tickets {
		if t.Ended && part.only == 0 {
			continue
		}
		shown := describeTicket(p, t)
		shown.IsTransferred = !part.holds(t.Ticket.Ticket)
		shown.Voucher = present.Voucher(&part.order, t.Ticket.Ticket, p.Locale)
		if !part.isLocked {
			shown.Name = t.Name
			shown.Change = s.changeLink(p, part.ticketLink, t.Ticket.Ticket)
			shown.Games = gamesLink(p, part.ticketLink, t.Ticket.Ticket)
		}
		shown.IsOfSeason = part.order.SeasonTicket.Number != 0
		if len(part.order.Links) == 0 { // it counts within one order
			shown.OneOf = t.OneOf(p.Locale)
		}
		if t.Code != "" && len(set.Spec.Days) > 0 {
			list.Days |= t.Days
		}
		if t.Code != "" && showsCodes {
			var svg bytes.Buffer
			if err := ticket.WriteSVG(&svg, t.Code, t.Name); err != nil {
				return err
			}
			shown.Code = t.Code
			shown.QR = svg.Bytes()
		}
		if t.Code != "" && !part.ofStaff {
			shown.ApplePass, shown.GooglePass = part.passLinks("", t, wallets)
		}
		list.Tickets = append(list.Tickets, shown)
	}
	return nil
}

// describeTicket returns a ticket without its name, its code and its links.
func describeTicket(p *server.PageRequest, t ticket.Printable) page.Ticket {
	shown := page.Ticket{Seat: present.Seat(p, t.Ticket.Ticket), Holder: t.Holder, NeedsID: t.NeedsID, Includes: t.Includes}
	shown.Price = t.Price
	if t.DayNames != "" {
		own := eventinfo.OnDays(&p.View.Event.Spec, t.Days)
		shown.When = eventinfo.When(own, p.Locale)
		shown.Doors = eventinfo.TimeOfDay(own.Details.Doors, own, p.Locale)
		if t.DayNames != shown.Section {
			shown.ValidOn = t.ValidOn(p.Locale)
		}
	}
	if t.Season != nil {
		e := p.View.Event
		next := eventinfo.NextGame(&e.Spec, eventinfo.GamesOf(e.Games, t.Ticket.Ticket), p.Now(), p.Locale)
		shown.When = cmp.Or(next, eventinfo.When(&e.Spec, p.Locale))
		shown.ValidOn = t.ValidOn(p.Locale)
	}
	for _, a := range t.Answers {
		shown.Answers = append(shown.Answers, page.Question{Label: a.Label, Value: a.Value})
	}
	if t.Reason != "" {
		shown.InvalidReason = capitalize(p.Locale.Text(t.Reason))
	}
	return shown
}

// offlineWorker serves the service worker that opens pages of tickets without a network. Its path is its scope, and
// stays the same in every build.
func (s *Service) offlineWorker(r *server.Request) error {
	return r.Bytes(http.StatusOK, "text/javascript; charset=utf-8", s.cfg.Pages.OfflineWorker())
}

// ticketsPDF sends all tickets of the purchase that the visitor may use.
func (s *Service) ticketsPDF(r *server.Request, link ticketLink) error {
	parts, err := s.partsOf(r, link)
	if err != nil {
		return err
	}
	holder := s.holderOf(r, link)
	var sets []ticket.Set
	for _, part := range parts {
		if part.isLocked {
			continue
		}
		set, _, err := s.ticketsOf(part.request, part.ticketLink, holder, r.Language())
		if err != nil {
			return err
		}
		sets = append(sets, set)
	}
	var file []byte
	if err := r.InTurn(budget.PDF, func() (err error) {
		file, err = s.cfg.Printer.CombinedPDF(sets, ticket.A4, r.Language())
		return err
	}); err != nil {
		return err
	}
	r.Writer.Header().Set("Content-Disposition", `attachment; filename="`+sets[0].FileName()+`"`)
	return r.Bytes(http.StatusOK, ticket.PDFType, file)
}

// walletPass sends the pass for Apple Wallet, or redirects to Google Wallet.
func (s *Service) walletPass(r *server.Request, link ticketLink) error {
	number, err := strconv.Atoi(r.FormValue("ticket"))
	at := slices.IndexFunc(link.order.Tickets, func(t holdfast.Ticket) bool { return int(t.Number) == number })
	if err != nil || at < 0 {
		return apierror.NotFound("ticket")
	}
	t := link.order.Tickets[at]
	pass, err := s.signPass(r, link, s.holderOf(r, link), checkout.PassRequest{Wallet: r.FormValue("wallet"),
		Ticket: t.Number, Version: t.Version, Only: link.only, Language: r.Language().Tag})
	switch {
	case err != nil:
		return err
	case r.FormValue("wallet") == wallet.Google:
		return r.SeeOther(string(pass))
	}
	name := ordersummary.TicketName(link.order.Code, t.Number)
	r.Writer.Header().Set("Content-Disposition", `attachment; filename="ticket-`+name+`.pkpass"`)
	return r.Bytes(http.StatusOK, wallet.AppleType, pass)
}

// signPass returns what wallet.Keys.Pass does. An edge frontend asks a payment frontend.
func (s *Service) signPass(
	r *server.Request, link ticketLink, holder person.Person, asked checkout.PassRequest,
) ([]byte, error) {
	l := cmp.Or(locale.Find(asked.Language), s.cfg.Locale)
	set, offered, err := s.ticketsOf(r, link, holder, l)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(set.Tickets, func(t ticket.Printable) bool {
		return t.Number == asked.Ticket && t.Version == asked.Version && t.Code != ""
	})
	switch {
	case at < 0:
		return nil, set.ErrUnusable()
	case !slices.Contains(offered, asked.Wallet):
		return nil, wallet.ErrNotConfigured
	case s.isEdge():
		signed, err := s.askPaymentFrontend(r.Context(),
			checkout.OrderRequest{Event: r.Event.Ref.ID, Order: link.order.ID, Pass: &asked})
		return signed.Pass, err
	}
	if err := s.cfg.Wallets.Prepare(r.Context(), asked.Wallet, set, l, s.cfg.Now()); err != nil {
		s.cfg.Log.WarnContext(r.Context(), "Google has not stored an event, so its passes have shortened texts", "event", set.Spec.Name,
			"err", err)
	}
	var pass []byte
	err = r.InTurn(budget.PDF, func() (err error) {
		pass, err = s.cfg.Wallets.Pass(asked.Wallet, set, set.Tickets[at], l, s.cfg.Now())
		return err
	})
	return pass, err
}

func capitalize(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	return string(unicode.ToUpper(first)) + text[size:]
}
