package ca

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-db/holdfast/internal/store/atomicfile"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// This file fills the certificate folder of a program, which may be on another machine than the CA.

// NewKey returns a private key for a program.
func NewKey() (*ecdsa.PrivateKey, error) { return ecdsa.GenerateKey(elliptic.P256(), rand.Reader) }

// Trust is what every program needs of its CA: the content of identity.CAFile and identity.RevokedFile.
type Trust struct{ CAs, Revoked []byte }

// Trust returns the CA's current files.
func (a *CA) Trust() (Trust, error) {
	roots, rootsErr := os.ReadFile(filepath.Join(a.dir, identity.CAFile))
	revoked, revokedErr := os.ReadFile(filepath.Join(a.dir, identity.RevokedFile))
	return Trust{roots, revoked}, errors.Join(rootsErr, revokedErr)
}

// IsDue reports whether a certificate should be renewed: less than a third of its life is left, or the CA now
// signs with another key.
func (t Trust) IsDue(cert *x509.Certificate) bool {
	if time.Until(cert.NotAfter) < cert.NotAfter.Sub(cert.NotBefore)/3 {
		return true
	}
	block, _ := pem.Decode(t.CAs)
	if block == nil {
		return false
	}
	signer, err := x509.ParseCertificate(block.Bytes)
	return err == nil && cert.CheckSignatureFrom(signer) != nil
}

// Installed returns the certificate in a program's folder, without checking it.
func Installed(dir string) (*x509.Certificate, error) {
	certs, err := readCerts(filepath.Join(dir, identity.CertFile))
	if err != nil {
		return nil, err
	}
	return certs[0], nil
}

// Install writes the files that identity.Load reads, the certificate last. cert is in DER form. A nil key or cert keeps
// the present one. After a crash, the folder has a certificate with its key: the old or the new.
func Install(dir string, trust Trust, key *ecdsa.PrivateKey, cert []byte) error {
	if err := atomicfile.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for name, text := range map[string][]byte{identity.CAFile: trust.CAs, identity.RevokedFile: trust.Revoked} {
		path := filepath.Join(dir, name)
		if have, err := os.ReadFile(path); err == nil && bytes.Equal(have, text) {
			continue
		}
		if err := writeFile(path, 0o644, bytes.NewReader(text)); err != nil {
			return err
		}
	}
	if cert == nil {
		return nil
	}
	certPath := filepath.Join(dir, identity.CertFile)
	keyPath := filepath.Join(dir, identity.KeyFile)
	if key == nil {
		return writeCert(certPath, cert)
	}
	// Two files cannot be renamed at once, so the old key stays beside the new one until the certificate is replaced.
	old, _ := readKeys(keyPath) // keys that cannot be read are of no use
	if err := writeKeys(keyPath, append(old, key)...); err != nil {
		return err
	}
	if err := writeCert(certPath, cert); err != nil || len(old) == 0 {
		return err
	}
	return writeKeys(keyPath, key)
}
