package frontend

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

func ancestorsOf(a answer) string {
	_, sites, _ := strings.Cut(a.header.Get("Content-Security-Policy"), "frame-ancestors ")
	return sites
}

// framedBrowser loads pages into a frame on another site.
func framedBrowser(t *testing.T) *browser {
	b := newBrowser(t)
	b.header.Set("Sec-Fetch-Dest", "iframe")
	b.header.Set("Sec-Fetch-Site", "same-origin")
	return b
}

func TestOnlyTheSitesOfAnEventMayFrameIt(t *testing.T) {
	for want, sites := range map[string][]string{"'none'": nil, "*": {"https://a.test", eventspec.EmbedAnywhere},
		"https://a.test https://*.b.test": {"https://a.test", "https://*.b.test"}} {
		spec := queuedSpec("evening")
		spec.Embed = sites
		s := newTestCluster(t, spec).serve()
		b := framedBrowser(t)
		for _, path := range []string{"", "/queue", "/queue/shared", "/seats", "/checkout"} {
			a := b.get(s, "/e/evening"+path).want(200)
			got := ancestorsOf(a)
			if got != want ||
				strings.Contains(string(a.body), "/static/framed-") != (sites != nil) {
				t.Errorf("%q may be framed by %s, want %s", path, got, want)
			}
		}
		for _, path := range []string{"/", "/find", "/dashboard/", "/dashboard/events/evening", "/api/v1/events/evening"} {
			if got := ancestorsOf(b.get(s, path)); got != "'none'" {
				t.Errorf("%s may be framed by %s", path, got)
			}
		}
		if got := ancestorsOf(b.get(s, "/e/none").want(404)); got != "*" {
			t.Errorf("an error without an event may be framed by %s", got)
		}
	}
}

func TestCookiesArePartitionedOnlyInAFrameOfAnotherSite(t *testing.T) {
	s := newTestCluster(t, hallSpec("evening")).serve()
	for _, c := range []struct {
		dest, site, cookie string
		partitioned        bool
	}{
		{"document", "cross-site", "", false},
		{"iframe", "same-site", "", false},
		{"iframe", "same-origin", server.CookieVisitor + "=" + b64.EncodeToString(make([]byte, 32)), false},
		{"iframe", "cross-site", "", true},
		{"iframe", "same-origin", "", true}, // after a shared page, without JavaScript
		{"empty", "same-origin", server.CookieFramed + "=1", true},
	} {
		a := newBrowser(
			t).get(s, "/e/evening?lang=de", "Sec-Fetch-Dest", c.dest, "Sec-Fetch-Site", c.site, "Cookie", c.cookie)
		cookies := (&http.Response{Header: a.header}).Cookies()
		for _, cookie := range cookies {
			if cookie.Partitioned != c.partitioned || cookie.Secure != c.partitioned ||
				(cookie.SameSite == http.SameSiteLaxMode) == c.partitioned {
				t.Errorf("%+v: %s", c, cookie)
			}
		}
		if len(cookies) == 0 || (cookies[0].Name == server.CookieFramed) != (c.partitioned && c.cookie == "") {
			t.Errorf("%+v: %v", c, cookies)
		}
	}
}

func TestANewTabContinuesThePurchaseOfAFrame(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	g.cluster.LoadEvent(hallSpec("matinee"))
	s := g.serve()
	frame := framedBrowser(t)
	tab := newBrowser(t)
	frame.form(s, "/e/evening/queue", "/e/evening/queue", nil)
	s.admit(1)
	frame.form(s, "/e/evening/queue", "/e/evening/queue", nil).wantRedirect("/e/evening/seats")
	frame.form(s, "/e/evening/seats", "/e/evening/hold", url.Values{"count": {"2"}, "section": {"1"}})
	pass := frame.get(s, "/e/evening/checkout").find(`name="pass" value="([^"]+)"`)
	open := func(s *testFrontend, event, pass, site string) answer {
		r := newFormRequest(t, s.base+"/e/"+event+"/tab", url.Values{
			"pass": {pass},
			"bank": {"https://other.test/sandbox/"},
		})
		r.Header.Set("Sec-Fetch-Site", site)
		return tab.send(r)
	}
	tab.form(s, "/e/matinee/seats", "/e/matinee/hold", url.Values{"count": {"1"}, "section": {"1"}})

	for _, site := range []string{"cross-site", "same-site", "none", ""} {
		open(s, "evening", pass, site).want(403)
	}
	open(s, "evening", "A"+pass, "same-origin").want(403)
	open(s, "matinee", pass, "same-origin").want(403)
	later := s.cfg.Now().Add(signin.TabLife + time.Minute)
	open(g.serve(func(c *Config) { c.Now = func() time.Time { return later } }), "evening", pass,
		"same-origin").want(403)
	tab.get(s, "/e/evening/checkout").wantNoText("Balcony")

	open(s, "evening", pass, "same-origin").wantRedirect("/e/evening/checkout")
	tab.get(s, "/e/evening/checkout").wantText("Balcony").wantNoText(`name="pass"`)
	tab.get(s, "/e/evening/queue").wantText("Your seats are reserved")
	tab.get(s, "/e/matinee/checkout").wantText("Balcony") // the tab's own hold
	tab = newBrowser(t)                                   // has never been in the shop
	open(s, "evening", pass, "same-origin")
	tab.get(s, "/e/evening/checkout").wantText("Balcony")
	order := tab.form(s, "/e/evening/checkout", "/e/evening/checkout", payForm).want(303).header.Get("Location")
	frame.get(s, "/e/evening/checkout").wantRedirect(order)
}
