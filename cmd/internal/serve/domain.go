package serve

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/crypto/acme"
	"golang.org/x/crypto/acme/autocert"
	"golang.org/x/net/idna"
	"golang.org/x/net/netutil"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/servedir"
	"github.com/holdfast-db/holdfast/internal/process/requestid"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// domainFlags configure HTTPS with certificates from an ACME CA (RFC 8555). autocert renews a certificate when a
// third of its life is left.
type domainFlags struct {
	name       string
	directory  string
	mail       string
	caFile     string
	listenHTTP string

	current atomic.Pointer[tls.Certificate] // for the metrics; nil until the first one arrives
}

func (d *domainFlags) addFlags(flags *pflag.FlagSet) {
	flags.StringVar(&d.name, "domain", "",
		"serve HTTPS for this name, with certificates from --acme-directory; this accepts that CA's terms")
	flags.StringVar(&d.directory, "acme-directory", autocert.DefaultACMEDirectory, "with --domain: the ACME CA")
	flags.StringVar(&d.mail, "acme-email", "", "with --domain: email address for the CA's notices")
	flags.StringVar(&d.caFile, "acme-ca-file", "",
		"with --domain: certificates to trust for a private --acme-directory")
	flags.StringVar(&d.listenHTTP, "listen-http", ":80", "with --domain: address that redirects to HTTPS; empty: none")
}

func (d *domainFlags) check(cmd *cobra.Command) error {
	if d.name == "" {
		return nil
	}
	ascii, err := idna.Lookup.ToASCII(d.name)
	if err != nil || !strings.Contains(strings.Trim(ascii, "."), ".") || net.ParseIP(ascii) != nil {
		return console.Usage(cmd, "--domain: %q is not a name like tickets.example.org", d.name)
	}
	return nil
}

// certificateRetry is the pause after a failed request for a certificate. Let's Encrypt allows five failures an hour.
const certificateRetry = 15 * time.Minute

// start gives the frontend its TLS configuration, and gets the first certificate in the background. It does nothing
// without --domain.
func (d *domainFlags) start(
	ctx context.Context, cmd *cobra.Command, running *sync.WaitGroup, dir servedir.Dir, front *frontendFlags,
) error {
	if d.name == "" {
		return nil
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if d.caFile != "" {
		trusted := x509.NewCertPool()
		if text, err := os.ReadFile(d.caFile); err != nil || !trusted.AppendCertsFromPEM(text) {
			return console.Usage(cmd, "--acme-ca-file: %s is not a readable file with certificates", d.caFile)
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: trusted}
	}
	manager := &autocert.Manager{
		Prompt:     autocert.AcceptTOS,
		Cache:      autocert.DirCache(dir.Path(servedir.ACME)),
		HostPolicy: autocert.HostWhitelist(d.name),
		Email:      d.mail,
		Client:     &acme.Client{DirectoryURL: d.directory, HTTPClient: &http.Client{Transport: transport}},
	}
	front.TLS = manager.TLSConfig()
	front.TLS.MinVersion = tls.VersionTLS12
	d.redirectToHTTPS(ctx, running, manager, front)

	// Ask as a browser would. Otherwise the first visitor would wait for the CA, and a failure would be in no log.
	hello := &tls.ClientHelloInfo{
		ServerName:   d.name,
		CipherSuites: []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256},
	}
	log := front.monitoring.log.With("domain", d.name)
	go func() { // not in running: autocert cannot be interrupted, and may wait five minutes for the CA
		for ok := true; ok; ok = timing.Sleep(ctx, certificateRetry) {
			cert, err := manager.GetCertificate(hello)
			if err != nil {
				log.Error("no HTTPS certificate: the name must lead to this machine, and port 443 or 80 must be open "+
					"to the internet; trying again in 15 minutes", "error", err)
				continue
			}
			d.current.Store(cert)
			if identity.ExpiresSoon(cert.Leaf) {
				log.Error("the HTTPS certificate was not renewed; check that port 443 or 80 is open to the internet",
					"expires", cert.Leaf.NotAfter)
			}
		}
	}()
	return nil
}

// redirectToHTTPS serves plain HTTP until ctx ends: redirects, and the CA's HTTP-01 challenge. The shop works
// without it, because the CA can also validate on the HTTPS port (TLS-ALPN-01).
func (d *domainFlags) redirectToHTTPS(
	ctx context.Context, running *sync.WaitGroup, manager *autocert.Manager, front *frontendFlags,
) {
	if d.listenHTTP == "" {
		return
	}
	listener, err := net.Listen("tcp", d.listenHTTP)
	if err != nil {
		front.monitoring.log.Warn("visitors who type http:// are not redirected", "error", err)
		return
	}
	site := front.PublicURL
	handler := manager.HTTPHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, site+"/"+strings.TrimPrefix(r.URL.RequestURI(), "/"), http.StatusPermanentRedirect)
	}))
	const (
		timeout  = 5 * time.Second
		connsMax = 128
	)
	server := &http.Server{ReadTimeout: timeout, WriteTimeout: timeout, MaxHeaderBytes: 16 << 10,
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r = requestid.Assign(w, r)
			if host, _, err := net.SplitHostPort(r.Host); err == nil {
				r.Host = host // autocert compares the name with its port
			}
			handler.ServeHTTP(w, r)
		})}
	server.SetKeepAlivesEnabled(false)
	context.AfterFunc(ctx, func() { server.Close() })
	running.Go(func() { _ = server.Serve(netutil.LimitListener(listener, connsMax)) }) // ends only by Close
}
