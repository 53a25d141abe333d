package localcluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/settlement"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// Shop is the buyer-facing part of a local cluster: frontends in child processes, and a payment sandbox in this
// process.
type Shop struct {
	Frontends  []*Member
	Addresses  []string // frontend URLs, such as http://127.0.0.1:20001
	SandboxURL string   // address of the sandbox

	Sandbox    *sandbox.Server
	secretFile string
	stop       context.CancelFunc
	served     chan error // receives the error with which the sandbox ended
	client     *stripe.Client
	limits     payment.RateLimits // of the payment sandbox
}

const (
	shopFrontends = 2
	ShopAccount   = "acct_demo"
	// ProviderLimitDefault is the sandbox's default rate limit, in requests per second. It models a payment provider
	// that has raised a merchant's limit for a large sale.
	ProviderLimitDefault = 4000
)

// shopSettings is the frontends' settings file. It raises the rate limits, because all simulated buyers run in one
// process.
const shopSettings = `theme: {name: Harbour Tickets}
limits: {frontends: 2, in_flight: 4096, session_per_second: 20, session_burst: 60}
`

// SandboxConfig makes the sandbox behave like a busy payment provider: some responses are slow, and webhooks can be
// late, duplicated, reordered or lost. limit is the number of requests per second in all, of which each endpoint may have
// a quarter; 0 means ProviderLimitDefault.
func SandboxConfig(seed uint64, limit uint32) sandbox.Config {
	limits := payment.ScaledLimits(cmp.Or(limit, ProviderLimitDefault))
	return sandbox.Config{
		Seed:            seed,
		Account:         ShopAccount,
		ReadsPerSecond:  limits.ReadsPerSecond,
		WritesPerSecond: limits.WritesPerSecond,
		TotalPerSecond:  limits.TotalPerSecond,
		Latency: sandbox.Latency{
			Base: 5 * time.Millisecond,
			Mean: 20 * time.Millisecond,
			Max:  time.Second,
		},
		LateAfter:   2 * time.Second,
		RefundAfter: time.Second,
		Webhooks:    sandbox.Webhooks{Spread: 300 * time.Millisecond, DuplicatesPerMille: 50, LostPerMille: 20},
	}
}

// StartShop starts the sandbox and the frontends, with their files in dir, and waits until the frontends show the
// event. Without a mailConfig no mails are sent.
func StartShop(
	ctx context.Context,
	dir string,
	cluster *Cluster,
	event string,
	bank sandbox.Config,
	mailConfig string,
) (s *Shop, err error) {
	addresses, err := loopback.Reserve(2 * shopFrontends)
	if err != nil {
		return nil, err
	}
	addresses, adminAddresses := addresses[:shopFrontends], addresses[shopFrontends:]
	s = &Shop{
		secretFile: filepath.Join(dir, "shop", "fleet"),
		stop:       func() {},
		limits:     bank.RateLimits(),
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close())
		}
	}()
	keys := shopKeys{
		secret:      "sk_test_" + randomHex(),
		publishable: "pk_test_" + randomHex(),
		webhook:     "whsec_" + randomHex(),
	}
	for _, address := range addresses {
		s.Addresses = append(s.Addresses, "http://"+address)
	}
	// Register only one frontend for webhooks. With two endpoints, the provider would send every webhook to both.
	bank.Endpoints = []sandbox.Endpoint{
		{URL: s.Addresses[0] + "/webhooks/stripe", Secret: payment.NewSecret(keys.webhook)},
	}
	if err := s.startSandbox(bank, keys); err != nil {
		return s, err
	}
	files, err := keys.write(filepath.Join(dir, "shop"))
	if err != nil {
		return s, err
	}
	if mailConfig != "" {
		files = append(files, "--mail-config", mailConfig)
	}
	for i, address := range addresses {
		name := fmt.Sprintf("f%d", i+1)
		m, err := cluster.StartProcess(
			name,
			filepath.Join(dir, name),
			append([]string{
				"frontend",
				"run",
				"--name",
				name,
				"--listen",
				address,
				"--endpoints",
				strings.Join(cluster.Endpoints(), ","),
				"--payments",
				"sandbox",
				"--sandbox",
				s.SandboxURL,
				"--publishable-key",
				keys.publishable,
				"--payments-reads",
				fmt.Sprint(s.limits.ReadsPerSecond),
				"--payments-writes",
				fmt.Sprint(s.limits.WritesPerSecond),
				"--payments-total",
				fmt.Sprint(s.limits.TotalPerSecond),
				"--listen-admin",
				adminAddresses[i],
				"--trusted-proxies",
				"127.0.0.0/8",
				"--log-level",
				"warn",
			}, files...)...)
		if err != nil {
			return s, err
		}
		m.AdminAddress = adminAddresses[i]
		s.Frontends = append(s.Frontends, m)
	}
	return s, s.Ready(ctx, event)
}

func randomHex() string {
	var b [16]byte
	rand.Read(b[:])
	return hex.EncodeToString(b[:])
}

// shopKeys are the API keys and the webhook secret for the payment sandbox.
type shopKeys struct{ secret, publishable, webhook string }

// The write method saves the frontends' secrets to files in dir, and returns the command-line flags that name these
// files.
func (k shopKeys) write(dir string) (flags []string, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	for _, f := range []struct{ flag, name, text string }{
		{"--secret-file", "fleet", randomHex() + randomHex()}, {"--payments-key-file", "key", k.secret},
		{"--payments-webhook-file", "webhook", k.webhook}, {"--settings", "settings.yaml", shopSettings},
	} {
		path := filepath.Join(dir, f.name)
		if err := os.WriteFile(path, []byte(f.text), 0o600); err != nil {
			return nil, err
		}
		flags = append(flags, f.flag, path)
	}
	return flags, nil
}

// startSandbox starts the payment sandbox.
func (s *Shop) startSandbox(cfg sandbox.Config, keys shopKeys) (err error) {
	cfg.SecretKey, cfg.PublishableKey = payment.NewSecret(keys.secret), payment.NewSecret(keys.publishable)
	if s.Sandbox, err = sandbox.New(cfg); err != nil {
		return err
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	s.SandboxURL = "http://" + l.Addr().String()
	ctx, stop := context.WithCancel(context.Background())
	s.stop, s.served = stop, make(chan error, 1)
	go func() { s.served <- s.Sandbox.Serve(ctx, l) }()
	s.client, err = stripe.New(stripe.Config{APIKey: cfg.SecretKey, BaseURL: s.SandboxURL})
	return err
}

// Ready waits until all frontends serve the event. A new event can take a moment to reach all of them.
func (s *Shop) Ready(ctx context.Context, event string) error {
	ctx, cancel := context.WithTimeout(ctx, StartTimeout)
	defer cancel()
	for i, address := range s.Addresses {
		// /readyz comes last: a frontend that passes it twice waits for a load balancer when it stops.
		for !RespondsOK(ctx, address+"/api/v1/events/"+event) || !RespondsOK(ctx, address+"/readyz") {
			if m := s.Frontends[i]; !m.Running() {
				return fmt.Errorf("%s exited unexpectedly; its log ends with:\n%s", m.Name, m.LogTail())
			}
			if !timing.Sleep(ctx, 20*time.Millisecond) {
				return &holdfast.Error{
					Kind:    holdfast.Unavailable,
					Op:      "start",
					Message: "a frontend did not become ready",
					Err:     ctx.Err(),
				}
			}
		}
	}
	return nil
}

// WatchFrontends returns an error as soon as a frontend exits, because buyers would otherwise retry forever. It also
// fails if a frontend does not answer a liveness probe within silenceMax, and dumps that frontend's stacks to its log.
// It returns nil when ctx ends.
func (s *Shop) WatchFrontends(ctx context.Context, silenceMax time.Duration) error {
	frontends := &Cluster{Others: s.Frontends}
	for timing.Sleep(ctx, time.Second) {
		if err := frontends.CheckRunning(); err != nil {
			return err
		}
		for _, m := range s.Frontends {
			asking, cancel := context.WithTimeout(ctx, silenceMax)
			silent := !RespondsOK(asking, "http://"+m.AdminAddress+"/livez") && asking.Err() != nil
			if cancel(); silent && ctx.Err() == nil {
				m.mu.Lock()
				_ = m.process.Process.Signal(syscall.SIGQUIT) // best effort: SIGQUIT dumps the goroutine stacks
				m.mu.Unlock()
				timing.Sleep(ctx, time.Second) // give it time to write the stacks
				return fmt.Errorf("%s has not answered for %v", m.Name, silenceMax)
			}
		}
	}
	return nil
}

// RespondsOK reports whether url answers with status 200.
func RespondsOK(ctx context.Context, url string) bool {
	_, err := Download(ctx, url)
	return err == nil
}

// Download returns the content of url. It fails unless the status is 200.
func Download(ctx context.Context, url string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", url, res.Status)
	}
	return io.ReadAll(res.Body)
}

// Reconcile compares an event's payments in the payment sandbox with the cluster's records.
func (s *Shop) Reconcile(ctx context.Context, c *client.Client, event holdfast.EventRef) (settlement.Report, error) {
	w, err := settlement.New(ctx, settlement.Config{Client: c, Provider: s.client, Name: "audit",
		RateLimits: s.limits})
	if err != nil {
		return settlement.Report{}, err
	}
	defer w.Close()
	return w.Reconcile(ctx, event, settlement.ReconcileOptions{})
}

// Close stops the payment sandbox, and is safe to call even if StartShop failed partway. The frontends are stopped by
// Cluster.Stop.
func (s *Shop) Close() error {
	s.stop()
	var err error
	if s.served != nil {
		err = <-s.served
		s.served = nil
	}
	if s.client != nil {
		s.client.Close()
	}
	return err
}
