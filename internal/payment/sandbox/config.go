// Package sandbox is a fake payment provider for tests and demos; it moves no money. It is an HTTP server that imitates
// the parts of Stripe's API that holdfast uses. It can simulate delays, faults, refunds and disputes, on demand or at
// random. Tests can also advance its clock, and compare its payments with the cluster's records. Start with Server in
// sandbox.go.
//
// docs/reference/sandbox.md lists its payment methods and faults.
package sandbox

import (
	"cmp"
	"crypto/rand"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment"
)

// Config configures a sandbox. The zero value works: it stores data in memory and generates its keys.
type Config struct {
	// SecretKey (sk_test_…) and PublishableKey (pk_test_…) are the API keys that the sandbox accepts. By default they
	// are random, and Server.Keys returns them.
	SecretKey, PublishableKey payment.Secret
	// Account is the id of the provider account. Default acct_sandbox.
	Account string
	// PublicURL is the URL at which browsers reach the sandbox. Default: the host that each request names.
	PublicURL string
	// Seed determines latencies, random faults and the order of webhooks.
	Seed uint64
	// Journal is a file in which the sandbox stores its data across restarts. The file is not synced, so a crash of the
	// machine can lose data. If Journal is set, SecretKey and PublishableKey must be set too.
	Journal string
	// ReadsPerSecond, WritesPerSecond and TotalPerSecond are the account's rate limits, with the meanings and defaults
	// of payment.RateLimits.
	ReadsPerSecond, WritesPerSecond, TotalPerSecond uint32
	// Latency is the random delay added to each answer.
	Latency Latency
	// FaultsPerMille injects random faults. For each kind of fault, it says how many of every thousand API requests get
	// that fault.
	FaultsPerMille map[FaultKind]uint32
	// Endpoints lists the URLs to which the sandbox sends webhooks.
	Endpoints []Endpoint
	Webhooks  Webhooks
	// Timing of the simulated banks, with the defaults in parentheses:
	//   - LateAfter: how long a slow bank takes to decide on a payment (20 s)
	//   - RefundAfter: the time until a refund changes state (30 s)
	//   - DisputeAfter: the time from the capture to the dispute of pm_card_createDispute (3 s)
	//   - HangFor: the response time with the test payment method pm_sandbox_hang (90 s)
	LateAfter, RefundAfter, DisputeAfter, HangFor time.Duration
	// PaymentsMax limits the payments that the sandbox keeps, and with them the attempts to confirm one. Beyond either,
	// it answers as an unavailable provider. Default 1,000,000.
	PaymentsMax int
	// Transport sends the webhooks. Default: a private http.Transport.
	Transport http.RoundTripper
}

// BusyProvider returns the settings of a busy payment provider: some responses are slow, and webhooks can be late, duplicated,
// reordered or lost. limit is the number of requests per second in all, of which each endpoint may have a quarter.
func BusyProvider(seed uint64, limit uint32) Config {
	limits := payment.ScaledLimits(limit)
	return Config{
		Seed:            seed,
		ReadsPerSecond:  limits.ReadsPerSecond,
		WritesPerSecond: limits.WritesPerSecond,
		TotalPerSecond:  limits.TotalPerSecond,
		Latency:         Latency{Base: 5 * time.Millisecond, Mean: 20 * time.Millisecond, Max: time.Second},
		LateAfter:       2 * time.Second,
		RefundAfter:     time.Second,
		Webhooks:        Webhooks{Spread: 300 * time.Millisecond, DuplicatesPerMille: 50, LostPerMille: 20},
	}
}

// Latency describes a random delay: Base plus an exponentially distributed time that averages Mean, capped at Max.
type Latency struct{ Base, Mean, Max time.Duration }

// Endpoint is a URL that receives webhooks.
type Endpoint struct {
	URL    string
	Secret payment.Secret // whsec_…, signs the webhooks
	Thin   bool           // its events name the changed object instead of including it
}

// Webhooks configures faults in the delivery of webhooks. With the zero value, webhooks are sent without delay or
// duplicates, and roughly in order. Each is retried until it is answered with status 2xx.
type Webhooks struct {
	Delay              time.Duration // minimum delay
	Spread             time.Duration // maximum random delay added to Delay; this reorders webhooks
	DuplicatesPerMille uint32        // events in a thousand that are sent twice
	LostPerMille       uint32        // events in a thousand that are never sent
}

// Limits on how much data the sandbox stores.
const (
	paymentsMaxDefault      = 1_000_000
	confirmationsPerPayment = 3 // on average; each may add a charge and a webhook
	urlBytesMax             = 2048
	idempotencyKeysMax      = 2_000_000 // stored idempotency keys
	deliveriesMax           = 100_000   // pending webhooks; more are dropped and counted as lost
	endpointsMax            = 16
	faultsMax               = 64
	bodyBytesMax            = 64 << 10
	sendersMax              = 8 // concurrent deliveries
	idempotencyKeyLifetime  = 24 * time.Hour
)

const (
	authorisedFor      = 7 * 24 * time.Hour // how long an authorisation is valid
	shortAuthorisedFor = 2 * time.Minute    // replaces authorisedFor for pm_sandbox_shortAuthorisation
	deliveryTimeout    = 10 * time.Second   // for one attempt to send a webhook
	webhookRetryDelay  = time.Second        // a webhook's first retry delay; it doubles up to 1 h
	webhookRetryPeriod = 72 * time.Hour     // how long a webhook is retried
)

// RateLimits returns the account's rate limits.
func (c *Config) RateLimits() payment.RateLimits {
	return payment.RateLimits{ReadsPerSecond: c.ReadsPerSecond, WritesPerSecond: c.WritesPerSecond,
		TotalPerSecond: c.TotalPerSecond}.WithDefaults()
}

func (c *Config) setDefaults() error {
	c.LateAfter = cmp.Or(c.LateAfter, 20*time.Second)
	c.RefundAfter = cmp.Or(c.RefundAfter, 30*time.Second)
	c.DisputeAfter = cmp.Or(c.DisputeAfter, 3*time.Second)
	c.HangFor = cmp.Or(c.HangFor, 90*time.Second)
	c.PaymentsMax = cmp.Or(c.PaymentsMax, paymentsMaxDefault)
	c.Account = cmp.Or(c.Account, "acct_sandbox")
	if c.Transport == nil {
		own := http.DefaultTransport.(*http.Transport).Clone()
		own.MaxIdleConnsPerHost = sendersMax
		c.Transport = own
	}
	if c.Journal != "" && (c.SecretKey.IsZero() || c.PublishableKey.IsZero()) {
		return invalidError("a journal requires fixed keys: set SecretKey and PublishableKey")
	}
	if c.SecretKey.IsZero() {
		c.SecretKey = payment.NewSecret("sk_test_sandbox" + rand.Text())
	}
	if c.PublishableKey.IsZero() {
		c.PublishableKey = payment.NewSecret("pk_test_sandbox" + rand.Text())
	}
	if !strings.HasPrefix(c.SecretKey.Reveal(), "sk_test_") ||
		!strings.HasPrefix(c.PublishableKey.Reveal(), "pk_test_") {
		return invalidError("the keys must begin with sk_test_ and pk_test_; the sandbox refuses keys for real money")
	}
	if len(c.Endpoints) > endpointsMax {
		return invalidError("too many webhook endpoints")
	}
	for kind := range c.FaultsPerMille {
		if !kind.valid() {
			return invalidError("unknown fault " + string(kind))
		}
	}
	return nil
}

func invalidError(message string) error {
	return &payment.Error{Kind: payment.Invalid, Op: "sandbox", Message: message}
}
