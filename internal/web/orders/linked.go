package orders

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has what a change of an order needs of that order, and leads from one linked order to the next. Package
// checkouthttp has the change itself.

// ChangePath returns the path of the page on which the buyer changes an order, or of something below it.
func ChangePath(id holdfast.OrderID, below, token string) string {
	return "/o/" + id.String() + "/change" + below + "?t=" + token
}

// WithProvenBuyer is WithOrder for an API request that needs more than the link: see mayChange.
func (s *Service) WithProvenBuyer(next func(*server.Request, holdfast.Order) error) server.Handler {
	return s.withBuyersLink(func(r *server.Request, link ticketLink) error {
		if !s.mayChange(r, link) {
			return errNotVerified
		}
		return next(r, link.order)
	})
}

// WithProvenBuyerPage is WithProvenBuyer for a page. It sends other visitors to the page that asks for a code.
func (s *Service) WithProvenBuyerPage(next func(*server.Request, holdfast.Order) error) server.Handler {
	return s.withBuyersLink(func(r *server.Request, link ticketLink) error {
		if !s.mayChange(r, link) {
			return r.SeeOther(link.verifyPath(0))
		}
		return next(r, link.order)
	})
}

// mayProveBuyer reports whether a link to a page of WithProvenBuyerPage leads anywhere: the visitor is known to be the
// buyer, or can be emailed a code.
func (s *Service) mayProveBuyer(r *server.Request, link ticketLink) bool {
	return s.canEmailTickets() || s.mayChange(r, link)
}

// linkedOrders lists the other orders of a purchase. The link to one order does not open them, because it may have been
// forwarded for the sake of, say, a parking ticket.
func (s *Service) linkedOrders(p *server.PageRequest, link ticketLink) (all []page.Link) {
	for _, other := range link.order.Links {
		var text string
		switch code := other.Code.String(); {
		case other.Relation == holdfast.PendingChange:
			continue
		case other.Relation == holdfast.Successor && len(other.Tickets) > 0:
			text = p.Locale.Text("Your new tickets are in order {order}", "order", code)
		case other.Relation == holdfast.Successor:
			text = p.Locale.Text("Your add-ons are in order {order}", "order", code)
		case other.Relation == holdfast.Origin && len(other.Tickets) > 0:
			text = p.Locale.Text("This order replaces tickets of order {order}", "order", code)
		default:
			text = p.Locale.Text("Order {order} belongs to the same purchase", "order", code)
		}
		all = append(all, page.Link{Text: text})
		if !link.ofStaff && s.mayProveBuyer(p.Request, link) {
			all[len(all)-1].URL = link.path("/linked/" + other.Order.String())
		}
	}
	return all
}

func (s *Service) openLinkedOrder(r *server.Request, order holdfast.Order) error {
	at := slices.IndexFunc(order.Links, func(link holdfast.OrderLink) bool {
		return link.Relation != holdfast.PendingChange && link.Order.String() == r.PathValue("linked")
	})
	if at < 0 {
		return apierror.NotFound("order")
	}
	link := order.Links[at]
	other, err := s.cfg.Client.GetOrder(r.Context(), dateOf(r, link), link.Order)
	if err != nil {
		return err
	}
	return r.SeeOther(s.cfg.Secret.OrderPath(link.Event, other.ID, other.TicketVersion))
}

// dateOf returns the event of a linked order. All dates of a show are in one shard.
func dateOf(r *server.Request, link holdfast.OrderLink) holdfast.EventRef {
	return holdfast.EventRef{ID: link.Event, Shard: r.Event.Ref.Shard}
}
