// Package frontend is the HTTP server that visitors see: the waiting room, the seat map, the checkout and the orders,
// as pages and as an API. It stores nothing. A visitor's queue entry, session, hold and payment are either in the
// event's shard or in a signed token that the visitor sends with each request. All frontends derive their keys from one
// cluster secret (secret.go). So when a frontend stops, any other one can continue.
//
// # From the queue to the order
//
//	join   the visitor gets a queue entry, in a signed queue token                 joinqueue.go, package queue
//	wait   the browser polls until it is the visitor's turn                        queueentry.go, package eventcache
//	enter  the first poll during the turn starts a session: time to choose seats   queueentry.go
//	hold   the shard reserves the seats for the visitor                            hold.go
//	pay    the shard records a payment attempt; the provider creates the payment   checkout.go, package checkout
//	order  a link in the receipt opens the order and its tickets                   order.go, tickets.go
//
// These files serve the JSON API. openapi.yaml describes it, and a test compares that description with the handlers.
// The files named *pages.go serve the same steps as HTML.
//
// # Handling a request
//
// routes.go lists all routes with their priorities. Under load, package overload refuses new visitors first, then
// polls, and buyers last. limits.go has the rate limits per IP address. Before a handler runs, Server.serve reads the
// visitor's credentials (request.go) and finds the event in the cache. The handler reads the body, calls the cluster,
// and writes the response. If it returns an error, errors.go translates that to an HTTP status and a message, which
// says what happened to the visitor's seats and when to retry.
//
// # Two roles
//
// A settlement frontend has the payment provider's secret key and the key that signs tickets, and serves the
// organizers' dashboard. An edge frontend serves only buyers, and asks a settlement frontend for payments and ticket codes.
package frontend

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/oauth2"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// Server is one frontend. Its methods are safe for concurrent use.
type Server struct {
	cfg   Config
	log   *slog.Logger
	now   func() time.Time
	pages *page.Pages

	events        *eventcache.Cache
	brands        *brand.Cache
	beaconFetcher queue.BeaconFetcher // fetches public randomness for draws
	signingKeys   *queue.SigningKeys  // keys for signing queue tokens; set by Open
	checkout      checkout.Service

	ticketSigner  *ticketcode.Signer // set by Open; nil on edge frontends
	staff         *staff.Service     // nil if staff sign-in is disabled
	mailQueue     chan email         // recovery links that wait to be sent
	orderSearches chan orderSearch   // "find my orders" requests that wait to be processed

	oidc          atomic.Pointer[oidcProvider] // nil until first used
	discoveryLock chan struct{}                // serializes fetching the provider's OIDC discovery document

	operations   *operation.Service
	scannerRoles operation.Recent[[]holdfast.User]
	dashboard    *dashboard.Dashboard // nil on edge frontends

	http          *http.Server
	listener      *overload.Listener
	gate          overload.Gate   // sheds load by the priority of each route
	overloadPages httpcache.Cache // cached error pages for load shedding
	external      externalServices
	uploads       atomic.Int64  // requests whose body is being read
	streams       atomic.Int64  // open streams of changes
	overLimit     atomic.Uint64 // requests refused by a per-IP or per-buyer limit
	proxyWarning  sync.Once     // warns once about a proxy that is not in Config.TrustedProxies
	metrics       *metrics

	// Limits for each client network: see limits.go.
	perAddress      *overload.NetworkBuckets // requests
	joinsPerAddress *overload.NetworkBuckets // joins of a queue
	delayedJoins    *overload.NetworkBuckets // joins that wait out a delay instead of solving the proof of work
	waitlistJoins   *overload.NetworkBuckets
	wrongCodes      *overload.NetworkBuckets // wrong guesses of access and promotion codes
	wrongKeys       *overload.NetworkBuckets // invalid API keys
	unusedLinks     *overload.NetworkBuckets // sign-in links that are mailed but not used
	streamUsage     overload.NetworkUsage    // open streams
	holds           *overload.HoldLimiter    // held seats and failed payments

	// Rate limits that are not per network address.
	perBuyer        *overload.Buckets[holdfast.BuyerID] // requests of one buyer
	perStaff        *overload.Buckets[[2]string]        // operations of one user or API key
	invitations     *overload.Buckets[string]           // mailed invitations of one organization
	perMailbox      *overload.Buckets[mailKey]          // mails to one address
	linksPerNetwork *overload.Buckets[mailKey]          // see limitLinks
	allJoins        *overload.Buckets[struct{}]         // joins of all visitors together
	recentCredits   *overload.Buckets[[16]byte]         // how often one success may refill a limit: see creditOnce

	ctx         context.Context // cancelled by Close
	cancel      context.CancelFunc
	handlers    handlerCounter
	wg          sync.WaitGroup // tracks background goroutines
	health      healthChecks
	draining    atomic.Bool // the server is about to stop
	serveResult chan error  // delivers the error that stopped the HTTP server: see Failed
}

// handlerCounter counts the running HTTP handlers. On shutdown, the server waits for handlers first and for background
// goroutines second, because a handler can start such a goroutine.
type handlerCounter struct {
	mu       sync.Mutex // guards the fields below
	running  int
	allEnded chan struct{} // nil until Close; closed when the last handler has ended
}

// enter counts a new HTTP handler as running, or returns false if the server is closing. If it returns true, the
// handler must call leave when it ends.
func (h *handlerCounter) enter() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.allEnded == nil {
		h.running++
	}
	return h.allEnded == nil
}

func (h *handlerCounter) leave() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.running--; h.running == 0 && h.allEnded != nil {
		close(h.allEnded)
	}
}

// close rejects new handlers and waits for the running ones to finish, up to the given timeout.
func (h *handlerCounter) close(timeout time.Duration) error {
	h.mu.Lock()
	if h.allEnded == nil {
		if h.allEnded = make(chan struct{}); h.running == 0 {
			close(h.allEnded)
		}
	}
	h.mu.Unlock()
	select {
	case <-h.allEnded:
		return nil
	case <-time.After(timeout):
		return errors.New("requests are still running, although their connections are closed")
	}
}

// metrics are a frontend's Prometheus metrics. Their names begin with holdfast_frontend_.
type metrics struct {
	registry *prometheus.Registry
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	refusals *prometheus.CounterVec
	holds    prometheus.Histogram
}

// externalServices limit how many requests may wait for each outside service at a time.
type externalServices struct {
	callsMax                                             int64 // the limit for each service
	payments, webhooks, signIn, captcha, mailer, tickets *overload.ServiceLimiter
}

// all returns the services that are configured.
func (e *externalServices) all() []*overload.ServiceLimiter {
	return slices.DeleteFunc(
		[]*overload.ServiceLimiter{e.payments, e.webhooks, e.signIn, e.captcha, e.mailer, e.tickets},
		func(s *overload.ServiceLimiter) bool { return s == nil },
	)
}

type oidcProvider struct {
	oauth    oauth2.Config
	verifier *oidc.IDTokenVerifier
	failures *failureCounter
}

// failureCounter is an http.RoundTripper that counts failed requests to the OpenID Connect provider. The OIDC library
// returns the same error whether a token is forged or the provider is unreachable. A rise in the counter shows that it
// was the provider.
type failureCounter struct{ atomic.Uint64 }

func (c *failureCounter) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := http.DefaultTransport.RoundTrip(r)
	if err != nil || answer.StatusCode >= http.StatusInternalServerError {
		c.Add(1)
	}
	return answer, err
}

type email struct {
	to     string
	letter mail.Letter
}

// orderSearch is a buyer's request to be mailed the links to their orders. locale is the language for that mail.
type orderSearch struct {
	address string
	locale  *locale.Locale
}

// limitExceeded counts a request that exceeded a limit, and returns the error for it.
func (s *Server) limitExceeded(wait time.Duration, message string) error {
	s.overLimit.Add(1)
	return &holdfast.Error{Kind: holdfast.Overloaded, RetryAfter: wait, Message: message}
}

// retryAfterDefault is the Retry-After delay for errors that do not specify one.
const retryAfterDefault = time.Second

// Errors that originate in the frontend rather than in the cluster.
var (
	errTokenMissing = apierror.New(
		http.StatusUnauthorized,
		"token_missing",
		"you are not in this event's queue yet; join it first",
	)
	errTokenExpired = apierror.New(
		http.StatusUnauthorized,
		"token_expired",
		"the queue token has expired; you keep your position: join again with this token to get a new one for the same entry",
	)
	errFormForged = &apierror.Error{
		Status:  http.StatusForbidden,
		Code:    "csrf",
		Field:   "csrf",
		Message: "the form is too old or was not made by this site; nothing was changed: load the page again",
	}
	errOrigin = &apierror.Error{
		Status:  http.StatusForbidden,
		Code:    "cross_origin",
		Field:   "origin",
		Message: "the request was sent by another site's page; nothing was changed",
	}
	errDraining = &apierror.Error{
		Status:     http.StatusServiceUnavailable,
		Code:       apierror.Draining,
		RetryAfter: retryAfterDefault,
		Message:    "this server is about to stop; nothing was changed: ask again, and another server answers",
	}
)
