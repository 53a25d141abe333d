package frontend

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/orders"
)

// bank is a sandbox payment provider for one test.
type bank struct {
	*sandbox.Server
	provider payment.Provider
	g        *testCluster
	methods  payment.Methods                                     // the payment methods that buyers are offered
	pay      func(clientSecret, method string) int               // pays like the buyer's browser
	handlers map[holdfast.EffectKind]paymentworker.EffectHandler // for emails and webhooks
	shared   *checkout.DirectPayments                            // see directPayments
	worker   *paymentworker.Worker                               // set with shared
}

func newBank(g *testCluster) *bank {
	g.t.Helper()
	// Align the cluster's clock with the provider's, because workers look up payments by their start time.
	g.cluster.SetWall(time.Now())
	server, err := sandbox.New(sandbox.Config{})
	must(g.t, err)
	g.t.Cleanup(func() { server.Close() })
	secret, publishable := server.Keys()
	p, err := stripe.New(stripe.Config{
		APIKey:         secret,
		BaseURL:        "http://bank",
		Transport:      server.Transport(),
		WebhookSecrets: []payment.Secret{payment.NewSecret("whsec_test")},
	})
	must(g.t, err)
	b := &bank{Server: server, provider: p, g: g}
	b.pay = func(clientSecret, method string) int {
		form := url.Values{
			"key":            {publishable.Reveal()},
			"client_secret":  {clientSecret},
			"payment_method": {method},
			"return_url":     {"http://shop.test/"},
		}
		id, _, _ := strings.Cut(clientSecret, "_secret_")
		r, _ := http.NewRequest("POST", "http://bank/v1/payment_intents/"+id+"/confirm",
			strings.NewReader(form.Encode()))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		resp, err := server.Transport().RoundTrip(r)
		must(g.t, err)
		resp.Body.Close()
		return resp.StatusCode
	}
	return b
}

// directPayments returns a client that makes payments at the simulated provider. The first call also starts the
// worker that makes captures and refunds.
func (b *bank) directPayments() *checkout.DirectPayments {
	b.g.t.Helper()
	if b.shared != nil {
		return b.shared
	}
	c := b.g.cluster.Client()
	ctx, cancel := context.WithCancel(context.Background())
	w, err := paymentworker.New(ctx,
		paymentworker.Config{Client: c, Provider: b.provider, Name: "w" + b.g.t.Name(), ConcurrentEffectsMax: 4,
			Handlers: b.handlers, Traits: func(holdfast.EventID) []byte { return []byte("key of cards") }})
	must(b.g.t, err)
	b.worker = w
	var running sync.WaitGroup
	running.Go(func() { _ = w.Run(ctx) })
	b.g.t.Cleanup(func() {
		cancel()
		running.Wait()
		w.Close()
	})
	b.shared = checkout.NewDirectPayments(c, b.provider, w,
		checkout.ProviderInfo{Name: "sandbox", PublishableKey: "pk_test_x",
			SandboxURL: "http://bank", Methods: b.methods})
	return b.shared
}

// The payments method configures a frontend to use this simulated payment provider.
func (b *bank) payments(c *Config) { c.Payments = b.directPayments() }

// newPaidShop starts a cluster with the event, a sandbox payment provider (the bank), and a frontend that uses both.
func newPaidShop(t *testing.T, spec eventspec.Spec, change ...func(*Config)) (*testFrontend, *bank) {
	t.Helper()
	money := newBank(newTestCluster(t, spec))
	return money.g.serve(append(change, money.payments)...), money
}

// serveEdge starts a frontend that has no API key for the payment provider. It forwards payment requests to the
// frontends at the given addresses.
func (g *testCluster) serveEdge(provider checkout.ProviderInfo, addresses ...string) *testFrontend {
	g.t.Helper()
	edge, err := checkout.NewForwardedPayments(testSecrets.ForwardingKeys, addresses, provider)
	must(g.t, err)
	edge.Now = g.clock.now
	return g.serve(func(c *Config) {
		c.Payments = edge
		c.PaymentFrontends = edge
	})
}

// clientSecretField matches the form field that carries the payment's client secret on the checkout page.
const clientSecretField = `name="client_secret" value="([^"]+)"`

func pricedSpec() eventspec.Spec {
	spec := hallSpec("evening")
	spec.PaymentRules = eventspec.PaymentRules{
		Mode:              holdfast.ModeTest,
		Account:           "acct_sandbox",
		FeePerUnitMinor:   150,
		MinimumTotalMinor: 50,
		Promos:            []eventspec.Promo{{Code: eventspec.PromoOf("FRIENDS"), Bps: 1000}},
	}
	return spec
}

// TestSeatsArePaidFor follows a card payment: the amount is recorded, the browser authorises it, the seats are sold,
// and the capture makes the tickets valid. The buyer switches to a second frontend halfway.
func TestSeatsArePaidFor(t *testing.T) {
	one, money := newPaidShop(t, pricedSpec())
	two := one.g.serve(money.payments)
	b := newBrowser(t)
	h := b.hold(one, theSeats(2, 3))
	b.confirm(one, h).wantError(409, "payment_not_begun")
	b.requestCheckout(one, h, checkouthttp.CheckoutRequest{Email: "ann@example.org", Name: "Ann", Promo: "NONE"}).
		wantError(400, "promo_unknown")
	c := b.checkout(one, h, checkouthttp.CheckoutRequest{Email: "ann@example.org", Name: "Ann", Promo: "friends"})
	if c.Attempt != 1 || c.ClientSecret == "" || c.Provider != "sandbox" || c.Quote.Total.AmountMinor != 9000+300 ||
		!c.TestMode ||
		c.RemainingMs <= 0 {
		t.Fatalf("begun: %+v", c)
	}
	if k := b.confirm(one, h).wantPayment("pending"); k.NextPollMs <= 0 {
		t.Errorf("before the payment: %+v", k)
	}
	if status := money.pay(c.ClientSecret, "pm_card_visa_chargeDeclined"); status != 402 {
		t.Fatalf("a declined card: %d", status)
	}
	if k := b.confirm(one, h).wantPayment("declined"); k.Message == "" {
		t.Errorf("declined: %+v", k)
	}
	b.move(one, two)
	if again := b.checkout(two, h, annsDetails); again.ClientSecret != c.ClientSecret || again.Attempt != 1 {
		t.Errorf("the other frontend continues with %+v, the first began %+v", again, c)
	}
	if status := money.pay(c.ClientSecret, "pm_card_visa"); status != 200 {
		t.Fatalf("a valid card: %d", status)
	}
	k := b.confirm(two, h).wantPayment("sold")
	if k.Order == "" || k.URL == "" {
		t.Fatalf("paid: %+v", k)
	}
	b.confirm(two, h).want(200) // confirming again is harmless
	b.awaitOrder(two, k.Order, "paid")
	var tickets orders.TicketsResponse
	b.api(two, "GET", "/api/v1/orders/"+k.Order+"/tickets", nil).want(200).into(&tickets)
	if len(tickets.Tickets) != 2 || !tickets.Tickets[0].Valid {
		t.Errorf("%+v", tickets)
	}
}

// Some payment methods, such as iDEAL, charge the buyer at once instead of authorizing first and capturing later. The
// seats must stay held until the buyer confirms, and are then sold without a separate capture.
func TestMethodsThatCaptureAtOnce(t *testing.T) {
	g := newTestCluster(t, pricedSpec())
	money := newBank(g)
	money.methods = payment.Methods{"card", "ideal"}
	s := g.serveEdge(money.directPayments().ProviderInfo(), g.serve(money.payments).base)
	b := newBrowser(t)
	h := b.hold(s, bestSeats(2))
	c := b.checkout(s, h, annsDetails)
	if !slices.Equal(c.PaymentMethods, money.methods) || c.RemainingMs < 10*60_000 {
		t.Fatalf("%+v", c)
	}
	id, _, _ := strings.Cut(c.ClientSecret, "_secret_")
	terms, _ := money.IntentSettings(payment.Ref(id))
	if terms.CaptureMethod != "automatic" ||
		!slices.Equal(terms.Methods, money.methods) {
		t.Fatalf("the payment is %+v", terms)
	}
	if status := money.pay(c.ClientSecret, "pm_sandbox_ideal"); status != 200 {
		t.Fatalf("status %d", status)
	}
	b.confirm(s, h).wantPayment("pending") // the buyer has not confirmed at the bank yet
	must(t, money.Act(payment.Ref(id), sandbox.ActAuthenticate, sandbox.ActArguments{}))
	k := b.confirm(s, h).wantPayment("sold")
	var o orders.OrderResponse
	b.api(s, "GET", "/api/v1/orders/"+k.Order, nil).want(200).into(&o)
	if o.State != "paid" {
		t.Errorf("%+v", o)
	}
}

// A live publishable key must not be combined with a test secret key: buyers would enter real cards for test payments.
func TestKeysOfTwoModesAreRefused(t *testing.T) {
	settles, money := newPaidShop(t, pricedSpec())
	s := settles.g.serveEdge(checkout.ProviderInfo{Name: "stripe", PublishableKey: "pk_live_1"}, settles.base)
	b := newBrowser(t)
	h := b.hold(s, bestSeats(1))
	b.requestCheckout(s, h, annsDetails).wantError(503, checkout.ErrUnavailable.Code)
	if n := len(money.Payments()); n != 0 {
		t.Errorf("%d payments were created", n)
	}
}

// A frontend with the payment provider's test keys must refuse checkout for an event that takes real money. It must
// also refuse an event that uses a different account at the provider.
func TestEventOfAnotherPaymentModeIsNotPaid(t *testing.T) {
	for what, change := range map[string]func(*eventspec.PaymentRules){
		"live":            func(c *eventspec.PaymentRules) { c.Mode = holdfast.ModeLive },
		"another account": func(c *eventspec.PaymentRules) { c.Account = "acct_other" },
	} {
		spec := pricedSpec()
		change(&spec.PaymentRules)
		s, money := newPaidShop(t, spec)
		b := newBrowser(t)
		h := b.hold(s, bestSeats(1))
		if a := b.requestCheckout(s, h, annsDetails).want(503); a.code() != checkout.ErrUnavailable.Code {
			t.Errorf("%s: %s", what, a.body)
		}
		if n := len(money.Payments()); n != 0 {
			t.Errorf("%s: %d payments were created", what, n)
		}
		// An open attempt would keep the organizer from correcting the event.
		b.confirm(s, h).wantError(409, "payment_not_begun")
	}
}

// Polling a payment's status must make only one read request to the payment provider. Repeating the request that
// creates the payment would waste the provider's rate limit, which is needed for charging buyers.
func TestPaymentPollsCreateNoPayments(t *testing.T) {
	s, money := newPaidShop(t, pricedSpec())
	b := newBrowser(t)
	h := b.hold(s, bestSeats(1))
	b.checkout(s, h, annsDetails)
	before := money.Counts()
	for range 5 {
		b.confirm(s, h).wantPayment("pending")
	}
	if after := money.Counts(); after.Replayed != before.Replayed || after.Requests != before.Requests+5 {
		t.Errorf("before five polls %+v, after them %+v", before, after)
	}
}

// countedKeys wraps a client to count how many encryption keys for personal data are stored.
type countedKeys struct {
	person.Store
	put atomic.Int64
}

func (k *countedKeys) PutPersonKey(ctx context.Context, key holdfast.PersonKey) error {
	k.put.Add(1)
	return k.Store.PutPersonKey(ctx, key)
}

// A hold has a limited number of payment attempts and encryption keys. Retrying the checkout while the provider is down
// must not use them up.
func TestCheckoutRetriesWhileTheProviderIsDown(t *testing.T) {
	g := newTestCluster(t, pricedSpec())
	money := newBank(g)
	keys := &countedKeys{Store: person.StoreOf(g.cluster.Client())}
	s := g.serve(money.payments, failedPaymentsPerHour(1000), func(c *Config) {
		c.Persons = person.NewVault(person.RandomMasterKeys(), keys)
	})
	b := newBrowser(t)
	h := b.hold(s, bestSeats(2))
	must(t, money.SetFaults(sandbox.Fault{Kind: sandbox.Unavailable}))
	for range 10 {
		b.requestCheckout(s, h, annsDetails).wantError(503, "payment_unknown")
	}
	must(t, money.SetFaults())
	c := b.checkout(s, h, annsDetails)
	if n := keys.put.Load(); c.Attempt != 1 || n != 1 {
		t.Errorf("attempt %d, and %d keys for personal data: a hold may have eight", c.Attempt, n)
	}
	money.pay(c.ClientSecret, "pm_card_visa")
	b.confirm(s, h).wantPayment("sold")
}

// Without JavaScript, submitting the checkout form begins the payment. The buyer then pays on the sandbox provider's
// page, and returns to the checkout page for the result.
func TestPayingWithoutJavaScript(t *testing.T) {
	s, money := newPaidShop(t, pricedSpec())
	b := newBrowser(t)
	b.form(s, "/e/evening/seats", "/e/evening/hold", url.Values{"count": {"2"}, "section": {"0"}}).want(303)
	const at = "/e/evening/checkout"
	submit := func(action, promo string) answer {
		fields := url.Values{"email": {"a@example.org"}, "name": {"Ann"}, "promo": {promo}, "action": {action}}
		return b.form(s, at, at, fields)
	}
	submit("promo", "FRIENDS").wantText("93.00")
	submit("pay", "NONE").want(200).wantText("promo code is not valid")
	submit("pay", "").wantRedirect(at)
	secret := b.get(s, at).want(200).wantText(`action="http://bank/`).find(clientSecretField)
	money.pay(secret, "pm_card_visa")
	if a := b.get(s, "/e/evening/checkout").want(303); !strings.HasPrefix(a.header.Get("Location"), "/o/ord_") {
		t.Errorf("after paying: %s", a.header.Get("Location"))
	}
}

// Forged payment webhooks are refused. A frontend with no payment provider configured answers webhooks with 503.
func TestWebhookResponses(t *testing.T) {
	s, _ := newPaidShop(t, pricedSpec())
	b := newBrowser(t)
	b.do("POST", s.base+"/webhooks/stripe", map[string]string{"id": "evt_1"}, "Stripe-Signature", "t=1,v1=00").
		wantError(400, "payment_forged")
	a := b.do("POST", s.g.serve().base+"/webhooks/stripe", map[string]string{"id": "evt_1"})
	if a.status != 503 ||
		a.header.Get("Retry-After") == "" {
		t.Errorf("a webhook without payments: %d %s", a.status, a.body)
	}
}

// The slow type wraps checkout.Payments to simulate a payment provider that takes 4 s for each request.
type slow struct {
	checkout.Payments
	clock *testClock
}

func (s slow) GetOrCreate(ctx context.Context, p checkout.Attempt) (checkout.Form, error) {
	s.clock.advance(4 * time.Second)
	return s.Payments.GetOrCreate(ctx, p)
}

func (s slow) CheckStatus(ctx context.Context, a checkout.Attempt) (checkout.PaymentStatus, error) {
	s.clock.advance(4 * time.Second)
	return s.Payments.CheckStatus(ctx, a)
}

// Time spent waiting for the provider is subtracted from the countdown on the page.
func TestRemainingTimeExcludesTheProvidersResponseTime(t *testing.T) {
	spec := pricedSpec()
	spec.HoldRules.HoldTTLMs = 10_000
	spec.HoldRules.PayWindowMs = 10_000
	g := newTestCluster(t, spec)
	direct := newBank(g).directPayments()
	s := g.serve(func(c *Config) { c.Payments = slow{direct, g.clock} })
	b := newBrowser(t)
	h := b.hold(s, theSeats(2))
	c := b.checkout(s, h, annsDetails)
	if c.RemainingMs > 6000 || c.RemainingMs < 4000 {
		t.Errorf("4 s after the payment began, %d ms of 10 s are left", c.RemainingMs)
	}
	// The shard's clock is stopped in this test, so the shard still reports 10 s left to pay. The frontend must
	// subtract the 4 s that the call to the provider took.
	if k := b.confirm(s, h).wantPayment("pending"); k.RemainingMs > 6000 {
		t.Errorf("after 4 s without the shard's clock: %+v", k)
	}
}

// Once the payment window has ended, the buyer sees no time left, even though the hold survives for a grace period
// while the provider's answer is awaited.
func TestNoRemainingTimeInTheGracePeriod(t *testing.T) {
	spec := pricedSpec()
	spec.HoldRules.HoldTTLMs = 10_000
	spec.HoldRules.PayWindowMs = 10_000
	s, money := newPaidShop(t, spec)
	b := newBrowser(t)
	h := b.hold(s, theSeats(2))
	b.checkout(s, h, annsDetails)
	must(t, money.SetFaults(sandbox.Fault{Kind: sandbox.Down, ForMs: time.Hour.Milliseconds()}))
	s.g.cluster.Advance(10_100 * time.Millisecond)
	if got := b.api(s, "GET", "/api/v1/holds/"+h.ID, nil).
		want(200).
		hold(); got.State != "closing" ||
		got.RemainingMs != 0 {
		t.Errorf("in the grace period: %+v", got)
	}
}

func TestOnlyThePaymentPageKeepsItsPopUps(t *testing.T) {
	s, _ := newPaidShop(t, pricedSpec())
	b := newBrowser(t)
	b.checkout(s, b.hold(s, bestSeats(1)), annsDetails)
	for path, want := range map[string]string{"/e/evening/checkout": "same-origin-allow-popups", "/find": "same-origin"} {
		if got := b.get(s, path).want(200).header.Get("Cross-Origin-Opener-Policy"); got != want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
}

// After a declined card, a buyer may want to pay with another one and get no invoice for the company.
func TestDetailsCanBeChangedAfterAPaymentHasBegun(t *testing.T) {
	s, _ := newPaidShop(t, pricedSpec())
	b := newBrowser(t)
	path := "/e/" + pricedSpec().Name + "/checkout"
	h := b.hold(s, bestSeats(1))
	b.checkout(s, h, annsDetails)
	b.get(s, path).wantText("Change my details")
	b.form(s, path, path, url.Values{"action": {"edit"}, "name": {"Ann"}}).want(200).wantText("Contact details", `value="Ann"`)
	if again := b.checkout(s, h, annsDetails); again.Attempt != 2 {
		t.Errorf("the new details begin the attempt %d", again.Attempt)
	}
}
