package frontend

import (
	"cmp"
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
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/yamlfile"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// issuer is a fake OIDC provider that signs in every browser with the identity that the test sets.
type issuer struct {
	*httptest.Server
	key     *rsa.PrivateKey
	subject string
	nonce   string // if set, ID tokens contain this nonce instead of the requested one
	mail    string // the account's email address
	checked bool   // whether ID tokens mark the address as verified
	codes   map[string]url.Values
	fault   atomic.Pointer[http.HandlerFunc] // if set, handles token and key requests
}

// issuerKey is generated once, because that is slow.
var issuerKey = sync.OnceValues(func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, 2048) })

func newIssuer(t *testing.T) *issuer {
	t.Helper()
	key, err := issuerKey()
	must(t, err)
	i := &issuer{key: key, subject: "ann", codes: map[string]url.Values{}}
	answer := func(w http.ResponseWriter, v any) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(v)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("/.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		answer(w, map[string]any{
			"issuer":                                i.URL,
			"authorization_endpoint":                i.URL + "/authorize",
			"token_endpoint":                        i.URL + "/token",
			"jwks_uri":                              i.URL + "/keys",
			"id_token_signing_alg_values_supported": []string{"RS256"},
		})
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
		nonce := cmp.Or(i.nonce, asked.Get("nonce"))
		token := jwt.NewWithClaims(jwt.SigningMethodRS256, jwt.MapClaims{
			"iss":            i.URL,
			"aud":            asked.Get("client_id"),
			"sub":            i.subject,
			"nonce":          nonce,
			"email":          i.mail,
			"email_verified": i.checked,
			"exp":            time.Now().Add(time.Minute).Unix(),
			"iat":            time.Now().Unix(),
		})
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

// configure makes a frontend use this fake sign-in provider.
func (i *issuer) configure(c *Config) {
	c.PublicURL = "http://shop.test"
	c.OIDC = &signin.OIDCConfig{Issuer: i.URL, ClientID: "tickets", ClientSecret: "s3"}
}

// begin starts a sign-in at path, and makes the fake provider accept the authorization code "c1" for that sign-in. It
// returns the parameters that the frontend sent to the provider.
func (i *issuer) begin(b *browser, s *testFrontend, path string) url.Values {
	to, _ := url.Parse(b.get(s, path).want(303).header.Get("Location"))
	i.codes["c1"] = to.Query()
	return to.Query()
}

// signIn takes the browser through the whole OIDC sign-in, and returns the frontend's final response.
func (i *issuer) signIn(b *browser, s *testFrontend) answer {
	return b.get(s, callback+i.begin(b, s, "/signin/oidc?to=/e/evening/queue").Get("state"))
}

// callback is the URL to which the provider redirects a browser after the sign-in. Tests append the OAuth state.
const callback = "/signin/oidc/callback?code=c1&state="

// A sign-in can begin at one frontend and end at another. Two devices signed in to one account share a queue entry.
func TestAccountHasOneQueueEntry(t *testing.T) {
	provider := newIssuer(t)
	g := newTestCluster(t, signInSpec(eventspec.ByAccount))
	one := g.serve(provider.configure)
	two := g.serve(provider.configure)
	b := newBrowser(t)
	b.api(one, "POST", "/api/v1/events/evening/queue", map[string]any{}).want(401)
	b.get(one, "/e/evening/queue").want(200).wantText("/signin/oidc")
	asked := provider.begin(b, one, "/signin/oidc?to=/e/evening/queue")
	if asked.Get("code_challenge_method") != "S256" || asked.Get("nonce") == "" {
		t.Errorf("the sign-in request has no PKCE challenge or no nonce: %v", asked)
	}
	b.move(one, two)
	b.get(two, callback+asked.Get("state")).wantRedirect("/e/evening/queue")
	p := b.join(two)
	other := newBrowser(t)
	provider.signIn(other, two).want(303)
	if q := other.join(two); q.Number != p.Number {
		t.Errorf("the same account has the queue numbers %d and %d", p.Number, q.Number)
	}
	provider.subject = "bob"
	bob := newBrowser(t)
	provider.signIn(bob, two).want(303)
	if q := bob.join(two); q.Number == p.Number {
		t.Error("another account has the same queue entry")
	}
}

// A visitor who has lost their cookies gets their queue entry back through the emailed link, even at another frontend
// and after the draw. A visitor who has already been admitted to the shop needs no link, and only has to sign in again.
func TestAccountReturnsWithoutCookies(t *testing.T) {
	provider := newIssuer(t)
	g := newTestCluster(t, signInSpec(eventspec.ByAccount))
	box := &mailbox{}
	one := g.serve(provider.configure, withEmail(box))
	two := g.serve(provider.configure, withEmail(box))
	signedIn := func(subject, mail string, s *testFrontend) *browser {
		b := newBrowser(t)
		provider.subject = subject
		provider.mail = mail
		provider.signIn(b, s).want(303)
		return b
	}
	// Mallory claims an email address that the sign-in provider has not verified. No email may be sent to it.
	signedIn("mallory", "victim@example.org", one).join(one)
	provider.checked = true
	ann := signedIn("ann", "ann@example.org", one)
	p := ann.join(one)
	until(t, "the link is emailed", func() bool { return len(box.all()) == 1 })
	two.draw()
	// Carol's browser sends an email-address cookie that was issued to another account. The frontend must ignore it.
	carol := signedIn("carol", "carol@example.org", two)
	carol.setCookie(two, &http.Cookie{
		Name:  server.CookieEmail,
		Value: two.signIn.EncryptAddress(two.signIn.NewAccount(eventspec.ByAccount, "another"), email.MustParse("ann@example.org")),
	})
	carol.join(two)
	phone := newBrowser(t)
	phone.get(two, box.link(0)).want(303)
	if q := phone.poll(two); q.Number != p.Number {
		t.Errorf("opened on the phone: %+v, was %d", q, p.Number)
	}
	g.cluster.AdvanceQueue(g.event, 3)
	until(t, "ann is admitted", func() bool { return ann.poll(one).State == "admitted" })
	before := g.queue().Joined
	tablet := signedIn("ann", "ann@example.org", two)
	q := tablet.join(two)
	if q.State != "admitted" && q.Page != "admitted" || q.Number != p.Number || g.queue().Joined != before {
		t.Errorf("admitted, from another device: %+v, and %d new entries", q, g.queue().Joined-before)
	}
	tablet.hold(two, bestSeats(1))
	if q := signedIn("ann", "ann@example.org", one).join(one); q.Number != p.Number {
		t.Errorf("with a hold: %+v", q)
	}
	if n := len(box.all()); n != 1 {
		t.Errorf("%d emails", n)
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
		s.draw()
		g.cluster.AdvanceQueue(g.event, 3)
		until(t, "the last entry is admitted", func() bool {
			p := b.poll(s)
			return p.State == "admitted" && p.Number == 2
		})
		b.hold(s, bestSeats(1))
	}

	g := newTestCluster(t, signInSpec(eventspec.ByLink))
	s := g.serve(withEmail(&mailbox{}))
	b := newBrowser(t)
	b.signInByEmail(s, "ann@example.org")
	b.join(s)
	b.api(s, "DELETE", "/api/v1/events/evening/queue/entry", nil).want(204)
	g.draw()
	if p := b.join(s); p.Number != 1 { // an account that left before its turn rejoins at the back
		t.Errorf("%+v", p)
	}
	g.cluster.AdvanceQueue(g.event, 2)
	until(t, "the account is admitted", func() bool { return b.poll(s).State == "admitted" })
	b.api(s, "DELETE", "/api/v1/events/evening/queue/entry", nil).want(204)
	b.api(s, "POST", "/api/v1/events/evening/queue", map[string]any{}).wantError(409, "queue_entry_left")
}

func TestTamperedSignInIsRefused(t *testing.T) {
	provider := newIssuer(t)
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve(provider.configure)
	b := newBrowser(t)
	// The provider's redirect to the callback URL is refused if this browser never started a sign-in.
	b.get(s, callback+"x").want(403)
	provider.begin(b, s, "/signin/oidc")
	b.get(s, callback+"other").want(403)
	provider.nonce = "somebody else's"
	provider.signIn(newBrowser(t), s).want(403)
	provider.nonce = ""
	late := newBrowser(t)
	state := provider.begin(late, s, "/signin/oidc").Get("state")
	g.clock.advance(signin.SignInLife + time.Second)
	late.get(s, callback+state).want(403)
	newBrowser(t).get(s, "/signin/oidc?to=https://evil.test/").want(400)
}

// If the sign-in provider fails or the shop is misconfigured, the status is 503, not 403. Once the problem is fixed,
// the visitor can finish the sign-in by reloading the page.
func TestSignInSaysWhoseFaultItIs(t *testing.T) {
	provider := newIssuer(t)
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve(provider.configure, func(c *Config) { c.Logger = slog.New(slog.DiscardHandler) })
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
		state := "&state=" + provider.begin(b, s, "/signin/oidc").Get("state")
		if c.fault != nil {
			provider.fault.Store(&c.fault)
		}
		if a := b.get(s, "/signin/oidc/callback?"+c.query+state); a.status != c.status {
			t.Errorf("%s: status %d, want %d", name, a.status, c.status)
		}
		provider.fault.Store(nil)
		again := map[int]int{403: 403, 503: 303}[c.status]
		if a := b.get(s, "/signin/oidc/callback?code=c1"+state); a.status != again {
			t.Errorf("%s: loaded again: status %d, want %d", name, a.status, again)
		}
	}
}

// The first sign-in fails because the OIDC provider's signing keys cannot be fetched. A later one must succeed.
func TestSignInWithoutTheProvidersKeys(t *testing.T) {
	provider := newIssuer(t)
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve(provider.configure)
	handler := provider.Config.Handler
	provider.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/keys" {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		handler.ServeHTTP(w, r)
	})
	provider.signIn(newBrowser(t), s).want(503)
	provider.Config.Handler = handler
	provider.signIn(newBrowser(t), s).want(303)
}

// An assertion is a JWT with which an external shop signs a visitor in. It is accepted only if it is signed with that
// shop's key and algorithm, is for this event, and expires within minutes.
func TestShopAssertions(t *testing.T) {
	public, private, _ := ed25519.GenerateKey(rand.Reader)
	shared := []byte(strings.Repeat("k", 32))
	g := newTestCluster(t, signInSpec(eventspec.ByAssertion))
	s := g.serve(func(c *Config) {
		c.Shops = []signin.ShopConfig{
			{Issuer: "https://shop.test", Ed25519: public},
			{Issuer: "https://other.test", HMAC: shared},
		}
	})
	claims := func(change func(jwt.MapClaims)) jwt.MapClaims {
		c := jwt.MapClaims{
			"iss": "https://shop.test",
			"sub": "ann",
			"aud": "evening",
			"exp": g.clock.now().Add(time.Minute).Unix(),
		}
		change(c)
		return c
	}
	sign := func(m jwt.SigningMethod, key any, c jwt.MapClaims) string {
		text, err := jwt.NewWithClaims(m, c).SignedString(key)
		must(t, err)
		return text
	}
	same := func(jwt.MapClaims) {}
	path := "/api/v1/events/evening/queue"
	p := newBrowser(
		t).api(s, "POST", path, queuehttp.JoinQueueRequest{Assertion: sign(jwt.SigningMethodEdDSA, private, claims(same))}).
		entry()
	if q := newBrowser(
		t).api(s, "POST", path, queuehttp.JoinQueueRequest{Assertion: sign(jwt.SigningMethodEdDSA, private, claims(same))}).
		entry(); q.Number != p.Number {
		t.Errorf("one account has the queue numbers %d and %d", p.Number, q.Number)
	}
	newBrowser(
		t).api(s, "POST", path, queuehttp.JoinQueueRequest{Assertion: sign(jwt.SigningMethodHS256, shared, claims(func(c jwt.MapClaims) { c["iss"] = "https://other.test" }))}).
		want(200)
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
		if a := newBrowser(t).api(s, "POST", path,
			queuehttp.JoinQueueRequest{Assertion: bad}).want(401); a.code() != "assertion_invalid" {
			t.Errorf("%s: %s", what, a.body)
		}
	}

	// A shop front on another site has no cookies.
	var joined struct{ Account string }
	newBrowser(t).api(s, "POST", path,
		queuehttp.JoinQueueRequest{Assertion: sign(jwt.SigningMethodEdDSA, private, claims(same))}).into(&joined)
	if q := newBrowser(t).api(s, "POST", path, queuehttp.JoinQueueRequest{}, "Authorization", "Account "+joined.Account).
		entry(); q.Number != p.Number {
		t.Errorf("with the account in the header: number %d, had %d", q.Number, p.Number)
	}
	newBrowser(t).api(s, "POST", path, queuehttp.JoinQueueRequest{}, "Authorization", "Account x"+joined.Account).want(401)

	b := newBrowser(t)
	link := "/signin/assertion?" + url.Values{
		"event":     {"evening"},
		"to":        {"/e/evening/queue"},
		"assertion": {sign(jwt.SigningMethodEdDSA, private, claims(same))},
	}.Encode()
	b.get(s, link, "Referer", "https://shop.test/cart").want(303)
	if q := b.join(s); q.Number != p.Number {
		t.Errorf("with a link from the shop: number %d, had %d", q.Number, p.Number)
	}
}

func TestSettingsAreReadStrictly(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		must(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	secret := write("hmac", strings.Repeat("k", 40))
	read := func(c *Config, path string) error {
		var s Settings
		if err := yamlfile.Read(path, 1<<20, &s); err != nil {
			return err
		}
		return c.ApplySettings(&s)
	}
	var c Config
	err := read(&c, write("good", `
oidc: {issuer: https://accounts.example.org, client_id: tickets, client_secret_file: `+secret+`}
shops: [{issuer: https://shop.example.org, hmac_file: `+secret+`}]
captcha: {verify_url: https://c.example.org, secret_file: `+secret+`, site_key: k, class: h-captcha}
theme: {name: Town Hall, colour: "#2f4bc0"}
limits: {connections: 7, frontends: 2}
`))
	if err != nil || c.OIDC.ClientSecret == "" || len(c.Shops) != 1 || c.Captcha.CSSClass != "h-captcha" ||
		c.Theme.Colour != "#2f4bc0" || c.Limits.ConnsMax != 7 || c.Limits.Frontends != 2 {
		t.Errorf("%+v, %v", c, err)
	}
	for what, text := range map[string]string{"a misspelt field": "limit: {}", "one shop instead of a list": "shops: {issuer: https://shop.example.org}",
		"a colour that is none": `theme: {colour: "#00000"}`,
		"a shop without a key":  "shops: [{issuer: https://shop.example.org}]", "a secret that is not there": "captcha: {verify_url: https://c.example.org, secret_file: /nowhere}"} {
		if err := read(new(Config), write("bad", text)); err == nil {
			t.Errorf("%s is accepted", what)
		}
	}
}

func TestStaffSignInAtTheProvider(t *testing.T) {
	provider := newIssuer(t)
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve(func(c *Config) {
		c.PublicURL = "http://shop.test"
		c.OIDC = &signin.OIDCConfig{Issuer: provider.URL, ClientID: "tickets"}
	})
	must(t,
		conn.Of(g.client).SubmitToDirectory(t.Context(), &command.PutUser{User: holdfast.User{Organization: "acme", Email: "ann@example.org", Role: holdfast.RoleOwner}}))
	for _, c := range []struct {
		mail           string
		verified       bool
		callback, page int
	}{{"Ann@example.org", true, 303, 200}, {"ann@example.org", false, 403, 401}, {"eve@example.org", true, 403, 401}} {
		b := newBrowser(t)
		asked := provider.begin(b, s, "/signin/oidc?to=/dashboard/")
		if scope := asked.Get("scope"); scope != "openid email" {
			t.Errorf("the scope is %q", scope)
		}
		provider.mail = c.mail
		provider.checked = c.verified
		b.get(s, callback+asked.Get("state")).want(c.callback)
		b.get(s, "/dashboard/").want(c.page)
	}
}

func TestSignInInSeveralTabs(t *testing.T) {
	provider := newIssuer(t)
	s := newTestCluster(t, hallSpec("evening")).serve(provider.configure)
	b := newBrowser(t)
	for range 20 { // abandoned sign-ins must not make the requests too large
		provider.begin(b, s, "/signin/oidc?to=/"+strings.Repeat("x", 2000))
	}
	first := provider.begin(b, s, "/signin/oidc?to=/first")
	second := provider.begin(b, s, "/signin/oidc?to=/second")
	b.get(s, callback+"other").want(403)
	provider.codes["c1"] = first
	b.get(s, callback+first.Get("state")).wantRedirect("/first")
	provider.codes["c1"] = second
	b.get(s, callback+second.Get("state")).wantRedirect("/second")
	b.get(s, callback+second.Get("state")).want(403)
}
