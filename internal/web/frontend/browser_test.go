package frontend

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/shop"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// This file simulates visitors, and has helpers that check the responses they get.

// browser is an HTTP client with a cookie jar that simulates one visitor.
type browser struct {
	t      testing.TB
	http   *http.Client
	header http.Header // sent with every request
}

func newBrowser(t testing.TB) *browser {
	jar, _ := cookiejar.New(nil)
	tr := &http.Transport{}
	t.Cleanup(tr.CloseIdleConnections)
	return &browser{t: t, header: http.Header{}, http: &http.Client{Jar: jar, Transport: tr, Timeout: 20 * time.Second,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}}
}

// move points the browser at another frontend and keeps its cookies, as if both were behind one load balancer.
func (b *browser) move(from, to *testFrontend) {
	u, _ := url.Parse(from.base)
	v, _ := url.Parse(to.base)
	b.http.Jar.SetCookies(v, b.http.Jar.Cookies(u))
}

func (b *browser) setCookie(s *testFrontend, c *http.Cookie) {
	u, _ := url.Parse(s.base)
	b.http.Jar.SetCookies(u, []*http.Cookie{c})
}

// answer is a recorded HTTP response.
type answer struct {
	t      testing.TB
	status int
	header http.Header
	body   []byte
}

// server.NewRequest builds a request with body encoded as JSON. body may be nil.
func newRequest(t testing.TB, method, address string, body any) *http.Request {
	t.Helper()
	var reader io.Reader
	if body != nil {
		raw, err := json.Marshal(body)
		must(t, err)
		reader = bytes.NewReader(raw)
	}
	r, err := http.NewRequestWithContext(context.Background(), method, address, reader)
	must(t, err)
	if body != nil {
		r.Header.Set("Content-Type", "application/json")
	}
	return r
}

func (b *browser) do(method, address string, body any, headers ...string) answer {
	b.t.Helper()
	r := newRequest(b.t, method, address, body)
	for name, values := range b.header {
		r.Header[name] = values
	}
	for i := 0; i+1 < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	return b.send(r)
}

func (b *browser) get(s *testFrontend, path string, headers ...string) answer {
	b.t.Helper()
	return b.do("GET", s.base+path, nil, headers...)
}

func (b *browser) send(r *http.Request) answer {
	b.t.Helper()
	resp, err := b.http.Do(r)
	must(b.t, err)
	defer resp.Body.Close()
	if resp.Header.Get("Content-Type") == "text/event-stream" { // streams never end, so read only the first events
		first := make([]byte, 64<<10)
		n, _ := resp.Body.Read(first)
		return answer{b.t, resp.StatusCode, resp.Header, first[:n]}
	}
	raw, err := io.ReadAll(resp.Body)
	must(b.t, err)
	missingvalue.CheckResponse(b.t, resp, raw)
	return answer{b.t, resp.StatusCode, resp.Header, raw}
}

// api calls the API, and validates the response against openapi.yaml.
func (b *browser) api(s *testFrontend, method, path string, body any, headers ...string) answer {
	b.t.Helper()
	a := b.do(method, s.base+path, body, headers...)
	checkAnswer(b.t, method, path, a)
	return a
}

// csrfField matches the CSRF token of a page.
const csrfField = `name="csrf" value="([^"]+)"`

// form loads a page to get its CSRF token, and then posts the fields to action, like a browser without JavaScript.
func (b *browser) form(s *testFrontend, page, action string, fields url.Values) answer {
	b.t.Helper()
	return b.send(b.formRequest(s, page, action, fields))
}

func (b *browser) formRequest(s *testFrontend, page, action string, fields url.Values) *http.Request {
	b.t.Helper()
	token := b.get(s, page).find(csrfField)
	if fields == nil {
		fields = url.Values{}
	}
	fields.Set("csrf", token)
	return newFormRequest(b.t, s.base+action, fields)
}

// newFormRequest builds a request that posts exactly the given fields.
func newFormRequest(t testing.TB, address string, fields url.Values) *http.Request {
	t.Helper()
	r, err := http.NewRequest("POST", address, strings.NewReader(fields.Encode()))
	must(t, err)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return r
}

// signInByEmail signs the browser in as the given address, as if it had requested and opened an emailed sign-in link.
func (b *browser) signInByEmail(s *testFrontend, address string) {
	b.t.Helper()
	secret := make([]byte, 32)
	b.setCookie(s, &http.Cookie{Name: signin.CookieLink, Value: b64.EncodeToString(secret)})
	link, err := url.Parse(s.signIn.SignInLink(email.MustParse(address), "/e/evening/queue", secret))
	must(b.t, err)
	b.get(s, link.RequestURI()).want(http.StatusSeeOther)
}

func (b *browser) join(s *testFrontend) queuehttp.EntryResponse {
	b.t.Helper()
	return b.api(s, "POST", "/api/v1/events/"+s.g.event.Name+"/queue", map[string]any{}).entry()
}

func (b *browser) poll(s *testFrontend) queuehttp.EntryResponse {
	b.t.Helper()
	return b.api(s, "GET", "/api/v1/events/"+s.g.event.Name+"/queue/entry", nil).entry()
}

func bestSeats(count int) shop.CreateHoldRequest {
	return shop.CreateHoldRequest{Best: &shop.BestRequest{Count: count}}
}

func theSeats(seats ...holdfast.SeatIndex) shop.CreateHoldRequest {
	return shop.CreateHoldRequest{Seats: seats}
}

func (b *browser) requestHold(s *testFrontend, in any, headers ...string) answer {
	b.t.Helper()
	return b.api(s, "POST", "/api/v1/events/"+s.g.event.Name+"/holds", in, headers...)
}

// hold creates a hold through the API, and fails the test if the request is refused.
func (b *browser) hold(s *testFrontend, in shop.CreateHoldRequest, headers ...string) shop.HoldResponse {
	b.t.Helper()
	return b.requestHold(s, in, headers...).want(201).hold()
}

var annsDetails = checkouthttp.CheckoutRequest{Email: "ann@example.org", Name: "Ann"}

func (b *browser) requestCheckout(s *testFrontend, h shop.HoldResponse, in checkouthttp.CheckoutRequest) answer {
	b.t.Helper()
	return b.api(s, "POST", "/api/v1/holds/"+h.ID+"/checkout", in)
}

// checkout starts the payment for a hold, and fails the test if the request is refused.
func (b *browser) checkout(s *testFrontend, h shop.HoldResponse, in checkouthttp.CheckoutRequest) (c checkouthttp.CheckoutResponse) {
	b.t.Helper()
	b.requestCheckout(s, h, in).want(200).into(&c)
	return c
}

// confirm asks for the result of a hold's payment.
func (b *browser) confirm(s *testFrontend, h shop.HoldResponse) answer {
	b.t.Helper()
	return b.api(s, "POST", "/api/v1/holds/"+h.ID+"/confirm", nil)
}

// awaitOrder waits until an order has the given state. The order is given by its id, optionally followed by
// "?t=<token>".
func (b *browser) awaitOrder(s *testFrontend, order, state string) {
	b.t.Helper()
	until(b.t, "the order is "+state, func() bool {
		var o orders.OrderResponse
		b.api(s, "GET", "/api/v1/orders/"+order, nil).want(200).into(&o)
		return o.State == state
	})
}

func (a answer) want(status int) answer {
	a.t.Helper()
	if a.status != status {
		a.t.Fatalf("status %d, want %d: %s", a.status, status, a.body)
	}
	return a
}

func (a answer) wantError(status int, code string) answer {
	a.t.Helper()
	if a.want(status).code() != code {
		a.t.Errorf("want the error %s: %s", code, a.body)
	}
	return a
}

func (a answer) wantRedirect(to string) {
	a.t.Helper()
	if got := a.want(http.StatusSeeOther).header.Get("Location"); got != to {
		a.t.Fatalf("redirected to %s, want %s", got, to)
	}
}

func (a answer) wantText(texts ...string) answer {
	a.t.Helper()
	for _, text := range texts {
		if !strings.Contains(string(a.body), text) {
			a.t.Errorf("the answer lacks %q:\n%s", text, a.body)
		}
	}
	return a
}

func (a answer) has(text string) bool { return bytes.Contains(a.body, []byte(text)) }

func (a answer) wantNoText(texts ...string) {
	a.t.Helper()
	for _, text := range texts {
		if strings.Contains(string(a.body), text) {
			a.t.Errorf("the answer contains %q:\n%s", text, a.body)
		}
	}
}

func (a answer) wantPayment(state string) (status checkouthttp.PaymentStatusResponse) {
	a.t.Helper()
	a.want(200).into(&status)
	if status.State != state {
		a.t.Fatalf("want a payment that is %s: %s", state, a.body)
	}
	return status
}

// find returns what the first group of a regular expression matches in the body.
func (a answer) find(pattern string) string {
	a.t.Helper()
	match := regexp.MustCompile(pattern).FindSubmatch(a.body)
	if match == nil {
		a.t.Fatalf("the answer has no match for %s:\n%s", pattern, a.body)
	}
	return string(match[1])
}

func (a answer) into(v any) {
	a.t.Helper()
	if err := json.Unmarshal(a.body, v); err != nil {
		a.t.Fatalf("%v: %s", err, a.body)
	}
}

func (a answer) code() string {
	var e server.ErrorResponse
	_ = json.Unmarshal(a.body, &e)
	return e.Error.Code
}

func (a answer) entry() (p queuehttp.EntryResponse) {
	a.t.Helper()
	a.want(200).into(&p)
	return p
}
func (a answer) hold() (h shop.HoldResponse) {
	a.t.Helper()
	a.into(&h)
	return h
}
