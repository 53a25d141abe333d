package frontend_test

import (
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

func TestEveryAnswerHasARequestID(t *testing.T) {
	g := webtest.NewEmptyCluster(t, testcluster.Config{})
	ctx := t.Context()
	operator := operation.New(operation.Config{DataClient: g.Client}).AsOperator("acme")
	key, err := organizer.CreateAPIKey.Call(ctx, operator, organizer.APIKeyRequest{Name: "shop", Role: holdfast.RoleOwner})
	must(t, err)
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must(t, err)
	t.Cleanup(func() { _ = log.Close() })
	site := g.Serve(func(c *frontend.Config) {
		c.Logger = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	})

	seen := map[string]bool{}
	for _, path := range []string{"/", "/e/none", "/static/none", "/dashboard/", "/livez", "/api/v1/events", "/api/v1/none",
		"/api/v1/openapi.json", "/api/v1/organizer/events", "//redirected"} {
		w := httptest.NewRecorder()
		site.Handler().ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, path, nil))
		id := w.Header().Get("Request-Id")
		if !strings.HasPrefix(id, "req_") || seen[id] || strings.Contains(w.Body.String(), id) {
			t.Errorf("%s: got the id %q, want a new one that is not in the body", path, id)
		}
		seen[id] = true
	}

	api := &organizer.Client{URL: site.URL, Token: key.Key}
	_, err = organizer.CreateEvent.Call(ctx, operator, organizer.EventFile{File: orderShopFile})
	must(t, err)
	_, err = organizer.OpenSale.Call(ctx, operator, organizer.EventAction{Event: "gala"})
	must(t, err)
	sold, err := organizer.Sell.Call(ctx, api, organizer.SellRequest{EventAction: organizer.EventAction{Event: "gala"},
		Selection: organizer.Selection{Best: 2}, By: "cash"})
	must(t, err)
	for filters, want := range map[string]int{"status=paid&status=paid": 200, "status=paid&status=refunded": 400, "state_=paid": 400} {
		webtest.NewBrowser(t).Do("GET", site.URL+"/api/v1/organizer/events/gala/orders?"+filters, nil, "Authorization", "Bearer "+key.Key).Want(want)
	}
	refund := organizer.RefundRequest{OrderAction: organizer.OrderAction{Event: "gala", Order: sold.Order}, Tickets: []string{"1"}}
	_, err = organizer.Refund.Call(ctx, api, refund)
	must(t, err)
	_, err = organizer.Refund.Call(ctx, api, refund)
	refused, ok := errors.AsType[*organizer.Error](err)
	if !ok || refused.Code != "ticket_refunded" || refused.Status != http.StatusBadRequest || !errors.Is(err, holdfast.Invalid) {
		t.Fatalf("the second refund: got %#v, want 400 with the code ticket_refunded", err)
	}
	if want := "(request " + refused.RequestID + ")"; !strings.HasPrefix(refused.RequestID, "req_") || !strings.HasSuffix(err.Error(), want) {
		t.Errorf("got the error %q, want it to end with %q", err, want)
	}
	lines, err := os.ReadFile(log.Name())
	must(t, err)
	if want := "code=ticket_refunded request_id=" + refused.RequestID; !strings.Contains(string(lines), want) {
		t.Errorf("the log lacks %q:\n%s", want, lines)
	}
}
