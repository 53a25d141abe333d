package frontend

import (
	"bytes"
	"crypto/sha256"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Every page shows the event's date and venue, and buyers can add the event to their calendar.
func TestPagesShowDateVenueAndImage(t *testing.T) {
	image := []byte("\xFF\xD8\xFF image")
	spec := hallSpec("evening")
	spec.TimeZone.Name = "America/New_York"
	spec.Details = eventspec.Details{
		Venue:       eventspec.Venue{Name: "Old Theatre", Address: "4 Harbour Street, Boston"},
		Description: "A *new* play.",
		Starts:      eventspec.LocalTime{UnixMs: 1_804_894_200_000, Local: "2027-03-12 18:30"}, // 23:30 UTC
		Doors: eventspec.LocalTime{
			UnixMs: 1_804_891_200_000,
			Local:  "2027-03-12 17:40",
		},
		Image: eventspec.Image{Hash: sha256.Sum256(image), Width: 1600, Height: 900},
	}
	g := newTestCluster(t, spec)
	must(t, conn.Of(g.client).Send(t.Context(), g.event, &command.PutImage{Data: image}))
	s := g.serve()
	b := newBrowser(t)
	for _, path := range []string{"/", "/e/evening", "/e/evening/queue", "/e/evening/seats"} {
		b.get(s, path).want(200).wantText("Friday, 12 March 2027, 18:30", "Old Theatre, 4 Harbour Street, Boston")
	}
	event := b.get(s, "/e/evening").want(200)
	event.wantText("<p>A <em>new</em> play.</p>", `"startDate":"2027-03-12T18:30:00-05:00"`,
		`width="1600" height="900"`)
	b.get(s, "/api/v1/events/evening").want(200).wantText(`"starts_at":"2027-03-12T18:30:00-05:00"`,
		`"venue":"Old Theatre"`)
	if a := b.get(s,
		"/e/evening/calendar.ics").want(200); !strings.Contains(string(a.body), "DTSTART:20270312T233000Z\r\n") ||
		!strings.HasPrefix(a.header.Get("Content-Type"), "text/calendar") {
		t.Errorf("the calendar entry is %v\n%s", a.header, a.body)
	}
	a := b.get(s, event.find(`(/e/evening/image\?v=\w+)`)).want(200)
	if !bytes.Equal(a.body, image) || a.header.Get("Content-Type") != "image/jpeg" ||
		!strings.Contains(a.header.Get("Cache-Control"), "immutable") {
		t.Errorf("the image is %v", a.header)
	}
	if a := b.get(s, "/e/evening/image?v=old").want(200); a.header.Get("Cache-Control") != "no-store" {
		t.Errorf("an old address: %v", a.header)
	}
}

// A visitor without JavaScript can complete a whole purchase using only HTML forms.
func TestBuyingWithoutJavaScript(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	for _, page := range []string{"/", "/e/evening", "/e/evening/queue", "/e/evening/seats", "/e/evening/waitlist", "/e/evening/draw", "/find"} {
		a := b.get(s, page).want(200)
		policy := a.header.Get("Content-Security-Policy")
		if !strings.Contains(policy, "'nonce-") || strings.Contains(policy, "unsafe") ||
			!strings.Contains(policy, "default-src 'none'") ||
			a.header.Get("X-Content-Type-Options") != "nosniff" ||
			a.header.Get("Cache-Control") != "no-store" {
			t.Errorf("%s: %v", page, a.header)
		}
	}
	b.form(s, "/e/evening/queue", "/e/evening/queue", nil).wantRedirect("/e/evening/queue")
	b.get(s, "/e/evening/queue").want(200).wantText("You're in the queue")
	s.admit(1)
	b.get(s, "/e/evening/queue").want(200).wantText("It's your turn")
	b.form(s, "/e/evening/queue", "/e/evening/queue", nil).wantRedirect("/e/evening/seats")
	b.form(s, "/e/evening/seats", "/e/evening/hold", url.Values{"count": {"3"}, "section": {"1"}}).
		wantRedirect("/e/evening/checkout")
	b.get(s, "/e/evening/checkout").want(200).wantText("Balcony, row A")
	invalid := url.Values{"email": {"nonsense"}, "name": {"Ann"}}
	b.form(s, "/e/evening/checkout", "/e/evening/checkout", invalid).want(200).wantText("Please enter an email address")
	a := b.form(s, "/e/evening/checkout", "/e/evening/checkout", url.Values{
		"email":  {"ann@example.org"},
		"name":   {"Ann"},
		"action": {"pay"},
	})
	order := a.header.Get("Location")
	if a.status != 303 || !strings.HasPrefix(order, "/o/ord_") {
		t.Fatalf("buying: %d %s %s", a.status, order, a.body)
	}
	if a := newBrowser(t).get(s, order).want(200); strings.Count(string(a.body), "Balcony") < 3 ||
		!strings.Contains(string(a.body), "data:image/svg") {
		t.Errorf("the tickets: %s", a.body)
	}
	b.get(s, "/e/evening/checkout").wantRedirect(order)
}

func TestReleaseForm(t *testing.T) {
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	b.form(s, "/e/evening/seats", "/e/evening/hold", url.Values{"count": {"2"}}).want(303)
	// A second submission replaces the held seats with tickets in the Floor section.
	b.form(s, "/e/evening/seats", "/e/evening/hold", url.Values{"count": {"2"}, "section": {"2"}}).want(303)
	b.get(s, "/e/evening/seats").want(200).wantText("Floor")
	b.form(s, "/e/evening/checkout", "/e/evening/release", nil).want(303)
	b.get(s, "/e/evening/seats").want(200).wantText("Your seats were released")
	b.get(s, "/e/evening/seats").want(200).wantNoText("Your seats were released") // a notice is shown once
	b.form(s, "/e/evening/seats", "/e/evening/hold", url.Values{"count": {"64"}}).want(303)
	b.get(s, "/e/evening/seats").want(200).wantText("exceeds the ticket limit per order")
}

// Forms require the visitor's own CSRF token, and cross-site requests are refused. A site listed in Config.Origins may
// call the API, but not with the visitor's cookies.
func TestCrossSiteRequestsAreRefused(t *testing.T) {
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve(func(c *Config) { c.Origins = []string{"https://shop.test"} })
	b := newBrowser(t)
	b.get(s, "/e/evening/seats").want(200)
	post := func(path string, fields url.Values) answer { return b.send(newFormRequest(t, s.base+path, fields)) }
	post("/e/evening/hold", url.Values{"count": {"1"}}).want(403)
	post("/e/evening/hold", url.Values{"count": {"1"}, "csrf": {"AAAA"}}).want(403)
	token := newBrowser(t).get(s, "/e/evening/seats").find(csrfField)
	// Another visitor's CSRF token is refused.
	post("/e/evening/hold", url.Values{"count": {"1"}, "csrf": {token}}).want(403)
	in := theSeats(0)
	b.requestHold(s, in, "Sec-Fetch-Site", "cross-site", "Origin", "https://evil.test").want(403)
	// A cross-site request that relies on cookies is refused, even if the site is listed in Config.Origins.
	b.requestHold(s, in, "Sec-Fetch-Site", "cross-site", "Origin", "https://shop.test").want(403)
	guest := newBrowser(t)
	secret := "Visitor " + strings.Repeat("ab", 32)
	a := guest.requestHold(s, in, "Sec-Fetch-Site", "cross-site", "Origin", "https://shop.test", "Authorization", secret).
		want(201)
	if a.header.Get("Access-Control-Allow-Origin") != "https://shop.test" ||
		a.header.Get("Access-Control-Allow-Credentials") != "" {
		t.Errorf("%v", a.header)
	}
	if a := guest.api(s, "GET", "/api/v1/events", nil, "Origin", "https://evil.test").want(200); a.header.Get(
		"Access-Control-Allow-Origin") != "" {
		t.Errorf("%v", a.header)
	}
	r, _ := http.NewRequest("OPTIONS", s.base+"/api/v1/events", nil)
	r.Header.Set("Origin", "https://shop.test")
	if a := guest.send(r).want(204); !strings.Contains(a.header.Get("Access-Control-Allow-Headers"), "Authorization") {
		t.Errorf("%v", a.header)
	}
}

func TestErrorsAreShownAsPages(t *testing.T) {
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	a := b.get(s, "/e/nothing").want(404)
	if !strings.Contains(a.header.Get("Content-Type"), "text/html") || a.header.Get("Content-Security-Policy") == "" {
		t.Errorf("%v %s", a.header, a.body)
	}
	b.get(s, "/nothing").want(404)
	b.get(s, "/o/ord_00000000000000000001000000000000?t=AAAA").want(404)
	b.get(s, "/readyz").want(200)
	b.get(s, "/metrics").want(404) // metrics are served only on the admin port
	metrics := httptest.NewRecorder()
	promhttp.HandlerFor(s.Metrics(), promhttp.HandlerOpts{}).ServeHTTP(metrics,
		httptest.NewRequest("GET", "/metrics", nil))
	if a := metrics.Body.String(); !strings.Contains(a,
		`holdfast_frontend_requests_total{route="GET /e/{event}",status="404"} 1`) {
		t.Error(a)
	}
	s.draining.Store(true)
	b.get(s, "/readyz").want(503)
}

// Pages use the browser's language until the visitor chooses another. The choice also applies to API errors.
func TestLanguageOfPages(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	b.header = http.Header{"Accept-Language": {"de-AT,de;q=0.9"}}
	reads := func(path, tag, text string) {
		t.Helper()
		b.get(s, path).wantText(`<html lang="`+tag+`">`, text)
	}
	reads("/e/evening/queue", "de", "Warteraum")
	reads("/e/evening/queue", "de", `hreflang="en" href="/e/evening/queue?lang=en"`)
	reads("/e/nothing", "de", "Diese Seite finden wir nicht")
	reads("/find?lang=en", "en", "Find my order")
	reads("/e/evening/queue", "en", "Waiting room")
	reads("/e/evening/queue?lang=xx", "en", "Waiting room")
	a := b.form(s, "/e/evening/seats?lang=de", "/e/evening/hold", url.Values{"count": {"2"}})
	reads(a.header.Get("Location"), "de", "Für diese Veranstaltung gibt es eine Warteschlange")
	var refused server.ErrorResponse
	b.api(s, "DELETE", "/api/v1/events/evening/queue/entry", nil).into(&refused)
	if !strings.HasPrefix(refused.Error.Text, "Sie sind noch nicht") ||
		!strings.HasPrefix(refused.Error.Message, "you are not in") {
		t.Errorf("the API's error is %+v", refused)
	}
	newBrowser(t).api(s, "DELETE", "/api/v1/events/evening/queue/entry", nil).into(&refused)
	if !strings.HasPrefix(refused.Error.Message, "you are not") {
		t.Errorf("a program reads %+v", refused)
	}
}

// Pages show times in the venue's time zone, using current rules: British Columbia stopped changing its clocks in 2026.
func TestPagesShowTimesOfVenue(t *testing.T) {
	spec := queuedSpec("evening")
	spec.TimeZone.Name = "America/Vancouver"
	spec.Queue.OpensMs = time.Date(2027, time.December, 15, 17, 0, 0, 0, time.UTC).UnixMilli()
	spec.Queue.DrawMs = spec.Queue.OpensMs + 3_600_000
	spec.Queue.SaleMs = spec.Queue.OpensMs + 7_200_000
	s := newTestCluster(t, spec).serve()
	for path, want := range map[string]string{"/e/evening": "15 December 2027, 10:00", "/e/evening?lang=de": "15. Dezember 2027, 10:00 Uhr"} {
		newBrowser(t).get(s, path).want(200).wantText(want)
	}
}
