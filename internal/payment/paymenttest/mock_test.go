package paymenttest

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
)

// This test sends the client's requests to stripe-mock, which validates them against Stripe's OpenAPI specification.
// stripe-mock returns canned data, so the test checks only that each request is accepted.
func TestStripeMockAcceptsEveryRequest(t *testing.T) {
	if testing.Short() {
		t.Skip("builds a tool")
	}
	heard := &recorder{}
	mock := startMock(t)
	client, err := stripe.New(stripe.Config{APIKey: payment.NewSecret("sk_test_123"), BaseURL: mock, Transport: heard})
	must(t, err)
	ctx := t.Context()
	key := NewKey()
	now := time.Now()
	act := payment.Operation{Payment: "pi_3Mt", Key: key, Amount: eur(10_00), Effect: 3, FirstSentAt: now}
	for _, capture := range []holdfast.CaptureMethod{holdfast.CaptureManual, holdfast.CaptureAutomatic} {
		_, _ = client.Create(ctx, payment.CreateRequest{
			Key:           key,
			Amount:        act.Amount,
			CaptureMethod: capture,
			FirstSentAt:   now,
		})
	}
	_, _ = client.Account(ctx)
	_, _ = client.Fetch(ctx, act.Payment)
	act.Purchase = []byte("purchase")
	_, _ = client.Capture(ctx, act)
	_, _ = client.Void(ctx, act)
	_, _ = client.Refund(ctx, act)
	_, _ = client.Refunds(ctx, act.Payment)
	_, _ = client.Find(ctx, key)
	for _, related := range []payment.Related{{Type: "charge", ID: "ch_1"}, {Type: "dispute", ID: "dp_1"}, {Type: "refund", ID: "re_1"}} {
		_, _ = client.PaymentOf(ctx, related)
	}
	_, _ = client.Permissions(ctx)
	if works, err := client.WalletsWork(ctx, "example.com"); !works || err != nil {
		t.Errorf("Stripe's example of a registered domain is not recognised: %v", err)
	}
	_, _ = client.List(ctx, payment.TimeRange{From: now.Add(-time.Hour), To: now}, "pi_3Mt")
	_ = client.PayAsBrowser(ctx, "pk_test_123", payment.Payment{Ref: act.Payment, ClientSecret: payment.NewSecret("s")}, "pm_card_visa")
	act.FirstSentAt = time.Time{}
	_, _ = client.Refund(ctx, act)
	// The client sends some follow-up requests only if Stripe reports a disputed charge, or marks a refund response as
	// a repeat (Idempotent-Replayed). stripe-mock does neither, so fake these responses.
	heard.rewrite = func(in *http.Request, body string) (string, http.Header) {
		switch {
		case in.Method == http.MethodGet && strings.HasPrefix(in.URL.Path, "/v1/payment_intents/"):
			return `{"id":"pi_3Mt","status":"succeeded","latest_charge":{"id":"ch_1","object":"charge","disputed":true}}`, nil
		case in.Method == http.MethodPost:
			return `{"id":"re_3Mt"}`, http.Header{"Idempotent-Replayed": {"true"}}
		}
		return body, nil
	}
	_, _ = client.Fetch(ctx, act.Payment)
	act.FirstSentAt = now
	_, _ = client.Refund(ctx, act)

	// Make sure that stripe-mock really validates requests: it must refuse this invalid one.
	wrong, err := http.NewRequestWithContext(ctx, http.MethodPost, mock+"/v1/payment_intents",
		strings.NewReader("amount=1000&currency=eur&capture_method=seashells"))
	must(t, err)
	wrong.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	wrong.Header.Set("Authorization", "Bearer sk_test_123")
	answer, err := http.DefaultTransport.RoundTrip(wrong)
	must(t, err)
	answer.Body.Close()
	if answer.StatusCode != http.StatusBadRequest {
		t.Errorf("stripe-mock accepted an invalid capture method: %d, want %v",
			answer.StatusCode, http.StatusBadRequest)
	}
	for _, call := range heard.calls {
		if call.status >= 400 {
			t.Errorf("%s was refused: %s; got call.status = %v, want less than 400", call.what, call.body, call.status)
		}
	}
	for _, want := range []string{
		"POST /v1/payment_intents ", "GET /v1/payment_intents/pi_3Mt?", "GET /v1/payment_intents?", "POST /v1/payment_intents/pi_3Mt/capture ",
		"POST /v1/payment_intents/pi_3Mt/cancel ", "POST /v1/refunds ", "GET /v1/refunds?", "GET /v1/refunds/re_3Mt ", "GET /v1/disputes?", "GET /v1/account ",
		"GET /v1/payment_intents/search?", "GET /v1/charges/ch_1 ", "GET /v1/disputes/dp_1 ", "GET /v1/payment_method_domains?",
		"POST /v1/payment_intents/pi_3Mt/confirm ", "GET /v1/balance ", "GET /v1/customers?", "GET /v1/payouts?", "GET /v1/webhook_endpoints?",
	} {
		if !slices.ContainsFunc(heard.calls, func(c call) bool { return strings.HasPrefix(c.what+" ", want) }) {
			t.Errorf("stripe-mock got no request for %s", want)
		}
	}
}

// recorder forwards requests and records the answers.
type recorder struct {
	rewrite func(in *http.Request, body string) (string, http.Header)
	mu      sync.Mutex // guards calls
	calls   []call
}

type call struct {
	what, body string
	status     int
}

func (r *recorder) RoundTrip(in *http.Request) (*http.Response, error) {
	in.Header.Set("Authorization", "Bearer sk_test_123") // stripe-mock knows no publishable keys
	out, err := http.DefaultTransport.RoundTrip(in)
	if err != nil {
		return nil, err
	}
	body, err := io.ReadAll(out.Body)
	out.Body.Close()
	shown := string(body)
	if r.rewrite != nil {
		var more http.Header
		shown, more = r.rewrite(in, shown)
		maps.Copy(out.Header, more)
	}
	out.Body = io.NopCloser(strings.NewReader(shown))
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls = append(r.calls, call{in.Method + " " + in.URL.RequestURI(), string(body), out.StatusCode})
	return out, err
}

// startMock builds stripe-mock, which the module internal/testkit/tools pins, and starts it on a free port.
func startMock(t *testing.T) string {
	t.Helper()
	build := exec.Command("go", "tool", "-n", "stripe-mock") // prints the path of the binary in the build cache
	build.Dir = "../../testkit/tools"
	build.Stderr = os.Stderr
	binary, err := build.Output()
	must(t, err)
	mock := exec.CommandContext(t.Context(), strings.TrimSpace(string(binary)),
		"-http-addr", "127.0.0.1:0", "-https-addr", "127.0.0.1:0") // without the second, it listens on every interface
	mock.Stderr = os.Stderr
	out, err := mock.StdoutPipe()
	must(t, err)
	must(t, mock.Start())
	t.Cleanup(func() { _ = mock.Wait() }) // an error is expected, because the end of the test kills it
	said := regexp.MustCompile(`Listening for HTTP at address: (127\.0\.0\.1:\d+)`)
	lines := bufio.NewScanner(out)
	for lines.Scan() {
		if m := said.FindStringSubmatch(lines.Text()); m != nil {
			go func() { _, _ = io.Copy(io.Discard, out) }() // drain the output until the process exits
			return "http://" + m[1]
		}
	}
	t.Fatal(fmt.Errorf("stripe-mock ended without listening: %w", lines.Err()))
	return ""
}
