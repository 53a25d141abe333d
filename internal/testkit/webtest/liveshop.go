package webtest

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"net/http/httptest"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
	"github.com/holdfast-db/holdfast/internal/payment/voucherworker"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
	"github.com/holdfast-db/holdfast/internal/testkit/proxytest"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// tick is how often the cluster's clock advances and waiting visitors are admitted.
const tick = 50 * time.Millisecond

// LiveShop sells tickets for one event while its clock runs, for tests such as those with a real browser. Its payment
// provider is the sandbox, on loopback.
type LiveShop struct {
	URL         string
	Event       holdfast.EventRef
	Provider    *sandbox.Server
	ProviderURL string
	Secrets     *clustersecret.Secrets
	// Mailbox has the emails of the frontends and the outbox. Only a shop with a ballot sends any.
	Mailbox mail.Mailbox

	tb        testing.TB
	cluster   *testcluster.Cluster
	client    *client.Client
	config    frontend.Config // of the first frontend
	frontends []*frontend.Server
	ahead     atomic.Int64 // of the frontends' clock, in nanoseconds

	providerLimits payment.RateLimits

	mu     sync.Mutex // guards paused
	paused bool
}

// NewLiveShop starts a shop that runs until the test ends. Visitors who join the queue are admitted almost at once. The
// options modify the provider settings that are sent to browsers.
//
// proxy is "" for one frontend that browsers reach directly. Otherwise it names a program of package proxytest, which
// sends requests to two frontends in turn. Their scripts and style sheets differ, like those of two builds.
func NewLiveShop(tb testing.TB, proxy string, spec eventspec.Spec, options ...func(*checkout.ProviderInfo)) *LiveShop {
	tb.Helper()
	s := &LiveShop{tb: tb}
	tb.Cleanup(func() {
		for _, m := range s.Mailbox.Messages() {
			missingvalue.CheckEmail(tb, m.Subject, m.Text, m.HTML, m.Tickets, m.Invoice)
		}
	})
	s.start(proxy, spec, options)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	tb.Cleanup(func() {
		cancel()
		running.Wait()
	})
	running.Go(func() { s.run(ctx) })
	return s
}

// NewStillShop starts a shop in which little happens by itself, so that its work can be counted. Its clock and its queue
// move only through Cluster, and its payment provider has no rate limit to speak of.
func NewStillShop(tb testing.TB, spec eventspec.Spec) *LiveShop {
	s := &LiveShop{tb: tb, providerLimits: payment.RateLimits{ReadsPerSecond: 100_000, WritesPerSecond: 100_000}}
	s.start("", spec, nil)
	return s
}

func (s *LiveShop) start(proxy string, spec eventspec.Spec, options []func(*checkout.ProviderInfo)) {
	s.cluster = testcluster.New(s.tb, testcluster.Config{})
	s.Event = s.cluster.LoadEvent(spec)
	s.client = s.cluster.Client()
	s.paused = !spec.Queue.Enabled // there is nobody to admit
	if spec.Queue.Enabled {
		s.must(queue.Open(s.tb.Context(), s.client, s.Event))
		s.must(conn.Of(s.client).Send(s.tb.Context(), s.Event, &command.Draw{}))
	}

	var secret secretfile.Secret
	rand.Read(secret[:])
	s.Secrets = clustersecret.New(secret)
	cfg := frontend.Config{
		Client:  s.client,
		Secret:  s.Secrets,
		Now:     s.Now,
		Persons: person.NewVault(person.RandomMasterKeys(), person.StoreOf(s.client)),
	}
	var handlers map[holdfast.EffectKind]paymentworker.EffectHandler
	if spec.BallotPhaseAt(0) >= 0 {
		cfg.Email = &s.Mailbox
		handlers = s.emailHandlers(cfg.Persons)
	}
	cfg.Payments = s.payments(options, handlers, cfg.Persons)
	cfg.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}
	s.config = cfg
	if proxy == "" {
		s.URL = "http://" + s.serve(cfg)
		return
	}
	p := proxytest.New(s.tb)
	s.URL = p.URL
	cfg.PublicURL = p.URL
	other := cfg
	other.StaticSuffix = "\n"
	p.Start(proxy, [2]string{s.serve(cfg), s.serve(other)})
}

// ServeWithTLS starts another frontend, which browsers reach without a proxy, and returns its URL.
func (s *LiveShop) ServeWithTLS(certificate tls.Certificate) string {
	cfg := s.config
	cfg.TrustedProxies = nil
	cfg.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
	f := Start(s.tb, cfg, func(c *frontend.Config) { c.PublicURL = "https://" + c.Listener.Addr().String() })
	return f.Config.PublicURL
}

// serve starts a frontend, and returns its host and port.
func (s *LiveShop) serve(cfg frontend.Config) string {
	f := Start(s.tb, cfg, WithPublicURL)
	s.frontends = append(s.frontends, f.Server)
	return f.Config.Listener.Addr().String()
}

// Cluster returns the shop's cluster.
func (s *LiveShop) Cluster() *testcluster.Cluster { return s.cluster }

// Client returns a client of the shop's cluster.
func (s *LiveShop) Client() *client.Client { return s.client }

// AddDate puts another date of the event's show on sale. It uses the event's waiting room.
func (s *LiveShop) AddDate(spec eventspec.Spec) { s.cluster.LoadEvent(spec) }

// Now returns the time of the frontends.
func (s *LiveShop) Now() time.Time { return time.Now().Add(time.Duration(s.ahead.Load())) }

// SetTime sets the clocks of the cluster and the frontends.
func (s *LiveShop) SetTime(to time.Time) {
	s.ahead.Store(int64(time.Until(to)))
	s.cluster.SetWall(to)
}

// Requests returns how many requests for a route, such as "GET /e/{event}", have reached the frontends.
func (s *LiveShop) Requests(route string) (count int) {
	for _, server := range s.frontends {
		families, err := server.Metrics().Gather()
		s.must(err)
		for _, family := range families {
			for _, m := range family.GetMetric() {
				if family.GetName() == "holdfast_frontend_requests_total" && m.GetLabel()[0].GetValue() == route {
					count += int(m.GetCounter().GetValue())
				}
			}
		}
	}
	return count
}

// emailHandlers returns the handlers that put the outbox's emails into the Mailbox. Of their links, only the paths are real.
func (s *LiveShop) emailHandlers(vault *person.Vault) map[holdfast.EffectKind]paymentworker.EffectHandler {
	const site = "http://shop.test"
	receipts, err := mail.NewReceipts(mail.ReceiptsConfig{
		Orders:       ordersummary.NewOrderReader(s.client),
		PersonalData: person.StoreOf(s.client),
		Vault:        vault,
		Sender:       &s.Mailbox,
		PublicURL:    site,
		OrderLink: func(event holdfast.EventID, order holdfast.OrderID, ticketVersion uint16) string {
			return site + s.Secrets.OrderPath(event, order, ticketVersion)
		},
		PaymentLinkPath: s.Secrets.PaymentLinkPath,
		RenewalPath:     s.Secrets.RenewalPath,
		OfferLink: func(event holdfast.EventRef, offer holdfast.HoldID) string {
			return site + s.Secrets.OfferPath(event, offer)
		},
	})
	s.must(err)
	return map[holdfast.EffectKind]paymentworker.EffectHandler{holdfast.EffectReceipt: receipts.Handle}
}

// The payments method starts the sandbox payment provider on loopback, and returns a checkout.Payments that uses it.
func (s *LiveShop) payments(options []func(*checkout.ProviderInfo),
	handlers map[holdfast.EffectKind]paymentworker.EffectHandler, vault *person.Vault) checkout.Payments {
	sandboxServer, err := sandbox.New(sandbox.Config{
		ReadsPerSecond:  s.providerLimits.ReadsPerSecond,
		WritesPerSecond: s.providerLimits.WritesPerSecond,
	})
	s.must(err)
	s.Provider = sandboxServer
	web := httptest.NewServer(sandboxServer.Handler())
	s.ProviderURL = web.URL
	s.tb.Cleanup(func() {
		web.Close()
		sandboxServer.Close()
	})
	secret, _ := sandboxServer.Keys()
	provider, err := stripe.New(stripe.Config{APIKey: secret, BaseURL: web.URL})
	s.must(err)
	worker := StartWorker(s.tb, paymentworker.Config{
		Client:         s.client,
		Provider:       provider,
		Name:           "webtest",
		RateLimits:     s.providerLimits,
		ReconcileEvery: -1,
		Handlers:       voucherworker.Worker{Client: s.client, Vault: vault}.Handlers(handlers),
		Traits:         vault.AccountKey,
	})
	public := SandboxInfo(sandboxServer)
	public.SandboxURL = web.URL
	for _, change := range options {
		change(&public)
	}
	return checkout.NewDirectPayments(s.client, provider, worker, public)
}

// run simulates the periodic work of a shard leader: it advances the clock and admits visitors from the waiting room.
func (s *LiveShop) run(ctx context.Context) {
	for range timing.Ticks(ctx, tick) {
		s.cluster.Advance(tick)
		s.mu.Lock()
		if !s.paused {
			s.cluster.AdvanceQueue(s.Event, 100)
		}
		s.mu.Unlock()
	}
}

// PauseQueue stops admitting visitors from the waiting room until ResumeQueue is called.
func (s *LiveShop) PauseQueue() { s.setPaused(true, holdfast.QueuePause) }

// PutImage stores the image that the event's spec describes.
func (s *LiveShop) PutImage(data []byte) {
	s.tb.Helper()
	if err := conn.Of(s.client).Send(s.tb.Context(), s.Event, &command.PutImage{Data: data}); err != nil {
		s.tb.Fatal(err)
	}
}

// ResumeQueue resumes admitting visitors from the waiting room.
func (s *LiveShop) ResumeQueue() { s.setPaused(false, holdfast.QueueResume) }

func (s *LiveShop) setPaused(paused bool, change holdfast.QueueChange) {
	s.tb.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.must(conn.Of(s.client).Send(s.tb.Context(), s.Event, &command.SetQueue{Change: change}))
	s.paused = paused
}

func (s *LiveShop) must(err error) {
	s.tb.Helper()
	if err != nil {
		s.tb.Fatal(err)
	}
}
