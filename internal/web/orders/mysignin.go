package orders

import (
	"cmp"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// This file has the pages on which a customer signs in to My tickets, and out. Package signin has the email and the session.

const myTicketsPath = "/find"

// myTicketsPathIn returns the path of My tickets, with further parameters in pairs.
func myTicketsPathIn(scope signin.Scope, pairs ...string) string {
	values := url.Values{}
	if !scope.IsWholeSite {
		values.Set("organization", scope.Organization)
	}
	for pair := range slices.Chunk(pairs, 2) {
		values.Set(pair[0], pair[1])
	}
	return strings.TrimSuffix(myTicketsPath+"?"+values.Encode(), "?")
}

var errNoSignInWithoutEmail = apierror.NotFound("way to find orders: this shop sends no email")

// scopeOf returns the organization that a page's URL names, or the whole site.
func (s *Service) scopeOf(r *server.Request) (signin.Scope, error) {
	query := r.URL.Query()
	if !query.Has("organization") {
		return signin.Scope{IsWholeSite: true}, nil
	}
	return signin.Scope{Organization: query.Get("organization")}, s.checkOrganization(r, query.Get("organization"))
}

// checkOrganization refuses a name from a visitor unless that organization has published an event.
func (s *Service) checkOrganization(r *server.Request, name string) error {
	const draftsMax = 100
	if name == "" {
		return nil
	}
	if len(name) > holdfast.NameBytesMax || !utf8.ValidString(name) || !eventspec.ReachesOutside(name) {
		return apierror.NotFound("organization")
	}
	oldest, err := s.cfg.Client.EventPage(r.Context(), holdfast.EventFilter{Organization: name, Limit: draftsMax}, client.AllowStale())
	if !slices.ContainsFunc(oldest.Events, func(e holdfast.EventSummary) bool { return e.Published }) {
		return cmp.Or(err, apierror.NotFound("organization"))
	}
	return nil
}

func (s *Service) brandOf(r *server.Request, scope signin.Scope) *brand.Brand {
	if scope.IsWholeSite {
		return s.cfg.Brands.OfShop(r.Context())
	}
	return r.BrandOf(scope.Organization)
}

// findPage shows My tickets, or the form that signs in. With the parameter "to" it always shows the form, because the page
// that has sent the visitor may need another address.
func (s *Service) findPage(p *server.PageRequest) error {
	scope, err := s.scopeOf(p.Request)
	if err != nil {
		return err
	}
	c, isSignedIn := s.cfg.SignIn.Customer(p.Request)
	if scope.IsWholeSite && isSignedIn && !p.URL.Query().Has("to") {
		return s.myTicketsPage(p, c, c.Scope)
	}
	if isSignedIn && c.Scope.Covers(scope.Organization) && !p.URL.Query().Has("to") {
		return s.myTicketsPage(p, c, scope)
	}
	var v page.FindView
	if pending, _, ok := s.cfg.SignIn.PendingCustomerRequest(p.Request); ok && pending.Scope == scope {
		v = sentView(pending)
	}
	return s.writeFind(p, scope, v)
}

func sentView(q signin.CustomerRequest) page.FindView {
	return page.FindView{Email: q.Email.Unicode(), Remember: q.Remember, Sent: true, SentEarlier: q.SentEarlier}
}

func (s *Service) writeFind(p *server.PageRequest, scope signin.Scope, v page.FindView) error {
	v.Frame = p.Frame
	v.Theme = s.brandOf(p.Request, scope).Look(p.Locale)
	v.NoEmail = !s.canEmailTickets()
	v.Action = myTicketsPathIn(scope)
	if to := p.URL.Query().Get("to"); to != "" {
		v.Action = myTicketsPathIn(scope, "to", to)
		v.LeadsOn = true
	}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Find(w, v) })
}

// findForm handles both steps: it emails a code to the address, and then takes the code.
func (s *Service) findForm(p *server.PageRequest) error {
	if !s.canEmailTickets() {
		return errNoSignInWithoutEmail
	}
	scope, err := s.scopeOf(p.Request)
	if err != nil {
		return err
	}
	to, err := p.RedirectTarget(cmp.Or(p.URL.Query().Get("to"), myTicketsPathIn(scope)))
	if err != nil {
		return err
	}
	if p.PostFormValue("action") == "code" {
		return s.codeForm(p, scope, to)
	}
	typed := strings.TrimSpace(p.PostFormValue("email"))
	q := signin.CustomerRequest{Scope: scope, Remember: p.PostFormValue("remember") != "", To: to}
	if q.Email, err = email.Parse(typed); err != nil {
		wrong := map[string]string{"email": p.Locale.Text("Please enter an email address like name@example.org.")}
		return s.writeFind(p, scope, page.FindView{Email: typed, Remember: q.Remember, Errors: wrong})
	}
	if _, err := s.cfg.SignIn.SendCustomerCode(p.Request, &q, s.brandOf(p.Request, scope)); err != nil {
		return err
	}
	return s.writeFind(p, scope, sentView(q))
}

func (s *Service) codeForm(p *server.PageRequest, scope signin.Scope, to string) error {
	pending, sealed, isPending := s.cfg.SignIn.PendingCustomerRequest(p.Request)
	c, err := s.cfg.SignIn.CheckCustomerCode(p.Request, sealed, p.PostFormValue("code"))
	switch {
	case err == nil:
		return s.beginSession(p.Request, c, to)
	case !isPending:
		p.SetErrorNotice(err)
		return p.SeeOther(myTicketsPathIn(scope, "to", to))
	}
	v := sentView(pending)
	v.Errors = map[string]string{"code": server.ErrorText(p.Locale, err)}
	return s.writeFind(p, scope, v)
}

// linkPage opens the emailed link. Any browser but the one that has asked for it gets a form, which also keeps email scanners out.
func (s *Service) linkPage(p *server.PageRequest) error {
	q, isOwn, err := s.cfg.SignIn.OpenCustomerLink(p.Request, p.FormValue("t"))
	if err != nil {
		if _, isSignedIn := s.cfg.SignIn.Customer(p.Request); !isSignedIn {
			p.SetErrorNotice(err)
		}
		return p.SeeOther(myTicketsPath)
	}
	if p.Method == http.MethodPost {
		q.Remember = p.PostFormValue("remember") != ""
	} else if c, _ := s.cfg.SignIn.Customer(p.Request); c.Email == q.Email && c.Scope == q.Scope {
		return p.SeeOther(q.To)
	} else if !isOwn {
		return s.writeFind(p, q.Scope, page.FindView{Email: q.Email.Unicode(), Link: p.FormValue("t")})
	}
	return s.beginSession(p.Request, s.cfg.SignIn.Answer(q), q.To)
}

func (s *Service) beginSession(r *server.Request, c signin.Customer, to string) error {
	s.welcome(r, &c)
	s.cfg.SignIn.BeginSession(r, c)
	return r.SeeOther(to)
}

// welcome confirms the address at each organization that knows it, and gives the session the name of the customer's latest order.
// The sign-in does not fail without either.
func (s *Service) welcome(r *server.Request, c *signin.Customer) {
	events, err := s.eventsOf(r, c.Email, c.Scope)
	if err != nil {
		s.cfg.Log.WarnContext(r.Context(), "the orders of a customer who signs in could not be found", "err", err)
	}
	confirmed := map[string]bool{"": true}
	for _, e := range events {
		if !confirmed[e.Organization] {
			confirmed[e.Organization] = true
			// It logs a failure.
			_, _ = s.preferences(r.Context(), checkout.PreferencesRequest{Organization: e.Organization, Email: c.Email, Confirm: true})
		}
	}
	if len(events) == 0 || events[0].Offloaded {
		return
	}
	var latest holdfast.OrderID
	for order, err := range s.cfg.Client.OrdersOf(r.Context(), events[0].Ref(), s.cfg.Persons.EmailHash(events[0].Organization, c.Email)) {
		if err == nil {
			latest = order.ID
		}
	}
	if latest != (holdfast.OrderID{}) {
		c.Name = s.readPerson(r.Context(), events[0].Ref(), latest.Hold()).Name
	}
}

func (s *Service) signOutForm(p *server.PageRequest) error {
	s.cfg.SignIn.SignOut(p.Request)
	p.DropCookie(cookieVerified)
	p.SetNotice(page.NoticeSuccess, p.Locale.Text("You have signed out."))
	return p.SeeOther(myTicketsPath)
}
