package frontend

import (
	"crypto/aes"
	"crypto/cipher"
	"net/mail"
	"strings"

	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// encryptAddress encrypts a mail address for storage in a link or cookie. Only decryptAddress with the same account can
// decrypt it.
func (s *Server) encryptAddress(a account, address string) string {
	return s.cfg.Secret.encrypt(a.hash[:], []byte(address))
}

func (s *Server) decryptAddress(a account, text string) (string, bool) {
	address, ok := s.cfg.Secret.decrypt(a.hash[:], text)
	return string(address), ok
}

// encrypt encrypts data for a link or cookie. Only decrypt with the same purpose can decrypt it.
func (s *Secrets) encrypt(purpose, data []byte) string {
	aead := addressCipher(s.keys(forAddresses, 0)[0])
	return b64.EncodeToString(aead.Seal(nil, nil, data, purpose))
}

func (s *Secrets) decrypt(purpose []byte, text string) ([]byte, bool) {
	raw, err := b64.DecodeString(text)
	if err != nil || len(raw) == 0 {
		return nil, false
	}
	for _, key := range s.keys(forAddresses, 0) {
		if data, err := addressCipher(key).Open(nil, nil, raw, purpose); err == nil {
			return data, true
		}
	}
	return nil, false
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
