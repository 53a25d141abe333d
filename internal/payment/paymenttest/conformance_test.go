package paymenttest

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	api "github.com/stripe/stripe-go/v76"
	"github.com/stripe/stripe-go/v76/paymentintent"

	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
)

// TestSandbox runs the conformance suite against the sandbox, over real HTTP connections.
func TestSandbox(t *testing.T) {
	Run(t, func(t *testing.T) Fixture {
		s := startSandbox(t)
		web := httptest.NewServer(s.Handler())
		t.Cleanup(web.Close)
		secret, _ := s.Keys()
		client, err := stripe.New(stripe.Config{APIKey: secret, BaseURL: web.URL, Now: s.Now})
		must(t, err)
		return Fixture{Provider: client, Pay: payer(secret, web.URL), Now: s.Now}
	})
}

// TestStripe runs the conformance suite against Stripe's test mode. It is skipped unless a test key is configured.
func TestStripe(t *testing.T) {
	file := os.Getenv("HOLDFAST_STRIPE_TEST_KEY_FILE")
	if file == "" {
		t.Skip("HOLDFAST_STRIPE_TEST_KEY_FILE does not name a file with a key of Stripe's test mode")
	}
	secret, err := payment.ReadSecret(file, "")
	must(t, err)
	client, err := stripe.New(stripe.Config{APIKey: secret})
	must(t, err)
	if err := client.CheckPublishable("pk_test_"); err != nil {
		t.Fatal("the key is not of test mode")
	}
	Run(t, func(*testing.T) Fixture {
		return Fixture{Provider: client, Pay: payer(secret, api.APIURL)}
	})
}

func startSandbox(t *testing.T) *sandbox.Server {
	t.Helper()
	s, err := sandbox.New(sandbox.Config{ReadsPerSecond: 10_000, WritesPerSecond: 10_000})
	must(t, err)
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// payer returns a function that confirms a payment in place of the buyer's browser. It uses the secret key and a test
// payment method, which Stripe allows in test mode.
func payer(secret payment.Secret, url string) func(context.Context, payment.Payment, string) error {
	client := paymentintent.Client{Key: secret.Reveal(), B: api.GetBackendWithConfig(api.APIBackend, &api.BackendConfig{
		URL: api.String(url), MaxNetworkRetries: api.Int64(0), HTTPClient: &http.Client{},
		LeveledLogger: &api.LeveledLogger{Level: api.LevelNull},
	})}
	return func(ctx context.Context, p payment.Payment, method string) error {
		params := &api.PaymentIntentConfirmParams{PaymentMethod: api.String(method)}
		params.Context = ctx
		_, err := client.Confirm(string(p.Ref), params)
		return err
	}
}
