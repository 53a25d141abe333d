package frontend

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// openapi.yaml must describe exactly the routes that the API serves.
func TestOpenAPIDescribesAllRoutes(t *testing.T) {
	unserved := map[string]bool{}
	for path, item := range described().doc["paths"].(map[string]any) {
		for method := range item.(map[string]any) {
			if method != "parameters" {
				unserved[strings.ToUpper(method)+" "+path] = true
			}
		}
	}
	s := newTestCluster(t, hallSpec("evening")).serve()
	for _, r := range s.routes() {
		if !strings.Contains(r.Pattern, " /api/") {
			continue
		}
		if !unserved[r.Pattern] {
			t.Errorf("%s is served, but not described", r.Pattern)
		}
		delete(unserved, r.Pattern)
	}
	for left := range unserved {
		t.Errorf("%s is described, but not served", left)
	}
}

// TestAPIResponsesMatchTheSchema sends requests to the API. checkAnswer compares each response with openapi.yaml.
func TestAPIResponsesMatchTheSchema(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	until(t, "the seats are known", func() bool {
		return b.api(s, "GET", "/api/v1/events/evening/seats", nil).status == 200
	})
	for _, path := range []string{"/api/v1/openapi.json", "/api/v1/keys", "/api/v1/events", "/api/v1/events/evening", "/api/v1/events/" + g.event.ID.String(),
		"/api/v1/events/evening/map", "/api/v1/events/evening/seats", "/api/v1/events/evening/draw", "/api/v1/events/evening/queue/challenge"} {
		b.api(s, "GET", path, nil).want(200)
	}
	for path, status := range map[string]int{"/api/v1/events/nothing": 404, "/api/v1/events/nothing/map": 404, "/api/v1/events/nothing/stream": 404,
		"/api/v1/holds/hold_00": 404, "/api/v1/holds/hold_00000000000000000000000000000000": 404, "/api/v1/orders/x": 404} {
		b.api(s, "GET", path, nil).want(status)
	}
	b.api(s, "PATCH", "/api/v1/holds/"+holdfast.HoldID{}.String(), bestSeats(1)).want(404)
	var e shop.EventResponse
	b.api(s, "GET", "/api/v1/events/evening", nil).into(&e)
	if e.Available != 44 || e.Total != 46 || e.Queue == nil || e.Queue.State != "open" || e.Queue.Commitment == "" ||
		*e.Tiers[0].Available != 18 ||
		*e.Sections[2].Available != 20 ||
		e.IdentityStrength == "" {
		t.Errorf("%+v", e)
	}
}

func TestMapAndSeatsAreCacheable(t *testing.T) {
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	until(t, "the seats are known", func() bool {
		return b.api(s, "GET", "/api/v1/events/evening/seats", nil).status == 200
	})
	for _, path := range []string{"/api/v1/events/evening/map", "/api/v1/events/evening/seats"} {
		a := b.api(s, "GET", path, nil).want(200)
		if tag := a.header.Get("ETag"); tag == "" || !strings.Contains(a.header.Get("Cache-Control"), "public") {
			t.Errorf("%s: ETag %q, Cache-Control %q", path, tag, a.header.Get("Cache-Control"))
		} else {
			b.api(s, "GET", path, nil, "If-None-Match", tag).want(304)
			b.api(s, "GET", path, nil, "If-None-Match", `"other", `+strings.TrimPrefix(tag, "W/")).want(304)
			b.api(s, "GET", path, nil, "If-None-Match", `"other"`).want(200)
		}
	}
	tag := b.api(s, "GET", "/api/v1/events/evening/seats", nil).header.Get("ETag")
	b.hold(s, theSeats(3))
	until(t, "the seat is seen to be held", func() bool {
		a := b.api(s, "GET", "/api/v1/events/evening/seats", nil, "If-None-Match", tag)
		return a.status == 200 && strings.Contains(string(a.body), `"states":"0001`)
	})
}

func TestRefusedHolds(t *testing.T) {
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve()
	ann := newBrowser(t)
	bob := newBrowser(t)
	h := ann.hold(s, theSeats(3, 4))
	a := bob.requestHold(s, theSeats(4, 5)).want(409)
	var e server.ErrorResponse
	a.into(&e)
	if e.Error.Code != "seat_held" || len(e.Error.UnavailableSeats) != 1 || e.Error.UnavailableSeats[0] != 4 ||
		len(e.Error.Alternatives) != 2 {
		t.Errorf("a seat that was just taken: %s", a.body)
	}
	a = ann.requestHold(s, theSeats(7)).want(409)
	a.into(&e)
	if e.Error.Code != "buyer_has_hold" || e.Error.Hold != h.ID {
		t.Errorf("a second hold: %s", a.body)
	}
	for what, c := range map[string]struct {
		in     any
		status int
		field  string
	}{
		"nothing":          {shop.CreateHoldRequest{}, 400, "seats"},
		"too many":         {bestSeats(100), 400, "best.count"},
		"a misspelt field": {map[string]any{"seat": 1}, 400, "seat"},
		"no such seat":     {theSeats(4000), 400, ""},
		"more than a hold": {bestSeats(20), 400, ""},
		"set apart":        {theSeats(18), 403, ""},
		"a wrong code":     {shop.CreateHoldRequest{Seats: []holdfast.SeatIndex{18}, Code: "x"}, 403, "code"},
	} {
		a := bob.requestHold(s, c.in).want(c.status)
		a.into(&e)
		if c.field != "" && e.Error.Field != c.field {
			t.Errorf("%s: %s", what, a.body)
		}
	}
	newBrowser(t).api(s, "GET", "/api/v1/holds/"+h.ID, nil).want(401)
	bob.hold(s, theSeats(9))
	bob.api(s, "GET", "/api/v1/holds/"+h.ID, nil).wantError(403, "hold_not_yours")
	bob.api(s, "DELETE", "/api/v1/holds/"+h.ID, nil).want(403)
	bob.requestCheckout(s, h, checkouthttp.CheckoutRequest{Email: "bob@example.org", Name: "Bob"}).want(403)
	// Ann owns the hold, so she passes the access check. She gets 503 because no payment provider is configured.
	ann.requestCheckout(s, h, annsDetails).want(503)
	ann.api(s, "DELETE", "/api/v1/holds/"+h.ID, nil).want(204)
	ann.api(s, "DELETE", "/api/v1/holds/"+h.ID, nil).want(204)
	ann.api(s, "GET", "/api/v1/holds/"+h.ID, nil).want(410)
	b := newBrowser(t)
	path := "/api/v1/events/evening/holds"
	b.do("POST", s.base+path, strings.Repeat("x", 20<<10)).want(413)
	r, _ := http.NewRequest("POST", s.base+path, strings.NewReader("seats=1"))
	r.Header.Set("Content-Type", "text/plain")
	b.send(r).want(415)
}

func TestCodeUnlocksAnAllocation(t *testing.T) {
	g := newTestCluster(t, hallSpec("evening"))
	g.putCode("SESAME", holdfast.CodeTerms{Allocation: 1})
	s := g.serve()
	h := newBrowser(t).hold(s, shop.CreateHoldRequest{Seats: []holdfast.SeatIndex{18, 19}, Code: "SESAME"})
	if len(h.Seats) != 2 {
		t.Errorf("%+v", h)
	}
}

// TestIdempotencyKey repeats a hold request with the same key at two frontends for a minute, and expects the same hold
// each time. A different request with that key must be refused. After the hold is released, repeating the request must
// report that it was released.
func TestIdempotencyKey(t *testing.T) {
	g := newTestCluster(t, hallSpec("evening"))
	one := g.serve()
	two := g.serve()
	b := newBrowser(t)
	in := bestSeats(2)
	h := b.hold(one, in, "Idempotency-Key", "press")
	b.move(one, two)
	for range 4 {
		for _, s := range []*testFrontend{one, two} {
			again := b.hold(s, in, "Idempotency-Key", "press")
			if again.ID != h.ID ||
				again.Seats[0].Index != h.Seats[0].Index {
				t.Fatalf("the repeated request returned %+v, the first %+v", again, h)
			}
		}
		g.cluster.Advance(19_900 * time.Millisecond)
	}
	b.requestHold(one, in, "Idempotency-Key", "another press").wantError(409, "buyer_has_hold")
	lost := newBrowser(t)
	g.cluster.DropReply(1)
	first := lost.hold(one, in, "Idempotency-Key", "lost")
	lost.move(one, two)
	if again := lost.hold(two, in, "Idempotency-Key", "lost"); again.ID != first.ID {
		t.Errorf("after a lost answer: %s and %s", first.ID, again.ID)
	}
	lost.requestHold(two, bestSeats(3), "Idempotency-Key", "lost").wantError(422, "command_reused")
	lost.requestHold(two, in, "Idempotency-Key", strings.Repeat("k", 200)).want(400)

	b.api(one, "DELETE", "/api/v1/holds/"+h.ID, nil).want(204)
	b.requestHold(two, in, "Idempotency-Key", "press").wantError(410, "hold_released")
}

func TestNewEventIsServedAtTheFirstRequest(t *testing.T) {
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	// Make the frontend cache the event list before the new event exists.
	b.api(s, "GET", "/api/v1/events", nil).want(200)
	g.cluster.LoadEvent(hallSpec("matinee"))
	b.api(s, "GET", "/api/v1/events/matinee", nil).want(200)
	b.api(s, "GET", "/api/v1/events/night", nil).want(404)
}
