package frontend

import (
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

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
			a := s.newAccount(eventspec.ByAssertion, shop.Issuer+"\x00"+claims.Subject)
			a.organization = shop.Organization
			return a, nil
		}
	}
	return account{}, errAssertion
}

// assertionLifeMax limits the lifetime of an assertion, the JWT in which an external shop vouches for a visitor. It is
// short because the JWT passes through the browser, and anyone who has it can sign in.
const assertionLifeMax = 10 * time.Minute

var errAssertion = &apierror.Error{
	Status:  http.StatusUnauthorized,
	Code:    "assertion_invalid",
	Field:   "assertion",
	Message: "the shop's assertion about your identity is not signed by a known shop, is for another event, or is too old; go back to the shop and try again",
}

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
			return s.confirmPage(
				r,
				page.ConfirmView{
					Title:  l.Text("Continue with this account?"),
					Button: l.Text("Continue"),
					Message: l.Text(
						"This link signs you in with an account of another shop. If someone sent it to you, the tickets that you buy here will be theirs.",
					),
				},
			)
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
		slices.ContainsFunc(
			s.cfg.Shops,
			func(shop ShopConfig) bool { return strings.TrimSuffix(shop.Issuer, "/") == origin },
		)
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
