package clustersecret

import (
	"crypto/aes"
	"crypto/cipher"

	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// Encrypt encrypts data for a link or cookie. Only decrypt with the same purpose can decrypt it.
func (s *Secrets) Encrypt(purpose, data []byte) string {
	aead := addressCipher(s.Keys(hashdomain.EncryptionKey, 0)[0])
	return b64.EncodeToString(aead.Seal(nil, nil, data, purpose))
}

// Decrypt reverses Encrypt. It returns false if the text is forged, or has another purpose.
func (s *Secrets) Decrypt(purpose []byte, text string) ([]byte, bool) {
	raw, err := b64.DecodeString(text)
	if err != nil || len(raw) == 0 {
		return nil, false
	}
	for _, key := range s.Keys(hashdomain.EncryptionKey, 0) {
		if data, err := addressCipher(key).Open(nil, nil, raw, purpose); err == nil {
			return data, true
		}
	}
	return nil, false
}

func addressCipher(key []byte) cipher.AEAD {
	block, err := aes.NewCipher(key)
	if err != nil {
		panic("clustersecret: AES refuses a key of 32 bytes: " + err.Error())
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		panic("clustersecret: GCM refuses AES: " + err.Error())
	}
	return aead
}
