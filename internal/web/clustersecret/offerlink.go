package clustersecret

import (
	"net/url"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// OfferPath returns the URL path of the link in an email that offers seats to a waitlisted visitor. Anyone with the
// link can buy these seats. event must have both its name and its id set.
func (s *Secrets) OfferPath(event holdfast.EventRef, offer holdfast.HoldID) string {
	return "/e/" + url.PathEscape(event.Name) + "/offer?t=" + s.holdToken(hashdomain.OfferLink, event.ID, offer)
}

// VerifyOfferToken returns the offer that the token of an OfferPath names. ok is false if it is forged.
func (s *Secrets) VerifyOfferToken(token string, event holdfast.EventID) (offer holdfast.HoldID, ok bool) {
	return s.verifyHoldToken(hashdomain.OfferLink, token, event)
}

// holdToken returns the id of a hold, signed for one purpose.
func (s *Secrets) holdToken(purpose hashdomain.Domain, event holdfast.EventID, hold holdfast.HoldID) string {
	return b64.EncodeToString(s.linkKeys(event).Append(hold[:], purpose, hold[:]))
}

func (s *Secrets) verifyHoldToken(purpose hashdomain.Domain, token string, event holdfast.EventID) (hold holdfast.HoldID, ok bool) {
	raw, err := b64.DecodeString(token)
	id, valid := s.linkKeys(event).Cut(raw, purpose)
	if err != nil || !valid || len(id) != len(hold) {
		return hold, false
	}
	return holdfast.HoldID(id), true
}
