package orders

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file emails buyers the links to their orders, when they ask for them.

// requestOrderLinks queues a search for the orders of an email address. Links to the orders found are then emailed to that
// address. The search runs in the background, so that the time of the response does not tell whether there are orders.
func (s *Service) requestOrderLinks(address email.Address, l *locale.Locale) error {
	if !s.canEmailTickets() {
		return apierror.NotFound("way to find orders: this shop sends no email")
	}
	if wait, ok := s.cfg.Mailer.AllowSearch(address); !ok {
		return &holdfast.Error{
			Kind:       holdfast.Overloaded,
			Subcode:    "email_just_sent_to_address",
			RetryAfter: wait,
			Message:    "an email was just sent to this address; check your inbox",
		}
	}
	select {
	case s.orderSearches <- orderSearch{address, l}:
		return nil
	default:
		s.cfg.Mailer.CancelSearch(address)
		return &holdfast.Error{
			Kind:       holdfast.Overloaded,
			Subcode:    "too_many_searches",
			RetryAfter: time.Minute,
			Message:    "many people are looking for their orders right now; try again in a minute",
		}
	}
}

// RunSearches processes the queued "find my orders" requests until ctx ends.
func (s *Service) RunSearches(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case search := <-s.orderSearches:
			if err := s.emailOrderLinks(ctx, search); err != nil {
				s.cfg.Log.Warn("the orders of an email address could not be found", "err", err)
			}
		}
	}
}

func (s *Service) emailOrderLinks(ctx context.Context, search orderSearch) error {
	ctx, cancel := context.WithTimeout(ctx, orderSearchTimeout)
	defer cancel()
	if s.cfg.Persons == nil {
		return nil
	}
	events, err := s.cfg.Persons.EventsOf(ctx, s.cfg.Client, search.address, query.EventsRequest{}, conn.AllowStale())
	if err != nil {
		return err
	}
	var links []foundLink
	l := search.locale
	letter := s.cfg.Mailer.LetterOf(s.cfg.Brands.OfShop(ctx), search.locale)
	for _, e := range events { // the newest first, in case there are too many
		if len(links) > foundLinksMax {
			break
		}
		if !eventspec.ReachesOutside(e.Organization) { // the letter is about several events, so the mailer cannot tell
			continue
		}
		found, err := s.linksToOrders(ctx, e.Ref(), s.cfg.Persons.EmailHash(e.Organization, search.address))
		if err != nil {
			return err
		}
		event, err := s.cfg.Client.Event(ctx, e.Ref(), client.AllowStale())
		if err != nil {
			return err
		}
		title := letter.Brand.Text(l, cmp.Or(event.Spec.Title, event.Name))
		if when := eventinfo.When(&event.Spec, l); when != "" { // the dates of a show have the same title
			title += " · " + when
		}
		for _, link := range found {
			link.title = title
			links = addFoundLink(links, link)
		}
	}
	if len(links) == 0 {
		return nil
	}
	letter.Subject = l.Text("Your orders")
	for _, link := range links[:min(len(links), foundLinksMax)] {
		letter.Buttons = append(letter.Buttons, brand.Link{Text: link.title, URL: s.cfg.PublicURL + link.path})
	}
	if len(links) > foundLinksMax {
		letter.Note = l.Text(
			"You have more orders than this email can list. If you need another one, contact the organizer.")
	}
	letter.Paragraphs = []string{l.Text("You asked for your orders. These links are valid for one hour:")}
	return s.cfg.Mailer.Deliver(ctx, search.address, letter)
}

// A foundLink leads to a purchase, or to a ticket that a friend holds.
type foundLink struct {
	title, path string
	purchase    holdfast.OrderID // zero for a friend's ticket
	tickets     int              // the valid tickets, without add-ons, whose codes it shows without further proof
}

// addFoundLink keeps one link for each purchase: the one with the most tickets.
func addFoundLink(links []foundLink, link foundLink) []foundLink {
	at := slices.IndexFunc(links, func(other foundLink) bool { return other.purchase == link.purchase })
	if at < 0 || link.purchase == (holdfast.OrderID{}) {
		return append(links, link)
	}
	if link.tickets > links[at].tickets {
		links[at] = link
	}
	return links
}

// linksToOrders returns the links to an address's purchases in one event, and of the tickets that it holds. It
// stops soon after foundLinksMax.
func (s *Service) linksToOrders(ctx context.Context, event holdfast.EventRef, contact holdfast.EmailHash) (
	links []foundLink, _ error,
) {
	until := s.cfg.Now().Add(FoundLinkLife)
	for order, err := range s.cfg.Client.OrdersOf(ctx, event, contact, client.AllowStale()) {
		if err != nil || len(links) > foundLinksMax {
			return links, err
		}
		token := s.cfg.Secret.OrderTokenUntil(event.ID, order.ID, order.TicketVersion, until)
		link := foundLink{path: clustersecret.OrderPagePath(order.ID, token), purchase: order.PurchaseID()}
		for _, t := range order.Tickets {
			if t.Valid() && !t.AddOn {
				link.tickets++
			}
		}
		links = addFoundLink(links, link)
	}
	for order, err := range s.cfg.Client.OrdersHeldBy(ctx, event, contact, client.AllowStale()) {
		if err != nil || len(links) > foundLinksMax {
			return links, err
		}
		for _, t := range order.Transfers {
			id := holdfast.TicketID{Order: order.ID, Number: t.Ticket}
			links = append(links, foundLink{path: s.cfg.Secret.HolderPathUntil(id, t.ID, until)})
		}
	}
	return links, nil
}

func (s *Service) findPage(p *server.PageRequest) error {
	return p.Render(http.StatusOK, func(w io.Writer) error {
		return s.cfg.Pages.Find(w, page.FindView{Frame: p.Frame, NoEmail: !s.canEmailTickets()})
	})
}

// findForm handles the form for finding lost orders: it emails links to the orders of the given email address. The
// response does not reveal whether any orders exist.
func (s *Service) findForm(p *server.PageRequest) error {
	v := page.FindView{Frame: p.Frame, Email: strings.TrimSpace(p.PostFormValue("email"))}
	address, err := email.Parse(v.Email)
	if err != nil {
		v.Errors = map[string]string{"email": p.Locale.Text("Please enter an email address like name@example.org.")}
	} else if err = s.requestOrderLinks(address, p.Locale); err != nil {
		return err
	} else {
		v.Sent = true
	}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Find(w, v) })
}

const (
	orderSearchesMax   = 256
	orderSearchTimeout = 2 * time.Minute
	foundLinksMax      = 50 // maximum number of order links in one email
	// FoundLinkLife is the lifetime of the links in a "find my orders" email. It is short, because anybody can trigger
	// the email and it may stay in a mailbox for years. If you change it, also change the text on the request page.
	FoundLinkLife = time.Hour
)

// orderSearch is a buyer's request to be emailed the links to their orders. locale is the language for that email.
type orderSearch struct {
	address email.Address
	locale  *locale.Locale
}
