package frontend

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/officehttp"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

const shopRules = `title: Gala
organization: acme
venue: {name: Hall, time_zone: UTC}
currency: eur
exchanges: {enabled: true}
add_ons: [{name: Parking, price: "8.00", stock: 50, per_order: 4}]
`

// The shows of a fullShop. In both, Good costs 30 and Best 50.
const (
	twoDatesFile = shopRules + `name: gala
dates: [{starts: 2091-05-02 20:00, name: first}, {starts: 2091-05-03 20:00, name: second}]
tiers: [{name: Good, price: "30.00"}, {name: Best, price: "50.00"}]
sections: [{name: Stalls, tier: Best, rows: "A-C x 20"}, {name: Good, tier: Good, capacity: 60}]
`
	festivalFile = shopRules + `name: first
days:
  - {name: Friday, starts: 2091-09-07 14:00, ends: 2091-09-08 02:00, capacity: 80}
  - {name: Saturday, starts: 2091-09-08 12:00, ends: 2091-09-09 02:00, capacity: 80}
tiers: [{name: Good, price: "30.00", days: [Saturday]}, {name: Best, price: "50.00"}]
sections: [{name: Best, tier: Best, capacity: 60}, {name: Good, tier: Good, capacity: 60}]
`
	withoutFees = "checkout: {mode: test, account: acct_sandbox, invoices: true}\n"
	withFees    = `checkout: {mode: test, account: acct_sandbox, invoices: true, tax: {percent: 19, included: true},
  fees: {per_seat: "1.50", per_order: "2.00", keep: true}}
`
)

// fullShop is a site with everything that tells of an order: pages, both APIs, the dashboard, emails and a webhook.
type fullShop struct {
	*testFrontend
	t      *testing.T
	bank   *bank
	vault  *person.Vault
	staff  organizer.Caller
	owner  *browser
	dates  []holdfast.EventRef
	mu     sync.Mutex
	emails []sentEmail
	hooks  []organizer.WebhookMessage
}

type sentEmail struct {
	mail.Message
	holdfast.Effect
}

type effectKey struct{}

func (s *fullShop) Deliver(ctx context.Context, m mail.Message) error {
	missingvalue.CheckEmail(s.t, m.Subject, m.Text, m.HTML, m.Tickets, m.Invoice)
	s.mu.Lock()
	defer s.mu.Unlock()
	effect, _ := ctx.Value(effectKey{}).(holdfast.Effect)
	s.emails = append(s.emails, sentEmail{m, effect})
	return nil
}

func (s *fullShop) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var message organizer.WebhookMessage
	if body, _ := io.ReadAll(r.Body); json.Unmarshal(body, &message) != nil {
		s.t.Errorf("the webhook has got %s", body)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hooks = append(s.hooks, message)
}

func newFullShop(t *testing.T, file string) *fullShop {
	g := newEmptyCluster(t, testcluster.Config{})
	ctx := t.Context()
	s := &fullShop{t: t, bank: newBank(g), vault: person.NewVault(person.RandomMasterKeys(), person.StoreOf(g.client))}
	s.staff = operation.New(operation.Config{DataClient: g.client, Vault: s.vault, NoRateLimit: true}).AsOperator("acme")
	must(t, admin.Of(g.client).PutOrganization(ctx, holdfast.Organization{Name: "acme", PaymentAccounts: []string{"acct_sandbox"}}))
	staffCall(s, organizer.CreateEvent, organizer.EventFile{File: file})
	for _, date := range staffCall(s, organizer.ListDates, organizer.EventRef{Event: "first"}).Items {
		staffCall(s, organizer.OpenSale, organizer.EventAction{Event: date.Name})
		e, err := g.client.Event(ctx, client.Named(date.Name))
		must(t, err)
		s.dates = append(s.dates, e.EventRef)
	}
	g.event = s.dates[0]
	s.bank.handlers = s.effectHandlers(g)
	s.testFrontend = g.serve(s.bank.payments, func(c *Config) {
		c.Persons = s.vault
		c.Email = s
		c.PublicURL = "http://" + c.Listener.Addr().String()
		c.Limits = Limits{AddressPerSecond: 1e6, AddressBurst: 1e6, SessionPerSecond: 1e6, SessionBurst: 1e6}
	})
	owner := holdfast.User{Organization: "acme", Email: "owner@example.org", Role: holdfast.RoleOwner}
	must(t, conn.Of(g.client).SubmitToDirectory(ctx, &command.PutUser{User: owner}))
	link, err := officehttp.DashboardLink(testSecrets, nil, "", owner.Email, time.Hour)
	must(t, err)
	s.owner = newBrowser(t)
	s.owner.get(s.testFrontend, link)
	return s
}

func (s *fullShop) effectHandlers(g *testCluster) map[holdfast.EffectKind]paymentworker.EffectHandler {
	t := s.t
	reader := ordersummary.NewOrderReader(g.client)
	receipts, err := mail.NewReceipts(mail.ReceiptsConfig{Orders: reader, PersonalData: person.StoreOf(g.client),
		Vault: s.vault, Sender: s, OrderLink: testSecrets.OrderPath, BounceKeys: testSecrets.BounceKeys})
	must(t, err)
	receiver := httptest.NewServer(s)
	t.Cleanup(receiver.Close)
	secret := filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(secret, []byte("whsec_"+base64.StdEncoding.EncodeToString(make([]byte, 32))), 0o600))
	endpoint := webhook.Endpoint{URL: receiver.URL, Organization: "acme", AllowPrivate: true, SecretFiles: []string{secret}}
	hooks, err := webhook.New(webhook.Options{Orders: reader, Vault: s.vault, PersonalData: person.StoreOf(g.client),
		Config: webhook.Config{Endpoints: []webhook.Endpoint{endpoint}}})
	must(t, err)
	t.Cleanup(hooks.Close)
	must(t, webhook.Subscribe(t.Context(), g.client, "acme"))
	return map[holdfast.EffectKind]paymentworker.EffectHandler{
		holdfast.EffectNotify: hooks.Handle,
		holdfast.EffectReceipt: func(ctx context.Context, e holdfast.Effect) error {
			return receipts.Handle(context.WithValue(ctx, effectKey{}, e), e)
		},
	}
}

// staffCall calls an operation that must succeed.
func staffCall[In, Out any](s *fullShop, op organizer.Operation[In, Out], in In) Out {
	s.t.Helper()
	out, err := op.Call(s.t.Context(), s.staff, in)
	must(s.t, err)
	return out
}

// settle waits until the workers have nothing to do, and returns the emails and webhooks since the last call.
func (s *fullShop) settle() (emails []sentEmail, hooks []organizer.WebhookMessage) {
	s.t.Helper()
	until(s.t, "the outbox is empty", func() bool {
		for e, err := range conn.Of(s.g.client).Effects(s.t.Context(), s.g.event.Shard) {
			if err != nil || !e.DeadLettered() {
				return false
			}
		}
		return true
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	emails = s.emails
	hooks = s.hooks
	s.emails = nil
	s.hooks = nil
	return emails, hooks
}

// order reads an order from its shard.
func (s *fullShop) order(id string) holdfast.Order {
	s.t.Helper()
	o, err := s.g.client.GetOrder(s.t.Context(), holdfast.EventRef{ID: mustOrder(s.t, id).Event()}, mustOrder(s.t, id))
	must(s.t, err)
	return o
}

func (s *fullShop) action(id string) organizer.OrderAction {
	return organizer.OrderAction{Event: mustOrder(s.t, id).Event().String(), Order: id}
}

func (s *fullShop) show(id string) organizer.Order {
	s.t.Helper()
	return staffCall(s, organizer.GetOrder, organizer.OrderRef{Event: s.action(id).Event, Order: id})
}

// link returns the path of an order's page, as its emails have it.
func (s *fullShop) link(id string) string {
	o := s.order(id)
	return testSecrets.OrderPath(o.Event.ID, o.ID, o.TicketVersion)
}

func (s *fullShop) dashboard(id string) answer {
	s.t.Helper()
	return s.owner.get(s.testFrontend, "/dashboard/events/"+s.show(id).EventName+"/orders/"+id).want(200)
}

// buy has a browser buy tickets of the section Good for the first date, and returns the order.
func (s *fullShop) buy(b *browser, count int, address string) string {
	s.t.Helper()
	e := s.cachedEvent().Settings()
	section := slices.IndexFunc(e.Spec.Sections, func(section eventspec.Section) bool { return section.Name == "Good" })
	h := b.api(s.testFrontend, "POST", "/api/v1/events/first/holds",
		shop.CreateHoldRequest{General: &shop.GeneralRequest{Section: section, Count: count}}).want(201).hold()
	c := b.checkout(s.testFrontend, h, checkouthttp.CheckoutRequest{Email: address, Name: "Ann"})
	s.bank.pay(c.ClientSecret, "pm_card_visa")
	order := b.confirm(s.testFrontend, h).wantPayment("sold").Order
	b.awaitOrder(s.testFrontend, order, "paid")
	return order
}

// change has a buyer hold a change and confirm it. If there is a difference, they try to pay it with the card. It returns the
// answer of the last step, and the path of the change.
func (s *fullShop) change(b *browser, order string, in checkouthttp.ChangeRequest, card string) (_ answer, path string) {
	s.t.Helper()
	path = "/api/v1/orders/" + order + "/changes"
	a := b.api(s.testFrontend, "POST", path, in)
	if a.status != http.StatusCreated {
		return a, ""
	}
	var held checkouthttp.ChangeResponse
	a.into(&held)
	path += "/" + held.ID
	var begun checkouthttp.CheckoutResponse
	b.api(s.testFrontend, "POST", path+"/checkout", checkouthttp.ChangeConfirmation{DifferenceMinor: held.DifferenceMinor}).
		want(200).into(&begun)
	if begun.Order == "" {
		s.bank.pay(begun.ClientSecret, card)
	}
	return b.api(s.testFrontend, "POST", path+"/confirm", nil), path
}

// atBank has something happen to an order's payment at the provider, and the shop learn of it.
func (s *fullShop) atBank(id string, act sandbox.Act) {
	s.t.Helper()
	o := s.order(id)
	must(s.t, s.bank.Act(payment.Ref(o.Payment), act, sandbox.ActArguments{}))
	_, err := s.bank.worker.Reconcile(s.t.Context(), o.Event, paymentworker.ReconcileOptions{Repair: true})
	must(s.t, err)
}

// setAccount tells the shard that the payment account is connected or not.
func (s *fullShop) setAccount(isConnected bool) {
	s.t.Helper()
	_, err := conn.Of(s.g.client).SubmitToShard(s.t.Context(), s.g.event.Shard,
		&command.SetAccount{Account: "acct_sandbox", Connected: isConnected})
	must(s.t, err)
}

func euros(minor int64) string {
	return locale.English.Money(holdfast.Money{AmountMinor: minor, Currency: "eur"})
}

// wantEmail returns the only email with a reason, which must contain the texts.
func wantEmail(t *testing.T, emails []sentEmail, reason holdfast.NotificationReason, texts ...string) sentEmail {
	t.Helper()
	found := slices.DeleteFunc(slices.Clone(emails), func(e sentEmail) bool { return e.Reason != reason })
	if len(found) != 1 {
		t.Fatalf("%d of %d emails are about %s, want 1", len(found), len(emails), reason)
	}
	for _, text := range texts {
		if !strings.Contains(found[0].Message.Text, text) {
			t.Errorf("the email lacks %q:\n%s", text, found[0].Message.Text)
		}
	}
	return found[0]
}
