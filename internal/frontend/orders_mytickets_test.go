package frontend_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/shop"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// A sharedSite gives away tickets for "late", "early" and "undated" of acme, and for "other" of bolt.
type sharedSite struct {
	*webtest.Frontend
	t      *testing.T
	box    *webtest.Mailbox
	buyers int
}

func newSharedSite(t *testing.T, changes ...func(*eventspec.Spec)) *sharedSite {
	specOf := func(name, organization string, in time.Duration) eventspec.Spec {
		spec := eventspec.Spec{Name: name, Organization: organization, Currency: "eur", Tiers: []eventspec.Tier{{Name: "A"}},
			Sections: []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 200}}}
		if in != 0 {
			spec.TimeZone.Name = "UTC"
			spec.Details.Starts = eventspec.LocalTime{UnixMs: time.Now().Add(in).Truncate(time.Hour).UnixMilli()}
		}
		for _, change := range changes {
			change(&spec)
		}
		return spec
	}
	const day = 24 * time.Hour
	g := webtest.NewCluster(t, specOf("late", "acme", 30*day))
	g.Load(specOf("undated", "acme", 0))
	g.Load(specOf("early", "acme", 3*day))
	g.Load(specOf("other", "bolt", 10*day))
	g.Clock.Advance(time.Since(g.Clock.Now()))
	box := &webtest.Mailbox{}
	return &sharedSite{t: t, box: box, Frontend: g.Serve(webtest.WithEmail(box), webtest.WithPersons, func(c *frontend.Config) {
		c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}
	})}
}

// newBrowser returns a browser on a network of its own.
func (s *sharedSite) newBrowser() *webtest.Browser {
	s.buyers++
	b := webtest.NewBrowser(s.t)
	b.Header = http.Header{"X-Forwarded-For": {fmt.Sprintf("%d.0.0.1", 20+s.buyers)}}
	b.Get(s.Frontend, "/")
	return b
}

func (s *sharedSite) hold(b *webtest.Browser, event string, count int) shop.HoldResponse {
	return b.API(s.Frontend, "POST", "/api/v1/events/"+event+"/holds",
		shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: count}}).Hold()
}

func (s *sharedSite) buy(event, address string) string {
	b := s.newBrowser()
	return b.Checkout(s.Frontend, s.hold(b, event, 1), checkouthttp.CheckoutRequest{Email: address, Name: "Ann Vogel"}).Order
}

func (s *sharedSite) signIn(page, address string) *webtest.Browser {
	b := s.newBrowser()
	b.SignInToMyTickets(s.Frontend, s.box, page, address)
	return b
}

var orderLinks = regexp.MustCompile(`href="/o/(ord_[\w-]+)\?`)

// wantOrders compares the orders and held tickets that a page of My tickets links to.
func wantOrders(t *testing.T, page webtest.Response, want ...string) {
	t.Helper()
	var got []string
	for _, match := range orderLinks.FindAllStringSubmatch(string(page.Want(200).Body), -1) {
		got = append(got, match[1])
	}
	if !slices.Equal(got, want) {
		t.Errorf("My tickets has %v, want %v", got, want)
	}
}

func codesOn(page webtest.Response) int { return strings.Count(string(page.Body), "data-code=") }

func TestMyTicketsHasTheNextDateFirstAndFoldsPastOnes(t *testing.T) {
	t.Parallel()
	s := newSharedSite(t)
	late := s.buy("late", "ann@example.org")
	undated := s.buy("undated", "ann@example.org")
	early := s.buy("early", "Ann@Example.org")
	s.buy("early", "bob@example.org")
	b := s.newBrowser()
	b.Form(s.Frontend, "/find", "/find", url.Values{"email": {"ann@example.org"}, "remember": {"yes"}})
	b.Get(s.Frontend, s.box.Link(0)).WantRedirect("/find")
	page := b.Get(s.Frontend, "/find")
	wantOrders(t, page, early, late, undated)
	if codesOn(page) != 3 || len(s.box.All()) != 1 {
		t.Errorf("%d emails have opened %d codes, want 1 and 3", len(s.box.All()), codesOn(page))
	}

	s.Cluster.Clock.Advance(5 * 24 * time.Hour)
	page = b.Get(s.Frontend, "/find")
	wantOrders(t, page, late, undated)
	past := strings.ReplaceAll(page.Find(`(?s)id="past".*?href="([^"]+)"`), "&amp;", "&")
	wantOrders(t, b.Get(s.Frontend, past), early)
	wantOrders(t, s.signIn("/find", "eve@example.org").Get(s.Frontend, past))
	b.Get(s.Frontend, "/find?date=soon").Want(400)
}

func TestMyTicketsKeepsOrganizationsApart(t *testing.T) {
	t.Parallel()
	s := newSharedSite(t)
	ofAcme := s.buy("late", "ann@example.org")
	ofBolt := s.buy("other", "ann@example.org")
	boltsDate := fmt.Sprint("&date=", webtest.MustOrder(t, ofBolt).Event())

	b := s.signIn("/find?organization=acme", "ann@example.org")
	wantOrders(t, b.Get(s.Frontend, "/find"), ofAcme)
	b.Get(s.Frontend, "/find").WantNoText("organization=bolt")
	wantOrders(t, b.Get(s.Frontend, "/find?organization=acme"+boltsDate))
	wantOrders(t, b.Get(s.Frontend, "/find?organization=bolt").WantText("Send me the link"))
	b.API(s.Frontend, "GET", "/api/v1/my-tickets?organization=bolt", nil).WantError(401, "identity_required")
	b.Get(s.Frontend, "/find?organization=nobody").Want(404)

	// The site's own sign-in opens each organization's page, and first that of the next date.
	b = s.signIn("/find", "ann@example.org")
	wantOrders(t, b.Get(s.Frontend, "/find").WantText("/find?organization=acme"), ofBolt)
	wantOrders(t, b.Get(s.Frontend, "/find?organization=acme"), ofAcme)
}

func TestAShopOfItsOwnOpensMyTickets(t *testing.T) {
	t.Parallel()
	s := newSharedSite(t)
	order := s.buy("late", "ann@example.org")
	s.buy("other", "ann@example.org")
	b := s.newBrowser()
	ask := func(organization string) (sent signin.ConfirmationResponse) {
		b.API(s.Frontend, "POST", "/api/v1/my-tickets/sign-in?organization="+organization,
			orders.CustomerSignInRequest{Email: "ann@example.org"}).Want(200).Into(&sent)
		return sent
	}
	answer := func(sent signin.ConfirmationResponse) webtest.Response {
		return b.API(s.Frontend, "POST", "/api/v1/my-tickets/sign-in/code",
			signin.ConfirmationCodeRequest{Confirmation: sent.Confirmation, Code: s.box.Code()})
	}
	forBolt := ask("bolt")
	forAcme := ask("acme")
	answer(forBolt).Want(400)
	var session orders.CustomerSessionResponse
	answer(forAcme).Want(200).Into(&session)
	get := func(organization string) webtest.Response {
		return b.API(s.Frontend, "GET", "/api/v1/my-tickets?organization="+organization, nil, "Authorization", "Customer "+session.Session)
	}
	var mine orders.MyTicketsResponse
	get("acme").Want(200).Into(&mine)
	if len(mine.Dates) != 1 || mine.Name != "Ann Vogel" || len(mine.Dates[0].Orders) != 1 {
		t.Fatalf("got %+v, want Ann's one order", mine)
	}
	got := mine.Dates[0].Orders[0]
	if got.ID != order || got.Tickets.Tickets[0].Code == "" {
		t.Errorf("got %+v, want %s with its code", got, order)
	}
	b.API(s.Frontend, "GET", "/api/v1/orders/"+got.ID+"?t="+got.Token, nil).Want(200)
	get("bolt").WantError(401, "identity_required")
	s.Cluster.Clock.Advance(server.AccountLife)
	get("acme").WantError(401, "identity_required")
}

// In a flooded inbox one code answers many requests, but none for another organization.
func TestASharedCodeOpensOneOrganization(t *testing.T) {
	t.Parallel()
	s := newSharedSite(t)
	ask := func(organization string) (sent signin.ConfirmationResponse) {
		s.newBrowser().API(s.Frontend, "POST", "/api/v1/my-tickets/sign-in?organization="+organization,
			orders.CustomerSignInRequest{Email: "ann@example.org"}).Want(200).Into(&sent)
		return sent
	}
	answer := func(sent signin.ConfirmationResponse, code string) webtest.Response {
		return s.newBrowser().API(s.Frontend, "POST", "/api/v1/my-tickets/sign-in/code",
			signin.ConfirmationCodeRequest{Confirmation: sent.Confirmation, Code: code})
	}
	for range mailer.SignInBurst + 10 {
		ask("acme")
	}
	if sent := len(s.box.All()); sent != mailer.SignInBurst {
		t.Errorf("%d emails were sent, want %d", sent, mailer.SignInBurst)
	}
	acmesCode := s.box.Code()
	answer(ask("acme"), acmesCode).Want(200)
	forBolt := ask("bolt")
	answer(forBolt, acmesCode).Want(400)
	answer(forBolt, s.box.Code()).Want(200)
}

func TestATypedAddressOpensNothing(t *testing.T) {
	t.Parallel()
	s := newSharedSite(t)
	anns := s.buy("late", "ann@example.org")
	b := s.newBrowser()
	b.Checkout(s.Frontend, s.hold(b, "early", 1), checkouthttp.CheckoutRequest{Email: "ann@example.org", Name: "Eve"})
	b.Form(s.Frontend, "/find", "/find", url.Values{"email": {"ann@example.org"}}).WantNoText(anns)
	b.Form(s.Frontend, "/find", "/find", url.Values{"action": {"code"}, "code": {"AAAAA-AAAAA"}}).Want(200).WantText(`id="code-error"`)
	wantOrders(t, b.Get(s.Frontend, "/find"))

	// The code is for the browser that has asked.
	other := s.newBrowser()
	code := s.box.Code()
	other.Form(s.Frontend, "/find", "/find", url.Values{"email": {"ann@example.org"}})
	other.Form(s.Frontend, "/find", "/find", url.Values{"action": {"code"}, "code": {code}}).Want(200).WantText(`id="code-error"`)
}

func TestTheLinkSignsInOnAnotherDeviceAfterAQuestion(t *testing.T) {
	t.Parallel()
	s := newSharedSite(t)
	order := s.buy("late", "ann@example.org")
	form := signin.CustomerSignInPath("acme", "/e/late")
	s.newBrowser().Form(s.Frontend, form, form, url.Values{"email": {"ann@example.org"}}).Want(200)
	phone := s.newBrowser()
	token := phone.Get(s.Frontend, s.box.Link(0)).WantText("signing in as ann@example.org").Find(`name="t" value="([^"]+)"`)
	wantOrders(t, phone.Get(s.Frontend, "/find"))
	phone.Form(s.Frontend, "/find", "/find/link", url.Values{"t": {token}}).WantRedirect("/e/late")
	wantOrders(t, phone.Get(s.Frontend, "/find"), order)

	request := webtest.NewRequest(t, "GET", s.URL+"/", nil)
	for _, c := range phone.HTTP.Jar.Cookies(request.URL) {
		request.AddCookie(c)
	}
	parts := s.Parts()
	r := parts.Server.NewRequest(nil, request)
	if got, _ := parts.SignIn.ConfirmedAddress(r, "acme"); got != email.MustParse("ann@example.org") {
		t.Errorf("the confirmed address is %q, want Ann's", got.String())
	}
	if _, ok := parts.SignIn.ConfirmedAddress(r, "bolt"); ok {
		t.Error("the address is confirmed for another organization")
	}

	elsewhere := signin.CustomerSignInPath("acme", "https://evil.example/")
	s.newBrowser().Form(s.Frontend, "/find", elsewhere, url.Values{"email": {"ann@example.org"}}).Want(400)
}

func TestTheDeviceRemembersABuyerUntilTheySignOut(t *testing.T) {
	t.Parallel()
	s := newSharedSite(t)
	order := s.buy("late", "ann@example.org")
	guest := s.signIn("/find", "ann@example.org")
	b := s.newBrowser()
	b.Form(s.Frontend, "/find", "/find", url.Values{"email": {"ann@example.org"}, "remember": {"yes"}})
	b.Form(s.Frontend, "/find", "/find", url.Values{"action": {"code"}, "code": {s.box.Code()}}).WantRedirect("/find")
	s.Cluster.Clock.Advance(server.AccountLife)
	wantOrders(t, guest.Get(s.Frontend, "/find"))
	wantOrders(t, b.Get(s.Frontend, "/find"), order)

	h := s.hold(b, "early", 1)
	b.Get(s.Frontend, "/e/early/checkout").WantText(`value="ann@example.org"`, `value="Ann Vogel"`)
	b.Checkout(s.Frontend, h, checkouthttp.CheckoutRequest{Email: "ann@example.org", Name: "Ann Baum"})
	s.hold(b, "undated", 1)
	b.Get(s.Frontend, "/e/undated/checkout").WantText(`value="Ann Baum"`)

	b.Form(s.Frontend, "/find", "/find/sign-out", nil).WantRedirect("/find")
	wantOrders(t, b.Get(s.Frontend, "/find").WantText("You have signed out."))
	b.Get(s.Frontend, "/e/undated/checkout").Want(200).WantNoText("ann@example.org", "Ann Baum")
}

func TestMyTicketsShowsManyOrdersInParts(t *testing.T) {
	t.Parallel()
	s := newSharedSite(t)
	var all []string
	for range 41 {
		all = append(all, s.buy("late", "ann@example.org"))
	}
	b := s.signIn("/find", "ann@example.org")
	page := b.Get(s.Frontend, "/find")
	wantOrders(t, page, all[:40]...)
	wantOrders(t, b.Get(s.Frontend, strings.ReplaceAll(page.Find(`href="([^"]+)">More orders`), "&amp;", "&")), all[40])
}

func TestMyTicketsFollowsATransferACorrectionAndAnErasure(t *testing.T) {
	t.Parallel()
	w := webtest.NewTransferShop(t)
	s := w.Frontend
	g := s.Cluster
	signIn := func(address string) *webtest.Browser {
		b := webtest.NewBrowser(t)
		b.SignInToMyTickets(s, w.Found, "/find", address)
		return b
	}
	ann := signIn("ann@example.org")
	bob := signIn("bob@example.org")
	eve := signIn("eve@example.org")
	want := func(b *webtest.Browser, codes int, links ...string) webtest.Response {
		t.Helper()
		page := b.Get(s, "/find")
		wantOrders(t, page, links...)
		if codesOn(page) != codes {
			t.Errorf("My tickets has %d codes, want %d", codesOn(page), codes)
		}
		return page
	}
	linkOn := func(page webtest.Response) string { return page.Find(`href="(/o/ord_[\w-]+\?t=[^"]+)"`) }
	transfer := func(from *webtest.Browser, link, to string) webtest.Response {
		return from.API(s, "POST", webtest.APIOf(link, "/tickets/2/transfer"), orders.TransferRequest{Email: to})
	}
	accept := func(address string) {
		_, link := w.EmailTo(address, "is being transferred")
		webtest.NewBrowser(t).API(s, "POST", webtest.APIOf(link, ""), orders.AcceptRequest{Name: "A Friend"}).Want(200)
	}
	order := w.Order.String()
	held := holdfast.TicketID{Order: w.Order, Number: 2}.String()

	// The session replaces the second email, but only for its own address.
	anns := linkOn(want(ann, 2, order).WantText("receipts.pdf"))
	transfer(eve, anns, "eve@example.org").WantError(403, "verification_required")
	transfer(ann, anns, "bob@example.org").Want(204)
	want(bob, 0)
	accept("bob@example.org")
	want(ann, 1, order)
	page := want(bob, 1, held)
	page.WantNoText("receipts.pdf", "Ann Vogel", "€")
	bobs := linkOn(page)
	transfer(ann, bobs, "eve@example.org").WantError(403, "verification_required")
	transfer(bob, bobs, "eve@example.org").Want(204)
	accept("eve@example.org")
	want(bob, 0)
	bob.Get(s, bobs).Want(410)
	want(eve, 1, held)

	w.Ann.Form(s, w.Link, webtest.Below(w.Link, "/email"), url.Values{"email": {"anna@example.org"}}).Want(303)
	want(ann, 0)
	ann.Get(s, anns).Want(410)
	anna := signIn("anna@example.org")
	want(anna, 1, order)

	for address, b := range map[string]*webtest.Browser{"eve@example.org": eve, "anna@example.org": anna} {
		records, err := w.Vault.FindEverywhere(t.Context(), g.Client, email.MustParse(address), "")
		must(t, err)
		for _, record := range records {
			must(t, person.StoreOf(g.Client).ErasePerson(t.Context(), g.Event, record.Hold))
		}
		want(b, 0)
	}
}

func TestMyTicketsWithholdsDelayedCodes(t *testing.T) {
	t.Parallel()
	s := newSharedSite(t, func(spec *eventspec.Spec) { spec.CodesHoursBefore = 2 })
	s.buy("late", "ann@example.org")
	b := s.signIn("/find", "ann@example.org")
	b.Get(s.Frontend, "/find").WantText("Code not available yet").WantNoText("data-code=", "tickets.pdf")
	b.API(s.Frontend, "GET", "/api/v1/my-tickets?organization=acme", nil).WantText("codes_at_ms").WantNoText(`"qr"`)
}

func TestASignInConfirmsTheAddressAndOpensItsPreferences(t *testing.T) {
	t.Parallel()
	s := newSharedSite(t)
	g := s.Cluster
	for _, name := range []string{"acme", "bolt"} {
		must(t, admin.Of(g.Client).PutOrganization(t.Context(), holdfast.Organization{Name: name}))
	}
	s.buy("late", "ann@example.org")
	s.buy("other", "ann@example.org")
	recordAt := func(organization string) customer.Record {
		address := s.Config.Persons.EmailHash(organization, email.MustParse("ann@example.org"))
		record, err := customer.Store{Client: g.Client}.Read(t.Context(), organization, address)
		must(t, err)
		return record
	}
	edge := serveEdgeOf(s.Frontend)
	for _, f := range []*webtest.Frontend{edge, s.Frontend} {
		b := s.newBrowser()
		b.SignInToMyTickets(f, s.box, "/find?organization=acme", "ann@example.org").WantText("data-code=").WantNoText(" checked>")
		if recordAt("acme").ConfirmedMs == 0 || recordAt("bolt").ConfirmedMs != 0 {
			t.Error("the address should be confirmed at acme, and only there")
		}
		for _, organization := range []string{"acme", "bolt"} {
			b.Form(f, "/find", "/find/preferences", url.Values{"organization": {organization}, "marketing": {"yes"}}).Want(303)
		}
		b.Get(f, "/find").WantText(" checked>")
		if ofAcme, ofBolt := recordAt("acme"), recordAt("bolt"); !strings.HasPrefix(ofAcme.Consent.Wording, "Email me news") || ofBolt.IsSubscribed() {
			t.Errorf("got %+v and %+v, want a consent with its wording at acme only", ofAcme, ofBolt)
		}
		b.API(f, "PUT", "/api/v1/my-tickets/preferences?organization=acme", orders.PreferencesRequest{}).WantText(`"marketing":false`)
	}
}

func TestAFanSignsInToBuyAfterAStrangerHasTypedTheirAddress(t *testing.T) {
	t.Parallel()
	s := newSharedSite(t, func(spec *eventspec.Spec) { spec.HoldRules.SeatsPerBuyer = 1 })
	s.buy("late", "ann@example.org")
	details := checkouthttp.CheckoutRequest{Email: "ann@example.org", Name: "Ann"}
	fan := s.newBrowser()
	h := s.hold(fan, "late", 1)
	fan.RequestCheckout(s.Frontend, h, details).WantError(409, "mailbox_over_limit").WantText("sign in at My tickets")
	fan.SignInToMyTickets(s.Frontend, s.box, "/find", "ann@example.org")
	fan.Checkout(s.Frontend, h, details)
	again := s.signIn("/find", "ann@example.org")
	again.RequestCheckout(s.Frontend, s.hold(again, "late", 1), details).WantError(409, "mailbox_over_limit")
}

func TestOneEmailOpensAllValidCodesAfterExchanges(t *testing.T) {
	t.Parallel()
	p := newChangedPurchase(t)
	p.buyer.Form(p.Frontend, p.Link(p.orders[0]), webtest.Below(p.Link(p.orders[0]), "/email"), nil).Want(303)
	link := linksIn(wantEmailsTo(p.FullShop, "ann@example.org")["ann@example.org"])[0]
	phone := webtest.NewBrowser(t)
	p.wantCodes(phone, link, 4).WantNoText("Code hidden")

	// The email may have been forwarded, so it does not open what is bought later.
	answer, _ := p.Change(p.buyer, p.orders[0], checkouthttp.ChangeRequest{Tickets: []int{4}, Tier: "Best"}, "pm_card_visa")
	answer.WantPayment("sold")
	p.Settle()
	p.wantCodes(phone, link, 3)

	phone.Form(p.Frontend, "/find", "/find", url.Values{"email": {"ann@example.org"}}).Want(200)
	code := webtest.CodeIn(wantEmailsTo(p.FullShop, "ann@example.org")["ann@example.org"].Text)
	phone.Form(p.Frontend, "/find", "/find", url.Values{"action": {"code"}, "code": {code}}).Want(303)
	if codes := codesOn(phone.Get(p.Frontend, "/find")); codes != 4 {
		t.Errorf("My tickets has %d codes, want 4", codes)
	}
	p.wantCodes(phone, link, 4)
}

func TestATransferredTicketIsNotCalledValid(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees+"transfers: {enabled: true}\n")
	b := webtest.NewBrowser(t)
	order := s.Buy(b, 2, "ann@example.org")
	s.Settle()
	b.API(s.Frontend, "POST", "/api/v1/orders/"+order+"/tickets/1/transfer", orders.TransferRequest{Email: "bob@example.org"}).Want(204)
	accept := linksIn(wantEmailsTo(s, "bob@example.org")["bob@example.org"])[0]
	webtest.NewBrowser(t).API(s.Frontend, "POST", webtest.APIOf(accept, ""), orders.AcceptRequest{Name: "Bob"}).Want(200)
	s.Settle()
	answer, _ := s.Change(b, order, checkouthttp.ChangeRequest{Tickets: []int{2}, Date: "second", Section: "Good"}, "pm_card_visa")
	answer.WantPayment("sold")
	if text := wantEmailsTo(s, "ann@example.org")["ann@example.org"].Text; strings.Contains(text, "Still valid") {
		t.Errorf("the email calls Bob's ticket valid:\n%s", text)
	}
	if first := b.Get(s.Frontend, s.Link(order)).Find(`<li class="(ticket[^"]*)"`); first != "ticket" {
		t.Errorf("the page begins with a %q", first)
	}
}

// BenchmarkMyTickets opens the page of a fan with one order in each of ten dates, among the orders of other people for them.
func BenchmarkMyTickets(b *testing.B) {
	const dates = 10
	for _, total := range []int{5_000, 500_000} {
		b.Run(fmt.Sprint(total), func(b *testing.B) {
			g := webtest.NewEmptyCluster(b, testcluster.Config{})
			box := &webtest.Mailbox{}
			var events []holdfast.EventRef
			for date := range dates {
				events = append(events, g.Load(eventspec.Spec{Name: fmt.Sprint("game-", date), Organization: "acme", Currency: "eur",
					Tiers:    []eventspec.Tier{{Name: "A"}},
					Sections: []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: uint32(total / dates)}}}))
			}
			g.Event = events[0]
			s := g.Serve(webtest.WithEmail(box), webtest.WithPersons)
			fan := s.Config.Persons.EmailHash("acme", email.MustParse("ann@example.org"))
			buy := func(n int) error {
				unique := sha256.Sum256(fmt.Append(nil, n))
				address := holdfast.EmailHash(unique[:])
				if n < dates {
					address = fan
				}
				event := events[n%dates]
				h, err := g.Client.Hold(b.Context(), client.HoldRequest{Event: event, Buyer: holdfast.BuyerID(unique[:]),
					Selections: []client.Selection{client.General{Count: 1}}})
				if err != nil {
					return err
				}
				_, err = g.Client.Sell(b.Context(), client.SellRequest{Event: event, Hold: h.ID, Amount: h.Amount,
					SaleKind: holdfast.SoldWithoutCharge, EmailHash: address})
				return err
			}
			const buyers = 500
			var wg sync.WaitGroup
			for first := range buyers {
				wg.Go(func() {
					for n := first; n < total && !b.Failed(); n += buyers {
						if err := buy(n); err != nil {
							b.Error(err)
						}
					}
				})
			}
			wg.Wait()
			browser := webtest.NewBrowser(b)
			if codes := codesOn(browser.SignInToMyTickets(s, box, "/find", "ann@example.org")); codes != dates {
				b.Fatalf("the page has %d codes, want %d", codes, dates)
			}
			for b.Loop() {
				g.Clock.Advance(time.Second) // for the rate limit
				browser.Get(s, "/find").Want(200)
			}
		})
	}
}
