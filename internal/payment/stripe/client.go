// Package stripe implements payment.Provider with Stripe's HTTP API, through stripe-go. It also works with package
// sandbox, our fake Stripe server.
//
// stripe-go's automatic retries are disabled, for two reasons. They would bypass the cluster's rate limiting. And they
// reuse the idempotency key, so after a server error Stripe would only replay that error. Callers retry instead, and
// runOnce in operation.go makes that safe.
package stripe

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	api "github.com/stripe/stripe-go/v76"
	"github.com/stripe/stripe-go/v76/dispute"
	"github.com/stripe/stripe-go/v76/form"
	"github.com/stripe/stripe-go/v76/paymentintent"
	"github.com/stripe/stripe-go/v76/refund"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// The metadata keys that holdfast sets on payments and refunds at Stripe. Do not change them, or existing payments will
// no longer be found.
const (
	MetadataKey    = "holdfast_key"    // payment.Key as text
	MetadataEffect = "holdfast_effect" // on refunds: the holdfast.EffectID of the refund task, such as eff_7
	// MetadataPurchase is on captured payments: payment.Operation.Purchase in Base64.
	MetadataPurchase = "holdfast_purchase"
)

// Config holds the settings for accessing a Stripe account. Only APIKey is required.
type Config struct {
	// APIKey is a secret or restricted API key. Its prefix says whether payments move real money.
	APIKey payment.Secret
	// WebhookSecrets verify the signatures of webhooks. During a rotation, list both the old and the new secret.
	WebhookSecrets []payment.Secret
	// CurrentKeys, if set, overrides APIKey and WebhookSecrets, so that they can be rotated while the client is in use.
	// The new values must be for the same account and mode (test or live).
	CurrentKeys func() (payment.Secret, []payment.Secret)
	// BaseURL is the URL of the API; empty means Stripe's own. Any other URL is allowed only with a test key.
	BaseURL string
	// Timeout is the time limit of one request. Default 20 s.
	Timeout time.Duration
	// Methods lists the payment methods to offer if CreateRequest.Methods is empty. Default: cards.
	Methods payment.Methods
	// Transport sends the requests. Default: a private copy of http.DefaultTransport.
	Transport http.RoundTripper
	// Now returns the wall clock. Default time.Now.
	Now func() time.Time
}

// Client is the API client for one Stripe account. It is safe for concurrent use.
type Client struct {
	cfg      Config
	mode     holdfast.PaymentMode
	backend  *api.BackendImplementation
	intents  paymentintent.Client
	refunds  refund.Client
	disputes dispute.Client
}

var _ payment.Provider = (*Client)(nil)

// New returns a client. It sends no request: call Account to check the key.
func New(cfg Config) (*Client, error) {
	mode, err := modeOf(cfg.APIKey)
	if err != nil {
		return nil, err
	}
	cfg.BaseURL = cmp.Or(cfg.BaseURL, api.APIURL)
	address, err := url.Parse(cfg.BaseURL)
	if err != nil || address.Scheme != "https" && address.Scheme != "http" || address.Host == "" ||
		address.User != nil {
		return nil, invalidError("configure", "the backend must be a URL such as http://127.0.0.1:12111")
	}
	if mode == holdfast.ModeLive && strings.TrimRight(cfg.BaseURL, "/") != api.APIURL {
		return nil, invalidError("configure", "a key for real money would be sent to "+api.APIURL+" only")
	}
	if cfg.Timeout <= 0 {
		cfg.Timeout = 20 * time.Second
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.CurrentKeys == nil {
		cfg.CurrentKeys = func() (payment.Secret, []payment.Secret) { return cfg.APIKey, cfg.WebhookSecrets }
	}
	if cfg.Transport == nil {
		own := http.DefaultTransport.(*http.Transport).Clone()
		// The default of 2 is too low, because all requests go to one host.
		own.MaxIdleConns = 256
		own.MaxIdleConnsPerHost = 256
		// All requests share one HTTP/2 connection. Pings detect a dead connection within seconds, whereas TCP would
		// take minutes.
		own.HTTP2 = &http.HTTP2Config{SendPingTimeout: 5 * time.Second, PingTimeout: 5 * time.Second}
		cfg.Transport = own
	}
	backend := api.GetBackendWithConfig(api.APIBackend, &api.BackendConfig{
		EnableTelemetry: api.Bool(false),
		HTTPClient: &http.Client{
			Timeout:       cfg.Timeout,
			Transport:     transport{cfg.Transport, cfg.CurrentKeys},
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
		// Turn off the library's logging, which would include buyers' input.
		LeveledLogger:     &api.LeveledLogger{Level: api.LevelNull},
		MaxNetworkRetries: api.Int64(0),
		URL:               api.String(cfg.BaseURL),
	})
	key := cfg.APIKey.Reveal()
	return &Client{
		cfg: cfg, mode: mode, backend: backend.(*api.BackendImplementation),
		intents: paymentintent.Client{B: backend, Key: key},
		refunds: refund.Client{B: backend, Key: key}, disputes: dispute.Client{B: backend, Key: key},
	}, nil
}

// transport is an http.RoundTripper that sets the current API key on each request. It also removes the header in which
// stripe-go reveals the host's name and kernel version.
type transport struct {
	http.RoundTripper
	keys func() (payment.Secret, []payment.Secret)
}

func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	key, _ := t.keys()
	r = r.Clone(r.Context())
	if !strings.HasPrefix(r.Header.Get("Authorization"), "Bearer pk_") { // see PayAsBrowser
		r.Header.Set("Authorization", "Bearer "+key.Reveal())
	}
	r.Header.Del("X-Stripe-Client-User-Agent")
	return t.RoundTripper.RoundTrip(r)
}

// modeOf tells from an API key's prefix whether the key is for test or live payments. Stripe's command line makes
// keys with rkcs_.
func modeOf(key payment.Secret) (holdfast.PaymentMode, error) {
	for _, kind := range []string{"sk_", "rk_", "rkcs_"} {
		switch text := key.Reveal(); {
		case strings.HasPrefix(text, kind+"test_"):
			return holdfast.ModeTest, nil
		case strings.HasPrefix(text, kind+"live_"):
			return holdfast.ModeLive, nil
		}
	}
	if strings.HasPrefix(key.Reveal(), "pk_") {
		return 0, invalidError("configure", "this is a publishable key; payments need a secret or restricted key")
	}
	return 0, invalidError("configure", "a secret key must begin with sk_test_, sk_live_, rk_test_ or rk_live_")
}

// SameMode reports whether two keys are valid and both for real money, or both for tests.
func SameMode(a, b payment.Secret) bool {
	modeA, errA := modeOf(a)
	modeB, errB := modeOf(b)
	return errA == nil && errB == nil && modeA == modeB
}

// CheckPublishable returns an error unless the publishable key, which browsers use, has the same mode (test or live) as
// the client's secret key. With different modes, a browser could not find the payments that the client creates.
func (c *Client) CheckPublishable(key string) error {
	want := "pk_test_"
	if c.mode == holdfast.ModeLive {
		want = "pk_live_"
	}
	if !strings.HasPrefix(key, want) {
		return &payment.Error{
			Kind:    payment.WrongAccount,
			Op:      "configure",
			Message: "the publishable key must begin with " + want + " to match the mode of the secret key",
		}
	}
	return nil
}

// Close closes idle connections. Running requests continue.
func (c *Client) Close() {
	if t, ok := c.cfg.Transport.(interface{ CloseIdleConnections() }); ok {
		t.CloseIdleConnections()
	}
}

// Mode says whether the API key is for test payments or for real money.
func (c *Client) Mode() holdfast.PaymentMode { return c.mode }

// Account returns the id of the account to which the key belongs.
func (c *Client) Account(ctx context.Context) (string, error) {
	details, err := c.Details(ctx)
	return details.ID, err
}

// call sends a request whose answer is not a list. The answer must embed api.APIResource.
func (c *Client) call(ctx context.Context, op, method, path string, values url.Values, answer api.LastResponseSetter) error {
	var encoded form.Values
	for _, name := range slices.Sorted(maps.Keys(values)) {
		encoded.Add(name, values.Get(name))
	}
	if err := c.backend.CallRaw(method, path, c.intents.Key, &encoded, &api.Params{Context: ctx}, answer); err != nil {
		return c.convertError(ctx, op, err)
	}
	return nil
}

func invalidError(op, message string) error {
	return &payment.Error{Kind: payment.Invalid, Op: op, Message: message}
}

// isReplay reports whether r is Stripe's saved response to an earlier request with the same idempotency key. Such a
// response may be out of date.
func isReplay(r *api.APIResponse) bool {
	return r != nil && r.Header.Get("Idempotent-Replayed") == "true"
}

// checkRef returns an error if ref is not a payment's id. The id becomes part of a URL path, so this also prevents path
// injection.
func checkRef(op string, ref payment.Ref) error {
	if rest, ok := strings.CutPrefix(string(ref), "pi_"); !ok || rest == "" || !isID(string(ref)) {
		return invalidError(op, fmt.Sprintf("%.80q is not a payment id such as pi_3Mt", string(ref)))
	}
	return nil
}

// isID reports whether a text has the form of an object's id.
func isID(text string) bool {
	return text != "" && len(text) <= holdfast.PaymentRefBytesMax &&
		strings.Trim(text, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_") == ""
}
