package frontend_test

import (
	"bytes"
	"crypto/sha256"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// storedRoutes has the Cache-Control of the routes whose successful responses a cache may store. Every other response
// must be private. The files in deploy/proxies and the table in docs/operating/frontend.md list these routes too.
var storedRoutes = map[string]string{
	"GET /api/v1/openapi.json":                 "public, max-age=300",
	"GET /api/v1/keys":                         "public, max-age=60",
	"GET /api/v1/events/{event}/map":           "public, max-age=30",
	"GET /api/v1/events/{event}/seats":         httpcache.ForOneSecond,
	"GET /api/v1/events/{event}/queue":         httpcache.ForOneSecond,
	"GET /api/v1/events/{event}/draw":          httpcache.ForOneSecond,
	"GET /api/v1/events/{event}/ballot":        httpcache.ForOneSecond,
	"GET /api/v1/events/{event}/ballot/record": "public, max-age=10", // for ever with the digest of a decided ballot
	"GET /e/{event}/queue/shared":              httpcache.ForOneSecond,
	"GET /e/{event}":                           httpcache.ForOneSecond, // only for newcomers in a rush
	"GET /e/{event}/image":                     httpcache.Forever,
	"GET /static/{file}":                       httpcache.Forever,
}

// cacheAudit requests every route, and checks what a cache would do with the responses.
type cacheAudit struct {
	*webtest.Cluster
	buyer        *webtest.Browser  // has cookies, and asks in German from an embedding site
	placeholders map[string]string // values for the wildcards of the routes
	forever      map[string][]byte // the first body of each immutable address
	stored       map[string]bool   // the routes that were seen to be stored
}

const embeddingSite = "https://shop.test"

// frontend starts a frontend whose clock stands still, so that two pages with a countdown are equal.
func (c *cacheAudit) frontend() *webtest.Frontend {
	now := c.Shards.Wall()
	return c.Serve(func(cfg *frontend.Config) {
		cfg.Origins = []string{embeddingSite}
		cfg.Now = func() time.Time { return now }
		cfg.Limits.SessionBurst = 1000
	})
}

func (c *cacheAudit) check(state string, s *webtest.Frontend) {
	patterns := []string{"GET /static/{file}", "GET /static/none", "GET /static/live-0123456789abcdef.js", "GET /none",
		"PUT /find", "OPTIONS /api/v1/events", "GET /dashboard",
		"GET /dashboard/static/live.js", "GET /dashboard/static/none", "GET /dashboard/none"}
	for _, r := range s.Routes() {
		patterns = append(patterns, r.Pattern)
	}
	for _, pattern := range patterns {
		method, path, _ := strings.Cut(pattern, " ")
		path = regexp.MustCompile(`image$|{.*?}`).ReplaceAllStringFunc(path, func(p string) string {
			return c.placeholders[p]
		})
		ask := func(b *webtest.Browser, headers ...string) webtest.Response {
			a := b.Do(method, s.URL+path, nil, headers...)
			c.checkHeaders(state+": "+pattern, pattern, a)
			return a
		}
		first := ask(webtest.NewBrowser(c.T))
		if method != http.MethodGet {
			continue
		}
		ask(c.buyer)
		if first.Header.Get("Cache-Control") == httpcache.Never {
			continue
		}
		c.stored[pattern] = true
		if tag := first.Header.Get("ETag"); tag != "" {
			ask(c.buyer, "If-None-Match", tag)
		}
		if !strings.Contains(first.Header.Get("Vary"), "Cookie, Accept-Language") {
			webtest.Until(c.T, state+": "+path+" is the same for all", func() bool {
				return bytes.Equal(ask(c.buyer).Body, ask(webtest.NewBrowser(c.T)).Body)
			})
		}
		if first.Header.Get("Cache-Control") == httpcache.Forever {
			if c.forever[path] == nil {
				c.forever[path] = first.Body
			} else if !bytes.Equal(c.forever[path], first.Body) {
				c.T.Errorf("%s: %s is immutable, but has changed", state, path)
			}
		}
	}
}

func (c *cacheAudit) checkHeaders(what, pattern string, a webtest.Response) {
	allowed := []string{httpcache.Never}
	if control := storedRoutes[pattern]; control != "" && (a.Status == 200 || a.Status == 304) {
		allowed = []string{control}
		if pattern == "GET /e/{event}" || pattern == "GET /e/{event}/image" {
			allowed = append(allowed, httpcache.Never)
		}
	}
	control := strings.Join(a.Header.Values("Cache-Control"), "; ")
	vary := a.Header.Values("Vary")
	switch {
	case !slices.Contains(allowed, control):
		c.T.Errorf("%s: %d with Cache-Control %q, want %q", what, a.Status, control, allowed)
	case control == httpcache.Never:
	case len(vary) > 1 || strings.Contains(a.Header.Get("Vary"), "Origin") || strings.Contains(control, "max-age=0"):
		c.T.Errorf("%s: nginx 1.22 or HAProxy cannot store this correctly: %v", what, a.Header)
	case a.Header.Get("Set-Cookie") != "" || strings.Contains(a.Header.Get("Content-Security-Policy"), "nonce") ||
		a.Header.Get("Access-Control-Allow-Origin") != "*":
		c.T.Errorf("%s: a stored response has one visitor's headers: %v", what, a.Header)
	}
}

// TestCacheHeadersOfEveryRoute follows a sale with two phases, each with its own waiting room and draw, and then a
// ballot.
func TestCacheHeadersOfEveryRoute(t *testing.T) {
	soak.Parallel(t)
	g := webtest.NewEmptyCluster(t, testcluster.Config{})
	spec := webtest.QueuedSpec("evening")
	image := []byte("\xff\xd8\xff first")
	spec.Details.Image = eventspec.Image{Hash: sha256.Sum256(image), Width: 16, Height: 9}
	spec.Phases = []eventspec.Phase{{Name: "early", WaitingRoom: true}, {Name: "general", WaitingRoom: true}}
	spec.Phases[0].Opens.UnixMs = g.Shards.Wall().Add(time.Minute).UnixMilli()
	spec.Phases[1].Opens.UnixMs = g.Shards.Wall().Add(3 * time.Hour).UnixMilli()
	c := &cacheAudit{Cluster: g, buyer: webtest.NewBrowser(t), forever: map[string][]byte{}, stored: map[string]bool{}}
	c.buyer.Header = http.Header{"Origin": {embeddingSite}, "Accept-Language": {"de"}}
	s := c.frontend()
	c.placeholders = map[string]string{"{event}": "evening", "{hold}": "none", "{order}": "none", "{voucher}": "none", "{action}": "none",
		"image":  strings.TrimPrefix(eventinfo.ImagePath(&spec), "/e/evening/"),
		"{file}": c.buyer.Get(s, "/find").Find(`/static/(live-\w+\.js)`)}
	for _, pattern := range []string{"GET /e/{event}", "GET /api/v1/events/{event}/queue"} {
		path := strings.NewReplacer("GET ", "", "{event}", "evening").Replace(pattern)
		c.checkHeaders("no event", pattern, c.buyer.Get(s, path).Want(404))
	}

	applied, err := eventplan.Put(t.Context(), g.Client, spec)
	must(t, err)
	g.Event = applied.EventRef
	must(t, queue.Open(t.Context(), g.Client, g.Event))
	must(t, conn.Of(g.Client).Send(t.Context(), g.Event, &command.PutImage{Data: image}))
	s = c.frontend()
	c.buyer.Header.Del("Origin") // requests that change something need cookies or an Origin, but not both
	c.buyer.Join(s)
	c.buyer.Header.Set("Origin", embeddingSite)
	c.check("before the draw", s)

	for range httpcache.SpikeRequestsPerSecond {
		webtest.NewBrowser(t).Get(s, "/e/evening")
	}
	c.check("in a rush", s)

	g.Shards.Advance(2 * time.Minute)
	s = c.frontend()
	s.Admit(int(g.Queue().Joined))
	recordOfPage := func() string { return c.buyer.Get(s, "/e/evening/draw").Find(`id="record" href="([^"]+)"`) }
	firstDraw := recordOfPage()
	c.buyer.API(s, "GET", firstDraw, nil).Want(200)
	c.buyer.Header.Del("Origin")
	c.buyer.Poll(s)
	hold := c.buyer.Hold(s, webtest.TheSeats(20))
	c.placeholders["{hold}"] = hold.ID
	c.check("with a hold", s)
	c.placeholders["{order}"] = c.buyer.Checkout(s, hold, webtest.AnnsDetails).Order
	c.buyer.Get(s, "/o/"+c.placeholders["{order}"]).Want(200)
	c.buyer.Header.Set("Origin", embeddingSite)
	c.check("with an order", s)

	must(t, conn.Of(g.Client).Send(t.Context(), g.Event, &command.SetQueue{Change: holdfast.QueuePause}))
	must(t, conn.Of(g.Client).Send(t.Context(), g.Event, &command.SetSale{State: holdfast.SalePaused}))
	c.check("paused", c.frontend())
	must(t, conn.Of(g.Client).Send(t.Context(), g.Event, &command.SetSale{State: holdfast.SaleOpen}))

	g.Shards.Leap(3 * time.Hour)
	g.Shards.Advance(time.Second)
	must(t, queue.Open(t.Context(), g.Client, g.Event))
	s = c.frontend()
	webtest.NewBrowser(t).Join(s)
	s.Draw()
	c.check("second draw", s)
	secondDraw := recordOfPage()
	c.buyer.API(s, "GET", secondDraw, nil).Want(200).WantText(secondDraw[strings.Index(secondDraw, "=")+1:])
	c.buyer.API(s, "GET", firstDraw, nil).Want(404)
	c.buyer.Get(s, "/e/evening/draw").WantNoText("data-key") // the buyer's entry is not in this draw

	must(t, conn.Of(g.Client).Send(t.Context(), g.Event, &command.SetSale{State: holdfast.SaleClosed}))
	c.check("closed", c.frontend())
	must(t, conn.Of(g.Client).Send(t.Context(), g.Event, &command.CancelEvent{Confirm: true}))
	c.check("cancelled", c.frontend())
	s = g.Serve(func(cfg *frontend.Config) {
		cfg.Limits.AddressBurst = 1
		cfg.Limits.AddressPerSecond = 0.001
	})
	s.Draining().Store(true)
	c.check("over the limit, and stopping", s)

	g.Event = g.Load(webtest.WithBallot(webtest.VenueSpec("lottery"), g.Shards.Wall()))
	c.placeholders["{event}"] = "lottery"
	g.AddEntry(1, holdfast.BallotWish{Count: 2})
	g.Shards.SetWall(g.Shards.Wall().Add(webtest.BallotOpenFor))
	g.AwaitBallot(holdfast.BallotSealed)
	c.check("a sealed ballot", c.frontend())

	for pattern := range storedRoutes {
		if !c.stored[pattern] {
			t.Errorf("%s was never stored", pattern)
		}
	}
}

// Each CDN heeds another directive. The routes include those of the dashboard and of the organizers' API.
func TestPrivateAnswersSaySoToEveryCDN(t *testing.T) {
	soak.Parallel(t)
	s, _ := webtest.NewPaidShop(t, webtest.FloorSpec(10))
	wildcard := regexp.MustCompile(`{.*?}`)
	for _, pattern := range append(s.Patterns(), "GET /none", "GET /v1/account", "GET /sandbox/none") {
		method, path, _ := strings.Cut(pattern, " ")
		a := webtest.NewBrowser(t).Do(method, s.URL+wildcard.ReplaceAllString(path, "none"), nil)
		directives := strings.Split(a.Header.Get("Cache-Control"), ", ")
		if storedRoutes[pattern] != "" && slices.Contains(directives, "public") {
			continue
		}
		for _, want := range []string{"private", "no-store", "no-transform"} {
			if !slices.Contains(directives, want) {
				t.Errorf("%s: %d with Cache-Control %q, which lacks %s", pattern, a.Status, directives, want)
			}
		}
	}
}
