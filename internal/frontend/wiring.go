package frontend

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/office/officehttp"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/office/rehearsalhttp"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
	"github.com/holdfast-db/holdfast/internal/web/botcheck"
	"github.com/holdfast-db/holdfast/internal/web/budget"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/codecheck"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/shop"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// This file builds the parts of a frontend, and gives each what it needs.

// New creates a frontend. It does not contact the cluster or accept requests until Open is called.
func New(cfg Config) (*Server, error) {
	cfg = cfg.withDefaults()
	cfg.Dependencies = cmp.Or(cfg.Dependencies, dependency.NewMonitor(cfg.Logger))
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	pages, err := page.New(page.Config{
		Theme:        cfg.Theme,
		Locale:       cfg.Locale,
		StaticSuffix: cfg.StaticSuffix,
		TestMode:     cfg.inTestMode(),
	})
	if err != nil {
		return nil, err
	}
	s := &Server{cfg: cfg, pages: pages, registry: prometheus.NewRegistry(), serveResult: make(chan error, 1)}
	s.traits = cfg.accountKey
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.accounts = checkout.NewAccounts(checkout.AccountsConfig{Client: cfg.Client, Site: cfg.Payments, Own: cfg.OwnAccounts,
		CallsMax: cfg.Limits.callsMax(), Log: cfg.Logger})
	s.external = s.accounts.Limiters()
	s.budget = budget.New(budget.Config{MemoryBytes: int64(cfg.Limits.WorkMemoryMiB) << 20, Turns: cfg.Limits.WorkTurns})
	s.rehearsals = rehearsalhttp.New(rehearsalhttp.Config{
		Name:             cfg.Name,
		Client:           cfg.Client,
		Secret:           cfg.Secret,
		Traits:           s.traits,
		Accounts:         s.accounts,
		Budget:           s.budget,
		PaymentFrontends: cfg.PaymentFrontends,
		Address:          cfg.Listener.Addr(),
		UsesTLS:          cfg.TLS != nil,
		PublicURL:        cfg.PublicURL,
		LoadGenerator:    cfg.LoadGenerator,
		Log:              cfg.Logger,
	})
	s.buildShared()
	s.buildWaitingRoom()
	s.buildShop()
	s.buildOffice()
	s.external = append(s.external, s.signIn.Calls, s.bots.Calls, s.mailer.Calls, s.orders.Calls)
	s.buildHTTP()
	s.registerMetrics()
	return s, nil
}

// buildShared builds what several parts use.
func (s *Server) buildShared() {
	cfg := &s.cfg
	limits := &cfg.Limits
	s.gate.Capacity = int64(limits.InFlightMax)
	s.gate.WaitingMax = int64(limits.ConnsMax) / 4 // for each of two classes; buyers must still get connections
	failedPerHour := limits.AddressFailedPaymentsPerHour / float64(limits.Frontends)
	s.failedPayments = overload.NewPaymentLimiter(failedPerHour/3600, max(int(failedPerHour), 1))
	s.brands = brand.NewCache(cfg.Client, cfg.Theme)
	s.events = eventcache.New(s.ctx, &s.wg, eventcache.Config{
		Client:        cfg.Client,
		Now:           cfg.Now,
		LeaderTimeout: cfg.LeaderTimeout,
		EventsMax:     cfg.eventsMax,
		Prepare: func(e *eventcache.Event) {
			e.Revisions.SetKey(cfg.accountKey(e.Ref.ID))
			s.queue.PrepareEvent(s.ctx, &s.wg, e)
		},
	})
	s.server = server.New(server.Config{
		Budget:         s.budget,
		Client:         cfg.Client,
		Secret:         cfg.Secret,
		Events:         s.events,
		Brands:         s.brands,
		Pages:          s.pages,
		Locale:         cfg.Locale,
		PublicURL:      cfg.PublicURL,
		UsesHTTPS:      cfg.usesHTTPS(),
		TrustedProxies: cfg.TrustedProxies,
		ShopKeys:       cfg.ShopKeys,
		Dependencies:   cfg.Dependencies,
		Origins:        cfg.Origins,
		ReturnTo:       cfg.ReturnTo,
		Gate:           &s.gate,
		Rates:          cmp.Or(cfg.rates, limits.rates()),
		QueueProof:     func(r *server.Request) server.Proof { return s.queue.Proof(r) }, // s.queue is set later
		CrowdAddress:   s.rehearsals.VisitorAddress,
		Registry:       s.registry,
		Tracer:         cfg.Tracer,
		Log:            cfg.Logger,
		Now:            cfg.Now,
	})
	s.mailer = mailer.New(mailer.Config{
		Sender:    cfg.Email,
		Vault:     cfg.Persons,
		Secret:    cfg.Secret,
		PublicURL: cfg.PublicURL,
		Frontends: limits.Frontends,
		CallsMax:  limits.callsMax(),
		Log:       cfg.Logger,
	})
	s.bots = botcheck.New(botcheck.Config{
		Secret:                cfg.Secret,
		Captcha:               cfg.Captcha,
		Dependencies:          cfg.Dependencies,
		CallsMax:              limits.callsMax(),
		Frontends:             limits.Frontends,
		AddressJoinsPerMinute: limits.AddressJoinsPerMinute,
	})
	s.signIn = signin.New(s.ctx, signin.Config{
		Bots:       s.bots,
		Events:     s.events,
		AccountKey: cfg.accountKey,
		Secret:     cfg.Secret,
		Mailer:     s.mailer,
		OIDC:       cfg.OIDC,
		Shops:      cfg.Shops,
		PublicURL:  cfg.PublicURL,
		Origins:    cfg.Origins,
		ReturnTo:   cfg.ReturnTo,
		CallsMax:   limits.callsMax(),
		Log:        cfg.Logger,
		Now:        cfg.Now,

		Dependencies: cfg.Dependencies,
	})
	s.codes = codecheck.New(cfg.Client, s.signIn, cfg.Persons, limits.Frontends)
}

func (s *Server) buildWaitingRoom() {
	cfg := &s.cfg
	s.queue = queuehttp.New(queuehttp.Config{
		Client:           cfg.Client,
		Secret:           cfg.Secret,
		Events:           s.events,
		Pages:            s.pages,
		SignIn:           s.signIn,
		Codes:            s.codes,
		Mailer:           s.mailer,
		Name:             cfg.Name,
		PublicURL:        cfg.PublicURL,
		Locale:           cfg.Locale,
		Bots:             s.bots,
		Traits:           s.traits,
		JoinsPerSecond:   cfg.Limits.JoinsPerSecond,
		PollsPerSecond:   cfg.Limits.PollsPerSecond,
		SessionPerSecond: cfg.Limits.SessionPerSecond,
		SessionBurst:     cfg.Limits.SessionBurst,
		Draining:         s.draining.Load,
		Log:              cfg.Logger,
		Now:              cfg.Now,
	})
	s.beaconFetcher = queue.BeaconFetcher{
		Relays:       cfg.DrandRelays,
		Fetch:        cfg.FetchRound,
		IsLive:       cfg.IsLive,
		Dependencies: cfg.Dependencies,
		Client:       cfg.Client,
		ListEvents:   s.events.Unfinished,
		Log:          cfg.Logger,
		Now:          cfg.Now,
		PollInterval: cfg.beaconInterval,
		BallotSecret: cfg.Secret.BallotSecret,
	}
}

// buildShop builds the parts that lead from a seat to a ticket.
func (s *Server) buildShop() {
	cfg := &s.cfg
	purchases := &checkout.Service{Client: cfg.Client, Events: s.events, Accounts: s.accounts, Vault: cfg.Persons, Now: cfg.Now}
	s.shop = shop.New(shop.Config{
		Client:     cfg.Client,
		Secret:     cfg.Secret,
		Events:     s.events,
		Brands:     s.brands,
		Pages:      s.pages,
		Persons:    cfg.Persons,
		Checkout:   purchases,
		SignIn:     s.signIn,
		Queue:      s.queue,
		Codes:      s.codes,
		Mailer:     s.mailer,
		Bots:       s.bots,
		Traits:     s.traits,
		PublicURL:  cfg.PublicURL,
		Frontends:  cfg.Limits.Frontends,
		StreamsMax: cfg.Limits.StreamsMax,
		Payments:   s.failedPayments,
		Gate:       &s.gate,
		Draining:   s.draining.Load,
		Closed:     s.ctx.Done(),
		Log:        cfg.Logger,
		Now:        cfg.Now,
	})
	s.orders = orders.New(orders.Config{
		Client:           cfg.Client,
		Secret:           cfg.Secret,
		Events:           s.events,
		Brands:           s.brands,
		Pages:            s.pages,
		Persons:          cfg.Persons,
		Checkout:         purchases,
		SignIn:           s.signIn,
		Mailer:           s.mailer,
		Codes:            s.codes,
		Printer:          cfg.Printer,
		Wallets:          cfg.Wallets,
		PaymentFrontends: cfg.PaymentFrontends,
		CallsMax:         cfg.Limits.callsMax(),
		PublicURL:        cfg.PublicURL,
		Locale:           cfg.Locale,
		Log:              cfg.Logger,
		Now:              cfg.Now,
	})
	s.checkout = checkouthttp.New(checkouthttp.Config{
		PaymentFrontends: cfg.PaymentFrontends,

		Client:    cfg.Client,
		Secret:    cfg.Secret,
		Events:    s.events,
		Pages:     s.pages,
		Checkout:  purchases,
		Accounts:  s.accounts,
		SignIn:    s.signIn,
		Queue:     s.queue,
		Codes:     s.codes,
		Shop:      s.shop,
		Orders:    s.orders,
		Mailer:    s.mailer,
		Bots:      s.bots,
		Traits:    s.traits,
		PublicURL: cfg.PublicURL,
		Payments:  s.failedPayments,
		Log:       cfg.Logger,
		Now:       cfg.Now,
	})
}

func (s *Server) buildOffice() {
	cfg := &s.cfg
	payments := operation.Payments{Changed: s.accounts.Refresh, Sites: cfg.Origins}
	if cfg.OwnAccounts != nil {
		payments.Accounts = cfg.OwnAccounts.Store
	}
	s.office = officehttp.New(officehttp.Config{
		Payments:     payments,
		Client:       cfg.Client,
		Identity:     cfg.Identity,
		Secret:       cfg.Secret,
		Brands:       s.brands,
		Persons:      cfg.Persons,
		Budget:       s.budget,
		Printer:      cfg.Printer,
		Server:       s.server,
		SignIn:       s.signIn,
		Mailer:       s.mailer,
		TicketSigner: s.orders.TicketSigner,
		ProbeDrand:   s.beaconFetcher.Probe,
		Wallets:      cfg.Wallets,
		Preview:      s.shop.PreviewEvent,
		PublicURL:    cfg.PublicURL,
		UsesHTTPS:    cfg.usesHTTPS(),
		SiteProblems: cfg.SiteProblems,
		Rehearsals:   s.rehearsals,
		TestMode:     cfg.inTestMode(),
		AllowExample: cfg.Sandbox != nil,
		Locale:       cfg.Locale,
		Webhooks:     cfg.Webhooks,
		Mailbox:      cfg.Mailbox,
		Setup:        cfg.Setup,
		Frontends:    cfg.Limits.Frontends,
		Draining:     s.draining.Load,
		Log:          cfg.Logger,
		Now:          cfg.Now,
	})
}

func (s *Server) buildHTTP() {
	cfg := &s.cfg
	s.handler = s.newHandler()
	// A proxy that ends TLS may go on by HTTP/2 without TLS (h2c).
	var protocols http.Protocols
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	errorLog := slog.NewLogLogger(cfg.Logger.Handler(), slog.LevelDebug)
	s.listener = overload.NewListener(overload.ListenerConfig{
		Listener:       cfg.Listener,
		TLS:            cfg.TLS,
		ConnsMax:       int64(cfg.Limits.ConnsMax),
		Gate:           &s.gate,
		IsTrustedProxy: s.server.IsTrustedProxy,
		NewServer: func() *http.Server {
			return &http.Server{
				Protocols:         &protocols,
				Handler:           s.handler,
				ReadHeaderTimeout: readHeaderTimeout,
				ReadTimeout:       cfg.readTimeout,
				WriteTimeout:      server.WriteTimeout,
				IdleTimeout:       idleTimeout,
				MaxHeaderBytes:    headerBytesMax,
				ErrorLog:          errorLog,
			}
		},
	})
}
