package frontend

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/mac"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// This file starts and stops a frontend.

// New creates a frontend. It does not contact the cluster or accept requests until Open is called.
func New(cfg Config) (*Server, error) {
	cfg = cfg.withDefaults()
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	external := newExternalServices(int64(cfg.Limits.InFlightMax))
	if cfg.Payments != nil {
		bounded := checkout.LimitConcurrency(cfg.Payments, external.callsMax)
		cfg.Payments, external.payments, external.webhooks = bounded, bounded.Buyers, bounded.Webhooks
	}
	s := &Server{
		external:    external,
		cfg:         cfg,
		log:         cfg.Logger,
		now:         cfg.Now,
		brands:      brand.NewCache(cfg.Client, cfg.Theme),
		mailQueue:   make(chan email, mailQueueMax),
		serveResult: make(chan error, 1),
		checkout:    checkout.Service{Client: cfg.Client, Payments: cfg.Payments, Vault: cfg.Persons, Now: cfg.Now},
	}
	var err error
	if s.pages, err = page.New(
		page.Config{Theme: cfg.Theme, Locale: cfg.Locale, StaticSuffix: cfg.StaticSuffix, TestMode: cfg.inTestMode()},
	); err != nil {
		return nil, err
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.discoveryLock, s.orderSearches = make(chan struct{}, 1), make(chan orderSearch, orderSearchesMax)
	s.staff = s.newStaff()
	s.operations = s.newOperations()
	s.dashboard = s.newDashboard()
	s.events = eventcache.New(
		s.ctx,
		&s.wg,
		eventcache.Config{
			Client:        cfg.Client,
			Now:           s.now,
			LeaderTimeout: cfg.LeaderTimeout,
			EventsMax:     cfg.eventsMax,
			Prepare:       s.prepareEvent,
		},
	)
	s.beaconFetcher = queue.BeaconFetcher{
		Relays:       cfg.DrandRelays,
		Fetch:        cfg.FetchRound,
		Client:       cfg.Client,
		ListEvents:   s.events.List,
		Log:          s.log,
		PollInterval: cfg.beaconInterval,
	}
	s.initLimiters()
	s.metrics = newMetrics(s)
	// A proxy that ends TLS may go on by HTTP/2 without TLS (h2c).
	var protocols http.Protocols
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	s.http = &http.Server{
		Protocols:         &protocols,
		Handler:           s.handler(),
		TLSConfig:         cfg.TLS,
		ReadHeaderTimeout: readHeaderTimeout,
		ReadTimeout:       cfg.readTimeout,
		WriteTimeout:      writeTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    headerBytesMax,
		ErrorLog:          slog.NewLogLogger(s.log.Handler(), slog.LevelDebug),
	}
	return s, nil
}

// initLimiters creates the rate limiters and the other objects that enforce the configured limits.
func (s *Server) initLimiters() {
	l, share := s.cfg.Limits, float64(s.cfg.Limits.Frontends)
	networks := func(perSecond float64, burst int) *overload.NetworkBuckets {
		return overload.NewNetworkBuckets(perSecond/share, max(burst/l.Frontends, 1))
	}
	s.perAddress = networks(l.AddressPerSecond, l.AddressBurst)
	s.joinsPerAddress = networks(l.AddressJoinsPerMinute/60, int(l.AddressJoinsPerMinute))
	s.wrongCodes = networks(wrongCodesPerHour/3600.0, wrongCodesPerHour)
	s.wrongKeys = networks(wrongKeysPerMinute/60.0, wrongKeysPerMinute)
	s.delayedJoins = networks(delayedJoinsPerMinute/60.0, delayedJoinsPerMinute)
	s.waitlistJoins = networks(waitlistJoinsPerMinute/60.0, waitlistJoinsPerMinute)
	s.unusedLinks = networks(unusedLinksPerHour/3600.0, unusedLinksPerHour)
	s.holds = overload.NewHoldLimiter(
		l.AddressFailedPaymentsPerHour/3600/share,
		max(int(l.AddressFailedPaymentsPerHour/share), 1),
	)
	s.perBuyer = overload.NewBuckets[holdfast.BuyerID](l.SessionPerSecond, l.SessionBurst)
	s.perStaff = overload.NewBuckets[[2]string](staffPerSecond, staffBurst)
	s.recentCredits = overload.NewBuckets[[16]byte](1/creditInterval.Seconds(), 1)
	s.invitations = overload.NewBuckets[string](invitationsPerHour/3600.0, invitationsPerHour)
	s.perMailbox = overload.NewBuckets[mailKey](1/mailInterval.Seconds(), 3)
	s.linksPerNetwork = overload.NewBuckets[mailKey](3/mailInterval.Seconds(), linksPerNetworkBurst)
	s.allJoins = overload.NewBuckets[struct{}](float64(l.JoinsPerSecond), l.JoinsPerSecond)
	s.gate.Capacity = int64(l.InFlightMax)
	s.listener = &overload.Listener{
		Listener:       s.cfg.Listener,
		ConnsMax:       int64(l.ConnsMax),
		Plaintext:      s.cfg.TLS == nil,
		IsTrustedProxy: s.trusted,
	}
}

// prepareEvent initializes the fields of a newly cached event that are needed for joining its queue.
func (s *Server) prepareEvent(e *eventcache.Event) {
	e.Joins = queue.NewJoinBatcher(s.ctx, &s.wg, s.cfg.Client, e.Ref)
	e.Challenger = s.challenger(e.Ref.ID)
}

func (s *Server) challenger(event holdfast.EventID) queue.Challenger {
	return queue.Challenger{
		Event:   event,
		MACKeys: func() mac.Keys { return s.cfg.Secret.keys(forChallenges, event) },
		Captcha: s.cfg.Captcha,
	}
}

// Open stores this frontend's public key in the cluster, so that others can verify the queue tokens that it signs. It
// then starts serving HTTP in the background.
func (s *Server) Open(ctx context.Context) error {
	var err error
	if s.cfg.Settlement == nil {
		if s.ticketSigner, err = s.cfg.Secret.TicketSigner(ctx, s.cfg.Client); err != nil {
			return err
		}
	}
	if s.signingKeys, err = queue.NewSigningKeys(ctx, s.cfg.Client, s.cfg.Name, s.log, s.now); err != nil {
		return err
	}
	s.wg.Go(func() { s.signingKeys.Run(s.ctx) })
	s.wg.Go(func() { s.beaconFetcher.Run(s.ctx) })
	s.wg.Go(s.events.EvictIdle)
	paymentsPerSecond := func() float64 {
		if s.cfg.Payments == nil {
			return 0
		}
		return s.cfg.Payments.ProviderInfo().PaymentsPerSecond
	}
	s.wg.Go(func() { s.events.ReportLatencies(s.cfg.Name, paymentsPerSecond, s.cfg.CPUBusy, s.gate.Observe) })
	s.wg.Go(s.runOrderSearches)
	s.wg.Go(s.watchOverduePayments)
	for range mailSenders {
		s.wg.Go(s.sendMails)
	}
	s.wg.Go(func() {
		var err error
		if s.cfg.TLS != nil {
			err = s.http.ServeTLS(s.listener, "", "")
		} else {
			err = s.http.Serve(s.listener)
		}
		if errors.Is(err, http.ErrServerClosed) {
			err = nil
		}
		s.serveResult <- err
	})
	s.log.Info(
		"ready",
		"name",
		s.cfg.Name,
		"address",
		s.cfg.Listener.Addr().String(),
		"key",
		s.signingKeys.Signer().ID.String(),
	)
	return nil
}

// Handler returns the handler of all requests, for callers in the same process. Use it only after Open.
func (s *Server) Handler() http.Handler { return s.http.Handler }

// Failed returns a channel that receives the error that stopped the server, or nil after Drain or Close. Only one value
// is sent.
func (s *Server) Failed() <-chan error { return s.serveResult }

// Drain shuts the server down gracefully; call AnnounceStop first. It refuses new connections, and closes event streams
// so that browsers reconnect to another frontend. It then waits until the running requests finish or ctx is cancelled.
func (s *Server) Drain(ctx context.Context) error {
	s.draining.Store(true)
	s.events.WakeStreams()
	return s.http.Shutdown(ctx)
}

// closeTimeout is how long Close waits for running handlers. They normally return at once, because their context is
// cancelled.
const closeTimeout = 10 * time.Second

// Close stops the server and waits for its goroutines. Visitors in the middle of joining a queue are told to retry.
func (s *Server) Close() error {
	s.draining.Store(true)
	s.cancel()
	err := s.http.Close()
	if e := s.listener.Close(); err == nil && e != nil && !errors.Is(e, net.ErrClosed) {
		err = e
	}
	if waitErr := s.handlers.close(closeTimeout); waitErr != nil {
		// Some handlers are still running and could add to s.wg, so it is not safe to wait on it.
		return errors.Join(err, waitErr)
	}
	s.wg.Wait()
	s.operations.Close()
	return err
}

// newExternalServices limits the concurrent calls to each outside service to an eighth of Limits.InFlightMax, so that
// one slow service cannot block all other requests.
func newExternalServices(inFlightMax int64) externalServices {
	e := externalServices{callsMax: max(inFlightMax/8, 1)}
	service := func(name string, timeout time.Duration, busy error) *overload.ServiceLimiter {
		return &overload.ServiceLimiter{Name: name, CallsMax: e.callsMax, Timeout: timeout, ErrBusy: busy}
	}
	e.signIn = service("sign_in", signInTimeout, errSignInUnavailable)
	e.captcha = service("captcha", queue.CaptchaTimeout, queue.ErrChallengeUnavailable)
	e.tickets = service("ticket_codes", 10*time.Second, errNoTicketCodes)
	e.mailer = service("mail", mailTimeout, errMailUnavailable)
	return e
}

// newStaff returns the staff sign-in service, or nil if this frontend does not support staff sign-in.
func (s *Server) newStaff() *staff.Service {
	if s.cfg.Identity != nil && s.cfg.Identity.Name().Role != identity.Settlement {
		return nil
	}
	cfg := staff.Config{Client: s.cfg.Client, Identity: s.cfg.Identity, Now: s.now,
		AddMAC:   s.cfg.Secret.addMAC,
		CheckMAC: func(purpose string, signed []byte) ([]byte, bool) { return s.cookieKeys().Cut(signed, purpose) },
	}
	if s.cfg.OIDC != nil {
		cfg.Provider = func() (*oauth2.Config, *oidc.IDTokenVerifier, error) {
			ctx, cancel := context.WithTimeout(s.ctx, signInTimeout)
			defer cancel()
			p, err := s.discoverOIDC(ctx)
			if err != nil {
				return nil, nil, err
			}
			withMail := p.oauth
			withMail.Scopes = []string{oidc.ScopeOpenID, "email"}
			return &withMail, p.verifier, nil
		}
	}
	if s.cfg.Mail != nil {
		cfg.Mail = func(ctx context.Context, to, code string) error {
			letter := s.letterOf(s.brands.OfShop(ctx), locale.English) // like the dashboard
			letter.Subject, letter.Code = "Your sign-in code", code
			letter.Paragraphs = []string{"Enter this code to sign in. It is valid for 15 minutes."}
			letter.Footnote = "If you did not ask for it, ignore this mail."
			return s.external.mailer.Do(
				ctx,
				func(ctx context.Context) error { return s.deliver(ctx, email{to, letter}) },
			)
		}
	}
	return staff.New(cfg)
}

// newDashboard returns the organizer dashboard, or nil if this frontend does not support staff sign-in.
func (s *Server) newDashboard() *dashboard.Dashboard {
	if s.staff == nil {
		return nil
	}
	return dashboard.New(dashboard.Config{
		As:           s.operations.As,
		Staff:        s.staff,
		Brands:       s.brands,
		Locale:       s.cfg.Locale,
		Log:          s.log,
		PublicURL:    s.cfg.PublicURL,
		Secure:       s.cfg.usesHTTPS(),
		Draining:     s.draining.Load,
		TestMode:     s.cfg.inTestMode(),
		OfferExample: s.cfg.Sandbox != nil,
		Preview:      s.previewEvent,
		Mailbox:      s.cfg.Mailbox,
		Setup:        s.cfg.Setup,
		LimitMails: func(r *http.Request, address string) error {
			return s.limitLinks(s.newRequest(nil, r), mailStaffSignIn, address)
		},
		Explain: func(err error) *apierror.Error {
			status, body := httpError(err)
			return &apierror.Error{Status: status, Code: body.Code, Message: body.Message, Field: body.Field}
		},
	})
}
