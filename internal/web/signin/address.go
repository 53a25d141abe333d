package signin

import (
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// EncryptAddress encrypts an email address for storage in a link or cookie. Only DecryptAddress with the same account can
// decrypt it.
func (s *Service) EncryptAddress(a server.Account, address email.Address) string {
	return s.cfg.Secret.Encrypt(a.Hash[:], []byte(address.String()))
}

// DecryptAddress reverses EncryptAddress. It returns false if the text is forged, or of another account.
func (s *Service) DecryptAddress(a server.Account, text string) (email.Address, bool) {
	plain, ok := s.cfg.Secret.Decrypt(a.Hash[:], text)
	if !ok {
		return email.Address{}, false
	}
	address, err := email.Parse(string(plain))
	return address, err == nil
}

// VerifiedAddress returns the email address that the signed-in visitor has proved to own. ok is false if the cookie is
// missing, or left over from a different account.
func (s *Service) VerifiedAddress(r *server.Request) (address email.Address, ok bool) {
	return s.DecryptAddress(r.Visitor.Account, r.Visitor.Email)
}

// BuyerAddress returns the address with which the visitor has signed in for the request's event. It is zero if the event needs no
// sign-in, or the account's provider has named no address. An account that stands for an address is refused without it, because
// the limit per person counts its mailbox.
func (s *Service) BuyerAddress(r *server.Request) (email.Address, error) {
	kind := r.Event.Spec().Queue.Identity
	if kind == eventspec.Anonymous {
		return email.Address{}, nil
	}
	address, ok := s.VerifiedAddress(r)
	if !ok && kind == eventspec.ByLink {
		return email.Address{}, errIdentityRequired(kind)
	}
	return address, nil
}
