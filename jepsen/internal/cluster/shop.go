//go:build linux

package cluster

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/simulation/localcluster"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// Shop is two frontends and a payment provider, all of them processes. It is safe for concurrent use.
type Shop struct {
	*localcluster.Shop
	MasterKeys *person.MasterKeys
	cluster    *Cluster
}

// ShopAccount is the account at the simulated payment provider that receives the buyers' payments.
const ShopAccount = "acct_sandbox"

// shopSettings configures the frontends' limits. The rate limit per session is high, so that simulated visitors are not
// throttled. The total limits on connections and requests are low, so that hostile clients would exhaust them if the
// limits per IP address did not work.
const shopSettings = `limits: {frontends: 2, connections: 600, in_flight: 300, session_per_second: 100, session_burst: 200}
`

// providerLimits are the flags that keep a program within the provider's rate limit.
var providerLimits = []string{"--payments-reads", "100", "--payments-writes", "100"}

// OpenShop starts two frontends and a simulated payment provider, and waits until they are ready. Cluster.Close stops
// them. The provider's webhooks may be late, duplicated or lost.
func (c *Cluster) OpenShop() (*Shop, error) {
	local, err := c.local.StartShop(localcluster.ShopConfig{
		SandboxFlags: []string{
			"--rate-limit", "400",
			"--latency", "5ms",
			"--webhook-duplicates", "100",
			"--webhook-lost", "50",
			"--webhook-spread", "300ms",
		},
		WebhooksToAll:  true,
		Settings:       shopSettings,
		TrustedProxies: "127.0.0.1/32",
		Flags:          providerLimits,
	})
	if err != nil {
		return nil, err
	}
	secrets, err := local.Secrets()
	if err != nil {
		return nil, err
	}
	s := &Shop{Shop: local, MasterKeys: person.NewMasterKeys(secrets.Set), cluster: c}
	return s, s.Await(20 * time.Second)
}

// Await waits until all frontends and the provider are ready. A frontend that has exited by itself is restarted, as a
// supervisor would do.
func (s *Shop) Await(timeout time.Duration) error {
	for deadline := time.Now().Add(timeout); ; time.Sleep(pollInterval) {
		err := s.get(s.SandboxURL+"/sandbox/methods", nil)
		for _, frontend := range s.Frontends {
			if err == nil {
				err = frontend.Start()
			}
			if err == nil {
				err = s.get(frontend.URL()+"/readyz", nil)
			}
		}
		if err == nil || time.Now().After(deadline) {
			return err
		}
	}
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
		err := s.call(http.MethodPut, s.SandboxURL+"/sandbox/faults", bytes.NewReader(body), nil)
		if err == nil || time.Now().After(deadline) {
			return err
		}
		if !s.SandboxProcess.Running() {
			return nil
		}
	}
}

// SendWebhook sends a frontend a signed webhook about a payment, and waits for the answer.
func (s *Shop) SendWebhook(ctx context.Context, frontend int) {
	body := `{"id":"evt_1","type":"payment_intent.succeeded","livemode":false,"data":{"object":{"id":"pi_1"}}}`
	at := time.Now().Unix()
	code := hmac.New(sha256.New, []byte(s.Keys.Webhook))
	fmt.Fprintf(code, "%d.%s", at, body)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.Addresses[frontend]+"/webhooks/stripe",
		strings.NewReader(body))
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
	err := s.get(s.SandboxURL+"/sandbox/books", &books)
	return books.Payments, err
}

// Act simulates an action of a buyer or bank on a payment, such as "dispute"; docs/reference/sandbox.md lists the
// actions. It ignores 4xx responses, because an earlier call whose response was lost may already have made the change.
func (s *Shop) Act(payment, act string) error {
	err := s.call(http.MethodPost, s.SandboxURL+"/sandbox/payments/"+payment+"/"+act, strings.NewReader("{}"), nil)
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
	req.SetBasicAuth(s.Keys.Secret, "")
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
	args := []string{
		"payments", "reconcile", event,
		"--payments", "sandbox",
		"--sandbox", s.SandboxURL,
		"--timeout", "30s",
		"-o", "json",
	}
	cmd := exec.CommandContext(ctx, s.cluster.cfg.Binary, append(args, providerLimits...)...)
	cmd.Env = slices.Concat(os.Environ(), s.Keys.Env(), s.cluster.operatorEnv())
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
