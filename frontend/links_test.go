package frontend

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/html"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/frontend/person"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// crawler follows every link of a shop as one visitor, and submits every form with every button.
type crawler struct {
	t       *testing.T
	s       *testFrontend
	b       *browser
	visited map[string]bool
	forms   []form
}

// form is an HTML form as submitted with one particular button. The crawler treats forms with the same action and field
// names as duplicates.
type form struct {
	from, action string
	post         bool
	fields       url.Values
}

func (f *form) key() string {
	names := slices.Sorted(func(yield func(string) bool) {
		for name := range f.fields {
			if !yield(name) {
				return
			}
		}
	})
	return f.action + " " + strings.Join(names, ",") + " " + f.fields.Get("action")
}

// check fails the test if the response shows that a link or button is broken.
func (c *crawler) check(what, from string, a answer) {
	c.t.Helper()
	if a.status == http.StatusNotFound || a.status == http.StatusMethodNotAllowed || a.status >= 500 {
		c.t.Errorf("%s on %s answers %d", what, from, a.status)
	}
}

// follow fetches a URL and recursively follows its links. from names the linking page, for error messages.
func (c *crawler) follow(address, from string) {
	u, err := url.Parse(address)
	if err != nil {
		c.t.Errorf("%s has the link %q: %v", from, address, err)
		return
	}
	base, _ := url.Parse(c.s.base + from)
	u = base.ResolveReference(u)
	u.Fragment = ""
	if u.Scheme != "http" || u.Host != base.Host || c.visited[u.RequestURI()] || len(c.visited) > 200 {
		return
	}
	c.visited[u.RequestURI()] = true
	a := c.b.do("GET", u.String(), nil)
	c.check("the link "+u.RequestURI(), from, a)
	if to := a.header.Get("Location"); to != "" {
		c.follow(to, u.RequestURI())
	}
	if strings.HasPrefix(a.header.Get("Content-Type"), "text/html") {
		c.read(a.body, u.RequestURI())
	}
}

// read follows the links of a page and collects its forms.
func (c *crawler) read(page []byte, at string) {
	root, err := html.Parse(bytes.NewReader(page))
	if err != nil {
		c.t.Errorf("%s: %v", at, err)
		return
	}
	for n := range root.Descendants() {
		for _, name := range []string{"href", "src"} {
			if to := attribute(n, name); to != "" && !strings.HasPrefix(to, "data:") {
				c.follow(to, at)
			}
		}
		if n.Data == "form" && n.Type == html.ElementNode {
			c.addForm(n, at)
		}
	}
}

func (c *crawler) addForm(n *html.Node, at string) {
	fields, buttons := url.Values{}, []url.Values{}
	for e := range n.Descendants() {
		name, value := attribute(e, "name"), attribute(e, "value")
		switch {
		case e.Data == "button":
			buttons = append(buttons, url.Values{name: {value}})
		case e.Data == "select":
			for option := range e.Descendants() {
				if option.Data == "option" {
					fields.Set(name, attribute(option, "value"))
					break
				}
			}
		case name == "mail" || name == "email":
			fields.Set(name, "ann@example.org")
		case name == "name":
			fields.Set(name, "Ann")
		case e.Data == "input" && !fields.Has(name):
			fields.Set(name, value)
		}
	}
	for _, button := range buttons {
		f := form{from: at, action: attribute(n, "action"), post: attribute(n, "method") == "post", fields: url.Values{}}
		for _, from := range []url.Values{fields, button} {
			for name, values := range from {
				if name != "" {
					f.fields[name] = values
				}
			}
		}
		if !slices.ContainsFunc(c.forms, func(other form) bool { return other.key() == f.key() }) {
			c.forms = append(c.forms, f)
		}
	}
}

func attribute(n *html.Node, name string) string {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

// submit submits every form found so far and crawls the resulting pages. Forms that release a hold or leave the queue
// go last, because other forms depend on that state.
func (c *crawler) submit() {
	ends := func(f form) int {
		for i, word := range []string{"/release", "/leave"} {
			if strings.Contains(f.action, word) {
				return i + 1
			}
		}
		return 0
	}
	for done := map[string]bool{}; ; {
		slices.SortStableFunc(c.forms, func(a, b form) int { return ends(a) - ends(b) })
		at := slices.IndexFunc(c.forms, func(f form) bool { return !done[f.key()] })
		if at < 0 {
			return
		}
		f := c.forms[at]
		done[f.key()] = true
		if strings.HasPrefix(f.action, "http") && !strings.HasPrefix(f.action, c.s.base) {
			continue // this form posts to the payment provider
		}
		if !f.post {
			c.follow(f.action+"?"+f.fields.Encode(), f.from)
			continue
		}
		r, err := http.NewRequestWithContext(context.Background(), "POST", c.s.base+f.action, strings.NewReader(f.fields.Encode()))
		if err != nil {
			c.t.Errorf("%s has a form to %q: %v", f.from, f.action, err)
			continue
		}
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		a := c.b.send(r)
		c.check("the form to "+f.action, f.from, a)
		if to := a.header.Get("Location"); to != "" {
			clear(c.visited) // the submission may have changed any page, so crawl them again
			c.follow(to, f.action)
		}
	}
}

// newDraft makes a cluster with an event whose sale is not open.
func newDraft(t testing.TB, spec command.EventSpec) *testCluster {
	t.Helper()
	g := &testCluster{t: t, cluster: clienttest.New(t, clienttest.Config{}), clock: &testClock{}}
	g.client = g.cluster.Client()
	applied, err := g.client.ApplyEvent(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	g.event = applied.EventRef
	return g
}

// discardMailer accepts mails and drops them.
type discardMailer struct{}

func (discardMailer) Send(context.Context, string, string, string) error { return nil }

// No link, form or button leads to a page that does not exist, in any state of an event, for any visitor.
func TestEveryLinkLeadsSomewhere(t *testing.T) {
	if testing.Short() {
		t.Skip("renders every page, one at a time")
	}
	const hour = int64(time.Hour / time.Millisecond)
	hold := func(s *testFrontend, b *browser) string {
		return b.api(s, "POST", "/api/v1/events/evening/holds", createHoldRequest{Seats: []holdfast.SeatIndex{2}}).want(201).hold().ID
	}
	pay := func(s *testFrontend, b *browser, m *bank) (order string) {
		id := hold(s, b)
		var begun checkoutResponse
		b.api(s, "POST", "/api/v1/holds/"+id+"/checkout", checkoutRequest{Mail: "ann@example.org", Name: "Ann"}).want(200).into(&begun)
		if m == nil {
			return ""
		}
		m.pay(begun.ClientSecret, "pm_card_visa")
		var status paymentStatusResponse
		b.api(s, "POST", "/api/v1/holds/"+id+"/confirm", nil).want(200).into(&status)
		return strings.TrimPrefix(status.URL, "http://shop")
	}
	join := func(s *testFrontend, b *browser) {
		b.join(s)
	}
	queue := func(spec *command.EventSpec) { spec.Queue = command.QueueRules{Enabled: true} }
	soldOut := func(t *testing.T, g *testCluster) {
		for seat := range holdfast.SeatIndex(46) {
			_ = g.client.Block(t.Context(), g.event, seat)
		}
	}
	type visit = func(t *testing.T, g *testCluster, s *testFrontend, b *browser, m *bank) (start string)
	begin := func(do func(s *testFrontend, b *browser)) visit {
		return func(_ *testing.T, _ *testCluster, s *testFrontend, b *browser, _ *bank) string { do(s, b); return "/" }
	}
	nothing := begin(func(*testFrontend, *browser) {})
	for name, c := range map[string]struct {
		spec  func(*command.EventSpec)
		draft bool
		visit visit
	}{
		"announced": {spec: func(s *command.EventSpec) {
			now := time.Now().UnixMilli()
			s.Queue = command.QueueRules{Enabled: true, OpensMs: now + hour, DrawMs: now + 2*hour, SaleMs: now + 3*hour}
		}, draft: true, visit: nothing},
		"open, a newcomer":       {visit: nothing},
		"open, with a hold":      {visit: begin(func(s *testFrontend, b *browser) { hold(s, b) })},
		"open, paying":           {visit: begin(func(s *testFrontend, b *browser) { pay(s, b, nil) })},
		"open, with an order":    {visit: func(_ *testing.T, _ *testCluster, s *testFrontend, b *browser, m *bank) string { return pay(s, b, m) }},
		"a queue, a newcomer":    {spec: queue, visit: nothing},
		"a queue, before a draw": {spec: queue, visit: begin(join)},
		"a queue, after a draw": {spec: queue, visit: func(_ *testing.T, g *testCluster, s *testFrontend, b *browser, _ *bank) string {
			join(s, b)
			g.draw()
			return "/"
		}},
		"a queue, late": {spec: queue, visit: func(_ *testing.T, g *testCluster, s *testFrontend, b *browser, _ *bank) string {
			g.draw()
			return "/"
		}},
		"paused": {visit: func(t *testing.T, g *testCluster, s *testFrontend, b *browser, _ *bank) string {
			hold(s, b)
			if err := g.client.PauseSale(t.Context(), g.event); err != nil {
				t.Fatal(err)
			}
			return "/"
		}},
		"sold out": {visit: func(t *testing.T, g *testCluster, _ *testFrontend, _ *browser, _ *bank) string {
			soldOut(t, g)
			return "/"
		}},
		"sold out, with a queue": {spec: queue, visit: func(t *testing.T, g *testCluster, s *testFrontend, b *browser, _ *bank) string {
			join(s, b)
			g.draw()
			soldOut(t, g)
			return "/"
		}},
		"ended, with an order": {visit: func(t *testing.T, g *testCluster, s *testFrontend, b *browser, m *bank) string {
			order := pay(s, b, m)
			if err := g.client.CloseSale(t.Context(), g.event); err != nil {
				t.Fatal(err)
			}
			return order
		}},
		"ended, with a queue": {spec: queue, visit: func(t *testing.T, g *testCluster, s *testFrontend, b *browser, _ *bank) string {
			join(s, b)
			if err := g.client.CloseSale(t.Context(), g.event); err != nil {
				t.Fatal(err)
			}
			return "/"
		}},
	} {
		for _, mails := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, mails %t", name, mails), func(t *testing.T) {
				spec := pricedSpec()
				if c.spec != nil {
					c.spec(&spec)
				}
				g := newDraft(t, spec)
				if !c.draft {
					g = newTestCluster(t, spec)
				}
				m := newBank(g)
				settlement := m.settlement()
				s := g.serve(func(cfg *Config) {
					cfg.Payments = settlement
					if mails {
						cfg.Mail, cfg.PublicURL = discardMailer{}, "http://shop"
						cfg.Persons = person.NewVault(person.RandomMasterKeys(), g.cluster.Client())
					}
				})
				b := newBrowser(t)
				start := c.visit(t, g, s, b, m)
				until(t, "the frontend knows the event", func() bool { return b.do("GET", s.base+"/e/evening", nil).status == 200 })
				crawl := &crawler{t: t, s: s, b: b, visited: map[string]bool{}}
				crawl.follow(start, "/")
				for _, path := range []string{"/", "/e/evening", "/e/evening/seats", "/e/evening/checkout"} {
					crawl.follow(path, "/")
				}
				crawl.submit()
				if len(crawl.visited) < 3 || len(crawl.forms) == 0 {
					t.Errorf("only %d pages and %d forms were found", len(crawl.visited), len(crawl.forms))
				}
			})
		}
	}
}

// A draft event is not listed and cannot be opened by name or number. Opening or scheduling its sale makes it public.
func TestDraftsAreNotPublic(t *testing.T) {
	spec := hallSpec("secret-reunion")
	spec.Title = "The Reunion Tour"
	g := newDraft(t, spec)
	s, b := g.serve(), newBrowser(t)
	public := func(path string) bool {
		a := b.do("GET", s.base+path, nil)
		return a.status == http.StatusOK && bytes.Contains(a.body, []byte("Reunion"))
	}
	paths := []string{"/", "/api/v1/events", "/e/secret-reunion", "/e/evt_1", "/api/v1/events/secret-reunion", "/api/v1/events/evt_1"}
	for _, path := range append(paths, "/api/v1/events/evt_1/map", "/api/v1/events/evt_1/seats") {
		if a := b.do("GET", s.base+path, nil); bytes.Contains(a.body, []byte("Reunion")) || a.status == http.StatusOK && strings.Contains(path, "evt_1") {
			t.Errorf("a draft is public on %s", path)
		}
	}
	if a := b.do("GET", s.base+"/e/secret-reunion", nil); bytes.Contains(a.body, []byte(`href="/e/`)) {
		t.Errorf("the error page links to an event that visitors cannot see:\n%s", a.body)
	}
	if err := g.client.OpenSale(t.Context(), g.event); err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		until(t, path+" shows the event", func() bool { return public(path) })
	}
}
