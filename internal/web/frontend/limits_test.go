package frontend_test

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

	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/frontend"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
)

// An overloaded frontend refuses less important requests first. This test checks over HTTP which classes of requests
// are refused at which load.
func TestClassesAreShedInOrder(t *testing.T) {
	g := webtest.NewCluster(t, webtest.QueuedSpec("evening"))
	s := g.Serve(func(c *frontend.Config) { c.Limits.InFlightMax = 100 })
	b := webtest.NewBrowser(t)
	b.Join(s)
	for _, c := range []struct {
		busy                   int64
		join, wait, view, hold int
	}{{0, 200, 200, 200, 403}, {70, 429, 200, 200, 403}, {80, 429, 429, 200, 403}, {90, 429, 429, 429, 403}, {100, 429, 429, 429, 429}} {
		for s.Gate().InFlight() < c.busy {
			must(t, s.Gate().Enter(t.Context(), overload.Buyer, netip.Addr{}))
		}
		b.API(s, "GET", "/api/v1/events/evening", nil).Want(c.view)
		b.API(s, "GET", "/api/v1/events/evening/queue/entry", nil).Want(c.wait)
		b.RequestHold(s, webtest.BestSeats(1)).Want(c.hold)
		b.API(s, "POST", "/api/v1/events/evening/queue", queuehttp.JoinQueueRequest{}).Want(c.join)
		if a := webtest.NewBrowser(t).Get(s, "/e/evening").Want(c.join); c.join == 429 &&
			(a.Header.Get("Refresh") == "" || a.Header.Get("Set-Cookie") != "") {
			t.Errorf("the page of a refused arrival: %v", a.Header)
		}
		if c.join == 429 && c.wait == 200 {
			webtest.NewBrowser(t).Get(s, "/e/evening?lang=de").Want(429).WantText("stark besucht")
			webtest.NewBrowser(t).Form(s, "/e/evening/queue", "/e/evening/queue", url.Values{}).Want(429)
		}
		b.Get(s, "/livez").Want(200)
		for _, path := range []string{"/webhooks/stripe", "/dashboard/"} {
			if a := b.Do("POST", s.URL+path, nil); a.Status == 429 {
				t.Errorf("%s was shed", path)
			}
		}
	}
	for s.Gate().InFlight() > 0 {
		s.Gate().Leave(overload.Buyer, netip.Addr{})
	}
}

func TestVisitorsWhoWaitOrBuyAreNoArrivals(t *testing.T) {
	g := webtest.NewCluster(t, webtest.QueuedSpec("evening"))
	s := g.Serve(func(c *frontend.Config) { c.Limits.InFlightMax = 100 })
	if got, limit := s.Gate().WaitingMax, int64(s.Config.Limits.ConnsMax); got == 0 || got > limit/2 {
		t.Errorf("%d arrivals may wait, want some, and at most half of the %d connections", got, limit)
	}
	buyer := webtest.NewBrowser(t)
	buyer.Join(s)
	s.Admit(1)
	buyer.Poll(s)
	buyer.Hold(s, webtest.BestSeats(1))
	waiter := webtest.NewBrowser(t)
	token := waiter.Join(s).Token
	forger := webtest.NewBrowser(t)
	forger.SetCookie(s, &http.Cookie{Name: queuehttp.TokenCookie(g.Event.ID), Value: strings.ToUpper(token), Path: "/"})

	for _, c := range []struct {
		busy                  int64
		forger, waiter, buyer int
	}{{70, 429, 200, 200}, {90, 429, 429, 200}} {
		for s.Gate().InFlight() < c.busy {
			must(t, s.Gate().Enter(t.Context(), overload.Buyer, netip.Addr{}))
			defer s.Gate().Leave(overload.Buyer, netip.Addr{})
		}
		for _, path := range []string{"/e/evening", "/api/v1/events"} {
			forger.Get(s, path).Want(c.forger)
			waiter.Get(s, path).Want(c.waiter)
			buyer.Get(s, path).Want(c.buyer)
		}
		buyer.API(s, "GET", "/api/v1/events/evening/queue/challenge", nil).Want(429)
		buyer.API(s, "POST", "/api/v1/events/evening/queue", queuehttp.JoinQueueRequest{}).Want(429)
	}
}

// An account leads to a queue entry, and is good for all events. So no token gets one sooner.
func TestAQueueTokenGivesPriorityOnlyAtItsEvent(t *testing.T) {
	g := webtest.NewCluster(t, webtest.QueuedSpec("evening"))
	g.Load(webtest.QueuedSpec("other"))
	s := g.Serve(webtest.WithEmail(&webtest.Mailbox{}), func(c *frontend.Config) { c.Limits.InFlightMax = 100 })
	b := webtest.NewBrowser(t)
	b.Join(s)
	b.Get(s, "/e/other").Want(200)
	for s.Gate().InFlight() < 70 {
		must(t, s.Gate().Enter(t.Context(), overload.Buyer, netip.Addr{}))
		defer s.Gate().Leave(overload.Buyer, netip.Addr{})
	}
	for _, c := range []struct {
		method, path string
		isShed       bool
	}{
		{"GET", "/e/evening", false},
		{"GET", "/api/v1/events/" + g.Event.ID.String() + "/draw", false},
		{"GET", "/signin/link", false}, // it only completes a sign-in
		{"GET", "/e/other", true},
		{"POST", "/e/other/code", true},
		{"POST", "/signin/link", true},
		{"GET", "/signin/oidc?to=/e/evening", true},
		{"POST", "/signin/assertion", true},
		{"POST", "/api/v1/events/evening/email-confirmation", true},
	} {
		if status := b.Do(c.method, s.URL+c.path, nil).Status; (status == 429) != c.isShed {
			t.Errorf("%s %s: status %d; want it shed: %t", c.method, c.path, status, c.isShed)
		}
	}
}

func TestASignInAtABallotIsAnArrival(t *testing.T) {
	s := webtest.NewBallotShop(t, nil, webtest.PairSpec("evening")).
		Another(func(c *frontend.Config) { c.Limits.InFlightMax = 100 })
	for s.Gate().InFlight() < 70 {
		must(t, s.Gate().Enter(t.Context(), overload.Buyer, netip.Addr{}))
		defer s.Gate().Leave(overload.Buyer, netip.Addr{})
	}
	s.Submit(webtest.NewBrowser(t), "action=link&email=ann@example.org")
	if sent := s.Mailbox.All(); len(sent) > 0 {
		t.Errorf("%d emails were sent while arrivals are shed, want none", len(sent))
	}
}

func TestLimitsOfOneAddress(t *testing.T) {
	g := webtest.NewCluster(t, webtest.QueuedSpec("evening"))
	s := g.Serve(behindProxy, func(c *frontend.Config) {
		c.Limits.AddressBurst = 40
		c.Limits.AddressPerSecond = 0.001
		c.Limits.AddressJoinsPerMinute = 5
	})
	joined := 0
	refused := 0
	for range 10 {
		b := webtest.NewBrowser(t)
		switch a := b.API(s, "POST", "/api/v1/events/evening/queue", map[string]any{}, "X-Forwarded-For", "192.0.2.7"); a.Status {
		case 200:
			joined++
		case 429:
			refused++
		default:
			t.Fatalf("%d %s", a.Status, a.Body)
		}
	}
	if joined != 5 || refused != 5 {
		t.Errorf("%d joined and %d refused; want joined = 5, refused = 5", joined, refused)
	}
	webtest.NewBrowser(t).API(s, "POST", "/api/v1/events/evening/queue", map[string]any{}, "X-Forwarded-For", "192.0.2.8").
		Want(200)
	last := 200
	for range 45 {
		last = webtest.NewBrowser(t).API(s, "GET", "/api/v1/events", nil, "X-Forwarded-For", "192.0.2.7").Status
	}
	if last != 429 {
		t.Errorf("the address's rate is not limited: got %v, want 429", last)
	}
}

// A connection over the limit gets a response that says when to retry.
func TestConnectionOverTheLimitGetsAResponse(t *testing.T) {
	g := webtest.NewCluster(t, webtest.VenueSpec("evening"))
	s := g.Serve(func(c *frontend.Config) { c.Limits.ConnsMax = 2 })
	connect := func() (net.Conn, *http.Response) {
		c, err := net.Dial("tcp", s.URL[len("http://"):])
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
	webtest.Until(t, "the slot of the closed connection is free", func() bool { return s.Listener().Open() < 2 })
}
