package serve

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/adminserver"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/crowd"
	"github.com/holdfast-db/holdfast/cmd/internal/payments"
	"github.com/holdfast-db/holdfast/cmd/internal/resources"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/reachability"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// frontendFlags exposes frontend.Config as flags. Secrets come from files.
type frontendFlags struct {
	frontend.Config
	provider payments.ProviderFlags

	endpoints           []string // addresses of the cluster's nodes
	listen              string
	secretFile          string
	masterKeysFile      string // file with the keys that protect buyers' personal data
	lostMasterKeys      []string
	masterKeys          *person.MasterKeys
	trustedProxies      []string
	tlsCert             string
	tlsKey              string
	emailMode           string
	paymentFrontendURLs []string
	emailConfig         string
	notifyConfig        string
	sections            sections // of the settings file
	reconcileEvery      time.Duration
	drainDelay          time.Duration
	drainTimeout        time.Duration
	monitoring          monitoring

	// "serve" sets these.
	plainHTTP    bool                         // allows HTTP beyond loopback: a trial behind a --public-url
	isURLChecked bool                         // it knows better than checkPublicURL whether the site is new
	opened       func(*frontend.Server) error // called when the frontend serves
}

// paymentsNone is the --payments value of a frontend that sells only free events.
const paymentsNone = "none"

func (a *app) frontendRun(f *frontendFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "run --listen ADDRESS --secret-file FILE --payments stripe|sandbox|none",
		Short: "Run a frontend until SIGTERM or SIGINT",
		Long: `Run a frontend until SIGTERM or SIGINT. Frontends are stateless: run any number of them with the same secret file, and
restart them at any time. When it stops, /readyz fails first, so that load balancers send no new requests, and requests in
progress are finished.

Create the secret once and copy it to all frontends: openssl rand -hex 32 > FILE; chmod 600 FILE. To replace it, add a new one as
the last line and keep the others. Changed secrets and certificates are used without a restart; see docs/operating/security.md.
The file of --settings takes every flag, and also configures email, sign-in, limits and theme; see docs/reference/settings.md.`,
		Example: `  holdfast frontend run --listen 127.0.0.1:8080 --secret-file /etc/holdfast/secret --payments sandbox --payments-key-file sk \
      --payments-webhook-file whsec --publishable-key pk_test_1 --endpoints 127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if _, err := a.loadSettings(cmd, &f.sections, nil); err != nil {
				return err
			}
			if err := f.monitoring.open(cmd, a.Err, a.build.Version, "frontend", f.Name); err != nil {
				return err
			}
			defer f.monitoring.close()
			f.Logger = f.monitoring.log
			f.Tracer = f.monitoring.tracer
			a.Tracer = f.monitoring.tracer
			return a.runFrontend(cmd, f)
		},
	}
	host, _ := os.Hostname() // on error the default is empty, so the user must pass --name
	flags := c.Flags()
	flags.StringVar(&f.Name, "name", host, "name of the frontend, unique in the cluster")
	flags.StringVar(&f.listen, "listen", "127.0.0.1:8080",
		"address to listen on; without --tls-cert use loopback or a TLS-terminating proxy")
	flags.StringVar(&f.PublicURL, "public-url", "",
		"URL by which browsers reach the site, such as https://tickets.example.org")
	flags.StringVar(&f.secretFile, "secret-file", "",
		"file with the secrets that all frontends share, one per line, the newest last; without it they come from "+clustersecret.Env)
	flags.StringVar(&f.masterKeysFile, "master-keys-file", "",
		"file with the keys that encrypt names and addresses; a new live site needs it; default: the secrets of --secret-file")
	flags.StringSliceVar(&f.lostMasterKeys, "lost-master-keys", nil,
		"ids of master keys that are lost for good; the frontend starts without them, and their data stays unreadable")
	flags.StringSliceVar(&f.trustedProxies, "trusted-proxies", nil,
		"networks of proxies whose X-Forwarded-For is trusted, such as 10.0.0.0/8")
	flags.StringSliceVar(&f.Origins, "origins", nil,
		"origins that may call the API (CORS) and embed the pages in an iframe")
	flags.StringSliceVar(&f.ReturnTo, "return-to", nil, "sites to which visitors may be redirected")
	flags.StringSliceVar(&f.DrandRelays, "drand-relays", queue.DefaultDrandRelays,
		"URLs that serve drand's public randomness for draws")
	flags.StringVar(&f.tlsCert, "tls-cert", "", "certificate file")
	flags.StringVar(&f.tlsKey, "tls-key", "", "private key file for --tls-cert")
	f.provider.Add(c)
	f.provider.AddMethods(c)
	flags.StringSliceVar(&f.paymentFrontendURLs, "payment-frontends", nil,
		"run without the provider's secret key and the ticket key, and delegate to these frontends, such as https://payment-1.internal:8443")
	flags.StringVar(&f.emailMode, "email", "",
		"how to send emails: smtp, or, for a site without email, log (only a log message) or none; default: smtp if an email server is set, else other frontends send them")
	flags.StringVar(&f.emailConfig, "email-config", "",
		"file with the email server, instead of the section smtp of the settings")
	flags.StringVar(&f.notifyConfig, "notify-config", "",
		"file with the organizers' webhooks, instead of the section notify of the settings")
	addSettingsFlag(c)
	flags.DurationVar(&f.reconcileEvery, "reconcile-every", paymentworker.ReconcileEveryDefault,
		"how often payments are reconciled with the provider; negative: never")
	flags.DurationVar(&f.drainTimeout, "drain", 20*time.Second,
		"grace period for in-flight requests at shutdown")
	flags.DurationVar(&f.drainDelay, "drain-delay", 5*time.Second,
		"how long /readyz fails before the port closes, if a load balancer checks it")
	f.monitoring.addFlags(c)
	flags.Float64Var(&f.monitoring.traceRatio, "trace-ratio", 0.01,
		"trace sampling ratio, with --otlp-endpoint")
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
	if f.TLS != nil {
		need.ConnBytes = 70 << 10 // with HTTP/2
	}
	if f.Limits.ConnsMax, err = f.monitoring.limits.Fit(need, f.Logger); err != nil {
		return err
	}
	c, err := a.Connect(client.WithBatchDelay(frontend.BatchDelayMax))
	if err != nil {
		return err
	}
	if err := f.checkPublicURL(cmd, c); err != nil {
		return err
	}
	f.Client = c
	f.Dependencies = dependency.NewMonitor(f.Logger)
	f.endpoints = a.Endpoints
	f.NewProbe = overload.NewProbe
	f.LoadGenerator = crowd.Generate
	f.SiteSells = reachability.AskSite(f.PublicURL)
	if f.Identity, err = a.OpenIdentity(f.Logger); err != nil {
		return err
	}
	if f.Identity != nil {
		defer followRemovals(cmd.Context(), c, f.Identity)()
	}
	defer watchFrontendClock(cmd.Context(), c, f.Dependencies)()
	keysRefused, stopWatching, err := f.watchDataSafety(cmd)
	if err != nil {
		return err
	}
	defer stopWatching()
	stop, err := f.openPayments(cmd, c)
	if err != nil {
		return err
	}
	defer stop()
	if err := f.openListener(); err != nil {
		return err
	}
	f.IsLive = !f.providerIsInTestMode()
	s, err := frontend.New(f.Config)
	if err != nil {
		return errors.Join(err, f.Listener.Close())
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if err := s.Open(cmd.Context()); err != nil {
		return err
	}
	if err := f.monitoring.serve(adminserver.Config{
		Identity:   f.Identity,
		Metrics:    s.Metrics(),
		Ready:      s.Ready,
		CheckHolds: s.CheckHolds,
	}); err != nil {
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
	case err := <-keysRefused:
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

// removalsEvery is how long a frontend may go on trusting a removed machine, and the sessions that it has signed. Nodes
// stop at once.
const removalsEvery = 5 * time.Second

// followRemovals keeps the identity's removed members current. stop ends that, and waits.
func followRemovals(ctx context.Context, c *client.Client, self *identity.Identity) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for pause := time.Duration(0); timing.Sleep(ctx, pause); pause = removalsEvery {
			if removals, err := conn.AskDirectory(ctx, c, query.Removals, query.None{}); err == nil {
				self.AddRemovals(removals)
			}
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// openListener listens for browsers, unless the frontend does already.
func (f *frontendFlags) openListener() (err error) {
	if f.Listener == nil {
		// TCP's keep-alive would cost four system calls for each connection, and the server's timeouts end dead ones sooner.
		listening := net.ListenConfig{KeepAlive: -1}
		if f.Listener, err = listening.Listen(context.Background(), "tcp", f.listen); err != nil {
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
	if f.emailConfig != "" {
		smtp, err := mail.ReadConfig(f.emailConfig)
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
