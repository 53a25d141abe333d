package frontend_test

import (
	"errors"
	"fmt"
	"html"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/shop"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// TestAccess checks that no route lets a visitor see or change another buyer's data. It calls every route as several
// kinds of visitor, and compares the responses with accessTable. Each request must leave the other buyers' data
// unchanged, and its response must reveal none of it.
func TestAccess(t *testing.T) {
	soak.Parallel(t)
	for _, identity := range []eventspec.Identity{eventspec.ByLink, eventspec.Anonymous} {
		t.Run(signin.IdentityNames[identity], func(t *testing.T) {
			a := newAccessTest(t, identity)
			a.ownersSeeTheirSecrets()
			for _, r := range a.s.Routes() {
				if row, ok := accessTable[r.Pattern]; ok {
					t.Run(r.Pattern, func(t *testing.T) {
						a.T = t
						a.try(r.Pattern, row)
					})
				} else {
					t.Errorf("%s has no row in accessTable: add one with the permitted access", r.Pattern)
				}
			}
		})
	}
}

// TestAccessTableHasNoOldRoutes checks that every route in accessTable still exists.
func TestAccessTableHasNoOldRoutes(t *testing.T) {
	routes := webtest.NewCluster(t, webtest.VenueSpec("evening")).Serve().Routes()
	for pattern := range accessTable {
		if !slices.ContainsFunc(routes, func(r server.Route) bool { return r.Pattern == pattern }) {
			t.Errorf("accessTable has a row for %s, which is not in the route table", pattern)
		}
	}
}

// A seatOwner is a buyer whose private data the other visitors in the test try to access.
type seatOwner struct {
	what    string // describes the owner in failure messages, such as "paid order"
	browser *webtest.Browser
	entry   queue.EntryRef
	hold    holdfast.HoldID   // zero means none
	paths   map[string]string // the values of wildcards in route patterns
	secrets map[string]string // values that must not leak, keyed by a label such as emailOfOwner
}

// Keys of seatOwner.secrets that are used in several places.
const (
	emailOfOwner = "email address"
	nameOfOwner  = "name"
	rowOfSeats   = "row of the seats"
)

// accessTest is the fixture of TestAccess: a frontend that serves one event, and the people who own its seats.
type accessTest struct {
	*testing.T
	identity eventspec.Identity // the kind of identity that the event requires
	s        *webtest.Frontend
	money    *webtest.Bank
	persons  *person.Vault
	owners   []*seatOwner
	others   int // number of unauthorized visitors created so far
}

// newAccessTest creates an event and five buyers (owners) in different states. Four of them take all the seats: one has
// an open hold, one is paying, one has a paid order, and one has an order whose payment failed. The fifth is in the
// waiting room and on the waitlist.
func newAccessTest(t *testing.T, identity eventspec.Identity) *accessTest {
	spec := webtest.PricedSpec()
	spec.Prices.Types = []eventspec.PriceType{{Name: "adult"}}
	spec.Queue = eventspec.QueueRules{Enabled: true, Identity: identity}
	spec.Allocations = nil
	spec.Sections = []eventspec.Section{{Name: "Stalls", Tier: eventspec.TierOf(0)}}
	methods := []struct{ what, card string }{
		{"open hold", ""},
		{"payment", noCard},
		{"paid order", "pm_card_visa"},
		{"unpaid order", "pm_sandbox_captureFail"},
	}
	for i := range methods {
		spec.Sections[0].Rows = append(spec.Sections[0].Rows, eventspec.Row{
			Label: fmt.Sprintf("secret-row-%d", i),
			First: 1,
			Seats: 2,
		})
	}
	g := webtest.NewCluster(t, spec)
	a := &accessTest{
		T:        t,
		identity: identity,
		money:    webtest.NewBank(g),
		persons:  person.NewVault(person.RandomMasterKeys(), person.StoreOf(g.Shards.Client())),
	}
	a.s = g.Serve(a.money.Configure, webtest.WithEmail(&webtest.Mailbox{}), func(c *frontend.Config) {
		c.Persons = a.persons
		c.Limits = frontend.Limits{
			AddressPerSecond:             1e6,
			AddressBurst:                 1e6,
			AddressJoinsPerMinute:        1e6,
			AddressFailedPaymentsPerHour: 1e6,
			SessionPerSecond:             1e6,
			SessionBurst:                 1e6,
		}
	})
	for _, m := range methods {
		a.addOwner(m.what)
	}
	a.s.Admit(len(methods))
	for i, m := range methods {
		a.buy(a.owners[i], []holdfast.SeatIndex{holdfast.SeatIndex(2 * i), holdfast.SeatIndex(2*i + 1)}, m.card)
	}
	// Pad the queue so that the last buyer gets a distinctive four-digit queue number. A small number could appear in a
	// response by chance and be mistaken for leaked data.
	a.enter(4000)
	o := a.addOwner("waitlist entry")
	a.enter(10)
	o.secrets["number on pages"] = fmt.Sprintf("%d,%03d", (o.entry.Number+1)/1000, (o.entry.Number+1)%1000)
	a.call(o.browser, joinWaitlist, o, shop.JoinWaitlistRequest{Wish: seatwish.Wish{Count: 2}}).Want(http.StatusOK)
	return a
}

func (a *accessTest) enter(count int) {
	a.Helper()
	_, err := conn.Of(a.s.Cluster.Client).Submit(a.Context(), a.s.Cluster.Event, &command.JoinBatch{Count: uint16(count), Root: [32]byte{1}})
	must(a, err)
}

// noCard is a pseudo card name that makes accessTest.buy begin a payment without completing it.
const noCard = "none"

// addOwner creates a test buyer, signs them in, and puts them in the queue.
func (a *accessTest) addOwner(what string) *seatOwner {
	a.Helper()
	o := &seatOwner{
		what:    what,
		browser: webtest.NewBrowser(a),
		paths:   map[string]string{"{event}": a.s.Cluster.Event.Name, "{organization}": "acme", "{file}": "logo"},
		secrets: map[string]string{},
	}
	address := fmt.Sprintf("owner%d@example.org", len(a.owners))
	a.signIn(o.browser, address)
	p := o.browser.Join(a.s)
	o.entry = a.s.Cluster.Proof(a.T, p)
	o.secrets[emailOfOwner] = address
	o.secrets[nameOfOwner] = fmt.Sprintf("Ann Vogel %d", len(a.owners))
	o.secrets["key of the place"] = p.Key
	a.owners = append(a.owners, o)
	return o
}

// SignIn signs the browser in with an emailed link, if the event requires a verified email address.
func (a *accessTest) signIn(b *webtest.Browser, address string) {
	a.Helper()
	if a.identity == eventspec.Anonymous {
		return
	}
	b.SignInByEmail(a.s, address)
}

// buy holds seats for an owner and pays with the given test card. If card is empty, the seats just stay held.
func (a *accessTest) buy(o *seatOwner, seats []holdfast.SeatIndex, card string) {
	a.Helper()
	o.browser.Poll(a.s)
	h := a.call(o.browser, holdSeats, o, shop.CreateHoldRequest{Seats: seats}).Want(http.StatusCreated).Hold()
	id, err := holdfast.ParseHoldID(h.ID)
	must(a, err)
	event := a.s.Cluster.Event.ID
	o.hold = id
	o.paths["{hold}"] = h.ID
	o.secrets[rowOfSeats] = h.Seats[0].Row
	o.secrets["hold id"] = strings.TrimPrefix(id.String(), "hold_")
	if card == "" {
		return
	}
	var c checkouthttp.CheckoutResponse
	a.call(o.browser, beginPayment, o, checkouthttp.CheckoutRequest{Email: o.secrets[emailOfOwner], Name: o.secrets[nameOfOwner]}).
		Want(http.StatusOK).
		Into(&c)
	o.secrets["client secret of the payment"] = c.ClientSecret
	o.paths["{action}"] = "begin"
	if card == noCard {
		return
	}
	a.money.Pay(c.ClientSecret, card)
	a.call(o.browser, confirmPayment, o, nil).Want(http.StatusOK)
	o.paths["{order}"] = id.Order().String()
	o.secrets["order link"] = a.s.Config.Secret.OrderToken(event, id.Order(), 0)
	webtest.Until(a, "the order is paid or unpaid", func() bool {
		order, err := a.s.Cluster.Client.GetOrder(a.Context(), a.s.Cluster.Event, id.Order())
		return err == nil && order.State != holdfast.OrderCapturing
	})
	var tickets orders.TicketsResponse
	a.call(o.browser, listTickets, o, nil).Want(http.StatusOK).Into(&tickets)
	if code := tickets.Tickets[0].Code; code != "" {
		o.secrets["ticket code"] = code
	}
}

// path fills in the wildcards of a route pattern with the seat owner's ids. ok is false if an id is missing.
func (o *seatOwner) path(pattern string) (method, path string, ok bool) {
	method, path, _ = strings.Cut(strings.TrimSuffix(pattern, "{$}"), " ")
	path = strings.NewReplacer("{number}", "1", "{change}", "hold_1", "{game}", o.paths["{event}"],
		"{voucher}", holdfast.TicketID{Order: holdfast.OrderID{1}, Number: 1}.String()).Replace(path)
	for name, value := range o.paths {
		path = strings.ReplaceAll(path, name, value)
	}
	return method, path, !strings.Contains(path, "{")
}

// sameKey is the Idempotency-Key of all requests. This checks that a visitor learns nothing by reusing another buyer's
// key.
const sameKey = "the-same-for-all"

// call sends an API request from browser b. It fills the wildcards in pattern with the ids of buyer o.
func (a *accessTest) call(b *webtest.Browser, pattern string, o *seatOwner, body any) webtest.Response {
	a.Helper()
	method, path, _ := o.path(pattern)
	return b.Do(method, a.s.URL+path, body, "Idempotency-Key", sameKey)
}

// ownersSeeTheirSecrets checks that the leak detection works: it must find each secret in the owner's own responses.
// Names and email addresses are skipped because they appear only in emails.
func (a *accessTest) ownersSeeTheirSecrets() {
	a.Helper()
	seen := map[string]bool{nameOfOwner: true, emailOfOwner: true}
	for _, o := range a.owners {
		for pattern, row := range accessTable {
			method, path, ok := o.path(pattern)
			if !ok || method != http.MethodGet || row.stranger.class == isPublic {
				continue
			}
			text := a.text(o.browser.Do(method, a.s.URL+path, nil))
			for what, secret := range o.secrets {
				seen[what] = seen[what] || strings.Contains(text, secret)
			}
		}
	}
	for _, o := range a.owners {
		for what := range o.secrets {
			if !seen[what] {
				a.Errorf("no page shows any owner their %s", what)
			}
		}
	}
}

// text joins a response's status, headers and body into one string that can be searched for secrets.
func (a *accessTest) text(got webtest.Response) string {
	return fmt.Sprintln(got.Status, got.Header, html.UnescapeString(string(got.Body)))
}

// owned is the data that the cluster and the payment provider store about one seatOwner.
type owned struct {
	hold     holdfast.Hold
	order    holdfast.Order
	entry    holdfast.QueueEntry
	person   person.Person
	payments int // total across all owners
	errs     [4]error
}

// The read method returns a buyer's stored data for a before-and-after comparison. It omits values that depend on the
// clock.
func (a *accessTest) read(o *seatOwner) (now owned) {
	ctx := a.Context()
	c := a.s.Cluster.Client
	event := a.s.Cluster.Event
	now.payments = len(a.money.Payments())
	now.entry, now.errs[0] = queue.ReadEntry(ctx, c, o.entry)
	if !o.hold.IsZero() {
		now.hold, now.errs[1] = c.GetHold(ctx, event, o.hold)
		now.person, _, now.errs[2] = a.persons.Lookup(ctx, person.StoreOf(c), event, o.hold)
	}
	if o.paths["{order}"] != "" {
		now.order, now.errs[3] = c.GetOrder(ctx, event, o.hold.Order())
	}
	if now.hold.Quote != nil {
		now.hold.Quote.LogPosition = holdfast.LogPosition{}
	}
	now.entry.LogPosition = holdfast.LogPosition{}
	now.hold.LogPosition = holdfast.LogPosition{}
	now.order.LogPosition = holdfast.LogPosition{}
	now.entry.Remaining = 0
	now.hold.Remaining = 0
	return now
}

const stranger = "stranger"

// visitorKind is a kind of visitor who tries to access a buyer's data.
type visitorKind struct {
	name   string
	answer func(access) expected
	open   func(a *accessTest, o *seatOwner) *webtest.Browser
	// ofOwner is true if the visitor has the seat owner's cookies. The test skips such visitors at events without
	// sign-in, because there anyone with those cookies counts as the owner.
	ofOwner bool
	apiOnly bool
}

var visitorKinds = []visitorKind{
	{
		name:   stranger,
		answer: access.forStranger,
		open:   func(a *accessTest, _ *seatOwner) *webtest.Browser { return webtest.NewBrowser(a) },
	},
	{name: "other visitor", answer: access.forOther, open: func(a *accessTest, _ *seatOwner) *webtest.Browser {
		b := webtest.NewBrowser(a)
		a.signInOther(b)
		b.Join(a.s)
		return b
	}},
	{
		name:    "other visitor with a token",
		apiOnly: true,
		answer:  access.forToken,
		open: func(a *accessTest, _ *seatOwner) *webtest.Browser {
			cookies := webtest.NewBrowser(a)
			token := webtest.NewBrowser(a)
			a.signInOther(cookies)
			token.Header.Set("Authorization", "Queue "+cookies.Join(a.s).Token)
			return token
		},
	},
	{
		name:    "other person signed in with the owner's browser",
		ofOwner: true,
		answer:  access.forSignedIn,
		open:    (*accessTest).takeOver,
	},
	{
		name:    "other person who joined with the owner's browser",
		ofOwner: true,
		answer:  access.forOther,
		open: func(a *accessTest, o *seatOwner) *webtest.Browser {
			b := a.takeOver(o)
			b.Join(a.s)
			return b
		},
	},
}

func (a *accessTest) signInOther(b *webtest.Browser) {
	a.others++
	a.signIn(b, fmt.Sprintf("other%d@example.org", a.others))
}

// takeOver simulates a shared computer. It returns a browser that has all of this buyer's cookies, but in which another
// person has since signed in.
func (a *accessTest) takeOver(o *seatOwner) *webtest.Browser {
	b := webtest.NewBrowser(a)
	u, _ := url.Parse(a.s.URL)
	b.HTTP.Jar.SetCookies(u, o.browser.HTTP.Jar.Cookies(u))
	a.signInOther(b)
	return b
}

// try tests one route with each kind of visitor.
func (a *accessTest) try(pattern string, row access) {
	tried := map[string]bool{}
	for _, o := range a.owners {
		_, path, ok := o.path(pattern)
		if !ok || row.other.class == isPublic && len(tried) > 0 {
			continue // the route does not apply to this owner, or is public and already tested
		}
		for _, v := range visitorKinds {
			switch {
			case v.apiOnly && isPageRoute(path),
				v.ofOwner && a.identity == eventspec.Anonymous,
				!v.ofOwner && tried[v.name+path]:
			default:
				tried[v.name+path] = true
				a.tryAs(v, o, pattern, row)
			}
		}
	}
	if len(tried) == 0 {
		a.Error("no owner has what this route is about")
	}
}

func isPageRoute(path string) bool { return server.IsPage(&http.Request{URL: &url.URL{Path: path}}) }

// tryAs sends one request as a visitor of kind v. It checks the response, and that the seat owner's data is unchanged.
func (a *accessTest) tryAs(v visitorKind, o *seatOwner, pattern string, row access) {
	b := v.open(a, o)
	before := a.read(o)
	want := v.answer(row)
	if v.name == stranger && a.identity == eventspec.Anonymous && row.newcomer.class != "" {
		want = row.newcomer
	}
	method, path, _ := o.path(pattern)
	address := path
	if strings.Contains(pattern, "{order}") && v.name != stranger {
		// Attach a token that is valid for a different order. It must not give access to the requested order.
		address += "?t=" + a.s.Config.Secret.OrderToken(a.s.Cluster.Event.ID, holdfast.OrderID{1}, 0)
	}
	var got webtest.Response
	switch body := row.body.(type) {
	case func(*accessTest, *seatOwner) any:
		got = b.Do(method, a.s.URL+address, body(a, o))
	default:
		if row.form != nil && v.name != stranger {
			got = b.Form(a.s, pageWithForm, address, maps.Clone(row.form))
		} else {
			got = b.Do(method, a.s.URL+address, body, "Idempotency-Key", sameKey)
		}
	}
	about := fmt.Sprintf("%s, %s: %d %s %.500s", v.name, o.what, got.Status, got.Header.Get("Location"), got.Body)
	if !want.is(got, isPageRoute(path)) {
		a.Errorf("want %+v: %s", want, about)
	}
	a.findSecrets(about, fmt.Sprint(path, row.body, row.form), row.shows, got)
	if after := a.read(o); !reflect.DeepEqual(before, after) || errors.Join(after.errs[:]...) != nil {
		a.Errorf("the owner had %+v and has %+v: %s", before, after, about)
	}
}

// findSecrets fails the test if the response contains a buyer's private data. There are two exceptions: data that was
// part of the request (`sent`), and the one item that this route may reveal (`shown`).
func (a *accessTest) findSecrets(about, sent, shown string, got webtest.Response) {
	a.Helper()
	text := a.text(got)
	for _, o := range a.owners {
		for what, secret := range o.secrets {
			if strings.Contains(text, secret) && !strings.Contains(sent, secret) && what != shown {
				a.Errorf("the answer contains the %s of the owner of the %s: %s", what, o.what, about)
			}
		}
		for _, token := range queueToken.FindAllString(text, -1) {
			parsed, err := queue.ParseToken(token, a.s.Config.Secret.Keys(hashdomain.QueueTokenKey, a.s.Cluster.Event.ID), a.s.Cluster.Event.ID)
			if err != nil || parsed.Key == o.entry.Key {
				a.Errorf("the answer contains a queue token of the owner of the %s (%v): %s", o.what, err, about)
			}
		}
	}
}

var queueToken = regexp.MustCompile(`hf1\.` + `[\w-]+\.[\w-]+\.[\w-]+`)
