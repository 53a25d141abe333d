package webtest

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/csv"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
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
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/office/officehttp"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/voucherworker"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

const shopRules = `title: Gala
organization: acme
venue: {name: Hall, time_zone: UTC}
currency: eur
exchanges: {enabled: true}
add_ons: [{name: Programme, price: "3.50", stock: 40, per_order: 3}, {name: Parking, price: "8.00", stock: 50, per_order: 4}]
`

// The shows of a FullShop. Good costs 30 everywhere, so that some exchanges cost nothing, and Best 50, but 56 on the
// second date. Sections are in another order than their tiers. The second date has another venue, time zone and seating
// plan. Only it has the first tier, so every other tier, section and add-on has another number there.
const (
	TwoDatesFile = shopRules + `name: gala
dates:
  - {starts: 2091-05-02 20:00, name: first}
  - starts: 2091-05-03 18:30
    name: second
    venue: {name: Barn, city: Leeds, time_zone: Europe/London, plan: Barn}
    prices: {Best: "56.00"}
tiers: [{name: Box, price: "75.00"}, {name: Good, price: "30.00"}, {name: Best, price: "50.00"}]
sections: [{name: Stalls, tier: Best, rows: "A-C x 20"}, {name: Good, tier: Good, capacity: 60}]
plans:
  - name: Barn
    sections:
      - {name: Good, tier: Good, capacity: 52}
      - {name: Box, tier: Box, rows: "A x 8"}
      - {name: Stalls, tier: Best, rows: "A-D x 16"}
`
	FestivalFile = shopRules + `name: first
days:
  - {name: Friday, starts: 2091-09-07 14:00, ends: 2091-09-08 02:00, capacity: 70}
  - {name: Saturday, starts: 2091-09-08 12:00, ends: 2091-09-09 01:00, capacity: 80}
tiers: [{name: Good, price: "30.00", days: [Saturday]}, {name: Best, price: "50.00"}]
sections: [{name: Best, tier: Best, capacity: 55}, {name: Good, tier: Good, capacity: 60}]
`
	WithoutFees = "checkout: {mode: test, account: acct_sandbox, invoices: true}\n"
	WithFees    = `checkout: {mode: test, account: acct_sandbox, invoices: true, tax: {percent: 19, included: true},
  fees: {per_seat: "1.50", per_order: "2.00", keep: true}}
`
)

// FullShop is a site with everything that tells of an order: pages, both APIs, the dashboard, emails and a webhook.
type FullShop struct {
	*Frontend
	T      *testing.T
	Bank   *Bank
	Vault  *person.Vault
	Staff  organizer.Caller
	Owner  *Browser
	Dates  []holdfast.EventRef
	mu     sync.Mutex
	emails []SentEmail
	hooks  []organizer.WebhookMessage
}

// SentEmail is an email with the effect that caused it.
type SentEmail struct {
	mail.Message
	holdfast.Effect
	Refunds []holdfast.Refund // those that it names, as they were while it was written
}

type emailKey struct{}

// errRefundsChanged has an email written again, because it could tell either state of a refund.
var errRefundsChanged = errors.New("a refund has changed while its email was written")

// refundsIn reads each refund that the topics of an email name.
func refundsIn(ctx context.Context, g *Cluster, e holdfast.Effect) (all []holdfast.Refund, _ error) {
	seen := map[holdfast.RefundID]bool{}
	for _, topic := range ordersummary.NotificationFor(e).Topics() {
		id := holdfast.RefundID{Order: topic.Order, Number: topic.Refund}
		if id.Number == 0 || id.Order.Hold().IsZero() || seen[id] {
			continue
		}
		seen[id] = true
		o, err := g.Client.GetOrder(ctx, holdfast.EventRef{ID: id.Order.Event()}, id.Order)
		if err != nil {
			return nil, err
		}
		all = append(all, o.Refunds[id.Number-1])
	}
	return all, nil
}

func (s *FullShop) Deliver(ctx context.Context, m mail.Message) error {
	missingvalue.CheckEmail(s.T, m.Subject, m.Text, m.HTML, m.Tickets, m.Invoice)
	email, _ := ctx.Value(emailKey{}).(SentEmail)
	email.Message = m
	refunds, err := refundsIn(ctx, s.Cluster, email.Effect)
	if err != nil {
		return err
	}
	if !reflect.DeepEqual(refunds, email.Refunds) {
		return errRefundsChanged
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.emails = append(s.emails, email)
	return nil
}

func (s *FullShop) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var message organizer.WebhookMessage
	if body, _ := io.ReadAll(r.Body); json.Unmarshal(body, &message) != nil {
		s.T.Errorf("the webhook has got %s", body)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hooks = append(s.hooks, message)
}

// NewFullShop creates the show of an event file, opens its sales, and signs its owner in.
func NewFullShop(t *testing.T, file string) *FullShop {
	g := NewEmptyCluster(t, testcluster.Config{})
	ctx := t.Context()
	s := &FullShop{T: t, Bank: NewBank(g), Vault: person.NewVault(person.RandomMasterKeys(), person.StoreOf(g.Client))}
	bank := httptest.NewServer(s.Bank.Handler()) // for a real browser
	t.Cleanup(bank.Close)
	s.Bank.URL = bank.URL
	office := operation.New(operation.Config{DataClient: g.Client, Vault: s.Vault, NoRateLimit: true,
		PaymentLinkPath: Secrets.PaymentLinkPath,
		Signer:          func(ctx context.Context) (*ticketcode.Signer, error) { return Secrets.TicketSigner(ctx, g.Client) }})
	t.Cleanup(office.Close)
	s.Staff = office.AsOperator("acme")
	must(t, admin.Of(g.Client).PutOrganization(ctx, holdfast.Organization{Name: "acme", PaymentAccounts: []string{"acct_sandbox"}}))
	StaffCall(s, organizer.CreateEvent, organizer.EventFile{File: file})
	for _, date := range StaffCall(s, organizer.ListDates, organizer.EventRef{Event: "first"}).Items {
		StaffCall(s, organizer.OpenSale, organizer.EventAction{Event: date.Name})
		e, err := g.Client.Event(ctx, client.Named(date.Name))
		must(t, err)
		s.Dates = append(s.Dates, e.EventRef)
	}
	g.Event = s.Dates[0]
	s.Bank.Handlers = voucherworker.Worker{Client: g.Client, Vault: s.Vault}.Handlers(s.effectHandlers(g))
	s.Frontend = g.Serve(s.Bank.Configure, func(c *frontend.Config) {
		c.Persons = s.Vault
		c.Email = s
		c.PublicURL = "http://" + c.Listener.Addr().String()
		c.Limits = frontend.Limits{AddressPerSecond: 1e6, AddressBurst: 1e6, SessionPerSecond: 1e6, SessionBurst: 1e6}
	})
	owner := holdfast.User{Organization: "acme", Email: "owner@example.org", Role: holdfast.RoleOwner}
	must(t, conn.Of(g.Client).SubmitToDirectory(ctx, &command.PutUser{User: owner}))
	link, err := officehttp.DashboardLink(Secrets, nil, "", owner.Email, time.Hour)
	must(t, err)
	s.Owner = NewBrowser(t)
	s.Owner.Get(s.Frontend, link)
	return s
}

func (s *FullShop) effectHandlers(g *Cluster) map[holdfast.EffectKind]paymentworker.EffectHandler {
	t := s.T
	reader := ordersummary.NewOrderReader(g.Client)
	config := mail.ReceiptsConfig{Orders: reader, PersonalData: person.StoreOf(g.Client),
		Vault: s.Vault, Sender: s, OrderLink: Secrets.OrderPath, PaymentLinkPath: Secrets.PaymentLinkPath, BounceKeys: Secrets.BounceKeys,
		RenewalPath: Secrets.RenewalPath,
		FriendLinks: Secrets, SubscribePath: Secrets.SubscribePath, Customers: customer.Store{Client: g.Client, Vault: s.Vault}}
	withoutCodes, err := mail.NewReceipts(config)
	must(t, err)
	config.Signer, err = Secrets.TicketSigner(t.Context(), g.Client)
	must(t, err)
	withCodes, err := mail.NewReceipts(config)
	must(t, err)
	receiver := httptest.NewServer(s)
	t.Cleanup(receiver.Close)
	secret := filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(secret, []byte("whsec_"+base64.StdEncoding.EncodeToString(make([]byte, 32))), 0o600))
	endpoint := webhook.Endpoint{URL: receiver.URL, Organization: "acme", AllowPrivate: true, SecretFiles: []string{secret}}
	hooks, err := webhook.New(webhook.Options{Orders: reader, Vault: s.Vault, PersonalData: person.StoreOf(g.Client),
		Config: webhook.Config{Endpoints: []webhook.Endpoint{endpoint}}})
	must(t, err)
	t.Cleanup(hooks.Close)
	must(t, webhook.Subscribe(t.Context(), g.Client, "acme"))
	return map[holdfast.EffectKind]paymentworker.EffectHandler{
		holdfast.EffectNotify: hooks.Handle,
		holdfast.EffectReceipt: func(ctx context.Context, e holdfast.Effect) error {
			receipts := withoutCodes // PDFs would slow down the tests of long histories
			if event, err := g.Client.Event(ctx, e.Event); err == nil && event.Spec.Vouchers.Enabled {
				receipts = withCodes
			}
			for {
				refunds, err := refundsIn(ctx, g, e)
				if err == nil {
					err = receipts.Handle(context.WithValue(ctx, emailKey{}, SentEmail{Effect: e, Refunds: refunds}), e)
				}
				if !errors.Is(err, errRefundsChanged) {
					return err
				}
			}
		},
	}
}

// StaffCall calls an operation that must succeed.
func StaffCall[In, Out any](s *FullShop, op organizer.Operation[In, Out], in In) Out {
	s.T.Helper()
	out, err := op.Call(s.T.Context(), s.Staff, in)
	must(s.T, err)
	return out
}

// Settle waits until the workers have nothing to do, and returns the emails and webhooks since the last call.
func (s *FullShop) Settle() (emails []SentEmail, hooks []organizer.WebhookMessage) {
	s.T.Helper()
	s.AwaitEmptyOutbox()
	s.mu.Lock()
	defer s.mu.Unlock()
	emails = s.emails
	hooks = s.hooks
	s.emails = nil
	s.hooks = nil
	return emails, hooks
}

// AwaitEmptyOutbox waits until all effects that are due have been acknowledged.
func (s *FullShop) AwaitEmptyOutbox() {
	s.T.Helper()
	Until(s.T, "the outbox is empty", func() bool {
		for e, err := range conn.Of(s.Cluster.Client).Effects(s.T.Context(), s.Cluster.Event.Shard) {
			if err != nil || !e.DeadLettered() && e.Reason != holdfast.NotificationBankTransferReminder { // which waits for days
				return false
			}
		}
		return true
	})
}

// Order reads an order from its shard.
func (s *FullShop) Order(id string) holdfast.Order {
	s.T.Helper()
	o, err := s.Cluster.Client.GetOrder(s.T.Context(), holdfast.EventRef{ID: MustOrder(s.T, id).Event()}, MustOrder(s.T, id))
	must(s.T, err)
	return o
}

func (s *FullShop) Action(id string) organizer.OrderAction {
	return organizer.OrderAction{Event: MustOrder(s.T, id).Event().String(), Order: id}
}

func (s *FullShop) Show(id string) organizer.Order {
	s.T.Helper()
	return StaffCall(s, organizer.GetOrder, organizer.OrderRef{Event: s.Action(id).Event, Order: id})
}

// Link returns the path of an order's page, as its emails have it.
func (s *FullShop) Link(id string) string {
	o := s.Order(id)
	return Secrets.OrderPath(o.Event.ID, o.ID, o.TicketVersion)
}

// Dashboard returns the owner's page of an order. It waits if the test has outrun the rate limit of staff.
func (s *FullShop) Dashboard(id string) (page Response) {
	s.T.Helper()
	Until(s.T, "the rate limit allows the page", func() bool {
		page = s.Owner.Get(s.Frontend, "/dashboard/events/"+s.Show(id).EventName+"/orders/"+id)
		return page.Status != http.StatusTooManyRequests
	})
	return page.Want(200)
}

// Buy has a browser buy tickets of the section Good for the first date, and returns the order.
func (s *FullShop) Buy(b *Browser, count int, address string) string {
	s.T.Helper()
	return s.BuyAs(b, count, checkouthttp.CheckoutRequest{Email: address, Name: "Ann"})
}

// BuyAs is Buy with other details at the checkout, such as a promo code.
func (s *FullShop) BuyAs(b *Browser, count int, details checkouthttp.CheckoutRequest) string {
	s.T.Helper()
	e := s.CachedEvent().Settings()
	section := slices.IndexFunc(e.Spec.Sections, func(section eventspec.Section) bool { return section.Name == "Good" })
	h := b.API(s.Frontend, "POST", "/api/v1/events/first/holds",
		shop.CreateHoldRequest{General: &shop.GeneralRequest{Section: section, Count: count}}).Want(201).Hold()
	c := b.Checkout(s.Frontend, h, details)
	s.Bank.Pay(c.ClientSecret, "pm_card_visa")
	order := b.Confirm(s.Frontend, h).WantPayment("sold").Order
	b.AwaitOrder(s.Frontend, order, "paid")
	return order
}

// Change has a buyer hold a change and confirm it. If there is a difference, they try to pay it with the card. It returns the
// answer of the last step, and the path of the change.
func (s *FullShop) Change(b *Browser, order string, in checkouthttp.ChangeRequest, card string) (_ Response, path string) {
	s.T.Helper()
	path = "/api/v1/orders/" + order + "/changes"
	a := b.API(s.Frontend, "POST", path, in)
	if a.Status != http.StatusCreated {
		return a, ""
	}
	var held checkouthttp.ChangeResponse
	a.Into(&held)
	path += "/" + held.ID
	var begun checkouthttp.CheckoutResponse
	b.API(s.Frontend, "POST", path+"/checkout", checkouthttp.ChangeConfirmation{DifferenceMinor: held.DifferenceMinor}).
		Want(200).Into(&begun)
	if begun.Order == "" {
		s.Bank.Pay(begun.ClientSecret, card)
	}
	return b.API(s.Frontend, "POST", path+"/confirm", nil), path
}

// AtBank has something happen to an order's payment at the provider, and the shop learn of it.
func (s *FullShop) AtBank(id string, act sandbox.Act) {
	s.T.Helper()
	o := s.Order(id)
	must(s.T, s.Bank.Act(payment.Ref(o.Payment), act, sandbox.ActArguments{}))
	_, err := s.Bank.worker.Reconcile(s.T.Context(), o.Event, paymentworker.ReconcileOptions{Repair: true})
	must(s.T, err)
}

// WantReconciled fails the test if the provider and the shard differ on a payment of an event.
func (s *FullShop) WantReconciled(event holdfast.EventRef) {
	s.T.Helper()
	result, err := s.Bank.worker.Reconcile(s.T.Context(), event, paymentworker.ReconcileOptions{})
	if err != nil || len(result.Differences) > 0 {
		s.T.Errorf("the reconciliation: %+v, %v", result, err)
	}
}

// SetAccount tells the shard that the payment account is connected or not.
func (s *FullShop) SetAccount(isConnected bool) {
	s.T.Helper()
	_, err := conn.Of(s.Cluster.Client).SubmitToShard(s.T.Context(), s.Cluster.Event.Shard,
		&command.SetAccount{Account: "acct_sandbox", Connected: isConnected})
	must(s.T, err)
}

func Euros(minor int64) string {
	return locale.English.Money(holdfast.Money{AmountMinor: minor, Currency: "eur"})
}

// WantEmail returns the only email with a reason, which must contain the texts.
func WantEmail(t *testing.T, emails []SentEmail, reason holdfast.NotificationReason, texts ...string) SentEmail {
	t.Helper()
	found := slices.DeleteFunc(slices.Clone(emails), func(e SentEmail) bool { return e.Reason != reason })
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

// ReportRow returns an order's cells in the report of orders, by their headings.
func (s *FullShop) ReportRow(o *holdfast.Order) map[string]any {
	file := StaffCall(s, organizer.GetReport,
		organizer.ReportRequest{EventRef: organizer.EventRef{Event: o.Event.ID.String()}, Report: "orders", Format: "csv"})
	var text bytes.Buffer
	must(s.T, file.Write(&text))
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(text.String(), "\ufeff"))).ReadAll()
	must(s.T, err)
	cells := map[string]any{}
	for _, row := range rows {
		for i := range row {
			if row[0] == o.ID.String() {
				cells[rows[0][i]] = row[i]
			}
		}
	}
	return cells
}

func (s *FullShop) Apply(file string) {
	s.T.Helper()
	in := organizer.EventFile{File: file}
	StaffCall(s, organizer.UpdateEvent, organizer.EventUpdate{EventAction: organizer.EventAction{Event: "first"}, EventFile: in,
		Version: StaffCall(s, organizer.PlanEvent, in).Version, Confirm: true})
}
