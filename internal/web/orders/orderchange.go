package orders

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has what a change of an order needs of that order. Package checkouthttp has the change itself.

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
