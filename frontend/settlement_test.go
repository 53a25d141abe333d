package frontend

import (
	"bytes"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/frontend/checkout"
	"github.com/holdfast-db/holdfast/frontend/mac"
	"github.com/holdfast-db/holdfast/frontend/secretfile"
	"github.com/holdfast-db/holdfast/payment/sandbox"
)

// A frontend that lacks the payment provider's API key forwards payment requests and webhooks to a frontend that has it
// (a settlement frontend). If that one is down, it tries another. Buyers see the same errors as without forwarding.
func TestFrontendSellsWithoutTheProvidersKey(t *testing.T) {
	g := newTestCluster(t, pricedSpec())
	money := newBank(g)
	settlement := money.settlement()
	settles := g.serve(func(c *Config) { c.Payments = settlement })
	edge, err := checkout.NewSettlementClient(testSecrets.SettlementKeys, []string{"http://127.0.0.1:1", settles.base}, settlement.Provider())
	if err != nil {
		t.Fatal(err)
	}
	edge.Now = g.clock.now
	s := g.serve(func(c *Config) { c.Payments = edge })
	b := newBrowser(t)
	h := b.api(s, "POST", "/api/v1/events/evening/holds", createHoldRequest{Best: &bestRequest{Count: 2}}).want(201).hold()
	who := checkoutRequest{Mail: "ann@example.org", Name: "Ann"}
	if err := money.SetFaults(sandbox.Fault{Kind: sandbox.Unavailable}); err != nil {
		t.Fatal(err)
	}
	if a := b.api(s, "POST", "/api/v1/holds/"+h.ID+"/checkout", who).want(503); a.code() != "payment_unknown" || !strings.Contains(string(a.body), "retry_after_ms") {
		t.Errorf("%s", a.body)
	}
	if err := money.SetFaults(); err != nil {
		t.Fatal(err)
	}
	var c checkoutResponse
	b.api(s, "POST", "/api/v1/holds/"+h.ID+"/checkout", who).want(200).into(&c)
	if c.ClientSecret == "" || !c.TestMode || c.PublishableKey == "" {
		t.Fatalf("%+v", c)
	}
	money.pay(c.ClientSecret, "pm_card_visa_chargeDeclined")
	var k paymentStatusResponse
	if b.api(s, "POST", "/api/v1/holds/"+h.ID+"/confirm", nil).want(200).into(&k); k.State != "declined" {
		t.Errorf("%+v", k)
	}
	money.pay(c.ClientSecret, "pm_card_visa")
	if b.api(s, "POST", "/api/v1/holds/"+h.ID+"/confirm", nil).want(200).into(&k); k.State != "sold" {
		t.Errorf("%+v", k)
	}
	// A webhook above the size limit for forms must still be forwarded, and fail only the signature check.
	large := strings.Repeat("x", 200<<10)
	if a := b.do("POST", s.base+"/webhooks/stripe", map[string]string{"id": "evt_1", "data": large}, "Stripe-Signature", "t=1,v1=00").want(400); a.code() != "payment_forged" {
		t.Errorf("%s", a.body)
	}
}

// A settlement frontend refuses requests that are signed with another secret or have a stale timestamp. A frontend
// without the provider's key does not forward the requests of other frontends.
func TestOnlyFrontendsOfTheClusterAreSettledFor(t *testing.T) {
	g := newTestCluster(t, pricedSpec())
	settlement := newBank(g).settlement()
	settles := g.serve(func(c *Config) { c.Payments = settlement })
	clientOf := func(key func() mac.Keys, address string, ahead time.Duration) *checkout.SettlementClient {
		c, err := checkout.NewSettlementClient(key, []string{address}, checkout.Provider{})
		if err != nil {
			t.Fatal(err)
		}
		c.Now = func() time.Time { return g.clock.now().Add(ahead) }
		return c
	}
	begin := func(c *checkout.SettlementClient) error {
		_, err := c.Begin(t.Context(), checkout.Attempt{Event: g.event, Hold: holdfast.HoldID{1}, Number: 1, Amount: holdfast.Money{AmountMinor: 100, Currency: "eur"}, Since: time.Now()})
		return err
	}
	key := testSecrets.SettlementKeys
	if err := begin(clientOf(key, settles.base, 0)); err == nil || errors.Is(err, checkout.ErrNotSigned) || errors.Is(err, checkout.ErrUnavailable) {
		t.Errorf("a request for an unknown hold: %v", err)
	}
	for what, c := range map[string]*checkout.SettlementClient{
		"another secret":       clientOf(NewSecrets(secretfile.Secret{4}).SettlementKeys, settles.base, 0),
		"a clock that is slow": clientOf(key, settles.base, -2*checkout.SignatureLife),
		"a clock that is fast": clientOf(key, settles.base, 2*checkout.SignatureLife),
	} {
		if err := begin(c); !errors.Is(err, checkout.ErrUnavailable) {
			t.Errorf("%s: %v", what, err)
		}
	}
	res, err := http.Post(settles.base+checkout.SettlementPath+"begin", "application/json", bytes.NewReader([]byte("{}")))
	if err != nil {
		t.Fatal(err)
	}
	res.Body.Close()
	if res.StatusCode != http.StatusUnauthorized {
		t.Errorf("without a signature: %d", res.StatusCode)
	}
	middle := g.serve(func(c *Config) { c.Payments = clientOf(key, settles.base, 0) })
	if err := clientOf(key, middle.base, 0).Webhook(t.Context(), []byte("{}"), ""); !errors.Is(err, checkout.ErrUnavailable) {
		t.Errorf("a frontend without the provider's key handled a payment for another: %v", err)
	}
}
