// Package server has what every handler of a frontend needs: the parsed request, the ways to answer it, errors,
// cookies, the frame of a page, and the limits that apply before a handler runs. It has no routes of its own.
//
// Server.Handler turns Routes into an http.Handler. It reads the visitor's credentials (visitor.go), applies the limits
// (limits.go), checks the origin (cors.go), and finds the event in the cache. The route's handler reads the body, calls
// the cluster, and writes the response. If it returns an error, errors.go translates that to an HTTP status and a
// message, which says what happened to the visitor's seats and when to retry.
//
// Under load, visitors who prove a turn or a hold (proof.go) go first, and package overload queues the others.
package server

import (
	"log/slog"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
	"github.com/holdfast-db/holdfast/internal/protocol/tracing"
	"github.com/holdfast-db/holdfast/internal/web/budget"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// Config configures a Server. The fields that frontend.Config has too are described there.
type Config struct {
	Client *client.Client
	Secret *clustersecret.Secrets
	Events *eventcache.Cache
	Brands *brand.Cache
	Pages  *page.Pages
	Locale *locale.Locale

	PublicURL      string
	UsesHTTPS      bool // browsers reach the site by TLS
	TrustedProxies []netip.Prefix
	ShopKeys       []ShopKey
	Origins        []string
	ReturnTo       []string

	Gate   *overload.Gate // queues and sheds requests by their class
	Budget *budget.Budget // nil admits all work
	Rates  RateLimits     // limit the requests of each client network

	Registry     prometheus.Registerer // gets the metrics of requests
	Dependencies *dependency.Monitor
	Tracer       *tracing.Tracer
	Log          *slog.Logger
	Now          func() time.Time
	// QueueProof returns what a request's queue tokens prove, without any I/O. It may be nil.
	QueueProof func(*Request) Proof
	// CrowdAddress returns the imagined address of a visitor in a rehearsal. It may be nil.
	CrowdAddress func(http.ResponseWriter, *http.Request) (_ netip.Addr, isOfCrowd bool)
}

// Server runs the handlers of routes. It is safe for concurrent use.
type Server struct {
	cfg           Config
	metrics       *metrics
	posterColours posterColours
	perAddress    [rateEnd]*overload.NetworkBuckets
	holders       *overload.RecentSet[holder] // the visitors who were seen with a hold
	buyerRequests *overload.Buckets[[32]byte] // those with the class Buyer, by Proof.Key
	uploads       atomic.Int64                // requests whose body is being read
	overLimit     atomic.Uint64               // requests refused by a per-IP or per-buyer limit
	visits        atomic.Uint64               // requests of visitors
	fromProxies   atomic.Uint64               // those of the current sample with IsFromProxy
	proxyWarning  sync.Once                   // warns once about a proxy that is not in Config.TrustedProxies
}

// New returns a Server. It starts no goroutine.
func New(cfg Config) *Server {
	s := &Server{cfg: cfg, metrics: newMetrics(cfg.Registry)}
	s.holders = overload.NewRecentSet[holder](holderLife)
	s.buyerRequests = overload.NewBuckets[[32]byte](buyerRequestsPerSecond, buyerRequestsBurst)
	for rate := VisitorRate; rate < rateEnd; rate++ {
		s.perAddress[rate] = overload.NewNetworkBuckets(cfg.Rates[rate].PerSecond, cfg.Rates[rate].Burst)
	}
	return s
}

// Uploads returns the number of requests whose body has not arrived completely.
func (s *Server) Uploads() int64 { return s.uploads.Load() }

// OverLimit returns how many requests were refused by a limit of an address or a buyer.
func (s *Server) OverLimit() uint64 { return s.overLimit.Load() }

// WriteTimeout is the longest that a response may take. Streams extend their own deadline.
const WriteTimeout = 30 * time.Second
