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
	"github.com/holdfast-db/holdfast/internal/process/budget"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/person"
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

// ticketList returns the tickets of a link for a page, the usable ones first.
func (s *Service) ticketList(p *server.PageRequest, link ticketLink, holder person.Person) (page.TicketList, error) {
	list := page.TicketList{Event: present.EventHead(p)}
	set, wallets, err := s.ticketsOf(p.Request, link, holder, p.Locale)
	if err != nil {
		return list, err
	}
	showsCodes := !link.ofStaff || link.givenOut == set.Fingerprint()
	list.CodesAtMs = set.CodesAtMs
	valid := slices.DeleteFunc(slices.Clone(set.Tickets), func(t ticket.Printable) bool { return t.Code == "" && !t.IsWithheld })
	others := slices.DeleteFunc(slices.Clone(set.Tickets), func(t ticket.Printable) bool { return t.Code != "" || t.IsWithheld })
	for _, t := range append(valid, others...) {
		shown := page.Ticket{Seat: present.Seat(p, t.Ticket.Ticket), Name: t.Name, OneOf: t.OneOf(p.Locale),
			Holder: t.Holder}
		shown.Price = t.Price
		if t.DayNames != "" {
			own := eventinfo.OnDays(set.Spec, t.Days)
			shown.When = eventinfo.When(own, p.Locale)
			shown.Doors = eventinfo.TimeOfDay(own.Details.Doors, own, p.Locale)
			shown.ValidOn = t.ValidOn(p.Locale)
		}
		if t.Code != "" && len(set.Spec.Days) > 0 {
			list.Days |= t.Days
		}
		shown.Change = s.changeLink(p, link, t.Ticket.Ticket)
		for _, a := range t.Answers {
			shown.Answers = append(shown.Answers, page.Question{Label: a.Label, Value: a.Value})
		}
		if t.Code == "" && !t.IsWithheld {
			shown.InvalidReason = capitalize(p.Locale.Text(t.Reason))
		} else if t.Code != "" && showsCodes {
			var svg bytes.Buffer
			if err := ticket.WriteSVG(&svg, t.Code, t.Name); err != nil {
				return list, err
			}
			shown.Code = t.Code
			shown.QR = svg.Bytes()
		}
		if t.Code != "" && !link.ofStaff {
			list.PDF = link.path("/tickets.pdf")
			shown.ApplePass, shown.GooglePass = link.passLinks("", t, wallets)
		}
		list.Tickets = append(list.Tickets, shown)
	}
	// A copy must not outlast the sign-in or the temporary link with which the page was opened.
	if list.PDF != "" && link.permanent {
		list.KeepUntilMs = s.cfg.Now().Add(keptMax).UnixMilli()
		if end := set.Spec.EndMs(); end != 0 {
			list.KeepUntilMs = min(list.KeepUntilMs, end+keptAfterEvent.Milliseconds())
		}
	}
	return list, nil
}

// offlineWorker serves the service worker that opens pages of tickets without a network. Its path is its scope, and
// stays the same in every build.
func (s *Service) offlineWorker(r *server.Request) error {
	return r.Bytes(http.StatusOK, "text/javascript; charset=utf-8", s.cfg.Pages.OfflineWorker())
}

func (s *Service) ticketsPDF(r *server.Request, link ticketLink) error {
	set, _, err := s.ticketsOf(r, link, s.holderOf(r, link), r.Language())
	if err != nil {
		return err
	}
	var file []byte
	if err := r.InTurn(budget.PDF, func() (err error) {
		file, err = s.cfg.Printer.PDF(set, ticket.A4, r.Language())
		return err
	}); err != nil {
		return err
	}
	r.Writer.Header().Set("Content-Disposition", `attachment; filename="`+set.FileName()+`"`)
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
	case s.ticketSigner == nil:
		signed, err := s.askPaymentFrontend(r.Context(),
			checkout.TicketsRequest{Event: r.Event.Ref.ID, Order: link.order.ID, Pass: &asked})
		return signed.Pass, err
	}
	if err := s.cfg.Wallets.Prepare(r.Context(), asked.Wallet, set, l, s.cfg.Now()); err != nil {
		s.cfg.Log.Warn("Google has not stored an event, so its passes have shortened texts", "event", set.Spec.Name,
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
