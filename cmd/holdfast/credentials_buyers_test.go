package main_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

func init() {
	onSite["visitor's secret"] = visitorsSecret
	onSite["account cookie"] = accountCookie
	onSite["buyer's sign-in link"] = buyersSignInLink
	onSite["shop's assertion"] = shopsAssertion
	onSite["tab pass"] = tabPass
	onSite["queue token"] = queueToken
	onSite["access code"] = accessCode
	onSite["waitlist's confirmation link"] = waitlistConfirmation
	onSite["waitlist's offer link"] = waitlistOffer
	onSite["payment link"] = paymentLink
	onSite["subscribe link"] = subscribeLink
	onSite["unsubscribe link"] = unsubscribeLink
	onSite["mailing list's link"] = mailingListLink
	onSite["order link"] = orderLink
	onSite["link on My tickets"] = foundLink
	onSite["link to My tickets"] = myTicketsLink
	onSite["customer's session"] = customersSession
	onSite["confirmation code"] = confirmationCode
	onSite["friend's transfer link"] = friendsTransfer
	onSite["friend's ticket link"] = friendsTicket
	onSite["ticket code"] = ticketCode
	onSite["bounce token"] = bounceToken
}

// A purchase is an order of four tickets, with the browser in which it was bought.
type purchase struct {
	*browser
	event, address string
	id             holdfast.OrderID
	token          string // of the order's link
}

func (s *site) buy() *purchase {
	if s.only != nil {
		return s.only
	}
	return s.newBrowser().buyAt("gala")
}

func (b *browser) hold(event string, count int) string {
	b.Helper()
	return b.post("/events/"+event+"/holds", object{"general": object{"count": count}}).must()["id"].(string)
}

func (b *browser) buyAt(event string) *purchase { return b.pay(event, b.hold(event, 4)) }

func (b *browser) pay(event, hold string) *purchase {
	b.Helper()
	p := &purchase{browser: b, event: event, address: b.newAddress()}
	sold := b.post("/holds/"+hold+"/checkout", object{"email": p.address, "name": "Ann"}).must()
	var err error
	p.id, err = holdfast.ParseOrderID(sold["order"].(string))
	must(b, err)
	p.token = b.tokenOf(sold["url"].(string))
	return p
}

func (s *site) tokenOf(link string) string { return s.find(link, `[?&]t=([^&]+)`) }

// A link is what a request has of an order's or a friend's link.
type link struct{ id, token string }

func (p *purchase) link(token string) link { return link{p.id.String(), token} }

func (l link) api(below string) string {
	return "/orders/" + l.id + below + "?t=" + url.QueryEscape(l.token)
}

func (l link) page(below string) string { return "/o/" + strings.TrimPrefix(l.api(below), "/orders/") }

func (p *purchase) action() organizer.OrderAction {
	return organizer.OrderAction{Event: p.event, Order: p.id.String()}
}

func (p *purchase) read() holdfast.Order {
	order, err := p.client.GetOrder(p.Context(), holdfast.EventRef{ID: p.id.Event()}, p.id)
	must(p, err)
	return order
}

func (p *purchase) changeAddress() {
	do(p.site, p.operator(""), organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: p.action(), Email: p.newAddress()})
}

// getsTickets reports whether a stranger gets a valid ticket with a link.
func (s *site) getsTickets(l link) bool {
	return strings.Contains(s.newBrowser().get("/api/v1"+l.api("/tickets")).body, `"valid":true`)
}

// changes reports whether a change of an order has happened, by what its history says.
func (p *purchase) changes(attempts ...func()) bool {
	count := func() int {
		return len(do(p.site, p.operator(""), organizer.GetOrderHistory,
			organizer.OrderRef{Event: p.event, Order: p.id.String()}).Items)
	}
	before := count()
	for _, attempt := range attempts {
		attempt()
	}
	return count() != before
}

// canTransfer reports whether a browser with a link can transfer the ticket with this number, by the API or by the form.
func (p *purchase) canTransfer(b *browser, l link, number string) bool {
	return p.changes(
		func() { b.post(l.api("/tickets/"+number+"/transfer"), object{"email": p.newAddress()}) },
		func() { b.press("/find", l.page("/tickets/"+number), "action", "transfer", "email", p.newAddress()) })
}

// returns is like canTransfer, for the first ticket and for the whole order.
func (p *purchase) returns(b *browser, l link) bool {
	// The shard would refuse the whole order too, because the event is not postponed. That leads back to the order.
	return b.press("/find", l.page("/return")).location == l.page("") || p.changes(
		func() { b.post(l.api("/tickets/1/return"), nil) },
		func() { b.press("/find", l.page("/tickets/1"), "action", "return") })
}

func (p *purchase) readdresses(b *browser, l link) bool {
	return p.changes(func() { b.press("/find", l.page("/email"), "email", p.newAddress()) })
}

// onlyShowing returns what no link of an order allows by itself. The buyer can do the same afterwards, which shows
// that the attempts are sound.
func (p *purchase) onlyShowing(token string) map[string]func() bool {
	needsBuyer := func(attempt func(*browser, link) bool) func() bool {
		return func() bool {
			gotThrough := attempt(p.newBrowser(), p.link(token))
			if !gotThrough && !attempt(p.browser, p.link(p.token)) {
				p.Error("the buyer cannot do it either")
			}
			return gotThrough
		}
	}
	return map[string]func() bool{
		"transferring":         needsBuyer(func(b *browser, l link) bool { return p.canTransfer(b, l, "1") }),
		"returning":            needsBuyer(p.returns),
		"changing the address": needsBuyer(p.readdresses),
		"another order":        func() bool { return p.newBrowser().get(p.buy().link(token).page("")).ok() },
	}
}

// leaksLink reports whether an answer to a token has the order's lasting token.
func (p *purchase) leaksLink(token string) bool {
	b := p.newBrowser()
	l := p.link(token)
	answers := []response{b.get(l.page("")), b.get("/api/v1" + l.api("")), b.get("/api/v1" + l.api("/tickets")),
		b.get(l.page("/verify")), b.get(l.page("/tickets/1")), b.get(l.page("/pay")), b.press("/find", l.page("/email")),
		b.press("/find", l.page("/return"))}
	return strings.Contains(fmt.Sprint(answers), p.token)
}

func (p *purchase) linkEndings() map[string]func() {
	return map[string]func(){"a new address from staff": p.changeAddress, "a new secret": p.replaceSecret}
}

func (s *site) onlyNewSecret() map[string]func() {
	return map[string]func(){"a new secret": s.replaceSecret}
}

func visitorsSecret(s *site) credential {
	p := s.buy()
	return credential{
		secret: p.cookies[server.CookieVisitor],
		works:  func(secret string) bool { return s.with(server.CookieVisitor, secret).get("/o/" + p.id.String()).ok() },
		never: map[string]func() bool{
			"another visitor's order": func() bool { return p.get("/o/" + s.buy().id.String()).ok() },
		},
		endings: map[string]func(){"a new address from staff": p.changeAddress},
	}
}

// askToSignIn returns a buyer's sign-in link.
func (b *browser) askToSignIn() string {
	address := b.newAddress()
	b.press("/find", "/signin/link", "email", address, "to", "/e/club/queue")
	return b.emailedLink(address)
}

func (b *browser) joins(event string) bool { return b.post("/events/"+event+"/queue", object{}).ok() }

func accountCookie(s *site) credential {
	b := s.newBrowser()
	b.get(b.askToSignIn())
	account := b.cookies[server.CookieAccount]
	return credential{
		secret: account,
		works: func(secret string) bool {
			other := s.with(server.CookieAccount, secret)
			other.cookies[server.CookieEmail] = b.cookies[server.CookieEmail]
			return other.joins("club")
		},
		never: map[string]func() bool{
			"another kind of sign-in":              func() bool { return b.joins("partner") },
			"an email sign-in without its address": func() bool { return s.with(server.CookieAccount, account).joins("club") },
		},
		endings: s.onlyNewSecret(),
	}
}

func buyersSignInLink(s *site) credential {
	b := s.newBrowser()
	token := s.tokenOf(b.askToSignIn())
	signsIn := func(b *browser, token string) bool {
		b.get("/signin/link?to=/&t=" + url.QueryEscape(token))
		signedIn := b.cookies[server.CookieAccount] != ""
		delete(b.cookies, server.CookieAccount)
		return signedIn
	}
	return credential{
		secret:  token,
		works:   func(secret string) bool { return signsIn(b.copy(), secret) },
		never:   map[string]func() bool{"another browser": func() bool { return signsIn(s.newBrowser(), token) }},
		endings: map[string]func(){"its use": func() { signsIn(b, token) }, "a new secret": s.replaceSecret},
	}
}

func shopsAssertion(s *site) credential {
	sign := func(event string, life time.Duration) string {
		claims := jwt.MapClaims{"iss": shopIssuer, "sub": "ann", "aud": event, "exp": s.now().Add(life).Unix()}
		text, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString(s.shopKey)
		must(s, err)
		return text
	}
	joins := func(assertion string) bool {
		return s.newBrowser().post("/events/partner/queue", object{"assertion": assertion}).ok()
	}
	return credential{
		secret: sign("partner", 10*time.Minute),
		works:  joins,
		never: map[string]func() bool{
			"another event": func() bool { return joins(sign("club", time.Minute)) },
			"a longer life": func() bool { return joins(sign("partner", time.Hour)) },
		},
		endings: map[string]func(){"a new key of the shop": func() {
			s.shopKey = []byte(newSecret())
			s.start(nil)
		}},
	}
}

func tabPass(s *site) credential {
	frame := s.newBrowser()
	secret := newSecret()
	frame.authorization = "Visitor " + secret // this visitor has the same key for every event
	p := frame.buyAt("gala")
	visitor := server.Visitor{OwnSecret: true}
	visitor.Secret, _ = server.ParseSecret(secret)
	key := signin.AnonymousKey(&visitor, s.gala.ID, s.gala.ID)
	body, err := json.Marshal(signin.TabPass{Event: s.gala.ID, Until: s.now().Add(signin.TabLife).Unix(), Key: key[:]})
	must(s, err)
	pass := s.secrets.SignCookie(hashdomain.TabCookie, body)
	opens := func(pass string, p *purchase) bool {
		return s.with(server.CookieTab, pass).get("/o/" + p.id.String()).ok()
	}
	return credential{
		secret:  pass,
		works:   func(secret string) bool { return opens(secret, p) },
		never:   map[string]func() bool{"another event": func() bool { return opens(pass, frame.buyAt("other")) }},
		endings: s.onlyNewSecret(),
	}
}

func queueToken(s *site) credential {
	b := s.newBrowser()
	b.authorization = "Visitor " + newSecret() // this visitor has the same key for every event
	token := b.post("/events/rush/queue", object{}).must()["token"].(string)
	opens := func(token, path string) bool {
		program := &browser{site: s, cookies: map[string]string{}, authorization: "Queue " + token}
		return program.get("/api/v1" + path).ok()
	}
	return credential{
		secret: token,
		works:  func(secret string) bool { return opens(secret, "/events/rush/queue/entry") },
		never: map[string]func() bool{
			"an order":      func() bool { return opens(token, "/orders/"+b.buyAt("gala").id.String()) },
			"another event": func() bool { return opens(token, "/events/club/queue/entry") },
		},
		endings: s.onlyNewSecret(),
	}
}

func accessCode(s *site) credential {
	load := func() string {
		return s.load(s.unique("members"), func(e *eventspec.Spec) {
			e.Sections[0] = eventspec.Section{Name: "Box", Tier: eventspec.TierOf(0),
				Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 4}}}
			e.Allocations = []eventspec.Allocation{{Name: "members", Spans: []eventspec.Span{{Last: 3}}}}
		}).Name
	}
	event := organizer.EventRef{Event: load()}
	code := s.unique("MEMBERCODE")
	do(s, s.operator(""), organizer.PutCodes,
		organizer.CodesRequest{EventRef: event, Codes: []string{code}, Allocation: "members"})
	holds := func(event, code string) bool {
		b := s.newBrowser()
		held := b.post("/events/"+event+"/holds", object{"best": object{"count": 1}, "code": code})
		if held.ok() {
			b.send("DELETE", "/api/v1/holds/"+held.must()["id"].(string), "", nil).must()
		}
		return held.ok()
	}
	return credential{
		secret: code,
		works:  func(secret string) bool { return holds(event.Event, secret) },
		never:  map[string]func() bool{"another event": func() bool { return holds(load(), code) }},
		endings: map[string]func(){
			"its last use": func() {
				b := s.newBrowser()
				held := b.post("/events/"+event.Event+"/holds", object{"best": object{"count": 1}, "code": code})
				b.pay(event.Event, held.must()["id"].(string))
			},
			"revocation": func() {
				do(s, s.operator(""), organizer.RevokeCodes, organizer.CodeRevocation{EventRef: event, Codes: []string{code}})
			},
		},
	}
}

// A soldOut is an event whose only seat is held, and for which a visitor has asked to join the waitlist.
type soldOut struct {
	*site
	event        holdfast.EventRef
	release      func()
	confirmation string
}

func (s *site) newSoldOut() soldOut {
	e := soldOut{site: s, event: s.load(s.unique("small"), func(e *eventspec.Spec) { e.Sections[0].Capacity = 1 })}
	first := s.newBrowser()
	hold := first.hold(e.event.Name, 1)
	e.release = func() { first.send("DELETE", "/api/v1/holds/"+hold, "", nil).must() }
	address := s.newAddress()
	s.newBrowser().post("/events/"+e.event.Name+"/waitlist", object{"count": 1, "email": address}).must()
	e.confirmation = s.find(s.emailedLink(address), `confirm=(.+)`)
	return e
}

func (e soldOut) confirms(secret string) bool {
	b := e.newBrowser()
	page := "/e/" + e.event.Name + "/waitlist"
	b.press("/find", page, "confirm", secret)
	return strings.Contains(b.get(page).body, "on the waitlist. We will email you when")
}

func waitlistConfirmation(s *site) credential {
	e := s.newSoldOut()
	return credential{
		secret:  e.confirmation,
		works:   e.confirms,
		never:   map[string]func() bool{"another event": func() bool { return s.newSoldOut().confirms(e.confirmation) }},
		endings: s.onlyNewSecret(),
	}
}

func subscribeLink(s *site) credential {
	p := s.buy()
	e, err := s.client.Event(s.Context(), client.Named(p.event))
	must(s, err)
	token := s.tokenOf(s.secrets.SubscribePath(e.EventRef, p.id))
	opens := func(path, token string) bool { return s.newBrowser().get(path + "?t=" + url.QueryEscape(token)).ok() }
	return credential{
		secret:  token,
		works:   func(secret string) bool { return opens("/e/"+p.event+"/subscribe", secret) },
		never:   map[string]func() bool{"the order": func() bool { return opens("/api/v1/orders/"+p.id.String(), token) }},
		endings: map[string]func(){"a new secret": s.replaceSecret},
	}
}

func mailingListLink(s *site) credential {
	p := s.buy()
	token := s.tokenOf(s.secrets.LeaveListPath("acme", holdfast.EmailHash(p.id)))
	opens := func(path, token string) bool { return s.newBrowser().get(path + "?t=" + url.QueryEscape(token)).ok() }
	return credential{
		secret:  token,
		works:   func(secret string) bool { return opens("/unsubscribe", secret) },
		never:   map[string]func() bool{"an order": func() bool { return opens("/api/v1/orders/"+p.id.String(), token) }},
		endings: map[string]func(){"a new secret": s.replaceSecret},
	}
}

func unsubscribeLink(s *site) credential {
	p := s.buy()
	e, err := s.client.Event(s.Context(), client.Named(p.event))
	must(s, err)
	token := s.tokenOf(s.secrets.UnsubscribePath(e.EventRef, p.id))
	opens := func(path, token string) bool { return s.newBrowser().get(path + "?t=" + url.QueryEscape(token)).ok() }
	return credential{
		secret: token,
		works:  func(secret string) bool { return opens("/e/"+p.event+"/unsubscribe", secret) },
		never: map[string]func() bool{
			"the order":             func() bool { return opens("/api/v1/orders/"+p.id.String(), token) },
			"another use of its id": func() bool { return opens("/api/v1/holds/"+p.id.Hold().String(), token) },
		},
		endings: map[string]func(){"a new secret": s.replaceSecret},
	}
}

func paymentLink(s *site) credential {
	event := s.load(s.unique("phone"), func(spec *eventspec.Spec) {
		spec.Tiers[0].PriceMinor = 10_00
		spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct_sandbox"}
	})
	action := organizer.EventAction{Event: event.Name}
	send := func() holdfast.HoldID {
		link, err := organizer.SendPaymentLink.Call(s.Context(), s.operator("acme"),
			organizer.PaymentLinkRequest{EventAction: action, Selection: organizer.Selection{General: 1}})
		must(s, err)
		id, err := holdfast.ParseHoldID(link.Hold)
		must(s, err)
		return id
	}
	hold := send()
	token := s.tokenOf(s.secrets.PaymentLinkPath(event, hold))
	// With a good link, the answer is that no payment has begun.
	reaches := func(id holdfast.HoldID, token string) bool {
		return s.newBrowser().post("/holds/"+id.String()+"/confirm?t="+url.QueryEscape(token), object{}).status == http.StatusConflict
	}
	return credential{
		secret: token,
		works:  func(secret string) bool { return reaches(hold, secret) },
		never: map[string]func() bool{
			"another hold": func() bool { return reaches(send(), token) },
			"another use of the hold": func() bool {
				b := s.newBrowser()
				b.get(s.secrets.PaymentLinkPath(event, hold))
				path := "/api/v1/holds/" + hold.String() + "?t=" + token
				return b.get(path).ok() || b.send("DELETE", path, "", nil).ok()
			},
		},
		endings: map[string]func(){
			"its cancellation": func() {
				_, err := organizer.CancelPaymentLink.Call(s.Context(), s.operator("acme"),
					organizer.PaymentLinkAction{EventAction: action, Hold: hold.String()})
				must(s, err)
			},
			"a new secret": s.replaceSecret,
		},
	}
}

func waitlistOffer(s *site) credential {
	e := s.newSoldOut()
	e.confirms(e.confirmation)
	e.release()
	var offer holdfast.HoldID
	for effect, err := range s.client.Effects(s.Context(), e.event) {
		must(s, err)
		if n := ordersummary.NotificationFor(effect); n.Reason == holdfast.NotificationOffered && n.Event.ID == e.event.ID {
			offer = n.Hold
		}
	}
	token := s.tokenOf(s.secrets.OfferPath(e.event, offer))
	takes := func(b *browser, token string) bool {
		b.press("/find", "/e/"+e.event.Name+"/offer", "t", token)
		return b.get("/api/v1/holds/" + offer.String()).ok()
	}
	purchase := func() *purchase {
		b := s.newBrowser()
		takes(b, token)
		return b.pay(e.event.Name, offer.String())
	}
	return credential{
		secret: token,
		works:  func(secret string) bool { return takes(s.newBrowser(), secret) },
		never: map[string]func() bool{"the order that follows": func() bool {
			p := purchase()
			b := s.newBrowser()
			return takes(b, token) || b.get(p.link(token).page("")).ok()
		}},
		endings: map[string]func(){
			"the offer's end": func() {
				b := s.newBrowser()
				takes(b, token)
				b.send("DELETE", "/api/v1/holds/"+offer.String(), "", nil).must()
			},
			"the purchase": func() { purchase() },
			"a new secret": s.replaceSecret,
		},
	}
}

func orderLink(s *site) credential {
	p := s.buy()
	return credential{
		secret:       p.token,
		works:        func(secret string) bool { return s.getsTickets(p.link(secret)) },
		never:        p.onlyShowing(p.token),
		endings:      p.linkEndings(),
		alsoOpenedBy: []string{"link on My tickets"},
	}
}

// signedInAs returns a new browser that has signed in to My tickets, and wants to be remembered.
func (s *site) signedInAs(address string) *browser {
	b := s.newBrowser()
	b.press("/find", "/find", "email", address, "remember", "yes")
	b.press("/find", "/find", "action", "code", "code", s.emailedCode(address))
	return b
}

func myTicketsLink(s *site) credential {
	address := s.newAddress()
	s.newBrowser().press("/find", "/find", "email", address)
	token := s.tokenOf(s.emailedLink(address))
	return credential{
		secret: token,
		works: func(secret string) bool {
			b := s.newBrowser()
			b.press("/find", "/find/link", "t", secret)
			return b.cookies[server.CookieCustomer] != ""
		},
		never: map[string]func() bool{"signing another browser in without asking": func() bool {
			b := s.newBrowser()
			b.get("/find/link?t=" + token)
			return b.cookies[server.CookieCustomer] != ""
		}},
		endings: s.onlyNewSecret(),
	}
}

func customersSession(s *site) credential {
	p := s.buy()
	session := s.signedInAs(p.address).cookies[server.CookieCustomer]
	shows := func(session string, p *purchase) bool {
		return strings.Contains(s.with(server.CookieCustomer, session).get("/find").body, p.id.String())
	}
	return credential{
		secret: session,
		works:  func(secret string) bool { return shows(secret, p) },
		never: map[string]func() bool{
			"another person's order": func() bool { return shows(session, s.buy()) },
			"changing the address":   func() bool { return p.readdresses(s.with(server.CookieCustomer, session), p.link(p.token)) },
		},
		endings: p.linkEndings(),
	}
}

func foundLink(s *site) credential {
	p := s.buy()
	token := s.find(s.signedInAs(p.address).get("/find").body, `href="/o/ord_\w+\?t=([^"]+)"`)
	c := credential{
		secret:       token,
		works:        func(secret string) bool { return s.getsTickets(p.link(secret)) },
		never:        p.onlyShowing(token),
		endings:      p.linkEndings(),
		alsoOpenedBy: []string{"order link"},
	}
	c.never["a lasting link"] = func() bool { return p.leaksLink(token) }
	return c
}

// verified returns a new browser that has confirmed the address of a link, and its code.
func (s *site) verified(l link, address string) (*browser, string) {
	b := s.newBrowser()
	b.post(l.api("/verification"), object{"email": address}).must()
	code := s.emailedCode(address)
	b.press("/find", l.page("/verify"), "action", "code", "code", code)
	return b, code
}

func confirmationCode(s *site) credential {
	p := s.buy()
	phone, code := s.verified(p.link(p.token), p.address)
	// Cancelling no transfer changes nothing. The link is the newest, so that only the code can be too old.
	allows := func(b *browser, p *purchase, code string) bool {
		l := p.link(s.secrets.OrderToken(s.gala.ID, p.id, p.read().TicketVersion))
		b = s.with(server.CookieVisitor, b.cookies[server.CookieVisitor])
		return b.send("DELETE", "/api/v1"+l.api("/tickets/4/transfer")+"&code="+url.QueryEscape(code), "", nil).ok()
	}
	return credential{
		secret: code,
		works:  func(secret string) bool { return allows(phone, p, secret) },
		never: map[string]func() bool{
			"another browser":      func() bool { return allows(s.newBrowser(), p, code) },
			"another order":        func() bool { return allows(phone, s.buy(), code) },
			"changing the address": func() bool { return p.readdresses(phone, p.link(p.token)) },
		},
		endings: p.linkEndings(),
	}
}

// startTransfer has a browser transfer a ticket to a friend, and returns the token of the link in the friend's email.
func (p *purchase) startTransfer(b *browser, l link, number int, friend string) string {
	p.Helper()
	b.post(l.api(fmt.Sprintf("/tickets/%d/transfer", number)), object{"email": friend}).must()
	order := p.read()
	transfer, _ := order.PendingTransfer(holdfast.TicketNumber(number), p.now())
	return p.tokenOf(p.secrets.AcceptPath(p.id, transfer.ID, email.MustParse(friend)))
}

// accept returns the friend's link.
func (p *purchase) accept(token string) link {
	p.Helper()
	address := p.newBrowser().post(p.link(token).api("/accept"), object{"name": "Bob"}).must()["url"].(string)
	return link{p.find(address, `/o/([^?]+)`), p.tokenOf(address)}
}

func friendsTransfer(s *site) credential {
	p := s.buy()
	s.cluster.SetWall(time.Now())
	token := p.startTransfer(p.browser, p.link(p.token), 3, s.newAddress())
	c := credential{
		secret: token,
		works:  func(secret string) bool { return s.newBrowser().get(p.link(secret).page("/accept")).status < 400 },
		never: map[string]func() bool{
			"the order": func() bool { return s.newBrowser().get(p.link(token).page("")).ok() },
		},
		endings: p.linkEndings(),
	}
	c.endings["withdrawal"] = func() { p.send("DELETE", "/api/v1"+p.link(p.token).api("/tickets/3/transfer"), "", nil).must() }
	c.endings["acceptance"] = func() {
		p.accept(token)
		s.wait(11 * time.Minute)
	}
	return c
}

func friendsTicket(s *site) credential {
	p := s.buy()
	friend := s.newAddress()
	held := p.accept(p.startTransfer(p.browser, p.link(p.token), 2, friend))
	return credential{
		secret: held.token,
		works:  func(secret string) bool { return s.getsTickets(link{held.id, secret}) },
		never: map[string]func() bool{
			"the order": func() bool { return s.newBrowser().get(p.link(held.token).page("")).ok() },
			// The buyer has given the ticket away, and so counts as a stranger.
			"transferring": func() bool { return p.canTransfer(s.newBrowser(), held, "2") || p.canTransfer(p.browser, held, "2") },
		},
		endings: map[string]func(){
			"a recall": func() {
				do(s, s.operator(""), organizer.RecallTicket, organizer.RecallRequest{OrderAction: p.action(), Ticket: 2})
			},
			"transferring": func() {
				b, _ := s.verified(held, friend)
				p.accept(p.startTransfer(b, held, 2, s.newAddress()))
			},
			"a new secret": s.replaceSecret,
		},
	}
}

// ticketCodeOf returns the code of an order's first ticket.
func ticketCodeOf(p *purchase) string {
	return p.get("/api/v1" + p.link(p.token).api("/tickets")).must()["tickets"].([]any)[0].(object)["code"].(string)
}

func ticketCode(s *site) credential {
	p := s.buy()
	code := ticketCodeOf(p)
	key := s.newKey(s.operator("acme"), holdfast.RoleCheckIn)
	scan := func(event, code string) organizer.Scan {
		return do(s, s.as(key), organizer.ScanTicket,
			organizer.ScanRequest{EventAction: organizer.EventAction{Event: event}, Code: code, Door: "North"})
	}
	return credential{
		secret: code,
		works: func(secret string) bool {
			entry := scan("gala", secret)
			if entry.Passes {
				do(s, s.as(key), organizer.UndoScan, organizer.ScanRef{EventRef: organizer.EventRef{Event: "gala"}, Scan: entry.ID})
			}
			return entry.Passes
		},
		never: map[string]func() bool{
			"another event":  func() bool { return scan("other", code).Passes },
			"a second entry": func() bool { return scan("gala", code).Passes == scan("gala", code).Passes },
		},
		endings: map[string]func(){
			"a refund": func() {
				do(s, s.operator(""), organizer.Refund, organizer.RefundRequest{OrderAction: p.action(), All: true})
			},
			"a return":                 func() { p.post(p.link(p.token).api("/tickets/1/return"), nil).must() },
			"transferring":             func() { p.accept(p.startTransfer(p.browser, p.link(p.token), 1, s.newAddress())) },
			"a new address from staff": p.changeAddress,
			"a new secret": func() {
				s.replaceSecret()
				s.start(nil)
			},
		},
	}
}

// A posted bounce would use the token up, so this trial stops at the check that the route makes.
func bounceToken(s *site) credential {
	p := s.buy()
	token := mail.Origin{Sending: mail.Sending{Order: p.id, SentUnix: uint32(s.now().Unix())}}.Token(s.secrets.BounceKeys())
	return credential{
		secret: token,
		works: func(secret string) bool {
			origin, ok := mail.ReadNotice([]byte(secret)).Origin(s.secrets.BounceKeys(), s.now())
			return ok && origin.Order == p.id
		},
		never:   map[string]func() bool{"tickets": func() bool { return s.getsTickets(p.link(token)) }},
		endings: s.onlyNewSecret(),
	}
}
