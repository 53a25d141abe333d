package clustersecret

import (
	"net/url"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// This file has the links with which a customer confirms and withdraws their consent to marketing. They open nothing else.

// SubscribePath returns the URL path at which the owner of an address confirms the box that was ticked with an order. It belongs
// into an email to that address only, because the order's page is open to whoever typed it. event must have its name and its id.
func (s *Secrets) SubscribePath(event holdfast.EventRef, order holdfast.OrderID) string {
	return "/e/" + url.PathEscape(event.Name) + "/subscribe?t=" + s.holdToken(hashdomain.SubscribeLink, event.ID, order.Hold())
}

// VerifySubscribeToken returns the order that the token of a SubscribePath names. ok is false if it is forged.
func (s *Secrets) VerifySubscribeToken(token string, event holdfast.EventID) (_ holdfast.OrderID, ok bool) {
	hold, ok := s.verifyHoldToken(hashdomain.SubscribeLink, token, event)
	return hold.Order(), ok
}

// UnsubscribePath returns the URL path at which an order's buyer withdraws their consent. It is for the order's page; the mailing
// lists of v0.1.0 have it too. event must have its name and its id.
func (s *Secrets) UnsubscribePath(event holdfast.EventRef, order holdfast.OrderID) string {
	return "/e/" + url.PathEscape(event.Name) + "/unsubscribe?t=" + s.holdToken(hashdomain.UnsubscribeLink, event.ID, order.Hold())
}

// VerifyUnsubscribeToken returns the order that the token of an UnsubscribePath names. ok is false if it is forged.
func (s *Secrets) VerifyUnsubscribeToken(token string, event holdfast.EventID) (_ holdfast.OrderID, ok bool) {
	hold, ok := s.verifyHoldToken(hashdomain.UnsubscribeLink, token, event)
	return hold.Order(), ok
}

// LeaveListPath returns the URL path at which an address withdraws its consent to an organization. It is for the mailing list, and
// works whatever becomes of the customer's orders.
func (s *Secrets) LeaveListPath(organization string, address holdfast.EmailHash) string {
	body := append(address[:], organization...)
	return "/unsubscribe?t=" + b64.EncodeToString(s.linkKeys(0).Append(body, hashdomain.LeaveListLink, body))
}

// VerifyLeaveListToken returns what the token of a LeaveListPath names. ok is false if it is forged.
func (s *Secrets) VerifyLeaveListToken(token string) (organization string, address holdfast.EmailHash, ok bool) {
	raw, err := b64.DecodeString(token)
	body, isSigned := s.linkKeys(0).Cut(raw, hashdomain.LeaveListLink)
	if err != nil || !isSigned || len(body) < len(address) {
		return "", address, false
	}
	return string(body[len(address):]), holdfast.EmailHash(body), true
}
