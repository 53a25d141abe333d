package overload

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A site is a Listener with TLS. The path of a request tells its handler what to do with the connection.
type site struct {
	*Listener
	t           *testing.T
	gate        *Gate
	address     string
	certificate tls.Certificate
	page        string // the answer to /page

	headerTimeout atomic.Int64 // 0: handshakeTimeout
	stall         sync.Mutex   // /stalled waits for it
	writes        atomic.Int64 // to all sockets
}

const handshakeTimeout = time.Second

var trustedProxy = netip.MustParseAddr("127.9.9.9")

func newSite(t *testing.T, connsMax int64) *site {
	if runtime.GOOS != "linux" {
		t.Skip("needs the addresses of 127.0.0.0/8")
	}
	borrowed := httptest.NewTLSServer(nil)
	borrowed.Close()
	raw, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	s := &site{t: t, gate: &Gate{}, address: raw.Addr().String(), certificate: borrowed.TLS.Certificates[0]}
	s.Listener = NewListener(ListenerConfig{
		Listener:       countingListener{raw, &s.writes},
		TLS:            &tls.Config{Certificates: []tls.Certificate{s.certificate}},
		ConnsMax:       connsMax,
		Gate:           s.gate,
		IsTrustedProxy: func(a netip.Addr) bool { return a == trustedProxy },
		NewServer: func() *http.Server {
			timeout := cmp.Or(time.Duration(s.headerTimeout.Load()), handshakeTimeout)
			return &http.Server{Handler: s, ReadHeaderTimeout: timeout, ErrorLog: log.New(io.Discard, "", 0)}
		},
	})
	s.Start(func(err error) {
		if err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(func() {
		must(t, s.Close())
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		must(t, s.Wait(ctx))
		if s.Open() != 0 || s.releasing != 0 || len(s.kept.used)+len(s.singleUse.used) != 0 {
			t.Errorf("still counted: %d open, %d releasing, %v, %v", s.Open(), s.releasing, s.kept.used, s.singleUse.used)
		}
	})
	return s
}

func (s *site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	conn := ConnOf(r.Context())
	met := conn.BeginRequest()
	handshake, _ := json.Marshal(met)
	w.Header().Set("Handshake", string(handshake))
	if conn.Postpone(met) != nil {
		w.WriteHeader(http.StatusTooManyRequests)
	}
	for step := range strings.SplitSeq(r.URL.Path, "/") {
		switch step {
		case "buyer":
			conn.Prove(Buyer)
		case "waiter":
			conn.Prove(Waiter)
		case "room":
			conn.NoteWaitingRoom()
		case "far":
			conn.ExpectNextRequest(nextRequestMax + 1)
		case "near":
			conn.ExpectNextRequest(nextRequestMax)
		case "slow":
			time.Sleep(200 * time.Millisecond)
		case "stalled":
			s.stall.Lock()
			defer s.stall.Unlock()
		case "page":
			fmt.Fprint(w, s.page)
		case "prepared":
			w.Header().Set("Content-Length", fmt.Sprint(len(s.page)))
			conn.WriteBody(w, []byte(s.page))
		}
	}
	w.Header().Set("Lean", fmt.Sprint(conn.IsLean()))
	io.Copy(io.Discard, r.Body)
}

// A browser has an address of its own, and keeps its connection until the server ends it.
type browser struct {
	*site
	client      http.Client
	dials, open atomic.Int64
}

func addressOf(n int) netip.Addr { return netip.AddrFrom4([4]byte{127, 1, byte(n >> 8), byte(n)}) }

func (s *site) browser(from netip.Addr, http2 bool) *browser {
	b := &browser{site: s}
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: from.AsSlice()}}
	transport := &http.Transport{
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true},
		ForceAttemptHTTP2: http2,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			b.dials.Add(1)
			b.open.Add(1)
			conn, err := dialer.DialContext(ctx, network, address)
			return &watchedConn{Conn: conn, onClose: sync.OnceFunc(func() { b.open.Add(-1) })}, err
		},
	}
	s.t.Cleanup(transport.CloseIdleConnections)
	b.client = http.Client{Transport: transport, Timeout: 20 * time.Second}
	return b
}

type watchedConn struct {
	net.Conn
	onClose func()
}

func (c *watchedConn) Close() error {
	c.onClose()
	return c.Conn.Close()
}

// get returns the handshake that the request has met.
func (b *browser) get(path string) (handshake Handshake) {
	response, err := b.client.Get("https://" + b.address + path)
	if err != nil {
		b.t.Error(err)
		return handshake
	}
	defer response.Body.Close()
	if err := json.Unmarshal([]byte(response.Header.Get("Handshake")), &handshake); err != nil {
		b.t.Error(err)
	}
	return handshake
}

func until(t *testing.T, what string, done func() bool) {
	t.Helper()
	for began := time.Now(); !done(); time.Sleep(5 * time.Millisecond) {
		if time.Since(began) > 20*time.Second {
			t.Fatalf("not yet after 20 s: %s", what)
		}
	}
}

func inBothProtocols(t *testing.T, test func(t *testing.T, http2 bool)) {
	for name, http2 := range map[string]bool{"HTTP1": false, "HTTP2": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, http2)
		})
	}
}

func TestVisitorsBeyondTheLimitAreServed(t *testing.T) {
	inBothProtocols(t, func(t *testing.T, http2 bool) {
		const limit = 64
		s := newSite(t, limit)
		buyer := s.browser(addressOf(1000), http2)
		buyer.get("/buyer")
		behindProxy := s.browser(trustedProxy, http2)
		behindProxy.get("/")
		var crowd []*browser
		for n := range limit * 3 / 2 {
			crowd = append(crowd, s.browser(addressOf(n), http2))
			crowd[n].get("/waiter")
			within(t, "open connections", s.Open(), 0, limit)
		}
		buyer.get("/")
		behindProxy.get("/")
		within(t, "connections of the buyer and the proxy", buyer.dials.Load()+behindProxy.dials.Load(), 2, 2)
		crowd[len(crowd)-1].get("/")
		within(t, "connections of the latest visitor", crowd[len(crowd)-1].dials.Load(), 1, 1)
		crowd[0].get("/")
		within(t, "connections of the first visitor", crowd[0].dials.Load(), 2, 2)
		within(t, "refused", int64(s.Refused()), 0, 0)

		time.Sleep(settleTime)
		s.browser(addressOf(2000), http2).get("/")
		until(t, "a quarter is available", func() bool { return s.Open() <= limit*3/4 })
	})
}

func TestBuyersConnectionsMakeRoomWhenNoOthersCan(t *testing.T) {
	inBothProtocols(t, func(t *testing.T, http2 bool) {
		s := newSite(t, 4)
		for n := range 7 {
			s.browser(addressOf(n), http2).get("/buyer")
		}
	})
}

func TestNewConnectionsWaitWhileAllAreBusy(t *testing.T) {
	inBothProtocols(t, func(t *testing.T, http2 bool) {
		s := newSite(t, 4)
		var visitors sync.WaitGroup
		for n := range 7 {
			visitors.Go(func() { s.browser(addressOf(n), http2).get("/slow") })
		}
		visitors.Wait()
	})
}

func TestConnectionsWithoutRequestsMakeRoom(t *testing.T) {
	t.Parallel()
	s := newSite(t, 4)
	for range 4 {
		conn, err := tls.Dial("tcp", s.address, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}})
		must(t, err)
		defer conn.Close()
		const prefaceAndSettings = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00"
		_, err = io.WriteString(conn, prefaceAndSettings)
		must(t, err)
	}
	began := time.Now()
	s.browser(addressOf(1), true).get("/")
	if took := time.Since(began); took < settleTime/2 {
		t.Errorf("a connection was released after %v, when its first request could still be on its way", took)
	}
}

func TestSilentSocketsMakeRoom(t *testing.T) {
	t.Parallel()
	s := newSite(t, 4)
	s.headerTimeout.Store(int64(time.Hour))
	for range 4 {
		conn, err := net.Dial("tcp", s.address)
		must(t, err)
		defer conn.Close()
	}
	began := time.Now()
	s.browser(addressOf(1), true).get("/")
	if took := time.Since(began); took < settleTime/2 {
		t.Errorf("a socket was closed after %v, when its handshake could still be on its way", took)
	}
}

// A webhook from far away, or a buyer on a slow network, must not lose the handshake to a rush.
func TestAKnownAddressKeepsASlowHandshake(t *testing.T) {
	t.Parallel()
	s := newSite(t, 64)
	s.headerTimeout.Store(int64(time.Hour))
	known := s.browser(addressOf(1), true)
	known.get("/buyer")
	known.client.CloseIdleConnections()
	until(t, "the first connection has closed", func() bool { return s.Open() == 0 })
	dial := func(n int) net.Conn {
		conn, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: addressOf(n).AsSlice()}}).Dial("tcp", s.address)
		must(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
	slow := dial(1)
	for n := range 58 {
		dial(100 + n)
	}
	until(t, "all are accepted", func() bool { return s.Open() == 59 })
	time.Sleep(settleTime)
	dial(200)
	until(t, "a connection is released", func() bool { return s.Released() > 0 })
	must(t, tls.Client(slow, &tls.Config{InsecureSkipVerify: true}).Handshake())
}

func TestWhenEachKindOfIdleConnectionMakesRoom(t *testing.T) {
	const connsMax = 64
	// The most available connections at which one is released, before and after it has settled. -1 means never.
	for kind, want := range [idleKindCount][2]int{
		idleSilent:      {-1, 4},
		idleUnused:      {-1, 16},
		idleVisitor:     {4, 16},
		idlePriority:    {4, 4},
		idleKnownSilent: {-1, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			var got [2]int
			for i, idleFor := range []time.Duration{settleTime - 1, settleTime} {
				l := NewListener(ListenerConfig{ConnsMax: connsMax})
				l.idle[kind].PushBack(&Conn{idleSince: time.Now().Add(-idleFor)})
				for got[i] = connsMax; got[i] >= 0 && l.nextToRelease() == nil; got[i]-- {
					l.conns[&Conn{}] = struct{}{}
				}
			}
			if got != want {
				t.Errorf("kind %d is released with %v available, want %v", kind, got, want)
			}
		})
	}
}

func TestACampusIsServedBeyondItsShare(t *testing.T) {
	inBothProtocols(t, func(t *testing.T, http2 bool) {
		s := newSite(t, 100)
		for range 120 {
			s.browser(addressOf(1), http2).get("/")
		}
		until(t, "it keeps only its share", func() bool { return s.Open() <= 25 })
		within(t, "kept", s.Open(), 20, 25)
	})
}

func TestAConnectionIsReleasedIfItsNextRequestIsFarAway(t *testing.T) {
	inBothProtocols(t, func(t *testing.T, http2 bool) {
		s := newSite(t, 100)
		var kept []*browser
		for n, paths := range [][]string{{"/"}, {"/near"}, {"/far", "/near"}, {"/far", "/buyer"}, {"/buyer", "/far"}} {
			kept = append(kept, s.browser(addressOf(n), http2))
			for _, path := range paths {
				kept[n].get(path)
			}
		}
		kept = append(kept, s.browser(trustedProxy, http2))
		kept[len(kept)-1].get("/far")

		waiting := s.browser(addressOf(100), http2)
		waiting.get("/far")
		waiting.get("/image")
		until(t, "the connection has ended", func() bool { return waiting.open.Load() == 0 })
		within(t, "connections for a poll and the image after it", waiting.dials.Load(), 1, 1)
		for n, b := range kept {
			within(t, fmt.Sprint("open connections of browser ", n), b.open.Load(), 1, 1)
		}
	})
}

// A heldProbe ends a round whenever the test says so.
type heldProbe chan struct{}

func (p heldProbe) Yield() { <-p }
func (p heldProbe) Close() {}

func TestHandshakesAreQueuedByWhatTheirAddressHasProved(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	s := newSite(t, 1000)
	s.browser(addressOf(1), true).get("/buyer")
	s.browser(addressOf(1), true).get("/waiter") // a neighbour does not lower the address's class
	s.browser(addressOf(2), true).get("/waiter")
	probe := make(heldProbe)
	var visitors sync.WaitGroup
	defer visitors.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	defer close(probe)
	visitors.Go(func() { s.gate.backlog.run(ctx, probe) })
	until(t, "a round has begun", func() bool { return !s.gate.backlog.tryPass() })

	const arrivals = 40
	for n := range arrivals {
		visitors.Go(func() {
			if wait := s.browser(addressOf(100+n), true).get("/").Wait; wait < handshakeTimeout {
				t.Errorf("the handshake was queued for %v, want longer than its timeout", wait)
			}
		})
	}
	until(t, "all are queued", func() bool { return s.gate.WaitingHandshakes() == arrivals })
	s.browser(addressOf(1), true).get("/")
	s.browser(trustedProxy, true).get("/")

	returned := make(chan struct{})
	visitors.Go(func() {
		s.browser(addressOf(2), true).get("/")
		close(returned)
	})
	until(t, "the waiting visitor is queued", func() bool { return s.gate.WaitingHandshakes() == arrivals+1 })
	time.Sleep(handshakeTimeout)
	probe <- struct{}{}
	<-returned
	within(t, "queued after one round", int64(s.gate.WaitingHandshakes()), arrivals-handshakeQuota, arrivals-handshakeQuota)
}

func TestOneAddressHasPriorityForFewHandshakes(t *testing.T) {
	l := NewListener(ListenerConfig{})
	c := &Conn{listener: l, from: addressOf(1)}
	c.Prove(Staff)
	count := int64(0)
	for range 1000 {
		if c.handshakeClass() == Buyer {
			count++
		}
	}
	within(t, "handshakes with priority", count, priorityHandshakesBurst, 2*priorityHandshakesBurst)
}

func TestShutdownAnswersTheRequestsInFlight(t *testing.T) {
	inBothProtocols(t, func(t *testing.T, http2 bool) {
		s := newSite(t, 100)
		s.browser(addressOf(1), http2).get("/")
		var visitors sync.WaitGroup
		visitors.Go(func() { s.browser(addressOf(2), http2).get("/buyer/slow") })
		until(t, "the request is in flight", func() bool { return s.priorityAddresses.Has(addressOf(2)) })
		must(t, s.Shutdown(t.Context()))
		within(t, "open", s.Open(), 0, 0)
		visitors.Wait()
	})
}

// The cleanup of every site checks that Wait returns in the end.
func TestWaitLastsAsLongAsTheGoroutineOfAClosedConnection(t *testing.T) {
	s := newSite(t, 100)
	s.stall.Lock()
	defer s.stall.Unlock()
	b := s.browser(addressOf(1), false)
	var visitors sync.WaitGroup
	visitors.Go(func() { _, _ = b.client.Get("https://" + s.address + "/buyer/stalled") })
	until(t, "the request is in flight", func() bool { return s.priorityAddresses.Has(addressOf(1)) })
	must(t, s.Close())
	visitors.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if err := s.Wait(ctx); err != context.DeadlineExceeded {
		t.Errorf("got %v, want %v", err, context.DeadlineExceeded)
	}
}
