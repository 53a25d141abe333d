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

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/checkout"
	"github.com/holdfast-db/holdfast/frontend/person"
	"github.com/holdfast-db/holdfast/frontend/settlement"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/payment"
	"github.com/holdfast-db/holdfast/payment/sandbox"
	"github.com/holdfast-db/holdfast/payment/stripe"
)

// bank is a sandbox payment provider for one test.
type bank struct {
	*sandbox.Server
	provider payment.Provider
	g        *testCluster
	methods  payment.Methods                       // the payment methods that buyers are offered
	pay      func(clientSecret, method string) int // pays like the buyer's browser
}

func newBank(g *testCluster) *bank {
	g.t.Helper()
	// Align the cluster's clock with the provider's, because workers look up payments by their start time.
	g.cluster.SetWall(time.Now())
	server, err := sandbox.New(sandbox.Config{})
	if err != nil {
		g.t.Fatal(err)
	}
	g.t.Cleanup(func() { server.Close() })
	secret, publishable := server.Keys()
	p, err := stripe.New(stripe.Config{Key: secret, Backend: "http://bank", Transport: server.Transport(), WebhookSecrets: []payment.Secret{payment.NewSecret("whsec_test")}})
	if err != nil {
		g.t.Fatal(err)
	}
	b := &bank{Server: server, provider: p, g: g}
	b.pay = func(clientSecret, method string) int {
		form := url.Values{"key": {publishable.Reveal()}, "client_secret": {clientSecret}, "payment_method": {method}, "return_url": {"http://shop.test/"}}
		id, _, _ := strings.Cut(clientSecret, "_secret_")
		r, _ := http.NewRequest("POST", "http://bank/v1/payment_intents/"+id+"/confirm", strings.NewReader(form.Encode()))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		resp, err := server.Transport().RoundTrip(r)
		if err != nil {
			g.t.Fatal(err)
		}
		resp.Body.Close()
		return resp.StatusCode
	}
	return b
}

// settlement starts a settlement worker, and returns the checkout.Settlement that uses it.
func (b *bank) settlement() *checkout.Settlement {
	b.g.t.Helper()
	c := b.g.cluster.Client()
	ctx, cancel := context.WithCancel(context.Background())
	w, err := settlement.New(ctx, settlement.Config{Client: c, Provider: b.provider, Name: "w" + b.g.t.Name(), EffectsAtOnce: 4})
	if err != nil {
		b.g.t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { _ = w.Run(ctx) })
	b.g.t.Cleanup(func() { cancel(); running.Wait(); w.Close() })
	return checkout.NewSettlement(c, b.provider, w, checkout.Provider{Name: "sandbox", PublishableKey: "pk_test_x", SandboxURL: "http://bank", Methods: b.methods})
}

func pricedSpec() command.EventSpec {
	spec := hallSpec("evening")
	spec.PaymentRules = command.PaymentRules{Mode: holdfast.ModeTest, Account: "acct_sandbox", FeePerUnitMinor: 150, LeastMinor: 50,
		Promos: []command.Promo{{Code: command.PromoOf("FRIENDS"), Bps: 1000}}}
	return spec
}

// TestSeatsArePaidFor follows a card payment: the amount is recorded, the browser authorises it, the seats are sold,
// and the capture makes the tickets valid. The buyer switches to a second frontend halfway.
func TestSeatsArePaidFor(t *testing.T) {
	g := newTestCluster(t, pricedSpec())
	money := newBank(g)
	settlement := money.settlement()
	one := g.serve(func(c *Config) { c.Payments = settlement })
	two := g.serve(func(c *Config) { c.Payments = settlement })
	b := newBrowser(t)
	h := b.api(one, "POST", "/api/v1/events/evening/holds", createHoldRequest{Seats: []holdfast.SeatIndex{2, 3}}).want(201).hold()
	checkout, confirm := "/api/v1/holds/"+h.ID+"/checkout", "/api/v1/holds/"+h.ID+"/confirm"
	if a := b.api(one, "POST", confirm, nil).want(409); a.code() != "payment_not_begun" {
		t.Errorf("%s", a.body)
	}
	if a := b.api(one, "POST", checkout, checkoutRequest{Mail: "ann@example.org", Name: "Ann", Promo: "NONE"}).want(400); a.code() != "promo_unknown" {
		t.Errorf("%s", a.body)
	}
	var c checkoutResponse
	b.api(one, "POST", checkout, checkoutRequest{Mail: "ann@example.org", Name: "Ann", Promo: "friends"}).want(200).into(&c)
	if c.Attempt != 1 || c.ClientSecret == "" || c.Provider != "sandbox" || c.Quote.Total.AmountMinor != 9000+300 || !c.TestMode || c.RemainingMs <= 0 {
		t.Fatalf("begun: %+v", c)
	}
	var k paymentStatusResponse
	b.api(one, "POST", confirm, nil).want(200).into(&k)
	if k.State != "pending" || k.NextPollMs <= 0 {
		t.Errorf("before the payment: %+v", k)
	}
	if status := money.pay(c.ClientSecret, "pm_card_visa_chargeDeclined"); status != 402 {
		t.Fatalf("a declined card: %d", status)
	}
	b.api(one, "POST", confirm, nil).want(200).into(&k)
	if k.State != "declined" || k.Message == "" {
		t.Errorf("declined: %+v", k)
	}
	b.move(one, two)
	var again checkoutResponse
	b.api(two, "POST", checkout, checkoutRequest{Mail: "ann@example.org", Name: "Ann"}).want(200).into(&again)
	if again.ClientSecret != c.ClientSecret || again.Attempt != 1 {
		t.Errorf("the other frontend continues with %+v, the first began %+v", again, c)
	}
	if status := money.pay(c.ClientSecret, "pm_card_visa"); status != 200 {
		t.Fatalf("a valid card: %d", status)
	}
	b.api(two, "POST", confirm, nil).want(200).into(&k)
	if k.State != "sold" || k.Order == "" || k.URL == "" {
		t.Fatalf("paid: %+v", k)
	}
	b.api(two, "POST", confirm, nil).want(200) // confirming again is harmless
	var o orderResponse
	until(t, "the payment is captured", func() bool {
		b.api(two, "GET", "/api/v1/orders/"+k.Order, nil).want(200).into(&o)
		return o.State == "paid"
	})
	var tickets ticketsResponse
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
	settlement := money.settlement()
	settles := g.serve(func(c *Config) { c.Payments = settlement })
	edge, err := checkout.NewSettlementClient(testSecrets.SettlementKeys, []string{settles.base}, settlement.Provider())
	if err != nil {
		t.Fatal(err)
	}
	edge.Now = g.clock.now
	s := g.serve(func(c *Config) { c.Payments = edge })
	b := newBrowser(t)
	h := b.api(s, "POST", "/api/v1/events/evening/holds", createHoldRequest{Best: &bestRequest{Count: 2}}).want(201).hold()
	var c checkoutResponse
	b.api(s, "POST", "/api/v1/holds/"+h.ID+"/checkout", checkoutRequest{Mail: "ann@example.org", Name: "Ann"}).want(200).into(&c)
	if !slices.Equal(c.PaymentMethods, money.methods) || c.RemainingMs < 10*60_000 {
		t.Fatalf("%+v", c)
	}
	id, _, _ := strings.Cut(c.ClientSecret, "_secret_")
	if terms, _ := money.Intent(payment.Ref(id)); terms.CaptureMethod != "automatic" || !slices.Equal(terms.Methods, money.methods) {
		t.Fatalf("the payment is %+v", terms)
	}
	if status := money.pay(c.ClientSecret, "pm_sandbox_ideal"); status != 200 {
		t.Fatalf("status %d", status)
	}
	var k paymentStatusResponse
	if b.api(s, "POST", "/api/v1/holds/"+h.ID+"/confirm", nil).want(200).into(&k); k.State != "pending" {
		t.Errorf("before the buyer has confirmed at the bank: %+v", k)
	}
	if err := money.Act(payment.Ref(id), sandbox.ActAuthenticate, sandbox.Arguments{}); err != nil {
		t.Fatal(err)
	}
	b.api(s, "POST", "/api/v1/holds/"+h.ID+"/confirm", nil).want(200).into(&k)
	var o orderResponse
	if b.api(s, "GET", "/api/v1/orders/"+k.Order, nil).want(200).into(&o); k.State != "sold" || o.State != "paid" {
		t.Errorf("%+v, %+v", k, o)
	}
}

// A live publishable key must not be combined with a test secret key: buyers would enter real cards for test payments.
func TestKeysOfTwoModesAreRefused(t *testing.T) {
	g := newTestCluster(t, pricedSpec())
	money := newBank(g)
	settlement := money.settlement()
	settles := g.serve(func(c *Config) { c.Payments = settlement })
	edge, err := checkout.NewSettlementClient(testSecrets.SettlementKeys, []string{settles.base}, checkout.Provider{Name: "stripe", PublishableKey: "pk_live_1"})
	if err != nil {
		t.Fatal(err)
	}
	edge.Now = g.clock.now
	s := g.serve(func(c *Config) { c.Payments = edge })
	b := newBrowser(t)
	h := b.api(s, "POST", "/api/v1/events/evening/holds", createHoldRequest{Best: &bestRequest{Count: 1}}).want(201).hold()
	if a := b.api(s, "POST", "/api/v1/holds/"+h.ID+"/checkout", checkoutRequest{Mail: "ann@example.org", Name: "Ann"}).want(503); a.code() != checkout.ErrUnavailable.Code {
		t.Errorf("%s", a.body)
	}
	if n := len(money.Payments()); n != 0 {
		t.Errorf("%d payments were created", n)
	}
}

// A frontend with the payment provider's test keys must refuse checkout for an event that takes real money. It must
// also refuse an event that uses a different account at the provider.
func TestEventOfAnotherPaymentModeIsNotPaid(t *testing.T) {
	for what, change := range map[string]func(*command.PaymentRules){
		"live":            func(c *command.PaymentRules) { c.Mode = holdfast.ModeLive },
		"another account": func(c *command.PaymentRules) { c.Account = "acct_other" },
	} {
		spec := pricedSpec()
		change(&spec.PaymentRules)
		g := newTestCluster(t, spec)
		money := newBank(g)
		settlement := money.settlement()
		s := g.serve(func(c *Config) { c.Payments = settlement })
		b := newBrowser(t)
		h := b.api(s, "POST", "/api/v1/events/evening/holds", createHoldRequest{Best: &bestRequest{Count: 1}}).want(201).hold()
		if a := b.api(s, "POST", "/api/v1/holds/"+h.ID+"/checkout", checkoutRequest{Mail: "ann@example.org", Name: "Ann"}).want(503); a.code() != checkout.ErrUnavailable.Code {
			t.Errorf("%s: %s", what, a.body)
		}
		if n := len(money.Payments()); n != 0 {
			t.Errorf("%s: %d payments were created", what, n)
		}
	}
}

// Polling a payment's status must make only one read request to the payment provider. Repeating the request that
// creates the payment would waste the provider's rate limit, which is needed for charging buyers.
func TestPaymentPollsCreateNoPayments(t *testing.T) {
	g := newTestCluster(t, pricedSpec())
	money := newBank(g)
	settlement := money.settlement()
	s := g.serve(func(c *Config) { c.Payments = settlement })
	b := newBrowser(t)
	h := b.api(s, "POST", "/api/v1/events/evening/holds", createHoldRequest{Best: &bestRequest{Count: 1}}).want(201).hold()
	var c checkoutResponse
	b.api(s, "POST", "/api/v1/holds/"+h.ID+"/checkout", checkoutRequest{Mail: "ann@example.org", Name: "Ann"}).want(200).into(&c)
	before := money.Counts()
	for range 5 {
		var k paymentStatusResponse
		if b.api(s, "POST", "/api/v1/holds/"+h.ID+"/confirm", nil).want(200).into(&k); k.State != "pending" {
			t.Errorf("%+v", k)
		}
	}
	if after := money.Counts(); after.Replayed != before.Replayed || after.Requests != before.Requests+5 {
		t.Errorf("before five polls %+v, after them %+v", before, after)
	}
}

// countedKeys wraps a client to count how many encryption keys for personal data are stored.
type countedKeys struct {
	*client.Client
	put atomic.Int64
}

func (k *countedKeys) PutPersonKey(ctx context.Context, key holdfast.PersonKey) error {
	k.put.Add(1)
	return k.Client.PutPersonKey(ctx, key)
}

// A hold has a limited number of payment attempts and encryption keys. Retrying the checkout while the provider is down
// must not use them up.
func TestCheckoutRetriesWhileTheProviderIsDown(t *testing.T) {
	g := newTestCluster(t, pricedSpec())
	money := newBank(g)
	settlement, keys := money.settlement(), &countedKeys{Client: g.cluster.Client()}
	s := g.serve(func(c *Config) {
		c.Payments, c.Limits.AddressFailedPaymentsPerHour = settlement, 1000
		c.Persons = person.NewVault(person.RandomMasterKeys(), keys)
	})
	b := newBrowser(t)
	h := b.api(s, "POST", "/api/v1/events/evening/holds", createHoldRequest{Best: &bestRequest{Count: 2}}).want(201).hold()
	if err := money.SetFaults(sandbox.Fault{Kind: sandbox.Unavailable}); err != nil {
		t.Fatal(err)
	}
	begin := func() answer {
		return b.api(s, "POST", "/api/v1/holds/"+h.ID+"/checkout", checkoutRequest{Mail: "ann@example.org", Name: "Ann"})
	}
	for range 10 {
		if a := begin().want(503); a.code() != "payment_unknown" {
			t.Fatalf("%s", a.body)
		}
	}
	if err := money.SetFaults(); err != nil {
		t.Fatal(err)
	}
	var c checkoutResponse
	begin().want(200).into(&c)
	if n := keys.put.Load(); c.Attempt != 1 || n != 1 {
		t.Errorf("attempt %d, and %d keys for personal data: a hold may have eight", c.Attempt, n)
	}
	money.pay(c.ClientSecret, "pm_card_visa")
	var k paymentStatusResponse
	b.api(s, "POST", "/api/v1/holds/"+h.ID+"/confirm", nil).want(200).into(&k)
	if k.State != "sold" {
		t.Errorf("%+v", k)
	}
}

// The checkout form begins the payment, the buyer pays on the sandbox's page, and the checkout page picks up the
// result.
func TestPayingWithoutJavaScript(t *testing.T) {
	g := newTestCluster(t, pricedSpec())
	money := newBank(g)
	settlement := money.settlement()
	s := g.serve(func(c *Config) { c.Payments = settlement })
	b := newBrowser(t)
	b.form(s, "/e/evening/seats", "/e/evening/hold", url.Values{"count": {"2"}, "section": {"0"}}).want(303)
	if a := b.form(s, "/e/evening/checkout", "/e/evening/checkout", url.Values{"mail": {"a@example.org"}, "name": {"Ann"}, "promo": {"FRIENDS"}, "action": {"promo"}}); !strings.Contains(string(a.body), "93.00") {
		t.Errorf("the promotion is not applied: %s", a.body)
	}
	if a := b.form(s, "/e/evening/checkout", "/e/evening/checkout", url.Values{"mail": {"a@example.org"}, "name": {"Ann"}, "promo": {"NONE"}, "action": {"pay"}}); a.status != 200 || !strings.Contains(string(a.body), "no such promotion code") {
		t.Errorf("a wrong promotion code: %d %s", a.status, a.body)
	}
	if a := b.form(s, "/e/evening/checkout", "/e/evening/checkout", url.Values{"mail": {"a@example.org"}, "name": {"Ann"}, "action": {"pay"}}); a.header.Get("Location") != "/e/evening/checkout" {
		t.Fatalf("%d %s", a.status, a.body)
	}
	page := string(b.do("GET", s.base+"/e/evening/checkout", nil).want(200).body)
	_, secret, _ := strings.Cut(page, `name="client_secret" value="`)
	secret, _, _ = strings.Cut(secret, `"`)
	if secret == "" || !strings.Contains(page, `action="http://bank/`) {
		t.Fatalf("%s", page)
	}
	money.pay(secret, "pm_card_visa")
	if a := b.do("GET", s.base+"/e/evening/checkout", nil).want(303); !strings.HasPrefix(a.header.Get("Location"), "/o/ord_") {
		t.Errorf("after paying: %s", a.header.Get("Location"))
	}
}

// Forged payment webhooks are refused. A frontend with no payment provider configured answers webhooks with 503.
func TestWebhookResponses(t *testing.T) {
	g := newTestCluster(t, pricedSpec())
	settlement := newBank(g).settlement()
	s := g.serve(func(c *Config) { c.Payments = settlement })
	b := newBrowser(t)
	if a := b.do("POST", s.base+"/webhooks/stripe", map[string]string{"id": "evt_1"}, "Stripe-Signature", "t=1,v1=00"); a.status != 400 || a.code() != "payment_forged" {
		t.Errorf("a forged webhook: %d %s", a.status, a.body)
	}
	if a := b.do("POST", g.serve().base+"/webhooks/stripe", map[string]string{"id": "evt_1"}); a.status != 503 || a.header.Get("Retry-After") == "" {
		t.Errorf("a webhook without payments: %d %s", a.status, a.body)
	}
}

// slow wraps checkout.Payments to simulate a payment provider that takes 4 s for each request.
type slow struct {
	checkout.Payments
	clock *testClock
}

func (s slow) Begin(ctx context.Context, p checkout.Attempt) (string, error) {
	s.clock.advance(4 * time.Second)
	return s.Payments.Begin(ctx, p)
}

func (s slow) Check(ctx context.Context, a checkout.Attempt) (checkout.PaymentStatus, error) {
	s.clock.advance(4 * time.Second)
	return s.Payments.Check(ctx, a)
}

// Time spent waiting for the provider is subtracted from the countdown on the page.
func TestRemainingTimeExcludesTheProvidersResponseTime(t *testing.T) {
	spec := pricedSpec()
	spec.Rules.HoldTTLMs, spec.Rules.PayWindowMs = 10_000, 10_000
	g := newTestCluster(t, spec)
	settlement := newBank(g).settlement()
	s := g.serve(func(c *Config) { c.Payments = slow{settlement, g.clock} })
	b := newBrowser(t)
	h := b.api(s, "POST", "/api/v1/events/evening/holds", createHoldRequest{Seats: []holdfast.SeatIndex{2}}).want(201).hold()
	var c checkoutResponse
	b.api(s, "POST", "/api/v1/holds/"+h.ID+"/checkout", checkoutRequest{Mail: "ann@example.org", Name: "Ann"}).want(200).into(&c)
	if c.RemainingMs > 6000 || c.RemainingMs < 4000 {
		t.Errorf("4 s after the payment began, %d ms of 10 s are left", c.RemainingMs)
	}
	var k paymentStatusResponse
	b.api(s, "POST", "/api/v1/holds/"+h.ID+"/confirm", nil).want(200).into(&k)
	// The shard's clock stands still in this test, so it still reports 10 s. The frontend must subtract the 4 s that
	// this call took.
	if k.State != "pending" || k.RemainingMs > 6000 {
		t.Errorf("after 4 s without the shard's clock: %+v", k)
	}
}

// Once the payment window has ended, the buyer sees no time left, even though the hold survives for a grace period
// while the provider's answer is awaited.
func TestNoRemainingTimeInTheGracePeriod(t *testing.T) {
	spec := pricedSpec()
	spec.Rules.HoldTTLMs, spec.Rules.PayWindowMs = 10_000, 10_000
	g := newTestCluster(t, spec)
	money := newBank(g)
	settlement := money.settlement()
	s := g.serve(func(c *Config) { c.Payments = settlement })
	b := newBrowser(t)
	h := b.api(s, "POST", "/api/v1/events/evening/holds", createHoldRequest{Seats: []holdfast.SeatIndex{2}}).want(201).hold()
	b.api(s, "POST", "/api/v1/holds/"+h.ID+"/checkout", checkoutRequest{Mail: "ann@example.org", Name: "Ann"}).want(200)
	if err := money.SetFaults(sandbox.Fault{Kind: sandbox.Down, ForMs: time.Hour.Milliseconds()}); err != nil {
		t.Fatal(err)
	}
	g.cluster.Advance(10_100 * time.Millisecond)
	if got := b.api(s, "GET", "/api/v1/holds/"+h.ID, nil).want(200).hold(); got.State != "closing" || got.RemainingMs != 0 {
		t.Errorf("in the grace period: %+v", got)
	}
}
