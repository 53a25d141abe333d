package clustersecret

import (
	"net/url"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// PaymentLinkPath returns the URL path of a payment link. Anyone with it can pay for the hold. event must have both its name
// and its id set.
func (s *Secrets) PaymentLinkPath(event holdfast.EventRef, hold holdfast.HoldID) string {
	return "/e/" + url.PathEscape(event.Name) + "/checkout?t=" + s.holdToken(hashdomain.PaymentLink, event.ID, hold)
}

// VerifyPaymentLinkToken returns the hold that the token of a PaymentLinkPath names. ok is false if it is forged.
func (s *Secrets) VerifyPaymentLinkToken(token string, event holdfast.EventID) (hold holdfast.HoldID, ok bool) {
	return s.verifyHoldToken(hashdomain.PaymentLink, token, event)
}
