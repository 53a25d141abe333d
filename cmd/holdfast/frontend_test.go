package main

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/localcluster"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/payments"
	"github.com/holdfast-db/holdfast/fsm"
)

// syncBuffer is a buffer that can be read while it is written.
type syncBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (w *syncBuffer) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.b.Write(b)
}

func (w *syncBuffer) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.b.String()
}

func secretFile(t testing.TB, mode os.FileMode) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "fleet")
	if err := os.WriteFile(path, []byte(strings.Repeat("ab", 32)+"\n"), mode); err != nil {
		t.Fatal(err)
	}
	return path
}

// runningFrontend is a frontend that a test has started with "frontend run".
type runningFrontend struct {
	t       *testing.T
	address string
	said    *syncBuffer
	stop    func() (code int)
}

// startFrontend runs a frontend until the end of the test, or until stop is called.
func startFrontend(t *testing.T, endpoints string, args ...string) *runningFrontend {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	f := &runningFrontend{t: t, said: &syncBuffer{}}
	var out bytes.Buffer
	code := make(chan int, 1)
	go func() {
		code <- run(ctx, append([]string{"frontend", "run", "--name", "f1", "--listen", "127.0.0.1:0", "--secret-file", secretFile(t, 0o600), "--endpoints", endpoints}, args...), &out, f.said)
	}()
	f.stop = sync.OnceValue(func() int {
		http.DefaultClient.CloseIdleConnections()
		cancel()
		return <-code
	})
	t.Cleanup(func() { f.stop() })
	f.until("it serves", func() bool {
		address := regexp.MustCompile(`address=(\S+)`).FindStringSubmatch(f.said.String())
		if address != nil {
			f.address = "http://" + address[1]
		}
		return address != nil
	})
	return f
}

func (f *runningFrontend) until(what string, ok func() bool) {
	f.t.Helper()
	for end := time.Now().Add(20 * time.Second); !ok(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			f.t.Fatalf("waited until %s: %s", what, f.said.String())
		}
	}
}

// get sends a GET request and returns the status code.
func (f *runningFrontend) get(path string) int {
	f.t.Helper()
	status, _ := f.read(path)
	return status
}

func (f *runningFrontend) read(path string) (status int, body string) {
	f.t.Helper()
	resp, err := http.Get(f.address + path)
	if err != nil {
		f.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		f.t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

// The frontend logs its address, becomes ready, and stops with exit code 0.
func TestFrontendRunServesUntilStopped(t *testing.T) {
	cluster := clienttest.New(t, clienttest.Config{Loopback: true})
	f := startFrontend(t, strings.Join(cluster.Endpoints(), ","), "--payments", "none")
	if got := f.get("/readyz"); got != http.StatusOK {
		t.Errorf("ready: %d", got)
	}
	if got := f.stop(); got != exitOK {
		t.Errorf("the frontend ended with %d: %s", got, f.said.String())
	}
}

// The waiting room and the seat map must keep working while the payment provider is down. Once the provider is back,
// the frontend must finish all pending background tasks. No mail server or webhook is configured here, so those tasks
// must simply be marked as done.
func TestFrontendFinishesPaymentWorkAfterProviderOutage(t *testing.T) {
	s := newPaidShell(t)
	s.buy("ada", "Stalls/A/2")
	owed := func() (n int) {
		s.cluster.Advance(250 * time.Millisecond)
		s.cluster.Machine(s.event.Shard, func(m *fsm.Machine) { n = len(m.Effects(1, 100)) })
		return n
	}
	if owed() != 1 {
		t.Fatal("a capture is pending")
	}
	var up atomic.Bool
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !up.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		s.bank.Handler().ServeHTTP(w, r)
	}))
	defer web.Close()
	t.Setenv(payments.StripeWebhookEnv, "whsec_0123456789abcdef")
	ports, err := localcluster.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	monitoring := &runningFrontend{t: t, address: "http://" + localcluster.Loopback(ports[0])}
	f := startFrontend(t, s.endpoints, "--payments", "sandbox", "--sandbox", web.URL, "--publishable-key", "pk_test_x", "--listen-admin", localcluster.Loopback(ports[0]))
	if f.get("/readyz") != http.StatusOK || f.get("/api/v1/events/paid") != http.StatusOK || f.get("/metrics") != http.StatusNotFound {
		t.Error("the frontend does not serve without the payment provider")
	}
	if !strings.Contains(f.said.String(), "payment provider does not") || !strings.Contains(f.said.String(), "no mails are sent") {
		t.Errorf("the log does not name what is missing: %s", f.said.String())
	}
	if owed() != 1 {
		t.Error("payment work was done without the provider")
	}
	up.Store(true)
	f.until("no payment work is pending", func() bool { return owed() == 0 })
	for _, kind := range []string{"capture", "receipt", "notify"} {
		f.until("one "+kind+" is counted", func() bool {
			_, counters := monitoring.read("/metrics")
			return strings.Contains(counters, `holdfast_settlement_effects_total{end="acknowledged",kind="`+kind+`"} 1`)
		})
	}
	if got := f.stop(); got != exitOK {
		t.Errorf("the frontend ended with %d: %s", got, f.said.String())
	}
}

func TestFrontendRunRefusesWrongFlags(t *testing.T) {
	t.Setenv(payments.StripeKeyEnv, "sk_test_0123456789")
	t.Setenv(payments.StripeWebhookEnv, "whsec_0123456789abcdef")
	for what, c := range map[string]struct {
		args []string
		code int
		says string
	}{
		"no secret":                           {nil, exitUsage, "--secret-file"},
		"a secret file that others can read":  {[]string{"--secret-file", secretFile(t, 0o644), "--payments", "none"}, exitUsage, "chmod 600"},
		"no payment provider":                 {[]string{"--secret-file", secretFile(t, 0o600)}, exitUsage, "--payments"},
		"a public address without TLS":        {[]string{"--secret-file", secretFile(t, 0o600), "--payments", "none", "--listen", "0.0.0.0:0"}, exitUsage, "--tls-cert"},
		"keys of two modes":                   {[]string{"--secret-file", secretFile(t, 0o600), "--payments", "stripe", "--publishable-key", "pk_live_1"}, exitUsage, "--publishable-key: "},
		"a method that confirms after days":   {[]string{"--secret-file", secretFile(t, 0o600), "--payments", "stripe", "--payment-methods", "card,sepa_debit"}, exitUsage, "after days"},
		"an invalid network":                  {[]string{"--secret-file", secretFile(t, 0o600), "--payments", "none", "--trusted-proxies", "10.0.0"}, exitUsage, "10.0.0"},
		"a certificate without its key":       {[]string{"--secret-file", secretFile(t, 0o600), "--payments", "none", "--tls-cert", "x"}, exitUsage, "--tls-key"},
		"an unknown way to send mails":        {[]string{"--secret-file", secretFile(t, 0o600), "--payments", "none", "--mail", "pigeon"}, exitUsage, "pigeon"},
		"SMTP without a configuration":        {[]string{"--secret-file", secretFile(t, 0o600), "--payments", "none", "--mail", "smtp"}, exitUsage, "--mail-config"},
		"a settings file that does not exist": {[]string{"--secret-file", secretFile(t, 0o600), "--payments", "none", "--settings", "/nowhere"}, exitUsage, "settings"},
	} {
		var out, output bytes.Buffer
		if got := run(t.Context(), append([]string{"frontend", "run", "--name", "f1", "--listen", "127.0.0.1:0"}, c.args...), &out, &output); got != c.code || !strings.Contains(output.String(), c.says) {
			t.Errorf("%s: code %d, %s", what, got, output.String())
		}
	}
}
