package orders

import (
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file decides how much of a purchase a link opens.
//
// The link to any order shows the whole purchase, but gives out only the tickets of that order. It may have been forwarded for
// the sake of a parking ticket, or before an exchange. The codes, guests, receipts and links of the other orders need the
// proof of being the buyer (see mayChange), or their own tokens, which the link in an email has in the parameter "also".

// A purchasePart is one order of the purchase that a request has opened.
type purchasePart struct {
	ticketLink
	request *server.Request // its Event is the order's date
	// isLocked is true if the visitor may see only the seats and amounts. The link then has no token.
	isLocked bool
}

// partsOf returns a part for each order of a link's purchase, oldest first. A friend's link has only itself.
func (s *Service) partsOf(r *server.Request, link ticketLink) ([]purchasePart, error) {
	own := purchasePart{ticketLink: link, request: r}
	if link.only != 0 || len(link.purchase.Orders) == 1 {
		return []purchasePart{own}, nil
	}
	isBuyer := !link.ofStaff && s.mayChange(r, link)
	var parts []purchasePart
	for _, order := range link.purchase.Orders {
		if order.ID == link.order.ID {
			parts = append(parts, own)
			continue
		}
		date, err := s.cfg.Events.DateOfOrder(r.Context(), order.Event.ID)
		if err != nil {
			return nil, err
		}
		part := purchasePart{request: r.OnDate(date)}
		part.ticketLink = ticketLink{order: order, purchase: link.purchase, ofStaff: link.ofStaff}
		if isBuyer {
			part.token = s.cfg.Secret.OrderTokenLike(link.token, &order)
		} else {
			part.token = s.tokenAmong(link.also, &order)
		}
		part.isLocked = part.token == ""
		parts = append(parts, part)
	}
	return parts, nil
}

// tokenAmong returns the token that opens an order, or "" if none does.
func (s *Service) tokenAmong(tokens []string, order *holdfast.Order) string {
	for _, token := range tokens {
		if version, err := s.cfg.Secret.VerifyOrderToken(token, order.Event.ID, order.ID, s.cfg.Now()); err == nil && version == order.TicketVersion {
			return token
		}
	}
	return ""
}

func (s *Service) getPurchase(r *server.Request, link ticketLink) error {
	parts, err := s.partsOf(r, link)
	if err != nil {
		return err
	}
	purchase := ordersummary.Purchase{Purchase: *link.purchase}
	for _, part := range parts {
		date := part.request.Event.Settings()
		purchase.Summaries = append(purchase.Summaries, ordersummary.New(part.order, date.Spec, date.Layout))
	}
	return r.JSON(http.StatusOK, orderjson.BuyersPurchase(&purchase))
}
