package identity_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/rpc/identity"
)

func TestKeysOfOtherToolsAreRead(t *testing.T) {
	site := newSite(t, "tickets")
	n1, _ := site.issue(identity.Member, "n1", time.Hour)
	address := echo(t, load(t, n1))
	block := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	ec, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	sec1, err := x509.MarshalECPrivateKey(ec)
	must(t, err)
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	const p256 = "\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07"
	for name, c := range map[string]struct {
		key  crypto.Signer
		text string
	}{
		"step-ca":         {ec, block("EC PRIVATE KEY", sec1)},
		"openssl ecparam": {ec, block("EC PARAMETERS", []byte(p256)) + block("EC PRIVATE KEY", sec1)},
		"cert-manager":    {rsaKey, block("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(rsaKey))},
	} {
		dir, _ := site.issue(identity.Member, "n2", time.Hour)
		cert, err := site.Sign(identity.Member, "n2", c.key.Public(), time.Hour)
		must(t, err)
		must(t, os.WriteFile(filepath.Join(dir, identity.CertFile), []byte(block("CERTIFICATE", cert.Raw)), 0o600))
		must(t, os.WriteFile(filepath.Join(dir, identity.KeyFile), []byte(c.text), 0o600))
		if err := visit(load(t, dir), address); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	_, err = identity.ParseKeys([]byte(block("ENCRYPTED PRIVATE KEY", sec1)))
	if err == nil || !strings.Contains(err.Error(), "password") {
		t.Errorf("an encrypted key: %v, want an error with %q", err, "password")
	}
}
