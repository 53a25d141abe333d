package identity

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spiffe/go-spiffe/v2/bundle/x509bundle"
	"github.com/spiffe/go-spiffe/v2/spiffeid"
	"github.com/spiffe/go-spiffe/v2/svid/x509svid"
)

// These are the files in a program's certificate folder. The first three names match the keys of a Kubernetes TLS
// secret created by cert-manager.
const (
	CertFile    = "tls.crt"     // the certificate, followed by any intermediate certificates
	KeyFile     = "tls.key"     // its private key
	CAFile      = "ca.crt"      // trusted CA certificates; more than one during a CA rotation
	RevokedFile = "revoked.crl" // revocation lists in PEM; optional
)

// fileBytesMax is the maximum size of each file in the certificate folder.
const fileBytesMax = 1 << 20

// files is an immutable, parsed copy of the files in an identity's folder. Each reload creates a new value.
type files struct {
	raw     [4][]byte // raw contents of the four files, to detect changes
	name    Name
	svid    *x509svid.SVID     // the program's certificate and key, which SPIFFE calls an SVID
	bundle  *x509bundle.Bundle // the trusted CAs
	revoked []*x509.RevocationList
}

// readFiles reads and parses the certificate files in dir, and checks that they are consistent with each other.
// If they are the same as known, which may be nil, it returns known without parsing them.
func readFiles(dir string, known *files) (*files, error) {
	f := &files{}
	for i, name := range []string{CertFile, KeyFile, CAFile, RevokedFile} {
		path := filepath.Join(dir, name)
		info, err := os.Stat(path)
		if name == RevokedFile && errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil && info.Size() > fileBytesMax {
			err = fmt.Errorf("%s has %d bytes, at most %d", path, info.Size(), fileBytesMax)
		}
		if err == nil {
			f.raw[i], err = os.ReadFile(path)
		}
		if err != nil {
			return nil, err
		}
	}
	if known != nil && f.equal(known) {
		return known, nil
	}
	return f, f.parse()
}

func (f *files) parse() (err error) {
	key, err := keyOf(f.raw[0], f.raw[1])
	if err != nil {
		return fmt.Errorf("%s: %w", KeyFile, err)
	}
	if f.svid, err = x509svid.Parse(f.raw[0], key); err != nil {
		return fmt.Errorf("%s and %s: %w", CertFile, KeyFile, err)
	}
	if f.name, err = nameOf(f.svid.Certificates[0]); err != nil {
		return fmt.Errorf("%s: %w", CertFile, err)
	}
	if f.bundle, err = x509bundle.Parse(spiffeid.RequireTrustDomainFromString(f.name.Cluster), f.raw[2]); err != nil {
		return fmt.Errorf("%s: %w", CAFile, err)
	}
	for rest := f.raw[3]; ; {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			break
		}
		list, err := x509.ParseRevocationList(block.Bytes)
		if err != nil {
			return fmt.Errorf("%s: %w", RevokedFile, err)
		}
		f.revoked = append(f.revoked, list)
	}
	if len(f.raw[3]) > 0 && len(f.revoked) == 0 {
		return fmt.Errorf("%s contains no list in PEM form", RevokedFile)
	}
	if _, err := f.verify(f.svid.Certificates, time.Now()); err != nil {
		return fmt.Errorf("%s is not valid with the CAs of %s: %w", CertFile, CAFile, err)
	}
	return nil
}

func (f *files) equal(other *files) bool {
	return slices.EqualFunc(f.raw[:], other.raw[:], bytes.Equal)
}

// verify checks a certificate chain, leaf first, and returns the name of its owner.
func (f *files) verify(certs []*x509.Certificate, at time.Time) (Name, error) {
	_, chains, err := x509svid.Verify(certs, f.bundle, x509svid.WithTime(at))
	if err != nil {
		return Name{}, err
	}
	if !slices.ContainsFunc(chains, func(chain []*x509.Certificate) bool { return !f.isRevoked(chain) }) {
		return Name{}, fmt.Errorf("certificate %s has been revoked", certs[0].SerialNumber.Text(16))
	}
	return nameOf(certs[0])
}

// isRevoked reports whether any certificate in the chain is on a revocation list signed by its issuer.
func (f *files) isRevoked(chain []*x509.Certificate) bool {
	for i, cert := range chain[:len(chain)-1] {
		for _, list := range f.revoked {
			revoked := slices.ContainsFunc(list.RevokedCertificateEntries, func(e x509.RevocationListEntry) bool {
				return e.SerialNumber.Cmp(cert.SerialNumber) == 0
			})
			if revoked && list.CheckSignatureFrom(chain[i+1]) == nil {
				return true
			}
		}
	}
	return false
}
