package clustersecret

import (
	"net/url"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// RenewalPath returns the URL path of the link with which anyone can claim or decline the first rights that an address has in an event.
// It shows no ticket and no name, and finds nothing once the address is corrected or erased. event must have its name and its id set.
func (s *Secrets) RenewalPath(event holdfast.EventRef, address holdfast.EmailHash) string {
	return "/e/" + url.PathEscape(event.Name) + "/renew?t=" + s.holdToken(hashdomain.RenewalLink, event.ID, holdfast.HoldID(address))
}

// VerifyRenewalToken returns the hash of the address that the token of a RenewalPath names. ok is false if it is forged.
func (s *Secrets) VerifyRenewalToken(token string, event holdfast.EventID) (_ holdfast.EmailHash, ok bool) {
	address, ok := s.verifyHoldToken(hashdomain.RenewalLink, token, event)
	return holdfast.EmailHash(address), ok
}
