package signin

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/idtoken"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file signs visitors in with OpenID Connect.

var (
	errSignInUnavailable = &apierror.Error{
		Status:     http.StatusServiceUnavailable,
		Code:       "sign_in_unavailable",
		RetryAfter: 2 * time.Second,
		Message:    "the sign-in provider does not answer; nothing was changed: try again",
	}
	errSignIn = apierror.New(http.StatusForbidden, "sign_in_failed",
		"the sign-in failed, or was begun in another browser or too long ago; begin it again")
)

// Each sign-in in progress has a cookie of its own, so that a browser can begin several in different tabs. Its name is
// cookieSignIn followed by the OAuth state. It expires after SignInLife.
const (
	cookieSignIn = "hf_signin_"
	// signInCookieBytesMax limits the size of a browser's earlier sign-in cookies, so that its requests stay small.
	signInCookieBytesMax = 3 << 10
	SignInLife           = 10 * time.Minute
	// signInTimeout limits one request to the OIDC provider.
	signInTimeout = 5 * time.Second
)

// beginOIDC redirects the browser to the OIDC provider. It stores the state, nonce and PKCE verifier in a MAC-protected
// cookie, because a different frontend may receive the callback.
func (s *Service) beginOIDC(r *server.Request) error {
	var p *oidcProvider
	err := s.Calls.Do(r.Context(), func(ctx context.Context) (err error) {
		p, err = s.discoverOIDC(ctx)
		return err
	})
	if err != nil {
		return err
	}
	to, err := r.RedirectTarget(r.FormValue("to"))
	if err != nil {
		return err
	}
	state := rand.Text()
	nonce := rand.Text()
	verifier := oauth2.GenerateVerifier()
	body := strings.Join([]string{state, nonce, verifier, fmt.Sprint(s.cfg.Now().Add(SignInLife).Unix()), to}, "\n")
	size := 0
	for _, c := range slices.Backward(r.Cookies()) { // browsers send the oldest cookie first
		if strings.HasPrefix(c.Name, cookieSignIn) {
			size += len(c.Name) + len(c.Value)
			if size > signInCookieBytesMax {
				r.DropCookie(c.Name)
			}
		}
	}
	r.SetCookie(cookieSignIn+state, s.cfg.Secret.SignCookie(hashdomain.SignInCookie, []byte(body)), SignInLife)
	oauth := p.oauth
	if s.isStaffSignIn(to) {
		oauth.Scopes = []string{oidc.ScopeOpenID, "email"}
	}
	return r.SeeOther(oauth.AuthCodeURL(state, oidc.Nonce(nonce), oauth2.S256ChallengeOption(verifier)))
}

// oidcCallback handles the redirect back from the OIDC provider.
func (s *Service) oidcCallback(r *server.Request) error {
	var a server.Account
	var address email.Address
	var to string
	err := s.Calls.Do(r.Context(), func(ctx context.Context) (err error) {
		a, address, to, err = s.finishOIDC(ctx, r)
		return err
	})
	// Delete the sign-in cookie unless the OIDC provider is down. In that case the visitor needs it to retry by
	// reloading the page.
	if name := cookieSignIn + r.FormValue("state"); r.CookieValue(name) != "" && !errors.Is(err, errSignInUnavailable) {
		r.DropCookie(name)
	}
	if err != nil {
		return err
	}
	if s.isStaffSignIn(to) {
		s.staff.SignIn(r.Writer, r.Request, address)
		return nil
	}
	if !address.IsZero() {
		r.SetCookie(server.CookieEmail, s.EncryptAddress(a, address), server.AccountLife)
	}
	r.SetAccount(a)
	return r.SeeOther(to)
}

// finishOIDC completes a sign-in. It returns the account, its email address if the provider has verified one, and the
// URL to redirect the visitor to.
func (s *Service) finishOIDC(ctx context.Context, r *server.Request) (
	a server.Account, address email.Address, to string, err error,
) {
	// The cookie holds the OAuth state, the nonce, the PKCE verifier, the expiry time and the return URL.
	cookie := s.cfg.Secret.OpenCookie(hashdomain.SignInCookie, r.CookieValue(cookieSignIn+r.FormValue("state")))
	parts := strings.SplitN(string(cookie), "\n", 5)
	var until int64
	if len(parts) == 5 {
		_, _ = fmt.Sscan(parts[3], &until)
	}
	if len(parts) != 5 || s.cfg.Now().Unix() > until ||
		subtle.ConstantTimeCompare([]byte(r.FormValue("state")), []byte(parts[0])) != 1 {
		return a, address, "", errSignIn
	}
	if code := r.FormValue("error"); code != "" {
		return a, address, "", s.oidcRefusal(ctx, &oauth2.RetrieveError{ErrorCode: code})
	}
	p, err := s.discoverOIDC(ctx)
	if err != nil {
		return a, address, "", err
	}
	granted, err := p.oauth.Exchange(ctx, r.FormValue("code"), oauth2.VerifierOption(parts[2]))
	if err != nil {
		if failure := ExchangeFailure(err); failure != nil {
			s.cfg.Dependencies.ObservePart(tokenPart, failure)
		}
		return a, address, "", s.oidcRefusal(ctx, err)
	}
	idToken, _ := granted.Extra("id_token").(string)
	failures := p.failures.Load()
	id, err := p.verifier.Verify(ctx, idToken)
	s.cfg.Dependencies.ObservePart(tokenPart, err) // the token comes from the provider, so a visitor cannot forge it
	// If a request to the OIDC provider failed during Verify, report an outage rather than a bad token: the token may
	// be valid.
	if err != nil && p.failures.Load() != failures {
		return a, address, "", fmt.Errorf("%w: %w", errSignInUnavailable, err)
	}
	if err != nil || subtle.ConstantTimeCompare([]byte(id.Nonce), []byte(parts[1])) != 1 {
		return a, address, "", errSignIn
	}
	isStaff := s.isStaffSignIn(parts[4])
	if isStaff || slices.Contains(p.oauth.Scopes, "email") {
		address, err = p.verifier.Address(ctx, id, granted)
	}
	if err != nil && isStaff { // a buyer's account works without an address
		s.cfg.Log.WarnContext(ctx, "a sign-in of staff has no verified email address", "error", err)
		if !errors.Is(err, idtoken.ErrUnverified) {
			return a, address, "", fmt.Errorf("%w: %w", errSignInUnavailable, err)
		}
	}
	return s.NewAccount(eventspec.ByAccount, id.Issuer, id.Subject), address, parts[4], nil
}

// oidcRefusal converts an error from the sign-in provider into one for the visitor. It distinguishes a failed sign-in
// that can be retried, a provider outage, and a configuration error.
func (s *Service) oidcRefusal(ctx context.Context, err error) error {
	var answer *oauth2.RetrieveError
	switch {
	case !errors.As(err, &answer),
		answer.Response != nil && (answer.Response.StatusCode >= 500 || answer.Response.StatusCode == http.StatusTooManyRequests),
		answer.ErrorCode == "server_error",
		answer.ErrorCode == "temporarily_unavailable":
		return fmt.Errorf("%w: %w", errSignInUnavailable, err)
	case slices.Contains([]string{"invalid_client", "unauthorized_client", "unsupported_grant_type", "invalid_scope", "invalid_request"}, answer.ErrorCode):
		s.cfg.Log.ErrorContext(ctx, "the sign-in provider refuses this shop: check client_id, its secret and the redirect URL",
			"code", answer.ErrorCode)
		return fmt.Errorf("%w: %w", errSignInUnavailable, err)
	}
	return fmt.Errorf("%w: %w", errSignIn, err)
}
