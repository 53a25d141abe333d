package signin

import (
	"encoding/json"
	"net/url"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file keeps a customer signed in to My tickets. customercode.go has the email that begins the session.
//
// A session is apart from the account of an event's sign-in. An outside shop gets or vouches for such accounts, and must not see
// what its customer has bought from others.

// RememberedLife is how long a session lasts on a device that the customer wants to be remembered on. Any other lasts until the
// browser closes, and at most for server.AccountLife.
const RememberedLife = 180 * 24 * time.Hour

// A Scope says whose tickets a session opens. It is the sender that the email has named.
type Scope struct {
	Organization string `json:",omitempty"` // empty for the events that belong to none
	// IsWholeSite is set for a sign-in on the site's own page, which opens the page of each organization.
	IsWholeSite bool `json:",omitempty"`
}

// Covers reports whether the scope has an organization.
func (s Scope) Covers(organization string) bool {
	return s.IsWholeSite || s.Organization == organization
}

// A Customer is a visitor who has proved to read the emails to an address. The shop stores nothing of the session.
type Customer struct {
	Email        email.Address
	Name         string `json:",omitempty"` // fills in the checkout
	Scope        Scope
	IsRemembered bool  `json:",omitempty"`
	Until        int64 // Unix seconds
}

// CustomerSignInPath returns the path of the page on which a visitor signs in for an organization. It leads on to the path to.
func CustomerSignInPath(organization, to string) string {
	return "/find?" + url.Values{"organization": {organization}, "to": {to}}.Encode()
}

// ConfirmedAddress returns the address that the visitor has proved to own, as far as an organization may rely on it: that of
// their session, or else that of their account. Without one, send them to CustomerSignInPath.
//
// It is for rules of a sale. Only CustomerOf opens tickets.
func (s *Service) ConfirmedAddress(r *server.Request, organization string) (_ email.Address, ok bool) {
	if c, ok := s.CustomerOf(r, organization); ok {
		return c.Email, true
	}
	if own := r.Visitor.Account.Organization; own != "" && own != organization {
		return email.Address{}, false
	}
	return s.VerifiedAddress(r)
}

// Customer returns the visitor's session, from the header "Authorization: Customer" or from the cookie. The caller must check
// its scope.
func (s *Service) Customer(r *server.Request) (_ Customer, ok bool) {
	text := r.CookieValue(server.CookieCustomer)
	if scheme, credential, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Customer") {
		text = credential
	}
	var c Customer
	if !s.decrypt(server.CookieCustomer, text, &c) || s.cfg.Now().Unix() >= c.Until {
		return Customer{}, false
	}
	return c, true
}

// CustomerOf returns the visitor's session if it covers an organization.
func (s *Service) CustomerOf(r *server.Request, organization string) (_ Customer, ok bool) {
	if c, ok := s.Customer(r); ok && c.Scope.Covers(organization) {
		return c, true
	}
	return Customer{}, false
}

func (s *Service) newCustomer(address email.Address, scope Scope, remember bool) Customer {
	life := server.AccountLife
	if remember {
		life = RememberedLife
	}
	return Customer{Email: address, Scope: scope, IsRemembered: remember, Until: s.cfg.Now().Add(life).Unix()}
}

// SessionText returns a session in the form that follows "Authorization: Customer".
func (s *Service) SessionText(c Customer) string { return s.encrypt(server.CookieCustomer, c) }

// BeginSession signs a browser in. The address also counts for events that need a confirmed one, so that they send no second
// email. An account of another kind stays, because the visitor's queue entries belong to it.
func (s *Service) BeginSession(r *server.Request, c Customer) {
	r.DropCookie(cookieCustomerRequest)
	s.setSessionCookie(r, c)
	a := s.NewAccount(eventspec.ByLink, c.Email.String())
	had := r.Visitor.Account
	if had.Kind != eventspec.Anonymous && had.Kind != eventspec.ByLink {
		return
	}
	if had != a { // an account for the whole site stays one
		a.Organization = c.Scope.Organization
	}
	r.SetCookie(server.CookieEmail, s.EncryptAddress(a, c.Email), c.cookieLife(server.AccountLife))
	r.SetCookie(server.CookieAccount, r.AccountText(a), c.cookieLife(server.AccountLife))
}

// cookieLife returns life for a remembered customer. Otherwise it returns 0, which ends a cookie with the browser.
func (c *Customer) cookieLife(life time.Duration) time.Duration {
	if c.IsRemembered {
		return life
	}
	return 0
}

func (s *Service) setSessionCookie(r *server.Request, c Customer) {
	r.SetCookie(server.CookieCustomer, s.SessionText(c), c.cookieLife(time.Unix(c.Until, 0).Sub(s.cfg.Now())))
}

// RememberName keeps the name for the next checkout, if the browser is signed in with this address.
func (s *Service) RememberName(r *server.Request, address email.Address, name string) {
	if c, ok := s.Customer(r); ok && c.Email == address && c.Name != name && r.CookieValue(server.CookieCustomer) != "" {
		c.Name = name
		s.setSessionCookie(r, c)
	}
}

// SignOut makes the browser forget its session, its account, and what was typed at a checkout.
func (s *Service) SignOut(r *server.Request) {
	for _, name := range []string{server.CookieCustomer, server.CookieAccount, server.CookieEmail, server.CookieCheckout} {
		r.DropCookie(name)
	}
}

// encrypt returns a value as text for a cookie or a link.
func (s *Service) encrypt(purpose string, value any) string {
	plain, _ := json.Marshal(value) // bytes, numbers and text cannot fail
	return s.cfg.Secret.Encrypt([]byte(purpose), plain)
}

// decrypt reverses encrypt. It returns false if the text is forged, or has another purpose.
func (s *Service) decrypt(purpose, text string, value any) bool {
	plain, ok := s.cfg.Secret.Decrypt([]byte(purpose), text)
	return ok && json.Unmarshal(plain, value) == nil
}
