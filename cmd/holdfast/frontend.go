package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/admin"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/console"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/resources"
	"github.com/holdfast-db/holdfast/frontend"
	"github.com/holdfast-db/holdfast/frontend/reload"
	"github.com/holdfast-db/holdfast/frontend/settle"
)

func (a *app) frontendCommand() *cobra.Command {
	c := &cobra.Command{Use: "frontend", Short: "Run a frontend: waiting room and ticket shop"}
	c.AddCommand(a.frontendRun())
	return c
}

// frontendFlags are frontend.Config as flags. Secrets come from files.
type frontendFlags struct {
	frontend.Config
	provider providerFlags

	endpoints      []string // of the cluster
	listen         string
	secretFile     string
	masterFile     string
	trustedProxies []string
	tlsCert        string
	tlsKey         string
	publishableKey string
	mailMode       string
	settlement     []string
	mailConfig     string
	notifyConfig   string
	settings       string
	reconcileEvery time.Duration
	drain          time.Duration
	monitoring     monitoring
}

// paymentsNone is the --payments value of a frontend that sells only free events.
const paymentsNone = "none"

func (a *app) frontendRun() *cobra.Command {
	var f frontendFlags
	c := &cobra.Command{
		Use:   "run --listen ADDRESS --secret-file FILE --payments stripe|sandbox|none",
		Short: "Run a frontend until SIGTERM or SIGINT",
		Long: `Run a frontend until SIGTERM or SIGINT. A frontend has no state: run any number of them with the same secret file, and
restart them at any time. When it stops, /readyz fails first, so that load balancers send no new requests, and requests in
progress are finished.

Create the secret once and copy it to all frontends: openssl rand -hex 32 > FILE; chmod 600 FILE. To replace it, add a new one as
the last line and keep the others. Changed secrets and certificates are used without a restart; see docs/frontend.md.
The file of --settings configures sign-in, shops, captcha, codes, limits and theme; see docs/frontend.md.`,
		Example: `  holdfast frontend run --listen 127.0.0.1:8080 --secret-file /etc/holdfast/secret --payments sandbox --payments-key-file sk \
      --payments-webhook-file whsec --publishable-key pk_test_1 --endpoints 127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.monitoring.open(cmd, a.Err, "frontend", f.Name); err != nil {
				return err
			}
			defer f.monitoring.close()
			f.Logger, f.Tracer, a.tracer = f.monitoring.log, f.monitoring.tracer, f.monitoring.tracer
			return a.runFrontend(cmd, &f)
		},
	}
	host, _ := os.Hostname() // without a host name --name is required
	flags := c.Flags()
	flags.StringVar(&f.Name, "name", host, "name of the frontend, unique in the cluster")
	flags.StringVar(&f.listen, "listen", "127.0.0.1:8080", "address to listen on; without --tls-cert use loopback or a proxy that encrypts")
	flags.StringVar(&f.PublicURL, "public-url", "", "URL by which browsers reach the site, such as https://tickets.example.org")
	flags.StringVar(&f.secretFile, "secret-file", "", "file with the secrets that all frontends share, one a line, the newest last; without it they come from "+frontend.SecretEnv)
	flags.StringVar(&f.masterFile, "master-keys-file", "", "file with the keys that encrypt names and addresses; default: the secrets of --secret-file")
	flags.StringSliceVar(&f.trustedProxies, "trusted-proxies", nil, "networks of proxies whose X-Forwarded-For is trusted, such as 10.0.0.0/8")
	flags.StringSliceVar(&f.Origins, "origins", nil, "sites that may use the API from a browser and show the pages in a frame")
	flags.StringSliceVar(&f.ReturnTo, "return-to", nil, "sites to which visitors may be redirected")
	flags.StringVar(&f.tlsCert, "tls-cert", "", "certificate file")
	flags.StringVar(&f.tlsKey, "tls-key", "", "its key")
	f.provider.add(c)
	f.provider.addMethods(c)
	flags.StringVar(&f.publishableKey, "publishable-key", "", "the provider's publishable key, which browsers use")
	flags.StringSliceVar(&f.settlement, "settlement", nil, "run without the provider's secret key and delegate payments to these frontends, such as https://settle-1.internal:8443")
	flags.StringVar(&f.mailMode, "mail", "", "how to send mails: smtp (needs --mail-config), log (only a log message) or none; default: smtp with --mail-config, else none")
	flags.StringVar(&f.mailConfig, "mail-config", "", "file with the mail server")
	flags.StringVar(&f.notifyConfig, "notify-config", "", "file with the organizers' webhooks that are notified of orders")
	flags.StringVar(&f.settings, "settings", "", "file with sign-in, shops, captcha, codes, limits and theme")
	flags.DurationVar(&f.reconcileEvery, "reconcile-every", settle.ReconcileEveryDefault, "how often payments are compared with the provider's; negative: never")
	flags.DurationVar(&f.drain, "drain", 20*time.Second, "how long requests in progress may take when the frontend stops")
	f.monitoring.addFlags(c)
	flags.Float64Var(&f.monitoring.traceRatio, "trace-ratio", 0.01, "share of requests that are traced, with --otlp-endpoint")
	return c
}

func (a *app) runFrontend(cmd *cobra.Command, f *frontendFlags) (err error) {
	if err := f.readFiles(cmd); err != nil {
		return err
	}
	// The reserve is for the connections to the cluster, the payment provider and the mail server.
	need := resources.Need{Files: 768, MemoryBytes: 128 << 20, Conns: f.Limits.ConnsMax, ConnsDefault: frontend.ConnsMaxDefault, ConnBytes: 32 << 10}
	if f.Limits.ConnsMax, err = f.monitoring.limits.Fit(need, f.Logger); err != nil {
		return err
	}
	c, err := a.connect()
	if err != nil {
		return err
	}
	f.Client, f.endpoints = c, a.endpoints
	if f.Identity, err = a.openIdentity(f.Logger); err != nil {
		return err
	}
	stop, err := f.openPayments(cmd, c)
	if err != nil {
		return err
	}
	defer stop()
	if f.Listener, err = net.Listen("tcp", f.listen); err != nil {
		return fmt.Errorf("cannot listen for browsers: %w", err)
	}
	s, err := frontend.New(f.Config)
	if err != nil {
		return errors.Join(err, f.Listener.Close())
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if err := s.Open(cmd.Context()); err != nil {
		return err
	}
	if err := f.monitoring.serve(admin.Config{Identity: f.Identity, Metrics: s.Metrics(), Ready: s.Ready}); err != nil {
		return err
	}
	select {
	case err := <-s.Failed():
		return err
	case <-cmd.Context().Done():
	}
	f.Logger.Info("stopping")
	ctx, cancel := context.WithTimeout(context.WithoutCancel(cmd.Context()), f.drain)
	defer cancel()
	if err := s.Drain(ctx); err != nil && !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	return nil
}

// readFiles reads the files that the flags name: secrets, certificates and settings.
func (f *frontendFlags) readFiles(cmd *cobra.Command) (err error) {
	if f.secretFile == "" && os.Getenv(frontend.SecretEnv) == "" {
		return console.Usage(cmd, "--secret-file or %s is required; create the secret with: openssl rand -hex 32 > FILE; chmod 600 FILE", frontend.SecretEnv)
	}
	if f.Secret, err = frontend.ReadSecrets(f.secretFile, f.Logger); err != nil {
		return err
	}
	for _, text := range f.trustedProxies {
		p, err := netip.ParsePrefix(text)
		if err != nil {
			return console.Usage(cmd, "--trusted-proxies: %q is not a network like 10.0.0.0/8", text)
		}
		f.TrustedProxies = append(f.TrustedProxies, p.Masked())
	}
	if err := f.encrypt(cmd); err != nil {
		return err
	}
	if f.settings != "" {
		return f.Config.ReadSettings(f.settings)
	}
	return nil
}

// encrypt sets up TLS with the certificate of the flags, and reads its files again when they change. Without a
// certificate, the frontend must listen on loopback or have trusted proxies.
func (f *frontendFlags) encrypt(cmd *cobra.Command) error {
	if (f.tlsCert == "") != (f.tlsKey == "") {
		return console.Usage(cmd, "--tls-cert and --tls-key must be given together")
	}
	scheme := "http"
	if f.tlsCert != "" {
		pair, err := reload.New(f.Logger, func(*tls.Certificate) (*tls.Certificate, error) {
			pair, err := tls.LoadX509KeyPair(f.tlsCert, f.tlsKey)
			return &pair, err
		}, f.tlsCert, f.tlsKey)
		if err != nil {
			return console.Usage(cmd, "--tls-cert: %v", err)
		}
		scheme = "https"
		f.TLS = &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return pair.Get(), nil },
			MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}}
	}
	if f.TLS == nil && !isLocal(f.listen) && len(f.TrustedProxies) == 0 {
		return console.Usage(cmd, "--listen %s: others could read cookies, names and tickets on their way; give --tls-cert and --tls-key, "+
			"or --trusted-proxies if a proxy encrypts", f.listen)
	}
	if f.PublicURL == "" {
		f.PublicURL = scheme + "://" + f.listen
	}
	if u, err := url.Parse(f.PublicURL); err == nil && u.Scheme == "http" && !isLocal(u.Host) {
		f.Logger.Warn("browsers reach the site without TLS: others can read cookies, names and tickets on their way", "public-url", f.PublicURL)
	}
	return nil
}

// isLocal reports whether only this machine can reach an address, with or without a port.
func isLocal(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = strings.Trim(address, "[]")
	}
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}
