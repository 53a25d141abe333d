package frontend

import (
	"context"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
)

// TestCheckoutIsShort counts the cluster and provider calls between pressing Pay and receiving the order.
func TestCheckoutIsShort(t *testing.T) {
	g := newTestCluster(t, pricedSpec())
	var mu sync.Mutex
	counts := map[string]int{}
	count := func(name string) {
		mu.Lock()
		defer mu.Unlock()
		counts[name]++
	}
	c := g.cluster.Client(client.WithDialOptions(grpc.WithChainUnaryInterceptor(
		func(ctx context.Context, method string, q, a any, conn *grpc.ClientConn, call grpc.UnaryInvoker, opts ...grpc.CallOption) error {
			count(strings.TrimPrefix(query.CallName(method, q), "/holdfast.v1."))
			return call(ctx, method, q, a, conn, opts...)
		},
	)))
	money := newBank(g)
	worker, err := paymentworker.New(t.Context(), paymentworker.Config{Client: c, Provider: money.provider, Name: "w",
		// Under low limits a fourth command stores the payment's id, to save calls to the provider.
		RateLimits: payment.RateLimits{ReadsPerSecond: 4000, WritesPerSecond: 4000, TotalPerSecond: 4000},
		CrashPoint: func(_ context.Context, step string) error {
			count(step)
			return nil
		}})
	must(t, err)
	defer worker.Close()
	s := g.serve(func(cfg *Config) {
		cfg.Client = c
		cfg.Persons = person.NewVault(person.NewMasterKeys(testSecrets.Set), person.StoreOf(c))
		cfg.Payments = checkout.NewDirectPayments(c, money.provider, worker, checkout.ProviderInfo{
			Name:           "sandbox",
			PublishableKey: "pk_test_x",
		})
	})
	// Delay the webhooks until the buyer's own requests have completed the sale.
	sold := make(chan struct{})
	late := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-sold:
			s.http.Handler.ServeHTTP(w, r)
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
	b := newBrowser(t)
	h := b.hold(s, bestSeats(2))
	commandsAtHold := g.cluster.Commands(g.event.Shard)
	begun := b.checkout(s, h, annsDetails)
	money.pay(begun.ClientSecret, "pm_card_visa_chargeDeclined")
	money.pay(begun.ClientSecret, "pm_card_visa")
	b.confirm(s, h).wantPayment("sold")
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
	// One read for the checkout, and one for the confirmation. The hold's bill came with its result.
	want(map[string]int{"Reads/hold": 2, "Reads/order": 0, "Reads/quote": 0, "Reads/person": 0})
	close(sold)
	until(t, "the webhooks are answered", func() bool {
		n := money.Counts()
		return n.WebhooksSent >= 4 && n.WebhooksWaiting == 0
	})
	want(map[string]int{"before create": 1, "before fetch": 1, "before sell": 1, "Reads/order": 0})
	if n := g.cluster.Commands(g.event.Shard) - commandsAtHold; n != 3 {
		t.Errorf("%d commands after the hold, want PutPerson, BeginPayment and Sell", n)
	}
}

func TestFrontendReportsLatenciesAndTheProvidersLimit(t *testing.T) {
	soak.Parallel(t)
	spec := pricedSpec()
	spec.Queue.Enabled = true
	s, _ := newPaidShop(t, spec)
	g := s.g
	b := newBrowser(t)
	g.draw()
	b.join(s)
	g.cluster.AdvanceQueue(g.event, 1)
	until(t, "the visitor is admitted", func() bool { return b.poll(s).State == "admitted" })
	h := b.hold(s, bestSeats(2))
	until(t, "the hold is reported", func() bool {
		r := g.cluster.Latency(g.event)
		return r.HoldCount == 1 && r.HoldLatency > 0
	})
	b.checkout(s, h, annsDetails)
	until(t, "the checkout and the limit are reported", func() bool {
		r := g.cluster.Latency(g.event)
		return r.CheckoutCount == 1 && r.CheckoutLatency > 0 &&
			math.Abs(r.OrdersPerSecondMax-payment.RateLimits{}.PaymentsPerSecond()) < 1
	})
}
