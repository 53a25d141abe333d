package frontend

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
)

// An overloaded frontend refuses less important requests first. This test checks over HTTP which classes of requests
// are refused at which load.
func TestClassesAreShedInOrder(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve(func(c *Config) { c.Limits.InFlightMax = 100 })
	b := newBrowser(t)
	b.join(s)
	for _, c := range []struct {
		busy                   int64
		join, wait, view, hold int
	}{{0, 200, 200, 200, 403}, {70, 429, 200, 200, 403}, {80, 429, 429, 200, 403}, {90, 429, 429, 429, 403}, {100, 429, 429, 429, 429}} {
		for s.gate.InFlight() < c.busy {
			must(t, s.gate.Enter(t.Context(), overload.Buyer, netip.Addr{}))
		}
		b.api(s, "GET", "/api/v1/events/evening", nil).want(c.view)
		b.api(s, "GET", "/api/v1/events/evening/queue/entry", nil).want(c.wait)
		b.requestHold(s, bestSeats(1)).want(c.hold)
		b.api(s, "POST", "/api/v1/events/evening/queue", queuehttp.JoinQueueRequest{}).want(c.join)
		if a := newBrowser(t).get(s, "/e/evening").want(c.join); c.join == 429 &&
			(a.header.Get("Refresh") == "" || a.header.Get("Set-Cookie") != "") {
			t.Errorf("the page of a refused arrival: %v", a.header)
		}
		if c.join == 429 && c.wait == 200 {
			newBrowser(t).get(s, "/e/evening?lang=de").want(429).wantText("stark besucht")
			newBrowser(t).form(s, "/e/evening/queue", "/e/evening/queue", url.Values{}).want(429)
		}
		b.get(s, "/livez").want(200)
		for _, path := range []string{"/webhooks/stripe", "/dashboard/"} {
			if a := b.do("POST", s.base+path, nil); a.status == 429 {
				t.Errorf("%s was shed", path)
			}
		}
	}
	for s.gate.InFlight() > 0 {
		s.gate.Leave(overload.Buyer, netip.Addr{})
	}
}

func TestVisitorsWhoWaitOrBuyAreNoArrivals(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve(func(c *Config) { c.Limits.InFlightMax = 100 })
	if got, limit := s.gate.WaitingMax, int64(s.cfg.Limits.ConnsMax); got == 0 || got > limit/2 {
		t.Errorf("%d arrivals may wait, want some, and at most half of the %d connections", got, limit)
	}
	buyer := newBrowser(t)
	buyer.join(s)
	s.admit(1)
	buyer.poll(s)
	buyer.hold(s, bestSeats(1))
	waiter := newBrowser(t)
	token := waiter.join(s).Token
	forger := newBrowser(t)
	forger.setCookie(s, &http.Cookie{Name: queuehttp.TokenCookie(g.event.ID), Value: strings.ToUpper(token), Path: "/"})

	for _, c := range []struct {
		busy                  int64
		forger, waiter, buyer int
	}{{70, 429, 200, 200}, {90, 429, 429, 200}} {
		for s.gate.InFlight() < c.busy {
			must(t, s.gate.Enter(t.Context(), overload.Buyer, netip.Addr{}))
			defer s.gate.Leave(overload.Buyer, netip.Addr{})
		}
		for _, path := range []string{"/e/evening", "/api/v1/events"} {
			forger.get(s, path).want(c.forger)
			waiter.get(s, path).want(c.waiter)
			buyer.get(s, path).want(c.buyer)
		}
		buyer.api(s, "GET", "/api/v1/events/evening/queue/challenge", nil).want(429)
		buyer.api(s, "POST", "/api/v1/events/evening/queue", queuehttp.JoinQueueRequest{}).want(429)
	}
}

func TestLimitsOfOneAddress(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve(behindProxy, func(c *Config) {
		c.Limits.AddressBurst = 40
		c.Limits.AddressPerSecond = 0.001
		c.Limits.AddressJoinsPerMinute = 5
	})
	joined := 0
	refused := 0
	for range 10 {
		b := newBrowser(t)
		switch a := b.api(s, "POST", "/api/v1/events/evening/queue", map[string]any{}, "X-Forwarded-For", "192.0.2.7"); a.status {
		case 200:
			joined++
		case 429:
			refused++
		default:
			t.Fatalf("%d %s", a.status, a.body)
		}
	}
	if joined != 5 || refused != 5 {
		t.Errorf("%d joined and %d refused", joined, refused)
	}
	newBrowser(t).api(s, "POST", "/api/v1/events/evening/queue", map[string]any{}, "X-Forwarded-For", "192.0.2.8").
		want(200)
	last := 200
	for range 45 {
		last = newBrowser(t).api(s, "GET", "/api/v1/events", nil, "X-Forwarded-For", "192.0.2.7").status
	}
	if last != 429 {
		t.Error("the address's rate is not limited")
	}
}

// A connection over the limit gets a response that says when to retry.
func TestConnectionOverTheLimitGetsAResponse(t *testing.T) {
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve(func(c *Config) { c.Limits.ConnsMax = 2 })
	connect := func() (net.Conn, *http.Response) {
		c, err := net.Dial("tcp", s.base[len("http://"):])
		must(t, err)
		t.Cleanup(func() { c.Close() })
		fmt.Fprintf(c, "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n")
		resp, err := http.ReadResponse(bufio.NewReader(c), nil)
		must(t, err)
		return c, resp
	}
	first, _ := connect()
	connect()
	_, resp := connect()
	if resp.StatusCode != 503 || resp.Header.Get("Retry-After") == "" {
		t.Fatal(resp)
	}
	body, _ := io.ReadAll(resp.Body)
	if !strings.Contains(string(body), `"retry_after_ms"`) ||
		strconv.Itoa(len(body)) != resp.Header.Get("Content-Length") {
		t.Errorf("%s", body)
	}
	first.Close()
	until(t, "the slot of the closed connection is free", func() bool { return s.listener.Open() < 2 })
}
