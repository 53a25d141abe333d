// Package visitor is a client for the frontends' HTTP API. It behaves like a buyer's browser: it joins the queue,
// waits, reserves seats, pays and reads the order. It is the one simulated buyer: tests and "bench checkout" call Buy,
// while the demo's crowd and the fault harness put their own hesitation and mistakes between its steps.
//
// A Visitor identifies itself with a random secret and, after joining, a queue token. If a frontend fails, the Visitor
// continues with the next one and repeats the request with the same Idempotency-Key, so that it takes effect once.
// Methods return an *APIError if a frontend refused the request, or another error if no frontend answered before ctx
// ended.
package visitor

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// Config configures a Visitor. Frontends and Event are required.
type Config struct {
	Frontends []string     // base URLs, such as http://127.0.0.1:8080; the first one is used first
	Event     string       // name of the event
	HTTP      *http.Client // may be shared by many visitors; nil means http.DefaultClient
	// Address is sent as X-Forwarded-For, as if a proxy were in front of the frontends; empty means no header.
	Address string
	// Browser makes the visitor authenticate with cookies, as HTML pages require, instead of the Authorization header.
	Browser bool
	// Cookies is the initial Cookie header. Set it to the result of Visitor.Cookies to resume an earlier visit.
	Cookies string
	// Patience limits how long a failed request is retried and, if Browser is set, how long each response may take.
	// Unlike a context deadline, the retry limit never interrupts a request, so no answer is lost. 0 means no limit.
	Patience time.Duration
	// RetryDelay is the pause after a try that got no answer; default 50 ms.
	RetryDelay time.Duration
	// SolvesPuzzles makes the visitor fetch and solve the event's proof of work before each request that needs one.
	SolvesPuzzles bool
	// Impatient makes a rate limit an error, instead of a reason to wait and repeat the request.
	Impatient bool
	// OnRetry is called with the error of each try that is repeated; may be nil.
	OnRetry func(error)
}

// Visitor is one buyer. It is not safe for concurrent use.
type Visitor struct {
	cfg           Config
	frontendIndex int // index of the frontend in use
	secret        string
	token         string
	cardholder    uint64 // see Pay
}

// New returns a visitor with a random secret.
func New(cfg Config) *Visitor {
	cfg.HTTP = cmp.Or(cfg.HTTP, http.DefaultClient)
	v := &Visitor{cfg: cfg, cardholder: mathrand.Uint64()}
	if !cfg.Browser { // a browser gets its secret from the frontend, in a cookie
		var secret [32]byte
		rand.Read(secret[:])
		v.secret = base64.RawURLEncoding.EncodeToString(secret[:])
	}
	return v
}

// APIError is an error response of a frontend.
type APIError struct {
	Status       int
	Code         string // name of the outcome or error, such as seat_sold
	Message      string
	RetryAfter   time.Duration
	Unavailable  []uint32 // requested seats that are not available
	Alternatives []uint32 // nearest available seats
	Choices      []Choice
}

func (apiErr *APIError) Error() string {
	return fmt.Sprintf("%d %s: %s", apiErr.Status, apiErr.Code, apiErr.Message)
}

// Retryable reports whether the failure is temporary, so that a retry may succeed.
func (apiErr *APIError) Retryable() bool {
	return apiErr.Status == http.StatusServiceUnavailable ||
		apiErr.Status == http.StatusBadGateway || apiErr.Status == http.StatusGatewayTimeout || // from a proxy
		apiErr.Status == http.StatusTooManyRequests && apiErr.Code == "overloaded"
}

const (
	retryDelayMin = 50 * time.Millisecond
	bodyBytesMax  = 4 << 20
	tryTimeout    = 5 * time.Second // timeout before failing over to the next frontend
)

// call repeats a request until a frontend answers or ctx ends. key is the Idempotency-Key; may be empty.
func (v *Visitor) call(ctx context.Context, method, path, key string, request, response any) error {
	var body []byte
	if request != nil {
		var err error
		if body, err = json.Marshal(request); err != nil {
			return err
		}
	}
	for began := time.Now(); ; {
		err := v.tryOnce(ctx, method, path, key, body, response)
		apiErr, answered := errors.AsType[*APIError](err)
		if err == nil || answered && (!apiErr.Retryable() || v.cfg.Impatient && apiErr.Status == http.StatusTooManyRequests) {
			return err
		}
		wait := max(retryDelayMin, v.cfg.RetryDelay)
		if answered {
			wait = max(retryDelayMin, apiErr.RetryAfter)
		}
		if v.cfg.Patience > 0 && time.Since(began)+wait > v.cfg.Patience {
			return err
		}
		if v.cfg.OnRetry != nil {
			v.cfg.OnRetry(err)
		}
		if !answered || apiErr.Status == http.StatusServiceUnavailable {
			v.frontendIndex = (v.frontendIndex + 1) % len(v.cfg.Frontends)
		}
		if !timing.Sleep(ctx, wait) {
			return err
		}
	}
}

func (v *Visitor) tryOnce(ctx context.Context, method, path, key string, body []byte, response any) error {
	timeout := tryTimeout
	if v.cfg.Browser { // a browser does not fail over; it keeps waiting for a slow frontend
		timeout = v.cfg.Patience
	}
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	req, err := http.NewRequestWithContext(ctx, method, v.cfg.Frontends[v.frontendIndex]+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if key != "" {
		req.Header.Set("Idempotency-Key", key)
	}
	resource, isResource := response.(*Resource)
	discards := isResource && resource.discard
	if isResource {
		req.Header.Set("Accept-Encoding", "gzip")
	}
	v.identify(req)
	res, err := v.cfg.HTTP.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	got := Resource{Gzipped: res.Header.Get("Content-Encoding") == "gzip", SharedFor: sharedFor(res.Header)}
	got.queueEntry = res.Header.Get("Queue-Entry")
	refused := res.StatusCode >= http.StatusMultipleChoices
	if (discards || got.queueEntry != "") && !refused {
		_, err = io.Copy(io.Discard, res.Body)
	} else {
		body := bytes.NewBuffer(make([]byte, 0, min(max(res.ContentLength, 0), bodyBytesMax)+bytes.MinRead))
		_, err = body.ReadFrom(io.LimitReader(res.Body, bodyBytesMax))
		got.Body = body.Bytes()
	}
	if err != nil {
		return err
	}
	if v.cfg.Browser {
		v.keepCookies(res)
	}
	if isResource && !refused {
		*resource = got
		return nil
	}
	text, err := got.Text()
	if err != nil {
		return err
	}
	if refused {
		return parseAPIError(res, text)
	}
	if response == nil || len(text) == 0 {
		return nil
	}
	return json.Unmarshal(text, response)
}

// identify adds the headers that say who the visitor is.
func (v *Visitor) identify(req *http.Request) {
	// Browsers send cookies. API clients send one of two credentials: the queue token on the queue and waitlist routes,
	// and the visitor's secret on all other routes.
	switch path := req.URL.EscapedPath(); {
	case v.cfg.Cookies != "":
		req.Header.Set("Cookie", v.cfg.Cookies)
	case v.cfg.Browser:
	case !strings.Contains(path, v.eventPath("/queue")) && !strings.Contains(path, v.eventPath("/waitlist")):
		req.Header.Set("Authorization", "Visitor "+v.secret)
	case v.token != "":
		req.Header.Set("Authorization", "Queue "+v.token)
	}
	if v.cfg.Address != "" {
		req.Header.Set("X-Forwarded-For", v.cfg.Address)
	}
}

func parseAPIError(res *http.Response, text []byte) error {
	var parsed struct {
		Error struct {
			Code         string   `json:"code"`
			Message      string   `json:"message"`
			RetryAfterMs int64    `json:"retry_after_ms"`
			Unavailable  []uint32 `json:"unavailable_seats"`
			Alternatives []uint32 `json:"alternatives"`
			Choices      []Choice `json:"choices"`
		} `json:"error"`
	}
	apiErr := &APIError{Status: res.StatusCode}
	if err := json.Unmarshal(text, &parsed); err != nil {
		apiErr.Message = "the response is not JSON"
		// An HTML error page has no error code, but a Retry-After header shows that the frontend is overloaded.
		if seconds, err := strconv.Atoi(res.Header.Get("Retry-After")); err == nil {
			apiErr.Code = "overloaded"
			apiErr.RetryAfter = time.Duration(seconds) * time.Second
		}
		return apiErr
	}
	e := &parsed.Error
	apiErr.Code = e.Code
	apiErr.Message = e.Message
	apiErr.Unavailable = e.Unavailable
	apiErr.Alternatives = e.Alternatives
	apiErr.Choices = e.Choices
	apiErr.RetryAfter = time.Duration(e.RetryAfterMs) * time.Millisecond
	return apiErr
}

// SwitchFrontend sends the next requests to another frontend, as a load balancer may do at any time.
func (v *Visitor) SwitchFrontend() { v.frontendIndex = (v.frontendIndex + 1) % len(v.cfg.Frontends) }

// eventPath returns the API path of the visitor's event, with the given suffix appended.
func (v *Visitor) eventPath(suffix string) string {
	return "/api/v1/events/" + url.PathEscape(v.cfg.Event) + suffix
}

// NewKey returns an Idempotency-Key for a new request.
func NewKey() string { return rand.Text() }

// SwitchTo makes the following requests those for another date of the show.
func (v *Visitor) SwitchTo(event string) { v.cfg.Event = event }
