// Package frontend is the HTTP server that visitors see: the waiting room, the seat map, the checkout and the orders, as pages
// and as an API. It stores nothing. When a frontend stops, any other one with the same cluster secret continues with the same
// queue entry, session, hold and payment, because these are either in the shard's log or in the visitor's token.
//
// # From the queue to the order
//
//	join      joins that arrive together become one command                          joinqueue.go, package queue
//	wait      a poll compares the token's position with the cached queue             queueentry.go, package eventcache
//	admitted  the first poll after the call opens the visitor's session              queueentry.go
//	hold      the shard holds the seats for the visitor's key                        hold.go
//	pay       the shard records the attempt, then the provider makes the payment     checkout.go, package checkout
//	order     its page and its tickets open with the link in the receipt             order.go
//
// A poll needs no request to the cluster. This process only verifies one MAC.
//
// # Handling a request
//
// routes.go lists all routes with their classes. Under load, package overload refuses arrivals first, then polls, and
// buyers last; limits.go limits each address. A handler finds the event in the cache, identifies the visitor (identity.go),
// reads the body, and calls the cluster. response.go translates errors. Every refusal says what it means for the visitor's
// seats and when to retry.
//
// openapi.yaml describes the API, and a test compares it with the handlers.
package frontend

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/frontend/checkout"
	"github.com/holdfast-db/holdfast/frontend/dashboard"
	"github.com/holdfast-db/holdfast/frontend/eventcache"
	"github.com/holdfast-db/holdfast/frontend/mac"
	"github.com/holdfast-db/holdfast/frontend/overload"
	"github.com/holdfast-db/holdfast/frontend/page"
	"github.com/holdfast-db/holdfast/frontend/queue"
	"github.com/holdfast-db/holdfast/frontend/shared"
	"github.com/holdfast-db/holdfast/frontend/staff"
	"github.com/holdfast-db/holdfast/frontend/ticket"
)

// Server is one frontend. Its methods are safe for concurrent use.
type Server struct {
	cfg   Config
	log   *slog.Logger
	now   func() time.Time
	pages *page.Pages
	api   []byte // the OpenAPI document, as JSON

	events   *eventcache.Cache
	beacons  queue.Beacons
	keys     *queue.SigningKeys // set by Open
	checkout checkout.Service

	tickets *ticket.Signer
	signIn  signIn
	staff   *staff.Service // nil if staff sign-in is disabled
	finder  orderFinder
	mails   chan email

	dashboard *dashboard.Dashboard // nil on edge frontends

	http         *http.Server
	listener     *overload.Listener
	gate         overload.Gate
	refusals     shared.Cache // cached error pages for load shedding
	external     externalServices
	uploads      atomic.Int64 // requests whose body is being read
	streams      atomic.Int64
	overLimit    atomic.Uint64 // requests refused by a per-IP or per-buyer limit
	proxyWarning sync.Once
	metrics      *metrics

	perAddress      *overload.NetworkBuckets
	joinsPerAddress *overload.NetworkBuckets
	wrongCodes      *overload.NetworkBuckets // access and promotion codes
	delayedJoins    *overload.NetworkBuckets
	waitlistJoins   *overload.NetworkBuckets
	unusedLinks     *overload.NetworkBuckets // mailed sign-in links
	streamUsage     overload.Usage
	holds           *overload.Holds
	perBuyer        *overload.Buckets[holdfast.BuyerID]
	perMail         *overload.Buckets[[16]byte]
	joins           *overload.Buckets[struct{}]

	ctx      context.Context // cancelled by Close
	cancel   context.CancelFunc
	handlers handlers
	wg       sync.WaitGroup // background work
	draining atomic.Bool
	served   chan error
}

// The timeouts of connections: long enough for a phone on a bad network.
const (
	readHeaderTimeout = 5 * time.Second
	readTimeout       = 15 * time.Second
	writeTimeout      = 30 * time.Second // streams extend their own write deadline
	idleTimeout       = 75 * time.Second
)

// New makes a frontend. It does not contact the cluster yet.
func New(cfg Config) (*Server, error) {
	cfg = cfg.withDefaults()
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	outside := boundServices(int64(cfg.Limits.InFlightMax))
	if cfg.Payments != nil {
		bounded := checkout.Bound(cfg.Payments, outside.max)
		cfg.Payments, outside.payments, outside.webhooks = bounded, bounded.Buyers, bounded.Webhooks
	}
	s := &Server{external: outside, cfg: cfg, log: cfg.Logger, now: cfg.Now, mails: make(chan email, mailQueueMax), served: make(chan error, 1),
		checkout: checkout.Service{Client: cfg.Client, Payments: cfg.Payments, Persons: cfg.Persons, Now: cfg.Now}}
	var err error
	if s.pages, err = page.New(page.Config{Theme: cfg.Theme, Locale: cfg.Locale}); err != nil {
		return nil, err
	}
	if s.api, err = readOpenAPI(); err != nil {
		return nil, err
	}
	if s.tickets, err = cfg.Secret.TicketSigner(); err != nil {
		return nil, err
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.signIn, s.finder = signIn{s: s, discoveryLock: make(chan struct{}, 1)}, orderFinder{s: s, requests: make(chan findRequest, findQueueMax)}
	s.staff = s.newStaff()
	s.dashboard = s.newDashboard()
	s.events = eventcache.New(s.ctx, &s.wg, eventcache.Config{Client: cfg.Client, Now: s.now, LeaderTimeout: cfg.LeaderTimeout, EventsMax: cfg.eventsMax, Prepare: s.prepareEvent})
	s.beacons = queue.Beacons{Relays: cfg.DrandRelays, Fetch: cfg.FetchRound, Client: cfg.Client, Events: s.events.List, Log: s.log, Interval: cfg.beaconInterval}
	s.initLimiters()
	s.metrics = newMetrics(s)
	s.http = &http.Server{Handler: s.handler(), TLSConfig: cfg.TLS, ReadHeaderTimeout: readHeaderTimeout, ReadTimeout: cfg.readTimeout,
		WriteTimeout: writeTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: cfg.Limits.HeaderBytesMax,
		ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelDebug)}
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
	s.delayedJoins = networks(delayedJoinsPerMinute/60.0, delayedJoinsPerMinute)
	s.waitlistJoins = networks(waitlistJoinsPerMinute/60.0, waitlistJoinsPerMinute)
	s.unusedLinks = networks(unusedLinksPerHour/3600.0, unusedLinksPerHour)
	s.holds = overload.NewHolds(l.AddressFailedPaymentsPerHour/3600/share, max(int(l.AddressFailedPaymentsPerHour/share), 1))
	s.perBuyer = overload.NewBuckets[holdfast.BuyerID](l.SessionPerSecond, l.SessionBurst)
	s.perMail = overload.NewBuckets[[16]byte](1/mailInterval.Seconds(), 3)
	s.joins = overload.NewBuckets[struct{}](float64(l.JoinsPerSecond), l.JoinsPerSecond)
	s.gate.Capacity = int64(l.InFlightMax)
	s.listener = &overload.Listener{Listener: s.cfg.Listener, Max: int64(l.ConnsMax), Plain: s.cfg.TLS == nil, Trusted: s.trusted}
}

// prepareEvent initializes the fields of a newly cached event that are needed for joining its queue.
func (s *Server) prepareEvent(e *eventcache.Event) {
	e.Joins = queue.NewJoinBatcher(s.ctx, &s.wg, s.cfg.Client, e.Ref)
	e.Challenger = queue.Challenger{Event: e.Ref.ID, Keys: func() mac.Keys { return s.cfg.Secret.keys(forChallenges, e.Ref.ID) }, Captcha: s.cfg.Captcha}
}

// Open publishes this frontend's signing key and begins to serve. When it returns, requests are answered.
func (s *Server) Open(ctx context.Context) error {
	var err error
	if s.keys, err = queue.OpenSigningKeys(ctx, s.cfg.Client, s.cfg.Name, s.log, s.now); err != nil {
		return err
	}
	s.wg.Go(func() { s.keys.Run(s.ctx) })
	s.wg.Go(func() { s.beacons.Run(s.ctx) })
	s.wg.Go(s.events.EvictIdle)
	orders := 0.0
	if s.cfg.Payments != nil {
		orders = s.cfg.Payments.Provider().OrdersPerSecond
	}
	s.wg.Go(func() { s.events.ReportLatencies(s.cfg.Name, orders, s.gate.Observe) })
	s.wg.Go(s.finder.run)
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
		s.served <- err
	})
	s.log.Info("the frontend is serving", "name", s.cfg.Name, "address", s.cfg.Listener.Addr().String(), "key", s.keys.Signer().ID.String())
	return nil
}

// Failed returns a channel that receives the error that stopped the server, or nil after Drain or Close. Only one value
// is sent.
func (s *Server) Failed() <-chan error { return s.served }

// Drain refuses new connections, tells load balancers that this frontend is not ready, ends the streams so that their browsers
// connect to another one, and waits until the current requests are answered or ctx ends.
func (s *Server) Drain(ctx context.Context) error {
	s.draining.Store(true)
	s.events.WakeStreams()
	return s.http.Shutdown(ctx)
}

// handlers counts the running HTTP handlers. Close waits for them first, since they can start background work.
type handlers struct {
	mu      sync.Mutex // guards the fields below
	running int
	ended   chan struct{} // nil until Close; closed when the last handler has ended
}

// enter reports whether a handler may run. If so, the handler must call leave when it ends.
func (h *handlers) enter() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.ended == nil {
		h.running++
	}
	return h.ended == nil
}

func (h *handlers) leave() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.running--; h.running == 0 && h.ended != nil {
		close(h.ended)
	}
}

// close rejects new handlers and waits for the running ones to finish. longest is the timeout.
func (h *handlers) close(longest time.Duration) error {
	h.mu.Lock()
	if h.ended == nil {
		if h.ended = make(chan struct{}); h.running == 0 {
			close(h.ended)
		}
	}
	h.mu.Unlock()
	select {
	case <-h.ended:
		return nil
	case <-time.After(longest):
		return errors.New("requests are still running, although their connections are closed")
	}
}

// closeTimeout is how long Close waits for handlers. Their context has ended, so they return at once.
const closeTimeout = 10 * time.Second

// Close stops the server and waits for its goroutines. Visitors who are joining are told to retry.
func (s *Server) Close() error {
	s.draining.Store(true)
	s.cancel()
	err := s.http.Close()
	if e := s.listener.Close(); err == nil && e != nil && !errors.Is(e, net.ErrClosed) {
		err = e
	}
	if late := s.handlers.close(closeTimeout); late != nil {
		return errors.Join(err, late) // do not wait for background work, since these handlers may still start some
	}
	s.wg.Wait()
	return err
}
