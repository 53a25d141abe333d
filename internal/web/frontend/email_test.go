package frontend

import (
	"context"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// mailbox receives the emails of a test.
type mailbox struct {
	mu   sync.Mutex
	sent []string // each entry is the recipient followed by the email's text
}

func (m *mailbox) Deliver(_ context.Context, message mail.Message) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	attached := ""
	if message.BallotReceipt != nil {
		attached = "attached: " + string(message.BallotReceipt)
	}
	m.sent = append(m.sent, message.To.Email.String()+"\n"+message.Text+attached)
	return nil
}

func (m *mailbox) all() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return append([]string(nil), m.sent...)
}

// link returns the path and query of the first link in the i-th email.
func (m *mailbox) link(i int) string {
	_, link, _ := strings.Cut(m.all()[i], "http://shop.test")
	link, _, _ = strings.Cut(link, "\n")
	return link
}

// withEmail makes the frontend send emails to box.
func withEmail(box *mailbox) func(*Config) {
	return func(c *Config) {
		c.PublicURL = "http://shop.test"
		c.Email = box
	}
}

// withPersons makes the frontend store names and email addresses.
func withPersons(c *Config) {
	c.Persons = person.NewVault(person.RandomMasterKeys(), person.StoreOf(c.Client))
}

// The "find my orders" form emails a link to each order, and its response does not reveal whether any exist. The cluster
// must not store the buyer's address or name in plain text.
func TestFindOrdersByEmailAddress(t *testing.T) {
	t.Run("paid", func(t *testing.T) { findOrdersByEmailAddress(t, pricedSpec()) })
	t.Run("without a checkout block", func(t *testing.T) {
		free := pricedSpec()
		free.PaymentRules = eventspec.PaymentRules{}
		for i := range free.Tiers {
			free.Tiers[i].PriceMinor = 0
		}
		findOrdersByEmailAddress(t, free)
	})
}

func findOrdersByEmailAddress(t *testing.T, spec eventspec.Spec) {
	box := &mailbox{}
	s, money := newPaidShop(t, spec, withEmail(box), withPersons)
	g := s.g
	b := newBrowser(t)
	h := b.hold(s, bestSeats(1))
	if c := b.checkout(s, h, checkouthttp.CheckoutRequest{Email: "Ann@Example.org", Name: "Ann Vogel"}); c.Order == "" {
		money.pay(c.ClientSecret, "pm_card_visa")
	}
	k := b.confirm(s, h).wantPayment("sold")
	ask := func(address string) string {
		return string(newBrowser(t).form(s, "/find", "/find", url.Values{"email": {address}}).want(200).body)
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
	until(t, "the email is sent", func() bool { return len(box.all()) > 0 })
	emails := box.all()
	if len(emails) != 1 || !strings.HasPrefix(emails[0], "ann@example.org\n") ||
		!strings.Contains(emails[0], "http://shop.test/o/ord_") {
		t.Fatalf("%q", emails)
	}
	link := box.link(0)
	// The emailed link is valid for only an hour, so its page must not contain the order's permanent link.
	lasting := s.cfg.Secret.OrderToken(g.event.ID, mustOrder(t, k.Order), 0)
	newBrowser(t).get(s, link).want(200).wantNoText(lasting)
	var order orders.OrderResponse
	newBrowser(t).api(s, "GET", "/api/v1/orders/"+k.Order+link[strings.Index(link, "?"):], nil).want(200).into(&order)
	if !strings.HasSuffix(order.URL, link) {
		t.Errorf("the order's address is %s, want %s", order.URL, link)
	}

	// The buyer corrects their email address on the order's page, and can then find the order by the new address.
	at := "/o/" + k.Order
	emailed := s.cfg.Secret.OrderPath(g.event.ID, mustOrder(t, k.Order), 0)
	newBrowser(t).get(s, emailed).want(200)
	next := b.form(s, at, at+"/email", url.Values{"email": {"anna@example.org"}}).want(303).header.Get("Location")
	newBrowser(t).get(s, next).want(200)
	for _, revoked := range []string{emailed, link} {
		newBrowser(t).get(s, revoked).want(410).wantText("address for this order was changed")
		b.get(s, revoked).want(200) // the buyer's own browser still has access through its cookie
	}
	ask("anna@example.org")
	until(t, "the email is sent to the new address", func() bool { return len(box.all()) > 1 })
	if emails := box.all(); !strings.HasPrefix(emails[1], "anna@example.org\n") {
		t.Errorf("%q", emails)
	}

	link = box.link(1)
	newBrowser(t).get(s, link).want(200)
	g.clock.advance(orders.FoundLinkLife + time.Second)
	newBrowser(t).get(s, link).want(410).wantText("expired after one hour")
	// If a temporary order link expires while its request is being served, the response must not contain the order's
	// permanent link.
	late := httptest.NewRequest("GET", link, nil)
	if s.orders.LinkToken(&server.Request{Request: late}, holdfast.Order{
		Event:         holdfast.EventRef{ID: g.event.ID},
		ID:            mustOrder(t, k.Order),
		TicketVersion: 1,
	}) !=
		late.FormValue("t") {
		t.Error("a link that has just expired was exchanged for another one")
	}
	if strings.Contains(ask("nonsense"), "Look into your email") {
		t.Error("an invalid address was accepted")
	}
}

func TestOnlyTheBuyerAndStaffChangeAnOrdersAddress(t *testing.T) {
	s, money := newPaidShop(t, pricedSpec(), withEmail(&mailbox{}), withPersons)
	g := s.g
	buyer := newBrowser(t)
	friend := newBrowser(t)
	h := buyer.hold(s, bestSeats(1))
	money.pay(buyer.checkout(s, h, annsDetails).ClientSecret, "pm_card_visa")
	id := mustOrder(t, buyer.confirm(s, h).wantPayment("sold").Order)
	at := "/o/" + id.String()
	wantAddress := func(mail, previous string) {
		t.Helper()
		p, _, err := s.cfg.Persons.Lookup(t.Context(), person.StoreOf(g.client), g.event, id.Hold())
		must(t, err)
		if p.Email.String() != mail || p.PreviousEmail.String() != previous {
			t.Errorf("the order has %q after %q, want %q after %q", p.Email, p.PreviousEmail, mail, previous)
		}
	}

	link := s.cfg.Secret.OrderPath(g.event.ID, id, 0)
	friend.get(s, link).want(200).wantText("Send again").wantNoText(`name="email"`)
	action := strings.Replace(link, "?", "/email?", 1)
	friend.form(s, link, action, url.Values{"email": {"friend@example.org"}}).wantRedirect(link)
	friend.get(s, link).wantText("only in the browser used to buy the tickets")
	wantAddress("ann@example.org", "")
	for range 4 { // the friend uses up the resends of the order
		friend.form(s, link, action, nil)
	}

	for _, mail := range []string{"anne@example.org", "anna@example.org"} {
		buyer.form(s, at, at+"/email", url.Values{"email": {mail}}).want(303)
		buyer.get(s, at).want(200).wantText(`name="email"`)
	}
	wantAddress("anna@example.org", "anne@example.org")
	notices := 0
	entries := 0
	for effect, err := range g.client.Effects(t.Context(), g.event) {
		must(t, err)
		if effect.Reason == holdfast.NotificationAddressChanged {
			notices++
		}
	}
	for record, err := range operation.ReadAudit(t.Context(), g.client, g.event) {
		must(t, err)
		if command.AuditValues(record.Command)["new_address"] == true {
			entries++
		}
	}
	if notices != 2 || entries != 2 {
		t.Errorf("two changes gave %d notices and %d entries of the audit log", notices, entries)
	}

	office := operation.New(operation.Config{DataClient: g.client, Vault: s.cfg.Persons})
	change := organizer.BuyerChange{Email: "heir@example.org"}
	change.Event = g.event.Name
	change.Order = id.String()
	if _, err := organizer.ChangeBuyer.Call(t.Context(), office.AsOperator(""), change); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{at, at + "/pay", link, "/api/v1/orders/" + id.String() + "/tickets"} {
		buyer.get(s, path).want(410).wantText("address for this order was changed")
	}
	// Neither does the checkout lead the first browser back to the order.
	current := s.cfg.Secret.OrderToken(g.event.ID, id, 3)
	for _, a := range []answer{buyer.get(s, "/e/evening/checkout"), buyer.confirm(s, h),
		buyer.requestCheckout(s, h, annsDetails)} {
		if strings.Contains(a.header.Get("Location")+string(a.body), current) {
			t.Errorf("the new link is in %v %s", a.header, a.body)
		}
	}
	wantAddress("heir@example.org", "anna@example.org")
	friend.get(s, clustersecret.OrderPagePath(id, current)).want(200)
	newBrowser(t).api(s, "GET", "/api/v1/orders/"+id.String(), nil).wantError(401, "identity_required")
}

// A restore can lose an order whose link the buyer has. The link says what becomes of the tickets and the money.
func TestLinkToALostOrderExplainsIt(t *testing.T) {
	g := newTestCluster(t, signInSpec(eventspec.Anonymous))
	s := g.serve()
	b := newBrowser(t)
	lost := holdfast.HoldID(holdfast.CommandID{1}.ForEvent(g.event.ID)).Order()
	b.get(s, s.cfg.Secret.OrderPath(g.event.ID, lost, 0)).want(410).wantText("lost in an outage", "refunded in full")
	b.get(s, clustersecret.OrderPagePath(lost, "forged")).wantNoText("outage")
}
