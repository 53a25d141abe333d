package orders

import (
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// PayAgainPath returns the path of the page on which the buyer can pay for an unpaid order.
func PayAgainPath(id holdfast.OrderID, token string) string {
	return "/o/" + id.String() + "/pay?t=" + token
}

// emailOrderPath returns the path to which a form is posted to resend an order's tickets by email.
func emailOrderPath(id holdfast.OrderID, token string) string {
	return "/o/" + id.String() + "/email?t=" + token
}

// URL is the URL of an order's page. If token is empty, only the buyer can open the page.
func (s *Service) URL(id holdfast.OrderID, token string) string {
	return s.cfg.PublicURL + strings.TrimSuffix(clustersecret.OrderPagePath(id, token), "?t=")
}

// LinkToken returns the token to use in links on the order's pages. It reuses the request's token if that is valid, so
// that a temporary link cannot be exchanged for a permanent one.
func (s *Service) LinkToken(r *server.Request, o holdfast.Order) string {
	// The token was accepted earlier in this request, but may have expired since. To accept it again, check its expiry
	// against a time from before the request began.
	t := r.FormValue("t")
	earlier := s.cfg.Now().Add(-2 * server.WriteTimeout)
	ticketVersion, err := s.cfg.Secret.VerifyOrderToken(t, o.Event.ID, o.ID, earlier)
	if err == nil && ticketVersion == o.TicketVersion {
		return t
	}
	return s.cfg.Secret.OrderToken(o.Event.ID, o.ID, o.TicketVersion)
}

// BuyerLinkToken returns the access token for the link to the buyer's order. It returns "" if the buyer identified
// themselves only with a waiting-room token, which must not give access to orders.
func (s *Service) BuyerLinkToken(r *server.Request, id holdfast.OrderID) string {
	if r.Visitor.Token != "" {
		return ""
	}
	return s.cfg.Secret.OrderToken(r.Event.Ref.ID, id, 0)
}
