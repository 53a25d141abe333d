package sim

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/transport"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/jepsen/internal/workload"
)

// shop runs real frontends on the simulated network, with the sandbox as their payment provider. The sandbox delays,
// duplicates, reorders and loses webhooks.
type shop struct {
	sim        *simulation
	provider   *sandbox.Server
	secret     payment.Secret     // signs webhooks
	webhooks   *http.Transport    // from the provider to frontends
	visitors   *http.Transport    // from visitors to frontends
	masterKeys *person.MasterKeys // for personal data
	frontends  [frontendCount]*frontendHost
	processes  sync.WaitGroup
	toProvider duplicator // from frontends to the provider

	mu       sync.Mutex
	receipts map[holdfast.HoldID]bool // orders whose receipt was sent
}

const (
	providerAccount = "acct_sandbox"
	providerURL     = "http://" + providerHost
	frontendPort    = ":80"
	// reconcileEvery is the interval at which frontends compare the provider's payments with the orders.
	reconcileEvery = 15 * time.Second
	restartPause   = 100 * time.Millisecond
)

func (sim *simulation) openShop() (err error) {
	s := &shop{
		sim:        sim,
		secret:     payment.NewSecret("whsec_sandboxsandboxsandbox"),
		receipts:   map[holdfast.HoldID]bool{},
		masterKeys: person.RandomMasterKeys(),
		webhooks:   sim.cluster.httpTransport(providerHost),
		visitors:   sim.cluster.httpTransport(hostName(clientsHost)),
	}
	cfg := sandbox.Config{
		Account:     providerAccount,
		Seed:        sim.plan.Seed,
		Transport:   s.webhooks,
		LateAfter:   4 * time.Second,
		RefundAfter: 5 * time.Second,
		HangFor:     20 * time.Second,
		Latency:     sandbox.Latency{Base: 20 * time.Millisecond, Mean: 30 * time.Millisecond, Max: time.Second},
		Webhooks: sandbox.Webhooks{Spread: cmp.Or(sim.plan.Provider.WebhookSpread, 2*time.Second),
			DuplicatesPerMille: 200, LostPerMille: 100},
	}
	if sim.plan.Provider.LosesAllWebhooks {
		cfg.Webhooks.LostPerMille = 1000
	}
	for i := range frontendCount {
		cfg.Endpoints = append(cfg.Endpoints, sandbox.Endpoint{URL: s.url(i) + "/webhooks/stripe", Secret: s.secret})
	}
	if s.provider, err = sandbox.New(cfg); err != nil {
		return err
	}
	sim.shop = s
	s.toProvider.next = s.provider.Transport()
	for i := range s.frontends {
		s.frontends[i] = &frontendHost{shop: s, host: Members + i, stopCount: 1}
		if err := s.frontends[i].start(); err != nil {
			return err
		}
	}
	return nil
}

func (s *shop) url(i int) string { return "http://" + hostName(Members+i) + frontendPort }

// close ends all processes. It may be called twice.
func (s *shop) close() {
	for _, f := range s.frontends {
		if f != nil {
			f.crash()
		}
	}
	s.processes.Wait()
	_ = s.provider.Close() // cannot fail, since this sandbox writes no journal file
	s.webhooks.CloseIdleConnections()
	s.visitors.CloseIdleConnections()
}

// httpTransport sends requests from a host over the simulated network.
func (c *Cluster) httpTransport(host string) *http.Transport {
	return &http.Transport{DialContext: func(_ context.Context, _, address string) (net.Conn, error) {
		return c.launcher.Network.Host(host).Dial(address, dialTimeout)
	}}
}

// RoundTrip sends a visitor's request to a frontend or to the provider.
func (s *shop) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Host == providerHost {
		return s.provider.Transport().RoundTrip(r)
	}
	return s.visitors.RoundTrip(r)
}

// A duplicator sends each request twice while twice is set, and returns the second response.
type duplicator struct {
	next  http.RoundTripper
	twice atomic.Bool
}

func (d *duplicator) RoundTrip(r *http.Request) (_ *http.Response, err error) {
	if d.twice.Load() {
		first := r.Clone(r.Context())
		if r.GetBody != nil {
			if first.Body, err = r.GetBody(); err != nil {
				return nil, err
			}
		}
		if response, err := d.next.RoundTrip(first); err == nil {
			_ = response.Body.Close() // this response is lost
		}
	}
	return d.next.RoundTrip(r)
}

// forWorkloads returns the addresses and callbacks through which workloads use the shop.
func (s *shop) forWorkloads() *workload.Shop {
	return &workload.Shop{
		Frontends: []string{
			s.url(0),
			s.url(1),
		},
		Provider:   providerURL,
		Account:    providerAccount,
		Transport:  s,
		MasterKeys: s.masterKeys,
		Beacon:     &beacon,
		Act: func(ref, act string) error {
			err := s.provider.Act(payment.Ref(ref), sandbox.Act(act), sandbox.ActArguments{})
			if payment.KindOf(err) == payment.WrongState {
				return nil // an earlier call has already made this change
			}
			return err
		},
		Payments:         func() ([]history.Charge, error) { return workload.Charges(s.provider.Payments()) },
		Reconcile:        s.reconcile,
		Repairs:          true,
		ImmediateCapture: s.sim.plan.Provider.ImmediateCapture,
	}
}

// reconcile asks a running frontend to compare the provider's payments with an event's orders, and returns the
// mismatches.
func (s *shop) reconcile(ctx context.Context, event string) (differences []string, err error) {
	for ; ctx.Err() == nil; time.Sleep(restartPause) {
		for _, f := range s.frontends {
			worker := f.worker()
			if worker == nil {
				continue
			}
			report, err := worker.Reconcile(ctx, holdfast.EventRef{Name: event}, paymentworker.ReconcileOptions{})
			for _, d := range report.Differences {
				differences = append(differences, fmt.Sprintf("%+v", d))
			}
			return differences, err
		}
	}
	return nil, ctx.Err()
}

// sendReceipt stands in for emailing a receipt: it only records that the order's receipt was sent.
func (s *shop) sendReceipt(_ context.Context, e holdfast.Effect) error {
	if s.sim.cluster.sabotage.SkipReceipts || e.Reason == holdfast.NotificationPaymentReturned {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.receipts[e.Hold] = true
	return nil
}

func (s *shop) receiptSent(order holdfast.OrderID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.receipts[order.Hold()]
}

// failProvider makes the payment provider misbehave as f describes, until the returned function is called.
func (s *shop) failProvider(f Fault) (end func()) {
	set := func(faults ...sandbox.Fault) {
		if err := s.provider.SetFaults(faults...); err != nil {
			panic(err) // happens only if providerFaults has a kind that the sandbox does not support
		}
	}
	fault := sandbox.Fault{Kind: providerFaults[f.Kind], AfterMs: f.Size.Milliseconds()}
	if f.Kind == RefundAnswersLost {
		fault.Op = "refund"
	}
	set(fault)
	return func() { set() }
}

const (
	// inFlightMax is a frontend's limit on concurrent requests. It is lower than in production, so that a small
	// simulated attack is enough to test it.
	inFlightMax  = 300
	hostileConns = 2 * inFlightMax
)

// webhook returns the raw text of an HTTP request that delivers a correctly signed Stripe webhook.
func (s *shop) webhook() string {
	body := `{"id":"evt_1","type":"payment_intent.succeeded","livemode":false,"data":{"object":{"id":"pi_1"}}}`
	at := time.Now().Unix()
	code := hmac.New(sha256.New, []byte(s.secret.Reveal()))
	fmt.Fprintf(code, "%d.%s", at, body)
	return fmt.Sprintf(
		"POST /webhooks/stripe HTTP/1.1\r\nHost: shop\r\nStripe-Signature: t=%d,v1=%x\r\nContent-Length: %d\r\n\r\n%s",
		at, code.Sum(nil), len(body), body)
}

// attack simulates a denial-of-service attack by keeping many connections to a frontend open. On each connection it
// sends a request, which may be incomplete. It reopens the connections that the frontend closes.
func (s *shop) attack(host int, request func() string) (end func()) {
	network := s.sim.cluster.launcher.Network.Host(hostName(clientsHost))
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	for range hostileConns {
		running.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(restartPause) {
				conn, err := network.Dial(hostName(host)+frontendPort, dialTimeout)
				if err != nil {
					continue
				}
				_, err = io.WriteString(conn, request())
				for timeout := net.Error(nil); err == nil && ctx.Err() == nil; {
					_ = conn.SetReadDeadline(time.Now().Add(time.Second))
					if _, err = conn.Read(make([]byte, 1)); errors.As(err, &timeout) && timeout.Timeout() {
						err = nil
					}
				}
				_ = conn.Close() // the frontend may have closed the connection already
			}
		})
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// frontendHost is a machine that runs a frontend. The frontend keeps nothing on disk.
type frontendHost struct {
	shop *shop
	host int

	mu        sync.Mutex
	kill      context.CancelFunc    // stops the frontend process; nil while it is down
	payments  *paymentworker.Worker // the process's payment worker; nil until it is ready
	stopCount int                   // number of active faults that keep the frontend stopped
}

func (f *frontendHost) worker() *paymentworker.Worker {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.payments
}

// start starts the frontend, unless another active fault keeps it stopped. If the frontend fails later, it is
// restarted, as it would be by systemd.
func (f *frontendHost) start() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.stopCount--
	if f.stopCount > 0 {
		return nil
	}
	cluster := f.shop.sim.cluster
	c, err := cluster.dial(hostName(f.host))
	if err != nil {
		return err
	}
	ctx, kill := context.WithCancel(context.Background())
	network := cluster.launcher.Network.Host(hostName(f.host))
	f.kill = kill
	f.shop.processes.Go(func() {
		for ctx.Err() == nil {
			if err := f.serve(ctx, c, network); err != nil && cluster.logger != nil {
				cluster.logger.Warn("frontend process ended", "host", hostName(f.host), "error", err)
			}
			time.Sleep(restartPause)
		}
		_ = c.Close() // errors are expected after a simulated crash
	})
	return nil
}

// crash simulates a crash of the frontend, which also breaks its connections.
func (f *frontendHost) crash() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.stopCount++
	f.shop.sim.cluster.launcher.Network.Crash(hostName(f.host))
	if f.kill != nil {
		f.kill()
		f.kill = nil
		f.payments = nil
	}
}

// serve runs one frontend until ctx ends. It sets up the same components as the "holdfast frontend run" command.
func (f *frontendHost) serve(ctx context.Context, c *client.Client, network transport.Network) error {
	s := f.shop
	name := hostName(f.host)
	sabotage := s.sim.cluster.sabotage
	logger := s.sim.cluster.logger
	secret, publishable := s.provider.Keys()
	info := checkout.ProviderInfo{Name: "sandbox", PublishableKey: publishable.Reveal()}
	if s.sim.plan.Provider.ImmediateCapture {
		info.Methods = payment.Methods{"card", "ideal"}
	}
	var provider payment.Provider
	provider, err := stripe.New(
		stripe.Config{APIKey: secret, BaseURL: providerURL, Transport: &s.toProvider, Methods: info.Methods,
			WebhookSecrets: []payment.Secret{s.secret}},
	)
	if err != nil {
		return err
	}
	if sabotage.Provider != nil {
		provider = sabotage.Provider(provider)
	}
	worker, err := paymentworker.New(ctx, paymentworker.Config{
		Client:               c,
		Provider:             provider,
		Name:                 name,
		Traits:               person.NewVault(s.masterKeys, person.StoreOf(c)).AccountKey,
		ConcurrentEffectsMax: 16,
		ReconcileEvery:       reconcileEvery,
		Logger:               logger,
		Handlers: map[holdfast.EffectKind]paymentworker.EffectHandler{
			holdfast.EffectReceipt: s.sendReceipt,
		},
	})
	if err != nil {
		return err
	}
	defer worker.Close()
	listener, err := network.Listen(name + frontendPort)
	if err != nil {
		return err
	}
	// All simulated visitors share one IP address, so the per-address rate limits must be disabled.
	const unlimited = 1 << 30
	server, err := frontend.New(frontend.Config{
		Name:       name,
		Client:     c,
		Listener:   listener,
		Secret:     clustersecret.New(secretfile.Secret{1}),
		Persons:    person.NewVault(s.masterKeys, person.StoreOf(c)),
		Logger:     logger,
		FetchRound: fetchRound,
		Payments:   checkout.NewDirectPayments(c, provider, worker, info),
		Limits: frontend.Limits{
			InFlightMax:                  inFlightMax,
			Frontends:                    frontendCount,
			AddressPerSecond:             unlimited,
			AddressBurst:                 unlimited,
			AddressJoinsPerMinute:        unlimited,
			AddressFailedPaymentsPerHour: unlimited,
			SessionPerSecond:             100,
			SessionBurst:                 200,
		},
	})
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	defer server.Close()
	if err := server.Open(ctx); err != nil {
		return err
	}
	f.mu.Lock()
	if ctx.Err() == nil {
		f.payments = worker
	}
	f.mu.Unlock()
	err = worker.Run(ctx)
	if n := worker.Stats().Differences.Load(); n > 0 {
		s.sim.cluster.addError("%s found %d differences between the provider's payments and the orders", name, n)
	}
	return err
}

// beacon is a fake source of public randomness for the waiting room's lottery. The real service, drand, cannot be used
// because time is simulated.
var beacon = workload.Beacon{
	Signature: func(round uint64) string { return hex.EncodeToString(signRound(round)) },
	Beacon: holdfast.Beacon{
		Kind:      holdfast.BeaconChain,
		GenesisMs: bubbleStart.UnixMilli(),
		PeriodMs:  2000,
		PublicKey: [32]byte(beaconKey.Public().(ed25519.PublicKey)),
	},
}

var (
	beaconKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	// bubbleStart is the time at which the simulated clock of testing/synctest starts.
	bubbleStart = time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)
)

// signRound returns the random value that the fake randomness service (beacon) publishes in a round. The value is a
// signature. A real beacon would also sign the previous round's value; this one signs zeros instead.
func signRound(round uint64) []byte {
	var previous [64]byte
	message := draw.SignedMessage(round, &previous)
	return ed25519.Sign(beaconKey, message[:])
}

func fetchRound(_ context.Context, _ *holdfast.Beacon, round uint64) (holdfast.BeaconRound, error) {
	return holdfast.BeaconRound{Round: round, Signature: [64]byte(signRound(round))}, nil
}
