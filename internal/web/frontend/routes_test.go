package frontend

import (
	"context"
	"errors"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/web/reachability"
)

// A known path with the wrong method returns 405 and an Allow header, not 404.
func TestWrongMethodIsAnsweredWithAllow(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	for _, c := range []struct{ method, path, allow string }{
		{"PUT", "/api/v1/events/evening/queue", "GET, HEAD, POST"},
		{"GET", "/api/v1/events/evening/holds", "POST"},
		{"POST", "/api/v1/events/evening/queue/entry", "GET, HEAD, DELETE"},
		{"PUT", "/api/v1/holds/hold_00", "GET, HEAD, PATCH, DELETE"},
		{"GET", "/webhooks/stripe", "POST"},
		{"DELETE", "/livez", "GET, HEAD"},
		{"PUT", "/e/evening/queue", "GET, HEAD, POST"},
	} {
		a := b.do(c.method, s.base+c.path, nil).want(405)
		if got := a.header.Get("Allow"); got != c.allow {
			t.Errorf("%s %s: Allow is %q, want %q", c.method, c.path, got, c.allow)
		}
	}
	b.do("PUT", s.base+"/api/v1/events/evening/queue", nil).wantError(405, "method_not_allowed")
	for _, path := range []string{"/api/v1/nothing", "/e/evening/nothing", "/nothing"} {
		if a := b.do("PUT", s.base+path, nil).want(404); a.header.Get("Allow") != "" {
			t.Errorf("%s exists", path)
		}
	}
	b.do("HEAD", s.base+"/api/v1/events/evening", nil).want(200)
}

// cuttableConn dials the cluster and tracks the connections, so that a test can cut them to simulate an outage.
type cuttableConn struct {
	mu    sync.Mutex
	cut   bool
	conns []net.Conn
}

func (w *cuttableConn) dial(ctx context.Context, address string) (net.Conn, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.cut {
		return nil, errors.New("the connection is cut")
	}
	c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err == nil {
		w.conns = append(w.conns, c)
	}
	return c, err
}

func (w *cuttableConn) set(cut bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cut = cut
	if cut {
		for _, c := range w.conns {
			_ = c.Close()
		}
		w.conns = nil
	}
}

// A frontend that loses its connection to the cluster reports that it is not ready, but only once the outage has lasted
// longer than an election. It keeps serving cached data, and no request has to wait for the timeout of another.
func TestReadyzWithoutTheCluster(t *testing.T) {
	soak.Parallel(t)
	g := newEmptyCluster(t, testcluster.Config{Loopback: true})
	g.event = g.load(hallSpec("evening"))
	var w cuttableConn
	cl, err := client.New(g.cluster.Endpoints(), client.WithDialOptions(grpc.WithContextDialer(w.dial)))
	must(t, err)
	defer cl.Close()
	s := g.serve(func(c *Config) { c.Client = cl })
	b := newBrowser(t)
	b.get(s, "/readyz").want(200)
	b.api(s, "GET", "/api/v1/events/evening", nil).want(200)
	w.set(true)
	// Let the cached event list expire. The frontend cannot refresh the list, but must still report that it is ready.
	g.clock.advance(3 * time.Second)
	b.get(s, "/readyz?exclude=sales").want(200)
	b.get(s, "/readyz").want(503)
	began := time.Now()
	var all sync.WaitGroup
	statuses := make([]int, 20)
	for i := range statuses {
		all.Go(func() { statuses[i] = newBrowser(t).get(s, "/api/v1/events").status })
	}
	all.Wait()
	if slices.ContainsFunc(statuses, func(status int) bool { return status != 200 }) ||
		time.Since(began) > 4*time.Second {
		t.Errorf("%v after %v", statuses, time.Since(began))
	}
	g.clock.advance(clusterTimeout)
	b.get(s, "/readyz?exclude=sales").want(503)
	b.get(s, "/livez").want(200)
	b.api(s, "GET", "/api/v1/events/evening", nil).want(200)
	w.set(false)
	until(t, "the frontend is ready again", func() bool {
		g.clock.advance(2 * time.Second)
		return b.get(s, "/readyz").status == 200
	})
}

func TestAFrontendThatCannotSellLeavesTheLoadBalancer(t *testing.T) {
	soak.Parallel(t)
	g := newEmptyCluster(t, testcluster.Config{Loopback: true})
	g.event = g.load(hallSpec("evening"))
	var w cuttableConn
	cl, err := client.New(g.cluster.Endpoints(), client.WithDialOptions(grpc.WithContextDialer(w.dial)))
	must(t, err)
	defer cl.Close()
	other := g.serve()
	s := g.serve(func(c *Config) {
		c.Client = cl
		c.SiteSells = func(context.Context) bool { return other.CheckHolds() == nil }
	})
	must(t, s.Ready())
	w.set(true)
	until(t, "it leaves", func() bool { return errors.Is(s.Ready(), reachability.ErrCutOff) })
	newBrowser(t).get(s, "/readyz?exclude=sales").want(503)
	w.set(false)
	until(t, "it returns", func() bool { return s.Ready() == nil })
}

func TestReadyzSaysNoWhileHoldsFail(t *testing.T) {
	g := newTestCluster(t, hallSpec("evening"))
	s := g.serve()
	b := newBrowser(t)
	b.get(s, "/readyz").want(200)
	must(t, admin.Of(g.client).SetRestoreEpoch(t.Context(), g.event.Shard, 7, false))
	g.clock.advance(holdsCheckMaxAge)
	b.get(s, "/readyz").want(503).wantText("payments resume")
	b.get(s, "/readyz?exclude=sales").want(200)
	must(t, admin.Of(g.client).SetRestoreEpoch(t.Context(), g.event.Shard, 7, true))
	g.clock.advance(holdsCheckMaxAge)
	b.get(s, "/readyz").want(200)
}

// A stopping frontend fails its health check, and serves everything else until a load balancer can have noticed.
func TestStopIsAnnouncedToALoadBalancer(t *testing.T) {
	g := newTestCluster(t, queuedSpec("evening"))
	alone := g.serve()
	checked := g.serve()
	b := newBrowser(t)
	b.get(alone, "/readyz").want(200)
	alone.AnnounceStop(time.Hour) // returns at once, because nothing checks this frontend

	b.get(checked, "/readyz").want(200)
	b.get(checked, "/readyz").want(200)
	announced := make(chan struct{})
	go func() {
		defer close(announced)
		checked.AnnounceStop(time.Hour)
	}()
	until(t, "the check fails", func() bool { return b.get(checked, "/readyz").status == 503 })
	b.join(checked)
	b.get(checked, "/api/v1/events/evening/stream").want(200)
	select {
	case <-announced:
		t.Error("the frontend did not wait for the load balancer")
	default:
	}
}

func TestHTTP2WithoutTLS(t *testing.T) {
	s := newTestCluster(t, hallSpec("evening")).serve()
	b := newBrowser(t)
	transport := b.http.Transport.(*http.Transport)
	transport.Protocols = new(http.Protocols)
	transport.Protocols.SetUnencryptedHTTP2(true)
	b.get(s, "/livez").want(200)
}

func TestPublicURLIsAnOrigin(t *testing.T) {
	s := newTestCluster(t, hallSpec("evening")).serve()
	for address, valid := range map[string]bool{
		"https://tickets.test": true, "http://[::1]:8080/": true, "https://shop.test/tickets": false,
		"https://shop.test?a": false, "https://ann@shop.test": false, "shop.test": false, "https://": false,
	} {
		cfg := s.cfg
		cfg.PublicURL = address
		cfg = cfg.withDefaults()
		if err := cfg.validate(); (err == nil) != valid {
			t.Errorf("%s: %v", address, err)
		}
	}
}
