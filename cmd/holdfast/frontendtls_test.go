package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"math/big"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"
)

// writeCertificate writes a new certificate with its key.
func writeCertificate(t *testing.T, serial int64, cert, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := x509.Certificate{SerialNumber: big.NewInt(serial), NotAfter: time.Unix(4e9+serial, 0)}
	public, err := x509.CreateCertificate(rand.Reader, &template, &template, &private.PublicKey, private)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalECPrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	for file, block := range map[string]*pem.Block{cert: {Type: "CERTIFICATE", Bytes: public}, key: {Type: "EC PRIVATE KEY", Bytes: secret}} {
		if err := os.WriteFile(file, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestRenewedCertificateIsUsed(t *testing.T) {
	dir := t.TempDir()
	f := frontendFlags{listen: "0.0.0.0:8443", tlsCert: filepath.Join(dir, "cert"), tlsKey: filepath.Join(dir, "key")}
	f.Logger = slog.New(slog.DiscardHandler)
	writeCertificate(t, 1, f.tlsCert, f.tlsKey)
	if err := f.setUpTLS(&cobra.Command{}); err != nil {
		t.Fatal(err)
	}
	serial := func() int64 {
		pair, err := f.TLS.GetCertificate(nil)
		if err != nil {
			t.Fatal(err)
		}
		return pair.Leaf.SerialNumber.Int64()
	}
	if serial() != 1 {
		t.Errorf("certificate %d", serial())
	}
	writeCertificate(t, 2, f.tlsCert, f.tlsKey)
	for end := time.Now().Add(20 * time.Second); serial() != 2; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("the renewed certificate is not used")
		}
	}
	all := prometheus.NewRegistry()
	f.monitoring.register(all, nil)
	families, err := all.Gather()
	for _, m := range families {
		if m.GetName() == "holdfast_public_certificate_expires_seconds" && m.Metric[0].GetGauge().GetValue() == 4e9+2 {
			return
		}
	}
	t.Errorf("no metric says when the renewed certificate expires: %v, %v", families, err)
}

func TestPublicAddressWithoutTLSIsReported(t *testing.T) {
	for _, c := range []struct {
		listen, public string // the listen address and public URL; cases with a URL also get a trusted proxy
		refused, warns bool
	}{
		{"127.0.0.1:8080", "", false, false}, {"localhost:8080", "", false, false}, {"[::1]:8080", "", false, false},
		{"0.0.0.0:8080", "", true, false}, {":8080", "", true, false}, {"192.0.2.1:80", "", true, false},
		{"0.0.0.0:8080", "https://tickets.example.org", false, false}, {"0.0.0.0:8080", "http://tickets.example.org", false, true},
		{"127.0.0.1:8080", "http://tickets.example.org", false, true}, {"127.0.0.1:8080", "http://localhost", false, false},
	} {
		var output strings.Builder
		f := frontendFlags{listen: c.listen}
		if c.public != "" {
			f.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}
		}
		f.PublicURL, f.Logger = c.public, slog.New(slog.NewTextHandler(&output, nil))
		err := f.setUpTLS(&cobra.Command{})
		if (err != nil) != c.refused || strings.Contains(output.String(), "without TLS") != c.warns {
			t.Errorf("listening on %s with the address %q: %v; %s", c.listen, c.public, err, output.String())
		}
	}
}
