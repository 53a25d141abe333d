package overload

import (
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/httpcache"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// ListenerConfig configures a Listener. Only TLS and IsTrustedProxy may be nil.
type ListenerConfig struct {
	Listener net.Listener
	TLS      *tls.Config // nil means plain HTTP
	ConnsMax int64
	Gate     *Gate // queues the handshakes
	// NewServer returns the server for one connection. Its ReadHeaderTimeout also limits the TLS handshake.
	NewServer func() *http.Server
	// IsTrustedProxy reports whether an address forwards the requests of many visitors. Its connections have no limit
	// for each network, are never queued, and are released last.
	IsTrustedProxy func(netip.Addr) bool
}

// Listener serves HTTP on at most ConnsMax connections. It is safe for concurrent use.
//
// Near the limit it releases idle connections, the least recently used
// first and those of buyers, staff and webhooks last, as nginx does. Browsers connect again when they need to. If no
// connection is idle, new ones wait in the kernel's backlog. Queued handshakes leave an eighth of the connections to
// those that skip the queue.
//
// One IP network keeps at most a quarter of the connections that are not busy. Beyond that it gets a few that end after
// one answer, and only then are its connections refused.
type Listener struct {
	cfg ListenerConfig
	tls *tls.Config

	ctx    context.Context // ends when no more connections are accepted
	cancel context.CancelFunc
	closed chan struct{}  // signals that a connection has closed; capacity 1
	wg     sync.WaitGroup // has Serve, and the goroutines that release or refuse a connection

	serving sync.WaitGroup // has the parked connections, and the goroutine that net/http runs for each other one

	mu        sync.Mutex // guards the fields below, and those of each Conn
	conns     map[*Conn]struct{}
	idle      [idleKindCount]list.List // of *Conn, the longest idle first
	releasing int64                    // connections that were released, and have not closed yet

	kept, singleUse NetworkUsage
	// A handshake comes before any credential, so it gets the class that its address has proved recently.
	waiterAddresses, priorityAddresses *RecentSet[netip.Addr]
	priorityHandshakes                 *NetworkBuckets

	rush httpcache.SpikeDetector // counts the connections that reach a waiting room

	refusing          atomic.Int64 // number of goroutines that are writing a refusal
	refused, released atomic.Uint64
}

// The kinds of idle connections, in the order in which they are released.
type idleKind int

const (
	idleSilent      idleKind = iota // the client owes its part of the handshake, or the header of its first request
	idleUnused                      // speaks HTTP/2, and has had no request
	idleVisitor                     // of a class below Buyer
	idlePriority                    // all others, and those of proxies
	idleKnownSilent                 // as idleSilent, from an address that skips the queue
	idleKindCount
)

const (
	// settleTime is how long an idle connection is expected to be used again, as by the next request of a page.
	settleTime = 2 * time.Second
	// roomInterval is how often a full listener looks for connections that have settled.
	roomInterval = 50 * time.Millisecond
	// acceptRetry is the pause after a temporary error, such as too many open files.
	acceptRetry = 50 * time.Millisecond

	// connsPerNetworkMin is how many connections one IP network may always have of each sort, kept and single-use.
	connsPerNetworkMin = 16
	// refusingMax is the maximum number of goroutines that send 503 responses to refused connections. While all are
	// busy, further refused connections are closed without a response.
	refusingMax = 64
	// refusalTimeout is how long a client may take to read the 503 response to a refused connection.
	refusalTimeout = 2 * time.Second

	provenAddressLife = time.Hour
	// One network's handshakes skip the queue only at this rate.
	priorityHandshakesPerSecond = 20
	priorityHandshakesBurst     = 100
)

// NewListener returns a Listener. It accepts nothing before Start.
func NewListener(cfg ListenerConfig) *Listener {
	l := &Listener{
		cfg:                cfg,
		closed:             make(chan struct{}, 1),
		conns:              map[*Conn]struct{}{},
		waiterAddresses:    NewRecentSet[netip.Addr](provenAddressLife),
		priorityAddresses:  NewRecentSet[netip.Addr](provenAddressLife),
		priorityHandshakes: NewNetworkBuckets(priorityHandshakesPerSecond, priorityHandshakesBurst),
	}
	l.rush.PerSecond = rushThreshold()
	l.ctx, l.cancel = context.WithCancel(context.Background())
	if cfg.TLS != nil {
		l.tls = withQueuedHandshakes(cfg.TLS)
	}
	return l
}

// Start accepts connections in the background. When that ends, it calls ended with nil after Shutdown or Close, and
// otherwise with the listener's error.
func (l *Listener) Start(ended func(error)) {
	l.wg.Go(func() { ended(l.accept()) })
}

func (l *Listener) accept() error {
	for l.awaitRoom() {
		raw, err := l.cfg.Listener.Accept()
		var temporary interface{ Temporary() bool }
		switch {
		case err == nil:
			l.serve(raw)
		case l.ctx.Err() != nil:
		case errors.As(err, &temporary) && temporary.Temporary():
			timing.Sleep(l.ctx, acceptRetry)
		default:
			return err
		}
	}
	return nil
}

// awaitRoom returns true when another connection fits, and false when the listener stops.
func (l *Listener) awaitRoom() bool {
	for !l.makeRoom() {
		select {
		case <-l.closed:
		case <-time.After(roomInterval):
		case <-l.ctx.Done():
			return false
		}
	}
	return l.ctx.Err() == nil
}

// makeRoom releases idle connections if few are left, and reports whether another one fits now.
func (l *Listener) makeRoom() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := l.nextToRelease(); c != nil; c = l.nextToRelease() {
		c.release()
	}
	return int64(len(l.conns)) < l.cfg.ConnsMax
}

// nextToRelease returns an idle connection that must make room, or nil. The caller must hold l.mu.
//
// A quarter of the connections is kept available at the expense of visitors whose connections have settled, and a
// sixteenth at the expense of any that has had an answer. Browsers do not repeat the first request of a connection, so
// a silent one, which may be a phone on a slow network, goes only if it has settled and room is urgent. That of a buyer,
// staff or a webhook stays until the listener is nearly full.
func (l *Listener) nextToRelease() *Conn {
	available := l.cfg.ConnsMax - int64(len(l.conns)) + l.releasing
	if available > l.cfg.ConnsMax/4 {
		return nil
	}
	isUrgent := available <= l.cfg.ConnsMax/16
	for kind := range idleKindCount {
		oldest := l.idle[kind].Front()
		if oldest == nil {
			continue
		}
		c := oldest.Value.(*Conn)
		hasSettled := time.Since(c.idleSince) >= settleTime
		mustGo := [idleKindCount]bool{
			idleSilent:      hasSettled && isUrgent,
			idleUnused:      hasSettled,
			idleVisitor:     hasSettled || isUrgent,
			idlePriority:    isUrgent,
			idleKnownSilent: hasSettled && available <= l.cfg.ConnsMax/64,
		}
		if mustGo[kind] {
			return c
		}
	}
	return nil
}

// serve serves a new connection in the background, unless its network has too many, or too many handshakes wait.
func (l *Listener) serve(raw net.Conn) {
	c := &Conn{Conn: raw, listener: l, from: l.peer(raw), addressClass: Internal}
	if l.tls != nil {
		c.addressClass = c.handshakeClass()
	}
	isQueued := c.addressClass < Buyer
	if isQueued && l.isQueueFull(c.addressClass) {
		l.refuse(raw)
		return
	}
	// Each connection has its own server, because net/http can send GOAWAY only by shutting a server down.
	c.server = l.cfg.NewServer()
	if !l.add(c) {
		l.refuse(raw)
		return
	}
	c.server.ConnState = c.setState
	c.server.BaseContext = c.newContext
	if c.usage == &l.singleUse {
		c.server.SetKeepAlivesEnabled(false)
		c.server.IdleTimeout = c.server.ReadHeaderTimeout
	}
	l.serving.Add(1)
	unpark := func(parkedFor time.Duration) {
		c.parkedFor = parkedFor
		l.handOver(c)
	}
	if !isQueued || !l.cfg.Gate.backlog.park(c.addressClass, unpark) {
		l.handOver(c)
	}
}

// queueSixteenthsMax is the share of the connections that may wait for a handshake when another one of a class arrives.
var queueSixteenthsMax = [Buyer]int64{Arrival: 13, Waiter: 14}

// isQueueFull reports whether another queued handshake would take a connection that is kept for a higher class.
func (l *Listener) isQueueFull(class Class) bool {
	return l.cfg.Gate.backlog.hasStanding(l.cfg.ConnsMax * queueSixteenthsMax[class] / 16)
}

// handOver gives a connection to its server.
func (l *Listener) handOver(c *Conn) {
	defer l.serving.Done()
	if c.parkedFor >= parkedMax {
		l.refused.Add(1)
		_ = c.Close()
		return
	}
	one := &oneConnListener{conn: c, addr: c.LocalAddr()}
	if l.tls != nil {
		one.conn = tls.Server(c, l.tls)
	}
	_ = c.server.Serve(one) // returns after it has started the connection's goroutine
	if one.conn != nil {    // the listener has stopped meanwhile
		_ = c.Close()
	}
}

// add counts a new connection, unless its network has too many or the listener has stopped.
func (l *Listener) add(c *Conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	notBusy := l.cfg.ConnsMax - int64(len(l.conns)) - 1
	for kind := idleUnused; kind <= idlePriority; kind++ {
		notBusy += int64(l.idle[kind].Len())
	}
	switch {
	case l.ctx.Err() != nil:
		return false
	case l.kept.Take(c.from, 1, notBusy, connsPerNetworkMin):
		c.usage = &l.kept
	case l.singleUse.Take(c.from, 1, notBusy/4, connsPerNetworkMin):
		c.usage = &l.singleUse
	default:
		return false
	}
	l.conns[c] = struct{}{}
	return true
}

// peer returns the connection's remote IP address, or the zero address for a trusted proxy.
func (l *Listener) peer(conn net.Conn) netip.Addr {
	peer, err := netip.ParseAddrPort(conn.RemoteAddr().String())
	if addr := peer.Addr().Unmap(); err == nil && (l.cfg.IsTrustedProxy == nil || !l.cfg.IsTrustedProxy(addr)) {
		return addr
	}
	return netip.Addr{}
}

var refusalResponse = func() []byte {
	body := `{"error":{"code":"overloaded","message":"too many connections; nothing was changed","retry_after_ms":10000}}` + "\n"
	return []byte("HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/json\r\nRetry-After: 10\r\nRefresh: 10\r\n" +
		"Connection: close\r\nContent-Length: " + strconv.Itoa(len(body)) + "\r\n\r\n" + body)
}()

// refuse closes a connection. Without TLS an answer costs nearly nothing, so it sends 503 first.
func (l *Listener) refuse(conn net.Conn) {
	l.refused.Add(1)
	if l.tls != nil || l.refusing.Load() >= refusingMax {
		_ = conn.Close()
		return
	}
	l.refusing.Add(1)
	l.wg.Go(func() {
		defer l.refusing.Add(-1)
		defer conn.Close()
		_ = conn.SetDeadline(time.Now().Add(refusalTimeout))
		// Read the request first. Closing with unread bytes would reset the connection, and the client would lose
		// the response.
		buf := make([]byte, 4<<10)
		if _, err := conn.Read(buf); err == nil {
			_, _ = conn.Write(refusalResponse)
		}
	})
}

// stop stops accepting and releasing connections, and returns the open ones.
func (l *Listener) stop() ([]*Conn, error) {
	l.mu.Lock()
	l.cancel()
	conns := slices.Collect(maps.Keys(l.conns))
	l.mu.Unlock()
	if err := l.cfg.Listener.Close(); !errors.Is(err, net.ErrClosed) {
		return conns, err
	}
	return conns, nil
}

// Shutdown stops accepting connections, and closes each when its requests are answered. It returns ctx's error if ctx
// ends before.
func (l *Listener) Shutdown(ctx context.Context) error {
	conns, err := l.stop()
	var closing sync.WaitGroup
	var isIncomplete atomic.Bool
	for _, c := range conns {
		closing.Go(func() {
			if c.server.Shutdown(ctx) != nil {
				isIncomplete.Store(true)
			}
		})
	}
	closing.Wait()
	if isIncomplete.Load() {
		return errors.Join(err, ctx.Err())
	}
	return err
}

// Close stops accepting connections, and closes the open ones at once. It does not wait for their handlers.
func (l *Listener) Close() error {
	conns, err := l.stop()
	for _, c := range conns {
		_ = c.Close()
	}
	l.wg.Wait()
	return err
}

// Wait waits until the goroutines of all connections have ended, or returns ctx's error. Call it after Close. They can
// outlast their handlers: net/http sleeps for half a second after it has left a large body unread.
func (l *Listener) Wait(ctx context.Context) error {
	ended := make(chan struct{})
	go func() {
		l.serving.Wait()
		close(ended)
	}()
	select {
	case <-ended:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Open returns the number of open connections.
func (l *Listener) Open() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return int64(len(l.conns))
}

// Refused returns how many connections were closed without an answer to their request: their network had too many, or
// their handshake waited too long or behind too many.
func (l *Listener) Refused() uint64 { return l.refused.Load() }

// Released returns how many idle connections were closed before their timeout.
func (l *Listener) Released() uint64 { return l.released.Load() }

// oneConnListener hands one connection to http.Server.Serve.
type oneConnListener struct {
	conn net.Conn // nil once it is accepted
	addr net.Addr
}

func (l *oneConnListener) Accept() (net.Conn, error) {
	conn := l.conn
	if conn == nil {
		return nil, net.ErrClosed
	}
	l.conn = nil
	return conn, nil
}

func (l *oneConnListener) Close() error   { return nil }
func (l *oneConnListener) Addr() net.Addr { return l.addr }
