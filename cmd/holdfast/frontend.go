package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/adminserver"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/payments"
	"github.com/holdfast-db/holdfast/cmd/internal/resources"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/office/eventcheck"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/settlement"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
	"github.com/holdfast-db/holdfast/internal/process/reload"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/frontend"
	"github.com/holdfast-db/holdfast/internal/web/person"
)

func (a *app) frontendCommand() *cobra.Command {
	c := &cobra.Command{Use: "frontend", Short: "Run a frontend: waiting room and ticket shop"}
	c.AddCommand(a.frontendRun(&frontendFlags{}))
	return c
}

// frontendFlags exposes frontend.Config as flags. Secrets come from files.
type frontendFlags struct {
	frontend.Config
	provider       payments.ProviderFlags
	openedProvider payment.Provider // set by openPayments

	endpoints      []string // addresses of the cluster's nodes
	listen         string
	secretFile     string
	masterKeysFile string // file with the keys that protect buyers' personal data
	trustedProxies []string
	tlsCert        string
	tlsKey         string
	publishableKey string
	mailMode       string
	settlementURLs []string
	mailConfig     string
	notifyConfig   string
	sections       sections // of the settings file
	reconcileEvery time.Duration
	drainDelay     time.Duration
	drainTimeout   time.Duration
	monitoring     monitoring

	// "serve" sets these.
	plainHTTP bool                         // allows HTTP beyond loopback, for a rehearsal
	opened    func(*frontend.Server) error // called when the frontend serves
}

// paymentsNone is the --payments value of a frontend that sells only free events.
const paymentsNone = "none"

func (a *app) frontendRun(f *frontendFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "run --listen ADDRESS --secret-file FILE --payments stripe|sandbox|none",
		Short: "Run a frontend until SIGTERM or SIGINT",
		Long: `Run a frontend until SIGTERM or SIGINT. A frontend has no state: run any number of them with the same secret file, and
restart them at any time. When it stops, /readyz fails first, so that load balancers send no new requests, and requests in
progress are finished.

Create the secret once and copy it to all frontends: openssl rand -hex 32 > FILE; chmod 600 FILE. To replace it, add a new one as
the last line and keep the others. Changed secrets and certificates are used without a restart; see docs/operating/frontend.md.
The file of --settings takes every flag, and also configures mail, sign-in, limits and theme; see docs/reference/settings.md.`,
		Example: `  holdfast frontend run --listen 127.0.0.1:8080 --secret-file /etc/holdfast/secret --payments sandbox --payments-key-file sk \
      --payments-webhook-file whsec --publishable-key pk_test_1 --endpoints 127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if _, err := a.loadSettings(cmd, &f.sections, nil); err != nil {
				return err
			}
			if err := f.monitoring.open(cmd, a.Err, "frontend", f.Name); err != nil {
				return err
			}
			defer f.monitoring.close()
			f.Logger, f.Tracer, a.Tracer = f.monitoring.log, f.monitoring.tracer, f.monitoring.tracer
			return a.runFrontend(cmd, f)
		},
	}
	host, _ := os.Hostname() // on error the default is empty, so the user must pass --name
	flags := c.Flags()
	flags.StringVar(&f.Name, "name", host, "name of the frontend, unique in the cluster")
	flags.StringVar(
		&f.listen,
		"listen",
		"127.0.0.1:8080",
		"address to listen on; without --tls-cert use loopback or a proxy that encrypts",
	)
	flags.StringVar(
		&f.PublicURL,
		"public-url",
		"",
		"URL by which browsers reach the site, such as https://tickets.example.org",
	)
	flags.StringVar(
		&f.secretFile,
		"secret-file",
		"",
		"file with the secrets that all frontends share, one a line, the newest last; without it they come from "+clustersecret.Env,
	)
	flags.StringVar(
		&f.masterKeysFile,
		"master-keys-file",
		"",
		"file with the keys that encrypt names and addresses; default: the secrets of --secret-file",
	)
	flags.StringSliceVar(
		&f.trustedProxies,
		"trusted-proxies",
		nil,
		"networks of proxies whose X-Forwarded-For is trusted, such as 10.0.0.0/8",
	)
	flags.StringSliceVar(
		&f.Origins,
		"origins",
		nil,
		"sites that may use the API from a browser and show the pages in a frame",
	)
	flags.StringSliceVar(&f.ReturnTo, "return-to", nil, "sites to which visitors may be redirected")
	flags.StringVar(&f.tlsCert, "tls-cert", "", "certificate file")
	flags.StringVar(&f.tlsKey, "tls-key", "", "its key")
	f.provider.Add(c)
	f.provider.AddMethods(c)
	flags.StringVar(&f.publishableKey, "publishable-key", "", "the provider's publishable key, which browsers use")
	flags.StringSliceVar(
		&f.settlementURLs,
		"settlement",
		nil,
		"run without the provider's secret key and the ticket key, and delegate to these frontends, such as https://settle-1.internal:8443",
	)
	flags.StringVar(
		&f.mailMode,
		"mail",
		"",
		"how to send mails: smtp, log (only a log message) or none; default: smtp if a mail server is set, else none",
	)
	flags.StringVar(
		&f.mailConfig,
		"mail-config",
		"",
		"file with the mail server, instead of the section smtp of the settings",
	)
	flags.StringVar(
		&f.notifyConfig,
		"notify-config",
		"",
		"file with the organizers' webhooks, instead of the section notify of the settings",
	)
	addSettingsFlag(c)
	flags.DurationVar(
		&f.reconcileEvery,
		"reconcile-every",
		settlement.ReconcileEveryDefault,
		"how often payments are compared with the provider's; negative: never",
	)
	flags.DurationVar(
		&f.drainTimeout,
		"drain",
		20*time.Second,
		"how long requests in progress may take when the frontend stops",
	)
	flags.DurationVar(&f.drainDelay, "drain-delay", 5*time.Second,
		"how long /readyz fails before the port closes, if a load balancer checks it")
	f.monitoring.addFlags(c)
	flags.Float64Var(
		&f.monitoring.traceRatio,
		"trace-ratio",
		0.01,
		"share of requests that are traced, with --otlp-endpoint",
	)
	return c
}

func (a *app) runFrontend(cmd *cobra.Command, f *frontendFlags) (err error) {
	if err := f.readFiles(cmd); err != nil {
		return err
	}
	// Limit incoming connections to what this machine's file descriptors and memory allow. The Files and MemoryBytes
	// fields are what the frontend needs apart from those connections, for example to connect to the cluster and the
	// payment provider.
	need := resources.Need{
		Files:        768,
		MemoryBytes:  128 << 20,
		Conns:        f.Limits.ConnsMax,
		ConnsDefault: frontend.ConnsMaxDefault,
		ConnBytes:    32 << 10,
	}
	if f.Limits.ConnsMax, err = f.monitoring.limits.Fit(need, f.Logger); err != nil {
		return err
	}
	c, err := a.Connect(client.WithBatchDelay(frontend.BatchDelayMax))
	if err != nil {
		return err
	}
	f.Client, f.endpoints, f.CPUBusy = c, a.Endpoints, new(resources.CPUMeter).Busy
	if f.Identity, err = a.OpenIdentity(f.Logger); err != nil {
		return err
	}
	stop, err := f.openPayments(cmd, c)
	if err != nil {
		return err
	}
	defer stop()
	if err := f.openListener(); err != nil {
		return err
	}
	s, err := frontend.New(f.Config)
	if err != nil {
		return errors.Join(err, f.Listener.Close())
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if err := s.Open(cmd.Context()); err != nil {
		return err
	}
	if err := f.monitoring.serve(
		adminserver.Config{Identity: f.Identity, Metrics: s.Metrics(), Ready: s.Ready},
	); err != nil {
		return err
	}
	if f.opened != nil {
		if err := f.opened(s); err != nil {
			return err
		}
	}
	select {
	case err := <-s.Failed():
		return err
	case <-cmd.Context().Done():
	}
	f.Logger.Info("stopping")
	s.AnnounceStop(f.drainDelay)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(cmd.Context()), f.drainTimeout)
	defer cancel()
	if err := s.Drain(ctx); err != nil && !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	return nil
}

// openListener listens for browsers, unless the frontend does already.
func (f *frontendFlags) openListener() (err error) {
	if f.Listener == nil {
		if f.Listener, err = net.Listen("tcp", f.listen); err != nil {
			return fmt.Errorf("cannot listen for browsers: %w", err)
		}
	}
	return nil
}

// readFiles reads the files that the flags name: secrets, certificates and settings.
func (f *frontendFlags) readFiles(cmd *cobra.Command) (err error) {
	if f.secretFile == "" && os.Getenv(clustersecret.Env) == "" {
		return console.Usage(
			cmd,
			"--secret-file or %s is required; create the secret with: openssl rand -hex 32 > FILE; chmod 600 FILE",
			clustersecret.Env,
		)
	}
	if f.Secret, err = clustersecret.Read(f.secretFile, f.Logger); err != nil {
		return err
	}
	for _, text := range f.trustedProxies {
		p, err := netip.ParsePrefix(text)
		if err != nil {
			return console.Usage(cmd, "--trusted-proxies: %q is not a network like 10.0.0.0/8", text)
		}
		f.TrustedProxies = append(f.TrustedProxies, p.Masked())
	}
	if err := f.setUpTLS(cmd); err != nil {
		return err
	}
	if err := f.readSectionFiles(); err != nil {
		return err
	}
	if f.sections.Notify != nil {
		f.Webhooks = *f.sections.Notify
	}
	return f.ApplySettings(&f.sections.Settings)
}

// readSectionFiles replaces the sections of the settings for which a flag names a file.
func (f *frontendFlags) readSectionFiles() error {
	if f.mailConfig != "" {
		smtp, err := mail.ReadConfig(f.mailConfig)
		if err != nil {
			return err
		}
		f.sections.SMTP = &smtp
	}
	if f.notifyConfig != "" {
		hooks, err := webhook.ReadConfig(f.notifyConfig)
		if err != nil {
			return err
		}
		f.sections.Notify = &hooks
	}
	return nil
}

// setUpTLS sets up TLS with the certificate given by the flags, and reloads its files when they change. Without a
// certificate, the frontend must listen on loopback or have trusted proxies.
func (f *frontendFlags) setUpTLS(cmd *cobra.Command) error {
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
		scheme, f.monitoring.publicCertificate = "https", pair.Get
		f.TLS = &tls.Config{
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return pair.Get(), nil },
			MinVersion:     tls.VersionTLS12,
			NextProtos:     []string{"h2", "http/1.1"},
		}
	}
	if f.TLS == nil && !isLocal(f.listen) && len(f.TrustedProxies) == 0 && !f.plainHTTP {
		return console.Usage(
			cmd,
			"--listen %s: others could read cookies, names and tickets on their way; give --tls-cert and --tls-key, "+
				"or --trusted-proxies if a proxy encrypts",
			f.listen,
		)
	}
	f.PublicURL = cmp.Or(strings.TrimSuffix(f.PublicURL, "/"), scheme+"://"+f.listen)
	if !frontend.IsOrigin(f.PublicURL) { // checked here too, because the worker mails links before the server exists
		return console.Usage(cmd, "--public-url is a host name without a path, such as https://tickets.example.org")
	}
	if u, err := url.Parse(f.PublicURL); err == nil && u.Scheme == "http" && !isLocal(u.Host) {
		f.Logger.Warn(
			"browsers reach the site without TLS: others can read cookies, names and tickets on their way",
			"public-url",
			f.PublicURL,
		)
	}
	return nil
}

// isLocal reports whether only this machine can reach an address, with or without a port.
func isLocal(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = strings.Trim(address, "[]")
	}
	return loopback.Is(host)
}

// The functions below start a frontend's background work: settling payments, sending emails and notifications, and
// erasing the personal data of visitors who did not buy.

// openPayments connects to the payment provider and starts the background worker for captures and refunds. The returned
// function stops the worker.
func (f *frontendFlags) openPayments(cmd *cobra.Command, c *client.Client) (stop func(), err error) {
	masterKeys := f.Secret.Set
	if f.masterKeysFile != "" {
		if masterKeys, err = secretfile.Open(f.masterKeysFile, "", "master-keys-file", f.Logger); err != nil {
			return nil, err
		}
	}
	f.Persons = person.NewVault(person.NewMasterKeys(masterKeys), person.StoreOf(c))
	sender, err := f.openMailSender(cmd)
	if err != nil {
		return nil, err
	}
	if len(f.settlementURLs) > 0 {
		return func() {}, f.useSettlementFrontends(cmd)
	}
	// Without payments, the worker is needed only to send mail and webhooks.
	if f.provider.Name == paymentsNone {
		if f.Mail == nil && f.sections.Notify == nil {
			return func() {}, nil
		}
		return f.startWorker(cmd, c, nil, sender)
	}
	if err := f.provider.ParseMethods(cmd); err != nil {
		return nil, err
	}
	p, err := f.openProvider(cmd, f.Logger)
	if err != nil {
		return nil, err
	}
	f.openedProvider = p
	return f.startWorker(cmd, c, p, sender)
}

// paymentAccount asks the provider for the shop's account. It returns "" if this frontend has no provider.
func (f *frontendFlags) paymentAccount(ctx context.Context) (string, error) {
	if f.openedProvider == nil {
		return "", nil
	}
	return f.openedProvider.Account(ctx)
}

// openProvider reads the keys of the payment provider, and checks that they fit together. It sends no request.
func (f *frontendFlags) openProvider(cmd *cobra.Command, log *slog.Logger) (payment.Provider, error) {
	p, err := f.provider.Open(cmd, true, log)
	if err != nil {
		return nil, err
	}
	if keys, ok := p.(interface{ CheckPublishable(key string) error }); ok && f.publishableKey != "" {
		if err := keys.CheckPublishable(f.publishableKey); err != nil {
			return nil, console.Usage(cmd, "--publishable-key: %v", err)
		}
	}
	return p, nil
}

// startWorker starts the worker that settles payments and sends mail. The provider p is nil if this frontend handles no
// payments; the worker then only sends mail and webhooks.
func (f *frontendFlags) startWorker(
	cmd *cobra.Command,
	c *client.Client,
	p payment.Provider,
	sender mail.Sender,
) (stop func(), err error) {
	handlers, closeHandlers, err := f.effectHandlers(cmd.Context(), c, sender)
	if err != nil {
		return nil, err
	}
	worker, err := settlement.New(
		cmd.Context(),
		settlement.Config{
			Client:         c,
			Provider:       p,
			Name:           f.Name,
			RateLimits:     f.provider.Limits(p),
			Handlers:       handlers,
			Logger:         f.Logger,
			ReconcileEvery: f.reconcileEvery,
		},
	)
	if err != nil {
		closeHandlers()
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(cmd.Context()))
	var running sync.WaitGroup
	running.Go(func() {
		if err := worker.Run(ctx); err != nil && ctx.Err() == nil {
			f.Logger.Error("the settlement worker has ended", "err", err)
		}
	})
	sweeper := person.Sweeper{Client: c, Logger: f.Logger}
	running.Go(func() { sweeper.Run(ctx) })
	if p != nil {
		f.Payments = checkout.NewDirectPayments(c, p, worker, f.browserSettings())
	}
	watcher := eventcheck.Watcher{Client: c, Endpoints: f.endpoints, Sender: sender, Logger: f.Logger,
		Brands: brand.NewCache(c, f.Theme), PublicURL: f.PublicURL}
	running.Go(func() { watcher.Run(ctx) })
	return func() { cancel(); running.Wait(); worker.Close(); closeHandlers() }, nil
}

// useSettlementFrontends makes this frontend forward payment requests to other frontends, so that it does not need the
// payment provider's secret key itself.
func (f *frontendFlags) useSettlementFrontends(cmd *cobra.Command) error {
	if err := f.provider.CheckNoSecretKey(cmd); err != nil {
		return err
	}
	if err := f.provider.ParseMethods(cmd); err != nil {
		return err
	}
	public := f.browserSettings()
	public.TestMode = checkout.IsTestKey(f.publishableKey)
	settlementClient, err := checkout.NewForwardedPayments(f.Secret.SettlementKeys, f.settlementURLs, public)
	if err != nil {
		return console.Usage(cmd, "--settlement: %v", err)
	}
	if f.Settlement = settlementClient; f.provider.Name != paymentsNone {
		f.Payments = settlementClient
	}
	return nil
}

// openMailSender returns the mail sender that the flags select. It sets f.Mail, which sends sign-in codes and order
// links, only if people can read the mails: with SMTP, or in the mailbox of test mode.
func (f *frontendFlags) openMailSender(cmd *cobra.Command) (mail.Sender, error) {
	if f.Mailbox != nil {
		f.Mail = f.Mailbox
		return f.Mailbox, nil
	}
	mode := mail.ModeNone
	if f.sections.SMTP != nil {
		mode = mail.ModeSMTP
	}
	mode = cmp.Or(f.mailMode, mode)
	if mode == mail.ModeSMTP && f.sections.SMTP == nil {
		return nil, console.Usage(
			cmd,
			"--mail %s needs the section smtp of the settings, or --mail-config",
			mail.ModeSMTP,
		)
	}
	sender, err := mail.Open(mode, f.sections.SMTP, f.Logger)
	switch {
	case errors.Is(err, holdfast.Invalid) && mode != mail.ModeSMTP:
		return nil, console.Usage(
			cmd,
			"--mail is %s, %s or %s, not %q",
			mail.ModeSMTP,
			mail.ModeLog,
			mail.ModeNone,
			mode,
		)
	case err != nil:
		return nil, err
	case mode == mail.ModeSMTP:
		f.Mail = sender
	case f.provider.Name != paymentsNone || f.sections.Notify != nil:
		f.Logger.Warn(
			"no mails are sent: receipts are marked as done without a mail, also for orders of the other frontends",
			"mail",
			mode,
		)
	}
	return sender, nil
}

// effectHandlers returns the handlers of two background tasks: emailing receipts and sending webhooks to organizers. If
// no mail server or webhook is configured, the handler just marks each task as done, so that tasks do not pile up.
func (f *frontendFlags) effectHandlers(
	ctx context.Context,
	c *client.Client,
	sender mail.Sender,
) (_ map[holdfast.EffectKind]settlement.EffectHandler, closeAll func(), err error) {
	signer, err := f.Secret.TicketSigner(ctx, c)
	if err != nil {
		return nil, nil, err
	}
	f.Printer = &ticket.Printer{Log: f.Logger}
	orders := ordersummary.NewOrderReader(c)
	receipts, err := mail.NewReceipts(
		mail.ReceiptsConfig{
			Orders:       orders,
			PersonalData: person.StoreOf(c),
			Vault:        f.Persons,
			Sender:       sender,
			Signer:       signer,
			Printer:      f.Printer,
			Brands:       brand.NewCache(c, f.Theme),
			Locale:       f.Locale,
			Logger:       f.Logger,
			OrderLink: func(event holdfast.EventID, order holdfast.OrderID, ticketVersion uint16) string {
				return f.PublicURL + f.Secret.OrderPath(event, order, ticketVersion)
			},
			FriendLinks: f.Secret,
			PublicURL:   f.PublicURL,
			OfferLink: func(event holdfast.EventRef, offer holdfast.HoldID) string {
				return f.PublicURL + f.Secret.OfferPath(event, offer)
			},
		},
	)
	if err != nil {
		return nil, nil, err
	}
	hooks, err := webhook.New(
		webhook.Options{
			Config:       f.Webhooks,
			Client:       c,
			Orders:       orders,
			PersonalData: person.StoreOf(c),
			Vault:        f.Persons,
			Logger:       f.Logger,
		},
	)
	if err != nil {
		return nil, nil, err
	}
	return map[holdfast.EffectKind]settlement.EffectHandler{
		holdfast.EffectReceipt: receipts.Handle,
		holdfast.EffectNotify:  hooks.Handle,
	}, hooks.Close, nil
}

// browserSettings returns the payment provider's settings that are sent to browsers, such as the publishable key.
func (f *frontendFlags) browserSettings() checkout.ProviderInfo {
	public := checkout.ProviderInfo{
		Name:           f.provider.Name,
		PublishableKey: f.publishableKey,
		Methods:        f.provider.Methods,
	}
	if f.provider.Name == payments.ProviderSandbox {
		public.SandboxURL = strings.TrimSuffix(cmp.Or(f.provider.SandboxURL, payments.SandboxURLDefault), "/")
		if f.Sandbox != nil {
			public.SandboxURL = "" // browsers find it on this site, by whichever name they reach that
		}
		for _, m := range sandbox.Methods() {
			if f.Sandbox != nil && m.Type == "card" && !slices.Contains(rehearsalCards, m.ID) {
				continue
			}
			if m.Type == "card" || slices.Contains(f.provider.Methods, m.Type) {
				public.TestCards = append(
					public.TestCards,
					checkout.TestCard{ID: m.ID, Number: m.Number, Text: m.Description},
				)
			}
		}
	}
	return public
}
