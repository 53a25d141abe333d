package frontend

import (
	"crypto/rand"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// An attacker, Mallory, sends a link that contains her own queue token. A victim who opens it must not end up buying
// under her identity, which would give her the tickets.
func TestLinkDoesNotDecideWhoBuys(t *testing.T) {
	for _, who := range []eventspec.Identity{eventspec.Anonymous, eventspec.ByLink} {
		t.Run(signin.IdentityNames[who], func(t *testing.T) {
			g := newTestCluster(t, signInSpec(who))
			s := g.serve(withEmail(&mailbox{}))
			mallory := newBrowser(t)
			victim := newBrowser(t)
			if who == eventspec.ByLink {
				mallory.signInByEmail(s, "mallory@example.org")
			}
			hers := mallory.join(s)
			s.admit(1)
			mallory.poll(s)
			link := s.base + "/e/evening/queue?" + url.Values{"token": {hers.Token}}.Encode()
			victim.do("GET", link, nil).want(303)
			// Put the attacker's token in the victim's cookie. In an earlier holdfast version, opening the attacker's
			// link could do that.
			victim.setCookie(s, &http.Cookie{Name: "hf_queue_1", Value: hers.Token})
			hold := bestSeats(1)
			if a := victim.requestHold(s, hold); a.status < 400 {
				t.Fatalf("the visitor holds seats in the sender's session: %s", a.body)
			}
			if who == eventspec.ByLink {
				victim.get(s, "/e/evening/queue").want(200).wantText("Sign in to buy tickets")
				victim.signInByEmail(s, "victim@example.org")
			}
			if p := victim.join(s); p.Number == hers.Number || p.Key == hers.Key {
				t.Errorf("the visitor has the sender's entry: %+v", p)
			}
			g.cluster.AdvanceQueue(g.event, 1)
			until(t, "the visitor is admitted", func() bool { return victim.poll(s).State == "admitted" })
			h := victim.hold(s, hold)
			if mallory.api(s, "GET", "/api/v1/holds/"+h.ID, nil).status != 403 {
				t.Error("the sender can read the visitor's hold")
			}
		})
	}
}

// If a browser with a queue entry opens a link to another entry, the visitor is asked before the entry is replaced.
func TestReplacingOwnQueueEntryNeedsConfirmation(t *testing.T) {
	g := newTestCluster(t, signInSpec(eventspec.ByLink))
	s := g.serve(withEmail(&mailbox{}))
	var entries []queuehttp.EntryResponse
	for _, address := range []string{"ann@example.org", "bob@example.org"} {
		b := newBrowser(t)
		b.signInByEmail(s, address)
		entries = append(entries, b.join(s))
	}
	path := func(i int) string { return "/e/evening/queue?" + url.Values{"token": {entries[i].Token}}.Encode() }
	phone := newBrowser(t)
	phone.get(s, path(0)).want(303)
	asked := phone.get(s, path(1)).want(200)
	if !strings.Contains(string(asked.body), "Use this position in the queue?") ||
		phone.poll(s).Number != entries[0].Number {
		t.Errorf("the entry was replaced without a question: %s", asked.body)
	}
	phone.form(s, path(1), "/e/evening/queue", url.Values{"token": {entries[1].Token}}).want(303)
	if p := phone.poll(s); p.Number != entries[1].Number {
		t.Errorf("after the question: entry %d, want %d", p.Number, entries[1].Number)
	}
	carol := newBrowser(t)
	carol.signInByEmail(s, "carol@example.org")
	carol.get(s, path(0)).want(303)
	// Carol is signed in to her own account, so opening another visitor's queue link must not give her that visitor's
	// queue entry.
	carol.api(s, "GET", "/api/v1/events/evening/queue/entry", nil).want(401)
}

// The queue token stored in a browser must stop working once another person signs in on that browser, even with a
// different sign-in method.
func TestOldTokenDoesNotCountForAnotherIdentity(t *testing.T) {
	g := newTestCluster(t, signInSpec(eventspec.ByLink))
	s := g.serve(withEmail(&mailbox{}))
	b := newBrowser(t)
	b.signInByEmail(s, "ann@example.org")
	p := b.join(s)
	other := s.server.EncodeAccount(s.signIn.NewAccount(eventspec.ByAccount, "bob"), g.clock.now().Add(time.Hour))
	b.setCookie(s, &http.Cookie{Name: server.CookieAccount, Value: other})
	b.api(s, "GET", "/api/v1/events/evening/queue/entry", nil).want(401)
	b.signInByEmail(s, "ann@example.org")
	if q := b.poll(s); q.Number != p.Number {
		t.Errorf("signed in again: %+v", q)
	}
}

// A queue token identifies a buyer only if it is signed. Even then, it does not grant access to the buyer's order.
func TestQueueTokenOpensNoOrder(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve()
	secret := make([]byte, 32)
	_, _ = rand.Read(secret)
	owner := newBrowser(t)
	program := newBrowser(t)
	owner.header.Set("Authorization", "Visitor "+b64.EncodeToString(secret))
	p := owner.api(s, "POST", "/api/v1/events/evening/queue", map[string]any{"secret": b64.EncodeToString(secret)}).
		entry()
	program.header.Set("Authorization", "Queue "+p.Token)
	s.admit(1)
	program.poll(s)
	h := program.hold(s, theSeats(20))
	hold := "/api/v1/holds/" + h.ID
	unsigned := "Queue " + p.Token[:strings.LastIndexByte(p.Token, '.')]
	for _, method := range []string{"GET", "DELETE"} {
		newBrowser(t).api(s, method, hold, nil, "Authorization", unsigned).want(401)
	}
	newBrowser(t).api(s, "DELETE", "/api/v1/events/evening/waitlist", nil, "Authorization", unsigned).want(401)
	paid := owner.checkout(s, h, annsDetails)
	// A client that has only the queue token, and not the visitor's secret, must not get the order's link or tickets.
	program.confirm(s, h).want(200).wantNoText("t=")
	program.do("POST", s.base+hold+"/checkout", annsDetails).want(200).wantNoText("t=")
	program.api(s, "GET", "/api/v1/orders/"+paid.Order+"/tickets", nil).want(401)
	owner.api(s, "GET", "/api/v1/orders/"+paid.Order+"/tickets", nil).want(200)
	if !strings.Contains(paid.URL, "?t=") {
		t.Errorf("the buyer gets no link to the order: %s", paid.URL)
	}
	g.clock.advance(queue.TokenLifetime + time.Second)
	program.api(s, "GET", hold, nil).want(401)
}

// A sign-in link works once, and only in the browser that asked for it.
func TestSignInLinkWorksOnceInItsBrowser(t *testing.T) {
	g := newTestCluster(t, signInSpec(eventspec.ByLink))
	box := &mailbox{}
	s := g.serve(withEmail(box))
	ann := newBrowser(t)
	other := newBrowser(t)
	ann.form(s, "/e/evening/queue", "/e/evening/queue", url.Values{"email": {"ann@example.org"}}).
		wantRedirect("/e/evening/queue")
	path := box.link(0)
	open := func(b *browser) answer {
		b.get(s, path).want(303)
		return b.get(s, "/e/evening/queue").want(200)
	}
	open(other).wantText("in the browser you requested it from", `name="email"`)
	open(ann)
	ann.join(s)
	open(ann).wantNoText("Not possible") // opening the link again where it was used is no error
	// Sign out, as if another person were now using the browser. The sign-in link has already been used, so it must not
	// work again.
	ann.setCookie(s, &http.Cookie{Name: server.CookieAccount, MaxAge: -1})
	open(ann)
	ann.api(s, "POST", "/api/v1/events/evening/queue", map[string]any{}).want(401)
	other.api(s, "POST", "/api/v1/events/evening/queue", map[string]any{}).want(401)
}

// An external shop can sign its customers in with a link, which works in any browser. Because an attacker could send
// such a link to a victim, visitors who did not arrive from that shop must confirm the sign-in.
func TestShopLinkFromElsewhereNeedsConfirmation(t *testing.T) {
	key := []byte(strings.Repeat("k", 32))
	g := newTestCluster(t, signInSpec(eventspec.ByAssertion))
	s := g.serve(func(c *Config) { c.Shops = []signin.ShopConfig{{Issuer: "https://shop.test", HMAC: key}} })
	claims := jwt.MapClaims{
		"iss": "https://shop.test",
		"sub": "mallory",
		"aud": "evening",
		"exp": g.clock.now().Add(time.Minute).Unix(),
	}
	text, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString(key)
	must(t, err)
	fields := url.Values{"assertion": {text}, "event": {"evening"}, "to": {"/e/evening/queue"}}
	path := "/signin/assertion?" + fields.Encode()
	b := newBrowser(t)
	for _, from := range []string{"", "https://evil.test/"} {
		b.get(s, path, "Referer", from).want(200)
		b.api(s, "POST", "/api/v1/events/evening/queue", map[string]any{}).want(401)
	}
	b.form(s, path, "/signin/assertion", fields).want(303)
	b.join(s)
	newBrowser(t).get(s, path, "Referer", "https://shop.test/").want(303)
}

// If the shop uses TLS, its cookies must have the Secure attribute.
func TestCookiesNeedTLSIfTheShopHasIt(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	for address, secure := range map[string]bool{"https://shop.test": true, "http://shop.test": false} {
		s := g.serve(func(c *Config) { c.PublicURL = address })
		set := newBrowser(t).api(s, "POST", "/api/v1/events/evening/queue", map[string]any{}).
			want(200).
			header.Values("Set-Cookie")
		if len(set) == 0 {
			t.Errorf("%s: joining sets no cookie", address)
		}
		for _, cookie := range set {
			if strings.Contains(cookie, "; Secure") != secure || !strings.Contains(cookie, "; HttpOnly") {
				t.Errorf("%s: %s", address, cookie)
			}
		}
	}
}

func TestShopSignsInOnlyForItsOrganization(t *testing.T) {
	key := []byte(strings.Repeat("k", 32))
	spec := signInSpec(eventspec.ByAssertion)
	spec.Organization = "acme"
	g := newTestCluster(t, spec)
	for organization, want := range map[string]int{"acme": 200, "rival": 401} {
		issuer := "https://" + organization + ".test"
		s := g.serve(func(c *Config) {
			c.Shops = []signin.ShopConfig{{Issuer: issuer, HMAC: key, Organization: organization}}
		})
		claims := jwt.MapClaims{
			"iss": issuer,
			"sub": "ann",
			"aud": "holdfast",
			"exp": g.clock.now().Add(time.Minute).Unix(),
		}
		text, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString(key)
		must(t, err)
		b := newBrowser(t)
		b.get(s, "/signin/assertion?to=/e/evening/queue&assertion="+text, "Referer", issuer+"/").want(303)
		b.api(s, "POST", "/api/v1/events/evening/queue", map[string]any{}).want(want)
	}
}
