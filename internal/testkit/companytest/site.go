// Package companytest serves a small company (package company) for a test: a cluster in memory, with certificates, and
// real frontends on loopback. Its own tests open every page, call every operation in every role, and compare a
// transcript of all answers, emails and webhooks with testdata.
package companytest

import (
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/ca"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/office/officehttp"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
	"github.com/holdfast-db/holdfast/internal/payment/voucherworker"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// Account is the company's account at the payment sandbox.
const Account = "acct_sandbox"

// Small is the size that most tests want: the ten events, and a past and a coming one of another organization each.
var Small = company.Size{Events: 12, Coming: 1, Orders: 4}

// Site is a company whose year has ended just now. The cluster's clocks stand still from then on. It has no frontend until
// Serve is called. Everything stops when the test ends.
type Site struct {
	*company.Company
	Cluster  *testcluster.Cluster
	Operator *client.Client
	Secrets  *clustersecret.Secrets
	Vault    *person.Vault
	Sandbox  *sandbox.Server // has all payments of the year
	Mailbox  *mail.Mailbox   // has the emails that the frontends send themselves, such as sign-in codes

	tb              testing.TB
	ca              *ca.CA
	paymentFrontend *identity.Identity
	fromSandbox     http.Handler // gets the sandbox's webhooks, if a test adds an endpoint with sandboxSecret
}

var sandboxSecret = payment.NewSecret("whsec_company")

// New makes a company of this size.
func New(tb testing.TB, size company.Size) *Site {
	tb.Helper()
	return newSite(tb, size, false)
}

// newSite makes a company. One for the transcript has no sockets, and the same ids of events in every run.
func newSite(tb testing.TB, size company.Size, forTranscript bool) *Site {
	tb.Helper()
	s := &Site{tb: tb, Secrets: clustersecret.New(secretfile.Secret{1}), Mailbox: &mail.Mailbox{}}
	tb.Cleanup(func() {
		for _, m := range s.Mailbox.Messages() {
			missingvalue.CheckEmail(tb, m.Subject, m.Text, m.HTML, m.Tickets, m.Invoice)
		}
	})
	var err error
	s.ca, err = ca.Create(tb.TempDir(), "tickets.example.org")
	s.must(err)
	now := time.Now()
	s.Cluster = testcluster.New(tb,
		testcluster.Config{Identity: s.Identity(identity.Member), Loopback: !forTranscript, Wall: company.Founded(now)})
	s.Operator = s.client(s.Identity(identity.Operator))
	s.paymentFrontend = s.Identity(identity.Payment)
	s.Vault = s.vault(s.Operator)
	const limit = 100_000
	webhooks := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.fromSandbox.ServeHTTP(w, r) })
	s.Sandbox, err = sandbox.New(sandbox.Config{Account: Account, Transport: sandbox.HandlerTransport(webhooks),
		ReadsPerSecond: limit, WritesPerSecond: limit, TotalPerSecond: limit})
	s.must(err)
	tb.Cleanup(func() { s.Sandbox.Close() })

	s.Company, err = company.Build(tb.Context(), company.Config{
		Size:     size,
		Operator: s.Operator,
		Frontend: s.client(s.paymentFrontend),
		Identity: s.paymentFrontend,
		Secrets:  s.Secrets,
		Account:  Account,
		Sandbox:  s.Sandbox,
		Now:      now,
		SetClock: func(to time.Time) error {
			s.Cluster.SetWall(to)
			return nil
		},
		Sequential: forTranscript,
	})
	s.must(err)
	return s
}

// Identity issues a certificate.
func (s *Site) Identity(role identity.Role) *identity.Identity {
	dir := s.tb.TempDir()
	_, err := s.ca.Issue(role, "n1", dir, time.Hour)
	s.must(err)
	i, err := identity.Load(dir, nil)
	s.must(err)
	s.tb.Cleanup(func() { i.Close() })
	return i
}

func (s *Site) client(i *identity.Identity) *client.Client {
	return s.Cluster.Client(client.WithCredentials(i.ClientCredentials()))
}

func (s *Site) vault(c *client.Client) *person.Vault {
	return person.NewVault(person.NewMasterKeys(s.Secrets.Set), person.StoreOf(c))
}

// Frontend is a frontend of a Site.
type Frontend struct {
	*frontend.Server
	URL string
	// Transport carries the requests of the browsers that SignIn returns. nil means the network.
	Transport http.RoundTripper

	site     *Site
	provider checkout.ProviderInfo
}

// Serve starts a payment frontend, which also serves the sandbox. Its worker captures and refunds payments, and sends
// no receipts or webhooks. The changes are applied to its configuration.
func (s *Site) Serve(changes ...func(*frontend.Config)) *Frontend {
	s.tb.Helper()
	c := s.client(s.paymentFrontend)
	secret, _ := s.Sandbox.Keys()
	provider, err := stripe.New(stripe.Config{APIKey: secret, BaseURL: "http://127.0.0.1", Transport: s.Sandbox.Transport(),
		WebhookSecrets: []payment.Secret{sandboxSecret}})
	s.must(err)
	worker := webtest.StartWorker(s.tb,
		paymentworker.Config{Client: c, Provider: provider, Name: "companytest", ReconcileEvery: -1,
			Traits: s.vault(c).AccountKey, Handlers: voucherworker.Worker{Client: c, Vault: s.vault(c)}.Handlers(nil)})
	info := webtest.SandboxInfo(s.Sandbox)
	cfg := frontend.Config{Client: c, Identity: s.paymentFrontend, Persons: s.vault(c), Email: s.Mailbox, Mailbox: s.Mailbox,
		Payments: checkout.NewDirectPayments(c, provider, worker, info), Sandbox: s.Sandbox.Handler()}
	for _, change := range changes {
		change(&cfg)
	}
	return s.serve(cfg, info)
}

// Edge starts an edge frontend that uses this payment frontend.
func (f *Frontend) Edge() *Frontend {
	s := f.site
	s.tb.Helper()
	info := f.provider
	info.SandboxURL = f.URL
	forwarded, err := checkout.NewForwardedPayments(s.Secrets.ForwardingKeys, []string{f.URL}, info)
	s.must(err)
	edge := s.Identity(identity.Edge)
	c := s.client(edge)
	return s.serve(frontend.Config{Client: c, Identity: edge, Persons: s.vault(c), Email: s.Mailbox, Payments: forwarded,
		PaymentFrontends: forwarded}, info)
}

func (s *Site) serve(cfg frontend.Config, provider checkout.ProviderInfo) *Frontend {
	cfg.Secret = s.Secrets
	cfg.Limits.SessionPerSecond = 1000 // a test clicks faster than a person
	cfg.Limits.SessionBurst = 1000
	cfg.LeaderTimeout = time.Minute // also on a busy machine
	f := webtest.Start(s.tb, cfg, webtest.WithPublicURL)
	s.tb.Cleanup(http.DefaultClient.CloseIdleConnections) // or the frontend waits for them when it closes
	return &Frontend{Server: f.Server, URL: f.Config.PublicURL, site: s, provider: provider}
}

// SignInLink returns a link that signs a member of staff in to the dashboard.
func (f *Frontend) SignInLink(user holdfast.User) string {
	link, err := officehttp.DashboardLink(f.site.Secrets, f.site.paymentFrontend, f.URL, user.Email, time.Hour)
	f.site.must(err)
	return link
}

// SignIn returns a browser in which a member of staff is signed in.
func (f *Frontend) SignIn(user holdfast.User) *http.Client {
	browser := webtest.NewClient(f.site.tb, f.Transport)
	response, err := browser.Get(f.SignInLink(user))
	f.site.must(err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		body, _ := io.ReadAll(response.Body)
		f.site.tb.Fatalf("%s cannot sign in: status %s at %s, want 200\n%s", user.Email, response.Status, response.Request.URL.Path, body)
	}
	return browser
}

// APIKey makes a key as an operator does, and returns a client of the organizers' API that uses it.
func (f *Frontend) APIKey(organization, name string, role holdfast.UserRole) *organizer.Client {
	operator := operation.New(operation.Config{DataClient: f.site.Operator}).AsOperator(organization)
	key, err := organizer.CreateAPIKey.Call(f.site.tb.Context(), operator, organizer.APIKeyRequest{Name: name, Role: role})
	f.site.must(err)
	return &organizer.Client{URL: f.URL, Token: key.Key}
}

func (s *Site) must(err error) {
	s.tb.Helper()
	if err != nil {
		s.tb.Fatal(err)
	}
}
