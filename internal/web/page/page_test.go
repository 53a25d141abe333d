package page

import (
	"bytes"
	"errors"
	"io"
	"iter"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
)

func newPages(t testing.TB, c Config) *Pages {
	t.Helper()
	p, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func rendered[V any](t *testing.T, write func(io.Writer, V) error, view V) string {
	t.Helper()
	var b strings.Builder
	if err := write(&b, view); err != nil {
		t.Error(err)
	}
	return b.String()
}

// evil is an XSS payload that tries to escape from text, attribute and URL contexts.
const evil = `"><script>alert(1)</script><img src=x onerror=alert(1)>'`

func TestUserInputIsEscaped(t *testing.T) {
	p := newPages(t, Config{
		Theme: brand.Theme{Name: evil, Footer: evil, Links: []brand.Link{{Text: evil, URL: "javascript:alert(1)"}}},
	})
	frame := Frame{
		Nonce:  "n",
		CSRF:   evil,
		Notice: &Notice{Text: evil, Link: &Link{Text: evil, URL: "javascript:alert(1)"}},
		Back:   &Link{Text: evil, URL: "javascript:alert(1)"},
	}
	head := EventHead{Name: evil, Title: evil, Where: evil, When: evil, Doors: evil}
	hold := Hold{ID: evil, Seats: []Seat{{Section: evil, Row: evil, Number: evil, Tier: evil}}}
	tiers := []Tier{{Name: evil, Price: holdfast.Money{AmountMinor: 1, Currency: evil}}}
	sections := []Section{{Name: evil}}
	join := JoinForm{
		Open:       true,
		NeedsEmail: true,
		Challenge:  Challenge{Kind: "work", URL: evil, Wait: evil, WaitURL: "javascript:alert(1)", WaitToken: evil},
	}
	draw := Draw{Commit: evil, Root: evil, Seed: evil, Beacon: evil}
	for name, html := range map[string]string{
		"list": rendered(t, p.List, ListView{Frame: frame, Shows: []ListedShow{{EventHead: head, Dates: []ListedEvent{{EventHead: head}}}},
			Searchable: true, Search: evil, Month: evil, Organizers: []Link{{Text: evil, URL: "/organizers/acme"}}}),
		"event": rendered(t, p.Event, EventView{Frame: frame, Event: head, ContactName: evil, ContactEmail: evil, Performers: []string{evil}, Structured: map[string]any{"name": evil}, Tiers: tiers, HasQueue: true, Join: join, Draw: &draw, Sale: Sale{State: 2}}),
		"room":  rendered(t, p.WaitingRoom, WaitingRoomView{Frame: frame, Event: head, Screen: ScreenWaiting, Paused: true, Message: evil, Entry: QueueEntry{DelayReason: evil}, Draw: &draw}),
		"seats": rendered(t, p.Seats, SeatsView{Frame: frame, Event: head, Tiers: tiers, Sections: sections, Hold: &hold, AcceptsCode: true, Request: SeatRequest{Code: evil}}),
		"checkout": rendered(t, p.Checkout, CheckoutView{Frame: frame, Event: head, Hold: hold, Email: evil, Name: evil, Promo: evil, Bill: Bill{LineItems: []LineItem{{Text: evil}}},
			Errors: map[string]string{"email": evil, "name": evil, "promo": evil}, Pay: Pay{Provider: "sandbox", PublishableKey: evil, SandboxURL: evil, Methods: []SandboxMethod{{evil, evil, evil}}}}),
		"order":   rendered(t, p.Order, OrderView{Frame: frame, Email: evil, Event: head, Ended: []EndedTicket{{Label: evil, Successor: evil}}, Dates: []OrderDate{{TicketList: TicketList{Event: head, Tickets: []Ticket{{Seat: hold.Seats[0], Holder: evil, Code: evil, QR: []byte(`<svg onload="alert(1)">`)}, {InvalidReason: evil}}}}}}),
		"returns": rendered(t, p.Waitlist, WaitlistView{Frame: frame, Event: head, Offer: &hold}),
		"find":    rendered(t, p.Find, FindView{Frame: frame, Email: evil, Sent: true, Errors: map[string]string{"email": evil}}),
		"draw":    rendered(t, p.Draw, DrawView{Frame: frame, Event: head, Draw: draw, RecordURL: "javascript:alert(1)", Own: &OwnEntry{Key: evil, Path: []string{evil}}, Limits: []string{evil}}),
		"error":   rendered(t, p.Error, ErrorView{Frame: frame, Title: evil, Message: evil, Code: evil, Next: &Link{evil, "javascript:alert(1)"}}),
	} {
		if n := strings.Count(html, "&lt;script&gt;"); n < 2 {
			t.Errorf("%s shows the text %d times, expected it escaped in several places", name, n)
		}
		for _, bad := range []string{"<script>alert", "<img src=x", `="javascript:`, "<svg onload"} {
			if strings.Contains(html, bad) {
				t.Errorf("%s contains %q without escaping", name, bad)
			}
		}
	}
}

func TestTemplateErrorWritesNothing(t *testing.T) {
	p := newPages(t, Config{StaticSuffix: " "}) // with its own files, it shares no templates with other tests
	// Force a template error by swapping in a template that does not fit the data.
	p.pages[locale.English]["find"] = p.pages[locale.English]["draw"]
	var b bytes.Buffer
	if err := p.Find(&b, FindView{}); err == nil || b.Len() > 0 {
		t.Errorf("error %v, and %d bytes were written", err, b.Len())
	}
}

func TestThemeErrorsNameField(t *testing.T) {
	for field, theme := range map[string]brand.Theme{
		"theme.colour": {Colour: "#fff;}"},
		"theme.name":   {Name: strings.Repeat("x", 101)},
	} {
		_, err := New(Config{Theme: theme})
		var failure *holdfast.Error
		if !errors.As(err, &failure) || failure.Kind != holdfast.Invalid || failure.Field != field {
			t.Errorf("%s: %v", field, err)
		}
	}
}

func fetch(t *testing.T, p *Pages, path, encoding string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequest(http.MethodGet, path, nil)
	w := httptest.NewRecorder()
	r.Header.Set("Accept-Encoding", encoding)
	p.Static(nil).ServeHTTP(w, r)
	return w
}

// allAssets yields the name and URL of each static file, in each language.
func allAssets(p *Pages) iter.Seq2[string, string] {
	return func(yield func(name, url string) bool) {
		for _, a := range p.assets {
			for name, url := range a.urls {
				if !yield(name, url) {
					return
				}
			}
		}
	}
}

func TestStaticFilesAreCachedForever(t *testing.T) {
	p := newPages(t, Config{})
	for name, url := range allAssets(p) {
		plain := fetch(t, p, url, "")
		packed := fetch(t, p, url, "br, gzip;q=0.8")
		h := packed.Header()
		if plain.Code != 200 || !strings.Contains(h.Get("Cache-Control"), "immutable") ||
			h.Get("X-Content-Type-Options") != "nosniff" {
			t.Errorf("%s: %d %v", name, plain.Code, h)
		}
		if h.Get("Content-Encoding") != "gzip" || h.Get("Vary") != "Accept-Encoding" {
			t.Errorf("%s: not compressed for a client that accepts gzip: %v", name, h)
		}
		if got := fetch(t, p, url, "gzip;q=0").Header().Get("Content-Encoding"); got != "" {
			t.Errorf("%s: encoding %s for a client that refuses gzip", name, got)
		}
		for _, m := range imports.FindAllStringSubmatch(plain.Body.String(), -1) {
			t.Errorf("%s imports ./%s, whose address has a hash", name, m[2])
		}
	}
	if code := fetch(t, p, "/static/style.css", "").Code; code != http.StatusNotFound {
		t.Errorf("a name without a hash: %d, want %v", code, http.StatusNotFound)
	}
	if code := fetch(t, p, "/static/../page.go", "").Code; code != http.StatusNotFound {
		t.Errorf("a path with ..: %d, want %v", code, http.StatusNotFound)
	}
}

// A request for another build's file is redirected until that build answers. If it never does, this build serves its own
// version.
func TestFileOfAnotherBuild(t *testing.T) {
	ours := newPages(t, Config{})
	theirs := newPages(t, Config{StaticSuffix: "\n"})
	address := theirs.assets[locale.English].urls["queue.js"]
	want := fetch(t, theirs, address, "").Body.String()
	redirects := 0
	got := fetch(t, ours, address, "")
	for ; got.Code == http.StatusTemporaryRedirect && redirects < 16; redirects++ {
		address = got.Header().Get("Location")
		if got.Header().Get("Cache-Control") != httpcache.Never || fetch(t, theirs, address, "").Body.String() != want {
			t.Fatalf("redirect %d: %v", redirects, got.Header())
		}
		got = fetch(t, ours, address, "")
	}
	own := fetch(t, ours, ours.assets[locale.English].urls["queue.js"], "").Body.String()
	if redirects != redirectsMax || got.Body.String() != own || got.Header().Get("Cache-Control") != httpcache.Never {
		t.Errorf("after %d redirects: %d %v", redirects, got.Code, got.Header())
	}
	if got := fetch(t, ours, "/static/gone-0123456789abcdef.js?try=10", ""); got.Code != http.StatusNotFound {
		t.Errorf("a file that this build lacks: %d, want %v", got.Code, http.StatusNotFound)
	}
}

// TestScriptImportsResolve checks that every file imported by a served script can be fetched.
func TestScriptImportsResolve(t *testing.T) {
	p := newPages(t, Config{})
	found := 0
	for name, url := range allAssets(p) {
		if !strings.HasSuffix(name, ".js") {
			continue
		}
		for _, m := range servedImport.FindAllStringSubmatch(fetch(t, p, url, "").Body.String(), -1) {
			found++
			if code := fetch(t, p, staticPath+m[1], "").Code; code != 200 {
				t.Errorf("%s imports %s: %d, want 200", name, m[1], code)
			}
		}
	}
	if found < 6 {
		t.Errorf("only %d imports were found, want at least 6", found)
	}
}

func TestPolicy(t *testing.T) {
	p := newPages(t, Config{})
	plain := p.Policy(PolicyOptions{Nonce: "abc"})
	for _, part := range []string{"default-src 'none'", "script-src 'self' 'nonce-abc';", "style-src 'self';", "base-uri 'none'", "form-action 'self';", "frame-ancestors 'none'", "frame-src 'none'", "connect-src 'self';"} {
		if !strings.Contains(plain+";", part) {
			t.Errorf("%q is not in %s", part, plain)
		}
	}
	if strings.Contains(plain, "unsafe") || strings.Contains(plain, "stripe") {
		t.Errorf("the policy allows too much: %s", plain)
	}
	got := p.Policy(PolicyOptions{Pay: Pay{Provider: "stripe"}})
	if strings.Count(got, "https://js.stripe.com https://*.js.stripe.com") != 2 || // scripts and frames
		!strings.Contains(got, "connect-src 'self' https://api.stripe.com") {
		t.Errorf("the policy blocks Stripe: %s", got)
	}
	sandbox := p.Policy(PolicyOptions{
		Pay:       Pay{Provider: "sandbox", SandboxURL: "http://127.0.0.1:9/x"},
		Captcha:   []string{"https://c.example"},
		Ancestors: []string{"https://shop.example"},
	})
	for _, part := range []string{"connect-src 'self' https://c.example http://127.0.0.1:9;", "form-action 'self' http://127.0.0.1:9;", "frame-ancestors https://shop.example", "frame-src https://c.example"} {
		if !strings.Contains(sandbox+";", part) {
			t.Errorf("%q is not in %s", part, sandbox)
		}
	}
}

func TestALiveOfferDoesNotSayThatSalesHaveEnded(t *testing.T) {
	p := newPages(t, Config{})
	for _, offer := range []*Hold{nil, {}} {
		html := rendered(t, p.Waitlist, WaitlistView{Sale: Sale{State: holdfast.SaleClosed}, Offer: offer})
		if got, want := strings.Contains(html, "sales have ended"), offer == nil; got != want {
			t.Errorf("with an offer: %t; the page says that sales have ended: %t, want %t", offer != nil, got, want)
		}
	}
}
