package frontend_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// occupy keeps requests in flight until the test ends.
func occupy(t *testing.T, s *webtest.Frontend, count int64) {
	for s.Gate().InFlight() < count {
		must(t, s.Gate().Enter(t.Context(), overload.Buyer, netip.Addr{}))
		t.Cleanup(func() { s.Gate().Leave(overload.Buyer, netip.Addr{}) })
	}
}

func withHundredInFlight(c *frontend.Config) { c.Limits.InFlightMax = 100 }

// An overloaded frontend sheds by what a visitor proves, whatever the route. Only a join has no priority for anyone.
func TestPriorityFollowsTheProof(t *testing.T) {
	g := webtest.NewCluster(t, webtest.QueuedSpec("evening"))
	var ahead atomic.Int64
	s := g.Serve(withHundredInFlight, func(c *frontend.Config) {
		c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	})
	g.Draw()
	admitted := webtest.NewBrowser(t)
	admitted.Join(s)
	called := webtest.NewBrowser(t)
	calledToken := called.Join(s).Token
	waiter := webtest.NewBrowser(t)
	waiterToken := waiter.Join(s).Token
	g.Shards.AdvanceQueue(g.Event, 2)
	webtest.Until(t, "the first is admitted", func() bool { return admitted.Poll(s).State == "admitted" })
	forger := webtest.NewBrowser(t)
	forged := calledToken[:20] + strings.ToUpper(calledToken[20:])
	forger.SetCookie(s, &http.Cookie{Name: queuehttp.TokenCookie(g.Event.ID), Value: forged, Path: "/"})
	ahead.Store(int64(2 * queue.TokenLifetime)) // waiting does not renew a token

	visitors := []struct {
		name    string
		browser *webtest.Browser
		headers []string
		class   overload.Class
	}{
		{"stranger", webtest.NewBrowser(t), nil, overload.Arrival},
		{"forger", forger, nil, overload.Arrival},
		{"waiter", waiter, nil, overload.Waiter},
		{"waiting program", webtest.NewBrowser(t), []string{"Authorization", "Queue " + waiterToken}, overload.Waiter},
		{"called", called, nil, overload.Buyer},
		{"called program", webtest.NewBrowser(t), []string{"Authorization", "Queue " + calledToken}, overload.Buyer},
		{"admitted", admitted, nil, overload.Buyer},
	}
	for _, load := range []struct {
		inFlight int64
		served   overload.Class // and all above it
	}{{0, overload.Arrival}, {70, overload.Waiter}, {90, overload.Buyer}, {100, overload.Staff}} {
		occupy(t, s, load.inFlight)
		for _, v := range visitors {
			for request, class := range map[string]overload.Class{
				"GET /api/v1/events":                         v.class,
				"GET /api/v1/events/evening":                 v.class,
				"POST /api/v1/events/evening/holds":          v.class,
				"GET /api/v1/holds/unknown":                  v.class,
				"GET /api/v1/events/evening/queue":           max(v.class, overload.Waiter),
				"GET /api/v1/events/evening/queue/challenge": overload.Arrival,
				"GET /livez":                                 overload.Internal,
				"POST /webhooks/stripe":                      overload.Internal,
				"POST /dashboard/":                           overload.Staff,
			} {
				method, path, _ := strings.Cut(request, " ")
				status := v.browser.Do(method, s.URL+path, nil, v.headers...).Status
				if want := class < load.served; (status == 429) != want {
					t.Errorf("%d in flight, %s, %s: status %d; want it shed: %t", load.inFlight, v.name, request, status, want)
				}
			}
		}
	}
}

// Without a waiting room there is no token, and the hold is the proof.
func TestAHoldGivesPriorityAtALimitedRate(t *testing.T) {
	g := webtest.NewCluster(t, webtest.VenueSpec("evening"))
	s := g.Serve(withHundredInFlight)
	other := g.Serve(withHundredInFlight)
	g.Load(webtest.QueuedSpec("hot"))
	buyer := webtest.NewBrowser(t)
	hold := buyer.Hold(s, webtest.BestSeats(1))
	buyer.API(other, "GET", "/api/v1/holds/"+hold.ID, nil).Want(200)
	looker := webtest.NewBrowser(t)
	looker.Get(s, "/e/evening/checkout")
	for _, frontend := range []*webtest.Frontend{s, other} {
		occupy(t, frontend, 90)
		buyer.Get(frontend, "/e/evening/checkout").Want(200)
		buyer.Get(frontend, "/e/hot").Want(429)
		looker.Get(frontend, "/e/evening/checkout").Want(429)
		looker.RequestHold(frontend, webtest.BestSeats(1)).Want(429)
	}
	webtest.Until(t, "a flood loses the priority", func() bool {
		for range 50 {
			if buyer.API(s, "GET", "/api/v1/keys", nil).Status == 429 {
				return true
			}
		}
		return false
	})
}

func TestAShedPageIsSmallAndRetriesByItself(t *testing.T) {
	s := webtest.NewCluster(t, webtest.QueuedSpec("evening")).Serve(withHundredInFlight)
	joiner := webtest.NewBrowser(t)
	joiner.Get(s, "/e/evening/queue")
	occupy(t, s, 70)
	a := webtest.NewBrowser(t).Get(s, "/e/evening?lang=de").Want(429).WantText("stark besucht")
	a.WantText("Lassen Sie diese Seite offen").WantNoText("noch einmal")
	if a.Header.Get("Refresh") != "5" || a.Header.Get("Set-Cookie") != "" || len(a.Body) > 1000 {
		t.Errorf("got %d bytes with %v; want at most 1,000, a refresh after 5 s, and no cookie", len(a.Body), a.Header)
	}
	if files := regexp.MustCompile(`(src|href)="/`).FindAll(a.Body, -1); len(files) > 0 {
		t.Errorf("the page loads %d files, want none", len(files))
	}
	joiner.Do("POST", s.URL+"/e/evening/queue", url.Values{}).Want(429)
}

func TestAShedPageSaysWhenTheVisitorsNetworkIsTheCause(t *testing.T) {
	s := webtest.NewCluster(t, webtest.QueuedSpec("evening")).Serve(func(c *frontend.Config) {
		for i := range c.Rates() {
			c.Rates()[i] = server.RateLimit{PerSecond: 0.001, Burst: 1}
		}
	})
	b := webtest.NewBrowser(t)
	b.Get(s, "/e/evening")
	b.Get(s, "/e/evening").Want(429).WantText("from your network", "Keep this page open").WantNoText("try again")
}

// A heldProbe ends a round for each value that it receives.
type heldProbe chan struct{}

func (p heldProbe) Yield() { <-p }
func (p heldProbe) Close() {}

func TestAVisitorBehindManyHandshakesIsToldWhenToReturn(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	borrowed := httptest.NewTLSServer(nil)
	defer borrowed.Close()
	probe := make(heldProbe)
	s := webtest.NewCluster(t, webtest.VenueSpec("evening")).Serve(func(c *frontend.Config) {
		c.TLS = &tls.Config{Certificates: borrowed.TLS.Certificates}
		c.Limits.ConnsMax = 16
		c.NewProbe = func() (overload.Probe, error) { return probe, nil }
	})
	var visitors sync.WaitGroup
	defer visitors.Wait()
	defer close(probe)
	webtest.Until(t, "a round has begun", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer cancel()
		if s.Gate().Enter(ctx, overload.Waiter, netip.Addr{}) != nil {
			return true
		}
		s.Gate().Leave(overload.Waiter, netip.Addr{})
		return false
	})
	refreshes := make(chan string, 12)
	for range cap(refreshes) {
		visitors.Go(func() {
			response, err := borrowed.Client().Get(strings.Replace(s.URL, "http:", "https:", 1) + "/e/evening")
			if err != nil {
				refreshes <- err.Error()
				return
			}
			defer response.Body.Close()
			refreshes <- response.Header.Get("Refresh")
		})
	}
	webtest.Until(t, "all are queued", func() bool { return s.Gate().WaitingHandshakes() == cap(refreshes) })
	time.Sleep(2 * time.Second) // a shorter wait is a burst
	probe <- struct{}{}
	if got := <-refreshes; got != "45" {
		t.Errorf("the first visitor is told to return after %q seconds, want 45", got)
	}
}

// An account leads to a queue entry, and is good for all events. So no token gets one sooner.
func TestAQueueTokenGivesPriorityOnlyAtItsEvent(t *testing.T) {
	g := webtest.NewCluster(t, webtest.QueuedSpec("evening"))
	g.Load(webtest.QueuedSpec("other"))
	s := g.Serve(webtest.WithEmail(&webtest.Mailbox{}), withHundredInFlight)
	b := webtest.NewBrowser(t)
	b.Join(s)
	b.Get(s, "/e/other").Want(200)
	occupy(t, s, 70)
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
		Another(withHundredInFlight)
	s.Cluster.Load(webtest.VenueSpec("other"))
	holder := webtest.NewBrowser(t)
	holder.API(s.Frontend, "POST", "/api/v1/events/other/holds", webtest.BestSeats(1)).Want(201)
	occupy(t, s.Frontend, 70)
	s.Submit(holder, "action=link&email=ann@example.org")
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

// Waiting visitors keep their connections open, as browsers do.
func TestVisitorsBeyondTheLimitOfConnectionsGetAPlace(t *testing.T) {
	g := webtest.NewCluster(t, webtest.QueuedSpec("evening"))
	s := g.Serve(func(c *frontend.Config) { c.Limits.ConnsMax = 8 })
	for range 20 {
		const join = "POST /api/v1/events/evening/queue HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n" +
			"Content-Length: 2\r\n\r\n{}"
		if response := sendOnNewConnection(t, s, join); response.StatusCode != 200 {
			t.Fatalf("got %s, want a place", response.Status)
		}
	}
	if response := sendOnNewConnection(t, s, livez); response.StatusCode != 200 {
		t.Errorf("a new connection gets %s, want 200", response.Status)
	}
}

const livez = "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n"

func dial(t *testing.T, s *webtest.Frontend) net.Conn {
	c, err := net.Dial("tcp", strings.TrimPrefix(s.URL, "http://"))
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

func sendOnNewConnection(t *testing.T, s *webtest.Frontend, request string) *http.Response {
	c := dial(t, s)
	fmt.Fprint(c, request)
	response, err := http.ReadResponse(bufio.NewReader(c), nil)
	must(t, err)
	return response
}

// A connection over the limit of its network gets a response that says when to retry.
func TestConnectionOverTheLimitGetsAResponse(t *testing.T) {
	g := webtest.NewCluster(t, webtest.VenueSpec("evening"))
	s := g.Serve(func(c *frontend.Config) { c.Limits.ConnsMax = 50 })
	first := dial(t, s)
	for range 31 {
		dial(t, s)
	}
	resp := sendOnNewConnection(t, s, livez)
	if resp.StatusCode != 503 || resp.Header.Get("Retry-After") == "" {
		t.Fatal(resp)
	}
	body, _ := io.ReadAll(resp.Body)
	if !strings.Contains(string(body), `"retry_after_ms"`) ||
		strconv.Itoa(len(body)) != resp.Header.Get("Content-Length") {
		t.Errorf("%s", body)
	}
	first.Close()
	webtest.Until(t, "the slot of the closed connection is free", func() bool { return s.Listener().Open() < 32 })
}
