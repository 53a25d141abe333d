// Package wallettest makes keys like those that Apple and Google give to an organizer.
package wallettest

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/json"
	"encoding/pem"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/holdfast-db/holdfast/internal/document/wallet"
)

// Key is the key of all certificates and service accounts.
var Key = sync.OnceValue(func() *rsa.PrivateKey {
	key, _ := rsa.GenerateKey(rand.Reader, 2048) // fails only for a size that is too small
	return key
})

// Expiry is when the certificates end.
var Expiry = time.Date(2090, 1, 1, 0, 0, 0, 0, time.UTC)

// Settings writes keys for both wallets. The pass type is "pass.test." and the organization. rootFile has, in PEM, the
// CA that signed the intermediate certificate.
func Settings(t testing.TB, organization string) (s wallet.Settings, rootFile string) {
	t.Helper()
	folder := t.TempDir()
	check := func(content []byte, err error) []byte {
		if err != nil {
			t.Fatal(err)
		}
		return content
	}
	write := func(name string, content []byte) string {
		check(nil, os.WriteFile(filepath.Join(folder, name), content, 0o600))
		return filepath.Join(folder, name)
	}
	issue := func(subject pkix.Name, parent *x509.Certificate, isCA bool) *x509.Certificate {
		c := &x509.Certificate{Subject: subject, NotBefore: time.Unix(0, 0), NotAfter: Expiry, IsCA: isCA,
			BasicConstraintsValid: true}
		if parent == nil {
			parent = c
		}
		c, err := x509.ParseCertificate(check(x509.CreateCertificate(rand.Reader, c, parent, Key().Public(), Key())))
		check(nil, err)
		return c
	}
	root := issue(pkix.Name{CommonName: "Test root"}, nil, true)
	intermediate := issue(pkix.Name{CommonName: "Test developer relations"}, root, true)
	userID := pkix.AttributeTypeAndValue{Type: asn1.ObjectIdentifier{0, 9, 2342, 19200300, 100, 1, 1},
		Value: "pass.test." + organization}
	own := issue(pkix.Name{CommonName: "Pass Type ID", OrganizationalUnit: []string{"TEAM123456"},
		ExtraNames: []pkix.AttributeTypeAndValue{userID}}, intermediate, false)
	account := map[string]string{"client_email": organization + "@tickets.iam.example.org",
		"private_key": string(pem.EncodeToMemory(
			&pem.Block{Type: "PRIVATE KEY", Bytes: check(x509.MarshalPKCS8PrivateKey(Key()))}))}
	return wallet.Settings{
		Organization: organization,
		Apple: &wallet.AppleSettings{
			CertificateFile:  write("pass.p12", check(pkcs12.Modern2023.Encode(Key(), own, nil, "sesame"))),
			PasswordFile:     write("password", []byte("sesame\n")),
			IntermediateFile: write("intermediate.cer", intermediate.Raw),
		},
		Google: &wallet.GoogleSettings{IssuerID: "3388000000012345678",
			KeyFile: write("account.json", check(json.Marshal(account)))},
	}, write("root.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Raw}))
}
