// Package webhook informs organizers' systems about orders with signed webhooks.
//
// The shard queues each notification as a task in its outbox (holdfast.EffectNotify). A worker retries it, always with
// the same id, until the organizer's server responds with 2xx or the retries run out. Each delivery contains the
// order's current state and the Raft log index at which it was read, so receivers can tell which of two deliveries is
// newer.
//
// Headers and signatures follow the Standard Webhooks specification, for which most languages have a library.
// Notifications contain personal data only if the endpoint's configuration asks for it.
package webhook

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/cache"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// Options holds the settings and dependencies for sending webhooks to organizers.
type Options struct {
	Config       Config
	Client       *client.Client // reads the organizations' own webhooks; nil means that they get nothing
	Orders       *ordersummary.OrderReader
	PersonalData person.CiphertextReader // required if an endpoint gets personal data
	Vault        *person.Vault           // required with Client, or if an endpoint gets personal data
	Logger       *slog.Logger            // nil means no logs
	Dependencies *dependency.Monitor     // may be nil
}

// Webhooks posts notifications about orders to organizers' servers. It is safe for concurrent use. Call Close after
// use.
type Webhooks struct {
	cfg                Options
	endpoints          []endpoint
	publicOnlyClient   *http.Client // connects to public addresses only
	unrestrictedClient *http.Client // connects to any address
	// delivered has the messages that an endpoint of the configuration has got while another receiver has not. A retry by
	// another process sends them again.
	delivered cache.Cache[string, struct{}]
}

const (
	timeoutDefault   = 10 * time.Second // for one notification, including the DNS lookup
	responseBytesMax = 4 << 10          // how much of a response is drained to reuse its connection
	headerBytesMax   = 16 << 10         // size limit for response headers
	idlePerHost      = 4
	idleMax          = 64
	deliveredMax     = 100_000
	deliveredKeep    = 3 * time.Hour // more than the longest wait for a retry
)

// New validates the configuration, reads the endpoints' signing secrets, and returns a Webhooks.
func New(o Options) (*Webhooks, error) {
	endpoints, err := o.Config.loadEndpoints()
	if err != nil {
		return nil, err
	}
	for i := range endpoints {
		endpoints[i].setting = "notify.endpoints[" + strconv.Itoa(i) + "]"
	}
	if o.Orders == nil {
		return nil, &holdfast.Error{Kind: holdfast.Invalid, Op: "notify", Field: "orders", Message: "required"}
	}
	if o.Client != nil && o.Vault == nil {
		return nil, &holdfast.Error{Kind: holdfast.Invalid, Op: "notify", Field: "master-keys-file",
			Message: "the secrets of webhooks need the master keys"}
	}
	for _, e := range endpoints {
		if e.IncludePersonalData && (o.PersonalData == nil || o.Vault == nil) {
			return nil, &holdfast.Error{
				Kind:    holdfast.Invalid,
				Op:      "notify",
				Field:   "personal",
				Message: "an endpoint gets personal data, and this process cannot decrypt any",
			}
		}
	}
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	timeout := cmp.Or(o.Config.Timeout, timeoutDefault)
	return &Webhooks{
		delivered:          cache.Cache[string, struct{}]{Max: deliveredMax},
		cfg:                o,
		endpoints:          endpoints,
		publicOnlyClient:   newClient(timeout, publicOnly),
		unrestrictedClient: newClient(timeout, nil),
	}, nil
}

// newClient returns an HTTP client that follows no redirects and uses no proxy or cookies. guard decides whether a
// connection is allowed. It gets the resolved IP address, not the host name, so that DNS rebinding cannot bypass it.
func newClient(timeout time.Duration, guard dialGuard) *http.Client {
	dialer := &net.Dialer{Timeout: timeout, ControlContext: guard}
	return &http.Client{
		Timeout:       timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			DialContext:            dialer.DialContext,
			TLSHandshakeTimeout:    timeout,
			ResponseHeaderTimeout:  timeout,
			IdleConnTimeout:        time.Minute,
			MaxIdleConns:           idleMax,
			MaxIdleConnsPerHost:    idlePerHost,
			MaxResponseHeaderBytes: headerBytesMax,
			ForceAttemptHTTP2:      true,
			TLSClientConfig:        &tls.Config{MinVersion: tls.VersionTLS12},
			DisableCompression:     true,
		},
	}
}

// Close closes idle connections.
func (w *Webhooks) Close() {
	w.publicOnlyClient.CloseIdleConnections()
	w.unrestrictedClient.CloseIdleConnections()
}

// Handle sends the webhook requested by e, a task from the shard's outbox. It is a paymentworker.EffectHandler.
func (w *Webhooks) Handle(ctx context.Context, e holdfast.Effect) error {
	return w.sendToAll(ctx, ordersummary.NotificationFor(e), e.Tries > 0)
}

// Send posts a notification about an order to the endpoint of the configuration, and to the organization's own webhooks,
// as far as they subscribe to its event and topic.
func (w *Webhooks) Send(ctx context.Context, notification ordersummary.Notification) error {
	return w.sendToAll(ctx, notification, false)
}

func (w *Webhooks) sendToAll(ctx context.Context, n ordersummary.Notification, isRepeat bool) error {
	if len(w.endpoints) == 0 && w.cfg.Client == nil {
		return nil
	}
	summary, err := w.cfg.Orders.Summary(ctx, n.Event, n.Order)
	if err != nil {
		return err
	}
	id := messageID(n)
	_, isDelivered := w.delivered.Get(id)
	if e, ok := findEndpoint(w.endpoints, summary.Spec, n.Reason); ok && !(isRepeat && isDelivered) {
		_, err = w.send(ctx, e, id, n, summary)
		w.observe(e.Organization, e.setting, err)
		isDelivered = err == nil
	}
	// One receiver's final refusal must not end the retries for another.
	for _, other := range w.sendToOrganization(ctx, n, summary, isRepeat) {
		if other != nil && (err == nil || !payment.KindOf(err).Retryable()) {
			err = other
		}
	}
	if err != nil && isDelivered {
		w.delivered.Set(id, struct{}{}, deliveredKeep)
	}
	return err
}

// observe reports the result of a try at one endpoint, unless it has failed within the cluster.
func (w *Webhooks) observe(organization, endpoint string, err error) {
	if _, ofEndpoint := errors.AsType[*payment.Error](err); err == nil || ofEndpoint {
		w.cfg.Dependencies.ObservePart(dependency.Part{Name: dependency.Webhooks, Organization: organization, ID: endpoint}, err)
	}
}

// send posts a notification to one endpoint, and returns the HTTP status with which that accepted it.
func (w *Webhooks) send(ctx context.Context, e endpoint, id string, n ordersummary.Notification,
	summary ordersummary.Summary) (status string, err error) {
	var buyer person.Person
	if e.IncludePersonalData {
		if w.cfg.Vault == nil {
			return "", &holdfast.Error{Kind: holdfast.Invalid, Op: "notify", Field: "master-keys-file",
				Message: "this webhook gets personal data, which needs the master keys, or holdfast login"}
		}
		buyer, _, err = w.cfg.Vault.Lookup(ctx, w.cfg.PersonalData, n.Event, n.Order.Hold())
		if err != nil {
			return "", err
		}
	}
	body, err := json.Marshal(newPayload(id, n, summary, buyer))
	if err != nil {
		return "", err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, e.URL, bytes.NewReader(body))
	if err != nil {
		return "", sendError(payment.Invalid, "url", "the endpoint's address is invalid")
	}
	now := time.Now()
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "holdfast")
	request.Header.Set(headerID, id)
	request.Header.Set(headerTimestamp, strconv.FormatInt(now.Unix(), 10))
	request.Header.Set(headerSignature, sign(e.secrets, id, now, body))
	via := w.publicOnlyClient
	if e.AllowPrivate {
		via = w.unrestrictedClient
	}
	response, err := via.Do(request)
	if err != nil {
		return "", classifyError(err)
	}
	defer response.Body.Close()
	_, _ = io.CopyN(io.Discard, response.Body, responseBytesMax) // drain the body so that the connection can be reused
	w.cfg.Logger.Debug("notification sent", "message", id, "status", response.StatusCode)
	code := strconv.Itoa(response.StatusCode)
	switch {
	case response.StatusCode >= 200 && response.StatusCode < 300:
		return code, nil
	case response.StatusCode == http.StatusGone:
		return "", sendError(payment.Invalid, code, "the endpoint is gone (410); the notification is not repeated")
	case response.StatusCode == http.StatusTooManyRequests:
		return "", sendError(payment.RateLimited, code, "the endpoint limits the rate of notifications")
	case response.StatusCode >= 300 && response.StatusCode < 400:
		return "", sendError(payment.ResultUnknown, code,
			"the endpoint responded with a redirect; redirects are not followed")
	}
	return "", sendError(payment.ResultUnknown, code, "the endpoint refused the notification")
}

// classifyError converts an HTTP client error into one that omits the endpoint's URL, which may contain a secret token.
func classifyError(err error) error {
	var netErr net.Error
	var certificate *tls.CertificateVerificationError
	switch {
	case errors.Is(err, errPrivate):
		return sendError(payment.Invalid, "private",
			"the endpoint's name resolves to a private address, and allow_private is not set")
	case errors.As(err, &netErr) && netErr.Timeout():
		return sendError(payment.ResultUnknown, "timeout", "the endpoint did not respond in time")
	case errors.As(err, &certificate):
		return sendError(payment.ResultUnknown, "certificate", "the endpoint's certificate is invalid")
	}
	return sendError(payment.ResultUnknown, "unreachable", "the endpoint is unreachable")
}

// sendError returns a *payment.Error, because the background worker that sends webhooks uses the error's Kind to decide
// whether to retry.
func sendError(kind payment.ErrorKind, code, message string) error {
	return &payment.Error{Kind: kind, Op: "notify", Code: code, Message: message}
}

// messageID returns an id that is stable across retries of a notification, even after an upgrade.
func messageID(n ordersummary.Notification) string {
	return "msg_" + n.Hash(hashdomain.WebhookMessageID, 16)
}
