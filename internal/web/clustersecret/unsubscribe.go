package clustersecret

import (
	"net/url"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// UnsubscribePath returns the URL path at which an order's buyer withdraws their consent to marketing. It opens nothing else, so
// a mailing service may have it. event must have both its name and its id set.
func (s *Secrets) UnsubscribePath(event holdfast.EventRef, order holdfast.OrderID) string {
	return "/e/" + url.PathEscape(event.Name) + "/unsubscribe?t=" + s.holdToken(hashdomain.UnsubscribeLink, event.ID, order.Hold())
}

// VerifyUnsubscribeToken returns the order that the token of an UnsubscribePath names. ok is false if it is forged.
func (s *Secrets) VerifyUnsubscribeToken(token string, event holdfast.EventID) (_ holdfast.OrderID, ok bool) {
	hold, ok := s.verifyHoldToken(hashdomain.UnsubscribeLink, token, event)
	return hold.Order(), ok
}
