package signin

import (
	"crypto/ed25519"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// ShopConfig describes an external web shop that embeds this site. The shop signs its customers in here by giving them
// an assertion, which is a signed JWT. Set either Ed25519 or HMAC.
type ShopConfig struct {
	Issuer  string            // must match the "iss" claim of the shop's assertions
	Ed25519 ed25519.PublicKey // verifies assertions signed with EdDSA
	HMAC    []byte            // verifies assertions signed with HS256; at least 32 bytes
	// Organization owns the shop, which signs in only for that one's events. Empty means the operator's shop, for all
	// events.
	Organization string
}

// CheckAssertion verifies a JWT with which an external shop vouches for a visitor's identity. The JWT needs the claims
// iss, sub, aud (the event's name, or "holdfast") and exp. The signature algorithm is determined by the shop's
// configured key, never by the token.
func (s *Service) CheckAssertion(text, event string) (server.Account, error) {
	for _, shop := range s.cfg.Shops {
		method := jwt.SigningMethodEdDSA.Alg()
		key := any(shop.Ed25519)
		if shop.HMAC != nil {
			method = jwt.SigningMethodHS256.Alg()
			key = shop.HMAC
		}
		var claims jwt.RegisteredClaims
		_, err := jwt.ParseWithClaims(text, &claims, func(*jwt.Token) (any, error) { return key, nil },
			jwt.WithValidMethods([]string{method}), jwt.WithIssuer(shop.Issuer), jwt.WithExpirationRequired(),
			jwt.WithTimeFunc(s.cfg.Now), jwt.WithLeeway(10*time.Second))
		if err != nil || claims.Subject == "" || claims.ExpiresAt.After(s.cfg.Now().Add(assertionLifeMax)) {
			continue
		}
		if slices.Contains(claims.Audience, "holdfast") || event != "" && slices.Contains(claims.Audience, event) {
			a := s.NewAccount(eventspec.ByAssertion, shop.Organization, shop.Issuer, claims.Subject)
			a.Organization = shop.Organization
			return a, nil
		}
	}
	return server.Account{}, errAssertion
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
func (s *Service) signInByAssertion(r *server.Request) error {
	assertion := r.FormValue("assertion")
	a, err := s.CheckAssertion(assertion, r.FormValue("event"))
	if err != nil {
		return err
	}
	to, err := r.RedirectTarget(r.FormValue("to"))
	if err != nil {
		return err
	}
	if r.Visitor.Account != a && !s.comesFromShop(r) {
		if r.Method == http.MethodGet {
			l := r.Language()
			return r.ConfirmPage(page.ConfirmView{
				Title:  l.Text("Continue with this account?"),
				Button: l.Text("Continue"),
				Message: l.Text(
					"This link signs you in with an account from another shop. If someone sent it to you, the tickets that you buy here will be theirs."),
			})
		}
		if err := r.CheckCSRF(); err != nil {
			return err
		}
	}
	r.SetAccount(a)
	return r.SeeOther(to)
}

// comesFromShop reports whether the visitor followed a link from the website of an external shop that the configuration
// lists.
func (s *Service) comesFromShop(r *server.Request) bool {
	u, err := url.Parse(r.Referer())
	if err != nil || u.Host == "" || r.Method != http.MethodGet {
		return false
	}
	origin := u.Scheme + "://" + u.Host
	return slices.Contains(s.cfg.Origins, origin) || slices.Contains(s.cfg.ReturnTo, origin) ||
		slices.ContainsFunc(s.cfg.Shops, func(shop ShopConfig) bool {
			return strings.TrimSuffix(shop.Issuer, "/") == origin
		})
}
