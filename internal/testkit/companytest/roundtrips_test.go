package companytest

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// This file counts the sequential round trips from a frontend to the cluster. In virtual time only the network takes any, so a
// request's duration is their number times the distance.

const distance = 30 * time.Millisecond

// farSite is a company whose frontend is far from its cluster.
type farSite struct {
	*Frontend
	t *testing.T
}

func newFarSite(t *testing.T) *farSite {
	time.Sleep(time.Until(storyBegins))
	s := newSite(t, Small, true)
	f := &farSite{t: t}
	f.Frontend = s.Serve(func(cfg *frontend.Config) {
		var err error
		cfg.Listener, err = memcluster.NewNetwork(1).Host("shop").Listen("shop:443") // requests go to the handler
		s.must(err)
		cfg.PublicURL = siteURL
		cfg.Mailbox = nil // only a site without an email server has one
	})
	s.Cluster.SetDistance(distance)
	time.Sleep(time.Minute) // the frontend notices
	return f
}

// serve answers a request, and returns its round trips.
func (f *farSite) serve(w http.ResponseWriter, r *http.Request) (roundTrips int) {
	ctx, cancel := context.WithCancel(r.Context()) // as a server does
	defer cancel()
	r = r.Clone(ctx)
	r.RemoteAddr = "203.0.113.1:1000"
	f.site.Cluster.Advance(max(time.Since(f.site.Cluster.Wall()), 0))
	began := time.Now()
	f.Handler().ServeHTTP(w, r)
	return int(time.Since(began).Round(distance) / distance) // a request may wait a few milliseconds for its batch
}

func TestRoundTrips(t *testing.T) {
	t.Parallel()
	testcluster.InBubble(t, func(t *testing.T) {
		f := newFarSite(t)
		f.checkAnOrder()
		f.checkPages()
	})
}

func (f *farSite) checkAnOrder() {
	const orderMax = 5
	var steps []string
	total := 0
	counting := sandbox.HandlerTransport(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		roundTrips := f.serve(w, r)
		steps = append(steps, fmt.Sprint(roundTrips, " ", r.URL.Path))
		total += roundTrips
	}))
	for range 2 { // the first fills the caches
		time.Sleep(2 * time.Second) // for the rate limit of the provider
		steps = nil
		total = 0
		v := visitor.New(visitor.Config{Frontends: []string{f.URL}, Event: f.site.Everything.Name, HTTP: &http.Client{Transport: counting}})
		_, err := v.Buy(f.t.Context(), visitor.Purchase{Seats: visitor.SeatSelection{Best: &visitor.Best{Count: 2}}, Provider: f.URL,
			Buyer: visitor.Buyer{Name: "Anna", Email: "anna@example.org", Answers: map[string]string{"terms": "yes"}}})
		f.site.must(err)
	}
	if total > orderMax {
		f.t.Errorf("an order takes %d round trips, want at most %d:\n%s", total, orderMax, strings.Join(steps, "\n"))
	}
}

// checkPages opens every page of orders and of the dashboard. Each is loaded twice beforehand, so that connections are open and the
// frontend watches the event. The counted load is late enough to find nothing in the caches that last a second or two.
func (f *farSite) checkPages() {
	counted := map[string]bool{}
	reached := map[string]int{} // by the keys of slowerPages
	f.Transport = sandbox.HandlerTransport(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		route := routeOf(r)
		limit, isPage := roundTripsMax(route)
		if !isPage || counted[r.URL.Path] {
			f.serve(w, r)
			return
		}
		counted[r.URL.Path] = true
		f.serve(httptest.NewRecorder(), r)
		f.serve(httptest.NewRecorder(), r)
		time.Sleep(2100 * time.Millisecond)
		roundTrips := f.serve(w, r)
		if !strings.HasPrefix(w.Header().Get("Content-Type"), "text/html") {
			return
		}
		if roundTrips > limit {
			f.t.Errorf("%s takes %d round trips, want at most %d", r.URL.Path, roundTrips, limit)
		}
		reached[route] = max(reached[route], roundTrips)
	}))
	buyer := newWalker(f.t, f.Frontend, "a buyer")
	for _, path := range buyer.orderLinks() {
		buyer.send(new(buyer.link(path)))
	}
	owner := newWalker(f.t, f.Frontend, "the owner")
	owner.role = holdfast.RoleOwner
	owner.signIn()
	owner.start(dashboard.Path + "/")
	owner.followLinks()
	owner.openEveryPage()
	for route, want := range slowerPages {
		if reached[route] != want {
			f.t.Errorf("%s takes at most %d round trips, but slowerPages has %d", route, reached[route], want)
		}
	}
}

// slowerPages has the pages that can need more than three round trips, because each read names what the next one asks for.
var slowerPages = map[string]int{
	"/dashboard/":                    4, // session, list, the chosen dates on it, their events
	"/dashboard/bank/refunds":        4, // session, events and files, shards, events with refunds due
	"/dashboard/orders":              4, // session, events with orders, their latest orders, keys
	"/dashboard/events/*/review":     4, // session, groups, their members' ciphertexts, keys
	"/dashboard/events/*/review/*":   4, // the same
	"/dashboard/events/*/orders/*":   4, // only with a transferred ticket: session, purchase, its holder's ciphertext, key
	"/dashboard/events/*/edit/codes": 4, // only for a draft or a show: name, event, the show's file, codes
	"/dashboard/events/*/edit/file":  4, // the same: the event is read again with the owner's rights

	// The order and its buyer, the events to search, the address's records in them, and what each record belongs to.
	"/dashboard/events/*/orders/*/personal-data": soak.Pick(8, 10),

	// Only the long form opens these pages of every event and order, and so meets their slowest cases.
	"/dashboard/events/*/orders":               soak.Pick(3, 5), // with an exchanged order: then its purchase, and the other dates
	"/dashboard/events/*/orders/*/change":      soak.Pick(3, 4), // with a transferred ticket, as for the order's page
	"/dashboard/events/*/orders/*/reseat":      soak.Pick(3, 4), // the same
	"/dashboard/events/*/orders/*/tickets":     soak.Pick(4, 5), // the order's page, and the command that records the printout
	"/dashboard/events/*/orders/*/tickets.pdf": soak.Pick(0, 4), // it is a page only if it is refused
	"/dashboard/events/*/orders/*/customer":    soak.Pick(7, 8), // the order, the address's events, their orders and buyers
	"/dashboard/events/*/renewal":              soak.Pick(3, 4), // for a draft, whose name is looked up first
	"/dashboard/events/*/waitlist":             soak.Pick(2, 3),
	"/dashboard/events/*/preview":              soak.Pick(3, 4),
}

var variablePart = regexp.MustCompile(`(/o|/events|/orders|/review)/[^/]+`)

// routeOf returns the path of a request with stars for its names and ids.
func routeOf(r *http.Request) string { return variablePart.ReplaceAllString(r.URL.Path, "$1/*") }

func roundTripsMax(route string) (_ int, isPage bool) {
	switch {
	case route == "/o/*":
		return 2, true
	case strings.Contains(route, "/signin"), strings.HasSuffix(route, "/stream"):
		return 0, false
	}
	return cmp.Or(slowerPages[route], 3), strings.HasPrefix(route, dashboard.Path+"/")
}
