package identity

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"slices"
	"strings"
)

// ParseKeys returns the private keys in a PEM text, in their order, and at least one. It reads PKCS #8, and also SEC 1
// and PKCS #1, which step-ca and cert-manager write by default. It skips other blocks, such as OpenSSL's EC PARAMETERS.
// Errors contain no part of the text.
func ParseKeys(text []byte) (keys []crypto.Signer, err error) {
	for {
		var block *pem.Block
		if block, text = pem.Decode(text); block == nil {
			break
		}
		var key any
		switch {
		case !strings.HasSuffix(block.Type, "PRIVATE KEY"):
			continue
		case block.Type == "ENCRYPTED PRIVATE KEY" || block.Headers["DEK-Info"] != "":
			return nil, errors.New("the private key is encrypted: save it without a password")
		case block.Type == "EC PRIVATE KEY":
			key, err = x509.ParseECPrivateKey(block.Bytes)
		case block.Type == "RSA PRIVATE KEY":
			key, err = x509.ParsePKCS1PrivateKey(block.Bytes)
		default:
			key, err = x509.ParsePKCS8PrivateKey(block.Bytes)
		}
		signer, ok := key.(crypto.Signer)
		if err != nil || !ok {
			return nil, errors.New("not a private key that can sign, in the form PKCS #8, SEC 1 or PKCS #1")
		}
		keys = append(keys, signer)
	}
	if len(keys) == 0 {
		return nil, errors.New("no private key in PEM form")
	}
	return keys, nil
}

// keyOf returns the key of a certificate among those in a PEM text, in the only form that the SPIFFE library reads. A
// file has two keys while the certificate is being replaced. If none fits it returns the first, and the library says so.
func keyOf(certText, keysText []byte) ([]byte, error) {
	keys, err := ParseKeys(keysText)
	if err != nil {
		return nil, err
	}
	var text []byte
	for _, key := range slices.Backward(keys) {
		der, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			return nil, err
		}
		text = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
		if _, err := tls.X509KeyPair(certText, text); err == nil {
			break
		}
	}
	return text, nil
}
