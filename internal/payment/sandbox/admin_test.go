package sandbox_test

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
)

// The test uses the sandbox over HTTP only, as a separate process would.
func TestAdminAPI(t *testing.T) {
	secret := payment.NewSecret("sk_test_1")
	s, err := sandbox.New(sandbox.Config{SecretKey: secret})
	if err != nil {
		t.Fatal(err)
	}
	b := &bank{Server: s, t: t}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	b.must(err)
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1) // buffered so that the sender never blocks
	go func() { ended <- s.Serve(ctx, listener) }()
	defer func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()
	// Disable keep-alives: on a reused connection, net/http would retry a failed request and hide the injected fault.
	transport := &http.Transport{DisableKeepAlives: true}
	defer transport.CloseIdleConnections()
	address := "http://" + listener.Addr().String()
	ask := func(method, path, body string, want int) (object map[string]any) {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), method, address+path, bytes.NewBufferString(body))
		b.must(err)
		r.SetBasicAuth(secret.Reveal(), "")
		answer, err := transport.RoundTrip(r)
		b.must(err)
		defer answer.Body.Close()
		raw, err := io.ReadAll(answer.Body)
		if err != nil || answer.StatusCode != want || json.Unmarshal(raw, &object) != nil {
			t.Fatalf("%s %s: %d, want %d: %s", method, path, answer.StatusCode, want, raw)
		}
		return object
	}
	b.client, err = stripe.New(stripe.Config{
		APIKey:    secret,
		BaseURL:   address,
		Transport: transport,
		Now:       s.Now,
		Timeout:   2 * time.Second,
	})
	if err != nil {
		t.Fatal(err)
	}
	p := b.create(b.intent(20_00))
	ask("POST", "/sandbox/payments/"+string(p.Ref)+"/confirm", `{"method":"pm_sandbox_late"}`, 200)
	ask("POST", "/sandbox/clock", `{"advance_ms":20000}`, 200)
	b.is(p, payment.StatusAuthorised)

	ask(
		"PUT",
		"/sandbox/faults",
		`{"faults":[{"do":"down","op":"capture","count":1},{"do":"slow","op":"capture","count":1,"after_ms":60000},{"do":"error_after","op":"capture","count":1}]}`,
		200,
	)
	if left := ask("GET", "/sandbox/faults", "", 200)["faults"].([]any); len(left) != 3 {
		t.Errorf("the faults are %v, want len(left) = 3", left)
	}
	// The first capture hits a broken connection. The second is executed, but its answer comes too late.
	for range 2 {
		if _, err := b.client.Capture(t.Context(), b.act(p)); payment.KindOf(err) != payment.ResultUnknown {
			t.Errorf("the faulty capture: %v", err)
		}
	}
	// A third injected fault is still pending, but this capture succeeds anyway: the sandbox replays the answer that it
	// stored under the idempotency key.
	got, err := b.client.Capture(t.Context(), b.act(p))
	b.must(err)
	if got.CapturedMinor != 20_00 {
		t.Errorf("captured %+v, want got.CapturedMinor = 2000", got)
	}
	ask("POST", "/sandbox/payments/"+string(p.Ref)+"/refund", `{"amount":500}`, 200)
	books := ask("GET", "/sandbox/books", "", 200)
	entry := books["payments"].([]any)[0].(map[string]any)
	if entry["captured"] != 2000.0 || entry["refunded"] != 500.0 || entry["key"] != p.Key.String() ||
		books["counts"].(map[string]any)["faults"] != 3.0 {
		t.Errorf("the sandbox's payments are %v", books)
	}
	if n := len(ask("GET", "/sandbox/methods", "", 200)["methods"].([]any)); n != len(sandbox.Methods()) {
		t.Errorf("%d methods are listed", n)
	}

	ask("POST", "/sandbox/payments/"+string(p.Ref)+"/cancel", "", 400)
	ask("POST", "/sandbox/payments/pi_none/cancel", "", 400)
	ask("POST", "/sandbox/payments/"+string(p.Ref)+"/explode", "", 400)
	ask("POST", "/sandbox/clock", `{"advance_ms":-1}`, 400)
	ask("POST", "/sandbox/clock", `{"advance":1}`, 400)
	ask("PUT", "/sandbox/faults", `{"faults":[{"do":"explode"}]}`, 400)
	ask("POST", "/sandbox/endpoints", `{"url":"nowhere","secret":"x"}`, 400)
	ask("POST", "/sandbox/endpoints", `{"url":"http://127.0.0.1:1/webhooks/stripe","secret":"whsec_1"}`, 200)
	ask("GET", "/v1/invoices", "", 404)
	secret = payment.NewSecret("sk_test_other")
	ask("GET", "/sandbox/books", "", 401)
	ask("GET", "/v1/account", "", 401)
}

// After submitting the payment form, a buyer without JavaScript must be redirected to the shop or to the bank's page,
// and never be shown the API's JSON.
func TestPaymentFormWithoutScriptsRedirects(t *testing.T) {
	b := open(t, sandbox.Config{})
	_, publishable := b.Keys()
	confirm := func(method, accept, back string) (status int, location string) {
		p := b.create(b.intent(100_00))
		form := url.Values{
			"key":            {publishable.Reveal()},
			"client_secret":  {p.ClientSecret.Reveal()},
			"payment_method": {method},
			"return_url":     {back},
		}
		answer, _ := b.send(http.MethodPost, actionURL(p, "confirm"), form, http.Header{"Accept": {accept}})
		return answer.StatusCode, answer.Header.Get("Location")
	}
	const (
		shop    = "https://shop.example/e/night/checkout"
		browser = "text/html,application/xhtml+xml,*/*;q=0.8"
	)
	for _, method := range []string{"pm_card_visa", "pm_card_visa_chargeDeclined", "pm_sandbox_late"} {
		if status, to := confirm(method, browser, shop); status != http.StatusSeeOther || to != shop {
			t.Errorf("%s: %d to %q; want status = %v, to = %q", method, status, to, http.StatusSeeOther, shop)
		}
	}
	status, to := confirm("pm_card_authenticationRequired", browser, shop)
	if status != http.StatusSeeOther ||
		!strings.HasPrefix(to, "http://sandbox/sandbox/authenticate/") {
		t.Errorf("authentication: %d to %q; want status = %v, to to begin with %q",
			status, to, http.StatusSeeOther, "http://sandbox/sandbox/authenticate/")
	}
	if status, _ := confirm("pm_card_visa", "application/json", shop); status != http.StatusOK {
		t.Errorf("a script's answer is %d, want %v", status, http.StatusOK)
	}
	if status, _ := confirm("pm_card_visa", browser, "javascript:alert(1)"); status != http.StatusOK {
		t.Errorf("an invalid return address was used: %d, want %v", status, http.StatusOK)
	}
}
