package main_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/office/officehttp"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

func init() {
	onSite["staff's order link"] = staffsOrderLink
	onSite["staff's sign-in code"] = staffsSignInCode
	onSite["staff's sign-in link"] = staffsSignInLink
	onSite["staff's session"] = staffsSession
	onSite["invitation link"] = invitationLink
	onSite["API key"] = apiKey
	onSite["read-only link"] = readOnlyLink
	onSite["setup link"] = setupLink
	onSite["webhook's secret"] = webhookSecret
	inVirtualTime["user token"] = userToken
}

// A colleague is a person who works for an organization.
type colleague struct {
	*site
	holdfast.User
}

func (s *site) addUser(organization string, role holdfast.UserRole) colleague {
	c := colleague{s, holdfast.User{Organization: organization, Email: s.newAddress()}}
	c.setRole(role)
	return c
}

func (c colleague) setRole(role holdfast.UserRole) {
	do(c.site, c.operator(c.Organization), organizer.PutUser, organizer.UserRequest{Email: c.Email, Role: role})
}

func (c colleague) remove() {
	do(c.site, c.operator(c.Organization), organizer.RemoveUser, organizer.UserRef{Email: c.Email})
}

// link returns the token of a sign-in link.
func (c colleague) link() string {
	address, err := officehttp.DashboardLink(c.secrets, nil, "", c.Email, staff.LinkLife)
	must(c, err)
	return strings.TrimPrefix(address, "/dashboard/signin/")
}

func (c colleague) signIn() *browser {
	b := c.newBrowser()
	b.get("/dashboard/signin/" + c.link())
	return b
}

func (b *browser) signOut() { b.press("/dashboard/", "/dashboard/signout") }

func (b *browser) session() string { return b.cookies[dashboard.SessionCookie] }

func (c colleague) caller() organizer.Caller { return c.as(c.signIn().session()) }

func (s *site) newKey(maker organizer.Caller, role holdfast.UserRole) string {
	return do(s, maker, organizer.CreateAPIKey, organizer.APIKeyRequest{Name: s.unique("key"), Role: role}).Key
}

// opensAPI reports whether a session or a key may get a path of the organizers' API.
func (s *site) opensAPI(token, path string) bool {
	b := s.newBrowser()
	b.authorization = "Bearer " + token
	return b.get(organizer.Path + path).ok()
}

func (s *site) opensDashboard(token string) bool {
	return s.with(dashboard.SessionCookie, token).get("/dashboard/events/gala/door").ok()
}

// beyondRole returns what a viewer of acme may not do.
func (s *site) beyondRole(token string) map[string]func() bool {
	return map[string]func() bool{
		"more than the role":   func() bool { return s.opensAPI(token, "/users") },
		"another organization": func() bool { return s.opensAPI(token, "/events/rivals") },
	}
}

func staffsOrderLink(s *site) credential {
	p := s.buy()
	support := s.addUser("acme", holdfast.RoleSupport).caller()
	token := s.tokenOf(do(s, support, organizer.GetOrder, organizer.OrderRef{Event: "gala", Order: p.id.String()}).URL)
	c := credential{
		secret:       token,
		works:        func(secret string) bool { return s.newBrowser().get(p.link(secret).page("")).ok() },
		never:        p.onlyShowing(token),
		endings:      map[string]func(){"a new address from staff": p.changeAddress, "a new secret": s.replaceSecret},
		alsoOpenedBy: []string{"order link", "link on My tickets"},
	}
	c.never["a lasting link"] = func() bool { return p.leaksLink(token) }
	c.never["ticket codes"] = func() bool {
		b := s.newBrowser()
		l := p.link(token)
		hasCode := func(page response) bool { return strings.Contains(page.body, ticketCodeOf(p)) }
		if !hasCode(b.get(p.link(p.token).page(""))) {
			s.Error("the buyer's page has no code either")
		}
		return hasCode(b.get(l.page(""))) || s.getsTickets(l) || b.get(l.page("/tickets.pdf")).ok()
	}
	return c
}

func staffsSignInCode(s *site) credential {
	c := s.addUser("acme", holdfast.RoleViewer)
	begin := func() (state, code string) {
		page := s.newBrowser().submit("/dashboard/signin", "email", c.Email)
		return s.find(page.body, `name="state" value="([^"]+)"`), s.emailedCode(c.Email)
	}
	signsIn := func(state, code string) bool {
		b := s.newBrowser()
		b.submit("/dashboard/signin/code", "state", state, "code", code)
		return b.session() != ""
	}
	state, code := begin()
	signOut := func() {
		b := s.newBrowser()
		b.submit("/dashboard/signin/code", "state", state, "code", code)
		b.signOut()
	}
	return credential{
		secret: code,
		works:  func(secret string) bool { return signsIn(state, secret) },
		never: map[string]func() bool{"another sign-in": func() bool {
			other, _ := begin()
			return signsIn(other, code)
		}},
		endings: map[string]func(){"signing out": signOut, "removal": c.remove, "a new secret": s.replaceSecret},
	}
}

func (s *site) signsIn(link string) bool {
	b := s.newBrowser()
	b.get("/dashboard/signin/" + url.PathEscape(link))
	return b.session() != ""
}

func staffsSignInLink(s *site) credential {
	c := s.addUser("acme", holdfast.RoleViewer)
	link := c.link()
	signOut := func() {
		b := s.newBrowser()
		b.get("/dashboard/signin/" + link)
		other := s.newBrowser()
		other.get("/dashboard/signin/" + link)
		b.signOut()
		if s.opensDashboard(other.session()) {
			s.Error("another session of this link goes on")
		}
	}
	return credential{
		secret:  link,
		works:   s.signsIn,
		never:   map[string]func() bool{"the API": func() bool { return s.opensAPI(link, "/events/gala") }},
		endings: map[string]func(){"signing out": signOut, "removal": c.remove, "a new secret": s.replaceSecret},
	}
}

func staffsSession(s *site) credential {
	c := s.addUser("acme", holdfast.RoleViewer)
	b := c.signIn()
	session := b.session()
	return credential{
		secret: session,
		works:  func(secret string) bool { return s.opensDashboard(secret) || s.opensAPI(secret, "/events/gala") },
		never:  s.beyondRole(session),
		endings: map[string]func(){
			"signing out": func() {
				onPhone := c.signIn().session()
				b.signOut()
				s.start(nil) // the copy goes to another frontend
				if !s.opensDashboard(onPhone) {
					s.Error("the person's other session has ended too")
				}
			},
			"removal":      c.remove,
			"a new secret": s.replaceSecret,
		},
		alsoOpenedBy: []string{"API key"},
	}
}

func invitationLink(s *site) credential {
	inviter := s.addUser("acme", holdfast.RoleOwner)
	guest := s.addUser("rival", holdfast.RoleOwner)
	invite := func(by colleague, days int) string {
		do(s, by.caller(), organizer.Invite, organizer.InvitationRequest{Email: guest.Email, Role: holdfast.RoleViewer, Days: days})
		return strings.TrimPrefix(s.emailedLink(guest.Email), "/dashboard/invitations/")
	}
	contact := "office@acme.example.org" // where replies to the organization's emails go
	do(s, inviter.caller(), organizer.UpdateProfile, organizer.ProfileUpdate{Email: &contact})
	link := invite(inviter, 7)
	page := "/dashboard/invitations/" + link
	return credential{
		secret: link,
		works: func(secret string) bool {
			return s.newBrowser().get("/dashboard/invitations/" + url.PathEscape(secret)).ok()
		},
		never: map[string]func() bool{
			"signing in": func() bool {
				b := s.newBrowser()
				b.get(page)
				b.submit(page, "accept", "yes")
				return b.session() != "" || s.signsIn(link) || s.opensDashboard(link)
			},
			"another invitation": func() bool {
				third := s.addUser(s.unique("third"), holdfast.RoleOwner)
				invite(third, 7)
				s.newBrowser().submit(page, "accept", "yes", "organization", third.Organization)
				return len(do(s, third.caller(), organizer.ListInvitations, organizer.None{}).Items) == 0
			},
		},
		endings: map[string]func(){
			"acceptance": func() {
				s.newBrowser().submit(page, "accept", "yes")
				if !s.opensDashboard(guest.signIn().session()) {
					s.Error("the person has not joined")
				}
			},
			"declining":           func() { s.newBrowser().submit(page) },
			"withdrawal":          func() { do(s, inviter.caller(), organizer.RevokeInvitation, organizer.UserRef{Email: guest.Email}) },
			"a new invitation":    func() { invite(inviter, 8) },
			"its maker's removal": inviter.remove,
			"a new secret":        s.replaceSecret,
		},
	}
}

func apiKey(s *site) credential {
	maker := s.addUser("acme", holdfast.RoleOwner)
	key := s.newKey(maker.caller(), holdfast.RoleViewer)
	c := credential{
		secret: key,
		works:  func(secret string) bool { return s.opensAPI(secret, "/events/gala") },
		never:  s.beyondRole(key),
		endings: map[string]func(){
			"revocation": func() {
				do(s, maker.caller(), organizer.RevokeAPIKey, organizer.APIKeyRef{Name: strings.Split(key, "_")[2]})
			},
			"its maker's removal":  maker.remove,
			"its maker's demotion": func() { maker.setRole(holdfast.RoleBoxOffice) },
		},
		alsoOpenedBy: []string{"staff's session"},
	}
	c.never["the dashboard"] = func() bool { return s.opensDashboard(key) }
	return c
}

func readOnlyLink(s *site) credential {
	maker := s.addUser("acme", holdfast.RoleOwner)
	b := maker.signIn()
	const controls = "/dashboard/events/gala/controls"
	create := func(revenue string) (link, address string) {
		name := s.unique("sponsor")
		b.press(controls, "/dashboard/events/gala/links", "name", name, "revenue", revenue)
		users := do(s, s.operator("acme"), organizer.ListUsers, organizer.ListRequest{Limit: 200}).Items
		at := slices.IndexFunc(users, func(u holdfast.User) bool { return strings.HasPrefix(u.Email, name+".") })
		return s.find(b.get(controls).body, `(?s)`+name+`\b.*?/dashboard/shared/([^"]+)"`), users[at].Email
	}
	open := func(link string) response { return s.newBrowser().get("/dashboard/shared/" + url.PathEscape(link)) }
	link, address := create("")
	return credential{
		secret: link,
		works:  func(secret string) bool { return open(secret).ok() },
		never: map[string]func() bool{
			"the dashboard": func() bool { return s.opensDashboard(link) || s.signsIn(link) },
			"revenue that it was not made for": func() bool {
				wider, _ := create("yes")
				return strings.Contains(open(link).body, "€") || !strings.Contains(open(wider).body, "€")
			},
		},
		endings: map[string]func(){
			"revocation":          func() { b.press(controls, "/dashboard/events/gala/links/revoke", "address", address) },
			"its maker's removal": maker.remove,
			"a new secret":        s.replaceSecret,
		},
	}
}

func webhookSecret(s *site) credential {
	maker := s.addUser(s.unique("hooked"), holdfast.RoleOwner) // an organization has only a few webhooks
	event := s.load(s.unique("told"), func(e *eventspec.Spec) { e.Organization = maker.Organization })
	order := s.newBrowser().buyAt(event.Name).id
	type message struct {
		header http.Header
		body   []byte
	}
	received := make(chan message, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a part of it has no valid signature
		received <- message{r.Header, body}
	}))
	s.Cleanup(receiver.Close)
	create := func(path string) organizer.Webhook {
		hook := do(s, maker.caller(), organizer.CreateWebhook, organizer.WebhookSettings{URL: receiver.URL + path})
		paid := organization.Delivery{Message: "msg_1", Event: event.ID, Order: order, Topic: holdfast.NotificationPaid}
		must(s, conn.Of(s.client).SubmitToDirectory(s.Context(),
			&command.RecordDelivery{Organization: maker.Organization, Webhook: hook.ID, Delivery: paid}))
		return hook
	}
	operator := s.operator(maker.Organization)
	signs := func(hook organizer.Webhook, secret string) bool {
		_, err := organizer.Redeliver.Call(s.Context(), operator, organizer.DeliveryRef{Webhook: hook.ID, Delivery: "msg_1"})
		if err != nil {
			return false
		}
		m := <-received
		_, err = webhook.Verify(secret, m.header, m.body, time.Now())
		return err == nil
	}
	hook := create("/first")
	return credential{
		secret: hook.Secret,
		works:  func(secret string) bool { return signs(hook, secret) },
		never:  map[string]func() bool{"another webhook": func() bool { return signs(create("/second"), hook.Secret) }},
		endings: map[string]func(){
			"deleting the webhook": func() { do(s, operator, organizer.DeleteWebhook, organizer.WebhookRef{Webhook: hook.ID}) },
			"its maker's removal":  maker.remove,
			"its maker's demotion": func() { maker.setRole(holdfast.RoleBoxOffice) },
		},
	}
}

// setupLink has a site of its own, because the link needs one without users.
func setupLink(shared *site) credential {
	s := newEmptySite(shared.T)
	start := func() string {
		setup := staff.NewSetup(s.client, func(context.Context) (string, error) { return "", nil })
		s.start(func(c *frontend.Config) {
			c.Setup = setup
			c.Now = shared.now
		})
		return setup.Link()
	}
	link := start()
	return credential{
		secret: link,
		works:  func(secret string) bool { return s.newBrowser().get("/dashboard/setup/" + url.PathEscape(secret)).ok() },
		never: map[string]func() bool{
			"the dashboard": func() bool { return s.signsIn(link) || s.with(dashboard.SessionCookie, link).get("/dashboard/").ok() },
		},
		endings: map[string]func(){
			"its use": func() {
				s.newBrowser().submit("/dashboard/setup/"+link, "organization", "Acme", "email", s.newAddress())
			},
			"a restart": func() { start() },
		},
	}
}

func userToken(t *testing.T) credential {
	cluster := newSecured(t)
	own := cluster.event
	operator := conn.Of(cluster.as(cluster.operator))
	user := holdfast.User{Organization: "acme", Email: "anna@example.org", Role: holdfast.RoleViewer}
	must(t, operator.SubmitToDirectory(t.Context(), &command.PutUser{User: user}))
	paymentFrontend := load(t, cluster.issue(cluster.ca, identity.Payment, "f1", day))
	token, _, err := paymentFrontend.SignUser(user)
	must(t, err)
	as := func(token string) *client.Client {
		return cluster.Client(client.WithCredentials(paymentFrontend.ClientCredentials()),
			client.WithUserToken(func(context.Context) (string, error) { return token, nil }))
	}
	reads := func(token string, event holdfast.EventRef) bool {
		_, err := as(token).Event(t.Context(), event)
		return !errors.Is(err, holdfast.Denied) && !errors.Is(err, holdfast.NotFound)
	}
	return credential{
		secret: token,
		works:  func(secret string) bool { return reads(secret, own) },
		never: map[string]func() bool{
			"more than the role": func() bool {
				return !errors.Is(conn.Of(as(token)).Send(t.Context(), own, &command.SetSale{State: holdfast.SalePaused}), holdfast.Denied)
			},
			"another organization": func() bool { return reads(token, cluster.loadEvent("rival")) },
		},
		endings: map[string]func(){"removal": func() {
			user.Role = holdfast.NoRole
			must(t, operator.SubmitToDirectory(t.Context(), &command.PutUser{User: user}))
		}},
	}
}
