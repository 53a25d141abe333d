package authority

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"

	"github.com/holdfast-db/holdfast/internal/store/atomicfile"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// readPEM calls read with the content of each PEM block in a file. It returns an error if the file has no blocks.
func readPEM(path string, read func(der []byte) error) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	for n := 0; ; n++ {
		var block *pem.Block
		if block, text = pem.Decode(text); block == nil {
			if n == 0 {
				return fmt.Errorf("%s has nothing in PEM form", path)
			}
			return nil
		}
		if err := read(block.Bytes); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
}

func readCerts(path string) (certs []*x509.Certificate, err error) {
	err = readPEM(path, func(der []byte) error {
		cert, err := x509.ParseCertificate(der)
		certs = append(certs, cert)
		return err
	})
	return certs, err
}

func readKeys(path string) ([]crypto.Signer, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	keys, err := identity.ParseKeys(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return keys, nil
}

func writeKey(path string, key *ecdsa.PrivateKey) error {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	return writePEM(path, 0o600, "PRIVATE KEY", der)
}

func writePEM(path string, mode os.FileMode, kind string, der []byte) error {
	return atomicfile.Write(path, mode, bytes.NewReader(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})))
}
