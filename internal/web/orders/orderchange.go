package orders

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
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
		if err := s.checkMayChange(r, link); err != nil {
			return err
		}
		return next(r, link.order)
	})
}

// WithProvenBuyerPage is WithProvenBuyer for a page. It sends other visitors to the page that asks for a code.
func (s *Service) WithProvenBuyerPage(next func(*server.Request, holdfast.Order) error) server.Handler {
	return s.withProvenLink(func(r *server.Request, link ticketLink) error { return next(r, link.order) })
}

func (s *Service) withProvenLink(next func(*server.Request, ticketLink) error) server.Handler {
	return s.withBuyersLink(func(r *server.Request, link ticketLink) error {
		if !s.mayChange(r, link) {
			return r.SeeOther(link.verifyPath(0))
		}
		return next(r, link)
	})
}

// WithOtherExchanges is WithProvenBuyerPage for the choice of a change. next also gets page.ChangeView.Others.
func (s *Service) WithOtherExchanges(next func(*server.Request, holdfast.Order, []page.Option) error) server.Handler {
	return s.withProvenLink(func(r *server.Request, link ticketLink) error {
		parts, err := s.partsOf(r, link)
		if err != nil {
			return err
		}
		var others []page.Option
		for _, part := range parts {
			if text := s.exchangeText(&part); text != "" && part.order.ID != link.order.ID {
				spec := part.request.Event.Spec()
				onDays := eventinfo.OnDays(spec, present.DaysOfTickets(spec, part.order.Tickets))
				others = append(others, page.Option{Value: ChangePath(part.order.ID, "", part.token), Text: text,
					Note: eventinfo.TitleAndWhen(onDays, r.Language())})
			}
		}
		return next(r, link.order, others)
	})
}

// ExchangeWaits reports whether the buyer's exchanges wait for the capture of the order's payment, which usually follows the
// sale within a second. r.Event must be the order's date.
func (s *Service) ExchangeWaits(r *server.Request, order *holdfast.Order) bool {
	spec := r.Event.Spec()
	return order.State == holdfast.OrderCapturing && spec.Exchanges.IsOpen(spec, s.cfg.Now().UnixMilli())
}

// exchangeText returns the text of the link that exchanges an order's tickets, or "" if the buyer can exchange none.
func (s *Service) exchangeText(part *purchasePart) string {
	var tickets []ordersummary.Ticket
	for _, t := range part.order.Tickets {
		if part.order.Allows(t, holdfast.MayExchange, s.cfg.Now()) || t.Valid() && s.ExchangeWaits(part.request, &part.order) {
			tickets = append(tickets, ordersummary.NewTicket(part.request.Event.Settings().Layout, part.order.Code, t))
		}
	}
	if len(tickets) == 0 {
		return ""
	}
	l := part.request.Language()
	return l.Text("Exchange {tickets}", "tickets", ordersummary.ShortList(tickets, l))
}

// mayProveBuyer reports whether a link to a page of WithProvenBuyerPage leads anywhere: the visitor is known to be the
// buyer, or can be emailed a code.
func (s *Service) mayProveBuyer(r *server.Request, link ticketLink) bool {
	return s.canEmailTickets() || s.mayChange(r, link)
}
