//go:build e2e

package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// pebble is Let's Encrypt's ACME server for tests, with a DNS server that leads every name to this machine.
type pebble struct {
	directory, caFile string
	issuers           *x509.CertPool
	stop              func()
}

// startPebble validates challenges at the ports of the addresses httpAt and httpsAt, and issues certificates for life.
func startPebble(t *testing.T, httpAt, httpsAt string, life time.Duration) *pebble {
	dir := t.TempDir()
	at := freeAddresses(t, 4)
	api := at[0]
	management := at[1]
	// freeAddresses holds the UDP ports of its addresses, so the DNS server needs another one.
	socket, err := net.ListenPacket("udp", "127.0.0.1:0")
	must(t, err)
	dns := socket.LocalAddr().String()
	must(t, socket.Close())

	donor := httptest.NewTLSServer(nil) // has a certificate for 127.0.0.1
	donor.Close()
	key, err := x509.MarshalPKCS8PrivateKey(donor.TLS.Certificates[0].PrivateKey)
	must(t, err)
	save := func(name, kind string, der []byte) string {
		return writeFile(t, dir, name, string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})))
	}
	p := &pebble{directory: "https://" + api + "/dir", caFile: save("cert", "CERTIFICATE", donor.Certificate().Raw)}
	port := func(address string) string {
		_, port, _ := net.SplitHostPort(address)
		return port
	}
	config := writeFile(t, dir, "config", fmt.Sprintf(`{"pebble": {"listenAddress": %q, "managementListenAddress": %q,
		"certificate": %q, "privateKey": %q, "httpPort": %s, "tlsPort": %s, "certificateValidityPeriod": %d}}`,
		api, management, p.caFile, save("key", "PRIVATE KEY", key), port(httpAt), port(httpsAt), int(life.Seconds())))
	ctx, cancel := context.WithCancel(t.Context())
	p.stop = cancel
	for _, args := range [][]string{
		{"pebble-challtestsrv", "-dns01", dns, "-management", at[2], "-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv6="},
		{"pebble", "-config", config, "-dnsserver", dns},
	} {
		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		said := &syncBuffer{}
		cmd.Env = append(os.Environ(), "PEBBLE_VA_NOSLEEP=1")
		cmd.Stdout = said
		cmd.Stderr = said
		must(t, cmd.Start())
		t.Cleanup(func() {
			_ = cmd.Wait()
			if t.Failed() {
				t.Logf("%s said:\n%s", args[0], said)
			}
		})
	}
	admin := &surfer{t: t, Client: *donor.Client()}
	await(t, "Pebble answers", time.Minute, func() bool {
		for _, address := range []string{api, management} {
			conn, err := net.Dial("tcp", address)
			if err != nil {
				return false
			}
			conn.Close()
		}
		return true
	})
	p.issuers = x509.NewCertPool()
	p.issuers.AppendCertsFromPEM([]byte(admin.open(http.StatusOK, "https://"+management+"/roots/0")))
	return p
}

func TestServeGetsAndRenewsCertificates(t *testing.T) {
	soak.Only(t)
	if _, err := exec.LookPath("pebble"); err != nil {
		t.Skip("needs Pebble: .ci/install acme")
	}
	const domain = "tickets.example.org"
	for _, challenge := range []string{"tls-alpn-01", "http-01"} {
		t.Run(challenge, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			at := freeAddresses(t, 3)
			https := at[0]
			plain := at[1]
			closed := at[2]
			// The CA reaches only the port of one challenge. With the other one, the certificate lasts.
			renews := challenge == "tls-alpn-01"
			var ca *pebble
			if renews {
				ca = startPebble(t, closed, https, 30*time.Second)
			} else {
				ca = startPebble(t, plain, closed, time.Hour)
			}
			flags := []string{"--domain", domain, "--listen", https, "--listen-http", plain,
				"--acme-directory", ca.directory, "--acme-ca-file", ca.caFile}
			s := startServe(t, dir, flags...)
			serial := func(name string) string {
				conn, err := tls.Dial("tcp", https, &tls.Config{ServerName: name, RootCAs: ca.issuers})
				if err != nil {
					return ""
				}
				defer conn.Close()
				return conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
			}
			var first string
			await(t, "a certificate", time.Minute, func() bool {
				first = serial(domain)
				return first != ""
			})
			if serial("other.example.org") != "" {
				t.Error("got a certificate for another name")
			}
			owner := newSurfer(t)
			owner.Transport = &http.Transport{
				DisableKeepAlives: true,
				TLSClientConfig:   &tls.Config{RootCAs: ca.issuers},
				DialContext: func(_ context.Context, _, address string) (net.Conn, error) {
					_, port, _ := net.SplitHostPort(address)
					return net.Dial("tcp", "127.0.0.1:"+port)
				},
			}
			s.setUp(owner)
			s.buy(&owner.Client, exampleEvent, "ada@example.org")
			mustContain(t, owner.open(http.StatusOK, "http://"+plain+"/dashboard/"), "Sign out") // the cookie needs HTTPS
			if renews {
				await(t, "a new certificate", time.Minute, func() bool {
					now := serial(domain)
					if now == "" {
						t.Fatal("the shop had no valid certificate")
					}
					return now != first || sleep(500*time.Millisecond)
				})
				return
			}
			ca.stop()
			s.kill()
			startServe(t, dir, flags...)
			if got := serial(domain); got != first {
				t.Errorf("the certificate did not survive a restart: got %q, want %q", got, first)
			}
		})
	}
}
