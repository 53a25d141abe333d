package office_test

import (
	"context"
	"html"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/office/officehttp"
	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// site is a frontend backed by an in-memory cluster, in which the organization "acme" owns the event "gala".
type site struct {
	*testing.T
	url     string
	cluster *testcluster.Cluster
	client  *client.Client
	server  *frontend.Server
	vault   *person.Vault
	secrets *clustersecret.Secrets
	event   holdfast.EventRef
	ahead   atomic.Int64                   // offset of the frontend's clock, in nanoseconds
	reads   atomic.Int64                   // of single events, to answer HTTP requests
	readErr atomic.Pointer[holdfast.Error] // what those reads fail with; nil means that they succeed
	log     record
	emails  record
	crowds  record // the URL of each crowd that the frontend was to send
	problem record // of the whole site; empty means none
}

const gala = "/dashboard/events/gala"

// A record is a buffer that captures log output or sent emails.
type record struct {
	mu   sync.Mutex
	text strings.Builder
}

func (r *record) Write(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.Write(b)
}

func (r *record) Deliver(_ context.Context, m mail.Message) error {
	_, err := r.Write([]byte(m.To.Email.String() + ": " + m.Text))
	return err
}

func (r *record) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.String()
}

func newSite(t *testing.T, changes ...func(*eventspec.Spec)) *site {
	spec := eventspec.Spec{Name: "gala", Title: "Winter Gala", Organization: "acme", Currency: "eur",
		PaymentRules: eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct_test", AllowInvoices: true},
		Tiers:        []eventspec.Tier{{Name: "stalls", PriceMinor: 25_00}},
		Sections: []eventspec.Section{{Name: "Stalls", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{
			{Label: "A", First: 1, Seats: 10}, {Label: "B", First: 1, Seats: 10}}}}}
	for _, change := range changes {
		change(&spec)
	}
	s := &site{
		T:       t,
		cluster: testcluster.New(t, testcluster.Config{}),
		secrets: clustersecret.New(secretfile.Secret{1}),
	}
	s.event = s.cluster.LoadEvent(spec)
	s.client = s.cluster.Client(client.WithDialOptions(grpc.WithChainUnaryInterceptor(s.interceptRead)))
	s.must(admin.Of(s.client).PutOrganization(t.Context(),
		holdfast.Organization{Name: "acme", PaymentAccounts: []string{"acct_test", "acct_sandbox"}}))
	s.vault = person.NewVault(person.RandomMasterKeys(), person.StoreOf(s.client))
	t.Cleanup(func() {
		if _, trace, found := strings.Cut(s.log.String(), "panic"); found {
			t.Errorf("a handler has panicked%.4000s", trace)
		}
	})
	f := webtest.Start(t, frontend.Config{
		Name:         "f1",
		Client:       s.client,
		Secret:       s.secrets,
		Persons:      s.vault,
		Email:        &s.emails,
		Webhooks:     webhook.Config{AllowPrivate: true},
		SiteProblems: func() []string { return slices.Collect(strings.Lines(s.problem.String())) },
		LoadGenerator: func(_ context.Context, to *rehearsal.Remote) error {
			_, err := s.crowds.Write([]byte(to.URL + "\n"))
			return err
		},
		Logger: slog.New(slog.NewTextHandler(&s.log, &slog.HandlerOptions{Level: slog.LevelDebug})),
		Now:    func() time.Time { return time.Now().Add(time.Duration(s.ahead.Load())) },
		// With four turns, time comes back as fast as one request uses it, however slow the race detector makes that.
		Limits: frontend.Limits{WorkTurns: 4},
	}, webtest.WithPublicURL)
	s.server = f.Server
	s.url = f.URL
	return s
}

func (s *site) interceptRead(ctx context.Context, method string, request, reply any, cc *grpc.ClientConn,
	invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	forRequest := ctx.Value(http.ServerContextKey) != nil // the frontend also reads events in the background
	if r, ok := request.(*api.ReadRequest); ok && forRequest && r.GetRead() == query.Event.Row.Name {
		s.reads.Add(1)
		if err := s.readErr.Load(); err != nil {
			return err
		}
	}
	return invoke(ctx, method, request, reply, cc, opts...)
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// sell creates an order for the seats, payable by invoice, for a test buyer named Jürgen Großmann.
func (s *site) sell(seats ...holdfast.SeatIndex) holdfast.OrderID {
	s.Helper()
	ctx := s.Context()
	buyer := person.Person{Name: "Jürgen Großmann", Email: email.MustParse("juergen@example.org")}
	h, err := s.client.Hold(ctx, client.HoldRequest{Event: s.event, Buyer: holdfast.BuyerID{1, byte(seats[0])},
		Selections: []client.Selection{client.SeatIndexes(seats)}})
	s.must(err)
	blob, err := s.vault.Encrypt(ctx, s.event.ID, h.ID, buyer)
	s.must(err)
	s.must(person.StoreOf(s.client).PutPerson(ctx, s.event, h.ID, blob))
	_, err = s.client.Sell(ctx, client.SellRequest{Event: s.event, Hold: h.ID, SaleKind: holdfast.SoldByInvoice,
		Amount: h.Total(), Payment: "invoice-7", EmailHash: s.vault.EmailHash("acme", buyer.Email)})
	s.must(err)
	return h.ID.Order()
}

func (s *site) current() view.Event {
	s.Helper()
	e, err := s.client.Event(s.Context(), s.event)
	s.must(err)
	return e
}

// browser is a test HTTP client that keeps cookies and follows redirects.
type browser struct {
	*site
	http *http.Client
	csrf string
}

func (s *site) stranger() *browser {
	b := &browser{site: s, http: webtest.NewClient(s, nil)}
	b.http.Timeout = 5 * time.Minute // only ends a hang: under the race detector, saving 200 dates can take over a minute
	b.http.Transport = patientTransport{b.http.Transport}
	return b
}

// patientTransport asks for a page of the dashboard again if it has passed the rate limit of staff. Tests click faster than people.
type patientTransport struct{ http.RoundTripper }

func (p patientTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := p.RoundTripper.RoundTrip(r)
	if err != nil || response.StatusCode != http.StatusTooManyRequests || !strings.HasPrefix(r.URL.Path, "/dashboard/events/") {
		return response, err
	}
	response.Body.Close()
	time.Sleep(time.Second)
	again := r.Clone(r.Context())
	if r.GetBody != nil {
		again.Body, _ = r.GetBody() // it reads from memory
	}
	return p.RoundTripper.RoundTrip(again)
}

// as returns a browser signed in as ROLE@example.org, a user of acme.
func (s *site) as(role holdfast.UserRole) *browser {
	return s.signIn(holdfast.User{Organization: "acme", Email: role.String() + "@example.org", Role: role})
}

func (s *site) link(mail string, life time.Duration) string {
	link, err := officehttp.DashboardLink(s.secrets, nil, "", mail, life)
	s.must(err)
	return link
}

func (s *site) signIn(u holdfast.User) *browser {
	s.Helper()
	s.must(conn.Of(s.client).SubmitToDirectory(s.Context(), &command.PutUser{User: u}))
	b := s.stranger()
	b.csrf = b.get(s.link(u.Email, time.Hour)).find(webtest.CSRFField)
	return b
}

// page is an HTTP response. For streams, the body is left unread.
type page struct {
	*site
	*http.Response
	text string
}

func (b *browser) get(path string) page { return b.read(b.http.Get(b.url + path)) }

// await gets a page of the shop until it has all parts. The shop learns of a change only a moment after the dashboard.
func (b *browser) await(path string, parts ...string) page {
	b.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		p := b.get(path)
		lacksPart := slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(p.text, part) })
		if !lacksPart || time.Now().After(end) {
			return p.want(http.StatusOK, parts...)
		}
	}
}

// post submits a form with the browser's CSRF token. The variadic arguments are pairs of a field name and its value.
func (b *browser) post(path string, fields ...string) page {
	form := url.Values{"csrf": {b.csrf}}
	for i := 0; i < len(fields); i += 2 {
		form.Add(fields[i], fields[i+1])
	}
	return b.read(b.http.PostForm(b.url+path, form))
}

func (b *browser) read(r *http.Response, err error) page {
	b.must(err)
	b.Cleanup(func() { r.Body.Close() })
	if r.Header.Get("Content-Type") == "text/event-stream" {
		return page{b.site, r, ""}
	}
	text, err := io.ReadAll(r.Body)
	b.must(err)
	missingvalue.CheckResponse(b, r, text)
	return page{b.site, r, html.UnescapeString(string(text))}
}

func (p page) want(status int, parts ...string) page {
	p.Helper()
	for _, part := range append(parts, "") {
		if p.StatusCode != status || !strings.Contains(p.text, part) {
			p.Fatalf("%s: status %d, want %d with %q\n%s", p.Request.URL.Path, p.StatusCode, status, part, p.text)
		}
	}
	return p
}

func (p page) lacks(parts ...string) page {
	p.Helper()
	for _, part := range parts {
		if strings.Contains(p.text, part) {
			p.Errorf("%s shows %q", p.Request.URL.Path, part)
		}
	}
	return p
}

// find returns the first capture group of a regular expression matched against the page.
func (p page) find(expression string) string {
	p.Helper()
	found := regexp.MustCompile(expression).FindStringSubmatch(p.text)
	if found == nil {
		p.Fatalf("%s lacks %s\n%s", p.Request.URL.Path, expression, p.text)
	}
	return found[1]
}

// streamUntil reads the stream until it contains part, and returns everything read so far.
func (p page) streamUntil(part string) page {
	p.Helper()
	for buffer := make([]byte, 32<<10); !strings.Contains(p.text, part); {
		n, err := p.Body.Read(buffer)
		p.text += string(buffer[:n])
		if n == 0 && err != nil {
			p.Fatalf("the stream ended before %q: %v\n%s", part, err, p.text)
		}
	}
	return p
}
