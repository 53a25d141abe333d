package paymentworker_test

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// world is the test fixture: a cluster, a fake payment provider (the sandbox) and a payment worker, in virtual time.
type world struct {
	methods  payment.Methods // methods for new payments; nil uses the provider's default
	t        *testing.T
	ctx      context.Context
	cluster  *testcluster.Cluster
	client   *client.Client
	bank     *sandbox.Server
	provider payment.Provider
	event    holdfast.EventRef
	capacity int

	mu     sync.Mutex
	worker *paymentworker.Worker // nil while no worker is running
	stop   func()                // stops the worker and waits until it has ended
	step   func(ctx context.Context, step string) error
	hints  map[int]int // number of webhooks by response status
	online bool        // if false, webhook deliveries fail

	leaping chan struct{} // non-nil while leap is advancing the clocks; closed when it is done

	// The next call of start passes these settings to the worker. Reconciliation is off by default, because its repairs
	// could hide bugs.
	handlers       map[holdfast.EffectKind]paymentworker.EffectHandler
	reconcileEvery time.Duration
	limits         payment.RateLimits
}

// inWorld runs a test in the virtual time of testing/synctest. The cluster's clocks follow that time.
func inWorld(t *testing.T, cfg sandbox.Config, test func(t *testing.T, w *world)) {
	synctest.Test(t, func(t *testing.T) {
		// Advance the virtual clock of testing/synctest to the date at which the test cluster's wall clock starts.
		time.Sleep(time.Until(time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)))
		w := &world{t: t, ctx: t.Context(), hints: map[int]int{}, online: true, reconcileEvery: -1}
		w.cluster = testcluster.New(t, testcluster.Config{})
		w.client = w.cluster.Client()
		w.openBank(cfg)
		defer w.bank.Close()
		w.event = w.cluster.LoadEvent(concert(func(s *eventspec.Spec) { s.PaymentRules.KeepFees = true }))
		w.capacity = 40
		ticking, done := context.WithCancel(context.Background())
		var ticker sync.WaitGroup
		ticker.Go(func() { w.tick(ticking) })
		defer ticker.Wait()
		defer done()
		w.start()
		defer func() { w.halt() }()
		test(t, w)
	})
}

// feeMinor is the fee of each ticket. The organizer keeps it if the buyer asks for a refund.
const feeMinor = 150

func concert(change func(*eventspec.Spec)) eventspec.Spec {
	spec := eventspec.Spec{
		Name:     "concert",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "one", PriceMinor: 5000}},
		Sections: []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 40}},
		HoldRules: eventspec.HoldRules{
			HoldTTLMs:     120_000,
			PayWindowMs:   180_000,
			SkipCoolDown:  true,
			ManyOpenHolds: true,
		},
		PaymentRules: eventspec.PaymentRules{
			Mode:                holdfast.ModeTest,
			Account:             "acct_sandbox",
			FeePerUnitMinor:     feeMinor,
			TaxBps:              1900,
			TaxIncluded:         true,
			MinimumTotalMinor:   50,
			PayAgainMs:          600_000,
			AutoCaptureWindowMs: 180_000,
		},
	}
	change(&spec)
	return spec
}

func (w *world) openBank(cfg sandbox.Config) {
	w.t.Helper()
	hook := payment.NewSecret("whsec_sandboxsandboxsandbox")
	thin := len(cfg.Endpoints) > 0 && cfg.Endpoints[0].Thin
	cfg.Endpoints = []sandbox.Endpoint{{URL: "http://frontend/webhooks", Secret: hook, Thin: thin}}
	cfg.Transport = hookTransport{w}
	if cfg.ReadsPerSecond == 0 {
		cfg.ReadsPerSecond = 100
		cfg.WritesPerSecond = 100
	}
	bank, err := sandbox.New(cfg)
	w.must(err)
	secret, _ := bank.Keys()
	provider, err := stripe.New(stripe.Config{
		APIKey:         secret,
		BaseURL:        "http://bank",
		Transport:      bank.Transport(),
		WebhookSecrets: []payment.Secret{hook},
	})
	w.must(err)
	w.bank = bank
	w.provider = provider
}

func (w *world) tick(ctx context.Context) {
	for ctx.Err() == nil {
		time.Sleep(250 * time.Millisecond)
		w.mu.Lock()
		leaping := w.leaping
		w.mu.Unlock()
		if leaping != nil {
			<-leaping
			continue
		}
		w.cluster.Leap(250 * time.Millisecond)
	}
}

// leap advances the test's clock and the cluster's clock by a long duration d in one step. No worker runs during that
// time.
func (w *world) leap(d time.Duration) {
	leaping := make(chan struct{})
	set := func(to chan struct{}) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.leaping = to
	}
	set(leaping)
	defer close(leaping)
	defer set(nil)
	time.Sleep(d)
	w.cluster.Leap(d)
}

// hookTransport delivers webhooks to the running worker.
type hookTransport struct{ w *world }

func (h hookTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	h.w.mu.Lock()
	worker := h.w.worker
	online := h.w.online
	h.w.mu.Unlock()
	if worker == nil || !online {
		return nil, errors.New("no worker is running")
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	rec := httptest.NewRecorder()
	// Use the same timeout as the frontend's webhook handler.
	ctx, cancel := context.WithTimeout(r.Context(), 4*time.Second)
	defer cancel()
	err = worker.HandleWebhook(ctx, body, r.Header.Get("Stripe-Signature"))
	if failure, ok := errors.AsType[*payment.Error](err); ok && failure.Kind == payment.Forged {
		rec.WriteHeader(http.StatusBadRequest)
	} else if err != nil {
		rec.WriteHeader(http.StatusServiceUnavailable)
	}
	h.w.mu.Lock()
	h.w.hints[rec.Code]++
	h.w.mu.Unlock()
	return rec.Result(), nil
}

// start starts a fresh worker, as if a new process had been launched.
func (w *world) start() {
	w.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	worker, err := paymentworker.New(ctx, paymentworker.Config{
		Client:               w.client,
		Provider:             w.provider,
		Name:                 "w" + time.Now().Format("150405.000000"),
		ConcurrentEffectsMax: 16,
		RateLimits:           w.limits,
		Handlers:             w.handlers,
		Logger:               testLog(),
		ReconcileEvery:       w.reconcileEvery,
		Traits:               func(holdfast.EventID) []byte { return []byte("key of cards") },
		CrashPoint: func(ctx context.Context, step string) error {
			w.mu.Lock()
			hook := w.step
			w.mu.Unlock()
			if hook == nil {
				return ctx.Err()
			}
			return hook(ctx, step)
		},
	})
	w.must(err)
	var running sync.WaitGroup
	running.Go(func() { _ = worker.Run(ctx) })
	stop := func() {
		cancel()
		running.Wait()
		worker.Close()
	}
	w.mu.Lock()
	w.worker = worker
	w.stop = stop
	w.mu.Unlock()
}

// testLog returns a logger for the worker if the environment variable HOLDFAST_TEST_LOG is set.
func testLog() *slog.Logger {
	if os.Getenv("HOLDFAST_TEST_LOG") == "" {
		return nil
	}
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

func (w *world) halt() {
	w.mu.Lock()
	stop := w.stop
	w.worker = nil
	w.stop = nil
	w.mu.Unlock()
	if stop != nil {
		stop()
	}
}

func (w *world) onStep(hook func(ctx context.Context, step string) error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.step = hook
}

// begun describes a payment attempt for which a payment has been created at the provider.
type begun struct {
	hold   holdfast.Hold
	quote  holdfast.Quote
	paying payment.Payment
}

// begin acts like a frontend: it holds seats, records a payment attempt, and creates the payment at the provider.
func (w *world) begin(buyer byte, count uint8, capture holdfast.CaptureMethod) begun {
	w.t.Helper()
	b, err := w.tryBegin(buyer, count, capture)
	w.must(err)
	return b
}

func (w *world) tryBegin(buyer byte, count uint8, capture holdfast.CaptureMethod) (b begun, err error) {
	ctx, cancel := context.WithTimeout(w.ctx, time.Minute)
	defer cancel()
	id := holdfast.BuyerID{buyer, 1}
	b.hold, err = w.client.Hold(ctx, client.HoldRequest{Event: w.event, Buyer: id, Selections: places(count)})
	if err != nil {
		return b, err
	}
	return b, w.attempt(ctx, &b, 1, capture)
}

func (w *world) attempt(
	ctx context.Context, b *begun, number holdfast.Attempt, capture holdfast.CaptureMethod,
) (err error) {
	if b.quote, err = w.client.Quote(ctx, w.event, b.hold.ID, holdfast.PromoCode{}); err != nil {
		return err
	}
	since := time.Now()
	if _, err := w.client.BeginPayment(ctx, client.PaymentRequest{
		Event:         w.event,
		Buyer:         b.hold.Buyer,
		Hold:          b.hold.ID,
		Attempt:       number,
		Amount:        b.quote.Total,
		CaptureMethod: capture,
	}); err != nil {
		return err
	}
	key := payment.Key{
		Cluster:      b.quote.Cluster,
		RestoreEpoch: b.quote.RestoreEpoch,
		Event:        w.event.ID,
		Hold:         b.hold.ID,
		Attempt:      number,
	}
	for try := 0; try < 5; try++ {
		b.paying, err = w.provider.Create(ctx, payment.CreateRequest{
			Key:           key,
			Amount:        b.quote.Total,
			CaptureMethod: capture,
			FirstSentAt:   since,
			Methods:       w.methods,
		})
		if !payment.KindOf(err).Retryable() {
			break
		}
		time.Sleep(time.Second)
	}
	if err != nil {
		return err
	}
	return w.client.AttachPayment(ctx, client.AttemptRef{
		Event:   w.event,
		Hold:    b.hold.ID,
		Attempt: number,
		Payment: string(b.paying.Ref),
	})
}

// offline waits for the webhooks in transit to arrive, and then blocks further ones.
func (w *world) offline() {
	time.Sleep(2 * time.Second)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.online = false
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// beginWithoutPayment acts like a frontend that records an attempt in the shard, and crashes before it creates the
// payment at the provider.
func (w *world) beginWithoutPayment() begun {
	w.t.Helper()
	h, err := w.client.Hold(w.ctx, client.HoldRequest{
		Event:      w.event,
		Buyer:      holdfast.BuyerID{1},
		Selections: places(1),
	})
	w.must(err)
	q, err := w.client.Quote(w.ctx, w.event, h.ID, holdfast.PromoCode{})
	w.must(err)
	_, err = w.client.BeginPayment(w.ctx, client.PaymentRequest{Event: w.event, Buyer: h.Buyer, Hold: h.ID, Attempt: 1,
		Amount: q.Total})
	w.must(err)
	return begun{hold: h, quote: q}
}

// buy lets buyer 1 pay with a test card, and waits until the order is paid.
func (w *world) buy(count uint8, method string) begun {
	w.t.Helper()
	b := w.begin(1, count, manual)
	w.pay(b, method)
	w.awaitPaid(b, time.Minute)
	return b
}

func (w *world) awaitPaid(b begun, within time.Duration) {
	w.t.Helper()
	w.await("the order is paid", within, func() bool { return w.order(b).State == holdfast.OrderPaid })
}

func (w *world) refundAll(b begun, reason holdfast.RefundReason) error {
	_, err := conn.Of(w.client).Submit(w.ctx, w.event, &command.Refund{Order: b.hold.ID.Order(), ReturnSeats: true, Reason: reason})
	return err
}

// wantOrder checks that the order for the payment attempt b has the state want. If want is 0, there must be no order.
func (w *world) wantOrder(b begun, want holdfast.OrderState) {
	w.t.Helper()
	if o := w.order(b); o.State != want {
		w.t.Errorf("the order is %v, want %v: %+v", o.State, want, o)
	}
}

func (w *world) pay(b begun, method string) {
	w.t.Helper()
	err := w.bank.Act(b.paying.Ref, sandbox.ActConfirm, sandbox.ActArguments{Method: method})
	var failure *payment.Error
	if errors.As(err, &failure) && failure.Code != "card_declined" {
		w.t.Fatal(err)
	}
}

func (w *world) order(b begun) holdfast.Order {
	w.t.Helper()
	o, err := w.client.GetOrder(w.ctx, w.event, b.hold.ID.Order())
	if err != nil && !errors.Is(err, holdfast.NotFound) {
		w.t.Fatal(err)
	}
	return o
}

// await lets time pass until a condition is true.
func (w *world) await(what string, within time.Duration, condition func() bool) {
	w.t.Helper()
	for end := time.Now().Add(within); !condition(); time.Sleep(250 * time.Millisecond) {
		if time.Now().After(end) {
			w.t.Fatalf("waited %v until %s", within, what)
		}
	}
}

// quiet reports whether all holds, payments and effects have finished.
func (w *world) quiet() bool {
	quiet := false
	w.cluster.Machine(w.event.Shard, func(m *fsm.Machine) {
		s := m.Stats()
		if quiet = s.Holds == 0 && s.Effects == 0; !quiet {
			return
		}
		view := m.StateView()
		defer view.Release()
		for o := range view.Orders(w.event.ID) {
			quiet = quiet && o.State != holdfast.OrderUnpaid
		}
	})
	return quiet
}

// settled waits until all payment work is finished. It then checks that a reconciliation finds no differences, and that
// the sandbox's payments match the orders.
func (w *world) settled(within time.Duration) paymentworker.Report {
	w.t.Helper()
	w.await("everything is settled", within, w.quiet)
	ctx, cancel := context.WithTimeout(w.ctx, time.Hour)
	defer cancel()
	r, err := w.worker.Reconcile(ctx, w.event, paymentworker.ReconcileOptions{})
	w.must(err)
	for _, d := range r.Differences {
		w.t.Errorf("the reconciliation found differences: %+v", d)
	}
	if r.PaymentsInProgress != 0 {
		w.t.Errorf("%d payments are in progress after all work is finished, want 0", r.PaymentsInProgress)
	}
	w.moneyEqualsSeats()
	return r
}

// moneyEqualsSeats checks that the money that the fake payment provider has taken matches the seats sold.
func (w *world) moneyEqualsSeats() {
	w.t.Helper()
	paid := map[holdfast.HoldID]int64{}
	charged := map[holdfast.HoldID]int64{}
	sold := 0
	for o, err := range w.client.Orders(w.ctx, w.event) {
		w.must(err)
		if o.State == holdfast.OrderPaid {
			paid[o.ID.Hold()] = o.Amount.AmountMinor - o.Ledger.Refunded
		}
		if kept := o.Ledger.RetainedFees; o.State == holdfast.OrderRefunded && kept != 0 {
			paid[o.ID.Hold()] = kept
			if kept != feeMinor*int64(len(o.Tickets)) {
				w.t.Errorf("fees of %d were kept of the %d tickets of %s, want kept = %v",
					kept, len(o.Tickets), o.ID, feeMinor*int64(len(o.Tickets)))
			}
		}
		if o.State != holdfast.OrderCancelled && o.State != holdfast.OrderRefunded {
			for _, t := range o.Tickets {
				if !t.Refunded {
					sold++
				}
			}
		}
		if o.State == holdfast.OrderCapturing || o.State == holdfast.OrderUnpaid {
			w.t.Errorf("order %s is %s after all work is finished", o.ID, o.State)
		}
	}
	for _, e := range w.bank.Payments() {
		key, err := payment.ParseKey(e.Key)
		w.must(err)
		if e.Status == "requires_capture" {
			w.t.Errorf("payment %s of %s is authorised after all work is finished", e.Payment, key.Hold)
		}
		charged[key.Hold] += e.CapturedMinor - e.RefundedMinor
	}
	for hold, amount := range charged {
		if amount != paid[hold] {
			w.t.Errorf("%s was charged %d, but its seats cost %d", hold, amount, paid[hold])
		}
	}
	for hold, amount := range paid {
		if amount != charged[hold] {
			w.t.Errorf("%s has seats for %d, but was charged %d", hold, amount, charged[hold])
		}
	}
	sales, err := report.Sales(w.ctx, w.client, w.event)
	w.must(err)
	payout := int64(0)
	for _, amount := range charged {
		payout += amount
	}
	if sales.Balance.ProviderMinor != payout || sales.Total.RevenueMinor != payout {
		w.t.Errorf("the provider pays out %d, but the sales report has %+v and %+v", payout, sales.Total, sales.Balance)
	}
	if e := sales.Event; e.Total.Sold != sold || e.Total.Available != w.capacity-sold {
		w.t.Errorf("%d sold and %d available, want %d as in the orders and %d",
			e.Total.Sold, e.Total.Available, sold, w.capacity-sold)
	}
}

var reconcileOptions paymentworker.ReconcileOptions

func places(n uint8) []client.Selection {
	return []client.Selection{client.General{Count: int(n)}}
}
