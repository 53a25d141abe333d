package clustersecret

import (
	"net/url"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// OfferPath returns the URL path of the link in an email that offers seats to a waitlisted visitor. Anyone with the
// link can buy these seats. event must have both its name and its id set.
func (s *Secrets) OfferPath(event holdfast.EventRef, offer holdfast.HoldID) string {
	token := s.Keys(ForOrderLinks, event.ID).Append(offer[:], []byte("offer link"), offer[:])
	return "/e/" + url.PathEscape(event.Name) + "/offer?t=" + b64.EncodeToString(token)
}
