package frontend_test

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/accounts"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// This file changes each setting in the directory while frontends run. The changes go past the frontends, as from another
// process, so that none is told. Each must use the new value soon.

// changeDelayMax is how long a running process may go on with an old value.
const changeDelayMax = 5 * time.Second

// A setting is something in the directory that a running process uses, and may keep a copy of.
type setting struct {
	name     string
	commands string // the directory's commands that change it
	// values are set one after the other. Each is read, so that a process has it in its cache when the next is set.
	values              []string
	set                 func(s *runningSite, value string)
	read                func(s *runningSite, f *webtest.Frontend) string
	paymentFrontendOnly bool // edge frontends do not use it
}

var directorySettings = []setting{
	{
		name: "payment account", commands: "put_payment_account", values: []string{"connected", "none", "connected"},
		set: func(s *runningSite, value string) {
			if value == "none" {
				must(s, s.store().Remove(s.Context(), "acme", "", "acct_acme"))
				return
			}
			s.connect()
		},
		read: func(_ *runningSite, f *webtest.Frontend) string {
			if providerInfo(f).PublishableKey != "" {
				return "connected"
			}
			return "none"
		},
	},
	{
		name: "payment account: SecretKey", values: []string{"sk_test_first", "sk_test_second"}, paymentFrontendOnly: true,
		set: func(s *runningSite, value string) {
			s.keys.SecretKey = payment.NewSecret(value)
			s.connect()
		},
		read: func(s *runningSite, f *webtest.Frontend) string {
			s.secretKeyUsed.Store("")
			must(s, s.sendStripeWebhook(f, s.keys.WebhookSecrets[0].Reveal())) // the frontend then asks for the payment
			return s.secretKeyUsed.Load().(string)
		},
	},
	{
		name: "payment account: WebhookSecrets", values: []string{"whsec_a", "whsec_a whsec_b", "whsec_b"},
		paymentFrontendOnly: true,
		set: func(s *runningSite, value string) {
			s.keys.WebhookSecrets = nil
			for _, secret := range strings.Fields(value) {
				s.keys.WebhookSecrets = append(s.keys.WebhookSecrets, payment.NewSecret(secret))
			}
			s.connect()
		},
		read: func(s *runningSite, f *webtest.Frontend) string {
			isRefused := func(secret string) bool { return s.sendStripeWebhook(f, secret) != nil }
			return strings.Join(slices.DeleteFunc([]string{"whsec_a", "whsec_b"}, isRefused), " ")
		},
	},
	{
		name: "payment account: PublishableKey", values: []string{"pk_test_first", "pk_test_second"},
		set: func(s *runningSite, value string) {
			s.keys.PublishableKey = value
			s.connect()
		},
		read: func(_ *runningSite, f *webtest.Frontend) string { return providerInfo(f).PublishableKey },
	},
	{
		name: "payment account: Methods", values: []string{"card ideal", "card"},
		set: func(s *runningSite, value string) {
			s.keys.Methods = strings.Fields(value)
			s.connect()
		},
		read: func(_ *runningSite, f *webtest.Frontend) string { return strings.Join(providerInfo(f).Methods, " ") },
	},
	{
		name: "payment account: RequestsPerSecond", values: []string{"400", "200"}, paymentFrontendOnly: true,
		set: func(s *runningSite, value string) {
			_, err := fmt.Sscan(value, &s.keys.RequestsPerSecond)
			must(s, err)
			s.connect()
		},
		read: func(_ *runningSite, f *webtest.Frontend) string { return fmt.Sprint(providerInfo(f).RequestsPerSecond) },
	},

	{
		name: "profile", commands: "put_profile", values: []string{"First name", "Second name"},
		set: func(s *runningSite, value string) {
			s.profile.Profile.Name = value
			s.putProfile()
		},
		read: func(_ *runningSite, f *webtest.Frontend) string {
			return foundOnAll(f, []string{"/organizers/acme", "/e/evening"}, "First name", "Second name")
		},
	},
	{
		name: "logo", values: []string{"red", "blue"},
		set: func(s *runningSite, value string) {
			s.profile.Profile.Logo.Hash = value
			s.profile.Logo = []byte(`<svg xmlns="http://www.w3.org/2000/svg" fill="` + value + `"/>`)
			s.putProfile()
		},
		read: func(s *runningSite, f *webtest.Frontend) string {
			b, err := f.Brands().Of(s.Context(), "acme")
			must(s, err)
			return foundOnAll(f, []string{b.Look(locale.English).LogoURL}, "red", "blue")
		},
	},
	{
		name: "translations", commands: "put_translations", values: []string{"Ein Abend", "Eine Nacht"},
		set: func(s *runningSite, value string) {
			s.submit(&command.PutTranslations{Organization: "acme",
				Translations: []organization.Translation{{Language: "de", Original: "An evening", Text: value}}})
		},
		read: func(_ *runningSite, f *webtest.Frontend) string {
			return foundOnAll(f, []string{"/e/evening?lang=de"}, "Ein Abend", "Eine Nacht")
		},
	},

	{
		name: "webhook", commands: "put_webhook", values: []string{"/first", "/second", ""}, paymentFrontendOnly: true,
		set: func(s *runningSite, path string) {
			put := &command.PutWebhook{Organization: "acme", Webhook: organization.Webhook{ID: "wh_1"}}
			if path != "" {
				put.Webhook.URL = s.receiver.URL + path
				_, put.Secret = webhook.NewSecret(s.vault, "acme", "wh_1")
			}
			s.submit(put)
		},
		read: func(s *runningSite, _ *webtest.Frontend) string {
			s.receiver.lastPath.Store("")
			must(s, s.webhooks.Send(s.Context(), s.paid))
			return s.receiver.lastPath.Load().(string)
		},
	},

	{
		// Of all operations, only scans keep their sender's role for a moment.
		name: "role", commands: "put_user", values: []string{"may scan", "may not scan"}, paymentFrontendOnly: true,
		set: func(s *runningSite, value string) {
			var err error
			if value == "may scan" {
				s.apiKey, err = organizer.CreateAPIKey.Call(s.Context(), s.operator,
					organizer.APIKeyRequest{Name: "door", Role: holdfast.RoleCheckIn})
			} else {
				_, err = organizer.RevokeAPIKey.Call(s.Context(), s.operator, organizer.APIKeyRef{Name: "door"})
			}
			must(s, err)
		},
		read: func(s *runningSite, f *webtest.Frontend) string {
			api := &organizer.Client{URL: "http://127.0.0.1", Token: s.apiKey.Key, HTTP: inProcess(f)}
			scan := organizer.ScanRequest{Ticket: "K7M3QXA-2", Door: "North"}
			scan.Event = "evening"
			if _, err := organizer.ScanTicket.Call(s.Context(), api, scan); err != nil {
				s.Log(err)
				return "may not scan"
			}
			return "may scan"
		},
	},

	{
		name: "signing key of another frontend", commands: "put_key", values: []string{"valid", "valid"},
		set: func(s *runningSite, _ string) { s.frontends[0].Parts().Queue.SigningKeys.Rotate(s.Context()) },
		read: func(s *runningSite, f *webtest.Frontend) string {
			token := queue.Token{Event: s.g.Event.ID}
			text := token.Issue(webtest.Secrets.Keys(hashdomain.QueueTokenKey, token.Event),
				s.frontends[0].Parts().Queue.SigningKeys.Signer(), time.Now())
			if err := f.Parts().Queue.SigningKeys.Verify(s.Context(), &token, text); err != nil {
				return err.Error()
			}
			return "valid"
		},
	},

	{
		name: "list of events", commands: "assign_event", values: []string{"matinee", "matinee encore"},
		set: func(s *runningSite, value string) { s.g.Load(acmeSpec(value[strings.LastIndex(value, " ")+1:])) },
		read: func(_ *runningSite, f *webtest.Frontend) string {
			return foundOnAll(f, []string{"/api/v1/events"}, "matinee", "encore")
		},
	},
	{
		// The sale opens again after a migration. A frontend that still watched the old shard would miss that.
		name: "shard of an event", commands: "reassign_event", values: []string{"paused", "open"},
		set: func(s *runningSite, value string) {
			sale := &command.SetSale{State: holdfast.SalePaused}
			if value == "open" {
				var err error
				s.g.Event, err = admin.Of(s.g.Client).MigrateEvent(s.Context(), s.g.Event, 3-s.g.Event.Shard)
				must(s, err)
				sale.State = holdfast.SaleOpen
			}
			must(s, conn.Of(s.g.Client).Send(s.Context(), s.g.Event, sale))
		},
		read: func(_ *runningSite, f *webtest.Frontend) string {
			return strings.Trim(foundOnAll(f, []string{"/api/v1/events/evening"}, `"open"`, `"paused"`), `"`)
		},
	},

	{
		name: "rehearsal", commands: "start_rehearsal host_rehearsal stop_rehearsal end_rehearsal",
		values: []string{"running", "none", "running"},
		set:    (*runningSite).setRehearsal,
		read: func(s *runningSite, f *webtest.Frontend) string {
			if f.Accounts().ByID(checkout.RehearsalAccount(s.rehearsal)) != nil {
				return "running"
			}
			return "none"
		},
	},
}

// notSettings says why the directory's other commands need no row in directorySettings.
var notSettings = map[string]string{
	"put_ticket_salt":   "it never changes",
	"put_payment_mode":  "a frontend compares it with its own flags when it starts",
	"put_organization":  "nodes enforce it, from their replicas",
	"put_removal":       "package serve follows it: see TestARemovalReachesARunningFrontend",
	"add_shard":         "clients learn of it from their routes, and each read across shards asks for their number",
	"finish_events":     "it comes with the other changes of the list of events",
	"assign_dates":      "it comes with the other changes of the list of events",
	"put_venue":         "each request reads it",
	"put_seating_plan":  "each request reads it",
	"end_session":       "each request reads it, with the roles",
	"put_invitation":    "each request reads it",
	"answer_invitation": "each request reads it",
	"note_key_use":      "it is only shown",
	"record_delivery":   "each retry reads it",

	"put_bank_records":     "each request reads it",
	"put_customer":         "each request reads it",
	"record_email_problem": "each bulk email reads it",
}

func TestEveryCommandOfTheDirectoryChangesASettingOrDoesNot(t *testing.T) {
	for _, kind := range command.Kinds() {
		changes := slices.ContainsFunc(directorySettings, func(s setting) bool {
			return slices.Contains(strings.Fields(s.commands), kind.String())
		})
		if kind.ForDirectory() && changes == (notSettings[kind.String()] != "") {
			t.Errorf("%s must be either in directorySettings or in notSettings", kind)
		}
	}
	for field := range reflect.TypeFor[accounts.Settings]().Fields() {
		name := "payment account: " + field.Name
		hasRow := slices.ContainsFunc(directorySettings, func(s setting) bool { return s.name == name })
		if !hasRow && field.Name != "FromSettings" { // only the directory uses that
			t.Errorf("accounts.Settings.%s has no row in directorySettings", field.Name)
		}
	}
}

//holdfast:race
func TestAChangedSettingReachesRunningFrontends(t *testing.T) {
	receiver := newWebhookReceiver(t)
	for _, setting := range directorySettings {
		t.Run(setting.name, func(t *testing.T) {
			webtest.InVirtualTime(t, func(t *testing.T) {
				s := newRunningSite(t, receiver)
				for _, value := range setting.values {
					setting.set(s, value)
					time.Sleep(changeDelayMax)
					for _, f := range s.frontends {
						if setting.paymentFrontendOnly && f.Config.PaymentFrontends != nil {
							continue
						}
						if got := setting.read(s, f); got != value {
							t.Errorf("the %s frontend has %q, want %q", f.Config.Name, got, value)
						}
					}
				}
			})
		})
	}
}

// webhookReceiver is an organizer's server. It must be made outside the bubble, whose time would wait for its listener.
type webhookReceiver struct {
	*httptest.Server
	lastPath atomic.Value // a string
}

func newWebhookReceiver(t *testing.T) *webhookReceiver {
	receiver := &webhookReceiver{}
	receiver.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		receiver.lastPath.Store(r.URL.Path)
		w.Header().Set("Connection", "close") // an idle connection would stop the bubble's time too
	}))
	t.Cleanup(receiver.Close)
	return receiver
}

// runningSite is a payment frontend with a sender of webhooks, and an edge frontend. The organization acme has an event
// with one order.
type runningSite struct {
	*testing.T
	g         *webtest.Cluster
	frontends []*webtest.Frontend
	webhooks  *webhook.Webhooks
	receiver  *webhookReceiver
	paid      ordersummary.Notification
	vault     *person.Vault
	operator  organizer.Caller

	provider      http.RoundTripper // takes any secret key
	secretKeyUsed atomic.Value      // a string: that of the latest request for the unknown payment

	// What was set last.
	keys      accounts.Settings
	profile   command.PutProfile
	apiKey    organizer.APIKey
	rehearsal string
}

func acmeSpec(name string) eventspec.Spec {
	spec := webtest.VenueSpec(name)
	spec.Organization = "acme"
	return spec
}

func newRunningSite(t *testing.T, receiver *webhookReceiver) *runningSite {
	s := &runningSite{T: t, g: webtest.NewEmptyCluster(t, testcluster.Config{Shards: 2, Wall: time.Now()}), receiver: receiver}
	c := s.g.Client
	s.vault = person.NewVault(person.RandomMasterKeys(), person.StoreOf(c))
	s.keys = accounts.Settings{SecretKey: payment.NewSecret("sk_test_a"), PublishableKey: "pk_test_a",
		WebhookSecrets: []payment.Secret{payment.NewSecret("whsec_a")}}
	s.openProvider()
	operations := operation.New(operation.Config{DataClient: c})
	t.Cleanup(operations.Close)
	s.operator = operations.AsOperator("acme")

	s.g.Event = s.g.Load(acmeSpec("evening"))
	hold, err := c.Hold(t.Context(), client.HoldRequest{Event: s.g.Event, Buyer: holdfast.BuyerID{1},
		Selections: []client.Selection{client.SeatIndexes{20}}})
	must(t, err)
	order, err := c.Sell(t.Context(),
		client.SellRequest{Event: s.g.Event, Hold: hold.ID, SaleKind: holdfast.SoldWithoutCharge, Amount: hold.Amount})
	must(t, err)
	s.paid = ordersummary.Notification{Event: s.g.Event, Order: order.ID, Reason: holdfast.NotificationPaid}
	s.webhooks, err = webhook.New(webhook.Options{Client: c, Orders: ordersummary.NewOrderReader(c), Vault: s.vault,
		Config: webhook.Config{AllowPrivate: true}})
	must(t, err)
	t.Cleanup(s.webhooks.Close)

	info := checkout.ProviderInfo{Name: "sandbox", TestMode: true}
	s.serve("payment", func(cfg *frontend.Config) {
		cfg.Persons = s.vault
		cfg.OwnAccounts = &checkout.OwnAccounts{Store: s.store(), Info: info,
			Worker: paymentworker.Config{Client: cfg.Client, Name: cfg.Name, Stats: &paymentworker.Stats{}}}
	})
	forwarded, err := checkout.NewForwardedPayments(webtest.Secrets.ForwardingKeys, []string{"https://payment"}, info)
	must(t, err)
	s.serve("edge", func(cfg *frontend.Config) {
		cfg.Payments = forwarded
		cfg.PaymentFrontends = forwarded
	})
	return s
}

func (s *runningSite) serve(name string, change func(*frontend.Config)) {
	s.frontends = append(s.frontends, s.g.Serve(func(cfg *frontend.Config) { cfg.Name = name }, change))
}

func (s *runningSite) openProvider() {
	bank, err := sandbox.New(sandbox.Config{Account: "acct_acme"})
	must(s, err)
	s.Cleanup(func() { bank.Close() })
	key, _ := bank.Keys()
	s.provider = sandbox.HandlerTransport(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/pi_unknown") {
			s.secretKeyUsed.Store(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
		}
		r.Header.Set("Authorization", "Bearer "+key.Reveal())
		bank.Handler().ServeHTTP(w, r)
	}))
}

func (s *runningSite) store() *accounts.Store {
	return &accounts.Store{Client: s.g.Client, Vault: s.vault,
		Connector: stripe.Connector{BaseURL: "http://bank", Transport: s.provider}}
}

func (s *runningSite) connect() {
	_, err := s.store().Put(s.Context(), "acme", "", s.keys)
	must(s, err)
}

func (s *runningSite) submit(c command.Command) {
	s.Helper()
	must(s, conn.Of(s.g.Client).SubmitToDirectory(s.Context(), c))
}

func (s *runningSite) putProfile() {
	put := s.profile
	put.Organization = "acme"
	s.submit(&put)
	s.profile.Version++
}

// setRehearsal stops the rehearsal, or starts a new one that another process hosts.
func (s *runningSite) setRehearsal(state string) {
	if state == "none" {
		s.submit(&command.StopRehearsal{Organization: "acme", Rehearsal: s.rehearsal})
		return
	}
	if s.rehearsal != "" {
		s.submit(&command.EndRehearsal{Rehearsal: s.rehearsal, Process: "other", Failure: "it was stopped"})
	}
	s.rehearsal = fmt.Sprint(time.Now().Unix())
	s.submit(&command.StartRehearsal{Organization: "acme", Rehearsal: s.rehearsal, Original: "evening",
		Key:  make([]byte, organization.RehearsalKeyBytes),
		Plan: organization.RehearsalPlan{Visitors: 10, Generators: 1, ArrivalSeconds: 1, SaleSeconds: 1}})
	s.submit(&command.HostRehearsal{Rehearsal: s.rehearsal, Host: organization.RehearsalHost{Process: "other",
		URL: "http://other", Copies: []holdfast.EventID{99}, ProviderLimit: 100}})
}

// sendStripeWebhook tells a frontend of a payment that does not exist.
func (s *runningSite) sendStripeWebhook(f *webtest.Frontend, secret string) error {
	body := `{"type": "payment_intent.canceled", "data": {"object": {"id": "pi_unknown"}}}`
	return f.Accounts().HandleWebhook(s.Context(), "acme", []byte(body), stripeSignature(secret, []byte(body)))
}

// providerInfo is that of acme's account. It has no key if the frontend does not have the account.
func providerInfo(f *webtest.Frontend) (none checkout.ProviderInfo) {
	if payments := f.Accounts().ByID("acct_acme"); payments != nil {
		return payments.ProviderInfo()
	}
	return none
}

// inProcess returns an HTTP client whose requests go to a frontend's handler.
func inProcess(f *webtest.Frontend) *http.Client {
	return &http.Client{Transport: sandbox.HandlerTransport(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.RemoteAddr = "127.0.0.1:1000"
		f.Handler().ServeHTTP(w, r)
	}))}
}

// foundOnAll returns those of the texts that are on all of the pages.
func foundOnAll(f *webtest.Frontend, paths []string, texts ...string) string {
	for _, path := range paths {
		response, err := inProcess(f).Get("http://127.0.0.1" + path)
		must(f.Cluster.T, err)
		body, err := io.ReadAll(response.Body)
		must(f.Cluster.T, cmp.Or(err, response.Body.Close()))
		texts = slices.DeleteFunc(texts, func(text string) bool { return !strings.Contains(string(body), text) })
	}
	return strings.Join(texts, " ")
}
