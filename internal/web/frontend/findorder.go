package frontend

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// This file mails buyers the links to their orders, when they ask for them.

// canFindOrders reports whether this shop can mail links to orders.
func (s *Server) canFindOrders() bool { return s.cfg.Mail != nil && s.cfg.Persons != nil }

// requestOrderLinks queues a search for the orders of a mail address. Links to the orders found are then mailed to that
// address. The search reads the orders of all events, so it runs in the background, for one address at a time.
func (s *Server) requestOrderLinks(address string, l *locale.Locale) error {
	if !s.canFindOrders() {
		return apierror.NotFound("way to find orders: this shop sends no mail")
	}
	if wait, ok := s.perMailbox.Take(mailKey{topic: mailFoundOrders, to: s.cfg.Secret.contactHash(address)}); !ok {
		return &holdfast.Error{
			Kind:       holdfast.Overloaded,
			RetryAfter: wait,
			Message:    "a mail was just sent to this address; check your inbox",
		}
	}
	select {
	case s.orderSearches <- orderSearch{address, l}:
		return nil
	default:
		return &holdfast.Error{
			Kind:       holdfast.Overloaded,
			RetryAfter: time.Minute,
			Message:    "many people are looking for their orders right now; try again in a minute",
		}
	}
}

// runOrderSearches processes the queued "find my orders" requests until the server closes.
func (s *Server) runOrderSearches() {
	for {
		select {
		case <-s.ctx.Done():
			return
		case search := <-s.orderSearches:
			if err := s.mailOrderLinks(search); err != nil {
				s.log.Warn("the orders of a mail address could not be found", "err", err)
			}
		}
	}
}

func (s *Server) mailOrderLinks(search orderSearch) error {
	ctx, cancel := context.WithTimeout(s.ctx, orderSearchTimeout)
	defer cancel()
	events, err := s.events.List(ctx)
	if err != nil {
		return err
	}
	var links []brand.Link
	l, letter := search.locale, s.letterOf(s.brands.OfShop(ctx), search.locale)
	link := func(e holdfast.EventSummary, path string) brand.Link {
		return brand.Link{Text: letter.Brand.Text(l, cmp.Or(e.Title, e.Name)), URL: s.cfg.PublicURL + path}
	}
	for _, e := range events {
		contact := s.checkout.MailHash(e.ID, search.address)
		if contact == (holdfast.MailHash{}) {
			continue // a zero mail hash would match all orders without an address
		}
		for order, err := range s.cfg.Client.OrdersOf(ctx, e.EventRef, contact, client.AllowStale()) {
			if err != nil {
				return err
			}
			if len(links) < foundLinksMax {
				token := s.cfg.Secret.orderTokenUntil(e.ID, order.ID, order.TicketVersion, s.now().Add(foundLinkLife))
				links = append(links, link(e, orderPath(order.ID, token)))
			}
		}
		for order, err := range s.cfg.Client.OrdersHeldBy(ctx, e.EventRef, contact, client.AllowStale()) {
			if err != nil {
				return err
			}
			for _, t := range order.Transfers[:min(len(order.Transfers), foundLinksMax-len(links))] {
				id := holdfast.TicketID{Order: order.ID, Number: t.Ticket}
				path := s.cfg.Secret.holderPathUntil(id, t.ID, s.now().Add(foundLinkLife))
				links = append(links, link(e, path))
			}
		}
	}
	if len(links) == 0 {
		return nil
	}
	letter.Subject, letter.Buttons = l.Text("Your orders"), links
	letter.Paragraphs = []string{l.Text("You asked for your orders. These links work for one hour:")}
	return s.deliver(ctx, email{search.address, letter})
}

func (s *Server) findPage(p *pageRequest) error {
	return p.write(http.StatusOK, func(w io.Writer) error {
		return s.pages.Find(w, page.FindView{Frame: p.frame, NoMail: !s.canFindOrders()})
	})
}

// findForm handles the form for finding lost orders: it mails links to the orders of the given email address. The
// response does not reveal whether any orders exist.
func (s *Server) findForm(p *pageRequest) error {
	v := page.FindView{Frame: p.frame, Mail: strings.TrimSpace(p.PostFormValue("mail"))}
	address, err := parseAddress(v.Mail)
	if err != nil {
		v.Errors = map[string]string{"mail": p.locale.Text("Please enter an email address like name@example.org.")}
	} else if err = s.requestOrderLinks(address, p.locale); err != nil {
		return err
	} else {
		v.Sent = true
	}
	return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.Find(w, v) })
}
