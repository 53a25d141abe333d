package clustersecret

import (
	"net/url"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// OfferPath returns the URL path of the link in an email that offers seats to a waitlisted visitor. Anyone with the
// link can buy these seats. event must have both its name and its id set.
func (s *Secrets) OfferPath(event holdfast.EventRef, offer holdfast.HoldID) string {
	token := s.linkKeys(event.ID).Append(offer[:], hashdomain.OfferLink, offer[:])
	return "/e/" + url.PathEscape(event.Name) + "/offer?t=" + b64.EncodeToString(token)
}

// VerifyOfferToken returns the offer that the token of an OfferPath names. ok is false if it is forged.
func (s *Secrets) VerifyOfferToken(token string, event holdfast.EventID) (offer holdfast.HoldID, ok bool) {
	raw, err := b64.DecodeString(token)
	id, valid := s.linkKeys(event).Cut(raw, hashdomain.OfferLink)
	if err != nil || !valid || len(id) != len(offer) {
		return offer, false
	}
	return holdfast.HoldID(id), true
}
