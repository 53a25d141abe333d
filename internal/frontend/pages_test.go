package frontend_test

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
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Every page shows the event's date and venue, and buyers can add the event to their calendar.
func TestPagesShowDateVenueAndImage(t *testing.T) {
	webtest.InVirtualTime(t, func(t *testing.T) {
		image := []byte("\xFF\xD8\xFF image")
		spec := webtest.VenueSpec("evening")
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
		g := webtest.NewCluster(t, spec)
		must(t, conn.Of(g.Client).Send(t.Context(), g.Event, &command.PutImage{Data: image}))
		s := g.Serve()
		b := webtest.NewBrowser(t)
		for _, path := range []string{"/", "/e/evening", "/e/evening/queue", "/e/evening/seats"} {
			a := b.Get(s, path).Want(200).WantText("Friday, 12 March 2027, 18:30", "Old Theatre")
			if got, want := a.Has("4 Harbour Street, Boston"), path == "/e/evening"; got != want {
				t.Errorf("%s has the address: %t, want %t", path, got, want)
			}
		}
		event := b.Get(s, "/e/evening").Want(200)
		event.WantText("<p>A <em>new</em> play.</p>", `"startDate":"2027-03-12T18:30:00-05:00"`,
			`width="1600" height="900"`)
		b.Get(s, "/api/v1/events/evening").Want(200).WantText(`"starts_at":"2027-03-12T18:30:00-05:00"`,
			`"venue":"Old Theatre"`)
		if a := b.Get(s,
			"/e/evening/calendar.ics").Want(200); !strings.Contains(string(a.Body), "DTSTART:20270312T233000Z\r\n") ||
			!strings.HasPrefix(a.Header.Get("Content-Type"), "text/calendar") {
			t.Errorf("the calendar entry is %v\n%s", a.Header, a.Body)
		}
		a := b.Get(s, event.Find(`(/e/evening/image\?v=\w+)`)).Want(200)
		if !bytes.Equal(a.Body, image) || a.Header.Get("Content-Type") != "image/jpeg" ||
			!strings.Contains(a.Header.Get("Cache-Control"), "immutable") {
			t.Errorf("the image is %v", a.Header)
		}
		if a := b.Get(s, "/e/evening/image?v=old").Want(200); a.Header.Get("Cache-Control") != httpcache.Never {
			t.Errorf("an old address: %v", a.Header)
		}
	})
}

// A visitor without JavaScript can complete a whole purchase using only HTML forms.
func TestBuyingWithoutJavaScript(t *testing.T) {
	g := webtest.NewCluster(t, webtest.QueuedSpec("evening"))
	s := g.Serve()
	b := webtest.NewBrowser(t)
	for _, page := range []string{"/", "/e/evening", "/e/evening/queue", "/e/evening/seats", "/e/evening/waitlist", "/e/evening/draw", "/find"} {
		a := b.Get(s, page).Want(200)
		policy := a.Header.Get("Content-Security-Policy")
		if !strings.Contains(policy, "'nonce-") || strings.Contains(policy, "unsafe") ||
			!strings.Contains(policy, "default-src 'none'") ||
			a.Header.Get("X-Content-Type-Options") != "nosniff" ||
			a.Header.Get("Cache-Control") != httpcache.Never {
			t.Errorf("%s: %v", page, a.Header)
		}
	}
	b.Form(s, "/e/evening/queue", "/e/evening/queue", nil).WantRedirect("/e/evening/queue")
	b.Get(s, "/e/evening/queue").Want(200).WantText("You're in the queue")
	s.Admit(1)
	b.Get(s, "/e/evening/queue").Want(200).WantText("It's your turn")
	b.Form(s, "/e/evening/queue", "/e/evening/queue", nil).WantRedirect("/e/evening/seats")
	b.Form(s, "/e/evening/seats", "/e/evening/hold", url.Values{"count": {"3"}, "section": {"1"}}).
		WantRedirect("/e/evening/checkout")
	b.Get(s, "/e/evening/checkout").Want(200).WantText("Balcony, row A")
	invalid := url.Values{"email": {"nonsense"}, "name": {"Ann"}}
	b.Form(s, "/e/evening/checkout", "/e/evening/checkout", invalid).Want(200).WantText("Please enter an email address")
	a := b.Form(s, "/e/evening/checkout", "/e/evening/checkout", url.Values{
		"email":  {"ann@example.org"},
		"name":   {"Ann"},
		"action": {"pay"},
	})
	order := a.Header.Get("Location")
	if a.Status != 303 || !strings.HasPrefix(order, "/o/ord_") {
		t.Fatalf("buying: %d %s %s; want a.Status = 303, order to begin with %q", a.Status, order, a.Body, "/o/ord_")
	}
	if a := webtest.NewBrowser(t).Get(s, order).Want(200); strings.Count(string(a.Body), "Balcony") < 3 ||
		!strings.Contains(string(a.Body), "data:image/svg") {
		t.Errorf("the tickets: %s", a.Body)
	}
	b.Get(s, "/e/evening/checkout").WantRedirect(order)
}

func TestReleaseForm(t *testing.T) {
	g := webtest.NewCluster(t, webtest.VenueSpec("evening"))
	s := g.Serve()
	b := webtest.NewBrowser(t)
	b.Form(s, "/e/evening/seats", "/e/evening/hold", url.Values{"count": {"2"}}).Want(303)
	// A second submission replaces the held seats with tickets in the Floor section.
	b.Form(s, "/e/evening/seats", "/e/evening/hold", url.Values{"count": {"2"}, "section": {"2"}}).Want(303)
	b.Get(s, "/e/evening/seats").Want(200).WantText("Floor")
	b.Form(s, "/e/evening/checkout", "/e/evening/release", nil).Want(303)
	b.Get(s, "/e/evening/seats").Want(200).WantText("Your seats were released")
	b.Get(s, "/e/evening/seats").Want(200).WantNoText("Your seats were released") // a notice is shown once
	b.Form(s, "/e/evening/seats", "/e/evening/hold", url.Values{"count": {"64"}}).Want(303)
	b.Get(s, "/e/evening/seats").Want(200).WantText("exceeds the ticket limit per order")
}

// Forms require the visitor's own CSRF token, and cross-site requests are refused. A site listed in Config.Origins may
// call the API, but not with the visitor's cookies.
func TestCrossSiteRequestsAreRefused(t *testing.T) {
	g := webtest.NewCluster(t, webtest.VenueSpec("evening"))
	s := g.Serve(func(c *frontend.Config) { c.Origins = []string{"https://shop.test"} })
	b := webtest.NewBrowser(t)
	b.Get(s, "/e/evening/seats").Want(200)
	post := func(path string, fields url.Values) webtest.Response {
		return b.Send(webtest.NewFormRequest(t, s.URL+path, fields))
	}
	post("/e/evening/hold", url.Values{"count": {"1"}}).Want(403)
	post("/e/evening/hold", url.Values{"count": {"1"}, "csrf": {"AAAA"}}).Want(403)
	token := webtest.NewBrowser(t).Get(s, "/e/evening/seats").Find(webtest.CSRFField)
	// Another visitor's CSRF token is refused.
	post("/e/evening/hold", url.Values{"count": {"1"}, "csrf": {token}}).Want(403)
	in := webtest.TheSeats(0)
	b.RequestHold(s, in, "Sec-Fetch-Site", "cross-site", "Origin", "https://evil.test").Want(403)
	// A cross-site request that relies on cookies is refused, even if the site is listed in Config.Origins.
	b.RequestHold(s, in, "Sec-Fetch-Site", "cross-site", "Origin", "https://shop.test").Want(403)
	guest := webtest.NewBrowser(t)
	secret := "Visitor " + strings.Repeat("ab", 32)
	a := guest.RequestHold(s, in, "Sec-Fetch-Site", "cross-site", "Origin", "https://shop.test", "Authorization", secret).
		Want(201)
	if a.Header.Get("Access-Control-Allow-Origin") != "https://shop.test" ||
		a.Header.Get("Access-Control-Allow-Credentials") != "" {
		t.Errorf("%v", a.Header)
	}
	if a := guest.API(s, "GET", "/api/v1/events", nil, "Origin", "https://evil.test").Want(200); a.Header.Get(
		"Access-Control-Allow-Origin") != "" {
		t.Errorf("%v", a.Header)
	}
	r, _ := http.NewRequest("OPTIONS", s.URL+"/api/v1/events", nil)
	r.Header.Set("Origin", "https://shop.test")
	if a := guest.Send(r).Want(204); !strings.Contains(a.Header.Get("Access-Control-Allow-Headers"), "Authorization") {
		t.Errorf("%v", a.Header)
	}
}

func TestErrorsAreShownAsPages(t *testing.T) {
	g := webtest.NewCluster(t, webtest.VenueSpec("evening"))
	s := g.Serve()
	b := webtest.NewBrowser(t)
	a := b.Get(s, "/e/nothing").Want(404)
	if !strings.Contains(a.Header.Get("Content-Type"), "text/html") || a.Header.Get("Content-Security-Policy") == "" {
		t.Errorf("%v %s", a.Header, a.Body)
	}
	b.Get(s, "/nothing").Want(404)
	b.Get(s, "/o/ord_00000000000000000001000000000000?t=AAAA").Want(404)
	b.Get(s, "/readyz").Want(200)
	b.Get(s, "/metrics").Want(404) // metrics are served only on the admin port
	metrics := httptest.NewRecorder()
	promhttp.HandlerFor(s.Metrics(), promhttp.HandlerOpts{}).ServeHTTP(metrics,
		httptest.NewRequest("GET", "/metrics", nil))
	if a := metrics.Body.String(); !strings.Contains(a,
		`holdfast_frontend_requests_total{route="GET /e/{event}",status="404"} 1`) {
		t.Errorf("got %v, want it to contain %q",
			a, `holdfast_frontend_requests_total{route="GET /e/{event}",status="404"} 1`)
	}
	s.Draining().Store(true)
	b.Get(s, "/readyz").Want(503)
}

// Pages use the browser's language until the visitor chooses another. The choice also applies to API errors.
func TestLanguageOfPages(t *testing.T) {
	g := webtest.NewCluster(t, webtest.QueuedSpec("evening"))
	s := g.Serve()
	b := webtest.NewBrowser(t)
	b.Header = http.Header{"Accept-Language": {"de-AT,de;q=0.9"}}
	reads := func(path, tag, text string) {
		t.Helper()
		b.Get(s, path).WantText(`<html lang="`+tag+`">`, text)
	}
	reads("/e/evening/queue", "de", "Warteraum")
	reads("/e/evening/queue", "de", `hreflang="en" href="/e/evening/queue?lang=en"`)
	reads("/e/nothing", "de", "Diese Seite finden wir nicht")
	reads("/find?lang=en", "en", "My tickets")
	reads("/e/evening/queue", "en", "Waiting room")
	reads("/e/evening/queue?lang=xx", "en", "Waiting room")
	a := b.Form(s, "/e/evening/seats?lang=de", "/e/evening/hold", url.Values{"count": {"2"}})
	reads(a.Header.Get("Location"), "de", "Für diese Veranstaltung gibt es eine Warteschlange")
	var refused server.ErrorResponse
	b.API(s, "DELETE", "/api/v1/events/evening/queue/entry", nil).Into(&refused)
	if !strings.HasPrefix(refused.Error.Text, "Sie sind noch nicht") ||
		!strings.HasPrefix(refused.Error.Message, "you are not in") {
		t.Errorf("the API's error is %+v; want refused.Error.Text to begin with %q, refused.Error.Message to begin with %q",
			refused, "Sie sind noch nicht", "you are not in")
	}
	webtest.NewBrowser(t).API(s, "DELETE", "/api/v1/events/evening/queue/entry", nil).Into(&refused)
	if !strings.HasPrefix(refused.Error.Message, "you are not") {
		t.Errorf("a program reads %+v, want refused.Error.Message to begin with %q", refused, "you are not")
	}
}

// Pages show times in the venue's time zone, using current rules: British Columbia stopped changing its clocks in 2026.
func TestPagesShowTimesOfVenue(t *testing.T) {
	webtest.InVirtualTime(t, func(t *testing.T) {
		spec := webtest.QueuedSpec("evening")
		spec.TimeZone.Name = "America/Vancouver"
		spec.Queue.OpensMs = time.Date(2027, time.December, 15, 17, 0, 0, 0, time.UTC).UnixMilli()
		spec.Queue.DrawMs = spec.Queue.OpensMs + 3_600_000
		spec.Queue.SaleMs = spec.Queue.OpensMs + 7_200_000
		s := webtest.NewCluster(t, spec).Serve()
		for path, want := range map[string]string{"/e/evening": "15 December 2027, 10:00", "/e/evening?lang=de": "15. Dezember 2027, 10:00 Uhr"} {
			webtest.NewBrowser(t).Get(s, path).Want(200).WantText(want)
		}
	})
}
