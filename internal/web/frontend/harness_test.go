package frontend

import (
	"bytes"
	"encoding/base64"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.uber.org/goleak"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

func TestMain(m *testing.M) {
	flag.Set("test.parallel", "8")
	flag.Set("rapid.checks", soak.Pick("25", "500"))
	goleak.VerifyTestMain(m, goleak.IgnoreTopFunction("net/http.(*persistConn).readLoop"),
		goleak.IgnoreTopFunction("net/http.(*persistConn).writeLoop"))
}

// must fails the test at once if err is not nil.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

var testSecrets = clustersecret.New(secretfile.Secret{1, 2, 3})

// testCluster is an in-memory cluster with one event. Its serve method starts frontends for it.
type testCluster struct {
	t       testing.TB
	cluster *testcluster.Cluster
	event   holdfast.EventRef
	client  *client.Client
	clock   *testClock
}

// testClock is a running clock that a test can move forward.
type testClock struct {
	mu    sync.Mutex
	ahead time.Duration
}

func (m *testClock) now() time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	return time.Now().Add(m.ahead)
}

func (m *testClock) advance(d time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.ahead += d
}

// hallSpec is an event with two tiers, two sections with rows, and one for general admission.
func hallSpec(name string) eventspec.Spec {
	return eventspec.Spec{
		Name:     name,
		Title:    "An evening",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "A", PriceMinor: 5000}, {Name: "B", PriceMinor: 0}},
		Sections: []eventspec.Section{
			{
				Name: "Parkett",
				Tier: eventspec.TierOf(0),
				Rows: []eventspec.Row{{Label: "1", First: 1, Seats: 10}, {Label: "2", First: 1, Seats: 10}},
			},
			{Name: "Balcony", Tier: eventspec.TierOf(1), Rows: []eventspec.Row{{Label: "A", First: 5, Seats: 6}}},
			{Name: "Floor", Tier: eventspec.TierOf(1), Capacity: 20},
		},
		Allocations: []eventspec.Allocation{
			{Name: "friends", Spans: []eventspec.Span{{Section: 0, Row: 1, First: 8, Last: 9}}},
		},
	}
}

// queuedSpec returns the test event with a waiting room. A test must run the draw before it can admit visitors.
func queuedSpec(name string) eventspec.Spec {
	spec := hallSpec(name)
	spec.Queue = eventspec.QueueRules{Enabled: true}
	return spec
}

// signInSpec returns an event with a waiting room that requires visitors to sign in by the given method.
func signInSpec(who eventspec.Identity) eventspec.Spec {
	spec := queuedSpec("evening")
	spec.Queue.Identity = who
	return spec
}

// newEmptyCluster starts a cluster without an event.
func newEmptyCluster(t testing.TB, cfg testcluster.Config) *testCluster {
	cluster := testcluster.New(t, cfg)
	return &testCluster{t: t, cluster: cluster, client: cluster.Client(), clock: &testClock{}}
}

func newTestCluster(t testing.TB, spec eventspec.Spec) *testCluster {
	t.Helper()
	g := newEmptyCluster(t, testcluster.Config{})
	g.event = g.load(spec)
	return g
}

// load creates an event, and opens its sale and its waiting room.
func (g *testCluster) load(spec eventspec.Spec) holdfast.EventRef {
	g.t.Helper()
	event := g.cluster.LoadEvent(spec)
	if spec.Queue.Enabled {
		must(g.t, queue.Open(g.t.Context(), g.client, event))
	}
	return event
}

// queue reads the state of the waiting room from the shard.
func (g *testCluster) queue(options ...client.ReadOption) holdfast.Queue {
	g.t.Helper()
	q, err := g.client.Queue(g.t.Context(), g.event, options...)
	must(g.t, err)
	return q
}

// putCode creates an access code.
func (g *testCluster) putCode(code string, terms holdfast.CodeTerms) {
	g.t.Helper()
	put := &command.PutCodes{CodeTerms: terms, Codes: []holdfast.AccessCode{eventspec.AccessCodeOf(code)}}
	_, err := conn.Of(g.client).Submit(g.t.Context(), g.event, put)
	must(g.t, err)
}

// draw runs the lottery that puts the waiting visitors in random order.
func (g *testCluster) draw() {
	g.t.Helper()
	must(g.t, conn.Of(g.client).Send(g.t.Context(), g.event, &command.Draw{}))
}

// testFrontend is one frontend that serves on loopback.
type testFrontend struct {
	*Server
	g    *testCluster
	base string
}

// serve starts a frontend. The optional callbacks modify its configuration first.
func (g *testCluster) serve(change ...func(*Config)) *testFrontend {
	g.t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(g.t, err)
	cfg := Config{
		Name:          "f" + listener.Addr().String(),
		Client:        g.cluster.Client(),
		Listener:      listener,
		Secret:        testSecrets,
		LeaderTimeout: time.Hour,
		Now:           g.clock.now,
		Logger:        slog.New(slog.NewTextHandler(testLog{g.t}, &slog.HandlerOptions{Level: slog.LevelError})),
	}
	for _, c := range change {
		c(&cfg)
	}
	s, err := New(cfg)
	must(g.t, err)
	must(g.t, s.Open(g.t.Context()))
	g.t.Cleanup(func() {
		if err := s.Close(); err != nil {
			g.t.Error(err)
		}
	})
	return &testFrontend{Server: s, g: g, base: "http://" + listener.Addr().String()}
}

// cachedEvent returns the event from the frontend's cache.
func (s *testFrontend) cachedEvent() *eventcache.Event {
	s.g.t.Helper()
	event, err := s.events.Get(s.g.t.Context(), s.g.event.Name)
	must(s.g.t, err)
	return event
}

// sees waits until the frontend's cached summary of the queue satisfies the condition ok.
func (s *testFrontend) sees(what string, ok func(*holdfast.QueueSummary) bool) {
	s.g.t.Helper()
	until(s.g.t, what, func() bool {
		q := s.cachedEvent().Queue()
		return q != nil && ok(q)
	})
}

// draw runs the lottery, and waits until the frontend has seen it.
func (s *testFrontend) draw() {
	s.g.t.Helper()
	s.g.draw()
	s.sees("the queue is drawn", func(q *holdfast.QueueSummary) bool { return !q.DrawnAt.IsZero() })
}

// admit runs the lottery, gives the first count visitors their turn, and waits until the frontend has seen that.
func (s *testFrontend) admit(count int) {
	s.g.t.Helper()
	s.draw()
	s.g.cluster.AdvanceQueue(s.g.event, count)
	s.sees("the visitors are called", func(q *holdfast.QueueSummary) bool { return int(q.CalledUpTo) == count })
}

type testLog struct{ t testing.TB }

func (l testLog) Write(b []byte) (int, error) {
	l.t.Log(strings.TrimSpace(string(b)))
	return len(b), nil
}

// description is a parsed OpenAPI document.
type description struct {
	doc      map[string]any
	compiler *jsonschema.Compiler
	mu       sync.Mutex
	schemas  map[string]*jsonschema.Schema
}

var described = sync.OnceValue(func() *description { return parseDescription(openAPIYAML) })

func parseDescription(text []byte) *description {
	raw, err := yamlToJSON(text)
	if err != nil {
		panic(err)
	}
	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(raw))
	if err != nil {
		panic(err)
	}
	d := &description{
		doc:      doc.(map[string]any),
		compiler: jsonschema.NewCompiler(),
		schemas:  map[string]*jsonschema.Schema{},
	}
	if err := d.compiler.AddResource("file:///openapi.json", doc); err != nil {
		panic(err)
	}
	return d
}

func (d *description) schema(pointer string) (*jsonschema.Schema, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if s := d.schemas[pointer]; s != nil {
		return s, nil
	}
	s, err := d.compiler.Compile("file:///openapi.json#" + pointer)
	if err == nil {
		d.schemas[pointer] = s
	}
	return s, err
}

// operation finds the OpenAPI operation that matches a request, and returns it with its path template.
func (d *description) operation(method, path string) (template string, op map[string]any) {
	path, _, _ = strings.Cut(path, "?")
	parts := strings.Split(path, "/")
	best := -1
	for t, item := range d.doc["paths"].(map[string]any) {
		want := strings.Split(t, "/")
		if len(want) != len(parts) {
			continue
		}
		literal := 0
		ok := true
		for i := range want {
			if want[i] == parts[i] {
				literal++
			} else if !strings.HasPrefix(want[i], "{") {
				ok = false
			}
		}
		if o, has := item.(map[string]any)[strings.ToLower(method)].(map[string]any); ok && has && literal > best {
			best = literal
			template = t
			op = o
		}
	}
	return template, op
}

func checkAnswer(t testing.TB, method, path string, a answer) {
	t.Helper()
	d := described()
	template, op := d.operation(method, path)
	if op == nil {
		t.Fatalf("%s %s is not in openapi.yaml", method, path)
	}
	responses := op["responses"].(map[string]any)
	status := fmt.Sprint(a.status)
	pointer := "/components/responses/Failure/content/application~1json/schema"
	if r, ok := responses[status].(map[string]any); ok {
		content, _ := r["content"].(map[string]any)
		if content == nil {
			if len(a.body) > 0 {
				t.Errorf("%s %s: %d with a body: %s", method, path, a.status, a.body)
			}
			return
		}
		if content["application/json"] == nil {
			return
		}
		escaped := strings.ReplaceAll(template, "/", "~1")
		pointer = "/paths/" + url.PathEscape(escaped) + "/" + strings.ToLower(
			method) + "/responses/" + status + "/content/application~1json/schema"
	} else if a.status < 400 {
		t.Errorf("%s %s answered %d, which openapi.yaml does not know", method, path, a.status)
		return
	}
	schema, err := d.schema(pointer)
	must(t, err)
	v, err := jsonschema.UnmarshalJSON(bytes.NewReader(a.body))
	if err == nil {
		err = schema.Validate(v)
	}
	if err != nil {
		t.Errorf("%s %s answered %d with what openapi.yaml does not allow: %v\n%s", method, path, a.status, err, a.body)
	}
	if a.status == http.StatusTooManyRequests || a.status == http.StatusServiceUnavailable {
		if a.header.Get("Retry-After") == "" {
			t.Errorf("%s %s: %d without saying when to come again", method, path, a.status)
		}
	}
}

// until waits for a condition that another goroutine makes true.
func until(t testing.TB, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !ok(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("waited in vain until %s", what)
		}
	}
}

// solve finds the answer to a proof-of-work challenge.
func solve(value string, bits int) string {
	for n := 0; ; n++ {
		if answer := strconv.Itoa(n); queue.ValidProofOfWork(value, answer, bits) {
			return answer
		}
	}
}

// ticketSigner returns the frontend's signer of ticket codes, or nil if it has none.
func (s *testFrontend) ticketSigner() *ticketcode.Signer {
	signer, _ := s.orders.TicketSigner(s.g.t.Context())
	return signer
}

// request returns a request from 127.0.0.1, as a handler would get it.
func (s *testFrontend) request() *server.Request {
	r := httptest.NewRequest("GET", "/", nil)
	r.RemoteAddr = "127.0.0.1:1000"
	return s.server.NewRequest(httptest.NewRecorder(), r)
}

var b64 = base64.RawURLEncoding
