package frontend

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"log/slog"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// issuer is a fake OIDC provider that signs in every browser with the identity that the test sets.
type issuer struct {
	*httptest.Server
	key     *rsa.PrivateKey
	subject string
	nonce   string // if set, ID tokens contain this nonce instead of the requested one
	mail    string // the account's mail address
	checked bool   // whether ID tokens mark the address as verified
	codes   map[string]url.Values
	fault   atomic.Pointer[http.HandlerFunc] // if set, handles token and key requests
}

func newIssuer(t *testing.T) *issuer {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	i := &issuer{key: key, subject: "ann", codes: map[string]url.Values{}}
	answer := func(w http.ResponseWriter, v any) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(v)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("/.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		answer(w, map[string]any{"issuer": i.URL, "authorization_endpoint": i.URL + "/authorize", "token_endpoint": i.URL + "/token", "jwks_uri": i.URL + "/keys",
			"id_token_signing_alg_values_supported": []string{"RS256"}})
	})
	mux.HandleFunc("/keys", func(w http.ResponseWriter, _ *http.Request) {
		answer(w, map[string]any{"keys": []any{map[string]any{"kty": "RSA", "alg": "RS256", "use": "sig", "kid": "1",
			"n": b64.EncodeToString(key.N.Bytes()), "e": b64.EncodeToString(big.NewInt(int64(key.E)).Bytes())}}})
	})
	mux.HandleFunc("/token", func(w http.ResponseWriter, r *http.Request) {
		asked, ok := i.codes[r.FormValue("code")]
		if !ok || r.FormValue("code_verifier") == "" {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		nonce := asked.Get("nonce")
		if i.nonce != "" {
			nonce = i.nonce
		}
		token := jwt.NewWithClaims(jwt.SigningMethodRS256, jwt.MapClaims{"iss": i.URL, "aud": asked.Get("client_id"), "sub": i.subject, "nonce": nonce, "email": i.mail, "email_verified": i.checked,
			"exp": time.Now().Add(time.Minute).Unix(), "iat": time.Now().Unix()})
		token.Header["kid"] = "1"
		text, _ := token.SignedString(key)
		answer(w, map[string]any{"access_token": "a", "token_type": "Bearer", "id_token": text})
	})
	i.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if fault := i.fault.Load(); fault != nil && (r.URL.Path == "/token" || r.URL.Path == "/keys") {
			(*fault)(w, r)
			return
		}
		mux.ServeHTTP(w, r)
	}))
	t.Cleanup(i.Close)
	return i
}

// signIn runs the OIDC flow, starting at the first frontend and returning to the second. It returns the callback's
// response.
func (i *issuer) signIn(b *browser, from, back *testFrontend) answer {
	a := b.do("GET", from.base+"/signin/oidc?to=/e/evening/queue", nil).want(303)
	to, _ := url.Parse(a.header.Get("Location"))
	i.codes["c1"] = to.Query()
	return b.do("GET", back.base+"/signin/oidc/callback?"+url.Values{"code": {"c1"}, "state": {to.Query().Get("state")}}.Encode(), nil)
}

// A sign-in can begin at one frontend and end at another. Two devices signed in to one account share a queue entry.
func TestAccountHasOneQueueEntry(t *testing.T) {
	provider := newIssuer(t)
	spec := queuedSpec("evening")
	spec.Queue.Who = command.ByAccount
	g := newTestCluster(t, spec)
	set := func(c *Config) {
		c.PublicURL = "http://shop.test"
		c.OIDC = &OIDCConfig{Issuer: provider.URL, ClientID: "tickets", ClientSecret: "s3"}
	}
	one, two := g.serve(set), g.serve(set)
	b := newBrowser(t)
	b.api(one, "POST", "/api/v1/events/evening/queue", map[string]any{}).want(401)
	if a := b.do("GET", one.base+"/e/evening/queue", nil).want(200); !strings.Contains(string(a.body), "/signin/oidc") {
		t.Errorf("the waiting room does not ask to sign in: %s", a.body)
	}
	a := b.do("GET", one.base+"/signin/oidc?to=/e/evening/queue", nil).want(303)
	to, _ := url.Parse(a.header.Get("Location"))
	if to.Query().Get("code_challenge_method") != "S256" || to.Query().Get("nonce") == "" {
		t.Errorf("the sign-in request has no PKCE challenge or no nonce: %s", to)
	}
	provider.codes["c1"] = to.Query()
	b.move(one, two)
	callback := "/signin/oidc/callback?" + url.Values{"code": {"c1"}, "state": {to.Query().Get("state")}}.Encode()
	if a := b.do("GET", two.base+callback, nil); a.status != 303 || a.header.Get("Location") != "/e/evening/queue" {
		t.Fatalf("after signing in: %d %s", a.status, a.body)
	}
	p := b.join(two)
	other := newBrowser(t)
	provider.signIn(other, two, two).want(303)
	if q := other.join(two); q.Number != p.Number {
		t.Errorf("the same account has the queue numbers %d and %d", p.Number, q.Number)
	}
	provider.subject = "bob"
	bob := newBrowser(t)
	provider.signIn(bob, two, two).want(303)
	if q := bob.join(two); q.Number == p.Number {
		t.Error("another account has the same queue entry")
	}
}

// A visitor who has lost their cookies gets their queue entry back through the mailed link, even at another frontend
// and after the draw. For a visitor who is already admitted, signing in is enough.
func TestAccountReturnsWithoutCookies(t *testing.T) {
	provider := newIssuer(t)
	spec := queuedSpec("evening")
	spec.Queue.Who = command.ByAccount
	g := newTestCluster(t, spec)
	box := &mailbox{}
	set := func(c *Config) {
		c.PublicURL, c.Mail = "http://shop.test", box
		c.OIDC = &OIDCConfig{Issuer: provider.URL, ClientID: "tickets", ClientSecret: "s3"}
	}
	one, two := g.serve(set), g.serve(set)
	signedIn := func(subject, mail string, s *testFrontend) *browser {
		b := newBrowser(t)
		provider.subject, provider.mail = subject, mail
		provider.signIn(b, s, s).want(303)
		return b
	}
	// Mallory claims an address that the provider has not verified. No mail may be sent to it.
	signedIn("mallory", "victim@example.org", one).join(one)
	provider.checked = true
	ann := signedIn("ann", "ann@example.org", one)
	p := ann.join(one)
	until(t, "the link is mailed", func() bool { return len(box.all()) == 1 })
	g.draw()
	two.sees("the queue is drawn", func(l *client.QueueSummary) bool { return l.DrawnMs > 0 })
	// Carol presents a mail address cookie that was issued for another account. The frontend must ignore it.
	carol := signedIn("carol", "carol@example.org", two)
	u, _ := url.Parse(two.base)
	carol.http.Jar.SetCookies(u, []*http.Cookie{{Name: cookieMail, Value: two.encryptAddress(two.newAccount(command.ByAccount, "another"), "ann@example.org")}})
	carol.join(two)
	_, way, _ := strings.Cut(box.all()[0], "http://shop.test")
	way, _, _ = strings.Cut(way, "\n")
	phone := newBrowser(t)
	phone.do("GET", two.base+way, nil).want(303)
	if q := phone.poll(two); q.Number != p.Number {
		t.Errorf("opened on the phone: %+v, was %d", q, p.Number)
	}
	g.cluster.AdvanceQueue(g.event, 3)
	until(t, "ann is admitted", func() bool { return ann.poll(one).State == "admitted" })
	issued := func() uint32 {
		queue, err := g.client.Queue(t.Context(), g.event)
		if err != nil {
			t.Fatal(err)
		}
		return queue.Joined
	}
	before := issued()
	tablet := signedIn("ann", "ann@example.org", two)
	if q := tablet.join(two); q.State != "admitted" && q.Page != "admitted" || q.Number != p.Number || issued() != before {
		t.Errorf("admitted, from another device: %+v, and %d new entries", q, issued()-before)
	}
	tablet.api(two, "POST", "/api/v1/events/evening/holds", createHoldRequest{Best: &bestRequest{Count: 1}}).want(201)
	if q := signedIn("ann", "ann@example.org", one).join(one); q.Number != p.Number {
		t.Errorf("with a hold: %+v", q)
	}
	if n := len(box.all()); n != 1 {
		t.Errorf("%d mails", n)
	}
}

// An anonymous visitor who leaves and rejoins gets a new, working entry. A signed-in visitor who leaves after their
// turn has come cannot rejoin, and is told why.
func TestJoiningAfterLeaving(t *testing.T) {
	for _, leave := range []func(b *browser, s *testFrontend){
		func(b *browser, s *testFrontend) {
			b.api(s, "DELETE", "/api/v1/events/evening/queue/entry", nil).want(204)
		},
		func(b *browser, s *testFrontend) {
			b.form(s, "/e/evening/queue", "/e/evening/queue/leave", nil).want(303)
		},
	} {
		g := newTestCluster(t, queuedSpec("evening"))
		s := g.serve()
		b := newBrowser(t)
		for n := range uint32(3) {
			if p := b.join(s); p.Number != n {
				t.Errorf("queue number %d, after %d entries were given up", p.Number, n)
			}
			if n < 2 {
				leave(b, s)
			}
		}
		g.draw()
		s.sees("the queue is drawn", func(l *client.QueueSummary) bool { return l.DrawnMs > 0 })
		g.cluster.AdvanceQueue(g.event, 3)
		until(t, "the last entry is admitted", func() bool { p := b.poll(s); return p.State == "admitted" && p.Number == 2 })
		b.api(s, "POST", "/api/v1/events/evening/holds", createHoldRequest{Best: &bestRequest{Count: 1}}).want(201)
	}

	spec := queuedSpec("evening")
	spec.Queue.Who = command.ByLink
	g := newTestCluster(t, spec)
	s := g.serve(func(c *Config) { c.PublicURL, c.Mail = "http://shop.test", &mailbox{} })
	b := newBrowser(t)
	b.signInByMail(s, "ann@example.org")
	b.join(s)
	b.api(s, "DELETE", "/api/v1/events/evening/queue/entry", nil).want(204)
	g.draw()
	if p := b.join(s); p.Number != 1 { // an account that left before its turn rejoins at the back
		t.Errorf("%+v", p)
	}
	g.cluster.AdvanceQueue(g.event, 2)
	until(t, "the account is admitted", func() bool { return b.poll(s).State == "admitted" })
	b.api(s, "DELETE", "/api/v1/events/evening/queue/entry", nil).want(204)
	if a := b.api(s, "POST", "/api/v1/events/evening/queue", map[string]any{}).want(409); a.code() != "queue_entry_left" {
		t.Errorf("%s", a.body)
	}
}

func TestTamperedSignInIsRefused(t *testing.T) {
	provider := newIssuer(t)
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve(func(c *Config) {
		c.PublicURL, c.OIDC = "http://shop.test", &OIDCConfig{Issuer: provider.URL, ClientID: "tickets", ClientSecret: "s3"}
	})
	b := newBrowser(t)
	// A callback is refused if this browser never started a sign-in.
	b.do("GET", s.base+"/signin/oidc/callback?code=c1&state=x", nil).want(403)
	a := b.do("GET", s.base+"/signin/oidc", nil).want(303)
	to, _ := url.Parse(a.header.Get("Location"))
	provider.codes["c1"] = to.Query()
	b.do("GET", s.base+"/signin/oidc/callback?code=c1&state=other", nil).want(403)
	provider.nonce = "somebody else's"
	provider.signIn(newBrowser(t), s, s).want(403)
	provider.nonce = ""
	late := newBrowser(t)
	a = late.do("GET", s.base+"/signin/oidc", nil).want(303)
	to, _ = url.Parse(a.header.Get("Location"))
	provider.codes["c1"] = to.Query()
	g.clock.advance(signInLife + time.Second)
	late.do("GET", s.base+"/signin/oidc/callback?code=c1&state="+to.Query().Get("state"), nil).want(403)
	newBrowser(t).do("GET", s.base+"/signin/oidc?to=https://evil.test/", nil).want(400)
}

// If the sign-in provider or the shop's configuration has a fault, the answer is 503 instead of 403. The visitor can load
// the same page again after the fault was repaired.
func TestSignInSaysWhoseFaultItIs(t *testing.T) {
	provider := newIssuer(t)
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve(func(c *Config) {
		c.PublicURL, c.OIDC = "http://shop.test", &OIDCConfig{Issuer: provider.URL, ClientID: "tickets", ClientSecret: "s3"}
		c.Logger = slog.New(slog.DiscardHandler)
	})
	token := func(status int, code string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(status)
			_ = json.NewEncoder(w).Encode(map[string]string{"error": code})
		}
	}
	for name, c := range map[string]struct {
		query  string // query string of the provider's redirect
		fault  http.HandlerFunc
		status int
	}{
		"the visitor refuses":          {"error=access_denied", nil, 403},
		"the provider is busy":         {"error=temporarily_unavailable", nil, 503},
		"the code is old":              {"code=c1", token(400, "invalid_grant"), 403},
		"the provider has an error":    {"code=c1", token(500, ""), 503},
		"the shop has a wrong secret":  {"code=c1", token(401, "invalid_client"), 503},
		"the provider does not answer": {"code=c1", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, 503},
	} {
		b := newBrowser(t)
		to, _ := url.Parse(b.do("GET", s.base+"/signin/oidc", nil).want(303).header.Get("Location"))
		provider.codes["c1"] = to.Query()
		if c.fault != nil {
			provider.fault.Store(&c.fault)
		}
		state := "&state=" + to.Query().Get("state")
		if a := b.do("GET", s.base+"/signin/oidc/callback?"+c.query+state, nil); a.status != c.status {
			t.Errorf("%s: status %d, want %d", name, a.status, c.status)
		}
		provider.fault.Store(nil)
		again := map[int]int{403: 403, 503: 303}[c.status]
		if a := b.do("GET", s.base+"/signin/oidc/callback?code=c1"+state, nil); a.status != again {
			t.Errorf("%s: loaded again: status %d, want %d", name, a.status, again)
		}
	}
}

// The first sign-in fails because the provider's keys cannot be read. A later one must succeed.
func TestSignInWithoutTheProvidersKeys(t *testing.T) {
	provider := newIssuer(t)
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve(func(c *Config) {
		c.PublicURL, c.OIDC = "http://shop.test", &OIDCConfig{Issuer: provider.URL, ClientID: "tickets", ClientSecret: "s3"}
	})
	handler := provider.Config.Handler
	provider.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/keys" {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		handler.ServeHTTP(w, r)
	})
	provider.signIn(newBrowser(t), s, s).want(503)
	provider.Config.Handler = handler
	provider.signIn(newBrowser(t), s, s).want(303)
}

// An assertion is accepted only if it is signed with the shop's key and algorithm, is for this event, and expires
// within minutes.
func TestShopAssertions(t *testing.T) {
	public, private, _ := ed25519.GenerateKey(rand.Reader)
	shared := []byte(strings.Repeat("k", 32))
	spec := queuedSpec("evening")
	spec.Queue.Who = command.ByAssertion
	g := newTestCluster(t, spec)
	s := g.serve(func(c *Config) {
		c.Shops = []ShopConfig{{Issuer: "https://shop.test", Ed25519: public}, {Issuer: "https://other.test", HMAC: shared}}
	})
	claims := func(change func(jwt.MapClaims)) jwt.MapClaims {
		c := jwt.MapClaims{"iss": "https://shop.test", "sub": "ann", "aud": "evening", "exp": g.clock.now().Add(time.Minute).Unix()}
		change(c)
		return c
	}
	sign := func(m jwt.SigningMethod, key any, c jwt.MapClaims) string {
		text, err := jwt.NewWithClaims(m, c).SignedString(key)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	same := func(jwt.MapClaims) {}
	path := "/api/v1/events/evening/queue"
	p := newBrowser(t).api(s, "POST", path, joinQueueRequest{Assertion: sign(jwt.SigningMethodEdDSA, private, claims(same))}).entry()
	if q := newBrowser(t).api(s, "POST", path, joinQueueRequest{Assertion: sign(jwt.SigningMethodEdDSA, private, claims(same))}).entry(); q.Number != p.Number {
		t.Errorf("one account has the queue numbers %d and %d", p.Number, q.Number)
	}
	newBrowser(t).api(s, "POST", path, joinQueueRequest{Assertion: sign(jwt.SigningMethodHS256, shared, claims(func(c jwt.MapClaims) { c["iss"] = "https://other.test" }))}).want(200)
	for what, bad := range map[string]string{
		"another event":           sign(jwt.SigningMethodEdDSA, private, claims(func(c jwt.MapClaims) { c["aud"] = "matinee" })),
		"run out":                 sign(jwt.SigningMethodEdDSA, private, claims(func(c jwt.MapClaims) { c["exp"] = g.clock.now().Add(-time.Minute).Unix() })),
		"valid for hours":         sign(jwt.SigningMethodEdDSA, private, claims(func(c jwt.MapClaims) { c["exp"] = g.clock.now().Add(time.Hour).Unix() })),
		"without an end":          sign(jwt.SigningMethodEdDSA, private, claims(func(c jwt.MapClaims) { delete(c, "exp") })),
		"without a subject":       sign(jwt.SigningMethodEdDSA, private, claims(func(c jwt.MapClaims) { delete(c, "sub") })),
		"of an unknown shop":      sign(jwt.SigningMethodEdDSA, private, claims(func(c jwt.MapClaims) { c["iss"] = "https://evil.test" })),
		"by the public key":       sign(jwt.SigningMethodHS256, []byte(public), claims(same)),
		"by another shop's key":   sign(jwt.SigningMethodHS256, shared, claims(same)),
		"with no algorithm":       sign(jwt.SigningMethodNone, jwt.UnsafeAllowNoneSignatureType, claims(same)),
		"with another HMAC":       sign(jwt.SigningMethodHS512, shared, claims(func(c jwt.MapClaims) { c["iss"] = "https://other.test" })),
		"not an assertion at all": "x.y.z",
	} {
		if a := newBrowser(t).api(s, "POST", path, joinQueueRequest{Assertion: bad}).want(401); a.code() != "assertion_invalid" {
			t.Errorf("%s: %s", what, a.body)
		}
	}
	b := newBrowser(t)
	link := "/signin/assertion?" + url.Values{"event": {"evening"}, "to": {"/e/evening/queue"}, "assertion": {sign(jwt.SigningMethodEdDSA, private, claims(same))}}.Encode()
	b.do("GET", s.base+link, nil, "Referer", "https://shop.test/cart").want(303)
	if q := b.join(s); q.Number != p.Number {
		t.Errorf("with a link from the shop: number %d, had %d", q.Number, p.Number)
	}
}

func TestSettingsAreReadStrictly(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	secret := write("hmac", strings.Repeat("k", 40))
	var c Config
	err := c.ReadSettings(write("good", `
oidc: {issuer: https://accounts.example.org, client_id: tickets, client_secret_file: `+secret+`}
shops: [{issuer: https://shop.example.org, hmac_file: `+secret+`}]
captcha: {verify_url: https://c.example.org, secret_file: `+secret+`, site_key: k, class: h-captcha}
drand_relays: [https://relay.example.org]
theme: {name: Town Hall, light: {accent: "#2f4bc0"}}
limits: {connections: 7, frontends: 2}
`))
	if err != nil || c.OIDC.ClientSecret == "" || len(c.Shops) != 1 || c.Captcha.Class != "h-captcha" ||
		c.Theme.Light.Accent != "#2f4bc0" || len(c.DrandRelays) != 1 || c.Limits.ConnsMax != 7 || c.Limits.Frontends != 2 {
		t.Errorf("%+v, %v", c, err)
	}
	for what, text := range map[string]string{"a misspelt field": "limit: {}", "one relay instead of a list": "drand_relays: {url: https://relay.example.org}",
		"a colour that is none": `theme: {light: {shade: "#000000"}}`,
		"a shop without a key":  "shops: [{issuer: https://shop.example.org}]", "a secret that is not there": "captcha: {verify_url: https://c.example.org, secret_file: /nowhere}"} {
		if err := new(Config).ReadSettings(write("bad", text)); err == nil {
			t.Errorf("%s is accepted", what)
		}
	}
}

func TestStaffSignInAtTheProvider(t *testing.T) {
	provider, g := newIssuer(t), newTestCluster(t, hallSpec("evening"))
	s := g.serve(func(c *Config) {
		c.PublicURL, c.OIDC = "http://shop.test", &OIDCConfig{Issuer: provider.URL, ClientID: "tickets"}
	})
	if err := g.client.PutUser(t.Context(), holdfast.User{Organization: "acme", Mail: "ann@example.org", Role: holdfast.RoleOwner}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		mail           string
		verified       bool
		callback, page int
	}{{"Ann@example.org", true, 303, 200}, {"ann@example.org", false, 403, 401}, {"eve@example.org", true, 403, 401}} {
		b := newBrowser(t)
		to, _ := url.Parse(b.do("GET", s.base+"/signin/oidc?to=/dashboard/", nil).want(303).header.Get("Location"))
		if scope := to.Query().Get("scope"); scope != "openid email" {
			t.Errorf("the scope is %q", scope)
		}
		provider.codes["c1"], provider.mail, provider.checked = to.Query(), c.mail, c.verified
		b.do("GET", s.base+"/signin/oidc/callback?code=c1&state="+to.Query().Get("state"), nil).want(c.callback)
		b.do("GET", s.base+"/dashboard/", nil).want(c.page)
	}
}
