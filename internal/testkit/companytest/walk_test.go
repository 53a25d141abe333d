package companytest

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

// Visitors, buyers and staff in each role follow every link and press every button that they are shown. No answer may be
// a server error, and none may say that there is no such thing or that the person may not do it, or use a programmer's
// words. The dashboard's pages are also read in German. A new page needs no edit here. The short form tries most links
// and buttons for one event and one order, and the long form for all.
func TestEveryoneFollowsEveryLinkAndButton(t *testing.T) {
	t.Parallel()
	s := New(t, Small)
	s.makeRoomForColleagues()
	site := s.Serve()
	edge := site.Edge()
	withoutEmail := s.Serve(func(cfg *frontend.Config) { cfg.Email = nil })
	seedBank(t.Context(), site.APIKey(company.Theatre, "bank", holdfast.RoleOwner), s.Everything.Order(company.Cash).ID, 0)
	voucher := site.sellVoucher()
	club := site.sellSeason()

	var walkers []*walker
	for i, f := range []*Frontend{withoutEmail, edge, site} {
		w := newWalker(t, f, "a visitor"+[]string{" without email", " at an edge", ""}[i])
		w.thorough = f == site
		w.start("/", "/find", "/e/"+voucher.Event)
		w.start(w.expand("GET /e/{event}", func(e *company.Event) bool { return e != s.Draft })...)
		w.start(w.orderLinks()...)
		walkers = append(walkers, w)
	}
	var customerPages []string
	for _, fate := range []company.Fate{company.Paid, company.RefundFailed} { // a failed refund can become credit
		w := newWalker(t, site, fmt.Sprintf("a customer (%s)", fate))
		customerPages = append(customerPages, w.signInAsBuyer(s.Everything.Order(fate)))
		walkers = append(walkers, w)
	}
	holder := newWalker(t, site, "a season ticket's holder")
	holder.start(club.holderLinks(s)...)
	walkers = append(walkers, holder)
	english := newEnglish(s)
	// The owner comes last, because the buttons that only owners have take the most away.
	for _, role := range slices.Backward(company.Roles) {
		w := newWalker(t, site, "the "+role.String())
		w.role = role
		w.english = english
		w.thorough = role == holdfast.RoleOwner
		w.signIn()
		// Staff try each of the shop's routes once. That must not be from a draft's preview, whose links do not work yet.
		w.start("/e/"+s.Everything.Name, dashboard.Path+"/")
		if slices.Contains(organizer.OrderReaders, role) { // or they would try the renewal's page of an event without one
			w.start(dashboard.Path + "/events/" + club.playOff.Name + "/renewal")
		}
		if role == holdfast.RoleSupport {
			w.start(customerPages...)
		}
		w.start(w.expand("GET "+dashboard.Path+"/events/{event}/reports", func(e *company.Event) bool {
			return w.ofTheatre(e) && (e != s.Draft || role != holdfast.RoleCheckIn) // door staff see no drafts
		})...)
		walkers = append(walkers, w)
	}

	for _, w := range walkers {
		w.followLinks()
		w.openEveryPage()
	}
	for _, f := range []*Frontend{site, edge} {
		buyWithPromoCode(t, f, site.URL)
	}
	fan := newWalker(t, site, "a fan")
	fan.fillBasket(club.games[0], club.games[1])
	owner := walkers[len(walkers)-1]
	owner.rest()
	owner.press(owner.fillIn(dashboard.Path+"/vouchers", "voucher", voucher.Name))
	for _, w := range walkers {
		w.pressButtons()
		t.Logf("%s: %d requests", w.name, w.requests)
	}
	checkReach(t, site, append(walkers, fan))
}

// buyWithPromoCode buys through the API for buyers, because the payment form needs JavaScript.
func buyWithPromoCode(t *testing.T, f *Frontend, sandboxURL string) {
	v := visitor.New(visitor.Config{Frontends: []string{f.URL}, Event: f.site.Everything.Name})
	buyer := visitor.Buyer{Name: "Anna", Email: "anna@example.org", Promo: company.PromoCode,
		Answers: map[string]string{"terms": "yes"}}
	sold, err := v.Buy(t.Context(),
		visitor.Purchase{Seats: visitor.SeatSelection{Best: &visitor.Best{Count: 2}}, Buyer: buyer, Provider: sandboxURL})
	if err == nil {
		_, err = v.Order(t.Context(), sold.Order)
	}
	if err != nil {
		t.Errorf("a purchase at %s: %v", f.URL, err)
	}
}

// checkReach makes sure that the walk has not stopped early: links and buttons must lead to most routes of pages.
func checkReach(t *testing.T, f *Frontend, walkers []*walker) {
	pages := slices.DeleteFunc(f.Patterns(), func(pattern string) bool { return strings.Contains(pattern, " /api/") })
	missed := slices.DeleteFunc(slices.Clone(pages), func(pattern string) bool {
		return slices.ContainsFunc(walkers, func(w *walker) bool { return w.reached[pattern] })
	})
	t.Logf("no link or button leads to:\n%s", strings.Join(missed, "\n"))
	if len(missed) > len(pages)/3 {
		t.Errorf("links and buttons lead to only %d of %d routes; got len(missed) = %v, want at most %v",
			len(pages)-len(missed), len(pages), len(missed), len(pages)/3)
	}
}

// walker is one person at one frontend.
type walker struct {
	*testing.T
	*Frontend
	name     string
	role     holdfast.UserRole     // none for a visitor
	thorough bool                  // opens every page of every event, also in the short form
	english  *missingvalue.English // nil for visitors
	browser  *http.Client
	routes   *http.ServeMux

	seen       map[string]bool // by kindOf
	reached    map[string]bool // by route
	links      []step
	buttons    []step
	requests   int
	signedInAt int // the value of requests
}

// step is an action, and the page that offers it.
type step struct {
	action
	from *url.URL // nil for a page at which the walk starts
}

func newWalker(t *testing.T, f *Frontend, name string) *walker {
	w := &walker{T: t, Frontend: f, name: name, browser: webtest.NewClient(t, f.Transport),
		routes: http.NewServeMux(), seen: map[string]bool{}, reached: map[string]bool{}}
	for _, pattern := range f.Patterns() {
		w.routes.Handle(pattern, http.NotFoundHandler())
	}
	return w
}

// makeRoomForColleagues raises the theatre's quota of users, because the long form signs in hundreds.
func (s *Site) makeRoomForColleagues() {
	found, err := admin.Of(s.Operator).Organizations(s.tb.Context(), company.Theatre)
	s.must(err)
	theatre := found[0].Organization
	theatre.Quotas.Users *= 10
	s.must(admin.Of(s.Operator).PutOrganization(s.tb.Context(), theatre))
}

// signIn continues as a new colleague in the same role, whose rate limit is unused.
func (w *walker) signIn() {
	user := w.site.Organizations[0].Staff(w.role)
	if w.requests > 0 {
		user.Email = fmt.Sprint("z", w.requests, "-", user.Email)
		w.site.must(conn.Of(w.site.Operator).SubmitToDirectory(w.Context(), &command.PutUser{User: user}))
	}
	w.browser = w.SignIn(user)
	w.signedInAt = w.requests
}

// signInAsBuyer signs in to My tickets as the buyer of an order of Everything, and joins the mailing list. It returns the
// buyer's page in the dashboard.
func (w *walker) signInAsBuyer(o *company.Order) string {
	s := w.site
	myTickets := "/find?organization=" + company.Theatre
	w.take(w.fillIn(myTickets, "email", o.Buyer.Email.String()))
	emailed := signInLink.FindString(s.Mailbox.Messages()[0].Text)
	w.browser = webtest.NewClient(w.T, w.Transport) // on another device, the link asks first
	w.take(step{action: w.link(emailed)})
	w.take(w.fillIn(emailed, "t", strings.TrimPrefix(emailed, "/find/link?t=")))
	join := w.fillIn(myTickets, "organization", company.Theatre)
	join.fields.Set("marketing", "yes")
	w.take(join)

	order, err := s.Operator.GetOrder(w.Context(), s.Everything.EventRef, o.ID)
	s.must(err)
	w.start(s.Secrets.OrderPath(s.Everything.ID, o.ID, order.TicketVersion))
	// The link of a newsletter is for another address, so that staff still find this consent.
	other, err := email.Parse("reader@example.org")
	s.must(err)
	w.start(myTickets, s.Secrets.LeaveListPath(company.Theatre, s.Vault.EmailHash(company.Theatre, other)))
	return dashboard.Path + "/events/" + s.Everything.Name + "/orders/" + o.ID.String() + "/customer"
}

// fillIn opens a page, and returns the first button that posts a field, with a value in that field.
func (w *walker) fillIn(path, field, value string) step {
	p := w.send(new(w.link(path)))
	at := slices.IndexFunc(p.actions, func(a action) bool { return a.method == http.MethodPost && a.fields.Has(field) })
	if at < 0 {
		w.Fatalf("%s: %s has no form with the field %s: %.300s", w.name, p.url.Path, field, p.text)
	}
	p.actions[at].fields.Set(field, value)
	return step{p.actions[at], p.url}
}

func (w *walker) ofTheatre(e *company.Event) bool { return e.Organization.Name == company.Theatre }

func (w *walker) link(path string) action {
	to, err := url.Parse(w.URL + path)
	w.site.must(err)
	return action{method: http.MethodGet, to: to}
}

func (w *walker) start(paths ...string) {
	for _, path := range paths {
		w.offer(step{action: w.link(path)})
	}
}

// orderLinks returns the links that buyers have in their emails.
func (w *walker) orderLinks() (paths []string) {
	for _, e := range w.site.Events {
		for _, o := range sampleOrders(w.site, e) {
			order, err := w.site.Operator.GetOrder(w.Context(), e.EventRef, o.ID)
			w.site.must(err)
			paths = append(paths, w.site.Secrets.OrderPath(e.ID, o.ID, order.TicketVersion))
			for i, ticket := range order.Tickets {
				if !ticket.Holder.IsZero() {
					id := holdfast.TicketID{Order: o.ID, Number: holdfast.TicketNumber(i + 1)}
					paths = append(paths, w.site.Secrets.HolderPath(id, ticket.Holder))
				}
			}
		}
	}
	return paths
}

// sampleOrders returns an event's first order of each fate. The short form leaves out those that Everything has too.
func sampleOrders(s *Site, e *company.Event) (orders []*company.Order) {
	for i, o := range e.Orders {
		isNew := i == 0 || e == s.Everything || s.Everything.Order(o.Fate) == nil
		if o == e.Order(o.Fate) && (isNew || soak.Enabled()) {
			orders = append(orders, o)
		}
	}
	return orders
}

var (
	wildcard = regexp.MustCompile(`\{[^}]*\}`)
	digits   = regexp.MustCompile(`\d+`)
	// signInLink matches the path of the emailed link to My tickets.
	signInLink = regexp.MustCompile(`/find/link\S+`)
	// ending matches the buttons after which others have less to work on.
	ending = regexp.MustCompile(`(?i)sign out|cancel|delete|remove|revoke|close|pause|publish|empty|clear|leave|×`)
	// deadEnd matches what a page says if the link or button that led to it should not have been there.
	deadEnd = regexp.MustCompile(`(?i)there is no such|has no waitlist|role does not allow|role (?:may not|cannot view)|form is too old|` +
		`form has expired|something went wrong|internal error`)
	// programmersWord matches words of our code, names of fields and ids of the provider, which all have an underscore,
	// and times that are written for programs.
	programmersWord = regexp.MustCompile(`(?i)\b(revision|shards?|frontends?|log index|drand|capturing|tiers?|[a-z]+_[a-z_]+|\d+T\d\d:\d\d)\b`)
	// forProgrammers matches the pages that show or explain a file, or what must be typed into the provider's pages.
	forProgrammers = regexp.MustCompile(`/(file|plan|organization/payments)$`)
)

// kindOf returns the same text for actions that need not both be tried, and "" for one that is left out.
func (w *walker) kindOf(a *action) string {
	_, route := w.routes.Handler(&http.Request{Method: a.method, URL: a.to})
	e, order, path := w.site.parse(a.to.Path)
	isStaff := w.role != holdfast.NoRole
	switch {
	case strings.Contains(route, "/signin"): // a walker does not read email
		return ""
	case route == "POST "+dashboard.Path+"/language": // the checks below read English
		return ""
	case order != nil && !slices.Contains(sampleOrders(w.site, e), order):
		return ""
	case isStaff && !strings.HasPrefix(a.to.Path, dashboard.Path+"/"): // visitors see the same
		return route
	}
	kind := fmt.Sprint(a.method, path, slices.Sorted(maps.Keys(a.to.Query())), a.fields != nil,
		digits.ReplaceAllString(a.button, "0"), strings.HasPrefix(a.text, "Invoice"))
	if e == nil {
		return kind
	}

	// The first pages of an event and of an order decide which links and buttons there are.
	isOrderPage := strings.HasSuffix(route, "{order}")
	isFirstPage := a.method == http.MethodGet && a.fields == nil && a.to.RawQuery == "" && strings.HasSuffix(route, "}")
	isPage := a.method == http.MethodGet && a.to.RawQuery == "" && !strings.Contains(path, ".")
	if order != nil && (soak.Enabled() || isOrderPage && (isFirstPage || w.thorough && !isStaff)) {
		kind += string(order.Fate)
	}
	if soak.Enabled() || isFirstPage || w.thorough && (isPage || e == w.site.Offloaded || e == w.site.Cancelled) {
		kind += e.Name
	}
	return kind
}

// parse returns the company's event and order that a path names, if any, and the path without names and numbers.
func (s *Site) parse(path string) (event *company.Event, order *company.Order, rest string) {
	for part := range strings.SplitSeq(path, "/") {
		id, err := holdfast.ParseOrderID(part)
		at := slices.IndexFunc(s.Events, func(e *company.Event) bool {
			return part == e.Name || err == nil && id.Event() == e.ID
		})
		if at >= 0 {
			event = s.Events[at]
		}
		if at >= 0 || err == nil || strings.HasSuffix(rest, "/events") {
			part = "*"
		}
		if at >= 0 && err == nil && order == nil {
			if i := slices.IndexFunc(event.Orders, func(o *company.Order) bool { return o.ID == id }); i >= 0 {
				order = event.Orders[i]
			}
		}
		rest += "/" + digits.ReplaceAllString(part, "0")
	}
	return event, order, rest
}

// offer notes an action for later, unless one of its kind has been noted.
func (w *walker) offer(s step) {
	if !w.isNew(&s.action) {
		return
	}
	if s.method == http.MethodGet {
		w.links = append(w.links, s)
	} else {
		w.buttons = append(w.buttons, s)
	}
}

func (w *walker) isNew(a *action) bool {
	kind := w.kindOf(a)
	isNew := kind != "" && !w.seen[kind]
	w.seen[kind] = true
	return isNew
}

// send does what a browser does for an action.
func (w *walker) send(a *action) *page {
	w.requests++
	request, err := a.request()
	w.site.must(err)
	response, err := w.browser.Do(request)
	w.site.must(err)
	p, err := readPage(w.T, response)
	if err != nil {
		w.Fatalf("%s: %s %s: %v", w.name, a.method, a.to.Path, err)
	}
	return p
}

// rest signs in a colleague before the rate limit of staff is reached. Forms must be loaded again afterwards.
func (w *walker) rest() {
	const requestsMax = 25
	if w.role != holdfast.NoRole && w.requests-w.signedInAt > requestsMax {
		w.signIn()
	}
}

// take follows a link or presses a button, and checks the answer. A form may refuse what was typed into it.
func (w *walker) take(s step) *page {
	p := w.send(&s.action)
	_, route := w.routes.Handler(&http.Request{Method: s.method, URL: s.to})
	w.reached[route] = true
	fine := []int{http.StatusOK}
	switch {
	case strings.HasSuffix(route, "/signout"):
		fine = append(fine, http.StatusUnauthorized)
	case s.fields != nil:
		fine = append(fine, http.StatusBadRequest, http.StatusConflict, http.StatusUnprocessableEntity,
			http.StatusTooManyRequests)
	}
	if !slices.Contains(fine, p.status) || deadEnd.MatchString(p.text) {
		from := cmp.Or(s.from, s.to).Path
		w.Errorf("%s: %q on %s leads to %s %s: %d %s %.300s", w.name, s.text, from, s.method, s.to.Path, p.status,
			deadEnd.FindString(p.text), p.text)
	}
	if word := programmersWord.FindString(p.text); word != "" && !forProgrammers.MatchString(p.url.Path) {
		at := strings.Index(p.text, word)
		w.Errorf("%s: %s says %q after %q", w.name, p.url.Path, word, p.text[max(0, at-80):at])
	}
	return p
}

func (w *walker) followLinks() {
	for len(w.links) > 0 {
		w.rest()
		s := w.links[0]
		w.links = w.links[1:]
		p := w.take(s)
		w.readInGerman(p)
		for _, a := range p.actions {
			w.offer(step{a, p.url})
		}
	}
}

// pressButtons loads the page of each button again, because an earlier button may have taken it away.
func (w *walker) pressButtons() {
	for len(w.buttons) > 0 {
		w.rest()
		next := max(0, slices.IndexFunc(w.buttons, func(s step) bool { return !ending.MatchString(s.text) }))
		s := w.buttons[next]
		w.buttons = slices.Delete(w.buttons, next, next+1)
		p := w.send(&action{method: http.MethodGet, to: s.from})
		at := slices.IndexFunc(p.actions, func(a action) bool {
			return a.method == s.method && *a.to == *s.to && a.button == s.button && a.text == s.text
		})
		if at >= 0 {
			w.press(step{p.actions[at], p.url})
		}
		if strings.HasSuffix(s.to.Path, "/signout") {
			w.signIn()
		}
	}
}

// press presses a button, and goes on from the page that it leads to. Such a page, like a request for a confirmation, may
// not be there when it is loaded again. So its links are followed at once, and then one of its new buttons is pressed.
func (w *walker) press(s step) {
	p := w.take(s)
	var first, last []action
	for _, a := range p.actions {
		switch {
		case a.method == http.MethodGet:
			if w.isNew(&a) {
				w.take(step{a, p.url})
			}
		case ending.MatchString(a.text):
			last = append(last, a)
		default:
			first = append(first, a)
		}
	}
	for _, a := range slices.Concat(first, last) {
		if w.isNew(&a) {
			w.press(step{a, p.url})
			return
		}
	}
}

// expand returns the paths of a route for some events, with one of their orders. It returns none if the route has other
// wildcards.
func (w *walker) expand(pattern string, wanted func(*company.Event) bool) (paths []string) {
	for _, e := range w.site.Events {
		values := []string{"GET ", "", "{$}", "", "{event}", e.Name, "{organization}", e.Organization.Name}
		if len(e.Orders) > 0 {
			values = append(values, "{order}", e.Orders[0].ID.String())
		}
		path := strings.NewReplacer(values...).Replace(pattern)
		if wanted(e) && !wildcard.MatchString(path) && !slices.Contains(paths, path) {
			paths = append(paths, path)
		}
	}
	return paths
}

// openEveryPage types the addresses that no link has led to. They may be refused, but not with a server error.
func (w *walker) openEveryPage() {
	for _, pattern := range w.Patterns() {
		isForStaff := strings.Contains(pattern, " "+dashboard.Path+"/")
		if !strings.HasPrefix(pattern, "GET ") || strings.Contains(pattern, organizer.Path) ||
			w.role != holdfast.NoRole && !isForStaff {
			continue
		}
		for _, path := range w.expand(pattern, func(e *company.Event) bool {
			return soak.Enabled() || w.thorough || e == w.site.Offloaded
		}) {
			a := w.link(path)
			if !w.isNew(&a) {
				continue
			}
			w.rest()
			if p := w.send(&a); p.status >= http.StatusInternalServerError {
				w.Errorf("%s: GET %s: %d %.300s, want p.status < %v",
					w.name, path, p.status, p.text, http.StatusInternalServerError)
			}
		}
	}
}
