package webtest

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
)

// UnpaidOrder buys two seats with a card that is authorized but then fails to be charged. It returns the order's API id
// and the URL path of its page.
func UnpaidOrder(t *testing.T, s *Frontend, money *Bank, b *Browser) (name, link string) {
	t.Helper()
	h := b.Hold(s, BestSeats(2))
	c := b.Checkout(s, h, AnnsDetails)
	money.Pay(c.ClientSecret, "pm_sandbox_captureFail")
	k := b.Confirm(s, h).WantPayment("sold")
	b.AwaitOrder(s, k.Order, "unpaid")
	_, link, _ = strings.Cut(k.URL, "/o/")
	return k.Order, "/o/" + link
}

// Bank is a sandbox payment provider for one test.
type Bank struct {
	*sandbox.Server
	Provider payment.Provider
	Cluster  *Cluster
	URL      string                                              // where browsers are told to pay
	Methods  payment.Methods                                     // the payment methods that buyers are offered
	Limits   payment.RateLimits                                  // of the shop's calls; zero means those of an ordinary account
	Pay      func(clientSecret, method string) int               // pays like the buyer's browser
	Handlers map[holdfast.EffectKind]paymentworker.EffectHandler // for emails and webhooks
	shared   *checkout.DirectPayments                            // see DirectPayments
	worker   *paymentworker.Worker                               // set with shared
}

// NewBank starts a payment sandbox, and sets the cluster's clock to the real time.
func NewBank(g *Cluster) *Bank {
	g.T.Helper()
	// Align the cluster's clock with the provider's, because workers look up payments by their start time.
	g.Shards.SetWall(time.Now())
	server, err := sandbox.New(sandbox.Config{})
	must(g.T, err)
	g.T.Cleanup(func() { server.Close() })
	secret, publishable := server.Keys()
	p, err := stripe.New(stripe.Config{
		APIKey:         secret,
		BaseURL:        "http://bank",
		Transport:      server.Transport(),
		WebhookSecrets: []payment.Secret{payment.NewSecret("whsec_test")},
	})
	must(g.T, err)
	b := &Bank{Server: server, Provider: p, Cluster: g, URL: "http://bank"}
	b.Pay = func(clientSecret, method string) int {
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
		must(g.T, err)
		resp.Body.Close()
		return resp.StatusCode
	}
	return b
}

// DirectPayments returns a client that makes payments at the simulated provider. The first call also starts the
// worker that makes captures and refunds.
func (b *Bank) DirectPayments() *checkout.DirectPayments {
	b.Cluster.T.Helper()
	if b.shared != nil {
		return b.shared
	}
	c := b.Cluster.Shards.Client()
	b.worker = StartWorker(b.Cluster.T,
		paymentworker.Config{Client: c, Provider: b.Provider, Name: "w" + b.Cluster.T.Name(), ConcurrentEffectsMax: 4,
			Handlers: b.Handlers, RateLimits: b.Limits,
			Traits: func(holdfast.EventID) []byte { return []byte("key of cards") }})
	b.shared = checkout.NewDirectPayments(c, b.Provider, b.worker,
		checkout.ProviderInfo{Name: "sandbox", PublishableKey: SandboxInfo(b.Server).PublishableKey,
			SandboxURL: b.URL, Methods: b.Methods,
			TestCards: []checkout.TestCard{{ID: "pm_card_visa", Number: "4242 4242 4242 4242", Text: "The payment succeeds"}}})
	return b.shared
}

// StartWorker runs a worker, which captures and refunds payments and sends emails, until the test ends.
func StartWorker(tb testing.TB, cfg paymentworker.Config) *paymentworker.Worker {
	tb.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	w, err := paymentworker.New(ctx, cfg)
	must(tb, err)
	var running sync.WaitGroup
	running.Go(func() { _ = w.Run(ctx) })
	tb.Cleanup(func() {
		cancel()
		running.Wait()
		w.Close()
	})
	return w
}

// SandboxInfo returns what browsers are told of a sandbox, with all its test cards.
func SandboxInfo(server *sandbox.Server) checkout.ProviderInfo {
	_, publishable := server.Keys()
	info := checkout.ProviderInfo{Name: "sandbox", PublishableKey: publishable.Reveal(), TestMode: true}
	for _, m := range sandbox.Methods() {
		if m.Type == "card" {
			info.TestCards = append(info.TestCards, checkout.TestCard{ID: m.ID, Number: m.Number, Text: m.Description})
		}
	}
	return info
}

// OtherPayments is like DirectPayments for another frontend, which has its own client and knows no payment yet.
func (b *Bank) OtherPayments(c *client.Client) *checkout.DirectPayments {
	info := b.DirectPayments().ProviderInfo()
	return checkout.NewDirectPayments(c, b.Provider, b.worker, info)
}

// Configure configures a frontend to use this simulated payment provider.
func (b *Bank) Configure(c *frontend.Config) { c.Payments = b.DirectPayments() }

// NewPaidShop starts a cluster with the event, a sandbox payment provider (the bank), and a frontend that uses both.
func NewPaidShop(t *testing.T, spec eventspec.Spec, change ...func(*frontend.Config)) (*Frontend, *Bank) {
	t.Helper()
	money := NewBank(NewCluster(t, spec))
	return money.Cluster.Serve(append(change, money.Configure)...), money
}

// ClientSecretField matches the form field that carries the payment's client secret on the checkout page.
const ClientSecretField = `name="client_secret" value="([^"]+)"`

// CountedKeys wraps a client to count how many encryption keys for personal data are stored.
type CountedKeys struct {
	person.Store
	Put atomic.Int64
}

func (k *CountedKeys) PutPersonKey(ctx context.Context, key holdfast.PersonKey) error {
	k.Put.Add(1)
	return k.Store.PutPersonKey(ctx, key)
}
