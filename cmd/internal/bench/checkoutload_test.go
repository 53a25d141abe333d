package bench

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
)

func TestAnOrderCountsOnlyWhenItIsCaptured(t *testing.T) {
	provider, err := sandbox.New(checkoutProvider())
	if err != nil {
		t.Fatal(err)
	}
	defer provider.Close()
	// The provider claims success for every second capture without making it.
	var captures atomic.Int32
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/capture") && captures.Add(1)%2 == 0 {
			io.WriteString(w, "{}")
			return
		}
		provider.Handler().ServeHTTP(w, r)
	}))
	defer api.Close()
	key, _ := provider.Keys()
	shop := httptest.NewServer((&bareShop{providerURL: api.URL, key: key.Reveal(), http: api.Client()}).routes())
	defer shop.Close()

	load := checkoutFlags{buyers: 4, event: "any"}.newLoad([]string{shop.URL}, provider, api.URL)
	load.settleTimeout = 50 * time.Millisecond
	r, err := load.measure(t.Context(), 50*time.Millisecond)
	if err != nil || r.Errors != 0 || r.Confirmed < 4 || r.Orders != (r.Confirmed+1)/2 {
		t.Fatalf("got %+v, %v; want r.Errors = 0, r.Confirmed >= 4, r.Orders = %v", r, err, (r.Confirmed+1)/2)
	}
	if !strings.Contains(r.problem(0), "captured") {
		t.Errorf("orders without a capture did not fail the run: %q, want it to contain %q", r.problem(0), "captured")
	}
	slow := checkoutReport{OrdersPerS: 10, CeilingRatio: 0.2}
	if slow.problem(0.19) != "" || slow.problem(0.21) == "" {
		t.Errorf("a ratio of 0.2: %q with --min-ratio 0.19, %q with 0.21", slow.problem(0.19), slow.problem(0.21))
	}
}
