//go:build linux

package cluster

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// Shop runs two frontends and a payment provider as child processes. It is safe for concurrent use.
type Shop struct {
	cluster   *Cluster
	dir       string
	keys      struct{ secret, publishable, webhook string }
	fileFlags []string // command-line flags that name the files with secrets
	addresses []string // addresses of the frontends
	provider  string   // base URL of the payment provider

	mu              sync.Mutex
	frontends       [shopFrontends]*process
	killed          [shopFrontends]bool // the exit was deliberate or is already recorded, so recordExit ignores it
	providerProcess *process
}

const (
	shopFrontends = 2
	// ShopAccount is the account at the simulated payment provider that receives the buyers' payments.
	ShopAccount = "acct_sandbox"
)

// shopSettings configures the frontends' limits. The rate limit per session is high, so that simulated visitors are not
// throttled. The total limits on connections and requests are low, so that hostile clients would exhaust them if the
// limits per IP address did not work.
const shopSettings = `limits: {frontends: 2, connections: 600, in_flight: 300, session_per_second: 100, session_burst: 200}
`

// OpenShop starts two frontends and a simulated payment provider, and waits until they are ready. Cluster.Close stops
// them.
func (c *Cluster) OpenShop() (*Shop, error) {
	s := &Shop{cluster: c, dir: filepath.Join(c.cfg.Dir, "shop")}
	s.keys.secret, s.keys.publishable, s.keys.webhook = "sk_test_"+randomHex(
		16,
	), "pk_test_"+randomHex(
		16,
	), "whsec_"+randomHex(
		16,
	)
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return nil, err
	}
	for _, f := range []struct{ flag, name, text string }{
		{"--secret-file", "fleet", randomHex(32)}, {"--payments-key-file", "key", s.keys.secret}, {"--payments-webhook-file", "webhook", s.keys.webhook},
		{"--settings", "settings.yaml", shopSettings},
	} {
		path := filepath.Join(s.dir, f.name)
		if err := os.WriteFile(path, []byte(f.text), 0o600); err != nil {
			return nil, err
		}
		s.fileFlags = append(s.fileFlags, f.flag, path)
	}
	addresses, err := loopback.Reserve(shopFrontends + 1)
	if err != nil {
		return nil, err
	}
	for _, address := range addresses {
		s.addresses = append(s.addresses, "http://"+address)
	}
	s.provider, s.addresses = s.addresses[shopFrontends], s.addresses[:shopFrontends]
	c.mu.Lock()
	c.shop = s
	c.mu.Unlock()
	if err := s.StartProvider(); err != nil {
		return nil, err
	}
	return s, s.Await(20 * time.Second)
}

func randomHex(n int) string {
	b := make([]byte, n)
	rand.Read(b)
	return hex.EncodeToString(b)
}

// Addresses returns the base URLs of the frontends. Provider returns the base URL of the payment provider.
func (s *Shop) Addresses() []string { return s.addresses }
func (s *Shop) Provider() string    { return s.provider }

func (s *Shop) Frontends() int { return shopFrontends }

// StartProvider starts the simulated payment provider unless it is already running. After a restart, the provider still
// has its earlier payments. Its webhooks may be late, duplicated or lost.
func (s *Shop) StartProvider() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.providerProcess != nil && s.providerProcess.running() {
		return nil
	}
	args := []string{
		s.cluster.cfg.Binary,
		"payments",
		"sandbox",
		"--rate-limit", "400",
		"--listen",
		strings.TrimPrefix(s.provider, "http://"),
		"--journal",
		filepath.Join(s.dir, "journal"),
		"--latency",
		"5ms",
		"--webhook-duplicates",
		"100",
		"--webhook-lost",
		"50",
		"--webhook-spread",
		"300ms",
	}
	for _, a := range s.addresses {
		args = append(args, "--webhook", a+"/webhooks/stripe")
	}
	s.providerProcess, err = startProcess(
		filepath.Join(s.cluster.cfg.Dir, "bank.log"),
		[]string{
			"HOLDFAST_STRIPE_KEY=" + s.keys.secret,
			"HOLDFAST_STRIPE_PUBLISHABLE_KEY=" + s.keys.publishable,
			"HOLDFAST_STRIPE_WEBHOOK_SECRET=" + s.keys.webhook,
		},
		args...)
	return err
}

func (s *Shop) KillProvider() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.providerProcess.kill()
}

// StartFrontend starts a frontend unless it is already running.
func (s *Shop) StartFrontend(i int) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.frontends[i]; p != nil && p.running() {
		return nil
	}
	name := fmt.Sprintf("f%d", i+1)
	s.killed[i] = false
	certificate, err := s.cluster.issue(identity.Settlement, name)
	if err != nil {
		return err
	}
	s.frontends[i], err = startProcess(
		filepath.Join(s.cluster.cfg.Dir, name+".log"),
		[]string{identityEnv + certificate},
		append([]string{
			s.cluster.cfg.Binary,
			"frontend",
			"run",
			"--name",
			name,
			"--listen",
			strings.TrimPrefix(s.addresses[i], "http://"),
			"--endpoints",
			s.endpoints(),
			"--payments",
			"sandbox",
			"--sandbox",
			s.provider,
			"--payments-reads", "100",
			"--payments-writes", "100",
			"--publishable-key",
			s.keys.publishable,
			"--trusted-proxies",
			"127.0.0.1/32",
			"--log-level",
			"warn",
		}, s.fileFlags...)...)
	return err
}

func (s *Shop) endpoints() string { return strings.Join(s.cluster.Endpoints(), ",") }

func (s *Shop) KillFrontend(i int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.killed[i] = true
	s.frontends[i].kill()
}

// PauseFrontend stops or continues a frontend's process.
func (s *Shop) PauseFrontend(i int, paused bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	signal := syscall.SIGCONT
	if paused {
		signal = syscall.SIGSTOP
	}
	_ = s.frontends[i].signal(signal) // an error only means that the process has already exited
}

func (s *Shop) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range append([]*process{s.providerProcess}, s.frontends[:]...) {
		if p != nil {
			p.kill()
		}
	}
}

// Await waits until all frontends and the provider are ready. A frontend that has exited by itself is recorded and
// restarted, as a supervisor would do.
func (s *Shop) Await(timeout time.Duration) error {
	for deadline := time.Now().Add(timeout); ; time.Sleep(pollInterval) {
		err := s.get(s.provider+"/sandbox/methods", nil)
		for i, address := range s.addresses {
			s.recordExit(i)
			if err == nil {
				err = s.StartFrontend(i)
			}
			if err == nil {
				err = s.get(address+"/readyz", nil)
			}
		}
		if err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

// recordExit records a frontend that has exited by itself.
func (s *Shop) recordExit(i int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.frontends[i]
	if p == nil || p.running() || s.killed[i] {
		return
	}
	s.killed[i] = true // prevents the same exit from being recorded again
	name := fmt.Sprintf("f%d", i+1)
	s.cluster.mu.Lock()
	defer s.cluster.mu.Unlock()
	s.cluster.exits = append(
		s.cluster.exits,
		Exit{Name: name, Error: fmt.Sprint(p.err), Log: tail(filepath.Join(s.cluster.cfg.Dir, name+".log"), 12)},
	)
}

// SetProviderFaults sets the faults that the simulated payment provider injects; with no arguments, it works normally.
// The call does nothing if the provider is not running, and a restart clears all faults.
func (s *Shop) SetProviderFaults(faults ...sandbox.Fault) error {
	body, err := json.Marshal(map[string]any{"faults": append([]sandbox.Fault{}, faults...)})
	if err != nil {
		return err
	}
	// Retry for a while, because the provider may still be starting.
	for deadline := time.Now().Add(5 * time.Second); ; time.Sleep(pollInterval) {
		err := s.call(http.MethodPut, s.provider+"/sandbox/faults", bytes.NewReader(body), nil)
		if err == nil || time.Now().After(deadline) {
			return err
		}
		s.mu.Lock()
		gone := !s.providerProcess.running()
		s.mu.Unlock()
		if gone {
			return nil
		}
	}
}

// SendWebhook sends a frontend a signed webhook about a payment, and waits for the answer.
func (s *Shop) SendWebhook(ctx context.Context, frontend int) {
	body, at := `{"id":"evt_1","type":"payment_intent.succeeded","livemode":false,"data":{"object":{"id":"pi_1"}}}`, time.Now().
		Unix()
	code := hmac.New(sha256.New, []byte(s.keys.webhook))
	fmt.Fprintf(code, "%d.%s", at, body)
	req, err := http.NewRequestWithContext(
		ctx,
		http.MethodPost,
		s.addresses[frontend]+"/webhooks/stripe",
		strings.NewReader(body),
	)
	if err != nil {
		return
	}
	req.Header.Set("Stripe-Signature", fmt.Sprintf("t=%d,v1=%x", at, code.Sum(nil)))
	if r, err := http.DefaultClient.Do(req); err == nil {
		r.Body.Close()
	}
}

// Payments returns all payments that the simulated payment provider has recorded.
func (s *Shop) Payments() ([]sandbox.PaymentSummary, error) {
	var books struct {
		Payments []sandbox.PaymentSummary `json:"payments"`
	}
	err := s.get(s.provider+"/sandbox/books", &books)
	return books.Payments, err
}

// Act simulates an action of a buyer or bank on a payment, such as "dispute"; docs/reference/sandbox.md lists the
// actions. It ignores 4xx responses, because an earlier call whose response was lost may already have made the change.
func (s *Shop) Act(payment, act string) error {
	err := s.call(http.MethodPost, s.provider+"/sandbox/payments/"+payment+"/"+act, strings.NewReader("{}"), nil)
	if refused, ok := errors.AsType[*refusal](err); ok && refused.status < http.StatusInternalServerError {
		return nil
	}
	return err
}

// refusal is an HTTP error response from the payment provider.
type refusal struct {
	status int
	text   string
}

func (r *refusal) Error() string { return r.text }

func (s *Shop) get(url string, into any) error { return s.call(http.MethodGet, url, nil, into) }

func (s *Shop) call(method, url string, body io.Reader, into any) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, url, body)
	if err != nil {
		return err
	}
	req.SetBasicAuth(s.keys.secret, "")
	r, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer r.Body.Close()
	text, err := io.ReadAll(io.LimitReader(r.Body, 64<<20))
	if err != nil {
		return err
	}
	if r.StatusCode != http.StatusOK {
		return &refusal{r.StatusCode, fmt.Sprintf("%s %s: %s: %.300s", method, url, r.Status, text)}
	}
	if into == nil {
		return nil
	}
	return json.Unmarshal(text, into)
}

// Reconcile runs "holdfast payments reconcile" for an event, and returns the differences between the cluster's records
// and the payment provider's.
func (s *Shop) Reconcile(ctx context.Context, event string) (differences []string, err error) {
	cmd := exec.CommandContext(
		ctx,
		s.cluster.cfg.Binary,
		"payments",
		"reconcile",
		event,
		"--payments-reads", "100",
		"--payments-writes", "100",
		"--payments",
		"sandbox",
		"--sandbox",
		s.provider,
		"--endpoints",
		s.endpoints(),
		"--timeout",
		"30s",
		"-o",
		"json",
	)
	cmd.Env = append(
		os.Environ(),
		"HOLDFAST_STRIPE_KEY="+s.keys.secret,
		"HOLDFAST_STRIPE_WEBHOOK_SECRET="+s.keys.webhook,
		s.cluster.operatorEnv(),
	)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, failed := cmd.Output()
	var report struct {
		Differences []json.RawMessage `json:"differences"`
	}
	if err := json.Unmarshal(out, &report); err != nil {
		return nil, fmt.Errorf("payments reconcile: %w: %s", errors.Join(failed, err), stderr.String())
	}
	for _, d := range report.Differences {
		differences = append(differences, string(d))
	}
	return differences, nil
}
