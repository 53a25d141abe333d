package frontend_test

import (
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// My tickets has a link to each order, and its form does not reveal whether any exist. The cluster
// must not store the buyer's address or name in plain text.
func TestFindOrdersByEmailAddress(t *testing.T) {
	t.Run("paid", func(t *testing.T) { findOrdersByEmailAddress(t, webtest.PricedSpec()) })
	t.Run("without a checkout block", func(t *testing.T) {
		free := webtest.PricedSpec()
		free.PaymentRules = eventspec.PaymentRules{}
		for i := range free.Tiers {
			free.Tiers[i].PriceMinor = 0
		}
		findOrdersByEmailAddress(t, free)
	})
}

func findOrdersByEmailAddress(t *testing.T, spec eventspec.Spec) {
	box := &webtest.Mailbox{}
	s, money := webtest.NewPaidShop(t, spec, webtest.WithEmail(box), webtest.WithPersons)
	g := s.Cluster
	b := webtest.NewBrowser(t)
	h := b.Hold(s, webtest.BestSeats(1))
	if c := b.Checkout(s, h, checkouthttp.CheckoutRequest{Email: "Ann@Example.org", Name: "Ann Vogel"}); c.Order == "" {
		money.Pay(c.ClientSecret, "pm_card_visa")
	}
	k := b.Confirm(s, h).WantPayment("sold")
	ask := func(address string) string {
		return string(webtest.NewBrowser(t).Form(s, "/find", "/find", url.Values{"email": {address}}).Want(200).Body)
	}
	known := ask("ann@example.org")
	unknown := ask("bob@example.org")
	strip := func(page, address string) string {
		_, page, _ = strings.Cut(page, "<main")
		page, _, _ = strings.Cut(page, `name="csrf"`)
		return strings.ReplaceAll(page, address, "")
	}
	if strip(known, "ann@example.org") != strip(unknown, "bob@example.org") {
		t.Errorf("the answers differ:\n%s\n%s", strip(known, ""), strip(unknown, ""))
	}
	linkOf := func(address string) string {
		return webtest.NewBrowser(t).SignInToMyTickets(s, box, "/find", address).Find(`href="(/o/ord_\w+\?t=[^"]+)"`)
	}
	link := linkOf("ann@example.org")
	// That link is valid for only an hour, so its page must not contain the order's permanent link.
	lasting := s.Config.Secret.OrderToken(g.Event.ID, webtest.MustOrder(t, k.Order), 0)
	webtest.NewBrowser(t).Get(s, link).Want(200).WantNoText(lasting)
	var order orders.OrderResponse
	webtest.NewBrowser(t).API(s, "GET", "/api/v1/orders/"+k.Order+link[strings.Index(link, "?"):], nil).Want(200).Into(&order)
	if !strings.HasSuffix(order.URL, link) {
		t.Errorf("the order's address is %s, want %s", order.URL, link)
	}

	// The buyer corrects their email address on the order's page, and can then find the order by the new address.
	at := "/o/" + k.Order
	emailed := s.Config.Secret.OrderPath(g.Event.ID, webtest.MustOrder(t, k.Order), 0)
	webtest.NewBrowser(t).Get(s, emailed).Want(200)
	next := b.Form(s, at, at+"/email", url.Values{"email": {"anna@example.org"}}).Want(303).Header.Get("Location")
	webtest.NewBrowser(t).Get(s, next).Want(200)
	for _, revoked := range []string{emailed, link} {
		webtest.NewBrowser(t).Get(s, revoked).Want(410).WantText("address for this order was changed")
		b.Get(s, revoked).Want(200) // the buyer's own browser still has access through its cookie
	}
	link = linkOf("anna@example.org")
	webtest.NewBrowser(t).Get(s, link).Want(200)
	g.Clock.Advance(orders.MyLinkLife + time.Second)
	webtest.NewBrowser(t).Get(s, link).Want(410).WantText("expired after one hour")
	// If a temporary order link expires while its request is being served, the response must not contain the order's
	// permanent link.
	late := httptest.NewRequest("GET", link, nil)
	if s.Parts().Orders.LinkToken(&server.Request{Request: late}, holdfast.Order{
		Event:         holdfast.EventRef{ID: g.Event.ID},
		ID:            webtest.MustOrder(t, k.Order),
		TicketVersion: 1,
	}) !=
		late.FormValue("t") {
		t.Error("a link that has just expired was exchanged for another one")
	}
	if strings.Contains(ask("nonsense"), "Check your email") {
		t.Error("an invalid address was accepted")
	}
}

func TestOnlyTheBuyerAndStaffChangeAnOrdersAddress(t *testing.T) {
	s, money := webtest.NewPaidShop(t, webtest.PricedSpec(), webtest.WithEmail(&webtest.Mailbox{}), webtest.WithPersons)
	g := s.Cluster
	buyer := webtest.NewBrowser(t)
	friend := webtest.NewBrowser(t)
	h := buyer.Hold(s, webtest.BestSeats(1))
	money.Pay(buyer.Checkout(s, h, webtest.AnnsDetails).ClientSecret, "pm_card_visa")
	id := webtest.MustOrder(t, buyer.Confirm(s, h).WantPayment("sold").Order)
	at := "/o/" + id.String()
	wantAddress := func(mail, previous string) {
		t.Helper()
		p, _, err := s.Config.Persons.Lookup(t.Context(), person.StoreOf(g.Client), g.Event, id.Hold())
		must(t, err)
		if p.Email.String() != mail || p.PreviousEmail.String() != previous {
			t.Errorf("the order has %q after %q, want %q after %q", p.Email, p.PreviousEmail, mail, previous)
		}
	}

	link := s.Config.Secret.OrderPath(g.Event.ID, id, 0)
	friend.Get(s, link).Want(200).WantText("Send again").WantNoText(`name="email"`)
	action := strings.Replace(link, "?", "/email?", 1)
	friend.Form(s, link, action, url.Values{"email": {"friend@example.org"}}).WantRedirect(link)
	friend.Get(s, link).WantText("only in the browser used to buy the tickets")
	wantAddress("ann@example.org", "")
	for range 4 { // the friend uses up the resends of the order
		friend.Form(s, link, action, nil)
	}

	for _, mail := range []string{"anne@example.org", "anna@example.org"} {
		buyer.Form(s, at, at+"/email", url.Values{"email": {mail}}).Want(303)
		buyer.Get(s, at).Want(200).WantText(`name="email"`)
	}
	wantAddress("anna@example.org", "anne@example.org")
	notices := 0
	entries := 0
	for effect, err := range g.Client.Effects(t.Context(), g.Event) {
		must(t, err)
		if effect.Reason == holdfast.NotificationAddressChanged {
			notices++
		}
	}
	for record, err := range operation.ReadAudit(t.Context(), g.Client, g.Event) {
		must(t, err)
		if command.AuditValues(record.Command)["new_address"] == true {
			entries++
		}
	}
	if notices != 2 || entries != 2 {
		t.Errorf("two changes gave %d notices and %d entries of the audit log; want notices = 2, entries = 2",
			notices, entries)
	}

	office := operation.New(operation.Config{DataClient: g.Client, Vault: s.Config.Persons})
	change := organizer.BuyerChange{Email: "heir@example.org"}
	change.Event = g.Event.Name
	change.Order = id.String()
	if _, err := organizer.ChangeBuyer.Call(t.Context(), office.AsOperator(""), change); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{at, at + "/pay", link, "/api/v1/orders/" + id.String() + "/tickets"} {
		buyer.Get(s, path).Want(410).WantText("address for this order was changed")
	}
	// Neither does the checkout lead the first browser back to the order.
	current := s.Config.Secret.OrderToken(g.Event.ID, id, 3)
	for _, a := range []webtest.Response{buyer.Get(s, "/e/evening/checkout"), buyer.Confirm(s, h),
		buyer.RequestCheckout(s, h, webtest.AnnsDetails)} {
		if strings.Contains(a.Header.Get("Location")+string(a.Body), current) {
			t.Errorf("the new link is in %v %s", a.Header, a.Body)
		}
	}
	wantAddress("heir@example.org", "anna@example.org")
	friend.Get(s, clustersecret.OrderPagePath(id, current)).Want(200)
	webtest.NewBrowser(t).API(s, "GET", "/api/v1/orders/"+id.String(), nil).WantError(401, "identity_required")
}

// A restore can lose an order whose link the buyer has. The link says what becomes of the tickets and the money.
func TestLinkToALostOrderExplainsIt(t *testing.T) {
	g := webtest.NewCluster(t, webtest.SignInSpec(eventspec.Anonymous))
	s := g.Serve()
	b := webtest.NewBrowser(t)
	lost := holdfast.HoldID(holdfast.CommandID{1}.ForEvent(g.Event.ID)).Order()
	b.Get(s, s.Config.Secret.OrderPath(g.Event.ID, lost, 0)).Want(410).WantText("lost in an outage", "refunded in full")
	b.Get(s, clustersecret.OrderPagePath(lost, "forged")).WantNoText("outage")
}
