package frontend

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/golang-jwt/jwt/v5"
	"golang.org/x/oauth2"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/frontend/apierror"
	"github.com/holdfast-db/holdfast/internal/frontend/dashboard"
	"github.com/holdfast-db/holdfast/internal/frontend/mac"
	"github.com/holdfast-db/holdfast/internal/frontend/page"
	"github.com/holdfast-db/holdfast/internal/frontend/staff"
)

// discoverOIDC runs OIDC discovery on first use, so that a frontend can start while the provider is down.
func (s *Server) discoverOIDC(ctx context.Context) (*oidcProvider, error) {
	c := s.cfg.OIDC
	if c == nil {
		return nil, apierror.NotFound("way to sign in")
	}
	if cached := s.oidc.Load(); cached != nil {
		return cached, nil
	}
	select {
	case s.discoveryLock <- struct{}{}:
		defer func() { <-s.discoveryLock }()
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %w", errSignInUnavailable, ctx.Err())
	}
	if cached := s.oidc.Load(); cached != nil {
		return cached, nil
	}
	scopes := []string{oidc.ScopeOpenID}
	if s.cfg.Mail != nil {
		scopes = append(scopes, "email") // request the mail address, to send visitors a link to their queue entry
	}
	failures := &failureCounter{}
	// Use the server's context, not the request's: the OIDC library keeps it to refresh the provider's keys later.
	p, err := oidc.NewProvider(oidc.ClientContext(s.ctx, &http.Client{Timeout: signInTimeout, Transport: failures}), c.Issuer)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errSignInUnavailable, err)
	}
	provider := &oidcProvider{failures: failures, verifier: p.Verifier(&oidc.Config{ClientID: c.ClientID}), oauth: oauth2.Config{ClientID: c.ClientID, ClientSecret: c.ClientSecret,
		Endpoint: p.Endpoint(), RedirectURL: s.cfg.PublicURL + "/signin/oidc/callback", Scopes: scopes}}
	s.oidc.Store(provider)
	return provider, nil
}

var (
	errSignInUnavailable = &apierror.Error{Status: http.StatusServiceUnavailable, Code: "sign_in_unavailable", RetryAfter: 2 * time.Second, Message: "the sign-in provider does not answer; nothing was changed: try again"}
	errMailUnavailable   = &apierror.Error{Status: http.StatusServiceUnavailable, Code: "mail_unavailable", Field: "mail", RetryAfter: 5 * time.Second, Message: "the mail could not be sent; try again"}
	errSignIn            = apierror.New(http.StatusForbidden, "sign_in_failed", "the sign-in failed, or was begun in another browser or too long ago; begin it again")
)

// cookieSignIn names the cookie that holds the state of a sign-in in progress. It expires after signInLife.
const (
	cookieSignIn = "hf_signin"
	signInLife   = 10 * time.Minute
	// signInTimeout limits one request to the OIDC provider.
	signInTimeout = 5 * time.Second
)

// beginOIDC redirects the browser to the OIDC provider. It stores the state, nonce and PKCE verifier in a MAC-protected
// cookie, because a different frontend may receive the callback.
func (s *Server) beginOIDC(r *request) error {
	var p *oidcProvider
	err := s.external.signIn.Do(r.Context(), func(ctx context.Context) (err error) {
		p, err = s.discoverOIDC(ctx)
		return err
	})
	if err != nil {
		return err
	}
	to, err := s.redirectTarget(r.FormValue("to"))
	if err != nil {
		return err
	}
	state, nonce, verifier := rand.Text(), rand.Text(), oauth2.GenerateVerifier()
	body := strings.Join([]string{state, nonce, verifier, fmt.Sprint(s.now().Add(signInLife).Unix()), to}, "\n")
	s.setCookie(r.w, cookieSignIn, s.signCookie("sign in", []byte(body)), signInLife)
	oauth := p.oauth
	if s.isStaffSignIn(to) {
		oauth.Scopes = []string{oidc.ScopeOpenID, "email"}
	}
	return r.seeOther(oauth.AuthCodeURL(state, oidc.Nonce(nonce), oauth2.S256ChallengeOption(verifier)))
}

// oidcCallback handles the redirect back from the OIDC provider.
func (s *Server) oidcCallback(r *request) error {
	var a account
	var address, to string
	err := s.external.signIn.Do(r.Context(), func(ctx context.Context) (err error) {
		a, address, to, err = s.finishOIDC(ctx, r)
		return err
	})
	// Delete the sign-in cookie unless the OIDC provider is down. In that case the visitor needs it to retry by
	// reloading the page.
	if !errors.Is(err, errSignInUnavailable) {
		s.dropCookie(r.w, cookieSignIn)
	}
	if err != nil {
		return err
	}
	if s.isStaffSignIn(to) {
		s.dashboard.SignIn(r.w, r.Request, address)
		return nil
	}
	if address != "" {
		s.setCookie(r.w, cookieMail, s.encryptAddress(a, address), accountLife)
	}
	s.setAccount(r.w, a)
	return r.seeOther(to)
}

// finishOIDC completes a sign-in. It returns the account, its mail address if the provider has verified one, and the
// URL to redirect the visitor to.
func (s *Server) finishOIDC(ctx context.Context, r *request) (a account, address, to string, err error) {
	// The cookie holds the OAuth state, the nonce, the PKCE verifier, the expiry time and the return URL.
	parts := strings.SplitN(string(s.openCookie("sign in", r.cookie(cookieSignIn))), "\n", 5)
	var until int64
	if len(parts) == 5 {
		_, _ = fmt.Sscan(parts[3], &until)
	}
	if len(parts) != 5 || s.now().Unix() > until || subtle.ConstantTimeCompare([]byte(r.FormValue("state")), []byte(parts[0])) != 1 {
		return a, "", "", errSignIn
	}
	if code := r.FormValue("error"); code != "" {
		return a, "", "", s.oidcRefusal(&oauth2.RetrieveError{ErrorCode: code})
	}
	p, err := s.discoverOIDC(ctx)
	if err != nil {
		return a, "", "", err
	}
	granted, err := p.oauth.Exchange(ctx, r.FormValue("code"), oauth2.VerifierOption(parts[2]))
	if err != nil {
		return a, "", "", s.oidcRefusal(err)
	}
	idToken, _ := granted.Extra("id_token").(string)
	failures := p.failures.Load()
	id, err := p.verifier.Verify(ctx, idToken)
	// If a request to the OIDC provider failed during Verify, report an outage rather than a bad token: the token may
	// be valid.
	if err != nil && p.failures.Load() != failures {
		return a, "", "", fmt.Errorf("%w: %w", errSignInUnavailable, err)
	}
	if err != nil || subtle.ConstantTimeCompare([]byte(id.Nonce), []byte(parts[1])) != 1 {
		return a, "", "", errSignIn
	}
	var claims struct {
		Mail     string `json:"email"`
		Verified bool   `json:"email_verified"`
	}
	if err := id.Claims(&claims); err == nil && claims.Verified && len(claims.Mail) <= mailAddressMax {
		address = claims.Mail
	}
	return s.newAccount(eventspec.ByAccount, id.Issuer+"\x00"+id.Subject), address, parts[4], nil
}

// oidcRefusal converts an error from the sign-in provider into one for the visitor. It distinguishes a failed sign-in
// that can be retried, a provider outage, and a configuration error.
func (s *Server) oidcRefusal(err error) error {
	var answer *oauth2.RetrieveError
	switch {
	case !errors.As(err, &answer), answer.Response != nil && (answer.Response.StatusCode >= 500 || answer.Response.StatusCode == http.StatusTooManyRequests),
		answer.ErrorCode == "server_error", answer.ErrorCode == "temporarily_unavailable":
		return fmt.Errorf("%w: %w", errSignInUnavailable, err)
	case slices.Contains([]string{"invalid_client", "unauthorized_client", "unsupported_grant_type", "invalid_scope", "invalid_request"}, answer.ErrorCode):
		s.log.Error("the sign-in provider refuses this shop: check client_id, its secret and the redirect address", "code", answer.ErrorCode)
		return fmt.Errorf("%w: %w", errSignInUnavailable, err)
	}
	return fmt.Errorf("%w: %w", errSignIn, err)
}

// checkAssertion verifies a JWT with which an external shop vouches for a visitor's identity. The JWT needs the claims
// iss, sub, aud (the event's name, or "holdfast") and exp. The signature algorithm is determined by the shop's
// configured key, never by the token.
func (s *Server) checkAssertion(text, event string) (account, error) {
	for _, shop := range s.cfg.Shops {
		method, key := jwt.SigningMethodEdDSA.Alg(), any(shop.Ed25519)
		if shop.HMAC != nil {
			method, key = jwt.SigningMethodHS256.Alg(), shop.HMAC
		}
		var claims jwt.RegisteredClaims
		_, err := jwt.ParseWithClaims(text, &claims, func(*jwt.Token) (any, error) { return key, nil },
			jwt.WithValidMethods([]string{method}), jwt.WithIssuer(shop.Issuer), jwt.WithExpirationRequired(),
			jwt.WithTimeFunc(s.now), jwt.WithLeeway(10*time.Second))
		if err != nil || claims.Subject == "" || claims.ExpiresAt.After(s.now().Add(assertionLifeMax)) {
			continue
		}
		if slices.Contains(claims.Audience, "holdfast") || event != "" && slices.Contains(claims.Audience, event) {
			return s.newAccount(eventspec.ByAssertion, shop.Issuer+"\x00"+claims.Subject), nil
		}
	}
	return account{}, errAssertion
}

// assertionLifeMax limits the lifetime of an assertion, the JWT in which an external shop vouches for a visitor. It is
// short because the JWT passes through the browser, and anyone who has it can sign in.
const assertionLifeMax = 10 * time.Minute

var errAssertion = &apierror.Error{Status: http.StatusUnauthorized, Code: "assertion_invalid", Field: "assertion",
	Message: "the shop's assertion about your identity is not signed by a known shop, is for another event, or is too old; go back to the shop and try again"}

// signInByAssertion signs in a visitor who follows a link with an assertion: a JWT in which an external shop vouches
// for the visitor's identity. Unless the browser comes directly from that shop's site, the visitor must first confirm
// the account. Otherwise an attacker could send their own link to a victim, who would then buy tickets for the
// attacker.
func (s *Server) signInByAssertion(r *request) error {
	assertion := r.FormValue("assertion")
	a, err := s.checkAssertion(assertion, r.FormValue("event"))
	if err != nil {
		return err
	}
	to, err := s.redirectTarget(r.FormValue("to"))
	if err != nil {
		return err
	}
	if r.visitor.account != a && !s.comesFromShop(r) {
		if r.Method == http.MethodGet {
			l := s.locale(r)
			return s.confirmPage(r, page.ConfirmView{Title: l.Text("Continue with this account?"), Button: l.Text("Continue"),
				Message: l.Text("This link signs you in with an account of another shop. If someone sent it to you, the tickets that you buy here will be theirs.")})
		}
		if err := s.checkCSRF(r); err != nil {
			return err
		}
	}
	s.setAccount(r.w, a)
	return r.seeOther(to)
}

// comesFromShop reports whether the visitor followed a link from the website of an external shop that the configuration
// lists.
func (s *Server) comesFromShop(r *request) bool {
	u, err := url.Parse(r.Referer())
	if err != nil || u.Host == "" || r.Method != http.MethodGet {
		return false
	}
	origin := u.Scheme + "://" + u.Host
	return slices.Contains(s.cfg.Origins, origin) || slices.Contains(s.cfg.ReturnTo, origin) ||
		slices.ContainsFunc(s.cfg.Shops, func(shop ShopConfig) bool { return strings.TrimSuffix(shop.Issuer, "/") == origin })
}

// confirmPage shows a page on which the visitor must confirm what a link does. Its button posts the link's parameters
// to the same path.
func (s *Server) confirmPage(r *request, v page.ConfirmView) error {
	p := s.pageRequest(r)
	v.Frame, v.Action = p.frame, r.URL.Path
	query := r.URL.Query()
	for _, name := range slices.Sorted(maps.Keys(query)) {
		v.Fields = append(v.Fields, page.Field{Name: name, Value: query.Get(name)})
	}
	return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.Confirm(w, v) })
}

// normalizeAddress normalizes a mail address for comparison.
func normalizeAddress(address string) string { return strings.ToLower(strings.TrimSpace(address)) }

const mailLinkLife = 30 * time.Minute

// signInLink returns a link that signs in the owner of an email address. The link works only in the browser whose
// cookie holds secret. It works only once, because signing in deletes that cookie.
func (s *Server) signInLink(address, to string, secret []byte) string {
	a := s.newAccount(eventspec.ByLink, normalizeAddress(address))
	b := append(binary.LittleEndian.AppendUint64(nil, uint64(s.now().Add(mailLinkLife).Unix())), a.hash[:]...)
	b = s.cfg.Secret.keys(forMailLinks, 0).Append(b, b, secret)
	return s.cfg.PublicURL + "/signin/link?" + url.Values{"t": {b64.EncodeToString(b)}, "m": {s.encryptAddress(a, address)}, "to": {to}}.Encode()
}

// linkSecret returns the secret to which the browser's sign-in links are bound, or nil if the browser has requested
// none.
func linkSecret(r *request) []byte {
	secret, ok := parseSecret(r.cookie(cookieLink))
	if !ok {
		return nil
	}
	return secret[:]
}

// mailSignInLink mails a sign-in link. The response is the same for every address, so it does not reveal who is a
// customer.
func (s *Server) mailSignInLink(r *request) error {
	if err := s.checkCSRF(r); err != nil {
		return err
	}
	if r.PostFormValue("t") != "" {
		// A form with a token is not a request for a link: it comes from the confirmation page that signInByLink shows.
		return s.signInByLink(r)
	}
	address, err := parseAddress(r.PostFormValue("mail"))
	if err != nil {
		return err
	}
	to, err := s.redirectTarget(r.FormValue("to"))
	if err != nil {
		return err
	}
	if s.cfg.Mail == nil {
		return apierror.NotFound("way to sign in: this shop sends no mail")
	}
	if err := s.limitMails(r.address, address); err != nil {
		return err
	}
	secret := linkSecret(r) // reuse the secret so that earlier links stay valid until one is used
	if secret == nil {
		secret = make([]byte, 32)
		_, _ = rand.Read(secret) // crypto/rand does not fail
	}
	l := s.locale(r)
	text := l.Text("Open this link in the browser in which you asked for it:") + "\n\n" + s.signInLink(address, to, secret) + "\n\n" +
		l.Text("It works once, within 30 minutes. If you did not ask for it, ignore it.") + "\n"
	if err := s.external.mailer.Do(r.Context(), func(ctx context.Context) error { return s.cfg.Mail.Send(ctx, address, l.Text("Your link"), text) }); err != nil {
		s.log.Warn("a mail could not be sent", "err", err)
		return errMailUnavailable
	}
	s.setCookie(r.w, cookieLink, b64.EncodeToString(secret), mailLinkLife)
	s.setNotice(r.w, page.NoticeInfo, s.locale(r).Text("We have sent you a link. Open it in this browser within 30 minutes."))
	return r.seeOther(to)
}

var errLink = apierror.New(http.StatusForbidden, "sign_in_failed",
	"this link works once, within 30 minutes, in the browser in which you asked for it; open it there, or ask for a new one here")

// readSignInLink reads the account from a mailed sign-in link. bound reports whether this browser requested the link.
// ok is false if the link is not valid in this browser.
func (s *Server) readSignInLink(r *request) (a account, bound, ok bool) {
	raw, err := b64.DecodeString(r.FormValue("t"))
	const body = 8 + 32
	if err != nil || len(raw) != body+mac.Size {
		return a, false, false
	}
	a.kind = eventspec.ByLink
	copy(a.hash[:], raw[8:])
	secret, keys := linkSecret(r), s.cfg.Secret.keys(forMailLinks, 0)
	bound = secret != nil && keys.Valid(raw[body:], raw[:body], secret)
	return a, bound, (bound || keys.Valid(raw[body:], raw[:body])) && s.now().Unix() <= int64(binary.LittleEndian.Uint64(raw))
}

// signInByLink signs in a visitor who opened a mailed link. Links mailed by older releases are not bound to a browser,
// so for those it first shows a confirmation page.
func (s *Server) signInByLink(r *request) error {
	to, err := s.redirectTarget(r.FormValue("to"))
	if err != nil {
		return err
	}
	a, bound, ok := s.readSignInLink(r)
	if !ok {
		// The link is not valid. Show no error if the visitor is already signed in to the link's account, which happens
		// when they click the link twice.
		if r.visitor.account != a || a.kind == eventspec.Anonymous {
			s.setErrorNotice(r, errLink)
		}
		return r.seeOther(to) // the target page has a form to request a new link
	}
	address, hasAddress := s.decryptAddress(a, r.FormValue("m"))
	if !bound && r.Method == http.MethodGet {
		l := s.locale(r)
		return s.confirmPage(r, page.ConfirmView{Title: l.Text("Is this your address?"), Button: l.Text("Yes, sign in"),
			Message: l.Text("This link signs you in as {address}. If it is not your address, the tickets that you buy will not be yours.", "address", address)})
	}
	if hasAddress {
		s.setCookie(r.w, cookieMail, r.FormValue("m"), accountLife)
	}
	s.dropCookie(r.w, cookieLink)
	s.creditOnce(s.unusedLinks, r.address, [16]byte(a.hash[:]))
	s.setAccount(r.w, a)
	return r.seeOther(to)
}

// isStaffSignIn reports whether a sign-in is for the staff dashboard, given the URL that the user returns to
// afterwards.
func (s *Server) isStaffSignIn(to string) bool { return s.dashboard != nil && to == dashboard.Path+"/" }

// The remaining handlers are for an organizer's staff.

// loginStep returns the handler for one step of the staff sign-in.
func loginStep[In, Out any](s *Server, step func(*staff.Service, context.Context, *In) (Out, error)) handler {
	return func(r *request) error {
		var in In
		err := s.staff.Available()
		if err == nil {
			err = r.readJSON(&in)
		}
		if q, ok := any(&in).(*staff.MailRequest); ok && err == nil {
			err = s.limitMails(r.address, q.Mail)
		}
		if err != nil {
			return err
		}
		out, err := step(s.staff, r.Context(), &in)
		if err != nil {
			return err
		}
		return r.json(http.StatusOK, out)
	}
}

// forwardToCluster proxies a signed-in staff member's gRPC call to the cluster.
func (s *Server) forwardToCluster(r *request) error {
	if err := s.staff.Available(); err != nil {
		return err
	}
	return s.staff.Forward(r.w, r.Request)
}

func (s *Server) serveDashboard(r *request) error {
	if s.dashboard == nil {
		return apierror.NotFound("page on an edge frontend: the dashboard is on the settlement frontends")
	}
	s.dashboard.ServeHTTP(r.w, r.Request)
	return nil
}
