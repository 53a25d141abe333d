package signin

import (
	"github.com/holdfast-db/holdfast/client/email"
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
