package frontend

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// cancelPoint is the moment at which a browser cancels its request.
type cancelPoint string

const (
	inBody      cancelPoint = "in the middle of the body"
	inFlight    cancelPoint = "in flight"
	afterCommit cancelPoint = "after the commit"
)

// cancellingBrowser sends every request twice. It cancels the first attempt, and expects the retry to get the normal
// response.
type cancellingBrowser struct {
	*browser
	site *testFrontend
	when cancelPoint
}

// api sends an API request, cancels it, and retries it with the same idempotency key.
func (q *cancellingBrowser) api(method, path string, body any, status int) answer {
	q.t.Helper()
	return q.twice(method+" "+path, status, func() *http.Request {
		r := newRequest(q.t, method, q.site.base+path, body)
		r.Header.Set("Idempotency-Key", method+path)
		return r
	})
}

// post sends a form, as a browser without scripts does.
func (q *cancellingBrowser) post(page, action string, fields url.Values) {
	q.t.Helper()
	form := q.formRequest(q.site, page, action, fields)
	body, err := io.ReadAll(form.Body)
	must(q.t, err)
	q.twice("form "+action, http.StatusSeeOther, func() *http.Request {
		r := form.Clone(context.Background())
		r.Body = io.NopCloser(bytes.NewReader(body))
		return r
	})
}

func (q *cancellingBrowser) twice(name string, status int, request func() *http.Request) answer {
	q.t.Helper()
	r := request()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	ended := make(chan struct{})
	begin := func(r *http.Request) {
		go func() {
			defer close(ended)
			if resp, err := q.http.Do(r.WithContext(ctx)); err == nil {
				resp.Body.Close()
				q.t.Errorf("%s %s: the cancelled request was answered with %d", name, q.when, resp.StatusCode)
			}
		}()
	}
	switch {
	case q.when != inBody:
		batch := q.site.g.cluster.SuspendNext(q.site.g.event.Shard, q.when == afterCommit)
		begin(r)
		select {
		case <-batch.Arrived():
		case <-time.After(10 * time.Second):
			q.t.Fatalf("%s: the shard got no command", name)
		}
		cancel()
		<-ended
		q.handlersEnd(name) // the handler must end although the cluster has not answered
		batch.Resume()
	case r.ContentLength > 0:
		q.sendHalf(r)
		q.handlersEnd(name)
	}
	a := q.send(request())
	if a.status != status {
		q.t.Fatalf("%s, repeated after it was cancelled %s, returned %d, want %d: %s",
			name, q.when, a.status, status, a.body)
	}
	return a
}

// sendHalf sends a request with an incomplete body, and closes the connection while the handler is waiting for the
// rest.
func (q *cancellingBrowser) sendHalf(r *http.Request) {
	q.t.Helper()
	for _, c := range q.http.Jar.Cookies(r.URL) {
		r.AddCookie(c)
	}
	var whole bytes.Buffer
	must(q.t, r.Write(&whole))
	conn, err := net.Dial("tcp", r.URL.Host)
	must(q.t, err)
	defer conn.Close()
	if _, err := conn.Write(whole.Bytes()[:whole.Len()-1]); err != nil {
		q.t.Fatal(err)
	}
	until(q.t, "the frontend waits for the rest", func() bool { return q.site.server.Uploads() > 0 })
}

func (q *cancellingBrowser) handlersEnd(name string) {
	q.t.Helper()
	until(q.t, name+" has left the frontend", func() bool { return q.site.gate.InFlight()+q.site.server.Uploads() == 0 })
}

// newCancellingBrowser returns a visitor of an event with two seats. The frontend allows only four concurrent requests,
// so the test fails if cancelled requests keep counting towards that limit.
func newCancellingBrowser(t *testing.T, when cancelPoint) *cancellingBrowser {
	t.Helper()
	g := newTestCluster(t, eventspec.Spec{
		Name:     "evening",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "A"}},
		Queue:    eventspec.QueueRules{Enabled: true},
		Sections: []eventspec.Section{
			{Name: "Stalls", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "1", First: 1, Seats: 2}}},
		},
		HoldRules: eventspec.HoldRules{SkipCoolDown: true},
	})
	s := g.serve(withoutLimits, func(c *Config) { c.Limits.InFlightMax = 4 })
	q := &cancellingBrowser{browser: newBrowser(t), site: s, when: when}
	q.get(s, "/e/evening").want(200) // sets the visitor's cookie
	return q
}

// callIn admits the visitor from the waiting room, after checking that the retries created only one queue entry.
func (q *cancellingBrowser) callIn() {
	q.t.Helper()
	if joined := q.site.g.queue().Joined; joined != 1 {
		q.t.Errorf("one visitor has %d queue entries", joined)
	}
	q.site.admit(1)
}

// TestCancelledRequestsCanBeRepeated cancels and then retries each API call and form submission that changes state.
func TestCancelledRequestsCanBeRepeated(t *testing.T) {
	for _, when := range []cancelPoint{inBody, inFlight, afterCommit} {
		t.Run("API "+string(when), func(t *testing.T) { newCancellingBrowser(t, when).buyAndLeave() })
		t.Run("forms "+string(when), func(t *testing.T) { newCancellingBrowser(t, when).buyWithForms() })
	}
}

// buyAndLeave holds seats, changes and releases them, and then leaves the queue and the waitlist.
func (q *cancellingBrowser) buyAndLeave() {
	q.t.Helper()
	event := "/api/v1/events/evening"
	q.api("POST", event+"/queue", map[string]any{}, 200)
	q.callIn()
	q.api("GET", event+"/queue/entry", nil, 200) // the first poll after admission starts the shopping session
	h := q.api("POST", event+"/holds", theSeats(0), 201).hold()
	q.api("PATCH", "/api/v1/holds/"+h.ID, theSeats(0, 1), 200)
	other := newBrowser(q.t)
	other.join(q.site)
	waits := &cancellingBrowser{browser: other, site: q.site, when: q.when}
	waits.api("POST", event+"/waitlist", shop.JoinWaitlistRequest{Count: 2}, 200)
	waits.api("DELETE", event+"/waitlist", nil, 204)
	waits.api("DELETE", event+"/queue/entry", nil, 204)
	q.api("DELETE", "/api/v1/holds/"+h.ID, nil, 204)
	q.api("DELETE", event+"/queue/entry", nil, 204)
}

// buyWithForms holds a seat, releases it, holds it again, and buys it.
func (q *cancellingBrowser) buyWithForms() {
	q.t.Helper()
	q.post("/e/evening/queue", "/e/evening/queue", nil)
	q.callIn()
	// The first poll after admission starts the shopping session.
	q.poll(q.site)
	seat := url.Values{"count": {"1"}}
	q.post("/e/evening/seats", "/e/evening/hold", seat)
	q.post("/e/evening/checkout", "/e/evening/release", nil)
	q.post("/e/evening/seats", "/e/evening/hold", seat)
	q.post("/e/evening/checkout", "/e/evening/checkout", url.Values{"email": {"ann@example.org"}, "name": {"Ann"}})
	orders := 0
	for _, err := range q.site.g.client.Orders(q.t.Context(), q.site.g.event) {
		orders++
		if err != nil {
			q.t.Fatal(err)
		}
	}
	if orders != 1 {
		q.t.Errorf("%d orders, want 1", orders)
	}
}
