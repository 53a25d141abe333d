package overload

import (
	"net"
	"net/netip"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// Listener limits the number of open connections to ConnsMax. One IP network may use at most a quarter of the free
// capacity. A connection over a limit is accepted, answered with status 503 and closed. If it were left unaccepted, the
// browser would wait until it times out.
type Listener struct {
	net.Listener
	ConnsMax  int64
	Plaintext bool // true without TLS; only then can the listener itself write the 503 response
	// IsTrustedProxy reports whether an address is a trusted proxy. Such proxies are exempt from the per-network limit,
	// since they forward the requests of many visitors. nil means there are no trusted proxies.
	IsTrustedProxy func(netip.Addr) bool

	open           atomic.Int64
	refused        atomic.Uint64
	refusing       atomic.Int64 // number of goroutines that are writing a refusal
	refusalWriters sync.WaitGroup
	networks       NetworkUsage
}

const (
	// refusingMax is the maximum number of goroutines that send 503 responses to refused connections. While all are
	// busy, further refused connections are closed without a response.
	refusingMax = 64
	// refusalTimeout is how long a client may take to read the 503 response to a refused connection.
	refusalTimeout = 2 * time.Second
	// connsPerNetworkMin is how many connections one IP network may always have open, as long as ConnsMax is not
	// reached.
	connsPerNetworkMin = 16
)

var refusalResponse = func() []byte {
	body := `{"error":{"code":"overloaded","message":"too many connections; nothing was changed","retry_after_ms":10000}}` + "\n"
	return []byte(
		"HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/json\r\nRetry-After: 10\r\nConnection: close\r\nContent-Length: " +
			strconv.Itoa(len(body)) + "\r\n\r\n" + body,
	)
}()

// Open returns the number of open connections.
func (l *Listener) Open() int64 { return l.open.Load() }

// Refused returns how many connections were rejected for exceeding a limit.
func (l *Listener) Refused() uint64 { return l.refused.Load() }

// Accept returns the next connection that does not exceed the connection limits. It refuses the others.
func (l *Listener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		from := l.peer(conn)
		if n := l.open.Add(1); n <= l.ConnsMax && l.networks.Take(from, 1, l.ConnsMax-n, connsPerNetworkMin) {
			return &boundedConn{Conn: conn, listener: l, from: from}, nil
		}
		l.open.Add(-1)
		l.refused.Add(1)
		if !l.Plaintext || l.refusing.Load() >= refusingMax {
			_ = conn.Close()
			continue
		}
		l.refusing.Add(1)
		l.refusalWriters.Go(func() {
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
}

// peer returns the connection's remote IP address. For a trusted proxy it returns the zero address, which is exempt
// from the per-network limit.
func (l *Listener) peer(conn net.Conn) netip.Addr {
	peer, err := netip.ParseAddrPort(conn.RemoteAddr().String())
	if addr := peer.Addr().Unmap(); err == nil && (l.IsTrustedProxy == nil || !l.IsTrustedProxy(addr)) {
		return addr
	}
	return netip.Addr{}
}

// Close stops accepting connections, and waits until the 503 responses to refused connections have been written.
func (l *Listener) Close() error {
	err := l.Listener.Close()
	l.refusalWriters.Wait()
	return err
}

type boundedConn struct {
	net.Conn
	listener *Listener
	from     netip.Addr
	once     sync.Once
}

func (c *boundedConn) Close() error {
	c.once.Do(func() {
		c.listener.open.Add(-1)
		c.listener.networks.Release(c.from, 1)
	})
	return c.Conn.Close()
}
