// Package rehearsalhttp is a frontend's part in a rehearsal.
//
// Every frontend follows the running rehearsal in the directory. It counts the crowd's requests for the copy under their
// imagined addresses, and takes the copy's payments with a test provider. One payment frontend is the host (host.go):
// it makes and removes the copy, and has the coordinator and the test provider in its memory. The others forward to it what
// they get below rehearsal.Path.
package rehearsalhttp

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
	"github.com/holdfast-db/holdfast/internal/process/requestid"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/protocol/traits"
	"github.com/holdfast-db/holdfast/internal/web/budget"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Config has what the service needs. All fields but PaymentFrontends, PublicURL and LoadGenerator are required.
type Config struct {
	Name     string // of this frontend
	Client   *client.Client
	Secret   *clustersecret.Secrets
	Traits   traits.Hasher
	Accounts *checkout.Accounts
	Budget   *budget.Budget
	// PaymentFrontends is set on an edge frontend, which never hosts.
	PaymentFrontends *checkout.ForwardedPayments
	// Address is where this frontend listens, and UsesTLS whether it needs TLS there, with the certificate of PublicURL.
	Address   net.Addr
	UsesTLS   bool
	PublicURL string
	// LoadGenerator lets owners start a rehearsal in the dashboard.
	LoadGenerator rehearsal.LoadGenerator
	Log           *slog.Logger
}

// Service is safe for concurrent use.
type Service struct {
	cfg     Config
	process string          // see organization.RehearsalHost
	network *http.Transport // to the host

	running atomic.Pointer[running] // nil if there is none
	hosted  atomic.Pointer[host]    // nil unless this frontend is the host
	crowds  chan crowd              // asks Run to send one; capacity 1
}

// running is the rehearsal that has not ended, as the directory last had it.
type running struct {
	organization.Rehearsal
	key string
}

// pollInterval is how often a frontend reads the running rehearsal.
const pollInterval = 2 * time.Second

// New returns a service, which knows no rehearsal until Run is called.
func New(cfg Config) *Service {
	network := &http.Transport{MaxIdleConnsPerHost: 256, IdleConnTimeout: time.Minute}
	if site, err := url.Parse(cfg.PublicURL); err == nil {
		network.TLSClientConfig = &tls.Config{ServerName: site.Hostname()}
	}
	return &Service{cfg: cfg, process: cfg.Name + "/" + rand.Text(), network: network, crowds: make(chan crowd, 1)}
}

// Run follows the directory until ctx ends.
func (s *Service) Run(ctx context.Context) {
	var work sync.WaitGroup
	defer s.network.CloseIdleConnections()
	defer work.Wait()
	work.Go(func() { s.sendCrowds(ctx) })
	var payments testPayments
	defer payments.stop()
	for range timing.Ticks(ctx, pollInterval) {
		r, err := s.read(ctx)
		if err != nil {
			continue // the next poll tries again
		}
		s.running.Store(r)
		payments.follow(ctx, s, r)
		if h := s.hosted.Load(); h != nil {
			h.follow(r)
		} else if s.mayHost(r) {
			s.host(ctx, &work, r)
		}
	}
}

func (s *Service) read(ctx context.Context) (*running, error) {
	if s.running.Load() == nil { // otherwise a replica that lags could make it vanish for a moment
		return s.readRunning(ctx, conn.AllowStale())
	}
	return s.readRunning(ctx)
}

// readRunning returns nil if no rehearsal is running.
func (s *Service) readRunning(ctx context.Context, opts ...conn.ReadOption) (*running, error) {
	ctx, cancel := context.WithTimeout(ctx, pollInterval)
	defer cancel()
	found, err := conn.AskDirectory(ctx, s.cfg.Client, query.Rehearsals, query.RehearsalsRequest{Running: true}, opts...)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return &running{Rehearsal: found[0], key: rehearsal.KeyOf(&found[0])}, nil
}

// withKey returns the running rehearsal if it has this key and is not stopped, and otherwise nil.
func (s *Service) withKey(key string) *running {
	if r := s.running.Load(); r != nil && !r.Stopped && subtle.ConstantTimeCompare([]byte(key), []byte(r.key)) == 1 {
		return r
	}
	return nil
}

// VisitorAddress returns the address for which the limits count a request of the crowd. All its visitors come from a few
// load generators, whose real addresses would be limited at once. This holds only for requests about the copy, so that the key
// gives no advantage in a real sale. It also marks the response: see rehearsal.AnswerHeader.
func (s *Service) VisitorAddress(w http.ResponseWriter, request *http.Request) (_ netip.Addr, isOfCrowd bool) {
	header := request.Header.Get(rehearsal.VisitorHeader)
	if header == "" {
		return netip.Addr{}, false
	}
	key, text, _ := strings.Cut(header, " ")
	r := s.withKey(key)
	imagined, err := netip.ParseAddr(text)
	if r == nil || err != nil || !imagined.Is4() || !r.isAboutCopy(request) {
		return netip.Addr{}, false
	}
	if w != nil {
		w.Header().Set(rehearsal.AnswerHeader, rand.Text())
	}
	address := imagined.As4()
	address[0] = 240 // reserved by RFC 1112, so no real visitor shares its limits
	return netip.AddrFrom4(address), true
}

func (r *running) isAboutCopy(request *http.Request) bool {
	if strings.HasPrefix(request.URL.Path, "/static/") { // the copy's pages need these files
		return true
	}
	if name := request.PathValue("event"); name != "" {
		return strings.HasPrefix(name, rehearsal.CopyName(r.key)) && !strings.HasPrefix(request.URL.Path, organizer.Path) &&
			!strings.HasPrefix(request.URL.Path, "/dashboard")
	}
	if hold, err := holdfast.ParseHoldID(request.PathValue("hold")); err == nil {
		return slices.Contains(r.Host.Copies, hold.Event())
	}
	order, err := holdfast.ParseOrderID(request.PathValue("order"))
	return err == nil && slices.Contains(r.Host.Copies, order.Event())
}

// Routes lists the routes of the coordinator and the test provider. They read no body without the key of the running rehearsal.
func (s *Service) Routes() (routes server.Routes) {
	limits := server.NewLimits(overload.Internal, server.RehearsalRate, rehearsal.DeliveryBytesMax).ReadByHandler()
	routes.AddUnchecked("GET "+rehearsal.Path+"{key}/{rest...}", limits, s.serve)
	routes.AddUnchecked("POST "+rehearsal.Path+"{key}/{rest...}", limits, s.serve)
	return routes
}

var errNotReady = &holdfast.Error{Kind: holdfast.Unavailable, RetryAfter: time.Second,
	Message: "no frontend has made the copy of the event yet"}

// serve answers a request for the coordinator or the test provider, or forwards it to the host.
func (s *Service) serve(request *server.Request) error {
	r := s.withKey(request.PathValue("key"))
	switch {
	case r == nil:
		return apierror.NotFound("rehearsal")
	case r.Host.Process == s.process:
		if h := s.hosted.Load(); h != nil {
			return h.serve(request)
		}
		return apierror.NotFound("rehearsal")
	case r.Host.Process == "" || request.Header.Get(forwardedHeader) != "":
		return errNotReady
	}

	var failure error
	proxy := httputil.ReverseProxy{
		Transport: toHost{s, r},
		Rewrite:   func(p *httputil.ProxyRequest) { p.Out.Header.Set(forwardedHeader, "1") },
		ModifyResponse: func(response *http.Response) error {
			response.Header.Del(requestid.Header) // this frontend has set its own
			return nil
		},
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) {
			failure = &holdfast.Error{Kind: holdfast.Unavailable, RetryAfter: time.Second,
				Message: "the frontends must reach each other, and " + r.Host.URL + " does not answer " + s.cfg.Name}
		},
	}
	proxy.ServeHTTP(request.Writer, request.Request)
	return failure
}

// forwardedHeader keeps a request from going round in circles.
const forwardedHeader = "Holdfast-Forwarded"

// toHost is an http.RoundTripper that sends each request to the host of a rehearsal, whatever host its URL names.
type toHost struct {
	service *Service
	*running
}

func (t toHost) RoundTrip(request *http.Request) (*http.Response, error) {
	target, err := url.Parse(t.Host.URL)
	if err != nil {
		return nil, err
	}
	request = request.Clone(request.Context())
	request.URL.Scheme = target.Scheme
	request.URL.Host = target.Host
	return t.service.network.RoundTrip(request)
}

// ownURL returns the address at which other frontends reach this one. If it listens on all interfaces, that is the one
// which leads to the nodes.
func (s *Service) ownURL(ctx context.Context) (string, error) {
	own := url.URL{Scheme: "http", Host: s.cfg.Address.String()}
	if s.cfg.UsesTLS {
		own.Scheme = "https"
	}
	listening, err := netip.ParseAddrPort(own.Host)
	if err != nil || !listening.Addr().IsUnspecified() {
		return own.String(), nil
	}
	members, err := conn.Of(s.cfg.Client).Members(ctx)
	for _, m := range members {
		route, dialErr := (&net.Dialer{}).DialContext(ctx, "udp", m.GetClientAddress()) // it sends nothing
		if dialErr != nil {
			continue
		}
		local := route.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()
		own.Host = netip.AddrPortFrom(local, listening.Port()).String()
		return own.String(), route.Close()
	}
	return "", errors.Join(errors.New("this frontend does not know its own address"), err)
}
