package visitor_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
)

// scriptedFrontend is a fake frontend. It records the requests and answers them with prepared responses.
type scriptedFrontend struct {
	mu      sync.Mutex
	answers []func(http.ResponseWriter)
	asked   []*http.Request
}

func (d *scriptedFrontend) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.asked = append(d.asked, r)
	if len(d.answers) == 0 {
		w.WriteHeader(http.StatusTeapot)
		return
	}
	answer := d.answers[0]
	d.answers = d.answers[1:]
	answer(w)
}

// requests takes the lock, because a broken connection does not order the handler before the test.
func (d *scriptedFrontend) requests() []*http.Request {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.asked
}

func says(status int, body string) func(http.ResponseWriter) {
	return func(w http.ResponseWriter) {
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}
}

// dies is a scripted response that breaks the connection, as a crashing frontend would.
func dies(http.ResponseWriter) { panic(http.ErrAbortHandler) }

func serve(t *testing.T, d *scriptedFrontend) string {
	s := httptest.NewServer(d)
	t.Cleanup(s.Close)
	return s.URL
}

func TestFailoverRepeatsIdempotencyKey(t *testing.T) {
	dying := &scriptedFrontend{
		answers: []func(http.ResponseWriter){dies},
	}
	sound := &scriptedFrontend{
		answers: []func(http.ResponseWriter){says(201, `{"id":"hold_1"}`)},
	}
	failed := 0
	v := visitor.New(visitor.Config{
		Frontends: []string{serve(t, dying), serve(t, sound)},
		Event:     "e",
		OnRetry:   func(error) { failed++ },
	})
	h, err := v.Hold(t.Context(), "key", visitor.SeatSelection{Best: &visitor.Best{Count: 2}})
	if err != nil || h.ID != "hold_1" || failed != 1 {
		t.Fatalf("%+v, %v, %d attempts failed; want h.ID = %q, failed = 1", h, err, failed, "hold_1")
	}
	for _, d := range []*scriptedFrontend{dying, sound} {
		if len(d.requests()) != 1 || d.requests()[0].Header.Get("Idempotency-Key") != "key" {
			t.Errorf("a frontend got %d requests, or one without the key", len(d.requests()))
		}
	}
}

func TestRefusalIsNotRetried(t *testing.T) {
	d := &scriptedFrontend{
		answers: []func(http.ResponseWriter){
			says(409,
				`{"error":{"code":"seat_held","message":"m","unavailable_seats":[4],"alternatives":[6],"retry_after_ms":7}}`),
		},
	}
	v := visitor.New(visitor.Config{Frontends: []string{serve(t, d)}, Event: "e"})
	_, err := v.Hold(t.Context(), "key", visitor.SeatSelection{Seats: []uint32{4}})
	var p *visitor.APIError
	if !errors.As(err, &p) || p.Code != "seat_held" || !slices.Equal(p.Unavailable, []uint32{4}) ||
		!slices.Equal(p.Alternatives, []uint32{6}) ||
		p.RetryAfter != 7*time.Millisecond {
		t.Errorf("%+v", err)
	}
	if len(d.requests()) != 1 {
		t.Errorf("the frontend got %d requests, want 1", len(d.requests()))
	}
}

func TestOverloadIsRetriedUntilDeadline(t *testing.T) {
	busy := says(429, `{"error":{"code":"overloaded","retry_after_ms":1}}`)
	d := &scriptedFrontend{
		answers: []func(http.ResponseWriter){busy, busy, says(200, `{"number":3,"state":"waiting","token":"t"}`)},
	}
	v := visitor.New(visitor.Config{Frontends: []string{serve(t, d)}, Event: "e"})
	if p, err := v.Join(t.Context()); err != nil || p.Number != 3 {
		t.Fatalf("got %+v, %v, want p.Number = 3", p, err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	d.mu.Lock()
	d.answers = []func(http.ResponseWriter){busy, busy, func(w http.ResponseWriter) {
		cancel()
		busy(w)
	}}
	d.mu.Unlock()
	if _, err := v.QueueEntry(ctx); err == nil {
		t.Error("a frontend that is always overloaded gave an answer")
	}
	asked := d.requests()
	if last := asked[len(asked)-1]; len(asked) != 6 || last.Header.Get("Authorization") != "Queue t" {
		t.Errorf("%d requests, the last with %q, want 6 and the token", len(asked), last.Header.Get("Authorization"))
	}
}

func TestAwaitTurn(t *testing.T) {
	place := func(state string) func(http.ResponseWriter) {
		return says(200, fmt.Sprintf(`{"number":3,"state":%q,"next_poll_ms":1}`, state))
	}
	d := &scriptedFrontend{answers: []func(http.ResponseWriter){place("waiting"), place("called"), place("admitted")}}
	v := visitor.New(visitor.Config{Frontends: []string{serve(t, d)}, Event: "e"})
	if p, err := v.AwaitTurn(t.Context()); err != nil || p.State != "admitted" {
		t.Errorf("got %+v, %v, want p.State = %q", p, err, "admitted")
	}
}

// A simulated visitor retries a request for at most Config.Patience. If that time runs out during a try, the visitor
// must still receive that try's answer. If a single try takes longer than Patience, the visitor must give up with an
// error that is not an APIError.
func TestPatienceDoesNotCutOffTheLastAnswer(t *testing.T) {
	for delay, wantAnswer := range map[time.Duration]bool{20 * time.Second: true, 31 * time.Second: false} {
		synctest.Test(t, func(t *testing.T) {
			v := visitor.New(visitor.Config{Frontends: []string{"http://shop"}, Event: "e", Browser: true,
				Patience: 30 * time.Second, HTTP: &http.Client{Transport: slowRefusals(delay)}})
			_, err := v.Join(t.Context())
			if err == nil || errors.As(err, new(*visitor.APIError)) != wantAnswer {
				t.Errorf("with refusals after %s, joining returned %v", delay, err)
			}
		})
	}
}

// slowRefusals is a transport that answers every request with "overloaded", after the given delay.
type slowRefusals time.Duration

func (d slowRefusals) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case <-time.After(time.Duration(d)):
		w := httptest.NewRecorder()
		says(429, `{"error":{"code":"overloaded","retry_after_ms":5000}}`)(w)
		return w.Result(), nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

func TestBuySucceedsOnlyIfTheSeatsAreSold(t *testing.T) {
	for _, state := range []string{visitor.PaymentSold, visitor.PaymentDeclined, visitor.PaymentFailed} {
		site := serve(t, &scriptedFrontend{answers: []func(http.ResponseWriter){
			says(201, `{"id":"hold_1"}`),
			says(200, `{"client_secret":"pi_1_secret_1"}`),
			says(200, `{}`), // the provider
			says(200, `{"state":"pending"}`),
			says(200, `{"state":"`+state+`"}`),
		}})
		var steps []visitor.Step
		v := visitor.New(visitor.Config{Frontends: []string{site}, Event: "e"})
		got, err := v.Buy(t.Context(), visitor.Purchase{
			Provider:  site,
			AfterStep: func(step visitor.Step, _ time.Duration) { steps = append(steps, step) },
		})
		sold := state == visitor.PaymentSold
		if got.State != state || (err == nil) != sold || slices.Contains(steps, visitor.StepConfirm) != sold {
			t.Errorf("a payment that is %s: %+v, %v after the steps %v", state, got, err, steps)
		}
	}
}
