package frontend_test

import (
	"context"
	"math"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"testing"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
)

// TestCheckoutIsShort counts the cluster and provider calls between pressing Pay and receiving the order.
func TestCheckoutIsShort(t *testing.T) {
	g := webtest.NewCluster(t, webtest.PricedSpec())
	var mu sync.Mutex
	counts := map[string]int{}
	count := func(name string) {
		mu.Lock()
		defer mu.Unlock()
		counts[name]++
	}
	c := g.Shards.Client(client.WithDialOptions(grpc.WithChainUnaryInterceptor(
		func(ctx context.Context, method string, q, a any, conn *grpc.ClientConn, call grpc.UnaryInvoker, opts ...grpc.CallOption) error {
			count(strings.TrimPrefix(query.CallName(method, q), "/holdfast.v1."))
			return call(ctx, method, q, a, conn, opts...)
		},
	)))
	money := webtest.NewBank(g)
	worker, err := paymentworker.New(t.Context(), paymentworker.Config{Client: c, Provider: money.Provider, Name: "w",
		// Under low limits a fourth command stores the payment's id, to save calls to the provider.
		RateLimits: payment.RateLimits{ReadsPerSecond: 4000, WritesPerSecond: 4000, TotalPerSecond: 4000},
		CrashPoint: func(_ context.Context, step string) error {
			count(step)
			return nil
		}})
	must(t, err)
	defer worker.Close()
	s := g.Serve(func(cfg *frontend.Config) {
		cfg.Client = c
		cfg.Persons = person.NewVault(person.NewMasterKeys(webtest.Secrets.Set), person.StoreOf(c))
		cfg.Payments = checkout.NewDirectPayments(c, money.Provider, worker, checkout.ProviderInfo{
			Name:           "sandbox",
			PublishableKey: "pk_test_x",
		})
	})
	// Delay the webhooks until the buyer's own requests have completed the sale.
	sold := make(chan struct{})
	late := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-sold:
			s.Handler().ServeHTTP(w, r)
		case <-t.Context().Done():
		}
	}))
	t.Cleanup(late.Close)
	for range 2 {
		must(t, money.AddEndpoint(sandbox.Endpoint{
			URL:    late.URL + "/webhooks/stripe",
			Secret: payment.NewSecret("whsec_test"),
		}))
	}
	b := webtest.NewBrowser(t)
	h := b.Hold(s, webtest.BestSeats(2))
	commandsAtHold := g.Shards.Commands(g.Event.Shard)
	begun := b.Checkout(s, h, webtest.AnnsDetails)
	money.Pay(begun.ClientSecret, "pm_card_visa_chargeDeclined")
	money.Pay(begun.ClientSecret, "pm_card_visa")
	b.Confirm(s, h).WantPayment("sold")
	want := func(want map[string]int) {
		t.Helper()
		mu.Lock()
		defer mu.Unlock()
		for name, n := range want {
			if counts[name] != n {
				t.Errorf("%d times %q, want %d", counts[name], name, n)
			}
		}
	}
	// The one read is that of the checkout. The hold's bill came with its result.
	want(map[string]int{"Reads/hold": 1, "Reads/order": 0, "Reads/quote": 0, "Reads/person": 0})
	close(sold)
	webtest.Until(t, "the webhooks are answered", func() bool {
		n := money.Counts()
		return n.WebhooksSent >= 4 && n.WebhooksWaiting == 0
	})
	want(map[string]int{"before create": 1, "before fetch": 1, "before sell": 1, "Reads/order": 0})
	if n := g.Shards.Commands(g.Event.Shard) - commandsAtHold; n != 3 {
		t.Errorf("%d commands after the hold, want PutPerson, BeginPayment and Sell", n)
	}
}

func TestFrontendReportsLatenciesAndTheProvidersLimit(t *testing.T) {
	soak.Parallel(t)
	spec := webtest.PricedSpec()
	spec.Queue.Enabled = true
	s, _ := webtest.NewPaidShop(t, spec)
	g := s.Cluster
	b := webtest.NewBrowser(t)
	g.Draw()
	b.Join(s)
	g.Shards.AdvanceQueue(g.Event, 1)
	webtest.Until(t, "the visitor is admitted", func() bool { return b.Poll(s).State == "admitted" })
	h := b.Hold(s, webtest.BestSeats(2))
	webtest.Until(t, "the hold is reported", func() bool {
		r := g.Shards.Latency(g.Event)
		return r.HoldCount == 1 && r.HoldLatency > 0 && r.Cores == runtime.GOMAXPROCS(0)
	})
	b.Checkout(s, h, webtest.AnnsDetails)
	webtest.Until(t, "the checkout and the limit are reported", func() bool {
		r := g.Shards.Latency(g.Event)
		return r.CheckoutCount == 1 && r.CheckoutLatency > 0 &&
			math.Abs(r.OrdersPerSecondMax-payment.RateLimits{}.PaymentsPerSecond()) < 1
	})
}
