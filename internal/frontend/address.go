package frontend

import (
	"crypto/aes"
	"crypto/cipher"
	"net/mail"
	"strings"

	"github.com/holdfast-db/holdfast/internal/frontend/apierror"
	"github.com/holdfast-db/holdfast/internal/frontend/locale"
)

// encryptAddress encrypts a mail address for storage in a link or cookie. Only decryptAddress with the same account can
// decrypt it.
func (s *Server) encryptAddress(a account, address string) string {
	aead := addressCipher(s.cfg.Secret.keys(forAddresses, 0)[0])
	return b64.EncodeToString(aead.Seal(nil, nil, []byte(address), a.hash[:]))
}

func (s *Server) decryptAddress(a account, text string) (string, bool) {
	raw, err := b64.DecodeString(text)
	for _, key := range s.cfg.Secret.keys(forAddresses, 0) {
		aead := addressCipher(key)
		if err != nil || len(raw) > mailAddressMax+aead.Overhead() {
			return "", false
		}
		if address, err := aead.Open(nil, nil, raw, a.hash[:]); err == nil {
			return string(address), true
		}
	}
	return "", false
}

func addressCipher(key []byte) cipher.AEAD {
	block, err := aes.NewCipher(key)
	if err != nil {
		panic("frontend: AES refuses a key of 32 bytes: " + err.Error())
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		panic("frontend: GCM refuses AES: " + err.Error())
	}
	return aead
}

// mailAddressMax is the longest mail address, in bytes.
const mailAddressMax = 254

func parseAddress(text string) (string, error) {
	parsed, err := mail.ParseAddress(text)
	if err != nil || len(parsed.Address) > mailAddressMax || strings.ContainsAny(parsed.Address, "\r\n") {
		return "", apierror.Invalid("mail", "%s", locale.Message("this is not a mail address"))
	}
	return parsed.Address, nil
}
